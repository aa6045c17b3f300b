//! What the gateway that proposes a deploy checks about cards: each belongs to one person, and no two formats give two cards one number.
//! `apply` calls only [`gives_access`] and [`deletion_gives_access`].

use super::{changes, lookup};
use crate::people::draft::Draft;
use crate::state::State;
use crate::state::provenance::Source;
use spalla_shared::card_format::{CardFormats, FormatError};
use spalla_shared::id::PersonId;
use spalla_shared::resource::{Badge, BadgeKind, BadgeState, Device, Person, Resource, Site, Variant};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The name of a resource, and what is wrong with it.
type Refusal = (Arc<str>, String);

/// The holders of cards after a deploy. Costs as much as the deploy has cards, however many people are declared.
struct Holders<'a> {
    state: &'a State,
    people: BTreeMap<&'a str, &'a Person>,
    badges: BTreeMap<Arc<str>, Badge>,
    /// Who claims each id in the deploy.
    claimed: BTreeMap<Arc<str>, Vec<&'a PersonId>>,
}

/// Checks the key `cards` of the people in `deploy`.
pub(crate) fn check_people(state: &State, deploy: &[Resource]) -> Result<(), Refusal> {
    let holders = Holders::after(state, deploy);
    // Of two people with one card, the error is about the later one.
    for person in deploy.iter().rev().filter_map(Person::of) {
        for card in &person.cards {
            let Some(id) = BadgeKind::Card.id_of(card) else {
                // Earlier versions accepted more, and that must not keep the person from being changed.
                if state.people.get(&person.id).is_some_and(|known| known.cards.contains(card)) {
                    continue;
                }
                let reason = format!("`{card}` of `{}` is not a card number; write it as the reader reports it", person.id);
                return Err((person.id.to_text(), reason));
            };
            // Cards of people who have left can be given to others. A lost one opens nothing, whoever lists it.
            let counts = holders.is_active(&person.id) && !holders.badge(&id).is_some_and(Badge::is_lost);
            if let Some(other) = holders.other(&id, &person.id).filter(|_| counts) {
                let reason = format!("both `{other}` and `{}` have the card `{card}`; remove it from one of them", person.id);
                return Err((person.id.to_text(), reason));
            }
        }
    }
    Ok(())
}

/// Checks the badges in `deploy`. Nothing keeps a badge of a person from being ended.
pub(crate) fn check_badges(state: &State, deploy: &[Resource]) -> Result<(), Refusal> {
    if !deploy.iter().any(|resource| Badge::of(resource).is_some()) {
        return Ok(());
    }
    let holders = Holders::after(state, deploy);
    let mut pins = BTreeMap::new();
    for (id, badge) in holders.badges.iter().filter(|(_, badge)| !badge.is_lost()) {
        let refuse = |reason: String| Err((id.clone(), reason));
        let (kind, holder) = (badge.kind().as_str(), &badge.holder);
        if state.badges.declared.get(id).is_some_and(|known| known.is_lost() && known.pin_hash == badge.pin_hash) {
            return refuse(format!("this {kind} was reported lost, and opens nothing any more; give `{holder}` another one"));
        }
        let is_active = badge.state_at(state.time_of_day()) == BadgeState::Active;
        if !is_active && lookup::of_person(state, holder).iter().any(|(own, _)| own == id) {
            continue;
        }
        let is_in_stock = badge.spare && holder.is_empty();
        if is_in_stock && state.badges.declared.get(id).is_some_and(|known| known.spare) {
            continue;
        }
        if !is_in_stock && !holders.is_active(holder) {
            return refuse(format!("`{holder}` is not a declared, active person, and cannot get a {kind}"));
        }
        if let Some((other, number)) = holders.other(id, holder).zip(badge.number()) {
            return refuse(format!("`{other}` has the {kind} `{number}`; take it from them first, or give `{holder}` another one"));
        }
        let now = state.time_of_day();
        let is_other_spare = |(other, _): (&Arc<str>, &Badge)| other != id && !holders.badges.contains_key(other);
        if badge.is_lent(now) && lookup::spare_of(state, holder, now).is_some_and(is_other_spare) {
            return refuse(format!("`{holder}` has a spare card already; take that one back first"));
        }
        for hash in badge.hashes().filter(|_| badge.alone) {
            let is_declared = lookup::pins(state, hash).any(|other| other != id && !holders.badges.contains_key(other));
            if is_declared || pins.insert(hash, id).is_some() || lookup::credential(state, hash, now).is_some() {
                return refuse("this PIN cannot be used without a card; choose another one".into());
            }
        }
    }
    Ok(())
}

/// Whether the badge lets its holder in where, or when, it did not before.
pub(crate) fn gives_access(state: &State, badge: &Badge) -> bool {
    let (id, new) = (badge.id(), changes::with_state(state, badge));
    let before = lookup::of_person(state, &new.holder).into_iter().find(|(own, _)| *own == id);
    let is_active = |badge: &Badge| badge.state_at(state.time_of_day()) == BadgeState::Active;
    let covers = |old: &Badge| {
        let is_as_wide = old.ends_at() >= new.ends_at() && (old.alone || !new.alone) && (new.listed || !old.listed);
        let has_its_sites = old.sites.is_empty() || (!new.sites.is_empty() && new.sites.iter().all(|site| old.works_at(site)));
        let has_its_pins = old.pin_hash == new.pin_hash && (new.duress_hash.is_none() || old.duress_hash == new.duress_hash);
        is_active(old) && has_its_pins && is_as_wide && has_its_sites
    };
    is_active(&new) && !before.is_some_and(|(_, old)| covers(&old))
}

