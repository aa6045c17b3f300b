//! The list of visits, and one visit with its steps.

use super::printing::PrinterChoice;
use super::rows::{VisitRow, VisitStepRow};
use crate::Access::{Needs, NeedsEither};
use crate::registers::figures::{EntryFigureQuery, EntryFigures};
use crate::{Page, Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::freshness::Freshness;
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Visits in the order of their booked start. `totals`: the number of visits in each state, and `overstayed`. A host without the permission
    /// `view` gets their own visits. A visit is removed when the retention period of the organisation is over.
    ListVisits {
        route: GET "/api/v1/visits",
        query: VisitQuery,
        response: Page<VisitRow>,
        // Hosts see and change their own visits. The handlers check the building of each visit.
        access: NeedsEither(Verb::View, Verb::Invite, Scope::Any),
    }

    /// The figures of the visitors who arrived in a period, with the stages `waiting` and `inside`. `late`: stayed longer than booked.
    /// `by`: `site`, `kind`, `host` or `company`.
    ShowVisitFigures {
        route: GET "/api/v1/visits/figures",
        query: EntryFigureQuery,
        response: Read<EntryFigures>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// One visit.
    ShowVisit {
        route: GET "/api/v1/visits/{id}",
        path: { id: String },
        response: VisitResponse,
        errors: { 404: "No such visit" },
        access: NeedsEither(Verb::View, Verb::Invite, Scope::Any),
    }
}

/// Selects visits. All given conditions must hold.
#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct VisitQuery {
    pub site: Option<String>,
    /// States, separated by commas: expected, waiting, inside, away, gone, refused, cancelled, missed.
    /// `back`: gone, but let in again by another system; in `totals` only if there is such a visit. `overstayed`: inside for longer than
    /// booked.
    pub state: Option<String>,
    /// Part of the name, company or number plate of the visitor, of the host, the room or a value; or the code of an invitation.
    pub search: Option<String>,
    /// The code of an invitation, with or without its hyphen.
    pub code: Option<String>,
    /// Visits on this day at their building: `2026-12-24`, or `today`, which includes everybody who is there.
    pub day: Option<String>,
    /// With `day`: the last day of a period.
    pub last_day: Option<String>,
    /// Only those of which the caller is the host.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub mine: bool,
    /// `journey.visitor_id`: the visits of one visitor.
    pub visitor: Option<String>,
    /// Part of the name of a visitor: of each visitor with such a name, only the visit that was entered last. No deliveries.
    pub returning: Option<String>,
    /// The id of a visit: those with the same building, host, kind and start.
    pub group: Option<String>,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
    /// For an export: `csv` (default), `json` or `xlsx`.
    pub format: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitResponse {
    pub data: VisitRow,
    /// Oldest first.
    pub steps: Vec<VisitStepRow>,
    /// What its flow waits for. A host gets only their own.
    pub questions: Vec<VisitQuestion>,
    /// Its flow has stopped with an error, and waits for an operator.
    pub has_incident: bool,
    /// Of the instance that handles it: running, suspended, completed, faulted or cancelled. Null if none has started, or if this gateway
    /// does not know it.
    pub instance_status: Option<String>,
    /// The visit goes on, but its pass was revoked, for example because its instance was cancelled.
    pub is_pass_revoked: bool,
    /// The record of its pass in each other access control system.
    pub systems: Vec<crate::access::systems::SystemRecord>,
    /// Number of other visits of this visitor that the caller can see.
    pub other_visits: usize,
    /// Number of visits with this building, host, kind and start that are not over.
    pub group_len: usize,
    /// This gateway has no contact with the building, so the visit may be outdated.
    pub is_cut_off: bool,
    /// The caller can change, cancel and check out; and check in.
    pub may_change: bool,
    pub may_receive: bool,
    /// Those with which the caller can print the badge now.
    pub printers: Vec<PrinterChoice>,
    pub freshness: Freshness,
}

/// An open work item of a visit.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitQuestion {
    pub id: String,
    pub title: String,
    pub to_name: String,
    /// Empty for a task.
    pub choices: Vec<String>,
    /// It has data that only its own page shows.
    pub has_details: bool,
    /// The caller can answer it.
    pub is_mine: bool,
    /// No active person can answer it.
    pub is_unassigned: bool,
}
