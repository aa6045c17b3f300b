//! Work items: approvals and manual tasks that wait for a person.

use super::approval::Via;
use crate::state::effect::Owner;
use serde::{Deserialize, Serialize};
use spalla_shared::field::Field;
use spalla_shared::form_field::FormField;
use spalla_shared::id::{Actor, EffectId, PersonId, WorkItemId};
use spalla_shared::recipient;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// `alarm` in the data of the work item about somebody who needs help in a roll call.
pub const CALL_FOR_HELP: &str = "needs-help";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WorkItem {
    pub id: WorkItemId,
    pub owner: Owner,
    /// `user:…`, `role:…`, `duty:…` or `link:…`.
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
    /// The recipients that escalation has added to `to`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub added: Vec<Arc<str>>,
    /// Who cannot answer, although they are recipients.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_by: Vec<PersonId>,
    #[serde(default, skip_serializing_if = "Form::is_empty")]
    pub form: Form,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timing: Option<Box<Timing>>,
    /// The messages about it that may still be under way. They end with it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub messages: Vec<EffectId>,
}

/// What a work item shows and asks for. The `checklist` and the JSON Schema of a task are in its kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Form {
    pub show: Vec<FormField>,
    pub ask: Vec<FormField>,
    pub checks: Vec<Check>,
    /// The flow reads the answers to the checks. Otherwise one that is not ok stops it.
    pub continues_if_not_ok: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Check {
    pub text: Arc<str>,
    /// "Not ok" needs a photo.
    pub needs_photo: bool,
}

/// What happens while no one answers. All times are times of day.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Timing {
    pub due: Option<Timestamp>,
    pub is_overdue: bool,
    /// All recipients to add, in their order. [`WorkItem::added`] has as many as have had their turn.
    pub escalate: Vec<Arc<str>>,
    pub escalate_after_ms: u64,
    /// The turn of the next one.
    pub escalate_at: Option<Timestamp>,
    pub call_after_ms: Option<u64>,
    /// The voice calls to come, with their recipients, the earliest first.
    pub calls: Vec<(Timestamp, Arc<str>)>,
    pub rounds: Option<Rounds>,
}

/// Of a task that repeats. Each round is a work item.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rounds {
    pub every_ms: u64,
    pub until: Timestamp,
    /// Rounds before this one, and how many of them were overdue.
    pub done: u32,
    pub late: u32,
    /// The result of the task after the previous round.
    pub output: Value,
}

impl Form {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn asked_fields(&self) -> Vec<Field> {
        self.ask.iter().map(|asked| asked.field.clone()).collect()
    }
}

impl Timing {
    /// When the rounds end by themselves. The first round, and one that is overdue, must be done all the same.
    pub fn end_of_rounds(&self) -> Option<Timestamp> {
        self.rounds.as_ref().filter(|rounds| rounds.done > 0 && !self.is_overdue).map(|rounds| rounds.until)
    }

    /// The time of the next thing that happens.
    pub fn next_at(&self) -> Option<Timestamp> {
        let due = if self.is_overdue { None } else { self.due };
        let call = self.calls.first().map(|(at, _)| *at);
        [due, self.escalate_at, call, self.end_of_rounds()].into_iter().flatten().min()
    }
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
            added: Vec::new(),
            not_by: Vec::new(),
            form: Form::default(),
            timing: None,
            messages: Vec::new(),
        }
    }

    /// The question, or the title of the task.
    pub fn title(&self) -> &Arc<str> {
        let (WorkItemKind::Approval { question: title, .. } | WorkItemKind::Task { title, .. }) = &self.kind;
        title
    }

    /// `to`, and those whom escalation has added.
    pub fn recipients(&self) -> impl Iterator<Item = &Arc<str>> {
        std::iter::once(&self.to).chain(&self.added)
    }

    pub fn excludes(&self, person: &str) -> bool {
        self.not_by.iter().any(|other| **other == *person)
    }

    /// The phone number or e-mail address of somebody without an account, for whom it is.
    pub fn outside_address(&self) -> Option<&str> {
        self.to.strip_prefix(recipient::LINK)
    }

    pub fn due(&self) -> Option<Timestamp> {
        self.timing.as_ref()?.due
    }

    pub fn is_overdue(&self) -> bool {
        self.timing.as_ref().is_some_and(|timing| timing.is_overdue)
    }

    pub fn rounds(&self) -> Option<&Rounds> {
        self.timing.as_ref()?.rounds.as_ref()
    }

    /// Whether it follows a round that somebody has just done, and still has time.
    pub fn is_next_round(&self) -> bool {
        self.rounds().is_some_and(|rounds| rounds.done > 0) && !self.is_overdue()
    }

    /// Whether its first message is an effect, which also reaches phones. The gateways mail all other work items.
    pub fn is_announced_by_effect(&self) -> bool {
        let is_called = self.timing.as_ref().is_some_and(|timing| timing.call_after_ms.is_some());
        is_called || self.to.starts_with(recipient::DUTY) || self.outside_address().is_some() || self.caller_for_help().is_some()
    }

    /// Who needs help, if it is that alarm of a roll call. A flow cannot cause one by its data.
    pub fn caller_for_help(&self) -> Option<&str> {
        let is_call = self.owner == Owner::Detached && self.data.get("alarm").and_then(Value::as_str) == Some(CALL_FOR_HELP);
        if is_call { self.data.get("holder")?.as_str() } else { None }
    }

    /// The lines that are answered one by one, of `checks` or of `checklist`.
    pub fn checks(&self) -> Vec<Check> {
        let checklist = if let WorkItemKind::Task { checklist, .. } = &self.kind { &checklist[..] } else { &[] };
        let lines = checklist.iter().map(|text| Check { text: text.clone(), needs_photo: false });
        lines.chain(self.form.checks.iter().cloned()).collect()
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
