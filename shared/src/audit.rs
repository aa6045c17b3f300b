//! What audit records say: their actions, and the data of those that pages and reports read.
//!
//! A stored record keeps its action as text and its data as a value, because its hash covers them and another release may have written it.
//! The types here write exactly those, and read what they know of them.

mod action;
mod data;

pub use action::{AuditAction, AuditCategory};
pub use data::{AccessData, EffectData, ModeData, VisitStepData, Who, WorkItemData};

/// The field of a grant that [`is_passage`] takes as `evidence`.
pub const PASSAGE_FIELD: &str = "passage";
/// Its value if only a contact or a report can show that the grant was used.
pub const PASSAGE_IN_DOUBT: &str = "in-doubt";

/// Whether a record counts as one passage. A grant that is in doubt does not; `access.passed` follows if it is used. Grants from before
/// semantics version 4 have no evidence, and all count.
pub fn is_passage(action: &str, evidence: Option<&str>) -> bool {
    match AuditAction::parse(action) {
        Some(AuditAction::AccessGranted) => evidence != Some(PASSAGE_IN_DOUBT),
        Some(AuditAction::AccessPassed | AuditAction::AccessAdmitted) => true,
        _ => false,
    }
}
