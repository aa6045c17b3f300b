//! The part of a baseline's data that concerns daily work: registers, rotas, monitors, bookings, plans and push messages.

use super::access::send;
use super::building::{Building, PASSWORD, post};
use super::recording::Recording;
use crate::api::Api;
use crate::device::{Device, Login};
use crate::node::Node;
use crate::wait::{until, until_within};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use std::time::Duration;

pub const SENSOR: &str = "hq/temperature-1";
/// The day of the first readings, which the gateway seals on the morning after it.
pub const SEALED_DAY: &str = "/monitors/hq/cold-store/export?from=2026-01-04T18:00:00Z&until=2026-01-04T18:10:00Z";
pub const CURVES: &str = "/monitors/hq/cold-store/curves?from=2026-01-04T18:00:00Z&until=2026-01-05T08:02:00Z";
pub const BOOKED_DAY: &str = "/pools/docks?day=2026-01-05";

const MONITOR: &str = "
kind: monitor
name: hq/cold-store
title: Cold store
when: [ { device: hq/temperature-1, property: temperature, is: above, value: 5 } ]
team: facility
keep: { days: 730 }
";
const RESOURCES: &str = "
kind: rota
name: facility
shifts: [ { days: [ mon, tue, wed, thu, fri ], from: '07:00', until: '19:00', people: [ fay@example.com ] } ]
exceptions: [ { from: '2026-01-12T00:00', until: '2026-01-19T00:00', absent: fay@example.com } ]
---
kind: emergency-plan
name: hq/gas
title: Gas leak
instruction: Leave by the car park.
tell: [ { to: 'role:guard' } ]
---
{ kind: pool, name: docks, site: hq, units: [ { name: D1 } ] }
---
kind: register
name: tools
title: Tools
key: number
fields: [ { name: number, title: Tool }, { name: weight, type: number, unit: kg, title: Weight } ]
---
kind: register
name: repair
title: Repairs
owner: facility
editors: [ reception ]
key: machine
form: [ machine, slot, report ]
fields:
  - { name: machine, title: Machine, required: true }
  - { name: slot, type: period, title: At the dock }
  - { name: report, type: file, title: Report }
  - { name: hours, type: number, unit: h, title: Time spent }
  - { name: cost, type: number, unit: EUR, title: Cost, formula: .hours * 80 }
---
document:
  { dsl: '1.0.3', namespace: acme, name: repair, version: '1.0.0', title: Repair, metadata: { spalla/scope: site, spalla/register: repair } }
do:
  - book: { call: resource.allocate, with: { pool: docks, period: '${ $entry.slot }' } }
  - allow:
      metadata: { spalla/milestone: { title: Waits for approval } }
      call: human.approval
      with: { to: 'user:anna@example.com', question: Repair it?, show: [ machine, report ] }
  - work:
      metadata: { spalla/milestone: { title: In the workshop } }
      call: human.task
      with: { to: 'duty:facility', title: Repair the machine, ask: [ hours ] }
";
/// The keys of the browser in RFC 8291.
const BROWSER_KEY: &str = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
const BROWSER_SECRET: &str = "BTBZMqHH6r4Tts7J_aSIgg";
/// Readings are written, and days are sealed, once a minute.
const READINGS_TIMEOUT: Duration = Duration::from_secs(150);

/// Leaves a monitor with a reading within its limit.
pub async fn keep_first_reading(node: &Node) {
    node.api.declare(MONITOR).await;
    keep_reading(node, 3.25).await;
}

/// Leaves an open excursion, its reading, and the sealed day before it.
pub async fn raise_excursion(node: &Node) {
    keep_reading(node, 7.75).await;
    until_within(READINGS_TIMEOUT, "the first day is sealed", async || {
        node.api.try_get(SEALED_DAY).await?.text.contains("\"verified\"").then_some(())
    })
    .await;
}

async fn keep_reading(node: &Node, value: f64) {
    let sensor = connect_sensor(node).await;
    until_within(READINGS_TIMEOUT, &format!("the reading {value} is kept"), async || {
        report(&sensor, value).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
        node.api.try_get(CURVES).await?.text.contains(&value.to_string()).then_some(())
    })
    .await;
}

pub async fn connect_sensor(node: &Node) -> Device {
    Device::connect(&Login { id: SENSOR.into(), password: PASSWORD.into(), port: node.devices_port }, Version::V5).await
}

pub async fn report(sensor: &Device, value: f64) {
    let topic = format!("spalla/v1/{SENSOR}/state/temperature");
    sensor.publish(&topic, json!({ "value": value }).to_string().as_bytes(), false).await.expect("acknowledged");
}

