//! A door counts as connected only while its commands can arrive: its login, or that of its bridge, must subscribe to their topics.

use super::codecs::{DeviceCodecs, Protocol};
use crate::devices::hub::DeviceHub;
use spalla_api::devices::states::DeviceProblem;
use spalla_broker::server::Broker;
use spalla_engine::State;
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::topic::DeviceTopic;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Time for a client to subscribe after it has connected.
const SUBSCRIBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs until dropped; spawn it once.
pub(super) async fn watch(hub: Arc<DeviceHub>, broker: Arc<Broker>) {
    let codecs = DeviceCodecs::default();
    let mut missing_since: BTreeMap<DeviceId, Instant> = BTreeMap::new();
    let mut reported: BTreeSet<DeviceId> = BTreeSet::new();
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let mut missing = BTreeMap::new();
        for device in hub.connections.devices_of(None) {
            let routes = hub.ingress.groups().find_map(|group| command_routes(&group.state().read(), &codecs, &device));
            let Some((login, topics)) = routes else { continue };
            if let Some(topic) = topics.into_iter().find(|topic| !broker.is_subscribed(Actor::device(&login).as_str(), topic)) {
                missing.insert(device, (login, topic));
            }
        }
        missing_since.retain(|door, _| missing.contains_key(door));
        missing.retain(|door, _| missing_since.entry(door.clone()).or_insert_with(Instant::now).elapsed() >= SUBSCRIBE_TIMEOUT);
        for door in reported.iter().filter(|door| !missing.contains_key(*door)) {
            hub.telemetry.set_problem(door, None);
        }
        for (door, (login, topic)) in &missing {
            let text = format!("commands cannot arrive: `{login}` is connected, but does not subscribe to `{topic}`");
            if hub.telemetry.set_problem(door, Some(DeviceProblem { code: "not-subscribed".into(), text })) {
                tracing::warn!(device = %door, %login, %topic, "door does not subscribe to its commands");
            }
        }
        reported = missing.into_keys().collect();
        hub.connections.set_unreachable(&reported);
    }
}

/// The login that receives the commands of a door, and their topics. `None`: the device is no door in this state.
fn command_routes(state: &State, codecs: &DeviceCodecs, id: &DeviceId) -> Option<(DeviceId, Vec<String>)> {
    let door = state.device(id)?;
    if !state.profile(&door.profile)?.is_door() {
        return None;
    }
    let topics = match codecs.protocol_of(state, id)? {
        Protocol::Native => vec![DeviceTopic::Command(id.clone()).to_string()],
        Protocol::Convention(codec) => codec.command_topics().map(str::to_owned).collect(),
        Protocol::Invalid(_) => return None,
    };
    Some((door.bridge.as_ref().unwrap_or(id).clone(), topics))
}