/// Whether deleting the badge can make its card open doors again: the key `cards` has it, now or later.
pub(crate) fn deletion_gives_access(state: &State, badge: &Badge) -> bool {
    let is_limited = badge.state != Some(BadgeState::Active) || badge.valid_until.is_some();
    badge.is_lost() || (is_limited && lookup::listing(state, &badge.id()).next().is_some())
}

/// Checks the `card_format` of the devices and sites in `deploy`, each by itself and against all others.
pub(crate) fn check_formats(state: &State, deploy: &[Resource]) -> Result<(), (&'static str, Refusal)> {
    type Formats<'a> = BTreeMap<(&'static str, &'a str), Option<&'a CardFormats>>;
    let devices = deploy.iter().filter_map(Device::of).map(|device| (("device", device.id.as_str()), device.card_format.as_ref()));
    let new: Formats =
        devices.chain(deploy.iter().filter_map(Site::of).map(|site| (("site", &*site.name), site.card_format.as_ref()))).collect();
    if new.values().all(Option::is_none) {
        return Ok(());
    }
    let devices = state.devices.iter().map(|(id, known)| (("device", id.as_str()), known.device.card_format.as_ref()));
    let sites = state.sites.values().map(|site| (("site", &*site.name), site.card_format.as_ref()));
    let unchanged = devices.chain(sites).filter(|(key, _)| !new.contains_key(key));
    let mut distinct: Vec<((&str, &str), &CardFormats)> = Vec::new();
    for (key, format) in unchanged.chain(new.clone()).filter_map(|(key, format)| Some((key, format?))) {
        let refuse = |reason: String| Err((key.0, (key.1.into(), format!("{} {}: `card_format`: {reason}", key.0, key.1))));
        if new.contains_key(&key) {
            format.check().or_else(|(_, error)| refuse(error.to_string()))?;
            if let Some(((kind, name), _)) = distinct.iter().find(|(_, other)| other.is_confusable_with(format)) {
                return refuse(format!(
                    "{kind} {name} lists cards in another way, so two cards could have the same number; use the same `listed` for both, and \
                     `reported` for what the reader sends"
                ));
            }
            if let Some(((kind, name), _)) = distinct.iter().find(|(_, other)| other.shares_numbers_with(format)) {
                return refuse(format!("next to {kind} {name}, {}", FormatError::SameNumbers));
            }
        }
        if !distinct.iter().any(|(_, other)| *other == format) {
            distinct.push((key, format));
        }
    }
    Ok(())
}

impl<'a> Holders<'a> {
    fn after(state: &'a State, deploy: &'a [Resource]) -> Self {
        let people = deploy.iter().filter_map(Person::of).map(|person| (&*person.id, person)).collect();
        let badges = deploy.iter().filter_map(Badge::of).map(|badge| (badge.id(), changes::with_state(state, badge))).collect();
        let mut holders = Self { state, people, badges, claimed: BTreeMap::new() };
        for person in deploy.iter().filter_map(Person::of) {
            for id in person.cards.iter().filter_map(|card| BadgeKind::Card.id_of(card)) {
                holders.claimed.entry(id).or_default().push(&person.id);
            }
        }
        holders
    }

    fn is_active(&self, person: &str) -> bool {
        let declared = self.state.people.get(person).map(Person::is_active);
        // A list can still have a leaver who was deleted, with a card that somebody else has by now.
        let starts_active = |new: &Person| Draft::of_declaration(self.state, new, Source::Declaration).person().is_active();
        self.people.get(person).map_or(declared.unwrap_or(false), |new| new.active.or(declared).unwrap_or_else(|| starts_active(new)))
    }

    fn badge(&self, id: &str) -> Option<&Badge> {
        self.badges.get(id).or_else(|| self.state.badges.declared.get(id))
    }

    /// Somebody other than `person` who has the card or plate with this id. A badge changes hands only after it has ended.
    fn other(&self, id: &str, person: &str) -> Option<PersonId> {
        let now = self.state.time_of_day();
        let unchanged = lookup::listing(self.state, id).map(|person| &person.id).filter(|other| !self.people.contains_key(&***other));
        let listed = unchanged.chain(self.claimed.get(id).into_iter().flatten().copied());
        let is_held = |badge: &&Badge| !badge.listed && badge.state_at(now) != BadgeState::Expired;
        let replaced = self.state.badges.declared.get(id).filter(|old| self.badges.get(id).is_some_and(|new| new.holder != old.holder));
        let declared = self.badge(id).into_iter().chain(replaced).filter(is_held).map(|badge| &badge.holder);
        let other = listed.chain(declared).find(|other| ***other != *person && self.is_active(other)).cloned();
        let issued = lookup::credentials(self.state, id).filter(|credential| lookup::is_current(credential, now));
        other.or_else(|| issued.map(lookup::person_of).find(|other| *other != person).map(PersonId::from))
    }
}
