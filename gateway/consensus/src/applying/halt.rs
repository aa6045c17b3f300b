//! What happens when an entry panics. `apply` is deterministic, so it panics at every gateway, and again at each start.
//!
//! ```text
//! entry 7 panics -> reload: newest snapshot + log up to entry 6 -> the group is halted; later entries wait in the log
//! operator -> leader -> SkipEntry { 7 } at 9 -> every replica applies SkipEntry in place of 7, then 8, then 9
//! ```
//! No gateway decides by itself, because another build may apply the entry without a panic, and the states would differ.

use crate::log_store::LogStore;
use crate::storage::{EncodedSnapshot, SnapshotStore};
use crate::types::RaftEntry;
use serde::{Deserialize, Serialize};
use spalla_engine::state::suspect::Suspect;
use std::any::Any;

/// Bytes of log entries that are read at once.
const READ_LEN_MAX: usize = 4 * 1024 * 1024;

/// The entry that a replica cannot apply.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Halt {
    pub index: u64,
    /// Message of the panic.
    pub reason: String,
    pub suspect: Suspect,
}

/// How far a replica is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ApplyProgress {
    /// The newest applied entry.
    pub applied: u64,
    pub halt: Option<Halt>,
}

/// Where a replica's state is loaded from after a panic.
pub struct StoredGroup {
    pub log: LogStore,
    pub snapshots: SnapshotStore,
}

impl StoredGroup {
    pub fn newest_snapshot(&self) -> Result<Option<EncodedSnapshot>, String> {
        self.snapshots.newest().map_err(|error| error.to_string())
    }

    /// Calls `handle` for the entries `from..to` in order, until it returns false. Fails if one is missing.
    pub fn for_each_entry(&self, from: u64, to: u64, mut handle: impl FnMut(RaftEntry) -> Result<bool, String>) -> Result<(), String> {
        let mut next = from;
        while next < to {
            let entries = self.log.read_entries(next, to, READ_LEN_MAX).map_err(|error| error.to_string())?;
            if entries.first().map(|entry| entry.log_id.index) != Some(next) {
                return Err(format!("log entry {next} is missing"));
            }
            for entry in entries {
                next = entry.log_id.index + 1;
                if !handle(entry)? {
                    return Ok(());
                }
            }
        }
        Ok(())
    }
}

pub fn panic_message(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<String>().map(String::as_str).or_else(|| panic.downcast_ref::<&str>().copied());
    text.unwrap_or("panic without a message").chars().take(500).collect()
}
