//! What people do with a visit. The mesh group applies an action to its copy at once, and sends it to the building, whose answer counts.

use super::conditions::{self, Obstacle};
use super::hours::{self, Hours};
use super::recognition::{has_name, name_id};
use super::register::{self, is_building};
use super::undo;
use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::relay;
use crate::doors::blocks;
use crate::legacy::Rules;
use crate::people::credentials;
use crate::state::State;
use crate::state::journey::{IdCheck, IdDocument, Journey, Pass, Proof, Step, StepKind, Terms, VisitAction, VisitKind, VisitRequest};
use crate::state::relay::RelayPayload;
use crate::state::visit::{Visit, VisitState, Visitor};
use spalla_shared::id::{Actor, CredentialId, GroupId, InstanceId, PersonId};
use spalla_shared::names::name_key;
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::borrow::Cow;
use std::sync::Arc;

/// How long a visitor can stay who comes after the booked end or on an earlier day, unless less was booked.
const UNBOOKED_STAY_MAX_MS: u64 = 4 * 60 * 60 * 1000;
/// Corrections of the visitor in one visit.
const CORRECTIONS_MAX: usize = 10;

/// Applies the action to all visits or to none. Rejected with `not-found`, `conflict`, `invalid` and `limit`.
pub(crate) fn act(context: &mut ApplyContext, ids: &[InstanceId], action: &VisitAction, by: &Actor) -> Reply {
    let mut changes = Vec::new();
    for (number, id) in ids.iter().enumerate() {
        let visit = context.state.kept_visit(id).filter(|visit| visit.journey.is_some());
        let mut visit = visit.map(Cow::into_owned).ok_or_else(|| Rejection::new("not-found", format!("there is no visit `{id}`")))?;
        check_room(context.state, &visit, ids.len())?;
        let is_undone = *action == VisitAction::UndoCheckIn && visit.state != VisitState::Expected;
        if is_undone && !undo::can_undo_check_in(context.state, id, &visit) {
            return Err(conflict("this check-in can no longer be undone; check the visitor out instead"));
        }
        let request = VisitRequest { action: action.clone(), by: by.clone(), at: context.time_of_day(), is_quiet: number + 1 < ids.len() };
        let steps = perform(context.state, context.time_of_day(), &mut visit, &request)?;
        if !steps.is_empty() {
            // A stub must not take the place of the whole visit.
            if !context.state.visits.contains_key(id) {
                return Err(conflict(&format!("this visit is over ({}); enter a new one", visit.state.as_str())));
            }
            changes.push((id, visit, request, steps));
        }
    }
    let reply = if changes.is_empty() { Accepted::Duplicate } else { Accepted::Applied };
    for (id, visit, request, steps) in changes {
        submit(context, id, visit, Some(request), steps);
    }
    Ok(reply)
}

/// Records whether a message about the visit was delivered, on each of its `ways`. `to`: `None` for the visitor.
pub(crate) fn record_message(context: &mut ApplyContext, id: &InstanceId, about: &str, to: Option<&str>, result: &Result<Value, Problem>) {
    let note = |way: &Value| {
        let connection = way.get("connection").and_then(Value::as_str);
        let kind = match (connection, way.get("delivered").and_then(Value::as_bool) == Some(true)) {
            (None, true) => StepKind::MessageSent,
            (None, false) => StepKind::MessageFailed,
            (Some(_), true) => StepKind::TextSent,
            (Some(_), false) => StepKind::TextFailed,
        };
        let by = connection.map_or_else(Actor::system, |name| Actor::new(format!("connection:{name}")));
        (kind, way.get("reason").and_then(Value::as_str).map(Into::into), by)
    };
    let notes: Vec<(StepKind, Option<Arc<str>>, Actor)> = match result {
        Ok(output) => output.get("ways").and_then(Value::as_array).unwrap_or(std::slice::from_ref(output)).iter().map(note).collect(),
        Err(problem) => {
            vec![(StepKind::MessageFailed, Some(problem.detail.clone().unwrap_or_else(|| problem.title.clone())), Actor::system())]
        }
    };
    for (kind, text, by) in notes {
        let subject = Some(format!("{about} {}", to.unwrap_or("visitor")).into());
        // Fails only if the visit was removed meanwhile, or nothing more can be queued for its building.
        let _ = act(context, std::slice::from_ref(id), &VisitAction::Note { kind, subject, text }, &by);
    }
}

