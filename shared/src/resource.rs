//! Resources that an operator declares and deploys with `spalla apply`: flows, their settings, profiles, devices, pools, areas, people, roles, policies,
//! service clients, webhooks, connectors and connections. `read` parses and checks the YAML files that declare them.

mod cards;
mod egress;
mod key;
mod organisation;
mod picture;
pub mod policy;
mod read;
mod settings;

use crate::connector::{Connection, Connector};
use crate::device::{CapabilityKind, Profile};
use crate::id::DeviceId;
use crate::time_zone::TimeZoneRules;
use crate::topic::{is_filter, is_reserved};
use crate::value::Value;
use crate::verb::Verb;
use crate::webhook::Webhook;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

pub use cards::check_cards;
pub use egress::egress_warning;
pub use key::{ResourceKey, ResourceKind};
pub use organisation::{LOGO_SIZE_MAX, MailEncryption, MailServer, Organisation, SettingError, VISITS_KEPT_DAYS_DEFAULT};
pub use picture::Picture;
pub use policy::Policy;
pub use read::violation_to_diagnostic;
pub use read::{ResourceFile, read, read_with_warnings, schemas};
pub use settings::FlowSettings;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub enum Resource {
    Flow(FlowDocument),
    Profile(Profile),
    Device(Device),
    Pool(Pool),
    Area(Area),
    Person(Person),
    Client(Client),
    Site(Site),
    Organisation(Organisation),
    Role(Role),
    Settings(FlowSettings),
    Policy(Policy),
    Webhook(Webhook),
    Connector(Connector),
    Connection(Connection),
}

/// A checked flow document as canonical JSON.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FlowDocument {
    pub document: Value,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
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
    /// The camera that shows this device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watched_by: Option<DeviceId>,
    /// For a camera: the HTTP address of its current still picture. Gateways of the site read it on request, and store no picture.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub still_url: Option<Arc<str>>,
    /// Name of the secret with the login for `still_url`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub still_secret: Option<Arc<str>>,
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

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pool {
    pub name: Arc<str>,
    pub units: Vec<Unit>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Unit {
    pub name: Arc<str>,
    /// `resource.allocate` matches its `prefer` against these, e.g. `{ev: true}`.
    #[serde(default)]
    pub attributes: BTreeMap<Arc<str>, Value>,
}

/// A named set of doors that `access.grant` can grant as one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Area {
    pub name: Arc<str>,
    /// The devices that open (doors, barriers), not the readers next to them.
    pub doors: Vec<DeviceId>,
    /// The anti-passback rule of the area. `None`: the area has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anti_passback: Option<AntiPassback>,
    /// At most one door of the area is open or unlocked at any time (mantrap, airlock).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub interlock: bool,
}

/// What happens when a person who is inside an area enters it again. Leaving is never denied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AntiPassback {
    pub rule: PassbackRule,
    /// Applies while a site with doors of the area is unreachable, and until all events of that site have arrived.
    #[serde(default)]
    pub when_unreachable: WhenUnreachable,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PassbackRule {
    /// Access is denied.
    Hard,
    /// Access is granted and the violation is recorded in the audit trail.
    Soft,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum WhenUnreachable {
    /// A hard rule denies access to everyone.
    #[default]
    Deny,
    /// Access is granted to everyone and recorded in the audit trail.
    Warn,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Person {
    /// The id in `user:<id>`, usually an e-mail address.
    pub id: Arc<str>,
    #[serde(default)]
    pub name: Arc<str>,
    #[serde(default)]
    pub roles: Vec<Arc<str>>,
    #[serde(default)]
    pub contact: BTreeMap<Arc<str>, Arc<str>>,
    /// Numbers of the cards and key fobs that the person carries, as door controllers report them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cards: Vec<Arc<str>>,
    /// Insurances, briefings and the like, with the last day on which each is valid: `insurance: 2027-03-31`. Policies can require them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub certificates: BTreeMap<Arc<str>, Arc<str>>,
    /// `false`: the person has left. Their passes, sessions and API tokens end. A declaration without it keeps it as it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
}

impl Person {
    pub fn is_active(&self) -> bool {
        self.active != Some(false)
    }
}

/// What the people with this role may do. People without a declared or default role can only complete their work items.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Role {
    pub name: Arc<str>,
    #[serde(default)]
    pub title: Arc<str>,
    #[serde(default)]
    pub allows: Vec<Verb>,
    /// Where it applies; empty: at all sites.
    #[serde(default)]
    pub sites: Vec<Arc<str>>,
}

/// A building. Schedules, conditions, validity periods and device times without an offset use its time zone.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Site {
    /// The first part of the ids of its devices.
    pub name: Arc<str>,
    #[serde(default)]
    pub title: Arc<str>,
    /// IANA name.
    #[serde(default = "utc")]
    pub time_zone: Arc<str>,
    /// The postal address, in several lines. A declaration without it keeps the current one; an empty one removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<Arc<str>>,
    /// The floor plans, lowest floor first. A declaration without them keeps the current ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub floors: Option<Vec<Floor>>,
    /// The rules of the time zone. The gateway that declares the site adds them; files never contain them.
    #[serde(default)]
    pub rules: Arc<TimeZoneRules>,
}

impl Site {
    /// Characters of an address: it must fit on a pass.
    pub const ADDRESS_LEN_MAX: usize = 500;

