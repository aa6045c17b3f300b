//! The tablet at an entrance.

use super::booking::NewVisitor;
use super::buildings::OfferedKind;
use super::guests::BuildingView;
use crate::Access::NeedsEither;
use crate::content::Raw;
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::InstanceId;
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The building of the tablet: the only one of its role, else that of this gateway.
    ShowKiosk {
        route: GET "/api/v1/kiosk",
        response: Data<Kiosk>,
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }

    /// Up to five hosts whose name begins as typed. Empty with fewer than three letters, with more matches, or if the building suggests none.
    SuggestKioskHosts {
        route: GET "/api/v1/kiosk/hosts",
        query: KioskHostQuery,
        response: Data<Vec<KioskHost>>,
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }

    /// Stores the photo of a visitor who has just checked in, at this gateway and until the visit ends.
    AddVisitorPhoto {
        route: POST "/api/v1/kiosk/photo",
        body: NewVisitorPhoto,
        response: Data<PhotoAdded>,
        errors: { 400: "No JPEG, too large, or not wanted", 404: "The token is not valid" },
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }

    /// The photo of a visitor, for those who see the visit.
    ShowVisitorPhoto {
        route: GET "/api/v1/visits/{id}/photo",
        path: { id: InstanceId },
        response: Raw,
        media_types: ["image/jpeg"],
        errors: { 404: "No such visit, or this gateway has no photo of it" },
        access: NeedsEither(Verb::View, Verb::Invite, Scope::Any),
    }

    /// Checks in an invited visitor.
    CheckInAtKiosk {
        route: POST "/api/v1/kiosk/check-in",
        body: CodeCheckIn,
        response: Data<KioskArrival>,
        errors: { 400: "`details.reason` says why the code is not for now and here", 409: "The tablet is paused" },
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }

    /// Registers a visitor and checks them in. One who is expected today gets no second visit.
    RegisterAtKiosk {
        route: POST "/api/v1/kiosk/register",
        body: KioskRegistration,
        response: Data<KioskArrival>,
        errors: { 400: "`details` has the `field` and the `reason`", 409: "The tablet is paused" },
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }

    /// Checks out a visitor.
    CheckOutAtKiosk {
        route: POST "/api/v1/kiosk/check-out",
        body: KioskDeparture,
        response: Data<KioskDeparted>,
        errors: { 400: "No such visitor is in the building, or several", 409: "The tablet is paused" },
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Kiosk {
    pub building: BuildingView,
    /// False: the flow of the building keeps its visits by itself, and the tablet can only register visitors.
    pub has_journeys: bool,
    /// `evacuation` or `lockdown`: the tablet checks no one in or out.
    pub pause: Option<String>,
    /// What the people in the building must do in an emergency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guidance: Option<crate::access::guidance::Guidance>,
    /// Somebody receives visitors who name no host.
    pub has_reception: bool,
    /// The company's own privacy notice.
    pub privacy_text: Option<String>,
    /// Days for which a visit is kept.
    pub kept_days: u32,
    pub takes_photos: bool,
    /// The kinds of visit that visitors can choose.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kinds: Vec<OfferedKind>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct KioskHostQuery {
    /// What the visitor has typed.
    #[serde(default)]
    pub search: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct KioskHost {
    pub name: String,
    pub department: Option<String>,
    /// Distinguishes people with the same name.
    pub key: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewVisitorPhoto {
    /// Of the check-in.
    pub token: String,
    /// `data:image/jpeg;base64,…`, at most 100 KiB.
    pub picture: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PhotoAdded {
    /// Bytes.
    pub size: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct KioskArrival {
    /// For `/api/v1/guests/{token}`, for half an hour. Null for a flow without journeys.
    pub token: Option<String>,
    /// The visitor can add a photo.
    pub asks_photo: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CodeCheckIn {
    /// The code of the invitation, or the text of the pass.
    pub code: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct KioskRegistration {
    pub visitor: NewVisitor,
    /// The name of a person.
    pub host: String,
    /// `key` of the suggestion with this name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host_key: Option<String>,
    /// In place of `host`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ask_reception: bool,
    /// A courier, who gets no pass.
    #[serde(default)]
    pub delivery: bool,
    /// The name of a declared kind of visit. Its team, if it has one, is the host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub visit_kind: Option<String>,
    /// By the fields of the kind, as for an entry of a register.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub values: Option<serde_json::Value>,
    /// Of whoever has typed the values. Without one, `1,234` is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// Idempotency key.
    pub key: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct KioskDeparture {
    /// The full name, the code of the invitation, or the text of the pass.
    pub visitor: String,
    /// The visitor comes back today.
    #[serde(default)]
    pub returns: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct KioskDeparted {
    /// The visit goes on, and the pass works again in its hours.
    pub can_return: bool,
}
