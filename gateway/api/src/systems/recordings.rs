//! Recordings of what a device or another system sends, which replay as tests.

use crate::Access::Needs;
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::ToSchema;

pub const SECONDS_MAX: u64 = 600;

endpoints! {
    /// Records what a device or a connection sends to this gateway, and responds when the time has passed. Changes nothing.
    MakeRecording {
        route: POST "/api/v1/recordings",
        body: RecordingOrder,
        response: Data<Recording>,
        errors: { 404: "No such device or connection", 409: "Nothing has arrived at this gateway" },
        access: Needs(Verb::Connections, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RecordingOrder {
    /// The id of a device, or the name of a connection.
    pub source: String,
    /// From 1 to 600.
    pub seconds: u64,
}

/// Secrets, credentials and personal data are replaced by stand-ins.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Recording {
    /// The name of the profile or the connector.
    pub definition: String,
    /// Null for a connection.
    pub device: Option<String>,
    pub parameters: BTreeMap<String, String>,
    pub samples: Vec<RecordedSample>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RecordedSample {
    /// The topic, the kind of message, or the step of the connector.
    pub about: String,
    pub content: Value,
    /// What Spalla finds in it.
    pub read: Value,
}
