//! Replays recorded actions of flows against policies: what would they have denied?
//!
//! It uses the people, roles and areas of today. The history does not contain the claims of credentials or the content of requests, and
//! a repeated action counts as a retry.

use crate::core::local_time;
use crate::doors::modes::summary;
use crate::entry_budget::EntryBudget;
use crate::flows::policy::approvals::{self, Claim};
use crate::flows::policy::decision::{Decision, Facts, Subject, decide};
use crate::state::approval::{Approval, ApprovalUses, DecidedApproval, Via};
use crate::state::{State, precedence};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::CommandClass;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, AreaName, CredentialId, DeviceId, InstanceId, PersonId, WorkItemId};
use spalla_shared::resource::policy::{Policy, PolicyAction};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Denied actions that are listed for each policy; all are counted.
const LISTED_MAX: usize = 100;
/// Flows that wait for each other, as [`crate::flows::interpreter::CHILD_DEPTH_MAX`].
const DEPTH_MAX: usize = 32;

/// An instance as the history has it.
#[derive(Clone, Debug)]
pub struct RecordedInstance {
    pub flow: FlowKey,
    pub started_by: Actor,
    pub input: Value,
}

/// A record of the trace or of the audit trail, in the order of the log.
#[derive(Clone, Debug)]
pub enum Recorded {
    /// `what`: the event of the trace, such as `called`.
    Task {
        instance: InstanceId,
        what: Arc<str>,
        data: Value,
    },
    Audit {
        actor: Actor,
        action: Arc<str>,
        subject: Arc<str>,
        data: Value,
    },
}

/// What one policy would have done.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize)]
pub struct ReplayResult {
    /// Actions that the policy applies to.
    pub checked: u64,
    pub denied: u64,
    /// The first denied actions.
    pub examples: Vec<DeniedAction>,
}

#[derive(Clone, Debug, PartialEq, serde::Serialize)]
pub struct DeniedAction {
    pub at: Timestamp,
    pub action: PolicyAction,
    pub instance: InstanceId,
    pub flow: String,
    pub reason: String,
}

pub struct Replay<'a> {
    state: &'a State,
    policies: &'a [Policy],
    /// Approvals and opened doors, by the outermost instance.
    approvals: BTreeMap<InstanceId, Vec<Arc<DecidedApproval>>>,
    opened_doors: BTreeMap<InstanceId, BTreeSet<Arc<str>>>,
    uses: ApprovalUses,
    /// The arguments of the newest `human.approval` of each instance, and the votes on it.
    questions: BTreeMap<InstanceId, (Value, Vec<Approval>)>,
    /// Doors in a lockdown, with the name of the flow that locked them.
    locked_doors: BTreeMap<DeviceId, Option<Arc<str>>>,
    /// Holders of credentials.
    holders: BTreeMap<Arc<str>, PersonId>,
    results: BTreeMap<Arc<str>, ReplayResult>,
}

/// Finds an instance in the history.
type Find<'f> = &'f dyn Fn(&InstanceId) -> Option<RecordedInstance>;

impl<'a> Replay<'a> {
    pub fn new(state: &'a State, policies: &'a [Policy]) -> Self {
        let results = policies.iter().map(|policy| (policy.name.clone(), ReplayResult::default())).collect();
        Self {
            state,
            policies,
            locked_doors: BTreeMap::new(),
            approvals: BTreeMap::new(),
            opened_doors: BTreeMap::new(),
            uses: ApprovalUses::default(),
            questions: BTreeMap::new(),
            holders: BTreeMap::new(),
            results,
        }
    }

    /// By name of the policy.
    pub fn finish(self) -> BTreeMap<Arc<str>, ReplayResult> {
        self.results
    }

    pub fn next(&mut self, at: Timestamp, recorded: &Recorded, find: Find) {
        match recorded {
            Recorded::Task { instance, what, data } if **what == *"called" => self.call(at, instance, data, find),
            Recorded::Task { instance, what, data } if **what == *"answered" => self.answer(at, instance, data, find),
            Recorded::Audit { actor, action, subject, data } => self.audit(at, actor, action, subject, data, find),
            Recorded::Task { .. } => {}
        }
    }

    fn call(&mut self, at: Timestamp, instance: &InstanceId, data: &Value, find: Find) {
        let with = data.get("with").cloned().unwrap_or_default();
        match data.get("function").and_then(Value::as_str) {
            Some("notify.send" | "notify.broadcast") => self.decide(at, PolicyAction::Message, instance, with, Subject::default(), find),
            Some("sheet.appendRow") => self.decide(at, PolicyAction::Write, instance, with, Subject::default(), find),
            Some("http") if !matches!(data.get("method").and_then(Value::as_str), Some("get" | "head" | "options")) => {
                self.decide(at, PolicyAction::Write, instance, data.clone(), Subject::default(), find);
            }
            Some("human.approval") => _ = self.questions.insert(instance.clone(), (with, Vec::new())),
            Some("device.command") => self.command(at, instance, with, find),
            Some("access.endLockdown") => self.end_lockdown(at, instance, with, find),
            _ => {}
        }
    }

