//! What reception and hosts do with a visit, from the check-in to the check-out.

use super::rights::{self, Rights};
use super::{guests, input, proposals, rows};
use crate::api::access::credentials;
use crate::api::group_selection::GroupQuery;
use crate::api::{App, Routes, propose_to};
use crate::auth::Principal;
use crate::visits::Register;
use spalla_api::access::visits::actions::{
    CancelVisit, CheckInVisitor, CheckOutVisitor, CheckVisitorId, OpenVisitEarly, ReadVisitPass, RecordVisitorLeft, RemindHost,
    RemindVisitor, ResendVisitPass, SignForVisitor, UndoVisitorCheckIn,
};
use spalla_api::access::visits::guests::GuestResponse;
use spalla_api::access::visits::rows::VisitChanged;
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_engine::command::OperatorAction;
use spalla_engine::core::permission::Place;
use spalla_engine::state::journey::{Proof, Signature, StepKind, VisitAction};
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_engine::{Accepted, Command};
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, CredentialId, InstanceId};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

type Response = Result<Data<VisitChanged>, ApiError>;

/// Somebody has recorded that the visitor of a flow without journeys has left. Data: `{visit: INSTANCE, by: ACTOR}`.
const LEFT_EVENT: &str = "spalla.visit.left";
/// A further request to send a message again within this time has no effect.
const REPETITION_PAUSE_MS: u64 = 60_000;

pub fn routes() -> Routes {
    Routes::default()
        .serve(cancel)
        .serve(remind)
        .serve(remind_host)
        .serve(resend_pass)
        .serve(check_in)
        .serve(undo_check_in)
        .serve(open_early)
        .serve(check_id)
        .serve(sign)
        .serve(check_out)
        .serve(left)
        .serve(pass)
}

async fn cancel(app: App, principal: Principal, CancelVisit { id, body }: CancelVisit) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::changes)?;
    let reason = input::line("reason", body.reason.as_deref())?;
    let Some(journey) = visit.journey.as_deref() else {
        let action = OperatorAction::Cancel { reason: reason.unwrap_or_else(|| "the visit was cancelled".into()) };
        return propose_for_flow(&app, &id, Command::Operator { instance: id.clone(), action, by: principal.actor }).await;
    };
    let later = |other: &InstanceId, of: &Visit| {
        let is_of_series = of.journey.as_ref().is_some_and(|other| other.series == journey.series);
        (is_of_series && *other != id && of.from > visit.from && of.state == VisitState::Expected).then(|| (other.clone(), of.clone()))
    };
    let mut visits = if body.series && journey.series.is_some() { app.visits().select_open(later) } else { Vec::new() };
    visits.insert(0, (id, visit));
    proposals::act(&app, &visits, VisitAction::Cancel { reason }, principal.actor).await
}

async fn remind(app: App, principal: Principal, RemindVisitor { id }: RemindVisitor) -> Response {
    act(&app, principal, id, Rights::changes, VisitAction::Remind).await
}

async fn remind_host(app: App, principal: Principal, RemindHost { id }: RemindHost) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::receives)?;
    if rows::has_host_left(&app.group.state().read(), &visit) {
        return Err(ApiError::new(ErrorCode::Conflict, "the host has left the organisation; somebody else has to decide, under My work"));
    }
    let refusal = "the host is not being asked: somebody has answered, or the visitor waits for something else";
    send_again(&app, principal.actor, (id, visit), StepKind::HostReminded, rows::can_remind_host, refusal).await
}

async fn resend_pass(app: App, principal: Principal, ResendVisitPass { id }: ResendVisitPass) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::changes)?;
    let refusal = "the pass cannot be sent: the visitor has no pass or no address, the pass is revoked or blocked, or the flow of the visit does not send it again";
    send_again(&app, principal.actor, (id, visit), StepKind::PassRequested, rows::can_resend_pass, refusal).await
}

/// Records the step on which the flow sends its message again.
async fn send_again(
    app: &App,
    by: Actor,
    (id, visit): (InstanceId, Visit),
    kind: StepKind,
    is_possible: fn(&Register, &Visit) -> bool,
    refusal: &str,
) -> Response {
    let last = visit.journey.as_ref().and_then(|journey| journey.last(kind));
    if last.is_some_and(|last| app.group.time_of_day().now.since(last) < REPETITION_PAUSE_MS) {
        return Ok(Data { data: VisitChanged { id: id.to_string(), index: 0, duplicate: true, confirmed: true } });
    }
    if !is_possible(&app.visits(), &visit) {
        return Err(ApiError::new(ErrorCode::Conflict, refusal));
    }
    proposals::act(app, &[(id, visit)], VisitAction::Note { kind, subject: None, text: None }, by).await
}

