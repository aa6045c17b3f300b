//! Output of the command line: tables for people, JSON for scripts.

use jiff::tz::TimeZone;
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::people::sessions::SiteElsewhere;
use spalla_api::{Data, Page, Read};
use spalla_shared::freshness::Freshness;
use std::borrow::Cow;
use std::io::{IsTerminal, Write};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// `println!` that tolerates a closed standard output, as with `| head`.
macro_rules! outln {
    ($($text:tt)*) => { $crate::cli::output::line(format_args!($($text)*)) };
}
pub(crate) use outln;

/// Whether standard output was closed. Then nothing more is printed, and the command ends with its usual exit code.
static STDOUT_CLOSED: AtomicBool = AtomicBool::new(false);

pub fn line(text: std::fmt::Arguments) {
    styled_line(&escape(&text.to_string(), &['\n', '\t']));
}

/// Prints text that contains colours of our own; everything else in it must be escaped.
pub fn styled_line(text: &str) {
    if !is_closed() && writeln!(std::io::stdout(), "{text}").is_err() {
        STDOUT_CLOSED.store(true, Ordering::Relaxed);
    }
}

/// Replaces control characters, except those in `kept`, and characters that change the writing direction with their JSON escape
/// sequence. Names come from visitors and devices: on a terminal they could delete their own line or imitate another one.
pub fn escape<'t>(text: &'t str, kept: &[char]) -> Cow<'t, str> {
    let is_unsafe = |c: char| {
        let is_layout = matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        (c.is_control() || is_layout) && !kept.contains(&c)
    };
    if !text.contains(is_unsafe) {
        return Cow::Borrowed(text);
    }
    let escaped = text.chars().fold(String::with_capacity(text.len() + 16), |mut out, c| {
        match c {
            c if !is_unsafe(c) => out.push(c),
            '\n' => out.push_str("\\n"),
            // All these characters have at most four digits.
            c => out.push_str(&format!("\\u{:04x}", u32::from(c))),
        }
        out
    });
    Cow::Owned(escaped)
}

/// Whether standard output was closed; commands that print continuously stop then.
pub fn is_closed() -> bool {
    STDOUT_CLOSED.load(Ordering::Relaxed)
}

/// Prints a table with aligned columns, or the message `empty` if there are no rows.
pub fn table(header: &[&str], rows: &[Vec<String>], empty: &str) {
    if rows.is_empty() {
        outln!("{empty}");
        return;
    }
    let rows: Vec<Vec<Cow<str>>> = rows.iter().map(|row| row.iter().map(|cell| escape(cell, &[])).collect()).collect();
    let mut widths: Vec<usize> = header.iter().map(|title| title.chars().count()).collect();
    for row in &rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = (*width).max(cell.chars().count());
        }
    }
    let line = |cells: Vec<&str>| {
        let mut out = String::new();
        for (cell, width) in cells.iter().zip(&widths) {
            out.push_str(cell);
            out.extend(std::iter::repeat_n(' ', width + 2 - cell.chars().count()));
        }
        outln!("{}", out.trim_end());
    };
    line(header.to_vec());
    for row in &rows {
        line(row.iter().map(AsRef::as_ref).collect());
    }
}

