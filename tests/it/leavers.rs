//! People who have left are deleted at the end of their retention period, in the mesh and in the buildings.
#![cfg(target_os = "linux")]

use crate::PROGRAM;
use crate::pages::Browser;
use serde_json::json;
use spalla_shared::time::DAY_MS;
use spalla_tests::chaos::machine::Machine;
use spalla_tests::entrance::{Entrance, card_holder, declare_entrances};
use spalla_tests::mesh::json_output;
use spalla_tests::{Mesh, until};

const NAMES_MAX: &str = "
document: { dsl: '1.0.3', namespace: it, name: ask, version: '1.0.0' }
do: [ { ask: { call: human.approval, with: { to: 'user:max', question: 'Fine?' } } } ]
";

#[tokio::test]
async fn a_leaver_is_deleted_after_the_period_and_an_old_list_does_not_bring_them_back() {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    let machine = Machine::new(mesh.folder.path(), "machine", &Machine::build_library(mesh.folder.path()));
    mesh.nodes[0].start_trusting_clock(&machine.env());
    mesh.wait_ready().await;
    let (node, api) = (&mesh.nodes[0], &mesh.nodes[0].api);
    let people = [("anna", 1001), ("lena", 1002), ("max", 1003), ("otto", 1004)].map(|(id, card)| card_holder(id, card));
    api.declare(&format!("{}\n---\n{{ kind: person, id: olga, roles: [ operator ] }}\n---{NAMES_MAX}", people.join("\n---\n"))).await;
    let mut entrance = Entrance::connect(api, &declare_entrances(&mesh, &[0]).await[0]).await;
    let dismiss = async |id: &str| {
        assert_eq!(api.post_with_retry(&format!("/people/{id}/change"), &json!({ "active": false })).await.status, 200);
        let is_confirmed = async || api.get(&format!("/people/{id}/revocations")).await.data()[0]["unconfirmed"] == json!([]);
        until("the building has confirmed the dismissal", async || is_confirmed().await.then_some(())).await;
    };
    let listed = async || {
        let rows = api.get("/people").await;
        Vec::from_iter(rows.data().as_array().unwrap().iter().map(|row| row["id"].as_str().unwrap().to_owned())).join(" ")
    };
    dismiss("max").await;
    dismiss("otto").await;
    machine.set_clock_offset_ms((20 * DAY_MS).cast_signed());
    dismiss("lena").await;
    machine.set_clock_offset_ms((31 * DAY_MS).cast_signed());

    assert!(!node.cli(&["organisation", "set", "--leavers-kept-days", "3"]).status.success());
    assert_eq!(json_output(&node.cli(&["organisation", "set", "--leavers-kept-days", "30", "--json"]))["data"]["leavers_kept_days"], 30);
    until("otto is deleted", async || (!listed().await.contains("otto")).then_some(())).await;
    assert_eq!(listed().await, "anna lena max olga", "lena has left later, and a flow names max");
    let records = api.get("/audit?action=resource.deleted").await;
    assert_eq!((&records.data()[0]["subject"], &records.data()[0]["actor"]), (&json!("person otto"), &json!("system")));

    let olga = Browser::log_in(api, "olga").await;
    assert!(olga.page("/people/lena").await.contains("Will be deleted on"));
    assert!(olga.page("/people/max").await.contains("a policy or a flow names them"));

    // The old list has a column of staff numbers too.
    let old_row = people[3].replace(r#""otto""#, r#""p4""#);
    assert_eq!(api.declare(&old_row).await.kept_deactivated, ["p4"]);
    assert_eq!(api.get("/people/p4/sources").await.data()["deactivations"].as_array().map(Vec::len), Some(1));
    assert_eq!(api.declare("{ kind: person, id: p4, active: true }").await.kept_deactivated, ["p4"]);
    entrance.enter(&json!({ "card": "1001" })).await;
}
