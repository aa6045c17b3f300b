//! Keeps what a leaver is recognised by under another id, also after their deletion. Used in the mesh group only.

use super::inquiry;
use crate::core::context::ApplyContext;
use crate::core::findings::{Occasion, Question};
use crate::state::State;
use crate::state::provenance;
use spalla_shared::id::PersonId;
use spalla_shared::resource::{BadgeKind, Person};
use std::sync::Arc;

/// Years of replaced cards for one person. It bounds the state if a system changes card numbers every day.
const FORMER_CARDS_MAX: usize = 8;

/// Cards are handed in before or after a dismissal, and old lists still have them. A declared badge changes without its holder, so it is
/// noted in advance.
pub(super) fn note_former_cards(state: &State, before: &Person, person: &Person, former: &mut Vec<Arc<str>>) {
    let removed = card_ids(before).filter(|id| card_ids(person).all(|kept| kept != *id));
    let removed: Vec<Arc<str>> = if before.cards == person.cards { Vec::new() } else { removed.collect() };
    for id in removed.into_iter().chain(state.index.badges.held.get(&person.id).filter(|_| !person.is_active()).cloned()) {
        if !former.contains(&id) {
            former.push(id);
        }
    }
    former.drain(..former.len().saturating_sub(FORMER_CARDS_MAX));
}

/// Stores the deactivations of a leaver under their traits: after each change, and before the deletion.
pub(super) fn remember(context: &mut ApplyContext, id: &PersonId, occasion: Occasion) {
    for digest in inquiry::ask_for_digests(context, Question::Traits { id, occasion }) {
        let departures = provenance::departures(context.state, id);
        context.state.provenance.remember(digest, departures, false, context.index);
    }
}

/// Called after a leaver has returned.
pub(super) fn forget(context: &mut ApplyContext, id: &PersonId) {
    for digest in inquiry::ask_for_digests(context, Question::Traits { id, occasion: Occasion::Return }) {
        context.state.provenance.forget(digest);
    }
}

fn card_ids(person: &Person) -> impl Iterator<Item = Arc<str>> {
    person.cards.iter().filter_map(|card| BadgeKind::Card.id_of(card))
}
