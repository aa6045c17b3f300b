//! Whom an id stands for, and whom a name or an address may mean. Never used by `apply`.

use super::clues::Clues;
use crate::people::badges::lookup;
use crate::people::lifecycle::has_left;
use crate::state::State;
use crate::state::ended_visits::Stub;
use crate::state::visit::{Visit, Visitor};
use spalla_shared::card_format::{normalise_number, normalise_plate};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{InstanceId, PersonId};
use spalla_shared::names::{includes, name_key};
use spalla_shared::resource::{BadgeKind, Person};
use spalla_shared::time::Timestamp;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

/// People and visitors that one search lists.
pub const MATCHES_MAX: usize = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubjectKind {
    Person,
    Visitor,
    /// Was declared, and has been deleted.
    Former,
    /// Only records can name them: a holder of passes, or a visitor whose visits are no longer kept.
    Unknown,
}

/// One human, with all that identifies them.
#[derive(Clone, Debug, PartialEq)]
pub struct Subject {
    pub kind: SubjectKind,
    pub id: PersonId,
    /// `id`, and their other ids as a visitor.
    pub ids: BTreeSet<PersonId>,
    pub names: BTreeSet<Arc<str>>,
    /// Addresses, and numbers of phones, cards and plates.
    pub details: BTreeSet<Arc<str>>,
    pub is_active: bool,
    pub visits: BTreeSet<InstanceId>,
    pub last_visit_at: Option<Timestamp>,
}

/// The states that a gateway has.
#[derive(Clone, Copy)]
pub struct Groups<'a> {
    pub mesh: &'a State,
    pub sites: &'a [State],
}

impl<'a> Groups<'a> {
    pub fn all(self) -> impl Iterator<Item = &'a State> {
        std::iter::once(self.mesh).chain(self.sites)
    }

    /// Without those that have left the state.
    pub fn visits(self) -> impl Iterator<Item = (&'a InstanceId, &'a Visit)> {
        self.all().flat_map(|state| state.visits.iter())
    }

    /// With all stubs.
    pub fn kept_visits(self) -> impl Iterator<Item = (InstanceId, Cow<'a, Visit>)> {
        self.visits_and(self.mesh.ended_visits.iter())
    }

    /// With the stubs that have one of these [keys](Stub::keys).
    fn visits_with(self, keys: &[&str]) -> impl Iterator<Item = (InstanceId, Cow<'a, Visit>)> + use<'a> {
        self.visits_and(self.mesh.ended_visits.find(keys).into_iter())
    }

    fn visits_and(self, stubs: impl Iterator<Item = Stub>) -> impl Iterator<Item = (InstanceId, Cow<'a, Visit>)> {
        let whole = self.visits().map(|(id, visit)| (id.clone(), Cow::Borrowed(visit)));
        whole.chain(stubs.map(|stub| (stub.id, Cow::Owned(stub.visit))))
    }
}

/// The one whom `text` identifies, else all whom it may mean. The address of a visitor identifies them if no one else has it.
pub fn find(groups: Groups, text: &str) -> Result<Subject, Vec<Subject>> {
    if let Some(person) = groups.mesh.people.get(text) {
        return Ok(of_person(groups, person));
    }
    if groups.visits_with(&[text]).any(|(id, visit)| *visit.visitor_id(&id) == *text) {
        return Ok(of_visitor(groups, text.into()));
    }
    let is_deleted = has_left(groups.mesh, text) && !groups.mesh.people.contains_key(text.to_ascii_lowercase().as_str());
    if is_deleted || groups.visits_with(&[text]).any(|(_, visit)| visit.host.as_deref() == Some(text)) {
        return Ok(Subject::new(SubjectKind::Former, text.into()));
    }
    let matches = search(groups, text);
    match matches.as_slice() {
        [] => Ok(Subject::new(SubjectKind::Unknown, text.into())),
        [only] if only.kind == SubjectKind::Visitor && text.contains('@') => Ok(only.clone()),
        _ => Err(matches),
    }
}

