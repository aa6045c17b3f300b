//! Which certificates a connection trusts, and which one it presents. Verification is never switched off.

use super::credentials::secret_problem;
use super::{HttpClient, System, USER_AGENT, configuration_problem, parse_url, root_cause};
use parking_lot::Mutex;
use reqwest::{Certificate, Client, ClientBuilder, Identity, Url, redirect};
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key};
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_broker::tls::{install_provider, provider};
use spalla_shared::problem::Problem;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use x509_parser::certificate::X509Certificate;

/// Clients with settings of their own that are kept. The oldest is removed first.
const CLIENTS_MAX: usize = 1_024;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Shorter than servers keep an idle connection, so that none is closed while a request is sent on it.
const IDLE_TIMEOUT: Duration = Duration::from_secs(2);
/// For each of the two handshakes that look at a certificate.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
/// Characters.
const SUBJECT_LEN_MAX: usize = 200;

/// By the digest of their settings.
pub(super) type Clients = Arc<Mutex<Vec<([u8; 32], Client)>>>;

/// What a person compares with the device before trusting it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ServerCertificate {
    /// `3A:F0:…`, as browsers and OpenSSL show it.
    pub sha256: String,
    pub subject: String,
}

impl HttpClient {
    /// `None`: the connection needs no client of its own. `is_system`: false for an authorization server at another address, to which the
    /// pin does not apply, and which may also have a public certificate.
    pub(super) async fn client_of(&self, system: &System<'_>, is_system: bool) -> Result<Option<Client>, Problem> {
        let (connection, keep_alive) = (system.connection, system.connector.connector.limits.keep_alive);
        let read = async |name: &Option<Arc<str>>| match name {
            Some(name) => system.secrets.read_pem(name).await.map(Some).map_err(secret_problem),
            None => Ok(None),
        };
        let (authority, identity) = (read(&connection.certificate_authority).await?, read(&connection.client_certificate).await?);
        let pin = connection.fingerprint().filter(|_| is_system);
        if authority.is_none() && identity.is_none() && pin.is_none() && !keep_alive {
            return Ok(None);
        }
        let digest: [u8; 32] = Sha256::digest(format!("{:?}", (&authority, &identity, &pin, is_system, keep_alive))).into();
        if let Some((_, client)) = self.certificate_clients.lock().iter().find(|(known, _)| *known == digest) {
            return Ok(Some(client.clone()));
        }
        let invalid = |key: &str, name: &Option<Arc<str>>| {
            configuration_problem(format!("`{key}`: the secret `{}` is not a valid PEM file", name.as_deref().unwrap_or_default()))
        };
        let bad_authority = || invalid("certificate_authority", &connection.certificate_authority);
        let bad_identity = || invalid("client_certificate", &connection.client_certificate);
        let authorities = authority.map(|pem| certificates(&pem).ok_or_else(bad_authority)).transpose()?.unwrap_or_default();
        let mut builder = self.builder().pool_idle_timeout(IDLE_TIMEOUT).pool_max_idle_per_host(if keep_alive { usize::MAX } else { 0 });
        if pin.is_some() || is_system && !authorities.is_empty() {
            let trust = pin.map_or_else(|| Trust::of_authorities(authorities), |pin| Trust { pins: vec![pin], ..Trust::default() });
            builder = builder.tls_backend_preconfigured(tls_config(Arc::new(trust), identity.as_deref()).ok_or_else(bad_identity)?);
        } else {
            builder = builder.tls_certs_merge(authorities.iter().filter_map(|authority| Certificate::from_der(authority).ok()));
            if let Some(pem) = &identity {
                builder = builder.identity(Identity::from_pem(pem.as_bytes()).map_err(|_| bad_identity())?);
            }
        }
        let client = builder.build().map_err(|error| configuration_problem(root_cause(&error)))?;
        let mut clients = self.certificate_clients.lock();
        if clients.len() >= CLIENTS_MAX {
            clients.remove(0);
        }
        clients.push((digest, client.clone()));
        Ok(Some(client))
    }

    /// The certificate of the system, if the connection does not trust it. No secret is sent.
    pub async fn untrusted_certificate(&self, system: &System<'_>) -> Option<ServerCertificate> {
        let base = parse_url(&system.connection.base(&system.connector.connector)?).ok().filter(|base| base.scheme() == "https")?;
        let url = Url::parse(&base.origin().ascii_serialization()).ok()?;
        let usual = self.client_for(&url).ok()?.clone();
        let client = self.client_of(system, true).await.ok()?.unwrap_or(usual);
        client.head(url.clone()).timeout(PROBE_TIMEOUT).send().await.err().filter(is_untrusted)?;
        // It trusts nothing, so the handshake ends at the certificate.
        let trust = Arc::new(Trust::default());
        let client = self.builder().tls_backend_preconfigured(tls_config(trust.clone(), None)?).build().ok()?;
        let _ = client.head(url).timeout(PROBE_TIMEOUT).send().await;
        let seen = trust.first_seen.get()?;
        let subject = parse(seen).ok()?.subject().to_string().chars().filter(|letter| !letter.is_control()).take(SUBJECT_LEN_MAX).collect();
        let bytes: Vec<String> = Sha256::digest(seen).iter().map(|byte| format!("{byte:02X}")).collect();
        Some(ServerCertificate { sha256: bytes.join(":"), subject })
    }

