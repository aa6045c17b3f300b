//! What a browser opens: the pages of the demo itself, and the web interface as each person.

mod seats;
pub mod start_page;
