//! Takes people out of entries, open or closed. Stages and their times name no one, so figures stay.

use super::values;
use crate::state::State;
use crate::state::register::RegisterEntry;
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::field::{Field, Locale};
use spalla_shared::id::Actor;
use spalla_shared::recipient;
use spalla_shared::resource::Register;
use spalla_shared::value::Value;
use std::sync::Arc;

pub(crate) fn erase_open(state: &mut State, erasure: &Erasure) {
    let mut filter = NameFilter::new([erasure]);
    let mut may_name = |entry: &RegisterEntry| {
        let mut actors = entry.stays.iter().filter_map(|stay| stay.by.as_ref()).chain([&entry.opened_by]);
        filter.matches_value(&entry.values) || !entry.changes.is_empty() || actors.any(|actor| filter.matches_text(actor.as_str()))
    };
    let named: Vec<_> = state.entries.by_id.iter().filter(|(_, entry)| may_name(entry)).map(|(id, _)| id.clone()).collect();
    for id in named {
        let Some(entry) = state.entries.by_id.get_mut(&id).map(Arc::make_mut) else { continue };
        let register = state.registers.get(&entry.register);
        erase(register.map(|register| &**register), entry, erasure);
    }
    for question in state.entries.questions.values_mut() {
        erasure.erase_stored(question);
    }
}

/// If a personal field names the person, all personal fields are about them, and are emptied. Elsewhere they get the pseudonym.
pub fn erase(register: Option<&Register>, entry: &mut RegisterEntry, erasure: &Erasure) {
    let removed = register.map(|register| removed_fields(register, entry)).unwrap_or_default();
    let declared = register.iter().flat_map(|register| &register.fields);
    let personal: Vec<&Field> = declared.filter(|field| field.personal).chain(&removed).collect();
    if personal.iter().any(|field| entry.value(&field.name).as_str().is_some_and(|text| erasure.is_person(text))) {
        for field in &personal {
            let is_key = register.is_some_and(|register| register.key == field.name);
            values::put(entry, field, if is_key { Value::String(erasure.pseudonym.clone()) } else { Value::Null });
        }
        for change in &mut entry.changes {
            change.values.retain(|changed| personal.iter().all(|field| field.name != changed.field));
            if change.by.as_str().starts_with(recipient::LINK) {
                change.by = Actor::new(&*erasure.pseudonym);
            }
        }
        // Whoever answers through a link is named by their address.
        for stay in &mut entry.stays {
            stay.by.take_if(|by| by.as_str().starts_with(recipient::LINK));
        }
    } else if !erasure.is_named_in(entry) {
        return;
    }
    erasure.erase_stored(entry);
    match register {
        Some(register) => values::describe(register, entry, &Locale::plain()),
        None => entry.search = "".into(),
    }
}

/// Their values stay in the entry. Nothing says any more whether they are personal, so they count as that.
fn removed_fields(register: &Register, entry: &RegisterEntry) -> Vec<Field> {
    let names = entry.values.as_object().into_iter().flat_map(|values| values.keys());
    names.filter(|name| register.field(name).is_none()).map(|name| Field { name: (&**name).into(), ..Field::default() }).collect()
}

/// At the end of its retention.
pub fn expire(entry: &mut RegisterEntry) {
    (entry.values, entry.label, entry.search) = (Value::empty_object(), "".into(), "".into());
    entry.opened_by = Actor::system();
    entry.changes.clear();
    for stay in &mut entry.stays {
        (stay.by, stay.result) = (None, None);
    }
}
