//! A lockdown and an evacuation at one gateway: what the pages say that doors have confirmed, and whom the message has reached.

use super::{Browser, between, more};
use crate::PROGRAM;
use crate::isolated_site::{declare_device, wait_device_online};
use serde_json::json;
use spalla_broker::client::Version;
use spalla_shared::time::Timestamp;
use spalla_systems::mail::ServerInFile;
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Api, Device, Mesh, Node, until};

/// More than fit into one log entry of the outcome, and on two pages.
const WITHOUT_ADDRESS: usize = 1_200;

const RESOURCES: &str = "
{ kind: site, name: hq, title: Head office, time_zone: Europe/Berlin }
---
{ kind: person, id: gus, name: Gus Guard, roles: [ guard ], contact: { email: gus@example.com } }
---
{ kind: person, id: anna@example.com, name: Anna Host }
---
{ kind: person, id: ben, name: Ben Porter }
---
{ kind: device, id: hq/back, profile: room-lock, title: Back door, egress: mechanical }
---
{ kind: device, id: hq/yard, profile: room-lock, title: Yard door, egress: mechanical, modes: { locked_down: none } }
";

#[tokio::test]
async fn pages_say_which_doors_are_confirmed_and_who_was_not_reached() {
    let (mail, mut mesh) = (SmtpServer::start(None).await, Mesh::init(PROGRAM, &["hq"]));
    let server = ServerInFile { server: format!("smtp://127.0.0.1:{}", mail.port), from: "door@example.com".into(), login: None };
    mesh.configure(0, |config| config.notify.mail = Some(server));
    mesh.start_all();
    mesh.wait_ready().await;
    let node = &mesh.nodes[0];
    node.api.wait_for_default_flows().await;
    node.api.declare(RESOURCES).await;
    let login = declare_device(node, json!({ "id": "hq/front", "profile": "room-lock", "title": "Front door" })).await;
    node.api.declare("{ kind: area, name: lobby, doors: [ hq/front ] }").await;
    let mut front = Device::connect(&login, Version::V5).await;
    front.subscribe_to_commands().await.expect("the subscription is granted");
    wait_device_online(node, "site:hq", &login).await;
    let gus = Browser::log_in(&node.api, "gus").await;

    wait_for(&gus, "/doors/modes?site=hq&only=uncovered", "Yard door").await;
    let console = gus.page("/doors").await;
    assert!(console.contains("Yard door") && !console.contains("not covered"), "a calm console has no warnings about the set-up");
    let uncovered = gus.page("/doors/modes?site=hq&only=uncovered").await;
    assert!(uncovered.contains("Yard door") && !uncovered.contains("Back door"), "{uncovered}");
    assert!(gus.page("/doors/hq/yard").await.contains("Somebody has to secure the door."));

    for address in ["/doors/hq/back", "/doors/modes?site=hq&only=uncovered"] {
        assert!(gus.page(address).await.contains("no flow releases it"), "{address}");
    }

    a_lockdown_names_the_doors_that_have_not_confirmed_it(&gus, &mut front).await;
    a_lockdown_is_extended_and_ends_without_that_of_an_area(&gus).await;
    an_evacuation_message_reaches_everybody_or_names_them(node, &gus, &mail).await;
}

const SEARCH: &str = "
document: { dsl: '1.0.3', namespace: it, name: search, version: '1.0.0' }
schedule: { on: { one: { with: { type: spalla.device.fire-confirmed } } } }
do:
  - search: { call: human.task, with: { to: 'role:guard', title: Search, data: { missing: [ anna@example.com ], rollCalls: [ hq ] } } }
";

