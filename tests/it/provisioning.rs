//! People in a simulated Hikvision controller, with real gateways that lose responses and are killed.

use crate::PROGRAM;
use crate::isolated_site::wait_mirrored;
use serde_json::json;
use spalla_api::access::blocks::ListRevocations;
use spalla_api::access::systems::SystemRecordState::{Confirmed, Removed, Removing};
use spalla_api::mesh::status::ShowGatewayStatus;
use spalla_broker::clock::wall_now;
use spalla_demo::hikvision::Fault;
use spalla_shared::time::Timestamp;
use spalla_tests::{Mesh, lobby, until};

/// The index of the gateway that writes to the controller, once all gateways vote in the group of the building.
async fn site_leader(mesh: &Mesh) -> usize {
    until("all gateways follow a leader of the building", async || {
        let mut leader = None;
        for (index, node) in mesh.nodes.iter().enumerate() {
            let status = node.api.try_call(ShowGatewayStatus {}).await?.data;
            let group = status.groups.iter().find(|group| group.group.site().is_some() && group.voter && !group.stale)?;
            if group.leader? == status.node {
                leader = Some(index);
            }
        }
        leader
    })
    .await
}

#[tokio::test]
async fn a_lost_response_and_a_killed_leader_leave_one_record_or_none() {
    let steps = ["UserInfo/Search", "CardInfo/Search", "UserInfo/SetUp", "CardInfo/Record"].map(|step| (step, true));
    let mut mesh = Mesh::init_linked(PROGRAM, &["hq", "hq#2", "hq#3"]).await;
    mesh.start_all();
    mesh.wait_ready().await;
    let controller = lobby::connect(&mesh).await;
    let api = mesh.nodes[site_leader(&mesh).await].api.clone();
    api.declare(&lobby::person(9, true)).await;
    lobby::wait_for(&api, 9, Confirmed).await;
    for (number, (step, is_active)) in (1..).zip(steps).chain([(9, ("UserInfo/Delete", false))]) {
        let leader = site_leader(&mesh).await;
        let survivor = mesh.nodes[(leader + 1) % 3].api.clone();
        controller.fail_next(step, Fault::LoseResponse);
        survivor.declare(&lobby::person(number, is_active)).await;
        until("the response is lost", async || controller.state().faults.is_empty().then_some(())).await;
        mesh.nodes[leader].kill();
        lobby::wait_for(&survivor, number, if is_active { Confirmed } else { Removed }).await;
        mesh.nodes[leader].start();
        mesh.wait_ready().await;
        assert_eq!(controller.present(1, &number.to_string()), is_active, "{step}");
    }
    // The system has the card of the leaver in a record of its own.
    controller.add_person("17", "Olga", "9");
    assert!(controller.present(1, "9"));
    let alarm = until("the guards are called", async || {
        let alarms = api.get("/sites/hq/alarms").await;
        alarms.data().as_array()?.iter().find(|alarm| alarm["alarm"] == "ended-access").cloned()
    })
    .await;
    assert_eq!(alarm["repeats"], 0, "the other entries raise no alarm");
    assert_eq!(alarm["person"]["id"], "p9");
    let state = controller.state();
    assert_eq!((state.people.len(), state.cards.len()), (5, 5));
}

