//! A visit as its visitor may see it: in a message, on their own page, at the tablet, and on the printed pass. It shows nothing about the
//! watch list, and no comment of the staff.

use super::reception::{AgreementText, Reception, place_title};
use serde::Serialize;
use spalla_engine::access::visit::hours::Hours;
use spalla_engine::state::journey::{Journey, StepKind, VisitKind};
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_engine::{State, local_time};
use spalla_shared::id::SiteId;
use spalla_shared::time::Timestamp;

const CODE_LEN: usize = 8;

#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct GuestView {
    /// As in the list of visits.
    pub state: &'static str,
    /// invited, walk-in or delivery
    pub kind: &'static str,
    pub building: BuildingView,
    pub name: String,
    pub company: Option<String>,
    pub host: Option<String>,
    pub room: Option<String>,
    pub from: Option<String>,
    pub until: Option<String>,
    /// On each day from the time of `from` to the time of `until`.
    pub daily: bool,
    pub note: Option<String>,
    pub by_car: bool,
    pub space: Option<String>,
    /// The visitor comes by car, and all spaces are taken.
    pub no_space: bool,
    /// For the check-in. Null at the tablet.
    pub code: Option<String>,
    /// The building checks a document at the arrival.
    pub needs_id: bool,
    /// What the visitor still has to sign.
    pub agreement: Option<AgreementText>,
    /// While the visitor waits: `agreement`, `id` or `answer`.
    pub waits_for: Option<&'static str>,
    /// Whether a message about the arrival has reached the mail server or message service of the host. Null: not known yet.
    pub host_informed: Option<bool>,
    /// Others were asked, because the host has not answered.
    pub others_asked: bool,
    /// What the recipient of a delivery has chosen, or `unanswered`.
    pub answer: Option<String>,
    pub pass: Option<PassView>,
}

#[derive(Clone, Debug, Default, Serialize, utoipa::ToSchema)]
pub struct BuildingView {
    pub name: String,
    pub title: String,
    pub address: Option<String>,
    pub time_zone: String,
    pub organisation: String,
}

#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct PassView {
    /// The text of the QR code. Null for callers who may not have it.
    pub token: Option<String>,
    /// The titles of the doors.
    pub opens: Vec<String>,
    /// The visitor is not admitted yet.
    pub car_park_only: bool,
    /// Set while it opens nothing yet: when it does next.
    pub opens_at: Option<String>,
    /// The booked time is over: it only lets the visitor out.
    pub expired: bool,
}

impl BuildingView {
    /// `organisation`: its name, unless the mesh has a title for it.
    pub fn new(mesh: &State, site: &SiteId, organisation: &str) -> Self {
        let declared = mesh.sites.get(site.as_str());
        Self {
            name: site.to_string(),
            title: declared.map(|site| &*site.title).filter(|title| !title.is_empty()).unwrap_or(site.as_str()).into(),
            address: declared.and_then(|site| site.address.as_deref()).filter(|address| !address.trim().is_empty()).map(Into::into),
            time_zone: local_time::of_site(mesh, site).name.to_string(),
            organisation: mesh.organisation_title().unwrap_or(organisation).into(),
        }
    }
}

impl GuestView {
    /// Without the token of the pass.
    pub fn new(mesh: &State, visit: &Visit, organisation: &str, now: Timestamp) -> Self {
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
        let message_to =
            |start: &'static str| journey.steps.iter().rfind(move |step| step.subject.as_ref().is_some_and(|to| to.starts_with(start)));
        let to_host = message_to("question user:");
        let answer = journey.steps.iter().find(|step| matches!(step.kind, StepKind::Answered | StepKind::Unanswered));
        let text = |text: &Option<std::sync::Arc<str>>| text.as_ref().map(ToString::to_string);
        Self {
            state: visit.state.as_str(),
            kind: journey.kind.as_str(),
            building: visit.site.as_ref().map(|site| BuildingView::new(mesh, site, organisation)).unwrap_or_default(),
            name: visit.visitor.name.to_string(),
            company: text(&visit.visitor.company),
            host: visit.host.as_ref().map(|host| person_name(mesh, host)),
            room: visit.room.as_ref().map(|room| place_title(mesh, room)),
            from: visit.from.map(Timestamp::to_rfc3339),
            until: visit.until.map(Timestamp::to_rfc3339),
            daily: journey.is_daily,
            note: text(&journey.note),
            by_car: journey.car.is_some(),
            space: text(&journey.space),
            no_space: journey.lacks_space(),
            code: journey.code.as_deref().map(format_code),
            needs_id,
            agreement,
            waits_for: (visit.state == VisitState::Waiting).then_some(waits_for),
            host_informed: to_host.map(|step| step.kind == StepKind::MessageSent),
            others_asked: to_host
                .zip(message_to("question role:"))
                .is_some_and(|(host, others)| host.at <= others.at && others.kind == StepKind::MessageSent),
            answer: answer.map(|step| step.subject.as_deref().unwrap_or(step.kind.as_str()).to_owned()),
            pass: PassView::new(mesh, visit, now),
        }
    }

    pub fn with_token(mut self, token: Option<String>) -> Self {
        if let Some(pass) = &mut self.pass {
            pass.token = token;
        }
        self
    }
}

impl PassView {
    /// `None`: the visit has no pass, or has ended.
    pub fn new(mesh: &State, visit: &Visit, now: Timestamp) -> Option<Self> {
        visit.credential.as_ref().filter(|_| !visit.state.has_ended())?;
        let journey = visit.journey.as_deref();
        let pass = journey.and_then(|journey| journey.pass.clone()).unwrap_or_default();
        let start = Hours::of(mesh, visit).period(now).map(|(start, _)| Timestamp(start.millis().saturating_sub_unsigned(pass.early_ms)));
        Some(Self {
            token: None,
            opens: pass.doors().map(|door| place_title(mesh, door.as_str())).collect(),
            car_park_only: journey.is_some_and(|journey| !journey.is_admitted),
            opens_at: start.filter(|start| *start > now).map(Timestamp::to_rfc3339),
            expired: start.is_none(),
        })
    }
}

/// The name of a person, else the id.
pub fn person_name(mesh: &State, person: &str) -> String {
    mesh.people.get(person).map(|person| &*person.name).filter(|name| !name.is_empty()).unwrap_or(person).to_owned()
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
