//! The form for a kind of visit. Its fields are rows, as those of a register.

use super::field::Control::{Check, Checks, Number, Paragraph, Select, Text};
use super::field::{Choice, Field};
use super::layout::{documents, door_choices, role_choices, shown_title, sites};
use super::register;
use crate::client::Client;
use crate::error::ApiRefusal;
use serde_json::Value;

const TYPES: [&str; 9] = ["text", "choice", "number", "yes-no", "day", "time", "plate", "phone", "email"];

pub async fn sections(client: &Client, title: Field) -> Result<Vec<(&'static str, Vec<Field>)>, ApiRefusal> {
    let named = async |kind: &str| -> Vec<Choice> {
        // People who see only some buildings get none.
        let all = documents(client, kind).await.unwrap_or_default();
        all.iter().map(|document| Choice::titled(document["name"].clone(), shown_title(document))).collect()
    };
    let main = vec![
        title,
        Field::at("/site", Select).choices("", sites(client).await?),
        Field::at("/team", Select).choices("role", role_choices(client, "").await?),
        Field::at("/approval", Select).one_of("form-approval-", &["always", "walk-ins", "never"]),
        Field::at("/at_tablet", Check),
    ];
    let pass = vec![
        Field::at("/schedule", Select).choices("", named("schedule").await),
        Field::at("/opens", Checks).choices("", named("area").await.into_iter().chain(door_choices(client).await?)),
    ];
    let columns = vec![
        Field::new("label", "/title", Text),
        Field::at("/type", Select).one_of("form-field-type-", &TYPES).required(),
        Field::at("/details", Text),
        Field::at("/required", Check),
        Field::at("/personal", Check),
        Field::at("/has_heads", Check),
    ];
    let registers = documents(client, "register").await.unwrap_or_default();
    let papers = Field::at("/papers", Checks).choices("", registers.iter().flat_map(papers_of));
    let agreement = [("/agreement_title", Text), ("/agreement_version", Text), ("/agreement_text", Paragraph)];
    Ok(vec![
        ("main", main),
        ("pass", pass),
        ("fields", vec![Field::table("/fields", columns), Field::at("/heads", Number)]),
        ("more-papers", vec![papers]),
        ("more-agreement", agreement.map(|(pointer, control)| Field::at(pointer, control)).into()),
    ])
}

fn papers_of(register: &Value) -> Vec<Choice> {
    let name = |document: &Value| document["name"].as_str().unwrap_or_default().to_owned();
    let days = register["fields"].as_array().into_iter().flatten().filter(|field| field["type"] == "day");
    let choice = |day: &Value| {
        Choice::titled(format!("{}/{}", name(register), name(day)), format!("{}: {}", shown_title(register), shown_title(day)))
    };
    days.map(choice).collect()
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
