//! Device profiles: declare what a type of device can do and which safety rules apply to each command.

use super::convention::Convention;
use super::driver_spec::DriverSpec;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum expiry of an opening command. An opening that is executed late is worse than none.
pub const OPENING_EXPIRY_MAX_MS: u64 = 10_000;
pub const OPENING_EXPIRY_DEFAULT_MS: u64 = 3_000;
/// Maximum time until a sensor confirms a command. A door that opens later was opened by something else.
pub const CONFIRM_MAX_MS: u64 = 60_000;
pub const EXPIRY_DEFAULT_MS: u64 = 30_000;
/// Longer than devices need to reconnect after a fault of the network.
const LOST_AFTER_DEFAULT_MS: u64 = 60_000;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, crate::SendSync)]
#[serde(deny_unknown_fields)]
pub struct Profile {
    pub name: Arc<str>,
    pub version: u32,
    #[serde(default)]
    pub title: Arc<str>,
    /// Topics and payloads of the device. `None`: it uses the native contract.
    #[serde(default)]
    pub convention: Option<Arc<Convention>>,
    /// For a device that does not speak MQTT.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<Arc<DriverSpec>>,
    #[serde(default)]
    pub capabilities: Vec<Capability>,
    /// The device is reported as lost after it has been disconnected for this long. Default: 1 minute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_after_ms: Option<u64>,
    /// `false`: the device sends each message at once or never, so its clock does not decide whether a message is late. Default: `true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stores_events: Option<bool>,
    /// For a door. `None`: [`Profile::in_mode`] derives them from the commands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub modes: Option<DoorModes>,
}

/// What a door does in each mode.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DoorModes {
    pub released: ModeSpec,
    pub locked_down: ModeSpec,
    pub unlocked: ModeSpec,
    pub normal: ModeSpec,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ModeSpec {
    pub covered_by: Cover,
    /// The command that puts the door into the mode.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set_by: Option<Arc<str>>,
    /// Its arguments, an object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set_with: Option<crate::value::Value>,
    /// The reading that shows the mode.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shown_by: Option<Condition>,
    /// The command keeps a strike or magnet energised.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub continuous_current: bool,
    /// The command also disables the exit button of the device. It is sent only to doors that declare their `egress`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stops_exit_button: bool,
}

/// What makes a door obey a mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Cover {
    /// Only the gateway opens the door, so refusing is enough.
    Gateway,
    /// The device holds the mode after a command.
    Device,
    /// A circuit sets the mode, without software.
    Wiring,
    /// Nothing: a person has to go there.
    None,
}

impl Cover {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Gateway => "gateway",
            Self::Device => "device",
            Self::Wiring => "wiring",
            Self::None => "none",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Capability {
    pub id: Arc<str>,
    #[serde(rename = "type")]
    pub kind: CapabilityKind,
    /// Required for `lock` and `barrier`.
    #[serde(default)]
    pub fail_mode: Option<FailMode>,
    /// `state/{property}`.
    #[serde(default)]
    pub state: BTreeMap<Arc<str>, PropertySpec>,
    /// `event/{name}`.
    #[serde(default)]
    pub events: BTreeMap<Arc<str>, EventSpec>,
    #[serde(default)]
    pub commands: BTreeMap<Arc<str>, CommandSpec>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CapabilityKind {
    Lock,
    Switch,
    Sensor,
    Counter,
    Reader,
    Camera,
    Barrier,
    Charger,
    Tracker,
    Alarm,
    Display,
}

impl CapabilityKind {
    /// The value of `type` in a profile.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Lock => "lock",
            Self::Switch => "switch",
            Self::Sensor => "sensor",
            Self::Counter => "counter",
            Self::Reader => "reader",
            Self::Camera => "camera",
            Self::Barrier => "barrier",
            Self::Charger => "charger",
            Self::Tracker => "tracker",
            Self::Alarm => "alarm",
            Self::Display => "display",
        }
    }

