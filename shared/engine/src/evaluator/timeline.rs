//! When a person can pass a door, within a window of time.
//!
//! ```text
//! right = (allowing rules, each without the objections of policies) without denying rules, until the last day of the person
//! entry = right, while the person has a valid badge that the door can read, and a PIN where the door demands one
//! ```
//! [`Door`] and [`Holder`] have all that this depends on, so equal ones are evaluated once.

use super::periods::{Table, Times};
use super::policy_periods::{Objections, Traits, tells_doors_apart};
use super::readers;
use crate::core::local_time;
use crate::core::schedules::Hours;
use crate::doors::door_control::unlocking::{self, Obstacle};
use crate::doors::rules::{self, policies};
use crate::people::badges::lookup;
use crate::people::last_day;
use crate::state::State;
use spalla_shared::card_format::CardFormats;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{AccessRule, BadgeKind, BadgeState, DemandTimes, Device, Person, UnlockSchedule};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::WallTime;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

/// What the timelines of several states share, so that their numbers can be compared.
pub(super) struct Numbers {
    pub table: Table,
    rule_names: Vec<Arc<str>>,
    rules: BTreeMap<Arc<str>, usize>,
    /// The different ones of all doors so far. A [`Holder`] knows only these, so doors are described first.
    formats: Vec<CardFormats>,
}

/// What has been worked out for one state. It stays valid while only people and their badges change.
#[derive(Default)]
pub(super) struct Timeline {
    /// By name, building, and whether it holds on holidays as a denial does.
    schedules: BTreeMap<(Arc<str>, SiteId, bool), Times>,
    objections: Objections,
    /// When any policy objects: by door, and then by the number of the rule and what policies can tell about the person.
    objected: BTreeMap<DeviceId, BTreeMap<(usize, Traits), Times>>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Door {
    site: SiteId,
    /// At the number of each of its rules: when that applies, and whether it denies.
    rules: Vec<Option<(Times, bool)>>,
    pub policies: Vec<Arc<str>>,
    /// Only if a policy can tell it from other doors.
    id: Option<DeviceId>,
    pub has_reader: bool,
    /// The numbers of the card formats of its readers. Empty: it reads every card.
    formats: BTreeSet<usize>,
    pub pin: Times,
    pub two_people: Times,
    /// For everybody, by a schedule.
    pub unlocked: Times,
    pub first_person_in: Option<Arc<str>>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Holder {
    rules: Vec<usize>,
    employed: Times,
    traits: Traits,
    /// A card or a number plate that works at all doors.
    pub card: Times,
    pub limited_cards: Vec<LimitedCard>,
    pin: Times,
    pub pin_alone: Times,
}

/// A card that works only at some doors.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LimitedCard {
    times: Times,
    /// Of a spare card. Empty: all.
    sites: Vec<SiteId>,
    /// The numbers of the card formats that cannot read it.
    unfit_formats: BTreeSet<usize>,
}

impl Door {
    fn rule(&self, number: usize) -> Option<(Times, bool)> {
        *self.rules.get(number)?
    }
}

impl LimitedCard {
    fn works_at(&self, door: &Door) -> bool {
        let is_read = door.formats.is_empty() || !door.formats.is_subset(&self.unfit_formats);
        is_read && (self.sites.is_empty() || self.sites.contains(&door.site))
    }
}

/// `None` also if an interlock or a policy keeps the schedule from unlocking the door.
pub(super) fn unlock_schedule<'a>(state: &'a State, id: &DeviceId) -> Option<&'a UnlockSchedule> {
    let unlock = state.device(id)?.unlock.as_ref()?;
    let is_guarded = matches!(unlocking::obstacle(state, id), Some(Obstacle::Interlock | Obstacle::Policy | Obstacle::TwoPeople));
    (!is_guarded).then_some(unlock)
}

impl Numbers {
    pub fn new(window: Range<Timestamp>) -> Self {
        Self { table: Table::new(window), rule_names: Vec::new(), rules: BTreeMap::new(), formats: Vec::new() }
    }

    fn of_format(&mut self, format: &CardFormats) -> usize {
        if let Some(number) = self.formats.iter().position(|known| known == format) {
            return number;
        }
        self.formats.push(format.clone());
        self.formats.len() - 1
    }

    fn of_rule(&mut self, name: &Arc<str>) -> usize {
        if let Some(number) = self.rules.get(name) {
            return *number;
        }
        self.rules.insert(name.clone(), self.rule_names.len());
        self.rule_names.push(name.clone());
        self.rule_names.len() - 1
    }

