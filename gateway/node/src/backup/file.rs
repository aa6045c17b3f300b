//! The backup file. A hash over the whole content at its end protects it: a damaged file is rejected. With public keys in the configuration,
//! the whole file is encrypted.
//!
//! `SPALLABK` | length of manifest, u32 BE | manifest, JSON | parts, one after the other | SHA-256 of everything before

use super::BackupError;
use super::encryption::{self, PublicKey};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{GroupId, NodeId, SiteId};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tempfile::TempDir;

const MAGIC: &[u8; 8] = b"SPALLABK";
pub const FORMAT: u32 = 1;
/// The part with the list of people who were erased, if there are any. JSON.
pub const ERASURES: &str = "erasures";
/// The part that describes what devices and other systems know of the gateway. JSON.
pub const IDENTITY: &str = "identity";
/// Name of the part with the encrypted secrets of the mesh.
pub const SECRETS: &str = "secrets";
/// Name of the part with the files that the state names, if there are any.
pub const FILES: &str = "files";
/// The manifest lists the parts, with some hundred bytes each.
const MANIFEST_LEN_MAX: u32 = 1024 * 1024;
const HASH_LEN: u64 = 32;
const COPY_LEN: usize = 64 * 1024;

/// Describes the content of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    pub format: u32,
    pub organisation: String,
    pub mesh: String,
    /// The gateway that created the backup, the time (RFC 3339), and the gateway's version.
    pub node: NodeId,
    pub taken_at: String,
    pub version: String,
    /// The newest semantics in force; older builds reject the file.
    pub semantics: u32,
    pub epoch: u64,
    pub groups: Vec<GroupEntry>,
    /// The buildings whose groups it lacks. Release 0.1.0 does not list them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_sites: Vec<SiteId>,
    pub parts: Vec<Part>,
}

impl Manifest {
    /// The newest log index of the group; 0 if the backup has nothing of it.
    pub(super) fn applied(&self, group: &GroupId) -> u64 {
        self.groups.iter().find(|entry| entry.group == *group).map_or(0, |entry| entry.applied)
    }
}

/// The state of a group in the backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupEntry {
    pub group: GroupId,
    pub applied: u64,
    pub audit_seq: u64,
    pub audit_head: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// `history.db`, [`ERASURES`], or the name of a group.
    pub name: String,
    pub size: u64,
}

/// An open backup with a valid hash.
pub struct BackupFile {
    path: PathBuf,
    /// Where `path` was decrypted to.
    decrypted: Option<Decrypted>,
    pub manifest: Manifest,
    parts_at: u64,
}

impl BackupFile {
    /// Writes a new file, readable by its owner only, from the files in `parts`. Encrypts it if there are `keys`.
    pub fn write(path: &Path, manifest: &Manifest, parts: &[&Path], keys: &[PublicKey]) -> Result<(), BackupError> {
        let write = || -> io::Result<()> {
            let mut out = BufWriter::new(create_private(path)?);
            if keys.is_empty() {
                write_content(&mut out, manifest, parts)?;
            } else {
                out = encryption::encrypt(out, keys, |out| write_content(out, manifest, parts))?;
            }
            out.flush()?;
            out.get_ref().sync_all()
        };
        write().map_err(|error| BackupError::File { path: path.to_owned(), error })
    }

    /// Opens a backup and verifies its hash, which reads the whole file. An encrypted one needs the file with the private key, and is
    /// decrypted to a temporary file. Blocks.
    pub fn open(path: &Path, key_file: Option<&Path>) -> Result<Self, BackupError> {
        if !encryption::is_encrypted(path) {
            return Self::open_plain(path);
        }
        let key_file = key_file.ok_or_else(|| {
            BackupError::Refused(format!("{} is encrypted: name the file with the private key, `--key-file FILE`", path.display()))
        })?;
        let folder = tempfile::tempdir().map_err(|error| BackupError::File { path: std::env::temp_dir(), error })?;
        let plain = folder.path().join("plain.backup");
        let file = create_private(&plain).map_err(|error| BackupError::File { path: plain.clone(), error })?;
        encryption::decrypt(path, key_file, file)?;
        let decrypted = Some(Decrypted { from: path.to_owned(), _folder: folder });
        Ok(Self { decrypted, ..Self::open_plain(&plain)? })
    }

