//! Devices: show one, add one with a generated password, and rotate or revoke a password. Never returns an existing password.

use super::bridges;
use crate::api::devices::reachability::Reachability;
use crate::api::people::passwords;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::deploy::update;
use crate::devices::driver_services::stored_secret;
use crate::devices::telemetry::DeviceView;
use spalla_api::devices::declared::{
    AddDevice, AddedDevice, ChangeDeviceLogin, ChangedDeviceLogin, DeviceDetails, DeviceSession, MqttLogin, ShowDevice,
};
use spalla_api::devices::drivers::DeviceDriver;
use spalla_api::{ApiError, Data, ErrorCode, Read};
use spalla_broker::clock::wall_now;
use spalla_engine::core::permission::Place;
use spalla_shared::device::convention::{Codec, CompiledConvention};
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::id::{DeviceId, NodeId};
use spalla_shared::resource::{CoverFinding, Device, Resource};
use spalla_shared::topic::{DeviceTopic, device_publish_filters, is_level};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use std::sync::Arc;

pub fn routes() -> Routes {
    Routes::default().serve(add).serve(show).serve(operate)
}

async fn add(app: App, principal: Principal, AddDevice { body: new }: AddDevice) -> Result<Data<AddedDevice>, ApiError> {
    let by = principal.actor.clone();
    let id = parse_device_id(&new.id)?;
    principal.require(&app, Verb::Devices, &Place::Site(id.site()))?;
    let opens = new.opens.as_deref().map(parse_device_id).transpose()?;
    let password = match new.password {
        Some(password) if password.len() < 8 || password.len() > 256 => {
            return Err(ApiError::invalid("`password` must have 8 to 256 characters; omit it to generate one"));
        }
        password => password,
    };
    let given = new.parameters.clone().unwrap_or_default();
    let is_undecided = new.bridge.is_none() && password.is_none() && find_device(&app, &id).is_none();
    let chosen = match &new.profile {
        Some(profile) if is_undecided => bridges::choose(&app.group.state().read(), &id.site(), profile, &given)?,
        _ => None,
    };
    let new_bridge = new.bridge.as_deref().map(parse_device_id).transpose()?.or_else(|| Some(chosen.as_ref()?.id.clone()));
    let added_bridge = chosen.filter(|bridge| find_device(&app, &bridge.id).is_none());
    let bridge_of = |existing: Option<&Device>| new_bridge.clone().or_else(|| existing.and_then(|device| device.bridge.clone()));
    let bridge = bridge_of(find_device(&app, &id).as_ref());
    let profile = new.profile.as_deref().map(Arc::from).or_else(|| Some(find_device(&app, &id)?.profile));
    let is_of_system = new.connection.is_some() || find_device(&app, &id).is_some_and(|known| known.connection.is_some());
    let has_driver = is_of_system || profile.is_some_and(|profile| protocol_of(&app.group.state().read(), &profile).is_some());
    let login = match (password, &bridge) {
        (Some(_), _) if has_driver => return Err(no_mqtt_login(&id)),
        (None, _) if has_driver => None,
        (Some(_), Some(bridge)) => {
            return Err(ApiError::invalid(format!(
                "device `{id}` has no login because it is connected through `{bridge}`; remove `password`"
            )));
        }
        (None, Some(_)) if added_bridge.is_none() => None,
        (Some(password), None) => Some(passwords::chosen(password).await?),
        (None, _) => Some(passwords::generate()?),
    };
    let (password, mut hash) = login.unzip();
    let added_bridge = added_bridge.map(|bridge| Device { password_hash: hash.take(), ..bridge });
    let declare = |state: &spalla_engine::State| {
        let existing = state.device(&id).cloned();
        let is_overtaken = added_bridge.as_ref().is_some_and(|added| state.has_device(&added.id));
        if is_overtaken || bridge_of(existing.as_ref()) != bridge {
            let message = format!("another request has just changed how device `{id}` is connected; try again");
            return Err(ApiError::new(ErrorCode::Conflict, message));
        }
        let mut device = match (existing, &new.profile) {
            (Some(device), _) => device,
            (None, Some(_)) => Device::new(id.clone()),
            (None, None) => {
                let sites = principal.sites(state, Verb::Devices);
                let known = state.all_devices().map(|device| &device.id).filter(|other| sites.contains(Some(&other.site())));
                let similar = spalla_shared::suggest::nearest(id.as_str(), known.map(DeviceId::as_str));
                let hint = similar.map(|similar| format!(". Did you mean `{similar}`?")).unwrap_or_default();
                let message = format!("device `{id}` does not exist yet; a new device requires `profile`, e.g. `turnstile`{hint}");
                return Err(ApiError::invalid(message));
            }
        };
        device.profile = new.profile.as_deref().map_or(device.profile, Into::into);
        device.title = new.title.as_deref().map_or(device.title, Into::into);
        device.groups = new.groups.as_ref().map_or(device.groups, |groups| groups.iter().map(|group| group.as_str().into()).collect());
        device.zone = new.zone.as_deref().map(Into::into).or(device.zone);
        device.opens = opens.clone().or(device.opens);
        let joins_bridge = device.bridge != bridge;
        device.bridge = bridge.clone();
        device.connection = new.connection.as_deref().map(Into::into).or(device.connection);
        device.egress = new.egress.or(device.egress);
        device.card_format = new.card_format.clone().map(Into::into).or(device.card_format);
        device.direction = new.direction.or(device.direction);
        device.parameters = match &new.parameters {
            Some(parameters) => parameters.iter().map(|(name, value)| (name.as_str().into(), value.as_str().into())).collect(),
            None => device.parameters,
        };
        device.password_hash = hash.clone().or(device.password_hash);
        if joins_bridge && let Some(joined) = added_bridge.as_ref().or_else(|| state.device(bridge.as_ref()?)) {
            bridges::take_parameters(state, &mut device, joined, &given);
        }
        let declared: Vec<Resource> = added_bridge.iter().chain([&device]).cloned().map(Resource::Device).collect();
        declared.iter().try_for_each(|resource| principal.require_declaration(&app, state, resource))?;
        Ok((declared, device))
    };
    let changed = declare(&app.group.state().read()).ok();
    changed.map_or(Ok(()), |(_, device)| super::rewiring::check(&app, &device))?;
    let (deployed, device) = update(&app.group, &by, declare).await?;
    let (publishes, subscribes) = mqtt_topics(&app, &device);
    let username = password.as_ref().map(|_| device.bridge.as_ref().unwrap_or(&id).to_string());
    let mut findings = door_findings(&app, std::slice::from_ref(&id));
    findings.extend(super::sites::unknown(&app.group.state().read(), &[], std::iter::once(&id)));
    Ok(Data { data: AddedDevice { id, username, password, bridge: device.bridge, index: deployed.index, publishes, subscribes, findings } })
}

