//! Every entrance of a gateway and of a control plane refuses deep nesting, and both run on. What they accept can be read again.

use crate::PROGRAM;
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_shared::value::DATA_DEPTH_MAX;
use spalla_tests::control_plane::ControlPlane;
use spalla_tests::{Api, ApiResponse, Device, Mesh, Node, until};

/// Enough to overflow the stack of a reader without a limit.
const HOSTILE: usize = 100_000;
/// Far beyond every limit, and short enough to send for each property of each request.
const DEEP: usize = 1_000;

const RESOURCES: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: keep, version: '1.0.0' }
do: [ { pause: { wait: PT1H } } ]
---
document: { dsl: '1.0.3', namespace: it, name: seen, version: '1.0.0' }
schedule: { on: { one: { with: { type: spalla.device.seen } } } }
do: [ { note: { set: { seen: true } } } ]
---
kind: webhook
name: any
authentication: { query: { use: any, name: key } }
events: [ { type: acme.any, data: '$xml // .' } ]
"#;

#[tokio::test]
async fn every_entrance_refuses_deep_nesting() {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    let secrets = mesh.nodes[0].config.with_file_name("secrets");
    std::fs::create_dir_all(&secrets).expect("a folder");
    std::fs::write(secrets.join("any"), "t0ken").expect("a secret");
    mesh.start_all();
    let control_plane = ControlPlane::start(PROGRAM, &mesh.folder.path().join("cloud")).await;
    mesh.wait_ready().await;
    let api = &mesh.nodes[0].api;
    until("the resources are applied", async || (api.apply(RESOURCES).await.status == 200).then_some(())).await;

    json_inside_text_is_refused(api).await;
    tokens_are_refused(api).await;
    documents_are_refused(api).await;
    webhooks_and_scim_refuse(api).await;
    device_messages_are_refused(&mesh).await;
    let kept = only_readable_input_is_kept(api).await;
    bodies_are_refused(api, include_str!("../../gateway/api/openapi.json")).await;
    bodies_are_refused(&control_plane.api, include_str!("../../gateway/cloud/openapi.json")).await;
    assert_eq!(control_plane.api.get("/meshes").await.status, 200);

    mesh.nodes[0].stop().await;
    mesh.nodes[0].start();
    mesh.wait_ready().await;
    let instance = mesh.nodes[0].api.get(&format!("/instances/{kept}")).await;
    assert_eq!(instance.data()["input"].to_string(), lists(DATA_DEPTH_MAX), "{}", instance.text);
}

fn lists(depth: usize) -> String {
    format!("{}1{}", "[".repeat(depth), "]".repeat(depth))
}

/// serde_json reads the text under this key as JSON, and counts its depth anew. Each level has 120 lists.
fn json_inside_text(levels: usize) -> String {
    let quote = |level: usize| if level == 0 { "\"".into() } else { format!("\\{}u0022", "u005c".repeat(level - 1)) };
    let starts = (0..levels).map(|level| format!("{{{0}$serde_json::private::RawValue{0}:{0}{1}", quote(level), "[".repeat(120)));
    let ends = (0..levels).rev().map(|level| format!("{}{}}}", "]".repeat(120), quote(level)));
    starts.chain(["0".into()]).chain(ends).collect()
}

async fn send(api: &Api, method: &str, path: &str, content_type: &str, body: String) -> ApiResponse {
    let request = api.request(method, path).header("content-type", content_type).body(body);
    api.send(request).await.unwrap_or_else(|| panic!("no response to {method} {path}"))
}

#[track_caller]
fn assert_refused(response: &ApiResponse, reason: &str, what: &str) {
    assert!((400..500).contains(&response.status) && response.text.contains(reason), "{what}: {} {:.300}", response.status, response.text);
}

