//! Visits: people who are expected, inside or gone.

pub use super::journey::Visitor;
use super::journey::{Journey, KnownVisitor, StepKind, Terms, VisitKind};
use crate::state::credential::Credential;
use crate::state::effect::Owner;
use crate::state::presence::LastSeen;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{CredentialId, InstanceId, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum VisitState {
    /// Not there yet.
    Expected,
    /// Has arrived, and waits to be let in.
    Waiting,
    Inside,
    Gone,
    Refused,
    /// It was called off, or the flow ended before the visitor was let in.
    Cancelled,
    /// Has left, and can come back. Only with a journey.
    Away,
    /// Did not come. Only with a journey.
    Missed,
}

impl VisitState {
    pub const ALL: [Self; 8] =
        [Self::Expected, Self::Waiting, Self::Inside, Self::Away, Self::Gone, Self::Refused, Self::Cancelled, Self::Missed];
    /// Those that `visit.update` can set.
    pub const OF_FLOWS: [Self; 6] = [Self::Expected, Self::Waiting, Self::Inside, Self::Gone, Self::Refused, Self::Cancelled];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Expected => "expected",
            Self::Waiting => "waiting",
            Self::Inside => "inside",
            Self::Gone => "gone",
            Self::Refused => "refused",
            Self::Cancelled => "cancelled",
            Self::Away => "away",
            Self::Missed => "missed",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.as_str() == text)
    }

    /// Whether the visit is over.
    pub fn has_ended(self) -> bool {
        matches!(self, Self::Gone | Self::Refused | Self::Cancelled | Self::Missed)
    }

    /// Whether the visitor is in the building.
    pub fn is_present(self) -> bool {
        matches!(self, Self::Waiting | Self::Inside)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Visit {
    pub state: VisitState,
    /// Why it has this state, for example the reason for a refusal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<Arc<str>>,
    pub site: Option<SiteId>,
    pub visitor: Visitor,
    /// Id of a person, or `duty:ROLE` for a team.
    pub host: Option<PersonId>,
    pub room: Option<Arc<str>>,
    pub from: Option<Timestamp>,
    pub until: Option<Timestamp>,
    /// Id of the credential that opens the doors.
    pub credential: Option<Arc<str>>,
    pub created_at: Timestamp,
    /// When the visitor was first there: waiting or inside.
    pub arrived_at: Option<Timestamp>,
    pub left_at: Option<Timestamp>,
    pub changed_at: Timestamp,
    /// When it is removed, unless it changes or its instance still needs it.
    pub remove_at: Timestamp,
    /// `None`: a flow keeps this visit by itself, with `visit.update`, and the id of its instance is that of the visit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub journey: Option<Box<Journey>>,
}

/// What is known about a visit when it is entered.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Booking {
    pub site: Option<SiteId>,
    /// See [`Journey::flow`].
    pub flow: Arc<str>,
    pub kind: VisitKind,
    pub reference: Option<Arc<str>>,
    pub visitor: Visitor,
    pub known: Option<KnownVisitor>,
    pub host: Option<PersonId>,
    pub code: Option<Arc<str>>,
    pub note: Option<Arc<str>>,
    pub terms: Terms,
    /// See [`Journey::visit_kind`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub visit_kind: Option<Arc<str>>,
}

impl Visit {
    /// Changes the times at which the visitor came and left.
    pub(crate) fn map_movements(&mut self, change: impl Fn(Timestamp) -> Timestamp) {
        self.arrived_at = self.arrived_at.map(&change);
        self.left_at = self.left_at.map(&change);
        if let Some(journey) = self.journey.as_deref_mut() {
            journey.moved_at = journey.moved_at.map(&change);
        }
    }

    /// `id`: of this visit. Without a journey, each visit has a visitor of its own.
    pub fn visitor_id(&self, id: &InstanceId) -> PersonId {
        self.journey.as_ref().map_or_else(|| format!("visitor-{id}").into(), |journey| journey.visitor_id.clone())
    }

    /// `id`, which is that of this visit, and the id of its flow's instance.
    pub fn case_ids<'a>(&'a self, id: &'a InstanceId) -> impl Iterator<Item = &'a str> {
        let instance = self.journey.as_ref().and_then(|journey| journey.instance.as_ref());
        std::iter::once(id).chain(instance).map(InstanceId::as_str)
    }

    /// The host, if that is a team: `duty:ROLE`.
    pub fn team(&self) -> Option<&str> {
        self.host.as_deref().filter(|host| host.starts_with(spalla_shared::recipient::DUTY))
    }

    pub fn former_passes(&self) -> &[Arc<str>] {
        self.journey.as_ref().map(|journey| journey.former_passes.as_slice()).unwrap_or_default()
    }

    /// The id of the pass, and those of withdrawn ones.
    pub fn passes(&self) -> impl Iterator<Item = &Arc<str>> {
        self.credential.iter().chain(self.former_passes())
    }

    /// The name of the visitor, also as they have signed and before a correction.
    pub fn names(&self) -> impl Iterator<Item = &Arc<str>> {
        let signed = self.journey.as_ref().and_then(|journey| journey.signature.as_ref()).map(|signature| &signature.name);
        self.as_entered().map(|visitor| &visitor.name).chain(signed)
    }

    /// [`Visitor::details`], also those before a correction.
    pub fn details(&self) -> impl Iterator<Item = &Arc<str>> {
        self.as_entered().flat_map(Visitor::details)
    }

