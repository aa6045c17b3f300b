//! The keys of an audit record. They follow from its present content alone, so an erasure takes them away with the name.
//!
//! They are a part of the format: after a change of [`of`], the mentions of existing blocks must be counted again.

use crate::audit::trail::{Decision, Decoded, own_instance};
use sha2::{Digest, Sha256};
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// Those of actors that a search can name.
const KINDS: [&str; 2] = ["user:", "device:"];

/// A short hash. Two of the 40,000 keys of a span are equal in one of 1,400 spans; a total can then be too high, but no page is wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key(pub(super) u64);

impl Key {
    pub(super) const BITS: u32 = 40;
    /// Stands for something that the index does not have, so any block can mention it.
    pub(super) const UNKNOWN: Self = Self(u64::MAX);

    fn new(kind: u8, parts: &[&str]) -> Self {
        let mut hash = Sha256::new();
        for part in parts {
            hash.update([kind]);
            hash.update(part.as_bytes());
            hash.update([u8::MAX]);
        }
        Self(hash.finalize().iter().take(Self::BITS as usize / 8).fold(0, |number, byte| (number << 8) | u64::from(*byte)))
    }

    pub fn subject(subject: &str) -> Self {
        Self::new(b's', &[subject])
    }

    /// A whole action, or its first parts.
    pub fn action(action: &str) -> Self {
        Self::new(b'a', &[action])
    }

    /// That of [`own_instance`].
    pub fn instance(id: &str) -> Self {
        Self::new(b'i', &[id])
    }

    /// The records that name `id`, bare or after `kind`, as in `user:anna`. No record has both keys, so their counts add up.
    pub fn named(kind: &str, id: &str) -> [Self; 2] {
        if is_id(id) && bare(id).is_none() { [Self::name(id), Self::name(&format!("{kind}{id}"))] } else { [Self::UNKNOWN; 2] }
    }

    fn name(text: &str) -> Self {
        Self::new(b'n', &[text])
    }

    /// Decisions at a door, at the doors of a site (`hq/`), or at all doors (empty). With `decided_by`, only the repetitions of that group.
    pub fn decisions(place: &str, is_granted: bool, decided_by: Option<&str>) -> Self {
        let kind = if is_granted { b'g' } else { b'r' };
        decided_by.map_or_else(|| Self::new(kind, &[place]), |group| Self::new(kind, &[place, group]))
    }
}

/// Each key once.
pub fn of(record: &Decoded<'_>) -> Vec<Key> {
    let action = &*record.action;
    let mut keys = vec![Key::subject(&record.subject), Key::action(action)];
    keys.extend(action.match_indices('.').map(|(end, _)| Key::action(&action[..end])));
    keys.extend(own_instance(record).map(Key::instance));
    let names = names(record);
    let is_counted = |name: &&&str| bare(name).map_or_else(|| is_id(name), |id| is_id(id) && !names.contains(id));
    keys.extend(names.iter().filter(is_counted).map(|name| Key::name(name)));
    if let Some(decision) = Decision::of(record) {
        for place in ["", &format!("{}/", decision.site()), &record.subject] {
            keys.push(Key::decisions(place, decision.is_granted, None));
            keys.extend(decision.decided_by().map(|group| Key::decisions(place, decision.is_granted, Some(group))));
        }
    }
    keys.sort_unstable();
    keys.dedup();
    keys
}

/// The texts by which a record can name a person, a device, a card or a pass.
pub fn names<'a>(record: &'a Decoded<'_>) -> BTreeSet<&'a str> {
    let mut names = BTreeSet::new();
    add_texts(record.data(), &mut names);
    // These name the record itself. Each is new, so they would be half of the index.
    let own_id = match record.action.split_once('.') {
        Some(("event", _)) => record.text("id"),
        Some(("effect", _)) => record.text("key"),
        _ => None,
    };
    if let Some(id) = own_id {
        names.remove(id);
    }
    if bare(&record.subject).is_none() {
        names.insert(&*record.subject);
    }
    if bare(&record.actor).is_some() {
        names.insert(&*record.actor);
    }
    names
}

fn add_texts<'a>(value: &'a Value, texts: &mut BTreeSet<&'a str>) {
    match value {
        Value::String(text) => {
            texts.insert(&**text);
        }
        Value::Array(items) => items.iter().for_each(|item| add_texts(item, texts)),
        Value::Object(fields) => {
            for (name, field) in fields.iter() {
                texts.insert(name.as_str());
                add_texts(field, texts);
            }
        }
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Float(_) => {}
    }
}

/// `anna` of `user:anna`.
fn bare(name: &str) -> Option<&str> {
    KINDS.into_iter().find_map(|kind| name.strip_prefix(kind))
}

/// Sentences, full names and times are left out of the index. A search for such an id reads all blocks.
fn is_id(text: &str) -> bool {
    let is_time = matches!(text.as_bytes(), [_, _, _, _, b'-', _, _, b'-', _, _, b'T', ..]);
    !text.is_empty() && !is_time && !text.contains(' ')
}
