//! New visits, and changes of their time, room and car.

use super::buildings::with_gateway;
use super::input::{self, refusal};
use super::rights::{self, Rights};
use super::{kinds, proposals};
use crate::api::{App, Routes, propose_to};
use crate::auth::Principal;
use crate::visits::Reception;
use serde_json::json;
use sha2::{Digest, Sha256};
use spalla_api::access::visits::booking::{ChangeVisit, CorrectVisit, CreateVisit, NewCar, NewVisit, RefusedField};
use spalla_api::access::visits::rows::VisitChanged;
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_engine::command::{FlowSelector, VisitCommand};
use spalla_engine::core::local_time;
use spalla_engine::core::permission::Place;
use spalla_engine::state::journey::{Car, Proof, Terms, VisitAction, VisitKind};
use spalla_engine::state::visit::{Booking, Visit, VisitState};
use spalla_engine::visits::conditions::Obstacle;
use spalla_engine::visits::{entry, hours, recognition};
use spalla_engine::{Accepted, Command};
use spalla_shared::flow::plan::{Plan, Scope};
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::resource::KindOfVisit;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;

/// How long a visit lasts whose end nobody has entered.
pub(super) const STAY_DEFAULT_MS: u64 = 4 * 60 * 60 * 1000;

pub fn routes() -> Routes {
    Routes::default().serve(create).serve(change).serve(correct)
}

async fn create(app: App, principal: Principal, CreateVisit { body: new }: CreateVisit) -> Result<Data<VisitChanged>, ApiError> {
    let site = new.site.as_ref().map_or_else(|| app.config.site.clone(), SiteId::new);
    let (reception, booking, repeats) = check(&app, &principal, &site, &new)?;
    let id = new_id(&app, &principal.actor, new.key.as_deref(), &without_default_times(&booking, &new));
    let by = principal.actor.clone();
    let response = if !reception.has_journeys() {
        start_flow(&app, &reception, &id, &booking, &principal).await?
    } else if new.check_in {
        let checked_in = walk_in(&app, id.clone(), booking.clone(), (Proof::Staff, new.id_checked), by.clone()).await;
        if checked_in.as_ref().is_err_and(|refusal| Obstacle::of_message(&refusal.message) == Some(Obstacle::Papers)) {
            // As an expected visit, it waits for the papers, and security learns of a second try. A conflict: there is one already.
            let id = derived_id(&format!("{id} papers"));
            let kept = proposals::invite(&app, &site, VisitCommand::Invite { id, booking, repeats: Vec::new(), by }).await;
            if let Some(error) = kept.err().filter(|error| error.code != ErrorCode::Conflict) {
                let message = format!("a paper is missing or has expired, and the visit could not be kept as expected: {}", error.message);
                return Err(ApiError::new(error.code, message).with_details(RefusedField::new("", "papers-and-not-kept")));
            }
        }
        checked_in?
    } else {
        let repeats = repeats.into_iter().map(|(from, until)| (derived_id(&format!("{id} {from}")), from, until)).collect();
        let invited = proposals::invite(&app, &site, VisitCommand::Invite { id, booking, repeats, by }).await;
        invited.map_err(|error| match error.code {
            ErrorCode::Conflict if error.details.is_null() => error.with_details(RefusedField::new("name", "already-invited")),
            _ => error,
        })?
    };
    Ok(response)
}

/// Whether the caller may enter the visits of all hosts at this building. Fails if they may not even invite.
pub(super) fn may_receive(app: &App, principal: &Principal, mesh: &spalla_engine::State, site: &SiteId) -> Result<bool, ApiError> {
    let place = Place::Site(site.clone());
    let may_start = principal.decide(mesh, Verb::Start, &place).is_ok();
    if !may_start {
        principal.require_in(app, mesh, Verb::Invite, &place)?;
    }
    Ok(may_start)
}

/// Start and end of the later visits of a series.
type Repeats = Vec<(Timestamp, Timestamp)>;

