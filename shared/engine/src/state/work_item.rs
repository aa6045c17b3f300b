//! Work items: approvals and manual tasks that wait for a person.

use super::approval::Via;
use super::effect::Owner;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, PersonId, WorkItemId};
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
    /// The people whose link a program has received, each with the first such program.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub handed_links: Vec<(PersonId, Actor)>,
    #[serde(default, skip_serializing_if = "AlarmHandling::is_empty")]
    pub handling: AlarmHandling,
}

/// Of a work item that is an alarm. Who has taken it is in `claimed_by`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AlarmHandling {
    /// How often it has happened again while it was open.
    pub repeats: u32,
    pub repeated_at: Option<Timestamp>,
    /// Who is asked to take it.
    pub forwarded_to: Option<Actor>,
    pub snoozed_until: Option<Timestamp>,
}

impl AlarmHandling {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl WorkItemKind {
    /// A task without a checklist or a form.
    pub fn task(title: Arc<str>) -> Self {
        Self::Task { title, checklist: Vec::new(), form: Value::Null }
    }
}

impl WorkItem {
    pub fn new(id: WorkItemId, owner: Owner, to: Arc<str>, kind: WorkItemKind, data: Value, created_at: Timestamp) -> Self {
        Self {
            id,
            owner,
            to,
            kind,
            data,
            created_at,
            claimed_by: None,
            votes: Vec::new(),
            handed_links: Vec::new(),
            handling: Default::default(),
        }
    }

    /// The program that has received the link of the person.
    pub fn holder_of_link(&self, person: &str) -> Option<&Actor> {
        self.handed_links.iter().find(|(known, _)| **known == *person).map(|(_, program)| program)
    }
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
    #[serde(default, skip_serializing_if = "Via::is_login")]
    pub via: Via,
}

impl Vote {
    pub(crate) fn to_value(&self) -> Value {
        let fields = [
            ("choice", Value::String(self.choice.clone())),
            ("by", Value::from(self.by.as_str())),
            ("at", Value::from(self.at.to_rfc3339())),
            ("comment", self.comment.clone().map_or(Value::Null, Value::String)),
        ];
        Value::object(fields.into_iter().chain(self.via.field()))
    }
}
