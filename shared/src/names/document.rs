//! Compares the name in a document with the name in an invitation. Nothing is fuzzy: a name that is only similar needs a person.
//!
//! Titles and punctuation follow ICAO Doc 9303, part 3, section 4.6, and truncation follows part 4, section 4.2.3.

use super::transcription::transcriptions;
use super::{PARTICLES, TITLES, forms};
use any_ascii::any_ascii;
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
    /// Those of its words that the issuer may have cut short.
    truncated: Vec<String>,
    /// Further words may follow its last one.
    may_continue: bool,
}

impl DocumentName {
    /// `None`: it has no letters. Somebody with one name can have it in either part.
    pub fn new(surname: &str, given: &str) -> Option<Self> {
        let read = |text| words(text).into_iter().filter(|word| !PLACEHOLDERS.contains(&word.as_str())).take(WORDS_MAX).collect::<Vec<_>>();
        let [surname, given] = [surname, given].map(read);
        let (surname, given) = if surname.is_empty() { (given, surname) } else { (surname, given) };
        (!surname.is_empty()).then_some(Self { surname, given, truncated: Vec::new(), may_continue: false })
    }

    /// For a field of a driving licence that is marked as truncated. Each of its words keeps at least its first letter.
    #[must_use]
    pub fn with_truncated(mut self, field: &str) -> Self {
        self.truncated.extend(words(field));
        self
    }

    /// For a name that fills its field in a machine-readable zone. Any word may be cut short, and the last ones may be missing.
    #[must_use]
    pub fn filling_zone(self) -> Self {
        Self { truncated: self.surname.iter().chain(&self.given).cloned().collect(), may_continue: true, ..self }
    }

    /// Whether `invited` consists of words of this name, in any order, with a surname and a given name among them.
    pub fn matches(&self, invited: &str) -> bool {
        let fits = |words: &[String]| {
            let plain: String = words.iter().map(String::as_str).filter(|word| !is_addition(word)).collect();
            [words.concat(), plain].iter().any(|letters| self.spells(letters, 0, &mut BTreeSet::new()))
        };
        let mut spellings = forms(invited).flat_map(transcriptions).map(|spelling| words(&spelling));
        spellings.any(|words| fits(&words) || (!self.truncated.is_empty() && fits(&self.cut(&words))))
    }

    /// Shortens `words` as the issuer may have: each to the longest truncated word that begins it, and that stands for no other.
    fn cut(&self, words: &[String]) -> Vec<String> {
        let is_own = |word: &String| self.surname.contains(word) || self.given.contains(word);
        let mut free: Vec<&String> = self.truncated.iter().filter(|own| !words.contains(own)).collect();
        free.sort_by_key(|own| own.len());
        let mut cut: Vec<String> = Vec::new();
        for word in words.iter().filter(|word| is_own(word) || !TITLES.contains(&word.as_str())) {
            let beginning = if is_own(word) { None } else { free.iter().rposition(|own| word.starts_with(own.as_str())) };
            let word = beginning.map_or(word, |at| free.remove(at));
            let last_part = if self.given.is_empty() { &self.surname } else { &self.given };
            let is_left_out = self.may_continue && !is_own(word) && cut.ends_with(last_part);
            if !is_left_out {
                cut.push(word.clone());
            }
        }
        cut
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

fn words(text: &str) -> Vec<String> {
    let ascii = any_ascii(text).to_ascii_uppercase().replace(['\'', '`'], "");
    ascii.split(|letter: char| !letter.is_ascii_uppercase()).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}
