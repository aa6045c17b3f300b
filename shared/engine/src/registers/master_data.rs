//! Entries without a flow. Each building has each key once.

use super::{entries, values};
use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use crate::state::State;
use crate::state::register::RegisterEntry;
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::resource::Register;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// In one command, so that a card never waits long for it.
pub const ROWS_MAX: usize = 100;

/// Replies with the id of the first entry. Rejected with `not-found`, `invalid`, `conflict` or `limit`.
pub(super) fn handle(
    context: &mut ApplyContext,
    (register, site): (&str, &SiteId),
    rows: &[Value],
    may_change: bool,
    key: &str,
    by: &Actor,
) -> Reply {
    let key = dedupe::start_key(key);
    if let Some(instance) = dedupe::find(context, &key).and_then(|seen| seen.instance.clone()) {
        return Ok(Accepted::Started { instance });
    }
    let instance = add(context, (register, Some(site)), rows, may_change, by)?;
    dedupe::insert(context, key, Some(instance.clone()));
    Ok(Accepted::Started { instance })
}

/// Stores all rows or none, and returns the id of the first.
pub(crate) fn add(
    context: &mut ApplyContext,
    (register, site): (&str, Option<&SiteId>),
    rows: &[Value],
    may_change: bool,
    by: &Actor,
) -> Result<InstanceId, Rejection> {
    let state = &*context.state;
    let register = entries::register_named(state, register)?;
    if let Some(plan) = state.flow_of_register(&register.name) {
        let flow = plan.key.full_name();
        return Err(Rejection::new("conflict", format!("each entry of `{}` has a flow; start {flow} to add one", register.name)));
    }
    if rows.len() > ROWS_MAX {
        return Err(Rejection::new("limit", format!("at most {ROWS_MAX} entries can be added at once")));
    }
    let invalid = |reason: String| Rejection::new("invalid", reason);
    let known = state.entries_by_key(&register, site);
    let mut keys = BTreeSet::new();
    let mut planned: Vec<(Option<InstanceId>, RegisterEntry)> = Vec::new();
    for row in rows {
        let new = entries::build(state, &register, site.cloned(), row, by).map_err(invalid)?;
        let key = State::key_form(&register, &new.values);
        let existing = known.get(&key);
        if !keys.insert(key) || (existing.is_some() && !may_change) {
            return Err(duplicate(&register, &new));
        }
        if let Some((_, entry)) = existing {
            values::set(state, &register, &mut RegisterEntry::clone(entry), row).map_err(invalid)?;
        }
        planned.push((existing.map(|(id, _)| (*id).clone()), new));
    }
    entries::check_room(state, planned.iter().filter(|(id, _)| id.is_none()).count())?;
    let mut first = None;
    for ((existing, new), row) in planned.into_iter().zip(rows) {
        let id = existing.clone().unwrap_or_else(|| InstanceId::from(context.new_id("entry")));
        match existing {
            Some(_) => entries::save(context, &id, row, by)?,
            None => entries::open(context, &id, RegisterEntry { due: None, ..new }),
        }
        first.get_or_insert(id);
    }
    first.ok_or_else(|| invalid("there are no rows".into()))
}

/// Checks a correction of master data.
pub(super) fn check_key(
    state: &State,
    register: &Register,
    id: &InstanceId,
    entry: &Arc<RegisterEntry>,
    given: &Value,
) -> Result<(), Rejection> {
    let mut changed = RegisterEntry::clone(entry);
    values::set(state, register, &mut changed, given).map_err(|reason| Rejection::new("invalid", reason))?;
    match state.entries_by_key(register, entry.site.as_ref()).get(&State::key_form(register, &changed.values)) {
        Some((other, _)) if *other != id => Err(duplicate(register, &changed)),
        _ => Ok(()),
    }
}

fn duplicate(register: &Register, entry: &RegisterEntry) -> Rejection {
    Rejection::new("conflict", format!("{} already has an entry `{}`; change that one", register.label(), entry.label))
}
