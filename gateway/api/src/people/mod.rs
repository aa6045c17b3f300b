//! People, their logins, tokens and permissions.

pub mod card_list;
pub mod changes;
pub mod import;
pub mod list;
pub mod login_links;
pub mod machine_logins;
pub mod messages;
pub mod passkeys;
pub mod personal_data;
pub mod photos;
pub mod sessions;
pub mod single_sign_on;
pub mod tokens;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[
    changes::ENDPOINTS,
    import::ENDPOINTS,
    list::ENDPOINTS,
    login_links::ENDPOINTS,
    machine_logins::ENDPOINTS,
    messages::ENDPOINTS,
    passkeys::ENDPOINTS,
    personal_data::ENDPOINTS,
    photos::ENDPOINTS,
    sessions::ENDPOINTS,
    single_sign_on::ENDPOINTS,
    tokens::ENDPOINTS,
];
