//! A device: its profile, its login, and the devices that it works with.

use super::Declaration;
use super::door_control::{Demands, DoorAlarms, UnlockSchedule};
use crate::card_format::CardFormats;
use crate::device::{CapabilityKind, Cover, CoverOverrides, DoorModeName, ModePlan, Profile};
use crate::id::DeviceId;
use crate::outside_text::{Edit, Texts};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, crate::SendSync)]
#[serde(deny_unknown_fields)]
pub struct Device {
    pub id: DeviceId,
    /// Name of a profile.
    pub profile: Arc<str>,
    #[serde(default)]
    pub title: Arc<str>,
    #[serde(default)]
    pub zone: Option<Arc<str>>,
    /// Groups of the device: `device.command` with the target `group:<name>` reaches all devices of a group.
    #[serde(default)]
    pub groups: Vec<Arc<str>>,
    /// For a credential reader: the device (lock, turnstile, barrier) that it opens.
    #[serde(default)]
    pub opens: Option<DeviceId>,
    /// argon2 PHC string of the device's MQTT password, never the password itself. A declaration without it keeps the current one.
    #[serde(default)]
    pub password_hash: Option<Arc<str>>,
    /// Values for the parameters that the convention of its profile declares, e.g. `prefix`.
    #[serde(default)]
    pub parameters: BTreeMap<Arc<str>, Arc<str>>,
    /// The bridge that connects this device and publishes its messages. A device with a bridge has no login of its own.
    #[serde(default)]
    pub bridge: Option<DeviceId>,
    /// For a door: the access control system that decides about it. The parameter `door` is its id there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub connection: Option<Arc<str>>,
    /// For a bridge: a proposed device that has only capabilities of these kinds is admitted automatically.
    #[serde(default)]
    pub admits: Vec<CapabilityKind>,
    /// For a door or a reader that people pass in one direction only: applies to events without a `direction`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub direction: Option<Direction>,
    /// For a door: the device whose property `open` tells whether the door is open. `None`: the door itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contact: Option<DeviceId>,
    /// For a door: how people leave while no gateway works. `None`: not declared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub egress: Option<Egress>,
    /// For a door: both of its sides are in the building, so whoever leaves through it stays on the roll call.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub inner: bool,
    /// For a door: covers that differ from those of its profile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub modes: Option<CoverOverrides>,
    /// For a door: when it is unlocked for everybody.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unlock: Option<UnlockSchedule>,
    /// For a door with a contact.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alarms: Option<DoorAlarms>,
    /// The camera that shows this device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watched_by: Option<DeviceId>,
    /// For a camera: the HTTP address of its current still picture. Gateways of the site read it on request, and store no picture.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub still_url: Option<Arc<str>>,
    /// Name of the secret with the login for `still_url`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub still_secret: Option<Arc<str>>,
    /// For a reader: how it reports cards. `None`: as its building declares.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub card_format: Option<CardFormats>,
    /// For a door: what it demands besides a right, and when.
    #[serde(default, skip_serializing_if = "Demands::is_empty")]
    pub demands: Demands,
    /// For a door: the access group whose members get the long opening of its profile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longer_opening_for: Option<Arc<str>>,
    /// For a reader: it always demands card and PIN. Older than `demands`, which holds at all readers of a door.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_pin: bool,
    /// By a code or topic that the device reports: one of [`Profile::treatments`]. It outranks the table of its profile or connector.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub treat_as: BTreeMap<Arc<str>, Arc<str>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Direction {
    In,
    Out,
}

/// How a door lets people out in an emergency. Software is never the only way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Egress {
    /// It can always be opened from the inside by hand, with or without power.
    Mechanical,
    /// An exit button and the fire alarm system are wired to the lock and cut its power. Needs `fail_mode: safe`.
    Wired,
    /// It is not on an escape route.
    None,
}

impl Declaration for Device {
    fn schema() -> String {
        super::with_card_format(include_str!("device.json"))
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(self.id.as_str())
    }

    fn edit_outside_texts(&mut self, edit: Edit) {
        self.title.edit_texts(edit);
    }
}

impl Device {
    /// A device with an id and defaults for everything else.
    pub fn new(id: DeviceId) -> Self {
        Self {
            id,
            profile: "".into(),
            title: "".into(),
            zone: None,
            groups: Vec::new(),
            opens: None,
            password_hash: None,
            parameters: BTreeMap::new(),
            bridge: None,
            connection: None,
            admits: Vec::new(),
            direction: None,
            contact: None,
            egress: None,
            inner: false,
            modes: None,
            unlock: None,
            alarms: None,
            watched_by: None,
            still_url: None,
            still_secret: None,
            card_format: None,
            demands: Demands::default(),
            longer_opening_for: None,
            requires_pin: false,
            treat_as: BTreeMap::new(),
        }
    }

    pub fn check_treatments(&self, profile: &Profile) -> Result<(), String> {
        const CODES_MAX: usize = 256;
        const CODE_LEN_MAX: usize = 256;
        if self.treat_as.len() > CODES_MAX {
            return Err(format!("`treat_as` has more than {CODES_MAX} codes; list them in a profile or connector of your own"));
        }
        let offered = profile.treatments(self.opens.is_some());
        for (code, name) in &self.treat_as {
            if code.is_empty() || code.chars().count() > CODE_LEN_MAX || code.contains('*') {
                return Err(format!(
                    "a code under `treat_as` has 1 to {CODE_LEN_MAX} characters and no `*`; write it as the device reports it"
                ));
            }
            if !offered.contains(&&**name) {
                return Err(format!("the code `{code}` cannot be treated as `{name}`; use one of: {}", offered.join(", ")));
            }
        }
        Ok(())
    }

    /// For a door of another access control system: the name of the connection, and the id of the door there.
    pub fn system_door(&self) -> Option<(&Arc<str>, &Arc<str>)> {
        Some((self.connection.as_ref()?, self.parameters.get("door")?))
    }

    /// What this door does in `mode`: the plan of its profile, with the cover that its installer declared. `egress: wired` declares that the
    /// fire alarm system releases it.
    pub fn in_mode(&self, profile: &Profile, mode: DoorModeName) -> ModePlan {
        let plan = if mode == DoorModeName::LockedDown && self.would_trap_people(profile) {
            // The command of `normal` still ends a hold.
            ModePlan { cover: Cover::None, reading: None, ..profile.in_mode(DoorModeName::Normal) }
        } else {
            profile.in_mode(mode)
        };
        let wired = (mode == DoorModeName::Released && self.egress == Some(Egress::Wired)).then_some(Cover::Wiring);
        match self.modes.and_then(|modes| modes.get(mode)).or(wired) {
            Some(cover) => plan.with_cover(mode, cover),
            None => plan,
        }
    }

    /// Whether the lockdown of its profile stops the exit button, and no other way out is declared.
    pub(super) fn would_trap_people(&self, profile: &Profile) -> bool {
        self.egress.is_none() && profile.modes.as_ref().is_some_and(|modes| modes.locked_down.stops_exit_button)
    }

    /// Stored in place of a password hash after the login was revoked. No password matches it, and declaring the device again keeps it.
    pub const REVOKED: &str = "!";

    pub fn is_revoked(&self) -> bool {
        self.password_hash.as_deref() == Some(Self::REVOKED)
    }

    pub fn has_password(&self) -> bool {
        self.password_hash.is_some() && !self.is_revoked()
    }
}