    /// A site with a time zone and nothing else.
    pub fn new(name: impl Into<Arc<str>>, time_zone: impl Into<Arc<str>>) -> Self {
        Self { name: name.into(), title: "".into(), time_zone: time_zone.into(), address: None, floors: None, rules: Arc::default() }
    }

    /// The lines of the address that are not empty.
    pub fn address_lines(&self) -> impl Iterator<Item = &str> {
        self.address.as_deref().unwrap_or_default().lines().map(str::trim).filter(|line| !line.is_empty())
    }
}

/// The plan of a floor, with its doors.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Floor {
    pub title: Arc<str>,
    /// The text of an SVG drawing, or `data:image/png;base64,…` (also `jpeg` and `webp`).
    pub picture: Arc<str>,
    /// Where the doors are: percent from the left and from the top.
    #[serde(default)]
    pub places: BTreeMap<DeviceId, [f64; 2]>,
}

fn utc() -> Arc<str> {
    "UTC".into()
}

/// A service client: a program that connects to the gateways over MQTT and is not a device, e.g. a dashboard or Home Assistant. Its
/// rules list everything that it may do. No rule can allow it to command a device that opens something.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Client {
    /// Its user name is `client:<name>`.
    pub name: Arc<str>,
    #[serde(default)]
    pub title: Arc<str>,
    /// Filters that it may subscribe to, also in part. `group:<name>`: everything that the devices of the group publish.
    #[serde(default)]
    pub subscribe: Vec<Arc<str>>,
    /// Filters of topics that it may publish to. Topics of declared devices are always excluded.
    #[serde(default)]
    pub publish: Vec<Arc<str>>,
    /// Devices (`site/name`, `group:<name>`) that it may command. A device that can open something is rejected.
    #[serde(default)]
    pub commands: Vec<Arc<str>>,
    /// Devices (`site/name`, `group:<name>`) on whose behalf it may publish states and events.
    #[serde(default)]
    pub publish_as: Vec<Arc<str>>,
    /// argon2 PHC string of its password. A declaration without it keeps the current one.
    #[serde(default)]
    pub password_hash: Option<Arc<str>>,
}

impl Client {
    pub const PREFIX: &str = "client:";

    /// Checks a filter under `key` (`subscribe` or `publish`). The error says what is wrong and how to fix it.
    pub fn check_filter(&self, key: &str, filter: &str) -> Result<(), String> {
        let publish = key == "publish";
        if filter.starts_with("group:") {
            return if publish {
                Err("a group cannot be used under `publish`; list it under `publish_as` or `commands`".into())
            } else {
                Ok(())
            };
        }
        if filter.starts_with("$share/") {
            return Err(
                "shared subscriptions need no rule of their own; remove `$share/…/`: the client may add it when it subscribes".into()
            );
        }
        if publish && is_reserved(filter) {
            return Err(
                "a client cannot publish to the topics of the gateway or the broker; list devices under `publish_as` or `commands`".into(),
            );
        }
        if is_filter(filter) {
            Ok(())
        } else {
            Err(format!("`{filter}` is not a valid topic filter; `+` and `#` must be whole levels, and `#` the last one"))
        }
    }

    pub fn is_revoked(&self) -> bool {
        self.password_hash.as_deref() == Some(Device::REVOKED)
    }

    pub fn has_password(&self) -> bool {
        self.password_hash.is_some() && !self.is_revoked()
    }
}

/// Whether one of `rules` (`site/name`, `group:<name>`) selects the device, by its id or by one of its groups.
pub fn selects_device(rules: &[Arc<str>], device: &Device) -> bool {
    rules.iter().any(|rule| match rule.strip_prefix("group:") {
        Some(group) => device.groups.iter().any(|own| **own == *group),
        None => **rule == *device.id.as_str(),
    })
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
            admits: Vec::new(),
            direction: None,
            contact: None,
            egress: None,
            watched_by: None,
            still_url: None,
            still_secret: None,
        }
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

impl Resource {
    /// `(kind, name)`, for messages.
    pub fn kind_and_name(&self) -> (&'static str, String) {
        match self {
            Self::Flow(flow) => {
                let part = |key| flow.document.get("document").and_then(|d| d.get(key)).and_then(Value::as_str).unwrap_or("?");
                ("flow", format!("{}/{}:{}", part("namespace"), part("name"), part("version")))
            }
            Self::Profile(profile) => ("profile", profile.name.to_string()),
            Self::Device(device) => ("device", device.id.to_string()),
            Self::Pool(pool) => ("pool", pool.name.to_string()),
            Self::Area(area) => ("area", area.name.to_string()),
            Self::Person(person) => ("person", person.id.to_string()),
            Self::Client(client) => ("client", client.name.to_string()),
            Self::Site(site) => ("site", site.name.to_string()),
            Self::Organisation(_) => ("organisation", Organisation::NAME.to_owned()),
            Self::Role(role) => ("role", role.name.to_string()),
            Self::Settings(settings) => ("settings", settings.name()),
            Self::Policy(policy) => ("policy", policy.name.to_string()),
            Self::Webhook(webhook) => ("webhook", webhook.name.to_string()),
            Self::Connector(connector) => ("connector", connector.name.to_string()),
            Self::Connection(connection) => ("connection", connection.name.to_string()),
        }
    }
}
