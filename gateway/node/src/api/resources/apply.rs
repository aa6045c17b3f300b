//! Declared resources. `apply` validates YAML documents and declares all of them or none.

use super::declarations::Precondition;
use super::floor_pictures::FloorPictures;
use super::library::not_set_up;
use crate::api::access::{areas, effects};
use crate::api::devices::declared::door_findings;
use crate::api::devices::{rewiring, sites};
use crate::api::flows::pools::{is_seen, sees_holder};
use crate::api::people::changes::{DeclaredReturns, declared_returns};
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use crate::declare::deploy::{Deployed, in_background};
use crate::declare::large_deploy::{self, LargeDeploy};
use crate::devices::mqtt::home_assistant_templates;
use axum::http::HeaderMap;
use spalla_api::access::answers::AccessEffect;
use spalla_api::content::Yaml;
use spalla_api::resources::apply::{
    AppliedResources, ApplyQuery, ApplyResources, DeclaredPerson, DeclaredPool, DeclaredProfile, DeclaredResources, DeclaredSite,
    LeasedUnit, ListResources,
};
use spalla_api::{ApiError, Data, ErrorCode, Read, RefusedResource};
use spalla_engine::core::local_time;
use spalla_engine::core::permission::{self, Place, Sites};
use spalla_engine::declare::change_control::required_approvals;
use spalla_engine::declare::export::differing;
use spalla_engine::declare::missing_names::DeclaredNames;
use spalla_engine::declare::policy_impact;
use spalla_engine::declare::validation::{self, Deployment};
use spalla_engine::doors::rules::{ended, equipment, unserved};
use spalla_engine::state::pending_change::Change;
use spalla_engine::state::provenance::{Departure, Source, departures};
use spalla_engine::{Command, evaluator, version_order};
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::flow::{Diagnostic, find_button_tag, find_hidden_effects, find_ignored_answers};
use spalla_shared::id::{DeviceId, GroupId, RoleName, SiteId};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{self, Device, MailServer, Person, Resource, ResourceFile, Site, Variant};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use spalla_systems::mail::check_server;
use spalla_systems::secrets::SecretFolder;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::Semaphore;

/// From this size on, bytes, requests wait for [`LARGE_REQUESTS`].
const LARGE_TEXT_LEN: usize = 1024 * 1024;
/// Each takes many times the memory of its text, and a processor.
static LARGE_REQUESTS: Semaphore = Semaphore::const_new(2);
/// The longest text of a flow that is kept with its comments, bytes. A flow with 1,000 tasks has about 200 KiB.
const SOURCE_LEN_MAX: usize = 256 * 1024;
/// Entries of each list with `Prefer: return=minimal`.
const MINIMAL_LIST_LEN: usize = 1_000;

pub fn routes() -> Routes {
    Routes::default().serve(apply).serve(list)
}

async fn apply(
    app: App,
    (principal, headers): (Principal, HeaderMap),
    ApplyResources { query, body: Yaml(text) }: ApplyResources,
) -> Result<Data<AppliedResources>, ApiError> {
    let precondition = Precondition::of(&headers)?;
    let _permit = if text.len() > LARGE_TEXT_LEN { LARGE_REQUESTS.acquire().await.ok() } else { None };
    let keeps_source = text.len() <= SOURCE_LEN_MAX;
    let source: Option<Arc<str>> = keeps_source.then(|| Arc::from(text.as_str()));
    let ResourceFile { mut resources, lines, .. } = in_background(move || resource::read_with_warnings(&text)).await.map_err(unreadable)?;
    // Only of a single flow: the texts of a whole folder would double its log entry, and their authors have the files.
    if let [Resource::Flow(flow), others @ ..] = resources.as_mut_slice()
        && others.iter().all(|other| matches!(other, Resource::Settings(_)))
    {
        flow.source = if others.is_empty() { source } else { source.as_deref().and_then(first_document) };
    }
    let own = Arc::new(resources);
    let request = Request { app, principal, precondition, own: own.clone() };
    let mut data = request.apply(query).await.map_err(|error| with_line(error, &own, &lines))?;
    if headers.get("prefer").is_some_and(|preference| preference == "return=minimal") {
        shorten(&mut data);
    }
    Ok(Data { data })
}

/// `None` if the text before the first separator is not the whole flow.
fn first_document(text: &str) -> Option<Arc<str>> {
    let (first, _) = text.split_once("\n---\n")?;
    spalla_shared::flow::document::read(first).ok()?.value.get("do")?;
    Some(first.into())
}

