//! The building decides about its doors and blocks people by itself; a witness lets a mesh of two buildings survive the loss of one.
//!
//! | what must never happen | tests |
//! |---|---|
//! | a door waits for another building | [`a_building_opens_its_doors_and_blocks_people_while_its_links_deliver_nothing`] |
//! | a block is lost at the reunion, or shown as confirmed by a building that does not have it | the same, `spalla-engine`: `doors::blocks::tests` |
//! | a pass that was issued a moment ago is denied | [`a_new_pass_opens_a_door_whose_gateway_does_not_know_it_yet`] |
//! | a door in a lockdown opens through the gateway of another building | [`a_lockdown_holds_at_the_gateway_of_another_building`] |

use crate::PROGRAM;
use crate::isolated_site::{access_decisions, declare_device, get_instance, wait_device_online, wait_mirrored};
use crate::membership::{wait_removed, wait_voters};
use crate::pages::Browser;
use serde_json::{Value, json};
use spalla_api::access::blocks::{AddBlock, BlockQuery, ListBlocks, NewBlock};
use spalla_broker::client::Version;
use spalla_node::config::Timing;
use spalla_tests::chaos::faulty_link::{FaultyLink, LinkCondition, connect_through_links};
use spalla_tests::entrance::{Entrance, EntranceLogins, card_holder, declare_entrances, issue_pass};
use spalla_tests::mesh::json_output;
use spalla_tests::{Device, Login, Mesh, Node, until};
use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

const STAFF: &str = "
{ kind: person, id: olga, name: Olga, roles: [ operator ] }
---
{ kind: role, name: hq-guard, allows: [ view, lockdown ], sites: [ hq ] }
---
{ kind: person, id: gus, roles: [ hq-guard ] }
---
document: { dsl: '1.0.3', namespace: it, name: greet, version: '1.0.0' }
schedule: { on: { one: { with: { type: spalla.access.granted } } } }
do: [ { keep: { set: { who: '${ .[0].data.holder }' } } } ]
";

type Links = BTreeMap<(usize, usize), FaultyLink>;

/// With the timing for distant sites, a gateway notices a silent link only after seconds.
async fn distant_mesh() -> (Mesh, Links) {
    let mut mesh = Mesh::init(PROGRAM, &["hq", "plant", "depot"]);
    let links = connect_through_links(&mesh).await;
    (0..3).for_each(|index| mesh.configure(index, |config| config.peers.timing = Timing::Wan));
    mesh.start_all();
    mesh.wait_ready().await;
    (mesh, links)
}

fn set_links(links: &Links, gateway: usize, condition: LinkCondition) {
    links.iter().filter(|((from, to), _)| *from == gateway || *to == gateway).for_each(|(_, link)| link.set(condition));
}

/// Presents something that must not open the door; returns the decision of the site.
async fn refusal(node: &Node, entrance: &Entrance, data: &Value) -> String {
    let (group, door) = (format!("site:{}", node.site), &entrance.door.login.id);
    let denials =
        async || access_decisions(node, &group, door).await.into_iter().filter(|decision| decision != "granted").collect::<Vec<_>>();
    let before = denials().await.len();
    entrance.reader.publish_event("presented", data).await.expect("acknowledged");
    until("access is denied", async || denials().await.get(before).cloned()).await
}

/// For each block, the buildings that have not confirmed it.
pub async fn unconfirmed(node: &Node) -> Vec<Vec<String>> {
    let blocks = node.api.expect(|| ListBlocks { query: BlockQuery::default() }).await.data;
    blocks.into_iter().map(|block| block.confirmation.unconfirmed.into_iter().map(|site| site.id).collect()).collect()
}

