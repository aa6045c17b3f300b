//! Isolates Arabic and Hebrew text where a template writes a value. Without that, a browser moves the time or the number after a name to
//! its other side.
//!
//! The isolating characters are invisible, so a form would send them back unnoticed. The engine's formatter cannot know where it writes.
//! Therefore the loader gives the filter `isolated` to those values of a template that are only read.

use minijinja::{Error, State, Value};

const FIRST_STRONG_ISOLATE: char = '\u{2068}';
const POP_ISOLATE: char = '\u{2069}';
/// Elements whose content is edited, copied or run.
const EXACT_ELEMENTS: [&str; 5] = ["textarea", "pre", "code", "script", "style"];
/// What messages put between two values.
const BETWEEN_VALUES: [char; 6] = ['·', ';', '(', ')', '–', '\n'];

/// Turns `{{ name }}` into `{{ ( name ) | isolated }}`, except in tags, attributes and [`EXACT_ELEMENTS`].
pub fn add_filters(template: &str) -> String {
    let mut filtered = String::with_capacity(template.len());
    // The template so far, with one letter for each expression, statement and comment.
    let mut markup = String::new();
    let mut rest = template;
    while let Some((before, code, after)) = split_at_code(rest) {
        filtered.push_str(before);
        markup.push_str(before);
        if code.starts_with("{{") && ends_in_text(&markup) {
            let expression = code[2..code.len() - 2].trim_matches('-');
            filtered.push_str(&code.replacen(expression, &format!(" ({expression}) | isolated "), 1));
        } else {
            filtered.push_str(code);
        }
        markup.push('x');
        rest = after;
    }
    filtered + rest
}

/// The filter. The values in a piece of markup were isolated when its macro wrote them.
pub fn isolated(state: &mut State, value: Value) -> Result<Value, Error> {
    let text = value.as_str().unwrap_or_default();
    let is_markup = value.is_safe() && text.contains('<');
    if is_markup || text.is_ascii() || !text.contains(is_right_to_left) {
        return Ok(value);
    }
    let escaped = minijinja::filters::escape(state, &value)?;
    Ok(Value::from_safe_string(isolate_stretches(escaped.as_str().unwrap_or_default())))
}

/// The first expression, statement or comment, with what stands before and after it.
fn split_at_code(template: &str) -> Option<(&str, &str, &str)> {
    let (start, closing) = template.match_indices('{').find_map(|(start, _)| match template.get(start..start + 2)? {
        "{{" => Some((start, "}}")),
        "{%" => Some((start, "%}")),
        "{#" => Some((start, "#}")),
        _ => None,
    })?;
    let end = start + 2 + template[start + 2..].find(closing)? + closing.len();
    Some((&template[..start], &template[start..end], &template[end..]))
}

fn ends_in_text(markup: &str) -> bool {
    let from_last_tag = &markup[markup.rfind('<').unwrap_or(0)..];
    let tag = from_last_tag.strip_prefix('<');
    let is_in_tag = tag.is_some_and(|tag| !tag.contains('>'));
    let is_exact = tag.and_then(|tag| tag.split([' ', '\n', '>']).next()).is_some_and(|name| EXACT_ELEMENTS.contains(&name));
    // A macro can write attributes without their tag.
    let is_in_attribute = from_last_tag.rsplit_once('"').is_some_and(|(before, _)| before.ends_with('='));
    !is_in_tag && !is_exact && !is_in_attribute
}

/// A value can be a whole message, which must keep the direction of the page.
fn isolate_stretches(escaped: &str) -> String {
    let mut isolated = String::with_capacity(escaped.len());
    let mut rest = escaped;
    while let Some(start) = rest.find(is_right_to_left) {
        let end = start + stretch_len(&rest[start..]);
        isolated.push_str(&format!("{}{FIRST_STRONG_ISOLATE}{}{POP_ISOLATE}", &rest[..start], &rest[start..end]));
        rest = &rest[end..];
    }
    isolated + rest
}

fn is_right_to_left(letter: char) -> bool {
    matches!(letter, '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefc}')
}

/// Bytes up to the last right-to-left letter before anything that belongs to the message around it.
fn stretch_len(escaped: &str) -> usize {
    let mut len = 0;
    let mut is_in_entity = false;
    for (at, letter) in escaped.char_indices() {
        if is_right_to_left(letter) {
            len = at + letter.len_utf8();
        } else if is_in_entity || letter == '&' {
            is_in_entity = letter != ';';
        } else if letter.is_alphabetic() || BETWEEN_VALUES.contains(&letter) {
            break;
        }
    }
    len
}

#[cfg(test)]
mod tests {
    use super::*;
    use minijinja::{Environment, UndefinedBehavior};

    fn render(template: &str, name: &str) -> Result<String, Error> {
        let mut environment = Environment::new();
        environment.set_undefined_behavior(UndefinedBehavior::SemiStrict);
        environment.add_filter("isolated", isolated);
        let page = environment.render_named_str("page.html", &add_filters(template), Value::from_pairs([("name", name)]))?;
        Ok(page.replace(FIRST_STRONG_ISOLATE, "[").replace(POP_ISOLATE, "]"))
    }

    #[test]
    fn names_are_isolated_in_text_and_nowhere_else() {
        for (template, name, expected) in [
            ("<p>{{ name }} 14:05</p>", "יוסף כהן", "<p>[יוסף כהן] 14:05</p>"),
            ("Host: {{ name }}", "حسن · سالم", "Host: [حسن] · [سالم]"),
            ("{{ name }}", "ג'ון has met טל", "[ג&#x27;ון] has met [טל]"),
            ("<a href=\"?name={{ name }}\"> {{- name if name -}} </a>", "<טל", "<a href=\"?name=&lt;טל\">&lt;[טל]</a>"),
            ("{% macro who() %}<b>{{ name }}</b>{% endmacro %}{{ who() }}{{ 7 }}{{ 8 if false }}", "טל", "<b>[טל]</b>7"),
            ("{{ ['9:00' | safe, name] | join(' · ') }}", "טל", "9:00 · [טל]"),
        ] {
            assert_eq!(render(template, name).unwrap(), expected);
        }
        let kept = r#"<input {{ name }} value="{{ name }}"><textarea name="a">{{ name }}</textarea><pre>{{ name }}</pre> id="{{ name }}""#;
        assert_eq!(render(kept, "טל").unwrap(), kept.replace("{{ name }}", "טל"));
    }

    #[test]
    fn an_undefined_variable_is_still_an_error() {
        assert!(render("<p>{{ missing }}</p>", "").is_err());
    }

    #[test]
    fn every_template_compiles_with_its_filters() {
        for path in crate::assets::list("").filter(|path| path.ends_with(".html")) {
            let template = add_filters(&crate::assets::text(&path).unwrap());
            Environment::new().add_template_owned(path, template).unwrap();
        }
    }
}
