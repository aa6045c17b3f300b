//! Finds out who has presented a card, a number plate, a PIN or a short code. It decides about no door: `control` does that with the result.
//!
//! ```text
//! card, plate, code -> badge of a person | credential of a flow | denied
//!                   -> where a PIN is demanded: waits for that of the holder
//! PIN alone         -> badge of a person | credential of a flow | denied; five wrong ones pause the keypad
//! duress code       -> as the PIN, and an alarm
//! ```
//! The gateway that receives a presentation replaces PINs and codes by their hashes, and names the credential of another group that a number
//! stands for.

use super::{demands, presence};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::people::badges::lookup::{self, Claim, Standing};
use crate::state::State;
use crate::state::badge::{FirstHalf, Keypad};
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::{Event, OwnEvent};
use spalla_shared::id::{Actor, CredentialId, DeviceId, PersonId};
use spalla_shared::resource::{Badge, BadgeKind};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Fields of a presentation that only a gateway sets. The hash of a PIN is null if the gateway cannot read the key of the mesh.
pub const PIN_HASH: &str = "pinHash";
pub use crate::people::badges::changes::CODE_HASH;
/// `true`: `credentialId` and `holder` were found by a number, not by a token.
pub const BY_NUMBER: &str = "byNumber";

// Reasons of denials for which a PIN or a code has not been checked.
pub(crate) const REASON_PAUSED: &str = "keypad-paused";
pub(crate) const REASON_UNAVAILABLE: &str = "pin-unavailable";
pub(crate) const REASON_NO_PIN: &str = "no-pin";

/// Time for the PIN after the card.
pub const PIN_WAIT_MS: u64 = 10_000;
/// Wrong PINs after which a keypad accepts none for [`PAUSE_MS`].
pub const FAILURES_MAX: u32 = 5;
pub const PAUSE_MS: u64 = 60_000;
/// Idle keypads are forgotten each time this many were added.
const SWEEP_EVERY: usize = 64;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Identified {
    /// The event has a signed token, or nothing that this module knows.
    Token,
    /// A number that stands for a credential of a flow. Whether the credential is valid has not been checked.
    Credential {
        id: CredentialId,
        /// The id that a badge with the presented card has.
        card: Option<Arc<str>>,
    },
    /// An active person with an active badge. `badge`: its id.
    Person {
        person: PersonId,
        badge: Arc<str>,
    },
    /// The first half of card with PIN: no decision yet.
    AwaitsPin,
    Denied {
        reason: &'static str,
        person: Option<PersonId>,
        badge: Option<Arc<str>>,
    },
}

/// Identifies a current presentation at `reader`, which opens `door`.
pub fn identify(context: &mut ApplyContext, event: &Event, reader: &DeviceId, door: &DeviceId) -> Identified {
    let (data, now) = (&event.data, context.now);
    if data.get("verified").is_some() && data.get(BY_NUMBER).is_none() {
        return Identified::Token;
    }
    let requires_pin =
        demands::asks_for_pin(context.state, reader, context.time_of_day()) && presence::is_entry(context.state, event) != Some(false);
    let (shown, pin) = (read_number(context.state, reader, data, now), data.get(PIN_HASH));
    if shown.is_none() && pin.is_none() {
        return Identified::Token;
    }
    // Whatever is presented ends the wait of the card before it.
    let waiting = context.state.badges.keypads.get_mut(reader).and_then(|keypad| keypad.first_half.take());
    let first = match shown {
        Some(Err(denied)) => return denied,
        Some(Ok(first)) if !requires_pin => return first_alone(first),
        Some(Ok(first)) => Some(first),
        None if !requires_pin => None,
        None => match waiting.filter(|first| now.since(first.at) <= PIN_WAIT_MS) {
            Some(first) => Some(first),
            None => return denied("card-first", None),
        },
    };
    // Also at a paused keypad: the person is in danger whether the door opens or not.
    if let Some(holder) = pin.and_then(Value::as_str).and_then(|hash| under_duress(context.state, first.as_ref(), hash)) {
        raise_duress(context, reader, door, &holder);
    }
    if is_paused(context.state, reader, now) {
        return denied(REASON_PAUSED, first.as_ref());
    }
    let identified = match (first, pin.map(Value::as_str)) {
        (first, Some(None)) => denied(REASON_UNAVAILABLE, first.as_ref()),
        (Some(first), Some(Some(hash))) => second_half(context.state, first, hash, now),
        (None, Some(Some(hash))) => pin_alone(context.state, data, hash, now),
        (Some(first), None) if pin_of(context.state, &first.holder, now).is_none() => denied(REASON_NO_PIN, Some(&first)),
        (first, None) => {
            keypad(context.state, reader, now).first_half = first;
            Identified::AwaitsPin
        }
    };
    if matches!(identified, Identified::Denied { reason: "wrong-pin", .. }) {
        record_failure(context, reader, door);
    }
    identified
}

