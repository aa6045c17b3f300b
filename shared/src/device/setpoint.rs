//! Turns the argument of a command into Modbus registers.

use super::driver_spec::{DataType, Setpoint, WordOrder};
use crate::value::Value;

impl Setpoint {
    /// The number of registers.
    pub fn width(&self) -> u16 {
        self.data_type.map_or(1, DataType::width)
    }

    /// The registers for the arguments of a command, in the order of their addresses.
    pub fn words_for(&self, args: &Value) -> Result<Vec<u16>, String> {
        let value = args.get("value").and_then(Value::as_f64).filter(|value| (self.lowest..=self.highest).contains(value));
        let words = value.and_then(|value| self.words(value));
        words.ok_or_else(|| format!("the command needs the argument `value`, a number from {} to {}", self.lowest, self.highest))
    }

    /// Rounds to the nearest step of the register. `None`: its type cannot hold the value.
    pub(super) fn words(&self, value: f64) -> Option<Vec<u16>> {
        let number = value / self.scale.unwrap_or(1.0);
        if !number.is_finite() {
            return None;
        }
        let whole = number.round() as i128;
        let bytes = match self.data_type.unwrap_or(DataType::Uint16) {
            DataType::Uint16 => u16::try_from(whole).ok()?.to_be_bytes().to_vec(),
            DataType::Int16 => i16::try_from(whole).ok()?.to_be_bytes().to_vec(),
            DataType::Uint32 => u32::try_from(whole).ok()?.to_be_bytes().to_vec(),
            DataType::Int32 => i32::try_from(whole).ok()?.to_be_bytes().to_vec(),
            DataType::Int64 => i64::try_from(whole).ok()?.to_be_bytes().to_vec(),
            DataType::Float32 if !(number as f32).is_finite() => return None,
            DataType::Float32 => (number as f32).to_be_bytes().to_vec(),
            DataType::Float64 => number.to_be_bytes().to_vec(),
        };
        let mut words: Vec<u16> = bytes.as_chunks::<2>().0.iter().map(|pair| u16::from_be_bytes(*pair)).collect();
        if self.word_order == Some(WordOrder::LowFirst) {
            words.reverse();
        }
        Some(words)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_becomes_its_registers_and_nothing_outside_the_range_is_written() {
        for (keys, value, expected) in [
            (r#""scale": 0.1"#, "21.5", Some(vec![215])),
            (r#""data_type": "int16", "scale": 0.1"#, "-0.3", Some(vec![0xfffd])),
            (r#""data_type": "float32", "word_order": "high-first""#, "21.5", Some(vec![0x41ac, 0])),
            (r#""data_type": "int32", "word_order": "low-first""#, "-2", Some(vec![0xfffe, 0xffff])),
            (r#""scale": 1"#, "-1", None),
            (r#""scale": 1"#, "30.5", None),
            (r#""scale": 1"#, r#""21""#, None),
            (r#""scale": 1"#, "null", None),
            (r#""scale": 0"#, "0", None),
        ] {
            let setpoint: Setpoint = serde_json::from_str(&format!(r#"{{"lowest": -10, "highest": 30, {keys}}}"#)).unwrap();
            let args = Value::from_json(&format!(r#"{{"value": {value}}}"#)).unwrap();
            assert_eq!(setpoint.words_for(&args).ok(), expected, "{keys} {value}");
        }
    }
}
