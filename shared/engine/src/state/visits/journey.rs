//! What the register knows about a visit that it manages: the booking, the checks at the arrival, the pass, and each step so far.

use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, DeviceId, InstanceId, PersonId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
pub use spalla_shared::visit_step::StepKind;
use std::sync::Arc;

/// The group of the building owns it. The mesh group has a copy.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Journey {
    /// `namespace/name` of the flow that receives the visitor.
    pub flow: Arc<str>,
    /// The instance of that flow, in the group of the building.
    pub instance: Option<InstanceId>,
    /// The id of the visit in the system that has booked it.
    pub reference: Option<Arc<str>>,
    /// The same for all visits of one visitor. The holder of the pass.
    pub visitor_id: PersonId,
    /// The name in the form in which names are compared.
    pub name_key: Arc<str>,
    pub kind: VisitKind,
    /// Identifies the invitation at the check-in, like a booking reference. Opens nothing.
    pub code: Option<Arc<str>>,
    /// The same for all visits of one invitation that repeats.
    pub series: Option<InstanceId>,
    /// The visit lasts from the time of `from` to the time of `until` on each of its days, and not through the nights.
    pub is_daily: bool,
    /// Start and end of a period before the booked one, for a visitor who has come early.
    pub early_period: Option<(Timestamp, Timestamp)>,
    pub car: Option<Car>,
    /// From the host to the visitor.
    pub note: Option<Arc<str>>,
    /// Number of changes of the booking.
    pub revision: u32,
    /// How the visitor was recognised at the last check-in.
    pub proof: Option<Proof>,
    pub id_check: Option<IdCheck>,
    pub signature: Option<Signature>,
    /// Entries of the watch list of which security has said that they do not concern this visitor.
    pub cleared: Vec<Arc<str>>,
    pub is_admitted: bool,
    pub pass: Option<Pass>,
    /// The parking space.
    pub space: Option<Arc<str>>,
    /// Minutes after midnight at which whoever has not checked out counts as gone. `None`: midnight.
    pub closing_minute: Option<u16>,
    /// When the visitor last came or left.
    pub moved_at: Option<Timestamp>,
    pub steps: Vec<Step>,
    /// Number of the newest request of the mesh group, and of the newest one that the building has handled.
    pub requested: u32,
    pub confirmed: u32,
    /// When the register acts next by itself.
    pub due: Option<Timestamp>,
    /// The visitor as entered before each correction. The history still has these texts, so an erasure needs them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former: Vec<Visitor>,
    /// Ids of the passes that were withdrawn or lost. Records still refer to them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_passes: Vec<Arc<str>>,
    /// The name of its declared kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub visit_kind: Option<Arc<str>>,
    /// Of the fields of that kind.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub values: Value,
    /// Identifies the visit within its series for calendars, also after a move: the start of the series plus whole days of 24 hours.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub occurrence: Option<Timestamp>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Visitor {
    pub name: Arc<str>,
    pub company: Option<Arc<str>>,
    pub email: Option<Arc<str>>,
    pub phone: Option<Arc<str>>,
    pub plate: Option<Arc<str>>,
}

impl Visitor {
    /// What identifies the visitor besides the name.
    pub fn details(&self) -> impl Iterator<Item = &Arc<str>> {
        [&self.email, &self.phone, &self.plate].into_iter().flatten()
    }

