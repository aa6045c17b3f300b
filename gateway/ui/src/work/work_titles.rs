//! The titles of the work items of ready flows in other languages. A flow composes them in English, so `words/questions.LANGUAGE.json` has
//! them as patterns, in which `{}` is a name or another value. The titles of other flows stay as they are.

use crate::assets;
use crate::words::translations::LANGUAGES;
use std::collections::BTreeMap;
use std::sync::LazyLock;

const VALUE: &str = "{}";

static PATTERNS: LazyLock<BTreeMap<&str, BTreeMap<String, String>>> = LazyLock::new(|| {
    let patterns = |code: &str| serde_json::from_str(&assets::text(&format!("words/questions.{code}.json"))?).ok();
    LANGUAGES.into_iter().filter_map(|(code, _)| Some((code, patterns(code)?))).collect()
});

/// In a process, the key of the entry can follow the title in brackets.
pub fn translate(language: &str, title: &str) -> String {
    let with_key = || {
        let (own, key) = title.strip_suffix(')')?.rsplit_once(" (")?;
        Some(format!("{} ({key})", translate_whole(language, own)?))
    };
    translate_whole(language, title).or_else(with_key).unwrap_or_else(|| title.to_owned())
}

/// A translation has the values as `{1}`, `{2}` and so on.
fn translate_whole(language: &str, title: &str) -> Option<String> {
    let matching = PATTERNS
        .get(language)
        .into_iter()
        .flatten()
        .filter_map(|(pattern, translation)| Some((pattern.len(), translation, values(pattern, title)?)));
    let (_, translation, values) = matching.max_by_key(|(len, ..)| *len)?;
    // In one pass, because a value may contain braces.
    let filled = |part: &str| {
        let (number, rest) = part.split_once('}')?;
        Some(format!("{}{rest}", values.get(number.parse::<usize>().ok()?.checked_sub(1)?)?))
    };
    Some(translation.split('{').map(|part| filled(part).unwrap_or_else(|| part.to_owned())).collect())
}

fn values<'t>(pattern: &str, title: &'t str) -> Option<Vec<&'t str>> {
    let Some((first, others)) = pattern.split_once(VALUE) else { return (pattern == title).then(Vec::new) };
    let mut between: Vec<&str> = others.split(VALUE).collect();
    let mut rest = title.strip_prefix(first)?.strip_suffix(between.pop()?)?;
    let mut values = Vec::new();
    for text in between {
        let (value, after) = rest.split_once(text)?;
        values.push(value);
        rest = after;
    }
    values.push(rest);
    Some(values)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_values_of_a_title_stay_as_they_are() {
        assert_eq!(translate("de", "Start the tour (2027-01-05 22:00)"), "Beginnen Sie den Rundgang (2027-01-05 22:00)");
        let title = "May Anna Host take this out of the building? Two drills {1}";
        assert_eq!(translate("de", title), "Darf Anna Host das aus dem Gebäude mitnehmen? Two drills {1}");
        assert_eq!((translate("en", title).as_str(), translate("de", "Feed the cat").as_str()), (title, "Feed the cat"));
    }
}
