//! The certificate authorities of a mesh, and the certificates of its gateways.
//!
//! Gateways and devices use separate authorities. The mesh port accepts only certificates of the first one, so no certificate that was
//! issued for the device listeners, or for a device, opens it.

use super::InitError;
use crate::mesh::certificate_renewal::{self, CertificateRequest, RenewalError};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    PublicKeyData, SubjectPublicKeyInfo, date_time_ymd,
};
use spalla_shared::id::NodeId;
use std::path::Path;

/// Long lifetimes: an expired certificate disconnects its gateway from the mesh.
const CA_YEARS: i32 = 30;
const NODE_YEARS: i32 = 10;

pub struct CertificateAuthority {
    pem: String,
    issuer: Issuer<'static, KeyPair>,
}

impl CertificateAuthority {
    /// Authority for the connections between gateways.
    pub fn for_mesh(mesh: &str) -> Result<Self, rcgen::Error> {
        Self::new(&format!("spalla mesh {mesh}"))
    }

    /// Authority for the device listeners. Devices need its certificate to verify their gateway.
    pub fn for_devices(mesh: &str) -> Result<Self, rcgen::Error> {
        Self::new(&format!("spalla devices {mesh}"))
    }

    fn new(name: &str) -> Result<Self, rcgen::Error> {
        let mut params = params(name, CA_YEARS, Vec::new())?;
        // It signs no intermediate authorities.
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        // Secrets are sealed to this key, which works only with P-256.
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let pem = params.self_signed(&key)?.pem();
        Ok(Self { pem, issuer: Issuer::new(params, key) })
    }

    /// Loads an existing authority from its certificate and key, PEM.
    pub fn from_pem(pem: &str, key_pem: &str) -> Result<Self, rcgen::Error> {
        Ok(Self { pem: pem.to_owned(), issuer: Issuer::from_ca_cert_pem(pem, KeyPair::from_pem(key_pem)?)? })
    }

    /// Loads an existing authority from two files in `folder`.
    pub fn read(folder: &Path, certificate: &str, key: &str) -> Result<Self, InitError> {
        let read = |name: &str| {
            let path = folder.join(name);
            std::fs::read_to_string(&path).map_err(|error| InitError::Read { path, error })
        };
        Ok(Self::from_pem(&read(certificate)?, &read(key)?)?)
    }

    pub fn pem(&self) -> String {
        self.pem.clone()
    }

    pub fn key_pem(&self) -> String {
        self.issuer.key().serialize_pem()
    }

    /// Issues certificate and key (PEM) of a gateway, for both server and client authentication. The common name identifies the node.
    pub fn node(&self, node: NodeId, host: &str) -> Result<(String, String), rcgen::Error> {
        let name = format!("node-{node}");
        let hosts = vec![host.to_owned(), name.clone()];
        self.issue(&name, hosts, vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth])
    }

    /// Issues certificate and key (PEM) of the device listeners of a gateway. Devices connect to one of `hosts`.
    pub fn device_listener(&self, node: NodeId, hosts: Vec<String>) -> Result<(String, String), rcgen::Error> {
        self.issue(&format!("gateway-{node}"), hosts, vec![ExtendedKeyUsagePurpose::ServerAuth])
    }

    /// The certificate is also valid for this machine (`localhost`).
    fn issue(&self, name: &str, mut hosts: Vec<String>, purposes: Vec<ExtendedKeyUsagePurpose>) -> Result<(String, String), rcgen::Error> {
        hosts.extend(["localhost".into(), "127.0.0.1".into()]);
        hosts.sort();
        hosts.dedup();
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        Ok((self.sign(name, hosts, purposes, &key)?, key.serialize_pem()))
    }

    fn sign(
        &self,
        name: &str,
        hosts: Vec<String>,
        purposes: Vec<ExtendedKeyUsagePurpose>,
        key: &impl PublicKeyData,
    ) -> Result<String, rcgen::Error> {
        let mut params = params(name, NODE_YEARS, hosts)?;
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = purposes;
        params.use_authority_key_identifier_extension = true;
        Ok(params.signed_by(key, &self.issuer)?.pem())
    }

    /// Issues a certificate for the new key of a gateway, with the names of the current certificate. `issuers`: PEM of the authorities that
    /// may have issued that one.
    pub fn renew(&self, request: &CertificateRequest, issuers: &str) -> Result<String, RenewalError> {
        self.renew_with_host(request, issuers, None)
    }

    /// As [`Self::renew`], with one more name or IP address.
    pub fn renew_with_host(&self, request: &CertificateRequest, issuers: &str, host: Option<String>) -> Result<String, RenewalError> {
        let mut names = request.verify(issuers)?;
        names.hosts.extend(host);
        let key = SubjectPublicKeyInfo::from_der(&names.public_key)?;
        Ok(self.sign(&names.common_name, names.hosts, names.purposes, &key)?)
    }

    /// Approves a new list of authorities, see [`certificate_renewal::approve`].
    pub fn approve(&self, authorities: &str) -> Result<String, RenewalError> {
        certificate_renewal::approve(authorities, &self.issuer)
    }
}

fn params(common_name: &str, years: i32, names: Vec<String>) -> Result<CertificateParams, rcgen::Error> {
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    let today = jiff::Timestamp::now().to_zoned_datetime(jiff::tz::TimeZone::UTC).date();
    // Valid since last year, so that a gateway with a wrong clock accepts it. Day 28 exists in every month.
    let year = i32::from(today.year());
    let month = u8::try_from(today.month()).unwrap_or(1);
    params.not_before = date_time_ymd(year - 1, month, 1);
    params.not_after = date_time_ymd(year + years, month, 28);
    Ok(params)
}
