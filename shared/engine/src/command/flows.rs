//! What people do with work items and instances.

use super::deploy::Checked;
use crate::state::lineage::Reach;
use serde::{Deserialize, Serialize};
use spalla_shared::flow::button::Button;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum WorkItemAction {
    /// Votes on an approval with one of its choices.
    Choose {
        choice: Arc<str>,
        comment: Option<Arc<str>>,
    },
    /// Completes a task. `answers` holds the values of its form.
    Complete {
        answers: Value,
        comment: Option<Arc<str>>,
    },
    Claim,
    /// Votes on a change of rules. `checked`: the gateway validated the change again for this vote.
    DecideChange {
        choice: Arc<str>,
        comment: Option<Arc<str>>,
        checked: Checked,
    },
    /// [`Self::Choose`], with a link instead of a login.
    ChooseByLink {
        choice: Arc<str>,
        comment: Option<Arc<str>>,
    },
    /// [`Self::Complete`], with a link instead of a login.
    CompleteByLink {
        answers: Value,
        comment: Option<Arc<str>>,
    },
    /// Records that links for these people are about to leave the gateway. `is_handed`: to the caller, not to their own addresses.
    RecordLinks {
        people: Vec<PersonId>,
        is_handed: bool,
    },
    Alarm(AlarmAction),
    /// An answer that the actions above cannot carry: with `checks`, or with both a choice and `answers`.
    Answer(Answer),
}

/// What somebody has entered into the form of a work item.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    /// Of an approval.
    pub choice: Option<Arc<str>>,
    pub answers: Value,
    /// For each line in turn: `ok`, `not-ok`, `not-applicable`, or `{answer, photo}`. Null: none is answered.
    pub checks: Value,
    pub comment: Option<Arc<str>>,
    pub is_by_link: bool,
}

impl From<Answer> for WorkItemAction {
    /// The oldest action that carries the answer, which a group also takes during an upgrade.
    fn from(answer: Answer) -> Self {
        let has_both = answer.choice.is_some() && !answer.answers.is_null();
        if has_both || !answer.checks.is_null() {
            return Self::Answer(answer);
        }
        let Answer { choice, answers, comment, is_by_link, .. } = answer;
        match choice {
            Some(choice) if is_by_link => Self::ChooseByLink { choice, comment },
            Some(choice) => Self::Choose { choice, comment },
            None if is_by_link => Self::CompleteByLink { answers, comment },
            None => Self::Complete { answers, comment },
        }
    }
}

impl WorkItemAction {
    /// `None`: the action does not answer a flow.
    pub fn answer(&self) -> Option<Answer> {
        let is_by_link = matches!(self, Self::ChooseByLink { .. } | Self::CompleteByLink { .. });
        match self.clone() {
            Self::Choose { choice, comment } | Self::ChooseByLink { choice, comment } => {
                Some(Answer { choice: Some(choice), comment, is_by_link, ..Answer::default() })
            }
            Self::Complete { answers, comment } | Self::CompleteByLink { answers, comment } => {
                Some(Answer { answers, comment, is_by_link, ..Answer::default() })
            }
            Self::Answer(answer) => Some(answer),
            Self::Claim | Self::DecideChange { .. } | Self::RecordLinks { .. } | Self::Alarm(_) => None,
        }
    }
}

/// What a guard does with an alarm that stays open.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum AlarmAction {
    /// Rejected if somebody else has taken it.
    Take,
    TakeOver,
    /// Asks another person who may answer it to take it.
    Forward {
        person: PersonId,
    },
    Snooze {
        minutes: u32,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum OperatorAction {
    Cancel {
        reason: Arc<str>,
    },
    Suspend,
    Resume,
    /// Runs the task with the incident again.
    Retry,
    /// Continues after the task with the incident, with `output` as that task's output.
    Skip {
        output: Value,
    },
    SetContext {
        context: Value,
    },
    /// The instance has not got further before a restore, so its calls need no decision.
    Trust,
}

/// Keeps calls of other systems from being lost or made twice.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum CallsCommand {
    /// A random text, from which the keys of calls derive. The first one stays.
    SetSeed { seed: Arc<str> },
    /// The entries before this one may lack the end of the log. Only a restore or a recovery applies it, also to an older backup.
    Restored,
}

/// `key`, `by`, `on_behalf_of` and `reach` are those of a start of an instance.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Press {
    pub button: Button,
    /// The document of the flow that carries it out. `None` in the mesh group, which only starts its attached flows.
    pub built_in: Option<Value>,
    pub input: Value,
    pub added: Vec<AddedFlow>,
    pub key: Arc<str>,
    pub by: Actor,
    pub on_behalf_of: Option<Actor>,
    pub reach: Reach,
}

/// A flow of the group that is attached to the button.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AddedFlow {
    pub flow: FlowKey,
    /// That of the button, with the fields that the gateway fills in for this flow.
    pub input: Value,
}
