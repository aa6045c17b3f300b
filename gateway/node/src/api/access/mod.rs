//! Areas, credentials, visits and roll calls.

pub mod areas;
pub mod credentials;
pub mod muster;
pub mod search;
pub mod visits;
pub mod watch_list;

use super::Routes;

pub fn routes() -> Routes {
    areas::routes()
        .merge(credentials::routes())
        .merge(muster::routes())
        .merge(search::routes())
        .merge(visits::routes())
        .merge(watch_list::routes())
}
