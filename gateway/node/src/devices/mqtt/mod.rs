//! The driver for MQTT, which has every device that no other driver claims. It authenticates and authorises the clients of this gateway's
//! broker, decodes their messages, and encodes commands. Reports and commands pass through the seam like those of every driver; logins,
//! topics and service clients also need the replicated state, which is why this driver is not in `spalla_drivers`.
//!
//! ```text
//! broker -> hooks: logins, permissions
//!   message of a device         -> native_messages, or convention_messages if its profile has a convention -> Gateway
//!   message of a service client -> service_clients: checked against its rules
//!   announcement of a bridge    -> discovered_devices -> device_admission
//! broker <- link: a command in the native contract, or by the convention
//! ```

mod codecs;
mod convention_messages;
mod counters;
pub mod device_admission;
mod discovered_devices;
mod door_subscriptions;
pub mod home_assistant_templates;
mod home_assistant_words;
mod hooks;
pub mod joined_proposals;
mod link;
mod logins;
mod native_messages;
mod service_clients;
pub mod tls_reload;

pub use discovered_devices::{Proposals, ProposedDevice};
pub use link::{MqttLink, Sessions};
pub use logins::LoginOptions;
pub use message_watch::{MessageWatch, WatchPage, WatchedMessage};

use super::hub::DeviceHub;
use super::message_watch;
use super::telemetry::Telemetry;
use crate::ingress::Ingress;
use codecs::DeviceCodecs;
use counters::MqttCounters;
use logins::Logins;
use spalla_broker::hooks::Verdict;
use spalla_broker::message::Message;
use spalla_broker::server::Broker;
use spalla_drivers::{Answer, Gateway, Reception};
use spalla_service::metric::{Counter, Metric};
use spalla_service::tasks::Tasks;
use std::ops::Deref;
use std::sync::Arc;

/// The hooks of the broker.
pub struct MqttDriver {
    pub watch: Arc<MessageWatch>,
    pub proposals: Arc<Proposals>,
    gateway: Arc<dyn Gateway>,
    hub: Arc<DeviceHub>,
    ingress: Arc<Ingress>,
    /// For the format that each device uses.
    telemetry: Arc<Telemetry>,
    logins: Arc<Logins>,
    codecs: DeviceCodecs,
    counters: Arc<MqttCounters>,
    /// Also counts the events that are too large for the log.
    oversize: Counter,
}

impl MqttDriver {
    pub fn new(options: LoginOptions, hub: &Arc<DeviceHub>) -> Arc<Self> {
        let counters = Arc::new(MqttCounters::default());
        Arc::new(Self {
            watch: hub.watch.clone(),
            proposals: Arc::default(),
            gateway: hub.default_port(),
            hub: hub.clone(),
            ingress: hub.ingress.clone(),
            telemetry: hub.telemetry.clone(),
            logins: Arc::new(Logins::new(options, hub.ingress.clone(), counters.clone())),
            codecs: DeviceCodecs::default(),
            counters,
            oversize: hub.metrics.counters.oversize.clone(),
        })
    }

    /// Starts the background tasks. `broker`: the one that has these hooks.
    pub fn start(&self, broker: &Arc<Broker>, tasks: &mut Tasks) {
        let mesh = &self.ingress.mesh;
        tasks.spawn("outdated sessions", self.logins.clone().end_outdated_sessions(broker.clone()));
        tasks.spawn("subscriptions of doors", door_subscriptions::watch(self.hub.clone(), broker.clone()));
        tasks.spawn("birth messages", convention_messages::publish_birth_messages(mesh.clone(), broker.clone()));
        tasks.spawn("admission of devices", device_admission::admit_by_policy(mesh.clone(), self.proposals.clone()));
    }

    pub fn metrics(&self) -> Vec<Metric> {
        self.counters.read()
    }
}

/// A message that is being processed.
struct ReceivedMessage<'a> {
    message: &'a Message,
    reception: Reception<'a>,
}

impl Deref for ReceivedMessage<'_> {
    type Target = Message;
    fn deref(&self) -> &Message {
        self.message
    }
}

/// The gateway has handled the message itself. If service clients are declared, it is also routed to subscribers, see
/// [`service_clients`].
const HANDLED: Verdict = Verdict::Accept { route: false };

fn verdict_of(answer: Answer) -> Verdict {
    match answer {
        Answer::Accepted => HANDLED,
        Answer::Refused(reason) => Verdict::Reject(reason),
        Answer::TryAgain(reason) => Verdict::RetryLater(reason),
    }
}

#[cfg(test)]
pub(super) mod tests;