    /// Whether a device with this capability can be admitted automatically. Devices that open something or identify people must be
    /// admitted by a person.
    pub fn allows_automatic_admission(self) -> bool {
        !matches!(self, Self::Lock | Self::Barrier | Self::Reader)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FailMode {
    /// Unlocked without power.
    Safe,
    /// Locked without power.
    Secure,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PropertySpec {
    #[serde(default)]
    pub unit: Option<Arc<str>>,
    /// The value is stale if the device does not report it for this long. Default: 5 minutes.
    #[serde(default)]
    pub stale_after_ms: Option<u64>,
    /// The neutral command that makes the device report the value. For the property of a [`Level`] of a device that nothing polls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read_by: Option<Arc<str>>,
}

/// The unit of a property as people write it.
pub fn unit_symbol(unit: &str) -> &str {
    if unit == "Cel" { "°C" } else { unit }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EventSpec {
    #[serde(default)]
    pub title: Option<Arc<str>>,
    /// An alarm is always written to the log and sent to the cloud immediately.
    #[serde(default)]
    pub alarm: bool,
    /// The gateway raises the alarm itself while one of these holds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub holds_while: Vec<Level>,
}

/// A value of a property that stands for an alarm.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Level {
    pub property: Arc<str>,
    pub is: crate::value::Value,
    /// It applies only to devices whose parameters have these values.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub for_parameters: BTreeMap<Arc<str>, Arc<str>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CommandClass {
    /// Opens something (unlock, raise a barrier): executed at most once and never after its deadline.
    Opening,
    /// Secures something (lock, lockdown): repeated with the same key until it is acknowledged or its deadline passes.
    Securing,
    Neutral,
}

/// The momentary opening of a door for people who need more time.
pub const LONG_OPENING_COMMAND: &str = "unlock-long";

/// What ends an opening.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Bound {
    /// The device closes by itself after this many milliseconds.
    Device { pulse_ms: u64 },
    /// The opening is a permanent mode (e.g. fire release) that another command ends.
    Mode { ended_by: Arc<str> },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CommandSpec {
    pub class: CommandClass,
    #[serde(default)]
    pub expiry_ms: Option<u64>,
    /// Required for `opening`.
    #[serde(default)]
    pub bound: Option<Bound>,
    /// What the device acknowledges: `done` (the command is completed), `accepted` (it was received) or `none`. Has no default.
    pub ack: AckSpec,
    #[serde(default)]
    pub confirm: Option<Confirm>,
    /// The command is sent only while the device reports this state. For a message that can have several effects, e.g. the impulse of a gate
    /// with one button.
    #[serde(default)]
    pub only_if: Option<Condition>,
}

/// A property of the same device has the value `is`, and the value is live.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Condition {
    pub property: Arc<str>,
    pub is: crate::value::Value,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AckSpec {
    Done,
    Accepted,
    None,
}

/// Confirmation by a sensor: `property` of the same device changes to `becomes` within `within_ms` milliseconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Confirm {
    pub property: Arc<str>,
    pub becomes: crate::value::Value,
    pub within_ms: u64,
}

/// An error in a profile, and how to fix it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("profile `{profile}`, {location}: {problem}; {fix}")]
pub struct ProfileError {
    pub profile: String,
    /// The part of the profile, for people: ``capability `lock` ``.
    pub location: String,
    /// JSON pointer into the profile; empty if only `location` is set.
    pub pointer: String,
    pub problem: String,
    pub fix: String,
}

impl CommandSpec {
    pub fn expiry_ms(&self) -> u64 {
        self.expiry_ms.unwrap_or(match self.class {
            CommandClass::Opening => OPENING_EXPIRY_DEFAULT_MS,
            _ => EXPIRY_DEFAULT_MS,
        })
    }
}

impl CommandSpec {
    /// Time after the acknowledgement within which a sensor must confirm the command. 0: no confirmation is expected.
    pub fn confirm_ms(&self) -> u64 {
        self.confirm.as_ref().map_or(0, |confirm| confirm.within_ms.min(CONFIRM_MAX_MS))
    }
}

impl CommandSpec {
    /// The pulse of a momentary opening for a timer that counts in `unit_ms`. Never 0, which many timers take for "for ever".
    pub fn pulse_in(&self, unit_ms: u64) -> Option<u16> {
        match self.bound {
            Some(Bound::Device { pulse_ms }) if self.class == CommandClass::Opening && pulse_ms.is_multiple_of(unit_ms) => {
                u16::try_from(pulse_ms.checked_div(unit_ms)?).ok().filter(|count| *count > 0)
            }
            _ => None,
        }
    }

    /// The time after which a momentary opening is certainly over: the device executes it before its expiry, and then ends it by itself.
    /// `None` for other commands.
    pub fn opening_ms(&self) -> Option<u64> {
        match self.bound {
            Some(Bound::Device { pulse_ms }) if self.class == CommandClass::Opening => {
                Some(self.expiry_ms().min(OPENING_EXPIRY_MAX_MS) + pulse_ms)
            }
            _ => None,
        }
    }
}

impl Profile {
    pub fn lost_after_ms(&self) -> u64 {
        self.lost_after_ms.unwrap_or(LOST_AFTER_DEFAULT_MS)
    }

    /// Whether the profile has a command that opens something.
    pub fn can_open(&self) -> bool {
        self.capabilities.iter().flat_map(|capability| capability.commands.values()).any(|command| command.class == CommandClass::Opening)
    }

    /// Whether an event of this name is an alarm.
    pub fn is_alarm(&self, event: &str) -> bool {
        self.capabilities.iter().any(|capability| capability.events.get(event).is_some_and(|event| event.alarm))
    }

    pub fn property(&self, name: &str) -> Option<&PropertySpec> {
        self.capabilities.iter().find_map(|capability| capability.state.get(name))
    }

    pub fn event_title(&self, event: &str) -> Option<&Arc<str>> {
        self.capabilities.iter().find_map(|capability| capability.events.get(event)?.title.as_ref())
    }

    /// Whether a capability declares this property.
    pub fn has_property(&self, name: &str) -> bool {
        self.capabilities.iter().any(|capability| capability.state.contains_key(name))
    }

    pub fn command(&self, name: &str) -> Option<&CommandSpec> {
        self.capabilities.iter().find_map(|capability| capability.commands.get(name))
    }

    /// Whether a bridge whose `admits` lists `kinds` may admit a device of this profile automatically: all its capabilities are listed, and
    /// none of its commands opens something.
    pub fn can_be_admitted_automatically(&self, kinds: &[CapabilityKind]) -> bool {
        let allowed = |capability: &Capability| kinds.contains(&capability.kind) && capability.kind.allows_automatic_admission();
        let opens = |capability: &Capability| capability.commands.values().any(|command| command.class == CommandClass::Opening);
        !self.capabilities.is_empty() && self.capabilities.iter().all(|capability| allowed(capability) && !opens(capability))
    }
}
