//! Visits as a file.

use super::rights::Rights;
use super::{rows, selection, whole};
use crate::api::{App, Routes, propose_to};
use crate::auth::Principal;
use axum::http::header;
use spalla_api::access::visits::export::ExportVisits;
use spalla_api::access::visits::rows::VisitRow;
use spalla_api::content::Raw;
use spalla_api::{ApiError, Time};
use spalla_engine::core::permission::Sites;
use spalla_engine::{ClientAuditAction, ClientAuditEntry, Command};
use spalla_shared::verb::Verb;
use spalla_systems::table_export::{Format, push_csv, workbook};

/// Visits that are in memory with their steps at one time.
const VISITS_AT_ONCE: usize = 250;

type Column = (&'static str, fn(&VisitRow) -> Option<String>);

const COLUMNS: [Column; 20] = [
    ("Building", |visit| visit.site.clone()),
    ("Name", |visit| Some(visit.visitor.name.clone())),
    ("Company", |visit| visit.visitor.company.clone()),
    ("E-mail", |visit| visit.visitor.email.clone()),
    ("Phone", |visit| visit.visitor.phone.clone()),
    ("Host", |visit| visit.host.as_ref().map(|host| host.name.clone().unwrap_or_else(|| host.id.clone()))),
    ("Room", |visit| visit.room_title.clone()),
    ("From", |visit| local(visit, visit.from)),
    ("Until", |visit| local(visit, visit.until)),
    ("Arrived", |visit| local(visit, visit.arrived_at)),
    ("Left", |visit| local(visit, visit.left_at)),
    ("Time zone", |visit| Some(visit.time_zone.clone())),
    ("State", |visit| Some(visit.state.clone())),
    ("Reason", |visit| visit.reason.clone()),
    ("Kind", |visit| Some(visit.journey.as_ref()?.kind.clone())),
    ("Plate", |visit| visit.visitor.plate.clone()),
    ("Parking space", |visit| visit.journey.as_ref()?.space.clone()),
    ("ID checked by", |visit| Some(visit.journey.as_ref()?.id_check.as_ref().filter(|check| check.valid)?.by_name.clone())),
    ("Agreement", |visit| {
        visit
            .journey
            .as_ref()?
            .signature
            .as_ref()
            .map(|one| format!("{} {} {}{}", one.title, one.version, one.hash, if one.on_paper { " (on paper)" } else { "" }))
    }),
    ("Id", |visit| Some(visit.id.clone())),
];

pub fn routes() -> Routes {
    Routes::default().serve(export)
}

async fn export(app: App, principal: Principal, ExportVisits { query }: ExportVisits) -> Result<Raw, ApiError> {
    let format = query.format.as_deref().unwrap_or("csv");
    let format = Format::parse(format).ok_or_else(|| ApiError::invalid(format!("invalid `format` `{format}`; use csv, json or xlsx")))?;
    let allowed = [Verb::Export, Verb::Passes].map(|verb| principal.sites(&app.group.state().read(), verb));
    let rights = Rights::of(&app, &principal).limited_to(allowed.into_iter().fold(Sites::none(), Sites::or));
    let ids = selection::select(&app, &rights, query, None).await?.ids;
    let entry = ClientAuditEntry {
        client: principal.actor,
        action: ClientAuditAction::AuditExported,
        first_target: format!("{} visits", ids.len()).into(),
        count: 1,
    };
    let record =
        Command::AuditClients { node: app.config.node, entries: vec![entry], key: format!("{:032x}", rand::random::<u128>()).into() };
    propose_to(&app.reachable_group(), record).await?;
    let mut visits = Vec::new();
    for ids in ids.chunks(VISITS_AT_ONCE) {
        visits.extend(whole::read(&app, ids).await.iter().map(|found| rows::of_whole(&app, &rights, found)));
        tokio::task::yield_now().await;
    }
    let file = tokio::task::spawn_blocking(move || write(format, &visits)).await;
    let file = file.map_err(|error| ApiError::internal(error.to_string()))?.map_err(ApiError::internal)?;
    let name = format!("attachment; filename=\"visits.{}\"", format.extension());
    Ok(Raw::new(([(header::CONTENT_TYPE, format.content_type().to_owned()), (header::CONTENT_DISPOSITION, name)], file)))
}

fn write(format: Format, visits: &[VisitRow]) -> Result<Vec<u8>, String> {
    let (names, cells) = (COLUMNS.map(|(name, _)| name), |visit| COLUMNS.map(|(_, cell)| cell(visit).unwrap_or_default()));
    match format {
        Format::Json => serde_json::to_vec(visits).map_err(|error| error.to_string()),
        Format::Xlsx => {
            workbook("Visits", &names, names.len(), &visits.iter().map(cells).collect::<Vec<_>>()).map_err(|error| error.to_string())
        }
        Format::Csv => {
            // Without this mark, Excel misreads every name with an accent.
            let mut text = String::from('\u{feff}');
            push_csv(&mut text, &names);
            visits.iter().for_each(|visit| push_csv(&mut text, &cells(visit)));
            Ok(text.into_bytes())
        }
    }
}

fn local(visit: &VisitRow, at: Option<Time>) -> Option<String> {
    let at = jiff::Timestamp::from_millisecond(at?.0.millis()).ok()?;
    Some(at.in_tz(&visit.time_zone).ok()?.strftime("%Y-%m-%d %H:%M").to_string())
}
