//! People, their logins, tokens and permissions.

pub mod changes;
pub mod import;
pub mod list;
pub mod login_links;
pub mod machine_logins;
pub mod messages;
pub mod passkeys;
pub mod passwords;
pub mod personal_data;
pub mod photos;
pub mod scim;
pub mod sessions;
pub mod single_sign_on;
pub mod tokens;

use super::Routes;

pub fn routes() -> Routes {
    list::routes()
        .merge(import::routes())
        .merge(changes::routes())
        .merge(login_links::routes())
        .merge(machine_logins::routes())
        .merge(messages::routes())
        .merge(passkeys::routes())
        .merge(personal_data::routes())
        .merge(photos::routes())
        .merge(sessions::routes())
        .merge(single_sign_on::routes())
        .merge(tokens::routes())
}
