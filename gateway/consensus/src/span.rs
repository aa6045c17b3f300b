//! Spans of distributed traces. A trace follows a request or a device event through the log, to the gateways that carry out its effects.
//!
//! ```text
//! request or event -> commit -> effect -> commit of its result -> next effect ...
//!                        '-- the log entry carries the context of this span to all gateways
//! ```
//!
//! `apply` never sees a context. Nothing is recorded before [`start_recording`], and no work ever waits for the receiver of the spans.

use serde::{Deserialize, Serialize};
use std::fmt::Display;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};
use tokio::sync::mpsc;

/// Ended spans that wait for their export. More are dropped.
const QUEUE_LEN_MAX: usize = 8_192;

static RECORDER: OnceLock<Recorder> = OnceLock::new();
static DROPPED: AtomicU64 = AtomicU64::new(0);

tokio::task_local! {
    /// `None` inside work that is not sampled.
    static CURRENT: Option<SpanContext>;
}

struct Recorder {
    sample_percent: u8,
    ended_tx: mpsc::Sender<SpanData>,
}

/// Records the spans of this process, and starts traces for `sample_percent` of all requests and events. `None` if it was called before.
pub fn start_recording(sample_percent: u8) -> Option<mpsc::Receiver<SpanData>> {
    let (ended_tx, ended_rx) = mpsc::channel(QUEUE_LEN_MAX);
    RECORDER.set(Recorder { sample_percent, ended_tx }).ok().map(|()| ended_rx)
}

pub fn count_dropped(spans: usize) {
    DROPPED.fetch_add(spans as u64, Ordering::Relaxed);
}

/// Spans that were not exported, since the start of the process.
pub fn dropped_count() -> u64 {
    DROPPED.load(Ordering::Relaxed)
}

/// Identifies a span, for its children at any gateway.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SpanContext {
    /// The high and the low half of the trace id.
    pub trace: [u64; 2],
    pub span: u64,
    /// Number of ancestors. A trace ends at 255, because a flow may send commands in a loop for years.
    pub depth: u8,
}

impl SpanContext {
    /// Parses the header `traceparent` (W3C Trace Context, section 3.2). `None` if it is invalid, or the caller does not record its span.
    pub fn parse(header: &str) -> Option<Self> {
        let hex = |text: &str, len: usize| {
            let is_valid = text.len() == len && text.bytes().all(|digit| digit.is_ascii_hexdigit());
            u128::from_str_radix(text, 16).ok().filter(|_| is_valid)
        };
        let mut fields = header.strip_prefix("00-")?.splitn(3, '-');
        let (trace, span, flags) = (hex(fields.next()?, 32)?, hex(fields.next()?, 16)?, hex(fields.next()?, 2)?);
        let context = Self { trace: [(trace >> 64) as u64, trace as u64], span: span as u64, depth: 0 };
        (trace != 0 && span != 0 && flags & 1 == 1).then_some(context)
    }
}

/// With the numbers of the OpenTelemetry protocol.
#[derive(Clone, Copy, Debug)]
pub enum SpanKind {
    Internal = 1,
    Server = 2,
    Client = 3,
}

/// Leaves the building, so it must contain no personal data and no secrets.
#[derive(Debug)]
pub struct SpanData {
    pub context: SpanContext,
    pub parent: Option<u64>,
    pub kind: SpanKind,
    pub name: String,
    pub start: SystemTime,
    pub end: SystemTime,
    pub attributes: Vec<(&'static str, String)>,
    pub error: Option<String>,
}

/// Ends when it is dropped. Does nothing if its trace is not sampled.
pub struct Span(Option<Box<SpanData>>);

impl Span {
    /// The span of a request or an event that has arrived. Continues the trace of the current task, or that in a valid `traceparent`
    /// header; otherwise starts a new one. The header has no influence on sampling, because anyone can send it.
    pub fn incoming(name: impl Display, traceparent: Option<&str>) -> Self {
        let Some(recorder) = RECORDER.get() else { return Self(None) };
        if let Ok(current) = CURRENT.try_with(|current| *current) {
            return Self::child_of(current, SpanKind::Internal, name);
        }
        if rand::random_range(0..100) >= recorder.sample_percent {
            return Self(None);
        }
        if let Some(caller) = traceparent.and_then(SpanContext::parse) {
            return Self::child_of(Some(caller), SpanKind::Server, name);
        }
        Self::start(SpanContext { trace: rand::random(), span: rand::random(), depth: 0 }, None, SpanKind::Server, name)
    }

