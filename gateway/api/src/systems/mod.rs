//! Other systems: connections, webhooks, MQTT clients and the mail server.

pub mod channels;
pub mod connections;
pub mod connectors;
pub mod mail;
pub mod recordings;
pub mod secrets;
pub mod service_clients;
pub mod webhooks;

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[
    channels::ENDPOINTS,
    connections::ENDPOINTS,
    connectors::ENDPOINTS,
    mail::ENDPOINTS,
    recordings::ENDPOINTS,
    secrets::ENDPOINTS,
    service_clients::ENDPOINTS,
    webhooks::ENDPOINTS,
];
