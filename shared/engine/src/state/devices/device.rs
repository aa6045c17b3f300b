//! Declared devices and their connections.

use serde::{Deserialize, Serialize};
use spalla_shared::id::NodeId;
use spalla_shared::resource::Device;
use spalla_shared::time::Timestamp;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DeviceState {
    pub device: Device,
    pub attached: Option<Attachment>,
    pub changed_at: Timestamp,
    /// Set while a device that was connected before is not, and until its return is reported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage: Option<Outage>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outage {
    pub since: Timestamp,
    /// The gateway that the device was connected to last.
    #[serde(default)]
    pub last_node: NodeId,
    /// Whether the device was reported as lost.
    pub is_reported: bool,
}

/// The current connection of a device.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Attachment {
    pub node: NodeId,
    /// Number of the connection, not of the MQTT session: higher for each new one to this gateway.
    pub session: u64,
    pub since: Timestamp,
}
