//! The one index of the audit trail: how many records of a block mention a [`Key`]. Queries skip the blocks without their keys, and count
//! without reading the others.
//!
//! Keys are random, so an index by key would rewrite a page for each of them at every commit. Instead, blocks form *spans* by their ids:
//! - `new_mentions` has the keys of each block of the newest span: 8 bytes for a key and its count, sorted.
//! - `mentions` gets a span once, in order, when the next one begins. A row is a span and a key, with 2 bytes for each block and its count.

mod keys;

pub use keys::{Key, names};

use crate::audit::trail::{Decoded, Head};
use rusqlite::{Connection, OptionalExtension, Transaction, params};
use std::collections::BTreeMap;

/// The blocks of a span, so that one byte names a block. They hold half a day of a large company.
const SPAN_LEN: i64 = if cfg!(test) { 4 } else { 256 };
const COUNT_BITS: u32 = 16;

type Counts = BTreeMap<Key, i32>;

/// What a transaction adds to the counts of each block.
#[derive(Default)]
#[must_use = "call `store` before the commit"]
pub struct Changes(BTreeMap<i64, Counts>);

impl Changes {
    pub fn add<'a>(&mut self, block: i64, records: impl Iterator<Item = Decoded<'a>>) {
        self.count(block, records, 1);
    }

    pub fn remove<'a>(&mut self, block: i64, records: impl Iterator<Item = Decoded<'a>>) {
        self.count(block, records, -1);
    }

    fn count<'a>(&mut self, block: i64, records: impl Iterator<Item = Decoded<'a>>, change: i32) {
        let counts = self.0.entry(block).or_default();
        for key in records.flat_map(|record| keys::of(&record)) {
            *counts.entry(key).or_default() += change;
        }
    }

    pub fn store(self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        let newest_id = "SELECT ifnull(max(seq), 0) FROM sqlite_sequence WHERE name = 'blocks'";
        let newest: i64 = transaction.prepare_cached(newest_id)?.query_row([], |row| row.get(0))?;
        let first_new = newest - newest % SPAN_LEN;
        let mut indexed = take_new_before(transaction, first_new)?;
        for (block, counts) in self.0 {
            if block >= first_new {
                change_new(transaction, block, counts)?;
            } else {
                indexed.extend(counts.into_iter().filter(|(_, change)| *change != 0).map(|(key, change)| Change::new(block, key, change)));
            }
        }
        indexed.sort_unstable_by_key(|change| change.row);
        indexed.chunk_by(|one, other| one.row == other.row).try_for_each(|changes| change_row(transaction, changes))
    }
}

/// A change of a count in `mentions`.
struct Change {
    row: i64,
    slot: u8,
    by: i32,
}

impl Change {
    fn new(block: i64, key: Key, by: i32) -> Self {
        Self { row: row_id(block / SPAN_LEN, key), slot: (block % SPAN_LEN) as u8, by }
    }
}

fn row_id(span: i64, key: Key) -> i64 {
    (span << Key::BITS) | key.0 as i64
}

fn read_new(bytes: &[u8; 8]) -> (Key, i32) {
    let number = u64::from_be_bytes(*bytes);
    (Key(number >> COUNT_BITS), i32::from(number as u16))
}

/// Removes the blocks of complete spans from `new_mentions`.
fn take_new_before(transaction: &Transaction<'_>, first_new: i64) -> rusqlite::Result<Vec<Change>> {
    let mut changes = Vec::new();
    let mut statement = transaction.prepare_cached("DELETE FROM new_mentions WHERE block < ?1 RETURNING block, keys")?;
    let mut rows = statement.query([first_new])?;
    while let Some(row) = rows.next()? {
        let block = row.get(0)?;
        let counts = row.get_ref(1)?.as_blob()?.as_chunks().0.iter().map(read_new);
        changes.extend(counts.map(|(key, count)| Change::new(block, key, count)));
    }
    Ok(changes)
}

fn change_new(transaction: &Transaction<'_>, block: i64, mut counts: Counts) -> rusqlite::Result<()> {
    let stored: Option<Vec<u8>> =
        transaction.prepare_cached("SELECT keys FROM new_mentions WHERE block = ?1")?.query_row([block], |row| row.get(0)).optional()?;
    for (key, count) in stored.unwrap_or_default().as_chunks().0.iter().map(read_new) {
        *counts.entry(key).or_default() += count;
    }
    let mentioned = counts.into_iter().filter(|(_, count)| *count > 0);
    let bytes: Vec<u8> = mentioned.flat_map(|(key, count)| ((key.0 << COUNT_BITS) | count as u64).to_be_bytes()).collect();
    if bytes.is_empty() {
        return transaction.prepare_cached("DELETE FROM new_mentions WHERE block = ?1")?.execute([block]).map(drop);
    }
    let upsert = "INSERT INTO new_mentions VALUES (?1, ?2) ON CONFLICT (block) DO UPDATE SET keys = ?2";
    transaction.prepare_cached(upsert)?.execute(params![block, bytes]).map(drop)
}

