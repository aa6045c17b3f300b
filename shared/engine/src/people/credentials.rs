//! Ends the credentials and grants that flows have issued.

use crate::core::context::ApplyContext;
use crate::people::badges::changes as badges;
use crate::state::changed_people::Leavers;
use crate::state::credential::Credential;
use crate::state::index::OwnedItem;
use crate::state::provenance::names_of;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, CredentialId, GrantId, InstanceId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

/// How long an ended credential is kept, so that a denied access is recorded as `revoked` or `expired`, not as `unknown-credential`.
const ENDED_KEPT_MS: u64 = 24 * 60 * 60 * 1000;

pub(crate) fn revoke_credential(context: &mut ApplyContext, id: &CredentialId, by: &Actor) {
    let now = context.now;
    let Some(credential) = context.state.credentials.get_mut(id) else { return };
    if credential.revoked_at.is_some() {
        return;
    }
    credential.revoked_at = Some(now);
    context.state.index.remove(&credential.owner, OwnedItem::Credential(id.clone()));
    context.audit(by.clone(), AuditAction::CredentialRevoked, id.as_str(), Value::empty_object());
    if context.state.visit_of_pass(id).is_some_and(|(_, visit)| visit.journey.is_some()) {
        context.revoked_passes.push_back((id.clone(), by.clone()));
    }
    let grants: Vec<GrantId> = context.state.index.grants_for(id).cloned().collect();
    for grant in grants {
        end_grant(context, &grant, by.clone(), AuditAction::AccessRevoked);
    }
}

pub(crate) fn end_grant(context: &mut ApplyContext, id: &GrantId, by: Actor, action: AuditAction) -> bool {
    let Some(grant) = context.state.grants.remove(id) else { return false };
    context.state.index.remove_grant(&grant.owner, &grant.credential, id);
    context.state.timers.remove(&Timer { due: grant.until, kind: TimerKind::GrantExpiry { grant: id.clone() } });
    let data = Value::object([("credential", Value::from(grant.credential.as_str()))]);
    context.audit(by, action, id.as_str(), data);
    true
}

/// Handles the timer of a grant's end. The credential stays valid.
pub fn handle_grant_end(context: &mut ApplyContext, id: &GrantId) {
    if context.state.grants.get(id).is_some_and(|grant| grant.until <= context.time_of_day()) {
        end_grant(context, id, Actor::system(), AuditAction::AccessEnded);
    }
}

/// Revokes the credentials that an instance issued, and all its grants, including those on credentials of other instances.
pub fn revoke_of_instance(context: &mut ApplyContext, instance: &InstanceId) {
    let owned: Vec<OwnedItem> = context.state.index.items_of(instance).cloned().collect();
    for id in owned.iter().filter_map(|owned| if let OwnedItem::Credential(id) = owned { Some(id) } else { None }) {
        revoke_credential(context, id, &Actor::flow(instance));
    }
    for id in owned.iter().filter_map(|owned| if let OwnedItem::Grant(id) = owned { Some(id) } else { None }) {
        end_grant(context, id, Actor::flow(instance), AuditAction::AccessRevoked);
    }
}

/// Revokes the credentials of these people, with all their grants.
pub fn revoke_of_leavers(context: &mut ApplyContext, leavers: &Leavers) {
    credentials_of(context.state, leavers).iter().for_each(|(id, by)| revoke_credential(context, id, by));
}

/// Each with who has ended the access of its holder.
fn credentials_of(state: &State, leavers: &Leavers) -> Vec<(CredentialId, Actor)> {
    let declared =
        leavers.iter().filter_map(|(id, (_, by))| Some((state.people.get(id)?, by))).filter(|_| state.rules().leavers_hold_nothing());
    let names: BTreeMap<String, &Actor> = declared.flat_map(|(person, by)| names_of(person).map(move |name| (name, by))).collect();
    let staying = state.people.values().filter(|person| person.is_active() && !leavers.contains_key(&person.id));
    let names_of_others: LazyCell<BTreeSet<String>, _> = LazyCell::new(|| staying.flat_map(names_of).collect());
    let of_leaver = |credential: &Credential| {
        let holder = credential.holder.strip_prefix("user:").unwrap_or(&credential.holder);
        let by_other_name = || {
            let name = holder.trim().to_ascii_lowercase();
            names.get(&name).copied().filter(|_| !names_of_others.contains(&name))
        };
        let by = leavers.get(holder).map(|(_, by)| by).or_else(by_other_name)?;
        Some((credential.id.clone(), by.clone()))
    };
    state.credentials.values().filter_map(of_leaver).collect()
}

/// Removes the credentials that ended more than [`ENDED_KEPT_MS`] ago, unless `is_needed`.
pub(crate) fn remove_ended_credentials(state: &mut State, now: Timestamp, is_needed: impl Fn(&State, &Credential) -> bool) {
    let ended_at = |credential: &Credential| credential.revoked_at.unwrap_or(credential.valid_until).min(credential.valid_until);
    let is_over = |credential: &&Credential| ended_at(credential).plus(ENDED_KEPT_MS) <= now && !is_needed(state, credential);
    let ids: Vec<CredentialId> = state.credentials.values().filter(is_over).map(|credential| credential.id.clone()).collect();
    for credential in ids.iter().filter_map(|id| state.credentials.remove(id)) {
        state.index.remove_card(&credential);
        state.index.remove(&credential.owner, OwnedItem::Credential(credential.id));
    }
    badges::remove_unused_numbers(state);
}

/// Removes a credential that could not be signed.
pub(crate) fn remove_unsigned(state: &mut State, id: &CredentialId) {
    if let Some(credential) = state.credentials.remove(id) {
        badges::remove_number(state, &credential.id);
        state.index.remove_card(&credential);
        state.index.remove(&credential.owner, OwnedItem::Credential(credential.id));
    }
}
