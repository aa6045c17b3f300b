//! Choices with the same label get what tells them apart: their kind, their building, or their short name.
//!
//! It works on the finished page, so that it holds for every list of every template. Templates escape `<`, `>` and `"` in all values, so
//! these appear only as markup.

use crate::words::translations;
use serde_json::Value;
use spalla_shared::resource::Area;
use std::collections::BTreeMap;

/// Choices are compared with those in the same innermost element of these kinds.
const LISTS: [&str; 6] = ["form", "fieldset", "tr", "select", "optgroup", "datalist"];

struct Choice<'a> {
    /// Escaped, except for `/`.
    value: String,
    /// The name of a check box or a radio button, without its number.
    field: &'a str,
    label: String,
    /// The position in the page after its label.
    end: usize,
}

/// `sites`: as in the answer of `/api/v1/whoami`.
pub fn tell_apart(mut html: String, language: &str, sites: &Value) -> String {
    let mut additions = Vec::new();
    for twins in find_twins(&html) {
        let values: Vec<&str> = twins.iter().map(|choice| choice.value.as_str()).collect();
        additions.extend(twins.iter().map(|choice| (choice.end, describe_difference(&choice.value, &values, language, sites))));
    }
    additions.sort();
    for (end, difference) in additions.iter().rev().filter(|(_, difference)| !difference.is_empty()) {
        html.insert_str(*end, &format!(" ({difference})"));
    }
    html
}

/// The groups of choices that share a list and a label.
fn find_twins(html: &str) -> Vec<Vec<Choice<'_>>> {
    let mut groups: BTreeMap<_, Vec<Choice>> = BTreeMap::new();
    let mut open_lists: Vec<(usize, &str)> = Vec::new();
    for (start, _) in html.match_indices('<') {
        let name = html[start + 1..].split([' ', '\n', '>']).next().unwrap_or_default();
        if LISTS.contains(&name) {
            open_lists.push((start, name));
        } else if name.strip_prefix('/').is_some_and(|closed| LISTS.contains(&closed)) {
            open_lists.pop();
        } else if let Some(&(list, kind)) = open_lists.last()
            // A browser shows the values of suggestions.
            && kind != "datalist"
            && let Some(choice) = read_choice(html, start, name)
        {
            groups.entry((list, choice.field, choice.label.clone())).or_default().push(choice);
        }
    }
    groups.into_values().filter(|twins| twins.len() > 1).collect()
}

/// The choice whose element, with the tag `name`, begins at `start`.
fn read_choice<'a>(html: &'a str, start: usize, name: &str) -> Option<Choice<'a>> {
    let rest = &html[start..];
    let element = match name {
        "option" => &rest[..rest.find("</option>")?],
        "label" => Some(&rest[..rest.find("</label>")?]).filter(|label| matches!(attribute(label, "type"), Some("checkbox" | "radio")))?,
        _ => return None,
    };
    let texts = element.split('<').filter_map(|part| Some(part.split_once('>')?.1));
    let label = texts.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ");
    if label.is_empty() {
        return None;
    }
    Some(Choice {
        value: attribute(element, "value")?.replace("&#x2f;", "/"),
        field: attribute(element, "name").unwrap_or_default().trim_end_matches(|letter: char| letter.is_ascii_digit()),
        label,
        end: start + element.trim_end().trim_end_matches("</span>").len(),
    })
}

fn attribute<'a>(element: &'a str, name: &str) -> Option<&'a str> {
    element.split_once(&format!(" {name}=\""))?.1.split('"').next()
}

/// What `value` does not share with all of `twins`, as HTML.
fn describe_difference(value: &str, twins: &[&str], language: &str, sites: &Value) -> String {
    let kind = kind_of_place(value);
    let mut words = Vec::new();
    if twins.iter().all(|twin| kind_of_place(twin).is_some()) && twins.iter().any(|twin| kind_of_place(twin) != kind) {
        words.extend(kind.map(|key| translations::text(language, key, &[])));
    }
    let compared: Vec<&str> = twins.iter().copied().filter(|twin| words.is_empty() || kind_of_place(twin) == kind).collect();
    for part in parts(value).filter(|part| !compared.iter().all(|twin| parts(twin).any(|other| other == *part))) {
        let site = sites.as_array().into_iter().flatten().find(|site| site["name"] == part);
        let title = site.and_then(|site| site["title"].as_str()).filter(|title| !title.is_empty());
        words.push(title.map_or_else(|| part.to_owned(), |title| title.replace('&', "&amp;").replace('<', "&lt;")));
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
    use serde_json::json;

    fn shown(html: &str) -> String {
        tell_apart(html.into(), "en", &json!([{ "name": "hq", "title": "R&D <1>" }, { "name": "depot" }]))
    }

    #[test]
    fn every_kind_of_control_tells_equal_labels_apart() {
        let controls = [
            ("select", r#"<option value="VALUE" selected>LABEL</option>"#),
            ("form", r#"<label class="chip"><input type="radio" name="door" value="VALUE">LABEL</label>"#),
            ("fieldset", "<label><input type=\"checkbox\" name=\"field.opens.NUMBER\" value=\"VALUE\">\n <span>LABEL</span></label>"),
        ];
        let cases: [&[(&str, &str)]; 5] = [
            &[("icu", "ICU (Area)"), ("hq&#x2f;icu", "ICU (Door)"), ("room&#x2f;icu", "ICU (Room)"), ("hq&#x2f;lab", "Lab")],
            &[("hq&#x2f;main", "Main (R&amp;D &lt;1>)"), ("depot&#x2f;main", "Main (depot)")],
            &[("hq&#x2f;east", "Tür (east)"), ("hq&#x2f;west", "Tür (west)"), ("ward", "Ward")],
            &[("icu", "ICU (Area)"), ("hq&#x2f;a", "ICU (Door, a)"), ("hq&#x2f;b", "ICU (Door, b)")],
            &[("role:night", "Night (role)"), ("group:night", "Night (group)")],
        ];
        for (list, control) in controls {
            for choices in cases {
                let page = |label_of: fn(&str) -> &str| {
                    let draw = |(number, (value, label)): (usize, &(&str, &str))| {
                        control.replace("NUMBER", &number.to_string()).replace("VALUE", value).replace("LABEL", label_of(label))
                    };
                    format!("<{list} id=\"a\">{}</{list}>", choices.iter().enumerate().map(draw).collect::<String>())
                };
                assert_eq!(shown(&page(|label| label.split(" (").next().unwrap())), page(|label| label));
            }
        }
    }

    #[test]
    fn choices_of_different_lists_stay_as_they_are() {
        for page in [
            r#"<select><optgroup><option value="hq/a">A</option></optgroup><optgroup><option value="depot/a">A</option></optgroup></select>"#,
            r#"<form><label><input type="radio" name="a" value="1">A</label><label><input type="radio" name="b" value="2">A</label></form>"#,
            r#"<form><label><input type="radio" name="a.1" value="x">A</label><label><input type="radio" name="a.2" value="x">A</label></form>"#,
            r#"<form><datalist><option value="1">A</option><option value="2">A</option></datalist></form>"#,
        ] {
            assert_eq!(shown(page), page);
        }
    }
}
