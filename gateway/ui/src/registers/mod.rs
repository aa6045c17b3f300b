//! Registers and their entries. Every page is drawn from the fields and stages of its register, so none knows any one process.
//!
//! ```text
//! /registers -> /registers/NAME: board | list | figures -> /entries/ID -> repair, pass
//!                                new entry | import
//! ```

mod entry;
mod entry_form;
mod figures;
mod import;
mod repair;
mod views;

use crate::Ui;
use axum::Router;

pub fn routes() -> Router<Ui> {
    [views::routes(), figures::routes(), entry_form::routes(), import::routes(), entry::routes(), repair::routes()]
        .into_iter()
        .fold(Router::new(), Router::merge)
}
