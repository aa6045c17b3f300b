//! Records that `apply` produces for history and the audit trail. They are written asynchronously; (index, ordinal) identifies a record
//! when the log is replayed.

mod instance_status;
mod register_entry;

pub use instance_status::InstanceStatus;
pub use register_entry::{ChangedValue, EntryChange, Finding, RegisterEntry, Run, Stay};

use serde::{Deserialize, Serialize};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, spalla_shared::SendSync)]
pub struct Record {
    pub index: u64,
    /// Position among the records of the entry.
    pub ordinal: u32,
    pub at: Timestamp,
    pub body: RecordBody,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RecordBody {
    Audit(AuditRecord),
    InstanceStarted {
        instance: InstanceId,
        flow: FlowKey,
        business_key: Option<Arc<str>>,
        input: Value,
        by: Actor,
    },
    InstanceEnded {
        instance: InstanceId,
        status: InstanceStatus,
        output: Value,
        problem: Option<Value>,
        /// The building, if it has one and the group is not that of a site.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        site: Option<SiteId>,
    },
    /// One entry in the trace of an instance.
    Task(TaskRecord),
    /// Visits that have left the state, each as `Visit::to_line` writes it.
    VisitsEnded {
        batch: u64,
        lines: Vec<String>,
    },
    /// An entry of a register that has left the state.
    EntryClosed {
        id: InstanceId,
        entry: Arc<RegisterEntry>,
    },
}

/// One record of the audit chain: `hash = SHA-256(previous ‖ canonical JSON of {seq, at, actor, action, subject, data})`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AuditRecord {
    /// Starts at 1, without gaps.
    pub seq: u64,
    pub actor: Actor,
    /// The text of a [`spalla_shared::audit::AuditAction`], or of an action that only another release writes.
    pub action: Arc<str>,
    pub subject: Arc<str>,
    pub data: Value,
    /// Hash of the previous record, lower-case hex.
    pub previous: Arc<str>,
    pub hash: Arc<str>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TaskRecord {
    pub instance: InstanceId,
    pub reference: Arc<str>,
    pub name: Arc<str>,
    /// `started`, `called`, `answered`, `policy`, `completed`, `faulted`, `skipped`, `cancelled`, `retrying`, `incident`, `operator`,
    /// `suspended`, `resumed`. Each `started` task has exactly one `completed`, `faulted` or `cancelled` after it, once it has ended.
    pub event: Arc<str>,
    /// Depends on `event`: started `{kind, input}`; called `{function, with}`, `{function, method, uri}` or `{flow, instance}`;
    /// answered `{by, from, problem?}`; policy `{policy, decision, action, reason}`; operator `{by, action}`; completed: the output;
    /// faulted, retrying, incident: the problem.
    pub data: Value,
}
