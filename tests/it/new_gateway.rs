//! A building loses its gateway in a lockdown. Neither the others nor its replacement may claim what they do not know.

use crate::isolated_site::{access_decisions, get_instance, wait_mirrored, wait_replicas_equal};
use crate::site_groups::group_members;
use crate::{PROGRAM, SITES};
use serde_json::json;
use spalla_broker::client::Version;
use spalla_tests::entrance::{Entrance, card_holder, declare_entrances};
use spalla_tests::mesh::json_output;
use spalla_tests::{Device, Login, Mesh, Node, until};

const OPEN_FLOW: &str = "
document: { dsl: '1.0.3', namespace: it, name: open, version: '1.0.0' }
do:
  - open:
      try: [ { send: { call: device.command, with: { target: plant/entrance, command: open } } } ]
      catch: { as: error, do: [ { keep: { set: { why: '${ $error.detail }' } } } ] }";

/// Five sites, so that the mesh keeps its quorum while the site group has lost its own.
#[tokio::test]
async fn a_gateway_that_has_missed_the_lockdown_of_its_building_keeps_it() {
    let mut mesh = Mesh::start(PROGRAM, &["hq", "plant", "depot", "lab", "store"]).await;
    let logins = declare_entrances(&mesh, &[1]).await.remove(0);
    mesh.nodes[1].api.declare(OPEN_FLOW).await;
    let second = mesh.add_gateway(0, "plant", &["--site", "plant"]).await;
    mesh.nodes[second].start();
    let members = until("the site has three voters", async || {
        let members = group_members(&mesh.nodes[second], "site:plant").await?;
        (members.iter().filter(|(_, voter)| *voter).count() == 3).then_some(members)
    })
    .await;
    wait_mirrored(&mesh, "plant", &[second]).await;
    mesh.nodes[second].stop().await;
    let lock_down = ["door-mode", "lockdown", "plant", "--reason", "threat"];
    until("the lockdown begins", async || mesh.nodes[1].cli_async(&lock_down).await.status.success().then_some(())).await;
    let without_replica = mesh.nodes.iter().find(|node| members.iter().all(|(id, _)| *id != node.id)).unwrap();
    until("the mesh knows of the lockdown", async || {
        (without_replica.api.try_get("/whoami").await?.data()["lockdowns_elsewhere"] == json!(["plant"])).then_some(())
    })
    .await;

    let voters = group_members(&mesh.nodes[1], "site:plant").await.unwrap();
    mesh.nodes[..second].iter_mut().filter(|node| voters.contains(&(node.id, true))).for_each(Node::kill);
    mesh.nodes[second].start();
    assert_no_flow_opens(&mesh.nodes[second], &logins.door).await;

    mesh.nodes[..second].iter_mut().for_each(Node::kill);
    let api = &mesh.nodes[second].api;
    let page = until("the gateway is cut off too", async || {
        let page = api.anonymous("GET", "/buildings").header("cookie", format!("spalla_session={}", api.token)).send().await.ok()?;
        page.text().await.ok().filter(|page| page.contains("is cut off from the other buildings"))
    })
    .await;
    assert!(page.contains("opens no doors") && !page.contains("Doors and the flows of this building work"), "{page}");
}

/// Enough that a new gateway has contact with the leader well before it has them.
const PEOPLE: usize = 2_000;
const FIRST_PERSON: &str = "/people?limit=1";

/// The second gateway has only just been started.
async fn mesh_with_a_new_gateway() -> Mesh {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let people: Vec<String> = (0..PEOPLE).map(|number| format!("{{ kind: person, id: p{number}, name: Person {number} }}")).collect();
    // On a slow machine, one request for all would exceed its timeout.
    for some in people.chunks(250) {
        mesh.nodes[0].api.declare(&some.join("\n---\n")).await;
    }
    let new = mesh.add_gateway(0, "plant", &["--site", "plant"]).await;
    mesh.nodes[new].start();
    mesh
}

#[tokio::test]
async fn a_new_gateway_marks_its_lists_as_stale_until_it_has_their_data() {
    let mesh = mesh_with_a_new_gateway().await;
    let api = &mesh.nodes[1].api;
    until("the list is current", async || api.try_get(FIRST_PERSON).await.filter(|list| list.body["freshness"]["stale"] == false)).await;
    assert_eq!(api.get(FIRST_PERSON).await.body["total"], PEOPLE);
}

#[tokio::test]
async fn a_new_gateway_is_not_ready_until_it_has_the_data() {
    let mesh = mesh_with_a_new_gateway().await;
    mesh.nodes[1].wait_ready().await;
    assert_eq!(mesh.nodes[1].api.get(FIRST_PERSON).await.body["total"], PEOPLE);
}

/// Connects the door to this gateway.
async fn assert_no_flow_opens(node: &Node, login: &Login) -> Device {
    node.wait_ready().await;
    let door = Device::connect(&Login { port: node.devices_port, ..login.clone() }, Version::V5).await;
    door.subscribe_to_commands().await.expect("the subscription is granted");
    // The mesh may still have the connection to the dead gateway.
    until("the door is connected to this gateway", async || {
        (node.api.try_get("/devices/plant/entrance").await?.data()["attached"]["node"] == node.id).then_some(())
    })
    .await;
    let instance = node.api.start_flow("it/open", &json!({})).await;
    let ended =
        until("the flow has ended", async || Some(get_instance(node, &instance).await).filter(|it| it["status"] == "completed")).await;
    assert!(ended.to_string().contains("plant/entrance is locked down"), "{ended}");
    door
}

