//! Access controllers (Security PUSH). They fetch their commands, so the requests of their connector wait here for their next call.
//!
//! ```text
//! execute -> job -> getrequest; querydata, devicecmd -> results
//! rtlog -> upload -> events; the next `events` names it as committed -> OK
//! ```
//! A command is handed out once, and never after its deadline. What commands and events mean is in the connector.

use hyper::StatusCode;
use parking_lot::Mutex;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, oneshot};
use tokio::time::{Instant, timeout, timeout_at};

/// Receives the response of the controller to queued commands.
type Results = oneshot::Receiver<Option<Vec<Value>>>;

/// `zkteco://SOURCE/SERIAL` is the address of a controller.
pub const SCHEME: &str = "zkteco://";
const SETTINGS: &str = "ServerVersion=3.0.1\nServerName=Spalla\nPushVersion=3.0.1\nPushProtVer=3.0.1\nErrorDelay=30\nRequestDelay=1\n\
    TransInterval=1\nTransTables=Transaction\nRealtime=1\nSessionID=spalla\nTimeoutSec=10\n";
const SILENCE_MAX: Duration = Duration::from_secs(20);
/// Less than `TimeoutSec`.
const WAIT_MAX: Duration = Duration::from_secs(8);
const REQUESTS_MAX: usize = 4;
const JOBS_MAX: usize = 64;
/// Of the rows that answer one command.
const ROWS_LEN_MAX: usize = 4 * 1024 * 1024;
const PACKETS_MAX: usize = 4_096;
/// A master controller has passed the command on. Its result follows.
const FORWARDED: i64 = -5_000;

/// By address. Cheap to clone.
#[derive(Clone, Default)]
pub struct Controllers(Arc<Mutex<BTreeMap<String, Arc<Controller>>>>);

pub struct Controller {
    pub(super) serial: String,
    pub(super) source: IpAddr,
    pub(super) requests: Arc<Semaphore>,
    state: Mutex<State>,
    uploaded: Notify,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum PushError {
    #[error("a request to a controller must be a list of commands, each of one line")]
    Invalid,
    #[error("the controller does not call; enter a gateway as its cloud server, without HTTPS. The port is 8181 by default")]
    Silent,
    #[error("the controller has not fetched the command in time")]
    NotFetched,
    #[error("the controller has fetched the command, but its answer is missing or incomplete")]
    Unanswered,
}

#[derive(Default)]
struct State {
    contact_at: Option<Instant>,
    last_id: i64,
    jobs: Vec<Job>,
    /// The last `rtstate`.
    report: Option<(Value, Instant)>,
    upload: Option<Upload>,
}

struct Job {
    commands: BTreeMap<i64, Pending>,
    until: Instant,
    is_fetched: bool,
    results_tx: oneshot::Sender<Option<Vec<Value>>>,
}

#[derive(Default)]
struct Pending {
    text: String,
    code: Option<i64>,
    packets: BTreeMap<usize, String>,
    packet_count: usize,
}

struct Upload {
    id: i64,
    rows: Value,
    committed_tx: oneshot::Sender<()>,
}

impl Controllers {
    /// Only these may call from now on. Addresses of anything else are ignored.
    pub fn declare(&self, addresses: impl Iterator<Item = String>) {
        let mut all = self.0.lock();
        let mut known = std::mem::take(&mut *all);
        all.extend(addresses.filter_map(|address| {
            let controller = known.entry(address.clone()).or_insert(Arc::new(Controller::new(&address)?)).clone();
            Some((address, controller))
        }));
    }

    pub fn get(&self, address: &str) -> Option<Arc<Controller>> {
        self.0.lock().get(address).cloned()
    }

    pub(super) fn all(&self) -> Vec<Arc<Controller>> {
        self.0.lock().values().cloned().collect()
    }
}

impl Controller {
    fn new(address: &str) -> Option<Self> {
        let (source, serial) = address.strip_prefix(SCHEME)?.split_once('/')?;
        // An answer to an earlier process must not fit a command of this one.
        let state = State { last_id: i64::from(rand::random::<u32>() >> 3), ..State::default() };
        let requests = Arc::new(Semaphore::new(REQUESTS_MAX));
        Some(Self { serial: serial.into(), source: source.parse().ok()?, requests, state: state.into(), uploaded: Notify::new() })
    }

