//! Raises one alarm when a building or a whole mesh stops reporting, which they cannot do themselves, and ends it when they return.

use super::Store;
use super::sql::{Access, Connection};
use super::value::{Result, values};
use crate::fleet;
use crate::ingest::report::ReceivedEvent;
use serde_json::json;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

pub const BUILDING_SILENT: &str = "spalla.building.silent";
pub const MESH_SILENT: &str = "spalla.mesh.silent";

/// A restart fits into this. The broker notices a dead line within 15 seconds, and two tasks each run every 5, which leaves a quarter of
/// the minute within which a person is to know.
const PATIENCE_MS: u64 = 20_000;
/// After a start of the control plane, gateways return within this time: they try every 30 seconds at the latest.
const RETURN_TIME_MS: u64 = 40_000;
/// The other buildings of a mesh report a silent one too, with this type of event and this beginning of its subject.
const PROBLEM_RAISED: &str = "spalla.problem.raised";
const SEEN_BY_OTHERS: &str = "building-silent/";
/// In place of a building.
const WHOLE_MESH: i64 = 0;

struct Contact {
    building: i64,
    is_silent: bool,
    /// When one of its gateways has last connected or disconnected.
    changed_at: Timestamp,
}

impl Store {
    /// Raises and ends the alarms, and returns whether it has changed any. Of several processes, one raises each. A connection that ended
    /// before this process `started_at` first gets the time to return.
    pub async fn watch_silences(&self, started_at: Timestamp, now: Timestamp) -> Result<bool> {
        let read = move |connection: &mut Connection| Ok((read_contacts(connection, now)?, read_raised(connection)?));
        let (contacts, raised) = self.read(move |connection| connection.transaction(Access::Read, read)).await?;
        let mut wanted = BTreeMap::new();
        for (mesh, contacts) in &contacts {
            let is_raised = |building: i64| raised.contains(&(*mesh, building));
            wanted.extend(
                select_silences(contacts, is_raised, started_at, now).into_iter().map(|(building, since)| ((*mesh, building), since)),
            );
        }
        let ended: Vec<(i64, i64)> = raised.iter().filter(|place| !wanted.contains_key(*place)).copied().collect();
        wanted.retain(|place, _| !raised.contains(place));
        if ended.is_empty() && wanted.is_empty() {
            return Ok(false);
        }
        let write = move |connection: &mut Connection| {
            for (mesh, building) in ended {
                end(connection, mesh, building, now)?;
            }
            for ((mesh, building), since) in wanted {
                raise(connection, mesh, building, since, now)?;
            }
            Ok(true)
        };
        self.change(move |connection| connection.transaction(Access::Write, write)).await
    }
}

/// Whether the other buildings report a silence that has an alarm here already.
pub fn is_raised_here(connection: &mut Connection, mesh: i64, building: i64, event: &ReceivedEvent) -> Result<bool> {
    if event.kind != PROBLEM_RAISED || !event.subject.starts_with(SEEN_BY_OTHERS) {
        return Ok(false);
    }
    Ok(connection.query_one("SELECT mesh FROM silences WHERE mesh = $1 AND building = $2", &values![mesh, building])?.is_some())
}

/// The buildings of one mesh that are to have an alarm, each with the beginning of its silence.
fn select_silences(contacts: &[Contact], is_raised: impl Fn(i64) -> bool, started_at: Timestamp, now: Timestamp) -> Vec<(i64, Timestamp)> {
    let has_lasted = |contact: &Contact| now.since(contact.changed_at) >= PATIENCE_MS;
    let could_return = now.since(started_at) >= RETURN_TIME_MS;
    let is_due = |contact: &&Contact| contact.is_silent && has_lasted(contact) && (contact.changed_at > started_at || could_return);
    let silent = || contacts.iter().filter(|contact| contact.is_silent);
    let known = silent().filter(|contact| is_raised(contact.building));
    let mut silences: Vec<(i64, Timestamp)> = known.map(|contact| (contact.building, contact.changed_at)).collect();
    let new: Vec<&Contact> = contacts.iter().filter(is_due).filter(|contact| !is_raised(contact.building)).collect();
    let is_mesh_silent = match is_raised(WHOLE_MESH) {
        // The first building that returns needs a moment to report about the others.
        true => !contacts.iter().any(|contact| !contact.is_silent && has_lasted(contact)),
        false => contacts.len() > 1 && silent().count() == contacts.len() && !new.is_empty(),
    };
    if is_mesh_silent {
        silences.push((WHOLE_MESH, contacts.iter().map(|contact| contact.changed_at).max().unwrap_or(now)));
    } else {
        silences.extend(new.iter().map(|contact| (contact.building, contact.changed_at)));
    }
    silences
}

