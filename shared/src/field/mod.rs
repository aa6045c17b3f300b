//! Typed fields: what forms ask for, and what entries and work items hold.
//!
//! Each type has one parser, one comparison, one text and one search form. A parser takes the ordinary spellings of a value and returns
//! its stored form. It never guesses: a spelling with two meanings is read by the [`Locale`], or refused. Parsers are deterministic and
//! return a stored value unchanged, so `apply` may call them again on what a gateway has parsed.
//!
//! | type | stored as |
//! |---|---|
//! | text, choice, email | a string |
//! | yes-no, number | a boolean; a number without its unit |
//! | day, time, period | `2027-01-05`; RFC 3339 in UTC; `{from, until}` with two times |
//! | plate, phone | `MU-L 305`; E.164 |
//! | person, device, entry | the id |
//! | photo, signature, file | `{file, name, type, size}`, see [`Attachment`] |
//! | rows | an array of objects |
//!
//! An empty field is `null`.

mod attachment;
mod calendar;
mod declaration;
mod error;
mod json_schema;
mod locale;
mod number;
mod spelling;
#[cfg(test)]
mod tests;

pub use attachment::{Attachment, PICTURE_TYPES};
pub use declaration::{FIELD_COUNT_MAX, SCHEMA, check};
pub use error::{FieldError, Reason};
pub use json_schema::{FORMATS, Parser, json_type, parse_by_schema, without_formats};
pub use locale::{Locale, PhoneParser};
pub use number::readings as number_readings;
pub use spelling::{is_invisible, tidy};

use crate::card_format::normalise_plate;
use crate::search_text::folded;
use crate::value::{Value, compare_numbers};
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;
use std::sync::Arc;
use utoipa::ToSchema;

/// Characters of a text.
pub const TEXT_LEN_MAX: usize = 4000;
/// Bytes of one file: as many as the body of a request.
pub const FILE_LEN_MAX: usize = 4 << 20;
/// Rows of one field. The value travels in log entries, and its form has a control for each cell.
pub const ROW_COUNT_MAX: usize = 100;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Field {
    #[schema(value_type = String)]
    pub name: Arc<str>,
    #[serde(rename = "type", default)]
    pub kind: FieldType,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub title: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub help: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub required: bool,
    /// The value is personal data.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub personal: bool,
    /// Of a number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub unit: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub choices: Vec<Arc<str>>,
    /// The fields of each row.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(no_recursion)]
    pub columns: Vec<Field>,
    /// The register to which a field of the type `entry` points.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub register: Option<Arc<str>>,
    /// An expression over the other fields of an entry. Such a field is shown, and never asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub formula: Option<Arc<str>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FieldType {
    #[default]
    Text,
    YesNo,
    Choice,
    Number,
    Day,
    Time,
    Period,
    Plate,
    Phone,
    Email,
    Person,
    Device,
    Photo,
    Signature,
    File,
    Rows,
    Entry,
}

/// Parses an object with a value for each name. The result has the names that `typed` has, except those of formulas, whose values are
/// ignored. `null` counts as an empty object.
///
/// # Errors
/// One for each unknown name, each empty required field, and each value that its field refuses.
pub fn parse_all(fields: &[Field], typed: &Value, locale: &Locale) -> Result<Value, Vec<FieldError>> {
    if !matches!(typed, Value::Object(_) | Value::Null) {
        return Err(vec![FieldError { field: "".into(), reason: Reason::NotFields }]);
    }
    let mut values = Vec::new();
    let mut errors = Vec::new();
    for field in fields.iter().filter(|field| field.formula.is_none()) {
        let given = typed.get(&field.name);
        match field.parse(given.unwrap_or(&Value::Null), locale) {
            Ok(Value::Null) if field.required => errors.push(field.error(Reason::Required)),
            Ok(value) if given.is_some() => values.push((&*field.name, value)),
            Ok(_) => {}
            Err(error) => errors.push(error),
        }
    }
    let names = typed.as_object().into_iter().flat_map(|object| object.keys());
    for name in names.filter(|name| !fields.iter().any(|field| *field.name == ***name)).take(FIELD_COUNT_MAX) {
        let known = fields.iter().map(|field| field.name.clone()).collect();
        errors.push(FieldError { field: Arc::from(&**name), reason: Reason::Unknown(known) });
    }
    if errors.is_empty() { Ok(Value::object(values)) } else { Err(errors) }
}

