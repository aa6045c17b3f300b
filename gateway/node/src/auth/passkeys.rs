//! Verifies passkeys (WebAuthn). Only this file knows the library: the others see JSON for the browser, and the replicated [`Passkey`].
//!
//! A passkey belongs to a domain, and works at every gateway whose name ends with it. Browsers accept none for an IP address.

use parking_lot::Mutex;
use serde_json::Value;
use spalla_engine::state::identity::Passkey;
use spalla_shared::id::PersonId;
use spalla_shared::time::Timestamp;
use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::Arc;
use webauthn_rp::bin::{Decode, Encode};
use webauthn_rp::request::auth::AuthenticationVerificationOptions;
use webauthn_rp::request::register::{
    CredProtect, Nickname, PublicKeyCredentialUserEntity, RegistrationVerificationOptions, USER_HANDLE_MAX_LEN, UserHandle64, Username,
};
use webauthn_rp::request::{AsciiDomain, FixedCapHashSet, InsertResult, PublicKeyCredentialDescriptor, RpId};
use webauthn_rp::response::register::{DynamicState, StaticState};
use webauthn_rp::response::{AuthTransports, CredentialId};
use webauthn_rp::{
    AuthenticatedCredential, DiscoverableAuthentication64, DiscoverableAuthenticationServerState, DiscoverableCredentialRequestOptions,
    PublicKeyCredentialCreationOptions, Registration, RegistrationServerState,
};

/// Logins that wait for the person to touch their device. Each ends after five minutes.
const LOGINS_MAX: usize = 10_000;
/// Registrations that wait, one for each person. Above this number, all are forgotten, and people have to press the button again.
const REGISTRATIONS_MAX: usize = 1_000;
/// Longest name of a passkey, characters.
const NAME_LEN_MAX: usize = 64;
/// Bytes of the state that the library calls dynamic. They precede the public key in [`Passkey::key`].
const DYNAMIC_STATE_LEN: usize = 7;

#[derive(Debug, thiserror::Error)]
pub enum PasskeyError {
    #[error("passkeys need a name of this gateway instead of an IP address; log in with your password")]
    Unavailable,
    #[error("this passkey is not known here: it was removed, or belongs to another system; log in with your password")]
    Unknown,
    #[error("this took too long, or another gateway answered; try again")]
    Expired,
    #[error("the passkey was not accepted: {0}")]
    Invalid(String),
}

pub struct Passkeys {
    domain: RpId,
    domain_name: Arc<str>,
    registrations: Mutex<HashMap<PersonId, RegistrationServerState<USER_HANDLE_MAX_LEN>>>,
    logins: Mutex<FixedCapHashSet<DiscoverableAuthenticationServerState>>,
}

impl Passkeys {
    /// `None` if `domain` is not a domain name.
    pub fn new(domain: &str) -> Option<Self> {
        let name = AsciiDomain::try_from(domain.to_owned()).ok().filter(|_| !is_address(domain))?;
        Some(Self {
            domain: RpId::Domain(name),
            domain_name: domain.into(),
            registrations: Mutex::default(),
            logins: Mutex::new(FixedCapHashSet::new(LOGINS_MAX)),
        })
    }

    /// The argument of `navigator.credentials.create`. `known`: the passkeys that the person has already.
    pub fn start_registration(&self, person: &PersonId, name: &str, known: &[Passkey]) -> Result<Value, PasskeyError> {
        // Devices replace the passkey of the same user, so the handle stays the same.
        let user = known.iter().find_map(user_handle).unwrap_or_default();
        let exclude = known.iter().filter_map(|passkey| {
            let id = CredentialId::<Vec<u8>>::decode(hex::decode(&*passkey.id).ok()?).ok()?;
            Some(PublicKeyCredentialDescriptor { id, transports: AuthTransports::decode(0).ok()? })
        });
        let entity = PublicKeyCredentialUserEntity {
            name: Username::try_from(&**person).or_else(|_| Username::try_from("spalla")).map_err(invalid)?,
            id: &user,
            display_name: Nickname::try_from(name).ok(),
        };
        let mut options = PublicKeyCredentialCreationOptions::passkey(&self.domain, entity, exclude.collect());
        // Browsers refuse devices that do not know this extension. Every login requires the recognition of the person anyway.
        options.extensions.cred_protect = CredProtect::None;
        let (state, request) = options.start_ceremony().map_err(invalid)?;
        let request = serde_json::to_value(&request).map_err(invalid)?;
        let mut registrations = self.registrations.lock();
        if registrations.len() >= REGISTRATIONS_MAX {
            registrations.clear();
        }
        registrations.insert(person.clone(), state);
        Ok(request)
    }

