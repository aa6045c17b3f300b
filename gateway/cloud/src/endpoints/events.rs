//! Events and alarms of all buildings.

use super::Done;
use crate::EventClass;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_api::content::Raw;
use spalla_api::{Access, Data, endpoints};
use spalla_shared::cloud_messages::ReportedAlarm;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The alarms that no operator has acknowledged, the newest first.
    ListAlarms {
        route: GET "/api/v1/alarms",
        query: AlarmQuery,
        response: EventList,
        access: Access::LoggedIn,
    }

    /// The alarms that are open here or in their buildings, the most severe first, each with its count and holder.
    ListOpenAlarms {
        route: GET "/api/v1/alarms/open",
        query: OpenAlarmQuery,
        response: OpenAlarmList,
        access: Access::LoggedIn,
    }

    /// Acknowledges an alarm, also in its building as soon as that is connected. Needs the role `responder`.
    AcknowledgeAlarm {
        route: POST "/api/v1/alarms/{id}/acknowledge",
        path: { id: i64 },
        response: Data<Done>,
        errors: { 404: "No such open alarm that the caller may acknowledge" },
        access: Access::Handler,
    }

    /// Events, the newest first.
    ListEvents {
        route: GET "/api/v1/events",
        query: EventQuery,
        response: EventList,
        access: Access::LoggedIn,
    }

    /// Events that happened on these days as a file, the oldest first.
    ExportEvents {
        route: GET "/api/v1/events/export",
        query: ExportQuery,
        response: Raw,
        media_types: ["text/csv", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"],
        as_json: Data<Vec<EventRow>>,
        access: Access::LoggedIn,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct AlarmQuery {
    /// `next` of the previous page.
    pub after: Option<i64>,
    /// Rows of a page: 100 by default, at most 1,000.
    pub limit: Option<usize>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct OpenAlarmQuery {
    /// 100 by default, at most 1,000.
    pub limit: Option<usize>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenAlarmList {
    pub data: Vec<OpenAlarmRow>,
    /// Also counts those after `limit`.
    pub total: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenAlarmRow {
    /// What has opened it. Its `id` acknowledges the alarm; with `acknowledged_at`, only the building has yet to end it.
    pub event: EventRow,
    /// Empty if the building has none.
    pub site_title: String,
    /// As the building lists it. If it does not, `id` is empty, and the rest is taken from the events.
    pub alarm: ReportedAlarm,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct EventQuery {
    /// Each thing that happened once: leaves out the records that one group of a mesh repeats of another.
    #[serde(default)]
    pub originals: bool,
    /// Text in the event, upper and lower case alike.
    #[serde(default)]
    pub search: String,
    /// Only this building.
    pub building: Option<i64>,
    /// `next` of the previous page.
    pub after: Option<i64>,
    /// The former name of `after`.
    pub before: Option<i64>,
    /// Rows of a page: 100 by default, at most 1,000.
    pub limit: Option<usize>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EventList {
    pub data: Vec<EventRow>,
    /// Null on the last page.
    pub next: Option<i64>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EventRow {
    pub id: i64,
    pub organisation: String,
    pub mesh: String,
    pub site: Option<String>,
    pub at: i64,
    /// `audit`, `alarm`, `state` or `unreadable`.
    #[schema(value_type = String)]
    pub class: EventClass,
    pub kind: String,
    pub subject: String,
    /// As the mesh has reported it.
    pub event: Value,
    pub acknowledged_at: Option<i64>,
    /// Empty if the alarm ended by itself.
    pub acknowledged_by: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct ExportQuery {
    /// First day, as `2026-12-24`.
    pub from: String,
    /// Last day.
    pub until: String,
    /// Time zone of the days, such as `Europe/Berlin`.
    #[serde(default)]
    pub zone: String,
    /// Only this building.
    pub building: Option<i64>,
    /// Only records of the audit trails.
    #[serde(default)]
    pub audit: bool,
    /// `csv`, `json` or `xlsx`.
    pub format: String,
}
