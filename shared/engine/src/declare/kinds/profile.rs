//! Profiles: what a type of device can do, and how it speaks.

use super::device::check_convention;
use super::{
    AfterDeploy, Deployable, Export, Index, Kind, Mirror, Permission, Placement, Stage, joined, replace, semantics_of_expressions,
};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::state::State;
use spalla_shared::device::Profile;
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::{Device, ResourceKey};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

impl Deployable for Profile {
    fn stage(&self) -> Stage {
        Stage::Definitions
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Devices)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        self.check().map_err(joined)?;
        Ok(semantics_of_expressions(self))
    }

    /// Devices that already use the profile must still match it. Otherwise, their messages could no longer be decoded.
    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        let users = after.index::<UnchangedDevices>();
        for device in users.0.get(&self.name).into_iter().flatten().filter_map(|id| after.get::<Device>(id.as_str())) {
            check_convention(after, self, device).map_err(|reason| format!("device `{}` no longer fits it: {reason}", device.id))?;
        }
        Ok(())
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.profiles, &self.name, Arc::new(self.clone()))
    }

    fn audit_detail(&self) -> Value {
        Value::object([("version", Value::from(self.version))])
    }
}

impl Kind for Profile {
    const PLACEMENT: Placement<Self> = Placement::OwnSites(profiles_of_site);
    const IS_IN_FLOW_TESTS: bool = true;
    const EXPORT: Export = Export { has_nested_options: true, ..Export::PLAIN };

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.profiles.values().map(AsRef::as_ref)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.profiles.get(name).map(AsRef::as_ref)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        None
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn references_to(&self, _: &ResourceKey) -> Vec<String> {
        Vec::new()
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.profiles.remove(name).is_some()
    }
}

/// Those of its devices.
fn profiles_of_site<'a>(mirror: &Mirror<'a>) -> Vec<&'a Profile> {
    let devices = Device::all(mirror.mesh).filter(|device| device.id.site() == mirror.id);
    let used: BTreeSet<&str> = devices.map(|device| &*device.profile).collect();
    used.into_iter().filter_map(|name| Profile::find(mirror.mesh, name)).collect()
}

/// The devices that the deploy does not contain, by profile.
struct UnchangedDevices(BTreeMap<Arc<str>, Vec<DeviceId>>);

impl Index for UnchangedDevices {
    fn build(after: &AfterDeploy) -> Self {
        let mut users: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for device in after.unchanged::<Device>() {
            users.entry(device.profile.clone()).or_default().push(device.id.clone());
        }
        Self(users)
    }
}
