//! `[devices]`: listeners, TLS and limits for devices and service clients.
//!
//! The TLS files are read only by [`TlsFiles::read`]: during validation, at the start and on each reload.

use serde::{Deserialize, Serialize};
use spalla_broker::server::{BrokerConfig, Limits, TlsListener};
use spalla_broker::tls::ServerTls;
use spalla_broker::trusted_hosts::TrustedHosts;
use spalla_service::pem;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The listeners for devices. At least one address is required, here or in `tls`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Devices {
    /// MQTT over plain TCP.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listen: Option<SocketAddr>,
    /// MQTT over WebSocket (subprotocol `mqtt`), without TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub websocket: Option<SocketAddr>,
    /// The receiver for alarm panels (SIA DC-09), over TCP and UDP, while one is declared. Default: port 12300.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sia: Option<SocketAddr>,
    /// Where ZKTeco terminals and access controllers call, over HTTP, while one is declared. Default: port 8181.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zkteco: Option<SocketAddr>,
    /// Accepts clients without user name and password. For test setups only: anyone who can reach the port can impersonate any device.
    #[serde(default)]
    pub allow_anonymous: bool,
    /// Host names of web pages that may connect over WebSocket, e.g. `dashboard.example.com`. Other clients are not restricted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub web_hosts: Vec<String>,
    /// Events of one device per day that are committed to the log, 50,000 to 17,280,000; default 200,000. A device that sends more is slowed
    /// down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub events_per_day: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<DevicesTls>,
    #[serde(default)]
    pub limits: DeviceLimits,
}

/// TLS 1.2 and 1.3 for devices, with one certificate for both listeners. At least one address is required.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DevicesTls {
    /// MQTT over TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listen: Option<SocketAddr>,
    /// MQTT over WebSocket over TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub websocket: Option<SocketAddr>,
    #[serde(flatten)]
    pub files: TlsFiles,
}

/// Certificate, key and client authentication of the TLS listeners. Can be reloaded at runtime.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TlsFiles {
    /// Certificate chain of the server, PEM, server certificate first.
    pub certificate: PathBuf,
    pub key: PathBuf,
    /// CA certificates for client authentication, PEM. The common name of a client certificate is a device id or `client:NAME`; such a
    /// client needs no password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_ca: Option<PathBuf>,
    /// Rejects clients without a certificate.
    #[serde(default)]
    pub client_required: bool,
    /// Certificate revocation lists of `client_ca`, PEM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_crl: Option<PathBuf>,
}

impl TlsFiles {
    /// Reads and validates the files. The error names the invalid file or setting.
    pub fn read(&self) -> Result<ServerTls, String> {
        let read = |path: &Path| std::fs::read(path).map_err(|error| format!("cannot read {}: {error}", path.display()));
        // Validated here first, because errors of the broker do not name the file.
        pem::certified_key(&self.certificate, &self.key)?;
        let tls = ServerTls {
            certificates_pem: read(&self.certificate)?,
            key_pem: read(&self.key)?,
            client_ca_pem: self.client_ca.as_deref().map(read).transpose()?,
            client_required: self.client_required,
            crl_pem: self.client_crl.as_deref().map(read).transpose()?,
        };
        tls.load().map_err(|error| error.to_string())?;
        Ok(tls)
    }
}

impl Devices {
    pub const SIA_PORT: u16 = 12_300;
    /// Not 8081, which the API of a second gateway on the same host has.
    pub const ZKTECO_PORT: u16 = 8_181;

    /// All configured addresses with their settings.
    pub fn addresses(&self) -> Vec<(&'static str, SocketAddr)> {
        let tls = self.tls.as_ref();
        let all = [
            ("devices.listen", self.listen),
            ("devices.websocket", self.websocket),
            ("devices.tls.listen", tls.and_then(|tls| tls.listen)),
            ("devices.tls.websocket", tls.and_then(|tls| tls.websocket)),
        ];
        all.into_iter().filter_map(|(setting, address)| Some((setting, address?))).collect()
    }

    pub fn sia_address(&self) -> SocketAddr {
        self.sia.unwrap_or_else(|| self.beside_mqtt(Self::SIA_PORT))
    }

    pub fn zkteco_address(&self) -> SocketAddr {
        self.zkteco.unwrap_or_else(|| self.beside_mqtt(Self::ZKTECO_PORT))
    }