/// Rejected with `limit` if the mesh group cannot queue `count` more requests for the building of the visit.
pub(super) fn check_room(state: &State, visit: &Visit, count: usize) -> Result<(), Rejection> {
    match &visit.site {
        Some(site) if !is_building(state) && !relay::has_room(state, &GroupId::of_site(site), count) => Err(Rejection::new(
            "limit",
            format!("`{site}` has been cut off for too long: too many changes wait for it; try again when it is connected"),
        )),
        _ => Ok(()),
    }
}

/// Stores the changed visit. The building starts its flow if that is due; the mesh group sends the request to the building.
pub(super) fn submit(context: &mut ApplyContext, id: &InstanceId, mut visit: Visit, request: Option<VisitRequest>, mut steps: Vec<Step>) {
    if is_building(context.state) {
        let correction = steps.iter().find(|step| step.kind == StepKind::Corrected);
        let withdrawal = correction.and_then(|step| withdraw_misdirected_pass(context, id, &mut visit, &step.by));
        steps.extend(withdrawal);
        if let Some(undone) = steps.iter().find(|step| step.kind == StepKind::CheckInUndone) {
            undo::end_reception(context, &mut visit, &undone.by);
        }
        let is_due = visit.arrived_at.is_some() || register::flow_start(id, &visit).is_none_or(|start| start <= context.time_of_day());
        if is_due && !visit.state.has_ended() && visit.journey.as_ref().is_some_and(|journey| journey.instance.is_none()) {
            context.visits_without_flow.push_back(id.clone());
        }
        return register::commit(context, id, visit, steps);
    }
    if let Some(journey) = visit.journey.as_deref_mut() {
        journey.requested += 1;
    }
    register::commit(context, id, visit, steps);
    let Some(visit) = context.state.visits.get(id).cloned() else { return };
    if let Some(group) = visit.site.as_ref().map(GroupId::of_site) {
        relay::enqueue(
            context,
            &group,
            RelayPayload::VisitRequest { id: id.clone(), request: request.map(Box::new), visit: Box::new(visit) },
        );
    }
}

/// Revokes the pass if the correction has replaced an address. The next `visit.pass` then issues another one, unless somebody had revoked
/// or blocked this one: a correction must not undo that.
fn withdraw_misdirected_pass(context: &mut ApplyContext, id: &InstanceId, visit: &mut Visit, by: &Actor) -> Option<Step> {
    let pass = CredentialId::new(visit.credential.as_ref()?);
    let is_revoked = context.state.credentials.get(&pass)?.revoked_at.is_some();
    if is_revoked || visit.visitor.keeps_addresses_of(&context.state.visits.get(id)?.visitor) {
        return None;
    }
    credentials::revoke_credential(context, &pass, by);
    if blocks::find(context.state, None, Some(pass.as_str())).is_none() {
        let journey = visit.journey.as_deref_mut()?;
        journey.former_passes.extend(visit.credential.take());
        journey.pass = Some(Pass::default());
    }
    Some(Step::new(StepKind::PassWithdrawn, context.time_of_day(), by.clone()))
}

/// Changes `visit`, and returns the steps. None: it was like that before.
pub(super) fn perform(state: &State, now: Timestamp, visit: &mut Visit, request: &VisitRequest) -> Result<Vec<Step>, Rejection> {
    if matches!(request.action, VisitAction::CheckOut { .. }) && visit.is_back() {
        visit.left_at = Some(request.at.min(now));
        return Ok(vec![Step::new(StepKind::CheckedOut, request.at, request.by.clone())]);
    }
    if is_screened_for_block(state, visit, request) {
        return Ok(Vec::new());
    }
    let mut changed = visit.clone();
    let Some(mut journey) = changed.journey.take() else { return Ok(Vec::new()) };
    let hours = Hours::of_parts(state, &changed, Some(&journey));
    let (is_building, rules) = (is_building(state), state.rules());
    let steps = Change { visit: &mut changed, journey: &mut journey, hours, request, now, is_building, rules }.perform()?;
    changed.journey = Some(journey);
    check_conditions(state, visit, &changed, now)?;
    *visit = changed;
    Ok(steps)
}