    fn as_entered(&self) -> impl Iterator<Item = &Visitor> {
        std::iter::once(&self.visitor).chain(self.journey.iter().flat_map(|journey| &journey.former))
    }

    pub fn new(now: Timestamp) -> Self {
        Self {
            state: VisitState::Expected,
            reason: None,
            site: None,
            visitor: Visitor::default(),
            host: None,
            room: None,
            from: None,
            until: None,
            credential: None,
            created_at: now,
            arrived_at: None,
            left_at: None,
            changed_at: now,
            remove_at: now,
            journey: None,
        }
    }

    /// The booked start, by which lists are ordered.
    pub fn start(&self) -> Timestamp {
        self.from.unwrap_or(self.created_at)
    }

    /// The last change, or the booked end if that is later.
    pub fn over_at(&self) -> Timestamp {
        self.changed_at.max(self.until.unwrap_or(self.changed_at))
    }

    /// As the history stores it: the id and the visit as JSON, with a tab between them.
    pub fn to_line(&self, id: &InstanceId) -> String {
        format!("{}\t{}", serde_json::Value::from(id.as_str()), serde_json::to_string(self).unwrap_or_default())
    }

    /// Whether the two have a time in common, between their first start and their last end.
    pub fn overlaps(&self, other: &Self) -> bool {
        self.from < other.until && other.from < self.until
    }

    /// The credential of a visit with a journey, as its building has it. With this, a gateway without that group can show the pass.
    pub fn pass_credential(&self) -> Option<Credential> {
        let journey = self.journey.as_deref()?;
        Some(Credential {
            id: CredentialId::new(self.credential.as_ref()?),
            owner: Owner::Detached,
            holder: journey.visitor_id.clone(),
            kind: "qr".into(),
            valid_from: self.pass_start(journey.pass.as_ref()?.early_ms)?,
            valid_until: self.until?,
            claims: Value::Null,
            revoked_at: self.state.has_ended().then_some(self.changed_at),
        })
    }

    /// When the pass opens for the first time.
    pub fn pass_start(&self, early_ms: u64) -> Option<Timestamp> {
        let booked = Timestamp(self.from?.millis().saturating_sub_unsigned(early_ms));
        Some(self.journey.as_ref().and_then(|journey| journey.early_period).map_or(booked, |(start, _)| start.min(booked)))
    }

    pub fn terms_with(&self, journey: &Journey) -> Terms {
        Terms {
            from: self.from.unwrap_or(self.created_at),
            until: self.until.unwrap_or(self.created_at),
            is_daily: journey.is_daily,
            room: self.room.clone(),
            car: journey.car,
            plate: self.visitor.plate.clone(),
            values: journey.values.clone(),
        }
    }

    pub(crate) fn set_terms(&mut self, journey: &mut Journey, terms: &Terms) {
        (self.from, self.until, self.room, self.visitor.plate) =
            (Some(terms.from), Some(terms.until), terms.room.clone(), terms.plate.clone());
        (journey.is_daily, journey.car, journey.values) = (terms.is_daily, terms.car, terms.values.clone());
    }

    pub(crate) fn come_in(&mut self, journey: &mut Journey, at: Timestamp) {
        self.state = if journey.is_admitted { VisitState::Inside } else { VisitState::Waiting };
        self.arrived_at.get_or_insert(at);
        (self.left_at, journey.moved_at) = (None, Some(at));
    }

    pub(crate) fn go_out(&mut self, journey: &mut Journey, at: Timestamp) {
        (self.state, self.left_at, journey.moved_at) = (VisitState::Away, Some(at), Some(at));
    }

    /// Whether this passage is after the check-out, if there was one, and not at the car park.
    pub fn is_overtaken_by(&self, seen: &LastSeen) -> bool {
        let pass = self.journey.as_ref().and_then(|journey| journey.pass.as_ref());
        self.left_at.is_none_or(|left_at| left_at < seen.at) && pass.is_none_or(|pass| !pass.barriers.contains(&seen.device))
    }

    /// The visit is over, but another system has let the visitor in again, and no exit has followed.
    pub fn is_back(&self) -> bool {
        let Some(journey) = self.journey.as_ref().filter(|_| self.state == VisitState::Gone) else { return false };
        let last_move = journey.steps.iter().rfind(|step| matches!(step.kind, StepKind::Returned | StepKind::Left));
        last_move.is_some_and(|step| step.kind == StepKind::Returned && self.left_at.is_some_and(|left_at| left_at < step.at))
    }

    /// Inside for longer than booked.
    pub fn is_overstayed(&self, now: Timestamp) -> bool {
        self.state == VisitState::Inside && self.until.is_some_and(|until| until < now)
    }
}

impl crate::state::State {
    /// The person whose id the holder of a credential is, or else those with this address or user name.
    pub(crate) fn people_behind(&self, holder: &str) -> Vec<&spalla_shared::resource::Person> {
        let name = holder.strip_prefix("user:").unwrap_or(holder);
        match self.people.get(name) {
            Some(person) => vec![person],
            None if self.rules().binds_visitors_by_their_address() => self.people.named(name).collect(),
            None => Vec::new(),
        }
    }

    /// The declared people whose address the visitor gives. The visitor is bound by their restrictions, and gains none of their rights.
    pub(crate) fn people_with_address_of(&self, visit: &Visit) -> Vec<&spalla_shared::resource::Person> {
        let address = visit.visitor.email.as_deref().filter(|_| self.rules().binds_visitors_by_their_address());
        address.map(|address| self.people.named(address).collect()).unwrap_or_default()
    }
}
