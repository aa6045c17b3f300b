//! Turns what a reader reports into the number of a card, as lists of people have it. Nothing is guessed: neither the length of a message
//! nor the digits of a number identify a format, so a reader or its building declares those that it accepts.
//!
//! ```text
//! bits and length --layout--> data bits --byte order--> fields --notation `listed`--> number of the card
//! text --notation `reported`--^
//! ```
//! `apply` uses this module, so a change of its results needs a semantics version.

mod layout;
mod several;

pub use layout::Layout;
pub use several::{CardFormats, FORMATS_MAX, formats_of_frame};

use serde::de::IntoDeserializer;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::LazyLock;

/// Characters of a card number.
pub const NUMBER_LEN_MAX: usize = 64;

/// The encodings that have a ready layout.
static LAYOUTS: LazyLock<Vec<(Encoding, Layout)>> = LazyLock::new(|| {
    let read = |paragraph: &str| {
        let mut lines = paragraph.lines().filter(|line| !line.starts_with('#'));
        let name: serde::de::value::StrDeserializer<serde::de::value::Error> = lines.next()?.into_deserializer();
        Some((Encoding::deserialize(name).ok()?, Layout::try_from(lines.collect::<Vec<_>>().join("\n")).ok()?))
    };
    include_str!("card_format/layouts.txt").split("\n\n").filter_map(read).collect()
});

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CardFormat {
    pub encoding: Encoding,
    /// For the encoding `custom`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub layout: Option<Layout>,
    /// For the encoding `opaque`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub frame_bits: Option<u32>,
    /// How lists of people write the number. `None`: facility and number if the encoding has both; hexadecimal for a serial number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listed: Option<Notation>,
    /// How the reader writes the number, if it reports text. `None`: as it is listed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reported: Option<Notation>,
    /// The reader reports this many bytes, in the opposite order of the lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversed_bytes: Option<u32>,
    /// Cards with another facility code are refused. Empty: all are accepted. It is the first of several fields.
    #[serde(default, skip_serializing_if = "Vec::is_empty", with = "crate::encoding::one_or_list")]
    pub facility: Vec<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Encoding {
    #[serde(rename = "wiegand-26")]
    Wiegand26,
    #[serde(rename = "wiegand-34")]
    Wiegand34,
    #[serde(rename = "wiegand-35")]
    Wiegand35,
    #[serde(rename = "wiegand-36-simplex")]
    Wiegand36Simplex,
    #[serde(rename = "wiegand-36-siemens")]
    Wiegand36Siemens,
    #[serde(rename = "wiegand-36-c15001")]
    Wiegand36C15001,
    #[serde(rename = "wiegand-37")]
    Wiegand37,
    #[serde(rename = "wiegand-37-no-facility")]
    Wiegand37NoFacility,
    #[serde(rename = "wiegand-48")]
    Wiegand48,
    #[serde(rename = "wiegand-58")]
    Wiegand58,
    /// The serial number of the chip, without parity.
    Serial,
    /// All bits of a frame of one length are the number.
    Opaque,
    /// As the key `layout` draws it.
    Custom,
}

/// The examples are facility 123 and number 4567 in 26 bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Notation {
    /// `123-4567`, followed by further fields if the layout has any.
    FacilityNumber,
    /// `w26-123-4567`: tells cards of two lengths apart, whatever their fields are.
    WithLength,
    /// `12304567`: the number has as many digits as the greatest one.
    Joined,
    /// `4567`.
    Number,
    /// `8065495`: all data bits as one number.
    Decimal,
    /// `7B11D7`.
    Hexadecimal,
}

/// Why a format cannot be declared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    #[error("the encoding `custom` needs `layout`, and no other encoding has it")]
    Layout,
    #[error("the encoding `opaque` needs `frame_bits` from 16 to 128, and no other encoding has it")]
    FrameBits,
    #[error("this encoding has no facility code; remove `facility`, and use `decimal` or `hexadecimal`")]
    NoFacility,
    #[error("this encoding has facility codes up to {0}; correct `facility`")]
    FacilityTooGreat(u128),
    #[error("cards of other facilities have the same numbers; give exactly one `facility` to use the notation `number`")]
    NotOneFacility,
    #[error("this encoding has more than two fields; use `facility-number` or `with-length`, which write all of them")]
    MoreFields,
    #[error("`reversed_bytes` must be 3 for `wiegand-26`, 4 for `wiegand-34`, or 2 to 16 for `serial`")]
    ReversedBytes,
    #[error("two formats have the same length, so a reader cannot choose; keep one, with all facility codes")]
    SameLength,
    #[error("cards of two formats could get the same number; give each format its own `facility`, or one of them `listed: with-length`")]
    SameNumbers,
}

