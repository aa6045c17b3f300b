//! Validation of the configuration before any port opens. Reports all problems at once, each with the setting and a fix.

use super::{Bound, Cloud, Config, Devices, Peers, SiteAddress};
use crate::uplink::rollout_signature;
use rustls_pki_types::UnixTime;
use spalla_history::{Kind, Retention};
use spalla_service::pem;
use spalla_shared::text_file::decode_unicode;
use spalla_shared::topic::{NAME_RULE, is_name};
use spalla_systems::notification_webhook;
use std::collections::BTreeSet;
use std::fmt;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

/// Maximum number of gateways in a mesh. The leader sends heartbeats to each.
pub const GATEWAYS_MAX: usize = spalla_engine::mesh::roster::MEMBERS_MAX;
/// Minimum length of the API token; shorter tokens can be guessed.
const TOKEN_LEN_MIN: usize = 32;
/// Allowed values of `snapshot_every` and `snapshot_keep`. With fewer entries, a gateway writes snapshots constantly; with more, a restart
/// replays the log for minutes.
const SNAPSHOT_ENTRIES: std::ops::RangeInclusive<u64> = 100..=1_000_000;

/// The maximum is 200 events per second, the other limit of a device. With less than the minimum, a device that exceeds it would be rejected
/// and not slowed down.
const EVENTS_PER_DAY: std::ops::RangeInclusive<u32> = 50_000..=17_280_000;

/// 30 days.
const OFFLINE_LEASE_H_MAX: u32 = 720;

/// Days that history can be kept. At least a week, so that a problem of a long weekend can still be examined.
const HISTORY_DAYS: std::ops::RangeInclusive<u32> = 7..=36_500;
/// Size of one kind of history, MB: from some days of a small site to the largest disk.
const HISTORY_MB: std::ops::RangeInclusive<u64> = 10..=10_000_000;

/// An invalid setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The setting, e.g. `peers.gateways[2].address`.
    pub setting: String,
    pub message: String,
    pub fix: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}; {}", self.setting, self.message, self.fix)
    }
}

impl Config {
    /// Validates all settings and the files that they name. Opens no port and writes nothing.
    pub fn check(&self) -> Result<(), Vec<Problem>> {
        let mut problems = Problems::default();
        problems.check_names(self);
        problems.check_listeners(self);
        problems.check_devices(&self.devices);
        problems.check_gateways(self);
        problems.check_mesh_certificates(self);
        problems.check_api(self);
        problems.check_files(self);
        if self.doors.offline_lease_h > OFFLINE_LEASE_H_MAX {
            let message = format!("{} hours is too long: revoked credentials would stay valid", self.doors.offline_lease_h);
            problems.report("doors.offline_lease_h", message, format!("use 0 to {OFFLINE_LEASE_H_MAX}"));
        }
        if let Some(address) = self.site_address.as_ref().filter(|address| !SiteAddress::is_usable(address.ip)) {
            let fix = "use an unused address in the network of the devices";
            problems.report("site_address.ip", format!("{} cannot move between gateways", address.ip), fix);
        }
        problems.check_history(&self.history);
        if let Err(reason) = self.backup.public_keys() {
            problems.report("backup.encrypt_to", reason, "use the public key that `age-keygen` prints, `age1...`");
        }
        if let Some(traces) = &self.traces {
            if !reqwest::Url::parse(&traces.url).is_ok_and(|url| matches!(url.scheme(), "http" | "https")) {
                let fix = "use the address where the collector receives traces over HTTP, e.g. http://collector:4318/v1/traces";
                problems.report("traces.url", format!("`{}` is not a URL", traces.url), fix);
            }
            if let Some(file) = &traces.headers_file {
                problems.check_permissions("traces.headers_file", file);
            }
            if !(1..=100).contains(&traces.sample_percent) {
                problems.report("traces.sample_percent", format!("{} is not allowed", traces.sample_percent), "use 1 to 100");
            }
        }
        if let Some(cloud) = &self.cloud {
            problems.check_cloud(cloud);
        }
        if let Some(single_sign_on) = &self.single_sign_on {
            problems.check_single_sign_on(single_sign_on);
        }
        if problems.0.is_empty() { Ok(()) } else { Err(problems.0) }
    }
}

