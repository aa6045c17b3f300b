//! The settings that a flow declares under `spalla/settings`: the values that adapt it to a building.
//!
//! This module knows the form of each value. Whether the door or role that a value names exists is checked by `validation::settings`.

use crate::field::{Field, FieldType, Locale};
use crate::schema;
use crate::suggest;
use crate::value::Value;
use std::sync::Arc;

/// Settings of one flow: more than fit on a form.
pub const SETTINGS_MAX: usize = 100;
/// Characters of a value with `format: text`: a document of several pages, such as house rules.
pub const TEXT_LEN_MAX: usize = 20_000;
/// Characters of any other text.
pub const LINE_LEN_MAX: usize = 1_000;
/// Items of a list: as many as an area has doors.
pub const ITEMS_MAX: usize = 1_000;

/// The settings of a flow, in the order of its form.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SettingsSchema {
    pub settings: Vec<Setting>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Setting {
    pub name: Arc<str>,
    pub title: Arc<str>,
    pub description: Arc<str>,
    /// The type of the value, or of each item of a list.
    pub kind: SettingKind,
    pub is_list: bool,
    /// The flow does not start in a building without a value.
    pub is_required: bool,
    /// Null: none.
    pub default: Value,
    /// The values of `enum`, each with its text for people.
    pub choices: Vec<(Value, Arc<str>)>,
    /// The JSON Schema of the value, without the keywords and formats that only settings have.
    pub schema: Value,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SettingKind {
    Boolean,
    Integer,
    Number,
    /// One line of text.
    Line,
    /// `format: text`: several lines.
    Text,
    /// `format: time`: `HH:MM`.
    Time,
    Reference(Reference),
}

/// What a text names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reference {
    Site,
    Device,
    /// A device that can open something.
    Door,
    Area,
    /// An area or a door.
    Place,
    Role,
    Person,
    Pool,
    Connection,
}

impl Reference {
    pub const ALL: [Self; 9] =
        [Self::Site, Self::Device, Self::Door, Self::Area, Self::Place, Self::Role, Self::Person, Self::Pool, Self::Connection];

    /// The value of `format`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Site => "site",
            Self::Device => "device",
            Self::Door => "door",
            Self::Area => "area",
            Self::Place => "place",
            Self::Role => "role",
            Self::Person => "person",
            Self::Pool => "pool",
            Self::Connection => "connection",
        }
    }
}

impl SettingKind {
    /// The formats that only settings have.
    pub fn formats() -> impl Iterator<Item = (&'static str, Self)> + Clone {
        let references = Reference::ALL.into_iter().map(|reference| (reference.as_str(), Self::Reference(reference)));
        references.chain([("text", Self::Text), ("time", Self::Time)])
    }

    /// The JSON type, or the format.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Boolean => "boolean",
            Self::Integer => "integer",
            Self::Number => "number",
            Self::Line => "string",
            Self::Text => "text",
            Self::Time => "time",
            Self::Reference(reference) => reference.as_str(),
        }
    }

    /// The value that somebody means who types `text`. A text that is no value of this type stays a text, for [`Setting::check`].
    pub fn parse(self, text: &str) -> Value {
        let text = text.trim();
        match self {
            Self::Boolean | Self::Integer | Self::Number => Value::from_json(text).unwrap_or_else(|_| Value::from(text)),
            Self::Text => Value::from(text.replace("\r\n", "\n")),
            Self::Line | Self::Time | Self::Reference(_) => Value::from(text),
        }
    }
}

impl SettingsSchema {
    pub fn get(&self, name: &str) -> Option<&Setting> {
        self.settings.iter().find(|setting| *setting.name == *name)
    }

    /// Whether `call: NAME.OPERATION` calls the connection that the setting `name` chooses.
    pub fn chooses_connection(&self, name: &str) -> bool {
        self.get(name).is_some_and(|setting| setting.kind == SettingKind::Reference(Reference::Connection) && !setting.is_list)
    }

    /// The setting `name`. The error suggests another name.
    pub fn find(&self, name: &str) -> Result<&Setting, String> {
        self.get(name).ok_or_else(|| format!("the flow has no setting `{name}`; {}", self.hint(name)))
    }

