//! The functions that flows call (`device.command`, `human.approval`, …), and the clean-up of everything that an instance owns.
//!
//! ```text
//! interpreter -> call -> done: the result
//!                     -> waiting: effect, work item or place in a queue; the result arrives later through `ApplyContext::wakeups`
//! ```
//! It never moves a token; only the interpreter does.

pub(crate) mod access;
mod access_group;
mod access_holders;
mod arguments;
mod badge;
mod connection;
pub(crate) mod device;
mod device_list;
mod door_mode;
mod entry;
mod external;
mod human;
mod human_form;
mod journey;
mod resource;
mod visit;
mod visit_booking;
mod visit_pass;
mod visit_room;

use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::core::effect_lifecycle;
use crate::doors::presence;
use crate::flows::pool::{self, LeaseSelector};
use crate::flows::shared_pools;
use crate::state::effect::Owner;
use arguments::Arguments;
pub(crate) use connection::repetition;
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

type Function = fn(&mut ApplyContext, Owner, &Caller, Arguments) -> Result<CallOutcome, Problem>;

/// The implementation of each function of the catalog (`flow/catalog/functions.json`), by name.
const FUNCTIONS: [(&str, Function); 48] = [
    ("access.addMember", access_group::add),
    ("access.endLockdown", door_mode::end_lockdown),
    ("access.endRelease", door_mode::end_release),
    ("access.findPerson", find_person),
    ("access.grant", access::grant),
    ("access.holders", access_holders::list),
    ("access.lastUse", access_holders::last_use),
    ("access.lockdown", door_mode::lockdown),
    ("access.modes", door_mode::modes),
    ("access.release", door_mode::release),
    ("access.removeMember", access_group::remove),
    ("access.revoke", access::revoke_grant),
    ("audit.note", external::note),
    ("credential.endBadges", badge::end),
    ("credential.issue", access::issue),
    ("credential.revoke", access::revoke),
    ("device.command", device::command),
    ("device.list", device_list::list),
    ("device.read", device::read),
    ("entry.find-all", entry::list),
    ("entry.find-one", entry::find),
    ("entry.save-values", entry::save),
    ("entry.wait-for-arrival", entry::observe),
    ("entry.wait-for-measurement", entry::observe),
    ("entry.wait-until", entry::wait),
    ("human.approval", human::approval),
    ("human.task", human::task),
    ("notify.broadcast", external::broadcast),
    ("notify.send", external::notify),
    ("presence.snapshot", presence_snapshot),
    ("resource.allocate", resource::allocate),
    ("resource.release", resource::release),
    ("resource.releaseAll", resource::release_all),
    ("sheet.appendRow", external::append_row),
    ("sheet.findRow", external::find_row),
    ("visit.change", visit_booking::change),
    ("visit.find", visit_booking::find),
    ("visit.findRoom", visit_room::find),
    ("visit.invite", visit_booking::invite),
    ("visit.localTime", visit_booking::in_local_time),
    ("visit.notify", journey::notify),
    ("visit.open", visit_booking::open),
    ("visit.park", visit_pass::park),
    ("visit.pass", visit_pass::pass),
    ("visit.record", journey::record),
    ("visit.screen", journey::screen),
    ("visit.update", visit::update),
    ("visit.wait", journey::wait),
];

/// Calls `function` (its canonical name without a version, or an operation of a connection) with the arguments `with`.
pub fn call(context: &mut ApplyContext, owner: Owner, caller: &Caller, function: &str, with: &Value) -> CallOutcome {
    let outcome = match FUNCTIONS.iter().find(|(name, _)| *name == function) {
        Some((_, run)) => run(context, owner, caller, Arguments(with)),
        None => connection::call(context, owner, caller, function, with),
    };
    outcome.unwrap_or_else(|problem| CallOutcome::Done(Err(problem)))
}

