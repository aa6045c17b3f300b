//! Where the fields and the parity bits of a card are, written as data sheets draw it, with the first bit that is sent on the left:
//!
//! ```text
//! PAAAAAAAABBBBBBBBBBBBBBBBP    `A` to `H`: the fields, in the order of the lists; `P`: a parity bit; `0` and `1`: fixed bits
//! EXXXXXXXXXXXX.............    one line for each parity bit, `E` (even) or `O` (odd), with `X` at the bits that it covers
//! .............XXXXXXXXXXXXO
//! ```
//! No bit can be ignored, so two frames with the same fields are the same frame.

use super::CardError;
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;

/// Shorter frames are keys of a keypad.
pub const FRAME_BITS: RangeInclusive<u32> = 16..=128;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Layout {
    /// Its lines, in upper case.
    text: String,
    length: u32,
    /// Masks, whose lowest bit is the last that is sent.
    fields: Vec<u128>,
    zeros: u128,
    ones: u128,
    parities: Vec<Parity>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Parity {
    bit: u128,
    covers: u128,
    is_odd: bool,
}

impl Layout {
    /// A frame that is one field. `None`: no frame has this length.
    pub(super) fn opaque(length: u32) -> Option<Self> {
        FRAME_BITS.contains(&length).then(|| {
            let fields = vec![u128::MAX >> (u128::BITS - length)];
            Self { text: "A".repeat(length as usize), length, fields, zeros: 0, ones: 0, parities: Vec::new() }
        })
    }

    pub(super) fn length(&self) -> u32 {
        self.length
    }

    /// The bits of each field.
    pub(super) fn widths(&self) -> Vec<u32> {
        self.fields.iter().map(|mask| mask.count_ones()).collect()
    }

    /// The bits of the fields of a frame, one after the other.
    pub(super) fn read(&self, frame: u128) -> Result<u128, CardError> {
        let holds = |parity: &Parity| ((frame & (parity.bit | parity.covers)).count_ones() % 2 == 1) == parity.is_odd;
        if !self.parities.iter().all(holds) {
            return Err(CardError::WrongParity);
        }
        if frame & (self.zeros | self.ones) != self.ones {
            return Err(CardError::WrongFormat);
        }
        let mut data = 0;
        for mask in &self.fields {
            for at in (0..self.length).rev().filter(|at| (mask >> at) & 1 == 1) {
                data = (data << 1) | ((frame >> at) & 1);
            }
        }
        Ok(data)
    }
}

impl TryFrom<String> for Layout {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let text = text.to_ascii_uppercase();
        let lines: Vec<&str> = text.split_ascii_whitespace().collect();
        let (first, others) = lines.split_first().ok_or("the layout is empty; draw each bit of the card with one letter")?;
        if let Some(letter) = first.chars().find(|letter| !"ABCDEFGHP01".contains(*letter)) {
            return Err(format!("line 1 of the layout has `{letter}`; use A to H for fields, P for parity bits, 0 and 1 for fixed bits"));
        }
        let length = u32::try_from(first.len()).unwrap_or(u32::MAX);
        if !FRAME_BITS.contains(&length) {
            return Err(format!("line 1 of the layout has {length} bits; a card has 16 to 128, written without blanks"));
        }
        let fields: Vec<u128> = (b'A'..=b'H').map(|letter| mask(first, letter)).filter(|field| *field != 0).collect();
        if fields.is_empty() {
            return Err("the layout has no field; mark the bits of the number with A".into());
        }
        let mut parities = Vec::new();
        for (number, line) in (2..).zip(others) {
            let parity = Parity::read(line, first.len()).ok_or_else(|| {
                format!(
                    "line {number} of the layout is no parity; write {length} characters: one E or O, X for each bit it covers, else `.`"
                )
            })?;
            parities.push(parity);
        }
        check_parities(&parities, mask(first, b'P'))?;
        Ok(Self { text: lines.join("\n"), length, fields, zeros: mask(first, b'0'), ones: mask(first, b'1'), parities })
    }
}

impl From<Layout> for String {
    fn from(layout: Layout) -> Self {
        layout.text
    }
}

impl Parity {
    fn read(line: &str, length: usize) -> Option<Self> {
        if line.len() != length || !line.bytes().all(|letter| b"EOX.".contains(&letter)) {
            return None;
        }
        let (even, odd) = (mask(line, b'E'), mask(line, b'O'));
        (even | odd).is_power_of_two().then(|| Self { bit: even | odd, covers: mask(line, b'X'), is_odd: odd != 0 })
    }
}

/// The fields must decide every parity bit. Otherwise two frames could differ in nothing but those.
fn check_parities(parities: &[Parity], parity_bits: u128) -> Result<(), String> {
    let explained = parities.iter().fold(0, |bits, parity| bits | parity.bit);
    if explained != parity_bits || parities.len() != parity_bits.count_ones() as usize {
        return Err("each P of the layout needs one line with E or O at its position; give a bit whose meaning you lack to a field".into());
    }
    let mut undecided = parity_bits;
    while undecided != 0 {
        let next = parities.iter().find(|parity| parity.bit & undecided != 0 && parity.covers & undecided == 0);
        undecided &= !next.ok_or("parity bits of the layout cover each other; compare their lines with the data sheet")?.bit;
    }
    Ok(())
}

fn mask(line: &str, letter: u8) -> u128 {
    line.bytes().fold(0, |mask, own| (mask << 1) | u128::from(own == letter))
}
