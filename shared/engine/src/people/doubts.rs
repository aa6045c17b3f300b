//! Asks the operators when a badge, a pass or a login may belong to somebody who has left. Changes no person.

use crate::access::badges::lookup;
use crate::context::ApplyContext;
use crate::operator_task;
use crate::state::State;
use crate::state::person_names::{full_names_agree, is_same, share_a_word};
use crate::state::provenance::{Source, digest, names_of};
use spalla_shared::id::Actor;
use spalla_shared::resource::Person;
use spalla_shared::value::Value;

/// Open tasks. A faulty export can rename everybody.
pub(crate) const TASKS_MAX: usize = 100;
/// Questions that are remembered. At the limit, all are forgotten, and can be asked again.
const ASKED_MAX: usize = 100_000;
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

pub(super) fn is_nameless(person: &Person) -> bool {
    person.name.trim().is_empty() || person.name.contains('@') && is_same(&person.name, &person.id)
}

/// The person in the text of a task.
pub(super) fn label(person: &Person) -> String {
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

/// For a doubt that each full run of a feed finds again.
pub(super) fn ask_once(context: &mut ApplyContext, id: &str, text: &str) {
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
    if open <= TASKS_MAX {
        let task = operator_task::create(context, if open < TASKS_MAX { text } else { OVERFLOW });
        context.state.provenance.tasks.push(task);
    }
}