/// Why a reader's message is no card.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum CardError {
    #[error("the reader reports raw bits; declare `card_format` for the reader or its building")]
    NoFormat,
    #[error("the card does not fit the `card_format` of the reader; use another card, or correct the format")]
    WrongFormat,
    #[error("the parity of the card is wrong; present it again, then check the wiring and the `card_format` of the reader")]
    WrongParity,
    #[error("the card has another facility code than the `card_format` of the reader accepts")]
    WrongFacility,
}

impl CardError {
    /// The reason of the denial in the audit trail.
    pub fn reason(self) -> &'static str {
        match self {
            Self::NoFormat => "no-card-format",
            Self::WrongFormat => "wrong-card-format",
            Self::WrongParity => "wrong-parity",
            Self::WrongFacility => "wrong-facility",
        }
    }
}

/// The one spelling of a card number: lower case, without leading zeros. Separators count, so that `1-2345` is not `12-345`, except between
/// three or more bytes, as in `04:A2:1B`. `None`: it is not a card number.
pub fn normalise_number(text: &str) -> Option<String> {
    let groups: Vec<&str> = text.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|group| !group.is_empty()).collect();
    let is_byte = |group: &&str| group.len() == 2 && group.bytes().all(|digit| digit.is_ascii_hexdigit());
    let without_zeros =
        |group: &str| Some(group.trim_start_matches('0')).filter(|rest| !rest.is_empty()).unwrap_or("0").to_ascii_lowercase();
    let number = if groups.len() >= 3 && groups.iter().all(is_byte) {
        without_zeros(&groups.concat())
    } else {
        groups.iter().copied().map(without_zeros).collect::<Vec<_>>().join("-")
    };
    // Readers report zeros when they cannot read a card.
    let is_number = text.is_ascii() && text.len() <= NUMBER_LEN_MAX && number.contains(|digit| !matches!(digit, '0' | '-'));
    is_number.then_some(number)
}

/// A number plate as cameras report it: its letters and digits, in upper case. `None`: it is not a number plate.
pub fn normalise_plate(text: &str) -> Option<String> {
    // Only ASCII is classified: the Unicode tables differ between builds.
    let is_separator = |letter: &char| matches!(letter, '\u{a0}' | '\u{b7}' | '\u{2010}'..='\u{2015}' | '\u{2022}' | '\u{2063}');
    let letters = text.chars().filter(|letter| if letter.is_ascii() { letter.is_ascii_alphanumeric() } else { !is_separator(letter) });
    let upper = |letter: char| match letter {
        'ä' => 'Ä',
        'ö' => 'Ö',
        'ü' => 'Ü',
        other => other.to_ascii_uppercase(),
    };
    let plate: String = letters.map(upper).collect();
    (2..=16).contains(&plate.chars().count()).then_some(plate)
}

impl CardFormat {
    pub fn new(encoding: Encoding) -> Self {
        Self { encoding, layout: None, frame_bits: None, listed: None, reported: None, reversed_bytes: None, facility: Vec::new() }
    }

    /// What is wrong with the combination of keys.
    pub fn check(&self) -> Result<(), FormatError> {
        if self.layout.is_some() != (self.encoding == Encoding::Custom) {
            return Err(FormatError::Layout);
        }
        let is_opaque = self.encoding == Encoding::Opaque;
        if self.frame_bits.is_some() != is_opaque || (is_opaque && self.length().is_none()) {
            return Err(FormatError::FrameBits);
        }
        let widths = self.widths();
        for notation in [self.listed_notation(), self.reported_notation()] {
            match (notation, widths.len()) {
                (Notation::Decimal | Notation::Hexadecimal, _) | (Notation::WithLength, 1..) => {}
                (_, 0 | 1) => return Err(FormatError::NoFacility),
                (Notation::Joined | Notation::Number, 3..) => return Err(FormatError::MoreFields),
                (Notation::Number, _) if self.facility.len() != 1 => return Err(FormatError::NotOneFacility),
                _ => {}
            }
        }
        for facility in &self.facility {
            let [bits, _, ..] = widths[..] else { return Err(FormatError::NoFacility) };
            if !fits((*facility).into(), bits) {
                return Err(FormatError::FacilityTooGreat(greatest(bits)));
            }
        }
        let fits =
            |bytes: u32| if widths.is_empty() { (2..=16).contains(&bytes) } else { bytes.checked_mul(8) == Some(widths.iter().sum()) };
        if self.reversed_bytes.is_some_and(|bytes| !fits(bytes)) {
            return Err(FormatError::ReversedBytes);
        }
        Ok(())
    }

