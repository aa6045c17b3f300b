//! What the form for a new visit offers.

use super::guests::BuildingView;
use crate::Access::NeedsEither;
use crate::{Page, PageQuery, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::field::Field;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The buildings for which the caller can enter a visit, that of this gateway first.
    ListVisitBuildings {
        route: GET "/api/v1/visits/buildings",
        query: PageQuery,
        response: Page<VisitBuilding>,
        access: NeedsEither(Verb::Invite, Verb::Start, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitBuilding {
    pub building: BuildingView,
    /// The caller can enter visits of other hosts, and check visitors in.
    pub may_receive: bool,
    /// The first one is the default.
    pub flows: Vec<VisitFlow>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitFlow {
    /// `namespace/name`
    pub name: String,
    pub title: String,
    /// False: the flow keeps its visits by itself. They cannot be changed, repeated or checked in by hand.
    pub has_journeys: bool,
    /// none, reception or scanner
    pub id_check: String,
    pub rooms: Vec<VisitRoom>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kinds: Vec<OfferedKind>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct VisitRoom {
    /// The value of `room` in a visit.
    pub name: String,
    pub title: String,
}

/// A declared kind of visit.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OfferedKind {
    pub name: String,
    pub title: String,
    /// The title of the team that is the host.
    pub team: Option<String>,
    pub fields: Vec<Field>,
}