    fn open_plain(path: &Path) -> Result<Self, BackupError> {
        let fail = |error| BackupError::File { path: path.to_owned(), error };
        let damaged = |reason: &str| BackupError::Damaged { path: path.to_owned(), reason: reason.to_owned() };
        let file = File::open(path).map_err(fail)?;
        let len = file.metadata().map_err(fail)?.len();
        let mut file = BufReader::with_capacity(COPY_LEN, file);
        let mut prefix = [0; 12];
        file.read_exact(&mut prefix).map_err(|_| damaged("the file is too short"))?;
        let (magic, manifest_len) = prefix.split_at(8);
        if magic != MAGIC {
            return Err(damaged("the file is not a Spalla backup"));
        }
        let manifest_len = manifest_len.try_into().map(u32::from_be_bytes).unwrap_or(u32::MAX);
        if manifest_len > MANIFEST_LEN_MAX || u64::from(manifest_len) + 12 + HASH_LEN > len {
            return Err(damaged("the manifest is longer than the file"));
        }
        let mut body = vec![0; manifest_len as usize];
        file.read_exact(&mut body).map_err(fail)?;
        let mut hash = Sha256::new();
        hash.update(prefix);
        hash.update(&body);
        let mut rest = len - 12 - u64::from(manifest_len) - HASH_LEN;
        let mut chunk = vec![0; COPY_LEN];
        while rest > 0 {
            let take = usize::try_from(rest).unwrap_or(COPY_LEN).min(COPY_LEN);
            let chunk = chunk.get_mut(..take).unwrap_or_default();
            file.read_exact(chunk).map_err(fail)?;
            hash.update(&*chunk);
            rest -= take as u64;
        }
        let mut wanted = [0; HASH_LEN as usize];
        file.read_exact(&mut wanted).map_err(fail)?;
        if *hash.finalize() != wanted[..] {
            return Err(damaged("the hash does not match: the file was truncated or changed"));
        }
        let manifest: Manifest = serde_json::from_slice(&body).map_err(|error| damaged(&format!("cannot parse the manifest: {error}")))?;
        if manifest.format != FORMAT {
            return Err(damaged(&format!("the file has format {}, but this build supports format {FORMAT}", manifest.format)));
        }
        let all = manifest.parts.iter().try_fold(0u64, |sum, part| sum.checked_add(part.size));
        if all != Some(len - 12 - u64::from(manifest_len) - HASH_LEN) {
            return Err(damaged("the sizes of the parts do not match the file"));
        }
        Ok(Self { path: path.to_owned(), decrypted: None, manifest, parts_at: 12 + u64::from(manifest_len) })
    }

    /// Copies one part to a new file. Blocks.
    pub fn extract(&self, name: &str, to: &Path) -> Result<(), BackupError> {
        let fail = |error| BackupError::File { path: to.to_owned(), error };
        let mut at = self.parts_at;
        for part in &self.manifest.parts {
            if part.name == name {
                let mut file = File::open(&self.path).map_err(fail)?;
                file.seek(SeekFrom::Start(at)).map_err(fail)?;
                let mut out = create_private(to).map_err(fail)?;
                io::copy(&mut file.take(part.size), &mut out).map_err(fail)?;
                return out.sync_all().map_err(fail);
            }
            at += part.size;
        }
        Err(BackupError::Damaged { path: self.path.clone(), reason: format!("the part `{name}` is missing") })
    }

    /// The file as it was named.
    pub(super) fn origin(&self) -> &Path {
        self.decrypted.as_ref().map_or(&self.path, |decrypted| &decrypted.from)
    }

