//! People: their records, logins and permissions, the feeds that report them, and their erasure.

pub mod doubts;
pub mod draft;
pub mod edits;
pub mod erasure;
pub(crate) mod feed;
pub mod identity;
mod known_leavers;
pub(crate) mod last_day;
pub mod leaver_expiry;
pub mod lifecycle;
mod passed_cards;
pub mod permission;
pub(crate) mod requests;
pub mod retention;
pub(crate) mod waiting;
