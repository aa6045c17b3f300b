//! Declared resources, the library, and the policies and approvals that govern them.

pub mod apply;
pub mod change_effect;
mod conditions;
pub mod declarations;
pub mod deletions;
mod floor_pictures;
pub mod library;
pub mod organisation;
pub mod pending_changes;
pub mod permissions;
pub mod pictures;
pub mod policies;
pub mod setup;

use super::Routes;

pub fn routes() -> Routes {
    apply::routes()
        .merge(declarations::routes())
        .merge(deletions::routes())
        .merge(library::routes())
        .merge(organisation::routes())
        .merge(pending_changes::routes())
        .merge(policies::routes())
        .merge(setup::routes())
}
