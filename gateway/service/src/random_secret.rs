//! Random secrets, such as tokens and codes. Only their hashes are stored.

use sha2::{Digest, Sha256};

/// Random bytes of a secret.
pub const SECRET_LEN: usize = 32;

/// SHA-256 of a secret, lower-case hex: what the log stores of it.
pub fn hash_secret(secret: &str) -> String {
    hex::encode(Sha256::digest(secret.trim().as_bytes()))
}

/// A new secret with 256 random bits.
pub fn new_secret(prefix: &str) -> String {
    format!("{prefix}{}", hex::encode(rand::random::<[u8; SECRET_LEN]>()))
}
