//! After an erasure, no byte of any gateway, of a new backup, of the control plane or of a restored mesh has the person, and everybody else
//! has all that they had.

use crate::PROGRAM;
use crate::pages::Browser;
use serde_json::json;
use spalla_broker::client::Version;
use spalla_engine::Outcome;
use spalla_shared::value::Value;
use spalla_systems::workbook::Workbooks;
use spalla_tests::control_plane::ControlPlane;
use spalla_tests::file_search::{Found, files_with, search};
use spalla_tests::mesh::json_output;
use spalla_tests::{Device, Login, Mesh, Node, until, until_within};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// What the manual promises.
const ERASED_WITHIN: Duration = Duration::from_secs(5 * 60);
/// Of Zora, who is staff, and of Yorick, a visitor. In lower case.
const ERASED: [&str; 6] = ["zora@example", "quarz", "5550123", "yorick", "xander", "7654321"];
const ZORA: &str = "{ kind: person, id: zora@example.com, name: Zora Quarz, contact: { phone: '+49 170 5550123' } }";
const COMPANY: &str = "
{ kind: person, id: olga, name: Olga Operator, roles: [ operator ] }
---
{ kind: person, id: ravi@example.com, name: Ravi Rao }
---
{ kind: access-rule, name: staff, people: [ zora@example.com, ravi@example.com ], doors: [ hq/front ] }
---
{ kind: profile, name: door, version: 1, capabilities: [ { id: lock, type: lock, fail_mode: secure, commands: { unlock: { class: opening, ack: done, bound: { device: { pulse_ms: 3000 } } } } } ] }
---
{ kind: device, id: hq/front, profile: door }
---
{ kind: client, name: board, publish: [ 'house/#' ] }
---
document: { dsl: '1.0.3', namespace: it, name: visit, version: '1.0.0' }
do:
  - pass: { call: credential.issue, with: { holder: pass-17, validUntil: '2035-01-01T00:00:00Z', claims: { name: '${ .name }' } } }
  - book: { call: visit.update, with: { site: hq, state: gone, credential: '${ .credentialId }', visitor: '${ $workflow.input }' } }
---
document: { dsl: '1.0.3', namespace: it, name: note, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { note: { call: audit.note, with: { subject: reception, text: '${ .name + \" got the key of room 4\" }' } } } ]
";

fn data(node: &Node) -> PathBuf {
    node.config.with_file_name("data")
}

