//! Switches the sirens, lamps and lifts of a plan, and gives a person those that do not confirm it.

use crate::core::context::ApplyContext;
use crate::core::{fallback_recipient, work_items};
use crate::doors::modes::wanted::is_passage;
use crate::state::State;
use crate::state::effect::{AckStage, Effect, Owner, Request};
use crate::state::emergency::{RunningPlan, SITE_OF_WORK_ITEM};
use crate::state::precedence::Priority;
use crate::state::work_item::WorkItemKind;
use spalla_shared::device::{CommandClass, CommandSpec, ModeCommand};
use spalla_shared::id::{DeviceId, EffectId, SiteId};
use spalla_shared::resource::emergency_plan::Output;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Time for a device to connect and to answer.
const DEADLINE_MS: u64 = 30_000;
/// Devices that the work item names.
const NAMED_MAX: usize = 20;

pub(super) fn switch_on(context: &mut ApplyContext, running: &RunningPlan) {
    for output in &running.plan.outputs {
        for device in devices_of(context.state, &running.site, output) {
            switch(context, &device, &output.command);
        }
    }
}

/// `running` is no longer in the state. An output that another plan has switched on stays on.
pub(super) fn switch_off(context: &mut ApplyContext, running: &RunningPlan) {
    let state = &*context.state;
    let mut in_use = BTreeSet::new();
    for other in state.emergencies.running.iter().filter(|other| other.site == running.site) {
        in_use.extend(other.plan.outputs.iter().flat_map(|output| devices_of(state, &other.site, output)));
    }
    for output in &running.plan.outputs {
        let Some(command) = &output.at_end else { continue };
        for device in devices_of(context.state, &running.site, output).difference(&in_use) {
            switch(context, device, command);
        }
    }
}

/// Never a door, whatever has been declared since the plan was checked: an output must not lock the way out.
fn devices_of(state: &State, site: &SiteId, output: &Output) -> BTreeSet<DeviceId> {
    let is_wanted = |id: &DeviceId| output.device.as_ref().map_or_else(|| id.site() == *site, |device| device == id);
    let mut devices = BTreeSet::new();
    for device in state.all_devices().filter(|device| is_wanted(&device.id)) {
        let Some(profile) = state.profile(&device.profile) else { continue };
        if !is_passage(profile) && (output.device.is_some() || profile.command(&output.command).is_some()) {
            devices.insert(device.id.clone());
        }
    }
    devices
}

fn switch(context: &mut ApplyContext, device: &DeviceId, name: &Arc<str>) {
    // A command that still waits for the device could overtake this one.
    let is_for_device = |effect: &&Effect| matches!(&effect.request, Request::DeviceCommand { device: to, .. } if to == device);
    let state = &*context.state;
    let open = state.emergencies.open_outputs.iter().filter_map(|id| state.effects.get(id));
    for earlier in open.filter(is_for_device).map(|effect| effect.id).collect::<Vec<_>>() {
        context.state.emergencies.open_outputs.remove(&earlier);
        context.close_effect(earlier);
    }
    match context.state.command_spec(device, name).ok().filter(|spec| spec.class != CommandClass::Opening).cloned() {
        Some(spec) => send_checked(context, device, ModeCommand { name: name.clone(), args: Value::empty_object() }, &spec),
        None => record_failure(context, device),
    }
}

/// Sends a command, and asks a person to check the device if it fails.
pub(super) fn send_checked(context: &mut ApplyContext, device: &DeviceId, command: ModeCommand, spec: &CommandSpec) {
    let effect = send(context, device, command, spec, DEADLINE_MS);
    context.state.emergencies.open_outputs.insert(effect);
}

pub(super) fn send(context: &mut ApplyContext, device: &DeviceId, command: ModeCommand, spec: &CommandSpec, within_ms: u64) -> EffectId {
    let request =
        Request::DeviceCommand { device: device.clone(), command: command.name, args: command.args, ack_stage: AckStage::of(spec) };
    context.open_effect_with(Owner::Detached, spec.class, context.now.plus(within_ms), request, Some(Priority::Fire))
}

/// Handles the end of any effect.
pub(crate) fn command_ended(context: &mut ApplyContext, effect: &Effect, is_done: bool) {
    let Request::DeviceCommand { device, .. } = &effect.request else { return };
    if !context.state.emergencies.open_outputs.remove(&effect.id) {
        return;
    }
    if is_done { report_failures(context) } else { record_failure(context, device) }
}

fn record_failure(context: &mut ApplyContext, device: &DeviceId) {
    context.state.emergencies.failed_outputs.insert(device.clone());
    report_failures(context);
}

/// One work item for each building, once all commands have their results.
fn report_failures(context: &mut ApplyContext) {
    // A restore ends effects without a result.
    let State { emergencies, effects, .. } = &mut *context.state;
    emergencies.open_outputs.retain(|id| effects.contains_key(id));
    if !emergencies.open_outputs.is_empty() {
        return;
    }
    let failed = std::mem::take(&mut context.state.emergencies.failed_outputs);
    for site in failed.iter().map(DeviceId::site).collect::<BTreeSet<_>>() {
        let state = &*context.state;
        let title_of = |id: &DeviceId| state.device(id).map(|device| device.title.to_string()).filter(|title| !title.is_empty());
        let of_site: Vec<&DeviceId> = failed.iter().filter(|device| device.site() == site).collect();
        let mut names: Vec<String> = of_site.iter().take(NAMED_MAX).map(|id| title_of(id).unwrap_or_else(|| id.to_string())).collect();
        if of_site.len() > NAMED_MAX {
            names.push(format!("+{}", of_site.len() - NAMED_MAX));
        }
        let names = names.join(", ");
        let title = format!("These devices have not carried out the emergency plan. Check them, and switch them by hand: {names}");
        let to = fallback_recipient::recipient(state, "role:guard".into(), Some(&site), fallback_recipient::IN_EMERGENCY);
        let data = Value::object([(SITE_OF_WORK_ITEM, Value::from(site.as_str()))]);
        work_items::open_without_flow(context, to, WorkItemKind::task(title.into()), data);
    }
}
