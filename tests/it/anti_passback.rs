//! Anti-passback for an area that spans two buildings, also during a network partition between them.
//!
//! | what must never happen | tests |
//! |---|---|
//! | during a partition both buildings admit the same card without a warning in the audit trail | [`anti_passback_during_and_after_a_partition`], `spalla-engine`: `doors::presence::tests` |
//! | after the partition, a person who entered during it is admitted a second time | the same |
//! | the area stays marked as partitioned and admits no one | [`replacing_the_gateway_of_a_site_ends_the_partition_of_its_areas`] |

use crate::isolated_site::{access_decisions, apply, apply_profiles, declare_device, issue_credential, linked_mesh, wait_device_online};
use crate::{ADMIT_FLOW, PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_tests::mesh::json_output;
use spalla_tests::{Device, Login, Mesh, Node, until};

/// A reader and the gate that it opens.
struct Entrance {
    site: &'static str,
    reader_device: Device,
    gate_device: Device,
    gate: Login,
    /// Number of events published so far, for unique event ids.
    events: u32,
}

impl Entrance {
    async fn of(node: &Node, declared_at: &Node, site: &'static str) -> Self {
        let gate = declare_device(declared_at, json!({ "id": format!("{site}/gate"), "profile": "turnstile" })).await;
        let opens = format!("{site}/gate");
        let reader = declare_device(declared_at, json!({ "id": format!("{site}/reader"), "profile": "qr-reader", "opens": opens })).await;
        let here = |login: &Login| Login { port: node.devices_port, ..login.clone() };
        let (gate, reader) = (here(&gate), here(&reader));
        // A gateway accepts a login only after it has applied the declaration of the device.
        for device in [&gate, &reader] {
            until("the gateway has applied the declaration", async || {
                node.api.try_get(&format!("/devices/{}", device.id)).await.filter(|response| response.status == 200).map(drop)
            })
            .await;
        }
        let reader_device = Device::connect(&reader, Version::V5).await;
        let gate_device = Device::connect(&gate, Version::V5).await;
        gate_device.subscribe_to_commands().await.expect("the subscription is granted");
        Self { site, reader_device, gate_device, gate, events: 0 }
    }

    /// Presents the token and returns the decision of `group`. Ignores the command that the gate receives; other tests cover that.
    async fn present(&mut self, node: &Node, group: &str, token: &str) -> String {
        let before = access_decisions(node, group, &self.gate.id).await.len();
        self.events += 1;
        let id = format!("{}-{}", self.site, self.events);
        self.reader_device.publish_event("presented", &json!({ "id": id, "token": token, "direction": "in" })).await.expect("acknowledged");
        until("access is decided", async || access_decisions(node, group, &self.gate.id).await.get(before).cloned()).await
    }

    async fn pass(&mut self, direction: &str) {
        self.events += 1;
        let id = format!("{}-{}", self.site, self.events);
        self.gate_device
            .publish_event("passed", &json!({ "id": id, "direction": direction, "holder": "vera" }))
            .await
            .expect("acknowledged");
    }
}

async fn get_floor(node: &Node) -> Value {
    node.api.get("/areas/floor").await.data().clone()
}

/// Whether the mesh group considers exactly these sites unreachable. Ignores stale responses: a gateway without a leader reports all other
/// sites as unreachable.
async fn has_unreachable_sites(node: &Node, sites: &[&str]) -> Option<()> {
    let response = node.api.get("/areas/floor").await;
    (!response.is_stale() && response.data()["unreachable_sites"] == json!(sites)).then_some(())
}

#[tokio::test]
async fn anti_passback_during_and_after_a_partition() {
    let mesh = linked_mesh(&["hq", "plant", "depot"]).await;
    let (hq, plant) = (&mesh.nodes[0], &mesh.nodes[1]);
    apply(hq, ADMIT_FLOW).await;
    let (mut at_hq, mut at_plant) = (Entrance::of(hq, hq, "hq").await, Entrance::of(plant, hq, "plant").await);
    let area = "kind: area\nname: floor\ndoors: [hq/gate, plant/gate]\nanti_passback: { rule: hard, when_unreachable: warn }\n";
    until("all gateways support anti-passback and the area is accepted", async || (hq.api.apply(area).await.status == 200).then_some(()))
        .await;
    apply(hq, "kind: area\nname: gates\ndoors: [hq/gate, plant/gate]\n").await;
    let token = issue_credential(hq).await;
    for (node, entrance) in [(hq, &at_hq), (plant, &at_plant)] {
        for group in ["mesh".to_owned(), format!("site:{}", entrance.site)] {
            wait_device_online(node, &group, &entrance.gate).await;
        }
    }

    // Connected: the rule applies across both buildings.
    assert_eq!(at_hq.present(hq, "mesh", &token).await, "granted");
    at_hq.pass("in").await;
    assert_eq!(at_plant.present(hq, "mesh", &token).await, "anti-passback");
    at_plant.pass("out").await;

    // Partitioned: both sides admit her, as `when_unreachable: warn` demands, and the audit trail contains the warning.
    mesh.isolate(&[1]);
    until("the plant reports that it is isolated", async || plant.api.get("/status").await.is_stale().then_some(())).await;
    until("the mesh group considers the plant unreachable", async || has_unreachable_sites(hq, &["plant"]).await).await;
    assert_eq!(at_plant.present(plant, "site:plant", &token).await, "granted, anti-passback-unreachable");
    at_plant.pass("in").await;
    assert_eq!(at_hq.present(hq, "mesh", &token).await, "granted, anti-passback-unreachable");

    // Reconnected: the passages at the plant are taken into account before the rule is enforced again.
    mesh.heal();
    until("the plant is reachable and its events are relayed", async || has_unreachable_sites(hq, &[]).await).await;
    let shown = get_floor(hq).await;
    assert_eq!((&shown["inside"], &shown["people"][0]["person"]), (&json!(1), &json!("vera")), "{shown}");
    assert_eq!(at_hq.present(hq, "mesh", &token).await, "anti-passback");

    // An operator resets her position.
    let forgiven = json_output(&hq.cli_async(&["area", "forgive", "floor", "--person", "vera", "--json"]).await);
    assert_eq!(forgiven["forgiven"], 1, "{forgiven}");
    assert_eq!(at_hq.present(hq, "mesh", &token).await, "granted");
    let trail = hq.api.get("/audit?limit=1000&subject=floor").await;
    assert!(trail.text.contains("area.forgiven") && trail.text.contains("local:1"), "{}", trail.text);
    mesh.wait_converged().await;

    for (arguments, expected) in [(&["area", "list"][..], "hard, when unreachable: warn"), (&["area", "show", "floor"], "plant/gate")] {
        let output = hq.cli_async(arguments).await;
        assert!(String::from_utf8_lossy(&output.stdout).contains(expected), "{output:?}");
    }
    let refused = hq.cli_async(&["area", "forgive", "gates", "--all"]).await;
    let error = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(!refused.status.success() && error.contains("no area `gates` with an anti-passback rule"), "{error}");
}

/// Regression test: the replaced gateway's site group no longer existed, so it never reported that all its events were relayed, and the
/// area stayed closed.
#[tokio::test]
async fn replacing_the_gateway_of_a_site_ends_the_partition_of_its_areas() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    apply_profiles(&mesh.nodes[0]).await;
    let (hq, plant) = (&mesh.nodes[0], &mesh.nodes[1]);
    apply(hq, ADMIT_FLOW).await;
    let mut at_hq = Entrance::of(hq, hq, "hq").await;
    drop(Entrance::of(plant, hq, "plant").await);
    let area = "kind: area\nname: floor\ndoors: [hq/gate, plant/gate]\nanti_passback: { rule: hard }\n";
    until("all gateways support anti-passback and the area is accepted", async || (hq.api.apply(area).await.status == 200).then_some(()))
        .await;
    apply(hq, "kind: area\nname: gates\ndoors: [hq/gate]\n").await;
    let token = issue_credential(hq).await;
    wait_device_online(hq, "mesh", &at_hq.gate).await;
    mesh.nodes[1].kill();
    let hq = &mesh.nodes[0];
    until("the mesh group considers the plant unreachable", async || has_unreachable_sites(hq, &["plant"]).await).await;
    assert_eq!(at_hq.present(hq, "mesh", &token).await, "anti-passback-unreachable");

    let replacement = mesh.add_gateway(0, "plant", &[]).await;
    mesh.nodes[replacement].start();
    mesh.nodes[replacement].wait_ready().await;
    let hq = &mesh.nodes[0];
    json_output(&hq.cli_async(&["mesh", "remove", "2", "--keep-credentials", "--json"]).await);
    until("no site is unreachable", async || has_unreachable_sites(hq, &[]).await).await;
    assert_eq!(at_hq.present(hq, "mesh", &token).await, "granted");
}
