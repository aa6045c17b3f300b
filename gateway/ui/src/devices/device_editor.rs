//! The form of a device: its name, its place, and the devices that it works with.

use crate::client::{Client, ROWS_PER_REQUEST};
use crate::devices::device_parameters::OF_BUS;
use crate::error::ApiRefusal;
use crate::words::translations;
use crate::{PageError, Ui, concurrent_edits, segment, settings};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde_json::{Map, Value, json};
use spalla_api::PageQuery;
use spalla_api::content::Yaml;
use spalla_api::devices::installation::{DeviceType, DeviceTypeParameter, ListDeviceTypes};
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::resources::declarations::ShowResource;
use std::collections::{BTreeMap, BTreeSet};

/// The keys of a device that are one text each.
const TEXTS: [&str; 8] = ["title", "zone", "bridge", "opens", "direction", "contact", "egress", "watched_by"];
/// Beginning of the name of the field for a parameter.
const PARAMETER: &str = "parameter-";
/// Devices in one list of choices. Others can be typed.
const CHOICES_MAX: usize = 200;

/// Fields that the page does not have keep their values.
type Fields = BTreeMap<String, String>;

pub fn routes() -> Router<Ui> {
    Router::new().route("/devices/{site}/{name}/edit", get(show).post(save))
}

async fn show(client: Client, Path((site, name)): Path<(String, String)>) -> Result<Response, PageError> {
    let mut form = fields(&read(&client, &site, &name).await?.0);
    form.insert("opened".into(), concurrent_edits::opened(&form));
    page(&client, &site, &name, &form, Value::Null).await
}

/// The declaration and its version.
async fn read(client: &Client, site: &str, name: &str) -> Result<(Map<String, Value>, String), ApiRefusal> {
    let found = client.call(ShowResource { kind: "device".into(), name: format!("{site}/{name}") }).await?;
    Ok((found.document.data.as_object().cloned().unwrap_or_default(), found.version.unwrap_or_else(|| "*".into())))
}

fn fields(device: &Map<String, Value>) -> Fields {
    let text = |value: Option<&Value>| value.and_then(Value::as_str).unwrap_or_default().to_owned();
    let groups: Vec<String> = device.get("groups").and_then(Value::as_array).into_iter().flatten().map(|group| text(Some(group))).collect();
    let parameters = device.get("parameters").and_then(Value::as_object).into_iter().flatten();
    let parameters = parameters.map(|(name, value)| (format!("{PARAMETER}{name}"), text(Some(value))));
    TEXTS
        .map(|key| (key.to_owned(), text(device.get(key))))
        .into_iter()
        .chain([("groups".into(), groups.join(", "))])
        .chain(parameters)
        .collect()
}

fn change(device: &mut Map<String, Value>, form: &Fields) {
    for (field, text) in form.iter().map(|(field, text)| (field.as_str(), text.trim())) {
        let parameters = device.get_mut("parameters").and_then(Value::as_object_mut);
        if let Some(parameter) = field.strip_prefix(PARAMETER).and_then(|name| parameters?.get_mut(name)) {
            *parameter = json!(text);
        } else if field == "groups" {
            device.insert(field.into(), text.split(',').map(str::trim).filter(|group| !group.is_empty()).collect());
        } else if TEXTS.contains(&field) {
            device.insert(field.into(), json!(Some(text).filter(|text| !text.is_empty())));
        }
    }
    device.retain(|_, value| !value.is_null());
}

async fn type_of(client: &Client, profile: Option<&Value>) -> Result<Option<DeviceType>, PageError> {
    let types = client.call(ListDeviceTypes { query: PageQuery::default() }).await?.data;
    Ok(types.into_iter().find(|kind| profile.and_then(Value::as_str) == Some(kind.name.as_str())))
}

