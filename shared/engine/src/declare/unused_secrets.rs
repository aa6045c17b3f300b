//! A secret exists only while a declared resource sends it to the destination for which it was entered.

use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::badge::{KEY_DESTINATION, KEY_SECRET};
use crate::state::secret::{CONNECTION_PREFIX, DEVICE_PREFIX, SealedSecret, WEBHOOK_PREFIX};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::{IdentityProvider, MailServer};
use spalla_shared::value::Value;

/// Removes the secrets that are no longer sent to the destination for which they were entered.
pub(crate) fn remove(context: &mut ApplyContext, by: &Actor) {
    for name in context.state.secrets.stored.keys().cloned().collect::<Vec<_>>() {
        if context.state.secrets.stored.get(&name).is_some_and(|stored| !is_used(context.state, &name, &stored.sealed)) {
            context.state.secrets.stored.remove(&name);
            context.audit(by.clone(), AuditAction::SecretRemoved, &name, Value::empty_object());
        }
    }
}

pub(crate) fn is_used(state: &State, name: &str, sealed: &SealedSecret) -> bool {
    destination(state, name).as_deref() == Some(&*sealed.destination)
}

/// Where the declared resources send the secret `name`. `None`: nothing uses it. Each kind of resource with secrets has a line here.
pub fn destination(state: &State, name: &str) -> Option<String> {
    if let Some(connection) = name.strip_prefix(CONNECTION_PREFIX) {
        let connection = state.connections.get(connection)?;
        return connection.base(state.connector(&connection.connector).filter(|connector| connection.authentication(connector).is_some())?);
    }
    if let Some(webhook) = name.strip_prefix(WEBHOOK_PREFIX) {
        return Some(state.webhooks.get(webhook)?.authentication.scheme_and_secret().0.into());
    }
    if let Some(device) = name.strip_prefix(DEVICE_PREFIX) {
        let device = &state.devices.get(&DeviceId::new(device))?.device;
        return match state.profiles.get(&device.profile)?.protocol()? {
            // A key is not sent, and a reader that moves to another port must keep it.
            protocol @ (Protocol::Osdp | Protocol::Sia) => Some(protocol.as_str().into()),
            Protocol::Onvif => Some(format!("http://{}", device.parameters.get("host")?)),
            Protocol::Modbus | Protocol::Zkteco => None,
        };
    }
    match name {
        IdentityProvider::SECRET => Some(state.identity_provider()?.destination()),
        MailServer::SECRET => state.mail_server()?.destination(),
        // Without it, no PIN would match its hash any more.
        KEY_SECRET => Some(KEY_DESTINATION.into()),
        _ => None,
    }
}
