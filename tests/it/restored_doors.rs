//! Doors after the restore of a mesh that has a past, or more buildings than one backup has.

use crate::blocks::unconfirmed;
use crate::isolated_site::{wait_mirrored, wait_replicas_equal};
use crate::many_sites::wait_for;
use crate::site_groups::group_members;
use crate::{PROGRAM, SITES, stub_system};
use serde_json::{Value, json};
use spalla_broker::client::{ClientConfig, ClientTls, Version};
use spalla_node::config::{DevicesTls, TlsFiles};
use spalla_shared::device::{CommandPayload, Format};
use spalla_tests::entrance::{Entrance, card_holder, declare_entrances};
use spalla_tests::mesh::json_output;
use spalla_tests::{Api, Device, Mesh, Node, until};
use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// Without a restore, its next run is a day away.
const HRMS: &str = "
kind: connector
name: hr
version: 1
parameters: { url: { title: Address } }
base: '{url}'
feeds:
  people: { every: P1D, request: { path: /people }, records: '.[]', map: ., deleted: .gone, full_sync_every: P1D, max_deletions_percent: 50, into: person }
---
{ kind: connection, name: hrms, connector: hr, parameters: { url: 'http://ADDRESS' }, feeds: [ people ] }
";

fn init_with_tls(port: u16) -> Mesh {
    let mesh = Mesh::init(PROGRAM, &["hq"]);
    mesh.configure(0, |config| {
        let [certificate, key] = ["devices.pem", "devices.key"].map(|name| config.file.with_file_name("tls").join(name));
        let files = TlsFiles { certificate, key, client_ca: None, client_required: false, client_crl: None };
        config.devices.tls = Some(DevicesTls { listen: Some(([127, 0, 0, 1], port).into()), websocket: None, files });
    });
    mesh
}

#[tokio::test]
async fn after_a_restore_a_reader_with_tls_opens_its_door_and_no_leaver_returns_unnoticed() {
    let has_left = Arc::new(AtomicBool::new(false));
    let reported = has_left.clone();
    let address = stub_system::start(move |_| Some(json!([{ "id": "tom", "gone": reported.load(Relaxed) }, { "id": "vera" }]))).await;
    let port = spalla_demo::ports::free_block(1).expect("a free port");
    let mut old = init_with_tls(port);
    old.start_all();
    old.wait_ready().await;
    let mut logins = declare_entrances(&old, &[0]).await.remove(0);
    let node = &old.nodes[0];
    let people = [card_holder("anna", 1001), card_holder("ben", 1002), card_holder("cem", 1003), HRMS.replace("ADDRESS", &address)];
    node.api.declare(&people.join("\n---\n")).await;
    wait_for(&node.api, "/resources/person/tom", |tom| tom["id"] == "tom").await;
    let [backup, newer] = ["mesh.backup", "newer.backup"].map(|name| old.ca_folder().with_file_name(name).display().to_string());
    json_output(&node.cli_async(&["backup", "--out", &backup, "--json"]).await);
    node.api.declare("{ kind: person, id: ben, active: false }").await;
    assert_eq!(node.api.post_with_retry("/blocks", &json!({ "person": "cem", "reason": "theft" })).await.status, 200);
    json_output(&node.cli_async(&["backup", "--out", &newer, "--json"]).await);
    old.kill_all();
    has_left.store(true, Relaxed);

    let mut new = init_with_tls(port);
    let restored = json_output(&new.nodes[0].cli_async(&["restore", &backup, "--reason", "fire", "--json"]).await);
    assert_eq!(restored["returning_access"], json!(["Holder ben (ben) has left", "Holder cem (cem) is blocked"]));
    new.start_all();
    new.wait_ready().await;
    let node = &new.nodes[0];
    wait_for(&node.api, "/resources/person/tom", |tom| tom["active"] == false).await;
    (logins.door.port, logins.reader.port) = (node.devices_port, node.devices_port);
    let mut entrance = Entrance::connect(&node.api, &logins).await;
    entrance.reader.client.disconnect().await;
    let tls = ClientTls { ca_pem: std::fs::read(old.ca_folder().join("devices-ca.pem")).expect("the old authority"), identity_pem: None };
    entrance.reader =
        Device::start_connecting_with(&logins.reader, ClientConfig { tls: Some(tls), port, ..logins.reader.config(Version::V5) });
    entrance.reader.wait_connected().await;
    present_until_open(&mut entrance, &json!({ "card": "1001" })).await;
}

