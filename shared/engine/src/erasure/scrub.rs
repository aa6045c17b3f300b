//! Takes a person out of a state. Exact ids select what is deleted; everything else only gets the pseudonym in their place.
//!
//! Declared resources and the watch list are not changed: [`super::plan`] names those that mention the person.

use super::places;
use crate::core::attachments;
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use crate::doors::blocks;
use crate::people::credentials;
use crate::people::lifecycle;
use crate::state::State;
use crate::state::index::Index;
use crate::state::pending_change::Change;
use crate::state::relay::RelayPayload;
use crate::state::visit::{Visit, VisitState, Visitor};
use crate::visits::register;
use serde::Serialize;
use serde::de::DeserializeOwned;
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::id::{Actor, CredentialId, InstanceId, PersonId};
use spalla_shared::resource::Resource;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

pub(super) fn erase(context: &mut ApplyContext, erasure: &Erasure, by: &Actor) {
    let ids: Vec<PersonId> = context.state.people.keys().filter(|id| erasure.is_id(id)).cloned().collect();
    for id in &ids {
        lifecycle::delete(context, id, by);
        context.state.people.remove(id);
        context.state.identity.rename_person(id, &erasure.pseudonym.clone().into());
    }
    let passes = erase_visits(context.state, erasure);
    erase_passes(context, erasure, &passes, by);
    let state = &mut *context.state;
    places::erase(state, erasure);
    blocks::erase(state, erasure);
    attachments::erase(state, erasure);
    attachments::erase_named(state, erasure);
    state.door_modes.erase(erasure);
    state.emergencies.erase(erasure);
    state.ledgers.values_mut().for_each(|ledger| ledger.erase(erasure));
    state.provenance.erase(erasure);
    drop_declarations(state, erasure);
    erase_flows(state, erasure);
    crate::registers::personal_data::erase_open(state, erasure);
    erase_records(state, erasure);
    Index::rebuild(state);
}

/// Returns whether the item has changed.
pub(crate) fn erase_relayed(payload: &mut RelayPayload, erasure: &Erasure) -> bool {
    match payload {
        RelayPayload::FlowEvent { event } | RelayPayload::DeviceEvent { event, .. } => {
            erasure.erase_event(event).map(|erased| *event = erased).is_some()
        }
        RelayPayload::VisitRequest { id, request, visit } => {
            let before = visit.clone();
            erase_visit(id, visit, erasure);
            erasure.erase_stored(request) | (before != *visit)
        }
        RelayPayload::VisitCopy { id, visit } => {
            let before = visit.clone();
            erase_visit(id, visit, erasure);
            before != *visit
        }
        _ => erasure.erase_stored(payload),
    }
}

/// Removes the visits of the person, and returns their passes. Those that last, for example in a restored backup, remain without a name:
/// whoever is inside must be on the list for an evacuation.
fn erase_visits(state: &mut State, erasure: &Erasure) -> BTreeSet<CredentialId> {
    let (mut removed, mut passes) = (Vec::new(), BTreeSet::new());
    let mut filter = NameFilter::new([erasure]);
    state.visits.change_each(|id, visit| {
        if !is_visitor(id, visit, erasure) {
            return erase_visit_with(visit, false, erasure, |text| filter.matches_text(text));
        }
        state.index.visits.remove(id, visit);
        erase_visit(id, visit, erasure);
        state.index.visits.add(id, visit);
        passes.extend(visit.passes().map(CredentialId::new));
        let is_open = visit.journey.is_some() && !visit.state.has_ended();
        if !is_open && visit.state != VisitState::Inside && !state.instances.contains_key(id) {
            removed.push(id.clone());
        }
    });
    removed.iter().for_each(|id| register::remove(state, id));
    for batch in state.ended_visits.clone().batches() {
        let before = batch.stubs();
        let (own, mut others): (Vec<_>, Vec<_>) = before.iter().cloned().partition(|stub| is_visitor(&stub.id, &stub.visit, erasure));
        passes.extend(own.iter().flat_map(|stub| stub.visit.passes()).map(CredentialId::new));
        for stub in &mut others {
            erase_visit_with(&mut stub.visit, false, erasure, |text| filter.matches_text(text));
        }
        if others != before {
            state.ended_visits.set(batch.id, batch.at, &others);
        }
    }
    passes
}

