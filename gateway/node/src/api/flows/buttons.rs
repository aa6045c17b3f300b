//! The buttons for doors: checks the person's permission, has the building act, and reads what it has reached.

use super::start_input::StartInput;
use super::start_rights::require_at_site;
use crate::api::group_selection::group_id;
use crate::api::{App, propose_to};
use crate::auth::Principal;
use spalla_api::ApiError;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{InstanceStarted, LockdownResult, LockdownState, NewInstance, UnstartedFlow};
use spalla_consensus::GroupRef;
use spalla_engine::command::{AddedFlow, Press};
use spalla_engine::emergencies::buttons::{Choice, Progress};
use spalla_engine::state::lineage::Reach;
use spalla_engine::{Accepted, Command};
use spalla_shared::flow::button::Button;
use spalla_shared::flow::plan::{FlowKey, Plan, Scope};
use spalla_shared::id::{GroupId, InstanceId, SiteId};
use spalla_shared::resource::Resource;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;

/// How long the answer waits for this gateway to apply the entry, and for the mesh group, which a building can be cut off from.
const WAIT_TIME_MAX: Duration = Duration::from_secs(2);
/// How long a button waits for an attached flow that was deployed a moment ago. An emergency has no more time.
const MIRROR_TIME_MAX: Duration = Duration::from_millis(500);

/// A request of somebody who may use the button.
pub(super) struct ButtonRequest<'a> {
    app: &'a App,
    principal: &'a Principal,
    button: Button,
    site: SiteId,
    group: GroupRef,
    input: serde_json::Value,
    key: String,
    reach: Reach,
}

impl<'a> ButtonRequest<'a> {
    pub fn admit(app: &'a App, principal: &'a Principal, button: Button, query: &GroupQuery, new: &NewInstance) -> Result<Self, ApiError> {
        let site = group_id(query)?.and_then(|id| id.site()).unwrap_or_else(|| app.config.site.clone());
        let group = app.local_group(&GroupId::of_site(&site))?;
        let flow = FlowKey::of(ready_document(button)?).ok_or_else(|| ApiError::internal("a flow of the library has no name"))?;
        let reach = require_at_site(app, principal, &site, flow, button.permission())?;
        let key = new.key.clone().unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
        Ok(Self { app, principal, button, site, group, input: new.input.clone(), key, reach })
    }

    pub fn choose_flows(&self) -> Result<Choice, ApiError> {
        let ready = ready_document(self.button)?;
        Ok(self.app.group.state().read().choose_flows_of_button(self.button, &self.site, ready, &Value::from(&self.input)))
    }

    /// False until the semantics that have the buttons are in force, after an upgrade from 0.2.0 or older.
    pub fn can_press(&self) -> bool {
        self.group.state().read().rules().buttons_act_by_themselves()
    }

    pub async fn press(&self, document: Value, added: &[Arc<Plan>]) -> Result<InstanceStarted, ApiError> {
        // A company may have limited who lets people in with the permission or the starters of its own flow.
        if self.button.lets_people_in() {
            for plan in added {
                let permission = self.app.group.state().read().permission_to_start(plan);
                require_at_site(self.app, self.principal, &self.site, plan.key.clone(), permission.max(self.button.permission()))?;
            }
        }
        let mut not_started = Vec::new();
        let at_site = self.list_added(added, Scope::Site, &mut not_started);
        let is_mirrored = || at_site.iter().all(|added| self.group.state().read().is_flow_deployed(&added.flow));
        let mut applied = self.group.applied();
        drop(tokio::time::timeout(MIRROR_TIME_MAX, applied.wait_for(|_| is_mirrored())).await);
        let (receipt, accepted) = propose_to(&self.group, self.build_command(Some(document), at_site)).await?;
        let instance = read_reply(accepted, &mut not_started);

        let in_mesh = self.list_added(added, Scope::Mesh, &mut not_started);
        if !in_mesh.is_empty() {
            let proposal = propose_to(&self.app.group, self.build_command(None, in_mesh.clone()));
            if let Ok(Ok((_, accepted))) = tokio::time::timeout(WAIT_TIME_MAX, proposal).await {
                read_reply(accepted, &mut not_started);
            } else {
                let reason = "it runs in the mesh group, which has not confirmed its start";
                not_started.extend(in_mesh.iter().map(|added| UnstartedFlow { flow: added.flow.full_name(), reason: reason.into() }));
            }
        }
        Ok(InstanceStarted { instance, index: receipt.index, group: self.group.id().clone(), lockdown: None, not_started })
    }

