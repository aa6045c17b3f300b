//! Versions of flows: enabling, disabling and removing them, and choosing the one to start.
//!
//! A version is enabled when it is deployed. The newest enabled version is *current*: it is started by name and by its schedule. To roll
//! back, disable the newer versions. An instance keeps the version that it started with, even if that version is disabled.

use super::schedule;
use crate::Rejection;
use crate::command::{Accepted, FlowAction, Reply};
use crate::core::context::ApplyContext;
use crate::state::{RemovedFlow, State};
use spalla_shared::audit::AuditAction;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::Actor;
use spalla_shared::value::Value;

/// Removed versions whose content is remembered: far more than have running instances at a site.
const REMOVED_MAX: usize = 1_000;

/// Rejected with `not-found` or `conflict` (removing a version that has running instances).
pub(crate) fn handle(context: &mut ApplyContext, flow: &FlowKey, action: FlowAction, by: &Actor) -> Reply {
    let Some(version) = context.state.flows.get_mut(flow) else {
        return Err(Rejection::new("not-found", format!("flow {flow} is not deployed")));
    };
    let audit_action = match action {
        FlowAction::Enable if version.enabled => return Ok(Accepted::Duplicate),
        FlowAction::Disable if !version.enabled => return Ok(Accepted::Duplicate),
        FlowAction::Enable | FlowAction::Disable => {
            version.enabled = action == FlowAction::Enable;
            if version.enabled { AuditAction::FlowEnabled } else { AuditAction::FlowDisabled }
        }
        FlowAction::Remove => {
            let running = context.state.instances.values().filter(|instance| instance.flow == *flow).count();
            if running > 0 {
                let message = format!("{running} instances of {flow} are running: disable it now, and remove it when they have ended");
                return Err(Rejection::new("conflict", message));
            }
            if let Some(removed) = context.state.flows.remove(flow) {
                remember(context.state, RemovedFlow { key: flow.clone(), hash: removed.hash });
            }
            context.state.plans.remove(flow);
            AuditAction::FlowRemoved
        }
    };
    schedule::refresh(context);
    context.configuration_changed();
    context.audit(by.clone(), audit_action, flow.to_string(), Value::object([("current", current_of(context.state, flow))]));
    Ok(Accepted::Flow { key: flow.clone() })
}

fn remember(state: &mut State, removed: RemovedFlow) {
    let (keeps_library, removed_flows) = (state.rules().remembers_removed_library_flows(), &mut state.removed_flows);
    removed_flows.retain(|earlier| earlier.key != removed.key);
    if removed_flows.len() >= REMOVED_MAX {
        // Gateways deploy a default flow of the library unless the mesh remembers that it was removed.
        let oldest = removed_flows.iter().position(|earlier| !keeps_library || &*earlier.key.namespace != "spalla");
        removed_flows.remove(oldest.unwrap_or(0));
    }
    removed_flows.push_back(removed);
}

/// The current version after the change, for the audit record.
fn current_of(state: &State, flow: &FlowKey) -> Value {
    let current = state.current_flows.iter().find(|key| key.namespace == flow.namespace && key.name == flow.name);
    current.map_or(Value::Null, |key| Value::String(key.version.clone()))
}

/// The version to start: `version` if given, else the current one. Rejected with `not-found`, or `conflict` if it is disabled or runs in
/// another group.
pub(crate) fn select(state: &State, namespace: &str, name: &str, version: Option<&str>) -> Result<FlowKey, Rejection> {
    let named = |key: &&FlowKey| *key.namespace == *namespace && *key.name == *name;
    let title = || format!("{namespace}/{name}{}", version.map(|version| format!(":{version}")).unwrap_or_default());
    let found = match version {
        Some(version) => state.flows.keys().filter(named).find(|key| *key.version == *version),
        None => state.current_flows.iter().find(named).or_else(|| state.flows.keys().find(named)),
    };
    if let Some(found) = found
        && state.plans.get(found).is_some_and(|plan| !plan.runs_in(&state.group))
    {
        return Err(Rejection::new("conflict", format!("{found} runs in site groups, not in group `{}`: start it at a site", state.group)));
    }
    let Some(found) = found else { return Err(Rejection::new("not-found", format!("flow {} is not deployed", title()))) };
    if state.flows.get(found).is_some_and(|flow| flow.enabled) {
        return Ok(found.clone());
    }
    Err(Rejection::new("conflict", format!("{} is disabled: run `spalla flow enable {found}` first", title())))
}
