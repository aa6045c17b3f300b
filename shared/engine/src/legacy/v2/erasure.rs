//! The erasure of semantics version 2, in which every text of the person selects what is deleted.

use crate::core::context::ApplyContext;
use crate::erasure::places;
use crate::people::lifecycle;
use crate::state::State;
use crate::state::visit::{VisitState, Visitor};
use crate::state::work_item::WorkItemKind;
use crate::visits::register;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::value::Value;
use std::sync::Arc;

pub(crate) fn erase(context: &mut ApplyContext, erasure: &Erasure, by: &Actor) {
    let ids: Vec<PersonId> = context.state.people.keys().filter(|id| erasure.is_person(id)).cloned().collect();
    for id in &ids {
        lifecycle::delete(context, id, by);
        context.state.people.remove(id);
    }
    erase_visits(context.state, erasure);
    erase_passes(context.state, erasure);
    places::erase(context.state, erasure);
    erase_work(context.state, erasure);
}

fn erase_visits(state: &mut State, erasure: &Erasure) {
    let is_named = |text: &Option<Arc<str>>| text.as_ref().is_some_and(|text| erasure.is_person(text));
    let mut removed = Vec::new();
    state.visits.change_each(|id, visit| {
        if visit.host.as_ref().is_some_and(|host| erasure.is_person(host)) {
            visit.host = Some(erasure.pseudonym.clone().into());
        }
        let visitor = &visit.visitor;
        if erasure.is_person(&visitor.name) || [&visitor.email, &visitor.phone, &visitor.plate].into_iter().any(is_named) {
            visit.visitor = Visitor { name: erasure.pseudonym.clone(), ..Visitor::default() };
            if visit.state != VisitState::Inside && !state.instances.contains_key(id) {
                removed.push(id.clone());
            }
        }
    });
    removed.iter().for_each(|id| register::remove(state, id));
}

/// Ended passes are kept for a day, so that a denied access has a reason.
fn erase_passes(state: &mut State, erasure: &Erasure) {
    for credential in state.credentials.values_mut().filter(|credential| erasure.is_person(&credential.holder)) {
        state.index.remove_card(credential);
        credential.holder = erasure.pseudonym.clone().into();
        credential.claims = Value::Null;
        state.index.add_card(credential);
    }
}

fn erase_work(state: &mut State, erasure: &Erasure) {
    for code in state.identity.login_codes.values_mut().filter(|code| erasure.is_person(code.by.as_str())) {
        code.by = Actor::user(&erasure.pseudonym);
    }
    for item in state.work_items.values_mut() {
        let (WorkItemKind::Approval { question: text, .. } | WorkItemKind::Task { title: text, .. }) = &mut item.kind;
        if let Some(erased) = erasure.erase_text(text) {
            *text = erased.into();
        }
        if let Some(data) = erasure.erase_value(&item.data) {
            item.data = data;
        }
        for vote in item.votes.iter_mut().filter(|vote| erasure.is_person(vote.by.as_str())) {
            vote.by = Actor::user(&erasure.pseudonym);
            vote.comment = None;
        }
    }
}
