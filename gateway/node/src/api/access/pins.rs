//! PINs and duress codes: set for a person, chosen by their holder, or taken over. Each becomes a keyed hash before anything is proposed.

use super::badges::{change, refusal, require_person};
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use crate::mesh::secrets::badge_key::{ALONE_PIN_LEN_MIN, Secret, new_seed};
use spalla_api::access::badges::{BadgeChange, SetPin};
use spalla_api::access::pins::{
    ChooseOwnPin, ExistingPin, OwnPin, PIN_LEN, ShowOwnPin, TAKEN_OVER_MAX, TakeOverPins, TakenOverPins, is_pin,
};
use spalla_api::{ApiError, Data};
use spalla_engine::State;
use spalla_engine::people::badges::lookup;
use spalla_shared::resource::{Badge, BadgeKind, BadgeState, Person, Resource};
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;

pub fn routes() -> Routes {
    Routes::default().serve(set).serve(show_own).serve(choose_own).serve(take_over)
}

async fn set(app: App, principal: Principal, SetPin { person, body }: SetPin) -> Result<Data<BadgeChange>, ApiError> {
    let len_min = if body.alone { ALONE_PIN_LEN_MIN } else { *PIN_LEN.start() };
    body.pin.iter().chain(&body.duress_code).try_for_each(|pin| check_length(pin, len_min))?;
    require_person(&app.group.state().read(), &person)?;
    let hasher = app.badge_key.get_or_create().await?;
    let pin = body.pin.clone().unwrap_or_else(|| hasher.derive(Secret::Pin, &new_seed()));
    let (id, now) = (BadgeKind::Pin.id(&person), app.group.time_of_day().now);
    let derive = |state: &State| {
        // A duress code that was chosen for use with a card can be too short for use without one.
        let is_kept = |known: &&Badge| known.state_at(now) != BadgeState::Expired && !known.is_lost() && (known.alone || !body.alone);
        let kept = state.declared_badge(&id).filter(is_kept).and_then(|known| known.duress_hash.clone());
        with_distinct_codes(Badge {
            pin_hash: Some(hasher.hash(Secret::Pin, &pin)),
            duress_hash: body.duress_code.as_ref().map(|code| hasher.hash(Secret::Pin, code)).or(kept),
            alone: body.alone,
            ..new_pin(&person)
        })
    };
    let Data { data } = change(&app, &principal, &id, derive).await?;
    Ok(Data { data: BadgeChange { pin: body.pin.is_none().then_some(pin), ..data } })
}

async fn show_own(app: App, principal: Principal, _: ShowOwnPin) -> Result<Data<OwnPin>, ApiError> {
    let Some(person) = principal.person() else { return Ok(Data { data: OwnPin::default() }) };
    let now = app.group.time_of_day().now;
    let state = app.group.state().read();
    let known = state.declared_badge(&BadgeKind::Pin.id(person));
    let is_demanded = state.all_devices().any(|device| device.requires_pin || device.demands.card_and_pin.is_some());
    let data = OwnPin {
        is_of_use: is_demanded || !lookup::of_person(&state, person).is_empty(),
        has_pin: known.is_some(),
        has_duress_code: known.is_some_and(|known| known.duress_hash.is_some()),
        may_choose: known.is_none_or(|known| may_change(known, now)),
    };
    Ok(Data { data })
}

