//! The ways in which the issuers of documents write a name in Latin letters.

use crate::unicode::Case;
use any_ascii::any_ascii_char;
use icu_normalizer::ComposingNormalizerBorrowed;
use mrz::CyrillicLanguage::{Belarusian, Bulgarian, Macedonian, Russian, Serbian, Ukrainian};
use mrz::TransliterationStyle::{Expanded, Simple, XxSuffix};
use std::collections::BTreeSet;

/// ICAO Doc 9303, part 3, section 6, table C, and the two letters of appendix B. Code points, because editors turn Arabic text round.
const ARABIC: &str = "621 XE,622 XAA,623 XAE,624 U,625 I,626 XI,627 A,628 B,629 XTA,62A T,62B XTH,62C J,62D XH,62E XKH,62F D,630 XDH,\
    631 R,632 Z,633 S,634 XSH,635 XSS,636 XDZ,637 XTT,638 XZZ,639 E,63A G,641 F,642 Q,643 K,644 L,645 M,646 N,647 H,648 W,649 XAY,64A Y,\
    671 XXA,679 XXT,67C XRT,67E P,681 XKE,685 XXH,686 XC,688 XXD,689 XDR,691 XXR,693 XRR,696 XRX,698 XJ,69A XXS,6A4 V,6A5 XF,6A9 XKK,\
    6AB XXK,6AD XNG,6AF XGG,6BA XNN,6BC XXN,6BE XDO,6C0 XYH,6C1 XXG,6C2 XGE,6C3 XTG,6CC XYA,6CD XXY,6D0 Y,6D2 XYB,6D3 XBE";
const TEH_MARBUTA: char = '\u{629}';
/// Doubles the letter before it. Most people do not type it.
const SHADDA: char = '\u{651}';

/// In capitals. Letters that no table has stay as they are.
pub(super) fn transcriptions(name: &str) -> BTreeSet<String> {
    let name = ComposingNormalizerBorrowed::new_nfc().normalize(name).upper_case();
    let by_word = |write: &dyn Fn(&str) -> String| name.split([' ', '-', ',', '،']).map(write).collect::<Vec<_>>().join(" ");
    let mut all = BTreeSet::from([name.clone()]);
    if !name.is_ascii() {
        // Tables A and B of the same section.
        all.extend([Expanded, Simple, XxSuffix].map(|style| mrz::transliterate(&name, style)));
        let languages = [Russian, Belarusian, Bulgarian, Serbian, Ukrainian, Macedonian];
        all.extend(languages.map(|language| by_word(&|word| mrz::transliterate_cyrillic(word, language))));
        all.extend([by_word(&from_bulgarian), by_word(&from_greek), by_word(&from_arabic)]);
        all.insert(by_word(&|word| from_arabic(&word.replace(SHADDA, ""))));
        // As in the examples of appendix B.
        all.insert(by_word(&|word| from_arabic(&word.replace("الله", "ALLXH"))));
    }
    all
}

/// As Greece and Bulgaria write it, if the text has their letters. Both differ from a transliteration letter by letter.
pub(super) fn national(text: &str) -> Option<String> {
    let write = match text.chars().find(|letter| matches!(letter, 'α'..='ω' | 'а'..='я'))? {
        'α'..='ω' => from_greek,
        _ => from_bulgarian,
    };
    Some(text.upper_case().split(' ').map(write).collect::<Vec<_>>().join(" "))
}

/// Bulgaria's regulation on personal documents departs from table B in these letters.
fn from_bulgarian(word: &str) -> String {
    let word = word.strip_suffix("ИЯ").map_or_else(|| word.to_owned(), |stem| format!("{stem}IA"));
    let letters = [('Й', "Y"), ('Х', "H"), ('Ъ', "A"), ('Ь', "Y"), ('Ю', "YU"), ('Я', "YA")];
    mrz::transliterate_cyrillic(&letters.into_iter().fold(word, |word, (letter, latin)| word.replace(letter, latin)), Bulgarian)
}

/// ELOT 743, which writes some letters by their neighbours. Doc 9303 has no table for Greek.
fn from_greek(word: &str) -> String {
    let word = word.strip_prefix("ΜΠ").map_or_else(|| word.to_owned(), |rest| format!("B{rest}"));
    let word = word.strip_suffix("ΜΠ").map_or_else(|| word.clone(), |rest| format!("{rest}B"));
    let letters: Vec<char> = format!(" {word} ").chars().collect();
    let latin = |around: &[char]| match (around[0], around[1], around[2]) {
        ('Ο', 'Υ' | 'Ύ', _) => "U",
        ('Α' | 'Ε' | 'Η', 'Υ' | 'Ύ', next) if "ΘΚΞΠΣΤΦΧΨ ".contains(next) => "F",
        ('Α' | 'Ε' | 'Η', 'Υ' | 'Ύ', _) => "V",
        (_, 'Γ', 'Γ' | 'Ξ' | 'Χ') => "N",
        (_, 'Χ', _) => "CH",
        (_, letter, _) => any_ascii_char(letter),
    };
    letters.windows(3).map(latin).collect()
}

fn from_arabic(word: &str) -> String {
    let is_left_out = |letter: char| {
        let is_obsolete = matches!(letter, '\u{69c}' | '\u{6a2}' | '\u{6a7}' | '\u{6a8}');
        is_obsolete || matches!(letter, '\u{640}' | '\u{64b}'..='\u{650}' | '\u{652}' | '\u{670}')
    };
    let word = word.replace(is_left_out, "");
    let mut latin = String::new();
    let mut previous = "";
    for (at, letter) in word.char_indices() {
        let found = match letter {
            SHADDA => Some(previous),
            TEH_MARBUTA if at + letter.len_utf8() == word.len() => Some("XAH"),
            _ => arabic_letter(letter),
        };
        match found {
            Some(letters) => latin.push_str(letters),
            None => latin.push(letter),
        }
        previous = found.unwrap_or_default();
    }
    latin
}

fn arabic_letter(letter: char) -> Option<&'static str> {
    let code = format!("{:X} ", u32::from(letter));
    ARABIC.split(',').find_map(|row| row.strip_prefix(code.as_str()))
}
