//! The functions `access.addMember` and `access.removeMember`. Unlike a grant, a membership outlasts the instance.

use super::arguments::Arguments;
use crate::Rejection;
use crate::command::Accepted;
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::declare::gains;
use crate::doors::rules::members;
use crate::flows::policy::{self, Subject};
use crate::flows::reach;
use crate::state::access_rules::MembersChange;
use crate::state::effect::Owner;
use crate::state::pending_change::Change;
use spalla_shared::id::{Actor, DeviceId, PersonId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::value::Value;

pub fn add(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let change = MembersChange { group: with.text("group")?, add: [person(with)?].into(), ..MembersChange::default() };
    run(context, caller, with, change)
}

pub fn remove(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let mut change = MembersChange { group: with.text("group")?, remove: [person(with)?].into(), ..MembersChange::default() };
    // A flow that cleans up must not fail because the person was deleted first.
    change.remove.retain(|id| context.state.people.contains_key(id));
    run(context, caller, with, change)
}

fn run(context: &mut ApplyContext, caller: &Caller, with: Arguments, change: MembersChange) -> Result<CallOutcome, Problem> {
    members::check(context.state, &change).map_err(problem)?;
    if policy::is_governed(context.state, PolicyAction::Grant) || !reach::of(context.state, &caller.instance).is_unlimited() {
        // Leaving a group that a rule denies also gives access.
        let doors: Vec<_> = gains::doors(context.state, &Change::Members(change.clone())).into_iter().collect();
        reach::require(context, &caller.instance, doors.iter().map(DeviceId::site), || "give access through a group".into())?;
        if !doors.is_empty() {
            let subject = Subject { holder: Some(person(with)?), doors, ..Subject::default() };
            policy::check(context, caller, PolicyAction::Grant, with.0, subject, false)?;
        }
    }
    let accepted = members::change(context, &change, &Actor::flow(&caller.instance)).map_err(problem)?;
    let is_changed = matches!(accepted, Accepted::Deployed { changed } if !changed.is_empty());
    Ok(CallOutcome::Done(Ok(Value::object([("changed", Value::Bool(is_changed))]))))
}

fn person(with: Arguments) -> Result<PersonId, Problem> {
    let person = with.text("person")?;
    Ok(person.strip_prefix("user:").unwrap_or(&person).into())
}

fn problem(rejection: Rejection) -> Problem {
    match &*rejection.code {
        "not-found" => Problem::spalla("not-found", 404, rejection.message),
        "limit" => Problem::spalla("limit", 429, rejection.message),
        _ => Problem::standard("validation", 400, rejection.message),
    }
}
