//! Readings that monitors keep for years, in a SQLite file of their own. They are not derived from the log, so gateways copy them.
//!
//! ```text
//! each minute: append -> tail: one row for all series of a building
//! each day:    seal   -> chunks: one for each series -> days: a manifest with their hashes, whose own hash goes into the audit trail
//! ```
//! A *recording* is what one gateway has recorded for one building. Recordings never mix, so a sealed day has the same hash in every copy.
//! A query lays them over each other, because a device can move between gateways. All methods block.

mod chunk;
mod copy;
mod course;

pub(crate) use chunk::decode_minute;
pub use chunk::{Chunk, MINUTES_PER_DAY, to_thousandths};
pub use copy::{ChunkPage, StoredChunk, TailRow};
pub use course::{Course, DayProof, Slice};

use parking_lot::Mutex;
use rusqlite::{Connection, OptionalExtension, params};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_shared::id::{NodeId, SiteId};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// Name of the file in the data folder.
pub const READINGS_FILE_NAME: &str = "readings.db";
const FORMAT: i64 = 1;
/// Of a series whose monitor this gateway does not know yet: the longest that a monitor can ask for.
const KEPT_DAYS_UNKNOWN: u32 = 3_660;
/// The recording of another gateway is sealed here only after this many days, because that gateway may have more of it.
const FOREIGN_SEAL_DELAY_DAYS: i64 = 2;

const TABLES: &str = "
    CREATE TABLE series (id INTEGER PRIMARY KEY, site TEXT NOT NULL, name TEXT NOT NULL UNIQUE, kept_days INTEGER);
    CREATE TABLE tail (site TEXT NOT NULL, gateway INTEGER NOT NULL, minute INTEGER NOT NULL, data BLOB NOT NULL);
    CREATE UNIQUE INDEX tail_by_minute ON tail (site, gateway, minute);
    CREATE TABLE chunks (series INTEGER NOT NULL, day INTEGER NOT NULL, gateway INTEGER NOT NULL, kept_days INTEGER NOT NULL, data BLOB NOT NULL);
    CREATE UNIQUE INDEX chunks_by_series ON chunks (series, day, gateway);
    CREATE TABLE days (site TEXT NOT NULL, day INTEGER NOT NULL, gateway INTEGER NOT NULL, readings INTEGER NOT NULL, hash TEXT NOT NULL,
                       is_audited INTEGER NOT NULL, manifest BLOB NOT NULL);
    CREATE UNIQUE INDEX days_by_site ON days (site, day, gateway);";

#[derive(Debug, thiserror::Error)]
#[error("kept readings in {}: {error}", path.display())]
pub struct ReadingsError {
    path: PathBuf,
    error: rusqlite::Error,
}

/// One day of one recording.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedDay {
    pub site: SiteId,
    /// Days since 1970, in UTC.
    pub day: i64,
    pub gateway: NodeId,
    pub readings: u32,
    /// SHA-256 of its manifest.
    pub hash: String,
    /// The audit trail has the hash.
    pub is_audited: bool,
}

/// The hash of each chunk of a sealed day, by series.
type Manifest = BTreeMap<String, String>;

/// A cheap handle. The file is created when it is first used, and a damaged one never keeps a gateway from starting.
#[derive(Clone)]
pub struct Readings {
    path: Arc<PathBuf>,
    connection: Arc<Mutex<Option<Connection>>>,
}

impl Readings {
    pub fn in_folder(folder: &Path) -> Self {
        Self { path: Arc::new(folder.join(READINGS_FILE_NAME)), connection: Arc::default() }
    }

    /// Bytes; `None` if nothing was ever kept.
    pub fn size(&self) -> Option<u64> {
        let size = |path: &Path| std::fs::metadata(path).ok().map(|file| file.len());
        Some(size(&self.path)? + size(&self.path.with_extension("db-wal")).unwrap_or(0))
    }

    /// Sets for how many days each series is kept. A chunk is kept for the longer of that and the time that applied when it was sealed.
    pub fn set_retention(&self, site: &SiteId, kept_days: &BTreeMap<String, u32>) -> Result<(), ReadingsError> {
        self.write(|file| {
            let mut update = file.prepare_cached("UPDATE series SET kept_days = ?2 WHERE id = ?1 AND kept_days IS NOT ?2")?;
            kept_days.iter().try_for_each(|(name, days)| update.execute(params![series_id(file, site, name)?, days]).map(drop))
        })
    }

    /// Adds minutes to the tail of a building. A minute that a recording has already stays as it is.
    pub fn append(&self, site: &SiteId, rows: &[TailRow]) -> Result<(), ReadingsError> {
        self.write(|file| {
            let mut insert = file.prepare_cached("INSERT OR IGNORE INTO tail VALUES (?1, ?2, ?3, ?4)")?;
            let mut ids = BTreeMap::new();
            for row in rows {
                let mut values = Vec::with_capacity(row.values.len());
                for (name, value) in &row.values {
                    let id = ids.get(name).copied().map_or_else(|| series_id(file, site, name), Ok)?;
                    ids.insert(name, id);
                    values.push((id, *value));
                }
                insert.execute(params![site.as_str(), row.gateway.0 as i64, row.minute, chunk::encode_minute(&values)])?;
            }
            Ok(())
        })
    }

