//! The roll call of a site after an evacuation, in the log of the site group: it works while the site is isolated.
//!
//! ```text
//! marks of fire wardens ---------------> the newest one of each person counts, in whatever order they arrive
//! `checkin` at a muster point reader --> marks the person as safe
//! outcome of an evacuation message ----> who was not reached; in the group whose flow has sent it
//! finish, or 12 hours without a mark --> all marks are removed; the audit trail keeps them
//! finish during an emergency ----------> who is missing or needs help begins the next roll call
//! ```

use super::{calls_for_help, drill};
use crate::Rejection;
use crate::command::{Accepted, MusterCommand, NewMark, Reply};
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use crate::core::relay::Receivers;
use crate::core::{relay, semantics};
use crate::doors::presence;
use crate::state::changes::Topic;
use crate::state::muster::{EvacuationMessage, Mark, MarkState, NotSeen, RollCall, SentLinks};
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{Actor, InstanceId, PersonId, SiteId};
use spalla_shared::semantics::ROLL_CALLS;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A person checks in at a reader of a muster point.
pub const CHECKED_IN: &str = "spalla.device.checkin";
/// People with a mark in one roll call.
pub const MARKS_MAX: usize = presence::PEOPLE_MAX;
/// Marks in one command.
pub const MARKS_PER_COMMAND_MAX: usize = 1_000;
/// Longest id and name in a mark, bytes.
pub const TEXT_LEN_MAX: usize = 256;
/// A roll call that people forget to finish ends after this time without a mark. Otherwise, those who were safe in a drill would count as safe
/// in the next fire.
pub const IDLE_MAX_MS: u64 = 12 * 60 * 60 * 1000;

/// Rejected with `invalid` outside of site groups, `unsupported` until all builds know roll calls, `limit`, and `conflict` if another roll call
/// has started since the one to finish.
pub(crate) fn handle(context: &mut ApplyContext, command: &MusterCommand) -> Reply {
    match command {
        MusterCommand::Mark { marks, by } => mark_all(context, marks, by),
        MusterCommand::Finish { started_at, by, not_seen } => finish_if_current(context, *started_at, by, not_seen.as_ref()),
        MusterCommand::RecordLinks { recipients, reached, by } => record_links(context, *recipients, *reached, by),
        MusterCommand::RecordMessage { site, message } => record_message(context, site, message),
        MusterCommand::Label { is_drill, by } => label(context, *is_drill, by),
    }
}

/// Whether the group accepts marks. Gateways check it before they propose: an older build cannot read the command.
pub fn check_supported(state: &State) -> Result<(), Rejection> {
    if state.group.site().is_none() {
        return Err(Rejection::new("invalid", format!("group `{}` has no roll call; each site group has its own", state.group)));
    }
    semantics::require(state, ROLL_CALLS)
}

/// Whether the roll call of the site group needs the event. It must then be in the log even if no flow listens to it.
pub fn needs_event(state: &State, event: &Event) -> bool {
    &*event.kind == CHECKED_IN && check_supported(state).is_ok()
}

/// Marks a person as safe who has checked in at a muster point.
pub(crate) fn record_check_in(context: &mut ApplyContext, event: &Event) {
    if !needs_event(context.state, event) {
        return;
    }
    let Some(device) = event.source_device() else { return };
    let Some(person) = presence::person(context, &event.data, None) else { return };
    let is_known = context.state.roll_call.marks.contains_key(&person);
    if is_known || context.state.roll_call.marks.len() < MARKS_MAX {
        let mark = NewMark { id: event.id.clone(), person, name: None, state: Some(MarkState::Safe), at: event.time };
        forget_old_marks(context);
        let visits = last_visits(context.state, [&mark.person]);
        record(context, &mark, &Actor::device(&device), &visits);
    }
}

