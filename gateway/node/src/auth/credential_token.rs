//! Signs and verifies credentials: CBOR Web Tokens (COSE_Sign1, Ed25519) in base45, the densest alphabet for QR codes.
//!
//! The same content and key always yield the same token, so signing twice is harmless. A token proves its issuer and its validity
//! period; whether the credential was revoked is decided by the engine.

use super::signed_claims::{self, Purpose, VerifyError};
use coset::cbor::value::Value as Cbor;
use coset::cwt::{ClaimName, ClaimsSet, ClaimsSetBuilder, Timestamp as Seconds};
use ed25519_dalek::{SigningKey, VerifyingKey};
use spalla_engine::state::credential::Credential;
use spalla_shared::id::CredentialId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// Longest token, characters: fits into a QR code with some error correction.
pub const TOKEN_LEN_MAX: usize = 2_048;
/// Longest custom claims of a flow, bytes of JSON.
pub const CLAIMS_LEN_MAX: usize = 512;
/// Private claims, in the range that CWT reserves for private use.
const CLAIM_KIND: i64 = -70_001;
const CLAIM_CUSTOM: i64 = -70_002;

/// The signed content of a credential.
pub struct Content<'a> {
    pub issuer: &'a str,
    pub credential: &'a CredentialId,
    pub holder: &'a str,
    pub kind: &'a str,
    pub valid_from: Timestamp,
    pub valid_until: Timestamp,
    pub claims: &'a Value,
}

impl<'a> Content<'a> {
    pub fn of(credential: &'a Credential, issuer: &'a str) -> Self {
        let Credential { id, holder, kind, valid_from, valid_until, claims, .. } = credential;
        Self { issuer, credential: id, holder, kind, valid_from: *valid_from, valid_until: *valid_until, claims }
    }
}

/// The content of a token whose signature is valid. Timestamps are whole seconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified {
    pub credential: CredentialId,
    pub holder: String,
    pub kind: String,
    pub valid_from: Timestamp,
    pub valid_until: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    #[error("not a token")]
    NotAToken,
    #[error("bad signature")]
    BadSignature,
    #[error("the token is signed but lacks the claims of a credential")]
    MissingClaims,
    #[error("not valid yet")]
    NotYetValid,
    #[error("expired")]
    Expired,
    #[error("the claims are larger than {CLAIMS_LEN_MAX} bytes")]
    ClaimsTooLarge,
    #[error("the token would be longer than {TOKEN_LEN_MAX} characters")]
    TokenTooLong,
}

pub fn sign(content: &Content, key: &SigningKey) -> Result<String, TokenError> {
    let mut claims = ClaimsSetBuilder::new()
        .issuer(content.issuer.to_owned())
        .subject(content.holder.to_owned())
        .not_before(Seconds::WholeSeconds(content.valid_from.millis().div_euclid(1_000)))
        .expiration_time(Seconds::WholeSeconds(content.valid_until.millis().div_euclid(1_000)))
        .cwt_id(content.credential.as_str().as_bytes().to_vec())
        .private_claim(CLAIM_KIND, Cbor::Text(content.kind.to_owned()));
    if !content.claims.is_null() {
        let custom = content.claims.to_json();
        if custom.len() > CLAIMS_LEN_MAX {
            return Err(TokenError::ClaimsTooLarge);
        }
        claims = claims.private_claim(CLAIM_CUSTOM, Cbor::Text(custom));
    }
    // Encoding the claims that were built above to memory does not fail.
    let token = base45::encode(signed_claims::sign(claims.build(), Purpose::Credential, key).ok_or(TokenError::MissingClaims)?);
    if token.len() > TOKEN_LEN_MAX { Err(TokenError::TokenTooLong) } else { Ok(token) }
}

