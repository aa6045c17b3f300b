//! Adds a door with its reader, and leads the installer until both work.
//!
//! ```text
//! name and types -> what to enter in each device -> connected -> a card is read -> the way out is recorded
//! ```

mod connection;
mod form;

pub use connection::{listeners, types};

use crate::Ui;
use axum::Router;

pub fn routes() -> Router<Ui> {
    form::routes().merge(connection::routes())
}