fn search(groups: Groups, text: &str) -> Vec<Subject> {
    let mut wanted = Erasure::default();
    wanted.add_text(text);
    let clues = Clues::of(&[text]);
    let has_text = |person: &&Person| {
        [person.id.as_text(), &person.name]
            .into_iter()
            .chain(person.contact.values())
            .any(|text| clues.are_in(text) && wanted.is_person(text))
    };
    let mut matches: Vec<Subject> =
        groups.mesh.people.values().filter(has_text).take(MATCHES_MAX).map(|person| of_person(groups, person)).collect();
    for (id, visit) in groups.kept_visits() {
        let is_match = wanted.is_person(&visit.visitor.name) || visit.visitor.details().any(|text| wanted.is_person(text));
        if is_match && matches.len() < MATCHES_MAX && !matches.iter().any(|known| known.visits.contains(&id)) {
            matches.push(of_visitor(groups, visit.visitor_id(&id)));
        }
    }
    matches
}

/// With the visits that they have made under their own name and address.
fn of_person(groups: Groups, person: &Person) -> Subject {
    let mut subject = Subject::new(SubjectKind::Person, person.id.clone());
    subject.is_active = person.is_active();
    subject.names.extend(Some(person.name.clone()).filter(|name| !name.is_empty()));
    subject.details.extend(person.contact.values().chain(&person.cards).cloned());
    for (id, badge) in lookup::of_person(groups.mesh, &person.id) {
        // Records name a badge by its id, and events have its number as the reader writes it.
        let normalised = badge.card.as_deref().and_then(normalise_number).or_else(|| normalise_plate(badge.plate.as_deref()?));
        subject.details.extend(badge.number().cloned().into_iter().chain(normalised.map(Arc::from)).chain([id]));
    }
    let addresses = person.contact.values().chain([person.id.as_text()]).map(|address| (&*person.name, &**address)).collect();
    subject.add_visits(groups, &addresses);
    subject
}

fn of_visitor(groups: Groups, id: PersonId) -> Subject {
    let visits: Vec<_> = groups.visits_with(&[id.as_str()]).filter(|(own, visit)| visit.visitor_id(own) == id).collect();
    let visitors = visits.iter().map(|(_, visit)| &visit.visitor);
    let addresses = visitors.flat_map(|visitor| addresses(visitor).map(|address| (&*visitor.name, address))).collect();
    let mut subject = Subject::new(SubjectKind::Visitor, id);
    subject.add_visits(groups, &addresses);
    subject
}

fn addresses(visitor: &Visitor) -> impl Iterator<Item = &str> {
    [&visitor.email, &visitor.phone].into_iter().flatten().map(|address| &**address).filter(|address| !address.is_empty())
}

impl Subject {
    /// Whether the mesh still has the name.
    pub fn is_known(&self) -> bool {
        matches!(self.kind, SubjectKind::Person | SubjectKind::Visitor)
    }

    fn new(kind: SubjectKind, id: PersonId) -> Self {
        let (names, details, visits) = Default::default();
        Self { kind, ids: BTreeSet::from([id.clone()]), id, names, details, is_active: false, visits, last_visit_at: None }
    }

    /// `known`: pairs of a name and an address. A visit with both is one of this human, whichever id it has.
    fn add_visits(&mut self, groups: Groups, known: &BTreeSet<(&str, &str)>) {
        let is_same = |visitor: &Visitor| {
            let has = |name: &str, own: &str| {
                let has_name = || name_key(name) == name_key(&visitor.name) && includes(name, &visitor.name);
                addresses(visitor).any(|address| address.eq_ignore_ascii_case(own)) && has_name()
            };
            known.iter().any(|(name, own)| has(name, own))
        };
        let names: Vec<String> = known.iter().map(|(name, _)| name_key(name)).collect();
        let named = groups.visits_with(&Vec::from_iter(names.iter().map(String::as_str)));
        self.ids.extend(named.filter(|(_, visit)| is_same(&visit.visitor)).map(|(id, visit)| visit.visitor_id(&id)));
        let candidates = groups.visits_with(&Vec::from_iter(self.ids.iter().map(PersonId::as_str)));
        for (id, visit) in candidates.filter(|(id, visit)| self.ids.contains(&visit.visitor_id(id))) {
            self.visits.insert(id);
            self.last_visit_at = self.last_visit_at.max(Some(visit.from.unwrap_or(visit.created_at)));
            self.names.extend(visit.names().filter(|name| !name.is_empty()).cloned());
            self.details.extend(visit.details().cloned());
            // A camera at a barrier has recorded the plate by its id.
            self.details.extend(visit.visitor.plate.as_deref().and_then(|plate| BadgeKind::Plate.id_of(plate)));
        }
    }
}
