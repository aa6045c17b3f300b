//! The list of devices, with their connections and, on request, their states.

use super::states::PropertyState;
use crate::Access::Needs;
use crate::{Page, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{DeviceId, NodeId, SiteId};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Devices in the order of their ids. `totals`: online and offline. With `states=true`, `unreachable` names the gateways that did not
    /// answer within a second.
    ListDevices {
        route: GET "/api/v1/devices",
        query: DeviceQuery,
        response: Page<DeviceRow>,
        access: Needs(Verb::View, Scope::Any),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct DeviceQuery {
    pub site: Option<String>,
    pub profile: Option<String>,
    /// A group of devices, for example `doors`. `mesh` or `site:<name>` selects the Raft group whose state is read; default: `mesh`.
    pub group: Option<String>,
    /// `door`, `bridge`, or what the device can do: lock, switch, sensor, counter, reader, camera, barrier, charger, tracker, alarm or
    /// display.
    pub kind: Option<String>,
    pub online: Option<bool>,
    /// Ids, separated by commas: only these devices.
    pub ids: Option<String>,
    /// Part of the id, title, zone or profile.
    pub search: Option<String>,
    /// Adds the last known states and readings, which the gateways of the devices are asked for.
    #[serde(default)]
    pub states: bool,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceRow {
    /// `site/name`
    pub id: DeviceId,
    pub site: SiteId,
    pub title: String,
    pub profile: String,
    pub zone: Option<String>,
    pub groups: Vec<String>,
    /// For a reader: the door that it controls.
    pub opens: Option<DeviceId>,
    /// The device through which this one is connected.
    pub bridge: Option<DeviceId>,
    pub is_door: bool,
    /// Of a door: the command that opens it for one passage.
    pub open_command: Option<String>,
    /// Of a door: the device that tells whether it is open.
    pub contact: Option<DeviceId>,
    /// The camera that shows the device.
    pub watched_by: Option<DeviceId>,
    /// It is a camera with a still picture.
    pub has_still: bool,
    pub online: bool,
    /// It was last connected to a gateway that does not answer. It is not `online`, but can still work in its building.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_gateway_silent: bool,
    /// The gateway to which it is connected.
    pub node: Option<NodeId>,
    /// When it connected or disconnected.
    pub since: Time,
    pub has_password: bool,
    /// By property, for example `open`. Only with `states=true`; null if its gateway did not answer or has not received any.
    #[serde(default, deserialize_with = "crate::content::keep_null", skip_serializing_if = "Option::is_none")]
    pub states: Option<Option<BTreeMap<String, PropertyState>>>,
    /// The states of `contact`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contact_states: Option<BTreeMap<String, PropertyState>>,
    /// Number of open alarms of the device and of `contact`. Only with `states=true`, and at a gateway of its building.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub open_alarms: Option<usize>,
    /// Of a door: a reader that opens it is not connected. Only with `states=true`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_offline_reader: bool,
}
