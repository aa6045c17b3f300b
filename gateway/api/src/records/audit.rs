//! The audit trail as stored on one gateway: search, verification and export.

use crate::Access::Needs;
use crate::content::Raw;
use crate::flows::GroupQuery;
use crate::{Page, Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::id::{Actor, GroupId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Records of the audit trail. `total` counts at most 100,000.
    SearchAudit {
        route: GET "/api/v1/audit",
        query: AuditQuery,
        response: Page<AuditRecord>,
        access: Needs(Verb::Audit, Scope::Any),
    }

    /// All matching records as a file, oldest first. It contains the head of the hash chain at the time of the export: its sequence number and hash
    /// are the same at every gateway, and prove that nothing was changed. Recorded in the audit trail itself.
    ExportAudit {
        route: GET "/api/v1/audit/export",
        query: AuditQuery,
        response: Raw,
        media_types: ["application/octet-stream", "text/csv", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"],
        as_json: AuditExport,
        errors: { 400: "Too many records for a spreadsheet" },
        // Also needs `audit`.
        access: Needs(Verb::Export, Scope::Any),
    }

    /// Verifies the hash chain of an audit trail on this gateway's disk. Without `group` and `site`, it verifies every trail that the gateway
    /// has, and returns the first broken one, or else that of the mesh.
    VerifyAudit {
        route: GET "/api/v1/audit/verify",
        query: GroupQuery,
        response: Read<AuditVerification>,
        access: Needs(Verb::Audit, Scope::Any),
    }

    /// Verifies the hash chain in the background, and answers at once. Repeat the request with `since` until it has an `outcome`.
    CheckAudit {
        route: GET "/api/v1/audit/check",
        query: AuditCheckQuery,
        response: Read<AuditCheck>,
        access: Needs(Verb::Audit, Scope::Any),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct AuditCheckQuery {
    /// `mesh` (default) or `site:<name>`.
    pub group: Option<String>,
    /// `as_of` of an earlier response. Without it, or if the gateway has no check that is as new, a new check begins.
    pub since: Option<i64>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditCheck {
    /// The check reads the trail as it is at this time, or later. Unix milliseconds.
    pub as_of: i64,
    /// The part of the records that it has read.
    pub percent: u8,
    /// Null until it has ended.
    pub outcome: Option<AuditVerification>,
}

/// Selects records. All given conditions must hold.
#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct AuditQuery {
    /// Action or its first part: `access.granted`, or `access` for all access decisions.
    pub action: Option<String>,
    /// Exact object of the action.
    pub subject: Option<String>,
    /// Who did it: `user:anna`, `device:hq/reader-1`, `node:2`.
    pub actor: Option<String>,
    /// Id or whole name of a person who did it or whom it concerns.
    pub person: Option<String>,
    /// A device that reported it or that it concerns, `site/name`.
    pub device: Option<String>,
    /// Where it happened: records about the devices of this site.
    pub site: Option<String>,
    /// RFC 3339.
    pub from: Option<String>,
    /// RFC 3339; exclusive.
    pub until: Option<String>,
    /// Text in any part of the record, whatever its capitals and accents.
    pub search: Option<String>,
    /// For searches in other words than those of the records: JSON with a list for each word, such as `[["anna","anna@example.com"],["opened",
    /// "access.granted"]]`. Of each list, one text must occur in the record.
    pub terms: Option<String>,
    /// `mesh` (default) or `site:<name>`, each of which has its own trail.
    pub group: Option<String>,
    /// `newest`: newest first, and each page goes further back. Default: the newest records in the order in which they were written; with
    /// `after`, the records after it.
    pub order: Option<String>,
    /// Default 50, at most 1,000.
    pub limit: Option<u32>,
    /// `next` of the previous page, or a sequence number. An export contains only the records after it.
    pub after: Option<u64>,
    /// Adds `names` and `context` to each record. Not for an export.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub names: bool,
    /// Only what people did or decided, and what went wrong: leaves out the steps in between, such as `effect.done`. `total` is then the
    /// length of the page.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub brief: bool,
    /// In the trail of the mesh: only records about this building, its devices, visits and flows.
    pub building: Option<String>,
    /// Only the records of this visit, alarm or other run of a flow: `context.case.id` of a record.
    pub case: Option<String>,
    /// The caller copies the records into a file. Needs the permission `export`, and is recorded as an export.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub exported: bool,
    /// Only for an export: `csv` (default), `json` or `xlsx`.
    pub format: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditRecord {
    pub group: GroupId,
    pub seq: u64,
    /// Index of the log entry.
    pub index: u64,
    /// Unix milliseconds.
    #[schema(value_type = i64)]
    pub at: Timestamp,
    pub actor: Actor,
    pub action: String,
    pub subject: String,
    pub data: Value,
    /// The hash of the record before it.
    pub previous: String,
    pub hash: String,
    /// By id: the people, devices, roles and visitors in the record, as far as the caller may see them. Only with `names=true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub names: Option<BTreeMap<String, String>>,
    /// Only with `names=true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub context: Option<AuditContext>,
}

impl AuditRecord {
    /// The data without the wrapping of an erasure.
    pub fn fields(&self) -> &Value {
        self.data.get("data").filter(|_| self.data["erased"].is_string()).unwrap_or(&self.data)
    }
}

/// What other records and the state add to a record.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct AuditContext {
    /// Null: the whole organisation.
    pub site: Option<String>,
    pub case: Option<AuditCase>,
    /// The text of the work item that the record is about.
    pub question: Option<String>,
}

/// The visit, alarm or other run of a flow that a record belongs to.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditCase {
    pub id: String,
    /// `visit`, `alarm` or `flow`.
    pub kind: String,
    /// The name of the visitor, or the title of the device or flow. Empty if the caller may not see it, or it is no longer known.
    pub title: String,
}

/// An export in the format `json`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditExport {
    pub head: AuditHead,
    pub records: Vec<AuditRecord>,
}

/// The newest record of the chain when an export started.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditHead {
    pub group: String,
    pub seq: u64,
    pub hash: String,
    /// RFC 3339.
    pub exported_at: String,
}

/// One gateway cannot detect that records are missing at the end: compare `count` and `head` with those of another one.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(tag = "result", rename_all = "lowercase")]
pub enum AuditVerification {
    /// `count` records up to number `last`.
    Verified {
        count: u64,
        last: u64,
        /// The hash of the newest record, or 64 zeros if there is none.
        head: String,
        /// Only if older records were deleted.
        #[serde(skip_serializing_if = "Option::is_none")]
        checkpoint: Option<AuditCheckpoint>,
        /// Whether a gateway of this mesh has signed the checkpoint.
        #[serde(skip_serializing_if = "Option::is_none")]
        signed: Option<bool>,
        /// The trail.
        group: GroupId,
        /// The other trails that were verified.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        also_verified: Vec<GroupId>,
        /// Buildings whose trails were to be verified, and are not at this gateway.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        without_sites: Vec<SiteId>,
    },
    /// The first record that is missing or was changed.
    Broken {
        seq: u64,
        reason: String,
        /// The trail.
        group: GroupId,
    },
}

impl AuditVerification {
    /// The result for this trail and another one together: the first broken one decides.
    #[must_use]
    pub fn and(mut self, other: Self) -> Self {
        let Self::Verified { also_verified, .. } = &mut self else { return self };
        match other {
            Self::Verified { group, .. } => also_verified.push(group),
            broken @ Self::Broken { .. } => return broken,
        }
        self
    }
}

/// The last deleted audit record: the next one contains its hash.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AuditCheckpoint {
    pub seq: u64,
    pub hash: String,
    /// When the record was written, Unix milliseconds.
    #[schema(value_type = i64)]
    pub at: Timestamp,
    /// The newest record that was deleted before it was exported; 0 if all were exported.
    pub unexported_to: u64,
    /// COSE_Sign1, hex.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
}