    fn end_lockdown(&mut self, at: Timestamp, instance: &InstanceId, with: Value, find: Find) {
        let text = |name: &str| with.get(name).and_then(Value::as_str);
        let site = text("site").unwrap_or_default();
        let area = text("area").map(AreaName::from);
        let is_in_area =
            |door: &DeviceId| area.as_ref().is_none_or(|area| self.state.areas.get(area).is_some_and(|area| area.doors.contains(door)));
        let doors = summary::doors(self.state, &site.into()).map(|door| door.id).filter(is_in_area).collect();
        self.decide(at, PolicyAction::EndLockdown, instance, with, Subject { doors, area, ..Subject::default() }, find);
    }

    fn command(&mut self, at: Timestamp, instance: &InstanceId, with: Value, find: Find) {
        let text = |name: &str| with.get(name).and_then(Value::as_str).unwrap_or_default();
        let (target, command) = (text("target"), text("command"));
        if command == precedence::EVACUATION_COMMAND {
            return;
        }
        let devices: Vec<DeviceId> = match target.strip_prefix("group:") {
            Some(group) => {
                let in_group = |id: &&DeviceId| self.state.devices[*id].device.groups.iter().any(|own| **own == *group);
                self.state.devices.keys().filter(in_group).cloned().collect()
            }
            None => vec![DeviceId::new(target)],
        };
        if command == "lockdown" {
            let flow = find(instance).map(|instance| instance.flow.name);
            self.locked_doors.extend(devices.iter().map(|door| (door.clone(), flow.clone())));
            return;
        }
        if precedence::is_release(command) {
            // As the engine does: `endLockdown` ends any lockdown, the others only one of the same flow.
            let flow = find(instance).map(|instance| instance.flow.name);
            let ends = |door: &DeviceId| self.locked_doors.get(door).is_some_and(|by| command == "endLockdown" || *by == flow);
            let doors: Vec<DeviceId> = devices.into_iter().filter(ends).collect();
            if !doors.is_empty() {
                doors.iter().for_each(|door| drop(self.locked_doors.remove(door)));
                self.decide(at, PolicyAction::EndLockdown, instance, with, Subject { doors, ..Subject::default() }, find);
            }
            return;
        }
        let opens = |device: &DeviceId| self.state.command_spec(device, command).is_ok_and(|spec| spec.class == CommandClass::Opening);
        let doors: Vec<DeviceId> = devices.into_iter().filter(opens).collect();
        if doors.is_empty() {
            return;
        }
        let (root, _) = outermost(instance, find);
        let opened = self.opened_doors.entry(root).or_default();
        opened.extend(doors.iter().map(|door| Arc::from(door.as_str())));
        let subject = Subject { doors, opened_doors: opened.len(), ..Subject::default() };
        self.decide(at, PolicyAction::Opening, instance, with, subject, find);
    }

    /// The vote of a person on an approval. A completed manual task has the answer `done`.
    fn answer(&mut self, at: Timestamp, instance: &InstanceId, data: &Value, find: Find) {
        let text = |name: &str| data.get(name).and_then(Value::as_str).unwrap_or_default();
        let (by, choice) = (text("by"), text("from"));
        if !by.starts_with("user:") || choice == "done" {
            return;
        }
        let fields = [("by", Value::from(by)), ("choice", Value::from(choice))];
        let arguments = Value::object(fields.into_iter().chain(data.get("via").map(|via| ("via", via.clone()))));
        self.decide(at, PolicyAction::Approval, instance, arguments, Subject::default(), find);
        let (with, votes) = self.questions.entry(instance.clone()).or_default();
        let via = if data.get("via").is_some() { Via::Link } else { Via::Login };
        votes.push(Approval { by: by.into(), choice: choice.into(), at, via });
        let quorum = with.get("quorum").and_then(Value::as_i64).and_then(|quorum| usize::try_from(quorum).ok()).unwrap_or(1);
        if votes.iter().filter(|vote| *vote.choice == *choice).count() < quorum {
            return;
        }
        let known = self.approvals.entry(outermost(instance, find).0).or_default();
        let about = with.get("data").cloned().unwrap_or_default();
        let decided = DecidedApproval {
            work_item: WorkItemId::new(format!("{instance} {}", known.len())),
            question: approvals::question_digest(with.get("question").and_then(Value::as_str).unwrap_or_default(), &about),
            role: None,
            choice: choice.into(),
            votes: std::mem::take(votes).into_iter().filter(|vote| *vote.choice == *choice).collect(),
            asked_at: at,
            decided_at: at,
            expires_at: approvals::expiry(self.policies.iter(), at),
            covers: approvals::covers(&about),
            visit: None,
        };
        known.push(Arc::new(decided));
    }

