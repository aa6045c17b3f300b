//! A register as its form shows it: one row for each field, which also says whether the field is the key, and whether it is asked for.

use super::field::Control::{Check, Checks, Number, Select, Text};
use super::field::{Choice, Field, set};
use crate::access::editor::readable_name_of;
use serde_json::{Value, json};
use spalla_shared::diagram::sentence_case;
use spalla_shared::time::parse_duration_ms;

const TYPES: [&str; 17] = [
    "text",
    "number",
    "yes-no",
    "choice",
    "day",
    "time",
    "period",
    "plate",
    "phone",
    "email",
    "person",
    "device",
    "photo",
    "signature",
    "file",
    "rows",
    "entry",
];
/// The units of a target, the largest first: name, milliseconds, and what stands around the number in ISO 8601.
const UNITS: [(&str, u64, &str, &str); 4] =
    [("days", 86_400_000, "P", "D"), ("hours", 3_600_000, "PT", "H"), ("minutes", 60_000, "PT", "M"), ("seconds", 1_000, "PT", "S")];
/// The key of a field that the column `details` stands for, by type.
const DETAILS: [(&str, &str); 4] = [("number", "unit"), ("choice", "choices"), ("rows", "columns"), ("entry", "register")];

/// `stages`: those of its flow.
pub fn sections(title: Field, roles: &[Choice], stages: Vec<Choice>) -> Vec<(&'static str, Vec<Field>)> {
    let of_roles = |pointer, control| Field::at(pointer, control).choices("role", roles.iter().cloned());
    let columns = field_columns(&TYPES, &["/is_key", "/required", "/is_later", "/personal"]);
    let columns = columns.into_iter().chain([Field::at("/formula", Text), Field::new("short_name", "/name", Text)]).collect();
    let mut target = vec![
        Field::at("/target/amount", Number),
        Field::at("/target/unit", Select).one_of("unit-", &["minutes", "hours", "days"]).required(),
    ];
    target.push(if stages.is_empty() { Field::at("/target/after", Text) } else { Field::at("/target/after", Select).choices("", stages) });
    vec![
        ("main", vec![title, of_roles("/owner", Select)]),
        ("fields", vec![Field::table("/fields", columns).required()]),
        ("more-people", vec![of_roles("/viewers", Checks), of_roles("/editors", Checks)]),
        ("target", target),
        ("more", vec![Field::at("/kept_days", Number)]),
    ]
}

/// The columns of the table in which fields are declared. `checks`: the pointers of its check boxes.
pub fn field_columns(types: &[&str], checks: &[&str]) -> Vec<Field> {
    let kind = Field::at("/type", Select).one_of("form-field-type-", types).required();
    let first = [Field::new("label", "/title", Text), kind, Field::at("/details", Text)];
    first.into_iter().chain(checks.iter().map(|pointer| Field::at(pointer, Check))).collect()
}

pub fn unfold(form: &mut Value) {
    let key = form["key"].clone();
    let asked = form["form"].as_array().cloned().unwrap_or_default();
    for row in form["fields"].as_array_mut().into_iter().flatten() {
        unfold_row(row);
        row["is_key"] = json!(row["name"] == key);
        row["is_later"] = json!(!asked.is_empty() && !asked.contains(&row["name"]) && row["formula"].is_null());
    }
    if let Some((amount, unit)) = form["target"]["within"].as_str().and_then(amount_and_unit) {
        form["target"]["amount"] = json!(amount);
        form["target"]["unit"] = json!(unit);
    }
}

pub fn fold(form: &mut Value) {
    let mut rows = form["fields"].as_array().cloned().unwrap_or_default();
    name_all(&mut rows);
    if let Some(key) = rows.iter().find(|row| row["is_key"] == true).or(rows.first()) {
        form["key"] = key["name"].clone();
    }
    let is_typed = |row: &&Value| row["formula"].is_null();
    let mut asked: Vec<Value> = rows.iter().filter(is_typed).filter(|row| row["is_later"] != true).map(|row| row["name"].clone()).collect();
    let earlier = form["form"].as_array().cloned().unwrap_or_default();
    asked.sort_by_key(|name| earlier.iter().position(|known| known == name).unwrap_or(usize::MAX));
    let is_needed = !earlier.is_empty() || asked.len() < rows.iter().filter(is_typed).count();
    set(form, "/form", is_needed.then(|| asked.into()));
    rows.iter_mut().for_each(fold_row);
    form["fields"] = rows.into();
    fold_target(form);
}