    /// A part of the span in whose [scope](Self::scope) the current task runs.
    pub fn child(name: impl Display) -> Self {
        Self::child_of(CURRENT.try_with(|current| *current).ok().flatten(), SpanKind::Internal, name)
    }

    pub fn child_of(parent: Option<SpanContext>, kind: SpanKind, name: impl Display) -> Self {
        match parent.filter(|parent| parent.depth < u8::MAX && RECORDER.get().is_some()) {
            Some(parent) => {
                let context = SpanContext { trace: parent.trace, span: rand::random(), depth: parent.depth + 1 };
                Self::start(context, Some(parent.span), kind, name)
            }
            None => Self(None),
        }
    }

    fn start(context: SpanContext, parent: Option<u64>, kind: SpanKind, name: impl Display) -> Self {
        let (name, now) = (name.to_string(), SystemTime::now());
        Self(Some(Box::new(SpanData { context, parent, kind, name, start: now, end: now, attributes: Vec::new(), error: None })))
    }

    pub fn context(&self) -> Option<SpanContext> {
        self.0.as_ref().map(|data| data.context)
    }

    /// Runs `work` with this span as the parent of the spans that it starts. Tasks that it spawns are not included.
    pub fn scope<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        CURRENT.scope(self.context(), work)
    }

    /// Includes the time that the work had taken before this span was created.
    pub fn start_earlier(&mut self, by: Duration) {
        if let Some(data) = &mut self.0 {
            data.start = data.start.checked_sub(by).unwrap_or(data.start);
        }
    }

    pub fn set(&mut self, key: &'static str, value: impl Display) {
        if let Some(data) = &mut self.0 {
            data.attributes.push((key, value.to_string()));
        }
    }

    pub fn fail(&mut self, reason: impl Display) {
        if let Some(data) = &mut self.0 {
            data.error = Some(reason.to_string());
        }
    }
}

impl Drop for Span {
    fn drop(&mut self) {
        if let (Some(data), Some(recorder)) = (self.0.take(), RECORDER.get())
            && recorder.ended_tx.try_send(SpanData { end: SystemTime::now().max(data.start), ..*data }).is_err()
        {
            count_dropped(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLED: &str = "00-0000000000000001000000000000000a-00000000000000ff-01";

    #[test]
    fn only_a_valid_traceparent_is_accepted() {
        assert_eq!(SpanContext::parse(SAMPLED), Some(SpanContext { trace: [1, 10], span: 255, depth: 0 }));
        for (valid, invalid) in [("ff", "00"), ("-01", "-00"), ("ff", "é"), ("-01", "-+1"), ("-01", "-01-02"), ("-01", ""), ("00-", "ff-")]
        {
            assert_eq!(SpanContext::parse(&SAMPLED.replace(valid, invalid)), None, "{invalid}");
        }
    }

    /// One test, because a process has one recorder.
    #[tokio::test]
    async fn traces_are_sampled_as_a_whole_and_bounded() {
        let mut ended = start_recording(20).expect("the first call");
        let mut sampled = 0;
        for _ in 0..10_000 {
            let page = Span::incoming("page", Some(SAMPLED));
            let request = page.scope(async { Span::incoming("request", None) }).await;
            assert_eq!(request.context().map(|context| context.trace), page.context().map(|context| context.trace));
            sampled += usize::from(page.context().is_some());
        }
        assert!((1_700..2_300).contains(&sampled), "{sampled}");
        assert_eq!(ended.len(), 2 * sampled);
        let (request, page) = (ended.try_recv().expect("a span"), ended.try_recv().expect("a span"));
        assert_eq!((request.parent, page.parent), (Some(page.context.span), Some(255)));

        let next = |parent: &SpanContext| Span::child_of(Some(*parent), SpanKind::Client, "loop").context();
        assert_eq!(std::iter::successors(Some(page.context), next).take(1_000).count(), 255, "the caller has depth 0");

        let queued = ended.len();
        (0..QUEUE_LEN_MAX).for_each(|_| _ = next(&page.context));
        assert_eq!((ended.len(), dropped_count()), (QUEUE_LEN_MAX, queued as u64));
    }
}
