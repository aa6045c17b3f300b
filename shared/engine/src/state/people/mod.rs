//! People with their logins, badges and credentials.

pub mod badge;
pub mod changed_people;
pub mod credential;
pub mod declared_people;
pub mod ending;
pub mod identity;
pub mod person_change;
pub(super) mod person_field;
pub mod person_names;
pub mod provenance;
pub mod reach;
pub mod retention;
