//! The commented configuration file of a gateway.

use super::{InitOptions, NewGateway};
use crate::config::{DeviceLimits, Devices, Gateway, Timing};
use spalla_history::{Kind, Retention};
use std::fmt::Write;

const DEVICE_CERTIFICATE: &str = "certificate = \"tls/devices.pem\"\nkey = \"tls/devices.key\"";

/// `spalla.toml` of the gateway `own`. `peers` are all gateways of the mesh, including `own`. `is_joining`: the mesh runs already.
/// `setup_code`: the hash of the code of the first operator, or empty.
pub fn config(options: &InitOptions, own: &NewGateway, peers: &[Gateway], is_joining: bool, setup_code: &str) -> String {
    let mut gateways = String::new();
    for gateway in peers {
        // Writing to a String cannot fail.
        let _ = write!(
            gateways,
            "\n[[peers.gateways]]\nnode = {}\nsite = {}\naddress = {}\n",
            gateway.node,
            quoted(gateway.site.as_str()),
            quoted(&gateway.address)
        );
    }
    let cloud = match &options.cloud_url {
        Some(url) if url.starts_with("mqtts://") => {
            format!("[cloud]\nurl = {}\n# CA certificate of the broker.\nca = \"tls/cloud-ca.pem\"\n", quoted(url))
        }
        Some(url) => format!("[cloud]\nurl = {}\n", quoted(url)),
        None => "# [cloud]\n# url = \"mqtts://cloud.example.com:8883\"\n".into(),
    };
    let device_listener = |port: Option<u16>| port.map(|port| quoted(&own.listen_address(port)));
    let plain = match device_listener(own.devices_port) {
        Some(address) => format!("listen = {address}"),
        None => "# listen = \"0.0.0.0:1883\"".into(),
    };
    let tls = match device_listener(own.devices_tls_port) {
        Some(address) => format!("[devices.tls]\nlisten = {address}\n{DEVICE_CERTIFICATE}"),
        None => format!("# [devices.tls]\n# listen = \"0.0.0.0:8883\"\n# {}", DEVICE_CERTIFICATE.replace('\n', "\n# ")),
    };
    let [sia, zkteco] = [("sia", Devices::SIA_PORT), ("zkteco", Devices::ZKTECO_PORT)].map(|(key, port)| match own.port_offset {
        0 => format!("# {key} = \"0.0.0.0:{port}\""),
        offset => format!("{key} = {}", quoted(&own.listen_address(port.saturating_add(offset)))),
    });
    format!(
        r#"# Configuration of gateway {node} at site {site_comment}. Relative paths are relative to this file.
# Environment variables override settings: SPALLA_API__LISTEN=127.0.0.1:9000 sets `listen` in [api].

# Names of the organisation and the mesh. They are part of the cloud topics: spalla/v1/{{organisation}}/{{mesh}}/...
organisation = {organisation}
mesh = {mesh}

# Never reuse a node id, even after the disk was replaced: the mesh would mistake the new gateway for the old one.
node = {node}
site = {site}

# Folder for the Raft log, snapshots, history and MQTT sessions. Use a disk that honours fsync.
data = "data"

# Folder for the .xlsx workbooks that flows read and append rows to. The leader writes them:
# use shared storage to keep one workbook for all sites.
workbooks = "workbooks"

# MQTT for devices (versions 3.1.1 and 5). Each device logs in with its own user name and password.
[devices]
# MQTT without TLS: anyone in the same network can record passwords and QR codes.
{plain}
# The same over WebSocket (subprotocol `mqtt`).
# websocket = "0.0.0.0:8083"
# Alarm panels (SIA DC-09, TCP and UDP) and ZKTeco devices. Each port is open only while such a device is declared.
# Default: 12300 and 8181, at the IP address of MQTT. Each gateway on a machine needs its own.
{sia}
{zkteco}
# Accept clients without a password. Anyone who can reach the port can then impersonate any device.
allow_anonymous = false

# MQTT over TLS. Devices verify the certificate with tls/devices-ca.pem: copy this file to them. Both listeners use the same certificate.
# With client_ca, a client certificate whose common name is a device id (`hq/reader-1`) or `client:NAME` replaces the password.
# client_required rejects clients without a certificate, and client_crl is a file with revocation lists. `kill -HUP` or
# POST /api/v1/listeners/reload reloads these files without ending sessions.
{tls}
# websocket = "0.0.0.0:8084"
# client_ca = "tls/devices-ca.pem"
# client_required = false
# client_crl = "tls/devices-crl.pem"

# Limits of the device listeners. gateway/docs/reference/broker.md describes all limits and their ranges.
# [devices.limits]
{limits}

# The address that moves between the gateways of this site. `spalla mesh address` sets it, together with their certificates.
# [site_address]
# ip = "10.0.0.10"

# HTTP API. TLS is required unless it listens on a loopback address.
[api]
listen = "127.0.0.1:{api_port}"
# Allows everything at this gateway. For the command line on this machine; people log in with `spalla login`.
token_file = "api.token"
{setup_code}# tls = {{ certificate = "tls/api.pem", key = "tls/api.key" }}
# Common end of the names of all gateways, for logins with passkeys. Never change it later.
# passkey_domain = "example.com"
# Reverse proxies whose X-Forwarded-For names the client.
# trusted_proxies = ["127.0.0.1"]

# Login with an identity provider (OpenID Connect): gateway/docs/reference/people.md describes all settings.
# [single_sign_on]
# issuer = "https://login.example.com/realms/acme"
# client_id = "spalla"
# client_secret_file = "single-sign-on.secret"
# [single_sign_on.roles]
# building-guards = ["guard"]

# The key with which this gateway signs credentials (QR codes, cards) and sessions. Keep it on this machine only.
[credentials]
key_file = "credentials.key"

# Secrets of flows and webhooks: one file per secret, named like the secret. gateway/docs/reference/security.md describes their content.
[secrets]
folder = "secrets"

# HTTP calls of flows reach other machines only. true also allows services on this machine, except the gateway itself.
# [http_calls]
# allow_local = false

# How long a site that is disconnected from the mesh keeps deciding access from its last known grants, hours (0 to 720).
# [doors]
# offline_lease_h = 72

# How long history is kept, at this gateway: days, and MB of each kind. The defaults fit an SD card of 16 GB and 1,000 visits a day. Expired audit
# records are deleted only after `spalla history export`, unless delete_unexported_audit is true. See gateway/docs/reference/operations.md.
# [history]
{history}

# Public keys to which every backup of this gateway is encrypted; `age-keygen -o backup-key.txt` creates a pair. Needed for a restore: the private key.
# [backup]
# encrypt_to = ["age1..."]
# folder = "/mnt/backups/spalla" # for scheduled backups, best on another disk; each gateway needs a folder of its own

# Traces of requests, device events and flows, for an OpenTelemetry collector such as Jaeger or Grafana Tempo.
# [traces]
# url = "http://collector:4318/v1/traces"
# sample_percent = 100
# headers_file = "traces.headers"
# ca = "tls/collector-ca.pem"

# Notifications are sent to this URL as POST requests with JSON {{to, template, data, key}}. Without it, they are only recorded.
# [notify]
# webhook = "https://example.com/hooks/spalla"
# File with the secret that signs these requests; create it with `openssl rand -base64 32`.
# secret_file = "webhook.secret"
# Called every 20 s while doors work, for a service that alerts you when the calls stop. A single gateway needs this.
# heartbeat = "https://example.com/ping/spalla"
# Push services in your own network. Those of browsers are on the internet, and need no entry.
# push_services = ["https://push.example.com"]
# A mail server for this gateway only, in place of that of the mesh (`spalla mail set`).
# `login` is a file in the folder `secrets` with `hosts`, `username` and `password`.
# [notify.mail]
# server = "smtps://mail.example.com"
# from = "Reception <reception@example.com>"
# login = "mail"

# MQTT broker of the cloud. Sites keep working without it.
# Further settings: username, password_file, ca (PEM; required for mqtts), mqtt ("5" or "3.1.1"), encoding ("cbor" or "json").
{cloud}
# Connections to the other gateways, with mutual TLS. The list of gateways is only used for the first contact; afterwards the
# replicated log defines the members and their addresses.
[peers]
{joined}listen = {peers}
ca = "tls/ca.pem"
certificate = "tls/node.pem"
key = "tls/node.key"
# Network latency between the gateways, the same on every gateway: "lan" (below 5 ms), "metro" (below 30 ms) or "wan" (up to 150 ms).
# Lower latency allows faster failover.
timing = {timing}
# Log entries between two snapshots, and log entries kept after a snapshot. A gateway that is further behind receives the snapshot.
# snapshot_every = 20000
# snapshot_keep = 5000
{gateways}"#,
        node = own.node,
        site_comment = own.site,
        organisation = quoted(&options.organisation),
        mesh = quoted(&options.mesh),
        site = quoted(own.site.as_str()),
        limits = default_limits(),
        history = default_retention(),
        joined = if is_joining { "# This gateway joined a running mesh, so it never bootstraps a new one.\njoined = true\n" } else { "" },
        timing = quoted(timing_name(options.timing)),
        api_port = own.api_port,
        setup_code = if setup_code.is_empty() {
            String::new()
        } else {
            format!(
                "# SHA-256 of the code with which the first operator logs in. It works until the first user account exists.\nsetup_code = {}\n",
                quoted(setup_code)
            )
        },
        peers = quoted(&own.listen_address(own.mesh_port)),
    )
}

fn timing_name(timing: Timing) -> &'static str {
    match timing {
        Timing::Lan => "lan",
        Timing::Metro => "metro",
        Timing::Wan => "wan",
    }
}

/// The most commonly changed limits with their defaults, as comments.
fn default_limits() -> String {
    let shown = ["connections", "connections_per_login", "packet_size", "publish_rate", "offline_queue", "session_expiry_s"];
    let bounds = DeviceLimits::default().bounds();
    let lines = bounds.iter().filter(|bound| shown.contains(&bound.name)).map(|bound| format!("# {} = {}", bound.name, bound.default));
    lines.collect::<Vec<_>>().join("\n")
}

/// The default retention of the history, as comments.
fn default_retention() -> String {
    let retention = Retention::default();
    let lines = Kind::ALL.map(|kind| {
        let (name, days, mb) = (kind.as_str(), retention.days(kind), retention.size_max(kind) / 1_000_000);
        format!("# {name}_days = {days}\n# {name}_mb = {mb}\n")
    });
    format!("{}# delete_unexported_audit = {}", lines.concat(), retention.delete_unexported_audit)
}

/// A TOML basic string. Names and addresses contain no control characters, so only quote and backslash need escaping.
fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}
