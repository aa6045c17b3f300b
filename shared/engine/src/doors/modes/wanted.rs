//! The wanted mode of a door, and what its profile does in each mode.

use super::DoorMode;
use crate::state::precedence::{Holds, Mode, Priority};
use crate::state::{DeviceState, State};
use spalla_shared::device::{Capability, CapabilityKind, CommandClass, Cover, ModeCommand, ModePlan, Profile};
use spalla_shared::id::{DeviceId, GroupId, SiteId};
use spalla_shared::time::Timestamp;

/// The mode with the highest priority that applies to the door. `state` is that of the door's building.
pub fn wanted(state: &State, door: &DeviceId, now: Timestamp) -> DoorMode {
    if !state.rules().has_door_modes() {
        return DoorMode::Normal;
    }
    match state.door_modes.orders.iter().filter(|order| order.covers(door)).max_by_key(|order| order.rank()) {
        Some(order) => order.mode,
        None if state.door_control.is_unlocked(door, now) => DoorMode::Unlocked,
        None => DoorMode::Normal,
    }
}

/// Whether this group keeps the modes of doors.
pub(crate) fn has_modes(state: &State) -> bool {
    state.rules().has_door_modes() && state.group != GroupId::mesh()
}

/// Whether people pass through devices of this type. Disarming an alarm panel and starting a charger are openings too.
pub(crate) fn is_passage(profile: &Profile) -> bool {
    let opens = |capability: &Capability| {
        !matches!(capability.kind, CapabilityKind::Alarm | CapabilityKind::Charger)
            && capability.commands.values().any(|command| command.class == CommandClass::Opening)
    };
    profile.modes.is_some() || profile.capabilities.iter().any(opens)
}

/// A device that can open a passage.
#[derive(Clone, Copy)]
pub(crate) struct Door<'a> {
    pub known: &'a DeviceState,
    pub profile: &'a Profile,
}

impl<'a> Door<'a> {
    pub fn find(state: &'a State, id: &DeviceId) -> Option<Self> {
        Self::of(state, state.devices.get(id)?)
    }

    /// In the order of their ids.
    pub fn all_at(state: &'a State, site: &SiteId) -> impl Iterator<Item = Self> + use<'a> {
        let prefix = format!("{site}/");
        let from = state.devices.range(DeviceId::new(&prefix)..);
        from.take_while(move |(id, _)| id.as_str().starts_with(&prefix)).filter_map(move |(_, known)| Self::of(state, known))
    }

    fn of(state: &'a State, known: &'a DeviceState) -> Option<Self> {
        let profile = state.profiles.get(&known.device.profile).filter(|profile| is_passage(profile))?;
        Some(Self { known, profile })
    }

    pub fn id(self) -> &'a DeviceId {
        &self.known.device.id
    }

    pub fn title(self) -> &'a str {
        if self.known.device.title.is_empty() { self.id().as_str() } else { &self.known.device.title }
    }

    pub fn plan(self, mode: DoorMode) -> ModePlan {
        self.known.device.in_mode(self.profile, mode)
    }

    /// The command that puts the door into `mode`. None for normal operation, which begins when another mode is ended.
    pub fn command(self, mode: DoorMode) -> Option<ModeCommand> {
        self.plan(mode).command.filter(|_| mode != DoorMode::Normal)
    }

    /// Whether it gets the command of `normal` in a lockdown, because that of its profile could trap people.
    pub fn lacks_egress(self) -> bool {
        self.command(DoorMode::LockedDown) != self.profile.in_mode(DoorMode::LockedDown).command
    }

    /// Whether the command of `normal` hands the door back to the rules of its controller, instead of locking it.
    pub fn has_controller_holds(self) -> bool {
        self.profile.modes.as_ref().is_some_and(|modes| {
            let follows_own_rules = modes.normal.covered_by == Cover::Device && modes.normal.shown_by.is_none();
            modes.normal.set_by.is_some() && (follows_own_rules || modes.locked_down.stops_exit_button)
        })
    }

    /// Whether `holds` of flows keep the door out of `mode`.
    pub fn is_held(self, holds: Option<&Holds>, mode: DoorMode) -> bool {
        holds.into_iter().flatten().any(|(priority, hold)| match (mode, hold.mode) {
            (DoorMode::Released, _) | (DoorMode::LockedDown, Mode::Shut) => false,
            (DoorMode::LockedDown, Mode::Open) => *priority >= Priority::Emergency || self.command(mode).is_none(),
            (DoorMode::Unlocked | DoorMode::Normal, Mode::Open) => *priority >= Priority::Emergency,
            (DoorMode::Unlocked | DoorMode::Normal, Mode::Shut) => true,
        })
    }
}
