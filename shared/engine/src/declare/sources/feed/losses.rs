//! Applies what a run of a feed takes away from people, unless it takes the same from so many that the answer is probably faulty.
//!
//! ```text
//! end of a run -> its new losses, by what is lost -> few of those who have it: applied
//!                                                 -> many: held until a person confirms them, or a later run takes them back
//! ```
//! What is held does not count in later runs, so it never delays another dismissal.

use super::{Declared, records};
use crate::core::context::ApplyContext;
use crate::people::draft::Draft;
use crate::people::identity::is_active;
use crate::state::State;
use crate::state::changes::Topic;
use crate::state::feed::{FeedState, Loss, LossKind, PendingLoss};
use crate::state::person_change::Field;
use spalla_shared::id::PersonId;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};

/// So many people can always lose the same role, their department or a card in one run: a small team is a large share of itself.
const FEW: usize = 3;

/// Called when a run ends, also by a failure.
pub(super) fn settle(feed: &Declared, context: &mut ApplyContext) {
    let Some(state) = context.state.feeds.get(&feed.key).filter(|state| !state.losses.is_empty() || !state.wanted_cards.is_empty()) else {
        return;
    };
    let mut losers: BTreeMap<LossKind, BTreeSet<&PersonId>> = BTreeMap::new();
    for (id, losses) in state.losses.iter().filter(|(id, _)| is_active(context.state, id)) {
        losses.iter().filter(|pending| !pending.is_held).for_each(|pending| _ = losers.entry(pending.loss.kind()).or_default().insert(id));
    }
    let holders = if losers.is_empty() { BTreeMap::new() } else { holders(context.state, state) };
    let percent = usize::from(feed.feed.max_deletions_percent.unwrap_or(100));
    losers.retain(|kind, people| {
        let share = holders.get(kind).copied().unwrap_or(0) * percent / 100;
        people.len() > share.max(if *kind == LossKind::Access { 1 } else { FEW })
    });
    let (people, records) = (losers.values().flatten().collect::<BTreeSet<_>>().len(), state.len());
    let too_many: BTreeSet<LossKind> = losers.into_keys().collect();
    apply(feed, context, |pending| !pending.is_held && !too_many.contains(&pending.loss.kind()));
    if people > 0 {
        let connection = ("connection", Value::String(feed.connection.name.clone()));
        let kinds = too_many.iter().map(LossKind::kind).collect::<BTreeSet<_>>().into_iter().map(Value::from).collect();
        let counts = [("missing", people), ("records", records)].map(|(key, count)| (key, Value::Int(count as i64)));
        feed.raise_alarm(context, ":losses", Value::object([connection, ("losses", Value::array(kinds))].into_iter().chain(counts)));
    }
}

/// A person confirms what is held.
pub(super) fn confirm(feed: &Declared, context: &mut ApplyContext) {
    let Some(state) = context.state.feeds.get_mut(&feed.key) else { return };
    let mut confirmed = Vec::new();
    state.losses.retain(|id, losses| {
        confirmed.extend(losses.iter().filter(|pending| pending.is_held).map(|pending| (id.clone(), pending.loss.clone())));
        losses.retain(|pending| !pending.is_held);
        !losses.is_empty()
    });
    confirmed.iter().for_each(|(id, loss)| take(feed, context, id, loss));
    hand_over_cards(feed, context);
}

/// Applies the losses that are due, and those of people who have left. Holds the others.
fn apply(feed: &Declared, context: &mut ApplyContext, is_due: impl Fn(&PendingLoss) -> bool) {
    let Some(state) = context.state.feeds.get_mut(&feed.key) else { return };
    let mut held: BTreeMap<PersonId, Vec<PendingLoss>> = BTreeMap::new();
    for (id, losses) in std::mem::take(&mut state.losses) {
        let has_left = !is_active(context.state, &id);
        for pending in losses {
            if has_left || is_due(&pending) {
                take(feed, context, &id, &pending.loss);
            } else {
                held.entry(id.clone()).or_default().push(PendingLoss { is_held: true, ..pending });
            }
        }
        context.changed(Topic::Resources);
    }
    if let Some(state) = context.state.feeds.get_mut(&feed.key) {
        state.losses = held;
    }
    hand_over_cards(feed, context);
}

fn take(feed: &Declared, context: &mut ApplyContext, id: &PersonId, loss: &Loss) {
    match loss {
        Loss::Access => return records::deactivate(feed, context, id),
        Loss::Role(role) => _ = feed.change_record(context.state, id, |record| record.roles.retain(|own| own != role)),
        Loss::Card(_) | Loss::Department { .. } => {}
    }
    let mut draft = Draft::new(context.state, id, feed.source());
    records::take_from(context.state, &mut draft, loss);
    draft.commit_if_declared(context, &feed.actor());
}

/// A card can pass from one person to another in one run, whichever record comes first.
fn hand_over_cards(feed: &Declared, context: &mut ApplyContext) {
    let Some(state) = context.state.feeds.get_mut(&feed.key) else { return };
    let wanted = if state.losses.is_empty() { std::mem::take(&mut state.wanted_cards) } else { state.wanted_cards.clone() };
    for (id, cards) in wanted {
        let mut draft = Draft::new(context.state, &id, feed.source());
        for card in cards.iter().filter(|card| records::may_have_card(context.state, &id, card)) {
            draft.set(context.state, &Field::Card(card.clone()), Some(card));
        }
        draft.commit_if_declared(context, &feed.actor());
    }
}

/// How many people of the feed have each thing that can be lost.
fn holders(state: &State, feed: &FeedState) -> BTreeMap<LossKind, usize> {
    let mut holders = BTreeMap::new();
    for (id, record) in feed.records.iter() {
        let Some(person) = state.people.get(&**id).filter(|person| person.is_active()) else { continue };
        let cards = (!person.cards.is_empty()).then_some(LossKind::Cards);
        let others = [Some(LossKind::Access), cards, person.department.clone().map(LossKind::Department)];
        for kind in record.roles.iter().cloned().map(LossKind::Role).chain(others.into_iter().flatten()) {
            *holders.entry(kind).or_default() += 1;
        }
    }
    holders
}
