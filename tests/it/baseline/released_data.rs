//! A building is upgraded in the middle of its day: the current build opens the gateway, the backup and the control plane of each release.
#![cfg(target_os = "linux")]

use crate::PROGRAM;
use serde_json::json;
use spalla_shared::time::DAY_MS;
use spalla_tests::baseline::building::{Building, call_webhook, post};
use spalla_tests::baseline::installation::Installation;
use spalla_tests::baseline::populate::HOST;
use spalla_tests::baseline::recording::Recording;
use spalla_tests::baseline::{folder, folders, killed, work};
use spalla_tests::mesh::json_output;
use spalla_tests::{Api, Node, until};
use std::path::Path;
use std::process::Command;

const SECOND_MS: u64 = 1_000;
/// From this baseline on, the history needs no conversion, and the control plane accepts the mesh without a flag.
const RELEASE_0_3: u32 = 4;

/// A module of tests for each release. Most of their time is waiting, so they run side by side.
macro_rules! releases {
    ($($name:ident = $number:literal),+) => {
        const RELEASES: &[u32] = &[$($number),+];
        $(mod $name {
            #[tokio::test]
            async fn gateway_and_control_plane_have_all_their_data_and_continue_without_a_gap() {
                super::continue_with_data_folders($number).await;
            }

            #[tokio::test]
            async fn a_backup_is_restored_and_its_flows_run_to_their_end() {
                super::continue_with_backup($number).await;
            }

            #[tokio::test]
            async fn timers_fire_after_a_day_without_power() {
                super::continue_after_a_day($number).await;
            }

            #[test]
            fn its_flows_still_pass_their_scenarios() {
                super::run_scenarios($number);
            }
        })+
    };
}

releases!(release_0_1 = 2, release_0_2 = 3, release_0_3 = 4);

#[test]
fn each_release_has_its_tests() {
    assert_eq!(RELEASES.iter().map(|number| folder(*number)).collect::<Vec<_>>(), folders()[1..]);
}

#[tokio::test]
async fn gateways_that_were_killed_under_load_lose_nothing_and_the_one_behind_catches_up() {
    let (mut mesh, acknowledged) = killed::open(PROGRAM, &folder(4));
    mesh.start_all();
    mesh.wait_ready().await;
    let behind = mesh.nodes.last().expect("a gateway");
    acknowledged.assert_kept(&mesh, &behind.api).await;
    assert_eq!(mesh.nodes.iter().flat_map(Node::panics).collect::<Vec<_>>(), [""; 0]);
}

/// A copy of the baseline, `pause_ms` after the release has stopped.
fn open(number: u32, pause_ms: u64) -> (Installation, Recording) {
    let recording = Recording::read(&folder(number));
    (Installation::of_baseline(Path::new(PROGRAM), &folder(number), recording.stopped_at.plus(pause_ms)), recording)
}

async fn continue_with_data_folders(number: u32) {
    let (mut installation, mut recording) = open(number, SECOND_MS);
    let password = &recording.secrets["control plane"];
    let control_plane = if number < RELEASE_0_3 {
        installation.start_control_plane_with_old_mesh(password).await
    } else {
        installation.start_control_plane(password).await
    };
    let cloud = &control_plane.api;
    // Only a current report of its doors makes a building `locked`, and this one is not connected yet.
    recording.control_plane.0.get_mut("/lockdowns").expect("recorded")[0]["buildings"][0]["state"] = json!("unknown");
    recording.control_plane.wait_contained(cloud).await;

    installation.start_gateway(Some(&control_plane)).await;
    recording.gateway.wait_contained(&installation.node.api).await;
    for (secret, actor) in [("token", "token:dashboard"), ("session", "user:rita@example.com")] {
        let whoami = Api::new(installation.node.api.base.clone(), &recording.secrets[secret]).get("/whoami").await;
        assert_eq!(whoami.data()["actor"], actor, "{}", whoami.text);
    }
    let building = Building::connect(&installation.node).await;
    post(cloud, "/lockdowns/1/end", json!({})).await;
    finish_the_day(&installation.node, &building, &recording).await;
    let totals = until("the control plane has all events", async || {
        let status = building.api.try_get("/status").await?;
        let totals = cloud.try_get("/meshes/example/campus").await?.data().clone();
        (totals["counts"]["received"].as_u64()? == status.data()["outbox"]["newest_seq"].as_u64()?).then_some(totals)
    })
    .await;
    assert!(totals["stored_twice"] == 0 && totals["counts"]["lost"] == 0, "{totals}");
    verify_and_stop(installation, number).await;
}

