//! The doors and readers of the benchmark, each with an MQTT connection of its own.

use super::company::Company;
use crate::device::{Device, Login};
use futures::StreamExt;
use serde_json::json;
use spalla_broker::client::{Client, ClientConfig, ClientEvent, Version};
use spalla_broker::message::{Message, Qos};
use spalla_shared::device::{Ack, AckStatus, CommandPayload, Format};
use spalla_shared::topic::DeviceTopic;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// Fewer than the logins of one address that a gateway checks at the same time.
const CONCURRENT_LOGINS: usize = 16;
const KEEP_ALIVE: Duration = Duration::from_secs(60);
/// With a shorter one, the attempts of thousands of devices would take the processor from a gateway that restarts.
const RECONNECT_DELAY_MAX: Duration = Duration::from_secs(5);

/// A command that a door has received.
pub struct Received {
    pub door: usize,
    pub command: CommandPayload,
    pub at: Instant,
}

/// All disconnect when this is dropped.
pub struct Devices {
    /// By door.
    readers: Vec<(Login, Client)>,
    pub received: mpsc::UnboundedReceiver<Received>,
}

impl Devices {
    /// `answer_delay`: the time that a door takes to execute a command.
    pub async fn connect(company: &Company, ports: &[u16], answer_delay: Duration) -> Self {
        let (received_tx, received) = mpsc::unbounded_channel();
        let connect = |door: usize| connect_both(door, company.logins(door, ports), answer_delay, received_tx.clone());
        let readers = futures::stream::iter(0..company.sites.len()).map(connect).buffered(CONCURRENT_LOGINS);
        Self { readers: readers.collect().await, received }
    }

    /// Sends the card when it is first polled, and returns whether the gateway has acknowledged it.
    pub fn present(&self, door: usize, card: &str) -> impl Future<Output = bool> + use<> {
        let (login, client) = self.readers[door].clone();
        let message = message(login.event_topic("presented"), json!({ "card": card }).to_string().into_bytes());
        async move { client.publish(message).await.is_ok() }
    }
}

/// Starts a door, and returns its reader.
async fn connect_both(
    door: usize,
    logins: [Login; 2],
    answer_delay: Duration,
    received: mpsc::UnboundedSender<Received>,
) -> (Login, Client) {
    let device = connect(&logins[0]).await;
    device.subscribe_to_commands().await.expect("the subscription is granted");
    tokio::spawn(async move {
        tokio::select! {
            () = run_door(door, device, answer_delay, received.clone()) => {}
            () = received.closed() => {}
        }
    });
    let Device { login, client, mut events, .. } = connect(&logins[1]).await;
    tokio::spawn(async move { while events.recv().await.is_some() {} });
    (login, client)
}

async fn connect(login: &Login) -> Device {
    let config = ClientConfig { keep_alive: KEEP_ALIVE, reconnect_delay_max: RECONNECT_DELAY_MAX, ..login.config(Version::V5) };
    let mut device = Device::start_connecting_with(login, config);
    device.wait_connected().await;
    device
}

/// Reports every command as done.
async fn run_door(door: usize, mut device: Device, answer_delay: Duration, received: mpsc::UnboundedSender<Received>) {
    while let Some(event) = device.events.recv().await {
        let ClientEvent::Message(incoming) = event else { continue };
        let at = Instant::now();
        let (format, command) = Format::read::<CommandPayload>(&incoming.payload).expect("a command");
        let ack = Ack { id: command.id.clone(), status: AckStatus::Done, detail: spalla_shared::value::Value::Null };
        let (client, ack) = (device.client.clone(), message(DeviceTopic::Ack(device.login.device()).to_string(), format.write(&ack)));
        tokio::spawn(async move {
            if !answer_delay.is_zero() {
                tokio::time::sleep(answer_delay).await;
            }
            client.publish(ack).await
        });
        if received.send(Received { door, command, at }).is_err() {
            return;
        }
    }
}

fn message(topic: String, payload: Vec<u8>) -> Message {
    Message { topic, payload: payload.into(), qos: Qos::AtLeastOnce, ..Message::default() }
}
