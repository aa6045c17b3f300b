//! Logins with an identity provider. The gateway has verified who it is; here, the person gets the roles of their groups.

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::legacy::v2;
use crate::people::draft::Draft;
use crate::state::State;
use crate::state::identity::ProviderLink;
use crate::state::person_change::Field;
use crate::state::provenance::{self, Source};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, PersonId, RoleName};
use spalla_shared::value::Value;
use std::sync::Arc;

/// The account that belongs to `subject`, if it is linked and has these roles already. Then a login changes nothing, and needs no quorum.
pub fn linked_account<'a>(state: &'a State, subject: &str, roles: &[RoleName]) -> Option<(&'a PersonId, u64)> {
    let (person, account) = state.identity.accounts.iter().find(|(_, account)| is_linked(account.provider.as_deref(), subject))?;
    let link = account.provider.as_deref()?;
    let has = |role: &RoleName| state.people.get(person).is_some_and(|known| known.roles.contains(role));
    let is_current = !account.is_blocked && roles.iter().all(has) && link.roles.iter().all(|role| roles.contains(role));
    is_current.then_some((person, account.epoch))
}

fn is_linked(link: Option<&ProviderLink>, subject: &str) -> bool {
    link.is_some_and(|link| *link.subject == *subject)
}

/// `subject`: the issuer, and the id of the person there. A person who is not declared needs a role from their groups.
pub(super) fn handle(context: &mut ApplyContext, subject: &Arc<str>, person: &PersonId, name: &Arc<str>, roles: &[RoleName]) -> Reply {
    let forbidden = |message: String| Err(Rejection::new("forbidden", message));
    let accounts = &context.state.identity.accounts;
    if accounts.is_empty() {
        return forbidden("this mesh has no operator yet: first log in with the link of `spalla init`".into());
    }
    // The address of a person can change at the provider, and a new employee can get the address of a former one.
    let linked = accounts.iter().find(|(_, account)| is_linked(account.provider.as_deref(), subject)).map(|(id, _)| id.clone());
    let id = linked.unwrap_or_else(|| person.clone());
    let account = accounts.get(&id);
    if account.is_some_and(|account| account.is_blocked) {
        return forbidden(format!("the login of {id} is blocked; an operator can create a login code"));
    }
    if !provenance::departures(context.state, &id).is_empty() {
        return forbidden(format!("{id} has left and cannot log in; ask an operator"));
    }
    let link = account.and_then(|account| account.provider.as_deref());
    if link.is_some() && !is_linked(link, subject) {
        return forbidden(format!(
            "{id} belongs to another account of the identity provider; an operator can remove the login of {id} first"
        ));
    }
    if roles.is_empty() && !context.state.people.contains_key(&id) {
        return forbidden(format!("{id} has no access: the person is not declared, and their groups have no role here; ask an operator"));
    }
    let earlier: Vec<RoleName> = link.map(|link| link.roles.clone()).unwrap_or_default();
    set_roles(context, &id, name, &earlier, roles);
    let account = context.state.identity.account_mut(&id);
    account.provider = Some(Box::new(ProviderLink { subject: subject.clone(), roles: roles.to_vec() }));
    Ok(Accepted::Account { person: id, epoch: account.epoch })
}

/// Replaces the roles that the person had from their groups. Declared ones remain.
fn set_roles(context: &mut ApplyContext, id: &PersonId, name: &Arc<str>, earlier: &[RoleName], roles: &[RoleName]) {
    let is_changed = store_roles(context, id, name, earlier, roles);
    if let Some(person) = context.state.people.get(id).filter(|_| is_changed) {
        let names = Value::array(person.roles.iter().cloned().map(Value::from).collect());
        context.state.declared_index = context.index;
        context.audit(Actor::user(id), AuditAction::PersonRolesProvided, format!("user:{id}"), Value::object([("roles", names)]));
    }
}

/// Returns whether the person has changed.
fn store_roles(context: &mut ApplyContext, id: &PersonId, name: &Arc<str>, earlier: &[RoleName], roles: &[RoleName]) -> bool {
    if !context.state.rules().merges_people_by_field() {
        return v2::identity::store_roles(context, id, name, earlier, roles);
    }
    let mut draft = Draft::new(context.state, id, Source::SingleSignOn);
    if !context.state.people.contains_key(id) {
        draft.set(context.state, &Field::Name, Some(name));
    }
    earlier.iter().filter(|role| !roles.contains(role)).for_each(|role| draft.withdraw(context.state, &Field::Role(role.clone())));
    roles.iter().for_each(|role| draft.set(context.state, &Field::Role(role.clone()), Some(role.as_text())));
    draft.commit(context, &Actor::user(id))
}
