//! Signatures of configuration changes. The organisation signs with a key that the control plane does not have, so a control plane that was taken
//! over cannot change the rules of a building.
//!
//! A signature is `{valid until}.{meshes, or *}.{Ed25519 signature}`, and covers the organisation, the meshes, the time, the reason and the
//! documents. Times are milliseconds since 1970, signatures hex. What a signature does not cover has no effect: the request that is carried
//! out is built from the signed parts.

use ed25519_dalek::{Signature, VerifyingKey};
use ed25519_dalek::{Signer, SigningKey};
use serde_json::json;
use spalla_shared::cloud_messages::CloudRequest;
use spalla_shared::time::Timestamp;

/// Meshes that are away for longer need a new signature.
const VALID_MS: u64 = 30 * 86_400_000;
const ALL_MESHES: &str = "*";
const UNSIGNED: &str = "this mesh accepts only signed changes; use `spalla cloud rollout --key FILE`";

/// What the organisation signs.
pub struct SignedChange<'a> {
    pub organisation: &'a str,
    /// Empty: all of them.
    pub meshes: &'a [String],
    pub reason: &'a str,
    pub documents: &'a str,
}

pub fn sign(key: &SigningKey, change: &SignedChange, now: Timestamp) -> String {
    let SignedChange { organisation, meshes, reason, documents } = change;
    let (until, named) = (now.plus(VALID_MS).millis(), if meshes.is_empty() { ALL_MESHES.into() } else { meshes.join(",") });
    let signature = key.sign(full_message(organisation, &named, until, reason, documents).as_bytes());
    format!("{until}.{named}.{}", hex::encode(signature.to_bytes()))
}

/// Returns the path and query with which to carry out the request. `keys`: public keys of the organisation, hex; one of them must have signed.
/// The error says what is wrong.
pub fn verify(keys: &[String], request: &CloudRequest, organisation: &str, mesh: &str, now: Timestamp) -> Result<String, &'static str> {
    let signed = request.full_signature.as_ref();
    let (query, (until, rest)) = request.path.strip_prefix("/apply?").zip(signed.and_then(|text| text.split_once('.'))).ok_or(UNSIGNED)?;
    let (mut is_dry_run, mut reason) = (false, String::new());
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        match (&*name, &*value) {
            ("dry_run", "true" | "false") => is_dry_run |= value == "true",
            ("reason", _) => reason = value.into_owned(),
            _ => return Err("a signed change cannot have other parameters than `dry_run` and `reason`; override policies at a gateway"),
        }
    }
    let until: i64 = until.parse().map_err(|_| "the signature has no valid time")?;
    let (meshes, signature) = rest.rsplit_once('.').ok_or("the signature names no meshes")?;
    let message = full_message(organisation, meshes, until, &reason, &request.body);
    let signature = decode(signature).map(|bytes| Signature::from_bytes(&bytes)).ok_or("the signature is not 128 hex digits")?;
    let is_signed = |key: &String| {
        let key = decode(key).and_then(|bytes| VerifyingKey::from_bytes(&bytes).ok());
        key.is_some_and(|key| key.verify_strict(message.as_bytes(), &signature).is_ok())
    };
    if !keys.iter().any(is_signed) {
        return Err("the change was not signed with a key in `cloud.publisher_keys` of this mesh");
    }
    if meshes != ALL_MESHES && !meshes.split(',').any(|named| named == mesh) {
        return Err("the change was signed for other meshes; sign it again with `--mesh` for this one");
    }
    if now.millis() >= until {
        return Err("the signature has expired; sign the change again");
    }
    Ok(format!("/apply?dry_run={is_dry_run}&reason={}", form_urlencoded::byte_serialize(reason.as_bytes()).collect::<String>()))
}

/// Whether a text can be a public key.
pub fn is_public_key(text: &str) -> bool {
    decode(text).is_some_and(|bytes| VerifyingKey::from_bytes(&bytes).is_ok())
}

fn decode<const LEN: usize>(text: &str) -> Option<[u8; LEN]> {
    hex::decode(text).ok()?.try_into().ok()
}

/// JSON has no line breaks, so no text can move from the reason to the documents.
fn full_message(organisation: &str, meshes: &str, until: i64, reason: &str, documents: &str) -> String {
    format!("spalla rollout\n{}\n{documents}", json!([organisation, meshes, until, reason]))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp(5);
    const PATH: &str = "/apply?dry_run=false&reason=New+hours";

    fn public(seed: u8) -> String {
        hex::encode(SigningKey::from_bytes(&[seed; 32]).verifying_key().to_bytes())
    }

    fn request(meshes: &[String]) -> CloudRequest {
        let change = SignedChange { organisation: "acme", meshes, reason: "New hours", documents: "kind: role" };
        let full = sign(&SigningKey::from_bytes(&[1; 32]), &change, NOW);
        CloudRequest { path: PATH.into(), body: "kind: role".into(), full_signature: Some(full), ..Default::default() }
    }

    fn check(request: &CloudRequest) -> Result<String, &'static str> {
        verify(&[public(2), public(1)], request, "acme", "campus", NOW)
    }

    #[test]
    fn nothing_that_has_an_effect_can_be_changed() {
        let full = request(&[]);
        assert_eq!(check(&full).as_deref(), Ok(PATH));
        assert!(check(&CloudRequest { path: "/apply?reason=Other".into(), ..full.clone() }).is_err());
        let later = |text: &Option<String>| text.as_ref().map(|text| text.replacen(|digit: char| digit.is_ascii_digit(), "9", 1));
        let changed = [
            CloudRequest { body: "kind: roles".into(), ..full.clone() },
            CloudRequest { path: format!("{PATH}&override=now"), ..full.clone() },
            CloudRequest { path: format!("{PATH}&%6Fverride=now"), ..full.clone() },
            CloudRequest { path: "/tokens?".into(), ..full.clone() },
            CloudRequest { full_signature: later(&full.full_signature), ..full.clone() },
            CloudRequest { full_signature: None, ..full.clone() },
        ];
        for request in changed {
            assert!(check(&request).is_err(), "{request:?}");
        }
        assert!(verify(&[public(1)], &full, "other", "campus", NOW).is_err());
        assert!(verify(&[public(2)], &full, "acme", "campus", NOW).is_err());
        assert!(verify(&[public(1)], &full, "acme", "campus", NOW.plus(VALID_MS)).is_err_and(|why| why.contains("expired")));
        assert!(is_public_key(&public(1)) && !is_public_key("12"));
    }

    #[test]
    fn a_change_for_some_meshes_is_valid_in_no_other() {
        assert!(check(&request(&["lab".into(), "campus".into()])).is_ok());
        let other = request(&["lab".into()]);
        assert!(check(&other).is_err_and(|why| why.contains("other meshes")));
        for meshes in [".campus.", ".*."] {
            let full_signature = other.full_signature.as_ref().map(|text| text.replace(".lab.", meshes));
            assert!(check(&CloudRequest { full_signature, ..other.clone() }).is_err(), "{meshes}");
        }
    }
}