impl Field {
    pub fn new(name: &str, kind: FieldType) -> Self {
        Self { name: name.into(), kind, ..Self::default() }
    }

    /// Its title, or else its name.
    pub fn label(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.name)
    }

    /// The stored form of what was typed; `null` if it is empty, even for a required field.
    pub fn parse(&self, typed: &Value, locale: &Locale) -> Result<Value, FieldError> {
        if is_blank(typed) {
            return Ok(Value::Null);
        }
        let parsed = match self.kind {
            FieldType::Text => spelling::text(typed),
            FieldType::YesNo => spelling::yes_no(typed),
            FieldType::Choice => spelling::choice(typed, &self.choices),
            FieldType::Number => number::parse(typed, self.unit.as_ref(), locale),
            FieldType::Day => calendar::day(typed, locale),
            FieldType::Time => calendar::time(typed, locale),
            FieldType::Period => calendar::period(typed, locale),
            FieldType::Plate => spelling::plate(typed),
            FieldType::Phone => spelling::phone(typed, locale),
            FieldType::Email => spelling::email(typed),
            FieldType::Person => spelling::id(typed).ok_or(Reason::NotPerson),
            FieldType::Device => spelling::id(typed).ok_or(Reason::NotDevice),
            FieldType::Entry => spelling::id(typed).ok_or(Reason::NotEntry),
            FieldType::Photo | FieldType::Signature | FieldType::File => attachment::parse(typed, self.kind),
            FieldType::Rows => return self.parse_rows(typed, locale),
        };
        parsed.map_err(|reason| self.error(reason))
    }

    /// The order of a column. Spellings of one value are equal, and an empty value comes first. It is a total order over all values:
    /// those that the field refuses come last.
    pub fn compare(&self, a: &Value, b: &Value) -> Ordering {
        match (self.parse(a, &Locale::plain()), self.parse(b, &Locale::plain())) {
            (Ok(a), Ok(b)) => self.compare_stored(&a, &b),
            (Ok(_), Err(_)) => Ordering::Less,
            (Err(_), Ok(_)) => Ordering::Greater,
            (Err(_), Err(_)) => a.to_text().cmp(&b.to_text()),
        }
    }

    /// Of a value, or of a query: a value matches if its form contains that of the query. Only an empty text has an empty form. Different
    /// values can have the same form, so [`Self::compare`] decides about equality.
    pub fn search_form(&self, value: &Value) -> String {
        let plain = Locale::plain();
        let text = match self.parse(value, &plain) {
            Ok(parsed) if self.kind == FieldType::Number && !parsed.is_null() => parsed.to_json(),
            Ok(parsed) => self.text(&parsed, &plain),
            Err(_) => value.to_text().to_string(),
        };
        let text = folded(&tidy(&text));
        let form: String = match self.kind {
            FieldType::Plate => text.chars().filter(|letter| !matches!(letter, ' ' | '-' | '.' | '·')).collect(),
            // A national number begins with a 0 that the stored one does not have.
            FieldType::Phone if spelling::is_written_like_phone(&text) => {
                text.replace("(0)", "").chars().filter(char::is_ascii_digit).skip_while(|digit| *digit == '0').collect()
            }
            _ => return text,
        };
        if form.is_empty() { text } else { form }
    }

    /// A stored value for people. [`Self::parse`] reads it back in the same locale, except for files and rows; times lose their
    /// milliseconds.
    pub fn text(&self, value: &Value, locale: &Locale) -> String {
        let text = match (self.kind, value) {
            (_, Value::Null) => Some(String::new()),
            (FieldType::YesNo, Value::Bool(is_yes)) => Some(locale.yes_or_no(*is_yes).to_owned()),
            (FieldType::Number, _) => number::text(value, self.unit.as_deref(), locale),
            (FieldType::Time, _) => calendar::time_text(value, locale),
            (FieldType::Period, _) => calendar::period_text(value, locale),
            (FieldType::Photo | FieldType::Signature | FieldType::File, _) => Attachment::of(value).map(|file| file.name.to_string()),
            (FieldType::Rows, Value::Array(rows)) => Some(rows.iter().map(|row| self.row_text(row, locale)).collect::<Vec<_>>().join("; ")),
            _ => None,
        };
        text.unwrap_or_else(|| value.to_text().to_string())
    }

    pub fn error(&self, reason: Reason) -> FieldError {
        FieldError { field: self.name.clone(), reason }
    }

    /// Empty rows are left out. An error names its cell as `lines/0/weight`.
    fn parse_rows(&self, typed: &Value, locale: &Locale) -> Result<Value, FieldError> {
        let decoded = typed.as_str().and_then(|text| Value::from_json(text).ok());
        let rows = decoded.as_ref().unwrap_or(typed).as_array().ok_or_else(|| self.error(Reason::NotRows))?;
        let mut parsed = Vec::new();
        for (index, row) in rows.iter().enumerate() {
            let cells = row.as_object().ok_or_else(|| self.error(Reason::NotRows))?;
            if cells.values().all(is_blank) {
                continue;
            }
            if parsed.len() == ROW_COUNT_MAX {
                return Err(self.error(Reason::TooManyRows));
            }
            let row = parse_all(&self.columns, row, locale).map_err(|errors| match errors.into_iter().next() {
                Some(FieldError { field, reason }) => FieldError { field: format!("{}/{index}/{field}", self.name).into(), reason },
                None => self.error(Reason::NotRows),
            })?;
            parsed.push(row);
        }
        Ok(if parsed.is_empty() { Value::Null } else { Value::array(parsed) })
    }

    fn row_text(&self, row: &Value, locale: &Locale) -> String {
        let cells = self.columns.iter().filter_map(|column| Some(column.text(row.get(&column.name)?, locale)));
        cells.filter(|cell| !cell.is_empty()).collect::<Vec<_>>().join(", ")
    }

    fn compare_stored(&self, a: &Value, b: &Value) -> Ordering {
        if a.is_null() || b.is_null() {
            return b.is_null().cmp(&a.is_null());
        }
        let by = |key: &dyn Fn(&str) -> Option<String>| key(&a.to_text()).cmp(&key(&b.to_text()));
        match self.kind {
            FieldType::Number => compare_numbers(a, b).unwrap_or(Ordering::Equal),
            FieldType::Text | FieldType::Email => by(&|text| Some(spelling::comparable(text))),
            FieldType::Plate => by(&normalise_plate),
            FieldType::Choice => {
                let place = |value: &Value| self.choices.iter().position(|choice| Some(&**choice) == value.as_str());
                place(a).cmp(&place(b))
            }
            FieldType::Photo | FieldType::Signature | FieldType::File => {
                a.get("file").and_then(Value::as_str).cmp(&b.get("file").and_then(Value::as_str))
            }
            FieldType::Rows => self.compare_rows(a.as_array().unwrap_or_default(), b.as_array().unwrap_or_default()),
            // Their stored forms sort as text.
            FieldType::YesNo
            | FieldType::Day
            | FieldType::Time
            | FieldType::Period
            | FieldType::Phone
            | FieldType::Person
            | FieldType::Device
            | FieldType::Entry => a.to_text().cmp(&b.to_text()),
        }
    }

    fn compare_rows(&self, a: &[Value], b: &[Value]) -> Ordering {
        for (row_a, row_b) in a.iter().zip(b) {
            for column in &self.columns {
                let [cell_a, cell_b] = [row_a, row_b].map(|row| row.get(&column.name).cloned().unwrap_or_default());
                let order = column.compare_stored(&cell_a, &cell_b);
                if order != Ordering::Equal {
                    return order;
                }
            }
        }
        a.len().cmp(&b.len())
    }
}

impl FieldType {
    /// As in a declaration.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::YesNo => "yes-no",
            Self::Choice => "choice",
            Self::Number => "number",
            Self::Day => "day",
            Self::Time => "time",
            Self::Period => "period",
            Self::Plate => "plate",
            Self::Phone => "phone",
            Self::Email => "email",
            Self::Person => "person",
            Self::Device => "device",
            Self::Photo => "photo",
            Self::Signature => "signature",
            Self::File => "file",
            Self::Rows => "rows",
            Self::Entry => "entry",
        }
    }

    /// Whether its value is an [`Attachment`].
    pub fn is_attachment(self) -> bool {
        matches!(self, Self::Photo | Self::Signature | Self::File)
    }
}

/// Whether a value is what an empty control sends.
fn is_blank(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.chars().all(|letter| letter.is_whitespace() || spelling::is_invisible(letter)),
        Value::Array(items) => items.iter().all(is_blank),
        Value::Object(fields) => fields.values().all(is_blank),
        Value::Bool(_) | Value::Int(_) | Value::Float(_) => false,
    }
}