    /// `is_blocked` gets the id of a badge. `None`, and whoever has left, has no rule.
    pub fn holder(&mut self, state: &State, person: Option<&Person>, is_blocked: impl Fn(&str) -> bool) -> Holder {
        let mut holder = self.without_badges(state, person);
        if let Some(person) = person.filter(|person| person.is_active()) {
            self.add_badges(&mut holder, state, person, is_blocked);
        }
        holder
    }

    /// The same person in a state that has the same people and badges.
    pub fn holder_with_badges_of(&mut self, state: &State, person: Option<&Person>, known: &Holder) -> Holder {
        let Holder { rules, employed, traits, .. } = self.without_badges(state, person);
        Holder { rules, employed, traits, limited_cards: known.limited_cards.clone(), ..*known }
    }

    fn without_badges(&mut self, state: &State, person: Option<&Person>) -> Holder {
        let never = Times::NEVER;
        let mut holder = Holder {
            rules: Vec::new(),
            employed: never,
            traits: Traits::default(),
            card: never,
            limited_cards: Vec::new(),
            pin: never,
            pin_alone: never,
        };
        let Some(person) = person.filter(|person| person.is_active()) else { return holder };
        let start = self.table.window.start;
        holder.rules = state.index.rules.rules_of(person).into_iter().map(|name| self.of_rule(name)).collect();
        holder.employed = last_day::end(state, person).map_or(Times::ALWAYS, |end| self.table.during(start..end));
        holder.traits = Traits::of(state, person);
        holder
    }

    fn add_badges(&mut self, holder: &mut Holder, state: &State, person: &Person, is_blocked: impl Fn(&str) -> bool) {
        let (never, start) = (Times::NEVER, self.table.window.start);
        let badges = lookup::of_person(state, &person.id);
        // A spare card replaces the own ones everywhere, also if it is blocked or suspended itself.
        let lent_until = badges.iter().filter(|(_, badge)| badge.is_lent(start)).map(|(_, badge)| badge.ends_at()).max();
        let replaced = lent_until.map_or(never, |end| self.table.during(start..end));
        for (id, badge) in badges {
            if badge.state_at(start) != BadgeState::Active || is_blocked(&id) {
                continue;
            }
            let valid = self.table.during(start..badge.ends_at());
            if badge.kind() == BadgeKind::Pin {
                holder.pin = valid;
                holder.pin_alone = if badge.alone { valid } else { never };
                continue;
            }
            let is_own_card = badge.kind() == BadgeKind::Card && !badge.spare;
            let times = if is_own_card { self.table.without(valid, replaced) } else { valid };
            let unfit = self.formats.iter().enumerate().filter(|(_, format)| readers::rules_out(format, &badge));
            let unfit_formats: BTreeSet<usize> = unfit.map(|(number, _)| number).collect();
            if badge.sites.is_empty() && unfit_formats.is_empty() {
                holder.card = self.table.either(holder.card, times);
            } else {
                holder.limited_cards.push(LimitedCard { times, sites: badge.sites, unfit_formats });
            }
        }
    }

    /// The part of a right that the holder can use.
    pub fn entry(&mut self, right: Times, holder: &Holder, door: &Door) -> Times {
        if right == Times::NEVER {
            return right;
        }
        let table = &mut self.table;
        let limited = holder.limited_cards.iter().filter(|card| card.works_at(door));
        let card = limited.fold(holder.card, |all, card| table.either(all, card.times));
        let alone = table.either(card, holder.pin_alone);
        let alone = table.without(alone, door.pin);
        let with_pin = table.both(card, holder.pin);
        let usable = table.either(alone, with_pin);
        table.both(right, usable)
    }

    /// When a rule denies the door to the holder.
    pub fn denial(&mut self, holder: &Holder, door: &Door) -> Times {
        let denials = holder.rules.iter().filter_map(|number| door.rule(*number)).filter(|(_, is_denial)| *is_denial);
        denials.fold(Times::NEVER, |all, (times, _)| self.table.either(all, times))
    }

    /// The names of the holder's rules that allow the door at some of these times.
    pub fn allowing_rules(&mut self, holder: &Holder, door: &Door, times: Times) -> Vec<Arc<str>> {
        let mut names = Vec::new();
        for number in &holder.rules {
            if let Some((own, false)) = door.rule(*number)
                && self.table.both(own, times) != Times::NEVER
            {
                names.push(self.rule_names[*number].clone());
            }
        }
        names
    }
}

