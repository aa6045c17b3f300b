//! The settings of a flow in a building, with everything that a form needs, and changes of single values.

use super::start_rights::TOKEN_PREFIX;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use spalla_api::flows::settings::{
    ChangeFlowSettings, FlowSettingsView, SettingChoice, SettingProblem, SettingSource, SettingView, SettingsChange, ShowFlowSettings,
    StartersView,
};
use spalla_api::resources::library::ChangeResult;
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_engine::core::permission::{self, Place};
use spalla_engine::declare::validation::settings::{SettingError, SettingsCheck};
use spalla_library::{self as library, Kind};
use spalla_shared::flow::plan::{AttributeMatch, Plan, Schedule};
use spalla_shared::flow::settings::{Reference, Setting, SettingKind};
use spalla_shared::id::{DeviceId, RoleName, SiteId};
use spalla_shared::resource::{FlowSettings, Resource};
use spalla_shared::suggest;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Choices of one setting in a response. With more, a form has a field for the name in place of a list.
const CHOICES_MAX: usize = 2_000;
/// As in the schema of the kind `settings`.
const STARTERS_MAX: usize = 100;
/// In the flows for a fire: the role of which `approvals` people give the all-clear.
const FIRE_CHIEFS: &str = "fire_chiefs";

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(change)
}

async fn show(app: App, principal: Principal, request: ShowFlowSettings) -> Result<Data<FlowSettingsView>, ApiError> {
    let ShowFlowSettings { namespace, name, query } = request;
    let (flow, site) = (format!("{namespace}/{name}"), query.site.map(SiteId::new));
    principal.require(&app, Verb::View, &site.clone().map_or(Place::Everywhere, Place::Site))?;
    let state = app.group.state().read();
    let plan = plan_of(&state, &flow, site.as_ref())?;
    let head = state.flow(&plan.key).and_then(|deployed| deployed.document.get("document"));
    let summary = head.map(|head| head.get("summary").and_then(Value::as_str)).unwrap_or_else(|| Some(library::find(&flow)?.summary()));
    let (is_deployed, is_current) = (head.is_some(), state.is_current_version(&plan.key));
    let data = FlowSettingsView {
        version: plan.key.version.to_string(),
        title: plan.title.to_string(),
        summary: summary.unwrap_or_default().to_owned(),
        is_deployed,
        is_disabled: is_deployed && !is_current,
        enabled: is_deployed && state.is_enabled_at(&plan.key, site.as_ref()),
        is_new_here: site.is_some() && state.settings_declared_for(&flow, site.as_ref()).is_none(),
        is_on: is_current && state.is_switched_on(&plan.key, site.as_ref()),
        settings: plan.settings.settings.iter().map(|setting| view(&state, &plan, site.as_ref(), setting)).collect(),
        starters: Some(starters(&state, &principal, &plan, site.as_ref())),
        site: site.map(|site| site.to_string()),
        flow,
    };
    Ok(Data { data })
}

async fn change(app: App, principal: Principal, request: ChangeFlowSettings) -> Result<Data<ChangeResult>, ApiError> {
    let ChangeFlowSettings { namespace, name, body: change } = request;
    let (flow, site) = (format!("{namespace}/{name}"), change.site.as_ref().map(SiteId::new));
    principal.require(&app, Verb::Flows, &site.clone().map_or(Place::Everywhere, Place::Site))?;
    // The values that stay must be the newest ones.
    if !app.group.current_leadership().is_self {
        crate::declare::deploy::catch_up(&app.group).await;
    }
    let title = FlowSettings::name_of(&flow, site.as_ref());
    let (before, resources) = {
        let state = app.group.state().read();
        let before = state.settings_declared_for(&flow, site.as_ref()).cloned();
        let plan = plan_of(&state, &flow, site.as_ref())?;
        let mut settings = changed(before.clone().unwrap_or_else(|| FlowSettings::new(&flow, site.as_ref())), &plan, &change)?;
        check_starters(&state, before.as_ref(), &settings)?;
        if !state.is_flow_deployed(&plan.key) {
            settings.enabled = change.enabled.or(Some(true));
        }
        let mut resources = vec![Resource::Settings(settings.clone())];
        principal.require_declaration(&app, &state, &resources[0])?;
        principal.add_from_library(&app, &state, &mut resources)?;
        refuse(&SettingsCheck::new(&state, &resources).errors(&settings))?;
        (before, resources)
    };
    let is_unchanged = |state: &spalla_engine::State| match state.settings_declared_for(&flow, site.as_ref()) == before.as_ref() {
        true => Ok(()),
        false => Err(ApiError::new(ErrorCode::Conflict, format!("another request has just changed {title}; try again"))),
    };
    let reason = Reason { text: change.reason.into(), is_emergency: false };
    let deployed = change_control::declare(&app.group, resources, &principal.actor, &reason, is_unchanged).await?;
    Ok(Data { data: deployed.into() })
}

