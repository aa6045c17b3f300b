//! Lockdowns and fire releases of a building, and which of its doors have confirmed them.
//!
//! To start or end one, start an instance with the form `lockdown` or `end-lockdown`, so that policies apply.

use crate::Access::Needs;
use crate::{Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, DeviceId, InstanceId, SiteId};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The lockdowns and fire releases of a site, how many doors have confirmed them, and a page of its doors with their covers. `freshness` is
    /// that of the site group.
    ShowDoorModes {
        route: GET "/api/v1/door-modes/{site}",
        path: { site: String },
        query: DoorModeQuery,
        response: Read<DoorModeList>,
        errors: { 404: "This gateway has no replica of the site" },
        access: Needs(Verb::View, Scope::Site),
    }
}

/// Selects doors. The totals always count all.
#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct DoorModeQuery {
    /// `unconfirmed`: doors that have not confirmed their mode. `uncovered`: doors that nothing covers in a lockdown or in a fire.
    pub only: Option<String>,
    /// Ids of doors, separated by commas.
    pub doors: Option<String>,
    /// Default 100, upper bound 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

/// Why doors can stay shut in a fire, although a plan or a flow for it exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FireFlowGap {
    /// The release depends on an old version of a ready flow.
    Outdated,
    /// Neither a plan nor the setting `panels` of a flow takes every fire of one of the panels of this building.
    OtherPanels,
    /// Only a flow of the mesh releases the doors, so nothing does while the building is cut off.
    NeedsMesh,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DoorModeList {
    pub modes: SiteModes,
    /// Number of doors that nothing covers in a lockdown.
    pub uncovered_in_lockdown: usize,
    /// The titles of the first 20 of them.
    pub uncovered_titles: Vec<String>,
    /// Number of other doors that are offline, and so could not confirm a lockdown.
    pub offline: usize,
    /// The titles of the first 20 of them.
    pub offline_titles: Vec<String>,
    /// Number of doors that nothing covers in a fire.
    pub uncovered_in_fire: usize,
    /// No emergency plan, and no life-safety flow that can open doors, starts when a fire is confirmed at the site, so only wiring releases its doors.
    pub lacks_fire_flow: bool,
    /// No device of the building can confirm a fire, so a flow that waits for that does not count.
    pub lacks_fire_panel: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fire_flow_gap: Option<FireFlowGap>,
    /// The titles of the doors that their own controller held shut before the lockdown. Its end leaves them shut.
    pub staying_shut: Vec<String>,
    /// Number of doors at which the end of the lockdown also ends any hold that was set at their own controller.
    pub losing_holds: usize,
    /// Number of doors that the query selects.
    pub total: usize,
    /// In the order of their ids.
    pub doors: Vec<DoorModeRow>,
    /// Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// What is in force at a site: "`confirmed` of `doors` doors confirmed".
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SiteModes {
    pub site: SiteId,
    pub lockdowns: Vec<ModeInForce>,
    /// A fire release outranks a lockdown.
    pub releases: Vec<ModeInForce>,
    /// Number of doors that are to be locked down or released.
    pub doors: usize,
    pub confirmed: usize,
    /// The first 20 of the others.
    pub unconfirmed: Vec<DoorModeRow>,
    /// Number of people on the roll call who are marked as missing or in need of help.
    #[serde(default)]
    pub sought: usize,
    /// Number of those who need help.
    #[serde(default)]
    pub needing_help: usize,
    /// This gateway has lost contact to the group of the site, so all of this is what it knew last.
    #[serde(default)]
    pub is_stale: bool,
}

/// A lockdown or a fire release.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ModeInForce {
    /// Null: the whole building.
    pub area: Option<String>,
    /// Absent for the whole building, and if the area was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub area_title: Option<String>,
    pub since: Time,
    pub by: Actor,
    pub reason: Option<String>,
    /// When its flow will end it.
    pub until: Option<Time>,
    /// The flow that will end it. Null if that was cancelled: the mode stays in force.
    pub instance: Option<InstanceId>,
    /// The release has no `instance` in the building: it lasts until the all-clear or the cancellation of an evacuation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_evacuation: bool,
    /// The emergency plan that has given the order, and with which it ends. Absent for a lockdown that its button ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DoorModeRow {
    pub id: DeviceId,
    /// Its id if it has no title.
    pub title: String,
    /// The wanted mode: released, locked_down, unlocked or normal.
    pub mode: String,
    /// Why the mode is not confirmed: admitted, uncovered, wiring, offline, held, open, contact-offline, other-mode, pending, failed or
    /// unverifiable. Null if it is confirmed, or if the door is in normal operation.
    pub unconfirmed: Option<String>,
    /// gateway, device, wiring or none.
    pub lockdown_cover: String,
    /// gateway, device, wiring or none.
    pub fire_cover: String,
}
