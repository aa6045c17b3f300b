//! Carries out a button with the program's own flow, which the command brings, and starts the attached flows beside it.
//!
//! The building acts whatever those do. The action is a flow all the same, so that policies, approvals and the audit trail apply to it.

use crate::Rejection;
use crate::command::{Accepted, AddedFlow, Press, Reply};
use crate::core::dedupe;
use crate::doors::modes::DoorMode;
use crate::emergencies::orders::{self, Target};
use crate::events::run_until_idle;
use crate::flows::interpreter::{Interpreter, NewInstance};
use crate::flows::{policy, schedule};
use crate::record::InstanceStatus;
use crate::state::door_mode::ModeOrder;
use crate::state::instance::Instance;
use crate::state::lineage::Lineage;
use crate::state::work_item::WorkItemKind;
use crate::state::{Flow, State};
use spalla_shared::audit::AuditAction;
use spalla_shared::flow::button::Button;
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::{AreaName, InstanceId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Returns the instance that carries the button out. Rejected as a start of that flow is.
pub(super) fn handle(interpreter: &mut Interpreter, press: &Press) -> Reply {
    let key = dedupe::start_key(&press.key);
    if !press.key.is_empty()
        && let Some(seen) = dedupe::find(interpreter.context, &key)
    {
        return Ok(seen.instance.clone().map_or(Accepted::Duplicate, |instance| Accepted::Started { instance }));
    }
    let (instance, results) = match (&press.built_in, press.button) {
        (None, _) => {
            let results = start_added(interpreter, press);
            (results.iter().flatten().next().cloned(), results)
        }
        (Some(document), Button::Lockdown) => {
            let results = start_added(interpreter, press);
            (Some(lock_down(interpreter, press, document, &results)?), results)
        }
        (Some(document), button) => {
            let instance = start_built_in(interpreter, press, document)?;
            let results = start_added(interpreter, press);
            (Some(if button == Button::EndLockdown { end_rest(interpreter, press, document, instance) } else { instance }), results)
        }
    };
    dedupe::insert(interpreter.context, key, instance.clone());
    let rejected: Vec<_> =
        press.added.iter().zip(results).filter_map(|(added, result)| Some((added.flow.clone(), result.err()?.message))).collect();
    if !rejected.is_empty() {
        return Ok(Accepted::PartlyStarted { instance, rejected });
    }
    Ok(instance.map_or(Accepted::Applied, |instance| Accepted::Started { instance }))
}

/// `results`: of the attached flows. They go first: one that locks the doors and waits for the end, as a changed copy of the ready flow does,
/// keeps its later tasks only if it holds the lockdown.
fn lock_down(
    interpreter: &mut Interpreter,
    press: &Press,
    document: &Value,
    results: &[Result<InstanceId, Rejection>],
) -> Result<InstanceId, Rejection> {
    run_until_idle(interpreter);
    let state = &*interpreter.context.state;
    let is_in_charge = |added: &AddedFlow| {
        let mut holders = lockdowns(state, press).filter_map(|order| running_holder(state, order));
        holders.any(|holder| holder.flow == added.flow) && state.plans.get(&added.flow).is_some_and(|plan| plan.button_role.awaits_end)
    };
    let in_charge = press.added.iter().zip(results).find(|(added, _)| is_in_charge(added));
    match in_charge {
        Some((_, Ok(instance))) => Ok(instance.clone()),
        // The flows of release 0.1.0 run once at a time. Callers extend their lockdown in another way after this answer.
        Some((_, Err(rejection))) if &*rejection.code == "conflict" => Err(rejection.clone()),
        _ => start_built_in(interpreter, press, document),
    }
}

/// The built-in flow asks the holders to end their lockdowns, and ends those without a holder. Each holder that has not responded loses its
/// lockdown, and the flow runs once more.
fn end_rest(interpreter: &mut Interpreter, press: &Press, document: &Value, first: InstanceId) -> InstanceId {
    run_until_idle(interpreter);
    let state = &*interpreter.context.state;
    if press.input.get("until").is_some() {
        return first;
    }
    let Some(target) = target_of(state, press) else { return first };
    let ignored = lockdowns(state, press).filter(|order| !running_holder(state, order).is_some_and(|holder| is_asking(state, holder)));
    let holders: Vec<InstanceId> = ignored.filter_map(|order| order.instance.clone()).collect();
    for holder in &holders {
        orders::take_from_holder(interpreter.context, &target, holder, &press.by);
    }
    let state = &*interpreter.context.state;
    if state.instances.contains_key(&first) || target.find(state).is_none_or(|order| order.instance.is_some()) {
        return first;
    }
    // The entry has had effects, so it must not be rejected. The gateway reports the lockdown that is left.
    start_built_in(interpreter, press, document).unwrap_or(first)
}

/// Whether the holder waits for an approval, or has its own way from the request to a question.
fn is_asking(state: &State, holder: &Instance) -> bool {
    let role = state.plans.get(&holder.flow).map(|plan| plan.button_role).unwrap_or_default();
    let mut own_items = state.work_items.values().filter(|item| item.owner.instance() == Some(&holder.id));
    (role.awaits_end && role.asks_first) || own_items.any(|item| matches!(item.kind, WorkItemKind::Approval { .. }))
}

fn target_of(state: &State, press: &Press) -> Option<Target> {
    let area = press.input.get("area").and_then(Value::as_str).map(AreaName::from);
    Some(Target { mode: DoorMode::LockedDown, site: state.group.site()?, area })
}

fn lockdowns<'a>(state: &'a State, press: &Press) -> impl Iterator<Item = &'a ModeOrder> + use<'a> {
    let target = target_of(state, press);
    state.door_modes.orders.iter().filter(move |order| target.as_ref().is_some_and(|target| target.includes(order)))
}

