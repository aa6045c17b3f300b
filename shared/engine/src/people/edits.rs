//! Applies changes of single fields of people, and finds the part of a change that only ends access.

use super::draft::Draft;
use super::guesses;
use super::last_day;
use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::findings::Findings;
use crate::core::permission;
use crate::state::State;
use crate::state::person_change::{Field, PeopleChange, PersonEdit};
use crate::state::provenance::Source;
use crate::state::provenance::planning::Finding;
use spalla_shared::id::Actor;
use spalla_shared::resource::Person;
use std::collections::BTreeSet;
use std::sync::Arc;

/// People in one change.
pub const EDITS_MAX: usize = 1_000;

/// The people of the change once it is applied, by the guesses of this build. Not for `apply`.
pub fn after(state: &State, change: &PeopleChange) -> Vec<Person> {
    people_after(state, &mut Findings::guessed(guesses::guess), change)
}

/// The people as approvers are asked about them. No one is taken for a leaver, so the change can only give less than they have seen.
pub(crate) fn after_for_approval(state: &State, change: &PeopleChange) -> Vec<Person> {
    let mut findings = if state.rules().guesses_precede_the_log() { no_findings() } else { Findings::Released };
    people_after(state, &mut findings, change)
}

pub(crate) fn no_findings() -> Findings {
    Findings::guessed(|_, _| Finding::default())
}

fn people_after(state: &State, findings: &mut Findings, change: &PeopleChange) -> Vec<Person> {
    change.edits.iter().map(|edit| draft(state, findings, &change.source, edit).person().clone()).collect()
}

/// All or none, without asking for approvals. Rejected as by [`check`].
pub(crate) fn apply(context: &mut ApplyContext, change: &PeopleChange, by: &Actor) -> Reply {
    check(context.state, change)?;
    Ok(Accepted::Deployed { changed: write(context, change, by).into_iter().collect() })
}

/// Rejected with `limit`, `invalid`, `not-found` and `conflict`.
pub fn check(state: &State, change: &PeopleChange) -> Result<(), Rejection> {
    if change.edits.len() > EDITS_MAX {
        return Err(Rejection::new("limit", format!("one change can have at most {EDITS_MAX} people; split it")));
    }
    let mut ids = BTreeSet::new();
    for edit in &change.edits {
        let (id, exists) = (&edit.id, state.people.contains_key(&edit.id));
        let is_outdated = !edit.only_removes() && edit.version.is_some_and(|version| version != state.provenance.version(id));
        let (code, message) = match () {
            () if !ids.insert(id) => ("invalid", format!("`{id}` occurs twice in one change; remove one of them")),
            () if edit.is_new && exists => ("conflict", format!("the person `{id}` exists already")),
            () if !edit.is_new && !exists => ("not-found", format!("there is no person `{id}`")),
            () if is_outdated => ("conflict", format!("`{id}` has changed since this version; look at the person again, and repeat it")),
            () => continue,
        };
        return Err(Rejection::new(code, message));
    }
    Ok(())
}

/// Returns the titles of the people who have changed.
pub(crate) fn write(context: &mut ApplyContext, change: &PeopleChange, by: &Actor) -> BTreeSet<Arc<str>> {
    let changed = change.edits.iter().filter(|edit| draft(context.state, &mut context.findings, &change.source, edit).commit(context, by));
    changed.map(|edit| Arc::from(format!("person {}", edit.id))).collect()
}

pub(crate) fn draft(state: &State, findings: &mut Findings, source: &Source, edit: &PersonEdit) -> Draft {
    let mut draft = Draft::new(state, &edit.id, source.clone());
    edit.values.iter().for_each(|(field, value)| draft.set(state, field, value.as_ref()));
    draft.recognise_leaver(state, findings);
    if edit.active == Some(true) && *source == Source::Manual && last_day::is_over(state, draft.person()) {
        draft.set(state, &Field::LastDay, None);
    }
    match edit.active {
        Some(true) => draft.activate(),
        Some(false) => draft.deactivate(false),
        None => {}
    }
    draft
}

/// The declaration that takes away what `declared` takes away, and gives nothing. `None` if no access ends.
pub fn narrowed(state: &State, declared: &Person) -> Option<Person> {
    let known = state.people.get(&declared.id)?;
    let values = ending(state, known, &Field::differences(known, &declared.with_kept_keys(Some(known))));
    let mut person = Person { active: declared.active.filter(|active| !active), ..known.clone() };
    values.iter().for_each(|(field, value)| field.write(&mut person, value.as_ref()));
    (person.active.is_some() || !values.is_empty()).then_some(person)
}

/// What ends with `values`. A move to another department ends the present one. Leaving what a rule denies gives access, and is left out.
pub(crate) fn ending(state: &State, person: &Person, values: &[(Field, Option<Arc<str>>)]) -> Vec<(Field, Option<Arc<str>>)> {
    let denials = |person: &Person| {
        let is_denial = |name: &&Arc<str>| state.access_rules.rules.get(*name).is_some_and(|rule| rule.deny);
        state.index.rules.rules_of(person).into_iter().filter(is_denial).count()
    };
    let keeps_denials = |field: &Field| {
        let mut without = person.clone();
        field.write(&mut without, None);
        denials(&without) == denials(person)
    };
    // `guard@hq` does not end if `guard` replaces it.
    let is_widened = |role: &str| {
        let everywhere = Field::Role(permission::known_assignment(state, role).0.into());
        values.iter().any(|(field, value)| *field == everywhere && value.is_some())
    };
    let mut ending = Vec::new();
    for (field, value) in values {
        let current = field.value_in(person);
        let is_move = || current.is_some_and(|current| value.as_ref().is_none_or(|new| !new.trim().eq_ignore_ascii_case(current.trim())));
        match field {
            Field::Role(role) if is_widened(role) => {}
            Field::Role(_) | Field::Card(_) if value.is_none() => ending.push((field.clone(), None)),
            Field::AccessGroup(_) if value.is_none() && keeps_denials(field) => ending.push((field.clone(), None)),
            _ if field.is_selector() && is_move() && keeps_denials(field) => ending.push((field.clone(), None)),
            // Dates have one format, so an earlier one is smaller.
            Field::Certificate(_) if value.as_ref() < current => ending.push((field.clone(), value.clone())),
            Field::LastDay if value.is_some() && (current.is_none() || value.as_ref() < current) => {
                ending.push((field.clone(), value.clone()))
            }
            _ => {}
        }
    }
    ending
}