struct Request {
    app: App,
    principal: Principal,
    precondition: Option<Precondition>,
    /// What the request itself declares. The precondition is about these.
    own: Arc<Vec<Resource>>,
}

/// The resources of a request that its sender may declare, with what they need from the library.
struct Prepared {
    resources: Vec<Resource>,
    plans: Vec<Plan>,
    pictures: FloorPictures,
    is_large: bool,
    response: AppliedResources,
}

impl Request {
    async fn apply(self, query: ApplyQuery) -> Result<AppliedResources, ApiError> {
        let (app, request) = (self.app.clone(), Arc::new(self));
        let preparing = request.clone();
        let Prepared { resources, plans, pictures, is_large, mut response } = in_background(move || preparing.prepare()).await?;
        response.secrets = check_secrets(&app, &plans).await?.into_iter().collect();
        pictures.check(&app).await?;
        if query.dry_run {
            let changed = in_background(move || request.dry_run(resources, is_large)).await?;
            return Ok(AppliedResources { changed, dry_run: true, ..response });
        }
        if query.emergency.as_ref().is_some_and(|reason| reason.trim().is_empty()) {
            return Err(ApiError::invalid("`override` needs a reason, which the people who review the change read"));
        }
        pictures.store(&app).await?;
        let devices: Vec<DeviceId> = resources
            .iter()
            .filter_map(|resource| if let Resource::Device(device) = resource { Some(device.id.clone()) } else { None })
            .collect();
        let reason = Reason { is_emergency: query.emergency.is_some(), text: query.emergency.unwrap_or(query.reason).into() };
        let deployed = request.declare(resources, is_large, reason).await.map_err(|error| {
            if error.code != ErrorCode::UnknownOutcome {
                return error;
            }
            ApiError::new(error.code, "the request timed out and may have been applied; run the same apply again, which is safe")
        })?;
        let schedules: Vec<String> = {
            let state = app.group.state().read();
            plans.iter().filter_map(|plan| local_time::describe_schedule(&state, state.plan(&plan.key)?)).collect()
        };
        response.findings.extend(door_findings(&app, &devices));
        response.findings.extend(plans.iter().filter_map(|plan| not_set_up(&app.group.state().read(), &plan.key)));
        Ok(AppliedResources {
            changed: deployed.changed.iter().map(ToString::to_string).collect(),
            schedules: Some(schedules),
            pending: Some(deployed.pending),
            index: Some(deployed.index),
            ..response
        })
    }

    fn prepare(&self) -> Result<Prepared, ApiError> {
        let Self { app, principal, own, .. } = self;
        let state = &*app.group.state().read();
        let mut resources = own.to_vec();
        for resource in &resources {
            let about = |error: ApiError| error.with_details(RefusedResource { resource: title(resource) });
            principal.require_declaration(app, state, resource).map_err(about)?;
            if let Resource::Device(device) = resource {
                rewiring::check(app, device).map_err(about)?;
            }
            if let Resource::Profile(profile) = resource {
                home_assistant_templates::check_profile(profile).map_err(ApiError::invalid).map_err(about)?;
            }
        }
        let pictures = FloorPictures::take(&mut resources)?;
        principal.add_from_library(app, state, &mut resources)?;
        let lost_password = complete_organisation(state, &mut resources)?;
        let flows = resources.iter().filter_map(|resource| if let Resource::Flow(flow) = resource { Some(flow) } else { None });
        let plans: Vec<Plan> = flows.filter_map(|flow| Plan::compile(&flow.document).ok()).collect();
        let DeclaredReturns { findings: returns, kept_deactivated } = declared_returns(state, &resources, &principal.actor);
        let findings = check_flows(state, &resources, &plans).into_iter().chain(outranked(state, &resources)).chain(lost_password);
        let findings = findings
            .chain(crate::api::registers::running_entries(app, &plans))
            .chain(spalla_engine::doors::rules::unmatched::findings(state, &resources))
            .chain(ended::find_rules(state, &resources))
            .chain(equipment::removed_keys(state, &resources))
            .chain(unserved::find_rules(state, &resources));
        let findings = findings.chain(sites::unknown(state, &resources, resources.iter().filter_map(Device::of).map(|device| &device.id)));
        let findings = findings.chain(returns).chain(super::conditions::findings(&resources));
        let findings = findings.chain(roles_without_building(state, &resources)).collect();
        let policies = policy_findings(state, &resources);
        let response = AppliedResources {
            kept_deactivated,
            past_last_day: past_last_day(state, &resources, app.group.time_of_day().now),
            declared: resources.iter().map(title).collect(),
            findings,
            policies,
            access: self.effects(state, &resources),
            ..AppliedResources::default()
        };
        Ok(Prepared { is_large: large_deploy::is_large(&resources), resources, plans, pictures, response })
    }

