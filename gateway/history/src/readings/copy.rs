//! What one gateway gives another, in pages that fit into a message: the minutes of the tail, and sealed days.

use super::{
    Chunk, MINUTES_PER_DAY, Readings, ReadingsError, SealedDay, decode_minute, delete_tail, hash_of_text, parse_manifest, series_id,
    stored_manifest,
};
use crate::database::deflate::{damaged, deflate};
use rusqlite::{Connection, params};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{NodeId, SiteId};
use std::collections::BTreeMap;

/// A page ends once it has this many bytes: a quarter of a message between gateways.
const PAGE_SIZE: usize = 256 * 1024;

/// One minute of one recording.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TailRow {
    pub gateway: NodeId,
    /// Since 1970.
    pub minute: i64,
    /// Thousandths, by the name of the series.
    pub values: Vec<(String, i64)>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StoredChunk {
    pub series: String,
    pub kept_days: u32,
    pub data: Vec<u8>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ChunkPage {
    /// In the order of their series. Empty: the last page was the one before.
    pub chunks: Vec<StoredChunk>,
}

impl Readings {
    /// The newest minute of each recording, up to `now`. A minute from a clock that was ahead must not hide the following ones.
    pub fn newest_minutes(&self, site: &SiteId, now: i64) -> Result<Vec<(NodeId, i64)>, ReadingsError> {
        self.read(|file| {
            let all = "SELECT gateway, minute FROM tail WHERE site = ?1
                       UNION ALL SELECT gateway, (day + 1) * ?3 - 1 FROM days WHERE site = ?1";
            let mut select =
                file.prepare_cached(&format!("SELECT gateway, max(minute) FROM ({all}) WHERE minute <= ?2 GROUP BY gateway"))?;
            select
                .query_map(params![site.as_str(), now, MINUTES_PER_DAY], |row| Ok((NodeId(row.get::<_, i64>(0)? as u64), row.get(1)?)))?
                .collect()
        })
    }

    /// The next page for a gateway that has these [`Self::newest_minutes`]. Empty: it has all.
    pub fn tail_after(&self, site: &SiteId, newest: &[(NodeId, i64)], now: i64) -> Result<Vec<TailRow>, ReadingsError> {
        self.read(|file| {
            let names = names_of(file, site)?;
            let mut select = file.prepare_cached("SELECT DISTINCT gateway FROM tail WHERE site = ?1")?;
            let gateways: Vec<i64> = select.query_map([site.as_str()], |row| row.get(0))?.collect::<Result<_, _>>()?;
            let select = "SELECT minute, data FROM tail WHERE site = ?1 AND gateway = ?2 AND minute > ?3 AND minute <= ?4 ORDER BY minute";
            let mut select = file.prepare_cached(select)?;
            let mut page = Vec::new();
            let mut size = 0;
            for gateway in gateways.into_iter().map(|id| NodeId(id as u64)) {
                let after = newest.iter().find(|(known, _)| *known == gateway).map_or(i64::MIN, |(_, minute)| *minute);
                let mut rows = select.query(params![site.as_str(), gateway.0 as i64, after, now])?;
                while size < PAGE_SIZE
                    && let Some(row) = rows.next()?
                {
                    let data: Vec<u8> = row.get(1)?;
                    let values: Vec<_> = decode_minute(&data).filter_map(|(id, value)| Some((names.get(&id)?.clone(), value))).collect();
                    size += 64 + values.iter().map(|(name, _)| name.len() + 12).sum::<usize>();
                    page.push(TailRow { gateway, minute: row.get(0)?, values });
                }
            }
            Ok(page)
        })
    }

    /// Those of `offered` that this file lacks, or of which it has fewer readings.
    pub fn lacking_days(&self, site: &SiteId, offered: Vec<SealedDay>) -> Result<Vec<SealedDay>, ReadingsError> {
        let own: BTreeMap<_, _> = self.sealed_days(site)?.into_iter().map(|own| ((own.day, own.gateway), own.readings)).collect();
        Ok(offered.into_iter().filter(|day| own.get(&(day.day, day.gateway)).is_none_or(|readings| *readings < day.readings)).collect())
    }

    /// Empty if the day is not sealed.
    pub fn manifest_of(&self, day: &SealedDay) -> Result<String, ReadingsError> {
        self.read(|file| Ok(stored_manifest(file, day.site.as_str(), day.gateway.0 as i64, day.day)?.unwrap_or_default().0))
    }

    /// The chunks of a day whose series come after `after`.
    pub fn chunks_after(&self, day: &SealedDay, after: &str) -> Result<ChunkPage, ReadingsError> {
        self.read(|file| {
            let mut select = file.prepare_cached(
                "SELECT name, chunks.kept_days, data FROM series CROSS JOIN chunks ON chunks.series = series.id
                 WHERE site = ?1 AND name > ?2 AND day = ?3 AND gateway = ?4 ORDER BY name",
            )?;
            let mut rows = select.query(params![day.site.as_str(), after, day.day, day.gateway.0 as i64])?;
            let mut page = ChunkPage::default();
            let mut size = 0;
            while size < PAGE_SIZE
                && let Some(row) = rows.next()?
            {
                let chunk = StoredChunk { series: row.get(0)?, kept_days: row.get(1)?, data: row.get(2)? };
                size += 32 + chunk.series.len() + chunk.data.len();
                page.chunks.push(chunk);
            }
            Ok(page)
        })
    }

    /// Stores a day from another gateway, whole or not at all. Returns the series whose chunks do not match the manifest, and are left out.
    pub fn import_day(&self, day: &SealedDay, manifest: &str, chunks: &[StoredChunk]) -> Result<Vec<String>, ReadingsError> {
        let hashes = parse_manifest(manifest);
        let is_intact =
            |chunk: &&StoredChunk| Chunk::decode(&chunk.data).is_ok_and(|values| hashes.get(&chunk.series) == Some(&values.hash()));
        let (intact, others): (Vec<&StoredChunk>, Vec<&StoredChunk>) = chunks.iter().partition(is_intact);
        let gateway = day.gateway.0 as i64;
        self.write(|file| {
            if hash_of_text(manifest) != day.hash {
                return Err(damaged("the manifest from another gateway does not match its hash".into()));
            }
            let mut insert = file.prepare_cached("INSERT OR REPLACE INTO chunks VALUES (?1, ?2, ?3, ?4, ?5)")?;
            for chunk in intact {
                insert.execute(params![series_id(file, &day.site, &chunk.series)?, day.day, gateway, chunk.kept_days, chunk.data])?;
            }
            let values = params![day.site.as_str(), day.day, gateway, day.readings, day.hash, day.is_audited, deflate(manifest)];
            file.execute("INSERT OR REPLACE INTO days VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)", values)?;
            // Otherwise this tail has more than the other gateway, and is sealed with the copy.
            if count_tail(file, day)? <= day.readings as usize {
                delete_tail(file, day.site.as_str(), gateway, day.day)?;
            }
            Ok(())
        })?;
        Ok(others.into_iter().map(|chunk| chunk.series.clone()).collect())
    }

    /// Adds all that another file has, such as that of a further backup.
    pub fn import_file(&self, other: &Self) -> Result<(), ReadingsError> {
        let sites: Vec<String> =
            other.read(|file| file.prepare("SELECT DISTINCT site FROM series")?.query_map([], |row| row.get(0))?.collect())?;
        for site in sites.iter().map(SiteId::new) {
            for day in self.lacking_days(&site, other.sealed_days(&site)?)? {
                let mut chunks: Vec<StoredChunk> = Vec::new();
                loop {
                    let page = other.chunks_after(&day, chunks.last().map_or("", |chunk| &chunk.series))?;
                    if page.chunks.is_empty() {
                        break;
                    }
                    chunks.extend(page.chunks);
                }
                self.import_day(&day, &other.manifest_of(&day)?, &chunks)?;
            }
            loop {
                let rows = other.tail_after(&site, &self.newest_minutes(&site, i64::MAX)?, i64::MAX)?;
                if rows.is_empty() {
                    break;
                }
                self.append(&site, &rows)?;
            }
        }
        Ok(())
    }
}

fn count_tail(file: &Connection, day: &SealedDay) -> rusqlite::Result<usize> {
    let mut select = file.prepare_cached("SELECT data FROM tail WHERE site = ?1 AND gateway = ?2 AND minute >= ?3 AND minute < ?4")?;
    let range = params![day.site.as_str(), day.gateway.0 as i64, day.day * MINUTES_PER_DAY, (day.day + 1) * MINUTES_PER_DAY];
    select.query_map(range, |row| Ok(decode_minute(&row.get::<_, Vec<u8>>(0)?).count()))?.sum()
}

fn names_of(file: &Connection, site: &SiteId) -> rusqlite::Result<BTreeMap<i64, String>> {
    let mut select = file.prepare_cached("SELECT id, name FROM series WHERE site = ?1")?;
    select.query_map([site.as_str()], |row| Ok((row.get(0)?, row.get(1)?)))?.collect()
}
