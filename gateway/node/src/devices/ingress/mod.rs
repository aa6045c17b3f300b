//! Handles everything that MQTT clients send to the broker of this gateway, and the calls of webhooks: authenticates and authorises them,
//! decodes their messages, commits the events that something depends on to the log, and keeps readings as local telemetry.
//!
//! Ingress never executes effects and changes the state only by proposing commands. A QoS 1 event that
//! something depends on is acknowledged only after it is committed.
//!
//! ```text
//! broker -> hooks: authenticate, authorise
//!   message of a device         -> native_messages, or convention_messages if its profile has a convention
//!   message of a service client -> service_clients: checked against its rules
//!     state -> telemetry, then events
//!     event -> events: needed by a flow, a door, or an alarm? -> Command::Event -> Accept
//!                                                             \-> no: telemetry only
//!                                                                 (no quorum: RetryLater, or the site group takes it)
//!     ack   -> the executor that waits for it
//! call of another system  -> webhooks (Command::Event)
//! denied request          -> client_audit (Command::AuditClients)
//! connected, disconnected -> device_connections (Command::DeviceConnection)
//! ```

mod hooks;
mod mqtt_logins;

mod convention_messages;
mod events;
mod native_messages;
mod rate_limit;
mod received_message;
mod service_clients;

mod webhook_call;
mod webhooks;

mod client_audit;
mod counters;
mod device_connections;
mod message_watch;

pub mod device_admission;
mod discovered_devices;

pub use client_audit::ClientAuditBuffer;
pub use counters::{IngressCounters, IngressCounts};
pub use discovered_devices::{Proposals, ProposedDevice};
pub use message_watch::{MessageWatch, WatchPage, WatchedMessage};
pub use rate_limit::EVENTS_PER_DAY_DEFAULT;
pub use webhook_call::WebhookCall;
pub use webhooks::{BODY_LEN_MAX, WebhookActivity, WebhookError, WebhookOutcome, Webhooks};

use crate::devices::acks::AckRouter;
use crate::devices::mqtt::codecs::DeviceCodecs;
use crate::devices::telemetry::Telemetry;
use device_connections::ConnectionReporter;
use rate_limit::RateLimit;
use received_message::MessageNumbers;
use spalla_broker::hooks::Verdict;
use spalla_broker::message::Qos;
use spalla_consensus::GroupRef;
use spalla_engine::local_time;
use spalla_service::passwords::PasswordChecker;
use spalla_shared::device::Profile;
use spalla_shared::id::{DeviceId, NodeId};
use spalla_shared::resource::Device;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::DeviceClock;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

pub struct IngressOptions {
    pub node: NodeId,
    /// Boot number of this gateway. Makes session numbers unique across restarts.
    pub boot: u64,
    /// This gateway joined a running mesh, so it first has to apply the older entries of the log.
    pub joined: bool,
    /// Accepts clients without a password as the device that they name. For test setups only.
    pub allow_anonymous: bool,
    /// Events of one device per day; a device that sends more is slowed down.
    pub events_per_day: u32,
    /// After this time without a leader of the mesh group, the site group takes urgent events instead.
    pub isolation_timeout: Duration,
}

pub struct Ingress {
    options: IngressOptions,
    /// The mesh group, which holds all resources.
    mesh: GroupRef,
    /// The group of this site.
    site: Option<GroupRef>,
    telemetry: Arc<Telemetry>,
    acks: Arc<AckRouter>,
    passwords: PasswordChecker,
    rate: RateLimit<DeviceId>,
    connections: ConnectionReporter,
    codecs: DeviceCodecs,
    mqtt_logins: mqtt_logins::LoginSessions,
    client_audit: Arc<ClientAuditBuffer>,
    watch: Arc<MessageWatch>,
    proposals: Arc<Proposals>,
    counters: IngressCounters,
    started_at: Instant,
    message_numbers: MessageNumbers,
}

impl Ingress {
    pub fn new(
        options: IngressOptions,
        mesh: GroupRef,
        site: Option<GroupRef>,
        telemetry: Arc<Telemetry>,
        acks: Arc<AckRouter>,
    ) -> Arc<Self> {
        let connections = ConnectionReporter::new(options.node, telemetry.clone());
        Arc::new(Self {
            rate: RateLimit::new(options.events_per_day),
            options,
            mesh,
            site,
            telemetry,
            acks,
            passwords: PasswordChecker::default(),
            connections,
            codecs: DeviceCodecs::default(),
            mqtt_logins: mqtt_logins::LoginSessions::default(),
            client_audit: Arc::default(),
            watch: Arc::default(),
            proposals: Arc::default(),
            counters: IngressCounters::default(),
            started_at: Instant::now(),
            message_numbers: MessageNumbers::default(),
        })
    }

    /// Keeps the log up to date about the devices that are connected to this gateway. Runs until dropped; spawn it once.
    pub async fn report_connections(self: Arc<Self>) {
        let groups: Vec<GroupRef> = self.groups().cloned().collect();
        self.connections.run(&groups).await;
    }

    /// Resolves once the log reflects all current connections. Without a quorum that may never happen.
    pub async fn connections_synced(&self) {
        let groups: Vec<GroupRef> = self.groups().cloned().collect();
        self.connections.synced(&groups).await;
    }

    pub fn watch(&self) -> Arc<MessageWatch> {
        self.watch.clone()
    }

    /// Denied requests of clients, for the audit trail.
    pub fn client_audit(&self) -> Arc<ClientAuditBuffer> {
        self.client_audit.clone()
    }

    pub fn proposals(&self) -> Arc<Proposals> {
        self.proposals.clone()
    }

    pub fn counters(&self) -> IngressCounts {
        self.counters.read()
    }

    /// The mesh group, which learns about new resources first, then the group of this site.
    fn groups(&self) -> impl Iterator<Item = &GroupRef> {
        std::iter::once(&self.mesh).chain(&self.site)
    }

    /// The clock of a device, for times that it reports without an offset.
    fn clock_of(&self, device: &DeviceId, received_at: Timestamp) -> DeviceClock {
        let states = self.groups().map(|group| group.state().read());
        let rules = states.filter(|state| !state.sites.is_empty()).map(|state| local_time::of_site(&state, &device.site()).rules).next();
        DeviceClock { rules: rules.unwrap_or_default(), received_at }
    }

    /// Looks up a declared device and its profile.
    fn lookup<T>(&self, device: &DeviceId, pick: impl FnOnce(&Device, Option<&Profile>) -> T) -> Option<T> {
        self.groups()
            .find_map(|group| {
                let state = group.state().read();
                let device = &state.devices.get(device)?.device;
                Some((device.clone(), state.profiles.get(&device.profile).cloned()))
            })
            .map(|(device, profile)| pick(&device, profile.as_deref()))
    }
}

/// The gateway has handled the message itself. If service clients are declared, it is also routed to subscribers, see
/// [`service_clients`].
const HANDLED: Verdict = Verdict::Accept { route: false };

/// Rejects a message for now. Only QoS 1 and 2 clients resend it, because they wait for an acknowledgement.
fn reject_for_now(qos: Qos, reason: &'static str) -> Verdict {
    match qos {
        Qos::AtMostOnce => Verdict::Reject(reason),
        Qos::AtLeastOnce | Qos::ExactlyOnce => Verdict::RetryLater(reason),
    }
}

#[cfg(test)]
mod tests;
