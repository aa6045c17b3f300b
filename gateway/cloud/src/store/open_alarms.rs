//! The open alarms of all buildings, by the severity that the gateways use.

use super::alarms::kind_in_building;
use super::read::{EVENT_COLUMNS, StoredEvent, stored_event};
use super::sql::{Access, Connection};
use super::value::{Result, Row, Value, values};
use super::{Store, VISIBLE};
use spalla_api::devices::alarms::severity;
use spalla_shared::cloud_messages::{ReportedAlarm, SiteSummary};
use spalla_shared::time::Timestamp;
use std::cmp::Reverse;

/// A building that has reported nothing for this long may be gone for good, and could never end its alarms.
const REPORT_AGE_MAX_MS: i64 = 24 * 3_600_000;

#[derive(Clone, Debug, Default)]
pub struct OpenAlarms {
    /// The most severe first.
    pub shown: Vec<ShownAlarm>,
    pub total: usize,
    /// The most severe one that waits for somebody, or else the most severe one.
    pub urgent: Option<ShownAlarm>,
    /// The highest id of those that wait for somebody.
    pub newest_waiting: Option<i64>,
}

#[derive(Clone, Debug)]
pub struct ShownAlarm {
    pub event: StoredEvent,
    pub site_title: String,
    /// Its `id` is empty if the building has not listed it.
    pub alarm: ReportedAlarm,
}

struct Rank {
    id: i64,
    severity: (u8, bool),
    is_waiting: bool,
    at: Timestamp,
}

impl Store {
    /// The alarms that no one has acknowledged, and those that are still open in their buildings.
    pub async fn open_alarms(&self, operator: &str, limit: usize, now: Timestamp) -> Result<OpenAlarms> {
        let operator = operator.to_owned();
        self.read(move |connection| connection.transaction(Access::Read, |connection| read(connection, &operator, limit, now))).await
    }

    /// Removes the acknowledged alarms of buildings that have stopped reporting. They return with the next report.
    pub async fn release_old_alarms(&self, now: Timestamp) -> Result<()> {
        let sql = "UPDATE alarms SET is_open = 0, reported = '' WHERE is_open = 1 \
            AND building IN (SELECT id FROM buildings WHERE summary_received_at < $1) \
            AND EXISTS (SELECT 1 FROM events WHERE id = alarms.event AND open = 0)";
        self.change(move |connection| connection.execute(sql, &values![now.0.saturating_sub(REPORT_AGE_MAX_MS)]).map(drop)).await
    }
}

fn read(connection: &mut Connection, operator: &str, limit: usize, now: Timestamp) -> Result<OpenAlarms> {
    let sql = format!(
        "SELECT events.id, kind, open, at, reported FROM events JOIN meshes ON meshes.id = events.mesh \
         LEFT JOIN alarms ON alarms.event = events.id WHERE {VISIBLE} AND events.id IN ({})",
        super::read::select_open_alarms(connection)
    );
    let rank = |row: &Row| {
        let reported: ReportedAlarm = row.json(4).unwrap_or_default();
        let is_attended = reported.taken_by.is_some() || reported.snoozed_until.is_some_and(|until| now < until);
        Rank {
            id: row.number(0),
            severity: severity(kind_in_building(&row.text(1))),
            is_waiting: row.number(2) == 1 && !is_attended,
            at: Timestamp(row.number(3)),
        }
    };
    let mut ranks: Vec<Rank> = connection.query(&sql, &values![operator])?.iter().map(rank).collect();
    ranks.sort_by_key(|rank| Reverse((rank.severity, rank.is_waiting, rank.at, rank.id)));
    let waiting = || ranks.iter().filter(|rank| rank.is_waiting).map(|rank| rank.id);
    let urgent = waiting().next().or(ranks.first().map(|rank| rank.id));
    let shown: Vec<i64> = ranks.iter().take(limit).map(|rank| rank.id).collect();
    Ok(OpenAlarms {
        shown: read_details(connection, &shown)?,
        total: ranks.len(),
        urgent: read_details(connection, urgent.as_slice())?.pop(),
        newest_waiting: waiting().max(),
    })
}

/// In the order of `ids`.
fn read_details(connection: &mut Connection, ids: &[i64]) -> Result<Vec<ShownAlarm>> {
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let sql = format!(
        "SELECT {EVENT_COLUMNS}, buildings.summary, reported, repeats, repeated_at FROM events JOIN meshes ON meshes.id = events.mesh \
         LEFT JOIN buildings ON buildings.id = events.building LEFT JOIN alarms ON alarms.event = events.id WHERE events.id IN {}",
        super::write::rows(1, ids.len())
    );
    let values: Vec<Value> = ids.iter().copied().map(Value::from).collect();
    let mut alarms: Vec<ShownAlarm> = connection.query(&sql, &values)?.iter().map(shown_alarm).collect();
    alarms.sort_by_cached_key(|alarm| ids.iter().position(|id| *id == alarm.event.id));
    Ok(alarms)
}

fn shown_alarm(row: &Row) -> ShownAlarm {
    let event = stored_event(row);
    let site_title = row.json::<SiteSummary>(11).map(|summary| summary.title).unwrap_or_default();
    let alarm = row.json(12).unwrap_or_else(|| ReportedAlarm {
        alarm: kind_in_building(&event.kind).map(str::to_owned),
        zone: event.event["data"]["zone"].as_i64(),
        at: event.at,
        repeats: u32::try_from(row.number(13)).unwrap_or(u32::MAX),
        repeated_at: row.time(14),
        ..ReportedAlarm::default()
    });
    ShownAlarm { event, site_title, alarm }
}
