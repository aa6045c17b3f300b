//! An instance keeps the flow version with which it started, whatever versions are deployed, enabled or disabled meanwhile, and also
//! after a change of the leader.

use crate::mesh::cli_output;
use crate::{PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_tests::{Api, Mesh, until};

const COUNT: usize = 3;
const ONE_TASK: &str = "do: [ { result: { set: { done: true } } } ]";

#[tokio::test]
async fn instances_keep_their_flow_version() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    let api = mesh.nodes[0].api.clone();
    deploy(&api, "1.0.0").await;
    let first = start_flows(&api, "first").await;
    deploy(&api, "1.1.0").await;
    let second = start_flows(&api, "second").await;
    assert_eq!(wait_versions(&api, &first).await, ["it/pinned:1.0.0"; COUNT]);
    assert_eq!(wait_versions(&api, &second).await, ["it/pinned:1.1.0"; COUNT]);

    // Disables the new version at a follower: new instances use the old version, running instances continue with the new one.
    let leader = mesh.leader().await;
    let follower = &mesh.nodes[(leader + 1) % 3];
    assert!(cli_output(follower, &["flow", "disable", "it/pinned:1.1.0"]).contains("disabled"));
    let third = start_flows(&api, "third").await;
    assert_eq!(wait_versions(&api, &third).await, ["it/pinned:1.0.0"; COUNT]);
    let refused = follower.cli(&["flow", "remove", "it/pinned:1.1.0"]);
    let error = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && error.contains("it/pinned:1.1.0"), "a version with running instances was removed: {error}");
    // A disabled version cannot be started explicitly either.
    let by_version = api.post("/instances", &json!({ "flow": "it/pinned:1.1.0", "input": {}, "key": "by-version" })).await;
    assert_ne!(by_version.status, 200, "{by_version:?}");

    // The leader is killed. Under the new leader, all instances complete with the output of their version.
    mesh.nodes[leader].kill();
    let other = mesh.nodes[(leader + 1) % 3].api.clone();
    until("another gateway accepts the flow that ends the instances", async || {
        let response = other.post("/instances", &json!({ "flow": "it/leave", "input": {}, "key": "leave" })).await;
        (response.status == 200).then_some(())
    })
    .await;
    for (ids, version) in [(&first, "1.0.0"), (&second, "1.1.0"), (&third, "1.0.0")] {
        for id in ids {
            let ended = until("an instance completes", async || {
                let row = other.try_get(&format!("/instances/{id}")).await?.data().clone();
                (row["status"] == "completed").then_some(row)
            })
            .await;
            assert_eq!(ended["output"], json!({ "version": version }), "{ended}");
        }
    }
    mesh.nodes[leader].start();
    mesh.wait_ready().await;

    // An enabled version is used for new instances again, and a version without running instances can be removed.
    let node = &mesh.nodes[leader];
    assert!(cli_output(node, &["flow", "enable", "it/pinned:1.1.0"]).contains("enabled"));
    let fourth = start_flows(&node.api, "fourth").await;
    assert_eq!(wait_versions(&node.api, &fourth).await, ["it/pinned:1.1.0"; COUNT]);
    assert!(cli_output(node, &["flow", "remove", "it/pinned:1.0.0"]).contains("removed"));
    mesh.wait_converged().await;
}

/// As behind a load balancer, where the next request reaches a gateway that has not received the deploy yet.
#[tokio::test]
async fn a_flow_can_be_started_at_any_gateway_right_after_its_deploy() {
    let mut mesh = Mesh::init_linked(PROGRAM, &SITES).await;
    mesh.start_all();
    mesh.wait_ready().await;
    let leader = mesh.leader().await;
    let follower = (leader + 1) % 3;
    let api = mesh.nodes[follower].api.clone();
    for (name, declared, start) in [
        ("named", "", json!({ "flow": "it/named" })),
        ("tagged", "tags: { form: drill }", json!({ "form": "drill" })),
        ("local", "metadata: { spalla/scope: site }", json!({ "flow": "it/local" })),
    ] {
        mesh.isolate(&[follower]);
        let flow = format!("document: {{ dsl: '1.0.3', namespace: it, name: {name}, version: '1.0.0', {declared} }}\n{ONE_TASK}");
        let deployed = mesh.nodes[leader].api.apply(&flow).await;
        assert_eq!(deployed.status, 200, "{}", deployed.text);
        mesh.heal();
        let started = api.post("/instances", &start).await;
        assert_eq!(started.status, 200, "{name}: {}", started.text);
    }
    for unknown in [json!({ "flow": "it/other" }), json!({ "form": "other" }), json!({ "flow": "it/local:2.0.0" })] {
        assert_eq!(api.post("/instances", &unknown).await.status, 404, "{unknown}");
    }
}

async fn deploy(api: &Api, version: &str) {
    let text = format!(
        "document: {{ dsl: '1.0.3', namespace: it, name: pinned, version: '{version}' }}
do:
  - wait: {{ listen: {{ to: {{ one: {{ with: {{ type: it.leave }} }} }} }} }}
  - result: {{ set: {{ version: '{version}' }} }}
---
document: {{ dsl: '1.0.3', namespace: it, name: leave, version: '1.0.0' }}
do:
  - leave: {{ emit: {{ event: {{ with: {{ source: /it, type: it.leave }} }} }} }}
"
    );
    let response = api.apply(&text).await;
    assert_eq!(response.status, 200, "{}", response.text);
}

async fn start_flows(api: &Api, name: &str) -> Vec<String> {
    let mut ids = Vec::new();
    for n in 0..COUNT {
        let body = json!({ "flow": "it/pinned", "input": {}, "key": format!("{name}-{n}") });
        let response = until("the start is acknowledged", async || {
            let response = api.post("/instances", &body).await;
            (response.status == 200).then_some(response)
        })
        .await;
        ids.push(response.data()["instance"].as_str().expect("an id").to_owned());
    }
    ids
}

/// Waits until the gateway has applied the start of all instances; returns their flow versions.
async fn wait_versions(api: &Api, ids: &[String]) -> Vec<String> {
    let mut all = Vec::new();
    for id in ids {
        let flow = until("the gateway has applied the start", async || {
            let row: Value = api.try_get(&format!("/instances/{id}")).await?.data().clone();
            row["flow"].as_str().map(str::to_owned)
        })
        .await;
        all.push(flow);
    }
    all
}
