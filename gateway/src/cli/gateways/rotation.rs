//! `spalla credentials rotate` and `spalla mesh rotate`: replace secrets and certificates while the gateways run.
//!
//! ```text
//! mesh rotate: every gateway trusts the old and the new authority -> new keys and certificates -> every gateway trusts only the new one
//!              -> the secrets of the mesh are encrypted for it
//! ```
//! Each step leaves a working mesh, and is skipped if it is done already.

use crate::cli::client::Client;
use crate::cli::output::{self, cell, outln};
use anyhow::{Context, Result, bail, ensure};
use serde_json::json;
use spalla_api::PageQuery;
use spalla_api::mesh::certificates::{
    CertificateAction, CertificatePurpose, ChangeCertificates, ListCertificates, MemberCertificates, NewAuthorities, NewCertificate,
    NewKey, RotateSecrets, SecretRotation,
};
use spalla_api::mesh::status::ShowGatewayStatus;
use spalla_node::init::{AuthorityRotation, CertificateAuthority};
use spalla_node::mesh::certificate_renewal::{self, CertificateRequest};
use spalla_shared::id::{NodeId, SiteId};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// How long `mesh rotate` waits until the secrets are encrypted for the new authority.
const RESEAL_TIME_MAX: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(clap::Subcommand)]
pub enum SecretsCommand {
    /// Replace the API token and the signing key of the gateway, and with --ca also the keys of its certificates. The gateway keeps running.
    Rotate {
        /// After a theft: end all credentials (QR codes) and sessions that this gateway has signed.
        #[arg(long)]
        revoke: bool,
        /// The mesh-ca folder that `spalla init` created: also renew the certificates.
        #[arg(long, value_name = "FOLDER")]
        ca: Option<PathBuf>,
    },
}

pub async fn rotate_secrets(client: &Client, command: SecretsCommand, json: bool) -> Result<ExitCode> {
    let SecretsCommand::Rotate { revoke, ca } = command;
    let mut renewed = Vec::new();
    // First, because the API token may change afterwards.
    if let Some(folder) = &ca {
        let gateway =
            gateways(client).await?.into_iter().find(|gateway| gateway.is_self).context("the gateway is not a member of the mesh")?;
        for (purpose, certificate, key) in
            [(CertificatePurpose::Mesh, "ca.pem", "ca.key"), (CertificatePurpose::Devices, "devices-ca.pem", "devices-ca.key")]
        {
            if purpose == CertificatePurpose::Mesh || gateway.has_device_certificate {
                let authority = CertificateAuthority::read(folder, certificate, key).context("--ca")?;
                renew(client, gateway.node, purpose, &authority, &authority.pem(), None).await?;
                renewed.push(purpose);
            }
        }
    }
    let rotated = client.call(RotateSecrets { body: SecretRotation { revoke } }).await?.data;
    if json {
        output::json(&json!({ "secrets": rotated, "certificates": renewed }));
        return Ok(ExitCode::SUCCESS);
    }
    outln!("API token    replaced in {}", cell(&rotated.token_file));
    outln!("signing key  replaced in {}", cell(&rotated.key_file));
    match revoke {
        true => outln!(
            "             All credentials and sessions that this gateway signed before have ended: issue new QR codes, and log in again."
        ),
        false => outln!("             Credentials that were signed before remain valid until they expire, sessions for up to 12 hours."),
    }
    for purpose in &renewed {
        outln!(
            "certificate  replaced with its key, for {}",
            if *purpose == CertificatePurpose::Mesh { "the other gateways" } else { "devices" }
        );
    }
    if renewed.is_empty() {
        outln!("certificates not changed; to renew them, add --ca with the mesh-ca folder");
    }
    Ok(ExitCode::SUCCESS)
}

