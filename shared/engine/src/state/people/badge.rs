//! Badges, the numbers of credentials, and what keypads wait for. `people::badges` reads and changes them.

use super::declared_people::DeclaredPeople;
use crate::state::shared_map::{SharedMap, SharedSet};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{CredentialId, DeviceId, PersonId};
use spalla_shared::resource::{Badge, BadgeKind, Person, without_separators};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The secret of the mesh with which gateways hash PINs and short codes, and its destination: it never leaves a gateway.
pub const KEY_SECRET: &str = "badge-key";
pub const KEY_DESTINATION: &str = "gateway";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Badges {
    /// By id. Each has a `state`.
    #[serde(default, skip_serializing_if = "SharedMap::is_empty")]
    pub declared: SharedMap<Arc<str>, Badge>,
    /// The numbers of the credentials that flows of this group have issued.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub numbers: BTreeMap<CredentialId, IssuedNumber>,
    /// By reader.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub keypads: BTreeMap<DeviceId, Keypad>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum IssuedNumber {
    /// The id that a badge with this card has.
    Card(Arc<str>),
    /// A gateway is drawing a short code.
    Requested,
    /// A short code. Gateways derive it from `seed` with the key of the mesh.
    Code { hash: Arc<str>, seed: Arc<str> },
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Keypad {
    /// Wrong PINs, each less than a pause after the one before.
    pub failures: u32,
    pub failed_at: Timestamp,
    pub first_half: Option<FirstHalf>,
}

/// A card that waits for the PIN of its holder.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FirstHalf {
    pub holder: PersonId,
    /// The id of the badge. A short code has none.
    pub badge: Option<Arc<str>>,
    /// The credential that the number stands for, if it is no badge of a person.
    pub credential: Option<CredentialId>,
    pub at: Timestamp,
}

impl Badges {
    pub fn is_empty(&self) -> bool {
        self.declared.is_empty() && self.numbers.is_empty() && self.keypads.is_empty()
    }
}

impl IssuedNumber {
    /// What a presentation is looked up by.
    pub fn key(&self) -> Option<&Arc<str>> {
        match self {
            Self::Card(key) | Self::Code { hash: key, .. } => Some(key),
            Self::Requested => None,
        }
    }
}

/// Derived from the state, and never stored.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct BadgeIndex {
    /// People by the ids of the numbers in their key `cards`, with and without separators.
    pub(crate) listed: MultiMap,
    /// Ids of declared badges by holder.
    pub(crate) held: MultiMap,
    /// Ids of the PINs that open doors alone, by hash.
    pub(crate) pins: MultiMap,
    /// Credentials by [`IssuedNumber::key`].
    pub(crate) issued: MultiMap,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct MultiMap(SharedSet<(Arc<str>, Arc<str>)>);

impl MultiMap {
    pub fn get<'a>(&'a self, key: &str) -> impl Iterator<Item = &'a Arc<str>> + use<'a> {
        let key: Arc<str> = key.into();
        self.0.range((key.clone(), Arc::<str>::default())..).take_while(move |(of, _)| *of == key).map(|(_, value)| value)
    }

    fn set(&mut self, key: Arc<str>, value: Arc<str>, is_present: bool) {
        if is_present {
            self.0.insert((key, value));
        } else {
            self.0.remove(&(key, value));
        }
    }
}

impl BadgeIndex {
    pub(in crate::state) fn of(people: &DeclaredPeople, badges: &Badges) -> Self {
        let mut index = Self::with_listed(MultiMap::default(), badges);
        people.values().for_each(|person| index.set_person(person, true));
        index
    }

    pub(in crate::state) fn with_listed(listed: MultiMap, badges: &Badges) -> Self {
        let mut index = Self { listed, ..Self::default() };
        badges.declared.iter().for_each(|(id, badge)| index.set_badge(id, badge, true));
        badges.numbers.iter().for_each(|(credential, number)| index.set_number(credential, number, true));
        index
    }

    pub(crate) fn set_person(&mut self, person: &Person, is_present: bool) {
        for card in &person.cards {
            for id in BadgeKind::Card.id_of(card).into_iter().chain([BadgeKind::Card.id(&without_separators(card))]) {
                self.listed.set(id, person.id.to_text(), is_present);
            }
        }
    }

    pub(crate) fn set_badge(&mut self, id: &Arc<str>, badge: &Badge, is_present: bool) {
        self.held.set(badge.holder.to_text(), id.clone(), is_present);
        if badge.alone {
            badge.hashes().for_each(|hash| self.pins.set(hash.clone(), id.clone(), is_present));
        }
    }

    pub(crate) fn set_number(&mut self, credential: &CredentialId, number: &IssuedNumber, is_present: bool) {
        if let Some(key) = number.key() {
            self.issued.set(key.clone(), credential.as_str().into(), is_present);
        }
    }
}
