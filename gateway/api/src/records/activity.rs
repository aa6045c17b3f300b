//! Visitors, passages, refusals and alarms of a period, counted in the audit trail.

use crate::Access::Needs;
use crate::{Data, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Counts in the audit trails that this gateway stores. What several trails have recorded counts once.
    ShowActivityReport {
        route: GET "/api/v1/audit/report",
        query: ActivityReportQuery,
        response: Data<ActivityReport>,
        errors: { 400: "The period is not valid, or longer than 92 days" },
        access: Needs(Verb::Audit, Scope::Any),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct ActivityReportQuery {
    /// Default: all buildings whose records the caller may read.
    pub site: Option<String>,
    /// The first day, `2026-11-23`. Default: six days before `until`.
    pub from: Option<String>,
    /// The last day. Default: today.
    pub until: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ActivityReport {
    pub from: String,
    pub until: String,
    /// Of the days and hours: that of the building, or of this gateway's.
    pub time_zone: String,
    /// Records of the period up to this time have been deleted, so the figures lack them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted_until: Option<Time>,
    pub totals: ActivityLine,
    /// Each day of the period.
    pub days: Vec<ActivityLine>,
    /// The 24 hours of the day, over all days.
    pub hours: Vec<ActivityLine>,
    /// By the name of the site.
    pub buildings: Vec<ActivityLine>,
    /// The ten doors with the most passages, by title; in a report of several buildings, with that of the building.
    pub doors: Vec<ActivityCount>,
    /// The ten most frequent reasons of refusals.
    pub reasons: Vec<ActivityCount>,
    /// Alarms by kind: `forced`, `held` and so on.
    pub alarms: Vec<ActivityCount>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ActivityLine {
    pub label: String,
    /// Check-ins.
    pub visitors: u64,
    /// Decisions that opened a door.
    pub passages: u64,
    pub refusals: u64,
    pub alarms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ActivityCount {
    pub label: String,
    pub value: u64,
}