async fn show(app: App, ShowDevice { site, name }: ShowDevice) -> Result<Read<DeviceDetails>, ApiError> {
    let id = parse_device_id(&format!("{site}/{name}"))?;
    let reachability = Reachability::of(&app).await;
    let (device, attached, is_gateway_silent) = {
        let state = app.group.state().read();
        let entry = state
            .device_state(&id)
            .ok_or_else(|| ApiError::not_found(format!("device `{id}` does not exist; list devices with `spalla device list`")))?;
        (entry.device.clone(), entry.attached.clone(), reachability.is_gateway_silent(entry))
    };
    let (publishes, subscribes) = mqtt_topics(&app, &device);
    let login = match &device.bridge {
        Some(_) => MqttLogin::Bridge,
        None if device.has_password() => MqttLogin::Password,
        None if device.is_revoked() => MqttLogin::Revoked,
        None => MqttLogin::None,
    };
    let (mut telemetry, reported_by) = telemetry_of(&app, &id).await;
    if let Some(view) = &mut telemetry {
        view.unmapped.retain(|one| !device.treat_as.contains_key(one.code.as_str()));
    }
    let profile = app.group.state().read().profile(&device.profile).cloned();
    let treatments = profile.iter().flat_map(|profile| profile.treatments(device.opens.is_some())).map(str::to_owned).collect();
    let driver = {
        let state = app.group.state().read();
        let has_secret = stored_secret(&state, &id).is_some();
        protocol_of(&state, &device.profile).map(|protocol| DeviceDriver { protocol: protocol.as_str().into(), has_secret })
    };
    Ok(app.read(DeviceDetails {
        id,
        profile: device.profile.to_string(),
        title: device.title.to_string(),
        zone: device.zone.as_deref().map(Into::into),
        groups: device.groups.iter().map(ToString::to_string).collect(),
        opens: device.opens,
        bridge: device.bridge,
        connection: device.connection.as_deref().map(Into::into),
        parameters: texts_by_name(&device.parameters),
        login,
        driver,
        online: attached.is_some() && !is_gateway_silent,
        is_gateway_silent,
        attached: attached.map(|at| DeviceSession { node: at.node, session: at.session, since: at.since.into() }),
        publishes,
        subscribes,
        treat_as: texts_by_name(&device.treat_as),
        treatments,
        telemetry,
        reported_by,
    }))
}

