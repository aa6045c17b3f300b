//! Connections to other systems: their state, a test of each gateway, and their feeds.

use crate::Access::Needs;
use crate::{Data, Page, PageQuery, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::connector::{Idempotency, RecordKind};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// All connections with their feeds and problems.
    ListConnections {
        route: GET "/api/v1/connections",
        query: PageQuery,
        response: Page<ConnectionRow>,
        access: Needs(Verb::Connections, Scope::Mesh),
    }

    /// One connection, with the operations that flows can call and their arguments.
    ShowConnection {
        route: GET "/api/v1/connections/{name}",
        path: { name: String },
        response: Read<ConnectionDetails>,
        access: Needs(Verb::Connections, Scope::Mesh),
    }

    /// What flows can call through each connection. It has no address, parameter or state of a system.
    ListOperations {
        route: GET "/api/v1/operations",
        query: PageQuery,
        response: Page<CallableConnection>,
        access: Needs(Verb::Flows, Scope::Mesh),
    }

    /// Asks each gateway whether it could use the connection: its secrets exist, and the system answers.
    CheckConnection {
        route: POST "/api/v1/connections/{name}/check",
        path: { name: String },
        response: Read<Vec<ConnectionCheck>>,
        access: Needs(Verb::Connections, Scope::Mesh),
    }

    /// Reads a feed now.
    RunFeed {
        route: POST "/api/v1/connections/{name}/feeds/{feed}/run",
        path: { name: String, feed: String },
        query: FeedRunQuery,
        response: Data<FeedReceipt>,
        access: Needs(Verb::Connections, Scope::Mesh),
    }

    /// Confirms that the records which a feed no longer finds were really deleted, and what it takes from many people. They lose that access.
    ConfirmFeedDeletions {
        route: POST "/api/v1/connections/{name}/feeds/{feed}/confirm",
        path: { name: String, feed: String },
        response: Data<FeedReceipt>,
        errors: { 404: "Nothing waits for a confirmation" },
        access: Needs(Verb::People, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ConnectionRow {
    pub name: String,
    pub title: String,
    pub connector: String,
    /// Of the connector; null if that does not exist.
    pub version: Option<u32>,
    /// The title of the connector.
    pub product: Option<String>,
    /// The key of the contact data at which it sends messages to people, such as `phone`.
    pub reaches: Option<String>,
    /// Sites; empty: all.
    pub reachable_from: Vec<String>,
    pub open_calls: usize,
    pub last_response_at: Option<Time>,
    pub problem: Option<ConnectionProblem>,
    /// Buildings of an access control system whose unconfirmed changes are missing from `problem`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sites_elsewhere: Vec<crate::people::sessions::SiteElsewhere>,
    pub feeds: Vec<FeedStatus>,
    pub alarms: Vec<ConnectionAlarmRow>,
    /// The day on which its secret stops working.
    pub secret_expires: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ConnectionAlarmRow {
    /// `connection.login-refused`, `connection.secret-expiring` or `feed.stopped`.
    pub kind: String,
    pub text: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ConnectionProblem {
    pub at: Time,
    pub problem: String,
}

/// `title`, `every`, `into` and `emit` are as in the connector; null if it does not have the feed.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FeedStatus {
    pub name: String,
    pub title: Option<String>,
    pub every: Option<String>,
    #[schema(value_type = Option<String>)]
    pub into: Option<RecordKind>,
    pub emit: Option<String>,
    pub records: usize,
    /// Also if a run is requested.
    pub is_running: bool,
    pub completed_at: Option<Time>,
    /// When it last read everything.
    pub full_at: Option<Time>,
    pub problem: Option<FeedProblem>,
    /// The missing records are deleted, and `losses` are applied, only after a confirmation.
    pub needs_confirmation: bool,
    pub missing_count: usize,
    /// Up to 50 of the records that it no longer finds.
    pub missing: Vec<String>,
    pub losses: Vec<FeedLoss>,
    /// Records that cannot be read, counted up to 1,000.
    pub skipped_count: usize,
    /// Up to 50 of them.
    pub skipped: Vec<SkippedRow>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SkippedRow {
    /// Its key or id in the other system, if it has one.
    pub record: Option<String>,
    pub problem: String,
}

/// What a feed would take from many people.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FeedLoss {
    /// `access` (they are deactivated), `role`, `cards` or `department`.
    pub kind: String,
    /// Of the role or the department.
    pub name: Option<String>,
    pub count: usize,
    /// The names of up to 50 of the people.
    pub people: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FeedProblem {
    pub since: Time,
    pub problem: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ConnectionDetails {
    #[serde(flatten)]
    pub connection: ConnectionRow,
    pub operations: Vec<ConnectionOperation>,
    pub parameters: BTreeMap<String, String>,
    /// Their names.
    pub secrets: Vec<String>,
    /// The fingerprint of its pinned certificate.
    pub certificate_sha256: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CallableConnection {
    pub name: String,
    pub title: String,
    pub connector: String,
    /// The title of its connector.
    pub product: String,
    pub operations: Vec<ConnectionOperation>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ConnectionOperation {
    /// The name by which flows call it.
    pub function: String,
    pub title: String,
    /// The schema of its arguments.
    pub with: Value,
    /// The types of its errors.
    pub errors: BTreeSet<String>,
    pub reads_only: bool,
    pub opens: bool,
    /// As in the connector: `safe`, `none`, `{key}` or `{lookup}`.
    #[schema(value_type = Value)]
    pub idempotency: Idempotency,
    pub example: Option<OperationExample>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OperationExample {
    pub with: Value,
    pub output: Value,
}

/// Whether one gateway can use a connection.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ConnectionCheck {
    pub node: NodeId,
    pub site: SiteId,
    pub ok: bool,
    pub problem: Option<String>,
    /// What the system presents, if the connection does not trust it.
    #[serde(default)]
    pub certificate: Option<UntrustedCertificate>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct UntrustedCertificate {
    /// The value for `certificate_sha256` of the connection, after a person has compared it with the system.
    pub sha256: String,
    pub subject: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct FeedRunQuery {
    /// Read everything, not only what has changed.
    #[serde(default)]
    pub full: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FeedReceipt {
    pub index: u64,
}
