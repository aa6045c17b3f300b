//! Areas: doors that are granted together. Each site gets the area with its own doors.

use super::device::{can_open, check_interlocked_door};
use super::{AfterDeploy, Deployable, Kind, Mirror, Permission, Placement, Stage};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::declare::flow_text::any_text;
use crate::declare::running;
use crate::doors::presence;
use crate::state::State;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Area, Device, ResourceKey, ResourceKind};
use spalla_shared::semantics::BASELINE;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::borrow::Cow;
use std::sync::Arc;

const DOORS_MAX: usize = 1_000;

impl Deployable for Area {
    fn stage(&self) -> Stage {
        Stage::EquipmentUsers
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Devices)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        if self.name.is_empty() || self.doors.len() > DOORS_MAX {
            return Err(format!("an area needs a name and may have at most {DOORS_MAX} doors"));
        }
        Ok(BASELINE)
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        for door in &self.doors {
            let Some(device) = after.get::<Device>(door.as_str()) else { return Err(format!("door `{door}` is not a declared device")) };
            if self.anti_passback.is_some() && !can_open(after, device) {
                return Err(format!("`{door}` cannot open anything; with `anti_passback`, list the doors and not their readers"));
            }
            if self.interlock {
                check_interlocked_door(after, device)?;
            }
        }
        Ok(())
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        context.state.index.rules.replace_area(context.state.areas.get(&self.name), Some(self));
        presence::confirm_new_rule(context.state, self);
        let changed = context.state.areas.insert(self.name.clone(), self.clone()).as_ref() != Some(self);
        presence::remove_stale_areas(context.state);
        changed
    }

    fn audit_detail(&self) -> Value {
        Value::object([("doors", Value::Int(self.doors.len() as i64))])
    }
}

impl Kind for Area {
    const PLACEMENT: Placement<Self> = Placement::OwnSites(areas_of_site);
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.areas.values()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.areas.get(name)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        Some((Verb::View, Place::Everywhere))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn copy_for_site(&self, mirror: &Mirror) -> Cow<'_, Self> {
        Cow::Owned(Self { doors: self.doors.iter().filter(|door| door.site() == mirror.id).cloned().collect(), ..self.clone() })
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let contains_it = target.kind == ResourceKind::Device && self.doors.iter().any(|door| *door.as_str() == *target.name);
        Vec::from_iter(contains_it.then(|| format!("area {} contains it; take it out of the area first", self.name)))
    }

    fn is_named_by_flow(&self, document: &Value, _: Option<&Plan>) -> bool {
        any_text(document, &|key, text| key == "area" && *text == *self.name)
    }

    fn running_users(state: &State, name: &Arc<str>) -> Vec<String> {
        running::grants(state, |grant| grant.area.as_deref() == Some(name))
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.index.rules.replace_area(context.state.areas.get(&**name), None);
        let was_declared = context.state.areas.remove(&**name).is_some();
        presence::remove_stale_areas(context.state);
        was_declared
    }
}

/// An area that lost its last door at the site is mirrored without doors, so that grants for it no longer open any.
fn areas_of_site<'a>(mirror: &Mirror<'a>) -> Vec<&'a Area> {
    let is_here = |area: &&Area| area.doors.iter().any(|door| door.site() == mirror.id) || mirror.site.areas.contains_key(&area.name);
    Area::all(mirror.mesh).filter(is_here).collect()
}
