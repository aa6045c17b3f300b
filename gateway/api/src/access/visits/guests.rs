//! The visitor's own page. No login: the token in the path authenticates the request.

use super::rows::{PassView, VisitChanged};
use crate::Access::Public;
use crate::{Data, Time, endpoints};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

endpoints! {
    /// The visit of a link, with its pass as soon as there is one. Changes nothing, because mail scanners open every link.
    ShowGuestVisit {
        route: GET "/api/v1/guests/{token}",
        path: { token: String },
        response: GuestResponse,
        errors: { 404: "The link is not valid, or the visit is no longer kept" },
        access: Public,
    }

    /// Signs the agreement of the building.
    SignAsGuest {
        route: POST "/api/v1/guests/{token}/signature",
        path: { token: String },
        body: NewVisitorSignature,
        response: Data<VisitChanged>,
        errors: { 400: "The text has changed meanwhile" },
        access: Public,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GuestResponse {
    pub data: GuestView,
    /// At the tablet: the address of the same page for the visitor's phone.
    pub link: Option<String>,
    /// On the visitor's own page: further QR codes, for systems that accept only their own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub system_codes: Vec<SystemCode>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SystemCode {
    /// The titles of the doors.
    pub opens: Vec<String>,
    /// In Base64. Null: the system does not deliver it now.
    pub png: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewVisitorSignature {
    /// As the visitor writes it.
    pub name: String,
    /// Of the text that the visitor has read. Default: the current text.
    pub hash: Option<String>,
}

/// A visit as its visitor may see it.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GuestView {
    /// As in the list of visits.
    pub state: String,
    /// invited, walk-in or delivery
    pub kind: String,
    pub building: BuildingView,
    pub name: String,
    pub company: Option<String>,
    pub host: Option<String>,
    pub room: Option<String>,
    pub from: Option<Time>,
    pub until: Option<Time>,
    /// On each day from the time of `from` to the time of `until`.
    pub daily: bool,
    pub note: Option<String>,
    pub by_car: bool,
    pub space: Option<String>,
    /// The visitor comes by car, and all spaces are taken.
    pub no_space: bool,
    /// For the check-in. Null at the tablet.
    pub code: Option<String>,
    /// The building checks a document at the arrival.
    pub needs_id: bool,
    /// What the visitor still has to sign.
    pub agreement: Option<AgreementText>,
    /// While the visitor waits: `agreement`, `id` or `answer`.
    pub waits_for: Option<String>,
    /// Whether a message about the arrival has reached the mail server or message service of the host. Null: not known yet.
    pub host_informed: Option<bool>,
    /// Others were asked, because the host has not answered.
    pub others_asked: bool,
    /// What the recipient of a delivery has chosen, or `unanswered`. For an admitted visitor: `approve`, or `coming` if the host fetches them.
    pub answer: Option<String>,
    /// `lockdown` or `evacuation`: nobody is to go in now.
    pub emergency: Option<String>,
    /// What the visitor must do in an emergency. Only on their own page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guidance: Option<crate::access::guidance::Guidance>,
    /// A door of the building has accepted the pass.
    pub has_entered: bool,
    /// The visitor has checked in, and is not to go in before they have been to reception.
    pub needs_reception: bool,
    pub pass: Option<PassView>,
}

impl GuestView {
    pub fn with_token(mut self, token: Option<String>) -> Self {
        if let Some(pass) = &mut self.pass {
            pass.token = token;
        }
        self
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct BuildingView {
    pub name: String,
    pub title: String,
    pub address: Option<String>,
    pub time_zone: String,
    pub organisation: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AgreementText {
    pub title: String,
    pub version: String,
    pub text: String,
    /// SHA-256 of the text.
    pub hash: String,
}