    /// Reads only the beginning of a file, and verifies nothing. `None`: it is not a backup.
    pub(super) fn peek(path: &Path, key_file: Option<&Path>) -> Result<Option<Manifest>, BackupError> {
        let fail = |error| BackupError::File { path: path.to_owned(), error };
        let mut content: Box<dyn Read> = match (encryption::is_encrypted(path), key_file) {
            (true, Some(key_file)) => encryption::open(path, key_file)?,
            (true, None) => return Err(BackupError::Refused(format!("{} is encrypted, and there is no `--key-file`", path.display()))),
            (false, _) => Box::new(File::open(path).map_err(fail)?),
        };
        let (mut magic, mut len) = ([0; MAGIC.len()], [0; 4]);
        if content.read_exact(&mut magic).is_err() || magic != *MAGIC {
            return Ok(None);
        }
        content.read_exact(&mut len).map_err(fail)?;
        let manifest = serde_json::from_reader(BufReader::new(content.take(u32::from_be_bytes(len).min(MANIFEST_LEN_MAX).into())));
        manifest.map(Some).map_err(|error| BackupError::Damaged { path: path.to_owned(), reason: error.to_string() })
    }

    /// The people who had been erased when the backup was made.
    pub(super) fn erasures(&self) -> Result<BTreeMap<Arc<str>, Erasure>, BackupError> {
        Ok(self.read_json(ERASURES)?.unwrap_or_default())
    }

    /// `None`: the backup has no such part.
    pub(super) fn read_json<T: serde::de::DeserializeOwned>(&self, name: &str) -> Result<Option<T>, BackupError> {
        if !self.manifest.parts.iter().any(|part| part.name == name) {
            return Ok(None);
        }
        let fail = |error| BackupError::File { path: std::env::temp_dir(), error };
        let folder = tempfile::tempdir().map_err(fail)?;
        let file = folder.path().join(name);
        self.extract(name, &file)?;
        let content = serde_json::from_slice(&std::fs::read(&file).map_err(fail)?).map(Some);
        content
            .map_err(|error| BackupError::Damaged { path: self.origin().to_owned(), reason: format!("cannot parse the {name}: {error}") })
    }

    pub fn group(&self, group: &GroupId) -> Result<&GroupEntry, BackupError> {
        let found = self.manifest.groups.iter().find(|mark| mark.group == *group);
        found.ok_or_else(|| BackupError::Damaged { path: self.path.clone(), reason: format!("the group `{group}` is missing") })
    }
}

/// The plain copy of an encrypted backup.
struct Decrypted {
    from: PathBuf,
    /// Deleted with this.
    _folder: TempDir,
}

fn write_content(out: &mut dyn Write, manifest: &Manifest, parts: &[&Path]) -> io::Result<()> {
    let mut out = Hashed { out, hash: Sha256::new() };
    let body = serde_json::to_vec(manifest)?;
    out.write_all(MAGIC)?;
    out.write_all(&u32::try_from(body.len()).unwrap_or(u32::MAX).to_be_bytes())?;
    out.write_all(&body)?;
    for part in parts {
        io::copy(&mut File::open(part)?, &mut out)?;
    }
    out.out.write_all(&out.hash.finalize())
}

fn create_private(path: &Path) -> io::Result<File> {
    use std::os::unix::fs::OpenOptionsExt;
    std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)
}

struct Hashed<'a> {
    out: &'a mut dyn Write,
    hash: Sha256,
}

