//! The record that a system should have for a holder.
//!
//! A record has one validity for all its levels. So it gets the levels that open first, until the first of them closes, and is replaced
//! then. Whatever a record cannot express is left out and named: it never opens more than Spalla's own doors would.

use super::passes::Pass;
use super::system::System;
use super::windows::{Entitlement, HORIZON_MS};
use crate::doors::rules::{self, policies};
use crate::doors::{blocks, restrictions};
use crate::people::badges::lookup::{self, Standing};
use crate::state::State;
use crate::state::badge::IssuedNumber;
use crate::state::ledger::{Content, Holder, OwnRecord};
use sha2::{Digest, Sha256};
use spalla_shared::connector::AccessCapabilities;
use spalla_shared::id::{DeviceId, RoleName};
use spalla_shared::outside_text::{Texts, unmark};
use spalla_shared::resource::Person;
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Default)]
pub struct Wanted {
    pub record: Option<WantedRecord>,
    /// Why the record opens less than the holder may.
    pub obstacle: Option<Obstacle>,
    /// The short code of the pass is being drawn.
    pub awaits_code: bool,
    /// When it changes by itself.
    pub changes_at: Option<Timestamp>,
}

#[derive(Clone)]
pub struct WantedRecord {
    pub name: String,
    pub numbers: Numbers,
    pub levels: BTreeSet<Arc<str>>,
    pub content: Content,
}

#[derive(Clone)]
pub enum Numbers {
    /// As the system writes them.
    Cards(BTreeSet<String>),
    /// The seed of a short code.
    Code(Arc<str>),
    /// The seed of a PIN.
    Pin(Arc<str>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// No level opens this door without others that the holder may not open.
    NoLevel(DeviceId),
    /// The system counts in whole days, and the holder may enter for less.
    TooShort,
    /// The holder has nothing that the system can read.
    NoNumber,
    /// A card does not fit the format of the system, or there are more than it takes.
    UnfitCard,
}

/// Derives the records of one system at one instant. People with the same rules share the search for their times.
pub struct Planner {
    pub system: System,
    /// The time of day, by which the other system decides too.
    pub now: Timestamp,
    shared: BTreeMap<Likeness, Access>,
    /// Policies at the doors tell people apart by more than their rules, roles and certificates.
    is_personal: bool,
}

/// Names of rules, roles, and certificates.
type Likeness = (Vec<Arc<str>>, Vec<RoleName>, BTreeMap<Arc<str>, Arc<str>>);

/// Where and when.
#[derive(Clone, Default)]
struct Access {
    levels: BTreeSet<Arc<str>>,
    from: Timestamp,
    until: Timestamp,
    changes_at: Timestamp,
    obstacle: Option<Obstacle>,
}

impl Planner {
    /// `state`, here and below: that of the site group.
    pub fn new(state: &State, connection: &str, now: Timestamp) -> Option<Self> {
        let system = System::find(state, connection)?;
        let is_personal =
            system.doors.iter().flat_map(|door| policies::at_door(state, PolicyMode::Enforce, door)).any(|policy| {
                !policy.applies_to.holders.is_empty() || policy.applies_to.when.is_some() || policy.require.condition.is_some()
            });
        Some(Self { system, now: state.time_of_day_at(now), shared: BTreeMap::new(), is_personal })
    }

    /// `passes`: those of the holder in the site group and the mesh group.
    pub fn wanted(&mut self, state: &State, holder: &Holder, mut passes: Vec<Pass>) -> Wanted {
        passes.retain(|pass| restrictions::find_block(state, Some(&pass.credential.holder), Some(pass.credential.id.as_str())).is_none());
        let wanted = self.system.capabilities.and_then(|limits| match holder {
            Holder::Person(id) => self.of_person(state, state.people.get(id)?, &passes, &limits),
            Holder::Pass(_) => self.of_pass(state, &passes, &limits),
            Holder::Erased(_) => None,
        });
        let mut wanted = wanted.unwrap_or_default();
        // The holder's own cards return then, also to a system that could not take the spare card.
        if let Holder::Person(id) = holder
            && let Some((_, spare)) = lookup::spare_of(state, id, self.now)
        {
            wanted.changes_at = Some(wanted.changes_at.unwrap_or(Timestamp::MAX).min(spare.ends_at()));
        }
        wanted
    }

