//! Changes of single fields of a person, and the sources of the fields.

use crate::Access::Needs;
use crate::{Data, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::WorkItemId;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::ToSchema;

endpoints! {
    /// The version of a person, which source has set each field, and who has deactivated them.
    ShowPersonSources {
        route: GET "/api/v1/people/{person}/sources",
        path: { person: String },
        response: Read<PersonSources>,
        errors: { 404: "No such person" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Changes the stated fields of a person, whichever source has set them. What ends access takes effect at once; the rest can wait for an
    /// approval.
    ChangePerson {
        route: POST "/api/v1/people/{person}/change",
        path: { person: String },
        body: PersonChange,
        response: Data<ChangedPerson>,
        errors: { 404: "No such person", 409: "The person has another version" },
        access: Needs(Verb::People, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PersonChange {
    /// The version that the person must still have, unless the change only takes something away. Required with `active: true`.
    pub version: Option<u64>,
    /// `false` ends all access. `true` ends the deactivations by all sources.
    pub active: Option<bool>,
    /// An empty text removes it.
    pub name: Option<String>,
    /// By channel, such as `email` or `phone`. An empty text removes it.
    pub contact: BTreeMap<String, String>,
    /// An empty text removes it.
    pub department: Option<String>,
    pub add_roles: Vec<String>,
    pub remove_roles: Vec<String>,
    /// For whoever approves the change.
    pub reason: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedPerson {
    pub version: u64,
    pub active: bool,
    /// Not empty: what gives access waits for the votes on these work items.
    #[schema(value_type = Vec<String>)]
    pub pending: Vec<WorkItemId>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonSources {
    /// Grows with each change of the person, and with each deactivation.
    pub version: u64,
    /// Empty while the person is active.
    pub deactivations: Vec<Deactivation>,
    /// A role or a card can occur once for each of its sources.
    pub fields: Vec<SourcedField>,
    /// Null while the person is active, or if the organisation keeps its leavers.
    pub deletion: Option<PlannedDeletion>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PlannedDeletion {
    /// The end of the retention period. Null if an earlier release has recorded the deactivation: the person is then kept.
    pub at: Option<Time>,
    /// What keeps the person beyond that: `provider` (SCIM has them as active), `denial` (one names them), `unconfirmed` (by a building),
    /// `waiting-change`, or `in-use` (as for a deletion by hand).
    pub obstacle: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Deactivation {
    pub source: FieldSource,
    /// Null if an earlier release has recorded it.
    pub at: Option<Time>,
    /// The name of the person or the token. Null for a feed.
    pub by: Option<String>,
    /// The feed has not reported a deactivation; it no longer lists the person.
    pub is_missing: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SourcedField {
    /// `name`, `contact`, `department`, `role`, `card`, `access-group`, `certificate`, `attribute` or `last-day`.
    pub field: String,
    /// The channel, role, number, group, certificate or attribute.
    pub key: Option<String>,
    /// The value, or the title of the group.
    pub value: String,
    pub source: FieldSource,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FieldSource {
    /// `manual`, `declaration`, `control-plane`, `feed`, `scim`, `single-sign-on`, `flow`, `last-day`, or `unknown` for an earlier release.
    pub kind: String,
    /// For a feed: the title of its connection.
    pub connection: Option<String>,
}
