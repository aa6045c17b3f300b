//! Areas: their doors and, with anti-passback, the people inside.

use crate::Access::Needs;
use crate::{Data, Page, PageQuery, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::AntiPassback;
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// All areas. With anti-passback: the number of people inside and the sites that the mesh cannot reach.
    ListAreas {
        route: GET "/api/v1/areas",
        query: PageQuery,
        response: Page<AreaRow>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// One area, with a page of the people that anti-passback records as inside.
    ShowArea {
        route: GET "/api/v1/areas/{name}",
        path: { name: String },
        query: AreaPeopleQuery,
        response: Read<AreaDetails>,
        errors: { 404: "No such area" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// Forgets whether a person, or everyone, is inside the area, so that their next passage is allowed. Recorded in the audit trail.
    ForgiveInArea {
        route: POST "/api/v1/areas/{name}/forgive",
        path: { name: String },
        body: ForgiveRequest,
        response: Data<Forgiven>,
        access: Needs(Verb::Open, Scope::Any),
    }

    /// Enforces a hard anti-passback rule that `awaits_confirmation`. Recorded in the audit trail.
    ConfirmAreaRule {
        route: POST "/api/v1/areas/{name}/confirm",
        path: { name: String },
        response: Data<RuleConfirmed>,
        errors: { 404: "No such area with a hard rule" },
        access: Needs(Verb::Devices, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AreaRow {
    pub name: String,
    /// The declared title, or the name in words.
    pub title: String,
    pub doors: Vec<DeviceId>,
    /// As in the resource: `rule` and `when_unreachable`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub anti_passback: Option<AntiPassback>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub interlock: bool,
    /// The hard rule is from before release 0.3.0, and only warns after an entry through a door that reports no passages.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub awaits_confirmation: bool,
    /// Number of people inside, with those in doubt. Only with anti-passback.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inside: Option<usize>,
    /// Passages at these sites are not known. Only with anti-passback.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreachable_sites: Option<Vec<SiteId>>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AreaDetails {
    #[serde(flatten)]
    pub area: AreaRow,
    /// In the order of their ids.
    pub people: Vec<PersonInArea>,
    /// Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct AreaPeopleQuery {
    /// Default and upper bound 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonInArea {
    pub person: String,
    pub since: Time,
    /// A door was unlocked for them, and nothing has shown that they went through it. The rule does not deny them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_in_doubt: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ForgiveRequest {
    /// The holder of the credential.
    pub person: Option<String>,
    /// Everyone in the area, instead of `person`.
    #[serde(default)]
    pub all: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Forgiven {
    /// Number of people.
    pub forgiven: u64,
    pub index: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RuleConfirmed {
    pub index: u64,
}
