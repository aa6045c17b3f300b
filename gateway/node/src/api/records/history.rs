//! The history of this gateway: how much there is, what has expired, and which part of the audit trail is in safe keeping.

use super::audit::record_access;
use crate::api::{App, with_freshness};
use crate::auth::Principal;
use axum::Json;
use axum::extract::State;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::ClientAuditAction;
use spalla_engine::people::permission::Place;
use spalla_history::disk::disk_space;
use spalla_history::{AuditFilter, HistoryError, Kind, Order, export_text};
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::time::Duration;

/// Below the timeout of clients.
const PRUNE_TIME_MAX: Duration = Duration::from_secs(10);

/// Size, age and limits of each kind of history at this gateway, where its audit trails begin, and free disk space in bytes.
#[utoipa::path(get, path = "/api/v1/history",
    responses((status = 200, description = "{file_size, unused_size, kinds, groups, disk}", body = serde_json::Value)))]
pub async fn status(State(app): State<App>) -> Result<Json<Value>, ApiError> {
    let status = app.history.status(app.config.history.clone()).await.map_err(internal)?;
    let mut data = json!(status);
    data["disk"] = disk_space(&app.config.data).map_or(Value::Null, |disk| json!({ "free": disk.free, "size": disk.size }));
    Ok(with_freshness(&app, data))
}

/// Without fields: deletes what has expired now, instead of within the next minutes.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PruneRequest {
    /// `traces`, `instances` or `audit`. Needs `before`.
    kind: Option<String>,
    /// Also deletes what has not expired: everything of this kind before this time, RFC 3339. Audit records must have been exported, unless the
    /// configuration allows to delete others.
    before: Option<String>,
}

/// Deletes history of this gateway. Recorded in the audit trail if it has not expired.
#[utoipa::path(post, path = "/api/v1/history/prune", request_body = PruneRequest,
    responses((status = 200, description = "{deleted, complete}: the number of rows, and whether these were all; if not, repeat the request", body = serde_json::Value)))]
pub async fn prune(State(app): State<App>, principal: Principal, Json(request): Json<PruneRequest>) -> Result<Json<Value>, ApiError> {
    let order = match (&request.kind, &request.before) {
        (None, None) => None,
        (Some(kind), Some(before)) => {
            let invalid = || ApiError::invalid(format!("invalid `kind` `{kind}`; use traces, instances or audit"));
            let until = Timestamp::parse_rfc3339(before).ok_or_else(|| {
                ApiError::invalid(format!("invalid `before` `{before}`; use an RFC 3339 timestamp, e.g. 2026-11-23T09:00:00Z"))
            })?;
            Some(Order { kind: Kind::parse(kind).ok_or_else(invalid)?, until, unexported: app.config.history.delete_unexported_audit })
        }
        _ => return Err(ApiError::invalid("give both `kind` and `before`, or neither")),
    };
    if let Some(order) = &order {
        let selected = format!("{} before {} at gateway {}", order.kind.as_str(), order.until.to_rfc3339(), app.config.node);
        record_access(&app, &principal, ClientAuditAction::HistoryDeleted, selected).await?;
    }
    let history = app.history_file.clone();
    let pruned = tokio::task::spawn_blocking(move || history.prune(order, PRUNE_TIME_MAX)).await;
    let (deleted, is_complete) = pruned.map_err(|error| ApiError::internal(error.to_string()))?.map_err(internal)?;
    Ok(with_freshness(&app, json!({ "deleted": deleted, "complete": is_complete })))
}

/// The end of an exported audit trail.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Archived {
    /// `mesh` or `site:<name>`.
    group: String,
    /// Number of the newest exported record, and its hash.
    seq: u64,
    hash: String,
}

/// Confirms that an exported audit trail is in safe keeping. All gateways may then delete these records when they have expired.
#[utoipa::path(post, path = "/api/v1/history/archived", request_body = Archived,
    responses((status = 200, description = "Confirmed", body = serde_json::Value), (status = 409, description = "The record has another hash here")))]
pub async fn archived(State(app): State<App>, principal: Principal, Json(archived): Json<Archived>) -> Result<Json<Value>, ApiError> {
    principal.require(&app, Verb::Audit, &Place::Everywhere)?;
    let Archived { group, seq, hash } = archived;
    let filter =
        AuditFilter { group: Some(GroupId::new(&*group)), before_seq: Some(seq.saturating_add(1)), limit: 1, ..AuditFilter::default() };
    let found = app.history.audit(filter).await.map_err(internal)?.rows.into_iter().next();
    if found.is_none_or(|record| record.seq != seq || record.hash != hash) {
        let message =
            format!("audit record {seq} of group `{group}` has another hash at this gateway, or does not exist; export the trail again");
        return Err(ApiError::new(ErrorCode::Conflict, message));
    }
    record_access(&app, &principal, ClientAuditAction::AuditArchived, export_text(&group, seq, &hash)).await?;
    Ok(with_freshness(&app, json!({ "group": group, "archived_to": seq })))
}

fn internal(error: HistoryError) -> ApiError {
    ApiError::internal(error.to_string())
}
