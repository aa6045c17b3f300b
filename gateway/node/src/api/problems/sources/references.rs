//! Settings that name something in another system, such as a department or a group, and fit no one or nearly everybody.

use crate::api::problems::source::{Find, Source, Survey};
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_engine::doors::rules::unmatched::{self, Unmatched};
use spalla_engine::state::feed::KnownRecord;
use spalla_shared::connector::Connection;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::RoleName;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

const RULE: ProblemKind = ProblemKind::notice("rule-unmatched", Verb::People, "/access/rules/{subject}");
const GROUP: ProblemKind = ProblemKind::notice("group-unmatched", Verb::Connections, "/connections/{subject}");
const TOO_WIDE: ProblemKind = ProblemKind::warning("role-for-everybody", Verb::Connections, "/connections/{subject}");
/// A smaller system can well list only the guards.
const PEOPLE_MIN: usize = 20;
/// Of the people of a system.
const WIDE_PERCENT: usize = 90;
/// What an ordinary employee does not need.
const POWERS: [Verb; 6] = [Verb::Open, Verb::Lockdown, Verb::People, Verb::Devices, Verb::Flows, Verb::Mesh];

pub const SOURCE: Source = Source { kinds: &[RULE, GROUP, TOO_WIDE], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    let mesh = survey.app.group.state().read();
    let connections = survey.connections.iter().filter_map(|row| mesh.connection(&row.name));
    let mut problems = of_rules(&mesh);
    problems.extend(connections.flat_map(|connection| of_connection(&mesh, connection)));
    problems
}

fn of_rules(mesh: &State) -> Vec<Problem> {
    let mut by_rule: BTreeMap<(&str, &str), Vec<String>> = BTreeMap::new();
    for Unmatched { rule, attribute, value } in unmatched::find(mesh.all_access_rules(), mesh.active_people()) {
        let title = if rule.title.is_empty() { &rule.name } else { &rule.title };
        let text = attribute.map_or_else(|| value.to_owned(), |name| format!("{name}: {value}"));
        by_rule.entry((&*rule.name, &**title)).or_default().push(text);
    }
    by_rule
        .into_iter()
        .map(|((name, title), texts)| RULE.of_mesh().about(name).with("title", title).with("names", texts.join(", ")))
        .collect()
}

/// The state has the roles of each record, not its groups. So a group is not found out while another one gives the same roles.
fn of_connection(mesh: &State, connection: &Connection) -> Vec<Problem> {
    if connection.roles.is_empty() {
        return Vec::new();
    }
    let is_own = |key: &str| key.split_once('/').is_some_and(|(name, _)| name == &*connection.name);
    let feeds = mesh.feeds_of_people().filter(|(key, feed)| is_own(key) && feed.full_at.is_some());
    let records: Vec<&KnownRecord> = feeds.flat_map(|(_, feed)| feed.records.values()).filter(|record| !record.is_deleted).collect();
    if records.is_empty() {
        return Vec::new();
    }
    let holders = |role: &RoleName| records.iter().filter(|record| record.roles.contains(role)).count();
    let is_wide = |role: &&RoleName| {
        let is_common = records.len() >= PEOPLE_MIN && holders(role) * 100 >= records.len() * WIDE_PERCENT;
        is_common && permission::role(mesh, role).allows.iter().any(|verb| POWERS.contains(verb))
    };
    let empty = connection.roles.iter().filter(|(_, roles)| roles.iter().any(|role| holders(role) == 0));
    let empty: Vec<&str> = empty.map(|(group, _)| &**group).collect();
    let mut wide: Vec<&str> = connection.roles.values().flatten().filter(is_wide).map(RoleName::as_str).collect();
    wide.sort_unstable();
    wide.dedup();
    let title = if connection.title.is_empty() { &connection.name } else { &connection.title };
    let found = [(GROUP, empty), (TOO_WIDE, wide)].into_iter().filter(|(_, names)| !names.is_empty());
    found.map(|(kind, names)| kind.of_mesh().about(&connection.name).with("connection", title).with("names", names.join(", "))).collect()
}
