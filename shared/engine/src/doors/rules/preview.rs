//! Who would gain and lose which doors through access rules with a change, from now on. Policies and the grants of flows are not considered.
//!
//! People with the same rules are compared once, and so are doors with the same rules.

use super::view::{Times, View};
use super::widening::unlocked_longer;
use crate::state::State;
use crate::state::pending_change::Change;
use spalla_shared::id::{DeviceId, PersonId, SiteId};
use spalla_shared::resource::{Resource, UnlockSchedule};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Doors that [`Doors`] names.
const DOORS_NAMED_MAX: usize = 20;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Difference {
    pub gains: Doors,
    pub loses: Doors,
    /// The person keeps them, but perhaps at other times.
    pub retimed: Doors,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Doors {
    pub total: usize,
    /// The first ones by id.
    pub named: BTreeSet<DeviceId>,
}

/// Names of rules before and after the change.
type Rules<'a> = [BTreeSet<&'a str>; 2];

/// The people for whom something changes, by id.
pub fn differences(state: &State, change: &Change) -> BTreeMap<PersonId, Arc<Difference>> {
    let views = [View::now(state), View::after(state, change)];
    let names = views.iter().flat_map(|view| view.rules.keys().copied());
    let changed: BTreeSet<&str> = names.filter(|name| !views[0].has_same_rule(&views[1], name)).collect();
    let doors = door_classes(&views);
    let ids: BTreeSet<&str> = state.people.keys().map(|id| &**id).chain(views[1].changed_people.keys().copied()).collect();
    let mut known: BTreeMap<Rules, Arc<Difference>> = BTreeMap::new();
    let mut found = BTreeMap::new();
    for id in ids {
        let rules: Rules = views.each_ref().map(|view| {
            let person = view.person(id).filter(|person| person.is_active());
            person.into_iter().flat_map(|person| view.index.rules_of(person)).map(|name| &**name).collect()
        });
        // Only at the doors of these can anything change for the person.
        let mut causes: BTreeSet<&str> = rules[0].symmetric_difference(&rules[1]).copied().collect();
        causes.extend(rules[0].intersection(&changed).copied());
        if causes.is_empty() {
            continue;
        }
        let difference = known.entry(rules).or_insert_with_key(|rules| {
            let concerned = doors.iter().filter(|((_, of_doors), _)| of_doors.iter().any(|names| !names.is_disjoint(&causes)));
            let mut difference = Difference::default();
            concerned.for_each(|((site, of_doors), doors)| difference.add(times(&views, site, rules, of_doors), doors));
            Arc::new(difference)
        });
        if **difference != Difference::default() {
            found.insert(PersonId::from(id), difference.clone());
        }
    }
    found
}

/// The doors that would be unlocked for everybody at other times than now.
pub fn retimed_unlocks(state: &State, change: &Change) -> Doors {
    let views = [View::now(state), View::after(state, change)];
    let declared = if let Change::Resources(resources) = change { resources.as_slice() } else { &[] };
    let mut unlocks: BTreeMap<&DeviceId, [Option<&UnlockSchedule>; 2]> =
        state.devices.iter().filter_map(|(id, known)| Some((id, [Some(known.device.unlock.as_ref()?); 2]))).collect();
    for device in declared.iter().filter_map(|resource| if let Resource::Device(device) = resource { Some(device) } else { None }) {
        unlocks.entry(&device.id).or_default()[1] = device.unlock.as_ref();
    }
    let longer = unlocked_longer([&views[0], &views[1]], unlocks.iter().map(|(door, unlocks)| (*door, *unlocks)));
    let shorter = unlocked_longer([&views[1], &views[0]], unlocks.iter().map(|(door, [old, new])| (*door, [*new, *old])));
    let doors: BTreeSet<&DeviceId> = longer.into_iter().chain(shorter).collect();
    Doors { total: doors.len(), named: doors.into_iter().take(DOORS_NAMED_MAX).cloned().collect() }
}

/// The rules among `resources` whose last day is over at each of their doors. One line each.
pub fn ended_rules(state: &State, resources: &[Resource]) -> Vec<String> {
    let rules = resources.iter().filter_map(|resource| if let Resource::AccessRule(rule) = resource { Some(rule) } else { None });
    let limited: Vec<_> = rules.filter_map(|rule| Some((rule, rule.valid_until.as_ref()?))).collect();
    if limited.is_empty() {
        return Vec::new();
    }
    let view = View::now(state);
    let has_ended = |rule| {
        let sites: BTreeSet<SiteId> = view.doors(rule).into_iter().map(DeviceId::site).collect();
        !sites.is_empty() && sites.iter().all(|site| view.times(rule, site).is_none())
    };
    let ended = limited.into_iter().filter(|(rule, _)| has_ended(*rule));
    ended.map(|(rule, until)| format!("access-rule {}: it has ended on {until}; check `valid_until`, or delete it", rule.name)).collect()
}

fn door_classes<'a>(views: &[View<'a>; 2]) -> BTreeMap<(SiteId, Rules<'a>), Vec<&'a DeviceId>> {
    let mut rules: BTreeMap<&DeviceId, Rules> = BTreeMap::new();
    for (side, view) in views.iter().enumerate() {
        for (name, rule) in &view.rules {
            view.doors(rule).into_iter().for_each(|door| _ = rules.entry(door).or_default()[side].insert(*name));
        }
    }
    let mut classes: BTreeMap<_, Vec<_>> = BTreeMap::new();
    rules.into_iter().for_each(|(door, rules)| classes.entry((door.site(), rules)).or_default().push(door));
    classes
}

/// The times of the rules that both the person and the doors have, before and after.
fn times<'a>(views: &[View<'a>; 2], site: &SiteId, of_person: &Rules, of_doors: &Rules) -> [Vec<Times<'a>>; 2] {
    [0, 1].map(|side| {
        let names = of_person[side].iter().filter(|name| of_doors[side].contains(**name));
        let mut all: Vec<Times> = names.filter_map(|name| views[side].times(views[side].rules.get(*name)?, site)).collect();
        let denials: Vec<Times> = all.extract_if(.., |times| times.deny).collect();
        all.retain(|allowed| !denials.iter().any(|denied| denied.contain(allowed)));
        if !all.is_empty() {
            all.extend(denials);
        }
        all
    })
}

impl Difference {
    fn add(&mut self, [before, after]: [Vec<Times>; 2], doors: &[&DeviceId]) {
        let has_all =
            |one: &[Times], other: &[Times]| other.iter().all(|times| one.iter().any(|own| own.deny == times.deny && own.contain(times)));
        let list = match (before.is_empty(), after.is_empty()) {
            (true, false) => &mut self.gains,
            (false, true) => &mut self.loses,
            _ if has_all(&before, &after) && has_all(&after, &before) => return,
            _ => &mut self.retimed,
        };
        list.total += doors.len();
        list.named.extend(doors.iter().take(DOORS_NAMED_MAX).copied().cloned());
        while list.named.len() > DOORS_NAMED_MAX {
            list.named.pop_last();
        }
    }
}
