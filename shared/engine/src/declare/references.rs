//! Which declared resources and flows name a resource, so that it can be deleted only when none is left that would fail without it.
//!
//! The gateway that proposes a deletion looks for them; `apply` does not. Flows count if they can start, or run.

use crate::command::Checked;
use crate::declare::deletion::{in_use, running_users};
use crate::{Command, Rejection, State};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::flow::settings::Reference;
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::{ResourceKey, ResourceKind};
use spalla_shared::semantics::{DELETIONS, since};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The command that deletes a resource. Rejected with `not-found`, or `conflict` if it is in use.
pub fn deletion(state: &State, resource: &ResourceKey, by: Actor) -> Result<Command, Rejection> {
    check_unused(state, resource)?;
    let checked = Checked { semantics: semantics_of_deletion(resource), declared_index: state.declared_index };
    Ok(Command::Delete { resource: resource.clone(), checked, by })
}

/// The semantics version whose builds know the kind of the resource, and can delete it.
pub fn semantics_of_deletion(resource: &ResourceKey) -> u32 {
    DELETIONS.max(since(resource.kind.as_str(), "kind"))
}

/// Rejected with `not-found`, or `conflict` if the resource is in use.
pub fn check_unused(state: &State, resource: &ResourceKey) -> Result<(), Rejection> {
    if state.declared(resource).is_none() {
        return Err(Rejection::new("not-found", format!("{resource} is not declared")));
    }
    let users: Vec<String> = references(state, resource).into_iter().chain(running_users(state, resource)).collect();
    if users.is_empty() { Ok(()) } else { Err(in_use(resource, &users)) }
}

/// Whether a text in a flow names a resource. The first argument is the key of the object that contains the text.
type NamesIt<'a> = dyn Fn(&str, &str) -> bool + 'a;

/// The resources and flows that name `resource`, each with what to do about it.
pub fn references(state: &State, resource: &ResourceKey) -> Vec<String> {
    let mut found = declared_references(state, resource);
    found.extend(settings_naming(state, resource));
    let name = &*resource.name;
    let names_it: Box<NamesIt> = match resource.kind {
        ResourceKind::Device => {
            let (site, device) = name.split_once('/').unwrap_or_default();
            let source = format!("/sites/{site}/devices/{device}");
            Box::new(move |_, text| contains_word(text, name) || contains_word(text, &source))
        }
        ResourceKind::Area => Box::new(|key, text| key == "area" && text == name),
        ResourceKind::Pool => Box::new(|key, text| key == "pool" && text == name),
        ResourceKind::Person => Box::new(|_, text| contains_word(text, &format!("user:{name}"))),
        ResourceKind::Role => Box::new(|_, text| contains_word(text, &format!("role:{name}"))),
        ResourceKind::Site => Box::new(|key, text| matches!(key, "spalla/time-zone" | "spalla/sites") && text == name),
        ResourceKind::Connection => {
            Box::new(|key, text| key == "call" && text.strip_prefix(name).is_some_and(|rest| rest.starts_with('.')))
        }
        ResourceKind::Webhook => {
            let types: BTreeSet<Arc<str>> =
                state.webhooks.get(name).into_iter().flat_map(|hook| hook.events.iter().map(|event| event.kind.clone())).collect();
            Box::new(move |key, text| key == "type" && types.contains(text))
        }
        ResourceKind::Profile
        | ResourceKind::Client
        | ResourceKind::Policy
        | ResourceKind::Connector
        | ResourceKind::Organisation
        | ResourceKind::Settings => {
            return found;
        }
    };
    let flows = used_flows(state).into_iter().filter_map(|key| Some((key, state.flows.get(key)?)));
    let is_chosen = |key: &FlowKey| {
        resource.kind == ResourceKind::Connection && state.plans.get(key).is_some_and(|plan| plan.settings.chooses_connection(name))
    };
    let flows = flows.filter(|(key, flow)| !is_chosen(key) && any_text(&flow.document, "", &*names_it));
    found.extend(flows.map(|(key, _)| format!("flow {key} uses it; deploy a version without it, or disable the flow")));
    found
}

