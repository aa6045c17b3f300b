//! The trace of an instance: in pages, or as a stream until the instance ends.

use crate::api::{App, Routes};
use axum::response::sse::{Event, KeepAlive, Sse};
use serde::Serialize;
use serde_json::json;
use spalla_api::content::Raw;
use spalla_api::flows::instance_trace::{FollowTrace, ShowTrace, TraceEnd, TraceEntry, TracePage};
use spalla_api::{ApiError, ErrorCode};
use spalla_history::TaskRow;
use spalla_shared::id::InstanceId;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit, watch};

/// Entries of one page.
const ENTRIES_MAX: u32 = 1_000;
/// Concurrent streams of one gateway. Each reads the history database whenever something was written to it.
const STREAMS_MAX: usize = 64;
/// Minimum interval between two reads of one stream.
const READ_INTERVAL_MIN: Duration = Duration::from_millis(100);

static STREAMS: Semaphore = Semaphore::const_new(STREAMS_MAX);

pub fn routes() -> Routes {
    Routes::default().serve(page).serve(stream)
}

pub(super) fn trace_entry(row: &TaskRow) -> TraceEntry {
    TraceEntry {
        seq: format!("{}.{}", row.index, row.ordinal),
        at: row.at.into(),
        reference: row.reference.clone(),
        name: row.name.clone(),
        event: row.what.clone(),
        data: (&row.data).into(),
    }
}

async fn page(app: App, ShowTrace { id, query }: ShowTrace) -> Result<TracePage, ApiError> {
    require_instance(&app, &id).await?;
    let after = query.after.as_deref().map(parse_seq).transpose()?;
    let limit = query.limit.unwrap_or(ENTRIES_MAX).min(ENTRIES_MAX);
    let page = app.history.trace(id, after, limit).await.map_err(internal)?;
    let next = page.next.map(|(index, ordinal)| format!("{index}.{ordinal}"));
    Ok(TracePage { data: page.rows.iter().map(trace_entry).collect(), next, freshness: app.group.freshness() })
}

async fn stream(app: App, FollowTrace { id, query }: FollowTrace) -> Result<Raw, ApiError> {
    require_instance(&app, &id).await?;
    let after = query.after.as_deref().map(parse_seq).transpose()?;
    let permit = STREAMS.try_acquire().map_err(|_| {
        let message = format!("this gateway already serves {STREAMS_MAX} trace streams; use another gateway or retry later");
        ApiError::new(ErrorCode::Limit, message)
    })?;
    let written = app.history.written();
    let follower = Follower { app, id, after, written, pending: VecDeque::new(), ended: false, _permit: permit };
    let events = futures::stream::unfold(follower, |mut follower| async move {
        let event = follower.next().await?;
        Some((Ok::<_, Infallible>(event), follower))
    });
    Ok(Raw::new(Sse::new(events).keep_alive(KeepAlive::default())))
}

struct Follower {
    app: App,
    id: InstanceId,
    after: Option<(u64, u32)>,
    written: watch::Receiver<u64>,
    pending: VecDeque<Event>,
    ended: bool,
    _permit: SemaphorePermit<'static>,
}

impl Follower {
    /// The next event; `None` after the instance has ended or when the gateway is stopping.
    async fn next(&mut self) -> Option<Event> {
        loop {
            if let Some(event) = self.pending.pop_front() {
                return Some(event);
            }
            if self.ended {
                return None;
            }
            self.written.mark_unchanged();
            // Read before the trace: if the instance has ended, all of its entries are already written.
            let stored = self.app.history.instance(self.id.clone()).await.ok()?;
            let page = self.app.history.trace(self.id.clone(), self.after, ENTRIES_MAX).await.ok()?;
            if let Some(last) = page.rows.last() {
                self.after = Some((last.index, last.ordinal));
            }
            self.pending.extend(page.rows.iter().map(trace_entry).map(|entry| event("entry", &entry).id(&entry.seq)));
            if page.next.is_some() {
                continue;
            }
            if let Some(ended) = stored.filter(|stored| stored.ended_at.is_some()) {
                let (output, problem) = (ended.output.as_ref().map(Into::into), ended.problem.as_ref().map(Into::into));
                let end = TraceEnd { status: ended.status, output, problem };
                self.pending.push_back(event("end", &end));
                self.ended = true;
            }
            if self.pending.is_empty() {
                tokio::time::sleep(READ_INTERVAL_MIN).await;
                self.written.changed().await.ok()?;
            }
        }
    }
}

fn event(kind: &str, data: &impl Serialize) -> Event {
    Event::default().event(kind).data(json!(data).to_string())
}

/// Checks that the instance exists, running or finished.
async fn require_instance(app: &App, id: &InstanceId) -> Result<(), ApiError> {
    let running = app.local_groups().iter().any(|group| group.state().read().instances.contains_key(id));
    if running || app.history.instance(id.clone()).await.map_err(internal)?.is_some() {
        return Ok(());
    }
    Err(ApiError::not_found(format!("instance `{id}` does not exist; list instances with `spalla instance list --status all`")))
}

fn internal(error: spalla_history::HistoryError) -> ApiError {
    ApiError::internal(error.to_string())
}

fn parse_seq(text: &str) -> Result<(u64, u32), ApiError> {
    let parsed = text.split_once('.').and_then(|(index, ordinal)| Some((index.parse().ok()?, ordinal.parse().ok()?)));
    parsed.ok_or_else(|| ApiError::invalid(format!("invalid `after` `{text}`; use the `seq` of an entry, e.g. 17.3")))
}
