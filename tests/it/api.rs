//! Error messages for invalid requests, over HTTP and on the command line.

use crate::rolling_upgrade::start_newer_build;
use crate::{NOTE_FLOW, PROGRAM};
use serde_json::{Value, json};
use spalla_shared::semantics::VERSION;
use spalla_tests::api::Api;
use spalla_tests::{ApiResponse, Mesh, Node, until};

#[tokio::test]
async fn invalid_requests_are_explained_and_change_nothing() {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    start_newer_build(&mut mesh.nodes[0]);
    mesh.wait_ready().await;
    let node = &mesh.nodes[0];
    assert_eq!(node.api.apply(NOTE_FLOW).await.status, 200);
    // Otherwise the gateway declares its site with the time zone of this machine.
    assert_eq!(node.api.apply("{ kind: site, name: hq, time_zone: Europe/Berlin }").await.status, 200);
    assert_eq!(node.api.apply("{ kind: person, id: anna, roles: [ host ] }").await.status, 200);
    let anna = node.api.log_in("anna").await;
    until("the gateway has registered", async || {
        let trail = node.api.try_get("/audit?limit=100").await?;
        let has = |action: &str, subject: &str| {
            trail.data().as_array().into_iter().flatten().any(|record| record["action"] == action && record["subject"] == subject)
        };
        let has_default_flows = trail.text.contains("flow spalla/");
        (has("semantics.enabled", &(VERSION + 1).to_string()) && has("signing-key.added", "node:1") && has_default_flows).then_some(())
    })
    .await;
    // The gateway writes records by itself at any time, for example when it makes a key.
    let records_of_callers = async || -> Vec<Value> {
        let trail = node.api.get("/audit?limit=100").await;
        trail.data().as_array().expect("a list").iter().filter(|record| record["actor"] != "system").cloned().collect()
    };
    let before = records_of_callers().await;
    http_errors(node, &anna).await;
    openapi_documents_every_route(node).await;
    cli_errors(&mesh);
    assert_eq!(records_of_callers().await, before, "an invalid request changed the state");
}

/// Two people edit the same resource: the second one learns of the first change instead of undoing it.
#[tokio::test]
async fn a_change_of_an_outdated_version_is_refused() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    let pool = |units: &str| format!("{{kind: pool, name: parking, units: [{units}]}}");
    let apply = async |header: &str, version: &str, text: String| {
        let response = api.send(api.request("POST", "/api/v1/apply").header(header, version).body(text)).await.expect("a response");
        (response.status, response.message().to_owned())
    };
    assert_eq!(apply("if-none-match", "*", pool("{name: p1}")).await.0, 200);
    assert_eq!(apply("if-none-match", "*", pool("{name: p2}")).await.0, 412);

    let read = api.request("GET", "/api/v1/resources/pool/parking").send().await.expect("a response");
    let version = read.headers()["etag"].to_str().expect("a text").to_owned();
    let body: Value = read.json().await.expect("JSON");
    assert_eq!(body["data"]["units"][0]["name"], "p1");
    assert_eq!(apply("if-match", &version, pool("{name: p1}, {name: p2}")).await.0, 200);
    let (status, message) = apply("if-match", &version, pool("{name: p1}, {name: p3}")).await;
    assert!(status == 412 && message.contains("pool parking was changed"), "{status} {message}");
    assert_eq!(api.get("/resources/pool/parking").await.data()["units"][1]["name"], "p2");
    assert_eq!(apply("if-match", "*", pool("{name: p1}, {name: p3}")).await.0, 200);
    let missing = api.get("/resources/device/hq%2Fdoor-1").await;
    assert_eq!((missing.status, missing.message()), (404, "device `hq/door-1` is not declared"));
}

