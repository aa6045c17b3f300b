//! One-time links with which a person logs in and chooses a password: returned to the caller, or sent to the person by mail.

use crate::Access::Needs;
use crate::systems::mail::Delivery;
use crate::{Data, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Creates a one-time code with which the person logs in and chooses a password. It is returned only once.
    CreateLoginCode {
        route: POST "/api/v1/people/{person}/login-code",
        path: { person: String },
        response: Data<LoginLink>,
        errors: { 404: "No such person" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Sends the person a one-time link with which they log in and choose a password. The caller does not get the link.
    ///
    /// Returns the answer of the mail server, also if it refused the message.
    SendLoginMail {
        route: POST "/api/v1/people/{person}/login-mail",
        path: { person: String },
        body: LoginMail,
        response: Data<Delivery>,
        errors: { 400: "The person has no e-mail address", 404: "No such person", 409: "This gateway has no mail server" },
        access: Needs(Verb::People, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LoginLink {
    pub code: String,
    pub until: Time,
    /// The page that takes the code.
    pub url: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginMail {
    /// Of the message: `en` (default) or `de`.
    pub language: Option<String>,
}
