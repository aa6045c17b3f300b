//! Bookings: the list of pools, and the day of a pool as a calendar by unit, with its holders and its queue.

use crate::client::Client;
use crate::forms::given;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::flows::pools::{CheckPoolPeriod, LeaseState, ListPools, PeriodQuery, PoolDay, PoolDayQuery, PoolPeriod, ShowPool, UnitDay};
use spalla_api::{PageQuery, Time};

const UNITS_PER_PAGE: usize = 50;
/// The hours that the axis names.
const MARKS: [i8; 7] = [3, 6, 9, 12, 15, 18, 21];

pub fn routes() -> Router<Ui> {
    Router::new().route("/pools", get(list)).route("/pools/{name}", get(show))
}

async fn list(client: Client) -> Result<Response, PageError> {
    let pools = client.all(|after| ListPools { query: PageQuery { limit: None, after } }).await?.data;
    client.page("pages/pools.html", json!({ "pools": pools })).await
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Chosen {
    day: String,
    after: String,
    /// A period to check, in local time.
    from: String,
    until: String,
}

async fn show(client: Client, Path(name): Path<String>, Query(chosen): Query<Chosen>) -> Result<Response, PageError> {
    let query = PoolDayQuery { day: given(&chosen.day), limit: Some(UNITS_PER_PAGE), after: given(&chosen.after) };
    let pool = client.call(ShowPool { name: name.clone(), query }).await?.data;
    let date: Option<Date> = pool.day.parse().ok();
    let [before, after] = [Date::yesterday, Date::tomorrow].map(|step| date.and_then(|date| step(date).ok()).map(|date| date.to_string()));
    let mut values = json!({
        "zone": pool.time_zone, "chosen": chosen, "day_before": before, "day_after": after, "check": null, "is_check_refused": false,
        "weekday": date.map(|date| date.weekday().to_monday_one_offset()),
        "marks": date.map(|date| marks(&pool, date)).unwrap_or_default(),
        "closed": closed(&pool),
        "now_at": (pool.period.from <= pool.now && pool.now < pool.period.until).then(|| percent(pool.period, pool.now)),
        "rows": pool.units.iter().map(|unit| row(pool.period, unit)).collect::<Vec<_>>(),
        "pool": pool,
    });
    if !chosen.from.is_empty() || !chosen.until.is_empty() {
        let query = PeriodQuery { from: chosen.from, until: chosen.until, ..PeriodQuery::default() };
        match client.call(CheckPoolPeriod { name, query }).await {
            Ok(answer) => values["check"] = json!(answer.data),
            Err(refusal) if refusal.code == spalla_api::ErrorCode::Invalid => values["is_check_refused"] = json!(true),
            Err(refusal) => return Err(refusal.into()),
        }
    }
    client.page("pages/pool.html", values).await
}

/// Where `at` lies in the day, which has 23 or 25 hours when clocks change.
fn percent(day: PoolPeriod, at: Time) -> f64 {
    let share = at.min(day.until).0.since(day.from.0) as f64 / day.until.0.since(day.from.0).max(1) as f64;
    (share * 10_000.0).round() / 100.0
}

fn stretch(day: PoolPeriod, from: Time, until: Time) -> Value {
    json!({ "x": percent(day, from), "width": ((percent(day, until) - percent(day, from)) * 100.0).round() / 100.0 })
}

fn marks(pool: &PoolDay, date: Date) -> Vec<Value> {
    let zone = TimeZone::get(&pool.time_zone).unwrap_or(TimeZone::UTC);
    let mark = |hour: i8| {
        let at = date.at(hour, 0, 0, 0).to_zoned_datetime(zone.clone()).ok()?.timestamp();
        let at = Time(spalla_shared::time::Timestamp(at.as_millisecond()));
        Some(json!({ "hour": format!("{hour:02}"), "x": percent(pool.period, at) }))
    };
    MARKS.into_iter().filter_map(mark).collect()
}

/// The gaps between the opening hours.
fn closed(pool: &PoolDay) -> Vec<Value> {
    let Some(open) = &pool.open else { return Vec::new() };
    let beginnings = [pool.period.from].into_iter().chain(open.iter().map(|hours| hours.until));
    let ends = open.iter().map(|hours| hours.from).chain([pool.period.until]);
    beginnings.zip(ends).filter(|(from, until)| from < until).map(|(from, until)| stretch(pool.period, from, until)).collect()
}

/// Leases that overlap get a lane each.
fn row(day: PoolPeriod, unit: &UnitDay) -> Value {
    let mut lane_ends: Vec<Time> = Vec::new();
    let mut bars = Vec::new();
    for lease in &unit.leases {
        let until = if lease.state == LeaseState::Overstayed { day.until } else { lease.until.unwrap_or(day.until) };
        let lane = lane_ends.iter().position(|end| *end <= lease.from).unwrap_or(lane_ends.len());
        lane_ends.resize(lane_ends.len().max(lane + 1), until);
        lane_ends[lane] = until;
        bars.push(json!({ "lane": lane, "place": stretch(day, lease.from, until), "lease": lease }));
    }
    json!({ "name": unit.name, "capacity": unit.capacity, "lanes": lane_ends.len().max(1), "bars": bars })
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_api::flows::pools::UnitLease;
    use spalla_shared::time::Timestamp;

    #[test]
    fn leases_that_overlap_get_a_lane_each_and_end_with_the_day() {
        let hour = |hour: i64| Time(Timestamp(hour * 3_600_000));
        let lease = |state, from, until: Option<i64>| UnitLease { holder: None, state, from: hour(from), until: until.map(hour) };
        let leases = vec![
            lease(LeaseState::InUse, -5, Some(6)),
            lease(LeaseState::Overstayed, 6, Some(9)),
            lease(LeaseState::Blocked, 12, Some(30)),
        ];
        let row = row(PoolPeriod { from: hour(0), until: hour(24) }, &UnitDay { name: "a".into(), capacity: 1, leases });
        let bars = row["bars"].as_array().unwrap().iter().map(|bar| json!([bar["lane"], bar["place"]["x"], bar["place"]["width"]]));
        assert_eq!(Value::from_iter(bars), json!([[0, 0.0, 25.0], [0, 25.0, 75.0], [1, 50.0, 50.0]]));
    }
}
