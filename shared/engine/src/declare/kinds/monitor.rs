//! Monitors. Each belongs to one building, whose group runs it.

use super::{AfterDeploy, Deployable, Kind, Mirror, Permission, Placement, Stage, check_count, check_declared, check_rules_of};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::monitors;
use crate::state::State;
use spalla_shared::device::{CapabilityKind, Profile};
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::resource::monitor::Series;
use spalla_shared::resource::{Device, Monitor, Resource, ResourceKey, ResourceKind, Variant};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const MONITORS_MAX: usize = 10_000;
/// Of one building. Their current values must fit into one message between gateways.
const SERIES_MAX: usize = 4_000;

impl Deployable for Monitor {
    fn stage(&self) -> Stage {
        Stage::EquipmentUsers
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::Verb(Verb::Devices, Place::Site(self.site()))]
    }

    fn check_alone(&self) -> Result<u32, String> {
        check_rules_of(self)
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        let kept = self.kept_series();
        self.all_series().try_for_each(|series| check_series(after, &series, kept.contains(&series)))
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        if context.state.monitors.get(&self.name) == Some(self) {
            return false;
        }
        if let Some(before) = context.state.monitors.insert(self.name.clone(), self.clone()) {
            monitors::declaration_changed(context, &before);
        }
        true
    }

    /// All of it: an inspector asks which limit applied when.
    fn audit_detail(&self) -> Value {
        Value::from(&serde_json::to_value(self).unwrap_or_default())
    }

    fn named_sites(&self) -> Vec<Arc<str>> {
        vec![self.site().as_str().into()]
    }
}

impl Kind for Monitor {
    const PLACEMENT: Placement<Self> = Placement::OwnSites(monitors_of_site);
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.monitors.values()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.monitors.get(name)
    }

    fn permission_to_read(name: &str) -> Option<(Verb, Place)> {
        Some((Verb::View, Place::Site(Self::site_of(name))))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, MONITORS_MAX)?;
        let new: BTreeMap<&str, &Self> = deploy.iter().filter_map(Self::of).map(|monitor| (&*monitor.name, monitor)).collect();
        if new.is_empty() {
            return Ok(());
        }
        let mut by_site: BTreeMap<SiteId, BTreeSet<Series>> = BTreeMap::new();
        for monitor in Self::all(state).filter(|monitor| !new.contains_key(&*monitor.name)).chain(new.values().copied()) {
            let series = by_site.entry(monitor.site()).or_default();
            series.extend(monitor.all_series());
            if series.len() > SERIES_MAX {
                let advice = format!("the monitors of a building can name at most {SERIES_MAX} readings; delete some first");
                return Err((monitor.name.clone(), format!("monitor {}: {advice}", monitor.name)));
            }
        }
        Ok(())
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let is_named = match target.kind {
            ResourceKind::Device => self.all_series().any(|series| *series.device.as_str() == *target.name),
            ResourceKind::Role => [&self.team, &self.review].into_iter().any(|role| role.as_deref() == Some(&*target.name)),
            _ => false,
        };
        Vec::from_iter(is_named.then(|| format!("monitor {} names it; change or delete the monitor first", self.name)))
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        let Some(before) = context.state.monitors.remove(name) else { return false };
        monitors::declaration_changed(context, &before);
        true
    }
}

fn monitors_of_site<'a>(mirror: &Mirror<'a>) -> Vec<&'a Monitor> {
    Monitor::all(mirror.mesh).filter(|monitor| monitor.site() == mirror.id).collect()
}

fn check_series(after: &AfterDeploy, Series { device, property }: &Series, is_kept: bool) -> Result<(), String> {
    check_declared::<Device>(after, "device", device.as_str())?;
    let profile = after.get::<Device>(device.as_str()).and_then(|device| after.get::<Profile>(&device.profile));
    let capabilities = || profile.into_iter().flat_map(|profile| &profile.capabilities);
    let Some(capability) = capabilities().find(|capability| capability.state.contains_key(property)) else {
        let names: Vec<&str> = capabilities().flat_map(|capability| capability.state.keys()).map(|name| &**name).collect();
        let advice = if names.is_empty() { "it reports none".into() } else { format!("use one of {}", names.join(", ")) };
        return Err(format!("`{device}` has no reading `{property}`; {advice}"));
    };
    if is_kept && matches!(capability.kind, CapabilityKind::Tracker | CapabilityKind::Reader) {
        return Err(format!("`{property}` of `{device}` can track a person, and kept readings cannot be erased; leave out `keep`"));
    }
    Ok(())
}
