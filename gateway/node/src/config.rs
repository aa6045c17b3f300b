//! Configuration of a gateway: a TOML file, overridden by `SPALLA_*` environment variables. Everything is validated before any port
//! opens.
//!
//! ```text
//! file -> SPALLA_* variables -> absolute paths (load) -> all problems at once (check)
//! ```

mod check;
mod devices;
mod load;
mod single_sign_on;

pub use check::{BrokerAddress, GATEWAYS_MAX, Problem};
pub use devices::{Bound, DeviceLimits, Devices, DevicesTls, TlsFiles};
pub use load::LoadError;

use crate::backup::{PublicKey, parse_public_keys};
use serde::{Deserialize, Serialize};
use spalla_consensus::Tuning;
use spalla_history::Retention;
use spalla_service::server::Tls;
use spalla_service::uplink::wire::Encoding;
use spalla_shared::id::{NodeId, SiteId};
use spalla_systems::mail::ServerInFile;
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroU16;
use std::path::PathBuf;

#[derive(Clone, Debug, Serialize, Deserialize, spalla_shared::SendSync)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// Where it was read from, absolute.
    #[serde(skip)]
    pub file: PathBuf,
    pub organisation: String,
    pub mesh: String,
    pub node: NodeId,
    pub site: SiteId,
    /// Folder for the Raft log, snapshots, history and MQTT sessions. Relative paths are relative to the configuration file.
    pub data: PathBuf,
    pub devices: Devices,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site_address: Option<SiteAddress>,
    pub peers: Peers,
    pub api: Api,
    #[serde(default)]
    pub single_sign_on: Option<spalla_service::single_sign_on::Settings>,
    #[serde(default)]
    pub cloud: Option<Cloud>,
    #[serde(default)]
    pub secrets: Secrets,
    pub credentials: CredentialKeys,
    /// Folder for the workbooks (.xlsx) that flows use.
    #[serde(default)]
    pub workbooks: Option<PathBuf>,
    #[serde(default)]
    pub notify: Notify,
    #[serde(default)]
    pub doors: Doors,
    #[serde(default)]
    pub http_calls: HttpCalls,
    #[serde(default)]
    pub history: Retention,
    #[serde(default)]
    pub backup: Backup,
    #[serde(default)]
    pub traces: Option<Traces>,
}

/// The address that moves between the gateways of this site.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SiteAddress {
    pub ip: Ipv4Addr,
    /// Browsers accept the certificate of the API at this address. Set by [`Config::load`].
    #[serde(skip)]
    pub serves_pages: bool,
}

impl SiteAddress {
    /// Its lines in the configuration file.
    pub fn section(ip: Ipv4Addr) -> String {
        format!("[site_address]\nip = \"{ip}\"\n")
    }

    pub fn is_usable(ip: Ipv4Addr) -> bool {
        !(ip.is_unspecified() || ip.is_loopback() || ip.is_multicast() || ip.is_broadcast())
    }
}

/// Traces of requests, device events and flows, for an OpenTelemetry collector.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Traces {
    /// Where the collector receives traces over HTTP, for example `http://collector:4318/v1/traces`.
    pub url: String,
    /// The share of requests, events and flows that is traced, 1 to 100 percent.
    #[serde(default = "sample_all")]
    pub sample_percent: u8,
    /// File with headers for each request, such as an API key: one `Name: value` on each line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headers_file: Option<PathBuf>,
    /// Certificates (PEM) of a private CA of the collector.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
}

fn sample_all() -> u8 {
    100
}

/// Backups that are downloaded from this gateway.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Backup {
    /// Public keys, `age1...`. If there are any, every backup is encrypted to them.
    pub encrypt_to: Vec<String>,
    /// Where scheduled backups are kept. `None`: `backups` in the data folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<PathBuf>,
}

impl Backup {
    /// Fails if one of the keys is invalid.
    pub fn public_keys(&self) -> Result<Vec<PublicKey>, String> {
        parse_public_keys(&self.encrypt_to)
    }
}

/// HTTP calls of flows.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct HttpCalls {
    /// Allows calls to loopback and link-local addresses and to other services on this machine, but never to the gateway's own ports.
    pub allow_local: bool,
}