    fn of_person(&mut self, state: &State, person: &Person, passes: &[Pass], limits: &AccessCapabilities) -> Option<Wanted> {
        if !person.is_active() || blocks::find(state, Some(&person.id), None).is_some() {
            return None;
        }
        let (system, now, step_ms) = (&self.system, self.now, step_ms(limits));
        let entitlement = Entitlement::new(state, &system.site, &person.id, true, passes);
        let find = || Access::find(system, &entitlement, now, step_ms);
        let mut access = if passes.is_empty() && !self.is_personal {
            let rules = rules::rules_of(state, person).map(|rule| rule.name.clone()).collect();
            self.shared.entry((rules, person.roles.clone(), person.certificates.clone())).or_insert_with(find).clone()
        } else {
            find()
        };
        if access.is_none() {
            return None;
        }
        let (mut cards, mut has_card) = (BTreeSet::new(), false);
        for (id, badge) in lookup::of_person(state, &person.id) {
            let is_own = |claim: lookup::Claim| claim.standing == Standing::Active && claim.holder.as_ref() == Some(&person.id);
            let ends_at = entitlement.floor(badge.ends_at().min(now.plus(HORIZON_MS)), step_ms);
            let is_valid = lookup::find(state, &id, now).is_some_and(is_own) && blocks::find(state, None, Some(&id)).is_none();
            let is_valid = is_valid && badge.works_at(&system.site);
            // The own cards have stopped, so somebody must learn that the system cannot take their replacement.
            if is_valid && badge.spare && ends_at <= now && step_ms > 60_000 {
                has_card = true;
                access.obstacle = Some(Obstacle::TooShort);
            }
            let Some(card) = badge.card.filter(|_| is_valid && access.from.max(now) < ends_at) else { continue };
            has_card = true;
            match system.number_of(&card).filter(|number| number.len() <= limits.card_length_max && cards.len() < limits.cards_max) {
                Some(number) => {
                    cards.insert(number);
                    access.until = access.until.min(ends_at);
                }
                None => access.obstacle = Some(Obstacle::UnfitCard),
            }
        }
        // Without a card, no other door opens either.
        has_card.then(|| self.complete(access, name_of(state, &person.id), (!cards.is_empty()).then_some(Numbers::Cards(cards)), limits))
    }

    fn of_pass(&self, state: &State, passes: &[Pass], limits: &AccessCapabilities) -> Option<Wanted> {
        let Pass { credential, number, .. } =
            passes.first().filter(|pass| !restrictions::has_holder_left(state, &pass.credential.holder))?;
        let person = lookup::person_of(credential);
        let entitlement = Entitlement::new(state, &self.system.site, person, false, passes);
        let mut access = Some(Access::find(&self.system, &entitlement, self.now, step_ms(limits))).filter(|access| !access.is_none())?;
        let numbers = match number {
            Some(IssuedNumber::Requested) => return Some(Wanted { awaits_code: true, ..Wanted::default() }),
            Some(IssuedNumber::Code { seed, .. }) if &*credential.kind == "pin" => limits.pins.then(|| Numbers::Pin(seed.clone())),
            // Only a visit can hand out the code that the system makes.
            Some(IssuedNumber::Code { .. }) if limits.makes_codes => {
                state.visit_of_pass(&credential.id).map(|_| Numbers::Cards(BTreeSet::new()))
            }
            // No operator could repair that. The visit names the doors that stay closed.
            Some(IssuedNumber::Code { .. }) if !limits.takes_codes() && state.visit_of_pass(&credential.id).is_some() => return None,
            Some(IssuedNumber::Code { seed, .. }) => limits.takes_codes().then(|| Numbers::Code(seed.clone())),
            Some(IssuedNumber::Card(_)) | None => None,
        };
        if numbers.is_none() {
            access.obstacle = Some(Obstacle::NoNumber);
        }
        let visitor = state.visit_of_pass(&credential.id).map(|(_, visit)| visit.visitor.name.clone());
        Some(self.complete(access, visitor.unwrap_or_else(|| name_of(state, person)), numbers, limits))
    }

