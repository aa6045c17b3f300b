//! Sessions of people: login, logout, and what the caller may do.

use crate::api::access::door_modes::site_modes;
use crate::api::access::{emergencies::may_start, guidance};
use crate::api::flows::pools;
use crate::api::flows::versions;
use crate::api::resources::organisation::brand_of;
use crate::api::sight::{Sight, own_sites};
use crate::api::{App, Routes, pagination, propose};
use crate::auth::{Login, LoginError, Principal, PrincipalKind};
use axum::Extension;
use serde_json::json;
use spalla_api::access::door_modes::SiteModes;
use spalla_api::people::sessions::{
    Caller, ChangePassword, EndSessions, ExplainPermission, IdentityChanged, KnownSite, ListRoles, LogIn, LogOut, OpenAlarmCount,
    PermissionDecision, RemoveLogin, RoleRow, RunningEvacuation, RunningLockdown, StartedSession, WhoAmI,
};
use spalla_api::{ApiError, Data, ErrorCode, Page};
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::command::IdentityCommand;
use spalla_engine::core::permission::{self, Place, Sites};
use spalla_engine::emergencies::evacuation::evacuations;
use spalla_engine::state::work_item::WorkItem;
use spalla_service::single_sign_on::SingleSignOnError;
use spalla_shared::id::SiteId;
use spalla_shared::resource::Role;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

pub fn routes() -> Routes {
    Routes::default()
        .serve(login)
        .serve(change_password)
        .serve(logout)
        .serve(whoami)
        .serve(explain)
        .serve(roles)
        .serve(remove_login)
        .serve(end_sessions)
}

async fn login(app: App, Extension(from): Extension<SocketAddr>, LogIn { body: request }: LogIn) -> Result<Data<StartedSession>, ApiError> {
    let login = match (&request.code, &request.person, &request.password) {
        (Some(code), person, password) => app.authenticator.log_in_with_code(code, person.as_deref(), password.as_deref()).await,
        (None, Some(person), Some(password)) => app.authenticator.log_in(person, password, from.ip()).await,
        _ => return Err(ApiError::invalid("send `person` and `password`, or a login `code`")),
    }?;
    Ok(started(&login))
}

async fn change_password(
    app: App,
    (principal, Extension(from)): (Principal, Extension<SocketAddr>),
    ChangePassword { body: request }: ChangePassword,
) -> Result<Data<StartedSession>, ApiError> {
    let person = principal.require_person()?;
    let login = app.authenticator.change_password(person, &request.old, &request.new, from.ip()).await?;
    Ok(started(&login))
}

/// The answer to every successful login.
pub(crate) fn started(Login { session, token }: &Login) -> Data<StartedSession> {
    Data { data: StartedSession { token: token.clone(), person: session.person.to_string(), expires_at: session.expires_at.into() } }
}

async fn logout(app: App, principal: Principal, LogOut { query }: LogOut) -> Result<Data<IdentityChanged>, ApiError> {
    let PrincipalKind::Person(session) = &principal.kind else {
        return Err(ApiError::invalid(format!("{} has no session; remove an API token with `spalla token remove`", principal.actor)));
    };
    let command = match query.all {
        true => IdentityCommand::EndSessions { person: session.person.clone(), by: principal.actor.clone() },
        false => IdentityCommand::EndSession { session: session.id.clone(), person: session.person.clone(), until: session.expires_at },
    };
    propose(&app, Command::Identity(command)).await?;
    Ok(Data { data: IdentityChanged {} })
}

