//! Asks the operators when a badge, a pass, a login or a visit may belong to somebody who has left. Changes no person.

use super::badges::lookup;
use super::known_leavers;
use crate::core::context::ApplyContext;
use crate::core::work_items;
use crate::state::State;
use crate::state::changes::Topic;
use crate::state::person_names::{full_names_agree, is_same, share_a_word};
use crate::state::provenance::{Source, digest, names_of};
use crate::state::work_item::WorkItemKind;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::resource::Person;
use spalla_shared::semantics::GOVERNANCE;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// Open tasks. A faulty export can rename everybody.
pub(crate) const TASKS_MAX: usize = 100;
/// Questions that are remembered. At the limit, all are forgotten, and can be asked again.
const ASKED_MAX: usize = 100_000;
const NO_ACCESS: &str = "has no access, because somebody who has left had this id, or this name with this card or address";
const OVERFLOW: &str = "More people need a check than there are tasks. The audit trail lists all of them";

/// Whether the person has something that a human takes along: a badge, a login or a pass.
pub fn holds_access(state: &State, person: &Person) -> bool {
    let names: Vec<String> = names_of(person).collect();
    let mut passes = state.credentials.values().filter(|pass| lookup::is_current(pass, state.clock));
    !lookup::of_person(state, &person.id).is_empty()
        || state.identity.accounts.contains_key(&person.id)
        || passes.any(|pass| names.iter().any(|name| name.eq_ignore_ascii_case(lookup::person_of(pass))))
}

/// Whether `name` contradicts the full name of the person.
pub fn has_other_name(person: &Person, name: &str) -> bool {
    *person.name != *name && !is_nameless(person) && !full_names_agree(&person.name, name)
}

pub(crate) fn is_nameless(person: &Person) -> bool {
    person.name.trim().is_empty() || person.name.contains('@') && is_same(&person.name, &person.id)
}

/// The person in the text of a task.
pub(crate) fn label(person: &Person) -> String {
    if is_nameless(person) { person.id.to_string() } else { format!("{} ({})", person.name, person.id) }
}

/// Other systems reuse accounts for successors. Documents mostly come from an operator, who corrects a part of a name knowingly.
pub(super) fn check_rename(context: &mut ApplyContext, before: &Person, name: &str, source: &Source) {
    let is_unseen = || source.is_system() || *source != Source::Manual && !share_a_word(&before.name, name);
    if has_other_name(before, name) && is_unseen() && holds_access(context.state, before) {
        let text = format!("{} is now called {name}. If that is somebody else, remove the earlier badges and the login", label(before));
        ask(context, &before.id, &text);
    }
}

pub(super) fn note_taken_for_leaver(context: &mut ApplyContext, person: &Person) {
    ask(context, &person.id, &format!("{} {NO_ACCESS}. If they may enter, give them access again under People", label(person)));
}

pub(super) fn note_withdrawn_card(context: &mut ApplyContext, person: &Person) {
    let finding = "has not got a card, because it is a suspended or expired badge of a leaver with the same name";
    ask_once(context, &person.id, &format!("{} {finding}. If they may use it, delete that badge first", label(person)));
}

/// Whoever shares an address with a leaver, and has not left with them, can be the same human under another name.
pub(super) fn check_leaver(context: &mut ApplyContext, id: &str) {
    let state = &*context.state;
    let Some(leaver) = state.people.get(id).filter(|person| !person.is_active()) else { return };
    let others = state.people.sharing_a_name(leaver).into_iter().filter(|other| other.is_active() && holds_access(state, other));
    let text = |other: &Person| {
        format!("{} has left, and {} has the same address. If they are one person, end this access too", label(leaver), label(other))
    };
    let questions: Vec<_> = others.map(|other| (other.id.clone(), text(other))).collect();
    for (id, text) in questions {
        ask(context, &id, &text);
    }
}

