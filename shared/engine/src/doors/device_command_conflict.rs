//! Prevents conflicting device commands from the mesh group and a site group, which both command the same devices.
//!
//! Neither log contains the other group's commands, so the gateway of the device checks both states before it sends a command:
//!
//! ```text
//! effect + state of its group -> CommandIntent -> conflict with the other group's state? -> not sent
//! ```

use super::commands;
use super::interlock;
use super::modes::observation::{self, Readings};
use super::modes::{self, DoorMode, enforcement};
use crate::state::State;
use crate::state::door_mode::DoorReport;
use crate::state::effect::{Effect, EffectClass, Request};
use crate::state::precedence::{self, CommandRequest, Mode, Priority};
use spalla_shared::time::Timestamp;

/// A device command, with what its own group knows about it.
pub struct CommandIntent<'a> {
    effect: &'a Effect,
    mode: Option<Mode>,
    priority: Priority,
    /// `namespace/name` of the flow that issued the command.
    flow: Option<String>,
    /// If both groups open the device at the same time, the mesh group does not send its command.
    yields: bool,
    /// It takes the door out of the fire release of its building.
    ends_release: bool,
}

impl<'a> CommandIntent<'a> {
    /// `None` if the effect is not a device command.
    pub fn new(effect: &'a Effect, own: &State) -> Option<Self> {
        let Request::DeviceCommand { device, .. } = &effect.request else { return None };
        let mode = match effect.class {
            EffectClass::Opening => Some(Mode::Open),
            EffectClass::Securing => Some(Mode::Shut),
            EffectClass::Neutral => None,
        };
        let issuer = effect.owner.instance().and_then(|instance| own.instances.get(instance)).map(|instance| &instance.flow);
        let flow = issuer.map(|flow| format!("{}/{}", flow.namespace, flow.name));
        let yields = own.group.site().is_none() && effect.class == EffectClass::Opening;
        let leaving = own.door_modes.doors.get(device).filter(|status| status.is_leaving_release());
        let ends_release = leaving.and_then(|status| status.sending).is_some_and(|sending| sending.effect == effect.id && sending.is_end);
        Some(Self { effect, mode, priority: effect.priority(own), flow, yields, ends_release })
    }

    /// Whether the command ends the fire release of a building at a door that the `mesh` group still evacuates. Only a gateway that is cut
    /// off sends it.
    pub fn ends_evacuation_of(&self, mesh: &State) -> bool {
        let Request::DeviceCommand { device, .. } = &self.effect.request else { return false };
        let mut holds = mesh.device_commands.holds.get(device).into_iter().flatten();
        self.ends_release && holds.any(|(priority, hold)| hold.mode == Mode::Open && *priority >= Priority::Emergency)
    }

    /// Whether the command ends an evacuation at a door that the `other` group still releases. The same all-clear is usually on its way there.
    pub fn awaits_all_clear(&self, other: &State) -> bool {
        let Request::DeviceCommand { device, command, .. } = &self.effect.request else { return false };
        self.priority == Priority::Fire
            && precedence::is_release(command)
            && modes::wanted(other, device, other.clock) == DoorMode::Released
    }

    /// Whether the command opens a door for a moment that `group` holds open. It is not sent: the door would lock at its end. The hold of a
    /// flow proves nothing, so it counts only with a current reading.
    pub fn is_already_open(&self, group: &State, readings: &dyn Readings) -> bool {
        let Request::DeviceCommand { device, command, .. } = &self.effect.request else { return false };
        let is_shown_open = || {
            let known = &group.devices.get(device)?.device;
            let shown_by = known.in_mode(group.profiles.get(&known.profile)?, DoorMode::Released).reading?;
            Some(readings.last_value(device, &shown_by.property)? == (shown_by.is, true))
        };
        let has_hold = group.device_commands.holds.get(device).is_some_and(|holds| holds.values().any(|hold| hold.mode == Mode::Open));
        let is_held_open = enforcement::is_held_open(group, device) || has_hold && is_shown_open() == Some(true);
        is_held_open && group.command_spec(device, command).is_ok_and(|spec| spec.opening_ms().is_some())
    }

    /// What must be reported to the `other` group after the command was sent, if that group keeps the mode of the door.
    pub fn report_to(&self, other: &State) -> Option<DoorReport> {
        let Request::DeviceCommand { device, command, .. } = &self.effect.request else { return None };
        observation::after_mesh_command(other, device, command)
    }

    /// Whether a flow opens a door that is locked down according to the copy in the `mesh` group.
    pub fn breaks_lockdown_of(&self, mesh: &State) -> bool {
        let Request::DeviceCommand { device, command, .. } = &self.effect.request else { return false };
        let opens = self.mode == Some(Mode::Open) || precedence::is_release(command);
        opens && self.flow.is_some() && self.priority < Priority::Lockdown && modes::mesh_copy::is_locked_down(mesh, device)
    }

    /// Why the command must not be sent now: a door mode or a hold of the `other` group has precedence, or `other` has just sent the same opening command.
    /// `issued_at`: by the log time of `other`. After a clock was ahead, that of two groups can differ for hours.
    pub fn conflict_with(&self, other: &State, issued_at: Timestamp) -> Option<String> {
        let Request::DeviceCommand { device, command, args, .. } = &self.effect.request else { return None };
        let request = CommandRequest { command, mode: self.mode, priority: self.priority, flow: self.flow.as_deref() };
        if let Some(mode) = enforcement::refusal(other, device, other.clock.max(issued_at), &request, None) {
            return Some(format!("{device} is {}", enforcement::describe(mode)));
        }
        let holds = other.device_commands.holds.get(device);
        let has_emergency = holds.is_some_and(|holds| holds.contains_key(&Priority::Emergency));
        // The other group would go on holding the door open in its state.
        if has_emergency && self.priority < Priority::Emergency && (self.mode == Some(Mode::Shut) || precedence::is_release(command)) {
            return Some(format!("{device} is held open by an emergency of group `{}`; end it there", other.group));
        }
        if let Some((held, hold)) = holds.and_then(|holds| precedence::refusal(holds, &request)) {
            let position = if hold.mode == Mode::Open { "open" } else { "shut" };
            return Some(format!("{device} is held {position} by {} of group `{}`", held.name(), other.group));
        }
        // Each group opens doors for its own credentials, and knows the other one's openings only from here.
        let is_checked = self.mode == Some(Mode::Open) && self.priority < Priority::Emergency;
        if let Some(door) = interlock::unlocked_neighbour(other, issued_at, device).filter(|_| is_checked) {
            return Some(format!("group `{}` has unlocked {door}, which is interlocked with {device}", other.group));
        }
        let is_duplicate = self.yields && commands::was_just_sent(other, device, command, args, issued_at);
        is_duplicate.then(|| format!("group `{}` has just sent the same command to {device}", other.group))
    }
}
