//! Who holds a badge, and which credential a number stands for. Every lookup uses an index, and works on the state of the mesh and of a site.

use crate::people::identity::is_active;
use crate::state::State;
use crate::state::credential::Credential;
use spalla_shared::card_format::{CardError, CardFormats, normalise_number};
use spalla_shared::id::{CredentialId, DeviceId, PersonId};
use spalla_shared::names::name_key;
use spalla_shared::resource::{Badge, BadgeKind, BadgeState, Device, Person, without_separators};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Whose a badge is, and whether it identifies them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    /// `None`: the holder was deleted, or two people have the badge.
    pub holder: Option<PersonId>,
    pub standing: Standing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    Active,
    Suspended,
    /// Its holder has borrowed a spare card.
    Replaced,
    Lost,
    Expired,
    HolderInactive,
    /// Two active people have it, for example after one of them has returned.
    Conflict,
}

impl Standing {
    /// The reason of the denial in the audit trail.
    pub fn denial(self) -> Option<&'static str> {
        match self {
            Self::Active => None,
            Self::Suspended => Some("badge-suspended"),
            Self::Replaced => Some("badge-replaced"),
            Self::Lost => Some("badge-lost"),
            Self::Expired => Some("badge-expired"),
            Self::HolderInactive => Some("person-inactive"),
            Self::Conflict => Some("badge-conflict"),
        }
    }

    /// Whether the number can stand for somebody else.
    pub fn is_free(self) -> bool {
        matches!(self, Self::Expired | Self::HolderInactive)
    }
}

/// `None`: no one has the badge with this id.
pub fn find(state: &State, id: &str, now: Timestamp) -> Option<Claim> {
    let declared = state.badges.declared.get(id);
    if let Some(lost) = declared.filter(|badge| badge.is_lost()) {
        return Some(Claim { holder: Some(lost.holder.clone()).filter(|holder| !holder.is_empty()), standing: Standing::Lost });
    }
    let mut holders: Vec<&PersonId> = listing(state, id).map(|person| &person.id).collect();
    if let Some(badge) = declared.filter(|badge| !badge.listed && !badge.holder.is_empty() && !holders.contains(&&badge.holder)) {
        holders.push(&badge.holder);
    }
    let is_card = declared.is_none_or(|badge| badge.kind() == BadgeKind::Card);
    let is_replaced = |holder: &PersonId| is_card && spare_of(state, holder, now).is_some_and(|(spare, _)| **spare != *id);
    let claim = |holder: &PersonId| {
        let standing = match declared.filter(|badge| badge.holder == *holder).map(|badge| badge.state_at(now)) {
            _ if !is_active(state, holder) => Standing::HolderInactive,
            None | Some(BadgeState::Active) if is_replaced(holder) => Standing::Replaced,
            None | Some(BadgeState::Active) => Standing::Active,
            Some(BadgeState::Suspended) => Standing::Suspended,
            Some(BadgeState::Lost) => Standing::Lost,
            Some(BadgeState::Expired) => Standing::Expired,
        };
        Claim { holder: Some(holder.clone()), standing }
    };
    let (mut free, mut held): (Vec<Claim>, Vec<Claim>) = holders.into_iter().map(claim).partition(|claim| claim.standing.is_free());
    if held.len() > 1 { Some(Claim { holder: None, standing: Standing::Conflict }) } else { held.pop().or_else(|| free.pop()) }
}

/// The spare card that the person has borrowed, with its id. It ends by the clock of each group, so also in a building that is cut off.
pub fn spare_of<'a>(state: &'a State, person: &str, now: Timestamp) -> Option<(&'a Arc<str>, &'a Badge)> {
    let mut held = state.index.badges.held.get(person).filter_map(|id| state.badges.declared.get_key_value(id));
    held.find(|(_, badge)| badge.is_lent(now))
}

/// The PIN of the person, if it is active.
pub fn active_pin<'a>(state: &'a State, person: &str, now: Timestamp) -> Option<&'a Badge> {
    let id = BadgeKind::Pin.id(person);
    find(state, &id, now).filter(|claim| claim.standing == Standing::Active)?;
    state.badges.declared.get(&id).filter(|badge| badge.pin_hash.is_some())
}