impl Write for Hashed<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let taken = self.out.write(bytes)?;
        self.hash.update(bytes.get(..taken).unwrap_or_default());
        Ok(taken)
    }
    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use age::secrecy::{ExposeSecret, SecretString};

    fn manifest(parts: &[(&str, u64)]) -> Manifest {
        Manifest {
            missing_sites: Vec::new(),
            format: FORMAT,
            organisation: "example".into(),
            mesh: "campus".into(),
            node: NodeId(1),
            taken_at: "2026-01-01T00:00:00Z".into(),
            version: "1".into(),
            semantics: 1,
            epoch: 0,
            groups: Vec::new(),
            parts: parts.iter().map(|(name, size)| Part { name: (*name).into(), size: *size }).collect(),
        }
    }

    #[test]
    fn backup_round_trips_and_any_changed_byte_is_detected() {
        let folder = tempfile::tempdir().expect("folder");
        let (a, b, file) = (folder.path().join("a"), folder.path().join("b"), folder.path().join("backup"));
        std::fs::write(&a, b"history").expect("written");
        std::fs::write(&b, b"mesh").expect("written");
        let manifest = manifest(&[("history.db", 7), ("mesh", 4)]);
        BackupFile::write(&file, &manifest, &[&a, &b], &[]).expect("writes");
        let opened = BackupFile::open(&file, None).expect("opens");
        assert_eq!(opened.manifest, manifest);
        opened.extract("mesh", &folder.path().join("c")).expect("extracts");
        assert_eq!(std::fs::read(folder.path().join("c")).expect("reads"), b"mesh");
        assert!(matches!(opened.extract("site:hq", &folder.path().join("d")), Err(BackupError::Damaged { .. })));

        let intact = std::fs::read(&file).expect("reads");
        for at in 0..intact.len() {
            let mut bytes = intact.clone();
            bytes[at] ^= 1;
            std::fs::write(&file, &bytes).expect("written");
            assert!(matches!(BackupFile::open(&file, None), Err(BackupError::Damaged { .. })), "byte {at}");
        }
        for len in 0..intact.len() {
            std::fs::write(&file, &intact[..len]).expect("written");
            assert!(matches!(BackupFile::open(&file, None), Err(BackupError::Damaged { .. })), "the first {len} bytes");
        }
    }

    /// The public and the private key.
    #[expect(deprecated, reason = "the keys that operators have keep working")]
    fn classic_pair() -> (String, SecretString) {
        let key = age::x25519::Identity::generate();
        (key.to_public().to_string(), key.to_string())
    }

    fn post_quantum_pair() -> (String, SecretString) {
        let key = age::pq::Identity::generate();
        (key.to_public().to_string(), key.to_string())
    }

    #[test]
    fn encrypted_backup_opens_only_with_one_of_its_private_keys() {
        encrypt_and_open(classic_pair);
        encrypt_and_open(post_quantum_pair);
        let mixed = encryption::parse_public_keys(&[classic_pair().0, post_quantum_pair().0]);
        assert!(mixed.is_err_and(|reason| reason.contains("does not mix")));
    }

    fn encrypt_and_open(pair: fn() -> (String, SecretString)) {
        let folder = tempfile::tempdir().expect("folder");
        let (part, file) = (folder.path().join("a"), folder.path().join("backup"));
        std::fs::write(&part, b"history").expect("written");
        let key_files = ["first", "second", "other"].map(|name| {
            let ((public, private), path) = (pair(), folder.path().join(name));
            std::fs::write(&path, format!("# created: today\n{}\n", private.expose_secret())).expect("written");
            (public, path)
        });
        let [(first, first_file), (second, second_file), (_, other_file)] = key_files;
        let manifest = manifest(&[("history.db", 7)]);
        let keys = encryption::parse_public_keys(&[first, second]).expect("keys");
        BackupFile::write(&file, &manifest, &[&part], &keys).expect("writes");
        let bytes = std::fs::read(&file).expect("reads");
        assert!(!bytes.windows(7).any(|window| window == b"history" || window == b"example"), "nothing is readable");

        for key_file in [&first_file, &second_file] {
            let opened = BackupFile::open(&file, Some(key_file)).expect("opens");
            assert_eq!(opened.manifest, manifest);
            assert_eq!(BackupFile::peek(opened.origin(), Some(key_file)).expect("reads"), Some(manifest.clone()));
        }
        let refused = |key_file: Option<&Path>| BackupFile::open(&file, key_file).err().expect("refused").to_string();
        assert!(refused(None).contains("--key-file"), "{}", refused(None));
        assert!(refused(Some(&other_file)).contains("none of these keys"), "{}", refused(Some(&other_file)));
        assert!(refused(Some(&part)).contains("age-keygen"), "{}", refused(Some(&part)));
        std::fs::write(&file, &bytes[..bytes.len() - 1]).expect("written");
        assert!(matches!(BackupFile::open(&file, Some(&first_file)), Err(BackupError::Damaged { .. })), "cut off");
    }
}