async fn whoami(app: App, principal: Principal, _: WhoAmI) -> Result<Data<Caller>, ApiError> {
    let (sight, own_sites) = (Sight::of(&app, &principal), own_sites(&app, &principal));
    let outages = crate::api::mesh::outages::of(&app, &own_sites);
    let mut door_modes = door_modes(&app);
    let mut lockdowns = lockdowns_of(&app, &door_modes);
    door_modes.retain(|modes| own_sites.contains(Some(&modes.site)));
    lockdowns.retain(|lockdown| lockdown.site.is_none() || own_sites.contains(lockdown.site.as_ref()));
    let mut open_alarms = open_alarms(&app, &sight);
    open_alarms.retain(|alarms| sight.views(Some(&alarms.site)));
    let urgent_alarm = if open_alarms.is_empty() { None } else { crate::api::devices::alarms::most_urgent(&app, &sight) };
    let local: BTreeSet<SiteId> = app.loaded_sites();
    let open_work_items = principal.person().map(|_| open_work_items(&app, &sight));
    let emergencies = guidance::of_caller(&app, &principal);
    let lockdowns_elsewhere = app.lockdowns_elsewhere().into_iter().filter(|site| own_sites.contains(Some(site))).collect();
    let sites_elsewhere = app.sites_elsewhere(|site| own_sites.contains(Some(site)));
    let state = app.group.state().read();
    let person = principal.person().and_then(|person| state.person(person));
    let expires_at = if let PrincipalKind::Person(session) = &principal.kind { Some(session.expires_at.into()) } else { None };
    let permissions: Vec<Verb> = Verb::ALL.into_iter().filter(|verb| principal.decide(&state, *verb, &Place::Anywhere).is_ok()).collect();
    let viewed = principal.sites(&state, Verb::View);
    let has_pools = permissions.contains(&Verb::View) && state.all_pools().any(|known| pools::is_seen(&known.pool, &viewed));
    let is_seen = |role: &&spalla_shared::resource::Role| {
        let is_at_own_site = role.sites.iter().all(|site| own_sites.contains(Some(&spalla_shared::id::SiteId::new(site))));
        person.is_some_and(|person| person.roles.contains(&role.name)) || permissions.contains(&Verb::View) && is_at_own_site
    };
    let titled_roles = state.declared_roles().filter(is_seen).filter(|role| !role.title.is_empty());
    let data = Caller {
        role_titles: titled_roles.map(|role| (role.name.to_string(), role.title.to_string())).collect(),
        actor: principal.actor.clone(),
        person: principal.person().map(ToString::to_string),
        name: person.map(|person| person.name.to_string()),
        roles: person.map(|person| person.roles.iter().map(ToString::to_string).collect()),
        limited_permissions: permissions
            .iter()
            .copied()
            .filter(|verb| principal.decide(&state, *verb, &Place::Everywhere).is_err())
            .collect(),
        permissions,
        expires_at,
        open_work_items,
        has_pools,
        brand: brand_of(&state),
        has_mail_server: app.config.notify.mail.is_some() || state.mail_server().is_some(),
        has_registers: crate::api::registers::sees_any(&state, &principal),
        organisation: app.config.organisation.clone(),
        mesh: app.config.mesh.clone(),
        site: app.config.site.clone(),
        sites: sites(&state, &principal, &local, &own_sites),
        lockdowns_elsewhere,
        sites_elsewhere,
        lockdowns,
        door_modes,
        outages,
        evacuations: evacuations(&state).into_iter().map(|(site, since)| RunningEvacuation { site, since: since.into() }).collect(),
        emergencies,
        open_alarms,
        urgent_alarm,
    };
    Ok(Data { data })
}

/// `local`: the sites of whose groups this gateway has a replica.
fn sites(state: &spalla_engine::State, principal: &Principal, local: &BTreeSet<SiteId>, own: &Sites) -> Vec<KnownSite> {
    let names: Vec<String> = state.listed_sites().iter().map(ToString::to_string).collect();
    let awaiting: BTreeSet<&SiteId> =
        state.sites_awaiting_gateway().filter(|site| state.devices_at(site).all(|known| known.attached.is_none())).collect();
    let site = |name: &String| {
        let declared = state.declared_site(name.as_str());
        let id = SiteId::new(name);
        KnownSite {
            has_plans_to_start: state.plans_at(&id).into_iter().any(|plan| may_start(state, principal, plan, &id)),
            name: name.clone(),
            title: declared.map(|site| site.title.to_string()),
            time_zone: declared.map(|site| site.time_zone.to_string()),
            is_local: local.contains(&SiteId::new(name)),
            is_witness: state.is_witness(name),
            is_off_limits: !own.contains(Some(&SiteId::new(name))),
            lacks_gateway: awaiting.contains(&SiteId::new(name)),
            gateway: state.api_of_site(&SiteId::new(name)).map(str::to_owned),
        }
    };
    names.iter().map(site).collect()
}

/// How many work items the person can answer.
fn open_work_items(app: &App, sight: &Sight) -> usize {
    let count = |group: &GroupRef| {
        let state = group.state().read();
        let is_own = |item: &&WorkItem| sight.is_on_list(&state, item, state.building_of_work_item(item).as_ref());
        state.open_work_items().filter(is_own).count()
    };
    app.local_groups().iter().map(count).sum()
}

/// Sites with open alarms, which are running instances of flows with the tag `form: alarm`, and calls for help.
fn open_alarms(app: &App, sight: &Sight) -> Vec<OpenAlarmCount> {
    let (flows, mut counts) = (versions::with_form(app, "alarm"), BTreeMap::<SiteId, usize>::new());
    for group in app.local_groups() {
        let state = group.state().read();
        for instance in
            state.open_instances().filter(|instance| flows.contains(&instance.flow) && !sight.conceals_instance(&state, instance))
        {
            *counts.entry(state.building_of_instance(&instance.id).unwrap_or_else(|| app.config.site.clone())).or_default() += 1;
        }
        let calls = state.open_work_items().filter(|item| item.caller_for_help().is_some());
        for site in calls.filter_map(|item| state.building_of_work_item(item)) {
            *counts.entry(site).or_default() += 1;
        }
    }
    counts.into_iter().map(|(site, count)| OpenAlarmCount { site, count }).collect()
}

