//! Webhooks: addresses at which other systems report events.

use super::site;
use super::{AfterDeploy, Deployable, Export, Kind, Permission, Placement, Stage, joined, replace, semantics_of_expressions};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::declare::flow_text::any_text;
use crate::declare::unused_secrets;
use crate::state::State;
use spalla_shared::connector::Connection;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::Actor;
use spalla_shared::resource::{ResourceKey, ResourceKind};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use spalla_shared::webhook::{CompiledWebhook, Webhook};
use std::sync::Arc;

impl Deployable for Webhook {
    fn stage(&self) -> Stage {
        Stage::EquipmentUsers
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Connections)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        CompiledWebhook::new(self).map_err(joined)?;
        Ok(semantics_of_expressions(self))
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        if let Some((connection, feed)) = self.feed()
            && !after.get::<Connection>(connection).is_some_and(|declared| declared.feeds.iter().any(|known| **known == *feed))
        {
            return Err(format!("`feed` names `{connection}/{feed}`, but no connection `{connection}` has switched on a feed `{feed}`"));
        }
        self.site.as_deref().map_or(Ok(()), |name| site::check_exists(after, "site", name))
    }

    fn declare(&self, context: &mut ApplyContext, by: &Actor) -> bool {
        let changed = replace(&mut context.state.webhooks, &self.name, self.clone());
        unused_secrets::remove(context, by);
        changed
    }

    fn audit_detail(&self) -> Value {
        let (scheme, secret) = self.authentication.scheme_and_secret();
        let types = self.events.iter().map(|rule| Value::String(rule.kind.clone())).collect();
        Value::object([("types", Value::array(types)), ("authentication", scheme.into()), ("secret", Value::String(secret.clone()))])
    }
}

impl Kind for Webhook {
    /// Gateways read them in the state of the mesh group.
    const PLACEMENT: Placement<Self> = Placement::NoSite;
    const IS_IN_FLOW_TESTS: bool = false;
    const EXPORT: Export = Export { has_nested_options: true, ..Export::PLAIN };

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.webhooks.values()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.webhooks.get(name)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        Some((Verb::Connections, Place::Everywhere))
    }

    fn is_shown_to_reviewers(key: &str) -> bool {
        matches!(key, "kind" | "name" | "title")
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let is_called_there = target.kind == ResourceKind::Site && self.site.as_ref() == Some(&target.name);
        Vec::from_iter(is_called_there.then(|| format!("webhook {} is called there; change it first", self.name)))
    }

    fn is_named_by_flow(&self, document: &Value, _: Option<&Plan>) -> bool {
        any_text(document, &|key, text| key == "type" && self.events.iter().any(|event| *event.kind == *text))
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.webhooks.remove(name).is_some()
    }
}
