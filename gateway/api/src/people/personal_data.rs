//! What the mesh holds about a person, and its erasure (articles 15 and 17 of the GDPR).

use crate::Access::Needs;
use crate::resources::apply::DeclaredPerson;
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::id::{DeviceId, InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Everything that this gateway holds about a person: the declaration, the login, passes, visits, work items, flow instances with their
    /// traces, and the audit trail. Needs the permissions `people` and `export`.
    ///
    /// `person` can also be a name or an address that only one person or visitor has. Not included: workbooks, backups, and groups of other sites without
    /// a replica on this gateway.
    ExportPersonalData {
        route: GET "/api/v1/people/{person}/data",
        path: { person: String },
        query: Identifiers,
        response: Data<PersonalData>,
        errors: { 409: "Several people match; the message has their ids" },
        // Also needs `export`.
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// What an erasure would do: whom `person` stands for, which texts it replaces, and what stands in its way. If `person` is not an id, it
    /// lists the people and visitors with this name, address or number. Changes and records nothing.
    PreviewErasure {
        route: GET "/api/v1/people/{person}/erasure",
        path: { person: String },
        query: Identifiers,
        response: Data<ErasurePreview>,
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Erases one person: their declaration, login, passes and visits, and their name in the files of all gateways and at the control plane.
    /// A pseudonym takes its place. It cannot be undone.
    ///
    /// `person` is the exact id of a person or a visitor, or an e-mail address that only one visitor has. Rejected while the preview has an
    /// obstacle.
    ErasePerson {
        route: POST "/api/v1/people/{person}/erase",
        path: { person: String },
        body: Identifiers,
        response: Data<ErasedPerson>,
        errors: { 409: "The preview has an obstacle; nothing was erased" },
        access: Needs(Verb::People, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Identifiers {
    /// Other names, addresses and numbers of the person, separated by semicolons: `Vera Vogel; +49 170 1234567`.
    #[serde(default)]
    pub also: String,
}

/// Passes, visits, work items and the history are given as they are stored, with all their fields. These may change between versions.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonalData {
    pub person: Option<DeclaredPerson>,
    /// As `data:image/jpeg;base64,…`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub photo: Option<String>,
    pub badges: Vec<crate::access::badges::BadgeRow>,
    pub login: Option<PersonalLogin>,
    pub last_seen: Option<PersonalLastPassage>,
    pub passes: Vec<Value>,
    pub visits: Vec<PersonalVisit>,
    pub work_items: Vec<Value>,
    /// Running instances whose data names the person.
    pub running: Vec<PersonalInstance>,
    pub history: PersonalHistory,
    /// False if the history has more records than one response takes, or if there are `sites_elsewhere`.
    pub complete: bool,
    /// Buildings that were not searched.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sites_elsewhere: Vec<crate::people::sessions::SiteElsewhere>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonalLogin {
    pub has_password: bool,
    /// Their names.
    pub passkeys: Vec<String>,
    /// The id of the person at the identity provider.
    pub identity_provider: Option<String>,
    /// The names of the browsers that get push messages.
    pub push_devices: Vec<String>,
    /// For messages. Null if the person has not chosen them.
    pub channels: Option<Vec<String>>,
    pub language: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonalLastPassage {
    pub inside: bool,
    pub site: SiteId,
    pub zone: Option<String>,
    pub device: DeviceId,
    /// Milliseconds since 1970.
    #[schema(value_type = i64)]
    pub at: Timestamp,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonalVisit {
    pub id: InstanceId,
    pub visit: Value,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonalInstance {
    pub id: String,
    pub flow: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct PersonalHistory {
    pub instances: Vec<Value>,
    pub traces: Vec<PersonalTraceLine>,
    pub audit: Vec<Value>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonalTraceLine {
    pub group: String,
    pub instance: InstanceId,
    pub line: Value,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ErasedPerson {
    pub pseudonym: String,
    pub index: u64,
    /// What was erased.
    pub erased: ErasurePreview,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ErasurePreview {
    /// Who is erased. Null: `person` is not an id.
    pub subject: Option<ErasureSubject>,
    /// If `person` is not an id: whom it may mean, at most 20.
    pub matches: Vec<ErasureSubject>,
    /// Ids, names, addresses and numbers that are replaced in all records.
    pub replaced: Vec<String>,
    /// Texts that stay in the records of others.
    pub shared: Vec<SharedText>,
    /// What mentions the person and is not changed, such as `device hq/office-7` or `watch-list`.
    pub remaining: Vec<String>,
    /// Nothing is erased while there is one.
    pub obstacles: Vec<ErasureObstacle>,
    /// Buildings that were not searched for obstacles, such as running flows. The erasure applies there too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sites_elsewhere: Vec<crate::people::sessions::SiteElsewhere>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ErasureSubject {
    pub id: String,
    /// `person`, `visitor`, `former` (was deleted) or `unknown` (only records can name them).
    pub kind: String,
    pub names: Vec<String>,
    /// Addresses and numbers.
    pub details: Vec<String>,
    /// A person who was not deactivated. After an erasure, an old list would give them their access again.
    pub is_active: bool,
    /// Number of visits.
    pub visits: usize,
    /// Start of the latest visit, milliseconds since 1970.
    #[schema(value_type = Option<i64>)]
    pub last_visit_at: Option<Timestamp>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SharedText {
    pub text: String,
    /// Up to five people or things that have it too. Empty: it is a single word, which anybody can have.
    pub with: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ErasureObstacle {
    /// `not-an-id`, `needs-name`, `of-others`, `yourself`, `in-use`, `needs-approval`, `running`, `inside` or `waiting-change`.
    pub kind: String,
    /// What it is about, such as flow instances.
    pub names: Vec<String>,
    pub message: String,
}