    /// Returns `results`, with `code` and `rows` for each command.
    pub async fn execute(&self, commands: &Value, until: Instant) -> Result<Value, PushError> {
        let (id, mut results_rx) = self.enqueue(commands, until)?;
        let results = timeout_at(until, &mut results_rx).await;
        let mut state = self.state.lock();
        let Ok(Ok(Some(results))) = results else {
            let job = state.jobs.iter().position(|job| job.commands.contains_key(&id)).map(|at| state.jobs.remove(at));
            return Err(if job.is_some_and(|job| !job.is_fetched) { PushError::NotFetched } else { PushError::Unanswered });
        };
        Ok(Value::object([("results", Value::array(results))].into_iter().chain(state.last_report())))
    }

    /// Waits a few seconds for events. Returns their `rows`, and `upload`, which the next call passes as `committed`.
    pub async fn events(&self, committed: Option<i64>) -> Result<Value, PushError> {
        let uploaded = self.uploaded.notified();
        let has_events = {
            let mut state = self.state.lock();
            state.require_contact()?;
            if let Some(upload) = state.upload.take_if(|upload| Some(upload.id) == committed) {
                _ = upload.committed_tx.send(());
            }
            state.upload.is_some()
        };
        if !has_events {
            _ = timeout(WAIT_MAX, uploaded).await;
        }
        let found = self.state.lock().upload.as_ref().map(|upload| (Value::Int(upload.id), upload.rows.clone()));
        let (id, rows) = found.unwrap_or_else(|| (Value::Null, Value::array(Vec::new())));
        Ok(Value::object([("upload", id), ("rows", rows)].into_iter().chain(self.state.lock().last_report())))
    }

    /// Responds to a call of the controller.
    pub(super) async fn answer(&self, path: &str, query: &BTreeMap<String, String>, body: &str) -> Result<String, StatusCode> {
        let field = |name: &str| query.get(name).map_or("", String::as_str);
        let receipt = || format!("{}={}", field("tablename"), field("count"));
        self.state.lock().contact_at = Some(Instant::now());
        match (path, field("table")) {
            ("/iclock/registry", _) => return Ok("RegistryCode=spalla".into()),
            ("/iclock/push", _) => return Ok(SETTINGS.into()),
            ("/iclock/getrequest", _) => return Ok(self.state.lock().hand_out()),
            ("/iclock/devicecmd", _) => self.state.lock().take_results(body),
            ("/iclock/querydata", _) => {
                let rows = if field("type") == "options" { body.replace(',', "\t") } else { body.to_owned() };
                let [index, count] = ["packidx", "packcnt"].map(|name| field(name).parse::<usize>().unwrap_or(1));
                self.state.lock().take_packet(field("cmdid"), index, count, rows);
                if field("type") == "tabledata" {
                    return Ok(receipt());
                }
            }
            ("/iclock/cdata", "rtlog") => self.upload(body).await.ok_or(StatusCode::SERVICE_UNAVAILABLE)?,
            ("/iclock/cdata", "rtstate") => self.state.lock().report = rows(body).pop().map(|row| (row, Instant::now())),
            // Users, fingerprints and photos are dropped. The log of an attendance terminal must not be lost that way.
            ("/iclock/cdata", "tabledata") => return Ok(receipt()),
            ("/iclock/cdata" | "/iclock/ping", table) if table != "ATTLOG" => {}
            _ => return Err(StatusCode::NOT_FOUND),
        }
        Ok("OK".into())
    }