/// The holder and the id of the card or plate in the data of an event, for the record of a presentation that is too old to be decided.
pub(crate) fn shown(state: &State, reader: &DeviceId, data: &Value, now: Timestamp) -> (Option<PersonId>, Option<Arc<str>>) {
    match read_number(state, reader, data, now) {
        Some(Ok(FirstHalf { holder, badge, credential: None, .. })) => (Some(holder), badge),
        Some(Err(Identified::Denied { person, badge, .. })) => (person, badge),
        _ => (None, None),
    }
}

/// The credential whose card waits for a PIN at `reader`. The gateway names it in the event with the PIN.
pub fn awaited_credential<'a>(state: &'a State, reader: &DeviceId) -> Option<&'a CredentialId> {
    state.badges.keypads.get(reader)?.first_half.as_ref()?.credential.as_ref()
}

/// Whose card, plate or code the event has, or its denial. `None`: it has none.
fn read_number(state: &State, reader: &DeviceId, data: &Value, now: Timestamp) -> Option<Result<FirstHalf, Identified>> {
    let badge = match (lookup::read_card(state, reader, data), lookup::text(data, "plate")) {
        (Some(Ok(number)), _) => Some(BadgeKind::Card.id(&number)),
        (Some(Err(error)), _) => return Some(Err(denied(error.reason(), None))),
        (None, Some(plate)) => BadgeKind::Plate.id_of(&plate),
        (None, None) if data.get(CODE_HASH).is_some_and(Value::is_null) => return Some(Err(denied(REASON_UNAVAILABLE, None))),
        (None, None) if data.get(CODE_HASH).is_some() || lookup::text(data, "code").is_some() => None,
        (None, None) => return None,
    };
    let claim = badge.as_ref().and_then(|id| lookup::find(state, id, state.time_of_day_at(now)));
    let key = badge.as_deref().or_else(|| data.get(CODE_HASH)?.as_str());
    let issued = issued(state, data, key, now).filter(|_| claim.as_ref().is_none_or(|claim| claim.standing.is_free()));
    Some(match (issued, claim) {
        (Some((credential, holder)), _) => Ok(FirstHalf { holder, badge, credential: Some(credential), at: now }),
        (None, Some(Claim { holder: Some(holder), standing: Standing::Active })) => {
            Ok(FirstHalf { holder, badge, credential: None, at: now })
        }
        (None, claim) => Err(denial_of(claim, badge)),
    })
}

/// The credential that a number stands for, and its holder: as the gateway has found it in either group, or else in this one.
fn issued(state: &State, data: &Value, key: Option<&str>, now: Timestamp) -> Option<(CredentialId, PersonId)> {
    let named = || Some((CredentialId::new(data.get("credentialId")?.as_str()?), lookup::text(data, "holder")?.into()));
    let own = || {
        lookup::credential(state, key?, state.time_of_day_at(now))
            .map(|credential| (credential.id.clone(), lookup::person_of(credential).into()))
    };
    data.get(BY_NUMBER).and_then(|_| named()).or_else(own)
}

fn first_alone(first: FirstHalf) -> Identified {
    match (first.credential, first.badge) {
        (Some(id), card) => Identified::Credential { id, card },
        (None, Some(badge)) => Identified::Person { person: first.holder, badge },
        (None, None) => denial_of(None, None),
    }
}

fn second_half(state: &State, first: FirstHalf, hash: &str, now: Timestamp) -> Identified {
    // The card can have ended, or changed hands, since it was presented.
    let claim = first.badge.as_ref().and_then(|id| lookup::find(state, id, state.time_of_day_at(now)));
    let is_unchanged = match (&first.credential, &claim) {
        (Some(_), claim) => claim.as_ref().is_none_or(|claim| claim.standing.is_free()),
        (None, claim) => *claim == Some(Claim { holder: Some(first.holder.clone()), standing: Standing::Active }),
    };
    match pin_of(state, &first.holder, now) {
        _ if !is_unchanged => denial_of(claim, first.badge),
        None => denied(REASON_NO_PIN, Some(&first)),
        Some(own) if own.hashes().all(|own| **own != *hash) => denied("wrong-pin", Some(&first)),
        Some(_) => first_alone(first),
    }
}

