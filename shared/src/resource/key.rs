//! Names of declared resources, for commands that delete them. Flows have commands of their own, because they have versions.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ResourceKind {
    Profile,
    Device,
    Pool,
    Area,
    Person,
    Client,
    Site,
    Organisation,
    Role,
    Settings,
    Policy,
    Webhook,
    Connector,
    Connection,
}

/// Displayed as `device hq/door-1`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ResourceKey {
    pub kind: ResourceKind,
    pub name: Arc<str>,
}

impl ResourceKind {
    pub const ALL: [Self; 14] = [
        Self::Profile,
        Self::Device,
        Self::Pool,
        Self::Area,
        Self::Person,
        Self::Client,
        Self::Site,
        Self::Organisation,
        Self::Role,
        Self::Settings,
        Self::Policy,
        Self::Webhook,
        Self::Connector,
        Self::Connection,
    ];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Profile => "profile",
            Self::Device => "device",
            Self::Pool => "pool",
            Self::Area => "area",
            Self::Person => "person",
            Self::Client => "client",
            Self::Site => "site",
            Self::Organisation => "organisation",
            Self::Role => "role",
            Self::Settings => "settings",
            Self::Policy => "policy",
            Self::Webhook => "webhook",
            Self::Connector => "connector",
            Self::Connection => "connection",
        }
    }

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
