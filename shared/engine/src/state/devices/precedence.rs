//! Precedence of conflicting commands to one device: fire > emergency > lockdown > interlock > schedule > grant.
//!
//! A *hold* keeps a device in a mode (a fire release, a lockdown). Opening a door for a grant is momentary and creates no hold. A hold
//! lasts until a command that may end it; it has no timeout.

use crate::legacy::Rules;
use serde::{Deserialize, Serialize};
use spalla_shared::device::DoorModeName;
use spalla_shared::flow::plan::{Plan, Schedule};
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

/// In ascending order: a later variant outranks an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Priority {
    Grant,
    Schedule,
    Interlock,
    Lockdown,
    /// Lets people out, or responders in: a lockdown must not prevent either.
    Emergency,
    Fire,
}

/// The mode into which a command puts a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    Open,
    Shut,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hold {
    pub mode: Mode,
    pub by: Actor,
    /// `namespace/name` of the flow that created the hold, and may end it.
    pub flow: Option<Arc<str>>,
    pub since: Timestamp,
    /// A command that ends the hold, in addition to [`RELEASES`].
    pub ended_by: Option<Arc<str>>,
}

/// The properties of a command that decide its precedence.
#[derive(Clone, Copy, Debug)]
pub struct CommandRequest<'a> {
    pub command: &'a str,
    /// `None` if the command neither opens nor shuts.
    pub mode: Option<Mode>,
    pub priority: Priority,
    pub flow: Option<&'a str>,
}

/// The holds of one device, one per priority: a lockdown is back in force when a fire release above it ends.
pub type Holds = BTreeMap<Priority, Hold>;

/// Commands that end holds: those of their own priority, and those created by the same flow. They never create a hold.
pub const RELEASES: [&str; 4] = ["resume", "resumeSchedule", "endLockdown", "endInterlock"];

/// The command that opens a door for an evacuation. Neither an interlock nor a lockdown refuses it, whatever flow sends it.
pub const EVACUATION_COMMAND: &str = "release";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Allowed,
    Refused,
}

impl Priority {
    /// Commands of life-safety flows have priority `Fire`; commands of flows started by a clock have `Schedule`. `Emergency`, `Lockdown` and
    /// `Interlock` follow from the name of the command. A lockdown is never more than that: with the priority `Fire`, it would keep people in.
    pub fn of(rules: Rules, plan: Option<&Plan>, command: &str) -> Self {
        let has_emergencies = rules.emergencies_outrank_lockdowns();
        match (plan, command) {
            (_, "lockdown" | "endLockdown") if has_emergencies => Self::Lockdown,
            (Some(plan), _) if plan.life_safety => Self::Fire,
            (_, "lockdown" | "endLockdown") => Self::Lockdown,
            (_, "interlock" | "endInterlock") => Self::Interlock,
            (
                Some(Plan {
                    schedule: Some(Schedule::Cron(_) | Schedule::Daily(_) | Schedule::Every { .. } | Schedule::After { .. }), ..
                }),
                _,
            ) => Self::Schedule,
            (_, EVACUATION_COMMAND) if has_emergencies => Self::Emergency,
            _ => Self::Grant,
        }
    }

    pub fn of_mode(mode: DoorModeName) -> Self {
        match mode {
            DoorModeName::Released => Self::Fire,
            DoorModeName::LockedDown => Self::Lockdown,
            DoorModeName::Unlocked | DoorModeName::Normal => Self::Schedule,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::Grant => "grant",
            Self::Schedule => "schedule",
            Self::Interlock => "interlock",
            Self::Lockdown => "lockdown",
            Self::Emergency => "emergency",
            Self::Fire => "fire",
        }
    }
}

/// A hold refuses a command of lower priority with the opposite mode. At equal priority the later command wins.
pub fn decide(requested: (Mode, Priority), held: (Mode, Priority)) -> Verdict {
    match (requested.0 == held.0, requested.1 >= held.1) {
        (true, _) | (false, true) => Verdict::Allowed,
        (false, false) => Verdict::Refused,
    }
}