async fn json_inside_text_is_refused(api: &Api) {
    for path in ["/api/v1/login/passkey", "/login/passkey"] {
        let body = format!(r#"{{"credential": {}}}"#, json_inside_text(200));
        let request = api.anonymous("POST", path).header("origin", &api.base).header("content-type", "application/json").body(body);
        assert_refused(&api.send(request).await.expect("a response"), "", path);
    }
}

/// The header of a COSE message is CBOR inside bytes, and can hold a signature with a header of its own.
async fn tokens_are_refused(api: &Api) {
    let in_bytes = |inner: &[u8]| [&[0x59][..], &u16::try_from(inner.len()).expect("a length").to_be_bytes()[..], inner].concat();
    for levels in [90, 1_000] {
        let header = (0..levels).fold(vec![0xa0], |inner, _| [vec![0xa1, 0x07, 0x83], in_bytes(&inner), vec![0xa0, 0x40]].concat());
        let token = BASE64_URL_SAFE_NO_PAD.encode([vec![0x84], in_bytes(&header), vec![0xa0, 0x40, 0x40]].concat());
        assert_refused(&Api::new(api.base.clone(), format!("sps_{token}")).get("/whoami").await, "", "a session");
        assert_refused(&api.get(&format!("/links/{token}")).await, "", "a link");
    }
}

async fn documents_are_refused(api: &Api) {
    let flow = |value: String| {
        format!("document: {{ dsl: '1.0.3', namespace: it, name: deep, version: '1.0.0' }}\ndo: [ {{ a: {{ set: {{ a: {value} }} }} }} ]")
    };
    let expression = format!("'${{ {}1{} }}'", "(".repeat(DEEP), ")".repeat(DEEP));
    for (yaml, reason) in [(flow(lists(HOSTILE)), "too-deep"), ("- ".repeat(HOSTILE), "too-deep"), (flow(expression), "too deeply")] {
        assert_refused(&send(api, "POST", "/api/v1/apply", "application/yaml", yaml).await, reason, "a document");
    }
}

async fn webhooks_and_scim_refuse(api: &Api) {
    let xml = "<a>".repeat(DEEP) + &"</a>".repeat(DEEP);
    for (content_type, body, reason) in [
        ("application/json", lists(HOSTILE), "recursion limit"),
        ("application/json", lists(DATA_DEPTH_MAX + 1), "nested deeper"),
        ("application/xml", xml, "nested deeper"),
    ] {
        assert_refused(&send(api, "POST", "/hooks/any?key=t0ken", content_type, body).await, reason, "a webhook");
    }
    for value in [lists(HOSTILE), json_inside_text(200)] {
        let body = format!(r#"{{"userName": "deep", "name": {value}}}"#);
        assert_refused(&send(api, "POST", "/scim/v2/Users", "application/scim+json", body).await, "", "a user");
    }
    let filter = format!("/scim/v2/Users?filter={}", "a%5B".repeat(DEEP));
    assert_refused(&api.send(api.request("GET", &filter)).await.expect("a response"), "filter", "a filter");
}

async fn device_messages_are_refused(mesh: &Mesh) {
    let node = &mesh.nodes[0];
    node.api.declare(&spalla_tests::mesh::profile("qr-reader")).await;
    let login = mesh.add_device(0, "reader", "qr-reader").await;
    let device = Device::connect(&login, Version::V5).await;
    let json = |depth| format!(r#"{{"id": "{depth}", "data": {}}}"#, lists(depth)).into_bytes();
    let cbor = |depth| [b"\xa2\x62id\x61c\x64data".to_vec(), vec![0x81; depth], vec![0x01]].concat();
    for payload in [json(DATA_DEPTH_MAX + 1), json(10_000), cbor(DATA_DEPTH_MAX + 1), cbor(10_000)] {
        // Whether the broker acknowledges or refuses it, it must start nothing.
        let _ = device.publish(&login.event_topic("seen"), &payload, false).await;
    }
    device.publish_event("seen", &json!({ "id": "last" })).await.expect("acknowledged");
    let started =
        until("the last event has started its flow", async || Some(started_instances(node).await).filter(|count| *count > 0)).await;
    assert_eq!(started, 1);
}

async fn started_instances(node: &Node) -> u64 {
    node.api.get("/status").await.data()["instances"]["started"].as_u64().expect("a number")
}

/// Returns the instance with the deepest input.
async fn only_readable_input_is_kept(api: &Api) -> String {
    let hidden = format!("{}{}{}", "[".repeat(20), json_inside_text(1), "]".repeat(20));
    for input in [lists(DATA_DEPTH_MAX + 1), hidden] {
        let body = format!(r#"{{"flow": "it/keep", "input": {input}}}"#);
        assert_refused(&send(api, "POST", "/api/v1/instances", "application/json", body).await, "nested too deeply", "an input");
    }
    api.start_flow("it/keep", &serde_json::from_str(&lists(DATA_DEPTH_MAX)).expect("JSON")).await
}

/// Each property of each JSON body in an OpenAPI document.
async fn bodies_are_refused(api: &Api, document: &str) {
    let document: Value = serde_json::from_str(document).expect("JSON");
    let mut count = 0;
    for (pattern, operations) in document["paths"].as_object().expect("paths") {
        let path: Vec<&str> = pattern.split('/').map(|level| if level.starts_with('{') { "1" } else { level }).collect();
        for (method, operation) in operations.as_object().expect("operations") {
            let schema = &operation["requestBody"]["content"]["application/json"]["schema"];
            let named = schema["$ref"].as_str().and_then(|reference| document.pointer(reference.strip_prefix('#')?));
            for property in named.unwrap_or(schema)["properties"].as_object().into_iter().flat_map(|all| all.keys()) {
                let body = format!(r#"{{"{property}": {}}}"#, lists(DEEP));
                let response = send(api, &method.to_uppercase(), &path.join("/"), "application/json", body).await;
                assert_refused(&response, "", &format!("`{property}` of {method} {pattern}"));
                count += 1;
            }
        }
    }
    assert!(count > 20, "only {count} properties were found");
}
