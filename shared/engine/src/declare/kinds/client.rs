//! Service clients. None can command a device that opens something.

use super::device::{can_open, convention, login_change};
use super::{AfterDeploy, Deployable, Export, Index, Kind, Permission, Placement, Stage, replace, text_list};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::state::State;
use spalla_shared::device::Profile;
use spalla_shared::device::convention::Codec;
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::{Client, Device, ResourceKey, ResourceKind};
use spalla_shared::semantics::BASELINE;
use spalla_shared::topic::is_level;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use std::sync::Arc;

impl Deployable for Client {
    fn stage(&self) -> Stage {
        Stage::EquipmentUsers
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Connections)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        if !is_level(&self.name) {
            return Err("a client needs a name without `/`, `+`, `#` and `$`".into());
        }
        for (key, filters) in [("subscribe", &self.subscribe), ("publish", &self.publish)] {
            for filter in filters {
                self.check_filter(key, filter).map_err(|problem| format!("{key}: {problem}"))?;
            }
        }
        Ok(BASELINE)
    }

    /// A group may gain a device that opens something later: the broker checks each message.
    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        let mut named = self.commands.iter().chain(&self.publish_as).filter(|rule| !rule.starts_with("group:"));
        if let Some(id) = named.find(|id| after.get::<Device>(id).is_none()) {
            return Err(format!("`{id}` is not a declared device"));
        }
        if let Some((_, door)) = self.commands.iter().filter_map(|rule| after.index::<DoorsByRule>().0.get(&**rule).cloned()).min() {
            return Err(format!("`commands` covers `{door}`, which can open something: only flows and grants may do that"));
        }
        // Filters with wildcards may cover such topics: they are refused for each message.
        let topics = self.publish.iter().filter(|filter| !filter.contains(['+', '#']));
        let opening = topics.filter_map(|topic| Some((after.index::<DoorsByTopic>().opened_by(topic)?, topic)));
        match opening.min_by_key(|((position, _), _)| *position) {
            Some(((_, door), topic)) => Err(format!("`publish` lists `{topic}`, which opens `{door}`: only flows and grants may do that")),
            None => Ok(()),
        }
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        // As for devices: files contain no password.
        let declared = context.state.clients.get(&self.name);
        let password_hash = self.password_hash.clone().or_else(|| declared?.password_hash.clone());
        replace(&mut context.state.clients, &self.name, Self { password_hash, ..self.clone() })
    }

    fn audit_detail(&self) -> Value {
        Value::object([
            ("subscribe", text_list(&self.subscribe)),
            ("publish", text_list(&self.publish)),
            ("commands", text_list(&self.commands)),
            ("publish_as", text_list(&self.publish_as)),
            ("login", Value::from(login_change(self.is_revoked(), self.has_password()))),
        ])
    }
}

impl Kind for Client {
    /// Brokers read them in the state of the mesh group.
    const PLACEMENT: Placement<Self> = Placement::NoSite;
    const IS_IN_FLOW_TESTS: bool = false;
    const EXPORT: Export = Export { internal_keys: &["password_hash"], ..Export::PLAIN };

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.clients.values()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.clients.get(name)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        Some((Verb::Connections, Place::Everywhere))
    }

    fn is_shown_to_reviewers(key: &str) -> bool {
        matches!(key, "kind" | "name" | "title")
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let may_use = target.kind == ResourceKind::Device && self.commands.iter().chain(&self.publish_as).any(|rule| *rule == target.name);
        Vec::from_iter(may_use.then(|| format!("client {} may use it; change its permissions first", self.name)))
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.clients.remove(name).is_some()
    }
}

/// A device that can open something, after its position among them. An error names the first one.
type Door = (usize, DeviceId);

fn doors<'a>(after: &AfterDeploy<'a>) -> impl Iterator<Item = (Door, &'a Device)> {
    after.all::<Device>().filter(|device| can_open(after, device)).enumerate().map(|(at, device)| ((at, device.id.clone()), device))
}

/// The first door that each rule (`site/name`, `group:<name>`) selects.
struct DoorsByRule(BTreeMap<String, Door>);

impl Index for DoorsByRule {
    fn build(after: &AfterDeploy) -> Self {
        let mut first = BTreeMap::new();
        for (door, device) in doors(after) {
            for rule in device.groups.iter().map(|group| format!("group:{group}")).chain([device.id.to_string()]) {
                first.entry(rule).or_insert_with(|| door.clone());
            }
        }
        Self(first)
    }
}

/// The first door with each command topic.
struct DoorsByTopic(BTreeMap<String, Door>);

impl Index for DoorsByTopic {
    fn build(after: &AfterDeploy) -> Self {
        let mut first = BTreeMap::new();
        for (door, device) in doors(after) {
            let compiled = after.get::<Profile>(&device.profile).and_then(|profile| convention(after, profile));
            let codec = compiled.and_then(|compiled| Codec::bind(compiled, &device.id, &device.parameters).ok());
            for topic in codec.iter().flat_map(Codec::command_topics) {
                first.entry(topic.to_owned()).or_insert_with(|| door.clone());
            }
        }
        Self(first)
    }
}

impl DoorsByTopic {
    /// A topic below a command topic counts too, as in [`Codec::commands_below`].
    fn opened_by(&self, topic: &str) -> Option<Door> {
        let parents = topic.match_indices('/').map(|(end, _)| &topic[..end]);
        parents.chain([topic]).filter_map(|command| self.0.get(command)).min().cloned()
    }
}
