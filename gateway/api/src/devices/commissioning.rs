//! Commissioning of a device: what an installer checks before people use it, and the result of the test on site.

use crate::Access::Needs;
use crate::{Data, Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::device::Cover;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Egress;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The checks of a device, each with `name`, `ok` and `text`. If `ok` is false, the text says what to do.
    CheckDevice {
        route: GET "/api/v1/devices/{site}/{name}/check",
        path: { site: String, name: String },
        response: Read<DeviceChecks>,
        access: Needs(Verb::View, Scope::Site),
    }

    /// Records how people leave through a door, after it was tested on site. The audit trail names who did it.
    RecordDoorTest {
        route: POST "/api/v1/devices/{site}/{name}/check",
        path: { site: String, name: String },
        body: DoorTestResult,
        response: Data<RecordedDoorTest>,
        access: Needs(Verb::Devices, Scope::Site),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceChecks {
    pub id: DeviceId,
    pub checks: Vec<DeviceCheck>,
    /// For a door: what opens it, and what covers it in a lockdown and in a fire. These can warn, but never fail.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub covers: Vec<DeviceCheck>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceCheck {
    /// `connection`, `egress`, `contact` or `clock`; in `covers`, `reader`, `opening`, `lockdown` or `fire`.
    pub name: String,
    pub ok: bool,
    /// The device can be used, so `ok` is true, but `text` names something that the installer should settle.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_warning: bool,
    /// What was found, or what to do.
    pub text: String,
    /// For `lockdown` and `fire`: what makes the door obey, `gateway`, `device`, `wiring` or `none`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub cover: Option<Cover>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DoorTestResult {
    /// How people leave through the door while no gateway works: `mechanical`, `wired` or `none`.
    #[schema(value_type = String)]
    pub egress: Egress,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RecordedDoorTest {
    pub id: DeviceId,
    #[schema(value_type = String)]
    pub egress: Egress,
    pub index: u64,
}
