//! Other systems: connections, webhooks, MQTT clients and the mail server.

pub(crate) const ENDPOINTS: &[&[&crate::Declaration]] = &[];
