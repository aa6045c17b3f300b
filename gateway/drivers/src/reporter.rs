//! Reports for one device without ever waiting for a commit, so that polling goes on while the log is slow.
//!
//! ```text
//! events   -> queue -> Gateway::event    once; what has waited too long opens nothing
//! alarms   -> queue -> Gateway::event    repeated until the log takes them
//! readings -> queue -> Gateway::reading  changes, and a repetition before they become stale
//! ```

use crate::assignment::Assigned;
use crate::reports::{Ack, Acknowledged, Answer, Code, ConnectionId, Event, Gateway, Reading, Sample, Transmission, Trouble};
use parking_lot::Mutex;
use spalla_shared::device::{AckStatus, Profile};
use spalla_shared::id::DeviceId;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// Of each queue.
const QUEUE_LEN_MAX: usize = 128;
/// An event that may be older than this is historical: whoever presented the card may have left.
const AGE_MAX: Duration = Duration::from_secs(3);
const ALARM_RETRY_DELAY: Duration = Duration::from_secs(1);
const ALARM_RETRY_TIME_MAX: Duration = Duration::from_secs(3_600);
const REFRESH_MAX_MS: u64 = 20_000;

static CONNECTION_COUNT: AtomicU32 = AtomicU32::new(1);

/// Dropping it disconnects the device.
pub(crate) struct Reporter {
    pub id: DeviceId,
    pub profile: Arc<Profile>,
    shared: Arc<Shared>,
    connection: Option<(ConnectionId, Instant)>,
    trouble: Option<Trouble>,
    /// Whether each input was on when it was read last.
    inputs: BTreeMap<Arc<str>, bool>,
    /// The codes of states that are on in this connection.
    flags: BTreeSet<String>,
    event_tx: mpsc::Sender<Report>,
    alarm_tx: mpsc::Sender<Report>,
    reading_tx: mpsc::Sender<Report>,
    task: JoinSet<()>,
}

struct Shared {
    gateway: Arc<dyn Gateway>,
    id: DeviceId,
    address: String,
    /// The newest queued value of each property in this connection, and when it was queued.
    readings: Mutex<BTreeMap<Arc<str>, (Value, Instant)>>,
}

struct Report {
    name: Arc<str>,
    value: Value,
    /// The earliest time at which it can have happened, if that is known.
    since: Option<Instant>,
}

impl Report {
    fn is_old(&self) -> bool {
        self.since.is_none_or(|since| since.elapsed() > AGE_MAX)
    }
}

impl Reporter {
    /// `address`: where the device is, for people.
    pub fn new(gateway: &Arc<dyn Gateway>, device: &Assigned, address: String) -> Self {
        let (id, profile) = (device.id.clone(), device.profile.clone());
        let shared = Arc::new(Shared { gateway: gateway.clone(), id: id.clone(), address, readings: Mutex::default() });
        let [(event_tx, events), (alarm_tx, alarms), (reading_tx, readings)] = [(); 3].map(|()| mpsc::channel(QUEUE_LEN_MAX));
        let (mut task, sender) = (JoinSet::new(), shared.clone());
        task.spawn(async move {
            tokio::join!(sender.send_events(events, false), sender.send_events(alarms, true), sender.send_readings(readings));
        });
        let (inputs, flags) = (BTreeMap::new(), BTreeSet::new());
        Self { id, profile, shared, connection: None, trouble: None, inputs, flags, event_tx, alarm_tx, reading_tx, task }
    }

    pub fn connect(&mut self) {
        self.set_trouble(None);
        if self.connection.is_none() {
            let connection = ConnectionId(CONNECTION_COUNT.fetch_add(1, Ordering::Relaxed));
            self.connection = Some((connection, Instant::now()));
            self.shared.gateway.connected(&self.id, connection);
        }
    }

    pub fn disconnect(&mut self, trouble: Option<Trouble>) {
        if let Some((connection, _)) = self.connection.take() {
            self.shared.readings.lock().clear();
            // An alarm is a state: it is raised again if it is on after the reconnection.
            self.inputs.clear();
            self.flags.clear();
            self.shared.gateway.disconnected(&self.id, connection);
        }
        self.set_trouble(trouble);
    }

    /// Whether the current connection existed at that time.
    pub fn is_connected_since(&self, time: Instant) -> bool {
        self.connection.is_some_and(|(_, since)| since <= time)
    }

    pub fn is_connected(&self) -> bool {
        self.connection.is_some()
    }

    pub fn set_trouble(&mut self, trouble: Option<Trouble>) {
        if self.trouble != trouble {
            self.trouble = trouble.clone();
            self.shared.gateway.problem(&self.id, trouble);
        }
    }

