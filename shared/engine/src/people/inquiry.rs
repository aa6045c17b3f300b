//! Gets the answer to a question about who is the same person, and opens the tasks that come with it. Nothing here guesses.
//!
//! | entry | questions about a leaver | other questions |
//! |---|---|---|
//! | planned | its plan | its plan |
//! | direct, or beyond what its plan has foreseen | the guesses of version 3 end access; the review of leavers asks again | the guesses of version 3; a direct entry has none of these |
//! | proposed under semantics version 3 | the guesses of version 3 | the guesses of version 3 |

use super::doubts;
use crate::core::context::ApplyContext;
use crate::core::findings::{Findings, Occasion, Question};
use crate::legacy::v3;
use crate::state::State;
use crate::state::provenance::planning::{Fact, Finding};
use spalla_shared::id::PersonId;
use spalla_shared::resource::Person;

/// For a question that cannot wait, and opens no task.
pub(crate) fn find(state: &State, findings: &mut Findings, question: Question) -> Finding {
    findings.answer(state, question).unwrap_or_else(|| v3::guess(state, question))
}

/// `None`: nothing was found.
pub(crate) fn ask(context: &mut ApplyContext, question: Question) -> Option<Fact> {
    context.outdates_plans = true;
    let finding = match leaver_of(question) {
        Some(id) if !matches!(context.findings, Findings::Released) => {
            // The questions about one leaver keep their order.
            let is_waiting = context.state.provenance.planning.unreviewed.contains_key(id);
            let finding = if is_waiting { None } else { context.findings.answer(context.state, question) };
            let Some(finding) = finding else { return ask_without_plan(context, question) };
            finding
        }
        _ => find(context.state, &mut context.findings, question),
    };
    finding.doubts.iter().for_each(|doubt| doubts::raise(context, doubt));
    finding.fact
}

pub(crate) fn ask_for_people(context: &mut ApplyContext, question: Question) -> Vec<PersonId> {
    if let Some(Fact::People(ids)) = ask(context, question) { ids } else { Vec::new() }
}

pub(crate) fn ask_for_digests(context: &mut ApplyContext, question: Question) -> Vec<u64> {
    if let Some(Fact::Digests(digests)) = ask(context, question) { digests } else { Vec::new() }
}

/// Leaves a question about a leaver to the next planned entry. That may never come, for example without a quorum, so what the guesses of
/// version 3 find holds at once. Only tasks wait.
pub(super) fn ask_without_plan(context: &mut ApplyContext, question: Question) -> Option<Fact> {
    let id = leaver_of(question)?;
    context.outdates_plans = true;
    let review = context.state.provenance.planning.unreviewed.entry(id.clone()).or_default();
    match question {
        Question::Duplicates { source, .. } => review.source = Some(source.clone()),
        Question::Relatives { .. } => {
            review.is_new_leaver = true;
            return None;
        }
        _ => {}
    }
    find(context.state, &mut Findings::unplanned(), question).fact
}

/// Whether `person` is new, or differs from `before` in what people are recognised by. A card that is handed in does not count.
pub(super) fn has_new_identity(before: Option<&Person>, person: &Person) -> bool {
    before.is_none_or(|before| before.name != person.name || before.contact != person.contact) || has_new_card(before, person)
}

pub(super) fn has_new_card(before: Option<&Person>, person: &Person) -> bool {
    person.cards.iter().any(|card| before.is_none_or(|before| !before.cards.contains(card)))
}

/// Whom the question is about, if it can wait.
fn leaver_of(question: Question<'_>) -> Option<&PersonId> {
    match question {
        Question::Duplicates { id, .. } | Question::Relatives { id } | Question::Traits { id, occasion: Occasion::Change } => Some(id),
        _ => None,
    }
}
