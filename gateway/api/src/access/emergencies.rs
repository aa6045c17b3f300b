//! Emergency plans, and the emergencies that are in force. A plan is declared as a resource of the kind `emergency-plan`.

use super::rules::Titled;
use crate::Access::{Handler, LoggedIn, Needs};
use crate::flows::instance_start::{LockdownResult, UnstartedFlow};
use crate::{Data, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, DeviceId, SiteId, WorkItemId};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The emergencies of all buildings: fires first, and drills last. Anybody may be in any building, so everybody sees them.
    ListEmergencies {
        route: GET "/api/v1/emergencies",
        response: Read<Vec<EmergencyRow>>,
        access: LoggedIn,
    }

    /// The plans of a building. Without `view` there, only those that the caller can start.
    ListEmergencyPlans {
        route: GET "/api/v1/sites/{site}/emergency-plans",
        path: { site: String },
        response: Read<Vec<EmergencyPlanRow>>,
        access: Handler,
    }

    /// What a plan would do with each door of a building. The body is the document of the plan, declared or not.
    PreviewEmergencyPlan {
        route: POST "/api/v1/sites/{site}/emergency-plans/preview",
        path: { site: String },
        body: serde_json::Value,
        response: Data<Vec<PlannedDoor>>,
        access: Needs(Verb::View, Scope::Site),
    }

    /// Starts a plan. It needs the permission `lockdown`, and `open` if the plan releases doors, or else a role among its `starters`.
    StartEmergency {
        route: POST "/api/v1/sites/{site}/emergencies",
        path: { site: String },
        body: NewEmergency,
        response: Data<EmergencyChanged>,
        errors: { 404: "No such plan, or this gateway has no replica of the site", 409: "A drill during a real emergency" },
        access: Handler,
        from_cloud: Response,
    }

    /// Ends a plan or its drill. For a plan with `ended_by`, it is the caller's vote for the all-clear.
    EndEmergency {
        route: POST "/api/v1/sites/{site}/emergencies/{plan}/end",
        path: { site: String, plan: String },
        body: EmergencyEnd,
        response: Data<EmergencyChanged>,
        errors: { 404: "The plan is not in force" },
        access: Handler,
        from_cloud: Response,
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct EmergencyRow {
    pub site: SiteId,
    /// The name of the plan within its building. Null if a flow runs the emergency.
    pub plan: Option<String>,
    /// Null if a flow runs it.
    pub title: Option<String>,
    /// The area to which a lockdown, or the release of a flow, is limited.
    pub area: Option<Titled>,
    pub is_fire: bool,
    pub is_drill: bool,
    /// It locks doors against entry.
    pub locks: bool,
    pub releases: bool,
    pub since: Time,
    /// This and `reason` need `view` in the building, and a gateway with its replica.
    pub by: Option<Actor>,
    pub reason: Option<String>,
    /// What the people inside are to do.
    pub instruction: Option<String>,
    pub has_roll_call: bool,
    /// Empty: the whole building.
    pub roll_call_areas: Vec<Titled>,
    pub muster_point: Option<String>,
    /// The approval that ends it.
    pub all_clear: Option<WorkItemId>,
    /// The inputs that still report the fire. It cannot end, and has no `all_clear`, before they are reset.
    pub inputs_in_alarm: Vec<Titled>,
    /// The group of the building has not answered, so the mesh group releases its doors.
    pub is_stand_in: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EmergencyPlanRow {
    /// Within the building.
    pub name: String,
    /// Of the resource: `NAME` or `SITE/NAME`.
    pub resource: String,
    pub title: String,
    pub is_fire: bool,
    /// The numbers of doors that it locks and releases.
    pub locked_doors: usize,
    pub released_doors: usize,
    /// The areas that it locks or releases. Empty if it has a row for the rest of the building.
    pub areas: Vec<Titled>,
    pub may_start: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PlannedDoor {
    pub id: DeviceId,
    pub title: String,
    /// lock, release or leave.
    pub mode: String,
    /// What brings that about: gateway, device, wiring or none. Null for `leave`.
    pub cover: Option<String>,
    pub is_offline: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewEmergency {
    /// Its name within the building.
    pub plan: String,
    /// 1 to 500 characters.
    pub reason: String,
    /// The doors act as in the emergency, and people read that it is a drill.
    #[serde(default)]
    pub is_drill: bool,
    /// Idempotency key.
    pub key: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EmergencyEnd {
    /// 1 to 500 characters.
    pub reason: String,
    /// For the plan `lockdown`: the area whose lockdown is to end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub area: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EmergencyChanged {
    /// Whether the plan has started or ended. `waiting`: the end needs more votes, or an approval.
    pub result: LockdownResult,
    /// For the plan `lockdown`: the flows with the tag of its button that have not started.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_started: Vec<UnstartedFlow>,
}
