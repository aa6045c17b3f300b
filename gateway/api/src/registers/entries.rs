//! The entries of a register: find, add, correct and repair them.

use crate::Access::Handler;
use crate::{Data, Page, Read, Time, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use spalla_shared::id::SiteId;
use std::collections::BTreeMap;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The entries that the caller can see, the newest first. `totals` has the numbers of `open`, `late` and `stopped` ones, whatever `state`
    /// selects.
    ListEntries {
        route: GET "/api/v1/registers/{name}/entries",
        path: { name: String },
        query: EntryQuery,
        response: Page<EntryRow>,
        errors: { 404: "No such register" },
        access: Handler,
    }

    /// The open entries by stage, in each the one that has waited longest first.
    ShowBoard {
        route: GET "/api/v1/registers/{name}/board",
        path: { name: String },
        query: BoardQuery,
        response: Read<Board>,
        errors: { 404: "No such register" },
        access: Handler,
    }

    /// Adds an entry, and starts the flow of the register for it.
    AddEntry {
        route: POST "/api/v1/registers/{name}/entries",
        path: { name: String },
        body: NewEntry,
        response: Data<EntryChanged>,
        errors: { 400: "A value does not fit its field", 409: "Master data has an entry with this key" },
        access: Handler,
        from_cloud: Operation,
    }

    /// An entry, open or closed, with its stages and what the caller can do with it.
    ShowEntry {
        route: GET "/api/v1/entries/{id}",
        path: { id: String },
        response: Read<EntryDetails>,
        errors: { 404: "No such entry" },
        access: Handler,
    }

    /// Corrects an open entry, or repairs its flow.
    ChangeEntry {
        route: POST "/api/v1/entries/{id}",
        path: { id: String },
        body: EntryChange,
        response: Data<EntryChanged>,
        errors: { 400: "A value does not fit its field", 409: "The entry has changed or is closed, or the step cannot be skipped" },
        access: Handler,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct EntryQuery {
    pub site: Option<String>,
    /// `open` (default), `closed`, `all`, `stopped`, or `late`: open or closed ones that have missed a target.
    pub state: Option<String>,
    /// The title of a stage: only open entries that are in it.
    pub stage: Option<String>,
    /// Part of any value, in any spelling that its field takes.
    pub search: Option<String>,
    /// First and last day on which the entries began, as 2027-01-31, in the time zone of the building.
    pub from: Option<String>,
    pub until: Option<String>,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
    /// For an export: `csv` (default), `xlsx` or `json`.
    pub format: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct BoardQuery {
    pub site: Option<String>,
    pub search: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Board {
    pub columns: Vec<BoardColumn>,
    /// Buildings whose open entries are missing, because this gateway has no replica of their groups.
    #[schema(value_type = Vec<String>)]
    pub without_sites: Vec<SiteId>,
    /// Buildings with which this gateway has no contact: their entries are shown as they last were.
    #[schema(value_type = Vec<String>)]
    pub stale_sites: Vec<SiteId>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct BoardColumn {
    /// Empty for entries that are in no stage yet.
    pub stage: String,
    pub target_ms: Option<u64>,
    pub total: usize,
    /// At most 50: those that have stopped, those that are late, then the others.
    pub entries: Vec<EntryRow>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EntryRow {
    /// Also the id of its instance, if it has a flow.
    pub id: String,
    pub register: String,
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Of the building.
    pub time_zone: String,
    /// The text of the key field. Empty if the values have expired.
    pub label: String,
    /// As they are stored, by field.
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
    /// The same as texts, with the names of people and devices, and times as at the building.
    pub texts: BTreeMap<String, String>,
    /// Of an open entry.
    pub stage: Option<String>,
    pub stage_since: Option<Time>,
    /// When it misses the next target.
    pub due: Option<Time>,
    /// An open entry is past the target of its stage or of the whole. A closed one has missed any.
    pub is_late: bool,
    /// The checks that were answered as not ok at any time.
    pub not_ok: Vec<String>,
    /// Why its flow has stopped.
    pub stopped: Option<String>,
    pub opened_at: Time,
    pub closed_at: Option<Time>,
    /// From when its time began to run, until it was closed.
    pub duration_ms: Option<u64>,
    /// Of a closed entry: `completed`, `refused`, `faulted` or `cancelled`.
    pub outcome: Option<String>,
    /// Grows with each change.
    pub revision: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EntryDetails {
    #[serde(flatten)]
    pub entry: EntryRow,
    /// The name of a person, or else the actor.
    pub opened_by: String,
    /// The oldest first. A stage can occur several times.
    pub stages: Vec<StageStay>,
    /// The names of the people and roles whose answer it waits for.
    pub waits_for: Vec<String>,
    /// What people have changed, the oldest first.
    pub changes: Vec<EntryChangeRow>,
    /// The values of `action` that the caller can use now.
    pub actions: Vec<String>,
    /// The stages for `back`.
    pub earlier_stages: Vec<String>,
    /// Why the current step cannot be skipped: `decision`, `signature`, `checks`, `access`, `policy`, `value`, `several` or `busy`.
    pub cannot_go_on: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct StageStay {
    pub title: String,
    pub entered_at: Time,
    pub left_at: Option<Time>,
    pub due: Option<Time>,
    pub is_late: bool,
    /// The name of who answered last in it, and their choice.
    pub by: Option<String>,
    pub result: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EntryChangeRow {
    pub at: Time,
    pub by: String,
    /// As in the request, or `comment`, `not-ok` or `not-applicable` for the answer to a work item.
    pub action: String,
    pub reason: String,
    pub stage: Option<String>,
    pub values: Vec<ChangedValue>,
    pub findings: Vec<EntryFinding>,
}

/// A check that is not ok, or not applicable.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EntryFinding {
    pub text: String,
    /// As in a field of the type `photo`, or null.
    pub photo: Value,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedValue {
    pub field: String,
    pub from: String,
    pub to: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewEntry {
    /// Default: the building of this gateway.
    pub site: Option<String>,
    /// By field, in any spelling that it takes.
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
    /// A repeated request with the same key adds no second entry.
    pub key: Option<String>,
    /// In which numbers and days are typed, such as `de`.
    pub language: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EntryChange {
    /// `correct` values, `retry` the step that has stopped, `go-on` because the step has happened, go `back` to a stage, or `close`.
    pub action: String,
    /// Needed if the entry has a flow, except for `retry`.
    pub reason: Option<String>,
    /// For `correct`: the fields to change. Null empties one.
    #[serde(default)]
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
    /// For `back`.
    pub stage: Option<String>,
    /// The request is refused if the entry has changed since this revision.
    pub revision: Option<u32>,
    pub language: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EntryChanged {
    pub id: String,
}
