//! Areas, credentials, visits and roll calls.

pub mod areas;
pub mod badges;
pub mod blocks;
mod change_over;
pub mod credentials;
pub mod door_control;
pub mod door_modes;
pub(super) mod effects;
pub mod emergencies;
mod entitlements;
pub(super) mod fire_readiness;
pub(super) mod guidance;
mod history;
pub mod muster;
pub mod muster_links;
mod muster_reports;
mod passages;
mod pins;
mod preview;
mod rules;
pub mod search;
mod site_lists;
mod spare_cards;
mod systems;
pub(super) mod titles;
pub mod visits;
mod watch_import;
pub mod watch_list;

use super::Routes;

pub fn routes() -> Routes {
    areas::routes()
        .merge(badges::routes())
        .merge(blocks::routes())
        .merge(change_over::routes())
        .merge(credentials::routes())
        .merge(door_control::routes())
        .merge(door_modes::routes())
        .merge(emergencies::routes())
        .merge(muster::routes())
        .merge(muster_links::routes())
        .merge(muster_reports::routes())
        .merge(entitlements::routes())
        .merge(history::routes())
        .merge(passages::routes())
        .merge(pins::routes())
        .merge(preview::routes())
        .merge(rules::routes())
        .merge(search::routes())
        .merge(site_lists::routes())
        .merge(spare_cards::routes())
        .merge(systems::routes())
        .merge(visits::routes())
        .merge(watch_import::routes())
        .merge(watch_list::routes())
}