    /// For other protocols on top of HTTP. `pin`: the SHA-256 fingerprint in lower-case hex.
    pub fn pinned_builder(&self, pin: String) -> Option<ClientBuilder> {
        Some(self.builder().tls_backend_preconfigured(tls_config(Arc::new(Trust { pins: vec![pin], ..Trust::default() }), None)?))
    }

    fn builder(&self) -> ClientBuilder {
        // Also installed at startup; a second call has no effect.
        install_provider();
        self.protect(Client::builder().redirect(redirect::Policy::none()).user_agent(USER_AGENT).connect_timeout(CONNECT_TIMEOUT))
    }
}

pub(super) fn is_untrusted(error: &reqwest::Error) -> bool {
    certificate_error(error).is_some()
}

pub(super) fn reason(error: &reqwest::Error) -> String {
    match certificate_error(error) {
        Some(CertificateError::ApplicationVerificationFailure) => "it is not the one that was confirmed".into(),
        Some(CertificateError::UnknownIssuer | CertificateError::Other(_)) => {
            "no trusted authority has issued it, or it has an old format".into()
        }
        _ => root_cause(error),
    }
}

fn certificate_error<'a>(error: &'a (dyn std::error::Error + 'static)) -> Option<&'a CertificateError> {
    match (error.downcast_ref::<Error>(), error.downcast_ref::<std::io::Error>()) {
        (Some(Error::InvalidCertificate(error)), _) => Some(error),
        // Its `source` skips the error that it wraps.
        (_, Some(wrapper)) => certificate_error(wrapper.get_ref()?),
        _ => certificate_error(error.source()?),
    }
}

/// `None`: the text has none, or a damaged one.
fn certificates(pem: &str) -> Option<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<Vec<_>, _>>().ok().filter(|all| !all.is_empty())
}

/// `None`: `identity` is not a certificate with its key.
fn tls_config(trust: Arc<Trust>, identity: Option<&str>) -> Option<ClientConfig> {
    let config = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions().ok()?;
    let config = config.dangerous().with_custom_certificate_verifier(trust);
    match identity {
        Some(pem) => config.with_client_auth_cert(certificates(pem)?, PrivateKeyDer::from_pem_slice(pem.as_bytes()).ok()?).ok(),
        None => Some(config.with_no_client_auth()),
    }
}

/// A pinned certificate is trusted whatever its name and its dates: those of devices are rarely right.
#[derive(Debug, Default)]
struct Trust {
    pins: Vec<String>,
    authorities: Option<Arc<WebPkiServerVerifier>>,
    first_seen: OnceLock<CertificateDer<'static>>,
}

impl Trust {
    /// A device that has signed its own certificate presents the authority itself.
    fn of_authorities(authorities: Vec<CertificateDer<'static>>) -> Self {
        let pins = authorities.iter().map(fingerprint).collect();
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(authorities);
        let authorities = WebPkiServerVerifier::builder_with_provider(roots.into(), provider()).build().ok();
        Self { pins, authorities, ..Self::default() }
    }
}

/// Signatures are verified with the bare key, because rustls reads no certificates of X.509 version 1, which many devices have.
impl ServerCertVerifier for Trust {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer,
        intermediates: &[CertificateDer],
        name: &ServerName,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.first_seen.get_or_init(|| certificate.clone().into_owned());
        match &self.authorities {
            _ if self.pins.contains(&fingerprint(certificate)) => Ok(ServerCertVerified::assertion()),
            Some(authorities) => authorities.verify_server_cert(certificate, intermediates, name, ocsp, now),
            None => Err(CertificateError::ApplicationVerificationFailure.into()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let certificate = parse(certificate)?;
        let key = &certificate.public_key().subject_public_key.data;
        let mut candidates =
            algorithms().mapping.iter().filter(|(scheme, _)| *scheme == signed.scheme).flat_map(|(_, candidates)| *candidates);
        let is_valid = candidates.any(|algorithm| algorithm.verify_signature(key, message, signed.signature()).is_ok());
        if is_valid { Ok(HandshakeSignatureValid::assertion()) } else { Err(CertificateError::BadSignature.into()) }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature_with_raw_key(message, &parse(certificate)?.public_key().raw.into(), signed, &algorithms())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        algorithms().supported_schemes()
    }
}

fn algorithms() -> WebPkiSupportedAlgorithms {
    provider().signature_verification_algorithms
}

fn fingerprint(certificate: &CertificateDer) -> String {
    hex::encode(Sha256::digest(certificate))
}

fn parse(certificate: &[u8]) -> Result<X509Certificate<'_>, Error> {
    x509_parser::parse_x509_certificate(certificate).map(|(_, parsed)| parsed).map_err(|_| CertificateError::BadEncoding.into())
}
