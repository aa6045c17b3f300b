//! What an installer needs before a device exists: the types to choose from, and the authority that a device must trust.

use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use spalla_api::devices::installation::{DeviceAuthority, DeviceType, DeviceTypeParameter, ListDeviceTypes, ShowDeviceAuthority};
use spalla_api::{ApiError, Data, Page};
use spalla_broker::blocking;
use spalla_engine::core::permission::Place;
use spalla_library::Kind;
use spalla_shared::connector::DoorsSection;
use spalla_shared::device::{CommandClass, PRESENTED, Profile};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

pub fn routes() -> Routes {
    Routes::default().serve(types).serve(authority)
}

async fn types(app: App, principal: Principal, ListDeviceTypes { query }: ListDeviceTypes) -> Result<Page<DeviceType>, ApiError> {
    // The first use of the library parses its files.
    let built_in = || {
        let systems = Kind::Connector.items().filter(|item| item.text().contains("\ndoors:"));
        let doors: Vec<_> = systems.filter_map(|item| spalla_library::connector(&item.name)?.doors.clone()).collect();
        let types: BTreeMap<_, _> = Kind::Profile.items().filter_map(|item| spalla_library::profile(&item.name)).map(describe).collect();
        (types, doors)
    };
    let (mut types, system_doors) = blocking::spawn(built_in).await.map_err(ApiError::internal)?;
    // A profile of the mesh takes precedence over that of the library with the same name.
    types.extend(app.group.state().read().all_profiles().filter(|profile| !profile.is_discovered()).map(|profile| describe(profile)));
    for doors in &system_doors {
        mark_system_door(&mut types, doors, None);
    }
    {
        let state = app.group.state().read();
        let sites = principal.sites(&state, Verb::View);
        for kind in types.values_mut() {
            kind.bridge = super::bridges::describe(&state, &kind.name);
            if let Some(bridge) = &mut kind.bridge {
                bridge.devices.retain(|device| sites.contains(Some(&device.site())));
            }
        }
    }
    if principal.decide(&app.group.state().read(), Verb::Connections, &Place::Everywhere).is_ok() {
        let state = app.group.state().read();
        for connection in state.all_connections() {
            if let Some(doors) = state.connector(&connection.connector).and_then(|connector| connector.doors.as_ref()) {
                mark_system_door(&mut types, doors, Some((connection.name.to_string(), connection.title.to_string())));
            }
        }
    }
    pagination::whole_by_default(&app, types.into_iter().collect(), query.limit, query.after.as_deref())
}

/// `connection`: name and title of a system with such doors.
fn mark_system_door(types: &mut BTreeMap<String, DeviceType>, doors: &DoorsSection, connection: Option<(String, String)>) {
    let Some(kind) = types.get_mut(&*doors.door_profile) else { return };
    let title = doors.door_id.get("title").and_then(Value::as_str).unwrap_or_default().into();
    kind.parameters = vec![DeviceTypeParameter { name: "door".into(), title, default: None, choices: Vec::new() }];
    kind.connections.get_or_insert_default().extend(connection);
}

fn describe(profile: &Profile) -> (String, DeviceType) {
    let parameters = profile.parameters().into_iter().map(|(name, parameter)| DeviceTypeParameter {
        name: name.to_string(),
        title: parameter.title.to_string(),
        default: parameter.default.as_deref().map(Into::into),
        choices: parameter.choices.iter().map(ToString::to_string).collect(),
    });
    let events = profile.capabilities.iter().flat_map(|capability| &capability.events);
    let properties = profile.capabilities.iter().flat_map(|capability| &capability.state);
    let units = properties.filter_map(|(name, property)| Some((name.to_string(), property.unit.as_deref()?.to_owned())));
    let described = DeviceType {
        name: profile.name.to_string(),
        title: if profile.title.is_empty() { &profile.name } else { &profile.title }.to_string(),
        is_door: profile.is_door(),
        is_reader: profile.declares_event(PRESENTED),
        events: events.map(|(name, event)| (name.to_string(), event.title.as_deref().unwrap_or_default().to_owned())).collect(),
        units: units.collect(),
        outputs: outputs(profile),
        stays_locked_without_power: profile.stays_locked_without_power(),
        parameters: parameters.collect(),
        connections: None,
        bridge: None,
        protocol: profile.protocol().map(|protocol| protocol.as_str().into()),
    };
    (described.name.clone(), described)
}

/// Neither those of doors, nor openings, nor those that only ask for a reading.
fn outputs(profile: &Profile) -> Vec<String> {
    if profile.is_door() {
        return Vec::new();
    }
    let properties = profile.capabilities.iter().flat_map(|capability| capability.state.values());
    let questions: Vec<_> = properties.filter_map(|property| property.read_by.as_ref()).collect();
    let commands = profile.capabilities.iter().flat_map(|capability| &capability.commands);
    let switching = commands.filter(|(name, spec)| spec.class != CommandClass::Opening && !questions.contains(name));
    switching.map(|(name, _)| name.to_string()).collect()
}

async fn authority(app: App, _: ShowDeviceAuthority) -> Result<Data<DeviceAuthority>, ApiError> {
    let file = app.config.devices.tls.as_ref().map(|tls| tls.files.certificate.with_file_name(crate::init::DEVICES_CA_FILE));
    let pem = blocking::spawn(move || std::fs::read_to_string(file?).ok()).await;
    Ok(Data { data: DeviceAuthority { pem: pem.map_err(ApiError::internal)? } })
}
