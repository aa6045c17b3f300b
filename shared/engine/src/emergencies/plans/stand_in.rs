//! The mesh group's part in a plan. It keeps each alarm until the group of the building has taken it over, which also carries the alarm of
//! one building to the plan of another. If that group does not answer, as without a quorum, the mesh group runs a plan for a fire itself.
//!
//! ```text
//! alarm -> 1 s: release the doors -> 3 s: messages, outputs, all-clear -> every 10 s: release again what has not confirmed
//!       -> at any time: the building takes it over (`mesh::sharing`)
//! ```

use super::lifecycle::Start;
use super::{announcement, doors, outputs};
use crate::command::Accepted;
use crate::core::context::ApplyContext;
use crate::core::{fallback_recipient, work_items};
use crate::doors::modes::wanted::Door;
use crate::doors::modes::{DoorMode, alerts};
use crate::state::changes::Topic;
use crate::state::effect::{Effect, Request};
use crate::state::emergency::{Emergency, Release, RunningPlan, SITE_OF_WORK_ITEM, StandIn};
use crate::state::precedence::{EVACUATION_COMMAND, Hold, Mode, Priority};
use crate::state::work_item::WorkItemKind;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::{CommandSpec, ModeCommand, OPENING_EXPIRY_MAX_MS};
use spalla_shared::id::{Actor, DeviceId, SiteId};
use spalla_shared::resource::emergency_plan::DoorAction;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A building that works has taken the alarm over by then.
const RELEASE_AFTER_MS: u64 = 1_000;
/// Longer than an election, so that people rarely get a message from both groups.
const ANNOUNCE_AFTER_MS: u64 = 3_000;
const REVIEW_INTERVAL_MS: u64 = 10_000;
/// How long any other plan waits for its building. Later, it would lock doors that no one expects to be locked.
const WAIT_MAX_MS: u64 = 5 * 60_000;
/// The owner of the holds, in place of a flow.
const HOLDER: &str = "emergency-plan";

pub(super) fn begin(context: &mut ApplyContext, start: Start, alarm_key: Arc<str>) {
    let now = context.now;
    if let Some(id) = context.state.emergencies.find(&start.site, start.plan.short_name()).map(|running| running.id.clone()) {
        update(context.state, &id, |stand_in| stand_in.alarm_key = alarm_key);
        let Some(running) = context.state.emergencies.get_mut(&id) else { return };
        running.alarm_at = now;
        if running.all_clear.is_some() {
            announcement::ask_for_all_clear(context, &id);
        }
        return;
    }
    let running = RunningPlan { stand_in: Some(StandIn { alarm_key, ..StandIn::default() }), ..start.into_running(context) };
    review_in(context, &running.id, if running.plan.fire { RELEASE_AFTER_MS } else { WAIT_MAX_MS });
    context.state.emergencies.running.push(running);
}

pub(crate) fn handle_due(context: &mut ApplyContext, id: &Arc<str>) {
    let Some(running) = context.state.emergencies.get(id).cloned() else { return };
    let Some(stand_in) = &running.stand_in else { return };
    if !running.plan.fire {
        context.state.emergencies.take(id);
        return announcement::record(context, &running, AuditAction::EmergencyExpired, &running.by, None);
    }
    let unconfirmed = release_doors(context, &running);
    context.changed(Topic::Devices);
    let age_ms = context.now.since(running.since);
    if age_ms < ANNOUNCE_AFTER_MS {
        return review_in(context, id, ANNOUNCE_AFTER_MS - age_ms);
    }
    if stand_in.is_announced {
        report_doors(context, &running, &unconfirmed);
    } else {
        update(context.state, id, |stand_in| stand_in.is_announced = true);
        announcement::announce_start(context, id, false);
    }
    review_in(context, id, REVIEW_INTERVAL_MS);
}

/// Returns the doors that have not confirmed the release.
fn release_doors(context: &mut ApplyContext, running: &RunningPlan) -> BTreeSet<DeviceId> {
    let state = &*context.state;
    let mut unconfirmed = BTreeSet::new();
    let mut due = Vec::new();
    for door in Door::all_at(state, &running.site).filter(|door| doors::action_at(state, &running.plan, door.id()) == DoorAction::Release) {
        let session = door.known.attached.as_ref().map(|attached| attached.session);
        let release = running.stand_in.as_ref().and_then(|stand_in| stand_in.doors.get(door.id()));
        if matches!(release, Some(Release::Confirmed { session: confirmed }) if Some(*confirmed) == session) {
            continue;
        }
        unconfirmed.insert(door.id().clone());
        if session.is_some() && !matches!(release, Some(Release::Sending(_))) {
            due.extend(release_command(door).map(|(command, spec)| (door.id().clone(), command, spec)));
        }
    }
    for (door, command, spec) in due {
        let hold = Hold { mode: Mode::Open, by: running.by.clone(), flow: Some(HOLDER.into()), since: context.now, ended_by: None };
        context.state.device_commands.holds.entry(door.clone()).or_default().entry(Priority::Fire).or_insert(hold);
        let effect = outputs::send(context, &door, command, &spec, spec.expiry_ms().min(OPENING_EXPIRY_MAX_MS) + spec.confirm_ms());
        update(context.state, &running.id, |stand_in| stand_in.doors.extend([(door, Release::Sending(effect))]));
    }
    unconfirmed
}

fn release_command(door: Door) -> Option<(ModeCommand, CommandSpec)> {
    let command = door.command(DoorMode::Released).unwrap_or_else(|| command_named(EVACUATION_COMMAND));
    let spec = door.profile.command(&command.name)?.clone();
    Some((command, spec))
}

