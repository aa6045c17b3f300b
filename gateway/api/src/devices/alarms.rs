//! Open alarms: the work items of the flows with the tag `form: alarm`, each with its device, and the calls for help of a roll call.

use crate::Access::Needs;
use crate::access::rules::Titled;
use crate::content::Raw;
use crate::{Data, Page, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{DeviceId, SiteId, WorkItemId};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The open alarms of a building: dangers to life first, then the newest. Only its own gateways have those of its site group.
    ListOpenAlarms {
        route: GET "/api/v1/sites/{site}/alarms",
        path: { site: String },
        query: OpenAlarmQuery,
        response: Page<OpenAlarm>,
        access: Needs(Verb::View, Scope::Site),
    }

    /// One open alarm, and the people to whom it can be forwarded.
    ShowAlarm {
        route: GET "/api/v1/sites/{site}/alarms/{id}",
        path: { site: String, id: WorkItemId },
        response: Data<AlarmDetails>,
        errors: { 404: "No such open alarm" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// Takes, forwards or snoozes an alarm. It stays open until somebody completes its work item.
    HandleAlarm {
        route: POST "/api/v1/sites/{site}/alarms/{id}/handling",
        path: { site: String, id: WorkItemId },
        body: AlarmStep,
        response: Data<AlarmHandled>,
        errors: { 404: "No such open alarm", 409: "Somebody else has taken it" },
        access: Needs(Verb::Approve, Scope::Site),
        from_cloud: Response,
    }

    /// What the camera showed when the alarm began. The gateway keeps the picture in memory while the alarm is open.
    ShowAlarmPicture {
        route: GET "/api/v1/sites/{site}/alarms/{id}/picture",
        path: { site: String, id: WorkItemId },
        response: Raw,
        media_types: ["image/jpeg", "image/png", "image/webp"],
        errors: { 404: "No such open alarm, or this gateway has no picture of it" },
        access: Needs(Verb::Open, Scope::Site),
    }
}

/// 2 for a danger to life, 1 for a suspected one, else 0. `hazard` has 0: it can be gas, or only a leak.
pub fn danger_to_life(kind: Option<&str>) -> u8 {
    match kind {
        Some("fire-confirmed" | "panic" | "duress" | "medical" | "needs-help") => 2,
        Some("fire-suspected") => 1,
        _ => 0,
    }
}

/// The bar on every page shows the alarm for which this is highest, among those that wait.
pub fn severity(kind: Option<&str>) -> (u8, bool) {
    (danger_to_life(kind), matches!(kind, Some("hazard" | "during-lockdown" | "exit-in-emergency")))
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct OpenAlarmQuery {
    /// `site/name`: only the alarms of this device, and of its contact if it is a door.
    pub device: Option<String>,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct OpenAlarm {
    /// The work item whose answer acknowledges the alarm.
    pub id: WorkItemId,
    /// Who may acknowledge it: `user:…` or `role:…`.
    pub to: String,
    /// Whether the caller may acknowledge it.
    pub may_answer: bool,
    pub at: Time,
    /// The time that the device gives, if it has reported the alarm late.
    pub happened_at: Option<Time>,
    /// The title of the work item.
    pub text: String,
    /// `alarm` in the data of the work item, such as `forced`.
    pub alarm: Option<String>,
    /// The title of that event in the profile of the device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alarm_title: Option<String>,
    /// `device` in the data of the work item.
    pub device: Option<DeviceId>,
    /// Of the device; null if it is not declared.
    pub title: Option<String>,
    /// The camera that shows the device.
    pub watched_by: Option<DeviceId>,
    pub site: SiteId,
    /// The device if it is a door, or the door whose contact it is.
    pub door: Option<Titled>,
    /// How often it has happened again while it was open.
    #[serde(default)]
    pub repeats: u32,
    /// The zone that an alarm panel has reported.
    pub zone: Option<i64>,
    /// Whose card or pass it was. Only for those who may acknowledge the alarm, or see the data of flows.
    pub person: Option<Titled>,
    pub repeated_at: Option<Time>,
    /// Who handles it: an actor, with their name.
    pub taken_by: Option<Titled>,
    /// Who is asked to take it.
    pub forwarded_to: Option<Titled>,
    /// Until then it interrupts no one, unless it happens again.
    pub snoozed_until: Option<Time>,
    /// This gateway has the picture of its beginning, or is reading it.
    #[serde(default)]
    pub has_picture: bool,
    /// It is about a pass, whose time of ending is known.
    #[serde(default)]
    pub is_pass: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AlarmDetails {
    pub alarm: OpenAlarm,
    /// Other people who may acknowledge it, by name; at most 100. Empty if the caller may not.
    pub colleagues: Vec<Titled>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(tag = "action", rename_all = "kebab-case", deny_unknown_fields)]
pub enum AlarmStep {
    /// The caller handles it. Refused if somebody else does.
    Take,
    /// The caller handles it instead of somebody else.
    TakeOver,
    /// Asks a person who may acknowledge it to take it.
    Forward { person: String },
    /// For 1 to 60 minutes.
    Snooze { minutes: u32 },
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AlarmHandled {
    pub index: u64,
}
