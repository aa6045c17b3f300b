//! The reports of finished roll calls, as a page and as a CSV file.

use crate::client::Client;
use crate::words::times;
use crate::words::times::Calendar;
use crate::words::translations::text;
use crate::{PageError, Ui, csv_file};
use axum::Router;
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use serde_json::json;
use spalla_api::PageQuery;
use spalla_api::access::muster_reports::{ListRollCallReports, ReportedPerson, RollCallReport, ShowRollCallReport};

const COLUMNS: [&str; 5] = ["drill-name", "drill-company", "drill-state", "drill-time", "drill-by"];

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/muster/{site}/reports", get(list))
        .route("/muster/{site}/reports/{number}", get(show))
        .route("/muster/{site}/reports/{number}/csv", get(download))
}

async fn list(client: Client, Path(site): Path<String>, Query(query): Query<PageQuery>) -> Result<Response, PageError> {
    let reports = client.call_if_found(ListRollCallReports { site: site.clone(), query }).await?;
    let (reports, next) = reports.map(|page| (page.data, page.next)).unwrap_or_default();
    client.page("pages/muster_reports.html", json!({ "site": site, "reports": reports, "next": next })).await
}

/// The API has the id beside each name. People need it only where they share one.
async fn read(client: &Client, site: &str, number: u64) -> Result<RollCallReport, PageError> {
    let mut report = client.call(ShowRollCallReport { site: site.into(), number }).await?.data;
    spalla_api::names::tell_apart(report.people.iter_mut().map(|person| (&mut person.name, person.id.as_str())));
    Ok(report)
}

async fn show(client: Client, Path((site, number)): Path<(String, u64)>) -> Result<Response, PageError> {
    let report = read(&client, &site, number).await?;
    let minutes = report.summary.finished_at.0.since(report.summary.started_at.0).div_ceil(60_000);
    let zone = client.zone(Some(&site)).await?;
    let curve = safe_over_time(&report, &Calendar::new(&client.locale(), &zone));
    let values = json!({ "site": site, "minutes": minutes, "curve": curve, "report": report });
    client.page("pages/muster_report.html", values).await
}

/// How many were safe, at evenly spaced times from the first mark to the last one.
fn safe_over_time(report: &RollCallReport, calendar: &Calendar) -> Vec<serde_json::Value> {
    const STEPS: i64 = 20;
    let marks = report.people.iter().filter_map(|person| person.mark.as_ref()).filter(|mark| mark.state == "safe");
    let safe_at: Vec<i64> = marks.map(|mark| mark.at.0.millis()).collect();
    let (Some(first), Some(last)) = (safe_at.iter().min(), safe_at.iter().max()) else { return Vec::new() };
    let point = |at: i64| json!({ "label": calendar.exact_time(&at.into()), "value": safe_at.iter().filter(|own| **own <= at).count() });
    if first == last { Vec::new() } else { (0..=STEPS).map(|step| point(first + (last - first) * step / STEPS)).collect() }
}

async fn download(client: Client, Path((site, number)): Path<(String, u64)>) -> Result<Response, PageError> {
    let report = read(&client, &site, number).await?;
    let (zone, word) = (client.zone(Some(&site)).await?, |key: &str| text(&client.language, key, &[]));
    let row = |ReportedPerson { name, company, mark, .. }: ReportedPerson| {
        let state = word(&format!("muster-{}", mark.as_ref().map_or("open", |mark| &mark.state)));
        let (at, by) =
            mark.map(|mark| (times::format(&mark.at.0.millis().into(), &zone, "%Y-%m-%d %H:%M:%S"), mark.by_name)).unwrap_or_default();
        vec![if name.is_empty() { word("drill-unknown") } else { name }, company.unwrap_or_default(), state, at, by]
    };
    let kind = if report.summary.is_drill { "drill" } else { "roll-call" };
    let name = format!("{kind}-{}", times::format(&report.summary.started_at.0.millis().into(), &zone, "%Y-%m-%d"));
    Ok(csv_file::download(&name, std::iter::once(COLUMNS.map(word).to_vec()).chain(report.people.into_iter().map(row))))
}
