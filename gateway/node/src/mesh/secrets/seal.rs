//! Encrypts a secret for several public keys, and decrypts it with one private key.
//!
//! ```text
//! value     --ChaCha20-Poly1305 with a random key; authenticates name and destination--> ciphertext
//! that key  --HPKE (RFC 9180: P-256, HKDF-SHA256, ChaCha20-Poly1305) for each public key--> recipients
//! ```
//! The curve is that of the mesh's authority, so that its key can be a recipient.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use chacha20poly1305::aead::{Aead, Generate, Payload};
use chacha20poly1305::{ChaCha20Poly1305, Key, KeyInit, Nonce};
use hpke::kdf::HkdfSha256;
use hpke::kem::DhP256HkdfSha256 as Kem;
use hpke::{Deserializable, OpModeR, OpModeS, Serializable};
use p256::elliptic_curve::sec1::ToSec1Point;
use p256::pkcs8::{DecodePrivateKey, DecodePublicKey, EncodePrivateKey, LineEnding};
use spalla_engine::state::secret::SealedSecret;
use std::collections::BTreeSet;
use std::io::{self, Write};
use std::path::Path;
use std::sync::Arc;
use x509_parser::pem::Pem;

type KeyCipher = hpke::aead::ChaCha20Poly1305;

/// Separates these messages from every other use of the same keys.
const CONTEXT: &[u8] = b"spalla mesh secret 1";
/// Bytes of an uncompressed point of P-256.
const POINT_LEN: usize = 65;

/// Not `Debug`, so that it cannot be logged.
pub struct PrivateKey {
    key: p256::SecretKey,
    public: Arc<str>,
}

impl PrivateKey {
    pub fn generate() -> Self {
        p256::SecretKey::generate().into()
    }

    /// Reads a PEM file.
    pub fn read(path: &Path) -> io::Result<Self> {
        let key = p256::SecretKey::from_pkcs8_pem(&std::fs::read_to_string(path)?);
        key.map(Self::from).map_err(|_| io::Error::new(io::ErrorKind::InvalidData, "not a private key of the curve P-256 (PKCS #8, PEM)"))
    }

    /// Creates the file if there is none. After a crash, it is complete or missing.
    pub fn read_or_create(path: &Path) -> io::Result<Self> {
        match Self::read(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            read => return read,
        }
        let (new, folder) = (Self::generate(), path.parent().unwrap_or(Path::new(".")));
        let mut file = tempfile::NamedTempFile::new_in(folder)?;
        file.write_all(new.key.to_pkcs8_pem(LineEnding::LF).map_err(io::Error::other)?.as_bytes())?;
        file.as_file().sync_all()?;
        file.persist_noclobber(path)?;
        std::fs::File::open(folder)?.sync_all()?;
        Ok(new)
    }

    /// As it is stored in the log.
    pub fn public(&self) -> &Arc<str> {
        &self.public
    }

    /// `None`: it is not encrypted for this key, or was entered under another name or for another destination.
    pub fn open(&self, name: &str, sealed: &SealedSecret) -> Option<String> {
        let wrapped = BASE64.decode(&**sealed.recipients.get(&self.public)?).ok()?;
        let (encapsulated, wrapped) = wrapped.split_at_checked(POINT_LEN)?;
        let (private, encapsulated) =
            (Deserializable::from_bytes(&self.key.to_bytes()).ok()?, Deserializable::from_bytes(encapsulated).ok()?);
        let key =
            hpke::single_shot_open::<KeyCipher, HkdfSha256, Kem>(&OpModeR::Base, &private, &encapsulated, CONTEXT, wrapped, &[]).ok()?;
        let payload = Payload { msg: &BASE64.decode(&*sealed.ciphertext).ok()?, aad: &purpose(name, &sealed.destination) };
        String::from_utf8(ChaCha20Poly1305::new_from_slice(&key).ok()?.decrypt(&Nonce::default(), payload).ok()?).ok()
    }
}

impl From<p256::SecretKey> for PrivateKey {
    fn from(key: p256::SecretKey) -> Self {
        Self { public: to_hex(&key.public_key()), key }
    }
}

/// `None`: one of `recipients` is not a public key.
pub fn seal(name: &str, destination: &str, value: &str, recipients: &BTreeSet<Arc<str>>) -> Option<Arc<SealedSecret>> {
    // Used for one message only, so the nonce can be constant.
    let key = Key::generate();
    let payload = Payload { msg: value.as_bytes(), aad: &purpose(name, destination) };
    let ciphertext = BASE64.encode(ChaCha20Poly1305::new(&key).encrypt(&Nonce::default(), payload).ok()?).into();
    let wrap = |recipient: &Arc<str>| {
        let public = Deserializable::from_bytes(&hex::decode(&**recipient).ok()?).ok()?;
        let sealed = hpke::single_shot_seal::<KeyCipher, HkdfSha256, Kem>(&OpModeS::Base, &public, CONTEXT, &key, &[]);
        let (encapsulated, wrapped) = sealed.ok()?;
        Some((recipient.clone(), BASE64.encode([&encapsulated.to_bytes()[..], &wrapped].concat()).into()))
    };
    let recipients = recipients.iter().map(wrap).collect::<Option<_>>()?;
    Some(Arc::new(SealedSecret { destination: destination.into(), ciphertext, recipients }))
}

/// The public keys in a list of certificates (PEM). Those of other curves are left out.
pub fn public_keys(certificates: &[u8]) -> BTreeSet<Arc<str>> {
    let key = |pem: Pem| Some(to_hex(&p256::PublicKey::from_public_key_der(pem.parse_x509().ok()?.public_key().raw).ok()?));
    Pem::iter_from_buffer(certificates).map_while(Result::ok).filter_map(key).collect()
}

fn to_hex(key: &p256::PublicKey) -> Arc<str> {
    hex::encode(key.to_sec1_point(false)).into()
}

fn purpose(name: &str, destination: &str) -> Vec<u8> {
    format!("{name}\0{destination}").into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_recipients_decrypt_a_secret_and_only_for_its_name_and_destination() {
        let [first, second, other] = [(); 3].map(|()| PrivateKey::generate());
        let sealed = seal("mail", "here", "pässword", &[first.public().clone(), second.public().clone()].into()).unwrap();
        assert_eq!(
            [&first, &second, &other].map(|key| key.open("mail", &sealed)),
            [Some("pässword".into()), Some("pässword".into()), None]
        );
        assert_eq!(first.open("erp", &sealed), None);
        assert_eq!(first.open("mail", &SealedSecret { destination: "elsewhere".into(), ..(*sealed).clone() }), None);
    }

    #[test]
    fn a_key_file_is_created_once_and_a_damaged_one_is_not_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("secrets.key");
        assert_eq!(PrivateKey::read_or_create(&path).unwrap().public(), PrivateKey::read_or_create(&path).unwrap().public());
        std::fs::write(&path, "damaged").unwrap();
        assert!(PrivateKey::read_or_create(&path).is_err());
    }
}
