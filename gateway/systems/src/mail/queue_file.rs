//! Carries the queue over a restart or a crash. The file exists only while a message waits.

use super::letter::Letter;
use super::queue::{AGE_MAX, Queue, Queued};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use spalla_broker::blocking;
use spalla_shared::envelope;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::time::Instant;

const NAME: &str = "deferred-mail";
/// Always the same, so that the next start removes what a crash has left.
const DRAFT_NAME: &str = "deferred-mail.new";
/// A mailing can defer hundreds of messages at once.
const SAVE_PAUSE: Duration = Duration::from_secs(1);

/// Also writes the file when it is dropped.
pub(super) struct QueueFile {
    folder: PathBuf,
    queue: Arc<Mutex<Queue>>,
}

#[derive(Serialize, Deserialize)]
struct Stored {
    to: String,
    id: String,
    letter: Arc<Letter>,
    answer: String,
    until: SystemTime,
}

impl QueueFile {
    /// Copies the messages of the file into the queue, unless they are too old at `now`.
    pub fn open(folder: PathBuf, queue: Arc<Mutex<Queue>>, now: SystemTime) -> Self {
        let file = Self { folder, queue };
        if let Some(error) = file.load(now).err().filter(|error| error.kind() != io::ErrorKind::NotFound) {
            tracing::warn!(%error, "cannot read the mails that were deferred before the restart; they are given up");
        }
        file.save();
        file
    }

    /// Writes the file after each change of the queue. Runs until dropped.
    pub async fn keep_current(self: Arc<Self>) {
        let changed = self.queue.lock().changed.clone();
        loop {
            changed.notified().await;
            let file = self.clone();
            let _ = blocking::spawn(move || file.save()).await;
            tokio::time::sleep(SAVE_PAUSE).await;
        }
    }

    fn load(&self, now: SystemTime) -> io::Result<()> {
        let bytes = std::fs::read(self.folder.join(NAME))?;
        let all: Vec<Stored> = envelope::decode(&bytes).map_err(|error| io::Error::other(error.to_string()))?;
        for Stored { to, id, letter, answer, until } in all {
            let (Ok(to), Ok(left)) = (to.parse::<lettre::Address>(), until.duration_since(now)) else {
                tracing::warn!(id, answer, "a deferred mail is too old, and is given up");
                continue;
            };
            let message = Queued { id, letter, until: Instant::now() + left.min(AGE_MAX) };
            self.queue.lock().add(&to, message, &answer, Instant::now());
        }
        Ok(())
    }

    fn save(&self) {
        if let Err(error) = self.write() {
            tracing::warn!(%error, "cannot store the deferred mails; a restart would lose them");
        }
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        match std::fs::remove_file(self.folder.join(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            other => other,
        }
    }

    fn write(&self) -> io::Result<()> {
        self.remove(DRAFT_NAME)?;
        let mut all = Vec::new();
        for (to, answer, message) in self.queue.lock().messages() {
            let until = SystemTime::now() + message.until.saturating_duration_since(Instant::now());
            all.push(Stored { to: to.to_string(), id: message.id.clone(), letter: message.letter.clone(), answer: answer.into(), until });
        }
        if all.is_empty() {
            return self.remove(NAME);
        }
        // Only its owner can read such a file. Letters contain passes.
        let mut file = tempfile::Builder::new().prefix(DRAFT_NAME).rand_bytes(0).tempfile_in(&self.folder)?;
        file.write_all(&envelope::encode(&all))?;
        file.as_file().sync_all()?;
        file.persist(self.folder.join(NAME))?;
        std::fs::File::open(&self.folder)?.sync_all()
    }
}

impl Drop for QueueFile {
    fn drop(&mut self) {
        self.save();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_file_follows_the_queue_while_the_gateway_runs() {
        let folder = tempfile::tempdir().unwrap();
        let file = Arc::new(QueueFile::open(folder.path().into(), Arc::default(), SystemTime::now()));
        tokio::spawn(file.clone().keep_current());
        let to: lettre::Address = "a@example.com".parse().unwrap();
        let message = Queued { id: "1".into(), letter: Arc::default(), until: Instant::now() + AGE_MAX };
        file.queue.lock().add(&to, message, "451", Instant::now());
        for exists in [true, false] {
            let follows = async {
                while folder.path().join(NAME).exists() != exists {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
            };
            tokio::time::timeout(Duration::from_secs(60), follows).await.unwrap();
            file.queue.lock().record(&to, None, Instant::now());
        }
    }

    #[test]
    fn a_deferred_mail_outlasts_restarts_until_it_is_too_old() {
        let folder = tempfile::tempdir().unwrap();
        let start = |now: SystemTime| QueueFile::open(folder.path().into(), Arc::default(), now);
        let letter = Arc::new(Letter { text: "Your pass".into(), ..Letter::default() });
        let message = Queued { id: "1".into(), letter, until: Instant::now() + AGE_MAX };
        start(SystemTime::now()).queue.lock().add(&"a@example.com".parse().unwrap(), message, "451", Instant::now());
        for (pause, expected) in [(AGE_MAX / 2, "a@example.com Your pass"), (AGE_MAX, "")] {
            let file = start(SystemTime::now() + pause);
            let texts: Vec<String> = file.queue.lock().messages().map(|(to, _, message)| format!("{to} {}", message.letter.text)).collect();
            assert_eq!((texts.concat().as_str(), folder.path().join(NAME).exists()), (expected, !expected.is_empty()));
        }
    }
}
