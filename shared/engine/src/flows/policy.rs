//! Policies: rules above all flows. Every effect of a flow is checked here before it is requested.
//!
//! ```text
//! call of a flow -> facts -> decision of each policy -> trace, audit trail -> allowed | `authorization` error of the task
//! ```
//! Life-safety flows and evacuation commands are checked and recorded, but never denied: people must always get out.

pub(crate) mod approvals;
pub(crate) mod decision;
pub(crate) mod history;

use crate::Rejection;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::core::local_time;
use crate::record::{RecordBody, TaskRecord};
use crate::state::State;
use crate::state::approval::Via;
use crate::state::work_item::WorkItem;
use approvals::{Claim, Offer};
use history::{requester, root_of};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::recipient::role_of;
use spalla_shared::resource::policy::{Policy, PolicyAction, PolicyMode};
use spalla_shared::value::Value;
use std::sync::Arc;

pub use decision::{Decision, Facts, Lockdown, Subject, decide, matches_pattern};
pub(crate) use history::{
    add_history, exported_history, forget_approvals, history_of_start, inherited_history, opened_doors, record_changed_data,
    record_completed_task, record_decision, record_openings, record_vote,
};

/// A policy denies the action.
#[derive(Clone, Debug)]
pub(crate) struct Denial {
    policy: Arc<Policy>,
    action: PolicyAction,
    reason: String,
}

impl Denial {
    fn message(&self) -> String {
        format!("policy `{}` ({}) denies the action `{}`: {}", self.policy.name, self.policy.description(), self.action.name(), self.reason)
    }
}

impl From<Denial> for Problem {
    fn from(denial: Denial) -> Self {
        Problem::standard("authorization", 403, denial.message())
    }
}

impl From<Denial> for Rejection {
    fn from(denial: Denial) -> Self {
        Rejection::new("forbidden", denial.message())
    }
}

/// Whether any policy is in use for `action`. Cheap, so that callers collect facts only if they are needed.
pub(crate) fn is_governed(state: &State, action: PolicyAction) -> bool {
    state.policies.values().any(|policy| policy.mode != PolicyMode::Off && policy.applies_to.actions.contains(&action))
}

/// Checks an action of a flow. `is_evacuation`: it lets people out, so it is never denied.
pub(crate) fn check(
    context: &mut ApplyContext,
    caller: &Caller,
    action: PolicyAction,
    arguments: &Value,
    subject: Subject,
    is_evacuation: bool,
) -> Result<(), Denial> {
    if !is_governed(context.state, action) {
        return Ok(());
    }
    let Some(facts) = facts(context, &caller.instance, action, arguments.clone(), subject) else { return Ok(()) };
    decide_all(context, facts, Some(caller), &Actor::flow(&caller.instance), is_evacuation)
}

/// Whether an enforced policy would deny the action for lack of an approval. Records nothing.
pub(crate) fn lacks_approval(context: &mut ApplyContext, caller: &Caller, action: PolicyAction, subject: Subject) -> bool {
    let Some(mut facts) = facts(context, &caller.instance, action, Value::Null, subject) else { return false };
    let (state, claim) = (&*context.state, Claim::of(&facts, &caller.reference));
    let decided = history::decided(state, &caller.instance);
    state.policies.values().filter(|policy| policy.mode == PolicyMode::Enforce).any(|policy| {
        facts.approvals = approvals::offer(&decided, policy, (&facts, &claim), (state, &state.approval_uses)).votes;
        decision::applies(&policy.applies_to, &facts, state) && decision::lacks_approval(policy, &facts, state)
    })
}

/// Whether the question is for the approvers of an enforced policy that would not count this choice if it came by link.
pub(crate) fn needs_login(state: &State, item: &WorkItem, choice: &Arc<str>) -> bool {
    let Some(instance) = item.owner.instance().and_then(|id| state.instances.get(id)) else { return false };
    let strict = state.policies.values().filter(|policy| policy.mode == PolicyMode::Enforce && policy.require.login);
    let mut of_flow = strict.filter(|policy| {
        let flows = &policy.applies_to.flows;
        flows.is_empty() || flows.iter().any(|pattern| matches_pattern(pattern, &instance.flow.full_name()))
    });
    let is_asked =
        |approver: &Arc<str>| item.recipients().any(|to| to == approver || (role_of(to).is_some() && role_of(to) == role_of(approver)));
    of_flow
        .any(|policy| policy.require.approval.as_ref().is_some_and(|asked| asked.by.iter().any(is_asked) && asked.choices.contains(choice)))
}

/// Checks the vote of `by` on an approval that `instance` waits for.
pub(crate) fn check_vote(context: &mut ApplyContext, instance: &InstanceId, by: &Actor, choice: &Arc<str>, via: Via) -> Result<(), Denial> {
    if !is_governed(context.state, PolicyAction::Approval) {
        return Ok(());
    }
    let arguments = [("by", Value::from(by.as_str())), ("choice", Value::String(choice.clone()))];
    let arguments = Value::object(arguments.into_iter().chain(via.field()));
    let Some(facts) = facts(context, instance, PolicyAction::Approval, arguments, Subject::default()) else { return Ok(()) };
    decide_all(context, facts, None, by, false)
}

