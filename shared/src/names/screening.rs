//! Whether two names may be those of one person. A match only asks somebody, so a false one costs less than a missed one.

use super::{PARTICLES, TITLES, fold, forms, is_written_without_blanks, latin_words};
use std::borrow::Cow;

/// Jaro-Winkler similarity from which two words count as the same.
const SIMILARITY_MIN: f64 = 0.85;
/// With fewer consonants, too many words have the same.
const CONSONANTS_MIN: usize = 3;
/// Words that another spelling writes as one.
const JOINED_MAX: usize = 4;
/// The comparison grows with the square of this number.
const WORDS_MAX: usize = 12;
/// Letters by which English, French, German and Slavic transcriptions write one sound. Replaced in this order.
const SOUNDS: [(&str, &str); 23] = [
    ("tsch", "C"),
    ("tch", "C"),
    ("sch", "C"),
    ("dzh", "C"),
    ("ch", "C"),
    ("sh", "C"),
    ("zh", "C"),
    ("cz", "C"),
    ("sz", "C"),
    ("kh", "h"),
    ("ph", "f"),
    ("x", "ks"),
    ("c", "k"),
    ("q", "k"),
    ("g", "k"),
    ("w", "f"),
    ("v", "f"),
    ("y", "i"),
    ("j", "i"),
    ("ee", "i"),
    ("eo", "u"),
    ("oo", "u"),
    ("ou", "u"),
];
/// Korean family names whose customary spellings follow no rule.
const KOREAN_NAMES: [(char, &[&str]); 6] =
    [('이', &["lee", "rhee"]), ('박', &["park", "pak"]), ('최', &["choi"]), ('정', &["chung"]), ('조', &["cho"]), ('임', &["lim"])];

/// A name with all the ways to read it.
pub struct Screened(Vec<Reading>);

impl Screened {
    pub fn new(name: &str) -> Self {
        let mut readings = Vec::new();
        for form in forms(name).map(fold) {
            let script = Script::of(&form);
            readings.extend(spellings(&form).iter().map(|spelling| Reading::new(spelling, script)));
        }
        Self(readings)
    }

    /// Order, blanks, titles, further first names, typing errors and the transcription do not count.
    pub fn resembles(&self, other: &Self) -> bool {
        self.any_pair(other, |one, other, script| are_same(one, other) || are_similar(one, other, script))
    }

    /// Only order, blanks, marks and the script do not count.
    pub fn has_words_of(&self, other: &Self) -> bool {
        self.any_pair(other, |one, other, _| are_same(one, other))
    }

    fn any_pair(&self, other: &Self, test: impl Fn(&[Cow<Word>], &[Cow<Word>], Script) -> bool) -> bool {
        let mut pairs = self.0.iter().flat_map(|one| other.0.iter().map(move |other| (one, other)));
        pairs.any(|(one, other)| {
            let script = one.script.max(other.script);
            test(&one.joined_as(other, script), &other.joined_as(one, script), script)
        })
    }
}

/// What a transliteration says about the sound of a name. Of two names, the later variant decides how they are compared.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Script {
    Alphabet,
    /// Arabic, Hebrew, and the scripts of South and Southeast Asia leave out vowels.
    Consonants,
    /// In Chinese and Korean, names that differ in one letter are different names.
    Syllables,
}

impl Script {
    fn of(name: &str) -> Self {
        if name.contains(|letter| is_written_without_blanks(letter) && !is_kana(letter)) {
            Self::Syllables
        } else if name.contains(|letter| matches!(letter, '\u{590}'..='\u{109f}' | '\u{1200}'..='\u{17ff}')) {
            Self::Consonants
        } else {
            Self::Alphabet
        }
    }
}

fn is_kana(letter: char) -> bool {
    matches!(letter, '\u{3040}'..='\u{30ff}')
}

/// Puts blanks where other scripts have them, and adds the readings that transliteration does not know.
fn spellings(name: &str) -> Vec<String> {
    if name.is_ascii() {
        return vec![name.to_owned()];
    }
    let mut spaced = String::from(" ");
    for letter in name.chars() {
        if is_written_without_blanks(letter) && !is_kana(letter) {
            spaced.extend([' ', letter, ' ']);
        } else {
            spaced.push(letter);
        }
    }
    // The Arabic article.
    let spaced = spaced.replace(" ال", " al ");
    let mut all = vec![spaced.clone()];
    if spaced.contains('ב') {
        all.push(spaced.replace('ב', "b"));
    }
    for (letter, customary) in KOREAN_NAMES.iter().filter(|(letter, _)| name.starts_with(*letter)) {
        all.extend(customary.iter().map(|latin| spaced.replacen(*letter, latin, 1)));
    }
    all
}

struct Reading {
    words: Vec<Word>,
    script: Script,
}

impl Reading {
    fn new(name: &str, script: Script) -> Self {
        Self { words: latin_words(name).into_iter().take(WORDS_MAX).map(Word::new).collect(), script }
    }