#[tokio::test]
async fn somebody_who_leaves_after_the_alarm_stays_on_the_roll_call_and_a_mark_leads_to_the_all_clear() {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    mesh.start_all();
    mesh.wait_ready().await;
    let node = &mesh.nodes[0];
    for text in [RESOURCES, SEARCH, "{ kind: settings, flow: spalla/evacuation }"] {
        node.api.declare(text).await;
    }
    let gate = connect(node, json!({ "id": "hq/gate", "profile": "turnstile", "title": "Main gate" })).await;
    let panel = connect(node, json!({ "id": "hq/panel", "profile": "fire-panel" })).await;
    let gus = Browser::log_in(&node.api, "gus").await;
    let passage = |direction: &str| json!({ "id": direction, "direction": direction, "holder": "anna@example.com" });
    gate.publish_event("passed", &passage("in")).await.expect("acknowledged");
    wait_for(&gus, "/muster/hq", "Anna Host").await;
    panel.publish_event("fire-confirmed", &json!({ "id": "fire" })).await.expect("acknowledged");
    wait_for(&gus, "/muster/hq", "emergency-bar is-fire").await;
    gate.publish_event("passed", &passage("out")).await.expect("acknowledged");
    wait_for(&gus, "/muster/hq", "Has left · Main gate").await;

    let task = until("the guards are to search", async || {
        let items = node.api.get("/work-items?group=mesh").await;
        Some(items.data().as_array()?.iter().find(|item| item["title"] == "Search")?["id"].as_str()?.to_owned())
    })
    .await;
    let page = gus.page(&format!("/my-work/{task}")).await;
    assert!(page.contains("Anna Host") && page.contains("Last door: Main gate"), "{page}");
    assert!(!gus.page("/my-work").await.contains("All clear for re-entry?"));
    let marks = json!({ "marks": [{ "person": "anna@example.com", "state": "safe" }] });
    assert_eq!(node.api.post_with_retry("/muster/hq/marks", &marks).await.status, 200);
    wait_for(&gus, "/my-work", "All clear for re-entry?").await;

    let marks = json!({ "marks": [{ "name": "Ida Unlisted", "state": "needs-help" }] });
    assert_eq!(node.api.post_with_retry("/muster/hq/marks", &marks).await.status, 200);
    let items = node.api.get("/work-items?group=mesh").await;
    let all_clear = items.data().as_array().unwrap().iter().find(|item| item["kind"] == "approval").expect("the question");
    let page = wait_for(&gus, &format!("/my-work/{}", all_clear["id"].as_str().unwrap()), "1 needs help").await;
    assert!(page.contains("Ida Unlisted"), "{page}");
}

#[tokio::test]
async fn a_fire_during_a_drill_is_announced_and_the_all_clear_waits_for_somebody_who_needed_help_before() {
    let (mail, mut mesh) = (SmtpServer::start(None).await, Mesh::init(PROGRAM, &["hq", "plant"]));
    let server = ServerInFile { server: format!("smtp://127.0.0.1:{}", mail.port), from: "door@example.com".into(), login: None };
    (0..2).for_each(|index| mesh.configure(index, |config| config.notify.mail = Some(server.clone())));
    mesh.start_all();
    mesh.wait_ready().await;
    let node = &mesh.nodes[0];
    for text in [RESOURCES, "{ kind: settings, flow: spalla/evacuation, values: { buildings: [ hq, plant ] } }"] {
        node.api.declare(text).await;
    }
    let gate = connect(node, json!({ "id": "hq/gate", "profile": "turnstile" })).await;
    let panel = connect(node, json!({ "id": "hq/panel", "profile": "fire-panel" })).await;
    let other_panel = connect(&mesh.nodes[1], json!({ "id": "plant/panel", "profile": "fire-panel" })).await;
    let gus = Browser::log_in(&node.api, "gus").await;
    let post = async |path, body| assert_eq!(node.api.post_with_retry(path, &body).await.status, 200);
    let mark = async |mark| post("/muster/hq/marks", json!({ "marks": [mark] })).await;
    gate.publish_event("passed", &json!({ "id": "in", "direction": "in", "holder": "anna@example.com" })).await.expect("acknowledged");
    wait_for(&gus, "/muster/hq", "Anna Host").await;
    mark(json!({ "id": "ida", "name": "Ida Unlisted", "state": "needs-help" })).await;
    post("/muster/hq/label", json!({ "is_drill": true })).await;
    let wait_for_label = async |is_drill: bool| {
        for node in &mesh.nodes {
            let has_it = async || (node.api.try_get("/muster/hq").await?.data()["is_drill"] == is_drill).then_some(());
            until(&format!("the label of the drill is {is_drill}"), has_it).await;
        }
    };
    wait_for_label(true).await;
    panel.publish_event("fire-confirmed", &json!({ "id": "drill" })).await.expect("acknowledged");
    assert!(mail.message_to("anna@example.com").await.contains("Subject: Drill: Fire alarm"));
    until("the evacuation waits for both", async || {
        let instances = node.api.get("/instances?group=mesh").await;
        let evacuation =
            instances.data().as_array()?.iter().find(|row| row["flow"].as_str().is_some_and(|flow| flow.contains("evacuation")))?;
        let details = node.api.get(&format!("/instances/{}", evacuation["id"].as_str()?)).await;
        (details.data()["context"]["missing"] == json!(["added:ida", "anna@example.com"])).then_some(())
    })
    .await;

    wait_for(&gus, "/muster/plant", "It announced a drill.").await;
    other_panel.publish_event("fire-confirmed", &json!({ "id": "fire" })).await.expect("acknowledged");
    until("a second message corrects the first", async || {
        mail.message_to("anna@example.com").await.contains("Subject: Not a drill: Fire alarm").then_some(())
    })
    .await;
    wait_for_label(false).await;
    gate.publish_event("passed", &json!({ "id": "late", "direction": "in", "holder": "ben" })).await.expect("acknowledged");
    wait_for(&gus, "/muster/hq", "Ben Porter").await;
    for person in ["anna@example.com", "added:ida"] {
        mark(json!({ "person": person, "state": "safe" })).await;
    }
    let all_clear = until("the guards are asked for the all-clear", async || {
        let items = node.api.get("/work-items?group=mesh").await;
        Some(items.data().as_array()?.iter().find(|item| item["kind"] == "approval")?["id"].as_str()?.to_owned())
    })
    .await;
    wait_for(&gus, &format!("/my-work/{all_clear}"), "Not seen:</strong> Ben Porter<").await;
}