impl Timeline {
    /// `rules`: those that cover the door. `openers`: the devices that open it.
    pub fn door(&mut self, numbers: &mut Numbers, state: &State, id: &DeviceId, rules: &[&AccessRule], openers: &[&Device]) -> Door {
        let site = id.site();
        let device = state.device(id);
        let enforced: Vec<_> = policies::at_door(state, PolicyMode::Enforce, id).collect();
        let entries = readers::entries(state, id, openers);
        let unlock = unlock_schedule(state, id);
        let unlocked = unlock.map_or(Times::NEVER, |unlock| self.schedule(&mut numbers.table, state, &unlock.schedule, &site, false));
        let is_pin_required = !entries.is_empty() && entries.iter().all(|reader| reader.requires_pin);
        let [pin, two_people] = device.map_or([None; 2], |device| device.demands.each()).map(|demand| match demand {
            None => Times::NEVER,
            Some(DemandTimes { schedule: None }) => Times::ALWAYS,
            Some(DemandTimes { schedule: Some(name) }) => self.schedule(&mut numbers.table, state, name, &site, true),
        });
        let mut door = Door {
            site: site.clone(),
            rules: Vec::new(),
            policies: enforced.iter().map(|policy| policy.name.clone()).collect(),
            id: enforced.iter().any(|policy| tells_doors_apart(policy)).then(|| id.clone()),
            has_reader: !entries.is_empty(),
            formats: readers::formats(state, &entries).into_iter().map(|format| numbers.of_format(format)).collect(),
            pin: if is_pin_required { Times::ALWAYS } else { pin },
            two_people,
            unlocked,
            first_person_in: unlock.and_then(|unlock| unlock.first_person_in.clone()),
        };
        for rule in rules {
            let times = self.rule(&mut numbers.table, state, rule, &site);
            let number = numbers.of_rule(&rule.name);
            door.rules.resize(door.rules.len().max(number + 1), None);
            door.rules[number] = Some((times, rule.deny));
        }
        door
    }

    /// When `rules::decide` allows it. `person` and `id` are examples of the holder and of the door.
    pub fn right(
        &mut self,
        numbers: &mut Numbers,
        state: &State,
        (holder, person): (&Holder, &str),
        (door, id): (&Door, &DeviceId),
    ) -> Times {
        let (mut allowed, denied) = (Times::NEVER, numbers.denial(holder, door));
        for number in &holder.rules {
            let Some((times, false)) = door.rule(*number) else { continue };
            let objected = self.objected(numbers, state, *number, (holder, person), (door, id));
            let times = numbers.table.without(times, objected);
            allowed = numbers.table.either(allowed, times);
        }
        let allowed = numbers.table.without(allowed, denied);
        numbers.table.both(allowed, holder.employed)
    }

    /// When a policy of the door objects to what the rule with this number allows.
    fn objected(
        &mut self,
        numbers: &mut Numbers,
        state: &State,
        rule: usize,
        (holder, person): (&Holder, &str),
        (door, id): (&Door, &DeviceId),
    ) -> Times {
        if door.policies.is_empty() {
            return Times::NEVER;
        }
        let (known, key) = (self.objected.entry(id.clone()).or_default(), (rule, holder.traits.clone()));
        if let Some(times) = known.get(&key) {
            return *times;
        }
        let Some((rule, person)) = state.access_rule(&numbers.rule_names[rule]).zip(state.people.get(person)) else { return Times::NEVER };
        let mut times = Times::NEVER;
        for policy in door.policies.iter().filter_map(|name| state.policies.get(name)) {
            let own = self.objections.times(&mut numbers.table, state, policy, (rule, person, id));
            times = numbers.table.either(times, own);
        }
        known.insert(key, times);
        times
    }

    fn rule(&mut self, table: &mut Table, state: &State, rule: &AccessRule, site: &SiteId) -> Times {
        let scheduled = rule.schedule.as_ref().map_or(Times::ALWAYS, |name| self.schedule(table, state, name, site, rule.deny));
        if rule.valid_from.is_none() && rule.valid_until.is_none() {
            return scheduled;
        }
        let zone = local_time::of_site(state, site).rules;
        let instant = |wall: WallTime| if [i64::MIN, i64::MAX].contains(&wall.0) { Timestamp(wall.0) } else { zone.first_instant(wall) };
        let validity = rule.validity();
        let valid = table.during(instant(validity.start)..instant(validity.end));
        table.both(scheduled, valid)
    }

    fn schedule(&mut self, table: &mut Table, state: &State, name: &Arc<str>, site: &SiteId, is_restriction: bool) -> Times {
        *self.schedules.entry((name.clone(), site.clone(), is_restriction)).or_insert_with(|| {
            let hours = Hours::find(state, name, site);
            let until_next = |wall| hours?.until_next_boundary_ms(wall);
            let is_on = |_, wall| rules::is_scheduled(state, name, site, is_restriction, wall);
            table.sample(&local_time::of_site(state, site).rules, until_next, is_on)
        })
    }
}
