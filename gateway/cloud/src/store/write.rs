//! Writes reports: the only place where events and the state of their streams change, in one transaction. Statements handle many rows each, because
//! with PostgreSQL the way to the server and back takes longer than a row.

use super::sql::{Access, Connection};
use super::usage::{self, Hours, Usage};
use super::value::{Result, Value, values};
use super::{Position, alarms, silences};
use crate::ingest::happening::{Happening, Origin};
use crate::ingest::report::{Batch, Content, EndedAlarms, EventClass, GroupName, ReceivedEvent, Report};
use serde::Serialize;
use sha2::{Digest, Sha256};
use spalla_api::records::figures::Figure;
use spalla_service::uplink::event_sequence::EventSequence;
use spalla_service::uplink::wire::Encoding;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::{NodeState, SiteSummary};
use spalla_shared::id::NodeId;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::HOUR_MS;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// Sites of one mesh, and gateways of one site: far more than the gateways allow.
const BUILDINGS_PER_MESH_MAX: i64 = 1_000;
const GATEWAYS_PER_BUILDING_MAX: i64 = 100;
/// Incarnations of one group; older ones are forgotten. A new one begins when a mesh is created again or recovered.
const INCARNATIONS_MAX: i64 = 16;
/// Most rows of one statement.
const ROWS_MAX: usize = 64;

const EVENT_COLUMNS: usize = 11;
/// Visitor flows emit it. An audit record reports the same arrival.
const ARRIVED: &str = "spalla.visit.arrived";

/// The numbers of meshes and buildings in the database.
#[derive(Default)]
pub struct Known {
    meshes: HashMap<(String, String), i64>,
    buildings: HashMap<(i64, String), i64>,
}

pub fn write(connection: &mut Connection, known: &mut Known, process: i64, reports: &[Report]) -> Result<Vec<Position>> {
    // Several processes must lock rows in the same order.
    let mut reports: Vec<&Report> = reports.iter().collect();
    reports.sort_by(|one, other| one.group.cmp(&other.group));
    let written = connection.transaction(Access::Write, |connection| {
        let streams = open_streams(connection, known, &reports)?;
        let mut writer = Writer { connection, known, process, streams, usage: Hours::new(), events: Vec::new() };
        for report in reports {
            writer.write(report)?;
        }
        writer.finish()
    });
    if written.is_err() {
        // Some of the numbers may have been rolled back.
        *known = Known::default();
    }
    written
}

struct Writer<'t> {
    connection: &'t mut Connection,
    known: &'t mut Known,
    process: i64,
    /// By group and incarnation.
    streams: BTreeMap<(GroupName, String), OpenStream>,
    usage: Hours,
    /// New events that are not written yet.
    events: Vec<NewEvent>,
}

struct NewEvent {
    columns: [Value; EVENT_COLUMNS],
    received_at: Timestamp,
    is_copy: bool,
    /// It is a copy too if an earlier event had the same.
    digest: Option<i64>,
    /// Where and as what it counts, unless it is a copy.
    counted: Option<((i64, i64, i64), Figure)>,
}

struct OpenStream {
    id: i64,
    stream: EventSequence,
    encoding: Encoding,
    /// False if only replaced lease holders have sent something.
    is_accepted: bool,
}

/// Reads the state of all streams that have sent events, and keeps other processes from changing them.
fn open_streams(connection: &mut Connection, known: &mut Known, reports: &[&Report]) -> Result<BTreeMap<(GroupName, String), OpenStream>> {
    let mut keys = BTreeSet::new();
    for report in reports {
        if let Content::Events(batch) = &report.content {
            keys.insert((report.group.clone(), batch.incarnation.clone()));
        }
    }
    let mut names = BTreeMap::new();
    for key in keys {
        let site = key.0.site.clone().unwrap_or_default();
        names.insert((known.mesh(connection, &key.0)?, site, key.1.clone()), key);
    }
    let mut missing: BTreeSet<_> = names.keys().cloned().collect();
    let mut streams = BTreeMap::new();
    // The second time with those that were created in between.
    for _ in 0..2 {
        let wanted: Vec<_> = std::mem::take(&mut missing).into_iter().collect();
        for wanted in wanted.chunks(ROWS_MAX) {
            let sql = format!(
                "SELECT id, mesh, site, incarnation, state FROM (VALUES {}) AS wanted CROSS JOIN streams \
                 WHERE mesh = wanted.column1 AND site = wanted.column2 AND incarnation = wanted.column3 ORDER BY id {}",
                rows(wanted.len(), 3),
                connection.lock_rows("streams")
            );
            let values: Vec<Value> = wanted.iter().flat_map(|(mesh, site, incarnation)| values![*mesh, &**site, &**incarnation]).collect();
            missing.extend(wanted.iter().cloned());
            for row in connection.query(&sql, &values)? {
                let (id, name) = (row.number(0), (row.number(1), row.text(2), row.text(3)));
                missing.remove(&name);
                let (Some(key), stream) = (names.get(&name), row.json(4)) else { continue };
                match stream {
                    Some(stream) => {
                        streams.insert(key.clone(), OpenStream { id, stream, encoding: Encoding::default(), is_accepted: false });
                    }
                    // If it counted as empty, every event would be stored again.
                    None => tracing::error!(stream = id, group = ?key.0, "cannot read the state of a stream; its events are not accepted"),
                }
            }
        }
        for (mesh, site, incarnation) in &missing {
            let insert = "INSERT INTO streams (mesh, site, incarnation, state) VALUES ($1, $2, $3, '{}') ON CONFLICT DO NOTHING";
            connection.execute(insert, &values![*mesh, &**site, &**incarnation])?;
            let forget = "DELETE FROM streams WHERE mesh = $1 AND site = $2 AND id NOT IN \
                (SELECT id FROM streams WHERE mesh = $1 AND site = $2 ORDER BY id DESC LIMIT $3)";
            connection.execute(forget, &values![*mesh, &**site, INCARNATIONS_MAX])?;
        }
    }
    Ok(streams)
}

