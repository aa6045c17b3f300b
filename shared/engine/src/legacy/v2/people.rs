//! What ended when a person left, before logins and tokens had owners.

use crate::core::context::ApplyContext;
use crate::state::identity::ApiToken;
use spalla_shared::id::{Actor, PersonId};
use std::sync::Arc;

pub(crate) fn end_logins(context: &mut ApplyContext, person: &PersonId) {
    let identity = &mut context.state.identity;
    let actor = Actor::user(person);
    if let Some(account) = identity.accounts.get_mut(person) {
        account.epoch += 1;
        account.password_hash = None;
        account.is_blocked = true;
    }
    identity.login_codes.retain(|_, code| code.person != *person);
    let is_own = |token: &ApiToken| token.by == actor || identity.creator_of_token(&token.by) == Some(&actor);
    let own: Vec<Arc<str>> = identity.api_tokens.iter().filter(|(_, token)| is_own(token)).map(|(hash, _)| hash.clone()).collect();
    own.iter().for_each(|hash| drop(identity.api_tokens.remove(hash)));
}
