//! Flow definitions: list, validate, enable, disable, remove.

use crate::api::sight::Sight;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use crate::declare::change_control;
use crate::declare::deploy::Deployed;
use spalla_api::content::Yaml;
use spalla_api::flows::versions::{CheckFlow, FlowChanged, FlowCheck, FlowRow, ListFlows, RemoveFlow, SwitchFlow, ValidFlow};
use spalla_api::{ApiError, Data, Page};
use spalla_broker::blocking;
use spalla_engine::command::FlowAction;
use spalla_engine::core::permission::Place;
use spalla_engine::declare::missing_devices::DeclaredDevices;
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::verb::Verb;
use spalla_shared::{diagram, flow};
use std::collections::{BTreeMap, BTreeSet};

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(check).serve(set_enabled).serve(remove)
}

async fn list(app: App, principal: Principal, ListFlows { query }: ListFlows) -> Result<Page<FlowRow>, ApiError> {
    let sight = Sight::of(&app, &principal);
    let rows = {
        let state = app.group.state().read();
        let has = |verb| principal.decide(&state, verb, &Place::Anywhere).is_ok();
        if principal.person().is_none() && !has(Verb::Start) {
            principal.require_in(&app, &state, Verb::View, &Place::Anywhere)?;
        }
        let sees_all = principal.person().is_none() || has(Verb::View);
        // One pass over all instances instead of one per flow: the lock blocks `apply`.
        let mut running: BTreeMap<&FlowKey, usize> = BTreeMap::new();
        let instances = sees_all.then(|| state.open_instances()).into_iter().flatten();
        for instance in instances.filter(|instance| sight.lists_running(&state, instance)) {
            *running.entry(&instance.flow).or_default() += 1;
        }
        state
            .flow_versions()
            .filter(|(key, _)| query.flow.as_deref().is_none_or(|flow| key.full_name() == flow))
            .filter(|(_, flow)| query.form.as_deref().is_none_or(|form| flow.form() == Some(form)))
            .map(|(key, flow)| (key, flow, flow.enabled && state.plan(key).is_some_and(|plan| principal.may_start(&state, plan))))
            .filter(|(.., may_start)| sees_all || *may_start)
            .map(|(key, flow, may_start)| {
                let plan = state.plan(key);
                let row = FlowRow {
                    flow: key.to_string(),
                    namespace: key.namespace.to_string(),
                    name: key.name.to_string(),
                    version: key.version.to_string(),
                    title: plan.map(|plan| plan.title.to_string()),
                    scope: plan.map(|plan| plan.scope),
                    sites: plan.map(|plan| plan.sites.iter().map(SiteId::new).collect()),
                    form: flow.form().map(str::to_owned),
                    input: flow.document.get("input").and_then(|input| input.get("schema")?.get("document")).map(Into::into),
                    permission: plan.map(|plan| state.permission_to_start(plan)),
                    may_start,
                    start_sites: plan.filter(|_| may_start).map(|plan| principal.buildings_to_start(&state, plan)).unwrap_or_default(),
                    hash: flow.hash.to_string(),
                    enabled: flow.enabled,
                    current: state.is_current_version(key),
                    deployed_at: flow.deployed_at.into(),
                    running: running.get(key).copied().unwrap_or(0),
                };
                // A comma sorts before all characters of a name, so `door` comes before `door-alarm`.
                (format!("{},{},{}", key.namespace, key.name, key.version), row)
            })
            .collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

/// All versions of the flows with this value of the tag `form`.
pub(crate) fn with_form(app: &App, form: &str) -> BTreeSet<FlowKey> {
    app.group.state().read().flows_with_form(form)
}

async fn check(app: App, principal: Principal, CheckFlow { query, body: Yaml(text) }: CheckFlow) -> Result<Data<FlowCheck>, ApiError> {
    let connections: BTreeMap<_, _> = {
        let state = app.group.state().read();
        let connections = state.all_connections();
        connections.map(|connection| (connection.name.clone(), state.connector(&connection.connector).cloned())).collect()
    };
    let names = spalla_engine::declare::missing_names::DeclaredNames::new(&app.group.state().read(), &[]);
    let devices = {
        let state = app.group.state().read();
        let viewed = principal.sites(&state, Verb::View);
        DeclaredDevices::new(&state, |site| viewed.contains(Some(site)))
    };
    let may_deploy = principal.decide(&app.group.state().read(), Verb::Flows, &Place::Everywhere).is_ok();
    let check = move || match flow::check(&text) {
        Ok(checked) => {
            let calls = flow::check_connection_calls(&checked.document, &checked.plan, &connections);
            if !calls.is_empty() {
                let diagnostics = locate(&text, calls).into_iter().chain(checked.warnings).collect();
                return FlowCheck { ok: false, diagnostics, valid: None };
            }
            let mut warnings = flow::check_caught_errors(&checked.plan, &connections);
            warnings.extend(names.check(&checked.plan));
            warnings.extend(devices.check(&checked.plan));
            let diagnostics = locate(&text, warnings).into_iter().chain(checked.warnings).collect();
            let svg = query.diagram.then(|| diagram::svg(&checked.plan, None));
            let document = query.document.then(|| (&checked.document).into());
            let task_lines = if query.diagram { task_lines(&text, &checked.plan) } else { BTreeMap::new() };
            let running_entries = if may_deploy { crate::api::registers::count_running_entries(&app, &checked.plan) } else { None };
            let hash = checked.hash.to_string();
            let valid = ValidFlow { flow: checked.plan.key.to_string(), hash, document, svg, task_lines, running_entries };
            FlowCheck { ok: true, diagnostics, valid: Some(valid) }
        }
        Err(diagnostics) => FlowCheck { ok: false, diagnostics, valid: None },
    };
    // A large flow takes long and must not block other requests.
    let checked = blocking::spawn(check).await;
    checked.map(|data| Data { data }).map_err(ApiError::internal)
}

fn task_lines(text: &str, plan: &Plan) -> BTreeMap<String, u32> {
    let at_tasks = plan.tasks.iter().map(|task| flow::Diagnostic::warning("", &*task.reference, "").on_key());
    locate(text, at_tasks.collect()).into_iter().map(|found| (found.pointer, found.line)).collect()
}

/// Adds the lines to findings about the first document of `text`.
fn locate(text: &str, findings: Vec<flow::Diagnostic>) -> Vec<flow::Diagnostic> {
    if findings.is_empty() {
        return findings;
    }
    let documents = flow::document::read_all(text).unwrap_or_default();
    let Some(document) = documents.first() else { return findings };
    findings.into_iter().map(|finding| document.locate(finding)).collect()
}

async fn set_enabled(app: App, principal: Principal, request: SwitchFlow) -> Result<Data<FlowChanged>, ApiError> {
    let SwitchFlow { namespace, name, version, action } = request;
    let action = match action.as_str() {
        "enable" => FlowAction::Enable,
        "disable" => FlowAction::Disable,
        other => return Err(ApiError::not_found(format!("unknown action `{other}`; use enable or disable"))),
    };
    change_flow(&app, (namespace, name, version), action, principal.actor).await
}

async fn remove(
    app: App,
    principal: Principal,
    RemoveFlow { namespace, name, version }: RemoveFlow,
) -> Result<Data<FlowChanged>, ApiError> {
    change_flow(&app, (namespace, name, version), FlowAction::Remove, principal.actor).await
}

async fn change_flow(
    app: &App,
    (namespace, name, version): (String, String, String),
    action: FlowAction,
    by: Actor,
) -> Result<Data<FlowChanged>, ApiError> {
    let flow = FlowKey { namespace: namespace.into(), name: name.into(), version: version.into() };
    let Deployed { index, changed, pending, .. } = change_control::change_flow(&app.group, &flow, action, &by).await?;
    Ok(Data { data: FlowChanged { flow: flow.to_string(), changed: !changed.is_empty(), pending, index } })
}
