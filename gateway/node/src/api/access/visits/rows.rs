//! A visit in the responses of the API.

use super::kinds;
use super::rights::Rights;
use super::whole::Found;
use crate::api::App;
use crate::api::access::systems;
use crate::visits::{Reception, Register, format_code, pass_view};
use spalla_api::Time;
use spalla_api::access::visits::documents::IdDocumentRow;
use spalla_api::access::visits::rows::{
    HostRow, IdCheckRow, JourneyRow, PassView, ReplyRow, SignatureRow, VisitRow, VisitStepRow, VisitorRow,
};
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_engine::people::lifecycle::has_left;
use spalla_engine::state::journey::{IdDocument, Journey, Step, StepKind};
use spalla_engine::state::visit::Visit;
use spalla_engine::visits::hours::{self, Hours};
use spalla_engine::visits::undo;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::time::{DAY_MS, Timestamp};
use std::sync::Arc;

/// The visit of `instance` for somebody who answers a question about it.
pub(in crate::api) fn for_question(app: &App, instance: &InstanceId) -> Option<VisitRow> {
    let (id, visit) = app.visits().of_instance(instance)?;
    let mut row = row(app, &Rights::none(), &id, &visit);
    row.journey.iter_mut().for_each(|journey| journey.visit_kind = kinds::row(app, &app.group.state().read(), &visit, true));
    Some(row)
}

pub(super) fn of_whole(app: &App, rights: &Rights, found: &Found) -> VisitRow {
    VisitRow { lacks_details: found.lacks_details, ..row(app, rights, &found.id, &found.visit) }
}

fn row(app: &App, rights: &Rights, id: &InstanceId, visit: &Visit) -> VisitRow {
    let register = app.visits();
    let (now, is_pass_revoked) = (app.group.time_of_day().now, register.is_pass_revoked(visit));
    let (asks_host, can_resend_pass) = (can_remind_host(&register, visit), can_resend_pass(&register, visit));
    let (blocked, unconfirmed) = (register.is_blocked(visit), systems::unconfirmed_doors(app, visit));
    let has_photo = rights.is_staff(visit) && !visit.state.has_ended() && crate::visits::Photos::new(&app.config.data).has(id, visit);
    let mesh = app.group.state().read();
    let mesh = &*mesh;
    let journey = visit.journey.as_deref().map(|journey| journey_row(mesh, rights, visit, journey, now));
    let contact = |value: &Option<Arc<str>>| text(value).filter(|_| rights.changes(visit));
    let visitor = &visit.visitor;
    VisitRow {
        id: id.to_string(),
        instance: visit.journey.as_ref().and_then(|journey| journey.instance.as_ref()).unwrap_or(id).to_string(),
        site: visit.site.as_ref().map(ToString::to_string),
        time_zone: hours::time_zone(mesh, visit).name.to_string(),
        state: visit.state.as_str().into(),
        overstayed: visit.is_overstayed(now),
        is_back: visit.is_back(),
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
            has_left: has_left(mesh, host),
            name: (visit.team().is_some() || mesh.known_name(host).is_some()).then(|| mesh.person_name(host)),
        }),
        room: text(&visit.room),
        room_title: visit.room.as_ref().map(|room| mesh.place_title(room)),
        from: visit.from.map(Time),
        until: visit.until.map(Time),
        arrived_at: visit.arrived_at.map(Time),
        left_at: visit.left_at.map(Time),
        credential: text(&visit.credential),
        changed_at: visit.changed_at.into(),
        has_photo,
        journey: journey.map(|row| JourneyRow {
            pass: row.pass.filter(|_| !is_pass_revoked).map(|pass| PassView { blocked, unconfirmed, ..pass }),
            blocked,
            pass_revoked: is_pass_revoked,
            asks_host: asks_host && !has_host_left(mesh, visit),
            can_resend_pass,
            can_undo_check_in: !blocked && !is_pass_revoked && undo::can_undo_check_in(mesh, id, visit),
            visit_kind: kinds::row(app, mesh, visit, rights.changes(visit)),
            ..row
        }),
        lacks_details: false,
        may_change: None,
        may_receive: None,
    }
}

pub(super) fn has_host_left(mesh: &State, visit: &Visit) -> bool {
    visit.host.as_deref().is_some_and(|host| has_left(mesh, host))
}

pub(super) fn can_remind_host(register: &Register, visit: &Visit) -> bool {
    register.awaits(visit, StepKind::HostReminded)
}

pub(super) fn can_resend_pass(register: &Register, visit: &Visit) -> bool {
    let is_reachable = visit.visitor.email.is_some() || visit.visitor.phone.is_some();
    let has_pass = visit.credential.is_some() && !register.is_pass_revoked(visit) && !register.is_blocked(visit);
    is_reachable && has_pass && register.awaits(visit, StepKind::PassRequested)
}

