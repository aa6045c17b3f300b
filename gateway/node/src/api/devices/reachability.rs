//! Whether devices count as online. The log keeps the connections to a gateway that has died or is cut off.

use crate::api::App;
use spalla_engine::state::DeviceState;
use spalla_shared::id::NodeId;
use std::collections::BTreeSet;

pub struct Reachability {
    silent: BTreeSet<NodeId>,
}

impl Reachability {
    /// A gateway that is cut off knows nothing about the others, and marks its whole answer as stale.
    pub async fn of(app: &App) -> Self {
        app.members.refresh_silent_gateways().await;
        Self { silent: if app.group.freshness().stale { BTreeSet::new() } else { app.members.silent_gateways() } }
    }

    pub fn is_online(&self, device: &DeviceState) -> bool {
        device.attached.is_some() && !self.is_gateway_silent(device)
    }

    pub fn is_gateway_silent(&self, device: &DeviceState) -> bool {
        device.attached.as_ref().is_some_and(|attached| self.silent.contains(&attached.node))
    }
}