/// A profile that the mesh does not have yet is taken from the library.
fn protocol_of(state: &spalla_engine::State, profile: &str) -> Option<Protocol> {
    state.profile(profile).map_or_else(|| spalla_library::profile(profile)?.protocol(), |declared| declared.protocol())
}

fn no_mqtt_login(id: &DeviceId) -> ApiError {
    ApiError::invalid(format!(
        "device `{id}` does not speak MQTT and has no such password; see `spalla device secret`, or delete the device"
    ))
}

/// The gateway that cannot connect a door, or a device with a driver, knows why.
async fn remote_problem(app: &App, id: &DeviceId) -> Option<(Option<DeviceView>, Option<NodeId>)> {
    let gateways = {
        let state = app.group.state().read();
        let device = state.device(id)?;
        if device.connection.is_none() && !state.profile(&device.profile)?.is_door() {
            protocol_of(&state, &device.profile)?;
        }
        state.gateways_of(&id.site())
    };
    let others = gateways.into_iter().filter(|node| *node != app.config.node);
    let asked = others.map(|node| async move { (app.remote_devices.telemetry(node, id).await.ok().flatten(), Some(node)) });
    futures::future::join_all(asked).await.into_iter().find(|(view, _)| view.as_ref().is_some_and(|view| view.problem.is_some()))
}

pub(crate) fn texts_by_name(parameters: &BTreeMap<Arc<str>, Arc<str>>) -> BTreeMap<String, String> {
    parameters.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect()
}

/// The telemetry of a device, and the gateway that it comes from. The gateway to which the device is connected has it. For a disconnected
/// device, use what this gateway has.
pub(crate) async fn telemetry_of(app: &App, id: &DeviceId) -> (Option<DeviceView>, Option<NodeId>) {
    let node = app.group.state().read().device_state(id).and_then(|known| known.attached.as_ref()).map(|at| at.node);
    let local = || app.devices.telemetry.device(id, wall_now());
    if node.is_none()
        && local().is_none_or(|view| view.problem.is_none())
        && let Some(found) = remote_problem(app, id).await
    {
        return found;
    }
    match node.filter(|node| app.remote_devices.nodes().contains(node)) {
        Some(node) => match app.remote_devices.telemetry(node, id).await {
            Ok(telemetry) => (telemetry, Some(node)),
            Err(_) => (local(), None),
        },
        None => (local(), Some(app.config.node)),
    }
}

