//! Guesses who is the same person. The planner and previews call this, and `apply` never does, so a correction needs no semantics version.
//!
//! The state keeps digests from earlier builds. A guess that remembers leavers in a new way must still look for the old digests.

pub mod names;
pub mod people;
mod records;

use crate::core::findings::Question;
use crate::state::State;
use crate::state::provenance::planning::Finding;

pub(crate) fn guess(state: &State, question: Question) -> Finding {
    #[cfg(test)]
    if let Some(replacement) = REPLACEMENT.get() {
        return replacement(state, question);
    }
    match question {
        Question::Arrival { person } => people::recognise_leaver(state, person),
        Question::Rename { person, source } => people::check_rename(state, person, source),
        Question::NewCards { person } => people::find_withdrawn_cards(state, person),
        Question::Duplicates { id, source, is_missing } => people::find_leaving_duplicates(state, id, source, is_missing),
        Question::Relatives { id } => people::check_relatives(state, id),
        Question::Traits { id, occasion } => people::describe_leaver(state, id, occasion),
        Question::Record { record } => records::check_record(state, record),
        Question::FormerKey { key, record } => records::check_former_key(state, key, record),
        Question::KeyedRecord { key, record } => records::find_owner(state, key, record),
        Question::DeletedRecord { feed, key, id } => records::find_former_owners(state, feed, key, id),
        Question::LeaverName { feed, id, name } => records::describe_leaver(state, feed, id, name),
        Question::Namesakes { feed, digests } => records::check_namesakes(state, feed, digests),
    }
}

#[cfg(test)]
thread_local! {
    /// The guesses of another build.
    pub(crate) static REPLACEMENT: std::cell::Cell<Option<crate::core::findings::Guess>> = const { std::cell::Cell::new(None) };
}
