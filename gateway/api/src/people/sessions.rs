//! Sessions of people: login, logout, and what the caller may do.

use crate::Access::{LoggedIn, Needs, Public};
use crate::resources::organisation::Brand;
use crate::{Data, Page, PageQuery, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Starts a session.
    LogIn {
        route: POST "/api/v1/login",
        body: LoginRequest,
        response: Data<StartedSession>,
        errors: { 401: "Wrong name, password or code" },
        access: Public,
    }

    /// Changes the password of the caller, ends all of their sessions and starts a new one.
    ChangePassword {
        route: POST "/api/v1/password",
        body: PasswordRequest,
        response: Data<StartedSession>,
        access: LoggedIn,
    }

    /// Ends the session at all gateways.
    LogOut {
        route: POST "/api/v1/logout",
        query: LogoutQuery,
        response: Data<IdentityChanged>,
        access: LoggedIn,
    }

    /// The caller, with their roles and permissions, and the buildings.
    WhoAmI {
        route: GET "/api/v1/whoami",
        response: Data<Caller>,
        access: LoggedIn,
    }

    /// Whether a person may do something, and why. To ask about others, the caller needs the permission `people`.
    ExplainPermission {
        route: GET "/api/v1/permissions",
        query: PermissionQuery,
        response: Data<PermissionDecision>,
        access: LoggedIn,
    }

    /// The declared and the default roles, with what they allow, and where.
    ListRoles {
        route: GET "/api/v1/roles",
        query: PageQuery,
        response: Page<RoleRow>,
        access: LoggedIn,
    }

    /// Removes the password and open login codes of a person who leaves, and ends all of their sessions.
    RemoveLogin {
        route: POST "/api/v1/people/{person}/remove-login",
        path: { person: String },
        response: Data<IdentityChanged>,
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Ends all sessions of the person, for example after a phone was lost.
    EndSessions {
        route: POST "/api/v1/people/{person}/end-sessions",
        path: { person: String },
        response: Data<IdentityChanged>,
        access: Needs(Verb::People, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginRequest {
    /// Id of the person, usually an e-mail address. With a login code it is only needed for the first operator of a mesh.
    pub person: Option<String>,
    /// The password; with a code, the new password.
    pub password: Option<String>,
    /// A one-time login code.
    pub code: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasswordRequest {
    pub old: String,
    pub new: String,
}

/// The response to every successful login.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct StartedSession {
    pub token: String,
    pub person: String,
    pub expires_at: Time,
}

/// The change of a login, session, passkey or token is committed.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct IdentityChanged {}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct LogoutQuery {
    /// End all sessions of the caller.
    #[serde(default)]
    pub all: bool,
}

/// `person`, `name`, `roles`, `expires_at` and `open_work_items` are null if the caller is not a person.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Caller {
    pub actor: Actor,
    pub person: Option<String>,
    pub name: Option<String>,
    pub roles: Option<Vec<String>>,
    /// Titles of the declared roles that the caller sees, by name.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub role_titles: std::collections::BTreeMap<String, String>,
    /// What the caller may do at any site.
    pub permissions: Vec<Verb>,
    /// Those of `permissions` that hold at some sites only.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub limited_permissions: Vec<Verb>,
    /// End of the session.
    pub expires_at: Option<Time>,
    /// Number of work items that the person can answer.
    pub open_work_items: Option<usize>,
    #[serde(default)]
    pub brand: Brand,
    #[serde(default)]
    pub has_mail_server: bool,
    /// The caller sees a pool.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_pools: bool,
    /// The caller sees the entries of a register.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_registers: bool,
    pub organisation: String,
    pub mesh: String,
    /// The site of this gateway.
    pub site: SiteId,
    /// The declared sites, those of gateways, and those that have devices and have lost their gateway.
    pub sites: Vec<KnownSite>,
    /// Lists at this gateway lack the work items and passes of these buildings. Without those that are off limits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sites_elsewhere: Vec<SiteElsewhere>,
    /// Sites without a current replica here that have reported a lockdown of the whole building. What their doors confirm is not known.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lockdowns_elsewhere: Vec<SiteId>,
    /// Of whole buildings. Like `door_modes`, without the buildings that are off limits.
    pub lockdowns: Vec<RunningLockdown>,
    /// The sites with a lockdown or a fire release, also of an area, of whose groups this gateway has a replica.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub door_modes: Vec<crate::access::door_modes::SiteModes>,
    /// The buildings that a flow with the tag `form: evacuation` evacuates, until its all-clear.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub evacuations: Vec<RunningEvacuation>,
    /// The gravest emergency of each building, and what it means for the caller. The one that concerns them most comes first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub emergencies: Vec<crate::access::guidance::Guidance>,
    /// Absent while nothing has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outages: Option<crate::mesh::overview::Outages>,
    /// Sites with open alarms, of those that the caller sees.
    pub open_alarms: Vec<OpenAlarmCount>,
    /// Of those alarms, the newest that no one has taken or snoozed; else the newest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub urgent_alarm: Option<crate::devices::alarms::OpenAlarm>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RunningEvacuation {
    pub site: SiteId,
    pub since: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct KnownSite {
    pub name: String,
    /// Null if the site is not declared.
    pub title: Option<String>,
    /// Null if the site is not declared.
    pub time_zone: Option<String>,
    /// This gateway has a replica of the site's group, with its alarms and lockdowns.
    pub is_local: bool,
    /// The site of a witness, which is no building.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_witness: bool,
    /// The roles of the caller are limited to other buildings.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_off_limits: bool,
    /// It has lost its last gateway, for example in a restore, and none of its devices is connected to another.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_gateway: bool,
    /// It has an emergency plan that the caller may start.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_plans_to_start: bool,
    /// Base URL of a gateway there, if it accepts remote connections.
    pub gateway: Option<String>,
}

/// A building that has a gateway, and no loaded replica at this one.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SiteElsewhere {
    pub name: SiteId,
    pub title: String,
    /// Base URL of a gateway there, if it accepts remote connections.
    pub gateway: Option<String>,
}

/// The lockdown of a building.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RunningLockdown {
    pub site: Option<SiteId>,
    pub since: Time,
    pub by: Actor,
    pub reason: Option<Value>,
    /// When its flow will end it.
    pub until: Option<Value>,
    /// Names of the first doors that have not confirmed it.
    pub not_locked: Option<Value>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenAlarmCount {
    pub site: SiteId,
    pub count: usize,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct PermissionQuery {
    /// Default: the caller.
    pub person: Option<String>,
    /// view, start, approve, passes, open, lockdown, devices, flows, people, audit, mesh, connections or export.
    pub verb: String,
    /// Default: all sites.
    pub site: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PermissionDecision {
    pub allowed: bool,
    pub reason: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RoleRow {
    pub name: String,
    pub title: String,
    pub allows: Vec<Verb>,
    /// Empty: all sites.
    pub sites: Vec<String>,
}
