//! The two-person rule: a door that demands two opens for the second person with a right, and both have passed.

use super::entitlement;
use crate::core::context::ApplyContext;
use crate::doors::rules::{self, Decision};
use crate::people::badges::lookup::{self, Standing};
use crate::state::State;
use crate::state::admission::{Denial, FirstPerson, Permit, Presentation};
use crate::state::provenance::has_left;
use spalla_shared::time::Timestamp;

/// Reason of the denial that the first person gets.
const REASON_ALONE: &str = "second-person-needed";
/// Time for the card and the PIN of the second person.
pub const SECOND_PERSON_WAIT_MS: u64 = 30_000;

/// Takes whoever waits at the door. If no one else does, this person waits from now on.
pub(super) fn take_first(context: &mut ApplyContext, presentation: &Presentation, permit: &Permit) -> Result<FirstPerson, Denial> {
    let (now, time_of_day) = (context.now, context.time_of_day());
    let second = person(context.state, presentation).ok_or(REASON_ALONE)?;
    let waiting = &mut context.state.admissions.first_people;
    waiting.retain(|_, first| now <= first.until);
    let first = waiting.remove(&presentation.door);
    let is_other = |first: &FirstPerson| person(context.state, &first.presentation).is_some_and(|first| first != second);
    if let Some(first) = first.filter(|first| is_other(first) && has_right(context.state, first, time_of_day)) {
        return Ok(first);
    }
    let first = FirstPerson { presentation: presentation.clone(), permit: permit.clone(), until: now.plus(SECOND_PERSON_WAIT_MS) };
    context.state.admissions.first_people.insert(presentation.door.clone(), first);
    Err(REASON_ALONE.into())
}

/// Only a declared person counts, with any of their cards: a pass for a visitor or an address may be in the hands of the other person.
fn person<'a>(state: &State, presentation: &'a Presentation) -> Option<&'a str> {
    let holder = presentation.holder.as_deref()?;
    let id = holder.strip_prefix("user:").unwrap_or(holder);
    state.people.contains_key(id).then_some(id)
}

/// The right can have ended during the wait.
fn has_right(state: &State, FirstPerson { presentation, permit, .. }: &FirstPerson, at: Timestamp) -> bool {
    let Some(person) = person(state, presentation) else { return false };
    let is_active = |badge: &str| lookup::find(state, badge, at).is_some_and(|claim| claim.standing == Standing::Active);
    let is_allowed = match rules::decide(state, person, &presentation.door, at) {
        Decision::Allowed { .. } => true,
        Decision::Denied { .. } => false,
        _ => permit.rule.is_none(),
    };
    is_allowed
        && !has_left(state, person)
        && presentation.badge.as_deref().is_none_or(is_active)
        && entitlement::check_blocks(state, presentation).is_ok()
}
