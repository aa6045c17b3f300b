//! Sessions of people: login, logout, and what the caller may do.

use crate::api::flows::versions;
use crate::api::{App, propose};
use crate::auth::{Login, LoginError, Principal, PrincipalKind};
use axum::extract::{Path, Query, State};
use axum::{Extension, Json};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::command::IdentityCommand;
use spalla_engine::people::permission::{self, Place};
use spalla_engine::state::work_item::WorkItem;
use spalla_service::single_sign_on::SingleSignOnError;
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginRequest {
    /// Id of the person, usually an e-mail address. With a login code it is only needed for the first operator of a mesh.
    person: Option<String>,
    /// The password; with a code, the new password.
    password: Option<String>,
    /// A one-time login code.
    code: Option<String>,
}

/// Starts a session.
#[utoipa::path(post, path = "/api/v1/login", request_body = LoginRequest,
    responses((status = 200, description = "{token, person, expires_at}", body = serde_json::Value), (status = 401, description = "Wrong name, password or code")))]
pub async fn login(
    State(app): State<App>,
    Extension(from): Extension<SocketAddr>,
    Json(request): Json<LoginRequest>,
) -> Result<Json<Value>, ApiError> {
    let login = match (&request.code, &request.person, &request.password) {
        (Some(code), person, password) => app.authenticator.log_in_with_code(code, person.as_deref(), password.as_deref()).await,
        (None, Some(person), Some(password)) => app.authenticator.log_in(person, password, from.ip()).await,
        _ => return Err(ApiError::invalid("send `person` and `password`, or a login `code`")),
    }?;
    Ok(started(&login))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasswordRequest {
    old: String,
    new: String,
}

/// Changes the password of the caller, ends all of their sessions and starts a new one.
#[utoipa::path(post, path = "/api/v1/password", request_body = PasswordRequest,
    responses((status = 200, description = "{token, person, expires_at}", body = serde_json::Value)))]
pub async fn change_password(
    State(app): State<App>,
    principal: Principal,
    Extension(from): Extension<SocketAddr>,
    Json(request): Json<PasswordRequest>,
) -> Result<Json<Value>, ApiError> {
    let person = principal.require_person()?;
    let login = app.authenticator.change_password(person, &request.old, &request.new, from.ip()).await?;
    Ok(started(&login))
}

/// The answer to every successful login.
pub(crate) fn started(Login { session, token }: &Login) -> Json<Value> {
    Json(json!({ "data": { "token": token, "person": session.person, "expires_at": session.expires_at.to_rfc3339() } }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LogoutQuery {
    /// End all sessions of the caller.
    #[serde(default)]
    all: bool,
}

/// Ends the session at all gateways.
#[utoipa::path(post, path = "/api/v1/logout", params(("all" = Option<bool>, Query, description = "End all sessions of the caller")),
    responses((status = 200, description = "The session has ended", body = serde_json::Value)))]
pub async fn logout(State(app): State<App>, principal: Principal, Query(query): Query<LogoutQuery>) -> Result<Json<Value>, ApiError> {
    let PrincipalKind::Person(session) = &principal.kind else {
        return Err(ApiError::invalid(format!("{} has no session; remove an API token with `spalla token remove`", principal.actor)));
    };
    let command = match query.all {
        true => IdentityCommand::EndSessions { person: session.person.clone(), by: principal.actor.clone() },
        false => IdentityCommand::EndSession { session: session.id.clone(), person: session.person.clone(), until: session.expires_at },
    };
    propose(&app, Command::Identity(command)).await?;
    Ok(Json(json!({ "data": {} })))
}

/// The caller, with their roles and permissions, and the buildings.
#[utoipa::path(get, path = "/api/v1/whoami", responses((status = 200,
    description = "{actor, person, name, roles, permissions, expires_at, open_work_items, brand, has_mail_server, organisation, mesh, site, sites, lockdowns, open_alarms}", body = serde_json::Value)))]
