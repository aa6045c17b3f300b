//! Work items: approvals and checklists that flows assign to people.

use crate::Access::{LoggedIn, Needs};
use crate::access::visits::rows::VisitRow;
use crate::access::watch_list::WatchRow;
use crate::resources::pending_changes::PendingChangeRow;
use crate::{Data, Page, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::field::Field;
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{Actor, GroupId, InstanceId, SiteId, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Work items that are not complete: those with a due time in its order, then the others, oldest first. `totals`: open and claimed.
    ListWorkItems {
        route: GET "/api/v1/work-items",
        query: WorkItemQuery,
        response: Page<WorkItemRow>,
        access: LoggedIn,
    }

    /// One work item that is not complete. People without the permission `view` see only those that they can act on.
    ShowWorkItem {
        route: GET "/api/v1/work-items/{id}",
        path: { id: WorkItemId },
        response: WorkItemResponse,
        errors: { 404: "No such open work item" },
        access: LoggedIn,
    }

    /// Completes a work item or votes on an approval.
    CompleteWorkItem {
        route: POST "/api/v1/work-items/{id}/complete",
        path: { id: WorkItemId },
        body: WorkItemCompletion,
        response: Data<WorkItemAnswered>,
        errors: { 404: "No such open work item" },
        access: Needs(Verb::Approve, Scope::Any),
        from_cloud: Response,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct WorkItemQuery {
    /// `user:…`, `role:…` or `duty:…`, also if an escalation has added it.
    pub to: Option<String>,
    /// Only those that are assigned to the caller, to one of their roles, or to a team for which they are on duty.
    #[serde(default)]
    pub mine: bool,
    pub site: Option<String>,
    /// `open` (not claimed by a person yet) or `claimed`.
    pub state: Option<String>,
    /// Part of the title.
    pub search: Option<String>,
    /// Only those of flows with this value of the tag `form`, for example `alarm`.
    pub form: Option<String>,
    /// Only those of the instance with this id.
    pub instance: Option<String>,
    /// `mesh` or `site:<name>`; default: all groups with a replica on this gateway.
    pub group: Option<String>,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

/// A work item that is not complete.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkItemRow {
    pub id: WorkItemId,
    pub group: GroupId,
    /// Where the visit, or whatever the flow handles, takes place, if that is known.
    pub site: Option<SiteId>,
    /// Of its building: people type times in this zone.
    pub time_zone: String,
    /// `user:…`, `role:…`, `duty:…`, or `link:` for somebody without an account.
    pub to: String,
    /// The name of the person or role.
    pub to_name: String,
    /// `open` or `claimed`
    pub state: String,
    pub claimed_by: Option<String>,
    pub created_at: Time,
    pub instance: Option<InstanceId>,
    /// The name of the person who added the entry that it is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub requested_by: Option<String>,
    /// `approval` or `task`
    pub kind: String,
    pub title: String,
    /// The title with names in place of the ids of people and devices.
    pub plain_title: String,
    /// Of an approval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub choices: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum: Option<u32>,
    pub votes: Vec<WorkItemVote>,
    /// Of a task.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checklist: Option<Vec<String>>,
    /// JSON Schema, or field names with their types.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "crate::content::keep_null")]
    pub form: Option<Value>,
    pub data: Value,
    /// Of an approval whose `data` says what it is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub covers: Option<WorkItemCovers>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub due_at: Option<Time>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_overdue: bool,
    /// The recipients that escalation has added.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub added: Vec<WorkItemRecipient>,
    /// Ids of the people who cannot answer, because it needs a second person.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_by: Vec<String>,
    /// Of a task that repeats, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub round: Option<u32>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub show: Vec<WorkItemField>,
    /// The fields of `answers`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ask: Vec<WorkItemField>,
    /// The lines that take an answer in `checks`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<WorkItemCheck>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkItemRecipient {
    pub to: String,
    pub to_name: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkItemField {
    pub field: Field,
    /// What is shown, or what the control has at first.
    pub value: Value,
    /// The value for people, with its unit, in the time zone of the building.
    pub text: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkItemCheck {
    pub text: String,
    /// `not-ok` needs a photo.
    pub needs_photo: bool,
}

/// The most that a policy allows with an approval. What is empty limits nothing.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkItemCovers {
    /// Names of those who get access.
    pub holders: Vec<String>,
    pub areas: Vec<String>,
    /// Their titles.
    pub doors: Vec<String>,
    pub until: Option<Time>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkItemVote {
    pub by: Actor,
    pub choice: String,
    pub comment: Option<String>,
    /// Unix milliseconds.
    #[schema(value_type = i64)]
    pub at: Timestamp,
    /// Set if the person answered with a link instead of a login.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by_link: Option<bool>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkItemResponse {
    pub data: WorkItemRow,
    /// The visit that the work item is about, as its host sees it.
    pub visit: Option<VisitRow>,
    /// The entries of the watch list that it asks about. Only for those who decide, and have the permission `watchlist`.
    pub watch_list: Vec<WatchRow>,
    /// The change of rules that it asks about. Only for callers with the permission `view`.
    pub change: Option<PendingChangeRow>,
    /// The caller is a person to whom it is assigned.
    pub may_answer: bool,
    pub freshness: Freshness,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WorkItemCompletion {
    /// For an approval: one of its choices.
    pub choice: Option<String>,
    /// The values of the form.
    #[schema(value_type = Option<Object>)]
    pub answers: Option<Value>,
    /// For each line in `checks` of the work item: `ok`, `not-ok`, `not-applicable`, or `{answer, photo}`. Optional for a `checklist`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checks: Option<Vec<Value>>,
    pub comment: Option<String>,
    /// Idempotency key: a request with a repeated key has no effect.
    pub key: Option<String>,
}

/// The completion or vote is committed.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkItemAnswered {
    pub index: u64,
    /// The same request was committed before.
    pub duplicate: bool,
    /// Only for a vote on a change: the resources that have changed with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changed: Option<Vec<String>>,
}
