//! Connections: other systems that flows call, and whose feeds declare people.

use super::flow::check_callers;
use super::{AfterDeploy, Deployable, Kind, Permission, Placement, Stage, replace};
use super::{connection_access, site};
use crate::core::context::ApplyContext;
use crate::core::permission::{self, Place};
use crate::declare::flow_text::any_text;
use crate::declare::sources::feed;
use crate::declare::{running, unused_secrets};
use crate::provisioning::ledger;
use crate::state::State;
use crate::state::effect::{Effect, Request};
use spalla_shared::connector::{Connection, Connector};
use spalla_shared::flow::catalog::NAMESPACES;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Resource, ResourceKey, ResourceKind};
use spalla_shared::semantics::BASELINE;
use spalla_shared::suggest;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

impl Deployable for Connection {
    fn stage(&self) -> Stage {
        Stage::Equipment
    }

    fn permissions_to_declare(&self, state: &State) -> Vec<Permission> {
        let mut needed = vec![Permission::everywhere(Verb::Connections)];
        // Its feeds give these roles to people, and take their access away.
        if !self.feeds.is_empty() || !self.roles.is_empty() {
            needed.push(Permission::everywhere(Verb::People));
        }
        // Its levels decide what the access rules open.
        if self.access.is_some() || state.connections.get(&self.name).is_some_and(|known| known.access.is_some()) {
            needed.push(Permission::everywhere(Verb::People));
        }
        needed.extend(self.roles.values().flatten().map(|role| Permission::Role(permission::role(state, role))));
        needed
    }

    fn check_alone(&self) -> Result<u32, String> {
        if NAMESPACES.contains(&&*self.name) {
            return Err(format!("`{}` is the name of built-in functions; choose another name", self.name));
        }
        self.mistakes().first().map_or(Ok(BASELINE), |mistake| Err(mistake.to_string()))
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        let Some(connector) = after.get::<Connector>(&self.connector) else {
            let names: BTreeSet<&str> = after.all::<Connector>().map(|connector| &*connector.name).collect();
            let hint = suggest::hint(&self.connector, names).unwrap_or_else(|| "declare it first or in the same deploy".into());
            return Err(format!("there is no connector `{}`; {hint}", self.connector));
        };
        self.check(connector).map_err(|error| error.to_string())?;
        self.reachable_from.iter().try_for_each(|name| site::check_exists(after, "reachable_from", name))?;
        super::system_door::check_doors_of(after, &self.name)?;
        check_callers(after, &self.name)
    }

    fn declare(&self, context: &mut ApplyContext, by: &Actor) -> bool {
        feed::drop_foreign_keys(context.state, self);
        let changed = replace(&mut context.state.connections, &self.name, Arc::new(self.clone()));
        if changed {
            feed::restart(context.state, &self.name);
            unused_secrets::remove(context, by);
        }
        changed
    }

    fn audit_detail(&self) -> Value {
        let secrets = self.secret_names().cloned().map(Value::String).collect();
        Value::object([("connector", Value::String(self.connector.clone())), ("secrets", Value::array(secrets))])
    }
}

impl Kind for Connection {
    /// Flows of site groups call other systems too.
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.connections.values().map(AsRef::as_ref)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.connections.get(name).map(AsRef::as_ref)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        Some((Verb::Connections, Place::Everywhere))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        if deploy.iter().all(|resource| matches!(resource, Resource::Person(_) | Resource::Badge(_))) {
            return Ok(());
        }
        connection_access::check(&AfterDeploy::new(state, deploy))
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let reference = match target.kind {
            ResourceKind::Connector if self.connector == target.name => "uses it; delete the connection first",
            ResourceKind::Role
                if self.roles.values().flatten().any(|role| **role == *target.name || *permission::assignment(role).0 == *target.name) =>
            {
                "gives this role to people; change it first"
            }
            ResourceKind::Site if self.reachable_from.contains(&target.name) => "is reached from there; change it first",
            ResourceKind::Area | ResourceKind::Device
                if self.access.as_ref().is_some_and(|access| access.levels.contains_key(&target.name)) =>
            {
                "has a level for it; remove that first"
            }
            _ => return Vec::new(),
        };
        vec![format!("connection {} {reference}", self.name)]
    }

    fn is_named_by_flow(&self, document: &Value, plan: Option<&Plan>) -> bool {
        // A setting with the same name takes its place in calls.
        let is_setting = plan.is_some_and(|plan| plan.settings.chooses_connection(&self.name));
        !is_setting
            && any_text(document, &|key, text| key == "call" && text.strip_prefix(&*self.name).is_some_and(|rest| rest.starts_with('.')))
    }

    fn running_users(state: &State, name: &Arc<str>) -> Vec<String> {
        let calls = |effect: &Effect| matches!(&effect.request, Request::Connection(request) if request.function.split('.').next() == Some(&**name));
        running::effects(state, calls, "calls it; wait until the call has ended")
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        feed::retire(context.state, name);
        ledger::remove(context, name);
        context.state.connections.remove(name).is_some()
    }
}
