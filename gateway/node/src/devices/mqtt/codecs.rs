//! A cache of compiled device codecs: compiles the convention of each profile once and binds it once to the parameters of each
//! device.
//!
//! Every lookup compares the cached entry with the given state, so a new deployment takes effect immediately. Contains nothing that
//! cannot be derived from the state, and decides nothing.

use parking_lot::Mutex;
use spalla_engine::State;
use spalla_shared::device::Profile;
use spalla_shared::device::convention::{Codec, CompiledConvention};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Device;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Cached entries beyond the number of declared devices or profiles before removed ones are evicted.
const EVICTION_SLACK: usize = 64;

#[derive(Clone, Debug)]
pub enum Protocol {
    Native,
    Convention(Arc<Codec>),
    /// The declaration does not match the profile. `deploy` rejects that, so it does not occur in practice.
    Invalid(Arc<str>),
}

#[derive(Default)]
pub struct DeviceCodecs {
    profiles: Mutex<BTreeMap<Arc<str>, Compilation>>,
    devices: Mutex<BTreeMap<DeviceId, BoundCodec>>,
    /// By bridge: the applied index of the state that was read, and the codecs of the devices behind the bridge.
    bridged: Mutex<BTreeMap<DeviceId, (u64, BridgedCodecs)>>,
}

pub type BridgedCodecs = Arc<[Arc<Codec>]>;
type Compilation = (Arc<Profile>, Result<Arc<CompiledConvention>, Arc<str>>);

struct BoundCodec {
    compiled: Arc<CompiledConvention>,
    parameters: BTreeMap<Arc<str>, Arc<str>>,
    codec: Result<Arc<Codec>, Arc<str>>,
}

impl DeviceCodecs {
    /// `None`: the device or its profile is not declared.
    pub fn protocol_of(&self, state: &State, device: &DeviceId) -> Option<Protocol> {
        self.protocol(state, state.device(device)?)
    }

    fn protocol(&self, state: &State, device: &Device) -> Option<Protocol> {
        let profile = state.profile(&device.profile)?;
        if profile.convention.is_none() {
            return Some(Protocol::Native);
        }
        let compiled = match self.compiled(state, profile) {
            Ok(compiled) => compiled,
            Err(problem) => return Some(Protocol::Invalid(problem)),
        };
        let mut devices = self.devices.lock();
        if devices.len() > state.count_devices() + EVICTION_SLACK {
            devices.retain(|id, _| state.has_device(id));
        }
        let is_current = |bound: &&BoundCodec| Arc::ptr_eq(&bound.compiled, &compiled) && bound.parameters == device.parameters;
        let codec = match devices.get(&device.id).filter(is_current) {
            Some(bound) => bound.codec.clone(),
            None => {
                let codec = Codec::bind(compiled.clone(), &device.id, &device.parameters).map(Arc::new).map_err(Arc::from);
                let bound = BoundCodec { compiled, parameters: device.parameters.clone(), codec: codec.clone() };
                devices.insert(device.id.clone(), bound);
                codec
            }
        };
        Some(codec.map_or_else(Protocol::Invalid, Protocol::Convention))
    }

    fn compiled(&self, state: &State, profile: &Arc<Profile>) -> Result<Arc<CompiledConvention>, Arc<str>> {
        let mut profiles = self.profiles.lock();
        if profiles.len() > state.all_profiles().len() + EVICTION_SLACK {
            profiles.retain(|name, _| state.has_profile(name));
        }
        if let Some((_, compiled)) = profiles.get(&profile.name).filter(|(source, _)| Arc::ptr_eq(source, profile)) {
            return compiled.clone();
        }
        let compiled = match CompiledConvention::of(profile) {
            Ok(Some(compiled)) => Ok(Arc::new(compiled)),
            Ok(None) => Err("the profile has no convention".into()),
            Err(errors) => Err(errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ").into()),
        };
        profiles.insert(profile.name.clone(), (profile.clone(), compiled.clone()));
        compiled
    }

    /// The codecs of the devices that are connected through `bridge`.
    pub fn bridged_codecs(&self, state: &State, bridge: &DeviceId) -> BridgedCodecs {
        let mut all = self.bridged.lock();
        if let Some((_, bridged)) = all.get(bridge).filter(|(applied, _)| *applied == state.applied_index()) {
            return bridged.clone();
        }
        if all.len() > state.count_devices() + EVICTION_SLACK {
            all.clear();
        }
        let devices = state.devices_behind(bridge);
        let bridged: BridgedCodecs = devices
            .filter_map(|declared| match self.protocol(state, &declared.device) {
                Some(Protocol::Convention(codec)) => Some(codec),
                _ => None,
            })
            .collect();
        all.insert(bridge.clone(), (state.applied_index(), bridged.clone()));
        bridged
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::DeviceState;
    use spalla_shared::device::convention::RawMessage;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::{Resource, read};
    use spalla_shared::time::Timestamp;

    fn profile(topic: &str) -> Arc<Profile> {
        let text = format!(
            "kind: profile\nname: relay\nversion: 1\ncapabilities: [{{ id: it, type: sensor, state: {{ open: {{}} }} }}]\n\
             convention: {{ parameters: {{ at: {{ default: '{{name}}' }} }}, state: {{ open: [{{ topic: '{topic}', value: . }}] }} }}\n"
        );
        match read(&text).unwrap().remove(0) {
            Resource::Profile(profile) => Arc::new(profile),
            other => panic!("{other:?}"),
        }
    }

    fn declare(state: &mut State, id: &str, bridge: Option<&str>, at: Option<&str>) {
        let mut device = Device { profile: "relay".into(), bridge: bridge.map(DeviceId::new), ..Device::new(id.into()) };
        device.parameters.extend(at.map(|at| ("at".into(), at.into())));
        state.devices.insert(device.id.clone(), DeviceState { device, attached: None, changed_at: Timestamp(0), outage: None });
        state.applied += 1;
    }

    fn reads(codecs: &DeviceCodecs, state: &State, topic: &str) -> bool {
        let Some(Protocol::Convention(codec)) = codecs.protocol_of(state, &"hq/a".into()) else { return false };
        !codec.decode(&RawMessage { topic, payload: b"true", retained: false }).messages.is_empty()
    }

    #[test]
    fn new_deployments_take_effect_immediately() {
        let (codecs, mut state) = (DeviceCodecs::default(), State::new(GroupId::mesh()));
        assert!(codecs.protocol_of(&state, &"hq/a".into()).is_none());
        state.profiles.insert("relay".into(), profile("{at}/door"));
        declare(&mut state, "hq/a", None, None);
        assert!(reads(&codecs, &state, "a/door"));
        declare(&mut state, "hq/a", None, Some("b"));
        assert!(reads(&codecs, &state, "b/door") && !reads(&codecs, &state, "a/door"), "a new parameter");
        state.profiles.insert("relay".into(), profile("{at}/gate"));
        assert!(reads(&codecs, &state, "b/gate") && !reads(&codecs, &state, "b/door"), "a new profile");
        assert!(codecs.bridged_codecs(&state, &"hq/bridge".into()).is_empty());
        declare(&mut state, "hq/c", Some("hq/bridge"), None);
        assert_eq!(codecs.bridged_codecs(&state, &"hq/bridge".into()).len(), 1, "a new device behind a bridge");
        state.devices.clear();
        assert!(!reads(&codecs, &state, "b/gate"), "a removed device");
    }
}
