//! The members of a site group follow the gateways of the site: new gateways join it, removed ones leave it, and if the only gateway of a
//! site is replaced, the group continues from a replica at another site.

use crate::isolated_site::{
    LOCKDOWN_FLOW, apply, apply_profiles, command_name, declare_device, get_instance, wait_device_online, wait_mirrored,
    wait_replicas_equal,
};
use crate::membership::mesh_status;
use crate::pages::Browser;
use crate::{PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_tests::mesh::{has_history_gaps, json_output};
use spalla_tests::{Device, Login, Mesh, Node, until};

/// Runs in the site groups and waits for `it.go`.
pub const STAY_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: stay, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - stay: { listen: { to: { one: { with: { type: it.go } } } } }
"#;
/// Emits `it.go` in the same site group.
pub const GO_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: go, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - go: { emit: { event: { with: { source: /it, type: it.go } } } }
"#;

#[tokio::test]
async fn a_site_group_survives_the_replacement_of_its_only_gateway() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    let hq = &mesh.nodes[0];
    apply_profiles(hq).await;
    for flow in [LOCKDOWN_FLOW, STAY_FLOW, GO_FLOW] {
        apply(hq, flow).await;
    }
    let gate = declare_device(hq, json!({ "id": "plant/gate", "profile": "turnstile" })).await;
    let reader = declare_device(hq, json!({ "id": "plant/reader", "profile": "qr-reader", "opens": "plant/gate" })).await;
    let instance = mesh.nodes[1].api.start_flow("it/stay", &json!({})).await;
    until("a replica at another site has the instance", async || {
        let listed = mesh.nodes[0].api.try_get("/instances?group=site:plant").await?;
        listed.text.contains(&instance).then_some(())
    })
    .await;

    mesh.nodes[1].kill();
    let new = mesh.add_gateway(0, "plant", &["--site", "plant"]).await;
    mesh.nodes[new].start();
    mesh.nodes[new].wait_ready().await;
    // Until the dead gateway is removed, it could return, so the new one must not take over the group.
    assert_eq!(get_instance(&mesh.nodes[0], &instance).await["status"], "running");
    json_output(&mesh.nodes[0].cli(&["mesh", "remove", "2", "--json"]));
    wait_leader(&mesh.nodes[new], "site:plant", 4).await;
    until("the new gateway is the only voter, with replicas at two other sites", async || {
        let members = group_members(&mesh.nodes[new], "site:plant").await?;
        let voters = members.iter().filter(|(_, voter)| *voter).map(|(node, _)| *node);
        (members.len() == 3 && voters.eq([4])).then_some(())
    })
    .await;
    let trail = mesh.nodes[0].api.get("/audit?limit=100&action=site.incarnation-started").await;
    let started_by = trail.data()[0]["data"]["node"].as_u64();
    assert!(started_by == Some(1) || started_by == Some(3), "only the other sites had replicas: {}", trail.text);

    // Without any other gateway, the waiting instance continues and a panic button starts a lockdown.
    drop(mesh.nodes.remove(1));
    let new = new - 1;
    mesh.nodes[0].kill();
    mesh.nodes[1].kill();
    let plant = &mesh.nodes[new];
    let here = |login: &Login| Login { port: plant.devices_port, ..login.clone() };
    let reader_device = Device::connect(&here(&reader), Version::V5).await;
    let mut gate_device = Device::connect(&here(&gate), Version::V5).await;
    gate_device.subscribe_to_commands().await.expect("the subscription is granted");
    wait_device_online(plant, "site:plant", &gate).await;
    let command = gate_device.next_command().await;
    assert_eq!(command_name(&command), "resume", "the dead gateway may have held the door open");
    gate_device.acknowledge(&command).await;
    reader_device.publish_event("panic", &json!({ "id": "help", "gate": gate.id })).await.expect("acknowledged");
    let command = gate_device.next_command_after_resume().await;
    assert_eq!(command_name(&command), "lockdown");
    gate_device.acknowledge(&command).await;
    plant.api.start_flow("it/go", &json!({})).await;
    wait_instance_completed(plant, &instance).await;

    // The replicas and the histories catch up completely.
    mesh.nodes[0].start();
    mesh.nodes[1].start();
    mesh.wait_ready().await;
    wait_replicas_equal(&mesh, "site:plant").await;
    for node in &mesh.nodes {
        until("the audit trail of the site group is complete and contains the removed gateway", async || {
            let verified = node.api.try_get("/audit/verify?group=site:plant").await?;
            let trail = node.api.try_get("/audit?group=site:plant&limit=1000").await?;
            (verified.data()["result"] == "verified" && trail.text.contains("gateway.removed")).then_some(())
        })
        .await;
    }
    until("no history is missing, and none is expected for indices that were never used", async || {
        let status = mesh.nodes[0].api.try_get("/mesh/status").await?;
        (!has_history_gaps(status.data())).then_some(())
    })
    .await;
}

