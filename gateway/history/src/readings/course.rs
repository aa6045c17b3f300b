//! The course of one series over a period: its minutes, slices of it for a curve, its gaps, and whether its days match their hashes.

use super::{Chunk, MINUTES_PER_DAY, Readings, ReadingsError, decode_minute, find_series, hash_of_text, parse_manifest, stored_manifest};
use rusqlite::params;
use spalla_shared::id::{NodeId, SiteId};
use std::collections::BTreeMap;
use std::ops::Range;

/// Keeps its chunks compressed: a year has half a million minutes.
#[derive(Debug, Default)]
pub struct Course {
    series: String,
    /// Minutes since 1970.
    period: Range<i64>,
    /// By day.
    sealed: BTreeMap<i64, Vec<(NodeId, Vec<u8>)>>,
    open: BTreeMap<i64, Chunk>,
}

/// Some minutes of a course. Values are thousandths.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Slice {
    pub first_minute: i64,
    pub readings: u32,
    /// Minutes without a reading.
    pub missing: u32,
    /// The lowest and the highest value.
    pub range: Option<(i64, i64)>,
    pub sum: i128,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DayProof {
    pub day: i64,
    pub gateway: NodeId,
    /// SHA-256 of the manifest as it is stored now. `None`: it is missing or damaged.
    pub hash: Option<String>,
    /// The manifest has the hash of each chunk, and no chunk of it is missing.
    pub is_intact: bool,
}

impl Readings {
    /// `period`: minutes since 1970.
    pub fn course(&self, site: &SiteId, series: &str, period: Range<i64>) -> Result<Course, ReadingsError> {
        let mut course = Course { series: series.into(), period: period.clone(), ..Course::default() };
        self.read(|file| {
            let Some(id) = find_series(file, series)? else { return Ok(()) };
            let select = "SELECT day, gateway, data FROM chunks WHERE series = ?1 AND day >= ?2 AND day < ?3 ORDER BY day, gateway";
            let mut select = file.prepare_cached(select)?;
            let mut rows = select.query([id, course.days().start, course.days().end])?;
            while let Some(row) = rows.next()? {
                course.sealed.entry(row.get(0)?).or_default().push((NodeId(row.get::<_, i64>(1)? as u64), row.get(2)?));
            }
            let select = "SELECT minute, data FROM tail WHERE site = ?1 AND minute >= ?2 AND minute < ?3 ORDER BY gateway, minute";
            let mut select = file.prepare_cached(select)?;
            let mut rows = select.query(params![site.as_str(), period.start, period.end])?;
            while let Some(row) = rows.next()? {
                let (minute, data): (i64, Vec<u8>) = (row.get(0)?, row.get(1)?);
                if let Some((_, value)) = decode_minute(&data).find(|(other, _)| *other == id) {
                    course.open.entry(minute.div_euclid(MINUTES_PER_DAY)).or_default().set(minute, value);
                }
            }
            Ok(())
        })?;
        Ok(course)
    }

    /// Checks the chunks of `courses`, which have one period, against the manifests of their days.
    pub fn prove(&self, site: &SiteId, courses: &[Course]) -> Result<Vec<DayProof>, ReadingsError> {
        let days = courses.first().map(Course::days).unwrap_or_default();
        let sealed = self.sealed_days(site)?.into_iter().map(|sealed| (sealed.day, sealed.gateway));
        let with_chunks =
            courses.iter().flat_map(|course| &course.sealed).flat_map(|(day, chunks)| chunks.iter().map(|(by, _)| (*day, *by)));
        let all: std::collections::BTreeSet<(i64, NodeId)> = sealed.filter(|(day, _)| days.contains(day)).chain(with_chunks).collect();
        let mut proofs = Vec::new();
        for (day, gateway) in all {
            let text =
                self.read(|file| crate::database::deflate::unless_damaged(stored_manifest(file, site.as_str(), gateway.0 as i64, day)))?;
            let text = text.flatten().map(|(text, _)| text);
            let manifest = parse_manifest(text.as_deref().unwrap_or_default());
            let hashes = courses.iter().map(|course| {
                let chunk = course.sealed.get(&day).and_then(|chunks| chunks.iter().find(|(by, _)| *by == gateway));
                let found = chunk.map(|(_, data)| Chunk::decode(data).map(|chunk| chunk.hash()).unwrap_or_default());
                (found, manifest.get(&course.series).cloned())
            });
            let concerned: Vec<_> = hashes.filter(|(found, sealed)| found.is_some() || sealed.is_some()).collect();
            if !concerned.is_empty() {
                let is_intact = concerned.iter().all(|(found, sealed)| found == sealed);
                proofs.push(DayProof { day, gateway, hash: text.as_deref().map(hash_of_text), is_intact });
            }
        }
        Ok(proofs)
    }
}

impl Course {
    /// Each minute of the period with its value. A damaged chunk is a gap.
    pub fn minutes(&self) -> impl Iterator<Item = (i64, Option<i64>)> {
        self.days().flat_map(|day| {
            let chunk = self.chunk_of(day);
            let first = day * MINUTES_PER_DAY;
            let minutes = first.max(self.period.start)..(first + MINUTES_PER_DAY).min(self.period.end);
            minutes.map(move |minute| (minute, chunk.minutes()[(minute - first) as usize]))
        })
    }

    /// Slices of `len` minutes; the last one can be shorter.
    pub fn slices(&self, len: u32) -> Vec<Slice> {
        let mut slices = Vec::new();
        let mut slice = Slice { first_minute: self.period.start, ..Slice::default() };
        for (minute, value) in self.minutes() {
            match value {
                Some(value) => {
                    slice.range = Some(slice.range.map_or((value, value), |(low, high)| (low.min(value), high.max(value))));
                    slice.sum += i128::from(value);
                    slice.readings += 1;
                }
                None => slice.missing += 1,
            }
            if slice.readings + slice.missing >= len || minute + 1 == self.period.end {
                slices.push(std::mem::replace(&mut slice, Slice { first_minute: minute + 1, ..Slice::default() }));
            }
        }
        slices
    }

    /// The runs of minutes without a reading.
    pub fn gaps(&self) -> Vec<Range<i64>> {
        let mut gaps: Vec<Range<i64>> = Vec::new();
        for (minute, _) in self.minutes().filter(|(_, value)| value.is_none()) {
            match gaps.last_mut() {
                Some(gap) if gap.end == minute => gap.end += 1,
                _ => gaps.push(minute..minute + 1),
            }
        }
        gaps
    }

    /// The days of which some readings are not sealed yet.
    pub fn open_days(&self) -> impl Iterator<Item = i64> {
        self.open.keys().copied()
    }

    fn days(&self) -> Range<i64> {
        self.period.start.div_euclid(MINUTES_PER_DAY)..(self.period.end + MINUTES_PER_DAY - 1).div_euclid(MINUTES_PER_DAY)
    }

    fn chunk_of(&self, day: i64) -> Chunk {
        let sealed = self.sealed.get(&day).into_iter().flatten().filter_map(|(_, data)| Chunk::decode(data).ok());
        let merged = sealed.chain(self.open.get(&day).cloned()).reduce(|mut merged, other| {
            merged.fill_from(&other);
            merged
        });
        merged.unwrap_or_default()
    }
}