/// Puts the pseudonym in the place of the person, whether they are the visitor, the host, or have recorded a step.
pub fn erase_visit(id: &InstanceId, visit: &mut Visit, erasure: &Erasure) {
    let is_visitor = is_visitor(id, visit, erasure);
    erase_visit_with(visit, is_visitor, erasure, |_| true);
}

/// `may_name` is a quick check for the texts of steps, which most visits have in common.
fn erase_visit_with(visit: &mut Visit, is_visitor: bool, erasure: &Erasure, mut may_name: impl FnMut(&str) -> bool) {
    let pseudonym = &erasure.pseudonym;
    if is_visitor {
        visit.visitor = Visitor { name: pseudonym.clone(), ..Visitor::default() };
        visit.reason = None;
    }
    let visitor = &mut visit.visitor;
    // A host can have entered their own address for a visitor. In a later visit, the person has registered again.
    for text in [&mut visitor.email, &mut visitor.phone, &mut visitor.plate] {
        text.take_if(|text| visit.created_at <= erasure.at && erasure.is_person(text));
    }
    if visit.host.as_ref().is_some_and(|host| erasure.is_person(host)) {
        visit.host = Some(pseudonym.clone().into());
    }
    [&mut visit.reason, &mut visit.room, &mut visitor.company].into_iter().flatten().for_each(|text| erase_text(text, erasure));
    let Some(journey) = visit.journey.as_deref_mut() else { return };
    if is_visitor {
        (journey.visitor_id, journey.name_key, journey.note) = (pseudonym.clone().into(), pseudonym.clone(), None);
        journey.signature.iter_mut().for_each(|signature| signature.name = pseudonym.clone());
        journey.former.clear();
        journey.values = Value::Null;
        journey.id_check.iter_mut().for_each(|check| check.document = None);
    }
    if let Some(erased) = erasure.erase_value(&journey.values) {
        journey.values = erased;
    }
    // Their name or address can have been entered for another visitor by mistake.
    for former in journey.former.iter_mut().filter(|_| visit.created_at <= erasure.at) {
        for text in [&mut former.email, &mut former.phone, &mut former.plate] {
            text.take_if(|text| erasure.is_person(text));
        }
        std::iter::once(&mut former.name).chain(&mut former.company).for_each(|text| erase_text(text, erasure));
    }
    let checker = journey.id_check.iter_mut().map(|check| &mut check.by);
    journey
        .steps
        .iter_mut()
        .map(|step| &mut step.by)
        .chain(checker)
        .filter(|by| may_name(by.as_str()))
        .for_each(|by| erase_actor(by, erasure));
    let of_steps = journey.steps.iter_mut().flat_map(|step| [&mut step.subject, &mut step.text]);
    of_steps
        .chain([&mut journey.note, &mut journey.reference])
        .flatten()
        .filter(|text| may_name(text))
        .for_each(|text| erase_text(text, erasure));
}

/// A site that was cut off, or a backup, can have a visit whose id the mesh did not know. Then the name is not enough.
fn is_visitor(id: &InstanceId, visit: &Visit, erasure: &Erasure) -> bool {
    let Visitor { name, email, phone, plate, .. } = &visit.visitor;
    // Next to a detail of the person, a name that others have too is theirs.
    let is_named_with = |detail: &Arc<str>| {
        let erased = erasure.erase_value(&Value::array(vec![Value::String(name.clone()), Value::String(detail.clone())]));
        erased.is_some_and(|erased| erased.as_array().and_then(|parts| parts.first()?.as_str()) == Some(&*erasure.pseudonym))
    };
    let is_named = || {
        // The erasures of semantics version 2 have no ids, and often only the name.
        erasure.ids.is_empty() && erasure.is_person(name)
            || [email, phone, plate].into_iter().flatten().any(|text| erasure.is_person(text) && is_named_with(text))
    };
    erasure.is_id(&visit.visitor_id(id)) || visit.created_at <= erasure.at && is_named()
}

