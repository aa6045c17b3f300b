//! The tablet at an entrance.

use super::booking::NewVisitor;
use super::guests::BuildingView;
use crate::Access::NeedsEither;
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The building of the tablet: the only one of its role, else that of this gateway.
    ShowKiosk {
        route: GET "/api/v1/kiosk",
        response: Data<Kiosk>,
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }

    /// Checks in an invited visitor.
    CheckInAtKiosk {
        route: POST "/api/v1/kiosk/check-in",
        body: CodeCheckIn,
        response: Data<KioskArrival>,
        errors: { 400: "`details.reason` says why the code is not for now and here" },
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }

    /// Registers a visitor and checks them in. One who is expected today gets no second visit.
    RegisterAtKiosk {
        route: POST "/api/v1/kiosk/register",
        body: KioskRegistration,
        response: Data<KioskArrival>,
        errors: { 400: "`details` has the `field` and the `reason`" },
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }

    /// Checks out a visitor.
    CheckOutAtKiosk {
        route: POST "/api/v1/kiosk/check-out",
        body: KioskDeparture,
        response: Data<KioskDeparted>,
        errors: { 400: "No such visitor is in the building, or several" },
        access: NeedsEither(Verb::Kiosk, Verb::Start, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Kiosk {
    pub building: BuildingView,
    /// False: the flow of the building keeps its visits by itself, and the tablet can only register visitors.
    pub has_journeys: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct KioskArrival {
    /// For `/api/v1/guests/{token}`, for half an hour. Null for a flow without journeys.
    pub token: Option<String>,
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
    /// A courier, who gets no pass.
    #[serde(default)]
    pub delivery: bool,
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
