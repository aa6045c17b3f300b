//! Printers for the badges of visitors.

use super::site;
use super::{AfterDeploy, Deployable, Kind, Permission, Placement, Stage, check_count, check_rules_of, replace};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::state::State;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Printer, Resource, ResourceKey, ResourceKind};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

const PRINTERS_MAX: usize = 1_000;

impl Deployable for Printer {
    fn stage(&self) -> Stage {
        Stage::Equipment
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Devices)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        check_rules_of(self)
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        let is_rival = |other: &&Self| self.automatic && other.automatic && other.site == self.site && other.name != self.name;
        if let Some(other) = after.all::<Self>().find(is_rival) {
            return Err(format!(
                "`{}` already prints the badges of this building automatically; switch that off first",
                other.shown_title()
            ));
        }
        site::check_exists(after, "site", &self.site)
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.printers, &self.name, self.clone())
    }

    fn audit_detail(&self) -> Value {
        Value::object([("site", Value::String(self.site.clone())), ("address", Value::String(self.address.clone()))])
    }
}

impl Kind for Printer {
    /// Gateways read them in the state of the mesh group.
    const PLACEMENT: Placement<Self> = Placement::NoSite;
    const IS_IN_FLOW_TESTS: bool = false;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.printers.values()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.printers.get(name)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        Some((Verb::Devices, Place::Everywhere))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, PRINTERS_MAX)
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let is_there = target.kind == ResourceKind::Site && self.site == target.name;
        Vec::from_iter(is_there.then(|| format!("printer {} is there; delete it first", self.name)))
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.printers.remove(name).is_some()
    }
}
