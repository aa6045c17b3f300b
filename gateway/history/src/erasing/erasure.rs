//! Erases people from the history file. Rows are searched on a connection of their own, page by page, and the writer changes those that name the
//! person, so that `apply` never waits.

mod pace;
mod plan;
pub(crate) mod progress;
mod search;
mod unused_space;

use super::erased_rows::{ErasedRows, NamingRow};
use crate::audit::trail::{self, Trail};
use crate::database::archive::ARCHIVE_MARKER;
use crate::database::schema::{self, signed, unsigned};
use crate::writing::writer::{Job, RowsReply};
use crate::{History, HistoryError, settle};
use pace::Pace;
use plan::{Pass, plan};
use progress::{Progress, searched};
use rusqlite::{Connection, OptionalExtension, params};
use search::{Page, Search, end_of_period};
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Records of a site that was disconnected arrive late. After this time, the history is not searched again.
const LATE_RECORDS_MS: u64 = 30 * 24 * 60 * 60 * 1000;

/// By pseudonym.
type ChangedRows = BTreeMap<Arc<str>, usize>;

#[derive(Clone, Copy)]
pub struct ScopedErasure<'a> {
    pub erasure: &'a Erasure,
    /// Only for the records of this site, which has learnt of the erasure later than the mesh group.
    pub site: Option<&'a GroupId>,
}

impl ScopedErasure<'_> {
    fn name(&self) -> String {
        let pseudonym = &self.erasure.pseudonym;
        self.site.map_or_else(|| pseudonym.to_string(), |site| format!("{pseudonym} {site}"))
    }
}

impl History {
    #[cfg(test)]
    pub(crate) fn erase(&self, erasure: &Erasure, now: Timestamp) -> Result<usize, HistoryError> {
        self.erase_all(&[ScopedErasure { erasure, site: None }], now)
    }

    /// Erases people from everything that was recorded or fetched since the last call for them. Returns the number of changes to rows. Blocks.
    pub fn erase_all(&self, erasures: &[ScopedErasure], now: Timestamp) -> Result<usize, HistoryError> {
        if erasures.is_empty() {
            return Ok(0);
        }
        let _erasing = self.inner.erasing.lock();
        self.inner.fetched_from.lock().clear();
        settle(&self.inner.job_tx);
        let mut pace = Pace::new(&self.inner.awaited_searches);
        let connection = schema::open_for_reading(self.path())?;
        let file = |error| HistoryError::File { path: self.path().into(), error };
        let settled_before = settled_before(&connection, now).map_err(file)?;
        let mut changed = 0;
        for (group, newest) in groups(&connection).map_err(file)? {
            for (since, pass) in plan(&connection, erasures, (&group, newest), settled_before).map_err(file)? {
                changed += self.run_pass(&connection, (&group, newest), since, pass, &mut pace)?;
            }
        }
        Ok(changed)
    }

    fn run_pass(
        &self,
        connection: &Connection,
        (group, newest): (&str, u64),
        since: Option<Timestamp>,
        mut pass: Pass,
        pace: &mut Pace,
    ) -> Result<usize, HistoryError> {
        let (mut names, mut filter, mut changed) = (Vec::new(), NameFilter::new([]), ChangedRows::new());
        let path = self.path();
        let file = |error| HistoryError::File { path: path.into(), error };
        let (mut erasures, mut until, mut audit_end) = (Vec::new(), Timestamp::default(), u64::MAX);
        let mut next = pass.joining.keys().next().copied();
        while let Some(from) = next {
            if let Some(joining) = pass.joining.remove(&from) {
                names.extend(joining.iter().map(ScopedErasure::name));
                filter = NameFilter::new(erasures.iter().chain(joining.iter().map(|scoped| scoped.erasure)));
                erasures = filter.erasures().to_vec();
                until = erasures.iter().map(|erasure| erasure.at).max().unwrap_or_default();
                audit_end = if since.is_some() { end_of_period(connection, group, until).map_err(file)? } else { u64::MAX };
            }
            let to = pass.end_of_step(connection, group, from).map_err(file)?.min(signed(newest));
            let is_last = to == signed(newest) && pass.joining.is_empty();
            Search { connection, path, group, from, to, is_last, audit_end, since, until }.run(&mut filter, &mut |page| {
                self.erase_page(page, &erasures, &mut changed)?;
                pace.rest();
                Ok(true)
            })?;
            self.store_progress(names.clone(), group, unsigned(to), is_last)?;
            next = (!is_last).then_some(to);
        }
        for (pseudonym, rows) in &changed {
            tracing::info!(%pseudonym, %group, rows, "a person was erased from the history");
        }
        Ok(changed.values().sum())
    }

    /// While `work` runs, [`Self::erase_all`] does not rest, on any thread.
    pub fn at_full_speed<T>(&self, work: impl FnOnce() -> T) -> T {
        self.inner.awaited_searches.fetch_add(1, Ordering::Relaxed);
        let result = work();
        self.inner.awaited_searches.fetch_sub(1, Ordering::Relaxed);
        result
    }

