//! Creates the files of a new mesh, with one folder per site to copy to its machine. Never overwrites a file.
//!
//! ```text
//! FOLDER/
//!   mesh-ca/ca.pem, ca.key      the CA of the mesh; store this folder offline, not on a gateway
//!   mesh-ca/devices-ca.pem, devices-ca.key      the CA of the device listeners
//!   SITE/spalla.toml            the configuration
//!   SITE/tls/ca.pem, node.pem, node.key
//!   SITE/tls/devices.pem, devices.key      certificate of the device listeners
//!   SITE/tls/devices-ca.pem     to copy to the devices
//!   SITE/api.token              bearer token for the command line on this gateway
//!   SITE/credentials.key        the key with which this gateway signs credentials and sessions
//! ```

mod certificates;
mod device_tls;
pub mod join;
mod rotation;
mod template;

pub use certificates::CertificateAuthority;
pub(crate) use device_tls::{CA_FILE as DEVICES_CA_FILE, CA_KEY_FILE as DEVICES_CA_KEY_FILE};
pub use rotation::AuthorityRotation;

use crate::config::{Gateway, Timing};
use serde::Serialize;
use spalla_service::random_secret::{hash_secret, new_secret};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::topic::{NAME_RULE, is_level, is_name};
use std::collections::BTreeSet;
use std::io::Write;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

/// Folder of the certificate authorities; not allowed as a site name.
const CA_FOLDER: &str = "mesh-ca";
/// Certificate and key of the mesh authority in that folder.
const CA_FILE: &str = "ca.pem";
const CA_KEY_FILE: &str = "ca.key";

/// Sites of a new mesh. More can join later.
pub const SITES_MAX: usize = 64;

#[derive(Clone, Debug)]
pub struct InitOptions {
    /// Created if it does not exist.
    pub folder: PathBuf,
    /// One gateway each. Node ids are assigned in this order, starting at 1.
    pub sites: Vec<SiteSpec>,
    pub organisation: String,
    pub mesh: String,
    pub ports: BasePorts,
    /// Serve devices without TLS too. Gateways with a loopback address always do, because no one else can record their traffic.
    pub plain_mqtt: bool,
    /// `mqtt://host:port` or `mqtts://host:port`.
    pub cloud_url: Option<String>,
    pub timing: Timing,
}

#[derive(Clone, Debug)]
pub struct SiteSpec {
    pub name: String,
    /// Host name or IP address at which other gateways reach it. With a loopback address, all listeners are local.
    pub host: String,
    /// Further names and addresses at which devices reach it, e.g. in a network of their own. Part of the certificate for devices.
    pub device_hosts: Vec<String>,
}

/// Ports of the first gateway on a host. Each further gateway on the same host uses the next higher ports.
#[derive(Clone, Copy, Debug)]
pub struct BasePorts {
    /// MQTT without TLS.
    pub devices: u16,
    pub mesh: u16,
    pub api: u16,
    /// MQTT over TLS.
    pub devices_tls: u16,
}

impl Default for BasePorts {
    fn default() -> Self {
        Self { devices: 1883, mesh: 7883, api: 8080, devices_tls: 8883 }
    }
}

/// The created files.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    pub sites: Vec<SiteReport>,
    /// With this code the first operator logs in. Stored as a hash only.
    pub setup_code: String,
    /// Folder of the certificate authorities.
    pub authority: PathBuf,
    /// CA certificate with which devices verify their gateway.
    pub devices_ca: PathBuf,
    /// All files, in the order of their creation.
    pub files: Vec<PathBuf>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct SiteReport {
    pub site: SiteId,
    pub node: NodeId,
    pub config: PathBuf,
    pub token_file: PathBuf,
    /// host:port at which other gateways connect.
    pub mesh_address: String,
    /// Port of MQTT without TLS, if it is served.
    pub devices_port: Option<u16>,
    /// Port of MQTT over TLS, if it is served.
    pub devices_tls_port: Option<u16>,
    pub api_url: String,
}

