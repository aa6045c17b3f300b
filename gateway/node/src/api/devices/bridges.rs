//! Finds the bridge for a device that cannot connect by itself. Such a service has one login for all its devices.

use spalla_api::ApiError;
use spalla_api::devices::installation::DeviceTypeBridge;
use spalla_engine::State;
use spalla_shared::device::Profile;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::Device;
use std::collections::{BTreeMap, BTreeSet};

/// `None`: devices of this profile connect by themselves, or the mesh has given one of the names to a profile of another kind.
pub fn describe(state: &State, profile: &str) -> Option<DeviceTypeBridge> {
    let of_bridge = find_profile(state, spalla_library::bridge_profile(profile)?)?;
    let convention = of_bridge.convention.as_ref().filter(|convention| convention.bridge)?;
    let own = find_profile(state, profile)?.convention.as_ref()?;
    let ready = state.all_devices().filter(|device| device.profile == of_bridge.name).map(|device| &device.id);
    // Such as a login with the profile `mqtt-service`.
    let in_use = state.all_devices().filter(|device| *device.profile == *profile).filter_map(|device| device.bridge.as_ref());
    let devices: BTreeSet<&DeviceId> = ready.chain(in_use).collect();
    Some(DeviceTypeBridge {
        profile: of_bridge.name.to_string(),
        parameters: convention.parameters.keys().filter(|name| own.parameters.contains_key(*name)).map(ToString::to_string).collect(),
        devices: devices.into_iter().cloned().collect(),
    })
}

/// The bridge for a new device: the one of its building, or else one that is still to be declared, with its part of `parameters`.
pub fn choose(state: &State, site: &SiteId, profile: &str, parameters: &BTreeMap<String, String>) -> Result<Option<Device>, ApiError> {
    let Some(kind) = describe(state, profile) else { return Ok(None) };
    let at_site: Vec<&DeviceId> = kind.devices.iter().filter(|bridge| bridge.site() == *site).collect();
    if let [only] = at_site[..] {
        return Ok(state.device(only).cloned());
    }
    let id = DeviceId::of(site, &kind.profile);
    if !at_site.is_empty() {
        let names: Vec<String> = at_site.iter().map(|bridge| format!("`{bridge}`")).collect();
        let message = format!("the building has several bridges for `{profile}`; set `bridge` to one of {}", names.join(", "));
        return Err(ApiError::invalid(message));
    }
    if state.has_device(&id) {
        let message =
            format!("`{profile}` needs a bridge, and the id `{id}` is taken; first add a device with the profile `{}`", kind.profile);
        return Err(ApiError::invalid(message));
    }
    let shared = parameters.iter().filter(|(name, _)| kind.parameters.contains(name));
    Ok(Some(Device {
        profile: kind.profile.as_str().into(),
        title: find_profile(state, &kind.profile).map(|profile| profile.title.clone()).unwrap_or_default(),
        parameters: shared.map(|(name, value)| (name.as_str().into(), value.as_str().into())).collect(),
        ..Device::new(id)
    }))
}

/// Gives a device the topics of the bridge that it joins, except for the parameters that are `given`.
pub fn take_parameters(state: &State, device: &mut Device, bridge: &Device, given: &BTreeMap<String, String>) {
    let Some(kind) = describe(state, &device.profile).filter(|kind| *kind.profile == *bridge.profile) else { return };
    let declared = find_profile(state, &bridge.profile).map(Profile::parameters).unwrap_or_default();
    for (name, parameter) in declared {
        let is_taken = kind.parameters.iter().any(|shared| **shared == *name) && !given.contains_key(&*name);
        if is_taken && let Some(value) = bridge.parameters.get(&name).cloned().or(parameter.default) {
            device.parameters.insert(name, value);
        }
    }
}

/// A profile that the mesh does not have yet is taken from the library.
fn find_profile<'a>(state: &'a State, name: &str) -> Option<&'a Profile> {
    state.profile(name).map(AsRef::as_ref).or_else(|| spalla_library::profile(name))
}
