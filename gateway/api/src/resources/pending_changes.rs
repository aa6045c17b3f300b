//! Changes of rules that wait for approval, and emergency changes that wait for a review. People vote on their work items.

use crate::Access::NeedsEither;
use crate::access::rules::Titled;
use crate::{Page, PageQuery, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The changes that wait for someone, oldest first, with their effect and each resource as it is now and as it will be. Whoever cannot
    /// view all buildings gets those that they have proposed or are asked about.
    ListPendingChanges {
        route: GET "/api/v1/pending-changes",
        query: PageQuery,
        response: Page<PendingChangeRow>,
        access: NeedsEither(Verb::View, Verb::Approve, Scope::Any),
    }

    /// The resources of one change, as they are now and as they will be: 100 on a page unless `limit` is set.
    ListPendingResources {
        route: GET "/api/v1/pending-changes/{id}/resources",
        path: { id: String },
        query: PageQuery,
        response: Page<PendingResource>,
        errors: { 404: "No such change waits for anyone" },
        access: NeedsEither(Verb::View, Verb::Approve, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PendingChangeRow {
    pub id: String,
    pub title: String,
    pub by: Actor,
    pub at: Time,
    pub reason: String,
    /// An emergency change, which waits for a review.
    pub in_effect: bool,
    pub work_items: Vec<WorkItemId>,
    /// Those of the first 1,000 that differ from what is declared.
    pub resources: Vec<PendingResource>,
    /// Number of resources after the first 1,000. `GET /api/v1/pending-changes/{id}/resources` lists all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources_omitted: Option<usize>,
    pub effect: ChangeEffect,
}

/// What a change does, for people to read.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeEffect {
    /// Who could open, approve or administer more: the first 200. Empty for an emergency change, which is in effect already.
    pub gains: Vec<ChangeGain>,
    pub gains_total: usize,
    /// It can no longer be approved: what it replaces or gives has changed, or its proposer has lost their access.
    pub is_outdated: bool,
    /// Of the first five things that it changes.
    pub names: Vec<String>,
    /// The name of the person, token or connection.
    pub proposer: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeGain {
    /// For example `roles`, `entry`, `rule` or `area`. Later versions can add kinds.
    pub kind: String,
    /// The whole gain in English sentences.
    pub text: String,
    /// The people who gain the same, the first 50; or the rule, area, device or other thing that changes.
    pub subjects: Vec<Titled>,
    pub subjects_total: usize,
    /// By kind: roles, permissions, or whom a rule names.
    pub objects: Vec<Titled>,
    /// The first 50.
    pub doors: Vec<Titled>,
    pub doors_total: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PendingResource {
    pub kind: String,
    pub name: String,
    /// The document; null if the resource is new.
    pub before: Option<Value>,
    /// Null if the resource will be deleted.
    pub after: Option<Value>,
}
