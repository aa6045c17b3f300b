//! Guesses who is the same person before a command enters the log. It performs no I/O, and never changes the state that it is given.
//!
//! ```text
//! command -> its handler, on a copy of the state -> each question goes to people::guesses
//!         -> Command::Planned: the command, what was found, and the index that was read -> apply: the same handler, with these answers
//! ```

pub use crate::apply::plans::{ANSWERS_MAX, OUTDATED, PRIORITY_MAX_MS, is_planning};

use crate::apply;
use crate::command::{Command, Plan, PlanPart};
use crate::core::findings::Findings;
use crate::people::{edits, guesses};
use crate::state::State;
use crate::state::person_change::{PeopleChange, PersonEdit};
use crate::state::provenance::planning::{Answer, Finding};
use sha2::{Digest, Sha256};
use spalla_shared::envelope;
use spalla_shared::time::Timestamp;
use std::ops::Deref;

/// Bytes that a plan without answers adds to its command, at most.
pub const HEADER_LEN_MAX: usize = 256;
/// Bytes of the answers in one [`PlanPart`].
const PART_LEN_MAX: usize = 256 * 1024;

/// One attempt to get a command into the log.
#[derive(Clone, Copy, Debug)]
pub struct Attempt {
    /// The present time of the group.
    pub at: Timestamp,
    /// An earlier plan for the command was outdated.
    pub is_repeated: bool,
    /// Bytes that answers may take in the entry of the command. If they need more, they get entries of their own.
    pub room: usize,
}

/// Whether the gateway must call [`plan`] for the command.
pub fn is_planned(state: &State, command: &Command) -> bool {
    is_planning(state) && command.needs_plan(state)
}

/// Whether [`Command::ReviewLeavers`] has something to do.
pub fn is_review_due(state: &State) -> bool {
    !state.provenance.planning.unreviewed.is_empty()
}

/// The commands that enter the log, in their order. `state` is released before the long part of the work.
pub fn plan(state: impl Deref<Target = State>, command: Command, attempt: Attempt) -> Vec<Command> {
    let index = state.provenance.planning.index;
    let findings = find_nothing_without_copy(&state, &command).unwrap_or_else(|| {
        let mut copy = state.snapshot();
        drop(state);
        apply::rehearse(&mut copy, &command, attempt.at, Findings::guessed(guesses::guess))
    });
    let Findings::Guessed { turns, answers, .. } = findings else { return vec![command] };
    let Attempt { at, is_repeated, room } = attempt;
    let mut plan = Plan { index, at, is_repeated, questions: turns.total, staged_id: None, staged_len: 0, answers };
    let encoded = envelope::encode(&plan.answers);
    let mut commands = Vec::new();
    if !plan.answers.is_empty() && encoded.len() > room {
        let id = Sha256::digest(encoded).iter().take(8).fold(0, |id, byte| (id << 8) | u64::from(*byte));
        plan.staged_id = Some(id);
        for answers in split(std::mem::take(&mut plan.answers)) {
            let first = plan.staged_len;
            plan.staged_len += answers.len() as u32;
            commands.push(Command::PlanPart(PlanPart { index, at, id, first, answers }));
        }
    }
    commands.push(Command::Planned { plan: Box::new(plan), command: Box::new(command) });
    commands
}

/// The deactivations in a command that needs a plan, as a direct command. The gateway proposes it first, so that they wait for nothing.
pub fn deactivations(state: &State, command: &Command) -> Option<Command> {
    let Command::People { change, reason, by } = command else { return None };
    // A deactivation changes the version that the rest would be compared with.
    let is_versioned = |edit: &PersonEdit| edit.version.is_some() && !edit.only_removes();
    let leaves = |edit: &&PersonEdit| {
        edit.active == Some(false) && !is_versioned(edit) && state.people.get(&edit.id).is_some_and(|person| person.is_active())
    };
    let edits: Vec<PersonEdit> = change.edits.iter().filter(leaves).map(|edit| PersonEdit::deactivation(&edit.id)).collect();
    if edits.is_empty() || edits::check(state, change).is_err() {
        return None;
    }
    let change = Box::new(PeopleChange { source: change.source.clone(), edits });
    Some(Command::People { change, reason: reason.clone(), by: by.clone() })
}

/// SCIM sends one request for each person, and a copy for each would make its import quadratic. Most of them are about one active person
/// who resembles no one.
fn find_nothing_without_copy(state: &State, command: &Command) -> Option<Findings> {
    let Command::People { change, .. } = command else { return None };
    let [edit] = &change.edits[..] else { return None };
    let mut findings = Findings::guessed(guesses::guess);
    let draft = edits::draft(state, &mut findings, &change.source, edit);
    if is_review_due(state) || !draft.person().is_active() || draft.is_return() {
        return None;
    }
    for question in [draft.rename_question(), draft.cards_question()].into_iter().flatten() {
        findings.answer(state, question);
    }
    matches!(&findings, Findings::Guessed { answers, .. } if answers.is_empty()).then_some(findings)
}

/// The end of a run of a feed can have a doubt about everybody, so each doubt becomes an answer of its own.
fn split(answers: Vec<Answer>) -> Vec<Vec<Answer>> {
    let mut parts: Vec<Vec<Answer>> = Vec::new();
    let mut part_len = 0;
    for Answer { key, finding } in answers {
        let findings = finding.fact.map(Finding::of).into_iter().chain(finding.doubts.into_iter().map(|doubt| Finding::of_doubts([doubt])));
        for answer in findings.map(|finding| Answer { key, finding }) {
            let len = envelope::encode(&answer).len();
            match parts.last_mut() {
                Some(part) if part_len + len <= PART_LEN_MAX => {
                    part_len += len;
                    part.push(answer);
                }
                _ => {
                    part_len = len;
                    parts.push(vec![answer]);
                }
            }
        }
    }
    parts
}
