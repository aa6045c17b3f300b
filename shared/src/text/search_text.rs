//! Names as people type them to find somebody: `jose muller` for José Müller.

use crate::unicode::Case;
use icu_normalizer::DecomposingNormalizerBorrowed;

/// In lower case, and without accents.
pub fn folded(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    let lower = text.lower_case().replace('ß', "ss");
    let plain = |letter: char| match letter {
        '\u{300}'..='\u{36f}' => None,
        'ø' => Some('o'),
        'ł' => Some('l'),
        'đ' => Some('d'),
        'ı' => Some('i'),
        '’' => Some('\''),
        other => Some(other),
    };
    DecomposingNormalizerBorrowed::new_nfd().normalize(&lower).chars().filter_map(plain).collect()
}

/// As [`folded`], and without blanks and hyphens: `mul305` for `MU-L 305`.
pub fn compact(text: &str) -> String {
    let mut text = folded(text);
    text.retain(|letter| !letter.is_whitespace() && letter != '-');
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_lose_their_accents_and_capitals() {
        let names = ["Łukasz Żółć", "MÜLLER", "Rene\u{301}e", "Søren Weiß", "O’Brien", "Anna"];
        assert_eq!(names.map(folded), ["lukasz zolc", "muller", "renee", "soren weiss", "o'brien", "anna"]);
    }
}
