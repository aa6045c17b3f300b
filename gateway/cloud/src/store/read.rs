//! What people see: buildings, alarms and events. Lists contain only what the operator may see.

use super::accounts::Role;
use super::silences::BUILDING_SILENT;
use super::sql::{Access, Connection};
use super::usage::{self, Usage};
use super::value::{Result, Row, Value, values};
use super::{Store, VISIBLE};
use crate::fleet::{BuildingRow, Fleet, Flows, GatewayRow, Mesh};
use crate::ingest::report::{EventClass, GroupName};
use serde::Serialize;
use spalla_broker::clock::wall_now;
use spalla_service::uplink::event_sequence::{Counts, EventSequence};
use spalla_shared::names::{RecordText, Search};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::HOUR_MS;
use std::collections::HashMap;

/// Events that one search examines. Older ones are found with the next page.
const SEARCHED_MAX: i64 = 200_000;
/// Events that a search reads at once. Neither database can compare names.
const SEARCH_BATCH_LEN: usize = 500;
/// The copy of a record arrives at the latest when a building returns that was cut off for its longest offline lease of 30 days.
const COPY_DELAY_MAX_MS: i64 = 35 * 24 * HOUR_MS;
/// A gateway that is offline for this long counts as replaced.
const GATEWAY_OFFLINE_MAX_MS: i64 = 30 * 24 * HOUR_MS;

#[derive(Clone, Debug, Serialize)]
pub struct StoredEvent {
    pub id: i64,
    pub organisation: String,
    pub mesh: String,
    pub site: Option<String>,
    pub at: Timestamp,
    pub class: EventClass,
    pub kind: String,
    pub subject: String,
    pub event: serde_json::Value,
    pub acknowledged_at: Option<Timestamp>,
    /// Empty if the alarm ended by itself.
    pub acknowledged_by: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub struct EventFilter {
    /// Text or a name in the event.
    pub text: String,
    pub building: Option<i64>,
    pub alarms_only: bool,
    /// Leaves out events that only repeat another one.
    pub originals_only: bool,
    /// Only events that were stored before this one.
    pub before: Option<i64>,
    pub limit: usize,
}

/// Events that happened from `from` until before `until`.
#[derive(Clone, Debug)]
pub struct EventPeriod {
    pub from: Timestamp,
    pub until: Timestamp,
    pub building: Option<i64>,
    /// Only records of the audit trail.
    pub audit_only: bool,
    /// Time and id of the last event of the previous page.
    pub after: (Timestamp, i64),
    pub limit: usize,
}

/// The newest events first.
#[derive(Clone, Debug, Serialize)]
pub struct EventPage {
    pub events: Vec<StoredEvent>,
    /// Continue with [`EventFilter::before`].
    pub next: Option<i64>,
}

/// What has arrived from one group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Totals {
    pub counts: Counts,
    /// Events in the database more than once. Always 0, unless there is a fault.
    pub stored_twice: u64,
    pub sites: Vec<String>,
}

impl Store {
    pub async fn fleet(&self, operator: &str) -> Result<Fleet> {
        let operator = operator.to_owned();
        self.read(move |connection| connection.transaction(Access::Read, |connection| fleet(connection, VISIBLE, operator, wall_now())))
            .await
    }

    /// All buildings of an organisation, whoever may see them.
    pub(crate) async fn fleet_of(&self, organisation: &str) -> Result<Fleet> {
        let organisation = organisation.to_owned();
        let condition = "organisation = $1";
        self.read(move |connection| {
            connection.transaction(Access::Read, |connection| fleet(connection, condition, organisation, wall_now()))
        })
        .await
    }

    pub async fn events(&self, operator: &str, filter: EventFilter) -> Result<EventPage> {
        let operator = operator.to_owned();
        self.read(move |connection| events(connection, operator, &filter)).await
    }

    /// The oldest first.
    pub async fn events_between(&self, operator: &str, period: EventPeriod) -> Result<Vec<StoredEvent>> {
        let EventPeriod { from, until, building, audit_only, after, limit } = period;
        let values = values![operator, from, until, after.0, after.1, building.unwrap_or_default(), audit_only, limit];
        self.read(move |connection| {
            let index = connection.with_index("events_by_time");
            let sql = format!(
                "SELECT {EVENT_COLUMNS} FROM events {index} JOIN meshes ON meshes.id = events.mesh LEFT JOIN buildings ON buildings.id = events.building \
                 WHERE {VISIBLE} AND at >= $2 AND at < $3 AND (at > $4 OR (at = $4 AND events.id > $5)) AND ($6 = 0 OR events.building = $6) \
                 AND ($7 = 0 OR class = 0) ORDER BY at, events.id LIMIT $8"
            );
            Ok(connection.query(&sql, &values)?.iter().map(stored_event).collect())
        })
        .await
    }

