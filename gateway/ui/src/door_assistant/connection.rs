//! What to enter in the lock and the readers of a door, whether they work, and how people leave.

use crate::client::{Client, ROWS_PER_REQUEST};
use crate::form_responses::At;
use crate::setup::steps::{self, Guide, Step};
use crate::{ApiRefusal, PageError, Ui, segment, settings};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::access::badges::{PresentedCardQuery, ShowPresentedCard};
use spalla_api::devices::commissioning::{DoorTestResult, RecordDoorTest};
use spalla_api::devices::declared::{ChangeDeviceLogin, DeviceDetails, ShowDevice};
use spalla_api::devices::installation::{DeviceType, ListDeviceTypes, ShowDeviceAuthority};
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::mesh::members::ShowMeshStatus;
use spalla_api::{ErrorCode, PageQuery};
use spalla_shared::resource::Egress;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

/// Readers of one door that the page shows.
const READERS_MAX: usize = 8;

/// By the start of the name of a profile: what sets the MQTT keep-alive to 5 seconds, as the vendor documents it.
const KEEP_ALIVE_SETTINGS: [(&str, &str); 4] = [
    ("esphome-", "mqtt: { keepalive: 5s }"),
    ("shelly-gen1-", "/settings?mqtt_keep_alive=5"),
    ("tasmota-", "MqttKeepAlive 5"),
    ("zigbee2mqtt-", "mqtt: { keepalive: 5 }"),
];

/// Site and name.
type Door = (String, String);

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/doors/{site}/{name}/connect", get(show).post(record))
        .route("/doors/{site}/{name}/connect/checks", get(show_checks))
        .route("/doors/{site}/{name}/connect/password", post(new_password))
        .route("/devices/authority.pem", get(authority))
}

/// What a form has led to.
#[derive(Default)]
pub struct Outcome {
    /// By device. They are shown only once.
    pub passwords: BTreeMap<String, String>,
    pub problem: Option<Value>,
}

pub async fn types(client: &Client) -> Result<Vec<DeviceType>, ApiRefusal> {
    Ok(client.call(ListDeviceTypes { query: PageQuery::default() }).await?.data)
}

fn address((site, name): &Door) -> String {
    format!("/doors/{}/{}/connect", segment(site), segment(name))
}

async fn show(client: Client, Path(door): Path<Door>, Query(guide): Query<Guide>) -> Result<Response, PageError> {
    page(&client, &guide, &door, Outcome::default()).await
}

/// The door, its readers, and then the bridges that connect them.
async fn devices(client: &Client, (site, name): &Door) -> Result<Vec<DeviceRow>, ApiRefusal> {
    let id = format!("{site}/{name}");
    let query = DeviceQuery { site: Some(site.clone()), kind: Some("door".into()), search: Some(id.clone()), ..DeviceQuery::default() };
    let door = client.call(ListDevices { query }).await?.data.into_iter().find(|door| door.id.as_str() == id);
    let door = door.ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, "there is no such door; it may have been deleted"))?;
    let readers = |after| ListDevices {
        query: DeviceQuery {
            site: Some(site.clone()),
            kind: Some("reader".into()),
            limit: Some(ROWS_PER_REQUEST),
            after,
            ..DeviceQuery::default()
        },
    };
    let is_its_reader = |reader: &DeviceRow| reader.id.as_str() != id && reader.opens.as_ref().is_some_and(|opens| opens.as_str() == id);
    let readers = client.all(readers).await?.data.into_iter().filter(is_its_reader).take(READERS_MAX);
    let mut devices: Vec<DeviceRow> = std::iter::once(door).chain(readers).collect();
    let bridges: Vec<&str> = devices.iter().filter_map(|device| Some(device.bridge.as_ref()?.as_str())).collect();
    if !bridges.is_empty() {
        let query = DeviceQuery { site: Some(site.clone()), ids: Some(bridges.join(",")), ..DeviceQuery::default() };
        devices.extend(client.call(ListDevices { query }).await?.data);
    }
    Ok(devices)
}

pub async fn page(client: &Client, guide: &Guide, door: &Door, outcome: Outcome) -> Result<Response, PageError> {
    let (rows, types) = (devices(client, door).await?, types(client).await?);
    let mut devices = Vec::new();
    for row in &rows {
        let device = client.call(ShowDevice { site: row.site.to_string(), name: row.id.name().into() }).await?.data;
        let kind = types.iter().find(|kind| kind.name == device.profile);
        let parameters = kind.map(|kind| parameters(kind, &device)).unwrap_or_default();
        let keep_alive = KEEP_ALIVE_SETTINGS.iter().find(|(family, _)| device.profile.starts_with(family)).map(|(_, setting)| setting);
        devices.push(json!({
            "password": outcome.passwords.get(device.id.as_str()), "kind": kind, "parameters": parameters, "keep_alive": keep_alive,
            "device": device,
        }));
    }
    // A page with a password that is shown only once must not fail for these.
    let declared = settings::document(client, "device", &format!("{}/{}", door.0, door.1)).await.unwrap_or_default();
    let has_authority = client.call_optional(ShowDeviceAuthority {}).await.is_ok_and(|authority| authority.data.pem.is_some());
    let values = json!({
        "site": door.0, "here": address(door), "query": guide.query(), "devices": devices, "egress": declared["egress"],
        "listeners": listeners(client, &door.0).await, "has_authority": has_authority, "checks": checks(client, &rows).await?,
        "problem": outcome.problem, "guide": guide.values(client, Step::Door).await,
    });
    let mut page = client.page("pages/door_connect.html", values).await?;
    page.extensions_mut().insert(At(format!("{}{}", address(door), guide.query())));
    Ok(page)
}

