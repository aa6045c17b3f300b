//! A visit in the responses of the API.

use super::rights::Rights;
use crate::api::App;
use crate::visits::{PassView, Reception, format_code, person_name, place_title};
use serde::Serialize;
use spalla_engine::State;
use spalla_engine::access::visit::hours::{self, Hours};
use spalla_engine::people::permission;
use spalla_engine::state::journey::{Journey, Step, StepKind};
use spalla_engine::state::visit::Visit;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

#[derive(Serialize, utoipa::ToSchema)]
pub struct VisitRow {
    pub id: String,
    /// The flow instance that handles the visit. Until there is one: the same as `id`.
    pub instance: String,
    pub site: Option<String>,
    /// Of the building.
    pub time_zone: String,
    /// expected, waiting, inside, away, gone, refused, cancelled or missed
    pub state: &'static str,
    /// Inside for longer than booked.
    pub overstayed: bool,
    /// For example why the visitor was refused.
    pub reason: Option<String>,
    pub visitor: VisitorRow,
    pub host: Option<HostRow>,
    pub room: Option<String>,
    pub room_title: Option<String>,
    pub from: Option<String>,
    pub until: Option<String>,
    /// When the visitor was first there: waiting or inside.
    pub arrived_at: Option<String>,
    pub left_at: Option<String>,
    /// Id of the credential that opens the doors.
    pub credential: Option<String>,
    pub changed_at: String,
    /// Null for a visit that its flow keeps by itself, with `visit.update`.
    pub journey: Option<JourneyRow>,
}

