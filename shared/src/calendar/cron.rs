//! Reads cron expressions. The log stores them as text, so each must keep its meaning, and all builds must accept the same ones.
//!
//! croner changes how it reads unusual spellings from one release to the next. This module decides what they mean, and gives croner only
//! numbers, ranges, steps and the plain forms of `L`, `W` and `#`.

use crate::unicode::Letter;
use croner::{Cron, CronError, CronPattern};

const NICKNAMES: [&str; 6] = ["@YEARLY", "@ANNUALLY", "@MONTHLY", "@WEEKLY", "@DAILY", "@HOURLY"];
const WEEKDAYS: [&str; 7] = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];
const MONTHS: [&str; 12] = ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"];

/// Parses five fields, six with seconds first, seven with the year last, or a nickname such as `@daily`.
pub fn parse(text: &str) -> Result<Cron, CronError> {
    let text: String = text.trim().chars().flat_map(Letter::capital).collect();
    if NICKNAMES.contains(&text.as_str()) {
        return text.parse();
    }
    let text = replace_names(&text);
    let fields = match text.split_whitespace().collect::<Vec<_>>()[..] {
        [minute, hour, day, month, weekday] => ["0", minute, hour, day, month, weekday, "*"],
        [second, minute, hour, day, month, weekday] => [second, minute, hour, day, month, weekday, "*"],
        [second, minute, hour, day, month, weekday, year] => [second, minute, hour, day, month, weekday, year],
        _ => return Err(CronError::InvalidPattern("it needs 5, 6 or 7 fields".into())),
    };
    let [second, minute, hour, day, month, weekday, year] = fields;
    // With `+`, both the day and the weekday must match.
    let (both, weekday) = weekday.strip_prefix('+').map_or(("", weekday), |rest| ("+", rest));
    let fields = [
        plain_field(second, "", keep)?,
        plain_field(minute, "", keep)?,
        plain_field(hour, "", keep)?,
        plain_days(day)?,
        plain_field(month, "", keep)?,
        plain_field(&weekday.replace('?', "*"), "#L", plain_weekday)?,
        plain_field(year, "", plain_year)?,
    ];

    // A field without entries matches nothing. croner has no text for that, so it parses a placeholder, which is then cleared.
    let [second, minute, hour, day, month, weekday, year] = fields.each_ref().map(|field| if field.is_empty() { "1" } else { field });
    let mut cron: Cron = format!("{second} {minute} {hour} {day} {month} {both}{weekday} {year}").parse()?;
    for (field, (parsed, empty)) in fields.iter().zip(components(&mut cron.pattern).into_iter().zip(components(&mut CronPattern::new(""))))
    {
        if field.is_empty() {
            std::mem::swap(parsed, empty);
        }
    }
    Ok(cron)
}

fn components(pattern: &mut CronPattern) -> [&mut croner::CronComponent; 7] {
    let CronPattern { seconds, minutes, hours, days, months, days_of_week, years, .. } = pattern;
    [seconds, minutes, hours, days, months, days_of_week, years]
}

/// A name stands for its number in every field. At the end of a range, Sunday is 7.
fn replace_names(text: &str) -> String {
    let names = (0..).zip(WEEKDAYS).chain((1..).zip(MONTHS));
    names.fold(text.replace("-SUN", "-7"), |text, (number, name)| text.replace(name, &number.to_string()))
}

/// Joins what `plain_entry` makes of each entry of a list, without the empty ones. `letters`: what the field allows besides numbers.
fn plain_field(field: &str, letters: &str, plain_entry: fn(&str) -> Option<String>) -> Result<String, CronError> {
    if field == "*" {
        return Ok(field.into());
    }
    let mut entries = Vec::new();
    for entry in field.split(',') {
        let has_known_characters = entry.chars().all(|c| c.is_ascii_digit() || "*/-".contains(c) || letters.contains(c));
        let plain = if has_known_characters && entry != "*" { plain_entry(entry) } else { None };
        entries.push(plain.ok_or_else(|| CronError::InvalidPattern(format!("`{entry}` is not allowed in `{field}`")))?);
    }
    entries.retain(|entry| !entry.is_empty());
    Ok(entries.join(","))
}

fn keep(entry: &str) -> Option<String> {
    Some(entry.into())
}

/// Beside `LW`, `L` adds nothing.
fn plain_days(field: &str) -> Result<String, CronError> {
    let field = plain_field(&field.replace('?', "*"), "LW", plain_day)?;
    let mut entries: Vec<&str> = field.split(',').collect();
    if entries.contains(&"LW") {
        entries.retain(|entry| *entry != "L");
    }
    Ok(entries.join(","))
}

/// What follows `W` is ignored.
fn plain_day(entry: &str) -> Option<String> {
    if entry.contains(['/', '-']) {
        return (!entry.contains(['L', 'W'])).then(|| entry.into());
    }
    entry.split_inclusive('W').next().or(Some(entry)).map(String::from)
}

/// `L` alone is ignored, and so is what stands between the weekdays and a final `L`.
fn plain_weekday(entry: &str) -> Option<String> {
    let Some(before_last) = entry.strip_suffix('L') else { return keep(entry) };
    if before_last.is_empty() {
        return Some(String::new());
    }
    let weekdays = match entry.split_once('#') {
        Some((weekdays, _)) => weekdays,
        None if entry.contains(['/', '-']) => return None,
        None => entry.split('L').next()?,
    };
    // The first of these marks that the entry has must be a part of its weekdays.
    let mark = ['/', '-'].into_iter().find(|mark| entry.contains(*mark));
    let has_its_mark = mark.is_none_or(|mark| weekdays.contains(mark));
    (has_its_mark && !weekdays.contains('L')).then(|| format!("{weekdays}#L"))
}

/// A step over all years counts from the year 1.
fn plain_year(entry: &str) -> Option<String> {
    Some(entry.strip_prefix("*/").map_or_else(|| entry.into(), |step| format!("1-5000/{step}")))
}
