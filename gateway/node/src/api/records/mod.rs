//! The audit trail and the history.

pub mod activity;
mod attachments;
pub mod audit;
pub mod audit_file;
mod cases;
pub mod history;
pub mod names;

use super::Routes;

pub fn routes() -> Routes {
    audit::routes().merge(activity::routes()).merge(attachments::routes()).merge(history::routes()).merge(names::routes())
}
