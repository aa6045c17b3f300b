//! The commands that the gateway sends, and the replies that it understands.

use spalla_shared::device::{Bound, CommandClass, CommandSpec};
use spalla_shared::value::Value;

pub(super) const POLL: u8 = 0x60;
pub(super) const LOCAL_STATUS: u8 = 0x64;
pub(super) const INPUT_STATUS: u8 = 0x65;
pub(super) const OUTPUT_STATUS: u8 = 0x66;
pub(super) const READER_STATUS: u8 = 0x67;
pub(super) const NAK: u8 = 0x41;
pub(super) const BUSY: u8 = 0x79;

#[derive(Clone, PartialEq, Eq)]
pub(super) struct Message {
    pub code: u8,
    pub data: Vec<u8>,
}

/// What a reader shows for a moment.
#[derive(Clone, Copy)]
pub(super) enum Signal {
    Granted,
    Denied,
    Attention,
}

impl Message {
    pub fn query(code: u8) -> Self {
        Self { code, data: Vec::new() }
    }

    pub fn set_key(key: &[u8; 16]) -> Self {
        Self { code: 0x75, data: [&[1, 16][..], key].concat() }
    }

    /// What a command does follows from its class, so none that secures can switch the output on.
    pub fn output(number: u8, command: &CommandSpec, has_timer: bool) -> Option<Self> {
        const TIMED_ON: u8 = 5;
        Some(match (command.class, &command.bound) {
            (CommandClass::Securing, _) => Self::switch(number, false),
            (CommandClass::Opening, Some(Bound::Mode { .. })) => Self::switch(number, true),
            (CommandClass::Opening, _) if !has_timer => Self::switch(number, true),
            _ => Self { code: 0x68, data: [[number, TIMED_ON], command.pulse_in(100)?.to_le_bytes()].concat() },
        })
    }

    /// Sets the permanent state of an output.
    pub fn switch(number: u8, is_on: bool) -> Self {
        Self { code: 0x68, data: vec![number, if is_on { 2 } else { 1 }, 0, 0] }
    }

    /// Times are tenths of a second. The permanent colour stays as the reader is set.
    pub fn light(reader: u8, signal: Signal) -> Self {
        const TEMPORARY: u8 = 2;
        let [red, green, amber] = [1, 2, 3];
        let (colour, on, off, duration) = match signal {
            Signal::Granted => (green, 30, 0, 30),
            Signal::Denied => (red, 2, 2, 20),
            Signal::Attention => (amber, 3, 3, 50),
        };
        Self { code: 0x69, data: vec![reader, 0, TEMPORARY, on, off, colour, 0, duration, 0, 0, 0, 0, 0, 0] }
    }

    pub fn sound(reader: u8, signal: Signal) -> Self {
        const DEFAULT_TONE: u8 = 2;
        let beeps = match signal {
            Signal::Granted => 1,
            Signal::Attention => 2,
            Signal::Denied => 3,
        };
        Self { code: 0x6a, data: vec![reader, DEFAULT_TONE, 1, 1, beeps] }
    }
}

/// Not `Debug`: it has cards and PINs.
#[derive(PartialEq)]
pub(super) enum Reply {
    Ack,
    Refused(u8),
    /// With the data of the event `presented`.
    Card {
        reader: u8,
        data: Value,
    },
    Keys {
        reader: u8,
        keys: Vec<u8>,
    },
    Tamper(bool),
    Inputs(Vec<u8>),
    Outputs(Vec<u8>),
    /// Of each attached reader: 0 is normal, 1 not connected, 2 tampered.
    Readers(Vec<u8>),
    /// Unknown or malformed, with its code.
    Other(u8),
}