/// The gateway transfers the group to a replica first, so that the group needs no new incarnation, which could lack its latest entries.
#[tokio::test]
async fn a_running_gateway_transfers_its_site_group_before_it_is_removed() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    for flow in [STAY_FLOW, GO_FLOW] {
        apply(&mesh.nodes[0], flow).await;
    }
    until("the group has two replicas at other sites", async || {
        (group_members(&mesh.nodes[1], "site:plant").await?.len() == 3).then_some(())
    })
    .await;
    mesh.nodes[1].api.wait_for_default_flows().await;
    let instance = mesh.nodes[1].api.start_flow("it/stay", &json!({})).await;
    let output = json_output(&mesh.nodes[0].cli(&["mesh", "remove", "2", "--json"]));
    assert!(!output["warning"].as_str().unwrap_or_default().contains("lost"), "{output}");
    let removed = mesh.nodes[1].wait_exit().await;
    assert!(!removed.success() && mesh.nodes[1].log().contains("was removed"));
    drop(mesh.nodes.remove(1));
    let successor = until("a replica has become the voter", async || {
        let members = group_members(&mesh.nodes[0], "site:plant").await?;
        let voters: Vec<u64> = members.iter().filter(|(_, voter)| *voter).map(|(node, _)| *node).collect();
        (voters.len() == 1 && !members.iter().any(|(node, _)| *node == 2)).then(|| voters[0])
    })
    .await;
    assert!(output["warning"].as_str().unwrap().contains("stands in for plant"), "{output}");
    wait_leader(&mesh.nodes[0], "site:plant", successor).await;
    assert_eq!(get_instance(&mesh.nodes[0], &instance).await["status"], "running");

    let new = mesh.add_gateway(0, "plant", &["--site", "plant"]).await;
    mesh.nodes[new].start();
    mesh.nodes[new].wait_ready().await;
    wait_leader(&mesh.nodes[new], "site:plant", 4).await;
    wait_mirrored(&mesh, "plant", &[new]).await;
    mesh.nodes[new].api.start_flow("it/go", &json!({})).await;
    wait_instance_completed(&mesh.nodes[new], &instance).await;
    wait_replicas_equal(&mesh, "site:plant").await;
    let trail = mesh.nodes[0].api.get("/audit?limit=100&action=site.incarnation-started").await;
    assert_eq!(*trail.data(), json!([]), "the group must keep its incarnation");
}

