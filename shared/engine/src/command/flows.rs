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
    /// Completes a checklist or form. `answers` holds the form's fields, checked against its schema, and the ticked checklist lines.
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