/// Ends the passes of the person. They are kept for a day, so that they still open exits, and a denied access has a reason.
fn erase_passes(context: &mut ApplyContext, erasure: &Erasure, of_visits: &BTreeSet<CredentialId>, by: &Actor) {
    let State { credentials, people, .. } = &mut *context.state;
    let mut own = Vec::new();
    for (id, pass) in credentials {
        let is_named = erasure.is_person(&pass.holder);
        let is_of_other = people.contains_key(pass.holder.strip_prefix("user:").unwrap_or(&*pass.holder));
        if !is_of_other && (is_named || of_visits.contains(id)) {
            own.push(id.clone());
            pass.claims = Value::Null;
        }
        if is_named && !is_of_other {
            pass.holder = erasure.pseudonym.clone().into();
        }
        if let Some(claims) = erasure.erase_value(&pass.claims) {
            pass.claims = claims;
        }
    }
    own.iter().for_each(|id| credentials::revoke_credential(context, id, by));
    context.state.badges.numbers.retain(|_, number| !number.key().is_some_and(|card| erasure.is_person(card)));
}

/// An approval must not declare the pseudonym, with the roles of the person.
fn drop_declarations(state: &mut State, erasure: &Erasure) {
    let is_other = |resource: &Resource| !matches!(resource, Resource::Person(person) if erasure.is_id(&person.id));
    state.staged_deploys.values_mut().for_each(|staged| staged.resources.retain(is_other));
    for pending in state.pending_changes.values_mut() {
        if let Change::Resources(resources) = &mut pending.change {
            resources.retain(is_other);
        } else if let Change::Person(change) = &mut pending.change {
            change.edits.retain(|edit| !erasure.is_id(&edit.id));
        }
    }
}

/// The gateway that proposes an erasure waits until no flow has the person. One in a restored backup, or at a site that is cut off, continues
/// with the pseudonym, which gets no pass.
fn erase_flows(state: &mut State, erasure: &Erasure) {
    erase_all(state.instances.values_mut(), erasure);
    erase_all(state.effects.values_mut(), erasure);
    erase_all(state.work_items.values_mut(), erasure);
    erase_all(state.partial_matches.values_mut(), erasure);
    erase_all(&mut state.early_events, erasure);
    for pool in state.pools.values_mut() {
        erase_all(pool.leases.values_mut(), erasure);
        erase_all(&mut pool.queue, erasure);
    }
    erase_all(state.device_commands.group_calls.values_mut(), erasure);
    erase_all(state.device_commands.holds.values_mut(), erasure);
    for recent in state.device_commands.recent.values_mut() {
        recent.retain(|key, command| command.effect.is_some() || state.clock < command.until || erasure.erase_text(key).is_none());
        erase_all(recent.values_mut(), erasure);
    }
    dedupe::erase(&mut state.dedupe_entries, erasure);
    erase_all(state.relay.endings.values_mut(), erasure);
    for outbox in state.relay.outboxes.values_mut() {
        for item in &mut outbox.items {
            erase_relayed(&mut item.payload, erasure);
        }
        outbox.size = outbox.items.iter().map(|item| item.payload.size()).sum();
    }
}

/// What names the person as the one who has asked for it, or in a text.
fn erase_records(state: &mut State, erasure: &Erasure) {
    erase_all(state.pending_changes.values_mut(), erasure);
    erase_all(state.staged_deploys.values_mut(), erasure);
    erase_all(state.identity.api_tokens.values_mut(), erasure);
    erase_all(state.identity.login_codes.values_mut(), erasure);
    erase_all(state.identity.machine_logins.values_mut(), erasure);
    erase_all(state.roster.invitations.values_mut(), erasure);
    erase_all(state.roll_call.marks.values_mut(), erasure);
    state.watch_list.values_mut().for_each(|entry| erase_actor(&mut entry.by, erasure));
    for feed in state.feeds.values_mut() {
        feed.problem.iter_mut().for_each(|(_, problem)| erase_text(problem, erasure));
        feed.skipped.retain(|name, _| !erasure.is_id(name));
        feed.skipped.values_mut().for_each(|(_, problem)| erase_text(problem, erasure));
        // A feed can report somebody as deactivated who is not declared.
        let gone: Vec<Arc<str>> =
            feed.records.iter().filter(|(id, record)| record.is_deleted && erasure.is_id(id)).map(|(id, _)| id.clone()).collect();
        for id in &gone {
            Arc::make_mut(&mut feed.records).remove(id);
        }
    }
    for keypad in state.badges.keypads.values_mut() {
        keypad.first_half.take_if(|first| erasure.is_person(&first.holder));
    }
}