/// Checks a new visit and the caller's right to enter it. Changes nothing.
pub(super) fn check(app: &App, principal: &Principal, site: &SiteId, new: &NewVisit) -> Result<(Reception, Booking, Repeats), ApiError> {
    let now = app.group.time_of_day().now;
    let mesh = app.group.state().read();
    let may_start = may_receive(app, principal, &mesh, site)?;
    let reception = reception(&mesh, site, new.flow.as_deref())?;
    let visitor = input::visitor(&new.visitor)?;
    let kind = kinds::chosen(&mesh, &reception, new.visit_kind.as_deref())?;
    let named = new.host.as_deref().filter(|host| !host.trim().is_empty()).or(principal.person().map(AsRef::as_ref));
    let team = kind.and_then(KindOfVisit::host);
    let is_in_team = team.as_ref().zip(principal.person()).is_some_and(|(team, person)| mesh.is_recipient(person, team, Some(site)));
    let host = team.map_or_else(|| input::host(&mesh, named.unwrap_or_default(), |_| true), Ok);
    // A host must not find out by trying who else works here.
    if !may_start && (new.check_in || !is_in_team && host.as_ref().ok() != principal.person()) {
        principal.require_in(app, &mesh, Verb::Start, &Place::Site(site.clone()))?;
    }
    let rules = local_time::of_site(&mesh, site).rules;
    let from = new.from.as_ref().filter(|_| !new.check_in).map_or(Ok(now), |from| input::time("from", from, &rules))?;
    let until = new.until.as_ref().map_or(Ok(from.plus(STAY_DEFAULT_MS)), |until| input::time("until", until, &rules))?;
    let terms = Terms {
        is_daily: input::check_period(from, until, new.around_the_clock, &rules, now)?,
        room: room(&mesh, &reception, new.room.as_deref())?,
        values: kinds::values(app, Some(site), kind, new.values.as_ref(), new.language.as_deref())?,
        ..with_car(Terms { from, until, ..Terms::default() }, new.car.as_ref())?
    };
    let repeats = new.repeat.as_ref().map_or(Ok(Vec::new()), |repeat| input::repeats(from, until, repeat, &rules))?;
    if !repeats.is_empty() && (new.check_in || !reception.has_journeys()) {
        return Err(refusal("every", "repeat-impossible", "only an invitation for a flow that calls `visit.open` can be repeated"));
    }
    let booking = Booking {
        kind: if new.check_in { VisitKind::WalkIn } else { VisitKind::Invited },
        visit_kind: kind.map(|kind| kind.name.clone()),
        visitor,
        host: Some(host?),
        note: input::note(new.note.as_deref())?,
        terms,
        ..Booking::default()
    };
    let booking = complete(&mesh, &reception, site, booking);
    Ok((reception, booking, repeats))
}

/// The flow for a new visit.
pub(super) fn reception(mesh: &spalla_engine::State, site: &SiteId, flow: Option<&str>) -> Result<Reception, ApiError> {
    let sites = with_gateway(mesh);
    if !sites.contains(site) {
        let known: Vec<&str> = sites.iter().map(|site| site.as_str()).collect();
        return Err(refusal("site", "site", format!("there is no building `{site}` with a gateway; there are: {}", known.join(", "))));
    }
    let found = Reception::all_at(mesh, site).into_iter().find(|reception| flow.is_none_or(|flow| reception.flow() == flow));
    found.ok_or_else(|| {
        refusal("site", "no-flow", format!("no such flow takes visits at `{site}`; switch one on that has the tag `form: visit`"))
    })
}

/// A flow without journeys may know rooms that are no areas.
fn room(mesh: &spalla_engine::State, reception: &Reception, text: Option<&str>) -> Result<Option<std::sync::Arc<str>>, ApiError> {
    let rooms = reception.rooms(mesh);
    if rooms.is_empty() && !reception.has_journeys() { input::line("room", text) } else { input::room(&rooms, text) }
}

fn with_car(terms: Terms, car: Option<&NewCar>) -> Result<Terms, ApiError> {
    let plate = input::line("plate", car.and_then(|car| car.plate.as_deref()))?;
    Ok(Terms { car: car.map(|car| Car { needs_charging: car.charging }), plate, ..terms })
}

/// Adds what does not come from the request.
pub(super) fn complete(mesh: &spalla_engine::State, reception: &Reception, site: &SiteId, booking: Booking) -> Booking {
    Booking {
        site: Some(site.clone()),
        flow: reception.flow().into(),
        known: recognition::known_visitor(mesh, &booking.visitor, booking.host.as_deref()),
        code: (booking.kind != VisitKind::Delivery).then(|| entry::code_from(&rand::random::<[u8; 32]>()).into()),
        ..booking
    }
}

