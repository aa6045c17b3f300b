//! Renews certificates without moving a private key. A gateway creates a new key and proves that it has the current one. The authority,
//! whose key stays with the operator, signs a certificate with the same names.
//!
//! ```text
//! gateway: CertificateRequest::create -> operator: CertificateAuthority::renew -> gateway: installs certificate and key
//! operator: new authority + Approval, signed by the current one -> gateway: trusts the new authority
//! ```

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use rcgen::{CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, Issuer, KeyPair};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_shared::time::Timestamp;
use std::net::IpAddr;
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::GeneralName;
use x509_parser::pem::Pem;

#[derive(Debug, thiserror::Error)]
pub enum RenewalError {
    #[error("cannot decode the certificate: {0}")]
    Decode(String),
    #[error("the certificate of the gateway was not issued by this authority")]
    UnknownIssuer,
    #[error("the gateway has not proved that it has the key of its certificate")]
    NoProof,
    #[error("cannot create the certificate: {0}")]
    Create(#[from] rcgen::Error),
}

/// Asks for a certificate for a new key.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CertificateRequest {
    /// The current certificate, PEM. The new one gets the same names.
    pub certificate: String,
    /// The new public key, in a certificate that is signed with the current key, PEM.
    pub proof: String,
}

/// What a new certificate has in common with the current one.
pub struct CertificateNames {
    pub common_name: String,
    pub hosts: Vec<String>,
    pub purposes: Vec<ExtendedKeyUsagePurpose>,
    /// SubjectPublicKeyInfo of the new key, DER.
    pub public_key: Vec<u8>,
}

impl CertificateRequest {
    /// Returns the request and the new key (PEM), which never leaves the gateway.
    pub fn create(certificate: &str, key: &str) -> Result<(Self, String), RenewalError> {
        let (current, new) = (KeyPair::from_pem(key)?, KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?);
        let issuer = Issuer::new(CertificateParams::new(Vec::new())?, current);
        let proof = CertificateParams::new(Vec::new())?.signed_by(&new, &issuer)?.pem();
        Ok((Self { certificate: certificate.to_owned(), proof }, new.serialize_pem()))
    }

    /// Verifies the request. `issuers`: PEM of the authorities that may have issued the current certificate.
    pub fn verify(&self, issuers: &str) -> Result<CertificateNames, RenewalError> {
        let (certificate, proof) = (decode(&self.certificate)?, decode(&self.proof)?);
        let (certificate, proof) = (parse(&certificate)?, parse(&proof)?);
        if !is_issued_by(&certificate, issuers)? {
            return Err(RenewalError::UnknownIssuer);
        }
        proof.verify_signature(Some(certificate.public_key())).map_err(|_| RenewalError::NoProof)?;
        let hosts = hosts_of(&self.certificate)?;
        let usage = certificate.extended_key_usage().map_err(|error| RenewalError::Decode(error.to_string()))?;
        let is_for = |client| usage.as_ref().is_some_and(|usage| if client { usage.value.client_auth } else { usage.value.server_auth });
        let purposes = [(false, ExtendedKeyUsagePurpose::ServerAuth), (true, ExtendedKeyUsagePurpose::ClientAuth)];
        Ok(CertificateNames {
            common_name: common_name(&certificate).unwrap_or_default(),
            hosts,
            purposes: purposes.into_iter().filter(|(client, _)| is_for(*client)).map(|(_, purpose)| purpose).collect(),
            public_key: proof.public_key().raw.to_vec(),
        })
    }
}

/// The common name of a certificate that approves `authorities`: it contains their digest.
fn approval_name(authorities: &str) -> String {
    format!("authorities {}", BASE64_URL_SAFE_NO_PAD.encode(Sha256::digest(authorities.as_bytes())))
}

/// Approves a new list of authorities (PEM) with the key of a current one. Without this, whoever controls one gateway could make all others
/// trust an authority of their own.
pub fn approve(authorities: &str, issuer: &Issuer<'_, KeyPair>) -> Result<String, RenewalError> {
    let mut params = CertificateParams::new(Vec::new())?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, approval_name(authorities));
    Ok(params.signed_by(&KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?, issuer)?.pem())
}

/// Whether one of the `trusted` authorities has approved `authorities`.
pub fn is_approved(authorities: &str, approval: &str, trusted: &str) -> Result<bool, RenewalError> {
    let approval = decode(approval)?;
    let approval = parse(&approval)?;
    Ok(common_name(&approval).as_deref() == Some(&approval_name(authorities)) && is_issued_by(&approval, trusted)?)
}

/// Whether the first certificate in `certificate` was issued by one of the `authorities`. Both are PEM.
pub fn was_issued_by(certificate: &str, authorities: &str) -> Result<bool, RenewalError> {
    is_issued_by(&parse(&decode(certificate)?)?, authorities)
}

/// The names and addresses for which the first certificate in `certificate` (PEM) is valid.
pub fn hosts_of(certificate: &str) -> Result<Vec<String>, RenewalError> {
    let pem = decode(certificate)?;
    let certificate = parse(&pem)?;
    let names = certificate.subject_alternative_name().map_err(|error| RenewalError::Decode(error.to_string()))?;
    Ok(names.iter().flat_map(|names| &names.value.general_names).filter_map(host).collect())
}

