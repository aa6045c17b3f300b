//! Settings that name something in another system, such as a department or a group, and fit no one or nearly everybody.

use crate::api::problems::source::{Find, Source, Survey};
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_engine::doors::rules::unmatched::{self, Unmatched};
use spalla_shared::connector::Connection;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::RoleName;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};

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
    // A feed keeps the records of leavers, and two feeds can list one person.
    let records = feeds.flat_map(|(_, feed)| feed.records.iter()).filter(|(_, record)| !record.is_deleted && !record.is_deactivated);
    let mut people: BTreeMap<&str, BTreeSet<&RoleName>> = BTreeMap::new();
    for (id, record) in records {
        people.entry(&**id).or_default().extend(&record.roles);
    }
    if people.is_empty() {
        return Vec::new();
    }
    let holders = |role: &RoleName| people.values().filter(|roles| roles.contains(&role)).count();
    let is_wide = |role: &&RoleName| {
        let is_common = people.len() >= PEOPLE_MIN && holders(role) * 100 >= people.len() * WIDE_PERCENT;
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use spalla_consensus::Group;
    use spalla_engine::declare::validation;
    use spalla_engine::state::feed::{FeedState, KnownRecord};
    use spalla_shared::id::Actor;
    use spalla_shared::resource;
    use spalla_shared::time::Timestamp;
    use std::sync::Arc;

    const HR: &str = "
kind: connector
name: hr
version: 1
base: https://hr.example.com
feeds:
  staff: &feed
    { every: PT5M, request: { path: /u }, records: '.[]', map: ., deleted: .gone, full_sync_every: P1D, into: person, max_deletions_percent: 10 }
  contractors: *feed
---
{ kind: connection, name: hr, connector: hr, feeds: [ staff, contractors ], roles: { Security: [ guard ], Staff: [ host ] } }
";

    async fn declare(text: &str) -> Arc<LocalGroup> {
        let group = LocalGroup::new(1, &[]);
        group.change(|mesh| mesh.semantics = spalla_shared::semantics::VERSION);
        let command = validation::deploy(&group.state().read(), resource::read(text).unwrap(), Actor::system()).unwrap();
        group.propose(command).await.unwrap().reply.unwrap();
        group
    }

    fn describe(problems: &[Problem]) -> Vec<String> {
        problems.iter().map(|problem| format!("{} {}: {}", problem.kind, problem.subject, problem.values["names"])).collect()
    }

    /// So many people with these roles. The word `left` makes them leavers.
    fn feed(rows: &[(usize, &str)]) -> FeedState {
        let records = rows.iter().flat_map(|(count, words)| {
            let roles = words.split(' ').filter(|word| *word != "left").map(RoleName::from).collect();
            std::iter::repeat_n(KnownRecord { roles, is_deactivated: words.contains("left"), ..KnownRecord::default() }, *count)
        });
        let records = records.enumerate().map(|(number, record)| (Arc::from(format!("p{number}")), record));
        FeedState { records: Arc::new(records.collect()), full_at: Some(Timestamp(1)), ..FeedState::default() }
    }

    #[test]
    fn a_rule_is_reported_with_the_names_that_no_active_person_has() {
        let text = "
{ kind: person, id: anna, department: sales, attributes: { shift: Night } }
---
{ kind: person, id: ben, department: Legal, active: false }
---
{ kind: access-rule, name: fits, departments: [ Sales ], attributes: { shift: [ night ] }, doors: [ hq/front ] }
---
{ kind: access-rule, name: stale, departments: [ Legal, Sales ], attributes: { shift: [ day, night ] }, doors: [ hq/front ] }
";
        let mut mesh = State::new(spalla_shared::id::GroupId::mesh());
        for declared in resource::read(text).unwrap() {
            match declared {
                resource::Resource::Person(person) => mesh.people.insert(person.id.clone(), person),
                resource::Resource::AccessRule(rule) => _ = mesh.access_rules.rules.insert(rule.name.clone(), rule.into()),
                _ => unreachable!(),
            }
        }
        assert_eq!(describe(&of_rules(&mesh)), ["rule-unmatched stale: Legal, shift: day"]);
    }

    #[tokio::test]
    async fn a_group_is_reported_if_it_has_no_one_or_gives_power_to_nearly_everybody() {
        const EMPTY: &str = "group-unmatched hr: Security";
        const WIDE: &str = "role-for-everybody hr: guard";
        let (group, none) = (declare(HR).await, FeedState::default);
        let cases = [
            ("a few guards", feed(&[(2, "guard host"), (28, "host")]), none(), None),
            ("no guard", feed(&[(30, "host")]), none(), Some(EMPTY)),
            ("not read to the end", FeedState { full_at: None, ..feed(&[(30, "host")]) }, none(), None),
            ("the only guard has left", feed(&[(1, "guard left"), (30, "host")]), none(), Some(EMPTY)),
            ("guards in the other feed", feed(&[(30, "host")]), feed(&[(1, "guard")]), None),
            ("90 %", feed(&[(18, "guard"), (2, "host")]), none(), Some(WIDE)),
            ("85 %", feed(&[(17, "guard"), (3, "host")]), none(), None),
            ("a small system", feed(&[(19, "guard host")]), none(), None),
            ("many leavers", feed(&[(20, "guard host"), (50, "host left")]), none(), Some(WIDE)),
            ("everybody in both feeds", feed(&[(20, "host")]), feed(&[(20, "guard")]), Some(WIDE)),
        ];
        for (case, staff, contractors, expected) in cases {
            let found = group.change(|mesh| {
                mesh.feeds.insert("hr/staff".into(), staff);
                mesh.feeds.insert("hr/contractors".into(), contractors);
                describe(&of_connection(mesh, mesh.connection("hr").unwrap()))
            });
            assert_eq!(found, Vec::from_iter(expected), "{case}");
        }
    }
}
