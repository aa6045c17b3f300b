//! Exports history for gateways that lack it, and imports it into gaps. Audit records are proven by their hash chain: a range is accepted
//! if it ends with the record whose hash the snapshot, or the range after it, names. Instances and traces have no such proof; the other
//! gateway is trusted.

use crate::audit::trail;
use crate::database::schema::signed;
use crate::erasing::erasure::progress;
use crate::pruning::deleted;
use crate::queries::rows::{AuditRow, GapPage, GapRow, INSTANCE_COLUMNS, InstanceRow, erased_by, find_instance, instance_row};
use crate::tables::traces;
use rusqlite::{Connection, OptionalExtension, Transaction, params};
use spalla_engine::record::AuditRecord;
use spalla_engine::state::audit::record_hash;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// Trace lines or instances of one page. With the instances of its lines, a page stays far below the size limit of a request between
/// gateways.
const PAGE_ROWS_MAX: usize = 500;
/// JSON bytes after which a page ends.
const PAGE_LEN_MAX: usize = 256 * 1024;
/// JSON bytes of the largest input or output that is sent; larger ones are omitted.
const VALUE_LEN_MAX: usize = 128 * 1024;

/// Imports `records`, which must be consecutive and ascending, if a gap names the last of them. The inner error means that the sender's
/// data is invalid.
pub fn import_audit_records(
    transaction: &Transaction<'_>,
    group: &GroupId,
    records: &[AuditRow],
) -> rusqlite::Result<Result<usize, String>> {
    let (Some(first), Some(last)) = (records.first(), records.last()) else { return Ok(Ok(0)) };
    if let Err(reason) = check(records) {
        return Ok(Err(reason));
    }
    let gap: Option<i64> = transaction
        .prepare_cached("SELECT to_index FROM gaps WHERE grp = ?1 AND seq = ?2 AND hash = ?3")?
        .query_row(params![group.as_str(), signed(last.seq), last.hash], |row| row.get(0))
        .optional()?;
    let Some(to_index) = gap else { return Ok(Err(format!("audit record {} is not the one that is missing here", last.seq))) };
    progress::reopen(transaction, group.as_str(), first.index)?;
    records.iter().try_for_each(|record| deleted::note_export(transaction, &record.action, &record.data))?;
    // Existing records were verified when they were added; the chain proves that they are equal.
    let new = trail::insert(transaction, group, records)?;
    transaction.execute(
        "UPDATE gaps SET seq = ?3, hash = ?4 WHERE grp = ?1 AND to_index = ?2",
        params![group.as_str(), to_index, signed(first.seq.saturating_sub(1)), first.previous],
    )?;
    Ok(Ok(new))
}

/// Checks that every record matches its hash and names the hash of the one before.
pub fn check(records: &[AuditRow]) -> Result<(), String> {
    let mut before: Option<&AuditRow> = None;
    for record in records {
        if record.seq == 0 || before.is_some_and(|before| before.seq.checked_add(1) != Some(record.seq) || before.hash != record.previous) {
            return Err(format!("audit record {} does not follow the one before", record.seq));
        }
        let audit_record = AuditRecord {
            seq: record.seq,
            actor: record.actor.clone(),
            action: record.action.as_str().into(),
            subject: record.subject.as_str().into(),
            data: record.data.clone(),
            previous: record.previous.as_str().into(),
            hash: record.hash.as_str().into(),
        };
        // The hash of an erased record covers what it contained before.
        if erased_by(&record.data).is_none() && record_hash(&audit_record, record.at) != record.hash {
            return Err(format!("audit record {} does not match its hash", record.seq));
        }
        before = Some(record);
    }
    Ok(())
}

/// Returns a page of the history of `entries` for a gateway that lacks it; `None` if none of these entries is complete here.
///
/// The page is part of a chunk, a range of the oldest complete entries with about one page of lines. A chunk consists of its trace lines
/// in order, together with the instances that they belong to, followed by the instances that ended in it, because an instance may end
/// without a trace line. `after` is (index, ordinal) of the last line received, or (end of the chunk + 1, number of ended instances
/// received).
pub fn export_page(connection: &Connection, group: &GroupId, entries: (u64, u64), after: (u64, u32)) -> rusqlite::Result<Option<GapPage>> {
    let to = entries.1.min(crate::database::schema::last_index(connection, group)?);
    // What has expired here may still exist elsewhere, so it is not reported as complete.
    let from = entries.0.max(deleted::of_group(connection, group)?.instances.to + 1);
    if from > to {
        return Ok(None);
    }
    let Some((from, to)) = super::gap::first_complete_range(connection, group, from, to)? else { return Ok(None) };
    let to = chunk_end(connection, group, from, to)?;
    let mut page = GapPage { from, to, rows: Vec::new(), instances: Vec::new(), next: None };
    let mut budget = PageBudget { rows: PAGE_ROWS_MAX, len: PAGE_LEN_MAX };
    let received = if after.0 > to { after.1 } else { 0 };
    if after.0 <= to {
        append_trace_lines(connection, group, after, &mut page, &mut budget)?;
    }
    if page.next.is_none() {
        append_ended_instances(connection, group, received, &mut page, &mut budget)?;
    }
    Ok(Some(page))
}

