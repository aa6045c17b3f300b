//! The channel push: the devices of people, with keys that every gateway derives from the same secret of the mesh.

use super::message::{Content, Note, Recipient};
use crate::effects::channels::{Reason, Sent};
use crate::mesh::secrets::badge_key::{BadgeKey, Hasher, KeyError};
use futures::StreamExt;
use parking_lot::Mutex;
use serde_json::json;
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::command::{IdentityCommand, ReachChange};
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::outside_text::as_entered;
use spalla_systems::web_push::{PAYLOAD_LEN_MAX, PushClient, PushError, PushKeys, PushMessage};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// People who are served at the same time, each of their devices with a connection.
const PEOPLE_AT_ONCE: usize = 128;
/// For all pushes of one message. Without the internet, they must not hold back the fallback or the outcome for long.
const TIME_MAX: Duration = Duration::from_secs(30);
/// For so long, a push service keeps a message for a device that is off. Later, an urgent one would mislead.
const URGENT_LIFETIME: Duration = Duration::from_secs(30 * 60);
const LIFETIME: Duration = Duration::from_secs(12 * 3_600);
const TITLE_LEN_MAX: usize = 200;
/// Browsers show no more buttons.
const ANSWERS_MAX: usize = 2;

/// With the value that they were made from. They keep their signed tokens.
type KeptKeys = ([u8; 32], Arc<PushKeys>);

/// Cheap to clone.
#[derive(Clone)]
pub struct Push {
    pub client: PushClient,
    secret: BadgeKey,
    mesh: GroupRef,
    keys: Arc<Mutex<Option<KeptKeys>>>,
}

impl Push {
    pub fn new(client: PushClient, secret: BadgeKey, mesh: GroupRef) -> Self {
        Self { client, secret, mesh, keys: Arc::default() }
    }

    /// Needs a quorum if the mesh has no secret yet.
    pub async fn keys_for_subscription(&self) -> Result<Arc<PushKeys>, KeyError> {
        self.keys_of(&self.secret.get_or_create().await?).ok_or(KeyError::Unreadable)
    }

    fn keys_of(&self, secret: &Hasher) -> Option<Arc<PushKeys>> {
        let signing = secret.subkey("push-signing");
        let mut keys = self.keys.lock();
        if keys.as_ref().is_none_or(|(known, _)| *known != signing) {
            *keys = Some((signing, Arc::new(PushKeys::new(signing, secret.subkey("push-sealing"))?)));
        }
        keys.as_ref().map(|(_, keys)| keys.clone())
    }

    /// One result for each recipient. One of their devices is enough.
    pub(super) async fn send_to_all(&self, key: &str, recipients: &[&Recipient], content: &dyn Content, until: Instant) -> Vec<Sent> {
        let until = until.min(Instant::now() + TIME_MAX);
        let Some(keys) = self.secret.get().ok().and_then(|secret| self.keys_of(&secret)) else {
            let unreadable = PushError::Unavailable("this gateway cannot read the key for push messages yet".into());
            return recipients.iter().map(|_| summarise(vec![Err(unreadable.clone())])).collect();
        };
        let keys = &*keys;
        let mut sends = Vec::new();
        for (index, &recipient) in recipients.iter().enumerate() {
            sends.push(async move { (index, Box::pin(self.send(keys, key, recipient, &content.note(recipient), until)).await) });
        }
        // One slow device must not keep the others waiting.
        let mut results: Vec<_> = futures::stream::iter(sends).buffer_unordered(PEOPLE_AT_ONCE).collect().await;
        results.sort_by_key(|(index, _)| *index);
        let mut gone = Vec::new();
        for (recipient, (_, results)) in recipients.iter().zip(&results) {
            let devices = recipient.reach.devices.iter().zip(results).filter(|(_, result)| **result == Err(PushError::Gone));
            let ids: Vec<Arc<str>> = devices.map(|(device, _)| device.id.clone()).collect();
            if !ids.is_empty() {
                gone.push((recipient.person.clone(), ids));
            }
        }
        if !gone.is_empty() {
            tokio::spawn(remove_devices(self.mesh.clone(), gone));
        }
        let sent: Vec<Sent> = results.into_iter().map(|(_, results)| summarise(results)).collect();
        let mut failures = sent.iter().filter_map(|sent| sent.failure.as_ref()).filter(|one| one.reason != Reason::UnknownRecipient);
        // Unlike that of a connection, this detail never quotes a response.
        if let Some(first) = failures.next() {
            tracing::warn!(people = failures.count() + 1, problem = first.detail, "push messages were not accepted");
        }
        sent
    }