    /// Empty also if the resources are invalid: the caller reports that.
    fn effects(&self, state: &spalla_engine::State, resources: &[Resource]) -> Vec<AccessEffect> {
        let Self { app, principal, .. } = self;
        if !resources.iter().any(evaluator::preview::bears_on_access) {
            return Vec::new();
        }
        let command = validation::deploy(state, resources.to_vec(), principal.actor.clone());
        let Ok(Command::Deploy { resources, .. }) = command else { return Vec::new() };
        let change = Change::Resources(resources);
        let mut preview = evaluator::preview::of_change(state, &change, &principal.actor, app.group.time_of_day().now);
        let viewed = principal.sites(state, Verb::View);
        preview.effects.retain(|effect| viewed.contains(Some(&effect.site)));
        effects::describe(&preview, &effects::Names::after(state, &change))
    }

    /// Returns the titles of the resources that would change.
    fn dry_run(&self, resources: Vec<Resource>, is_large: bool) -> Result<Vec<String>, ApiError> {
        let deployment = Deployment::check(resources.clone())?;
        let state = &*self.app.group.state().read();
        let by = &self.principal.actor;
        self.check_precondition(state)?;
        deployment.check_supported(state)?;
        if is_large {
            large_deploy::check(state, &deployment, by)?;
        } else {
            deployment.command(state, by.clone())?;
        }
        Ok(differing(state, &resources))
    }

    async fn declare(self: Arc<Self>, resources: Vec<Resource>, is_large: bool, reason: Reason) -> Result<Deployed, ApiError> {
        let (group, by) = (self.app.group.clone(), self.principal.actor.clone());
        if !is_large {
            return change_control::declare(&group, resources, &by, &reason, |state| self.check_precondition(state)).await;
        }
        let deployment = in_background(move || Deployment::check(resources)).await?;
        LargeDeploy { deployment, by, reason, precondition: Box::new(move |state| self.check_precondition(state)) }.declare(&group).await
    }

    fn check_precondition(&self, state: &spalla_engine::State) -> Result<(), ApiError> {
        self.precondition.as_ref().map_or(Ok(()), |required| required.check(state, &self.own))
    }
}

fn title(resource: &Resource) -> String {
    let (kind, name) = resource.kind_and_name();
    format!("{kind} {name}")
}

pub(in crate::api) fn unreadable(diagnostics: Vec<Diagnostic>) -> ApiError {
    let error = diagnostics.iter().find(|diagnostic| diagnostic.is_error());
    let first = error.or(diagnostics.first()).map(ToString::to_string).unwrap_or_default();
    let more = diagnostics.len().saturating_sub(1);
    let message = if more == 0 { first } else { format!("{first} (and {more} more)") };
    ApiError::invalid(message).with_details(diagnostics)
}

/// Gives an error about one of `resources` the details of an error in the text. `lines`: where each starts.
fn with_line(error: ApiError, resources: &[Resource], lines: &[u32]) -> ApiError {
    let Some(RefusedResource { resource }) = error.details() else { return error };
    let Some((_, line)) = resources.iter().zip(lines).find(|(own, _)| title(own) == resource) else { return error };
    let diagnostic = Diagnostic::error(error.code.name(), "", &error.message).at_line(*line, 1);
    error.with_details([diagnostic])
}

fn shorten(response: &mut AppliedResources) {
    let cut = |list: &mut Vec<String>| (list.len() > MINIMAL_LIST_LEN).then(|| list.drain(MINIMAL_LIST_LEN..).count());
    response.declared_omitted = cut(&mut response.declared);
    response.changed_omitted = cut(&mut response.changed);
    let others = [&mut response.findings, &mut response.secrets, &mut response.policies];
    others.into_iter().chain(&mut response.schedules).for_each(|list| list.truncate(MINIMAL_LIST_LEN));
}

