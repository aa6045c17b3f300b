//! The gateway's side of the seam: gives each driver its [`Gateway`], and passes what it reports to the part that handles it.

use super::commands::Links;
use super::commands::acks::AckRouter;
use super::connections::ConnectionReporter;
use super::directory::{Directory, KnownDevice, Owner};
use super::driver_services::{self, DriverServices};
use super::events::{EventCommitter, Events, own_time_of};
use super::message_watch::{MessageWatch, WatchedMessage};
use super::metrics::DeviceMetrics;
use super::telemetry::Telemetry;
use crate::ingress::Ingress;
use async_trait::async_trait;
use serde_json::json;
use spalla_api::devices::states::DeviceProblem;
use spalla_broker::clock::wall_now;
use spalla_consensus::GroupRef;
use spalla_drivers::{
    Ack, Answer, Code, ConnectionId, Decision, DeclaredDevice, DeviceSecret, Driver, Event, Gateway, Link, Reading, Reception,
    Transmission, Trouble,
};
use spalla_service::tasks::Tasks;
use spalla_shared::device::codes::{EXIT, Meaning};
use spalla_shared::device::{ADMITTED, PRESENTED, wiring};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::DeviceClock;
use spalla_shared::value::Value;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast;
use tokio::time::Instant;

pub struct DeviceOptions {
    /// Events of one device per day; a device that sends more is slowed down.
    pub events_per_day: u32,
    /// After this time without a leader of the mesh group, the site group takes urgent events instead.
    pub isolation_timeout: Duration,
}

pub struct DeviceHub {
    pub ingress: Arc<Ingress>,
    pub telemetry: Arc<Telemetry>,
    pub acks: Arc<AckRouter>,
    pub metrics: Arc<DeviceMetrics>,
    pub(super) directory: Directory,
    pub(super) connections: Arc<ConnectionReporter>,
    pub(super) watch: Arc<MessageWatch>,
    pub(super) events: Events,
}

impl DeviceHub {
    /// `drivers`: those besides the default driver, in the order in which they may claim a device.
    pub fn new(options: DeviceOptions, ingress: Arc<Ingress>, drivers: Vec<Arc<dyn Driver>>) -> Arc<Self> {
        let (telemetry, metrics) = (Arc::new(Telemetry::default()), Arc::new(DeviceMetrics::default()));
        drivers.iter().for_each(|driver| metrics.add_driver(driver.name()));
        let connections = Arc::new(ConnectionReporter::new(ingress.node, telemetry.clone()));
        let events = Events {
            ingress: ingress.clone(),
            telemetry: telemetry.clone(),
            connections: connections.clone(),
            metrics: metrics.clone(),
            committer: EventCommitter::new(ingress.clone(), metrics.clone(), options.events_per_day, options.isolation_timeout),
            levels: Default::default(),
        };
        let directory = Directory { ingress: ingress.clone(), drivers: drivers.into() };
        Arc::new(Self { ingress, telemetry, acks: Arc::default(), metrics, directory, connections, watch: Arc::default(), events })
    }

    /// Starts the registered drivers.
    pub fn start_drivers(self: &Arc<Self>, tasks: &mut Tasks, services: DriverServices) {
        let services = Arc::new(services);
        for driver in self.directory.drivers.iter() {
            let port = Arc::new(Port { hub: self.clone(), driver: Some(driver.name()), services: services.clone() });
            tasks.spawn(format!("driver {}", driver.name()), driver.clone().run(port));
        }
    }

    /// The gateway as the default driver sees it.
    pub(super) fn default_port(self: &Arc<Self>) -> Arc<dyn Gateway> {
        Arc::new(Port { hub: self.clone(), driver: None, services: Arc::default() })
    }

    /// The links of the registered drivers, and that of the default driver.
    pub fn links(&self, default: impl Link) -> Links {
        self.metrics.add_driver(default.name());
        Links { registered: self.directory.drivers.clone(), default: Box::new(default) }
    }

