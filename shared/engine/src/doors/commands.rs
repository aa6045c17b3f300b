//! Sends a command to a device.
//!
//! ```text
//! DeviceCommand -> refused by a hold or a door mode? -> equal to a recent command? -> deadline -> effect
//! ```
//! [`issue`] opens the effect for every command of a flow, an access decision or a test. It checks reach, precedence, duplicates and deadlines.

use crate::core::caller::CallOutcome;
use crate::core::context::ApplyContext;
use crate::core::effect_lifecycle;
use crate::doors::interlock;
use crate::doors::modes::{self, DoorMode, enforcement};
use crate::flows::reach;
use crate::state::State;
use crate::state::device_command::RecentCommand;
use crate::state::effect::{AckStage, Owner, Request};
use crate::state::precedence::{self, CommandRequest, Hold, Holds, Mode, Priority};
use sha2::{Digest, Sha256};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::{Bound, CommandClass, CommandSpec, OPENING_EXPIRY_MAX_MS};
use spalla_shared::id::{Actor, DeviceId, EffectId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Longest deadline of a command that is not an opening. A lockdown waits this long for a door to reconnect.
pub const DEADLINE_MAX_MS: u64 = 24 * 60 * 60 * 1000;
/// Recent commands kept per device, and owners that wait for the same command.
pub const RECENT_LEN_MAX: usize = 256;
/// How long the `dedupe` key of a flow is kept.
const DEDUPE_TTL_MS: u64 = 10 * 60 * 1000;

/// One command to one device.
#[derive(Clone, Debug)]
pub struct DeviceCommand {
    pub name: Arc<str>,
    pub args: Value,
    pub priority: Priority,
    pub by: Actor,
    /// `namespace/name` of the flow that issued the command.
    pub flow: Option<Arc<str>>,
    pub dedupe: Option<Arc<str>>,
    /// What the flow reacts to, see [`Instance::request_id`](crate::state::instance::Instance::request_id). `None`: an access
    /// decision, whose arguments name the credential.
    pub request_id: Option<Arc<str>>,
    /// Time limit for the acknowledgement.
    pub within_ms: Option<u64>,
    /// Latest deadline, whatever the other limits are.
    pub expires_at: Option<Timestamp>,
}

impl DeviceCommand {
    pub fn precedence_request(&self, mode: Option<Mode>) -> CommandRequest<'_> {
        CommandRequest { command: &self.name, mode, priority: self.priority, flow: self.flow.as_deref() }
    }

    /// People must get out: no interlock refuses the command.
    pub fn is_evacuation(&self) -> bool {
        self.priority >= Priority::Fire || *self.name == *precedence::EVACUATION_COMMAND
    }
}

