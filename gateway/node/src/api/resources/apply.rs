//! Declared resources. `apply` validates YAML documents and proposes all of them as one command.

use super::declarations::{Precondition, differing};
use super::library::not_set_up;
use crate::api::devices::declared::missing_egress;
use crate::api::{App, with_freshness};
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use crate::devices::mqtt::home_assistant_templates;
use axum::Json;
use axum::extract::{Query, State};
use axum::http::HeaderMap;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::declare::change_control::required_approvals;
use spalla_engine::declare::missing_names::DeclaredNames;
use spalla_engine::declare::policy_impact;
use spalla_engine::declare::validation::Deployment;
use spalla_engine::people::permission::Place;
use spalla_engine::state::pending_change::Change;
use spalla_engine::{local_time, version_order};
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{self, MailServer, Person, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use spalla_systems::mail::check_sender;
use spalla_systems::secrets::SecretFolder;
use std::collections::BTreeSet;

#[derive(Deserialize)]
pub struct ApplyQuery {
    /// Validate without applying. `changed` lists what would change.
    #[serde(default)]
    dry_run: bool,
    /// What the change is for. People who must approve it see the text.
    #[serde(default)]
    reason: String,
    /// The reason of an emergency change: it takes effect without the approvals that policies require.
    #[serde(default, rename = "override")]
    emergency: Option<String>,
}

/// Declares flows, profiles, devices, pools, areas, sites, people, policies, service clients and webhooks from YAML documents, all or none.
///
/// To change a resource without losing changes that others make at the same time: read it with `GET /api/v1/resources/{kind}/{name}`, and
/// send the value of its header `ETag` as `If-Match`. With several resources, send all their versions, separated by commas.
#[utoipa::path(post, path = "/api/v1/apply", request_body(content = String, content_type = "application/yaml"),
    params(("dry_run" = Option<bool>, Query, description = "Validate without applying"),
        ("reason" = Option<String>, Query, description = "What the change is for, if other people must approve it"),
        ("override" = Option<String>, Query, description = "The reason of an emergency change: it takes effect without approval and is reviewed later"),
        ("If-Match" = Option<String>, Header, description = "Apply only if each resource has one of these versions; `*`: if each exists"),
        ("If-None-Match" = Option<String>, Header, description = "`*`: apply only if none of the resources exists yet")),
    responses((status = 200, description = "The declared resources, and those that changed, or would change with `dry_run`", body = serde_json::Value), (status = 400, description = "All errors, with line and column"),
        (status = 412, description = "A resource has another version than `If-Match` requires: someone else has changed it. Nothing was applied")))]