/// Address of an MQTT broker: `mqtt://host[:port]` or `mqtts://host[:port]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerAddress {
    pub host: String,
    pub port: u16,
    pub tls: bool,
}

impl BrokerAddress {
    /// Parses a broker URL. The default ports are 1883 and 8883.
    pub fn parse(url: &str) -> Result<Self, String> {
        let (rest, tls) = match (url.strip_prefix("mqtt://"), url.strip_prefix("mqtts://")) {
            (Some(rest), _) => (rest, false),
            (_, Some(rest)) => (rest, true),
            _ => return Err("it must start with `mqtt://` or `mqtts://`".into()),
        };
        let rest = rest.trim_end_matches('/');
        if rest.contains(['/', '@', '?', ' ']) || rest.contains(char::is_control) {
            return Err("it may contain only host and port (use the settings `username` and `password_file` for credentials)".into());
        }
        let named_port = if rest.ends_with(']') { None } else { rest.rsplit_once(':') };
        let (host, port) = match named_port {
            Some((host, port)) => (host, port.parse().map_err(|_| format!("`{port}` is not a valid port"))?),
            None => (rest, if tls { 8883 } else { 1883 }),
        };
        let host = host.trim_start_matches('[').trim_end_matches(']');
        if host.is_empty() || port == 0 {
            return Err("host or port is missing".into());
        }
        Ok(Self { host: host.into(), port, tls })
    }
}

#[derive(Default)]
pub(super) struct Problems(Vec<Problem>);

impl Problems {
    pub(super) fn report(&mut self, setting: impl Into<String>, message: impl Into<String>, fix: impl Into<String>) {
        self.0.push(Problem { setting: setting.into(), message: message.into(), fix: fix.into() });
    }

    fn check_history(&mut self, retention: &Retention) {
        for kind in Kind::ALL {
            let (name, days, mb) = (kind.as_str(), retention.days(kind), retention.size_max(kind) / 1_000_000);
            if !HISTORY_DAYS.contains(&days) {
                let fix = format!("use {} to {}", HISTORY_DAYS.start(), HISTORY_DAYS.end());
                self.report(format!("history.{name}_days"), format!("{days} days is not allowed"), fix);
            }
            if !HISTORY_MB.contains(&mb) {
                let fix = format!("use {} to {}", HISTORY_MB.start(), HISTORY_MB.end());
                self.report(format!("history.{name}_mb"), format!("{mb} MB is not allowed"), fix);
            }
        }
    }

    fn check_names(&mut self, config: &Config) {
        let names = [("organisation", config.organisation.as_str()), ("mesh", &config.mesh), ("site", config.site.as_str())];
        for (setting, name) in names {
            if !is_name(name) {
                self.report(setting, format!("`{name}` is not a valid name"), NAME_RULE);
            }
        }
        if config.node.0 == 0 {
            self.report("node", "0 is not a valid node id", "use ids starting at 1, and never reuse one");
        }
    }

    fn check_listeners(&mut self, config: &Config) {
        let mut listeners = config.devices.addresses();
        listeners.extend(config.devices.sia.map(|address| ("devices.sia", address)));
        listeners.extend(config.devices.zkteco.map(|address| ("devices.zkteco", address)));
        listeners.extend([("peers.listen", config.peers.listen), ("api.listen", config.api.listen)]);
        for (index, (setting, address)) in listeners.iter().enumerate() {
            // Port 0 lets the system choose a port, as tests do.
            let conflict = listeners.iter().take(index).find(|(_, other)| address.port() != 0 && conflicts(address, other));
            if let Some((other, _)) = conflict {
                self.report(*setting, format!("{address} is already used by {other}"), "use a different port for each listener");
            }
        }
    }

