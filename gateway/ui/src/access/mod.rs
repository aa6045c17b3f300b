//! Access management: who may open which door and when, and who has passed.

pub mod answers;
mod calendars;
mod card_format_row;
mod card_formats;
pub mod confirmation;
pub mod door_control;
pub mod editor;
mod groups;
mod history;
mod holiday_row;
pub mod person_doors;
mod rules;
mod schedules;
pub mod systems;

use crate::Ui;
use axum::Router;

pub fn routes() -> Router<Ui> {
    answers::routes()
        .merge(calendars::routes())
        .merge(card_formats::routes())
        .merge(door_control::routes())
        .merge(groups::routes())
        .merge(history::routes())
        .merge(person_doors::routes())
        .merge(rules::routes())
        .merge(schedules::routes())
        .merge(systems::routes())
}
