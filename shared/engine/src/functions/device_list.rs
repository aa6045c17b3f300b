//! The function `device.list`: finds devices by what they are and can do, so that a flow needs neither their names nor a group.

use super::arguments::Arguments;
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::emergencies::evacuation::evacuations;
use crate::state::effect::Owner;
use crate::state::precedence::EVACUATION_COMMAND;
use spalla_shared::device::Cover;
use spalla_shared::id::SiteId;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// Ids in one result, which must fit into the data of a task: about 128 KiB.
const DEVICES_MAX: usize = 4_000;

pub fn list(context: &mut ApplyContext, _owner: Owner, _caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let (site, group, command) = (with.text_or_none("site")?, with.text_or_none("group")?, with.text_or_none("command")?);
    let (only_doors, state) = (with.flag("doors"), &*context.state);
    let (mut devices, mut unsupported, mut sites) = (Vec::new(), Vec::new(), BTreeSet::<SiteId>::new());
    for device in state.devices.values().map(|known| &known.device) {
        let profile = state.profiles.get(&device.profile);
        let is_selected = site.as_ref().is_none_or(|site| *device.id.site().as_str() == **site)
            && group.as_ref().is_none_or(|group| device.groups.contains(group))
            && (!only_doors || profile.is_some_and(|profile| profile.can_open()));
        if !is_selected {
            continue;
        }
        sites.insert(device.id.site());
        // Its installer has declared that it must not be held open.
        let stays_shut =
            command.as_deref() == Some(EVACUATION_COMMAND) && device.modes.is_some_and(|modes| modes.released == Some(Cover::None));
        if !stays_shut && command.as_ref().is_none_or(|command| profile.is_some_and(|profile| profile.command(command).is_some())) {
            devices.push(Value::from(device.id.as_str()));
        } else if only_doors || group.is_some() {
            unsupported.push(Value::from(device.id.as_str()));
        }
    }
    let count = devices.len() + unsupported.len();
    if count > DEVICES_MAX {
        return Err(Problem::spalla("limit", 429, format!("{count} devices match; the limit is {DEVICES_MAX}: add `site` or `group`")));
    }
    let sites = Value::array(sites.iter().map(|site| Value::from(site.as_str())).collect());
    let mut output = vec![("devices", Value::array(devices)), ("unsupported", Value::array(unsupported)), ("sites", sites)];
    if state.rules().lists_evacuated_sites() {
        let evacuated: Vec<Value> = evacuations(state).keys().map(|site| Value::from(site.as_str())).collect();
        output.extend((!evacuated.is_empty()).then(|| ("evacuated", Value::array(evacuated))));
    }
    Ok(CallOutcome::Done(Ok(Value::object(output))))
}
