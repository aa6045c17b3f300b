//! The history of one gateway: how much there is, what has expired, and which part of the audit trail is in safe keeping.

use super::audit::AuditCheckpoint;
use crate::Access::Needs;
use crate::{Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::GroupId;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Size, age and limits of each kind of history at this gateway, where its audit trails begin, and free disk space.
    ShowHistory {
        route: GET "/api/v1/history",
        response: Read<HistoryUsage>,
        access: Needs(Verb::View, Scope::Mesh),
    }

    /// Deletes history of this gateway. Recorded in the audit trail if it has not expired.
    PruneHistory {
        route: POST "/api/v1/history/prune",
        body: PruneRequest,
        response: Read<HistoryPruned>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Confirms that an exported audit trail is in safe keeping. All gateways may then delete these records when they have expired.
    ConfirmArchive {
        route: POST "/api/v1/history/archived",
        body: ArchivedTrail,
        response: Read<ArchiveConfirmed>,
        errors: { 409: "The record has another hash here" },
        // Also needs `audit`.
        access: Needs(Verb::Export, Scope::Mesh),
    }
}

/// Sizes are in bytes.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryUsage {
    pub file_size: u64,
    /// The part of the file that new rows use before it grows.
    pub unused_size: u64,
    /// An estimate of the history of an earlier release that is still to be converted; `kinds` does not count it. Absent afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unconverted_size: Option<u64>,
    pub kinds: Vec<HistoryOfKind>,
    pub groups: Vec<HistoryOfGroup>,
    /// Null if it is not known.
    pub disk: Option<HistoryDisk>,
}

/// One kind of history, of all groups.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryOfKind {
    /// `traces`, `instances` or `audit`.
    pub kind: String,
    /// An estimate.
    pub size: u64,
    pub size_max: u64,
    pub days: u32,
    /// The days that `size_max` and the disk have room for, at the average rate of what is stored. Null while nothing is.
    pub days_that_fit: Option<u32>,
    /// RFC 3339.
    pub oldest_at: Option<String>,
    /// Whether something has expired but cannot be deleted, because no one has exported it.
    pub needs_export: bool,
}

/// The audit trail of one group.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryOfGroup {
    pub group: GroupId,
    /// Number of the newest audit record.
    pub last_seq: u64,
    /// The newest record that was exported; 0 if none was.
    pub exported_to: u64,
    /// Where the remaining trail begins. Null if it is complete.
    pub checkpoint: Option<AuditCheckpoint>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryDisk {
    pub free: u64,
    pub size: u64,
}

/// Without fields: deletes what has expired now, instead of within the next minutes.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PruneRequest {
    /// `traces`, `instances` or `audit`. Needs `before`.
    pub kind: Option<String>,
    /// Also deletes what has not expired: everything of this kind before this time, RFC 3339. Audit records must have been exported, unless the
    /// configuration allows to delete others.
    pub before: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryPruned {
    /// Number of rows.
    pub deleted: usize,
    /// Whether these were all. If not, repeat the request.
    pub complete: bool,
}

/// The end of an exported audit trail.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ArchivedTrail {
    /// `mesh` or `site:<name>`.
    pub group: String,
    /// Number of the newest exported record, and its hash.
    pub seq: u64,
    pub hash: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ArchiveConfirmed {
    pub group: String,
    /// Number of the newest record that is in safe keeping.
    pub archived_to: u64,
}