pub(super) async fn connect(node: &Node, device: serde_json::Value) -> Device {
    let login = declare_device(node, device).await;
    Device::connect(&login, Version::V5).await
}

/// The page, as soon as it has the text.
pub(super) async fn wait_for(browser: &Browser, address: &str, text: &str) -> String {
    until(&format!("{address} shows `{text}`"), async || Some(browser.page(address).await).filter(|page| page.contains(text))).await
}

async fn press(browser: &Browser, button: &str, fields: &[(&str, &str)]) {
    let key = format!("{fields:?}");
    let form = [&[("site", "hq"), ("reason", "A drill"), ("form", button), ("key", &key)], fields].concat();
    let answer = browser.submit("/doors", "/doors/lockdown", &form).await;
    assert!(answer.location.contains("done="), "{}", answer.text);
}

async fn a_lockdown_names_the_doors_that_have_not_confirmed_it(gus: &Browser, front: &mut Device) {
    press(gus, "lockdown", &[("area", "lobby")]).await;
    let command = front.next_command().await;
    let page = wait_for(gus, "/buildings", "0 of 1 door confirmed.").await;
    assert!(page.contains("Lockdown of a part") && page.contains("Lockdown</strong> · Head office (Lobby)"), "{page}");
    front.acknowledge(&command).await;
    press(gus, "lockdown", &[("hours", "1")]).await;
    let page = until("the front door has confirmed", async || {
        if let Ok(command) = tokio::time::timeout(std::time::Duration::from_millis(50), front.next_command()).await {
            front.acknowledge(&command).await;
        }
        Some(gus.page("/doors").await).filter(|page| page.contains("1 of 3 doors confirmed."))
    })
    .await;
    let banner = between(&page, "Not confirmed:", "</p>");
    assert!(banner.contains("Back door</strong> (no connection)") && banner.contains("Yard door</strong> (only by hand)"), "{banner}");
    assert!(!banner.contains("Front door"), "{banner}");
    assert!(gus.page("/visits").await.contains("2 doors not confirmed"));
    let buildings = gus.page("/buildings").await;
    assert!(buildings.contains("Lockdown not confirmed") && !buildings.contains("Locked down"), "{buildings}");
    assert!(gus.page("/doors/hq/back").await.contains("Lockdown not confirmed: no connection"));
    assert!(!between(&gus.page("/doors/modes?site=hq").await, "<section id=\"doors\"", "</section>").contains("Front door"));

    assert!(gus.page("/doors/hq/front").await.contains("Open for responders"));
    let form = [("door", "hq/front"), ("command", "unlock"), ("reason", "Police"), ("responders", "yes"), ("key", "police")];
    let opening = gus.post("/doors", "/doors/open", &form).await.location;
    let command = front.next_command().await;
    assert!(String::from_utf8_lossy(&command.payload).contains("\"unlock\""), "{command:?}");
    front.acknowledge(&command).await;
    wait_for(gus, &opening, "Front door has opened.").await;
    wait_for(gus, "/doors", "Opened by hand").await;
    let passages = gus.page("/audit/passages").await;
    assert!(passages.contains("Guard: Opened by hand") && passages.contains("Police"), "{passages}");
    assert_eq!(passages.matches("Opened by hand").count(), 1);
}

/// Area and end of each lockdown in force.
async fn lockdowns(api: &Api) -> Vec<(Option<String>, Option<Timestamp>)> {
    let modes = api.call(spalla_api::people::sessions::WhoAmI {}).await.expect("an answer").data.door_modes;
    modes.into_iter().flat_map(|site| site.lockdowns).map(|lockdown| (lockdown.area, lockdown.until.map(|until| until.0))).collect()
}

