//! The credentials in events: verifies and removes tokens, and names the holders of cards.

use crate::auth::credential_token::{self, TokenError};
use ed25519_dalek::VerifyingKey;
use spalla_consensus::GroupRef;
use spalla_engine::people::badges::lookup;
use spalla_shared::event::Event;
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::{Object, Value};
use std::sync::Arc;

/// Names the person who carries the reported `card` as `holder`, in place of what the controller knows about the card.
pub(super) fn with_card_holder(mesh: &GroupRef, device: &DeviceId, data: Value, now: Timestamp) -> Value {
    if data.get("card").or(data.get("bits")).is_none() {
        return data;
    }
    let holder = lookup::reported_holder(&mesh.state().read(), device, &data, now);
    let (Some(holder), Some(fields)) = (holder, data.as_object()) else { return data };
    let mut fields = Object::clone(fields);
    fields.insert("holder".into(), Value::String(holder.to_text()));
    Value::Object(Arc::new(fields))
}

/// Replaces `token` in the data with the result of its verification: `verified`, `credentialId` if the signature is valid, and
/// `reason` if the token is rejected. Values that the device itself sent under these names are removed. `None` if there is no
/// token.
pub(super) fn verify_presented(event: &mut Event, keys: impl Fn(&[u8]) -> Vec<VerifyingKey>, now: Timestamp) -> Option<bool> {
    // Anything but an object is dropped, because it could contain a token.
    let mut fields = event.data.as_object().cloned().unwrap_or_default();
    let token = fields.get("token").cloned();
    for claimed in ["token", "credentialId", "verified", "reason"] {
        fields.remove(claimed);
    }
    let verified = token.map(|token| {
        let (verified, credential, reason) = match token.as_str().map(|token| credential_token::decode(token, &keys)) {
            Some(Ok(read)) => match read.check_time(now) {
                Ok(()) => (true, Some(read.credential), None),
                Err(error) => (false, Some(read.credential), Some(error)),
            },
            Some(Err(error)) => (false, None, Some(error)),
            None => (false, None, Some(TokenError::NotAToken)),
        };
        fields.insert("verified".into(), Value::Bool(verified));
        if let Some(credential) = credential {
            fields.insert("credentialId".into(), Value::from(credential.as_str()));
        }
        if let Some(reason) = reason {
            fields.insert("reason".into(), Value::from(reason.to_string()));
        }
        verified
    });
    event.data = Value::Object(Arc::new(fields));
    verified
}