/// A visitor who comes in meets all conditions of the kind. One who moves to another bed needs a place there.
fn check_conditions(state: &State, before: &Visit, after: &Visit, now: Timestamp) -> Result<(), Obstacle> {
    let [old, new] = [before, after].map(|visit| visit.journey.as_ref().map(|journey| &journey.values));
    match (before.state.is_present(), after.state.is_present()) {
        (false, true) => conditions::obstacle(state, after, now).map_or(Ok(()), Err),
        (true, true) if old != new && conditions::is_full(state, after) => Err(Obstacle::Full),
        _ => Ok(()),
    }
}

/// Both the building and the mesh group can make the request that follows from a block.
fn is_screened_for_block(state: &State, visit: &Visit, VisitRequest { action, by, at, .. }: &VisitRequest) -> bool {
    matches!(action, VisitAction::ScreenAgain)
        && visit.journey.as_ref().is_some_and(|journey| journey.steps.contains(&Step::new(StepKind::Listed, *at, by.clone())))
        && state.blocks.iter().any(|block| block.at == *at && block.by == *by)
}

struct Change<'a> {
    visit: &'a mut Visit,
    journey: &'a mut Journey,
    hours: Hours,
    request: &'a VisitRequest,
    now: Timestamp,
    is_building: bool,
    rules: Rules,
}