/// The people who have the card with this id in their key `cards`.
pub fn listing<'a>(state: &'a State, id: &'a str) -> impl Iterator<Item = &'a Person> {
    let has_it = move |person: &&Person| person.cards.iter().any(|card| BadgeKind::Card.id_of(card).as_deref() == Some(id));
    state.index.badges.listed.get(id).filter_map(|person| state.people.get(&**person)).filter(has_it)
}

/// The active people who have a card with the characters of `number`, whatever its separators.
pub fn listing_similar<'a>(state: &'a State, number: &'a str) -> impl Iterator<Item = &'a Person> {
    let people = state.index.badges.listed.get(&BadgeKind::Card.id(&without_separators(number)));
    people.filter_map(|person| state.people.get(&**person)).filter(move |person| person.is_active() && person.has_card(number))
}

/// Everybody who keeps the card or plate with this id from being given to somebody else.
pub fn holders(state: &State, id: &str, now: Timestamp) -> Vec<PersonId> {
    let listed = listing(state, id).filter(|person| person.is_active()).map(|person| person.id.clone());
    let is_held = |badge: &&Badge| !badge.listed && badge.state_at(now) != BadgeState::Expired && is_active(state, &badge.holder);
    let declared = state.badges.declared.get(id).filter(is_held).map(|badge| badge.holder.clone());
    let issued = credentials(state, id).filter(|credential| is_current(credential, now)).map(|credential| person_of(credential).into());
    listed.chain(declared).chain(issued).collect()
}

/// The badges of a person by id, with those that only the key `cards` has.
pub fn of_person(state: &State, person: &str) -> Vec<(Arc<str>, Badge)> {
    let Some(person) = state.people.get(person) else { return Vec::new() };
    let mut badges: Vec<(Arc<str>, Badge)> = Vec::new();
    for (id, card) in person.cards.iter().filter_map(|card| Some((BadgeKind::Card.id_of(card)?, card))) {
        let declared = state.badges.declared.get(&id).filter(|badge| badge.holder == person.id || badge.is_lost());
        if !badges.iter().any(|(known, _)| *known == id) {
            badges.push((id, declared.cloned().unwrap_or_else(|| Badge::of_listed_card(&person.id, card))));
        }
    }
    for (id, badge) in state.index.badges.held.get(&person.id).filter_map(|id| state.badges.declared.get_key_value(id)) {
        if (!badge.listed || badge.is_lost()) && !badges.iter().any(|(known, _)| known == id) {
            badges.push((id.clone(), badge.clone()));
        }
    }
    // A card that was handed in can belong to somebody else by now.
    let is_of_other = |claim: Claim| !claim.standing.is_free() && claim.holder.is_some_and(|holder| holder != person.id);
    badges.retain(|(id, badge)| badge.is_lost() || !find(state, id, state.time_of_day()).is_some_and(is_of_other));
    badges
}

/// The ids of the PINs with this hash that open doors alone.
pub fn pins<'a>(state: &'a State, hash: &str) -> impl Iterator<Item = &'a Arc<str>> + use<'a> {
    state.index.badges.pins.get(hash)
}

/// The credential of this group with this card id, or this hash of a short code: a current one, or else the one that ended last.
pub fn credential<'a>(state: &'a State, key: &str, now: Timestamp) -> Option<&'a Credential> {
    let rank = |credential: &&Credential| {
        (is_current(credential, now), credential.valid_from <= now, credential.revoked_at.unwrap_or(credential.valid_until))
    };
    credentials(state, key).max_by_key(rank)
}

pub(crate) fn credentials<'a>(state: &'a State, key: &str) -> impl Iterator<Item = &'a Credential> + use<'a> {
    state.index.badges.issued.get(key).filter_map(move |id| state.credentials.get(&CredentialId::new(id)))
}

pub fn is_current(credential: &Credential, now: Timestamp) -> bool {
    credential.revoked_at.is_none() && now < credential.valid_until
}

/// The id that the holder has if they are a declared person.
pub fn person_of(credential: &Credential) -> &str {
    credential.holder.strip_prefix("user:").unwrap_or(&credential.holder)
}

/// The normalised number of the card in the data of an event of `reader`. `None`: it has no card.
pub fn read_card(state: &State, reader: &DeviceId, data: &Value) -> Option<Result<String, CardError>> {
    read_card_in(format_of(state, reader), data)
}

