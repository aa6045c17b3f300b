//! Long work on the file, in small steps that the writer runs between two of its transactions. New records wait for one step at most.

use super::writer::Job;
use crate::HistoryError;
use crate::pruning::retention::FREE_MIN;
use rusqlite::Connection;
use std::path::PathBuf;
use std::sync::mpsc::{SyncSender, sync_channel};

/// Pages in the write-ahead log beyond which the work waits: 8 MB. The log cannot be used again while a backup or a search reads.
const LOG_PAGES_MAX: i64 = 2_000;
/// The work must never take the space that the log of the gateway needs.
const FREE_NEEDED: u64 = 2 * FREE_MIN;

/// Does not keep the history open.
pub struct Background {
    pub job_tx: SyncSender<Job>,
    pub path: PathBuf,
}

impl Background {
    /// Blocks until the writer has done it.
    pub fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Connection) -> rusqlite::Result<T> + Send + 'static,
    ) -> Result<T, HistoryError> {
        let (reply_tx, reply_rx) = sync_channel(1);
        // After a failure, the job is dropped, and no reply is sent.
        let _ = self.job_tx.send(Job::Run(Box::new(move |connection| drop(reply_tx.send(work(connection))))));
        let result = reply_rx.recv().map_err(|_| HistoryError::Stopped("the history thread has stopped".into()))?;
        result.map_err(|error| HistoryError::File { path: self.path.clone(), error })
    }
}

/// Whether there is room for a step of work that can wait. `free`: bytes of the disk, if they are known.
pub fn has_room(connection: &Connection, free: Option<u64>) -> rusqlite::Result<bool> {
    if free.is_some_and(|free| free < FREE_NEEDED) {
        return Ok(false);
    }
    // The pages in the log, and those of them that the file has too. `NOOP` only reports them.
    let checkpoint = |mode: &str| {
        connection.query_row(&format!("PRAGMA wal_checkpoint({mode})"), [], |row| Ok((row.get::<_, i64>(1)?, row.get::<_, i64>(2)?)))
    };
    if checkpoint("NOOP")?.0 < LOG_PAGES_MAX {
        return Ok(true);
    }
    let (pages, copied) = checkpoint("PASSIVE")?;
    Ok(pages == copied)
}