/// A flow with a misspelled event is valid, and would never start.
#[tokio::test]
async fn a_flow_that_names_an_unknown_event_is_deployed_with_a_warning() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    let profile = "{ kind: profile, name: panel, version: 1, capabilities: [ { id: fire, type: alarm, events: { fire-confirmed: {} } } ] }";
    assert_eq!(node.api.apply(profile).await.status, 200);
    let flow = "document: { dsl: '1.0.3', namespace: a, name: fire, version: '1.0.0' }\n\
                schedule: { on: { one: { with: { type: spalla.device.fire-confimed } } } }\n\
                do: [ { note: { set: { fire: true } } } ]";
    let checked = node.api.send(node.api.request("POST", "/api/v1/flows/check").body(flow)).await.expect("a response");
    let warning = &checked.data()["diagnostics"][0];
    assert_eq!((&warning["code"], &warning["line"]), (&json!("undeclared-event"), &json!(2)), "{}", checked.text);

    let file = mesh.folder.path().join("fire.yaml");
    std::fs::write(&file, flow).expect("written");
    for options in [&["--dry-run"][..], &[]] {
        let output = node.cli_async(&[&["apply", "-f", &file.display().to_string()], options].concat()).await;
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && text.contains("did you mean `fire-confirmed`?"), "{options:?}: {text}");
    }
}

async fn http_errors(node: &Node, anna: &Api) {
    let api = &node.api;
    let send = async |request| api.send(request).await.expect("a response");
    let refused = |response: &ApiResponse, status: u16, code: &str, expected: &str| {
        assert_eq!((response.status, response.code()), (status, code), "{}", response.text);
        assert!(response.message().contains(expected), "`{expected}` is missing in: {}", response.text);
    };
    refused(&send(api.anonymous("GET", "/api/v1/status")).await, 401, "unauthorized", "Bearer");
    let wrong = format!("Bearer {}", "0".repeat(64));
    refused(&send(api.anonymous("GET", "/api/v1/status").header("authorization", wrong)).await, 401, "unauthorized", "token");
    // A web page whose server name suddenly resolves to this machine.
    refused(&send(api.anonymous("GET", "/metrics").header("host", "evil.example")).await, 421, "unknown-host", "evil.example");
    refused(&send(api.request("GET", "/api/v1/nowhere")).await, 404, "not-found", "/api/v1/nowhere");
    refused(&send(api.request("GET", "/nowhere")).await, 404, "not-found", "/nowhere");
    refused(&send(api.request("DELETE", "/api/v1/flows")).await, 405, "method-not-allowed", "");
    let json_body = |body: &str| api.request("POST", "/api/v1/instances").header("content-type", "application/json").body(body.to_owned());
    refused(&send(json_body("{\"flow\": ")).await, 400, "invalid", "JSON");
    refused(&send(json_body("{\"flow\": 7}")).await, 400, "invalid", "flow");
    refused(&send(json_body("{\"flow\": \"it/note\", \"inptu\": 1}")).await, 400, "invalid", "inptu");
    let token = json!({ "name": "script", "allows": ["veiw"] });
    refused(&api.post("/tokens", &token).await, 400, "invalid", "invalid request: allows[0]: unknown value `veiw`, expected one of `view`");
    refused(&send(api.request("GET", "/api/v1/audit?limit=many")).await, 400, "invalid", "limit");
    refused(&send(json_body(&" ".repeat(5 * 1024 * 1024))).await, 413, "too-large", "");
    refused(&send(api.request("POST", "/api/v1/apply").body(vec![b' '; 49 * 1024 * 1024])).await, 413, "too-large", "");
    refused(&send(api.request("POST", "/api/v1/apply").body(vec![0xff, 0xfe])).await, 400, "invalid", "UTF-8");

    refused(&api.post("/instances", &json!({ "flow": "it/nothing" })).await, 404, "not-found", "it/nothing");
    refused(&api.post("/instances", &json!({ "flow": "note" })).await, 400, "invalid", "NAMESPACE/NAME");
    refused(&api.get("/instances/none").await, 404, "not-found", "none");
    refused(&api.post("/work-items/none/complete", &json!({ "choice": "approve" })).await, 403, "forbidden", "not a person");
    refused(&anna.post("/work-items/none/complete", &json!({ "choice": "approve" })).await, 404, "not-found", "none");
    refused(&api.post("/devices", &json!({ "id": "hq", "profile": "qr-reader" })).await, 400, "invalid", "SITE/NAME");

    // One response reports all errors of a flow with their positions.
    let bad = "document: { dsl: '1.0.3', namespace: it, name: bad, version: one }\ndo:\n  - first:\n      cal: audit.note:1.0.0@default\n  - second:\n      set: '${ .a + }'\n";
    for path in ["/flows/check", "/apply"] {
        let response = send(api.request("POST", &format!("/api/v1{path}")).body(bad)).await;
        let list = if path == "/apply" { &response.body["error"]["details"] } else { &response.data()["diagnostics"] };
        let lines: Vec<u64> = list.as_array().expect("a list").iter().filter_map(|one| one["line"].as_u64()).collect();
        assert!([1, 3, 6].iter().all(|line| lines.contains(line)), "{path}: {}", response.text);
        assert!(list.as_array().expect("a list").iter().all(|one| one["column"].as_u64() > Some(0)), "{}", response.text);
    }
}

