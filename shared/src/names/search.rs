//! What somebody types to find a name. The pages filter by the same rules (`names.js`), except that they cannot transliterate.

use super::{fold, is_ignored, is_separator, is_written_without_blanks, transcription};
use crate::search_text::folded;
use icu_normalizer::DecomposingNormalizerBorrowed;
use std::borrow::Cow;
use std::cell::OnceCell;

/// Letters from which a word is also found in the middle of another: `Donald` in `MacDonald`.
const INNER_LEN_MIN: usize = 4;
/// Bytes that hold the id, the name and the address of most people.
const TEXTS_LEN_USUAL: usize = 128;
/// How people write these letters if their keyboard lacks them.
const SPELLED_OUT: [(char, &str); 5] = [('ä', "ae"), ('ö', "oe"), ('ø', "oe"), ('ü', "ue"), ('å', "aa")];

/// Finds every text that contains what was typed. It also finds a name whatever its order, blanks, marks and script.
#[derive(Clone, Debug, Default)]
pub struct Search {
    typed: String,
    /// The readings of each word, without blanks.
    words: Vec<Readings>,
    /// Several words as one: `van der Meulen` finds `Vandermeulen`.
    joined: Option<Readings>,
    may_be_name: bool,
}

impl Search {
    pub fn new(typed: &str) -> Self {
        let words = typed.split(|letter: char| letter.is_whitespace() || matches!(letter, ',' | '，' | '،'));
        let words: Vec<Readings> = words.filter_map(Readings::without_blanks).collect();
        let joined = if words.len() > 1 { Readings::without_blanks(typed) } else { None };
        let is_of_id = |letter: char| letter.is_ascii() && !letter.is_ascii_alphabetic() && !" ,-'".contains(letter);
        let may_be_name = !words.is_empty() && !typed.replace(". ", " ").trim_end_matches('.').contains(is_of_id);
        Self { typed: folded(typed.trim()), words, joined, may_be_name }
    }

    /// False for numbers, addresses and most ids.
    pub fn may_be_name(&self) -> bool {
        self.may_be_name
    }

    /// As [`Self::finds`], for searches that read millions of records. All words of a name must be in one string of the record's JSON.
    /// What cannot be a name is found only as it was typed.
    pub fn finds_in_record(&self, record: &RecordText) -> bool {
        if record.folded.contains(&self.typed) {
            return true;
        }
        if !self.may_be_name {
            return false;
        }
        let letters = record.letters();
        let occurs = |word: &Readings| word.own.iter().chain(&word.transliterated).any(|reading| letters.contains(reading.as_str()));
        let may_be_in_ascii = self.words.iter().all(occurs);
        let may_have_name = |text: &&str| may_be_in_ascii || !text.is_ascii();
        let strings = record.parts.iter().copied().filter(may_have_name).flat_map(|part| part.split('"'));
        strings.filter(may_have_name).any(|text| self.has_words(text, true))
    }

    /// An empty search finds everything.
    pub fn finds(&self, text: &str) -> bool {
        self.typed.is_empty() || convert_by_line(text, folded).contains(&self.typed) || self.has_words(text, true)
    }

    /// As [`Self::finds`], with each word in any of the texts.
    pub fn finds_in<T: AsRef<str>>(&self, texts: impl IntoIterator<Item = T>) -> bool {
        self.typed.is_empty()
            || self.finds(&texts.into_iter().fold(String::with_capacity(TEXTS_LEN_USUAL), |all, text| all + text.as_ref() + "\n"))
    }

    /// Whether each word begins a word of the name. For people who must not browse the list.
    pub fn begins(&self, name: &str) -> bool {
        self.has_words(name, false)
    }

    fn has_words(&self, text: &str, may_be_inside: bool) -> bool {
        let text = Readings::of(text);
        let is_in = |reading: &String, word: &String| {
            let is_long = || word.chars().count() >= INNER_LEN_MIN && !word.contains(|letter: char| letter.is_ascii_digit());
            begins_a_word(reading, word) || (may_be_inside && is_long() && reading.contains(word.as_str()))
        };
        // Two transliterations are never compared: whoever types 李丽 does not mean 李力. One letter of one says nothing.
        let is_found = |word: &Readings| {
            word.own.iter().any(|word| text.own.iter().chain(&text.transliterated).any(|reading| is_in(reading, word)))
                || word.transliterated.iter().any(|word| word.len() > 1 && text.own.iter().any(|reading| is_in(reading, word)))
        };
        (!self.words.is_empty() && self.words.iter().all(is_found)) || self.joined.as_ref().is_some_and(is_found)
    }
}

/// A record as text, prepared once for all searches in it.
pub struct RecordText<'t> {
    parts: &'t [&'t str],
    folded: String,
    letters: OnceCell<String>,
}

impl<'t> RecordText<'t> {
    /// `parts`: texts or JSON. No name spans two of them.
    pub fn new(parts: &'t [&'t str]) -> Self {
        Self { parts, folded: folded(&parts.join(" ")), letters: OnceCell::new() }
    }

    /// Its letters a to z. They rule out most records before these are split into words.
    fn letters(&self) -> &str {
        self.letters.get_or_init(|| self.folded.bytes().filter(u8::is_ascii_lowercase).map(char::from).collect())
    }
}