/// Adds the current settings that a declared organisation leaves out: people set them in the browser. Returns a finding if the mail server
/// will have no password.
fn complete_organisation(state: &spalla_engine::State, resources: &mut [Resource]) -> Result<Option<String>, ApiError> {
    let found = resources.iter_mut().find_map(|resource| if let Resource::Organisation(one) = resource { Some(one) } else { None });
    let Some(organisation) = found else { return Ok(None) };
    *organisation = organisation.clone().or(&state.declared_organisation().cloned().unwrap_or_default());
    let Some(server) = &organisation.mail else { return Ok(None) };
    check_server(server, None).map_err(|error| ApiError::invalid(format!("organisation: {error}")))?;

    let is_missing = server.destination().is_some_and(|destination| state.secret_for(MailServer::SECRET, &destination).is_none());
    Ok(is_missing.then(|| format!("no password is stored for the mail server {}; enter it with `spalla mail set --password`", server.host)))
}

/// The device events and roles that the flows among `resources` name and the mesh will not have, the effects that they do not state,
/// and the answers that they ignore.
fn check_flows(state: &spalla_engine::State, resources: &[Resource], plans: &[Plan]) -> Vec<String> {
    let mut names = None;
    let mut findings = Vec::new();
    for plan in plans {
        let names = names.get_or_insert_with(|| DeclaredNames::new(state, resources));
        for warning in
            names.check(plan).into_iter().chain(find_hidden_effects(plan)).chain(find_button_tag(plan)).chain(find_ignored_answers(plan))
        {
            findings.push(format!("flow {}: {}; {}", plan.key, warning.message, warning.suggestion.unwrap_or_default()));
        }
    }
    findings
}

/// Roles such as `guard@hg`, which allow nothing until the mesh has this building.
fn roles_without_building(state: &spalla_engine::State, resources: &[Resource]) -> Vec<String> {
    let given: BTreeSet<&RoleName> = resources.iter().filter_map(Person::of).flat_map(|person| &person.roles).collect();
    let is_new = |name: &str| resources.iter().filter_map(Site::of).any(|site| *site.name == *name);
    let finding = |role: &RoleName| {
        let site = permission::assignment(role).1?;
        let is_missing = *permission::role(state, role).sites == [Arc::from(site)] && !state.has_site(&SiteId::new(site)) && !is_new(site);
        is_missing.then(|| format!("the role `{role}` allows nothing, because there is no building `{site}`; `spalla site list` shows all"))
    };
    given.into_iter().filter_map(finding).collect()
}

/// New versions that will not be used, because the mesh has a higher one: for example the one that it got from the library.
fn outranked(state: &spalla_engine::State, resources: &[Resource]) -> Vec<String> {
    let keys = resources.iter().filter_map(|resource| if let Resource::Flow(flow) = resource { FlowKey::of(&flow.document) } else { None });
    let finding = |key: FlowKey| {
        let current =
            state.current_flow(&key.full_name()).filter(|current| version_order::order(&key.version, &current.version).is_lt())?;
        Some(format!("flow {key} is not used, because {current} is newer; increase its version, or run `spalla flow disable {current}`"))
    };
    keys.filter(|key| !state.is_flow_deployed(key)).filter_map(finding).collect()
}

/// Flows that policies block, and the approvals that policies in the mode `monitor` would require for this deploy.
fn policy_findings(state: &spalla_engine::State, resources: &[Resource]) -> Vec<String> {
    let needed = required_approvals(state, &Change::Resources(resources.to_vec()), PolicyMode::Monitor);
    let monitored =
        needed.iter().map(|approval| format!("policy {}: it would require an approval by {} for this", approval.policy, approval.to));
    policy_impact::findings(state, resources).into_iter().chain(monitored).collect()
}

fn past_last_day(state: &spalla_engine::State, resources: &[Resource], now: spalla_shared::time::Timestamp) -> Vec<String> {
    let ended = resources.iter().filter_map(Person::of).filter(|person| state.ends_by_last_day(person, now));
    ended.map(|person| person.id.to_string()).collect()
}