async fn wait_erased(folder: &Path) {
    let mut shown = Vec::new();
    until_within(ERASED_WITHIN, &format!("no file in {} names them", folder.display()), async || {
        let files = files_with(folder, &ERASED);
        if files != shown {
            println!("still in {files:?}");
            shown.clone_from(&files);
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
        files.is_empty().then_some(())
    })
    .await;
}

async fn verify_audit(node: &Node) {
    until("the audit trail is complete, and verifies", async || {
        (node.api.try_get("/audit/verify").await?.data()["result"] == "verified").then_some(())
    })
    .await;
}

#[tokio::test]
async fn no_file_of_gateways_backups_and_the_control_plane_keeps_an_erased_person() {
    let mut mesh = Mesh::start(PROGRAM, &["hq", "plant", "depot"]).await;
    let (cloud_folder, backups) = (mesh.folder.path().join("cloud"), mesh.folder.path().join("backups"));
    let control_plane = ControlPlane::start(PROGRAM, &cloud_folder).await;
    let cloud = &control_plane.api;
    let code = cloud.post("/codes", &json!({})).await.data()["code"].as_str().expect("a code").to_owned();
    json_output(&mesh.nodes[0].cli(&["cloud", "claim", &code, "--json"]));
    for node in &mut mesh.nodes {
        node.stop().await;
        node.start();
    }
    mesh.wait_ready().await;
    let workbooks = Workbooks::new(mesh.nodes[0].config.with_file_name("workbooks"));
    leave_traces(&mesh, &workbooks).await;
    let rollout = cloud.post("/rollouts", &json!({ "organisation": "example", "documents": ZORA, "reason": "a new colleague" })).await;
    assert_eq!(rollout.status, 200, "{}", rollout.text);
    until("the control plane has the note", async || cloud.try_get("/events?search=Xander").await?.text.contains("room 4").then_some(()))
        .await;
    std::fs::create_dir(&backups).expect("a folder");
    let backup =
        |node: &Node, name: &str| json_output(&node.cli(&["backup", "--out", &backups.join(name).display().to_string(), "--json"]));
    backup(&mesh.nodes[0], "old.backup");
    let before = format!("{:?}", files_with(&data(&mesh.nodes[0]), &ERASED));
    assert!(["raftlog", "history.db", "broker.db"].iter().all(|name| before.contains(name)), "{before}");
    for file in [data(&mesh.nodes[0]).join("history.db"), backups.join("old.backup")] {
        assert!(search(&file, &["zora quarz got the key"]).contains(&Found::InBlock), "the search does not see the blocks of {file:?}");
    }

    // The third gateway is away, and finds the log purged.
    mesh.nodes[2].stop().await;
    let node = &mesh.nodes[0];
    until("two gateways have a leader", async || (node.api.apply("{ kind: person, id: otto }").await.status == 200).then_some(())).await;
    erase_on_the_command_line(node).await;
    erase_on_the_page(node).await;
    backup(node, "new.backup");
    assert_eq!(search(&backups.join("new.backup"), &ERASED), [].into());
    // Looking for them writes nothing.
    for path in ["/people/Zora%20Quarz/data", "/people/zora@example.com/erasure", "/audit/export?person=zora@example.com"] {
        assert_eq!(node.api.get(path).await.status, 200, "{path}");
    }
    // The group of the third building has no leader, so the entries of its replica stay. They were copied to the new files of the log.
    until_within(ERASED_WITHIN, "only the new files of the log name them", async || {
        files_with(&data(node), &ERASED).iter().all(|file| file.extension().is_some_and(|extension| extension == "rewrite")).then_some(())
    })
    .await;
    mesh.nodes[2].start();
    mesh.wait_ready().await;
    mesh.wait_converged().await;
    for node in &mesh.nodes {
        verify_audit(node).await;
        wait_erased(&data(node)).await;
    }
    wait_erased(&cloud_folder).await;
    assert!(!files_with(&cloud_folder, &["ravi rao got the key"]).is_empty());
    let row = async |name: &str| match workbooks.find("keys", None, &Value::object([("name", Value::from(name))]), &[]).await {
        Outcome::Done { output } => !output.is_null(),
        other => panic!("{other:?}"),
    };
    assert_eq!((row("Zora Quarz").await, row("Ravi Rao").await), (false, true));

    // A gateway starts from its new files.
    mesh.nodes[0].stop().await;
    mesh.nodes[0].start();
    mesh.wait_ready().await;
    assert!(mesh.nodes[0].api.get("/resources/person/ravi@example.com").await.text.contains("Ravi Rao"));
    assert!(!files_with(&data(&mesh.nodes[0]), &["welcome, ravi rao"]).is_empty(), "the other retained message stays");
    mesh.kill_all();
    restore_the_old_backup(&backups).await;
}

async fn leave_traces(mesh: &Mesh, workbooks: &Workbooks) {
    let node = &mesh.nodes[0];
    node.api.declare(&format!("{COMPANY}---\n{ZORA}")).await;
    mesh.wait_converged().await;
    // The host has entered his own address for the visitor.
    node.api.start_flow("it/visit", &json!({ "name": "Yorick Xander", "email": "ravi@example.com", "phone": "+49 171 7654321" })).await;
    let client = json_output(&node.cli(&["client", "add", "board", "--json"]));
    let text = |key: &str| client[key].as_str().expect("a text").to_owned();
    let board = Device::connect(&Login { id: text("username"), password: text("password"), port: node.devices_port }, Version::V5).await;
    for (number, name) in ["Zora Quarz", "Yorick Xander", "Ravi Rao"].into_iter().enumerate() {
        node.api.start_flow("it/note", &json!({ "name": name })).await;
        board.publish(&format!("house/door-{number}"), format!("Welcome, {name}").as_bytes(), true).await.expect("is retained");
        let appended = workbooks.append("keys", None, &Value::object([("name", Value::from(name))]), name).await;
        assert!(matches!(appended, Outcome::Done { .. }), "{appended:?}");
    }
    until("the visit is over", async || node.api.try_get("/visits?state=gone").await?.text.contains("Yorick").then_some(())).await;
    mesh.wait_converged().await;
}

async fn erase_on_the_command_line(node: &Node) {
    let erase = |arguments: &[&str]| {
        let output = node.cli(&[&["person", "erase"], arguments].concat());
        (output.status.success(), [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned()).concat())
    };
    for (arguments, said) in [
        (&["Zora@example.com", "--yes"][..], "zora@example.com (Zora Quarz)"),
        (&["zora@example.com", "--also", "ravi@example.com", "--yes"], "Ravi Rao"),
        (&["zora@example.com"], "+49 170 5550123"),
    ] {
        let (is_erased, shown) = erase(arguments);
        assert!(!is_erased && shown.contains(said), "{arguments:?}: {shown}");
    }
    assert_eq!(node.api.get("/resources/person/zora@example.com").await.status, 200);
    let (is_erased, shown) = erase(&["zora@example.com", "--yes"]);
    assert!(is_erased && shown.contains("Zora Quarz"), "{shown}");
}

async fn erase_on_the_page(node: &Node) {
    let olga = Browser::log_in(&node.api, "olga").await;
    let found = olga.page("/erasure?person=Yorick%20Xander").await;
    let id = format!("visitor-{}", crate::pages::between(&found, "/erasure?person=visitor-", "&"));
    let address = format!("/erasure?person={id}");
    assert!(olga.page(&address).await.contains("also Ravi Rao"));
    assert_eq!(olga.submit(&address, &format!("/people/{id}/erase"), &[]).await.location, "/people?done=person-erased");
}

/// With a bare file name, as the manual writes it.
async fn restore_the_old_backup(backups: &Path) {
    let mut new = Mesh::init(PROGRAM, &["hq"]);
    let mut restore = std::process::Command::new(PROGRAM);
    restore.args(["restore", "old.backup", "--reason", "fire", "--json", "--config"]).arg(&new.nodes[0].config).current_dir(backups);
    assert_eq!(json_output(&restore.output().expect("runs"))["erased"], 2);
    assert_eq!(files_with(&data(&new.nodes[0]), &ERASED), [] as [PathBuf; 0]);
    new.start_all();
    new.wait_ready().await;
    let status = async |id: &str| new.nodes[0].api.get(&format!("/resources/person/{id}")).await.status;
    assert_eq!((status("zora@example.com").await, status("ravi@example.com").await), (404, 200));
    verify_audit(&new.nodes[0]).await;
}