fn running_holder<'a>(state: &'a State, order: &ModeOrder) -> Option<&'a Instance> {
    let holder = state.instances.get(order.instance.as_ref()?)?;
    (holder.status == InstanceStatus::Running && holder.incident.is_none()).then_some(&**holder)
}

/// The group keeps a flow that the mesh does not have as it keeps a removed one: disabled, and until a mirror finds it without instances.
fn start_built_in(interpreter: &mut Interpreter, press: &Press, document: &Value) -> Result<InstanceId, Rejection> {
    let invalid = || Rejection::new("invalid", "cannot compile the flow of this button; install the same version on all gateways");
    let key = FlowKey::of(document).ok_or_else(invalid)?;
    let context = &mut *interpreter.context;
    if !context.state.flows.contains_key(&key) {
        let plan = Plan::compile(document).map_err(|_| invalid())?;
        let flow = Flow { document: document.clone(), hash: plan.hash.clone(), deployed_at: context.now, enabled: false, source: None };
        context.state.flows.insert(key.clone(), flow);
        context.state.plans.insert(key.clone(), Arc::new(plan));
        schedule::refresh(context);
    }
    let new = new_instance(context.state, press, key, &press.input);
    interpreter.start_built_in(new)
}

/// The entry itself is accepted, so these rejections are audited here.
fn start_added(interpreter: &mut Interpreter, press: &Press) -> Vec<Result<InstanceId, Rejection>> {
    let opens = matches!(press.button, Button::OpenDoor | Button::OpenForResponders);
    let door = if opens { press.input.get("door").and_then(Value::as_str) } else { None };
    let mut results = Vec::new();
    for AddedFlow { flow, input } in &press.added {
        let new = new_instance(interpreter.context.state, press, flow.clone(), input);
        let result = interpreter.start_instance(new);
        match (&result, door) {
            (Ok(instance), Some(door)) => dedupe::insert(interpreter.context, dedupe::opening_key(instance, door), None),
            (Ok(_), None) => {}
            (Err(Rejection { code, message, .. }), _) => {
                let data = Value::object([("code", Value::String(code.clone())), ("message", Value::String(message.clone()))]);
                interpreter.context.audit(press.by.clone(), AuditAction::InstanceStartRejected, flow.to_string(), data);
            }
        }
        results.push(result);
    }
    results
}

fn new_instance(state: &State, press: &Press, flow: FlowKey, input: &Value) -> NewInstance {
    NewInstance {
        flow,
        input: input.clone(),
        site: None,
        by: press.by.clone(),
        parent: None,
        depth: 0,
        events_from: None,
        late: false,
        lineage: Lineage::with_reach(press.reach.clone()),
        policy_history: policy::history_of_start(state, press.on_behalf_of.as_ref()),
    }
}
