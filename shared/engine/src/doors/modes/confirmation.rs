//! Decides which command a door still needs for its mode, and whether it has confirmed the mode.

use super::DoorMode;
use super::wanted::Door;
use crate::state::State;
use crate::state::door_mode::{Answer, Contact, DoorStatus, Impact, Observation};
use spalla_shared::device::{CommandSpec, Cover, ModeCommand};
use spalla_shared::value::Value;

/// Why a door has not confirmed its mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// Its own controller has let somebody in during this lockdown, whatever it has answered.
    Admitted,
    /// Nothing puts the door into the mode.
    Uncovered,
    /// A circuit sets the mode, and no reading shows that it has.
    Wiring,
    Offline,
    /// A flow keeps the door in another mode, for example open for an evacuation.
    Held,
    /// The door stands open in a lockdown.
    Open,
    /// In a lockdown, the device that is the contact of the door is offline.
    ContactOffline,
    /// A reading contradicts the mode.
    OtherMode,
    /// The answer has not arrived yet.
    Pending,
    /// The door has rejected the command, or has not answered it.
    Failed,
    /// The door has received the command, and cannot report more.
    Unverifiable,
}

impl Doubt {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Admitted => "admitted",
            Self::Uncovered => "uncovered",
            Self::Wiring => "wiring",
            Self::Offline => "offline",
            Self::Held => "held",
            Self::Open => "open",
            Self::ContactOffline => "contact-offline",
            Self::OtherMode => "other-mode",
            Self::Pending => "pending",
            Self::Failed => "failed",
            Self::Unverifiable => "unverifiable",
        }
    }
}

/// `None`: the door has confirmed its mode.
pub(super) fn doubt(state: &State, door: Door, status: &DoorStatus) -> Option<Doubt> {
    let (mode, cover) = (status.mode, door.plan(status.mode).cover);
    let (is_lockdown, agrees) = (mode == DoorMode::LockedDown, status.observed == Some(Observation::Agrees));
    let unanswered = if status.answer == Some(Answer::Failed) { Doubt::Failed } else { Doubt::Pending };
    if status.has_admitted {
        return Some(Doubt::Admitted);
    }
    if cover == Cover::None && mode != DoorMode::Normal {
        return Some(Doubt::Uncovered);
    }
    if is_offline(door, status) {
        return Some(Doubt::Offline);
    }
    if is_held(state, door, status) {
        return Some(Doubt::Held);
    }
    if is_lockdown && status.contact == Contact::Open {
        return Some(Doubt::Open);
    }
    if status.sending.is_some() || end_of_previous_mode(door, status).is_some() {
        return Some(unanswered);
    }
    if status.observed == Some(Observation::Contradicts) {
        return Some(Doubt::OtherMode);
    }
    // Until its gateway has reported, the door may stand open.
    if is_lockdown && status.observed.is_none() {
        return Some(unanswered);
    }
    if is_lockdown && status.contact == Contact::Offline {
        return Some(Doubt::ContactOffline);
    }
    // The command locks such a door, but only the circuit stops its own cards and codes.
    let needs_circuit = || is_lockdown && cover == Cover::Wiring && door.profile.in_mode(mode).cover == Cover::None;
    match (door.command(mode), status.answer) {
        (Some(command), _) if !is_sent(status, &command) => Some(unanswered),
        (Some(_), Some(Answer::Done)) => (!agrees && needs_circuit()).then_some(Doubt::Wiring),
        (Some(_), None | Some(Answer::Failed)) => Some(unanswered),
        _ if agrees => None,
        (_, Some(Answer::Received)) => Some(Doubt::Unverifiable),
        (None, _) if cover == Cover::Wiring => Some(Doubt::Wiring),
        (None, _) if is_lockdown && cover == Cover::Gateway => None,
        (None, _) => Some(Doubt::Unverifiable),
    }
}

pub(super) fn is_offline(door: Door, status: &DoorStatus) -> bool {
    door.known.attached.is_none() || status.observed == Some(Observation::Unavailable)
}

pub(super) fn is_held(state: &State, door: Door, status: &DoorStatus) -> bool {
    status.observed == Some(Observation::HeldByMesh) || door.is_held(state.device_commands.holds.get(door.id()), status.mode)
}

/// Whether this is the last command that the door got for a mode.
pub(super) fn is_sent(status: &DoorStatus, command: &ModeCommand) -> bool {
    status.held.as_ref().is_some_and(|held| held.name == command.name && held.args == command.args)
}

/// The command that must end the previous mode before the door can take the wanted one.
pub(super) fn end_of_previous_mode(door: Door, status: &DoorStatus) -> Option<ModeCommand> {
    let held = status.held.as_ref()?;
    let command = door.command(status.mode);
    if command.as_ref().is_some_and(|command| is_sent(status, command)) {
        return None;
    }
    // Any hold that the door has is then that of its controller.
    if (held.mode, status.mode) == (DoorMode::LockedDown, DoorMode::Normal) && status.impact != Impact::Changed {
        return None;
    }
    // A release waits for no other command, and a door that is open stays open.
    if status.mode == DoorMode::Released && (command.is_some() || held.mode.holds_open()) {
        return None;
    }
    let end_of_hold = || door.profile.command(&held.name).and_then(CommandSpec::end_of_hold);
    let named = || end_of_hold().map(|name| ModeCommand { name: name.into(), args: Value::empty_object() });
    let end = door.plan(DoorMode::Normal).command.or_else(named)?;
    let locks_in_fire = status.mode == DoorMode::Released && is_sent(status, &end);
    // Also if the wanted mode has the same command: only with the priority of the release does it pass an evacuation of the mesh group.
    let ends_release = held.mode == DoorMode::Released && !status.mode.holds_open();
    // As the command of a lockdown, it could be withheld.
    let ends_hold = status.mode == DoorMode::LockedDown && door.lacks_egress();
    ((ends_release || ends_hold || command.as_ref() != Some(&end)) && !locks_in_fire).then_some(end)
}
