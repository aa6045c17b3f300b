//! Emergency plans. `emergencies::plans` runs them in the group of their building.

use super::{AfterDeploy, Deployable, Kind, Mirror, Permission, Placement, Stage, check_count, check_declared, check_rules_of, replace};
use crate::core::context::ApplyContext;
use crate::core::permission::{self, Place, is_default_role};
use crate::doors::modes::wanted::is_passage;
use crate::state::State;
use spalla_shared::device::{CommandClass, Profile};
use spalla_shared::id::{Actor, DeviceId, SiteId};
use spalla_shared::resource::emergency_plan::{Output, Trigger};
use spalla_shared::resource::{AccessGroup, Area, Device, EmergencyPlan, Person, Resource, ResourceKey, ResourceKind, Role, Site};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

const PLANS_MAX: usize = 2_000;

impl Deployable for EmergencyPlan {
    fn stage(&self) -> Stage {
        Stage::Access
    }

    /// As for a flow that opens and locks doors.
    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        let place = self.site().map_or(Place::Everywhere, Place::Site);
        [Verb::Flows, Verb::Open, Verb::Lockdown].map(|verb| Permission::Verb(verb, place.clone())).into()
    }

    fn check_alone(&self) -> Result<u32, String> {
        check_rules_of(self)
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        self.admitted_groups().try_for_each(|group| check_declared::<AccessGroup>(after, "admits", group))?;
        self.roles().try_for_each(|role| check_role(after, role))?;
        let mut people = self.tell.iter().filter_map(|message| message.to.strip_prefix("user:"));
        people.try_for_each(|person| check_declared::<Person>(after, "tell", person))?;
        let Some(site) = self.site() else { return Ok(()) };
        if !after.all::<Device>().any(|device| device.id.site() == site) {
            check_declared::<Site>(after, "name", site.as_str())?;
        }
        self.areas().try_for_each(|area| check_area(after, area, &site))?;
        self.started_by.iter().try_for_each(|trigger| check_trigger(after, trigger))?;
        self.outputs.iter().try_for_each(|output| check_output(after, output))
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.emergency_plans, &self.name, Arc::new(self.clone()))
    }

    /// All of it: an inquiry asks what the plan said on that day.
    fn audit_detail(&self) -> Value {
        Value::from(&serde_json::to_value(self).unwrap_or_default())
    }
}

impl Kind for EmergencyPlan {
    const PLACEMENT: Placement<Self> = Placement::OwnSites(plans_of_site);
    const IS_IN_FLOW_TESTS: bool = false;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.emergency_plans.values().map(AsRef::as_ref)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.emergency_plans.get(name).map(AsRef::as_ref)
    }

    fn permission_to_read(name: &str) -> Option<(Verb, Place)> {
        Some((Verb::View, Self::site_of(name).map_or(Place::Anywhere, Place::Site)))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, PLANS_MAX)
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let name = &*target.name;
        let outputs = self.outputs.iter().filter_map(|output| output.device.as_ref());
        let mut devices = self.started_by.iter().map(|trigger| &trigger.device).chain(outputs);
        let is_named = match target.kind {
            ResourceKind::Device => devices.any(|device| device.as_str() == name),
            ResourceKind::Area => self.areas().any(|area| area.as_str() == name),
            ResourceKind::Role => self.roles().any(|role| role == name) && !is_default_role(name),
            ResourceKind::AccessGroup => self.admitted_groups().any(|group| group == name),
            ResourceKind::Site => self.site().is_some_and(|site| site.as_str() == name),
            _ => false,
        };
        Vec::from_iter(is_named.then(|| format!("emergency-plan {} names it; change or delete the plan first", self.name)))
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.emergency_plans.remove(name).is_some()
    }
}

fn plans_of_site<'a>(mirror: &Mirror<'a>) -> Vec<&'a EmergencyPlan> {
    EmergencyPlan::all(mirror.mesh).filter(|plan| plan.site().is_none_or(|site| site == mirror.id)).collect()
}

/// A role exists as soon as somebody has it. A misspelled one would admit and reach no one.
fn check_role(after: &AfterDeploy, role: &str) -> Result<(), String> {
    let holds_it = |person: &Person| person.roles.iter().any(|held| permission::assignment(held).0 == role);
    if is_default_role(role) || after.get::<Role>(role).is_some() || after.all::<Person>().any(holds_it) {
        return Ok(());
    }
    Err(format!("no one has the role `{role}`, and it is not declared; correct its name, or give it to somebody first"))
}

fn check_area(after: &AfterDeploy, name: &str, site: &SiteId) -> Result<(), String> {
    check_declared::<Area>(after, "area", name)?;
    if after.get::<Area>(name).is_some_and(|area| area.doors.iter().any(|door| door.site() == *site)) {
        return Ok(());
    }
    Err(format!("the area `{name}` has no door in `{site}`; choose an area of that building"))
}

fn check_trigger(after: &AfterDeploy, Trigger { device, event, .. }: &Trigger) -> Result<(), String> {
    let capabilities = &profile_of(after, "started_by", device)?.capabilities;
    let events: Vec<&str> = capabilities.iter().flat_map(|capability| capability.events.keys()).map(|name| &**name).collect();
    if events.contains(&&**event) {
        return Ok(());
    }
    let advice = if events.is_empty() { "it reports none".into() } else { format!("use one of {}", events.join(", ")) };
    Err(format!("`{device}` has no event `{event}`; {advice}"))
}

fn check_output(after: &AfterDeploy, Output { device, command, at_end }: &Output) -> Result<(), String> {
    let Some(device) = device else { return Ok(()) };
    let profile = profile_of(after, "outputs", device)?;
    if is_passage(profile) {
        return Err(format!("`{device}` is a door, and cannot be an output; put it into an area, and that under `doors`"));
    }
    for name in at_end.iter().chain([command]) {
        match profile.command(name) {
            None => return Err(format!("`{device}` has no command `{name}`; `spalla device show {device}` lists its commands")),
            Some(spec) if spec.class == CommandClass::Opening => {
                return Err(format!("`{name}` of `{device}` counts as an opening, and cannot be an output; use a flow for it"));
            }
            Some(_) => {}
        }
    }
    Ok(())
}

fn profile_of<'a>(after: &'a AfterDeploy, key: &str, device: &DeviceId) -> Result<&'a Profile, String> {
    check_declared::<Device>(after, key, device.as_str())?;
    let profile = after.get::<Device>(device.as_str()).and_then(|device| after.get::<Profile>(&device.profile));
    profile.ok_or_else(|| format!("the profile of `{device}` is not declared; declare it first or in the same deploy"))
}
