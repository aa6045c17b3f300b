//! Reads the streams of a system until it is dropped. A position advances only after the events before it are committed, and is kept in
//! memory: a new session reads the last day again, of which the log recognises what it has.

use super::session::{EVENT_AGE_MAX_S, Session};
use super::system::text_of;
use futures::future::join_all;
use parking_lot::Mutex;
use spalla_broker::clock::wall_now;
use spalla_drivers::multipart::Documents;
use spalla_shared::connector::{Answer, CompiledStream, Next, OutgoingRequest, STATUS_STREAM, SequenceRun, Transport};
use spalla_shared::value::Value;
use spalla_systems::http::ResponseStream;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Each pass begins this long before the end of the last one, because systems log events with a delay.
const OVERLAP_S: i64 = 120;
const PAGES_MAX: u32 = 10_000;
/// For all requests of one page.
const PAGE_TIMEOUT: Duration = Duration::from_secs(120);
/// A multipart response without a byte for this long is opened again.
const SILENCE_MAX: Duration = Duration::from_secs(90);
/// How long the events of a multipart response can have wrong times after a clock was set.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);
const PAUSE_MIN: Duration = Duration::from_secs(1);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(10);

pub(super) async fn read_all(session: Arc<Session>) {
    let mut readers = Vec::new();
    for (name, stream) in &session.system.connector.sequences.streams {
        readers.push(Reader { session: &session, name, stream, since_s: 0, cursor: Value::Null, failures: 0 }.run());
    }
    join_all(readers).await;
}

struct Reader<'a> {
    session: &'a Session,
    name: &'a str,
    stream: &'a CompiledStream,
    since_s: i64,
    cursor: Value,
    /// In a row.
    failures: u32,
}

impl<'a> Reader<'a> {
    async fn run(mut self) {
        loop {
            let result = if self.stream.transport == Transport::Multipart { self.listen().await } else { self.poll().await };
            let every = PAUSE_MIN.max(Duration::from_millis(self.stream.every_ms));
            match result {
                Ok(()) if self.name == STATUS_STREAM => drop(timeout(every, self.session.status_wanted.notified()).await),
                Ok(()) => sleep(every).await,
                Err(problem) => {
                    // The system may have forgotten the position.
                    (self.failures, self.cursor) = (self.failures.saturating_add(1), Value::Null);
                    // One lost response is no outage.
                    if self.failures > 1 {
                        self.session.set_problem(self.name, Some(problem));
                    }
                    sleep(RETRY_DELAY_MAX.min(PAUSE_MIN * self.failures)).await;
                }
            }
        }
    }

    fn input(&self, until_s: i64) -> Value {
        let since_s = self.since_s.clamp(until_s - EVENT_AGE_MAX_S, until_s);
        let doors = Value::array(self.session.doors.keys().cloned().map(Value::String).collect());
        Value::object([("doors", doors), ("since", Value::Int(since_s)), ("until", Value::Int(until_s)), ("cursor", self.cursor.clone())])
    }

    fn record_success(&mut self) {
        self.failures = 0;
        self.session.set_problem(self.name, None);
    }

    async fn poll(&mut self) -> Result<(), String> {
        let until_s = wall_now().millis() / 1_000;
        for _ in 0..PAGES_MAX {
            let page = self.session.system.run(&self.stream.read, &self.input(until_s), Instant::now() + PAGE_TIMEOUT).await;
            let page = page.map_err(|error| error.to_string())?;
            if self.name == STATUS_STREAM {
                self.session.report_states(items(&page, "states")).await;
            }
            self.session.report_events(items(&page, "events")).await?;
            let previous = std::mem::replace(&mut self.cursor, page.get("cursor").cloned().unwrap_or_default());
            if !page.get("more").is_some_and(Value::is_truthy) {
                self.since_s = until_s - OVERLAP_S;
                self.record_success();
                return Ok(());
            }
            if previous == self.cursor {
                break;
            }
        }
        Err("the system keeps announcing another page".into())
    }

    /// Runs the steps before the last one, whose request it returns. `None`: the sequence opens no stream.
    async fn prepare(&self, until: Instant) -> Result<Option<(SequenceRun<'a>, OutgoingRequest)>, String> {
        let system = &self.session.system;
        let mut run = system.start(&self.stream.read, &self.input(wall_now().millis() / 1_000));
        loop {
            match run.advance()? {
                Next::Send { request, is_last: true, .. } => return Ok(Some((run, request))),
                Next::Send { request, .. } => {
                    system.exchange(&mut run, &request, false, until).await.map_err(|error| error.to_string())?;
                }
                Next::Done(_) => return Ok(None),
            }
        }
    }

    /// Keeps current what the earlier steps have read, such as the clock of the system. Never returns.
    async fn refresh(&self, run: &Mutex<SequenceRun<'a>>) {
        loop {
            sleep(REFRESH_INTERVAL).await;
            match self.prepare(Instant::now() + PAGE_TIMEOUT).await {
                Ok(Some((fresh, _))) => *run.lock() = fresh,
                other => tracing::debug!(connection = %self.session.system.connection.name, problem = other.err(), "stream not refreshed"),
            }
        }
    }

    async fn listen(&mut self) -> Result<(), String> {
        let (system, until) = (&self.session.system, Instant::now() + PAGE_TIMEOUT);
        let Some((run, request)) = self.prepare(until).await? else { return Ok(()) };
        let response = system.connections.open_stream(&system.connection, &system.connector, &request, until).await;
        let response = response.map_err(|error| text_of(error.problem()))?;
        if response.status != 200 || !response.content_type.starts_with("multipart/") {
            return Err(format!("the system responded with status {}, and not with a stream of events", response.status));
        }
        self.record_success();
        let run = Mutex::new(run);
        tokio::select! {
            result = self.read_parts(response, &run) => result,
            () = self.refresh(&run) => Ok(()),
        }
    }

    async fn read_parts(&self, mut response: ResponseStream, run: &Mutex<SequenceRun<'a>>) -> Result<(), String> {
        let (session, system) = (self.session, &self.session.system);
        let mut documents = Documents::default();
        while let Ok(chunk) = timeout(SILENCE_MAX, response.chunk()).await {
            let Some(chunk) = chunk.map_err(|error| text_of(error.problem()))? else { break };
            for body in documents.read(&chunk)? {
                let mut run = run.lock().clone();
                let answer = Answer { status: 200, headers: Value::Null, body };
                system.connections.recorder.record_step(&system.connection.name, &run, &answer);
                let accepted = run.accept(&answer).map_err(|failure| failure.to_string());
                match accepted.and_then(|()| run.advance()) {
                    Ok(Next::Done(part)) => session.report_events(items(&part, "events")).await?,
                    other => tracing::debug!(connection = %system.connection.name, problem = other.err(), "part of a stream skipped"),
                }
            }
        }
        Ok(())
    }
}

fn items<'a>(page: &'a Value, key: &str) -> &'a [Value] {
    page.get(key).and_then(Value::as_array).unwrap_or_default()
}
