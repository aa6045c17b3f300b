//! Changes badges and the numbers of credentials, together with their index.

use super::lookup;
use crate::people::revocations;
use crate::state::State;
use crate::state::badge::IssuedNumber;
use crate::state::block::Revoked;
use spalla_shared::id::CredentialId;
use spalla_shared::problem::Problem;
use spalla_shared::resource::{Badge, BadgeKind, BadgeState};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Fields in which the gateway that signs a credential reports the short code that it has drawn. Flows never see them.
pub const CODE_HASH: &str = "codeHash";
pub const CODE_SEED: &str = "codeSeed";
/// After the placeholder of a token, it makes that of the short code.
pub const CODE_SUFFIX: &str = "-code";

/// The badge with the state that it has after this declaration: applying a file again must not reactivate it.
pub(crate) fn with_state(state: &State, badge: &Badge) -> Badge {
    let known = state.badges.declared.get(&badge.id()).filter(|known| known.holder == badge.holder || known.is_lost());
    Badge { state: badge.state.or_else(|| known?.state).or(Some(BadgeState::Active)), ..badge.clone() }
}

/// Returns whether anything changed.
pub(crate) fn declare(state: &mut State, badge: &Badge) -> bool {
    let (id, badge) = (badge.id(), with_state(state, badge));
    if state.badges.declared.get(&id) == Some(&badge) {
        return false;
    }
    if badge.state != Some(BadgeState::Active) {
        revocations::await_confirmation(state, Revoked::Badge(id.clone()));
    }
    remove(state, &id);
    state.index.badges.set_badge(&id, &badge, true);
    state.badges.declared.insert(id, badge);
    true
}

pub(crate) fn remove(state: &mut State, id: &Arc<str>) -> Option<Badge> {
    let badge = state.badges.declared.remove(id)?;
    state.index.badges.set_badge(id, &badge, false);
    Some(badge)
}

/// Removes the badges of a person who is deleted. A lost card remains without its holder, so that no list brings it back, and a
/// spare card returns to the stock.
pub(crate) fn remove_holder(state: &mut State, person: &str) {
    if let Some(declared) = state.people.get(person) {
        state.index.badges.set_person(declared, false);
    }
    let ids: Vec<Arc<str>> = state.index.badges.held.get(person).cloned().collect();
    for id in &ids {
        let Some(badge) = remove(state, id) else { continue };
        if badge.is_lost() && badge.kind() == BadgeKind::Card {
            declare(state, &Badge { card: badge.card, state: badge.state, ..Badge::default() });
        } else if badge.spare {
            declare(state, &Badge::in_stock(badge.card));
        }
    }
    for keypad in state.badges.keypads.values_mut() {
        keypad.first_half.take_if(|first| *first.holder == *person);
    }
}

pub(crate) fn set_number(state: &mut State, credential: &CredentialId, number: IssuedNumber) {
    remove_number(state, credential);
    state.index.badges.set_number(credential, &number, true);
    state.badges.numbers.insert(credential.clone(), number);
}

pub(crate) fn remove_number(state: &mut State, credential: &CredentialId) {
    if let Some(number) = state.badges.numbers.remove(credential) {
        state.index.badges.set_number(credential, &number, false);
    }
}

/// Removes the numbers of credentials that are no longer kept.
pub(crate) fn remove_unused_numbers(state: &mut State) {
    let unused: Vec<CredentialId> = state.badges.numbers.keys().filter(|id| !state.credentials.contains_key(*id)).cloned().collect();
    unused.iter().for_each(|credential| remove_number(state, credential));
}

/// Whether the short code with this hash is taken. Also by an ended credential: its holder still has the code.
pub fn is_code_in_use(state: &State, hash: &str) -> bool {
    lookup::credentials(state, hash).next().is_some() || lookup::pins(state, hash).next().is_some()
}

/// Stores the short code that the gateway has drawn for a credential, if it asked for one. Returns the output for the flow.
pub(crate) fn accept_code(state: &mut State, credential: &CredentialId, output: &Value) -> Result<Value, Problem> {
    let Some(mut fields) = output.as_object().filter(|_| state.badges.numbers.get(credential) == Some(&IssuedNumber::Requested)).cloned()
    else {
        return Ok(output.clone());
    };
    match (fields.remove(CODE_HASH), fields.remove(CODE_SEED)) {
        (Some(Value::String(hash)), _) if is_code_in_use(state, &hash) => {
            return Err(Problem::spalla("conflict", 409, "the short code that was drawn is in use; issue the credential again"));
        }
        (Some(Value::String(hash)), Some(Value::String(seed))) => set_number(state, credential, IssuedNumber::Code { hash, seed }),
        // A flow test draws none.
        _ => remove_number(state, credential),
    }
    let token = output.get("token").and_then(Value::as_str).unwrap_or_default();
    fields.insert("code".into(), Value::from(format!("{token}{CODE_SUFFIX}")));
    Ok(Value::Object(Arc::new(fields)))
}

/// Why a credential of `holder` cannot have the card with this id. The other holder is not named: whoever starts a flow may see its errors.
pub(crate) fn card_refusal(state: &State, id: &str, holder: &str, now: Timestamp) -> Option<&'static str> {
    if state.badges.declared.get(id).is_some_and(Badge::is_lost) {
        return Some("the card was reported lost; use another card");
    }
    let holder = holder.strip_prefix("user:").unwrap_or(holder);
    lookup::holders(state, id, now).iter().any(|other| **other != *holder).then_some("somebody else has the card; use another card")
}
