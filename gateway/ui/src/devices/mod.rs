//! Devices: their states, messages and logins, and new devices that want to be admitted.

pub mod device_activity;
pub mod device_codes;
pub mod device_editor;
pub mod device_move;
pub mod device_parameters;
pub mod device_secret;
pub mod monitors;

use crate::access::editor::{exists, free_name, readable_name_of};
use crate::client::Client;
use crate::doors::DoorState;
use crate::doors::door_modes::DoorModes;
use crate::error::ApiRefusal;
use crate::form_responses::At;
use crate::words::translations;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::devices::commissioning::CheckDevice;
use spalla_api::devices::declared::{AddDevice, ChangeDeviceLogin, NewDevice, ShowDevice};
use spalla_api::devices::installation::{DeviceType, ListDeviceTypes};
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::devices::proposals::{AdmitDevice, AdmitRequest, ListDeviceProposals};
use spalla_api::{ErrorCode, PageQuery};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Direction;
use spalla_shared::topic::is_level;
use std::collections::BTreeMap;

/// Devices on one page.
const PAGE_LEN: usize = 100;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/devices", get(list))
        .route("/devices/new", get(new).post(add))
        .route("/devices/{site}/{name}", get(show))
        .route("/devices/{site}/{name}/move", post(relocate))
        .route("/devices/{site}/{name}/{action}", post(operate))
        .route("/devices/proposals/{site}/{name}", post(admit))
        .merge(device_activity::routes())
        .merge(device_editor::routes())
        .merge(device_codes::routes())
        .merge(device_secret::routes())
}

#[derive(Deserialize)]
struct ListQuery {
    #[serde(default)]
    site: String,
    #[serde(default)]
    search: String,
    /// `yes` or `no`.
    #[serde(default)]
    online: String,
    after: Option<String>,
}

async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let devices = DeviceQuery {
        site: optional(&query.site),
        search: Some(query.search.clone()),
        online: optional(&query.online).map(|online| online == "yes"),
        states: true,
        limit: Some(PAGE_LEN),
        after: query.after,
        ..DeviceQuery::default()
    };
    let devices = client.call(ListDevices { query: devices }).await?;
    let proposals = client.call_optional(ListDeviceProposals { query: PageQuery::default() }).await;
    let proposals = proposals.map(|found| found.data).unwrap_or_default();
    let tests = device_activity::tests_by_profile(&client, &devices.data).await;
    let types = client.call(ListDeviceTypes { query: PageQuery::default() }).await?.data;
    let types: BTreeMap<String, DeviceType> = types.into_iter().map(|kind| (kind.name.clone(), kind)).collect();
    let doors = devices.data.iter().filter(|device| device.is_door);
    let door_states: BTreeMap<String, DoorState> = doors.map(|door| (door.id.to_string(), DoorState::of(door))).collect();
    let values = json!({
        "types": types, "door_states": door_states,
        "devices": devices, "tests": tests, "proposals": proposals, "search": query.search, "online": query.online, "chosen_site": query.site,
    });
    client.page("pages/devices.html", values).await
}

async fn show(client: Client, Path((site, name)): Path<(String, String)>) -> Result<Response, PageError> {
    device_page(&client, &site, &name, Value::Null).await
}

/// `login`: a new password, which is shown only once.
async fn device_page(client: &Client, site: &str, name: &str, login: Value) -> Result<Response, PageError> {
    let device = client.call(ShowDevice { site: site.into(), name: name.into() }).await?.data;
    // A page with a password that is shown only once must not fail for these.
    let checks =
        client.call_optional(CheckDevice { site: site.into(), name: name.into() }).await.map(|read| read.data.covers).unwrap_or_default();
    let covers: Vec<_> = checks.into_iter().filter(|check| check.cover.is_some()).collect();
    let modes = if covers.is_empty() {
        DoorModes::default()
    } else {
        DoorModes::read(client, site, &[device.id.as_str()]).await.unwrap_or_default()
    };
    let activity = device_activity::read(client, site, name).await;
    let mut values =
        json!({ "site": site, "name": name, "device": device, "login": login, "covers": covers, "modes": modes, "activity": activity });
    if login["password"].is_string() {
        values["listeners"] = json!(super::door_assistant::listeners(client, site).await);
    }
    let mut page = client.page("pages/device.html", values).await?;
    page.extensions_mut().insert(At(format!("/devices/{}/{}", segment(site), segment(name))));
    Ok(page)
}

async fn new(client: Client, Query(proposed): Query<DeviceForm>) -> Result<Response, PageError> {
    new_page(&client, &proposed, None).await
}

#[derive(Default, Deserialize, serde::Serialize)]
#[serde(default)]
struct DeviceForm {
    site: String,
    name: String,
    title: String,
    profile: String,
    zone: String,
    opens: String,
    /// Not empty: a reader for the way out.
    is_exit: String,
    /// The fields of parameters.
    #[serde(flatten, skip_serializing)]
    others: BTreeMap<String, String>,
}

async fn chosen_type(client: &Client, form: &DeviceForm) -> Result<Option<DeviceType>, PageError> {
    let types = client.call(ListDeviceTypes { query: PageQuery::default() }).await?.data;
    Ok(types.into_iter().find(|kind| kind.name == form.profile))
}

