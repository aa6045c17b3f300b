//! New visits, and changes of their time, room and car.

use super::rows::VisitChanged;
use crate::Access::NeedsEither;
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Invites a visitor, or registers one who is here.
    CreateVisit {
        route: POST "/api/v1/visits",
        body: NewVisit,
        response: Data<VisitChanged>,
        errors: { 400: "`details` has the `field` and the `reason`", 409: "The visitor is already invited for this time, or a condition of the kind is not met" },
        access: NeedsEither(Verb::Invite, Verb::Start, Scope::Any),
        from_cloud: Operation,
    }

    /// Moves or extends a visit, or changes its room or car. The visitor gets a message, and a pass goes on working with the new times.
    ChangeVisit {
        route: POST "/api/v1/visits/{id}/change",
        path: { id: String },
        body: VisitChange,
        response: Data<VisitChanged>,
        errors: { 404: "No such visit", 409: "The visit is over" },
        access: NeedsEither(Verb::Start, Verb::Invite, Scope::Any),
        from_cloud: Operation,
    }

    /// Corrects the visitor, or changes the host. The visitor is compared with the watch list again, and an open question is asked anew.
    CorrectVisit {
        route: POST "/api/v1/visits/{id}/correct",
        path: { id: String },
        body: VisitCorrection,
        response: Data<VisitChanged>,
        errors: { 404: "No such visit", 409: "The visit is over, or is a delivery" },
        access: crate::Access::Needs(Verb::Start, Scope::Any),
    }
}

/// What is absent stays as it is.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VisitCorrection {
    /// As for a change.
    pub revision: Option<u32>,
    /// Replaces the name, company, address and phone number.
    pub visitor: Option<NewVisitor>,
    /// Id, address or name of a person.
    pub host: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewVisit {
    /// Default: the building of this gateway.
    pub site: Option<String>,
    /// `namespace/name`, if the building has several flows for visits.
    pub flow: Option<String>,
    pub visitor: NewVisitor,
    /// Id, address or name of a person. Default: the caller. Another one needs the permission `start`.
    pub host: Option<String>,
    /// `2026-12-24T09:00` in the time of the building, or RFC 3339. Default: now.
    pub from: Option<String>,
    /// Default: four hours later.
    pub until: Option<String>,
    /// For several days: the pass also works between the time of `until` and the time of `from` on the next day.
    #[serde(default)]
    pub around_the_clock: bool,
    pub room: Option<String>,
    pub car: Option<NewCar>,
    /// For the visitor, in the invitation.
    pub note: Option<String>,
    pub repeat: Option<VisitRepeat>,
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
    /// The visitor is here, and is checked in at once. One who is expected today gets no second visit.
    #[serde(default)]
    pub check_in: bool,
    /// With `check_in`: the caller has seen a valid document.
    #[serde(default)]
    pub id_checked: bool,
    /// Idempotency key: the same request with the same key enters one visit.
    pub key: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewVisitor {
    pub name: String,
    pub company: Option<String>,
    /// Gets the invitation and the pass.
    pub email: Option<String>,
    pub phone: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VisitRepeat {
    pub every: VisitInterval,
    /// `2027-03-31`.
    pub last_day: String,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum VisitInterval {
    Day,
    /// Monday to Friday.
    WorkingDay,
    Week,
    TwoWeeks,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewCar {
    pub plate: Option<String>,
    /// It needs a charging point.
    #[serde(default)]
    pub charging: bool,
}

/// `details` of an error about one field of what a person has entered.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RefusedField {
    pub field: String,
    /// A stable word, such as `until-before-from`.
    pub reason: String,
}

impl RefusedField {
    /// The reason if the input schema of the flow refuses the field. Only the message has the rule.
    pub const FLOW_INPUT: &str = "flow-input";

    pub fn new(field: &str, reason: &str) -> Self {
        Self { field: field.into(), reason: reason.into() }
    }
}

/// What is absent stays as it is.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct VisitChange {
    /// `journey.revision` of the visit that the caller has seen. The change is refused if somebody has changed the visit since.
    pub revision: Option<u32>,
    /// As for a new visit, or `now`.
    pub from: Option<String>,
    pub until: Option<String>,
    pub around_the_clock: Option<bool>,
    /// Empty: none.
    pub room: Option<String>,
    /// False: the visitor no longer comes by car.
    pub by_car: Option<bool>,
    pub car: Option<NewCar>,
    /// Replaces all values of the fields of its kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub values: Option<serde_json::Value>,
    /// Of whoever has typed the values. Without one, `1,234` is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
}
