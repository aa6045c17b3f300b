//! Secrets that are entered once and reach every gateway through the log, encrypted. A private key never leaves its gateway, and a value
//! is decrypted only for the destination for which it was entered.
//!
//! ```text
//! start              -> SetKeys: the public key of this gateway, and those of the authorities that it trusts
//! value, destination -> seal for all these keys -> Declare, together with the resource that uses it
//! keys change        -> a gateway that can decrypt the secret seals it again -> Reseal
//! restore            -> the key of the authority decrypts it, and it is sealed for the new gateway
//! ```

pub mod badge_key;
mod entered;
mod seal;

pub use entered::EnteredSecrets;
pub use seal::PrivateKey;

use crate::config::Config;
use spalla_consensus::GroupRef;
use spalla_engine::command::SecretCommand;
use spalla_engine::declare::secret;
use spalla_engine::state::secret::{GatewayKeys, SealedSecret, StoredSecret};
use spalla_engine::{Command, State};
use spalla_shared::id::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// The private key of a gateway, in its data folder.
pub const KEY_FILE: &str = "secrets.key";
/// Longest value, bytes: a password or a token, not a document.
pub const VALUE_LEN_MAX: usize = 16 * 1024;
/// Shortest time between two looks at the state, and between two attempts.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// A gateway leaves this much time to each gateway before it that can seal a secret again, so that not all of them do it.
const TURN: Duration = Duration::from_secs(1);

/// The secrets of the mesh at this gateway. Cheap to clone.
#[derive(Clone)]
pub struct MeshSecrets {
    key: Arc<PrivateKey>,
    /// The file with the certificates of the authorities that this gateway trusts.
    authorities: PathBuf,
    authorities_changed: Arc<Notify>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    #[error("it has not been entered for this server")]
    Missing,
    #[error("it is not encrypted for this gateway: start a gateway that has it, or enter it again")]
    Unreadable,
}

impl MeshSecrets {
    /// Creates the key of this gateway at its first start.
    pub fn start(config: &Config) -> io::Result<Self> {
        Ok(Self::new(PrivateKey::read_or_create(&config.data.join(KEY_FILE))?, &config.peers.ca))
    }

    pub fn new(key: PrivateKey, authorities: &Path) -> Self {
        Self { key: Arc::new(key), authorities: authorities.to_owned(), authorities_changed: Arc::default() }
    }

    /// Encrypts a value for the gateways in `mesh`. `None`: the log has a key that is not valid.
    pub fn seal(&self, mesh: &State, name: &str, destination: &str, value: &str) -> Option<Arc<SealedSecret>> {
        let mut recipients = secret::recipients(mesh);
        // The keys of a gateway that has just started may not be in the log yet.
        recipients.extend(self.keys().all().cloned());
        seal::seal(name, destination, value, &recipients)
    }

    /// The value, to be sent to `destination`.
    pub fn open(&self, mesh: &State, name: &str, destination: &str) -> Result<String, OpenError> {
        let stored = mesh.secret_for(name, destination).ok_or(OpenError::Missing)?;
        self.key.open(name, &stored.sealed).ok_or(OpenError::Unreadable)
    }

    /// To be called after the file with the authorities was replaced.
    pub fn reload_authorities(&self) {
        self.authorities_changed.notify_one();
    }

    /// The commands that give the first gateway of a restored mesh the secrets that `authority` can decrypt.
    pub fn recover(&self, node: NodeId, stored: &BTreeMap<Arc<str>, StoredSecret>, authority: &PrivateKey) -> Vec<Command> {
        let keys = self.keys();
        let resealed = reseal(authority, stored, &keys.all().cloned().collect());
        std::iter::once(SecretCommand::SetKeys { node, keys }).chain(resealed).map(Command::Secret).collect()
    }

