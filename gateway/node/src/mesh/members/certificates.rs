//! The certificates of this gateway, and their renewal while it runs. Other gateways forward the requests of an operator.
//!
//! A request can be trusted only as far as its signatures: a certificate must come from a trusted authority and fit the key that this gateway
//! created, and a new authority needs the approval of a current one. So a stolen gateway cannot change what the others trust.

use super::{Members, MembershipError, REQUEST_TIMEOUT};
use crate::config::{Config, TlsFiles};
use crate::devices::mqtt::tls_reload::TlsReloader;
use crate::mesh::certificate_renewal::{self, CertificateRequest};
use crate::mesh::secrets::MeshSecrets;
use async_trait::async_trait;
use bytes::Bytes;
use futures::future::join_all;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_api::mesh::certificates::{
    CertificateAction, CertificatePurpose, GatewayCertificates, MemberCertificates, NewAuthorities, NewCertificate, NewKey,
};
use spalla_broker::blocking;
use spalla_broker::clock::wall_now;
use spalla_broker::rpc::{self, Request, RpcError, Service, Tls};
use spalla_consensus::Mesh;
use spalla_service::file_replacement::{Replacement, next_path};
use spalla_shared::id::{GroupId, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::watch;

const PREFIX: &str = "certificates";

/// Time for the response of a request to arrive before the connections are closed.
const CLOSE_DELAY: Duration = Duration::from_secs(1);
/// Two months: enough to plan the renewal of all gateways.
const EXPIRY_NOTICE_MS: u64 = 60 * 86_400_000;
/// Longest text with certificates, bytes.
const PEM_LEN_MAX: usize = 64 * 1024;

#[derive(Serialize, Deserialize)]
struct GetCertificates;

impl Request for GetCertificates {
    const METHOD: &'static str = "certificates.get";
    type Response = Result<GatewayCertificates, String>;
}

#[derive(Serialize, Deserialize)]
struct ChangeCertificates(CertificateAction);

impl Request for ChangeCertificates {
    const METHOD: &'static str = "certificates.change";
    type Response = Result<Option<CertificateRequest>, String>;
}

/// Serves the requests for this gateway. Clones share their state.
#[derive(Clone)]
pub struct CertificateService {
    config: Arc<Config>,
    mesh: Weak<Mesh>,
    devices: Arc<TlsReloader>,
    secrets: MeshSecrets,
    /// Keys for which a certificate was requested, PEM.
    requested: Arc<Mutex<BTreeMap<CertificatePurpose, String>>>,
}

#[async_trait]
impl Service for CertificateService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        match method {
            GetCertificates::METHOD => rpc::respond(&body, async |GetCertificates| Ok(self.certificates())).await,
            ChangeCertificates::METHOD => {
                let change = async |ChangeCertificates(action)| {
                    let service = self.clone();
                    let changed = blocking::spawn(move || service.change(action)).await;
                    Ok(changed.unwrap_or_else(|error| Err(error.to_string())))
                };
                rpc::respond(&body, change).await
            }
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}

impl CertificateService {
    pub fn new(config: Arc<Config>, mesh: &Arc<Mesh>, devices: Arc<TlsReloader>, secrets: MeshSecrets) -> Self {
        Self { config, mesh: Arc::downgrade(mesh), devices, secrets, requested: Arc::default() }
    }

    pub fn register(self, mesh: &Mesh) {
        mesh.register(PREFIX, Arc::new(self));
    }

    fn certificates(&self) -> Result<GatewayCertificates, String> {
        let devices = self.config.devices.tls.as_ref().map(|tls| read(&tls.files.certificate)).transpose()?;
        let (mesh, authorities) = (read(&self.config.peers.certificate)?, read(&self.config.peers.ca)?);
        let has_outdated_secrets = self.mesh()?.group(&GroupId::mesh()).is_some_and(|group| self.secrets.are_outdated(&group));
        Ok(GatewayCertificates { mesh, authorities, devices, has_outdated_secrets })
    }

    /// Blocks on file access.
    fn change(&self, action: CertificateAction) -> Result<Option<CertificateRequest>, String> {
        match action {
            CertificateAction::Request(NewKey { purpose }) => {
                let (certificate, key) = self.files(purpose)?;
                let (request, new_key) = CertificateRequest::create(&read(certificate)?, &read(key)?).map_err(text)?;
                self.requested.lock().insert(purpose, new_key);
                Ok(Some(request))
            }
            CertificateAction::Install(NewCertificate { purpose, certificate }) => self.install(purpose, &certificate).map(|()| None),
            CertificateAction::SetAuthorities(NewAuthorities { authorities, approval }) => {
                self.set_authorities(&authorities, &approval).map(|()| None)
            }
        }
    }

    fn install(&self, purpose: CertificatePurpose, certificate: &str) -> Result<(), String> {
        let mut requested = self.requested.lock();
        let key = requested.get(&purpose).ok_or("no certificate was requested since the gateway started; request one first")?;
        if certificate.len() > PEM_LEN_MAX || !certificate_renewal::belong_together(certificate, key) {
            return Err("the certificate does not fit the key that the gateway has created".into());
        }
        let (certificate_file, key_file) = self.files(purpose)?;
        if purpose == CertificatePurpose::Mesh {
            let tls = self.mesh_tls(&read(&self.config.peers.ca)?, certificate, key);
            let node = tls.node().map_err(text)?;
            if node != self.config.node || !certificate_renewal::was_issued_by(certificate, &read(&self.config.peers.ca)?).map_err(text)? {
                return Err(format!("the certificate must be for gateway {} and from an authority that it trusts", self.config.node));
            }
            replace_pair(certificate_file, key_file, certificate, key)?;
            self.mesh()?.reload_tls(&tls).map_err(text)?;
        } else {
            replace_pair(certificate_file, key_file, certificate, key)?;
            self.devices.reload()?;
        }
        requested.remove(&purpose);
        tracing::info!(?purpose, "a new certificate is in use");
        Ok(())
    }

    fn set_authorities(&self, authorities: &str, approval: &str) -> Result<(), String> {
        let trusted = read(&self.config.peers.ca)?;
        if authorities.len() > PEM_LEN_MAX || !certificate_renewal::is_approved(authorities, approval, &trusted).map_err(text)? {
            return Err("the new authorities are not approved by an authority that the gateway trusts".into());
        }
        let certificate = read(&self.config.peers.certificate)?;
        if !certificate_renewal::was_issued_by(&certificate, authorities).map_err(text)? {
            return Err("the gateway's own certificate is not from one of the new authorities; install a new certificate first".into());
        }
        let tls = self.mesh_tls(authorities, &certificate, &read(&self.config.peers.key)?);
        let mesh = self.mesh()?;
        // Validated before the file changes.
        tls.server().map_err(text)?;
        Replacement::prepare(&self.config.peers.ca, authorities)?.commit()?;
        self.secrets.reload_authorities();
        mesh.reload_tls(&tls).map_err(text)?;
        if !authorities.contains(trusted.trim()) {
            // A connection that was opened with a certificate of a former authority would otherwise stay.
            tokio::spawn(async move {
                tokio::time::sleep(CLOSE_DELAY).await;
                mesh.close_peer_connections();
            });
        }
        tracing::info!("the gateway trusts other mesh authorities than before");
        Ok(())
    }

    fn files(&self, purpose: CertificatePurpose) -> Result<(&Path, &Path), String> {
        match (purpose, &self.config.devices.tls) {
            (CertificatePurpose::Mesh, _) => Ok((&self.config.peers.certificate, &self.config.peers.key)),
            (CertificatePurpose::Devices, Some(tls)) => Ok((&tls.files.certificate, &tls.files.key)),
            (CertificatePurpose::Devices, None) => Err("the gateway has no TLS listener for devices".into()),
        }
    }

    fn mesh_tls(&self, authorities: &str, certificate: &str, key: &str) -> Tls {
        Tls { ca: authorities.into(), certificate: certificate.into(), key: key.into() }
    }

    fn mesh(&self) -> Result<Arc<Mesh>, String> {
        self.mesh.upgrade().ok_or_else(|| "the gateway is shutting down".into())
    }
}

impl Members {
    /// The certificates of all gateways.
    pub async fn certificates(&self) -> Vec<MemberCertificates> {
        let members = self.group.state().read().membership().members.clone();
        let of_member = async |(node, site): (NodeId, SiteId)| {
            let (certificates, error) = match self.call(node, &GetCertificates, REQUEST_TIMEOUT).await {
                Ok(Ok(certificates)) => (Some(certificates), None),
                Ok(Err(error)) => (None, Some(error)),
                Err(error) => (None, Some(error.to_string())),
            };
            MemberCertificates { node, site, is_self: node == self.node(), certificates, error }
        };
        join_all(members.into_iter().map(|(node, member)| of_member((node, member.site)))).await
    }

    /// Changes a certificate of `node`, or the authorities that it trusts.
    pub async fn change_certificates(
        &self,
        node: NodeId,
        action: CertificateAction,
    ) -> Result<Option<CertificateRequest>, MembershipError> {
        match self.call(node, &ChangeCertificates(action), REQUEST_TIMEOUT).await {
            Ok(Ok(request)) => Ok(request),
            Ok(Err(reason)) => Err(MembershipError::new(ErrorCode::Conflict, format!("{}: {reason}", self.name_of(node)))),
            Err(_) if !self.group.state().read().membership().members.contains_key(&node) => {
                let message = format!("gateway {node} is not a member of this mesh; `spalla mesh status` lists the members");
                Err(MembershipError::new(ErrorCode::NotFound, message))
            }
            Err(error) => Err(MembershipError::new(ErrorCode::Unreachable, format!("{}: {error}", self.name_of(node)))),
        }
    }
}

/// Checks every hour when the first certificate of this gateway `expires`, and logs a warning every day from [`EXPIRY_NOTICE_MS`] before. Runs until
/// dropped.
pub async fn watch_expiry(config: Arc<Config>, expires: watch::Sender<Option<Timestamp>>) {
    let mut hourly = tokio::time::interval(Duration::from_secs(3_600));
    for hour in 0..=u64::MAX {
        hourly.tick().await;
        let first = first_to_expire(&config);
        expires.send_replace(first.map(|(at, _)| at));
        if let Some((at, file)) = first.filter(|(at, _)| hour % 24 == 0 && is_soon(*at, wall_now())) {
            let (file, expires) = (file.display(), at.to_rfc3339());
            tracing::warn!(%file, expires, "a certificate expires soon; renew it with `spalla credentials rotate --ca` or `spalla mesh rotate`");
        }
    }
}

pub fn first_to_expire(config: &Config) -> Option<(Timestamp, &Path)> {
    let devices = config.devices.tls.as_ref().map(|tls| &tls.files.certificate);
    let api = config.api.tls.as_ref().map(|tls| &tls.certificate);
    let files = [&config.peers.certificate, &config.peers.ca].into_iter().chain(devices).chain(api);
    files.filter_map(|file| Some((certificate_renewal::expires_at(&read(file).ok()?).ok()?, file.as_path()))).min()
}

fn is_soon(expires: Timestamp, now: Timestamp) -> bool {
    expires < now.plus(EXPIRY_NOTICE_MS)
}

/// Finishes a change of certificate and key that was interrupted by a crash. Must be called before the files are read.
pub fn finish_interrupted_changes(config: &Config) -> Result<(), String> {
    let devices = config.devices.tls.as_ref().map(|tls| &tls.files);
    let devices = devices.map(|TlsFiles { certificate, key, .. }| (certificate, key));
    for (certificate, key) in [(&config.peers.certificate, &config.peers.key)].into_iter().chain(devices) {
        let next = next_path(key);
        let Ok(next_key) = std::fs::read_to_string(&next) else { continue };
        if certificate_renewal::belong_together(&read(certificate)?, &next_key) {
            std::fs::rename(&next, key).map_err(|error| format!("cannot replace {}: {error}", key.display()))?;
        }
    }
    Ok(())
}

/// The certificate changes first. After a crash in between, [`finish_interrupted_changes`] finds the new key next to the old one.
fn replace_pair(certificate_file: &Path, key_file: &Path, certificate: &str, key: &str) -> Result<(), String> {
    let new_key = Replacement::prepare(key_file, key)?;
    Replacement::prepare(certificate_file, certificate)?.commit()?;
    new_key.commit()
}

fn read(path: &Path) -> Result<String, String> {
    std::fs::read_to_string(path).map_err(|error| format!("cannot read {}: {error}", path.display()))
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::init::CertificateAuthority;

    #[test]
    fn operators_are_warned_two_months_before_a_certificate_expires() {
        let (certificate, _) = CertificateAuthority::for_mesh("campus").unwrap().node(NodeId(1), "localhost").unwrap();
        let expires = certificate_renewal::expires_at(&certificate).unwrap();
        let days_before = |days: i64| Timestamp(expires.millis() - days * 86_400_000);
        assert!(!is_soon(expires, days_before(61)));
        assert!(is_soon(expires, days_before(59)));
    }
}
