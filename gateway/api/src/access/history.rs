//! Who could enter at a door in the past, and who has changed that.

use super::rules::Titled;
use crate::Access::Needs;
use crate::content::Raw;
use crate::{Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Who could enter at a door during a past period, by the rules, people, badges, blocks and passes of that time, and the changes that
    /// concern the door. It does not consider door modes and anti-passback, and leaves out people who were erased.
    ShowDoorHistory {
        route: GET "/api/v1/access/doors/{site}/{name}/history",
        path: { site: String, name: String },
        query: DoorHistoryQuery,
        response: Read<DoorHistory>,
        errors: { 404: "The door is not declared, and has no history" },
        access: Needs(Verb::Audit, Scope::Mesh),
    }

    /// The same as one table, with all people, admissions and refusals. Also needs the permission `export`. Recorded in the audit trail.
    ExportDoorHistory {
        route: GET "/api/v1/access/doors/{site}/{name}/history/export",
        path: { site: String, name: String },
        query: DoorHistoryQuery,
        response: Raw,
        media_types: ["text/csv", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"],
        as_json: Vec<DoorHistoryLine>,
        errors: { 404: "The door is not declared, and has no history" },
        access: Needs(Verb::Audit, Scope::Mesh),
    }
}

/// The longest period, and how long before it changes are listed.
pub const PERIOD_DAYS_MAX: u64 = 92;

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct DoorHistoryQuery {
    /// RFC 3339, or a local time of the door such as `2026-12-24T19:00`. Default: 24 hours before `until`.
    pub from: Option<String>,
    /// As `from`; exclusive, and at most 92 days later. Default: now.
    pub until: Option<String>,
    /// Part of the name or id of a person.
    pub search: Option<String>,
    /// People. Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
    /// Of an export: `csv` (default), `xlsx` or `json`.
    pub format: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DoorHistory {
    pub door: Titled,
    /// The period that was asked for, without the future.
    pub period: TimeRange,
    /// The audit trail of this gateway has all changes from then on. Nothing is reported about earlier times.
    pub known_since: Time,
    /// `false`: this gateway has no trail of the door's building, so the passes that the building has issued are missing.
    pub has_passes_of_site: bool,
    /// When a schedule unlocked the door for everybody.
    pub unlocked: Vec<TimeRange>,
    /// When the door demanded a PIN.
    pub pin_demanded: Vec<TimeRange>,
    pub two_people_demanded: Vec<TimeRange>,
    /// Those who could enter, by name, and then those who had a right and could not use it.
    pub people: Vec<PastEntitlement>,
    /// Number of people on all pages together.
    pub total: usize,
    /// Null on the last page.
    pub next: Option<String>,
    /// From 92 days before the period until now, newest first.
    pub changes: Vec<DoorChange>,
    /// Number of further changes. Those closest to the period are listed.
    pub changes_left_out: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TimeRange {
    pub from: Time,
    /// Exclusive.
    pub until: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PastEntitlement {
    pub person: Titled,
    /// Empty: the person had a right, but was blocked or had no valid badge or PIN.
    pub could_enter: Vec<TimeRange>,
    pub rules: Vec<Titled>,
    /// A flow had granted the door to a pass of the person.
    pub by_pass: bool,
    /// The person has been deactivated or deleted since.
    pub has_left: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DoorChange {
    /// Of the record in the audit trail of the mesh.
    pub seq: u64,
    pub at: Time,
    /// The actor. For a flow, the person who had answered it last, or else had started it.
    pub by: Titled,
    /// The instance of the flow through which `by` has acted.
    pub instance: Option<String>,
    /// The action of the record, such as `resource.deployed` or `block.added`.
    pub action: String,
    /// Of the resource, such as `person` or `access-rule`.
    pub kind: String,
    pub resource: Titled,
    pub is_new: bool,
    /// The resource is a spare card.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_spare: bool,
    pub keys: Vec<ChangedKey>,
}

/// For a list, the items that were removed and added. Both are empty if the record has only a digest.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedKey {
    pub key: String,
    pub from: Vec<String>,
    pub to: Vec<String>,
}

/// A row of an export. Times are local ones of the door.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct DoorHistoryLine {
    /// Such as `could enter` or `change`.
    pub what: String,
    pub from: String,
    pub until: String,
    /// Who could enter, or has made the change.
    pub name: String,
    pub id: String,
    pub details: String,
}
