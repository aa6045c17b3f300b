//! Settings of the whole mesh are entered once, and hold at every gateway: the organisation, its buildings, and the mail server.

use crate::PROGRAM;
use crate::isolated_site::linked_mesh;
use serde_json::{Value, json};
use spalla_tests::ApiResponse;
use spalla_tests::mesh::json_output;
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Mesh, Node, until};
use std::path::Path;

const PASSWORD: &str = "correct horse battery";
const LOGIN: &str = "spalla:correct horse battery";

const MAIL_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: mail, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - send: { call: notify.send, with: { to: '${ .to }', template: greeting, data: {} } }
"#;

#[tokio::test]
async fn a_building_that_is_cut_off_sends_mail() {
    let (mut mesh, server) = (linked_mesh(&["hq", "plant", "depot"]).await, SmtpServer::start(Some(LOGIN)).await);
    assert!(status_text(&mesh.nodes[0]).await.contains("no mail server, so no mail is sent"));
    assert_eq!(set_server(&mesh.nodes[1], server.port, Some(PASSWORD)).await.status, 200);
    assert_eq!(mesh.nodes[0].api.apply(MAIL_FLOW).await.status, 200);
    wait_sources(&mesh.nodes[0], &["mesh"; 3]).await;
    assert!(!status_text(&mesh.nodes[0]).await.contains("mail"));

    mesh.isolate(&[1]);
    mesh.nodes[1].stop().await;
    mesh.nodes[1].start();
    until("the site group starts the flow", async || {
        let start = json!({ "flow": "it/mail", "input": { "to": "vera@example.org" } });
        mesh.nodes[1].api.try_post("/instances", &start).await.filter(|started| started.status < 300)
    })
    .await;
    assert!(server.message_to("vera@example.org").await.contains("<reception@example.com>"));
}

#[tokio::test]
async fn a_gateway_that_joins_later_sends_mail() {
    let (mut mesh, server) = (Mesh::start(PROGRAM, &["hq"]).await, SmtpServer::start(Some(LOGIN)).await);
    assert_eq!(set_server(&mesh.nodes[0], server.port, Some(PASSWORD)).await.status, 200);
    let new = mesh.add_gateway(0, "annex", &[]).await;
    mesh.nodes[new].start();
    mesh.nodes[new].wait_ready().await;
    wait_sources(&mesh.nodes[0], &["mesh"; 2]).await;
    assert_eq!(send_test(&mesh.nodes[new]).await["answer"], "250 2.0.0 queued as 4F2A");
    mesh.nodes.iter().for_each(|node| assert_no_password(&node.data, &node.log()));
}

#[tokio::test]
async fn a_stored_password_is_never_shown_and_never_sent_to_another_server() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let (node, server, other) = (&mesh.nodes[0], SmtpServer::start(Some(LOGIN)).await, SmtpServer::start(None).await);
    assert_eq!(node.api.post("/mail/test", &json!({ "to": "olga@example.com" })).await.code(), "no-mail-server");
    assert_eq!(set_server(node, server.port, None).await.code(), "password-required");
    assert_eq!(set_server(node, server.port, Some("wrong")).await.status, 200);
    let refused = send_test(node).await;
    assert!(refused["accepted"] == false && refused["answer"].to_string().contains("5.7.8 wrong user or password"), "{refused}");
    assert_eq!(node.cli_async(&["mail", "test", "olga@example.com"]).await.status.code(), Some(1));
    let mut responses = vec![set_server(node, server.port, Some(PASSWORD)).await];

    assert_eq!(set_server(node, other.port, None).await.code(), "password-required");
    assert!(node.cli(&["mail", "set", "--sender", "desk@example.com"]).status.success());
    assert_eq!(node.api.apply("{ kind: organisation, title: Acme }").await.status, 200);
    assert_eq!(send_test(node).await["accepted"], true, "neither the refused change nor the others have touched the password");
    for path in ["/mail", "/organisation", "/resources/organisation/settings", "/audit"] {
        responses.push(node.api.get(path).await);
    }
    responses.iter().for_each(|response| assert!(response.status == 200 && !response.text.contains(PASSWORD), "{}", response.text));

    let moved = format!("{{ host: 127.0.0.1, port: {}, encryption: none, sender: a@example.com, user: spalla }}", other.port);
    assert!(node.api.apply(&format!("{{ kind: organisation, mail: {moved} }}")).await.text.contains("no password is stored"));
    assert_eq!((&send_test(node).await["accepted"], other.logins()), (&json!(false), Vec::new()));
    assert!(status_text(node).await.contains("the password of the mail server is missing at gateway 1"));
}

