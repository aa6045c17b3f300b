//! Doors that are unlocked for everybody: by a schedule, or by a guard for a time.
//!
//! Nothing here sends a command. [`modes`] does, and lets a fire release and a lockdown outrank what is wanted here. A door with an
//! [`Obstacle`] is never unlocked.

use super::alarms;
use crate::Rejection;
use crate::command::{Accepted, HoldCommand, Reply};
use crate::core::context::ApplyContext;
use crate::core::schedules;
use crate::doors::modes::{self, DoorMode};
use crate::doors::rules;
use crate::doors::rules::policies::selects;
use crate::state::door_control::Unlocking;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::{Cover, DoorModeName, Profile};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::policy::{PolicyAction, PolicyMode};
use spalla_shared::resource::{Area, Device, Policy, UnlockSchedule};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// The longest hold, in minutes: a shift. A door that is open for longer needs a schedule.
pub const HOLD_MINUTES_MAX: u32 = 12 * 60;
/// When a schedule without a next change is looked at again.
const RECHECK_MS: u64 = 24 * 60 * 60 * 1000;

/// Why a door cannot be kept unlocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// It has no command that keeps it unlocked, or its installer has ruled that out.
    Hardware,
    Interlock,
    /// An enforced policy has conditions for opening it, which no one checks at an unlocked door.
    Policy,
    /// It demands two people, so no one alone may leave it open.
    TwoPeople,
}

impl Obstacle {
    /// Completes "the door cannot stay unlocked, because …".
    pub fn explain(self) -> &'static str {
        match self {
            Self::Hardware => "its profile, or its key `modes`, has no way to keep it unlocked",
            Self::Interlock => "it belongs to an interlock",
            Self::Policy => "an enforced policy has conditions for opening it",
            Self::TwoPeople => "it demands two people",
        }
    }
}

pub fn obstacle(state: &State, door: &DeviceId) -> Option<Obstacle> {
    let device = state.devices.get(door).map(|declared| &declared.device);
    let Some((device, profile)) = device.and_then(|device| Some((device, state.profiles.get(&device.profile)?))) else {
        return Some(Obstacle::Hardware);
    };
    obstacle_among(device, profile, state.areas.values(), state.policies.values().map(AsRef::as_ref))
}

/// [`obstacle`] for resources that are not declared yet.
pub(crate) fn obstacle_among<'a>(
    device: &Device,
    profile: &Profile,
    areas: impl Iterator<Item = &'a Area>,
    mut policies: impl Iterator<Item = &'a Policy>,
) -> Option<Obstacle> {
    let plan = device.in_mode(profile, DoorModeName::Unlocked);
    if plan.cover == Cover::None || plan.command.is_none() {
        return Some(Obstacle::Hardware);
    }
    if device.demands.two_people.is_some() {
        return Some(Obstacle::TwoPeople);
    }
    let areas: Vec<&Area> = areas.filter(|area| area.doors.contains(&device.id)).collect();
    if areas.iter().any(|area| area.interlock) {
        return Some(Obstacle::Interlock);
    }
    let protects = |policy: &Policy| guards_doors(policy) && selects(&policy.applies_to, &device.id, areas.iter().map(|area| &area.name));
    policies.any(protects).then_some(Obstacle::Policy)
}

/// Whether the policy is about who opens its doors, and not only about some flows, some people, or how long passes last.
fn guards_doors(Policy { mode, applies_to: scope, require, .. }: &Policy) -> bool {
    let limits_people = require.approval.is_some() || !require.certificates.is_empty();
    let names_places = !scope.areas.is_empty() || !scope.doors.is_empty();
    *mode == PolicyMode::Enforce
        && (scope.actions.contains(&PolicyAction::Opening) || scope.actions.contains(&PolicyAction::Grant) && limits_people)
        && (scope.flows.is_empty() && scope.doors_from.is_none())
        && (names_places || scope.holders.is_empty() && scope.when.is_none())
}

