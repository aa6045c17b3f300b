//! Proposals of bridges to declare the devices that they know. Kept in memory only, because bridges repeat them. A proposal has no
//! effect until a person or the policy of its bridge admits the device.

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use spalla_engine::State;
use spalla_shared::device::Profile;
use spalla_shared::device::convention::{DISCOVERY_PARAMETER, PARAMETERS_MAX, Proposal};
use spalla_shared::device::discovery::Announcement;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Device;
use spalla_shared::time::Timestamp;
use spalla_shared::topic::is_level;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::Notify;

/// Most proposals. Further ones are counted and dropped, so that a bridge that invents devices cannot exhaust memory.
const PROPOSALS_MAX: usize = 1_024;
/// Longest name, title or parameter, bytes: people read them in a list.
const TEXT_LEN_MAX: usize = 256;

#[derive(Default)]
pub struct Proposals {
    proposals: Mutex<BTreeMap<DeviceId, ProposedDevice>>,
    /// Notifies the admission policies about a new proposal.
    pub(super) added: Notify,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ProposedDevice {
    /// Proposed id: the site of the bridge and the name by which the bridge knows the device.
    pub id: DeviceId,
    /// The bridge that proposes it.
    pub bridge: DeviceId,
    /// The device will get a login of its own instead of using the bridge's.
    pub own_login: bool,
    pub profile: Arc<str>,
    pub title: Arc<str>,
    pub parameters: BTreeMap<Arc<str>, Arc<str>>,
    pub last_seen: Timestamp,
    /// A profile generated from the device's announcement, to be declared with the device.
    pub declares: Option<Profile>,
    /// What the device has announced, but will not work.
    #[serde(default)]
    pub findings: Vec<String>,
    /// See [`Announcement::hardware`].
    #[serde(skip)]
    pub hardware: Option<Arc<str>>,
}

impl ProposedDevice {
    /// The profile that it would get: the one that it announced, that of the mesh, or that of the library.
    pub fn known_profile<'a>(&'a self, state: &'a State) -> Option<&'a Profile> {
        let declared = || state.profile(&self.profile).map(AsRef::as_ref);
        self.declares.as_ref().or_else(declared).or_else(|| spalla_library::profile(&self.profile))
    }

    /// Whether `existing` is this device, declared without its bridge. Admitting it then moves it behind the bridge.
    pub fn can_take_over(&self, existing: &Device) -> bool {
        let has_same_topics = existing.parameters.iter().all(|(name, value)| self.parameters.get(name) == Some(value));
        let is_same = existing.id == self.id && existing.profile == self.profile && has_same_topics;
        is_same && !self.own_login && existing.bridge.is_none() && !existing.is_revoked()
    }

    /// Whether the device is already declared, under any id, or as a sensor of another one.
    pub fn is_declared(&self, state: &State) -> bool {
        let same = |bridge: Option<&DeviceId>, parameters: &BTreeMap<Arc<str>, Arc<str>>| {
            let has_topic = |topic: &Arc<str>| parameters.values().any(|own| own == topic);
            (self.own_login || bridge == Some(&self.bridge))
                && (*parameters == self.parameters || self.parameters.get(DISCOVERY_PARAMETER).is_some_and(has_topic))
        };
        state.all_devices().any(|device| same(device.bridge.as_ref(), &device.parameters))
    }
}

impl Proposals {
    /// Stores a proposal. `false` if it is invalid or there are too many.
    pub(super) fn store(&self, bridge: &DeviceId, proposal: Proposal, announced: Option<Announcement>, now: Timestamp) -> bool {
        let hardware = announced.as_ref().and_then(|announced| announced.hardware.clone());
        let (declares, findings) = announced.map_or((None, Vec::new()), |announced| (Some(announced.profile), announced.ignored));
        let Proposal { name, profile, title, parameters, own_login } = proposal;
        let is_short = |text: &Arc<str>| text.len() <= TEXT_LEN_MAX;
        let is_valid = is_level(&name) && !name.contains(char::is_whitespace) && is_short(&name) && is_short(&profile) && is_short(&title);
        if !is_valid || parameters.len() > PARAMETERS_MAX || !parameters.iter().all(|(name, value)| is_short(name) && is_short(value)) {
            return false;
        }
        let id = DeviceId::of(&bridge.site(), &name);
        let mut proposals = self.proposals.lock();
        if !proposals.contains_key(&id) && proposals.len() >= PROPOSALS_MAX {
            return false;
        }
        proposals.insert(
            id.clone(),
            ProposedDevice {
                id,
                bridge: bridge.clone(),
                own_login,
                profile,
                title,
                parameters,
                last_seen: now,
                declares,
                findings,
                hardware,
            },
        );
        self.added.notify_one();
        true
    }