fn pin_alone(state: &State, data: &Value, hash: &str, now: Timestamp) -> Identified {
    let Some(badge) = lookup::pins(state, hash).next().cloned() else {
        let issued = issued(state, data, Some(hash), now);
        return issued.map_or_else(|| denied("wrong-pin", None), |(id, _)| Identified::Credential { id, card: None });
    };
    match lookup::find(state, &badge, state.time_of_day_at(now)) {
        Some(Claim { holder: Some(person), standing: Standing::Active }) => Identified::Person { person, badge },
        claim => denial_of(claim, Some(badge)),
    }
}

fn pin_of<'a>(state: &'a State, person: &str, now: Timestamp) -> Option<&'a Badge> {
    lookup::active_pin(state, person, state.time_of_day_at(now))
}

/// Whose duress code was typed: after the card `first`, or alone.
fn under_duress(state: &State, first: Option<&FirstHalf>, hash: &str) -> Option<PersonId> {
    let id = first.map(|first| BadgeKind::Pin.id(&first.holder)).or_else(|| lookup::pins(state, hash).next().cloned())?;
    state.badges.declared.get(&id).filter(|pin| pin.duress_hash.as_deref() == Some(hash)).map(|pin| pin.holder.clone())
}

/// The decision, its record and the commands to the door and the reader stay as they are for the PIN.
fn raise_duress(context: &mut ApplyContext, reader: &DeviceId, door: &DeviceId, holder: &PersonId) {
    let data = Value::object([("door", Value::from(door.as_str())), ("holder", Value::String(holder.to_text()))]);
    context.audit(Actor::device(reader), AuditAction::DoorDuress, door.as_str(), data.clone());
    let source = format!("/sites/{}/devices/{}", door.site(), door.name());
    let mut event = context.new_event(OwnEvent::Duress, source, Some(door.as_str().into()), data);
    event.extensions.insert(Event::ALARM.into(), Value::Bool(true));
    relay::raise(context, event, Receivers::All(OutboxClass::Alarm));
}

fn denial_of(claim: Option<Claim>, badge: Option<Arc<str>>) -> Identified {
    let reason = claim.as_ref().and_then(|claim| claim.standing.denial()).unwrap_or("unknown-badge");
    Identified::Denied { reason, person: claim.and_then(|claim| claim.holder), badge }
}

fn denied(reason: &'static str, first: Option<&FirstHalf>) -> Identified {
    Identified::Denied { reason, person: first.map(|first| first.holder.clone()), badge: first.and_then(|first| first.badge.clone()) }
}

fn is_paused(state: &State, reader: &DeviceId, now: Timestamp) -> bool {
    state.badges.keypads.get(reader).is_some_and(|keypad| keypad.failures >= FAILURES_MAX && now.since(keypad.failed_at) < PAUSE_MS)
}

/// A right PIN does not reset the count: whoever has one could otherwise try others without end.
fn record_failure(context: &mut ApplyContext, reader: &DeviceId, door: &DeviceId) {
    let now = context.now;
    let keypad = keypad(context.state, reader, now);
    keypad.failures = if now.since(keypad.failed_at) < PAUSE_MS { keypad.failures + 1 } else { 1 };
    keypad.failed_at = now;
    if keypad.failures == FAILURES_MAX {
        let data = Value::object([
            ("door", Value::from(door.as_str())),
            ("until", Value::from(context.time_of_day().plus(PAUSE_MS).to_rfc3339())),
        ]);
        context.audit(Actor::device(reader), AuditAction::KeypadPaused, reader.as_str(), data);
    }
}

fn keypad<'a>(state: &'a mut State, reader: &DeviceId, now: Timestamp) -> &'a mut Keypad {
    let keypads = &mut state.badges.keypads;
    if keypads.len() % SWEEP_EVERY == SWEEP_EVERY - 1 && !keypads.contains_key(reader) {
        let is_waiting = |keypad: &Keypad| keypad.first_half.as_ref().is_some_and(|first| now.since(first.at) <= PIN_WAIT_MS);
        keypads.retain(|_, keypad| now.since(keypad.failed_at) < PAUSE_MS || is_waiting(keypad));
    }
    keypads.entry(reader.clone()).or_default()
}

#[cfg(test)]
mod tests;
