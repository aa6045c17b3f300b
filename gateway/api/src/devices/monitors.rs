//! Monitors with their state, and the readings that they keep. They are declared with `apply`.

use crate::Access::Needs;
use crate::content::Raw;
use crate::{Page, PageQuery, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The monitors of the buildings that the caller may view, with their state and their current readings.
    ListMonitors {
        route: GET "/api/v1/monitors",
        query: PageQuery,
        response: Page<MonitorRow>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// The readings that a monitor can name: the properties of the devices in the buildings that the caller may view.
    ListSeries {
        route: GET "/api/v1/series",
        query: PageQuery,
        response: Page<SeriesName>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// One monitor with its state and its current readings.
    ShowMonitor {
        route: GET "/api/v1/monitors/{site}/{name}",
        path: { site: String, name: String },
        response: Read<MonitorRow>,
        errors: { 404: "No such monitor" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// The kept readings of a monitor in at most 360 slices, and its excursions. Only at a gateway of its building.
    ShowMonitorCurves {
        route: GET "/api/v1/monitors/{site}/{name}/curves",
        path: { site: String, name: String },
        query: PeriodQuery,
        response: Read<MonitorCurves>,
        errors: { 404: "No such monitor, or this gateway does not have its readings" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// Each kept reading of a monitor in the time zone of its building, with gaps, excursions and the checked hash of each day.
    ExportMonitorReadings {
        route: GET "/api/v1/monitors/{site}/{name}/export",
        path: { site: String, name: String },
        query: PeriodQuery,
        response: Raw,
        media_types: ["text/csv"],
        errors: { 404: "No such monitor, or this gateway does not have its readings" },
        access: Needs(Verb::Export, Scope::Site),
    }
}

/// At most 366 days. The period ends with the last minute that all gateways have written.
#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PeriodQuery {
    /// Default: 24 hours before `until`.
    pub from: Option<Time>,
    /// Exclusive. Default: now.
    pub until: Option<Time>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MonitorRow {
    /// `site/name`
    pub name: String,
    pub site: SiteId,
    pub title: String,
    /// `fine`; `pending`: the condition holds, but not for long enough yet; `raised`; `unknown`: a reading is missing; `silent`: it has been
    /// for too long; `paused`; `out-of-reach`: this gateway has no current state of the building.
    pub state: String,
    pub since: Option<Time>,
    /// The comparisons of the condition, and then the further readings that it keeps.
    pub readings: Vec<MonitorReading>,
    /// How long the condition must hold.
    pub for_seconds: u64,
    /// The role that is sent.
    pub team: Option<String>,
    /// Null: it keeps no readings.
    pub kept_days: Option<u32>,
    /// The running instances that its open excursions have started.
    pub instances: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SeriesName {
    pub device: DeviceId,
    pub device_title: String,
    pub property: String,
    /// As people write it, such as `°C`.
    pub unit: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MonitorReading {
    #[serde(flatten)]
    pub series: SeriesName,
    /// `above`, `at-least`, `below`, `at-most`, `equal` or `not-equal`. Null for a reading that is only kept.
    pub is: Option<String>,
    /// What it is compared with.
    pub limit: Value,
    /// Null: unknown or stale.
    pub value: Value,
    /// Null: it cannot be compared.
    pub holds: Option<bool>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MonitorCurves {
    pub from: Time,
    pub until: Time,
    pub minutes_per_slice: u32,
    pub curves: Vec<KeptCurve>,
    /// Those that the audit trail has, and the open ones.
    pub excursions: Vec<ExcursionRow>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct KeptCurve {
    #[serde(flatten)]
    pub series: SeriesName,
    /// Oldest first.
    pub slices: Vec<CurveSlice>,
}

/// True counts as 1, and false as 0. The values are null if no minute has a reading.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CurveSlice {
    pub at: Time,
    pub min: Option<f64>,
    pub max: Option<f64>,
    pub mean: Option<f64>,
    /// Minutes without a reading.
    pub missing: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ExcursionRow {
    /// `condition` or `silence`.
    pub cause: String,
    pub from: Time,
    /// Null: it is open.
    pub until: Option<Time>,
}
