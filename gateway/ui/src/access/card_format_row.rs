//! One card format as the fields of a form. Those of the first have no suffix, those of the others `.1`, `.2` and so on.

use crate::forms::given;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_shared::card_format::{CardFormat, FormatError, Layout};

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Row {
    pub encoding: String,
    listed: String,
    reported: String,
    facility: String,
    reversed_bytes: String,
    frame_bits: String,
    layout: String,
}

/// The field that is wrong, the key of a message, and its `detail`.
#[derive(Debug, PartialEq, Serialize)]
pub struct Fault {
    field: &'static str,
    why: &'static str,
    detail: String,
}

pub fn suffix(row: usize) -> String {
    if row == 0 { String::new() } else { format!(".{row}") }
}

impl Row {
    pub fn read(text: impl Fn(&str) -> String) -> Self {
        Self {
            encoding: text("encoding"),
            listed: text("listed"),
            reported: text("reported"),
            facility: text("facility"),
            reversed_bytes: text("reversed_bytes"),
            frame_bits: text("frame_bits"),
            layout: text("layout"),
        }
    }

    pub fn of(format: &CardFormat) -> Self {
        let document = json!(format);
        Self::read(|key| match &document[key] {
            Value::Null => String::new(),
            Value::String(text) => text.clone(),
            Value::Array(codes) => codes.iter().map(Value::to_string).collect::<Vec<_>>().join(", "),
            number => number.to_string(),
        })
    }

    /// By the name of the field, without a suffix.
    pub fn fields(&self) -> [(&'static str, &String); 7] {
        let Self { encoding, listed, reported, facility, reversed_bytes, frame_bits, layout } = self;
        [
            ("encoding", encoding),
            ("listed", listed),
            ("reported", reported),
            ("facility", facility),
            ("reversed_bytes", reversed_bytes),
            ("frame_bits", frame_bits),
            ("layout", layout),
        ]
    }

    /// The format is not checked yet.
    pub fn format(&self) -> Result<CardFormat, Fault> {
        let number = |text: &str, error: FormatError| given(text).map(|text| text.parse::<u32>().map_err(|_| Fault::of(error))).transpose();
        let chosen = json!({ "encoding": self.encoding, "listed": given(&self.listed), "reported": given(&self.reported) });
        let chosen = CardFormat::deserialize(chosen).map_err(|_| Fault::new("encoding", "format-why-encoding"))?;
        let codes = self.facility.split([',', ';', ' ']).filter(|code| !code.is_empty());
        let facility = codes.map(str::parse).collect::<Result<_, _>>().map_err(|_| Fault::new("facility", "format-why-facilities"))?;
        let layout = given(&self.layout).map(Layout::try_from).transpose();
        Ok(CardFormat {
            facility,
            layout: layout.map_err(|detail| Fault { detail, ..Fault::new("layout", "format-why-layout-wrong") })?,
            frame_bits: number(&self.frame_bits, FormatError::FrameBits)?,
            reversed_bytes: number(&self.reversed_bytes, FormatError::ReversedBytes)?,
            ..chosen
        })
    }

    /// Adds the format of a presented card to the rows, or its facility code to the row that has this format.
    pub fn learn(rows: &mut Vec<Self>, learnt: &CardFormat) {
        let new = Self::of(learnt);
        match rows.iter_mut().find(|row| row.encoding == new.encoding && row.frame_bits == new.frame_bits) {
            None => rows.push(new),
            Some(row) => {
                let is_accepted = row.facility.is_empty() || row.facility.split([',', ';', ' ']).any(|code| code == new.facility);
                if !is_accepted {
                    row.facility = format!("{}, {}", row.facility, new.facility);
                }
            }
        }
    }
}

impl Fault {
    fn new(field: &'static str, why: &'static str) -> Self {
        Self { field, why, detail: String::new() }
    }

    pub fn of(error: FormatError) -> Self {
        match error {
            FormatError::Layout => Self::new("layout", "format-why-layout"),
            FormatError::FrameBits => Self::new("frame_bits", "format-why-frame-bits"),
            FormatError::NoFacility => Self::new("encoding", "format-why-no-facility"),
            FormatError::FacilityTooGreat(most) => Self { detail: most.to_string(), ..Self::new("facility", "format-why-facility") },
            FormatError::NotOneFacility => Self::new("facility", "format-why-one-facility"),
            FormatError::MoreFields => Self::new("encoding", "format-why-more-fields"),
            FormatError::ReversedBytes => Self::new("reversed_bytes", "format-why-bytes"),
            FormatError::SameLength => Self::new("encoding", "format-why-same-length"),
            FormatError::SameNumbers => Self::new("encoding", "format-why-same-numbers"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn format(document: Value) -> CardFormat {
        CardFormat::deserialize(document).unwrap()
    }

    #[test]
    fn a_format_is_saved_as_it_was_read() {
        for document in [
            json!({ "encoding": "wiegand-26", "facility": [1, 2], "reported": "decimal", "reversed_bytes": 3 }),
            json!({ "encoding": "opaque", "frame_bits": 75 }),
            json!({ "encoding": "custom", "layout": "PAAAAAAABBBBBBBB\nEXXXXXXXXXXXXXXX", "facility": 7 }),
        ] {
            let saved = format(document);
            assert_eq!(Row::of(&saved).format(), Ok(saved));
        }
    }

    #[test]
    fn a_card_adds_its_format_or_its_facility_code() {
        let mut rows = Vec::new();
        for (encoding, facility) in [("wiegand-26", 12), ("wiegand-48", 260), ("wiegand-26", 1), ("wiegand-26", 12)] {
            Row::learn(&mut rows, &format(json!({ "encoding": encoding, "facility": facility })));
        }
        assert_eq!(rows.iter().map(|row| &*row.facility).collect::<Vec<_>>(), ["12, 1", "260"]);
    }
}