/// Access decisions while the site is disconnected from the mesh.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Doors {
    /// How long the credentials of the mesh remain valid, hours, 0 to 720. Access rules outlast it, unless it is 0.
    pub offline_lease_h: u32,
}

impl Config {
    /// Address of the web interface, without a slash at the end.
    pub fn public_url(&self) -> String {
        let is_named = self.api.url.is_some() || !self.api.hosts.is_empty();
        match &self.site_address {
            Some(address) if address.serves_pages && !is_named => format!("https://{}:{}", address.ip, self.api.listen.port()),
            _ => self.url_without_site_address(),
        }
    }

    fn url_without_site_address(&self) -> String {
        if let Some(url) = &self.api.url {
            return url.clone();
        }
        let own = self.peers.gateways.iter().find(|gateway| gateway.node == self.node);
        let of_peers = || own.and_then(|gateway| gateway.address.rsplit_once(':')).map(|(host, _)| host.to_owned());
        // Without TLS, only this machine reaches the API.
        let (scheme, host) = match &self.api.tls {
            Some(_) => ("https", self.api.hosts.first().cloned().or_else(of_peers)),
            None => ("http", None),
        };
        let host = host.unwrap_or_else(|| "localhost".into());
        format!("{scheme}://{host}:{}", self.api.listen.port())
    }

    /// See [`Api::passkey_domain`].
    pub fn passkey_domain(&self) -> String {
        let of_url = || reqwest::Url::parse(&self.url_without_site_address()).ok().and_then(|url| url.host_str().map(str::to_owned));
        self.api.passkey_domain.clone().or_else(of_url).unwrap_or_default()
    }
}

impl Default for Doors {
    /// Covers a weekend: a link that fails on Friday evening is repaired on Monday.
    fn default() -> Self {
        Self { offline_lease_h: 72 }
    }
}

/// The mesh listener and all gateways of the mesh, including this one.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Peers {
    pub listen: SocketAddr,
    pub ca: PathBuf,
    pub certificate: PathBuf,
    pub key: PathBuf,
    /// Log entries between two snapshots, 100 to 1,000,000.
    #[serde(default)]
    pub snapshot_every: Option<u64>,
    /// Log entries kept after a snapshot, 100 to 1,000,000. A gateway that is further behind receives the snapshot.
    #[serde(default)]
    pub snapshot_keep: Option<u64>,
    /// Must be the same on every gateway.
    #[serde(default)]
    pub timing: Timing,
    /// Whether this gateway joined a running mesh. Then it never bootstraps a mesh; the replicated log defines the members.
    #[serde(default)]
    pub joined: bool,
    pub gateways: Vec<Gateway>,
}

impl Peers {
    pub fn tuning(&self) -> Tuning {
        let defaults = match self.timing {
            Timing::Lan => Tuning::lan(),
            Timing::Metro => Tuning::metro(),
            Timing::Wan => Tuning::wan(),
        };
        Tuning {
            snapshot_every: self.snapshot_every.unwrap_or(defaults.snapshot_every),
            snapshot_keep: self.snapshot_keep.unwrap_or(defaults.snapshot_keep),
            ..defaults
        }
    }
}

/// Network latency between the gateways. Determines the Raft timeouts: shorter ones replace a failed leader sooner, but cause
/// unnecessary elections on slow networks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Timing {
    /// One campus: round trips below 5 ms, and disks that sync within a few milliseconds.
    Lan,
    /// One metropolitan network: round trips below 30 ms.
    #[default]
    Metro,
    /// Round trips up to 150 ms.
    Wan,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Gateway {
    pub node: NodeId,
    pub site: SiteId,
    /// host:port of the mesh listener.
    pub address: String,
}