/// All parameters of a device with a driver, a bridge or choices. Empty for other devices.
fn wiring(kind: Option<&DeviceType>) -> &[DeviceTypeParameter] {
    let has_choices = |kind: &DeviceType| kind.parameters.iter().any(|parameter| !parameter.choices.is_empty());
    match kind {
        Some(kind) if kind.protocol.is_some() || kind.bridge.is_some() || has_choices(kind) => &kind.parameters,
        _ => &[],
    }
}

/// Gives a device that was moved behind a bridge the topics of that bridge.
async fn follow_bridge(client: &Client, kind: Option<&DeviceType>, before: &Value, device: &mut Value) -> Result<(), PageError> {
    let joined = device["bridge"].as_str().filter(|_| before["bridge"] != device["bridge"]);
    let (Some(joined), Some(needed)) = (joined, kind.and_then(|kind| kind.bridge.as_ref())) else { return Ok(()) };
    if !needed.devices.iter().any(|known| known.as_str() == joined) {
        return Ok(());
    }
    let bridge = settings::document(client, "device", joined).await?;
    if bridge["profile"] != needed.profile.as_str() {
        return Ok(());
    }
    for parameter in wiring(kind).iter().filter(|parameter| needed.parameters.contains(&parameter.name)) {
        device["parameters"][&parameter.name] = json!(bridge["parameters"][&parameter.name].as_str().or(parameter.default.as_deref()));
    }
    Ok(())
}

/// Sets the parameters that had their default so far. Returns the other devices on its port if they must change with it.
async fn rewire(client: &Client, site: &str, before: &Value, device: &mut Value, form: &Fields) -> Result<Vec<Value>, PageError> {
    let kind = type_of(client, before.get("profile")).await?;
    let wiring = wiring(kind.as_ref());
    for parameter in wiring {
        let typed = form.get(&format!("{PARAMETER}{}", parameter.name)).map(|text| text.trim());
        if let Some(text) = typed.filter(|text| !text.is_empty() && Some(*text) != parameter.default.as_deref()) {
            device["parameters"][&parameter.name] = json!(text);
        }
    }
    follow_bridge(client, kind.as_ref(), before, device).await?;
    let (old, new) = (&before["parameters"], &device["parameters"]);
    let changed: Vec<&str> = OF_BUS.into_iter().filter(|name| old[*name] != new[*name]).collect();
    if wiring.is_empty() || changed.is_empty() || old["port"].is_null() || old["port"] != new["port"] {
        return Ok(Vec::new());
    }
    let bus = |parameters: &Value| (parameters["port"].clone(), parameters["gateway"].as_str().unwrap_or("auto").to_owned());
    let mut types = client.call(ListDeviceTypes { query: PageQuery::default() }).await?.data;
    types.retain(|kind| kind.protocol.is_some());
    let at_site = |after| ListDevices {
        query: DeviceQuery { site: Some(site.into()), limit: Some(ROWS_PER_REQUEST), after, ..DeviceQuery::default() },
    };
    let mut others = Vec::new();
    for row in client.all(at_site).await?.data {
        if before["id"] != row.id.as_str() && types.iter().any(|kind| kind.name == row.profile) {
            let mut other = settings::document(client, "device", row.id.as_str()).await?;
            if bus(&other["parameters"]) == bus(old) {
                changed.iter().for_each(|name| other["parameters"][*name] = new[*name].clone());
                others.push(other);
            }
        }
    }
    Ok(others)
}

