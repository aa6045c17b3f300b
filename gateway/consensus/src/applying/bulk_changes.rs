//! Recognises large deploys and imports, and asks for a snapshot after them. Their few entries take seconds to apply, and each restart
//! would repeat that while the doors wait.

use parking_lot::Mutex;
use spalla_engine::command::{SiteCommand, StagedCommand, WorkItemAction};
use spalla_engine::declare::deploy::ENTRY_RESOURCES_MAX;
use spalla_engine::state::pending_change::Change;
use spalla_engine::{Command, State};
use spalla_shared::id::WorkItemId;
use std::time::{Duration, Instant};

/// An entry with this many audit records is part of a bulk change. A card or a step of a flow has only a few.
pub const BULK_RECORDS_MIN: usize = 50;
/// Fewer records are not worth a snapshot.
const TOTAL_RECORDS_MIN: usize = 2_000;
/// After this time without such an entry, a bulk change has ended.
const QUIET_TIME: Duration = Duration::from_secs(2);

/// The records of bulk changes since the newest snapshot, and when the last of them was applied.
#[derive(Default)]
pub struct BulkChanges(Mutex<Option<(usize, Instant)>>);

impl BulkChanges {
    pub fn note_entry(&self, records: usize) {
        if records >= BULK_RECORDS_MIN {
            let mut changes = self.0.lock();
            *changes = Some((changes.map_or(0, |(total, _)| total) + records, Instant::now()));
        }
    }

    pub fn clear(&self) {
        *self.0.lock() = None;
    }

    pub fn is_snapshot_due(&self, now: Instant) -> bool {
        self.0.lock().is_some_and(|(total, last_at)| total >= TOTAL_RECORDS_MIN && now >= last_at + QUIET_TIME)
    }
}

/// Whether applying `command` can take a time that grows with the company. These commands are rare enough to get a copy of the state each.
pub fn can_take_long(command: &Command) -> bool {
    matches!(
        command.without_plan(),
        Command::Deploy { .. }
            | Command::Staged(StagedCommand::Commit { .. })
            | Command::Delete { .. }
            | Command::Change(_)
            | Command::WorkItem { action: WorkItemAction::DecideChange { .. }, .. }
            | Command::People { .. }
            | Command::GroupMembers { .. }
            | Command::Feed(_)
            | Command::ReviewLeavers
            | Command::Erase { .. }
            | Command::Sweep
            | Command::EnableSemantics { .. }
            | Command::Site(SiteCommand::Mirror { .. })
    )
}

/// Whether `command` can declare more resources than one entry holds.
pub fn is_large_deploy(state: &State, command: &Command) -> bool {
    match command.without_plan() {
        Command::Staged(StagedCommand::Commit { .. }) => true,
        Command::WorkItem { id, action: WorkItemAction::DecideChange { .. }, .. } => decides_large_change(state, id),
        _ => false,
    }
}

/// Whether the work item belongs to a change of more resources than one entry holds.
pub fn decides_large_change(state: &State, item: &WorkItemId) -> bool {
    let is_large = |change: &Change| matches!(change, Change::Resources(resources) if resources.len() > ENTRY_RESOURCES_MAX);
    state.change_of(item).is_some_and(|(_, pending)| is_large(&pending.change))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_due_only_after_the_end_of_a_large_change() {
        for (entries, records, is_due) in [(10_000, 5, false), (1, 500, false), (1, 20_000, true), (100, 200, true)] {
            let (changes, began) = (BulkChanges::default(), Instant::now());
            (0..entries).for_each(|_| changes.note_entry(records));
            let later = Instant::now() + QUIET_TIME;
            assert!(!changes.is_snapshot_due(began));
            assert_eq!(changes.is_snapshot_due(later), is_due, "{entries} entries of {records} records");
            changes.clear();
            assert!(!changes.is_snapshot_due(later));
        }
    }
}
