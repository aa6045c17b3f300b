//! Which names in the record of a person can give a role. A key of `roles` of a connection is the name of a group, or `department:NAME`.
//! Neither matches the other: a department is a free text, which other people maintain than those who own a group.

use super::{CompiledFeed, Connection, Feed, FeedPage};
use crate::expression::Expression;
use crate::value::Value;
use std::sync::Arc;

const DEPARTMENT_PREFIX: &str = "department:";
/// The field in which a corrected `map` returns the groups and the department apart. It is not stored.
const APART: &str = "role_sources";

/// A part of `map` with which a released connector reports the department as a group. Meshes keep the connectors that they have deployed,
/// also as copies under other names.
struct Mixture {
    released: &'static str,
    groups: &'static str,
    department: &'static str,
}

const MIXTURES: [Mixture; 8] = [
    Mixture { released: "groups: ((.groups // []) + (.department // []))", groups: ".groups", department: ".department[0]" },
    Mixture { released: "groups: ((.groups // []) + (.departmentNumber // []))", groups: ".groups", department: ".departmentNumber[0]" },
    Mixture {
        released: r#"groups: ([ (.memberOf // [])[] | capture("^[cC][nN]=(?<name>[^,]+)").name ] + (.department // []))"#,
        groups: MEMBER_OF,
        department: ".department[0]",
    },
    Mixture {
        released: r#"groups: ([ (.memberOf // [])[] | capture("^[cC][nN]=(?<name>[^,]+)").name ] + (.departmentNumber // []))"#,
        groups: MEMBER_OF,
        department: ".departmentNumber[0]",
    },
    Mixture {
        released: "groups: [ $unit.descriptor, $unit.id | values ]",
        groups: "[ $unit.id | values ]",
        department: "$unit.descriptor",
    },
    Mixture { released: "groups: [ .department | select(. != null) ]", groups: "[]", department: ".department" },
    Mixture { released: "groups: [ .departmentName | values ]", groups: "[]", department: ".departmentName" },
    Mixture { released: "groups: [ .department_id | select(.) | .[1] ]", groups: "[]", department: "(.department_id // [])[1]" },
];
const MEMBER_OF: &str = r#"[ (.memberOf // [])[] | capture("^[cC][nN]=(?<name>[^,]+)").name ]"#;

impl Feed {
    /// Whether it is a feed of people from a release that reported departments as groups. `apply` asks this, so the answer for a connector
    /// must never change.
    pub fn mixes_departments_with_groups(&self) -> bool {
        self.mixture().is_some()
    }

    fn mixture(&self) -> Option<&'static Mixture> {
        MIXTURES.iter().find(|mixture| self.into.is_some() && self.map.contains(mixture.released))
    }
}

impl CompiledFeed {
    /// Makes a feed that [mixes them](Feed::mixes_departments_with_groups) also return groups and department apart. Its own fields stay,
    /// because the filter of a connection may read them.
    pub fn separate_departments(&mut self) -> Result<(), String> {
        let Some(Mixture { released, groups, department }) = self.feed.mixture() else { return Ok(()) };
        let corrected =
            self.feed.map.replace(released, &format!("{released}, {APART}: {{ groups: ({groups}), department: ({department}) }}"));
        let map =
            Expression::parse(&corrected).map_err(|error| format!("`map` reports departments as groups ({error}); update the connector"));
        self.map = Some(map?);
        Ok(())
    }
}

impl FeedPage {
    /// Replaces `groups` of each person with the names that can match `roles` of the connection.
    pub fn name_role_sources(&mut self, connection: &Connection) {
        for record in &mut self.records {
            let Some(Value::Object(fields)) = &mut record.data else { continue };
            let fields = Arc::make_mut(fields);
            let apart = fields.remove(APART);
            let field = |name: &str| apart.as_ref().map_or_else(|| fields.get(name), |apart| apart.get(name));
            let groups = field("groups").and_then(Value::as_array).unwrap_or_default();
            let is_group = |name: &&Value| name.as_str().and_then(department_in).is_none();
            let mut names: Vec<Value> = groups.iter().filter(is_group).cloned().collect();
            // Some systems have numbers for departments.
            if let Some(department) = field("department").filter(|name| !name.is_null()).map(Value::to_text) {
                let is_own = |key: &&Arc<str>| department_in(key).is_some_and(|name| name.eq_ignore_ascii_case(department.trim()));
                names.extend(connection.roles.keys().filter(is_own).cloned().map(Value::String));
            }
            if !names.is_empty() || fields.contains_key("groups") {
                fields.insert("groups".into(), Value::array(names));
            }
        }
    }
}

