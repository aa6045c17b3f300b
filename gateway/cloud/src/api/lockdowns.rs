//! Lockdowns of many buildings, each with an end time.

use super::{Answer, App, Session, data};
use crate::store::{NewLockdown, Role};
use axum::extract::{Path, Query, State};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::json;
use spalla_api::{ApiError, ErrorCode};
use spalla_broker::clock::wall_now;
use spalla_shared::time::Timestamp;

/// A week: a longer one is a decision of the building.
const MINUTES_MAX: u64 = 7 * 24 * 60;
const REASON_LEN_MAX: usize = 500;

pub fn routes() -> Router<App> {
    Router::new().route("/lockdowns", get(list).post(start)).route("/lockdowns/{id}/end", post(end))
}

#[derive(Deserialize)]
struct ListQuery {
    /// Only those that are in force.
    #[serde(default)]
    active: bool,
}

async fn list(State(app): State<App>, session: Session, Query(ListQuery { active }): Query<ListQuery>) -> Answer {
    data(app.control_plane.store.lockdowns(&session.operator.name, active.then(wall_now)).await?)
}

#[derive(Deserialize)]
struct LockdownRequest {
    organisation: String,
    /// Only buildings with this label.
    #[serde(default)]
    label: String,
    /// Only this building.
    building: Option<i64>,
    reason: String,
    /// When the lockdown ends by itself.
    minutes: u64,
}

async fn start(State(app): State<App>, session: Session, Json(request): Json<LockdownRequest>) -> Answer {
    let LockdownRequest { organisation, label, building, reason, minutes } = request;
    session.require(Role::Responder, &organisation)?;
    let reason = reason.trim().to_owned();
    if reason.is_empty() || reason.chars().count() > REASON_LEN_MAX {
        return Err(ApiError::invalid(format!("`reason` must have 1 to {REASON_LEN_MAX} characters; everybody in the buildings reads it")));
    }
    let now = wall_now();
    let until = end_after(minutes, now)?;
    let new = NewLockdown { organisation: organisation.clone(), label, building, reason, until };
    let id = app.control_plane.store.add_lockdown(new, &session.operator.name, now).await?;
    let id = id.ok_or_else(|| {
        ApiError::not_found(format!("no building of the organisation `{organisation}` matches; check `label` and `building`"))
    })?;
    tracing::info!(lockdown = id, organisation, by = session.operator.name, "lockdown started");
    data(json!({ "id": id }))
}

#[derive(Deserialize)]
struct EndRequest {
    /// 0: now.
    #[serde(default)]
    minutes: u64,
}

/// Ends a lockdown at once, or changes when it ends.
async fn end(State(app): State<App>, session: Session, Path(id): Path<i64>, Json(EndRequest { minutes }): Json<EndRequest>) -> Answer {
    let (store, now) = (&app.control_plane.store, wall_now());
    let lockdowns = store.lockdowns(&session.operator.name, None).await?;
    let lockdown =
        lockdowns.iter().find(|lockdown| lockdown.id == id).ok_or_else(|| ApiError::not_found(format!("there is no lockdown {id}")))?;
    session.require(Role::Responder, &lockdown.organisation)?;
    let until = if minutes == 0 { None } else { Some(end_after(minutes, now)?) };
    if !store.end_lockdown(id, until, &session.operator.name, now).await? {
        return Err(ApiError::new(ErrorCode::Conflict, format!("lockdown {id} has ended already")));
    }
    tracing::info!(lockdown = id, minutes, by = session.operator.name, "end of a lockdown changed");
    data(json!({ "id": id }))
}

fn end_after(minutes: u64, now: Timestamp) -> Result<Timestamp, ApiError> {
    if !(1..=MINUTES_MAX).contains(&minutes) {
        return Err(ApiError::invalid(format!("`minutes` must be 1 to {MINUTES_MAX}")));
    }
    Ok(now.plus(minutes * 60_000))
}
