//! Keeps the history within its limits and the disk usable. Runs on the writer's thread, between two transactions.

use super::deleted::Signer;
use super::prune::{self, STEP_ROWS};
use super::retention::{FREE_MIN, Kind, Order, Retention, next_shed, reserve};
use crate::audit::trail;
use crate::database::schema::file_space;
use crate::disk::{DiskSpace, ReserveFile};
use crate::writing::write_error::WriteError;
use rusqlite::Connection;
use spalla_broker::clock::wall_now;
use std::time::{Duration, Instant};

/// Time between two checks while nothing has expired.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// The same while the disk is almost full: another program may be writing to it.
const LOW_DISK_CHECK_INTERVAL: Duration = Duration::from_secs(2);
const WARNING_INTERVAL: Duration = Duration::from_secs(600);
/// Pause after a step, as a multiple of its duration: deletions use at most a fifth of the time, so the queue of new entries stays short.
const PAUSE_FACTOR: u32 = 4;
const PAUSE_MIN: Duration = Duration::from_millis(10);

/// Rows deleted at once to make room on a full disk.
const ROOM_ROWS: usize = 50;
/// Unused space that stays in the file for new rows. More than this, and more than an eighth of the file, is returned to the disk.
const UNUSED_MAX: i64 = 64 * 1024 * 1024;
/// Database pages returned to the disk in one step.
const VACUUM_PAGES: u32 = 1_000;

/// What deletes history, and when.
pub struct Pruner {
    pub retention: Retention,
    pub sign: Signer,
    disk_space: Box<dyn Fn() -> Option<DiskSpace> + Send>,
    reserve_file: ReserveFile,
    due_at: Instant,
    /// When the operator was last warned that history is deleted before its time.
    warned_at: Option<Instant>,
}

impl Pruner {
    /// `disk_space` measures the disk with the history.
    pub fn new(
        retention: Retention,
        sign: Signer,
        reserve_file: ReserveFile,
        disk_space: impl Fn() -> Option<DiskSpace> + Send + 'static,
    ) -> Self {
        Self { retention, sign, disk_space: Box::new(disk_space), reserve_file, due_at: Instant::now(), warned_at: None }
    }

    pub fn time_until_due(&self) -> Duration {
        self.due_at.saturating_duration_since(Instant::now())
    }

    /// Deletes a small part of what has expired, if it is time for that.
    pub fn step_if_due(&mut self, connection: &mut Connection) -> Result<(), WriteError> {
        let started_at = Instant::now();
        if started_at < self.due_at {
            return Ok(());
        }
        let rows = match self.step(connection, None) {
            // Deletions need space, too.
            Err(WriteError::DiskFull) => usize::from(self.make_room(connection)?),
            rows => rows?,
        };
        let pause = match rows {
            0 if self.is_disk_low() => LOW_DISK_CHECK_INTERVAL,
            0 => {
                self.reserve_file.create();
                CHECK_INTERVAL
            }
            _ => (started_at.elapsed() * PAUSE_FACTOR).max(PAUSE_MIN),
        };
        self.due_at = Instant::now() + pause;
        Ok(())
    }

    /// Deletes a small part of what `order` selects; without one, of what has expired or must leave an almost full disk. Returns the number of
    /// deleted rows, and of database pages that were returned to the disk.
    pub fn step(&mut self, connection: &mut Connection, order: Option<Order>) -> Result<usize, WriteError> {
        let Some(disk) = (self.disk_space)() else { return self.delete_some(connection, order, None) };
        // What remains of a block is written anew, which can take a page more for a moment.
        allow_growth(connection, true)?;
        let rows = self.delete_some(connection, order, Some(disk));
        allow_growth(connection, disk.free >= FREE_MIN)?;
        rows
    }

