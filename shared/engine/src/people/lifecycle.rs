//! People: their declaration and deletion, and what ends when someone leaves.

use super::badges::changes as badges;
use super::credentials;
use super::draft::{self, Draft};
use super::inquiry;
use super::revocations;
use super::{doubts, identity, known_leavers, last_day};
use crate::core::context::ApplyContext;
use crate::core::findings::{Occasion, Question};
use crate::core::permission;
use crate::legacy::v2;
use crate::state::block::Revoked;
use crate::state::changed_people::Leavers;
use crate::state::changes::Topic;
pub use crate::state::provenance::has_left;
use crate::state::provenance::{self, Source};
use crate::state::work_item::WorkItemKind;
use spalla_shared::id::{Actor, PersonId, WorkItemId};
use spalla_shared::resource::Person;
use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Gets the work items that no other role is for.
const OPERATOR: &str = "operator";

/// Declares a person. A declaration that does not state whether the person is active keeps it as it is: applying a file again must not give
/// somebody back their access. Returns whether anything changed.
pub(crate) fn declare(context: &mut ApplyContext, person: &Person, by: &Actor) -> bool {
    let has_sources = context.state.rules().merges_people_by_field();
    // A site group copies what the mesh group has decided.
    if has_sources && context.state.group.site().is_none() {
        return Draft::of_document(context.state, &mut context.findings, person, Source::of_declaration(by)).commit(context, by);
    }
    let known = context.state.people.get(&person.id);
    let person = person.with_kept_keys(known);
    if known == Some(&person) {
        return false;
    }
    draft::store(context, person, by);
    if !has_sources {
        end_access_of_leavers(context);
    }
    true
}

/// Removes the person's account with everything that belongs to it. The last known position remains: whoever is inside must be on the list for
/// an evacuation. So do the deactivations, under digests of the names.
pub(crate) fn delete(context: &mut ApplyContext, id: &PersonId, by: &Actor) {
    let Some(person) = context.state.people.get(id) else { return };
    context.people.leavers.insert(id.clone(), (person.roles.first().cloned(), by.clone()));
    end_access(context, Some(id));
    if context.state.rules().remembers_deleted_leavers() {
        doubts::note_deletion(context, id);
        let departures = provenance::departures(context.state, id);
        if !departures.is_empty() && context.state.group.site().is_none() {
            known_leavers::remember(context, id, Occasion::Deletion);
        }
        context.state.provenance.set_absent(id, departures, true, context.index);
        context.people.note(context.state, id, BTreeSet::new(), true);
    }
    context.state.identity.remove_account(id);
    context.reactions.person_deleted(context, id, by);
    badges::remove_holder(context.state, id);
    for feed in context.state.feeds.values_mut().filter(|feed| feed.records.contains_key(id.as_str()) || !feed.keys.is_empty()) {
        Arc::make_mut(&mut feed.records).remove(id.as_str());
        Arc::make_mut(&mut feed.keys).remove_person(id);
        feed.missing.remove(id.as_str());
        feed.losses.remove(id);
        feed.wanted_cards.remove(id);
    }
}

/// Deactivates those whose last day is over. The others get their timer again, because a time zone can have changed.
pub(crate) fn review_last_days(context: &mut ApplyContext) {
    let state = &*context.state;
    let timers: Vec<_> = state.people.values().filter_map(|person| Some((person.id.clone(), last_day::timer(state, person)?))).collect();
    for (id, timer) in timers {
        draft::await_last_day(context, &id, timer);
    }
    end_access_of_leavers(context);
}

/// Asks the questions about leavers that entries without a plan have left open.
pub(crate) fn review_leavers(context: &mut ApplyContext) {
    let unreviewed = std::mem::take(&mut context.state.provenance.planning.unreviewed);
    for (id, review) in &unreviewed {
        let departures = provenance::departures(context.state, id);
        if let Some(departure) = departures.iter().find(|departure| review.source.as_ref() == Some(&departure.source)) {
            let by = departure.by.clone().unwrap_or_else(Actor::system);
            draft::deactivate_duplicates(context, id, &departure.source, departure.is_missing, &by);
        }
        if !departures.is_empty() {
            known_leavers::remember(context, id, Occasion::Change);
        }
    }
    end_access_of_leavers(context);
    for (id, _) in unreviewed.iter().filter(|(_, review)| review.is_new_leaver) {
        inquiry::ask(context, Question::Relatives { id });
    }
}

/// Ends everything with which those who have left in this entry could enter or act, and passes their work items on.
pub(crate) fn end_access_of_leavers(context: &mut ApplyContext) {
    end_access(context, None);
}

/// No task names `deleted`, because the deletion can be part of an erasure.
fn end_access(context: &mut ApplyContext, deleted: Option<&PersonId>) {
    let leavers = std::mem::take(&mut context.people.leavers);
    if leavers.is_empty() {
        return;
    }
    credentials::revoke_of_leavers(context, &leavers);
    let rules = context.state.rules();
    for (person, (_, by)) in &leavers {
        revocations::await_confirmation(context.state, Revoked::Person(person.clone()));
        if rules.removes_whole_logins() {
            identity::end_logins(context, person, by);
        } else {
            v2::people::end_logins(context, person);
        }
        if rules.asks_about_leavers() && context.state.group.site().is_none() && Some(person) != deleted {
            inquiry::ask(context, Question::Relatives { id: person });
        }
    }
    doubts::check_hosts(context, |host| leavers.contains_key(&host.id) && Some(&host.id) != deleted);
    pass_work_on(context, &leavers);
}

fn pass_work_on(context: &mut ApplyContext, leavers: &Leavers) {
    context.changed(Topic::WorkItems);
    let leaver = |actor: &str| leavers.get(actor.strip_prefix("user:")?);
    let changes: BTreeSet<WorkItemId> =
        context.state.pending_changes.values().flat_map(|change| change.work_items.iter().cloned()).collect();
    let people = &context.state.people;
    let passes_only_tasks = context.state.rules().passes_only_tasks_to_roles();
    let staying = people.values().filter(|person| person.is_active() && !leavers.contains_key(&person.id));
    let held: LazyCell<BTreeSet<&str>, _> = LazyCell::new(|| staying.flat_map(|person| &person.roles).map(AsRef::as_ref).collect());
    let is_held = |role: &str| held.contains(role) || held.contains(permission::assignment(role).0);
    for item in context.state.work_items.values_mut() {
        item.claimed_by.take_if(|by| leaver(by.as_str()).is_some());
        item.handling.forwarded_to.take_if(|to| leaver(to.as_str()).is_some());
        if let Some((role, _)) = leaver(&item.to) {
            // Changes of rules and approvals are not for everybody with the first role of the person: whoever has asked can have it too.
            let is_task = matches!(item.kind, WorkItemKind::Task { .. });
            let role = role.as_deref().filter(|role| !changes.contains(&item.id) && (!passes_only_tasks || (is_task && is_held(role))));
            item.to = format!("role:{}", role.unwrap_or(OPERATOR)).into();
        }
    }
}