/// The department that a key of `roles` names. The prefix ignores case, as the groups of a directory do.
fn department_in(key: &str) -> Option<&str> {
    let (prefix, name) = key.split_at_checked(DEPARTMENT_PREFIX.len())?;
    prefix.eq_ignore_ascii_case(DEPARTMENT_PREFIX).then(|| name.trim())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connector::{Answer, CompiledConnector, FeedRecord, PageContext};
    use crate::resource::{Resource, read};
    use crate::time::Timestamp;

    fn connection(keys: &str) -> Connection {
        match read(&format!("{{ kind: connection, name: hr, connector: hr, roles: {{ {keys} }} }}")).unwrap().pop() {
            Some(Resource::Connection(connection)) => connection,
            other => panic!("{other:?}"),
        }
    }

    fn groups(record: &FeedRecord) -> Vec<&str> {
        let groups = record.data.as_ref().and_then(|data| data.get("groups")?.as_array()).unwrap_or_default();
        groups.iter().filter_map(Value::as_str).collect()
    }

    /// The first person in the example of each of these connectors is in the department `Facility`, and in no group of that name.
    #[test]
    fn in_no_connector_of_any_release_a_department_counts_as_a_group() {
        let connection = connection("'department:facility': [ host ], 'department:Facility - E': [ host ]");
        let mut checked = 0;
        for release in ["", "tests/baseline/2/", "tests/baseline/3/"] {
            for file in std::fs::read_dir(format!("{}/../{release}config/connectors", env!("CARGO_MANIFEST_DIR"))).unwrap() {
                let text = std::fs::read_to_string(file.unwrap().path()).unwrap();
                if !text.contains("into: person") || !text.contains("department") {
                    continue;
                }
                let Some(Resource::Connector(connector)) = read(&text).unwrap().into_iter().next() else { panic!("{text}") };
                let name = format!("{release}{}", connector.name);
                let mut feed =
                    CompiledConnector::new(&connector).unwrap().feeds.into_values().find(|feed| feed.feed.into.is_some()).unwrap();
                assert_eq!(feed.feed.mixes_departments_with_groups(), !release.is_empty(), "{name}");
                feed.separate_departments().unwrap();
                let example = &feed.feed.examples[0];
                let answer = Answer { status: 200, headers: example.headers.clone(), body: example.response.clone() };
                let now = Timestamp::parse_rfc3339("2026-12-18T00:00:00Z").unwrap();
                let context = PageContext { parameters: connection.parameters(&connector), now, ..PageContext::default() };
                let mut page = feed.read(&answer, &context).unwrap();
                page.name_role_sources(&connection);
                let mut groups = groups(&page.records[0]);
                assert!(groups.pop().is_some_and(|last| last.starts_with(DEPARTMENT_PREFIX)), "{name}: {page:?}");
                assert!(groups.iter().all(|group| !group.starts_with("Facility")), "{name}: {groups:?}");
                assert_eq!(groups.iter().any(|group| group.eq_ignore_ascii_case("guards")), text.contains("ldaps://"), "{name}");
                checked += 1;
            }
        }
        assert_eq!(checked, 20);
    }

    #[test]
    fn a_group_does_not_count_as_a_department() {
        let data = Value::from_json(r#"{ "groups": ["Security", "Department:Security"], "department": "Sales" }"#).ok();
        let mut page = FeedPage { records: vec![FeedRecord { data, ..FeedRecord::default() }], ..FeedPage::default() };
        page.name_role_sources(&connection("'department:Security': [ guard ]"));
        assert_eq!(groups(&page.records[0]), ["Security"]);
    }
}
