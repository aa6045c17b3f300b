//! Who could enter at one door during a past period, and which changes concern that door.
//!
//! It starts from the present state and undoes the records of changes, newest first. Before each step, it evaluates the time since that
//! change for those whom it concerns. So it needs no old copy of the state, and reaches back as far as the audit trail has differences.

use super::periods::{Operation, Periods, Times};
use super::timeline::{Door, Numbers, Timeline, unlock_schedule};
use super::undo::{self, Step};
use crate::doors::blocks;
use crate::doors::rules::{self, policies};
use crate::people::badges::lookup;
use crate::state::State;
use crate::state::block::BlockTarget;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{DeviceId, PersonId};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{AccessRule, Badge, Device, Person, Resource, ResourceKey, ResourceKind};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

pub use super::undo::{ACTIONS, resource_of};

#[derive(Debug, Default)]
pub struct Answer {
    /// All who had a right at some time of the period.
    pub people: BTreeMap<PersonId, Entitled>,
    /// When a block or a denying rule kept a person out, also with a pass.
    pub kept_out: BTreeMap<PersonId, Periods>,
    /// When each block was in force. It also has visitors and passes, which are in no other field.
    pub blocked: BTreeMap<BlockTarget, Periods>,
    /// When a schedule unlocked the door for everybody.
    pub unlocked: Periods,
    /// When the door demanded a PIN.
    pub pin: Periods,
    pub two_people: Periods,
}

#[derive(Debug, Default)]
pub struct Entitled {
    /// Empty: the person was blocked, or lacked a valid badge or PIN.
    pub could_enter: Periods,
    pub rules: BTreeSet<Arc<str>>,
}

pub struct Past {
    today: State,
    /// As it was before the last record that was undone.
    state: State,
    id: DeviceId,
    numbers: Numbers,
    timeline: Timeline,
    door: Door,
    basis: Vec<Resource>,
    /// The time of the last record. Times of day can go back, and then count as standing still.
    at: Timestamp,
    /// From when on everybody is evaluated, and from when on some are.
    evaluated_from: Timestamp,
    people_evaluated_from: BTreeMap<PersonId, Timestamp>,
    /// By the id of the block: the lifts that were undone.
    lifted_at: BTreeMap<Arc<str>, Timestamp>,
    answer: Answer,
}

/// All about a person that counts at the door: their rules for it, some of their keys, their badges, and which of these are blocked.
type Standing = (Vec<Arc<str>>, Person, Vec<(Badge, bool)>, bool);

impl Answer {
    /// The part of `valid` during which neither a pass nor its holder was blocked.
    pub fn without_blocks(&self, valid: Periods, holder: &str, credential: &str) -> Periods {
        let targets = [BlockTarget::person(holder), BlockTarget::Medium(credential.into())];
        let blocks = targets.iter().filter_map(|target| self.blocked.get(target));
        blocks.fold(valid, |valid, blocked| valid.combine(Operation::Without, blocked))
    }
}

impl Past {
    /// `today`: the state of the mesh group.
    pub fn new(today: State, id: DeviceId, period: Range<Timestamp>) -> Self {
        let (mut numbers, mut timeline) = (Numbers::new(period.clone()), Timeline::default());
        Self {
            door: describe(&mut timeline, &mut numbers, &today, &id),
            basis: basis(&today, &id),
            state: undo::copy(&today),
            today,
            id,
            numbers,
            timeline,
            at: Timestamp::MAX,
            evaluated_from: period.end,
            people_evaluated_from: BTreeMap::new(),
            lifted_at: BTreeMap::new(),
            answer: Answer::default(),
        }
    }

