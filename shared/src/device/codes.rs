//! What the codes and topics of another party mean.
//!
//! ```text
//! code -> `treat_as` of the device -> `reported_as` of its profile or connector -> `ignored_codes` -> unmapped: counted and shown
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;

/// In place of an event: the code is known, and has no effect.
pub const NOTHING: &str = "nothing";
/// In place of an event: `admitted`, on the way out.
pub const EXIT: &str = "exit";

/// Codes, by the event or property that they stand for, or by the reason to ignore them. `*` at the end stands for any rest.
pub type CodeTable = BTreeMap<Arc<str>, Vec<Arc<str>>>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Meaning {
    /// Events and properties, or [`EXIT`].
    pub names: Vec<Arc<str>>,
    /// Somebody has decided about this code. Otherwise, `names` has what is assumed.
    pub is_known: bool,
}

impl Meaning {
    pub fn of(name: &str) -> Self {
        Self { names: if name == NOTHING { Vec::new() } else { vec![name.into()] }, is_known: true }
    }

    /// A lone `*` under `reported_as` takes what nothing else there does, and makes no code known.
    pub fn find(reported_as: &CodeTable, ignored: &CodeTable, code: &str) -> Self {
        let fits = |pattern: &str| match pattern.strip_suffix('*') {
            Some(beginning) => !beginning.is_empty() && code.starts_with(beginning),
            None => pattern == code,
        };
        let names = rows(reported_as, fits);
        if !names.is_empty() {
            return Self { names, is_known: true };
        }
        Self { names: rows(reported_as, |pattern| pattern == "*"), is_known: !rows(ignored, fits).is_empty() }
    }
}

fn rows(table: &CodeTable, fits: impl Fn(&str) -> bool) -> Vec<Arc<str>> {
    table.iter().filter(|(_, patterns)| patterns.iter().any(|pattern| fits(pattern))).map(|(name, _)| name.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(json: &str) -> CodeTable {
        serde_json::from_str(json).unwrap()
    }

    #[test]
    fn a_code_is_known_only_if_a_row_names_it() {
        let reported_as = table(r#"{"admitted": ["1", "9"], "duress": ["9"], "fire": ["11*"], "reported": ["*"]}"#);
        let ignored = table(r#"{"tests": ["1*"], "all": ["*"]}"#);
        for (code, names, is_known) in [
            ("1", "admitted", true),
            ("9", "admitted duress", true),
            ("110", "fire", true),
            ("12", "reported", true),
            ("7", "reported", false),
        ] {
            let meaning = Meaning::find(&reported_as, &ignored, code);
            assert_eq!((meaning.names.join(" ").as_str(), meaning.is_known), (names, is_known), "{code}");
        }
    }
}
