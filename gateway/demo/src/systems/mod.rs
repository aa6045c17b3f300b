//! What the gateways of the demo call: business systems, a service for text messages, and a mail server.

pub mod http_server;
pub mod mailbox;
pub mod other_systems;