    /// In no network that devices could not reach this gateway from before.
    fn beside_mqtt(&self, port: u16) -> SocketAddr {
        let widest = self.addresses().into_iter().map(|(_, address)| address.ip()).min_by_key(IpAddr::is_loopback);
        SocketAddr::new(widest.unwrap_or(IpAddr::V4(Ipv4Addr::LOCALHOST)), port)
    }

    /// Whether other machines can connect without TLS.
    pub fn is_plain_mqtt_open(&self) -> bool {
        self.listen.iter().chain(&self.websocket).any(|address| !address.ip().is_loopback())
    }

    /// Configuration of the embedded broker; `store` is its database file.
    pub fn broker_config(&self, store: PathBuf) -> Result<BrokerConfig, String> {
        let tls_listener = |address: fn(&DevicesTls) -> Option<SocketAddr>| -> Result<Option<TlsListener>, String> {
            let Some((tls, address)) = self.tls.as_ref().and_then(|tls| Some((tls, address(tls)?))) else { return Ok(None) };
            Ok(Some(TlsListener { address, tls: tls.files.read()? }))
        };
        Ok(BrokerConfig {
            tcp: self.listen,
            ws: self.websocket,
            tls: tls_listener(|tls| tls.listen)?,
            wss: tls_listener(|tls| tls.websocket)?,
            trusted_hosts: TrustedHosts::new(self.web_hosts.clone()),
            store: Some(store),
            limits: self.limits.limits(),
        })
    }

    pub(super) fn paths(&mut self) -> Vec<&mut PathBuf> {
        let Some(DevicesTls { files, .. }) = &mut self.tls else { return Vec::new() };
        let optional = files.client_ca.iter_mut().chain(files.client_crl.iter_mut());
        [&mut files.certificate, &mut files.key].into_iter().chain(optional).collect()
    }
}

/// A limit with its configured value, its default and its range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bound {
    pub name: &'static str,
    pub configured: Option<u64>,
    pub default: u64,
    pub min: u64,
    pub max: u64,
}