/// Asks all policies, so that the audit trail has every objection. Returns the first one that is enforced. An action that is allowed uses up
/// its approvals.
fn decide_all(
    context: &mut ApplyContext,
    mut facts: Facts,
    caller: Option<&Caller>,
    by: &Actor,
    is_evacuation: bool,
) -> Result<(), Denial> {
    let is_exempt = is_evacuation || context.state.plans.get(&facts.flow).is_some_and(|plan| plan.life_safety);
    let policies: Vec<Arc<Policy>> = context.state.policies.values().filter(|policy| policy.mode != PolicyMode::Off).cloned().collect();
    let has_questions = context.state.rules().approvals_belong_to_questions();
    history::import_uses(context.state, &facts.instance);
    let decided = if has_questions { history::decided(context.state, &facts.instance) } else { Vec::new() };
    let reference = caller.map_or("", |caller| &*caller.reference);
    let claim = (!decided.is_empty()).then(|| Claim::of(&facts, reference));
    let (mut denial, mut used) = (None, Vec::new());
    for policy in policies {
        let state = &*context.state;
        let claim = claim.as_ref().filter(|_| policy.applies_to.actions.contains(&facts.action));
        let offer =
            claim.map_or_else(Offer::default, |claim| approvals::offer(&decided, &policy, (&facts, claim), (state, &state.approval_uses)));
        if has_questions {
            facts.approvals.clone_from(&offer.votes);
        }
        let (result, objection) = match offer.explain(decide(&policy, &facts, state, &mut context.policy_budget), &policy, &facts, state) {
            Decision::NotApplicable => continue,
            Decision::Allowed => ("allowed", None),
            Decision::Denied(reason) if is_exempt => ("exempted", Some((AuditAction::PolicyExempted, reason))),
            Decision::Denied(reason) if policy.mode == PolicyMode::Enforce => ("denied", Some((AuditAction::PolicyDenied, reason))),
            Decision::Denied(reason) => ("would-deny", Some((AuditAction::PolicyWouldDeny, reason))),
        };
        let reason_value = objection.as_ref().map_or(Value::Null, |(_, reason)| Value::from(&**reason));
        let fields = [("action", Value::from(facts.action.name())), ("reason", reason_value)];
        if let Some(caller) = caller {
            let data = [("policy", Value::String(policy.name.clone())), ("decision", Value::from(result))];
            context.record(RecordBody::Task(TaskRecord {
                instance: caller.instance.clone(),
                reference: caller.reference.clone(),
                name: caller.name.clone(),
                event: "policy".into(),
                data: Value::object(data.into_iter().chain(fields.clone())),
            }));
        }
        let Some((action, reason)) = objection else {
            used.push((policy, offer));
            continue;
        };
        let doors = facts.subject.doors.iter().take(16).map(|door| Value::from(door.as_str())).collect();
        let details = [
            ("flow", Value::from(facts.flow.to_string())),
            ("instance", Value::from(facts.instance.as_str())),
            ("requester", Value::from(facts.requester.as_str())),
            ("holder", facts.subject.holder.clone().map_or(Value::Null, Value::from)),
            ("area", facts.subject.area.clone().map_or(Value::Null, Value::from)),
            ("doors", Value::array(doors)),
        ];
        context.audit(by.clone(), action, &policy.name, Value::object(fields.into_iter().chain(details)));
        if action == AuditAction::PolicyDenied && denial.is_none() {
            denial = Some(Denial { policy, action: facts.action, reason });
        }
    }
    if let (None, Some(claim), Some(_)) = (&denial, &claim, caller) {
        let task = approvals::task_digest(&facts.instance, reference);
        for (policy, offer) in &used {
            approvals::use_up(&mut context.state.approval_uses, policy, offer, claim, (&task, facts.at));
        }
    }
    denial.map_or(Ok(()), Err)
}

fn facts(context: &ApplyContext, id: &InstanceId, action: PolicyAction, arguments: Value, subject: Subject) -> Option<Facts> {
    let state = &*context.state;
    let instance = state.instances.get(id)?;
    let root = root_of(state, id)?;
    let history = root.policy_history.as_deref();
    let doors_zone = local_time::of_doors(state, &subject.doors);
    Some(Facts {
        action,
        at: context.now,
        time_zone: doors_zone.unwrap_or_else(|| local_time::of_instance(state, &instance.id)),
        instance: id.clone(),
        flow: instance.flow.clone(),
        input: instance.input.clone(),
        requester: requester(root),
        on_behalf_of: history.and_then(|history| history.on_behalf_of.clone()),
        approvals: history.map(|history| history.approvals.clone()).unwrap_or_default(),
        arguments,
        subject,
    })
}

#[cfg(test)]
mod approval_tests;
#[cfg(test)]
mod tests;