fn erase_all<'a, T: Serialize + DeserializeOwned + 'a>(records: impl IntoIterator<Item = &'a mut T>, erasure: &Erasure) {
    for record in records {
        erasure.erase_stored(record);
    }
}

fn erase_text(text: &mut Arc<str>, erasure: &Erasure) {
    if let Some(erased) = erasure.erase_text(text) {
        *text = erased.into();
    }
}

fn erase_actor(actor: &mut Actor, erasure: &Erasure) {
    if let Some(erased) = erasure.erase_text(actor.as_str()) {
        *actor = Actor::new(erased);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::journey::{Journey, Step, StepKind};
    use spalla_shared::unicode::Case;

    #[test]
    fn what_a_visit_had_before_a_correction_is_erased_too() {
        let at = spalla_shared::time::Timestamp(1);
        let mut erasure = Erasure::new("erased-1", "salt", at, "visitor-1", ["Vera Lind", "vera@example.com"]);
        erasure.add_id("visitor-1");
        for (visitor_id, name) in [("visitor-1", "Vera Lint"), ("visitor-2", "Vera Lind")] {
            let former = vec![Visitor { name: name.into(), email: Some("vera@example.com".into()), ..Visitor::default() }];
            let journey = Journey { visitor_id: visitor_id.into(), former, ..Journey::default() };
            let mut visit = Visit { journey: Some(Box::new(journey)), ..Visit::new(at) };
            erase_visit(&InstanceId::new("visit"), &mut visit, &erasure);
            assert!(!format!("{visit:?}").lower_case().contains("vera"), "{visit:?}");
        }
    }

    #[test]
    fn a_copy_of_the_state_shares_its_visits_and_keeps_them_as_they_were() {
        let (at, id) = (spalla_shared::time::Timestamp(1), InstanceId::new("visit"));
        let mut state = State::new(spalla_shared::id::GroupId::mesh());
        let step = Step { text: Some("for Vera Lind".into()), ..Step::new(StepKind::Invited, at, Actor::user("vera")) };
        let journey = Journey { steps: vec![step.clone(), step], ..Journey::default() };
        state.visits.insert(id.clone(), Visit { journey: Some(Box::new(journey)), ..Visit::new(at) });
        let copy = state.snapshot();
        erase_visits(&mut state, &Erasure::new("erased-2", "salt", at, "kai", ["Kai Berg"]));
        assert!(std::ptr::eq(&state.visits[&id], &copy.visits[&id]));
        erase_visits(&mut state, &Erasure::new("erased-1", "salt", at, "vera", ["Vera Lind"]));
        assert_eq!([&state, &copy].map(|state| format!("{:?}", state.visits).lower_case().matches("vera").count()), [0, 4]);
    }

    #[test]
    fn the_index_finds_the_same_visits_as_a_search_before_and_after_an_erasure() {
        let (mut state, at) = (State::new(spalla_shared::id::GroupId::mesh()), spalla_shared::time::Timestamp(0));
        for number in 0..12 {
            let (visitor_id, name_key) = (format!("visitor-{}", number % 3).into(), ["lind vera", "visitor-2"][number % 2].into());
            let journey = Some(Box::new(Journey { visitor_id, name_key, ..Journey::default() }));
            let visit = Visit { journey, state: if number < 6 { VisitState::Gone } else { VisitState::Inside }, ..Visit::new(at) };
            state.visits.insert(InstanceId::new(number.to_string()), visit);
        }
        state.index = Index::build(&state);
        let mut erasure = Erasure::empty("erased-1", "salt", at);
        erasure.add_id("visitor-1");
        for counts in [[4, 0], [0, 2]] {
            assert_eq!(["visitor-1", "erased-1"].map(|id| state.journeys_of(id).count()), counts);
            assert_eq!(state.index.visits, Index::build(&state).visits);
            let all = || state.visits.iter().map(|(id, visit)| (id, visit, visit.journey.as_deref().unwrap()));
            for text in ["lind vera", "visitor-1", "visitor-2", "erased-1"] {
                assert!(state.journeys_named(text).eq(all().filter(|(.., journey)| *journey.name_key == *text)), "{text}");
                assert!(state.journeys_of(text).eq(all().filter(|(.., journey)| *journey.visitor_id == *text)), "{text}");
            }
            erase_visits(&mut state, &erasure);
            Index::rebuild(&mut state);
        }
    }
}
