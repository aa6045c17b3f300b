//! Changes of the configuration that spread over the meshes of an organisation.

use super::sql::{Access, Connection};
use super::value::{Result, Row, values, word};
use super::{Store, StoreError, VISIBLE, has_label};
use crate::rollout::{NAMED_MESHES, Progress, RolloutState, Target, TargetState, waves};
use serde::{Deserialize, Serialize};
use spalla_broker::blocking;
use spalla_service::uplink::packed_body::{PLAIN_LEN_MAX, pack, unpack};
use spalla_shared::time::Timestamp;

/// Rollouts of one organisation; older ones are deleted when a new one starts.
const KEPT_MAX: i64 = 100;
/// How often a mesh is compared with what was rolled out.
const COMPARED_AFTER_MS: i64 = 3_600_000;
/// Meshes that are compared at a time.
const COMPARED_MAX: i64 = 20;
/// Without a sign of life for this long, another process continues the rollout.
const DRIVER_TIME_MAX_MS: i64 = 60_000;

#[derive(Clone, Debug, Serialize)]
pub struct Rollout {
    pub id: i64,
    pub organisation: String,
    /// Only meshes with a building that has this label. Empty: all.
    pub label: String,
    /// What the change is for.
    pub reason: String,
    pub created_at: Timestamp,
    pub created_by: String,
    /// In whose name the meshes get it, and who therefore cannot approve it there: its creator, or whoever has restored it.
    pub sent_by: String,
    pub state: RolloutState,
    /// Why it was halted.
    pub detail: String,
    pub wave: u32,
    #[serde(skip)]
    pub progress: Progress,
    /// Number of meshes, and of those that have the change.
    pub meshes: i64,
    pub applied: i64,
    /// Number of meshes in which it waits for an approval.
    pub waiting: i64,
}

/// A mesh that is due to be compared with the newest change that it has, or with one that waits for an approval there.
pub(crate) struct Comparison {
    pub rollout: i64,
    pub organisation: String,
    pub mesh: String,
    pub is_waiting: bool,
}

/// The documents of a rollout as they travel to meshes.
pub(crate) enum Documents {
    Plain(String),
    /// See [`spalla_service::uplink::packed_body`].
    Packed(String),
}

#[derive(Clone, Debug, Deserialize)]
pub struct NewRollout {
    pub organisation: String,
    /// Only meshes with a building that has this label. Empty: all.
    pub label: String,
    /// YAML documents, as for `spalla apply`.
    pub documents: String,
    pub reason: String,
    /// Of the organisation, after a blank. In older rows, a signature that no gateway accepts any more precedes that. Empty: not signed.
    pub signature: String,
    pub soak_ms: u64,
}

impl Store {
    /// Starts a rollout and cancels those of the organisation that are not finished: each mesh gets only the newest configuration. `None`: the
    /// organisation has no such meshes.
    pub async fn start_rollout(&self, new: NewRollout, by: &str, now: Timestamp) -> Result<Option<i64>> {
        let by = by.to_owned();
        let (new, packed) = convert(move || {
            if new.documents.len() <= PLAIN_LEN_MAX {
                return Ok((new, None));
            }
            let packed = pack(&new.documents)?;
            Ok((NewRollout { documents: String::new(), ..new }, Some(packed)))
        })
        .await?;
        self.change(move |connection| {
            connection.transaction(Access::Write, |connection| start(connection, &new, packed.as_deref(), &by, now))
        })
        .await
    }

    pub async fn rollouts(&self, operator: &str) -> Result<Vec<Rollout>> {
        let values = values![operator];
        let sql = format!(
            "SELECT {COLUMNS} FROM rollouts WHERE organisation IN (SELECT organisation FROM meshes WHERE {VISIBLE}) ORDER BY id DESC"
        );
        self.read(move |connection| Ok(connection.query(&sql, &values)?.iter().map(rollout).collect())).await
    }

    pub async fn rollout(&self, id: i64) -> Result<Option<Rollout>> {
        let sql = format!("SELECT {COLUMNS} FROM rollouts WHERE id = $1");
        self.read(move |connection| Ok(connection.query_one(&sql, &values![id])?.as_ref().map(rollout))).await
    }