    /// Returns the id of the last command.
    fn enqueue(&self, commands: &Value, until: Instant) -> Result<(i64, Results), PushError> {
        let (mut state, mut pending) = (self.state.lock(), BTreeMap::new());
        for command in commands.as_array().filter(|all| !all.is_empty()).ok_or(PushError::Invalid)? {
            let text = command.as_str().filter(|text| text.chars().all(|letter| letter == '\t' || !letter.is_control()));
            pending.insert(state.next_id(), Pending { text: text.ok_or(PushError::Invalid)?.into(), ..Pending::default() });
        }
        state.require_contact()?;
        state.jobs.retain(|job| !job.results_tx.is_closed());
        if state.jobs.len() >= JOBS_MAX {
            return Err(PushError::NotFetched);
        }
        let (results_tx, results_rx) = oneshot::channel();
        state.jobs.push(Job { commands: pending, until, is_fetched: false, results_tx });
        Ok((state.last_id, results_rx))
    }

    /// `None`: the controller must send it again.
    async fn upload(&self, log: &str) -> Option<()> {
        let (committed_tx, committed_rx) = oneshot::channel();
        let id = self.state.lock().next_id();
        self.state.lock().upload = Some(Upload { id, rows: Value::array(rows(log)), committed_tx });
        self.uploaded.notify_waiters();
        timeout(WAIT_MAX, committed_rx).await.ok()?.ok()
    }
}

impl State {
    fn next_id(&mut self) -> i64 {
        self.last_id += 1;
        self.last_id
    }

