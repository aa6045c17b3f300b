//! `spalla credentials rotate` and `spalla mesh rotate`: replace secrets and certificates while the gateways run.
//!
//! ```text
//! mesh rotate: every gateway trusts the old and the new authority -> new keys and certificates -> every gateway trusts only the new one
//! ```
//! Each step leaves a working mesh, and is skipped if it is done already.

use super::client::Client;
use super::output::{self, cell, outln};
use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};
use spalla_node::init::{AuthorityRotation, CertificateAuthority};
use spalla_node::mesh::certificate_renewal::{self, CertificateRequest};
use spalla_node::mesh::members::CertificatePurpose;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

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
                renew(client, gateway.node, purpose, &authority, &authority.pem()).await?;
                renewed.push(purpose);
            }
        }
    }
    let rotated = client.post("/credentials/rotate", &json!({ "revoke": revoke })).await?["data"].clone();
    if json {
        output::json(&json!({ "secrets": rotated, "certificates": renewed }));
        return Ok(ExitCode::SUCCESS);
    }
    outln!("API token    replaced in {}", cell(&rotated["token_file"]));
    outln!("signing key  replaced in {}", cell(&rotated["key_file"]));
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
    let mesh = client.get("/status").await?["data"]["mesh"].as_str().unwrap_or("mesh").to_owned();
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
            renew(client, gateway.node, CertificatePurpose::Mesh, &rotation.next, &old).await?;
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

struct Gateway {
    node: u64,
    is_self: bool,
    certificate: String,
    authorities: String,
    has_device_certificate: bool,
    error: Option<String>,
}

impl Gateway {
    fn problem(&self) -> Option<String> {
        self.error.as_ref().map(|error| format!("gateway {} ({error})", self.node))
    }
}

async fn gateways(client: &Client) -> Result<Vec<Gateway>> {
    let body = client.get("/mesh/certificates").await?;
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let gateway = |member: &Value| Gateway {
        node: member["node"].as_u64().unwrap_or_default(),
        is_self: member["self"] == true,
        certificate: text(&member["mesh"]),
        authorities: text(&member["authorities"]),
        has_device_certificate: member["devices"].is_string(),
        error: member["error"].as_str().map(str::to_owned),
    };
    Ok(body["data"].as_array().into_iter().flatten().map(gateway).collect())
}

/// `issuers`: PEM of the authority that issued the current certificate.
async fn renew(client: &Client, node: u64, purpose: CertificatePurpose, authority: &CertificateAuthority, issuers: &str) -> Result<()> {
    let path = format!("/mesh/members/{node}/certificates");
    let response = client.post(&path, &json!({ "request": { "purpose": purpose } })).await?;
    let request: CertificateRequest = serde_json::from_value(response["data"].clone()).context("cannot decode the certificate request")?;
    let certificate = match authority.renew(&request, issuers) {
        Ok(certificate) => certificate,
        Err(error) => bail!("gateway {node}: {error}; check that --ca is the folder of this mesh"),
    };
    client.post(&path, &json!({ "install": { "purpose": purpose, "certificate": certificate } })).await?;
    Ok(())
}

async fn set_authorities(client: &Client, node: u64, authorities: &str, approved_by: &CertificateAuthority) -> Result<()> {
    let body = json!({ "set_authorities": { "authorities": authorities, "approval": approved_by.approve(authorities)? } });
    client.post(&format!("/mesh/members/{node}/certificates"), &body).await?;
    Ok(())
}