/// When the first certificate in `certificate` (PEM) expires.
pub fn expires_at(certificate: &str) -> Result<Timestamp, RenewalError> {
    Ok(Timestamp(parse(&decode(certificate)?)?.validity().not_after.timestamp().saturating_mul(1_000)))
}

/// Whether the first certificate in `certificate` (PEM) is valid for this name or IP address.
pub fn names_host(certificate: &str, wanted: &str) -> bool {
    let Ok(pem) = decode(certificate) else { return false };
    let Ok(certificate) = parse(&pem) else { return false };
    let Ok(Some(names)) = certificate.subject_alternative_name() else { return false };
    names.value.general_names.iter().filter_map(host).any(|name| name == wanted)
}

/// Whether the certificate contains the public part of the key. Both are PEM.
pub fn belong_together(certificate: &str, key: &str) -> bool {
    let Ok(key) = KeyPair::from_pem(key) else { return false };
    let Ok(certificate) = decode(certificate) else { return false };
    let public = rcgen::PublicKeyData::subject_public_key_info(&key);
    parse(&certificate).is_ok_and(|certificate| certificate.public_key().raw == public)
}

fn is_issued_by(certificate: &X509Certificate<'_>, authorities: &str) -> Result<bool, RenewalError> {
    for authority in Pem::iter_from_buffer(authorities.as_bytes()) {
        let authority = authority.map_err(|error| RenewalError::Decode(error.to_string()))?;
        if certificate.verify_signature(Some(parse(&authority)?.public_key())).is_ok() {
            return Ok(true);
        }
    }
    Ok(false)
}

fn decode(pem: &str) -> Result<Pem, RenewalError> {
    let first = Pem::iter_from_buffer(pem.as_bytes()).next();
    first.ok_or_else(|| RenewalError::Decode("the text contains none".into()))?.map_err(|error| RenewalError::Decode(error.to_string()))
}

fn parse(pem: &Pem) -> Result<X509Certificate<'_>, RenewalError> {
    pem.parse_x509().map_err(|error| RenewalError::Decode(error.to_string()))
}

fn common_name(certificate: &X509Certificate<'_>) -> Option<String> {
    certificate.subject().iter_common_name().next()?.as_str().ok().map(str::to_owned)
}

fn host(name: &GeneralName<'_>) -> Option<String> {
    match name {
        GeneralName::DNSName(name) => Some((*name).to_owned()),
        GeneralName::IPAddress(bytes) => {
            let v4 = <[u8; 4]>::try_from(*bytes).map(IpAddr::from);
            v4.or_else(|_| <[u8; 16]>::try_from(*bytes).map(IpAddr::from)).ok().map(|address| address.to_string())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::init::CertificateAuthority;
    use spalla_shared::id::NodeId;

    #[test]
    fn certificate_is_renewed_only_for_whoever_has_its_key() {
        let (old, new) = (CertificateAuthority::for_mesh("a").unwrap(), CertificateAuthority::for_mesh("b").unwrap());
        let (certificate, key) = old.node(NodeId(7), "10.1.2.3").unwrap();
        let (request, new_key) = CertificateRequest::create(&certificate, &key).unwrap();
        let renewed = new.renew(&request, &old.pem()).unwrap();
        assert!(belong_together(&renewed, &new_key) && !belong_together(&renewed, &key));
        assert!(was_issued_by(&renewed, &new.pem()).unwrap() && !was_issued_by(&renewed, &old.pem()).unwrap());
        let (again, _) = CertificateRequest::create(&renewed, &new_key).unwrap();
        let names = again.verify(&new.pem()).unwrap();
        assert_eq!((names.common_name.as_str(), names.purposes.len()), ("node-7", 2));
        assert_eq!(names.hosts, ["10.1.2.3", "127.0.0.1", "localhost", "node-7"]);

        // Certificates are public: everyone who connects to a gateway receives its own.
        let (other, other_key) = old.node(NodeId(8), "10.1.2.4").unwrap();
        let (forged, _) = CertificateRequest::create(&certificate, &other_key).unwrap();
        assert!(matches!(new.renew(&forged, &old.pem()), Err(RenewalError::NoProof)));
        let (foreign, _) = CertificateRequest::create(&other, &other_key).unwrap();
        assert!(matches!(new.renew(&foreign, &new.pem()), Err(RenewalError::UnknownIssuer)));
    }

    #[test]
    fn new_authorities_need_the_approval_of_a_current_one() {
        let (old, new) = (CertificateAuthority::for_mesh("a").unwrap(), CertificateAuthority::for_mesh("a").unwrap());
        let both = format!("{}{}", old.pem(), new.pem());
        let approval = old.approve(&both).unwrap();
        assert!(is_approved(&both, &approval, &old.pem()).unwrap());
        assert!(!is_approved(&new.pem(), &approval, &old.pem()).unwrap(), "the approval is for another list");
        assert!(!is_approved(&both, &new.approve(&both).unwrap(), &old.pem()).unwrap());
        let (certificate, _) = old.node(NodeId(1), "localhost").unwrap();
        assert!(!is_approved(&both, &certificate, &old.pem()).unwrap(), "the certificate of a gateway approves nothing");
    }
}
