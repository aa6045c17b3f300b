//! The form for a kind of visit. Its fields are rows, as those of a register.

use super::field::Control::{Check, Checks, Number, Paragraph, Select, Text};
use super::field::{Choice, Field};
use super::register;
use serde_json::Value;

const TYPES: [&str; 9] = ["text", "choice", "number", "yes-no", "day", "time", "plate", "phone", "email"];

/// What the mesh has to choose from.
pub struct Choices {
    pub sites: Vec<Choice>,
    pub roles: Vec<Choice>,
    pub schedules: Vec<Choice>,
    /// Areas and doors.
    pub places: Vec<Choice>,
    pub papers: Vec<Choice>,
}

pub fn sections(title: Field, choices: Choices) -> Vec<(&'static str, Vec<Field>)> {
    let main = vec![
        title,
        Field::at("/site", Select).choices("", choices.sites),
        Field::at("/team", Select).choices("role", choices.roles),
        Field::at("/approval", Select).one_of("form-approval-", &["always", "walk-ins", "never"]),
        Field::at("/at_tablet", Check),
    ];
    let pass = vec![Field::at("/schedule", Select).choices("", choices.schedules), Field::at("/opens", Checks).choices("", choices.places)];
    let columns = register::field_columns(&TYPES, &["/required", "/personal", "/has_heads"]);
    let agreement = [("/agreement_title", Text), ("/agreement_version", Text), ("/agreement_text", Paragraph)];
    vec![
        ("main", main),
        ("pass", pass),
        ("fields", vec![Field::table("/fields", columns), Field::at("/heads", Number)]),
        ("more-papers", vec![Field::at("/papers", Checks).choices("", choices.papers)]),
        ("more-agreement", agreement.map(|(pointer, control)| Field::at(pointer, control)).into()),
    ]
}

pub fn unfold(form: &mut Value) {
    let counted = form["heads_per"].clone();
    for row in form.get_mut("fields").and_then(Value::as_array_mut).into_iter().flatten() {
        register::unfold_row(row);
        row["has_heads"] = (row["name"] == counted).into();
    }
}

pub fn fold(form: &mut Value) {
    let mut rows = form["fields"].as_array().cloned().unwrap_or_default();
    register::name_all(&mut rows);
    let counted = rows.iter_mut().find(|row| row["has_heads"] == true).map(|row| {
        row["required"] = true.into();
        row["name"].clone()
    });
    super::field::set(form, "/heads_per", counted);
    for row in &mut rows {
        register::fold_row(row);
        super::field::set(row, "/has_heads", None);
    }
    super::field::set(form, "/fields", (!rows.is_empty()).then(|| rows.into()));
}
