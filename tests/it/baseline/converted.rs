//! The data of the first release, in `tests/baseline/0`, is converted.
//!
//! Two visits wait for Anna: one is in the snapshot, the other only in the log, like a deploy that was rejected.

use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_compat::data::{Network, convert_folder};
use spalla_shared::id::NodeId;
use spalla_shared::time::Timestamp;
use spalla_tests::baseline::installation::Installation;
use spalla_tests::baseline::{copy, folder};
use spalla_tests::mesh::json_output;
use spalla_tests::{Device, Login, Node, until};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

#[tokio::test]
async fn a_data_folder_is_converted() {
    let (mut installation, expected) = open();
    let before = files(&installation.node.data);
    installation.start_gateway(None).await;
    let node = &mut installation.node;
    assert!(files(&node.data.join("first-release")) == before, "the original has changed");

    assert_eq!(run(node, &["work-item", "list"])["data"].as_array().map(Vec::len), Some(2));
    finish_the_visits(node, &expected).await;
}

#[tokio::test]
async fn a_backup_is_restored() {
    let (mut installation, expected) = open();
    std::fs::remove_dir_all(&installation.node.data).expect("removed");
    run(&installation.node, &["restore", &folder(0).join("mesh.backup").display().to_string(), "--reason", "fire"]);
    installation.start_gateway(None).await;
    finish_the_visits(&mut installation.node, &expected).await;
}

#[test]
fn a_log_that_replays_differently_is_refused_and_nothing_changes() {
    let data = tempfile::tempdir().expect("a folder");
    copy(&folder(0).join("gateway/data"), data.path());
    let history = rusqlite::Connection::open(data.path().join("history.db")).expect("a history");
    history.execute("UPDATE audit SET action = 'access.denied' WHERE action = 'access.granted'", []).expect("changed");
    drop(history);
    let before = files(data.path());
    let error = convert_folder(data.path(), NodeId(1), no_network).expect_err("refused").to_string();
    assert!(error.contains("access.denied") && error.contains("spalla restore"), "{error}");
    assert!(files(data.path()) == before);
}

#[test]
fn an_interrupted_conversion_continues() {
    let data = tempfile::tempdir().expect("a folder");
    let data = data.path();
    copy(&folder(0).join("gateway/data"), data);
    std::fs::create_dir_all(data.join("converting/raft")).expect("a folder");
    convert_folder(data, NodeId(1), no_network).expect("converted");
    let done = files(data);
    let all = ["meta", "raft", "snapshots", "history.db", "broker.db"];
    for (stage, waiting, originals) in [("converted", &all[..], &all[2..]), ("installing", &all[2..], &all[..0])] {
        std::fs::create_dir(data.join(stage)).expect("a folder");
        waiting.iter().for_each(|name| std::fs::rename(data.join(name), data.join(stage).join(name)).expect("moved"));
        originals.iter().for_each(|name| std::fs::rename(data.join("first-release").join(name), data.join(name)).expect("moved"));
        for _start in 0..2 {
            convert_folder(data, NodeId(1), no_network).expect("continued");
            assert!(files(data) == done, "{stage}");
        }
    }
}

fn no_network() -> anyhow::Result<Network> {
    unreachable!("a lone gateway asks no other one")
}

fn open() -> (Installation, Value) {
    let expected: Value = serde_json::from_slice(&std::fs::read(folder(0).join("expected.json")).expect("a file")).expect("JSON");
    (Installation::of_baseline(Path::new(PROGRAM), &folder(0), Timestamp(expected["now"].as_i64().expect("a time"))), expected)
}

async fn finish_the_visits(node: &mut Node, expected: &Value) {
    until("the site has a leader and the resources of the mesh", async || {
        let groups = node.api.try_get("/status").await?.data()["groups"].clone();
        (groups[1]["stale"] == false && groups[1]["mirrored_index"].as_u64() > Some(1)).then_some(())
    })
    .await;
    let login = |id: &str| Login { id: id.into(), password: "baseline-password".into(), port: node.devices_port };
    let mut gate = Device::connect(&login("hq/gate"), Version::V5).await;
    let reader = Device::connect(&login("hq/reader"), Version::V5).await;
    gate.subscribe_to_commands().await.expect("subscribed");
    node.wait_device_connected("hq/gate").await;
    let anna = node.api.log_in("anna@example.com").await;
    reader.publish_event("presented", &json!({ "id": "after", "data": { "token": expected["pass"] } })).await.expect("published");
    assert!(String::from_utf8_lossy(&gate.next_command().await.payload).contains("open"));

    for (instance, item) in expected["work_items"].as_object().expect("work items") {
        let path = format!("/work-items/{}/complete", item.as_str().expect("an id"));
        let answered = anna.post_with_retry(&path, &json!({ "choice": "approve" })).await;
        assert_eq!(answered.status, 200, "{}", answered.text);
        let output = until("the visit completes", async || {
            let shown = node.api.try_get(&format!("/instances/{instance}")).await?;
            (shown.data()["status"] == "completed").then(|| shown.data()["output"].clone())
        });
        assert_eq!(output.await, json!({ "desk": "Nobody", "what": "transported" }), "data of users keeps its words");
        let stream = node.api.get(&format!("/instances/{instance}/trace/stream")).await.text;
        assert!(stream.contains("event: entry\n"), "{stream}");
        let followed = node.cli(&["instance", "show", instance, "--follow", "--json"]);
        assert!(followed.status.success(), "{followed:?}");
    }
    for group in ["mesh", "site:hq"] {
        let verified = node.api.get(&format!("/audit/verify?group={group}")).await;
        assert_eq!(verified.data()["result"], "verified", "{}", verified.text);
    }
    assert!(node.api.get("/audit?action=denied.login").await.text.contains(expected["audit_hash"].as_str().expect("a hash")));
    assert!(!node.api.get("/resources").await.text.contains("rejected-area"));
    assert!(node.stop().await.success());
    assert_eq!(node.panics(), [""; 0]);
}

fn run(node: &Node, arguments: &[&str]) -> Value {
    json_output(&node.cli(&[arguments, &["--json"]].concat()))
}

/// All files below `folder` but its lock.
fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in std::fs::read_dir(folder).expect("a folder").flatten().filter(|entry| entry.file_name() != "lock") {
        let name = PathBuf::from(entry.file_name());
        if entry.path().is_dir() {
            found.extend(files(&entry.path()).into_iter().map(|(path, bytes)| (name.join(path), bytes)));
        } else {
            found.insert(name, std::fs::read(entry.path()).expect("a file"));
        }
    }
    found
}