    /// The documents and their signature, which can be empty. `None` if they were deleted.
    pub async fn rollout_documents(&self, id: i64) -> Result<Option<(String, String)>> {
        Ok(match self.rollout_message(id).await? {
            Some((Documents::Plain(documents), signature)) => Some((documents, signature)),
            Some((Documents::Packed(packed), signature)) => Some((convert(move || unpack(&packed)).await?, signature)),
            None => None,
        })
    }

    /// As [`Self::rollout_documents`], in the form in which they are sent.
    pub(crate) async fn rollout_message(&self, id: i64) -> Result<Option<(Documents, String)>> {
        let sql = "SELECT documents, signature, packed FROM rollouts LEFT JOIN packed_documents ON rollout = id \
            WHERE id = $1 AND (documents <> '' OR packed IS NOT NULL)";
        let message = |row: Row| {
            let packed = row.optional_text(2).map(|packed| Documents::Packed(packed.to_owned()));
            (packed.unwrap_or_else(|| Documents::Plain(row.text(0))), row.text(1))
        };
        self.read(move |connection| Ok(connection.query_one(sql, &values![id])?.map(message))).await
    }

    /// In the order of their waves.
    pub async fn rollout_targets(&self, id: i64) -> Result<Vec<Target>> {
        let sql = "SELECT name, wave, state, detail, away_at, changed_at, problems, differs, awaited \
            FROM rollout_targets JOIN meshes ON meshes.id = mesh WHERE rollout = $1 ORDER BY wave, mesh";
        let target = |row: &Row| Target {
            mesh: row.text(0),
            wave: row.number(1).try_into().unwrap_or(u32::MAX),
            state: row.word(2).unwrap_or(TargetState::New),
            detail: row.text(3),
            away_at: row.time(4),
            changed_at: Timestamp(row.number(5)),
            problems: row.number(6),
            differs: row.text(7),
            awaited: row.text(8),
        };
        self.read(move |connection| Ok(connection.query(sql, &values![id])?.iter().map(target).collect())).await
    }

    /// The running rollouts that this process continues from now on.
    pub(crate) async fn take_rollouts(&self, now: Timestamp) -> Result<Vec<i64>> {
        let values = values![self.process(), now, now.0.saturating_sub(DRIVER_TIME_MAX_MS)];
        let sql = "UPDATE rollouts SET driven_by = $1, driven_at = $2 WHERE state = 'running' AND (driven_by = $1 OR driven_at < $3) RETURNING id";
        self.change(move |connection| Ok(connection.query(sql, &values)?.iter().map(|row| row.number(0)).collect())).await
    }

    /// Unless an operator has changed the state since.
    pub(crate) async fn update_rollout(&self, id: i64, state: RolloutState, detail: &str, wave: u32, now: Timestamp) -> Result<()> {
        let values = values![id, word(&state), detail, u64::from(wave), now];
        let sql = "UPDATE rollouts SET state = $2, detail = $3, wave = $4, since = $5 WHERE id = $1 AND state = 'running'";
        self.change(move |connection| connection.execute(sql, &values).map(drop)).await
    }

    pub(crate) async fn update_target(&self, rollout: i64, organisation: &str, target: &Target) -> Result<()> {
        // A missing time is stored as 0, since the databases agree only on the types of values that exist.
        let away_at = target.away_at.unwrap_or(Timestamp(0));
        let values = values![
            rollout,
            organisation,
            &*target.mesh,
            word(&target.state),
            &*target.detail,
            away_at,
            target.changed_at,
            target.problems,
            &*target.awaited,
            u64::from(target.wave)
        ];
        let sql = "UPDATE rollout_targets SET state = $4, detail = $5, away_at = nullif($6, 0), changed_at = $7, problems = $8, compared_at = 0, \
            awaited = $9, wave = $10, differs = CASE WHEN $4 = 'applied' THEN '' ELSE differs END \
            WHERE rollout = $1 AND mesh = (SELECT id FROM meshes WHERE organisation = $2 AND name = $3)";
        self.change(move |connection| connection.execute(sql, &values).map(drop)).await
    }

