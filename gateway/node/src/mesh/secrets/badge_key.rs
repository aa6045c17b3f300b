//! The key with which gateways hash PINs, and derive short codes and the keys for push messages. It is a secret of the mesh, created when
//! it is first needed, or as soon as a flow of a site can issue a code. Reading it takes only this gateway's copy of the state, so keypads
//! work while the building is cut off.

use super::{MeshSecrets, OpenError};
use hmac::{Hmac, KeyInit, Mac};
use parking_lot::Mutex;
use sha2::Sha256;
use spalla_consensus::{GroupRef, ProposeError};
use spalla_engine::command::SecretCommand;
use spalla_engine::state::badge::{KEY_DESTINATION, KEY_SECRET};
use spalla_engine::state::visit::Visit;
use spalla_engine::{Command, Rejection, State};
use spalla_shared::flow::plan::Scope;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// Ten digits that fit into the 32 data bits of a Wiegand message.
const CODES: Range<u64> = 1_000_000_000..1 << 32;
/// Eight digits.
const PINS: Range<u64> = 10_000_000..100_000_000;

/// What a system can ask for instead. The seed of such a PIN begins with that number and a colon.
pub const PIN_DIGITS: std::ops::RangeInclusive<u32> = 4..=12;

/// Without a card, a guess is tried against all PINs at once.
pub const ALONE_PIN_LEN_MIN: usize = 6;

/// Time between two looks at the flows of the sites.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Cheap to clone.
#[derive(Clone)]
pub struct BadgeKey {
    secrets: MeshSecrets,
    mesh: GroupRef,
    /// With the version of the secret: decrypting it takes longer than a decision at a door.
    opened: Arc<Mutex<Option<(u64, Hasher)>>>,
}

#[derive(Clone)]
pub struct Hasher(Arc<Hmac<Sha256>>);

/// PINs and codes have different hashes: only keypads are throttled, so no other reader may try a PIN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secret {
    Pin,
    Code,
}