/// Flows that can start, and those that run.
fn used_flows(state: &State) -> BTreeSet<&FlowKey> {
    state.current_flows.iter().chain(state.instances.values().map(|instance| &instance.flow)).collect()
}

/// Whether any text in `value`, with the key of the closest object that contains it, matches.
fn any_text(value: &Value, key: &str, matches: &NamesIt) -> bool {
    match value {
        Value::String(text) => matches(key, text),
        Value::Array(items) => items.iter().any(|item| any_text(item, key, matches)),
        Value::Object(fields) => fields.iter().any(|(key, value)| any_text(value, key, matches)),
        _ => false,
    }
}

/// Whether `text` contains `word`, and not only as a part of a longer name.
fn contains_word(text: &str, word: &str) -> bool {
    let is_part = |next: Option<char>| next.is_some_and(|next| next.is_alphanumeric() || matches!(next, '-' | '_' | '/' | '@'));
    text.match_indices(word).any(|(start, found)| {
        let (before, after) = (text[..start].chars().next_back(), &text[start + found.len()..]);
        // A dot can end a sentence, or continue an address.
        let continues = after.strip_prefix('.').is_some_and(|rest| is_part(rest.chars().next()));
        !is_part(before) && !is_part(after.chars().next()) && !continues
    })
}

fn declared_references(state: &State, resource: &ResourceKey) -> Vec<String> {
    let name = &resource.name;
    let mut found = Vec::new();
    match resource.kind {
        ResourceKind::Profile => {
            let devices = state.devices.values().filter(|known| known.device.profile == *name);
            found
                .extend(devices.map(|known| format!("device {} has this profile; delete it, or give it another profile", known.device.id)));
        }
        ResourceKind::Device => {
            let id = DeviceId::new(&**name);
            for device in state.devices.values().map(|known| &known.device).filter(|device| device.id != id) {
                let keys = [
                    ("opens", &device.opens),
                    ("bridge", &device.bridge),
                    ("contact", &device.contact),
                    ("watched_by", &device.watched_by),
                ];
                let keys = keys.into_iter().filter(|(_, other)| other.as_ref() == Some(&id));
                found.extend(
                    keys.map(|(key, _)| format!("device {} names it under `{key}`; change or delete that device first", device.id)),
                );
            }
            let areas = state.areas.values().filter(|area| area.doors.contains(&id));
            found.extend(areas.map(|area| format!("area {} contains it; take it out of the area first", area.name)));
            let names_it = |rules: &[Arc<str>]| rules.iter().any(|rule| rule == name);
            let clients = state.clients.values().filter(|client| names_it(&client.commands) || names_it(&client.publish_as));
            found.extend(clients.map(|client| format!("client {} may use it; change its permissions first", client.name)));
        }
        ResourceKind::Area => {
            let policies = state.policies.values().filter(|policy| policy.applies_to.areas.contains(name));
            found.extend(policies.map(|policy| format!("policy {} applies to it; change the policy first", policy.name)));
        }
        ResourceKind::Connector => {
            let users = state.connections.values().filter(|connection| connection.connector == *name);
            found.extend(users.map(|connection| format!("connection {} uses it; delete the connection first", connection.name)));
        }
        ResourceKind::Person => found.extend(policies_naming(state, &format!("user:{name}"))),
        ResourceKind::Role => {
            let people = state.people.values().filter(|person| person.roles.contains(name));
            found.extend(people.map(|person| format!("{} has this role; take it away first", person.id)));
            let connections = state.connections.values().filter(|connection| connection.roles.values().flatten().any(|role| role == name));
            found
                .extend(connections.map(|connection| format!("connection {} gives this role to people; change it first", connection.name)));
            found.extend(policies_naming(state, &format!("role:{name}")));
        }
        ResourceKind::Site => found.extend(site_references(state, name)),
        ResourceKind::Pool
        | ResourceKind::Client
        | ResourceKind::Policy
        | ResourceKind::Webhook
        | ResourceKind::Connection
        | ResourceKind::Organisation
        | ResourceKind::Settings => {}
    }
    found
}