    fn check_devices(&mut self, devices: &Devices) {
        if devices.addresses().is_empty() {
            self.report("devices", "no listener is configured", "set devices.listen, or devices.tls.listen with a certificate");
        }
        if let Some(tls) = &devices.tls {
            if tls.listen.is_none() && tls.websocket.is_none() {
                self.report("devices.tls", "no TLS listener is configured", "set devices.tls.listen or devices.tls.websocket");
            }
            self.check_permissions("devices.tls.key", &tls.files.key);
            // The address does not matter for the validation of the files.
            if let Err(message) = tls.files.read() {
                self.report(
                    "devices.tls",
                    message,
                    "use PEM files with the certificate chain and its key; with client_crl, also set client_ca",
                );
            }
        }
        if let Some(events) = devices.events_per_day.filter(|events| !EVENTS_PER_DAY.contains(events)) {
            let (min, max) = (EVENTS_PER_DAY.start(), EVENTS_PER_DAY.end());
            self.report(
                "devices.events_per_day",
                format!("{events} is out of range"),
                format!("use {min} to {max}, or remove the setting"),
            );
        }
        for Bound { name, configured, min, max, .. } in devices.limits.bounds() {
            if let Some(value) = configured.filter(|value| !(min..=max).contains(value)) {
                self.report(
                    format!("devices.limits.{name}"),
                    format!("{value} is out of range"),
                    format!("use {min} to {max}, or remove the setting"),
                );
            }
        }
    }

    fn check_gateways(&mut self, config: &Config) {
        let gateways = &config.peers.gateways;
        if gateways.len() > GATEWAYS_MAX {
            self.report("peers.gateways", format!("{} gateways are configured", gateways.len()), format!("use at most {GATEWAYS_MAX}"));
        }
        match gateways.iter().find(|gateway| gateway.node == config.node) {
            None => {
                self.report("node", format!("gateway {} is not among peers.gateways", config.node), "add it, on every gateway of the mesh")
            }
            Some(own) if own.site != config.site => self.report(
                "site",
                format!("`{}` differs from the site of this gateway in peers.gateways, `{}`", config.site, own.site),
                "use the same site in both",
            ),
            Some(_) => {}
        }
        let snapshots = [("peers.snapshot_every", config.peers.snapshot_every), ("peers.snapshot_keep", config.peers.snapshot_keep)];
        for (setting, entries) in snapshots {
            if let Some(entries) = entries
                && !SNAPSHOT_ENTRIES.contains(&entries)
            {
                let (min, max) = (SNAPSHOT_ENTRIES.start(), SNAPSHOT_ENTRIES.end());
                self.report(setting, format!("{entries} is out of range"), format!("use {min} to {max}, or remove the setting"));
            }
        }
        let (mut nodes, mut addresses) = (BTreeSet::new(), BTreeSet::new());
        for (index, gateway) in gateways.iter().enumerate() {
            let setting = |field: &str| format!("peers.gateways[{index}].{field}");
            if gateway.node.0 == 0 || !nodes.insert(gateway.node) {
                self.report(
                    setting("node"),
                    format!("{} is 0 or used twice", gateway.node),
                    "use a unique id for each gateway, starting at 1",
                );
            }
            if !is_name(gateway.site.as_str()) {
                self.report(setting("site"), format!("`{}` is not a valid site name", gateway.site), NAME_RULE);
            }
            if !is_host_port(&gateway.address) {
                self.report(setting("address"), format!("`{}` is not host:port", gateway.address), "use e.g. `10.0.0.2:7883`");
            } else if !addresses.insert(&gateway.address) {
                self.report(setting("address"), format!("{} is used twice", gateway.address), "use a unique address for each gateway");
            }
        }
    }

