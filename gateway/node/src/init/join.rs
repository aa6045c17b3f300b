//! Creates the folder of a gateway that joins a running mesh: the same files as `init`, with the node id that the mesh assigned. The
//! certificate is signed locally, so the key of the certificate authority never leaves this machine.

use super::certificates::CertificateAuthority;
use super::{
    BasePorts, CA_FILE, CA_KEY_FILE, InitError, InitOptions, NewFile, NewGateway, SiteReport, SiteSpec, assign_gateways, check, device_tls,
    template,
};
use crate::config::{SiteAddress, Timing};
use crate::mesh::members::JoinResponse;
use spalla_service::random_secret::new_secret;
use spalla_shared::id::SiteId;
use std::path::{Path, PathBuf};

#[derive(Clone, Debug)]
pub struct JoinOptions {
    /// Created if it does not exist. Contains only the files of the new gateway.
    pub folder: PathBuf,
    pub site: SiteSpec,
    pub ports: BasePorts,
    /// As in [`InitOptions`].
    pub plain_mqtt: bool,
}

/// The certificate authorities of the mesh, loaded before the join request.
pub struct Signer {
    authority: CertificateAuthority,
    devices: CertificateAuthority,
    /// CA certificate of the mesh.
    pub pem: String,
    /// The folder had no authority for devices, so one was created: its certificate, to copy to the devices.
    pub new_devices_ca: Option<PathBuf>,
}

impl Signer {
    /// Reads the `mesh-ca` folder that `init` created. Folders from before device certificates existed get their authority now.
    pub fn read(folder: &Path) -> Result<Self, InitError> {
        let authority = CertificateAuthority::read(folder, CA_FILE, CA_KEY_FILE)?;
        let (ca, key) = (folder.join(device_tls::CA_FILE), folder.join(device_tls::CA_KEY_FILE));
        let mut new_devices_ca = None;
        let devices = match (ca.exists(), key.exists()) {
            (false, false) => {
                let created = CertificateAuthority::for_devices(&folder.file_name().unwrap_or_default().to_string_lossy())?;
                NewFile::secret(key, created.key_pem()).write()?;
                NewFile::public(ca.clone(), created.pem()).write()?;
                new_devices_ca = Some(ca);
                created
            }
            (true, true) => CertificateAuthority::read(folder, device_tls::CA_FILE, device_tls::CA_KEY_FILE)?,
            (has_ca, _) => {
                let (found, missing) = if has_ca { (ca, key) } else { (key, ca) };
                return Err(InitError::InvalidOption {
                    problem: format!("{} exists, but {} does not", found.display(), missing.display()),
                    fix: "restore it from the copy of the folder, or move the other file away to create a new authority for devices",
                });
            }
        };
        Ok(Self { pem: authority.pem(), authority, devices, new_devices_ca })
    }
}

impl JoinOptions {
    /// host:port at which other gateways will connect to the new one. Validates the options, so that no invitation is wasted.
    pub fn address(&self) -> Result<String, InitError> {
        if let Some(existing) = Some(self.folder.join("spalla.toml")).filter(|path| path.symlink_metadata().is_ok()) {
            return Err(InitError::Exists(existing));
        }
        Ok(self.gateway()?.mesh_address())
    }

    /// Writes the files.
    pub fn write(&self, signer: &Signer, joined: &JoinResponse) -> Result<SiteReport, InitError> {
        let mut gateway = self.gateway()?;
        gateway.node = joined.node;
        let options = InitOptions {
            organisation: joined.organisation.clone(),
            mesh: joined.mesh.clone(),
            cloud_url: joined.cloud_url.clone(),
            timing: joined.timing,
            ..self.as_init()
        };
        let (certificate, key) = signer.authority.node(gateway.node, &gateway.host)?;
        let setup_code = joined.setup_code.as_deref().unwrap_or_default();
        let mut config_text = template::config(&options, &gateway, &joined.gateways, true, setup_code);
        if let Some(ip) = joined.site_address {
            gateway.device_hosts.push(ip.to_string());
            config_text = format!("{config_text}\n{}", SiteAddress::section(ip));
        }
        let (config, token_file) = (self.folder.join("spalla.toml"), self.folder.join("api.token"));
        let files = [
            NewFile::public(self.folder.join("tls/ca.pem"), signer.pem.clone()),
            NewFile::public(self.folder.join("tls/node.pem"), certificate),
            NewFile::secret(self.folder.join("tls/node.key"), key),
            NewFile::secret(token_file.clone(), format!("{}\n", new_secret(""))),
            NewFile::secret(self.folder.join("credentials.key"), format!("{}\n", new_secret(""))),
            NewFile::public(config.clone(), config_text),
        ];
        let device_files = device_tls::files(&self.folder, &signer.devices, &gateway)?;
        files.iter().chain(&device_files).try_for_each(NewFile::write)?;
        Ok(SiteReport {
            site: SiteId::new(&self.site.name),
            node: joined.node,
            config,
            token_file,
            mesh_address: gateway.mesh_address(),
            devices_port: gateway.devices_port,
            devices_tls_port: gateway.devices_tls_port,
            api_url: format!("http://127.0.0.1:{}", gateway.api_port),
        })
    }

    fn gateway(&self) -> Result<NewGateway, InitError> {
        let options = self.as_init();
        check(&options)?;
        assign_gateways(&options)?.pop().ok_or_else(|| InitError::InvalidOption { problem: "no site".into(), fix: "use --site NAME" })
    }

    fn as_init(&self) -> InitOptions {
        InitOptions {
            folder: self.folder.clone(),
            sites: vec![self.site.clone()],
            organisation: "mesh".into(),
            mesh: "mesh".into(),
            ports: self.ports,
            plain_mqtt: self.plain_mqtt,
            cloud_url: None,
            timing: Timing::default(),
        }
    }
}
