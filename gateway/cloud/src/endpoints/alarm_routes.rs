//! Where alarms are sent that no operator has acknowledged.

use super::Done;
use serde::{Deserialize, Serialize};
use spalla_api::{Access, Data, endpoints};
use utoipa::ToSchema;

endpoints! {
    /// The routes of the organisations that the caller administers.
    ListAlarmRoutes {
        route: GET "/api/v1/alarm-routes",
        response: Data<Vec<AlarmRouteRow>>,
        access: Access::LoggedIn,
    }

    /// Adds a route. Several routes with growing times are an escalation. Needs the role `administrator`.
    AddAlarmRoute {
        route: POST "/api/v1/alarm-routes",
        body: NewAlarmRoute,
        response: Data<Done>,
        access: Access::Handler,
    }

    /// Removes a route. Needs the role `administrator`.
    RemoveAlarmRoute {
        route: DELETE "/api/v1/alarm-routes/{id}",
        path: { id: i64 },
        response: Data<Done>,
        errors: { 404: "No such route" },
        access: Access::Handler,
    }
}

/// Alarms that are open for `after_minutes` are sent to `url`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AlarmRouteRow {
    pub id: i64,
    pub organisation: String,
    /// Only buildings with this label. Empty: all.
    pub label: String,
    pub after_minutes: i64,
    pub url: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct NewAlarmRoute {
    pub organisation: String,
    /// Only buildings with this label.
    #[serde(default)]
    pub label: String,
    /// How long an alarm is open before it is sent.
    #[serde(default)]
    pub after_minutes: i64,
    /// A web address, or `mailto:` and an e-mail address.
    pub url: String,
}