/// The sites with an emergency.
fn door_modes(app: &App) -> Vec<SiteModes> {
    let of_site = |group: &GroupRef| {
        let (site, is_stale) = (group.id().site()?, app.site_freshness(group).stale);
        let state = group.state().read();
        let modes = site_modes(&state, &site, is_stale);
        let is_in_force = !modes.lockdowns.is_empty() || !modes.releases.is_empty() || !state.emergencies().is_empty();
        is_in_force.then_some(modes)
    };
    app.local_groups().iter().filter_map(of_site).collect()
}

/// The lockdowns of whole buildings: every page shows them.
pub(crate) fn lockdowns(app: &App) -> Vec<RunningLockdown> {
    lockdowns_of(app, &door_modes(app))
}

fn lockdowns_of(app: &App, door_modes: &[SiteModes]) -> Vec<RunningLockdown> {
    let mut found = Vec::new();
    for modes in door_modes {
        let not_locked: Vec<&str> = modes.unconfirmed.iter().filter(|door| door.mode == "locked_down").map(|door| &*door.title).collect();
        found.extend(modes.lockdowns.iter().filter(|lockdown| lockdown.area.is_none()).map(|lockdown| RunningLockdown {
            site: Some(modes.site.clone()),
            since: lockdown.since,
            by: lockdown.by.clone(),
            reason: lockdown.reason.as_ref().map(|reason| json!(reason)),
            until: lockdown.until.map(|until| json!(until.0.to_rfc3339().replace(".000Z", "Z"))),
            not_locked: Some(json!(not_locked)),
        }));
    }
    // In a group without door modes, a lockdown is a running flow.
    let flows = versions::with_form(app, "lockdown");
    for group in app.local_groups().iter().filter(|_| !flows.is_empty()) {
        let state = group.state().read();
        if state.rules().buttons_act_by_themselves() || (state.rules().has_door_modes() && group.id().site().is_some()) {
            continue;
        }
        for instance in state.open_instances().filter(|instance| flows.contains(&instance.flow)) {
            let input = instance.raw_input.as_ref().unwrap_or(&instance.input);
            found.push(RunningLockdown {
                site: group.id().site(),
                since: instance.started_at.into(),
                by: instance.started_by.clone(),
                reason: input.get("reason").map(|reason| json!(reason)),
                until: instance.context.get("until").map(|until| json!(until)),
                not_locked: instance.context.get("notLocked").map(|doors| json!(doors)),
            });
        }
    }
    found
}

async fn explain(
    app: App,
    principal: Principal,
    ExplainPermission { query }: ExplainPermission,
) -> Result<Data<PermissionDecision>, ApiError> {
    let verb = Verb::parse(&query.verb).ok_or_else(|| {
        let known: Vec<&str> = Verb::ALL.into_iter().map(Verb::as_str).collect();
        ApiError::invalid(format!("there is no permission `{}`; use one of {}", query.verb, known.join(", ")))
    })?;
    let place = query.site.as_ref().map_or(Place::Everywhere, |site| Place::Site(SiteId::new(site)));
    let other = query.person.as_deref().filter(|person| principal.person().is_none_or(|own| **own != **person));
    if other.is_some() {
        principal.require(&app, Verb::People, &query.site.as_ref().map_or(Place::Anywhere, |_| place.clone()))?;
    }
    let state = app.group.state().read();
    let decision = match other {
        None => principal.decide(&state, verb, &place),
        Some(person) => {
            let Some(person) = state.person(person) else { return Err(ApiError::not_found(format!("there is no person `{person}`"))) };
            permission::decide(&state, &person.roles, verb, &place).map(|role| format!("the role `{role}` allows `{verb}` {place}"))
        }
    };
    let allowed = decision.is_ok();
    let (Ok(reason) | Err(reason)) = decision;
    Ok(Data { data: PermissionDecision { allowed, reason } })
}

async fn roles(app: App, ListRoles { query }: ListRoles) -> Result<Page<RoleRow>, ApiError> {
    let roles = permission::roles(&app.group.state().read());
    let row = |role: Role| RoleRow {
        name: role.name.to_string(),
        title: role.title.to_string(),
        allows: role.allows,
        sites: role.sites.iter().map(ToString::to_string).collect(),
    };
    let rows = roles.into_iter().map(|role| (role.name.to_string(), row(role))).collect();
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn remove_login(app: App, principal: Principal, RemoveLogin { person }: RemoveLogin) -> Result<Data<IdentityChanged>, ApiError> {
    let command = IdentityCommand::SetPassword { person: person.into(), password_hash: None, by: principal.actor };
    propose(&app, Command::Identity(command)).await?;
    Ok(Data { data: IdentityChanged {} })
}

async fn end_sessions(app: App, principal: Principal, EndSessions { person }: EndSessions) -> Result<Data<IdentityChanged>, ApiError> {
    propose(&app, Command::Identity(IdentityCommand::EndSessions { person: person.into(), by: principal.actor })).await?;
    Ok(Data { data: IdentityChanged {} })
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