/// A backup has all that the data folder has, also the files and the kept readings.
async fn continue_with_backup(number: u32) {
    let (mut installation, recording) = open(number, SECOND_MS);
    std::fs::remove_dir_all(&installation.node.data).expect("removed");
    let backup = installation.folder.path().join("mesh.backup");
    std::fs::copy(folder(number).join("mesh.backup"), &backup).expect("copied");
    json_output(&installation.node.cli(&["restore", &backup.display().to_string(), "--reason", "fire", "--json"]));
    installation.start_gateway(None).await;
    recording.gateway.wait_contained(&installation.node.api).await;

    let building = Building::connect(&installation.node).await;
    let guard = building.log_in("gus").await;
    let end = json!({ "site": "hq", "reason": "The drill is over" });
    if recording.instances.contains_key("lockdown") {
        guard.start_flow("spalla/end-lockdown", &end).await;
    } else {
        post(&guard, "/instances", json!({ "form": "end-lockdown", "input": end, "key": "end" })).await;
    }
    finish_the_day(&installation.node, &building, &recording).await;
    verify_and_stop(installation, number).await;
}

async fn continue_after_a_day(number: u32) {
    let (mut installation, recording) = open(number, DAY_MS);
    installation.start_gateway(None).await;
    let building = Building::connect(&installation.node).await;
    wait_lockdown_ended(&building, &recording).await;
    for (stage, to) in [("expected", "role:guard"), ("waiting", "role:reception"), ("inside", "role:guard")] {
        // The register ends the visits that it manages. An older flow asks somebody.
        if recording.visits.contains_key(stage) {
            building.wait_status(&recording.instances[stage], "completed").await;
        } else {
            building.wait_work_item(&recording.instances[stage], to).await;
        }
    }
    assert_ne!(building.present(1, &recording.secrets["pass admitted"]).await, "granted", "the pass has expired");
    until("the roll call has ended", async || building.api.try_get("/muster/hq").await?.data().get("started_at")?.as_null()).await;
    if !recording.entries.is_empty() {
        until("the bookings have ended", async || {
            (building.api.try_get(work::BOOKED_DAY).await?.data()["units"][0]["leases"] == json!([])).then_some(())
        })
        .await;
    }
    verify_and_stop(installation, number).await;
}

/// A mesh has its own copy of these flows. After an upgrade, they run under the newest semantics.
fn run_scenarios(number: u32) {
    let folders = ["config/scenarios", "config/library/scenarios"].map(|scenarios| folder(number).join(scenarios));
    let output = Command::new(PROGRAM).args(["flow", "test"]).args(folders).output().expect("the program");
    let failures: Vec<&str> = str::from_utf8(&output.stdout).expect("UTF-8").lines().filter(|line| !line.starts_with("ok ")).collect();
    assert!(output.status.success(), "{}\n{}", failures.join("\n"), String::from_utf8_lossy(&output.stderr));
}

/// Before 0.3.0, a lockdown is an instance of a flow. From then on, it is an emergency plan.
async fn wait_lockdown_ended(building: &Building, recording: &Recording) {
    match recording.instances.get("lockdown") {
        Some(instance) => building.wait_status(instance, "completed").await,
        None => building.wait_plan("lockdown", false).await,
    }
}

/// Ends everything that the release has left open, with its logins, its passes and its flows. The end of the lockdown is ordered.
async fn finish_the_day(node: &Node, building: &Building, recording: &Recording) {
    let instance = |name: &str| recording.instances[name].as_str();
    let pass = |stage: &str| recording.secrets[&format!("pass {stage}")].as_str();

    wait_lockdown_ended(building, recording).await;
    let guard = building.log_in("gus").await;
    building.choose(instance("alarm"), "role:guard", "gus", "acknowledge").await;
    building.wait_status(instance("alarm"), "completed").await;
    post(&guard, "/muster/hq/finish", json!({ "started_at": recording.gateway.0["/muster/hq"]["started_at"] })).await;

    for (card, decision) in &recording.cards {
        assert_eq!(building.try_card(card).await, *decision, "the card {card}");
    }
    for (path, content) in &recording.files {
        assert_eq!(building.api.get(path).await.text, *content, "GET {path}");
    }
    if let Some(secret) = recording.secrets.get("webhook") {
        assert_eq!(call_webhook(&building.api, secret).await, 200, "the gateway decrypts the secret of the webhook");
    }

    assert_eq!(building.present(1, pass("gone")).await, "revoked");
    assert_eq!(building.present(1, pass("inside")).await, "anti-passback");
    building.leave(instance("inside"), pass("inside")).await;
    building.enter(instance("admitted"), pass("admitted")).await;
    building.leave(instance("admitted"), pass("admitted")).await;
    building.scan_document(instance("expected")).await;
    for visit in [instance("waiting"), instance("expected")] {
        building.choose(visit, HOST, "anna", "approve").await;
        let qr_code = building.wait_pass(visit).await;
        building.enter(visit, &qr_code).await;
        building.leave(visit, &qr_code).await;
    }

    if !recording.entries.is_empty() {
        finish_the_work(node, building, recording).await;
    }

    let items = recording.gateway.0["/work-items"].as_array().expect("a list");
    let change = items.iter().find(|item| item["to"] == "role:operator").and_then(|item| item["id"].as_str()).expect("a waiting change");
    let (path, approve) = (format!("/work-items/{change}/complete"), json!({ "choice": "approve", "key": change }));
    assert_eq!(building.log_in("olga").await.post_with_retry(&path, &approve).await.status, 403, "the proposer has no vote");
    post(&building.log_in("oscar").await, &path, approve).await;
    assert_eq!(building.api.get("/resources/person/paul@example.com").await.data()["roles"], json!(["guard"]));
}