    /// Whether the two formats write numbers in ways that look alike, as `10` in decimal and in hexadecimal.
    pub fn is_confusable_with(&self, other: &Self) -> bool {
        let meaning = |format: &Self| match format.listed_notation() {
            Notation::FacilityNumber | Notation::WithLength => None,
            Notation::Number => Some((Notation::Number, format.facility.first().copied())),
            Notation::Joined => Some((Notation::Joined, format.widths().last().map(|number| digits(*number)))),
            other => Some((other, None)),
        };
        meaning(self).zip(meaning(other)).is_some_and(|(own, other)| own != other)
    }

    /// The number of the card in a raw message. `bits`: the message as one hexadecimal number, whose last bit is the last that was sent.
    pub fn read_bits(&self, bits: &str, length: u32) -> Result<String, CardError> {
        let message = hexadecimal(bits).filter(|message| fits(*message, length)).ok_or(CardError::WrongFormat)?;
        let is_serial = self.encoding == Encoding::Serial && length.is_multiple_of(8);
        let data = match self.frame_layout() {
            Some(layout) if layout.length() == length => layout.read(message)?,
            None if is_serial && self.reversed_bytes.is_none_or(|bytes| bytes == length / 8) => message,
            _ => return Err(CardError::WrongFormat),
        };
        self.write(data)
    }

    /// The number of the card that the reader reports as text.
    pub fn read_text(&self, text: &str) -> Result<String, CardError> {
        self.write(self.parse(text.trim()).ok_or(CardError::WrongFormat)?)
    }

    /// The text that a reader reports for a card of the lists. `None`: no text is read as this card.
    pub fn as_reported(&self, card: &str) -> Option<String> {
        let (listed, reported, bits) = (Some(self.listed_notation()), Some(self.reported_notation()), Some(Notation::Hexadecimal));
        let text = if listed == reported && self.reversed_bytes.is_none() {
            card.trim().to_owned()
        } else {
            let data = Self { listed: bits, reported: listed, reversed_bytes: None, ..self.clone() }.read_text(card).ok()?;
            Self { listed: reported, reported: bits, facility: Vec::new(), ..self.clone() }.read_text(&data).ok()?
        };
        (self.read_text(&text).ok()? == normalise_number(card)?).then_some(text)
    }

    /// Whether cards with two layouts can get the same number in one notation.
    fn shares_numbers_with(&self, other: &Self) -> bool {
        let notation = self.listed_notation();
        if self.frame_layout() == other.frame_layout() || notation != other.listed_notation() {
            return false;
        }
        let has_same_fields = self.widths().len() == other.widths().len();
        let looks_alike = match notation {
            Notation::WithLength => has_same_fields && self.length() == other.length(),
            Notation::FacilityNumber => has_same_fields,
            _ => true,
        };
        let others = other.beginnings();
        looks_alike && self.beginnings().iter().any(|own| others.iter().any(|other| own.0 <= other.1 && other.0 <= own.1))
    }

    /// The least and the greatest values that the first field of a number can have. In the notations without fields, those of the number.
    fn beginnings(&self) -> Vec<(u128, u128)> {
        let widths = self.widths();
        let Some((first, others)) = widths.split_first() else { return vec![(0, u128::MAX)] };
        let is_whole = matches!(self.listed_notation(), Notation::Decimal | Notation::Hexadecimal);
        let rest: u32 = if is_whole { others.iter().sum() } else { 0 };
        if self.facility.is_empty() {
            return vec![(0, greatest(first + rest))];
        }
        self.facility.iter().map(|facility| u128::from(*facility) << rest).map(|least| (least, least | greatest(rest))).collect()
    }

