//! Calls of other systems and feeds on a mesh whose leader is killed: nothing is done twice, and whoever leaves there loses the access here.

use crate::{PROGRAM, SITES, stub_system};
use serde_json::{Value, json};
use spalla_tests::{Mesh, until};
use std::sync::{Arc, Mutex};

const RESOURCES: &str = "
kind: connector
name: desk
version: 1
parameters: { url: { title: Address } }
base: '{url}'
limits: { timeout_ms: 1000 }
operations:
  create:
    request: { method: POST, path: /tickets, body: '{ reference: $call.key }' }
    idempotency: { lookup: { request: { path: /tickets, query: '{ reference: $call.key }' }, found: '.[0]' } }
feeds:
  people: { every: PT30S, request: { path: /people }, records: '.[]', map: '{ id, name: .id }', deleted: .gone, full_sync_every: P1D, max_deletions_percent: 50, into: person }
---
{ kind: connection, name: tickets, connector: desk, parameters: { url: 'http://ADDRESS' }, feeds: [ people ] }
---
document: { dsl: '1.0.3', namespace: it, name: report, version: '1.0.0' }
do: [ { a: { call: tickets.create, output: { as: .reference } } } ]
";

/// Creates a ticket for each POST and does not answer the first one, so that its sender can be killed.
#[derive(Default)]
struct Desk {
    tickets: Vec<Value>,
    /// People who have left.
    gone: Vec<&'static str>,
}

/// `None`: no response.
fn answer(text: &str, desk: &Mutex<Desk>) -> Option<Value> {
    let mut desk = desk.lock().expect("unpoisoned");
    if text.starts_with("POST /tickets") {
        let ticket: Value = serde_json::from_str(text.split_once("\r\n\r\n")?.1).ok()?;
        desk.tickets.push(ticket.clone());
        (desk.tickets.len() > 1).then_some(ticket)
    } else if text.starts_with("GET /people") {
        let person = |id: &&str| json!({ "id": id, "gone": desk.gone.contains(id) });
        Some(["anna", "ben", "vera"].iter().map(person).collect())
    } else {
        Some(desk.tickets.iter().filter(|ticket| text.contains(ticket["reference"].as_str().unwrap_or("-"))).cloned().collect())
    }
}

#[tokio::test]
async fn a_killed_leader_neither_doubles_a_ticket_nor_keeps_a_leaver() {
    let desk = Arc::new(Mutex::new(Desk::default()));
    let shared = desk.clone();
    let address = stub_system::start(move |request| answer(request, &shared)).await;
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    let resources = RESOURCES.replace("ADDRESS", &address);
    until("the resources are applied", async || (mesh.nodes[0].api.apply(&resources).await.status == 200).then_some(())).await;

    let leader = mesh.leader().await;
    let api = mesh.nodes[(leader + 1) % SITES.len()].api.clone();
    let id = api.start_flow("it/report", &json!({})).await;
    until("the system has created the ticket", async || (!desk.lock().expect("unpoisoned").tickets.is_empty()).then_some(())).await;
    mesh.nodes[leader].kill();
    let output = until("the next leader has found the ticket", async || {
        let instance = api.try_get(&format!("/instances/{id}")).await?;
        (instance.data()["status"] == "completed").then(|| instance.data()["output"].clone())
    })
    .await;
    assert_eq!(json!(desk.lock().expect("unpoisoned").tickets), json!([{ "reference": output }]));

    let active = async |person: &str| {
        let found = api.try_get(&format!("/resources/person/{person}")).await?;
        (found.status == 200).then(|| found.data()["active"].clone())
    };
    until("the people are known", async || (active("vera").await? == json!(null)).then_some(())).await;
    desk.lock().expect("unpoisoned").gone.push("vera");
    assert_eq!(api.post_with_retry("/connections/tickets/feeds/people/run", &json!({})).await.status, 200);
    until("the leaver is deactivated", async || (active("vera").await? == json!(false)).then_some(())).await;
    assert_eq!(active("anna").await, Some(json!(null)));
}
