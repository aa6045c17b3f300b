//! Messages between a mesh and the cloud: batches of numbered events, and one summary per site.

use crate::event::{Event, OwnEvent};
use crate::id::{NodeId, SiteId};
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// Body of `ev`: outbox items, ordered by sequence number.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EventBatch {
    /// Identifies one incarnation of the mesh group's log; the cloud deduplicates by (mesh, incarnation, seq).
    pub incarnation: String,
    /// Fencing token of the uplink lease: grows with each change of the lease holder.
    pub epoch: u64,
    /// The mesh has removed all items up to this one, because the cloud acknowledged them.
    pub acknowledged_seq: u64,
    /// The last item that was sent before this batch. Items after it that are missing here were dropped by the mesh.
    pub after_seq: u64,
    /// The items are sent again or are older than a minute.
    pub historical: bool,
    pub items: Vec<OutboxItem>,
}

/// Body of `ack`: the cloud has stored every item up to and including `upto_seq`. Each one replaces the settings of the previous one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct EventAck {
    pub incarnation: String,
    pub upto_seq: u64,
    /// Most batches that may await their acknowledgement. 0: send nothing for now. `None`: the gateway decides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub window: Option<u32>,
    /// Until then, the cloud wants the aggregates of the sensors.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sensors_until: Option<Timestamp>,
}

/// Body of `cmd`: a request of an operator to the API of the mesh.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CloudRequest {
    /// Names the topic of the response.
    pub id: String,
    /// The operator.
    pub by: String,
    pub method: String,
    /// Path and query below `/api/v1`, such as `/devices?site=hq`.
    pub path: String,
    #[serde(default)]
    pub content_type: String,
    #[serde(default)]
    pub body: String,
    /// From the first response. Requests that can change something need it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nonce: Option<String>,
    /// Of a change of the configuration, by its organisation. It also covers the meshes and the reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub full_signature: Option<String>,
    /// The operator has only the role `responder`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_responder: bool,
    /// For a body that is too large for one message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upload: Option<Upload>,
}

/// A large body travels ahead of its request: compressed with gzip, encoded as base64, and cut into parts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Upload {
    pub id: String,
    /// Characters that were sent before this message.
    pub offset: usize,
    /// This is the request itself, with an empty `body`. Otherwise `body` is the next part, which the gateway confirms with status 202.
    #[serde(default)]
    pub is_complete: bool,
}

impl CloudRequest {
    /// Whether the method is safe (RFC 9110). Such a request needs no nonce.
    pub fn is_read(&self) -> bool {
        matches!(self.method.as_str(), "GET" | "HEAD" | "OPTIONS" | "TRACE")
    }

    /// How long the gateway works on the request at most. A large deploy takes longer than anything else, and the limit also ends streams.
    pub fn work_time_max(&self) -> Duration {
        let is_large = self.upload.as_ref().map_or(self.body.len() > 64 * 1024, |upload| upload.is_complete);
        Duration::from_secs(if is_large { 180 } else { 20 })
    }
}

/// Body of `cmd/{id}/res`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CloudResponse {
    /// The HTTP status. 428: nothing was done yet; send the request again with `nonce`, within three seconds.
    pub status: u16,
    #[serde(default)]
    pub content_type: String,
    /// A text, or base64 if `is_base64`.
    #[serde(default)]
    pub body: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_base64: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nonce: Option<String>,
}

/// Body of `birth`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Birth {
    pub incarnation: String,
    pub epoch: u64,
    pub at: Timestamp,
    pub nodes: BTreeMap<NodeId, SiteId>,
    /// `namespace/name:version`.
    pub flows: Vec<String>,
}

/// Body of `node/{n}/state`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeState {
    pub online: bool,
    pub at: Timestamp,
    pub role: String,
    /// Version of Spalla; empty if the gateway does not report it.
    #[serde(default)]
    pub version: String,
    /// When the first certificate of the gateway expires: its own, or that of the authority that issued it.
    #[serde(default)]
    pub certificate_expires_at: Option<Timestamp>,
}

/// Body of `sum/{site}`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SiteSummary {
    pub site: String,
    /// The name of the building for people; empty if it has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// The same for the organisation, as the pages of the mesh show it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub organisation_title: String,
    /// The gateway that wrote it.
    pub node: NodeId,
    pub at: Timestamp,
    /// Counts the summaries of (node, boot).
    pub seq: u64,
    pub boot: u64,
    pub occupancy: i64,
    /// Start of the lockdown of the whole building, if there is one.
    #[serde(default)]
    pub locked_since: Option<Timestamp>,
    /// `None`: its gateways do not know what doors have confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub modes: Option<ModeReport>,
    pub doors: Doors,
    pub devices_live: u32,
    pub devices_stale: u32,
    /// `device/property` -> aggregate over the window. Empty in `sum/{site}`: the cloud asks for [`SensorWindow`] when it needs them.
    #[serde(default)]
    pub sensors: BTreeMap<String, Aggregate>,
    pub instances_running: u32,
    /// Instances with an incident.
    pub instances_with_incident: u32,
    pub work_items_open: u32,
    /// When the oldest open work item was created.
    #[serde(default)]
    pub oldest_work_item_at: Option<Timestamp>,
    pub alarms_open: u32,
    /// `None`: the gateway does not report them, or its replica of the building is not current.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alarms: Option<AlarmReport>,
    /// The problems of this building, and those of no building in particular. `None`: the gateway does not report them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problems: Option<Vec<crate::health::Problem>>,
    pub outbox_depth: u64,
    /// This gateway's clock minus the timestamp that the leader gave the newest entry, milliseconds.
    pub clock_skew_ms: i64,
}

