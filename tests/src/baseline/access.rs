//! The part of a baseline's data that concerns staff and their doors, and the files and secrets of the mesh.

use super::building::{Building, call_webhook, post};
use super::recording::Recording;
use crate::api::Api;
use crate::node::Node;
use crate::wait::{until, until_within};
use serde_json::{Value, json};
use spalla_demo::hikvision::{self, Hikvision};
use std::path::Path;
use std::time::Duration;

const RULES: &str = "
{ kind: holiday-calendar, name: feasts, holidays: [ { date: '12-25' } ] }
---
{ kind: schedule, name: office, title: Office hours, hours: [ { days: [ mon, tue, wed, thu, fri ], from: '07:00', until: '20:00' } ] }
---
{ kind: schedule, name: weekend, hours: [ { days: [ sat, sun ], from: '07:00', until: '20:00' } ] }
---
{ kind: access-group, name: staff, title: Staff }
---
{ kind: access-rule, name: staff, groups: [ staff ], areas: [ main-entrance ], schedule: office }
---
{ kind: access-rule, name: weekend, people: [ fay@example.com ], areas: [ main-entrance ], schedule: weekend }
---
kind: connection
name: lobby
connector: lobby-controller
parameters: { url: 'ADDRESS' }
secrets: { login: lobby }
access: { ids: { from: 9000, to: 9999 }, levels: { hq/lobby: '1' } }
---
{ kind: device, id: hq/lobby, profile: hikvision-door, connection: lobby, parameters: { door: '1' } }
---
{ kind: access-rule, name: lobby, everybody: true, doors: [ hq/lobby ] }
";
/// Dana works here, Leo leaves, Sam is blocked, Fay comes only at weekends, and Max has lost his card.
const CARDS: [(&str, &str); 5] = [("dana", "1001"), ("leo", "1002"), ("sam", "1003"), ("fay", "1004"), ("max", "1005")];
const PICTURE: &str = r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 10 10"><rect width="7" height="3"/></svg>"#;
const WEBHOOK_SECRET: &str = "webhook-secret-of-the-baseline";
/// A door counts as lost after a minute.
const LOST_TIMEOUT: Duration = Duration::from_secs(180);

/// Leaves a logo, the picture of a floor, and a webhook whose secret is encrypted in the state.
pub async fn store_files_and_secrets(api: &Api, recording: &mut Recording) {
    post(api, "/organisation", json!({ "title": "Example" })).await;
    send(api, "PUT", "/api/v1/organisation/logo", PICTURE).await;
    let uploaded = send(api, "PUT", "/api/v1/sites/plant/floor-pictures", PICTURE).await;
    let floor = json!({ "title": "Hall", "picture": uploaded["data"]["picture"] });
    api.declare(&format!("{{ kind: site, name: plant, title: Plant, time_zone: Europe/Berlin, floors: [ {floor} ] }}")).await;
    for path in ["/organisation/logo", "/sites/plant/floors/0/picture"] {
        assert_eq!(api.get(path).await.text, PICTURE, "GET {path}");
        recording.files.insert(path.into(), PICTURE.into());
    }

    api.declare("{ kind: webhook, name: desk, authentication: { bearer: { use: desk } }, events: [ { type: acme.desk.rang } ] }").await;
    send(api, "PUT", "/api/v1/secrets/webhook%2Fdesk", &json!({ "content": { "token": WEBHOOK_SECRET } }).to_string()).await;
    assert_eq!(call_webhook(api, WEBHOOK_SECRET).await, 200);
    recording.secrets.insert("webhook".into(), WEBHOOK_SECRET.into());
}

