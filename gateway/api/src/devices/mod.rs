//! Devices and their buildings.

pub mod activity;
pub mod alarms;
pub mod cameras;
pub mod commands;
pub mod commissioning;
pub mod declared;
pub mod drivers;
pub mod floors;
pub mod installation;
pub mod list;
pub mod monitors;
pub mod proposals;
pub mod sites;
pub mod states;
pub mod watch;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[
    activity::ENDPOINTS,
    alarms::ENDPOINTS,
    cameras::ENDPOINTS,
    commands::ENDPOINTS,
    commissioning::ENDPOINTS,
    declared::ENDPOINTS,
    drivers::ENDPOINTS,
    floors::ENDPOINTS,
    installation::ENDPOINTS,
    list::ENDPOINTS,
    monitors::ENDPOINTS,
    proposals::ENDPOINTS,
    sites::ENDPOINTS,
    watch::ENDPOINTS,
];
