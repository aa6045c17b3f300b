//! A secret appears only in the request that needs it: never in the log output, the data folder or API responses.

use crate::failover::erp::Erp;
use crate::{PROGRAM, SITES};
use serde_json::json;
use spalla_tests::file_search::search;
use spalla_tests::{Mesh, until};
use std::path::Path;

const BEARER: &str = "bearer-7f3a91c25e-never-to-be-seen";
const PASSWORD: &str = "password-0b84d6e7aa-never-to-be-seen";
/// In the address of the requests of a connection.
const KEY: &str = "key+5d20/e1c7-never-to-be-seen";
const ENCODED_KEY: &str = "key%2B5d20%2Fe1c7-never-to-be-seen";
/// Enough to cause a snapshot.
const INSTANCES: u32 = 40;
/// The credentials of HTTP basic authentication: base64 of `erp:` and the password.
const BASIC: &str = "ZXJwOnBhc3N3b3JkLTBiODRkNmU3YWEtbmV2ZXItdG8tYmUtc2Vlbg==";

#[tokio::test]
async fn secrets_appear_only_in_the_requests_that_need_them() {
    let erp = Erp::start().await;
    let mut mesh = Mesh::init(PROGRAM, &SITES[..1]);
    let node = &mut mesh.nodes[0];
    let folder = node.config.parent().expect("a folder").join("secrets");
    std::fs::create_dir(&folder).expect("a folder");
    let keys = [
        ("erpToken", format!("token: {BEARER}")),
        ("erpLogin", format!("username: erp\npassword: {PASSWORD}")),
        ("erpKey", format!("token: {KEY}")),
    ];
    for (name, keys) in keys {
        std::fs::write(folder.join(name), format!("hosts: [ 127.0.0.1 ]\n{keys}\n")).expect("a secret");
    }
    let text = std::fs::read_to_string(&node.config).expect("settings");
    // The smallest allowed snapshot interval, so that a snapshot exists and can be checked.
    let (every, keep) = ("# snapshot_every = 20000", "# snapshot_keep = 5000");
    assert!(text.contains(every) && text.contains(keep), "{text}");
    let text = text.replace(every, "snapshot_every = 100").replace(keep, "snapshot_keep = 100");
    std::fs::write(&node.config, text).expect("written");
    node.start_with_env(&[("RUST_LOG", Path::new("trace"))]);
    node.wait_ready().await;

    let response = node.api.apply(&CONNECTION.replace("PORT", &erp.port().to_string())).await;
    assert_eq!(response.status, 200, "{}", response.text);
    let response = node.api.apply(FLOW).await;
    assert_eq!(response.status, 200, "{}", response.text);
    let mut ids = Vec::new();
    for n in 0..INSTANCES {
        ids.push(node.api.start_flow("it/call", &json!({ "n": n, "erp": erp.port(), "note": "it-plain-to-see" })).await);
    }
    let api = node.api.clone();
    until("all instances have finished", async || {
        let rows = api.try_get("/instances?status=finished&limit=100").await?;
        (rows.data().as_array()?.len() == ids.len()).then_some(())
    })
    .await;
    let sent = erp.requests();
    // The tokens of two credentials, each in the query, where it is encoded, and in the body.
    let badges = sent.iter().filter(|request| request.contains("/badge")).take(2);
    let tokens: Vec<String> = badges.flat_map(|request| tokens_in(request)).collect();
    assert!(tokens.len() == 4 && tokens.iter().all(|token| token.len() > 100), "{tokens:?}");
    assert!(sent.iter().any(|request| request.contains(&format!("Bearer {BEARER}"))), "{sent:?}");
    assert!(sent.iter().any(|request| request.contains(&format!("Basic {BASIC}"))), "{sent:?}");

    assert!(sent.iter().any(|request| request.contains(&format!("sig={ENCODED_KEY}"))), "{sent:?}");

    // API responses, including the errors of failed calls.
    let mut reads = vec![
        "/instances?status=all&limit=1000".to_owned(),
        "/audit?limit=500".into(),
        "/resources".into(),
        "/flows".into(),
        "/connections/orders".into(),
        "/backup".into(),
    ];
    reads.extend(ids.iter().flat_map(|id| [format!("/instances/{id}"), format!("/instances/{id}/trace")]));
    for path in reads {
        assert_no_secret(&path, node.api.get(&path).await.text.as_bytes(), &tokens);
    }
    let log = node.log();
    assert!(log.contains("TRACE"), "the log does not contain trace output");
    assert_no_secret("gateway.log", log.as_bytes(), &tokens);

    // Checks the files while the gateway runs, and again after it has stopped and written everything to disk.
    let mut files = check_files(&node.data, &tokens);
    assert!(node.stop().await.success());
    files.extend(check_files(&node.data, &tokens));
    assert_no_secret("gateway.log", node.log().as_bytes(), &tokens);
    for name in ["raftlog", ".snapshot", "history.db", "broker.db"] {
        assert!(files.iter().any(|file| file.contains(name)), "no {name} was checked: {files:?}");
    }
    // Other text of the flow must be found in the files; otherwise secrets could be hidden by compression.
    for name in ["raftlog", ".snapshot", "history.db"] {
        let read = |file: &String| !search(Path::new(file), &["it-plain-to-see"]).is_empty();
        assert!(files.iter().filter(|file| file.contains(name)).any(read), "{name} does not contain the expected plain text");
    }
}