    fn check_mesh_certificates(&mut self, config: &Config) {
        let Peers { ca, certificate, key, .. } = &config.peers;
        let fix = "copy the files that `spalla init` created for this site";
        let roots = pem::roots(ca).map_err(|message| self.report("peers.ca", message, fix)).ok();
        self.check_permissions("peers.key", key);
        let chain = match pem::certified_key(certificate, key) {
            Ok(certified) => certified.cert,
            Err(message) => return self.report("peers.certificate", message, fix),
        };
        let expected = format!("node-{}", config.node);
        match pem::common_name(certificate) {
            Ok(name) if name == expected => {}
            Ok(name) => self.report(
                "peers.certificate",
                format!("issued for `{name}` instead of `{expected}`"),
                "use the certificate of this gateway",
            ),
            Err(message) => self.report("peers.certificate", message, fix),
        }
        let verifier = roots.and_then(|roots| {
            rustls::server::WebPkiClientVerifier::builder_with_provider(Arc::new(roots), pem::provider())
                .build()
                .map_err(|error| self.report("peers.ca", error.to_string(), fix))
                .ok()
        });
        if let (Some(verifier), Some((own, rest))) = (verifier, chain.split_first())
            && let Err(error) = verifier.verify_client_cert(own, rest, UnixTime::now())
        {
            self.report(
                "peers.certificate",
                format!("other gateways will reject it: {error}"),
                "use a valid certificate signed by peers.ca, and check the clock of this machine",
            );
        }
    }

    fn check_api(&mut self, config: &Config) {
        match &config.api.tls {
            None if !config.api.listen.ip().is_loopback() => self.report(
                "api.listen",
                format!("{} is reachable from other machines without TLS", config.api.listen),
                "set api.tls.certificate and api.tls.key, or listen on 127.0.0.1",
            ),
            None => {}
            Some(tls) => {
                if let Err(message) = pem::certified_key(&tls.certificate, &tls.key) {
                    self.report("api.tls", message, "use a PEM certificate chain and its key");
                }
                self.check_permissions("api.tls.key", &tls.key);
            }
        }
        if let Some(url) = &config.api.url
            && (!(url.starts_with("https://") || url.starts_with("http://")) || url.ends_with('/'))
        {
            self.report(
                "api.url",
                format!("`{url}` is not a base address"),
                "use an address without a slash at the end: https://spalla.example.com",
            );
        }
        if let Some(domain) = &config.api.passkey_domain {
            let url = reqwest::Url::parse(&config.public_url()).ok();
            let host = url.as_ref().and_then(reqwest::Url::host_str).unwrap_or_default();
            // Browsers refuse other domains.
            if host != domain && !host.ends_with(&format!(".{domain}")) {
                self.report(
                    "api.passkey_domain",
                    format!("the name of this gateway, `{host}`, does not end with `{domain}`"),
                    "use the common end of the names of all gateways, such as `example.com`, and set api.url",
                );
            }
        }
        match std::fs::read(&config.api.token_file).and_then(decode_unicode) {
            Ok(token) if token.trim().len() < TOKEN_LEN_MIN => {
                self.report("api.token_file", "the token is too short", format!("use at least {TOKEN_LEN_MIN} random characters"));
            }
            Ok(_) => self.check_permissions("api.token_file", &config.api.token_file),
            Err(error) => self.report(
                "api.token_file",
                format!("cannot read {}: {error}", config.api.token_file.display()),
                "use the file that `spalla init` created",
            ),
        }
    }

