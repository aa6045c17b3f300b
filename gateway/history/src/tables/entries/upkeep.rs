//! Removes from closed entries what has expired, and the people who are erased.

use super::{decode, encode};
use crate::database::schema;
use crate::erasing::erasure::progress;
use crate::{History, HistoryError};
use rusqlite::{Connection, OptionalExtension, params};
use spalla_engine::State;
use spalla_engine::registers::personal_data;
use spalla_engine::state::register::{DeclaredRegisters, RegisterEntry};
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::resource::ENTRIES_KEPT_DAYS_DEFAULT;
use spalla_shared::time::{DAY_MS, Timestamp};
use std::sync::Arc;

/// Rows that the writer changes in one step.
const STEP_LEN: usize = 200;

/// What the mesh state says about the table.
#[derive(Default)]
pub struct EntryRules {
    pub(super) registers: DeclaredRegisters,
    pub(super) erasures: Vec<Erasure>,
    pub(super) now: Timestamp,
}

impl EntryRules {
    pub fn of(mesh: &State) -> Self {
        // The time of the log, so that a clock which is years ahead at one gateway deletes nothing.
        let now = mesh.time_of_day_at(mesh.log_time());
        Self { registers: mesh.declared_registers().clone(), erasures: mesh.all_erasures().cloned().collect(), now }
    }

    /// Entries that were closed before this time have expired.
    fn kept_since(&self, register: &str) -> i64 {
        let days = self.registers.get(register).and_then(|register| register.kept_days).unwrap_or(ENTRIES_KEPT_DAYS_DEFAULT);
        self.now.millis().saturating_sub_unsigned(u64::from(days) * DAY_MS)
    }

    /// Whoever is in an entry that was opened after their erasure has come again.
    pub(super) fn apply(&self, entry: &mut RegisterEntry) {
        if entry.closed_at().is_some_and(|at| at.millis() < self.kept_since(&entry.register)) {
            return personal_data::expire(entry);
        }
        let register = self.registers.get(&entry.register).map(|register| &**register);
        let opened_at = entry.opened_at;
        for erasure in self.erasures.iter().filter(|erasure| opened_at <= erasure.at) {
            personal_data::erase(register, entry, erasure);
        }
    }
}

impl History {
    /// Returns the number of changed entries. Blocks.
    pub fn expire_entries(&self, rules: &Arc<EntryRules>) -> Result<usize, HistoryError> {
        let connection = schema::open_for_reading(self.path())?;
        let expired = expired_rows(&connection, rules).map_err(|error| HistoryError::File { path: self.path().into(), error })?;
        self.rewrite_entries(rules, &expired, true)
    }

    /// Searches the rows that it has not searched for these people yet. Returns the number of changed entries. Blocks.
    pub fn erase_from_entries(&self, rules: &Arc<EntryRules>) -> Result<usize, HistoryError> {
        if rules.erasures.is_empty() {
            return Ok(0);
        }
        // The writer commits before it runs a job.
        let newest: i64 =
            self.background().run(|connection| connection.query_row("SELECT ifnull(max(number), 0) FROM entries", [], |row| row.get(0)))?;
        let connection = schema::open_for_reading(self.path())?;
        let found = rows_with_names(&connection, rules, newest).map_err(|error| HistoryError::File { path: self.path().into(), error })?;
        let Some(named) = found else { return Ok(0) };
        let changed = self.rewrite_entries(rules, &named, false)?;
        let rules = rules.clone();
        self.background().run(move |connection| {
            let transaction = connection.transaction()?;
            transaction.execute("DELETE FROM entry_erasures", [])?;
            for erasure in &rules.erasures {
                transaction.prepare_cached("INSERT INTO entry_erasures VALUES (?1, ?2)")?.execute(params![&*erasure.pseudonym, newest])?;
            }
            transaction.commit()
        })?;
        Ok(changed)
    }

    /// The writer reads each row again, so two callers cannot undo each other's changes.
    fn rewrite_entries(&self, rules: &Arc<EntryRules>, numbers: &[i64], have_expired: bool) -> Result<usize, HistoryError> {
        let mut changed = 0;
        for step in numbers.chunks(STEP_LEN) {
            let rules = rules.clone();
            let step = step.to_vec();
            changed += self.background().run(move |connection| {
                let connection = &*connection;
                schema::with_secure_delete(connection, "ON", || rewrite(connection, &rules, &step, have_expired))
            })?;
        }
        Ok(changed)
    }
}

fn rewrite(connection: &Connection, rules: &EntryRules, numbers: &[i64], have_expired: bool) -> rusqlite::Result<usize> {
    let transaction = connection.unchecked_transaction()?;
    let mut changed = 0;
    for number in numbers {
        let read = transaction.query_row("SELECT body FROM entries WHERE number = ?1", [number], |row| decode(row, 0));
        let Some(before) = read.optional()? else { continue };
        let mut entry = RegisterEntry::clone(&before);
        rules.apply(&mut entry);
        if entry != *before || have_expired {
            let update = "UPDATE entries SET search = ?2, body = ?3, is_expired = max(is_expired, ?4) WHERE number = ?1";
            changed += transaction.execute(update, params![number, &*entry.search, encode(&entry)?, have_expired])?;
        }
    }
    if changed > 0 && !have_expired {
        progress::require_wipe_for_all(&transaction)?;
    }
    transaction.commit().map(|()| changed)
}

fn expired_rows(connection: &Connection, rules: &EntryRules) -> rusqlite::Result<Vec<i64>> {
    let mut registers = connection.prepare("SELECT DISTINCT register FROM entries INDEXED BY entries_to_expire WHERE is_expired = 0")?;
    let mut expired = connection.prepare("SELECT number FROM entries WHERE is_expired = 0 AND register = ?1 AND closed_at < ?2")?;
    let mut numbers = Vec::new();
    for register in registers.query_map([], |row| row.get::<_, String>(0))? {
        let register = register?;
        for number in expired.query_map(params![register, rules.kept_since(&register)], |row| row.get(0))? {
            numbers.push(number?);
        }
    }
    Ok(numbers)
}

/// `None` if all erasures have searched up to `newest`.
fn rows_with_names(connection: &Connection, rules: &EntryRules, newest: i64) -> rusqlite::Result<Option<Vec<i64>>> {
    let mut searched = connection.prepare("SELECT number FROM entry_erasures WHERE pseudonym = ?1")?;
    let mut from = newest;
    for erasure in &rules.erasures {
        from = from.min(searched.query_row([&*erasure.pseudonym], |row| row.get(0)).optional()?.unwrap_or(0));
    }
    if from == newest {
        return Ok(None);
    }
    let mut filter = NameFilter::new(&rules.erasures);
    let mut statement = connection.prepare("SELECT number, body FROM entries WHERE number > ?1 AND number <= ?2")?;
    let mut rows = statement.query([from, newest])?;
    let mut numbers = Vec::new();
    while let Some(row) = rows.next()? {
        if filter.matches_in_json(row.get_ref(1)?.as_str()?).next().is_some() {
            numbers.push(row.get(0)?);
        }
    }
    Ok(Some(numbers))
}
