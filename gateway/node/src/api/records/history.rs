//! The history of this gateway: how much there is, what has expired, and which part of the audit trail is in safe keeping.

use super::audit::{audit_checkpoint, record_access};
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::records::history::{
    ArchiveConfirmed, ArchivedTrail, ConfirmArchive, HistoryDisk, HistoryOfGroup, HistoryOfKind, HistoryPruned, HistoryUsage, PruneHistory,
    ShowHistory,
};
use spalla_api::{ApiError, ErrorCode, Read};
use spalla_broker::blocking;
use spalla_engine::ClientAuditAction;
use spalla_engine::core::permission::Place;
use spalla_history::disk::disk_space;
use spalla_history::{AuditFilter, Kind, Order, export_text};
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::time::Duration;

/// Below the timeout of clients.
const PRUNE_TIME_MAX: Duration = Duration::from_secs(10);

pub fn routes() -> Routes {
    Routes::default().serve(status).serve(prune).serve(archived)
}

async fn status(app: App, _: ShowHistory) -> Result<Read<HistoryUsage>, ApiError> {
    let status = app.history.status(app.config.history.clone()).await.map_err(ApiError::internal)?;
    let kinds = status.kinds.into_iter().map(|stored| HistoryOfKind {
        kind: stored.kind.as_str().into(),
        size: stored.size,
        size_max: stored.size_max,
        days: stored.days,
        days_that_fit: stored.days_that_fit,
        oldest_at: stored.oldest_at,
        needs_export: stored.needs_export,
    });
    let groups = status.groups.into_iter().map(|trail| HistoryOfGroup {
        group: trail.group,
        last_seq: trail.last_seq,
        exported_to: trail.exported_to,
        checkpoint: trail.checkpoint.map(audit_checkpoint),
    });
    Ok(app.read(HistoryUsage {
        file_size: status.file_size,
        unused_size: status.unused_size,
        unconverted_size: status.unconverted_size,
        kinds: kinds.collect(),
        groups: groups.collect(),
        disk: disk_space(&app.config.data).map(|disk| HistoryDisk { free: disk.free, size: disk.size }),
    }))
}

async fn prune(app: App, principal: Principal, PruneHistory { body: request }: PruneHistory) -> Result<Read<HistoryPruned>, ApiError> {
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
    let pruned = blocking::spawn(move || history.prune(order, PRUNE_TIME_MAX)).await;
    let (deleted, is_complete) = pruned.map_err(ApiError::internal)?.map_err(ApiError::internal)?;
    Ok(app.read(HistoryPruned { deleted, complete: is_complete }))
}

async fn archived(app: App, principal: Principal, ConfirmArchive { body }: ConfirmArchive) -> Result<Read<ArchiveConfirmed>, ApiError> {
    principal.require(&app, Verb::Audit, &Place::Everywhere)?;
    let ArchivedTrail { group, seq, hash } = body;
    let filter =
        AuditFilter { group: Some(GroupId::new(&*group)), before_seq: Some(seq.saturating_add(1)), limit: 1, ..AuditFilter::default() };
    let found = app.history.audit(filter).await.map_err(ApiError::internal)?.rows.into_iter().next();
    if found.is_none_or(|record| record.seq != seq || record.hash != hash) {
        let message =
            format!("audit record {seq} of group `{group}` has another hash at this gateway, or does not exist; export the trail again");
        return Err(ApiError::new(ErrorCode::Conflict, message));
    }
    record_access(&app, &principal, ClientAuditAction::AuditArchived, export_text(&group, seq, &hash)).await?;
    Ok(app.read(ArchiveConfirmed { group, archived_to: seq }))
}
