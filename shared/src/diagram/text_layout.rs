//! Estimates text widths and wraps lines. The font is unknown at this point, so all widths are upper bounds.

/// Width of a character relative to the font size: an upper bound for common sans-serif fonts (DejaVu Sans is the widest).
fn char_width(letter: char) -> f64 {
    match letter {
        'i' | 'j' | 'l' | '\'' | '.' | ',' | ':' | ';' | '|' | '!' => 0.36,
        'f' | 't' | 'r' | 'I' | '(' | ')' | '[' | ']' | ' ' | '/' | '‹' | '›' => 0.44,
        'm' | 'w' | 'M' | 'W' | '@' | '%' | '…' | '–' => 1.02,
        'a'..='z' | '0'..='9' | '-' | '"' | '“' | '”' | '?' | '*' => 0.66,
        'A'..='Z' | '&' => 0.80,
        letter if (letter as u32) < 0x250 => 0.80,
        // Other scripts: about as wide as high.
        _ => 1.05,
    }
}

/// Width of text in pixels. Bold text is 10 % wider.
pub fn width(text: &str, size: f64, bold: bool) -> f64 {
    text.chars().map(char_width).sum::<f64>() * size * if bold { 1.1 } else { 1.0 }
}

/// Wraps text to lines of at most `width_max` pixels, breaking long words. After `lines_max` lines, the text is cut with `…`.
pub fn wrap(text: &str, size: f64, bold: bool, width_max: f64, lines_max: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let mut line = String::new();
    for word in text.split_whitespace() {
        for part in break_word(word, size, bold, width_max) {
            let joined = if line.is_empty() { part.clone() } else { format!("{line} {part}") };
            if width(&joined, size, bold) <= width_max {
                line = joined;
            } else {
                if !line.is_empty() {
                    lines.push(std::mem::take(&mut line));
                }
                line = part;
            }
        }
    }
    if !line.is_empty() {
        lines.push(line);
    }
    if lines.len() > lines_max {
        lines.truncate(lines_max);
        if let Some(last) = lines.last_mut() {
            while !last.is_empty() && width(&format!("{last}…"), size, bold) > width_max {
                last.pop();
            }
            last.push('…');
        }
    }
    lines
}

/// Splits a word that is too long, after a separator if it has one.
fn break_word(word: &str, size: f64, bold: bool, width_max: f64) -> Vec<String> {
    let mut parts = Vec::new();
    let mut part = String::new();
    for letter in word.chars() {
        part.push(letter);
        if width(&part, size, bold) > width_max && part.chars().count() > 1 {
            let separator = part.char_indices().rev().skip(1).find(|(_, letter)| matches!(letter, '/' | '-' | '.' | '_' | ':'));
            let at = separator.map_or(part.len() - letter.len_utf8(), |(at, separator)| at + separator.len_utf8());
            let rest = part.split_off(at);
            parts.push(std::mem::replace(&mut part, rest));
        }
    }
    parts.push(part);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_fit_and_no_text_is_lost() {
        let long = "W".repeat(200);
        for text in
            ["", "one", "a few words that do not fit into one line", &long, "mixed WWWWWWWWWWWWWWWWWWWWWWWWWWWWWW end", "日本語のテキスト"]
        {
            for width_max in [40.0, 100.0, 300.0] {
                let lines = wrap(text, 13.0, true, width_max, 1_000);
                assert!(lines.iter().all(|line| width(line, 13.0, true) <= width_max), "{lines:?}");
                assert_eq!(lines.concat().replace(' ', ""), text.replace(' ', ""));
                let cut = wrap(text, 13.0, true, width_max, 2);
                assert!(cut.len() <= 2 && cut.iter().all(|line| width(line, 13.0, true) <= width_max), "{cut:?}");
            }
        }
    }
}
