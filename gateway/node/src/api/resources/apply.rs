//! Declared resources. `apply` validates YAML documents and proposes all of them as one command.

use super::declarations::{Precondition, differing};
use super::library::not_set_up;
use crate::api::devices::declared::missing_egress;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use crate::devices::mqtt::home_assistant_templates;
use axum::http::HeaderMap;
use spalla_api::content::Yaml;
use spalla_api::resources::apply::{
    AppliedResources, ApplyResources, DeclaredPerson, DeclaredPool, DeclaredProfile, DeclaredResources, DeclaredSite, LeasedUnit,
    ListResources,
};
use spalla_api::{ApiError, Data, ErrorCode, Read};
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
use spalla_shared::resource::{self, Area, MailServer, Person, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use spalla_systems::mail::check_sender;
use spalla_systems::secrets::SecretFolder;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub fn routes() -> Routes {
    Routes::default().serve(apply).serve(list)
}

async fn apply(
    app: App,
    (principal, headers): (Principal, HeaderMap),
    ApplyResources { query, body: Yaml(text) }: ApplyResources,
) -> Result<Data<AppliedResources>, ApiError> {
    let (by, precondition) = (principal.actor.clone(), Precondition::of(&headers)?);
    let check = |state: &spalla_engine::State, resources: &[Resource]| {
        precondition.as_ref().map_or(Ok(()), |required| required.check(state, resources))
    };
    let mut resources = resource::read(&text).map_err(|diagnostics| {
        let first = diagnostics.first().map(|diagnostic| diagnostic.to_string()).unwrap_or_default();
        let more = diagnostics.len().saturating_sub(1);
        let message = if more == 0 { first } else { format!("{first} (and {more} more)") };
        ApiError::invalid(message).with_details(diagnostics)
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
    let secrets = check_secrets(&app, &resources).await?.into_iter().collect();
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
        let data = AppliedResources { declared, changed, findings, secrets, policies, dry_run: true, ..AppliedResources::default() };
        return Ok(Data { data });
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
    let data = AppliedResources {
        declared,
        changed: deployed.changed.iter().map(ToString::to_string).collect(),
        schedules: Some(schedules),
        findings,
        secrets,
        policies,
        pending: Some(deployed.pending),
        index: Some(deployed.index),
        dry_run: false,
    };
    Ok(Data { data })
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

async fn list(app: App, principal: Principal, _: ListResources) -> Result<Read<DeclaredResources>, ApiError> {
    let data = {
        let state = app.group.state().read();
        let sees_contacts = principal.decide(&state, Verb::People, &Place::Anywhere).is_ok();
        let may_view =
            |site: &Option<SiteId>| principal.decide(&state, Verb::View, &site.clone().map_or(Place::Everywhere, Place::Site)).is_ok();
        let profiles = state.profiles.values().map(|profile| DeclaredProfile {
            name: profile.name.to_string(),
            version: profile.version,
            title: profile.title.to_string(),
        });
        DeclaredResources {
            profiles: profiles.collect(),
            pools: pools(&state),
            areas: state.areas.values().map(Area::clone).collect(),
            settings: state.settings.iter().filter(|(_, settings)| may_view(&settings.site)).map(|(name, _)| name.to_string()).collect(),
            sites: sites(&state, app.group.now()),
            people: state.people.values().map(|person| declared_person(person, sees_contacts)).collect(),
        }
    };
    Ok(app.read(data))
}

fn pools(state: &spalla_engine::State) -> Vec<DeclaredPool> {
    let pools = state.pools.values().map(|pool| {
        let leased = pool.leases.iter().map(|(unit, lease)| LeasedUnit {
            unit: unit.to_string(),
            holder: lease.holder.to_string(),
            since: lease.since.into(),
        });
        DeclaredPool { name: pool.pool.name.to_string(), units: pool.pool.units.len(), leased: leased.collect(), waiting: pool.queue.len() }
    });
    pools.collect()
}

/// The declared sites, and those with gateways.
fn sites(state: &spalla_engine::State, now: Timestamp) -> Vec<DeclaredSite> {
    let row = |name: &str| {
        let site = state.sites.get(name);
        DeclaredSite {
            name: name.to_owned(),
            title: site.map(|site| site.title.to_string()),
            time_zone: site.map(|site| site.time_zone.to_string()),
            local_time: site.map(|site| site.rules.to_wall(now).to_iso8601()),
        }
    };
    crate::api::devices::sites::names(state).into_iter().map(row).collect()
}

/// `all`: with contact data and card numbers, which are enough to copy simple cards.
pub(crate) fn declared_person(person: &Person, all: bool) -> DeclaredPerson {
    let Person { id, name, roles, contact, cards, certificates, active } = person;
    let roles = roles.iter().map(ToString::to_string).collect();
    let public = DeclaredPerson { id: id.to_string(), name: name.to_string(), roles, ..DeclaredPerson::default() };
    if !all {
        return public;
    }
    let texts = |map: &BTreeMap<Arc<str>, Arc<str>>| -> BTreeMap<String, String> {
        map.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect()
    };
    let cards = cards.iter().map(ToString::to_string).collect();
    DeclaredPerson { contact: Some(texts(contact)), cards, certificates: texts(certificates), active: *active, ..public }
}