    /// Verifies what the browser returned. `origins`: addresses of this gateway, as browsers write them.
    pub fn finish_registration(
        &self,
        person: &str,
        name: &str,
        answer: &Value,
        origins: &[String],
        now: Timestamp,
    ) -> Result<Passkey, PasskeyError> {
        let state = self.registrations.lock().remove(person).ok_or(PasskeyError::Expired)?;
        let answer = Registration::from_json_relaxed(answer.to_string().as_bytes()).map_err(invalid)?;
        let options = RegistrationVerificationOptions::<String, String> { allowed_origins: origins, ..Default::default() };
        let credential = state.verify(&self.domain, &answer, &options).map_err(invalid)?;
        let mut key = encoded(credential.dynamic_state().encode()).to_vec();
        key.extend(encoded(credential.static_state().encode()));
        let name: String = name.chars().filter(|letter| !letter.is_control()).take(NAME_LEN_MAX).collect();
        Ok(Passkey {
            id: hex::encode(encoded(credential.id().encode())).into(),
            user: hex::encode(encoded(credential.user_id().encode())).into(),
            key: hex::encode(key).into(),
            domain: self.domain_name.clone(),
            name: name.trim().into(),
            created_at: now,
        })
    }

    /// The argument of `navigator.credentials.get`.
    pub fn start_login(&self) -> Result<Value, PasskeyError> {
        let (state, request) = DiscoverableCredentialRequestOptions::passkey(&self.domain).start_ceremony().map_err(invalid)?;
        let request = serde_json::to_value(&request).map_err(invalid)?;
        let mut logins = self.logins.lock();
        if logins.len() >= LOGINS_MAX {
            logins.remove_expired_ceremonies();
        }
        if logins.len() >= LOGINS_MAX {
            // Only in an attack. Whoever is logging in presses the button again.
            logins.clear();
        }
        match logins.insert_or_replace_all_expired(state) {
            InsertResult::Success => Ok(request),
            _ => Err(PasskeyError::Expired),
        }
    }

    /// Verifies what the browser returned, and returns what `find` returned for the id of the passkey.
    pub fn finish_login<T>(
        &self,
        answer: &Value,
        origins: &[String],
        find: impl FnOnce(&str) -> Option<(T, Passkey)>,
    ) -> Result<T, PasskeyError> {
        let answer = DiscoverableAuthentication64::from_json_relaxed(answer.to_string().as_bytes()).map_err(invalid)?;
        let state = self.logins.lock().take(&answer.challenge_relaxed().map_err(invalid)?).ok_or(PasskeyError::Expired)?;
        let (owner, passkey) = find(&hex::encode(encoded(answer.raw_id().encode()))).ok_or(PasskeyError::Unknown)?;
        let user = user_handle(&passkey).filter(|user| user == answer.response().user_handle()).ok_or(PasskeyError::Unknown)?;
        let key = hex::decode(&*passkey.key).map_err(invalid)?;
        let (dynamic, public) = key.split_first_chunk::<DYNAMIC_STATE_LEN>().ok_or(PasskeyError::Unknown)?;
        let public = StaticState::decode(public).map_err(invalid)?;
        let dynamic = DynamicState::decode(*dynamic).map_err(invalid)?;
        let mut credential = AuthenticatedCredential::new(answer.raw_id(), &user, public, dynamic).map_err(invalid)?;
        let options = AuthenticationVerificationOptions::<String, String> { allowed_origins: origins, ..Default::default() };
        // The counter of the device is compared with the one at its registration: storing each new one would need a quorum for a login.
        state.verify(&self.domain, &answer, &mut credential, &options).map_err(invalid)?;
        Ok(owner)
    }
}

/// As in an URL, where IPv6 addresses have brackets.
fn is_address(host: &str) -> bool {
    host.trim_matches(['[', ']']).parse::<std::net::IpAddr>().is_ok()
}

fn user_handle(passkey: &Passkey) -> Option<UserHandle64> {
    let mut bytes = [0; USER_HANDLE_MAX_LEN];
    hex::decode_to_slice(&*passkey.user, &mut bytes).ok()?;
    Some(encoded(UserHandle64::decode(bytes)))
}

/// The library returns results for what cannot fail.
fn encoded<T>(result: Result<T, Infallible>) -> T {
    result.unwrap_or_else(|never| match never {})
}

