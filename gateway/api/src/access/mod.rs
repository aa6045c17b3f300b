//! Areas, credentials, visits and roll calls.

pub mod areas;
pub mod credentials;
pub mod muster;
pub mod search;
pub mod visits;
pub mod watch_list;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[
    areas::ENDPOINTS,
    credentials::ENDPOINTS,
    muster::ENDPOINTS,
    search::ENDPOINTS,
    visits::actions::ENDPOINTS,
    visits::booking::ENDPOINTS,
    visits::buildings::ENDPOINTS,
    visits::export::ENDPOINTS,
    visits::guests::ENDPOINTS,
    visits::kiosk::ENDPOINTS,
    visits::list::ENDPOINTS,
    watch_list::ENDPOINTS,
];