impl Writer<'_> {
    fn write(&mut self, report: &Report) -> Result<()> {
        let mesh = self.known.mesh(self.connection, &report.group)?;
        match &report.content {
            Content::Events(batch) => self.write_batch(mesh, report, batch),
            Content::Gateway(node, state) => self.write_gateway(mesh, report, *node, state),
            Content::Summary(summary) => self.write_summary(mesh, report, summary),
        }
    }

    fn write_batch(&mut self, mesh: i64, report: &Report, batch: &Batch) -> Result<()> {
        let Some(open) = self.streams.get_mut(&(report.group.clone(), batch.incarnation.clone())) else { return Ok(()) };
        let Some(mut new) = open.stream.accept(batch.header, batch.events.iter().map(|event| event.seq)) else { return Ok(()) };
        (open.is_accepted, open.encoding) = (true, report.encoding);
        let stream = open.id;
        for event in batch.events.iter().filter(|event| new.remove(&event.seq)) {
            self.write_event(mesh, stream, report, event)?;
        }
        Ok(())
    }

    fn write_event(&mut self, mesh: i64, stream: i64, report: &Report, event: &ReceivedEvent) -> Result<()> {
        let received_at = report.received_at;
        let happening = Happening::of(event, report.group.site.as_deref());
        let building = match happening.as_ref().and_then(|happening| happening.site.as_ref()).or(event.site.as_ref()) {
            Some(site) => self.known.building(self.connection, mesh, site)?.unwrap_or_default(),
            None => 0,
        };
        let class = match event.class {
            EventClass::Audit => 0_i64,
            EventClass::Alarm => 1,
            EventClass::State => 2,
            EventClass::Unreadable => 3,
        };
        self.end_alarms(mesh, building, event, received_at)?;
        let is_answer = event.kind.strip_prefix("spalla.audit.") == Some(AuditAction::WorkItemCompleted.as_str());
        if is_answer && let Some(Happening { actor, .. }) = &happening {
            let by = actor.trim_start_matches("user:");
            if let Some((building, answer)) = alarms::receive_answer(self.connection, mesh, event, by)? {
                self.count(mesh, building, event.at, received_at, answer);
            }
        }
        let mut is_open = event.needs_acknowledgement();
        if is_open {
            self.write_events()?;
            is_open = !silences::is_raised_here(self.connection, mesh, building, event)?
                && alarms::receive_event(self.connection, building, event, received_at)?;
        }
        let mut body = event.body.clone();
        if let Some((erasure, rest)) = event.erasure() {
            super::erasures::add(self.connection, mesh, building, &erasure)?;
            body = rest;
        }
        if event.changes_configuration() {
            // What was rolled out is compared with the mesh again.
            self.connection.execute("UPDATE rollout_targets SET compared_at = 0 WHERE mesh = $1", &values![mesh])?;
        }
        let (origin, figure, happened_at) = match happening {
            Some(Happening { origin, figure, at, .. }) => (origin, figure, at),
            None if event.kind != ARRIVED => (Origin::Original, None, event.at),
            None => (Origin::Copy, None, event.at),
        };
        self.events.push(NewEvent {
            columns: values![stream, event.seq, mesh, building, received_at, event.at, class, &*event.kind, &*event.subject, body, is_open],
            received_at,
            is_copy: origin == Origin::Copy,
            digest: if let Origin::FirstWith(identity) = &origin { Some(digest(mesh, identity)) } else { None },
            counted: figure.map(|figure| ((mesh, building, hour(happened_at, received_at)), figure)),
        });
        if self.events.len() >= ROWS_MAX { self.write_events() } else { Ok(()) }
    }

    /// Those that their building lists end with its summary instead, which tells them apart by their ids.
    fn end_alarms(&mut self, mesh: i64, building: i64, event: &ReceivedEvent, received_at: Timestamp) -> Result<()> {
        let Some(EndedAlarms { kind, by }) = event.ended_alarms() else { return Ok(()) };
        self.write_events()?;
        let end = "UPDATE events SET open = 0, acknowledged_at = $3, acknowledged_by = $5 \
            WHERE open = 1 AND building = $1 AND mesh = $6 AND subject = $2 AND at <= $3 AND kind LIKE '%.' || $4 \
            AND NOT EXISTS (SELECT 1 FROM alarms WHERE event = events.id AND is_open = 1) RETURNING at";
        for alarm in self.connection.query(end, &values![building, &*event.subject, event.at, kind, &*by, mesh])? {
            if !by.is_empty() {
                self.count(mesh, building, event.at, received_at, Usage::answer(Timestamp(alarm.number(0)), event.at));
            }
        }
        Ok(())
    }

    fn count(&mut self, mesh: i64, building: i64, at: Timestamp, received_at: Timestamp, usage: Usage) {
        self.usage.entry((mesh, building, hour(at, received_at))).or_default().add(&usage);
    }

    fn write_events(&mut self) -> Result<()> {
        let events = std::mem::take(&mut self.events);
        if events.is_empty() {
            return Ok(());
        }
        let mut first = self.remember_digests(&events)?;
        let sql = format!(
            "INSERT INTO events (stream, seq, mesh, building, received_at, at, class, kind, subject, body, open, is_copy) VALUES {}",
            rows(events.len(), EVENT_COLUMNS + 1)
        );
        let mut values = Vec::new();
        for event in events {
            let is_copy = event.is_copy || event.digest.is_some_and(|digest| !first.remove(&digest));
            if !is_copy && let Some((hour, figure)) = event.counted {
                self.usage.entry(hour).or_default().add(&Usage::one(figure));
            }
            values.extend(event.columns);
            values.push(Value::from(is_copy));
        }
        self.connection.execute(&sql, &values).map(drop)
    }

    /// Returns the digests that no earlier event had.
    fn remember_digests(&mut self, events: &[NewEvent]) -> Result<BTreeSet<i64>> {
        let digests: BTreeMap<i64, Timestamp> = events.iter().filter_map(|event| Some((event.digest?, event.received_at))).collect();
        if digests.is_empty() {
            return Ok(BTreeSet::new());
        }
        let sql = format!(
            "INSERT INTO happenings (digest, received_at) VALUES {} ON CONFLICT DO NOTHING RETURNING digest",
            rows(digests.len(), 2)
        );
        let values: Vec<Value> = digests.into_iter().flat_map(|(digest, received_at)| values![digest, received_at]).collect();
        Ok(self.connection.query(&sql, &values)?.iter().map(|row| row.number(0)).collect())
    }

    /// The gateways of a site connect for its group. The same gateways also connect for the mesh, which adds nothing.
    fn write_gateway(&mut self, mesh: i64, report: &Report, node: NodeId, state: &NodeState) -> Result<()> {
        let Some(site) = &report.group.site else { return Ok(()) };
        let Some(building) = self.known.building(self.connection, mesh, site)? else { return Ok(()) };
        let certificate_expires_at = state.certificate_expires_at.unwrap_or_default();
        let values = values![building, node.0, state.online, report.received_at, self.process, &*state.version, certificate_expires_at];
        // The loss of a connection can be noticed after the gateway has connected to another process.
        let update = "UPDATE gateways SET changed_at = CASE WHEN online = $3 THEN changed_at ELSE $4 END, online = $3, process = $5, version = $6, \
            certificate_expires_at = CASE WHEN $3 = 1 THEN $7 ELSE certificate_expires_at END \
            WHERE building = $1 AND node = $2 AND ($3 = 1 OR process = $5)";
        if self.connection.execute(update, &values)? > 0 || !state.online {
            return Ok(());
        }
        let count = self.connection.query_one("SELECT count(*) FROM gateways WHERE building = $1", &values[..1])?;
        if count.is_some_and(|row| row.number(0) >= GATEWAYS_PER_BUILDING_MAX) {
            return Ok(());
        }
        let insert = "INSERT INTO gateways (building, node, online, changed_at, process, version, certificate_expires_at) \
            VALUES ($1, $2, $3, $4, $5, $6, $7) \
            ON CONFLICT DO NOTHING";
        self.connection.execute(insert, &values).map(drop)
    }

    /// People, doors and devices are counted in the building. Flows and work items belong to the group that reports them.
    fn write_summary(&mut self, mesh: i64, report: &Report, summary: &SiteSummary) -> Result<()> {
        let Some(building) = self.known.building(self.connection, mesh, &summary.site)? else { return Ok(()) };
        let text = to_json(&SiteSummary { sensors: BTreeMap::new(), alarms: None, ..summary.clone() });
        let update = "UPDATE buildings SET summary = $2, summary_received_at = $3 WHERE id = $1 AND coalesce(summary_received_at, 0) <= $3";
        self.connection.execute(update, &values![building, &*text, report.received_at])?;
        // The summary that the mesh passes on can be older than that of the building itself.
        if let Some(open) = &summary.alarms
            && (report.group.site.is_some() || !self.is_connected(building)?)
        {
            self.write_events()?;
            alarms::receive_report(self.connection, mesh, building, open, report.received_at)?;
        }
        let people = Usage { people: summary.occupancy, ..Usage::default() };
        self.count(mesh, building, report.received_at, report.received_at, people);
        let (update, id) = match report.group.site {
            Some(_) => ("UPDATE buildings SET own_summary = $2 WHERE id = $1", building),
            None => ("UPDATE meshes SET summary = $2 WHERE id = $1", mesh),
        };
        self.connection.execute(update, &values![id, text]).map(drop)
    }

    fn is_connected(&mut self, building: i64) -> Result<bool> {
        Ok(self.connection.query_one("SELECT node FROM gateways WHERE building = $1 AND online = 1", &values![building])?.is_some())
    }

    fn finish(mut self) -> Result<Vec<Position>> {
        self.write_events()?;
        usage::write(self.connection, &self.usage)?;
        let states: Vec<_> = self.streams.values().map(|open| values![open.id, to_json(&open.stream)]).collect();
        for states in states.chunks(ROWS_MAX) {
            let sql = format!(
                "UPDATE streams SET state = changed.column2 FROM (VALUES {}) AS changed WHERE streams.id = changed.column1",
                rows(states.len(), 2)
            );
            self.connection.execute(&sql, &states.iter().flatten().cloned().collect::<Vec<_>>())?;
        }
        let accepted = self.streams.into_iter().filter(|(_, open)| open.is_accepted);
        Ok(accepted
            .map(|((group, incarnation), OpenStream { stream, encoding, .. })| Position {
                group,
                encoding,
                incarnation,
                upto_seq: stream.complete_upto(),
            })
            .collect())
    }
}

