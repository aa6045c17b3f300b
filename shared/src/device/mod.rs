//! Devices: profiles, the payloads of the native contract, and conventions, which map the topics and payloads of other devices.
//! `discovery` creates profiles from the announcements of Home Assistant discovery. `driver_spec` and `wiring` describe
//! devices that do not speak MQTT.

pub mod codes;
pub mod convention;
pub mod discovery;
mod driver_rules;
pub mod driver_spec;
mod event_admission;
mod levels;
mod mode_rules;
mod modes;
#[cfg(test)]
mod modes_tests;
mod native;
mod opening_rules;
mod parameter_choices;
mod payload;
mod profile;
mod safety_rules;
mod setpoint;
mod treatments;
pub mod wiring;

pub use event_admission::{ADMITTED, EXIT_REQUESTED, EventRejection, PASSED, PRESENTED, check_event};
pub use levels::UNKNOWN_LEVEL;
pub use modes::{CoverOverrides, DoorModeName, ModeCommand, ModePlan};
pub use native::{Ack, AckStatus, CommandPayload, Format, NativeError};
pub use opening_rules::{ClassError, check_messages};
pub use payload::{Payload, parse as parse_payload};
pub use profile::{
    AckSpec, Bound, Capability, CapabilityKind, CommandClass, CommandSpec, Condition, Confirm, Cover, DoorModes, EventSpec, FailMode,
    LONG_OPENING_COMMAND, Level, ModeSpec, OPENING_EXPIRY_MAX_MS, Profile, ProfileError, PropertySpec, unit_symbol,
};
