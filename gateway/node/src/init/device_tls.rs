//! The files with which devices and their gateway establish TLS.

use super::certificates::CertificateAuthority;
use super::{InitError, NewFile, NewGateway};
use std::path::Path;

/// Certificate of the authority for device listeners. Devices get a copy of it.
pub const CA_FILE: &str = "devices-ca.pem";
pub const CA_KEY_FILE: &str = "devices-ca.key";

/// Certificate and key of the device listeners of `gateway`, and the CA certificate to copy to its devices. `folder` is the gateway's.
pub fn files(folder: &Path, authority: &CertificateAuthority, gateway: &NewGateway) -> Result<[NewFile; 3], InitError> {
    let hosts = std::iter::once(&gateway.host).chain(&gateway.device_hosts).cloned().collect();
    let (certificate, key) = authority.device_listener(gateway.node, hosts)?;
    let tls = folder.join("tls");
    Ok([
        NewFile::public(tls.join(CA_FILE), authority.pem()),
        NewFile::public(tls.join("devices.pem"), certificate),
        NewFile::secret(tls.join("devices.key"), key),
    ])
}
