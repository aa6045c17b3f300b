//! The reply to the proposer of a command.

use crate::Rejection;
use serde::{Deserialize, Serialize};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{InstanceId, NodeId, PersonId, WorkItemId};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// Returned to the proposer of a command.
pub type Reply = Result<Accepted, Rejection>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, spalla_shared::SendSync)]
pub enum Accepted {
    #[default]
    Applied,
    /// The command, or its key, was applied before; nothing changed.
    Duplicate,
    Started {
        instance: InstanceId,
    },
    /// A button has acted, but these attached flows were rejected, each with the reason.
    PartlyStarted {
        instance: Option<InstanceId>,
        rejected: Vec<(FlowKey, Arc<str>)>,
    },
    /// `consumed_by`: number of instances that the event started or woke.
    Event {
        consumed_by: u32,
    },
    /// `people`: number of people whose anti-passback state was reset.
    Forgiven {
        people: u64,
    },
    AttemptGranted,
    /// The device command must not be published: it was attempted before, has expired, or belongs to another gateway.
    AttemptRefused,
    Deployed {
        changed: Vec<Arc<str>>,
    },
    /// The change waits for the votes on these work items.
    ChangePending {
        change: Arc<str>,
        work_items: Vec<WorkItemId>,
    },
    UplinkLease {
        node: NodeId,
        epoch: u64,
        until: Timestamp,
    },
    Flow {
        key: FlowKey,
    },
    /// The account that was changed, and its epoch.
    Account {
        person: PersonId,
        epoch: u64,
    },
    /// The gateway that was added, changed or removed.
    Member {
        node: NodeId,
    },
    /// The visit that was entered, or that the visitor already had.
    Visit {
        id: InstanceId,
    },
}
