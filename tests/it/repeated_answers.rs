//! A client that has lost the response to its answer sends the answer again.

use crate::PROGRAM;
use serde_json::json;
use spalla_api::PageQuery;
use spalla_api::resources::pending_changes::ListPendingChanges;
use spalla_tests::{Mesh, until};

const FLOW: &str = "
document: { dsl: '1.0.3', namespace: it, name: SCOPE, version: '1.0.0', metadata: { spalla/scope: SCOPE } }
do:
  - ask: { call: human.approval, with: { to: 'user:ben', question: 'Admit?', choices: [approve, reject] } }
";

#[tokio::test]
async fn a_repeated_answer_is_a_duplicate_for_every_kind_of_work_item() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.declare("{ kind: person, id: anna, roles: [operator] }\n---\n{ kind: person, id: ben, roles: [operator] }").await;
    let (anna, ben) = (api.log_in("anna").await, api.log_in("ben").await);
    let mut items = Vec::new();
    for scope in ["mesh", "site"] {
        api.declare(&FLOW.replace("SCOPE", scope)).await;
        let instance = api.start_flow(&format!("it/{scope}"), &json!({})).await;
        let id = until("the flow asks", async || {
            let list = ben.get("/work-items").await;
            Some(list.data().as_array()?.iter().find(|item| item["instance"] == instance)?["id"].as_str()?.to_owned())
        });
        items.push((scope, id.await, None));
    }
    let rule = "applies_to: { actions: [change] }, require: { approval: { by: ['role:operator'] } }";
    api.declare(&format!("{{ kind: policy, name: four-eyes, mode: enforce, {rule} }}")).await;
    for person in ["cem", "dora"] {
        anna.declare(&format!("{{ kind: person, id: {person}, roles: [guard] }}")).await;
    }
    let changes = ben.expect(|| ListPendingChanges { query: PageQuery::default() }).await.data;
    items.push(("change", changes[0].work_items[0].to_string(), None));
    items.push(("change with a key", changes[1].work_items[0].to_string(), Some("k")));

    let mut unrecognised = Vec::new();
    for (kind, id, key) in items {
        let (path, answer) = (format!("/work-items/{id}/complete"), json!({ "choice": "approve", "key": key }));
        let first = ben.post_with_retry(&path, &answer).await;
        assert_eq!(first.status, 200, "{kind}: {}", first.text);
        let again = ben.post_with_retry(&path, &answer).await;
        if again.status != 200 || again.data()["duplicate"] != true {
            unrecognised.push((kind, again.text));
        }
        assert_eq!(anna.post_with_retry(&path, &answer).await.status, 404, "{kind}: another person");
        assert_eq!(ben.post_with_retry(&path, &json!({ "choice": "reject", "key": key })).await.status, 404, "{kind}: another choice");
    }
    assert_eq!(unrecognised, []);
}
