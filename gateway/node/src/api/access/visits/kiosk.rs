//! The tablet at an entrance. Its login lists no visits and no people: it learns only about the visitor who stands in front of it.

use super::booking::{self, STAY_DEFAULT_MS};
use super::input::{self, NewVisitor, refusal};
use super::{guests, proposals};
use crate::api::App;
use crate::auth::Principal;
use crate::auth::visit_link::VisitLink;
use crate::visits::{BuildingView, parse_code};
use axum::Json;
use axum::extract::State;
use serde::{Deserialize, Serialize};
use spalla_api::ApiError;
use spalla_engine::access::visit::recognition::{self, name_key};
use spalla_engine::people::permission::{self, Place, Sites};
use spalla_engine::state::journey::{Journey, Proof, Terms, VisitAction, VisitKind};
use spalla_engine::state::visit::{Booking, Visit, VisitState};
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::verb::Verb;

/// How long the tablet can show a visit after the check-in.
const LINK_TIME_MS: u64 = 30 * 60 * 1000;

#[derive(Serialize, utoipa::ToSchema)]
pub struct KioskResponse {
    data: Kiosk,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct Kiosk {
    building: BuildingView,
    /// False: the flow of the building keeps its visits by itself, and the tablet can only register visitors.
    has_journeys: bool,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct ArrivalResponse {
    data: Arrival,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct Arrival {
    /// For `/api/v1/guests/{token}`, for half an hour. Null for a flow without journeys.
    token: Option<String>,
}

/// The building of the tablet: the only one of its role, else that of this gateway.
#[utoipa::path(get, path = "/api/v1/kiosk", responses((status = 200, description = "The building", body = KioskResponse)))]
pub async fn show(State(app): State<App>, principal: Principal) -> Result<Json<KioskResponse>, ApiError> {
    let site = site(&app, &principal)?;
    let mesh = app.group.state().read();
    let has_journeys = booking::reception(&mesh, &site, None)?.has_journeys();
    Ok(Json(KioskResponse { data: Kiosk { building: BuildingView::new(&mesh, &site, &app.config.organisation), has_journeys } }))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CodeCheckIn {
    /// The code of the invitation, or the text of the pass.
    code: String,
}

/// Checks in an invited visitor.
#[utoipa::path(post, path = "/api/v1/kiosk/check-in", request_body = CodeCheckIn,
    responses((status = 200, description = "The visitor is checked in", body = ArrivalResponse), (status = 400, description = "`details.reason` says why the code is not for now and here")))]
pub async fn check_in(
    State(app): State<App>,
    principal: Principal,
    Json(request): Json<CodeCheckIn>,
) -> Result<Json<ArrivalResponse>, ApiError> {
    let site = site(&app, &principal)?;
    let all = visits_of_code(&app, &request.code);
    let open: Vec<_> = all.iter().filter(|(_, visit)| !visit.state.has_ended()).collect();
    let here = || open.iter().filter(|(_, visit)| visit.site.as_ref() == Some(&site)).map(|(id, visit)| (id, visit));
    let now = app.group.now();
    let due = recognition::due_visit(&app.group.state().read(), here(), now);
    let (id, visit) = due.ok_or_else(|| match () {
        () if all.is_empty() => refusal("code", "code-unknown", "there is no invitation with this code"),
        () if open.is_empty() => refusal("code", "code-over", "this visit is over, or was cancelled"),
        () if here().next().is_none() => refusal("code", "code-other-building", "this invitation is for another building"),
        () => refusal("code", "code-other-day", "this invitation is for another day"),
    })?;
    let action = VisitAction::CheckIn { proof: Proof::Code, is_id_checked: false };
    proposals::act(&app, &[(id.clone(), visit.clone())], action, principal.actor).await?;
    Ok(arrival(&app, id.clone(), true))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Registration {
    visitor: NewVisitor,
    /// The name of a person.
    host: String,
    /// A courier, who gets no pass.
    #[serde(default)]
    delivery: bool,
    /// Idempotency key.
    key: Option<String>,
}

/// Registers a visitor and checks them in. One who is expected today gets no second visit.
#[utoipa::path(post, path = "/api/v1/kiosk/register", request_body = Registration,
    responses((status = 200, description = "The visitor is checked in", body = ArrivalResponse), (status = 400, description = "`details` has the `field` and the `reason`")))]
pub async fn register(
    State(app): State<App>,
    principal: Principal,
    Json(request): Json<Registration>,
) -> Result<Json<ArrivalResponse>, ApiError> {
    let site = site(&app, &principal)?;
    let now = app.group.now();
    let (reception, booking) = {
        let mesh = app.group.state().read();
        let reception = booking::reception(&mesh, &site, None)?;
        let visitor = input::visitor(&request.visitor)?;
        // A tablet must not be asked to admit its own visitors.
        let is_tablet = |role: &std::sync::Arc<str>| matches!(permission::role(&mesh, role).allows[..], [Verb::Kiosk] | [Verb::Start]);
        let host = input::host(&mesh, &request.host, |person| !person.roles.iter().any(is_tablet))?;
        let kind = if request.delivery { VisitKind::Delivery } else { VisitKind::WalkIn };
        let terms = Terms { from: now, until: now.plus(STAY_DEFAULT_MS), ..Terms::default() };
        let booking = booking::complete(&mesh, &reception, &site, Booking { kind, visitor, host: Some(host), terms, ..Booking::default() });
        (reception, booking)
    };
    let id = booking::new_id(&app, &principal.actor, request.key.as_deref(), &booking);
    if !reception.has_journeys() {
        booking::start_flow(&app, &reception, &id, &booking, principal.actor).await?;
        return Ok(Json(ArrivalResponse { data: Arrival { token: None } }));
    }
    let entered = InstanceId::new(booking::walk_in(&app, id.clone(), booking, (Proof::Name, false), principal.actor).await?.data.id);
    // A name proves nothing. The pass of a known visit is shown only if the host is still to be asked, and it cannot go by mail.
    let has_no_other_way =
        |visit: Visit| visit.visitor.email.is_none() && visit.arrived_at >= Some(now) && visit.state == VisitState::Waiting;
    let shows_pass = entered == id || app.visits().find(&entered).is_some_and(has_no_other_way);
    Ok(arrival(&app, entered, shows_pass))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Departure {
    /// The full name, the code of the invitation, or the text of the pass.
    visitor: String,
    /// The visitor comes back today.
    #[serde(default)]
    returns: bool,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct DepartureResponse {
    data: Departed,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct Departed {
    /// The visit goes on, and the pass works again in its hours.
    can_return: bool,
}

/// Checks out a visitor.
#[utoipa::path(post, path = "/api/v1/kiosk/check-out", request_body = Departure,
    responses((status = 200, description = "The visitor is checked out", body = DepartureResponse), (status = 400, description = "No such visitor is in the building, or several")))]
pub async fn check_out(
    State(app): State<App>,
    principal: Principal,
    Json(request): Json<Departure>,
) -> Result<Json<DepartureResponse>, ApiError> {
    let site = site(&app, &principal)?;
    let has_come = |visit: &Visit| visit.site.as_ref() == Some(&site) && (visit.state.is_present() || visit.state == VisitState::Away);
    let mut visits = visits_of_code(&app, &request.visitor);
    if visits.is_empty() {
        let key = name_key(&input::line("visitor", Some(&request.visitor))?.unwrap_or_default());
        visits = select(&app, |journey| *journey.name_key == *key);
    }
    visits.retain(|(_, visit)| has_come(visit));
    if visits.iter().any(|(_, visit)| visit.state.is_present()) {
        visits.retain(|(_, visit)| visit.state.is_present());
    }
    let visitor_id = |(_, visit): &(InstanceId, Visit)| visit.journey.as_ref().map(|journey| journey.visitor_id.clone());
    let Some(first) = visits.first() else {
        return Err(refusal("visitor", "not-checked-in", "no visitor with this name or code is checked in"));
    };
    if visits.iter().any(|other| visitor_id(other) != visitor_id(first)) {
        return Err(refusal("visitor", "visitor-ambiguous", "several visitors have this name; use the code or the pass"));
    }
    proposals::act(&app, &visits, VisitAction::CheckOut { returns: request.returns }, principal.actor).await?;
    let can_return = app.visits().find(&first.0).is_some_and(|visit| visit.state == VisitState::Away);
    Ok(Json(DepartureResponse { data: Departed { can_return } }))
}

fn site(app: &App, principal: &Principal) -> Result<SiteId, ApiError> {
    let mesh = app.group.state().read();
    let verb = if principal.decide(&mesh, Verb::Kiosk, &Place::Anywhere).is_ok() { Verb::Kiosk } else { Verb::Start };
    let only = match principal.sites(&mesh, verb) {
        Sites::Some(mut sites) if sites.len() == 1 => sites.pop_first(),
        _ => None,
    };
    let site = only.unwrap_or_else(|| app.config.site.clone());
    principal.require_in(app, &mesh, verb, &Place::Site(site.clone()))?;
    Ok(site)
}

/// The visits that a code, a pass or the link of a visitor belongs to.
fn visits_of_code(app: &App, text: &str) -> Vec<(InstanceId, Visit)> {
    if let Some(code) = parse_code(text) {
        return select(app, |journey| journey.code.as_deref() == Some(&code));
    }
    let of_link = || guests::visit_of(app, text.trim().rsplit_once("/guest/")?.1).ok().filter(|(link, _)| link.shows_pass);
    let of_pass = || {
        let pass = app.authenticator.read_credential(text.trim()).ok()?;
        app.visits().find_by(|state| state.visit_of_pass(&pass.credential).map(|(id, _)| id))
    };
    of_link().map(|(link, visit)| (link.visit, visit)).or_else(of_pass).into_iter().collect()
}

fn select(app: &App, matches: impl Fn(&Journey) -> bool) -> Vec<(InstanceId, Visit)> {
    app.visits().select(|id, visit| visit.journey.as_deref().is_some_and(&matches).then(|| (id.clone(), visit.clone())))
}

fn arrival(app: &App, visit: InstanceId, shows_pass: bool) -> Json<ArrivalResponse> {
    let link = VisitLink { visit, shows_pass, until: Some(app.group.now().plus(LINK_TIME_MS)) };
    Json(ArrivalResponse { data: Arrival { token: app.authenticator.visit_token(&link) } })
}