    /// Joins the words that `other` writes as one: `van der Meulen` for `Vandermeulen`.
    fn joined_as(&self, other: &Self, script: Script) -> Vec<Cow<'_, Word>> {
        let is_one_word = |run: &[Word]| {
            let spell = |word: &Word, form: fn(&Word) -> &str| {
                run.iter().try_fold(form(word), |rest, part| rest.strip_prefix(form(part))) == Some("")
            };
            other.words.iter().find(|word| {
                let has_consonants = script != Script::Syllables && run.iter().all(|part| !part.consonants.is_empty());
                spell(word, |word| &word.latin)
                    || spell(word, |word| &word.sound)
                    || (has_consonants && word.consonants.len() > CONSONANTS_MIN && spell(word, |word| &word.consonants))
            })
        };
        let mut joined = Vec::new();
        let mut rest = self.words.as_slice();
        while let Some(first) = rest.first() {
            let found = (2..=rest.len().min(JOINED_MAX)).rev().find_map(|len| Some((len, is_one_word(&rest[..len])?)));
            joined.push(found.map_or(Cow::Borrowed(first), |(_, word)| Cow::Owned(word.clone())));
            rest = &rest[found.map_or(1, |(len, _)| len)..];
        }
        joined
    }
}

#[derive(Clone)]
struct Word {
    latin: String,
    sound: String,
    /// The sound with all vowels alike: Omar and Umar, Yousef and Jussuf.
    shape: String,
    consonants: String,
}

impl Word {
    fn new(latin: String) -> Self {
        let replace =
            |text: String, (letters, sound): &(&str, &str)| if text.contains(letters) { text.replace(letters, sound) } else { text };
        let sound = without_doubles(&SOUNDS.iter().fold(latin.clone(), replace));
        let consonant = |letter| match letter {
            // These also stand for vowels, or change the letter before them.
            'a' | 'e' | 'i' | 'o' | 'u' | 'y' | 'w' | 'v' | 'h' => None,
            'c' | 'q' | 'g' => Some('k'),
            'p' => Some('f'),
            'z' => Some('s'),
            other => Some(other),
        };
        let consonants = without_doubles(&latin).chars().filter_map(consonant).collect();
        let shape = without_doubles(&sound.replace(['e', 'i', 'o', 'u'], "a"));
        Self { latin, sound, shape, consonants }
    }

    fn is_initial_of(&self, other: &Self) -> bool {
        self.latin.len() == 1 && other.latin.starts_with(&self.latin)
    }

    fn is_like(&self, other: &Self, script: Script) -> bool {
        let is_close = || strsim::jaro_winkler(&self.latin, &other.latin) >= SIMILARITY_MIN;
        let has_consonants = |len_min: usize| self.consonants.len() >= len_min && self.consonants == other.consonants;
        let has_shape = self.shape.len() > CONSONANTS_MIN && self.shape == other.shape;
        self.sound == other.sound
            || match script {
                Script::Alphabet => has_consonants(CONSONANTS_MIN) || has_shape || is_close(),
                Script::Consonants => has_consonants(1) || is_close(),
                Script::Syllables => false,
            }
    }
}

fn without_doubles(text: &str) -> String {
    let mut letters: Vec<char> = text.chars().collect();
    letters.dedup_by(|one, other| one == other && !one.is_ascii_digit());
    letters.into_iter().collect()
}

fn are_same(one: &[Cow<Word>], other: &[Cow<Word>]) -> bool {
    let [mut one, mut other] = [one, other].map(|words| words.iter().map(|word| word.latin.as_str()).collect::<Vec<_>>());
    one.sort_unstable();
    other.sort_unstable();
    !one.is_empty() && one == other
}

/// Each word of the shorter name has a similar one in the other, in any order. Of long names, one word can be missing: further names come
/// and go. A single word matches only a single word, or everybody with that first name would.
fn are_similar(one: &[Cow<Word>], other: &[Cow<Word>], script: Script) -> bool {
    let [one, other] = [significant(one, script), significant(other, script)];
    let (short, mut long) = if one.len() <= other.len() { (one, other) } else { (other, one) };
    let needed = match script {
        Script::Syllables => long.len(),
        _ if long.len() == 1 => 1,
        _ => short.len().saturating_sub(1).max(2),
    };
    let mut found = 0;
    let mut is_any_whole = false;
    // Initials last, so that they take no word that has a better partner.
    let (words, initials): (Vec<&Word>, Vec<&Word>) = short.into_iter().partition(|word| word.latin.len() > 1);
    for word in words.into_iter().chain(initials) {
        let whole = long.iter().position(|other| word.latin.len() > 1 && word.is_like(other, script));
        is_any_whole |= whole.is_some();
        if let Some(place) = whole.or_else(|| long.iter().position(|other| word.is_initial_of(other) || other.is_initial_of(word))) {
            long.swap_remove(place);
            found += 1;
        }
    }
    found >= needed && is_any_whole
}

/// Without titles and particles, unless the name needs them: Le and Van are also names.
fn significant<'w>(words: &'w [Cow<Word>], script: Script) -> Vec<&'w Word> {
    let is_in = |list: &[&str], word: &Word| list.iter().any(|known| known.eq_ignore_ascii_case(&word.latin));
    let mut kept: Vec<&Word> = words.iter().map(|word| &**word).collect();
    let lists: &[&[&str]] = if script == Script::Syllables { &[&TITLES] } else { &[&TITLES, &PARTICLES] };
    for list in lists {
        if kept.iter().filter(|word| !is_in(list, word)).count() >= 2 {
            kept.retain(|word| !is_in(list, word));
        }
    }
    kept
}
