//! Who is on duty.

use crate::Access::Needs;
use crate::access::rules::Titled;
use crate::{Page, PageQuery, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Who is on duty now: a row for each rota and each building in which it applies.
    ListDuties {
        route: GET "/api/v1/duties",
        query: PageQuery,
        response: Page<DutyRow>,
        access: Needs(Verb::View, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DutyRow {
    /// The name of the rota.
    pub rota: String,
    pub role: String,
    /// Null while no building is declared.
    pub site: Option<SiteId>,
    /// Empty: no one is on duty, so `duty:ROLE` reaches the whole role.
    pub people: Vec<Titled>,
    /// People in the rota who have left or lack the role here. They are never on duty.
    pub skipped: Vec<Titled>,
}
