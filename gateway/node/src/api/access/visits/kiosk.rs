//! The tablet at an entrance. Its login lists no visits and no people: it learns only about the visitor who stands in front of it.

use super::booking::{self, STAY_DEFAULT_MS};
use super::input::{self, refusal};
use super::{guests, kinds, kiosk_hosts, photos, proposals};
use crate::api::access::credentials;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::auth::visit_link::{VisitLink, is_readdressed};
use crate::visits::{building_view, emergency_at, parse_code};
use spalla_api::access::visits::kiosk::{
    CheckInAtKiosk, CheckOutAtKiosk, Kiosk, KioskArrival, KioskDeparted, KioskHost, RegisterAtKiosk, ShowKiosk, SuggestKioskHosts,
};
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_engine::core::permission::{Place, Sites};
use spalla_engine::state::journey::{Proof, Terms, VisitAction, VisitKind};
use spalla_engine::state::visit::{Booking, Visit, VisitState};
use spalla_engine::visits::recognition;
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::names::{identity, includes, name_key};
use spalla_shared::verb::Verb;

/// How long the tablet can show a visit after the check-in.
const LINK_TIME_MS: u64 = 30 * 60 * 1000;

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(suggest_hosts).serve(check_in).serve(register).serve(check_out).merge(photos::routes())
}

async fn show(app: App, principal: Principal, _: ShowKiosk) -> Result<Data<Kiosk>, ApiError> {
    let site = site(&app, &principal)?;
    let pause = pause(&app, &site).map(str::to_owned);
    let guidance = crate::api::access::guidance::at_site(&app, &site);
    let mesh = app.group.state().read();
    let reception = booking::reception(&mesh, &site, None)?;
    let data = Kiosk {
        building: building_view(&mesh, &site, &app.config.organisation),
        has_journeys: reception.has_journeys(),
        pause,
        guidance,
        has_reception: kiosk_hosts::default(&mesh, &reception, &site).is_some(),
        privacy_text: reception.privacy_text().map(str::to_owned),
        kept_days: mesh.visits_kept_days(),
        takes_photos: reception.asks_photo(),
        kinds: reception.kinds(&mesh).into_iter().filter(|kind| kind.at_tablet).map(|kind| kinds::offered(&mesh, kind)).collect(),
    };
    Ok(Data { data })
}

async fn suggest_hosts(app: App, principal: Principal, request: SuggestKioskHosts) -> Result<Data<Vec<KioskHost>>, ApiError> {
    let site = site(&app, &principal)?;
    let typed = input::line("search", Some(&request.query.search))?.unwrap_or_default();
    let mesh = app.group.state().read();
    let is_wanted = booking::reception(&mesh, &site, None)?.suggests_hosts();
    Ok(Data { data: if is_wanted { kiosk_hosts::suggest(&mesh, &typed) } else { Vec::new() } })
}

async fn check_in(app: App, principal: Principal, CheckInAtKiosk { body }: CheckInAtKiosk) -> Result<Data<KioskArrival>, ApiError> {
    let site = working_site(&app, &principal)?;
    let all = visits_of_code(&app, &body.code);
    let open: Vec<_> = all.iter().filter(|(_, visit)| !visit.state.has_ended()).collect();
    let here = || open.iter().filter(|(_, visit)| visit.site.as_ref() == Some(&site)).map(|(id, visit)| (id, visit));
    let now = app.group.time_of_day().now;
    let due = recognition::due_visit(&app.group.state().read(), here(), now);
    let (id, visit) = due.ok_or_else(|| match () {
        () if all.is_empty() => refusal("code", "code-unknown", "there is no invitation with this code"),
        () if open.is_empty() => refusal("code", "code-over", "this visit is over, or was cancelled"),
        () if here().next().is_none() => refusal("code", "code-other-building", "this invitation is for another building"),
        () => refusal("code", "code-other-day", "this invitation is for another day"),
    })?;
    // The code of an invitation that has also gone to a wrong address proves no more than a name.
    let is_invitation =
        parse_code(&body.code).is_some_and(|code| visit.journey.as_ref().is_some_and(|own| own.code.as_deref() == Some(code.as_str())));
    let is_proof = !(is_invitation && is_readdressed(visit, 0));
    let action = VisitAction::CheckIn { proof: if is_proof { Proof::Code } else { Proof::Name }, is_id_checked: false };
    proposals::act(&app, &[(id.clone(), visit.clone())], action, principal.actor).await?;
    Ok(arrival(&app, id.clone(), is_proof))
}