pub fn is_release(command: &str) -> bool {
    RELEASES.contains(&command)
}

/// The hold that refuses a command, if any. Only the highest hold that the command does not end is in force. It also refuses release
/// commands that may not end it: otherwise the device would leave a mode that the engine still holds.
pub fn refusal<'a>(holds: &'a Holds, request: &CommandRequest) -> Option<(Priority, &'a Hold)> {
    let (priority, hold) = holds.iter().rev().find(|(priority, hold)| !ends(request, **priority, hold))?;
    let ends_emergency = holds.get(&Priority::Emergency).is_some_and(|hold| ends(request, Priority::Emergency, hold));
    let requested = match request.command {
        // The door returns to the mode that was in force before the emergency.
        _ if ends_emergency => request.priority.max(Priority::Emergency),
        EVACUATION_COMMAND => request.priority.max(Priority::Interlock),
        _ => request.priority,
    };
    let opposed = request.mode.is_some_and(|mode| decide((mode, requested), (hold.mode, *priority)) == Verdict::Refused);
    (opposed || is_release(request.command) && *priority > requested).then_some((*priority, hold))
}

/// Ends the holds that the command may end.
pub fn end_holds(holds: &mut Holds, request: &CommandRequest) {
    holds.retain(|priority, hold| !ends(request, *priority, hold));
}

fn ends(request: &CommandRequest, priority: Priority, hold: &Hold) -> bool {
    // Any flow can start an emergency, so any flow can end it, but never a clock.
    let may_end = priority <= request.priority || priority == Priority::Emergency && request.priority != Priority::Schedule;
    let named = hold.ended_by.as_deref() == Some(request.command) && may_end;
    let own_flow = hold.flow.is_some() && hold.flow.as_deref() == request.flow;
    named || is_release(request.command) && (priority == request.priority || own_flow)
}

#[cfg(test)]
mod tests {
    use super::*;
    use Mode::{Open, Shut};
    use Priority::{Emergency, Fire, Grant, Interlock, Lockdown, Schedule};

    /// Rows: priority of a command that opens. Columns: priority of a hold that shuts. `.` allowed, `x` refused.
    const TABLE: [(Priority, &str); 6] = [
        //           grant schedule interlock lockdown emergency fire
        (Grant, ".xxxxx"),
        (Schedule, "..xxxx"),
        (Interlock, "...xxx"),
        (Lockdown, "....xx"),
        (Emergency, ".....x"),
        (Fire, "......"),
    ];

    #[test]
    fn every_pair_of_priorities_follows_the_table() {
        for (requested, row) in TABLE {
            for (held, cell) in [Grant, Schedule, Interlock, Lockdown, Emergency, Fire].into_iter().zip(row.chars()) {
                let expected = if cell == 'x' { Verdict::Refused } else { Verdict::Allowed };
                assert_eq!(decide((Open, requested), (Shut, held)), expected, "{requested:?} opens, {held:?} holds shut");
                assert_eq!(decide((Shut, requested), (Open, held)), expected, "{requested:?} shuts, {held:?} holds open");
                assert_eq!(decide((Open, requested), (Open, held)), Verdict::Allowed);
                assert_eq!(decide((Shut, requested), (Shut, held)), Verdict::Allowed);
            }
        }
    }