/// The title of a column, and the function that renders its cell for an item.
pub type Column<T> = (&'static str, fn(&T) -> String);

/// A response of the API that contains a list.
pub trait List: Serialize {
    type Row;
    fn rows(&self) -> &[Self::Row];
    fn freshness(&self) -> Option<&Freshness>;
}

impl<T: Serialize> List for Page<T> {
    type Row = T;
    fn rows(&self) -> &[T] {
        &self.data
    }
    fn freshness(&self) -> Option<&Freshness> {
        Some(&self.freshness)
    }
}

impl<T: Serialize> List for Read<Vec<T>> {
    type Row = T;
    fn rows(&self) -> &[T] {
        &self.data
    }
    fn freshness(&self) -> Option<&Freshness> {
        Some(&self.freshness)
    }
}

impl<T: Serialize> List for Data<Vec<T>> {
    type Row = T;
    fn rows(&self) -> &[T] {
        &self.data
    }
    fn freshness(&self) -> Option<&Freshness> {
        None
    }
}

/// Prints a list response of the API: the whole body as JSON, or a table with one row per item.
pub fn list<L: List>(body: &L, json: bool, columns: &[Column<L::Row>], empty: &str) {
    if let Some(freshness) = body.freshness() {
        warn_if_stale(freshness);
    }
    if json {
        return self::json(body);
    }
    let header: Vec<&str> = columns.iter().map(|(title, _)| *title).collect();
    let rows: Vec<Vec<String>> = body.rows().iter().map(|item| columns.iter().map(|(_, cell)| cell(item)).collect()).collect();
    table(&header, &rows, empty);
}

/// A value as a table cell, spelled as in JSON. On a terminal, a time is that of this machine.
pub fn cell(value: &impl Serialize) -> String {
    match json!(value) {
        Value::Null => "-".into(),
        // A line break would look like another line of the output.
        Value::String(text) => escape(&localise(text), &[]).into_owned(),
        other => other.to_string(),
    }
}

/// Prints JSON with sorted keys.
pub fn json(value: &impl Serialize) {
    outln!("{:#}", json!(value));
}

/// Warns on standard error if the data may be outdated.
pub fn warn_if_stale(freshness: &Freshness) {
    if freshness.stale {
        let applied = freshness.applied;
        eprintln!("warning: the gateway has no contact with a leader or is behind it; the data may be outdated (applied index {applied})");
    }
}

/// Names the buildings whose data the gateway lacks. `what`: the kind of data.
pub fn warn_of_sites_elsewhere(sites: &[SiteElsewhere], what: &str) {
    if !sites.is_empty() {
        let names: Vec<String> = sites.iter().map(|site| cell(&site.name)).collect();
        eprintln!("warning: not searched for {what}: {}. This gateway has no replica; use a gateway there", names.join(", "));
    }
}

/// Scripts get times in UTC, as the API sends them. Other text stays as it is.
fn localise(text: String) -> String {
    static READER_ZONE: LazyLock<Option<TimeZone>> = LazyLock::new(|| std::io::stdout().is_terminal().then(TimeZone::system));
    READER_ZONE.as_ref().and_then(|zone| move_to_zone(&text, zone)).unwrap_or(text)
}

/// The result is still RFC 3339, so that it can be given to another command.
fn move_to_zone(text: &str, zone: &TimeZone) -> Option<String> {
    if !text.ends_with('Z') {
        return None;
    }
    let at: jiff::Timestamp = text.parse().ok()?;
    Some(at.to_zoned_datetime(zone.clone()).strftime("%Y-%m-%dT%H:%M:%S%:z").to_string())
}

/// Formats milliseconds since the epoch as [`cell`] does a time.
pub fn format_time(at: &impl Serialize) -> String {
    json!(at).as_i64().map_or_else(|| cell(at), |at| localise(spalla_shared::time::Timestamp(at).to_rfc3339()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_time_in_utc_is_moved_to_the_zone_of_the_reader() {
        let zone = TimeZone::fixed(jiff::tz::offset(-5));
        assert_eq!(move_to_zone("2026-11-23T02:00:00.250Z", &zone).unwrap(), "2026-11-22T21:00:00-05:00");
        for other in ["2026-11-23T02:00:00+01:00", "2026-11-23", "PLZ"] {
            assert_eq!(move_to_zone(other, &zone), None);
        }
    }

    #[test]
    fn names_cannot_control_the_terminal() {
        let name = "Vera\u{1b}[2K\r\u{1b}]0;owned\u{7}Dr. \u{202e}Guest\nNext \u{9b}1m";
        assert_eq!(escape(name, &[]), r"Vera\u001b[2K\u000d\u001b]0;owned\u0007Dr. \u202eGuest\nNext \u009b1m");
        assert_eq!(cell(&Value::from("a\nb")), r"a\nb");
        assert_eq!(escape("Zoë\t李\n", &['\n', '\t']), "Zoë\t李\n");
        // JSON stays valid, with the same content.
        let json = serde_json::to_string_pretty(&serde_json::json!({ "name": name })).unwrap();
        assert_eq!(serde_json::from_str::<Value>(&escape(&json, &['\n'])).unwrap()["name"], name);
    }
}
