//! TLS of all listeners and connections: rustls with ring, TLS 1.2 and 1.3. Certificates, keys and revocation lists are in PEM format.

use rustls::client::WebPkiServerVerifier;
use rustls::crypto::CryptoProvider;
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer, UnixTime};
use std::sync::Arc;
use tokio_rustls::TlsAcceptor;
use x509_parser::prelude::{FromDer, X509Certificate};
use x509_parser::revocation_list::CertificateRevocationList;

/// Identity of a server, and the client certificates that it accepts.
#[derive(Clone, Default)]
pub struct ServerTls {
    /// The server certificate, followed by its chain.
    pub certificates_pem: Vec<u8>,
    pub key_pem: Vec<u8>,
    /// Authorities that issue client certificates. `None`: client certificates are not requested.
    pub client_ca_pem: Option<Vec<u8>>,
    /// Reject clients without a certificate. Requires `client_ca_pem`.
    pub client_required: bool,
    /// Revocation lists of those authorities. Client certificates on them are rejected. Requires `client_ca_pem`.
    pub crl_pem: Option<Vec<u8>>,
}

/// A loaded [`ServerTls`]. Always replaced as a whole.
#[derive(Clone)]
pub struct LoadedServerTls {
    pub acceptor: TlsAcceptor,
    verifier: Option<Arc<dyn ClientCertVerifier>>,
}

/// Identity of a client, and the server certificates that it accepts. The certificate of the server must contain the host name that the
/// client connects to.
#[derive(Clone, Debug)]
pub struct ClientTls {
    /// Authorities that the server's certificate is verified against.
    pub ca_pem: Vec<u8>,
    /// Certificate chain and key of this client, if the server requests a certificate.
    pub identity_pem: Option<(Vec<u8>, Vec<u8>)>,
}

/// The part of the TLS settings that is invalid, and why.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{part}: {reason}")]
pub struct TlsError {
    pub part: &'static str,
    pub reason: String,
}

impl TlsError {
    /// For `map_err`.
    pub(crate) fn of<E: std::fmt::Display>(part: &'static str) -> impl Fn(E) -> Self {
        move |reason| Self { part, reason: reason.to_string() }
    }
}

impl ServerTls {
    pub fn load(&self) -> Result<LoadedServerTls, TlsError> {
        let certificates = parse_certificates(&self.certificates_pem).map_err(TlsError::of("certificate"))?;
        let key = PrivateKeyDer::from_pem_slice(&self.key_pem).map_err(TlsError::of("key"))?;
        let builder = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .map_err(TlsError::of("protocol versions"))?;
        let verifier = self.client_verifier()?;
        let builder = match &verifier {
            Some(verifier) => builder.with_client_cert_verifier(verifier.clone()),
            None => builder.with_no_client_auth(),
        };
        let config = builder.with_single_cert(certificates, key).map_err(TlsError::of("certificate and key"))?;
        Ok(LoadedServerTls { acceptor: TlsAcceptor::from(Arc::new(config)), verifier })
    }

    fn client_verifier(&self) -> Result<Option<Arc<dyn ClientCertVerifier>>, TlsError> {
        let Some(ca_pem) = &self.client_ca_pem else {
            return match (self.client_required, &self.crl_pem) {
                (true, _) => Err(TlsError::of("client CA")("none is configured, but client certificates are required")),
                (_, Some(_)) => Err(TlsError::of("client CA")("none is configured, but a revocation list is")),
                (false, None) => Ok(None),
            };
        };
        let authorities = parse_certificates(ca_pem).map_err(TlsError::of("client CA"))?;
        let roots = roots(&authorities).map_err(TlsError::of("client CA"))?;
        let mut verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider());
        if let Some(pem) = &self.crl_pem {
            let lists = parse_revocation_lists(pem, &authorities).map_err(TlsError::of("revocation list"))?;
            // A list past its next update is still used: rejecting every client would lock the site. Certificates that no list covers
            // (of another authority in the same file) are accepted, because each list belongs to one authority.
            verifier = verifier.with_crls(lists).allow_unknown_revocation_status();
        }
        let verifier = if self.client_required { verifier } else { verifier.allow_unauthenticated() };
        verifier.build().map(Some).map_err(TlsError::of("client CA and revocation list"))
    }
}

