//! Which person a login with the identity provider is. Directories and SCIM often declare people by their principal name, while the ID token
//! names their address. A login never makes a second person of somebody who is known: it is that person, or it is refused.

use spalla_engine::core::permission::{self, Place};
use spalla_engine::declare::gains::is_approver;
use spalla_engine::state::person_names::is_same;
use spalla_engine::{Rejection, State};
use spalla_service::single_sign_on::ProvidedIdentity;
use spalla_shared::id::{PersonId, RoleName};
use spalla_shared::names::full_names_agree;
use spalla_shared::verb::Verb;

/// The id of the person, who can be new. Rejected with `forbidden`.
pub(super) fn resolve(state: &State, provided: &ProvidedIdentity) -> Result<PersonId, Rejection> {
    let refuse = |message: String| Err(Rejection::new("forbidden", message));
    if let Some((id, link)) = state.find_provider_link(&provided.subject) {
        return match &provided.groups_problem {
            Some(problem) if !link.roles.is_empty() => {
                refuse(format!("the identity provider has not sent your groups: {problem}; try again, or log in with your password"))
            }
            _ => Ok(id.clone()),
        };
    }
    let name = &*provided.person;
    // At many providers, people choose their other names themselves. So these can refuse a login, and never allow one.
    let Some(person) = state.find_person_by_current_name(name) else {
        if state.people_named(name).next().is_some() {
            return refuse(format!("several people have the address {name}; an operator can remove it from the others"));
        }
        return match provided.other_names.iter().find(|other| other.contains('@') && state.find_person_by_current_name(other).is_some()) {
            Some(other) => refuse(format!("{other} is known here, but not as {name}; an operator can enter that as their e-mail address")),
            None => Ok(provided.person.clone()),
        };
    };
    if is_same(&person.id, name) && !is_same(person.user_name(), name) && !person.email().is_some_and(|own| is_same(own, name)) {
        return refuse(format!(
            "{name} is the former name of a person here; an operator can declare you under another id, with this address"
        ));
    }
    // Contractors often have the address of their manager, and would get the roles of the manager's groups.
    let is_own_account = [&*person.id, person.user_name()].into_iter().any(|own| is_same(own, name));
    if !is_own_account && !full_names_agree(&person.name, &provided.name) {
        return refuse(format!("{name} is the address of a person with another name; an operator can correct that, or declare you"));
    }
    if is_same(&person.id, name) {
        return Ok(person.id.clone());
    }
    // Whoever may edit people can give a colleague their own address. That must gain them no more than a login code that they could create.
    let is_harmless = |role: &RoleName| {
        provided.roles.contains(role)
            || permission::role(state, role).allows.iter().all(|verb| matches!(verb, Verb::Approve | Verb::Invite))
    };
    let may_approve = permission::decide(state, &provided.roles, Verb::Approve, &Place::Everywhere).is_ok();
    let lacking = match person.roles.iter().find(|role| !is_harmless(role)) {
        Some(role) => format!("role {role}"),
        None if !may_approve && is_approver(state, person) => "right to approve".to_owned(),
        None => return Ok(person.id.clone()),
    };
    refuse(format!(
        "{name} belongs to {}, whose {lacking} your groups do not give; an operator can give it to one of your groups, or create a login code",
        person.id
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::identity::ProviderLink;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::Person;
    use std::sync::Arc;

    fn login(person: &str, other_name: &str) -> ProvidedIdentity {
        let (roles, other_names) = (vec!["guard".into()], vec![other_name.into()]);
        ProvidedIdentity { subject: "issuer 1".into(), person: person.into(), name: "".into(), roles, other_names, groups_problem: None }
    }

    #[test]
    fn a_login_is_the_known_person_or_is_refused() {
        let mut state = State::new(GroupId::mesh());
        for (id, role, key, value) in [
            ("Nina@a", "operator", "phone", "1"),
            ("u1@corp", "guard", "email", "Kai@a"),
            ("u2@corp", "operator", "email", "olga@a"),
            ("u3@corp", "host", "email", "desk@a"),
            ("u4@corp", "host", "email", "desk@a"),
            ("u5@corp", "reception", "email", "rita@a"),
            ("vera@a", "host", "user-name", "vera.meier@a"),
        ] {
            let (roles, contact) = (vec![role.into()], [(key.into(), value.into())].into());
            state.people.insert(id.into(), Person { id: id.into(), roles, contact, ..Person::default() });
        }
        for (person, other_name, expected) in [
            ("nina@a", "", Ok("Nina@a")),
            ("kai@a", "", Ok("u1@corp")),
            ("new@a", "u9@corp", Ok("new@a")),
            ("vera.meier@a", "", Ok("vera@a")),
            ("rita@a", "U5@corp", Err("whose role reception")),
            ("rita@a", "", Err("whose role reception")),
            ("olga@a", "U2@corp", Err("whose role operator")),
            ("desk@a", "u4@corp", Err("several people")),
            ("olga@a", "", Err("whose role operator")),
            ("desk@a", "", Err("several people")),
            ("new@a", "u2@corp", Err("is known here")),
            ("vera@a", "", Err("former name")),
        ] {
            match (resolve(&state, &login(person, other_name)), expected) {
                (Ok(id), Ok(expected)) => assert_eq!(&*id, expected),
                (Err(refusal), Err(expected)) => assert!(refusal.message.contains(expected), "{refusal:?}"),
                (found, _) => panic!("{person} {other_name}: {found:?}"),
            }
        }
    }

    #[test]
    fn a_manager_is_not_the_contractor_who_has_their_address() {
        let mut state = State::new(GroupId::mesh());
        let contact = [("email".into(), "kai@a".into())].into();
        state.people.insert("c1".into(), Person { id: "c1".into(), name: "Cem Aydin".into(), contact, ..Person::default() });
        for (name, other_name, is_accepted) in [("Kai Berg", "", false), ("Aydin, Cem", "", true), ("Cem Berg", "c1", false)] {
            let provided = ProvidedIdentity { name: name.into(), ..login("kai@a", other_name) };
            assert_eq!(resolve(&state, &provided).is_ok(), is_accepted, "{name}");
        }
    }

    #[test]
    fn an_address_alone_does_not_give_the_vote_of_an_approver() {
        let mut state = State::new(GroupId::mesh());
        let (roles, contact) = (vec!["security".into()], [("email".into(), "kai@a".into())].into());
        state.people.insert("u1".into(), Person { id: "u1".into(), roles, contact, ..Person::default() });
        let without_groups = ProvidedIdentity { roles: Vec::new(), ..login("kai@a", "u1") };
        assert!(resolve(&state, &without_groups).is_ok());
        let policy = serde_json::json!({
            "name": "vault", "mode": "enforce", "applies_to": { "actions": ["grant"] }, "require": { "approval": { "by": ["role:security"] } }
        });
        state.policies.insert("vault".into(), Arc::new(serde_json::from_value(policy).unwrap()));
        assert!(resolve(&state, &without_groups).unwrap_err().message.contains("right to approve"));
        assert!(resolve(&state, &ProvidedIdentity { roles: vec!["security".into()], ..without_groups }).is_ok());
    }

    #[test]
    fn groups_that_are_not_known_take_no_role_and_keep_out_only_who_has_one_from_them() {
        let provided = ProvidedIdentity { roles: Vec::new(), groups_problem: Some("status 503".into()), ..login("kai@a", "") };
        for (roles, is_accepted) in [(vec![], true), (vec!["guard".into()], false)] {
            let mut state = State::new(GroupId::mesh());
            let link = ProviderLink { subject: provided.subject.clone(), roles };
            state.identity.accounts.entry("kai@a".into()).or_default().provider = Some(Box::new(link));
            assert_eq!(resolve(&state, &provided).is_ok(), is_accepted);
        }
    }
}
