//! The trace lines of all instances, in deflated blocks in the order of each group's log.
//!
//! Blocks never overlap, and never split a log entry. Each lists short hashes of its instances, so the trace of one is found between its start
//! and its end without an index by instance, whose random keys would cost a page for each line that is written.

mod block;
mod old_rows;
mod read;
mod row;

pub use block::parse as parse_block;
pub use read::{each, groups, oldest, page_of_instance};
pub use row::{Row, rows_of};

use crate::database::deflate::unless_damaged;
use crate::pruning::deleted::Position;
use crate::queries::rows::GapRow;
use crate::writing::recent::Entry;
use row::rows_of_lines;
use rusqlite::Transaction;
use spalla_shared::time::Timestamp;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// Large lines share their values with the state until they are written. After this many bytes of their JSON, a commit deflates what it has.
const ENCODED_LEN_MAX: usize = 2 * 1024 * 1024;

/// Writes the lines of the entries of one commit.
pub fn write(transaction: &Transaction<'_>, entries: &[&Entry]) -> rusqlite::Result<()> {
    let groups: BTreeSet<&str> = entries.iter().map(|entry| entry.group.as_str()).collect();
    for group in groups {
        let add_all = |rows: &[Cow<Row>]| add(transaction, group, &rows.iter().map(Cow::as_ref).collect::<Vec<_>>());
        let mut rows = Vec::new();
        let mut encoded_len = 0;
        for entry in entries.iter().filter(|entry| entry.group.as_str() == group) {
            rows.extend(entry.trace_rows.iter().map(Cow::Borrowed));
            for large in rows_of(&entry.records) {
                encoded_len += large.json.len();
                rows.push(Cow::Owned(large));
            }
            if encoded_len > ENCODED_LEN_MAX {
                add_all(&std::mem::take(&mut rows))?;
                encoded_len = 0;
            }
        }
        add_all(&rows)?;
    }
    Ok(())
}

/// Adds rows that are in the order of the log, anywhere in it. Returns the number of lines that existed already, and are kept as they are.
fn add(transaction: &Transaction<'_>, group: &str, mut rows: &[&Row]) -> rusqlite::Result<usize> {
    let mut known_lines = 0;
    while let Some(first) = rows.first() {
        let (extended, end) = match block::first_from(transaction, group, first.index)? {
            Some(around) if around.first_index <= first.index => (Some(around), around.last_index + 1),
            next => {
                let before = block::last_before(transaction, group, first.index)?.filter(|before| !before.is_full);
                (before, next.map_or(u64::MAX, |next| next.first_index))
            }
        };
        let (new, rest) = rows.split_at(rows.partition_point(|row| row.index < end).max(1));
        let mut stored = Vec::new();
        if let Some(head) = extended {
            let readable = unless_damaged(block::read(transaction, group, head.id))?;
            // A damaged block stays, so that its readers get an error, unless the new rows belong in its place.
            if readable.is_some() || head.last_index >= first.index {
                block::delete(transaction, head.id)?;
            }
            stored = readable.unwrap_or_default();
        }
        known_lines += insert_merged(transaction, group, &stored, new)?;
        rows = rest;
    }
    Ok(known_lines)
}

/// Returns the number of lines that both have.
fn insert_merged(transaction: &Transaction<'_>, group: &str, stored: &[Row], new: &[&Row]) -> rusqlite::Result<usize> {
    let mut rows: Vec<&Row> = stored.iter().chain(new.iter().copied()).collect();
    let shares_an_entry = new.iter().any(|row| stored.binary_search_by_key(&row.index, |known| known.index).is_ok());
    if !shares_an_entry {
        rows.sort_by_key(|row| row.position());
        return block::insert(transaction, group, &rows).map(|()| 0);
    }
    let mut lines = Vec::new();
    for row in rows {
        lines.extend(row.gap_rows()?);
    }
    let merged = in_log_order(&lines);
    block::insert(transaction, group, &rows_of_lines(&merged).iter().collect::<Vec<_>>())?;
    Ok(lines.len() - merged.len())
}

