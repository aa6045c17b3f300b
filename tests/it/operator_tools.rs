//! Tools for operators and flow authors: flow versions, traces, diagrams, and bulk operations on instances.

use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_tests::{Mesh, Node, STEP_TIMEOUT, until};
use std::process::Output;

fn flow(version: &str) -> String {
    format!(
        "document: {{ dsl: '1.0.3', namespace: it, name: ask, version: '{version}', metadata: {{ spalla/business-key: '${{ .key }}' }} }}
do:
  - check: {{ set: '${{ {{ key: .key, number: (.key | tonumber) }} }}' }}
  - ask: {{ call: human.approval, with: {{ to: 'role:reception', question: Go on? }} }}
"
    )
}
fn exit_code_and_output(output: &Output) -> (Option<i32>, String) {
    (output.status.code(), String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr))
}
async fn start_flow(node: &Node, key: &str) -> String {
    node.api.start_flow("it/ask", &json!({ "key": key })).await
}

#[tokio::test]
async fn get_reads_what_apply_has_declared_and_names_work_like_ids() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    let declared = "{ kind: site, name: hq, title: Head office, time_zone: UTC }\n---\n{ kind: person, id: p1, name: Mei Chen }\n---\n\
        { kind: person, id: p2, name: Jo Park }\n---\n{ kind: person, id: p3, name: Jo Park }";
    assert_eq!(node.api.apply(declared).await.status, 200);
    let run = |arguments: &[&str]| exit_code_and_output(&node.cli(arguments));

    for kind in spalla_shared::resource::ResourceKind::ALL.map(|kind| kind.as_str()).into_iter().chain(["flow"]) {
        let (code, text) = run(&["get", kind]);
        assert!(code == Some(0) || text.contains("use `spalla "), "{kind}: {text}");
    }
    let (_, document) = run(&["get", "person", "mei chen"]);
    let applied = node.api.apply(&document).await;
    assert_eq!((&applied.data()["declared"], &applied.data()["changed"]), (&json!(["person p1"]), &json!([])), "{document}");

    let (code, text) = run(&["person", "deactivate", "Jo Park"]);
    assert!(code == Some(2) && text.contains("p2, p3"), "{text}");
    assert_eq!(run(&["person", "deactivate", "Mei Chen"]).0, Some(0));
    let (_, people) = run(&["people"]);
    let deactivated: Vec<&str> = people.lines().filter(|line| line.ends_with("yes")).collect();
    assert!(people.lines().count() == 4 && matches!(deactivated[..], [line] if line.starts_with("Mei Chen")), "{people}");
    until("the building has no alarms", async || (run(&["alarms", "Head office"]) == (Some(0), "no open alarms\n".into())).then_some(()))
        .await;
}

#[tokio::test]
async fn flow_versions_traces_diagrams_and_bulk_operations() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    for version in ["1.0.0", "1.1.0"] {
        assert_eq!(node.api.apply(&flow(version)).await.status, 200);
    }
    let person = "{ kind: person, id: rita@example.com, roles: [ reception ] }";
    assert_eq!(node.api.apply(person).await.status, 200);
    flow_versions(node).await;
    let first = start_flow(node, "1").await;
    let stuck = [start_flow(node, "no number").await, start_flow(node, "neither").await];
    until("both instances have an incident", async || {
        (node.api.get("/instances?status=incident").await.data().as_array()?.len() == 2).then_some(())
    })
    .await;
    diagrams(node, &first, &stuck[0]).await;
    trace_of_a_completed_instance(node, &first).await;
    bulk_operations(node, &stuck).await;
}

async fn flow_versions(node: &Node) {
    let states = async || {
        let list = node.api.get("/flows?flow=it/ask").await;
        let one = |flow: &Value| format!("{} {}", flow["version"].as_str().unwrap_or_default(), flow["current"]);
        list.data().as_array().expect("flows").iter().map(one).collect::<Vec<_>>()
    };
    assert_eq!(states().await, ["1.0.0 false", "1.1.0 true"]);
    let (code, text) = exit_code_and_output(&node.cli(&["flow", "disable", "it/ask:1.1.0"]));
    assert_eq!((code, text.trim()), (Some(0), "it/ask:1.1.0 disabled"));
    assert_eq!(states().await, ["1.0.0 true", "1.1.0 false"]);
    let refused = node.api.post("/instances", &json!({ "flow": "it/ask:1.1.0", "input": { "key": "1" } })).await;
    assert_eq!((refused.status, refused.code()), (409, "conflict"), "{}", refused.text);
    let (code, text) = exit_code_and_output(&node.cli(&["flow", "enable", "it/ask:1.1.0"]));
    assert_eq!(code, Some(0), "{text}");
    let (code, text) = exit_code_and_output(&node.cli(&["flow", "enable", "it/ask:1.1.0"]));
    assert_eq!((code, text.trim()), (Some(0), "it/ask:1.1.0 was already enabled"));
    assert_eq!(exit_code_and_output(&node.cli(&["flow", "remove", "it/ask:1.0.0"])).0, Some(0));
    assert_eq!(states().await, ["1.1.0 true"]);
    assert!(exit_code_and_output(&node.cli(&["flow", "enable", "it/ask"])).1.contains("NAMESPACE/NAME:VERSION"));
}

async fn diagrams(node: &Node, first: &str, stuck: &str) {
    let get_svg = async |path: String| {
        let response = node.api.send(node.api.request("GET", &format!("/api/v1{path}"))).await.expect("a response");
        assert_eq!(response.status, 200, "{}", response.text);
        response.text
    };
    assert!(get_svg("/flows/it/ask/1.1.0/diagram".into()).await.starts_with("<svg"));
    let svg = until("the trace is written", async || {
        Some(get_svg(format!("/instances/{first}/diagram")).await).filter(|svg| svg.contains("is-done"))
    })
    .await;
    assert!(svg.contains("is-current") && svg.contains("waits for a person"), "{svg}");
    assert!(get_svg(format!("/instances/{stuck}/diagram")).await.contains("is-blocked"));
    assert_eq!(node.api.get("/flows/it/ask/9.9.9/diagram").await.status, 404);
}

