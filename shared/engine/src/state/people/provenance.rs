//! Which source has set which field of a person, and which sources have deactivated them. Since semantics version 3.

pub mod planning;

use super::person_field::Field;
use crate::state::State;
use crate::state::feed::FeedKey;
use crate::state::shared_map::SharedMap;
use planning::Planning;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, PersonId, RoleName, WorkItemId};
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Ids that are remembered without a person. At the limit, a tenth is forgotten: first those that were never declared, then the oldest.
pub const ABSENT_MAX: usize = 200_000;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Provenance {
    /// By id. Used in the mesh group only.
    pub people: SharedMap<PersonId, Arc<PersonSources>>,
    /// By a digest of the id, so that no name remains of a deleted person.
    absent: SharedMap<u64, Absent>,
    /// By the name of their role.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub groups: BTreeMap<RoleName, ProvidedGroup>,
    /// Digests of what operators were asked about the records of feeds.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) asked: BTreeSet<u64>,
    /// The tasks that ask whether somebody has left. Some may be completed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) tasks: Vec<WorkItemId>,
    /// Since semantics version 4.
    #[serde(default, skip_serializing_if = "Planning::is_empty")]
    pub planning: Planning,
}

/// What the identity provider calls a role. Flows and policies refer to the name of the role, so that never changes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ProvidedGroup {
    pub name: Arc<str>,
    pub external_id: Option<Arc<str>>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PersonSources {
    /// Index of the entry that last changed the person or their deactivations; 0 if that was before semantics version 3.
    pub version: u64,
    /// A field without a source was set before semantics version 3.
    pub fields: Vec<(Source, Vec<Field>)>,
    /// At most one for each source. The person is active if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub departures: Vec<Departure>,
    /// When the person was declared with deactivations from before, for example by a list that still has a deleted leaver.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redeclared_at: Option<Timestamp>,
    /// The ids of the cards that were removed from the person, and of the badges with which they left; the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_cards: Vec<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Source {
    /// Before semantics version 3.
    Unknown,
    /// An action on one person or one access group.
    Manual,
    /// A whole document: a file, an import or a form.
    Declaration,
    /// A whole document from the control plane.
    ControlPlane,
    Feed(FeedKey),
    Scim,
    SingleSignOn,
    Flow,
    /// The last day of the person is over.
    LastDay,
}

/// The deactivation of a person by one source.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Departure {
    pub source: Source,
    /// `None` before semantics version 3.
    pub at: Option<Timestamp>,
    pub by: Option<Actor>,
    /// The feed has not reported a deactivation; it no longer lists the person.
    pub is_missing: bool,
}

/// Somebody who was deleted, or whom a feed reports as deactivated although they were never declared.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Absent {
    index: u64,
    was_declared: bool,
    departures: Vec<Departure>,
}

/// Whether the person is deactivated, or was deleted. False for whoever was never declared, such as a visitor. `id` can start with `user:`.
pub fn has_left(state: &State, id: &str) -> bool {
    let id = id.strip_prefix("user:").unwrap_or(id);
    match state.people.get(id).or_else(|| state.people.get(id.to_ascii_lowercase().as_str())) {
        Some(person) => !person.is_active(),
        // Flows of a restored backup continue with the pseudonym of an erased person.
        None => state.provenance.absent(id).is_some_and(|absent| absent.was_declared) || state.erasures.contains_key(id),
    }
}

/// What flows call a person when they issue a credential, in lower case: the id, and the e-mail address.
pub fn names_of(person: &Person) -> impl Iterator<Item = String> {
    [Some(person.id.as_text()), person.contact.get("email")].into_iter().flatten().map(|name| name.trim().to_ascii_lowercase())
}

/// As [`has_left`], but `holder` can also be one of [`names_of`] that no active person has. Reads all people unless it is an id.
pub fn is_name_of_leaver(state: &State, holder: &str) -> bool {
    let name = holder.strip_prefix("user:").unwrap_or(holder).trim();
    if state.people.contains_key(name) || name.starts_with("visitor-") {
        return has_left(state, name);
    }
    let is_it = |own: &Arc<str>| own.trim().eq_ignore_ascii_case(name);
    let mut named =
        state.people.values().filter(|person| is_it(person.id.as_text()) || person.contact.get("email").is_some_and(is_it)).peekable();
    has_left(state, name) || named.peek().is_some() && !named.any(Person::is_active)
}

/// Whether an identity provider has sent the person.
pub fn is_from_scim(state: &State, id: &str) -> bool {
    state.people.get(id).is_some_and(|person| person.contact.contains_key(Person::EXTERNAL_ID))
        || state.provenance.people.get(id).is_some_and(|sources| sources.fields.iter().any(|(source, _)| *source == Source::Scim))
}

/// The deactivations that are in force for an id, whether it is declared or not.
pub fn departures(state: &State, id: &str) -> Vec<Departure> {
    let Some(person) = state.people.get(id) else {
        return state.provenance.absent(id).map(|absent| absent.departures.clone()).unwrap_or_default();
    };
    let recorded = state.provenance.people.get(id).map(|sources| sources.departures.clone()).unwrap_or_default();
    if person.is_active() || !recorded.is_empty() {
        return recorded;
    }
    let feeds = state.feeds_of_people().filter(|(_, feed)| feed.records.get(id).is_some_and(|record| record.is_deleted));
    let mut sources: Vec<Source> = feeds.map(|(key, _)| Source::Feed(key.clone())).collect();
    if sources.is_empty() {
        sources.push(Source::Unknown);
    }
    sources.into_iter().map(|source| Departure { source, at: None, by: None, is_missing: false }).collect()
}