/// Handles the timer that ends a forgotten roll call.
pub(crate) fn handle_expiry(context: &mut ApplyContext) {
    if context.state.roll_call.expires_at.is_none_or(|expires_at| expires_at > context.now) {
        return;
    }
    if context.state.roll_call.started_at.is_some() {
        finish(context, Actor::system(), None);
        calls_for_help::withdraw_ended(context);
    } else {
        context.state.roll_call.messages.clear();
        context.state.roll_call.links = None;
        context.state.roll_call.drill_since = None;
        expire_at(context.state, None);
    }
}

fn label(context: &mut ApplyContext, is_drill: bool, by: &Actor) -> Reply {
    check_supported(context.state)?;
    if context.state.roll_call.drill_since.is_some() == is_drill || *by == Actor::system() && drill::is_left_to_release(context) {
        return Ok(Accepted::Duplicate);
    }
    drill::set(context, is_drill, by.clone());
    expire_at(context.state, Some(context.now.plus(IDLE_MAX_MS)));
    Ok(Accepted::Applied)
}

fn finish_if_current(context: &mut ApplyContext, started_at: Timestamp, by: &Actor, not_seen: Option<&NotSeen>) -> Reply {
    check_supported(context.state)?;
    match context.state.roll_call.started_at {
        None => Ok(Accepted::Duplicate),
        Some(current) if current != started_at => {
            Err(Rejection::new("conflict", "another roll call has started since; load the list again"))
        }
        Some(_) => {
            announce_finish(context);
            let finished = finish(context, by.clone(), not_seen);
            if !context.state.door_modes.orders.is_empty() {
                keep_sought(context, finished);
            }
            calls_for_help::withdraw_ended(context);
            Ok(Accepted::Applied)
        }
    }
}

/// The search goes on, and somebody whom a warden has added is on the list only by their mark.
fn keep_sought(context: &mut ApplyContext, finished: RollCall) {
    let RollCall { mut marks, drill_since, emergency_ended_at, .. } = finished;
    marks.retain(|_, mark| is_sought(mark.state));
    if marks.is_empty() {
        return;
    }
    let roll_call = &mut context.state.roll_call;
    (roll_call.marks, roll_call.drill_since, roll_call.emergency_ended_at) = (marks, drill_since, emergency_ended_at);
    restart(context);
    expire_at(context.state, Some(context.now.plus(IDLE_MAX_MS)));
}

/// Flows learn who is safe, so that an evacuation does not search for people whom the wardens have found.
fn announce_finish(context: &mut ApplyContext) {
    let safe = context.state.roll_call.marks.iter().filter(|(_, mark)| mark.state == Some(MarkState::Safe));
    let safe = Value::array(safe.take(MARKS_PER_COMMAND_MAX).map(|(person, _)| Value::String(person.to_text())).collect());
    let data = Value::object([("safe", safe), ("atMs", Value::Int(context.now.millis()))]);
    announce(context, OwnEvent::RollCallFinished, data);
}

/// Flows learn what counts now for these people.
fn announce_marks(context: &mut ApplyContext, people: &[PersonId], at: Timestamp) {
    let people = |has: fn(Option<MarkState>) -> bool| {
        let counts = |person: &&PersonId| context.state.roll_call.marks.get(*person).is_some_and(|mark| has(mark.state));
        Value::array(people.iter().filter(counts).cloned().map(Value::from).collect())
    };
    let data = Value::object([
        ("safe", people(|state| state == Some(MarkState::Safe))),
        ("notSafe", people(|state| state != Some(MarkState::Safe))),
        ("sought", people(is_sought)),
        ("atMs", Value::Int(at.millis())),
    ]);
    announce(context, OwnEvent::RollCallMarked, data);
}

/// An evacuation has reached the building. It learns of the people who were missing or needed help before. It ignores marks from before
/// `since`, its start by the clock of the mesh group.
pub(crate) fn announce_sought(context: &mut ApplyContext, since: Timestamp) {
    let marks = context.state.roll_call.marks.iter().filter(|(_, mark)| is_sought(mark.state));
    let sought: Vec<PersonId> = marks.take(MARKS_PER_COMMAND_MAX).map(|(person, _)| person.clone()).collect();
    if !sought.is_empty() {
        announce_marks(context, &sought, context.now.max(since));
    }
}

