//! The way of commands to the drivers, and of acknowledgements back. When and how often a command is sent is decided by its executor in
//! `effects`.

pub mod acks;

use super::directory::claimant;
use spalla_consensus::SharedState;
use spalla_drivers::{Driver, Link};
use spalla_shared::id::DeviceId;
use std::sync::Arc;

/// The links of all drivers.
pub struct Links {
    pub(super) registered: Arc<[Arc<dyn Driver>]>,
    /// For the devices that no registered driver claims.
    pub(super) default: Box<dyn Link>,
}

impl Links {
    /// The link of the driver that the device belongs to according to `state`.
    pub fn of(&self, device: &DeviceId, state: &SharedState) -> &dyn Link {
        if self.registered.is_empty() {
            return &*self.default;
        }
        let state = state.read();
        match state.device(device).and_then(|declared| claimant(&self.registered, &state, declared)) {
            Some(driver) => driver,
            None => &*self.default,
        }
    }
}
