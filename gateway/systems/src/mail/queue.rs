//! Messages that the server has deferred: a queue for each recipient, so that a full mailbox delays no one else. It is in memory, and does
//! no I/O.

use super::failure::Failure;
use super::letter::Letter;
use lettre::Address;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// Several times the usual five minutes of greylisting. An alarm or a question that is older does more harm than good.
pub(super) const AGE_MAX: Duration = Duration::from_secs(30 * 60);
const DELAY_MIN: Duration = Duration::from_secs(5);
const DELAY_MAX: Duration = Duration::from_secs(120);
/// Of a pause that the server asks for.
const PAUSE_MAX: Duration = Duration::from_secs(10 * 60);
const LEN_MAX: usize = 1_000;
const PER_RECIPIENT_MAX: usize = 20;

#[derive(Default)]
pub(super) struct Queue {
    /// None is empty.
    recipients: BTreeMap<Address, Line>,
    len: usize,
    /// Notified when a message is added, prolonged or removed.
    pub changed: Arc<Notify>,
}

struct Line {
    messages: VecDeque<Queued>,
    due: Instant,
    delay: Duration,
    answer: String,
}

#[derive(Clone)]
pub(super) struct Queued {
    pub id: String,
    pub letter: Arc<Letter>,
    /// When it is given up.
    pub until: Instant,
}

#[derive(Clone, Debug)]
pub struct WaitingRecipient {
    pub to: Address,
    pub messages: usize,
    /// Why the last attempt failed.
    pub answer: String,
}

impl Queue {
    /// False if there is no room. The same text waits once, also if a flow repeats its call.
    pub fn add(&mut self, to: &Address, message: Queued, answer: &str, now: Instant) -> bool {
        if self.len >= LEN_MAX {
            return false;
        }
        let new = || Line { messages: VecDeque::new(), due: now + DELAY_MIN, delay: DELAY_MIN, answer: answer.into() };
        let line = self.recipients.entry(to.clone()).or_insert_with(new);
        let is_same = |other: &&mut Queued| other.letter.subject == message.letter.subject && other.letter.text == message.letter.text;
        if let Some(same) = line.messages.iter_mut().find(is_same) {
            (same.letter, same.until) = (message.letter, message.until);
        } else if line.messages.len() < PER_RECIPIENT_MAX {
            line.messages.push_back(message);
            self.len += 1;
        } else {
            return false;
        }
        self.changed.notify_one();
        true
    }

    /// The oldest message of the recipient who has been due for the longest time. It stays until [`Self::record`].
    pub fn due(&mut self, now: Instant) -> Option<(Address, Queued)> {
        self.recipients.retain(|_, line| {
            while let Some(old) = line.messages.pop_front_if(|message| now > message.until) {
                tracing::warn!(id = old.id, answer = line.answer, "a deferred mail is too old, and is given up");
                self.len -= 1;
                self.changed.notify_one();
            }
            !line.messages.is_empty()
        });
        let (to, line) = self.recipients.iter().filter(|(_, line)| line.due <= now).min_by_key(|(_, line)| line.due)?;
        Some((to.clone(), line.messages.front()?.clone()))
    }

    /// The end of the attempt for the message that was due.
    pub fn record(&mut self, to: &Address, failure: Option<&Failure>, now: Instant) {
        let Some(line) = self.recipients.get_mut(to) else { return };
        let Some(failure) = failure.filter(|failure| failure.is_temporary()) else {
            self.len -= usize::from(line.messages.pop_front().is_some());
            self.changed.notify_one();
            if line.messages.is_empty() {
                self.recipients.remove(to);
            }
            return;
        };
        let pause = failure.pause.clamp(DELAY_MIN, PAUSE_MAX);
        line.delay = (line.delay * 2).min(DELAY_MAX);
        (line.due, line.answer) = (now + line.delay.max(pause), failure.detail().into());
        // The others would get the same answer, and prolong a rate limit.
        if !failure.may_be_about_recipient {
            self.recipients.values_mut().for_each(|other| other.due = other.due.max(now + pause));
        }
    }

    /// Each with its recipient and the last answer of the server.
    pub fn messages(&self) -> impl Iterator<Item = (&Address, &str, &Queued)> {
        self.recipients.iter().flat_map(|(to, line)| line.messages.iter().map(move |message| (to, line.answer.as_str(), message)))
    }

    pub fn waiting(&self) -> Vec<WaitingRecipient> {
        let row =
            |(to, line): (&Address, &Line)| WaitingRecipient { to: to.clone(), messages: line.messages.len(), answer: line.answer.clone() };
        self.recipients.iter().map(row).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add(queue: &mut Queue, to: &str, text: &str, since: Instant) -> bool {
        let message =
            Queued { id: text.into(), letter: Arc::new(Letter { text: text.into(), ..Letter::default() }), until: since + AGE_MAX };
        queue.add(&format!("{to}@example.com").parse().unwrap(), message, "451", since)
    }

    #[test]
    fn greylisting_is_outlasted_in_order_and_a_full_mailbox_is_given_up() {
        let (mut queue, start) = (Queue::default(), Instant::now());
        for (to, text) in [("full", "a"), ("grey", "b"), ("grey", "c"), ("grey", "b"), ("gone", "d")] {
            assert!(add(&mut queue, to, text, start));
        }
        let (mut accepted, mut attempts) = (Vec::new(), BTreeMap::<String, usize>::new());
        for second in 0..=AGE_MAX.as_secs() + 1 {
            let now = start + Duration::from_secs(second);
            while let Some((to, message)) = queue.due(now) {
                *attempts.entry(to.user().into()).or_default() += 1;
                let failure = match to.user() {
                    "gone" => Some(Failure::permanent("550")),
                    "grey" if second >= 300 => None,
                    _ => Some(Failure { may_be_about_recipient: true, ..Failure::temporary("451") }),
                };
                accepted.extend(failure.is_none().then(|| format!("{} {second}", message.id)));
                queue.record(&to, failure.as_ref(), now);
            }
        }
        assert_eq!(accepted, ["b 395", "c 395"]);
        assert_eq!((attempts["gone"], attempts["full"], queue.len, queue.waiting().len()), (1, 18, 0, 0));
    }

    #[test]
    fn a_pause_that_the_server_asks_for_holds_for_all_recipients() {
        let (mut queue, start) = (Queue::default(), Instant::now());
        assert!(add(&mut queue, "ida", "a", start) && add(&mut queue, "jon", "b", start));
        let limited = Failure { pause: Duration::from_secs(90), ..Failure::temporary("429") };
        queue.record(&"ida@example.com".parse().unwrap(), Some(&limited), start);
        assert_eq!([89, 90].map(|second| queue.due(start + Duration::from_secs(second)).is_some()), [false, true]);
    }

    #[test]
    fn one_recipient_cannot_fill_the_queue() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        assert_eq!((0..LEN_MAX).filter(|number| add(&mut queue, "full", &number.to_string(), now)).count(), PER_RECIPIENT_MAX);
        assert_eq!((0..LEN_MAX).filter(|number| add(&mut queue, &number.to_string(), "a", now)).count(), LEN_MAX - PER_RECIPIENT_MAX);
    }
}
