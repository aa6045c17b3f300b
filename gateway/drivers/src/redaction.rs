//! Takes secrets and personal data out of what another party has sent, and keeps its form.
//!
//! Nothing is searched for: a word stays only if the profile or connector has it, and a number only then or if it is below 100. Every other
//! one gets a stand-in, the same wherever it occurs. Names of fields and XML tags stay. Every day becomes 1 January 2026.

use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};

const DAY: &str = "2026-01-01";
const DAY_S: i64 = 1_767_225_600;
/// Numbers that are taken for seconds or milliseconds since 1970.
const TIMES_S: std::ops::Range<i64> = 1_600_000_000..2_200_000_000;
const COMMON_WORDS: [&str; 7] = ["true", "false", "null", "on", "off", "http", "https"];
/// Parts of the names of fields of which nothing stays, because a PIN can be a number that the definition has too.
const SECRET_FIELDS: [&str; 10] = ["auth", "badge", "card", "cookie", "pass", "pin", "secret", "session", "token", "uid"];
/// Of ONVIF, whose values are the maker's names of things.
const PUBLIC_FIELDS: [&str; 3] = ["Topic", "@Name", "@PropertyOperation"];
/// In lower case. A short number in them is a code of the vendor, which matters most if the definition lacks it.
const CODE_FIELDS: [&str; 8] = ["errorcode", "event", "event_type_id", "major", "majoreventtype", "minor", "statuscode", "subeventtype"];
/// Parts of a definition that have made-up people.
const PROSE_FIELDS: [&str; 4] = ["description", "example", "examples", "title"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Keep {
    Everything,
    KnownWordsAndNumbers,
    /// For a message with a credential.
    KnownWords,
    Nothing,
}

pub struct Redactor {
    known: BTreeSet<String>,
    /// The number of each stand-in.
    replaced: BTreeMap<String, usize>,
}

impl Redactor {
    /// `definition`: the profile or the connector.
    pub fn new(definition: &Value) -> Self {
        let mut known = BTreeSet::from(COMMON_WORDS.map(String::from));
        collect_words(definition, &mut known);
        Self { known, replaced: BTreeMap::new() }
    }

    pub fn value(&mut self, value: &Value, keep: Keep) -> Value {
        match value {
            _ if keep == Keep::Everything => value.clone(),
            Value::Null | Value::Bool(_) => value.clone(),
            Value::Int(number) if keep != Keep::Nothing && TIMES_S.contains(number) => Value::Int(DAY_S),
            Value::Int(number) if keep != Keep::Nothing && TIMES_S.contains(&(number / 1_000)) => Value::Int(DAY_S * 1_000),
            Value::Int(number) => Value::Int(self.text(&number.to_string(), keep).parse().unwrap_or(i64::MAX)),
            // More digits can be somebody's position.
            Value::Float(number) if keep == Keep::KnownWordsAndNumbers && number.abs() < 100.0 => {
                Value::number((number * 10.0).round() / 10.0).unwrap_or_default()
            }
            Value::Float(_) => Value::Float(0.5),
            Value::String(text) => Value::from(self.text(text, keep)),
            Value::Array(items) => {
                let are_bytes = items.len() >= 4 && items.iter().all(|item| matches!(item, Value::Int(_)));
                Value::array(items.iter().map(|item| self.value(item, if are_bytes { Keep::Nothing } else { keep })).collect())
            }
            Value::Object(fields) => {
                let fields =
                    fields.iter().map(|(name, value)| (self.field_name(name, value), self.value(value, of_field(name, value, keep))));
                Value::object(fields.collect::<Vec<_>>())
            }
        }
    }

    pub fn text(&mut self, text: &str, keep: Keep) -> String {
        let is_grouped_number = text.chars().all(|c| c.is_ascii_hexdigit() || " :-,.+".contains(c))
            && text.chars().filter(char::is_ascii_hexdigit).count() >= 6
            && text.contains(|c: char| c.is_ascii_digit())
            && time_len(text).is_none();
        if !text.is_empty() && (keep == Keep::Nothing || (is_grouped_number && !self.known.contains(text))) {
            return self.stand_in(text);
        }
        let (mut redacted, mut rest) = (String::new(), text);
        let (is_xml, mut is_in_tag, mut is_quoted) = (text.trim_start().starts_with('<') && text.contains("</"), false, false);
        while let Some(first) = rest.chars().next() {
            let word = &rest[..rest.find(|c: char| !is_of_word(c)).unwrap_or(rest.len())];
            let len = time_len(rest).unwrap_or(word.len().max(first.len_utf8()));
            if time_len(rest).is_some() {
                redacted.extend([DAY, &rest[DAY.len()..len]]);
            } else if word.is_empty() {
                match first {
                    '<' => (is_in_tag, is_quoted) = (is_xml && !rest.starts_with("<!"), false),
                    '>' if !is_quoted => is_in_tag = false,
                    '"' | '\'' if is_in_tag => is_quoted = !is_quoted,
                    _ => {}
                }
                redacted.push(first);
            } else if (is_in_tag && !is_quoted && is_field_name(word)) || self.is_known(word, keep) {
                redacted.push_str(word);
            } else {
                redacted.push_str(&self.stand_in(word));
            }
            rest = &rest[len..];
        }
        redacted
    }

    fn is_known(&self, word: &str, keep: Keep) -> bool {
        if word.bytes().all(|digit| digit.is_ascii_digit()) {
            return keep == Keep::KnownWordsAndNumbers && (word.len() <= 2 || self.known.contains(word));
        }
        self.known.contains(word)
    }

    fn field_name(&mut self, name: &str, value: &Value) -> String {
        // Objects are also listed by the names of people.
        if is_field_name(name) && value.as_object().is_none() { name.into() } else { self.text(name, Keep::KnownWordsAndNumbers) }
    }

    /// A number keeps its length and its separators.
    fn stand_in(&mut self, text: &str) -> String {
        let next = self.replaced.len() + 1;
        let number = *self.replaced.entry(text.into()).or_insert(next);
        if !text.chars().all(|c| c.is_ascii_hexdigit() || " :-,.+".contains(c)) || !text.contains(|c: char| c.is_ascii_digit()) {
            return format!("x{number}");
        }
        let len = text.chars().filter(char::is_ascii_hexdigit).count();
        let mut digits: Vec<char> = format!("{number:0len$}").chars().rev().take(len - 1).chain(['1']).collect();
        text.chars().map(|c| if c.is_ascii_hexdigit() { digits.pop().unwrap_or('0') } else { c }).collect()
    }
}

fn of_field(name: &str, value: &Value, outer: Keep) -> Keep {
    let has_fields = value.as_array().and_then(<[Value]>::first).unwrap_or(value).as_object().is_some();
    match SECRET_FIELDS.iter().any(|part| name.to_lowercase().contains(part)) {
        true if has_fields => Keep::KnownWords,
        true => Keep::Nothing,
        false if PUBLIC_FIELDS.contains(&name) && outer == Keep::KnownWordsAndNumbers => Keep::Everything,
        false if CODE_FIELDS.contains(&&*name.to_lowercase()) && is_code(value) => Keep::Everything,
        false => outer,
    }
}

fn is_code(value: &Value) -> bool {
    let code = value.get("code").filter(|_| value.as_object().is_some_and(|fields| fields.len() == 1)).unwrap_or(value);
    matches!(code, Value::Int(_) | Value::String(_)) && code.to_text().parse::<u16>().is_ok()
}

fn is_of_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || !c.is_ascii()
}

