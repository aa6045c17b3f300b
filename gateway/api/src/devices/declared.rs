//! One device: its declaration and its login. An existing password is never returned.

use super::drivers::DeviceDriver;
use super::states::DeviceView;
use crate::Access::{Handler, Needs};
use crate::{Data, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::card_format::CardFormat;
use spalla_shared::id::{DeviceId, NodeId};
use spalla_shared::resource::{Direction, Egress};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::ToSchema;

endpoints! {
    /// Adds a device. For an existing one, updates it and sets a new password.
    AddDevice {
        route: POST "/api/v1/devices",
        body: NewDevice,
        response: Data<AddedDevice>,
        access: Handler,
    }

    /// One device: declaration, login, topics, connection and telemetry. `reported_by` is the gateway that the telemetry comes from; null
    /// if the gateway to which the device is connected did not answer and the telemetry may be outdated.
    ShowDevice {
        route: GET "/api/v1/devices/{site}/{name}",
        path: { site: String, name: String },
        response: Read<DeviceDetails>,
        access: Needs(Verb::View, Scope::Site),
    }

    /// `rotate` generates a new password, which is returned only once. `revoke` removes the password. Both end existing sessions within a
    /// second.
    ChangeDeviceLogin {
        route: POST "/api/v1/devices/{site}/{name}/{action}",
        path: {
            site: String,
            name: String,
            /// `rotate` or `revoke`.
            action: String,
        },
        response: Data<ChangedDeviceLogin>,
        access: Needs(Verb::Devices, Scope::Site),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDevice {
    /// `site/name`.
    pub id: String,
    /// Required for a new device. An existing device keeps every field that is absent from the request.
    pub profile: Option<String>,
    pub title: Option<String>,
    pub groups: Option<Vec<String>>,
    pub zone: Option<String>,
    /// For a reader: the id of the door that it controls.
    pub opens: Option<String>,
    /// Default: a generated password, which is returned only once.
    pub password: Option<String>,
    /// Parameters that the convention of the profile requires, e.g. a topic prefix.
    pub parameters: Option<BTreeMap<String, String>>,
    /// The device through which this one is connected. A device behind a bridge has no login of its own. Default for a new
    /// device whose type needs a bridge, unless `password` is given: the one of its building, which is added if there is none.
    pub bridge: Option<String>,
    /// For a door of another access control system: its connection. The parameter `door` is its id there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connection: Option<String>,
    /// For a door: how people leave while no gateway works, tested on site: `mechanical`, `wired` or `none`.
    #[schema(value_type = Option<String>)]
    pub egress: Option<Egress>,
    /// For a reader or a door that does not report it: whether people come `in` or go `out` there.
    #[schema(value_type = Option<String>)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub direction: Option<Direction>,
    /// For a reader: as the key `card_format` of a device.
    #[schema(value_type = Option<Object>)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub card_format: Option<CardFormat>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AddedDevice {
    pub id: DeviceId,
    /// That of the bridge, if it was added with the device. Null for a device behind another bridge, or with a driver.
    pub username: Option<String>,
    /// Returned only once.
    pub password: Option<String>,
    pub bridge: Option<DeviceId>,
    pub index: u64,
    /// Topic filters, for the configuration of the device.
    pub publishes: Vec<String>,
    pub subscribes: Vec<String>,
    /// What remains to be done.
    pub findings: Vec<String>,
}

/// How a device or a service client logs in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum MqttLogin {
    Password,
    Revoked,
    /// The device is connected through another one.
    Bridge,
    None,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceDetails {
    pub id: DeviceId,
    pub profile: String,
    pub title: String,
    pub zone: Option<String>,
    pub groups: Vec<String>,
    /// For a reader: the door that it controls.
    pub opens: Option<DeviceId>,
    /// The device through which this one is connected.
    pub bridge: Option<DeviceId>,
    /// The access control system that decides about this door.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub connection: Option<String>,
    pub parameters: BTreeMap<String, String>,
    pub login: MqttLogin,
    /// For a device that does not speak MQTT.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<DeviceDriver>,
    pub online: bool,
    /// It was last connected to a gateway that does not answer. It is not `online`, but can still work in its building.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_gateway_silent: bool,
    pub attached: Option<DeviceSession>,
    /// Topic filters, for the configuration of the device.
    pub publishes: Vec<String>,
    pub subscribes: Vec<String>,
    /// By a code or topic that the device reports: one of `treatments`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub treat_as: BTreeMap<String, String>,
    /// Events of its profile, `exit` and `nothing`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub treatments: Vec<String>,
    pub telemetry: Option<DeviceView>,
    pub reported_by: Option<NodeId>,
}

/// The connection of a device to a gateway.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceSession {
    pub node: NodeId,
    pub session: u64,
    pub since: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedDeviceLogin {
    pub id: DeviceId,
    pub login: MqttLogin,
    pub index: u64,
    /// Only after `rotate`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// Only after `rotate`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password: Option<String>,
}