/// The values of settings that name `resource`, and the settings of a building that is deleted.
fn settings_naming(state: &State, resource: &ResourceKey) -> Vec<String> {
    let is_named = |(reference, name): (Reference, &str)| {
        let kinds: &[ResourceKind] = match reference {
            Reference::Site => &[ResourceKind::Site],
            Reference::Device | Reference::Door => &[ResourceKind::Device],
            Reference::Area => &[ResourceKind::Area],
            Reference::Place => &[ResourceKind::Area, ResourceKind::Device],
            Reference::Role => &[ResourceKind::Role],
            Reference::Person => &[ResourceKind::Person],
            Reference::Pool => &[ResourceKind::Pool],
            Reference::Connection => &[ResourceKind::Connection],
        };
        kinds.contains(&resource.kind) && *name == *resource.name
    };
    let mut found = BTreeSet::new();
    for (title, settings) in &state.settings {
        if resource.kind == ResourceKind::Site && settings.site.as_ref().is_some_and(|site| *site.as_str() == *resource.name) {
            found.insert(format!("settings {title} are for it; delete them first"));
        }
        let plans = state.plans.iter().filter(|(key, _)| key.has_name(&settings.flow));
        for setting in plans.flat_map(|(_, plan)| &plan.settings.settings) {
            if settings.values.get(&setting.name).is_some_and(|value| setting.names(value).any(is_named)) {
                found.insert(format!("`{}` of the settings {title} names it; choose another value first", setting.name));
            }
        }
    }
    for plan in used_flows(state).into_iter().filter_map(|key| state.plans.get(key)) {
        let flow = plan.key.full_name();
        let is_replaced = |name: &Arc<str>| state.settings.get(&*flow).is_some_and(|settings| settings.values.contains_key(name));
        let defaults = plan.settings.settings.iter().filter(|setting| !is_replaced(&setting.name));
        for setting in defaults.filter(|setting| setting.names(&setting.default).any(is_named)) {
            found.insert(format!("it is the default of `{}` of flow {flow}; set another value for all buildings first", setting.name));
        }
    }
    found.into_iter().collect()
}

fn policies_naming(state: &State, actor: &str) -> Vec<String> {
    let names_it = |rules: &[Arc<str>]| rules.iter().any(|rule| **rule == *actor);
    let policies = state.policies.values().filter(|policy| {
        names_it(&policy.applies_to.holders) || policy.require.approval.as_ref().is_some_and(|approval| names_it(&approval.by))
    });
    policies.map(|policy| format!("policy {} names {actor}; change the policy first", policy.name)).collect()
}

fn site_references(state: &State, site: &Arc<str>) -> Vec<String> {
    let is_here = |other: &str| *other == **site;
    let gateways = state.roster.members.iter().filter(|(_, member)| is_here(member.site.as_str())).map(|(node, _)| *node);
    let running = state.nodes.iter().filter(|(_, node)| is_here(node.site.as_str())).map(|(node, _)| *node);
    let gateways: BTreeSet<_> = gateways.chain(running).collect();
    let mut found: Vec<String> =
        gateways.into_iter().map(|node| format!("gateway {node} is there; remove it from the mesh first")).collect();
    let devices = state.devices.keys().filter(|device| is_here(device.site().as_str()));
    found.extend(devices.map(|device| format!("device {device} is there; delete the device first")));
    let connections = state.connections.values().filter(|connection| connection.reachable_from.contains(site));
    found.extend(connections.map(|connection| format!("connection {} is reached from there; change it first", connection.name)));
    let webhooks = state.webhooks.values().filter(|webhook| webhook.site.as_ref() == Some(site));
    found.extend(webhooks.map(|webhook| format!("webhook {} is called there; change it first", webhook.name)));
    let roles = state.roles.values().filter(|role| role.sites.contains(site));
    found.extend(roles.map(|role| format!("role {} applies there; change the role first", role.name)));
    found
}

#[cfg(test)]
mod tests;
