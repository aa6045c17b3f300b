//! Connectors: how to call a kind of system. The state keeps earlier versions while open calls use them.

use super::flow::check_callers;
use super::{AfterDeploy, Deployable, Index, Kind, Permission, Placement, Stage, joined, semantics_of_expressions};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::declare::sources::feed;
use crate::state::State;
use spalla_shared::connector::{CompiledConnector, Connection, Connector};
use spalla_shared::id::Actor;
use spalla_shared::resource::ResourceKey;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use std::sync::Arc;

impl Deployable for Connector {
    fn stage(&self) -> Stage {
        Stage::Definitions
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Connections)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        let compiled = CompiledConnector::new(self).map_err(joined)?;
        Ok(semantics_of_expressions(self).max(compiled.semantics()))
    }

    /// Connections that already use the connector must still fit it.
    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        for user in after.index::<UnchangedConnections>().0.get(&self.name).into_iter().flatten() {
            Connection::check(user, self).map_err(|error| format!("connection `{}` no longer fits it: {error}", user.name))?;
            check_callers(after, &user.name)?;
            super::system_door::check_doors_of(after, &user.name)?;
        }
        Ok(())
    }

    fn conflict(&self, state: &State) -> Option<String> {
        let (newest, known) = state.connectors.get(&self.name)?.last_key_value()?;
        if self.version < *newest {
            return Some(format!("version {newest} is declared already; increase `version`"));
        }
        (self.version == *newest && **known != *self)
            .then(|| format!("version {newest} is declared with different content; increase `version`"))
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        if Self::find(context.state, &self.name) == Some(self) {
            return false;
        }
        context.state.add_connector(self);
        let users: Vec<Arc<str>> =
            context.state.connections.values().filter(|user| user.connector == self.name).map(|user| user.name.clone()).collect();
        users.iter().for_each(|user| feed::restart(context.state, user));
        true
    }

    fn audit_detail(&self) -> Value {
        Value::object([("version", Value::from(self.version))])
    }
}

impl Kind for Connector {
    /// Flows of site groups call other systems too.
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.connectors.keys().filter_map(|name| Self::find(state, name))
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.connector(name).map(AsRef::as_ref)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        Some((Verb::Connections, Place::Everywhere))
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn references_to(&self, _: &ResourceKey) -> Vec<String> {
        Vec::new()
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.connectors.remove(name).is_some()
    }
}

/// The connections that the deploy does not contain, by connector.
struct UnchangedConnections(BTreeMap<Arc<str>, Vec<Connection>>);

impl Index for UnchangedConnections {
    fn build(after: &AfterDeploy) -> Self {
        let mut users: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for connection in after.unchanged::<Connection>() {
            users.entry(connection.connector.clone()).or_default().push(connection.clone());
        }
        Self(users)
    }
}
