//! The envelope of everything that is stored or sent between gateways: one version byte, then CBOR.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// Version of the envelope. A reader rejects any other version.
pub const VERSION: u8 = 1;
/// Levels of CBOR: those of the deepest value, and of the types around it. A thread that decodes needs a stack of several MiB for them.
const DEPTH_MAX: usize = 512;

#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum DecodeError {
    #[error("empty envelope")]
    Empty,
    #[error("unsupported envelope version {0}; this build reads version {VERSION}")]
    Version(u8),
    #[error("cannot decode the body of the envelope: {0}")]
    Body(String),
}

pub fn encode<T: Serialize>(body: &T) -> Vec<u8> {
    let mut out = vec![VERSION];
    // Writing CBOR to memory fails only if a Serialize impl returns an error; none of ours does.
    if let Err(error) = ciborium::into_writer(body, &mut out) {
        unreachable!("encoding to memory: {error}");
    }
    out
}

pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, DecodeError> {
    let (version, body) = bytes.split_first().ok_or(DecodeError::Empty)?;
    if *version != VERSION {
        return Err(DecodeError::Version(*version));
    }
    ciborium::de::from_reader_with_recursion_limit(body, DEPTH_MAX).map_err(|error| DecodeError::Body(error.to_string()))
}