/// The text for what the rows get wrong in the terms of the form. The API checks the rest.
pub fn mistake(form: &Value) -> Option<&'static str> {
    let rows = form["fields"].as_array().filter(|rows| !rows.is_empty())?;
    let lacks_details =
        |row: &Value| matches!(row["type"].as_str(), Some("choice" | "rows" | "entry")) && parts(&row["details"]).is_empty();
    let has_no_use = |row: &Value| DETAILS.iter().all(|(kind, _)| row["type"] != *kind) && !parts(&row["details"]).is_empty();
    if rows.iter().filter(|row| row["is_key"] == true).count() > 1 {
        Some("form-why-one-key")
    } else if rows.iter().all(|row| row["is_later"] == true || !row["formula"].is_null()) {
        Some("form-why-nothing-asked")
    } else if rows.iter().any(lacks_details) {
        Some("form-why-no-details")
    } else if rows.iter().any(has_no_use) {
        Some("form-why-needless-details")
    } else {
        None
    }
}

pub(super) fn unfold_row(row: &mut Value) {
    row["details"] = json!(details(row));
    if row["title"].is_null() {
        row["title"] = json!(label(row));
        row["shown_title"] = row["title"].clone();
    }
}

pub(super) fn fold_row(row: &mut Value) {
    let typed = row["details"].clone();
    let is_changed = row["details"].as_str().unwrap_or_default() != details(row);
    for (kind, key) in DETAILS {
        let pointer = format!("/{key}");
        if row["type"] != kind {
            set(row, &pointer, None);
        } else if is_changed {
            let value = match key {
                "choices" => Some(json!(parts(&typed))),
                "columns" => Some(columns(&parts(&typed), &row["columns"])),
                // People know a register by its title, from which its name was made.
                "register" => typed.as_str().map(|title| json!(crate::access::editor::name_of(title))),
                _ => typed.as_str().map(Value::from),
            };
            set(row, &pointer, value);
        }
    }
    if row["title"] == row["shown_title"] {
        set(row, "/title", None);
    }
    for pointer in ["/required", "/personal"] {
        if row.pointer(pointer) == Some(&json!(false)) {
            set(row, pointer, None);
        }
    }
    for pointer in ["/details", "/is_key", "/is_later", "/shown_title"] {
        set(row, pointer, None);
    }
}

fn fold_target(form: &mut Value) {
    let target = &form["target"];
    let (_, _, before, after) = UNITS.into_iter().find(|(name, ..)| target["unit"] == *name).unwrap_or(UNITS[2]);
    let declared = target["within"].as_str().and_then(amount_and_unit);
    let is_same = declared.is_some_and(|(amount, unit)| target["amount"] == amount && target["unit"] == unit);
    if target["amount"].is_null() {
        return set(form, "/target", None);
    }
    if !is_same {
        form["target"]["within"] = json!(format!("{before}{}{after}", target["amount"]));
    }
    set(form, "/target/amount", None);
    set(form, "/target/unit", None);
}

fn amount_and_unit(duration: &str) -> Option<(u64, &'static str)> {
    let millis = parse_duration_ms(duration)?;
    let (unit, len, ..) = UNITS.into_iter().find(|(_, len, ..)| millis.is_multiple_of(*len)).unwrap_or(UNITS[3]);
    Some((millis.div_ceil(len), unit))
}

/// What the type of a field needs, as one text.
fn details(row: &Value) -> String {
    let Some((_, key)) = DETAILS.into_iter().find(|(kind, _)| row["type"] == *kind) else { return String::new() };
    let text = |value: &Value| if value.is_object() { label(value) } else { value.as_str().unwrap_or_default().to_owned() };
    match &row[key] {
        Value::Array(items) => items.iter().map(text).collect::<Vec<_>>().join("; "),
        one => text(one),
    }
}

/// Commas separate them too, unless there is a semicolon.
fn parts(details: &Value) -> Vec<&str> {
    let text = details.as_str().unwrap_or_default();
    let separator = if text.contains(';') { ';' } else { ',' };
    text.split(separator).map(str::trim).filter(|part| !part.is_empty()).collect()
}