pub async fn whoami(State(app): State<App>, principal: Principal) -> Json<Value> {
    let lockdowns = lockdowns(&app);
    let open_alarms = open_alarms(&app);
    let local: BTreeSet<SiteId> = app.local_groups().iter().filter_map(|group| group.id().site()).collect();
    let open_work_items = principal.person().map(|person| open_work_items(&app, person));
    let state = app.group.state().read();
    let person = principal.person().and_then(|person| state.people.get(person));
    let expires_at = if let PrincipalKind::Person(session) = &principal.kind { Some(session.expires_at.to_rfc3339()) } else { None };
    let permissions: Vec<Verb> = Verb::ALL.into_iter().filter(|verb| principal.decide(&state, *verb, &Place::Anywhere).is_ok()).collect();
    Json(json!({ "data": {
        "actor": principal.actor, "person": principal.person(), "name": person.map(|person| &person.name),
        "roles": person.map(|person| &person.roles), "permissions": permissions, "expires_at": expires_at,
        "brand": crate::api::resources::organisation::Brand::of(&state), "has_mail_server": app.config.notify.mail.is_some() || state.mail_server().is_some(),
        "organisation": app.config.organisation, "mesh": app.config.mesh, "site": app.config.site, "sites": sites(&state, &local),
        "lockdowns": lockdowns, "open_alarms": open_alarms, "open_work_items": open_work_items,
    }}))
}

/// The declared sites, and those of gateways without a declaration: `{name, title, time_zone, is_local, gateway}`. `is_local`: this gateway has a
/// replica of the site's group, with its alarms and lockdowns. `gateway`: base URL of a gateway there, if it accepts remote connections.
fn sites(state: &spalla_engine::State, local: &BTreeSet<SiteId>) -> Vec<Value> {
    let of_gateways = state.nodes.values().map(|node| node.site.to_string());
    let names: BTreeSet<String> = state.sites.keys().map(ToString::to_string).chain(of_gateways).collect();
    let site = |name: &String| {
        let declared = state.sites.get(name.as_str());
        let (title, time_zone) = (declared.map(|site| &site.title), declared.map(|site| &site.time_zone));
        json!({ "name": name, "title": title, "time_zone": time_zone, "is_local": local.contains(&SiteId::new(name)),
            "gateway": state.nodes.values().filter(|node| node.site.as_str() == *name).find_map(|node| node.api.as_ref()) })
    };
    names.iter().map(site).collect()
}

/// How many work items the person can answer.
fn open_work_items(app: &App, person: &Arc<str>) -> usize {
    let roles = app.group.state().read().people.get(person).map(|person| person.roles.clone()).unwrap_or_default();
    let is_assigned = |item: &WorkItem| match item.to.split_once(':') {
        Some(("role", role)) => roles.iter().any(|own| **own == *role),
        Some(("user", id)) => *id == **person,
        _ => false,
    };
    app.local_groups().iter().map(|group| group.state().read().work_items.values().filter(|item| is_assigned(item)).count()).sum()
}

/// Sites with open alarms, which are running instances of flows with the tag `form: alarm`: `{site, count}`.
fn open_alarms(app: &App) -> Vec<Value> {
    let flows = versions::with_form(app, "alarm");
    let count = |group: &GroupRef| group.state().read().instances.values().filter(|instance| flows.contains(&instance.flow)).count();
    let sites = app.local_groups().into_iter().map(|group| (group.id().site().unwrap_or_else(|| app.config.site.clone()), count(&group)));
    sites.filter(|(_, count)| *count > 0).map(|(site, count)| json!({ "site": site, "count": count })).collect()
}

/// Running instances of flows with the tag `form: lockdown`: every page shows them.
pub(crate) fn lockdowns(app: &App) -> Vec<Value> {
    let flows = versions::with_form(app, "lockdown");
    let mut found = Vec::new();
    for group in app.local_groups().iter().filter(|_| !flows.is_empty()) {
        let state = group.state().read();
        for instance in state.instances.values().filter(|instance| flows.contains(&instance.flow)) {
            let input = instance.raw_input.as_ref().unwrap_or(&instance.input);
            found.push(json!({
                "site": group.id().site(), "since": instance.started_at.to_rfc3339(), "by": instance.started_by, "reason": input.get("reason"),
                "until": instance.context.get("until"), "not_locked": instance.context.get("notLocked"),
            }));
        }
    }
    found
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PermissionQuery {
    /// Default: the caller.
    person: Option<String>,
    verb: String,
    /// Default: all sites.
    site: Option<String>,
}

/// Whether a person may do something, and why. To ask about others, the caller needs the permission `people`.
#[utoipa::path(get, path = "/api/v1/permissions", params(("person" = Option<String>, Query, description = "Default: the caller"),
        ("verb" = String, Query, description = "view, start, approve, passes, open, lockdown, devices, flows, people, audit, mesh, connections or export"),
        ("site" = Option<String>, Query, description = "Default: all sites")),
    responses((status = 200, description = "{allowed, reason}", body = serde_json::Value)))]
