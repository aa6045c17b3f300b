//! Ends badges and credentials in whichever group a flow runs. A site group does not wait for the mesh group, which owns them:
//!
//! ```text
//! site: ends its copies, keeps the ending -> queue -> mesh group: ends them for all buildings
//! site: drops the ending once its copy of the declarations has that version <- queue <- the version that contains it
//! ```
//! Until then the site ends its copies again after each mirror, so no older declaration brings a badge back.

use super::badges::{changes, lookup};
use super::credentials;
use crate::core::context::ApplyContext;
use crate::core::relay;
use crate::state::State;
use crate::state::badge::IssuedNumber;
use crate::state::changes::Topic;
use crate::state::ending::{BadgeEnding, Ending, PendingEnding};
use crate::state::relay::RelayPayload;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, CredentialId, GroupId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{Badge, BadgeKind, BadgeState};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Endings that a site group keeps while it is cut off. Each presentation of a credential searches them.
const PENDING_MAX: usize = 5_000;

/// Returns the ids of the selected badges. Fails with `not-found` if the person does not have the named card.
pub(crate) fn end_badges(context: &mut ApplyContext, ending: BadgeEnding, by: &Actor) -> Result<Vec<Arc<str>>, Problem> {
    check_room(context.state)?;
    let badges = end_in_group(context, &ending, by)?;
    pass_on(context, Ending::Badges(ending), badges.clone(), by);
    Ok(badges)
}

/// For a site group, and a credential that it has not issued.
pub(crate) fn revoke_in_mesh(context: &mut ApplyContext, credential: &CredentialId, by: &Actor) -> Result<(), Problem> {
    check_room(context.state)?;
    context.audit(by.clone(), AuditAction::CredentialRevoked, credential.as_str(), Value::empty_object());
    pass_on(context, Ending::Credential(credential.clone()), Vec::new(), by);
    Ok(())
}

/// In the mesh group: carries out what the site group `from` has ended.
pub(crate) fn receive(context: &mut ApplyContext, from: &GroupId, id: &Arc<str>, ending: &Ending, by: &Actor) {
    match ending {
        // A card that the person no longer has is not theirs to end.
        Ending::Badges(ending) => drop(end_in_group(context, ending, by)),
        Ending::Credential(credential) => credentials::revoke_credential(context, credential, by),
    }
    let declared_index = context.state.declared_index;
    relay::enqueue(context, from, RelayPayload::EndingApplied { id: id.clone(), declared_index });
}

/// In a site group: handles the answer of the mesh group.
pub(crate) fn confirm(state: &mut State, id: &str, declared_index: u64) {
    if let Some(pending) = state.relay.endings.get_mut(id) {
        pending.declared_index = Some(declared_index);
    }
    drop_mirrored(state);
}

/// In a site group, after each change of its copy of the declarations.
pub(crate) fn repeat_pending(context: &mut ApplyContext) {
    drop_mirrored(context.state);
    for pending in context.state.relay.endings.clone().into_values() {
        let Ending::Badges(ending) = &pending.ending else { continue };
        for (id, badge) in lookup::of_person(context.state, &ending.person) {
            if pending.badges.contains(&id) {
                end_badge(context, &badge, ending.state);
            }
        }
    }
}

fn drop_mirrored(state: &mut State) {
    let mirrored_index = state.mesh_mirror.as_ref().map_or(0, |mirror| mirror.mirrored_index);
    state.relay.endings.retain(|_, pending| pending.declared_index.is_none_or(|index| index > mirrored_index));
}

fn check_room(state: &State) -> Result<(), Problem> {
    if state.relay.endings.len() < PENDING_MAX {
        return Ok(());
    }
    let detail = format!("{PENDING_MAX} ended badges and credentials wait for the other buildings; block this one with `spalla block add`");
    Err(Problem::spalla("limit", 429, detail))
}

fn pass_on(context: &mut ApplyContext, ending: Ending, badges: Vec<Arc<str>>, by: &Actor) {
    if context.state.group.site().is_none() {
        return;
    }
    let id: Arc<str> = context.new_id("ending").into();
    context.state.relay.endings.insert(id.clone(), PendingEnding { ending: ending.clone(), badges, declared_index: None });
    relay::enqueue(context, &GroupId::mesh(), RelayPayload::Ending { id, ending, by: by.clone() });
}

fn end_in_group(context: &mut ApplyContext, ending: &BadgeEnding, by: &Actor) -> Result<Vec<Arc<str>>, Problem> {
    let person: &str = &ending.person;
    let mut badges = lookup::of_person(context.state, person);
    badges.retain(|(id, badge)| ending.selects(id, badge.kind()));
    let is_held = |id: &CredentialId| context.state.credentials.get(id).is_some_and(|credential| lookup::person_of(credential) == person);
    let is_selected_card = |number: &IssuedNumber| matches!(number, IssuedNumber::Card(id) if ending.selects(id, BadgeKind::Card));
    let numbers = context.state.badges.numbers.iter();
    let issued: Vec<CredentialId> =
        numbers.filter(|(id, number)| is_selected_card(number) && is_held(id)).map(|(id, _)| id.clone()).collect();
    if ending.card.is_some() && badges.is_empty() && issued.is_empty() {
        return Err(Problem::spalla("not-found", 404, format!("`{person}` has no card with this number")));
    }

    issued.iter().for_each(|credential| credentials::revoke_credential(context, credential, by));
    for (id, badge) in &badges {
        if end_badge(context, badge, ending.state) {
            let data = Value::object([("holder", Value::from(person)), ("state", Value::from(ending.state.as_str()))]);
            context.audit(by.clone(), AuditAction::BadgeEnded, id, data);
        }
    }
    Ok(badges.into_iter().map(|(id, _)| id).collect())
}

/// Returns whether the badge has changed.
fn end_badge(context: &mut ApplyContext, badge: &Badge, state: BadgeState) -> bool {
    let has_ended = badge.is_lost() || (badge.state_at(context.time_of_day()) == BadgeState::Expired && state != BadgeState::Lost);
    if has_ended || !changes::declare(context.state, &Badge { state: Some(state), ..badge.clone() }) {
        return false;
    }
    context.changed(Topic::Resources);
    // In the mesh group, this copies the change to the groups of the sites.
    context.configuration_changed();
    true
}
