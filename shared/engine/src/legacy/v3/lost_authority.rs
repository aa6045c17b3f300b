//! Reports to the operators, once at the upgrade, who loses an authority that earlier versions gave by mistake.

use crate::core::context::ApplyContext;
use crate::core::permission::{self, Sites};
use crate::core::work_items;
use crate::declare::sources::feed;
use crate::legacy::Rules;
use crate::people::doubts::label;
use crate::state::State;
use crate::state::feed::FeedState;
use spalla_shared::connector::Connection;
use spalla_shared::id::RoleName;
use spalla_shared::resource::{Person, Role};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

/// Names in one list of a task, and lists in one task. The rest is counted.
const NAMES_MAX: usize = 25;

/// Follows an accepted `EnableSemantics`. `before`: the rules until this entry.
pub(crate) fn report(context: &mut ApplyContext, before: Rules) {
    // A new mesh starts with version 1, which had neither roll calls nor feeds.
    let is_upgrade = before >= Rules::of_version(2) && !before.roles_need_their_source() && context.state.rules().roles_need_their_source();
    if !is_upgrade || context.state.group.site().is_some() {
        return;
    }
    let mut tasks = Vec::from_iter(describe_roll_call(context.state));
    tasks.extend(describe_flows(context.state));
    let mut connections = Vec::new();
    for (key, known) in context.state.feeds_of_people() {
        let (connection, name) = key.split_once('/').unwrap_or_default();
        let Some(connection) = context.state.connections.get(connection) else { continue };
        let feed = context.state.connector(&connection.connector).and_then(|connector| connector.feeds.get(name));
        if feed.is_some_and(|feed| feed.mixes_departments_with_groups()) && !connection.roles.is_empty() {
            tasks.extend(describe_departments(context.state, connection, known));
            connections.push(connection.name.clone());
        }
    }
    for connection in connections {
        feed::restart(context.state, &connection);
    }
    for task in tasks {
        work_items::ask_operators(context, &task, Value::empty_object());
    }
}

fn describe_roll_call(state: &State) -> Option<String> {
    let mut losers: BTreeMap<&RoleName, Vec<String>> = BTreeMap::new();
    for person in state.people.values().filter(|person| person.is_active()) {
        let roles: Vec<Role> = person.roles.iter().map(|name| permission::role(state, name)).collect();
        let kept = Sites::of(roles.clone(), Verb::Muster);
        for (name, role) in person.roles.iter().zip(roles) {
            let had = Sites::of([role], Verb::Approve);
            if had.clone().and(kept.clone()) != had {
                losers.entry(name).or_default().push(label(person));
            }
        }
    }
    let mut lists: Vec<String> = losers.into_iter().map(|(role, people)| format!("with the role {role}: {}", join(people, ", "))).collect();
    for token in state.identity.api_tokens.values() {
        if token.allows.contains(&Verb::Approve) && !permission::with_muster(token.allows.clone(), false).contains(&Verb::Muster) {
            lists.push(format!("the API token {}", token.name));
        }
    }
    if lists.is_empty() {
        return None;
    }
    Some(format!(
        "Since the upgrade, changing a roll call needs the permission muster. Give the role fire-warden to those who need it, or add the \
         permission to their role or token. These can no longer mark others, label a drill or finish a roll call: {}",
        join(lists, "; ")
    ))
}

/// Before, a flow without `spalla/permission` needed only `start`, whatever it did.
fn describe_flows(state: &State) -> Option<String> {
    let mut flows = Vec::new();
    for plan in state.current_plans().filter(|plan| plan.stated_permission.is_none()) {
        let permission = state.permission_to_start(plan);
        if permission != Verb::Start {
            flows.push(format!("{} needs {permission}", plan.key.full_name()));
        }
    }
    if flows.is_empty() {
        return None;
    }
    Some(format!(
        "Since the upgrade, starting a flow by hand needs the permission for what it and its sub-flows do to doors. To let everybody start \
         one as before, deploy it with spalla/permission: start. The permission start is no longer enough for these: {}",
        join(flows, ", ")
    ))
}

fn describe_departments(state: &State, connection: &Connection, feed: &FeedState) -> Option<String> {
    let listed = feed.records.iter().filter_map(|(id, record)| Some((state.people.get(&**id)?, record)));
    let listed: Vec<_> = listed.filter(|(person, _)| person.is_active()).collect();
    // The connectors of release 0.1.0 reported the department only as a group.
    let has_departments = listed.iter().any(|(person, _)| person.department().is_some());
    let mut lists = Vec::new();
    for (group, roles) in &connection.roles {
        let is_in = |person: &Person| !has_departments || person.department().is_some_and(|own| own.eq_ignore_ascii_case(group));
        for role in roles {
            let holders = listed.iter().filter(|(person, record)| record.roles.contains(role) && is_in(person));
            let people: Vec<String> = holders.map(|(person, _)| label(person)).collect();
            if !people.is_empty() {
                lists.push(format!("the role {role}, unless they are in a group {group}: {}", join(people, ", ")));
            }
        }
    }
    if lists.is_empty() {
        return None;
    }
    Some(format!(
        "Since the upgrade, a department gives a role only if the connection {} lists it as department:NAME under its roles. Add that where \
         it was meant. With the next run, these people lose {}",
        connection.name,
        join(lists, "; ")
    ))
}

fn join(mut names: Vec<String>, separator: &str) -> String {
    if names.len() > NAMES_MAX {
        let more = names.split_off(NAMES_MAX).len();
        names.push(format!("and {more} more"));
    }
    names.join(separator)
}
