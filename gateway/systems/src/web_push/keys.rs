//! The two keys that all gateways share for push messages. One identifies them to push services (VAPID, RFC 8292), and the other encrypts
//! the subscriptions in the log.

use super::Subscription;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use p256::ecdsa::signature::Signer;
use p256::ecdsa::{Signature, SigningKey};
use p256::elliptic_curve::sec1::ToSec1Point;
use parking_lot::Mutex;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use spalla_shared::value::Value;
use std::collections::HashMap;
use std::sync::Arc;

/// The RFC allows 24 hours. Half of that leaves room for a wrong clock.
const TOKEN_LIFETIME_S: i64 = 12 * 3_600;
/// Apple asks senders to keep a token for at least an hour.
const TOKEN_USE_S: i64 = 2 * 3_600;
/// Services whose tokens are kept. With more, all are signed again.
const TOKENS_MAX: usize = 256;

pub struct PushKeys {
    signing: SigningKey,
    public: String,
    sealing: LessSafeKey,
    /// By origin: when the header was signed, in Unix seconds, and its value.
    tokens: Mutex<HashMap<String, (i64, Arc<str>)>>,
}

impl PushKeys {
    /// From two random values. `None` for one in four billion, which is no key of the curve.
    pub fn new(signing: [u8; 32], sealing: [u8; 32]) -> Option<Self> {
        let secret = p256::SecretKey::from_slice(&signing).ok()?;
        Some(Self {
            public: BASE64_URL_SAFE_NO_PAD.encode(secret.public_key().to_sec1_point(false).as_bytes()),
            signing: secret.into(),
            sealing: LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, &sealing).ok()?),
            tokens: Mutex::default(),
        })
    }

    /// The `applicationServerKey` of browsers, in base64url.
    pub fn public(&self) -> &str {
        &self.public
    }

    /// Encrypts the subscription. It opens only for the same `owner`.
    pub fn seal(&self, owner: &str, subscription: &Subscription) -> Option<String> {
        let nonce: [u8; NONCE_LEN] = rand::random();
        let mut bytes = [&subscription.public_key[..], &subscription.auth_secret, subscription.endpoint.as_str().as_bytes()].concat();
        self.sealing.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(owner), &mut bytes).ok()?;
        Some(BASE64_URL_SAFE_NO_PAD.encode([&nonce[..], &bytes].concat()))
    }

    /// `None`: it was sealed with other keys, or for another owner.
    pub fn open(&self, owner: &str, sealed: &str) -> Option<Subscription> {
        let mut bytes = BASE64_URL_SAFE_NO_PAD.decode(sealed).ok()?;
        let (nonce, encrypted) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
        let plain = self.sealing.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(owner), encrypted).ok()?;
        let (public_key, rest) = plain.split_first_chunk()?;
        let (auth_secret, endpoint) = rest.split_first_chunk()?;
        let endpoint = str::from_utf8(endpoint).ok()?.parse().ok()?;
        Some(Subscription { endpoint, public_key: *public_key, auth_secret: *auth_secret })
    }

    /// The value of the header `Authorization` for the service at `origin`.
    pub(super) fn authorization(&self, origin: &str, contact: &str, now: jiff::Timestamp) -> Arc<str> {
        let now = now.as_second();
        let mut tokens = self.tokens.lock();
        if let Some((signed_at, header)) = tokens.get(origin)
            && (0..TOKEN_USE_S).contains(&(now - signed_at))
        {
            return header.clone();
        }
        let claims = [("aud", Value::from(origin)), ("exp", Value::Int(now + TOKEN_LIFETIME_S)), ("sub", Value::from(contact))];
        let parts = [r#"{"typ":"JWT","alg":"ES256"}"#, &Value::object(claims).to_json()].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part));
        let signed = parts.join(".");
        let signature: Signature = self.signing.sign(signed.as_bytes());
        let header: Arc<str> =
            format!("vapid t={signed}.{}, k={}", BASE64_URL_SAFE_NO_PAD.encode(signature.to_bytes()), self.public).into();
        if tokens.len() >= TOKENS_MAX {
            tokens.clear();
        }
        tokens.insert(origin.to_owned(), (now, header.clone()));
        header
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::subscription;
    use super::*;

    #[test]
    fn a_subscription_opens_only_with_the_same_key_and_for_its_owner() {
        let [keys, others] = [2, 3].map(|byte| PushKeys::new([1; 32], [byte; 32]).unwrap());
        let subscription = subscription("https://push.example.net/a");
        let sealed = keys.seal("anna", &subscription).unwrap();
        assert!(keys.open("anna", &sealed) == Some(subscription));
        assert!(keys.open("ben", &sealed).is_none() && others.open("anna", &sealed).is_none() && keys.open("anna", "AA").is_none());
    }

    #[test]
    fn a_token_is_kept_for_its_service_until_it_is_old_or_the_clock_goes_back() {
        let keys = PushKeys::new([1; 32], [2; 32]).unwrap();
        let at = |origin: &str, second: i64| keys.authorization(origin, "", jiff::Timestamp::from_second(second).unwrap());
        let first = at("https://a.example", 100);
        assert_eq!(at("https://a.example", 3_700), first);
        assert_ne!(at("https://b.example", 100), first);
        let renewed = at("https://a.example", 100 + TOKEN_USE_S);
        assert!(renewed != first && renewed != at("https://a.example", 200));
    }
}