/// The door has admitted a person. That unlocks it if it waits for the first member of a group of theirs.
pub(crate) fn record_admission(context: &mut ApplyContext, door: &DeviceId, person: &str) {
    let state = &*context.state;
    let is_waiting = state.door_control.unlocking.get(door).is_some_and(|known| known.scheduled_until.is_none_or(|end| end <= context.now));
    let group = schedule_of(state, door).and_then(|unlock| unlock.first_person_in.as_ref());
    // Whoever is let in or out during an emergency has not come to work.
    let is_emergency = || matches!(modes::wanted(state, door, context.now), DoorMode::Released | DoorMode::LockedDown);
    if is_waiting && group.is_some_and(|group| rules::is_member(state, group, person)) && !is_emergency() {
        settle(context, door, Some(person));
    }
}

/// Rejected with `not-found`, `invalid` and `conflict`.
pub(crate) fn handle(context: &mut ApplyContext, command: &HoldCommand) -> Reply {
    let (HoldCommand::Start { door, .. } | HoldCommand::End { door, .. }) = command;
    if context.state.group.site() != Some(door.site()) || !context.state.devices.contains_key(door) {
        return Err(Rejection::new("not-found", format!("group `{}` has no door `{door}`", context.state.group)));
    }
    let held_until = known(context.state, door).held_until;
    let new_end = match command {
        HoldCommand::Start { until, .. } if held_until == Some(*until) => return Ok(Accepted::Duplicate),
        HoldCommand::Start { until, reason, by, .. } => {
            check_hold(context, door, *until)?;
            let data = Value::object([("until", Value::from(until.to_rfc3339())), ("reason", Value::String(reason.clone()))]);
            context.audit(by.clone(), AuditAction::DoorHoldStarted, door.as_str(), data);
            Some(*until)
        }
        HoldCommand::End { .. } if held_until.is_none() => return Ok(Accepted::Duplicate),
        HoldCommand::End { by, .. } => {
            context.audit(by.clone(), AuditAction::DoorHoldEnded, door.as_str(), Value::empty_object());
            None
        }
    };
    let before = known(context.state, door);
    let after = next_state(context.state, door, Unlocking { held_until: new_end, ..before }, false, context.now);
    store(context, door, before, after, None);
    Ok(Accepted::Applied)
}

/// A hold that cannot begin now is refused: it would unlock the door later, when no one expects it.
fn check_hold(context: &ApplyContext, door: &DeviceId, until: Timestamp) -> Result<(), Rejection> {
    // A minute more for the difference between the clocks of two gateways.
    if until <= context.now || until.since(context.now) > u64::from(HOLD_MINUTES_MAX + 1) * 60_000 {
        return Err(Rejection::new("invalid", format!("a hold must end within the next {HOLD_MINUTES_MAX} minutes")));
    }
    let is_offline = context.state.devices.get(door).is_none_or(|declared| declared.attached.is_none());
    let reason = match obstacle(context.state, door) {
        Some(obstacle) => format!("{}; open it once for each person", obstacle.explain()),
        // Also while a fire release outranks the lockdown.
        None if context.state.door_modes.orders_for(door, DoorMode::LockedDown).next().is_some() => {
            "it is locked down; end the lockdown first".into()
        }
        None if is_offline => "it is offline; check its power and its network".into(),
        None => return Ok(()),
    };
    Err(Rejection::new("conflict", format!("{door} cannot be held open, because {reason}")))
}

/// For a restore: a hold may have been ended after the backup, and must not unlock its door again.
pub(crate) fn expire_holds(state: &mut State) {
    for (door, unlocking) in state.door_control.unlocking.iter_mut().filter(|(_, unlocking)| unlocking.held_until.is_some()) {
        unlocking.held_until = Some(state.clock);
        state.timers.insert(Timer { due: state.clock, kind: TimerKind::DoorUnlocking { door: door.clone() } });
    }
}

