//! Uses a released program with its configuration as a building would, and keeps the files that it has written.

use super::building::{Building, DEVICES, PASSWORD, post};
use super::copy;
use super::installation::Installation;
use super::recording::Recording;
use crate::api::Api;
use crate::mesh::json_output;
use crate::node::Node;
use crate::wait::until;
use serde_json::json;
use spalla_shared::time::Timestamp;
use std::path::Path;

/// 2026-01-05T08:00:00Z. Long ago, so that a test that depends on the date fails at once, and not some months after the release.
const START: Timestamp = Timestamp(1_767_600_000_000);
/// The lowest value allowed, so that the mesh group has a snapshot and entries after it.
const SNAPSHOT_EVERY: i64 = 100;
/// The parts of `config` that the gateway gets.
const APPLIED: [&str; 10] = [
    "profiles",
    "sites.yaml",
    "roles.yaml",
    "people.yaml",
    "three-buildings/devices.yaml",
    "areas.yaml",
    "pools.yaml",
    "policies.yaml",
    "flows",
    "site-flows",
];
pub const HOST: &str = "user:anna@example.com";

/// Writes `gateway`, `cloud`, `mesh.backup` and `recording.json` into `baseline`, which has the folder `config`.
pub async fn populate(program: &Path, baseline: &Path) {
    let mut recording = Recording::default();
    let mut installation = Installation::init(program, START);
    installation.configure(|settings| {
        let peers = settings["peers"].as_table_mut().expect("a section");
        peers.extend(["snapshot_every", "snapshot_keep"].map(|key| (key.to_owned(), SNAPSHOT_EVERY.into())));
    });
    let password = installation.create_control_plane();
    let control_plane = installation.start_control_plane(&password).await;
    recording.secrets.insert("control plane".into(), password);
    let cloud = control_plane.api.clone();
    let code = post(&cloud, "/codes", json!({})).await;
    json_output(&installation.node.cli(&["cloud", "claim", code["code"].as_str().expect("a code"), "--json"]));
    installation.start_gateway(Some(&control_plane)).await;

    let node = &installation.node;
    declare(node, &baseline.join("config"), &mut recording).await;
    let building = Building::connect(node).await;
    receive_visitors(&building, &mut recording).await;
    use_control_plane(&building, &cloud, &mut recording).await;
    start_emergency(&building, &mut recording).await;
    propose_change(&building).await;
    record_gateway(&node.api, &mut recording).await;
    until("the control plane has all events", async || {
        let status = node.api.try_get("/status").await?;
        let totals = cloud.try_get("/meshes/example/campus").await?;
        (totals.data()["counts"]["received"] == status.data()["outbox"]["newest_seq"]).then_some(())
    })
    .await;
    json_output(&node.cli_async(&["backup", "--out", &baseline.join("mesh.backup").display().to_string(), "--json"]).await);
    assert!(installation.node.stop().await.success());
    drop(building);
    record_control_plane(&cloud, &mut recording).await;
    control_plane.stop();
    recording.stopped_at = installation.now();

    for part in ["gateway", "cloud"] {
        copy(&installation.folder.path().join(part), &baseline.join(part));
    }
    // The reserve only takes up space.
    for file in ["gateway/data/reserve", "gateway/gateway.log"] {
        std::fs::remove_file(baseline.join(file)).expect("removed");
    }
    recording.write(baseline);
}

