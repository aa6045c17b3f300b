//! A second gateway never lowers what a building survives. `tests/availability` tries the same with an address that moves.

use crate::PROGRAM;
use crate::membership::{apply_note_flow, mesh_status, wait_removed, wait_voters, write_note};
use crate::restored_doors::present_until_open;
use serde_json::json;
use spalla_tests::entrance::{Entrance, card_holder, declare_entrances};
use spalla_tests::mesh::json_output;
use spalla_tests::{Mesh, Node, until};

#[tokio::test]
async fn a_spare_is_never_needed_and_takes_over_only_when_it_is_promoted() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    apply_note_flow(&mesh).await;
    let spare = mesh.add_gateway(0, "hq", &[]).await;
    mesh.nodes[spare].start();
    wait_for_doors(&mesh.nodes[spare], true).await;
    let outcomes = json!([{ "node": 1, "outcome": "by-hand" }, { "node": 2, "outcome": "yes" }]);
    until("the status shows what the pair survives", async || {
        (mesh_status(&mesh.nodes[0]).await["survival"][0]["gateways"] == outcomes).then_some(())
    })
    .await;
    let promote = ["mesh", "promote", "--confirm", "campus", "--reason", "burnt", "--json"];
    assert!(!mesh.nodes[spare].cli_async(&promote).await.status.success(), "the voter is running");

    mesh.nodes[spare].kill();
    write_note(&mesh.nodes[0], "without the spare").await;
    wait_for_doors(&mesh.nodes[0], true).await;
    mesh.nodes[spare].start();
    wait_for_doors(&mesh.nodes[spare], true).await;
    mesh.wait_converged().await;

    mesh.nodes[0].kill();
    wait_for_doors(&mesh.nodes[spare], false).await;
    until("the spare is cut off", async || mesh.nodes[spare].api.try_get("/status").await?.is_stale().then_some(())).await;
    let problems = mesh.nodes[spare].api.get("/problems").await.text;
    assert!(problems.contains("no-decider"), "pages would say that doors work: {problems}");
    let preview = until("the spare misses the voter", async || {
        let output = mesh.nodes[spare].cli_async(&["mesh", "promote", "--json"]).await;
        output.status.success().then(|| json_output(&output))
    })
    .await;
    assert_eq!((&preview["removed"], &preview["kept"][1]["group"]), (&json!([1]), &json!("site:hq")), "{preview}");
    json_output(&mesh.nodes[spare].cli_async(&promote).await);
    write_note(&mesh.nodes[spare], "after the promotion").await;

    // The old voter stops, and stays stopped although the spare can no longer refuse it.
    mesh.nodes[0].start();
    assert!(!mesh.nodes[0].wait_exit().await.success());
    mesh.nodes[spare].kill();
    mesh.nodes[0].start();
    assert!(!mesh.nodes[0].wait_exit().await.success());
    assert!(mesh.nodes[0].log().contains("join as a new gateway"), "{}", mesh.nodes[0].log());
}

#[tokio::test]
async fn a_promotion_keeps_the_doors_of_its_own_building_connected() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    apply_note_flow(&mesh).await;
    let clinic = mesh.add_gateway(0, "clinic", &[]).await;
    mesh.nodes[clinic].start();
    mesh.nodes[clinic].wait_ready().await;
    let logins = declare_entrances(&mesh, &[clinic]).await.remove(0);
    let mut entrance = Entrance::connect(&mesh.nodes[clinic].api, &logins).await;
    mesh.wait_converged().await;

    mesh.nodes[0].kill();
    let node = &mesh.nodes[clinic];
    let promote = ["mesh", "promote", "--confirm", "campus", "--reason", "burnt"];
    until("the clinic is promoted", async || node.cli_async(&promote).await.status.success().then_some(())).await;
    assert_eq!(node.log().matches("gateway started").count(), 1, "{}", node.log());
    write_note(node, "after the promotion").await;
    node.api.declare(&card_holder("anna", 1001)).await;
    present_until_open(&mut entrance, &json!({ "card": "1001" })).await;

    // The history and the stored snapshot agree with what the gateway did in memory.
    mesh.nodes[clinic].kill();
    mesh.nodes[clinic].start();
    mesh.nodes[clinic].wait_ready().await;
    let api = &mesh.nodes[clinic].api;
    until("the audit trail is complete", async || {
        let digest = api.try_get("/state/digest").await?;
        let trail = api.try_get("/audit/verify").await?;
        (trail.data()["result"] == "verified" && trail.data()["head"] == digest.data()["audit_head"]).then_some(())
    })
    .await;
}

#[tokio::test]
async fn two_voters_are_repaired_in_one_step_and_an_only_voter_can_be_replaced() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    apply_note_flow(&mesh).await;
    let second = mesh.add_gateway(0, "hq", &["--voter"]).await;
    mesh.nodes[second].start();
    mesh.wait_ready().await;
    wait_voters(&mesh.nodes[0], &[1, 2]).await;
    until("the problem names its repair", async || {
        mesh.nodes[0].api.try_get("/problems").await?.text.contains("spalla mesh demote 1").then_some(())
    })
    .await;
    json_output(&mesh.nodes[0].cli_async(&["mesh", "demote", "1", "--json"]).await);
    wait_voters(&mesh.nodes[0], &[2]).await;
    write_note(&mesh.nodes[0], "with one voter").await;
    mesh.wait_converged().await;

    until("the only voter is removed", async || mesh.nodes[0].cli_async(&["mesh", "remove", "2"]).await.status.success().then_some(()))
        .await;
    wait_removed(&mesh.nodes[0], 2).await;
    mesh.nodes[second].wait_exit().await;
    write_note(&mesh.nodes[0], "alone again").await;
    wait_for_doors(&mesh.nodes[0], true).await;

    let turn = async || mesh.nodes[0].api.post("/mesh/restart-turn", &json!({})).await;
    assert_eq!(turn().await.status, 200);
    let lock_down = ["door-mode", "lockdown", "hq", "--reason", "threat"];
    until("the lockdown begins", async || mesh.nodes[0].cli_async(&lock_down).await.status.success().then_some(())).await;
    assert!(turn().await.message().contains("hq has a lockdown"), "an upgrade must wait for the end of an emergency");
}

async fn wait_for_doors(node: &Node, is_ready: bool) {
    until(&format!("gateway {} can open doors: {is_ready}", node.id), async || {
        let response = node.api.send(node.api.anonymous("GET", "/readyz/doors")).await?;
        (response.status == if is_ready { 200 } else { 503 }).then_some(())
    })
    .await;
}
