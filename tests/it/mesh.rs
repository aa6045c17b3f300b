//! A mesh of three gateways created with `init`: commands work at any gateway, and no acknowledged write is lost.

use crate::{NOTE_FLOW, PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_tests::{Mesh, Node, mesh::config_folder, until};

#[tokio::test]
async fn three_gateways_converge_and_lose_no_acknowledged_write() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    commands_of_the_readme(&mesh).await;
    let mut started = Vec::new();
    for node in &mesh.nodes {
        started.push(start_flow(node, &format!("at {}", node.site)).await);
    }
    mesh.wait_converged().await;

    // The leader is killed; the others continue, and it catches up after its restart.
    let leader = mesh.leader().await;
    let before = mesh.nodes[leader].api.get("/mesh").await.data()["term"].as_u64().expect("a term");
    mesh.nodes[leader].kill();
    let other = (leader + 1) % 3;
    started.push(start_flow(&mesh.nodes[other], "without the leader").await);
    let status = mesh.nodes[other].api.get("/mesh").await;
    assert!(status.data()["term"].as_u64() > Some(before), "a new leader needs a new term: {status:?}");
    assert_ne!(status.data()["leader"], json!(mesh.nodes[leader].id));
    mesh.nodes[leader].start();
    mesh.wait_ready().await;
    mesh.wait_converged().await;

    // All gateways are killed during writes; afterwards every acknowledged write exists.
    let api = mesh.nodes[other].api.clone();
    let writer = tokio::spawn(async move {
        let mut acknowledged = Vec::new();
        loop {
            let key = format!("storm-{}", acknowledged.len());
            let body = json!({ "flow": "it/note", "input": { "about": "storm" }, "key": key });
            match api.try_post("/instances", &body).await {
                Some(response) if response.status == 200 => acknowledged.push(response.data()["instance"].clone()),
                // Repeats the same write.
                Some(response) => assert!(response.is_retryable(), "{response:?}"),
                None => return acknowledged,
            }
        }
    });
    until("some writes are acknowledged", async || (started_instances(&mesh.nodes[other]).await? > 12).then_some(())).await;
    mesh.kill_all();
    let acknowledged = writer.await.expect("the writer ends");
    assert!(acknowledged.len() >= 8, "{acknowledged:?}");
    mesh.start_all();
    mesh.wait_ready().await;
    mesh.wait_converged().await;
    started.extend(acknowledged);
    for node in &mesh.nodes {
        let listed = node.api.get("/instances?status=all&limit=1000").await;
        let ids: Vec<&Value> = listed.data().as_array().expect("a list").iter().map(|row| &row["id"]).collect();
        let lost: Vec<&Value> = started.iter().filter(|id| !ids.contains(id)).collect();
        assert!(lost.is_empty(), "{} lost {lost:?}", node.site);
    }
    // SIGTERM ends a gateway with exit code 0.
    assert!(mesh.nodes[0].stop().await.success());
}

async fn started_instances(node: &Node) -> Option<u64> {
    node.api.try_get("/status").await?.data()["instances"]["started"].as_u64()
}

/// Starts `NOTE_FLOW`; repeats the request with the same key until it is acknowledged, for example during an election.
async fn start_flow(node: &Node, about: &str) -> Value {
    let body = json!({ "flow": "it/note", "input": { "about": about }, "key": about });
    let response = until("a write is acknowledged", async || {
        let response = node.api.post("/instances", &body).await;
        assert!(matches!(response.status, 200 | 503 | 504), "{response:?}");
        (response.status == 200).then_some(response)
    })
    .await;
    response.data()["instance"].clone()
}

/// Runs the commands from the README at a follower.
async fn commands_of_the_readme(mesh: &Mesh) {
    let follower = &mesh.nodes[(mesh.leader().await + 1) % 3];
    let config = config_folder();
    let path = |name: &str| config.join(name).display().to_string();
    let files = ["profiles", "pools.yaml", "people.yaml", "three-buildings", "areas.yaml", "flows"].map(path);
    let mut apply = vec!["apply"];
    files.iter().for_each(|file| apply.extend(["-f", file]));
    assert!(cli_output(follower, &apply).contains("resources applied"));
    let note = mesh.folder.path().join("note.yaml");
    std::fs::write(&note, NOTE_FLOW).expect("a file");
    cli_output(follower, &["apply", "-f", &note.display().to_string()]);
    follower.api.wait_for_default_flows().await;

    mesh.wait_converged().await;
    let listed: Vec<String> = mesh.nodes.iter().map(|node| cli_output(node, &["flow", "list"])).collect();
    assert!(listed[0].contains("spalla/visitor:") && listed[0].contains("it/note:1.0.0"), "{}", listed[0]);
    assert!(listed.iter().all(|list| *list == listed[0]), "{listed:?}");

    // The password appears only in the output of `device add`.
    let added = cli_json(follower, &["device", "add", "hq/reader-9", "--profile", "qr-reader", "--opens", "hq/turnstile-1", "--json"]);
    let password = added["password"].as_str().expect("a password");
    assert!(password.len() >= 20);
    for node in &mesh.nodes {
        for command in [&["device", "list", "--json"][..], &["audit", "tail", "-n", "50", "--json"]] {
            let output = cli_output(node, command);
            assert!(!output.contains(password) && !output.contains("argon2"), "{output}");
        }
    }

    let status = until("a status that is not stale", async || {
        let status = cli_json(follower, &["status", "--json"]);
        (status["freshness"]["stale"] == false).then_some(status)
    })
    .await;
    assert_eq!(status["data"]["site"], json!(follower.site));
    let members = cli_json(follower, &["mesh", "status", "--json"]);
    assert_eq!(members["data"]["members"].as_array().map(Vec::len), Some(3), "{members}");
    let reads: [&[&str]; 6] = [
        &["flow", "list"],
        &["instance", "list", "--status", "all"],
        &["work-item", "list"],
        &["device", "list"],
        &["audit", "tail"],
        &["audit", "verify"],
    ];
    for read in reads {
        cli_json(follower, &[read, &["--json"]].concat());
        assert!(!cli_output(follower, read).is_empty(), "{read:?}");
    }
}

pub fn cli_output(node: &Node, arguments: &[&str]) -> String {
    let output = node.cli(arguments);
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

fn cli_json(node: &Node, arguments: &[&str]) -> Value {
    let text = cli_output(node, arguments);
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{arguments:?}: {error}: {text}"))
}
