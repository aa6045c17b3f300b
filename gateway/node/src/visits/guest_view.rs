//! A visit as its visitor may see it: in a message, on their own page, at the tablet, and on the printed pass. It shows nothing about the
//! watch list, and no comment of the staff.

use super::reception::Reception;
use crate::effects::Connections;
use crate::provisioning::passes::{self, Entry};
use crate::provisioning::survey::Groups;
use crate::provisioning::system_codes::SystemCodes;
use spalla_api::Time;
use spalla_api::access::visits::guests::{BuildingView, GuestView, SystemCode};
use spalla_api::access::visits::rows::PassView;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::core::local_time;
use spalla_engine::state::journey::{Journey, Step, StepKind, VisitKind};
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_engine::visits::conditions;
use spalla_engine::visits::hours::Hours;
use spalla_shared::id::{CredentialId, DeviceId, SiteId};
use spalla_shared::time::Timestamp;

const CODE_LEN: usize = 8;

/// `organisation`: its name, unless the mesh has a title for it.
pub fn building_view(mesh: &State, site: &SiteId, organisation: &str) -> BuildingView {
    let declared = mesh.declared_site(site.as_str());
    BuildingView {
        name: site.to_string(),
        title: mesh.site_title(site.as_str()).into(),
        address: declared.and_then(|site| site.address.as_deref()).filter(|address| !address.trim().is_empty()).map(Into::into),
        time_zone: local_time::of_site(mesh, site).name.to_string(),
        organisation: mesh.organisation_title().unwrap_or(organisation).into(),
    }
}

/// Without the token of the pass.
pub fn guest_view(mesh: &State, visit: &Visit, organisation: &str, now: Timestamp) -> GuestView {
    let no_journey = Journey::default();
    let journey = visit.journey.as_deref().unwrap_or(&no_journey);
    let reception = Reception::of_visit(mesh, visit).filter(|_| journey.kind != VisitKind::Delivery);
    let agreement = reception.as_ref().filter(|_| !visit.state.has_ended()).and_then(|reception| reception.unsigned_agreement(journey));
    let needs_id = reception.is_some_and(|reception| reception.id_check() != "none");
    let waits_for = match &journey.id_check {
        _ if agreement.is_some() => "agreement",
        Some(check) if !check.is_valid => "id",
        None if needs_id => "id",
        _ => "answer",
    };
    let asks =
        |step: &Step, of_host: bool| step.message().is_some_and(|(about, to)| about == "question" && to.starts_with("role:") != of_host);
    let last_question = |of_host: bool| journey.steps.iter().rfind(|step| asks(step, of_host));
    let to_host = last_question(true);
    let answer = journey.steps.iter().find(|step| {
        matches!(step.kind, StepKind::Answered | StepKind::Unanswered) || step.kind == StepKind::Admitted && step.subject.is_some()
    });
    let text = |text: &Option<std::sync::Arc<str>>| text.as_ref().map(ToString::to_string);
    let (from, until) = conditions::within_visiting_hours(mesh, visit).unzip();
    GuestView {
        state: visit.state.as_str().into(),
        kind: journey.kind.as_str().into(),
        building: visit.site.as_ref().map(|site| building_view(mesh, site, organisation)).unwrap_or_default(),
        name: visit.visitor.name.to_string(),
        company: text(&visit.visitor.company),
        host: visit.host.as_ref().map(|host| mesh.name_for_guests(host)),
        room: visit.room.as_ref().map(|room| mesh.place_title(room)),
        from: from.or(visit.from).map(Time),
        until: until.or(visit.until).map(Time),
        daily: journey.is_daily,
        note: text(&journey.note),
        by_car: journey.car.is_some(),
        // The flow frees the space a moment after a change without a car, whose message may be sent first.
        space: journey.car.and_then(|_| text(&journey.space)),
        no_space: journey.lacks_space(),
        code: journey.code.as_deref().map(format_code),
        needs_id,
        agreement,
        waits_for: (visit.state == VisitState::Waiting).then(|| waits_for.into()),
        host_informed: to_host.map(|step| step.kind.is_sent()),
        // With the first message to the host: a reminder changes nothing.
        others_asked: journey
            .steps
            .iter()
            .find(|step| asks(step, true))
            .zip(last_question(false))
            .is_some_and(|(host, others)| host.at <= others.at && others.kind.is_sent()),
        answer: answer.map(|step| step.subject.as_deref().unwrap_or(step.kind.as_str()).to_owned()),
        emergency: None,
        guidance: None,
        has_entered: journey.has_entered(),
        needs_reception: false,
        pass: pass_view(mesh, visit, now),
    }
}

