//! Choices with the same label get what tells them apart: their kind, their building, or their short name.

use crate::words::{reader, translations};
use minijinja::value::ValueKind;
use minijinja::{Error, State, Value};
use spalla_shared::resource::Area;
use std::collections::BTreeMap;

/// A filter. For the value of each choice, it gives what a template writes after the label: ` (Door)`, or nothing if the label is unique.
///
/// `value_key` is the key or the index of a choice's value. `label` is that of its label, by default `title`, or a macro that writes the
/// label of a choice. A choice without a label is taken to show its value.
pub fn differences(state: &mut State, choices: Value, value_key: Value, label: Option<Value>) -> Result<Value, Error> {
    let label = label.unwrap_or_else(|| Value::from("title"));
    let is_key = matches!(label.kind(), ValueKind::String | ValueKind::Number);
    let mut by_label: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    for choice in choices.try_iter()? {
        let value = choice.get_item(&value_key)?;
        let shown = if is_key { choice.get_item(&label)? } else { label.call(state, &[choice])? };
        let shown = if shown.is_true() { shown.to_string() } else { value.to_string() };
        by_label.entry(shown.split_whitespace().collect::<Vec<_>>().join(" ")).or_default().push(value);
    }
    let language = reader::language(state);
    let sites = state.lookup("me").and_then(|me| me.get_attr("sites").ok()).unwrap_or_default();
    let mut differences = Vec::new();
    for twins in by_label.into_values() {
        let texts: Vec<String> = twins.iter().map(Value::to_string).collect();
        let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
        for (value, text) in twins.into_iter().zip(&texts) {
            let difference = describe_difference(text, &texts, &language, &sites);
            differences.push((value, if difference.is_empty() { difference } else { format!(" ({difference})") }));
        }
    }
    Ok(Value::from_pairs(differences))
}

/// What `value` does not share with all of `twins`. `sites`: as in the answer of `/api/v1/whoami`.
fn describe_difference(value: &str, twins: &[&str], language: &str, sites: &Value) -> String {
    let kind = kind_of_place(value);
    let mut words = Vec::new();
    if twins.iter().all(|twin| kind_of_place(twin).is_some()) && twins.iter().any(|twin| kind_of_place(twin) != kind) {
        words.extend(kind.map(|key| translations::text(language, key, &[])));
    }
    let compared: Vec<&str> = twins.iter().copied().filter(|twin| words.is_empty() || kind_of_place(twin) == kind).collect();
    for part in parts(value).filter(|part| !compared.iter().all(|twin| parts(twin).any(|other| other == *part))) {
        // If the choices are buildings, their titles are what is equal.
        words.push(if part == value { part.to_owned() } else { reader::site_name(part, sites.clone()) });
    }
    words.join(", ")
}

fn parts(value: &str) -> impl Iterator<Item = &str> {
    value.split(['/', ':', ' ']).filter(|part| !part.is_empty())
}

/// The key of the word for a place, by the form of its name. Only lists of places mix these forms.
fn kind_of_place(value: &str) -> Option<&'static str> {
    if value.is_empty() || value.contains([':', ' ']) {
        None
    } else if value.starts_with(Area::ROOM_PREFIX) {
        Some("choice-kind-room")
    } else if value.contains('/') {
        Some("choice-kind-door")
    } else {
        Some("choice-kind-area")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use minijinja::value::Serde;
    use serde_json::json;

    /// `choices`: values with their labels, which lose what stands in brackets.
    fn shown(arguments: &str, choices: &[(&str, &str)]) -> String {
        let choice = |(id, label): &(&str, &str)| json!({ "id": id, "title": label.split(" (").next() });
        let sites = json!([{ "name": "hq", "title": "R&D <1>" }, { "name": "depot" }]);
        let values = json!({ "language": "en", "me": { "sites": sites }, "choices": choices.iter().map(choice).collect::<Vec<_>>() });
        let template = "{% macro label(choice) %} {{ choice.title }}{% endmacro %}{% set apart = choices | differences(ARGUMENTS) %}\
            {% for choice in choices %}{{ choice.title }}{{ apart[choice.id] }};{% endfor %}";
        let mut environment = minijinja::Environment::new();
        environment.add_filter("differences", differences);
        environment.render_named_str("page.html", &template.replace("ARGUMENTS", arguments), Value::from(Serde(values))).unwrap()
    }

    #[test]
    fn equal_labels_get_their_differences() {
        let cases: [&[(&str, &str)]; 8] = [
            &[("icu", "ICU (Area)"), ("hq/icu", "ICU (Door)"), ("room/icu", "ICU (Room)"), ("hq/lab", "Lab")],
            &[("hq/main", "Main (R&amp;D &lt;1&gt;)"), ("depot/main", "Main (depot)")],
            &[("hq/east", "Tür (east)"), ("hq/west", "Tür (west)"), ("ward", "Ward")],
            &[("icu", "ICU (Area)"), ("hq/a", "ICU (Door, a)"), ("hq/b", "ICU (Door, b)")],
            &[("role:night", "Night (role)"), ("group:night", "Night (group)")],
            &[("li@example.com", "Li Wei (li@example.com)"), ("wei@example.com", "Li Wei (wei@example.com)")],
            &[("hq", "Plant (hq)"), ("depot", "Plant (depot)")],
            &[("x", "A"), ("x", "A")],
        ];
        for arguments in ["'id'", "'id', 'title'", "'id', label"] {
            for choices in cases {
                assert_eq!(shown(arguments, choices), choices.iter().map(|(_, label)| format!("{label};")).collect::<String>());
            }
        }
    }

    /// People choose titles and names, so two can be equal.
    #[test]
    fn every_list_of_titled_choices_tells_them_apart() {
        for path in crate::assets::list("").filter(|path| path.ends_with(".html")) {
            let template = crate::assets::text(&path).unwrap();
            let options = template.split("<option ").skip(1).filter_map(|rest| rest.split_once("</option>"));
            let labels = template.split("<label ").skip(1).filter_map(|rest| rest.split_once("</label>"));
            let boxes = labels.filter(|(label, _)| label.contains("checkbox") || label.contains("radio"));
            for (choice, after) in options.chain(boxes) {
                let label = choice.split_once("}}\"").map_or("", |(_, after_value)| after_value);
                let has_title =
                    ["title }}", "title or", "title |", "site_name", "role_name", "label_of"].iter().any(|word| label.contains(word));
                // A browser shows the values of suggestions.
                let is_suggestion = after.trim_start_matches("{% endfor %}").starts_with("</datalist>");
                let is_alone = after.starts_with("{% endif %}");
                assert!(!has_title || is_suggestion || is_alone || choice.contains("apart["), "{path} lacks `differences` for {choice}");
            }
        }
    }
}
