//! Stores visits, and removes them when their time is over. Every change of a visit with a journey goes through [`commit`], which draws all
//! its consequences.

use super::hours::Hours;
use super::view;
use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::doors::{blocks, presence};
use crate::people::credentials;
use crate::state::changes::Topic;
use crate::state::effect::Owner;
use crate::state::ended_visits::Stub;
use crate::state::journey::{Awaited, Journey, Step, StepKind};
use crate::state::relay::RelayPayload;
use crate::state::visit::{Visit, VisitState};
use crate::state::{State, Timer, TimerKind};
use sha2::{Digest, Sha256};
use spalla_shared::audit::{AuditAction, VisitStepData};
use spalla_shared::event::OwnEvent;
use spalla_shared::id::{Actor, CredentialId, GroupId, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::time::{DAY_MS, Timestamp};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Visits of one group, with those that have ended.
pub const VISITS_MAX: usize = 200_000;
/// The same without `Rules::has_large_visit_register`.
const VISITS_MAX_AT_FIRST: usize = 50_000;
/// When the register is full, up to this many visits that have ended are removed together.
const EVICTED_LEN: usize = 1_000;
/// How long a group keeps a visit that has ended. The mesh group then keeps a stub, as long as the organisation has set.
pub(super) const KEPT_MS: u64 = 7 * DAY_MS;
/// Steps of one visit. Past the limit the oldest passage or message makes room; the audit trail keeps it.
const STEPS_MAX: usize = 60;
/// A later visit of a series gets its flow this long before it begins.
const SERIES_LEAD_MS: i64 = 24 * 60 * 60 * 1000;

/// Whether this group receives visitors. The other one is the mesh group, which has copies.
pub fn is_building(state: &State) -> bool {
    state.group != GroupId::mesh()
}

/// Identifies the text of an agreement: SHA-256, lower-case hex.
pub fn agreement_hash(text: &str) -> String {
    hex::encode(Sha256::digest(text.as_bytes()))
}

/// Makes room for `count` visits. Rejected with `limit`.
pub(crate) fn reserve(context: &mut ApplyContext, count: usize) -> Result<(), Rejection> {
    let max = if context.state.rules().has_large_visit_register() { VISITS_MAX } else { VISITS_MAX_AT_FIRST };
    if kept_len(context.state) + count > max {
        evict(context);
    }
    if kept_len(context.state) + count > max {
        return Err(Rejection::new("limit", format!("the limit of {max} visits is reached, and none of them has ended")));
    }
    Ok(())
}

fn kept_len(state: &State) -> usize {
    state.visits.len() + state.ended_visits.len()
}

/// Stores a visit with a journey, and `steps` that have happened to it.
pub(crate) fn commit(context: &mut ApplyContext, id: &InstanceId, mut visit: Visit, steps: Vec<Step>) {
    let owns = is_building(context.state);
    if owns {
        super::paused_flow::suspend_unscreened_pass(context, id, &mut visit, &steps);
    }
    visit.changed_at = context.time_of_day();
    let due = next_due(context.state, id, &visit).filter(|_| owns);
    let Some(journey) = visit.journey.as_deref_mut() else { return };
    journey.due = due;
    for step in &steps {
        add_step(journey, step);
    }
    let was_present =
        context.state.visits.get(id).is_some_and(|before| before.state.is_present() || before.is_back() && before.left_at != visit.left_at);
    store(context, id, visit.clone());
    for step in &steps {
        announce(context, id, &visit, step);
    }
    if was_present && !visit.state.is_present() {
        record_absence(context, &visit);
    }
    if !owns {
        return;
    }
    if let Some(credential) = visit.credential.as_ref().filter(|_| visit.state.has_ended()) {
        credentials::revoke_credential(
            context,
            &CredentialId::new(credential),
            &steps.last().map_or_else(Actor::system, |step| step.by.clone()),
        );
    }
    wake(context, id, &visit);
    if context.state.group.site().is_some() && !context.state.lost_visits.contains(id) {
        relay::enqueue(context, &GroupId::mesh(), RelayPayload::VisitCopy { id: id.clone(), visit: Box::new(visit) });
    }
}

/// Records that a visit goes on without its pass. Its copy then gets no new one after a loss of data.
pub(crate) fn record_revocation(context: &mut ApplyContext, pass: &CredentialId, by: Actor) {
    let goes_on = |visit: &Visit| !visit.state.has_ended() && visit.credential.as_deref() == Some(pass.as_str()) && !is_pass_revoked(visit);
    if let Some((id, visit)) = context.state.visit_of_pass(pass).filter(|(_, visit)| goes_on(visit)) {
        let (id, visit) = (id.clone(), visit.clone());
        commit(context, &id, visit, vec![Step::new(StepKind::PassRevoked, context.time_of_day(), by)]);
    }
}

pub(super) fn is_pass_revoked(visit: &Visit) -> bool {
    visit.journey.as_ref().is_some_and(|journey| journey.has_step(StepKind::PassRevoked))
}

/// Whether the pass is revoked or blocked, so that it must be neither replaced nor sent.
pub(crate) fn is_pass_stopped(state: &State, visit: &Visit) -> bool {
    is_pass_revoked(visit) || blocks::find(state, None, visit.credential.as_deref()).is_some()
}

fn add_step(journey: &mut Journey, step: &Step) {
    if journey.steps.contains(step) {
        return;
    }
    // Only the newest attempt to send a message counts.
    if step.kind.is_sent() || step.kind.is_not_sent() {
        journey.steps.retain(|earlier| !earlier.kind.is_not_sent() || earlier.subject != step.subject || earlier.by != step.by);
    }
    if journey.steps.len() >= STEPS_MAX {
        use StepKind::{DoorDenied, DoorGranted, HostReminded, Left, PassRequested, Returned};
        let is_routine = |step: &Step| {
            matches!(step.kind, DoorGranted | DoorDenied | Left | Returned | HostReminded | PassRequested)
                || step.kind.is_sent()
                || step.kind.is_about_badge()
        };
        journey.steps.remove(journey.steps.iter().position(is_routine).unwrap_or(1));
    }
    journey.steps.push(step.clone());
}

/// Records the step in the audit trail, and offers it to the flows of this group.
fn announce(context: &mut ApplyContext, id: &InstanceId, visit: &Visit, step: &Step) {
    let Some(journey) = visit.journey.as_deref() else { return };
    // Access control has recorded these.
    if matches!(step.kind, StepKind::DoorGranted | StepKind::DoorDenied) {
        return;
    }
    let text = |text: &Option<Arc<str>>| text.clone().map_or(Value::Null, Value::String);
    let site = visit.site.as_ref().map_or(Value::Null, |site| Value::from(site.as_str()));
    let signature = if step.kind == StepKind::Signed { journey.signature.as_ref() } else { None };
    let record = VisitStepData {
        site: visit.site.as_ref().map(|site| site.as_str().into()),
        visitor: Some(visit.visitor.name.clone()),
        holder: Some(journey.visitor_id.clone()),
        at: Some(step.at),
        about: step.subject.clone(),
        text: step.text.clone(),
        version: signature.map(|signature| signature.version.clone()),
        hash: signature.map(|signature| signature.hash.clone()),
        is_on_paper: signature.is_some_and(|signature| signature.is_on_paper),
    };
    context.audit(step.by.clone(), AuditAction::VisitStep(step.kind), id.as_str(), record.to_value());
    if step.is_quiet {
        return;
    }
    let data = [
        ("visit", Value::from(id.as_str())),
        ("reference", text(&journey.reference)),
        ("site", site),
        ("kind", Value::from(journey.kind.as_str())),
        ("step", Value::from(step.kind.as_str())),
        ("state", Value::from(visit.state.as_str())),
        ("arrived", Value::Bool(visit.arrived_at.is_some())),
        ("ended", Value::Bool(visit.state.has_ended())),
    ];
    let event = context.new_event(OwnEvent::VisitChanged, "/visits", Some(id.as_str().into()), Value::object(data));
    relay::raise(context, event, Receivers::Group);
}

/// Doors may not have seen the visitor leave, and would refuse the next entry or keep the visitor on the roll call.
fn record_absence(context: &mut ApplyContext, visit: &Visit) {
    let of_pass = || Some(context.state.credentials.get(&CredentialId::new(visit.credential.as_ref()?))?.holder.clone());
    if let Some(holder) = visit.journey.as_ref().map(|journey| journey.visitor_id.clone()).or_else(of_pass) {
        let left_at = visit.left_at.map_or(context.now, |at| context.state.civil_clock.log_time(at));
        presence::record_absence(context, &holder, visit.site.as_ref(), left_at);
    }
}

/// When the register acts next by itself; see [`super::clock`].
fn next_due(state: &State, id: &InstanceId, visit: &Visit) -> Option<Timestamp> {
    let journey = visit.journey.as_deref()?;
    let (hours, closing_minute) = (Hours::of(state, visit), journey.closing_minute.unwrap_or(0));
    match visit.state {
        VisitState::Expected => {
            let waits_for_flow = journey.instance.is_none() && !journey.has_step(StepKind::NoFlow);
            Some(flow_start(id, visit).filter(|_| waits_for_flow).unwrap_or_else(|| hours.closing_after(hours.until(), closing_minute)))
        }
        VisitState::Waiting | VisitState::Inside => Some(hours.closing_after(journey.moved_at.unwrap_or(visit.changed_at), closing_minute)),
        VisitState::Away => Some(hours.until()),
        VisitState::Gone | VisitState::Refused | VisitState::Cancelled | VisitState::Missed => None,
    }
}

/// When the flow of a later visit of a series starts. `None`: at once.
pub(super) fn flow_start(id: &InstanceId, visit: &Visit) -> Option<Timestamp> {
    let is_later = visit.journey.as_ref()?.series.as_ref().is_some_and(|first| first != id);
    visit.from.filter(|_| is_later).map(|from| Timestamp(from.millis().saturating_sub(SERIES_LEAD_MS)))
}

pub(crate) fn has_happened(visit: &Visit, awaited: &Awaited) -> bool {
    let Some(journey) = visit.journey.as_deref() else { return true };
    visit.state.has_ended()
        || match awaited {
            Awaited::Arrival => visit.arrived_at.is_some(),
            Awaited::IdCheck => journey.id_check.as_ref().is_some_and(|check| check.is_valid),
            Awaited::IdCheckByPerson => journey.id_check.as_ref().is_some_and(|check| check.is_valid && !check.is_by_scanner()),
            Awaited::Agreement { hash, since } => {
                journey.signature.as_ref().is_some_and(|signed| signed.hash == *hash || signed.at > *since)
            }
            Awaited::Change(revision) => journey.revision != *revision,
            Awaited::Step { kind, known } => journey.last(*kind).is_some_and(|at| Some(at) != *known),
            Awaited::End => false,
        }
}

fn wake(context: &mut ApplyContext, id: &InstanceId, visit: &Visit) {
    let Some(instance) = visit.journey.as_ref().and_then(|journey| journey.instance.as_ref()) else { return };
    let is_over = |awaited: &[Awaited]| awaited.iter().any(|awaited| has_happened(visit, awaited));
    for owner in end_waits(context.state, instance, |_, awaited| is_over(awaited)) {
        let output = view::to_value(context.state, id, visit);
        context.wake(owner, Ok(output));
    }
}

/// Removes the selected waits of an instance, and returns their owners.
pub(crate) fn end_waits(state: &mut State, instance: &InstanceId, selects: impl Fn(&Owner, &[Awaited]) -> bool) -> Vec<Owner> {
    let Some(waits) = state.visit_waits.remove(instance) else { return Vec::new() };
    let (ended, open): (Vec<_>, Vec<_>) = waits.into_iter().partition(|(owner, awaited)| selects(owner, awaited));
    if !open.is_empty() {
        state.visit_waits.insert(instance.clone(), open);
    }
    ended.into_iter().map(|(owner, _)| owner).collect()
}

/// Changes the visit that the flow of `instance` keeps by itself. `change` receives a new visit if there is none yet.
pub(crate) fn update(context: &mut ApplyContext, instance: &InstanceId, change: impl FnOnce(&mut Visit)) -> Result<VisitState, Problem> {
    let now = context.time_of_day();
    let before = context.state.visits.get(instance).cloned();
    if before.is_none() {
        reserve(context, 1).map_err(|rejection| Problem::spalla("limit", 429, &*rejection.message))?;
    }
    let mut visit = before.unwrap_or_else(|| Visit::new(now));
    let was_present = visit.state.is_present();
    change(&mut visit);
    if visit.state.is_present() {
        visit.arrived_at.get_or_insert(now);
    } else if was_present && context.state.rules().visit_end_records_absence() {
        record_absence(context, &visit);
    }
    visit.left_at = if visit.state == VisitState::Gone { visit.left_at.or(Some(now)) } else { None };
    visit.changed_at = now;
    let state = visit.state;
    store(context, instance, visit);
    Ok(state)
}

/// When an instance ends, its visitor can no longer be let in. A visitor who is inside stays in the register until somebody records that they
/// have left, or the day of a journey ends.
pub(crate) fn end_instance(context: &mut ApplyContext, instance: &InstanceId) {
    end_waits(context.state, instance, |_, _| true);
    let Some((id, visit)) = context.state.visit_of_instance(instance) else { return };
    if !matches!(visit.state, VisitState::Expected | VisitState::Waiting | VisitState::Away) {
        return;
    }
    if visit.journey.is_none() {
        // Cannot fail, because the visit exists.
        let _ = update(context, instance, |visit| visit.state = VisitState::Cancelled);
        return;
    }
    let state = if visit.state == VisitState::Away { VisitState::Gone } else { VisitState::Cancelled };
    let (id, visit) = (id.clone(), Visit { state, ..visit.clone() });
    commit(context, &id, visit, vec![Step::new(StepKind::Cancelled, context.time_of_day(), Actor::flow(instance))]);
}

/// Handles `Command::VisitorLeft`, for a visit without a journey. While its flow runs, that records the end of the visit itself.
pub(crate) fn handle_left(context: &mut ApplyContext, instance: &InstanceId, by: &Actor) -> Reply {
    let Some(visit) = context.state.visits.get(instance).filter(|visit| visit.journey.is_none()) else {
        return Err(Rejection::new("not-found", format!("there is no visit `{instance}`")));
    };
    if context.state.instances.contains_key(instance) {
        return Err(Rejection::new("conflict", "a flow still handles this visit; it records when the visitor leaves"));
    }
    match visit.state {
        VisitState::Gone => return Ok(Accepted::Duplicate),
        VisitState::Inside => {}
        other => return Err(Rejection::new("conflict", format!("the visitor is not inside: the visit is {}", other.as_str()))),
    }
    // Cannot fail, because the visit exists.
    let _ = update(context, instance, |visit| visit.state = VisitState::Gone);
    context.audit(by.clone(), AuditAction::VisitEnded, instance.as_str(), Value::empty_object());
    Ok(Accepted::Applied)
}

/// Handles the timer that removes a visit.
pub(crate) fn handle_removal(context: &mut ApplyContext, id: &InstanceId) {
    let Some(visit) = context.state.visits.get(id).filter(|visit| visit.remove_at <= context.time_of_day()).cloned() else { return };
    if !visit.state.has_ended() && context.state.instances.contains_key(id) {
        let remove_at = context.time_of_day().plus(KEPT_MS);
        return store_until(context, id, visit, remove_at);
    }
    // Its timer is from the time when visits were kept for a week.
    let kept_until = visit.changed_at.plus(u64::from(context.state.visits_kept_days()) * DAY_MS);
    if context.state.rules().keeps_visits_as_configured() && !has_copy(context.state, &visit) && context.time_of_day() < kept_until {
        return store(context, id, visit);
    }
    expire(context.state, id, &visit);
    context.changed(Topic::Visits);
}

/// Whether the mesh group has a copy, which it keeps for the retention period.
fn has_copy(state: &State, visit: &Visit) -> bool {
    visit.journey.is_some() && is_building(state)
}

/// Removes a visit whose time is over. With its last copy, the history loses the name of the visitor.
fn expire(state: &mut State, id: &InstanceId, visit: &Visit) {
    remove(state, id);
    if state.rules().expires_personal_data() {
        state.retention.has_removed = true;
        if !has_copy(state, visit) {
            state.expire_visitor(id, visit);
        }
    }
}

/// The same for the selected stubs of a batch. Returns their number.
pub(super) fn expire_stubs(context: &mut ApplyContext, batch: u64, selects: impl Fn(&Stub) -> bool) -> usize {
    let expired = context.state.ended_visits.take(batch, selects);
    for stub in &expired {
        context.state.expire_visitor(&stub.id, &stub.visit);
    }
    context.state.retention.has_removed = true;
    context.changed(Topic::Visits);
    expired.len()
}

/// Applies the retention period to all visits, if it is no longer `days_before`.
pub(crate) fn renew_removals(context: &mut ApplyContext, days_before: u32) {
    if context.state.visits_kept_days() == days_before {
        return;
    }
    let ids: Vec<InstanceId> = context.state.visits.keys().cloned().collect();
    for id in ids {
        if let Some(visit) = context.state.visits.get(&id).cloned() {
            store(context, &id, visit);
        }
    }
}

/// Removes a visit with its timers.
pub(crate) fn remove(state: &mut State, id: &InstanceId) {
    let Some(visit) = state.visits.remove(id) else { return };
    state.index.visits.remove(id, &visit);
    for timer in timers(id, &visit) {
        state.timers.remove(&timer);
    }
}

/// A visit is kept for the retention period after its end, and one that has not ended after its booked end.
fn store(context: &mut ApplyContext, id: &InstanceId, visit: Visit) {
    let state = &*context.state;
    let kept_ms = match state.rules().keeps_visits_as_configured() {
        true if has_copy(state, &visit) => KEPT_MS.min(u64::from(state.visits_kept_days()) * DAY_MS),
        true => u64::from(state.visits_kept_days()) * DAY_MS,
        false => KEPT_MS,
    };
    let remove_at = match visit.until.filter(|_| !visit.state.has_ended()) {
        Some(until) => until.max(visit.changed_at).plus(kept_ms.max(KEPT_MS)),
        None => visit.changed_at.plus(kept_ms),
    };
    store_until(context, id, visit, remove_at);
}

fn store_until(context: &mut ApplyContext, id: &InstanceId, mut visit: Visit, remove_at: Timestamp) {
    visit.remove_at = remove_at;
    remove(context.state, id);
    context.state.timers.extend(timers(id, &visit));
    context.state.index.visits.add(id, &visit);
    context.state.visits.insert(id.clone(), visit);
    context.changed(Topic::Visits);
}

fn timers(id: &InstanceId, visit: &Visit) -> impl Iterator<Item = Timer> + use<> {
    let due = visit.journey.as_ref().and_then(|journey| journey.due);
    let removal = Timer { due: visit.remove_at, kind: TimerKind::VisitRemoval { instance: id.clone() } };
    due.map(|due| Timer { due, kind: TimerKind::VisitDue { visit: id.clone() } }).into_iter().chain([removal])
}

/// Removes the visits that ended first.
fn evict(context: &mut ApplyContext) {
    let mut count = 0;
    for batch in context.state.ended_visits.clone().batches() {
        if count + batch.summary.len > EVICTED_LEN {
            break;
        }
        count += expire_stubs(context, batch.id, |_| true);
    }
    let ended = context.state.visits.iter().filter(|(_, visit)| visit.state.has_ended());
    let mut ended: Vec<(Timestamp, InstanceId)> = ended.map(|(id, visit)| (visit.remove_at, id.clone())).collect();
    ended.sort_unstable();
    ended.truncate(if count == 0 { EVICTED_LEN } else { 0 });
    count += ended.len();
    for (_, id) in &ended {
        if let Some(visit) = context.state.visits.get(id).cloned() {
            expire(context.state, id, &visit);
        }
    }
    if context.state.rules().has_large_visit_register() && count > 0 {
        context.audit(Actor::system(), AuditAction::VisitEvicted, "visits", Value::object([("count", Value::Int(count as i64))]));
    }
}