    /// Keeps the log up to date about the devices that are connected to this gateway. Runs until dropped; spawn it once.
    pub async fn report_connections(self: Arc<Self>) {
        let groups: Vec<GroupRef> = self.ingress.groups().cloned().collect();
        self.connections.run(&groups, self.ingress.boot).await;
    }

    /// Resolves once the log reflects all current connections. Without a quorum that may never happen.
    pub async fn connections_synced(&self) {
        let groups: Vec<GroupRef> = self.ingress.groups().cloned().collect();
        self.connections.synced(&groups).await;
    }
}

/// The hub as one driver sees it.
struct Port {
    hub: Arc<DeviceHub>,
    driver: Owner,
    services: Arc<DriverServices>,
}

impl Port {
    /// The declaration of one of this driver's devices.
    fn find<'a>(&self, device: &'a DeviceId) -> Result<KnownDevice<'a>, Answer> {
        let reason = match self.hub.directory.find(device) {
            Some(known) if known.owner == self.driver => return Ok(known),
            Some(_) => "the device belongs to another driver",
            None => "the device is not declared",
        };
        self.hub.metrics.counters.unknown_device.inc();
        Err(Answer::Refused(reason))
    }

    /// An event that the profile does not declare is a code like any other.
    async fn process_event(&self, known: &KnownDevice<'_>, name: &str, mut event: Event, reception: &Reception<'_>) -> Answer {
        let mut name = name;
        let is_undeclared = |name: &str| known.profile.as_ref().is_some_and(|profile| !profile.declares_event(name));
        let meaning;
        // Only a driver's table can mean an exit; a device that names its events needs `treat_as` for that.
        let mut is_exit = name == EXIT && self.driver.is_some() && is_undeclared(name);
        if is_undeclared(name) && !is_exit {
            meaning = self.interpret(known.id, Code::unknown(&format!("event/{name}")));
            match meaning.names.first() {
                Some(treatment) => {
                    // Its data was not meant for this event, and may have a PIN.
                    event.data = Value::empty_object();
                    name = treatment;
                    is_exit = name == EXIT;
                }
                None if meaning.is_known => return Answer::Accepted,
                None => {}
            }
        }
        if is_exit {
            let mut fields = event.data.as_object().cloned().unwrap_or_default();
            fields.insert("direction".into(), Value::from("out"));
            event.data = Value::Object(Arc::new(fields));
            name = ADMITTED;
        }
        self.hub.events.process_event(known, name, event, reception).await
    }

    /// The driver for MQTT records its messages itself, as they were sent.
    fn is_watched(&self) -> bool {
        self.driver.is_some() && self.hub.watch.is_watched()
    }

    fn owns(&self, device: &DeviceId) -> bool {
        self.hub.directory.owner_of(device) == self.driver
    }

    /// The number of a connection in the log: unique across restarts, and increasing.
    fn session(&self, connection: ConnectionId) -> u64 {
        (self.hub.ingress.boot << 32) | u64::from(connection.0)
    }
}

#[async_trait]
impl Gateway for Port {
    fn devices(&self) -> Vec<DeclaredDevice> {
        self.hub.directory.devices_of(self.driver)
    }

    fn revision(&self) -> u64 {
        driver_services::revision(&self.hub.ingress)
    }

    fn is_owner(&self, owner: wiring::Owner) -> bool {
        driver_services::is_owner(&self.hub.ingress, owner)
    }

    fn secret(&self, device: &DeviceId) -> Option<DeviceSecret> {
        self.owns(device).then(|| self.services.secret(&self.hub.ingress.mesh.state().read(), device))?
    }

    async fn resolve(&self, host: &wiring::Host) -> Result<Vec<SocketAddr>, String> {
        self.services.resolve(host).await
    }

    fn pinned_client(&self, sha256: &str) -> Option<reqwest::ClientBuilder> {
        self.services.pinned_client(sha256)
    }

    fn interpret(&self, device: &DeviceId, code: Code<'_>) -> Meaning {
        let Some(profile) = self.hub.directory.find(device).and_then(|known| known.profile) else { return Meaning::default() };
        let mut meaning = self.hub.directory.treatment(device, code.text).map_or(code.listed, |name| Meaning::of(&name));
        // The profile may be older than the connector, or may have lost the event.
        let listed_len = meaning.names.len();
        meaning.names.retain(|name| profile.understands(name));
        meaning.is_known &= meaning.names.len() == listed_len;
        if !meaning.is_known {
            self.hub.telemetry.count_unmapped(device, code.text, code.id, wall_now());
        }
        meaning
    }