/// Leaves a rota, a plan, master data, and a repair in each stage, each with a file. The open ones have booked the dock.
pub async fn fill_registers(building: &Building, recording: &mut Recording) {
    let api = &building.api;
    api.declare(RESOURCES).await;
    for (name, number) in [("tool", "T1"), ("closed tool", "T2")] {
        let id = add_entry(api, "tools", json!({ "number": number, "weight": 1.5 })).await;
        recording.entries.insert(name.into(), id);
    }
    post(api, &format!("/entries/{}", recording.entries["closed tool"]), json!({ "action": "close" })).await;

    for (name, hour) in [("repaired", 12), ("approved", 13), ("reported", 14)] {
        let content = format!("The report about the machine that is {name}.");
        let file = send(api, "PUT", "/api/v1/attachments?name=report.txt", &content).await["data"].clone();
        let values = json!({ "machine": format!("Machine {name}"), "slot": slot(hour), "report": file });
        let id = add_entry(api, "repair", values).await;
        if name == "reported" {
            wait_work_item(api, &id, "user:anna@example.com").await;
        } else {
            approve_repair(building, &id).await;
        }
        if name == "repaired" {
            finish_repair(building, &id).await;
        }
        recording.files.insert(format!("/attachments/{}", file["file"].as_str().expect("a hash")), content);
        recording.entries.insert(name.into(), id);
    }
}

/// The hour that begins at this time, UTC, on the day of the data.
pub fn slot(hour: u32) -> Value {
    json!({ "from": format!("2026-01-05T{hour}:00:00Z"), "until": format!("2026-01-05T{}:00:00Z", hour + 1) })
}

pub async fn add_entry(api: &Api, register: &str, values: Value) -> String {
    let body = json!({ "site": "hq", "key": format!("{:x}", fastrand::u64(..)), "values": values });
    // The group of the site gets a new register a moment after the mesh.
    until(&format!("the register {register} takes {body}"), async || {
        let added = api.post_with_retry(&format!("/registers/{register}/entries"), &body).await;
        assert!([200, 201, 404, 409].contains(&added.status), "{}", added.text);
        added.data()["id"].as_str().map(str::to_owned)
    })
    .await
}

/// Returns when the team on duty has its task.
pub async fn approve_repair(building: &Building, entry: &str) {
    let item = wait_work_item(&building.api, entry, "user:anna@example.com").await;
    post(&building.log_in("anna").await, &format!("/work-items/{item}/complete"), json!({ "choice": "approve", "key": item })).await;
    wait_work_item(&building.api, entry, "duty:facility").await;
}

/// Returns when the entry is closed, with the result of its formula.
pub async fn finish_repair(building: &Building, entry: &str) {
    let item = wait_work_item(&building.api, entry, "duty:facility").await;
    post(&building.log_in("fay").await, &format!("/work-items/{item}/complete"), json!({ "answers": { "hours": 2 }, "key": item })).await;
    let closed = until(&format!("the entry {entry} is completed"), async || {
        building.api.try_get(&format!("/entries/{entry}")).await.filter(|shown| shown.data()["outcome"] == "completed")
    })
    .await;
    assert_eq!(closed.data()["values"]["cost"].as_f64(), Some(160.0), "{}", closed.text);
}

async fn wait_work_item(api: &Api, entry: &str, to: &str) -> String {
    until(&format!("the entry {entry} asks {to}"), async || {
        let items = api.try_get(&format!("/work-items?instance={entry}")).await?;
        items.data().as_array()?.iter().find(|item| item["to"] == to)?["id"].as_str().map(str::to_owned)
    })
    .await
}

/// Leaves a phone of the reception at this push service.
pub async fn subscribe_to_push(reception: &Api, service: &str, recording: &mut Recording) {
    let key = post(reception, "/messages/push-key", json!({})).await["key"].as_str().expect("a key").to_owned();
    recording.secrets.insert("push key".into(), key);
    let device = json!({ "endpoint": format!("{service}/rita"), "p256dh": BROWSER_KEY, "auth": BROWSER_SECRET, "name": "Phone" });
    post(reception, "/messages/devices", device).await;
}

/// Sends a test message. Returns the reason why it has not reached the push service, or null.
pub async fn test_push(person: &Api) -> Value {
    let results = post(person, "/messages/test", json!({})).await;
    let push = results.as_array().expect("a list").iter().find(|result| result["channel"] == "push");
    push.unwrap_or_else(|| panic!("no push message was tried: {results}"))["reason"].clone()
}