    /// One result for each device.
    async fn send(&self, keys: &PushKeys, key: &str, recipient: &Recipient, note: &Note, until: Instant) -> Vec<Result<(), PushError>> {
        let payload = payload(note, key);
        let lifetime = if note.is_urgent { URGENT_LIFETIME } else { LIFETIME };
        let message = &PushMessage { payload: payload.as_bytes(), lifetime, is_urgent: note.is_urgent };
        let mut sends = Vec::new();
        for device in &recipient.reach.devices {
            sends.push(async move {
                // After a restore without the secret, the browser has subscribed with a key that no gateway has.
                let subscription = keys.open(&recipient.person, &device.sealed).ok_or(PushError::Gone)?;
                self.client.send(keys, &subscription, message, until).await
            });
        }
        futures::future::join_all(sends).await
    }
}

fn summarise(results: Vec<Result<(), PushError>>) -> Sent {
    let failure = |error: PushError| {
        let reason = match error {
            PushError::Gone => Reason::UnknownRecipient,
            PushError::Refused(_) => Reason::Refused,
            PushError::Unavailable(_) => Reason::Unavailable,
        };
        reason.because(error.to_string())
    };
    let errors: Option<Vec<PushError>> = results.into_iter().map(Result::err).collect();
    Sent { connection: "push".into(), failure: errors.and_then(|mut errors| errors.pop()).map(failure) }
}

/// Without a quorum, the devices stay until the next message finds them gone.
async fn remove_devices(mesh: GroupRef, gone: Vec<(PersonId, Vec<Arc<str>>)>) {
    for (person, ids) in gone {
        let change = ReachChange::RemoveDevices { ids, by: Actor::system() };
        if let Err(error) = mesh.propose(Command::Identity(IdentityCommand::ChangeReach { person, change })).await {
            return tracing::debug!(%error, "cannot remove devices whose push subscriptions have ended");
        }
    }
}

/// What `elements/push-worker.js` shows. The text is cut to the room that the links leave.
fn payload(note: &Note, key: &str) -> String {
    let title: String = as_entered(&note.title).chars().take(TITLE_LEN_MAX).collect();
    // Two of three answers would look like all.
    let answers = if note.answers.len() <= ANSWERS_MAX { &note.answers[..] } else { &[] };
    let answers: Vec<_> = answers.iter().map(|answer| json!({ "title": as_entered(&answer.title), "url": answer.url })).collect();
    let tag = note.topic.as_deref().unwrap_or(key);
    let mut payload = json!({ "title": title, "text": "", "url": note.link, "answers": answers, "tag": tag, "isUrgent": note.is_urgent });
    if payload.to_string().len() > PAYLOAD_LEN_MAX {
        (payload["url"], payload["answers"]) = (json!(null), json!([]));
    }
    let mut room = PAYLOAD_LEN_MAX.saturating_sub(payload.to_string().len());
    let fits = |letter: &char| {
        let escaped_len = match letter {
            '"' | '\\' | '\n' => 2,
            '\0'..' ' => 6,
            _ => letter.len_utf8(),
        };
        room.checked_sub(escaped_len).inspect(|rest| room = *rest).is_some()
    };
    payload["text"] = json!(as_entered(note.text_without_link()).chars().take_while(fits).collect::<String>());
    payload.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_note_fits_into_a_push_message_and_keeps_a_link_that_fits() {
        for (letter, link_len) in [("a", 300), ("\"", 300), ("\u{1}", 300), ("😀", 2_000), ("\n-", 5_000)] {
            let note =
                Note { title: letter.repeat(5_000), text: letter.repeat(5_000), link: Some("x".repeat(link_len)), ..Note::default() };
            let payload = payload(&note, "mesh.1");
            assert!((PAYLOAD_LEN_MAX - 6..=PAYLOAD_LEN_MAX).contains(&payload.len()), "{letter:?}: {}", payload.len());
            assert_eq!(payload.contains("xxx"), link_len < PAYLOAD_LEN_MAX);
        }
    }
}
