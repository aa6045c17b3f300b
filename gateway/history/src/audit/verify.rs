//! Verifies the audit trail by recomputing its hash chain. Works on a file, with or without a running gateway.

use super::mentions::Key;
use super::trail::{self, Direction};
use crate::HistoryError;
use crate::database::deflate::is_damage;
use crate::database::schema;
use crate::pruning::deleted::{self, Checkpoint};
use crate::queries::rows::{AuditRow, erased_by};
use crate::writing::recent::View;
use rusqlite::Connection;
use serde::{Deserialize, Serialize};
use spalla_engine::record::AuditRecord;
use spalla_engine::state::audit::{AuditChain, record_hash};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::GroupId;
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
    let transaction = connection.unchecked_transaction().map_err(file)?;
    let verified = verify(&View::stored(&transaction), group, &AtomicU8::default()).map_err(file)?;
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
    groups.extend(trail::groups(connection)?.iter().map(GroupId::to_string));
    Ok(groups.into_iter().collect())
}

/// Keeps `percent` at the part of the records that it has read.
pub fn verify(view: &View, group: &GroupId, percent: &AtomicU8) -> rusqlite::Result<Verification> {
    let checkpoint = deleted::checkpoint(view, group)?;
    let chain = checkpoint
        .as_ref()
        .map_or_else(AuditChain::default, |checkpoint| AuditChain { seq: checkpoint.seq, head: checkpoint.hash.as_str().into() });
    let first = chain.seq;
    let trail = view.trail(group);
    let total = trail.last()?.map_or(0, |head| head.last_seq).saturating_sub(first).max(1);
    let mut checker = Checker { view, chain, erasures: None };
    let mut broken = None;
    let read = trail.blocks(first + 1.., Direction::OldestFirst, |block| {
        for row in block.rows()?.into_iter().filter(|row| row.seq > first) {
            let seq = row.seq;
            if let Err(reason) = checker.append(row)? {
                broken = Some(Verification::Broken { seq, reason });
                return Ok(false);
            }
        }
        percent.store((checker.chain.seq.saturating_sub(first) * 100 / total).min(100) as u8, Ordering::Relaxed);
        Ok(true)
    });
    let AuditChain { seq, head } = checker.chain;
    match read {
        Ok(()) => Ok(broken.unwrap_or(Verification::Verified { count: seq - first, last: seq, head: head.to_string(), checkpoint })),
        Err(error) if is_damage(&error) => Ok(Verification::Broken { seq: seq + 1, reason: "its block is damaged or was changed".into() }),
        Err(error) => Err(error),
    }
}

struct Checker<'a> {
    view: &'a View<'a>,
    chain: AuditChain,
    /// Read at the first erased record.
    erasures: Option<BTreeSet<String>>,
}

impl Checker<'_> {
    /// Appends the record to the chain if it is the next one and unchanged.
    fn append(&mut self, row: AuditRow) -> rusqlite::Result<Result<(), String>> {
        let expected = self.chain.seq + 1;
        if row.seq != expected {
            return Ok(Err(format!("records {expected} to {} are missing", row.seq.saturating_sub(1))));
        }
        let record = AuditRecord {
            seq: row.seq,
            actor: row.actor,
            action: row.action.into(),
            subject: row.subject.into(),
            data: row.data,
            previous: row.previous.into(),
            hash: row.hash.into(),
        };
        if record.previous != self.chain.head {
            return Ok(Err("it does not contain the hash of the record before it".into()));
        }
        // The hash of an erased record covers what it contained before; the link to the next record still proves its place.
        if record_hash(&record, row.at) != *record.hash && !self.is_erased(&record)? {
            return Ok(Err("its content does not match its hash, so it was changed".into()));
        }
        self.chain = AuditChain { seq: record.seq, head: record.hash };
        Ok(Ok(()))
    }

    fn is_erased(&mut self, record: &AuditRecord) -> rusqlite::Result<bool> {
        let Some(pseudonym) = erased_by(&record.data) else { return Ok(false) };
        if self.erasures.is_none() {
            self.erasures = Some(recorded_erasures(self.view)?);
        }
        Ok(self.erasures.as_ref().is_some_and(|erasures| erasures.contains(pseudonym)))
    }
}

/// The pseudonyms of all erasures that an audit trail records.
fn recorded_erasures(view: &View) -> rusqlite::Result<BTreeSet<String>> {
    let actions = [AuditAction::PersonErased.as_str(), AuditAction::VisitorsExpired.as_str()];
    let mut pseudonyms = BTreeSet::new();
    for trail in view.trails()? {
        trail.each_mentioning(.., actions.map(Key::action), |record| {
            if actions.contains(&&*record.action) {
                pseudonyms.insert(record.subject.to_string());
            }
            Ok(())
        })?;
    }
    Ok(pseudonyms)
}
