//! What every subject needs while an entry is applied: the context with its audit trail, effects, work items, outgoing items for other groups,
//! permissions and local time. It knows no flow, door or visit, and reaches them only through `context::reactions`.

pub mod attachments;
pub mod caller;
pub mod context;
pub(crate) mod data_depth;
pub mod dedupe;
pub mod difference;
pub mod duty;
pub mod effect_lifecycle;
pub(crate) mod fallback_recipient;
pub(crate) mod findings;
pub mod local_time;
pub mod log_offset;
pub mod permission;
pub mod relay;
pub mod schedules;
pub mod semantics;
pub(crate) mod standing;
pub mod trace;
pub mod work_items;
pub mod work_messages;
