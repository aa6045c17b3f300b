//! What an OpenTelemetry collector receives from a mesh.

use crate::safety::{acknowledge, add_reader, connect_device, declare_gate, deploy_doors, issue_credential};
use crate::{PROGRAM, stub_system};
use parking_lot::Mutex;
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_tests::{Device, Mesh, until};
use std::sync::Arc;

/// The received spans, each with the `site` of the gateway that sent it.
#[derive(Clone, Default)]
struct Spans(Arc<Mutex<Vec<Value>>>);

impl Spans {
    async fn named(&self, name: &str) -> Value {
        until(&format!("the span `{name}` arrives"), async || self.0.lock().iter().find(|span| span["name"] == name).cloned()).await
    }

    async fn children<const COUNT: usize>(&self, parent: &Value, name: &str) -> [Value; COUNT] {
        let is_child = |span: &&Value| span["traceId"] == parent["traceId"] && span["parentSpanId"] == parent["spanId"];
        until(&format!("{COUNT} spans `{name}` below {parent}"), async || {
            self.0.lock().iter().filter(is_child).filter(|span| span["name"] == name).cloned().collect::<Vec<_>>().try_into().ok()
        })
        .await
    }

    fn contain(&self, text: &str) -> bool {
        self.0.lock().iter().any(|span| span.to_string().contains(text))
    }
}

fn attribute<'a>(owner: &'a Value, key: &str) -> &'a Value {
    let found = owner["attributes"].as_array().into_iter().flatten().find(|attribute| attribute["key"] == key);
    &found.expect(key)["value"]["stringValue"]
}

async fn start_mesh(sites: &[&str]) -> (Mesh, Spans) {
    let spans = Spans::default();
    let received = spans.clone();
    let collector = stub_system::start(move |request| {
        let body: Value = serde_json::from_str(request.split_once("\r\n\r\n")?.1).expect("JSON");
        let batch = &body["resourceSpans"][0];
        for mut span in batch["scopeSpans"][0]["spans"].as_array()?.clone() {
            span["site"] = attribute(&batch["resource"], "spalla.site").clone();
            received.0.lock().push(span);
        }
        Some(json!({}))
    })
    .await;
    let mut mesh = Mesh::init(PROGRAM, sites);
    for index in 0..sites.len() {
        mesh.configure(index, |config| {
            config.traces = Some(spalla_node::config::Traces {
                url: format!("http://{collector}/v1/traces"),
                sample_percent: 100,
                headers_file: None,
                ca: None,
            });
        });
    }
    mesh.start_all();
    mesh.wait_ready().await;
    (mesh, spans)
}

#[tokio::test]
async fn a_badge_is_one_trace_from_the_reader_to_the_answer_of_the_door() {
    let (mesh, spans) = start_mesh(&["hq"]).await;
    let node = &mesh.nodes[0];
    deploy_doors(node).await;
    let gate = declare_gate(node, "gate").await;
    let reader = Device::connect(&add_reader(node, "gate").await, Version::V5).await;
    let token = issue_credential(node, &["gate".to_owned()]).await;
    let mut door = connect_device(node, &gate, 4, true).await;
    reader.publish_event("presented", &json!({ "id": "1", "token": token })).await.expect("acknowledged");
    let command = door.next_publish().await;
    acknowledge(&mut door, &gate, &command).await;

    let event = spans.named("spalla.device.presented").await;
    assert_eq!(attribute(&event, "spalla.device"), "hq/reader");
    let [decision] = spans.children(&event, "commit site:hq").await;
    let [opening] = spans.children(&decision, "device command").await;
    assert_eq!((attribute(&opening, "spalla.device"), &opening["status"]), (&json!("hq/gate"), &json!({})));
    let [_attempt, _result] = spans.children(&opening, "commit site:hq").await;
    assert!(!spans.contain(&token));
}

#[tokio::test]
async fn the_trace_of_a_caller_continues_at_the_gateway_of_the_device() {
    let (mesh, spans) = start_mesh(&["hq", "plant", "depot"]).await;
    deploy_doors(&mesh.nodes[0]).await;
    // At least one of the two forwards the command to the leader.
    for (index, site) in [(1, "plant"), (2, "depot")] {
        let gate = declare_gate(&mesh.nodes[0], &format!("gate-{index}")).await;
        let mut door = connect_device(&mesh.nodes[0], &gate, 4, true).await;
        let (trace, caller) = (format!("{index:032}"), "00f067aa0ba902b7");
        let api = &mesh.nodes[index].api;
        let body = json!({ "flow": "it/command", "key": site, "input": { "device": gate.id, "command": "resume" } });
        until("the gateway knows the gate and the flow", async || {
            (api.get(&format!("/devices/{}", gate.id)).await.status == 200).then_some(())
        })
        .await;
        let request = api.request("POST", "/api/v1/instances").header("traceparent", format!("00-{trace}-{caller}-01")).json(&body);
        let response = api.send(request).await.expect("a response");
        assert!(response.status < 300, "{}", response.text);
        let command = door.next_publish().await;
        acknowledge(&mut door, &gate, &command).await;

        let [request] = spans.children(&json!({ "traceId": trace, "spanId": caller }), "POST /api/v1/instances").await;
        let [start] = spans.children(&request, "commit mesh").await;
        let [command] = spans.children(&start, "device command").await;
        assert_eq!([&request["site"], &command["site"]], [site, "hq"]);
    }
}

#[tokio::test]
async fn an_ended_flow_is_a_trace_and_no_trace_has_personal_data() {
    let (mesh, spans) = start_mesh(&["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.apply("document: { dsl: '1.0.3', namespace: it, name: note, version: '1.0.0' }\ndo:\n- write: { set: { secret: Vera } }\n").await;
    api.start_flow("it/note", &json!({})).await;
    api.get("/passes/Vera").await;
    let [_task] = spans.children(&spans.named("it/note").await, "write").await;
    spans.named("GET /api/v1/passes/{token}").await;
    assert!(!spans.contain("Vera"));
}
