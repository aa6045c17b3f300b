//! What retention has removed from the beginning of each group's history, and the checkpoint from which the rest of an audit trail is
//! verified.

use super::retention::Kind;
use crate::database::schema::{signed, unsigned};
use rusqlite::{Connection, OptionalExtension, Transaction, params};
use serde::{Deserialize, Serialize};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Signs a text with the key of this gateway. `None` if that fails.
pub type Signer = Arc<dyn Fn(&str) -> Option<Vec<u8>> + Send + Sync>;

/// The end of what was deleted of one kind. 0 if nothing was.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// Log index, or the number of an audit record.
    pub to: u64,
    /// Time of the newest deleted row.
    pub at: Timestamp,
}

/// What was deleted of one group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Deleted {
    pub traces: Position,
    pub instances: Position,
    pub audit: Position,
}

impl Deleted {
    pub fn of(&self, kind: Kind) -> Position {
        match kind {
            Kind::Traces => self.traces,
            Kind::Instances => self.instances,
            Kind::Audit => self.audit,
        }
    }
}

/// The last deleted audit record: the next one contains its hash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkpoint {
    pub seq: u64,
    pub hash: String,
    /// When the record was written.
    pub at: Timestamp,
    /// The newest record that was deleted before it was exported; 0 if all were exported.
    pub unexported_to: u64,
    /// COSE_Sign1 of [`checkpoint_text`], hex.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
}

/// What a gateway signs.
pub fn checkpoint_text(group: &GroupId, seq: u64, hash: &str) -> String {
    format!("{group} {seq} {hash}")
}

pub fn of_group(connection: &Connection, group: &GroupId) -> rusqlite::Result<Deleted> {
    let found = connection
        .prepare_cached("SELECT traces_to, traces_at, instances_to, instances_at, audit_to, audit_at FROM deleted WHERE grp = ?1")?
        .query_row([group.as_str()], |row| {
            let position =
                |column: usize| Ok::<_, rusqlite::Error>(Position { to: unsigned(row.get(column)?), at: Timestamp(row.get(column + 1)?) });
            Ok(Deleted { traces: position(0)?, instances: position(2)?, audit: position(4)? })
        })
        .optional()?;
    Ok(found.unwrap_or_default())
}

/// Notes that traces or instances were deleted. Audit records need a [`Checkpoint`].
pub fn advance(transaction: &Transaction<'_>, group: &GroupId, kind: Kind, position: Position) -> rusqlite::Result<()> {
    let kind = kind.as_str();
    transaction
        .prepare_cached(&format!(
            "INSERT INTO deleted (grp, {kind}_to, {kind}_at) VALUES (?1, ?2, ?3)
             ON CONFLICT (grp) DO UPDATE SET {kind}_to = max({kind}_to, ?2), {kind}_at = max({kind}_at, ?3)"
        ))?
        .execute(params![group.as_str(), signed(position.to), position.at.millis()])?;
    Ok(())
}

pub fn checkpoint(connection: &Connection, group: &GroupId) -> rusqlite::Result<Option<Checkpoint>> {
    connection
        .prepare_cached(
            "SELECT audit_to, audit_hash, audit_at, unexported_to, audit_signature FROM deleted WHERE grp = ?1 AND audit_to > 0",
        )?
        .query_row([group.as_str()], |row| {
            Ok(Checkpoint {
                seq: unsigned(row.get(0)?),
                hash: row.get(1)?,
                at: Timestamp(row.get(2)?),
                unexported_to: unsigned(row.get(3)?),
                signature: row.get::<_, Option<Vec<u8>>>(4)?.map(hex::encode),
            })
        })
        .optional()
}

/// Moves the checkpoint forward, and signs it. `unexported`: the record had not been exported.
pub fn move_checkpoint(
    transaction: &Transaction<'_>,
    group: &GroupId,
    position: Position,
    hash: &str,
    unexported: bool,
    sign: Option<&Signer>,
) -> rusqlite::Result<()> {
    let signature = sign.and_then(|sign| sign(&checkpoint_text(group, position.to, hash)));
    let unexported_to = if unexported { position.to } else { 0 };
    transaction
        .prepare_cached(
            "INSERT INTO deleted (grp, audit_to, audit_at, audit_hash, audit_signature, unexported_to) VALUES (?1, ?2, ?3, ?4, ?5, ?6)
             ON CONFLICT (grp) DO UPDATE SET audit_to = ?2, audit_at = ?3, audit_hash = ?4, audit_signature = ?5,
             unexported_to = max(unexported_to, ?6)",
        )?
        .execute(params![group.as_str(), signed(position.to), position.at.millis(), hash, signature, signed(unexported_to)])?;
    Ok(())
}

/// The newest record of the group's audit trail that an operator has exported.
pub fn exported(connection: &Connection, group: &GroupId) -> rusqlite::Result<Option<(u64, String)>> {
    connection
        .prepare_cached("SELECT seq, hash FROM exported WHERE grp = ?1")?
        .query_row([group.as_str()], |row| Ok((unsigned(row.get(0)?), row.get(1)?)))
        .optional()
}

/// The end of an exported audit trail, as the record `audit.archived` names it.
pub fn export_text(group: &str, seq: u64, hash: &str) -> String {
    format!("{group} {seq} {hash}")
}

/// Called for each new audit record: notes which part of the trail an operator has exported.
pub fn note_export(transaction: &Transaction<'_>, action: &str, data: &Value) -> rusqlite::Result<()> {
    if action != AuditAction::AuditArchived.as_str() {
        return Ok(());
    }
    let mut words = data.get("through").and_then(Value::as_str).unwrap_or_default().split(' ');
    let (Some(group), Some(seq), Some(hash)) = (words.next(), words.next().and_then(|seq| seq.parse::<u64>().ok()), words.next()) else {
        return Ok(());
    };
    transaction
        .prepare_cached("INSERT INTO exported VALUES (?1, ?2, ?3) ON CONFLICT (grp) DO UPDATE SET seq = ?2, hash = ?3 WHERE seq < ?2")?
        .execute(params![group, signed(seq), hash])?;
    Ok(())
}
