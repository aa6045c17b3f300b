//! How many entries there were, and how long they and their stages took.

use crate::Access::Handler;
use crate::{Read, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::SiteId;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The figures of the entries that began in a period, open and closed.
    ShowEntryFigures {
        route: GET "/api/v1/registers/{name}/figures",
        path: { name: String },
        query: EntryFigureQuery,
        response: Read<EntryFigures>,
        errors: { 404: "No such register" },
        access: Handler,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct EntryFigureQuery {
    pub site: Option<String>,
    /// First and last day, as 2027-01-31. Default: the last 30 days. At most 366 days.
    pub from: Option<String>,
    pub until: Option<String>,
    /// What `groups` compares: `site` (default), or the name of a field.
    pub by: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EntryFigures {
    pub from: String,
    pub until: String,
    /// Of the selected building, or else of this gateway's.
    pub time_zone: String,
    /// Its times are those of completed entries.
    pub whole: Figure,
    /// Of `whole.count`: those that are still open, and those that were refused or cancelled, or have failed.
    pub open: usize,
    pub abandoned: usize,
    /// In the order of the flow. `count` is the number of entries that have reached it; its times are of those that have left it.
    pub stages: Vec<Figure>,
    /// The stage with the highest median since the entries began.
    pub slowest: Option<String>,
    /// One for each day of the period; `label` is the day.
    pub days: Vec<Figure>,
    /// The 50 largest groups.
    pub groups: Vec<Figure>,
    /// Buildings whose open entries are missing.
    #[schema(value_type = Vec<String>)]
    pub without_sites: Vec<SiteId>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Figure {
    pub label: String,
    pub count: usize,
    /// Entries that have missed the target.
    pub late: usize,
    pub median_ms: Option<u64>,
    pub p90_ms: Option<u64>,
    pub target_ms: Option<u64>,
}
