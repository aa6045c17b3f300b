//! Which commands need a plan, because they can make `apply` ask who is the same person. `apply` reads this too, so it is part of the semantics.

use crate::command::{ChangeCommand, Command, SecretCommand, StagedCommand, WorkItemAction};
use crate::state::State;
use crate::state::pending_change::Change;
use crate::state::person_change::{Field, PersonEdit};
use spalla_shared::connector::RecordKind;
use spalla_shared::resource::{Resource, ResourceKind};

impl Command {
    /// The others are direct. They can make people leave, but give no one a name, an address or a card, and bring no one back.
    pub fn needs_plan(&self, state: &State) -> bool {
        match self {
            Self::People { change, .. } => !change.edits.iter().all(is_direct),
            Self::Deploy { resources, .. } | Self::Secret(SecretCommand::Declare { resources, .. }) => has_people(resources),
            Self::Staged(StagedCommand::Commit { id, .. }) => {
                state.staged_deploys.get(id).is_some_and(|staged| has_people(&staged.resources))
            }
            Self::Change(ChangeCommand::Propose { change, .. } | ChangeCommand::Override { change, .. }) => changes_people(change),
            Self::WorkItem { id, action: WorkItemAction::DecideChange { .. }, .. } => {
                state.change_of(id).is_some_and(|(_, pending)| changes_people(&pending.change))
            }
            Self::Feed(command) => {
                let (connection, feed) = command.feed();
                let connector = state.connections.get(connection).and_then(|connection| state.connector(&connection.connector));
                connector.and_then(|connector| connector.feeds.get(feed)).is_some_and(|feed| feed.into == Some(RecordKind::Person))
            }
            Self::Delete { resource, .. } => resource.kind == ResourceKind::Person,
            Self::Erase { .. } | Self::ReviewLeavers => true,
            _ => false,
        }
    }

    /// The command that a plan is for, or else this one.
    pub fn without_plan(&self) -> &Self {
        if let Self::Planned { command, .. } = self { command } else { self }
    }
}

fn is_direct(edit: &PersonEdit) -> bool {
    let identifies = |field: &Field, is_given: bool| field.is_descriptive() || (is_given && matches!(field, Field::Card(_)));
    !edit.is_new && edit.active != Some(true) && !edit.values.iter().any(|(field, value)| identifies(field, value.is_some()))
}

fn changes_people(change: &Change) -> bool {
    match change {
        Change::Resources(resources) => has_people(resources),
        Change::Deletion(resource) => resource.kind == ResourceKind::Person,
        Change::Person(_) => true,
        Change::Flow { .. } | Change::Members(_) | Change::Token(_) => false,
    }
}

/// A badge can pass from a leaver to somebody else.
fn has_people(resources: &[Resource]) -> bool {
    resources.iter().any(|resource| matches!(resource, Resource::Person(_) | Resource::Badge(_)))
}
