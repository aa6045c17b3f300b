//! Rows of the history that name a person, and what takes their place after the person was erased.
//!
//! An erased audit record keeps its hash and its place in the chain. Its data becomes `{"erased": PSEUDONYM, "data": …}`: the verification accepts
//! it because the audit trail also records that this person was erased.

use super::erasure::progress::{self, Progress};
use crate::audit::trail;
use crate::database::schema::with_secure_delete;
use crate::queries::rows::{AuditRow, ERASED_KEY, GapRow, InstanceRow, TaskRow, erased_by};
use crate::tables::traces;
use rusqlite::{Transaction, params};
use spalla_shared::audit::AuditAction;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A row that can name a person.
#[derive(Clone, Debug)]
pub enum NamingRow {
    Audit(Box<AuditRow>),
    Task { group: String, row: Box<GapRow> },
    Instance(Box<InstanceRow>),
}

/// What a search hands to the writer.
pub enum ErasedRows {
    /// New contents of rows.
    Changed { pseudonyms: BTreeSet<Arc<str>>, rows: Vec<NamingRow> },
    /// After the last page of a step.
    Searched(Progress),
    /// The pseudonyms whose progress is still needed.
    Remembered(Vec<Arc<str>>),
}

impl NamingRow {
    /// All that can name a person, or show that the row is about them.
    pub(crate) fn content(&self) -> Value {
        match self {
            Self::Audit(row) => Value::array(vec![row.actor.as_str().into(), row.subject.as_str().into(), row.data.clone()]),
            Self::Task { row, .. } => Value::array(vec![row.instance.as_str().into(), row.line.data.clone()]),
            Self::Instance(row) => {
                let parts = [row.business_key.as_deref().map(Value::from), Some(row.started_by.as_str().into()), Some(row.input.clone())];
                Value::array(parts.into_iter().chain([row.output.clone(), row.problem.clone()]).map(Option::unwrap_or_default).collect())
            }
        }
    }

    /// The row without the person; `None` if it does not name them.
    pub fn erase(&self, erasure: &Erasure) -> Option<Self> {
        let erased = erasure.erase_value(&self.content())?;
        match self {
            Self::Audit(row) => erase_audit(row, &erased, erasure).map(|row| Self::Audit(Box::new(row))),
            Self::Task { group, row } => {
                let data = erased.as_array()?.last().filter(|data| **data != row.line.data)?.clone();
                let row = GapRow { instance: row.instance.clone(), line: TaskRow { data, ..row.line.clone() } };
                Some(Self::Task { group: group.clone(), row: Box::new(row) })
            }
            Self::Instance(row) => erase_instance(row, &erased).map(|row| Self::Instance(Box::new(row))),
        }
    }
}

fn erase_audit(row: &AuditRow, erased: &Value, erasure: &Erasure) -> Option<AuditRow> {
    let [actor, subject, data] = erased.as_array()? else { return None };
    // A record can name several people: the first pseudonym is enough for the verification.
    let data = match erased_by(data) {
        Some(_) => data.clone(),
        None => Value::object([(ERASED_KEY, Value::String(erasure.pseudonym.clone())), ("data", data.clone())]),
    };
    Some(AuditRow { actor: Actor::new(actor.as_str()?), subject: subject.as_str()?.into(), data, ..row.clone() })
}

fn erase_instance(row: &InstanceRow, erased: &Value) -> Option<InstanceRow> {
    let [business_key, started_by, input, output, problem] = erased.as_array()? else { return None };
    Some(InstanceRow {
        business_key: business_key.as_str().map(Into::into),
        started_by: Actor::new(started_by.as_str()?),
        input: input.clone(),
        output: row.output.as_ref().map(|_| output.clone()),
        problem: row.problem.as_ref().map(|_| problem.clone()),
        ..row.clone()
    })
}

impl AuditRow {
    /// `None` if only another release writes this action.
    pub fn known_action(&self) -> Option<AuditAction> {
        AuditAction::parse(&self.action)
    }

    /// The data without the wrapping of an erasure.
    pub fn fields(&self) -> &Value {
        erased_by(&self.data).and(self.data.get("data")).unwrap_or(&self.data)
    }
}

/// Called by the writer. Returns the number of changed rows.
pub fn write(transaction: &Transaction<'_>, erased: &ErasedRows) -> rusqlite::Result<usize> {
    let (pseudonyms, rows) = match erased {
        ErasedRows::Changed { pseudonyms, rows } => (pseudonyms, rows),
        ErasedRows::Searched(progress) => return progress.store(transaction).map(|()| 0),
        ErasedRows::Remembered(pseudonyms) => return progress::keep_only(transaction, pseudonyms),
    };
    // Overwrites the old content in the file.
    let changed = with_secure_delete(transaction, "ON", || write_rows(transaction, rows))?;
    pseudonyms.iter().try_for_each(|pseudonym| progress::require_wipe(transaction, pseudonym))?;
    Ok(changed)
}

/// Writes each block once.
fn write_rows(transaction: &Transaction<'_>, rows: &[NamingRow]) -> rusqlite::Result<usize> {
    let mut records: BTreeMap<&GroupId, Vec<AuditRow>> = BTreeMap::new();
    let mut lines: BTreeMap<&str, Vec<GapRow>> = BTreeMap::new();
    let mut changed = 0;
    for row in rows {
        match row {
            NamingRow::Audit(row) => records.entry(&row.group).or_default().push((**row).clone()),
            NamingRow::Task { group, row } => lines.entry(group).or_default().push((**row).clone()),
            NamingRow::Instance(row) => changed += write_instance(transaction, row)?,
        }
    }
    for (group, records) in records {
        changed += trail::update(transaction, group, &records)?;
    }
    for (group, lines) in lines {
        changed += traces::replace(transaction, group, &lines)?;
    }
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
