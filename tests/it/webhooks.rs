//! Another system reports an event with a web call: the flow that waits for it continues once.

use crate::PROGRAM;
use serde_json::json;
use spalla_tests::{Mesh, until};

const RESOURCES: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: visit, version: '1.0.0' }
do:
  - arrival: { listen: { to: { any: [ { with: { type: acme.visit.arrived, source: 'webhook:visits' } } ], until: '${ length == 2 }' } } }
---
kind: webhook
name: visits
site: hq
authentication: { header: { use: visits, name: x-token } }
id: .eventId
events: [ { type: acme.visit.arrived, data: .name } ]
"#;

#[tokio::test]
async fn a_call_of_another_system_continues_a_flow_once() {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    let folder = mesh.nodes[0].config.parent().expect("a folder").join("secrets");
    std::fs::create_dir(&folder).expect("a folder");
    std::fs::write(folder.join("visits"), "t0ken").expect("a secret");
    mesh.start_all();
    mesh.wait_ready().await;
    let api = &mesh.nodes[0].api;
    // Rejected until the log has the gateway of the site.
    until("the resources are applied", async || (api.apply(RESOURCES).await.status == 200).then_some(())).await;
    let id = api.start_flow("it/visit", &json!({})).await;
    for (event, token, status, outcome) in [
        ("1", "wrong", 401, None),
        ("1", "t0ken", 200, Some("accepted")),
        ("1", "t0ken", 200, Some("duplicate")),
        ("2", "t0ken", 200, Some("accepted")),
    ] {
        let request = api.anonymous("POST", "/hooks/visits").header("x-token", token);
        let response = api.send(request.body(json!({ "eventId": event, "name": event }).to_string())).await.expect("a response");
        assert_eq!((response.status, response.data()["status"].as_str()), (status, outcome), "{}", response.text);
    }
    // The site group receives the calls and relays the events to the flow, which runs in the mesh group.
    let output = until("the flow has received both events", async || {
        let instance = api.try_get(&format!("/instances/{id}")).await?;
        (instance.data()["status"] == "completed").then(|| instance.data()["output"].clone())
    })
    .await;
    assert_eq!(output, json!(["1", "2"]));
    let webhooks = api.get("/webhooks").await;
    assert_eq!((&webhooks.data()[0]["accepted"], &webhooks.data()[0]["refused"]), (&json!(3), &json!(1)), "{}", webhooks.text);
    for (when, warnings) in [(".a = 1", 2), (".a == 1 and .b = 2", 2), (".a == \"=\"", 0), (".a = 1 | .a >= .b", 0)] {
        let other = RESOURCES.replace("visit", &format!("with-{}", when.len())).replace("data: .name", &format!("when: '{when}'"));
        let other = other.replace("listen:", &format!("if: '${{ {when} }}', listen:"));
        let checked = api.apply(&other).await;
        assert_eq!((checked.status, checked.text.matches("compare with `==`").count()), (200, warnings), "{}", checked.text);
    }
}

const SENDERS: &str = r#"kind: webhook
name: any
authentication: { query: { use: any, name: key } }
events:
  - { type: acme.motion, when: '$xml.Alert.eventType == ["VMD"]', data: '$xml' }
  - { type: acme.text, when: 'type == "object" and keys == ["text"]' }
"#;

#[tokio::test]
async fn address_checks_and_bodies_of_real_senders_get_their_answers() {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    let folder = mesh.nodes[0].config.parent().expect("a folder").join("secrets");
    std::fs::create_dir_all(&folder).expect("a folder");
    std::fs::write(folder.join("any"), "t0ken").expect("a secret");
    mesh.start_all();
    mesh.wait_ready().await;
    let api = &mesh.nodes[0].api;
    until("the webhook is applied", async || (api.apply(SENDERS).await.status == 200).then_some(())).await;
    let call = |method, query: &str| api.anonymous(method, &format!("/hooks/any?{query}"));
    let post = || call("POST", "key=t0ken");
    let okta = |query| call("GET", query).header("X-Okta-Verification-Challenge", "c1");
    let zoom = |token| post().json(&json!({ "event": "endpoint.url_validation", "payload": { "plainToken": token } }));
    let xml = "<?xml version=\"1.0\"?><Alert><eventType>VMD</eventType></Alert>";
    let form = |names: &str, text: &str, end: &str| {
        let part = "--b\r\nContent-Disposition: form-data";
        let start = format!("{part}; {names}\r\n\r\n{text}\r\n{part}; name=\"p\"; filename=\"p.jpg\"\r\n\r\n");
        post()
            .header("content-type", "multipart/form-data; boundary=b")
            .body([start.as_bytes(), &vec![0xff; 600_000], end.as_bytes()].concat())
    };
    for (request, status, expected) in [
        (post().json(&json!({ "type": "url_verification", "challenge": "c0" })), 200, r#"{"challenge":"c0"}"#),
        (okta("key=t0ken"), 200, r#"{"verification":"c1"}"#),
        (okta("key=wrong"), 401, "parameter `key`"),
        (call("POST", "key=t0ken&validationToken=Validation%3a+Testing"), 200, "Validation: Testing"),
        (call("GET", "hub.mode=subscribe&hub.challenge=1158"), 200, "1158"),
        (call("GET", "hub.challenge=%3Cb%3E"), 401, "missing"),
        (call("GET", "key=t0ken"), 400, "POST"),
        (zoom("abc"), 200, "c96fe072631d8b1f895b2096af8798aab96a54d10c6844a60221b70fcdbd0233"),
        (zoom("v0:1:{}"), 200, "ignored"),
        (post().body(xml), 200, "accepted"),
        (form(r#"name="a.xml"; filename="a.xml""#, xml, "\r\n--b--\r\n"), 200, "accepted"),
        (form(r#"name="text""#, "ring", "\r\n--b--\r\n"), 200, "accepted"),
        (form(r#"name="text""#, "ring", ""), 400, "multipart"),
        (post().json(&json!({ "text": "x".repeat(100_000) })), 413, "`data`"),
    ] {
        let response = api.send(request).await.expect("a response");
        assert!(response.status == status && response.text.contains(expected), "{expected}: {} {}", response.status, response.text);
    }
}
