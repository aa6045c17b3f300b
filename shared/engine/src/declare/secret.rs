//! Stores encrypted secrets, and the public keys for which they are encrypted. Nothing here encrypts or decrypts: the gateways do.

use super::{deploy, unused_secrets};
use crate::Rejection;
use crate::command::{Accepted, Checked, Reply, SecretCommand};
use crate::core::context::ApplyContext;
use crate::flows::schedule;
use crate::state::State;
use crate::state::badge::KEY_SECRET;
use crate::state::secret::{SealedSecret, StoredSecret};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::resource::Resource;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Rejected with `invalid`, `forbidden` (a removed gateway), `stale`, and the codes of a deploy.
pub(crate) fn handle(context: &mut ApplyContext, command: &SecretCommand) -> Reply {
    if context.state.group != GroupId::mesh() {
        return Err(Rejection::new("invalid", "secrets are stored in the mesh group"));
    }
    match command {
        SecretCommand::SetKeys { node, keys } => {
            let State { roster, secrets, .. } = &mut *context.state;
            if roster.is_removed(*node) {
                return Err(Rejection::new("forbidden", format!("gateway {node} was removed from the mesh")));
            }
            secrets.keys.retain(|node, _| !roster.is_removed(*node));
            let before = secrets.keys.insert(*node, keys.clone());
            if before.as_ref() == Some(keys) {
                return Ok(Accepted::Duplicate);
            }
            if before.is_some_and(|before| before.own == keys.own) {
                let data = Value::object([("authorities", Value::array(keys.authorities.iter().cloned().map(Value::String).collect()))]);
                context.audit(Actor::system(), AuditAction::MeshAuthoritiesChanged, node.to_string(), data);
            }
            Ok(Accepted::Applied)
        }
        SecretCommand::Declare { resources, secrets, checked, by } => declare(context, resources, secrets, *checked, by),
        SecretCommand::CreateBadgeKey { .. } if context.state.secrets.stored.contains_key(KEY_SECRET) => Ok(Accepted::Duplicate),
        SecretCommand::CreateBadgeKey { sealed } => {
            context.state.secrets.stored.insert(KEY_SECRET.into(), StoredSecret { sealed: sealed.clone(), version: context.index });
            context.audit(
                Actor::system(),
                AuditAction::SecretStored,
                KEY_SECRET,
                Value::object([("destination", Value::String(sealed.destination.clone()))]),
            );
            Ok(Accepted::Applied)
        }
        SecretCommand::Reseal { name, version, sealed } => match context.state.secrets.stored.get_mut(name) {
            Some(stored) if stored.version == *version && stored.sealed.destination == sealed.destination => {
                *stored = StoredSecret { sealed: sealed.clone(), version: context.index };
                Ok(Accepted::Applied)
            }
            _ => Err(Rejection::new(deploy::STALE, format!("secret `{name}` has changed since it was read"))),
        },
    }
}

/// The public keys for which each secret must be encrypted: those of the members, and of the authorities that they trust.
pub fn recipients(state: &State) -> BTreeSet<Arc<str>> {
    let members = state.secrets.keys.iter().filter(|(node, _)| !state.roster.is_removed(**node));
    members.flat_map(|(_, keys)| keys.all()).cloned().collect()
}

