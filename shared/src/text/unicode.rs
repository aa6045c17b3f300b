//! Letters and their cases as in Unicode 17, whichever version the compiler knows. `apply` compares names and erases words by them, so
//! gateways that were built with different compilers must agree.
//!
//! When a compiler knows more, `shared/engine/tests/pinned_dependencies.rs` fails. Add the characters that it treats differently here.
#![expect(clippy::disallowed_methods, reason = "this module replaces them")]

use std::ops::RangeInclusive;

/// The letters and digits that Unicode 18 has added, in their order.
const NEWER: [RangeInclusive<u32>; 32] = [
    0x558..=0x558,
    0x58b..=0x58c,
    0x5c8..=0x5c9,
    0x208f..=0x208f,
    0x209d..=0x209f,
    0xa7dd..=0xa7dd,
    0xa7e2..=0xa7e2,
    0xab6c..=0xab6d,
    0x107bb..=0x107bf,
    0x10ecb..=0x10ecd,
    0x10ed9..=0x10eee,
    0x10ef3..=0x10ef3,
    0x10ef5..=0x10ef5,
    0x10ef7..=0x10ef8,
    0x11b0a..=0x11b0a,
    0x11df0..=0x11df1,
    0x1246f..=0x1246f,
    0x12475..=0x1247f,
    0x12550..=0x12686,
    0x18cd6..=0x18cda,
    0x18d1f..=0x18d20,
    0x18e00..=0x19191,
    0x191a0..=0x191d2,
    0x1b123..=0x1b128,
    0x1b168..=0x1b168,
    0x1d6a6..=0x1d6a6,
    0x1df1f..=0x1df24,
    0x1df2b..=0x1df81,
    0x1df90..=0x1df96,
    0x1dfcd..=0x1dfff,
    0x2b81e..=0x2b81e,
    0x3d000..=0x3fc3f,
];
/// Older letters for which it has added a capital.
const WITH_NEWER_CAPITAL: [char; 4] = ['\u{277}', '\u{27c}', '\u{ab4b}', '\u{ab4c}'];

fn is_newer(letter: char) -> bool {
    let code = u32::from(letter);
    code >= *NEWER[0].start() && NEWER.iter().any(|range| range.contains(&code))
}

/// In place of the methods of `char`.
pub trait Letter: Copy {
    fn is_letter(self) -> bool;
    fn is_letter_or_digit(self) -> bool;
    fn is_small(self) -> bool;
    fn is_capital(self) -> bool;
    fn small(self) -> impl Iterator<Item = char>;
    fn capital(self) -> impl Iterator<Item = char>;
}

impl Letter for char {
    fn is_letter(self) -> bool {
        self.is_alphabetic() && !is_newer(self)
    }

    fn is_letter_or_digit(self) -> bool {
        self.is_alphanumeric() && !is_newer(self)
    }

    fn is_small(self) -> bool {
        self.is_lowercase() && !is_newer(self)
    }

    fn is_capital(self) -> bool {
        self.is_uppercase() && !is_newer(self)
    }

    fn small(self) -> impl Iterator<Item = char> {
        let stays = is_newer(self);
        self.to_lowercase().filter(move |_| !stays).chain(stays.then_some(self))
    }

    fn capital(self) -> impl Iterator<Item = char> {
        let stays = is_newer(self) || WITH_NEWER_CAPITAL.contains(&self);
        self.to_uppercase().filter(move |_| !stays).chain(stays.then_some(self))
    }
}

/// In place of the methods of `str`.
pub trait Case {
    fn lower_case(&self) -> String;
    fn upper_case(&self) -> String;
}

impl Case for str {
    /// By whole runs of older characters, because a sigma is written differently at the end of a word.
    fn lower_case(&self) -> String {
        if self.is_ascii() {
            return self.to_ascii_lowercase();
        }
        let mut lower = String::with_capacity(self.len());
        for part in self.split_inclusive(is_newer) {
            let (older, newer) = part.split_at(part.trim_end_matches(is_newer).len());
            lower.push_str(&older.to_lowercase());
            lower.push_str(newer);
        }
        lower
    }

    fn upper_case(&self) -> String {
        self.chars().flat_map(char::capital).collect()
    }
}
