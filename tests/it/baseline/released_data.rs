//! A building is upgraded in the middle of its day: the current build opens the gateway, the backup and the control plane of each release.
#![cfg(target_os = "linux")]

use super::releases;
use crate::PROGRAM;
use serde_json::json;
use spalla_shared::time::DAY_MS;
use spalla_tests::baseline::building::{Building, call_webhook, post};
use spalla_tests::baseline::installation::Installation;
use spalla_tests::baseline::populate::HOST;
use spalla_tests::baseline::recording::Recording;
use spalla_tests::mesh::json_output;
use spalla_tests::{Api, until};
use std::path::Path;

const SECOND_MS: u64 = 1_000;

/// A copy of the baseline, `pause_ms` after the release has stopped.
fn open(baseline: &Path, pause_ms: u64) -> (Installation, Recording) {
    let recording = Recording::read(baseline);
    (Installation::of_baseline(Path::new(PROGRAM), baseline, recording.stopped_at.plus(pause_ms)), recording)
}

#[tokio::test]
async fn a_gateway_has_all_its_data_and_its_flows_run_to_their_end() {
    for baseline in releases() {
        let (mut installation, recording) = open(&baseline, SECOND_MS);
        installation.start_gateway(None).await;
        recording.gateway.wait_contained(&installation.node.api).await;
        for (secret, actor) in [("token", "token:dashboard"), ("session", "user:rita@example.com")] {
            let whoami = Api::new(installation.node.api.base.clone(), &recording.secrets[secret]).get("/whoami").await;
            assert_eq!(whoami.data()["actor"], actor, "{}", whoami.text);
        }
        finish_the_day(installation, &recording).await;
    }
}

#[tokio::test]
async fn a_backup_is_restored_and_its_flows_run_to_their_end() {
    for baseline in releases() {
        let (mut installation, recording) = open(&baseline, SECOND_MS);
        std::fs::remove_dir_all(&installation.node.data).expect("removed");
        let backup = installation.folder.path().join("mesh.backup");
        std::fs::copy(baseline.join("mesh.backup"), &backup).expect("copied");
        json_output(&installation.node.cli(&["restore", &backup.display().to_string(), "--reason", "fire", "--json"]));
        installation.start_gateway(None).await;
        recording.gateway.wait_contained(&installation.node.api).await;
        finish_the_day(installation, &recording).await;
    }
}

#[tokio::test]
async fn timers_of_a_release_fire_after_a_day_without_power() {
    for baseline in releases() {
        let (mut installation, recording) = open(&baseline, DAY_MS);
        installation.start_gateway(None).await;
        let building = Building::connect(&installation.node).await;
        building.wait_status(&recording.instances["lockdown"], "completed").await;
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
        verify_and_stop(installation).await;
    }
}

#[tokio::test]
async fn a_control_plane_has_all_its_data_and_its_mesh_continues_without_a_gap() {
    for baseline in releases() {
        let (mut installation, mut recording) = open(&baseline, SECOND_MS);
        let password = &recording.secrets["control plane"];
        let control_plane = if baseline.ends_with("2") || baseline.ends_with("3") {
            installation.start_control_plane_with_old_mesh(password).await
        } else {
            installation.start_control_plane(password).await
        };
        let cloud = &control_plane.api;
        // Only a current report of its doors makes a building `locked`, and this one is not connected yet.
        recording.control_plane.0.get_mut("/lockdowns").expect("recorded")[0]["buildings"][0]["state"] = json!("unknown");
        recording.control_plane.wait_contained(cloud).await;

        installation.start_gateway(Some(&control_plane)).await;
        let building = Building::connect(&installation.node).await;
        post(cloud, "/lockdowns/1/end", json!({})).await;
        building.wait_status(&recording.instances["lockdown"], "completed").await;
        building.leave(&recording.instances["inside"], &recording.secrets["pass inside"]).await;
        let totals = until("the control plane has all events", async || {
            let status = building.api.try_get("/status").await?;
            let totals = cloud.try_get("/meshes/example/campus").await?.data().clone();
            (totals["counts"]["received"].as_u64()? == status.data()["outbox"]["newest_seq"].as_u64()?).then_some(totals)
        })
        .await;
        assert!(totals["stored_twice"] == 0 && totals["counts"]["lost"] == 0, "{totals}");
        verify_and_stop(installation).await;
    }
}

/// Ends everything that the release has left open, with its logins, its passes and its flows.
async fn finish_the_day(installation: Installation, recording: &Recording) {
    let building = Building::connect(&installation.node).await;
    let instance = |name: &str| recording.instances[name].as_str();
    let pass = |stage: &str| recording.secrets[&format!("pass {stage}")].as_str();

    let guard = building.log_in("gus").await;
    building.choose(instance("alarm"), "role:guard", "gus", "acknowledge").await;
    building.wait_status(instance("alarm"), "completed").await;
    post(&guard, "/muster/hq/finish", json!({ "started_at": recording.gateway.0["/muster/hq"]["started_at"] })).await;
    guard.start_flow("spalla/end-lockdown", &json!({ "site": "hq", "reason": "The drill is over" })).await;
    building.wait_status(instance("lockdown"), "completed").await;

    for (card, decision) in &recording.cards {
        assert_eq!(building.try_card(card).await, *decision, "the card {card}");
    }
    for (path, picture) in &recording.pictures {
        assert_eq!(building.api.get(path).await.text, *picture, "GET {path}");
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

    let items = recording.gateway.0["/work-items"].as_array().expect("a list");
    let change = items.iter().find(|item| item["to"] == "role:operator").and_then(|item| item["id"].as_str()).expect("a waiting change");
    let (path, approve) = (format!("/work-items/{change}/complete"), json!({ "choice": "approve", "key": change }));
    assert_eq!(building.log_in("olga").await.post_with_retry(&path, &approve).await.status, 403, "the proposer has no vote");
    post(&building.log_in("oscar").await, &path, approve).await;
    assert_eq!(building.api.get("/resources/person/paul@example.com").await.data()["roles"], json!(["guard"]));
    verify_and_stop(installation).await;
}

/// Verifies the converted audit trails, which now have records of both builds, and stops the gateway.
async fn verify_and_stop(mut installation: Installation) {
    let node = &mut installation.node;
    until("the history is converted", async || {
        let history = node.api.try_get("/history").await?;
        (history.data()["file_size"].is_u64() && history.data()["unconverted_size"].is_null()).then_some(())
    })
    .await;
    assert!(node.log().contains("converting the history"), "the history of the release was not converted");
    for group in ["mesh", "site:hq"] {
        let verified = node.api.get(&format!("/audit/verify?group={group}")).await;
        assert_eq!(verified.data()["result"], "verified", "{group}: {}", verified.text);
        let digest = node.api.get(&format!("/state/digest?group={group}")).await;
        assert!(digest.data()["audit_seq"].as_u64() > Some(0), "{}", digest.text);
    }
    assert!(node.stop().await.success());
    assert_eq!(node.panics(), [""; 0]);
}