/// Sends a command to one device.
pub fn issue(context: &mut ApplyContext, owner: Owner, device: &DeviceId, command: &DeviceCommand) -> CallOutcome {
    let spec = match context.state.command_spec(device, &command.name) {
        Ok(spec) => spec.clone(),
        Err(problem) => return CallOutcome::Done(Err(problem)),
    };
    if let Some(Err(problem)) = owner.instance().map(|id| reach::require_device(context, id, device, (&command.name, spec.class))) {
        return CallOutcome::Done(Err(problem));
    }
    let mode = match spec.class {
        CommandClass::Opening => Some(Mode::Open),
        CommandClass::Securing => Some(Mode::Shut),
        CommandClass::Neutral => None,
    };
    if let Some(problem) = check_holds(context, device, mode, command).or_else(|| check_mode(context, &owner, device, mode, command)) {
        return CallOutcome::Done(Err(problem));
    }
    let is_locked_down = || modes::wanted(context.state, device, context.now) == DoorMode::LockedDown;
    if context.state.device_commands.holds.get(device).is_some_and(|holds| overrides_lockdown(holds, command.priority))
        || mode == Some(Mode::Open) && command.priority == Priority::Emergency && is_locked_down()
    {
        audit_override(context, device, command);
    }
    // For an access decision this was checked before, with the data of the mesh group.
    if mode == Some(Mode::Open)
        && !command.is_evacuation()
        && !matches!(owner, Owner::Door { .. })
        && let Some(reason) = interlock::conflict(context.state, context.now, device, None)
    {
        let data = Value::object([("command", Value::String(command.name.clone())), ("interlock", Value::from(&*reason))]);
        context.audit(command.by.clone(), AuditAction::DeviceRefused, device.as_str(), data);
        return CallOutcome::Done(Err(Problem::spalla(
            "refused",
            409,
            format!("{device} stays locked, because its interlock allows one open door: {reason}"),
        )));
    }
    let is_late = owner.instance().and_then(|instance| context.state.instances.get(instance)).is_some_and(|instance| instance.late);
    if is_late && spec.class == CommandClass::Opening {
        let detail = format!(
            "`{}` is not sent: another group requested this flow while the link was down, and doors do not open late",
            command.name
        );
        return CallOutcome::Done(Err(Problem::spalla("historical", 409, detail)));
    }
    if spec.opening_ms().is_some() && enforcement::is_held_open(context.state, device) {
        let fields = [("status", "done"), ("detail", "the door is held open"), ("at", &*context.time_of_day().to_rfc3339())]
            .map(|(key, text)| (key, Value::from(text)));
        return CallOutcome::Done(Ok(Value::object(fields)));
    }
    let key = dedupe_key(&spec, command);
    if let Some(key) = &key
        && let Some(outcome) = join_recent_command(context, &owner, device, key)
    {
        return outcome;
    }
    let attached = context.state.devices.get(device).is_some_and(|device| device.attached.is_some());
    if spec.class == CommandClass::Opening && !attached {
        return CallOutcome::Done(Err(Problem::spalla(
            "device-offline",
            503,
            format!("{device} is offline; opening commands do not wait for it"),
        )));
    }
    let deadline = deadline(context.now, &spec, command);
    if deadline <= context.now {
        return CallOutcome::Done(Err(Problem::timeout(format!("`{}` for {device} expired before it was sent", command.name))));
    }
    update_holds(context, device, &spec, mode, command);
    let ack_stage = AckStage::of(&spec);
    let request = Request::DeviceCommand { device: device.clone(), command: command.name.clone(), args: command.args.clone(), ack_stage };
    let is_access_decision = matches!(owner, Owner::Door { .. });
    let is_for_responders =
        context.state.rules().opens_for_responders() && command.priority == Priority::Emergency && spec.opening_ms().is_some();
    let priority =
        (is_access_decision && context.state.rules().emergencies_outrank_lockdowns() || is_for_responders).then_some(command.priority);
    let effect = context.open_effect_with(owner, spec.class, deadline, request, priority);
    if let Some(key) = key {
        add_recent_command(context, device, key, effect, &spec, command);
    }
    modes::sync::command_issued(context, device, &command.name, &spec);
    CallOutcome::Waiting("effect")
}

/// The time from which the command is no longer sent, and its result is ignored.
///
/// For an opening it is the time for which the flow waits, or else the profile's expiry time (each 10 s at most) plus the time for the
/// confirmation. In any case an opening is not sent after the profile's expiry time.
fn deadline(now: Timestamp, spec: &CommandSpec, command: &DeviceCommand) -> Timestamp {
    let millis = match (spec.class, command.within_ms) {
        (CommandClass::Opening, Some(within)) => within.min(OPENING_EXPIRY_MAX_MS),
        (CommandClass::Opening, None) => spec.expiry_ms().min(OPENING_EXPIRY_MAX_MS) + spec.confirm_ms(),
        (_, Some(within)) => within.min(DEADLINE_MAX_MS),
        (_, None) => spec.expiry_ms().min(DEADLINE_MAX_MS),
    };
    let deadline = now.plus(millis);
    command.expires_at.map_or(deadline, |expires| deadline.min(expires))
}

fn check_holds(context: &mut ApplyContext, device: &DeviceId, mode: Option<Mode>, command: &DeviceCommand) -> Option<Problem> {
    let holds = context.state.device_commands.holds.get(device)?;
    let (held, hold) = precedence::refusal(holds, &command.precedence_request(mode))?;
    let detail = format!("{device} is held {} by {} ({})", if hold.mode == Mode::Open { "open" } else { "shut" }, held.name(), hold.by);
    let data = Value::object([
        ("command", Value::String(command.name.clone())),
        ("priority", Value::from(command.priority.name())),
        ("heldBy", Value::from(held.name())),
    ]);
    context.audit(command.by.clone(), AuditAction::DeviceRefused, device.as_str(), data);
    Some(Problem::spalla("refused", 409, detail))
}

