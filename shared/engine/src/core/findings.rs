//! The questions about who is the same person that come up while an entry is applied, and where the entry gets its answers.

use crate::state::State;
use crate::state::provenance::planning::{Answer, AnswerKey, Finding, QuestionKind};
use crate::state::provenance::{Source, digest};
use spalla_shared::id::PersonId;
use spalla_shared::resource::Person;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The state still has the earlier version of `person`. Every finding but that of `Arrival` can also have doubts.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Question<'a> {
    /// Is somebody who is new, or has another name, address or card, a known leaver? Accepts `Leaver`.
    Arrival { person: &'a Person },
    /// Has the entry of a person passed to somebody else?
    Rename { person: &'a Person, source: &'a Source },
    /// Which of the new cards must the person not get? Accepts `Cards`.
    NewCards { person: &'a Person },
    /// Which other entries of the same human leave with this one? Accepts `People`.
    Duplicates { id: &'a PersonId, source: &'a Source, is_missing: bool },
    /// Could somebody who stays be the same human as this leaver?
    Relatives { id: &'a PersonId },
    /// Under which digests is this leaver remembered, or forgotten after a return? Accepts `Digests`.
    Traits { id: &'a PersonId, occasion: Occasion },
    /// Does a record without a key describe the person who has its id? Accepts `Skipped`.
    Record { record: Record<'a> },
    /// Does a key that comes back belong to its earlier person? Accepts `Reused`.
    FormerKey { key: &'a Arc<str>, record: Record<'a> },
    /// Whose is a record, if not that of the person with its key or else its id? Accepts `Renamed`, `Owner` and `Skipped`.
    KeyedRecord { key: &'a Arc<str>, record: Record<'a> },
    /// Who leaves with a deleted record whose key is not known? Accepts `People`.
    DeletedRecord { feed: &'a str, key: &'a Arc<str>, id: &'a PersonId },
    /// What does a feed keep of the name of a leaver until its run ends? Accepts `Digests`.
    LeaverName { feed: &'a str, id: &'a str, name: &'a str },
    /// Who is named like one of the leavers of this run?
    Namesakes { feed: &'a str, digests: &'a BTreeSet<u64> },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// A leaver was changed, or has just left.
    Change,
    Deletion,
    Return,
}

/// What a feed reports about somebody who is active.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Record<'a> {
    pub feed: &'a str,
    pub id: &'a PersonId,
    pub digest: u64,
    pub data: &'a Value,
}

pub(crate) type Guess = fn(&State, Question) -> Finding;

pub(crate) enum Findings {
    /// The command is from semantics version 3, whose guesses apply.
    Released,
    /// Used outside the log only: for rehearsals on a copy of the state, and for previews.
    Guessed { guess: Guess, turns: Turns, answers: Vec<Answer> },
    /// The planner has considered `questions` of them. An entry without a plan has none.
    Planned { questions: u32, turns: Turns, answers: BTreeMap<AnswerKey, Finding> },
}

/// How often each question was asked.
#[derive(Default)]
pub(crate) struct Turns {
    by_subject: BTreeMap<(QuestionKind, u64), u32>,
    pub total: u32,
}

impl Findings {
    pub fn guessed(guess: Guess) -> Self {
        Self::Guessed { guess, turns: Turns::default(), answers: Vec::new() }
    }

    pub fn planned(questions: u32, answers: impl IntoIterator<Item = Answer>) -> Self {
        let mut by_key = BTreeMap::<AnswerKey, Finding>::new();
        for Answer { key, finding } in answers {
            let known = by_key.entry(key).or_default();
            known.fact = known.fact.take().or(finding.fact);
            known.doubts.extend(finding.doubts);
        }
        Self::Planned { questions, turns: Turns::default(), answers: by_key }
    }

    pub fn unplanned() -> Self {
        Self::planned(0, [])
    }

    /// `None`: no plan covers the question.
    pub fn answer(&mut self, state: &State, question: Question) -> Option<Finding> {
        match self {
            Self::Released => None,
            Self::Guessed { guess, turns, answers } => {
                let key = turns.count(question);
                let finding = guess(state, question);
                if finding != Finding::default() {
                    answers.push(Answer { key, finding: finding.clone() });
                }
                Some(finding)
            }
            Self::Planned { questions, turns, .. } if turns.total >= *questions => None,
            Self::Planned { turns, answers, .. } => Some(answers.remove(&turns.count(question)).unwrap_or_default()),
        }
    }
}

impl Turns {
    fn count(&mut self, question: Question) -> AnswerKey {
        let (kind, subject): (QuestionKind, &str) = match question {
            Question::Arrival { person } => (QuestionKind::Arrival, &person.id),
            Question::Rename { person, .. } => (QuestionKind::Rename, &person.id),
            Question::NewCards { person } => (QuestionKind::NewCards, &person.id),
            Question::Duplicates { id, .. } => (QuestionKind::Duplicates, id),
            Question::Relatives { id } => (QuestionKind::Relatives, id),
            Question::Traits { id, .. } => (QuestionKind::Traits, id),
            Question::Record { record } => (QuestionKind::Record, record.id),
            Question::FormerKey { key, .. } => (QuestionKind::FormerKey, key),
            Question::KeyedRecord { key, .. } => (QuestionKind::KeyedRecord, key),
            Question::DeletedRecord { key, .. } => (QuestionKind::DeletedRecord, key),
            Question::LeaverName { name, .. } => (QuestionKind::LeaverName, name),
            Question::Namesakes { feed, .. } => (QuestionKind::Namesakes, feed),
        };
        let subject = digest(subject);
        let turns = self.by_subject.entry((kind, subject)).or_default();
        let key = AnswerKey { kind, subject, turn: *turns };
        *turns += 1;
        self.total += 1;
        key
    }
}