async fn operate(
    app: App,
    principal: Principal,
    ChangeDeviceLogin { site, name, action }: ChangeDeviceLogin,
) -> Result<Data<ChangedDeviceLogin>, ApiError> {
    let by = principal.actor.clone();
    let id = parse_device_id(&format!("{site}/{name}"))?;
    let device_with_login = |state: &spalla_engine::State| {
        let entry = state
            .device_state(&id)
            .ok_or_else(|| ApiError::not_found(format!("device `{id}` does not exist; list devices with `spalla device list`")))?;
        match &entry.device.bridge {
            Some(bridge) => Err(ApiError::invalid(format!(
                "device `{id}` has no login: it is connected through `{bridge}`; change the login of `{bridge}`"
            ))),
            None if entry.device.connection.is_some() || protocol_of(state, &entry.device.profile).is_some() => Err(no_mqtt_login(&id)),
            None => Ok(entry.device.clone()),
        }
    };
    device_with_login(&app.group.state().read())?;
    let (password, hash) = passwords::change(&action, "a device")?;
    let change = |state: &spalla_engine::State| {
        let device = Resource::Device(Device { password_hash: Some(hash.clone()), ..device_with_login(state)? });
        // The device may open a door of another building. Revoking its login needs nothing there.
        if password.is_some() {
            principal.require_declaration(&app, state, &device)?;
        }
        Ok::<_, ApiError>((vec![device], ()))
    };
    let (deployed, ()) = update(&app.group, &by, change).await?;
    let login = if password.is_some() { MqttLogin::Password } else { MqttLogin::Revoked };
    let username = password.as_ref().map(|_| id.to_string());
    Ok(Data { data: ChangedDeviceLogin { id, login, index: deployed.index, username, password } })
}

/// The doors among `devices` that do not declare how people leave, and those that a lockdown or a fire does not cover, each with what to do.
pub(crate) fn door_findings(app: &App, devices: &[DeviceId]) -> Vec<String> {
    let state = app.group.state().read();
    let finding = |id: &DeviceId| {
        let device = state.device(id)?;
        let fix = device.missing_egress(state.profile(&device.profile)?)?;
        Some(format!("`{id}` has no declared way out while no gateway works; {fix}: `spalla device check {id} --egress mechanical`"))
    };
    let uncovered = devices.iter().filter_map(|id| state.device_state(id)).flat_map(|known| {
        let warnings = covers(&state, &known.device).into_iter().filter(|cover| cover.is_warning);
        warnings.map(move |cover| format!("`{}`: {}", known.device.id, cover.text))
    });
    devices.iter().filter_map(finding).chain(uncovered).collect()
}

/// Empty until door modes are in force.
pub(super) fn covers(state: &spalla_engine::State, device: &Device) -> Vec<CoverFinding> {
    if !state.rules().has_door_modes() {
        return Vec::new();
    }
    state.profile(&device.profile).map(|profile| device.cover_findings(profile)).unwrap_or_default()
}

pub(super) fn require_device(app: &App, site: &str, name: &str) -> Result<Device, ApiError> {
    let id = parse_device_id(&format!("{site}/{name}"))?;
    find_device(app, &id)
        .ok_or_else(|| ApiError::not_found(format!("device `{id}` does not exist; list devices with `spalla device list`")))
}

pub(crate) fn find_device(app: &App, id: &DeviceId) -> Option<Device> {
    app.group.state().read().device_state(id).map(|entry| entry.device.clone())
}

/// Topic filters that the device publishes and subscribes to, for its configuration.
pub(crate) fn mqtt_topics(app: &App, device: &Device) -> (Vec<String>, Vec<String>) {
    let profile = app.group.state().read().profile(&device.profile).cloned();
    if device.connection.is_some() || profile.as_ref().is_some_and(|profile| profile.driver.is_some()) {
        return (Vec::new(), Vec::new());
    }
    let compiled = profile.and_then(|profile| CompiledConvention::of(&profile).ok().flatten());
    match compiled.map(|compiled| Codec::bind(Arc::new(compiled), &device.id, &device.parameters)) {
        Some(Ok(codec)) => (codec.publish_filters(), codec.subscribe_filters()),
        Some(Err(_)) => (Vec::new(), Vec::new()),
        None => (device_publish_filters(&device.id).to_vec(), vec![DeviceTopic::Command(device.id.clone()).to_string()]),
    }
}

pub(crate) fn parse_device_id(text: &str) -> Result<DeviceId, ApiError> {
    match text.split_once('/') {
        Some((site, name)) if is_level(site) && is_level(name) => Ok(DeviceId::new(text)),
        _ => Err(ApiError::invalid(format!("invalid device id `{text}`; use SITE/NAME without `+`, `#` and `$`, e.g. `hq/reader-1`"))),
    }
}