/// A card may have moved to a second entry of the same human.
pub(super) fn check_former_cards(context: &mut ApplyContext, id: &str) {
    let state = &*context.state;
    let Some(leaver) = state.people.get(id).filter(|person| !person.is_active()) else { return };
    let question = |other: &Person| {
        let finding = format!("{} has left, and {} has a card that was theirs", label(leaver), label(other));
        (other.id.clone(), format!("{finding}. If they are one person, end this access too"))
    };
    let questions: Vec<_> = known_leavers::namesakes_with_former_card(state, leaver).into_iter().map(question).collect();
    for (id, text) in questions {
        ask(context, &id, &text);
    }
}

/// The guests of a leaver would arrive without anybody to receive them.
pub(crate) fn check_hosts(context: &mut ApplyContext, is_leaving: impl Fn(&Person) -> bool) {
    let state = &*context.state;
    if state.semantics < GOVERNANCE || state.group.site().is_some() {
        return;
    }
    let hosts: BTreeSet<&str> = state.open_journeys().filter_map(|(_, visit, _)| visit.host.as_deref()).collect();
    let leaving = hosts.into_iter().filter_map(|id| state.people.get(id)).filter(|host| is_leaving(host));
    let labels: Vec<_> = leaving.map(|host| (host.id.clone(), label(host))).collect();
    for (id, host) in labels {
        ask(context, &id, &format!("{host} has left, and is still the host of visits. Under Visits, choose another host or cancel them"));
    }
}

/// One feed has dropped somebody whom another one still lists.
pub(crate) fn check_unlisted(context: &mut ApplyContext, connection: &str, id: &str) {
    let Some(who) = context.state.people.get(id).filter(|person| person.is_active()).map(label) else { return };
    ask_if_left(context, id, &format!("The connection {connection} no longer lists {who}, but another one does"));
}

pub(crate) fn ask_if_left(context: &mut ApplyContext, id: &str, finding: &str) {
    ask(context, id, &format!("{finding}. If this person has left, end their access"));
}

/// Withdraws the tasks which state that the person is out.
pub(super) fn note_return(context: &mut ApplyContext, person: &Person) {
    withdraw(context, &format!("{} has left, ", label(person)));
    withdraw(context, &format!("{} {NO_ACCESS}", label(person)));
}

/// No one can give the person access any more.
pub(super) fn note_deletion(context: &mut ApplyContext, id: &str) {
    if let Some(who) = context.state.people.get(id).map(label) {
        withdraw(context, &format!("{who} {NO_ACCESS}"));
    }
}

fn withdraw(context: &mut ApplyContext, start: &str) {
    for task in open_tasks(context.state, |title| title.starts_with(start)) {
        context.state.work_items.remove(&task);
        context.audit(Actor::system(), "work-item.withdrawn", task.as_str(), Value::empty_object());
        context.changed(Topic::WorkItems);
    }
}

/// For a doubt that each full run of a feed finds again.
pub(crate) fn ask_once(context: &mut ApplyContext, id: &str, text: &str) {
    let asked = &mut context.state.provenance.asked;
    if asked.len() >= ASKED_MAX {
        asked.clear();
    }
    if asked.insert(digest(text)) {
        ask(context, id, text);
    }
}

fn ask(context: &mut ApplyContext, id: &str, text: &str) {
    context.audit(Actor::system(), "person.check-needed", format!("user:{id}"), Value::object([("text", Value::from(text))]));
    let state = &mut *context.state;
    state.provenance.tasks.retain(|task| state.work_items.contains_key(task));
    let open = state.provenance.tasks.len();
    if open <= TASKS_MAX && open_tasks(state, |title| title == text).is_empty() {
        let task = work_items::ask_operators(context, if open < TASKS_MAX { text } else { OVERFLOW }, Value::empty_object());
        context.state.provenance.tasks.push(task);
    }
}

fn open_tasks(state: &State, is_meant: impl Fn(&str) -> bool) -> Vec<WorkItemId> {
    let items = state.provenance.tasks.iter().filter_map(|task| state.work_items.get(task));
    items.filter(|item| matches!(&item.kind, WorkItemKind::Task { title, .. } if is_meant(title))).map(|item| item.id.clone()).collect()
}
