//! The formats of one reader. The length of a frame chooses between them, and no two of them give different cards the same number.

use super::{CardError, CardFormat, Encoding, FormatError, Notation, normalise_number};
use serde::{Deserialize, Serialize};

pub const FORMATS_MAX: usize = 8;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct CardFormats(#[serde(with = "crate::encoding::one_or_list")] pub Vec<CardFormat>);

impl From<CardFormat> for CardFormats {
    fn from(format: CardFormat) -> Self {
        Self(vec![format])
    }
}

impl CardFormats {
    /// The error has the position of the format that is wrong, by itself or next to an earlier one.
    pub fn check(&self) -> Result<(), (usize, FormatError)> {
        for (at, format) in self.0.iter().enumerate() {
            format.check().map_err(|error| (at, error))?;
            for earlier in self.0.iter().take(at) {
                if earlier.length() == format.length() {
                    return Err((at, FormatError::SameLength));
                }
                if earlier.is_confusable_with(format) || earlier.shares_numbers_with(format) {
                    return Err((at, FormatError::SameNumbers));
                }
            }
        }
        Ok(())
    }

    /// Whether a number of the lists is written in two ways by these formats and those of another reader.
    pub fn is_confusable_with(&self, other: &Self) -> bool {
        self.0.iter().any(|own| other.0.iter().any(|other| own.is_confusable_with(other)))
    }

    /// Whether a card here and a card of another type at another reader can have the same number. Between two declarations in the form of
    /// release 0.2.0, equal numbers are one card.
    pub fn shares_numbers_with(&self, other: &Self) -> bool {
        let are_released = self.is_released() && other.is_released();
        !are_released && self.0.iter().any(|own| other.0.iter().any(|other| own.shares_numbers_with(other)))
    }

    /// As [`CardFormat::read_bits`]. A serial number has any length that no other format has.
    pub fn read_bits(&self, bits: &str, length: u32) -> Result<String, CardError> {
        let with_length = |length| self.0.iter().find(|format| format.length() == length);
        with_length(Some(length)).or_else(|| with_length(None)).ok_or(CardError::WrongFormat)?.read_bits(bits, length)
    }

    /// As [`CardFormat::read_text`]. A text has no length, so it is refused if two formats read it as different cards.
    pub fn read_text(&self, text: &str) -> Result<String, CardError> {
        let mut found = Err(CardError::WrongFormat);
        for format in &self.0 {
            match (format.read_text(text), found.is_ok()) {
                (Ok(_), true) => return Err(CardError::WrongFormat),
                (Err(CardError::WrongFormat), _) | (Err(_), true) => {}
                (result, false) => found = result,
            }
        }
        found
    }

    /// As [`CardFormat::as_reported`].
    pub fn as_reported(&self, card: &str) -> Option<String> {
        let text = self.0.iter().find_map(|format| format.as_reported(card))?;
        (self.read_text(&text).ok()? == normalise_number(card)?).then_some(text)
    }

    /// Whether any of the formats has this card of the lists.
    pub fn has_card(&self, card: &str) -> bool {
        self.0.iter().any(|format| format.as_reported(card).is_some())
    }

    /// Whether it is certain that no reader with these formats reports the card. `false` for a number in no notation of any format.
    pub fn rules_out(&self, card: &str) -> bool {
        let Some(number) = normalise_number(card) else { return false };
        let digits = number.strip_prefix('w').unwrap_or(&number);
        let is_comparable = digits.bytes().all(|digit| digit == b'-' || digit.is_ascii_hexdigit());
        is_comparable && !self.has_card(&number) && (number == card || !self.has_card(card))
    }

    pub fn with_any_facility(&self) -> Self {
        Self(self.0.iter().map(|format| CardFormat { facility: Vec::new(), ..format.clone() }).collect())
    }

    fn is_released(&self) -> bool {
        use Encoding::{Serial, Wiegand26, Wiegand34, Wiegand35, Wiegand37, Wiegand37NoFacility};
        let [format] = &self.0[..] else { return false };
        let is_known = matches!(format.encoding, Wiegand26 | Wiegand34 | Wiegand35 | Wiegand37 | Wiegand37NoFacility | Serial);
        is_known && format.facility.len() <= 1 && format.listed != Some(Notation::WithLength)
    }
}

/// The formats that read this frame, each with the number that it gives the card, the most likely first. A format has the facility code of
/// the card. Parity fits by chance for one card in four, so a person compares the numbers with the one that is printed on the card.
pub fn formats_of_frame(bits: &str, length: u32) -> Vec<(CardFormat, String)> {
    let ready = super::LAYOUTS.iter().map(|(encoding, _)| CardFormat::new(*encoding));
    let opaque = CardFormat { frame_bits: Some(length), ..CardFormat::new(Encoding::Opaque) };
    let read = |mut format: CardFormat| {
        let number = format.read_bits(bits, length).ok()?;
        format.facility.extend(number.split_once('-').and_then(|(facility, _)| facility.parse::<u32>().ok()));
        Some((format, number))
    };
    ready.chain([CardFormat::new(Encoding::Serial), opaque]).filter_map(read).collect()
}
