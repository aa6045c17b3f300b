//! Rules out, without hashing, most of what cannot name a person. An erasure matches whole words, so a text that names the person has all
//! runs of letters and digits of one of their texts, next to each other. Never used by `apply`.

use serde::Serialize;
use spalla_shared::unicode::{Case, Letter};

/// What JSON writes for characters that are neither letters nor digits. The backslash comes first.
const ESCAPES: [&str; 5] = ["\\\\", "\\\"", "\\n", "\\r", "\\t"];
/// Of a text with more runs, only the first one is looked for: each run adds an order.
const RUNS_MAX: usize = 16;

/// The texts of the person as [`runs`], in each order in which an erasure finds them.
pub(super) struct Clues(Vec<String>);

impl Clues {
    pub(super) fn of(texts: &[&str]) -> Self {
        let mut clues = Vec::new();
        for text in texts {
            let text = runs(text);
            let mut parts: Vec<&str> = text.split_whitespace().collect();
            if parts.len() > RUNS_MAX {
                parts.truncate(1);
            }
            // `Vogel, Vera`.
            for _ in 0..parts.len() {
                clues.push(format!(" {} ", parts.join(" ")));
                parts.rotate_left(1);
            }
            clues.extend(parts.is_empty().then(String::new));
        }
        Self(clues)
    }

    /// `false`: no part of the text names the person.
    pub(super) fn are_in(&self, text: &str) -> bool {
        let text = runs(text);
        self.0.iter().any(|clue| text.contains(clue.as_str()))
    }

    /// `false`: no text, key or number of the record names the person.
    pub(super) fn are_in_record(&self, record: &impl Serialize) -> bool {
        let Ok(json) = serde_json::to_string(record) else { return true };
        self.are_in_json(json)
    }

    pub(super) fn are_in_json(&self, mut json: String) -> bool {
        if json.contains('\\') {
            for escape in ESCAPES {
                json = json.replace(escape, " ");
            }
        }
        json.contains('\\') || self.are_in(&json)
    }
}

/// The runs of letters and digits in lower case, with one blank before and after each.
fn runs(text: &str) -> String {
    if !text.is_ascii() {
        // The lower case of a sigma depends on what follows it.
        let lower = text.lower_case().replace('ς', "σ");
        let parts: Vec<&str> = lower.split(|letter: char| !letter.is_letter_or_digit()).filter(|run| !run.is_empty()).collect();
        return format!(" {} ", parts.join(" "));
    }
    // The same without decoding: a preview reads every person and device.
    let (mut out, mut len, mut is_in_run) = (vec![b' '; text.len() + 2], 1, false);
    for letter in text.bytes() {
        let is_kept = letter.is_ascii_alphanumeric();
        out[len] = if is_kept { letter.to_ascii_lowercase() } else { b' ' };
        len += usize::from(is_kept || is_in_run);
        is_in_run = is_kept;
    }
    out.truncate(len + usize::from(is_in_run));
    String::from_utf8(out).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_lacks_a_word_is_ruled_out() {
        let clues = Clues::of(&["Vera Vögel", "vera-7@example.com"]);
        for text in ["VÖGEL, Vera.", "user:Vera-7@Example.com", "ask\nVera\tVögel", "a\\\"vera-7@example.com\"", "\u{1}Vera Vögel"] {
            assert!(clues.are_in(text) && clues.are_in_record(&[text]), "{text}");
        }
        for text in ["Vera Vögelsang", "Vera Lind and Kai Vögel", "vera-77@example.com", ""] {
            assert!(!clues.are_in(text) && !clues.are_in_record(&[text]), "{text}");
        }
        assert!(Clues::of(&["Anna-Lena Berg"]).are_in("for Berg, Anna-Lena") && Clues::of(&["+++"]).are_in("a +++ b"));
        let long = "a-".repeat(RUNS_MAX);
        assert!(Clues::of(&[format!("{long}z Berg").as_str()]).are_in(&format!("Berg, {long}z")));
    }
}
