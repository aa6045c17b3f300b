//! Encrypts a push message for one browser: RFC 8291, with one record of the content coding `aes128gcm` (RFC 8188).

use super::Subscription;
use ring::aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use ring::agreement::{ECDH_P256, EphemeralPrivateKey, UnparsedPublicKey, agree_ephemeral};
use ring::hmac;
use ring::rand::SystemRandom;

/// Bytes that fit into the 4,096 that every push service accepts, besides header, delimiter and tag.
pub const PAYLOAD_LEN_MAX: usize = 3_993;
const RECORD_LEN: u32 = 4_096;
/// Ends the last record.
const DELIMITER: u8 = 2;

/// The body of the request. `None`: the payload is too long, or the key of the browser is not valid.
pub(super) fn encrypt(to: &Subscription, payload: &[u8]) -> Option<Vec<u8>> {
    let own = EphemeralPrivateKey::generate(&ECDH_P256, &SystemRandom::new()).ok()?;
    let own_public = own.compute_public_key().ok()?;
    let browser = UnparsedPublicKey::new(&ECDH_P256, &to.public_key);
    agree_ephemeral(own, &browser, |shared| encrypt_with(to, shared, own_public.as_ref(), rand::random(), payload)).ok()?
}

fn encrypt_with(to: &Subscription, shared_secret: &[u8], own_public: &[u8], salt: [u8; 16], payload: &[u8]) -> Option<Vec<u8>> {
    if payload.len() > PAYLOAD_LEN_MAX {
        return None;
    }
    let key_info = [b"WebPush: info\0", &to.public_key[..], own_public].concat();
    let material = hkdf(&to.auth_secret, shared_secret, &key_info);
    let key = hkdf(&salt, material.as_ref(), b"Content-Encoding: aes128gcm\0");
    let nonce = hkdf(&salt, material.as_ref(), b"Content-Encoding: nonce\0");

    let key = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key.as_ref()[..16]).ok()?);
    let nonce = Nonce::try_assume_unique_for_key(&nonce.as_ref()[..12]).ok()?;
    let mut record = [payload, &[DELIMITER]].concat();
    key.seal_in_place_append_tag(nonce, Aad::empty(), &mut record).ok()?;
    Some([&salt[..], &RECORD_LEN.to_be_bytes(), &[u8::try_from(own_public.len()).ok()?], own_public, &record].concat())
}

/// The first 32 bytes of HKDF with SHA-256.
fn hkdf(salt: &[u8], secret: &[u8], info: &[u8]) -> hmac::Tag {
    let extracted = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, salt), secret);
    hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, extracted.as_ref()), &[info, &[1]].concat())
}

#[cfg(test)]
mod tests {
    use super::super::tests::subscription;
    use super::*;
    use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};

    #[test]
    fn the_example_of_rfc_8291_has_the_same_bytes() {
        let [shared, own_public, salt, expected] = [
            "kyrL1jIIOHEzg3sM2ZWRHDRB62YACZhhSlknJ672kSs",
            "BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8",
            "DGv6ra1nlYgDCS1FRnbzlw",
            "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT\
             pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN",
        ]
        .map(|text| BASE64_URL_SAFE_NO_PAD.decode(text).unwrap());
        let to = subscription("https://push.example.net");
        let body = encrypt_with(&to, &shared, &own_public, salt.try_into().unwrap(), b"When I grow up, I want to be a watermelon");
        assert_eq!(body, Some(expected));
        assert_eq!(encrypt(&to, &[0; PAYLOAD_LEN_MAX]).map(|body| body.len()), Some(4_096));
        assert_eq!(encrypt(&to, &[0; PAYLOAD_LEN_MAX + 1]), None);
    }
}
