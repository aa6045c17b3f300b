//! Lets `access.grant` wait until other access control systems have confirmed it. `provisioning` does the writing.

use super::context::ExecutorContext;
use crate::provisioning::survey::{Groups, Survey};
use spalla_engine::Outcome;
use spalla_engine::provisioning::passes::{grant_output, holder_of};
use spalla_engine::state::ledger::Status;
use spalla_shared::id::{DeviceId, GrantId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

const PAUSE: Duration = Duration::from_millis(200);

/// Returns `{grantId, unconfirmed}`, by `until` at the latest.
pub(super) async fn confirm(context: &ExecutorContext, grant: &GrantId, doors: &[DeviceId], until: Instant) -> Outcome {
    loop {
        let missing = unconfirmed(context, grant, doors);
        if missing.is_empty() || Instant::now() + PAUSE >= until {
            return Outcome::Done { output: grant_output(grant, &missing) };
        }
        tokio::time::sleep(PAUSE).await;
    }
}

fn unconfirmed(context: &ExecutorContext, grant: &GrantId, doors: &[DeviceId]) -> Vec<DeviceId> {
    let mut by_connection = BTreeMap::new();
    let is_missing = |door: &&DeviceId| {
        let connection = context.group.state().read().device_state(door).and_then(|known| known.device.connection.clone());
        let Some(connection) = connection else { return true };
        !by_connection
            .entry(connection.clone())
            .or_insert_with(|| confirmed(context, grant, door, &connection).unwrap_or_default())
            .contains(*door)
    };
    doors.iter().filter(is_missing).cloned().collect()
}

/// The doors that the system of `door` has confirmed for the beginning of the grant, or for now if it has begun.
fn confirmed(context: &ExecutorContext, grant: &GrantId, door: &DeviceId, connection: &str) -> Option<BTreeSet<DeviceId>> {
    let (holder, from) = {
        let state = context.group.state().read();
        let grant = state.grant(grant)?;
        (holder_of(&state, state.credential(&grant.credential)?), grant.from)
    };
    let site = if context.group.id().site().is_some() { Some(context.group.clone()) } else { context.other_group_of(door) };
    let groups = Groups { site: site.filter(|site| !site.state_freshness().stale)?, mesh: context.mesh().clone() };
    let mut survey = Survey::new(&groups, connection)?;
    let standing = survey.of(holder);
    let record =
        standing.wanted.record.as_ref().filter(|record| standing.status() == Some(&Status::Confirmed) && from < record.content.until)?;
    Some(record.levels.iter().filter_map(|level| survey.system().levels.get(level)).flatten().cloned().collect())
}
