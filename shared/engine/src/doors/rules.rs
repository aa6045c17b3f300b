//! Access rules: whether a person may pass a door at a time. The same in the mesh group and in the group of the door's building.
//!
//! ```text
//! person -> their rules -> those for the door -> one denies now?                  Denied
//!                                             -> one allows now, within policies? Allowed
//! ```
//! A decision reads only the rules of the person. It knows nothing of badges, blocks, door modes and the grants of flows.

pub mod ended;
pub mod equipment;
pub mod members;
pub mod policies;
pub mod unmatched;
pub mod unserved;
pub(crate) mod view;
pub(crate) mod widening;

use crate::core::local_time;
use crate::core::schedules::Hours;
use crate::state::State;
use crate::state::access_rules::RuleIndex;
use spalla_shared::id::{DeviceId, PersonId, SiteId};
use spalla_shared::resource::{AccessRule, Person};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::WallTime;
use std::sync::Arc;

/// Of several rules, it names the first by name. After all but `Allowed` and `Denied`, the grants of flows still count.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    Allowed {
        rule: Arc<str>,
    },
    /// It wins over all other rules, and over grants.
    Denied {
        rule: Arc<str>,
    },
    /// The rule allows it at other times: the time is outside its schedule or its validity.
    OutsideSchedule {
        rule: Arc<str>,
    },
    /// The rule allows it, but an enforced policy does not, for example because a certificate has expired.
    UnmetPolicy {
        rule: Arc<str>,
        policy: Arc<str>,
    },
    /// Also for somebody who is not declared, or has left.
    NoRule,
}

impl Decision {
    pub fn rule(&self) -> Option<&Arc<str>> {
        match self {
            Self::Allowed { rule } | Self::Denied { rule } | Self::OutsideSchedule { rule } | Self::UnmetPolicy { rule, .. } => Some(rule),
            Self::NoRule => None,
        }
    }
}

/// After `Allowed` and `UnmetPolicy` at a door, [`policies::record`] writes the objections of policies to the audit trail.
pub fn decide(state: &State, person: &str, door: &DeviceId, at: Timestamp) -> Decision {
    let Some(person) = state.people.get(person).filter(|person| person.is_active()) else { return Decision::NoRule };
    decide_among(state, rules_of(state, person).filter(|rule| covers(state, rule, door)).collect(), person, door, at)
}

/// As [`decide`], for each declared person, by id. It finds the rules of the door only once.
pub fn decide_for_all<'a>(state: &'a State, door: &DeviceId, at: Timestamp) -> Vec<(&'a PersonId, Decision)> {
    let (all, mut of_door) = (&state.access_rules.rules, RuleIndex::default());
    for rule in all.values().map(|rule| &**rule).filter(|rule| covers(state, rule, door)) {
        of_door.replace_rule(None, Some(rule), std::iter::empty());
    }
    let mut decisions = Vec::with_capacity(state.people.len());
    for (id, person) in state.people.iter() {
        let rules: Vec<&AccessRule> = of_door.rules_of(person).into_iter().filter_map(|name| all.get(name)).map(|rule| &**rule).collect();
        let has_rule = person.is_active() && !rules.is_empty();
        decisions.push((id, if has_rule { decide_among(state, rules, person, door, at) } else { Decision::NoRule }));
    }
    decisions
}

/// `rules`: those of the person for the door, by name.
fn decide_among(state: &State, rules: Vec<&AccessRule>, person: &Person, door: &DeviceId, at: Timestamp) -> Decision {
    let site = door.site();
    let wall = local_time::of_site(state, &site).rules.to_wall(at);
    let applies = |rule: &AccessRule| is_in_force(state, rule, &site, wall);
    if let Some(rule) = rules.iter().find(|rule| rule.deny && applies(rule)) {
        return Decision::Denied { rule: rule.name.clone() };
    }
    let (mut unmet, mut outside) = (None, None);
    for rule in rules.into_iter().filter(|rule| !rule.deny) {
        if !applies(rule) {
            outside.get_or_insert_with(|| Decision::OutsideSchedule { rule: rule.name.clone() });
        } else if let Some(policy) = policies::first_unmet(state, rule, person, door, at) {
            unmet.get_or_insert_with(|| Decision::UnmetPolicy { rule: rule.name.clone(), policy });
        } else {
            return Decision::Allowed { rule: rule.name.clone() };
        }
    }
    unmet.or(outside).unwrap_or(Decision::NoRule)
}

/// The name of a rule that denies the door to the person, whether they are active or not.
pub(crate) fn find_denial(state: &State, person: &Person, door: &DeviceId, at: Timestamp) -> Option<Arc<str>> {
    let site = door.site();
    let wall = local_time::of_site(state, &site).rules.to_wall(at);
    let denies = |rule: &&AccessRule| rule.deny && covers(state, rule, door) && is_in_force(state, rule, &site, wall);
    rules_of(state, person).find(denies).map(|rule| rule.name.clone())
}

fn is_in_force(state: &State, rule: &AccessRule, site: &SiteId, wall: WallTime) -> bool {
    rule.validity().contains(&wall) && rule.schedule.as_ref().is_none_or(|name| is_scheduled(state, name, site, rule.deny, wall))
}

/// A restriction does not pause on holidays, nor while its schedule has not reached this building.
pub(crate) fn is_scheduled(state: &State, schedule: &str, site: &SiteId, is_restriction: bool, wall: WallTime) -> bool {
    match Hours::find(state, schedule, site) {
        Some(hours) => Hours { keeps_weekday: is_restriction, ..hours }.include(wall),
        None => is_restriction,
    }
}

/// `false` for somebody who has left.
pub fn is_member(state: &State, group: &str, person: &str) -> bool {
    state.people.get(person).is_some_and(|person| person.is_active() && person.is_in_group(group))
}

/// The rules that apply to the person, at any door and time, by name.
pub fn rules_of<'a>(state: &'a State, person: &Person) -> impl Iterator<Item = &'a AccessRule> + use<'a> {
    let names: Vec<&'a Arc<str>> = state.index.rules.rules_of(person).into_iter().collect();
    names.into_iter().filter_map(move |name| state.access_rules.rules.get(name).map(AsRef::as_ref))
}

/// Whether a declared rule names the door, or an area that has it.
pub fn covers(state: &State, rule: &AccessRule, door: &DeviceId) -> bool {
    state.index.rules.covers(rule, door)
}

/// The doors of the rule and of its areas. A door can occur several times.
pub fn doors_of<'a>(state: &'a State, rule: &'a AccessRule) -> impl Iterator<Item = &'a DeviceId> {
    rule.doors.iter().chain(rule.areas.iter().filter_map(|area| state.areas.get(area)).flat_map(|area| &area.doors))
}

#[cfg(test)]
mod control_tests;
#[cfg(test)]
mod model_tests;
#[cfg(test)]
mod tests;
