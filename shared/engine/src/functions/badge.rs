//! The function `credential.endBadges`. Flows can end badges, but give none: a badge has all the access of its holder, so giving one is a change that
//! four-eyes control covers.

use super::access;
use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::people::badges::{changes, lookup};
use crate::people::credentials;
use crate::state::badge::IssuedNumber;
use crate::state::changes::Topic;
use crate::state::effect::Owner;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, CredentialId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{Badge, BadgeKind, BadgeState};
use spalla_shared::value::Value;

pub fn end(context: &mut ApplyContext, _owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    if context.state.group.site().is_some() {
        return Err(Problem::standard(
            "configuration",
            400,
            "badges belong to the whole mesh; call `credential.endBadges` in a flow that runs there",
        ));
    }
    let person = with.text("person")?;
    let person = person.strip_prefix("user:").unwrap_or(&person);
    let ending = match &*with.text("state")? {
        "lost" => BadgeState::Lost,
        "suspended" => BadgeState::Suspended,
        "expired" => BadgeState::Expired,
        _ => return Err(invalid_argument("state", "must be `lost`, `suspended` or `expired`")),
    };
    let kind = with.text_or_none("kind")?;
    let card = access::card_id(with, "card")?;
    let is_selected =
        |id: &str, of: BadgeKind| kind.as_deref().is_none_or(|kind| kind == of.as_str()) && card.as_deref().is_none_or(|card| card == id);

    let mut badges = lookup::of_person(context.state, person);
    badges.retain(|(id, badge)| is_selected(id, badge.kind()));
    let is_held = |id: &CredentialId| context.state.credentials.get(id).is_some_and(|credential| lookup::person_of(credential) == person);
    let is_selected_card = |number: &IssuedNumber| matches!(number, IssuedNumber::Card(id) if is_selected(id, BadgeKind::Card));
    let numbers = context.state.badges.numbers.iter();
    let issued: Vec<CredentialId> =
        numbers.filter(|(id, number)| is_selected_card(number) && is_held(id)).map(|(id, _)| id.clone()).collect();
    if card.is_some() && badges.is_empty() && issued.is_empty() {
        return Err(Problem::spalla("not-found", 404, format!("`{person}` has no card with this number")));
    }

    let by = Actor::flow(&caller.instance);
    issued.iter().for_each(|credential| credentials::revoke_credential(context, credential, &by));
    for (id, badge) in &badges {
        let has_ended = badge.is_lost() || (badge.state_at(context.time_of_day()) == BadgeState::Expired && ending != BadgeState::Lost);
        if !has_ended && changes::declare(context.state, &Badge { state: Some(ending), ..badge.clone() }) {
            context.audit(
                by.clone(),
                AuditAction::BadgeEnded,
                id,
                Value::object([("holder", Value::from(person)), ("state", Value::from(ending.as_str()))]),
            );
            context.changed(Topic::Resources);
            // Copies the change to the groups of the sites.
            context.configuration_changed();
        }
    }
    let ids = badges.into_iter().map(|(id, _)| Value::String(id)).collect();
    Ok(CallOutcome::Done(Ok(Value::object([("badges", Value::array(ids))]))))
}
