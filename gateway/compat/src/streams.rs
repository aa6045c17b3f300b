//! Server-sent events with the names of the first release.

use crate::{fields, lookup};
use serde_json::Value;

const EVENTS: &[(&str, &str)] = &[("entry", "line"), ("dropped", "lost")];
const VERDICTS: [(&str, &str); 3] = [("accepted", "taken"), ("rejected", "refused"), ("deferred", "not now")];

/// Translates whole events of a trace, or of the messages of devices.
pub fn translate(events: &str) -> String {
    events.split('\n').map(|line| old_line(line).unwrap_or_else(|| line.to_owned())).collect::<Vec<_>>().join("\n")
}

fn old_line(line: &str) -> Option<String> {
    if let Some(name) = line.strip_prefix("event: ") {
        return Some(format!("event: {}", lookup(EVENTS, name)?));
    }
    let mut data: Value = serde_json::from_str(line.strip_prefix("data: ")?).ok()?;
    fields::add_at_top(&mut data, fields::STREAM_EVENT);
    if let Some(Value::String(verdict)) = data.get_mut("verdict")
        && let Some((current, old)) = VERDICTS.into_iter().find(|(current, _)| verdict.starts_with(current))
    {
        verdict.replace_range(..current.len(), old);
    }
    Some(format!("data: {data}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_change_and_data_of_users_stays() {
        for (current, old) in [
            (":\n\n", ":\n\n"),
            ("event: dropped\nid: 1.2\n\n", "event: lost\nid: 1.2\n\n"),
            (r#"data: {"data":{"event":1},"event":"entry"}"#, r#"data: {"data":{"event":1},"event":"entry","what":"entry"}"#),
            (r#"data: {"decoded":[]}"#, r#"data: {"decoded":[],"understood":[]}"#),
            (r#"data: {"verdict":"deferred: not accepted"}"#, r#"data: {"verdict":"not now: not accepted"}"#),
        ] {
            assert_eq!(translate(current), old);
        }
    }
}
