//! The applied state of a group. Readers get an immutable version of it and hold no lock, so no reader delays an entry or another reader.
//!
//! An entry changes the state in place if it is brief and no reader has the current version. Otherwise it changes a copy, which then
//! becomes the current version. A copy is cheap, because it shares the large collections with its original.

use parking_lot::{MappedRwLockWriteGuard, RwLock, RwLockWriteGuard};
use spalla_engine::State;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// Most readers need microseconds. An entry waits for them as long as the last copy took, and at most this long.
const READER_WAIT_MAX: Duration = Duration::from_millis(2);
const READER_CHECK_INTERVAL: Duration = Duration::from_micros(50);

pub struct SharedState {
    current: RwLock<Arc<State>>,
    last_copy_us: AtomicU64,
    longest_lock_us: AtomicU64,
}

impl SharedState {
    pub fn new(state: State) -> Self {
        Self { current: RwLock::new(Arc::new(state)), last_copy_us: AtomicU64::new(0), longest_lock_us: AtomicU64::new(0) }
    }

    /// The current version. It never changes, and may be kept as long as the work takes.
    pub fn read(&self) -> Arc<State> {
        Arc::clone(&self.current.read())
    }

    /// For the groups of tests, which have no log.
    pub fn write(&self) -> MappedRwLockWriteGuard<'_, State> {
        RwLockWriteGuard::map(self.current.write(), |current| Arc::make_mut(current))
    }

    /// The longest time for which an entry has locked readers out since the start.
    pub fn longest_lock(&self) -> Duration {
        Duration::from_micros(self.longest_lock_us.load(Ordering::Relaxed))
    }

    /// The current version, with what `read_more` returns before the next one is published.
    pub(crate) fn read_with<T>(&self, read_more: impl FnOnce() -> T) -> (Arc<State>, T) {
        let current = self.current.read();
        (Arc::clone(&current), read_more())
    }

    /// Makes the next version. `on_publish` runs just before readers can get it. Only one thread may change the state.
    pub(crate) fn change<T>(&self, is_brief: bool, change: impl FnOnce(&mut State) -> T, on_publish: impl FnOnce(&T)) -> T {
        if is_brief && let Some(mut current) = self.lock_without_readers() {
            let locked_at = Instant::now();
            let result = change(Arc::make_mut(&mut *current));
            on_publish(&result);
            self.longest_lock_us.fetch_max(micros(locked_at.elapsed()), Ordering::Relaxed);
            return result;
        }
        let began = Instant::now();
        let mut copy = self.read().snapshot();
        self.last_copy_us.store(micros(began.elapsed()), Ordering::Relaxed);
        let result = change(&mut copy);
        self.replace(copy, || on_publish(&result));
        result
    }

    /// Makes `state` the current version. `on_publish` runs just before readers can get it.
    pub(crate) fn replace(&self, state: State, on_publish: impl FnOnce()) {
        let mut version = Arc::new(state);
        let mut current = self.current.write();
        std::mem::swap(&mut *current, &mut version);
        on_publish();
        // Freeing the previous version can take long, so the lock goes first.
        drop(current);
    }

    fn lock_without_readers(&self) -> Option<RwLockWriteGuard<'_, Arc<State>>> {
        let deadline = Instant::now() + READER_WAIT_MAX.min(Duration::from_micros(self.last_copy_us.load(Ordering::Relaxed)));
        loop {
            let mut current = self.current.write();
            if Arc::get_mut(&mut *current).is_some() {
                return Some(current);
            }
            drop(current);
            if Instant::now() >= deadline {
                return None;
            }
            std::thread::sleep(READER_CHECK_INTERVAL);
        }
    }
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;

    #[test]
    fn a_reader_keeps_its_version_while_entries_are_applied() {
        let shared = SharedState::new(State::new(GroupId::mesh()));
        for (index, is_brief) in [(1, true), (2, false)] {
            let page = shared.read();
            shared.change(is_brief, |state| state.applied = index, |_| {});
            assert_eq!((page.applied, shared.read().applied), (index - 1, index));
        }
    }

    #[test]
    fn readers_get_the_previous_version_during_a_long_entry() {
        let shared = SharedState::new(State::new(GroupId::mesh()));
        let erase = |state: &mut State| {
            state.applied = 1;
            shared.current.try_read().map(|current| current.applied)
        };
        assert_eq!(shared.change(false, erase, |_| {}), Some(0));
        assert_eq!(shared.read().applied, 1);
    }

    #[test]
    fn a_brief_entry_without_readers_needs_no_copy() {
        let shared = SharedState::new(State::new(GroupId::mesh()));
        let before = Arc::as_ptr(&shared.read());
        shared.change(true, |state| state.applied = 1, |_| {});
        assert_eq!(Arc::as_ptr(&shared.read()), before);
    }
}