/// Decodes a token and verifies its signature with the public key that it names, but not its validity period.
pub fn decode(token: &str, keys: impl Fn(&[u8]) -> Vec<VerifyingKey>) -> Result<Verified, TokenError> {
    if token.len() > TOKEN_LEN_MAX {
        return Err(TokenError::NotAToken);
    }
    let bytes = base45::decode(token).map_err(|_| TokenError::NotAToken)?;
    let claims = signed_claims::verify(&bytes, Purpose::Credential, keys).map_err(|error| match error {
        VerifyError::Malformed => TokenError::NotAToken,
        VerifyError::BadSignature => TokenError::BadSignature,
    })?;
    claims_of(&claims).ok_or(TokenError::MissingClaims)
}

impl Verified {
    pub fn check_time(&self, now: Timestamp) -> Result<(), TokenError> {
        if now < self.valid_from {
            return Err(TokenError::NotYetValid);
        }
        if now >= self.valid_until { Err(TokenError::Expired) } else { Ok(()) }
    }
}

fn claims_of(claims: &ClaimsSet) -> Option<Verified> {
    let instant = |seconds: &Option<Seconds>| match seconds {
        Some(Seconds::WholeSeconds(seconds)) => seconds.checked_mul(1_000).map(Timestamp),
        _ => None,
    };
    let kind = claims.rest.iter().find_map(|(name, value)| match name {
        ClaimName::PrivateUse(CLAIM_KIND) => value.as_text(),
        _ => None,
    });
    Some(Verified {
        credential: CredentialId::new(std::str::from_utf8(claims.cwt_id.as_deref()?).ok()?),
        holder: claims.subject.clone()?,
        kind: kind?.to_owned(),
        valid_from: instant(&claims.not_before)?,
        valid_until: instant(&claims.expiration_time)?,
    })
}

#[cfg(test)]
mod tests {
    use super::signed_claims::signing_key;
    use super::*;

    fn verify(token: &str, key: &VerifyingKey, now: Timestamp) -> Result<Verified, TokenError> {
        let verified = decode(token, |_| vec![*key])?;
        verified.check_time(now)?;
        Ok(verified)
    }

    fn content<'a>(id: &'a CredentialId, claims: &'a Value) -> Content<'a> {
        Content {
            issuer: "acme/three",
            credential: id,
            holder: "Ada Lovelace",
            kind: "qr",
            valid_from: Timestamp(10_000),
            valid_until: Timestamp(20_000),
            claims,
        }
    }

    #[test]
    fn a_token_is_accepted_within_its_validity_period_and_only_with_the_issuers_key() {
        let key = signing_key(&"07".repeat(32)).unwrap();
        let id = CredentialId::new("00112233aabbccdd");
        let claims = Value::object([("floor", Value::Int(3))]);
        let token = sign(&content(&id, &claims), &key).unwrap();
        assert_eq!(token, sign(&content(&id, &claims), &key).unwrap(), "signing again changes nothing");
        let public = key.verifying_key();
        let verified = verify(&token, &public, Timestamp(10_000)).unwrap();
        assert_eq!((verified.credential, verified.holder.as_str(), verified.kind.as_str()), (id, "Ada Lovelace", "qr"));
        assert_eq!(verify(&token, &public, Timestamp(9_999)), Err(TokenError::NotYetValid));
        assert_eq!(verify(&token, &public, Timestamp(20_000)), Err(TokenError::Expired));
        let other_key = signing_key(&"08".repeat(32)).unwrap().verifying_key();
        assert_eq!(verify(&token, &other_key, Timestamp(10_000)), Err(TokenError::BadSignature));
    }

    #[test]
    fn a_change_of_any_byte_is_detected() {
        let key = signing_key(&"07".repeat(32)).unwrap();
        let id = CredentialId::new("00112233aabbccdd");
        let token = sign(&content(&id, &Value::Null), &key).unwrap();
        let bytes = base45::decode(&token).unwrap();
        for position in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[position] ^= 1;
            assert!(verify(&base45::encode(&changed), &key.verifying_key(), Timestamp(15_000)).is_err(), "byte {position}");
        }
        for garbage in ["", "hello", "::::::", &"A".repeat(TOKEN_LEN_MAX + 1)] {
            assert_eq!(verify(garbage, &key.verifying_key(), Timestamp(15_000)), Err(TokenError::NotAToken));
        }
    }
}
