//! Access rules with the schedules, calendars and groups that they name, and their index. `doors::rules` decides with them.

use crate::state::shared_map::SharedMap;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{AreaName, DeviceId, PersonId};
use spalla_shared::resource::{AccessGroup, AccessRule, Area, AttributeFilter, HolidayCalendar, Person, Schedule};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Each by name.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AccessRules {
    pub rules: SharedMap<Arc<str>, Arc<AccessRule>>,
    pub schedules: BTreeMap<Arc<str>, Arc<Schedule>>,
    pub calendars: BTreeMap<Arc<str>, Arc<HolidayCalendar>>,
    pub groups: BTreeMap<Arc<str>, AccessGroup>,
}

/// People who join and leave an access group, by id.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MembersChange {
    pub group: Arc<str>,
    pub add: BTreeSet<PersonId>,
    pub remove: BTreeSet<PersonId>,
}

/// Finds the rules of a person and the areas of a door. Empty while there is no rule.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RuleIndex {
    rules: SharedMap<Who, BTreeSet<Arc<str>>>,
    /// By the name of their rule.
    filters: SharedMap<Arc<str>, AttributeFilter>,
    areas: SharedMap<DeviceId, BTreeSet<AreaName>>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Who {
    Everybody,
    Person(PersonId),
    Group(Arc<str>),
    /// In lower case.
    Department(String),
}

impl AccessRules {
    pub fn is_empty(&self) -> bool {
        self.rules.is_empty() && self.schedules.is_empty() && self.calendars.is_empty() && self.groups.is_empty()
    }
}

impl MembersChange {
    /// The person after the change.
    pub fn applied_to(&self, person: &Person) -> Person {
        let mut changed = person.clone();
        if self.add.contains(&person.id) {
            changed.access_groups.get_or_insert_default().insert(self.group.clone());
        } else if let Some(groups) = changed.access_groups.as_mut().filter(|_| self.remove.contains(&person.id)) {
            groups.remove(&self.group);
        }
        changed
    }

    pub fn people(&self) -> impl Iterator<Item = &PersonId> {
        self.add.iter().chain(&self.remove)
    }
}

impl RuleIndex {
    pub fn of<'a>(rules: impl Iterator<Item = &'a AccessRule>, areas: impl Iterator<Item = &'a Area>) -> Self {
        let mut index = Self::default();
        rules.for_each(|rule| index.add_rule(rule));
        areas.for_each(|area| index.replace_area(None, Some(area)));
        index
    }

    /// The names of the rules that apply to the person, at any door.
    pub fn rules_of(&self, person: &Person) -> BTreeSet<&Arc<str>> {
        let department = person.department().map(|name| Who::Department(name.to_ascii_lowercase()));
        let keys = [Who::Everybody, Who::Person(person.id.clone())].into_iter().chain(department);
        let named = keys.chain(person.groups().cloned().map(Who::Group)).filter_map(|who| self.rules.get(&who)).flatten();
        named.filter(|name| self.filters.get(*name).is_none_or(|filter| filter.selects(person))).collect()
    }

    pub fn rules_naming(&self, person: &PersonId) -> Vec<Arc<str>> {
        self.rules.get(&Who::Person(person.clone())).into_iter().flatten().cloned().collect()
    }

    pub fn areas_of(&self, door: &DeviceId) -> impl Iterator<Item = &AreaName> + use<'_> {
        self.areas.get(door).into_iter().flatten()
    }

    /// Whether the rule names the door, or an area that has it.
    pub fn covers(&self, rule: &AccessRule, door: &DeviceId) -> bool {
        rule.doors.contains(door) || self.areas_of(door).any(|area| rule.areas.contains(area))
    }

    /// `areas`: all that are declared.
    pub(crate) fn replace_rule<'a>(&mut self, old: Option<&AccessRule>, new: Option<&AccessRule>, areas: impl Iterator<Item = &'a Area>) {
        let was_empty = self.rules.is_empty();
        if let Some(old) = old {
            keys(old).for_each(|who| remove(&mut self.rules, &who, &old.name));
            self.filters.remove(&old.name);
        }
        new.into_iter().for_each(|new| self.add_rule(new));
        if self.rules.is_empty() {
            self.areas.clear();
        } else if was_empty {
            areas.for_each(|area| self.replace_area(None, Some(area)));
        }
    }

    pub(crate) fn replace_area(&mut self, old: Option<&Area>, new: Option<&Area>) {
        if let Some(old) = old {
            old.doors.iter().for_each(|door| remove(&mut self.areas, door, &old.name));
        }
        if let Some(new) = new.filter(|_| !self.rules.is_empty()) {
            new.doors.iter().for_each(|door| _ = self.areas.get_or_insert_with(door.clone(), BTreeSet::new).insert(new.name.clone()));
        }
    }

    fn add_rule(&mut self, rule: &AccessRule) {
        keys(rule).for_each(|who| _ = self.rules.get_or_insert_with(who, BTreeSet::new).insert(rule.name.clone()));
        if !rule.attributes.is_empty() {
            self.filters.insert(rule.name.clone(), rule.attributes.clone());
        }
    }
}

fn keys(rule: &AccessRule) -> impl Iterator<Item = Who> {
    let departments = rule.departments.iter().map(|name| Who::Department(name.to_ascii_lowercase()));
    let named = rule.people.iter().cloned().map(Who::Person).chain(rule.groups.iter().cloned().map(Who::Group));
    rule.everybody.then_some(Who::Everybody).into_iter().chain(named).chain(departments)
}

fn remove<K: Clone + Ord, N: Clone + Ord>(all: &mut SharedMap<K, BTreeSet<N>>, key: &K, name: &N) {
    if let Some(names) = all.get_mut(key) {
        names.remove(name);
        if names.is_empty() {
            all.remove(key);
        }
    }
}

impl crate::state::State {
    /// Declares the rule `name`, or with `None` removes it. Returns whether anything changed.
    pub(crate) fn set_access_rule(&mut self, name: &Arc<str>, rule: Option<AccessRule>) -> bool {
        let rules = &mut self.access_rules.rules;
        let old = rules.get(name).map(AsRef::as_ref);
        if old == rule.as_ref() {
            return false;
        }
        self.index.rules.replace_rule(old, rule.as_ref(), self.areas.values());
        match rule {
            Some(rule) => rules.insert(name.clone(), Arc::new(rule)),
            None => rules.remove(name),
        };
        true
    }
}