fn check_mode(
    context: &mut ApplyContext,
    owner: &Owner,
    device: &DeviceId,
    mode: Option<Mode>,
    command: &DeviceCommand,
) -> Option<Problem> {
    let request = command.precedence_request(mode);
    let door_mode = enforcement::refusal(context.state, device, context.now, &request, owner.instance())?;
    // The hold of the flow ends, or nothing would end it later. The door stays in its mode.
    if precedence::is_release(&command.name) {
        end_holds(context, device, &request);
        modes::reconcile(context, device);
    }
    let data = Value::object([
        ("command", Value::String(command.name.clone())),
        ("priority", Value::from(command.priority.name())),
        ("heldBy", Value::from(Priority::of_mode(door_mode).name())),
    ]);
    context.audit(command.by.clone(), AuditAction::DeviceRefused, device.as_str(), data);
    Some(Problem::spalla("refused", 409, format!("{device} is {}", enforcement::describe(door_mode))))
}

fn end_holds(context: &mut ApplyContext, device: &DeviceId, request: &CommandRequest) {
    if let Some(holds) = context.state.device_commands.holds.get_mut(device) {
        precedence::end_holds(holds, request);
        if holds.is_empty() {
            context.state.device_commands.holds.remove(device);
        }
    }
}

/// Whether an emergency opens a door that a lockdown holds shut. `holds`: those of the door.
pub fn overrides_lockdown(holds: &Holds, priority: Priority) -> bool {
    priority == Priority::Emergency && holds.get(&Priority::Lockdown).is_some_and(|hold| hold.mode == Mode::Shut)
}

pub fn audit_override(context: &mut ApplyContext, device: &DeviceId, command: &DeviceCommand) {
    let data = Value::object([("command", Value::String(command.name.clone()))]);
    context.audit(command.by.clone(), AuditAction::DeviceLockdownOverridden, device.as_str(), data);
}

/// Removes the holds that the command ends, and adds the hold that it creates. Commands that open permanently create a hold from priority
/// `schedule` up, securing commands from `interlock` up: a door that was locked by schedule still opens for a grant. Opposed commands of
/// lower priority that were not sent yet are refused, so that a late lock command cannot act against a fire release.
fn update_holds(context: &mut ApplyContext, device: &DeviceId, spec: &CommandSpec, mode: Option<Mode>, command: &DeviceCommand) {
    end_holds(context, device, &command.precedence_request(mode));
    let ended_by = match (&spec.bound, mode) {
        _ if precedence::is_release(&command.name) => return,
        (Some(Bound::Mode { ended_by }), Some(Mode::Open)) if command.priority >= Priority::Schedule => Some(ended_by.clone()),
        (_, Some(Mode::Shut)) if command.priority >= Priority::Interlock => None,
        _ => return,
    };
    let Some(mode) = mode else { return };
    let hold = Hold { mode, by: command.by.clone(), flow: command.flow.clone(), since: context.now, ended_by };
    let holds = context.state.device_commands.holds.entry(device.clone()).or_default();
    holds.insert(command.priority, hold);
    let opposed = if mode == Mode::Open { CommandClass::Securing } else { CommandClass::Opening };
    let overruled: Vec<EffectId> = context
        .state
        .effects
        .values()
        .filter(|effect| effect.class == opposed && effect.attempt.is_none())
        .filter(|effect| matches!(&effect.request, Request::DeviceCommand { device: to, .. } if to == device))
        .filter(|effect| effect.priority(context.state) < command.priority)
        .map(|effect| effect.id)
        .collect();
    for effect in overruled {
        effect_lifecycle::refuse(context, effect, &format!("{device} is now held by {}", command.priority.name()));
    }
}

/// Two commands to a device are equal if they have the same key: the flow's `dedupe`, or else, for a momentary opening, the command, its
/// arguments and the request. A second person or vehicle is another request and gets a full opening. The key contains a digest of the
/// arguments, because these may be large.
fn dedupe_key(spec: &CommandSpec, command: &DeviceCommand) -> Option<Arc<str>> {
    match (&command.dedupe, &spec.bound) {
        (Some(dedupe), _) => Some(format!("dedupe\u{1f}{}\u{1f}{dedupe}", command.name).into()),
        (None, Some(Bound::Device { .. })) if spec.class == CommandClass::Opening => {
            let key = content_key(&command.name, &command.args);
            Some(command.request_id.as_ref().map_or(key.clone(), |request| format!("{key}\u{1f}{request}").into()))
        }
        _ => None,
    }
}

