//! What a device has measured and done recently.

use crate::Access::{Needs, NeedsEither};
use crate::{Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::NodeId;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The numbers that a device has reported, for up to a day. Its gateway keeps them in memory, so they begin again after a restart.
    ShowDeviceCurves {
        route: GET "/api/v1/devices/{site}/{name}/curves",
        path: { site: String, name: String },
        response: Read<DeviceCurves>,
        errors: { 404: "No such device" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// The events, commands and outages among the newest audit records of a device at this gateway, newest first. Without who passed.
    ListDeviceEvents {
        route: GET "/api/v1/devices/{site}/{name}/events",
        path: { site: String, name: String },
        response: Read<Vec<DeviceEvent>>,
        errors: { 404: "No such device" },
        access: NeedsEither(Verb::Devices, Verb::Open, Scope::Site),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceCurves {
    pub curves: Vec<ReadingCurve>,
    /// Null if the gateway of the device did not answer.
    pub reported_by: Option<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReadingCurve {
    pub property: String,
    pub unit: Option<String>,
    /// At equal distances, oldest first.
    pub points: Vec<CurvePoint>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct CurvePoint {
    pub at: Time,
    /// The mean until the next point. Null: the device reported nothing.
    pub value: Option<f64>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DeviceEvent {
    pub at: Time,
    /// `event`, `command`, `test`, `lost` or `restored`.
    pub kind: String,
    /// Of the event or the command.
    pub name: Option<String>,
    /// Of a command: `ended` without an error, `failed`, `refused`, `expired`, `unknown` or `withdrawn`. A test has `waiting`, and instead of
    /// `ended` how far it got: `delivered`, `accepted` or `done`, or `unconfirmed` if a sensor has not confirmed it.
    pub result: Option<String>,
    pub problem: Option<String>,
    /// Of a test: the `index` in the response to its request.
    pub index: Option<u64>,
}
