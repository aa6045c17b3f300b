//! The closed entries of all registers, in one table. A row is never deleted, and never shed with the audit trail: its values expire, and
//! its stages stay for the figures. So the table only grows, and gateways agree by copying what they lack.
//!
//! ```text
//! record -> row        other gateways -> exchange        retention, erasures -> upkeep
//! ```

mod exchange;
#[cfg(test)]
mod tests;
mod upkeep;

use crate::writing::recent::{Entry, View};
use crate::{HistoryError, Reader};
pub use exchange::{EntryService, PREFIX, keep_entries};
use rusqlite::types::Value as SqlValue;
use rusqlite::{Connection, OptionalExtension, Transaction, params, params_from_iter};
use spalla_engine::record::RecordBody;
use spalla_engine::state::register::RegisterEntry;
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::names::{RecordText, Search};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
pub use upkeep::EntryRules;

pub type ClosedEntry = (InstanceId, Arc<RegisterEntry>);

#[derive(Clone, Debug, Default)]
pub struct EntryFilter {
    pub register: String,
    /// Each building, with the first moment and the end of the period in which its entries began.
    pub sites: Vec<(SiteId, Timestamp, Timestamp)>,
    /// One of them must be part of a value; empty: no search.
    pub search_forms: Vec<String>,
    /// The search as typed, if it may be a name. It also finds entries that have none of `search_forms`.
    pub name: Option<String>,
    pub only_late: bool,
}

impl EntryFilter {
    /// Also for open entries. It must agree with [`Self::condition`].
    pub fn matches(&self, entry: &RegisterEntry, now: Timestamp) -> bool {
        let is_within = |(site, from, until): &(SiteId, Timestamp, Timestamp)| {
            entry.site.as_ref() == Some(site) && (*from..*until).contains(&entry.listed_at())
        };
        let has_form = || self.search_forms.iter().any(|form| entry.search.contains(form.as_str()));
        let has_name = |name: &str| Search::new(name).finds_in_record(&RecordText::new(&[&*entry.search]));
        *entry.register == *self.register
            && self.sites.iter().any(is_within)
            && (self.search_forms.is_empty() || has_form() || self.name.as_deref().is_some_and(has_name))
            && (!self.only_late || entry.has_missed_a_target(now))
    }

    fn condition(&self) -> (String, Vec<SqlValue>) {
        let earliest = self.sites.iter().map(|(_, from, _)| from.millis()).min().unwrap_or(0);
        let latest = self.sites.iter().map(|(.., until)| until.millis()).max().unwrap_or(0);
        let mut sql = String::from("register = ? AND listed_at >= ? AND listed_at < ?");
        let mut values: Vec<SqlValue> = vec![self.register.clone().into(), earliest.into(), latest.into()];
        if self.only_late {
            sql.push_str(" AND is_late");
        }
        if !self.search_forms.is_empty() {
            let mut alternatives = vec!["instr(search, ?)"; self.search_forms.len()];
            alternatives.extend(self.name.is_some().then_some("has_name(search, ?)"));
            sql.push_str(&format!(" AND ({})", alternatives.join(" OR ")));
            values.extend(self.search_forms.iter().chain(&self.name).cloned().map(SqlValue::from));
        }
        let mut by_period: BTreeMap<(Timestamp, Timestamp), Vec<&SiteId>> = BTreeMap::new();
        for (site, from, until) in &self.sites {
            by_period.entry((*from, *until)).or_default().push(site);
        }
        sql.push_str(" AND (0");
        for ((from, until), sites) in by_period {
            sql.push_str(&format!(" OR (site IN ({}) AND listed_at >= ? AND listed_at < ?)", vec!["?"; sites.len()].join(", ")));
            values.extend(sites.into_iter().map(|site| SqlValue::from(site.to_string())));
            values.extend([from.millis().into(), until.millis().into()]);
        }
        (sql + ")", values)
    }
}

impl Reader {
    pub async fn closed_entry(&self, id: InstanceId) -> Result<Option<Arc<RegisterEntry>>, HistoryError> {
        self.query(move |view| {
            if let Some((_, entry)) = view.recent.iter().flat_map(|entry| closed_in(entry)).filter(|(own, _)| **own == id).last() {
                return Ok(Some(entry.clone()));
            }
            let mut statement = view.connection.prepare_cached("SELECT body FROM entries WHERE id = ?1")?;
            statement.query_row([id.as_str()], |row| decode(row, 0)).optional()
        })
        .await
    }