    /// Whether no address or phone number of `before` was replaced or removed. Otherwise, a stranger may have what was sent.
    pub fn keeps_addresses_of(&self, before: &Self) -> bool {
        (before.email.is_none() || before.email == self.email) && (before.phone.is_none() || before.phone == self.phone)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VisitKind {
    #[default]
    Invited,
    WalkIn,
    /// A courier, who hands something over and gets no pass.
    Delivery,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Car {
    pub needs_charging: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Proof {
    /// The code of the invitation, or the pass.
    Code,
    /// Only the name, typed by the visitor.
    Name,
    /// Reception or the host has seen the visitor.
    Staff,
    Scanner,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct IdCheck {
    pub is_valid: bool,
    /// A person or a scanner.
    pub by: Actor,
    pub at: Timestamp,
    /// `None`: it was not scanned at the desk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub document: Option<IdDocument>,
}

/// All that is stored of an identity document. The history gets only its kind and the level.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct IdDocument {
    /// `passport`, `id-card` or `driving-licence`.
    pub kind: Arc<str>,
    pub country: Arc<str>,
    /// `YYYY-MM-DD`
    pub expires: Arc<str>,
    /// The last four characters of its number.
    pub number_end: Arc<str>,
    pub level: IdLevel,
}

/// How far the check of a document got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum IdLevel {
    Expired,
    OtherName,
    /// It has not expired, and has the name of the visit.
    Read,
    /// It had another name, and a person has accepted it.
    Person,
}

/// The visitor has accepted the agreement of the building.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Signature {
    pub title: Arc<str>,
    pub version: Arc<str>,
    /// SHA-256 of the text, lower-case hex.
    pub hash: Arc<str>,
    /// As the visitor has typed it.
    pub name: Arc<str>,
    pub at: Timestamp,
    /// Reception has recorded it, and the visitor has typed nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_on_paper: bool,
}

/// What the pass opens. The grants decide; this says what a passage means.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Pass {
    pub entrances: Vec<DeviceId>,
    pub rooms: Vec<DeviceId>,
    pub barriers: Vec<DeviceId>,
    /// How long before the booked time it opens.
    pub early_ms: u64,
    /// Gateways derive the short code of the pass from it, with the key of the mesh.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code_seed: Option<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Step {
    pub kind: StepKind,
    pub at: Timestamp,
    pub by: Actor,
    /// What it is about: a door, a parking space, the subject of a message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Arc<str>>,
    /// A comment or a reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<Arc<str>>,
    /// Another visit of the series announces this step for all.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_quiet: bool,
}

/// The part of a booking that can be changed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Terms {
    pub from: Timestamp,
    pub until: Timestamp,
    pub is_daily: bool,
    pub room: Option<Arc<str>>,
    pub car: Option<Car>,
    pub plate: Option<Arc<str>>,
    /// See [`Journey::values`].
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub values: Value,
}

/// What earlier visits say about a visitor.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct KnownVisitor {
    pub id: PersonId,
    pub cleared: Vec<Arc<str>>,
    pub signature: Option<Signature>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum VisitAction {
    Change(Terms),
    /// The plate is one of the terms, and stays as it is.
    Correct {
        visitor: Visitor,
        host: Option<PersonId>,
    },
    Cancel {
        reason: Option<Arc<str>>,
    },
    /// Sends the invitation again.
    Remind,
    /// Counts as a change, after which the flow compares the visitor with the watch list.
    ScreenAgain,
    /// `is_id_checked`: whoever checks the visitor in has seen a valid document.
    CheckIn {
        proof: Proof,
        is_id_checked: bool,
    },
    /// The visitor is expected again, and the visit gets a new flow.
    UndoCheckIn,
    CheckId {
        is_valid: bool,
    },
    /// A valid document also checks the visitor in.
    CheckDocument(IdDocument),
    /// Has no effect while another badge is requested or being printed.
    RequestBadge {
        printer: Arc<str>,
    },
    /// Has no effect unless `after` is the newest step about a badge, so that one gateway gets the job.
    StartBadge {
        printer: Arc<str>,
        after: Option<(StepKind, Timestamp)>,
    },
    /// The pass opens from now on: until the booked start on this day, else for the booked length. The booking stays as it is.
    OpenEarly,
    Sign(Signature),
    /// `returns`: the visit goes on. So does one with further days, unless it is cancelled.
    CheckOut {
        returns: bool,
    },
    /// Records a step that changes nothing else.
    Note {
        kind: StepKind,
        subject: Option<Arc<str>>,
        text: Option<Arc<str>>,
    },
}

