//! The connection and the newest readings of a device. Gateways also send `DeviceView` to each other.

use crate::Time;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// The newest value of one property.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PropertyState {
    pub value: Value,
    /// When the device reported it.
    pub at: Time,
    pub age_s: u64,
    /// False: the value is old, or the device is offline. Do not show it as the current one.
    pub live: bool,
}

/// The state of one device at one gateway. Times are milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DeviceView {
    /// `None`: the device has not connected to this gateway since it started.
    pub connected: Option<bool>,
    /// The open session, which may not be in the log yet.
    pub session: Option<u64>,
    /// The availability that the device reported last, possibly through its will.
    pub reported_online: Option<bool>,
    #[schema(value_type = Option<i64>)]
    pub last_seen: Option<Timestamp>,
    /// Events received from it since this gateway started.
    pub events: u64,
    pub properties: BTreeMap<String, Reading>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<DeviceProblem>,
    /// By how much the time in its newest message with one was ahead of the reception. Negative if it was behind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock_offset_ms: Option<i64>,
    /// The codes and topics without a meaning that it has reported since this gateway started, the newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unmapped: Vec<UnmappedCode>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct UnmappedCode {
    /// As `treat_as` of the device takes it.
    pub code: String,
    pub count: u64,
    pub last_at: crate::Time,
}

/// Why a driver cannot work with a device.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DeviceProblem {
    /// Such as `no-answer` or `wrong-key`.
    pub code: String,
    /// What failed, and what to do.
    pub text: String,
}

/// The newest reading of a property. Unknown readings have the value `null` and zero timestamps.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = DeviceReading)]
pub struct Reading {
    #[schema(value_type = Value)]
    pub value: spalla_shared::value::Value,
    /// The device's own time if it sent one, but never later than `received_at`.
    #[schema(value_type = i64)]
    pub observed_at: Timestamp,
    /// Time of reception by this gateway's clock.
    #[schema(value_type = i64)]
    pub received_at: Timestamp,
    pub quality: Quality,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = ReadingQuality)]
pub enum Quality {
    /// Reported recently by a device that is connected.
    Live,
    /// Too old, or the device is disconnected: must not be shown as the current value.
    Stale,
    /// Never reported since this gateway started.
    Unknown,
}

impl Quality {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Live => "live",
            Self::Stale => "stale",
            Self::Unknown => "unknown",
        }
    }
}