#[tokio::test]
async fn settings_and_password_survive_a_rotation_and_a_restore() {
    let (mesh, server) = (Mesh::start(PROGRAM, &["hq"]).await, SmtpServer::start(Some(LOGIN)).await);
    let (node, ca) = (&mesh.nodes[0], mesh.ca_folder().display().to_string());
    assert_eq!(set_server(node, server.port, Some(PASSWORD)).await.status, 200);
    json_output(&node.cli(&["organisation", "set", "--title", "Acme", "--visits-kept-days", "30", "--json"]));
    json_output(&node.cli(&["mesh", "rotate", "--ca", &ca, "--json"]));
    until("the rotation is in the audit trail", async || {
        node.api.get("/audit?action=mesh.authorities-changed").await.data().as_array()?.first().map(drop)
    })
    .await;

    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("mesh.backup").display().to_string();
    json_output(&node.cli(&["backup", "--out", &file, "--json"]));
    let mut restored = Mesh::init(PROGRAM, &["hq"]);
    let restore = json_output(&restored.nodes[0].cli(&["restore", &file, "--reason", "fire", "--ca", &ca, "--json"]));
    assert_eq!(restore["lost_secrets"], json!([]));
    assert_no_password(folder.path(), "");
    drop(mesh);
    restored.start_all();
    restored.wait_ready().await;
    assert_eq!(send_test(&restored.nodes[0]).await["accepted"], true);
    assert_eq!(
        restored.nodes[0].api.get("/organisation").await.data(),
        &json!({ "title": "Acme", "logo": null, "visits_kept_days": 30, "leavers_kept_days": 0 })
    );

    let mut without = Mesh::init(PROGRAM, &["hq"]);
    let wrong = without.nodes[0].cli(&["restore", &file, "--reason", "fire", "--ca", &without.ca_folder().display().to_string()]);
    assert!(String::from_utf8_lossy(&wrong.stderr).contains("cannot decrypt") && !without.nodes[0].data.exists(), "{wrong:?}");
    let restore = json_output(&without.nodes[0].cli(&["restore", &file, "--reason", "fire", "--json"]));
    // The gateway may have made the key of the badges by now.
    let lost: Vec<_> = restore["lost_secrets"].as_array().expect("a list").iter().filter(|name| *name != "badge-key").collect();
    assert_eq!(lost, ["mail"]);
    without.start_all();
    without.wait_ready().await;
    wait_sources(&without.nodes[0], &["no-password"]).await;
    assert_eq!(set_server(&without.nodes[0], server.port, Some(PASSWORD)).await.status, 200);
    assert_eq!(send_test(&without.nodes[0]).await["accepted"], true);
}

#[tokio::test]
async fn a_server_in_the_configuration_file_takes_precedence_and_is_reported() {
    let (mut mesh, own, shared) = (Mesh::init(PROGRAM, &["hq", "plant"]), SmtpServer::start(None).await, SmtpServer::start(None).await);
    let file =
        spalla_systems::mail::ServerInFile { server: format!("smtp://127.0.0.1:{}", own.port), from: "a@example.com".into(), login: None };
    mesh.configure(0, |config| config.notify.mail = Some(file));
    mesh.start_all();
    mesh.wait_ready().await;
    wait_sources(&mesh.nodes[0], &["file", "none"]).await;
    assert!(status_text(&mesh.nodes[0]).await.contains("no mail server at gateway 2"));
    assert_eq!(set_server(&mesh.nodes[0], shared.port, Some(PASSWORD)).await.status, 200);
    wait_sources(&mesh.nodes[0], &["file", "mesh"]).await;
    assert!(status_text(&mesh.nodes[0]).await.contains("not used at gateway 1"));
    send_test(&mesh.nodes[0]).await;
    own.message_to("olga@example.com").await;
    assert!(shared.logins().is_empty());
}

