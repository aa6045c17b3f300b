//! What a gateway asks before and after a button: which flows it starts, and what has become of the lockdown. `apply::buttons` carries it
//! out.

use crate::doors::modes::summary;
use crate::flows::policy::matches_pattern;
use crate::state::State;
use crate::state::instance::Instance;
use spalla_shared::flow::button::Button;
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::json_pointer::with_text_at;
use spalla_shared::problem::Problem;
use spalla_shared::resource::policy::{PolicyAction, PolicyMode};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Characters of the hash in the version of a built-in flow. Two releases must not give different flows the same key.
const HASH_LEN: usize = 8;

/// What a button starts.
#[derive(Clone, Debug)]
pub enum Choice {
    /// The document of the program's own flow, and the attached flows, which run in addition.
    BuiltIn { document: Value, added: Vec<Arc<Plan>> },
    /// Only this flow: it asks before it lets people in, or has a policy for that, or the request has an input of its own for it.
    Only(FlowKey),
    /// Opening by hand is no emergency, so a company can switch it off.
    SwitchedOff,
}

/// What has become of a request to start or end a lockdown.
#[derive(Clone, Debug, PartialEq)]
pub enum Progress {
    Reached,
    /// This instance can still bring it about, for example after an approval.
    Waiting {
        instance: InstanceId,
        flow: FlowKey,
    },
    Failed(Option<Problem>),
}

/// Questions to the mesh group.
impl State {
    /// `ready`: the document of [`Button::ready_flow`] in the library of this build.
    pub fn choose_flows_of_button(&self, button: Button, site: &SiteId, ready: &Value, input: &Value) -> Choice {
        let is_attached = |plan: &&Arc<Plan>| {
            plan.button_role.attached_to == Some(button) && plan.runs_at(site) && self.is_switched_on(&plan.key, Some(site))
        };
        let mut added: Vec<Arc<Plan>> = self.current_flows.iter().filter_map(|key| self.plan(key)).filter(is_attached).cloned().collect();
        if button == Button::OpenDoor && added.is_empty() {
            return Choice::SwitchedOff;
        }
        let hash = spalla_shared::flow::hash(ready);
        added.retain(|plan| plan.hash != hash);
        let schema = spalla_shared::json_pointer::find(ready, "/input/schema/document");
        let has_own_input = schema.is_some_and(|schema| spalla_shared::schema::validate(schema, input).is_err());
        let replacement = added.iter().find(|plan| plan.button_role.replaces_button() || has_own_policy(self, button, plan));
        if let Some(plan) = replacement.or(if has_own_input { added.first() } else { None }) {
            return Choice::Only(plan.key.clone());
        }
        // Under the key of the library, the flow could collide with a company's own version.
        let unknown = FlowKey::of(ready).filter(|key| self.flow(key).is_none_or(|flow| flow.hash != hash));
        let version = unknown.map(|key| format!("{}-built-in.{}", key.version, hash.get(..HASH_LEN).unwrap_or_default()));
        let document = version.map_or_else(|| ready.clone(), |version| with_text_at(ready, "/document/version", &version));
        Choice::BuiltIn { document, added }
    }
}

/// Whether a policy guards the action in this flow, and would not in the built-in one.
fn has_own_policy(mesh: &State, button: Button, plan: &Plan) -> bool {
    let action = match button {
        Button::Lockdown => return false,
        Button::EndLockdown => PolicyAction::EndLockdown,
        Button::OpenForResponders | Button::OpenDoor => PolicyAction::Opening,
    };
    mesh.policies.values().filter(|policy| policy.mode == PolicyMode::Enforce).any(|policy| {
        let names = |flow: &str| policy.applies_to.flows.iter().any(|pattern| matches_pattern(pattern, flow));
        policy.applies_to.actions.contains(&action) && names(&plan.key.full_name()) && !names(&button.ready_flow())
    })
}

/// Questions to the group of a site.
impl State {
    /// `started`: the instance that the request has started, unless that has ended. `None` for a button that opens a door, whose instance
    /// has the result, and in a group without door modes.
    pub fn progress_of_button(&self, button: Button, input: &Value, started: Option<&Instance>) -> Option<Progress> {
        if !self.rules().has_door_modes() {
            return None;
        }
        let site = self.group.site()?;
        let text = |key: &str| input.get(key).and_then(Value::as_str);
        let mut lockdowns = summary::summary(self, &site).lockdowns;
        lockdowns.retain(|order| order.is_lockdown_of_flow() && order.area.as_deref() == text("area"));
        let until = text("until").and_then(Timestamp::parse_rfc3339);
        let is_reached = match button {
            Button::Lockdown => !lockdowns.is_empty(),
            Button::EndLockdown => lockdowns.iter().all(|order| until.is_some() && order.until == until),
            Button::OpenForResponders | Button::OpenDoor => return None,
        };
        if is_reached {
            return Some(Progress::Reached);
        }
        let holder = lockdowns.iter().find_map(|order| self.instances.get(order.instance.as_ref()?));
        let Some(instance) = started.or(holder.map(|holder| &**holder)) else { return Some(Progress::Failed(None)) };
        Some(match &instance.incident {
            Some(incident) => Progress::Failed(Some(incident.problem.clone())),
            None => Progress::Waiting { instance: instance.id.clone(), flow: instance.flow.clone() },
        })
    }
}
