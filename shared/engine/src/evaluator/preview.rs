//! Who would lose and gain which doors with a change, and when, within a year.
//!
//! It leaves out what ends by itself or by hand: blocks, door modes and the passes of flows. Whoever has no badge before and after the change
//! counts as having a card, and so does a door without a reader as having one: their rights are set up before their equipment.

use super::periods::{Periods, Times};
use super::timeline::{Door, Holder, Numbers, Timeline};
use crate::core::context::ApplyContext;
use crate::core::findings::Findings;
use crate::declare::deletion;
use crate::declare::kinds::deployable;
use crate::doors::rules::{self, members};
use crate::people::guesses;
use crate::state::State;
use crate::state::pending_change::Change;
use spalla_shared::id::{Actor, DeviceId, PersonId, SiteId};
use spalla_shared::resource::{AccessRule, Device, Resource, ResourceKind};
use spalla_shared::time::Timestamp;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

/// Each holiday of the year occurs in it.
const WINDOW_MS: u64 = 366 * 24 * 60 * 60 * 1_000;
/// Doors that [`Doors`] names.
const DOORS_NAMED_MAX: usize = 20;
/// People whom an [`Effect`] names.
const PEOPLE_NAMED_MAX: usize = 4;
const EFFECTS_MAX: usize = 20;

