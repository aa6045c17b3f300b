//! Loads certificates and keys from PEM files. Errors name the file.

use rustls::sign::CertifiedKey;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use std::path::Path;
use x509_parser::extensions::GeneralName;

pub use spalla_broker::tls::provider;

/// All certificates of a file. A file without certificates is an error.
pub fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let text = std::fs::read(path).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    let found = CertificateDer::pem_slice_iter(&text)
        .collect::<Result<Vec<_>, _>>()
        .map_err(|error| format!("{} is not a valid PEM certificate: {error}", path.display()))?;
    if found.is_empty() {
        return Err(format!("{} contains no certificate", path.display()));
    }
    Ok(found)
}

/// The first private key of a file (PKCS#8, PKCS#1 or SEC1).
pub fn private_key(path: &Path) -> Result<PrivateKeyDer<'static>, String> {
    let text = std::fs::read(path).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    PrivateKeyDer::from_pem_slice(&text).map_err(|error| format!("{} is not a valid PEM private key: {error}", path.display()))
}

/// A certificate chain and its private key. A key that does not match the certificate is an error.
pub fn certified_key(certificate: &Path, key: &Path) -> Result<CertifiedKey, String> {
    CertifiedKey::from_der(certificates(certificate)?, private_key(key)?, &provider()).map_err(|error| match error {
        rustls::Error::InconsistentKeys(_) => {
            format!("{} does not match the certificate {}", key.display(), certificate.display())
        }
        other => format!("{} with {}: {other}", certificate.display(), key.display()),
    })
}

/// The CA certificates of a file.
pub fn roots(path: &Path) -> Result<rustls::RootCertStore, String> {
    let mut roots = rustls::RootCertStore::empty();
    for certificate in certificates(path)? {
        roots.add(certificate).map_err(|error| format!("{}: {error}", path.display()))?;
    }
    Ok(roots)
}

/// The DNS names that the first certificate of a file is valid for.
pub fn dns_names(path: &Path) -> Result<Vec<String>, String> {
    let chain = certificates(path)?;
    let first = chain.first().ok_or_else(|| format!("{} contains no certificate", path.display()))?;
    let (_, parsed) = x509_parser::parse_x509_certificate(first).map_err(|error| format!("{}: {error}", path.display()))?;
    let names = parsed.subject_alternative_name().ok().flatten().map(|extension| &extension.value.general_names);
    let dns_name = |name: &GeneralName| if let GeneralName::DNSName(name) = name { Some((*name).to_owned()) } else { None };
    Ok(names.into_iter().flatten().filter_map(dns_name).collect())
}

/// The common name of the first certificate of a file.
pub fn common_name(path: &Path) -> Result<String, String> {
    let chain = certificates(path)?;
    let first = chain.first().ok_or_else(|| format!("{} contains no certificate", path.display()))?;
    let (_, parsed) = x509_parser::parse_x509_certificate(first).map_err(|error| format!("{}: {error}", path.display()))?;
    let name = parsed.subject().iter_common_name().next().and_then(|name| name.as_str().ok());
    name.map(str::to_owned).ok_or_else(|| format!("{} has no common name", path.display()))
}
