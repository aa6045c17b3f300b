//! The functions `entry.*`: read and save entries of registers, and wait for what happens to one.

use super::arguments::{Arguments, invalid_argument};
use crate::Rejection;
use crate::core::caller::{CallOutcome, Caller};
use crate::core::context::ApplyContext;
use crate::registers::{clock, entries, master_data};
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::register::RegisterEntry;
use spalla_shared::field::Locale;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

/// Entries that `entry.find-all` returns.
const LIST_LEN_MAX: usize = 500;

/// `entry.wait-for-arrival` and `entry.wait-for-measurement`. `registers::observations` finds the waiting task.
pub fn observe(_: &mut ApplyContext, _: Owner, _: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    with.text("device")?;
    Ok(CallOutcome::Waiting("event"))
}

pub fn wait(context: &mut ApplyContext, _: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    with.duration_ms("plus")?;
    clock::review(context, &caller.instance);
    Ok(CallOutcome::Waiting("timer"))
}

pub fn save(context: &mut ApplyContext, _: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let values = with.value("values");
    let by = Actor::flow(&caller.instance);
    let id = match with.text_or_none("register")? {
        Some(register) => {
            let site = context.state.building_of_instance(&caller.instance);
            check_group(context.state, caller)?;
            master_data::add(context, (&register, site.as_ref()), &[values], true, &by).map_err(to_problem)?
        }
        None => {
            let own = context.state.entry_of_instance(&caller.instance).map(|(id, _)| id.clone());
            let id = own.ok_or_else(|| invalid_argument("register", "is missing, and this flow has no entry of its own"))?;
            entries::save(context, &id, &values, &by).map_err(to_problem)?;
            id
        }
    };
    let saved = context.state.open_entry(&id).map(|entry| to_value(&id, entry));
    Ok(CallOutcome::Done(Ok(saved.unwrap_or_default())))
}

pub fn find(context: &mut ApplyContext, _: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let found = match &select(context.state, caller, with)?[..] {
        [] => [("found", Value::Bool(false)), ("id", Value::Null), ("values", Value::empty_object())],
        [(id, entry)] => [("found", Value::Bool(true)), ("id", Value::from(id.as_str())), ("values", entry.values.clone())],
        several => {
            return Err(Problem::spalla("conflict", 409, format!("{} entries have these values; use `entry.find-all`", several.len())));
        }
    };
    Ok(CallOutcome::Done(Ok(Value::object(found))))
}

pub fn list(context: &mut ApplyContext, _: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let found = select(context.state, caller, with)?;
    if found.len() > LIST_LEN_MAX {
        return Err(Problem::spalla("limit", 429, format!("more than {LIST_LEN_MAX} entries have these values; add a field to `where`")));
    }
    let found = found.iter().map(|(id, entry)| to_value(id, entry)).collect();
    Ok(CallOutcome::Done(Ok(Value::object([("entries", Value::array(found))]))))
}

/// The open entries of the building that have all values of `where`, the oldest first.
fn select<'a>(state: &'a State, caller: &Caller, with: Arguments) -> Result<Vec<(&'a InstanceId, &'a RegisterEntry)>, Problem> {
    check_group(state, caller)?;
    let register = entries::register_named(state, &with.text("register")?).map_err(to_problem)?;
    let zone = state.time_zone_of_entries(state.building_of_instance(&caller.instance).as_ref());
    let mut conditions = Vec::new();
    for (name, wanted) in with.get("where").and_then(Value::as_object).into_iter().flat_map(|wanted| wanted.iter()) {
        let field = register.field(name).ok_or_else(|| invalid_argument("where", &format!("names `{name}`, which is no field")))?;
        let wanted = field.parse(wanted, &Locale::in_zone(&zone.rules));
        conditions.push((field, wanted.map_err(|error| Problem::standard("validation", 400, error.to_string()))?));
    }
    let fits = |entry: &RegisterEntry| conditions.iter().all(|(field, wanted)| field.compare(entry.value(&field.name), wanted).is_eq());
    let open = state.open_entries().map(|(id, entry)| (id, &**entry));
    let mut found: Vec<_> = open.filter(|(_, entry)| entry.register == register.name && fits(entry)).collect();
    found.sort_by_key(|(_, entry)| entry.opened_at);
    Ok(found)
}

/// The mesh group has no entries. An empty result there would read as "there is none".
fn check_group(state: &State, caller: &Caller) -> Result<(), Problem> {
    if state.plans.get(&caller.flow).is_some_and(|plan| plan.scope != spalla_shared::flow::plan::Scope::Site) {
        return Err(Problem::standard("configuration", 400, "entries belong to a building; give this flow `spalla/scope: site`"));
    }
    Ok(())
}

fn to_value(id: &InstanceId, entry: &RegisterEntry) -> Value {
    let stage = entry.current_stay().map_or(Value::Null, |stay| Value::String(stay.stage.clone()));
    Value::object([("id", Value::from(id.as_str())), ("values", entry.values.clone()), ("stage", stage)])
}

fn to_problem(rejection: Rejection) -> Problem {
    match &*rejection.code {
        "invalid" => Problem::standard("validation", 400, &*rejection.message),
        code => Problem::spalla(code, 409, &*rejection.message),
    }
}
