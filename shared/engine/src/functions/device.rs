//! The functions `device.command` and `device.read`: check the arguments and the policies, and find the devices. `doors::commands` sends.

use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::core::{dedupe, effect_lifecycle};
use crate::doors::commands::{DeviceCommand, issue};
use crate::emergencies::orders;
use crate::flows::policy::{self, Subject};
use crate::state::State;
use crate::state::device_command::{AckMode, GroupCall, GroupMember};
use crate::state::effect::{Owner, Request};
use crate::state::precedence::{self, Priority};
use spalla_shared::device::CommandClass;
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Size limit of the arguments in bytes. Many devices can buffer only one packet.
const ARGS_SIZE_MAX: usize = 16 * 1024;
/// Devices of a `group:` target, or in `targets`.
pub const GROUP_LEN_MAX: usize = 1_000;
/// A short deadline, because the site's gateway returns the last known value and does not wait for the device.
const READ_DEADLINE_MS: u64 = 5_000;
const MAX_AGE_DEFAULT_MS: u64 = 5 * 60 * 1000;

pub fn command(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let is_list = context.state.rules().selects_devices_by_capability() && with.get("target").is_none() && with.get("targets").is_some();
    let target = if is_list { None } else { Some(with.text("target")?) };
    let command = with.text("command")?;
    let ack = with.inside("ack");
    let mode = match ack.text_or_none("mode")?.as_deref() {
        None | Some("all") if context.state.rules().accepts_partial_acks() && ack.flag("partial") => AckMode::Partial,
        None | Some("all") => AckMode::All,
        Some("one") => AckMode::One,
        Some(_) => return Err(invalid_argument("ack.mode", "must be `one` or `all`")),
    };
    let args = with.value("args");
    if args.size() > ARGS_SIZE_MAX {
        return Err(invalid_argument("args", &format!("is larger than {ARGS_SIZE_MAX} bytes")));
    }
    if target.as_deref().is_some_and(|door| repeats_button(context, caller, door, &command)) {
        let fields = [("status", "accepted"), ("detail", "the button opens the door"), ("at", &*context.time_of_day().to_rfc3339())]
            .map(|(key, text)| (key, Value::from(text)));
        return Ok(CallOutcome::Done(Ok(Value::object(fields))));
    }
    let plan = context.state.plans.get(&caller.flow).map(AsRef::as_ref);
    let mut priority = Priority::of(context.state.rules(), plan, &command);
    if context.state.rules().opens_for_responders() && with.flag("responders") {
        check_responders(context.state, caller, target.as_deref(), &command)?;
        priority = priority.max(Priority::Emergency);
    }
    let command = DeviceCommand {
        priority,
        name: command,
        args,
        by: Actor::flow(&caller.instance),
        flow: Some(format!("{}/{}", caller.flow.namespace, caller.flow.name).into()),
        dedupe: with.text_or_none("dedupe")?,
        request_id: request_id(context.state, &owner),
        within_ms: ack.duration_ms("within")?,
        expires_at: earliest(expiry(context, with)?, caller.deadline),
    };
    // Also if none of its doors has the command: the flow has locked the whole building down.
    let implied = orders::implied_by(context.state, &caller.instance).filter(|_| precedence::is_release(&command.name));
    let ends_lockdown = implied.is_some() && target.as_deref().is_none_or(|target| target.starts_with("group:"));
    if let Some(order) = implied {
        let subject =
            Subject { doors: orders::doors_of(context.state, order), lockdown: Some(policy::Lockdown::of(order)), ..Subject::default() };
        policy::check(context, caller, PolicyAction::EndLockdown, with.0, subject, command.is_evacuation())?;
    }
    let outcome = issue_to_target(context, owner, caller, with, &command, Recipients { target, mode, ends_lockdown });
    // Now, and not with the instance: a door that does not answer can pause it with an incident.
    if ends_lockdown {
        orders::end_implied(context, &caller.instance);
    }
    outcome
}

/// A second opening would admit a second person through a turnstile, or close a gate that takes impulses.
fn repeats_button(context: &ApplyContext, caller: &Caller, door: &str, command: &str) -> bool {
    let opens = context.state.command_spec(&DeviceId::new(door), command).is_ok_and(|spec| spec.class == CommandClass::Opening);
    opens && dedupe::find(context, &dedupe::opening_key(&caller.instance, door)).is_some()
}

