//! Registers. Open entries come from the states of the site groups, and closed ones from the history.

mod changes;
mod entries;
mod export;
mod figures;
mod import;
mod list;
mod rights;
mod rows;
mod selection;

use super::Routes;
pub(super) use entries::{find_entries, sees_file};
pub(super) use figures::Count;
pub(super) use list::{count_running_entries, running_entries};
pub(super) use rights::sees_any;

pub fn routes() -> Routes {
    let subjects = [list::routes(), entries::routes(), changes::routes(), figures::routes(), export::routes(), import::routes()];
    subjects.into_iter().fold(Routes::default(), Routes::merge)
}
