//! Compressed bytes in the state. Events of doors repeat each other almost completely, so a site can keep weeks of them.
//!
//! All replicas must produce the same bytes, which no compression library promises across its versions. The format is LZ77: a count of
//! literal bytes and these bytes, then the length and the distance of a repetition, and so on. Numbers are LEB128. Any change to
//! [`Packed::new`] needs a new semantics version.

use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::sync::Arc;

/// A shorter repetition saves nothing.
const MATCH_LEN_MIN: usize = 6;
const HASH_BITS: u32 = 15;
/// Earlier positions that are compared at each position.
const CANDIDATES_MAX: usize = 12;

/// Clones share the bytes.
#[derive(Clone, PartialEq)]
pub struct Packed(Arc<[u8]>);

impl Packed {
    pub fn new(input: &[u8]) -> Self {
        let mut positions = Positions { input, newest: vec![None; 1 << HASH_BITS], earlier: vec![None; input.len()] };
        let mut out = Vec::new();
        let (mut literals_from, mut at) = (0, 0);
        while at < input.len() {
            let Some((len, from)) = positions.longest_match(at) else {
                positions.add(at);
                at += 1;
                continue;
            };
            write_literals(&mut out, &input[literals_from..at]);
            write_number(&mut out, len);
            write_number(&mut out, at - from);
            (at..at + len).for_each(|position| positions.add(position));
            at += len;
            literals_from = at;
        }
        write_literals(&mut out, &input[literals_from..]);
        Self(out.into())
    }

    pub fn size(&self) -> usize {
        self.0.len()
    }

    /// `None` if the bytes were not made by [`Self::new`].
    pub fn unpack(&self) -> Option<Vec<u8>> {
        let (mut rest, mut out) = (&*self.0, Vec::new());
        loop {
            let count = read_number(&mut rest)?;
            let (literals, after) = rest.split_at_checked(count)?;
            out.extend_from_slice(literals);
            rest = after;
            if rest.is_empty() {
                return Some(out);
            }
            let (len, distance) = (read_number(&mut rest)?, read_number(&mut rest)?);
            let from = out.len().checked_sub(distance)?;
            if len <= distance {
                out.extend_from_within(from..from + len);
                continue;
            }
            // Byte by byte, because this repetition overlaps itself.
            for position in from..from.checked_add(len)? {
                out.push(*out.get(position)?);
            }
        }
    }
}

/// The positions in `input` so far, chained by the hash of the bytes that follow them.
struct Positions<'a> {
    input: &'a [u8],
    newest: Vec<Option<u32>>,
    earlier: Vec<Option<u32>>,
}

impl Positions<'_> {
    fn hash(&self, at: usize) -> Option<usize> {
        let mut word = [0; 8];
        word[..MATCH_LEN_MIN].copy_from_slice(self.input.get(at..at + MATCH_LEN_MIN)?);
        Some((u64::from_le_bytes(word).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (64 - HASH_BITS)) as usize)
    }

    fn add(&mut self, at: usize) {
        if let Some(hash) = self.hash(at) {
            self.earlier[at] = std::mem::replace(&mut self.newest[hash], u32::try_from(at).ok());
        }
    }

    /// Length and start of the longest repetition of the bytes at `at`.
    fn longest_match(&self, at: usize) -> Option<(usize, usize)> {
        let candidates = std::iter::successors(self.newest[self.hash(at)?], |from| self.earlier[*from as usize]);
        let len = |from: usize| self.input[from..].iter().zip(&self.input[at..]).take_while(|(earlier, byte)| earlier == byte).count();
        candidates.take(CANDIDATES_MAX).map(|from| (len(from as usize), from as usize)).max().filter(|(len, _)| *len >= MATCH_LEN_MIN)
    }
}

fn write_literals(out: &mut Vec<u8>, literals: &[u8]) {
    write_number(out, literals.len());
    out.extend_from_slice(literals);
}

fn write_number(out: &mut Vec<u8>, mut number: usize) {
    while number >= 0x80 {
        out.push((number & 0x7f) as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

fn read_number(rest: &mut &[u8]) -> Option<usize> {
    let mut number = 0;
    for shift in [0, 7, 14, 21, 28] {
        let (byte, after) = rest.split_first()?;
        *rest = after;
        number |= usize::from(byte & 0x7f) << shift;
        if *byte < 0x80 {
            return Some(number);
        }
    }
    None
}

impl fmt::Debug for Packed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} packed bytes", self.size())
    }
}

impl Serialize for Packed {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for Packed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_byte_buf(BytesVisitor)
    }
}

struct BytesVisitor;

impl Visitor<'_> for BytesVisitor {
    type Value = Packed;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("bytes")
    }

    fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Packed, E> {
        Ok(Packed(bytes.into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use spalla_shared::envelope;

    #[test]
    fn any_bytes_survive_packing_and_a_snapshot() {
        let mut random = StdRng::seed_from_u64(1);
        for len in (0..40).chain([1_000, 20_000]) {
            for greatest in [0, 1, 3, u8::MAX] {
                let input: Vec<u8> = (0..len).map(|_| random.random_range(0..=greatest)).collect();
                let restored: Packed = envelope::decode(&envelope::encode(&Packed::new(&input))).unwrap();
                assert_eq!(restored.unpack(), Some(input));
            }
        }
    }

    #[test]
    fn packed_bytes_are_the_same_in_every_build() {
        assert_eq!(*Packed::new(b"door-1 door-1 door-2").0, *b"\x07door-1 \x0c\x07\x012");
    }
}
