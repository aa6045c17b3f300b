//! What the engine did under earlier semantics versions. A data folder has log entries after its snapshot, and a mesh keeps its version
//! until all gateways are upgraded, so this code still runs. It never changes.
//!
//! ```text
//! today's code -> state.rules().named_question() -> yes: goes on
//!                                                -> no:  a line or two in place, or a function of `v1`, `v2`, ...
//! ```
//! [`Rules`] is the lowest layer of the engine. A function in `vN` is what happened up to version N. It counts as a part of the module that
//! leaves for it, and may use what that module may use.

mod rules;
pub(crate) mod v1;
pub(crate) mod v2;
pub(crate) mod v3;

pub use rules::Rules;
