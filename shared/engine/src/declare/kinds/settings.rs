//! The values of the settings of a flow. `validation::settings` checks them, also for forms.

use super::{AfterDeploy, Deployable, Kind, Mirror, Permission, Placement, Stage, joined, replace};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::flows::schedule;
use crate::state::State;
use spalla_shared::flow::plan::Scope;
use spalla_shared::flow::settings::Reference;
use spalla_shared::id::{Actor, DeviceId, SiteId};
use spalla_shared::resource::{FlowSettings, ResourceKey};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

impl Deployable for FlowSettings {
    fn stage(&self) -> Stage {
        Stage::FlowSettings
    }

    fn permissions_to_declare(&self, state: &State) -> Vec<Permission> {
        let Some(site) = &self.site else { return vec![Permission::everywhere(Verb::Flows)] };
        let sites = [site.clone()].into_iter().chain(newly_named_buildings(self, state));
        sites.map(|site| Permission::Verb(Verb::Flows, Place::Site(site))).collect()
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        let errors = after.settings.errors(self);
        if errors.is_empty() { Ok(()) } else { Err(joined(errors)) }
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        schedule::remove_cron_timers(context.state, context.now);
        replace(&mut context.state.settings, &self.name().into(), self.clone())
    }

    fn audit_detail(&self) -> Value {
        let starters =
            (!self.starters.is_empty()).then(|| ("starters", Value::array(self.starters.iter().cloned().map(Value::from).collect())));
        let fields = [("enabled", self.enabled.map_or(Value::Null, Value::Bool)), ("values", Value::object(self.values.clone()))];
        Value::object(fields.into_iter().chain(starters))
    }

    fn named_sites(&self) -> Vec<Arc<str>> {
        self.site.iter().map(|site| site.as_str().into()).collect()
    }
}

impl Kind for FlowSettings {
    const PLACEMENT: Placement<Self> = Placement::OwnSites(settings_of_site);
    const IS_IN_FLOW_TESTS: bool = false;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.settings.values()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.settings.get(name)
    }

    fn permission_to_read(name: &str) -> Option<(Verb, Place)> {
        Some((Verb::View, name.split_once('@').map_or(Place::Everywhere, |(_, site)| Place::Site(SiteId::new(site)))))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    /// What a value names depends on the flow, so `references` finds it together with the defaults of flows.
    fn references_to(&self, _: &ResourceKey) -> Vec<String> {
        Vec::new()
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        schedule::remove_cron_timers(context.state, context.now);
        context.state.settings.remove(name).is_some()
    }
}

/// A mesh flow that a device starts acts in all buildings, so whoever names a building or an area in its settings acts there.
fn newly_named_buildings(settings: &FlowSettings, state: &State) -> BTreeSet<SiteId> {
    let before = state.settings.get(&*settings.name());
    let plans = state.plans_of(&settings.flow).map(|(_, plan)| plan).filter(|plan| plan.scope != Scope::Site);
    let mut sites = BTreeSet::new();
    for setting in plans.flat_map(|plan| &plan.settings.settings) {
        let old = before.and_then(|before| before.values.get(&setting.name));
        let old: BTreeSet<&str> = old.into_iter().flat_map(|value| setting.names(value)).map(|(_, name)| name).collect();
        let named = settings.values.get(&setting.name).into_iter().flat_map(|value| setting.names(value));
        for (reference, name) in named.filter(|(_, name)| !old.contains(name)) {
            match reference {
                Reference::Site => sites.extend([SiteId::new(name)]),
                Reference::Area | Reference::Place => {
                    sites.extend(state.areas.get(name).into_iter().flat_map(|area| &area.doors).map(DeviceId::site));
                }
                _ => {}
            }
        }
    }
    sites
}

/// Its own, and those for all buildings.
fn settings_of_site<'a>(mirror: &Mirror<'a>) -> Vec<&'a FlowSettings> {
    FlowSettings::all(mirror.mesh).filter(|settings| settings.site.as_ref().is_none_or(|site| *site == mirror.id)).collect()
}
