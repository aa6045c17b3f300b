//! Disaster recovery: restoring a mesh from a backup, and recovering it from its last remaining gateway.

use crate::isolated_site::wait_replicas_equal;
use crate::membership::{apply_note_flow, mesh_status, write_note};
use crate::site_groups::{GO_FLOW, STAY_FLOW, wait_instance_completed, wait_leader};
use crate::{LEAVE_FLOW, PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_tests::mesh::json_output;
use spalla_tests::{Api, Mesh, until};
use std::path::Path;

const WAITING_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: wait, version: '1.0.0' }
do:
  - wait: { listen: { to: { one: { with: { type: it.leave } } } } }
"#;

#[tokio::test]
async fn a_new_mesh_continues_from_a_backup() {
    let mesh = Mesh::start(PROGRAM, &SITES).await;
    apply_note_flow(&mesh).await;
    for flow in [WAITING_FLOW, LEAVE_FLOW, STAY_FLOW, GO_FLOW] {
        assert_eq!(mesh.nodes[0].api.apply(flow).await.status, 200);
    }
    let waiting = mesh.nodes[0].api.start_flow("it/wait", &json!({})).await;
    let at_plant = mesh.nodes[1].api.start_flow("it/stay", &json!({})).await;
    until("every replica of the site group has the instance", async || {
        let listed = futures::future::join_all(mesh.nodes.iter().map(|node| node.api.try_get("/instances?group=site:plant"))).await;
        listed.into_iter().all(|response| response.is_some_and(|response| response.text.contains(&at_plant))).then_some(())
    })
    .await;
    let mut before = Vec::new();
    for number in 0..20 {
        before.push(write_note(&mesh.nodes[number % 3], &format!("before-{number}")).await);
    }
    mesh.wait_converged().await;
    let follower = (mesh.leader().await + 1) % 3;
    let file = mesh.folder.path().join("mesh.backup");
    let path = file.display().to_string();
    let backup = json_output(&mesh.nodes[follower].cli(&["backup", "--out", &path, "--json"]));
    assert!(backup["audit_records"].as_u64() > Some(20), "{backup}");
    let again = mesh.nodes[follower].cli(&["backup", "--out", &path]);
    assert_eq!(again.status.code(), Some(2), "an existing file must not be overwritten: {again:?}");
    let after = write_note(&mesh.nodes[0], "after the backup").await;
    let old_digest = mesh.wait_converged().await;

    // All three gateways are lost. A new gateway starts from the backup; a damaged backup is refused.
    let mut new = Mesh::init(PROGRAM, &SITES[..1]);
    let (copy, copy_path) = copy_backup(&new, &backup);
    drop(mesh);
    let mut bytes = std::fs::read(&copy).expect("the backup is readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    let damaged = new.folder.path().join("damaged");
    std::fs::write(&damaged, bytes).expect("written");
    let refused = new.nodes[0].cli(&["restore", &damaged.display().to_string(), "--reason", "fire"]);
    assert!(!refused.status.success() && !new.nodes[0].data.exists(), "{refused:?}");
    let blank = new.nodes[0].cli(&["restore", &copy_path, "--reason", " "]);
    assert!(String::from_utf8_lossy(&blank.stderr).contains("--reason") && !new.nodes[0].data.exists(), "{blank:?}");
    json_output(&new.nodes[0].cli(&["restore", &copy_path, "--reason", "fire", "--json"]));
    let twice = new.nodes[0].cli(&["restore", &copy_path, "--reason", "fire"]);
    assert!(String::from_utf8_lossy(&twice.stderr).contains("not empty"), "{twice:?}");
    new.start_all();
    new.wait_ready().await;
    new.wait_converged().await;
    let ids = instance_ids(&new.nodes[0].api).await;
    assert!(before.iter().all(|id| ids.contains(id)) && !ids.contains(&after), "{ids:?}");
    // The site group continues from its restored state in a new incarnation, with a complete audit trail.
    wait_leader(&new.nodes[0], "site:hq", 1).await;
    until("the audit trail of the site group is complete", async || {
        let node = &new.nodes[0].api;
        let digest = node.try_get("/state/digest?group=site:hq").await?;
        let stored = node.try_get("/audit/verify?group=site:hq").await?;
        (digest.data()["applied"].as_u64()? > 1 << 31 && stored.data()["head"] == digest.data()["audit_head"]).then_some(())
    })
    .await;
    let history = new.nodes[0].data.join("history.db").display().to_string();
    let listed = json_output(&new.nodes[0].cli(&["audit", "tail", "--file", &history, "--group", "site:hq", "--json"]));
    assert!(listed["data"].as_array().is_some_and(|records| !records.is_empty()), "{listed}");
    // Reading the history file directly gives the same records as the gateway.
    let tail = ["audit", "tail", "--after", "0", "-n", "4", "--action", "resource", "--json"];
    let from_api = json_output(&new.nodes[0].cli(&tail));
    let from_file = json_output(&new.nodes[0].cli(&[&tail[..], &["--file", &history]].concat()));
    assert!(
        from_api["data"].as_array().is_some_and(|records| records.len() > 1) && from_api["data"] == from_file["data"],
        "{from_api} {from_file}"
    );
    // Ids contain the log index, so the new mesh must not reuse indices that the old mesh assigned after the backup.
    let last_index = old_digest["applied"].as_u64().expect("an index");
    let new_index = new.wait_converged().await["applied"].as_u64().expect("an index");
    assert!(new_index > last_index + (1 << 31), "{new_index} after {last_index}");
    let second = new.add_gateway(0, "plant", &[]).await;
    assert!(new.nodes[second].id > 3, "node ids of the old mesh are never reused");
    new.nodes[second].start();
    new.nodes[second].wait_ready().await;
    new.wait_converged().await;
    // Instances that were running continue, also those of a site group, and the audit trail contains the recovery.
    let plant = new.nodes[second].id;
    wait_leader(&new.nodes[second], "site:plant", plant).await;
    new.nodes[second].api.start_flow("it/go", &json!({})).await;
    wait_instance_completed(&new.nodes[second], &at_plant).await;
    let leave = json!({ "flow": "it/leave", "input": {}, "key": "leave" });
    assert_eq!(new.nodes[second].api.post_with_retry("/instances", &leave).await.status, 200);
    until("the instance completes", async || {
        (new.nodes[0].api.try_get(&format!("/instances/{waiting}")).await?.data()["status"] == "completed").then_some(())
    })
    .await;
    let trail = new.nodes[second].api.get("/audit?limit=100").await.text;
    assert!(trail.contains("mesh.recovered") && trail.contains("fire"), "{trail}");
}

/// Written by `age-keygen` for this test.
const PUBLIC_KEY: &str = "age120xluc3vsysx58vztq4s4xmkxmw0yk6a4ffk9h2nfp7gqhrf6ezs86qma6";
const PRIVATE_KEY: &str = "AGE-SECRET-KEY-1L6JTCGZZE9Y0QMM4LGNRUZETUPP3ET5KCZ5YYYT07254D4A2FEXQ8W8XQ8";

/// Regression test: a site group without a backup numbered its relayed items from 1 again, and the mesh group discarded them as
/// duplicates. The backup is encrypted.
#[tokio::test]
async fn a_site_group_missing_from_the_backup_starts_at_unused_indices() {
    let mut mesh = Mesh::init(PROGRAM, &["hq", "plant", "depot", "lab"]);
    for index in 0..mesh.nodes.len() {
        mesh.configure(index, |config| config.backup.encrypt_to = vec![PUBLIC_KEY.into()]);
    }
    mesh.start_all();
    mesh.wait_ready().await;
    apply_note_flow(&mesh).await;
    until("all site groups have their replicas", async || {
        for site in ["hq", "plant", "depot", "lab"] {
            let node = mesh.nodes.iter().find(|node| node.site == site)?;
            let members = node.api.try_get(&format!("/mesh?site={site}")).await?.data()["members"].as_array()?.len();
            (members == 3).then_some(())?;
        }
        Some(())
    })
    .await;
    let mut missing = None;
    for (index, node) in mesh.nodes.iter().enumerate() {
        let groups = node.api.get("/mesh").await.data()["groups"].to_string();
        let without_replica = mesh.nodes.iter().map(|node| node.site.clone()).find(|site| !groups.contains(&format!("\"site:{site}\"")));
        missing = missing.or(without_replica.map(|site| (index, site)));
    }
    let (index, site) = missing.expect("a gateway without a replica of some site group");
    let site = site.as_str();
    let path = mesh.folder.path().join("mesh.backup").display().to_string();
    let backup = json_output(&mesh.nodes[index].cli(&["backup", "--out", &path, "--json"]));
    let mut new = Mesh::init(PROGRAM, &[site]);
    let (_copy, copy_path) = copy_backup(&new, &backup);
    drop(mesh);
    let without_key = new.nodes[0].cli(&["restore", &copy_path, "--reason", "fire"]);
    assert!(String::from_utf8_lossy(&without_key.stderr).contains("is encrypted"), "{without_key:?}");
    let key_file = new.folder.path().join("backup-key.txt");
    std::fs::write(&key_file, PRIVATE_KEY).expect("written");
    json_output(&new.nodes[0].cli(&["restore", &copy_path, "--key-file", &key_file.display().to_string(), "--reason", "fire", "--json"]));
    new.start_all();
    new.wait_ready().await;
    let group = format!("site:{site}");
    wait_leader(&new.nodes[0], &group, 1).await;
    until("the site group uses new indices", async || {
        let digest = new.nodes[0].api.try_get(&format!("/state/digest?group={group}")).await?;
        (digest.data()["applied"].as_u64()? > 1 << 39).then_some(())
    })
    .await;
}

/// Copies the backup file into the folder of the new mesh, because the folder of the old mesh is deleted with it.
fn copy_backup(new: &Mesh, backup: &Value) -> (std::path::PathBuf, String) {
    let copy = new.folder.path().join("copy.backup");
    std::fs::copy(Path::new(backup["file"].as_str().expect("a path")), &copy).expect("copied");
    let path = copy.display().to_string();
    (copy, path)
}

#[tokio::test]
async fn the_last_gateway_recovers_the_mesh_and_the_lost_ones_cannot_rejoin() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    apply_note_flow(&mesh).await;
    let mut acknowledged = Vec::new();
    for number in 0..10 {
        acknowledged.push(write_note(&mesh.nodes[number % 3], &format!("before-{number}")).await);
    }
    mesh.wait_converged().await;
    mesh.kill_all();
    // Without the name of the mesh, the command only shows what the data folder contains.
    let shown = mesh.nodes[2].cli(&["recover"]);
    let explanation = String::from_utf8_lossy(&shown.stdout).into_owned();
    assert_eq!(shown.status.code(), Some(0), "{shown:?}");
    assert!(explanation.contains("--confirm campus") && explanation.contains("Nothing was changed"), "{explanation}");
    let wrong = mesh.nodes[2].cli(&["recover", "--confirm", "other", "--reason", "fire"]);
    assert_eq!(wrong.status.code(), Some(2), "{wrong:?}");
    let blank = mesh.nodes[2].cli(&["recover", "--confirm", "campus", "--reason", ""]);
    assert!(!blank.status.success() && String::from_utf8_lossy(&blank.stderr).contains("--reason"), "{blank:?}");
    let recovered = json_output(&mesh.nodes[2].cli(&["recover", "--confirm", "campus", "--reason", "both others burnt", "--json"]));
    assert_eq!(recovered["node"], 3, "{recovered}");

    mesh.nodes[2].start();
    mesh.nodes[2].wait_ready().await;
    acknowledged.push(write_note(&mesh.nodes[2], "alone").await);
    // The history receives completed instances with a short delay.
    until("all acknowledged instances exist", async || {
        let ids = instance_ids(&mesh.nodes[2].api).await;
        acknowledged.iter().all(|id| ids.contains(id)).then_some(())
    })
    .await;
    assert_eq!(mesh.nodes[2].api.get("/audit/verify").await.data()["result"], "verified");
    let status = mesh_status(&mesh.nodes[2]).await;
    assert_eq!((&status["epoch"], &status["groups"][0]["voters"]), (&json!(1), &json!([3])), "{status}");

    // The two lost gateways would have a quorum of their own, but they stop as soon as they contact the recovered mesh.
    mesh.nodes[0].start();
    mesh.nodes[1].start();
    for index in [0, 1] {
        assert!(!mesh.nodes[index].wait_exit().await.success());
        assert!(mesh.nodes[index].log().contains("was removed from this mesh"), "{}", mesh.nodes[index].log());
    }
    let recovered = mesh.nodes.remove(2);
    mesh.nodes.clear();
    mesh.nodes.push(recovered);
    // A site group exists again as soon as its site has a gateway.
    wait_leader(&mesh.nodes[0], "site:depot", 3).await;
    let second = mesh.add_gateway(0, "hq", &[]).await;
    assert_eq!(mesh.nodes[second].id, 4);
    mesh.nodes[second].start();
    mesh.nodes[second].wait_ready().await;
    write_note(&mesh.nodes[second], "two again").await;
    mesh.wait_converged().await;
    wait_leader(&mesh.nodes[second], "site:hq", 4).await;
    wait_replicas_equal(&mesh, "site:hq").await;
}

async fn instance_ids(api: &Api) -> Vec<Value> {
    let listed = api.get("/instances?status=all&limit=1000").await;
    listed.data().as_array().expect("a list").iter().map(|row| row["id"].clone()).collect()
}