/// Asserts that no file below the folder contains a secret; returns the paths of all files.
fn check_files(folder: &Path, tokens: &[String]) -> Vec<String> {
    let mut all = Vec::new();
    for entry in std::fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            all.extend(check_files(&path, tokens));
        } else {
            assert_eq!(search(&path, &secrets(tokens)), [].into(), "{} contains a secret", path.display());
            all.push(path.display().to_string());
        }
    }
    all
}

/// The token of a credential in the query and in the body of a request.
fn tokens_in(request: &str) -> [String; 2] {
    let after = |start: &str, end: char| {
        let value = request.split_once(start).and_then(|(_, rest)| rest.split(end).next());
        value.unwrap_or_else(|| panic!("no token in {request}")).to_owned()
    };
    [after("?code=", ' '), after("{\"code\":\"", '"')]
}

fn secrets(tokens: &[String]) -> Vec<&str> {
    [BEARER, PASSWORD, BASIC, KEY, ENCODED_KEY].into_iter().chain(tokens.iter().map(String::as_str)).collect()
}

fn assert_no_secret(source: &str, bytes: &[u8], tokens: &[String]) {
    for secret in secrets(tokens) {
        assert!(!contains_text(bytes, secret), "{source} contains the secret {secret}");
    }
}

fn contains_text(bytes: &[u8], text: &str) -> bool {
    bytes.windows(text.len()).any(|window| window == text.as_bytes())
}

/// The simulated system repeats the address, with the key, in its response. The first operation fails, and its error must not contain that response.
const CONNECTION: &str = r#"
kind: connector
name: keyed
version: 1
parameters: { url: { title: Address } }
authentication: { query: { use: key, name: sig } }
base: '{url}'
operations:
  refused: { request: { path: /erp/refused }, errors: [ { when: $status == 200, type: refused } ] }
  find: { request: { path: /erp/find }, response: '{ found: true }' }
---
{ kind: connection, name: orders, connector: keyed, parameters: { url: 'http://127.0.0.1:PORT' }, secrets: { key: erpKey } }
"#;

/// Calls with bearer, basic and query authentication, and with the token of a credential. Two calls fail; their errors must not contain the request.
const FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: call, version: '1.0.0', title: it-plain-to-see }
use:
  secrets: [ erpToken, erpLogin ]
  authentications:
    token: { bearer: { use: erpToken } }
    login: { basic: { use: erpLogin } }
do:
  - bearer:
      call: http
      with: { method: get, endpoint: { uri: 'http://127.0.0.1:{erp}/erp/{n}/orders', authentication: { use: token } }, output: response }
      output: { as: '${ . + { shown: $authorization } }' }
      input: { from: '${ $workflow.input }' }
  - basic: { call: http, with: { method: get, endpoint: { uri: 'http://127.0.0.1:{erp}/erp/{n}/stock', authentication: { use: login } }, output: response }, input: { from: '${ $workflow.input }' } }
  - issue: { call: credential.issue, with: { holder: vera, validUntil: '2099-01-01T00:00:00Z' }, export: { as: '${ $context + { credential: . } }' } }
  - badge:
      call: http
      with: { method: post, endpoint: 'http://127.0.0.1:{erp}/erp/{n}/badge', query: { code: '${ $context.credential.token }' }, body: { code: '${ $context.credential.token }' }, output: response }
      input: { from: '${ $workflow.input }' }
  - refused:
      try:
        - fails: { call: http, with: { method: post, endpoint: { uri: 'http://127.0.0.1:{erp}/erp/{n}/flaky', authentication: { use: token } } }, input: { from: '${ $workflow.input }' } }
      catch: { as: problem, do: [ { record: { set: { problem: '${ $problem }' } } } ] }
  - order:
      try: [ { refused: { call: orders.refused } } ]
      catch: { as: problem, do: [ { found: { call: orders.find } }, { note: { set: { problem: '${ $problem }' } } } ] }
"#;
