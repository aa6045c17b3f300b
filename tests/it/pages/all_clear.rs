//! The page of an all-clear names who is not safe, or says why it cannot.

use super::Browser;
use super::emergencies::{connect, wait_for};
use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_consensus::remote_replicas;
use spalla_shared::id::{NodeId, SiteId};
use spalla_tests::{Mesh, Node, until};

const RESOURCES: &str = "
{ kind: person, id: gus, name: Gus Guard, roles: [ guard ] }
---
{ kind: person, id: lena, name: Lena Local, roles: [ 'guard@hq' ] }
---
{ kind: person, id: anna, name: Anna Early }
---
{ kind: person, id: ben, name: Ben Late }
---
document: { dsl: '1.0.3', namespace: it, name: ask, version: '1.0.0' }
do:
  - ask: { call: human.task, with: { to: '${ .to }', title: '${ .to }', data: { rollCalls: '${ .sites }' } } }
";

/// Gives the person a work item about these buildings, and returns their browser with its address.
async fn ask(node: &Node, person: &str, sites: &[&str]) -> (Browser, String) {
    let to = format!("user:{person}");
    node.api.start_flow("it/ask", &json!({ "to": to, "sites": sites })).await;
    let id = until("the person is asked", async || {
        let items = node.api.try_get("/work-items?group=mesh").await?;
        Some(items.data().as_array()?.iter().find(|item| item["title"] == to)?["id"].as_str()?.to_owned())
    })
    .await;
    (Browser::log_in(&node.api, person).await, format!("/my-work/{id}"))
}

async fn post(node: &Node, path: &str, body: Value) {
    let response = node.api.post_with_retry(path, &body).await;
    assert_eq!(response.status, 200, "{}", response.text);
}

#[tokio::test]
async fn it_names_people_before_and_after_a_roll_call_and_beyond_its_first_page() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    node.api.declare(RESOURCES).await;
    let gate = connect(node, json!({ "id": "hq/gate", "profile": "turnstile" })).await;
    let enter = async |id: &str| gate.publish_event("passed", &json!({ "id": id, "direction": "in", "holder": id })).await.unwrap();
    let (gus, address) = ask(node, "gus", &["hq"]).await;
    enter("anna").await;
    wait_for(&gus, &address, "Anna Early").await;

    post(node, "/muster/hq/marks", json!({ "marks": [{ "person": "anna", "state": "safe" }] })).await;
    post(node, "/muster/hq/finish", json!({ "started_at": node.api.get("/muster/hq").await.data()["started_at"] })).await;
    assert!(!gus.page(&address).await.contains("Anna Early"));
    enter("ben").await;
    let page = wait_for(&gus, &address, "Ben Late").await;
    assert!(!page.contains("Anna Early") && !page.contains("ask its fire wardens"), "{page}");
    drop(gate);
    wait_for(&gus, &address, "its roll call may lack people").await;

    for batch in 0..10 {
        let marks: Vec<Value> = (0..500).map(|number| json!({ "name": format!("Guest {batch}-{number}"), "state": "safe" })).collect();
        post(node, "/muster/hq/marks", json!({ "marks": marks })).await;
    }
    post(node, "/muster/hq/marks", json!({ "marks": [{ "name": "Zoe Last", "state": "needs-help" }] })).await;
    wait_for(&gus, &address, "Zoe Last").await;
    assert!(!node.api.get("/muster/hq").await.text.contains("Zoe Last"), "she is not on the first page");
    wait_for(&gus, "/buildings", "is missing or needs help").await;
}

#[tokio::test]
async fn it_says_why_a_roll_call_is_unknown() {
    let sites = ["hq", "plant", "depot", "lab"];
    let mut mesh = Mesh::start(PROGRAM, &sites).await;
    let ids = sites.map(SiteId::new);
    let has_replica =
        |gateway: usize, site: usize| remote_replicas(&ids[site], (1..).map(NodeId).zip(&ids)).contains(&NodeId(mesh.nodes[gateway].id));
    let other_site = |gateway, wanted| (0..4).find(|site| *site != gateway && has_replica(gateway, *site) == wanted);
    let (gateway, replicated, elsewhere) = (0..4).find_map(|at| Some((at, other_site(at, true)?, other_site(at, false)?))).unwrap();
    let node = &mesh.nodes[gateway];
    node.api.declare(RESOURCES).await;
    let (lena, address) = ask(node, "lena", &["plant"]).await;
    wait_for(&lena, &address, "Your role does not let you see the roll call").await;

    let (gus, address) = ask(node, "gus", &[sites[replicated], sites[elsewhere], "nowhere"]).await;
    wait_for(&gus, &address, "The roll call of this building cannot be read.").await;
    until("only the building without a replica and the unknown one are in doubt", async || {
        let page = gus.page(&address).await;
        (page.contains("does not know who is safe") && page.matches("ask its fire wardens").count() == 2).then_some(())
    })
    .await;
    mesh.nodes[replicated].kill();
    wait_for(&gus, &address, "its roll call can be out of date").await;
}
