//! One address of an OSDP bus.
//!
//! ```text
//! offline -> handshake with the stored key -> polls until one is empty -> connected: polls, states, signals, commands
//!         -> only during an installation: handshake with an earlier or the default key -> set the key -> offline
//! ```

use super::channel::{Channel, Exchange, IDLE_CHARACTERS, Refusal};
use super::keypad::Keypad;
use super::member::Member;
use super::messages::{INPUT_STATUS, LOCAL_STATUS, Message, OUTPUT_STATUS, POLL, READER_STATUS, Reply, Signal};
use super::pulse::Pulse;
use crate::assignment::Assigned;
use crate::bus::{Line, Request, Station, no_answer};
use crate::reporter::Reporter;
use crate::{Decision, Delivery, Gateway, NotSent, Sample, Trouble};
use ::osdp::secure::SCBK_D;
use spalla_shared::device::CommandClass;
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::device::wiring::{BusPlace, Wiring};
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// A peripheral reports changes by itself. Asking repairs a lost report, and keeps the readings current.
const STATUS_INTERVAL: Duration = Duration::from_secs(5);
/// Not every peripheral reports the end of a pulse.
const STATUS_INTERVAL_WHILE_ON: Duration = Duration::from_millis(500);
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// A later decision is not shown, because the next person may be at the reader.
const SIGNAL_DELAY_MAX: Duration = Duration::from_secs(5);
/// Keys arrive one for each poll. For this long a reader keeps its turn, so that a PIN does not grow old on a long bus.
const KEY_BURST_MAX: Duration = Duration::from_millis(1_500);
const SIGNALS_MAX: usize = 8;

pub(crate) struct Peripheral {
    gateway: Arc<dyn Gateway>,
    place: BusPlace,
    members: Vec<Member>,
    session: Option<Session>,
    due: Instant,
    is_silent: bool,
    /// Index into [`Self::attempts`].
    attempt: usize,
    /// The peripheral has proved that it has the stored key, which ends an installation.
    has_key: bool,
}

struct Session {
    channel: Channel,
    key: [u8; 16],
    /// When the last poll was sent that found nothing. Whatever is reported has happened since.
    empty_at: Option<Instant>,
    poll_at: Instant,
    status_at: Instant,
    /// Polls alternate with other messages, so that none waits for ever on a slow line.
    has_just_polled: bool,
    queries: BTreeSet<u8>,
    signals: VecDeque<Message>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Attempt {
    Connect([u8; 16]),
    Install { with: [u8; 16], key: [u8; 16] },
}

impl Station for Peripheral {
    const PROTOCOL: Protocol = Protocol::Osdp;

    fn new(gateway: &Arc<dyn Gateway>, place: &BusPlace, devices: &[Assigned]) -> Self {
        let member = |device: &Assigned| {
            let Wiring::Osdp(_, wiring) = device.wiring else { return None };
            let reporter = Reporter::new(gateway, device, place.to_string());
            Some(Member {
                reporter,
                wiring,
                secret: device.secret.clone(),
                keypad: Keypad::default(),
                pulse: Pulse::default(),
                presented_at: None,
            })
        };
        let (gateway, place, members) = (gateway.clone(), place.clone(), devices.iter().filter_map(member).collect());
        Self { gateway, place, members, session: None, due: Instant::now(), is_silent: true, attempt: 0, has_key: false }
    }

    fn due(&self) -> Instant {
        self.due
    }

    fn is_silent(&self) -> bool {
        self.is_silent
    }

    async fn turn(&mut self, line: &mut Line) {
        let Some(session) = &mut self.session else { return self.connect(line).await };
        line.pause(IDLE_CHARACTERS).await;
        if !session.channel.is_pending() {
            let message = session.next_message(&mut self.members);
            session.channel.begin(&message);
        }
        match session.channel.send(line, None).await {
            Exchange::Answered(reply, code, sent_at) => self.receive(&reply, code, sent_at),
            Exchange::Pending => self.due = Instant::now() + POLL_INTERVAL,
            Exchange::Lost => self.fail(no_answer(&self.place)),
        }
    }

