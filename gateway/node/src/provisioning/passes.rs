//! Where the pass of a visit may not work yet. Pages and messages ask this before they send a visitor to a door.

use super::survey::{Groups, Survey};
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::state::ledger::{Holder, Status};
use spalla_shared::id::{CredentialId, DeviceId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How a visitor gets through a door.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Entry {
    /// Spalla decides.
    OwnReader,
    /// Another system gets the code of the pass.
    SameCode,
    /// Another system makes a code of its own.
    OtherCode,
    /// Another system decides, and gets no passes.
    Closed,
}

/// Those of `doors` at which another system decides, and has not confirmed that the pass opens them. `site_of`: this gateway's replica of
/// the group of a door's building.
pub fn unconfirmed<'a>(
    mesh: &GroupRef,
    site_of: impl Fn(&DeviceId) -> Option<GroupRef>,
    pass: &CredentialId,
    doors: impl Iterator<Item = &'a DeviceId>,
) -> Vec<&'a DeviceId> {
    let mut by_connection: BTreeMap<Arc<str>, BTreeSet<DeviceId>> = BTreeMap::new();
    let is_unconfirmed = |door: &&DeviceId| {
        let Some(connection) = decider(&mesh.state().read(), door) else { return false };
        let confirmed = by_connection.entry(connection).or_insert_with_key(|connection| {
            let site = site_of(door).filter(|site| !site.state_freshness().stale);
            site.and_then(|site| confirmed_doors(&Groups { site, mesh: mesh.clone() }, connection, pass)).unwrap_or_default()
        });
        !confirmed.contains(*door)
    };
    doors.filter(is_unconfirmed).collect()
}

pub fn entry(mesh: &State, door: &DeviceId) -> Entry {
    let Some(name) = mesh.device_state(door).and_then(|known| known.device.connection.as_ref()) else { return Entry::OwnReader };
    let connection = mesh.connection(name).filter(|connection| connection.access.is_some());
    match connection.and_then(|connection| mesh.connector(&connection.connector)?.access_capabilities()) {
        Some(limits) if limits.makes_codes => Entry::OtherCode,
        Some(limits) if limits.takes_codes() => Entry::SameCode,
        _ if mesh.has_reader(door) => Entry::OwnReader,
        _ => Entry::Closed,
    }
}

/// The connection of the system that must know a pass.
fn decider(mesh: &State, door: &DeviceId) -> Option<Arc<str>> {
    mesh.device(door)?.connection.clone().filter(|_| matches!(entry(mesh, door), Entry::SameCode | Entry::OtherCode))
}

pub(super) fn confirmed_doors(groups: &Groups, connection: &str, pass: &CredentialId) -> Option<BTreeSet<DeviceId>> {
    let mut survey = Survey::new(groups, connection)?;
    let standing = survey.of(Holder::Pass(pass.clone()));
    let record = standing.wanted.record.as_ref().filter(|_| standing.status() == Some(&Status::Confirmed))?;
    Some(record.levels.iter().filter_map(|level| survey.system().levels.get(level)).flatten().cloned().collect())
}