    /// The newest `limit` entries before a position in the list, and the number of all that match.
    pub async fn closed_entries(
        &self,
        filter: EntryFilter,
        before: Option<(Timestamp, InstanceId)>,
        limit: usize,
    ) -> Result<(Vec<ClosedEntry>, usize), HistoryError> {
        self.query(move |view| {
            let (condition, mut values) = filter.condition();
            let count = format!("SELECT count(*) FROM entries INDEXED BY entries_by_time WHERE {condition}");
            let stored: i64 = view.connection.query_row(&count, params_from_iter(&values), |row| row.get(0))?;
            let mut found = uncommitted(view, &filter)?;
            let total = usize::try_from(stored).unwrap_or_default() + found.len();
            let (at, id) = before.unwrap_or((Timestamp::MAX, InstanceId::new("")));
            found.retain(|(own, entry)| (entry.listed_at(), own) < (at, &id));
            // A search that has found nothing need not read the index again.
            let wanted = stored.min(i64::try_from(limit).unwrap_or(i64::MAX));
            values.extend([at.millis().into(), id.to_string().into(), wanted.into()]);
            let page = format!(
                "SELECT id, body FROM entries INDEXED BY entries_by_time WHERE {condition} AND (listed_at, id) < (?, ?) \
                 ORDER BY listed_at DESC, id DESC LIMIT ?"
            );
            for row in view.connection.prepare(&page)?.query_map(params_from_iter(&values), read_row)? {
                found.push(row?);
            }
            found.sort_by(|(a, first), (b, second)| (second.listed_at(), b).cmp(&(first.listed_at(), a)));
            found.truncate(limit);
            Ok((found, total))
        })
        .await
    }

    /// Passes each entry that matches to `add`, in any order.
    pub async fn fold_closed_entries<T: Send + 'static>(
        &self,
        filter: EntryFilter,
        mut sum: T,
        add: impl Fn(&mut T, &InstanceId, &RegisterEntry) + Send + 'static,
    ) -> Result<T, HistoryError> {
        self.query(move |view| {
            let (condition, values) = filter.condition();
            let all = format!("SELECT id, body FROM entries INDEXED BY entries_by_time WHERE {condition}");
            let recent = uncommitted(view, &filter)?.into_iter().map(Ok);
            for row in view.connection.prepare(&all)?.query_map(params_from_iter(&values), read_row)?.chain(recent) {
                let (id, entry) = row?;
                add(&mut sum, &id, &entry);
            }
            Ok(sum)
        })
        .await
    }
}

pub fn write(transaction: &Transaction<'_>, entries: &[&Entry]) -> rusqlite::Result<()> {
    entries.iter().flat_map(|entry| closed_in(entry)).try_for_each(|(id, entry)| insert(transaction, id, entry).map(drop))
}

/// After a restore, an entry can be closed a second time. The later row wins. Returns whether the row is new.
fn insert(connection: &Connection, id: &InstanceId, entry: &RegisterEntry) -> rusqlite::Result<bool> {
    let closed_at = entry.closed_at().unwrap_or_default();
    connection.prepare_cached("DELETE FROM entries WHERE id = ?1 AND closed_at < ?2")?.execute(params![id.as_str(), closed_at.millis()])?;
    let values = params![
        id.as_str(),
        &*entry.register,
        entry.site.as_ref().map_or("", SiteId::as_str),
        entry.listed_at().millis(),
        closed_at.millis(),
        entry.has_missed_a_target(closed_at),
        &*entry.search,
        encode(entry)?,
    ];
    Ok(connection.prepare_cached("INSERT OR IGNORE INTO entries VALUES (NULL, ?1, ?2, ?3, ?4, ?5, ?6, 0, ?7, ?8)")?.execute(values)? > 0)
}

/// Another gateway may have sent one of them already.
fn uncommitted(view: &View, filter: &EntryFilter) -> rusqlite::Result<Vec<ClosedEntry>> {
    let mut is_stored = view.connection.prepare_cached("SELECT 1 FROM entries WHERE id = ?1")?;
    let mut found = Vec::new();
    for (id, entry) in view.recent.iter().flat_map(|entry| closed_in(entry)) {
        if filter.matches(entry, entry.closed_at().unwrap_or_default()) && !is_stored.exists([id.as_str()])? {
            found.push((id.clone(), entry.clone()));
        }
    }
    Ok(found)
}

fn closed_in(entry: &Entry) -> impl Iterator<Item = (&InstanceId, &Arc<RegisterEntry>)> {
    entry.records.iter().filter_map(|record| match &record.body {
        RecordBody::EntryClosed { id, entry } => Some((id, entry)),
        _ => None,
    })
}

/// Of the columns `id` and `body`.
fn read_row(row: &rusqlite::Row) -> rusqlite::Result<ClosedEntry> {
    Ok((InstanceId::new(row.get_ref(0)?.as_str()?), decode(row, 1)?))
}

fn encode(entry: &RegisterEntry) -> rusqlite::Result<String> {
    serde_json::to_string(entry).map_err(|error| rusqlite::Error::ToSqlConversionFailure(error.into()))
}

fn decode(row: &rusqlite::Row, column: usize) -> rusqlite::Result<Arc<RegisterEntry>> {
    let failed = |error: serde_json::Error| rusqlite::Error::FromSqlConversionFailure(column, rusqlite::types::Type::Text, error.into());
    serde_json::from_str(row.get_ref(column)?.as_str()?).map(Arc::new).map_err(failed)
}
