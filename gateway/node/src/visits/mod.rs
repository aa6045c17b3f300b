//! Visits as a gateway reads them, for the API and for messages. The register itself is in `spalla_engine::visits`.

mod calendar;
mod emergency;
mod guest_view;
mod late_screening;

mod photos;
mod print_jobs;
mod printers;
mod reception;
mod register;
mod screening;
mod watch_list;

pub use calendar::Meeting;
pub use emergency::emergency_at;
pub(crate) use guest_view::system_codes;
pub use guest_view::{building_view, format_code, guest_view, parse_code, pass_view, unconfirmed_doors};
pub use late_screening::screen_missed_visits;
pub use photos::{PHOTO_SIZE_MAX, Photos};
pub use print_jobs::PrintJobs;
pub use printers::{Printers, can_print};
pub use reception::Reception;
pub use register::Register;
pub use screening::open_entries;
pub use watch_list::Description;