impl From<&Gateway> for spalla_consensus::Gateway {
    fn from(gateway: &Gateway) -> Self {
        Self { node: gateway.node, site: gateway.site.clone(), address: gateway.address.clone() }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Api {
    pub listen: SocketAddr,
    /// Further host names under which browsers and other clients reach the API. IP addresses, `localhost` and the names in the certificate
    /// are always accepted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    /// Address under which people reach the web interface, for links in messages: `https://spalla.example.com`. Default: the first of `hosts`, or
    /// the address in `peers.gateways`, with the port of `listen`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// Addresses of the reverse proxies whose `X-Forwarded-For` names the client.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub trusted_proxies: Vec<std::net::IpAddr>,
    /// Domain of the passkeys: the common end of the names of all gateways, such as `example.com`. A change makes all passkeys useless.
    /// Default: the host of `url`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passkey_domain: Option<String>,
    /// File with a bearer token that allows everything, at this gateway only: for whoever has access to its files.
    pub token_file: PathBuf,
    /// SHA-256 of the code with which the first operator logs in, hex. Has no effect once the mesh has a user account.
    #[serde(default)]
    pub setup_code: Option<String>,
    /// Required unless `listen` is a loopback address.
    #[serde(default)]
    pub tls: Option<Tls>,
}

/// MQTT broker of the cloud.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cloud {
    /// `mqtt://host:1883` or `mqtts://host:8883`.
    pub url: String,
    #[serde(default)]
    pub username: Option<String>,
    #[serde(default)]
    pub password_file: Option<PathBuf>,
    /// CA certificate of the broker, PEM; required for `mqtts`.
    #[serde(default)]
    pub ca: Option<PathBuf>,
    /// `"5"` or `"3.1.1"`.
    #[serde(default)]
    pub mqtt: MqttVersion,
    /// Encoding of the payloads, declared in the content type of each message.
    #[serde(default)]
    pub encoding: Encoding,
    /// Longest time between two attempts to connect, seconds. While an alarm waits, it is at most 5.
    #[serde(default = "reconnect_max_s")]
    pub reconnect_max_s: NonZeroU16,
    /// Accept requests of operators of the control plane. What they may do is limited by the API token `cloud` of the mesh.
    #[serde(default)]
    pub requests: bool,
    /// Public keys of the organisation, hex. With any, the control plane can change the configuration only with a signature.
    #[serde(default)]
    pub publisher_keys: Vec<String>,
}

impl Cloud {
    /// The broker at `url`, with the defaults for everything else.
    pub fn new(url: impl Into<String>) -> Self {
        Self {
            url: url.into(),
            username: None,
            password_file: None,
            ca: None,
            mqtt: MqttVersion::default(),
            encoding: Encoding::default(),
            reconnect_max_s: reconnect_max_s(),
            requests: false,
            publisher_keys: Vec::new(),
        }
    }
}

/// A control plane that comes back must not receive all connections at the same moment, but within a minute it must know which are missing.
fn reconnect_max_s() -> NonZeroU16 {
    const { NonZeroU16::new(30).expect("not zero") }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum MqttVersion {
    #[serde(rename = "3.1.1")]
    V4,
    #[default]
    #[serde(rename = "5")]
    V5,
}

/// Secrets of flows (`use.secrets`) and webhooks: one file per secret, named like the secret.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Secrets {
    #[serde(default)]
    pub folder: Option<PathBuf>,
}

/// Ed25519 key with which this gateway signs credentials and sessions. The others verify them with its public key, which is in the log.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CredentialKeys {
    /// File with the 32-byte seed, hex encoded.
    pub key_file: PathBuf,
}

/// Delivery of `notify.send`. Without a webhook, notifications are only recorded in the history.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Notify {
    /// URL that receives notifications as POST requests with JSON `{to, template, data, key}`.
    #[serde(default)]
    pub webhook: Option<String>,
    /// File with the secret that signs these requests, 24 to 64 bytes in base64. The signature follows Standard Webhooks.
    #[serde(default)]
    pub secret_file: Option<PathBuf>,
    /// Sends messages to everybody with an e-mail address, in place of the mail server of the mesh. The webhook gets the others.
    #[serde(default)]
    pub mail: Option<ServerInFile>,
    /// URL that gets a GET request every 20 s while the building of this gateway decides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heartbeat: Option<String>,
    /// Push services of your own, such as `https://push.example.com`. All others must be on the internet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub push_services: Vec<String>,
}

#[cfg(test)]
mod tests;