    /// `None` for a serial number.
    fn frame_layout(&self) -> Option<Cow<'_, Layout>> {
        match self.encoding {
            Encoding::Custom => self.layout.as_ref().map(Cow::Borrowed),
            Encoding::Opaque => Layout::opaque(self.frame_bits?).map(Cow::Owned),
            ready => LAYOUTS.iter().find(|(encoding, _)| *encoding == ready).map(|(_, layout)| Cow::Borrowed(layout)),
        }
    }

    fn length(&self) -> Option<u32> {
        self.frame_layout().map(|layout| layout.length())
    }

    /// The bits of each field. A serial number has none.
    fn widths(&self) -> Vec<u32> {
        self.frame_layout().map(|layout| layout.widths()).unwrap_or_default()
    }

    fn listed_notation(&self) -> Notation {
        self.listed.unwrap_or_else(|| match self.encoding {
            Encoding::Serial => Notation::Hexadecimal,
            Encoding::Opaque => Notation::WithLength,
            _ if self.widths().len() == 1 => Notation::Decimal,
            _ => Notation::FacilityNumber,
        })
    }

    fn reported_notation(&self) -> Notation {
        self.reported.unwrap_or_else(|| self.listed_notation())
    }

    /// The data bits.
    fn parse(&self, text: &str) -> Option<u128> {
        let widths = self.widths();
        let data = match self.reported_notation() {
            Notation::FacilityNumber => join(&read_fields(text, widths.len())?, &widths),
            Notation::WithLength => {
                let fields = read_fields(text.strip_prefix(['w', 'W'])?, widths.len() + 1)?;
                let (length, fields) = fields.split_first()?;
                if *length == u128::from(self.length()?) { join(fields, &widths) } else { None }
            }
            Notation::Joined => {
                let (joined, scale) = (decimal(text)?, 10u128.checked_pow(digits(*widths.last()?))?);
                join(&[joined / scale, joined % scale], &widths)
            }
            Notation::Number => join(&[(*self.facility.first()?).into(), decimal(text)?], &widths),
            Notation::Decimal => decimal(text),
            Notation::Hexadecimal => hexadecimal(&normalise_number(text.strip_prefix("0x").unwrap_or(text))?),
        };
        data.filter(|data| widths.is_empty() || fits(*data, widths.iter().sum()))
    }

    fn write(&self, data: u128) -> Result<String, CardError> {
        let data = match self.reversed_bytes {
            Some(bytes @ 1..=16) if fits(data, 8 * bytes) => data.swap_bytes() >> (128 - 8 * bytes),
            Some(_) => return Err(CardError::WrongFormat),
            None => data,
        };
        let widths = self.widths();
        let fields = split(data, &widths);
        let (facility, number) = (fields.first().copied().unwrap_or(0), fields.last().copied().unwrap_or(data));
        if !self.facility.is_empty() && !self.facility.iter().any(|accepted| u128::from(*accepted) == facility) {
            return Err(CardError::WrongFacility);
        }
        let separated = || fields.iter().map(u128::to_string).collect::<Vec<_>>().join("-");
        let text = match self.listed_notation() {
            Notation::FacilityNumber => separated(),
            Notation::WithLength => format!("w{}-{}", self.length().unwrap_or(0), separated()),
            Notation::Joined => format!("{facility}{number:0width$}", width = widths.last().map_or(0, |bits| digits(*bits)) as usize),
            Notation::Number => number.to_string(),
            Notation::Decimal => data.to_string(),
            Notation::Hexadecimal => format!("{data:x}"),
        };
        // Three fields of two digits each would be read as the bytes of a serial number.
        normalise_number(&text).filter(|number| data != 0 && number.contains('-') == text.contains('-')).ok_or(CardError::WrongFormat)
    }
}

/// Exactly `count` decimal numbers with a separator between them.
fn read_fields(mut text: &str, count: usize) -> Option<Vec<u128>> {
    let mut fields = Vec::new();
    for _ in 1..count {
        let (field, rest) = text.split_once(['-', ':', ',', '/', ' '])?;
        fields.push(decimal(field.trim())?);
        text = rest.trim();
    }
    fields.push(decimal(text)?);
    Some(fields)
}

/// `None`: the fields do not fit these widths.
fn join(fields: &[u128], widths: &[u32]) -> Option<u128> {
    if fields.len() != widths.len() {
        return None;
    }
    fields.iter().zip(widths).try_fold(0u128, |data, (field, bits)| fits(*field, *bits).then(|| data.unbounded_shl(*bits) | field))
}

fn split(data: u128, widths: &[u32]) -> Vec<u128> {
    let mut below: u32 = widths.iter().sum();
    let field = |bits: &u32| {
        below -= bits;
        (data >> below) & greatest(*bits)
    };
    widths.iter().map(field).collect()
}

fn greatest(bits: u32) -> u128 {
    !u128::MAX.unbounded_shl(bits)
}

fn fits(value: u128, bits: u32) -> bool {
    value.checked_shr(bits).is_none_or(|rest| rest == 0)
}

/// Decimal digits of the greatest number with this many bits.
fn digits(bits: u32) -> u32 {
    greatest(bits).checked_ilog10().map_or(1, |log| log + 1)
}

fn decimal(text: &str) -> Option<u128> {
    text.parse().ok().filter(|_| !text.starts_with('+'))
}

fn hexadecimal(text: &str) -> Option<u128> {
    let digits = text.strip_prefix("0x").unwrap_or(text);
    u128::from_str_radix(digits, 16).ok().filter(|_| !digits.starts_with('+'))
}

#[cfg(test)]
mod tests;
