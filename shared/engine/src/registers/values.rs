//! The values of an entry, and what is derived from them: formulas, the label, and the text that a search reads.

use crate::core::local_time::{self, AppliedTimeZone};
use crate::entry_budget::EntryBudget;
use crate::state::State;
use crate::state::register::{ChangedValue, RegisterEntry};
use spalla_shared::expression::Expression;
use spalla_shared::field::{Field, FieldType, Locale};
use spalla_shared::id::SiteId;
use spalla_shared::resource::Register;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::time_zone::{TimeZoneRules, WallTime};
use spalla_shared::unicode::Letter;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Bytes of all values of an entry.
const VALUES_SIZE_MAX: usize = 32 * 1024;
const LABEL_LEN_MAX: usize = 100;

pub(super) fn zone_of(state: &State, site: Option<&SiteId>) -> AppliedTimeZone {
    site.map_or_else(|| local_time::of_flow(state, None), |site| local_time::of_site(state, site))
}

/// Puts the given values into the entry, and returns what has changed. After an error, which names the field, the entry is unusable.
pub(super) fn set(state: &State, register: &Register, entry: &mut RegisterEntry, given: &Value) -> Result<Vec<ChangedValue>, String> {
    let given = given.as_object().ok_or("the values must be an object with the names of fields")?;
    let zone = zone_of(state, entry.site.as_ref());
    let locale = Locale::in_zone(&zone.rules);
    let before = entry.values.clone();
    for (name, typed) in given.iter() {
        let field = register.field(name).ok_or_else(|| unknown_field(register, name))?;
        if field.formula.is_some() {
            return Err(format!("`{name}` has a formula; change the fields that it reads"));
        }
        let value = field.parse(typed, &locale).map_err(|error| error.to_string())?;
        if value.is_null() && (field.name == register.key || field.required) && !entry.value(name).is_null() {
            return Err(format!("`{name}` cannot be emptied; give it another value"));
        }
        put(entry, field, value);
    }
    compute_formulas(register, entry, &before);
    if entry.values.size() > VALUES_SIZE_MAX {
        return Err(format!("the values are larger than {VALUES_SIZE_MAX} bytes; put long texts into a field of the type `file`"));
    }
    describe(register, entry, &locale);
    let change = |field: &Field| {
        let from = before.get(&field.name).cloned().unwrap_or_default();
        let to = entry.value(&field.name).clone();
        (from != to).then(|| ChangedValue { field: field.name.clone(), from, to })
    };
    Ok(register.fields.iter().filter_map(change).collect())
}

pub(super) fn unknown_field(register: &Register, name: &str) -> String {
    let names: Vec<&str> = register.fields.iter().map(|field| &*field.name).collect();
    format!("the register `{}` has no field `{name}`; use one of {}", register.name, names.join(", "))
}

pub(super) fn put(entry: &mut RegisterEntry, field: &Field, value: Value) {
    let Value::Object(values) = &mut entry.values else { return };
    if value.is_null() {
        Arc::make_mut(values).remove(&field.name);
    } else {
        Arc::make_mut(values).insert(field.name.clone().into(), value);
    }
}

/// In the order of the fields. A formula that fails, as one does while its inputs are empty, leaves its field empty. A value changes only
/// with the fields that it is computed from: somebody may have signed it before the formula was changed.
fn compute_formulas(register: &Register, entry: &mut RegisterEntry, before: &Value) {
    let mut budget = EntryBudget::new();
    for field in &register.fields {
        let Some(formula) = field.formula.as_deref().and_then(|formula| Expression::parse(formula).ok()) else { continue };
        let mut compute = |values: &Value| field.parse(&budget.evaluate(&formula, values, &[]).ok()?, &Locale::plain()).ok();
        let result = compute(&entry.values);
        if entry.value(&field.name).is_null() || result != compute(before) {
            put(entry, field, result.unwrap_or_default());
        }
    }
}

pub(super) fn describe(register: &Register, entry: &mut RegisterEntry, locale: &Locale) {
    let label = register.field(&register.key).map(|key| key.text(entry.value(&key.name), locale)).unwrap_or_default();
    entry.label = label.chars().take(LABEL_LEN_MAX).collect::<String>().into();
    let searched = register.fields.iter().filter(|field| is_searched(field) && !entry.value(&field.name).is_null());
    entry.search = searched.map(|field| field.search_form(entry.value(&field.name))).collect::<Vec<_>>().join("\n").into();
}

pub(super) fn is_searched(field: &Field) -> bool {
    !field.kind.is_attachment() && !matches!(field.kind, FieldType::YesNo | FieldType::Time | FieldType::Period | FieldType::Entry)
}

/// The time that a field stands for: a day from its first moment until the next day.
pub(super) fn span(value: &Value, zone: &TimeZoneRules) -> Option<(Timestamp, Timestamp)> {
    if let Some((from, until)) = value.get("from").zip(value.get("until")) {
        return Timestamp::parse_rfc3339(from.as_str()?).zip(Timestamp::parse_rfc3339(until.as_str()?));
    }
    let text = value.as_str()?;
    if let Some(at) = Timestamp::parse_rfc3339(text) {
        return Some((at, at));
    }
    let midnight = WallTime::parse(&format!("{text}T00:00:00"))?;
    Some((zone.first_instant(midnight), zone.first_instant(WallTime(midnight.0 + DAY_MS))))
}

/// `FIELD` is the end of its span, and `FIELD.from` the beginning.
pub(super) fn instant(entry: &RegisterEntry, name: &str, zone: &TimeZoneRules) -> Option<Timestamp> {
    let (from, until) = span(entry.value(field_of_instant(name)), zone)?;
    Some(if name.ends_with(".from") { from } else { until })
}

pub(super) fn field_of_instant(name: &str) -> &str {
    name.strip_suffix(".from").or_else(|| name.strip_suffix(".until")).unwrap_or(name)
}

/// The names after `$entry.` in a part of a flow.
pub(super) fn fields_read_by(part: &Value) -> Vec<String> {
    let name = |rest: &str| rest.chars().take_while(|letter| letter.is_letter_or_digit() || *letter == '_').collect::<String>();
    part.to_json().split("$entry.").skip(1).map(name).filter(|name| !name.is_empty()).collect()
}