/// The slots of the blocks in a row of `mentions`, with their counts. A count is stored less one, so that 256 fits into a byte.
fn read_row(connection: &Connection, id: i64) -> rusqlite::Result<BTreeMap<u8, i32>> {
    let read = |row: &rusqlite::Row<'_>| {
        Ok(row.get_ref(0)?.as_blob()?.as_chunks().0.iter().map(|[slot, count]: &[u8; 2]| (*slot, i32::from(*count) + 1)).collect())
    };
    Ok(connection.prepare_cached("SELECT blocks FROM mentions WHERE id = ?1")?.query_row([id], read).optional()?.unwrap_or_default())
}

/// All `changes` are those of one row.
fn change_row(transaction: &Transaction<'_>, changes: &[Change]) -> rusqlite::Result<()> {
    let id = changes[0].row;
    let mut counts = read_row(transaction, id)?;
    for change in changes {
        *counts.entry(change.slot).or_default() += change.by;
    }
    let bytes: Vec<u8> = counts.into_iter().filter(|(_, count)| *count > 0).flat_map(|(slot, count)| [slot, (count - 1) as u8]).collect();
    if bytes.is_empty() {
        return transaction.prepare_cached("DELETE FROM mentions WHERE id = ?1")?.execute([id]).map(drop);
    }
    let upsert = "INSERT INTO mentions VALUES (?1, ?2) ON CONFLICT (id) DO UPDATE SET blocks = ?2";
    transaction.prepare_cached(upsert)?.execute(params![id, bytes]).map(drop)
}

/// Counts the mentions of some keys, block by block. It reads the index once for the blocks of a span that follow each other.
pub struct Lookup<'a> {
    connection: &'a Connection,
    keys: Vec<Key>,
    span: Option<i64>,
    /// By slot.
    counts: Vec<u64>,
}

impl<'a> Lookup<'a> {
    pub fn new(connection: &'a Connection, keys: impl IntoIterator<Item = Key>) -> Self {
        let mut keys = Vec::from_iter(keys);
        keys.sort_unstable();
        keys.dedup();
        Self { connection, keys, span: None, counts: Vec::new() }
    }

    /// The sum for all keys. `None` if the index does not know it.
    pub fn count(&mut self, head: &Head) -> rusqlite::Result<Option<u64>> {
        let Some(id) = head.id else { return Ok(None) };
        if self.keys.last() == Some(&Key::UNKNOWN) {
            return Ok(None);
        }
        if self.span != Some(id / SPAN_LEN) {
            self.counts = self.read_span(id / SPAN_LEN)?;
            self.span = Some(id / SPAN_LEN);
        }
        Ok(self.counts.get((id % SPAN_LEN) as usize).copied())
    }

    pub fn can_have(&mut self, head: &Head) -> rusqlite::Result<bool> {
        Ok(self.count(head)? != Some(0))
    }

    fn read_span(&self, span: i64) -> rusqlite::Result<Vec<u64>> {
        let mut counts = vec![0; usize::from(u8::MAX) + 1];
        for key in &self.keys {
            for (slot, count) in read_row(self.connection, row_id(span, *key))? {
                counts[usize::from(slot)] += count as u64;
            }
        }
        let mut statement = self.connection.prepare_cached("SELECT block, keys FROM new_mentions WHERE block >= ?1 AND block < ?2")?;
        let mut rows = statement.query([span * SPAN_LEN, (span + 1) * SPAN_LEN])?;
        while let Some(row) = rows.next()? {
            let slot = usize::from((row.get::<_, i64>(0)? % SPAN_LEN) as u8);
            let entries: &[[u8; 8]] = row.get_ref(1)?.as_blob()?.as_chunks().0;
            let positions = self.keys.iter().filter_map(|key| entries.binary_search_by_key(key, |entry| read_new(entry).0).ok());
            counts[slot] += positions.map(|position| read_new(&entries[position]).1 as u64).sum::<u64>();
        }
        Ok(counts)
    }
}
