//! Live device messages of all gateways.

use crate::Access::Needs;
use crate::content::Raw;
use crate::{Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::IntoParams;

endpoints! {
    /// Live messages of devices. Events: `message` with the `node` that received it; `dropped` with a `count` if the client reads too
    /// slowly; `unreachable` and `reachable` when a gateway stops answering and answers again.
    WatchDevices {
        route: GET "/api/v1/devices/watch",
        query: DeviceWatchQuery,
        response: Raw,
        media_types: ["text/event-stream"],
        access: Needs(Verb::Devices, Scope::Any),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct DeviceWatchQuery {
    /// Only messages of this device, or of the bridge that connects it.
    pub device: Option<String>,
}