fn content_key(command: &str, args: &Value) -> Arc<str> {
    let digest = hex::encode(Sha256::digest(args.to_json()));
    format!("{command}\u{1f}{digest}").into()
}

/// Whether an equal momentary opening for a credential is still open, or was completed just before `at`.
pub fn was_just_sent(state: &State, device: &DeviceId, command: &str, args: &Value, at: Timestamp) -> bool {
    let recent = state.device_commands.recent.get(device).and_then(|commands| commands.get(&content_key(command, args)));
    recent.is_some_and(|recent| recent.effect.is_some() || at < recent.until)
}

/// The outcome of a command that repeats a recent one, or `None` if there is no recent one. If that one is still open, `owner` now waits for
/// its result.
fn join_recent_command(context: &mut ApplyContext, owner: &Owner, device: &DeviceId, key: &Arc<str>) -> Option<CallOutcome> {
    let now = context.now;
    let rules = context.state.rules();
    let recent = context.state.device_commands.recent.get_mut(device)?.get_mut(key)?;
    // The opening may wait for the door contact long after the strike has locked again.
    let is_attempted = recent.effect.and_then(|effect| context.state.effects.get(&effect)).is_some_and(|effect| effect.attempt.is_some());
    if rules.repeats_lapsed_openings() && matches!(owner, Owner::Door { .. }) && is_attempted && recent.until <= now {
        recent.waiters.clear();
        context.state.index.remove_shared_command(device, key);
        return None;
    }
    if recent.effect.is_some() {
        if recent.waiters.len() >= RECENT_LEN_MAX {
            let detail = format!("{RECENT_LEN_MAX} callers wait for the same command to {device} already");
            return Some(CallOutcome::Done(Err(Problem::spalla("limit", 429, detail))));
        }
        recent.waiters.push(owner.clone());
        context.state.index.add_shared_command(device, key);
        return Some(CallOutcome::Waiting("effect"));
    }
    // A flow that was started by a person or device since then is a new request. One that already waited, or a sub-flow, is not.
    let instance = owner.instance().and_then(|instance| context.state.instances.get(instance));
    let unknown_since = Timestamp(recent.until.millis() - effect_lifecycle::UNKNOWN_OPENING_TTL_MS as i64);
    let is_new = instance.is_none_or(|new| !new.started_by.is_flow() && unknown_since <= new.started_at);
    let is_new_request = recent.unknown_to.is_some() && recent.unknown_to.as_ref() != owner.instance() && is_new;
    if recent.until <= now || is_new_request {
        return None;
    }
    Some(CallOutcome::Done(match &recent.output {
        Some(output) => Ok(output.clone()),
        None => Err(Problem::spalla("refused", 409, format!("an equal command was just sent to {device}, and its outcome is unknown"))),
    }))
}

fn add_recent_command(
    context: &mut ApplyContext,
    device: &DeviceId,
    key: Arc<str>,
    effect: EffectId,
    spec: &CommandSpec,
    command: &DeviceCommand,
) {
    let now = context.now;
    let millis = match (&command.dedupe, &spec.bound) {
        (None, Some(Bound::Device { pulse_ms })) if command.request_id.is_some() => *pulse_ms,
        // A card that is presented again while the door is about to close opens it again.
        (None, Some(Bound::Device { pulse_ms })) => *pulse_ms / 2,
        _ => DEDUPE_TTL_MS,
    };
    let commands = context.state.device_commands.recent.entry(device.clone()).or_default();
    commands.retain(|_, recent| recent.effect.is_some() || now < recent.until);
    if commands.len() >= RECENT_LEN_MAX {
        // The only consequence is that an equal command would be sent again.
        let completed = commands.iter().filter(|(_, recent)| recent.effect.is_none());
        let oldest = completed.min_by_key(|(_, recent)| recent.until).map(|(key, _)| key.clone());
        match oldest {
            Some(oldest) => commands.remove(&oldest),
            None => return,
        };
    }
    commands
        .insert(key, RecentCommand { effect: Some(effect), waiters: Vec::new(), output: None, unknown_to: None, until: now.plus(millis) });
}