impl Change<'_> {
    fn perform(mut self) -> Result<Vec<Step>, Rejection> {
        use VisitState::{Cancelled, Expected, Gone, Inside, Waiting};
        let state = self.visit.state;
        match (&self.request.action, state) {
            (VisitAction::Note { kind, subject, text }, _) => {
                Ok(vec![Step { subject: subject.clone(), text: text.clone(), ..self.step(*kind) }])
            }
            (VisitAction::Cancel { .. }, Cancelled) | (VisitAction::CheckOut { .. }, Gone) => Ok(Vec::new()),
            (_, _) if state.has_ended() => Err(conflict(&format!("this visit is over ({}); enter a new one", state.as_str()))),
            (VisitAction::Change(terms), _) => self.change(terms),
            (VisitAction::Correct { visitor, host }, _) => self.correct(visitor, host.as_ref()),
            (VisitAction::Remind, _) => Ok(vec![self.step(StepKind::Reminded)]),
            (VisitAction::ScreenAgain, _) => {
                self.journey.revision += 1;
                Ok(vec![self.step(StepKind::Listed)])
            }
            (VisitAction::Cancel { .. }, Waiting | Inside) if !self.request.by.is_flow() => {
                Err(conflict("the visitor is in the building; check the visitor out instead"))
            }
            (VisitAction::Cancel { reason }, _) => Ok(self.cancel(reason.clone())),
            (
                VisitAction::CheckIn { .. }
                | VisitAction::UndoCheckIn
                | VisitAction::CheckId { .. }
                | VisitAction::CheckDocument(_)
                | VisitAction::OpenEarly,
                _,
            ) if !self.is_building => {
                Err(conflict("only the building can receive a visitor, and it cannot be reached from here; use its own gateway"))
            }
            (VisitAction::CheckIn { proof, is_id_checked }, _) => {
                let mut steps = self.check_in(*proof);
                steps.extend(is_id_checked.then(|| self.check_id(true)).flatten());
                Ok(steps)
            }
            (VisitAction::UndoCheckIn, Expected) => Ok(Vec::new()),
            (VisitAction::UndoCheckIn, _) => {
                undo::forget_arrival(self.visit, self.journey);
                Ok(vec![self.step(StepKind::CheckInUndone)])
            }
            (VisitAction::CheckId { is_valid }, _) => Ok(self.check_id(*is_valid).into_iter().collect()),
            (VisitAction::CheckDocument(document), _) => Ok(self.check_document(document)),
            (VisitAction::RequestBadge { printer }, _) => {
                let last = self.journey.last_badge_step().map(|step| step.kind);
                let is_free = !matches!(last, Some(StepKind::BadgeRequested | StepKind::BadgeStarted));
                Ok(Vec::from_iter(is_free.then(|| self.step(StepKind::BadgeRequested).about(printer.clone()))))
            }
            (VisitAction::StartBadge { printer, after }, _) => {
                let is_first = self.journey.last_badge_step().map(|step| (step.kind, step.at)) == *after;
                Ok(Vec::from_iter(is_first.then(|| self.step(StepKind::BadgeStarted).about(printer.clone()))))
            }
            (VisitAction::OpenEarly, Inside) => Ok(self.open_early().into_iter().collect()),
            (VisitAction::OpenEarly, _) => Err(conflict("the visitor must be checked in and admitted first")),
            (VisitAction::Sign(new), _) if self.journey.signature.as_ref().is_some_and(|known| known.hash == new.hash) => Ok(Vec::new()),
            (VisitAction::Sign(signature), _) => {
                self.journey.signature = Some(signature.clone());
                Ok(vec![
                    self.step(StepKind::Signed)
                        .about(signature.title.clone())
                        .with_text((!signature.is_on_paper).then(|| signature.name.clone())),
                ])
            }
            (VisitAction::CheckOut { .. }, Expected) => Err(conflict("the visitor has not checked in; cancel the visit instead")),
            (VisitAction::CheckOut { returns }, _) => Ok(self.check_out(*returns)),
        }
    }

    fn step(&self, kind: StepKind) -> Step {
        Step { is_quiet: self.request.is_quiet, ..Step::new(kind, self.request.at, self.request.by.clone()) }
    }

    /// A visitor who is in the building stays on the roll call. The booked time ends, so the pass only lets them out.
    fn cancel(&mut self, reason: Option<Arc<str>>) -> Vec<Step> {
        self.journey.revision += 1;
        if self.visit.state.is_present() {
            let end = self.hours.until().min(self.request.at).min(self.now);
            let start = self.visit.from.filter(|from| *from < end).unwrap_or(Timestamp(end.millis().saturating_sub(60_000)));
            (self.visit.from, self.visit.until, self.journey.early_period) = (Some(start), Some(end), None);
            return vec![Step { is_quiet: true, ..self.step(StepKind::Changed).with_text(reason) }];
        }
        self.visit.state = if self.visit.state == VisitState::Away { VisitState::Gone } else { VisitState::Cancelled };
        self.visit.reason.clone_from(&reason);
        vec![self.step(StepKind::Cancelled).with_text(reason)]
    }

    fn change(&mut self, terms: &Terms) -> Result<Vec<Step>, Rejection> {
        hours::check(terms).map_err(|reason| Rejection::new("invalid", reason))?;
        if *terms == self.visit.terms_with(self.journey) {
            return Ok(Vec::new());
        }
        if terms.until <= self.now {
            // No one would read the refusal, and the pass would keep its later end.
            if self.request.by.is_flow() && terms.until < self.hours.until() {
                return Ok(self.cancel(None));
            }
            return Err(Rejection::new("invalid", "the end of the visit is in the past"));
        }
        self.journey.early_period = self.journey.early_period.filter(|_| self.visit.from == Some(terms.from));
        self.visit.set_terms(self.journey, terms);
        self.journey.revision += 1;
        Ok(vec![self.step(StepKind::Changed)])
    }

    /// Counts as a change, so the flow compares the visitor with the watch list again.
    fn correct(&mut self, visitor: &Visitor, host: Option<&PersonId>) -> Result<Vec<Step>, Rejection> {
        if self.journey.kind == VisitKind::Delivery {
            return Err(conflict("a delivery cannot be corrected; end it, and enter a new one"));
        }
        let visitor = Visitor { plate: self.visit.visitor.plate.clone(), ..visitor.clone() };
        let before = &self.visit.visitor;
        let fields = [
            ("name", visitor.name != before.name),
            ("company", visitor.company != before.company),
            ("email", visitor.email != before.email),
            ("phone", visitor.phone != before.phone),
            ("host", host != self.visit.host.as_ref()),
        ];
        let corrected: Vec<&str> = fields.into_iter().filter_map(|(field, differs)| differs.then_some(field)).collect();
        if corrected.is_empty() {
            return Ok(Vec::new());
        }
        if visitor != self.visit.visitor {
            if self.journey.former.len() >= CORRECTIONS_MAX {
                return Err(Rejection::new("limit", format!("this visitor was corrected {CORRECTIONS_MAX} times; enter a new visit")));
            }
            let key = name_key(&visitor.name);
            // What security has cleared, and the comparison with a document, were about the other name.
            if !has_name(self.rules, self.visit, self.journey, &name_id(self.rules, &visitor.name)) {
                self.journey.cleared.clear();
                self.journey.id_check.iter_mut().for_each(|check| check.document = None);
            }
            self.journey.name_key = key.into();
            self.journey.former.push(std::mem::replace(&mut self.visit.visitor, visitor));
        }
        self.visit.host = host.cloned();
        self.journey.revision += 1;
        Ok(vec![self.step(StepKind::Corrected).about(corrected.join(" "))])
    }

    fn check_in(&mut self, proof: Proof) -> Vec<Step> {
        if self.visit.state.is_present() {
            return Vec::new();
        }
        let kind = if self.visit.arrived_at.is_none() { StepKind::Arrived } else { StepKind::Returned };
        let mut steps = vec![self.step(kind).about(proof.as_str())];
        if let (Some(from), Some(until)) = (self.visit.from, self.visit.until)
            && until <= self.now
        {
            self.visit.until = Some(self.now.plus(until.since(from).min(UNBOOKED_STAY_MAX_MS)));
            self.journey.revision += 1;
            steps.push(self.step(StepKind::Late));
        }
        self.journey.proof = Some(proof);
        self.visit.come_in(self.journey, self.now);
        steps
    }

    fn open_early(&mut self) -> Option<Step> {
        let (start, end) = self.hours.period(self.now).filter(|(start, _)| self.now < *start)?;
        let is_today = start.since(self.now) < 12 * 60 * 60 * 1000 && self.hours.is_on_day_of(self.now);
        let until = if is_today { start } else { start.min(self.now.plus(end.since(start).min(UNBOOKED_STAY_MAX_MS))) };
        self.journey.early_period = Some((self.now, until));
        self.journey.revision += 1;
        Some(self.step(StepKind::OpenedEarly))
    }

    fn check_id(&mut self, is_valid: bool) -> Option<Step> {
        let by = &self.request.by;
        let check = IdCheck { is_valid, by: by.clone(), at: self.request.at, document: None };
        // What a person has found counts more than what a scanner says later.
        let stays = |known: &IdCheck| known.is_valid == is_valid && known.by == *by || check.is_by_scanner() && !known.is_by_scanner();
        if self.journey.id_check.as_ref().is_some_and(stays) {
            return None;
        }
        self.journey.id_check = Some(check);
        Some(self.step(if is_valid { StepKind::IdChecked } else { StepKind::IdRejected }))
    }

    fn check_document(&mut self, document: &IdDocument) -> Vec<Step> {
        let is_valid = document.level.is_valid();
        let mut steps = if is_valid { self.check_in(Proof::Staff) } else { Vec::new() };
        // The document of the next visitor in the queue, scanned on this page, must not undo a check.
        let stays = |known: &IdCheck| known.document.as_ref() == Some(document) || known.is_valid && !is_valid && !known.is_by_scanner();
        if !self.journey.id_check.as_ref().is_some_and(stays) {
            self.journey.id_check =
                Some(IdCheck { is_valid, by: self.request.by.clone(), at: self.request.at, document: Some(document.clone()) });
            let step = self.step(if is_valid { StepKind::IdChecked } else { StepKind::IdRejected });
            steps.push(step.about(format!("{} {}", document.kind, document.level.as_str())));
        }
        steps
    }

    fn check_out(&mut self, returns: bool) -> Vec<Step> {
        let has_time = self.hours.period(self.now).is_some();
        let has_further_days = self.journey.is_admitted && self.hours.has_later_day(self.now);
        let goes_on = has_time && (returns || has_further_days || self.hours.is_ahead(self.now));
        let was_present = self.visit.state.is_present();
        if goes_on && !was_present {
            return Vec::new();
        }
        if was_present {
            // The log of the mesh group may be ahead, and entries before this time do not count.
            self.visit.go_out(self.journey, self.request.at.min(self.now));
        }
        if !returns {
            self.journey.early_period = None;
        }
        if !goes_on {
            self.visit.state = VisitState::Gone;
        }
        vec![self.step(if returns && goes_on { StepKind::Left } else { StepKind::CheckedOut })]
    }
}

fn conflict(message: &str) -> Rejection {
    Rejection::new("conflict", message)
}