#[tokio::test]
async fn cards_open_at_any_site_however_often_the_lost_gateway_had_started() {
    let mut old = Mesh::start(PROGRAM, &SITES[..2]).await;
    let entrances = declare_entrances(&old, &[0, 1]).await;
    old.nodes[0].api.declare(&card_holder("anna", 1001)).await;
    for _ in 0..3 {
        old.nodes[0].kill();
        old.nodes[0].start();
        old.wait_ready().await;
    }
    for (node, logins) in old.nodes.iter().zip(&entrances) {
        Entrance::connect(&node.api, logins).await;
        wait_replicas_equal(&old, &format!("site:{}", node.site)).await;
    }
    let (backup, authority) = (old.folder.path().join("mesh.backup").display().to_string(), old.ca_folder().display().to_string());
    json_output(&old.nodes[0].cli_async(&["backup", "--out", &backup, "--json"]).await);
    old.kill_all();

    for (site, mut logins) in SITES.into_iter().zip(entrances) {
        let mut new = Mesh::init(PROGRAM, &[site]);
        json_output(&new.nodes[0].cli_async(&["restore", &backup, "--ca", &authority, "--reason", "fire", "--json"]).await);
        new.start_all();
        new.wait_ready().await;
        let (api, port) = (&new.nodes[0].api, new.nodes[0].devices_port);
        (logins.door.port, logins.reader.port) = (port, port);
        let mut entrance = Entrance::connect(api, &logins).await;

        let page = until("the page of the buildings warns of the silent door", async || {
            read_page(api, "/buildings").await.filter(|page| page.contains("has not confirmed its return to normal"))
        })
        .await;
        assert!(page.contains("has no gateway yet") && page.contains("Repeat dismissals") && !page.contains("All good"), "{page}");
        for shown in &SITES[..2] {
            let doors = read_page(api, &format!("/doors?site={shown}")).await.expect("a page");
            assert_eq!(doors.contains("No open alarm"), *shown == site, "{shown} at {site}");
        }
        assert_eq!(new.nodes[0].data.metadata().expect("a folder").permissions().mode() & 0o077, 0, "other users can read the data");

        present_until_open(&mut entrance, &json!({ "card": "1001" })).await;
    }
}

