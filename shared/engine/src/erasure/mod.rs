//! Erases a person from the state of a group. Each gateway then erases them from its files, and the control plane from its database, because
//! `apply` has no access to these.
//!
//! ```text
//! id -> plan: who it is, which texts are theirs alone, what stands in the way -> Command::Erase -> scrub -> outbox -> control plane
//!                                                                                                  \-> mirror -> scrub in each site group
//! ```

mod clues;
pub(crate) mod places;
pub mod plan;
pub mod retention;
pub(crate) mod scrub;
pub mod subject;

pub use scrub::erase_visit;

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::legacy::v2;
use crate::state::State;
use crate::state::changes::Topic;
use crate::state::provenance::{self, Departure, Source};
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::erasure::Erasure;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{Actor, GroupId, PersonId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// The oldest erasure is forgotten after that many: backups from before it must be deleted by then.
pub const ERASURES_MAX: usize = 10_000;

/// Rejected with `invalid`.
pub(crate) fn handle(context: &mut ApplyContext, erasure: &Erasure, by: &Actor) -> Reply {
    if context.state.group != GroupId::mesh() {
        return Err(Rejection::new("invalid", "people are erased in the mesh group"));
    }
    if (erasure.marks.is_empty() && (erasure.ids.is_empty() || !context.state.rules().erases_exactly())) || erasure.pseudonym.is_empty() {
        return Err(Rejection::new("invalid", "an erasure needs a pseudonym, and at least one text that identifies the person"));
    }
    if context.state.erasures.contains_key(&erasure.pseudonym) {
        return Ok(Accepted::Duplicate);
    }
    erase(context, erasure, by);
    Ok(Accepted::Applied)
}

/// Also for site groups, which copy the erasures of the mesh group.
pub(crate) fn erase(context: &mut ApplyContext, erasure: &Erasure, by: &Actor) {
    let stored = erase_data(context, erasure, by);
    if context.state.erasures.len() >= ERASURES_MAX {
        // All groups forget the same one. Otherwise, the mesh group would send it again.
        let oldest = context.state.erasures.values().min_by_key(|known| known.decided_at()).map(|known| known.pseudonym.clone());
        oldest.map(|oldest| context.state.erasures.remove(&oldest));
    }
    context.state.erasures.insert(erasure.pseudonym.clone(), stored);
    context.audit(by.clone(), AuditAction::PersonErased, &erasure.pseudonym, Value::empty_object());
    [Topic::Resources, Topic::Visits, Topic::WorkItems, Topic::Areas].into_iter().for_each(|topic| context.changed(topic));
    // Copies the erasure to the groups of the sites.
    context.configuration_changed();
}

/// Returns the erasure as this group stores it.
fn erase_data(context: &mut ApplyContext, erasure: &Erasure, by: &Actor) -> Erasure {
    if !context.state.rules().erases_exactly() {
        v2::erasure::erase(context, erasure, by);
        return erasure.clone();
    }
    scrub::erase(context, erasure, by);
    let mut stored = erasure.clone();
    // Until now, this group has recorded the person: a site can have been cut off for days.
    stored.at = stored.at.max(context.now);
    erase_outside(context, &stored, Timestamp::MAX);
    stored.mesh_at = context.state.group.site().map(|_| erasure.at);
    stored
}

/// Erases the person from the events up to `until` that wait for the control plane, from those that it has, and from the log.
pub(crate) fn erase_outside(context: &mut ApplyContext, erasure: &Erasure, until: Timestamp) {
    context.state.outbox.erase(erasure, until);
    let event = Event {
        id: erasure.pseudonym.clone(),
        source: format!("/groups/{}/erasures", context.state.group).into(),
        kind: OwnEvent::Erasure.as_str().into(),
        subject: Some(erasure.pseudonym.clone()),
        time: context.now,
        data: Value::from(&serde_json::json!(erasure)),
        extensions: Default::default(),
    };
    context.send_to_cloud(OutboxClass::Audit, event);
    context.state.retention.purge_upto = context.index;
}

/// Erases people from the state in a backup before it is stored, and records nothing: the group does that when it receives the erasures.
/// A site group may wait for its gateway for a long time.
pub fn erase_before_restore(state: &mut State, erasures: &[Erasure]) {
    let (audit, mut outbox) = (state.audit.clone(), std::mem::take(&mut state.outbox));
    let (index, now) = (state.applied, state.clock);
    let mut context = ApplyContext::new(state, index, now);
    for erasure in erasures {
        if !context.state.erasures.contains_key(&erasure.pseudonym) {
            let declared: Vec<PersonId> = context.state.people.keys().filter(|id| erasure.is_id(id)).cloned().collect();
            scrub::erase(&mut context, erasure, &Actor::system());
            // Their dismissal can be lost, and nobody can repeat it for an erased person. An old list must not let them in again.
            for id in declared {
                if context.state.rules().erases_exactly() && provenance::departures(context.state, &id).is_empty() {
                    let departure = Departure { source: Source::Manual, at: Some(erasure.at), by: None, is_missing: false };
                    context.state.provenance.set_absent(&id, vec![departure], true, index);
                }
            }
            outbox.erase(erasure, Timestamp::MAX);
        }
    }
    (state.audit, state.outbox) = (audit, outbox);
}

#[cfg(test)]
mod tests;
