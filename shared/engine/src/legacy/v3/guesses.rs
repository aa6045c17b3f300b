//! The guesses about who is the same person that `apply` makes for commands of semantics version 3. Never changes: corrections belong into
//! `people::guesses`, which shares no code with it.

mod names;
mod people;
mod records;

use crate::core::findings::Question;
use crate::state::State;
use crate::state::provenance::planning::Finding;

pub(crate) fn guess(state: &State, question: Question) -> Finding {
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