    async fn execute(&mut self, line: &mut Line, request: &Request) -> Delivery {
        let is_target =
            |member: &&mut Member| member.reporter.id == request.device && member.reporter.is_connected_since(request.queued_at);
        let (Some(session), Some(member)) = (&mut self.session, self.members.iter_mut().find(is_target)) else {
            return Delivery::NotSent(NotSent::Offline);
        };
        let (spec, reader) = (member.reporter.profile.command(&request.name), member.wiring.reader.unwrap_or_default());
        let identifies = spec.is_some_and(|spec| spec.class == CommandClass::Neutral);
        let has_timer = session.channel.capabilities.has_timer;
        let output = || Message::output(member.wiring.output?, spec?, has_timer);
        let Some(message) = identifies.then(|| Message::light(reader, Signal::Attention)).or_else(output) else {
            return Delivery::NotSent(NotSent::Rejected(format!("the device has no output for `{}`", request.name)));
        };
        if session.channel.is_pending() {
            return Delivery::NotSent(NotSent::Busy("the reader has not answered its last poll".into()));
        }
        line.pause(IDLE_CHARACTERS).await;
        if !request.begin() {
            return Delivery::NotSent(NotSent::Expired);
        }
        if let Some(spec) = spec
            && !has_timer
            && !identifies
        {
            member.pulse.command(spec, Instant::now());
        }
        session.channel.begin(&message);
        while request.is_wanted() {
            let repeat_at = request.deadline.min(Instant::now() + POLL_INTERVAL);
            match session.channel.send(line, Some(request.deadline)).await {
                Exchange::Answered(reply, code, sent_at) => {
                    match reply {
                        Reply::Ack | Reply::Outputs(_) => member.reporter.ack(&request.id, Ok(())),
                        Reply::Refused(error) => {
                            member.reporter.ack(&request.id, Err(format!("the reader refused it with OSDP error {error}")))
                        }
                        _ => {}
                    }
                    if identifies {
                        session.signal(reader, Signal::Attention);
                    } else {
                        session.queries.insert(OUTPUT_STATUS);
                    }
                    self.receive(&reply, code, sent_at);
                    return Delivery::Sent;
                }
                Exchange::Pending => tokio::time::sleep_until(repeat_at).await,
                Exchange::Lost => break,
            }
        }
        // The frame must not be repeated later, and the session cannot go on without it.
        self.fail(no_answer(&self.place));
        Delivery::Uncertain
    }

    fn fail(&mut self, trouble: Trouble) {
        (self.session, self.due) = (None, Instant::now() + POLL_INTERVAL);
        self.members.iter_mut().for_each(|member| member.reporter.disconnect(Some(trouble.clone())));
    }

    fn show(&mut self, decision: &Decision) {
        let is_waiting = |member: &&Member| member.presented_at.is_some_and(|at| at.elapsed() < SIGNAL_DELAY_MAX);
        let member = self.members.iter().find(|member| member.reporter.id == decision.reader).filter(is_waiting);
        // It is sent in the next turn, so that the opening goes first.
        if let (Some(session), Some(reader)) = (&mut self.session, member.and_then(|member| member.wiring.reader)) {
            session.signal(reader, if decision.is_granted { Signal::Granted } else { Signal::Denied });
        }
    }
}

impl Peripheral {
    /// The handshakes to try, one in each turn.
    fn attempts(&self) -> Vec<Attempt> {
        let mut attempts = BTreeSet::new();
        for (key, secret) in self.members.iter().filter_map(|member| member.key().filter(|key| *key != SCBK_D).zip(member.secret.as_ref()))
        {
            attempts.insert(Attempt::Connect(key));
            if let Some(order) = secret.installation.as_ref().filter(|_| !self.has_key)
                && order.place == self.place.to_string()
                && self.gateway.now() < order.until
            {
                let earlier = secret.earlier_keys.iter().filter_map(|earlier| earlier.as_slice().try_into().ok());
                attempts.extend(earlier.chain(order.allows_default_key.then_some(SCBK_D)).map(|with| Attempt::Install { with, key }));
            }
        }
        attempts.into_iter().collect()
    }

    async fn connect(&mut self, line: &mut Line) {
        let attempts = self.attempts();
        let attempt = attempts.get(self.attempt).or(attempts.first()).copied();
        let key = attempt.map(|(Attempt::Connect(key) | Attempt::Install { with: key, .. })| key);
        let opened = Channel::open(line, self.place.address, key).await;
        let now = Instant::now();
        (self.is_silent, self.due) = (matches!(opened, Err(Refusal::Silent)), now);
        let trouble = match (opened, attempt) {
            (Ok(channel), Some(Attempt::Connect(key))) => {
                let (queries, signals) = Default::default();
                self.session =
                    Some(Session { channel, key, empty_at: None, poll_at: now, status_at: now, has_just_polled: false, queries, signals });
                self.has_key = true;
                return;
            }
            (Ok(mut channel), Some(Attempt::Install { key, .. })) => {
                line.pause(IDLE_CHARACTERS).await;
                channel.begin(&Message::set_key(&key));
                // Only the next handshake shows whether the reader has taken it.
                channel.send(line, None).await;
                tracing::info!(place = %self.place, "key sent to an OSDP reader");
                (self.attempt, self.due) = (0, Instant::now() + RETRY_DELAY / 4);
                return;
            }
            (Err(_), _) if self.attempt + 1 < attempts.len() => {
                self.attempt += 1;
                return;
            }
            (Err(Refusal::Silent), _) => no_answer(&self.place),
            (_, None) => no_key(),
            (Err(Refusal::WrongKey), _) => {
                Trouble::new("wrong-key", "the reader has another key; enter that key, or put the reader into install mode and install one")
            }
            (Err(Refusal::NoSecureChannel), _) => Trouble::new(
                "not-secure",
                "the reader refuses Secure Channel; enable it, put the reader into install mode and install a key",
            ),
        };
        self.fail(trouble);
        (self.attempt, self.due) = (0, now + RETRY_DELAY);
    }