async fn a_lockdown_is_extended_and_ends_without_that_of_an_area(gus: &Browser) {
    let wait_for = async |expected: &[(Option<String>, Option<Timestamp>)]| {
        until(&format!("the lockdowns are {expected:?}"), async || (lockdowns(&gus.api).await == expected).then_some(())).await;
    };
    let lobby = || (Some("lobby".to_owned()), None);
    let end = lockdowns(&gus.api).await[1].1.expect("an end");
    assert!(gus.page("/doors/lockdown").await.contains("Extend by an hour"));
    press(gus, "extend", &[]).await;
    wait_for(&[lobby(), (None, Some(end.plus(3_600_000)))]).await;
    press(gus, "end-lockdown", &[]).await;
    wait_for(&[lobby()]).await;
    press(gus, "end-lockdown:lobby", &[]).await;
    wait_for(&[]).await;
}

async fn an_evacuation_message_reaches_everybody_or_names_them(node: &Node, gus: &Browser, mail: &SmtpServer) {
    let people = (0..WITHOUT_ADDRESS).map(|number| format!("{{ kind: person, id: p{number}, name: Worker {number:04} }}"));
    node.api.declare(&people.collect::<Vec<_>>().join("\n---\n")).await;
    node.api.declare("{ kind: settings, flow: spalla/evacuation }\n---\n{ kind: settings, flow: spalla/fire-release }").await;
    let page = gus.page("/doors/modes?site=hq").await;
    assert!(page.contains("has no fire alarm panel") && page.contains("no flow releases it"), "a flow alone releases nothing: {page}");
    let login = declare_device(node, json!({ "id": "hq/panel", "profile": "fire-panel" })).await;
    let panel = Device::connect(&login, Version::V5).await;
    panel.publish_event("fire-confirmed", &json!({ "id": "fire" })).await.expect("acknowledged");

    let message = until("the mail of the fire follows that of the lockdown", async || {
        Some(mail.message_to("anna@example.com").await).filter(|message| message.contains("Subject: Fire alarm: leave the building now"))
    })
    .await;
    assert!(message.contains("Head office"), "{message}");
    mail.message_to("gus@example.com").await;
    let last = format!("Worker {:04}", WITHOUT_ADDRESS - 1);
    let list = until("all who were not reached are recorded", async || {
        Some(gus.page("/muster/hq/not-reached").await).filter(|page| page.contains(&format!(": {}.", WITHOUT_ADDRESS + 1)))
    })
    .await;
    let second = gus.page(&format!("/muster/hq/not-reached{}", more(&list))).await;
    assert!(gus.page(&format!("/muster/hq/not-reached{}", more(&second))).await.contains(&last));
    let page = wait_for(gus, "/muster/hq", "Fire</strong> · Head office").await;
    let note = between(&page, "<p id=\"message\"", "</p>");
    assert!(note.contains("sent to 2 of") && note.contains("everybody"), "{note}");
    assert!(page.contains(&format!("{} not reached", WITHOUT_ADDRESS + 1)) && list.contains("Ben Porter"), "{page}");

    assert!(!gus.page("/doors").await.contains("no flow releases it"));
    until("one fire needs one all-clear", async || {
        let work = gus.page("/my-work").await;
        (work.contains("All clear for re-entry?") && !work.contains("All clear in Head office?")).then_some(())
    })
    .await;
    let task = until("the wardens have a task", async || {
        let items = node.api.get("/work-items?group=mesh").await;
        let task = items.data().as_array()?.iter().find(|item| item["title"] == "Open the doors by hand in Head office")?;
        Some(task["id"].as_str()?.to_owned())
    })
    .await;
    let page = gus.page(&format!("/my-work/{task}")).await;
    assert!(between(&page, "<section id=\"doors\"", "</section>").contains("Back door"), "{page}");
    let form = node.api.get("/flows/spalla/fire-release/settings?site=hq").await;
    assert_eq!(form.data()["settings"][0]["choices"], json!([{ "value": "hq/panel", "title": "" }]));

    let marks = json!({ "marks": [{ "name": "Ida Unlisted", "state": "missing" }] });
    assert_eq!(node.api.post_with_retry("/muster/hq/marks", &marks).await.status, 200);
    press(gus, "lockdown", &[("hours", "8")]).await;
    let page = wait_for(gus, "/doors", "Lockdown at Head office").await;
    assert!(between(&page, "class=\"emergency-bar", "</a>").contains("also: Lockdown"), "a fire hides no lockdown: {page}");
    let page = gus.page("/muster/hq/message").await;
    assert!(page.contains("Leave the building"), "a fire outranks the lockdown: {page}");
}