    fn hold(mode: Mode, ended_by: Option<&str>) -> Hold {
        let ended_by = ended_by.map(Into::into);
        Hold { mode, by: Actor::system(), flow: Some("test/keeper".into()), since: Timestamp(0), ended_by }
    }
    fn request(command: &str, mode: Option<Mode>, priority: Priority) -> CommandRequest<'_> {
        CommandRequest { command, mode, priority, flow: Some("test/other") }
    }

    #[test]
    fn a_clock_does_not_end_an_emergency() {
        let holds = Holds::from([(Emergency, hold(Open, Some("resume")))]);
        let after = |priority| {
            let mut holds = holds.clone();
            end_holds(&mut holds, &request("resume", Some(Shut), priority));
            holds.len()
        };
        assert_eq!((after(Schedule), after(Grant)), (1, 0));
        assert!(refusal(&holds, &request("resume", Some(Shut), Schedule)).is_some(), "the door would lock");
    }

    #[test]
    fn lockdown_is_back_in_force_when_the_fire_release_ends() {
        let mut holds = Holds::from([(Lockdown, hold(Shut, None)), (Fire, hold(Open, Some("resume")))]);
        assert_eq!(refusal(&holds, &request("unlock", Some(Open), Grant)), None, "a grant can open a door that is held open");
        assert!(
            refusal(&holds, &request("lock", Some(Shut), Lockdown)).is_some(),
            "a lockdown cannot shut it before the fire release ends"
        );
        assert!(refusal(&holds, &request("resume", Some(Shut), Grant)).is_some(), "a command with priority `Grant` ends neither");
        assert_eq!(refusal(&holds, &request("resume", Some(Shut), Fire)), None);
        end_holds(&mut holds, &request("resume", Some(Shut), Fire));
        assert_eq!(holds.keys().copied().collect::<Vec<_>>(), [Lockdown]);
        assert!(refusal(&holds, &request("unlock", Some(Open), Grant)).is_some());
        assert!(refusal(&holds, &request("resume", None, Grant)).is_some(), "also if the release command neither opens nor shuts");
        end_holds(&mut holds, &request("endLockdown", None, Lockdown));
        assert!(holds.is_empty());
    }

    #[test]
    fn flow_that_created_a_hold_can_end_it() {
        let mut holds = Holds::from([(Lockdown, hold(Shut, None))]);
        let keeper = CommandRequest { flow: Some("test/keeper"), ..request("resume", Some(Shut), Grant) };
        assert_eq!(refusal(&holds, &keeper), None);
        end_holds(&mut holds, &keeper);
        assert!(holds.is_empty());
    }

    #[test]
    fn neither_interlock_nor_lockdown_refuses_an_evacuation() {
        let evacuation =
            |semantics| request(EVACUATION_COMMAND, Some(Open), Priority::of(Rules::of_version(semantics), None, EVACUATION_COMMAND));
        assert_eq!(refusal(&Holds::from([(Interlock, hold(Shut, None))]), &evacuation(1)), None);
        assert!(
            refusal(&Holds::from([(Lockdown, hold(Shut, None))]), &evacuation(1)).is_some(),
            "logs from before are replayed as they were"
        );
        for held in [Interlock, Lockdown] {
            assert_eq!(refusal(&Holds::from([(held, hold(Shut, None))]), &evacuation(2)), None, "{held:?}");
        }
    }

    #[test]
    fn any_flow_ends_an_emergency_and_the_mode_from_before_is_back_in_force() {
        for (priority, mode) in [(Lockdown, Shut), (Schedule, Open)] {
            let mut holds = Holds::from([(priority, hold(mode, None)), (Emergency, hold(Open, Some("resume")))]);
            assert!(refusal(&holds, &request("lockdown", Some(Shut), Lockdown)).is_some(), "nothing locks the door during the emergency");
            assert!(refusal(&holds, &request("endLockdown", None, Lockdown)).is_some(), "only the command that the profile names ends it");
            let resume = request("resume", Some(Shut), Grant);
            assert_eq!(refusal(&holds, &resume), None, "{priority:?}");
            end_holds(&mut holds, &resume);
            assert_eq!(holds.keys().copied().collect::<Vec<_>>(), [priority]);
        }
        let fire = Holds::from([(Emergency, hold(Open, Some("resume"))), (Fire, hold(Open, Some("resume")))]);
        assert!(refusal(&fire, &request("resume", Some(Shut), Grant)).is_some(), "only a life-safety flow ends a fire release");
    }

    #[test]
    fn named_command_ends_a_hold_of_equal_or_lower_priority() {
        let mut holds = Holds::from([(Schedule, hold(Open, Some("lock")))]);
        end_holds(&mut holds, &request("lock", Some(Shut), Grant));
        assert_eq!(holds.len(), 1);
        end_holds(&mut holds, &request("lock", Some(Shut), Fire));
        assert!(holds.is_empty());
    }
}
