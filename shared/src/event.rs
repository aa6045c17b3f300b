//! Events in the format of CloudEvents 1.0.

mod own;

pub use own::OwnEvent;

use crate::id::{DeviceId, SiteId};
use crate::time::Timestamp;
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Maximum size of an event's `data`, in [`Value::size`] bytes. An event is a message, not a file.
pub const DATA_SIZE_MAX: usize = 64 * 1024;

/// Beginning of the type of an event of a device, followed by its name in the profile.
pub const DEVICE_EVENTS: &str = "spalla.device.";
/// Types of events that only devices, flows and gateways send: doors and alarms react to them.
const RESERVED_TYPES: [&str; 2] = ["spalla.", "io.serverlessworkflow."];
/// Beginning of the type of a reading, followed by the property.
pub const TELEMETRY: &str = "spalla.telemetry.";
/// Beginning of the type of a change of a reading, followed by the property.
pub const CHANGED: &str = "spalla.changed.";

/// A CloudEvent. (`source`, `id`) is unique and is the deduplication key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, crate::SendSync)]
pub struct Event {
    pub id: Arc<str>,
    /// URI reference. Devices: `/sites/<site>/devices/<name>`. Webhooks: `webhook:<name>`. Feeds: `connection:<name>`.
    /// Flows: `/flows/<namespace>/<name>/<instance>` unless the flow sets one.
    pub source: Arc<str>,
    /// Reverse-DNS name. Events of devices: `spalla.device.<event name>`; readings: `spalla.telemetry.<property>`.
    #[serde(rename = "type")]
    pub kind: Arc<str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Arc<str>>,
    pub time: Timestamp,
    #[serde(default)]
    pub data: Value,
    /// Extension attributes. Names have lower-case letters and digits only.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub extensions: std::collections::BTreeMap<Arc<str>, Value>,
}

impl Event {
    /// Beginning of the source of an event that another system reported by HTTP; the name of the webhook follows.
    pub const WEBHOOK_SOURCE: &str = "webhook:";
    /// Beginning of the source of an event that the feed of a connection reported; the name of the connection follows.
    pub const CONNECTION_SOURCE: &str = "connection:";
    /// The extension that is true in an event that the profile of its device declares as an alarm.
    pub const ALARM: &str = "alarm";

    pub fn is(&self, kind: OwnEvent) -> bool {
        *self.kind == *kind.as_str()
    }

    /// `None` unless Spalla raises events of this type.
    pub fn own_kind(&self) -> Option<OwnEvent> {
        OwnEvent::parse(&self.kind)
    }

    /// `{id, source, type, subject, time (RFC 3339), data, specversion, …extensions}`: the event as expressions read it.
    pub fn to_value(&self) -> Value {
        let mut fields = vec![
            ("specversion", Value::from("1.0")),
            ("id", Value::String(self.id.clone())),
            ("source", Value::String(self.source.clone())),
            ("type", Value::String(self.kind.clone())),
            ("time", Value::from(self.time.to_rfc3339())),
            ("data", self.data.clone()),
        ];
        if let Some(subject) = &self.subject {
            fields.push(("subject", Value::String(subject.clone())));
        }
        fields.extend(self.extensions.iter().map(|(name, value)| (&**name, value.clone())));
        Value::object(fields)
    }

    pub fn is_from_webhook(&self) -> bool {
        self.source.starts_with(Self::WEBHOOK_SOURCE)
    }

    /// The device that sent the event; `None` if something else did.
    pub fn source_device(&self) -> Option<DeviceId> {
        let (site, name) = self.source.strip_prefix("/sites/")?.split_once("/devices/")?;
        Some(DeviceId::of(&SiteId::new(site), name))
    }
}

/// Whether only devices, flows and gateways send events of this type.
pub fn is_reserved(kind: &str) -> bool {
    RESERVED_TYPES.iter().any(|reserved| kind.starts_with(reserved))
}