    pub async fn totals(&self, group: GroupName) -> Result<Totals> {
        self.read(move |connection| totals(connection, &group)).await
    }

    /// False if there is no such open alarm, or the operator may not acknowledge it.
    pub async fn acknowledge_alarm(&self, event: i64, operator: &str, at: Timestamp) -> Result<bool> {
        let values = values![operator, event, at, Role::Responder];
        let sql = "UPDATE events SET open = 0, acknowledged_at = $3, acknowledged_by = $1 WHERE id = $2 AND open = 1 AND mesh IN \
            (SELECT meshes.id FROM meshes JOIN roles ON roles.organisation IN ('', meshes.organisation) WHERE operator = $1 AND role >= $4) \
            RETURNING mesh, building, at";
        self.change(move |connection| {
            connection.transaction(Access::Write, |connection| {
                let Some(alarm) = connection.query_one(sql, &values)? else { return Ok(false) };
                super::alarms::note_acknowledgement(connection, event)?;
                super::alarm_answers::add(connection, event)?;
                let answer = Usage::answer(Timestamp(alarm.number(2)), at);
                usage::write(connection, &[((alarm.number(0), alarm.number(1), at.0 / HOUR_MS), answer)].into())?;
                Ok(true)
            })
        })
        .await
    }

    /// False if the operator administers no such building. `labels` contain no blanks.
    pub async fn set_labels(&self, building: i64, operator: &str, labels: &[String]) -> Result<bool> {
        let labels = labels.iter().fold(" ".to_owned(), |text, label| text + label + " ");
        let values = values![operator, building, labels, Role::Administrator];
        let sql = "UPDATE buildings SET labels = $3 WHERE id = $2 AND mesh IN \
            (SELECT meshes.id FROM meshes JOIN roles ON roles.organisation IN ('', meshes.organisation) WHERE operator = $1 AND role >= $4)";
        self.change(move |connection| Ok(connection.execute(sql, &values)? > 0)).await
    }

    /// Reports that this process runs. Processes that have not done so since `alive_after` have ended; their gateways that have not connected to
    /// another one are offline.
    pub async fn report_process(&self, now: Timestamp, alive_after: Timestamp) -> Result<()> {
        let process = self.process;
        self.change(move |connection| {
            let alive = "INSERT INTO processes (id, alive_at) VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET alive_at = $2";
            connection.execute(alive, &values![process, now])?;
            connection.execute("DELETE FROM processes WHERE alive_at < $1", &values![alive_after])?;
            let offline = "UPDATE gateways SET online = 0, changed_at = $1 WHERE online = 1 AND process NOT IN (SELECT id FROM processes)";
            connection.execute(offline, &values![now]).map(drop)
        })
        .await
    }

    /// A building without a gateway online keeps all of them: they show since when it is unreachable.
    pub(crate) async fn delete_old_gateways(&self, now: Timestamp) -> Result<()> {
        let values = values![now.0.saturating_sub(GATEWAY_OFFLINE_MAX_MS)];
        let sql = "DELETE FROM gateways WHERE online = 0 AND changed_at < $1 \
            AND building IN (SELECT building FROM gateways WHERE online = 1)";
        self.change(move |connection| connection.execute(sql, &values).map(drop)).await
    }

    pub(crate) async fn delete_old_happenings(&self, now: Timestamp) -> Result<()> {
        let values = values![now.0.saturating_sub(COPY_DELAY_MAX_MS)];
        self.change(move |connection| connection.execute("DELETE FROM happenings WHERE received_at < $1", &values).map(drop)).await
    }

