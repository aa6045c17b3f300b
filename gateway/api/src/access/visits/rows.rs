//! A visit, and the result of changing one.

use super::documents::IdDocumentRow;
use crate::Time;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitRow {
    pub id: String,
    /// The flow instance that handles the visit. Until there is one: the same as `id`.
    pub instance: String,
    pub site: Option<String>,
    /// Of the building.
    pub time_zone: String,
    /// expected, waiting, inside, away, gone, refused, cancelled or missed
    pub state: String,
    /// Inside for longer than booked.
    pub overstayed: bool,
    /// The visit is over, but another system has let the visitor in again.
    pub is_back: bool,
    /// For example why the visitor was refused.
    pub reason: Option<String>,
    pub visitor: VisitorRow,
    pub host: Option<HostRow>,
    pub room: Option<String>,
    pub room_title: Option<String>,
    pub from: Option<Time>,
    pub until: Option<Time>,
    /// When the visitor was first there: waiting or inside.
    pub arrived_at: Option<Time>,
    pub left_at: Option<Time>,
    /// Id of the credential that opens the doors.
    pub credential: Option<String>,
    pub changed_at: Time,
    /// This gateway has a photo of the visitor, and the caller can see it.
    pub has_photo: bool,
    /// Null for a visit that its flow keeps by itself, with `visit.update`.
    pub journey: Option<JourneyRow>,
    /// The visit has ended more than a week ago, and the history of this gateway lacks its steps, its note and the doors of its pass.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_details: bool,
    /// The caller can change, cancel and check out this visit. Only in the list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub may_change: Option<bool>,
    /// The caller can check this visitor in. Only in the list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub may_receive: Option<bool>,
}

/// `email` and `phone` are null for callers who cannot change the visit.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitorRow {
    pub name: String,
    pub company: Option<String>,
    pub email: Option<String>,
    pub phone: Option<String>,
    pub plate: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HostRow {
    pub id: String,
    /// Null if no such person is declared. The id of a team is `duty:ROLE`.
    pub name: Option<String>,
    /// The host is deactivated.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_left: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct JourneyRow {
    /// `namespace/name` of the flow that receives the visitor.
    pub flow: String,
    /// invited, walk-in or delivery
    pub kind: String,
    /// The same for all visits of one visitor.
    pub visitor_id: String,
    /// The same for all visits of an invitation that repeats.
    pub series: Option<String>,
    /// For the check-in. Null for callers who cannot change the visit.
    pub code: Option<String>,
    /// On each day from the time of `from` to the time of `until`.
    pub daily: bool,
    /// It lasts through a night.
    pub around_the_clock: bool,
    /// A part of it is on this day at the building.
    pub is_today: bool,
    /// It goes on after this day.
    pub has_later_day: bool,
    pub by_car: bool,
    pub charging: bool,
    pub space: Option<String>,
    /// The visitor comes by car, and all spaces are taken.
    pub no_space: bool,
    /// Number of changes so far.
    pub revision: u32,
    pub note: Option<String>,
    /// How the visitor was recognised at the check-in: code, name, staff or scanner.
    pub proof: Option<String>,
    /// How the building checks documents: none, reception or scanner.
    pub id_check_by: String,
    pub id_check: Option<IdCheckRow>,
    /// The title of the agreement, as long as the visitor has to sign it.
    pub to_sign: Option<String>,
    pub signature: Option<SignatureRow>,
    pub admitted: bool,
    pub pass: Option<PassView>,
    /// A block keeps the visitor out, with or without a pass.
    pub blocked: bool,
    /// The visit goes on, but its pass was revoked.
    pub pass_revoked: bool,
    /// The building has not confirmed the last change yet. Until it does, the visit is as before there.
    pub unconfirmed: bool,
    /// The last message to the visitor was not delivered.
    pub message_failed: bool,
    /// The last badge was not printed.
    pub badge_failed: bool,
    /// The answer that has admitted the visitor.
    pub reply: Option<ReplyRow>,
    /// The host is being asked, and can be reminded.
    pub asks_host: bool,
    /// When the host was last reminded.
    pub reminded_at: Option<Time>,
    /// The pass can be sent to the visitor again.
    pub can_resend_pass: bool,
    /// The check-in can be taken back.
    pub can_undo_check_in: bool,
    /// A door of the building has accepted the pass.
    pub has_entered: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub visit_kind: Option<VisitKindRow>,
}

