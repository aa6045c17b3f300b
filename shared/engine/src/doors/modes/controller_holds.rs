//! Keeps a lockdown from opening a door that its own controller holds shut.
//!
//! At such a door, the command of `normal` does not lock: it ends every hold, whoever has set it.
//!
//! ```text
//! gateway: effect, readings -> precaution -> output of the effect -> Impact -> whether the end of the lockdown sends a command
//! ```

use super::DoorMode;
use super::readings::{Readings, shows};
use super::wanted::Door;
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::door_mode::{DoorStatus, Impact, Observation, Switch};
use crate::state::effect::{Effect, Outcome, Request};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

/// For this long after its end, a reading may still show a lockdown of Spalla: twice the slowest poll of a ready connector.
const READING_LAG_MS: u64 = 30_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Precaution {
    /// The command is not sent, and counts as done.
    Withheld,
    /// The door is held shut already. It gets the command all the same, because the reading may be seconds old.
    FoundShut,
}

/// What the end of the lockdowns of a building would do to doors whose controllers have holds of their own.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Outlook {
    /// The titles of the doors that were held shut before.
    pub staying_shut: Vec<String>,
    /// Number of doors that lose every hold.
    pub losing_holds: usize,
}

impl Precaution {
    /// Adds it to the output of the command.
    pub fn note_in(self, outcome: Outcome) -> Outcome {
        let Outcome::Done { output: Value::Object(mut fields) } = outcome else { return outcome };
        std::sync::Arc::make_mut(&mut fields).insert(self.key().into(), Value::Bool(true));
        Outcome::Done { output: Value::Object(fields) }
    }

    fn is_in(self, output: Option<&Value>) -> bool {
        output.is_some_and(|output| output.get(self.key()).is_some())
    }

    fn key(self) -> &'static str {
        match self {
            Self::Withheld => "withheld",
            Self::FoundShut => "foundShut",
        }
    }
}

/// To be asked before a command is sent for the first time. `of_mesh`: the last switch of its door by the mesh group.
pub fn precaution(site: &State, effect: &Effect, of_mesh: Option<Switch>, readings: &dyn Readings) -> Option<Precaution> {
    let Request::DeviceCommand { device: id, command, .. } = &effect.request else { return None };
    let status = site.door_modes.doors.get(id).filter(|status| status.mode == DoorMode::LockedDown)?;
    let sending = status.sending.filter(|sending| sending.effect == effect.id)?;
    let door = Door::find(site, id).filter(|door| door.has_controller_holds())?;
    let last = site.door_modes.last_switches.get(id).copied().max(of_mesh);
    let is_lagging = last.is_some_and(|last| effect.issued_at.since(last.at) < READING_LAG_MS);
    let is_shut = shows(door, DoorMode::LockedDown, readings);
    if door.plan(DoorMode::Normal).command?.name != *command {
        return (is_shut && !is_lagging).then_some(Precaution::FoundShut);
    }
    let is_open = sending.is_end || last.is_some_and(|last| last.holds_open) || shows(door, DoorMode::Released, readings);
    // Without a lockdown command, the profile relies on this one unless the door is known to be locked.
    let may_need_locking = !door.lacks_egress() && readings.last_value(id, "lock") != Some((Value::from("locked"), true));
    (is_shut && !is_lagging || !is_open && !may_need_locking).then_some(Precaution::Withheld)
}

pub fn outlook(state: &State, site: &SiteId) -> Outlook {
    let mut outlook = Outlook::default();
    for door in Door::all_at(state, site) {
        let status = state.door_modes.doors.get(door.id()).filter(|status| status.mode == DoorMode::LockedDown);
        match status.filter(|_| door.has_controller_holds()).map(|status| status.impact) {
            Some(Impact::FoundShut) => outlook.staying_shut.push(door.title().into()),
            Some(Impact::Changed) => outlook.losing_holds += 1,
            Some(Impact::NothingSent) | None => {}
        }
    }
    outlook
}

/// For the end of a command for a mode. Without an `output`, it may have been carried out.
pub(super) fn record_impact(status: &mut DoorStatus, is_end: bool, output: Option<&Value>) {
    let only_locks = status.mode == DoorMode::LockedDown && !is_end && status.observed != Some(Observation::Contradicts);
    status.impact = match status.impact {
        before if Precaution::Withheld.is_in(output) => before,
        Impact::NothingSent if only_locks && Precaution::FoundShut.is_in(output) => Impact::FoundShut,
        Impact::FoundShut if only_locks => Impact::FoundShut,
        _ => Impact::Changed,
    };
}

/// For the end of any command, in either group.
pub(super) fn record_switch(context: &mut ApplyContext, id: &DeviceId, command: &str, result: &Result<Value, Problem>) {
    let door = Door::find(context.state, id).filter(|door| context.state.rules().has_door_modes() && door.has_controller_holds());
    let Some(door) = door else { return };
    let holds_open = door.profile.command(command).is_some_and(|spec| spec.end_of_hold().is_some());
    let resumes = door.plan(DoorMode::Normal).command.is_some_and(|normal| *normal.name == *command);
    let is_switch = match result {
        Ok(output) => holds_open || resumes && !Precaution::Withheld.is_in(Some(output)),
        // Only a refusal proves that the door is not held open.
        Err(problem) => holds_open && problem.status != 409,
    };
    if is_switch {
        context.state.door_modes.last_switches.insert(id.clone(), Switch { at: context.now, holds_open });
    }
}
