//! What the page of a device shows of its past, and tests of its commands.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::words::translations;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::post;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_api::devices::activity::{ListDeviceEvents, ShowDeviceCurves};
use spalla_api::devices::commands::{CommandTest, ListDeviceCommands, TestDeviceCommand};
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{NewInstance, StartInstance};
use spalla_api::flows::instances::{InstanceItem, ShowInstance};
use spalla_shared::id::InstanceId;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

pub fn routes() -> Router<Ui> {
    Router::new().route("/devices/{site}/{name}/test", post(test)).route("/devices/{site}/{name}/open", post(open))
}

/// `{curves, events, commands, tested, is_door}`. What the person cannot read is null.
pub async fn read(client: &Client, site: &str, name: &str) -> Value {
    let id = format!("{site}/{name}");
    // A refused request would be recorded in the audit trail.
    let sees_events = client.me().await.is_ok_and(|me| me.permissions.contains(&Verb::Devices) || me.permissions.contains(&Verb::Open));
    let curves = client.call_optional(ShowDeviceCurves { site: site.into(), name: name.into() }).await.ok().map(|read| read.data);
    let commands = client.call_optional(ListDeviceCommands { site: site.into(), name: name.into() }).await.ok().map(|read| read.data);
    let mut events = None;
    if sees_events {
        events = client.call_optional(ListDeviceEvents { site: site.into(), name: name.into() }).await.ok().map(|read| read.data);
    }
    let query = DeviceQuery { site: Some(site.into()), ids: Some(id.clone()), ..DeviceQuery::default() };
    let is_door = client.call_optional(ListDevices { query }).await.is_ok_and(|found| found.data.iter().any(|device| device.is_door));
    let parameter = |wanted: &str| {
        let mut all = form_urlencoded::parse(client.address.split_once('?')?.1.as_bytes());
        all.find(|(name, _)| name == wanted).map(|(_, value)| value.into_owned())
    };
    let tested = match (parameter("tested").and_then(|index| index.parse::<u64>().ok()), parameter("opening")) {
        (Some(index), _) => events.iter().flatten().find(|event| event.index == Some(index)).map(|event| json!(event)),
        (None, Some(run)) => {
            let run = client.call_optional(ShowInstance { id: InstanceId::new(&run) }).await.ok().map(|read| read.data.instance);
            run.filter(|run| run.business_key.as_ref() == Some(&id)).map(|run| opening(&run))
        }
        (None, None) => None,
    };
    json!({ "curves": curves, "events": events, "commands": commands, "tested": tested, "is_door": is_door })
}

/// The commands that can be tested at those of `devices` that are connected.
pub async fn tests_by_profile(client: &Client, devices: &[DeviceRow]) -> BTreeMap<String, Vec<String>> {
    let examples: BTreeMap<String, &DeviceRow> = devices.iter().filter(|row| row.online).map(|row| (row.profile.clone(), row)).collect();
    let mut tests = BTreeMap::new();
    for (profile, row) in examples {
        let commands = client.call(ListDeviceCommands { site: row.site.to_string(), name: row.id.name().into() }).await;
        let commands = commands.map(|read| read.data).unwrap_or_default();
        tests.insert(profile, commands.into_iter().filter(|command| command.sent_by == "test").map(|command| command.name).collect());
    }
    tests
}

/// A run of the flow `open-door`, in the words of a tested command.
fn opening(run: &InstanceItem) -> Value {
    let output = run.output.clone().unwrap_or_default();
    let problem = run.problem.as_ref().and_then(|problem| problem["title"].as_str());
    let problem = problem.or(run.incident.as_ref().map(|incident| &*incident.problem.title));
    let result = match (run.status.as_str(), problem) {
        (_, Some("unknown-outcome")) | ("cancelled", _) => "unknown",
        (_, Some("refused")) => "refused",
        (_, Some(_)) | ("faulted", _) => "failed",
        ("completed", _) if output["confirmed"] == false => "unconfirmed",
        ("completed", _) if output["status"].is_null() && !run.has_opened_door() => "unconfirmed",
        // The output needs a permission of its own.
        ("completed", _) => {
            output["status"].as_str().filter(|status| ["accepted", "done", "unconfirmed"].contains(status)).unwrap_or("delivered")
        }
        _ => "waiting",
    };
    json!({ "at": run.started_at, "name": null, "result": result, "problem": problem })
}

async fn test(client: Client, Path((site, name)): Path<(String, String)>, Form(body): Form<CommandTest>) -> Result<Response, PageError> {
    let address = format!("/devices/{}/{}", segment(&site), segment(&name));
    let tested = client.call(TestDeviceCommand { site, name, body }).await?.data;
    Ok(Redirect::to(&format!("{address}?tested={}", tested.index)).into_response())
}

#[derive(Deserialize)]
struct OpenForm {
    command: String,
    reason: String,
    /// Makes a double click open the door once.
    key: String,
}

/// As a guard does: permissions, policies and a lockdown apply.
async fn open(client: Client, Path((site, name)): Path<(String, String)>, Form(form): Form<OpenForm>) -> Result<Response, PageError> {
    if form.reason.trim().is_empty() {
        return Err(ApiRefusal::new(ErrorCode::Invalid, translations::text(&client.language, "device-test-needs-reason", &[])).into());
    }
    let input = json!({ "door": format!("{site}/{name}"), "command": form.command, "reason": form.reason.trim() });
    let body = NewInstance { form: Some("open-door".into()), input, key: Some(form.key), ..NewInstance::default() };
    let started = client.call(StartInstance { query: GroupQuery { group: None, site: Some(site.clone()) }, body }).await?.data;
    let not_started = crate::emergencies::lockdown::not_started_query(&started.not_started);
    let run = started.instance.map(|id| id.to_string()).unwrap_or_default();
    Ok(Redirect::to(&format!("/devices/{}/{}?opening={}{not_started}", segment(&site), segment(&name), segment(&run))).into_response())
}