/// The mesh has five voters, so that it keeps its quorum without the removed gateway and one more.
#[tokio::test]
async fn a_site_waits_for_its_stand_in_although_another_replica_does_not_know_of_it() {
    let mut mesh = Mesh::start(PROGRAM, &["hq", "plant", "depot", "lab", "store"]).await;
    apply(&mesh.nodes[0], STAY_FLOW).await;
    mesh.nodes[0].api.wait_for_default_flows().await;
    mesh.nodes[0].api.declare("{ kind: person, id: gus, name: Gus Guard, roles: [ guard ] }").await;
    declare_device(&mesh.nodes[0], json!({ "id": "hq/gate", "profile": "turnstile" })).await;
    let [outdated, stand_in]: [usize; 2] = until("the group has two replicas at other sites", async || {
        let learners = group_members(&mesh.nodes[0], "site:hq").await?.into_iter().filter(|(_, voter)| !voter);
        learners.map(|(node, _)| node as usize - 1).collect::<Vec<_>>().try_into().ok()
    })
    .await;
    let other = (1..5).find(|index| ![outdated, stand_in].contains(index)).unwrap();
    wait_mirrored(&mesh, "hq", &[outdated, stand_in]).await;
    until("all gateways vote, with the newest semantics", async || {
        let is_current = mesh_status(&mesh.nodes[0]).await["semantics"] == spalla_shared::semantics::VERSION;
        (is_current && group_members(&mesh.nodes[0], "mesh").await?.iter().filter(|(_, voter)| *voter).count() == 5).then_some(())
    })
    .await;
    mesh.nodes[outdated].stop().await;
    let instance = mesh.nodes[0].api.start_flow("it/stay", &json!({})).await;
    mesh.nodes[0].api.start_flow("spalla/lockdown", &json!({ "site": "hq", "reason": "Intruder" })).await;
    until("the mesh knows of the lockdown", async || {
        (mesh.nodes[other].api.try_get("/whoami").await?.data()["lockdowns_elsewhere"] == json!(["hq"])).then_some(())
    })
    .await;
    until("the gateway has left the mesh group", async || {
        mesh.nodes[other].cli_async(&["mesh", "remove", "1"]).await;
        group_members(&mesh.nodes[other], "mesh").await?.iter().all(|(node, _)| *node != 1).then_some(())
    })
    .await;
    wait_leader(&mesh.nodes[stand_in], "site:hq", mesh.nodes[stand_in].id).await;
    let new = mesh.add_gateway(other, "hq", &["--site", "hq"]).await;

    for index in [0, stand_in] {
        mesh.nodes[index].kill();
    }
    for index in [outdated, new] {
        mesh.nodes[index].start();
    }
    mesh.nodes[new].wait_ready().await;
    until("the leader of the mesh names the stand-in", async || {
        mesh.nodes.iter().any(|node| node.log().contains("stands in for this site is unreachable")).then_some(())
    })
    .await;
    let gus = Browser::log_in(&mesh.nodes[outdated].api, "gus").await;
    for text in ["opens no doors and raises no alarms", "emergency-bar is-lockdown", "2 buildings do not answer"] {
        until(&format!("the outdated gateway shows `{text}`"), async || gus.page("/buildings").await.contains(text).then_some(())).await;
    }
    mesh.nodes[stand_in].start();
    wait_leader(&mesh.nodes[new], "site:hq", mesh.nodes[new].id).await;
    assert_eq!(get_instance(&mesh.nodes[new], &instance).await["status"], "running");
    let trail = mesh.nodes[other].api.get("/audit?limit=100&action=site.incarnation-started").await;
    assert_eq!(*trail.data(), json!([]), "the group must keep its incarnation");
}

#[tokio::test]
async fn a_second_gateway_of_a_site_votes_and_later_replaces_the_first() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    for flow in [STAY_FLOW, GO_FLOW] {
        apply(&mesh.nodes[0], flow).await;
    }
    let second = mesh.add_gateway(1, "hq", &["--site", "hq"]).await;
    mesh.nodes[second].start();
    mesh.nodes[second].wait_ready().await;
    let voters = until("both gateways and one at another site vote", async || {
        let members = group_members(&mesh.nodes[second], "site:hq").await?;
        let voters: Vec<u64> = members.into_iter().filter(|(_, voter)| *voter).map(|(node, _)| node).collect();
        (voters.len() == 3).then_some(voters)
    })
    .await;
    assert!(voters.contains(&1) && voters.contains(&4), "{voters:?}");
    wait_mirrored(&mesh, "hq", &[0, second]).await;
    let instance = mesh.nodes[0].api.start_flow("it/stay", &json!({})).await;

    mesh.nodes[0].kill();
    let remaining = &mesh.nodes[second];
    remaining.api.start_flow("it/go", &json!({})).await;
    wait_instance_completed(remaining, &instance).await;

    // The first gateway is removed permanently; the second is now the only one of the site.
    mesh.leader().await;
    json_output(&mesh.nodes[1].cli(&["mesh", "remove", "1", "--json"]));
    until("the second gateway is the only voter and the first is no member", async || {
        let members = group_members(&mesh.nodes[second], "site:hq").await?;
        let votes_alone = members.iter().filter(|(_, voter)| *voter).map(|(node, _)| *node).eq([4]);
        (votes_alone && !members.iter().any(|(node, _)| *node == 1)).then_some(())
    })
    .await;
    drop(mesh.nodes.remove(0));
    wait_replicas_equal(&mesh, "site:hq").await;
}

