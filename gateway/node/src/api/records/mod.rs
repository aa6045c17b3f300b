//! The audit trail and the history.

pub mod activity;
pub mod audit;
pub mod audit_file;
mod cases;
pub mod history;
pub mod names;

use super::Routes;

pub fn routes() -> Routes {
    audit::routes().merge(activity::routes()).merge(history::routes()).merge(names::routes())
}
