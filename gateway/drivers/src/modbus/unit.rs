//! One address of a Modbus line, with the devices that are declared at it.

use super::blocks::{self, Block};
use super::frame::{Envelope, Query};
use crate::assignment::Assigned;
use crate::bus::{Line, Request, Station, no_answer};
use crate::reporter::Reporter;
use crate::{Code, Delivery, Gateway, NotSent, Sample, Trouble};
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::device::wiring::{BusPlace, Wiring, Write};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const POLL_DEFAULT_MS: u64 = 1_000;
const TIMEOUTS_MAX: u32 = 3;
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// RTU needs 3.5 characters of silence, and 1.75 ms on fast lines.
const IDLE_CHARACTERS: usize = 4;
/// The exceptions of a converter whose device does not answer. It may have received a write all the same.
const NO_ANSWER_BEHIND_CONVERTER: [u8; 2] = [0x0a, 0x0b];
/// The device has accepted the request, and needs more time.
const ACKNOWLEDGE: u8 = 5;
/// The device has not taken the request, and asks for it again later.
const BUSY: u8 = 6;
const BUSY_PAUSE: Duration = Duration::from_millis(100);
/// Beyond the interval of its polls. A device that is busy for longer is offline.
const BUSY_TIME_MAX: Duration = Duration::from_secs(3);

pub(crate) struct Unit {
    place: BusPlace,
    members: Vec<Member>,
    polls: Vec<Poll>,
    /// The longest that one of its devices allows.
    response_delay_max: Duration,
    transaction: u16,
    timeouts: u32,
    has_answered: bool,
    /// RTU does not number its frames, so a late response must have passed before the next block is read.
    rest_until: Instant,
}

struct Member {
    reporter: Reporter,
    writes: BTreeMap<Arc<str>, Write>,
}

struct Poll {
    member: usize,
    block: Block,
    interval: Duration,
    due: Instant,
    read_at: Option<Instant>,
    is_refused: bool,
}

impl Station for Unit {
    const PROTOCOL: Protocol = Protocol::Modbus;

    fn new(gateway: &Arc<dyn Gateway>, place: &BusPlace, devices: &[Assigned]) -> Self {
        let (mut members, mut polls, now) = (Vec::new(), Vec::new(), Instant::now());
        let mut response_delay_max = Duration::ZERO;
        for device in devices {
            let Wiring::Modbus(_, wiring) = &device.wiring else { continue };
            response_delay_max = response_delay_max.max(Duration::from_millis(wiring.response_ms));
            let interval =
                Duration::from_millis(device.profile.driver.as_ref().and_then(|driver| driver.poll_ms).unwrap_or(POLL_DEFAULT_MS));
            let poll = |block| Poll { member: members.len(), block, interval, due: now, read_at: None, is_refused: false };
            polls.extend(blocks::plan(&wiring.points).into_iter().map(poll));
            members.push(Member { reporter: Reporter::new(gateway, device, place.to_string()), writes: wiring.writes.clone() });
        }
        Self { place: place.clone(), members, polls, response_delay_max, transaction: 0, timeouts: 0, has_answered: false, rest_until: now }
    }

    fn due(&self) -> Instant {
        self.polls.iter().map(|poll| poll.due).min().unwrap_or_else(|| Instant::now() + RETRY_DELAY).max(self.rest_until)
    }

    fn is_silent(&self) -> bool {
        !self.has_answered || self.timeouts >= TIMEOUTS_MAX
    }

    async fn turn(&mut self, line: &mut Line) {
        let Some((index, Poll { block, .. })) = self.polls.iter().enumerate().min_by_key(|(_, poll)| poll.due) else { return };
        let query = Query::read(block.table, block.first, block.count);
        line.pause(self.idle_characters()).await;
        let asked_at = Instant::now();
        match self.ask(line, &query, None).await {
            Some(Err(ACKNOWLEDGE | BUSY)) => self.postpone(index),
            Some(response) => self.receive(index, response, asked_at),
            None if self.is_silent() => self.fail(no_answer(&self.place)),
            None => {}
        }
    }

