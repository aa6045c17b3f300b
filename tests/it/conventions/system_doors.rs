//! Doors of another access control system, with the simulated Hikvision controller in another time zone.

use super::door_modes::wait_unconfirmed;
use super::*;
use crate::isolated_site::wait_mirrored;
use jiff::{SignedDuration, Timestamp};
use spalla_demo::hikvision::{Fault, Hikvision, PASSWORD, USER};
use std::time::Duration;

const RESOURCES: &str = "
{ kind: connection, name: lobby, connector: hikvision, parameters: { url: 'URL' }, secrets: { login: lobby } }
---
{ kind: device, id: hq/front, profile: hikvision-door, connection: lobby, parameters: { door: '1' }, egress: mechanical }
---
{ kind: device, id: hq/side, profile: hikvision-door, connection: lobby, parameters: { door: '2' } }
---
{ kind: device, id: hq/back, profile: hikvision-door, connection: lobby, parameters: { door: '3' }, egress: mechanical }
---
{ kind: device, id: hq/yard, profile: hikvision-door, connection: lobby, parameters: { door: '4' }, egress: mechanical }
---
{ kind: device, id: hq/unknown, profile: hikvision-door, connection: lobby, parameters: { door: '9' }, egress: mechanical }
---
{ kind: person, id: anna, name: Anna Adler, cards: [ '4711' ] }
---
document: { dsl: '1.0.3', namespace: it, name: noticed, version: '1.0.0' }
schedule: { on: { any: [ { with: { type: spalla.device.admitted } }, { with: { type: spalla.device.forced } } ] } }
do: [ { a: { set: { seen: true } } } ]
";

async fn start(controller: &Hikvision) -> Mesh {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    mesh.configure(0, |config| {
        let folder = config.data.with_file_name("logins");
        std::fs::create_dir_all(&folder).expect("a folder");
        std::fs::write(folder.join("lobby"), format!("hosts: [ 127.0.0.1 ]\nusername: {USER}\npassword: {PASSWORD}\n")).expect("a secret");
        config.secrets.folder = Some(folder);
    });
    mesh.start_all();
    mesh.wait_ready().await;
    mesh.nodes[0].api.declare(&format!("{}---\n{COMMAND_FLOW}", RESOURCES.replace("URL", &controller.url()))).await;
    mesh.nodes[0].wait_device_connected("hq/front").await;
    until("the stream is open", async || (controller.state().stream_count() > 0).then_some(())).await;
    mesh
}

async fn count(node: &Node, path: &str) -> usize {
    node.api.get(path).await.data().as_array().map_or(0, Vec::len)
}

async fn wait_count(node: &Node, path: &str, expected: usize) {
    until(&format!("{path} has {expected} rows"), async || (count(node, path).await >= expected).then_some(())).await;
    assert_eq!(count(node, path).await, expected, "{path}");
}

#[tokio::test]
async fn a_replayed_day_is_recorded_once_and_starts_no_flow() {
    const ADMITTED: &str = "/audit?group=site:hq&action=access.admitted&limit=1000";
    const STARTED: &str = "/instances?status=all&flow=it/noticed";
    let controller = Hikvision::start(0, 8 * 3_600).await.expect("a port");
    controller.add_person("17", "A. Adler", "4711");
    controller.add_person("18", "Ben Berg", "815");
    let hours_ago = |hours| Timestamp::now() - SignedDuration::from_hours(hours);
    for hours in (1..=23).chain([25]).rev() {
        controller.state().present(1, "815", hours_ago(hours));
    }
    let mut mesh = start(&controller).await;
    wait_count(&mesh.nodes[0], ADMITTED, 23).await;

    mesh.nodes[0].stop().await;
    controller.state().present(1, "815", hours_ago(0) - SignedDuration::from_mins(1));
    controller.set_down(true);
    until("the stream is closed", async || (controller.state().stream_count() == 0).then_some(())).await;
    controller.set_down(false);
    mesh.nodes[0].start();
    let node = &mesh.nodes[0];
    node.wait_ready().await;
    wait_count(node, ADMITTED, 24).await;
    until("the stream is open again", async || (controller.state().stream_count() > 0).then_some(())).await;
    controller.state().replay();
    assert!(!controller.present(2, "3141592653"));
    wait_count(node, "/audit?action=access.refused&subject=hq/side", 1).await;
    assert_eq!((count(node, ADMITTED).await, count(node, STARTED).await), (24, 0));
    assert!(!node.api.get("/audit?limit=1000").await.text.contains("3141592653"), "it may be the code of a pass");

    assert!(controller.present(1, "4711"));
    controller.report(1, 27);
    wait_count(node, STARTED, 2).await;
    let roll_call = node.api.get("/muster/hq").await.text;
    assert!(roll_call.contains("Anna Adler") && roll_call.contains("Ben Berg (18)"), "{roll_call}");
}

#[tokio::test]
async fn a_grant_waits_for_the_system_and_names_the_doors_that_it_has_not_confirmed() {
    const GRANTING: &str = "
kind: connection
name: lobby
connector: hikvision
parameters: { url: 'URL' }
secrets: { login: lobby }
access: { ids: { from: 900, to: 999 }, levels: { hq/front: '1' } }
---
document: { dsl: '1.0.3', namespace: it, name: granting, version: '1.0.0' }
do:
  - issue: { call: credential.issue, with: { holder: anna, kind: card, validUntil: '${ ($task.startedAt.epoch.seconds + 3600) | todate }' } }
  - grant: { call: access.grant, with: { credential: '${ .credentialId }', doors: [ hq/front, hq/side ] } }
";
    let controller = Hikvision::start(0, 0).await.expect("a port");
    let mesh = start(&controller).await;
    let node = &mesh.nodes[0];
    node.api.declare(&GRANTING.replace("URL", &controller.url())).await;
    let outcome = wait_outcome(node, &node.api.start_flow("it/granting", &json!({})).await).await;
    assert_eq!(outcome["unconfirmed"], json!(["hq/side"]), "it has no level: {outcome}");
}

