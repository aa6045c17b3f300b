//! A building with more doors and alarms than fit on the largest page of a list.

use super::{Browser, between, start_many};
use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_api::devices::alarms::{ListOpenAlarms, OpenAlarmQuery};
use spalla_tests::{Api, Mesh, until};
use std::collections::BTreeSet;

const DOORS: usize = 1_020;
/// Each instance of `it/storm` raises this many alarms at the first door.
const BRANCHES: usize = 15;
const STORMS: usize = 68;

const RESOURCES: &str = "
{ kind: person, id: gus, roles: [ guard ] }
---
{ kind: person, id: olga, roles: [ operator ] }
---
{ kind: device, id: hq/last-contact, profile: door-contact, title: Last contact }
---
document: { dsl: '1.0.3', namespace: it, name: alarm, version: '1.0.0', tags: { form: alarm }, metadata: { spalla/scope: site } }
do:
  - ask:
      call: human.approval
      with: { to: 'role:guard', question: Alarm, choices: [ acknowledge ], data: '${ . }' }
      output: { as: '$workflow.input + { by: .by, note: .comment }' }
---
document: { dsl: '1.0.3', namespace: it, name: false-alarm, version: '1.0.0', tags: { form: alarm }, metadata: { spalla/scope: site } }
do: [ { note: { set: { alarm: held, device: hq/door-0001, note: False alarm } } } ]
";

#[tokio::test]
async fn doors_and_alarms_beyond_the_first_page_are_shown() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    declare_building(api).await;
    // The oldest alarm is that of the contact of the last door, and the newest that of the door before it.
    let alarms = |limit, after| ListOpenAlarms { site: "hq".into(), query: OpenAlarmQuery { device: None, limit: Some(limit), after } };
    let wait_for = async |count: usize| {
        until("the alarms are open", async || (api.try_call(alarms(1, None)).await?.total == count).then_some(())).await;
    };
    api.start_flow("it/alarm", &json!({ "device": "hq/last-contact", "alarm": "forced" })).await;
    wait_for(1).await;
    start_many(api, "it/storm", STORMS).await;
    wait_for(1 + STORMS * BRANCHES).await;
    api.start_flow("it/alarm", &json!({ "device": "hq/door-1018", "alarm": "held" })).await;
    wait_for(2 + STORMS * BRANCHES).await;
    let all = api.client().all(|after| alarms(500, after)).await.expect("all pages").data;
    assert_eq!(all.iter().map(|alarm| &alarm.id).collect::<BTreeSet<_>>().len(), 2 + STORMS * BRANCHES, "each alarm is on one page");
    assert!(all.is_sorted_by(|one, next| one.at >= next.at));

    let gus = Browser::log_in(api, "gus").await;
    alarms_are_at_their_doors(&gus).await;
    an_opening_names_its_door(&gus).await;
    an_acknowledged_alarm_is_among_those_of_all_flows(&gus).await;

    let olga = Browser::log_in(api, "olga").await;
    assert!(olga.page("/floors/hq").await.contains(">Room 1019</option>"), "every door can be placed");
    let devices = olga.page("/devices?site=hq&online=no").await;
    assert!(devices.contains(&format!(">{}</span>", DOORS + 1)) && !devices.contains("Room 0100"), "counted on all pages");
    assert!(olga.page(&super::more(&devices)).await.contains("Room 0100"));
    assert!(olga.page("/buildings").await.contains("1021 without connection"));
}

