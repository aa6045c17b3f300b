//! The visitor's own page. No login: the token in the path authenticates the request.

use super::input::{self, refusal};
use super::proposals;
use crate::api::access::{guidance, systems};
use crate::api::people::sessions;
use crate::api::{App, Routes};
use crate::auth::visit_link::{VisitLink, is_readdressed};
use crate::visits::{Reception, emergency_at, guest_view};
use spalla_api::access::visits::guests::{GuestResponse, GuestView, NewVisitorSignature, ShowGuestVisit, SignAsGuest};
use spalla_api::access::visits::rows::{PassView, VisitChanged};
use spalla_api::{ApiError, Data};
use spalla_engine::state::journey::{Signature, VisitAction};
use spalla_engine::state::visit::Visit;
use spalla_shared::id::Actor;

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(sign)
}

async fn show(app: App, ShowGuestVisit { token }: ShowGuestVisit) -> Result<GuestResponse, ApiError> {
    let (link, visit) = visit_of(&app, &token)?;
    let pass = visit.pass_credential().filter(|_| link.shows_pass);
    let token = pass.and_then(|pass| app.authenticator.credential_token(&pass, &app.config.mesh).ok());
    let mut data = view(&app, &visit).with_token(token.map(|token| app.badge_key.code_of_pass(&visit).unwrap_or(token)));
    if !link.shows_pass {
        (data.code, data.note) = (None, None);
    }
    // Whoever is at the tablet reads its own instructions.
    data.guidance = if link.until.is_none() { guidance::of_visitor(&app, &link.visit, &visit) } else { None };
    let lasting =
        app.authenticator.visit_token(&VisitLink::lasting(&link.visit, &visit)).filter(|_| link.shows_pass && link.until.is_some());
    let has_pass = data.pass.as_ref().is_some_and(|pass| pass.token.is_some());
    let system_codes = if has_pass { systems::codes(&app, &visit).await } else { Vec::new() };
    Ok(GuestResponse { data, system_codes, link: lasting.map(|token| format!("{}/guest/{token}", app.config.public_url())) })
}

async fn sign(app: App, SignAsGuest { token, body }: SignAsGuest) -> Result<Data<VisitChanged>, ApiError> {
    let (link, visit) = visit_of(&app, &token)?;
    let action = VisitAction::Sign(signature(&app, &visit, &body)?);
    let by = Actor::new(if link.until.is_some() { "visitor:tablet" } else { "visitor:link" });
    proposals::act(&app, &[(link.visit, visit)], action, by).await
}

pub(super) fn view(app: &App, visit: &Visit) -> GuestView {
    let (now, is_pass_revoked) = (app.group.time_of_day().now, app.visits().is_pass_revoked(visit));
    let view = guest_view(&app.group.state().read(), visit, &app.config.organisation, now);
    let (blocked, unconfirmed) = (app.visits().is_blocked(visit), systems::unconfirmed_doors(app, visit));
    let pass = view.pass.filter(|_| !is_pass_revoked).map(|pass| PassView { blocked, unconfirmed, ..pass });
    let is_kept_out = {
        let mesh = app.group.state().read();
        Reception::of_visit(&mesh, visit)
            .zip(visit.journey.as_deref())
            .is_some_and(|(reception, journey)| reception.keeps_out(&mesh, journey))
    };
    let has_obstacle = app.visits().obstacle(visit, now).is_some();
    let needs_reception =
        (blocked || is_pass_revoked || is_kept_out || has_obstacle) && visit.arrived_at.is_some() && !visit.state.has_ended();
    GuestView { pass, needs_reception, emergency: emergency(app, visit).map(Into::into), ..view }
}

fn emergency(app: &App, visit: &Visit) -> Option<&'static str> {
    let site = guidance::site_of_today(app, visit)?;
    if let Some(emergency) = emergency_at(&app.group, &app.local_groups(), site) {
        return Some(emergency);
    }
    // Before door modes, a lockdown is a running flow.
    sessions::lockdowns(app).iter().any(|lockdown| lockdown.site.as_ref().is_none_or(|locked| locked == site)).then_some("lockdown")
}

pub(super) fn signature(app: &App, visit: &Visit, request: &NewVisitorSignature) -> Result<Signature, ApiError> {
    let name = input::name("name", &request.name)?;
    let agreement = Reception::of_visit(&app.group.state().read(), visit).and_then(|reception| reception.agreement());
    let read = agreement.filter(|agreement| request.hash.as_ref().is_none_or(|hash| *hash == agreement.hash));
    let read = read.ok_or_else(|| refusal("name", "agreement-changed", "the agreement has changed meanwhile; read it again"))?;
    let (title, version, hash) = (read.title.into(), read.version.into(), read.hash.into());
    Ok(Signature { title, version, hash, name, at: app.group.time_of_day().now, is_on_paper: false })
}

pub(super) fn visit_of(app: &App, token: &str) -> Result<(VisitLink, Visit), ApiError> {
    let now = app.group.time_of_day().now;
    let link = VisitLink::verify(token, &app.group.state().read(), now);
    let found = link.and_then(|link| app.visits().find(&link.visit).map(|visit| (link, visit)));
    let found = found.filter(|(link, visit)| link.until.is_some() || !is_readdressed(visit, link.corrections));
    let (link, visit) =
        found.ok_or_else(|| ApiError::not_found("this link is not valid: it is incomplete, too old or replaced; ask your host"))?;
    // Whoever is at the tablet may have had the code from the wrong address.
    let link = VisitLink { shows_pass: link.shows_pass && !is_readdressed(&visit, link.corrections), ..link };
    // A series has one invitation, whose link leads to the next of its visits.
    let series =
        visit.journey.as_ref().and_then(|journey| journey.series.clone()).filter(|_| visit.state.has_ended() && link.until.is_none());
    let Some(series) = series else { return Ok((link, visit)) };
    let is_open =
        |other: &Visit| !other.state.has_ended() && other.journey.as_ref().is_some_and(|journey| journey.series.as_ref() == Some(&series));
    let open = app.visits().select_open(|id, other| is_open(other).then(|| (VisitLink::lasting(id, other), other.clone())));
    let next = open.into_iter().filter(|(_, other)| other.visitor.keeps_addresses_of(&visit.visitor)).min_by_key(|(_, other)| other.from);
    Ok(next.unwrap_or((link, visit)))
}