    fn decisions(&self) -> broadcast::Receiver<Decision> {
        self.services.decisions.subscribe()
    }

    fn problem(&self, device: &DeviceId, trouble: Option<Trouble>) {
        let problem = trouble.map(|Trouble { code, text }| DeviceProblem { code: code.into(), text });
        if self.hub.telemetry.set_problem(device, problem.clone())
            && let Some(problem) = problem
        {
            tracing::warn!(%device, problem = %problem.text, "device does not work");
        }
    }

    fn record(&self, device: &DeviceId, sample: &dyn Fn() -> spalla_drivers::Sample) {
        self.hub.watch.recorder.record(device.as_str(), sample);
    }

    fn now(&self) -> Timestamp {
        self.hub.ingress.mesh.time_of_day().now
    }

    fn clock_of(&self, device: &DeviceId, received_at: Timestamp) -> DeviceClock {
        self.hub.directory.clock_of(device, received_at)
    }

    fn connected(&self, device: &DeviceId, connection: ConnectionId) {
        if self.owns(device) {
            self.hub.telemetry.connected(device, self.session(connection), wall_now());
            self.hub.connections.connected(self.driver, device.clone(), self.session(connection));
        }
    }

    /// Also for a device that belongs to another driver by now.
    fn disconnected(&self, device: &DeviceId, connection: ConnectionId) {
        if let Some(newest) = self.hub.connections.disconnected(self.driver, device, self.session(connection)) {
            self.hub.telemetry.disconnected(device, newest);
        }
    }

    fn is_connected(&self, device: &DeviceId) -> bool {
        self.owns(device) && self.hub.connections.is_connected(self.driver, device)
    }

    fn receive<'a>(&self, transmission: Transmission<'a>) -> Reception<'a> {
        self.hub.ingress.repetitions.identify(transmission, Instant::now(), self.now())
    }

    async fn event(&self, device: &DeviceId, name: &str, event: Event, reception: &Reception<'_>) -> Answer {
        let watched = self.is_watched().then(|| event.data.clone());
        let answer = match self.find(device) {
            Ok(device) => self.process_event(&device, name, event, reception).await,
            Err(refusal) => refusal,
        };
        if let Some(data) = watched {
            let shown = (!matches!(name, PRESENTED | ADMITTED | EXIT | "refused" | "duress")).then_some(&data);
            let mut message = WatchedMessage::of_driver(device, reception, shown, answer);
            message.add_decoded(device, "event", json!({ "event": name }));
            self.hub.watch.record(message);
        }
        answer
    }

    async fn reading(&self, device: &DeviceId, property: &str, reading: Reading, reception: &Reception<'_>) -> Answer {
        let watched = self.is_watched().then(|| reading.value.clone());
        let answer = match self.find(device) {
            Ok(device) => self.hub.events.process_reading(&device, property, reading, reception).await,
            Err(refusal) => refusal,
        };
        if let Some(value) = watched {
            let mut message = WatchedMessage::of_driver(device, reception, Some(&value), answer);
            message.add_decoded(device, "state", json!({ "property": property, "value": value }));
            self.hub.watch.record(message);
        }
        answer
    }

    fn ack(&self, device: &DeviceId, ack: Ack) {
        let counters = &self.hub.metrics.counters;
        let is_matched = self.owns(device) && self.hub.acks.accept(device, ack);
        let counter = if is_matched { &counters.acks_matched } else { &counters.acks_unmatched };
        counter.inc();
    }

    fn availability(&self, device: &DeviceId, part: Option<usize>, online: bool, reception: &Reception<'_>) {
        if self.owns(device) {
            let online = part.map_or(online, |part| self.hub.connections.set_availability(device, part, online));
            self.hub.telemetry.record_online(device, online, own_time_of(reception));
        }
    }
}
