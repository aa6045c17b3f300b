//! Certificates of the gateways, and the secrets of this one. Gateways also send actions and certificates to each other.

use crate::Access::Needs;
use crate::{Page, PageQuery, Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The public certificates of all gateways, and the authorities that each of them trusts.
    ListCertificates {
        route: GET "/api/v1/mesh/certificates",
        query: PageQuery,
        response: Page<MemberCertificates>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// Requests or installs a certificate of a gateway, or changes the authorities that it trusts. Returns the certificate request, if any.
    ChangeCertificates {
        route: POST "/api/v1/mesh/members/{node}/certificates",
        path: { node: NodeId },
        body: CertificateAction,
        response: Read<Option<RenewalRequest>>,
        errors: { 404: "No such member", 409: "Refused by the gateway" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Replaces the API token and the signing key of the gateway that receives the request.
    RotateSecrets {
        route: POST "/api/v1/credentials/rotate",
        body: SecretRotation,
        response: Read<RotatedSecrets>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }
}

/// The certificates of one member, or why they are unknown.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MemberCertificates {
    pub node: NodeId,
    pub site: SiteId,
    /// Whether this is the gateway that was asked.
    #[serde(rename = "self")]
    pub is_self: bool,
    #[serde(flatten)]
    pub certificates: Option<GatewayCertificates>,
    pub error: Option<String>,
}

/// The public certificates of a gateway, PEM.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayCertificates {
    pub mesh: String,
    /// The authorities whose certificates it accepts from other gateways.
    pub authorities: String,
    /// `None`: it serves devices without TLS only.
    pub devices: Option<String>,
    /// It has yet to encrypt the secrets of the mesh for these authorities, or for the current gateways.
    #[serde(default)]
    pub has_outdated_secrets: bool,
}

/// The listener that a certificate is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CertificatePurpose {
    Mesh,
    Devices,
}

// The variants have named types, because openapi-python-client cannot generate nested anonymous ones.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CertificateAction {
    /// Creates a new key and returns a request for its certificate. The key is in use after `install` only.
    Request(NewKey),
    Install(NewCertificate),
    /// Replaces the authorities whose certificates the gateway accepts.
    SetAuthorities(NewAuthorities),
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewKey {
    pub purpose: CertificatePurpose,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewCertificate {
    pub purpose: CertificatePurpose,
    pub certificate: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAuthorities {
    pub authorities: String,
    /// Signed by an authority that the gateway accepts now.
    pub approval: String,
}

/// Asks for a certificate for a new key.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RenewalRequest {
    /// The current certificate, PEM. The new one gets the same names.
    pub certificate: String,
    /// The new public key, in a certificate that is signed with the current key, PEM.
    pub proof: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SecretRotation {
    /// End all credentials and sessions that this gateway signed before.
    #[serde(default)]
    pub revoke: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RotatedSecrets {
    /// The files on the gateway that have the new secrets.
    pub token_file: String,
    pub key_file: String,
    pub revoked: bool,
}