    /// What to write instead of a name that is not a setting.
    pub fn hint(&self, name: &str) -> String {
        let hint = suggest::hint(name, self.settings.iter().map(|setting| &*setting.name));
        hint.unwrap_or_else(|| "its settings are declared under `spalla/settings` in its metadata".into())
    }

    /// Reads `NAME=VALUE` of a command line. The items of a list are separated by commas; nothing after `=` is null.
    pub fn parse_assignment(&self, assignment: &str) -> Result<(Arc<str>, Value), String> {
        let (name, text) = assignment.split_once('=').ok_or_else(|| format!("`{assignment}` has no `=`; write NAME=VALUE"))?;
        let setting = self.find(name.trim())?;
        Ok((setting.name.clone(), setting.parse(text)))
    }
}

impl Setting {
    /// The value that somebody means who types `text`: null for nothing, and a list for items with commas or line breaks between them.
    pub fn parse(&self, text: &str) -> Value {
        if text.trim().is_empty() {
            return Value::Null;
        }
        if !self.is_list {
            return self.parse_item(text);
        }
        Value::array(text.split([',', '\n']).filter(|item| !item.trim().is_empty()).map(|item| self.parse_item(item)).collect())
    }

    fn parse_item(&self, text: &str) -> Value {
        let kind = FieldType::of_format(self.schema.get("items").unwrap_or(&self.schema));
        let parsed = kind.and_then(|kind| Field::new(&self.name, kind).parse(&Value::from(text), &Locale::plain()).ok());
        parsed.unwrap_or_else(|| self.kind.parse(text))
    }

    /// Checks the form of a value. Null, which means no value, is always valid.
    pub fn check(&self, value: &Value) -> Result<(), String> {
        if value.is_null() {
            return Ok(());
        }
        if let Some(violation) = schema::validate(&self.schema, value).err().and_then(|violations| violations.into_iter().next()) {
            let item = violation.pointer.strip_prefix('/').and_then(|index| index.parse::<usize>().ok());
            return Err(item.map_or_else(|| violation.message.clone(), |index| format!("item {} {}", index + 1, violation.message)));
        }
        if items(value).len() > ITEMS_MAX {
            return Err(format!("must have at most {ITEMS_MAX} items"));
        }
        items(value).iter().filter_map(Value::as_str).try_for_each(|text| self.check_text(text))
    }

    fn check_text(&self, text: &str) -> Result<(), String> {
        let (is_text, len) = (self.kind == SettingKind::Text, text.chars().count());
        let len_max = if is_text { TEXT_LEN_MAX } else { LINE_LEN_MAX };
        if len > len_max {
            return Err(format!("must have at most {len_max} characters, has {len}"));
        }
        if !is_text && text.contains(char::is_control) {
            return Err("must be one line of text".into());
        }
        if self.kind == SettingKind::Time && !is_time(text) {
            return Err(format!("`{text}` is not a time of day; write HH:MM, e.g. `07:30`"));
        }
        Ok(())
    }

    /// The things that `value` names. Empty if the setting is no reference.
    pub fn names<'a>(&self, value: &'a Value) -> impl Iterator<Item = (Reference, &'a str)> + use<'a> {
        let reference = if let SettingKind::Reference(reference) = self.kind { Some(reference) } else { None };
        items(value).iter().filter_map(move |item| reference.zip(item.as_str()))
    }
}

/// Whether a value counts as not given: null, an empty text or an empty list.
pub fn is_empty(value: &Value) -> bool {
    value.is_null() || value.as_str() == Some("") || value.as_array().is_some_and(<[Value]>::is_empty)
}

fn items(value: &Value) -> &[Value] {
    value.as_array().unwrap_or(std::slice::from_ref(value))
}

fn is_time(text: &str) -> bool {
    let is_below = |part: &str, limit: u8| {
        part.len() == 2 && part.bytes().all(|byte| byte.is_ascii_digit()) && part.parse::<u8>().is_ok_and(|number| number < limit)
    };
    text.split_once(':').is_some_and(|(hour, minute)| is_below(hour, 24) && is_below(minute, 60))
}