fn journey_row(mesh: &State, rights: &Rights, visit: &Visit, journey: &Journey, now: Timestamp) -> JourneyRow {
    let (hours, reception) = (Hours::of(mesh, visit), Reception::of_visit(mesh, visit));
    let agreement = reception.as_ref().filter(|_| !visit.state.has_ended()).and_then(|reception| reception.unsigned_agreement(journey));
    let to_visitor = journey.steps.iter().rfind(|step| message(step).is_some_and(|(_, to)| to == VISITOR));
    JourneyRow {
        flow: journey.flow.to_string(),
        kind: journey.kind.as_str().into(),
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
        proof: journey.proof.map(|proof| proof.as_str().into()),
        id_check_by: reception.as_ref().map_or("none", Reception::id_check).into(),
        id_check: journey.id_check.as_ref().map(|check| IdCheckRow {
            valid: check.is_valid,
            by: check.by.to_string(),
            by_name: actor_name(mesh, &check.by).unwrap_or_else(|| check.by.to_string()),
            document: check.document.as_ref().filter(|_| rights.receives(visit)).map(document),
            at: check.at.into(),
        }),
        to_sign: agreement.map(|agreement| agreement.title),
        signature: journey.signature.as_ref().map(|signature| SignatureRow {
            title: signature.title.to_string(),
            version: signature.version.to_string(),
            hash: signature.hash.to_string(),
            name: signature.name.to_string(),
            at: signature.at.into(),
            on_paper: signature.is_on_paper,
        }),
        admitted: journey.is_admitted,
        pass: pass_view(mesh, visit, now),
        blocked: false,
        pass_revoked: false,
        unconfirmed: journey.is_unconfirmed(),
        message_failed: to_visitor.is_some_and(|step| step.kind.is_not_sent()),
        badge_failed: journey.last_badge_step().is_some_and(|step| step.kind == StepKind::BadgeFailed),
        reply: journey.steps.iter().find(|step| step.kind == StepKind::Admitted).and_then(|step| {
            Some(ReplyRow { choice: text(&step.subject)?, by: actor_name(mesh, &step.by), comment: text(&step.text), at: step.at.into() })
        }),
        asks_host: false,
        reminded_at: journey.last(StepKind::HostReminded).map(Time),
        can_resend_pass: false,
        can_undo_check_in: false,
        has_entered: journey.has_entered(),
        visit_kind: None,
    }
}

pub(super) fn document(document: &IdDocument) -> IdDocumentRow {
    IdDocumentRow {
        kind: document.kind.to_string(),
        country: document.country.to_string(),
        expires: document.expires.to_string(),
        number_end: document.number_end.to_string(),
        level: document.level.as_str().into(),
    }
}

/// The steps, oldest first. What security has decided is for security; others see only a refusal.
pub(super) fn steps(mesh: &State, rights: &Rights, visit: &Visit) -> Vec<VisitStepRow> {
    let row = |step: &Step| {
        let (about, to) = match message(step) {
            Some((about, to)) => (Some(about.to_owned()), Some(to).filter(|to| *to != VISITOR)),
            None if matches!(step.kind, StepKind::DoorGranted | StepKind::DoorDenied) => (actor_name(mesh, &step.by), None),
            None if step.kind.is_about_badge() => (step.subject.as_deref().map(|name| printer_title(mesh, name)), None),
            None => (text(&step.subject), None),
        };
        let at = step.at.into();
        match step.kind {
            StepKind::Listed | StepKind::Cleared if !rights.sees_screening(visit) => None,
            StepKind::Stopped if !rights.sees_screening(visit) => {
                Some(VisitStepRow { kind: StepKind::Refused.as_str().into(), at, by: None, about: None, to: None, place: None, text: None })
            }
            _ if to.is_some_and(|to| to.starts_with("role:")) && !rights.is_staff(visit) => None,
            kind => {
                let (by, to) = (actor_name(mesh, &step.by), to.map(|to| recipient_name(mesh, to)));
                let place = visit.journey.as_ref().and_then(|journey| journey.place_of(step)).map(Into::into);
                Some(VisitStepRow { kind: kind.as_str().into(), at, by, about, to, place, text: text(&step.text) })
            }
        }
    };
    visit.journey.iter().flat_map(|journey| &journey.steps).filter_map(row).collect()
}

const VISITOR: &str = "visitor";

/// What a message was about, and its recipient.
fn message(step: &Step) -> Option<(&str, &str)> {
    if step.kind.is_sent() || step.kind.is_not_sent() { step.message() } else { None }
}

/// The name of `user:…` or `role:…`.
pub(in crate::api) fn recipient_name(mesh: &State, to: &str) -> String {
    match to.split_once(':') {
        Some(("role" | "duty", role)) => permission::role(mesh, permission::known_assignment(mesh, role).0).title.to_string(),
        Some(("user", id)) => mesh.person_name(id),
        // Everybody who sees the list would otherwise get the phone number.
        Some(("link", _)) => "Somebody with a link".into(),
        _ => to.to_owned(),
    }
}

fn actor_name(mesh: &State, actor: &Actor) -> Option<String> {
    match actor.as_str().split_once(':')? {
        ("user", person) => Some(mesh.person_name(person)),
        ("device", device) => Some(mesh.place_title(device)),
        ("connection", name) => Some(connection_title(mesh, name).unwrap_or(name).to_owned()),
        ("token" | "cloud", name) => Some(name.to_owned()),
        _ => None,
    }
}

fn printer_title(mesh: &State, name: &str) -> String {
    mesh.printer(name).map_or(name, |printer| printer.shown_title()).to_owned()
}

fn connection_title<'a>(mesh: &'a State, name: &str) -> Option<&'a str> {
    let connection = mesh.connection(name)?;
    [&*connection.title, &*mesh.connector(&connection.connector)?.title].into_iter().find(|title| !title.is_empty())
}

fn text(text: &Option<Arc<str>>) -> Option<String> {
    text.as_ref().map(ToString::to_string)
}
