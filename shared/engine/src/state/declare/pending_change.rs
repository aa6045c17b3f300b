//! Changes that wait for the approval of other people, or that were made in an emergency and wait for a review.

use crate::state::access_rules::MembersChange;
use crate::state::identity::TokenChange;
use crate::state::person_change::PeopleChange;
use serde::{Deserialize, Serialize};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::resource::{Resource, ResourceKey};
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Change {
    Resources(Vec<Resource>),
    Flow {
        flow: FlowKey,
        action: FlowAction,
    },
    Deletion(ResourceKey),
    /// Since semantics version 3.
    Members(MembersChange),
    /// Since semantics version 3.
    Token(TokenChange),
    /// Single fields of people. Since semantics version 3.
    Person(Box<PeopleChange>),
}

impl Change {
    pub fn has_only_people(&self) -> bool {
        match self {
            Self::Resources(resources) => resources.iter().all(|resource| matches!(resource, Resource::Person(_))),
            Self::Person(_) => true,
            Self::Flow { .. } | Self::Deletion(_) | Self::Members(_) | Self::Token(_) => false,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PendingChange {
    pub change: Change,
    pub by: Actor,
    /// The proposer, and the people behind it, such as the owner of an API token. They have no vote.
    pub proposers: BTreeSet<Actor>,
    pub reason: Arc<str>,
    pub at: Timestamp,
    /// The open approvals. The change takes effect with the last one.
    pub work_items: BTreeSet<WorkItemId>,
    /// The change took effect at once, in an emergency; the work item is its review.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_in_effect: bool,
    /// Digests of what approvers are asked about: the resources that the change replaces, each of its gains, and the approvals that it needs.
    /// Since semantics version 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub premises: Option<BTreeSet<u64>>,
}

/// An approval that a policy asks for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RequiredApproval {
    pub policy: Arc<str>,
    /// `role:…` or `user:…`.
    pub to: Arc<str>,
    /// Number of different people.
    pub people: u32,
}

/// An operator's action on one deployed version of a flow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum FlowAction {
    /// Allows starts. A start by name or by schedule uses the newest enabled version.
    Enable,
    /// Prevents new starts. Running instances continue to their end.
    Disable,
    /// Deletes the version. Rejected while instances of it are running.
    Remove,
}

impl FlowAction {
    pub fn name(self) -> &'static str {
        match self {
            Self::Enable => "enable",
            Self::Disable => "disable",
            Self::Remove => "remove",
        }
    }
}