impl Provenance {
    pub fn is_empty(&self) -> bool {
        self.people.is_empty()
            && self.absent.is_empty()
            && self.groups.is_empty()
            && self.asked.is_empty()
            && self.tasks.is_empty()
            && self.planning.is_empty()
    }

    pub fn version(&self, id: &str) -> u64 {
        self.people.get(id).map_or(0, |sources| sources.version)
    }

    /// Replaces the erased person where they have deactivated somebody else, and drops staged answers, which can name them.
    pub(crate) fn erase(&mut self, erasure: &Erasure) {
        self.planning.staged = None;
        let name_of = |by: &Actor| by.as_str().split_once(':').map_or("", |(_, name)| name).to_owned();
        let is_named = |departure: &Departure| departure.by.as_ref().is_some_and(|by| erasure.is_person(&name_of(by)));
        for sources in self.people.values_mut().filter(|sources| sources.departures.iter().any(is_named)) {
            for departure in Arc::make_mut(sources).departures.iter_mut().filter(|departure| is_named(departure)) {
                departure.by = Some(Actor::user(&erasure.pseudonym));
            }
        }
    }

    /// Keeps the deactivations of an id without a person, but not who made them.
    pub(crate) fn set_absent(&mut self, id: &str, departures: Vec<Departure>, was_declared: bool, index: u64) {
        self.people.remove(id);
        self.planning.unreviewed.remove(id);
        self.remember(digest(id), departures, was_declared, index);
    }

    /// As [`Self::set_absent`], for the digest of an id or of a trait of a leaver.
    pub(crate) fn remember(&mut self, digest: u64, mut departures: Vec<Departure>, was_declared: bool, index: u64) {
        departures.iter_mut().for_each(|departure| departure.by = None);
        if self.absent.len() >= ABSENT_MAX {
            let mut ranked: Vec<_> = self.absent.iter().map(|(key, absent)| (absent.was_declared, absent.index, *key)).collect();
            ranked.sort_unstable();
            ranked.iter().take(ABSENT_MAX / 10).for_each(|(.., key)| drop(self.absent.remove(key)));
        }
        let was_declared = was_declared || self.absent.get(&digest).is_some_and(|absent| absent.was_declared);
        self.absent.insert(digest, Absent { index, was_declared, departures });
    }

    pub(crate) fn has_absent(&self) -> bool {
        !self.absent.is_empty()
    }

    pub(crate) fn set_present(&mut self, id: &str) {
        if !self.absent.is_empty() {
            self.absent.remove(&digest(id));
        }
    }

    pub(crate) fn forget(&mut self, digest: u64) {
        self.absent.remove(&digest);
    }

    fn absent(&self, id: &str) -> Option<&Absent> {
        if self.absent.is_empty() { None } else { self.absent.get(&digest(id)) }
    }
}

impl PersonSources {
    pub fn of<'a>(&'a self, field: &'a Field) -> impl Iterator<Item = &'a Source> {
        self.fields.iter().filter(move |(_, fields)| fields.contains(field)).map(|(source, _)| source)
    }

    pub(crate) fn claim(&mut self, source: &Source, field: &Field) {
        match self.fields.iter_mut().find(|(known, _)| known == source) {
            Some((_, fields)) if fields.contains(field) => {}
            Some((_, fields)) => fields.push(field.clone()),
            None => self.fields.push((source.clone(), vec![field.clone()])),
        }
    }

    pub(crate) fn release(&mut self, field: &Field, is_released: impl Fn(&Source) -> bool) {
        self.fields.iter_mut().filter(|(source, _)| is_released(source)).for_each(|(_, fields)| fields.retain(|own| own != field));
        self.fields.retain(|(_, fields)| !fields.is_empty());
    }
}

impl Source {
    /// Of a whole document that `by` declares.
    pub fn of_declaration(by: &Actor) -> Self {
        if by.as_str().starts_with("cloud:") { Self::ControlPlane } else { Self::Declaration }
    }

    /// Of an action of `by`.
    pub fn of_action(by: &Actor) -> Self {
        if by.is_flow() { Self::Flow } else { Self::Manual }
    }

    /// It copies what another system says.
    pub fn is_system(&self) -> bool {
        matches!(self, Self::Feed(_) | Self::Scim | Self::SingleSignOn)
    }

    pub fn kind(&self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::Manual => "manual",
            Self::Declaration => "declaration",
            Self::ControlPlane => "control-plane",
            Self::Feed(_) => "feed",
            Self::Scim => "scim",
            Self::SingleSignOn => "single-sign-on",
            Self::Flow => "flow",
            Self::LastDay => "last-day",
        }
    }

    /// The name of the connection of a feed.
    pub fn connection(&self) -> Option<&str> {
        if let Self::Feed(key) = self { key.split('/').next() } else { None }
    }
}

impl Departure {
    /// Whether the deactivation ends when `source` says that the person is active.
    pub fn is_ended_by(&self, source: &Source) -> bool {
        match source {
            Source::Manual => true,
            // The person has moved from one system to another.
            Source::Feed(_) if self.is_missing => true,
            Source::Declaration | Source::ControlPlane | Source::Scim if self.source == Source::Unknown => true,
            _ => self.source == *source,
        }
    }
}

pub(crate) fn digest(id: &str) -> u64 {
    Sha256::digest(id.to_ascii_lowercase()).iter().take(8).fold(0, |digest, byte| (digest << 8) | u64::from(*byte))
}