#[tokio::test]
async fn a_building_opens_its_doors_and_blocks_people_while_its_links_deliver_nothing() {
    let (mesh, links) = distant_mesh().await;
    let logins = declare_entrances(&mesh, &[0, 1, 2]).await;
    let people = [("anna", 1001), ("ben", 1002), ("cem", 1003), ("dora", 1004)].map(|(id, card)| card_holder(id, card));
    mesh.nodes[0].api.declare(&format!("{}\n---\n{STAFF}", people.join("\n---\n"))).await;
    let leader = mesh.leader().await;
    let far = if leader == 1 { 2 } else { 1 };
    let (center, cut_off) = (&mesh.nodes[leader], &mesh.nodes[far]);
    let pass = json!({ "token": issue_pass(&center.api, "guest").await });
    let [anna, ben, cem, dora] = [1001, 1002, 1003, 1004].map(|card| json!({ "card": card.to_string() }));
    wait_mirrored(&mesh, &cut_off.site, &[far]).await;
    let (mut near, mut there) =
        (Entrance::connect(&center.api, &logins[leader]).await, Entrance::connect(&cut_off.api, &logins[far]).await);

    let login_of_cem = cut_off.api.log_in("cem").await;
    let is_kept_from_changes = async || login_of_cem.post("/work-items/none/complete", &json!({})).await.message().contains("is blocked");
    assert!(!is_kept_from_changes().await);

    // Connected: the mesh learns of the decision in time to start a flow.
    there.enter(&anna).await;
    until("the flow of the mesh has greeted Anna", async || {
        let listed = center.api.try_get("/instances?status=completed&flow=it/greet").await?;
        (listed.data().as_array()?.len() == 1).then_some(())
    })
    .await;

    set_links(&links, far, LinkCondition::HalfOpen);
    there.enter(&pass).await;
    let gave_up = cut_off.api.metric("spalla_events_taken_by_site_total").await;
    assert!(gave_up == 0 && !cut_off.api.get("/status").await.is_stale(), "the door opened before the gateway noticed the silence");
    there.enter(&ben).await;

    // Each side revokes what the other one cannot know.
    let added = json_output(&cut_off.cli_async(&["block", "add", "--person", "Holder cem", "--reason", "threat", "--json"]).await);
    let block = NewBlock { person: Some("guest".into()), reason: "threat".into(), ..NewBlock::default() };
    cut_off.api.expect(|| AddBlock { body: block.clone() }).await;
    assert_eq!(refusal(cut_off, &there, &cem).await, "blocked");
    assert_eq!(refusal(cut_off, &there, &pass).await, "blocked");
    assert!(is_kept_from_changes().await);
    there.enter(&json!({ "card": "1003", "direction": "out" })).await;
    assert!(unconfirmed(cut_off).await.iter().all(|sites| sites.len() == 2 && !sites.contains(&cut_off.site)));
    center.api.declare("{ kind: person, id: dora, name: Dora, cards: [ '1004' ], active: false }").await;
    let browser = Browser::log_in(&center.api, "olga").await;
    let warning = format!("Not confirmed by {}.", cut_off.site);
    until("the page names the one building that has not confirmed", async || {
        browser.page("/people/dora").await.contains(&warning).then_some(())
    })
    .await;
    assert!(!center.cli_async(&["block", "status", "dora"]).await.status.success());
    near.enter(&cem).await;
    let doubt = "Not all buildings can be reached";
    let page = until("the list of blocks warns", async || Some(browser.page("/blocks").await).filter(|page| page.contains(doubt))).await;
    assert!(!page.contains("No one is blocked"), "{page}");

    set_links(&links, far, LinkCondition::Healthy);
    until("all buildings have confirmed both blocks", async || (unconfirmed(center).await == [[""; 0]; 2]).then_some(())).await;
    until("all have confirmed the deactivation", async || {
        center.cli_async(&["block", "status", "dora"]).await.status.success().then_some(())
    })
    .await;
    assert_eq!(refusal(center, &near, &cem).await, "blocked");
    assert_eq!(refusal(cut_off, &there, &dora).await, "person-inactive");
    let all = ["granted", "granted", "granted", "blocked", "blocked", "granted", "person-inactive"];
    until("the mesh has each decision once", async || (access_decisions(center, "mesh", &logins[far].door.id).await == all).then_some(()))
        .await;
    let roll_call = cut_off.api.get(&format!("/muster/{}", cut_off.site)).await.text;
    assert!(roll_call.contains("Holder anna") && roll_call.contains("Holder ben") && !roll_call.contains("Holder cem"), "{roll_call}");

    // Only somebody who may act for the building that has set a block lifts it.
    let id = added["id"].as_str().expect("an id");
    let guard = center.api.log_in("gus").await;
    assert_eq!(guard.request("DELETE", &format!("/api/v1/blocks/{id}")).send().await.expect("a response").status(), 403);
    assert!(browser.page("/blocks").await.contains("Holder cem"));
    until("the warning has ended", async || (!browser.page("/blocks").await.contains(doubt)).then_some(())).await;
    assert!(!browser.page("/blocks?search=xavier").await.contains("No one is blocked"));
    let mistyped = browser.submit("/blocks", "/blocks", &[("card", "4711"), ("block_reason", "lost")]).await;
    assert!(mistyped.text.contains("No one has a card with this number"), "{}", mistyped.text);
    browser.post("/people/cem", &format!("/blocks/{id}/lift"), &[("back", "cem")]).await;
    until("the lift has reached the other building", async || (unconfirmed(cut_off).await.len() == 1).then_some(())).await;
    browser.post("/blocks", "/blocks", &[("card", "1001"), ("block_reason", "lost")]).await;
    assert!(browser.page("/people/anna").await.contains("Card 1001: blocked"));
    for (search, found) in [("01001", 1), ("anna,+holder", 1), ("holder+ben", 0)] {
        assert_eq!(center.api.get(&format!("/blocks?search={search}")).await.body["total"], found, "{search}");
    }
    assert_eq!(refusal(center, &near, &anna).await, "blocked");
}

