//! Identity documents from a scanner at the front desk. The scan ends here: commands carry only an [`IdDocument`].

use super::rights::{self, Rights};
use super::{input, proposals, rows};
use crate::api::{App, Routes};
use crate::auth::Principal;
use jiff::civil::Date;
use spalla_api::access::visits::documents::{AcceptVisitorId, IdDocumentRow, IdReading, ReadIdDocument, ScanVisitorId};
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_desk::document;
use spalla_engine::core::local_time;
use spalla_engine::state::journey::{IdDocument, IdLevel, VisitAction, VisitKind};
use spalla_engine::state::visit::{Visit, Visitor};
use spalla_engine::visits::hours::Hours;
use spalla_shared::id::{InstanceId, SiteId};

/// Visits with one name that are offered.
const VISITS_MAX: usize = 20;

pub fn routes() -> Routes {
    Routes::default().serve(find).serve(scan).serve(accept)
}

async fn find(app: App, principal: Principal, ReadIdDocument { body }: ReadIdDocument) -> Result<Data<IdReading>, ApiError> {
    let (document, name) = read(&app, &app.config.site, &body.scan)?;
    let (rights, now) = (Rights::of(&app, &principal), app.group.time_of_day().now);
    let is_visitor = |visit: &Visit| visit.journey.as_ref().is_some_and(|journey| journey.kind != VisitKind::Delivery);
    let is_meant =
        |visit: &Visit| !visit.state.has_ended() && is_visitor(visit) && rights.receives(visit) && name.matches(&visit.visitor.name);
    let named = app.visits().select_open(|id, visit| is_meant(visit).then(|| (id.to_string(), visit.clone())));
    let mesh = app.group.state().read();
    let today = named.into_iter().filter(|(_, visit)| visit.state.is_present() || Hours::of(&mesh, visit).is_on_day_of(now));
    let visits = today.map(|(id, _)| id).take(VISITS_MAX).collect();
    Ok(Data { data: IdReading { document: rows::document(&document), name: name.to_string(), visits } })
}

async fn scan(app: App, principal: Principal, ScanVisitorId { id, body }: ScanVisitorId) -> Result<Data<IdReading>, ApiError> {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::receives)?;
    let (mut document, name) = read(&app, visit.site.as_ref().unwrap_or(&app.config.site), &body.scan)?;
    let has_name = name.matches(&visit.visitor.name);
    if document.level.is_valid() && !has_name {
        document.level = IdLevel::OtherName;
    }
    let data =
        IdReading { document: rows::document(&document), name: name.to_string(), visits: Vec::from_iter(has_name.then(|| id.to_string())) };
    proposals::act(&app, &[(id, visit)], VisitAction::CheckDocument(document), principal.actor).await?;
    Ok(Data { data })
}

async fn accept(app: App, principal: Principal, AcceptVisitorId { id, body }: AcceptVisitorId) -> Result<Data<IdDocumentRow>, ApiError> {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::receives)?;
    let visitor = Visitor { name: input::name("name", &body.name)?, ..visit.visitor.clone() };
    let today = today(&app, visit.site.as_ref().unwrap_or(&app.config.site))?.to_string();
    let scanned = visit.journey.as_ref().and_then(|journey| journey.id_check.as_ref()?.document.clone());
    let scanned = scanned
        .filter(|scanned| scanned.level == IdLevel::OtherName && *scanned.number_end == body.number_end && *scanned.expires >= *today);
    let scanned = scanned.ok_or_else(|| ApiError::new(ErrorCode::Conflict, "this document does not wait for a decision; scan it again"))?;
    let document = IdDocument { level: IdLevel::Person, ..scanned };
    let data = rows::document(&document);
    proposals::building(&app, visit.site.as_ref())?;
    // The name first: no pass may be issued before the watch list was compared with it.
    let actions = [VisitAction::Correct { visitor, host: visit.host.clone() }, VisitAction::CheckDocument(document)];
    let visits = [(id, visit)];
    for action in actions {
        proposals::act(&app, &visits, action, principal.actor.clone()).await?;
    }
    Ok(Data { data })
}

fn read(app: &App, site: &SiteId, scan: &str) -> Result<(IdDocument, document::Name), ApiError> {
    let today = today(app, site)?;
    let read = document::read(scan, today).map_err(|error| input::refusal("scan", error.as_str(), error.to_string()))?;
    let kept = IdDocument {
        level: if read.is_expired(today) { IdLevel::Expired } else { IdLevel::Read },
        kind: read.kind.as_str().into(),
        country: read.country.into(),
        expires: read.expires.to_string().into(),
        number_end: read.number_end.into(),
    };
    Ok((kept, read.name))
}

fn today(app: &App, site: &SiteId) -> Result<Date, ApiError> {
    let now = app.group.time_of_day().now;
    let local = local_time::of_site(&app.group.state().read(), site).rules.to_wall(now).to_iso8601();
    local.parse().map_err(|_| ApiError::internal(format!("the time at the building is not valid: {local}")))
}
