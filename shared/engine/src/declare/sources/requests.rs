//! Changes of single fields that SCIM or an operator asks for. What ends access applies at once; the rest can wait for approvals.

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::declare::change_control::approvals_for;
use crate::declare::proposal;
use crate::people::edits;
use crate::state::State;
use crate::state::pending_change::Change;
use crate::state::person_change::{Field, PeopleChange, PersonEdit};
use crate::state::provenance::Source;
use spalla_shared::id::Actor;

/// Rejected with `invalid`, and as by [`edits::check`] and [`proposal::hold`]. If only the latter refuses, the access has ended.
pub(crate) fn handle(context: &mut ApplyContext, change: &PeopleChange, reason: &str, by: &Actor) -> Reply {
    if context.state.group.site().is_some() {
        return Err(Rejection::new("invalid", "people are changed in the mesh group"));
    }
    edits::check(context.state, change)?;
    if change.source == Source::Manual && change.edits.iter().any(|edit| edit.active == Some(true) && edit.version.is_none()) {
        return Err(Rejection::new("invalid", "a return needs the `version` of the person, so that it cannot undo a later deactivation"));
    }
    let ending = ending_part(context.state, change, by);
    let mut changed = edits::write(context, &ending, by);
    let rest = remaining_part(context.state, change);
    if !rest.edits.is_empty() {
        match proposal::hold(context, &Change::Person(Box::new(rest)), by, reason) {
            Ok(None) => {}
            Ok(Some(pending)) => return Ok(pending),
            Err(refusal) if changed.is_empty() => return Err(refusal),
            Err(refusal) => return Err(Rejection::new(&refusal.code, format!("only what ends access was changed: {}", refusal.message))),
        }
    }
    changed.extend(edits::write(context, change, by));
    Ok(Accepted::Deployed { changed: changed.into_iter().collect() })
}

fn ending_part(state: &State, change: &PeopleChange, by: &Actor) -> PeopleChange {
    let moves = change.edits.iter().flat_map(|edit| &edit.values).any(|(field, value)| field.is_selector() && value.is_some());
    // A move that does not wait is one step.
    let is_one_step = moves && approvals_for(state, &Change::Person(Box::new(change.clone())), by).is_empty();
    let part = |edit: &PersonEdit| {
        let mut values = edits::ending(state, state.people.get(&edit.id)?, &edit.values);
        values.retain(|(field, _)| !(is_one_step && field.is_selector()));
        let ending = PersonEdit { active: edit.active.filter(|active| !active), values, ..PersonEdit::of(&edit.id) };
        (!ending.is_empty()).then_some(ending)
    };
    PeopleChange { source: change.source.clone(), edits: change.edits.iter().filter_map(part).collect() }
}

/// What would still change. It has no versions, so a repeated request gives an equal one.
fn remaining_part(state: &State, change: &PeopleChange) -> PeopleChange {
    let part = |edit: &PersonEdit| {
        let Some(known) = state.people.get(&edit.id) else { return Some(PersonEdit { version: None, ..edit.clone() }) };
        let draft = edits::draft(state, &mut edits::no_findings(), &change.source, edit);
        let active = (draft.person().is_active() && !known.is_active()).then_some(true);
        let rest = PersonEdit { active, values: Field::differences(known, draft.person()), ..PersonEdit::of(&edit.id) };
        (!rest.is_empty()).then_some(rest)
    };
    PeopleChange { source: change.source.clone(), edits: change.edits.iter().filter_map(part).collect() }
}
