//! What the planner has found out about who is the same person, and what a group keeps in order to accept its plans.

use super::{Departure, Source};
use serde::{Deserialize, Serialize};
use spalla_shared::id::PersonId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Planning {
    /// Index of the newest entry that may have changed the result of a guess.
    pub index: u64,
    /// A plan was outdated. Until then, gateways hold back new ones, so that its next attempt succeeds.
    pub priority_until: Timestamp,
    /// By id: the leavers whom an entry has changed without a plan. The next planned entry reviews them first.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unreviewed: BTreeMap<PersonId, Review>,
    /// The answers of a plan that is too large for one entry. They are dropped when `index` changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub staged: Option<StagedAnswers>,
}

impl Planning {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Review {
    /// The source whose deactivation also applies to the other entries of the same human.
    pub source: Option<Source>,
    /// The person has just left, and the operators may have to be asked about others.
    pub is_new_leaver: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StagedAnswers {
    /// A digest of all answers of the plan.
    pub id: u64,
    pub answers: Vec<Answer>,
}

/// Several answers with the same key add their doubts to the first one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    pub key: AnswerKey,
    pub finding: Finding,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AnswerKey {
    pub kind: QuestionKind,
    /// A digest of the id of the person or the record, because the entry of an erasure must name no one.
    pub subject: u64,
    /// How often the entry has asked the same before.
    pub turn: u32,
}

/// See [`Question`](crate::core::findings::Question).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum QuestionKind {
    Arrival,
    Rename,
    NewCards,
    Duplicates,
    Relatives,
    Traits,
    Record,
    FormerKey,
    KeyedRecord,
    DeletedRecord,
    LeaverName,
    Namesakes,
}

/// The default states that nothing was found. Plans leave it out.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fact: Option<Fact>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubts: Vec<Doubt>,
}

/// Each question states which of these it accepts, and ignores the others.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Fact {
    /// The person is taken for a leaver, and gets these deactivations in addition to their own.
    Leaver(Vec<Departure>),
    People(Vec<PersonId>),
    Cards(Vec<Arc<str>>),
    Digests(Vec<u64>),
    /// The account was given to somebody else.
    Reused,
    /// The record keeps its person under a new id.
    Renamed,
    /// The record belongs to this person, and no longer counts for an earlier one.
    Owner(PersonId),
    /// The record is left out. It may be that of `doubted`, who leaves if `is_successor`.
    Skipped {
        problem: Arc<str>,
        doubted: Option<PersonId>,
        is_successor: bool,
    },
}

/// A task for the operators.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Doubt {
    pub person: PersonId,
    pub text: Arc<str>,
    /// Each full run of a feed finds it again, and only the first time counts.
    pub is_recurring: bool,
}

impl Finding {
    pub fn of(fact: Fact) -> Self {
        Self { fact: Some(fact), doubts: Vec::new() }
    }

    pub fn of_doubts(doubts: impl IntoIterator<Item = Doubt>) -> Self {
        Self { fact: None, doubts: doubts.into_iter().collect() }
    }

    pub fn of_people(people: Vec<PersonId>) -> Self {
        if people.is_empty() { Self::default() } else { Self::of(Fact::People(people)) }
    }

    pub fn of_digests(digests: Vec<u64>) -> Self {
        if digests.is_empty() { Self::default() } else { Self::of(Fact::Digests(digests)) }
    }
}

impl Doubt {
    pub fn new(person: &str, text: String) -> Self {
        Self { person: person.into(), text: text.into(), is_recurring: false }
    }

    pub fn recurring(person: &str, text: String) -> Self {
        Self { is_recurring: true, ..Self::new(person, text) }
    }
}