pub(crate) fn handle_due(context: &mut ApplyContext, door: &DeviceId) {
    settle(context, door, None);
}

pub(super) fn refresh(context: &mut ApplyContext) {
    let scheduled = context.state.devices.iter().filter(|(_, declared)| declared.device.unlock.is_some()).map(|(door, _)| door);
    let doors: BTreeSet<DeviceId> = scheduled.chain(context.state.door_control.unlocking.keys()).cloned().collect();
    doors.iter().for_each(|door| settle(context, door, None));
}

fn schedule_of<'a>(state: &'a State, door: &DeviceId) -> Option<&'a UnlockSchedule> {
    state.devices.get(door)?.device.unlock.as_ref()
}

fn known(state: &State, door: &DeviceId) -> Unlocking {
    state.door_control.unlocking.get(door).copied().unwrap_or_default()
}

/// Brings the door up to date with its schedule and the time. `first_person`: a member of its group, who was admitted just now.
fn settle(context: &mut ApplyContext, door: &DeviceId, first_person: Option<&str>) {
    let before = known(context.state, door);
    let after = next_state(context.state, door, before, first_person.is_some(), context.now);
    if before.held_until.is_some() && after.held_until.is_none() {
        context.audit(Actor::system(), AuditAction::DoorHoldEnded, door.as_str(), Value::empty_object());
    }
    store(context, door, before, after, first_person);
}

fn store(context: &mut ApplyContext, door: &DeviceId, before: Unlocking, after: Unlocking, first_person: Option<&str>) {
    context.state.door_control.unlocking.remove(door);
    let timer = |due| Timer { due, kind: TimerKind::DoorUnlocking { door: door.clone() } };
    if let Some(due) = before.due {
        context.state.timers.remove(&timer(due));
    }
    if let Some(due) = after.due {
        context.state.timers.insert(timer(due));
        context.state.door_control.unlocking.insert(door.clone(), after);
    }
    match (before.scheduled_until, after.scheduled_until) {
        (None, Some(until)) => {
            let person = first_person.map(|person| ("person", Value::from(person)));
            let until = context.state.civil_clock.time_of_day(until);
            let data = Value::object([("until", Value::from(until.to_rfc3339()))].into_iter().chain(person));
            context.audit(Actor::system(), AuditAction::DoorScheduleStarted, door.as_str(), data);
        }
        (Some(_), None) => context.audit(Actor::system(), AuditAction::DoorScheduleEnded, door.as_str(), Value::empty_object()),
        _ => {}
    }
    if before.until().is_some() && after.until().is_none() {
        alarms::record_locking(context, door);
    }
    if before.until() != after.until() {
        modes::reconcile(context, door);
    }
}

fn next_state(state: &State, door: &DeviceId, before: Unlocking, has_first_person: bool, now: Timestamp) -> Unlocking {
    if obstacle(state, door).is_some() {
        return Unlocking::default();
    }
    let held_until = before.held_until.filter(|until| now < *until);
    let Some(unlock) = schedule_of(state, door) else { return Unlocking { scheduled_until: None, held_until, due: held_until } };
    let site = door.site();
    let clock = state.civil_clock;
    let time_of_day = clock.time_of_day(now);
    let change = schedules::next_change(state, &unlock.schedule, &site, time_of_day).map(|change| clock.log_time(change));
    let change = change.filter(|change| now < *change).unwrap_or(now.plus(RECHECK_MS));
    let is_on = !clock.is_in_doubt && schedules::is_on(state, &unlock.schedule, &site, time_of_day);
    // The end is compared, and not only the timer: after an outage, the schedule can be in its next interval.
    let is_occupied = unlock.first_person_in.is_none() || has_first_person || before.scheduled_until.is_some_and(|until| now < until);
    let scheduled_until = (is_occupied && is_on).then_some(change);
    Unlocking { scheduled_until, held_until, due: Some(held_until.map_or(change, |until| until.min(change))) }
}
