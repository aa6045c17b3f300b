//! Compresses the text of blocks. The zlib frame has a checksum, so a damaged block is never read as another text.

use flate2::Compression;
use flate2::bufread::ZlibDecoder;
use flate2::write::ZlibEncoder;
use rusqlite::types::Type;
use std::io::{Read, Write};

/// Records shrink to about this fraction of their text.
const USUAL_RATIO: usize = 8;

pub fn deflate(text: &str) -> Vec<u8> {
    let mut encoder = ZlibEncoder::new(Vec::with_capacity(text.len() / USUAL_RATIO), Compression::default());
    // Writing to memory cannot fail.
    encoder.write_all(text.as_bytes()).and_then(|()| encoder.finish()).unwrap_or_default()
}

pub fn inflate(bytes: &[u8]) -> rusqlite::Result<String> {
    let mut text = String::with_capacity(bytes.len() * USUAL_RATIO);
    match ZlibDecoder::new(bytes).read_to_string(&mut text) {
        Ok(_) => Ok(text),
        Err(error) => Err(damaged(format!("a block is damaged: {error}"))),
    }
}

/// The error for content that this program has not written.
pub fn damaged(reason: String) -> rusqlite::Error {
    rusqlite::Error::FromSqlConversionFailure(0, Type::Blob, reason.into())
}

pub fn is_damage(error: &rusqlite::Error) -> bool {
    matches!(error, rusqlite::Error::FromSqlConversionFailure(..))
}

/// For the writer, which a damaged block must not stop. The block stays as it is, for a verification to find.
pub fn unless_damaged<T>(read: rusqlite::Result<T>) -> rusqlite::Result<Option<T>> {
    match read {
        Err(error) if is_damage(&error) => Ok(None),
        other => other.map(Some),
    }
}