fn label(field: &Value) -> String {
    field["title"].as_str().map_or_else(|| sentence_case(field["name"].as_str().unwrap_or_default()), str::to_owned)
}

/// A column that keeps its title keeps its name and type. New ones are texts.
fn columns(titles: &[&str], earlier: &Value) -> Value {
    let column = |title: &&str| {
        let known = earlier.as_array().into_iter().flatten().find(|column| label(column) == *title);
        known.cloned().unwrap_or_else(|| json!({ "title": title }))
    };
    let mut columns: Vec<Value> = titles.iter().map(column).collect();
    name_all(&mut columns);
    columns.into()
}

/// Gives each field without a name one that expressions can use, from its title.
pub(super) fn name_all(fields: &mut [Value]) {
    for index in 0..fields.len() {
        if !fields[index]["name"].is_null() {
            continue;
        }
        let mut stem = readable_name_of(&label(&fields[index])).replace('-', "_");
        // `site` is the building of an entry.
        if !stem.starts_with(|first: char| first.is_ascii_alphabetic()) || stem == "site" {
            stem.insert_str(0, "field_");
        }
        let numbered = (2..=fields.len()).map(|number| format!("{stem}_{number}"));
        let free = std::iter::once(stem.clone()).chain(numbered).find(|name| fields.iter().all(|field| field["name"] != **name));
        fields[index]["name"] = json!(free);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn declared() -> Value {
        json!({
            "key": "number", "form": ["kind", "number", "lines"], "target": { "after": "Asked", "within": "PT1H30M" },
            "fields": [
                { "name": "kind", "type": "choice", "choices": ["Hot; dry", "Cold"], "help": "Which work" },
                { "name": "number", "type": "text", "title": "No.", "required": true },
                { "name": "lines", "type": "rows", "columns": [{ "name": "kg", "type": "number", "title": "Weight" }] },
                { "name": "gross", "type": "number", "unit": "kg" },
                { "name": "net", "type": "number", "formula": ".gross - 1" },
            ],
        })
    }

    fn saved(edit: impl FnOnce(&mut Value)) -> Value {
        let mut form = declared();
        unfold(&mut form);
        edit(&mut form);
        fold(&mut form);
        form
    }

    #[test]
    fn a_register_is_the_same_after_its_form() {
        assert_eq!(saved(|_| {}), declared());
    }

    #[test]
    fn an_edit_changes_only_what_it_is_about() {
        let form = saved(|form| {
            form["fields"][0]["details"] = json!("Hot ;Cold;");
            form["fields"][2]["details"] = json!("Article; Weight");
            form["fields"][3] = json!({ "name": "gross", "type": "text", "unit": "kg", "title": "Gross", "is_key": true });
            form["fields"][1]["is_key"] = json!(false);
            form["target"]["unit"] = json!("days");
        });
        assert_eq!(form["fields"][0]["choices"], json!(["Hot", "Cold"]));
        assert_eq!(form["fields"][2]["columns"], json!([{ "name": "article", "title": "Article" }, declared()["fields"][2]["columns"][0]]));
        assert_eq!(form["fields"][3], json!({ "name": "gross", "type": "text", "title": "Gross" }));
        assert_eq!((&form["key"], &form["form"]), (&json!("gross"), &json!(["kind", "number", "lines", "gross"])));
        assert_eq!(form["target"], json!({ "after": "Asked", "within": "P90D" }));
    }

    #[test]
    fn commas_separate_choices_unless_semicolons_do() {
        for (typed, choices) in [("Office, Sales", ["Office", "Sales"]), ("Hot, dry; Cold", ["Hot, dry", "Cold"])] {
            let form = saved(|form| {
                form["fields"][0]["details"] = json!(typed);
                assert_eq!(mistake(form), None);
            });
            assert_eq!(form["fields"][0]["choices"], json!(choices));
        }
    }

    #[test]
    fn names_from_titles_differ_and_can_stand_in_expressions() {
        let mut fields = ["Größe (m)", "Größe m", "2nd key", "Site"].map(|title| json!({ "title": title }));
        name_all(&mut fields);
        let names: Vec<&str> = fields.iter().filter_map(|field| field["name"].as_str()).collect();
        assert_eq!(names, ["groesse_m", "groesse_m_2", "field_2nd_key", "field_site"]);
    }
}
