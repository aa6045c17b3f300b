//! Anti-passback and interlocks of areas that span sites. Only the mesh group knows all their doors, so the site group asks it before it
//! opens one. The questions of `door_site` take the same way in the other direction.
//!
//! ```text
//! site: ask -> relay, after the site's earlier passages -> mesh: answer, and keep the door for this person -> relay -> site: decides
//!           -> no answer in time: the other sites count as unreachable
//! ```

use super::{door_site, opening};
use crate::core::context::ApplyContext;
use crate::core::relay;
use crate::doors::interlock;
use crate::doors::presence::{self, EntryCheck};
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::admission::{AreaAnswer, AreaQuestion, Denial, Presentation, WaitingAdmission};
use crate::state::relay::RelayPayload;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// How long a person waits at the door for another group.
pub const ANSWER_TIMEOUT_MS: u64 = 5_000;
/// Presentations that wait at the same time. For further ones the other sites count as unreachable.
const WAITING_MAX: usize = 1_000;

/// Whether the decision depends on doors of other sites, and the mesh group can be asked about them.
pub(super) fn needs_answer(state: &State, presentation: &Presentation, snapshot: &AccessSnapshot) -> bool {
    let has_shared_rule = !presentation.is_exit() && snapshot.areas.iter().any(|area| area.is_shared && !area.spans_sites);
    let has_shared_interlock = snapshot.interlocked.iter().any(|other| other.door.site() != presentation.door.site());
    snapshot.is_connected && (has_shared_rule || has_shared_interlock) && has_room(state)
}

/// Whether one more presentation can wait.
pub(super) fn has_room(state: &State) -> bool {
    state.admissions.waiting.len() < WAITING_MAX
}

pub(super) fn ask(context: &mut ApplyContext, group: &GroupId, waiting: WaitingAdmission) {
    let id: Arc<str> = context.new_id("admission").into();
    let question = AreaQuestion { id: id.clone(), presentation: waiting.presentation.clone() };
    relay::enqueue(context, group, RelayPayload::AreaQuestion(Box::new(question)));
    context.state.timers.insert(Timer { due: waiting.until, kind: TimerKind::AreaAnswerDue { question: id.clone() } });
    context.state.admissions.waiting.insert(id, waiting);
}

/// The presentation that waits for the answer to this question, if it still does.
pub(super) fn take_waiting(state: &mut State, question: &Arc<str>) -> Option<WaitingAdmission> {
    let waiting = state.admissions.waiting.remove(question)?;
    state.timers.remove(&Timer { due: waiting.until, kind: TimerKind::AreaAnswerDue { question: question.clone() } });
    Some(waiting)
}

/// Answers the group `from`.
pub(crate) fn answer_question(context: &mut ApplyContext, from: &GroupId, question: &AreaQuestion) {
    let answer = match from.site() {
        Some(_) => reserve(context, &question.presentation).unwrap_or_else(AreaAnswer::Denied),
        None => door_site::answer(context, &question.presentation),
    };
    relay::enqueue(context, from, RelayPayload::AreaAnswer { question: question.id.clone(), answer });
}

fn reserve(context: &mut ApplyContext, presentation: &Presentation) -> Result<AreaAnswer, Denial> {
    let door = &presentation.door;
    let answer = match presence::check_entry(context, presentation, None) {
        EntryCheck::Allowed => AreaAnswer::Allowed,
        EntryCheck::Warned(warning, area) => AreaAnswer::Warned { warning: warning.into(), area },
        EntryCheck::Denied(reason, area) => return Err(Denial { area: Some(area), ..reason.into() }),
    };
    if let Some(reason) = interlock::conflict(context.state, context.now, door, None) {
        context.audit(Actor::device(door), AuditAction::DeviceRefused, door.as_str(), Value::object([("interlock", Value::from(reason))]));
        return Err("interlock".into());
    }
    // The site may open the door as long as it waits for this answer.
    let until = context.now.plus(ANSWER_TIMEOUT_MS + opening::command_for(context.state, presentation)?.1);
    presence::await_entry(context, presentation, until);
    interlock::record_unlocked(context, door, until);
    Ok(answer)
}