async fn page(client: &Client, site: &str, name: &str, typed: &Fields, problem: Value) -> Result<Response, PageError> {
    let device = read(client, site, name).await?.0;
    let kind = type_of(client, device.get("profile")).await?;
    let (mut form, wiring) = (fields(&device), wiring(kind.as_ref()));
    let title = form.get("title").cloned();
    form.extend(typed.clone());
    let id = format!("{site}/{name}");
    let list = |kind: Option<&str>, ids: Option<&str>| {
        let (kind, ids) = (kind.map(str::to_owned), ids.map(str::to_owned));
        devices(client, DeviceQuery { site: Some(site.into()), kind, ids, limit: Some(CHOICES_MAX), ..DeviceQuery::default() })
    };
    let is_door = list(None, Some(&id)).await?.iter().any(|device| device.is_door);
    let is_reader = !list(Some("reader"), Some(&id)).await?.is_empty() || form.get("opens").is_some_and(|door| !door.is_empty());
    let nearby = list(None, None).await?;
    let zones: BTreeSet<&String> = nearby.iter().filter_map(|device| device.zone.as_ref()).collect();
    let doors = if is_reader { list(Some("door"), None).await? } else { Vec::new() };
    let sensors = if is_door { list(Some("sensor"), None).await? } else { Vec::new() };
    let cameras = list(Some("camera"), None).await?;
    // Only a device with topics of its own can be behind a bridge, and these come from parameters.
    let has_topics = kind.as_ref().is_some_and(|kind| kind.protocol.is_none() && kind.connections.is_none() && !kind.parameters.is_empty());
    let mut bridges = if has_topics { list(Some("bridge"), None).await? } else { Vec::new() };
    if bridges.iter().any(|bridge| bridge.id.as_str() == id) {
        bridges.clear();
    }
    let values = json!({
        "bridges": bridges,
        "site": site, "name": name, "heading": title, "form": form, "problem": problem, "is_door": is_door, "is_reader": is_reader,
        "zones": zones, "doors": doors, "sensors": sensors, "cameras": cameras, "choices_max": CHOICES_MAX, "wiring": wiring,
    });
    client.page("pages/device_edit.html", values).await
}

async fn devices(client: &Client, query: DeviceQuery) -> Result<Vec<DeviceRow>, ApiRefusal> {
    Ok(client.call(ListDevices { query }).await?.data)
}

async fn save(client: Client, Path((site, name)): Path<(String, String)>, Form(mut form): Form<Fields>) -> Result<Response, PageError> {
    let (mut device, version) = read(&client, &site, &name).await?;
    if let Some(conflict) = concurrent_edits::merge(&client, &mut form, &fields(&device))? {
        return page(&client, &site, &name, &form, conflict).await;
    }
    let before = Value::Object(device.clone());
    change(&mut device, &form);
    let mut device = Value::Object(device);
    let others = rewire(&client, &site, &before, &mut device, &form).await?;
    let yaml = others.iter().chain([&device]).map(|document| Yaml::of(document).0).collect::<Vec<_>>().join("\n---\n");
    let applied = if others.is_empty() { client.apply_version(yaml, Some(&version)).await } else { client.apply(yaml, false).await };
    match applied {
        Ok(result) => {
            let done = if settings::is_pending(&result) { "settings-pending" } else { "settings-applied" };
            Ok(Redirect::to(&format!("/devices/{}/{}?done={done}", segment(&site), segment(&name))).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => {
            // A finding has the position in a text that the person has never seen.
            let finding = &refusal.details[0];
            let field = finding["pointer"].as_str().and_then(|pointer| pointer.split('/').nth(1));
            let message = finding["message"].as_str().unwrap_or(&refusal.message);
            let message = translations::text(&client.language, "device-not-saved", &[("why", message.to_owned())]);
            page(&client, &site, &name, &form, json!({ "message": message, "code": refusal.code.name(), "field": field })).await
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_form_changes_only_what_it_has() {
        let before = json!({ "id": "hq/a", "title": "A", "zone": "lobby", "egress": "wired", "parameters": { "prefix": "a" } });
        let mut device = before.as_object().unwrap().clone();
        let typed =
            [("title", " B "), ("zone", ""), ("groups", "doors, ,east"), ("parameter-prefix", "b"), ("id", "hq/b"), ("parameter-x", "1")];
        change(&mut device, &typed.into_iter().map(|(field, text)| (field.to_owned(), text.to_owned())).collect());
        let after = json!({ "id": "hq/a", "title": "B", "groups": ["doors", "east"], "egress": "wired", "parameters": { "prefix": "b" } });
        assert_eq!(Value::Object(device), after);
    }
}
