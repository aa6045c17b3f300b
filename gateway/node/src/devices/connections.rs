//! Reports to the log which devices are connected to this gateway.
//!
//! Works by comparing the actual connections with the log until both agree, not by queueing events. Lost replies, a missing quorum
//! and restarts therefore need no special handling.

use super::directory::Owner;
use super::telemetry::Telemetry;
use futures::future::join_all;
use futures::{StreamExt, stream};
use parking_lot::Mutex;
use spalla_broker::clock::wall_now;
use spalla_consensus::GroupRef;
use spalla_engine::state::changes::Topic;
use spalla_engine::{Command, State};
use spalla_shared::device::convention::Parameters;
use spalla_shared::id::{DeviceId, GroupId, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// Concurrent proposals: after a power cut all devices of a building connect at once.
const PROPOSALS_MAX: usize = 32;
/// Shortest time between two comparisons.
const CHECK_INTERVAL_MIN: Duration = Duration::from_millis(20);
/// Time between two comparisons without a notification, which repairs the effect of lost replies.
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(1);
/// How long an opening waits for the report of a door that has just connected. It would otherwise fail as `offline`.
const REPORT_WAIT_MAX: Duration = Duration::from_secs(2);

pub struct ConnectionReporter {
    node: NodeId,
    telemetry: Arc<Telemetry>,
    /// One entry per connected device, including the devices behind a connected bridge.
    connections: Mutex<BTreeMap<DeviceId, Connection>>,
    /// The last reported availability of devices, by part of the availability, while they or their bridge are connected.
    availability: Mutex<BTreeMap<DeviceId, BTreeMap<usize, bool>>>,
    /// The parameters of the devices behind bridges. With others, their availability was that of another device.
    parameters: Mutex<BTreeMap<DeviceId, Parameters>>,
    /// Doors that have a connection, over which their commands cannot arrive. The log has them as disconnected.
    unreachable: Mutex<BTreeSet<DeviceId>>,
    /// Incremented by every possible change. Each group is updated by its own loop, so that a group without quorum does not delay
    /// the others.
    change_count: watch::Sender<u64>,
}

#[derive(Clone)]
struct Connection {
    /// The driver that has reported it.
    owner: Owner,
    /// The newest of its sessions, even after that one has ended: the log identifies the connection by it.
    session: u64,
    /// Its open sessions. A device may receive in one and send in another; its driver limits the number.
    open_sessions: BTreeSet<u64>,
    /// The groups whose log has accepted this session. If such a log names another gateway now, the device connected there later.
    reported_to: BTreeSet<GroupId>,
    /// The bridge through which it is connected.
    via: Option<DeviceId>,
    /// When the newest session began.
    since: Instant,
}

/// One difference between the actual connections and the log.
struct ConnectionChange {
    device: DeviceId,
    session: u64,
    online: bool,
}

impl ConnectionReporter {
    pub fn new(node: NodeId, telemetry: Arc<Telemetry>) -> Self {
        Self {
            node,
            telemetry,
            connections: Mutex::default(),
            availability: Mutex::default(),
            parameters: Mutex::default(),
            unreachable: Mutex::default(),
            change_count: watch::Sender::new(0),
        }
    }

    pub fn connected(&self, owner: Owner, device: DeviceId, session: u64) {
        let mut connections = self.connections.lock();
        let mut open_sessions = connections
            .remove(&device)
            .filter(|connection| connection.via.is_none() && connection.owner == owner)
            .map(|connection| connection.open_sessions)
            .unwrap_or_default();
        open_sessions.insert(session);
        let connection = Connection { owner, session, open_sessions, reported_to: BTreeSet::new(), via: None, since: Instant::now() };
        connections.insert(device, connection);
        self.notify();
    }

    /// Removes a session. Returns the session that identifies the connection once the last one has ended. The devices behind a
    /// bridge are removed with it.
    pub fn disconnected(&self, owner: Owner, device: &DeviceId, session: u64) -> Option<u64> {
        let mut connections = self.connections.lock();
        let connection = connections.get_mut(device).filter(|connection| connection.via.is_none() && connection.owner == owner)?;
        connection.open_sessions.remove(&session);
        if !connection.open_sessions.is_empty() {
            return None;
        }
        let newest_session = connection.session;
        connections.remove(device);
        let mut availability = self.availability.lock();
        availability.remove(device);
        connections.retain(|bridged, connection| {
            let keep = connection.via.as_ref() != Some(device);
            if !keep {
                availability.remove(bridged);
                self.telemetry.disconnected(bridged, connection.session);
            }
            keep
        });
        self.notify();
        Some(newest_session)
    }

    /// Sets one part of the device's availability. Returns whether the device is available according to all known parts.
    pub fn set_availability(&self, device: &DeviceId, part: usize, online: bool) -> bool {
        let mut availability = self.availability.lock();
        let parts = availability.entry(device.clone()).or_default();
        parts.insert(part, online);
        let is_available = parts.values().all(|online| *online);
        self.notify();
        is_available
    }

    pub fn set_unreachable(&self, doors: &BTreeSet<DeviceId>) {
        let mut unreachable = self.unreachable.lock();
        if *unreachable != *doors {
            unreachable.clone_from(doors);
            self.notify();
        }
    }

    /// The devices that have a connection through the driver `owner`, also those that commands cannot reach.
    pub fn devices_of(&self, owner: Owner) -> Vec<DeviceId> {
        self.connections.lock().iter().filter(|(_, connection)| connection.owner == owner).map(|(device, _)| device.clone()).collect()
    }

    fn forget_outdated_availability(&self, state: &State) {
        let mut parameters = self.parameters.lock();
        parameters.retain(|device, _| state.has_device(device));
        for device in state.all_devices().filter(|device| device.bridge.is_some()) {
            let is_known = parameters.get(&device.id) == Some(&device.parameters);
            if !is_known && parameters.insert(device.id.clone(), device.parameters.clone()).is_some() {
                self.availability.lock().remove(&device.id);
            }
        }
    }

    /// Adds the devices behind connected bridges, and removes those that are unavailable or no longer behind them.
    fn update_bridged_devices(&self, state: &State) {
        self.forget_outdated_availability(state);
        let mut connections = self.connections.lock();
        let availability = self.availability.lock();
        let is_unavailable = |device: &DeviceId| availability.get(device).is_some_and(|parts| parts.values().any(|online| !online));
        let bridged: BTreeMap<&DeviceId, (&DeviceId, Owner, u64)> = state
            .all_devices()
            .filter_map(|device| {
                let bridge = device.bridge.as_ref()?;
                let at = connections.get(bridge).filter(|at| at.via.is_none())?;
                (!is_unavailable(&device.id)).then_some((&device.id, (bridge, at.owner, at.session)))
            })
            .collect();
        connections.retain(|id, connection| {
            let keep = connection.via.is_none() || bridged.contains_key(id);
            if !keep {
                self.telemetry.disconnected(id, connection.session);
                self.notify();
            }
            keep
        });
        for (id, (bridge, owner, session)) in bridged {
            if connections.get(id).is_some_and(|connection| connection.via.is_none() || connection.session == session) {
                continue;
            }
            self.notify();
            self.telemetry.connected(id, session, wall_now());
            connections.insert(
                id.clone(),
                Connection {
                    owner,
                    session,
                    open_sessions: BTreeSet::new(),
                    reported_to: BTreeSet::new(),
                    via: Some(bridge.clone()),
                    since: Instant::now(),
                },
            );
        }
    }

    /// Whether the device is connected to this gateway through the driver `owner`.
    pub fn is_connected(&self, owner: Owner, device: &DeviceId) -> bool {
        self.connections.lock().get(device).is_some_and(|connection| connection.owner == owner)
    }

    /// The newest session of a device that is connected to this gateway.
    pub fn session_of(&self, device: &DeviceId) -> Option<u64> {
        self.connections.lock().get(device).map(|connection| connection.session)
    }

    /// How long the device has been connected without a bridge. A device behind a bridge may have been out of reach in that time.
    pub fn connected_for(&self, device: &DeviceId) -> Option<Duration> {
        self.connections.lock().get(device).filter(|connection| connection.via.is_none()).map(|connection| connection.since.elapsed())
    }

    #[cfg(test)]
    pub fn backdate_connection(&self, device: &DeviceId, by: Duration) {
        if let Some(connection) = self.connections.lock().get_mut(device) {
            connection.since -= by;
        }
    }

    fn notify(&self) {
        self.change_count.send_modify(|count| *count += 1);
    }

    pub async fn run(&self, groups: &[GroupRef], boot: u64) {
        join_all(groups.iter().map(|group| self.run_for_group(group, boot))).await;
    }

    async fn run_for_group(&self, group: &GroupRef, boot: u64) {
        let (mut change_count, mut applied) = (self.change_count.subscribe(), group.applied());
        // The change count and the log index at which there was no difference. A comparison reads the devices of all buildings.
        let mut agreed_at = None;
        loop {
            let count = *change_count.borrow_and_update();
            let (index, is_unchanged) = {
                let state = group.state().read();
                let has_same_devices = |index| {
                    state.equipment_changed_index() <= index && state.changed_topics().since(index).all(|topic| topic != Topic::Devices)
                };
                (state.applied_index(), agreed_at.is_some_and(|(agreed_count, index)| agreed_count == count && has_same_devices(index)))
            };
            let differences = if is_unchanged { Vec::new() } else { self.differences(group) };
            agreed_at = differences.is_empty().then_some((count, index));
            // `NodeUp` disconnects all devices of this gateway, also those that this boot has reported before it.
            let awaits_node_up = group.state().read().started_gateway(&self.node).is_some_and(|own| own.boot < boot);
            if !awaits_node_up {
                stream::iter(differences).for_each_concurrent(PROPOSALS_MAX, |change| self.report(group, change)).await;
            }
            // Do not flood a group without quorum with proposals.
            tokio::time::sleep(CHECK_INTERVAL_MIN).await;
            // A device can connect before its site has its declaration.
            let has_news = || awaits_node_up || group.state().read().equipment_changed_index() > index;
            let news = async {
                while applied.changed().await.is_err() || !has_news() {
                    tokio::time::sleep(CHECK_INTERVAL_MIN).await
                }
            };
            tokio::select! {
                _ = tokio::time::timeout(CHECK_INTERVAL_MAX, change_count.changed()) => {}
                () = news => {}
            }
        }
    }

    /// Waits briefly if the device has just connected to this gateway, and the log of `group` does not have that yet.
    pub async fn await_report(&self, group: &GroupRef, device: &DeviceId) {
        let is_pending = || {
            let is_unreported = |one: &Connection| one.since.elapsed() < REPORT_WAIT_MAX && !one.reported_to.contains(group.id());
            let is_new = self.connections.lock().get(device).is_some_and(is_unreported);
            is_new && group.state().read().device_state(device).is_none_or(|known| known.attached.is_none())
        };
        if !is_pending() {
            return;
        }
        let mut applied = group.applied();
        let reported = async { while is_pending() && applied.changed().await.is_ok() {} };
        drop(tokio::time::timeout(REPORT_WAIT_MAX, reported).await);
    }

    /// Resolves when the logs match the actual connections. [`Self::run`] must be running.
    pub async fn synced(&self, groups: &[GroupRef]) {
        while groups.iter().any(|group| !self.differences(group).is_empty()) {
            tokio::time::sleep(CHECK_INTERVAL_MIN).await;
        }
    }

    fn differences(&self, group: &GroupRef) -> Vec<ConnectionChange> {
        let state = group.state().read();
        // The mesh group learns about new devices before the site group.
        if group.id().site().is_none() {
            self.update_bridged_devices(&state);
        }
        let connections = self.connections.lock();
        let unreachable = self.unreachable.lock();
        let mut changes = Vec::new();
        for (device, connection) in connections.iter().filter(|(device, _)| !unreachable.contains(*device)) {
            let Some(declared) = state.device_state(device) else { continue };
            let is_recorded = declared.attached.as_ref().is_some_and(|at| at.node == self.node && at.session == connection.session);
            if !is_recorded && (!connection.reported_to.contains(group.id()) || declared.attached.is_none()) {
                changes.push(ConnectionChange { device: device.clone(), session: connection.session, online: true });
            }
        }
        for declared in state.device_states() {
            let device = &declared.device.id;
            let Some(attached) = declared.attached.as_ref().filter(|at| at.node == self.node) else { continue };
            // This includes devices that an earlier boot of this gateway left attached.
            if !connections.contains_key(device) || unreachable.contains(device) {
                changes.push(ConnectionChange { device: device.clone(), session: attached.session, online: false });
            }
        }
        changes
    }

    async fn report(&self, group: &GroupRef, change: ConnectionChange) {
        let command =
            Command::DeviceConnection { device: change.device.clone(), node: self.node, session: change.session, online: change.online };
        match group.propose(command).await {
            Ok(receipt) => {
                if let Err(rejection) = &receipt.reply {
                    tracing::debug!(device = %change.device, code = %rejection.code, "connection change was rejected");
                }
                if change.online
                    && let Some(connection) = self.connections.lock().get_mut(&change.device)
                    && connection.session == change.session
                {
                    connection.reported_to.insert(group.id().clone());
                }
            }
            Err(error) => {
                tracing::debug!(device = %change.device, online = change.online, %error, "connection change is not committed yet")
            }
        }
    }
}
