//! Links with which a visitor sees their own visit without a login. Every gateway accepts them, as long as the visit is kept
//! and still has the addresses to which the link was sent.

use super::signed_claims::{self, Purpose};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use coset::cwt::{ClaimsSetBuilder, Timestamp as Seconds};
use ed25519_dalek::SigningKey;
use spalla_engine::State;
use spalla_engine::state::visit::{Visit, Visitor};
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;

/// Longest token, characters.
const TOKEN_LEN_MAX: usize = 1_024;
/// The subject of a link that shows the pass and the code.
const WITH_PASS: &str = "p";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VisitLink {
    pub visit: InstanceId,
    /// False for somebody who has only typed the name of an invited visitor.
    pub shows_pass: bool,
    /// For the tablet, whose next user must not go back to it.
    pub until: Option<Timestamp>,
    /// How often the visitor had been corrected when the link was made.
    pub corrections: usize,
}

impl VisitLink {
    /// For the visitor's own address or phone.
    pub fn lasting(id: &InstanceId, visit: &Visit) -> Self {
        Self { visit: id.clone(), shows_pass: true, until: None, corrections: former(visit).len() }
    }

    /// `None` if the claims cannot be encoded.
    pub fn token(&self, key: &SigningKey) -> Option<String> {
        let mut claims = ClaimsSetBuilder::new().cwt_id(self.visit.as_str().as_bytes().to_vec()).build();
        claims.subject = self.shows_pass.then(|| WITH_PASS.into());
        claims.audience = (self.corrections > 0).then(|| self.corrections.to_string());
        claims.expiration_time = self.until.map(|until| Seconds::WholeSeconds(until.millis() / 1_000));
        Some(BASE64_URL_SAFE_NO_PAD.encode(signed_claims::sign(claims, Purpose::Visit, key)?))
    }

    /// The content of a token that a gateway of this mesh signed, and that has not expired. `state`: of the mesh group.
    pub fn verify(token: &str, state: &State, now: Timestamp) -> Option<Self> {
        let bytes = BASE64_URL_SAFE_NO_PAD.decode(Some(token).filter(|token| token.len() <= TOKEN_LEN_MAX)?).ok()?;
        let claims =
            signed_claims::verify(&bytes, Purpose::Visit, |key_id| signed_claims::public_keys(state, Purpose::Visit, key_id)).ok()?;
        let until = match claims.expiration_time {
            None => None,
            Some(Seconds::WholeSeconds(seconds)) => Some(Timestamp(seconds.checked_mul(1_000)?)),
            Some(Seconds::FractionalSeconds(_)) => return None,
        };
        let visit = InstanceId::new(std::str::from_utf8(claims.cwt_id.as_deref()?).ok()?);
        let corrections: usize = claims.audience.as_deref().unwrap_or("0").parse().ok()?;
        until.is_none_or(|until| now < until).then_some(Self {
            visit,
            shows_pass: claims.subject.as_deref() == Some(WITH_PASS),
            until,
            corrections,
        })
    }
}

/// Whether an address was replaced or removed after this many corrections. A stranger may have what was sent until then.
pub fn is_readdressed(visit: &Visit, corrections: usize) -> bool {
    former(visit).iter().skip(corrections).any(|before| !visit.visitor.keeps_addresses_of(before))
}

fn former(visit: &Visit) -> &[Visitor] {
    visit.journey.as_ref().map(|journey| journey.former.as_slice()).unwrap_or_default()
}