fn declare(
    context: &mut ApplyContext,
    resources: &[Resource],
    secrets: &BTreeMap<Arc<str>, Arc<SealedSecret>>,
    checked: Checked,
    by: &Actor,
) -> Reply {
    let deployed = deploy::deploy(context, resources, checked, by)?;
    schedule::refresh(context);
    for (name, sealed) in secrets {
        if unused_secrets::is_used(context.state, name, sealed) {
            context.state.secrets.stored.insert(name.clone(), StoredSecret { sealed: sealed.clone(), version: context.index });
            context.audit(
                by.clone(),
                AuditAction::SecretStored,
                name,
                Value::object([("destination", Value::String(sealed.destination.clone()))]),
            );
        }
    }
    Ok(deployed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::declare::{references, validation};
    use crate::{Command, Entry, apply};
    use spalla_shared::resource;
    use spalla_shared::resource::MailServer;
    use spalla_shared::semantics::MESH_SECRETS;
    use spalla_shared::time::Timestamp;

    const MAIL: &str = "{ kind: organisation, mail: { host: smtp.example.com, sender: a@example.com, user: anna } }";

    fn run(state: &mut State, command: Command) -> Reply {
        apply(state, &Entry { index: state.applied + 1, at: Timestamp(1), command }).reply
    }

    fn deploy(state: &State, yaml: &str) -> Command {
        validation::deploy(state, resource::read(yaml).unwrap(), Actor::system()).unwrap()
    }

    fn sealed(ciphertext: &str) -> Arc<SealedSecret> {
        let destination = "smtp+starttls://anna@smtp.example.com:587".into();
        Arc::new(SealedSecret { destination, ciphertext: ciphertext.into(), recipients: BTreeMap::new() })
    }

    fn store(state: &mut State, ciphertext: &str) -> Reply {
        let Command::Deploy { resources, checked, by } = deploy(state, MAIL) else { unreachable!() };
        let secrets = [(MailServer::SECRET.into(), sealed(ciphertext))].into();
        run(state, Command::Secret(SecretCommand::Declare { resources, secrets, checked, by }))
    }

    fn with_password() -> State {
        let mut state = State::new(GroupId::mesh());
        state.semantics = MESH_SECRETS;
        store(&mut state, "first").unwrap();
        assert_eq!(state.secrets.stored.len(), 1);
        state
    }

    #[test]
    fn a_password_is_removed_when_it_would_be_sent_elsewhere() {
        for (old, new, is_kept) in [
            ("a@example.com", "b@example.com", true),
            ("user: anna", "user: anna, port: 587", true),
            ("smtp.example.com", "smtp.example.org", false),
            ("user: anna", "user: anna, port: 2525", false),
            ("user: anna", "user: anna, port: 587, encryption: tls", false),
            ("user: anna", "user: ben", false),
            (", user: anna", "", false),
        ] {
            let mut state = with_password();
            let command = deploy(&state, &MAIL.replace(old, new));
            run(&mut state, command).unwrap();
            assert_eq!(!state.secrets.stored.is_empty(), is_kept, "{old} -> {new}");
        }
        let mut state = with_password();
        let key = resource::ResourceKey::new(resource::ResourceKind::Organisation, resource::Organisation::NAME);
        let command = references::deletion(&state, &key, Actor::system()).unwrap();
        run(&mut state, command).unwrap();
        assert!(state.organisation.is_none() && state.secrets.is_empty());
    }

    #[test]
    fn encrypting_an_old_password_again_does_not_replace_a_new_one() {
        let mut state = with_password();
        let version = state.secrets.stored[MailServer::SECRET].version;
        store(&mut state, "second").unwrap();
        let late = SecretCommand::Reseal { name: MailServer::SECRET.into(), version, sealed: sealed("first") };
        assert_eq!(&*run(&mut state, Command::Secret(late)).unwrap_err().code, deploy::STALE);
        assert_eq!(state.secrets.stored[MailServer::SECRET].sealed, sealed("second"));
    }

    #[test]
    fn settings_and_secrets_wait_until_all_gateways_are_upgraded() {
        let mut state = State::new(GroupId::mesh());
        state.semantics = 2;
        assert_eq!(&*store(&mut state, "first").unwrap_err().code, "unsupported");
        for yaml in ["{ kind: organisation }", "{ kind: site, name: hq, address: 1 High Street }"] {
            let command = deploy(&state, yaml);
            assert_eq!(&*run(&mut state, command).unwrap_err().code, "unsupported", "{yaml}");
        }
    }
}