pub async fn apply(
    State(app): State<App>,
    Query(query): Query<ApplyQuery>,
    headers: HeaderMap,
    principal: Principal,
    text: String,
) -> Result<Json<Value>, ApiError> {
    let (by, precondition) = (principal.actor.clone(), Precondition::of(&headers)?);
    let check = |state: &spalla_engine::State, resources: &[Resource]| {
        precondition.as_ref().map_or(Ok(()), |required| required.check(state, resources))
    };
    let mut resources = resource::read(&text).map_err(|diagnostics| {
        let first = diagnostics.first().map(|diagnostic| diagnostic.to_string()).unwrap_or_default();
        let more = diagnostics.len().saturating_sub(1);
        let message = if more == 0 { first } else { format!("{first} (and {more} more)") };
        ApiError::invalid(message).with_details(json!(diagnostics))
    })?;
    for resource in &resources {
        principal.require_declaration(&app, &app.group.state().read(), resource)?;
        if let Resource::Profile(profile) = resource {
            home_assistant_templates::check_profile(profile).map_err(ApiError::invalid)?;
        }
    }
    // The headers are about what the request declares.
    let own = resources.clone();
    principal.add_from_library(&app, &app.group.state().read(), &mut resources)?;
    let lost_password = complete_organisation(&app.group.state().read(), &mut resources)?;
    let secrets = check_secrets(&app, &resources).await?;
    let declared: Vec<String> = resources
        .iter()
        .map(|resource| {
            let (kind, name) = resource.kind_and_name();
            format!("{kind} {name}")
        })
        .collect();
    let policies = policy_findings(&app.group.state().read(), &resources);
    let mut findings = missing_names(&app, &resources);
    findings.extend(outranked(&app.group.state().read(), &resources));
    findings.extend(lost_password);
    if query.dry_run {
        // Compiles the flows, which must not happen while the state is locked.
        let deployment = Deployment::check(resources.clone())?;
        let state = app.group.state().read();
        check(&state, &own)?;
        let changed = differing(&state, &resources);
        deployment.command(&state, by)?;
        return Ok(Json(json!({ "data": {
            "declared": declared, "changed": changed, "findings": findings, "secrets": secrets, "policies": policies, "dry_run": true,
        } })));
    }
    let flows: Vec<FlowKey> = resources
        .iter()
        .filter_map(|resource| if let Resource::Flow(flow) = resource { FlowKey::of(&flow.document) } else { None })
        .collect();
    let devices: Vec<DeviceId> = resources
        .iter()
        .filter_map(|resource| if let Resource::Device(device) = resource { Some(device.id.clone()) } else { None })
        .collect();
    if query.emergency.as_ref().is_some_and(|reason| reason.trim().is_empty()) {
        return Err(ApiError::invalid("`override` needs a reason, which the people who review the change read"));
    }
    let reason = Reason { is_emergency: query.emergency.is_some(), text: query.emergency.unwrap_or(query.reason).into() };
    let deployed = change_control::declare(&app.group, resources.clone(), &by, &reason, |state| check(state, &own)).await;
    let deployed = deployed.map_err(|error| {
        if error.code != ErrorCode::UnknownOutcome {
            return error;
        }
        let message = "the request timed out and may have been applied; run the same apply again, which is safe";
        ApiError::new(error.code, message)
    })?;
    let schedules: Vec<String> = {
        let state = app.group.state().read();
        flows.iter().filter_map(|flow| local_time::describe_schedule(&state, state.plans.get(flow)?)).collect()
    };
    findings.extend(missing_egress(&app, &devices));
    findings.extend(flows.iter().filter_map(|flow| not_set_up(&app.group.state().read(), flow)));
    Ok(Json(json!({ "data": {
        "declared": declared, "changed": deployed.changed, "schedules": schedules, "findings": findings, "secrets": secrets,
        "policies": policies, "pending": deployed.pending,
        "index": deployed.index,
    } })))
}

/// Adds the current settings that a declared organisation leaves out: people set them in the browser. Returns a finding if the mail server
/// will have no password.
fn complete_organisation(state: &spalla_engine::State, resources: &mut [Resource]) -> Result<Option<String>, ApiError> {
    let found = resources.iter_mut().find_map(|resource| if let Resource::Organisation(one) = resource { Some(one) } else { None });
    let Some(organisation) = found else { return Ok(None) };
    *organisation = organisation.clone().or(&state.organisation.clone().unwrap_or_default());
    let Some(server) = &organisation.mail else { return Ok(None) };
    check_sender(server).map_err(|error| ApiError::invalid(format!("organisation: {error}")))?;
    let stored = state.secrets.stored.get(MailServer::SECRET).map(|stored| &*stored.sealed.destination);
    let is_missing = server.destination().is_some_and(|destination| stored != Some(&destination));
    Ok(is_missing.then(|| format!("no password is stored for the mail server {}; enter it with `spalla mail set --password`", server.host)))
}

/// The device events and roles that the flows among `resources` name, and that the mesh will not have.
fn missing_names(app: &App, resources: &[Resource]) -> Vec<String> {
    let flows = resources.iter().filter_map(|resource| if let Resource::Flow(flow) = resource { Some(flow) } else { None });
    let mut names = None;
    let mut findings = Vec::new();
    for plan in flows.filter_map(|flow| Plan::compile(&flow.document).ok()) {
        let names = names.get_or_insert_with(|| DeclaredNames::new(&app.group.state().read(), resources));
        for warning in names.check(&plan) {
            findings.push(format!("flow {}: {}; {}", plan.key, warning.message, warning.suggestion.unwrap_or_default()));
        }
    }
    findings
}

/// New versions that will not be used, because the mesh has a higher one: for example the one that it got from the library.
fn outranked(state: &spalla_engine::State, resources: &[Resource]) -> Vec<String> {
    let keys = resources.iter().filter_map(|resource| if let Resource::Flow(flow) = resource { FlowKey::of(&flow.document) } else { None });
    let finding = |key: FlowKey| {
        let current =
            state.current_flow(&key.full_name()).filter(|current| version_order::order(&key.version, &current.version).is_lt())?;
        Some(format!("flow {key} is not used, because {current} is newer; increase its version, or run `spalla flow disable {current}`"))
    };
    keys.filter(|key| !state.flows.contains_key(key)).filter_map(finding).collect()
}