    fn delete_some(&mut self, connection: &mut Connection, order: Option<Order>, disk: Option<DiskSpace>) -> Result<usize, WriteError> {
        let orders = match order {
            Some(order) => vec![order],
            None => {
                let stored = prune::stored(connection)?;
                // A wrong clock of this machine must not delete anything.
                let Some(now) = trail::newest_at(connection)?.map(|newest| newest.min(wall_now())) else { return Ok(0) };
                let shed = disk.and_then(|disk| next_shed(&stored, disk, now));
                if let Some(order) = shed {
                    self.warn(order.kind);
                }
                shed.into_iter().chain(self.retention.next_expired(&stored, now)).collect()
            }
        };
        let mut rows = 0;
        for order in &orders {
            let transaction = connection.transaction()?;
            rows = prune::delete_oldest(&transaction, order, STEP_ROWS, &self.sign)?;
            transaction.commit()?;
            if rows > 0 {
                break;
            }
        }
        Ok(rows + return_space(connection, disk.is_some_and(|disk| disk.free < reserve(disk)))?)
    }

    /// Makes room in the file on a full disk: deletes the oldest traces, then instances, then audit records. Returns whether there is more
    /// room now.
    pub fn make_room(&mut self, connection: &mut Connection) -> Result<bool, WriteError> {
        let is_released = self.reserve_file.release();
        // Moves everything into the database, so that the space of the write-ahead log can be used again.
        let _ = connection.query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |_| Ok(()));
        allow_growth(connection, false)?;
        for kind in Kind::ALL {
            // Audit records that were not exported are lost for good, so they go one block at a time.
            let rows_max = if kind == Kind::Audit { 1 } else { ROOM_ROWS };
            let deleted = connection.transaction().map_err(WriteError::from).and_then(|transaction| {
                let rows = prune::delete_oldest(&transaction, &Order::oldest(kind), rows_max, &self.sign)?;
                transaction.commit()?;
                Ok(rows)
            });
            match deleted {
                Ok(0) => {}
                Ok(_) => {
                    self.warn(kind);
                    return Ok(true);
                }
                Err(WriteError::DiskFull) => return Ok(is_released),
                Err(error) => return Err(error),
            }
        }
        Ok(is_released)
    }

    fn warn(&mut self, kind: Kind) {
        if self.warned_at.is_none_or(|at| at.elapsed() > WARNING_INTERVAL) {
            self.warned_at = Some(Instant::now());
            tracing::warn!(kind = kind.as_str(), "the disk is almost full: the oldest history is deleted before its time");
        }
    }

    fn is_disk_low(&self) -> bool {
        (self.disk_space)().is_some_and(|disk| disk.free < reserve(disk))
    }
}

/// Without growth, new rows replace the oldest ones. Otherwise the content of the write-ahead log could have no place in the file, and the log
/// could never be used again. The limit cannot be lower than the current size of the file.
fn allow_growth(connection: &Connection, is_allowed: bool) -> rusqlite::Result<()> {
    let page_count_max = if is_allowed { u32::MAX - 1 } else { 1 };
    connection.query_row(&format!("PRAGMA max_page_count = {page_count_max}"), [], |_| Ok(()))
}

/// Returns a part of the unused space to the disk, if there is a lot of it or the disk is almost full. New rows use the rest, which is cheaper
/// than shrinking and growing the file all the time. Returns the number of pages.
fn return_space(connection: &Connection, is_disk_low: bool) -> rusqlite::Result<usize> {
    let before = file_space(connection)?;
    if before.unused == 0 || (!is_disk_low && before.unused <= UNUSED_MAX.max(before.size / 8)) {
        return Ok(0);
    }
    // Each step of the statement returns one page.
    connection.pragma(None, "incremental_vacuum", VACUUM_PAGES, |_| Ok(()))?;
    // The file shrinks at the next checkpoint.
    connection.query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |_| Ok(()))?;
    // Files of older builds cannot shrink.
    Ok(usize::try_from((before.unused - file_space(connection)?.unused) / 4096).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_returns_many_pages_to_the_disk() {
        let folder = tempfile::tempdir().unwrap();
        let connection = crate::database::schema::open_for_writing(&folder.path().join("history.db")).unwrap();
        connection.execute_batch("CREATE TABLE large AS SELECT zeroblob(5000000); DROP TABLE large").unwrap();
        assert_eq!(return_space(&connection, true), Ok(VACUUM_PAGES as usize));
    }
}
