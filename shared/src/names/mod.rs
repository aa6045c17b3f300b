//! The names of people. They are stored and shown as entered, and have three uses:
//!
//! | use | question | answer | `Müller, Kai` and `Kai Mueller` | `李丽` and `李力` |
//! |---|---|---|---|---|
//! | identity | Is this the same person? | [`identity`] | no | no |
//! | | Something else has identified them; does the name fit? | [`includes`], [`DocumentName`] | yes | no |
//! | finding | Is this whom somebody is looking for? | [`Search`] | yes | no |
//! | | Can it be somebody whom security wants to know about? | [`Screened`], [`name_key`] | yes | yes |
//! | print | What can stand for it, if the printer lacks its letters? | [`forms`] | | |
//!
//! `apply` uses [`identity`], [`includes`] and [`name_key`], so a change to them needs a semantics version. It uses none of the submodules.

mod document;
mod screening;
mod search;
mod transcription;

pub use document::DocumentName;
pub use screening::Screened;
pub use search::{RecordText, Search};

use crate::unicode::{Case, Letter};
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use std::collections::BTreeMap;

/// An invitation can have these, and a document not.
const TITLES: [&str; 16] = ["DIPL", "DR", "FRAU", "HERR", "II", "III", "ING", "JR", "MISS", "MR", "MRS", "MS", "PHD", "PROF", "SIR", "SR"];
/// What follows a name after a comma, and is no first name.
const SUFFIXES: &str = "jr sr ii iii iv md phd rn np lpn cna pharmd dds esq mba msc bsc inc llc ltd gmbh";
/// Such a word alone does not stand for a longer name.
const PARTICLES: [&str; 14] = ["AL", "BIN", "DA", "DE", "DEL", "DEN", "DER", "DI", "DOS", "EL", "LA", "LE", "VAN", "VON"];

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

/// Whether one [`includes`] the other, as `Berg, Dr. Kai` and `Kai Berg`.
pub fn full_names_agree(one: &str, other: &str) -> bool {
    includes(one, other) || includes(other, one)
}

/// Whether a word of one name fits a word of the other, as for [`includes`].
pub fn share_a_word(one: &str, other: &str) -> bool {
    let other = words(other);
    words(one).iter().any(|word| other.iter().any(|other| are_spellings(word, other)))
}

/// The words of a name in lower-case ASCII, sorted: `Müller, Anna-Lena` and `anna lena mueller` have the same key. So have many different
/// names.
pub fn name_key(name: &str) -> String {
    let mut words = latin_words(name);
    words.sort_unstable();
    words.join(" ")
}

/// The words of [`name_key`], in their order.
pub fn latin_words(name: &str) -> Vec<String> {
    let ascii = any_ascii::any_ascii(name).to_ascii_lowercase().replace('\'', "").replace("ae", "a").replace("oe", "o").replace("ue", "u");
    ascii.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// The name as entered. If it is given in two scripts, as `山田 太郎 (Yamada Taro)`, then also each of them alone.
pub fn forms(name: &str) -> impl Iterator<Item = &str> {
    let parts = name.trim_end().strip_suffix([')', '）']).and_then(|name| name.split_once(['(', '（']));
    let has_letters = |part: &str| part.contains(Letter::is_letter);
    let parts = parts.filter(|(one, other)| has_letters(one) && has_letters(other) && is_latin(one) != is_latin(other));
    std::iter::once(name).chain(parts.into_iter().flat_map(|(one, other)| [one.trim(), other.trim()]))
}

/// Whether its Latin spelling follows from its letters. It does for Latin, Greek and Cyrillic. Other scripts leave out vowels or have
/// several readings, so a comparison with a name in Latin letters can miss.
pub fn is_comparable(name: &str) -> bool {
    let is_known = |letter: char| letter < '\u{530}' || ('\u{1e00}'..='\u{1fff}').contains(&letter) || !letter.is_letter();
    forms(name).any(|form| fold(form).chars().all(is_known))
}

/// How a row shows somebody whose name is not unique. A field that asks for a person accepts this form. The id is added once.
pub fn with_id(name: &str, id: &str) -> String {
    let suffix = format!(" ({id})");
    format!("{}{suffix}", name.strip_suffix(&suffix).unwrap_or(name))
}

/// Adds the id to each name that occurs more than once in a list. Somebody whom a warden has added to a roll call has a long random id,
/// and gets only its beginning.
pub fn tell_apart<'r>(rows: impl IntoIterator<Item = (&'r mut String, &'r str)>) {
    let mut by_name: BTreeMap<String, Vec<(&mut String, &str)>> = BTreeMap::new();
    for (name, id) in rows.into_iter().filter(|(name, _)| !name.is_empty()) {
        by_name.entry(identity(name)).or_default().push((name, id));
    }
    for (name, id) in by_name.into_values().filter(|rows| rows.len() > 1).flatten() {
        *name = match id.strip_prefix("added:") {
            Some(random) => format!("{name} (#{random:.4})"),
            None => with_id(name, id),
        };
    }
}

/// `Reyes, Nina` is `Nina Reyes`, and `King, Jr., Sam` is `Sam King, Jr.`.
pub fn in_spoken_order(name: &str) -> String {
    let is_suffix = |part: &&str| SUFFIXES.split(' ').any(|suffix| suffix.eq_ignore_ascii_case(&part.replace('.', "")));
    let mut parts = name.split(',').map(str::trim).filter(|part| !part.is_empty());
    let last = parts.next().unwrap_or_default();
    let (suffixes, others): (Vec<&str>, Vec<&str>) = parts.partition(is_suffix);
    let [first] = others[..] else { return name.into() };
    suffixes.into_iter().fold(full_name(first, last), |name, suffix| format!("{name}, {suffix}"))
}

/// In Chinese, Japanese and Korean script, the family name is first.
pub fn full_name(given: &str, family: &str) -> String {
    if family.starts_with(is_written_without_blanks) { format!("{family} {given}") } else { format!("{given} {family}") }
}

/// `Berg` for `Dr. Berg`.
pub fn without_titles(name: &str) -> String {
    let is_title = |word: &&str| TITLES.iter().any(|title| title.eq_ignore_ascii_case(word.trim_end_matches('.')));
    let rest: Vec<&str> = name.split_whitespace().skip_while(is_title).collect();
    if rest.is_empty() { name.to_owned() } else { rest.join(" ") }
}

fn is_latin(text: &str) -> bool {
    text.chars().all(|letter| letter < '\u{370}' || ('\u{1e00}'..='\u{1eff}').contains(&letter) || !letter.is_letter())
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
mod tests;
