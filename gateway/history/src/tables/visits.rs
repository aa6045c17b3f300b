//! The visits that have left the mesh state: one deflated row for each batch, with a line for each visit.
//!
//! The stubs in the state say what this table must have. So it has no retention of its own, is never shed, and needs no gaps:
//! ```text
//! record -> row        a stub is gone, or somebody is erased -> follow_stubs        stubs without a row -> fetch
//! ```

mod fetch;

use crate::database::deflate::{deflate, inflate, is_damage};
use crate::database::schema::{self, signed, unsigned};
use crate::erasing::erasure::progress;
use crate::writing::recent::{Entry, View};
use crate::{History, HistoryError, Reader};
pub use fetch::{PREFIX, VisitService, fetch_visits};
use rusqlite::{Connection, OptionalExtension, Transaction, params};
use spalla_engine::State;
use spalla_engine::erasure::erase_visit;
use spalla_engine::record::RecordBody;
use spalla_engine::state::ended_visits::{Batch, EndedVisits};
use spalla_engine::state::visit::Visit;
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// What the mesh state says about the table.
#[derive(Default)]
pub struct Stubs {
    ended: EndedVisits,
    erasures: Vec<Erasure>,
    /// The state knows nothing of later batches.
    at: Timestamp,
}

impl Stubs {
    pub fn of(mesh: &State) -> Self {
        Self { ended: mesh.ended_visits().clone(), erasures: mesh.all_erasures().cloned().collect(), at: mesh.log_time() }
    }

    /// Earlier ones have erased the visits in the state.
    fn erasures_of(&self, batch: &Batch) -> impl Iterator<Item = &Erasure> {
        let left_at = batch.at;
        self.erasures.iter().filter(move |erasure| erasure.at >= left_at)
    }

    /// Changes with each stub that is removed, and with each erasure.
    fn mark(&self, batch: &Batch) -> String {
        let newest = self.erasures_of(batch).max_by_key(|erasure| erasure.at);
        mark(batch.summary.len, self.erasures_of(batch).count(), newest.map_or(Timestamp::default(), |erasure| erasure.at))
    }

    fn compare(&self, batch: &Batch, connection: &Connection) -> rusqlite::Result<Change> {
        let before = match read(connection, batch.id) {
            // The batch is then fetched again.
            Err(error) if is_damage(&error) => return Ok(Change::Delete),
            read => read?.unwrap_or_default(),
        };
        let text = self.clean(batch, &before);
        Ok(if text == before { Change::Mark(self.mark(batch)) } else { Change::Lines(self.mark(batch), deflate(&text)) })
    }

    /// The lines that have a stub, without the people who are erased.
    fn clean(&self, batch: &Batch, text: &str) -> String {
        let ids: BTreeSet<InstanceId> = batch.stubs().into_iter().map(|stub| stub.id).collect();
        let mut filter = NameFilter::new(self.erasures_of(batch));
        let mut lines = Vec::new();
        for line in text.lines() {
            let Some((id, json)) = split(line).filter(|(id, _)| ids.contains(id)) else { continue };
            if filter.erasures().is_empty() || filter.matches_in_json(json).next().is_none() {
                lines.push(line.to_owned());
            } else if let Ok(mut visit) = serde_json::from_str::<Visit>(json) {
                filter.erasures().iter().for_each(|erasure| erase_visit(&id, &mut visit, erasure));
                lines.push(visit.to_line(&id));
            }
        }
        lines.join("\n")
    }
}

impl History {
    /// Deletes the visits that have no stub any more, and erases people from the others. Returns the number of changed batches. Blocks.
    pub fn follow_stubs(&self, stubs: &Stubs) -> Result<usize, HistoryError> {
        let file = |error| HistoryError::File { path: self.path().into(), error };
        let batches: BTreeMap<u64, &Batch> = stubs.ended.batches().map(|batch| (batch.id, batch)).collect();
        let connection = schema::open_for_reading(self.path())?;
        let mut stored = marks(&connection).map_err(file)?;
        if batches.keys().any(|id| !stored.contains_key(id)) {
            // The writer commits before it runs a job. A batch that waits for its commit can name somebody who has been erased since.
            stored = self.background().run(|connection| marks(connection))?;
        }
        let mut changed = 0;
        for (id, (at, mark)) in stored {
            let change = match batches.get(&id) {
                Some(batch) if stubs.mark(batch) != mark => stubs.compare(batch, &connection).map_err(file)?,
                None if at < stubs.at => Change::Delete,
                _ => continue,
            };
            changed += usize::from(!matches!(change, Change::Mark(_)));
            self.background().run(move |connection| change.write(connection, id, &mark))?;
        }
        Ok(changed)
    }
}

