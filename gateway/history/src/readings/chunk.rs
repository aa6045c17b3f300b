//! One series on one day: a value or a gap for each minute, and its stored form.
//!
//! ```text
//! deflate( step, then for each run of gaps `0, length`, and for each value `1 + zigzag(difference to the last one / step)` )
//! ```
//! All numbers are LEB128. `step` is the greatest common divisor of the values, so tenths of a degree need one byte each.

use crate::database::deflate::damaged;
use flate2::Compression;
use flate2::bufread::ZlibDecoder;
use flate2::write::ZlibEncoder;
use sha2::{Digest, Sha256};
use spalla_shared::value::Value;
use std::io::{Read, Write};

pub const MINUTES_PER_DAY: i64 = 1_440;
const SLOTS: usize = MINUTES_PER_DAY as usize;
/// Larger values are not kept. Up to here, `f64` has every thousandth, and no difference overflows.
const THOUSANDTHS_MAX: i64 = 1 << 52;
/// Ten bytes are the longest number.
const PLAIN_LEN_MAX: u64 = 10 * (SLOTS as u64 + 1);

/// The values in thousandths, by minute of the day in UTC. `None` is a gap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chunk(Vec<Option<i64>>);

impl Default for Chunk {
    fn default() -> Self {
        Self(vec![None; SLOTS])
    }
}

/// A reading as it is kept: a number in thousandths, with true as 1 and false as 0. `None` for anything else.
pub fn to_thousandths(reading: &Value) -> Option<i64> {
    let number = reading.as_f64().or_else(|| reading.as_bool().map(f64::from))?;
    let thousandths = (number * 1_000.0).round();
    (thousandths.abs() <= THOUSANDTHS_MAX as f64).then_some(thousandths as i64)
}

impl Chunk {
    pub fn minutes(&self) -> &[Option<i64>] {
        &self.0
    }

    pub fn count(&self) -> u32 {
        self.0.iter().flatten().count() as u32
    }

    /// A minute keeps its first value. `minute`: since 1970.
    pub(super) fn set(&mut self, minute: i64, value: i64) {
        let slot = &mut self.0[minute.rem_euclid(MINUTES_PER_DAY) as usize];
        if slot.is_none() && value.unsigned_abs() <= THOUSANDTHS_MAX.unsigned_abs() {
            *slot = Some(value);
        }
    }

    pub(super) fn fill_from(&mut self, other: &Self) {
        for (own, other) in self.0.iter_mut().zip(&other.0) {
            *own = own.or(*other);
        }
    }

    /// SHA-256 of one line for each minute: its thousandths, or nothing for a gap. It does not depend on the compression.
    pub fn hash(&self) -> String {
        let mut text = Vec::with_capacity(SLOTS * 6);
        for value in &self.0 {
            if let Some(value) = value {
                // Writing to memory cannot fail.
                let _ = write!(text, "{value}");
            }
            text.push(b'\n');
        }
        hex::encode(Sha256::digest(text))
    }

    pub fn encode(&self) -> Vec<u8> {
        let step = self.0.iter().flatten().fold(0, |step, value| greatest_common_divisor(step, value.abs())).max(1);
        let mut plain = Vec::with_capacity(SLOTS + 16);
        push_number(&mut plain, step.unsigned_abs());
        let mut last = 0;
        for run in self.0.chunk_by(|a, b| a.is_none() && b.is_none()) {
            match run[0] {
                Some(value) => push_number(&mut plain, 1 + zigzag((value - std::mem::replace(&mut last, value)) / step)),
                None => [0, run.len() as u64].into_iter().for_each(|number| push_number(&mut plain, number)),
            }
        }
        let mut encoder = ZlibEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(&plain).and_then(|()| encoder.finish()).unwrap_or_default()
    }

    pub fn decode(bytes: &[u8]) -> rusqlite::Result<Self> {
        let mut plain = Vec::with_capacity(2 * SLOTS);
        let inflated = ZlibDecoder::new(bytes).take(PLAIN_LEN_MAX + 1).read_to_end(&mut plain);
        inflated.ok().and_then(|_| Self::parse(&plain)).ok_or_else(|| damaged("a chunk of readings is damaged".into()))
    }

    /// `plain`: after inflating.
    pub(crate) fn parse(mut plain: &[u8]) -> Option<Self> {
        let step = i64::try_from(take_number(&mut plain)?).ok()?;
        let mut values = Vec::with_capacity(SLOTS);
        let mut last = 0_i64;
        while !plain.is_empty() && values.len() < SLOTS {
            match take_number(&mut plain)? {
                0 => {
                    let gap = usize::try_from(take_number(&mut plain)?).ok().filter(|len| *len <= SLOTS)?;
                    values.resize(values.len() + gap, None);
                }
                number => {
                    last = last.checked_add(unzigzag(number - 1).checked_mul(step)?)?;
                    if last.unsigned_abs() > THOUSANDTHS_MAX.unsigned_abs() {
                        return None;
                    }
                    values.push(Some(last));
                }
            }
        }
        (plain.is_empty() && values.len() == SLOTS).then_some(Self(values))
    }
}

/// The values of one minute in the tail, by the ids of their series.
pub(super) fn encode_minute(values: &[(i64, i64)]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(values.len() * 5);
    for (series, value) in values {
        push_number(&mut bytes, zigzag(*series));
        push_number(&mut bytes, zigzag(*value));
    }
    bytes
}

/// Ends at the first damaged value.
pub(crate) fn decode_minute(mut bytes: &[u8]) -> impl Iterator<Item = (i64, i64)> {
    std::iter::from_fn(move || Some((unzigzag(take_number(&mut bytes)?), unzigzag(take_number(&mut bytes)?))))
}

fn greatest_common_divisor(mut a: i64, mut b: i64) -> i64 {
    while b != 0 {
        (a, b) = (b, a % b);
    }
    a
}

fn zigzag(number: i64) -> u64 {
    ((number << 1) ^ (number >> 63)) as u64
}

fn unzigzag(number: u64) -> i64 {
    (number >> 1) as i64 ^ -((number & 1) as i64)
}

fn push_number(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

fn take_number(bytes: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    let mut shift = 0;
    while shift < 64 {
        let (byte, rest) = bytes.split_first()?;
        *bytes = rest;
        number |= u64::from(byte & 0x7f) << shift;
        if *byte < 0x80 {
            return Some(number);
        }
        shift += 7;
    }
    None
}
