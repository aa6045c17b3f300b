//! Commissioning of a device: what an installer checks before people use it, and the result of the test on site.

use super::declared::{covers, find_device, parse_device_id, telemetry_of};
use super::list::offline_readers;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::deploy::update;
use crate::devices::telemetry::Quality;
use spalla_api::devices::commissioning::{CheckDevice, DeviceCheck, DeviceChecks, RecordDoorTest, RecordedDoorTest};
use spalla_api::{ApiError, Data, Read};
use spalla_engine::core::log_offset::SKEW_MAX_MS;
use spalla_engine::doors::control::opening_command;
use spalla_engine::doors::interlock::CONTACT_PROPERTY;
use spalla_shared::device::convention::{Codec, CompiledConvention, OutgoingCommand};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{CoverFinding, Device, Egress, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

pub fn routes() -> Routes {
    Routes::default().serve(check).serve(record)
}

async fn check(app: App, CheckDevice { site, name }: CheckDevice) -> Result<Read<DeviceChecks>, ApiError> {
    let id = parse_device_id(&format!("{site}/{name}"))?;
    let device = find_device(&app, &id)
        .ok_or_else(|| ApiError::not_found(format!("device `{id}` does not exist; list devices with `spalla device list`")))?;
    let required = [Some(check_connection(&app, &id).await), check_egress(&app, &device), check_contact(&app, &device).await];
    let clock = check_clock(&app, &device).await;
    let required = required.into_iter().flatten().map(|(name, result)| DeviceCheck {
        name: name.into(),
        ok: result.is_ok(),
        is_warning: false,
        text: result.unwrap_or_else(|text| text),
        cover: None,
    });
    let covers = check_readers(&app, &id).into_iter().chain(check_opening(&app, &device)).chain(check_covers(&app, &device)).collect();
    Ok(app.read(DeviceChecks { id, checks: required.chain(clock).collect(), covers }))
}

async fn record(
    app: App,
    principal: Principal,
    RecordDoorTest { site, name, body: result }: RecordDoorTest,
) -> Result<Data<RecordedDoorTest>, ApiError> {
    let id = parse_device_id(&format!("{site}/{name}"))?;
    let declare = |state: &spalla_engine::State| {
        let known = state
            .device_state(&id)
            .ok_or_else(|| ApiError::not_found(format!("device `{id}` does not exist; list devices with `spalla device list`")))?;
        Ok::<_, ApiError>((vec![Resource::Device(Device { egress: Some(result.egress), ..known.device.clone() })], ()))
    };
    let (deployed, ()) = update(&app.group, &principal.actor, declare).await?;
    Ok(Data { data: RecordedDoorTest { id, egress: result.egress, index: deployed.index } })
}

/// What was found, or what to do.
type Finding = (&'static str, Result<String, String>);

async fn check_connection(app: &App, id: &DeviceId) -> Finding {
    let attached = app.group.state().read().device_state(id).and_then(|known| known.attached.clone());
    if attached.is_none()
        && let Some(problem) = telemetry_of(app, id).await.0.and_then(|view| view.problem)
    {
        return ("connection", Err(format!("not connected: {}", problem.text)));
    }
    let missing = || "not connected; check its power, its network, and the user name and password that are set on it".to_owned();
    ("connection", attached.map(|at| format!("connected to gateway {}", at.node)).ok_or_else(missing))
}

/// `None`: the device has sent no time.
async fn check_clock(app: &App, device: &Device) -> Option<DeviceCheck> {
    let offset_ms = telemetry_of(app, &device.id).await.0?.clock_offset_ms?;
    let is_off = offset_ms.unsigned_abs() > SKEW_MAX_MS;
    let is_ignored = app.group.state().read().profile(&device.profile).is_some_and(|profile| profile.stores_events == Some(false));
    let text = if is_off {
        let direction = if offset_ms > 0 { "ahead" } else { "behind" };
        let effect = if is_ignored { "the time of reception is used instead" } else { "such messages open nothing" };
        format!(
            "the time in its last message was {} s {direction}, and {effect}; set its clock and its time zone",
            offset_ms.unsigned_abs() / 1_000
        )
    } else {
        "the time in its last message was right".to_owned()
    };
    Some(DeviceCheck { name: "clock".into(), ok: !is_off || is_ignored, is_warning: is_off && is_ignored, text, cover: None })
}

/// Software must never be the only way out. `None`: the device is not a door.
fn check_egress(app: &App, device: &Device) -> Option<Finding> {
    let profile = app.group.state().read().profile(&device.profile).cloned()?;
    let result = match device.egress {
        Some(Egress::Mechanical) => Ok("a handle always opens the door from the inside".to_owned()),
        Some(Egress::Wired) => Ok("an exit button and the fire alarm system cut the power of the lock".into()),
        Some(Egress::None) => Ok("the door is not on an escape route".into()),
        None => Err(device.missing_egress(&profile)?),
    };
    Some(("egress", result))
}

/// A warning for each reader of the door that is not connected. An installer may check the lock before the reader is mounted.
fn check_readers(app: &App, door: &DeviceId) -> Vec<DeviceCheck> {
    let warn = |reader: &Device| DeviceCheck {
        name: "reader".into(),
        ok: true,
        is_warning: true,
        text: format!("{} is not connected, so nothing that is presented there opens the door", reader.id),
        cover: None,
    };
    let state = app.group.state().read();
    offline_readers(&state).filter(|reader| reader.opens.as_ref() == Some(door)).map(warn).collect()
}

/// A credential opens a door without arguments, so its declaration must contain all that the message needs. `None`: nothing is missing.
/// Only a warning, because a controller with cards of its own needs no openings.
fn check_opening(app: &App, device: &Device) -> Option<DeviceCheck> {
    // Discovered profiles have templates instead of parameters.
    let profile = app.group.state().read().profile(&device.profile).cloned().filter(|profile| !profile.is_discovered())?;
    let codec = Codec::bind(Arc::new(CompiledConvention::of(&profile).ok()??), &device.id, &device.parameters).ok()?;
    let (name, _) = opening_command(&profile)?;
    let has_template = profile.convention.as_ref()?.commands.get(&name)?.publish.template.is_some();
    let command =
        OutgoingCommand { id: "check", name: &name, args: &Value::empty_object(), issued_at: Timestamp(0), expires_at: Timestamp(0) };
    let problem = codec.encode(&command).err().filter(|_| !has_template)?;
    Some(DeviceCheck {
        name: "opening".into(),
        ok: true,
        is_warning: true,
        text: format!("`{name}` cannot be sent: {problem}"),
        cover: None,
    })
}

fn check_covers(app: &App, device: &Device) -> Vec<DeviceCheck> {
    let check = |found: CoverFinding| DeviceCheck {
        name: found.emergency.into(),
        ok: true,
        is_warning: found.is_warning,
        text: format!("{}: {}", found.cover.as_str(), found.text),
        cover: Some(found.cover),
    };
    covers(&app.group.state().read(), device).into_iter().map(check).collect()
}

/// `None`: no contact is declared for the door.
async fn check_contact(app: &App, device: &Device) -> Option<Finding> {
    let has_contact = app.group.state().read().profile(&device.profile)?.has_property(CONTACT_PROPERTY);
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