/// Ends everything that `owner` waits for: open effects (including those of a group call), its place in a queue, its work item. Releases a
/// unit that was allocated to the owner if the result has not been delivered yet.
pub fn withdraw(context: &mut ApplyContext, owner: &Owner) {
    context.state.device_commands.group_calls.remove(owner);
    if let Some(instance) = owner.instance() {
        end_effects(context, instance, |waiting| waiting.belongs_to(owner));
        pool::cancel_requests(context, instance, |waiting| waiting == owner);
        shared_pools::withdraw(context, owner);
        crate::core::work_items::withdraw(context, instance, |waiting| waiting == owner);
        crate::visits::register::end_waits(context.state, instance, |waiting, _| waiting == owner);
    }
    let pending = context.wakeups.len();
    context.wakeups.retain(|(waiting, _)| waiting != owner);
    if context.wakeups.len() < pending {
        pool::release_all(context, &LeaseSelector::Owner(owner));
    }
}

/// Releases everything that `instance` owns or waits for. Called when the instance ends, whatever its final status.
pub fn release_instance(context: &mut ApplyContext, instance: &InstanceId) {
    let is_owned = |owner: &Owner| owner.instance() == Some(instance);
    end_group_calls(context, instance);
    end_effects(context, instance, is_owned);
    pool::cancel_requests(context, instance, is_owned);
    crate::core::work_items::withdraw(context, instance, is_owned);
    context.wakeups.retain(|(owner, _)| !is_owned(owner));
    pool::release_all(context, &LeaseSelector::Instance(instance));
    shared_pools::instance_ended(context, instance);
    crate::people::credentials::revoke_of_instance(context, instance);
}

fn end_group_calls(context: &mut ApplyContext, instance: &InstanceId) {
    let token_owner = |number| Owner::Token { instance: instance.clone(), token: number, generation: number };
    let calls = &mut context.state.device_commands.group_calls;
    let ended: Vec<Owner> = calls.range(token_owner(0)..=token_owner(u32::MAX)).map(|(owner, _)| owner.clone()).collect();
    for owner in ended {
        calls.remove(&owner);
    }
}

/// Withdraws the effects of `instance` whose owner matches `is_owned`. These owners also stop waiting for equal commands of other owners.
fn end_effects(context: &mut ApplyContext, instance: &InstanceId, is_owned: impl Fn(&Owner) -> bool) {
    for (device, key) in context.state.index.shared_commands() {
        let Some(recent) = context.state.device_commands.recent.get_mut(&device).and_then(|recent| recent.get_mut(&key)) else { continue };
        recent.waiters.retain(|owner| !is_owned(owner));
        if recent.waiters.is_empty() {
            context.state.index.remove_shared_command(&device, &key);
        }
    }
    let mut open = context.state.index.effects_of(instance);
    open.retain(|effect| context.state.effects.get(effect).is_some_and(|effect| is_owned(&effect.owner)));
    for effect in open {
        effect_lifecycle::withdraw(context, effect);
    }
}

fn find_person(context: &mut ApplyContext, _owner: Owner, _caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let found = with.text_or_none("person")?.and_then(|name| context.state.people.find_current(&name));
    Ok(CallOutcome::Done(Ok(Value::object([
        ("id", found.map_or(Value::Null, |person| Value::String(person.id.to_text()))),
        ("name", found.map_or(Value::Null, |person| Value::String(person.name.clone()))),
        ("active", Value::Bool(found.is_some_and(|person| person.is_active()))),
    ]))))
}

fn presence_snapshot(context: &mut ApplyContext, _owner: Owner, _caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let (site, zone) = (with.text_or_none("site")?, with.text_or_none("zone")?);
    if site.is_none() && zone.is_none() {
        return Err(arguments::invalid_argument("site", "is missing: set `site` or `zone`"));
    }
    let people = presence::people_inside(context, site.as_deref(), zone.as_deref());
    Ok(CallOutcome::Done(Ok(Value::object([("people", Value::array(people))]))))
}

#[cfg(test)]
mod tests {
    #[test]
    fn catalog_and_engine_have_the_same_functions() {
        let catalog: Vec<&str> = spalla_shared::flow::catalog::functions().iter().map(|function| &*function.name).collect();
        assert_eq!(super::FUNCTIONS.map(|(name, _)| name).as_slice(), catalog);
    }
}