/// By mesh. One whose login was revoked is silent on purpose.
fn read_contacts(connection: &mut Connection, now: Timestamp) -> Result<BTreeMap<i64, Vec<Contact>>> {
    let sql = "SELECT mesh, buildings.id, summary_received_at, max(online), max(changed_at) FROM buildings \
        JOIN gateways ON gateways.building = buildings.id JOIN meshes ON meshes.id = buildings.mesh \
        WHERE password IS NOT NULL OR revoked_at IS NULL GROUP BY mesh, buildings.id, summary_received_at";
    let mut contacts: BTreeMap<i64, Vec<Contact>> = BTreeMap::new();
    for row in connection.query(sql, &[])? {
        let changed_at = Timestamp(row.number(4));
        let is_silent = row.number(3) == 0 && fleet::Connection::after_loss(changed_at, row.time(2), now) == fleet::Connection::Unreachable;
        contacts.entry(row.number(0)).or_default().push(Contact { building: row.number(1), is_silent, changed_at });
    }
    Ok(contacts)
}

fn read_raised(connection: &mut Connection) -> Result<BTreeSet<(i64, i64)>> {
    Ok(connection.query("SELECT mesh, building FROM silences", &[])?.iter().map(|row| (row.number(0), row.number(1))).collect())
}

fn event_type(building: i64) -> &'static str {
    if building == WHOLE_MESH { MESH_SILENT } else { BUILDING_SILENT }
}

fn raise(connection: &mut Connection, mesh: i64, building: i64, since: Timestamp, now: Timestamp) -> Result<()> {
    if connection.execute("INSERT INTO silences (mesh, building) VALUES ($1, $2) ON CONFLICT DO NOTHING", &values![mesh, building])? == 0 {
        return Ok(());
    }
    let of_others = "SELECT id FROM events WHERE open = 1 AND mesh = $1 AND building = $2 AND kind = $3 AND subject LIKE $4 || '%'";
    if connection.query_one(of_others, &values![mesh, building, PROBLEM_RAISED, SEEN_BY_OTHERS])?.is_some() {
        return Ok(());
    }
    let id = format!("silence-{mesh}-{building}-{}", since.0);
    let data = json!({ "since": since.to_rfc3339() });
    let body = json!({ "id": id, "source": "/control-plane", "type": event_type(building), "time": now, "data": data });
    let sql = "INSERT INTO events (stream, seq, mesh, building, received_at, at, class, kind, subject, body, open) \
        VALUES (0, 0, $1, $2, $3, $3, 1, $4, '', $5, 1)";
    connection.execute(sql, &values![mesh, building, now, event_type(building), body.to_string()]).map(drop)
}

fn end(connection: &mut Connection, mesh: i64, building: i64, now: Timestamp) -> Result<()> {
    connection.execute("DELETE FROM silences WHERE mesh = $1 AND building = $2", &values![mesh, building])?;
    let sql = "UPDATE events SET open = 0, acknowledged_at = $3, acknowledged_by = '' \
        WHERE open = 1 AND mesh = $1 AND building = $2 AND subject = '' AND kind = $4";
    connection.execute(sql, &values![mesh, building, now, event_type(building)]).map(drop)
}
