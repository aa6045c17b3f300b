//! Erases where a person was seen. Whoever is inside stays on the list for an evacuation, without a name.

use crate::state::State;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::PersonId;

pub(crate) fn erase(state: &mut State, erasure: &Erasure) {
    let ids: Vec<PersonId> = state.presence.keys().filter(|id| erasure.is_person(id)).cloned().collect();
    for id in ids {
        if let Some(seen) = state.presence.remove(&id) {
            state.presence.insert(erasure.pseudonym.clone().into(), seen);
        }
    }
    for people in state.anti_passback.passages.values_mut() {
        people.retain(|person, _| !erasure.is_person(person));
    }
    state.anti_passback.passages.retain(|_, people| !people.is_empty());
    state.anti_passback.openings.retain(|opening| !erasure.is_person(&opening.person));
    for message in state.roll_call.messages.values_mut() {
        let named = message.not_reached.iter().find(|(person, _)| erasure.is_person(person)).map(|(_, reason)| *reason);
        message.not_reached.retain(|person, _| !erasure.is_person(person));
        message.not_reached.extend(named.map(|reason| (erasure.pseudonym.clone().into(), reason)));
        if message.sent_to.iter().any(|person| erasure.is_person(person)) {
            message.sent_to.retain(|person| !erasure.is_person(person));
            message.sent_to.insert(erasure.pseudonym.clone().into());
        }
    }
    state.admissions.badge_openings.retain(|_, opening| !erasure.is_person(&opening.person));
    state.admissions.grants.retain(|grant| !erasure.is_person(&grant.person));
    state.admissions.first_people.retain(|_, first| !first.presentation.holder.as_ref().is_some_and(|holder| erasure.is_person(holder)));
    state.admissions.waiting.retain(|_, waiting| !waiting.presentation.holder.as_ref().is_some_and(|holder| erasure.is_person(holder)));
    let marks = std::mem::take(&mut state.roll_call.marks);
    state.roll_call.marks = marks
        .into_iter()
        .map(|(person, mut mark)| {
            let is_named = erasure.is_person(&person) || mark.name.as_ref().is_some_and(|name| erasure.is_person(name));
            if !is_named {
                return (person, mark);
            }
            mark.name = mark.name.map(|_| erasure.pseudonym.clone());
            (erasure.pseudonym.clone().into(), mark)
        })
        .collect();
}
