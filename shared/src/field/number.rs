//! Numbers as people write them: `1.234,5 kg`, `1,234.5`, `1'234`, `−20 °C`.

use super::spelling::{line, tidy};
use super::{Locale, Reason};
use crate::value::Value;
use std::sync::Arc;

/// Significant digits that a floating-point number keeps exactly.
const DIGITS_MAX: usize = 15;

/// What a text means with a decimal point and with a decimal comma, with that mark. `4,713` has two values; `1.234,5` has one.
pub fn readings(text: &str) -> Vec<(char, f64)> {
    let text = tidy(text);
    ['.', ','].into_iter().filter_map(|mark| Some((mark, read(&text, mark)?))).collect()
}

pub(super) fn parse(typed: &Value, unit: Option<&Arc<str>>, locale: &Locale) -> Result<Value, Reason> {
    if matches!(typed, Value::Int(_) | Value::Float(_)) {
        return Ok(typed.clone());
    }
    let text = line(typed).ok_or(Reason::NotNumber)?;
    let text = unit.and_then(|unit| without_unit(&text, &tidy(unit))).unwrap_or(&text);
    let number = match readings(text)[..] {
        [(_, only)] => only,
        [(_, with_point), (_, with_comma)] => match locale.decimal_mark() {
            Some(',') => with_comma,
            Some(_) => with_point,
            None if with_point == with_comma => with_point,
            None => return Err(Reason::AmbiguousNumber),
        },
        _ => {
            let before_unit = text.trim_end_matches(|letter: char| !letter.is_ascii_digit());
            return Err(match unit {
                Some(unit) if !readings(before_unit).is_empty() => Reason::OtherUnit(unit.clone()),
                _ => Reason::NotNumber,
            });
        }
    };
    Value::number(number).ok_or(Reason::NotNumber)
}

/// Without separators of thousands. If the locale has no decimal mark, 1.234 is written `1.2340`, which has only one meaning.
pub(super) fn text(value: &Value, unit: Option<&str>, locale: &Locale) -> Option<String> {
    let digits = match value {
        Value::Int(number) => number.to_string(),
        Value::Float(number) => {
            // The result of a formula has noise in its last digits, as in 0.30000000000000004.
            let rounded: f64 = format!("{number:.0$e}", DIGITS_MAX - 1).parse().ok()?;
            let digits = rounded.to_string();
            match locale.decimal_mark() {
                Some(mark) => digits.replace('.', mark.encode_utf8(&mut [0; 4])),
                None if digits.contains('.') && readings(&digits).len() > 1 => digits + "0",
                None => digits,
            }
        }
        _ => return None,
    };
    Some(match unit {
        Some(unit) => format!("{digits} {unit}"),
        None => digits,
    })
}

fn read(text: &str, mark: char) -> Option<f64> {
    let (sign, rest) = match text.strip_prefix('-') {
        Some(rest) => ("-", rest),
        None => ("", text.strip_prefix('+').unwrap_or(text)),
    };
    let rest = rest.trim_start();
    let (whole, fraction) = match rest.split_once(mark) {
        Some((_, "")) => return None,
        Some(("", fraction)) => ("0", fraction),
        Some(parts) => parts,
        None => (rest, "0"),
    };
    let separator = whole.chars().find(|letter| matches!(letter, '.' | ',' | ' ' | '\'')).unwrap_or(' ');
    let groups: Vec<&str> = whole.split(separator).collect();
    let is_grouped = match groups[..] {
        [first, ref middle @ .., last] => {
            // India has groups of two before the last one.
            let has_groups_of = |len: usize| first.len() <= len && middle.iter().all(|group| group.len() == len);
            !first.starts_with('0') && last.len() == 3 && (has_groups_of(3) || has_groups_of(2))
        }
        _ => true,
    };
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !is_grouped || !is_digits(fraction) || !groups.iter().all(|group| is_digits(group)) {
        return None;
    }
    let whole = groups.concat();
    let significant = format!("{whole}{}", fraction.trim_end_matches('0'));
    if significant.trim_start_matches('0').len() > DIGITS_MAX {
        return None;
    }
    format!("{sign}{whole}.{fraction}").parse().ok()
}

/// The unit may stand before or after the number. `KG` is `kg`, but `MW` is not `mW`.
fn without_unit<'a>(text: &'a str, unit: &str) -> Option<&'a str> {
    let is_unit = |typed: &str| typed.eq_ignore_ascii_case(unit) && typed.starts_with('M') == unit.starts_with('M');
    let after = text.len().checked_sub(unit.len()).and_then(|at| text.split_at_checked(at));
    let before = text.split_at_checked(unit.len()).map(|(typed, number)| (number, typed));
    [after, before].into_iter().flatten().find(|(_, typed)| is_unit(typed)).map(|(number, _)| number.trim())
}