/// Of lines with the same position, the first one stays.
fn in_log_order(lines: &[GapRow]) -> Vec<&GapRow> {
    let mut ordered: Vec<&GapRow> = lines.iter().collect();
    ordered.sort_by_key(|row| (row.line.index, row.line.ordinal));
    ordered.dedup_by_key(|row| (row.line.index, row.line.ordinal));
    ordered
}

/// Adds lines from another gateway, in any order. Returns the number of new ones.
pub fn import(transaction: &Transaction<'_>, group: &str, lines: &[GapRow]) -> rusqlite::Result<usize> {
    let lines = in_log_order(lines);
    let known = add(transaction, group, &rows_of_lines(&lines).iter().collect::<Vec<_>>())?;
    Ok(lines.len() - known)
}

/// Gives these lines their new `data`. Returns the number of those that exist.
pub fn replace(transaction: &Transaction<'_>, group: &str, lines: &[GapRow]) -> rusqlite::Result<usize> {
    let mut changes: BTreeMap<u64, Vec<&GapRow>> = BTreeMap::new();
    for row in lines {
        changes.entry(row.line.index).or_default().push(row);
    }
    for index in changes.keys() {
        convert_entries(transaction, group, *index..=*index)?;
    }
    let mut replaced = 0;
    let mut from = 0;
    while let Some((index, _)) = changes.range(from..).next()
        && let Some(head) = block::first_from(transaction, group, *index)?
    {
        let mut rows = block::read(transaction, group, head.id)?;
        for row in &mut rows {
            let Some(changed) = changes.get(&row.index) else { continue };
            let mut lines = row.gap_rows()?;
            for known in &mut lines {
                if let Some(new) = changed.iter().find(|new| new.line.ordinal == known.line.ordinal) {
                    known.line.data = new.line.data.clone();
                    replaced += 1;
                }
            }
            if let Some(new) = rows_of_lines(&lines.iter().collect::<Vec<_>>()).pop() {
                *row = new;
            }
        }
        block::delete(transaction, head.id)?;
        block::insert(transaction, group, &rows.iter().collect::<Vec<_>>())?;
        from = head.last_index + 1;
    }
    Ok(replaced)
}

/// Moves the rows of an earlier format that these log entries have into blocks.
pub fn convert_entries(transaction: &Transaction<'_>, group: &str, entries: RangeInclusive<u64>) -> rusqlite::Result<()> {
    let rows = old_rows::first(transaction, group, entries, |_, _| true)?;
    // The old rows go first, so that the blocks can use their pages.
    old_rows::delete(transaction, group, &rows)?;
    add(transaction, group, &rows.iter().collect::<Vec<_>>()).map(drop)
}

/// Deletes the oldest rows that were written before `until`: about `rows_max`, but at least a block, because a part of one frees no space.
/// Returns their number and the last one.
pub fn delete_oldest(
    transaction: &Transaction<'_>,
    group: &str,
    until: Timestamp,
    rows_max: usize,
) -> rusqlite::Result<Option<(usize, Position)>> {
    let first_block = block::first_from(transaction, group, 0)?.map_or(u64::MAX, |head| head.first_index);
    let old = old_rows::first(transaction, group, 0..=first_block, |row, count| row.at < until && count < rows_max)?;
    old_rows::delete(transaction, group, &old)?;
    let position = |row: &Row| Position { to: row.index, at: row.at };
    let mut count = old.len();
    let mut last = old.last().map(position);
    let first_old_row = old_rows::first(transaction, group, 0..=u64::MAX, |_, count| count == 0)?.first().map_or(u64::MAX, |row| row.index);
    while count < rows_max
        && let Some(head) = block::first_from(transaction, group, 0)?
        && head.first_at < until
        && head.first_index < first_old_row
    {
        let rows = unless_damaged(block::read(transaction, group, head.id))?.unwrap_or_default();
        let (expired, kept) = rows.split_at(rows.iter().take_while(|row| row.at < until && row.index < first_old_row).count());
        block::delete(transaction, head.id)?;
        block::insert(transaction, group, &kept.iter().collect::<Vec<_>>())?;
        count += expired.len().max(1);
        last = Some(expired.last().map_or(Position { to: head.last_index, at: head.first_at }, position));
    }
    Ok(last.map(|last| (count, last)))
}

#[cfg(test)]
mod tests;
