//! The seam between a gateway and the protocols of its devices, and the drivers that need nothing but this seam.
//!
//! A driver translates and transports. It never decides whether a door opens, never repeats a command, and never accesses the log:
//! attempts, deadlines, rate limits, deduplication and the check of credentials are the gateway's, and the same for all drivers.
//!
//! ```text
//! device -> driver -> Gateway::event, reading -> commit -> Answer: accepted, refused, try again
//!                  -> Gateway::ack, availability, connected, disconnected
//! device <- driver <- Link::prepare, Outgoing::deliver -> Delivery: not sent, sent, uncertain
//! ```
//!
//! The driver for MQTT is `devices/mqtt` in `gateway/node`, because it needs the broker and the logins in the replicated state.

mod assignment;
mod bus;
mod commands;
mod crc;
mod driver;
pub mod memory;
pub mod modbus;
pub mod multipart;
pub mod onvif;
pub mod osdp;
pub mod redaction;
mod reporter;
mod reports;
pub mod samples;
mod secret;
pub mod sia;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod troubles;
pub mod zkteco;

pub use commands::{Command, Delivery, Link, NotSent, Outgoing};
pub use driver::Driver;
pub use reports::{
    Ack, Acknowledged, Answer, Code, ConnectionId, Decision, DeclaredDevice, Event, Gateway, Reading, Reception, Sample, Transmission,
    Trouble,
};
pub use secret::{DeviceSecret, Installation};

use bus::BusDriver;
use std::net::SocketAddr;
use std::sync::Arc;

/// The drivers of a gateway besides MQTT, one line for each. A device belongs to the first one that claims it, otherwise to MQTT.
/// `sia_listen`: where alarm panels reach this gateway.
pub fn registered(sia_listen: SocketAddr) -> Vec<Arc<dyn Driver>> {
    vec![
        BusDriver::<osdp::Peripheral>::new(),
        BusDriver::<modbus::Unit>::new(),
        Arc::new(onvif::OnvifDriver),
        Arc::new(sia::SiaDriver { listen: sia_listen }),
    ]
}
