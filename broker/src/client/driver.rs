//! A common interface for rumqttc's two clients, v3.1.1 and v5.

use crate::client::{ClientConfig, ConfigError, OUTSTANDING_MAX, PACKET_SIZE_MAX};
use crate::clock;
use crate::message::{Message, Qos};
use crate::mqtt_version::Version;
use rumqttc::v5::mqttbytes::v5 as v5_packets;
use rumqttc::{TlsConfiguration, Transport, v5};
use std::time::Duration;

/// Capacity of rumqttc's request channel: all outstanding messages, plus subscriptions.
const REQUESTS_MAX: usize = OUTSTANDING_MAX * 4;
/// Highest packet id that rumqttc uses. It fails on an id that is still in use, so this is far above the number of
/// outstanding messages.
const PACKET_ID_MAX: u16 = 1000;
const CONNECT_TIMEOUT_S: u64 = 5;
const SESSION_EXPIRY_S: u32 = 24 * 3600;

/// The half that polls the connection.
pub(super) enum Driver {
    V4(Box<rumqttc::EventLoop>),
    V5(Box<v5::EventLoop>),
}

/// The half that sends requests. Never blocks.
pub(super) enum RequestSender {
    V4(rumqttc::AsyncClient),
    V5(v5::AsyncClient),
}

/// The events of rumqttc that the poll task handles.
pub(super) enum DriverEvent {
    Connected {
        session_present: bool,
    },
    /// A PUBLISH was sent with this packet id (0 at QoS 0). Reported in the order of the requests.
    Published(u16),
    /// A SUBSCRIBE was sent with this packet id.
    Subscribed(u16),
    Acknowledged {
        packet_id: u16,
        rejection: Option<String>,
    },
    SubAck {
        packet_id: u16,
        rejection: Option<String>,
    },
    Message(Message),
    /// The server closes the connection for this reason.
    ServerDisconnect(String),
    Other,
}

/// The request channel is full or closed.
pub(super) struct RequestNotAccepted;

pub(super) fn build(config: &ClientConfig) -> Result<(Driver, RequestSender), ConfigError> {
    let transport = match &config.tls {
        Some(tls) => Transport::tls_with_config(TlsConfiguration::Rustls(tls.load()?)),
        None => Transport::tcp(),
    };
    let keep_alive = config.keep_alive.max(Duration::from_secs(5));
    let mut network = rumqttc::NetworkOptions::new();
    network.set_tcp_nodelay(true);
    network.set_connection_timeout(CONNECT_TIMEOUT_S);
    match config.version {
        Version::V4 => {
            let mut options = rumqttc::MqttOptions::new(&config.client_id, &config.host, config.port);
            options.set_transport(transport).set_keep_alive(keep_alive).set_clean_session(config.clean_start);
            options.set_max_packet_size(PACKET_SIZE_MAX as usize, PACKET_SIZE_MAX as usize).set_inflight(PACKET_ID_MAX);
            if let Some(username) = &config.username {
                options.set_credentials(username, config.password.clone().unwrap_or_default());
            }
            if let Some(will) = &config.will {
                options.set_last_will(rumqttc::LastWill::new(&will.topic, will.payload.to_vec(), qos_to_v4(will.qos), will.retain));
            }
            let (client, mut events) = rumqttc::AsyncClient::new(options, REQUESTS_MAX);
            events.set_network_options(network);
            Ok((Driver::V4(Box::new(events)), RequestSender::V4(client)))
        }
        Version::V5 => {
            let mut options = v5::MqttOptions::new(&config.client_id, &config.host, config.port);
            options.set_transport(transport).set_keep_alive(keep_alive).set_clean_start(config.clean_start);
            options.set_max_packet_size(Some(PACKET_SIZE_MAX)).set_connection_timeout(CONNECT_TIMEOUT_S);
            options.set_outgoing_inflight_upper_limit(PACKET_ID_MAX).set_network_options(network);
            options.set_session_expiry_interval(Some(if config.clean_start { 0 } else { SESSION_EXPIRY_S }));
            if let Some(username) = &config.username {
                options.set_credentials(username, config.password.clone().unwrap_or_default());
            }
            if let Some(will) = &config.will {
                options.set_last_will(v5_packets::LastWill::new(
                    &will.topic,
                    will.payload.to_vec(),
                    qos_to_v5(will.qos),
                    will.retain,
                    None,
                ));
            }
            let (client, events) = v5::AsyncClient::new(options, REQUESTS_MAX);
            Ok((Driver::V5(Box::new(events)), RequestSender::V5(client)))
        }
    }
}

