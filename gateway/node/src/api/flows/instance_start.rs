//! Starts a flow instance: finds the flow and the group in which it runs, and checks the permission.

use super::buttons::ButtonRequest;
use super::start_input::StartInput;
use super::start_rights::{is_placed_by_input, require_start};
use super::versions;
use crate::api::group_selection::scope_of;
use crate::api::{App, Routes, field_values, propose_to};
use crate::auth::Principal;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{InstanceStarted, NewInstance, StartInstance};
use spalla_api::{ApiError, Data};
use spalla_consensus::GroupRef;
use spalla_engine::command::FlowSelector;
use spalla_engine::core::permission::Place;
use spalla_engine::emergencies::buttons::Choice;
use spalla_engine::{Accepted, Command};
use spalla_shared::flow::button::Button;
use spalla_shared::flow::plan::{FlowKey, Scope};
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::value::Value as FlowValue;
use spalla_shared::verb::Verb;
use std::time::Duration;

/// How long a start waits for a site group to receive a flow that the mesh group has. Leaves time for an election and a retry.
const MIRROR_TIME_MAX: Duration = Duration::from_secs(5);

pub fn routes() -> Routes {
    Routes::default().serve(start)
}

pub(crate) async fn start(
    app: App,
    principal: Principal,
    StartInstance { mut query, mut body }: StartInstance,
) -> Result<Data<InstanceStarted>, ApiError> {
    if let Some(form) = form_of_absent_flow(&app, &body) {
        if query.is_empty() {
            query.site = body.input["site"].as_str().map(Into::into);
        }
        body.flow = None;
        body.form = Some(form.into());
    }
    let button = if body.flow.is_none() { body.form.as_deref().and_then(Button::of_form) } else { None };
    let Some(button) = button else {
        return Ok(Data { data: start_flow(&app, &principal, &query, body, None).await? });
    };
    let request = ButtonRequest::admit(&app, &principal, button, &query, &body)?;
    let started = match request.choose_flows()? {
        Choice::BuiltIn { document, added } if request.can_press() => request.press(document, &added).await?,
        Choice::Only(flow) => start_flow(&app, &principal, &query, body, Some(flow)).await?,
        Choice::BuiltIn { .. } | Choice::SwitchedOff => start_flow(&app, &principal, &query, body, None).await?,
    };
    let lockdown = request.read_result(&started).await;
    Ok(Data { data: InstanceStarted { lockdown, ..started } })
}

/// A mesh with the plan `lockdown` has no flows for its start and its end. Programs that start these by name get the buttons.
fn form_of_absent_flow(app: &App, new: &NewInstance) -> Option<&'static str> {
    if new.form.is_some() {
        return None;
    }
    let name = new.flow.as_deref()?;
    let form = ["lockdown", "end-lockdown"].into_iter().find(|form| name.strip_prefix("spalla/") == Some(form))?;
    (!app.group.state().read().has_had_flow(name)).then_some(form)
}

/// `chosen`: the flow for the form of the request, if that is decided.
async fn start_flow(
    app: &App,
    principal: &Principal,
    query: &GroupQuery,
    new: NewInstance,
    chosen: Option<FlowKey>,
) -> Result<InstanceStarted, ApiError> {
    let by = principal.actor.clone();
    let is_form = new.form.is_some();
    let flow = match (new.flow.or(chosen.as_ref().map(FlowKey::full_name)), new.form) {
        (Some(flow), form) if form.is_none() || chosen.is_some() => {
            let flow = parse_selector(&flow)?;
            if scope_of(&app.group, &flow).is_none() {
                catch_up(app, principal).await;
            }
            flow
        }
        (None, Some(form)) => match current_with_form(app, &form) {
            Ok(flow) => flow,
            Err(_) => {
                catch_up(app, principal).await;
                current_with_form(app, &form)?
            }
        },
        _ => return Err(ApiError::invalid("give either `flow` or `form`")),
    };
    let default_group = app.group_for_flow(&flow)?;
    let is_site_flow = default_group.id().site().is_some();
    // With a form, people choose the building, also for a flow that runs in the mesh group.
    let is_in_mesh = is_form && !is_site_flow;
    let names_site_group = is_site_flow && !query.is_empty();
    let mut input = new.input;
    if let Some(fields) = input.as_object_mut().filter(|fields| !fields.contains_key("site") && !names_site_group) {
        fields.extend(only_building(app, principal, &flow).map(|site| ("site".to_owned(), site.as_str().into())));
    }
    let group = match named_building(app, &flow, &input) {
        _ if !query.is_empty() && !is_in_mesh => app.requested_group(query)?,
        Some(site) if is_site_flow => app.local_group(&GroupId::of_site(&site))?,
        _ => default_group,
    };
    if is_site_flow {
        // Returns at once, except in the moment after a deploy.
        let mut applied = group.applied();
        drop(tokio::time::timeout(MIRROR_TIME_MAX, applied.wait_for(|_| scope_of(&group, &flow).is_some())).await);
    }
    let reach = require_start(app, principal, &group, &flow, &FlowValue::from(&input))?;
    let key = new.key.unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
    if let Some(start) = StartInput::of(&app.group.state().read(), principal, &format!("{}/{}", flow.namespace, flow.name)) {
        start.complete(&mut input, &key)?;
    }
    let typed = FlowValue::from(&input);
    let input = parse_input(app, &group, &flow, &typed)?;
    // The building and the doors that a flow may reach can depend on a field.
    let reach = if input == typed { reach } else { require_start(app, principal, &group, &flow, &input)? };
    let on_behalf_of = app.group.state().read().creator_of_token(&by).cloned();
    let command = Command::StartInstance { flow, input, key: key.into(), by, on_behalf_of, reach };
    let (receipt, accepted) = propose_to(&group, command).await?;
    let instance = match accepted {
        Accepted::Started { instance } => Some(instance),
        _ => None,
    };
    Ok(InstanceStarted { instance, index: receipt.index, group: group.id().clone(), lockdown: None, not_started: Vec::new() })
}

