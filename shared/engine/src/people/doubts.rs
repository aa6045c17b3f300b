//! Asks the operators when a badge, a pass, a login or a visit may belong to somebody who has left. Changes no person.

use crate::core::context::ApplyContext;
use crate::core::work_items;
use crate::state::State;
use crate::state::changes::Topic;
use crate::state::person_names::is_same;
use crate::state::provenance::digest;
use crate::state::provenance::planning::Doubt;
use crate::state::work_item::WorkItemKind;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::resource::Person;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// Open tasks. A faulty export can rename everybody.
pub(crate) const TASKS_MAX: usize = 100;
/// Questions that are remembered. At the limit, all are forgotten, and can be asked again.
const ASKED_MAX: usize = 100_000;
const NO_ACCESS: &str = "has no access, because somebody who has left had this id, or this name with this card or address";
const OVERFLOW: &str = "More people need a check than there are tasks. The audit trail lists all of them";

/// The person in the text of a task.
pub(crate) fn label(person: &Person) -> String {
    let is_nameless = person.name.trim().is_empty() || (person.name.contains('@') && is_same(&person.name, &person.id));
    if is_nameless { person.id.to_string() } else { format!("{} ({})", person.name, person.id) }
}

/// A task that begins with this is withdrawn when the leaver returns.
pub(crate) fn leaver_prefix(leaver: &Person) -> String {
    format!("{} has left, ", label(leaver))
}

/// Opens the task for what a guess has found.
pub(super) fn raise(context: &mut ApplyContext, doubt: &Doubt) {
    if doubt.is_recurring {
        let asked = &mut context.state.provenance.asked;
        if asked.len() >= ASKED_MAX {
            asked.clear();
        }
        if !asked.insert(digest(&doubt.text)) {
            return;
        }
    }
    ask(context, &doubt.person, &doubt.text);
}

pub(super) fn note_taken_for_leaver(context: &mut ApplyContext, person: &Person) {
    ask(context, &person.id, &format!("{} {NO_ACCESS}. If they may enter, give them access again under People", label(person)));
}

/// The guests of a leaver would arrive without anybody to receive them.
pub(crate) fn check_hosts(context: &mut ApplyContext, is_leaving: impl Fn(&Person) -> bool) {
    let state = &*context.state;
    if !state.rules().asks_about_leavers() || state.group.site().is_some() {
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
    withdraw(context, &leaver_prefix(person));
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
        context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, task.as_str(), Value::empty_object());
        context.changed(Topic::WorkItems);
    }
}

fn ask(context: &mut ApplyContext, id: &str, text: &str) {
    context.audit(Actor::system(), AuditAction::PersonCheckNeeded, format!("user:{id}"), Value::object([("text", Value::from(text))]));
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