/// The last entry of a chunk that starts at `from`: complete entries, at least one, whose lines fit into one page.
fn chunk_end(connection: &Connection, group: &GroupId, from: u64, to: u64) -> rusqlite::Result<u64> {
    let mut count = 0;
    let mut end = to;
    traces::each(connection, group.as_str(), from..=to, |row| {
        count += row.lines()?.len();
        if count > PAGE_ROWS_MAX {
            end = row.index.saturating_sub(1).max(from);
        }
        Ok(count <= PAGE_ROWS_MAX)
    })?;
    Ok(end)
}

/// The remaining capacity of a page.
struct PageBudget {
    rows: usize,
    len: usize,
}

impl PageBudget {
    fn is_full(&self) -> bool {
        self.rows == 0 || self.len == 0
    }
    fn consume(&mut self, len: usize) {
        self.rows = self.rows.saturating_sub(1);
        self.len = self.len.saturating_sub(len);
    }
}

fn append_trace_lines(
    connection: &Connection,
    group: &GroupId,
    after: (u64, u32),
    page: &mut GapPage,
    budget: &mut PageBudget,
) -> rusqlite::Result<()> {
    let mut known = BTreeSet::new();
    traces::each(connection, group.as_str(), page.from.max(after.0)..=page.to, |row| {
        for row in row.gap_rows()?.into_iter().filter(|row| (row.line.index, row.line.ordinal) > after) {
            if budget.is_full() {
                page.next = page.rows.last().map(|last: &GapRow| (last.line.index, last.line.ordinal));
                return Ok(false);
            }
            let mut len = row.line.data.to_json().len();
            if known.insert(row.instance.clone())
                && let Some(mut instance) = find_instance(connection, &row.instance)?
            {
                len += trim_large_values(&mut instance);
                page.instances.push(instance);
            }
            budget.consume(len);
            page.rows.push(row);
        }
        Ok(true)
    })
}

fn append_ended_instances(
    connection: &Connection,
    group: &GroupId,
    received: u32,
    page: &mut GapPage,
    budget: &mut PageBudget,
) -> rusqlite::Result<()> {
    let mut statement = connection.prepare_cached(&format!(
        "SELECT {} FROM instances WHERE grp = ?1 AND ended_index >= ?2 AND ended_index <= ?3 ORDER BY ended_index, id LIMIT -1 OFFSET ?4",
        INSTANCE_COLUMNS
    ))?;
    let mut found = statement.query(params![group.as_str(), signed(page.from), signed(page.to), received])?;
    let mut count = received;
    while let Some(row) = found.next()? {
        if budget.is_full() {
            page.next = Some((page.to.saturating_add(1), count));
            break;
        }
        let mut instance = instance_row(row)?;
        budget.consume(trim_large_values(&mut instance));
        count += 1;
        page.instances.push(instance);
    }
    Ok(())
}

/// Replaces values that are too large to be sent. Returns the size of the rest.
fn trim_large_values(instance: &mut InstanceRow) -> usize {
    let mut total = 0;
    let InstanceRow { input, output, problem, .. } = instance;
    for value in [Some(input), output.as_mut(), problem.as_mut()].into_iter().flatten() {
        let len = value.to_json().len();
        if len > VALUE_LEN_MAX {
            *value = Value::from("omitted: too large to be fetched from another gateway");
        }
        total += len.min(VALUE_LEN_MAX);
    }
    total
}

/// The first log entry under which a search finds a row of the page. An instance is found under its end.
pub fn first_entry(page: &GapPage) -> u64 {
    page.instances.iter().filter_map(|instance| instance.ended_index).fold(page.from, u64::min)
}

/// Imports a page. Existing rows are kept; existing instances are only completed.
pub fn import_rows(transaction: &Transaction<'_>, group: &GroupId, page: &GapPage) -> rusqlite::Result<usize> {
    progress::reopen(transaction, group.as_str(), first_entry(page))?;
    let new = traces::import(transaction, group.as_str(), &page.rows)?;
    for row in &page.instances {
        // An empty name means that only the end of the instance is known here.
        transaction
            .prepare_cached(
                "INSERT INTO instances (id, grp, namespace, name, version, business_key, status, started_at, started_by, input)
                 VALUES (?1, ?2, ?3, ?4, ?5, ?6, 'running', ?7, ?8, ?9)
                 ON CONFLICT (id) DO UPDATE SET namespace = ?3, name = ?4, version = ?5, business_key = ?6, started_at = ?7,
                 started_by = ?8, input = ?9 WHERE instances.name = ''",
            )?
            .execute(params![
                row.id.as_str(),
                group.as_str(),
                row.namespace,
                row.name,
                row.version,
                row.business_key,
                row.started_at.millis(),
                row.started_by.as_str(),
                row.input.to_json()
            ])?;
        let Some(ended_at) = row.ended_at.map(Timestamp::millis) else { continue };
        transaction
            .prepare_cached(
                "UPDATE instances SET status = ?2, ended_at = ?3, output = ?4, problem = ?5, ended_index = ?6, site = ?7
                 WHERE id = ?1 AND ended_at IS NULL",
            )?
            .execute(params![
                row.id.as_str(),
                row.status,
                ended_at,
                row.output.as_ref().map(Value::to_json),
                row.problem.as_ref().map(Value::to_json),
                row.ended_index.map(signed),
                row.site.as_ref().map(|site| site.as_str())
            ])?;
    }
    Ok(new)
}
