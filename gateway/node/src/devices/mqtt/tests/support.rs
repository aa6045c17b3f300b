//! The driver and everything above it, with an in-memory group. Tests reach it through the hooks of the broker.

use crate::auth::signed_claims;
use crate::devices::hub::{DeviceHub, DeviceOptions};
use crate::devices::mqtt::{LoginOptions, MqttDriver};
use crate::effects::test_support::{LocalGroup, NODE};
use crate::ingress::Ingress;
use argon2::password_hash::PasswordHasher;
use spalla_broker::hooks::Principal;
use spalla_broker::message::{Message, Qos};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use std::sync::Arc;
use std::time::Duration;

pub const READER: &str = "hq/reader-1";

pub struct Fixture {
    pub mqtt: Arc<MqttDriver>,
    pub hub: Arc<DeviceHub>,
    pub group: Arc<LocalGroup>,
    pub key: ed25519_dalek::SigningKey,
}

pub fn fixture() -> Fixture {
    fixture_of_gateway(false)
}

pub fn fixture_of_gateway(joined: bool) -> Fixture {
    let group = LocalGroup::new(1, &[READER, "hq/door-1"]);
    group.change(|state| {
        state.nodes.get_mut(&NODE).unwrap().boot = 3;
        let hash = argon2::Argon2::default().hash_password(b"sesame").unwrap().to_string();
        let reader = state.devices.get_mut(&DeviceId::new(READER)).unwrap();
        reader.device.password_hash = Some(hash.into());
        reader.device.opens = Some(DeviceId::new("hq/door-1"));
    });
    let key = signed_claims::signing_key(&"07".repeat(32)).unwrap();
    let public = spalla_engine::state::identity::SigningKey { node: NODE, since: Timestamp(0) };
    group.change(|state| _ = state.identity.signing_keys.insert(signed_claims::public_key(&key).into(), public));
    let options = DeviceOptions { events_per_day: 200_000, isolation_timeout: Duration::from_secs(60) };
    let hub = DeviceHub::new(options, Ingress::new(NODE, 3, group.clone(), None), Vec::new());
    Fixture { mqtt: MqttDriver::new(LoginOptions { joined, allow_anonymous: false }, &hub), hub, group, key }
}

pub fn reader() -> Principal {
    Principal { client_id: "c".into(), name: format!("device:{READER}").into() }
}

pub fn message(topic: &str, payload: &str) -> Message {
    let topic = format!("spalla/v1/{READER}/{topic}");
    Message { topic, payload: payload.to_owned().into(), qos: Qos::AtLeastOnce, ..Message::default() }
}
