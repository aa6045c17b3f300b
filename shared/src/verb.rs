//! What people and tokens can be allowed to do. `spalla_engine::core::permission` decides.

use serde::{Deserialize, Serialize};
use std::fmt;

/// What a request does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Verb {
    /// See devices, flows, instances and the state of the mesh.
    View,
    /// Start flows, such as a new visit, and cancel their instances.
    Start,
    /// Complete work items that are assigned to the person or to one of their roles.
    Approve,
    /// Show the code of a visitor's pass, for example to print it again.
    Passes,
    /// Start flows that open a door by hand.
    Open,
    /// Start flows that lock doors, or end a lockdown.
    Lockdown,
    /// Declare devices, profiles, areas and pools, and change logins of devices.
    Devices,
    /// Deploy flows; retry, skip and correct instances.
    Flows,
    /// Declare people and roles, and manage their logins and tokens.
    People,
    /// Search the audit trail.
    Audit,
    /// Add and remove gateways, and download backups.
    Mesh,
    /// Declare service clients and connections to other systems.
    Connections,
    /// Export data in bulk.
    Export,
    /// Invite one's own guests, and see and change these visits.
    Invite,
    /// Check visitors in and out as the tablet at an entrance does, without seeing any.
    Kiosk,
    /// Read and change the watch list.
    Watchlist,
    /// Take the roll call: mark and message other people, label it as a drill, and finish it.
    Muster,
}

impl Verb {
    pub const ALL: [Self; 17] = [
        Self::View,
        Self::Start,
        Self::Approve,
        Self::Passes,
        Self::Open,
        Self::Lockdown,
        Self::Devices,
        Self::Flows,
        Self::People,
        Self::Audit,
        Self::Mesh,
        Self::Connections,
        Self::Export,
        Self::Invite,
        Self::Kiosk,
        Self::Watchlist,
        Self::Muster,
    ];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::View => "view",
            Self::Start => "start",
            Self::Approve => "approve",
            Self::Passes => "passes",
            Self::Open => "open",
            Self::Lockdown => "lockdown",
            Self::Devices => "devices",
            Self::Flows => "flows",
            Self::People => "people",
            Self::Audit => "audit",
            Self::Mesh => "mesh",
            Self::Connections => "connections",
            Self::Export => "export",
            Self::Invite => "invite",
            Self::Kiosk => "kiosk",
            Self::Watchlist => "watchlist",
            Self::Muster => "muster",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|verb| verb.as_str() == text)
    }
}

impl fmt::Display for Verb {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
