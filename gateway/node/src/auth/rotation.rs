//! Replaces the API token and the signing key of this gateway while it runs.
//!
//! ```text
//! new files next to the old ones -> public key in the log -> files replaced -> keys in memory replaced
//! ```
//! What the old key signed stays valid: credentials until they expire, sessions for [`SESSION_MS`](signed_claims::SESSION_MS). After a theft,
//! the operator ends both at once.

use super::{Authenticator, signed_claims};
use ed25519_dalek::SigningKey;
use parking_lot::RwLock;
use serde::Serialize;
use sha2::{Digest, Sha256};
use spalla_consensus::ProposeError;
use spalla_engine::command::IdentityCommand;
use spalla_engine::core::semantics;
use spalla_engine::{Command, Rejection};
use spalla_service::file_replacement::Replacement;
use spalla_service::random_secret::new_secret;
use spalla_shared::id::Actor;
use spalla_shared::semantics::REVOCATION_OF_SIGNING_KEYS;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The private key with which this gateway signs credentials and sessions. All clones change together.
#[derive(Clone)]
pub struct GatewayKey(Arc<RwLock<SigningKey>>);

impl GatewayKey {
    pub fn current(&self) -> SigningKey {
        self.0.read().clone()
    }

    /// As it is stored in the log.
    pub fn public(&self) -> Arc<str> {
        signed_claims::public_key(&self.0.read()).into()
    }
}

impl From<SigningKey> for GatewayKey {
    fn from(key: SigningKey) -> Self {
        Self(Arc::new(RwLock::new(key)))
    }
}

/// What was replaced.
#[derive(Clone, Debug, Serialize)]
pub struct Rotation {
    pub token_file: PathBuf,
    pub key_file: PathBuf,
    /// Credentials and sessions that the old keys signed have ended.
    pub revoked: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum RotationError {
    #[error("{0}")]
    File(String),
    #[error(transparent)]
    Rejected(#[from] Rejection),
    #[error(transparent)]
    Propose(#[from] ProposeError),
    #[error("another rotation is in progress")]
    Busy,
}

impl Authenticator {
    /// Replaces the API token and the signing key. Needs a quorum: the other gateways must know the new public key. If it fails before that,
    /// nothing has changed. `revoke`: also ends everything that earlier keys signed.
    pub async fn rotate(&self, token_file: &Path, key_file: &Path, revoke: bool, by: Actor) -> Result<Rotation, RotationError> {
        let Ok(_only_one) = self.rotation.try_lock() else { return Err(RotationError::Busy) };
        if revoke {
            semantics::require(&self.group.state().read(), REVOCATION_OF_SIGNING_KEYS)?;
        }
        let (token, seed) = (new_secret(""), new_secret(""));
        let new_token = Replacement::prepare(token_file, &format!("{token}\n")).map_err(RotationError::File)?;
        let new_seed = Replacement::prepare(key_file, &format!("{seed}\n")).map_err(RotationError::File)?;
        let key = signed_claims::signing_key(&seed).ok_or_else(|| RotationError::File("the new signing key is not valid".into()))?;
        let public: Arc<str> = signed_claims::public_key(&key).into();

        self.propose_and_apply(IdentityCommand::AddSigningKey { node: self.node, key: public.clone() }).await?;
        new_seed.commit().map_err(RotationError::File)?;
        *self.signing_key.0.write() = key;
        new_token.commit().map_err(RotationError::File)?;
        *self.local_token.write() = Sha256::digest(token.as_bytes()).into();
        if revoke {
            self.propose_and_apply(IdentityCommand::RevokeSigningKeys { node: self.node, keep: public, by }).await?;
        }
        tracing::info!(revoked = revoke, "the API token and the signing key of this gateway were replaced");
        Ok(Rotation { token_file: token_file.to_owned(), key_file: key_file.to_owned(), revoked: revoke })
    }

    async fn propose_and_apply(&self, command: IdentityCommand) -> Result<(), RotationError> {
        let receipt = self.group.propose(Command::Identity(command)).await?;
        receipt.reply?;
        let _ = self.group.applied().wait_for(|applied| *applied >= receipt.index).await;
        Ok(())
    }
}
