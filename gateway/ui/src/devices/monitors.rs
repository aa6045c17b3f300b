//! Monitors: their list with states and current readings, and the page of one with its curves. Their form is in `resource_forms`.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::words::translations;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::devices::monitors::{ExportMonitorReadings, ListMonitors, MonitorCurves, PeriodQuery, ShowMonitor, ShowMonitorCurves};
use spalla_api::resources::library::ShowLibraryItem;
use spalla_api::{ErrorCode, PageQuery, Time};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;

/// Those that need somebody come first.
const STATES: [&str; 7] = ["raised", "silent", "out-of-reach", "unknown", "pending", "fine", "paused"];

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/monitors", get(list))
        .route("/monitors/{site}/{name}", get(show))
        .route("/monitors/{site}/{name}/export", get(export))
}

/// The last `days`, or the days from `from` to `until` in the building.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Period {
    days: Option<u16>,
    from: String,
    until: String,
}

async fn list(client: Client) -> Result<Response, PageError> {
    let mut monitors = client.call(ListMonitors { query: PageQuery::default() }).await?.data;
    monitors.sort_by_cached_key(|monitor| (STATES.iter().position(|state| *state == monitor.state), monitor.title.to_lowercase()));
    let flow = client.call_optional(ShowLibraryItem { name: "spalla/excursion".into() }).await.ok().map(|found| found.data.item);
    let lacks_flow = flow.is_some_and(|flow| monitors.iter().any(|monitor| !flow.sites.contains(&monitor.site.to_string())));
    client.page("pages/monitors.html", json!({ "monitors": monitors, "lacks_flow": lacks_flow })).await
}

async fn show(client: Client, Path((site, name)): Path<(String, String)>, Query(period): Query<Period>) -> Result<Response, PageError> {
    let monitor = client.call(ShowMonitor { site: site.clone(), name: name.clone() }).await?.data;
    let zone = client.zone(Some(&site)).await?;
    let curves = match period.query(&client, &zone) {
        Ok(query) => client.call(ShowMonitorCurves { site: site.clone(), name, query }).await.map(|read| read.data),
        Err(refusal) => Err(refusal),
    };
    let is_recent = period.from.is_empty() && period.until.is_empty();
    let values = json!({
        "monitor": monitor, "site": site, "zone": zone, "days": is_recent.then(|| period.days.unwrap_or(1)), "from": period.from,
        "until": period.until, "marks": curves.as_ref().map(marks).unwrap_or_default(), "curves": curves.as_ref().ok(),
        "problem": curves.as_ref().err().map(ApiRefusal::problem),
    });
    client.page("pages/monitor.html", values).await
}

async fn export(client: Client, Path((site, name)): Path<(String, String)>, Query(period): Query<Period>) -> Result<Response, PageError> {
    let query = period.query(&client, &client.zone(Some(&site)).await?)?;
    Ok(client.call(ExportMonitorReadings { site, name, query }).await?.0)
}

/// Where the excursions lie in the period, in percent.
fn marks(curves: &MonitorCurves) -> Vec<Value> {
    let percent = |at: Time| (at.0.since(curves.from.0) as f64 * 100.0 / curves.until.0.since(curves.from.0).max(1) as f64).min(100.0);
    let conditions = curves.excursions.iter().filter(|excursion| excursion.cause == "condition");
    conditions.map(|excursion| json!({ "from": percent(excursion.from), "until": excursion.until.map_or(100.0, percent) })).collect()
}

impl Period {
    fn query(&self, client: &Client, zone: &str) -> Result<PeriodQuery, ApiRefusal> {
        if self.from.is_empty() && self.until.is_empty() {
            let from = jiff::Timestamp::now().as_millisecond() - i64::from(self.days.unwrap_or(1)) * DAY_MS;
            return Ok(PeriodQuery { from: Some(Time(Timestamp(from))), until: None });
        }
        let zone = TimeZone::get(zone).unwrap_or(TimeZone::UTC);
        let start = |day: Date| Some(Time(Timestamp(day.to_zoned_datetime(zone.clone()).ok()?.timestamp().as_millisecond())));
        let from = self.from.parse().ok().and_then(start);
        let until = self.until.parse::<Date>().ok().and_then(|day| day.tomorrow().ok()).and_then(start);
        match from.zip(until) {
            Some((from, until)) if from < until => Ok(PeriodQuery { from: Some(from), until: Some(until) }),
            _ => Err(ApiRefusal::new(ErrorCode::Invalid, translations::text(&client.language, "monitor-bad-period", &[]))),
        }
    }
}