fn invalid(error: impl std::fmt::Display) -> PasskeyError {
    PasskeyError::Invalid(error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::Engine;
    use base64::prelude::BASE64_URL_SAFE_NO_PAD as BASE64;
    use ed25519_dalek::{Signer, SigningKey};
    use serde_json::json;
    use sha2::{Digest, Sha256};

    const ORIGIN: &str = "https://hq.example.com";
    /// The person is present and was recognised by the device.
    const PRESENT_AND_VERIFIED: u8 = 0x05;
    const HAS_KEY: u8 = 0x40;

    /// A device with one passkey, and the browser in front of it.
    struct Device {
        key: SigningKey,
        user: String,
    }

    impl Device {
        fn client_data(kind: &str, request: &Value, origin: &str) -> Vec<u8> {
            json!({ "type": kind, "challenge": request["challenge"], "origin": origin, "crossOrigin": false }).to_string().into_bytes()
        }

        fn data(flags: u8, counter: u32) -> Vec<u8> {
            [&Sha256::digest("example.com")[..], &[flags], &counter.to_be_bytes()].concat()
        }

        fn register(&self, request: &Value) -> Value {
            // A COSE key: OKP, EdDSA, Ed25519.
            let key = [&[0xa4, 1, 1, 3, 0x27, 0x20, 6, 0x21, 0x58, 0x20][..], self.key.verifying_key().as_bytes()].concat();
            let data = [&Self::data(PRESENT_AND_VERIFIED | HAS_KEY, 1)[..], &[0; 16], &[0, 16], &[7; 16], &key].concat();
            let length = u8::try_from(data.len()).unwrap();
            let attestation = [b"\xa3cfmtdnonegattStmt\xa0hauthData\x58", &[length][..], &data].concat();
            let client = Self::client_data("webauthn.create", request, ORIGIN);
            let response =
                json!({ "clientDataJSON": BASE64.encode(client), "attestationObject": BASE64.encode(attestation), "transports": [] });
            Self::credential(response)
        }

        fn log_in(&self, request: &Value, origin: &str) -> Value {
            let (data, client) = (Self::data(PRESENT_AND_VERIFIED, 2), Self::client_data("webauthn.get", request, origin));
            let signature = self.key.sign(&[&data[..], &Sha256::digest(&client)].concat()).to_bytes();
            Self::credential(json!({
                "clientDataJSON": BASE64.encode(client), "authenticatorData": BASE64.encode(data),
                "signature": BASE64.encode(signature), "userHandle": self.user,
            }))
        }

        fn credential(response: Value) -> Value {
            let id = BASE64.encode([7; 16]);
            json!({ "id": id, "rawId": id, "type": "public-key", "response": response, "clientExtensionResults": {} })
        }
    }

    #[test]
    fn a_passkey_logs_in_once_for_each_request_and_only_at_this_gateway() {
        let passkeys = Passkeys::new("example.com").unwrap();
        let origins = [ORIGIN.to_owned()];
        let request = passkeys.start_registration(&"anna@example.com".into(), "Anna", &[]).unwrap();
        let device = Device { key: SigningKey::from_bytes(&[7; 32]), user: request["user"]["id"].as_str().unwrap().to_owned() };
        let answer = device.register(&request);
        let finish = |person| passkeys.finish_registration(person, "phone", &answer, &origins, Timestamp(0));
        assert!(matches!(finish("max@example.com"), Err(PasskeyError::Expired)), "another person");
        let passkey = finish("anna@example.com").unwrap();
        // Stored in the log for ever, so a new version of the library must still read it.
        assert_eq!(*passkey.key, format!("0100010000000000{}0000", hex::encode(device.key.verifying_key().as_bytes())));

        let log_in = |answer: &Value| passkeys.finish_login(answer, &origins, |id| (*id == *passkey.id).then(|| ((), passkey.clone())));
        let request = || passkeys.start_login().unwrap();
        let answer = device.log_in(&request(), ORIGIN);
        log_in(&answer).unwrap();
        assert!(matches!(log_in(&answer), Err(PasskeyError::Expired)), "sent again");
        assert!(matches!(log_in(&device.log_in(&request(), "https://hq.example.com.evil.test")), Err(PasskeyError::Invalid(_))));
        let stranger = Device { key: SigningKey::from_bytes(&[8; 32]), user: device.user.clone() };
        assert!(matches!(log_in(&stranger.log_in(&request(), ORIGIN)), Err(PasskeyError::Invalid(_))));
        let other_user = Device { key: device.key.clone(), user: BASE64.encode([1; 64]) };
        assert!(matches!(log_in(&other_user.log_in(&request(), ORIGIN)), Err(PasskeyError::Unknown)));
    }

    #[test]
    fn an_ip_address_has_no_passkeys() {
        for (domain, expected) in [("localhost", true), ("example.com", true), ("192.168.1.7", false), ("[::1]", false), ("", false)] {
            assert_eq!(Passkeys::new(domain).is_some(), expected, "{domain}");
        }
    }
}
