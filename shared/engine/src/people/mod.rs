//! People: their records and logins, the badges and credentials that they hold, and what ends when they leave.

pub mod badges;
pub(crate) mod certificate_expiry;
pub mod credentials;
pub mod doubts;
pub mod draft;
pub mod edits;
pub(crate) mod ended;
pub(crate) mod endings;
pub mod guesses;
pub mod identity;
pub(crate) mod inquiry;
mod known_leavers;
pub(crate) mod last_day;
pub mod leaver_expiry;
pub mod lifecycle;
pub(crate) mod passed_cards;
mod queries;
pub(crate) mod revocations;
