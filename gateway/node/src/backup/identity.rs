//! What devices, browsers and other systems know of a gateway, and its new configuration may lack. A backup describes it, without secrets.
//! A restore keeps the authority that devices trust, and names each other difference.

use super::file::IDENTITY;
use super::secrets::AuthorityFolder;
use super::{BackupError, BackupFile};
use crate::config::Config;
use crate::init::{CertificateAuthority, DEVICES_CA_FILE, DEVICES_CA_KEY_FILE};
use crate::mesh::certificate_renewal::{hosts_of, was_issued_by};
use serde::{Deserialize, Serialize};
use spalla_service::file_replacement::Replacement;
use spalla_shared::id::SiteId;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Names of files in the folder `secrets` that a backup lists.
const SECRET_FILES_MAX: usize = 1_000;
const WITHOUT_AUTHORITY: &str = "devices with TLS refuse this gateway unless they trust its authority, and the one of the old mesh was not \
    found. Empty the data folder and restore again with --ca and the old folder mesh-ca. Or put the former tls/devices.pem and \
    tls/devices.key back, or install the new tls/devices-ca.pem on each device";

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct GatewayIdentity {
    site: Option<SiteId>,
    /// Of the listeners for devices, PEM.
    device_certificate: Option<String>,
    /// By key of the configuration file. A value that can contain a secret is only `set`.
    settings: BTreeMap<String, String>,
    secret_files: BTreeSet<String>,
}

/// What a restore has done about the identity of the gateway, and what is left to do.
#[derive(Default, Serialize)]
pub struct KeptIdentity {
    /// The folder with the authority that has issued the new certificate for devices.
    pub devices_authority: Option<PathBuf>,
    pub steps: Vec<String>,
}

impl GatewayIdentity {
    /// Blocks.
    pub fn of(config: &Config) -> Self {
        let files = config.secrets.folder.iter().flat_map(std::fs::read_dir).flatten().flatten().take(SECRET_FILES_MAX);
        Self {
            site: Some(config.site.clone()),
            device_certificate: read_certificates(&DeviceFiles::of(config).certificate),
            settings: describe_settings(config),
            secret_files: files.map(|file| file.file_name().to_string_lossy().into_owned()).collect(),
        }
    }

    /// Empty for a backup of release 0.2.0 or older.
    pub fn read(backup: &BackupFile) -> Result<Self, BackupError> {
        Ok(backup.read_json(IDENTITY)?.unwrap_or_default())
    }

    /// Gives the gateway of `config` as much of this identity as the folder of the old authorities allows. Blocks.
    pub fn restore(&self, config: &Config, folders: &AuthorityFolder) -> KeptIdentity {
        let new = Self::of(config);
        let mut kept = KeptIdentity::default();
        if let Some(certificate) = &new.device_certificate
            && let Err(step) = self.keep_authority(config, certificate, folders, &mut kept)
        {
            kept.steps.push(step);
        }
        let changed = self.settings.iter().filter(|(key, value)| new.settings.get(*key) != Some(value));
        let changed: Vec<String> = changed.map(|(key, value)| format!("{key} ({value})")).collect();
        if !changed.is_empty() {
            let list = changed.join(", ");
            kept.steps.push(format!(
                "the old gateway had other settings, on which devices, logins or other systems may rely. Set these again: {list}"
            ));
        }
        let missing: Vec<&str> = self.secret_files.difference(&new.secret_files).map(String::as_str).collect();
        if !missing.is_empty() {
            kept.steps.push(format!("no backup has the files of the folder `secrets`. Put these there again: {}", missing.join(", ")));
        }
        kept
    }