impl Driver {
    pub async fn poll(&mut self) -> Result<DriverEvent, String> {
        match self {
            Self::V4(events) => events.poll().await.map(event_from_v4).map_err(|error| error.to_string()),
            Self::V5(events) => events.poll().await.map(event_from_v5).map_err(|error| error.to_string()),
        }
    }

    /// Drops the connection and all requests of rumqttc. `Shared` knows which messages must be sent again.
    /// `clean` keeps a message that waits for its packet id (`collision`), which would block all later requests.
    pub fn reset(&mut self) {
        match self {
            Self::V4(events) => {
                events.clean();
                events.pending.clear();
                events.state.events.clear();
                events.state.collision = None;
            }
            Self::V5(events) => {
                events.clean();
                events.pending.clear();
                events.state.events.clear();
                events.state.collision = None;
            }
        }
    }
}

impl RequestSender {
    pub fn publish(&self, message: &Message) -> Result<(), RequestNotAccepted> {
        match self {
            Self::V4(client) => client
                .try_publish(&message.topic, qos_to_v4(message.qos), message.retain, message.payload.to_vec())
                .map_err(|_| RequestNotAccepted),
            Self::V5(client) => {
                let properties = v5_packets::PublishProperties {
                    message_expiry_interval: message
                        .expires_at
                        .map(|at| u32::try_from(at.since(clock::now()).div_ceil(1000)).unwrap_or(u32::MAX).max(1)),
                    response_topic: message.response_topic.clone(),
                    correlation_data: message.correlation_data.clone(),
                    user_properties: message.user_properties.clone(),
                    content_type: message.content_type.clone(),
                    payload_format_indicator: message.is_text.then_some(1),
                    ..v5_packets::PublishProperties::default()
                };
                client
                    .try_publish_with_properties(
                        &message.topic,
                        qos_to_v5(message.qos),
                        message.retain,
                        message.payload.clone(),
                        properties,
                    )
                    .map_err(|_| RequestNotAccepted)
            }
        }
    }

    pub fn subscribe(&self, filter: &str, qos: Qos) -> Result<(), RequestNotAccepted> {
        match self {
            Self::V4(client) => client.try_subscribe(filter, qos_to_v4(qos)).map_err(|_| RequestNotAccepted),
            Self::V5(client) => client.try_subscribe(filter, qos_to_v5(qos)).map_err(|_| RequestNotAccepted),
        }
    }

    pub fn unsubscribe(&self, filter: &str) -> Result<(), RequestNotAccepted> {
        match self {
            Self::V4(client) => client.try_unsubscribe(filter).map_err(|_| RequestNotAccepted),
            Self::V5(client) => client.try_unsubscribe(filter).map_err(|_| RequestNotAccepted),
        }
    }

    pub fn disconnect(&self) -> Result<(), RequestNotAccepted> {
        match self {
            Self::V4(client) => client.try_disconnect().map_err(|_| RequestNotAccepted),
            Self::V5(client) => client.try_disconnect().map_err(|_| RequestNotAccepted),
        }
    }
}

fn outgoing(outgoing: &rumqttc::Outgoing) -> DriverEvent {
    match outgoing {
        rumqttc::Outgoing::Publish(packet_id) => DriverEvent::Published(*packet_id),
        rumqttc::Outgoing::Subscribe(packet_id) => DriverEvent::Subscribed(*packet_id),
        _ => DriverEvent::Other,
    }
}

fn event_from_v4(event: rumqttc::Event) -> DriverEvent {
    use rumqttc::{Packet, SubscribeReasonCode};
    match event {
        rumqttc::Event::Outgoing(sent) => outgoing(&sent),
        rumqttc::Event::Incoming(packet) => match packet {
            Packet::ConnAck(packet) => DriverEvent::Connected { session_present: packet.session_present },
            Packet::PubAck(packet) => DriverEvent::Acknowledged { packet_id: packet.pkid, rejection: None },
            Packet::PubComp(packet) => DriverEvent::Acknowledged { packet_id: packet.pkid, rejection: None },
            Packet::SubAck(packet) => {
                let rejection = packet.return_codes.contains(&SubscribeReasonCode::Failure);
                DriverEvent::SubAck { packet_id: packet.pkid, rejection: rejection.then(|| "Failure".to_owned()) }
            }
            Packet::Publish(packet) => DriverEvent::Message(Message {
                topic: packet.topic,
                payload: packet.payload,
                qos: qos_from_number(packet.qos as u8),
                retain: packet.retain,
                ..Message::default()
            }),
            _ => DriverEvent::Other,
        },
    }
}

