//! Encryption of backups to public keys, in the format of the tool [age](https://age-encryption.org). A gateway needs no private key.

use super::BackupError;
use age::{DecryptError, Decryptor, IdentityFile};
use std::fs::File;
use std::io::{self, BufReader, Read, Write};
use std::path::Path;

/// First bytes of an encrypted file.
const MAGIC: &[u8] = b"age-encryption.org/";

/// How the keys of `age-keygen -pq` start, which a quantum computer cannot break.
const POST_QUANTUM: &str = "age1pq1";

pub type PublicKey = Box<dyn age::Recipient + Send + Sync>;

/// Parses public keys, `age1...`. All must be of one kind: a backup is only as safe as the weakest key that opens it.
pub fn parse_public_keys(texts: &[String]) -> Result<Vec<PublicKey>, String> {
    let post_quantum = texts.iter().filter(|text| text.trim().starts_with(POST_QUANTUM)).count();
    if post_quantum > 0 && post_quantum < texts.len() {
        return Err(format!("only some keys are post-quantum (`{POST_QUANTUM}...`), and age does not mix the two kinds"));
    }
    let parse = |text: &String| parse_public_key(text.trim()).map_err(|reason| format!("`{text}` is not a public key of age: {reason}"));
    texts.iter().map(parse).collect()
}

#[expect(deprecated, reason = "the keys that operators have keep working")]
fn parse_public_key(text: &str) -> Result<PublicKey, &'static str> {
    if text.starts_with(POST_QUANTUM) {
        return Ok(Box::new(text.parse::<age::pq::Recipient>()?));
    }
    Ok(Box::new(text.parse::<age::x25519::Recipient>()?))
}

pub fn is_encrypted(path: &Path) -> bool {
    let mut start = [0; MAGIC.len()];
    File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok() && start == *MAGIC
}

/// Everything that `write` writes reaches `out` encrypted. Returns `out`.
pub fn encrypt<W: Write>(out: W, keys: &[PublicKey], write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<W> {
    let keys = keys.iter().map(|key| &**key as &dyn age::Recipient);
    let mut encrypted = age::Encryptor::with_recipients(keys).map_err(io::Error::other)?.wrap_output(out)?;
    write(&mut encrypted)?;
    encrypted.finish()
}

/// The content of a file, decrypted with one of the private keys in `key_file`, as `age-keygen` writes it.
pub fn open(path: &Path, key_file: &Path) -> Result<Box<dyn Read>, BackupError> {
    let fail = |error| BackupError::File { path: path.to_owned(), error };
    let refuse = |reason: String| BackupError::Refused(format!("{}: {reason}", key_file.display()));
    let keys = File::open(key_file).map_err(|error| BackupError::File { path: key_file.to_owned(), error })?;
    let keys = IdentityFile::from_buffer(BufReader::new(keys)).and_then(|keys| keys.into_identities().map_err(io::Error::other));
    let keys = keys.map_err(|_| refuse("not a file with private keys; `age-keygen -o FILE` writes one".into()))?;
    let decryptor = Decryptor::new_buffered(BufReader::new(File::open(path).map_err(fail)?));
    let content =
        decryptor.and_then(|file| file.decrypt(keys.iter().map(|key| &**key as &dyn age::Identity))).map_err(|error| match error {
            DecryptError::NoMatchingKeys => refuse(format!(
                "none of these keys can decrypt {}; use the private key of one of the public keys in `encrypt_to`",
                path.display()
            )),
            DecryptError::Io(error) => fail(error),
            error => BackupError::Damaged { path: path.to_owned(), reason: error.to_string() },
        })?;
    Ok(Box::new(content))
}

pub fn decrypt(path: &Path, key_file: &Path, mut to: File) -> Result<(), BackupError> {
    io::copy(&mut open(path, key_file)?, &mut to).map_err(|error| match error.kind() {
        io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof => {
            BackupError::Damaged { path: path.to_owned(), reason: format!("cannot decrypt the whole file: {error}") }
        }
        _ => BackupError::File { path: path.to_owned(), error },
    })?;
    Ok(())
}