    /// `None` for a button that opens a door: its instance gets the answer of the door.
    pub async fn read_result(&self, started: &InstanceStarted) -> Option<LockdownResult> {
        if !matches!(self.button, Button::Lockdown | Button::EndLockdown) {
            return None;
        }
        let group = if started.group == *self.group.id() { &self.group } else { &self.app.group };
        let mut applied = group.applied();
        let is_applied = applied.wait_for(|index| *index >= started.index && !group.state().read().has_yielded_instances());
        drop(tokio::time::timeout(WAIT_TIME_MAX, is_applied).await);
        let result = |state, detail| LockdownResult { state, waits_for: None, detail };
        let remedy = format!("see `spalla door-mode show {}`", self.site);
        if *applied.borrow() < started.index {
            return Some(result(LockdownState::Unknown, format!("this gateway does not have the result yet; {remedy}")));
        }
        let instance = started.instance.as_ref().and_then(|id| group.state().read().instance(id).cloned());
        let progress = self.group.state().read().progress_of_button(self.button, &Value::from(&self.input), instance.as_deref())?;
        Some(match progress {
            Progress::Reached => result(LockdownState::Reached, String::new()),
            Progress::Waiting { instance, flow } => {
                let detail = format!("it waits for the flow {}; see `spalla instance show {instance}`", flow.full_name());
                LockdownResult { state: LockdownState::Waiting, waits_for: Some(instance), detail }
            }
            Progress::Failed(Some(problem)) => {
                result(LockdownState::Failed, problem.detail.as_deref().unwrap_or(&problem.title).to_owned())
            }
            Progress::Failed(None) => result(LockdownState::Failed, format!("its flow has ended without doing it; {remedy}")),
        })
    }

    fn list_added(&self, plans: &[Arc<Plan>], scope: Scope, not_started: &mut Vec<UnstartedFlow>) -> Vec<AddedFlow> {
        let mesh = self.app.group.state().read();
        let mut added = Vec::new();
        for plan in plans.iter().filter(|plan| plan.scope == scope) {
            let mut input = self.input.clone();
            let start = StartInput::of(&mesh, self.principal, &plan.key.full_name());
            match start.map_or(Ok(()), |start| start.complete(&mut input, &self.key)) {
                Ok(()) => added.push(AddedFlow { flow: plan.key.clone(), input: Value::from(&input) }),
                Err(error) => not_started.push(UnstartedFlow { flow: plan.key.full_name(), reason: error.message }),
            }
        }
        added
    }

    fn build_command(&self, built_in: Option<Value>, added: Vec<AddedFlow>) -> Command {
        let by = self.principal.actor.clone();
        Command::Press(Box::new(Press {
            button: self.button,
            built_in,
            input: Value::from(&self.input),
            added,
            key: self.key.as_str().into(),
            on_behalf_of: self.app.group.state().read().creator_of_token(&by).cloned(),
            by,
            reach: self.reach.clone(),
        }))
    }
}

/// Returns the instance, and adds the flows that the group has rejected to `not_started`.
fn read_reply(accepted: Accepted, not_started: &mut Vec<UnstartedFlow>) -> Option<InstanceId> {
    match accepted {
        Accepted::Started { instance } => Some(instance),
        Accepted::PartlyStarted { instance, rejected } => {
            not_started.extend(rejected.iter().map(|(flow, reason)| UnstartedFlow { flow: flow.full_name(), reason: reason.to_string() }));
            instance
        }
        _ => None,
    }
}

fn ready_document(button: Button) -> Result<&'static Value, ApiError> {
    match spalla_library::find(&button.ready_flow()).and_then(|item| item.resource()) {
        Some(Resource::Flow(flow)) => Ok(&flow.document),
        _ => Err(ApiError::internal(format!("the library lacks the flow {}", button.ready_flow()))),
    }
}
