//! Visits: for reception and hosts, for the tablet at an entrance, and for visitors with a link.

mod actions;
mod booking;
mod buildings;
mod documents;
mod export;
mod figures;
mod guests;
mod import;
mod import_row;
pub(crate) mod input;
mod kinds;
mod kiosk;
mod kiosk_hosts;
pub(in crate::api) mod list;
pub(in crate::api) mod namesakes;
mod photos;
mod printing;
mod proposals;
pub(in crate::api) mod rights;
pub mod rows;
mod selection;
pub(in crate::api) mod whole;

use crate::api::Routes;

pub fn routes() -> Routes {
    let all = [
        actions::routes(),
        booking::routes(),
        buildings::routes(),
        documents::routes(),
        export::routes(),
        figures::routes(),
        guests::routes(),
        import::routes(),
        kiosk::routes(),
        list::routes(),
        printing::routes(),
    ];
    all.into_iter().fold(Routes::default(), Routes::merge)
}