#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    #[error("this gateway cannot read the key for PINs, short codes and push messages yet; start a gateway that has it, then try again")]
    Unreadable,
    #[error("the key for PINs, short codes and push messages cannot be created: {0}")]
    Rejected(#[from] Rejection),
    #[error("the key for PINs, short codes and push messages cannot be created: {0}")]
    Propose(#[from] ProposeError),
}

impl BadgeKey {
    pub fn new(secrets: MeshSecrets, mesh: GroupRef) -> Self {
        Self { secrets, mesh, opened: Arc::default() }
    }

    pub fn get(&self) -> Result<Hasher, OpenError> {
        let state = self.mesh.state().read();
        let version = state.stored_secret(KEY_SECRET).ok_or(OpenError::Missing)?.version;
        let mut opened = self.opened.lock();
        if let Some((_, hasher)) = opened.as_ref().filter(|(known, _)| *known == version) {
            return Ok(hasher.clone());
        }
        let key = self.secrets.open(&state, KEY_SECRET, KEY_DESTINATION)?;
        let hasher = Hasher(Arc::new(Hmac::new_from_slice(key.as_bytes()).map_err(|_| OpenError::Unreadable)?));
        *opened = Some((version, hasher.clone()));
        Ok(hasher)
    }

    /// The short code that the pass of the visit shows instead of its token. `None`: it has none, or this gateway cannot read the key.
    pub fn code_of_pass(&self, visit: &Visit) -> Option<String> {
        let seed = visit.journey.as_ref()?.pass.as_ref()?.code_seed.as_ref()?;
        Some(self.get().ok()?.derive(Secret::Code, seed))
    }

    /// Also replaces a key that no member can read, as after a restore without the authority. All PINs must then be set again.
    pub async fn get_or_create(&self) -> Result<Hasher, KeyError> {
        if let Ok(hasher) = self.get() {
            return Ok(hasher);
        }
        let command = self.creation().ok_or(KeyError::Unreadable)?;
        self.mesh.propose(Command::Secret(command)).await?.reply?;
        self.get().map_err(|_| KeyError::Unreadable)
    }

    /// Creates the key before a site needs it: a building that is cut off cannot. Runs until dropped, or until the group stops.
    pub async fn prepare(self) {
        let (mut applied, mut checked_index) = (self.mesh.applied(), None);
        loop {
            applied.borrow_and_update();
            let unchecked = {
                let state = self.mesh.state().read();
                // Otherwise the other gateways would take the new key for one that no member can read.
                let is_registered = state.sealing_keys_of(self.mesh.node()).is_some_and(|keys| keys.own == *self.secrets.key.public());
                let is_due = is_registered && checked_index != Some(state.declarations_index());
                is_due.then(|| (state.declarations_index(), sites_issue_codes(&state)))
            };
            if let Some((declared_index, is_needed)) = unchecked
                && (!is_needed || self.get_or_create().await.is_ok())
            {
                checked_index = Some(declared_index);
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
            if applied.changed().await.is_err() {
                return;
            }
        }
    }

    /// `None`: another gateway has the key, and will encrypt it for this one.
    fn creation(&self) -> Option<SecretCommand> {
        let state = self.mesh.state().read();
        let sealed = self.secrets.seal(&state, KEY_SECRET, KEY_DESTINATION, &hex::encode(rand::random::<[u8; 32]>()))?;
        let Some(stored) = state.stored_secret(KEY_SECRET) else { return Some(SecretCommand::CreateBadgeKey { sealed }) };
        let mut members = state.sealing_keys().filter(|(node, _)| !state.is_gateway_removed(**node));
        let is_lost = !members.any(|(_, keys)| stored.sealed.recipients.contains_key(&keys.own));
        is_lost.then(|| SecretCommand::Reseal { name: KEY_SECRET.into(), version: stored.version, sealed })
    }
}

impl Hasher {
    /// Lower-case hex.
    pub fn hash(&self, kind: Secret, digits: &str) -> Arc<str> {
        hex::encode(self.mac(if kind == Secret::Pin { "pin:" } else { "code:" }, digits)).into()
    }

    /// The PIN or the code that a random `seed` stands for. Without the key, the seed reveals nothing.
    pub fn derive(&self, kind: Secret, seed: &str) -> String {
        let random = self.mac("seed:", seed).iter().take(8).fold(0u64, |number, byte| (number << 8) | u64::from(*byte));
        let digits = seed.split_once(':').and_then(|(digits, _)| digits.parse().ok()).filter(|digits| PIN_DIGITS.contains(digits));
        let range = match (kind, digits) {
            (Secret::Code, _) => CODES,
            (Secret::Pin, None) => PINS,
            (Secret::Pin, Some(digits)) => 10_u64.pow(digits - 1)..10_u64.pow(digits),
        };
        (range.start + random % (range.end - range.start)).to_string()
    }

    /// A key for another purpose. It reveals nothing about this one.
    pub fn subkey(&self, purpose: &str) -> [u8; 32] {
        Hmac::clone(&self.0).chain_update("subkey:").chain_update(purpose).finalize().into_bytes().into()
    }

    fn mac(&self, purpose: &str, text: &str) -> Vec<u8> {
        Hmac::clone(&self.0).chain_update(purpose).chain_update(text).finalize().into_bytes().to_vec()
    }
}

impl Secret {
    /// What a credential of this kind has.
    pub fn of_credential(kind: &str) -> Self {
        if kind == "pin" { Self::Pin } else { Self::Code }
    }
}

/// Whether a flow that runs in site groups names the argument that asks for a short code or a PIN.
fn sites_issue_codes(mesh: &State) -> bool {
    let mut of_sites = mesh.flow_versions().filter(|(key, _)| mesh.plan(key).is_some_and(|plan| plan.scope == Scope::Site));
    of_sites.any(|(_, flow)| flow.document.to_json().contains("shortCode"))
}

/// Whether the text can be a short code.
pub fn is_short_code(text: &str) -> bool {
    text.len() == 10 && text.parse().is_ok_and(|number: u64| CODES.contains(&number))
}

pub fn new_seed() -> String {
    hex::encode(rand::random::<[u8; 16]>())
}
