//! The brand of the organisation, and its retention periods. The brand needs no login: the login page and visitors' pages show it.

use crate::Access::{Needs, Public};
use crate::content::{File, Raw};
use crate::{Data, Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The name, logo, colour and picture of the organisation. Needs no login.
    ShowBrand {
        route: GET "/api/v1/organisation/brand",
        response: Read<Brand>,
        access: Public,
    }

    /// The settings of the organisation.
    ShowOrganisation {
        route: GET "/api/v1/organisation",
        response: Read<OrganisationSettings>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// Changes the name or the colour of the organisation, or how long visits and leavers are kept.
    ChangeOrganisation {
        route: POST "/api/v1/organisation",
        body: OrganisationChange,
        response: Data<OrganisationSettings>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// The logo. Needs no login.
    ShowLogo {
        route: GET "/api/v1/organisation/logo",
        query: LogoQuery,
        response: Raw,
        media_types: ["image/*"],
        errors: { 404: "There is no logo" },
        access: Public,
    }

    /// Replaces the logo: PNG, JPEG, WebP or SVG of at most 256 KiB.
    SetLogo {
        route: PUT "/api/v1/organisation/logo",
        body: File,
        response: Data<OrganisationSettings>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Removes the logo.
    RemoveLogo {
        route: DELETE "/api/v1/organisation/logo",
        response: Data<OrganisationSettings>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// The picture that greets visitors. Needs no login.
    ShowWelcomePicture {
        route: GET "/api/v1/organisation/picture",
        query: LogoQuery,
        response: Raw,
        media_types: ["image/*"],
        errors: { 404: "There is no picture" },
        access: Public,
    }

    /// Replaces the picture that greets visitors: PNG, JPEG, WebP or SVG of at most 256 KiB.
    SetWelcomePicture {
        route: PUT "/api/v1/organisation/picture",
        body: File,
        response: Data<OrganisationSettings>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Removes the picture that greets visitors.
    RemoveWelcomePicture {
        route: DELETE "/api/v1/organisation/picture",
        response: Data<OrganisationSettings>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }
}

/// What every page shows of the organisation.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct Brand {
    /// Null if none is set.
    pub title: Option<String>,
    /// Address of the logo; null if there is none. A new logo has a new address.
    pub logo: Option<String>,
    /// `#rrggbb`, for what visitors see. Left out if none is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub colour: Option<String>,
    /// Address of the picture that greets visitors. Left out if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OrganisationSettings {
    #[serde(flatten)]
    pub brand: Brand,
    /// How long a visit is kept after its end.
    pub visits_kept_days: u32,
    /// How long a person is kept after their deactivation; 0: until they are deleted by hand.
    pub leavers_kept_days: u32,
}

/// What is left out stays as it is.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OrganisationChange {
    /// One line of at most 200 characters; empty: none.
    pub title: Option<String>,
    /// `#rrggbb`; empty: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub colour: Option<String>,
    /// From 1 to 3650.
    pub visits_kept_days: Option<u32>,
    /// From 30 to 3650, or 0. Whoever left earlier than that is deleted at once.
    pub leavers_kept_days: Option<u32>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct LogoQuery {
    /// With the current one, browsers keep the picture.
    pub version: Option<String>,
}