#[tokio::test]
async fn access_ends_on_time_without_a_gateway_at_a_controller_in_another_time_zone() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let (controller, api) = (lobby::connect(&mesh).await, mesh.nodes[0].api.clone());
    let end = Timestamp(wall_now().millis() / 1_000 * 1_000).plus(3_600_000);
    api.declare(&format!("{{ kind: person, id: p1 }}\n---\n{{ kind: badge, holder: p1, card: '1', valid_until: '{end}' }}")).await;
    lobby::wait_for(&api, 1, Confirmed).await;
    api.declare("{ kind: badge, holder: p1, card: '2', state: lost }").await;
    let record = controller.state().cards["1"].clone();
    controller.state().cards.insert("2".into(), record);
    api.post("/access-systems/lobby/comparison", &json!({})).await;
    until("a lost card that was added by hand is removed", async || (!controller.state().cards.contains_key("2")).then_some(())).await;
    lobby::wait_for(&api, 1, Confirmed).await;
    let has_problem = async || api.get("/connections/lobby").await.data()["problem"].is_object();
    let has_reason = async |reason: &str| api.get("/people/p1/access-systems").await.data()[0]["reason"] == reason;
    until("the connection works", async || (!has_problem().await).then_some(())).await;
    controller.add_person("17", "Olga", "3");
    api.declare("{ kind: badge, holder: p1, card: '3' }").await;
    until("a second card is refused", async || (has_reason("card-refused").await && has_problem().await).then_some(())).await;
    assert!(controller.present(1, "1"));
    api.declare("{ kind: badge, holder: p1, card: '3', state: lost }").await;
    lobby::wait_for(&api, 1, Confirmed).await;
    assert!(has_reason("never-stored").await, "the lost card still opens");
    controller.set_down(true);
    api.declare("{ kind: person, id: p1, active: false }").await;
    lobby::wait_for(&api, 1, Removing).await;
    until("the roll call warns of the door", async || api.get("/muster/hq").await.data().get("doors_offline_since").cloned()).await;
    until("the revocation names the system that has not confirmed it", async || {
        let rows = api.try_call(ListRevocations { person: "p1".into() }).await?.data;
        rows.first()?.confirmation.unconfirmed.first()?.title.ends_with("(Hikvision)").then_some(())
    })
    .await;
    mesh.kill_all();
    assert_eq!(
        [Timestamp(end.0 - 1_000), end].map(|at| controller.admits(1, "1", at.to_rfc3339().parse().expect("a time"))),
        [true, false]
    );
}

#[tokio::test]
async fn a_dismissal_is_not_confirmed_while_the_system_has_records_that_the_building_has_lost() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let (controller, api) = (lobby::connect(&mesh).await, mesh.nodes[0].api.clone());
    let compare = async |surplus: u64| {
        api.post("/access-systems/lobby/comparison", &json!({})).await;
        let is_found = async || api.get("/access-systems/lobby").await.data()["comparison"]["surplus"] == surplus;
        until("the comparison has ended", async || is_found().await.then_some(())).await;
    };
    let wait_unconfirmed = async |titles: &[&str]| {
        until(&format!("the dismissal waits for {titles:?}"), async || {
            let rows = api.try_call(ListRevocations { person: "p1".into() }).await?.data;
            let unconfirmed = &rows.first()?.confirmation.unconfirmed;
            let is_named = unconfirmed.iter().zip(titles).all(|(building, title)| building.title.ends_with(title));
            (unconfirmed.len() == titles.len() && is_named).then_some(())
        })
        .await;
    };
    api.declare(&lobby::person(1, true)).await;
    lobby::wait_for(&api, 1, Confirmed).await;
    // As after a restore: Spalla wrote this record, for a card that the backup does not have.
    controller.add_person("90000500", "p1", "77");
    compare(1).await;
    api.declare(&lobby::person(1, false)).await;
    lobby::wait_for(&api, 1, Removed).await;
    wait_unconfirmed(&["(Hikvision)"]).await;
    controller.state().people.remove("90000500");
    controller.state().cards.remove("77");
    compare(0).await;
    wait_unconfirmed(&[]).await;
}