/// An action, and who has asked for it when.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct VisitRequest {
    pub action: VisitAction,
    pub by: Actor,
    pub at: Timestamp,
    /// See [`Step::is_quiet`].
    pub is_quiet: bool,
}

/// What a task that calls `visit.wait` waits for. The end of the visit ends every wait.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Awaited {
    Arrival,
    IdCheck,
    IdCheckByPerson,
    /// A signature of the text with this hash. A later one counts too, because the building may have changed its text meanwhile.
    Agreement {
        hash: Arc<str>,
        since: Timestamp,
    },
    /// Another revision of the booking than this one.
    Change(u32),
    /// A step of this kind, other than the one that was the newest when the wait began.
    Step {
        kind: StepKind,
        known: Option<Timestamp>,
    },
    End,
}

impl Journey {
    pub fn has_step(&self, kind: StepKind) -> bool {
        self.steps.iter().any(|step| step.kind == kind)
    }

    /// When the newest step of this kind happened.
    pub fn last(&self, kind: StepKind) -> Option<Timestamp> {
        self.steps.iter().rfind(|step| step.kind == kind).map(|step| step.at)
    }

    pub fn last_badge_step(&self) -> Option<&Step> {
        self.steps.iter().rfind(|step| step.kind.is_about_badge())
    }

    /// Whether an entrance or the room has accepted the pass.
    pub fn has_entered(&self) -> bool {
        self.steps.iter().any(|step| step.kind == StepKind::DoorGranted && self.place_of(step).is_some_and(|place| place != "car-park"))
    }

    /// What the door of a step is for this visit: `entrance`, `room` or `car-park`.
    pub fn place_of(&self, step: &Step) -> Option<&'static str> {
        let (pass, door) = (self.pass.as_ref()?, step.subject.as_deref()?);
        let places = [("entrance", &pass.entrances), ("room", &pass.rooms), ("car-park", &pass.barriers)];
        places.into_iter().find(|(_, doors)| doors.iter().any(|own| own.as_str() == door)).map(|(place, _)| place)
    }

    /// The visitor comes by car, and all spaces are taken.
    pub fn lacks_space(&self) -> bool {
        self.car.is_some() && self.space.is_none() && self.has_step(StepKind::NoSpace)
    }

    pub fn was_late(&self) -> bool {
        self.has_step(StepKind::Late)
    }

    /// The mesh group has changed its copy, and the building has not answered yet.
    pub fn is_unconfirmed(&self) -> bool {
        self.confirmed < self.requested
    }
}

impl IdLevel {
    pub fn is_valid(self) -> bool {
        matches!(self, Self::Read | Self::Person)
    }

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Expired => "expired",
            Self::OtherName => "other-name",
            Self::Read => "read",
            Self::Person => "person",
        }
    }
}

impl IdCheck {
    pub fn is_by_scanner(&self) -> bool {
        self.by.as_str().starts_with("device:")
    }
}

impl Step {
    pub fn new(kind: StepKind, at: Timestamp, by: Actor) -> Self {
        Self { kind, at, by, subject: None, text: None, is_quiet: false }
    }

    pub fn about(self, subject: impl Into<Arc<str>>) -> Self {
        Self { subject: Some(subject.into()), ..self }
    }

    pub fn with_text(self, text: Option<Arc<str>>) -> Self {
        Self { text, ..self }
    }
}

impl Pass {
    pub fn doors(&self) -> impl Iterator<Item = &DeviceId> {
        self.barriers.iter().chain(&self.entrances).chain(&self.rooms)
    }
}

impl VisitKind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Invited => "invited",
            Self::WalkIn => "walk-in",
            Self::Delivery => "delivery",
        }
    }
}

impl Proof {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Code => "code",
            Self::Name => "name",
            Self::Staff => "staff",
            Self::Scanner => "scanner",
        }
    }
}