/// `None`: the visit has no pass, or has ended.
pub fn pass_view(mesh: &State, visit: &Visit, now: Timestamp) -> Option<PassView> {
    visit.credential.as_ref().filter(|_| !visit.state.has_ended())?;
    let journey = visit.journey.as_deref();
    let pass = journey.and_then(|journey| journey.pass.clone()).unwrap_or_default();
    let start = match journey.is_some_and(|journey| journey.is_admitted) {
        true => conditions::next_opening(mesh, visit, now),
        // Visiting hours do not hold at the car park.
        false => Hours::of(mesh, visit).period(now).map(|(start, _)| Timestamp(start.millis().saturating_sub_unsigned(pass.early_ms))),
    };
    let is_any_connected = pass.entrances.iter().any(|door| mesh.device_state(door).is_some_and(|known| known.attached.is_some()));
    let titles = |is_wanted: fn(Entry) -> bool| -> Vec<String> {
        pass.doors().filter(|door| is_wanted(passes::entry(mesh, door))).map(|door| mesh.place_title(door.as_str())).collect()
    };
    Some(PassView {
        token: None,
        opens: titles(|entry| entry != Entry::Closed),
        other_code: titles(|entry| entry == Entry::OtherCode),
        closed: titles(|entry| entry == Entry::Closed),
        car_park_only: journey.is_some_and(|journey| !journey.is_admitted),
        opens_at: start.filter(|start| *start > now).map(Time),
        expired: start.is_none(),
        blocked: false,
        unconfirmed: Vec::new(),
        entrances_offline: !pass.entrances.is_empty() && !is_any_connected,
    })
}

/// For [`PassView::unconfirmed`]. `site_of`: the group of a door's building.
pub fn unconfirmed_doors(mesh: &GroupRef, site_of: impl Fn(&DeviceId) -> Option<GroupRef>, visit: &Visit) -> Vec<String> {
    let pass = visit.journey.as_ref().and_then(|journey| journey.pass.as_ref()).filter(|_| !visit.state.has_ended());
    let Some((pass, credential)) = pass.zip(visit.credential.as_ref()) else { return Vec::new() };
    let doors = passes::unconfirmed(mesh, site_of, &CredentialId::new(credential), pass.doors());
    doors.into_iter().map(|door| mesh.state().read().place_title(door.as_str())).collect()
}

/// The QR codes that systems in the building of a visit have made for its pass.
pub(crate) async fn system_codes(codes: &SystemCodes, connections: &Connections, groups: &Groups, visit: &Visit) -> Vec<SystemCode> {
    let Some(pass) = &visit.credential else { return Vec::new() };
    let found = codes.of(connections, groups, &CredentialId::new(pass)).await;
    let title = |door: &DeviceId| groups.mesh.state().read().place_title(door.as_str());
    found.into_iter().map(|(doors, png)| SystemCode { opens: doors.iter().map(title).collect(), png }).collect()
}

/// `ABCD-EFGH`.
pub fn format_code(code: &str) -> String {
    code.split_at_checked(CODE_LEN / 2).map_or_else(|| code.into(), |(first, second)| format!("{first}-{second}"))
}

/// The code in what somebody has typed or scanned. `None`: it has not the length of one.
pub fn parse_code(text: &str) -> Option<String> {
    let code: String = text.chars().filter(|letter| letter.is_ascii_alphanumeric()).map(|letter| letter.to_ascii_uppercase()).collect();
    (code.len() == CODE_LEN).then_some(code)
}
