//! What the columns of a list of people mean. Each step overrules the one before.
//!
//! ```text
//! usual headings -> the company's saved mapping -> the choices of whoever imports -> columns with the same meaning are joined
//! ```

use super::{COLUMNS, row};
use crate::lists::{ListRemark, ListRemarkKind, Sheet, SheetColumn, has_value};
use serde::Serialize;
use spalla_shared::resource::PeopleList;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// Before the name of an attribute in the heading of an export.
pub const ATTRIBUTE_PREFIX: &str = "Attribute: ";
/// The same for a certificate.
pub const CERTIFICATE_PREFIX: &str = "Expires: ";
/// What access often depends on.
const ATTRIBUTE_HEADINGS: &str = "Location|Work location|Job|Job title|Shift|Standort|Schicht";
/// Fields that several columns can have, with what is put between their cells.
const JOINED: [(&str, &str); 8] = [
    ("name", " "),
    ("first_name", " "),
    ("last_name", " "),
    ("department", " "),
    ("roles", "; "),
    ("cards", "; "),
    ("access_groups", "; "),
    ("valid_until", "\n"),
];
/// Whether a card is listed with its facility code depends on the readers, and in India a PIN is a postal code.
const NEVER_GUESSED: [&str; 2] = ["facility_code", "pin"];
/// Fields whose columns stay apart, because each has a name of its own.
const NAMED: [&str; 2] = ["attribute", "certificate"];

/// Why a list cannot be read with its present columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MappingProblem {
    NoKey,
    /// The headings of two columns that cannot be joined.
    Twice(String, String),
}

/// A word in the column for the status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct StatusWord {
    /// In lower case.
    pub key: String,
    pub word: String,
    pub rows: usize,
    /// `None`: it is not known what the word means.
    pub has_access: Option<bool>,
}

/// All that a column can mean.
pub fn fields() -> impl Iterator<Item = &'static str> {
    COLUMNS.into_iter().map(|(field, _)| field).chain(NEVER_GUESSED).chain(NAMED)
}

/// Completes the guesses of the reader, which gives each field one column and each heading one field.
pub fn complete(sheet: &mut Sheet) {
    for column in sheet.columns.iter_mut().filter(|column| column.field.is_none()) {
        let mut prefixes = [ATTRIBUTE_PREFIX, CERTIFICATE_PREFIX].into_iter().zip(NAMED);
        column.field = prefixes.find(|(prefix, _)| column.heading.starts_with(prefix)).map(|(_, field)| field.into());
    }
    // The reader ignores punctuation, and a column "Employee" has names.
    if sheet.heading("id").is_none() {
        let is_number = |heading: &str| heading.ends_with('#') && ["employee", "emp", "file"].contains(&key(heading).as_str());
        if let Some(column) = sheet.columns.iter_mut().find(|column| column.field.is_none() && is_number(&column.heading)) {
            column.field = Some("id".into());
        }
    }
    // An address is the key only if the list has no employee number.
    let addresses: Vec<String> = COLUMNS[0].1.split('|').map(key).filter(|heading| heading.contains("mail")).collect();
    let has_other_key = sheet.heading("id").is_some_and(|heading| !addresses.contains(&key(heading)));
    if has_other_key && sheet.heading("email").is_none() {
        let is_free = |column: &SheetColumn, address: &String| column.field.is_none() && key(&column.heading) == *address;
        if let Some(at) = addresses.iter().find_map(|address| sheet.columns.iter().position(|column| is_free(column, address))) {
            sheet.columns[at].field = Some("email".into());
        }
    }
}

/// For a preview that somebody reads: a nightly import must not begin to store more about people by itself. Suggests attributes, and
/// further columns with last days, such as the end of a contract next to a termination date.
pub fn suggest_more(sheet: &mut Sheet) {
    let last_days = || COLUMNS.into_iter().filter(|(field, _)| *field == "valid_until").flat_map(|(_, headings)| headings.split('|'));
    for column in sheet.columns.iter_mut().filter(|column| column.field.is_none()) {
        if ATTRIBUTE_HEADINGS.split('|').any(|heading| key(heading) == key(&column.heading)) {
            column.field = Some("attribute".into());
        } else if last_days().any(|heading| key(heading) == key(&column.heading)) {
            column.field = Some("valid_until".into());
        }
    }
}