fn changed(mut settings: FlowSettings, plan: &Plan, change: &SettingsChange) -> Result<FlowSettings, ApiError> {
    for name in &change.reset {
        if settings.values.remove(&**name).is_none() {
            plan.settings.find(name).map_err(ApiError::invalid)?;
        }
    }
    // The check of the values reports a name that is not a setting.
    let parse = |name: &str, text: &str| plan.settings.get(name).map_or_else(|| Value::from(text), |setting| setting.parse(text));
    settings.values.extend(change.texts.iter().map(|(name, text)| (Arc::from(&**name), parse(name, text))));
    settings.values.extend(change.values.iter().map(|(name, value)| (Arc::from(&**name), Value::from(value))));
    settings.enabled = change.enabled.or(settings.enabled);
    if let Some(starters) = &change.starters {
        settings.starters = starters.iter().map(|starter| RoleName::from(starter.trim())).collect::<BTreeSet<_>>().into_iter().collect();
    }
    Ok(settings)
}

/// What can be entered in `starters`, with titles: the roles that exist or that somebody has, and the API tokens.
fn possible_starters(state: &spalla_engine::State) -> BTreeMap<String, String> {
    let held = state.roles_in_use().into_iter().map(|role| permission::known_assignment(state, role).0);
    let mut all: BTreeMap<String, String> =
        held.collect::<BTreeSet<_>>().into_iter().map(|role| (role.to_owned(), String::new())).collect();
    all.extend(permission::roles(state).into_iter().map(|role| (role.name.to_string(), role.title.to_string())));
    all.extend(state.api_tokens().map(|token| (format!("{TOKEN_PREFIX}{}", token.name), String::new())));
    all
}

/// A misspelled name would keep everybody from starting the flow. One that was there before may stay.
fn check_starters(state: &spalla_engine::State, before: Option<&FlowSettings>, after: &FlowSettings) -> Result<(), ApiError> {
    if after.starters.len() > STARTERS_MAX {
        return Err(ApiError::invalid(format!("nothing was changed: `starters` can have at most {STARTERS_MAX} entries")));
    }
    let possible = possible_starters(state);
    let mut new = after.starters.iter().filter(|starter| before.is_none_or(|before| !before.starters.contains(starter)));
    let Some(unknown) = new.find(|starter| !possible.contains_key(permission::known_assignment(state, starter).0)) else { return Ok(()) };
    let hint = suggest::hint(unknown, possible.keys().map(String::as_str)).unwrap_or_else(|| "name a role, or `token:NAME`".into());
    Err(ApiError::invalid(format!("nothing was changed: there is no role or token `{unknown}` that could start the flow; {hint}")))
}

fn starters(state: &spalla_engine::State, principal: &Principal, plan: &Plan, site: Option<&SiteId>) -> StartersView {
    let declared = |site: Option<&SiteId>| -> Vec<String> {
        let settings = state.settings_declared_for(&plan.key.full_name(), site);
        settings.iter().flat_map(|settings| &settings.starters).map(ToString::to_string).collect()
    };
    let sees_tokens = principal.decide(state, Verb::Flows, &Place::of(site)).is_ok();
    let choices = possible_starters(state).into_iter().filter(|(name, _)| sees_tokens || !name.starts_with(TOKEN_PREFIX));
    StartersView {
        own: declared(site),
        inherited: if site.is_some() { declared(None) } else { Vec::new() },
        choices: choices.map(|(name, title)| SettingChoice { value: name.into(), title }).collect(),
    }
}

fn refuse(errors: &[SettingError]) -> Result<(), ApiError> {
    if errors.is_empty() {
        return Ok(());
    }
    let problem = |error: &SettingError| SettingProblem {
        setting: error.setting.as_deref().map(str::to_owned),
        code: error.kind.as_str().into(),
        message: error.problem.clone(),
    };
    let message = errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
    let details = errors.iter().map(problem).collect::<Vec<_>>();
    Err(ApiError::invalid(format!("nothing was changed: {message}")).with_details(details))
}

/// The version of the mesh, or else that of the library.
fn plan_of(state: &spalla_engine::State, flow: &str, site: Option<&SiteId>) -> Result<Arc<Plan>, ApiError> {
    if let Some(site) = site.filter(|site| !state.has_site(site)) {
        let names = state.site_names();
        let hint = suggest::hint(site.as_str(), names.iter().map(SiteId::as_str)).unwrap_or_else(|| "see `spalla site list`".into());
        return Err(ApiError::not_found(format!("there is no building `{site}`; {hint}")));
    }
    let of_library = || SettingsCheck::new(state, std::slice::from_ref(Kind::Flow.get(flow)?.resource()?)).plan(flow);
    SettingsCheck::new(state, &[]).plan(flow).or_else(of_library).ok_or_else(|| {
        let deployed: Vec<String> = state.flow_versions().map(|(key, _)| key.full_name()).collect();
        let near = suggest::nearest(flow, deployed.iter().map(String::as_str)).or_else(|| Kind::Flow.nearest(flow));
        let hint = near.map_or_else(|| "see `spalla library list` and `spalla flow list`".into(), |near| format!("did you mean `{near}`?"));
        ApiError::not_found(format!("there is no flow `{flow}`; {hint}"))
    })
}

