//! Acknowledgements of operators that are on their way to the buildings of the alarms.

use super::Store;
use super::sql::Connection;
use super::value::{Result, values};
use crate::ingest::report::GroupName;
use spalla_shared::time::Timestamp;

/// Until an answer is taken again.
const RETRY_MS: u64 = 30_000;
/// After this time, the guards of the building have to acknowledge the alarm themselves.
const TRY_TIME_MAX_MS: i64 = 24 * 60 * 60 * 1000;

#[derive(Clone, Debug)]
pub struct AlarmAnswer {
    pub event: i64,
    pub building: GroupName,
    pub kind: String,
    pub subject: String,
    pub by: String,
    /// The id of the alarm in its building; empty if that has not listed it.
    pub work_item: String,
    /// When the last report of this alarm arrived that the operator could see.
    pub known_at: Timestamp,
}

/// The operator has acknowledged `event` just now.
pub(super) fn add(connection: &mut Connection, event: i64) -> Result<()> {
    let sql = "INSERT INTO alarm_answers (event, known_at, due_at) SELECT id, known_at, 0 FROM events JOIN alarms ON alarms.event = id \
        WHERE id = $1 AND events.building <> 0 AND (subject LIKE '%/%' OR work_item <> '') ON CONFLICT DO NOTHING";
    connection.execute(sql, &values![event]).map(drop)
}

impl Store {
    /// Answers to send now. Each is returned to one process, and again after a while unless it is removed.
    pub async fn take_alarm_answers(&self, limit: usize, now: Timestamp) -> Result<Vec<AlarmAnswer>> {
        let due = "SELECT answer.event, organisation, name, site, kind, subject, acknowledged_by, answer.known_at, acknowledged_at, work_item \
            FROM alarm_answers AS answer LEFT JOIN events ON events.id = answer.event LEFT JOIN alarms ON alarms.event = answer.event \
            LEFT JOIN meshes ON meshes.id = events.mesh LEFT JOIN buildings ON buildings.id = events.building \
            WHERE due_at <= $1 ORDER BY due_at LIMIT $2";
        self.change(move |connection| {
            let mut taken = Vec::new();
            for row in connection.query(due, &values![now, limit])? {
                let (event, take) = (row.number(0), "UPDATE alarm_answers SET due_at = $3 WHERE event = $1 AND due_at <= $2");
                // Also if the event was deleted: then it has no time.
                if row.number(8) < now.0 - TRY_TIME_MAX_MS {
                    connection.execute("DELETE FROM alarm_answers WHERE event = $1", &values![event])?;
                } else if connection.execute(take, &values![event, now, now.plus(RETRY_MS)])? > 0 {
                    let building = GroupName { organisation: row.text(1), mesh: row.text(2), site: Some(row.text(3)) };
                    let (kind, subject, by, known_at) = (row.text(4), row.text(5), row.text(6), Timestamp(row.number(7)));
                    taken.push(AlarmAnswer { event, building, kind, subject, by, work_item: row.text(9), known_at });
                }
            }
            Ok(taken)
        })
        .await
    }

    pub async fn remove_alarm_answer(&self, event: i64) -> Result<()> {
        self.change(move |connection| connection.execute("DELETE FROM alarm_answers WHERE event = $1", &values![event]).map(drop)).await
    }
}
