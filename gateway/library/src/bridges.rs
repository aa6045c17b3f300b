//! Which ready profiles are reached through a bridge.
//!
//! This is not a key of the profile, so that it also holds for the copy that a mesh has deployed from an earlier release.

/// The profile of a device, and that of the service that connects it.
const BRIDGES: [(&str, &str); 14] = [
    ("frigate-camera", "frigate"),
    ("frigate-plate-reader", "frigate"),
    ("knx-door", "knx-mqtt"),
    ("loxone-gate", "lox2mqtt"),
    ("openmqttgateway-contact", "openmqttgateway"),
    ("ring-alarm", "ring-mqtt"),
    ("ring-intercom", "ring-mqtt"),
    ("uhppoted-door", "uhppoted-gateway"),
    ("unifi-access-door", "homebridge-unifi-access"),
    ("zigbee2mqtt-climate", "zigbee2mqtt-bridge"),
    ("zigbee2mqtt-contact", "zigbee2mqtt-bridge"),
    ("zigbee2mqtt-lock", "zigbee2mqtt-bridge"),
    ("zigbee2mqtt-switch", "zigbee2mqtt-bridge"),
    ("zwave-js-lock", "zwave-js-ui"),
];

/// The profile of the bridge through which devices of `profile` are reached. `None`: they connect by themselves.
pub fn bridge_profile(profile: &str) -> Option<&'static str> {
    BRIDGES.iter().find(|(device, _)| *device == profile).map(|(_, bridge)| *bridge)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::item::{Kind, profile};

    /// The samples name the login with which the real service works.
    #[test]
    fn every_profile_has_the_bridge_of_its_samples() {
        let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../shared/engine/tests/profiles");
        for item in Kind::Profile.items() {
            let samples = std::fs::read_to_string(folder.join(format!("{}.yaml", item.name))).unwrap_or_default();
            assert_eq!(bridge_profile(&item.name), samples.lines().find_map(|line| line.strip_prefix("bridge: ")), "{}", item.name);
        }
    }

    #[test]
    fn a_bridge_shares_its_parameters_and_their_defaults_with_its_devices() {
        for (device, bridge) in BRIDGES {
            let [own, of_bridge] = [device, bridge].map(|name| profile(name).unwrap().convention.clone().unwrap());
            assert!(of_bridge.bridge, "{bridge}");
            for (name, parameter) in &of_bridge.parameters {
                assert!(parameter.default.is_some(), "{bridge}: {name}");
                assert_eq!(own.parameters.get(name).map(|own| &own.default), Some(&parameter.default), "{device}: {name}");
            }
        }
    }
}