fn normal_command(door: Door) -> Option<(ModeCommand, CommandSpec)> {
    let (_, release) = release_command(door)?;
    let command = door.plan(DoorMode::Normal).command.or_else(|| release.end_of_hold().map(command_named))?;
    let spec = door.profile.command(&command.name)?.clone();
    Some((command, spec))
}

fn command_named(name: &str) -> ModeCommand {
    ModeCommand { name: name.into(), args: Value::empty_object() }
}

/// Asks once to open the doors by hand, and withdraws that when all have confirmed.
fn report_doors(context: &mut ApplyContext, running: &RunningPlan, unconfirmed: &BTreeSet<DeviceId>) {
    let task = running.stand_in.as_ref().and_then(|stand_in| stand_in.task.as_ref());
    if unconfirmed.is_empty() {
        announcement::withdraw(context, task);
        update(context.state, &running.id, |stand_in| stand_in.task = None);
    } else if task.is_none() {
        let (title, data) = alerts::content(context.state, DoorMode::Released, unconfirmed);
        let fields = data.as_object().into_iter().flat_map(|fields| fields.iter()).map(|(key, value)| (key.to_string(), value.clone()));
        let data = Value::object(fields.chain([(SITE_OF_WORK_ITEM.to_owned(), Value::from(running.site.as_str()))]));
        let to = fallback_recipient::recipient(context.state, "role:guard".into(), Some(&running.site), fallback_recipient::IN_EMERGENCY);
        let item = work_items::open_without_flow(context, to, WorkItemKind::task(title), data);
        update(context.state, &running.id, |stand_in| stand_in.task = Some(item));
    }
}

/// Handles the end of any effect.
pub(crate) fn command_ended(state: &mut State, effect: &Effect, is_done: bool) {
    let Request::DeviceCommand { device, .. } = &effect.request else { return };
    let session = state.devices.get(device).and_then(|known| known.attached.as_ref()).map(|attached| attached.session);
    let result = match session {
        Some(session) if is_done => Release::Confirmed { session },
        _ => Release::Failed,
    };
    for stand_in in state.emergencies.running.iter_mut().filter_map(|running| running.stand_in.as_mut()) {
        if let Some(release) = stand_in.doors.get_mut(device).filter(|release| **release == Release::Sending(effect.id)) {
            *release = result;
        }
    }
}

/// The all-clear was given in the mesh group.
pub(super) fn end(context: &mut ApplyContext, id: &str, by: &Actor) {
    let Some(running) = context.state.emergencies.take(id) else { return };
    let doors = let_go(context, &running);
    restore(context, &doors);
    announcement::announce_end(context, &running, by, None);
}

/// `is_in_force`: the building runs the plan. Otherwise it has ended it already, and does not know what the mesh group has done since.
pub(super) fn hand_over(context: &mut ApplyContext, id: &str, is_in_force: bool) -> Accepted {
    let Some(running) = context.state.emergencies.take(id) else { return Accepted::Duplicate };
    let doors = let_go(context, &running);
    let is_announced = running.stand_in.as_ref().is_some_and(|stand_in| stand_in.is_announced);
    if !is_in_force {
        restore(context, &doors);
    }
    if is_announced && !is_in_force {
        announcement::announce_end(context, &running, &Actor::system(), None);
    } else if is_announced {
        announcement::withdraw(context, running.all_clear.as_ref());
        announcement::record(context, &running, AuditAction::EmergencyHandedOver, &Actor::system(), None);
    }
    Accepted::Applied
}

/// Ends the commands and holds of `running`, which is no longer in the state. Returns the doors that nothing else keeps released.
fn let_go(context: &mut ApplyContext, running: &RunningPlan) -> Vec<DeviceId> {
    let Some(stand_in) = &running.stand_in else { return Vec::new() };
    announcement::withdraw(context, stand_in.task.as_ref());
    context.changed(Topic::Devices);
    let mut free = Vec::new();
    for (door, release) in &stand_in.doors {
        if let Release::Sending(effect) = release {
            context.close_effect(*effect);
        }
        let State { emergencies, device_commands, .. } = &mut *context.state;
        let mut others = emergencies.running.iter().filter_map(|other| other.stand_in.as_ref());
        if others.any(|other| other.doors.contains_key(door)) {
            continue;
        }
        let holds = device_commands.holds.entry(door.clone()).or_default();
        holds.retain(|_, hold| hold.flow.as_deref() != Some(HOLDER));
        if holds.values().all(|hold| hold.mode != Mode::Open) {
            free.push(door.clone());
        }
        if holds.is_empty() {
            device_commands.holds.remove(door);
        }
    }
    free
}

/// The gateway of a door refuses this while the building releases the door, and reports it to the building otherwise.
fn restore(context: &mut ApplyContext, doors: &[DeviceId]) {
    for id in doors {
        if let Some((command, spec)) = Door::find(context.state, id).and_then(normal_command) {
            outputs::send_checked(context, id, command, &spec);
        }
    }
}

pub(super) fn record_report(context: &mut ApplyContext, site: &SiteId, in_force: &[Emergency]) -> Accepted {
    if in_force.is_empty() {
        context.state.emergencies.reported.remove(site);
    } else {
        context.state.emergencies.reported.insert(site.clone(), in_force.to_vec());
    }
    context.changed(Topic::Devices);
    Accepted::Applied
}

fn update(state: &mut State, id: &str, change: impl FnOnce(&mut StandIn)) {
    if let Some(stand_in) = state.emergencies.get_mut(id).and_then(|running| running.stand_in.as_mut()) {
        change(stand_in);
    }
}

fn review_in(context: &mut ApplyContext, id: &Arc<str>, delay_ms: u64) {
    context.state.timers.insert(Timer { due: context.now.plus(delay_ms), kind: TimerKind::StandInReview { emergency: id.clone() } });
}
