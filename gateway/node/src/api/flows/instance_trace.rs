//! The trace of an instance: in pages, or as a stream until the instance ends.

use crate::api::{App, with_freshness};
use axum::Json;
use axum::extract::{Path, Query, State};
use axum::response::sse::{Event, KeepAlive, Sse};
use futures::Stream;
use serde::Deserialize;
use serde_json::{Value, json};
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

#[derive(Deserialize)]
pub struct PageQuery {
    /// `seq` of the last entry that the client has.
    after: Option<String>,
    /// Maximum number of entries; default and upper bound 1,000.
    limit: Option<u32>,
}

pub fn entry_json(row: &TaskRow) -> Value {
    json!({
        "seq": format!("{}.{}", row.index, row.ordinal), "at": row.at.to_rfc3339(), "reference": row.reference, "name": row.name,
        "event": row.what, "data": row.data,
    })
}

/// Trace entries, oldest first. To read the next page, pass `next` as `after`.
#[utoipa::path(get, path = "/api/v1/instances/{id}/trace",
    params(("id" = String, Path), ("after" = Option<String>, Query, description = "`seq` of the last entry that the client has"), ("limit" = Option<u32>, Query)),
    responses((status = 200, description = "Entries: seq, at, reference, name, event, data", body = serde_json::Value), (status = 404, description = "No such instance")))]
pub async fn page(State(app): State<App>, Path(id): Path<String>, Query(query): Query<PageQuery>) -> Result<Json<Value>, ApiError> {
    let id = find_instance(&app, &id).await?;
    let after = query.after.as_deref().map(parse_seq).transpose()?;
    let limit = query.limit.unwrap_or(ENTRIES_MAX).min(ENTRIES_MAX);
    let page = app.history.trace(id, after, limit).await.map_err(internal)?;
    let Json(mut body) = with_freshness(&app, page.rows.iter().map(entry_json).collect());
    body["next"] = json!(page.next.map(|(index, ordinal)| format!("{index}.{ordinal}")));
    Ok(Json(body))
}

/// Live trace as server-sent events: an `entry` event for each trace entry, then `end` with the status and output of the instance.
#[utoipa::path(get, path = "/api/v1/instances/{id}/trace/stream",
    params(("id" = String, Path), ("after" = Option<String>, Query, description = "`seq` of the last entry that the client has")),
    responses((status = 200, description = "Server-sent events: entry, end", body = String), (status = 404, description = "No such instance"), (status = 429, description = "Too many streams")))]
pub async fn stream(
    State(app): State<App>,
    Path(id): Path<String>,
    Query(query): Query<PageQuery>,
) -> Result<Sse<impl Stream<Item = Result<Event, Infallible>>>, ApiError> {
    let id = find_instance(&app, &id).await?;
    let after = query.after.as_deref().map(parse_seq).transpose()?;
    let permit = STREAMS.try_acquire().map_err(|_| {
        let message = format!("this gateway already serves {STREAMS_MAX} trace streams; use another gateway or retry later");
        ApiError::new(ErrorCode::Limit, message)
    })?;
    let written = app.history.written();
    let follower = Follower { app, id, after, written, pending: VecDeque::new(), ended: false, _permit: permit };
    let events = futures::stream::unfold(follower, |mut follower| async move {
        let event = follower.next().await?;
        Some((Ok(event), follower))
    });
    Ok(Sse::new(events).keep_alive(KeepAlive::default()))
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
            self.pending.extend(page.rows.iter().map(|row| event("entry", &entry_json(row)).id(format!("{}.{}", row.index, row.ordinal))));
            if page.next.is_some() {
                continue;
            }
            if let Some(ended) = stored.filter(|stored| stored.ended_at.is_some()) {
                let end = json!({ "status": ended.status, "output": ended.output, "problem": ended.problem });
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

fn event(kind: &str, data: &Value) -> Event {
    Event::default().event(kind).data(data.to_string())
}

/// Checks that the instance exists, running or finished.
async fn find_instance(app: &App, id: &str) -> Result<InstanceId, ApiError> {
    let id = InstanceId::new(id);
    let running = app.local_groups().iter().any(|group| group.state().read().instances.contains_key(&id));
    if running || app.history.instance(id.clone()).await.map_err(internal)?.is_some() {
        return Ok(id);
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
