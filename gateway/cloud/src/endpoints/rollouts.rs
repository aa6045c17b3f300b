//! Changes of the configuration for all meshes of an organisation.

use crate::rollout::{RolloutState, TargetState};
use serde::{Deserialize, Serialize};
use spalla_api::{Access, Data, endpoints};
use utoipa::ToSchema;

endpoints! {
    /// The rollouts, the newest first.
    ListRollouts {
        route: GET "/api/v1/rollouts",
        response: Data<Vec<RolloutRow>>,
        access: Access::LoggedIn,
    }

    /// Starts a rollout, and cancels those of the organisation that are not finished. Needs the role `administrator`.
    StartRollout {
        route: POST "/api/v1/rollouts",
        body: RolloutRequest,
        response: Data<ChangedRollout>,
        errors: { 404: "The organisation has no such meshes" },
        access: Access::Handler,
    }

    /// The progress of a rollout by mesh, and what differs there now. Needs the role `viewer`.
    ShowRollout {
        route: GET "/api/v1/rollouts/{id}",
        path: { id: i64 },
        response: Data<RolloutDetails>,
        errors: { 404: "No such rollout" },
        access: Access::Handler,
    }

    /// Changes the course of a rollout. Needs the role `administrator`.
    OperateRollout {
        route: POST "/api/v1/rollouts/{id}/{action}",
        path: {
            id: i64,
            /// `continue` after a halt, `cancel`, `restore` the meshes that were changed since, or `repeat`: start it again, for example to
            /// return to an earlier configuration.
            action: String,
        },
        response: Data<ChangedRollout>,
        errors: { 404: "No such rollout or action", 409: "Its state does not allow the action" },
        access: Access::Handler,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RolloutRow {
    pub id: i64,
    pub organisation: String,
    /// Only meshes with a building that has this label. Empty: all.
    pub label: String,
    /// What the change is for.
    pub reason: String,
    pub created_at: i64,
    pub created_by: String,
    /// `running`, `halted`, `done` or `cancelled`.
    #[schema(value_type = String)]
    pub state: RolloutState,
    /// Why it was halted.
    pub detail: String,
    pub wave: u32,
    /// Number of meshes.
    pub meshes: i64,
    /// Number of meshes that have the change.
    pub applied: i64,
    /// Number of meshes in which it waits for an approval. The next wave waits for them.
    #[serde(default)]
    pub waiting: i64,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RolloutDetails {
    pub rollout: RolloutRow,
    pub targets: Vec<RolloutTarget>,
    /// Only for administrators.
    pub documents: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RolloutTarget {
    pub mesh: String,
    pub wave: u32,
    /// `new`, `checked` (the mesh would accept the change), `waiting` for an approval there, `applied` or `failed`.
    #[schema(value_type = String)]
    pub state: TargetState,
    /// Why the mesh has refused the change, or what it has answered.
    pub detail: String,
    /// When the mesh did not answer the last request.
    pub away_at: Option<i64>,
    pub changed_at: i64,
    /// Before the change.
    pub problems: i64,
    /// What was changed in the mesh since: `role guard, policy night`.
    pub differs: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RolloutRequest {
    pub organisation: String,
    /// Only meshes with a building that has this label. `mesh:campus,plant` names the meshes instead.
    #[serde(default)]
    pub label: String,
    /// YAML documents, as for `spalla apply`.
    pub documents: String,
    /// What the change is for.
    #[serde(default)]
    pub reason: String,
    /// Of the organisation, if its meshes accept only signed changes. It also covers the meshes and the reason.
    #[serde(default)]
    pub full_signature: String,
    /// How long to wait for new problems after each wave.
    #[serde(default = "soak_minutes")]
    pub soak_minutes: u64,
}

fn soak_minutes() -> u64 {
    10
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedRollout {
    /// After `repeat`, that of the new rollout.
    pub id: i64,
}
