//! Verifies passwords without letting a mass reconnect exhaust the CPU: argon2 runs outside the async threads with limited
//! concurrency, and successful checks are cached by a keyed digest. Passwords are never stored.

use argon2::Argon2;
use argon2::password_hash::{PasswordVerifier, phc::PasswordHash};
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use spalla_broker::blocking;
use std::collections::{BTreeSet, VecDeque};
use std::ops::RangeInclusive;
use std::sync::{Arc, OnceLock};
use tokio::sync::Semaphore;

/// Concurrent argon2 checks. argon2 is slow and memory-intensive by design, and the rest of the gateway must keep running.
const CHECKS_MAX: usize = 2;
/// Clients that may wait for a check. Others must reconnect later.
const WAITING_MAX: usize = 256;
/// Cached successful checks; the oldest is evicted first.
const CACHE_LEN_MAX: usize = 8_192;
/// Longest password that is checked, bytes.
const PASSWORD_LEN_MAX: usize = 1_024;

/// The costs in a hash of [`hash_generated`].
const GENERATED_COSTS: &str = "$m=8,t=1,p=1$";

/// Characters of a password that a person chooses.
const CHOSEN_LEN: RangeInclusive<usize> = 12..=256;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PasswordCheck {
    Correct,
    Wrong,
    /// Too many checks are pending.
    Busy,
}

pub struct PasswordChecker {
    /// Random per process, so that digests are useless elsewhere.
    key: [u8; 32],
    verified: Mutex<VerifiedCache>,
    running: Arc<Semaphore>,
    waiting: Semaphore,
}

#[derive(Default)]
struct VerifiedCache {
    digests: BTreeSet<[u8; 32]>,
    order: VecDeque<[u8; 32]>,
}

/// The rule for passwords that people choose.
pub fn check_length(password: &str) -> Result<(), String> {
    if CHOSEN_LEN.contains(&password.chars().count()) {
        return Ok(());
    }
    let (min, max) = CHOSEN_LEN.into_inner();
    Err(format!("a password needs {min} to {max} characters; several words are easy to remember"))
}

/// The argon2 PHC string to store for `password`. Takes tens of milliseconds: do not call it on an async thread.
pub fn hash(password: &str) -> Result<String, String> {
    use argon2::password_hash::PasswordHasher;
    Argon2::default().hash_password(password.as_bytes()).map(|hash| hash.to_string()).map_err(|error| error.to_string())
}

/// The hash of a password with at least 128 random bits. Slowing down attempts to guess it would protect nothing, and after a power cut
/// thousands of devices log in at the same time. Any version of Spalla can check it: the string contains the costs.
pub fn hash_generated(password: &str) -> Result<String, String> {
    use argon2::password_hash::PasswordHasher;
    let costs = argon2::Params::new(8, 1, 1, None).map_err(|error| error.to_string())?;
    Argon2::from(costs).hash_password(password.as_bytes()).map(|hash| hash.to_string()).map_err(|error| error.to_string())
}

/// As [`hash`], outside the async threads.
pub async fn hash_in_background(password: &str) -> Result<Arc<str>, String> {
    let password = password.to_owned();
    blocking::spawn(move || hash(&password)).await.map_err(|error| error.to_string())?.map(Arc::from)
}

impl Default for PasswordChecker {
    fn default() -> Self {
        Self {
            key: rand::random(),
            verified: Mutex::default(),
            running: Arc::new(Semaphore::new(CHECKS_MAX)),
            waiting: Semaphore::new(WAITING_MAX),
        }
    }
}