async fn declare_building(api: &Api) {
    api.declare(RESOURCES).await;
    let door = |number: usize| {
        let contact = if number == DOORS - 1 { ", contact: hq/last-contact" } else { "" };
        format!("{{ kind: device, id: hq/door-{number:04}, profile: room-lock, title: Room {number:04}{contact} }}")
    };
    for doors in (0..DOORS).map(door).collect::<Vec<_>>().chunks(100) {
        api.declare(&doors.join("\n---\n")).await;
    }
    let places: Value = (0..DOORS).map(|number| (format!("hq/door-{number:04}"), json!([number % 100, number / 100]))).collect();
    let floor = json!({ "title": "Ground floor", "picture": "<svg xmlns=\"http://www.w3.org/2000/svg\"/>", "places": places });
    api.declare(&json!({ "kind": "site", "name": "hq", "time_zone": "Europe/Berlin", "floors": [floor] }).to_string()).await;
    let with = json!({ "to": "role:guard", "question": "Storm", "choices": ["acknowledge"], "data": { "device": "hq/door-0000" } });
    let branches: Vec<Value> = (0..BRANCHES).map(|n| json!({ (format!("ask{n}")): { "call": "human.approval", "with": with } })).collect();
    let document = json!({
        "dsl": "1.0.3", "namespace": "it", "name": "storm", "version": "1.0.0", "tags": { "form": "alarm" }, "metadata": { "spalla/scope": "site" },
    });
    api.declare(&json!({ "document": document, "do": [{ "all": { "fork": { "branches": branches } } }] }).to_string()).await;
}

async fn alarms_are_at_their_doors(browser: &Browser) {
    let page = browser.page("/doors").await;
    let (alarms, plan) = (between(&page, "<section id=\"alarms\"", "</section>"), between(&page, "<section id=\"plan\"", "</section>"));
    assert!(between(alarms, "<article", "</article>").contains("Room 1018"), "the newest alarm is first: {alarms}");
    assert!(alarms.matches("<article").count() == 50 && alarms.contains("There are more alarms"), "{alarms}");
    assert_eq!(plan.matches("class=\"mark-").count(), DOORS);
    let marked: Vec<&str> = plan.split("class=\"mark-alarm\" aria-label=\"").skip(1).filter_map(|rest| rest.split(':').next()).collect();
    assert_eq!(marked, ["Room 0000", "Room 1018", "Room 1019"], "also the oldest alarm, which a contact has reported");
    assert!(between(plan, "aria-label=\"Room 1019", "</a>").contains("x=\"19.0%\" y=\"10.0%\""));

    let door = browser.page("/doors/hq/door-1019").await;
    let alarms = between(&door, "<section id=\"door-alarms\"", "</section>");
    assert!(alarms.matches("<article").count() == 1 && alarms.contains("Last contact") && !alarms.contains("more alarms"), "{alarms}");
    assert!(!browser.page("/doors/hq/door-1017").await.contains("card alarm"));
    assert_eq!(browser.get("/doors/hq/door-9999").await.status, 404);
    assert!(browser.page("/alarms").await.contains("Room 1018"));
}

async fn an_opening_names_its_door(gus: &Browser) {
    let form = |reason| [("door", "hq/door-1017"), ("command", "unlock"), ("reason", reason), ("key", reason)];
    let opened = gus.submit("/doors", "/doors/open", &form("Cleaning")).await;
    assert!(between(&opened.text, "<p id=\"opening\"", "</p>").contains("Room 1017"), "{}", opened.location);
    until("the door has a history", async || gus.page("/doors/hq/door-1017").await.contains("Cleaning").then_some(())).await;
    let refused = gus.submit("/doors", "/doors/open", &form(" ")).await;
    assert!(
        refused.location.starts_with("/doors?site=hq&shown=") && refused.text.contains("/help/reference/errors#"),
        "{}",
        refused.location
    );
}

async fn an_acknowledged_alarm_is_among_those_of_all_flows(gus: &Browser) {
    let door = gus.page("/doors/hq/door-1019").await;
    let action = format!("/alarms/{}", between(&door, "class=\"alarm-outcomes\" method=\"post\" action=\"/alarms/", "\""));
    let done = gus.post("/doors/hq/door-1019", &action, &[("site", "hq"), ("note", "It was the wind")]).await;
    assert_eq!(done.location, "/doors?site=hq&done=alarm-acknowledged");
    start_many(&gus.api, "it/false-alarm", 100).await;
    let first =
        until("the history has all alarms", async || Some(gus.page("/alarms").await).filter(|page| page.contains("Show more"))).await;
    assert_eq!(between(&first, "<tbody>", "</tbody>").matches("False alarm").count(), 100);
    let second = gus.page(&super::more(&first)).await;
    let past = between(&second, "<tbody>", "</tbody>");
    assert!(past.contains("It was the wind") && past.matches("<tr>").count() == 1, "an opening is no alarm: {past}");
}
