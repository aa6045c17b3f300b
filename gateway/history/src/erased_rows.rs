//! Rows of the history that name a person, and what takes their place after the person was erased.
//!
//! An erased audit record keeps its hash and its place in the chain. Its data becomes `{"erased": PSEUDONYM, "data": …}`: the verification accepts
//! it because the audit trail also records that this person was erased.

use super::rows::{AuditRow, GapRow, InstanceRow, TaskRow};
use super::schema::signed;
use super::trace_lines;
use rusqlite::{Connection, Transaction, params};
use spalla_engine::people::erasure::ERASED;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::value::Value;

/// Key of the pseudonym in the data of an erased audit record.
const ERASED_KEY: &str = "erased";

/// A row that can name a person.
#[derive(Clone, Debug)]
pub enum NamingRow {
    Audit(Box<AuditRow>),
    Task { group: String, row: Box<GapRow> },
    Instance(Box<InstanceRow>),
}

/// New contents of rows.
pub struct ErasedRows {
    pub rows: Vec<NamingRow>,
    /// After the last page: pseudonym, group and newest log entry that was searched.
    pub searched: Option<(String, String, u64)>,
}

impl NamingRow {
    /// The row without the person; `None` if it does not name them.
    pub fn erase(&self, erasure: &Erasure) -> Option<Self> {
        match self {
            Self::Audit(row) => erase_audit(row, erasure).map(|row| Self::Audit(Box::new(row))),
            Self::Task { group, row } => {
                let data = erasure.erase_value(&row.line.data)?;
                let row = GapRow { instance: row.instance.clone(), line: TaskRow { data, ..row.line.clone() } };
                Some(Self::Task { group: group.clone(), row: Box::new(row) })
            }
            Self::Instance(row) => erase_instance(row, erasure).map(|row| Self::Instance(Box::new(row))),
        }
    }
}

fn erase_audit(row: &AuditRow, erasure: &Erasure) -> Option<AuditRow> {
    let (actor, subject, data) = (erasure.erase_text(row.actor.as_str()), erasure.erase_text(&row.subject), erasure.erase_value(&row.data));
    if actor.is_none() && subject.is_none() && data.is_none() {
        return None;
    }
    let data = data.unwrap_or_else(|| row.data.clone());
    // A record can name several people: the first pseudonym is enough for the verification.
    let data = match erased_by(&data) {
        Some(_) => data,
        None => Value::object([(ERASED_KEY, Value::String(erasure.pseudonym.clone())), ("data", data)]),
    };
    let row = row.clone();
    Some(AuditRow { actor: actor.map_or(row.actor, Actor::new), subject: subject.unwrap_or(row.subject), data, ..row })
}

fn erase_instance(row: &InstanceRow, erasure: &Erasure) -> Option<InstanceRow> {
    let erase = |value: &Option<Value>| value.as_ref().and_then(|value| erasure.erase_value(value));
    let business_key = row.business_key.as_deref().and_then(|key| erasure.erase_text(key));
    let started_by = erasure.erase_text(row.started_by.as_str());
    let (input, output, problem) = (erasure.erase_value(&row.input), erase(&row.output), erase(&row.problem));
    if business_key.is_none() && started_by.is_none() && input.is_none() && output.is_none() && problem.is_none() {
        return None;
    }
    let row = row.clone();
    Some(InstanceRow {
        business_key: business_key.or(row.business_key),
        started_by: started_by.map_or(row.started_by, Actor::new),
        input: input.unwrap_or(row.input),
        output: output.or(row.output),
        problem: problem.or(row.problem),
        ..row
    })
}

/// The pseudonym in the data of an erased audit record.
pub fn erased_by(data: &Value) -> Option<&str> {
    data.get(ERASED_KEY).and_then(Value::as_str).filter(|_| data.get("data").is_some())
}

/// Whether the audit trail records that the person with this pseudonym was erased.
pub fn is_recorded(connection: &Connection, pseudonym: &str) -> rusqlite::Result<bool> {
    connection.prepare_cached("SELECT 1 FROM audit WHERE subject = ?1 AND action = ?2 LIMIT 1")?.exists([pseudonym, ERASED])
}

/// Rows that were fetched from another gateway are searched again.
pub fn search_again(transaction: &Transaction<'_>, group: &GroupId) -> rusqlite::Result<()> {
    transaction.execute("DELETE FROM erasures WHERE grp = ?1", [group.as_str()]).map(drop)
}

/// Called by the writer. Returns the number of changed rows.
pub fn write(transaction: &Transaction<'_>, erased: &ErasedRows) -> rusqlite::Result<usize> {
    // Overwrites the old content in the file.
    transaction.execute_batch("PRAGMA secure_delete = ON")?;
    let mut changed = 0;
    for row in &erased.rows {
        changed += match row {
            NamingRow::Audit(row) => transaction
                .prepare_cached("UPDATE audit SET actor = ?3, subject = ?4, data = ?5 WHERE grp = ?1 AND seq = ?2")?
                .execute(params![row.group.as_str(), signed(row.seq), row.actor.as_str(), row.subject, row.data.to_json()])?,
            NamingRow::Task { group, row } => trace_lines::replace_data(transaction, group, &row.line)?,
            NamingRow::Instance(row) => write_instance(transaction, row)?,
        };
    }
    if let Some((pseudonym, group, index)) = &erased.searched {
        transaction
            .prepare_cached("INSERT INTO erasures VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET log_index = ?3")?
            .execute(params![pseudonym, group, signed(*index)])?;
    }
    transaction.execute_batch("PRAGMA secure_delete = OFF")?;
    Ok(changed)
}

fn write_instance(transaction: &Transaction<'_>, row: &InstanceRow) -> rusqlite::Result<usize> {
    let changed = transaction
        .prepare_cached("UPDATE instances SET business_key = ?2, started_by = ?3, input = ?4 WHERE id = ?1")?
        .execute(params![row.id.as_str(), row.business_key, row.started_by.as_str(), row.input.to_json()])?;
    // An instance can have ended since it was read.
    if row.ended_at.is_some() {
        transaction.prepare_cached("UPDATE instances SET output = ?2, problem = ?3 WHERE id = ?1")?.execute(params![
            row.id.as_str(),
            row.output.as_ref().map(Value::to_json),
            row.problem.as_ref().map(Value::to_json)
        ])?;
    }
    Ok(changed)
}