#[tokio::test]
async fn a_building_that_one_backup_lacks_keeps_its_lockdown_from_another() {
    let mut old = Mesh::start(PROGRAM, &["hq", "plant", "depot", "lab"]).await;
    old.wait_converged().await;
    let lab = &old.nodes[3];
    declare_entrances(&old, &[3]).await;
    lock_down(lab).await;
    let replicas = wait_for_replicas(lab).await;
    let mut backups = Vec::new();
    for node in &old.nodes {
        let file = old.folder.path().join(format!("{}.backup", node.site)).display().to_string();
        json_output(&node.cli_async(&["backup", "--out", &file, "--json"]).await);
        backups.push(file);
    }
    let without_lab = &old.nodes[(0..4).find(|index| !replicas.contains(index)).expect("a gateway without a replica of the site")];
    without_lab.api.declare(&card_holder("anna", 1001)).await;
    old.wait_converged().await;
    let newest = old.folder.path().join("newest.backup").display().to_string();
    json_output(&without_lab.cli_async(&["backup", "--out", &newest, "--json"]).await);
    old.kill_all();
    let mut restore = vec!["restore", &newest, "--reason", "fire", "--json"];
    let alone = json_output(&Mesh::init(PROGRAM, &["lab"]).nodes[0].cli_async(&restore).await);
    assert!(alone["missing_sites"].to_string().contains("lab"), "{alone}");

    let mut new = Mesh::init(PROGRAM, &["lab"]);
    let refused = new.nodes[0].cli_async(&["restore", &backups[3], "--with", &newest, "--reason", "fire"]).await;
    assert!(String::from_utf8_lossy(&refused.stderr).contains("it is newer") && !new.nodes[0].data.exists(), "{refused:?}");
    restore.extend(backups.iter().flat_map(|file| ["--with", file]));
    assert_eq!(json_output(&new.nodes[0].cli_async(&restore).await)["missing_sites"], json!([]));
    new.start_all();
    new.wait_ready().await;
    let api = &new.nodes[0].api;
    let modes = until("the building decides", async || {
        api.try_get("/door-modes/lab").await.filter(|modes| modes.body["freshness"]["stale"] == false)
    });
    assert!(modes.await.text.contains("threat"));
    until("its audit trail is complete", async || {
        let (digest, trail) = (api.try_get("/state/digest?group=site:lab").await?, api.try_get("/audit/verify?group=site:lab").await?);
        (trail.data()["result"] == "verified" && trail.data()["head"] == digest.data()["audit_head"]).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_building_without_a_replica_keeps_its_lockdown_and_its_visitors_in_a_recovery() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    mesh.nodes[1].api.wait_for_default_flows().await;
    let mut logins = declare_entrances(&mesh, &[1]).await.remove(0);
    let settings = "{ kind: settings, flow: spalla/visitor, site: plant, values: { entrances: [ plant/entrance ] } }";
    mesh.nodes[1].api.declare(&format!("{}\n---\n{settings}", card_holder("anna", 1001))).await;
    let visitor = json!({ "visitor": { "name": "Vera" }, "host": "anna", "check_in": true, "id_checked": true });
    let entered = mesh.nodes[1].api.post_with_retry("/visits", &visitor).await;
    let visit = format!("/visits/{}", entered.data()["id"].as_str().expect("an id"));
    admit(&mesh.nodes[1].api).await;
    lock_down(&mesh.nodes[1]).await;
    wait_for_replicas(&mesh.nodes[1]).await;
    let lab = mesh.add_gateway(0, "lab", &[]).await;
    mesh.nodes[lab].start();
    mesh.nodes[lab].wait_ready().await;
    wait_for(&mesh.nodes[lab].api, "/whoami", |me| me["lockdowns_elsewhere"] == json!(["plant"])).await;
    let before = wait_for(&mesh.nodes[lab].api, &visit, |visit| visit["credential"].is_string()).await;
    wait_for(&mesh.nodes[lab].api, "/audit/verify", |trail| trail["result"] == "verified").await;
    wait_mirrored(&mesh, "lab", &[lab]).await;
    mesh.kill_all();

    for command in [&["recover", "--json"][..], &["recover", "--confirm", "campus", "--reason", "fire", "--json"]] {
        let missing = json_output(&mesh.nodes[lab].cli_async(command).await)["missing_sites"].to_string();
        assert!(missing.contains("plant") && !missing.contains("lab"), "{missing}");
    }
    mesh.nodes[lab].start();
    mesh.nodes[lab].wait_ready().await;
    let api = &mesh.nodes[lab].api;
    // Until its own building has a leader, the page warns of that instead.
    let read = async || read_page(api, "/muster/plant").await.filter(|page| page.contains("has no gateway."));
    let roll_call = until("the roll call says that the building has no gateway", read).await;
    assert!(["Vera", "print the list", "emergency-bar is-lockdown"].iter().all(|text| roll_call.contains(text)), "{roll_call}");
    let invited = api.post_with_retry("/visits", &json!({ "site": "plant", "visitor": { "name": "Ivo" }, "host": "anna" })).await;
    let invitation = format!("/visits/{}", invited.data()["id"].as_str().expect("an id"));
    json_output(&mesh.nodes[lab].cli_async(&["block", "add", "--card", "1001", "--reason", "lost", "--json"]).await);
    until("the block waits for the building", async || (unconfirmed(&mesh.nodes[lab]).await == [["plant"]]).then_some(())).await;

    // It never starts, and no other building waits for it.
    mesh.add_gateway(lab, "depot", &[]).await;
    let plant = mesh.add_gateway(lab, "plant", &[]).await;
    mesh.nodes[plant].start();
    let plant = &mesh.nodes[plant];
    plant.wait_ready().await;
    (logins.door.port, logins.reader.port) = (plant.devices_port, plant.devices_port);
    let mut entrance = Entrance::connect(&plant.api, &logins).await;
    obey_until(&mut entrance.door, "lockdown").await;
    json_output(&plant.cli_async(&["door-mode", "end-lockdown", "plant", "--reason", "over", "--json"]).await);
    obey_until(&mut entrance.door, "resume").await;
    let after = wait_for(&plant.api, &visit, |visit| visit["credential"].is_string() && visit["credential"] != before["credential"]).await;
    wait_for(&plant.api, &invitation, |visit| visit["instance"] != visit["id"]).await;
    let token = plant.api.credential_token(after["credential"].as_str().expect("a pass")).await;
    present_until_open(&mut entrance, &json!({ "token": token })).await;
}

#[tokio::test]
async fn the_lockdown_of_a_closed_building_can_be_ended_without_its_gateway() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    mesh.nodes[0].api.declare("{ kind: site, name: depot, time_zone: Europe/Berlin }").await;
    lock_down(&mesh.nodes[2]).await;
    wait_replicas_equal(&mesh, "site:depot").await;
    mesh.nodes[2].kill();
    let hq = &mesh.nodes[0];
    wait_for(&hq.api, "/whoami", |me| me["door_modes"][0]["site"] == "depot").await;
    for command in
        [&["mesh", "remove", "3"][..], &["delete", "site", "depot"], &["door-mode", "end-lockdown", "depot", "--reason", "closed"]]
    {
        until(&command.join(" "), async || hq.cli_async(command).await.status.success().then_some(())).await;
    }
    wait_for(&hq.api, "/whoami", |me| me["door_modes"].is_null()).await;
}

/// The indexes of the gateways that have the group of this one's site. Those of other sites join it some seconds after the start.
async fn wait_for_replicas(node: &Node) -> Vec<usize> {
    let group = format!("site:{}", node.site);
    let members = until("two other sites have a replica", async || group_members(node, &group).await.filter(|members| members.len() == 3));
    members.await.into_iter().map(|(node, _)| node as usize - 1).collect()
}

/// A new mesh deploys the flow some seconds after its start.
async fn lock_down(node: &Node) {
    let command = ["door-mode", "lockdown", &node.site, "--reason", "threat"];
    until("the site has the flow `lockdown`", async || node.cli_async(&command).await.status.success().then_some(())).await;
}

async fn admit(api: &Api) {
    let question = |items: &Value| items.as_array()?.iter().find(|item| item["to"] == "user:anna")?["id"].as_str().map(str::to_owned);
    let id = question(&wait_for(api, "/work-items", |items| question(items).is_some()).await).expect("a question");
    let created = api.post(&format!("/work-items/{id}/link"), &json!({ "person": "anna" })).await;
    let link = created.data()["path"].as_str().expect("a link").replace("/a/", "/links/");
    assert_eq!(api.post(&link, &json!({ "choice": "approve" })).await.status, 200);
}

async fn read_page(api: &Api, path: &str) -> Option<String> {
    api.anonymous("GET", path).header("cookie", format!("spalla_session={}", api.token)).send().await.ok()?.text().await.ok()
}

async fn obey_until(door: &mut Device, name: &str) {
    loop {
        let command = door.next_command().await;
        door.acknowledge(&command).await;
        if Format::read::<CommandPayload>(&command.payload).expect("a command").1.name == name {
            return;
        }
    }
}

pub async fn present_until_open(Entrance { reader, door }: &mut Entrance, data: &Value) {
    let present = until("the door opens", async || {
        reader.publish_event("presented", data).await.ok();
        tokio::time::sleep(std::time::Duration::from_secs(3)).await;
        None
    });
    tokio::select! { () = obey_until(door, "open") => {}, () = present => {} }
}