    /// Part of each result: the clock and the doors as `state`, and its `age` in seconds.
    fn last_report(&self) -> [(&'static str, Value); 2] {
        let (report, age) = self.report.as_ref().map(|(row, at)| (row.clone(), at.elapsed().as_secs() as i64)).unwrap_or_default();
        [("state", report), ("age", Value::Int(age))]
    }

    fn require_contact(&self) -> Result<(), PushError> {
        if self.contact_at.is_some_and(|at| at.elapsed() < SILENCE_MAX) { Ok(()) } else { Err(PushError::Silent) }
    }

    /// Commands for doors come first: after a search, an opening would be late.
    fn hand_out(&mut self) -> String {
        self.jobs.sort_by_key(|job| !job.commands.values().any(|command| command.text.starts_with("CONTROL ")));
        let mut lines = Vec::new();
        for job in self.jobs.iter_mut().filter(|job| !job.is_fetched && Instant::now() < job.until && !job.results_tx.is_closed()) {
            job.is_fetched = true;
            lines.extend(job.commands.iter().map(|(id, command)| format!("C:{id}:{}", command.text)));
        }
        if lines.is_empty() { "OK".into() } else { lines.join("\n") }
    }

    fn fetched(&mut self, id: &str) -> Option<&mut Pending> {
        let id: i64 = id.parse().ok()?;
        self.jobs.iter_mut().filter(|job| job.is_fetched).find_map(|job| job.commands.get_mut(&id))
    }

    fn take_packet(&mut self, id: &str, index: usize, count: usize, rows: String) {
        let Some(command) = self.fetched(id) else { return };
        command.packet_count = count;
        if index <= PACKETS_MAX && command.packets.values().map(String::len).sum::<usize>() + rows.len() <= ROWS_LEN_MAX {
            command.packets.insert(index, rows);
        }
    }

    /// Lines such as `ID=7&Return=0&CMD=DATA`.
    fn take_results(&mut self, body: &str) {
        for row in rows(&body.replace('&', "\t")) {
            let [id, code] = ["id", "return"].map(|key| row.get(key).and_then(Value::as_str).unwrap_or_default());
            if let Some(command) = self.fetched(id) {
                command.code = code.parse::<i64>().ok().filter(|code| *code != FORWARDED);
            }
        }
        for job in self.jobs.extract_if(.., |job| job.commands.values().all(|command| command.code.is_some())) {
            _ = job.results_tx.send(job.commands.values().map(Pending::result).collect());
        }
    }
}

impl Pending {
    /// `None`: a packet is missing, whose rows would look deleted.
    fn result(&self) -> Option<Value> {
        let code = self.code.filter(|_| self.packets.len() >= self.packet_count)?;
        let found = self.packets.values().map(String::as_str).flat_map(rows).collect();
        Some(Value::object([("code", Value::Int(code)), ("rows", Value::array(found))]))
    }
}

/// Lines of `key=value` between tabs, possibly after the name of their table. Firmware differs in the case of keys.
pub(super) fn rows(text: &str) -> Vec<Value> {
    let field = |field: &str| {
        let (key, value) = field.split_once('=')?;
        Some((key.rsplit(' ').next()?.to_ascii_lowercase(), Value::from(value.trim_matches([' ', '\r', '\0']))))
    };
    text.lines().filter(|line| line.contains('=')).map(|line| Value::object(line.split('\t').filter_map(field))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn call(controller: &Controller, path: &str, query: &str, body: &str) -> Result<String, StatusCode> {
        let query = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
        controller.answer(&format!("/iclock/{path}"), &query, body).await
    }

    async fn calling() -> Controller {
        let controller = Controller::new("zkteco://127.0.0.1/A1").unwrap();
        assert_eq!(controller.events(None).await, Err(PushError::Silent));
        controller.state.lock().last_id = 0;
        call(&controller, "ping", "", "").await.unwrap();
        controller
    }

    fn one(command: &str) -> Value {
        Value::array(vec![Value::from(command)])
    }

    fn later() -> Instant {
        Instant::now() + Duration::from_secs(60)
    }

    #[tokio::test]
    async fn a_command_is_handed_out_once_and_only_while_its_sender_waits() {
        let controller = calling().await;
        let _search = controller.enqueue(&one("DATA COUNT user"), later()).unwrap();
        let _opening = controller.enqueue(&one("CONTROL DEVICE 1"), later()).unwrap();
        let _late = controller.enqueue(&one("CONTROL DEVICE 2"), Instant::now()).unwrap();
        assert_eq!(controller.execute(&one("CONTROL DEVICE 3"), Instant::now()).await, Err(PushError::NotFetched));
        assert_eq!(controller.execute(&one("Name=A\nC:9:CONTROL DEVICE 4"), later()).await, Err(PushError::Invalid));
        drop(controller.enqueue(&one("CONTROL DEVICE 5"), later()));
        for expected in ["C:2:CONTROL DEVICE 1\nC:1:DATA COUNT user", "OK"] {
            assert_eq!(call(&controller, "getrequest", "", "").await.unwrap(), expected);
        }
    }

    #[tokio::test]
    async fn a_search_has_a_result_only_with_all_its_packets() {
        for (packets, expected) in [([1, 1, 2], Some(r#"{"code":2,"rows":[{"pin":"1"},{"pin":"2"}]}"#)), ([1, 1, 1], None)] {
            let controller = calling().await;
            let (_, results_rx) = controller.enqueue(&one("DATA QUERY"), later()).unwrap();
            call(&controller, "getrequest", "", "").await.unwrap();
            call(&controller, "devicecmd", "", "ID=1&Return=-5000").await.unwrap();
            for index in packets {
                let query = format!("type=tabledata&cmdid=1&tablename=user&count=1&packcnt=2&packidx={index}");
                assert_eq!(call(&controller, "querydata", &query, &format!("user Pin={index}\r\n\0")).await.unwrap(), "user=1");
            }
            call(&controller, "devicecmd", "", "ID=8&Return=0\nID=1&return=2&CMD=DATA QUERY").await.unwrap();
            assert_eq!(results_rx.await.unwrap().map(|results| results[0].to_json()).as_deref(), expected);
        }
    }

    #[tokio::test]
    async fn events_are_acknowledged_only_after_their_commit() {
        let controller = calling().await;
        let is_committed = std::cell::Cell::new(false);
        let read = async {
            for committed in [None, Some(7)] {
                assert_eq!(
                    controller.events(committed).await.unwrap().to_json(),
                    r#"{"age":0,"rows":[{"event":"27"}],"state":null,"upload":1}"#
                );
            }
            tokio::task::yield_now().await;
            is_committed.set(true);
            controller.events(Some(1)).await
        };
        tokio::select! {
            answer = call(&controller, "cdata", "table=rtlog", "event=27") => assert_eq!(answer.unwrap(), "OK"),
            page = read => panic!("{page:?}"),
        }
        assert!(is_committed.get());
    }
}