pub async fn explain(State(app): State<App>, principal: Principal, Query(query): Query<PermissionQuery>) -> Result<Json<Value>, ApiError> {
    let verb = Verb::parse(&query.verb).ok_or_else(|| {
        let known: Vec<&str> = Verb::ALL.into_iter().map(Verb::as_str).collect();
        ApiError::invalid(format!("there is no permission `{}`; use one of {}", query.verb, known.join(", ")))
    })?;
    let place = query.site.as_ref().map_or(Place::Everywhere, |site| Place::Site(SiteId::new(site)));
    let other = query.person.as_deref().filter(|person| principal.person().is_none_or(|own| **own != **person));
    if other.is_some() {
        principal.require(&app, Verb::People, &Place::Anywhere)?;
    }
    let state = app.group.state().read();
    let decision = match other {
        None => principal.decide(&state, verb, &place),
        Some(person) => {
            let Some(person) = state.people.get(person) else { return Err(ApiError::not_found(format!("there is no person `{person}`"))) };
            permission::decide(&state, &person.roles, verb, &place).map(|role| format!("the role `{role}` allows `{verb}` {place}"))
        }
    };
    let allowed = decision.is_ok();
    let (Ok(reason) | Err(reason)) = decision;
    Ok(Json(json!({ "data": { "allowed": allowed, "reason": reason } })))
}

/// The declared and the default roles.
#[utoipa::path(get, path = "/api/v1/roles", responses((status = 200, description = "Roles with what they allow, and where", body = serde_json::Value)))]
pub async fn roles(State(app): State<App>) -> Json<Value> {
    let roles = permission::roles(&app.group.state().read());
    crate::api::with_freshness(&app, json!(roles))
}

/// Removes the password and open login codes of a person who leaves, and ends all of their sessions.
#[utoipa::path(post, path = "/api/v1/people/{person}/remove-login", params(("person" = String, Path)),
    responses((status = 200, description = "The person cannot log in any more", body = serde_json::Value)))]
pub async fn remove_login(State(app): State<App>, principal: Principal, Path(person): Path<String>) -> Result<Json<Value>, ApiError> {
    let command = IdentityCommand::SetPassword { person: person.into(), password_hash: None, by: principal.actor };
    propose(&app, Command::Identity(command)).await?;
    Ok(Json(json!({ "data": {} })))
}

/// Ends all sessions of the person, for example after a phone was lost.
#[utoipa::path(post, path = "/api/v1/people/{person}/end-sessions", params(("person" = String, Path)),
    responses((status = 200, description = "All sessions have ended", body = serde_json::Value)))]
pub async fn end_sessions(State(app): State<App>, principal: Principal, Path(person): Path<String>) -> Result<Json<Value>, ApiError> {
    propose(&app, Command::Identity(IdentityCommand::EndSessions { person: person.into(), by: principal.actor })).await?;
    Ok(Json(json!({ "data": {} })))
}

impl From<LoginError> for ApiError {
    fn from(error: LoginError) -> Self {
        let message = error.to_string();
        match error {
            LoginError::Wrong => Self::new(ErrorCode::Unauthorized, message),
            LoginError::InvalidCode | LoginError::InvalidMachineCode | LoginError::Refused => Self::new(ErrorCode::Forbidden, message),
            LoginError::Busy | LoginError::Delayed | LoginError::TooManyRequests => Self::new(ErrorCode::Busy, message),
            LoginError::InvalidPassword(_) | LoginError::IncompleteSetup => Self::invalid(message),
            LoginError::SingleSignOn(SingleSignOnError::Unreachable(_)) => Self::new(ErrorCode::ProviderUnreachable, message),
            LoginError::SingleSignOn(_) | LoginError::Passkey(_) | LoginError::OldSession => Self::new(ErrorCode::Forbidden, message),
            LoginError::Rejected(rejection) => rejection.into(),
            LoginError::Propose(error) => error.into(),
            LoginError::Internal(_) => Self::internal(message),
        }
    }
}
