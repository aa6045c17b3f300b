//! Flows in a deploy. A version never changes; `flows::versions` enables, disables and removes it.

use super::{AfterDeploy, Deployable, Index, Permission, Stage, check_declared, joined};
use crate::core::context::ApplyContext;
use crate::registers::checks;
use crate::state::{Flow, State};
use spalla_shared::connector::{Connection, Connector};
use spalla_shared::flow::plan::{Call, FlowKey, Plan, Scope, TaskKind};
use spalla_shared::flow::{self, check_connection_calls};
use spalla_shared::id::Actor;
use spalla_shared::resource::{FlowDocument, Register, Resource, Site};
use spalla_shared::semantics::BUILDING_WORK;
use spalla_shared::suggest;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

impl Deployable for FlowDocument {
    fn stage(&self) -> Stage {
        Stage::Flows
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Flows)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        let plan = flow::validate(&self.document).map_err(|findings| joined(findings.iter().filter(|finding| finding.is_error())))?;
        Ok(if needs_mesh_from_site(&plan) { plan.semantics.max(BUILDING_WORK) } else { plan.semantics })
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        match metadata(self, "spalla/time-zone").and_then(Value::as_str) {
            Some(site) if after.get::<Site>(site).is_none() => {
                let sites: BTreeSet<&str> = after.all::<Site>().map(|site| &*site.name).collect();
                let hint = suggest::hint(site, sites).unwrap_or_else(|| "declare it with `kind: site`".into());
                Err(format!("`spalla/time-zone` names the site `{site}`, which is not declared; {hint}"))
            }
            _ => check_calls(after, &self.document),
        }
    }

    fn conflict(&self, state: &State) -> Option<String> {
        let Some(key) = FlowKey::of(&self.document) else { return Some("`document` has no namespace, name or version".into()) };
        let removed = || state.removed_flows.iter().find(|removed| removed.key == key);
        let (known_hash, reason) = match state.flows.get(&key) {
            Some(deployed) => (&deployed.hash, "this version is already deployed with different content"),
            None => (&removed()?.hash, "this version had different content when it was removed"),
        };
        (*known_hash != flow::hash(&self.document)).then(|| format!("{reason}; deploy the change under a new version"))
    }

    /// A flow that this build cannot compile is declared without a plan; the gateway then stops ([`State::check_supported`]), because
    /// running without the flow would make its state differ from the other replicas.
    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        let Some(key) = FlowKey::of(&self.document) else { return false };
        if context.state.flows.contains_key(&key) {
            return false;
        }
        if let Ok(plan) = Plan::compile_shared(&self.document) {
            context.state.plans.insert(key.clone(), plan);
        }
        let source = self.source.clone().filter(|_| context.state.rules().keeps_flow_sources());
        let hash = flow::hash(&self.document);
        let flow = Flow { document: self.document.clone(), hash, deployed_at: context.now, enabled: true, source };
        context.state.flows.insert(key, flow);
        true
    }

    fn audit_detail(&self) -> Value {
        Value::object([("hash", Value::String(flow::hash(&self.document)))])
    }

    fn named_sites(&self) -> Vec<Arc<str>> {
        let listed = metadata(self, "spalla/sites").and_then(Value::as_array).unwrap_or_default().iter();
        listed.chain(metadata(self, "spalla/time-zone")).filter_map(Value::as_str).map(Arc::from).collect()
    }
}

/// Whether a flow of a site calls what older site groups refuse. In a rolling upgrade, a lost badge would otherwise stay valid.
fn needs_mesh_from_site(plan: &Plan) -> bool {
    let is_new_at_sites = |function: &str| matches!(function, "credential.endBadges" | "resource.allocate");
    let mut kinds = plan.tasks.iter().map(|task| &task.kind);
    plan.scope == Scope::Site
        && kinds.any(|kind| matches!(kind, TaskKind::Call(Call::Function { function, .. }) if is_new_at_sites(function)))
}

