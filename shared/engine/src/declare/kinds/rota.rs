//! Rotas: who of a role is on duty when. `core::duty` reads them.

use super::{AfterDeploy, Deployable, Kind, Permission, Placement, Stage, check_count, check_declared, check_rules_of, replace};
use crate::core::context::ApplyContext;
use crate::core::permission::{self, Place};
use crate::state::State;
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::resource::{Person, Resource, ResourceKey, ResourceKind, Rota};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

const ROTAS_MAX: usize = 1_000;

impl Deployable for Rota {
    fn stage(&self) -> Stage {
        Stage::Access
    }

    fn permissions_to_declare(&self, state: &State) -> Vec<Permission> {
        let site = permission::known_assignment(state, &self.name).1.map(SiteId::new);
        vec![Permission::Verb(Verb::People, Place::of(site.as_ref()))]
    }

    fn check_alone(&self) -> Result<u32, String> {
        check_rules_of(self)
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        self.all_people().into_iter().try_for_each(|person| check_declared::<Person>(after, "people", person))
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.rotas, &self.name, Arc::new(self.clone()))
    }

    fn audit_detail(&self) -> Value {
        let detail = serde_json::json!({ "shifts": self.shifts, "exceptions": self.exceptions });
        Value::from(&detail)
    }
}

impl Kind for Rota {
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.rotas.values().map(AsRef::as_ref)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.rotas.get(name).map(AsRef::as_ref)
    }

    /// It says who is absent when.
    fn permission_to_read(name: &str) -> Option<(Verb, Place)> {
        Some((Verb::People, Place::of(permission::assignment(name).1.map(SiteId::new).as_ref())))
    }

    fn is_shown_to_reviewers(key: &str) -> bool {
        key != "exceptions"
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, ROTAS_MAX)
    }

    /// A person who is deleted leaves it.
    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let is_for_site = target.kind == ResourceKind::Site && permission::assignment(&self.name).1 == Some(&*target.name);
        Vec::from_iter(is_for_site.then(|| format!("rota {} applies there; delete the rota first", self.name)))
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.rotas.remove(name).is_some()
    }
}