/// Every documented path exists, and only those listed here answer without a login.
async fn openapi_documents_every_route(node: &Node) {
    let document = node.api.send(node.api.anonymous("GET", "/api/v1/openapi.json")).await.expect("a response");
    let doors = async || node.api.send(node.api.anonymous("GET", "/readyz/doors")).await.filter(|response| response.status == 200);
    spalla_tests::until("the gateway can open doors", doors).await;
    let paths = document.body["paths"].as_object().expect("paths");
    for (path, methods) in paths {
        for method in methods.as_object().expect("methods").keys() {
            let concrete = path.replace("{id}", "none").replace("{action}", "none");
            let response = node.api.send(node.api.anonymous(&method.to_uppercase(), &concrete)).await.expect("a response");
            let open = ["/healthz", "/readyz", "/readyz/doors", "/metrics"].contains(&path.as_str());
            let expected = match path.as_str() {
                // Whoever logs in has no token yet.
                "/api/v1/login" if method == "get" => 200,
                "/api/v1/login"
                | "/api/v1/login/machine"
                | "/api/v1/login/machine/session"
                | "/api/v1/login/single-sign-on/finish"
                | "/api/v1/login/passkey" => 415,
                "/api/v1/login/passkey/options" => 200,
                // Not configured.
                "/api/v1/login/single-sign-on" => 403,
                // Authenticated by the token in the path, which is not valid.
                "/api/v1/links/{token}" => {
                    if method == "get" {
                        404
                    } else {
                        415
                    }
                }
                "/api/v1/links/{token}/attachments" | "/api/v1/links/{token}/attachments/{file}" => 404,
                // The login page shows them; this mesh has no logo.
                "/api/v1/organisation/brand" => 200,
                "/api/v1/organisation/logo" | "/api/v1/organisation/picture" if method == "get" => 404,
                "/api/v1/guests/{token}" => 404,
                "/api/v1/guests/{token}/signature" => 415,
                "/api/v1/safe/{token}" if method == "get" => 404,
                "/api/v1/safe/{token}" => 415,
                "/api/v1/passes/{token}" => 400,
                // Authenticated by the rules of each webhook; this one does not exist.
                "/hooks/{name}" => 404,
                _ if open => 200,
                _ => 401,
            };
            assert_eq!(response.status, expected, "{method} {path}: {}", response.text);
        }
    }
}

fn cli_errors(mesh: &Mesh) {
    let node = &mesh.nodes[0];
    let fails = |arguments: &[&str], expected: &[&str]| {
        let output = node.cli(arguments);
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!output.status.success(), "{arguments:?}");
        assert_eq!(error.lines().count(), 1, "{arguments:?}: {error}");
        assert!(expected.iter().all(|part| error.contains(part)), "{arguments:?}: {error}");
        let json = node.cli(&[arguments, &["--json"]].concat());
        let body: Value = serde_json::from_slice(&json.stdout).unwrap_or_else(|error| panic!("{arguments:?} --json: {error}"));
        assert!(body["error"]["message"].is_string() && body["error"]["code"].is_string(), "{body}");
    };
    fails(&["instance", "start", "it/nothing"], &["it/nothing"]);
    fails(&["instance", "start", "it/note", "--input", "{"], &["--input", "JSON"]);
    fails(&["instance", "start", "it/note", "--input", "@/no/such.json"], &["/no/such.json"]);
    fails(&["apply", "-f", "/no/such.yaml"], &["/no/such.yaml"]);
    fails(&["work-item", "complete", "none", "--choice", "approve"], &["not a person"]);
    fails(&["device", "add", "hq/x", "--profile", "no-such-profile"], &["no-such-profile"]);
    fails(&["instance", "list", "--status", "walking"], &["walking", "running"]);
    fails(&["status", "--api", "http://127.0.0.1:1"], &["http://127.0.0.1:1", "is running"]);
    fails(&["status", "--token-file", "/no/token"], &["/no/token"]);

    // The message names the file and position of the error, and none of the files is applied.
    let folder = mesh.folder.path().join("bad");
    std::fs::create_dir(&folder).expect("a folder");
    std::fs::write(folder.join("good.yaml"), NOTE_FLOW.replace("name: note", "name: other")).expect("a file");
    std::fs::write(folder.join("typo.yaml"), "kind: pool\nname: p\nunist: []\n").expect("a file");
    let output = node.cli(&["apply", "-f", &folder.display().to_string()]);
    let error = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success() && error.contains("typo.yaml:3:1"), "{error}");
    assert!(!String::from_utf8_lossy(&node.cli(&["flow", "list"]).stdout).contains("it/other"));
}

