//! What the records of a feed do to people. What a record gives applies at once; what it takes away is collected for [`super::losses`].

use super::names;
use super::{Declared, keys};
use crate::command::FeedChange;
use crate::core::context::ApplyContext;
use crate::core::findings::{Question, Record};
use crate::declare::proposal;
use crate::people::badges::lookup;
use crate::people::doubts;
use crate::people::draft::Draft;
use crate::people::inquiry;
use crate::state::State;
use crate::state::feed::{KnownRecord, Loss, PendingLoss};
use crate::state::pending_change::Change;
use crate::state::person_change::{Field, PeopleChange, PersonEdit};
use crate::state::provenance::planning::Fact;
use spalla_shared::connector::Missing;
use spalla_shared::id::{PersonId, RoleName};
use spalla_shared::resource::{BadgeKind, Person};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Characters, as in the schema of a person.
const DEPARTMENT_LEN_MAX: usize = 200;

pub(super) fn apply(feed: &Declared, context: &mut ApplyContext, change: &FeedChange) {
    let FeedChange::Changed { id, digest, data } = change else { return apply_matched(feed, context, change) };
    let person_id = PersonId::from(id.clone());
    let record = Record { feed: &feed.key, id: &person_id, digest: *digest, data };
    let Some(Fact::Skipped { problem, doubted, is_successor }) = inquiry::ask(context, Question::Record { record }) else {
        return apply_matched(feed, context, change);
    };
    apply_matched(feed, context, &FeedChange::Skipped { id: id.clone(), problem });
    let Some(person) = doubted else { return };
    if let Some(state) = context.state.feeds.get_mut(&feed.key) {
        Arc::make_mut(&mut state.keys).doubt(id, &person, state.run);
    }
    if is_successor {
        note_deactivation(feed, context, &person);
    }
}

fn apply_matched(feed: &Declared, context: &mut ApplyContext, change: &FeedChange) {
    match change {
        FeedChange::Leaver { id, name } => names::note_leaver(context, &feed.key, id, name),
        FeedChange::Unchanged { id } => {
            let Some(state) = context.state.feeds.get_mut(&feed.key) else { return };
            if let Some(known) = Arc::make_mut(&mut state.records).get_mut(id) {
                (known.run, known.is_missing) = (state.run, false);
            }
            state.missing.remove(id);
            state.retain_losses_of(id, |pending| pending.loss != Loss::Access);
        }
        FeedChange::Changed { id, digest, data } => update(feed, context, &id.clone().into(), *digest, data),
        FeedChange::Deleted { id } | FeedChange::Closed { id, .. } => note_deactivation(feed, context, &id.clone().into()),
        FeedChange::Keyed { key, id, digest, data } => {
            let changes = match data {
                Some(data) => keys::resolve(context, key, Record { feed: &feed.key, id: &id.clone().into(), digest: *digest, data }),
                None => keys::resolve_deleted(context, &feed.key, key, &id.clone().into()),
            };
            changes.iter().for_each(|change| apply_matched(feed, context, change));
        }
        FeedChange::Skipped { id, problem } => context.state.feeds.get_mut(&feed.key).into_iter().for_each(|state| state.skip(id, problem)),
    }
}

/// The feed no longer lists the person. If another one does, they may have moved there, and the operators decide.
pub(super) fn remove(feed: &Declared, context: &mut ApplyContext, id: &PersonId, is_known_elsewhere: bool) {
    if feed.feed.missing == Some(Missing::Delete) {
        return deactivate(feed, context, id);
    }
    let mut draft = Draft::new(context.state, id, feed.source());
    if is_known_elsewhere {
        let roles = feed.change_record(context.state, id, |record| std::mem::take(&mut record.roles));
        roles.into_iter().flatten().for_each(|role| draft.withdraw(context.state, &Field::Role(role)));
        doubts::check_unlisted(context, &feed.connection.name, id);
    } else {
        draft.deactivate(true);
    }
    draft.commit_if_declared(context, &feed.actor());
}

/// The card of somebody else must change hands in the other system first.
pub(super) fn may_have_card(state: &State, person: &PersonId, card: &str) -> bool {
    BadgeKind::Card.id_of(card).is_some_and(|id| lookup::holders(state, &id, state.time_of_day()).iter().all(|holder| holder == person))
}