    async fn execute(&mut self, line: &mut Line, request: &Request) -> Delivery {
        let is_target = |member: &Member| member.reporter.id == request.device && member.reporter.is_connected_since(request.queued_at);
        let Some(member) = self.members.iter().position(is_target) else { return Delivery::NotSent(NotSent::Offline) };
        let Some(write) = self.members[member].writes.get(&*request.name) else {
            return Delivery::NotSent(NotSent::Rejected(format!("the profile has no register for `{}`", request.name)));
        };
        let query = match Query::write(write, &request.args) {
            Ok(query) => query,
            Err(reason) => return Delivery::NotSent(NotSent::Rejected(reason)),
        };
        // A device that hangs would execute the write when it recovers.
        if self.timeouts > 0 {
            return Delivery::NotSent(NotSent::Busy("the device has not answered its last request".into()));
        }
        line.pause(self.idle_characters()).await;
        if !request.begin() {
            return Delivery::NotSent(NotSent::Expired);
        }
        let response = self.ask(line, &query, Some(request.deadline)).await;
        self.polls.iter_mut().filter(|poll| poll.member == member).for_each(|poll| poll.due = poll.due.min(Instant::now()));
        if response == Some(Err(BUSY)) {
            return Delivery::NotSent(NotSent::Busy("the device reports that it is busy".into()));
        }
        let Some(result) = response.filter(|result| *result != Err(ACKNOWLEDGE)) else { return Delivery::Uncertain };
        let result = result.map(drop).map_err(|code| format!("the device refused it with Modbus exception {code}"));
        self.members[member].reporter.ack(&request.id, result);
        Delivery::Sent
    }

    fn fail(&mut self, trouble: Trouble) {
        self.members.iter_mut().for_each(|member| member.reporter.disconnect(Some(trouble.clone())));
        self.polls.iter_mut().for_each(|poll| poll.due = poll.due.min(Instant::now()));
    }
}

impl Unit {
    fn idle_characters(&self) -> usize {
        IDLE_CHARACTERS * (self.place.line.baud as usize).div_ceil(19_200)
    }

    async fn ask(&mut self, line: &mut Line, query: &Query, deadline: Option<Instant>) -> Option<Result<Vec<u8>, u8>> {
        self.transaction = self.transaction.wrapping_add(1);
        let envelope = Envelope { unit: self.place.address, transaction: self.place.line.has_tcp_framing.then_some(self.transaction) };
        let frame = envelope.wrap(&query.request);
        let until = Instant::now() + self.response_delay_max + line.time_of(2 * frame.len() + query.data_len);
        let response =
            line.exchange(&frame, until.min(deadline.unwrap_or(until)), |received| query.find_response(envelope, received)).await;
        let response = response.filter(|response| !matches!(response, Err(code) if NO_ANSWER_BEHIND_CONVERTER.contains(code)));
        if response.is_none() || self.timeouts > 0 && envelope.transaction.is_none() {
            self.rest_until = Instant::now() + self.response_delay_max * if response.is_none() { 1 } else { 3 };
        }
        self.has_answered |= response.is_some();
        self.timeouts = if response.is_some() { 0 } else { self.timeouts.saturating_add(1) };
        response
    }

    fn postpone(&mut self, index: usize) {
        let poll = &mut self.polls[index];
        poll.due = Instant::now() + BUSY_PAUSE;
        if poll.read_at.is_none_or(|at| at.elapsed() > poll.interval + BUSY_TIME_MAX) {
            let text = format!("the device at {} keeps reporting that it is busy; check whether another program uses it", self.place);
            self.members[poll.member].reporter.disconnect(Some(Trouble::new("no-answer", text)));
        }
    }

    fn receive(&mut self, index: usize, response: Result<Vec<u8>, u8>, asked_at: Instant) {
        let poll = &mut self.polls[index];
        let pause = if response.is_ok() { poll.interval } else { RETRY_DELAY };
        (poll.due, poll.is_refused) = ((asked_at + pause).max(Instant::now()), response.is_err());
        // An input has changed since it was read last. With slow polling, only a delay beyond the interval makes that historical.
        let since = poll.read_at.replace(asked_at).map(|before| before + poll.interval.saturating_sub(Duration::from_secs(1)));
        let Poll { member, block, .. } = &self.polls[index];
        let reporter = &mut self.members[*member].reporter;
        let data = match response {
            Ok(_) if self.polls.iter().any(|other| other.member == *member && other.is_refused) => return,
            Ok(data) => data,
            Err(code) => {
                let (name, first) = (&block.points[0].name, block.first);
                let text = format!("Modbus exception {code} for `{name}` at register {first}; check the profile and the parameters");
                return reporter.disconnect(Some(Trouble::new("wiring", text)));
            }
        };
        reporter.connect();
        reporter.record(|| Sample::new(&*block.points[0].name, hex::encode(&data)));
        for (code, is_on) in block.spare_bits(&data) {
            reporter.flag(Code::unknown(&code), is_on, since);
        }
        for point in &block.points {
            let value = block.value(point, &data);
            reporter.flag(Code::unknown(&format!("{}/not-a-number", point.name)), value.is_none(), since);
            let Some(value) = value else { continue };
            if let Some(is_on) = value.as_bool() {
                reporter.input(&point.name, is_on, since);
            }
            let word = value.as_bool().and_then(|is_on| if is_on { point.read.when_on.clone() } else { point.read.when_off.clone() });
            reporter.reading(&point.name, word.unwrap_or(value));
        }
    }
}
