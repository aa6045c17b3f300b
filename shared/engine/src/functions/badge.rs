//! The function `credential.endBadges`. Flows can end badges, but give none: a badge has all the access of its holder, so giving one is a change that
//! four-eyes control covers.

use super::access;
use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::people::endings;
use crate::state::effect::Owner;
use crate::state::ending::BadgeEnding;
use spalla_shared::id::Actor;
use spalla_shared::problem::Problem;
use spalla_shared::resource::BadgeState;
use spalla_shared::value::Value;

pub fn end(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    if context.state.group.site().is_some() && !context.state.rules().sites_end_badges() {
        return Err(Problem::standard(
            "configuration",
            400,
            "badges belong to the whole mesh; call `credential.endBadges` in a flow that runs there",
        ));
    }
    let person = with.text("person")?;
    let person = person.strip_prefix("user:").unwrap_or(&person).into();
    let state = match &*with.text("state")? {
        "lost" => BadgeState::Lost,
        "suspended" => BadgeState::Suspended,
        "expired" => BadgeState::Expired,
        _ => return Err(invalid_argument("state", "must be `lost`, `suspended` or `expired`")),
    };
    let ending = BadgeEnding { person, state, kind: with.text_or_none("kind")?, card: access::card_id(with, "card")? };
    let ids = endings::end_badges(context, ending, &Actor::flow(&caller.instance))?;
    Ok(CallOutcome::Done(Ok(Value::object([("badges", Value::array(ids.into_iter().map(Value::String).collect()))]))))
}