    /// `present`: the certificate that the gateway has now. The error says what the operator must do.
    fn keep_authority(&self, config: &Config, present: &str, folders: &AuthorityFolder, kept: &mut KeptIdentity) -> Result<(), String> {
        let files = DeviceFiles::of(config);
        let own_authority = std::fs::read_to_string(&files.authority).unwrap_or_default();
        let old = self.device_certificate.as_deref();
        // The owner of another certificate has chosen it.
        if old == Some(present) || !is_issued(present, &own_authority) {
            return Ok(());
        }
        let mut hosts: BTreeSet<String> = hosts_of(present).unwrap_or_default().into_iter().collect();
        let old_hosts = if self.site.as_ref() == Some(&config.site) { old.and_then(|old| hosts_of(old).ok()) } else { None };
        let moved: Vec<String> = old_hosts.into_iter().flatten().filter(|host| !hosts.contains(host)).collect();
        if !moved.is_empty() {
            kept.steps
                .push(format!("devices may connect to {}. Make that reach this machine, or change it in each device", moved.join(", ")));
        } else if old.is_some_and(|old| is_issued(old, &own_authority)) {
            return Ok(());
        }
        hosts.extend(moved);
        let is_old = |authority: &CertificateAuthority| match old {
            Some(old) => is_issued(old, &authority.pem()),
            // The folder next to a new configuration has the new authority.
            None => matches!(folders, AuthorityFolder::Named(_)) || authority.pem() != own_authority,
        };
        let read =
            |folder: &PathBuf| Some((folder.clone(), CertificateAuthority::read(folder, DEVICES_CA_FILE, DEVICES_CA_KEY_FILE).ok()?));
        let found = folders.candidates().iter().filter_map(read).find(|(_, authority)| is_old(authority));
        let Some((folder, authority)) = found else { return Err(WITHOUT_AUTHORITY.into()) };
        let failed =
            |error: String| format!("devices with TLS refuse this gateway: {error}. Correct that, empty the data folder and restore again");
        let (certificate, key) =
            authority.device_listener(config.node, hosts.into_iter().collect()).map_err(|error| failed(error.to_string()))?;
        replace_files(&[(files.certificate, certificate), (files.key, key), (files.authority, authority.pem())]).map_err(failed)?;
        kept.devices_authority = Some(folder.clone());
        if authority.pem() == own_authority {
            return Ok(());
        }
        // Gateways that join get their certificates from the new folder.
        let new_folder = config.file.with_file_name("..").join("mesh-ca");
        let is_there = std::fs::read_to_string(new_folder.join(DEVICES_CA_FILE)).is_ok_and(|pem| pem == own_authority);
        let new_files = [(new_folder.join(DEVICES_CA_FILE), authority.pem()), (new_folder.join(DEVICES_CA_KEY_FILE), authority.key_pem())];
        if is_there && replace_files(&new_files).is_ok() {
            return Ok(());
        }
        Err(format!(
            "before you add a gateway, copy {DEVICES_CA_FILE} and {DEVICES_CA_KEY_FILE} from {} into the new folder mesh-ca",
            folder.display()
        ))
    }
}

/// `spalla init` writes them also for a gateway that serves no TLS yet.
struct DeviceFiles {
    certificate: PathBuf,
    key: PathBuf,
    authority: PathBuf,
}

impl DeviceFiles {
    fn of(config: &Config) -> Self {
        let configured = config.devices.tls.as_ref().map(|tls| &tls.files);
        let folder = config.file.with_file_name("tls");
        let certificate = configured.map_or_else(|| folder.join("devices.pem"), |files| files.certificate.clone());
        let key = configured.map_or_else(|| folder.join("devices.key"), |files| files.key.clone());
        Self { authority: certificate.with_file_name(DEVICES_CA_FILE), certificate, key }
    }
}

/// Only the certificates: the file can also have the key.
fn read_certificates(path: &Path) -> Option<String> {
    const END: &str = "-----END CERTIFICATE-----";
    let text = std::fs::read_to_string(path).ok()?;
    let start = text.find("-----BEGIN CERTIFICATE-----")?;
    let (certificate, _) = text[start..].split_once(END)?;
    Some(format!("{certificate}{END}\n"))
}

fn is_issued(certificate: &str, authority: &str) -> bool {
    was_issued_by(certificate, authority).unwrap_or(false)
}

/// Keeps each former file as `NAME.before-restore`. Replaces none unless all can be written.
fn replace_files(files: &[(PathBuf, String)]) -> Result<(), String> {
    let mut prepared = Vec::new();
    for (path, content) in files {
        prepared.push(Replacement::prepare(path, content)?);
        let former = format!("{}.before-restore", path.display());
        std::fs::copy(path, &former).map_err(|error| format!("cannot write {former}: {error}"))?;
    }
    prepared.into_iter().try_for_each(Replacement::commit)
}