#[derive(Debug, thiserror::Error)]
pub enum InitError {
    #[error("{0} already exists; choose another folder, or move the file away")]
    Exists(PathBuf),
    #[error("{problem}; {fix}")]
    InvalidOption { problem: String, fix: &'static str },
    #[error("cannot write {}: {error}", path.display())]
    Write { path: PathBuf, error: std::io::Error },
    #[error("cannot read {}: {error}", path.display())]
    Read { path: PathBuf, error: std::io::Error },
    #[error("cannot create a certificate: {0}")]
    Certificate(#[from] rcgen::Error),
}

/// Creates the certificate authorities and, for each site, the certificates, the secrets and a commented configuration file.
pub fn init(options: &InitOptions) -> Result<Report, InitError> {
    check(options)?;
    let gateways = assign_gateways(options)?;
    let authority = CertificateAuthority::for_mesh(&options.mesh)?;
    let devices = CertificateAuthority::for_devices(&options.mesh)?;
    let setup_code = new_secret("");
    let setup_code_hash = hash_secret(&setup_code);

    let ca = options.folder.join(CA_FOLDER);
    let devices_ca = ca.join(device_tls::CA_FILE);
    let mut files = vec![
        NewFile::public(ca.join(CA_FILE), authority.pem()),
        NewFile::secret(ca.join(CA_KEY_FILE), authority.key_pem()),
        NewFile::public(devices_ca.clone(), devices.pem()),
        NewFile::secret(ca.join(device_tls::CA_KEY_FILE), devices.key_pem()),
    ];
    let mut sites = Vec::with_capacity(gateways.len());
    let peers: Vec<Gateway> = gateways.iter().map(NewGateway::as_peer).collect();
    for gateway in &gateways {
        let folder = options.folder.join(gateway.site.as_str());
        let (certificate, key) = authority.node(gateway.node, &gateway.host)?;
        let config = folder.join("spalla.toml");
        let token_file = folder.join("api.token");
        files.extend([
            NewFile::public(config.clone(), template::config(options, gateway, &peers, false, &setup_code_hash)),
            NewFile::public(folder.join("tls/ca.pem"), authority.pem()),
            NewFile::public(folder.join("tls/node.pem"), certificate),
            NewFile::secret(folder.join("tls/node.key"), key),
            NewFile::secret(token_file.clone(), format!("{}\n", new_secret(""))),
            NewFile::secret(folder.join("credentials.key"), format!("{}\n", new_secret(""))),
        ]);
        files.extend(device_tls::files(&folder, &devices, gateway)?);
        sites.push(SiteReport {
            site: gateway.site.clone(),
            node: gateway.node,
            config,
            token_file,
            mesh_address: gateway.mesh_address(),
            devices_port: gateway.devices_port,
            devices_tls_port: gateway.devices_tls_port,
            api_url: format!("http://127.0.0.1:{}", gateway.api_port),
        });
    }
    // Checked before the first write, so that usually either all files are created or none.
    if let Some(existing) = files.iter().find(|file| file.path.symlink_metadata().is_ok()) {
        return Err(InitError::Exists(existing.path.clone()));
    }
    for file in &files {
        file.write()?;
    }
    Ok(Report { sites, setup_code, authority: ca, devices_ca, files: files.into_iter().map(|file| file.path).collect() })
}

/// A gateway to configure.
struct NewGateway {
    node: NodeId,
    site: SiteId,
    host: String,
    device_hosts: Vec<String>,
    /// All listeners are local.
    loopback: bool,
    /// Number of earlier gateways on the same host.
    port_offset: u16,
    devices_port: Option<u16>,
    devices_tls_port: Option<u16>,
    mesh_port: u16,
    api_port: u16,
}

impl NewGateway {
    fn as_peer(&self) -> Gateway {
        Gateway { node: self.node, site: self.site.clone(), address: self.mesh_address() }
    }
    fn ports(&self) -> impl Iterator<Item = u16> + use<> {
        [Some(self.mesh_port), Some(self.api_port), self.devices_port, self.devices_tls_port].into_iter().flatten()
    }
    fn mesh_address(&self) -> String {
        if self.host.contains(':') { format!("[{}]:{}", self.host, self.mesh_port) } else { format!("{}:{}", self.host, self.mesh_port) }
    }
    /// Listen address for a port that other machines use.
    fn listen_address(&self, port: u16) -> String {
        if self.loopback { format!("127.0.0.1:{port}") } else { format!("0.0.0.0:{port}") }
    }
}

fn check(options: &InitOptions) -> Result<(), InitError> {
    let invalid = |problem: String, fix| Err(InitError::InvalidOption { problem, fix });
    for (object, name) in [("organisation", &options.organisation), ("mesh", &options.mesh)] {
        if !is_name(name) {
            return invalid(format!("`{name}` is not a valid {object} name"), NAME_RULE);
        }
    }
    if options.sites.is_empty() || options.sites.len() > SITES_MAX {
        return invalid(
            format!("{} sites", options.sites.len()),
            "use 1 to 64 sites, e.g. `--site hq`; more can join with `spalla mesh join`",
        );
    }
    if let Some(url) = &options.cloud_url
        && let Err(problem) = crate::config::BrokerAddress::parse(url)
    {
        return invalid(format!("invalid cloud URL `{url}`: {problem}"), "use e.g. `mqtts://cloud.example.com:8883`");
    }
    let mut names = BTreeSet::new();
    for SiteSpec { name, host, device_hosts } in &options.sites {
        if !is_name(name) {
            return invalid(format!("`{name}` is not a valid site name"), NAME_RULE);
        }
        if name == CA_FOLDER {
            return invalid(
                format!("`{name}` is not allowed as a site name: it is the folder of the certificate authority"),
                "choose another name",
            );
        }
        if !names.insert(name) {
            return invalid(format!("site `{name}` is given twice"), "add further gateways of a site later with `spalla mesh join`");
        }
        let is_host = |host: &String| {
            host.parse::<IpAddr>().is_ok() || (is_level(host) && !host.contains(':') && host.is_ascii() && !host.contains(' '))
        };
        if let Some(host) = std::iter::once(host).chain(device_hosts).find(|host| !is_host(host)) {
            return invalid(format!("`{host}` is not a valid host"), "use a host name or an IP address without a port");
        }
    }
    Ok(())
}

/// Assigns node ids and ports.
fn assign_gateways(options: &InitOptions) -> Result<Vec<NewGateway>, InitError> {
    let mut gateways: Vec<NewGateway> = Vec::new();
    for (node, spec) in (1..).zip(&options.sites) {
        let same_host_count = gateways.iter().filter(|other| other.host == spec.host).count();
        let port = |base: u16| {
            u16::try_from(same_host_count).ok().and_then(|offset| base.checked_add(offset)).filter(|port| *port != 0).ok_or_else(|| {
                InitError::InvalidOption { problem: format!("port {base} + {same_host_count} is out of range"), fix: "use lower ports" }
            })
        };
        let loopback = spec.host == "localhost" || spec.host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
        let gateway = NewGateway {
            node: NodeId(node),
            site: SiteId::new(&spec.name),
            host: spec.host.clone(),
            device_hosts: spec.device_hosts.clone(),
            loopback,
            port_offset: u16::try_from(same_host_count).unwrap_or(u16::MAX),
            devices_port: (loopback || options.plain_mqtt).then(|| port(options.ports.devices)).transpose()?,
            devices_tls_port: (!loopback).then(|| port(options.ports.devices_tls)).transpose()?,
            mesh_port: port(options.ports.mesh)?,
            api_port: port(options.ports.api)?,
        };
        let mut taken: Vec<u16> = gateways.iter().filter(|other| other.host == spec.host).flat_map(NewGateway::ports).collect();
        for port in gateway.ports() {
            if taken.contains(&port) {
                return Err(InitError::InvalidOption {
                    problem: format!("port {port} would be used twice on {}", spec.host),
                    fix: "use ports that are further apart",
                });
            }
            taken.push(port);
        }
        gateways.push(gateway);
    }
    Ok(gateways)
}

/// A file to create.
struct NewFile {
    path: PathBuf,
    text: String,
    secret: bool,
}

impl NewFile {
    fn public(path: PathBuf, text: String) -> Self {
        Self { path, text, secret: false }
    }
    fn secret(path: PathBuf, text: String) -> Self {
        Self { path, text, secret: true }
    }
    fn write(&self) -> Result<(), InitError> {
        let failed = |error: std::io::Error| match error.kind() {
            std::io::ErrorKind::AlreadyExists => InitError::Exists(self.path.clone()),
            _ => InitError::Write { path: self.path.clone(), error },
        };
        std::fs::create_dir_all(self.path.parent().unwrap_or(Path::new("."))).map_err(failed)?;
        let mut options = std::fs::OpenOptions::new();
        options.write(true).create_new(true);
        #[cfg(unix)]
        if self.secret {
            use std::os::unix::fs::OpenOptionsExt;
            options.mode(0o600);
        }
        let mut file = options.open(&self.path).map_err(failed)?;
        file.write_all(self.text.as_bytes()).and_then(|()| file.sync_all()).map_err(failed)
    }
}

#[cfg(test)]
mod tests;
