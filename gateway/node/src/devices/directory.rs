//! Finds declared devices, and the driver that each belongs to.

use crate::ingress::Ingress;
use spalla_drivers::{DeclaredDevice, Driver};
use spalla_engine::State;
use spalla_engine::core::local_time;
use spalla_shared::device::Profile;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Device;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::DeviceClock;
use std::sync::Arc;

/// The name of a registered driver. `None`: the default driver, which has all devices that no other one claims.
pub(super) type Owner = Option<&'static str>;

pub(super) struct Directory {
    pub ingress: Arc<Ingress>,
    /// The registered drivers.
    pub drivers: Arc<[Arc<dyn Driver>]>,
}

/// What the handling of a report needs of a declared device.
pub(super) struct KnownDevice<'a> {
    pub id: &'a DeviceId,
    pub profile: Option<Arc<Profile>>,
    /// It is a reader that opens another device.
    pub opens_door: bool,
    pub owner: Owner,
}

impl Directory {
    pub fn find<'a>(&self, id: &'a DeviceId) -> Option<KnownDevice<'a>> {
        self.ingress.groups().find_map(|group| {
            let state = group.state().read();
            let device = state.device(id)?;
            let (profile, owner) = (state.profile(&device.profile).cloned(), self.owner(&state, device));
            Some(KnownDevice { id, profile, opens_door: device.opens.is_some(), owner })
        })
    }

    /// What the declaration of the device says about one of its codes.
    pub fn treatment(&self, id: &DeviceId, code: &str) -> Option<Arc<str>> {
        self.ingress.groups().find_map(|group| Some(group.state().read().device(id)?.treat_as.get(code).cloned()))?
    }

    /// A device that is not declared belongs to the default driver.
    pub fn owner_of(&self, id: &DeviceId) -> Owner {
        if self.drivers.is_empty() { None } else { self.find(id)?.owner }
    }

    /// The devices of `owner` at this site.
    pub fn devices_of(&self, owner: Owner) -> Vec<DeclaredDevice> {
        let site = self.ingress.site.as_ref().and_then(|group| group.id().site());
        let state = self.ingress.mesh.state().read();
        let devices = state.all_devices();
        devices
            .filter(|device| site.as_ref().is_none_or(|site| device.id.site() == *site) && self.owner(&state, device) == owner)
            .filter_map(|device| Some(DeclaredDevice { device: device.clone(), profile: state.profile(&device.profile)?.clone() }))
            .collect()
    }

    /// The clock of a device, for times that it reports without an offset.
    pub fn clock_of(&self, device: &DeviceId, received_at: Timestamp) -> DeviceClock {
        let states = self.ingress.groups().map(|group| group.state().read());
        let rules = states
            .filter(|state| state.declared_sites().next().is_some())
            .map(|state| local_time::of_site(&state, &device.site()).rules)
            .next();
        DeviceClock { rules: rules.unwrap_or_default(), received_at }
    }

    fn owner(&self, state: &State, device: &Device) -> Owner {
        claimant(&self.drivers, state, device).map(|driver| driver.name())
    }
}

/// The first of `drivers` that claims the device.
pub(super) fn claimant<'a>(drivers: &'a [Arc<dyn Driver>], state: &State, device: &Device) -> Option<&'a dyn Driver> {
    let claims = |driver: &&Arc<dyn Driver>| state.profile(&device.profile).is_some_and(|profile| driver.claims(device, profile));
    drivers.iter().find(claims).map(|driver| &**driver)
}
