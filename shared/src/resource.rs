//! Resources that an operator declares and deploys with `spalla apply`: flows, and the kinds that `kinds!` lists below.
//!
//! Each kind has two files here: `KIND.rs` with its struct and its [`Declaration`], and `KIND.json` with its schema. What it does in a mesh
//! is in `declare::kinds` of the engine. `read` parses and checks the YAML files that declare resources.

mod access_group;
mod access_rule;
mod area;
mod badge;
mod cards;
mod client;
mod connection;
mod connector;
mod device;
mod door_control;
mod door_cover;
mod egress;
pub mod emergency_plan;
mod file_id;
mod holiday_calendar;
mod holiday_rule;
mod identity_provider;
pub mod monitor;
mod organisation;
mod people_list;
mod person;
mod picture;
pub mod policy;
mod pool;
mod printer;
mod profile;
mod read;
mod register;
mod role;
mod rota;
mod schedule;
mod settings;
mod site;
mod visit_kind;
mod webhook;

use crate::connector::{Connection, Connector};
use crate::device::Profile;
use crate::flow::Diagnostic;
use crate::outside_text::{Edit, Texts};
use crate::value::Value;
use crate::webhook::Webhook;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

pub use access_group::AccessGroup;
pub use access_rule::{AccessRule, AttributeFilter};
pub use area::{AntiPassback, Area, PassbackRule, WhenUnreachable};
pub use badge::{Badge, BadgeKind, BadgeState};
pub use cards::without_separators;
pub use client::{Client, selects_device};
pub use device::{Device, Direction, Egress};
pub use door_control::{DemandTimes, Demands, DoorAlarms, UnlockSchedule};
pub use door_cover::CoverFinding;
pub use egress::egress_warning;
pub use emergency_plan::EmergencyPlan;
pub use file_id::FileId;
pub use holiday_calendar::{Holiday, HolidayCalendar, HolidayDay, Observed};
pub use holiday_rule::HolidayRule;
pub use identity_provider::IdentityProvider;
pub use monitor::Monitor;
pub use organisation::{
    BackupSchedule, LOGO_SIZE_MAX, MailEncryption, MailProvider, MailServer, Organisation, SettingError, VISITS_KEPT_DAYS_DEFAULT,
};
pub use people_list::PeopleList;
pub use person::Person;
pub use picture::Picture;
pub use policy::Policy;
pub use pool::{Pool, Unit};
pub use printer::Printer;
pub use read::violation_to_diagnostic;
pub use read::{ResourceFile, read, read_with_warnings, schemas};
pub use register::{ENTRIES_KEPT_DAYS_DEFAULT, Register, RegisterTarget};
pub use role::Role;
pub use rota::{Rota, RotaException, Rotation, Shift};
pub use schedule::{Day, MINUTES_PER_DAY, Period, Schedule, TimeOfDay};
pub use settings::FlowSettings;
pub use site::{Floor, Site};
pub use visit_kind::KindOfVisit;

/// A kind of resource as files contain it.
pub trait Declaration {
    /// Its JSON Schema, with the keywords of [`crate::schema`].
    fn schema() -> String;

    /// Unique within the kind.
    fn resource_name(&self) -> Cow<'_, str>;

    /// The errors that the schema cannot find.
    fn check_rules(&self) -> Vec<Diagnostic> {
        Vec::new()
    }

    /// Applies `edit` to the names and titles that flows can put into messages; see [`crate::outside_text`].
    fn edit_outside_texts(&mut self, _edit: Edit) {}
}

/// The struct in a variant of [`Resource`]. `kinds!` implements it.
pub trait Variant: Declaration + Clone + PartialEq + Into<Resource> {
    const KIND: ResourceKind;

    /// `None`: the resource has another kind.
    fn of(resource: &Resource) -> Option<&Self>;
}