impl Known {
    fn mesh(&mut self, connection: &mut Connection, group: &GroupName) -> Result<i64> {
        let key = (group.organisation.clone(), group.mesh.clone());
        if let Some(id) = self.meshes.get(&key) {
            return Ok(*id);
        }
        let values = values![&*key.0, &*key.1];
        connection.execute("INSERT INTO meshes (organisation, name) VALUES ($1, $2) ON CONFLICT DO NOTHING", &values)?;
        let row = connection.query_one("SELECT id FROM meshes WHERE organisation = $1 AND name = $2", &values)?;
        let id = row.map_or(0, |row| row.number(0));
        self.meshes.insert(key, id);
        Ok(id)
    }

    /// `None`: the mesh has too many buildings already.
    fn building(&mut self, connection: &mut Connection, mesh: i64, site: &str) -> Result<Option<i64>> {
        let key = (mesh, site.to_owned());
        if let Some(id) = self.buildings.get(&key) {
            return Ok(Some(*id));
        }
        let values = values![mesh, site, BUILDINGS_PER_MESH_MAX];
        let find = "SELECT id FROM buildings WHERE mesh = $1 AND site = $2";
        let mut row = connection.query_one(find, &values[..2])?;
        if row.is_none() {
            let insert = "INSERT INTO buildings (mesh, site) SELECT $1, $2 \
                WHERE (SELECT count(*) FROM buildings WHERE mesh = $1) < $3 ON CONFLICT DO NOTHING";
            connection.execute(insert, &values)?;
            row = connection.query_one(find, &values[..2])?;
        }
        let id = row.map(|row| row.number(0));
        if let Some(id) = id {
            self.buildings.insert(key, id);
        }
        Ok(id)
    }
}

/// A clock that is ahead must not fill the future.
fn hour(at: Timestamp, received_at: Timestamp) -> i64 {
    at.min(received_at).0 / HOUR_MS
}

fn digest(mesh: i64, identity: &str) -> i64 {
    let hash = Sha256::digest(format!("{mesh} {identity}"));
    i64::from_be_bytes(std::array::from_fn(|position| hash[position]))
}

/// `($1, $2), ($3, $4), …`
pub fn rows(count: usize, columns: usize) -> String {
    let row = |row: usize| {
        let values: Vec<String> = (1..=columns).map(|column| format!("${}", row * columns + column)).collect();
        format!("({})", values.join(", "))
    };
    (0..count).map(row).collect::<Vec<_>>().join(", ")
}

/// These types always have a JSON form.
fn to_json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default()
}
