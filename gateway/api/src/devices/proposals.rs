//! Device proposals: devices that a bridge has discovered and that are not declared yet.

use crate::Access::Needs;
use crate::{Data, Page, PageQuery, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::DeviceId;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::ToSchema;

endpoints! {
    /// Discovered devices of all gateways that are not declared. `unreachable`: gateways that did not answer.
    ListDeviceProposals {
        route: GET "/api/v1/devices/proposals",
        query: PageQuery,
        response: Page<DeviceProposal>,
        access: Needs(Verb::Devices, Scope::Any),
    }

    /// Declares a proposed device. Fields of the request override those of the proposal.
    AdmitDevice {
        route: POST "/api/v1/devices/proposals/{site}/{name}/admit",
        path: { site: String, name: String },
        body: AdmitRequest,
        response: Data<AdmittedDevice>,
        access: Needs(Verb::Devices, Scope::Site),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceProposal {
    pub id: DeviceId,
    /// The device that has discovered it.
    pub bridge: DeviceId,
    /// Whether it gets a login of its own when it is admitted.
    pub own_login: bool,
    pub profile: String,
    pub title: String,
    pub parameters: BTreeMap<String, String>,
    pub last_seen: Time,
    /// What the device has announced, but will not work.
    pub findings: Vec<String>,
    /// Whether its admission needs `fail_mode`.
    pub needs_fail_mode: bool,
    /// Whether its admission needs `pulse_ms`.
    pub needs_pulse: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AdmitRequest {
    /// Device id, `site/name`; default: the proposed one.
    pub id: Option<String>,
    /// Profile; default: the proposed one.
    pub profile: Option<String>,
    pub title: Option<String>,
    pub groups: Option<Vec<String>>,
    pub zone: Option<String>,
    /// For a reader: the id of the door that it controls.
    pub opens: Option<String>,
    /// For a lock or a barrier that announced itself: `safe` (opens on power loss) or `secure` (stays locked).
    pub fail_mode: Option<String>,
    /// For a button or a lock with one action that announced itself: after how many milliseconds the device closes by itself.
    pub pulse_ms: Option<u64>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AdmittedDevice {
    pub id: DeviceId,
    pub profile: String,
    pub bridge: Option<DeviceId>,
    pub parameters: BTreeMap<String, String>,
    /// Null unless the device has its own login.
    pub username: Option<String>,
    /// Returned only once.
    pub password: Option<String>,
    /// What remains to be done.
    pub findings: Vec<String>,
}