/// Defines [`Resource`] and [`ResourceKind`] from one list of names, variants and structs.
macro_rules! kinds {
    ($($name:literal => $variant:ident($type:ty),)*) => {
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, crate::SendSync)]
        #[serde(tag = "kind")]
        pub enum Resource {
            #[serde(rename = "flow")]
            Flow(FlowDocument),
            $(#[serde(rename = $name)] $variant($type),)*
        }

        /// The kinds of resources that have one name. Flows have versions, and commands of their own.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum ResourceKind {
            $(#[serde(rename = $name)] $variant,)*
        }

        impl ResourceKind {
            pub const ALL: [Self; [$($name),*].len()] = [$(Self::$variant),*];

            pub fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            fn schema(self) -> String {
                match self {
                    $(Self::$variant => <$type as Declaration>::schema(),)*
                }
            }
        }

        impl Resource {
            /// `None`: a flow.
            pub fn kind(&self) -> Option<ResourceKind> {
                match self {
                    Self::Flow(_) => None,
                    $(Self::$variant(_) => Some(ResourceKind::$variant),)*
                }
            }

            /// `(kind, name)`, for messages.
            pub fn kind_and_name(&self) -> (&'static str, String) {
                match self {
                    Self::Flow(flow) => ("flow", flow.name()),
                    $(Self::$variant(resource) => ($name, resource.resource_name().into_owned()),)*
                }
            }

            fn check_rules(&self) -> Vec<Diagnostic> {
                match self {
                    Self::Flow(_) => Vec::new(),
                    $(Self::$variant(resource) => resource.check_rules(),)*
                }
            }
        }

        impl Texts for Resource {
            fn edit_texts(&mut self, edit: Edit) {
                match self {
                    // Flows make the placeholders.
                    Self::Flow(_) => {}
                    $(Self::$variant(resource) => resource.edit_outside_texts(edit),)*
                }
            }
        }

        $(impl From<$type> for Resource {
            fn from(resource: $type) -> Self {
                Self::$variant(resource)
            }
        }

        impl Variant for $type {
            const KIND: ResourceKind = ResourceKind::$variant;

            fn of(resource: &Resource) -> Option<&Self> {
                if let Resource::$variant(resource) = resource { Some(resource) } else { None }
            }
        })*
    };
}

// The names are stored in logs and snapshots, and never change.
kinds! {
    "profile" => Profile(Profile),
    "device" => Device(Device),
    "pool" => Pool(Pool),
    "area" => Area(Area),
    "person" => Person(Person),
    "client" => Client(Client),
    "site" => Site(Site),
    "organisation" => Organisation(Organisation),
    "role" => Role(Role),
    "settings" => Settings(FlowSettings),
    "policy" => Policy(Policy),
    "webhook" => Webhook(Webhook),
    "connector" => Connector(Connector),
    "connection" => Connection(Connection),
    "access-rule" => AccessRule(AccessRule),
    "access-group" => AccessGroup(AccessGroup),
    "schedule" => Schedule(Schedule),
    "holiday-calendar" => HolidayCalendar(HolidayCalendar),
    "badge" => Badge(Badge),
    "printer" => Printer(Printer),
    "register" => Register(Register),
    "rota" => Rota(Rota),
    "monitor" => Monitor(Monitor),
    "visit-kind" => VisitKind(KindOfVisit),
    "emergency-plan" => EmergencyPlan(EmergencyPlan),
}

/// A checked flow document as canonical JSON.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FlowDocument {
    pub document: Value,
    /// The YAML that its author wrote, with its comments. Only for people to read. Since semantics version 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Arc<str>>,
}

/// Names a declared resource. Displayed as `device hq/door-1`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ResourceKey {
    pub kind: ResourceKind,
    pub name: Arc<str>,
}

impl FlowDocument {
    pub fn new(document: Value) -> Self {
        Self { document, source: None }
    }

    /// `namespace/name:version`.
    fn name(&self) -> String {
        let part = |key| self.document.get("document").and_then(|head| head.get(key)).and_then(Value::as_str).unwrap_or("?");
        format!("{}/{}:{}", part("namespace"), part("name"), part("version"))
    }
}

impl ResourceKind {
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == text)
    }
}

impl ResourceKey {
    pub fn new(kind: ResourceKind, name: impl Into<Arc<str>>) -> Self {
        Self { kind, name: name.into() }
    }
}

impl fmt::Display for ResourceKey {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "{} {}", self.kind.as_str(), self.name)
    }
}

/// `schema` with that of [`CardFormats`](crate::card_format::CardFormats) in it. The validator has no `$ref`.
fn with_card_format(schema: &str) -> String {
    let one = include_str!("resource/card_format.json");
    let list = format!(r#""type": ["object", "array"], "minItems": 1, "maxItems": {}, "items": {one}"#, crate::card_format::FORMATS_MAX);
    schema.replace("\"CARD_FORMAT\"", &one.replacen(r#""type": "object""#, &list, 1))
}

/// The error about a name that occurs twice within one resource.
fn duplicate(pointer: String, what: &str) -> Diagnostic {
    Diagnostic::error("duplicate-name", pointer, format!("duplicate {what}")).suggest("rename one of them")
}