fn event_from_v5(event: v5::Event) -> DriverEvent {
    use v5_packets::{Packet, PubAckReason, PubRecReason, SubscribeReasonCode};
    match event {
        v5::Event::Outgoing(sent) => outgoing(&sent),
        v5::Event::Incoming(packet) => match packet {
            Packet::ConnAck(packet) => DriverEvent::Connected { session_present: packet.session_present },
            Packet::PubAck(packet) => {
                let is_accepted = matches!(packet.reason, PubAckReason::Success | PubAckReason::NoMatchingSubscribers);
                DriverEvent::Acknowledged { packet_id: packet.pkid, rejection: (!is_accepted).then(|| format!("{:?}", packet.reason)) }
            }
            Packet::PubRec(packet) => {
                if matches!(packet.reason, PubRecReason::Success | PubRecReason::NoMatchingSubscribers) {
                    DriverEvent::Other
                } else {
                    DriverEvent::Acknowledged { packet_id: packet.pkid, rejection: Some(format!("{:?}", packet.reason)) }
                }
            }
            Packet::PubComp(packet) => DriverEvent::Acknowledged { packet_id: packet.pkid, rejection: None },
            Packet::SubAck(packet) => {
                let rejection = packet.return_codes.iter().find(|code| !matches!(code, SubscribeReasonCode::Success(_)));
                DriverEvent::SubAck { packet_id: packet.pkid, rejection: rejection.map(|code| format!("{code:?}")) }
            }
            Packet::Publish(packet) => DriverEvent::Message(message_from_v5(packet)),
            Packet::Disconnect(packet) => {
                let text = packet.properties.and_then(|properties| properties.reason_string).unwrap_or_default();
                DriverEvent::ServerDisconnect(format!("{:?} {text}", packet.reason_code).trim_end().to_owned())
            }
            _ => DriverEvent::Other,
        },
    }
}

fn message_from_v5(packet: v5_packets::Publish) -> Message {
    let properties = packet.properties.unwrap_or_default();
    Message {
        topic: String::from_utf8_lossy(&packet.topic).into_owned(),
        payload: packet.payload,
        qos: qos_from_number(packet.qos as u8),
        retain: packet.retain,
        is_resend: false,
        expires_at: properties.message_expiry_interval.map(|seconds| clock::now().plus(u64::from(seconds) * 1000)),
        response_topic: properties.response_topic,
        correlation_data: properties.correlation_data,
        content_type: properties.content_type,
        is_text: properties.payload_format_indicator == Some(1),
        user_properties: properties.user_properties,
    }
}

fn qos_to_v4(qos: Qos) -> rumqttc::QoS {
    match qos {
        Qos::AtMostOnce => rumqttc::QoS::AtMostOnce,
        Qos::AtLeastOnce => rumqttc::QoS::AtLeastOnce,
        Qos::ExactlyOnce => rumqttc::QoS::ExactlyOnce,
    }
}

fn qos_to_v5(qos: Qos) -> v5::mqttbytes::QoS {
    match qos {
        Qos::AtMostOnce => v5::mqttbytes::QoS::AtMostOnce,
        Qos::AtLeastOnce => v5::mqttbytes::QoS::AtLeastOnce,
        Qos::ExactlyOnce => v5::mqttbytes::QoS::ExactlyOnce,
    }
}

fn qos_from_number(number: u8) -> Qos {
    match number {
        0 => Qos::AtMostOnce,
        1 => Qos::AtLeastOnce,
        _ => Qos::ExactlyOnce,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reset_ends_a_collision_of_packet_ids() {
        for version in [Version::V4, Version::V5] {
            let (mut driver, _requests) = build(&ClientConfig { version, ..ClientConfig::new("localhost", 1, "test") }).unwrap();
            match &mut driver {
                Driver::V4(events) => events.state.collision = Some(rumqttc::Publish::new("t", rumqttc::QoS::AtLeastOnce, "x")),
                Driver::V5(events) => events.state.collision = Some(v5_packets::Publish::default()),
            }
            driver.reset();
            match &driver {
                Driver::V4(events) => assert!(events.state.collision.is_none()),
                Driver::V5(events) => assert!(events.state.collision.is_none()),
            }
        }
    }
}