    /// Deletes up to `max` events that were received before `before`, and returns their number.
    pub async fn delete_events(&self, before: Timestamp, max: usize) -> Result<usize> {
        let sql = "DELETE FROM events WHERE id IN (SELECT id FROM events ORDER BY id LIMIT $2) AND received_at < $1";
        // In the same transaction, because SQLite uses the ids above the highest remaining one again.
        let is_deleted = "event < (SELECT min(id) FROM events) OR event > (SELECT coalesce(max(id), 0) FROM events)";
        let delete = move |connection: &mut Connection| {
            let deleted = connection.execute(sql, &values![before, max])?;
            for table in ["alarm_notices", "alarms"] {
                connection.execute(&format!("DELETE FROM {table} WHERE {is_deleted}"), &[])?;
            }
            Ok(deleted)
        };
        let deleted = self.change(move |connection| connection.transaction(Access::Write, delete)).await?;
        Ok(usize::try_from(deleted).unwrap_or(usize::MAX))
    }
}

/// A query for the ids of the events whose alarms are open here or in their buildings.
pub(super) fn select_open_alarms(connection: &Connection) -> String {
    format!(
        "SELECT id FROM events {} WHERE open = 1 UNION SELECT event FROM alarms WHERE is_open = 1",
        connection.with_index("open_alarms")
    )
}

/// Buildings of the meshes for which the condition holds; `$1` in it is `value`.
fn fleet(connection: &mut Connection, condition: &str, value: String, now: Timestamp) -> Result<Fleet> {
    let mut gateways: HashMap<i64, Vec<GatewayRow>> = HashMap::new();
    for row in connection.query("SELECT building, online, changed_at, version, certificate_expires_at FROM gateways", &[])? {
        let gateway = GatewayRow {
            is_online: row.number(1) != 0,
            changed_at: Timestamp(row.number(2)),
            version: row.text(3),
            certificate_expires_at: row.time(4).filter(|expires| expires.0 != 0),
        };
        gateways.entry(row.number(0)).or_default().push(gateway);
    }
    // The connection of a building shows its silence.
    let alarms =
        format!("SELECT building, count(*) FROM events WHERE id IN ({}) AND kind <> $1 GROUP BY building", select_open_alarms(connection));
    let alarms = connection.query(&alarms, &values![BUILDING_SILENT])?;
    let alarms: HashMap<i64, i64> = alarms.iter().map(|row| (row.number(0), row.number(1))).collect();
    let buildings = format!(
        "SELECT buildings.id, organisation, name, site, buildings.summary, summary_received_at, own_summary, labels \
         FROM buildings JOIN meshes ON meshes.id = buildings.mesh WHERE {condition}"
    );
    let building = |row: Row| {
        let id = row.number(0);
        BuildingRow {
            id,
            organisation: row.text(1),
            mesh: row.text(2),
            site: row.text(3),
            summary: row.json(4),
            summary_received_at: row.time(5),
            own_summary: row.json(6),
            labels: row.text(7).split_whitespace().map(str::to_owned).collect(),
            gateways: gateways.remove(&id).unwrap_or_default(),
            alarms: alarms.get(&id).map_or(0, |count| count.unsigned_abs()),
        }
    };
    let buildings = connection.query(&buildings, &values![&*value])?.into_iter().map(building).collect();
    let differing = "SELECT mesh, rollout, differs FROM rollout_targets WHERE differs <> '' ORDER BY rollout";
    let differing: HashMap<i64, (i64, String)> =
        connection.query(differing, &[])?.iter().map(|row| (row.number(0), (row.number(1), row.text(2)))).collect();
    let meshes = format!("SELECT organisation, name, summary, id FROM meshes WHERE summary IS NOT NULL AND {condition}");
    let mesh = |row: &Row| Mesh {
        organisation: row.text(0),
        mesh: row.text(1),
        flows: row.json(2).map(|summary| Flows::new(&summary, now)).unwrap_or_default(),
        differs: differing.get(&row.number(3)).map(|(_, differs)| differs.clone()).unwrap_or_default(),
        rollout: differing.get(&row.number(3)).map(|(rollout, _)| *rollout),
        problems: None,
    };
    let meshes = connection.query(&meshes, &values![value])?.iter().map(mesh).collect();
    Ok(Fleet::new(buildings, meshes, now))
}

