//! Who stands behind an actor, and whether they may still act. Every login, token and code depends on these two answers.

use crate::state::State;
use crate::state::identity::{ApiToken, LoginCode, TokenKind};
use crate::state::provenance::has_left;
use spalla_shared::id::{Actor, InstanceId, PersonId};
use spalla_shared::resource::Person;
use spalla_shared::resource::policy::{PolicyAction, PolicyMode};
use std::collections::BTreeSet;

/// Flows that have started one another.
const FLOW_CHAIN_MAX: usize = 16;

/// The ids of all people who stand behind `actor`: a person, an operator of the control plane, whoever owns a token or has received its
/// secret, and whoever has started a flow. Only the state of the mesh group has tokens. Empty for what no person controls, and for a token or
/// an instance that no longer exists.
pub fn humans_behind(state: &State, actor: &Actor) -> BTreeSet<PersonId> {
    let mut actor = actor;
    for _ in 0..FLOW_CHAIN_MAX {
        let Some(id) = actor.as_str().strip_prefix("flow:") else { break };
        let Some(instance) = state.instances.get(&InstanceId::new(id)) else { break };
        actor = &instance.started_by;
    }
    match actor.as_str().split_once(':') {
        Some(("user", id)) => BTreeSet::from([id.into()]),
        Some(("cloud", name)) => namesakes(state, name).map(|person| person.id.clone()).chain([name.into()]).collect(),
        Some(("token", name)) => {
            state.identity.token_named(name).map(|(_, token)| state.identity.kind_of(token).people()).unwrap_or_default()
        }
        _ => BTreeSet::new(),
    }
}

/// Whether one of the two people could have chosen the password of the other, so that they can be one human.
pub fn share_a_login(state: &State, one: &str, other: &str) -> bool {
    let knows = |person: &str, owner: &str| state.identity.accounts.get(owner).is_some_and(|account| account.known_to.contains(person));
    knows(one, other) || knows(other, one)
}

/// Remembers who has held a code that is now used, if four-eyes control is in force. A new password shuts earlier holders out; so that it
/// does, the passkeys end that they could have added.
pub(crate) fn record_holders(state: &mut State, code: &LoginCode, sets_password: bool) {
    let mut enforced = state.policies.values().filter(|policy| policy.mode == PolicyMode::Enforce);
    let is_controlled = enforced.any(|policy| policy.applies_to.actions.contains(&PolicyAction::Change));
    let mut holders = if is_controlled && !code.is_mailed { humans_behind(state, &code.by) } else { BTreeSet::new() };
    // Whoever knows the login of the creator could have created it, also for that login itself.
    let indirect = holders.iter().filter_map(|id| state.identity.accounts.get(id)).flat_map(|account| &account.known_to);
    let indirect: Vec<PersonId> = indirect.cloned().collect();
    holders.extend(indirect);
    holders.remove(&code.person);
    let account = state.identity.account_mut(&code.person);
    if sets_password && !account.known_to.is_subset(&holders) {
        account.known_to.clear();
        account.passkeys.clear();
        account.remove_push_devices();
    }
    account.known_to.extend(holders);
}

/// Whether `actor` may still act. False for a person who has left or whose login was removed, for their personal tokens, for a token that was
/// removed or has expired, and for an operator of the control plane who has left this organisation.
pub fn has_standing(state: &State, actor: &Actor) -> bool {
    match actor.as_str().split_once(':') {
        Some(("user", id)) => may_log_in(state, id),
        Some(("cloud", name)) => {
            // Somebody who has returned can have a second record with the same address.
            let are_active: Vec<bool> = namesakes(state, name).map(Person::is_active).collect();
            if are_active.is_empty() { !has_left(state, name) } else { are_active.contains(&true) }
        }
        Some(("token", name)) => {
            state.identity.token_named(name).is_some_and(|(_, token)| token.expires_at > state.clock && is_backed(state, token))
        }
        _ => true,
    }
}

/// Whether the person is declared and active, and their login was not removed.
pub fn may_log_in(state: &State, person: &str) -> bool {
    is_active(state, person) && state.identity.accounts.get(person).is_none_or(|account| !account.is_blocked)
}

pub(crate) fn is_active(state: &State, person: &str) -> bool {
    state.people.get(person).is_some_and(Person::is_active)
}

/// Whether the token has no owner, or one who may log in.
pub fn is_backed(state: &State, token: &ApiToken) -> bool {
    match state.identity.kind_of(token) {
        TokenKind::Personal { owner } => may_log_in(state, &owner),
        TokenKind::Service { .. } => true,
    }
}

/// The people whose id or address is the name of an operator of the control plane.
fn namesakes<'a>(state: &'a State, name: &'a str) -> impl Iterator<Item = &'a Person> {
    state.people.values().filter(move |person| is_named(person, name))
}

pub(crate) fn is_named(person: &Person, name: &str) -> bool {
    person.id.eq_ignore_ascii_case(name) || person.contact.get("email").is_some_and(|address| address.eq_ignore_ascii_case(name))
}
