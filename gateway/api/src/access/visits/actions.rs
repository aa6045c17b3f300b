//! What reception and hosts do with a visit, from the check-in to the check-out.

use super::guests::{GuestResponse, NewVisitorSignature};
use super::rows::VisitChanged;
use crate::Access::{Handler, Needs, NeedsEither};
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Cancels a visit, or its remaining days. The visitor gets a message, and a pass ends.
    CancelVisit {
        route: POST "/api/v1/visits/{id}/cancel",
        path: { id: String },
        body: VisitCancellation,
        response: Data<VisitChanged>,
        errors: { 409: "The visitor is in the building, or the visit is over" },
        access: NeedsEither(Verb::Start, Verb::Invite, Scope::Any),
        from_cloud: Operation,
    }

    /// Sends the invitation again.
    RemindVisitor {
        route: POST "/api/v1/visits/{id}/remind",
        path: { id: String },
        response: Data<VisitChanged>,
        access: NeedsEither(Verb::Start, Verb::Invite, Scope::Any),
    }

    /// Sends the host of a waiting visitor the question again. A repetition within a minute has no effect.
    RemindHost {
        route: POST "/api/v1/visits/{id}/remind-host",
        path: { id: String },
        response: Data<VisitChanged>,
        errors: { 409: "The host is not being asked" },
        access: Needs(Verb::Start, Scope::Any),
    }

    /// Sends the visitor the pass again. A repetition within a minute has no effect.
    ResendVisitPass {
        route: POST "/api/v1/visits/{id}/send-pass",
        path: { id: String },
        response: Data<VisitChanged>,
        errors: { 409: "The visitor has no pass or no address" },
        access: NeedsEither(Verb::Start, Verb::Invite, Scope::Any),
    }

    /// Records that the visitor is here: at the arrival, or after a break.
    CheckInVisitor {
        route: POST "/api/v1/visits/{id}/check-in",
        path: { id: String },
        body: VisitCheckIn,
        response: Data<VisitChanged>,
        errors: { 409: "The visit is over, or the building cannot be reached" },
        access: Needs(Verb::Start, Scope::Any),
    }

    /// Takes back the check-in of an invited visitor who has not come. The pass and the open questions end, and the visitor is expected again.
    UndoVisitorCheckIn {
        route: POST "/api/v1/visits/{id}/undo-check-in",
        path: { id: String },
        response: Data<VisitChanged>,
        errors: { 409: "The visitor has passed a door or has left, a check has found something, or the building cannot be reached" },
        access: Needs(Verb::Start, Scope::Any),
    }

    /// Lets the pass of an admitted visitor open before the booked time: until then if that is today, else for the booked length, at most four hours.
    OpenVisitEarly {
        route: POST "/api/v1/visits/{id}/open-early",
        path: { id: String },
        response: Data<VisitChanged>,
        errors: { 409: "The visitor is not admitted" },
        access: NeedsEither(Verb::Start, Verb::Invite, Scope::Any),
    }

    /// Records that the caller has looked at the visitor's document.
    CheckVisitorId {
        route: POST "/api/v1/visits/{id}/id-check",
        path: { id: String },
        body: DocumentCheck,
        response: Data<VisitChanged>,
        access: Needs(Verb::Start, Scope::Any),
    }

    /// Records that the visitor has signed the agreement on paper.
    SignForVisitor {
        route: POST "/api/v1/visits/{id}/signature",
        path: { id: String },
        body: NewVisitorSignature,
        response: Data<VisitChanged>,
        access: Needs(Verb::Start, Scope::Any),
    }

    /// Records that the visitor has left. At the end of the visit, the pass ends and the parking space becomes free.
    CheckOutVisitor {
        route: POST "/api/v1/visits/{id}/check-out",
        path: { id: String },
        body: VisitCheckOut,
        response: Data<VisitChanged>,
        errors: { 409: "The visitor has not checked in" },
        access: NeedsEither(Verb::Start, Verb::Invite, Scope::Any),
    }

    /// The same as `check-out` without a body. A flow that keeps its visits by itself receives the event `spalla.visit.left`.
    RecordVisitorLeft {
        route: POST "/api/v1/visits/{id}/left",
        path: { id: String },
        response: Data<VisitChanged>,
        errors: { 404: "No such visit", 409: "The visitor is not inside, or the flow does not listen to the event" },
        access: Handler,
    }

    /// The pass with its QR code, for example to print it. Recorded in the audit trail.
    ReadVisitPass {
        route: POST "/api/v1/visits/{id}/pass",
        path: { id: String },
        response: GuestResponse,
        access: NeedsEither(Verb::Passes, Verb::Open, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VisitCancellation {
    /// For the record; the visitor does not get it.
    pub reason: Option<String>,
    /// Also the later visits of its series.
    #[serde(default)]
    pub series: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VisitCheckIn {
    /// The caller has seen a valid document.
    #[serde(default)]
    pub id_checked: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DocumentCheck {
    pub valid: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VisitCheckOut {
    /// The visitor comes back today, and keeps the pass. A visit with further days always goes on.
    #[serde(default)]
    pub returns: bool,
}