struct Recipients {
    /// `None`: the argument `targets` has them.
    target: Option<Arc<str>>,
    mode: AckMode,
    /// The command ends the lockdown that its flow implies. That reaches all doors, so a group needs none that has the command.
    ends_lockdown: bool,
}

fn issue_to_target(
    context: &mut ApplyContext,
    owner: Owner,
    caller: &Caller,
    with: Arguments,
    command: &DeviceCommand,
    Recipients { target, mode, ends_lockdown }: Recipients,
) -> Result<CallOutcome, Problem> {
    let Some(target) = target else {
        let members: BTreeSet<DeviceId> = with.texts("targets")?.iter().map(DeviceId::new).collect();
        if !(1..=GROUP_LEN_MAX).contains(&members.len()) {
            return Err(invalid_argument("targets", &format!("must have 1 to {GROUP_LEN_MAX} devices, has {}", members.len())));
        }
        let members: Vec<DeviceId> = members.into_iter().collect();
        check_policies(context, caller, &members, command, with.0)?;
        return issue_to_group(context, owner, members, mode, command);
    };
    let Some(name) = target.strip_prefix("group:") else {
        check_policies(context, caller, &[DeviceId::new(&target)], command, with.0)?;
        return Ok(issue(context, owner, &DeviceId::new(&target), command));
    };
    let members: Vec<DeviceId> = context
        .state
        .devices
        .iter()
        .filter(|(_, device)| device.device.groups.iter().any(|group| **group == *name))
        .filter(|(id, _)| !ends_lockdown || context.state.command_spec(id, &command.name).is_ok())
        .map(|(id, _)| id.clone())
        .collect();
    match members.len() {
        0 if ends_lockdown => Ok(CallOutcome::Done(Ok(Value::object([("status", Value::from("done"))])))),
        0 => Err(Problem::spalla("unknown-device", 404, format!("there is no device in group `{name}`"))),
        1..=GROUP_LEN_MAX => {
            check_policies(context, caller, &members, command, with.0)?;
            issue_to_group(context, owner, members, mode, command)
        }
        count => Err(Problem::spalla("limit", 429, format!("group `{name}` has {count} devices; the limit is {GROUP_LEN_MAX}"))),
    }
}

/// An opening for responders outranks a lockdown, so it is for one door and one passage, and for those who may lock the building down.
fn check_responders(state: &State, caller: &Caller, target: Option<&str>, command: &str) -> Result<(), Problem> {
    if state.plans.get(&caller.flow).is_none_or(|plan| plan.stated_permission != Some(Verb::Lockdown)) {
        return Err(Problem::standard(
            "authorization",
            403,
            "only a flow with `spalla/permission: lockdown` can open a door for responders",
        ));
    }
    let Some(door) = target.filter(|target| !target.starts_with("group:")) else {
        return Err(invalid_argument("responders", "is for one door: name it in `target`"));
    };
    if state.command_spec(&DeviceId::new(door), command)?.opening_ms().is_none() {
        return Err(invalid_argument("responders", &format!("needs a command that opens {door} for a moment, and `{command}` does not")));
    }
    Ok(())
}