/// The same for the same request, until that visit has ended. A form that is changed after “Back” has its old key.
pub(super) fn new_id(app: &App, by: &Actor, key: Option<&str>, booking: &Booking) -> InstanceId {
    let key = key.filter(|key| !key.is_empty()).map_or_else(|| rand::random::<u128>().to_string(), str::to_owned);
    let terms = (booking.kind == VisitKind::Invited).then_some(&booking.terms);
    let of_kind = booking.visit_kind.as_ref().map(|kind| format!("{kind} {}", booking.terms.values.to_json())).unwrap_or_default();
    let mut id = derived_id(&format!("{}{of_kind}", json!([by, key, booking.site, booking.visitor, booking.host, terms])));
    let register = app.visits();
    while register.find(&id).is_some_and(|visit| visit.state.has_ended()) {
        id = derived_id(id.as_str());
    }
    id
}

/// Leaves out what depends on the clock, and so differs when the request is repeated.
fn without_default_times(booking: &Booking, new: &NewVisit) -> Booking {
    let mut stated = booking.clone();
    if new.from.is_none() {
        let until = if new.until.is_some() { booking.terms.until } else { Timestamp::default() };
        stated.terms = Terms { from: Timestamp::default(), until, is_daily: !new.around_the_clock, ..stated.terms };
    }
    stated
}

fn derived_id(seed: &str) -> InstanceId {
    InstanceId::new(hex::encode(&Sha256::digest(seed)[..8]))
}

pub(super) async fn walk_in(
    app: &App,
    id: InstanceId,
    booking: Booking,
    (proof, is_id_checked): (Proof, bool),
    by: Actor,
) -> Result<Data<VisitChanged>, ApiError> {
    let site = booking.site.clone();
    let group = proposals::building(app, site.as_ref())?;
    let now = app.group.time_of_day().now;
    let invited = {
        let mesh = app.group.state().read();
        recognition::visit_at_arrival(&mesh, &booking, now).map(|(id, visit)| (id.clone(), visit.clone()))
    };
    if let Some((id, visit)) = invited {
        proposals::adopt(&group, &id, &visit).await?;
    }
    proposals::propose(app, &group, site.as_ref(), None, VisitCommand::WalkIn { id, booking, proof, is_id_checked, by }).await
}

/// Starts a flow that keeps its visits by itself, with the input that such flows expect.
pub(super) async fn start_flow(
    app: &App,
    reception: &Reception,
    id: &InstanceId,
    booking: &Booking,
    principal: &Principal,
) -> Result<Data<VisitChanged>, ApiError> {
    let (by, reach) = (principal.actor.clone(), principal.reach_of_visits(&app.group.state().read()));
    let Booking { visitor, terms, .. } = booking;
    let mut person = json!({ "id": format!("visitor-{id}"), "name": visitor.name });
    for (name, text) in [("company", &visitor.company), ("email", &visitor.email), ("phone", &visitor.phone)] {
        if let Some(text) = text {
            person[name] = json!(text);
        }
    }
    let seconds = |at: Timestamp| jiff::Timestamp::from_second(at.millis() / 1_000).unwrap_or_default().to_string();
    let input = json!({ "visit": {
        "id": format!("visit-{id}"), "visitor": person, "host": { "email": booking.host }, "room": terms.room, "from": seconds(terms.from),
        "until": seconds(terms.until), "vehicle": terms.car.map(|car| json!({ "plate": terms.plate, "ev": car.needs_charging })),
    }});
    let plan = &reception.plan;
    if plan.permission != Verb::Start {
        return Err(ApiError::new(ErrorCode::Forbidden, format!("{} needs the permission `{}`", plan.key, plan.permission)));
    }
    let group = if plan.scope == Scope::Site { proposals::building(app, booking.site.as_ref())? } else { app.group.clone() };
    let flow = FlowSelector { namespace: plan.key.namespace.clone(), name: plan.key.name.clone(), version: None };
    let on_behalf_of = app.group.state().read().creator_of_token(&by).cloned();
    let input = Value::from(&input);
    let command = Command::StartInstance { flow, input: input.clone(), key: id.as_str().into(), by, on_behalf_of, reach };
    let started = propose_to(&group, command).await.map_err(|error| match refused_input(plan, &input) {
        Some(field) if error.code == ErrorCode::Invalid => error.with_details(RefusedField::new(field, RefusedField::FLOW_INPUT)),
        _ => error,
    });
    let (receipt, Accepted::Started { instance }) = started? else {
        return Err(ApiError::internal("the flow did not start"));
    };
    Ok(Data { data: VisitChanged { id: instance.to_string(), index: receipt.index, duplicate: false, confirmed: true } })
}

