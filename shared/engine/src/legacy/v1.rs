//! What happened under semantics version 1.

use crate::core::dedupe::oldest_quarter;
use crate::state::State;
use spalla_shared::time::Timestamp;

/// All kinds of deduplication keys share one limit.
pub(crate) fn make_room_for_key(state: &mut State, now: Timestamp) {
    const KEYS_LEN_MAX: usize = 100_000;
    const SWEEP_EVERY: usize = 1024;
    let keys = &mut state.dedupe_entries;
    if keys.len() % SWEEP_EVERY == SWEEP_EVERY - 1 {
        keys.retain(|_, seen| now < seen.expires_at);
    }
    if keys.len() >= KEYS_LEN_MAX {
        let cutoff = oldest_quarter(keys.values().map(|seen| seen.expires_at).collect());
        keys.retain(|_, seen| cutoff < seen.expires_at);
    }
}