pub async fn rotate_authority(client: &Client, folder: &Path, json: bool) -> Result<ExitCode> {
    let members = gateways(client).await?;
    let unreachable: Vec<String> = members.iter().filter_map(Gateway::problem).collect();
    ensure!(
        unreachable.is_empty(),
        "not all gateways can take part, so nothing was changed: {}; start them, or remove them with `spalla mesh remove`, then try again",
        unreachable.join(", ")
    );
    let mesh = client.call(ShowGatewayStatus {}).await?.data.mesh;
    let rotation = AuthorityRotation::open(folder, &mesh).context("--ca")?;
    let (old, new) = (rotation.current.pem(), rotation.next.pem());
    let both = format!("{}\n{}", old.trim_end(), new);
    let step = |text: String| {
        if !json {
            outln!("{text}");
        }
    };

    for gateway in members.iter().filter(|gateway| !gateway.authorities.contains(new.trim())) {
        set_authorities(client, gateway.node, &both, &rotation.current).await?;
        step(format!("gateway {}: trusts the new authority too", gateway.node));
    }
    for gateway in &members {
        if !certificate_renewal::was_issued_by(&gateway.certificate, &new)? {
            renew(client, gateway.node, CertificatePurpose::Mesh, &rotation.next, &old, None).await?;
            step(format!("gateway {}: has a new key and certificate", gateway.node));
        }
    }
    // A gateway that joined in the meantime has a certificate of the old authority.
    let members = gateways(client).await?;
    for gateway in &members {
        let is_renewed = gateway.problem().is_none() && certificate_renewal::was_issued_by(&gateway.certificate, &new)?;
        ensure!(is_renewed, "gateway {} does not use the new authority yet; run the command again to finish the rotation", gateway.node);
    }
    for gateway in members.iter().filter(|gateway| gateway.authorities.contains(old.trim())) {
        set_authorities(client, gateway.node, &new, &rotation.next).await?;
        step(format!("gateway {}: no longer trusts the old authority", gateway.node));
    }
    let former = rotation.finish()?;
    wait_for_secrets(client).await.with_context(|| {
        let (folder, former) = (folder.display(), former.display());
        format!("{folder} now contains the new authority, but keep {former}: a backup may still need it; check `spalla mesh status`")
    })?;
    if json {
        output::json(&json!({ "gateways": members.iter().map(|gateway| gateway.node).collect::<Vec<_>>(), "former": former }));
    } else {
        outln!(
            "{} now contains the new authority: update your offline copies. The former one is in {}; no gateway accepts it any more.",
            folder.display(),
            former.display()
        );
    }
    Ok(ExitCode::SUCCESS)
}

/// Until then, a backup has secrets that only the old authority can decrypt.
async fn wait_for_secrets(client: &Client) -> Result<()> {
    let began = Instant::now();
    loop {
        let members = gateways(client).await?;
        let Some(gateway) = members.iter().find(|gateway| gateway.has_outdated_secrets || gateway.error.is_some()) else { return Ok(()) };
        ensure!(
            began.elapsed() < RESEAL_TIME_MAX,
            "gateway {} has not confirmed that the secrets are encrypted for the new authority",
            gateway.node
        );
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

struct Gateway {
    node: NodeId,
    is_self: bool,
    certificate: String,
    authorities: String,
    has_device_certificate: bool,
    has_outdated_secrets: bool,
    error: Option<String>,
}

impl Gateway {
    fn problem(&self) -> Option<String> {
        self.error.as_ref().map(|error| format!("gateway {} ({error})", self.node))
    }
}

async fn gateways(client: &Client) -> Result<Vec<Gateway>> {
    let body = client.call(ListCertificates { query: PageQuery::default() }).await?;
    let gateway = |MemberCertificates { node, is_self, certificates, error, .. }| {
        let has_outdated_secrets = certificates.as_ref().is_some_and(|all| all.has_outdated_secrets);
        let (certificate, authorities, devices) = certificates.map(|all| (all.mesh, all.authorities, all.devices)).unwrap_or_default();
        Gateway { node, is_self, certificate, authorities, has_device_certificate: devices.is_some(), has_outdated_secrets, error }
    };
    Ok(body.data.into_iter().map(gateway).collect())
}

/// Renews those certificates for the devices of `site` that are not valid for `host`.
pub async fn add_device_host(client: &Client, site: &SiteId, host: &str, folder: &Path) -> Result<()> {
    let authority = CertificateAuthority::read(folder, "devices-ca.pem", "devices-ca.key").context("--ca")?;
    for member in client.call(ListCertificates { query: PageQuery::default() }).await?.data {
        let certificate = member.certificates.and_then(|all| all.devices);
        if member.site == *site && certificate.is_some_and(|pem| !certificate_renewal::names_host(&pem, host)) {
            renew(client, member.node, CertificatePurpose::Devices, &authority, &authority.pem(), Some(host.to_owned())).await?;
        }
    }
    Ok(())
}

/// `issuers`: PEM of the authority that issued the current certificate. `host`: a further name for it.
async fn renew(
    client: &Client,
    node: NodeId,
    purpose: CertificatePurpose,
    authority: &CertificateAuthority,
    issuers: &str,
    host: Option<String>,
) -> Result<()> {
    let response = client.call(ChangeCertificates { node, body: CertificateAction::Request(NewKey { purpose }) }).await?;
    let request: CertificateRequest = serde_json::from_value(json!(response.data)).context("cannot decode the certificate request")?;
    let certificate = match authority.renew_with_host(&request, issuers, host) {
        Ok(certificate) => certificate,
        Err(error) => bail!("gateway {node}: {error}; check that --ca is the folder of this mesh"),
    };
    client.call(ChangeCertificates { node, body: CertificateAction::Install(NewCertificate { purpose, certificate }) }).await?;
    Ok(())
}

async fn set_authorities(client: &Client, node: NodeId, authorities: &str, approved_by: &CertificateAuthority) -> Result<()> {
    let body =
        CertificateAction::SetAuthorities(NewAuthorities { authorities: authorities.into(), approval: approved_by.approve(authorities)? });
    client.call(ChangeCertificates { node, body }).await?;
    Ok(())
}