/// Whether this is the list that the mapping was saved for: it has its key.
pub fn is_for(saved: &PeopleList, sheet: &Sheet) -> bool {
    let of_field = |wanted: &str| saved.columns.iter().find(|(_, field)| *field == wanted);
    of_field("id").or_else(|| of_field("email")).is_some_and(|(heading, _)| has_column(sheet, heading))
}

/// Gives the columns their saved meaning, and notes those that the list lacks.
pub fn restore(sheet: &mut Sheet, saved: &PeopleList) {
    choose(sheet, &saved.columns.iter().map(|(heading, field)| (heading.as_str(), field.as_str())).collect::<Vec<_>>());
    let missing = saved.columns.iter().filter(|(heading, field)| !field.is_empty() && !has_column(sheet, heading));
    let remark = ListRemark::of(ListRemarkKind::MissingColumns, missing.map(|(heading, _)| heading.clone()));
    sheet.remarks.extend(remark);
}

/// `chosen`: headings with their fields, which are empty for columns to ignore. Other columns lose these fields. Of several columns with
/// one heading, the first is meant.
pub fn choose(sheet: &mut Sheet, chosen: &[(&str, &str)]) {
    let position = |heading: &str| sheet.columns.iter().position(|column| key(&column.heading) == key(heading));
    let chosen: Vec<(usize, &str)> = chosen.iter().filter_map(|(heading, field)| Some((position(heading)?, *field))).collect();
    for column in &mut sheet.columns {
        column.field.take_if(|own| !NAMED.contains(&own.as_str()) && chosen.iter().any(|(_, field)| *field == own.as_str()));
    }
    for (at, field) in chosen {
        sheet.columns[at].field = fields().find(|known| *known == field).map(Into::into);
    }
}

/// The mapping to save. It keeps the status words that this list happens to lack.
pub fn to_saved(sheet: &Sheet, statuses: &BTreeMap<String, bool>) -> PeopleList {
    let named = sheet.columns.iter().rev().filter(|column| !key(&column.heading).is_empty());
    let columns = named.map(|column| (column.heading.clone(), column.field.clone().unwrap_or_default())).collect();
    PeopleList { columns, statuses: statuses.clone() }
}

pub fn check(sheet: &Sheet) -> Result<(), MappingProblem> {
    if sheet.heading("id").or(sheet.heading("email")).is_none() {
        return Err(MappingProblem::NoKey);
    }
    for field in fields().filter(|field| !NAMED.contains(field) && JOINED.iter().all(|(joined, _)| joined != field)) {
        if let [first, second, ..] = positions(sheet, field)[..] {
            return Err(MappingProblem::Twice(sheet.columns[first].heading.clone(), sheet.columns[second].heading.clone()));
        }
    }
    Ok(())
}

/// The words in the column for the status, in alphabetical order.
pub fn status_words(sheet: &Sheet, statuses: &BTreeMap<String, bool>) -> Vec<StatusWord> {
    let mut words = BTreeMap::new();
    for word in sheet.rows.iter().filter_map(|cells| sheet.row(cells)?.cell("active")) {
        let new = |key: &String| StatusWord { key: key.clone(), word: word.into(), rows: 0, has_access: row::has_access(statuses, word) };
        words.entry(word.to_lowercase()).or_insert_with_key(new).rows += 1;
    }
    words.into_values().collect()
}

/// The first column of each field gets the cells of the others.
pub(super) fn joined(sheet: &Sheet) -> Cow<'_, Sheet> {
    let mut result = Cow::Borrowed(sheet);
    for (field, separator) in JOINED {
        let columns = positions(sheet, field);
        let [first, _, ..] = columns[..] else { continue };
        let result = result.to_mut();
        for row in &mut result.rows {
            row.cells.resize(row.cells.len().max(sheet.columns.len()), String::new());
            let cells = columns.iter().map(|at| std::mem::take(&mut row.cells[*at]));
            let cells: Vec<String> = cells.filter(|cell| has_value(field, cell)).collect();
            row.cells[first] = cells.join(separator);
            if columns.iter().any(|at| row.numeric.contains(at)) {
                row.numeric.push(first);
            }
        }
    }
    result
}

fn positions(sheet: &Sheet, field: &str) -> Vec<usize> {
    (0..sheet.columns.len()).filter(|at| sheet.columns[*at].field.as_deref() == Some(field)).collect()
}

fn has_column(sheet: &Sheet, heading: &str) -> bool {
    sheet.columns.iter().any(|column| key(&column.heading) == key(heading))
}

fn key(heading: &str) -> String {
    heading.to_lowercase().chars().filter(|c| c.is_alphanumeric()).collect()
}
