//! The types whose values are words: text, yes or no, choice, plate, phone, e-mail address and ids.
//!
//! Characters are classified only by tables that `pinned_dependencies.rs` of the engine pins: white space, control, and lower case.

use super::{Locale, Reason, TEXT_LEN_MAX};
use crate::card_format::normalise_plate;
use crate::outside_text::has_placeholder;
use crate::unicode::Letter;
use crate::value::Value;
use std::sync::Arc;

/// Bytes of any other spelling. The longest e-mail address has 254.
const LINE_LEN_MAX: usize = 320;
/// See `outside_text`. A value that keeps the typed letters must keep this mark too.
const MARK: char = '\u{2063}';

const YES: [&str; 7] = ["yes", "y", "true", "1", "on", "ja", "j"];
const NO: [&str; 6] = ["no", "n", "false", "0", "off", "nein"];

/// The text without what keyboards and copying add: full-width characters, other digits, dashes and blanks become ASCII, invisible
/// characters go, and blanks stand only singly between words.
pub fn tidy(text: &str) -> String {
    let moved = |letter: char, from: char, to: char| char::from_u32(letter as u32 - from as u32 + to as u32).unwrap_or(letter);
    let plain = |letter: char| match letter {
        '\u{ff01}'..='\u{ff5e}' => moved(letter, '\u{ff01}', '!'),
        // Arabic, Persian and Devanagari digits.
        '\u{660}'..='\u{669}' => moved(letter, '\u{660}', '0'),
        '\u{6f0}'..='\u{6f9}' => moved(letter, '\u{6f0}', '0'),
        '\u{966}'..='\u{96f}' => moved(letter, '\u{966}', '0'),
        '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
        '’' => '\'',
        other => other,
    };
    let text: String = text.chars().filter(|letter| !is_invisible(*letter)).map(plain).collect();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Soft hyphens, marks of direction and the like.
pub fn is_invisible(letter: char) -> bool {
    matches!(letter, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}' | '\u{2066}'..='\u{2069}' | '\u{feff}')
}

/// Equal for texts that differ only in case and in what [`tidy`] removes.
pub(super) fn comparable(text: &str) -> String {
    tidy(&text.replace(MARK, "")).chars().flat_map(char::small).collect()
}

/// A short text or a number, tidied.
pub(super) fn line(typed: &Value) -> Option<String> {
    let text = match typed {
        Value::String(text) if text.len() <= LINE_LEN_MAX => tidy(text),
        Value::Int(_) | Value::Float(_) => typed.to_json(),
        _ => return None,
    };
    // Tidying must not put a placeholder together after the gateway has looked for them.
    let is_plain = !text.contains(char::is_control) && !has_placeholder(&text);
    is_plain.then_some(text)
}

pub(super) fn text(typed: &Value) -> Result<Value, Reason> {
    if matches!(typed, Value::Array(_) | Value::Object(_)) {
        return Err(Reason::NotText);
    }
    let text = typed.to_text().trim().replace("\r\n", "\n").replace('\r', "\n");
    if text.contains(|letter: char| letter.is_control() && !matches!(letter, '\n' | '\t')) {
        return Err(Reason::NotText);
    }
    if text.chars().filter(|letter| *letter != MARK).count() > TEXT_LEN_MAX {
        return Err(Reason::TooLong);
    }
    Ok(Value::from(text))
}

pub(super) fn yes_no(typed: &Value) -> Result<Value, Reason> {
    match comparable(&typed.to_text()).as_str() {
        word if YES.contains(&word) => Ok(Value::Bool(true)),
        word if NO.contains(&word) => Ok(Value::Bool(false)),
        _ => Err(Reason::NotYesNo),
    }
}

pub(super) fn choice(typed: &Value, choices: &[Arc<str>]) -> Result<Value, Reason> {
    let text = typed.to_text();
    if choices.contains(&text) {
        return Ok(Value::String(text));
    }
    let wanted = comparable(&text);
    let mut similar = choices.iter().filter(|choice| comparable(choice) == wanted);
    match (similar.next(), similar.next()) {
        (Some(choice), None) => Ok(Value::String(choice.clone())),
        _ => Err(Reason::NotChoice(choices.to_vec())),
    }
}

/// In upper case, with its blanks and dashes where they were typed: only the country knows where they belong.
pub(super) fn plate(typed: &Value) -> Result<Value, Reason> {
    let text = line(typed).ok_or(Reason::NotPlate)?.replace(['.', '·', '•'], " ");
    // The letters of Latin, Greek, Cyrillic, Arabic, Indic and East Asian scripts lie in these ranges; symbols and emoji do not.
    let is_letter = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '\u{c0}'..='\u{1fff}' | '\u{3040}'..='\u{d7a3}');
    if !text.chars().all(|letter| is_letter(letter) || matches!(letter, ' ' | '-' | MARK)) || normalise_plate(&text).is_none() {
        return Err(Reason::NotPlate);
    }
    let groups: Vec<String> = text.split('-').map(tidy).filter(|group| !group.is_empty()).collect();
    let plate = groups.join("-").to_ascii_uppercase().replace('ä', "Ä").replace('ö', "Ö").replace('ü', "Ü");
    Ok(Value::from(plate))
}