/// The trace shows who was asked and who answered; the trace stream ends with the instance.
async fn trace_of_a_completed_instance(node: &Node, id: &str) {
    let follower = {
        let request = node.api.request("GET", &format!("/api/v1/instances/{id}/trace/stream")).timeout(STEP_TIMEOUT);
        let api = node.api.clone();
        tokio::spawn(async move { api.send(request).await.expect("a stream").text })
    };
    let item = node.api.get("/work-items").await;
    let item = item.data().as_array().expect("tasks").iter().find(|item| item["instance"] == id).expect("the work item").clone();
    let path = format!("/work-items/{}/complete", item["id"].as_str().expect("an id"));
    let refused = node.api.post(&path, &json!({ "choice": "approve" })).await;
    assert!(refused.status == 403 && refused.message().contains("not a person"), "{}", refused.text);
    let reception = node.api.log_in("rita@example.com").await;
    assert_eq!(reception.post(&path, &json!({ "choice": "approve" })).await.status, 200);
    let streamed = follower.await.expect("the stream ends");
    for part in ["event: entry", "\"event\":\"called\"", "user:rita@example.com", "event: end", "\"status\":\"completed\""] {
        assert!(streamed.contains(part), "`{part}` is missing in {streamed}");
    }
    let (code, tree) = exit_code_and_output(&node.cli(&["instance", "show", id]));
    assert_eq!(code, Some(0), "{tree}");
    for part in ["✓ check  set", "✓ ask  call", "asked role:reception: Go on?", "answered by user:rita@example.com (approve)"] {
        assert!(tree.contains(part), "`{part}` is missing in\n{tree}");
    }
    assert_eq!(
        exit_code_and_output(&node.cli(&["instance", "show", id, "--follow"])).0,
        Some(0),
        "`--follow` must return at once for an ended instance"
    );
    assert_eq!(node.api.get("/instances/none/trace").await.status, 404);
    let lines = node.api.get(&format!("/instances/{id}/trace?limit=2")).await;
    assert_eq!(lines.data().as_array().map(Vec::len), Some(2));
    let next = lines.body["next"].as_str().expect("there is more");
    assert_ne!(node.api.get(&format!("/instances/{id}/trace?after={next}")).await.data()[0], lines.data()[0]);
}

async fn bulk_operations(node: &Node, stuck: &[String; 2]) {
    let (code, text) = exit_code_and_output(&node.cli(&["instance", "retry"]));
    assert!(code == Some(2) && text.contains("--all"), "{text}");
    let (code, text) = exit_code_and_output(&node.cli(&["instance", "skip", "--status", "incident", "--dry-run"]));
    assert!(code == Some(0) && text.contains("2 instances would be skipped"), "{text}");
    // Without a terminal there is no confirmation prompt, so scripts must pass `--yes`.
    let (code, text) = exit_code_and_output(&node.cli(&["instance", "skip", "--key", "neither"]));
    assert!(code == Some(2) && text.contains("--yes"), "{text}");
    let (code, text) = exit_code_and_output(&node.cli(&["instance", "skip", "--key", "neither", "--output", "{\"number\": 3}", "--yes"]));
    assert!(code == Some(0) && text.contains(&format!("{}  skipped", stuck[1])), "{text}");
    // One instance has no incident any more: the output lists the result of each instance, and the exit code indicates the failure.
    let (code, text) = exit_code_and_output(&node.cli(&["instance", "skip", &stuck[0], &stuck[1]]));
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains(&format!("{}  skipped", stuck[0])) && text.contains("has no incident") && text.contains("1 failed"), "{text}");
    let (code, text) = exit_code_and_output(&node.cli(&["instance", "set-context", &stuck[0], "--context", "{\"by\":\"hand\"}"]));
    assert_eq!((code, text.trim()), (Some(0), "updated"));
    let shown = node.api.get(&format!("/instances/{}", stuck[0])).await;
    assert_eq!(shown.data()["context"], json!({ "by": "hand" }));
    assert!(exit_code_and_output(&node.cli(&["flow", "remove", "it/ask:1.1.0"])).1.contains("2 instances of it/ask:1.1.0 are running"));
    let (code, text) = exit_code_and_output(&node.cli(&[
        "instance",
        "cancel",
        "--flow",
        "it/ask",
        "--started-before",
        "2100-01-01T00:00:00Z",
        "--json",
        "--yes",
    ]));
    let results: Value = serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}"));
    assert!(code == Some(0) && results.as_array().is_some_and(|all| all.len() == 2 && all.iter().all(|one| one["ok"] == true)), "{text}");
    assert_eq!(node.api.get("/instances").await.data().as_array().map(Vec::len), Some(0));
    let ended = until("the history contains both instances", async || {
        let ended = node.api.get("/instances?status=cancelled&limit=1").await;
        ended.body["next"].as_str().map(str::to_owned)
    })
    .await;
    let second = node.api.get(&format!("/instances?status=cancelled&limit=1&before={ended}")).await;
    assert_eq!((second.data().as_array().map(Vec::len), &second.body["next"]), (Some(1), &Value::Null));
    let (code, text) = exit_code_and_output(&node.cli(&["instance", "cancel", "--all", "--yes"]));
    assert_eq!((code, text.trim()), (Some(0), "no matching instances"));
}
