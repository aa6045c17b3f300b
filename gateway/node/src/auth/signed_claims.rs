//! CBOR Web Tokens, signed with the Ed25519 key of a gateway (COSE_Sign1). The public keys of all gateways are in the log, so every gateway
//! verifies the tokens of every other one, also while it is disconnected.

use coset::cwt::ClaimsSet;
use coset::{CborSerializable, CoseSign1, CoseSign1Builder, HeaderBuilder, iana};
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use spalla_engine::State;
use spalla_engine::state::identity::SigningKey as PublicKey;

/// How long a session lasts: a working day.
pub const SESSION_MS: u64 = 12 * 3_600_000;
/// The same for a tablet at an entrance, which nobody logs in each morning. Its role lets it see nothing.
pub const KIOSK_SESSION_MS: u64 = 365 * 24 * 3_600_000;
/// Bytes of the public key that a token names its signer by. Short, because credentials are QR codes.
const KEY_ID_LEN: usize = 4;

/// What a token is for. A signature is valid for one purpose only.
#[derive(Clone, Copy, Debug)]
pub enum Purpose {
    Credential,
    Session,
    /// Answering one work item.
    WorkItem,
    /// Seeing one visit.
    Visit,
    /// Marking oneself in a roll call.
    RollCall,
    /// Where an audit trail begins whose older records were deleted.
    AuditCheckpoint,
}

impl Purpose {
    fn context(self) -> &'static [u8] {
        match self {
            Self::Credential => b"spalla credential",
            Self::Session => b"spalla session",
            Self::WorkItem => b"spalla work item",
            Self::Visit => b"spalla visit",
            Self::RollCall => b"spalla roll call",
            Self::AuditCheckpoint => b"spalla audit checkpoint",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VerifyError {
    Malformed,
    BadSignature,
}

/// The key pair of a gateway, from its 32-byte seed in hex.
pub fn signing_key(seed_hex: &str) -> Option<SigningKey> {
    let mut seed = [0; 32];
    hex::decode_to_slice(seed_hex.trim(), &mut seed).ok()?;
    Some(SigningKey::from_bytes(&seed))
}

/// The public key as it is stored in the log.
pub fn public_key(key: &SigningKey) -> String {
    hex::encode(key.verifying_key().as_bytes())
}

/// The public keys of gateways that start with `key_id`: one, unless two collide. The credentials of a removed gateway can remain valid, its
/// sessions never. A key that was replaced signs no new sessions, so it verifies them only as long as the last one can be valid.
pub fn public_keys(state: &State, purpose: Purpose, key_id: &[u8]) -> Vec<VerifyingKey> {
    let prefix = hex::encode(key_id);
    let keys = state.signing_keys_with(&prefix);

    let is_accepted = |key: &PublicKey| match purpose {
        Purpose::Credential | Purpose::Visit | Purpose::AuditCheckpoint => true,
        Purpose::WorkItem | Purpose::RollCall => !state.is_gateway_removed(key.node),
        Purpose::Session => {
            !state.is_gateway_removed(key.node) && state.key_replaced_at(key).is_none_or(|at| state.log_time() < at.plus(SESSION_MS))
        }
    };
    let accepted = keys.filter(|(_, key)| is_accepted(key));
    accepted.filter_map(|(key, _)| VerifyingKey::from_bytes(&hex::decode(&**key).ok()?.try_into().ok()?).ok()).collect()
}

/// `None` if the claims cannot be encoded.
pub fn sign(claims: ClaimsSet, purpose: Purpose, key: &SigningKey) -> Option<Vec<u8>> {
    let key_id = key.verifying_key().as_bytes()[..KEY_ID_LEN].to_vec();
    CoseSign1Builder::new()
        .protected(HeaderBuilder::new().algorithm(iana::Algorithm::EdDSA).key_id(key_id).build())
        .payload(claims.to_vec().ok()?)
        .create_signature(purpose.context(), |message| key.sign(message).to_bytes().to_vec())
        .build()
        .to_vec()
        .ok()
}

/// Verifies the signature with one of the `keys` that have the token's key id. Does not check the validity period.
pub fn verify(bytes: &[u8], purpose: Purpose, keys: impl Fn(&[u8]) -> Vec<VerifyingKey>) -> Result<ClaimsSet, VerifyError> {
    let signed = CoseSign1::from_slice(bytes).map_err(|_| VerifyError::Malformed)?;
    let header = &signed.protected.header;
    let old_context = spalla_compat::pass_context(&header.key_id).filter(|_| matches!(purpose, Purpose::Credential));
    let is_known_form = header.key_id.len() == KEY_ID_LEN || old_context.is_some();
    if header.alg != Some(coset::RegisteredLabelWithPrivate::Assigned(iana::Algorithm::EdDSA)) || !is_known_form {
        return Err(VerifyError::BadSignature);
    }
    let is_valid = keys(&header.key_id).iter().any(|key| {
        let check = |signature: &[u8], message: &[u8]| key.verify_strict(message, &Signature::from_slice(signature)?);
        signed.verify_signature(old_context.unwrap_or(purpose.context()), check).is_ok()
    });
    if !is_valid {
        return Err(VerifyError::BadSignature);
    }
    signed.payload.as_deref().and_then(|payload| ClaimsSet::from_slice(payload).ok()).ok_or(VerifyError::Malformed)
}