impl LoadedServerTls {
    /// Whether the certificate of a connected client would still be accepted.
    pub fn still_trusts(&self, certificates: &[CertificateDer<'static>]) -> bool {
        match (&self.verifier, certificates.split_first()) {
            (Some(verifier), Some((own, chain))) => verifier.verify_client_cert(own, chain, UnixTime::now()).is_ok(),
            _ => true,
        }
    }
}

impl ClientTls {
    pub fn load(&self) -> Result<Arc<ClientConfig>, TlsError> {
        let roots = parse_certificates(&self.ca_pem).and_then(|authorities| roots(&authorities)).map_err(TlsError::of("CA"))?;
        let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider()).build().map_err(TlsError::of("CA"))?;
        let builder = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .map_err(TlsError::of("protocol versions"))?
            .with_webpki_verifier(verifier);
        let config = match &self.identity_pem {
            Some((certificates, key)) => {
                let certificates = parse_certificates(certificates).map_err(TlsError::of("certificate"))?;
                let key = PrivateKeyDer::from_pem_slice(key).map_err(TlsError::of("key"))?;
                builder.with_client_auth_cert(certificates, key).map_err(TlsError::of("certificate and key"))?
            }
            None => builder.with_no_client_auth(),
        };
        Ok(Arc::new(config))
    }
}

/// The common name of a certificate.
pub(crate) fn common_name(certificate: &CertificateDer<'_>) -> Option<String> {
    let (_, parsed) = X509Certificate::from_der(certificate).ok()?;
    parsed.subject().iter_common_name().next()?.as_str().ok().map(str::to_owned)
}

/// All certificates of a file. A file without certificates is an error.
pub(crate) fn parse_certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let certificates: Vec<_> = CertificateDer::pem_slice_iter(pem).collect::<Result<_, _>>().map_err(|error| error.to_string())?;
    if certificates.is_empty() { Err("the file contains no certificate".into()) } else { Ok(certificates) }
}

/// The cryptography of all TLS connections of the program.
#[expect(deprecated, reason = "ring has no post-quantum key exchange, but it is small and quick to build")]
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// For libraries that take the provider of the process. Later calls have no effect.
pub fn install_provider() {
    drop(Arc::unwrap_or_clone(provider()).install_default());
}

fn roots(authorities: &[CertificateDer<'static>]) -> Result<RootCertStore, String> {
    let mut roots = RootCertStore::empty();
    for certificate in authorities {
        roots.add(certificate.clone()).map_err(|error| error.to_string())?;
    }
    Ok(roots)
}

/// The revocation lists of a file. Every list must have been issued by one of the authorities: a list of another issuer does not cover
/// their certificates, so that revoked clients would be accepted again.
fn parse_revocation_lists(pem: &[u8], authorities: &[CertificateDer<'_>]) -> Result<Vec<CertificateRevocationListDer<'static>>, String> {
    let lists: Vec<_> = CertificateRevocationListDer::pem_slice_iter(pem).collect::<Result<_, _>>().map_err(|error| error.to_string())?;
    if lists.is_empty() {
        return Err("the file contains none".into());
    }
    let names: Vec<Vec<u8>> = authorities
        .iter()
        .filter_map(|authority| X509Certificate::from_der(authority).ok().map(|(_, parsed)| parsed.subject().as_raw().to_vec()))
        .collect();
    for list in &lists {
        let (_, parsed) = CertificateRevocationList::from_der(list).map_err(|error| error.to_string())?;
        if !names.iter().any(|name| name == parsed.issuer().as_raw()) {
            return Err(format!("the list of `{}` was not issued by an authority of the client CA file", parsed.issuer()));
        }
    }
    Ok(lists)
}