/// Leaves people from SCIM, a leaver, badges, rules, a block, an entry of the watch list, a held door, and records in another system.
pub async fn admit_staff(node: &Node, config: &Path, building: &Building, recording: &mut Recording) {
    let api = &building.api;
    let controller = Hikvision::start(0, 0).await.expect("a port");
    let login_file = node.config.with_file_name("secrets").join("lobby");
    let login = format!("hosts: [ 127.0.0.1 ]\nusername: {}\npassword: {}\n", hikvision::USER, hikvision::PASSWORD);
    std::fs::write(&login_file, login).expect("written");
    // The simulated controller has the real date, which the connector would refuse. This copy takes the time of the gateway.
    let connector = std::fs::read_to_string(config.join("connectors/hikvision.yaml")).expect("a connector");
    let own_time = r#"(($now | todate)[:19] + "+00:00")"#;
    api.declare(&connector.replacen("name: hikvision", "name: lobby-controller", 1).replace(".Time.localTime[0]", own_time)).await;
    api.declare(&RULES.replace("ADDRESS", &controller.url())).await;
    for (id, name) in [("dana", "Dana Directory"), ("leo", "Leo Leaver")] {
        send(api, "POST", "/scim/v2/Users", &json!({ "userName": format!("{id}@example.com"), "displayName": name }).to_string()).await;
    }
    let members = ["dana", "leo", "sam", "max"].map(|id| format!("{id}@example.com"));
    post(api, "/access-groups/staff/members", json!({ "add": members })).await;
    for (id, card) in CARDS {
        let badges = format!("/people/{id}@example.com/badges");
        let badge = post(api, &badges, json!({ "card": card })).await;
        wait_record(api, id, "confirmed").await;
        if id == "max" {
            post(api, &format!("{badges}/{}/state", badge["id"].as_str().expect("an id")), json!({ "state": "lost" })).await;
        }
    }
    post(api, "/people/dana@example.com/pin", json!({ "pin": "493817" })).await;
    let leaver = json!({ "userName": "leo@example.com", "displayName": "Leo Leaver", "active": false });
    send(api, "PUT", "/scim/v2/Users/leo@example.com", &leaver.to_string()).await;
    post(api, "/blocks", json!({ "person": "sam@example.com", "reason": "An open inquiry" })).await;
    post(api, "/watch-list", json!({ "names": ["Boris Barred"], "reason": "A house ban" })).await;
    for id in ["leo", "sam", "max"] {
        wait_record(api, id, "removed").await;
    }
    wait_record(api, "dana", "confirmed").await;
    for (_, card) in CARDS {
        recording.cards.insert(card.into(), building.try_card(card).await);
    }
    assert_eq!(recording.cards.values().filter(|decision| *decision == "granted").count(), 1, "{:?}", recording.cards);
    post(api, "/door-control/hq/parking-barrier/hold", json!({ "minutes": 240, "reason": "A delivery" })).await;

    // Without its login, a gateway that opens this data sends nothing to the port, which another program may have by then.
    std::fs::remove_file(login_file).expect("removed");
    controller.set_down(true);
    until_within(LOST_TIMEOUT, "the door of the other system has raised its alarm", async || {
        let alarms = api.try_get("/sites/hq/alarms?device=hq/lobby").await?;
        alarms.data().get(0).map(drop)
    })
    .await;
}

/// Waits for the state of a person's record in the other system.
async fn wait_record(api: &Api, id: &str, state: &str) {
    until(&format!("the record of {id} is {state}"), async || {
        let records = api.try_get(&format!("/people/{id}@example.com/access-systems")).await?;
        (records.data()[0]["state"] == state).then_some(())
    })
    .await;
}

/// Sends a request that must succeed, and returns the body of its response.
pub(super) async fn send(api: &Api, method: &str, path: &str, body: &str) -> Value {
    let media_type = if body.starts_with('{') { "application/json" } else { "application/octet-stream" };
    let request = api.request(method, path).header("content-type", media_type).body(body.to_owned());
    let response = api.send(request).await.expect("a response");
    assert!([200, 201].contains(&response.status), "{method} {path}: {}", response.text);
    response.body
}