/// The field of a new visit that the input schema of the flow refuses first.
fn refused_input(plan: &Plan, input: &Value) -> Option<&'static str> {
    let violations = spalla_shared::schema::validate(plan.input.schema.as_ref()?, input).err()?;
    Some(match violations.first()?.pointer.strip_prefix("/visit/")? {
        "visitor/name" => "name",
        "visitor/company" => "company",
        "visitor/email" => "email",
        "visitor/phone" => "phone",
        "room" => "room",
        "from" => "from",
        "until" => "until",
        "vehicle/plate" => "plate",
        _ => return None,
    })
}

fn check_revision(visit: &Visit, seen: Option<u32>) -> Result<(), ApiError> {
    if seen.zip(visit.journey.as_ref()).is_some_and(|(seen, journey)| seen != journey.revision) {
        return Err(refusal("revision", "changed-meanwhile", "somebody has changed this visit meanwhile; read it again"));
    }
    Ok(())
}

/// Only for reception: a host could otherwise pass an admitted visit on to somebody else.
async fn correct(app: App, principal: Principal, CorrectVisit { id, body }: CorrectVisit) -> Result<Data<VisitChanged>, ApiError> {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::receives)?;
    check_revision(&visit, body.revision)?;
    let visitor = body.visitor.as_ref().map_or_else(|| Ok(visit.visitor.clone()), input::visitor)?;
    let host = body.host.as_deref().map(|host| input::host(&app.group.state().read(), host, |_| true)).transpose()?;
    let has_other_address = visitor.email != visit.visitor.email || (visit.visitor.phone.is_some() && visitor.phone != visit.visitor.phone);
    let invites_again = has_other_address && (visitor.email.is_some() || visitor.phone.is_some()) && visit.state == VisitState::Expected;
    let action = VisitAction::Correct { visitor, host: host.or_else(|| visit.host.clone()) };
    let visits = [(id, visit)];
    let corrected = proposals::act(&app, &visits, action, principal.actor.clone()).await?;
    if invites_again {
        proposals::act(&app, &visits, VisitAction::Remind, principal.actor).await?;
    }
    Ok(corrected)
}

async fn change(app: App, principal: Principal, ChangeVisit { id, body: change }: ChangeVisit) -> Result<Data<VisitChanged>, ApiError> {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::changes)?;
    check_revision(&visit, change.revision)?;
    let now = app.group.time_of_day().now;
    let terms = {
        let mesh = app.group.state().read();
        let before = visit.terms_with(&visit.journey.as_deref().cloned().unwrap_or_default());
        let rules = hours::time_zone(&mesh, &visit).rules;
        // A form has minutes, and sends an unchanged time back.
        let time = |field, text: Option<&str>, before: Timestamp| match text {
            None => Ok(before),
            Some("now") => Ok(now),
            Some(text) => {
                input::time(field, text, &rules).map(|at| if at.millis() == before.millis() / 60_000 * 60_000 { before } else { at })
            }
        };
        let (from, until) = (time("from", change.from.as_deref(), before.from)?, time("until", change.until.as_deref(), before.until)?);
        let was_around_the_clock = !before.is_daily && before.until.since(before.from) > 25 * 60 * 60 * 1000;
        let is_daily = input::check_period(from, until, change.around_the_clock.unwrap_or(was_around_the_clock), &rules, now)?;
        let room = match change.room.as_deref().filter(|room| Some(*room) != before.room.as_deref()) {
            Some(room) => input::room(&Reception::of_visit(&mesh, &visit).map(|one| one.rooms(&mesh)).unwrap_or_default(), Some(room))?,
            None => before.room.clone(),
        };
        let values = match &change.values {
            Some(typed) => kinds::values(&app, visit.site.as_ref(), mesh.kind_of_visit(&visit), Some(typed), change.language.as_deref())?,
            None => before.values.clone(),
        };
        let terms = Terms { from, until, is_daily, room, values, ..before };
        match (change.by_car, change.car) {
            (Some(false), _) => with_car(terms, None)?,
            (Some(true), None) if terms.car.is_none() => with_car(terms, Some(&NewCar::default()))?,
            (_, Some(car)) => with_car(terms, Some(&car))?,
            (_, None) => terms,
        }
    };
    proposals::act(&app, &[(id, visit)], VisitAction::Change(terms), principal.actor).await
}
