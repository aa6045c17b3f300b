//! The reports of finished roll calls, from the audit trail of the site.

use super::muster::{MusterMark, MusterTotals};
use crate::Access::Needs;
use crate::{Data, Page, PageQuery, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Finished roll calls, newest first.
    ListRollCallReports {
        route: GET "/api/v1/muster/{site}/reports",
        path: { site: String },
        query: PageQuery,
        response: Page<RollCallSummary>,
        errors: { 404: "This gateway has no replica of the site" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// One finished roll call, with the last mark of each person.
    ShowRollCallReport {
        route: GET "/api/v1/muster/{site}/reports/{number}",
        path: { site: String, number: u64 },
        response: Data<RollCallReport>,
        errors: { 404: "No such roll call" },
        access: Needs(Verb::View, Scope::Site),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RollCallSummary {
    /// Of the record of its end in the audit trail of the site.
    pub number: u64,
    /// The time of its first mark.
    pub started_at: Time,
    pub finished_at: Time,
    /// The name of the warden. Null: it has ended by itself.
    pub finished_by: Option<String>,
    pub totals: MusterTotals,
    /// False: people without a mark were not recorded, and are in neither the totals nor the report.
    pub has_unmarked: bool,
    pub is_drill: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RollCallReport {
    pub summary: RollCallSummary,
    /// Those who were not safe first, then by name.
    pub people: Vec<ReportedPerson>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReportedPerson {
    pub id: String,
    /// Empty if the person is no longer known.
    pub name: String,
    /// Of a visitor.
    pub company: Option<String>,
    pub is_visitor: bool,
    /// Null: not seen.
    pub mark: Option<MusterMark>,
}