/// The open alarms of a building, as its guards see them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlarmReport {
    /// Dangers to life first, then the newest.
    pub open: Vec<ReportedAlarm>,
    /// More are open than a summary can list.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_more: bool,
}

/// An open alarm. Its times are milliseconds since 1970, UTC.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct ReportedAlarm {
    /// Its work item in the building.
    pub id: String,
    /// Its kind, such as `forced`.
    pub alarm: Option<String>,
    /// The title of the work item.
    pub text: String,
    /// `site/name` of the device that has reported it.
    pub device: Option<String>,
    /// Of the door, or else of the device.
    pub title: Option<String>,
    /// The zone that an alarm panel has reported.
    pub zone: Option<i64>,
    #[schema(value_type = i64)]
    pub at: Timestamp,
    /// How often it has happened again while it was open.
    pub repeats: u32,
    #[schema(value_type = Option<i64>)]
    pub repeated_at: Option<Timestamp>,
    pub taken_by: Option<AlarmHolder>,
    /// Who is asked to take it.
    pub forwarded_to: Option<AlarmHolder>,
    #[schema(value_type = Option<i64>)]
    pub snoozed_until: Option<Timestamp>,
    /// A camera shows the device, and the control plane may read its picture.
    pub has_picture: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AlarmHolder {
    /// An actor, such as `user:gus`.
    pub id: String,
    /// Their name.
    pub title: String,
}

/// The lockdowns and fire releases of a building, and which doors have confirmed them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ModeReport {
    /// At most 20; that of the whole building first.
    pub lockdowns: Vec<ReportedMode>,
    /// As `lockdowns`. A fire release outranks a lockdown.
    pub releases: Vec<ReportedMode>,
    /// Number of doors that are to be locked down or released.
    pub doors: u32,
    pub confirmed: u32,
    /// The first 20 of the others.
    pub unconfirmed: Vec<UnconfirmedDoor>,
    /// The gateway has lost contact to the group of the building, and reports what it knew last.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_stale: bool,
    /// The gravest one. Absent from gateways before release 0.3.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emergency: Option<ReportedEmergency>,
}

impl ModeReport {
    /// Whether there is a lockdown, a fire release or another emergency.
    pub fn is_in_force(&self) -> bool {
        !self.lockdowns.is_empty() || !self.releases.is_empty() || self.emergency.is_some()
    }
}

/// What is going on in a building. It names no person.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ReportedEmergency {
    /// `fire`, `lockdown`, or `plan` for any other emergency plan.
    pub kind: String,
    /// Of a `plan`.
    pub title: Option<String>,
    pub is_drill: bool,
    /// Milliseconds since 1970, UTC.
    #[schema(value_type = i64)]
    pub since: Timestamp,
    /// Null: it has no roll call, and no one has begun one.
    pub roll_call: Option<ReportedRollCall>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ReportedRollCall {
    pub people: u32,
    pub safe: u32,
    /// Marked as missing or as needing help.
    pub sought: u32,
}

/// A lockdown or a fire release.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ReportedMode {
    /// Null: the whole building.
    pub area: Option<String>,
    /// Milliseconds since 1970, UTC.
    #[schema(value_type = i64)]
    pub since: Timestamp,
    /// When it is to end by itself.
    #[schema(value_type = Option<i64>)]
    pub until: Option<Timestamp>,
    pub reason: Option<String>,
    /// Absent for the order of a flow, and for a lockdown that its button ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<ReportedPlan>,
}

/// The emergency plan that has given an order to doors.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ReportedPlan {
    pub title: String,
    pub is_fire: bool,
    pub is_drill: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnconfirmedDoor {
    pub id: String,
    pub title: String,
    /// admitted, uncovered, wiring, offline, held, open, contact-offline, other-mode, pending, failed or unverifiable.
    pub reason: String,
}

/// Body of `agg/{site}`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SensorWindow {
    pub site: String,
    /// `device/property` -> aggregate over the window.
    pub sensors: BTreeMap<String, Aggregate>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Doors {
    pub open: u32,
    pub forced: u32,
    pub held: u32,
}

/// The readings of one sensor in a window of time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Aggregate {
    pub from: Timestamp,
    pub to: Timestamp,
    pub count: u64,
    pub min: f64,
    pub max: f64,
    pub mean: f64,
    pub last: f64,
}

/// The login of a mesh at a control plane. All its gateways use the same.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct MeshLogin {
    pub url: String,
    pub username: String,
    pub password: String,
    /// Needed for `mqtts`.
    pub ca: Option<String>,
}

/// An event with its number in the outbox of its group.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OutboxItem {
    pub seq: u64,
    pub class: OutboxClass,
    pub event: Event,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OutboxClass {
    Audit,
    Alarm,
    State,
}

impl OutboxItem {
    /// Flows cannot publish one, because their events have another class.
    pub fn is_erasure(&self) -> bool {
        self.class == OutboxClass::Audit && self.event.is(OwnEvent::Erasure)
    }

    /// Approximate size in a request to the cloud, bytes.
    pub fn size(&self) -> usize {
        let event = &self.event;
        let extensions: usize = event.extensions.iter().map(|(name, value)| name.len() + value.size()).sum();
        96 + event.id.len()
            + event.source.len()
            + event.kind.len()
            + event.subject.as_ref().map_or(0, |text| text.len())
            + event.data.size()
            + extensions
    }
}
