//! Finds the few rows that can name one of many people. Each erasure has its own salt, so a text costs a hash for each of them. Most texts
//! of a history repeat, and are checked once.

use crate::erased_rows::NamingRow;
use spalla_shared::erasure::Erasure;
use spalla_shared::value::Value;
use std::collections::HashSet;

/// Bounds the memory for remembered texts to about 15 MB.
const TEXTS_MAX: usize = 100_000;
const TEXT_LEN_MAX: usize = 128;

pub struct NameFilter<'a> {
    erasures: Vec<&'a Erasure>,
    /// Texts that name none of them.
    unrelated: HashSet<Box<str>>,
}

impl<'a> NameFilter<'a> {
    pub fn new(erasures: Vec<&'a Erasure>) -> Self {
        Self { erasures, unrelated: HashSet::new() }
    }

    /// False only if none of the erasures would change the row.
    pub fn matches(&mut self, row: &NamingRow) -> bool {
        self.matches_value(&row.content())
    }

    fn matches_value(&mut self, value: &Value) -> bool {
        match value {
            Value::String(text) => self.matches_text(text),
            Value::Int(number) => self.matches_text(&number.to_string()),
            Value::Array(items) => items.iter().any(|item| self.matches_value(item)),
            Value::Object(fields) => fields.iter().any(|(key, value)| self.matches_text(key) || self.matches_value(value)),
            _ => false,
        }
    }

    fn matches_text(&mut self, text: &str) -> bool {
        if self.unrelated.contains(text) {
            return false;
        }
        // A shared id stays in a text, but not as a number.
        if self.erasures.iter().any(|erasure| erasure.erase_text(text).is_some() || erasure.is_id_shared && erasure.is_person(text)) {
            return true;
        }
        if self.unrelated.len() >= TEXTS_MAX {
            self.unrelated.clear();
        }
        if text.len() <= TEXT_LEN_MAX {
            self.unrelated.insert(text.into());
        }
        false
    }
}