async fn register(app: App, principal: Principal, RegisterAtKiosk { body }: RegisterAtKiosk) -> Result<Data<KioskArrival>, ApiError> {
    let site = working_site(&app, &principal)?;
    let now = app.group.time_of_day().now;
    let (reception, booking) = {
        let mesh = app.group.state().read();
        let reception = booking::reception(&mesh, &site, None)?;
        let visitor = input::visitor(&body.visitor)?;
        let kind = kinds::chosen(&mesh, &reception, body.visit_kind.as_deref())?;
        if kind.is_some_and(|kind| !kind.at_tablet || body.delivery) {
            return Err(refusal("visit_kind", "unknown-kind", "the tablet does not offer this kind of visit; ask reception"));
        }
        let host = kind.and_then(|kind| kind.host()).map_or_else(|| kiosk_hosts::chosen(&mesh, &reception, &site, &body), Ok)?;
        let values = kinds::values(&app, Some(&site), kind, body.values.as_ref(), body.language.as_deref())?;
        let booking = Booking {
            kind: if body.delivery { VisitKind::Delivery } else { VisitKind::WalkIn },
            visit_kind: kind.map(|kind| kind.name.clone()),
            visitor,
            host: Some(host),
            terms: Terms { from: now, until: now.plus(STAY_DEFAULT_MS), values, ..Terms::default() },
            ..Booking::default()
        };
        let booking = booking::complete(&mesh, &reception, &site, booking);
        (reception, booking)
    };
    let id = booking::new_id(&app, &principal.actor, body.key.as_deref(), &booking);
    if !reception.has_journeys() {
        booking::start_flow(&app, &reception, &id, &booking, &principal).await?;
        return Ok(Data { data: KioskArrival { token: None, asks_photo: false } });
    }
    let entered = InstanceId::new(booking::walk_in(&app, id.clone(), booking, (Proof::Name, false), principal.actor).await?.data.id);
    // A name proves nothing. The pass of a known visit is shown only if the host is still to be asked, and it cannot go by mail.
    let has_no_other_way =
        |visit: Visit| visit.visitor.email.is_none() && visit.arrived_at >= Some(now) && visit.state == VisitState::Waiting;
    let shows_pass = entered == id || app.visits().find(&entered).is_some_and(has_no_other_way);
    Ok(arrival(&app, entered, shows_pass))
}

async fn check_out(app: App, principal: Principal, CheckOutAtKiosk { body }: CheckOutAtKiosk) -> Result<Data<KioskDeparted>, ApiError> {
    let site = working_site(&app, &principal)?;
    let has_come = |visit: &Visit| visit.site.as_ref() == Some(&site) && (visit.state.is_present() || visit.state == VisitState::Away);
    let mut visits = visits_of_code(&app, &body.visitor);
    if visits.is_empty() {
        let name = input::line("visitor", Some(&body.visitor))?.unwrap_or_default();
        let key = name_key(&name);
        let own = identity(&name);
        visits = app.visits().select_open(|id, visit| {
            let has_key = visit.journey.as_ref().is_some_and(|journey| *journey.name_key == *key);
            let is_named = (has_key && includes(&visit.visitor.name, &name)) || identity(&visit.visitor.name) == own;
            is_named.then(|| (id.clone(), visit.clone()))
        });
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
    proposals::act(&app, &visits, VisitAction::CheckOut { returns: body.returns }, principal.actor).await?;
    let can_return = app.visits().find(&first.0).is_some_and(|visit| visit.state == VisitState::Away);
    Ok(Data { data: KioskDeparted { can_return } })
}

/// Why the tablet takes no visitors.
fn pause(app: &App, site: &SiteId) -> Option<&'static str> {
    emergency_at(&app.group, &app.local_groups(), site)
}

/// The site, unless its tablet is paused. A check-out would take somebody off the roll call who is still at the entrance.
fn working_site(app: &App, principal: &Principal) -> Result<SiteId, ApiError> {
    let site = site(app, principal)?;
    match pause(app, &site) {
        Some(reason) => Err(ApiError::new(ErrorCode::Conflict, format!("the tablet is paused during the {reason}; try again after it"))),
        None => Ok(site),
    }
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
    if let Some((_, id, visit)) = credentials::pass_of_short_code(app, text) {
        return vec![(id, visit)];
    }
    if let Some(code) = parse_code(text) {
        let has_code = |visit: &Visit| visit.journey.as_ref().is_some_and(|journey| journey.code.as_deref() == Some(&code));
        return app.visits().select_with(&[code.as_str()], |id, visit| has_code(visit).then(|| (id.clone(), visit.clone())));
    }
    let of_link = || guests::visit_of(app, text.trim().rsplit_once("/guest/")?.1).ok().filter(|(link, _)| link.shows_pass);
    let of_pass = || {
        let pass = app.authenticator.read_credential(text.trim()).ok()?;
        app.visits().of_pass(&pass.credential)
    };
    of_link().map(|(link, visit)| (link.visit, visit)).or_else(of_pass).into_iter().collect()
}

fn arrival(app: &App, visit: InstanceId, shows_pass: bool) -> Data<KioskArrival> {
    let found = app.visits().find(&visit);
    let asks_photo = found.as_ref().is_some_and(|found| photos::is_wanted(app, &visit, found));
    let corrections = found.and_then(|found| found.journey).map_or(0, |journey| journey.former.len());
    let link = VisitLink { visit, shows_pass, until: Some(app.group.time_of_day().now.plus(LINK_TIME_MS)), corrections };
    Data { data: KioskArrival { token: app.authenticator.visit_token(&link), asks_photo } }
}