pub(super) fn phone(typed: &Value, locale: &Locale) -> Result<Value, Reason> {
    // As a number, it has lost its `+` or its leading 0.
    let text = typed.as_str().and_then(|_| line(typed)).ok_or(Reason::NotPhone)?;
    let text = text.strip_prefix("tel:").unwrap_or(&text);
    if !is_written_like_phone(text) {
        return Err(Reason::NotPhone);
    }
    let number = match locale.phone {
        Some(parse) => parse(text, locale.country),
        None => international(text),
    };
    number.map(Value::from).ok_or(Reason::NotPhone)
}

/// Digits with the usual separators: no letters, no extension, and no second number.
pub(super) fn is_written_like_phone(text: &str) -> bool {
    let rest = text.trim_start_matches('(');
    let rest = rest.strip_prefix('+').unwrap_or(rest);
    rest.contains(|letter: char| letter.is_ascii_digit()) && rest.chars().all(|letter| letter.is_ascii_digit() || " -./()".contains(letter))
}

/// Whether a 0 after the country is dialled depends on the numbering plan, so `+49 0151…` is refused without one.
fn international(text: &str) -> Option<String> {
    let groups = text.trim_start_matches('(').strip_prefix('+')?.split(|letter: char| !letter.is_ascii_digit());
    let groups: Vec<&str> = groups.filter(|group| !group.is_empty()).collect();
    let has_national_zero = matches!(groups[..], [country, area, ..] if country.len() <= 3 && area.starts_with('0'));
    let digits = groups.concat();
    let is_number = (7..=15).contains(&digits.len()) && !digits.starts_with('0') && !has_national_zero;
    is_number.then(|| format!("+{digits}"))
}

/// Also as mail programs copy it: `Anna <anna@example.com>`.
pub(super) fn email(typed: &Value) -> Result<Value, Reason> {
    let text = line(typed).ok_or(Reason::NotEmail)?;
    let address = match text.strip_suffix('>').and_then(|rest| rest.split_once('<')) {
        Some((name, address)) if !name.contains('@') || name.trim() == address => address,
        _ => text.strip_prefix("mailto:").unwrap_or(&text),
    };
    let (local, domain) = address.split_once('@').ok_or(Reason::NotEmail)?;
    let has_parts = |text: &str, signs: &str| {
        let is_allowed = |letter: char| !letter.is_ascii() || letter.is_ascii_alphanumeric() || signs.contains(letter);
        text.split('.').all(|part| !part.is_empty() && part.chars().all(is_allowed))
    };
    // The signs are `atext` of RFC 5322.
    let is_address = address.len() <= 254 && has_parts(local, "!#$%&'*+-/=?^_`{|}~") && has_parts(domain, "-") && domain.contains('.');
    if is_address { Ok(Value::from(format!("{local}@{}", domain.to_ascii_lowercase()))) } else { Err(Reason::NotEmail) }
}

/// Only whoever has the state can tell whether it exists.
pub(super) fn id(typed: &Value) -> Option<Value> {
    let text = typed.to_text();
    let is_id = matches!(typed, Value::String(_) | Value::Int(_)) && text.len() <= LINE_LEN_MAX && !text.trim().contains(char::is_control);
    is_id.then(|| Value::from(text.trim()))
}