    /// The name for an announcement with these parameters: the one that it has already, or the first of `names` that is free.
    pub(super) fn name_for(
        &self,
        bridge: &DeviceId,
        parameters: &BTreeMap<Arc<str>, Arc<str>>,
        mut names: impl Iterator<Item = String>,
    ) -> Option<Arc<str>> {
        let proposals = self.proposals.lock();
        match proposals.values().find(|proposed| proposed.bridge == *bridge && proposed.parameters == *parameters) {
            Some(known) => Some(known.id.name().into()),
            None => names.find(|name| !proposals.contains_key(&DeviceId::of(&bridge.site(), name))).map(Into::into),
        }
    }

    /// Removes the bridge's proposals with these parameters.
    pub(super) fn withdraw(&self, bridge: &DeviceId, parameters: &BTreeMap<Arc<str>, Arc<str>>) {
        self.proposals.lock().retain(|_, proposed| proposed.bridge != *bridge || proposed.parameters != *parameters);
    }

    /// The proposals whose device is not declared yet.
    pub fn undeclared(&self, state: &State) -> Vec<ProposedDevice> {
        self.proposals.lock().values().filter(|proposed| !proposed.is_declared(state)).cloned().collect()
    }

    pub fn get(&self, id: &DeviceId) -> Option<ProposedDevice> {
        self.proposals.lock().get(id).cloned()
    }

    pub fn remove(&self, id: &DeviceId) {
        self.proposals.lock().remove(id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proposal(name: &str, title: &str) -> Proposal {
        Proposal {
            name: name.into(),
            profile: "p".into(),
            title: title.into(),
            parameters: [("name".into(), name.into())].into(),
            own_login: false,
        }
    }

    #[test]
    fn invalid_and_excess_proposals_are_rejected() {
        let (proposals, bridge) = (Proposals::default(), DeviceId::new("hq/z2m"));
        let state = State::new(spalla_shared::id::GroupId::mesh());
        for bad in ["", "a b", "a/b", "#", &"x".repeat(TEXT_LEN_MAX + 1)] {
            assert!(!proposals.store(&bridge, proposal(bad, "t"), None, Timestamp(0)), "{bad}");
        }
        assert!(!proposals.store(&bridge, proposal("a", &"t".repeat(TEXT_LEN_MAX + 1)), None, Timestamp(0)));
        for number in 0..PROPOSALS_MAX {
            assert!(proposals.store(&bridge, proposal(&format!("d{number}"), ""), None, Timestamp(0)));
        }
        assert!(!proposals.store(&bridge, proposal("more", ""), None, Timestamp(0)));
        assert!(proposals.store(&bridge, proposal("d7", "again"), None, Timestamp(1)), "an existing proposal is updated");
        assert_eq!(proposals.undeclared(&state).len(), PROPOSALS_MAX);
        proposals.withdraw(&bridge, &proposal("d7", "").parameters);
        assert_eq!((proposals.get(&DeviceId::new("hq/d7")), proposals.undeclared(&state).len()), (None, PROPOSALS_MAX - 1));
    }
}