/// Describes which secrets the flows send to which hosts. Rejects a flow that sends one to a host which its file on this gateway does not
/// name.
async fn check_secrets(app: &App, plans: &[Plan]) -> Result<BTreeSet<String>, ApiError> {
    let folder = SecretFolder::new(app.config.secrets.folder.clone());
    let mut secrets = BTreeSet::new();
    for plan in plans {
        for (secret_use, error) in folder.check_flow(plan).await {
            let title = &plan.key;
            match error {
                Some(error) if error.is_refusal() => {
                    let resource = format!("flow {title}");
                    return Err(ApiError::invalid(format!("{resource}: {error}")).with_details(RefusedResource { resource }));
                }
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
        let sees_contacts = principal.decide(&state, Verb::People, &Place::Everywhere).is_ok();
        let viewed = principal.sites(&state, Verb::View);
        let profiles = state.all_profiles().map(|profile| DeclaredProfile {
            name: profile.name.to_string(),
            version: profile.version,
            title: profile.title.to_string(),
        });

        let lasts = |one: &Departure| one.source != Source::LastDay && !one.is_ended_by(&Source::of_declaration(&principal.actor));
        let leavers = state.all_people().filter(|person| !person.is_active());
        let kept_out = leavers.filter(|person| departures(&state, &person.id).iter().any(lasts));
        DeclaredResources {
            deactivated_elsewhere: sees_contacts.then(|| kept_out.map(|person| person.id.to_string()).collect()),
            people_list: state.declared_organisation().filter(|_| sees_contacts).and_then(|settings| settings.people_list.clone()),
            people_of_systems: sees_contacts.then(|| state.people_kept_by_systems().map(ToString::to_string).collect()),
            profiles: profiles.collect(),
            pools: pools(&app, &state, &viewed),
            areas: state.all_areas().filter_map(|area| areas::seen(area, &viewed)).collect(),
            settings: state
                .settings_by_name()
                .filter(|(_, settings)| viewed.contains(settings.site.as_ref()))
                .map(|(name, _)| name.to_string())
                .collect(),
            sites: sites(&state, app.group.time_of_day().now),
            people: state.all_people().map(|person| declared_person(person, sees_contacts)).collect(),
        }
    };
    Ok(app.read(data))
}

/// Every lease belongs to a building. Those of a building's own pool are in its group.
fn pools(app: &App, state: &spalla_engine::State, viewed: &Sites) -> Vec<DeclaredPool> {
    let now = app.group.time_of_day().now;
    let pools = state.all_pools().filter(|declared| is_seen(&declared.pool, viewed)).map(|declared| {
        let site = declared.pool.site.clone();
        let group = site.as_ref().and_then(|site| app.loaded_group(&GroupId::of_site(site)).ok());
        let at_site = group.and_then(|group| group.state().read().pool(&declared.pool.name).cloned());
        let pool = at_site.as_ref().unwrap_or(declared);
        let seen = pool.held().filter(|(_, lease)| sees_holder(state, &declared.pool, (&*lease.holder, &lease.owner), viewed));
        // A booking that has not begun holds nothing yet.
        let seen = seen.filter(|(_, lease)| lease.span(now).contains(now));
        let leased =
            seen.map(|(unit, lease)| LeasedUnit { unit: unit.to_string(), holder: lease.holder.to_string(), since: lease.since.into() });
        DeclaredPool {
            name: declared.pool.name.to_string(),
            units: declared.pool.units.len(),
            leased: leased.collect(),
            waiting: pool.queue.len(),
            site,
        }
    });
    pools.collect()
}

/// The declared sites, and those with gateways.
fn sites(state: &spalla_engine::State, now: Timestamp) -> Vec<DeclaredSite> {
    let row = |name: &str| {
        let site = state.declared_site(name);
        DeclaredSite {
            name: name.to_owned(),
            title: site.map(|site| site.title.to_string()),
            time_zone: site.map(|site| site.time_zone.to_string()),
            local_time: site.map(|site| site.rules.to_wall(now).to_iso8601()),
        }
    };
    sites::names(state).into_iter().map(row).collect()
}

/// `all`: with contact data and card numbers, which are enough to copy simple cards.
pub(crate) fn declared_person(person: &Person, all: bool) -> DeclaredPerson {
    let Person { id, name, roles, contact, cards, certificates, active, department, access_groups, valid_until, attributes, photo_file: _ } =
        person;
    let roles = roles.iter().map(ToString::to_string).collect();
    let public = DeclaredPerson { id: id.to_string(), name: name.to_string(), roles, ..DeclaredPerson::default() };
    if !all {
        return public;
    }
    let texts = |map: &BTreeMap<Arc<str>, Arc<str>>| -> BTreeMap<String, String> {
        map.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect()
    };
    let cards = cards.iter().map(ToString::to_string).collect();
    let department = department.as_ref().map(ToString::to_string);
    let access_groups = access_groups.as_ref().map(|groups| groups.iter().map(ToString::to_string).collect());
    DeclaredPerson {
        contact: Some(texts(contact)),
        cards,
        certificates: texts(certificates),
        active: *active,
        department,
        access_groups,
        valid_until: valid_until.as_ref().map(ToString::to_string),
        attributes: attributes.as_ref().map(texts),
        ..public
    }
}
