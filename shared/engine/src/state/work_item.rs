//! Work items: approvals and manual tasks that wait for a person.

use super::effect::Owner;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WorkItem {
    pub id: WorkItemId,
    pub owner: Owner,
    /// `user:…` or `role:…`.
    pub to: Arc<str>,
    pub kind: WorkItemKind,
    pub data: Value,
    pub created_at: Timestamp,
    pub claimed_by: Option<Actor>,
    /// Votes on an approval, one per actor.
    pub votes: Vec<Vote>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum WorkItemKind {
    Approval { question: Arc<str>, choices: Vec<Arc<str>>, quorum: u32 },
    Task { title: Arc<str>, checklist: Vec<Arc<str>>, form: Value },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Vote {
    pub by: Actor,
    pub choice: Arc<str>,
    pub comment: Option<Arc<str>>,
    pub at: Timestamp,
}

impl Vote {
    pub(crate) fn to_value(&self) -> Value {
        Value::object([
            ("choice", Value::String(self.choice.clone())),
            ("by", Value::from(self.by.as_str())),
            ("at", Value::from(self.at.to_rfc3339())),
            ("comment", self.comment.clone().map_or(Value::Null, Value::String)),
        ])
    }
}