async fn check_in(app: App, principal: Principal, CheckInVisitor { id, body }: CheckInVisitor) -> Response {
    act(&app, principal, id, Rights::receives, VisitAction::CheckIn { proof: Proof::Staff, is_id_checked: body.id_checked }).await
}

async fn undo_check_in(app: App, principal: Principal, UndoVisitorCheckIn { id }: UndoVisitorCheckIn) -> Response {
    act(&app, principal, id, Rights::receives, VisitAction::UndoCheckIn).await
}

async fn open_early(app: App, principal: Principal, OpenVisitEarly { id }: OpenVisitEarly) -> Response {
    act(&app, principal, id, Rights::changes, VisitAction::OpenEarly).await
}

async fn check_id(app: App, principal: Principal, CheckVisitorId { id, body }: CheckVisitorId) -> Response {
    act(&app, principal, id, Rights::receives, VisitAction::CheckId { is_valid: body.valid }).await
}

async fn sign(app: App, principal: Principal, SignForVisitor { id, body }: SignForVisitor) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::receives)?;
    let action = VisitAction::Sign(Signature { is_on_paper: true, ..guests::signature(&app, &visit, &body)? });
    proposals::act(&app, &[(id, visit)], action, principal.actor).await
}

async fn check_out(app: App, principal: Principal, CheckOutVisitor { id, body }: CheckOutVisitor) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::changes)?;
    leave(&app, id, visit, body.returns, principal.actor).await
}

async fn left(app: App, principal: Principal, RecordVisitorLeft { id }: RecordVisitorLeft) -> Response {
    let id = InstanceId::new(id);
    let visit = app.visits().find(&id);
    principal.require(&app, Verb::Start, &visit.as_ref().map_or(Place::Everywhere, rights::place))?;
    let visit = visit.ok_or_else(|| ApiError::not_found(format!("there is no visit `{id}`")))?;
    leave(&app, id, visit, false, principal.actor).await
}

async fn leave(app: &App, id: InstanceId, visit: Visit, returns: bool, by: Actor) -> Response {
    if visit.journey.is_some() {
        return proposals::act(app, &[(id, visit)], VisitAction::CheckOut { returns }, by).await;
    }
    let group = app.find_group(&GroupQuery::default(), |state| state.has_visit(&id))?;
    let running = group.state().read().instance(&id).filter(|_| visit.state == VisitState::Inside).cloned();
    let command = match running {
        Some(running) if running.is_listening(LEFT_EVENT) => {
            let event = Event {
                // A second click is a duplicate.
                id: format!("left-{id}").into(),
                source: "/visits".into(),
                kind: LEFT_EVENT.into(),
                subject: Some(id.as_str().into()),
                time: group.now(),
                data: Value::object([("visit", Value::from(id.as_str())), ("by", Value::from(by.as_str()))]),
                extensions: BTreeMap::new(),
            };
            Command::Event { event, historical: false }
        }
        Some(running) => {
            let message = format!(
                "the flow `{}` itself records when this visitor leaves; to record it by hand, the flow must listen to the event `{LEFT_EVENT}`",
                running.flow
            );
            return Err(ApiError::new(ErrorCode::Conflict, message));
        }
        None => Command::VisitorLeft { instance: id.clone(), by },
    };
    propose_for_flow(app, &id, command).await
}

async fn pass(app: App, principal: Principal, ReadVisitPass { id }: ReadVisitPass) -> Result<GuestResponse, ApiError> {
    let visit = rights::visible(&app, &Rights::of(&app, &principal), &InstanceId::new(id))?;
    let token = match visit.credential.as_ref().filter(|_| !visit.state.has_ended() && !app.visits().is_pass_revoked(&visit)) {
        Some(credential) => Some(credentials::read(&app, &principal, &CredentialId::new(credential)).await?.token),
        None => None,
    };
    let token = token.map(|token| app.badge_key.code_of_pass(&visit).unwrap_or(token));
    let system_codes = if token.is_some() { crate::api::access::systems::codes(&app, &visit).await } else { Vec::new() };
    Ok(GuestResponse { data: guests::view(&app, &visit).with_token(token), link: None, system_codes })
}

async fn act(app: &App, principal: Principal, id: String, may: fn(&Rights, &Visit) -> bool, action: VisitAction) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(app, &principal, &id, may)?;
    proposals::act(app, &[(id, visit)], action, principal.actor).await
}

/// Proposes a command for a visit that its flow keeps by itself.
async fn propose_for_flow(app: &App, id: &InstanceId, command: Command) -> Response {
    let group = app.find_group(&GroupQuery::default(), |state| state.has_visit(id))?;
    let (receipt, accepted) = propose_to(&group, command).await?;
    let data = VisitChanged { id: id.to_string(), index: receipt.index, duplicate: accepted == Accepted::Duplicate, confirmed: true };
    Ok(Data { data })
}