macro_rules! limits {
    ($($(#[$doc:meta])* $name:ident: $field:ident as $unit:ident,)*) => {
        /// Limits of the device listeners. The defaults and ranges are those of the broker.
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(deny_unknown_fields, default)]
        pub struct DeviceLimits {
            $($(#[$doc])* #[serde(skip_serializing_if = "Option::is_none")] pub $name: Option<u64>,)*
        }

        impl DeviceLimits {
            pub fn limits(&self) -> Limits {
                let mut limits = Limits::default();
                $(if let Some(value) = self.$name {
                    limits.$field = $unit(value);
                })*
                limits
            }

            /// All limits with their ranges.
            pub fn bounds(&self) -> Vec<Bound> {
                let clamped = |change: &dyn Fn(&mut Limits)| {
                    let mut limits = Limits::default();
                    change(&mut limits);
                    limits.clamped()
                };
                vec![$(Bound {
                    name: stringify!($name),
                    configured: self.$name,
                    default: Limits::default().$field.number(stringify!($unit)),
                    min: clamped(&|limits| limits.$field = $unit(0)).$field.number(stringify!($unit)),
                    max: clamped(&|limits| limits.$field = $unit(u64::MAX)).$field.number(stringify!($unit)),
                }),*]
            }
        }
    };
}

limits! {
    /// Concurrent connections.
    connections: connections as count,
    /// Connections whose client has not logged in yet.
    connections_without_login: connections_without_login as count,
    /// The same for each address; a /64 of IPv6 counts as one.
    connections_without_login_per_address: connections_without_login_per_address as count,
    /// Concurrent connections of one device or service client.
    connections_per_login: connections_per_principal as count,
    /// Sessions, connected or not.
    sessions: sessions as count,
    /// Disconnected sessions of one device or service client.
    sessions_per_login: sessions_per_principal as count,
    /// Maximum packet size, bytes.
    packet_size: packet_size as count,
    /// Unacknowledged QoS 1 and 2 messages per client and direction.
    in_flight: in_flight as count,
    /// Subscriptions per client.
    subscriptions: subscriptions as count,
    /// PUBLISH packets per second and client; 0: unlimited.
    publish_rate: publish_rate as count,
    /// Topic aliases per MQTT 5 client.
    topic_aliases: topic_aliases as count,
    /// Queued messages per connected client; a client with a longer queue is disconnected as too slow.
    outgoing_queue: outgoing_queue as count,
    /// Size of these messages, bytes.
    outgoing_bytes: outgoing_bytes as count,
    /// Queued messages per disconnected client.
    offline_queue: offline_queue as count,
    /// Levels per topic.
    topic_levels: topic_levels as count,
    /// Retained messages.
    retained_messages: retained_messages as count,
    /// Retained messages of one device or service client.
    retained_messages_per_login: retained_messages_per_principal as count,
    /// Total size of retained messages, bytes.
    retained_bytes: retained_bytes as count,
    /// Maximum size of broker.db, bytes.
    store_bytes: store_bytes as count,
    /// Maximum session expiry interval, seconds.
    session_expiry_s: session_expiry as seconds,
    /// Timeout of each step of a new connection (TLS, WebSocket, CONNECT packet, password check), milliseconds.
    connect_timeout_ms: connect_timeout as milliseconds,
    /// Time to receive one packet completely, milliseconds.
    packet_timeout_ms: packet_timeout as milliseconds,
    /// Timeout of a write to a client that does not read, milliseconds.
    write_timeout_ms: write_timeout as milliseconds,
    /// Maximum keep-alive of MQTT 5 clients, seconds; 0: unlimited.
    keep_alive_max_s: keep_alive_max as seconds,
    /// After a restart of the gateway: how long clients may take to reconnect before their wills are published, seconds.
    will_grace_s: will_grace as seconds,
    /// User names and addresses for which failed logins are tracked.
    login_throttle_entries: login_throttle_entries as count,
    /// Interval of the `$SYS/broker/…` statistics, seconds; 0: disabled.
    sys_interval_s: sys_interval as seconds,
}

fn count<T: TryFrom<u64> + Number>(value: u64) -> T {
    T::try_from(value).unwrap_or(T::LARGEST)
}
fn seconds(value: u64) -> Duration {
    Duration::from_secs(value)
}
fn milliseconds(value: u64) -> Duration {
    Duration::from_millis(value)
}

/// A limit as a number, in the unit of the configuration file.
trait Number: Copy {
    const LARGEST: Self;
    fn number(self, unit: &str) -> u64;
}

macro_rules! numbers {
    ($($type:ty),*) => {
        $(impl Number for $type {
            const LARGEST: Self = <$type>::MAX;
            fn number(self, _unit: &str) -> u64 {
                u64::try_from(self).unwrap_or(u64::MAX)
            }
        })*
    };
}
numbers!(u16, u32, u64, usize);

impl Number for Duration {
    const LARGEST: Self = Self::MAX;
    fn number(self, unit: &str) -> u64 {
        if unit == "seconds" { self.as_secs() } else { u64::try_from(self.as_millis()).unwrap_or(u64::MAX) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drivers_listen_only_where_mqtt_does() {
        for ip in ["127.0.0.1", "[::1]", "192.0.2.7", "0.0.0.0"] {
            let devices = Devices { listen: format!("{ip}:1883").parse().ok(), ..Devices::default() };
            assert_eq!(format!("{} {}", devices.sia_address(), devices.zkteco_address()), format!("{ip}:12300 {ip}:8181"));
        }
    }

    #[test]
    fn defaults_are_within_bounds_and_configured_values_are_used() {
        for bound in DeviceLimits::default().bounds() {
            assert!(bound.min <= bound.default && bound.default <= bound.max && bound.min < bound.max, "{bound:?}");
        }
        assert_eq!(DeviceLimits::default().limits(), Limits::default());
        let configured =
            DeviceLimits { connections: Some(7), session_expiry_s: Some(60), write_timeout_ms: Some(1500), ..Default::default() };
        let limits = configured.limits();
        assert_eq!((limits.connections, limits.session_expiry), (7, Duration::from_secs(60)));
        assert_eq!(limits.write_timeout, Duration::from_millis(1500));
    }

    /// `docs/reference/broker.md` lists every limit with its default and range.
    #[test]
    fn every_limit_is_documented() {
        let page = include_str!("../../../docs/reference/broker.md");
        for Bound { name, default, min, max, .. } in DeviceLimits::default().bounds() {
            let row = format!("| `{name}` | {default} | {min} to {max} |");
            assert!(page.contains(&row), "gateway/docs/reference/broker.md has no row\n{row}");
        }
    }
}
