//! The connection to the cloud broker, as the uplink uses it. It reconnects and resubscribes by itself.
//!
//! A publish that is pending when the connection breaks is abandoned, because it must not be sent later under an expired epoch. The
//! send window decides what is resent.

use crate::config::{BrokerAddress, Cloud, MqttVersion};
use async_trait::async_trait;
use spalla_broker::client::{Client, ClientConfig, ClientError, ClientEvent, ClientTls, Events};
use spalla_broker::essential;
use spalla_broker::message::{Message, Qos};
use spalla_broker::mqtt_version::Version;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};

/// A dead connection is detected after one and a half times this interval.
const KEEP_ALIVE: Duration = Duration::from_secs(10);
/// Longest delay between connection attempts while an alarm waits, and after a broker has rejected the subscriptions.
const URGENT_RECONNECT_DELAY_MAX: Duration = Duration::from_secs(5);
/// Time within which the broker must answer the subscriptions.
const SUBSCRIBE_TIMEOUT: Duration = Duration::from_secs(10);
/// Link events that the uplink has not processed yet.
const EVENTS_MAX: usize = 256;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    #[error("not connected to the cloud broker")]
    Down,
    #[error("the cloud broker rejected the message: {0}")]
    Rejected(String),
}

#[derive(Clone, Debug)]
pub enum LinkEvent {
    /// Connected, with all subscriptions granted.
    Up,
    Down(String),
    Message(Message),
}

#[async_trait]
pub trait CloudLink: Send + Sync + 'static {
    /// Resolves once the broker has acknowledged the message (QoS 1), or it is known that this will not happen.
    async fn publish(&self, message: Message) -> Result<(), LinkError>;

    /// Whether an alarm waits for the connection: then the link tries to connect every few seconds.
    fn set_urgent(&self, urgent: bool);
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConnectError {
    #[error("cloud.url: {0}")]
    Address(String),
    #[error("{0}")]
    File(String),
    #[error("cloud: {0}")]
    Client(String),
}

/// Connects to the broker in `cloud`. [`LinkEvent::Up`] follows once all `filters` are granted.
pub fn connect(
    cloud: &Cloud,
    client_id: &str,
    filters: Vec<String>,
    will: Option<Message>,
) -> Result<(Arc<dyn CloudLink>, mpsc::Receiver<LinkEvent>), ConnectError> {
    let BrokerAddress { host, port, tls } = BrokerAddress::parse(&cloud.url).map_err(ConnectError::Address)?;
    let mut config = ClientConfig::new(host, port, client_id);
    config.version = match cloud.mqtt {
        MqttVersion::V4 => Version::V4,
        MqttVersion::V5 => Version::V5,
    };
    config.keep_alive = KEEP_ALIVE;
    let reconnect_delay_max = Duration::from_secs(cloud.reconnect_max_s.get().into());
    config.reconnect_delay_max = reconnect_delay_max;
    config.will = will;
    config.username = cloud.username.clone();
    if let Some(file) = &cloud.password_file {
        let text = read(file)?;
        config.password = Some(String::from_utf8_lossy(&text).trim_end_matches(['\r', '\n']).to_owned());
    }
    if tls {
        let ca = cloud.ca.as_ref().ok_or_else(|| ConnectError::Address("an mqtts URL requires `cloud.ca`".into()))?;
        config.tls = Some(ClientTls { ca_pem: read(ca)?, identity_pem: None });
    }
    let (client, client_events) = Client::connect(config).map_err(|error| ConnectError::Client(error.to_string()))?;
    let disconnects = watch::Sender::new(0);
    let (events, received) = mpsc::channel(EVENTS_MAX);
    let link = MqttLink { client: client.clone(), disconnects: disconnects.subscribe(), reconnect_delay_max };
    tokio::spawn(essential::task("events of the uplink", forward_events(client, client_events, filters, events, disconnects)));
    Ok((Arc::new(link), received))
}

fn read(file: &Path) -> Result<Vec<u8>, ConnectError> {
    std::fs::read(file).map_err(|error| ConnectError::File(format!("{}: {error}", file.display())))
}

struct MqttLink {
    client: Client,
    /// Number of broken connections.
    disconnects: watch::Receiver<u64>,
    reconnect_delay_max: Duration,
}

#[async_trait]
impl CloudLink for MqttLink {
    async fn publish(&self, message: Message) -> Result<(), LinkError> {
        let mut disconnects = self.disconnects.clone();
        disconnects.borrow_and_update();
        if !self.client.is_connected() {
            return Err(LinkError::Down);
        }
        tokio::select! {
            outcome = self.client.publish(message) => outcome.map_err(|error| match error {
                ClientError::Closed => LinkError::Down,
                other => LinkError::Rejected(other.to_string()),
            }),
            _ = disconnects.changed() => Err(LinkError::Down),
        }
    }

    fn set_urgent(&self, urgent: bool) {
        let delay_max = if urgent { self.reconnect_delay_max.min(URGENT_RECONNECT_DELAY_MAX) } else { self.reconnect_delay_max };
        self.client.set_reconnect_delay_max(delay_max);
    }
}

/// Forwards the client's events as link events until the link is dropped.
async fn forward_events(
    client: Client,
    mut from: Events,
    filters: Vec<String>,
    to: mpsc::Sender<LinkEvent>,
    disconnects: watch::Sender<u64>,
) {
    loop {
        let event = tokio::select! {
            event = from.recv() => event,
            () = to.closed() => return client.disconnect().await,
        };
        let is_new_connection = matches!(event, Some(ClientEvent::Connected { .. }));
        let forwarded = match event {
            None => return,
            Some(ClientEvent::Message(message)) => LinkEvent::Message(message),
            Some(ClientEvent::Disconnected { reason }) => {
                disconnects.send_modify(|count| *count += 1);
                LinkEvent::Down(reason)
            }
            // The client renews subscriptions by itself, but does not return the result.
            Some(ClientEvent::Connected { .. }) => match tokio::time::timeout(SUBSCRIBE_TIMEOUT, subscribe(&client, &filters)).await {
                Ok(Ok(())) => LinkEvent::Up,
                Ok(Err(error)) => LinkEvent::Down(format!("the cloud broker rejected the subscriptions: {error}")),
                Err(_) => LinkEvent::Down("the cloud broker did not answer the subscriptions in time".into()),
            },
        };
        let not_subscribed = is_new_connection && client.is_connected() && matches!(forwarded, LinkEvent::Down(_));
        if to.send(forwarded).await.is_err() {
            return client.disconnect().await;
        }
        if not_subscribed {
            // Reconnect, but not faster than to an unreachable broker.
            let _ = tokio::time::timeout(URGENT_RECONNECT_DELAY_MAX, to.closed()).await;
            client.drop_connection();
        }
    }
}

async fn subscribe(client: &Client, filters: &[String]) -> Result<(), ClientError> {
    for filter in filters {
        client.subscribe(filter, Qos::AtLeastOnce).await?;
    }
    Ok(())
}