enum Change {
    Mark(String),
    Lines(String, Vec<u8>),
    Delete,
}

impl Change {
    /// Does nothing if another search has changed the row since it had the mark `before`.
    fn write(self, connection: &Connection, batch: u64, before: &str) -> rusqlite::Result<()> {
        let update = |mark: String, lines: Option<Vec<u8>>| {
            let update = "UPDATE visits SET mark = ?3, lines = ifnull(?4, lines) WHERE batch = ?1 AND mark = ?2";
            connection.execute(update, params![signed(batch), before, mark, lines])
        };
        // A batch from another gateway can lose a name long after the wipe for that erasure. The rest of a mark describes its erasures.
        if let Self::Lines(mark, _) = &self
            && mark.split(' ').skip(1).ne(before.split(' ').skip(1))
        {
            progress::require_wipe_for_all(connection)?;
        }
        // Also overwrites the pages that become free.
        let written = schema::with_secure_delete(connection, "ON", || match self {
            Self::Mark(mark) => update(mark, None),
            Self::Lines(mark, lines) => update(mark, Some(lines)),
            Self::Delete => connection.execute("DELETE FROM visits WHERE batch = ?1 AND mark = ?2", params![signed(batch), before]),
        });
        written.map(drop)
    }
}

impl Reader {
    /// Those of the visits that this history has. Each is named with its batch.
    pub async fn ended_visits(&self, wanted: Vec<(u64, InstanceId)>) -> Result<BTreeMap<InstanceId, Visit>, HistoryError> {
        let wanted = BTreeSet::from_iter(wanted);
        self.query(move |view| {
            let mut visits = BTreeMap::new();
            for batch in wanted.iter().map(|(batch, _)| *batch).collect::<BTreeSet<u64>>() {
                let text = read_newest(view, batch)?.unwrap_or_default();
                let lines = text.lines().filter_map(split).filter(|(id, _)| wanted.contains(&(batch, id.clone())));
                visits.extend(lines.filter_map(|(id, json)| Some((id, serde_json::from_str(json).ok()?))));
            }
            Ok(visits)
        })
        .await
    }
}

pub fn write(transaction: &Transaction<'_>, entries: &[&Entry]) -> rusqlite::Result<()> {
    for (batch, at, lines) in entries.iter().flat_map(|entry| batches_of(entry)) {
        insert(transaction, batch, at, &mark(lines.len(), 0, Timestamp::default()), &deflate(&lines.join("\n")))?;
    }
    Ok(())
}

fn mark(stubs: usize, erasures: usize, erased_at: Timestamp) -> String {
    format!("{stubs:03} {erasures:05} {:016x}", erased_at.millis())
}

fn insert(connection: &Connection, batch: u64, at: Timestamp, mark: &str, lines: &[u8]) -> rusqlite::Result<()> {
    connection.execute("INSERT OR IGNORE INTO visits VALUES (?1, ?2, ?3, ?4)", params![signed(batch), at.millis(), mark, lines]).map(drop)
}

fn batches_of(entry: &Entry) -> impl Iterator<Item = (u64, Timestamp, &[String])> {
    entry.records.iter().filter_map(|record| match &record.body {
        RecordBody::VisitsEnded { batch, lines } => Some((*batch, record.at, lines.as_slice())),
        _ => None,
    })
}

/// Also one that is not committed yet.
fn read_newest(view: &View, batch: u64) -> rusqlite::Result<Option<String>> {
    let recent =
        || view.recent.iter().flat_map(|entry| batches_of(entry)).find(|(id, ..)| *id == batch).map(|(.., lines)| lines.join("\n"));
    Ok(read(view.connection, batch)?.or_else(recent))
}

fn read(connection: &Connection, batch: u64) -> rusqlite::Result<Option<String>> {
    let mut statement = connection.prepare_cached("SELECT lines FROM visits WHERE batch = ?1")?;
    let lines: Option<Vec<u8>> = statement.query_row([signed(batch)], |row| row.get(0)).optional()?;
    lines.map(|lines| inflate(&lines)).transpose()
}

/// The time and the mark of each batch.
fn marks(connection: &Connection) -> rusqlite::Result<BTreeMap<u64, (Timestamp, String)>> {
    let mut statement = connection.prepare_cached("SELECT batch, at, mark FROM visits")?;
    statement.query_map([], |row| Ok((unsigned(row.get(0)?), (Timestamp(row.get(1)?), row.get(2)?))))?.collect()
}

/// The id and the JSON in a line of [`Visit::to_line`].
fn split(line: &str) -> Option<(InstanceId, &str)> {
    let (id, json) = line.split_once('\t')?;
    Some((serde_json::from_str(id).ok()?, json))
}

#[cfg(test)]
mod tests;
