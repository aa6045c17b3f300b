//! What a gateway needs to run a driver.

use crate::commands::Link;
use crate::reports::Gateway;
use async_trait::async_trait;
use spalla_shared::device::Profile;
use spalla_shared::resource::Device;
use std::sync::Arc;

#[async_trait]
pub trait Driver: Link {
    /// Whether the device is one of this driver's. It then gets its commands through this driver, and no other driver can report for it.
    ///
    /// Must depend on the arguments only, so that all gateways agree. Called for every report and command.
    fn claims(&self, device: &Device, profile: &Profile) -> bool;

    /// Connects the devices and reports what they send. Runs until dropped: the gateway stops if it ends or panics.
    async fn run(self: Arc<Self>, gateway: Arc<dyn Gateway>);
}
