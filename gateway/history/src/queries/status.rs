//! What the history of this gateway contains, and what retention does with it.

use crate::audit::trail::{self, Trail};
use crate::database::conversion;
use crate::database::schema::{file_space, unsigned};
use crate::disk::{DiskSpace, disk_space};
use crate::pruning::capacity::days_that_fit;
use crate::pruning::deleted::{self, Checkpoint};
use crate::pruning::prune;
use crate::pruning::retention::{Kind, Retention};
use crate::{HistoryError, Reader};
use rusqlite::Connection;
use serde::Serialize;
use spalla_shared::id::GroupId;
use spalla_shared::time::{DAY_MS, Timestamp};
use std::path::Path;

/// Sizes are in bytes.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct HistoryStatus {
    pub file_size: u64,
    /// The part of the file that new rows use before it grows.
    pub unused_size: u64,
    /// An estimate of the rows of an earlier release that are still to be converted. `None` if no conversion is under way.
    pub unconverted_size: Option<u64>,
    pub kinds: Vec<StoredKind>,
    pub groups: Vec<GroupHistory>,
}

/// One kind of history, of all groups.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct StoredKind {
    pub kind: Kind,
    /// An estimate.
    pub size: u64,
    pub size_max: u64,
    pub days: u32,
    /// The days that its limit and the disk have room for. `None` while nothing of it is stored.
    pub days_that_fit: Option<u32>,
    #[schema(value_type = Option<String>)]
    pub oldest_at: Option<String>,
    /// Whether something has expired but cannot be deleted, because no one has exported it.
    pub needs_export: bool,
}

/// The audit trail of one group.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct GroupHistory {
    #[schema(value_type = String)]
    pub group: GroupId,
    /// Number of the newest audit record.
    pub last_seq: u64,
    /// The newest record that was exported; 0 if none was.
    pub exported_to: u64,
    /// Where the remaining trail begins. `None` if it is complete.
    #[schema(value_type = Option<Object>)]
    pub checkpoint: Option<Checkpoint>,
}

impl Reader {
    /// What the history contains. `retention` tells what of it has expired. Commits first, so it is not for regular checks.
    pub async fn status(&self, retention: Retention) -> Result<HistoryStatus, HistoryError> {
        self.query_committed(move |view| {
            let file = file_space(view)?;
            let kinds = kinds(view, &retention)?;
            Ok(HistoryStatus {
                file_size: unsigned(file.size),
                unused_size: unsigned(file.unused),
                unconverted_size: conversion::remaining_size(view)?,
                kinds,
                groups: groups(view)?,
            })
        })
        .await
    }

    /// The same for each kind, as of the last commit.
    pub async fn stored_kinds(&self, retention: Retention) -> Result<Vec<StoredKind>, HistoryError> {
        self.query(move |view| kinds(view, &retention)).await
    }
}

fn kinds(connection: &Connection, retention: &Retention) -> rusqlite::Result<Vec<StoredKind>> {
    let newest = trail::newest_at(connection)?.unwrap_or_default();
    let stored = prune::stored(connection)?;
    let unused = unsigned(file_space(connection)?.unused);
    let disk = connection.path().and_then(|path| disk_space(Path::new(path))).map(|disk| DiskSpace { free: disk.free + unused, ..disk });
    let fitting = days_that_fit(retention, &stored, newest, disk);
    let kinds = Kind::ALL.into_iter().zip(stored).zip(fitting).map(|((kind, stored), days_that_fit)| {
        // Retention deletes a day once all of it has expired; a day later, something prevents it.
        let is_old = stored.oldest_at.is_some_and(|at| at.plus(2 * DAY_MS) < retention.cutoff(kind, newest));
        let is_large = stored.size > retention.size_max(kind);
        StoredKind {
            kind,
            size: stored.size,
            size_max: retention.size_max(kind),
            days: retention.days(kind),
            days_that_fit,
            oldest_at: stored.oldest_at.map(Timestamp::to_rfc3339),
            needs_export: kind == Kind::Audit && !retention.delete_unexported_audit && (is_old || is_large),
        }
    });
    Ok(kinds.collect())
}

fn groups(connection: &Connection) -> rusqlite::Result<Vec<GroupHistory>> {
    let of_group = |name: String| {
        let group = GroupId::new(name);
        let checkpoint = deleted::checkpoint(connection, &group)?;
        let newest = Trail::stored(connection, &group).last()?.map_or(0, |head| head.last_seq);
        let last_seq = newest.max(checkpoint.as_ref().map_or(0, |checkpoint| checkpoint.seq));
        Ok(GroupHistory { last_seq, exported_to: prune::exported_to(connection, &group)?, checkpoint, group })
    };
    crate::audit::verify::groups(connection)?.into_iter().map(of_group).collect()
}
