//! Visitors, passages, refusals and alarms of a period, as charts and as a CSV file. The API counts.

use crate::client::Client;
use crate::forms::given;
use crate::words::translations::text;
use crate::{PageError, Ui, csv_file};
use axum::Router;
use axum::extract::Query;
use axum::response::Response;
use axum::routing::get;
use jiff::ToSpan;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::records::activity::{ActivityLine, ActivityReportQuery, ShowActivityReport};

/// The periods that one click chooses, in days until today.
const PERIODS: [i32; 4] = [1, 7, 30, 90];
const COLUMNS: [&str; 5] = ["report-day", "activity-visitors", "activity-passages", "activity-refusals", "activity-alarms"];

pub fn routes() -> Router<Ui> {
    Router::new().route("/reports", get(show)).route("/reports/csv", get(download))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Choice {
    site: String,
    from: String,
    until: String,
}

impl Choice {
    fn request(&self) -> ShowActivityReport {
        ShowActivityReport { query: ActivityReportQuery { site: given(&self.site), from: given(&self.from), until: given(&self.until) } }
    }
}

async fn show(client: Client, Query(choice): Query<Choice>) -> Result<Response, PageError> {
    let (report, problem) = match client.call(choice.request()).await {
        Ok(report) => (Some(report.data), None),
        Err(refusal) if refusal.status == 400 => (None, Some(text(&client.language, "activity-period-wrong", &[]))),
        Err(refusal) if refusal.status == 404 => (None, Some(text(&client.language, "activity-no-report", &[]))),
        Err(refusal) => return Err(refusal.into()),
    };
    let periods = periods(&client.zone(given(&choice.site).as_deref()).await?);
    client.page("pages/reports.html", json!({ "report": report, "problem": problem, "choice": choice, "periods": periods })).await
}

/// The periods that one click chooses, each with `days`, `from` and `until`. The first is today.
pub fn periods(zone: &str) -> [Value; 4] {
    let today = jiff::Timestamp::now().to_zoned_datetime(jiff::tz::TimeZone::get(zone).unwrap_or(jiff::tz::TimeZone::UTC)).date();
    PERIODS.map(|days| json!({ "days": days, "from": today.saturating_sub((days - 1).days()).to_string(), "until": today.to_string() }))
}

async fn download(client: Client, Query(choice): Query<Choice>) -> Result<Response, PageError> {
    let report = client.call(choice.request()).await?.data;
    let row = |ActivityLine { label, visitors, passages, refusals, alarms }: ActivityLine| {
        std::iter::once(label).chain([visitors, passages, refusals, alarms].map(|count| count.to_string())).collect()
    };
    let titles = COLUMNS.map(|key| text(&client.language, key, &[])).to_vec();
    Ok(csv_file::download(
        &format!("report-{}-{}", report.from, report.until),
        std::iter::once(titles).chain(report.days.into_iter().map(row)),
    ))
}
