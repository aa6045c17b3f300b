//! What has ended stays ended when the time of day goes back. Timers have ended grants, visits and last days already; credentials and badges
//! are only compared with the time, so their end is recorded here.

use super::badges::changes;
use crate::core::context::ApplyContext;
use crate::state::changes::Topic;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Badge, BadgeState};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// `reached`: the time of day before it was set.
pub(crate) fn keep_ended(context: &mut ApplyContext, reached: Timestamp) {
    let now = context.time_of_day();
    let would_return = |end| now < end && end <= reached;
    let credentials = context.state.credentials.values().filter(|credential| would_return(credential.valid_until));
    let ended: Vec<_> = credentials.map(|credential| credential.id.clone()).collect();
    for id in ended {
        if let Some(credential) = context.state.credentials.get_mut(&id) {
            credential.valid_from = credential.valid_from.min(now);
            credential.valid_until = now;
        }
    }
    let has_expired = |badge: &&Badge| badge.state_at(reached) == BadgeState::Expired && badge.state_at(now) != BadgeState::Expired;
    let expired: Vec<Badge> = context.state.badges.declared.values().filter(has_expired).cloned().collect();
    for badge in expired {
        let id = badge.id();
        let data = Value::object([("holder", Value::from(badge.holder.as_str())), ("state", Value::from(BadgeState::Expired.as_str()))]);
        changes::declare(context.state, &Badge { state: Some(BadgeState::Expired), ..badge });
        // A site has only a copy, and its trail must not name the badges of other buildings.
        if context.state.group.site().is_none() {
            context.audit(Actor::system(), AuditAction::BadgeEnded, id, data);
            context.changed(Topic::Resources);
            context.configuration_changed();
        }
    }
}
