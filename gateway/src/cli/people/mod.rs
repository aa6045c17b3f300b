//! People, their badges, logins and tokens.

pub mod badge;
pub mod login;
pub mod person;
pub mod person_changes;
pub mod person_list;
pub mod personal_data;
pub mod token;