fn events(connection: &mut Connection, operator: String, filter: &EventFilter) -> Result<EventPage> {
    let newest = match filter.before {
        Some(before) => before.saturating_sub(1),
        None => connection.query_one("SELECT coalesce(max(id), 0) FROM events", &[])?.map_or(0, |row| row.number(0)),
    };
    // Alarms are few, and an old one must not be overlooked.
    let oldest = if filter.alarms_only { 0 } else { newest.saturating_sub(SEARCHED_MAX) };
    let batch_len = if filter.text.is_empty() { filter.limit } else { SEARCH_BATCH_LEN };
    let mut values: Vec<Value> = values![operator, newest, oldest, batch_len].into();
    values.extend(filter.building.map(Value::from));
    let building = if filter.building.is_some() { "AND events.building = $5" } else { "" };
    let (open, index) = match (filter.alarms_only, filter.building) {
        (true, _) => ("AND open = 1", connection.with_index("open_alarms")),
        (false, Some(_)) => ("", connection.with_index("events_by_building")),
        (false, None) => ("", String::new()),
    };
    let originals = if filter.originals_only { "AND is_copy = 0" } else { "" };
    let sql = format!(
        "SELECT {EVENT_COLUMNS} FROM events {index} JOIN meshes ON meshes.id = events.mesh LEFT JOIN buildings ON buildings.id = events.building \
         WHERE {VISIBLE} AND events.id <= $2 AND events.id > $3 {open} {originals} {building} ORDER BY events.id DESC LIMIT $4"
    );
    let search = Search::new(&filter.text);
    let is_found = |row: &&Row| search.finds_in_record(&RecordText::new(&[row.optional_text(8).unwrap_or_default()]));
    let mut events: Vec<StoredEvent> = Vec::new();
    while events.len() < filter.limit {
        let rows = connection.query(&sql, &values)?;
        let missing = filter.limit - events.len();
        events.extend(rows.iter().filter(is_found).take(missing).map(stored_event));
        let Some(last) = rows.get(batch_len - 1) else { break };
        values[1] = Value::from(last.number(0) - 1);
    }
    let next = match events.last() {
        Some(last) if events.len() >= filter.limit => Some(last.id),
        _ => (oldest > 0).then_some(oldest + 1),
    };
    Ok(EventPage { events, next })
}

/// As [`stored_event`] reads them.
pub(super) const EVENT_COLUMNS: &str =
    "events.id, organisation, name, site, at, class, kind, subject, body, acknowledged_at, acknowledged_by";

pub(super) fn stored_event(row: &Row) -> StoredEvent {
    StoredEvent {
        id: row.number(0),
        organisation: row.text(1),
        mesh: row.text(2),
        site: row.optional_text(3).map(str::to_owned),
        at: Timestamp(row.number(4)),
        class: match row.number(5) {
            0 => EventClass::Audit,
            1 => EventClass::Alarm,
            2 => EventClass::State,
            _ => EventClass::Unreadable,
        },
        kind: row.text(6),
        subject: row.text(7),
        event: row.json(8).unwrap_or_default(),
        acknowledged_at: row.time(9),
        acknowledged_by: row.optional_text(10).map(str::to_owned),
    }
}

fn totals(connection: &mut Connection, group: &GroupName) -> Result<Totals> {
    let mut totals = Totals::default();
    let streams = "SELECT streams.id, state, mesh FROM streams JOIN meshes ON meshes.id = streams.mesh \
        WHERE organisation = $1 AND name = $2 AND site = $3";
    let values = values![&*group.organisation, &*group.mesh, group.site.as_deref().unwrap_or_default()];
    for row in connection.query(streams, &values)? {
        totals.counts.add(&row.json::<EventSequence>(1).unwrap_or_default().counts);
        // By building, because there is no index of streams. 0: events of no certain building.
        let repeated = format!(
            "SELECT count(*) - count(DISTINCT seq) FROM events {} \
             WHERE stream = $1 AND building IN (SELECT id FROM buildings WHERE mesh = $2 UNION ALL SELECT 0)",
            connection.with_index("events_by_building")
        );
        let repeated = connection.query_one(&repeated, &values![row.number(0), row.number(2)])?;
        totals.stored_twice += repeated.map_or(0, |row| row.number(0).unsigned_abs());
    }
    let sites = "SELECT site FROM buildings JOIN meshes ON meshes.id = buildings.mesh \
        WHERE organisation = $1 AND name = $2 AND buildings.summary IS NOT NULL ORDER BY site";
    totals.sites = connection.query(sites, &values[..2])?.iter().map(|row| row.text(0)).collect();
    Ok(totals)
}
