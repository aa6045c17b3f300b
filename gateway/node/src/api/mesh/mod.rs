//! This gateway and its mesh.

pub mod backup;
pub mod certificates;
pub mod change_stream;
pub mod live_feed;
pub mod members;
pub mod outages;
pub mod overview;
pub mod spares;
pub mod status;
mod warnings;

use super::Routes;

pub fn routes() -> Routes {
    backup::routes()
        .merge(certificates::routes())
        .merge(change_stream::routes())
        .merge(members::routes())
        .merge(overview::routes())
        .merge(spares::routes())
        .merge(status::routes())
}