    pub(crate) async fn take_comparisons(&self, now: Timestamp) -> Result<Vec<Comparison>> {
        let values = values![now.0.saturating_sub(COMPARED_AFTER_MS), COMPARED_MAX, now];
        let sql = "SELECT rollout, organisation, name, target.mesh, state FROM rollout_targets AS target JOIN meshes ON meshes.id = target.mesh \
            WHERE (state IN ('applied', 'waiting') OR differs <> '') AND compared_at < $1 \
            AND NOT EXISTS (SELECT 1 FROM rollout_targets AS newer \
            WHERE newer.mesh = target.mesh AND newer.rollout > target.rollout AND newer.state = 'applied') ORDER BY compared_at LIMIT $2";
        let due = self.read(move |connection| connection.query(sql, &values[..2])).await?;
        self.change(move |connection| {
            let mut taken = Vec::new();
            for row in due {
                // Another process may have taken it.
                let take = "UPDATE rollout_targets SET compared_at = $3 WHERE rollout = $1 AND mesh = $2 AND compared_at < $3";
                if connection.execute(take, &values![row.number(0), row.number(3), now])? > 0 {
                    let is_waiting = row.word(4) == Some(TargetState::Waiting);
                    taken.push(Comparison { rollout: row.number(0), organisation: row.text(1), mesh: row.text(2), is_waiting });
                }
            }
            Ok(taken)
        })
        .await
    }

    /// `differs`: what was changed in the mesh since the rollout. Earlier rollouts do not count any more.
    pub(crate) async fn set_differences(&self, rollout: i64, organisation: &str, mesh: &str, differs: &str) -> Result<()> {
        let values = values![rollout, organisation, mesh, differs];
        let sql = "UPDATE rollout_targets SET differs = CASE WHEN rollout = $1 THEN $4 ELSE '' END \
            WHERE rollout <= $1 AND mesh = (SELECT id FROM meshes WHERE organisation = $2 AND name = $3)";
        self.change(move |connection| connection.execute(sql, &values).map(drop)).await
    }

    /// Sends a finished change again to the meshes that differ from it. False if there are none, or another change of the organisation runs.
    pub async fn restore_rollout(&self, id: i64, by: &str, now: Timestamp) -> Result<bool> {
        let values = values![id, now, by];
        let run = "UPDATE rollouts SET state = 'running', since = $2, driven_at = 0, restored_by = $3 WHERE id = $1 AND state = 'done' \
            AND EXISTS (SELECT 1 FROM rollout_targets WHERE rollout = $1 AND differs <> '') AND NOT EXISTS \
            (SELECT 1 FROM rollouts AS other WHERE other.organisation = rollouts.organisation AND other.state IN ('running', 'halted'))";
        let again = "UPDATE rollout_targets SET state = 'checked' WHERE rollout = $1 AND differs <> ''";
        self.change(move |connection| {
            connection.transaction(Access::Write, |connection| {
                Ok(connection.execute(run, &values)? > 0 && connection.execute(again, &values[..1])? > 0)
            })
        })
        .await
    }

    /// Continues a halted rollout (`Running`) or ends one (`Cancelled`). False if its state does not allow it.
    pub async fn set_rollout_state(&self, id: i64, state: RolloutState, now: Timestamp) -> Result<bool> {
        let values = values![id, word(&state), now];
        let condition = if state == RolloutState::Running { "state = 'halted'" } else { "state IN ('running', 'halted')" };
        // The next process may continue at once.
        let sql = format!("UPDATE rollouts SET state = $2, since = $3, detail = '', driven_at = 0 WHERE id = $1 AND {condition}");
        self.change(move |connection| Ok(connection.execute(&sql, &values)? > 0)).await
    }
}

const COLUMNS: &str = "id, organisation, reason, created_at, created_by, state, detail, wave, since, soak_ms, label, \
    (SELECT count(*) FROM rollout_targets WHERE rollout = rollouts.id), \
    (SELECT count(*) FROM rollout_targets WHERE rollout = rollouts.id AND state = 'applied'), \
    (SELECT count(*) FROM rollout_targets WHERE rollout = rollouts.id AND state = 'waiting'), \
    coalesce(nullif(restored_by, ''), created_by)";

