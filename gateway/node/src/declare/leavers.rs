//! Deletes the people who left longer ago than the organisation keeps them.

use super::change_control::{self, Reason};
use super::deploy::DeployError;
use spalla_consensus::GroupRef;
use spalla_engine::people::leaver_expiry::is_expired;
use spalla_engine::{Rejection, State};
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::resource::{ResourceKey, ResourceKind};
use std::time::Duration;

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
const SEARCH_INTERVAL_MS: i64 = 60 * 60 * 1000;
/// After each deletion, every building compares its people with those of the mesh. A backlog of years must leave them time for their doors.
const DELETION_PAUSE: Duration = Duration::from_millis(250);

/// Runs until dropped; spawn it once, for the mesh group.
pub async fn delete_expired(group: GroupRef) {
    let mut searched = None;
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let (now, days) = (group.now(), group.state().read().leavers_kept_days());
        let search = days.filter(|_| group.current_leadership().is_self).map(|days| (days, now.millis() / SEARCH_INTERVAL_MS));
        if std::mem::replace(&mut searched, search) == search || search.is_none() {
            continue;
        }
        let expired: Vec<PersonId> = {
            let state = group.state().read();
            state.expired_leavers(now)
        };
        for id in expired.iter().take_while(|_| group.current_leadership().is_self) {
            // A refused deletion is tried again in the next search.
            if let Err(error) = delete(&group, id).await {
                tracing::debug!(%error, "a person who has left is not deleted");
            }
            tokio::time::sleep(DELETION_PAUSE).await;
        }
    }
}

async fn delete(group: &GroupRef, id: &PersonId) -> Result<(), DeployError> {
    let now = group.now();
    // They may have returned since the search, or the period may have changed.
    let check = |state: &State| match is_expired(state, id, now) {
        true => Ok(()),
        false => Err(DeployError::from(Rejection::new("conflict", "the person is to be kept"))),
    };
    let person = ResourceKey::new(ResourceKind::Person, id.clone());
    change_control::delete(group, &person, &Actor::system(), &Reason::default(), check).await.map(drop)
}