#[tokio::test]
async fn a_new_site_gets_a_group_with_replicas_at_other_sites() {
    let mut mesh = Mesh::start(PROGRAM, &SITES[..2]).await;
    for flow in [STAY_FLOW, GO_FLOW] {
        apply(&mesh.nodes[0], flow).await;
    }
    let lab = mesh.add_gateway(0, "lab", &[]).await;
    mesh.nodes[lab].start();
    mesh.nodes[lab].wait_ready().await;
    wait_leader(&mesh.nodes[lab], "site:lab", 3).await;
    wait_mirrored(&mesh, "lab", &[lab]).await;
    let instance = mesh.nodes[lab].api.start_flow("it/stay", &json!({})).await;
    mesh.nodes[lab].api.start_flow("it/go", &json!({})).await;
    wait_instance_completed(&mesh.nodes[lab], &instance).await;
    // The gateways of the existing sites host replicas of the new group and list them.
    until("the group has two replicas at other sites", async || {
        (group_members(&mesh.nodes[lab], "site:lab").await?.len() == 3).then_some(())
    })
    .await;
    for index in [0, 1] {
        until("the replica is listed", async || {
            let groups = mesh_status(&mesh.nodes[index]).await["groups"].clone();
            groups.as_array()?.iter().any(|group| group["group"] == "site:lab").then_some(())
        })
        .await;
        wait_instance_completed(&mesh.nodes[index], &instance).await;
    }
    wait_replicas_equal(&mesh, "site:lab").await;

    // A replica is lost permanently and is created again at another gateway.
    let store = mesh.add_gateway(0, "store", &[]).await;
    mesh.nodes[store].start();
    mesh.nodes[store].wait_ready().await;
    mesh.nodes[1].kill();
    mesh.leader().await;
    json_output(&mesh.nodes[0].cli(&["mesh", "remove", "2", "--json"]));
    until("the new gateway hosts the replica", async || {
        let members = group_members(&mesh.nodes[lab], "site:lab").await?;
        let mut nodes: Vec<u64> = members.into_iter().map(|(node, _)| node).collect();
        nodes.sort_unstable();
        (nodes == [1, 3, 4]).then_some(())
    })
    .await;
    drop(mesh.nodes.remove(1));
    wait_replicas_equal(&mesh, "site:lab").await;
    wait_instance_completed(&mesh.nodes[store - 1], &instance).await;
}

/// Node id and voting right of the members of a group, as reported by a gateway that hosts it.
pub async fn group_members(node: &Node, group: &str) -> Option<Vec<(u64, bool)>> {
    let response = node.api.try_get(&format!("/mesh?group={group}")).await.filter(|response| response.status == 200)?;
    let member = |row: &Value| Some((row["node"].as_u64()?, row["voter"] == true));
    response.data()["members"].as_array()?.iter().map(member).collect()
}

pub async fn wait_leader(node: &Node, group: &str, id: u64) {
    until(&format!("gateway {id} leads {group}"), async || {
        let response = node.api.try_get(&format!("/mesh?group={group}")).await?;
        (response.data()["leader"] == id).then_some(())
    })
    .await;
}

pub async fn wait_instance_completed(node: &Node, instance: &str) {
    until(&format!("{instance} completes"), async || {
        let response = node.api.try_get(&format!("/instances/{instance}")).await?;
        (response.data()["status"] == "completed").then_some(())
    })
    .await;
}