#[derive(Debug, Default)]
pub struct Preview {
    pub window: Range<Timestamp>,
    /// The people for whom something changes.
    pub people: BTreeMap<PersonId, Arc<Difference>>,
    /// In the order of their kinds, and then those of the most people first.
    pub effects: Vec<Effect>,
    pub effects_left_out: usize,
    /// The doors that would be unlocked for everybody at other times.
    pub unlocked: Doors,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Difference {
    pub gains: Doors,
    pub loses: Doors,
    /// The person keeps them, but at other times.
    pub retimed: Doors,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Doors {
    pub total: usize,
    pub named: BTreeSet<DeviceId>,
}

/// What changes at the same times in one building. Each of the people is affected at each of the doors.
#[derive(Debug)]
pub struct Effect {
    pub kind: EffectKind,
    pub site: SiteId,
    pub when: Periods,
    pub doors: Doors,
    pub people_total: usize,
    pub people: Vec<PersonId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EffectKind {
    /// Somebody can enter now, and no one could after the change.
    Closed,
    Unlocked,
    PinDropped,
    TwoPeopleDropped,
    Lost,
    Locked,
    PinDemanded,
    TwoPeopleDemanded,
    Gained,
}

/// Doors or people that are alike before the change and after it.
struct Class<Sides, Id> {
    sides: [Sides; 2],
    ids: Vec<Id>,
}

struct Comparison<'a> {
    states: [&'a State; 2],
    numbers: Numbers,
    timelines: [Timeline; 2],
    effects: BTreeMap<EffectKey, DoorsByHolder>,
}

type EffectKey = (EffectKind, Times, SiteId);

/// The positions of classes of doors, ascending, by that of a class of people. `None`: it is about the doors themselves.
type DoorsByHolder = BTreeMap<Option<usize>, Vec<usize>>;

/// Whether a declaration of it can change who enters.
pub fn bears_on_access(resource: &Resource) -> bool {
    use ResourceKind as Kind;
    let of_people = [Kind::Person, Kind::Badge, Kind::Role];
    let of_places = [Kind::Device, Kind::Area, Kind::Site];
    let of_rules = [Kind::AccessRule, Kind::Policy, Kind::Schedule, Kind::HolidayCalendar];
    resource.kind().is_some_and(|kind| of_people.contains(&kind) || of_places.contains(&kind) || of_rules.contains(&kind))
}

/// `change` must have been validated. It counts as approved.
pub fn of_change(state: &State, change: &Change, by: &Actor, now: Timestamp) -> Preview {
    within(state, change, by, now..now.plus(WINDOW_MS))
}

pub(crate) fn within(state: &State, change: &Change, by: &Actor, window: Range<Timestamp>) -> Preview {
    let mut after = state.clone();
    let mut context = ApplyContext::new(&mut after, state.applied + 1, state.clock);
    context.findings = Findings::guessed(guesses::guess);
    match change {
        Change::Resources(resources) => {
            for resource in resources.iter().filter(|resource| bears_on_access(resource)) {
                deployable(resource).declare(&mut context, by);
            }
        }
        Change::Deletion(resource) => deletion::delete(&mut context, resource, by),
        Change::Members(change) => drop(members::change(&mut context, change, by)),
        Change::Flow { .. } | Change::Token(_) | Change::Person(_) => {}
    }
    compare([state, &after], window)
}

fn compare(states: [&State; 2], window: Range<Timestamp>) -> Preview {
    let mut comparison =
        Comparison { states, numbers: Numbers::new(window.clone()), timelines: Default::default(), effects: BTreeMap::new() };
    let doors = comparison.door_classes();
    let holders = comparison.holder_classes();
    // What a policy decides is no part of a class.
    let [before, after] = states;
    let has_same_policies = before.policies == after.policies && before.roles == after.roles && before.sites == after.sites;
    let has_same_rules = before.access_rules.rules == after.access_rules.rules && before.areas == after.areas;
    // For each class of people: the classes of doors that they gain, lose, and keep at other times.
    let mut lists: Vec<[Vec<usize>; 3]> = vec![Default::default(); holders.len()];
    for (door_index, door) in doors.iter().enumerate() {
        let [old, new] = &door.sides;
        let is_same_door = old == new && (old.policies.is_empty() || (has_same_policies && has_same_rules));
        let mut lost = Times::NEVER;
        for (holder_index, holder) in holders.iter().enumerate() {
            if is_same_door && holder.sides[0] == holder.sides[1] {
                continue;
            }
            let [old, new] = [0, 1].map(|side| comparison.entry(side, holder, door));
            if old != new {
                let list = if old == Times::NEVER {
                    0
                } else if new == Times::NEVER {
                    1
                } else {
                    2
                };
                lists[holder_index][list].push(door_index);
                let own_loss = comparison.note([EffectKind::Lost, EffectKind::Gained], [old, new], (door, door_index), Some(holder_index));
                lost = comparison.numbers.table.either(lost, own_loss);
            }
        }
        comparison.note_door(lost, &holders, (door, door_index));
    }
    let mut people = BTreeMap::new();
    for (holder, [gains, loses, retimed]) in holders.iter().zip(&lists).filter(|(_, lists)| lists.iter().any(|list| !list.is_empty())) {
        let difference = Arc::new(Difference { gains: named(&doors, gains), loses: named(&doors, loses), retimed: named(&doors, retimed) });
        people.extend(holder.ids.iter().map(|id| (PersonId::clone(id), difference.clone())));
    }
    let unlocking = |door: &Door| (door.unlocked, door.first_person_in.clone());
    let unlocked: Vec<usize> = (0..doors.len()).filter(|at| unlocking(&doors[*at].sides[0]) != unlocking(&doors[*at].sides[1])).collect();
    let (effects, effects_left_out) = comparison.into_effects(&doors, &holders);
    Preview { window, people, effects, effects_left_out, unlocked: named(&doors, &unlocked) }
}

impl<'a> Comparison<'a> {
    fn door_classes(&mut self) -> Vec<Class<Door, &'a DeviceId>> {
        // The rules and the readers of each door, on each side.
        type Parts<'a> = (Vec<&'a AccessRule>, Vec<&'a Device>);
        let mut parts: BTreeMap<&'a DeviceId, [Parts<'a>; 2]> = BTreeMap::new();
        for (side, state) in self.states.into_iter().enumerate() {
            for rule in state.all_access_rules() {
                rules::doors_of(state, rule).for_each(|door| parts.entry(door).or_default()[side].0.push(rule));
            }
            for device in state.all_devices() {
                if let Some(door) = &device.opens {
                    parts.entry(door).or_default()[side].1.push(device);
                }
                if device.unlock.is_some() || !device.demands.is_empty() {
                    parts.entry(&device.id).or_default();
                }
            }
        }
        let mut classes: BTreeMap<(SiteId, [Door; 2]), Vec<&'a DeviceId>> = BTreeMap::new();
        for (id, parts) in parts {
            let sides =
                [0, 1].map(|side| self.timelines[side].door(&mut self.numbers, self.states[side], id, &parts[side].0, &parts[side].1));
            classes.entry((id.site(), sides)).or_default().push(id);
        }
        classes.into_iter().map(|((_, sides), ids)| Class { sides, ids }).collect()
    }

    fn holder_classes(&mut self) -> Vec<Class<Holder, &'a PersonId>> {
        let [before, after] = self.states;
        let mut classes: BTreeMap<[Holder; 2], Vec<&'a PersonId>> = BTreeMap::new();
        if before.access_rules.rules.is_empty() && after.access_rules.rules.is_empty() {
            return Vec::new();
        }
        let has_same_badges = before.people == after.people && before.badges == after.badges;
        for id in before.people.keys().chain(after.people.keys().filter(|id| !before.people.contains_key(*id))) {
            let old = self.numbers.holder(before, before.people.get(id), |_| false);
            let new = if has_same_badges {
                self.numbers.holder_with_badges_of(after, after.people.get(id), &old)
            } else {
                self.numbers.holder(after, after.people.get(id), |_| false)
            };
            let mut sides = [old, new];
            if sides.iter().all(|holder| holder.card == Times::NEVER && holder.limited_cards.is_empty() && holder.pin_alone == Times::NEVER)
            {
                sides.iter_mut().for_each(|holder| holder.card = Times::ALWAYS);
            }
            classes.entry(sides).or_default().push(id);
        }
        classes.into_iter().map(|(sides, ids)| Class { sides, ids }).collect()
    }

