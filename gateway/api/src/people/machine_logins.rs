//! Logins of machines without a browser: the machine asks, a person answers in the web interface, the machine takes its session.

use super::sessions::{IdentityChanged, StartedSession};
use crate::Access::{LoggedIn, Public};
use crate::{Data, Time, endpoints};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

endpoints! {
    /// Asks for a login that a person confirms elsewhere, for machines without a browser.
    RequestMachineLogin {
        route: POST "/api/v1/login/machine",
        body: NewMachineLogin,
        response: Data<StartedMachineLogin>,
        errors: { 429: "Too many requests" },
        access: Public,
    }

    /// The session, once a person has allowed it; null while no one has answered. It is returned only once.
    TakeMachineSession {
        route: POST "/api/v1/login/machine/session",
        body: MachineSecret,
        response: Data<Option<StartedSession>>,
        errors: { 403: "The person refused, or the code was used or has expired" },
        // Authenticated by the secret of the machine.
        access: Public,
    }

    /// The machine that shows this code.
    ShowMachineLogin {
        route: GET "/api/v1/machine-logins/{code}",
        path: { code: String },
        response: Data<WaitingMachine>,
        errors: { 403: "The code is wrong, was used or has expired" },
        // Only people, and only for themselves.
        access: LoggedIn,
    }

    /// Allows or refuses the login of a machine.
    AnswerMachineLogin {
        route: POST "/api/v1/machine-logins/{code}",
        path: { code: String },
        body: MachineLoginAnswer,
        response: Data<IdentityChanged>,
        errors: { 403: "The code is wrong, was used or has expired" },
        // Only people, and only for themselves.
        access: LoggedIn,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMachineLogin {
    /// What the person sees, for example `anna@build-7`.
    pub name: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct StartedMachineLogin {
    /// The person types this at `url`.
    pub code: String,
    pub url: String,
    /// The machine keeps this, and sends it with the code to get its session.
    pub secret: String,
    pub expires_at: Time,
    /// Seconds between two requests for the session.
    pub interval_s: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MachineSecret {
    pub code: String,
    pub secret: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WaitingMachine {
    pub name: String,
    /// Where its request came from.
    pub address: String,
    pub requested_at: Time,
    pub expires_at: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MachineLoginAnswer {
    /// Whether the machine gets a session of the caller.
    pub allow: bool,
}
