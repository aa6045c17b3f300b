//! Converts names, durations, conditions and expressions of a flow to plain English.

use crate::flow::plan::DurationSpec;
use crate::unicode::Letter;
use crate::value::Value;

/// Maximum length of a condition or text, characters. The tooltip contains the full text.
const TEXT_LEN_MAX: usize = 90;

/// `askHost`, `ask-host`, `spalla.visit.ask_host` -> "Ask host".
pub fn sentence_case(name: &str) -> String {
    let words = lower_words(name);
    let mut letters = words.chars();
    letters.next().map(|first| first.capital().chain(letters).collect()).unwrap_or_default()
}

/// As [`sentence_case`], but starting in lower case. Acronyms keep their capitals (QR, ERP).
pub fn lower_words(name: &str) -> String {
    let mut out = String::new();
    let letters: Vec<char> = name.trim().chars().collect();
    for (at, letter) in letters.iter().enumerate() {
        let previous = at.checked_sub(1).and_then(|previous| letters.get(previous));
        let next = letters.get(at + 1);
        let lower = |letter: Option<&char>| letter.is_some_and(|letter| letter.is_small() || letter.is_ascii_digit());
        let capital = |letter: Option<&char>| letter.is_some_and(|letter| letter.is_capital());
        if matches!(letter, '-' | '_' | '.' | '/' | ' ') {
            out.push(' ');
        } else if letter.is_capital() && (lower(previous) || (capital(previous) && lower(next))) {
            out.push(' ');
            out.extend(if capital(next) { vec![*letter] } else { letter.small().collect() });
        } else if letter.is_capital() && !capital(previous) && !capital(next) {
            out.extend(letter.small());
        } else {
            out.push(*letter);
        }
    }
    out.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// "10 minutes", "1 hour 30 minutes".
pub fn duration(spec: &DurationSpec) -> String {
    match spec {
        DurationSpec::Expression(_) => "a calculated time".into(),
        DurationSpec::Millis(millis) => millis_in_words(*millis),
    }
}

pub fn millis_in_words(millis: u64) -> String {
    const UNITS: [(u64, &str); 4] = [(86_400_000, "day"), (3_600_000, "hour"), (60_000, "minute"), (1_000, "second")];
    let mut rest = millis;
    let mut parts = Vec::new();
    for (unit, name) in UNITS {
        let count = rest / unit;
        rest %= unit;
        if count > 0 && parts.len() < 2 {
            parts.push(format!("{count} {name}{}", if count == 1 { "" } else { "s" }));
        }
    }
    if parts.is_empty() { format!("{millis} ms") } else { parts.join(" ") }
}

/// The expression inside `${ }`, or the text itself.
pub fn expression(text: &str) -> &str {
    let text = text.trim();
    text.strip_prefix("${").and_then(|inner| inner.strip_suffix('}')).map_or(text, str::trim)
}

/// A jq condition in plain English: `$context.visit.vehicle != null` -> "visit vehicle is present". `None` if the condition is too
/// complex.
pub fn condition(text: &str) -> Option<String> {
    let phrase = condition_phrase(text);
    (!phrase.contains(['|', '*', '[', '{', '?', '…'])).then_some(phrase)
}

fn condition_phrase(text: &str) -> String {
    let mut source = expression(text).to_owned();
    let negated = source.strip_suffix("| not").map(|rest| rest.trim().to_owned());
    if let Some(rest) = &negated {
        source = rest.clone();
    }
    let mut out: Vec<String> = Vec::new();
    for token in tokens(&source) {
        out.push(match token.as_str() {
            "==" => "is".into(),
            "!=" => "is not".into(),
            ">" => "is more than".into(),
            "<" => "is less than".into(),
            ">=" => "is at least".into(),
            "<=" => "is at most".into(),
            word => operand(word),
        });
    }
    let phrase = out.join(" ").replace("is not null", "is present").replace("is null", "is missing").replace("is not false", "is true");
    let phrase = phrase.replace("( ", "(").replace(" )", ")");
    let phrase = phrase.split_whitespace().collect::<Vec<_>>().join(" ");
    truncate(&if negated.is_some() { format!("not {phrase}") } else { phrase })
}

/// Plain text, or an expression that concatenates texts and values: `"Admit " + .visitor.name + "?"` -> "Admit ‹name›?".
pub fn phrase(value: &Value) -> Option<String> {
    let Value::String(text) = value else { return None };
    if !text.trim_start().starts_with("${") {
        return Some(truncate(text));
    }
    let mut out = String::new();
    for token in tokens(expression(text)) {
        match token.as_str() {
            "+" => {}
            word if word.starts_with('"') => out += &serde_json::from_str::<String>(word).ok()?,
            word if is_path(word) => out += &format!("‹{}›", value_name(word)),
            _ => return None,
        }
    }
    (!out.is_empty()).then(|| truncate(&out))
}

/// `role:guard` -> "guard"; `user:` and an expression -> "a person".
pub fn recipient(value: &Value) -> String {
    let text = phrase(value).unwrap_or_default();
    match text.split_once(':') {
        // The name of a setting says who is meant.
        Some(("role", role)) => lower_words(role.trim_matches(['‹', '›'])),
        Some(("duty", role)) => format!("{} on duty", lower_words(role.trim_matches(['‹', '›']))),
        Some(("link", _)) => "somebody with a link".into(),
        Some(("user", person)) => person_name(person),
        _ if text.is_empty() => "a person".into(),
        _ => person_name(&text),
    }
}

/// `$context.visit.visitor.name` -> "visitor name": a generic last segment is combined with the one before it.
fn value_name(path: &str) -> String {
    let parts: Vec<&str> = path.split(['.', '$']).filter(|part| !part.is_empty()).collect();
    let is_generic = |part: &str| matches!(part, "name" | "id" | "email" | "phone" | "title" | "value" | "source");
    match parts.as_slice() {
        [.., parent, last] if is_generic(last) && !matches!(*parent, "context" | "input" | "workflow") => {
            format!("{} {}", lower_words(parent), lower_words(last))
        }
        [.., last] => lower_words(last),
        [] => String::new(),
    }
}

/// "‹host email›" -> "the host".
fn person_name(text: &str) -> String {
    let Some(value) = text.strip_prefix('‹').and_then(|rest| rest.strip_suffix('›')) else { return text.to_owned() };
    let person = [" email", " phone", " id", " name"].iter().find_map(|ending| value.strip_suffix(ending)).unwrap_or(value);
    format!("the {person}")
}

fn is_path(word: &str) -> bool {
    let body = word.strip_prefix('$').unwrap_or(word);
    !body.is_empty() && body.chars().all(|c| c.is_letter_or_digit() || matches!(c, '_' | '.')) && body.contains(|c: char| c.is_letter())
}

fn operand(word: &str) -> String {
    if let Ok(text) = serde_json::from_str::<String>(word) {
        return text;
    }
    if !is_path(word) {
        return word.to_owned();
    }
    let path = ["$context.", "$input.", "$workflow.", "."].iter().find_map(|lead| word.strip_prefix(lead)).unwrap_or(word);
    lower_words(path.trim_start_matches('$'))
}

/// Splits a jq expression into strings, paths and operators. Unknown characters are returned unchanged.
fn tokens(source: &str) -> Vec<String> {
    let mut found: Vec<String> = Vec::new();
    let mut letters = source.chars().peekable();
    while let Some(letter) = letters.next() {
        let mut token = String::from(letter);
        if letter == '"' {
            let mut escaped = false;
            for next in letters.by_ref() {
                token.push(next);
                if next == '"' && !escaped {
                    break;
                }
                escaped = next == '\\' && !escaped;
            }
        } else if letter.is_letter_or_digit() || matches!(letter, '$' | '_' | '.') {
            while let Some(next) = letters.next_if(|next| next.is_letter_or_digit() || matches!(next, '_' | '.')) {
                token.push(next);
            }
        } else if matches!(letter, '=' | '!' | '<' | '>') {
            if let Some(next) = letters.next_if_eq(&'=') {
                token.push(next);
            }
        } else if letter.is_whitespace() {
            continue;
        }
        found.push(token);
    }
    found
}

fn truncate(text: &str) -> String {
    let text: String = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if text.chars().count() <= TEXT_LEN_MAX {
        return text;
    }
    let kept: String = text.chars().take(TEXT_LEN_MAX - 1).collect();
    format!("{}…", kept.trim_end())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_conditions_are_converted_to_english() {
        for (name, words) in [
            ("askHost", "Ask host"),
            ("issueQR", "Issue QR"),
            ("askERPSystem", "Ask ERP system"),
            ("spalla.visit.refused", "Spalla visit refused"),
            ("evacuate-building", "Evacuate building"),
            ("", ""),
        ] {
            assert_eq!(sentence_case(name), words);
        }
        for (jq, words) in [
            (r#"${ .choice != "approve" }"#, Some("choice is not approve")),
            ("$context.identity.verified | not", Some("not identity verified")),
            ("$context.visit.vehicle != null", Some("visit vehicle is present")),
            (".unit == null", Some("unit is missing")),
            (".kg >= 3.5", Some("kg is at least 3.5")),
            ("($context.missing | length) == 0", None),
        ] {
            assert_eq!(condition(jq).as_deref(), words);
        }
        assert_eq!(condition(&".a and ".repeat(100)), None, "too long");
    }

    #[test]
    fn values_in_texts_are_shown_as_placeholders() {
        let shown = |text: &str| phrase(&Value::from(text));
        assert_eq!(shown(r#"${ "Admit " + $context.visit.visitor.name + "?" }"#).as_deref(), Some("Admit ‹visitor name›?"));
        assert_eq!(shown("hq/gate").as_deref(), Some("hq/gate"));
        assert_eq!(shown("${ .a | map(.b) }"), None);
        assert_eq!(shown(r#"${ "open quote }"#), None);
        assert_eq!(recipient(&Value::from("role:fire-chief")), "fire chief");
        assert_eq!(recipient(&Value::from(r#"${ "user:" + $context.visit.host.email }"#)), "the host");
        assert_eq!([90_000, 7_200_000, 5, 3_661_000].map(millis_in_words), ["1 minute 30 seconds", "2 hours", "5 ms", "1 hour 1 minute"]);
    }
}
