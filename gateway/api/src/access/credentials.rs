//! The tokens of credentials: to show them, and to check one that somebody presents.

use crate::Access::{Handler, Needs, Public};
use crate::{Data, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{CredentialId, InstanceId};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The text of the QR code of a credential, for example to print it again. Recorded in the audit trail.
    ReadCredentialToken {
        route: POST "/api/v1/credentials/{id}/token",
        path: { id: String },
        response: Data<CredentialToken>,
        errors: { 404: "No such credential", 409: "The credential was revoked" },
        // It depends on whether the credential is the pass of a visitor, and where.
        access: Handler,
    }

    /// Checks the QR code of a pass, as a receptionist or guard does who scans it. Opens nothing.
    CheckCredential {
        route: POST "/api/v1/credentials/check",
        body: PresentedToken,
        response: Data<CheckedCredential>,
        errors: { 400: "The text is not a pass of this organisation" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// Whether a pass is valid, for the page that a visitor opens on a phone. Public, because whoever has the token has the pass.
    ShowPass {
        route: GET "/api/v1/passes/{token}",
        path: { token: String },
        response: Data<PassValidity>,
        errors: { 400: "The text is not a pass of this organisation" },
        // Authenticated by the token in the path.
        access: Public,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CredentialToken {
    pub token: String,
    pub holder: String,
    pub valid_from: Time,
    pub valid_until: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PresentedToken {
    /// The text of a QR code.
    pub token: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CheckedCredential {
    pub credential: CredentialId,
    pub holder: String,
    pub kind: String,
    pub valid_from: Time,
    pub valid_until: Time,
    /// valid, not-yet, expired, revoked, blocked, or unconfirmed: genuine, but only a gateway of its building knows whether it is revoked
    pub state: String,
    /// The visit to which the pass belongs.
    pub visit: Option<InstanceId>,
    /// The buildings that may have issued or revoked the pass without the knowledge of this gateway.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sites_elsewhere: Vec<crate::people::sessions::SiteElsewhere>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PassValidity {
    /// valid, not-yet, expired, revoked, or unconfirmed: genuine, but only a gateway of its building knows whether it is revoked
    pub state: String,
    pub valid_from: Time,
    pub valid_until: Time,
    /// What the visitor must do in an emergency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guidance: Option<crate::access::guidance::Guidance>,
}
