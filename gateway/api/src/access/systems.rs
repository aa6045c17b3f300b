//! The records that Spalla keeps in other access control systems. The key `access` of a connection declares them.

use super::rules::Titled;
use crate::Access::Needs;
use crate::{Data, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The doors of an access control system, and a page of its records with the most serious first.
    ShowAccessSystem {
        route: GET "/api/v1/access-systems/{name}",
        path: { name: String },
        query: SystemRecordQuery,
        response: Read<AccessSystem>,
        errors: { 404: "No such connection, or its connector writes no people" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Starts a comparison of all records. Sent to a gateway with a replica of the building's group.
    CompareAccessSystem {
        route: POST "/api/v1/access-systems/{name}/comparison",
        path: { name: String },
        body: NewComparison,
        response: Data<RequestedComparison>,
        errors: { 404: "No such system at this gateway" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// The record of a person, and those of their passes, in each system.
    ListSystemRecordsOfPerson {
        route: GET "/api/v1/people/{person}/access-systems",
        path: { person: String },
        response: Read<Vec<SystemRecord>>,
        access: Needs(Verb::People, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct SystemRecordQuery {
    /// A part of the name or the id of the holder, or of the id in the system.
    pub search: Option<String>,
    /// Rows of a page, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AccessSystem {
    pub system: Titled,
    /// The building of its doors.
    pub site: Option<Titled>,
    /// Its doors, then the areas that have one of them.
    pub places: Vec<SystemPlace>,
    /// The connection has the key `access`.
    pub is_set_up: bool,
    /// This gateway has a current replica of the building's group. Otherwise the fields below are empty.
    pub is_known: bool,
    /// Why records cannot be written now.
    pub problem: Option<String>,
    pub is_comparing: bool,
    pub comparison: Option<SystemComparison>,
    /// Of all records, by state.
    #[schema(value_type = BTreeMap<String, usize>)]
    pub counts: BTreeMap<SystemRecordState, usize>,
    pub records: Vec<SystemRecord>,
    pub next: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SystemPlace {
    pub place: Titled,
    pub is_area: bool,
    /// The number of the door, if the system takes no other level for it.
    pub suggested_level: Option<String>,
    pub level: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SystemComparison {
    pub at: Time,
    /// Records outside Spalla's range of ids.
    pub foreign: u64,
    /// Records inside the range that Spalla has not written. It never changes them.
    pub surplus: u64,
    /// The first 100.
    pub surplus_ids: Vec<u64>,
    /// Why it has failed. The numbers are then those of an earlier one.
    pub problem: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SystemRecord {
    pub system: Titled,
    /// A person or a credential, with the name of its holder. Null if that is no longer known.
    pub holder: Option<Titled>,
    pub is_pass: bool,
    /// In the system.
    pub id: Option<u64>,
    pub state: SystemRecordState,
    /// refused, card-refused, unreachable, no-level, too-short, no-number, unfit-card, changed, missing, watched or never-stored.
    pub reason: Option<String>,
    /// The problem; the title of the door that has no level; or what has changed: `levels`, `validity`, `cards` or `present`.
    pub detail: Option<String>,
    /// When it was confirmed, as present or as removed.
    pub confirmed_at: Option<Time>,
    /// The validity that the system has confirmed.
    pub from: Option<Time>,
    pub until: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum SystemRecordState {
    /// The system may still have access that has ended.
    Removing,
    Failed,
    Drifted,
    Pending,
    Confirmed,
    Removed,
    /// This gateway has no current replica of the building's group.
    Unknown,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewComparison {
    /// Also writes the records again that are `drifted` or `failed` now.
    #[serde(default)]
    pub repair: bool,
    /// The id of a `missing` record. The caller has made sure that it is deleted in the system, not renamed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted: Option<u64>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RequestedComparison {
    pub index: u64,
}
