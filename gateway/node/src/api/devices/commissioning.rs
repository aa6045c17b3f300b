//! Commissioning of a device: what an installer checks before people use it, and the result of the test on site.

use super::declared::{find_device, parse_device_id, telemetry_of};
use crate::api::{App, with_freshness};
use crate::auth::Principal;
use crate::declare::deploy::update;
use crate::devices::telemetry::Quality;
use axum::Json;
use axum::extract::{Path, State};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_engine::access::interlock::CONTACT_PROPERTY;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{Device, Egress, Resource};

/// The checks of a device, each with `name`, `ok` and `text`. If `ok` is false, the text says what to do.
#[utoipa::path(get, path = "/api/v1/devices/{site}/{name}/check", params(("site" = String, Path), ("name" = String, Path)),
    responses((status = 200, description = "The checks", body = serde_json::Value)))]
pub async fn check(State(app): State<App>, Path((site, name)): Path<(String, String)>) -> Result<Json<Value>, ApiError> {
    let id = parse_device_id(&format!("{site}/{name}"))?;
    let device = find_device(&app, &id)
        .ok_or_else(|| ApiError::not_found(format!("device `{id}` does not exist; list devices with `spalla device list`")))?;
    let checks: Vec<Value> = [Some(check_connection(&app, &id)), check_egress(&app, &device), check_contact(&app, &device).await]
        .into_iter()
        .flatten()
        .map(|(name, result)| match result {
            Ok(text) => json!({ "name": name, "ok": true, "text": text }),
            Err(text) => json!({ "name": name, "ok": false, "text": text }),
        })
        .collect();
    Ok(with_freshness(&app, json!({ "id": id, "checks": checks })))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TestResult {
    /// How people leave through the door while no gateway works: `mechanical`, `wired` or `none`.
    #[schema(value_type = String)]
    egress: Egress,
}

/// Records how people leave through a door, after it was tested on site. The audit trail names who did it.
#[utoipa::path(post, path = "/api/v1/devices/{site}/{name}/check", params(("site" = String, Path), ("name" = String, Path)),
    request_body = TestResult, responses((status = 200, description = "Recorded", body = serde_json::Value)))]
pub async fn record(
    State(app): State<App>,
    principal: Principal,
    Path((site, name)): Path<(String, String)>,
    Json(result): Json<TestResult>,
) -> Result<Json<Value>, ApiError> {
    let id = parse_device_id(&format!("{site}/{name}"))?;
    let declare = |state: &spalla_engine::State| {
        let known = state
            .devices
            .get(&id)
            .ok_or_else(|| ApiError::not_found(format!("device `{id}` does not exist; list devices with `spalla device list`")))?;
        Ok::<_, ApiError>((vec![Resource::Device(Device { egress: Some(result.egress), ..known.device.clone() })], ()))
    };
    let (deployed, ()) = update(&app.group, &principal.actor, declare).await?;
    Ok(Json(json!({ "data": { "id": id, "egress": result.egress, "index": deployed.index } })))
}

/// What was found, or what to do.
type Finding = (&'static str, Result<String, String>);

fn check_connection(app: &App, id: &DeviceId) -> Finding {
    let attached = app.group.state().read().devices.get(id).and_then(|known| known.attached.clone());
    let missing = || "not connected; check its power, its network, and the user name and password that are set on it".to_owned();
    ("connection", attached.map(|at| format!("connected to gateway {}", at.node)).ok_or_else(missing))
}

/// Safety rule S8. `None`: the device is not a door.
fn check_egress(app: &App, device: &Device) -> Option<Finding> {
    let profile = app.group.state().read().profiles.get(&device.profile).cloned()?;
    let result = match device.egress {
        Some(Egress::Mechanical) => Ok("a handle always opens the door from the inside".to_owned()),
        Some(Egress::Wired) => Ok("an exit button and the fire alarm system cut the power of the lock".into()),
        Some(Egress::None) => Ok("the door is not on an escape route".into()),
        None => Err(device.missing_egress(&profile)?),
    };
    Some(("egress", result))
}

/// `None`: no contact is declared for the door.
async fn check_contact(app: &App, device: &Device) -> Option<Finding> {
    let has_contact = app.group.state().read().profiles.get(&device.profile)?.has_property(CONTACT_PROPERTY);
    let contact = device.contact.clone().or_else(|| has_contact.then(|| device.id.clone()))?;
    let reading = telemetry_of(app, &contact).await.0.and_then(|view| view.properties.get(CONTACT_PROPERTY).cloned());
    let result = match reading {
        Some(reading) if reading.quality == Quality::Live => {
            Ok(format!("{contact} reports that the door is {}", if reading.value.is_truthy() { "open" } else { "closed" }))
        }
        _ => Err(format!("{contact} has not reported recently whether the door is open; open and close the door")),
    };
    Some(("contact", result))
}