/// The id that a badge with the card or the plate in the data would have, by which records can be searched. It opens nothing, so a card of
/// another facility has one too.
pub fn number_id(state: &State, reader: &DeviceId, data: &Value) -> Option<Arc<str>> {
    let format = format_of(state, reader);
    let number = match read_card_in(format, data) {
        None => return BadgeKind::Plate.id_of(&text(data, "plate")?),
        Some(Err(CardError::WrongFacility)) => read_card_in(format.map(CardFormats::with_any_facility).as_ref(), data)?,
        Some(number) => number,
    };
    Some(BadgeKind::Card.id(&number.ok()?))
}

fn read_card_in(format: Option<&CardFormats>, data: &Value) -> Option<Result<String, CardError>> {
    let (card, bits) = (text(data, "card"), text(data, "bits"));
    let length = frame_length(data);
    Some(match (format, card, bits) {
        (_, None, None) => return None,
        (Some(format), _, Some(bits)) => length.ok_or(CardError::WrongFormat).and_then(|length| format.read_bits(&bits, length)),
        (Some(format), Some(card), None) => format.read_text(&card),
        (None, Some(card), _) => normalise_number(&card).ok_or(CardError::WrongFormat),
        (None, None, Some(_)) => Err(CardError::NoFormat),
    })
}

/// How many `bits` a reader has reported.
pub fn frame_length(data: &Value) -> Option<u32> {
    data.get("length").and_then(Value::as_i64).and_then(|length| u32::try_from(length).ok())
}

/// A field that a device sends as text or as a whole number, unless it is empty.
pub fn text(data: &Value, key: &str) -> Option<Arc<str>> {
    match data.get(key)? {
        Value::String(text) if !text.is_empty() => Some(text.clone()),
        Value::Int(number) => Some(number.to_string().into()),
        _ => None,
    }
}

/// The person whose card a controller reports. Opens nothing, so a number without separators also finds one with them.
pub fn reported_holder(state: &State, device: &DeviceId, data: &Value, now: Timestamp) -> Option<PersonId> {
    let number = read_card(state, device, data)?.ok()?;
    if let Some(claim) = find(state, &BadgeKind::Card.id(&number), now) {
        return claim.holder.filter(|holder| is_active(state, holder) || is_leaver_meant(state, holder, data));
    }
    let is_whole = |card: &str| normalise_number(card).is_some_and(|card| !card.contains('-'));
    let has_whole =
        |person: &Person| person.cards.iter().any(|card| is_whole(card) && without_separators(card) == without_separators(&number));
    let mut similar = listing_similar(state, &number).filter(|person| is_whole(&number) || has_whole(person));
    similar.next().filter(|_| similar.next().is_none()).map(|person| person.id.clone())
}

/// The card of somebody who has left may have been passed on, so a reported name must be theirs, though it can be abbreviated. Without a
/// name, it is theirs while they count as inside: the roll call would have two rows for one card.
fn is_leaver_meant(state: &State, leaver: &str, data: &Value) -> bool {
    let Some(person) = state.people.get(leaver) else { return false };
    let Some(name) = text(data, "name") else { return state.presence.get(leaver).is_some_and(|seen| seen.inside) };
    let (own, reported) = (name_key(&person.name), name_key(&name));
    let abbreviates =
        |short: &str, long: &str| !short.is_empty() && short.split(' ').all(|start| long.split(' ').any(|word| word.starts_with(start)));
    abbreviates(&reported, &own) || abbreviates(&own, &reported)
}

/// The readers that never report this card of the lists, because of their card format.
pub fn unfit_readers<'a>(state: &'a State, card: &'a str) -> impl Iterator<Item = &'a Device> {
    let readers = state.devices.values().map(|known| &known.device).filter(|device| device.opens.is_some());
    readers.filter(move |reader| format_of(state, &reader.id).is_some_and(|format| !format.has_card(card)))
}

pub(crate) fn format_of<'a>(state: &'a State, reader: &DeviceId) -> Option<&'a CardFormats> {
    let own = state.devices.get(reader).and_then(|known| known.device.card_format.as_ref());
    own.or_else(|| state.sites.get(reader.site().as_str())?.card_format.as_ref())
}
