//! The names of people. They are stored and shown as entered, and compared in one of three ways:
//!
//! | question | function | `Müller, Kai` and `Kai Mueller` | `李丽` and `李力` |
//! |---|---|---|---|
//! | Is this the same person? | [`identity`] | no | no |
//! | Something else has identified them; does the name fit? | [`includes`] | yes | no |
//! | Whom can it mean, in a search or on the watch list? | [`name_key`] | yes | yes |
//!
//! `apply` uses all three, so a change needs a semantics version.

use crate::unicode::{Case, Letter};
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};

/// Equal for two names that have the same characters in the same order. Case, punctuation and the Unicode encoding do not count, and
/// `Last, First` is `First Last`. Nothing is transliterated, and no accent is dropped.
pub fn identity(name: &str) -> String {
    let mut joined = String::with_capacity(name.len());
    for word in words(name) {
        let is_optional = joined.ends_with(is_written_without_blanks) && word.starts_with(is_written_without_blanks);
        if !joined.is_empty() && !is_optional {
            joined.push(' ');
        }
        joined.push_str(&word);
    }
    joined
}

/// Whether `name` has each word of `part`, in any order. A word also fits its spelling without accents or in another script.
pub fn includes(name: &str, part: &str) -> bool {
    let own = words(name);
    words(part).iter().all(|word| own.iter().any(|other| are_spellings(word, other))) || identity(name) == identity(part)
}

/// Whether a word of one name fits a word of the other, as for [`includes`].
pub fn share_a_word(one: &str, other: &str) -> bool {
    let other = words(other);
    words(one).iter().any(|word| other.iter().any(|other| are_spellings(word, other)))
}

/// The words of a name in lower-case ASCII, sorted: `Müller, Anna-Lena` and `anna lena mueller` have the same key. So have many different
/// names.
pub fn name_key(name: &str) -> String {
    let ascii = any_ascii::any_ascii(name).to_ascii_lowercase().replace('\'', "").replace("ae", "a").replace("oe", "o").replace("ue", "u");
    let mut words: Vec<&str> = ascii.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    words.sort_unstable();
    words.join(" ")
}

fn words(name: &str) -> Vec<String> {
    let folded = fold(name);
    let (last, first) = folded.split_once(',').unwrap_or((&folded, ""));
    // These scripts have the family name first anyway.
    let parts = if last.starts_with(is_written_without_blanks) { [last, first] } else { [first, last] };
    parts.into_iter().flat_map(|part| part.split(is_separator)).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

fn fold(name: &str) -> String {
    if name.is_ascii() {
        return name.to_ascii_lowercase().replace(is_ignored, "");
    }
    let nfkc = ComposingNormalizerBorrowed::new_nfkc();
    let visible = name.replace(is_ignored, "");
    // The way through the capitals makes `ß` and `ss` equal, and the two forms of sigma and of the Turkish i.
    let capitals = nfkc.normalize(&visible).lower_case().upper_case();
    let lower: String = capitals.chars().flat_map(char::small).collect();
    nfkc.normalize(&lower.replace("i\u{307}", "i")).replace(is_ignored, "")
}

/// Apostrophes, the Arabic stretching stroke, and characters that only control how text is shown.
fn is_ignored(letter: char) -> bool {
    let is_apostrophe = matches!(letter, '\'' | '`' | '´' | '‘' | '’' | 'ʻ' | 'ʼ');
    let is_direction = matches!(letter, '\u{61c}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let is_invisible = matches!(letter, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}');
    let selects_glyph = matches!(letter, '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}');
    is_apostrophe || is_direction || is_invisible || selects_glyph || letter == '\u{640}'
}

/// Not everything that is no letter: many scripts write vowels and tones as marks.
fn is_separator(letter: char) -> bool {
    let is_punctuation = matches!(letter, '\u{2010}'..='\u{2027}' | '·' | '・' | '、' | '。' | '،' | '־');
    is_punctuation || letter.is_ascii_punctuation() || letter.is_whitespace() || letter.is_control()
}

/// Chinese, Japanese and Korean.
fn is_written_without_blanks(letter: char) -> bool {
    matches!(letter, '々' | '\u{3040}'..='\u{9fff}' | '\u{ac00}'..='\u{d7af}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}')
}

/// Two words in ASCII, or two in other scripts than Latin, are spelled as their owners want them.
fn are_spellings(one: &str, other: &str) -> bool {
    let is_latin = |word: &str| word.chars().all(|letter| letter < '\u{370}' || ('\u{1e00}'..='\u{1eff}').contains(&letter));
    let has_fewer_accents = || is_latin(one) && !one.is_ascii() && (lacks_only_accents(one, other) || lacks_only_accents(other, one));
    let can_be_transcribed = || one.is_ascii() != other.is_ascii() || is_latin(one) != is_latin(other) || has_fewer_accents();
    one == other || (can_be_transcribed() && name_key(one) == name_key(other))
}

fn lacks_only_accents(plain: &str, full: &str) -> bool {
    let nfd = DecomposingNormalizerBorrowed::new_nfd();
    let full = nfd.normalize(full);
    let mut rest = full.chars();
    nfd.normalize(plain).chars().all(|letter| rest.any(|own| own == letter))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    /// The rows of the table that begin with `kind`.
    fn rows(kind: &str) -> Vec<Vec<&'static str>> {
        let rows = include_str!("names.txt").lines().filter_map(|line| line.strip_prefix(kind)?.strip_prefix(": "));
        let rows: Vec<Vec<&str>> = rows.map(|row| row.split(" | ").collect()).collect();
        assert!(rows.len() > 10 && rows.iter().all(|row| row.len() > 1));
        rows
    }

    #[test]
    fn the_forms_of_one_name_have_one_identity() {
        for row in rows("same") {
            let decomposed = DecomposingNormalizerBorrowed::new_nfd().normalize(row[0]).into_owned();
            let with_direction = format!("\u{2068} {}\u{a0}\u{2069}", row[0]);
            for form in row.iter().copied().chain([&*decomposed, &*with_direction, &*identity(row[0])]) {
                assert_eq!(identity(form), identity(row[0]), "{form}");
                assert!(includes(form, row[0]) && includes(row[0], form), "{form}");
            }
        }
    }

    #[test]
    fn all_other_names_of_the_table_have_an_identity_of_their_own() {
        let first_forms = rows("same").into_iter().map(|row| row[0]);
        let mut known = BTreeMap::new();
        for name in first_forms.chain(rows("fits").concat()).chain(rows("other").concat()) {
            assert_eq!(known.insert(identity(name), name), None, "{name}");
        }
    }

    #[test]
    fn a_transcription_fits_and_is_found() {
        for row in rows("fits") {
            for form in &row[1..] {
                assert!(includes(form, row[0]) && includes(row[0], form), "{form}");
                assert_eq!(name_key(form), name_key(row[0]));
            }
        }
        assert!(includes("Berg, Dr. Kai Uwe", "Kai Berg") && !includes("Kai Berg", "Kai Uwe Berg"));
    }

    #[test]
    fn names_that_only_sound_alike_do_not_fit() {
        for row in rows("other") {
            for name in &row[1..] {
                assert!(!includes(name, row[0]) && !includes(row[0], name), "{name}");
            }
        }
        assert!(share_a_word("Kai Müller", "Kim Mueller") && !share_a_word("李丽", "李力"));
        assert_eq!([name_key("李丽"), name_key("Michael Novak")], [name_key("李力"), name_key("Michal Novak")], "a search finds both");
    }
}
