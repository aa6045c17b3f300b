//! The trace of an instance: in pages, or as a stream until the instance ends.

use crate::api::sight::{SeenInstance, Sight};
use crate::api::{App, Routes, streams};
use crate::auth::Principal;
use axum::response::sse::{Event, KeepAlive, Sse};
use serde::Serialize;
use serde_json::json;
use spalla_api::content::Raw;
use spalla_api::flows::instance_trace::{FollowTrace, ShowTrace, TraceEnd, TraceEntry, TracePage};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::core::permission::Place;
use spalla_history::TaskRow;
use spalla_shared::id::InstanceId;
use spalla_shared::verb::Verb;
use std::collections::VecDeque;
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

async fn page(app: App, principal: Principal, ShowTrace { id, query }: ShowTrace) -> Result<TracePage, ApiError> {
    require_data(&app, &principal, &id).await?;
    let after = query.after.as_deref().map(parse_seq).transpose()?;
    let limit = query.limit.unwrap_or(ENTRIES_MAX).min(ENTRIES_MAX);
    let page = app.history.trace(id, after, limit).await.map_err(ApiError::internal)?;
    let next = page.next.map(|(index, ordinal)| format!("{index}.{ordinal}"));
    Ok(TracePage { data: page.rows.iter().map(trace_entry).collect(), next, freshness: app.group.state_freshness() })
}

async fn stream(app: App, principal: Principal, FollowTrace { id, query }: FollowTrace) -> Result<Raw, ApiError> {
    let SeenInstance { site, started_by, flow, .. } = require_data(&app, &principal, &id).await?;
    let after = query.after.as_deref().map(parse_seq).transpose()?;
    let permit = STREAMS.try_acquire().map_err(|_| {
        let message = format!("this gateway already serves {STREAMS_MAX} trace streams; use another gateway or retry later");
        ApiError::new(ErrorCode::Limit, message)
    })?;
    let written = app.history.written();
    let follower = Follower { app: app.clone(), id: id.clone(), after, written, pending: VecDeque::new(), ended: false, _permit: permit };
    let entries = futures::stream::unfold(follower, |mut follower| async move { Some((follower.next().await?, follower)) });
    let is_allowed = move |app: &App, principal: &Principal| {
        // A flow can name the building of its visit after its start.
        let current = app.local_groups().iter().find_map(|group| {
            let state = group.state().read();
            state.has_instance(&id).then(|| state.building_of_instance(&id))
        });
        let sight = Sight::of(app, principal);
        sight.sees_data_of(&app.group.state().read(), &flow, current.as_ref().unwrap_or(&site).as_ref(), &started_by).then_some(())
    };
    let events = streams::while_allowed(app, principal, entries, is_allowed, |(), event| Some(event));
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

/// The instance, running or finished, if the caller sees its data.
async fn require_data(app: &App, principal: &Principal, id: &InstanceId) -> Result<SeenInstance, ApiError> {
    let seen = Sight::of(app, principal).instance(app, id).await?;
    if !seen.sees_data {
        principal.require(app, Verb::Flows, &Place::of(seen.site.as_ref()))?;
    }
    Ok(seen)
}

fn parse_seq(text: &str) -> Result<(u64, u32), ApiError> {
    let parsed = text.split_once('.').and_then(|(index, ordinal)| Some((index.parse().ok()?, ordinal.parse().ok()?)));
    parsed.ok_or_else(|| ApiError::invalid(format!("invalid `after` `{text}`; use the `seq` of an entry, e.g. 17.3")))
}