/// Title and value of what the device must be set to. `none` switches an option off.
fn parameters(kind: &DeviceType, device: &DeviceDetails) -> Vec<(String, String)> {
    let id = &device.id;
    let expand = |text: &String| text.replace("{site}", id.site().as_str()).replace("{name}", id.name()).replace("{device}", id.as_str());
    let values = kind.parameters.iter().filter_map(|parameter| {
        let value = device.parameters.get(&parameter.name).cloned().or_else(|| parameter.default.as_ref().map(expand))?;
        Some((if parameter.title.is_empty() { &parameter.name } else { &parameter.title }.clone(), value))
    });
    values.filter(|(_, value)| value != "none").collect()
}

/// Where the devices of a building connect. Empty while none of its gateways answers.
pub async fn listeners(client: &Client, site: &str) -> Vec<Value> {
    let members = client.call_optional(ShowMeshStatus {}).await.map(|status| status.data.members).unwrap_or_default();
    let mut all = Vec::new();
    for member in members.iter().filter(|member| member.site.as_str() == site) {
        let own = member.address.rsplit_once(':').map_or(&*member.address, |(host, _)| host);
        let Some(status) = &member.node_status else { continue };
        let of_site = status.site_address.as_ref().map(|address| address.ip.as_str());
        for listener in &status.device_listeners {
            let host = listener.host.as_deref().or(of_site).unwrap_or(own);
            let is_local = host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback());
            let moves = of_site == Some(host);
            let row = json!({ "host": host, "port": listener.port, "is_tls": listener.is_tls, "is_local": is_local, "moves": moves });
            if !all.contains(&row) {
                all.push(row);
            }
        }
    }
    // First what other machines can reach.
    all.sort_by_key(|listener| (listener["is_local"] == true, listener["moves"] == false));
    all
}

/// The connection of each device, and the last card at each reader.
async fn checks(client: &Client, devices: &[DeviceRow]) -> Result<Vec<Value>, ApiRefusal> {
    let me = client.me().await?;
    let sees_cards = me.permissions.contains(&Verb::People) || me.limited_permissions.contains(&Verb::People);
    let mut checks = Vec::new();
    for device in devices {
        let request =
            ShowPresentedCard { site: device.site.to_string(), name: device.id.name().into(), query: PresentedCardQuery::default() };
        // A lock without a reader of its own has no such answer.
        let reader = if sees_cards { client.call_optional(request).await.ok() } else { None };
        let (reads_cards, card) = (reader.is_some(), reader.and_then(|reader| reader.data.card));
        let details = client.call_optional(ShowDevice { site: device.site.to_string(), name: device.id.name().into() }).await.ok();
        checks.push(json!({
            "title": device.title, "name": device.id.name(), "online": device.online, "reads_cards": reads_cards, "card": card,
            "problem": details.and_then(|details| details.data.telemetry?.problem),
        }));
    }
    Ok(checks)
}

/// The part of the page that its script reads again and again.
async fn show_checks(client: Client, Path(door): Path<Door>) -> Result<Response, PageError> {
    let checks = checks(&client, &devices(&client, &door).await?).await?;
    client.page("parts/door_checks.html", json!({ "site": door.0, "checks": checks })).await
}

#[derive(Deserialize)]
struct Chosen {
    /// Its name in the building of the door.
    device: String,
}

async fn new_password(
    client: Client,
    Path(door): Path<Door>,
    Query(guide): Query<Guide>,
    Form(Chosen { device }): Form<Chosen>,
) -> Result<Response, PageError> {
    let login = client.call(ChangeDeviceLogin { site: door.0.clone(), name: device, action: "rotate".into() }).await?.data;
    let passwords = login.password.map(|password| (login.id.to_string(), password)).into_iter().collect();
    page(&client, &guide, &door, Outcome { passwords, problem: None }).await
}

#[derive(Deserialize)]
struct WayOut {
    egress: Egress,
    /// `another`: the next door follows.
    #[serde(default)]
    then: String,
}

async fn record(
    client: Client,
    Path(door): Path<Door>,
    Query(guide): Query<Guide>,
    Form(form): Form<WayOut>,
) -> Result<Response, PageError> {
    let (site, name) = door;
    let device_page = format!("/devices/{}/{}", segment(&site), segment(&name));
    client.call(RecordDoorTest { site, name, body: DoorTestResult { egress: form.egress } }).await?;
    match &*form.then {
        "another" => Ok(steps::with_notice(&format!("/doors/new{}", guide.query()), "door-way-out")),
        _ if guide.is_on() => steps::onward(&client, Step::Door, "door-way-out").await,
        _ => Ok(steps::with_notice(&device_page, "door-way-out")),
    }
}

async fn authority(client: Client) -> Result<Response, PageError> {
    let pem = client.call(ShowDeviceAuthority {}).await?.data.pem;
    let pem = pem.ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, "this gateway has no certificate authority for devices"))?;
    let headers =
        [(header::CONTENT_TYPE, "application/x-pem-file"), (header::CONTENT_DISPOSITION, "attachment; filename=\"devices-ca.pem\"")];
    Ok((headers, pem).into_response())
}