/// Not an address, a number or a full name that is used as a key.
fn is_field_name(name: &str) -> bool {
    let name = name.trim_start_matches(['@', '#', '$']);
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "_-:".contains(c));
    is_plain && name.len() <= 48 && name.chars().filter(char::is_ascii_digit).count() <= 2
}

/// Of the day, and the time of day, with which the text begins.
fn time_len(text: &str) -> Option<usize> {
    let begins = |form: &str| {
        text.len() >= form.len() && form.bytes().zip(text.bytes()).all(|(wanted, c)| c == wanted || (wanted == b'0' && c.is_ascii_digit()))
    };
    if !text.starts_with("19") && !text.starts_with("20") {
        None
    } else if begins("0000-00-00T00:00") || begins("0000-00-00 00:00") {
        Some(16 + text.bytes().skip(16).take(19).take_while(|c| c.is_ascii_digit() || b":.+-Z".contains(c)).count())
    } else {
        begins("0000-00-00").then_some(DAY.len()).filter(|len| !text[*len..].starts_with(|c: char| c.is_ascii_digit() || c == '-'))
    }
}

fn collect_words(value: &Value, words: &mut BTreeSet<String>) {
    let of_text = |text: &str| text.split(|c: char| !is_of_word(c)).map(String::from).collect::<Vec<_>>();
    match value {
        Value::Array(items) => items.iter().for_each(|item| collect_words(item, words)),
        Value::Object(fields) => {
            for (name, value) in fields.iter().filter(|(name, _)| !PROSE_FIELDS.contains(&&***name)) {
                words.extend(of_text(name));
                collect_words(value, words);
            }
        }
        other => words.extend(of_text(&other.to_text())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn redacted(json: &str, keep: Keep) -> String {
        let definition = r#"{"keep": ".state == \"unlocked\" or .event_type_id == 4097", "examples": ["Vera"]}"#;
        Redactor::new(&Value::from_json(definition).unwrap()).value(&Value::from_json(json).unwrap(), keep).to_json()
    }

    #[test]
    fn nothing_personal_stays_wherever_it_is() {
        for (json, secret) in [
            (r#"{"who": "Vera"}"#, "Vera"),
            (r#"{"who": "王芳"}"#, "王"),
            (r#"{"vera@example.com": 1}"#, "vera"),
            (r#"{"Maria": {"on": true}}"#, "Maria"),
            (r#"{"event": {"code": 4711, "user": "Vera"}}"#, "4711"),
            (r#"{"4711815": 1}"#, "4711815"),
            (r#"{"pin": 4097}"#, "4097"),
            (r#"{"password": "unlocked"}"#, "unlocked"),
            (r#"{"cards": [{"number": 42}]}"#, "42"),
            (r#"{"x": 4711}"#, "4711"),
            (r#"{"x": 1712345678}"#, "12345678"),
            (r#"{"x": "04:53:22:77"}"#, "53"),
            (r#"{"x": [4, 53, 22, 77]}"#, "53"),
            (r#"{"lat": 52.520008}"#, "52.52"),
            (r#"{"born": "1985-03-17"}"#, "03-17"),
            (r#""<a name='Vera'><![CDATA[Vogel]]></a>""#, "V"),
            (r#""<Vera Vogel> has code 4711""#, "V"),
            (r#""Pin=7\tName=Vera\tCardNo=4711815""#, "4711815"),
        ] {
            let found = redacted(json, Keep::KnownWordsAndNumbers);
            assert!(!found.contains(secret), "{found}");
        }
        assert_eq!(redacted(r#"{"key": 7, "state": "unlocked"}"#, Keep::KnownWords), r#"{"key":1,"state":"unlocked"}"#);
    }

    #[test]
    fn the_form_stays_and_equal_things_stay_equal() {
        let json = r#"[{"at": "2027-03-01T08:15:00+01:00", "id": 52817, "type": 4097}, "52817", "<Door n=\"2\">unlocked by Jo</Door>"]"#;
        let expected = r#"[{"at":"2026-01-01T08:15:00+01:00","id":10001,"type":4097},"10001","<Door n=\"2\">unlocked x2 x3</Door>"]"#;
        assert_eq!(redacted(json, Keep::KnownWordsAndNumbers), expected);
        let codes = r#"[{"minor":999},{"event_type_id":{"code":"4102"}}]"#;
        assert_eq!(redacted(codes, Keep::KnownWordsAndNumbers), codes);
    }

    #[test]
    fn no_cut_or_insertion_makes_it_panic() {
        let text = "<a b='é'>2026-01-01T08:15:00Z 1999-12-31 04:a3 -5 王</a>";
        let mut redactor = Redactor::new(&Value::Null);
        for (start, end) in text.char_indices().map(|(at, _)| text.split_at(at)) {
            for changed in [start.to_owned(), end.to_owned(), format!("{start}é{end}")] {
                redactor.text(&changed, Keep::KnownWordsAndNumbers);
                redactor.text(&changed, Keep::Nothing);
            }
        }
    }
}