/// A deactivation counts once: whom an operator has brought back stays, although each full run repeats it.
fn note_deactivation(feed: &Declared, context: &mut ApplyContext, id: &PersonId) {
    let is_active = context.state.people.get(id).map(Person::is_active);
    let Some(state) = context.state.feeds.get_mut(&feed.key) else { return };
    state.missing.remove(id.as_str());
    if state.records.get(id.as_str()).is_some_and(|known| known.is_deactivated) {
        return;
    }
    if is_active.is_some() {
        let known = Arc::make_mut(&mut state.records).entry(id.to_text()).or_default();
        (known.run, known.is_missing) = (state.run, false);
    }
    if is_active != Some(true) {
        return deactivate(feed, context, id);
    }
    let losses = state.losses.entry(id.clone()).or_default();
    if losses.iter().all(|pending| pending.loss != Loss::Access) {
        losses.push(PendingLoss { loss: Loss::Access, is_held: false });
    }
}

pub(super) fn deactivate(feed: &Declared, context: &mut ApplyContext, id: &PersonId) {
    let mut draft = Draft::new(context.state, id, feed.source());
    draft.deactivate(false);
    feed.change_record(context.state, id, |record| (record.is_deleted, record.is_deactivated) = (true, true));
    draft.commit_if_declared(context, &feed.actor());
}

fn update(feed: &Declared, context: &mut ApplyContext, id: &PersonId, digest: u64, record: &Value) {
    let state = &*context.state;
    let is_out = state.people.get(id).is_some_and(|person| !person.is_active());
    let mut draft = Draft::new(state, id, feed.source());
    let text = |value: &Value| value.as_str().filter(|text| !text.is_empty()).map(Arc::<str>::from);
    if let Some(name) = record.get("name").and_then(text) {
        draft.set(state, &Field::Name, Some(&name));
    }
    for (key, value) in record.get("contact").and_then(Value::as_object).into_iter().flatten() {
        draft.set(state, &Field::Contact(key.clone().into()), text(value).as_ref());
    }
    let mut losses = Vec::from_iter(record.get("department").and_then(|department| set_department(state, &mut draft, department)));
    let cards = record.get("cards").and_then(Value::as_array);
    let wanted_cards = cards.map(|cards| set_cards(state, &mut draft, cards, &mut losses)).unwrap_or_default();
    let mut roles = set_roles(feed, state, &mut draft, record, &mut losses);
    if is_out {
        // Whoever returns has what the record gives now, and approvers see exactly that.
        roles.retain(|role| !losses.contains(&Loss::Role(role.clone())));
        losses.drain(..).for_each(|loss| take_from(state, &mut draft, &loss));
    } else {
        draft.recognise_leaver(state, &mut context.findings);
        draft.activate();
    }
    draft.commit(context, &feed.actor());
    if is_out {
        bring_back(feed, context, id);
    }

    let Some(state) = context.state.feeds.get_mut(&feed.key) else { return };
    state.missing.remove(id.as_str());
    Arc::make_mut(&mut state.records).insert(id.to_text(), KnownRecord { digest, run: state.run, roles, ..KnownRecord::default() });
    let earlier = state.losses.remove(id).unwrap_or_default();
    let pending = |loss: Loss| PendingLoss { is_held: earlier.iter().any(|known| known.is_held && known.loss == loss), loss };
    if !losses.is_empty() {
        state.losses.insert(id.clone(), losses.into_iter().map(pending).collect());
    }
    state.wanted_cards.remove(id);
    if !wanted_cards.is_empty() {
        state.wanted_cards.insert(id.clone(), wanted_cards);
    }
}

/// A return also brings back the roles that the feed does not give, so it can need an approval. If it cannot be proposed, the next full run
/// tries again.
fn bring_back(feed: &Declared, context: &mut ApplyContext, id: &PersonId) {
    let mut draft = Draft::new(context.state, id, feed.source());
    draft.activate();
    let change = PeopleChange { source: feed.source(), edits: vec![PersonEdit { active: Some(true), ..PersonEdit::of(id) }] };
    let (change, by) = (Change::Person(Box::new(change)), feed.actor());
    if !draft.person().is_active() || matches!(proposal::hold(context, &change, &by, "listed as active again"), Ok(None)) {
        draft.commit(context, &by);
    }
}

