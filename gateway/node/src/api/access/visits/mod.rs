//! Visits: for reception and hosts, for the tablet at an entrance, and for visitors with a link.

pub mod actions;
pub mod booking;
pub mod buildings;
pub mod export;
pub mod guests;
pub(crate) mod input;
pub mod kiosk;
pub mod list;
mod proposals;
mod rights;
pub mod rows;

use crate::api::App;
use axum::Router;
use axum::routing::{get, post};

/// Those that need a login.
pub fn routes() -> Router<App> {
    Router::new()
        .route("/visits", get(list::list).post(booking::create))
        .route("/visits/buildings", get(buildings::list))
        .route("/visits/export", get(export::export))
        .route("/visits/{id}", get(list::show))
        .route("/visits/{id}/change", post(booking::change))
        .route("/visits/{id}/cancel", post(actions::cancel))
        .route("/visits/{id}/remind", post(actions::remind))
        .route("/visits/{id}/check-in", post(actions::check_in))
        .route("/visits/{id}/open-early", post(actions::open_early))
        .route("/visits/{id}/id-check", post(actions::check_id))
        .route("/visits/{id}/signature", post(actions::sign))
        .route("/visits/{id}/check-out", post(actions::check_out))
        .route("/visits/{id}/left", post(actions::left))
        .route("/visits/{id}/pass", post(actions::pass))
        .route("/kiosk", get(kiosk::show))
        .route("/kiosk/check-in", post(kiosk::check_in))
        .route("/kiosk/register", post(kiosk::register))
        .route("/kiosk/check-out", post(kiosk::check_out))
}