    /// Seals the days of the tail that have ended. `own`: this gateway.
    pub fn seal(&self, own: NodeId, today: i64) -> Result<(), ReadingsError> {
        let open: Vec<(String, i64, i64)> = self.read(|file| {
            let mut select = file.prepare_cached("SELECT DISTINCT site, gateway, minute / ?1 FROM tail WHERE minute < ?1 * ?2")?;
            select.query_map([MINUTES_PER_DAY, today], |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)))?.collect()
        })?;
        for (site, gateway, day) in open {
            if gateway == own.0 as i64 || day + FOREIGN_SEAL_DELAY_DAYS < today {
                self.write(|file| seal_day(file, &site, gateway, day))?;
            }
        }
        Ok(())
    }

    /// Oldest first.
    pub fn sealed_days(&self, site: &SiteId) -> Result<Vec<SealedDay>, ReadingsError> {
        self.read(|file| {
            let mut select =
                file.prepare_cached("SELECT day, gateway, readings, hash, is_audited FROM days WHERE site = ?1 ORDER BY 1, 2")?;
            let days = select.query_map([site.as_str()], |row| {
                let gateway = NodeId(row.get::<_, i64>(1)? as u64);
                Ok(SealedDay {
                    site: site.clone(),
                    day: row.get(0)?,
                    gateway,
                    readings: row.get(2)?,
                    hash: row.get(3)?,
                    is_audited: row.get(4)?,
                })
            })?;
            days.collect()
        })
    }

    pub fn mark_audited(&self, day: &SealedDay) -> Result<(), ReadingsError> {
        let update = "UPDATE days SET is_audited = 1 WHERE site = ?1 AND day = ?2 AND gateway = ?3 AND hash = ?4";
        self.write(|file| file.execute(update, params![day.site.as_str(), day.day, day.gateway.0 as i64, day.hash]).map(drop))
    }

    /// Deletes what has expired, also of monitors that no longer exist.
    pub fn prune(&self, today: i64) -> Result<(), ReadingsError> {
        self.write(|file| {
            let mut select = file.prepare("SELECT id, coalesce(kept_days, 0) FROM series")?;
            let series: Vec<(i64, i64)> = select.query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?.collect::<Result<_, _>>()?;
            let mut delete = file.prepare("DELETE FROM chunks WHERE series = ?1 AND day < ?3 - ?2 AND day < ?3 - kept_days")?;
            series.iter().try_for_each(|(id, kept_days)| delete.execute([*id, *kept_days, today]).map(drop))?;
            let has_chunk = "SELECT 1 FROM series CROSS JOIN chunks ON chunks.series = series.id
                             WHERE series.site = days.site AND chunks.day = days.day AND chunks.gateway = days.gateway";
            file.execute(&format!("DELETE FROM days WHERE NOT EXISTS ({has_chunk})"), []).map(drop)
        })
    }

    /// Writes a consistent copy to a new file, while recording goes on.
    pub fn copy_to(&self, path: &Path) -> Result<(), ReadingsError> {
        let copied = open(&self.path).and_then(|file| file.execute("VACUUM INTO ?1", [path.to_string_lossy()]));
        copied.map(drop).map_err(|error| ReadingsError { path: path.to_owned(), error })
    }

    fn read<T>(&self, work: impl FnOnce(&Connection) -> rusqlite::Result<T>) -> Result<T, ReadingsError> {
        let mut connection = self.connection.lock();
        let result = match &mut *connection {
            Some(file) => work(file),
            closed => open(&self.path).and_then(|file| work(closed.insert(file))),
        };
        result.map_err(|error| ReadingsError { path: self.path.to_path_buf(), error })
    }

    fn write(&self, work: impl FnOnce(&Connection) -> rusqlite::Result<()>) -> Result<(), ReadingsError> {
        self.read(|file| {
            let transaction = file.unchecked_transaction()?;
            work(&transaction)?;
            transaction.commit()
        })
    }
}

/// `2027-01-05` for a day since 1970.
pub fn day_text(day: i64) -> String {
    spalla_shared::time::Timestamp(day * MINUTES_PER_DAY * 60_000).to_rfc3339().chars().take("2027-01-05".len()).collect()
}

fn open(path: &Path) -> rusqlite::Result<Connection> {
    let file = Connection::open(path)?;
    file.busy_timeout(Duration::from_secs(5))?;
    // FULL: no log could replay what a power cut destroys.
    file.execute_batch("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA journal_size_limit = 4194304;")?;
    match file.pragma_query_value(None, "user_version", |row| row.get(0))? {
        0 => file.execute_batch(&format!("BEGIN IMMEDIATE; {TABLES} PRAGMA user_version = {FORMAT}; COMMIT;"))?,
        FORMAT => {}
        found => {
            return Err(crate::database::deflate::damaged(format!("the file has format {found}, but this build supports format {FORMAT}")));
        }
    }
    Ok(file)
}

