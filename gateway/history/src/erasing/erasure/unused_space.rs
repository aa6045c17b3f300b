//! Removes the copies of erased rows: from the unused parts of the file, and from its write-ahead log.

use super::pace::Pace;
use super::progress::{self, UNUSED_SPACE};
use crate::database::rewrite;
use crate::disk::disk_space;
use crate::erasing::wipe::{Step, Wipe, has_page_table};
use crate::{History, HistoryError};
use spalla_shared::erasure::Erasure;
use std::sync::Arc;
use std::time::Duration;

/// A wipe that has had no room for a minute gives way to the erasures that have come meanwhile.
const ROOM_WAITS_MAX: usize = 60;
const ROOM_WAIT: Duration = Duration::from_secs(1);

impl History {
    /// Wipes the unused parts of the file, unless that was done for all these erasures since their last row was changed. Returns whether
    /// it has. It reads the whole file, in steps between which new records are written. Blocks.
    pub fn wipe_unused_space(&self, erasures: &[Erasure]) -> Result<bool, HistoryError> {
        let pending: Vec<Arc<str>> = self.not_erased_from(erasures, UNUSED_SPACE)?.into_iter().map(|erasure| erasure.pseudonym).collect();
        if pending.is_empty() {
            return Ok(false);
        }
        let background = self.background();
        background.run(move |connection| {
            let transaction = connection.transaction()?;
            progress::begin_wipe(&transaction, &pending)?;
            transaction.commit()?;
            connection.execute_batch("PRAGMA secure_delete = ON")
        })?;
        let wiped = self.wipe_all_pages();
        background.run(|connection| connection.execute_batch("PRAGMA secure_delete = FAST"))?;
        wiped?;
        background.run(|connection| progress::end_wipe(connection))?;
        Ok(true)
    }

    fn wipe_all_pages(&self) -> Result<(), HistoryError> {
        let background = self.background();
        if !background.run(|connection| has_page_table(connection))? {
            return self.rewrite();
        }
        let mut pace = Pace::new(&self.inner.awaited_searches);
        let mut wipe = background.run(|connection| Wipe::new(connection))?;
        let mut waits = 0;
        while waits < ROOM_WAITS_MAX {
            let free = disk_space(self.path()).map(|disk| disk.free);
            let step;
            (step, wipe) = background.run(move |connection| Ok((wipe.step(connection, free)?, wipe)))?;
            match step {
                Step::Advanced => waits = 0,
                Step::Finished => return Ok(()),
                Step::NoRoom => {
                    waits += 1;
                    std::thread::sleep(ROOM_WAIT);
                }
            }
            pace.rest();
        }
        Err(HistoryError::NoRoom)
    }

    /// Empties the write-ahead log, which has earlier versions of pages. Returns false if a reader has prevented it. Blocks.
    pub fn empty_write_ahead_log(&self) -> Result<bool, HistoryError> {
        self.background().run(|connection| rewrite::empty_log(connection))
    }

    /// Writes the file anew, without unused parts. New records wait meanwhile, so a gateway that runs wipes instead, if it can. Blocks.
    pub fn rewrite(&self) -> Result<(), HistoryError> {
        self.background().run(|connection| rewrite::rewrite(connection))
    }
}
