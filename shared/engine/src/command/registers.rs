//! What people do with the entries of registers. An entry with a flow is opened by the start of that flow.

use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::outside_text::{Edit, Texts};
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RegisterCommand {
    /// Adds master data: all rows, or none. With `may_change`, a row changes the entry that has its key.
    Add { register: Arc<str>, site: SiteId, rows: Vec<Value>, may_change: bool, key: Arc<str>, by: Actor },
    /// Rejected if the entry no longer has this `revision`.
    Change { id: InstanceId, action: EntryAction, reason: Arc<str>, revision: Option<u32>, by: Actor },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum EntryAction {
    Correct {
        values: Value,
    },
    /// Runs the step that has stopped again.
    Retry,
    /// The step that waits, or has stopped, has happened.
    GoOn,
    Back {
        stage: Arc<str>,
    },
    Close,
}

impl EntryAction {
    /// As in the API.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Correct { .. } => "correct",
            Self::Retry => "retry",
            Self::GoOn => "go-on",
            Self::Back { .. } => "back",
            Self::Close => "close",
        }
    }
}

impl Texts for RegisterCommand {
    fn edit_texts(&mut self, edit: Edit) {
        match self {
            Self::Add { rows, .. } => rows.iter_mut().for_each(|row| row.edit_texts(edit)),
            Self::Change { action, reason, .. } => {
                reason.edit_texts(edit);
                if let EntryAction::Correct { values } = action {
                    values.edit_texts(edit);
                }
            }
        }
    }
}