fn find_series(file: &Connection, name: &str) -> rusqlite::Result<Option<i64>> {
    file.prepare_cached("SELECT id FROM series WHERE name = ?1")?.query_row([name], |row| row.get(0)).optional()
}

fn series_id(file: &Connection, site: &SiteId, name: &str) -> rusqlite::Result<i64> {
    match find_series(file, name)? {
        Some(id) => Ok(id),
        None => file.prepare_cached("INSERT INTO series (site, name) VALUES (?1, ?2)")?.insert([site.as_str(), name]),
    }
}

/// One line `HASH SERIES` for each chunk, in the order of the names.
fn manifest_text(manifest: &Manifest) -> String {
    manifest.iter().map(|(name, hash)| [hash, " ", name, "\n"].concat()).collect()
}

fn parse_manifest(text: &str) -> Manifest {
    text.lines().filter_map(|line| line.split_once(' ')).map(|(hash, name)| (name.to_owned(), hash.to_owned())).collect()
}

fn hash_of_text(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}

/// With the number of its readings.
fn stored_manifest(file: &Connection, site: &str, gateway: i64, day: i64) -> rusqlite::Result<Option<(String, u32)>> {
    let mut select = file.prepare_cached("SELECT manifest, readings FROM days WHERE site = ?1 AND day = ?2 AND gateway = ?3")?;
    let found: Option<(Vec<u8>, u32)> = select.query_row(params![site, day, gateway], |row| Ok((row.get(0)?, row.get(1)?))).optional()?;
    found.map(|(bytes, readings)| Ok((crate::database::deflate::inflate(&bytes)?, readings))).transpose()
}

fn delete_tail(file: &Connection, site: &str, gateway: i64, day: i64) -> rusqlite::Result<()> {
    let delete = "DELETE FROM tail WHERE site = ?1 AND gateway = ?2 AND minute >= ?3 AND minute < ?4";
    file.execute(delete, params![site, gateway, day * MINUTES_PER_DAY, (day + 1) * MINUTES_PER_DAY]).map(drop)
}

/// A day is sealed a second time if a clock was wrong. It then only gains minutes, and gets a second audit record.
fn seal_day(file: &Connection, site: &str, gateway: i64, day: i64) -> rusqlite::Result<()> {
    let mut chunks: BTreeMap<i64, Chunk> = BTreeMap::new();
    let mut select = file.prepare("SELECT minute, data FROM tail WHERE site = ?1 AND gateway = ?2 AND minute >= ?3 AND minute < ?4")?;
    let mut rows = select.query(params![site, gateway, day * MINUTES_PER_DAY, (day + 1) * MINUTES_PER_DAY])?;
    while let Some(row) = rows.next()? {
        let (minute, data): (i64, Vec<u8>) = (row.get(0)?, row.get(1)?);
        decode_minute(&data).for_each(|(series, value)| chunks.entry(series).or_default().set(minute, value));
    }
    let earlier = stored_manifest(file, site, gateway, day)?;
    let (mut manifest, mut readings) = earlier.as_ref().map(|(text, readings)| (parse_manifest(text), *readings)).unwrap_or_default();
    for (series, new) in chunks {
        let mut select = file.prepare_cached("SELECT name, kept_days FROM series WHERE id = ?1")?;
        let (name, kept_days): (String, Option<u32>) = select.query_row([series], |row| Ok((row.get(0)?, row.get(1)?)))?;
        let mut select = file.prepare_cached("SELECT data FROM chunks WHERE series = ?1 AND day = ?2 AND gateway = ?3")?;
        let sealed: Option<Vec<u8>> = select.query_row([series, day, gateway], |row| row.get(0)).optional()?;
        let mut chunk = sealed.and_then(|data| Chunk::decode(&data).ok()).unwrap_or_default();
        let count_before = chunk.count();
        chunk.fill_from(&new);
        readings += chunk.count() - count_before;
        manifest.insert(name, chunk.hash());
        let mut insert = file.prepare_cached("INSERT OR REPLACE INTO chunks VALUES (?1, ?2, ?3, ?4, ?5)")?;
        insert.execute(params![series, day, gateway, kept_days.unwrap_or(KEPT_DAYS_UNKNOWN), chunk.encode()])?;
    }
    let text = manifest_text(&manifest);
    if earlier.is_none_or(|(earlier, _)| earlier != text) {
        let values = params![site, day, gateway, readings, hash_of_text(&text), crate::database::deflate::deflate(&text)];
        file.execute("INSERT OR REPLACE INTO days VALUES (?1, ?2, ?3, ?4, ?5, 0, ?6)", values)?;
    }
    delete_tail(file, site, gateway, day)
}

#[cfg(test)]
mod tests;