    fn audit(&mut self, at: Timestamp, actor: &Actor, action: &str, subject: &Arc<str>, data: &Value, find: Find) {
        let Some(instance) = actor.as_str().strip_prefix("flow:").map(InstanceId::new) else { return };
        let text = |name: &str| data.get(name).and_then(Value::as_str).map(Arc::<str>::from);
        let validity = |from: &str, until: &str| {
            let time = |name: &str| data.get(name).and_then(Value::as_str).and_then(Timestamp::parse_rfc3339);
            Some((time(from)?, time(until)?))
        };
        match AuditAction::parse(action) {
            Some(AuditAction::CredentialIssued) => {
                let holder = text("holder").map(PersonId::from);
                self.holders.extend(holder.clone().map(|holder| (subject.clone(), holder)));
                let about = Subject { holder, validity: validity("validFrom", "validUntil"), ..Subject::default() };
                self.decide(at, PolicyAction::Credential, &instance, data.clone(), about, find);
            }
            Some(AuditAction::AccessGrant) => {
                let credential = text("credential").unwrap_or_default();
                let known = || self.state.credentials.get(&CredentialId::new(&credential)).map(|credential| credential.holder.clone());
                let holder = self.holders.get(&credential).cloned().or_else(known);
                let doors = data.get("doors").and_then(Value::as_array).unwrap_or_default();
                let doors = doors.iter().filter_map(Value::as_str).map(DeviceId::new).collect();
                let about = Subject {
                    holder,
                    area: text("area").map(AreaName::from),
                    doors,
                    validity: validity("from", "until"),
                    ..Subject::default()
                };
                self.decide(at, PolicyAction::Grant, &instance, data.clone(), about, find);
            }
            _ => {}
        }
    }

    fn decide(&mut self, at: Timestamp, action: PolicyAction, id: &InstanceId, arguments: Value, subject: Subject, find: Find) {
        let policies = self.policies;
        if !policies.iter().any(|policy| policy.applies_to.actions.contains(&action)) {
            return;
        }
        // The history of the instance can be pruned.
        let Some(instance) = find(id) else { return };
        let plan = self.state.plans.get(&instance.flow).map(AsRef::as_ref);
        if plan.is_some_and(|plan| plan.life_safety) {
            return;
        }
        let (root, requester) = outermost(id, find);
        let requester = requester.unwrap_or(instance.started_by);
        let mut facts = Facts {
            action,
            at,
            time_zone: local_time::of_doors(self.state, &subject.doors).unwrap_or_else(|| local_time::of_flow(self.state, plan)),
            instance: id.clone(),
            flow: instance.flow,
            input: instance.input,
            on_behalf_of: self.state.identity.creator_of_token(&requester).cloned(),
            requester,
            approvals: Vec::new(),
            arguments,
            subject,
        };
        let (decided, claim) = (self.approvals.get(&root).map_or(&[][..], Vec::as_slice), Claim::of(&facts, ""));
        for policy in policies {
            let offer = approvals::offer(decided, policy, (&facts, &claim), (self.state, &self.uses));
            facts.approvals.clone_from(&offer.votes);
            let decision = offer.explain(decide(policy, &facts, self.state, &mut EntryBudget::new()), policy, &facts, self.state);
            if decision == Decision::Allowed {
                approvals::use_up(&mut self.uses, policy, &offer, &claim, (&"".into(), at));
            }
            let Some(result) = self.results.get_mut(&policy.name).filter(|_| decision != Decision::NotApplicable) else { continue };
            result.checked += 1;
            let Decision::Denied(reason) = decision else { continue };
            result.denied += 1;
            if result.examples.len() < LISTED_MAX {
                result.examples.push(DeniedAction { at, action, instance: id.clone(), flow: facts.flow.to_string(), reason });
            }
        }
    }
}

/// The flow that started everything, and who started that one.
fn outermost(id: &InstanceId, find: Find) -> (InstanceId, Option<Actor>) {
    let (mut id, mut by) = (id.clone(), None);
    for _ in 0..=DEPTH_MAX {
        let Some(instance) = find(&id) else { break };
        by = Some(instance.started_by.clone());
        let Some(parent) = instance.started_by.as_str().strip_prefix("flow:") else { break };
        id = InstanceId::new(parent);
    }
    (id, by)
}
