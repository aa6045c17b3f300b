//! The token of a person's session. Every gateway accepts it. It ends when it expires, or earlier through the log.

use super::signed_claims::{self, Purpose};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use coset::cbor::value::Value as Cbor;
use coset::cwt::{ClaimName, ClaimsSetBuilder, Timestamp as Seconds};
use ed25519_dalek::SigningKey;
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_shared::id::PersonId;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

pub const PREFIX: &str = "sps_";
/// Longest token, characters.
const TOKEN_LEN_MAX: usize = 1_024;
/// Private claim: [`Session::epoch`].
const CLAIM_EPOCH: i64 = -70_003;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Session {
    /// Random, 32 hex digits.
    pub id: Arc<str>,
    pub person: PersonId,
    /// The epoch of the person's account when the session started.
    pub epoch: u64,
    /// Whole seconds.
    pub expires_at: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SessionError {
    #[error("this is not a token of this mesh, or the gateway that issued it was removed")]
    Invalid,
    #[error("the session has expired")]
    Expired,
    #[error("the session was ended")]
    Ended,
    /// Another gateway may have started it a moment ago.
    #[error("this gateway does not know the session; it was ended, or this gateway is behind the others")]
    Unknown,
}

impl Session {
    pub fn start(person: &str, epoch: u64, expires_at: Timestamp) -> Self {
        let id = hex::encode(rand::random::<[u8; 16]>()).into();
        Self { id, person: person.into(), epoch, expires_at: Timestamp(expires_at.millis().div_euclid(1_000) * 1_000) }
    }

    /// `None` if the claims cannot be encoded.
    pub fn sign(&self, key: &SigningKey) -> Option<String> {
        let claims = ClaimsSetBuilder::new()
            .subject(self.person.to_string())
            .expiration_time(Seconds::WholeSeconds(self.expires_at.millis() / 1_000))
            .cwt_id(self.id.as_bytes().to_vec())
            .private_claim(CLAIM_EPOCH, Cbor::from(self.epoch))
            .build();
        let signed = signed_claims::sign(claims, Purpose::Session, key)?;
        Some(format!("{PREFIX}{}", BASE64_URL_SAFE_NO_PAD.encode(signed)))
    }

    /// The session of a token that is valid at `now`.
    pub fn verify(token: &str, state: &State, now: Timestamp) -> Result<Self, SessionError> {
        let session = Self::decode(token, state).ok_or(SessionError::Invalid)?;
        session.check(state, now)?;
        Ok(session)
    }

    /// Whether the session is still valid at `now`.
    pub fn check(&self, state: &State, now: Timestamp) -> Result<(), SessionError> {
        if self.expires_at <= now {
            return Err(SessionError::Expired);
        }
        if state.is_deactivated(&self.person) {
            return Err(SessionError::Ended);
        }
        // The long session of a tablet must not get more permissions later.
        if self.expires_at.since(now) > 2 * signed_claims::SESSION_MS && !permission::is_only_kiosk(state, &self.person) {
            return Err(SessionError::Ended);
        }
        match state.account_of(&self.person).map(|account| account.epoch) {
            Some(epoch) if epoch == self.epoch && !state.has_session_ended(&self.id) => Ok(()),
            Some(epoch) if epoch >= self.epoch => Err(SessionError::Ended),
            _ => Err(SessionError::Unknown),
        }
    }

    fn decode(token: &str, state: &State) -> Option<Self> {
        let encoded = token.strip_prefix(PREFIX).filter(|encoded| encoded.len() <= TOKEN_LEN_MAX)?;
        let bytes = BASE64_URL_SAFE_NO_PAD.decode(encoded).ok()?;
        let claims =
            signed_claims::verify(&bytes, Purpose::Session, |key_id| signed_claims::public_keys(state, Purpose::Session, key_id)).ok()?;
        let epoch = claims.rest.iter().find_map(|(name, value)| match name {
            ClaimName::PrivateUse(CLAIM_EPOCH) => u64::try_from(value.as_integer()?).ok(),
            _ => None,
        });
        let Some(Seconds::WholeSeconds(expires_at)) = claims.expiration_time else { return None };
        Some(Self {
            id: std::str::from_utf8(claims.cwt_id.as_deref()?).ok()?.into(),
            person: claims.subject?.into(),
            epoch: epoch?,
            expires_at: Timestamp(expires_at.checked_mul(1_000)?),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::identity::{Account, SigningKey as PublicKey};
    use spalla_shared::id::{GroupId, NodeId};
    use spalla_shared::resource::Person;

    fn mesh(key: &SigningKey) -> State {
        let mut state = State::new(GroupId::mesh());
        let public = PublicKey { node: NodeId(1), since: Timestamp(0) };
        state.identity.signing_keys.insert(signed_claims::public_key(key).into(), public);
        state.identity.accounts.insert("anna".into(), Account { epoch: 3, ..Account::default() });
        state
    }

    #[test]
    fn a_session_is_valid_until_it_expires_or_is_ended() {
        let key = signed_claims::signing_key(&"07".repeat(32)).unwrap();
        let mut state = mesh(&key);
        let session = Session::start("anna", 3, Timestamp(60_000));
        let token = session.sign(&key).unwrap();
        assert_eq!(Session::verify(&token, &state, Timestamp(59_999)), Ok(session.clone()));
        assert_eq!(Session::verify(&token, &state, Timestamp(60_000)), Err(SessionError::Expired));
        state.identity.ended_sessions.insert(session.id.clone(), session.expires_at);
        assert_eq!(Session::verify(&token, &state, Timestamp(0)), Err(SessionError::Ended));
        state.identity.ended_sessions.clear();
        state.people.insert("anna".into(), Person { id: "anna".into(), active: Some(false), ..Person::default() });
        assert_eq!(Session::verify(&token, &state, Timestamp(0)), Err(SessionError::Ended), "whatever her account says");
        state.people.remove("anna");
        state.identity.accounts.get_mut("anna").unwrap().epoch = 4;
        assert_eq!(Session::verify(&token, &state, Timestamp(0)), Err(SessionError::Ended));
        state.identity.accounts.get_mut("anna").unwrap().epoch = 2;
        assert_eq!(Session::verify(&token, &state, Timestamp(0)), Err(SessionError::Unknown), "this gateway is behind the others");
    }

    #[test]
    fn sessions_of_a_removed_gateway_end_even_if_its_credentials_remain_valid() {
        let key = signed_claims::signing_key(&"07".repeat(32)).unwrap();
        let mut state = mesh(&key);
        let token = Session::start("anna", 3, Timestamp(60_000)).sign(&key).unwrap();
        assert!(Session::verify(&token, &state, Timestamp(0)).is_ok());
        state.roster.newest_id = NodeId(1);
        assert_eq!(Session::verify(&token, &state, Timestamp(0)), Err(SessionError::Invalid));
    }

    #[test]
    fn replaced_key_verifies_sessions_for_one_working_day() {
        let key = signed_claims::signing_key(&"07".repeat(32)).unwrap();
        let mut state = mesh(&key);
        let day = Timestamp(0).plus(signed_claims::SESSION_MS);
        let token = Session::start("anna", 3, day.plus(60_000)).sign(&key).unwrap();
        state.identity.signing_keys.insert("ff".into(), PublicKey { node: NodeId(2), since: Timestamp(1) });
        state.clock = day.plus(1_000);
        assert!(Session::verify(&token, &state, state.clock).is_ok(), "a key of another gateway replaces nothing");
        state.identity.signing_keys.insert("fe".into(), PublicKey { node: NodeId(1), since: Timestamp(1_000) });
        assert_eq!(Session::verify(&token, &state, state.clock), Err(SessionError::Invalid), "its thief could sign new ones for ever");
        state.clock = day;
        assert!(Session::verify(&token, &state, day).is_ok());
    }

    #[test]
    fn forged_and_changed_tokens_are_rejected() {
        let (key, other) = (signed_claims::signing_key(&"07".repeat(32)).unwrap(), signed_claims::signing_key(&"08".repeat(32)).unwrap());
        let state = mesh(&key);
        let session = Session::start("anna", 3, Timestamp(60_000));
        assert_eq!(Session::verify(&session.sign(&other).unwrap(), &state, Timestamp(0)), Err(SessionError::Invalid));
        let token = session.sign(&key).unwrap();
        for position in PREFIX.len()..token.len() - 1 {
            let mut changed = token.clone().into_bytes();
            changed[position] = if changed[position] == b'A' { b'B' } else { b'A' };
            let changed = String::from_utf8(changed).unwrap();
            assert!(Session::verify(&changed, &state, Timestamp(0)).is_err(), "character {position}");
        }
        for garbage in ["", PREFIX, "sps_????", &format!("{PREFIX}{}", "A".repeat(TOKEN_LEN_MAX + 1))] {
            assert_eq!(Session::verify(garbage, &state, Timestamp(0)), Err(SessionError::Invalid));
        }
    }
}
