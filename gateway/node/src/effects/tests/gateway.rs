//! A gateway for tests, with the door on one of two drivers.

use super::*;
use crate::devices::hub::{DeviceHub, DeviceOptions};
use crate::devices::mqtt::{LoginOptions, MqttDriver, Sessions};
use crate::effects::messenger::{Messenger, Writer};
use crate::ingress::Ingress;
use spalla_broker::hooks::Principal;
use spalla_drivers::memory::{MemoryDriver, Wire};
use spalla_drivers::{Acknowledged, Answer};
use spalla_service::metric;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Driver {
    Mqtt,
    Memory,
}

/// One boot of a gateway; dropping it stops its tasks.
pub struct Gateway {
    pub hub: Arc<DeviceHub>,
    pub mqtt: Arc<MqttDriver>,
    /// The messages that have reached MQTT devices.
    pub messages: mpsc::UnboundedReceiver<Message>,
    pub tasks: Tasks,
    pub connections: crate::effects::Connections,
    broker: Arc<FakeBroker>,
    /// With it, all declared devices belong to the driver in memory.
    wire: Option<Wire>,
}

impl Gateway {
    pub fn start(group: &Arc<LocalGroup>, boot: u64) -> Self {
        Self::on(Driver::Mqtt, group, boot)
    }

    pub fn start_with(group: &Arc<LocalGroup>, boot: u64, secrets: SecretFolder, webhook: Option<Webhook>) -> Self {
        Self::new(Driver::Mqtt, group, boot, EVENTS_PER_DAY_DEFAULT, secrets, webhook)
    }

    pub fn on(driver: Driver, group: &Arc<LocalGroup>, boot: u64) -> Self {
        Self::new(driver, group, boot, EVENTS_PER_DAY_DEFAULT, SecretFolder::default(), None)
    }

    pub fn new(
        driver: Driver,
        group: &Arc<LocalGroup>,
        boot: u64,
        events_per_day: u32,
        secrets: SecretFolder,
        webhook: Option<Webhook>,
    ) -> Self {
        let profiles = group.state().read().profiles.keys().cloned().collect();
        let (memory, wire) = (driver == Driver::Memory).then(|| MemoryDriver::new(profiles)).unzip();
        let hub = hub(group, boot, events_per_day, memory.into_iter().map(|memory| memory as _).collect());
        let (broker, messages) = FakeBroker::new();
        let mut tasks = Tasks::default();
        hub.start_drivers(&mut tasks, Default::default());
        let connections = connections(secrets.clone());
        tasks.spawn("dispatcher", dispatcher(group, &hub, broker.clone(), secrets, connections.clone(), webhook).run());
        Self { mqtt: mqtt_driver(&hub), hub, messages, tasks, connections, broker, wire }
    }

    /// The next command that reaches the door.
    pub async fn next_delivery(&mut self) -> CommandPayload {
        match &mut self.wire {
            Some(wire) => in_time(wire.commands.recv()).await.1,
            None => command_in(&self.next_message().await),
        }
    }

    pub fn try_delivery(&mut self) -> Option<CommandPayload> {
        match &mut self.wire {
            Some(wire) => wire.commands.try_recv().ok().map(|(_, command)| command),
            None => self.messages.try_recv().ok().as_ref().map(command_in),
        }
    }

    /// Makes the next `count` deliveries fail.
    pub fn fail(&self, fault: Fault, count: u32) {
        let error = match fault {
            Fault::Cut => DeliverError::NotConnected,
            Fault::Busy => DeliverError::NotSubscribed,
            Fault::Rejected => DeliverError::Rejected,
            Fault::ConfirmationLost => DeliverError::Closed,
        };
        match &self.wire {
            Some(wire) => wire.fail(fault, count),
            None => *self.broker.failing.lock() = Some((error, count)),
        }
    }

    /// The door answers through its driver. `false` if no executor waits for that.
    pub async fn acknowledge(&self, id: &str, status: AckStatus) -> bool {
        let (matched, detail) = (&self.hub.metrics.counters.acks_matched, Value::Null);
        let before = matched.get();
        if self.wire.is_some() {
            let ack = spalla_drivers::Ack { of: Acknowledged::Id(id.into()), status, detail };
            assert_eq!(self.send(Frame::Ack(ack)).await, Answer::Accepted);
        } else {
            let payload = Format::Json.write(&spalla_shared::device::Ack { id: id.into(), status, detail });
            assert_eq!(self.publish(DeviceTopic::Ack(door()), payload).await, Verdict::Accept { route: false });
        }
        matched.get() > before
    }

