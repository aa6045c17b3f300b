//! How buildings were used in a period.

use axum::response::Response;
use serde::{Deserialize, Serialize};
use spalla_api::content::{JSON, Raw, Reply};
use spalla_api::operation::Operation;
use spalla_api::{Access, ApiError, Data, endpoints};
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Visits, entries, alarms and the peak number of people inside, by building or by day.
    ShowReport {
        route: GET "/api/v1/report",
        query: ReportQuery,
        response: Report,
        media_types: ["text/csv", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"],
        access: Access::LoggedIn,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct ReportQuery {
    /// First day, as `2026-12-24`.
    pub from: String,
    /// Last day.
    pub until: String,
    /// Time zone of the days, such as `Europe/Berlin`.
    #[serde(default)]
    pub zone: String,
    #[serde(default)]
    #[param(inline)]
    pub by: Grouping,
    /// Only this one, for `by=day`.
    pub building: Option<i64>,
    /// `json`, `csv` or `xlsx`.
    #[serde(default)]
    pub format: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Grouping {
    #[default]
    Building,
    Day,
}

/// JSON or a file, as `format` asks.
pub enum Report {
    Lines(Data<Vec<ReportLine>>),
    File(Raw),
}

impl Reply for Report {
    fn describe(operation: &mut Operation) {
        operation.json_response::<Data<Vec<ReportLine>>>();
    }

    fn respond(self) -> Response {
        match self {
            Self::Lines(lines) => lines.respond(),
            Self::File(file) => file.respond(),
        }
    }

    async fn read(response: Response) -> Result<Self, ApiError> {
        let raw = Raw(response);
        if raw.media_type().starts_with(JSON) {
            <Data<Vec<ReportLine>> as Reply>::read(raw.0).await.map(Self::Lines)
        } else {
            Ok(Self::File(raw))
        }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReportLine {
    /// `organisation/mesh`; empty for a day.
    pub mesh: String,
    /// The building or the day. Empty for what happened in no certain building.
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub building: Option<i64>,
    /// Visitors who arrived.
    pub visits: i64,
    /// `passages` in the report of a gateway, also at doors that decide by themselves.
    pub entries: i64,
    /// People whom a door has refused.
    pub refusals: i64,
    pub alarms: i64,
    /// Alarms that a person has acknowledged.
    pub answers: i64,
    /// Time from the alarms until then, all together, milliseconds.
    pub answer_ms: i64,
    /// Most people inside at the same time.
    pub people: i64,
    /// Mean time until a person acknowledged an alarm.
    pub answer_minutes: Option<f64>,
}