/// Converts `atMs` of a relayed event of a roll call to the time of this log, with which flows compare it. In doubt they search: marks that
/// make no one safe get the later of both times.
pub(crate) fn convert_event(mut event: Event, offset_ms: i64, now: Timestamp) -> Event {
    if offset_ms != 0
        && matches!(event.own_kind(), Some(OwnEvent::RollCallMarked | OwnEvent::RollCallFinished))
        && let (Some(fields), Some(reported)) = (event.data.as_object(), event.data.get("atMs").and_then(Value::as_i64))
    {
        let converted = reported.saturating_add(offset_ms);
        let has_safe = event.data.get("safe").and_then(Value::as_array).is_some_and(|safe| !safe.is_empty());
        let at = Value::Int(now.millis().min(if has_safe { converted } else { converted.max(reported) }));
        event.data = Value::object(fields.iter().map(|(key, value)| (key, if &**key == "atMs" { &at } else { value }.clone())));
    }
    event
}

fn is_sought(state: Option<MarkState>) -> bool {
    matches!(state, Some(MarkState::Missing | MarkState::NeedsHelp))
}

fn announce(context: &mut ApplyContext, kind: OwnEvent, data: Value) {
    let Some(site) = context.state.group.site().filter(|_| context.state.rules().announces_roll_calls()) else { return };
    let event = context.new_event(kind, format!("/sites/{site}"), Some(site.as_str().into()), data);
    relay::raise(context, event, Receivers::AllGroups);
}

/// A newer message replaces the previous one of the site; a part of the same one adds its names.
fn record_message(context: &mut ApplyContext, site: &SiteId, message: &EvacuationMessage) -> Reply {
    let named = message.not_reached.len() + message.sent_to.len();
    if named > MARKS_PER_COMMAND_MAX {
        return Err(Rejection::new("limit", format!("{named} people at once; send at most {MARKS_PER_COMMAND_MAX}")));
    }
    match context.state.roll_call.messages.get_mut(site) {
        Some(known) if known.at > message.at => return Ok(Accepted::Duplicate),
        Some(known) if known.at == message.at => {
            known.not_reached.extend(message.not_reached.clone());
            known.sent_to.extend(message.sent_to.clone());
        }
        _ => {
            context.state.roll_call.messages.insert(site.clone(), message.clone());
            let counts = [("recipients", message.recipients), ("reached", message.reached)];
            let data = Value::object(counts.map(|(name, count)| (name, Value::Int(count.into()))));
            context.audit(Actor::system(), AuditAction::MusterMessageSent, site.as_str(), data);
        }
    }
    context.changed(Topic::Muster);
    expire_at(context.state, Some(context.now.plus(IDLE_MAX_MS)));
    Ok(Accepted::Applied)
}

fn record_links(context: &mut ApplyContext, recipients: u32, reached: u32, by: &Actor) -> Reply {
    check_supported(context.state)?;
    let site = context.state.group.site().map(|site| site.to_string()).unwrap_or_default();
    let data = Value::object([("recipients", Value::Int(recipients.into())), ("reached", Value::Int(reached.into()))]);
    context.audit(by.clone(), AuditAction::MusterLinksSent, &site, data);
    context.state.roll_call.links = Some(SentLinks { at: context.now, recipients, reached });
    context.changed(Topic::Muster);
    expire_at(context.state, Some(context.now.plus(IDLE_MAX_MS)));
    Ok(Accepted::Applied)
}

