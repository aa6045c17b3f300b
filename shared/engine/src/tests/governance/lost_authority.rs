//! The upgrade lists who loses an authority that was given by mistake.

use crate::Command;
use crate::command::{FeedChange, FeedCommand};
use crate::state::work_item::WorkItemKind;
use crate::tests::harness::{Harness, json};
use spalla_shared::id::{Actor, NodeId};
use spalla_shared::resource::read;
use spalla_shared::semantics::{GOVERNANCE, VERSION};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

const RESOURCES: &str = "
kind: connector
name: directory
version: 1
base: https://hr.example.com
feeds:
  people:
    every: PT5M
    request: { path: /u }
    records: '.[]'
    map: '{ id, department: .department[0], groups: ((.groups // []) + (.department // [])) }'
    deleted: .gone
    full_sync_every: P1D
    max_deletions_percent: 50
    into: person
---
{ kind: connection, name: ad, connector: directory, feeds: [ people ], roles: { Security: [ guard ] } }
---
{ kind: person, id: ravi, roles: [ host ] }
---
{ kind: person, id: wanda, roles: [ host, fire-warden ] }
---
document: { dsl: '1.0.3', namespace: test, name: lock, version: '1.0.0', metadata: { spalla/permission: lockdown } }
do: [ { pause: { wait: PT1S } } ]
---
document: { dsl: '1.0.3', namespace: test, name: wrapper, version: '1.0.0' }
do: [ { lock: { run: { workflow: { namespace: test, name: lock, version: latest } } } } ]
";

#[test]
fn the_upgrade_lists_who_loses_the_roll_call_a_flow_or_the_role_of_a_department() {
    let mut mesh = Harness::new(&[]);
    mesh.state.semantics = GOVERNANCE;
    mesh.apply(crate::declare::validation::deploy(&mesh.state, read(RESOURCES).unwrap(), Actor::system()).unwrap()).reply.unwrap();
    let changed = |id: &str, department: &str| {
        let data = json(&format!(r#"{{ "id": "{id}", "department": "{department}", "groups": ["Security"] }}"#));
        FeedChange::Changed { id: id.into(), digest: 1, data }
    };
    let page = FeedCommand::Page {
        connection: "ad".into(),
        feed: "people".into(),
        run: 1,
        part: 0,
        is_full: true,
        started_at: Timestamp(0),
        changes: vec![changed("gus", "Facility"), changed("intern", "Security")],
        page: Value::Null,
        cursor: Value::Int(7),
        is_last: true,
    };
    mesh.apply(Command::Feed(page)).reply.unwrap();
    let node = NodeId(1);
    mesh.apply(Command::NodeUp { node, site: "hq".into(), boot: 1, version: "1".into(), api: None }).reply.unwrap();
    mesh.apply(Command::ReportSemantics { node, semantics: VERSION }).reply.unwrap();
    for _ in 0..2 {
        mesh.apply(Command::EnableSemantics { version: VERSION }).reply.unwrap();
    }
    let titles = mesh.state.work_items.values().map(|item| match &item.kind {
        WorkItemKind::Task { title, .. } => title.to_string(),
        other => panic!("{other:?}"),
    });
    let titles: Vec<String> = titles.collect();
    let ends = [
        "roll call: with the role host: ravi",
        "for these: test/wrapper needs lockdown",
        "lose the role guard, unless they are in a group Security: intern",
    ];
    assert!(titles.len() == 3 && ends.iter().all(|end| titles.iter().any(|title| title.ends_with(end))), "{titles:?}");
    let feed = &mesh.state.feeds["ad/people"];
    assert!(feed.is_requested && feed.cursor.is_null(), "everything is read at once");
}
