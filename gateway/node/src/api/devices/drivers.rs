//! The keys and logins of devices with a driver. A key is in the log before a reader gets it, so that no failure can lose it.

use super::declared::require_device;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::deploy::{self, DeployError};
use crate::devices::driver_services::{open_secret, secret_name, stored_secret};
use spalla_api::devices::drivers::{NewDeviceSecret, SetDeviceSecret, StoredDeviceSecret};
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_broker::clock::wall_now;
use spalla_drivers::osdp::DEFAULT_KEY;
use spalla_drivers::{DeviceSecret, Installation};
use spalla_engine::command::SecretCommand;
use spalla_engine::declare::{unused_secrets, validation};
use spalla_engine::state::DeviceState;
use spalla_engine::{Command, State};
use spalla_shared::device::wiring::Wiring;
use spalla_shared::resource::Resource;
use std::collections::BTreeMap;

const INSTALLATION_MS: u64 = 120_000;
const EARLIER_KEYS_MAX: usize = 8;
const LOGIN_LEN_MAX: usize = 256;

pub fn routes() -> Routes {
    Routes::default().serve(set)
}

async fn set(
    app: App,
    principal: Principal,
    SetDeviceSecret { site, name, body }: SetDeviceSecret,
) -> Result<Data<StoredDeviceSecret>, ApiError> {
    let id = require_device(&app, &site, &name)?.id;
    let mut stored = StoredDeviceSecret { devices: Vec::new(), installs_until: None };
    deploy::propose(&app.group, |state| {
        let wiring_of = |known: &DeviceState| Wiring::read(state.profile(&known.device.profile)?, &known.device.parameters).ok()?;
        let wiring = state.device_state(&id).and_then(wiring_of);
        let mut secret = read(wiring.as_ref(), &body).map_err(ApiError::invalid)?;
        let place = wiring.as_ref().and_then(Wiring::place);
        let shares_key = |other: &DeviceState| place.is_some() && wiring_of(other).is_some_and(|other| other.place() == place);
        let at_site = state.devices_at(&id.site());
        let devices: Vec<_> = at_site.filter(|known| known.device.id == id || shares_key(known)).collect();
        if let Some(place) = place {
            let (until, allows_default_key) =
                (secret.stored_at.plus(INSTALLATION_MS), devices.iter().all(|known| known.attached.is_none()));
            secret.installation = body.install.then(|| Installation { place: place.to_string(), until, allows_default_key });
            secret.earlier_keys = earlier_keys(&app, state, &devices)?;
        }
        stored.devices = devices.iter().map(|known| known.device.id.clone()).collect();
        stored.installs_until = secret.installation.as_ref().map(|order| order.until.into());
        declare(&app, &principal, state, &devices, &secret)
    })
    .await?;
    Ok(Data { data: stored })
}

/// No error repeats what was entered.
fn read(wiring: Option<&Wiring>, entered: &NewDeviceSecret) -> Result<DeviceSecret, &'static str> {
    let NewDeviceSecret { key, install, username, password } = entered;
    let (secret, has_login) = (DeviceSecret { stored_at: wall_now(), ..DeviceSecret::default() }, username.is_some() || password.is_some());
    let bytes = |lengths: &[usize]| hex::decode(key.as_ref()?.replace([' ', ':', '-'], "")).ok().filter(|key| lengths.contains(&key.len()));
    let line =
        |text: &Option<String>| text.clone().filter(|text| (1..=LOGIN_LEN_MAX).contains(&text.len()) && !text.contains(char::is_control));
    let key = match wiring {
        None | Some(Wiring::Modbus(..) | Wiring::Zkteco { .. }) => {
            return Err("only OSDP readers, ONVIF cameras and SIA panels have such a key or login");
        }
        Some(Wiring::Onvif(..) | Wiring::Sia(_)) if *install => return Err("a key can be installed only in an OSDP reader"),
        Some(Wiring::Onvif(..)) => {
            let login = line(username).zip(line(password)).filter(|_| key.is_none());
            let (username, password) = login.ok_or("a camera needs a user name and a password, each one line of at most 256 bytes")?;
            return Ok(DeviceSecret { username, password, ..secret });
        }
        Some(_) if has_login => return Err("this device has a key, and no user name or password"),
        Some(Wiring::Sia(_)) => bytes(&[16, 24, 32]).ok_or("the key of a panel must have 32, 48 or 64 hexadecimal digits")?,
        Some(Wiring::Osdp(..)) if *install && key.is_none() => rand::random::<[u8; 16]>().to_vec(),
        Some(Wiring::Osdp(..)) => match bytes(&[16]).ok_or("the key of a reader must have 32 hexadecimal digits")? {
            key if key == DEFAULT_KEY || key.iter().all(|byte| *byte == key[0]) => {
                return Err("everybody can guess this key; install a new one");
            }
            key => key,
        },
    };
    Ok(DeviceSecret { key, ..secret })
}

/// The keys that the reader may have now. A mistyped key, or an installation that never arrived, must not lose the one that works.
fn earlier_keys(app: &App, state: &State, devices: &[&DeviceState]) -> Result<Vec<Vec<u8>>, ApiError> {
    let mut keys = Vec::new();
    for known in devices.iter().filter(|known| stored_secret(state, &known.device.id).is_some()) {
        let unreadable = || {
            ApiError::new(
                ErrorCode::Conflict,
                "this gateway cannot read the current key; use another gateway, or delete the device and add it again",
            )
        };
        let secret = open_secret(&app.members.mail.secrets, state, &known.device.id).ok_or_else(unreadable)?;
        // Much later than a gateway needs to notice a new key, so the reader is connected with this one.
        if known.attached.as_ref().is_some_and(|at| at.since > secret.stored_at) && wall_now().since(secret.stored_at) > INSTALLATION_MS {
            return Ok(vec![secret.key]);
        }
        for key in std::iter::once(secret.key).chain(secret.earlier_keys) {
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
    }
    // The oldest ones include the last that is known to have worked.
    while keys.len() > EARLIER_KEYS_MAX {
        keys.remove(EARLIER_KEYS_MAX / 2);
    }
    Ok(keys)
}

fn declare(app: &App, principal: &Principal, state: &State, devices: &[&DeviceState], secret: &DeviceSecret) -> Result<Command, ApiError> {
    let value = serde_json::to_string(secret).map_err(|_| ApiError::internal("cannot encode the secret"))?;
    let (mut resources, mut secrets) = (Vec::new(), BTreeMap::new());
    for known in devices {
        let (name, resource) = (secret_name(&known.device.id), Resource::Device(known.device.clone()));
        principal.require_declaration(app, state, &resource)?;
        let sealed = unused_secrets::destination(state, &name).and_then(|to| app.members.mail.secrets.seal(state, &name, &to, &value));
        secrets
            .insert(name.into(), sealed.ok_or_else(|| ApiError::internal("cannot encrypt the secret: the key of a gateway is not valid"))?);
        resources.push(resource);
    }
    match validation::deploy(state, resources, principal.actor.clone()).map_err(DeployError::from)? {
        Command::Deploy { resources, checked, by } => Ok(Command::Secret(SecretCommand::Declare { resources, secrets, checked, by })),
        _ => Err(ApiError::internal("cannot store the secret: its device was not accepted as a deploy")),
    }
}