#[tokio::test]
async fn no_delayed_request_of_a_put_restores_access() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let (controller, api) = (lobby::connect(&mesh).await, mesh.nodes[0].api.clone());
    let steps = ["UserInfo/SetUp", "CardInfo/Record"];
    for number in [1, 2] {
        // In two attempts. Under one id, the first would create the record again, and the second would add its card.
        for step in steps {
            controller.fail_next(step, Fault::Withhold);
        }
        api.declare(&lobby::person(number, true)).await;
        until("the third attempt has succeeded", async || controller.present(1, &number.to_string()).then_some(())).await;
    }
    api.declare(&format!("{}---\n{{ kind: person, id: p2, cards: [ '3' ] }}", lobby::person(1, false))).await;
    let opened = || ["1", "2", "3"].map(|card| controller.present(1, card));
    until("both cards are withdrawn", async || (opened() == [false, false, true]).then_some(())).await;
    api.wait_for_default_flows().await;
    wait_mirrored(&mesh, "hq", &[0]).await;
    // The door has no `egress`, so the lockdown does not cover it.
    mesh.nodes[0].cli_async(&["door-mode", "lockdown", "hq", "--reason", "A drill"]).await;
    until("an entry in the lockdown is marked", async || {
        assert!(controller.present(1, "3"));
        api.get("/access/passages?door=hq/lobby").await.text.contains("during-lockdown").then_some(())
    })
    .await;
    until("the guards learn who has entered", async || {
        let alarms = api.get("/sites/hq/alarms").await;
        alarms.data().as_array()?.iter().any(|alarm| alarm["alarm"] == "during-lockdown" && alarm["person"]["id"] == "p2").then_some(())
    })
    .await;
    mesh.kill_all();
    assert_eq!(controller.state().carry_out_withheld(), 2 * steps.len());
    assert_eq!(opened(), [false, false, true]);
}

#[tokio::test]
async fn late_events_keep_their_time_in_alarms_and_visits() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let (controller, api) = (lobby::connect(&mesh).await, mesh.nodes[0].api.clone());
    let flow = std::fs::read_to_string(spalla_tests::mesh::config_folder().join("flows/visitor.yaml")).expect("a flow");
    let resources = [
        flow.as_str(),
        "{ kind: area, name: main-entrance, doors: [ hq/lobby ] }",
        "{ kind: settings, flow: spalla/visitor, values: { id_check: none, approval: never } }",
        "{ kind: person, id: zoe, name: Zoe, roles: [ host ] }",
        "{ kind: person, id: p9, cards: [ '9' ], active: false }",
    ];
    api.declare(&resources.join("\n---\n")).await;
    api.wait_for_default_flows().await;
    wait_mirrored(&mesh, "hq", &[0]).await;
    let created = api.post("/visits", &json!({ "site": "hq", "visitor": { "name": "Vera Lind" }, "host": "zoe" })).await;
    let visit = format!("/visits/{}", created.body["data"]["id"].as_str().unwrap_or_else(|| panic!("{}", created.text)));
    api.post(&format!("{visit}/check-in"), &json!({})).await;
    let code = until("the controller has the pass", async || controller.state().cards.keys().next().cloned()).await;

    mesh.kill_all();
    let at = Timestamp(wall_now().millis() / 1_000 * 1_000 - 180_000);
    controller.add_person("17", "Olga", "9");
    for card in ["9", code.as_str()] {
        controller.state().present(1, card, at.to_rfc3339().parse().expect("a time"));
    }
    mesh.start_all();
    mesh.wait_ready().await;
    let alarm = until("the guards are called", async || {
        let alarms = api.try_get("/sites/hq/alarms").await?;
        alarms.body["data"].as_array()?.iter().find(|alarm| alarm["alarm"] == "ended-access").cloned()
    })
    .await;
    let step = until("the visit has the decision of the door", async || {
        let shown = api.try_get(&visit).await?;
        shown.body["steps"].as_array()?.iter().find(|step| step["kind"] == "door-granted" || step["kind"] == "door-denied").cloned()
    })
    .await;
    // The connector takes a slow response for a difference between the clocks.
    for time in [&alarm["happened_at"], &step["at"]] {
        let time = time.as_str().and_then(Timestamp::parse_rfc3339);
        assert!(time.is_some_and(|time| time.0.abs_diff(at.0) < 30_000), "{at}: {alarm} {step}");
    }
}