/// Continues with the registers, bookings, rota, monitor, plan and push subscription that a release from 0.3.0 on has left.
async fn finish_the_work(node: &Node, building: &Building, recording: &Recording) {
    let api = &building.api;
    let entry = |name: &str| recording.entries[name].as_str();
    let is_free = async |hour: u32| {
        let slot = work::slot(hour);
        let [from, until] = ["from", "until"].map(|end| slot[end].as_str().expect("a time"));
        api.get(&format!("/pools/docks/availability?from={from}&until={until}")).await.data()["is_free"].as_bool()
    };
    assert_eq!([is_free(12).await, is_free(13).await, is_free(14).await], [true, false, false].map(Some));
    work::approve_repair(building, entry("reported")).await;
    for name in ["approved", "reported"] {
        work::finish_repair(building, entry(name)).await;
    }
    assert_eq!([is_free(13).await, is_free(14).await], [Some(true); 2], "the bookings end with their entries");
    let twice = api.post_with_retry("/registers/tools/entries", &json!({ "site": "hq", "values": { "number": "t1" } })).await;
    assert_eq!(twice.status, 409, "the key of the released entry is taken: {}", twice.text);

    let sealed = api.get(work::SEALED_DAY).await.text;
    assert!(sealed.contains("\"verified\"") && sealed.contains("3.25"), "{sealed}");
    let sensor = work::connect_sensor(node).await;
    work::report(&sensor, 4.0).await;
    until("the excursion has ended", async || (api.try_get("/monitors/hq/cold-store").await?.data()["state"] == "fine").then_some(()))
        .await;

    let guard = building.log_in("gus").await;
    post(&guard, "/sites/hq/emergencies", json!({ "plan": "gas", "reason": "A smell", "key": "gas" })).await;
    building.wait_plan("gas", true).await;
    post(&guard, "/sites/hq/emergencies/gas/end", json!({ "reason": "Nothing was found" })).await;
    building.wait_plan("gas", false).await;

    let reception = building.log_in("rita").await;
    assert_eq!(reception.get("/messages").await.data()["devices"][0]["name"], "Phone");
    assert_eq!(post(&reception, "/messages/push-key", json!({})).await["key"], recording.secrets["push key"]);
    // The gateway refuses the local address in the subscription. One that it cannot decrypt gives `unknown-recipient`.
    assert_eq!(work::test_push(&reception).await, "service-refused");
}

/// Verifies the audit trails, which now have records of both builds, and stops the gateway.
async fn verify_and_stop(mut installation: Installation, number: u32) {
    let node = &mut installation.node;
    until("the history is converted", async || {
        let history = node.api.try_get("/history").await?;
        (history.data()["file_size"].is_u64() && history.data()["unconverted_size"].is_null()).then_some(())
    })
    .await;
    assert_eq!(node.log().contains("converting the history"), number < RELEASE_0_3, "whether the history was converted");
    for group in ["mesh", "site:hq"] {
        let verified = node.api.get(&format!("/audit/verify?group={group}")).await;
        assert_eq!(verified.data()["result"], "verified", "{group}: {}", verified.text);
        let digest = node.api.get(&format!("/state/digest?group={group}")).await;
        assert!(digest.data()["audit_seq"].as_u64() > Some(0), "{}", digest.text);
    }
    assert!(node.stop().await.success());
    assert_eq!(node.panics(), [""; 0]);
}