fn describe_settings(config: &Config) -> BTreeMap<String, String> {
    let set = |is_set: bool| is_set.then(|| "set".to_owned());
    let port = |address: std::net::SocketAddr| format!("port {}", address.port());
    let tls = config.devices.tls.as_ref().map(|tls| &tls.files);
    let cloud = config.cloud.as_ref();
    let settings = [
        ("devices.sia", config.devices.sia.map(port)),
        ("devices.zkteco", config.devices.zkteco.map(port)),
        ("devices.allow_anonymous", set(config.devices.allow_anonymous)),
        ("devices.tls.client_ca", set(tls.is_some_and(|tls| tls.client_ca.is_some()))),
        ("devices.tls.client_crl", set(tls.is_some_and(|tls| tls.client_crl.is_some()))),
        ("devices.tls.client_required", set(tls.is_some_and(|tls| tls.client_required))),
        ("api.url", Some(config.public_url())),
        ("api.tls", set(config.api.tls.is_some())),
        ("api.passkey_domain", config.api.passkey_domain.clone()),
        ("single_sign_on.issuer", config.single_sign_on.as_ref().map(|provider| provider.issuer.to_string())),
        ("cloud.url", cloud.map(|cloud| cloud.url.clone())),
        ("cloud.username", cloud.and_then(|cloud| cloud.username.clone())),
        ("cloud.password_file", set(cloud.is_some_and(|cloud| cloud.password_file.is_some()))),
        ("cloud.requests", set(cloud.is_some_and(|cloud| cloud.requests))),
        ("cloud.publisher_keys", set(cloud.is_some_and(|cloud| !cloud.publisher_keys.is_empty()))),
        ("notify.webhook", set(config.notify.webhook.is_some())),
        ("notify.secret_file", set(config.notify.secret_file.is_some())),
        ("notify.mail", set(config.notify.mail.is_some())),
        ("backup.encrypt_to", set(!config.backup.encrypt_to.is_empty())),
    ];
    let listeners = config.devices.addresses().into_iter().map(|(key, address)| (key, Some(port(address))));
    listeners.chain(settings).filter_map(|(key, value)| Some((key.to_owned(), value?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::init::{BasePorts, InitOptions, SiteSpec, init};

    /// The configuration of a new gateway, and its folder `mesh-ca`.
    fn new_gateway(folder: PathBuf, host: &str) -> (Config, PathBuf) {
        let options = InitOptions {
            folder,
            sites: vec![SiteSpec { name: "hq".into(), host: host.into(), device_hosts: Vec::new() }],
            organisation: "acme".into(),
            mesh: "campus".into(),
            ports: BasePorts::default(),
            plain_mqtt: false,
            cloud_url: None,
            timing: Default::default(),
        };
        let report = init(&options).unwrap();
        (Config::load(&report.sites[0].config).unwrap(), report.authority)
    }

    #[test]
    fn devices_trust_the_restored_gateway_or_the_restore_says_what_to_do() {
        let folder = tempfile::tempdir().unwrap();
        let (mut old, old_authority) = new_gateway(folder.path().join("old"), "10.0.0.2");
        let trusted = std::fs::read_to_string(old_authority.join(DEVICES_CA_FILE)).unwrap();
        let same = GatewayIdentity::of(&old);
        old.api.passkey_domain = Some("example.com".into());
        let with_passkeys = GatewayIdentity::of(&old);
        let of_a_release = GatewayIdentity::default();
        let cases = [
            (&same, "10.0.0.2", true, None),
            (&of_a_release, "10.0.0.2", true, None),
            (&same, "10.0.0.3", true, Some("connect to 10.0.0.2")),
            (&with_passkeys, "10.0.0.2", true, Some("api.passkey_domain (example.com)")),
            (&same, "10.0.0.2", false, Some("on each device")),
            (&of_a_release, "10.0.0.2", false, Some("on each device")),
        ];
        for (number, (identity, host, has_authority, step)) in cases.into_iter().enumerate() {
            let (config, new_authority) = new_gateway(folder.path().join(number.to_string()), host);
            let mut folders = vec![new_authority.clone()];
            folders.extend(has_authority.then(|| old_authority.clone()));
            let steps = identity.restore(&config, &AuthorityFolder::Usual(folders)).steps;
            assert!(steps.len() == usize::from(step.is_some()) && step.iter().all(|step| steps[0].contains(step)), "{number}: {steps:?}");
            config.devices.tls.as_ref().unwrap().files.read().unwrap();
            let certificate = GatewayIdentity::of(&config).device_certificate.unwrap();
            assert!(hosts_of(&certificate).unwrap().contains(&"10.0.0.2".into()), "{number}");
            assert_eq!(is_issued(&certificate, &trusted), has_authority, "{number}");
            let for_joining = std::fs::read_to_string(new_authority.join(DEVICES_CA_FILE)).unwrap();
            assert_eq!(for_joining == trusted, has_authority, "{number}");
        }
    }
}