impl PasswordChecker {
    /// Checks `password` against an argon2 PHC string.
    pub async fn check(&self, name: &str, hash: &str, password: &[u8]) -> PasswordCheck {
        if password.len() > PASSWORD_LEN_MAX {
            return PasswordCheck::Wrong;
        }
        let digest = self.digest(name, hash, password);
        if self.verified.lock().digests.contains(&digest) {
            return PasswordCheck::Correct;
        }
        let Ok(_slot) = self.waiting.try_acquire() else { return PasswordCheck::Busy };
        let Ok(permit) = self.running.clone().acquire_owned().await else { return PasswordCheck::Busy };
        if self.verified.lock().digests.contains(&digest) {
            return PasswordCheck::Correct;
        }
        let (hash, password) = (hash.to_owned(), password.to_vec());
        let is_correct = blocking::spawn(move || {
            let _permit = permit;
            let parsed = PasswordHash::new(&hash);
            let is_correct = parsed.as_ref().is_ok_and(|hash| Argon2::default().verify_password(&password, hash).is_ok());
            let was_slow = parsed.is_ok() && !hash.contains(GENERATED_COSTS);
            if !is_correct && !was_slow {
                // As slow as for a login that does not exist, also for a generated password and for a revoked login, which has no hash.
                drop(self::hash("placeholder"));
            }
            is_correct
        })
        .await
        .unwrap_or(false);
        if !is_correct {
            return PasswordCheck::Wrong;
        }
        self.add_verified(digest);
        PasswordCheck::Correct
    }

    /// Rejects a login that does not exist, in the same time as [`Self::check`] rejects a wrong password.
    pub async fn check_unknown_login(&self, password: &[u8]) -> PasswordCheck {
        static DUMMY_HASH: OnceLock<String> = OnceLock::new();
        if DUMMY_HASH.get().is_none() {
            // Computed once, outside the async threads like all hashes.
            blocking::spawn(|| DUMMY_HASH.get_or_init(|| hash("placeholder for unknown logins").unwrap_or_default())).await.ok();
        }
        match self.check("", DUMMY_HASH.get().map_or("", String::as_str), password).await {
            PasswordCheck::Busy => PasswordCheck::Busy,
            PasswordCheck::Correct | PasswordCheck::Wrong => PasswordCheck::Wrong,
        }
    }

    fn add_verified(&self, digest: [u8; 32]) {
        let mut verified = self.verified.lock();
        if !verified.digests.insert(digest) {
            return;
        }
        verified.order.push_back(digest);
        if verified.order.len() > CACHE_LEN_MAX
            && let Some(oldest) = verified.order.pop_front()
        {
            verified.digests.remove(&oldest);
        }
    }

    /// Includes the hash, so that a changed password is checked again.
    fn digest(&self, name: &str, hash: &str, password: &[u8]) -> [u8; 32] {
        let mut digest = Sha256::new();
        digest.update(self.key);
        for part in [name.as_bytes(), hash.as_bytes(), password] {
            digest.update((part.len() as u64).to_be_bytes());
            digest.update(part);
        }
        // Hashed twice to prevent length extension.
        Sha256::digest(digest.finalize()).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hash(password: &str) -> String {
        super::hash(password).unwrap()
    }

    #[tokio::test]
    async fn only_the_correct_password_is_accepted_and_cached_until_the_hash_changes() {
        let passwords = PasswordChecker::default();
        let (old, new) = (hash("sesame"), hash("changed"));
        assert_eq!(passwords.check("hq/a", &old, b"wrong").await, PasswordCheck::Wrong);
        assert_eq!(passwords.check("hq/a", &old, b"sesame").await, PasswordCheck::Correct);
        assert_eq!(passwords.verified.lock().order.len(), 1);
        // The second check is served from the cache and needs no permit.
        let _all = passwords.running.clone().acquire_many_owned(CHECKS_MAX as u32).await.unwrap();
        assert_eq!(passwords.check("hq/a", &old, b"sesame").await, PasswordCheck::Correct);
        drop(_all);
        assert_eq!(passwords.check("hq/a", &new, b"sesame").await, PasswordCheck::Wrong);
        assert_eq!(passwords.check("hq/a", "no hash at all", b"sesame").await, PasswordCheck::Wrong);
    }

    #[tokio::test]
    async fn generated_passwords_have_a_cheap_hash_that_any_build_can_check() {
        let passwords = PasswordChecker::default();
        let hash = hash_generated("c8f1").unwrap();
        assert!(hash.contains(GENERATED_COSTS), "{hash}");
        assert_eq!(passwords.check("hq/a", &hash, b"c8f1").await, PasswordCheck::Correct);
        assert_eq!(passwords.check("hq/a", &hash, b"c8f2").await, PasswordCheck::Wrong);
        let verified = Argon2::default().verify_password(b"c8f1", &PasswordHash::new(&hash).unwrap());
        assert!(verified.is_ok(), "older builds check it like this");
    }
}