#[tokio::test]
async fn a_new_pass_opens_a_door_whose_gateway_does_not_know_it_yet() {
    let (mesh, links) = distant_mesh().await;
    let logins = declare_entrances(&mesh, &[0, 1, 2]).await;
    let leader = mesh.leader().await;
    let far = (leader + 1) % 3;
    let (node, door) = (&mesh.nodes[far], &logins[far].door.id);
    node.api.wait_for_default_flows().await;
    wait_mirrored(&mesh, &node.site, &[far]).await;
    let mut entrance = Entrance::connect(&node.api, &logins[far]).await;
    // A gateway waits for a second only, which a busy machine can exceed. Each attempt has a new pass, and presents it once.
    until("a pass opens the door at its first presentation", async || {
        let decisions = async || access_decisions(node, &format!("site:{}", node.site), door).await;
        let before = decisions().await.len();
        set_links(&links, far, LinkCondition::HalfOpen);
        let pass = json!({ "token": issue_pass(&mesh.nodes[leader].api, "guest").await });
        let restore = async {
            tokio::time::sleep(Duration::from_millis(50)).await;
            set_links(&links, far, LinkCondition::Healthy);
        };
        tokio::join!(entrance.reader.publish_event("presented", &pass), restore).0.expect("acknowledged");
        (until("the site has decided", async || decisions().await.get(before).cloned()).await == "granted").then_some(())
    })
    .await;
    let opening = entrance.door.next_command().await;
    entrance.door.acknowledge(&opening).await;

    a_door_that_is_open_when_its_alarm_is_switched_on_raises_it(node).await;
    a_lockdown_holds_at_the_gateway_of_another_building(&mesh.nodes[far], &mesh.nodes[leader], &logins[far], entrance).await;
}

async fn a_door_that_is_open_when_its_alarm_is_switched_on_raises_it(node: &Node) {
    let site = &node.site;
    node.api.declare(&spalla_tests::mesh::profile("door-contact")).await;
    let login = declare_device(node, json!({ "id": format!("{site}/contact"), "profile": "door-contact" })).await;
    let contact = Device::connect(&login, Version::V5).await;
    contact.publish(&login.event_topic("open").replace("/event/", "/state/"), b"true", false).await.expect("acknowledged");
    let keys = format!("contact: {}, alarms: {{ held_after_seconds: 5 }}", login.id);
    node.api.declare(&format!("{{ kind: device, id: {site}/back, profile: turnstile, {keys} }}")).await;
    let trail = format!("/audit?subject={site}%2Fback&group=site:{site}");
    until("the door is reported as held", async || node.api.try_get(&trail).await?.text.contains("door.held").then_some(())).await;
}

async fn a_lockdown_holds_at_the_gateway_of_another_building(own: &Node, other: &Node, logins: &EntranceLogins, mut entrance: Entrance) {
    let connect = async |login: &Login| Device::connect(&Login { port: other.devices_port, ..login.clone() }, Version::V5).await;
    let door = &logins.door.id;
    let flow = format!(
        "document: {{ dsl: '1.0.3', namespace: it, name: open, version: '1.0.0' }}
do:
  - open:
      try: [ {{ send: {{ call: device.command, with: {{ target: {door}, command: open }} }} }} ]
      catch: {{ as: error, do: [ {{ keep: {{ set: {{ why: '${{ $error.detail }}' }} }} }} ] }}"
    );
    other.api.declare(&format!("{}\n---\n{flow}", card_holder("anna", 1001))).await;
    let card = json!({ "card": "1001" });
    entrance.reader = connect(&logins.reader).await;
    wait_device_online(other, "mesh", &logins.door).await;
    entrance.enter(&card).await;

    let arguments = ["door-mode", "lockdown", &own.site, "--reason", "threat"];
    until("the site has the flow `lockdown`", async || own.cli_async(&arguments).await.status.success().then_some(())).await;
    let command = entrance.door.next_command().await;
    entrance.door.acknowledge(&command).await;
    let is_denied = async |count: usize| {
        (access_decisions(other, "mesh", door).await.iter().filter(|decision| *decision == "lockdown").count() == count).then_some(())
    };
    entrance.reader.publish_event("presented", &card).await.expect("acknowledged");
    until("the card is denied", async || is_denied(1).await).await;

    drop(entrance.door);
    let is_online = async |group: &str| {
        let listed = other.api.try_get(&format!("/devices?group={group}")).await?;
        Some(listed.data().as_array()?.iter().find(|row| row["id"] == *door)?["online"] == true)
    };
    for group in ["mesh", &format!("site:{}", own.site)] {
        until("the door has left its gateway", async || is_online(group).await.filter(|is_online| !is_online)).await;
    }
    let moved = connect(&logins.door).await;
    moved.subscribe_to_commands().await.expect("the subscription is granted");
    wait_device_online(other, "mesh", &logins.door).await;
    entrance.reader.publish_event("presented", &card).await.expect("acknowledged");
    until("the card is denied again", async || is_denied(2).await).await;
    let instance = other.api.start_flow("it/open", &json!({})).await;
    let ended =
        until("the flow has ended", async || Some(get_instance(other, &instance).await).filter(|it| it["status"] == "completed")).await;
    assert!(ended.to_string().contains("held shut by a lockdown of its building"), "{ended}");
}