    /// Takes the next older record with one of the [`ACTIONS`]. Returns whether it has changed something that counts at the door.
    pub fn undo(&mut self, at: Timestamp, action: AuditAction, subject: &str, data: &Value) -> bool {
        self.at = self.at.min(at);
        let mut concerns_door = false;
        for step in undo::steps(&self.today, action, subject, data) {
            concerns_door |= match step {
                Step::Resource { key, changes, is_new } => self.undo_resource(&key, &changes, is_new),
                Step::Block { id, target, is_added } => {
                    if is_added {
                        self.note_block(&id, target.clone());
                    } else {
                        self.lifted_at.insert(id.clone(), self.at);
                    }
                    let people = Vec::from_iter(undo::blocked_person(&self.state, &target, at));
                    self.change_people(&people, |state| undo::set_block(state, &id, &target, !is_added))
                }
            };
        }
        concerns_door
    }

    /// Call it after all records since the beginning of the period.
    pub fn finish(mut self) -> Answer {
        self.at = self.numbers.table.window.start;
        self.evaluate_all();
        let older: Vec<_> = self.state.all_blocks().map(|block| (block.id.clone(), block.target.clone())).collect();
        for (id, target) in older {
            self.note_block(&id, target);
        }
        self.answer
    }

    /// Notes that a block was in force from the time of the last record until it was lifted.
    fn note_block(&mut self, id: &str, target: BlockTarget) {
        let end = self.lifted_at.remove(id).unwrap_or(self.numbers.table.window.end);
        let blocked = self.answer.blocked.entry(target).or_default();
        *blocked = blocked.combine(Operation::Either, &Periods::of(self.at..end));
    }

    fn undo_resource(&mut self, key: &ResourceKey, changes: &Value, is_new: bool) -> bool {
        let later = self.state.declared(key);
        let earlier = if is_new {
            None
        } else {
            undo::earlier(&self.today, key.kind, later.as_ref(), changes, self.numbers.table.window.start).or_else(|| later.clone())
        };
        if earlier == later {
            return false;
        }
        if matches!(key.kind, ResourceKind::Person | ResourceKind::Badge) {
            let holder = |resource: &Resource| match resource {
                Resource::Badge(badge) => badge.holder.clone(),
                _ => PersonId::from(key.name.clone()),
            };
            let people: Vec<PersonId> = earlier.iter().chain(&later).map(holder).collect();
            return self.change_people(&people, |state| undo::put(state, key, earlier));
        }
        undo::put(&mut self.state, key, earlier.clone());
        let basis = basis(&self.state, &self.id);
        if basis == self.basis {
            return false;
        }
        // Evaluating everybody is too slow to do it before each change of another door.
        undo::put(&mut self.state, key, later);
        self.evaluate_all();
        undo::put(&mut self.state, key, earlier);
        self.basis = basis;
        self.timeline = Timeline::default();
        self.door = describe(&mut self.timeline, &mut self.numbers, &self.state, &self.id);
        true
    }

    fn change_people(&mut self, people: &[PersonId], change: impl FnOnce(&mut State)) -> bool {
        people.iter().for_each(|id| self.evaluate(id));
        let later: Vec<_> = people.iter().map(|id| self.standing(id)).collect();
        change(&mut self.state);
        !people.iter().map(|id| self.standing(id)).eq(later)
    }

    /// `None`: no rule for the door names the person.
    fn standing(&self, id: &PersonId) -> Option<Standing> {
        let state = &self.state;
        let person = state.people.get(id).filter(|person| person.is_active())?;
        let own = rules::rules_of(state, person).filter(|rule| rules::covers(state, rule, &self.id));
        let names: Vec<Arc<str>> = own.map(|rule| rule.name.clone()).collect();
        if names.is_empty() {
            return None;
        }
        let mut keys = Person { valid_until: person.last_day().cloned(), ..Person::default() };
        if !self.door.policies.is_empty() {
            keys.roles.clone_from(&person.roles);
            keys.certificates.clone_from(&person.certificates);
        }
        let badges = lookup::of_person(state, id).into_iter().map(|(id, badge)| (badge, blocks::find(state, None, Some(&id)).is_some()));
        Some((names, keys, badges.collect(), blocks::find(state, Some(id.as_str()), None).is_some()))
    }

