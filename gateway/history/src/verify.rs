//! Verifies the audit trail by recomputing its hash chain. Works on a file, with or without a running gateway.

use super::deleted::{self, Checkpoint};
use super::prune::oldest_by_group;
use super::retention::Kind;
use super::schema::{signed, unsigned};
use super::{HistoryError, erased_rows, schema};
use rusqlite::{Connection, Row, params};
use serde::{Deserialize, Serialize};
use spalla_engine::record::AuditRecord;
use spalla_engine::state::audit::{AuditChain, record_hash};
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicU8, Ordering};

/// The result of a verification. Missing records at the end cannot be detected from the file alone: compare `count` and `head` with those
/// of another gateway.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "result", rename_all = "lowercase")]
pub enum Verification {
    /// `count` records up to number `last`. `head` is the hash of the newest record, or 64 zeros if there is none. Without `checkpoint`, the
    /// trail is complete; otherwise, retention has deleted the records up to the checkpoint.
    Verified {
        count: u64,
        last: u64,
        head: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        checkpoint: Option<Checkpoint>,
    },
    /// The first record that is missing or was changed.
    Broken { seq: u64, reason: String },
}

/// Verifies the audit trail of `group` in a history file. If the file has no audit trail of that group, returns an error that lists the
/// available groups.
pub fn verify_audit(path: &Path, group: &GroupId) -> Result<Verification, HistoryError> {
    let connection = schema::open_for_reading(path)?;
    let file = |error| HistoryError::File { path: path.into(), error };
    let verified = verify(&connection, group, &AtomicU8::default()).map_err(file)?;
    if matches!(verified, Verification::Verified { last: 0, .. }) {
        let available = groups(&connection).map_err(file)?.join(", ");
        return Err(HistoryError::NoGroup { path: path.into(), group: group.clone(), available });
    }
    Ok(verified)
}

/// The groups with an audit trail in a history file, by name.
pub fn trails_in_file(path: &Path) -> Result<Vec<GroupId>, HistoryError> {
    let names = groups(&schema::open_for_reading(path)?).map_err(|error| HistoryError::File { path: path.into(), error })?;
    Ok(names.iter().map(GroupId::new).collect())
}

/// The groups with an audit trail in this file.
pub fn groups(connection: &Connection) -> rusqlite::Result<Vec<String>> {
    let mut groups: BTreeSet<String> = connection
        .prepare("SELECT grp FROM deleted WHERE audit_to > 0")?
        .query_map([], |row| row.get(0))?
        .collect::<rusqlite::Result<_>>()?;
    groups.extend(oldest_by_group(connection, Kind::Audit)?.into_iter().map(|(_, group)| group.to_string()));
    Ok(groups.into_iter().collect())
}

/// Keeps `percent` at the part of the records that it has read.
pub fn verify(connection: &Connection, group: &GroupId, percent: &AtomicU8) -> rusqlite::Result<Verification> {
    let checkpoint = deleted::checkpoint(connection, group)?;
    let mut chain = checkpoint
        .as_ref()
        .map_or_else(AuditChain::default, |checkpoint| AuditChain { seq: checkpoint.seq, head: checkpoint.hash.as_str().into() });
    let first = chain.seq;
    let newest: Option<i64> = connection.query_row("SELECT max(seq) FROM audit WHERE grp = ?1", [group.as_str()], |row| row.get(0))?;
    let total = newest.map_or(0, unsigned).saturating_sub(first).max(1);
    let mut statement = connection.prepare_cached(
        "SELECT seq, at, actor, action, subject, data, previous, hash FROM audit WHERE grp = ?1 AND seq > ?2 ORDER BY seq",
    )?;
    let mut rows = statement.query(params![group.as_str(), signed(first)])?;
    while let Some(row) = rows.next()? {
        let seq = unsigned(row.get(0)?);
        if let Err(reason) = check(connection, &mut chain, seq, row)? {
            return Ok(Verification::Broken { seq, reason });
        }
        percent.store(((seq - first) * 100 / total).min(100) as u8, Ordering::Relaxed);
    }
    Ok(Verification::Verified { count: chain.seq - first, last: chain.seq, head: chain.head.to_string(), checkpoint })
}

/// Appends the record in `row` to `chain` if it is the next one and unchanged.
fn check(connection: &Connection, chain: &mut AuditChain, seq: u64, row: &Row<'_>) -> rusqlite::Result<Result<(), String>> {
    let expected = chain.seq + 1;
    if seq != expected {
        return Ok(Err(format!("records {expected} to {} are missing", seq.saturating_sub(1))));
    }
    let data: String = row.get(5)?;
    let Ok(data) = Value::from_json(&data) else {
        return Ok(Err("its data is not valid JSON, so it was changed".into()));
    };
    let record = AuditRecord {
        seq,
        actor: Actor::new(row.get::<_, String>(2)?),
        action: row.get::<_, String>(3)?.into(),
        subject: row.get::<_, String>(4)?.into(),
        data,
        previous: row.get::<_, String>(6)?.into(),
        hash: row.get::<_, String>(7)?.into(),
    };
    if record.previous != chain.head {
        return Ok(Err("it does not contain the hash of the record before it".into()));
    }
    if record_hash(&record, Timestamp(row.get(1)?)) != *record.hash {
        // The hash of an erased record covers what it contained before; the link to the next record still proves its place.
        let is_erased = match erased_rows::erased_by(&record.data) {
            Some(pseudonym) => erased_rows::is_recorded(connection, pseudonym)?,
            None => false,
        };
        if is_erased {
            chain.seq = seq;
            chain.head = record.hash;
            return Ok(Ok(()));
        }
        return Ok(Err("its content does not match its hash, so it was changed".into()));
    }
    chain.seq = seq;
    chain.head = record.hash;
    Ok(Ok(()))
}