fn rollout(row: &Row) -> Rollout {
    let wave = row.number(7).try_into().unwrap_or(u32::MAX);
    Rollout {
        id: row.number(0),
        organisation: row.text(1),
        reason: row.text(2),
        created_at: Timestamp(row.number(3)),
        created_by: row.text(4),
        sent_by: row.text(14),
        state: row.word(5).unwrap_or(RolloutState::Halted),
        detail: row.text(6),
        wave,
        progress: Progress { wave, since: Timestamp(row.number(8)), soak_ms: row.number(9).unsigned_abs() },
        label: row.text(10),
        meshes: row.number(11),
        applied: row.number(12),
        waiting: row.number(13),
    }
}

/// Packs or unpacks on a thread of its own, which holds no connection to the database.
async fn convert<T: Send + 'static>(work: impl FnOnce() -> std::io::Result<T> + Send + 'static) -> Result<T> {
    let converted = blocking::spawn(work).await.map_err(std::io::Error::other).flatten();
    converted.map_err(|error| StoreError::Failed(format!("cannot convert the documents of a rollout: {error}")))
}

fn start(connection: &mut Connection, new: &NewRollout, packed: Option<&str>, by: &str, now: Timestamp) -> Result<Option<i64>> {
    let named: Option<Vec<&str>> = new.label.strip_prefix(NAMED_MESHES).map(|names| names.split(',').map(str::trim).collect());
    let has_label = has_label("$2");
    let meshes = format!(
        "SELECT id, name FROM meshes WHERE organisation = $1 AND password IS NOT NULL AND ($2 = '' OR EXISTS \
        (SELECT 1 FROM buildings WHERE buildings.mesh = meshes.id AND {has_label})) ORDER BY id"
    );
    let mut meshes = connection.query(&meshes, &values![&*new.organisation, if named.is_some() { "" } else { &*new.label }])?;
    meshes.retain(|mesh| named.as_ref().is_none_or(|named| named.contains(&&*mesh.text(1))));
    if meshes.is_empty() || named.iter().flatten().any(|name| meshes.iter().all(|mesh| mesh.text(1) != *name)) {
        return Ok(None);
    }
    let cancel = "UPDATE rollouts SET state = 'cancelled', detail = 'replaced by a newer one' WHERE organisation = $1 AND state IN ('running', 'halted')";
    connection.execute(cancel, &values![&*new.organisation])?;
    let insert = "INSERT INTO rollouts (organisation, label, reason, documents, signature, created_at, created_by, state, detail, wave, since, soak_ms, driven_by, \
        driven_at) VALUES ($1, $2, $3, $4, $5, $6, $7, 'running', '', 0, $6, $8, 0, 0) RETURNING id";
    let values = values![&*new.organisation, &*new.label, &*new.reason, &*new.documents, &*new.signature, now, by, new.soak_ms];
    let id = connection.query_one(insert, &values)?.map_or(0, |row| row.number(0));
    if let Some(packed) = packed {
        connection.execute("INSERT INTO packed_documents (rollout, packed) VALUES ($1, $2)", &values![id, packed])?;
    }
    for (mesh, wave) in meshes.iter().zip(waves(meshes.len())) {
        let insert =
            "INSERT INTO rollout_targets (rollout, mesh, wave, state, detail, changed_at, problems) VALUES ($1, $2, $3, 'new', '', 0, 0)";
        connection.execute(insert, &values![id, mesh.number(0), u64::from(wave)])?;
    }
    let old = "DELETE FROM rollouts WHERE organisation = $1 AND id NOT IN (SELECT id FROM rollouts WHERE organisation = $1 ORDER BY id DESC LIMIT $2)";
    connection.execute(old, &values![&*new.organisation, KEPT_MAX])?;
    connection.execute("DELETE FROM rollout_targets WHERE rollout NOT IN (SELECT id FROM rollouts)", &[])?;
    connection.execute("DELETE FROM packed_documents WHERE rollout NOT IN (SELECT id FROM rollouts)", &[])?;
    Ok(Some(id))
}
