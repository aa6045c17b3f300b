//! One row of the table `traces`: the trace lines of consecutive log entries of a group, deflated.
//!
//! The text has a line for each [`Row`]: its index, ordinal, time, instance and JSON, separated by tabs. The id of an instance is stored
//! without the suffix of an archived group, so that archiving only renames the group.

use super::row::{Row, damaged};
use crate::database::archive::ARCHIVE_MARKER;
use crate::database::deflate::{deflate, inflate};
use crate::database::schema::{signed, unsigned};
use rusqlite::{Connection, OptionalExtension, Transaction, params};
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::fmt::Write;

/// Bytes of text after which a block ends with its log entry. Each commit writes the newest block again, and larger ones compress little
/// better.
const FULL_LEN: usize = if cfg!(test) { 4 * 1024 } else { 128 * 1024 };

/// A block without its lines.
#[derive(Clone, Copy)]
pub struct Head {
    pub id: i64,
    pub first_index: u64,
    pub last_index: u64,
    pub first_at: Timestamp,
    pub is_full: bool,
}

/// The first block that has entry `index` or later ones.
pub fn first_from(connection: &Connection, group: &str, index: u64) -> rusqlite::Result<Option<Head>> {
    find(connection, "last_index >= ?2 ORDER BY last_index", group, index)
}

/// The last block that ends before entry `index`.
pub fn last_before(connection: &Connection, group: &str, index: u64) -> rusqlite::Result<Option<Head>> {
    find(connection, "last_index < ?2 ORDER BY last_index DESC", group, index)
}

fn find(connection: &Connection, condition: &str, group: &str, index: u64) -> rusqlite::Result<Option<Head>> {
    let query = format!("SELECT rowid, first_index, last_index, first_at, is_full FROM traces WHERE grp = ?1 AND {condition} LIMIT 1");
    let head = |row: &rusqlite::Row<'_>| {
        Ok(Head {
            id: row.get(0)?,
            first_index: unsigned(row.get(1)?),
            last_index: unsigned(row.get(2)?),
            first_at: Timestamp(row.get(3)?),
            is_full: row.get(4)?,
        })
    };
    connection.prepare_cached(&query)?.query_row(params![group, signed(index)], head).optional()
}

pub fn read(connection: &Connection, group: &str, id: i64) -> rusqlite::Result<Vec<Row>> {
    let mut statement = connection.prepare_cached("SELECT lines FROM traces WHERE rowid = ?1")?;
    let text = statement.query_row([id], |row| inflate(row.get_ref(0)?.as_blob()?))?;
    parse(&text, group)
}

pub fn parse(text: &str, group: &str) -> rusqlite::Result<Vec<Row>> {
    let suffix = archive_suffix(group);
    let row = |line: &str| {
        let mut fields = line.splitn(5, '\t');
        Some(Row {
            index: fields.next()?.parse().ok()?,
            ordinal: fields.next()?.parse().ok()?,
            at: Timestamp(fields.next()?.parse().ok()?),
            instance: InstanceId::new(serde_json::from_str::<String>(fields.next()?).ok()? + suffix),
            json: fields.next()?.to_owned(),
        })
    };
    text.lines().map(|line| row(line).ok_or_else(damaged)).collect()
}

pub fn delete(transaction: &Transaction<'_>, id: i64) -> rusqlite::Result<()> {
    transaction.prepare_cached("DELETE FROM traces WHERE rowid = ?1")?.execute([id]).map(drop)
}

/// Writes rows that are in the order of the log as new blocks. No block may have entries between them.
pub fn insert(transaction: &Transaction<'_>, group: &str, rows: &[&Row]) -> rusqlite::Result<()> {
    let mut text = String::new();
    let mut hashes = BTreeSet::new();
    let mut first = None;
    for (position, row) in rows.iter().enumerate() {
        let Row { index, ordinal, at, instance, json } = row;
        // Writing to a string cannot fail.
        let _ = writeln!(text, "{index}\t{ordinal}\t{}\t{}\t{json}", at.millis(), serde_json::Value::from(stored_id(instance, group)));
        hashes.insert(instance_hash(instance, group));
        let start = *first.get_or_insert(row);
        let is_full = text.len() >= FULL_LEN;
        if rows.get(position + 1).is_none_or(|next| is_full && next.index != *index) {
            let instances: Vec<u8> = std::mem::take(&mut hashes).into_iter().flatten().collect();
            let values = params![group, signed(start.index), signed(*index), start.at.millis(), is_full, instances, deflate(&text)];
            transaction.prepare_cached("INSERT INTO traces VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)")?.execute(values)?;
            text.clear();
            first = None;
        }
    }
    Ok(())
}

/// The column `instances` has this for each instance with lines in the block.
pub fn instance_hash(instance: &InstanceId, group: &str) -> [u8; 4] {
    let mut hash = flate2::Crc::new();
    hash.update(stored_id(instance, group).as_bytes());
    hash.sum().to_be_bytes()
}

fn stored_id<'i>(instance: &'i InstanceId, group: &str) -> &'i str {
    instance.as_str().strip_suffix(archive_suffix(group)).unwrap_or(instance.as_str())
}

fn archive_suffix(group: &str) -> &str {
    group.find(ARCHIVE_MARKER).map_or("", |start| &group[start..])
}
