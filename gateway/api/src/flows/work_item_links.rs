//! Links with which a person answers a work item without logging in.

use super::work_items::{WorkItemAnswered, WorkItemCompletion, WorkItemRow};
use crate::Access::{LoggedIn, Public};
use crate::access::visits::rows::VisitRow;
use crate::access::watch_list::WatchRow;
use crate::content::Optional;
use crate::{Data, Read, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, WorkItemId};
use utoipa::ToSchema;

endpoints! {
    /// Creates the link for one person. Whoever has it can answer as that person, so it needs the permission `approve`, and is in the audit
    /// trail. People get only their own. A program also needs `people`, and a vote by its link counts for no policy.
    CreateWorkItemLink {
        route: POST "/api/v1/work-items/{id}/link",
        path: { id: WorkItemId },
        body: Optional<NewWorkItemLink>,
        response: Data<WorkItemLinkPath>,
        errors: { 404: "No such open work item" },
        // `approve` is needed at the building of the work item.
        access: LoggedIn,
    }

    /// The work item of a link, or what became of it. Changes nothing. No login: the token in the path authenticates the request.
    ShowWorkItemLink {
        route: GET "/api/v1/links/{token}",
        path: { token: String },
        response: Read<LinkedWorkItem>,
        errors: { 404: "The link is not valid" },
        access: Public,
    }

    /// Answers the work item of a link as its person. A repeated answer changes nothing.
    AnswerWorkItemLink {
        route: POST "/api/v1/links/{token}",
        path: { token: String },
        body: WorkItemCompletion,
        response: Data<WorkItemAnswered>,
        errors: { 404: "The link is not valid", 409: "Somebody else has answered, or the work item was withdrawn" },
        // Authenticated by the token in the path.
        access: Public,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewWorkItemLink {
    /// Default: the person to whom the work item is assigned, else the caller.
    pub person: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WorkItemLinkPath {
    /// `/a/TOKEN`, the same at all gateways.
    pub path: String,
    /// The path with the address of this gateway.
    pub url: String,
}

/// What the holder of a link sees.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LinkedWorkItem {
    pub person: LinkPerson,
    /// `open`, `answered` or `withdrawn`
    pub state: String,
    /// Null once it is answered or withdrawn.
    pub work_item: Option<WorkItemRow>,
    /// The visit that it is about.
    pub visit: Option<VisitRow>,
    /// The entries of the watch list that it asks about.
    pub watch_list: Vec<WatchRow>,
    /// Of the building of the visit, else of this gateway.
    pub time_zone: String,
    /// The building of the visit is locked down since this time: the visitor cannot come in.
    pub locked_since: Option<Time>,
    /// The building of the visit is locked down and not evacuated. Also at a gateway that does not know since when.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_locked_down: bool,
    /// The building of the visit has a fire release or an evacuation.
    pub is_evacuated: bool,
    /// Who answered what. Also set if the person has voted and others have not yet.
    pub answer: Option<LinkAnswer>,
    /// For somebody without an account who is in a building with an emergency: what they must do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guidance: Option<crate::access::guidance::Guidance>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LinkPerson {
    /// Empty for somebody without an account.
    pub id: String,
    pub name: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LinkAnswer {
    pub by: Actor,
    pub name: Option<String>,
    /// Null for a task.
    pub choice: Option<String>,
    pub at: Time,
}