/// The input in the stored forms of the fields in its schema.
fn parse_input(app: &App, group: &GroupRef, flow: &FlowSelector, typed: &FlowValue) -> Result<FlowValue, ApiError> {
    let (schema, site) = {
        let state = group.state().read();
        let is_selected = |key: &FlowKey| flow.version.as_ref().map_or_else(|| state.is_current_version(key), |own| *own == key.version);
        let selected = state.plans_named(&flow.namespace, &flow.name).find(|(key, _)| is_selected(key));
        let Some((_, plan)) = selected else { return Ok(typed.clone()) };
        let named = typed.get("site").and_then(FlowValue::as_str).map(SiteId::new);
        let only = if let [only] = plan.sites.as_slice() { Some(SiteId::new(only)) } else { None };
        (plan.input.schema.clone(), group.id().site().or(named).or(only))
    };
    schema.map_or_else(|| Ok(typed.clone()), |schema| field_values::parse_by_schema(app, site.as_ref(), &schema, typed))
}

/// The building that the input selects.
fn named_building(app: &App, flow: &FlowSelector, input: &serde_json::Value) -> Option<SiteId> {
    let site = input.get("site")?.as_str()?;
    let mesh = app.group.state().read();
    let mut versions = mesh.plans_named(&flow.namespace, &flow.name);
    versions.any(|(_, plan)| plan.scope == Scope::Site && is_placed_by_input(&mesh, plan)).then(|| SiteId::new(site))
}

/// The only one of several buildings in which the caller can start a flow that asks for a `site`.
fn only_building(app: &App, principal: &Principal, flow: &FlowSelector) -> Option<SiteId> {
    let mesh = app.group.state().read();
    let current = mesh.current_flow(&format!("{}/{}", flow.namespace, flow.name)).filter(|_| flow.version.is_none())?;
    // Whoever opens or locks doors names the building.
    let plan = mesh.plan(current).filter(|plan| mesh.permission_to_start(plan) == Verb::Start && !plan.life_safety)?;
    let mut sites = principal.buildings_to_start(&mesh, plan);
    sites.pop().filter(|_| sites.is_empty() && mesh.site_names().len() > 1)
}

/// A flow that this gateway does not know may have been deployed at another one a moment ago. Catching up costs a log entry, so only those
/// who may start flows can cause it.
async fn catch_up(app: &App, principal: &Principal) {
    let may = |verb| principal.decide(&app.group.state().read(), verb, &Place::Anywhere).is_ok();
    if !app.group.current_leadership().is_self && [Verb::Start, Verb::Open, Verb::Lockdown].into_iter().any(may) {
        crate::declare::deploy::catch_up(&app.group).await;
    }
}

/// The enabled flow with this value of the tag `form`. A flow of the company takes precedence over one of the library.
fn current_with_form(app: &App, form: &str) -> Result<FlowSelector, ApiError> {
    let flow = versions::with_form(app, form).into_iter().filter(|flow| app.group.state().read().is_current_version(flow));
    let flow = flow.min_by_key(|flow| spalla_library::find(&flow.full_name()).is_some());
    let FlowKey { namespace, name, .. } =
        flow.ok_or_else(|| ApiError::not_found(format!("no enabled flow has the tag `form: {form}`; apply one, e.g. from the library")))?;
    Ok(FlowSelector { namespace, name, version: None })
}

/// Parses `namespace/name[:version]`.
fn parse_selector(text: &str) -> Result<FlowSelector, ApiError> {
    let (path, version) = match text.split_once(':') {
        Some((path, version)) => (path, Some(version.into())),
        None => (text, None),
    };
    match path.split_once('/') {
        Some((namespace, name)) if !namespace.is_empty() && !name.is_empty() => {
            Ok(FlowSelector { namespace: namespace.into(), name: name.into(), version })
        }
        _ => Err(ApiError::invalid(format!("invalid flow `{text}`; use NAMESPACE/NAME or NAMESPACE/NAME:VERSION, e.g. `spalla/visitor`"))),
    }
}