/// A text in lower case and without marks. Blanks stand between its words, and between Chinese, Japanese and Korean characters.
#[derive(Clone, Debug)]
struct Readings {
    /// In its own script. `ü` is `u` in the first, and `ue` in a second.
    own: Vec<String>,
    transliterated: Vec<String>,
}

impl Readings {
    /// `None`: nothing else remains.
    fn without_blanks(text: &str) -> Option<Self> {
        let mut all = Self::of(text);
        all.own.iter_mut().chain(&mut all.transliterated).for_each(|reading| reading.retain(|letter| letter != ' '));
        all.own.iter().all(|reading| !reading.is_empty()).then_some(all)
    }

    fn of(text: &str) -> Self {
        if text.is_ascii() {
            let mut reading = String::with_capacity(text.len());
            let letters = text.bytes().map(char::from).filter(|letter| !is_ignored(*letter));
            reading.extend(letters.map(|letter| if letter.is_ascii_alphanumeric() { letter.to_ascii_lowercase() } else { ' ' }));
            return Self { own: vec![reading], transliterated: Vec::new() };
        }
        let text = convert_by_line(text, fold);
        let mut own = vec![without_marks(&text)];
        let mut spelled_out = Cow::from(&text);
        for (letter, letters) in SPELLED_OUT {
            if spelled_out.contains(letter) {
                spelled_out = spelled_out.replace(letter, letters).into();
            }
        }
        if let Cow::Owned(spelled_out) = spelled_out {
            own.push(without_marks(&spelled_out));
        }
        let in_latin = |text: &String| {
            let mut latin = any_ascii::any_ascii(text).to_ascii_lowercase();
            latin.retain(|letter| letter == ' ' || letter.is_ascii_alphanumeric());
            latin
        };
        let foreign = Some(&own[0]).filter(|text| !text.is_ascii());
        let national = foreign.and_then(|text| transcription::national(text));
        let transliterated = foreign.into_iter().chain(&national).map(in_latin).collect();
        Self { own, transliterated }
    }
}

/// Equal to `convert(text)`. An id or an address is not normalised only because the name on the next line has to be.
fn convert_by_line(text: &str, convert: fn(&str) -> String) -> String {
    if text.is_ascii() { convert(text) } else { text.split_inclusive('\n').map(convert).collect() }
}

/// Also makes letters equal that people type for each other.
fn without_marks(text: &str) -> String {
    let nfd = DecomposingNormalizerBorrowed::new_nfd();
    let mut plain = String::with_capacity(text.len());
    for letter in text.chars() {
        if letter.is_ascii_alphanumeric() {
            plain.push(letter);
        } else if is_separator(letter) {
            plain.push(' ');
        } else if is_written_without_blanks(letter) {
            plain.extend([' ', hiragana(letter)]);
        } else {
            for part in nfd.normalize_iter(std::iter::once(letter)) {
                match part {
                    '\u{300}'..='\u{36f}' | '\u{591}'..='\u{5c7}' | '\u{64b}'..='\u{65f}' | '\u{670}' => {}
                    'ى' | 'ی' => plain.push('ي'),
                    'ک' => plain.push('ك'),
                    'ة' => plain.push('ه'),
                    'ø' | 'ł' | 'đ' | 'ð' | 'þ' | 'æ' | 'œ' => plain.push_str(any_ascii::any_ascii_char(part)),
                    _ => plain.push(part),
                }
            }
        }
    }
    plain
}

fn hiragana(letter: char) -> char {
    const KATAKANA_OFFSET: u32 = 0x60;
    match letter {
        'ァ'..='ヶ' => char::from_u32(u32::from(letter) - KATAKANA_OFFSET).unwrap_or(letter),
        _ => letter,
    }
}

/// `word` can go on across blanks: `vandermeu` begins a word of `van der meulen`.
fn begins_a_word(reading: &str, word: &str) -> bool {
    let mut starts = std::iter::once(0).chain(reading.match_indices(' ').map(|(at, _)| at + 1));
    starts.any(|at| {
        let mut letters = reading[at..].chars().filter(|letter| *letter != ' ');
        word.chars().all(|letter| letters.next() == Some(letter))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    /// Lines of ASCII, and lines with letters whose case or composition depends on their neighbours.
    const LINES: &str = "([\\x00-\\x7f]{0,8}\n?|[a-cI '.ÄäöØüåßİıΣςΑИя李カＡ’\u{301}\u{307}\u{308}\u{ad}\u{a0}]{0,6}\n?){0,4}";

    proptest! {
        #![proptest_config(Config { cases: 5_000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

        #[test]
        fn the_shortcuts_for_ascii_change_no_reading(text in LINES) {
            prop_assert_eq!(convert_by_line(&text, folded), folded(&text));
            let whole = fold(&text);
            let spelled_out = SPELLED_OUT.into_iter().fold(whole.clone(), |text, (letter, letters)| text.replace(letter, letters));
            let mut plain = vec![without_marks(&whole), without_marks(&spelled_out)];
            plain.dedup();
            prop_assert_eq!(Readings::of(&text).own, plain);
        }
    }
}
