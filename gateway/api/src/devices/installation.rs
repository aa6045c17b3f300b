//! What an installer needs before a device exists: the types to choose from, and the authority that a device must trust.

use crate::Access::Needs;
use crate::{Data, Page, PageQuery, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::EmergencyPlan;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::ToSchema;

endpoints! {
    /// The profiles of the mesh and of the library, by name, without those that discovery has created.
    ListDeviceTypes {
        route: GET "/api/v1/device-types",
        query: PageQuery,
        response: Page<DeviceType>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// The certificate of the authority that `spalla init` has created for the TLS listeners of devices.
    ShowDeviceAuthority {
        route: GET "/api/v1/listeners/authority",
        response: Data<DeviceAuthority>,
        access: Needs(Verb::View, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceType {
    pub name: String,
    pub title: String,
    pub is_door: bool,
    /// It reports cards, codes or passes.
    pub is_reader: bool,
    /// The titles of its events, by name. A title can be empty.
    #[serde(default)]
    pub events: BTreeMap<String, String>,
    /// The units of its readings, by property.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub units: BTreeMap<String, String>,
    /// The commands that an emergency plan can send to it.
    #[serde(default)]
    pub outputs: Vec<String>,
    /// Cutting its power does not open it, so `wired` is no way out.
    pub stays_locked_without_power: bool,
    pub parameters: Vec<DeviceTypeParameter>,
    /// `osdp`, `modbus`, `onvif` or `sia`. Absent for MQTT.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protocol: Option<String>,
    /// For a door of another access control system: the titles of the connections that it can belong to, by name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub connections: Option<BTreeMap<String, String>>,
    /// For a device that cannot connect by itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bridge: Option<DeviceTypeBridge>,
}

/// The service through which devices of a type are reached.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceTypeBridge {
    pub profile: String,
    /// The parameters that a device takes from its bridge.
    pub parameters: Vec<String>,
    /// The declared bridges that can connect such a device, in the buildings that the caller sees.
    pub devices: Vec<DeviceId>,
}

impl DeviceType {
    pub fn reports_fire(&self) -> bool {
        self.events.contains_key(EmergencyPlan::FIRE_EVENT)
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceTypeParameter {
    pub name: String,
    pub title: String,
    /// May contain `{site}`, `{name}` and `{device}`. Null: each device must state a value.
    pub default: Option<String>,
    /// Not empty: the only values that it can have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceAuthority {
    /// Null if this gateway has no such listener, or not that file next to its certificate.
    pub pem: Option<String>,
}
