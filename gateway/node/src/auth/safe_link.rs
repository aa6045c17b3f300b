//! Links with which one person marks themselves in the roll call of one building, without a login. Every gateway accepts them.

use super::signed_claims::{self, Purpose};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use coset::cwt::ClaimsSetBuilder;
use ed25519_dalek::SigningKey;
use lettre::Address;
use sha2::{Digest, Sha256};
use spalla_engine::State;
use spalla_shared::id::{PersonId, SiteId};
use spalla_shared::time::Timestamp;

/// Longest token, characters.
const TOKEN_LEN_MAX: usize = 1_024;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SafeLink {
    pub site: SiteId,
    /// As on the roll call.
    pub person: PersonId,
    /// A link from before the end of a roll call says nothing about the next one.
    pub sent_at: Timestamp,
    /// The [`address_hash`] of its recipient. Links of earlier versions have none.
    pub sent_to: Option<String>,
}

pub fn address_hash(address: &Address) -> String {
    hex::encode(&Sha256::digest(address.to_string().to_lowercase().as_bytes())[..8])
}

impl SafeLink {
    /// `None` if the claims cannot be encoded.
    pub fn token(&self, key: &SigningKey) -> Option<String> {
        let claims = ClaimsSetBuilder::new().subject(self.person.to_string()).audience(self.site.to_string());
        let mut claims = claims.cwt_id(self.sent_at.millis().to_be_bytes().to_vec()).build();
        claims.issuer.clone_from(&self.sent_to);
        Some(BASE64_URL_SAFE_NO_PAD.encode(signed_claims::sign(claims, Purpose::RollCall, key)?))
    }

    /// The content of a token that a gateway of this mesh signed. `state`: of the mesh group.
    pub fn verify(token: &str, state: &State) -> Option<Self> {
        let bytes = BASE64_URL_SAFE_NO_PAD.decode(Some(token).filter(|token| token.len() <= TOKEN_LEN_MAX)?).ok()?;
        let keys = |key_id: &[u8]| signed_claims::public_keys(state, Purpose::RollCall, key_id);
        let claims = signed_claims::verify(&bytes, Purpose::RollCall, keys).ok()?;
        let sent_at = Timestamp(i64::from_be_bytes(claims.cwt_id?.try_into().ok()?));
        Some(Self { site: SiteId::new(claims.audience?), person: claims.subject?.into(), sent_at, sent_to: claims.issuer })
    }
}