/// What the chosen type needs to know.
async fn parameters(client: &Client, kind: Option<&DeviceType>, form: &DeviceForm) -> Vec<device_parameters::Parameter> {
    let Some(kind) = kind else { return Vec::new() };
    let building = device_parameters::Building::read(client, form.site.trim()).await;
    let typed = |field: &str| form.others.get(field).and_then(|text| optional(text)).unwrap_or_default();
    device_parameters::fields("profile", kind, &building, typed)
}

/// The titles of the profiles, by name.
async fn profile_titles(client: &Client) -> Result<BTreeMap<String, String>, PageError> {
    let types = client.call(ListDeviceTypes { query: PageQuery::default() }).await?.data;
    // Doors of other systems need the form for doors.
    Ok(types.into_iter().filter(|one| one.connections.is_none()).map(|one| (one.name, one.title)).collect())
}

async fn new_page(client: &Client, form: &DeviceForm, problem: Option<Value>) -> Result<Response, PageError> {
    let mut profiles: Vec<(String, String)> = profile_titles(client).await?.into_iter().collect();
    profiles.sort_by_cached_key(|(_, title)| title.to_lowercase());
    let buildings = crate::access::person_doors::all_doors(client, &[]).await?;
    let kind = chosen_type(client, form).await?;
    let is_panel = kind.as_ref().is_some_and(|kind| kind.reports_fire() || kind.protocol.as_deref() == Some("sia"));
    let parameters = parameters(client, kind.as_ref(), form).await;
    let values = json!({
        "form": form, "parameters": parameters, "is_panel": is_panel, "profiles": profiles, "buildings": buildings,
        "problem": problem,
    });
    client.page("pages/device_new.html", values).await
}

async fn add(client: Client, Form(form): Form<DeviceForm>) -> Result<Response, PageError> {
    let site = form.site.trim();
    let fields = parameters(&client, chosen_type(&client, &form).await?.as_ref(), &form).await;
    if !device_parameters::are_complete(&fields) {
        return new_page(&client, &form, None).await;
    }
    let name = match choose_name(&client, &form).await {
        Ok(name) => name,
        Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
        Err(refusal) => return new_page(&client, &form, Some(refusal.problem())).await,
    };
    let body = NewDevice {
        id: format!("{site}/{name}"),
        profile: optional(&form.profile),
        title: optional(&form.title),
        zone: optional(&form.zone),
        opens: optional(&form.opens),
        direction: optional(&form.is_exit).map(|_| Direction::Out),
        parameters: Some(device_parameters::values(&fields, "profile")),
        bridge: device_parameters::bridge(&fields, "profile"),
        ..NewDevice::default()
    };
    match client.call(AddDevice { body }).await {
        Ok(added) => device_page(&client, site, &name, json!(added.data)).await,
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => new_page(&client, &form, Some(refusal.problem())).await,
    }
}

/// The name that a link or a program has given, or else a free one from the title. Adding a device that exists would replace its password.
async fn choose_name(client: &Client, form: &DeviceForm) -> Result<String, ApiRefusal> {
    let site = form.site.trim();
    let refuse = |key: &str| ApiRefusal::new(ErrorCode::Invalid, translations::text(&client.language, key, &[]));
    let Some(name) = optional(&form.name) else {
        let title = optional(&form.title).ok_or_else(|| refuse("setup-why-name"))?;
        let id = free_name(client, "device", &format!("{site}/{}", readable_name_of(&title))).await?;
        return Ok(DeviceId::new(&id).name().to_owned());
    };
    if !is_level(&name) || name.contains(char::is_whitespace) {
        return Err(refuse("door-why-name"));
    }
    if exists(client, "device", &format!("{site}/{name}")).await? {
        return Err(refuse("device-why-taken"));
    }
    Ok(name)
}

async fn operate(client: Client, Path((site, name, action)): Path<(String, String, String)>) -> Result<Response, PageError> {
    let login = client.call(ChangeDeviceLogin { site: site.clone(), name: name.clone(), action }).await?.data;
    device_page(&client, &site, &name, json!(login)).await
}

#[derive(Deserialize)]
struct Destination {
    to: String,
}

async fn relocate(
    client: Client,
    Path((site, name)): Path<(String, String)>,
    Form(form): Form<Destination>,
) -> Result<Response, PageError> {
    let (added, is_pending) = device_move::relocate(&client, &site, &name, &form.to).await?;
    let mut login = json!(added);
    login["moved"] = json!({ "site": site, "is_pending": is_pending });
    device_page(&client, &form.to, &name, login).await
}

#[derive(Deserialize)]
struct Admission {
    #[serde(default)]
    title: String,
    #[serde(default)]
    zone: String,
    #[serde(default)]
    fail_mode: String,
    #[serde(default)]
    pulse_ms: String,
}

async fn admit(client: Client, Path((site, name)): Path<(String, String)>, Form(form): Form<Admission>) -> Result<Response, PageError> {
    let (title, zone, fail_mode) = (optional(&form.title), optional(&form.zone), optional(&form.fail_mode));
    let body = AdmitRequest { title, zone, fail_mode, pulse_ms: form.pulse_ms.trim().parse().ok(), ..AdmitRequest::default() };
    let admitted = client.call(AdmitDevice { site: site.clone(), name: name.clone(), body }).await?.data;
    if admitted.password.is_some() {
        return device_page(&client, &site, &name, json!(admitted)).await;
    }
    Ok(Redirect::to("/devices?done=device-admitted").into_response())
}

/// `None` for an empty field.
fn optional(text: &str) -> Option<String> {
    Some(text.trim().to_owned()).filter(|text| !text.is_empty())
}
