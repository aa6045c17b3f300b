//! Areas, credentials, visits and roll calls.

pub mod answers;
pub mod areas;
pub mod badges;
pub mod blocks;
pub mod change_over;
pub mod credentials;
pub mod door_control;
pub mod door_modes;
pub mod emergencies;
pub mod guidance;
pub mod history;
pub mod muster;
pub mod muster_links;
pub mod muster_reports;
pub mod pins;
pub mod rules;
pub mod search;
pub mod site_lists;
pub mod spare_cards;
pub mod systems;
pub mod visits;
pub mod watch_list;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[
    answers::ENDPOINTS,
    areas::ENDPOINTS,
    badges::ENDPOINTS,
    blocks::ENDPOINTS,
    change_over::ENDPOINTS,
    credentials::ENDPOINTS,
    door_control::ENDPOINTS,
    door_modes::ENDPOINTS,
    emergencies::ENDPOINTS,
    history::ENDPOINTS,
    muster::ENDPOINTS,
    muster_links::ENDPOINTS,
    muster_reports::ENDPOINTS,
    pins::ENDPOINTS,
    rules::ENDPOINTS,
    search::ENDPOINTS,
    site_lists::ENDPOINTS,
    spare_cards::ENDPOINTS,
    systems::ENDPOINTS,
    visits::actions::ENDPOINTS,
    visits::booking::ENDPOINTS,
    visits::buildings::ENDPOINTS,
    visits::documents::ENDPOINTS,
    visits::export::ENDPOINTS,
    visits::guests::ENDPOINTS,
    visits::import::ENDPOINTS,
    visits::kiosk::ENDPOINTS,
    visits::list::ENDPOINTS,
    visits::printing::ENDPOINTS,
    watch_list::ENDPOINTS,
];
