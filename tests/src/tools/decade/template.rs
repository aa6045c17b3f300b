//! A recorded value in which everything that differs from one card or visit to the next is a slot.

use super::people;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::LazyLock;

/// The employee and the guest of the recording.
pub const RECORDED_PERSON: usize = 0;
/// Shorter runs of hex digits occur in words.
const ID_LEN_MIN: usize = 16;
const TIME_LEN: usize = "2026-01-05T08:00:30.859Z".len();
/// In the order of [`super::sample::groups`].
const ENTRY_PREFIXES: [&str; 2] = ["mesh.", "site:hq."];

#[derive(Clone, Debug, PartialEq)]
pub enum Slot {
    Employee,
    EmployeeName,
    Badge,
    Guest,
    GuestEmail,
    Company,
    /// Also the beginning of the name of its reader.
    Door,
    Rule,
    /// Any id or hash, with its recorded text.
    Id(String),
    Time(Timestamp),
    /// The index of a log entry of a group, as in the id of an effect.
    Entry(usize, u64),
}

pub enum Template {
    Fixed(Value),
    /// A position in the list of slots.
    Slot(usize),
    Text(Vec<Template>),
    Array(Vec<Template>),
    Object(Vec<(String, Template)>),
}

impl Template {
    /// Appends the slots that `slots` does not have yet.
    pub fn of(value: &Value, slots: &mut Vec<Slot>) -> Self {
        let template = if let Some(text) = value.as_str() {
            Self::of_text(text, slots)
        } else if let Some(items) = value.as_array() {
            Self::Array(items.iter().map(|item| Self::of(item, slots)).collect())
        } else if let Some(fields) = value.as_object() {
            Self::Object(fields.iter().map(|(name, field)| (name.to_string(), Self::of(field, slots))).collect())
        } else {
            Self::Fixed(value.clone())
        };
        if template.has_slots() { template } else { Self::Fixed(value.clone()) }
    }

    fn of_text(text: &str, slots: &mut Vec<Slot>) -> Self {
        let mut parts = Vec::new();
        let mut fixed_from = 0;
        for (position, _) in text.char_indices() {
            let (before, rest) = text.split_at(position);
            if position >= fixed_from
                && let Some((slot, len)) = find_slot(before, rest)
            {
                if position > fixed_from {
                    parts.push(Self::Fixed(before[fixed_from..].into()));
                }
                if !slots.contains(&slot) {
                    slots.push(slot.clone());
                }
                parts.extend(slots.iter().position(|known| *known == slot).map(Self::Slot));
                fixed_from = position + len;
            }
        }
        if fixed_from < text.len() {
            parts.push(Self::Fixed(text[fixed_from..].into()));
        }
        if parts.len() == 1 { parts.remove(0) } else { Self::Text(parts) }
    }

    fn has_slots(&self) -> bool {
        match self {
            Self::Fixed(_) => false,
            Self::Slot(_) => true,
            Self::Text(parts) | Self::Array(parts) => parts.iter().any(Self::has_slots),
            Self::Object(fields) => fields.iter().any(|(_, field)| field.has_slots()),
        }
    }

    /// `texts` has the text of each slot.
    pub fn fill(&self, texts: &[Value]) -> Value {
        match self {
            Self::Fixed(value) => value.clone(),
            Self::Slot(position) => texts[*position].clone(),
            Self::Text(parts) => {
                let mut text = String::with_capacity(64);
                parts.iter().for_each(|part| text.push_str(part.fill(texts).as_str().unwrap_or_default()));
                Value::string(text)
            }
            Self::Array(items) => Value::array(items.iter().map(|item| item.fill(texts)).collect()),
            Self::Object(fields) => Value::object(fields.iter().map(|(name, field)| (name, field.fill(texts)))),
        }
    }
}

/// The slot with which `rest` begins, and its length.
fn find_slot(before: &str, rest: &str) -> Option<(Slot, usize)> {
    static NAMES: LazyLock<[(Slot, String); 5]> = LazyLock::new(|| {
        [
            (Slot::Employee, people::employee_id(RECORDED_PERSON)),
            (Slot::EmployeeName, people::name(RECORDED_PERSON)),
            (Slot::Guest, people::guest_name(RECORDED_PERSON)),
            (Slot::GuestEmail, people::guest_email(RECORDED_PERSON)),
            (Slot::Company, people::company(RECORDED_PERSON)),
        ]
    });
    if let Some((slot, name)) = NAMES.iter().find(|(_, name)| rest.starts_with(name)) {
        return Some((slot.clone(), name.len()));
    }
    if rest.starts_with(crate::entrance::DOOR) && (before.ends_with("hq/") || before.ends_with("/devices/")) {
        return Some((Slot::Door, crate::entrance::DOOR.len()));
    }
    if before.is_empty() && rest == "staff" {
        return Some((Slot::Rule, rest.len()));
    }
    if let Some(time) = rest.get(..TIME_LEN).and_then(Timestamp::parse_rfc3339) {
        return Some((Slot::Time(time), TIME_LEN));
    }
    let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
    if let Some(group) = ENTRY_PREFIXES.iter().position(|prefix| before.ends_with(prefix))
        && let Ok(index) = rest[..digits].parse()
    {
        return Some((Slot::Entry(group, index), digits));
    }
    let len = rest.bytes().take_while(u8::is_ascii_hexdigit).count();
    (len >= ID_LEN_MIN).then(|| (if before.ends_with("card-") { Slot::Badge } else { Slot::Id(rest[..len].into()) }, len))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_names_and_times_become_slots_and_the_rest_stays() {
        let recorded = serde_json::json!({
            "a": ["user:".to_owned() + &people::employee_id(RECORDED_PERSON), "hq/entrance-reader", "main-entrance", 7, ""],
            "b": "site:hq.87-1 of 51e31c42cf11c4a3 at 2026-01-05T08:00:30.859Z",
            "c": "visitor-51e31c42cf11c4a3",
        });
        let mut slots = Vec::new();
        let template = Template::of(&Value::from_json(&recorded.to_string()).unwrap(), &mut slots);
        assert_eq!(slots[..4], [Slot::Employee, Slot::Door, Slot::Entry(1, 87), Slot::Id("51e31c42cf11c4a3".into())]);
        let filled = template.fill(&["P", "D", "9", "I", "T"].map(Value::from)).to_json();
        assert_eq!(filled, r#"{"a":["user:P","hq/D-reader","main-entrance",7,""],"b":"site:hq.9-1 of I at T","c":"visitor-I"}"#);
    }
}
