//! Isolates Arabic and Hebrew text in a page. Without that, a browser moves the time or the number after a name to its other side.

/// Elements whose content is no HTML, or can have no `<bdi>`.
const SKIPPED: [&str; 6] = ["title", "textarea", "option", "script", "style", "svg"];
/// What pages put between two values.
const BETWEEN_VALUES: [char; 6] = ['·', ';', '(', ')', '–', '\n'];

/// Puts each stretch of such text into `<bdi>`. `html` is the output of a template, so `<` and `>` stand only around tags.
pub fn isolate(html: String) -> String {
    if !html.contains(is_right_to_left) {
        return html;
    }
    let mut isolated = String::with_capacity(html.len());
    let mut rest = html.as_str();
    while let Some(start) = rest.find(|letter| letter == '<' || is_right_to_left(letter)) {
        isolated.push_str(&rest[..start]);
        rest = &rest[start..];
        let is_tag = rest.starts_with('<');
        let (part, after) = rest.split_at(if is_tag { markup_len(rest) } else { stretch_len(rest) });
        isolated.extend(if is_tag { ["", part, ""] } else { ["<bdi>", part, "</bdi>"] });
        rest = after;
    }
    isolated + rest
}

fn is_right_to_left(letter: char) -> bool {
    matches!(letter, '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefc}')
}

/// Bytes of the tag that begins `html`, or of all of a skipped element but its end tag.
fn markup_len(html: &str) -> usize {
    let name = html[1..].split([' ', '>', '\n']).next().unwrap_or_default();
    let end = if SKIPPED.contains(&name) { html.find(&format!("</{name}")) } else { html.find('>').map(|at| at + 1) };
    end.unwrap_or(html.len())
}

/// Bytes up to the last right-to-left letter before anything that belongs to the page around it.
fn stretch_len(text: &str) -> usize {
    let (mut len, mut is_in_entity) = (0, false);
    for (at, letter) in text.char_indices() {
        if is_right_to_left(letter) {
            len = at + letter.len_utf8();
        } else if letter == '<' {
            break;
        } else if is_in_entity || letter == '&' {
            is_in_entity = letter != ';';
        } else if letter.is_alphabetic() || BETWEEN_VALUES.contains(&letter) {
            break;
        }
    }
    len
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_isolated_in_text_and_nowhere_else() {
        for (html, expected) in [
            ("<p>יוסף כהן 14:05</p>", "<p><bdi>יוסף כהן</bdi> 14:05</p>"),
            ("Host: حسن · سالم", "Host: <bdi>حسن</bdi> · <bdi>سالم</bdi>"),
            ("ג&#x27;ון has met טל", "<bdi>ג&#x27;ון</bdi> has met <bdi>טל</bdi>"),
        ] {
            assert_eq!(isolate(html.into()), expected);
        }
        let kept = r#"<title>טל</title><input value="טל"><textarea name="a">טל</textarea><svg><text>טל</text></svg><option>טל</option>"#;
        assert_eq!(isolate(kept.into()), kept);
    }
}
