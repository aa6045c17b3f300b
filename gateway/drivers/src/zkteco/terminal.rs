//! One terminal: whether it is online, and the lines of its log.

use crate::assignment::Assigned;
use crate::reporter::Reporter;
use crate::{Answer, Code, Event, Gateway, Sample, Transmission, Trouble};
use parking_lot::Mutex;
use sha1::{Digest, Sha1};
use spalla_shared::device::wiring::Wiring;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::{DeviceClock, TimeZoneRules};
use spalla_shared::value::Value;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// Terminals are asked to call every 10 seconds.
const SILENCE_MAX: Duration = Duration::from_secs(90);
const REQUESTS_MAX: usize = 4;
/// Together less than the day for which the log recognises an event, because a terminal may send all that it has again.
const AGE_MAX_MS: u64 = 23 * 3_600_000;
const AHEAD_MAX_MS: u64 = 30 * 60_000;

pub(super) struct Terminal {
    pub device: Assigned,
    pub serial: String,
    pub source: IpAddr,
    pub requests: Arc<Semaphore>,
    gateway: Arc<dyn Gateway>,
    state: Mutex<State>,
}

struct State {
    reporter: Reporter,
    contact_at: Option<Instant>,
    /// The terminal's mark of the last log that was committed.
    stamp: Option<u64>,
    /// The last line of that log was ignored.
    has_ignored: bool,
}

impl Terminal {
    pub fn new(gateway: &Arc<dyn Gateway>, device: Assigned) -> Option<Self> {
        let Wiring::Zkteco { serial, source } = device.wiring.clone() else { return None };
        let state =
            State { reporter: Reporter::new(gateway, &device, source.to_string()), contact_at: None, stamp: None, has_ignored: false };
        Some(Self {
            device,
            serial,
            source,
            requests: Arc::new(Semaphore::new(REQUESTS_MAX)),
            gateway: gateway.clone(),
            state: state.into(),
        })
    }

    /// `of_listener`: why no terminal can reach the gateway.
    pub fn supervise(&self, port: u16, of_listener: Option<Trouble>) {
        let mut state = self.state.lock();
        if state.contact_at.is_none_or(|at| at.elapsed() >= SILENCE_MAX) {
            let text = format!("no call of {} from {} at port {port}; check its cloud server setting", self.serial, self.source);
            state.reporter.disconnect(Some(of_listener.unwrap_or_else(|| Trouble::new("no-call", text))));
        } else {
            let text = "its newest entry is unreadable, or not of the last day; check the clock of the terminal";
            let trouble = state.has_ignored.then(|| Trouble::new("entry-ignored", text));
            state.reporter.set_trouble(trouble);
        }
    }

    pub fn record_contact(&self) {
        let mut state = self.state.lock();
        state.contact_at = Some(Instant::now());
        if !state.reporter.is_connected() {
            state.reporter.connect();
        }
    }

    /// Asks for the log only, each entry at once.
    pub fn options(&self) -> String {
        let stamp = self.state.lock().stamp.map_or_else(|| "None".into(), |stamp| stamp.to_string());
        let fixed = "ErrorDelay=30\nDelay=10\nTransInterval=1\nTransFlag=TransData AttLog\nRealtime=1\nEncrypt=0";
        format!("GET OPTION FROM: {}\nATTLOGStamp={stamp}\n{fixed}\n", self.serial)
    }

    /// Returns the number of lines. `None`: the terminal must send them again.
    pub async fn commit(&self, log: &str, stamp: &str) -> Option<usize> {
        let (id, mut count, mut has_ignored) = (&self.device.id, 0, false);
        let clock = self.gateway.clock_of(id, self.gateway.now());
        for line in log.trim().lines() {
            self.gateway.record(id, &|| Sample::new("ATTLOG", line));
            let event = read(line, &clock);
            (count, has_ignored) = (count + 1, event.is_none());
            let Some((status, event)) = event else { continue };
            let listed = self.device.profile.driver.as_ref().map(|spec| spec.meaning(status)).unwrap_or_default();
            let meaning = self.gateway.interpret(id, Code { text: status, id: event.id.as_deref(), listed });
            let Some(name) = meaning.names.first() else { continue };
            let (sender, address, content) = (id.as_str(), self.serial.as_str(), line.as_bytes());
            let reception = self.gateway.receive(Transmission { sender, address, content, is_repeatable: true, ..Transmission::default() });
            if let Answer::TryAgain(_) = self.gateway.event(id, name, event, &reception).await {
                return None;
            }
        }
        let mut state = self.state.lock();
        (state.stamp, state.has_ignored) = (stamp.parse().ok(), has_ignored);
        Some(count)
    }
}

/// A line begins with user, local time and status, separated by tabs. Returns the status with the event.
fn read<'a>(line: &'a str, clock: &DeviceClock) -> Option<(&'a str, Event)> {
    let mut fields = line.split('\t').map(str::trim);
    let user = fields.next().filter(|user| (1..=24).contains(&user.len()) && user.bytes().all(|letter| letter.is_ascii_alphanumeric()))?;
    let (shown, now) = (fields.next()?, clock.received_at);
    let time = clock.parse(shown).filter(|time| now.since(*time) <= AGE_MAX_MS && time.since(now) <= AHEAD_MAX_MS)?;
    let status = fields.next().filter(|status| !status.is_empty()).unwrap_or("0");
    let (id, data) = (hex::encode(Sha1::digest(format!("{user} {shown}"))), Value::object([("user", Value::from(user))]));
    Some((status, Event { id: Some(id.into()), time: Some(time), historical: true, data }))
}

/// Reads a line as if it had arrived at once.
pub(crate) fn read_sample(line: &str) -> Option<(String, Value)> {
    let clock = DeviceClock::utc();
    let received_at = clock.parse(line.split('\t').nth(1)?.trim())?;
    read(line, &DeviceClock { received_at, ..clock }).map(|(status, event)| (status.into(), event.data))
}

/// For fuzzing: reads the bytes as a log that arrives at the start of 2026.
pub fn read_anything(bytes: &[u8]) {
    let clock = DeviceClock { rules: Arc::new(TimeZoneRules::default()), received_at: Timestamp(1_767_225_600_000) };
    for line in String::from_utf8_lossy(bytes).lines() {
        assert!(read(line, &clock).is_none_or(|(_, event)| event.historical));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_that_the_log_would_recognise_again_are_read() {
        let now = Timestamp::parse_rfc3339("2026-01-05T08:00:00+05:30").unwrap();
        let clock = DeviceClock { rules: Arc::new(TimeZoneRules { initial_offset: 19_800, transitions: Vec::new() }), received_at: now };
        let (status, event) = read("17\t2026-01-05 08:00:00\t1\t15\t0", &clock).unwrap();
        assert_eq!((status, event.time, event.historical, &*event.data.to_json()), ("1", Some(now), true, r#"{"user":"17"}"#));
        for line in ["", "17", "17\tsoon", "\t2026-01-05 08:00:00", "17\t2026-01-04 08:00:00\t0", "17\t2026-01-05 09:00:00\t0"] {
            assert_eq!(read(line, &clock), None, "{line}");
        }
    }
}