#[tokio::test]
async fn an_opening_is_sent_at_most_once_and_a_lockdown_names_what_it_could_not_lock() {
    let controller = Hikvision::start(0, 0).await.expect("a port");
    let mesh = start(&controller).await;
    let node = &mesh.nodes[0];
    node.api.wait_for_default_flows().await;
    wait_mirrored(&mesh, "hq", &[0]).await;
    let late = Fault::DelayChallenge(Duration::from_millis(3_100));
    // One door each, because equal commands in quick succession are sent as one.
    for (door, fault, expected) in [
        ("hq/front", None, "done"),
        ("hq/side", Some(Fault::Refuse), "deviceError"),
        ("hq/back", Some(late), "unknown"),
        ("hq/yard", Some(Fault::LoseResponse), "unknown"),
    ] {
        fault.into_iter().for_each(|fault| controller.fail_next("RemoteControl", fault));
        let outcome = wait_outcome(node, &send_command_when_online(node, door, "unlock", json!({})).await).await.to_string();
        assert!(outcome.contains(expected), "{fault:?}: {outcome}");
    }
    assert_eq!(controller.state().openings, [1, 0, 0, 1]);

    controller.state().requests.clear();
    controller.state().latency = Duration::from_millis(1_500);
    let outcome = wait_outcome(node, &send_command_when_online(node, "hq/side", "resume", json!({})).await).await.to_string();
    controller.state().latency = Duration::ZERO;
    let sends = controller.state().requests.iter().filter(|request| request.contains("RemoteControl/door/2")).count();
    assert!(outcome.contains("done") && sends == 1, "a slow response is awaited; {sends} sends: {outcome}");

    controller.state().door_status = [4, 3, 3, 4];
    until("the system holds two doors shut", async || {
        node.api.get("/devices/hq/back").await.data()["telemetry"]["properties"]["mode"]["value"]
            .as_str()
            .filter(|mode| *mode == "held-shut")
            .map(drop)
    })
    .await;
    let before = node.api.get("/door-modes/hq").await;
    assert_eq!([&before.data()["uncovered_titles"], &before.data()["offline_titles"]], [&json!(["hq/side"]), &json!(["hq/unknown"])]);
    node.cli_async(&["door-mode", "lockdown", "hq", "--reason", "A drill"]).await;
    wait_unconfirmed(node, "hq/side uncovered, hq/unknown offline").await;
    node.api.declare("{ kind: person, id: leaver, cards: [ '77' ], active: false }").await;
    until("a system that gets no people confirms no revocation", async || {
        node.api.get("/people/leaver/revocations").await.text.contains("(Hikvision)").then_some(())
    })
    .await;
    // The clock of the controller has whole seconds.
    until("an entry is marked, although the system gets no people", async || {
        controller.report(2, 1);
        node.api.get("/access/passages?door=hq/side").await.text.contains("during-lockdown").then_some(())
    })
    .await;
    assert_eq!(controller.state().door_status, [3, 3, 3, 3]);
    controller.state().door_status[0] = 4;
    until("the door is locked again", async || (controller.state().door_status[0] == 3).then_some(())).await;
    wait_unconfirmed(node, "hq/side admitted, hq/unknown offline").await;
    assert!(node.api.get("/problems").await.text.contains("admitted-in-lockdown"));
    controller.state().lock_status[0] = 1;
    wait_unconfirmed(node, "hq/front other-mode, hq/side admitted, hq/unknown offline").await;
    controller.state().lock_status[0] = 0;
    let sends = controller.state().requests.iter().filter(|request| request.contains("RemoteControl/door/2")).count();
    assert_eq!(sends, 1, "the lockdown sends nothing to a door without `egress` that is shut");
    assert_eq!(node.api.get("/door-modes/hq").await.data()["staying_shut"], json!(["hq/back"]));
    node.cli_async(&["door-mode", "end-lockdown", "hq", "--reason", "Over"]).await;
    wait_unconfirmed(node, "").await;
    assert_eq!(controller.state().door_status, [4, 3, 3, 4], "the holds of the controller stay");
    controller.set_down(true);
    node.wait_device_offline("hq/front").await;

    for (keys, expected) in [
        ("profile: hikvision-door, connection: lobby, parameters: { door: '65535' }", "needs a valid `door`"),
        ("profile: hikvision-door, connection: lobby", "needs a valid `door`"),
        ("profile: hikvision-door, connection: lobby, parameters: { door: '1' }", "is `hq/front` already"),
        ("profile: turnstile, connection: lobby, parameters: { door: '5' }", "use `hikvision-door`"),
        ("profile: hikvision-door, connection: other, parameters: { door: '5' }", "no connection `other`"),
    ] {
        let refused = node.api.apply(&format!("{{ kind: device, id: hq/new, {keys} }}")).await;
        assert!(refused.text.contains(expected), "{keys}: {}", refused.text);
    }
}
