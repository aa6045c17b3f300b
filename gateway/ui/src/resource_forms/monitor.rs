//! The form of a monitor. A row has one choice for a device with its property, and a text for its value.

use super::field::Control::{Check, Select, Text};
use super::field::{Choice, Field, set};
use serde_json::{Value, json};
use spalla_api::devices::monitors::SeriesName;
use spalla_shared::diagram::sentence_case;
use spalla_shared::resource::monitor::Operator;

const TABLES: [(&str, &str); 2] = [("/when", "reading"), ("/keep/also", "other")];

pub fn sections(title: Field, series: &[SeriesName], sites: &[Choice], roles: Vec<Choice>) -> Vec<(&'static str, Vec<Field>)> {
    let has_several_sites = series.windows(2).any(|pair| pair[0].device.site() != pair[1].device.site());
    let readings = || {
        series.iter().map(|series| {
            let unit = series.unit.as_ref().map(|unit| format!(" ({unit})")).unwrap_or_default();
            let name = series.device.site();
            let title = sites.iter().find(|site| site.value == name.as_str()).and_then(|site| site.label.as_deref());
            let site = if has_several_sites { format!("{}: ", title.unwrap_or(name.as_str())) } else { String::new() };
            let is_titled = series.device_title != series.device.as_str();
            let device = if is_titled { series.device_title.clone() } else { sentence_case(series.device.name()) };
            Choice::titled(format!("{}/{}", series.device, series.property), format!("{site}{device}, {}{unit}", series.property))
        })
    };
    let duration = |pointer, choices: &[&str]| Field::at(pointer, Select).one_of("form-duration-", choices);
    let comparison = vec![
        Field::at("/reading", Select).choices("", readings()),
        Field::at("/is", Select).one_of("monitor-is-", &Operator::ALL.map(Operator::as_str)).required(),
        Field::at("/value", Text),
    ];
    let lasts = duration("/for", &["PT1M", "PT5M", "PT10M", "PT15M", "PT30M", "PT1H", "PT4H"]);
    let role = |pointer| Field::at(pointer, Select).choices("role", roles.clone());
    let days = Field::at("/keep/days", Select).choices("monitor-days-", [30, 90, 366, 730, 1_830, 3_660].map(Choice::of));
    let more = vec![
        duration("/silent_after", &["PT5M", "PT15M", "PT30M", "PT1H", "PT4H", "P1D"]),
        duration("/again_after", &["PT10M", "PT30M", "PT1H", "PT4H", "P1D"]),
        Field::at("/paused", Check),
    ];
    vec![
        ("main", vec![title, Field::table("/when", comparison).required(), lasts]),
        ("people", vec![role("/team"), role("/review")]),
        ("keep", vec![days, Field::table("/keep/also", vec![Field::at("/other", Select).choices("", readings())])]),
        ("more-times", more),
    ]
}

/// The building of its first reading.
pub fn site_of(form: &Value) -> &str {
    form["when"][0]["reading"].as_str().and_then(|reading| reading.split('/').next()).unwrap_or("building")
}

pub fn unfold(form: &mut Value) {
    for (table, column) in TABLES {
        for row in form.pointer_mut(table).and_then(Value::as_array_mut).into_iter().flatten() {
            let text = |key: &str| row[key].as_str().unwrap_or_default();
            row[column] = json!(format!("{}/{}", text("device"), text("property")));
            // Without quotes, the text "1" would come back as a number.
            if let Some(text) = row["value"].as_str().filter(|text| parse_value(text) != row["value"]) {
                row["value"] = json!(format!("\"{text}\""));
            }
        }
    }
}

pub fn fold(form: &mut Value) {
    for (table, column) in TABLES {
        for row in form.pointer_mut(table).and_then(Value::as_array_mut).into_iter().flatten() {
            let reading = row[column].as_str().unwrap_or_default().to_owned();
            let (device, property) = reading.rsplit_once('/').unwrap_or_default();
            (row["device"], row["property"]) = (json!(device), json!(property));
            set(row, &format!("/{column}"), None);
            if let Some(text) = row["value"].as_str() {
                row["value"] = parse_value(text);
            }
        }
    }
}

/// What people type: `-18,5`, `yes`, `locked`. `1,000` is one or a thousand, so it stays a text, which a limit refuses.
fn parse_value(text: &str) -> Value {
    if let Some(quoted) = text.strip_prefix('"').and_then(|text| text.strip_suffix('"')) {
        return json!(quoted);
    }
    let may_group_digits = text.rsplit_once(',').is_some_and(|(_, decimals)| decimals.len() == 3);
    let number = text.trim_start_matches('+').replace('−', "-").replace(',', if may_group_digits { "," } else { "." });
    match text.to_lowercase().as_str() {
        "true" | "yes" | "ja" => json!(true),
        "false" | "no" | "nein" => json!(false),
        _ => number.parse().map_or_else(|_| json!(text), Value::Number),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_keeps_its_type_in_the_form_and_ordinary_spellings_are_taken() {
        for value in [json!(5), json!(-18.5), json!(false), json!("locked"), json!("1"), json!("yes"), json!("\"a\"")] {
            let declared = json!({ "when": [{ "device": "hq/cold", "property": "t", "is": "equal", "value": value }] });
            let mut form = declared.clone();
            unfold(&mut form);
            fold(&mut form);
            assert_eq!(form, declared);
        }
        for (typed, meant) in [("−18,5", json!(-18.5)), ("+5", json!(5)), ("Nein", json!(false)), ("1,000", json!("1,000"))] {
            assert_eq!(parse_value(typed), meant);
        }
    }
}
