//! What a browser opens: the pages of the demo itself, and the web interface as each person.

pub mod progress;
mod seats;
pub mod start_page;
