//! Devices and their buildings.

mod activity;
pub mod alarm_pictures;
pub mod alarms;
mod bridges;
pub mod cameras;
mod commands;
pub mod commissioning;
pub mod declared;
mod drivers;
pub mod floors;
pub mod installation;
pub mod list;
mod monitors;
pub mod proposals;
pub mod reachability;
pub mod remote;
pub mod rewiring;
pub mod sites;
pub mod states;
pub mod watch;

use super::Routes;

pub fn routes() -> Routes {
    alarms::routes()
        .merge(activity::routes())
        .merge(cameras::routes())
        .merge(commands::routes())
        .merge(commissioning::routes())
        .merge(declared::routes())
        .merge(drivers::routes())
        .merge(floors::routes())
        .merge(installation::routes())
        .merge(list::routes())
        .merge(monitors::routes())
        .merge(proposals::routes())
        .merge(sites::routes())
        .merge(watch::routes())
}
