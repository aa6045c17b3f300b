//! One control of a form, as `parts/form.html` draws it, and the texts that it holds.

use serde::Serialize;
use serde_json::Value;
use spalla_shared::field::{Attachment, Field, FieldError, FieldType, Locale};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::{self, TimeZoneRules, WallTime};
use spalla_shared::value::Value as FlowValue;
use std::collections::BTreeMap;

#[derive(Default, Serialize)]
pub struct Control {
    /// In the form.
    pub name: String,
    /// In its object.
    pub key: String,
    /// In the values, such as `visitors/0/name`.
    pub path: String,
    pub title: Option<String>,
    pub description: Option<String>,
    pub unit: Option<String>,
    pub is_required: bool,
    /// It is required, and so is every object around it.
    pub is_always_required: bool,
    pub control: Widget,
    /// What was typed, or the default.
    pub text: String,
    pub choices: Vec<Choice>,
    /// In which times are typed. Empty: that of the building.
    pub zone: String,
    /// Attributes of the `input`, such as `type`.
    pub attributes: BTreeMap<&'static str, String>,
    /// The name of the file that was uploaded.
    pub file_name: Option<String>,
    /// Of a group or a period.
    pub fields: Vec<Control>,
    /// Of a table. The last one is empty.
    pub rows: Vec<Vec<Control>>,
}

#[derive(Serialize)]
pub struct Choice {
    /// The name of its check box or radio button.
    pub name: String,
    pub value: String,
    pub label: Option<String>,
    /// A second line.
    pub detail: Option<String>,
    pub is_chosen: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Widget {
    /// An `input` with its attributes.
    #[default]
    Input,
    /// A text that has several lines.
    Paragraph,
    YesNo,
    /// One check box.
    Check,
    Select,
    /// One of few choices, all visible.
    Radio,
    /// Any number of choices.
    Checks,
    Photo,
    Signature,
    File,
    /// A list with one text or number in each line.
    Lines,
    /// An object with a control for each property.
    Group,
    /// A list of objects with a row for each.
    Table,
    /// Anything else, as YAML.
    Document,
}

impl Control {
    /// The control for a single value of this type that shows `text`. The browser's pickers for days and times hide a text that they
    /// cannot read, so that gets a plain input. A number always does: browsers disagree about `1,234`, and do not tell.
    pub fn single(kind: FieldType, text: String) -> Self {
        let is_day = text.len() == 10 && text.parse::<jiff::civil::Date>().is_ok();
        let (input, more): (&str, &[(&'static str, &str)]) = match kind {
            FieldType::Day if text.is_empty() || is_day => ("date", &[]),
            FieldType::Time if text.is_empty() || WallTime::parse(&text).is_some() => {
                ("datetime-local", if text.matches(':').count() > 1 { &[("step", "1")] } else { &[] })
            }
            FieldType::Plate => ("text", &[("autocapitalize", "characters"), ("spellcheck", "false")]),
            FieldType::Phone => ("tel", &[]),
            FieldType::Email => ("text", &[("inputmode", "email"), ("autocapitalize", "none"), ("spellcheck", "false")]),
            FieldType::Person => ("text", &[("list", "field-people")]),
            FieldType::Device => ("text", &[("list", "field-devices"), ("autocapitalize", "none")]),
            _ => ("text", &[]),
        };
        let control = match kind {
            FieldType::Text if text.contains('\n') => Widget::Paragraph,
            FieldType::YesNo => Widget::YesNo,
            FieldType::Choice => Widget::Select,
            FieldType::Photo => Widget::Photo,
            FieldType::Signature => Widget::Signature,
            FieldType::File => Widget::File,
            _ => Widget::Input,
        };
        let uploaded = FlowValue::from_json(&text).ok().and_then(|value| Attachment::of(&value));
        let attributes = more.iter().copied().chain([("type", input)]).map(|(name, text)| (name, text.to_owned())).collect();
        Self { control, attributes, file_name: uploaded.map(|file| file.name.to_string()), text, ..Self::default() }
    }

    /// A stored value as its control holds it. The text means the same in every language.
    pub fn text_for(kind: FieldType, value: &Value, zone: &str) -> String {
        let text = || Field::new("", kind).text(&FlowValue::from(value), &Locale::in_zone(&rules(zone)));
        match kind {
            FieldType::Time => text().replacen(' ', "T", 1),
            FieldType::Number | FieldType::Period => text(),
            _ => text_of(value),
        }
    }

    /// Adds what a browser would send for it.
    pub(super) fn add_texts(self, typed: &mut BTreeMap<String, String>) {
        for inner in self.fields.into_iter().chain(self.rows.into_iter().flatten()) {
            inner.add_texts(typed);
        }
        if !self.text.is_empty() {
            typed.insert(self.name, self.text);
        }
    }
}

/// The value that somebody means who types `text` in the time zone `zone`.
pub fn read_as(kind: FieldType, text: &str, zone: &str) -> Result<Value, FieldError> {
    let parsed = Field::new("", kind).parse(&FlowValue::from(text), &Locale::in_zone(&rules(zone)))?;
    Ok(Value::from(&parsed))
}

/// A text as it is, `null` as nothing, and anything else as JSON.
pub fn text_of(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// UTC if the zone is unknown.
fn rules(zone: &str) -> TimeZoneRules {
    time_zone::resolve(zone, Timestamp(jiff::Timestamp::now().as_millisecond())).unwrap_or_default()
}
