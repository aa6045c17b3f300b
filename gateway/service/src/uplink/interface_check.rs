//! Compares messages with the published description of the interface, `gateway/docs/cloud.asyncapi.json`. The tests of gateways and of the control
//! plane use it, so that neither side changes the interface alone.

use crate::uplink::wire::{WireError, decode};
use serde_json::Value;
use spalla_broker::message::Message;
use spalla_shared::schema;
use spalla_shared::topic::CloudTopic;

const DOCUMENT: &str = include_str!("../../../docs/cloud.asyncapi.json");

/// What in the body of a message differs from the description.
pub fn violations(message: &Message) -> Result<Vec<String>, WireError> {
    let Some((_, _, topic)) = CloudTopic::parse_any(&message.topic) else { return Ok(vec![format!("unknown topic {}", message.topic)]) };
    let name = match topic {
        CloudTopic::Birth => "birth",
        CloudTopic::NodeState(_) => "gatewayState",
        CloudTopic::Events => "events",
        CloudTopic::Summary(_) => "summary",
        CloudTopic::Sensors(_) => "sensors",
        CloudTopic::Ack => "acknowledgement",
        CloudTopic::Command => "request",
        CloudTopic::CommandResult(_) => "response",
    };
    let document: Value = serde_json::from_str(DOCUMENT).map_err(|error| WireError::Body(error.to_string()))?;
    let (schema, body) = (&document["components"]["messages"][name]["payload"], decode::<Value>(message)?);
    let mut violations: Vec<String> = match schema::validate(&schema.into(), &(&body).into()) {
        Ok(()) => Vec::new(),
        Err(found) => found.iter().map(ToString::to_string).collect(),
    };
    find_undocumented(schema, &body, name, &mut violations);
    Ok(violations)
}

/// Readers ignore unknown fields, so the schema allows them.
fn find_undocumented(schema: &Value, body: &Value, at: &str, violations: &mut Vec<String>) {
    match body {
        Value::Object(fields) if schema["properties"].is_object() => {
            for (name, value) in fields {
                match &schema["properties"][name] {
                    Value::Null => violations.push(format!("{at}.{name} is not described")),
                    known => find_undocumented(known, value, &format!("{at}.{name}"), violations),
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| find_undocumented(&schema["items"], item, at, violations)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::uplink::wire::{Encoding, TopicNamespace};
    use serde_json::json;
    use spalla_shared::cloud_messages::{CloudRequest, CloudResponse, EventAck};
    use spalla_shared::time::Timestamp;

    #[test]
    fn messages_of_the_control_plane_follow_the_description() {
        let namespace = TopicNamespace { organisation: "acme".into(), mesh: "campus".into() };
        let check = |topic: CloudTopic, body: Value| {
            let message = namespace.with_payload(&topic, body.to_string().into(), Encoding::Json, false);
            violations(&message).expect("decodes")
        };
        let ack = EventAck { incarnation: "i".into(), upto_seq: 7, window: Some(1), sensors_until: Some(Timestamp(9)) };
        let text = String::from;
        let request = CloudRequest {
            id: text("1"),
            by: text("olga"),
            method: text("POST"),
            path: text("/apply"),
            content_type: text("application/yaml"),
            body: text("kind: role"),
            nonce: Some(text("n")),
            full_signature: Some(text("f")),
            is_responder: true,
            upload: Some(spalla_shared::cloud_messages::Upload { id: text("u"), offset: 4, is_complete: true }),
        };
        let response = CloudResponse { status: 428, content_type: text("t"), body: text("b"), is_base64: true, nonce: Some(text("n")) };
        assert_eq!(check(CloudTopic::Ack, json!(ack)), [""; 0]);
        assert_eq!(check(CloudTopic::Command, json!(request)), [""; 0]);
        assert_eq!(check(CloudTopic::CommandResult("1".into()), json!(response)), [""; 0]);
        let wrong = json!({ "incarnation": 1, "upto_seq": 7, "new": true });
        assert_eq!(check(CloudTopic::Ack, wrong).len(), 2, "a wrong type, and a field without a description");
    }
}