/// `email` and `phone` are null for callers who cannot change the visit.
#[derive(Serialize, utoipa::ToSchema)]
pub struct VisitorRow {
    pub name: String,
    pub company: Option<String>,
    pub email: Option<String>,
    pub phone: Option<String>,
    pub plate: Option<String>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct HostRow {
    pub id: String,
    /// Null if no such person is declared.
    pub name: Option<String>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct JourneyRow {
    /// `namespace/name` of the flow that receives the visitor.
    pub flow: String,
    /// invited, walk-in or delivery
    pub kind: &'static str,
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
    pub proof: Option<&'static str>,
    /// How the building checks documents: none, reception or scanner.
    pub id_check_by: String,
    pub id_check: Option<IdCheckRow>,
    /// The title of the agreement, as long as the visitor has to sign it.
    pub to_sign: Option<String>,
    pub signature: Option<SignatureRow>,
    pub admitted: bool,
    pub pass: Option<PassView>,
    /// The building has not confirmed the last change yet. Until it does, the visit is as before there.
    pub unconfirmed: bool,
    /// The last message to the visitor was not delivered.
    pub message_failed: bool,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct IdCheckRow {
    pub valid: bool,
    pub by: String,
    pub by_name: String,
    pub at: String,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct SignatureRow {
    pub title: String,
    pub version: String,
    /// SHA-256 of the text.
    pub hash: String,
    pub name: String,
    pub at: String,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct StepRow {
    /// For example `invited`, `arrived`, `admitted` or `door-denied`.
    pub kind: &'static str,
    pub at: String,
    /// The name of the person or device. Null: the visitor, the flow or the clock.
    pub by: Option<String>,
    /// A door, a parking space, or what a message was about.
    pub about: Option<String>,
    /// The recipient of a message. Null: the visitor.
    pub to: Option<String>,
    /// A comment or a reason.
    pub text: Option<String>,
}

/// The visit of `instance` for somebody who answers a question about it.
pub(in crate::api) fn for_question(app: &App, instance: &InstanceId) -> Option<VisitRow> {
    let (id, visit) = app.visits().find_by(|state| state.visit_of_instance(instance).map(|(id, _)| id))?;
    let now = app.group.now();
    Some(row(&app.group.state().read(), &Rights::none(), &id, &visit, now))
}

pub(super) fn row(mesh: &State, rights: &Rights, id: &InstanceId, visit: &Visit, now: Timestamp) -> VisitRow {
    let contact = |value: &Option<Arc<str>>| text(value).filter(|_| rights.changes(visit));
    let visitor = &visit.visitor;
    VisitRow {
        id: id.to_string(),
        instance: visit.journey.as_ref().and_then(|journey| journey.instance.as_ref()).unwrap_or(id).to_string(),
        site: visit.site.as_ref().map(ToString::to_string),
        time_zone: hours::time_zone(mesh, visit).name.to_string(),
        state: visit.state.as_str(),
        overstayed: visit.is_overstayed(now),
        reason: text(&visit.reason),
        visitor: VisitorRow {
            name: visitor.name.to_string(),
            company: text(&visitor.company),
            email: contact(&visitor.email),
            phone: contact(&visitor.phone),
            plate: text(&visitor.plate),
        },
        host: visit.host.as_ref().map(|host| HostRow {
            id: host.to_string(),
            name: mesh.people.get(host).map(|person| person.name.to_string()).filter(|name| !name.is_empty()),
        }),
        room: text(&visit.room),
        room_title: visit.room.as_ref().map(|room| place_title(mesh, room)),
        from: visit.from.map(Timestamp::to_rfc3339),
        until: visit.until.map(Timestamp::to_rfc3339),
        arrived_at: visit.arrived_at.map(Timestamp::to_rfc3339),
        left_at: visit.left_at.map(Timestamp::to_rfc3339),
        credential: text(&visit.credential),
        changed_at: visit.changed_at.to_rfc3339(),
        journey: visit.journey.as_deref().map(|journey| journey_row(mesh, rights, visit, journey, now)),
    }
}

fn journey_row(mesh: &State, rights: &Rights, visit: &Visit, journey: &Journey, now: Timestamp) -> JourneyRow {
    let (hours, reception) = (Hours::of(mesh, visit), Reception::of_visit(mesh, visit));
    let agreement = reception.as_ref().filter(|_| !visit.state.has_ended()).and_then(|reception| reception.unsigned_agreement(journey));
    let to_visitor = journey.steps.iter().rfind(|step| message(step).is_some_and(|(_, to)| to == VISITOR));
    JourneyRow {
        flow: journey.flow.to_string(),
        kind: journey.kind.as_str(),
        visitor_id: journey.visitor_id.to_string(),
        series: journey.series.as_ref().map(ToString::to_string),
        code: journey.code.as_deref().filter(|_| rights.changes(visit)).map(format_code),
        daily: journey.is_daily,
        around_the_clock: !journey.is_daily && visit.from.zip(visit.until).is_some_and(|(from, until)| until.since(from) >= DAY_MS),
        is_today: hours.is_on_day_of(now),
        has_later_day: hours.has_later_day(now) || hours.is_ahead(now),
        by_car: journey.car.is_some(),
        charging: journey.car.is_some_and(|car| car.needs_charging),
        space: text(&journey.space),
        no_space: journey.lacks_space(),
        revision: journey.revision,
        note: text(&journey.note),
        proof: journey.proof.map(|proof| proof.as_str()),
        id_check_by: reception.as_ref().map_or("none", Reception::id_check).into(),
        id_check: journey.id_check.as_ref().map(|check| IdCheckRow {
            valid: check.is_valid,
            by: check.by.to_string(),
            by_name: actor_name(mesh, &check.by).unwrap_or_else(|| check.by.to_string()),
            at: check.at.to_rfc3339(),
        }),
        to_sign: agreement.map(|agreement| agreement.title),
        signature: journey.signature.as_ref().map(|signature| SignatureRow {
            title: signature.title.to_string(),
            version: signature.version.to_string(),
            hash: signature.hash.to_string(),
            name: signature.name.to_string(),
            at: signature.at.to_rfc3339(),
        }),
        admitted: journey.is_admitted,
        pass: PassView::new(mesh, visit, now),
        unconfirmed: journey.is_unconfirmed(),
        message_failed: to_visitor.is_some_and(|step| step.kind == StepKind::MessageFailed),
    }
}

/// The steps, oldest first. What security has decided is for security; others see only a refusal.
pub(super) fn steps(mesh: &State, rights: &Rights, visit: &Visit) -> Vec<StepRow> {
    let row = |step: &Step| {
        let (about, to) = match message(step) {
            Some((about, to)) => (Some(about.to_owned()), Some(to).filter(|to| *to != VISITOR)),
            None if matches!(step.kind, StepKind::DoorGranted | StepKind::DoorDenied) => (actor_name(mesh, &step.by), None),
            None => (text(&step.subject), None),
        };
        let at = step.at.to_rfc3339();
        match step.kind {
            StepKind::Listed | StepKind::Cleared if !rights.sees_screening(visit) => None,
            StepKind::Stopped if !rights.sees_screening(visit) => {
                Some(StepRow { kind: StepKind::Refused.as_str(), at, by: None, about: None, to: None, text: None })
            }
            _ if to.is_some_and(|to| to.starts_with("role:")) && !rights.is_staff(visit) => None,
            kind => {
                let (by, to) = (actor_name(mesh, &step.by), to.map(|to| recipient_name(mesh, to)));
                Some(StepRow { kind: kind.as_str(), at, by, about, to, text: text(&step.text) })
            }
        }
    };
    visit.journey.iter().flat_map(|journey| &journey.steps).filter_map(row).collect()
}

const VISITOR: &str = "visitor";
const DAY_MS: u64 = 24 * 60 * 60 * 1000;

/// What a message was about, and its recipient.
fn message(step: &Step) -> Option<(&str, &str)> {
    step.subject.as_ref().filter(|_| matches!(step.kind, StepKind::MessageSent | StepKind::MessageFailed))?.split_once(' ')
}

/// The name of `user:…` or `role:…`.
pub(in crate::api) fn recipient_name(mesh: &State, to: &str) -> String {
    match to.split_once(':') {
        Some(("role", role)) => permission::role(mesh, role).title.to_string(),
        Some(("user", id)) => person_name(mesh, id),
        _ => to.to_owned(),
    }
}

fn actor_name(mesh: &State, actor: &Actor) -> Option<String> {
    match actor.as_str().split_once(':')? {
        ("user", person) => Some(person_name(mesh, person)),
        ("device", device) => Some(place_title(mesh, device)),
        ("token" | "cloud", name) => Some(name.to_owned()),
        _ => None,
    }
}

fn text(text: &Option<Arc<str>>) -> Option<String> {
    text.as_ref().map(ToString::to_string)
}