/// Deployed flows must still be able to call a connection that changes.
pub(super) fn check_callers(after: &AfterDeploy, connection: &str) -> Result<(), String> {
    let (used, prefix) = (after.index::<UsedFlows>(), format!("{connection}."));
    for flow in used.0.iter().filter(|flow| flow.json.contains(&prefix)) {
        let checked = flow.checked.get_or_init(|| check_calls(after, &flow.document));
        checked.clone().map_err(|reason| format!("flow {} would no longer work: {reason}", flow.key))?;
    }
    Ok(())
}

/// Deployed flows must still find their fields.
pub(super) fn check_flows_of_register(after: &AfterDeploy, register: &Register) -> Result<(), String> {
    let used = after.index::<UsedFlows>();
    for plan in used.0.iter().filter_map(|flow| after.state.plans.get(&flow.key)) {
        if plan.process.as_ref().is_some_and(|process| process.register == register.name) {
            checks::check_flow(register, plan).map_err(|reason| format!("flow {} would no longer work: {reason}", plan.key))?;
        }
    }
    Ok(())
}

fn check_register(after: &AfterDeploy, plan: &Plan) -> Result<(), String> {
    let Some(process) = &plan.process else { return Ok(()) };
    check_declared::<Register>(after, "spalla/register", &process.register)?;
    let rival = after.state.current_flow_of_register(&process.register);
    if let Some(other) = rival.filter(|other| other.key.full_name() != plan.key.full_name()) {
        return Err(format!("{} runs for the entries of `{}`; disable it first, or use another register", other.key, process.register));
    }
    after.get::<Register>(&process.register).map_or(Ok(()), |register| checks::check_flow(register, plan))
}

fn metadata<'a>(flow: &'a FlowDocument, key: &str) -> Option<&'a Value> {
    flow.document.get("document")?.get("metadata")?.get(key)
}

/// The calls of other systems in a flow, and the values of its settings.
fn check_calls(after: &AfterDeploy, document: &Value) -> Result<(), String> {
    let Ok(plan) = Plan::compile(document) else { return Ok(()) };
    after.settings.check_version(&plan)?;
    check_register(after, &plan)?;
    let errors = check_connection_calls(document, &plan, &after.index::<Connectors>().0);
    if errors.is_empty() { Ok(()) } else { Err(joined(errors)) }
}

/// The connector of each connection; `None` if it is missing.
struct Connectors(BTreeMap<Arc<str>, Option<Arc<Connector>>>);

impl Index for Connectors {
    fn build(after: &AfterDeploy) -> Self {
        let all: BTreeMap<_, _> = after.all::<Connector>().map(|connector| (&connector.name, Arc::new(connector.clone()))).collect();
        Self(after.all::<Connection>().map(|connection| (connection.name.clone(), all.get(&connection.connector).cloned())).collect())
    }
}

/// The deployed versions that run, and those that can start and that the deploy does not replace.
struct UsedFlows(Vec<UsedFlow>);

struct UsedFlow {
    key: FlowKey,
    document: Value,
    json: String,
    checked: OnceCell<Result<(), String>>,
}

impl Index for UsedFlows {
    fn build(after: &AfterDeploy) -> Self {
        let deployed = after.deploy.iter().filter_map(|resource| if let Resource::Flow(flow) = resource { Some(flow) } else { None });
        let replaced: BTreeSet<String> = deployed.filter_map(|flow| Some(FlowKey::of(&flow.document)?.full_name())).collect();
        let starting = after.state.current_flows.iter().filter(|key| !replaced.contains(&key.full_name()));
        let used: BTreeSet<&FlowKey> = starting.chain(after.state.instances.values().map(|instance| &instance.flow)).collect();
        let flows = used.into_iter().filter_map(|key| Some((key.clone(), after.state.flows.get(key)?.document.clone())));
        Self(flows.map(|(key, document)| UsedFlow { key, json: document.to_json(), document, checked: OnceCell::new() }).collect())
    }
}
