//! What access rules and unlock schedules open after a change that they do not open now.
//!
//! It compares the effect, whatever kind of resource changes: a new rule, a deleted denial, a longer schedule, a new door in an area, a new
//! member. A rule counts even if its groups are empty today, because flows and feeds can fill them. In doubt a change counts as widening.

use super::view::View;
use crate::state::State;
use crate::state::gain::{Gain, GainKind, Named};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::{AccessRule, Device, Person, UnlockSchedule};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The rules after a change. A change of people alone needs no view, whose cost would be paid for each record of a feed.
#[derive(Clone, Copy)]
pub(crate) struct Rules<'a> {
    pub state: &'a State,
    pub after: Option<&'a View<'a>>,
}

impl Rules<'_> {
    /// The names of the rules that admit the person.
    pub fn admitting(&self, person: &Person) -> BTreeSet<Arc<str>> {
        self.of(person, false)
    }

    /// The names of all rules that admit somebody.
    pub fn all_admitting(&self) -> BTreeSet<Arc<str>> {
        let name = |rule: &AccessRule| (!rule.deny).then(|| rule.name.clone());
        match self.after {
            Some(view) => view.rules.values().filter_map(|rule| name(rule)).collect(),
            None => self.state.access_rules.rules.values().filter_map(|rule| name(rule)).collect(),
        }
    }

    /// The rules that admit `person` and not `known`, and those that deny `known` and not `person`. Both sides use the same rules, so that
    /// only what changes about the person counts.
    pub fn gained(&self, known: &Person, person: &Person) -> BTreeSet<Arc<str>> {
        &(&self.of(person, false) - &self.of(known, false)) | &(&self.of(known, true) - &self.of(person, true))
    }

    fn of(&self, person: &Person, deny: bool) -> BTreeSet<Arc<str>> {
        let is_denial = |name: &str| match self.after {
            Some(view) => view.rules.get(name).map(|rule| rule.deny),
            None => self.state.access_rules.rules.get(name).map(|rule| rule.deny),
        };
        let index = self.after.map_or(&self.state.index.rules, |view| &*view.index);
        index.rules_of(person).into_iter().filter(|name| is_denial(name) == Some(deny)).cloned().collect()
    }
}

/// The rules that admit more, and the denials that stop less.
pub(crate) fn of_rules<'a>(before: &View<'a>, after: &View<'a>) -> Vec<Gain> {
    let is_changed = |rule: &AccessRule| !before.has_same_rule(after, &rule.name);
    let mut gains = Vec::new();
    for rule in after.rules.values().copied().filter(|rule| !rule.deny && is_changed(rule)) {
        let kind = if rule.everybody && rule.attributes.is_empty() { GainKind::RuleForAll } else { GainKind::Rule };
        let people = rule.people.iter().cloned().map(Named::Person);
        let named = people.chain(rule.groups.iter().cloned().map(Named::Group)).chain(rule.departments.iter().cloned().map(Named::Plain));
        let named = named.chain(rule.attributes.texts().map(|text| Named::Plain(text.into())));
        gains.extend(Gain::new(kind, Named::Rule(rule.name.clone())).with(named).at(beyond(rule, after, before)));
    }
    for rule in before.rules.values().copied().filter(|rule| rule.deny && is_changed(rule)) {
        gains.extend(Gain::new(GainKind::Denial, Named::Rule(rule.name.clone())).at(beyond(rule, before, after)));
    }
    gains
}

/// The doors that are unlocked at more times. `doors`: each as it is, if it is declared, and as it will be.
pub(crate) fn of_unlocking<'a>(before: &View, after: &View, doors: impl Iterator<Item = (Option<&'a Device>, &'a Device)>) -> Vec<Gain> {
    let unlocks = doors.map(|(known, door)| (&door.id, [known.and_then(|known| known.unlock.as_ref()), door.unlock.as_ref()]));
    let gain = |door: &DeviceId| Gain::new(GainKind::Unlocking, Named::Device(door.clone())).at([door]);
    unlocked_longer([before, after], unlocks).into_iter().filter_map(gain).collect()
}

/// The doors that the second view, with their second schedule, unlocks at a time at which the first does not.
fn unlocked_longer<'a>(
    [before, after]: [&View; 2],
    doors: impl Iterator<Item = (&'a DeviceId, [Option<&'a UnlockSchedule>; 2])>,
) -> Vec<&'a DeviceId> {
    // Many doors share a schedule.
    let mut compared: BTreeMap<(&str, &str, SiteId), bool> = BTreeMap::new();
    let mut found = Vec::new();
    for (door, [old, new]) in doors {
        let Some(new) = new else { continue };
        let old = old.filter(|old| old.first_person_in.is_none() || old.first_person_in == new.first_person_in);
        let is_contained = old.is_some_and(|old| {
            *compared.entry((&*old.schedule, &*new.schedule, door.site())).or_insert_with_key(|(old, new, site)| {
                let (old, new) = (before.unlocked_hours(old, site), after.unlocked_hours(new, site));
                old.zip(new).is_some_and(|((old, old_zone), (new, new_zone))| old_zone == new_zone && old.contain(&new))
            })
        });
        if !is_contained {
            found.push(door);
        }
    }
    found
}

/// The doors at which the rule of `view` applies to more people or at more times than the rule with its name in `other`.
fn beyond<'a>(rule: &'a AccessRule, view: &View<'a>, other: &View<'a>) -> Vec<&'a DeviceId> {
    let namesake = other.rules.get(&*rule.name).copied().filter(|namesake| namesake.deny == rule.deny && has_people_of(namesake, rule));
    let doors_of_namesake = namesake.map(|namesake| other.doors(namesake)).unwrap_or_default();
    // Whether the rule has not ended there, and whether the namesake has all its times.
    let mut sites: BTreeMap<SiteId, (bool, bool)> = BTreeMap::new();
    let mut doors = Vec::new();
    for door in view.doors(rule) {
        let (lasts, is_contained) = *sites.entry(door.site()).or_insert_with_key(|site| {
            let Some(times) = view.times(rule, site) else { return (false, false) };
            (true, namesake.and_then(|namesake| other.times(namesake, site)).is_some_and(|others| others.contain(&times)))
        });
        if lasts && !(is_contained && doors_of_namesake.contains(door)) {
            doors.push(door);
        }
    }
    doors
}

fn has_people_of(rule: &AccessRule, other: &AccessRule) -> bool {
    let has_named =
        other.people.is_subset(&rule.people) && other.groups.is_subset(&rule.groups) && other.departments.is_subset(&rule.departments);
    let selects_them = rule.everybody || (!other.everybody && has_named);
    selects_them && rule.attributes.contains(&other.attributes)
}
