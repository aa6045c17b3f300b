//! Compares the name in a document with the name in an invitation. Nothing is fuzzy: a name that is only similar needs a person.

use super::{PARTICLES, TITLES, forms};
use crate::unicode::Case;
use any_ascii::{any_ascii, any_ascii_char};
use icu_normalizer::ComposingNormalizerBorrowed;
use mrz::CyrillicLanguage::{Belarusian, Bulgarian, Macedonian, Russian, Serbian, Ukrainian};
use mrz::TransliterationStyle::{Expanded, Simple, XxSuffix};
use std::collections::BTreeSet;
use std::fmt;

/// Words of the surname, and of the given names. The comparison can try each subset of them.
const WORDS_MAX: usize = 6;
/// "First name unknown" and "last name unknown": what issuers write for somebody with one name.
const PLACEHOLDERS: [&str; 2] = ["FNU", "LNU"];

/// Words of the letters A to Z. Displayed as `Anna Mueller`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DocumentName {
    surname: Vec<String>,
    given: Vec<String>,
    /// The name did not fit into the document, so any word can be cut short.
    is_truncated: bool,
}

impl DocumentName {
    /// `None`: it has no letters. Somebody with one name can have it in either part.
    pub fn new(surname: &str, given: &str) -> Option<Self> {
        let read = |text| words(text).into_iter().filter(|word| !PLACEHOLDERS.contains(&word.as_str())).take(WORDS_MAX).collect::<Vec<_>>();
        let [surname, given] = [surname, given].map(read);
        let (surname, given) = if surname.is_empty() { (given, surname) } else { (surname, given) };
        (!surname.is_empty()).then_some(Self { surname, given, is_truncated: false })
    }

    #[must_use]
    pub fn truncated(self, is_truncated: bool) -> Self {
        Self { is_truncated, ..self }
    }

    /// Whether `invited` consists of words of this name, in any order, with a surname and a given name among them.
    pub fn matches(&self, invited: &str) -> bool {
        let fits = |words: &[String]| {
            let plain: String = words.iter().map(String::as_str).filter(|word| !is_addition(word)).collect();
            [words.concat(), plain].iter().any(|letters| self.spells(letters, 0, &mut BTreeSet::new()))
        };
        forms(invited).flat_map(spellings).any(|words| fits(&words) || (self.is_truncated && fits(&self.cut(&words))))
    }

    /// Cuts each word to the longest word of this name that begins it, and that stands for no other.
    fn cut(&self, words: &[String]) -> Vec<String> {
        let mut free: Vec<&String> = self.surname.iter().chain(&self.given).filter(|own| !words.contains(own)).collect();
        free.sort_by_key(|own| own.len());
        let cut = |word: &String| free.iter().rposition(|own| word.starts_with(own.as_str())).map_or(word, |at| free.remove(at)).clone();
        words.iter().map(cut).collect()
    }

    /// Whether words that are not in the bit set `used` spell `letters`. Blanks do not count: documents join and split names freely.
    fn spells(&self, letters: &str, used: u16, tried: &mut BTreeSet<u16>) -> bool {
        if letters.is_empty() {
            return identifies(&self.surname, used) && identifies(&self.given, used >> self.surname.len());
        }
        let mut unused = self.surname.iter().chain(&self.given).enumerate().filter(|(index, _)| used & (1 << index) == 0);
        tried.insert(used)
            && unused
                .any(|(index, word)| letters.strip_prefix(word.as_str()).is_some_and(|rest| self.spells(rest, used | (1 << index), tried)))
    }
}

impl fmt::Display for DocumentName {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        let words = self.given.iter().chain(&self.surname).map(|word| format!("{}{}", &word[..1], word[1..].to_ascii_lowercase()));
        formatter.write_str(&words.collect::<Vec<_>>().join(" "))
    }
}

/// Whether the words in the bit set `used` are enough for this part of a name.
fn identifies(part: &[String], used: u16) -> bool {
    let chosen = || part.iter().enumerate().filter(|(index, _)| used & (1 << index) != 0).map(|(_, word)| word.as_str());
    chosen().count() == part.len() || chosen().any(|word| !is_addition(word) && !PARTICLES.contains(&word))
}

/// A title or an initial.
fn is_addition(word: &str) -> bool {
    word.len() == 1 || TITLES.contains(&word)
}

/// The ways in which issuers write a name.
fn spellings(name: &str) -> BTreeSet<Vec<String>> {
    let name = ComposingNormalizerBorrowed::new_nfc().normalize(name).upper_case();
    let by_word = |write: &dyn Fn(&str) -> String| name.split([' ', '-']).map(write).collect::<Vec<_>>().join(" ");
    let mut all = vec![name.clone()];
    if !name.is_ascii() {
        all.extend([Expanded, Simple, XxSuffix].map(|style| mrz::transliterate(&name, style)));
        let languages = [Russian, Belarusian, Bulgarian, Serbian, Ukrainian, Macedonian];
        all.extend(languages.map(|language| by_word(&|word| mrz::transliterate_cyrillic(word, language))));
        all.push(by_word(&from_greek));
    }
    all.iter().map(|spelling| words(spelling)).collect()
}

/// Greek passports write some letters by their neighbours.
fn from_greek(word: &str) -> String {
    let letters: Vec<char> = format!(" {word} ").chars().collect();
    let latin = |around: &[char]| match (around[0], around[1], around[2]) {
        ('Ο', 'Υ' | 'Ύ', _) => "U",
        ('Α' | 'Ε' | 'Η', 'Υ' | 'Ύ', next) if "ΘΚΞΠΣΤΦΧΨ ".contains(next) => "F",
        ('Α' | 'Ε' | 'Η', 'Υ' | 'Ύ', _) => "V",
        (_, 'Γ', 'Γ' | 'Ξ' | 'Χ') => "N",
        (_, letter, _) => any_ascii_char(letter),
    };
    let text: String = letters.windows(3).map(latin).collect();
    if word.starts_with("ΜΠ") { text.replacen("MP", "B", 1) } else { text }
}

fn words(text: &str) -> Vec<String> {
    let ascii = any_ascii(text).to_ascii_uppercase().replace(['\'', '`'], "");
    ascii.split(|letter: char| !letter.is_ascii_uppercase()).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}