async fn declare(node: &Node, config: &Path, recording: &mut Recording) {
    let apply = |parts: &[&str]| {
        let files: Vec<String> = parts.iter().map(|part| format!("--file={}", config.join(part).display())).collect();
        json_output(&node.cli(&["apply", "--json"].into_iter().chain(files.iter().map(String::as_str)).collect::<Vec<_>>()));
    };
    apply(&APPLIED[..1]);
    for (id, profile) in DEVICES {
        post(&node.api, "/devices", json!({ "id": id, "profile": profile, "password": PASSWORD })).await;
    }
    apply(&APPLIED[1..]);
    assert_eq!(node.api.apply("{ kind: person, id: oscar@example.com, name: Oscar Operator, roles: [ operator ] }").await.status, 200);
    for person in ["anna", "rita", "gus", "olga", "oscar"] {
        let code = post(&node.api, &format!("/people/{person}@example.com/login-code"), json!({})).await;
        post(&node.api, "/login", json!({ "code": code["code"], "password": PASSWORD })).await;
    }
    let token = post(&node.api, "/tokens", json!({ "name": "dashboard", "allows": ["view"] })).await;
    recording.secrets.insert("token".into(), token["token"].as_str().expect("a token").into());
    post(&node.api, "/tokens", json!({ "name": "cloud", "allows": ["view", "people", "lockdown"] })).await;
}

/// Leaves one visit in each stage. Bookings, visitors and their instances are named after it.
async fn receive_visitors(building: &Building, recording: &mut Recording) {
    let reception = building.log_in("rita").await;
    recording.secrets.insert("session".into(), reception.token.clone());
    for stage in ["gone", "refused", "cancelled", "inside", "admitted", "waiting", "expected"] {
        let vehicle = ["gone", "admitted"].contains(&stage).then(|| json!({ "plate": "B-AB 123", "ev": true }));
        let visit = json!({
            "id": stage, "visitor": { "id": stage, "name": format!("Visitor {stage}"), "phone": "+49 30 0000009", "company": "Acme" },
            "host": { "email": "anna@example.com" }, "room": null, "vehicle": vehicle,
            "from": START.to_rfc3339(), "until": START.plus(10 * 3_600_000).to_rfc3339(),
        });
        let instance = &reception.start_flow("spalla/visitor", &json!({ "visit": visit })).await;
        recording.instances.insert(stage.into(), instance.clone());
        building.wait_position(instance, "documentScanned").await;
        match stage {
            "expected" => {}
            "cancelled" => drop(post(&building.api, &format!("/instances/{instance}/cancel"), json!({ "reason": "postponed" })).await),
            _ => building.scan_document(stage, instance).await,
        }
        match stage {
            "expected" | "cancelled" => {}
            "waiting" => drop(building.wait_work_item(instance, HOST).await),
            "refused" => {
                building.choose(instance, HOST, "anna", "reject").await;
                building.wait_status(instance, "faulted").await;
            }
            _ => {
                building.choose(instance, HOST, "anna", "approve").await;
                let qr_code = building.wait_pass(instance).await;
                if stage != "admitted" {
                    building.enter(instance, &qr_code).await;
                }
                if stage == "gone" {
                    building.leave(instance, &qr_code).await;
                }
                recording.secrets.insert(format!("pass {stage}"), qr_code);
            }
        }
    }
}

/// Leaves an operator, a label, an alarm route, a finished rollout, and a lockdown that is in force.
async fn use_control_plane(building: &Building, cloud: &Api, recording: &mut Recording) {
    post(cloud, "/operators", json!({ "name": "vic", "organisation": "example", "role": "viewer" })).await;
    let id = until("the control plane lists the building", async || {
        let buildings = cloud.try_get("/buildings").await?;
        Some(buildings.data().as_array()?.iter().find(|row| row["site"] == "hq" && row["connection"] == "connected")?["id"].clone())
    })
    .await;
    let labelled =
        cloud.send(cloud.request("PUT", &format!("/api/v1/buildings/{id}/labels")).json(&json!({ "labels": ["offices"] }))).await;
    assert!(labelled.is_some_and(|response| response.status == 200));
    // No building has this label, so nothing is sent.
    post(cloud, "/alarm-routes", json!({ "organisation": "example", "label": "unused", "after_minutes": 5, "url": "http://127.0.0.1:1/" }))
        .await;
    let documents = "{ kind: role, name: porter, allows: [ view ] }";
    post(cloud, "/rollouts", json!({ "organisation": "example", "documents": documents, "reason": "A new role", "soak_minutes": 0 })).await;
    until("the rollout is done", async || (cloud.try_get("/rollouts").await?.data()[0]["state"] == "done").then_some(())).await;
    post(cloud, "/lockdowns", json!({ "organisation": "example", "label": "offices", "reason": "A drill", "minutes": 600 })).await;
    let instance = wait_site_instance(&building.api, "spalla/lockdown").await;
    building.wait_position(&instance, "waitForEnd").await;
    recording.instances.insert("lockdown".into(), instance);
    until("the control plane shows the lockdown", async || {
        (cloud.try_get("/lockdowns").await?.data()[0]["buildings"][0]["state"] == "locked").then_some(())
    })
    .await;
}