    fn check_files(&mut self, config: &Config) {
        if config.data.exists() && !config.data.is_dir() {
            self.report(
                "data",
                format!("{} is not a folder", config.data.display()),
                "use the path of a folder; it is created if it does not exist",
            );
        }
        let seed = &config.credentials.key_file;
        match std::fs::read_to_string(seed) {
            Ok(text) if hex::decode(text.trim()).is_ok_and(|seed| seed.len() == 32) => self.check_permissions("credentials.key_file", seed),
            Ok(_) => self.report(
                "credentials.key_file",
                format!("{} does not contain 64 hex digits", seed.display()),
                "use the file that `spalla init` created for this gateway",
            ),
            Err(error) => self.report(
                "credentials.key_file",
                format!("cannot read {}: {error}", seed.display()),
                "use the file that `spalla init` created for this gateway",
            ),
        }
        // These folders may be missing: they are created at the start of the gateway, and when a flow appends the first row.
        if let Some(folder) = &config.secrets.folder
            && folder.exists()
            && !folder.is_dir()
        {
            self.report(
                "secrets.folder",
                format!("{} is not a folder", folder.display()),
                "use the path of a folder, or remove the setting",
            );
        }
        if let Some(folder) = &config.workbooks
            && folder.exists()
            && !folder.is_dir()
        {
            self.report("workbooks", format!("{} is not a folder", folder.display()), "use the path of a folder, or remove the setting");
        }
        if let Some(webhook) = &config.notify.webhook
            && !webhook.starts_with("https://")
            && !webhook.starts_with("http://")
        {
            self.report("notify.webhook", format!("`{webhook}` is not a URL"), "use a URL that starts with https:// or http://");
        }
        if config.notify.heartbeat.as_ref().is_some_and(|url| !url.starts_with("https://") && !url.starts_with("http://")) {
            self.report("notify.heartbeat", "this is not a URL".to_owned(), "use a URL that starts with https:// or http://");
        }
        if let Some(mail) = &config.notify.mail
            && !mail.server.starts_with("smtps://")
            && !mail.server.starts_with("smtp://")
        {
            let problem = format!("`{}` is not the address of a mail server", mail.server);
            self.report("notify.mail.server", problem, "write `smtps://HOST`, or `smtp://HOST:587?tls=required`");
        }
        if let Some(mail) = &config.notify.mail
            && mail.login.is_some()
            && mail.server.starts_with("smtp://")
            && !mail.server.contains("tls=required")
        {
            let problem = "the login would be sent without encryption".to_owned();
            self.report("notify.mail.server", problem, "write `smtps://HOST`, or add `?tls=required`");
        }
        if let Some(file) = &config.notify.secret_file {
            if let Err(message) = notification_webhook::read_secret(file) {
                self.report("notify.secret_file", message, "create it with `openssl rand -base64 32`");
            }
            self.check_permissions("notify.secret_file", file);
        }
    }

    fn check_cloud(&mut self, cloud: &Cloud) {
        match BrokerAddress::parse(&cloud.url) {
            Err(message) => {
                self.report("cloud.url", format!("`{}` is invalid: {message}", cloud.url), "use e.g. `mqtts://cloud.example.com:8883`")
            }
            Ok(address) if address.tls && cloud.ca.is_none() => {
                self.report("cloud.ca", "required for mqtts", "set the path of the broker's CA certificate (PEM)");
            }
            Ok(_) => {}
        }
        if let Some(ca) = &cloud.ca
            && let Err(message) = pem::roots(ca)
        {
            self.report("cloud.ca", message, "use a PEM file");
        }
        if let Some(key) = cloud.publisher_keys.iter().find(|key| !rollout_signature::is_public_key(key)) {
            self.report("cloud.publisher_keys", format!("`{key}` is not a public key"), "use the key that `spalla cloud key` prints");
        }
        match (&cloud.username, &cloud.password_file) {
            (None, Some(_)) => self.report("cloud.password_file", "requires a user name", "set cloud.username"),
            (_, Some(file)) => {
                if let Err(error) = std::fs::read_to_string(file) {
                    self.report(
                        "cloud.password_file",
                        format!("cannot read {}: {error}", file.display()),
                        "create the file with the password",
                    );
                }
                self.check_permissions("cloud.password_file", file);
            }
            _ => {}
        }
    }

    /// Reports a secret file that all users of the machine can read.
    #[cfg(unix)]
    pub(super) fn check_permissions(&mut self, setting: &str, file: &Path) {
        use std::os::unix::fs::PermissionsExt;
        if let Ok(metadata) = std::fs::metadata(file)
            && metadata.permissions().mode() & 0o007 != 0
        {
            self.report(
                setting,
                format!("all users of this machine can access {}", file.display()),
                format!("run `chmod 600 {}`", file.display()),
            );
        }
    }
    #[cfg(not(unix))]
    pub(super) fn check_permissions(&mut self, _setting: &str, _file: &Path) {}
}

fn is_host_port(address: &str) -> bool {
    address.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok_and(|port| port != 0))
}

/// Whether two listeners use the same port on the same address; an unspecified address includes all addresses.
fn conflicts(one: &SocketAddr, other: &SocketAddr) -> bool {
    one.port() == other.port() && (one.ip() == other.ip() || one.ip().is_unspecified() || other.ip().is_unspecified())
}
