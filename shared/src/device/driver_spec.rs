//! The key `driver` of a profile: the protocol of a device that does not speak MQTT, and what its registers, topics or codes mean.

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
    pub reported_as: BTreeMap<Arc<str>, Vec<Arc<str>>>,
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
    /// For an opening with `value`: the setting of the device that ends it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bounded_by: Option<BoundedBy>,
    /// Function 16 instead of 6, for devices that have no other.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub write_multiple: bool,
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
    /// The events and properties that a topic or a code stands for. A lone `*` takes only what nothing else does.
    pub fn names_of(&self, reported: &str) -> Vec<&Arc<str>> {
        let matching = |matches: &dyn Fn(&str) -> bool| -> Vec<_> {
            self.reported_as.iter().filter(|(_, all)| all.iter().any(|pattern| matches(pattern))).map(|(name, _)| name).collect()
        };
        let named = matching(&|pattern| {
            pattern.strip_suffix('*').map_or(pattern == reported, |beginning| !beginning.is_empty() && reported.starts_with(beginning))
        });
        if named.is_empty() { matching(&|pattern| pattern == "*") } else { named }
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

impl RegisterRead {
    /// The number of registers or bits.
    pub fn width(&self) -> u16 {
        match self.data_type {
            None | Some(DataType::Uint16 | DataType::Int16) => 1,
            Some(DataType::Uint32 | DataType::Int32 | DataType::Float32) => 2,
            Some(DataType::Int64 | DataType::Float64) => 4,
        }
    }

    /// Whether the value is on or off, and not a number.
    pub fn is_binary(&self) -> bool {
        self.table.has_bits() || self.bit_mask.is_some()
    }
}