/// Leaves an alarm that waits for a guard, and an open roll call.
async fn start_emergency(building: &Building, recording: &mut Recording) {
    building.publish("hq/turnstile-1", "forced", json!({})).await;
    let instance = wait_site_instance(&building.api, "spalla/alarm").await;
    building.wait_work_item(&instance, "role:guard").await;
    recording.instances.insert("alarm".into(), instance);
    building.publish("hq/muster", "checkin", json!({ "personId": "anna@example.com" })).await;
    let marks = json!([{ "id": "1", "person": "inside", "state": "missing" }, { "id": "2", "name": "Bob Plumber", "state": "needs-help" }]);
    post(&building.log_in("gus").await, "/muster/hq/marks", json!({ "marks": marks })).await;
}

async fn wait_site_instance(api: &Api, flow: &str) -> String {
    until(&format!("{flow} runs"), async || {
        api.try_get(&format!("/instances?group=site:hq&flow={flow}")).await?.data()[0]["id"].as_str().map(str::to_owned)
    })
    .await
}

/// Enforces four-eyes control, and leaves a change that waits for the second operator.
async fn propose_change(building: &Building) {
    let olga = building.log_in("olga").await;
    let policy = "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ] }, require: { approval: { by: [ 'role:operator' ] } } }";
    assert_eq!(olga.apply(policy).await.status, 200);
    let proposed = olga.apply("{ kind: person, id: paul@example.com, roles: [ guard ] }").await;
    assert!(proposed.data()["pending"][0].is_string(), "{}", proposed.text);
}

async fn record_gateway(api: &Api, recording: &mut Recording) {
    let lists = [
        "/resources",
        "/flows",
        "/people",
        "/tokens",
        "/policies",
        "/pending-changes",
        "/visits",
        "/work-items",
        "/muster/hq",
        "/areas/main-entrance",
    ];
    let mut paths: Vec<String> = lists.map(str::to_owned).into();
    for group in ["mesh", "site:hq"] {
        paths.extend([format!("/instances?status=all&group={group}"), format!("/audit?limit=1000&group={group}")]);
    }
    paths.extend(recording.instances.values().map(|instance| format!("/instances/{instance}")));
    paths.push(format!("/instances/{}/trace", recording.instances["gone"]));
    for path in paths {
        recording.gateway.record(api, &path, &["local_time", "running", "totals"]).await;
    }
    // Only marks are stored. Who else is on the list is computed for each request.
    let roll_call = recording.gateway.0.get_mut("/muster/hq").and_then(|list| list["people"].as_array_mut()).expect("a list");
    roll_call.retain(|person| !person["mark"].is_null());
}

async fn record_control_plane(cloud: &Api, recording: &mut Recording) {
    let paths = [
        "/buildings",
        "/meshes",
        "/operators",
        "/alarms",
        "/alarm-routes",
        "/rollouts/1",
        "/lockdowns",
        "/events?limit=1000",
        "/report?from=2026-01-05&until=2026-01-05",
    ];
    for path in paths {
        recording.control_plane.record(cloud, path, &["detail"]).await;
    }
}