/// The declared kind of a visit.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitKindRow {
    pub name: String,
    pub title: String,
    /// Those that are not empty. Personal ones only for callers who can change the visit, or are asked about it.
    pub values: Vec<VisitValue>,
    /// What keeps the visitor out: `no-visiting-hours`, `no-place-free` or `no-valid-papers`.
    pub obstacle: Option<String>,
    /// With `no-valid-papers`: the titles of the register and of its field.
    pub missing_paper: Option<String>,
    /// It has visiting hours, and now is outside them.
    pub is_closed: bool,
    pub conditions: VisitConditions,
}

/// What a kind of visit allows. A refusal for one of them has this as `conditions` in its details.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct VisitConditions {
    /// Visitors at one time.
    pub heads: Option<u32>,
    /// The first visiting hours that are not over at the start of the visit, or now if that is later.
    pub opens_at: Option<Time>,
    pub closes_at: Option<Time>,
    /// Of the building.
    pub time_zone: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitValue {
    pub name: String,
    pub title: String,
    #[schema(value_type = Value)]
    pub value: serde_json::Value,
    /// The value for people.
    pub text: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ReplyRow {
    /// `approve`, or `coming`: the host fetches the visitor.
    pub choice: String,
    /// The name of who has answered.
    pub by: Option<String>,
    pub comment: Option<String>,
    pub at: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct IdCheckRow {
    pub valid: bool,
    pub by: String,
    pub by_name: String,
    /// If it was scanned at the desk, and the caller can check the visitor in.
    pub document: Option<IdDocumentRow>,
    pub at: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SignatureRow {
    pub title: String,
    pub version: String,
    /// SHA-256 of the text.
    pub hash: String,
    pub name: String,
    pub at: Time,
    /// Reception has recorded it.
    pub on_paper: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitStepRow {
    /// For example `invited`, `arrived`, `admitted` or `door-denied`.
    pub kind: String,
    pub at: Time,
    /// The name of the person or device. Null: the visitor, the flow or the clock.
    pub by: Option<String>,
    /// A door, a parking space, or what a message was about.
    pub about: Option<String>,
    /// The recipient of a message. Null: the visitor.
    pub to: Option<String>,
    /// What a door is for this visit: `entrance`, `room` or `car-park`.
    pub place: Option<String>,
    /// A comment or a reason.
    pub text: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct VisitChanged {
    /// Of the visit; the first one of a series.
    pub id: String,
    pub index: u64,
    /// It was like that before.
    pub duplicate: bool,
    /// False: the building cannot be reached. It gets the change when it can.
    pub confirmed: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PassView {
    /// The text of the QR code. Null for callers who may not have it.
    pub token: Option<String>,
    /// The titles of the doors.
    pub opens: Vec<String>,
    /// The visitor is not admitted yet.
    pub car_park_only: bool,
    /// Set while it opens nothing yet: when it does next.
    pub opens_at: Option<Time>,
    /// The booked time is over: it only lets the visitor out.
    pub expired: bool,
    /// The visitor or the pass is blocked: it only lets the visitor out.
    pub blocked: bool,
    /// Those of `opens` whose access control system has not confirmed the pass. They may stay closed.
    pub unconfirmed: Vec<String>,
    /// Those of `opens` that open only for a QR code that their access control system makes, not for `token`.
    pub other_code: Vec<String>,
    /// Doors of the visit whose access control system takes no passes. They are not in `opens`.
    pub closed: Vec<String>,
    /// It has entrances, and none of them is connected.
    pub entrances_offline: bool,
}
