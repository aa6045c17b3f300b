//! The functions of an access review. `access.holders`: whom access rules admit to an area, and how each of them would lose that access.
//! `access.lastUse`: when they were there.

use super::arguments::{Arguments, invalid_argument};
use super::external::open_effect;
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::core::local_time;
use crate::doors::rules;
use crate::state::State;
use crate::state::effect::{Owner, Request};
use spalla_shared::id::{DeviceId, PersonId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{AccessRule, Area, Person};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;

/// People in one result: as many as somebody can review in one form.
const HOLDERS_MAX: usize = 100;
/// More than a quarter of a year. Each call reads all records of the doors in this time.
const LAST_USE_MS: u64 = 100 * 24 * 60 * 60 * 1000;

pub fn list(context: &mut ApplyContext, _owner: Owner, _caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let (name, after, state) = (with.text("area")?, with.text_or_none("after")?, &*context.state);
    let area = find_area(state, &name)?;
    let doors: BTreeSet<&DeviceId> = area.doors.iter().collect();
    let has_not_ended = |rule: &AccessRule, door: &DeviceId| {
        local_time::of_site(state, &door.site()).rules.to_wall(context.time_of_day()) < rule.validity().end
    };
    let (mut admitting, mut shared_groups) = (BTreeSet::new(), BTreeSet::new());
    for rule in state.access_rules.rules.values() {
        if !rule.deny && rules::doors_of(state, rule).any(|door| doors.contains(door) && has_not_ended(rule, door)) {
            admitting.insert(&rule.name);
        }
        // Leaving such a group would change more than the owner of this area decides about.
        if rule.deny || rules::doors_of(state, rule).any(|door| !doors.contains(door)) {
            shared_groups.extend(&rule.groups);
        }
    }
    let after = after.map(PersonId::from);
    let people = state.people.range((after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded)).map(|(_, person)| person);
    let found =
        people.filter(|person| person.is_active()).filter_map(|person| Some((person, holder(state, person, &admitting, &shared_groups)?)));
    let mut found: Vec<_> = found.take(HOLDERS_MAX + 1).collect();
    let has_more = found.len() > HOLDERS_MAX;
    found.truncate(HOLDERS_MAX);
    let next = found.last().filter(|_| has_more).map_or(Value::Null, |(person, _)| Value::String(person.id.to_text()));
    Ok(CallOutcome::Done(Ok(Value::object([
        ("holders", Value::array(found.into_iter().map(|(_, holder)| holder).collect())),
        ("next", next),
        ("ownerRole", area.owner_role.clone().map_or(Value::Null, Value::from)),
    ]))))
}

pub fn last_use(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let (area, people) = (with.text("area")?, with.texts("people")?);
    if people.len() > HOLDERS_MAX {
        return Err(invalid_argument("people", &format!("can have at most {HOLDERS_MAX} ids")));
    }
    let (doors, since) =
        (find_area(context.state, &area)?.doors.clone(), Timestamp(context.now.millis().saturating_sub_unsigned(LAST_USE_MS)));
    Ok(open_effect(
        context,
        owner,
        caller,
        Request::LastUse { area: area.into(), doors, people: people.into_iter().map(PersonId::from).collect(), since },
    ))
}

fn find_area<'a>(state: &'a State, name: &str) -> Result<&'a Area, Problem> {
    state.areas.get(name).ok_or_else(|| Problem::spalla("not-found", 404, format!("there is no area `{name}`")))
}

/// `groups`: those that give only this area. `rules`: the titles of the rules that would admit the person without these groups.
fn holder(state: &State, person: &Person, admitting: &BTreeSet<&Arc<str>>, shared_groups: &BTreeSet<&Arc<str>>) -> Option<Value> {
    let own: Vec<&AccessRule> = rules::rules_of(state, person).filter(|rule| admitting.contains(&rule.name)).collect();
    if own.is_empty() {
        return None;
    }
    let gives_only_area = |group: &Arc<str>| !shared_groups.contains(group) && own.iter().any(|rule| rule.groups.contains(group));
    let (groups, kept): (BTreeSet<Arc<str>>, _) = person.groups().cloned().partition(gives_only_area);
    let without = Person { access_groups: Some(kept), ..person.clone() };
    let remaining = rules::rules_of(state, &without).filter(|rule| admitting.contains(&rule.name));
    let or = |text: &Arc<str>, id: &Arc<str>| Value::String(if text.is_empty() { id.clone() } else { text.clone() });
    Some(Value::object([
        ("person", Value::String(person.id.to_text())),
        ("name", or(&person.name, person.id.as_text())),
        ("groups", Value::array(groups.into_iter().map(Value::String).collect())),
        ("rules", Value::array(remaining.map(|rule| or(&rule.title, &rule.name)).collect())),
    ]))
}
