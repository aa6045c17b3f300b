//! Signatures of configuration changes. The organisation signs with a key that the control plane does not have, so a control plane that was taken
//! over cannot change the rules of a building.
//!
//! A signature is `{valid until, milliseconds since 1970}.{Ed25519 signature, hex}`. It covers the organisation, the time and the documents.

use ed25519_dalek::{Signature, VerifyingKey};
use ed25519_dalek::{Signer, SigningKey};
use spalla_shared::time::Timestamp;

/// Meshes that are away for longer need a new signature.
const VALID_MS: u64 = 30 * 86_400_000;

pub fn sign(key: &SigningKey, organisation: &str, documents: &str, now: Timestamp) -> String {
    let valid_until = now.plus(VALID_MS);
    let signature = key.sign(message(organisation, valid_until, documents).as_bytes());
    format!("{}.{}", valid_until.millis(), hex::encode(signature.to_bytes()))
}

/// `keys`: public keys of the organisation, hex. One of them must have signed. The error says what is wrong.
pub fn verify(keys: &[String], signature: Option<&str>, organisation: &str, documents: &str, now: Timestamp) -> Result<(), &'static str> {
    let Some((valid_until, signature)) = signature.and_then(|signature| signature.split_once('.')) else {
        return Err("this mesh accepts only signed changes; use `spalla cloud rollout --key FILE`");
    };
    let valid_until = Timestamp(valid_until.parse().map_err(|_| "the signature has no valid time")?);
    let signature = decode(signature).map(|bytes| Signature::from_bytes(&bytes)).ok_or("the signature is not 128 hex digits")?;
    let message = message(organisation, valid_until, documents);
    let is_signed = |key: &String| {
        let key = decode(key).and_then(|bytes| VerifyingKey::from_bytes(&bytes).ok());
        key.is_some_and(|key| key.verify_strict(message.as_bytes(), &signature).is_ok())
    };
    if !keys.iter().any(is_signed) {
        return Err("the change was not signed with a key in `cloud.publisher_keys` of this mesh");
    }
    if now >= valid_until { Err("the signature has expired; sign the change again") } else { Ok(()) }
}

/// Whether a text can be a public key.
pub fn is_public_key(text: &str) -> bool {
    decode(text).is_some_and(|bytes| VerifyingKey::from_bytes(&bytes).is_ok())
}

fn decode<const LEN: usize>(text: &str) -> Option<[u8; LEN]> {
    hex::decode(text).ok()?.try_into().ok()
}

fn message(organisation: &str, valid_until: Timestamp, documents: &str) -> String {
    format!("spalla configuration\n{organisation}\n{}\n{documents}", valid_until.millis())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_signed_change_is_accepted_and_not_for_ever() {
        let (key, other, now) = (SigningKey::from_bytes(&[1; 32]), SigningKey::from_bytes(&[2; 32]), Timestamp(5));
        let public = |key: &SigningKey| hex::encode(key.verifying_key().to_bytes());
        let keys = [public(&other), public(&key)];
        let signature = sign(&key, "acme", "kind: role", now);
        let check = |organisation, documents, at| verify(&keys, Some(&signature), organisation, documents, at);
        assert_eq!(check("acme", "kind: role", now), Ok(()));
        assert!(check("acme", "kind: roles", now).is_err());
        assert!(check("other", "kind: role", now).is_err());
        assert!(check("acme", "kind: role", now.plus(VALID_MS)).is_err_and(|why| why.contains("expired")));
        assert!(verify(&keys[..1], Some(&signature), "acme", "kind: role", now).is_err());
        let later = signature.replacen(|digit: char| digit.is_ascii_digit(), "9", 1);
        assert!(verify(&keys, Some(&later), "acme", "kind: role", now).is_err(), "the time is signed as well");
        assert!(verify(&keys, None, "acme", "kind: role", now).is_err());
        assert!(is_public_key(&keys[0]) && !is_public_key("12"));
    }
}