#[tokio::test]
async fn invalid_site_names_are_refused_when_inviting_and_joining() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    for name in ["hq~1", "h q", "zürich", "hq.1", ""] {
        let refused = node.api.post("/mesh/invitations", &json!({ "site": name })).await;
        assert_eq!((refused.status, refused.code()), (400, "invalid"), "{}", refused.text);
        assert!(refused.message().contains(&format!("`{name}`")) && refused.message().contains("letters"), "{}", refused.text);
    }
    let error = String::from_utf8_lossy(&node.cli(&["mesh", "invite", "--site", "hq~1"]).stderr).into_owned();
    assert!(error.contains("hq~1") && error.contains("letters"), "{error}");

    // An invitation without a site does not allow an invalid name either, and stays valid after the refusal.
    let invited = node.api.post("/mesh/invitations", &json!({})).await;
    let token = invited.data()["token"].as_str().expect("a token").to_owned();
    let ca = std::fs::read_to_string(mesh.ca_folder().join("ca.pem")).expect("a CA certificate");
    let join = async |site: &str| {
        let request = node.api.anonymous("POST", "/api/v1/mesh/join").header("authorization", format!("Bearer {token}"));
        let body = json!({ "site": site, "address": "127.0.0.1:7999", "ca": ca });
        node.api.send(request.json(&body)).await.expect("a response")
    };
    let refused = join("hq~1").await;
    assert_eq!((refused.status, refused.code()), (400, "invalid"), "{}", refused.text);
    let error = String::from_utf8_lossy(&{
        let (folder, ca) = (mesh.folder.path().join("new"), mesh.ca_folder());
        let (folder, ca) = (folder.display().to_string(), ca.display().to_string());
        node.cli(&["mesh", "join", &folder, "--token", &token, "--site", "hq~1", "--ca", &ca]).stderr
    })
    .into_owned();
    assert!(error.contains("`hq~1`") && error.contains("letters"), "{error}");
    let joined = join("plant").await;
    assert_eq!((joined.status, joined.data()["node"].as_u64()), (200, Some(2)), "{}", joined.text);
}

#[tokio::test]
async fn the_api_uses_configured_tls_and_an_invalid_configuration_opens_no_port() {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    let node = &mut mesh.nodes[0];
    let plain = std::fs::read_to_string(&node.config).expect("a config");

    // Both errors in the configuration are reported, and no port is opened.
    let broken = plain.replacen("node = 1\nsite", "node = 9\nsite", 1).replace("token_file = \"api.token\"", "token_file = \"no.token\"");
    assert_ne!(broken, plain);
    std::fs::write(&node.config, &broken).expect("written");
    let output = node.cli(&["run"]);
    let error = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success() && error.contains("peers.gateways") && error.contains("api.token_file"), "{error}");

    // Uses the gateway's mesh certificate, which is valid for the address of the host.
    let tls = plain.replace(
        "# tls = { certificate = \"tls/api.pem\", key = \"tls/api.key\" }",
        "tls = { certificate = \"tls/node.pem\", key = \"tls/node.key\" }",
    );
    assert_ne!(tls, plain);
    std::fs::write(&node.config, &tls).expect("written");
    node.start();
    let ca = node.config.with_file_name("tls").join("ca.pem").display().to_string();
    let status = until("the API responds over TLS", async || {
        let output = node.cli(&["status", "--json", "--api-ca", &ca]);
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
    })
    .await;
    assert!(status.contains("\"site\": \"hq\""), "{status}");
    assert!(node.api.try_get("/status").await.is_none_or(|response| response.status >= 400), "the API also responds without TLS");
    let without_ca = node.cli(&["status"]);
    assert!(!without_ca.status.success(), "the command line accepted a certificate of an unknown CA");
}
