//! From a committed entry to the state that readers see.

pub(crate) mod applier;
pub(crate) mod bulk_changes;
pub(crate) mod catch_up;
pub(crate) mod halt;
pub(crate) mod shared_state;
pub(crate) mod state_machine;