/// Flows that policies block, and the approvals that policies in the mode `monitor` would require for this deploy.
fn policy_findings(state: &spalla_engine::State, resources: &[Resource]) -> Vec<String> {
    let needed = required_approvals(state, &Change::Resources(resources.to_vec()), PolicyMode::Monitor);
    let monitored =
        needed.iter().map(|approval| format!("policy {}: it would require an approval by {} for this", approval.policy, approval.to));
    policy_impact::findings(state, resources).into_iter().chain(monitored).collect()
}

/// Describes which secrets the flows send to which hosts. Rejects a flow that sends one to a host which its file on this gateway does not
/// name.
async fn check_secrets(app: &App, resources: &[Resource]) -> Result<BTreeSet<String>, ApiError> {
    let folder = SecretFolder::new(app.config.secrets.folder.clone());
    let mut secrets = BTreeSet::new();
    for resource in resources {
        let Resource::Flow(flow) = resource else { continue };
        let Ok(plan) = Plan::compile(&flow.document) else { continue };
        for (secret_use, error) in folder.check_flow(&plan).await {
            let (_, title) = resource.kind_and_name();
            match error {
                Some(error) if error.is_refusal() => return Err(ApiError::invalid(format!("flow {title}: {error}"))),
                Some(error) => secrets.insert(format!("{title}: {secret_use}; {error}")),
                None => secrets.insert(format!("{title}: {secret_use}")),
            };
        }
    }
    Ok(secrets)
}

/// Profiles, pools with their leases, areas, sites, people, and the names of the settings of flows.
#[utoipa::path(get, path = "/api/v1/resources", responses((status = 200, description = "Declared resources, without flows and devices", body = serde_json::Value)))]
pub async fn list(State(app): State<App>, principal: Principal) -> Json<Value> {
    let data = {
        let state = app.group.state().read();
        let sees_contacts = principal.decide(&state, Verb::People, &Place::Anywhere).is_ok();
        let may_view =
            |site: &Option<SiteId>| principal.decide(&state, Verb::View, &site.clone().map_or(Place::Everywhere, Place::Site)).is_ok();
        json!({
            "profiles": state.profiles.values().map(|profile| json!({ "name": profile.name, "version": profile.version, "title": profile.title })).collect::<Vec<_>>(),
            "pools": state.pools.values().map(|pool| json!({
                "name": pool.pool.name,
                "units": pool.pool.units.len(),
                "leased": pool.leases.iter().map(|(unit, lease)| json!({ "unit": unit, "holder": lease.holder, "since": lease.since.to_rfc3339() })).collect::<Vec<_>>(),
                "waiting": pool.queue.len(),
            })).collect::<Vec<_>>(),
            "areas": state.areas.values().collect::<Vec<_>>(),
            "settings": state.settings.iter().filter(|(_, settings)| may_view(&settings.site)).map(|(name, _)| name).collect::<Vec<_>>(),
            "sites": sites(&state, app.group.now()),
            "people": state.people.values().map(|person| person_json(person, sees_contacts)).collect::<Vec<_>>(),
        })
    };
    with_freshness(&app, data)
}

/// The declared sites, and those with gateways. `time_zone` and `local_time` are null for a site that is not declared.
fn sites(state: &spalla_engine::State, now: Timestamp) -> Vec<Value> {
    let to_json = |name: &str| match state.sites.get(name) {
        Some(site) => json!({
            "name": name, "title": site.title, "time_zone": site.time_zone, "local_time": site.rules.to_wall(now).to_iso8601(),
        }),
        None => json!({ "name": name, "title": null, "time_zone": null, "local_time": null }),
    };
    crate::api::devices::sites::names(state).into_iter().map(to_json).collect()
}

/// `all`: with contact data and card numbers, which are enough to copy simple cards.
pub(crate) fn person_json(person: &Person, all: bool) -> Value {
    if all { json!(person) } else { json!({ "id": person.id, "name": person.name, "roles": person.roles }) }
}
