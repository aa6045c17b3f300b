//! Two guards and one alarm: it interrupts on every page, is counted, taken, forwarded and snoozed, and keeps the picture of its beginning.

use super::{Browser, between};
use crate::PROGRAM;
use crate::isolated_site::declare_device;
use axum::extract::State;
use serde_json::json;
use spalla_api::devices::alarms::{AlarmStep, HandleAlarm, ListOpenAlarms, OpenAlarmQuery};
use spalla_broker::client::Version;
use spalla_tests::{Device, Mesh, until};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const PEOPLE: &str = "
{ kind: person, id: gus, name: Gus Guard, roles: [ guard ] }
---
{ kind: person, id: gwen, name: Gwen Guard, roles: [ guard ] }
---
{ kind: person, id: aron, name: Aron Author, roles: [ author ] }
---
{ kind: person, id: audrey, name: Audrey Auditor, roles: [ auditor ] }
---
{ kind: person, id: rita, name: Rita Reception, roles: [ reception ] }";

#[tokio::test]
async fn an_alarm_interrupts_until_a_guard_takes_it_and_ends_with_an_outcome() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    node.api.wait_for_default_flows().await;
    node.api.declare(PEOPLE).await;
    let (camera, pictures) = start_camera().await;
    node.api.declare(&json!({ "kind": "device", "id": "hq/camera", "profile": "door-contact", "still_url": camera }).to_string()).await;
    let login = declare_device(node, json!({ "id": "hq/gate", "profile": "turnstile" })).await;
    node.api.declare("{ kind: device, id: hq/gate, profile: turnstile, title: Yard gate, watched_by: hq/camera }").await;
    let gate = Device::connect(&login, Version::V5).await;
    gate.subscribe_to_commands().await.expect("the subscription is granted");
    let (gus, gwen) = (Browser::log_in(&node.api, "gus").await, Browser::log_in(&node.api, "gwen").await);
    let bar = async |guard: &Browser| between(&guard.page("/my-work").await, "id=\"alarm-notice\"", "class=\"top-bar\"").to_owned();

    gate.publish_event("forced", &json!({ "id": "first" })).await.expect("acknowledged");
    until("the camera is read although no page is open", async || (pictures.load(Ordering::Relaxed) == 1).then_some(())).await;
    let shown = bar(&gus).await;
    assert!(["data-alarm", "Opened by force", "Yard gate", "I am on it"].iter().all(|text| shown.contains(text)), "{shown}");
    for (person, sees_it) in [("rita", true), ("aron", false), ("audrey", false)] {
        let page = Browser::log_in(&node.api, person).await.page("/account").await;
        assert_eq!(between(&page, "id=\"alarm-notice\"", "class=\"top-bar\"").contains("One alarm"), sees_it, "{person}");
    }
    let id = gus.api.call(ListOpenAlarms { site: "hq".into(), query: OpenAlarmQuery::default() }).await.expect("a list").data.remove(0).id;
    assert_eq!(gus.page("/api/v1/devices/hq/camera/still").await, "picture 1");
    assert_eq!(gus.page(&format!("/api/v1/sites/hq/alarms/{id}/picture")).await, "picture 0");

    let press = async |guard: &Browser, step: &str| {
        guard.submit("/doors", &format!("/alarms/{id}/handle"), &[("site", "hq"), ("step", step)]).await.text
    };
    let snoozed = press(&gus, "snooze").await;
    assert!(snoozed.contains("Snoozed until") && !snoozed.contains("data-alarm"), "{snoozed}");
    gate.publish_event("forced", &json!({ "id": "second" })).await.expect("acknowledged");
    let repeated = until("it is counted", async || Some(bar(&gus).await).filter(|bar| bar.contains("2 times"))).await;
    assert!(repeated.contains("data-alarm") && repeated.contains("One alarm"), "a repetition ends the snooze: {repeated}");

    assert!(press(&gus, "take").await.contains("You are on it"));
    let late = press(&gwen, "take").await;
    assert!(late.contains("somebody else has taken") && late.contains("Gus Guard is on it") && !late.contains("data-alarm"), "{late}");
    assert!(press(&gwen, "take-over").await.contains("You are on it"));
    let own = gwen.page(&format!("/alarms/{id}?site=hq")).await;
    assert!(own.contains("value=\"forward:gus\"") && !own.contains("forward:rita") && !own.contains("forward:gwen"), "{own}");
    press(&gwen, "forward:gus").await;
    assert!(bar(&gus).await.contains("Forwarded to you"));
    let rita = node.api.log_in("rita").await;
    for (who, body, status) in [
        (&gus.api, AlarmStep::Forward { person: "rita".into() }, 400),
        (&gus.api, AlarmStep::Snooze { minutes: 61 }, 400),
        (&rita, AlarmStep::Snooze { minutes: 10 }, 403),
    ] {
        assert_eq!(who.call(HandleAlarm { site: "hq".into(), id: id.clone(), body }).await.expect_err("refused").status, status);
    }

    gus.submit("/doors", &format!("/alarms/{id}"), &[("site", "hq"), ("outcome", "False alarm"), ("note", "A trolley")]).await;
    let past = until("it has ended", async || Some(gus.page("/alarms").await).filter(|page| page.contains("False alarm: A trolley"))).await;
    let row = between(&past, "<tbody>", "</tbody>");
    assert!(row.contains("Yard gate") && row.contains("Gus Guard"), "{row}");
    assert!(press(&gwen, "take").await.contains("no longer open"));
    assert_eq!(gus.get(&format!("/api/v1/sites/hq/alarms/{id}/picture")).await.status, 404);

    gate.publish(&login.event_topic("position").replace("/event/", "/state/"), b"\"jammed\"", false).await.expect("acknowledged");
    until("a jam is an alarm", async || bar(&gus).await.contains("Jammed").then_some(())).await;
    assert!(gus.page("/doors").await.contains("value=\"forward:gwen\""), "one press forwards it");

    let refused =
        gus.submit("/doors/lockdown", "/doors/lockdown", &[("site", "hq"), ("reason", " "), ("form", "lockdown"), ("key", "1")]).await;
    assert!(refused.text.contains("has NOT started") && !refused.text.contains("is-lockdown"), "{}", refused.text);
}

/// Its address, and how many pictures it has sent. Each has its number.
async fn start_camera() -> (String, Arc<AtomicUsize>) {
    async fn still(State(sent): State<Arc<AtomicUsize>>) -> ([(&'static str, &'static str); 1], String) {
        ([("content-type", "image/jpeg")], format!("picture {}", sent.fetch_add(1, Ordering::Relaxed)))
    }
    let sent = Arc::new(AtomicUsize::new(0));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = format!("http://{}/still.jpg", listener.local_addr().expect("an address"));
    tokio::spawn(axum::serve(listener, axum::Router::new().fallback(still).with_state(sent.clone())).into_future());
    (address, sent)
}
