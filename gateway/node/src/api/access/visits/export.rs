//! Visits as a file.

use super::rights::Rights;
use super::{rows, selection, whole};
use crate::api::table_file::{self, Table};
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::access::visits::export::ExportVisits;
use spalla_api::access::visits::rows::{VisitKindRow, VisitRow};
use spalla_api::content::Raw;
use spalla_api::{ApiError, Time};
use spalla_engine::core::permission::Sites;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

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
    let format = table_file::format(query.format.as_deref())?;
    let allowed = [Verb::Export, Verb::Passes].map(|verb| principal.sites(&app.group.state().read(), verb));
    let rights = Rights::of(&app, &principal).limited_to(allowed.into_iter().fold(Sites::none(), Sites::or));
    let ids = selection::select(&app, &rights, query, None).await?.ids;
    table_file::record(&app, principal.actor, format!("{} visits", ids.len())).await?;
    let mut visits = Vec::new();
    for ids in ids.chunks(whole::VISITS_AT_ONCE) {
        visits.extend(whole::read(&app, ids).await.iter().map(|found| rows::of_whole(&app, &rights, found)));
        tokio::task::yield_now().await;
    }
    table(&visits).file("visits", format, visits, |visit| visit).await
}

/// If any visit has a declared kind, that and each title of a value get a column after the fixed ones.
fn table(visits: &[VisitRow]) -> Table<VisitRow> {
    let titles: BTreeSet<String> = visits.iter().filter_map(kind).flat_map(|kind| &kind.values).map(|value| value.title.clone()).collect();
    let has_kinds = visits.iter().any(|visit| kind(visit).is_some());
    let fixed = COLUMNS.iter().map(|(name, _)| *name).chain(has_kinds.then_some("Kind of visit")).map(str::to_owned);
    let columns = fixed.chain(titles.iter().cloned()).map(|name| (name, false)).collect();
    let cells = move |visit: &VisitRow| {
        let text = |title: &String| Some(kind(visit)?.values.iter().find(|value| value.title == *title)?.text.clone());
        let fixed = COLUMNS.iter().map(|(_, cell)| cell(visit)).chain(has_kinds.then(|| Some(kind(visit)?.title.clone())));
        fixed.chain(titles.iter().map(text)).map(Option::unwrap_or_default).collect()
    };
    Table { sheet: "Visits", columns, cells: Box::new(cells) }
}

fn kind(visit: &VisitRow) -> Option<&VisitKindRow> {
    visit.journey.as_ref()?.visit_kind.as_ref()
}

fn local(visit: &VisitRow, at: Option<Time>) -> Option<String> {
    let at = jiff::Timestamp::from_millisecond(at?.0.millis()).ok()?;
    Some(at.in_tz(&visit.time_zone).ok()?.strftime("%Y-%m-%d %H:%M").to_string())
}