    fn complete(&self, access: Access, mut name: Arc<str>, numbers: Option<Numbers>, limits: &AccessCapabilities) -> Wanted {
        let Access { levels, from, until, changes_at, obstacle } = access;
        let Some(numbers) = numbers.filter(|_| !levels.is_empty()) else { return Wanted { obstacle, ..Wanted::default() } };
        name.edit_texts(&unmark);
        let words = name.split(|letter: char| letter.is_control() || letter.is_whitespace()).filter(|word| !word.is_empty());
        let mut name = words.collect::<Vec<_>>().join(" ");
        while name.len() > limits.name_bytes_max {
            name.pop();
        }
        let mut rights: Vec<u64> = match &numbers {
            Numbers::Cards(cards) => cards.iter().map(|card| hash(["card", card.as_str()])).collect(),
            Numbers::Code(seed) | Numbers::Pin(seed) => vec![hash(["seed", &**seed])],
        };
        rights.extend(levels.iter().map(|level| hash(["level", &**level])));
        rights.sort_unstable();
        let connection = &self.system.connection;
        let label = hash([&*name, &*connection.connector].into_iter().chain(connection.parameters.values().map(|value| &**value)));
        let record = WantedRecord { name, numbers, levels, content: Content { rights, label, from, until } };
        Wanted { record: Some(record), obstacle, awaits_code: false, changes_at: Some(changes_at.min(until)) }
    }
}

impl Wanted {
    pub fn content(&self) -> Option<&Content> {
        self.record.as_ref().map(|record| &record.content)
    }

    /// Whether a record with `sent` needs no write. One without a near end is renewed after half of its time.
    pub fn is_met_by(&self, sent: Option<&Content>, now: Timestamp) -> bool {
        let (Some(wanted), Some(sent)) = (self.content(), sent) else { return self.record.is_none() && sent.is_none() };
        (&sent.rights, sent.label, sent.from.max(now)) == (&wanted.rights, wanted.label, wanted.from.max(now))
            && (wanted.until.min(now.plus(HORIZON_MS / 2))..=wanted.until).contains(&sent.until)
    }
}

impl Access {
    fn find(system: &System, entitlement: &Entitlement, now: Timestamp, step_ms: i64) -> Self {
        let mut access = Self { until: Timestamp::MAX, changes_at: Timestamp::MAX, ..Self::default() };
        let (mut windows, mut covered) = (Vec::new(), BTreeSet::<&DeviceId>::new());
        for (level, doors) in &system.levels {
            match entitlement.window(doors, now, step_ms) {
                Some(window) => windows.push((level, window)),
                None if entitlement.window(doors, now, 1).is_none() => continue,
                // The last seconds of a window are not worth a report.
                None if step_ms <= 60_000 => {}
                None => access.obstacle = Some(Obstacle::TooShort),
            }
            covered.extend(doors);
        }
        access.from = windows.iter().map(|(_, window)| window.start).min().unwrap_or(now);
        for (level, window) in windows {
            if window.start == access.from {
                access.levels.insert(level.clone());
                access.until = access.until.min(window.end);
            } else {
                access.changes_at = access.changes_at.min(window.start);
            }
        }
        let lacks_level = |door: &&DeviceId| !covered.contains(door) && entitlement.window(&[(*door).clone()].into(), now, 1).is_some();
        access.obstacle = system.doors.iter().find(lacks_level).cloned().map(Obstacle::NoLevel).or(access.obstacle);
        access
    }

    /// The holder may open no door of the system.
    fn is_none(&self) -> bool {
        self.levels.is_empty() && self.obstacle.is_none()
    }
}

/// Whether a card has ended that was only in refused records. One of the system's own people may have it, so it may still open.
pub fn has_ended_refused_card(state: &State, connection: &str, record: &OwnRecord, now: Timestamp) -> bool {
    let Holder::Person(person) = &record.holder else { return false };
    let has_ended = |id: &str| {
        lookup::find(state, id, state.time_of_day_at(now)).is_some_and(|claim| claim.standing != Standing::Active)
            || blocks::find(state, None, Some(id)).is_some()
    };
    let warned_until = |card: &str| {
        let number = System::find(state, connection)?.number_of(card)?;
        record.refused_rights.get(&hash(["card", number.as_str()])).copied()
    };
    !record.refused_rights.is_empty()
        && lookup::of_person(state, person)
            .into_iter()
            .any(|(id, badge)| has_ended(&id) && badge.card.is_some_and(|card| warned_until(&card) > Some(now)))
}

fn step_ms(limits: &AccessCapabilities) -> i64 {
    i64::from(limits.precision_seconds.max(1)) * 1000
}

fn name_of(state: &State, person: &str) -> Arc<str> {
    state.people.get(person).map(|person| person.name.clone()).filter(|name| !name.is_empty()).unwrap_or_else(|| person.into())
}

fn hash<'a>(parts: impl IntoIterator<Item = &'a str>) -> u64 {
    let digest = parts.into_iter().fold(Sha256::new(), |hash, part| hash.chain_update(part).chain_update([0])).finalize();
    digest.iter().take(8).fold(0, |number, byte| (number << 8) | u64::from(*byte))
}