    fn receive(&mut self, reply: &Reply, code: u8, sent_at: Instant) {
        let Some(session) = &mut self.session else { return };
        let now = Instant::now();
        let sent = std::mem::take(&mut session.channel.reply);
        for member in &self.members {
            member.reporter.record(|| Sample::new(format!("reply {}", hex::encode(sent.get(..1).unwrap_or_default())), hex::encode(&sent)));
        }
        let is_first_empty = code == POLL && *reply == Reply::Ack && session.empty_at.replace(sent_at).is_none();
        if is_first_empty && session.channel.capabilities.has_readers {
            session.queries.insert(READER_STATUS);
        }
        let declared: Vec<_> = self.members.iter().map(|member| member.wiring).collect();
        // Another device at this address does not get the reader's key by being declared.
        for member in &mut self.members {
            let has_key = member.key() == Some(session.key);
            if is_first_empty {
                match if has_key { member.misfit(session.channel.capabilities) } else { Some(no_key()) } {
                    None => member.reporter.connect(),
                    trouble => member.reporter.disconnect(trouble),
                }
            } else if member.reporter.is_connected() || has_key && session.empty_at.is_none() {
                member.receive(reply, session.empty_at);
                member.receive_spare(reply, &declared, session.empty_at);
            }
        }
        if matches!(reply, Reply::Outputs(states) if states.iter().any(|state| *state != 0)) {
            session.status_at = session.status_at.min(now + STATUS_INTERVAL_WHILE_ON);
        }
        self.due = match reply {
            // The line stays free for the opening.
            Reply::Card { .. } => now + POLL_INTERVAL,
            Reply::Keys { .. } if session.empty_at.is_some_and(|at| now - at < KEY_BURST_MAX) => self.due,
            _ if session.queries.is_empty() && session.signals.is_empty() => session.poll_at.max(now),
            _ => now,
        };
    }
}

impl Session {
    fn next_message(&mut self, members: &mut [Member]) -> Message {
        let now = Instant::now();
        for member in members.iter_mut().filter(|member| member.reporter.is_connected()) {
            if let Some(output) = member.wiring.output
                && member.pulse.take_end(now)
            {
                self.queries.insert(OUTPUT_STATUS);
                return Message::switch(output, false);
            }
        }
        if self.empty_at.is_some() && self.status_at <= now {
            self.status_at = now + STATUS_INTERVAL;
            for wiring in members.iter().filter(|member| member.reporter.is_connected()).map(|member| member.wiring) {
                // Also those that no device uses: `treat_as` can make one an alarm.
                let inputs = (self.channel.capabilities.inputs > 0).then_some(INPUT_STATUS);
                self.queries.extend([Some(LOCAL_STATUS), inputs, wiring.output.map(|_| OUTPUT_STATUS)].into_iter().flatten());
            }
        }
        let may_skip_poll = std::mem::take(&mut self.has_just_polled) || now < self.poll_at;
        if may_skip_poll && let Some(message) = self.signals.pop_front().or_else(|| self.queries.pop_first().map(Message::query)) {
            return message;
        }
        (self.poll_at, self.has_just_polled) = (now + POLL_INTERVAL, true);
        Message::query(POLL)
    }

    fn signal(&mut self, reader: u8, signal: Signal) {
        if self.signals.len() < SIGNALS_MAX {
            self.signals.extend(self.channel.capabilities.has_light.then(|| Message::light(reader, signal)));
            self.signals.extend(self.channel.capabilities.has_sound.then(|| Message::sound(reader, signal)));
        }
    }
}

fn no_key() -> Trouble {
    Trouble::new("no-key", "the reader answers, but this device has no key for it; install one with `spalla device install-key`")
}