#[tokio::test]
async fn a_replacement_keeps_the_lockdown_of_its_building() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    let (logins, old) = (declare_entrances(&mesh, &[1]).await.remove(0), &mesh.nodes[1]);
    old.api.declare(&format!("{}\n---{OPEN_FLOW}", card_holder("anna", 1001))).await;
    let mut entrance = Entrance::connect(&old.api, &logins).await;
    let lock_down = ["door-mode", "lockdown", "plant", "--reason", "threat"];
    until("the site has the flow `lockdown`", async || old.cli_async(&lock_down).await.status.success().then_some(())).await;
    let command = entrance.door.next_command().await;
    entrance.door.acknowledge(&command).await;
    entrance.reader.publish_event("presented", &json!({ "card": "1001" })).await.expect("acknowledged");
    until("the site has reported to the mesh", async || access_decisions(old, "mesh", &logins.door.id).await.pop()).await;
    wait_replicas_equal(&mesh, "site:plant").await;
    drop(entrance);

    let new = mesh.add_gateway(0, "plant", &["--site", "plant"]).await;
    mesh.nodes[1].kill();
    mesh.nodes[new].start();
    let new = &mesh.nodes[new];
    let _door = assert_no_flow_opens(new, &logins.door).await;
    let backup = new.cli_async(&["backup", "--out", &mesh.folder.path().join("mesh.backup").display().to_string()]).await;
    assert!(String::from_utf8_lossy(&backup.stderr).contains("still loading"), "{backup:?}");
    let modes = new.api.try_get("/door-modes/plant").await.expect("a response");
    assert!(modes.status == 503 && modes.text.contains("spalla mesh remove"), "{}", modes.text);
    let status = new.api.get("/mesh/status").await;
    let own = status.data()["members"].as_array().and_then(|members| members.last()).expect("a member");
    assert!(own["node_status"].is_object() && own["node_status"]["site_overview"].is_null(), "{own}");

    until("the other buildings warn, although the new gateway answers", async || {
        (mesh.nodes[0].api.try_get("/whoami").await?.data()["outages"]["buildings"] == json!(["plant"])).then_some(())
    })
    .await;

    let hq = &mesh.nodes[0].api;
    until("the page of the buildings names the remedy", async || {
        let page = hq.anonymous("GET", "/buildings").header("cookie", format!("spalla_session={}", hq.token)).send().await.ok()?;
        page.text().await.ok()?.contains("If it is lost for good, remove it").then_some(())
    })
    .await;

    let removed = json_output(&mesh.nodes[0].cli_async(&["mesh", "remove", "2", "--json"]).await).to_string();
    assert!(removed.contains("QR codes") && !removed.contains("no gateway left"), "{removed}");
    let modes = until("the building is loaded", async || {
        new.api.try_get("/door-modes/plant").await.filter(|modes| modes.body["freshness"]["stale"] == false)
    });
    assert!(modes.await.text.contains("threat"));
}

#[tokio::test]
async fn nothing_counts_as_confirmed_in_a_building_that_is_known_to_be_silent() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    let (logins, plant) = (declare_entrances(&mesh, &[1]).await.remove(0), &mesh.nodes[1]);
    let mut entrance = Entrance::connect(&plant.api, &logins).await;
    let lock_down = ["door-mode", "lockdown", "plant", "--reason", "threat"];
    until("the site has the flow `lockdown`", async || plant.cli_async(&lock_down).await.status.success().then_some(())).await;
    let hq = mesh.nodes[0].api.clone();
    let is_confirmed = async || (hq.try_get("/door-modes/plant").await?.data()["modes"]["confirmed"] == 1).then_some(());
    let obey = async {
        loop {
            let command = entrance.door.next_command().await;
            entrance.door.acknowledge(&command).await;
        }
    };
    tokio::select! { () = until("the door has confirmed", is_confirmed) => {}, () = obey => {} }

    mesh.nodes[1].kill();
    let is_reported = async || (hq.try_get("/whoami").await?.data()["outages"]["buildings"] == json!(["plant"])).then_some(());
    until("hq reports the outage", is_reported).await;
    // The first unanswered check already warns. A gateway counts as silent once the leader has missed it for five seconds.
    let is_silent = async || (hq.try_get("/devices").await?.data()[0]["is_gateway_silent"] == true).then_some(());
    until("hq knows that the gateway is silent", is_silent).await;
    assert_eq!(hq.get("/whoami").await.data()["door_modes"][0]["is_stale"], true);
    let unconfirmed = hq.get("/door-modes/plant?only=unconfirmed").await;
    assert!(unconfirmed.is_stale() && unconfirmed.data()["total"] == 1, "{}", unconfirmed.text);
    assert!(hq.get("/muster/plant").await.is_stale());
    for (path, pointer, expected) in [
        ("/devices", "/totals/online", json!(0)),
        ("/devices/plant/entrance", "/data/online", json!(false)),
        ("/search?text=entrance", "/data/devices/0/online", json!(false)),
        ("/overview", "/data/buildings/plant/devices_online", json!(0)),
        ("/status", "/data/devices/online", json!(0)),
    ] {
        let answer = hq.get(path).await;
        assert_eq!(answer.body.pointer(pointer), Some(&expected), "{path}: {}", answer.text);
    }

    let removed =
        json_output(&mesh.nodes[0].cli_async(&["mesh", "remove", "2", "--keep-credentials", "--force", "--json"]).await).to_string();
    assert!(removed.contains("plant has no gateway left") && !removed.contains("QR codes"), "{removed}");
    assert!(removed.contains("changes at plant that no other gateway has received are lost"), "{removed}");
}