fn mark_all(context: &mut ApplyContext, marks: &[NewMark], by: &Actor) -> Reply {
    check_supported(context.state)?;
    if marks.len() > MARKS_PER_COMMAND_MAX {
        return Err(Rejection::new("limit", format!("{} marks at once; send at most {MARKS_PER_COMMAND_MAX}", marks.len())));
    }
    let fits = |text: &Arc<str>| !text.is_empty() && text.len() <= TEXT_LEN_MAX;
    if !marks.iter().all(|mark| fits(&mark.id) && fits(mark.person.as_text()) && mark.name.as_ref().is_none_or(fits)) {
        return Err(Rejection::new("invalid", format!("ids and names in a mark have 1 to {TEXT_LEN_MAX} bytes")));
    }
    let known = &context.state.roll_call.marks;
    if known.len() + marks.iter().filter(|mark| !known.contains_key(&mark.person)).count() > MARKS_MAX {
        return Err(Rejection::new("limit", format!("the roll call has marks of {MARKS_MAX} people already; finish it and start again")));
    }
    let mut reply = Accepted::Duplicate;
    forget_old_marks(context);
    let visits = last_visits(context.state, marks.iter().map(|mark| &mark.person));
    for mark in marks {
        if dedupe::insert_if_new(context, dedupe::mark_key(&mark.id)) {
            record(context, mark, by, &visits);
            reply = Accepted::Applied;
        }
    }
    if reply == Accepted::Applied {
        let people: Vec<PersonId> = marks.iter().map(|mark| mark.person.clone()).collect();
        announce_marks(context, &people, context.now);
    }
    Ok(reply)
}

/// Records the mark in the audit trail, and in the roll call unless there is a newer one of the same person.
fn record(context: &mut ApplyContext, new: &NewMark, by: &Actor, visits: &LastVisits) {
    let now = context.now;
    // A clock that is ahead must not win against all later marks.
    let at = new.at.min(now);
    let roll_call = &context.state.roll_call;
    let is_over = roll_call.last_finished_at.is_some_and(|finished| at <= finished)
        || new.state == Some(MarkState::Safe) && roll_call.safe_from.is_some_and(|from| at < from);
    let known = roll_call.marks.get(&new.person);
    let is_newest = known.is_none_or(|known| (known.at, &known.id) < (at, &new.id));
    let counts = !is_over && is_newest;
    let name = new.name.clone().or_else(|| known.and_then(|known| known.name.clone()));
    let mark = Mark { id: new.id.clone(), state: new.state, name, by: by.clone(), at };
    audit_mark(context, by.clone(), &new.person, &mark, counts, visits);
    if counts {
        let roll_call = &mut context.state.roll_call;
        roll_call.started_at.get_or_insert(now);
        let before = roll_call.marks.insert(new.person.clone(), mark).and_then(|before| before.state);
        calls_for_help::mark_changed(context, &new.person, before);
        expire_at(context.state, Some(now.plus(IDLE_MAX_MS)));
    }
}

fn audit_mark(context: &mut ApplyContext, by: Actor, person: &PersonId, mark: &Mark, counts: bool, visits: &LastVisits) {
    let data = [
        ("person", Value::String(person.to_text())),
        ("state", Value::from(mark.state.map_or("undone", MarkState::as_str))),
        ("at", Value::from(context.state.date_of_event(mark.at).to_rfc3339())),
        ("counts", Value::Bool(counts)),
    ];
    let data = data.into_iter().chain(visits.get(person).map(|visit| ("instance", Value::from(visit.as_str()))));
    // The only record of the name of a person who was not on the list.
    context.audit(by, AuditAction::MusterMarked, mark.name.as_ref().unwrap_or(person.as_text()), Value::object(data));
}

/// An emergency has begun. If it has removed marks *safe* from the roll call `before`, that one gets its report, and the remaining marks
/// begin the next.
pub(crate) fn split_at_emergency(context: &mut ApplyContext, before: &RollCall) {
    if context.state.roll_call.count(MarkState::Safe) == before.count(MarkState::Safe) {
        return;
    }
    audit_end(context, before, Actor::system(), None);
    restart(context);
}

