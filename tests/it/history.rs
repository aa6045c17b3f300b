//! A gateway that has the only copy of some history cannot be removed before the others have fetched it.

use crate::membership::{mesh_status, wait_removed, write_note};
use crate::snapshots::{FLOWS, write_many};
use crate::{NOTE_FLOW, PROGRAM, SITES};
use serde_json::json;
use spalla_history::archive_groups;
use spalla_shared::id::GroupId;
use spalla_tests::mesh::{has_history_gaps, json_output};
use spalla_tests::{Mesh, until};

/// Regression test: when gateways were replaced one after the other, the last one with the old history was removed before the new ones had
/// fetched it. That lost the traces of 120,000 entries in one case and 77,000 audit records in another.
#[tokio::test]
async fn the_last_gateway_with_some_history_cannot_be_removed() {
    let mut mesh = Mesh::init(PROGRAM, &SITES);
    for index in 0..3 {
        mesh.configure(index, |config| (config.peers.snapshot_every, config.peers.snapshot_keep) = (Some(100), Some(100)));
    }
    mesh.start_all();
    mesh.wait_ready().await;
    assert_eq!(mesh.nodes[0].api.apply(NOTE_FLOW).await.status, 200);
    write_many(&mesh.nodes[0].api, "before").await;
    mesh.wait_converged().await;
    assert!(!has_history_gaps(&mesh_status(&mesh.nodes[0]).await));
    // Two gateways start with the state but without the history, like new ones, while the third is stopped.
    for node in &mut mesh.nodes {
        node.stop().await;
    }
    for node in &mesh.nodes[..2] {
        for file in ["history.db", "history.db-wal", "history.db-shm"] {
            let _absent = std::fs::remove_file(node.data.join(file));
        }
    }
    mesh.nodes[0].start();
    mesh.nodes[1].start();
    mesh.nodes[0].wait_ready().await;
    mesh.nodes[1].wait_ready().await;
    write_note(&mesh.nodes[0], "without it").await;

    until("the missing history is reported", async || {
        let status = mesh_status(&mesh.nodes[0]).await;
        let incomplete = status["members"]
            .as_array()?
            .iter()
            .filter(|member| member["summary"].as_str().is_some_and(|words| words.contains("history incomplete")));
        (incomplete.count() == 2 && has_history_gaps(&status)).then_some(())
    })
    .await;
    let refused = mesh.nodes[0].cli(&["mesh", "remove", "3"]);
    let error = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(
        !refused.status.success() && error.contains("entries 1 to") && error.contains("bring it back") && error.contains("--force"),
        "{error}"
    );

    mesh.nodes[2].start();
    mesh.wait_ready().await;
    until("all gateways have the complete history", async || (!has_history_gaps(&mesh_status(&mesh.nodes[1]).await)).then_some(())).await;
    mesh.wait_converged().await;
    let removed = json_output(&mesh.nodes[1].cli(&["mesh", "remove", "3", "--json"]));
    assert_eq!(removed["node"], 3, "{removed}");
    wait_removed(&mesh.nodes[0], 3).await;
    mesh.nodes.remove(2);
    let finished = mesh.nodes[1].api.get("/instances?status=finished&limit=1000").await;
    assert_eq!(finished.data().as_array().map(Vec::len), Some(FLOWS + 1), "{}", finished.text);
}

/// Every gateway learns through the log which audit records are in safe keeping, and may delete them.
#[tokio::test]
async fn exported_audit_records_can_be_deleted_and_the_rest_verifies() {
    let mut mesh = Mesh::start(PROGRAM, &["hq", "plant"]).await;
    // A gateway can be ready before it has registered, which is the first record.
    until("the mesh has an audit trail", async || {
        let status = mesh.nodes[0].api.try_get("/history").await?;
        status.data()["groups"].as_array()?.iter().any(|group| group["group"] == "mesh").then_some(())
    })
    .await;
    let archive = mesh.folder.path().join("archive").display().to_string();
    let exported = json_output(&mesh.nodes[0].cli(&["history", "export", &archive, "--json"]));
    let files = exported["files"].as_array().expect("a list");
    let trail = files.iter().find(|file| file["group"] == "mesh").expect("the trail of the mesh");
    let file = trail["file"].as_str().expect("a path");
    let checked = json_output(&mesh.nodes[0].cli(&["audit", "verify", "--file", file, "--json"]));
    assert_eq!((&checked["first"], &checked["last"]), (&json!(1), &trail["last"]));
    let text = std::fs::read_to_string(file).expect("a file");
    std::fs::write(file, text.replacen("\"action\":\"", "\"action\":\"forged.", 1)).expect("written");
    assert!(!mesh.nodes[0].cli(&["audit", "verify", "--file", file]).status.success(), "a changed file is invalid");

    let plant = &mesh.nodes[1];
    until("the other gateway knows the export", async || {
        let status = plant.api.get("/history").await;
        let groups = status.data()["groups"].as_array()?.clone();
        groups.iter().any(|group| group["group"] == "mesh" && group["exported_to"] == trail["last"]).then_some(())
    })
    .await;
    let is_report_incomplete = async || plant.api.get("/audit/report").await.data()["deleted_until"].is_string();
    assert!(!is_report_incomplete().await);
    // Later records are kept although they were selected.
    let pruned = json_output(&plant.cli(&["history", "prune", "--kind", "audit", "--before", "2100-01-01T00:00:00Z", "--json"]));
    assert!(pruned["deleted"].as_u64() >= trail["last"].as_u64(), "{pruned}");
    assert!(is_report_incomplete().await);
    let verified = json_output(&plant.cli(&["audit", "verify", "--json"]));
    assert_eq!((&verified["checkpoint"]["seq"], &verified["signed"]), (&trail["last"], &json!(true)), "{verified}");
    let printed = plant.cli(&["audit", "verify"]);
    let printed = String::from_utf8_lossy(&printed.stdout).into_owned();
    assert!(printed.contains("verified from record") && printed.contains("signed by a gateway of this mesh"), "{printed}");

    let next = json_output(&mesh.nodes[0].cli(&["history", "export", &archive, "--json"]));
    let next = next["files"].as_array().and_then(|files| files.iter().find(|file| file["group"] == "mesh")).cloned().expect("a trail");
    assert_eq!(next["first"].as_u64(), trail["last"].as_u64().map(|last| last + 1), "the files continue each other");

    // A restore renames the trail of a site group that continues without it. It can still be exported.
    mesh.nodes[0].stop().await;
    let history = mesh.nodes[0].data.join("history.db");
    assert_eq!(archive_groups(&history, &[GroupId::mesh(), GroupId::new("site:plant")], "~1").expect("renamed"), ["site:hq~1"]);
    mesh.nodes[0].start();
    mesh.nodes[0].wait_ready().await;
    let exported = mesh.nodes[0].api.get("/audit/export?format=json&group=site:hq~1").await;
    assert!(exported.status == 200 && exported.text.contains("\"seq\":1,"), "{}", exported.text);
}

/// Fails if the engine or a ready flow comes to write more for a card or a visit than the defaults have room for.
#[tokio::test]
async fn the_default_limits_hold_their_days_at_the_stated_load() {
    for kind in spalla_tests::tools::decade::capacity_of_defaults(PROGRAM, 20).await {
        assert!(kind.days_that_fit.is_some_and(|fitting| (kind.days..20 * kind.days).contains(&fitting)), "{kind:?}");
    }
}