#[test]
fn init_with_two_sites_explains_the_risk_and_offers_a_witness() {
    let folder = tempfile::tempdir().expect("a folder");
    let init = |name: &str, arguments: &[&str]| {
        let output = Command::new(PROGRAM).arg("init").arg(folder.path().join(name)).args(arguments).output().expect("the program runs");
        (output.status.success(), format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr)))
    };
    let (is_done, text) = init("two", &["--site", "leeds", "--site", "pune"]);
    assert!(
        is_done
            && ["only the first gateway votes", "--witness HOST", "spalla mesh invite --site witness"]
                .iter()
                .all(|part| text.contains(part)),
        "{text}"
    );
    let (is_done, text) = init("three", &["--site", "leeds", "--site", "pune", "--witness", "127.0.0.1"]);
    assert!(is_done && !text.contains("warning") && folder.path().join("three/witness/spalla.toml").exists(), "{text}");
    let (is_done, text) = init("same", &["--site", "leeds=leeds.example", "--site", "pune=pune.example", "--witness", "pune.example"]);
    assert!(!is_done && text.contains("would fail together") && !folder.path().join("same").exists(), "{text}");
    assert!(!init("one", &["--site", "leeds", "--witness", "127.0.0.1"]).0);
}

#[tokio::test]
async fn a_witness_takes_no_visits_and_a_gateway_behind_a_proxy_announces_its_address() {
    const URL: &str = "https://pune.example";
    let mut mesh = Mesh::init(PROGRAM, &["leeds", "pune", "witness"]);
    mesh.configure(1, |config| config.api.url = Some(URL.into()));
    mesh.start_all();
    mesh.wait_ready().await;
    let api = &mesh.nodes[0].api;
    api.declare("{ kind: settings, flow: spalla/visitor }").await;
    let offered = api.get("/visits/buildings").await;
    let names: Vec<_> = offered.data().as_array().expect("a list").iter().map(|row| &row["building"]["name"]).collect();
    assert_eq!(names, ["leeds", "pune"]);
    until("Leeds knows the address of Pune", async || api.get("/whoami").await.text.contains(URL).then_some(())).await;
}

#[tokio::test]
async fn with_a_witness_a_dead_gateway_is_replaced_without_recovery_and_keeps_its_blocks() {
    let mut mesh = Mesh::start(PROGRAM, &["leeds", "pune", "witness"]).await;
    let mut logins = declare_entrances(&mesh, &[0, 1]).await.remove(1);
    mesh.nodes[0].api.declare(&format!("{}\n---\n{}", card_holder("anna", 1001), card_holder("ben", 1002))).await;
    json_output(&mesh.nodes[1].cli_async(&["block", "add", "--card", "1002", "--reason", "lost", "--json"]).await);
    until("both buildings have confirmed; the witness has no doors", async || {
        (unconfirmed(&mesh.nodes[0]).await == [[""; 0]]).then_some(())
    })
    .await;

    mesh.nodes[1].kill();
    json_output(&mesh.nodes[0].cli_async(&["mesh", "remove", "2", "--json"]).await);
    wait_removed(&mesh.nodes[0], 2).await;
    until("a building without a gateway confirms nothing", async || (unconfirmed(&mesh.nodes[0]).await == [["pune"]]).then_some(())).await;
    let new = mesh.add_gateway(0, "pune", &[]).await;
    mesh.nodes[new].start();
    mesh.nodes[new].wait_ready().await;
    wait_voters(&mesh.nodes[0], &[1, 3, 4]).await;

    let node = &mesh.nodes[new];
    (logins.reader.port, logins.door.port) = (node.devices_port, node.devices_port);
    let mut entrance = Entrance::connect(&node.api, &logins).await;
    entrance.reader.publish_event("presented", &json!({ "card": "1001" })).await.expect("acknowledged");
    let command = entrance.door.next_command_after_resume().await;
    assert_eq!(crate::isolated_site::command_name(&command), "open");
    entrance.door.acknowledge(&command).await;
    assert_eq!(refusal(node, &entrance, &json!({ "card": "1002" })).await, "blocked");
}
