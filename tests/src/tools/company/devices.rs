//! The doors and readers of the company, each with an MQTT connection of its own.

use super::Company;
use super::setup::SETUP_TIMEOUT;
use crate::device::{Device, Login};
use crate::mesh::Mesh;
use crate::wait::until_within;
use futures::StreamExt;
use serde_json::Value;
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_broker::client::{Client, ClientConfig, ClientEvent, Version};
use spalla_broker::message::{Message, Qos};
use spalla_shared::device::{Ack, AckStatus, CommandPayload, Format};
use spalla_shared::topic::DeviceTopic;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

/// Fewer than the logins of one address that a gateway checks at the same time.
const CONCURRENT_LOGINS: usize = 16;
const KEEP_ALIVE: Duration = Duration::from_secs(60);
/// With a shorter one, the attempts of thousands of devices would take the processor from a gateway that restarts.
const RECONNECT_DELAY_MAX: Duration = Duration::from_secs(5);

/// A device that reports every command as done. It disconnects when it is dropped.
pub struct Simulated {
    login: Login,
    client: Client,
    task: JoinHandle<()>,
}

impl Simulated {
    /// `on_command` gets each command at once, also a repeated one. The answer follows after `answer_delay`.
    pub fn run(mut device: Device, answer_delay: Duration, mut on_command: impl FnMut(CommandPayload) + Send + 'static) -> Self {
        let login = device.login.clone();
        let client = device.client.clone();
        let task = tokio::spawn(async move {
            while let Some(event) = device.events.recv().await {
                let ClientEvent::Message(incoming) = event else { continue };
                let (format, command) = Format::read::<CommandPayload>(&incoming.payload).expect("a command");
                let ack = Ack { id: command.id.clone(), status: AckStatus::Done, detail: spalla_shared::value::Value::Null };
                on_command(command);
                let ack = message(DeviceTopic::Ack(device.login.device()).to_string(), format.write(&ack));
                let client = device.client.clone();
                tokio::spawn(async move {
                    if !answer_delay.is_zero() {
                        tokio::time::sleep(answer_delay).await;
                    }
                    client.publish(ack).await
                });
            }
        });
        Self { login, client, task }
    }

    /// Sends the event when it is first polled, and returns when the gateway has acknowledged it.
    pub fn publish(&self, event: &str, body: &Value) -> impl Future<Output = Result<(), String>> + use<> {
        let message = message(self.login.event_topic(event), body.to_string().into_bytes());
        let client = self.client.clone();
        async move { client.publish(message).await.map_err(|error| format!("{error:?}")) }
    }
}

impl Drop for Simulated {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// A command that a door has received.
pub struct Received {
    pub door: usize,
    pub command: CommandPayload,
    pub at: Instant,
}

pub struct Devices {
    /// The readers, by the number of their door.
    pub readers: Vec<Simulated>,
    pub received: mpsc::UnboundedReceiver<Received>,
    pub doors: Vec<Simulated>,
}

impl Devices {
    /// Returns when the gateways know that all are connected. `answer_delay` is the time that a door takes to execute a command.
    pub async fn connect(mesh: &Mesh, company: &Company, answer_delay: Duration) -> Self {
        let (received_tx, received) = mpsc::unbounded_channel();
        let connect_both = async |door: usize| {
            let [door_login, reader_login] = company.logins(door, mesh);
            let device = connect(&door_login).await;
            device.subscribe_to_commands().await.expect("the subscription is granted");
            let received_tx = received_tx.clone();
            let record = move |command| drop(received_tx.send(Received { door, command, at: Instant::now() }));
            (Simulated::run(device, answer_delay, record), Simulated::run(connect(&reader_login).await, Duration::ZERO, drop))
        };
        let (doors, readers) = futures::stream::iter(0..company.sites.len()).map(connect_both).buffered(CONCURRENT_LOGINS).unzip().await;
        wait_online(mesh, company).await;
        Self { readers, received, doors }
    }
}

async fn connect(login: &Login) -> Device {
    let config = ClientConfig { keep_alive: KEEP_ALIVE, reconnect_delay_max: RECONNECT_DELAY_MAX, ..login.config(Version::V5) };
    let mut device = Device::start_connecting_with(login, config);
    device.wait_connected().await;
    device
}

/// Waits until the mesh group and the group of each site know that its devices are connected.
async fn wait_online(mesh: &Mesh, company: &Company) {
    for (index, node) in mesh.nodes.iter().enumerate() {
        let count = 2 * company.doors_at(index).len();
        for group in ["mesh".to_owned(), format!("site:{}", node.site)] {
            let site = Some(node.site.clone());
            let query = DeviceQuery { site, group: Some(group), online: Some(true), limit: Some(1), ..DeviceQuery::default() };
            until_within(SETUP_TIMEOUT, "all devices are online", async || {
                (node.api.try_call(ListDevices { query: query.clone() }).await?.total >= count).then_some(())
            })
            .await;
        }
    }
}

fn message(topic: String, payload: Vec<u8>) -> Message {
    Message { topic, payload: payload.into(), qos: Qos::AtLeastOnce, ..Message::default() }
}
