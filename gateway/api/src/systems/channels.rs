//! Connections that reach people, for example with text messages.

use crate::Access::Needs;
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Sends a fixed text through a connection.
    SendTestMessage {
        route: POST "/api/v1/connections/{name}/test-message",
        path: { name: String },
        body: TestMessage,
        response: Data<TestMessageResult>,
        errors: { 404: "No such connection, or its connector does not reach people" },
        access: Needs(Verb::Connections, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestMessage {
    /// For example a phone number.
    pub to: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TestMessageResult {
    /// Null: the service has accepted the message. Otherwise bad-number, unknown-recipient, service-refused, service-unavailable or
    /// service-silent.
    pub reason: Option<String>,
    /// What the service has responded.
    pub problem: Option<String>,
}
