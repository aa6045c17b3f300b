//! The change of a mesh from the ready flows for a fire and a lockdown to emergency plans.

use crate::Access::{Handler, Needs};
use crate::resources::library::{ChangeResult, LibraryDeploy};
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// What the change to emergency plans would declare and switch off.
    ShowChangeOver {
        route: GET "/api/v1/emergency-plans/change-over",
        response: Data<ChangeOverView>,
        access: Needs(Verb::View, Scope::Mesh),
    }

    /// Declares the plans with the settings of the flows, and switches the flows off, in one deploy.
    MakeChangeOver {
        route: POST "/api/v1/emergency-plans/change-over",
        body: LibraryDeploy,
        response: Data<ChangeResult>,
        errors: { 409: "An emergency is in force, a building would have fewer doors released, or no building has the flows" },
        // The permissions for declaring the plans and the settings.
        access: Handler,
    }

    /// Keeps the flows, and ends the problem about them. The change can still be made.
    DeclineChangeOver {
        route: POST "/api/v1/emergency-plans/change-over/decline",
        response: Data<ChangeOverView>,
        access: Needs(Verb::Flows, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct ChangeOverView {
    /// A building depends on one of the flows. Otherwise the lists are empty.
    pub is_due: bool,
    pub is_declined: bool,
    /// The change is refused until it has ended.
    pub has_emergency: bool,
    /// Those that have a plan for a fire afterwards.
    pub buildings: Vec<ChangedBuilding>,
    /// Those that are switched off.
    pub flows: Vec<ReplacedFlow>,
}

/// The plan for a fire that a building gets.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedBuilding {
    pub site: String,
    /// The titles of the building's own panels that start it. Empty: all.
    pub panels: Vec<String>,
    /// The other buildings whose panels start it.
    pub other_sites: Vec<String>,
    /// The role that gives the all-clear.
    pub ended_by: Option<String>,
    pub approvals: u32,
    pub instruction: Option<String>,
    /// No flow releases the building for a fire of its own today.
    pub is_new: bool,
    /// A plan that it has already would keep doors shut that the flows release. The change is refused.
    pub releases_fewer: bool,
    /// The evacuation message has a subject of its own, for which a plan has no key.
    pub loses_subject: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReplacedFlow {
    pub name: String,
    pub title: String,
    /// Its text is not that of this program, so it may do more than its settings say.
    pub is_other_version: bool,
}