impl Reply {
    pub fn read(code: u8, data: &[u8]) -> Self {
        let card = |reader: u8, data: Option<Value>| data.map_or(Self::Other(code), |data| Self::Card { reader, data });
        match (code, data) {
            (0x40, _) => Self::Ack,
            (NAK, _) => Self::Refused(data.first().copied().unwrap_or_default()),
            (0x48, [tamper, ..]) => Self::Tamper(*tamper != 0),
            (0x49, _) => Self::Inputs(data.into()),
            (0x4a, _) => Self::Outputs(data.into()),
            (0x4b, _) => Self::Readers(data.into()),
            (0x50, [reader, _format, low, high, bytes @ ..]) => card(*reader, bits(bytes, u16::from_le_bytes([*low, *high]))),
            (0x51, [reader, _direction, len, text @ ..]) if usize::from(*len) == text.len() => {
                card(*reader, std::str::from_utf8(text).ok().map(|text| Value::object([("card", Value::from(text))])))
            }
            (0x53, [reader, len, keys @ ..]) if usize::from(*len) == keys.len() => Self::Keys { reader: *reader, keys: keys.into() },
            _ => Self::Other(code),
        }
    }
}

/// Of a card and of keys, only the length stays. `reply`: its code, then its data.
pub(super) fn redacted(reply: &[u8]) -> Vec<u8> {
    let redact = |(at, byte): (usize, &u8)| match (reply[0], at) {
        (_, 0) | (0x40 | 0x41 | 0x48..=0x4b, _) | (0x50, ..=4) | (0x51, ..=3) | (0x53, ..=2) => *byte,
        (0x53, _) if matches!(byte, b'\r' | b'#' | b'*' | 0x7f) => *byte,
        (0x51 | 0x53, _) => b'0',
        _ => 0,
    };
    reply.iter().enumerate().map(redact).collect()
}

/// A reader pads the last byte; the gateway wants one number, padded at its beginning.
fn bits(bytes: &[u8], len: u16) -> Option<Value> {
    let (bytes, padding) = (bytes.get(..len.div_ceil(8).into()).filter(|bytes| !bytes.is_empty())?, (8 - len % 8) % 8);
    let pairs = std::iter::once(&0).chain(bytes).zip(bytes);
    let number: Vec<u8> = pairs.map(|(before, byte)| (u16::from_be_bytes([*before, *byte]) >> padding) as u8).collect();
    Some(Value::object([("bits", Value::from(hex::encode(number))), ("length", Value::from(u32::from(len)))]))
}

/// How many of each a peripheral has.
#[derive(Clone, Copy, Default)]
pub(super) struct Capabilities {
    pub inputs: u8,
    pub outputs: u8,
    /// It ends a pulse by itself.
    pub has_timer: bool,
    pub has_light: bool,
    pub has_sound: bool,
    /// Readers are attached to it, whose housings it reports apart from its own.
    pub has_readers: bool,
}

impl Capabilities {
    /// Each record has a function, its level of compliance, and a count.
    pub fn read(data: &[u8]) -> Self {
        let (records, _) = data.as_chunks::<3>();
        let of = |function: u8| records.iter().find(|record| record[0] == function).map_or((0, 0), |record| (record[1], record[2]));
        Self {
            inputs: of(1).1,
            outputs: of(2).1,
            has_timer: of(2).0 >= 3,
            has_light: of(4).0 > 0,
            has_sound: of(5).0 > 0,
            has_readers: of(13).1 > 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cards_keys_and_unknown_data_leave_a_reply() {
        for (sent, expected) in [
            ("5000011a00bd88ebc0", "5000011a0000000000"),
            ("510000023437", "510000023030"),
            ("530005343731310d", "530005303030300d"),
            ("490100", "490100"),
            ("57c0ffee", "57000000"),
        ] {
            assert_eq!(hex::encode(redacted(&hex::decode(sent).unwrap())), expected);
        }
    }

    #[test]
    fn the_bits_of_a_card_become_one_number_and_a_short_frame_is_no_card() {
        let data = Value::from_json(r#"{"bits": "02f623ae", "length": 26}"#).unwrap();
        assert!(Reply::read(0x50, &[1, 1, 26, 0, 0xbd, 0x88, 0xeb, 0xbf]) == Reply::Card { reader: 1, data });
        for malformed in [&[0, 1, 26, 0, 0xbd, 0x88, 0xeb][..], &[0, 1, 0, 0], &[0, 1, 0xff, 0xff, 1], &[0]] {
            assert!(Reply::read(0x50, malformed) == Reply::Other(0x50));
        }
    }
}