/// Begins a roll call with the marks that the last one has left. Reports are read from the audit trail, so these are recorded again.
fn restart(context: &mut ApplyContext) {
    let remaining = context.state.roll_call.marks.clone();
    let visits = last_visits(context.state, remaining.keys());
    for (person, mark) in remaining.iter().filter(|(_, mark)| mark.state.is_some()) {
        audit_mark(context, Actor::system(), person, mark, true, &visits);
    }
    context.state.roll_call.started_at = (!remaining.is_empty()).then_some(context.now);
    context.state.roll_call.links = None;
}

/// By visitor: the visit for which they have come last, so that their mark is among its records.
type LastVisits = BTreeMap<PersonId, InstanceId>;

fn last_visits<'a>(state: &State, people: impl IntoIterator<Item = &'a PersonId>) -> LastVisits {
    let visitors: BTreeSet<&PersonId> = people.into_iter().filter(|person| !state.people.contains_key(*person)).collect();
    if !state.rules().roll_calls_mark_visits() || visitors.is_empty() {
        return LastVisits::new();
    }
    let mut own = Vec::new();
    for visitor in visitors {
        own.extend(state.journeys_of(visitor).map(|(id, visit, _)| (visitor, id, visit)));
    }
    own.sort_by_key(|(_, _, visit)| (visit.state.is_present(), visit.arrived_at));
    let mut last = LastVisits::new();
    last.extend(own.into_iter().map(|(visitor, id, _)| (visitor.clone(), id.clone())));
    last
}

/// A mark of an earlier day says nothing about this emergency.
fn forget_old_marks(context: &mut ApplyContext) {
    let now = context.now;
    let before = context.state.roll_call.marks.len();
    context.state.roll_call.marks.retain(|_, mark| now.since(mark.at) <= IDLE_MAX_MS);
    if context.state.roll_call.marks.len() < before {
        calls_for_help::withdraw_ended(context);
    }
}

fn finish(context: &mut ApplyContext, by: Actor, not_seen: Option<&NotSeen>) -> RollCall {
    expire_at(context.state, None);
    let next = RollCall { last_finished_at: Some(context.now), ..RollCall::default() };
    let finished = std::mem::replace(&mut context.state.roll_call, next);
    audit_end(context, &finished, by, not_seen);
    finished
}

fn audit_end(context: &mut ApplyContext, roll_call: &RollCall, by: Actor, not_seen: Option<&NotSeen>) {
    // These have come in again since their mark.
    let outdated: BTreeSet<&PersonId> = not_seen.iter().flat_map(|not_seen| &not_seen.people).collect();
    let count = |state| roll_call.marks.iter().filter(|(person, mark)| mark.state == Some(state) && !outdated.contains(person)).count();
    let totals = MarkState::ALL.map(|state| (state.as_str(), Value::Int(count(state) as i64)));
    let started_at = roll_call.started_at.map_or(Value::Null, |at| Value::from(at.to_rfc3339()));
    let site = context.state.group.site().map(|site| site.to_string()).unwrap_or_default();
    let not_seen = not_seen.into_iter().flat_map(|NotSeen { count, people }| {
        let people = people.iter().take(MARKS_PER_COMMAND_MAX).cloned().map(Value::from).collect();
        [("open", Value::Int((*count).into())), ("not_seen", Value::array(people))]
    });
    let drill = roll_call.drill_since.map(|_| ("drill", Value::Bool(true)));
    let data = [("started_at", started_at)].into_iter().chain(totals).chain(not_seen).chain(drill);
    context.audit(by, AuditAction::MusterFinished, &site, Value::object(data));
}

/// Replaces the timer that ends the roll call.
fn expire_at(state: &mut State, due: Option<Timestamp>) {
    let timer = |due| Timer { due, kind: TimerKind::RollCallExpiry };
    if let Some(before) = std::mem::replace(&mut state.roll_call.expires_at, due) {
        state.timers.remove(&timer(before));
    }
    state.timers.extend(due.map(timer));
}