async fn choose_own(app: App, principal: Principal, ChooseOwnPin { body }: ChooseOwnPin) -> Result<Data<BadgeChange>, ApiError> {
    let person = principal.person().ok_or_else(|| ApiError::invalid("a token has no PIN; log in as a person"))?;
    for pin in body.pin.iter().chain(&body.duress_code) {
        check_length(pin, *PIN_LEN.start())?;
        if is_easy(pin) {
            return Err(refusal("pin-easy", None, "equal or consecutive digits are guessed first; choose others".into()));
        }
    }
    let hasher = app.badge_key.get_or_create().await?;
    let [pin_hash, duress_hash] = [&body.pin, &body.duress_code].map(|pin| pin.as_ref().map(|pin| hasher.hash(Secret::Pin, pin)));
    let (id, now) = (BadgeKind::Pin.id(person), app.group.time_of_day().now);
    let derive = |state: &State| {
        let known = state.declared_badge(&id).cloned().unwrap_or_else(|| new_pin(person));
        if !may_change(&known, now) {
            return Err(refusal("pin-managed", None, "you cannot change this PIN yourself; ask whoever manages people".into()));
        }
        if pin_hash.is_none() && (known.pin_hash.is_none() || duress_hash.is_none()) {
            return Err(refusal("pin-length", None, "`pin` is missing; enter 4 to 12 digits".into()));
        }
        let (pin_hash, duress_hash) = (pin_hash.clone().or(known.pin_hash.clone()), duress_hash.clone().or(known.duress_hash.clone()));
        with_distinct_codes(Badge { pin_hash, duress_hash, ..known })
    };
    change(&app, &principal, &id, derive).await
}

async fn take_over(app: App, principal: Principal, TakeOverPins { body }: TakeOverPins) -> Result<Data<TakenOverPins>, ApiError> {
    if body.pins.len() > TAKEN_OVER_MAX {
        return Err(ApiError::invalid(format!("there are more than {TAKEN_OVER_MAX} PINs; send them in several requests")));
    }
    let mut people = BTreeSet::new();
    for ExistingPin { person, pin } in &body.pins {
        if !is_pin(pin) {
            let message =
                format!("the PIN of `{person:.80}` does not have 4 to 12 digits; a spreadsheet may have dropped its leading zeros");
            return Err(ApiError::invalid(message));
        }
        if !people.insert(person) {
            return Err(ApiError::invalid(format!("`{person:.80}` has two PINs in the list; remove one")));
        }
    }
    let hasher = app.badge_key.get_or_create().await?;
    let (mut result, mut resources) = (TakenOverPins::default(), Vec::new());
    {
        let state = app.group.state().read();
        for ExistingPin { person, pin } in &body.pins {
            if !state.person(person).is_some_and(Person::is_active) {
                result.unknown.push(person.clone());
            } else if state.declared_badge(&BadgeKind::Pin.id(person)).is_some() {
                result.kept += 1;
            } else {
                resources.push(Resource::Badge(Badge { pin_hash: Some(hasher.hash(Secret::Pin, pin)), ..new_pin(person) }));
            }
        }
    }
    result.set = resources.len();
    if !resources.is_empty() {
        let accept = |_: &State| Ok::<(), ApiError>(());
        result.pending = change_control::declare(&app.group, resources, &principal.actor, &Reason::default(), accept).await?.pending;
    }
    Ok(Data { data: result })
}

fn new_pin(person: &str) -> Badge {
    Badge { holder: person.into(), state: Some(BadgeState::Active), ..Badge::default() }
}

/// A new PIN must not undo a suspension. One that opens doors alone must be unique, and its refusal would reveal that of somebody else.
fn may_change(known: &Badge, now: Timestamp) -> bool {
    known.state_at(now) == BadgeState::Active && !known.alone
}

fn check_length(pin: &str, len_min: usize) -> Result<(), ApiError> {
    if is_pin(pin) && pin.len() >= len_min {
        return Ok(());
    }
    Err(refusal("pin-length", None, format!("this PIN must have {len_min} to {} digits; enter another one", PIN_LEN.end())))
}

fn with_distinct_codes(badge: Badge) -> Result<Badge, ApiError> {
    if badge.duress_hash == badge.pin_hash {
        return Err(refusal("pin-same", None, "the PIN and the duress code are the same; choose two different ones".into()));
    }
    Ok(badge)
}

/// Whether its digits are equal, or count up or down.
fn is_easy(pin: &str) -> bool {
    [0, 1, 9].into_iter().any(|step| pin.as_bytes().windows(2).all(|pair| (pair[1] + 10 - pair[0]) % 10 == step))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_and_consecutive_digits_are_easy() {
        assert_eq!(["0000", "1234", "7890", "654321", "1235", "4826", "1122"].map(is_easy), [true, true, true, true, false, false, false]);
    }
}
