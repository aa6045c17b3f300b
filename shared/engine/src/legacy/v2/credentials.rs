//! The removal of ended credentials, before `Command::Sweep` did it.

/// Ended credentials are removed each time this many were added.
const SWEEP_EVERY: usize = 1024;

pub(crate) fn is_sweep_due(credentials: usize) -> bool {
    credentials % SWEEP_EVERY == SWEEP_EVERY - 1
}