    /// What `/metrics` shows for the driver of the door: commands that were done, unconfirmed, failed and unknown.
    pub fn command_counts(&self) -> [u64; 4] {
        let (mut registry, driver) = (metric::registry([]), if self.wire.is_some() { "memory" } else { "mqtt" });
        self.hub.metrics.register(&mut registry);
        let text = metric::encode(&registry);
        ["done", "unconfirmed", "failed", "unknown"].map(|outcome| {
            let series = format!("spalla_device_commands_total{{driver=\"{driver}\",outcome=\"{outcome}\"}} ");
            text.lines().find_map(|line| line.strip_prefix(&series)).expect("a series").parse().expect("a number")
        })
    }

    pub async fn next_message(&mut self) -> Message {
        in_time(self.messages.recv()).await
    }

    /// Publishes as an MQTT client with the login of the door.
    pub async fn publish(&self, topic: DeviceTopic, payload: Vec<u8>) -> Verdict {
        let message = Message { topic: topic.to_string(), payload: payload.into(), qos: Qos::AtLeastOnce, ..Message::default() };
        self.mqtt.publish(&door_principal(), &message).await
    }

    pub fn wire(&self) -> &Wire {
        self.wire.as_ref().expect("the door is on the driver in memory")
    }

    /// Sends as the door in memory.
    pub async fn send(&self, frame: Frame) -> Answer {
        self.wire().send(&door(), frame).await
    }
}

pub fn hub(group: &Arc<LocalGroup>, boot: u64, events_per_day: u32, drivers: Vec<Arc<dyn spalla_drivers::Driver>>) -> Arc<DeviceHub> {
    let options = DeviceOptions { events_per_day, isolation_timeout: Duration::from_secs(60) };
    DeviceHub::new(options, Ingress::new(NODE, boot, group.clone(), None), drivers)
}

pub fn mqtt_driver(hub: &Arc<DeviceHub>) -> Arc<MqttDriver> {
    MqttDriver::new(LoginOptions { joined: false, allow_anonymous: false }, hub)
}

pub fn dispatcher(
    group: &Arc<LocalGroup>,
    hub: &DeviceHub,
    broker: Arc<dyn Sessions>,
    secrets: SecretFolder,
    connections: crate::effects::Connections,
    webhook: Option<Webhook>,
) -> Dispatcher {
    let options = ExecutorOptions {
        node: NODE,
        boot: hub.ingress.boot,
        writer: Writer {
            letters: NO_LETTERS,
            signing_key: signed_claims::signing_key(&"07".repeat(32)).unwrap().into(),
            organisation: "acme".into(),
            public_url: "https://hq.example.com".into(),
        },
        issuer: "acme/three".into(),
        webhook,
        badge_key: None,
        takeover_wait: Duration::from_millis(200),
    };
    let deps = ExecutorDeps {
        telemetry: hub.telemetry.clone(),
        acks: hub.acks.clone(),
        presented_passes: hub.ingress.presented_passes.clone(),
        metrics: hub.metrics.clone(),
        http: HttpClient::new(LocalCalls::Allowed),
        messenger: Messenger { connections: connections.clone(), mail: None, secrets: secrets.clone(), push: None },
        connections,
        secrets,
        workbooks: None,
        history: None,
    };
    let links = hub.links(MqttLink::new(broker, group.clone(), hub.telemetry.clone()));
    let other_group = hub.ingress.groups().find(|other| other.id() != group.id()).cloned();
    let context = ExecutorContext::new(options, deps, links, group.clone(), other_group, std::sync::Weak::new());
    Dispatcher::new(context, ConcurrencyLimits::default())
}

/// These tests have no visits, work items or plans.
const NO_LETTERS: spalla_api::letters::Letters = spalla_api::letters::Letters {
    visit: |_| unreachable!(),
    badge: |_, _| unreachable!(),
    login: |_, _, _, _| unreachable!(),
    work: |_| unreachable!(),
    problem: |_, _| unreachable!(),
    emergency: |_| unreachable!(),
    choices: |_, _| unreachable!(),
    roll_call: |_| unreachable!(),
    test: |_| unreachable!(),
};

pub fn door_principal() -> Principal {
    Principal { client_id: "door".into(), name: format!("device:{DOOR}").into() }
}

async fn in_time<T>(delivery: impl Future<Output = Option<T>>) -> T {
    tokio::time::timeout(STEP_TIMEOUT, delivery).await.expect("nothing was delivered in time").expect("the driver is running")
}

fn command_in(message: &Message) -> CommandPayload {
    Format::read(&message.payload).expect("a command").1
}
