//! Reads neighbouring registers with one request, and turns them into values. A gap is never read: many devices refuse it.

use spalla_shared::device::driver_spec::{DataType, Table, WordOrder};
use spalla_shared::device::wiring::Point;
use spalla_shared::value::Value;
use std::collections::BTreeMap;

/// The standard allows 125 registers, but a long response keeps an opening waiting.
const COUNT_MAX: u16 = 32;

pub(super) struct Block {
    pub table: Table,
    pub first: u16,
    pub count: u16,
    pub points: Vec<Point>,
}

pub(super) fn plan(points: &[Point]) -> Vec<Block> {
    let mut points = points.to_vec();
    points.sort_by_key(|point| (point.read.table, point.read.register));
    let mut blocks: Vec<Block> = Vec::new();
    for point in points {
        let (table, first, count) = (point.read.table, point.read.register, point.read.width());
        match blocks.last_mut().filter(|block| block.table == table && first - block.first <= block.count.min(COUNT_MAX - count)) {
            Some(block) => {
                block.count = block.count.max(first - block.first + count);
                block.points.push(point);
            }
            None => blocks.push(Block { table, first, count, points: vec![point] }),
        }
    }
    blocks
}

impl Block {
    /// The bits that no `bit_mask` names in the registers that are read by bits: their codes, and whether they are on.
    pub fn spare_bits(&self, data: &[u8]) -> Vec<(String, bool)> {
        let mut named = BTreeMap::<u16, u16>::new();
        for Point { read, .. } in self.points.iter().filter(|_| !self.table.has_bits()) {
            *named.entry(read.register).or_default() |= read.bit_mask.unwrap_or(u16::MAX);
        }
        let table = if self.table == Table::Holding { "holding" } else { "input" };
        let mut spare = Vec::new();
        for (register, mask) in named {
            let Some(word) = data.as_chunks::<2>().0.get(usize::from(register - self.first)) else { continue };
            let bits = (0..16).filter(|bit| mask & (1 << bit) == 0);
            spare.extend(bits.map(|bit| (format!("{table}/{register}/bit/{bit}"), u16::from_be_bytes(*word) & (1 << bit) != 0)));
        }
        spare
    }

    /// The value of one of its points in the data of a response. `None`: it is not a number.
    pub fn value(&self, Point { read, is_inverted, .. }: &Point, data: &[u8]) -> Option<Value> {
        let at = usize::from(read.register - self.first);
        if self.table.has_bits() {
            return Some(Value::Bool((data.get(at / 8)? & (1 << (at % 8)) != 0) != *is_inverted));
        }
        let words = data.get(at * 2..(at + usize::from(read.width())) * 2)?.as_chunks::<2>().0.iter();
        let append = |raw: u64, word: &[u8; 2]| (raw << 16) | u64::from(u16::from_be_bytes(*word));
        let raw = if read.word_order == Some(WordOrder::LowFirst) { words.rev().fold(0, append) } else { words.fold(0, append) };
        if let Some(mask) = read.bit_mask {
            return Some(Value::Bool((raw & u64::from(mask) != 0) != *is_inverted));
        }
        let number = match read.data_type.unwrap_or(DataType::Uint16) {
            DataType::Uint16 | DataType::Uint32 => raw as f64,
            DataType::Int16 => f64::from(raw as i16),
            DataType::Int32 => f64::from(raw as i32),
            DataType::Int64 => raw as i64 as f64,
            // By way of its text, so that 230.1 does not become 230.10000610351562.
            DataType::Float32 => f32::from_bits(raw as u32).to_string().parse().ok()?,
            DataType::Float64 => f64::from_bits(raw),
        };
        // Likewise, 3 times 0.1 is 0.3.
        Value::number(read.scale.map_or(Ok(number), |scale| format!("{:.14e}", number * scale).parse()).ok()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bit_of_a_status_register_that_no_mask_names_has_a_code() {
        let point = |read: &str| Point { name: "it".into(), read: serde_json::from_str(read).unwrap(), is_inverted: false };
        let points = [r#"{"table": "input", "register": 9}"#, r#"{"table": "input", "register": 10, "bit_mask": 3}"#].map(point);
        let spare = plan(&points)[0].spare_bits(&[0xff, 0xff, 0, 0b1001]);
        let on: Vec<&str> = spare.iter().filter(|(_, is_on)| *is_on).map(|(code, _)| code.as_str()).collect();
        assert_eq!((spare.len(), on), (14, vec!["input/10/bit/3"]));
    }
}
