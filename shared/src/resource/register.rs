//! A register: a typed list, such as of permits. An entry is master data, or the thing that one instance of a flow is about.

use super::Declaration;
use crate::expression::Expression;
use crate::field::{self, Field, FieldType};
use crate::flow::Diagnostic;
use crate::id::RoleName;
use crate::time::parse_duration_ms;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::Arc;

/// Two years: an inspector asks for the last whole year.
pub const ENTRIES_KEPT_DAYS_DEFAULT: u32 = 730;
/// In the input of a flow, it selects the building.
const RESERVED_NAME: &str = "site";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Register {
    pub name: Arc<str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<Arc<str>>,
    /// The role that gets what has stopped or is late, and repairs it. Without one, the operators do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<RoleName>,
    /// The field by which people know an entry. In master data, no two entries of a building have the same value.
    pub key: Arc<str>,
    pub fields: Vec<Field>,
    /// The fields that are asked for a new entry; empty: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub form: Vec<Arc<str>>,
    /// Roles that see the entries, besides owner and editors; empty: whoever has the permission `view`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub viewers: Vec<RoleName>,
    /// Roles that add entries and change master data.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub editors: Vec<RoleName>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<RegisterTarget>,
    /// How long the values of a closed entry are kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept_days: Option<u32>,
}

/// How long an entry should take as a whole.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RegisterTarget {
    /// The title of a stage. The time runs from when an entry first leaves it; without one, from its opening.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Arc<str>>,
    /// An ISO 8601 duration.
    pub within: Arc<str>,
}

impl Register {
    pub fn label(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.name)
    }

    pub fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| *field.name == *name)
    }

    /// The fields that are asked for a new entry.
    pub fn form_fields(&self) -> Vec<Field> {
        if self.form.is_empty() {
            return self.fields.iter().filter(|field| field.formula.is_none()).cloned().collect();
        }
        self.form.iter().filter_map(|name| self.field(name)).cloned().collect()
    }

    pub fn target_ms(&self) -> Option<u64> {
        parse_duration_ms(&self.target.as_ref()?.within)
    }

    /// The stage that an entry must leave before its time runs.
    pub fn stage_before_start(&self) -> Option<&str> {
        self.target.as_ref()?.after.as_deref()
    }

    fn check_names(&self) -> Vec<(String, String)> {
        let names: Vec<&str> = self.fields.iter().map(|field| &*field.name).collect();
        let unknown = |name: &str| format!("there is no field `{name}`; use one of {}", names.join(", "));
        let mut mistakes = Vec::new();
        match self.field(&self.key).map(|field| field.kind) {
            None => mistakes.push(("/key".to_owned(), unknown(&self.key))),
            Some(FieldType::Photo | FieldType::Signature | FieldType::File | FieldType::Rows | FieldType::YesNo) => {
                mistakes.push(("/key".to_owned(), format!("`{}` cannot name an entry; use a field such as a text or a plate", self.key)));
            }
            Some(_) => {}
        }
        for (index, name) in self.form.iter().enumerate() {
            match self.field(name) {
                None => mistakes.push((format!("/form/{index}"), unknown(name))),
                Some(field) if field.formula.is_some() => {
                    mistakes.push((format!("/form/{index}"), format!("`{name}` has a formula; remove it from `form`")));
                }
                Some(_) => {}
            }
        }
        if let Some(index) = names.iter().position(|name| *name == RESERVED_NAME) {
            mistakes.push((format!("/fields/{index}/name"), format!("`{RESERVED_NAME}` is the building of an entry; choose another name")));
        }
        mistakes
    }

    fn check_formulas(&self) -> Vec<(String, String)> {
        let mut mistakes = Vec::new();
        for (index, field) in self.fields.iter().enumerate() {
            let message = match field.formula.as_deref().map(Expression::parse) {
                Some(Err(error)) => format!("the formula is not an expression: {error}; write it like `.gross - .tare`"),
                Some(Ok(formula)) if !formula.variables().is_empty() => "a formula has no variables; read a field with `.NAME`".to_owned(),
                _ => continue,
            };
            mistakes.push((format!("/fields/{index}/formula"), message));
        }
        mistakes
    }
}

impl Declaration for Register {
    fn schema() -> String {
        include_str!("register.json").replace("\"FIELD\"", field::SCHEMA)
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let mut mistakes = field_mistakes(&self.fields);
        mistakes.extend(self.check_names());
        mistakes.extend(self.check_formulas());
        if self.target.is_some() && self.target_ms().is_none_or(|millis| millis == 0) {
            mistakes.push(("/target/within".to_owned(), "the target is not a duration; write it like PT90M".to_owned()));
        }
        mistakes.into_iter().map(diagnostic).collect()
    }
}

/// The pointers and texts of the mistakes in the key `fields` of a resource.
pub(super) fn field_mistakes(fields: &[Field]) -> Vec<(String, String)> {
    field::check(fields).into_iter().map(|(pointer, text)| (format!("/fields{pointer}"), text)).collect()
}

/// The text has the problem, and after its last semicolon the fix.
pub(super) fn diagnostic((pointer, text): (String, String)) -> Diagnostic {
    let (message, suggestion) = text.rsplit_once("; ").unwrap_or((&text, ""));
    Diagnostic::error("bad-value", pointer, message).suggest(suggestion)
}
