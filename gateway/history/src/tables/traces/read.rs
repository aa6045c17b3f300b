//! Reads trace lines by log entry or by instance, from blocks and from the rows of earlier formats alike.

use super::row::Row;
use super::{block, old_rows, rows_of};
use crate::database::schema::{signed, unsigned};
use crate::queries::query::page;
use crate::queries::rows::{Page, TaskRow};
use crate::writing::recent::View;
use rusqlite::{Connection, OptionalExtension, params};
use spalla_engine::record::RecordBody;
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// Passes the rows of `entries` to `visit` in the order of the log, until it returns false.
pub fn each(
    connection: &Connection,
    group: &str,
    entries: RangeInclusive<u64>,
    mut visit: impl FnMut(Row) -> rusqlite::Result<bool>,
) -> rusqlite::Result<()> {
    let mut statement = old_rows::in_entries(connection)?;
    let mut old = old_rows::query(&mut statement, group, &entries)?;
    let mut next_old = old.next().transpose()?;
    let mut in_block = Vec::new().into_iter().peekable();
    let mut unread_from = Some(*entries.start());
    loop {
        while in_block.peek().is_none()
            && let Some(from) = unread_from.take()
            && let Some(head) = block::first_from(connection, group, from)?.filter(|head| head.first_index <= *entries.end())
        {
            let mut rows = block::read(connection, group, head.id)?;
            rows.retain(|row| entries.contains(&row.index));
            in_block = rows.into_iter().peekable();
            unread_from = Some(head.last_index + 1);
        }
        let row = match in_block.next_if(|row: &Row| next_old.as_ref().is_none_or(|old| row.position() <= old.position())) {
            Some(row) => Some(row),
            None => std::mem::replace(&mut next_old, old.next().transpose()?),
        };
        let Some(row) = row else { return Ok(()) };
        if !visit(row)? {
            return Ok(());
        }
    }
}

/// The groups that have trace lines.
pub fn groups(connection: &Connection) -> rusqlite::Result<Vec<String>> {
    const NEXT: &str =
        "SELECT min(name) FROM (SELECT min(grp) AS name FROM traces WHERE grp > ?1 UNION ALL SELECT min(grp) FROM tasks WHERE grp > ?1)";
    let mut groups: Vec<String> = Vec::new();
    while let Some(next) = connection.prepare_cached(NEXT)?.query_row([groups.last().map_or("", String::as_str)], |row| row.get(0))? {
        groups.push(next);
    }
    Ok(groups)
}

/// The time of the first line of a group.
pub fn oldest(connection: &Connection, group: &str) -> rusqlite::Result<Option<Timestamp>> {
    let in_block = block::first_from(connection, group, 0)?.map(|head| (head.first_index, head.first_at));
    let old = old_rows::first(connection, group, 0..=u64::MAX, |_, count| count == 0)?.first().map(|row| (row.index, row.at));
    Ok(in_block.into_iter().chain(old).min().map(|(_, at)| at))
}

/// The trace of an instance, oldest first, after `after` = (index, ordinal).
pub fn page_of_instance(view: &View, id: &InstanceId, after: (u64, u32), limit: u32) -> rusqlite::Result<Page<TaskRow, (u64, u32)>> {
    let mut found = FoundLines { id, after, limit: limit as usize, lines: BTreeMap::new() };
    let mut statement = old_rows::of_instance(view)?;
    for row in statement.query_map(params![id.as_str(), signed(after.0)], old_rows::read)? {
        if !found.add(&row?)? {
            break;
        }
    }
    for (group, entries) in places(view, id)? {
        // This reads only the index. A hash can also match by chance, which costs one more block.
        let mut statement = view.prepare_cached(
            "SELECT rowid, first_index, instr(instances, ?3) > 0 FROM traces WHERE grp = ?1 AND last_index >= ?2 ORDER BY last_index",
        )?;
        let mut heads = statement.query(params![group, signed(after.0.max(*entries.start())), block::instance_hash(id, &group)])?;
        while let Some(head) = heads.next()? {
            let first_index = unsigned(head.get(1)?);
            if first_index > *entries.end() || !found.needs(first_index) {
                break;
            }
            if head.get(2)? {
                block::read(view, &group, head.get(0)?)?.iter().try_for_each(|row| found.add(row).map(drop))?;
            }
        }
    }
    for entry in &view.recent {
        let has_large_lines = entry.records.iter().any(|record| matches!(&record.body, RecordBody::Task(task) if task.instance == *id));
        let large = if has_large_lines { rows_of(&entry.records) } else { Vec::new() };
        entry.trace_rows.iter().chain(&large).try_for_each(|row| found.add(row).map(drop))?;
    }
    Ok(page(found.lines.into_values().collect(), limit, |line| (line.index, line.ordinal)))
}

/// The groups and log entries in whose blocks an instance can have lines. After a gap, its start or the whole instance can be unknown.
fn places(view: &View, id: &InstanceId) -> rusqlite::Result<Vec<(String, RangeInclusive<u64>)>> {
    let mut statement = view.prepare_cached("SELECT grp, ifnull(started_index, 0), ended_index FROM instances WHERE id = ?1")?;
    let place =
        |row: &rusqlite::Row<'_>| Ok((row.get(0)?, unsigned(row.get(1)?)..=row.get::<_, Option<i64>>(2)?.map_or(u64::MAX, unsigned)));
    if let Some(place) = statement.query_row([id.as_str()], place).optional()? {
        return Ok(vec![place]);
    }
    if crate::tables::instances::has_just_started(view, id) {
        return Ok(Vec::new());
    }
    Ok(groups(view)?.into_iter().map(|group| (group, 0..=u64::MAX)).collect())
}

/// The first lines of an instance after a cursor: one more than the limit, which shows that there is a next page.
struct FoundLines<'a> {
    id: &'a InstanceId,
    after: (u64, u32),
    limit: usize,
    lines: BTreeMap<(u64, u32), TaskRow>,
}

impl FoundLines<'_> {
    fn needs(&self, index: u64) -> bool {
        self.lines.len() <= self.limit || self.lines.last_key_value().is_some_and(|((last, _), _)| index <= *last)
    }

    /// Returns whether later rows are needed.
    fn add(&mut self, row: &Row) -> rusqlite::Result<bool> {
        if row.instance == *self.id && row.index >= self.after.0 && self.needs(row.index) {
            let lines = row.lines()?.into_iter().map(|line| ((line.index, line.ordinal), line));
            self.lines.extend(lines.filter(|(position, _)| *position > self.after));
            while self.lines.len() > self.limit + 1 {
                self.lines.pop_last();
            }
        }
        Ok(self.needs(row.index))
    }
}