    /// Keeps the keys of this gateway in the log, and every secret encrypted for exactly the current keys. Runs until dropped.
    pub async fn share(self, mesh: GroupRef) {
        let (node, mut applied, mut keys) = (mesh.node(), mesh.applied(), self.keys());
        let mut outdated_since = None;
        loop {
            applied.borrow_and_update();
            let work = self.work(&mesh.state().read(), node, &keys);
            let commands = match work {
                Work::Register => vec![SecretCommand::SetKeys { node, keys: keys.clone() }],
                Work::Reseal { turn, outdated, recipients } if outdated_since.get_or_insert_with(Instant::now).elapsed() >= TURN * turn => {
                    reseal(&self.key, &outdated, &recipients)
                }
                Work::Reseal { .. } => Vec::new(),
                Work::None => {
                    outdated_since = None;
                    tokio::select! {
                        changed = applied.changed() => if changed.is_err() { return },
                        () = self.authorities_changed.notified() => {
                            keys = self.keys();
                            continue;
                        }
                    }
                    Vec::new()
                }
            };
            for command in commands {
                match mesh.propose(Command::Secret(command)).await.map(|receipt| receipt.reply) {
                    Ok(Ok(_)) => {}
                    // This gateway was removed.
                    Ok(Err(rejection)) if &*rejection.code == "forbidden" => return,
                    Ok(Err(rejection)) => tracing::debug!(%rejection, "another gateway has changed the secret in the meantime"),
                    Err(error) => tracing::debug!(%error, "the keys for secrets are not updated yet"),
                }
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// Whether [`Self::share`] has work to do. Reads the file with the authorities.
    pub fn are_outdated(&self, mesh: &GroupRef) -> bool {
        let keys = self.keys();
        !matches!(self.work(&mesh.state().read(), mesh.node(), &keys), Work::None)
    }

    fn work(&self, state: &State, node: NodeId, keys: &GatewayKeys) -> Work {
        if !crate::legacy::has_mesh_secrets(state) {
            return Work::None;
        }
        if state.sealing_keys_of(node) != Some(keys) {
            return Work::Register;
        }
        let recipients = secret::recipients(state);
        let is_outdated = |sealed: &SealedSecret| sealed.recipients.contains_key(&keys.own) && !sealed.recipients.keys().eq(&recipients);
        let outdated = state.secrets_by_name().filter(|(_, stored)| is_outdated(&stored.sealed));
        let outdated: BTreeMap<_, _> = outdated.map(|(name, stored)| (name.clone(), stored.clone())).collect();
        let Some(first) = outdated.values().next() else { return Work::None };
        let before = state.sealing_keys().filter(|(id, other)| **id < node && recipients.contains(&other.own));
        let turn = before.filter(|(_, other)| first.sealed.recipients.contains_key(&other.own)).count() as u32;
        Work::Reseal { turn, outdated, recipients }
    }

    fn keys(&self) -> GatewayKeys {
        let certificates = std::fs::read(&self.authorities).unwrap_or_else(|error| {
            tracing::warn!(path = %self.authorities.display(), %error, "cannot read the authorities, which a restore of secrets needs");
            Vec::new()
        });
        GatewayKeys { own: self.key.public().clone(), authorities: seal::public_keys(&certificates) }
    }
}

enum Work {
    None,
    Register,
    /// `turn`: how many gateways can do it before this one.
    Reseal {
        turn: u32,
        outdated: BTreeMap<Arc<str>, StoredSecret>,
        recipients: BTreeSet<Arc<str>>,
    },
}

/// The commands that encrypt for `recipients` what `key` can decrypt.
fn reseal(key: &PrivateKey, stored: &BTreeMap<Arc<str>, StoredSecret>, recipients: &BTreeSet<Arc<str>>) -> Vec<SecretCommand> {
    let again = |(name, stored): (&Arc<str>, &StoredSecret)| {
        let sealed = seal::seal(name, &stored.sealed.destination, &key.open(name, &stored.sealed)?, recipients)?;
        Some(SecretCommand::Reseal { name: name.clone(), version: stored.version, sealed })
    };
    stored.iter().filter_map(again).collect()
}