    fn erase_page(&self, page: Page, erasures: &[Erasure], changed: &mut ChangedRows) -> Result<(), HistoryError> {
        let (mut pseudonyms, mut rows) = (BTreeSet::new(), Vec::new());
        for mut candidate in page {
            let mut is_changed = false;
            for erasure in erasures {
                if let Some(erased) = candidate.erase(erasure) {
                    (candidate.row, is_changed) = (erased, true);
                    pseudonyms.insert(erasure.pseudonym.clone());
                    *changed.entry(erasure.pseudonym.clone()).or_default() += 1;
                }
            }
            rows.extend(is_changed.then_some(candidate.row));
        }
        if rows.is_empty() { Ok(()) } else { self.write_erased(ErasedRows::Changed { pseudonyms, rows }).map(drop) }
    }

    fn store_progress(&self, names: Vec<String>, place: &str, index: u64, is_complete: bool) -> Result<(), HistoryError> {
        // Held until the progress is written, so that no import comes between.
        let fetched = self.inner.fetched_from.lock();
        let progress = Progress { names, place: place.into(), index, is_complete, fetched_from: fetched.get(place).copied() };
        self.write_erased(ErasedRows::Searched(progress)).map(drop)
    }

    /// Imports rows of the log entries from `from` on. A search that is running can have passed them.
    pub(crate) fn import_fetched(&self, group: &GroupId, from: u64, job: impl FnOnce(RowsReply) -> Job) -> Result<usize, HistoryError> {
        let mut fetched = self.inner.fetched_from.lock();
        fetched.entry(group.to_string()).and_modify(|first| *first = from.min(*first)).or_insert(from);
        self.import(job)
    }

    /// The rows that name a person, at most `limit`. Blocks.
    pub fn find_person(&self, person: &Erasure, limit: usize) -> Result<Vec<NamingRow>, HistoryError> {
        settle(&self.inner.job_tx);
        let connection = schema::open_for_reading(self.path())?;
        let (mut found, mut filter) = (Vec::new(), NameFilter::new([person]));
        for (group, newest) in groups(&connection).map_err(|error| HistoryError::File { path: self.path().into(), error })? {
            let (connection, path, to, until) = (&connection, self.path(), signed(newest), person.at);
            let search = Search { connection, path, group: &group, from: -1, to, is_last: true, audit_end: u64::MAX, since: None, until };
            search.run(&mut filter, &mut |page| {
                found.extend(page.into_iter().filter(|candidate| candidate.erase(person).is_some()).map(|candidate| candidate.row));
                Ok(found.len() < limit)
            })?;
        }
        found.truncate(limit);
        Ok(found)
    }

    /// Those that are still to be done in something else than the history, for example the workbooks.
    pub fn not_erased_from(&self, erasures: &[Erasure], place: &str) -> Result<Vec<Erasure>, HistoryError> {
        let (connection, mut missing) = (schema::open_for_reading(self.path())?, Vec::new());
        for erasure in erasures {
            let searched = searched(&connection, &erasure.pseudonym, place);
            if searched.map_err(|error| HistoryError::File { path: self.path().into(), error })?.is_none() {
                missing.push(erasure.clone());
            }
        }
        Ok(missing)
    }

    pub fn set_erased_from(&self, erasure: &Erasure, place: &str) -> Result<(), HistoryError> {
        self.store_progress(vec![erasure.pseudonym.to_string()], place, 0, true)
    }

    /// Forgets how far the history was searched for all other erasures. One that is passed again is searched anew. Returns the number of
    /// deleted rows. Blocks.
    pub fn keep_progress_of<'a>(&self, erasures: impl IntoIterator<Item = &'a Erasure>) -> Result<usize, HistoryError> {
        self.write_erased(ErasedRows::Remembered(erasures.into_iter().map(|erasure| erasure.pseudonym.clone()).collect()))
    }

    fn write_erased(&self, erased: ErasedRows) -> Result<usize, HistoryError> {
        self.import(|reply_tx| Job::Erase { erased, reply_tx })
    }
}

/// All groups in the file, also archived ones, each with its newest log entry.
fn groups(connection: &Connection) -> rusqlite::Result<Vec<(String, u64)>> {
    let mut groups: BTreeMap<GroupId, u64> = schema::applied(connection)?;
    // The empty name is the transaction counter.
    groups.remove(&GroupId::new(""));
    for group in trail::groups(connection)? {
        let of_trail = Trail::stored(connection, &group).last()?.map_or(0, |head| head.last_index);
        groups.entry(group).and_modify(|newest| *newest = of_trail.max(*newest)).or_insert(of_trail);
    }
    Ok(groups.into_iter().map(|(group, newest)| (group.to_string(), newest)).collect())
}

/// Flows that were running in a restored backup still write what they know, so the oldest running one sets a limit too. Those of
/// archived groups never end, and write nothing.
fn settled_before(connection: &Connection, now: Timestamp) -> rusqlite::Result<Timestamp> {
    let limit = now.millis().saturating_sub(signed(LATE_RECORDS_MS));
    let query =
        "SELECT started_at FROM instances WHERE started_at < ?1 AND ended_at IS NULL AND instr(grp, ?2) = 0 ORDER BY started_at LIMIT 1";
    let oldest_running = connection.prepare_cached(query)?.query_row(params![limit, ARCHIVE_MARKER], |row| row.get(0)).optional()?;
    Ok(Timestamp(oldest_running.unwrap_or(limit)))
}

#[cfg(test)]
mod tests;
