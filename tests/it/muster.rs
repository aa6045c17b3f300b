//! The roll call after an evacuation: several wardens, a building that is cut off, and marks that arrive late.

use crate::isolated_site::{apply, declare_device, linked_mesh};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_shared::time::Timestamp;
use spalla_tests::{Device, Node, until};
use std::time::{SystemTime, UNIX_EPOCH};

const PEOPLE: &str = "
{ kind: role, name: warden-hq, allows: [ view, approve, muster ], sites: [ hq ] }
---
{ kind: role, name: warden-plant, allows: [ view, approve, muster ], sites: [ plant ] }
---
{ kind: person, id: gus, name: Gus Guard, roles: [ warden-hq ] }
---
{ kind: person, id: sam, roles: [ warden-plant ] }
---
{ kind: person, id: anna, name: Anna Host }
";

/// Name, mark and who made it, of everybody on the list of hq.
async fn list(node: &Node) -> Vec<String> {
    let Some(response) = node.api.try_get("/muster/hq").await else { return Vec::new() };
    let text = |value: &Value| value.as_str().unwrap_or("-").to_owned();
    let row = |row: &Value| format!("{} {} {}", text(&row["name"]), text(&row["mark"]["state"]), text(&row["mark"]["by_name"]));
    response.data()["people"].as_array().into_iter().flatten().map(row).collect()
}

async fn wait_for_list(node: &Node, expected: &[&str]) {
    until(&format!("the list is {expected:?}"), async || (list(node).await == expected).then_some(())).await;
}

fn now(offset_ms: i64) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
    Timestamp(i64::try_from(now.as_millis()).expect("a time") + offset_ms).to_rfc3339()
}

#[tokio::test]
async fn wardens_account_for_everybody_also_while_the_building_is_cut_off() {
    let mesh = linked_mesh(&["hq", "plant", "depot"]).await;
    let (hq, plant) = (&mesh.nodes[0], &mesh.nodes[1]);
    apply(hq, &spalla_tests::mesh::profile("muster-reader")).await;
    apply(hq, PEOPLE).await;
    let gate = declare_device(hq, json!({ "id": "hq/gate", "profile": "turnstile" })).await;
    let reader = declare_device(hq, json!({ "id": "hq/muster", "profile": "muster-reader", "title": "Muster point" })).await;
    let (gate_device, reader_device) = (Device::connect(&gate, Version::V5).await, Device::connect(&reader, Version::V5).await);
    let enter = async |person: &str| {
        let event = json!({ "id": format!("in-{person}"), "direction": "in", "holder": person });
        gate_device.publish_event("passed", &event).await.expect("acknowledged");
    };
    enter("anna").await;
    enter("ben").await;
    wait_for_list(plant, &["Anna Host - -", "ben - -"]).await;

    // Two wardens at two gateways. The newest mark counts, whenever it arrives.
    let (gus, sam) = (hq.api.log_in("gus").await, hq.api.log_in("sam").await);
    let mark = |id: &str, state: &str, at: &str| json!({ "marks": [{ "id": id, "person": "anna", "state": state, "at": at }] });
    let (first, late, last) = (now(-2), now(-1), now(0));
    until("the site accepts marks", async || {
        let marked = gus.at(&plant.api).post("/muster/hq/marks", &mark("1", "missing", &first)).await;
        (marked.status == 200).then_some(())
    })
    .await;
    assert_eq!(gus.post("/muster/hq/marks", &mark("2", "safe", &last)).await.data()["duplicate"], false);
    assert_eq!(gus.post("/muster/hq/marks", &mark("3", "needs-help", &late)).await.status, 200);
    assert_eq!(gus.post("/muster/hq/marks", &mark("1", "missing", &first)).await.data()["duplicate"], true);
    assert_eq!(sam.post("/muster/hq/marks", &mark("4", "missing", &last)).await.status, 403);
    assert_eq!(sam.get("/muster/hq").await.status, 403);
    wait_for_list(hq, &["Anna Host safe Gus Guard", "ben - -"]).await;

    mesh.isolate(&[0]);
    until("hq reports that it is isolated", async || hq.api.get("/muster/hq").await.data()["isolated"].as_bool().filter(|is| *is)).await;
    enter("cem").await;
    reader_device.publish_event("checkin", &json!({ "id": "ben", "personId": "ben" })).await.expect("acknowledged");
    let added = gus.post("/muster/hq/marks", &json!({ "marks": [{ "name": "Bob Plumber", "state": "needs-help" }] })).await;
    assert_eq!(added.status, 200, "{}", added.text);
    wait_for_list(hq, &["Anna Host safe Gus Guard", "ben safe Muster point", "Bob Plumber needs-help Gus Guard", "cem - -"]).await;

    mesh.heal();
    let everybody = ["Anna Host safe Gus Guard", "ben safe Muster point", "Bob Plumber needs-help Gus Guard", "cem - -"];
    wait_for_list(plant, &everybody).await;
    let started = plant.api.get("/muster/hq").await.data()["started_at"].clone();
    let finished = gus.at(&plant.api).post_with_retry("/muster/hq/finish", &json!({ "started_at": started })).await;
    assert_eq!(finished.status, 200, "{}", finished.text);
    wait_for_list(hq, &["Anna Host - -", "ben - -", "cem - -"]).await;
    let trail = hq.api.get("/audit?limit=100&group=site:hq&action=muster").await;
    let actions: Vec<&str> = trail.data().as_array().expect("records").iter().filter_map(|record| record["action"].as_str()).collect();
    assert_eq!((actions.len(), actions.iter().filter(|action| **action == "muster.finished").count()), (6, 1), "{}", trail.text);
}
