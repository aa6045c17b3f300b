//! The key `driver` of a profile: the protocol of a device that does not speak MQTT, and what its registers, topics or codes mean.

use super::codes::{CodeTable, EXIT, Meaning};
use super::convention::{BoundedBy, Parameter};
use crate::value::Value;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DriverSpec {
    pub protocol: Protocol,
    /// Modbus and OSDP: the parameters that `offset_by` and levels name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<Arc<str>, Parameter>,
    /// Modbus: the time between two readings of all registers. Default: 1 second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub poll_ms: Option<u64>,
    /// Modbus: by property, or by the event that happens when the value turns on.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub reads: BTreeMap<Arc<str>, RegisterRead>,
    /// Modbus: by command.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub writes: BTreeMap<Arc<str>, RegisterWrite>,
    /// ONVIF topics or SIA codes, by event or property. `*` at the end stands for any rest.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub reported_as: CodeTable,
    /// Those that have no effect, by the reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ignored_codes: CodeTable,
    /// OSDP: what ends an opening if the output has no timer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bounded_by: Option<BoundedBy>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Protocol {
    Osdp,
    Modbus,
    Onvif,
    Sia,
    Zkteco,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RegisterRead {
    pub table: Table,
    /// As on the wire, from 0.
    pub register: u16,
    /// The parameter whose number is added to `register`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offset_by: Option<Arc<str>>,
    /// Default: `uint16`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_type: Option<DataType>,
    /// Required for types of several registers: the wrong order still gives a number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub word_order: Option<WordOrder>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<f64>,
    /// The value is on if the register has one of these bits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bit_mask: Option<u16>,
    /// Instead of `true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when_on: Option<Value>,
    /// Instead of `false`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when_off: Option<Value>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RegisterWrite {
    pub table: Table,
    pub register: u16,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offset_by: Option<Arc<str>>,
    /// For a coil, 0 or 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<u16>,
    /// Instead of `value`: the register is a timer, and gets the command's `pulse_ms` in this unit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timer_unit_ms: Option<u64>,
    /// Instead of `value`: the register gets the argument of the command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setpoint: Option<Setpoint>,
    /// For an opening with `value`: the setting of the device that ends it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bounded_by: Option<BoundedBy>,
    /// Function 16 instead of 6, for devices that have no other.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub write_multiple: bool,
}

/// A register that gets the argument `value` of a command.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Setpoint {
    /// Of the argument, included.
    pub lowest: f64,
    pub highest: f64,
    /// Default: `uint16`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_type: Option<DataType>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub word_order: Option<WordOrder>,
    /// As for reading: the argument is the content of the register times this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<f64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Table {
    Coil,
    Discrete,
    Holding,
    Input,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DataType {
    Uint16,
    Int16,
    Uint32,
    Int32,
    Int64,
    Float32,
    Float64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WordOrder {
    HighFirst,
    LowFirst,
}

impl DriverSpec {
    /// What a topic or a code stands for.
    pub fn meaning(&self, code: &str) -> Meaning {
        match (self.protocol, code) {
            // Check-out, and the end of overtime. Whoever takes a break may stay in the building.
            (Protocol::Zkteco, "1" | "5") => Meaning::of(EXIT),
            // In doubt, a person is on the roll call. 255: no key for a state was pressed.
            (Protocol::Zkteco, _) => Meaning { is_known: matches!(code, "0" | "2" | "3" | "4" | "255"), ..Meaning::of("admitted") },
            _ => Meaning::find(&self.reported_as, &self.ignored_codes, code),
        }
    }
}

impl Protocol {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Osdp => "osdp",
            Self::Modbus => "modbus",
            Self::Onvif => "onvif",
            Self::Sia => "sia",
            Self::Zkteco => "zkteco",
        }
    }
}

impl Table {
    pub fn has_bits(self) -> bool {
        matches!(self, Self::Coil | Self::Discrete)
    }
}

impl DataType {
    /// The number of registers.
    pub fn width(self) -> u16 {
        match self {
            Self::Uint16 | Self::Int16 => 1,
            Self::Uint32 | Self::Int32 | Self::Float32 => 2,
            Self::Int64 | Self::Float64 => 4,
        }
    }
}

impl RegisterRead {
    /// The number of registers or bits.
    pub fn width(&self) -> u16 {
        self.data_type.map_or(1, DataType::width)
    }

    /// Whether the value is on or off, and not a number.
    pub fn is_binary(&self) -> bool {
        self.table.has_bits() || self.bit_mask.is_some()
    }
}
