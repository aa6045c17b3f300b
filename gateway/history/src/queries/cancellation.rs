//! Ends queries whose caller has gone, for example because a browser has left the page. Otherwise they would occupy threads and the disk for
//! minutes.
//!
//! Statements poll a flag, because SQLite forgets an interrupt that arrives before or between them.

use rusqlite::Connection;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Instructions of SQLite's virtual machine between two checks of the flag.
const CHECK_INTERVAL: i32 = 1_000;

/// Dropped by the caller; interrupts the query if it is still running.
pub struct CancelOnDrop(Arc<AtomicBool>);

/// Held by the thread that runs the query.
pub struct RunningQuery(Arc<AtomicBool>);

pub fn cancellable() -> (CancelOnDrop, RunningQuery) {
    let is_cancelled = Arc::<AtomicBool>::default();
    (CancelOnDrop(is_cancelled.clone()), RunningQuery(is_cancelled))
}

impl RunningQuery {
    /// Applies to all statements on the connection until the next query starts there.
    pub fn start(self, connection: &mut Connection) -> rusqlite::Result<()> {
        connection.progress_handler(CHECK_INTERVAL, Some(move || self.0.load(Ordering::Relaxed)))
    }
}

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cancellation_between_two_statements_ends_that_query_and_not_the_next() {
        const COUNT: &str = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000) SELECT max(i) FROM n";
        let mut connection = Connection::open_in_memory().unwrap();
        let count = |connection: &Connection| {
            connection.query_row(COUNT, [], |row| row.get::<_, i64>(0)).map_err(|error| error.sqlite_error_code())
        };
        for _ in 0..2 {
            let (cancel, running) = cancellable();
            running.start(&mut connection).unwrap();
            assert_eq!(count(&connection), Ok(5_000));
            drop(cancel);
            assert_eq!(count(&connection), Err(Some(rusqlite::ErrorCode::OperationInterrupted)));
        }
    }
}