    fn evaluate_all(&mut self) {
        let times = self.numbers.table.during(self.at..self.evaluated_from);
        if times == Times::NEVER {
            return;
        }
        let ids: Vec<PersonId> = self.state.people.keys().cloned().collect();
        ids.iter().for_each(|id| self.evaluate(id));
        let (table, Answer { unlocked, pin, two_people, .. }) = (&mut self.numbers.table, &mut self.answer);
        for (all, own) in [(unlocked, self.door.unlocked), (pin, self.door.pin), (two_people, self.door.two_people)] {
            let own = table.both(own, times);
            *all = all.combine(Operation::Either, table.periods(own));
        }
        self.evaluated_from = self.at;
        self.people_evaluated_from.clear();
    }

    /// Evaluates the person from the time of the last record on, as far as that has not been done.
    fn evaluate(&mut self, id: &PersonId) {
        let Self { state, numbers, door, .. } = self;
        let until = self.people_evaluated_from.get(id).copied().unwrap_or(self.evaluated_from);
        let times = numbers.table.during(self.at..until);
        if times == Times::NEVER {
            return;
        }
        self.people_evaluated_from.insert(id.clone(), self.at);
        let holder = numbers.holder(state, state.people.get(id), |badge| blocks::find(state, None, Some(badge)).is_some());
        let is_blocked = blocks::find(state, Some(id.as_str()), None).is_some();
        let restricted = if is_blocked { Times::ALWAYS } else { numbers.denial(&holder, door) };
        let restricted = numbers.table.both(restricted, times);
        if restricted != Times::NEVER {
            let kept_out = self.answer.kept_out.entry(id.clone()).or_default();
            *kept_out = kept_out.combine(Operation::Either, numbers.table.periods(restricted));
        }
        let right = self.timeline.right(numbers, state, (&holder, id.as_str()), (&*door, &self.id));
        let right = numbers.table.both(right, times);
        if right == Times::NEVER {
            return;
        }
        let entitled = self.answer.people.entry(id.clone()).or_default();
        entitled.rules.extend(numbers.allowing_rules(&holder, door, right));
        if !is_blocked {
            let entry = numbers.entry(right, &holder, door);
            entitled.could_enter = entitled.could_enter.combine(Operation::Either, numbers.table.periods(entry));
        }
    }
}

fn describe(timeline: &mut Timeline, numbers: &mut Numbers, state: &State, id: &DeviceId) -> Door {
    timeline.door(numbers, state, id, &rules_at(state, id), &readers_of(state, id))
}

fn rules_at<'a>(state: &'a State, id: &DeviceId) -> Vec<&'a AccessRule> {
    state.all_access_rules().filter(|rule| rules::covers(state, rule, id)).collect()
}

fn readers_of<'a>(state: &'a State, id: &DeviceId) -> Vec<&'a Device> {
    state.all_devices().filter(|device| device.opens.as_ref() == Some(id)).collect()
}

/// The resources that count at the door, apart from people and their badges.
fn basis(state: &State, id: &DeviceId) -> Vec<Resource> {
    let (site, door, at_door) = (id.site(), state.device(id), rules_at(state, id));
    let mut schedules: BTreeSet<&Arc<str>> = at_door.iter().filter_map(|rule| rule.schedule.as_ref()).collect();

    schedules.extend(door.into_iter().flat_map(|door| door.demands.schedules()));
    let mut all: Vec<Resource> = at_door.iter().map(|rule| AccessRule::clone(rule).into()).collect();
    all.extend(door.into_iter().chain(readers_of(state, id)).cloned().map(Resource::from));
    all.extend(schedules.into_iter().filter_map(|name| state.schedule(name)).cloned().map(Resource::from));
    all.extend(unlock_schedule(state, id).and_then(|unlock| state.schedule(&unlock.schedule)).cloned().map(Resource::from));
    all.extend(policies::at_door(state, PolicyMode::Enforce, id).cloned().map(Resource::from));
    all.extend(state.declared(&ResourceKey::new(ResourceKind::Site, site.as_str())));
    all.extend(state.holidays_at(&site).cloned().map(Resource::from));
    all
}
