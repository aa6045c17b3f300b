//! Reports from a device to the gateway.

use crate::secret::DeviceSecret;
use async_trait::async_trait;
use spalla_shared::device::codes::Meaning;
use spalla_shared::device::wiring::{Host, Owner};
use spalla_shared::device::{AckStatus, Profile};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Device;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::DeviceClock;
use spalla_shared::value::Value;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use tokio::sync::broadcast;
use tokio::time::Instant;

/// The gateway, as one driver sees it. It refuses or ignores what the driver reports about a device of another driver.
#[async_trait]
pub trait Gateway: Send + Sync + 'static {
    /// The devices at this gateway's site that belong to the driver now.
    fn devices(&self) -> Vec<DeclaredDevice>;

    /// Cheap. Changes when the answer of [`Self::devices`], [`Self::secret`] or [`Self::is_owner`] may have changed.
    fn revision(&self) -> u64;

    /// Whether this gateway is the one of its site that connects a device. During an election, two can think so for a moment.
    fn is_owner(&self, owner: Owner) -> bool;

    /// `None`: the device has no key or login, or this gateway cannot read it yet.
    fn secret(&self, device: &DeviceId) -> Option<DeviceSecret>;

    /// The addresses of a host that this gateway may connect to.
    async fn resolve(&self, host: &Host) -> Result<Vec<SocketAddr>, String>;

    /// A client for HTTPS that trusts only the certificate with this fingerprint, in lower-case hexadecimal digits.
    fn pinned_client(&self, _sha256: &str) -> Option<reqwest::ClientBuilder> {
        None
    }

    /// What a code means at this device, whose `treat_as` outranks the driver. Pass every code through here: one that remains unknown is
    /// counted, and shown on the page of the device.
    fn interpret(&self, _device: &DeviceId, code: Code<'_>) -> Meaning {
        code.listed
    }

    /// The decisions about presented credentials from now on, at all readers.
    fn decisions(&self) -> broadcast::Receiver<Decision>;

    /// Shows installers why the device does not work, until the next call.
    fn problem(&self, device: &DeviceId, trouble: Option<Trouble>);

    /// Offers what a device has sent. `sample` is called only while somebody records the device.
    fn record(&self, _device: &DeviceId, _sample: &dyn Fn() -> Sample) {}

    /// The time of day that the gateways agree on.
    fn now(&self) -> Timestamp;

    /// Reads the times that a device reports without an offset.
    fn clock_of(&self, device: &DeviceId, received_at: Timestamp) -> DeviceClock;

    /// The device can receive commands at this gateway from now on, and so can the devices whose `bridge` it is.
    fn connected(&self, device: &DeviceId, connection: ConnectionId);

    /// The device is offline once all its connections have ended.
    fn disconnected(&self, device: &DeviceId, connection: ConnectionId);

    /// Whether the device is connected to this gateway through the driver, by itself or behind a bridge.
    fn is_connected(&self, device: &DeviceId) -> bool;

    /// Registers the arrival of a transmission. Call it once, as early as possible, and pass the result with everything that the
    /// transmission reports. After [`Answer::TryAgain`], report no more of it.
    fn receive<'a>(&self, transmission: Transmission<'a>) -> Reception<'a>;

    /// Something has happened at the device. Returns after the commit, if anything depends on the event. `name`: an event of its profile,
    /// or what [`Self::interpret`] has returned.
    async fn event(&self, device: &DeviceId, name: &str, event: Event, reception: &Reception<'_>) -> Answer;

    /// The value of a property. Returns after the commit, if anything depends on the property.
    async fn reading(&self, device: &DeviceId, property: &str, reading: Reading, reception: &Reception<'_>) -> Answer;

    /// The device answers a command.
    fn ack(&self, device: &DeviceId, ack: Ack);

    /// The device, or its bridge, reports whether it is in working order. Its readings are stale while it is not.
    ///
    /// `part`: the number of one of several such reports, which must all be `online`. A device behind a bridge is disconnected otherwise.
    fn availability(&self, device: &DeviceId, part: Option<usize>, online: bool, reception: &Reception<'_>);
}

#[derive(Clone, Debug)]
pub struct DeclaredDevice {
    pub device: Device,
    pub profile: Arc<Profile>,
}

/// A code or a topic, in the terms of the other party.
#[derive(Clone, Debug)]
pub struct Code<'a> {
    /// Operators read it, so it must have no card number and no name.
    pub text: &'a str,
    /// Of a report that may be read again, so that it is counted once.
    pub id: Option<&'a str>,
    /// What the driver, the profile or the connector makes of it.
    pub listed: Meaning,
}

impl<'a> Code<'a> {
    pub fn new(text: &'a str, listed: Meaning) -> Self {
        Self { text, id: None, listed }
    }

    pub fn unknown(text: &'a str) -> Self {
        Self::new(text, Meaning::default())
    }
}

#[derive(Clone, Debug)]
pub struct Decision {
    pub reader: DeviceId,
    pub is_granted: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trouble {
    /// Pages show the text `device-problem-CODE`.
    pub code: &'static str,
    /// What failed, and what to do.
    pub text: String,
}

impl Trouble {
    pub fn new(code: &'static str, text: impl Into<String>) -> Self {
        Self { code, text: text.into() }
    }
}

/// What another party has sent, for a recording.
#[derive(Clone, PartialEq)]
pub struct Sample {
    /// Which kind of message it is. Not redacted.
    pub about: String,
    pub content: Value,
}

impl Sample {
    pub fn new(about: impl Into<String>, content: impl Into<Value>) -> Self {
        Self { about: about.into(), content: content.into() }
    }
}

/// Chosen by the driver: higher for each new connection of a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConnectionId(pub u32);

/// What a sender transmits, and transmits again, as a whole. It may contain several reports, also about several devices.
#[derive(Clone, Copy, Debug, Default)]
pub struct Transmission<'a> {
    /// Sender, address and content together identify a transmission that is repeated after [`Answer::TryAgain`].
    pub sender: &'a str,
    /// Where it arrived, in the terms of the protocol. The audit trail names it when an event is not allowed.
    pub address: &'a str,
    pub content: &'a [u8],
    /// The sender repeats it until it is accepted or refused. Otherwise the answer is never [`Answer::TryAgain`].
    pub is_repeatable: bool,
    /// The sender has transmitted it before, perhaps to another gateway. A credential in it opens nothing unless its age is known.
    pub is_resend: bool,
    /// It describes a stored state, not a change that happens now.
    pub is_stored_state: bool,
    /// The trace that the sender has begun, as a W3C `traceparent`.
    pub traceparent: Option<&'a str>,
}

/// A transmission with what the gateway knows about its arrival. Made by [`Gateway::receive`] only.
#[derive(Debug)]
pub struct Reception<'a> {
    pub transmission: Transmission<'a>,
    /// When this copy arrived, by [`Gateway::now`].
    pub at: Timestamp,
    pub arrived: Instant,
    /// When the first copy arrived. `None`: this is the first one that the gateway knows of.
    pub first_at: Option<Timestamp>,
    /// When the first copy arrived, by the monotonic clock. For the first copy, this is `arrived`.
    pub first_arrived: Instant,
    /// The same for all copies, and otherwise unique since the gateway started.
    pub number: u64,
    /// The number of ids that its events have been given.
    pub id_count: AtomicU32,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    /// The device's id of the event, by which duplicates are recognised; at most 128 bytes.
    pub id: Option<Arc<str>>,
    /// By the clock of the device.
    pub time: Option<Timestamp>,
    /// The device has stored the event before sending it, or may have. It is recorded and opens nothing.
    pub historical: bool,
    /// At most [`DATA_SIZE_MAX`](spalla_shared::event::DATA_SIZE_MAX). The gateway verifies and removes a `token`, and names the holder of
    /// a `card`.
    pub data: Value,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Reading {
    pub value: Value,
    /// By the clock of the device.
    pub time: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Ack {
    pub of: Acknowledged,
    pub status: AckStatus,
    pub detail: Value,
}

/// The command that an acknowledgement answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Acknowledged {
    /// The one with this [id](crate::Command::id).
    Id(String),
    /// The same, but only if it has this name.
    IdAndName(String, Arc<str>),
    /// The one with this name that was sent last, for protocols without ids.
    LastSent(Arc<str>),
}

/// The answer to an event or a reading. The texts are for the sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Answer {
    /// Committed, or nothing depends on it. Acknowledge it to the device now, and not earlier.
    Accepted,
    /// The sender must not repeat it.
    Refused(&'static str),
    /// There is no quorum, or the device exceeds its rate. Do not acknowledge it, so that the sender repeats it.
    TryAgain(&'static str),
}