/// Takes a role, a card or the department.
pub(super) fn take_from(state: &State, draft: &mut Draft, loss: &Loss) {
    match loss {
        Loss::Role(role) => draft.withdraw(state, &Field::Role(role.clone())),
        Loss::Card(card) => draft.withdraw(state, &Field::Card(card.clone())),
        Loss::Department { from, to } if draft.person().department.as_ref() == Some(from) => {
            draft.set(state, &Field::Department, to.as_ref())
        }
        // Somebody has chosen another department meanwhile.
        Loss::Department { .. } | Loss::Access => {}
    }
}

/// Returns the move instead, if it takes the person out of an access rule.
fn set_department(state: &State, draft: &mut Draft, reported: &Value) -> Option<Loss> {
    // Some systems have numbers for departments.
    let name = if reported.as_i64().is_some() { Some(reported.to_text()) } else { reported.as_str().map(Arc::from) };
    let name = name.map(|name| name.trim().chars().take(DEPARTMENT_LEN_MAX).collect::<String>());
    let to: Option<Arc<str>> = name.filter(|name| !name.is_empty()).map(Arc::from);
    let (person, rules) = (draft.person(), &state.index.rules);
    if let Some(from) = Field::Department.value_in(person).filter(|from| Some(*from) != to.as_ref())
        && draft.accepts(state, &Field::Department, to.as_ref())
        && !rules.rules_of(person).is_subset(&rules.rules_of(&Person { department: to.clone(), ..person.clone() }))
    {
        return Some(Loss::Department { from: from.clone(), to });
    }
    draft.set(state, &Field::Department, to.as_ref());
    None
}

/// Returns the reported cards that somebody else has.
fn set_cards(state: &State, draft: &mut Draft, reported: &[Value], losses: &mut Vec<Loss>) -> Vec<Arc<str>> {
    let reported: Vec<Arc<str>> = reported.iter().filter(|card| !card.is_null()).map(Value::to_text).collect();
    let ids: Vec<Arc<str>> = reported.iter().filter_map(|card| BadgeKind::Card.id_of(card)).collect();
    let unreported: Vec<Arc<str>> = draft.person().cards.iter().filter(|card| !reported.contains(card)).cloned().collect();
    for card in unreported {
        let is_respelled = BadgeKind::Card.id_of(&card).is_some_and(|id| ids.contains(&id));
        let field = Field::Card(card.clone());
        if is_respelled || draft.is_given_by_another(state, &field) {
            draft.withdraw(state, &field);
        } else {
            losses.push(Loss::Card(card));
        }
    }
    let mut taken = Vec::new();
    for card in reported {
        let is_free = may_have_card(state, &draft.person().id, &card);
        draft.set(state, &Field::Card(card.clone()), is_free.then_some(&card));
        taken.extend((!is_free).then_some(card));
    }
    taken
}

/// Returns the roles that the person has from this feed afterwards.
fn set_roles(feed: &Declared, state: &State, draft: &mut Draft, record: &Value, losses: &mut Vec<Loss>) -> Vec<RoleName> {
    let groups = record.get("groups").and_then(Value::as_array).unwrap_or_default();
    let given: BTreeSet<&RoleName> = groups.iter().filter_map(Value::as_str).flat_map(|group| feed.roles_of(group)).collect();
    given.iter().for_each(|role| draft.set(state, &Field::Role((*role).clone()), Some(role.as_text())));
    let mut roles: Vec<RoleName> = given.iter().map(|role| (*role).clone()).collect();
    let known = state.feeds.get(&feed.key).and_then(|known| known.records.get(draft.person().id.as_str()));
    for role in known.into_iter().flat_map(|known| &known.roles).filter(|role| !given.contains(role)) {
        let field = Field::Role(role.clone());
        if !draft.person().roles.contains(role) || draft.is_given_by_another(state, &field) {
            draft.withdraw(state, &field);
        } else {
            losses.push(Loss::Role(role.clone()));
            roles.push(role.clone());
        }
    }
    roles
}