fn view(state: &spalla_engine::State, plan: &Plan, site: Option<&SiteId>, setting: &Setting) -> SettingView {
    let flow = plan.key.full_name();
    let declared = |site| state.settings_declared_for(&flow, site)?.values.get(&setting.name);
    let (own, for_all) = (site.and_then(|site| declared(Some(site))), declared(None));
    let (value, source) = match (own, for_all) {
        (Some(value), _) => (value, SettingSource::Building),
        (None, Some(value)) => (value, SettingSource::AllBuildings),
        (None, None) => (&setting.default, SettingSource::Default),
    };
    let is_held = |role: &str| state.holders_of_role(role, site).next().is_some();
    let too_few_people = match (value, plan.settings.get(FIRE_CHIEFS)) {
        (Value::Int(needed), Some(chiefs)) if &*setting.name == "approvals" => {
            let role = view(state, plan, site, chiefs).value;
            let people = role.as_str().map(|role| state.holders_of_role(role, site).count());
            people.filter(|people| usize::try_from(*needed).is_ok_and(|needed| (1..needed).contains(people)))
        }
        _ => None,
    };
    SettingView {
        too_few_people,
        name: setting.name.to_string(),
        title: setting.title.to_string(),
        description: setting.description.to_string(),
        kind: setting.kind.as_str().into(),
        is_list: setting.is_list,
        is_required: setting.is_required,
        value: value.into(),
        source,
        inherited: for_all.filter(|_| site.is_some()).unwrap_or(&setting.default).into(),
        choices: choices(state, plan, site, setting),
        is_unassigned: setting.names(value).any(|(reference, name)| reference == Reference::Role && !is_held(name)),
    }
}

fn choices(state: &spalla_engine::State, plan: &Plan, site: Option<&SiteId>, setting: &Setting) -> Option<Vec<SettingChoice>> {
    if !setting.choices.is_empty() {
        return Some(
            setting.choices.iter().map(|(value, title)| SettingChoice { value: value.into(), title: title.to_string() }).collect(),
        );
    }
    let SettingKind::Reference(reference) = setting.kind else { return None };
    if reference == Reference::Person && state.active_people().nth(CHOICES_MAX).is_some() {
        return None;
    }
    let all = SettingsCheck::new(state, &[]).choices(reference).into_iter();
    let events = starting_events(plan, setting);
    let can_start = |device: &str| {
        let profile = state.profile_of(&DeviceId::new(device));
        profile.is_some_and(|profile| events.iter().any(|event| profile.declares_event(event)))
    };
    let is_useful = |name: &str| match reference {
        Reference::Site => !state.is_witness(name),
        Reference::Device => events.is_empty() || can_start(name),
        Reference::Person => !permission::is_only_kiosk(state, name),
        _ => true,
    };
    let here = all.filter(|(name, choice)| site.is_none_or(|site| choice.fits(site)) && is_useful(name));
    let declared_title = |name: &str| match reference {
        Reference::Area | Reference::Place => state.area(name)?.title.clone(),
        Reference::Pool => state.pool(name)?.pool.title.clone(),
        _ => None,
    };
    let title = |name: &str, own: &str| declared_title(name).as_deref().unwrap_or(own).to_owned();
    let choices: Vec<_> =
        here.map(|(name, choice)| (SettingChoice { value: (*name).into(), title: title(&name, &choice.title) }, choice.sites)).collect();
    if choices.len() > CHOICES_MAX {
        return None;
    }
    // Many buildings have a "Main entrance".
    let mut uses: BTreeMap<String, usize> = BTreeMap::new();
    for (choice, _) in choices.iter().filter(|(choice, _)| site.is_none() && !choice.title.is_empty()) {
        *uses.entry(choice.title.clone()).or_default() += 1;
    }
    let distinct = choices.into_iter().map(|(mut choice, sites)| {
        if !sites.is_empty() && uses.get(&choice.title).is_some_and(|count| *count > 1) {
            let buildings: Vec<String> = sites.iter().map(|site| state.site_title(site.as_str()).to_owned()).collect();
            choice.title = format!("{} ({})", choice.title, buildings.join(", "));
        }
        choice
    });
    Some(distinct.collect())
}

/// The events with which the devices of this setting start the flow. Empty if they can also start it in another way, or do not start it.
fn starting_events<'a>(plan: &'a Plan, setting: &Setting) -> Vec<&'a str> {
    let Some(Schedule::On(selection)) = &plan.schedule else { return Vec::new() };
    let names_setting = |source: &str| {
        let mut uses = source.split("$settings.").skip(1);
        uses.any(|rest| rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next() == Some(&*setting.name))
    };
    let selects = |(attribute, expected): &(Arc<str>, AttributeMatch)| match expected {
        AttributeMatch::OfBuilding { expression, .. } => &**attribute == "subject" && names_setting(expression.source()),
        _ => false,
    };
    let filters = selection.filters().iter().filter(|filter| filter.with.iter().any(selects));
    filters.map(|filter| filter.literal_type()?.strip_prefix("spalla.device.")).collect::<Option<_>>().unwrap_or_default()
}
