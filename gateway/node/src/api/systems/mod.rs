//! Other systems: connections, webhooks, MQTT clients and the mail server.

mod channels;
pub mod connections;
pub mod connectors;
pub mod mail;
mod recordings;
pub mod secrets;
pub mod service_clients;
pub mod webhooks;

use super::Routes;

pub fn routes() -> Routes {
    channels::routes()
        .merge(connections::routes())
        .merge(connectors::routes())
        .merge(mail::routes())
        .merge(recordings::routes())
        .merge(secrets::routes())
        .merge(service_clients::routes())
        .merge(webhooks::routes())
}