    fn entry(&mut self, side: usize, holder: &Class<Holder, &PersonId>, door: &Class<Door, &DeviceId>) -> Times {
        if !door.sides[side].has_reader && door.sides[1 - side].has_reader {
            return Times::NEVER;
        }
        let (own, at) = (&holder.sides[side], &door.sides[side]);
        let right = self.timelines[side].right(&mut self.numbers, self.states[side], (own, holder.ids[0].as_str()), (at, door.ids[0]));
        self.numbers.entry(right, own, at)
    }

    /// Notes the times that only `old` has as the first kind, and those that only `new` has as the second. Returns the former.
    fn note(
        &mut self,
        kinds: [EffectKind; 2],
        [old, new]: [Times; 2],
        door: (&Class<Door, &DeviceId>, usize),
        holder: Option<usize>,
    ) -> Times {
        let ended = self.numbers.table.without(old, new);
        let begun = self.numbers.table.without(new, old);
        // Whoever keeps nothing needs no list of the times that they had.
        let shown = if new == Times::NEVER && ended != Times::NEVER { Times::ALWAYS } else { ended };
        for (kind, times) in kinds.into_iter().zip([shown, begun]).filter(|(_, times)| *times != Times::NEVER) {
            self.effects.entry((kind, times, door.0.ids[0].site())).or_default().entry(holder).or_default().push(door.1);
        }
        ended
    }

    /// What changes for everybody. `lost`: the times that somebody loses.
    fn note_door(&mut self, lost: Times, holders: &[Class<Holder, &PersonId>], door: (&Class<Door, &DeviceId>, usize)) {
        let [old, new] = &door.0.sides;
        let mut kept = new.unlocked;
        for holder in holders {
            if self.numbers.table.without(lost, kept) == Times::NEVER {
                break;
            }
            let own = self.entry(1, holder, door.0);
            kept = self.numbers.table.either(kept, own);
        }
        let open = self.numbers.table.either(lost, kept);
        self.note([EffectKind::Closed; 2], [open, kept], door, None);
        self.note([EffectKind::Locked, EffectKind::Unlocked], [old.unlocked, new.unlocked], door, None);
        if old.has_reader == new.has_reader {
            self.note([EffectKind::PinDropped, EffectKind::PinDemanded], [old.pin, new.pin], door, None);
            self.note([EffectKind::TwoPeopleDropped, EffectKind::TwoPeopleDemanded], [old.two_people, new.two_people], door, None);
        }
    }

    fn into_effects(self, doors: &[Class<Door, &DeviceId>], holders: &[Class<Holder, &PersonId>]) -> (Vec<Effect>, usize) {
        let count = |classes: &[usize]| classes.iter().map(|at| holders[*at].ids.len()).sum::<usize>();
        let mut found: Vec<(EffectKey, [Vec<usize>; 2])> = Vec::new();
        for (key, by_holder) in self.effects {
            // People share an effect only if it is at the same doors for all of them.
            let mut by_doors: BTreeMap<Vec<usize>, Vec<usize>> = BTreeMap::new();
            for (holder, at_doors) in by_holder {
                by_doors.entry(at_doors).or_default().extend(holder);
            }
            found.extend(by_doors.into_iter().map(|(at_doors, people)| (key.clone(), [at_doors, people])));
        }
        found.sort_by_cached_key(|((kind, ..), [_, people])| (*kind, Reverse(count(people.as_slice()))));
        let left_out = found.len().saturating_sub(EFFECTS_MAX);
        let mut effects = Vec::new();
        for ((kind, times, site), [at_doors, people]) in found.into_iter().take(EFFECTS_MAX) {
            effects.push(Effect {
                kind,
                site,
                when: self.numbers.table.periods(times).clone(),
                doors: named(doors, &at_doors),
                people_total: count(people.as_slice()),
                people: people.iter().flat_map(|at| &holders[*at].ids).take(PEOPLE_NAMED_MAX).map(|id| PersonId::clone(id)).collect(),
            });
        }
        (effects, left_out)
    }
}

fn named(doors: &[Class<Door, &DeviceId>], positions: &[usize]) -> Doors {
    let ids = positions.iter().flat_map(|at| &doors[*at].ids);
    Doors {
        total: positions.iter().map(|at| doors[*at].ids.len()).sum(),
        named: ids.take(DOORS_NAMED_MAX).map(|id| DeviceId::clone(id)).collect(),
    }
}
