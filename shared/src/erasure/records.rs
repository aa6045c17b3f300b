//! Erases a person from whole records: values, events, and anything that can be stored.

use super::{Erasure, LEN_MIN};
use crate::envelope;
use crate::event::Event;
use crate::value::Value;
use ciborium::Value as Stored;
use serde::Serialize;
use serde::de::DeserializeOwned;

type Replace<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Beginning of the type of the events that carry audit records.
const AUDIT_EVENTS: &str = "spalla.audit.";
/// What places an audit record in its chain.
const CHAIN_KEYS: [&str; 4] = ["seq", "action", "previous", "hash"];

/// All texts in a record, without the keys.
pub fn texts_of(record: &impl Serialize) -> Vec<String> {
    let mut open = Vec::from_iter(envelope::decode::<Stored>(&envelope::encode(record)).ok());
    let mut texts = Vec::new();
    while let Some(stored) = open.pop() {
        match stored {
            Stored::Text(text) => texts.push(text),
            Stored::Array(items) => open.extend(items),
            Stored::Map(fields) => open.extend(fields.into_iter().map(|(_, value)| value)),
            _ => {}
        }
    }
    texts
}

/// The parts of an event that can name a person: id, subject, data and extensions.
pub(super) fn content(event: &Event) -> Value {
    let subject = event.subject.clone().map_or(Value::Null, Value::String);
    let parts = [Value::String(event.id.clone()), subject, event.data.clone()];
    Value::array(parts.into_iter().chain(event.extensions.values().cloned()).collect())
}

impl Erasure {
    /// As [`Self::erase_text`], for all texts, keys and whole numbers in a value, which is one record.
    pub fn erase_value(&self, value: &Value) -> Option<Value> {
        let erased = self.replace_in(value, &|text| self.erase_text(text));
        let is_about_person = || erased.is_some() || self.has_case(value);
        if self.shared.is_empty() || !is_about_person() {
            return erased;
        }
        self.replace_in(erased.as_ref().unwrap_or(value), &|text| self.replace(&self.shared, text)).or(erased)
    }

    fn has_case(&self, value: &Value) -> bool {
        match value {
            Value::String(text) => self.is_case(text),
            Value::Array(items) => items.iter().any(|item| self.has_case(item)),
            Value::Object(fields) => fields.iter().any(|(_, field)| self.has_case(field)),
            _ => false,
        }
    }

    /// An audit record in it keeps its hash, and gets the key `erased` with the pseudonym.
    pub fn erase_event(&self, event: &Event) -> Option<Event> {
        let erased = self.erase_value(&content(event))?;
        let [id, subject, data, extensions @ ..] = erased.as_array()? else { return None };
        let mut data = data.clone();
        if let Some(record) = data.as_object().filter(|_| event.kind.starts_with(AUDIT_EVENTS)) {
            let mut record = record.clone();
            record.extend(CHAIN_KEYS.into_iter().filter_map(|key| Some((key, event.data.get(key)?.clone()))));
            record.insert("erased".into(), Value::String(self.pseudonym.clone()));
            data = Value::Object(record.into());
        }
        let extensions = event.extensions.keys().cloned().zip(extensions.iter().cloned()).collect();
        Some(Event { id: id.to_text(), subject: subject.as_str().map(Into::into), data, extensions, ..event.clone() })
    }

    /// Replaces the person in every text of a record, whatever fields its type has. Returns whether it has changed.
    pub fn erase_stored<T: Serialize + DeserializeOwned>(&self, record: &mut T) -> bool {
        let erased = self.erase_encoded(&envelope::encode(&*record)).and_then(|encoded| envelope::decode(&encoded).ok());
        erased.map(|erased| *record = erased).is_some()
    }

    /// Whether [`Self::erase_stored`] would change the record.
    pub fn is_named_in(&self, record: &impl Serialize) -> bool {
        self.erase_encoded(&envelope::encode(record)).is_some()
    }

    fn erase_encoded(&self, encoded: &[u8]) -> Option<Vec<u8>> {
        let mut stored: Stored = envelope::decode(encoded).ok()?;
        let is_named = replace_in_stored(&mut stored, &|text| self.erase_text(text));
        let is_about_person = is_named || (!self.shared.is_empty() && self.has_stored_case(&stored));
        let has_lost_name = is_about_person && replace_in_stored(&mut stored, &|text| self.replace(&self.shared, text));
        (is_named || has_lost_name).then(|| envelope::encode(&stored))
    }

    fn has_stored_case(&self, stored: &Stored) -> bool {
        match stored {
            Stored::Text(text) => self.is_case(text),
            Stored::Array(items) => items.iter().any(|item| self.has_stored_case(item)),
            Stored::Map(fields) => fields.iter().any(|(_, field)| self.has_stored_case(field)),
            _ => false,
        }
    }

    fn replace_in(&self, value: &Value, replace: Replace) -> Option<Value> {
        match value {
            Value::String(text) => replace(text).map(Value::from),
            // Card numbers. An exact id such as `7` must not replace every count.
            Value::Int(number) => {
                let text = number.to_string();
                let is_person = (self.ids.is_empty() || text.len() >= LEN_MIN) && self.is_person(&text);
                is_person.then(|| Value::String(self.pseudonym.clone()))
            }
            Value::Array(items) => {
                let erased: Vec<Option<Value>> = items.iter().map(|item| self.replace_in(item, replace)).collect();
                let is_changed = erased.iter().any(Option::is_some);
                is_changed.then(|| {
                    Value::array(erased.into_iter().zip(items.iter()).map(|(new, old)| new.unwrap_or_else(|| old.clone())).collect())
                })
            }
            Value::Object(fields) => {
                let erased: Vec<(Option<String>, Option<Value>)> =
                    fields.iter().map(|(key, value)| (replace(key), self.replace_in(value, replace))).collect();
                let is_changed = erased.iter().any(|(key, value)| key.is_some() || value.is_some());
                is_changed.then(|| {
                    let fields = erased.into_iter().zip(fields.iter());
                    Value::object(fields.map(|((new_key, new), (key, value))| {
                        (new_key.unwrap_or_else(|| key.to_string()), new.unwrap_or_else(|| value.clone()))
                    }))
                })
            }
            _ => None,
        }
    }
}

/// Returns whether anything has changed. A key that can be the name of a field stays, so that the record keeps its structure.
fn replace_in_stored(stored: &mut Stored, replace: Replace) -> bool {
    let is_field = |key: &Stored| key.as_text().is_some_and(|key| key.bytes().all(|letter| letter.is_ascii_alphabetic() || letter == b'_'));
    let mut is_changed = false;
    match stored {
        Stored::Text(text) => is_changed = replace(text).map(|erased| *text = erased).is_some(),
        Stored::Array(items) => items.iter_mut().for_each(|item| is_changed |= replace_in_stored(item, replace)),
        Stored::Map(fields) => {
            for (key, value) in fields {
                is_changed |= !is_field(key) && replace_in_stored(key, replace);
                is_changed |= replace_in_stored(value, replace);
            }
        }
        _ => {}
    }
    is_changed
}