/// A command to a group is denied as a whole.
fn check_policies(
    context: &mut ApplyContext,
    caller: &Caller,
    devices: &[DeviceId],
    command: &DeviceCommand,
    arguments: &Value,
) -> Result<(), Problem> {
    let is_evacuation = command.is_evacuation();
    let ends_lockdown = |device: &&DeviceId| {
        context.state.device_commands.holds.get(*device).is_some_and(|holds| {
            let mut remaining = holds.clone();
            precedence::end_holds(&mut remaining, &command.precedence_request(None));
            holds.contains_key(&Priority::Lockdown) && !remaining.contains_key(&Priority::Lockdown)
        })
    };
    let is_checked = orders::implied_by(context.state, &caller.instance).is_some();
    if policy::is_governed(context.state, PolicyAction::EndLockdown) && !is_checked {
        let doors: Vec<DeviceId> = devices.iter().filter(ends_lockdown).cloned().collect();
        if !doors.is_empty() {
            let subject = Subject { doors, ..Subject::default() };
            policy::check(context, caller, PolicyAction::EndLockdown, arguments, subject, is_evacuation)?;
        }
    }
    if context.state.policies.is_empty() {
        return Ok(());
    }
    let opens =
        |device: &&DeviceId| context.state.command_spec(device, &command.name).is_ok_and(|spec| spec.class == CommandClass::Opening);
    let doors: Vec<DeviceId> = devices.iter().filter(opens).cloned().collect();
    if doors.is_empty() {
        return Ok(());
    }
    let names: Vec<Arc<str>> = doors.iter().map(|door| door.as_str().into()).collect();
    let opened_doors = policy::opened_doors(context.state, &caller.instance, &names);
    let subject = Subject { doors, opened_doors, ..Subject::default() };
    policy::check(context, caller, PolicyAction::Opening, arguments, subject, is_evacuation)?;
    policy::record_openings(context, &caller.instance, &names);
    Ok(())
}

/// The argument `expires`: a duration from now, or a point in time.
fn expiry(context: &ApplyContext, with: Arguments) -> Result<Option<Timestamp>, Problem> {
    match with.duration_ms("expires") {
        Ok(millis) => Ok(millis.map(|millis| context.now.plus(millis))),
        Err(_) => Ok(with.instant("expires")?.map(|at| context.state.civil_clock.log_time(at))),
    }
}

fn request_id(state: &State, owner: &Owner) -> Option<Arc<str>> {
    let Owner::Token { instance, token, .. } = owner else { return None };
    Some(state.instances.get(instance).map_or_else(|| instance.as_str().into(), |instance| instance.request_id(*token)))
}

fn earliest(left: Option<Timestamp>, right: Option<Timestamp>) -> Option<Timestamp> {
    left.into_iter().chain(right).min()
}

/// Sends a command to each device of a group. The caller receives one combined result.
fn issue_to_group(
    context: &mut ApplyContext,
    owner: Owner,
    devices: Vec<DeviceId>,
    mode: AckMode,
    command: &DeviceCommand,
) -> Result<CallOutcome, Problem> {
    let Owner::Token { instance, token, generation } = &owner else {
        return Err(Problem::standard("configuration", 400, "only a flow can send a command to a device group"));
    };
    let members = devices.iter().map(|device| GroupMember { device: device.clone(), result: None }).collect();
    context.state.device_commands.group_calls.insert(owner.clone(), GroupCall { mode, members });
    for (member, device) in (0u32..).zip(&devices) {
        let member_owner = Owner::GroupMember { instance: instance.clone(), token: *token, generation: *generation, member };
        if let CallOutcome::Done(result) = issue(context, member_owner, device, command) {
            effect_lifecycle::set_member_result(context, &owner, member, result);
        }
    }
    Ok(match effect_lifecycle::take_group_result(context, &owner) {
        Some(result) => CallOutcome::Done(result),
        None => CallOutcome::Waiting("effect"),
    })
}

pub fn read(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let device = DeviceId::new(with.text("target")?);
    let property = with.text("property")?;
    let Some(known) = context.state.devices.get(&device) else {
        return Err(Problem::spalla("unknown-device", 404, format!("there is no device `{device}`")));
    };
    let profile = context.state.profiles.get(&known.device.profile);
    let Some(spec) = profile.and_then(|profile| profile.capabilities.iter().find_map(|capability| capability.state.get(&property))) else {
        return Err(Problem::spalla("unknown-property", 404, format!("{device} ({}) has no property `{property}`", known.device.profile)));
    };
    let max_age_ms = with.duration_ms("maxAge")?.or(spec.stale_after_ms).unwrap_or(MAX_AGE_DEFAULT_MS);
    let deadline = earliest(Some(context.now.plus(READ_DEADLINE_MS)), caller.deadline).unwrap_or(context.now);
    let request = Request::ReadDevice { device, property, max_age_ms };
    context.open_effect(owner, CommandClass::Neutral, deadline, request);
    Ok(CallOutcome::Waiting("effect"))
}

#[cfg(test)]
mod tests;