#[tokio::test]
async fn name_and_logo_need_no_login_and_the_logo_can_run_nothing() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    let svg = "<?xml version=\"1.0\"?><svg xmlns=\"http://www.w3.org/2000/svg\"><script>alert(1)</script></svg>";
    let upload =
        async |file: &'static str| api.send(api.request("PUT", "/api/v1/organisation/logo").body(file)).await.expect("a response").status;
    assert_eq!((upload("<html>").await, upload(svg).await), (400, 200));
    assert_eq!(api.post("/organisation", &json!({ "title": "Acme", "visits_kept_days": 0 })).await.status, 400);
    assert_eq!(api.get("/organisation").await.data()["title"], Value::Null, "nothing is half done");
    assert_eq!(api.post("/organisation", &json!({ "title": "R&D Ltd" })).await.data()["visits_kept_days"], 90);

    let login = api.anonymous("GET", "/login").send().await.expect("a page").text().await.expect("a text");
    assert!(login.contains("R&amp;D Ltd") && login.contains("logo?version="), "{login}");
    let logo = api.anonymous("GET", "/api/v1/organisation/logo").send().await.expect("the logo");
    assert!(logo.headers()["content-security-policy"].to_str().expect("a text").contains("sandbox"));
    assert_eq!(logo.text().await.expect("a text"), svg);
    for (method, path) in [("PUT", "/api/v1/organisation/logo"), ("DELETE", "/api/v1/organisation/logo"), ("GET", "/api/v1/mail")] {
        assert_eq!(api.anonymous(method, path).send().await.expect("a response").status(), 401, "{method} {path}");
    }
}

#[tokio::test]
async fn a_building_keeps_what_a_change_leaves_out() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    assert!(node.api.post("/sites/pune", &json!({ "title": "Pune" })).await.message().contains("no time zone yet"));
    assert!(node.api.post("/sites/pune", &json!({ "time_zone": "Asia/Pune" })).await.message().contains("no time zone `Asia/Pune`"));
    let declared = "{ kind: site, name: pune, time_zone: Asia/Kolkata";
    assert_eq!(node.api.apply(&format!("{declared}, floors: [ {{ title: Ground, picture: '<svg />' }} ] }}")).await.status, 200);
    json_output(&node.cli(&["site", "set", "pune", "--address", "12 MG Road", "--address", "Pune 411001", "--json"]));
    assert_eq!(node.api.apply(&format!("{declared} }}")).await.data()["changed"], json!([]));
    let site = json_output(&node.cli(&["site", "set", "pune", "--title", "Pune office", "--json"]));
    assert_eq!(
        site["data"],
        json!({ "name": "pune", "title": "Pune office", "time_zone": "Asia/Kolkata", "address": "12 MG Road\nPune 411001" })
    );
    assert_eq!(node.api.get("/sites/pune/floors").await.data()[0]["title"], "Ground");
    assert_eq!(node.api.post("/sites/pune", &json!({ "address": "" })).await.data()["address"], "");
}

async fn set_server(node: &Node, port: u16, password: Option<&str>) -> ApiResponse {
    let sender = "Acme, Inc. <reception@example.com>";
    let server =
        json!({ "host": "127.0.0.1", "port": port, "encryption": "none", "sender": sender, "user": "spalla", "password": password });
    node.api.send(node.api.request("PUT", "/api/v1/mail").json(&server)).await.expect("a response")
}

async fn send_test(node: &Node) -> Value {
    node.api.post("/mail/test", &json!({ "to": "olga@example.com" })).await.data().clone()
}

async fn wait_sources(node: &Node, expected: &[&str]) {
    until(&format!("the gateways use {expected:?}"), async || {
        let mail = node.api.try_get("/mail").await?;
        mail.data()["gateways"]
            .as_array()?
            .iter()
            .map(|gateway| gateway["source"].as_str())
            .eq(expected.iter().copied().map(Some))
            .then_some(())
    })
    .await;
}

async fn status_text(node: &Node) -> String {
    String::from_utf8_lossy(&node.cli_async(&["mesh", "status"]).await.stdout).into_owned()
}

fn assert_no_password(folder: &Path, log: &str) {
    assert!(!log.contains(PASSWORD));
    for path in folder.read_dir().expect("a folder").flatten().map(|entry| entry.path()) {
        if path.is_dir() {
            assert_no_password(&path, "");
        } else if let Ok(bytes) = std::fs::read(&path) {
            assert!(!String::from_utf8_lossy(&bytes).contains(PASSWORD), "{}", path.display());
        }
    }
}