    /// Ignored unless the profile declares it. `since`: the earliest time at which it can have happened.
    pub fn event(&mut self, name: &str, data: Value, since: Option<Instant>) {
        self.check_task();
        let queue = if self.profile.is_alarm(name) { &self.alarm_tx } else { &self.event_tx };
        if self.profile.declares_event(name) && queue.try_send(Report { name: name.into(), value: data, since }).is_err() {
            tracing::warn!(device = %self.id, event = name, "event dropped: the device reports faster than the log takes its events");
        }
    }

    /// Reports the event when the input turns on. An alarm that is on when it is first read counts; a button that is, may be stuck.
    pub fn input(&mut self, event: &str, is_on: bool, since: Option<Instant>) {
        let was_on = self.inputs.insert(event.into(), is_on).unwrap_or_else(|| !self.profile.is_alarm(event));
        if is_on && !was_on {
            self.event(event, Value::empty_object(), since);
        }
    }

    /// The events and properties that a code stands for at this device.
    pub fn interpret(&self, code: Code<'_>) -> Vec<Arc<str>> {
        self.shared.gateway.interpret(&self.id, code).names
    }

    /// Reports the events that a code stands for.
    pub fn code(&mut self, code: Code<'_>, since: Option<Instant>) {
        for name in self.interpret(code) {
            self.event(&name, Value::empty_object(), since);
        }
    }

    /// Reports the code of a state when that turns on, or is on when it is first read.
    pub fn flag(&mut self, code: Code<'_>, is_on: bool, since: Option<Instant>) {
        if !is_on {
            self.flags.remove(code.text);
        } else if self.flags.insert(code.text.into()) {
            self.code(code, since);
        }
    }

    /// Ignored unless the profile declares it and the device is connected. Call it whenever the value is known to be current.
    pub fn reading(&mut self, property: &str, value: Value) {
        self.check_task();
        let Some((name, spec)) = self.profile.capabilities.iter().find_map(|capability| capability.state.get_key_value(property)) else {
            return;
        };
        let refresh = Duration::from_millis(spec.stale_after_ms.map_or(REFRESH_MAX_MS, |stale| REFRESH_MAX_MS.min(stale / 3)));
        let (now, mut readings) = (Instant::now(), self.shared.readings.lock());
        let is_due = self.is_connected() && readings.get(property).is_none_or(|(known, at)| *known != value || now - *at >= refresh);
        if is_due && self.reading_tx.try_send(Report { name: name.clone(), value: value.clone(), since: Some(now) }).is_ok() {
            readings.insert(name.clone(), (value, now));
        }
    }

    /// The answer of the device to a command.
    pub fn ack(&self, command_id: &str, result: Result<(), String>) {
        let (status, detail) = result.map_or_else(|reason| (AckStatus::Failed, Value::from(reason)), |()| (AckStatus::Done, Value::Null));
        self.shared.gateway.ack(&self.id, Ack { of: Acknowledged::Id(command_id.into()), status, detail });
    }

    pub fn record(&self, sample: impl Fn() -> Sample) {
        self.shared.gateway.record(&self.id, &sample);
    }

    fn check_task(&mut self) {
        if let Some(Err(error)) = self.task.try_join_next()
            && error.is_panic()
        {
            std::panic::resume_unwind(error.into_panic());
        }
    }
}

impl Drop for Reporter {
    fn drop(&mut self) {
        self.disconnect(None);
    }
}

impl Shared {
    fn transmission<'a>(&'a self, report: &'a Report, is_repeatable: bool) -> Transmission<'a> {
        let (sender, content) = (self.id.as_str(), report.name.as_bytes());
        Transmission { sender, address: &self.address, content, is_repeatable, ..Transmission::default() }
    }

    async fn send_events(&self, mut queue: mpsc::Receiver<Report>, are_alarms: bool) {
        while let Some(report) = queue.recv().await {
            let until = Instant::now() + ALARM_RETRY_TIME_MAX;
            loop {
                let event = Event { id: None, time: None, historical: !are_alarms && report.is_old(), data: report.value.clone() };
                let reception = self.gateway.receive(self.transmission(&report, are_alarms && Instant::now() < until));
                match self.gateway.event(&self.id, &report.name, event, &reception).await {
                    Answer::TryAgain(_) => tokio::time::sleep(ALARM_RETRY_DELAY).await,
                    Answer::Accepted | Answer::Refused(_) => break,
                }
            }
        }
    }

    async fn send_readings(&self, mut queue: mpsc::Receiver<Report>) {
        while let Some(report) = queue.recv().await {
            // A backlog must not show what was true a while ago as current.
            let newest = self.readings.lock().get(&report.name).map(|(_, at)| *at);
            if report.is_old() && newest != report.since {
                continue;
            }
            let (reading, reception) =
                (Reading { value: report.value.clone(), time: None }, self.gateway.receive(self.transmission(&report, false)));
            if self.gateway.reading(&self.id, &report.name, reading, &reception).await != Answer::Accepted {
                // The next poll reports it again.
                self.readings.lock().remove(&report.name);
            }
        }
    }
}
