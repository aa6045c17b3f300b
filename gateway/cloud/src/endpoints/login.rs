//! Sessions of operators.

use super::Done;
use super::events::OpenAlarmRow;
use crate::store::Role;
use serde::{Deserialize, Serialize};
use spalla_api::{Access, Data, Time, endpoints};
use std::collections::BTreeMap;
use utoipa::ToSchema;

endpoints! {
    /// The ways to log in, as the login page asks for them.
    ShowLoginWays {
        route: GET "/api/v1/login",
        response: Data<LoginWays>,
        access: Access::Public,
    }

    /// Starts a session with a password.
    LogIn {
        route: POST "/api/v1/login",
        body: LoginRequest,
        response: Data<NewSession>,
        errors: { 401: "Wrong name or password" },
        access: Access::Public,
    }

    /// Where the browser logs in, as at a gateway.
    StartSignOn {
        route: POST "/api/v1/login/single-sign-on",
        response: Data<SignOnStart>,
        errors: { 403: "Single sign-on is not configured", 503: "The identity provider does not answer" },
        access: Access::Public,
    }

    /// Starts a session, and gives the person the roles of their groups, instead of all previous ones: `viewer`, or `acme:viewer` for one
    /// organisation.
    FinishSignOn {
        route: POST "/api/v1/login/single-sign-on/finish",
        body: SignOnAnswer,
        response: Data<NewSession>,
        errors: { 403: "The login was refused, or the groups have no role", 503: "The identity provider does not answer" },
        access: Access::Public,
    }

    /// Ends the session.
    LogOut {
        route: POST "/api/v1/logout",
        response: Data<Done>,
        access: Access::LoggedIn,
    }

    /// Changes the caller's password, ends all their sessions, and returns a new one.
    ChangePassword {
        route: POST "/api/v1/password",
        body: PasswordRequest,
        response: Data<NewSession>,
        errors: { 401: "No session, or `old` is wrong" },
        access: Access::LoggedIn,
    }

    /// The caller, with the variables that every page needs.
    Whoami {
        route: GET "/api/v1/whoami",
        response: Data<Caller>,
        access: Access::LoggedIn,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LoginWays {
    /// Always false.
    pub passkeys: bool,
    /// The title of the identity provider, if there is one.
    pub single_sign_on: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LoginRequest {
    /// The name, or `organisation/name`.
    pub person: String,
    pub password: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct NewSession {
    pub token: String,
    pub person: String,
    pub expires_at: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SignOnStart {
    /// Of the identity provider.
    pub url: String,
    /// The browser must return with the same value.
    pub state: String,
    /// Needed to finish the login.
    pub secret: String,
    /// Address of the pages.
    pub returns_to: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SignOnAnswer {
    /// From the identity provider.
    pub code: String,
    /// From the start of the login.
    pub secret: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PasswordRequest {
    pub old: String,
    pub new: String,
}

/// `organisation`, `permissions` and `site` are empty: they are there for the pages, which are also those of a gateway.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Caller {
    pub actor: String,
    pub name: String,
    pub organisation: String,
    pub permissions: Vec<String>,
    pub site: String,
    /// One without a name, with the time zone of the control plane.
    pub sites: Vec<CallerSite>,
    /// `viewer`, `responder` or `administrator`, by organisation. An empty name means all organisations.
    #[schema(value_type = BTreeMap<String, String>)]
    pub roles: BTreeMap<String, Role>,
    #[schema(value_type = Option<String>)]
    pub highest_role: Option<Role>,
    /// Null while no alarm is open.
    #[serde(default)]
    pub alarms: Option<AlarmNotice>,
}

/// What every page shows of the open alarms.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AlarmNotice {
    pub total: usize,
    /// The most severe one that waits for somebody, or else the most severe one.
    pub urgent: OpenAlarmRow,
    /// The highest id of those that no one has taken, snoozed or acknowledged.
    pub newest_waiting: Option<i64>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CallerSite {
    pub name: String,
    pub time_zone: String,
}
