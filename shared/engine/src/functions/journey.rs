//! The functions `visit.wait`, `visit.record`, `visit.screen` and `visit.notify`: what a flow does between the invitation and the pass.

use super::arguments::{Arguments, invalid_argument};
use super::external::open_effect;
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::flows::policy::{self, Subject};
use crate::state::effect::{Owner, Request};
use crate::state::journey::{Awaited, IdCheck, Step, StepKind};
use crate::state::visit::{Visit, VisitState};
use crate::visits::recognition::CLEARED_MAX;
use crate::visits::{conditions, register, view};
use spalla_shared::id::{Actor, CredentialId, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::value::Value;

/// The visit of the calling instance.
pub(super) fn own_visit(context: &ApplyContext, caller: &Caller) -> Result<(InstanceId, Visit), Problem> {
    let found = context.state.visit_of_instance(&caller.instance).filter(|(_, visit)| visit.journey.is_some());
    let missing = || Problem::spalla("not-found", 404, "this instance has no visit: call `visit.open` first");
    found.map(|(id, visit)| (id.clone(), visit.clone())).ok_or_else(missing)
}

/// The visit as the result of a call.
pub(super) fn output(context: &ApplyContext, id: &InstanceId) -> Result<CallOutcome, Problem> {
    let visit = context.state.kept_visit(id).map(|visit| view::to_value(context.state, id, &visit));
    Ok(CallOutcome::Done(Ok(visit.unwrap_or_default())))
}

/// Returns the visit as soon as one of the things in `for` has happened, also if that was before the call.
pub fn wait(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let (id, visit) = own_visit(context, caller)?;
    let revision = visit.journey.as_ref().map_or(0, |journey| journey.revision);
    let next = |kind| Ok(Awaited::Step { kind, known: visit.journey.as_ref().and_then(|journey| journey.last(kind)) });
    let parse = |name: &str| match name {
        "arrival" => Ok(Awaited::Arrival),
        "id-check" => Ok(Awaited::IdCheck),
        "id-check-by-person" => Ok(Awaited::IdCheckByPerson),
        "agreement" => {
            let text = with.get("text").and_then(Value::as_str).ok_or_else(|| invalid_argument("text", "is missing: the text to sign"))?;
            Ok(Awaited::Agreement { hash: register::agreement_hash(text).into(), since: context.time_of_day() })
        }
        "change" => Ok(Awaited::Change(with.count("revision", revision, 0..=u32::MAX)?)),
        "correction" => next(StepKind::Corrected),
        "host-reminder" => next(StepKind::HostReminded),
        "pass-request" => next(StepKind::PassRequested),
        "end" => Ok(Awaited::End),
        _ => Err(invalid_argument(
            "for",
            "can contain `arrival`, `id-check`, `id-check-by-person`, `agreement`, `change`, `correction`, `host-reminder`, `pass-request` and `end`",
        )),
    };
    let awaited = with.texts("for")?.iter().map(|name| parse(name)).collect::<Result<Vec<_>, _>>()?;
    if awaited.is_empty() || awaited.iter().any(|awaited| register::has_happened(&visit, awaited)) {
        return output(context, &id);
    }
    context.state.visit_waits.entry(caller.instance.clone()).or_default().push((owner, awaited));
    Ok(CallOutcome::Waiting("visit"))
}

/// Records a decision. A visit that has ended meanwhile stays as it is.
pub fn record(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    use StepKind::{Admitted, Answered, Cleared, IdChecked, IdRejected, Refused, Stopped, Unanswered};
    let (id, mut visit) = own_visit(context, caller)?;
    let name = with.text("step")?;
    let kinds = [Cleared, Stopped, IdChecked, IdRejected, Admitted, Refused, Answered, Unanswered];
    let kind = kinds.into_iter().find(|kind| *kind.as_str() == *name);
    let kind = kind.ok_or_else(|| invalid_argument("step", &format!("must be one of {}", kinds.map(StepKind::as_str).join(", "))))?;
    let by = with.text_or_none("by")?.map_or_else(|| Actor::flow(&caller.instance), Actor::new);
    let comment = with.get("comment").and_then(Value::as_str).map(str::trim).filter(|comment| !comment.is_empty());
    let mut step = Step {
        subject: with.text_or_none("choice")?,
        ..Step::new(kind, context.time_of_day(), by.clone()).with_text(comment.map(Into::into))
    };
    let Some(mut journey) = visit.journey.take().filter(|_| !visit.state.has_ended()) else { return output(context, &id) };
    let is_asked_again = journey.is_admitted && (journey.has_step(StepKind::FlowRestarted) || journey.has_step(StepKind::PassLost));
    match kind {
        // The visitor went in before a loss of data, and must stay on the roll call.
        Refused | IdRejected if is_asked_again && visit.state.is_present() => {
            step.kind = StepKind::PassRevoked;
            if let Some(pass) = &visit.credential {
                crate::people::credentials::revoke_credential(context, &CredentialId::new(pass), &by);
            }
        }
        // Still in the building, and so on the roll call.
        Stopped if visit.state == VisitState::Inside && journey.pass.as_ref().is_none_or(|pass| pass.doors().next().is_none()) => {}
        Cleared => {
            journey.cleared.extend(with.texts("entries")?);
            journey.cleared.drain(..journey.cleared.len().saturating_sub(CLEARED_MAX));
        }
        IdChecked => journey.id_check = Some(IdCheck { is_valid: true, by, at: context.time_of_day(), document: None }),
        Admitted => {
            journey.is_admitted = true;
            if visit.state == VisitState::Waiting {
                visit.state = VisitState::Inside;
            }
        }
        // The other steps end the visit.
        _ => {
            if visit.state.is_present() {
                visit.go_out(&mut journey, context.time_of_day());
            }
            if kind == IdRejected {
                journey.id_check = Some(IdCheck { is_valid: false, by, at: context.time_of_day(), document: None });
            }
            visit.state = if matches!(kind, Answered | Unanswered) { VisitState::Gone } else { VisitState::Refused };
            // What security has written is for security only.
            visit.reason = step.text.clone().filter(|_| kind != Stopped);
        }
    }
    visit.journey = Some(journey);
    register::commit(context, &id, visit, vec![step]);
    output(context, &id)
}

pub fn screen(context: &mut ApplyContext, owner: Owner, caller: &Caller, _with: Arguments) -> Result<CallOutcome, Problem> {
    let (visit, _) = own_visit(context, caller)?;
    Ok(open_effect(context, owner, caller, Request::Screen { visit }))
}

pub fn notify(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let (about, to) = (with.text("about")?, with.text_or_none("to")?);
    let id = match with.text_or_none("visit")? {
        Some(id) => InstanceId::new(id),
        None => own_visit(context, caller)?.0,
    };
    let visit = context.state.visits.get(&id).filter(|visit| visit.journey.is_some());
    let visit = visit.ok_or_else(|| Problem::spalla("not-found", 404, format!("there is no visit `{id}`")))?;
    // Messages for the visitor lead to the pass, so they go to nobody else.
    let is_for_visitor = match &*about {
        "invitation" | "change" | "cancellation" | "pass" => true,
        "question" | "arrival" => false,
        _ => return Err(invalid_argument("about", "must be invitation, change, cancellation, pass, question or arrival")),
    };
    if is_for_visitor == to.is_some() {
        return Err(invalid_argument("to", if is_for_visitor { "must be absent: this message goes to the visitor" } else { "is missing" }));
    }
    // A message that is repeated after an outage must not follow the cancellation or the arrival.
    let is_outdated = visit.state.has_ended() && &*about != "cancellation" || visit.state.is_present() && &*about == "invitation";
    let is_blocked =
        &*about == "pass" && (register::is_pass_stopped(context.state, visit) || conditions::block(context.state, visit).is_some());
    if is_outdated || is_blocked || is_for_visitor && visit.visitor.email.is_none() && visit.visitor.phone.is_none() {
        return Ok(CallOutcome::Done(Ok(Value::object([("delivered", Value::Bool(false))]))));
    }
    policy::check(context, caller, PolicyAction::Message, with.0, Subject::default(), false)?;
    Ok(open_effect(context, owner, caller, Request::VisitMessage { visit: id, about, to }))
}
