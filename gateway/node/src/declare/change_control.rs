//! Proposes changes of rules. If a policy asks for it, a change waits until other people have approved it.
//!
//! ```text
//! resources -> validated -> approvals needed? -> no:  Command::Deploy
//!                                             -> yes: ChangeCommand::Propose (or Override, in an emergency)
//! vote -> the change is validated again -> WorkItemAction::DecideChange
//! ```

use crate::declare::deploy::{DeployError, Deployed, in_background, propose, propose_checked};
use spalla_consensus::{GroupRef, decides_large_change};
use spalla_engine::command::{ChangeCommand, Checked, FlowAction, IdentityCommand, WorkItemAction};
use spalla_engine::declare::change_control::{approvals_for, check_proposer};
use spalla_engine::declare::proposal::{APPROVE, check_current};
use spalla_engine::declare::validation::{self, Deployment};
use spalla_engine::declare::{references, staged};
use spalla_engine::doors::rules::members;
use spalla_engine::people::edits;
use spalla_engine::people::identity::tokens;
use spalla_engine::state::access_rules::MembersChange;
use spalla_engine::state::identity::TokenChange;
use spalla_engine::state::pending_change::Change;
use spalla_engine::{Command, Rejection, State};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::resource::{Resource, ResourceKey};
use spalla_shared::semantics::{BASELINE, DOORS, GOVERNANCE};
use std::sync::Arc;

/// Why a change is made, and whether it can wait.
#[derive(Clone, Debug, Default)]
pub struct Reason {
    pub text: Arc<str>,
    /// The change takes effect without approval, and is reviewed later.
    pub is_emergency: bool,
}

/// Declares the resources that `check` accepts, or proposes them as a change.
pub async fn declare<E: From<DeployError>>(
    group: &GroupRef,
    resources: Vec<Resource>,
    by: &Actor,
    reason: &Reason,
    check: impl Fn(&State) -> Result<(), E>,
) -> Result<Deployed, E> {
    let deployment = Deployment::check(resources).map_err(DeployError::from)?;
    propose(group, |state| {
        check(state)?;
        let command = deployment.command(state, by.clone()).and_then(|deploy| deploy_or_hold(state, deploy, reason));
        Ok(command.map_err(DeployError::from)?)
    })
    .await
}

/// As [`declare`], for a resource that `derive` makes from the current state, so that no concurrent change is undone.
pub async fn declare_derived<E: From<DeployError>>(
    group: &GroupRef,
    by: &Actor,
    derive: impl Fn(&State) -> Result<Resource, E>,
) -> Result<Deployed, E> {
    propose(group, |state| {
        let deploy = validation::deploy(state, vec![derive(state)?], by.clone());
        Ok(deploy.and_then(|deploy| deploy_or_hold(state, deploy, &Reason::default())).map_err(DeployError::from)?)
    })
    .await
}

/// `deploy`, or the command that proposes it as a change.
pub(super) fn deploy_or_hold(state: &State, deploy: Command, reason: &Reason) -> Result<Command, Rejection> {
    let Command::Deploy { resources, checked, by } = deploy else { return Ok(deploy) };
    let mut change = Change::Resources(resources);
    let mut held = hold(state, &change, checked, &by, reason)?;
    // The approval of a whole folder must not undo what happens to its unchanged resources in the meantime.
    if let Some(waiting) = held.as_mut().and_then(Command::resources_mut) {
        change = Change::Resources(staged::changing(state, std::mem::take(waiting), &by));
        held = hold(state, &change, checked, &by, reason)?;
    }
    let Change::Resources(resources) = change else { unreachable!("it is still a declaration") };
    Ok(held.unwrap_or(Command::Deploy { resources, checked, by }))
}

/// Creates or renews an API token, or proposes that as a change.
pub async fn change_token(group: &GroupRef, change: &TokenChange, by: &Actor) -> Result<Deployed, DeployError> {
    propose(group, |state| {
        tokens::check(state, change, by)?;
        let checked = state.checked_now(GOVERNANCE);
        let held = hold(state, &Change::Token(change.clone()), checked, by, &Reason::default())?;
        Ok(held.unwrap_or_else(|| Command::Identity(IdentityCommand::ChangeApiToken { change: change.clone(), by: by.clone() })))
    })
    .await
}

/// Enables, disables or removes a version of a flow, or proposes that as a change.
pub async fn change_flow(group: &GroupRef, flow: &FlowKey, action: FlowAction, by: &Actor) -> Result<Deployed, DeployError> {
    propose(group, |state| {
        let checked = state.checked_now(BASELINE);
        let held = hold(state, &Change::Flow { flow: flow.clone(), action }, checked, by, &Reason::default())?;
        Ok(held.unwrap_or_else(|| Command::Flow { flow: flow.clone(), action, by: by.clone() }))
    })
    .await
}

/// Adds people to an access group and removes others, or proposes that as a change.
pub async fn change_members(group: &GroupRef, change: &MembersChange, by: &Actor, reason: &Reason) -> Result<Deployed, DeployError> {
    propose(group, |state| {
        members::check(state, change)?;
        let checked = state.checked_now(DOORS);
        let held = hold(state, &Change::Members(change.clone()), checked, by, reason)?;
        Ok(held.unwrap_or_else(|| Command::GroupMembers { change: change.clone(), checked, by: by.clone() }))
    })
    .await
}

/// Deletes a resource that nothing uses, or proposes that as a change. `check` is called with the state that the deletion is for.
pub async fn delete<E: From<DeployError>>(
    group: &GroupRef,
    resource: &ResourceKey,
    by: &Actor,
    reason: &Reason,
    check: impl Fn(&State) -> Result<(), E>,
) -> Result<Deployed, E> {
    propose(group, |state| {
        check(state)?;
        let command = references::deletion(state, resource, by.clone()).map_err(DeployError::from)?;
        let Command::Delete { checked, .. } = command else { return Ok(command) };
        let held = hold(state, &Change::Deletion(resource.clone()), checked, by, reason).map_err(DeployError::from)?;
        Ok(held.unwrap_or(command))
    })
    .await
}

/// The command that proposes the change, if policies ask for approvals.
fn hold(state: &State, change: &Change, checked: Checked, by: &Actor, reason: &Reason) -> Result<Option<Command>, Rejection> {
    let approvals = approvals_for(state, change, by);
    if approvals.is_empty() {
        return Ok(None);
    }
    let (change, by, text) = (change.clone(), by.clone(), reason.text.clone());
    if reason.is_emergency {
        return Ok(Some(Command::Change(ChangeCommand::Override { change, checked, by, reason: text, approvals })));
    }
    // Otherwise `apply` checks this, after it has applied what ends access.
    if !state.rules().ends_access_without_approval() {
        check_proposer(&by)?;
    }
    Ok(Some(Command::Change(ChangeCommand::Propose { change, checked, by, reason: text, approvals })))
}

/// Votes on the change that `item` belongs to, after validating it again: something else may have been declared since.
pub async fn vote(
    group: &GroupRef,
    item: &WorkItemId,
    choice: &Arc<str>,
    comment: Option<Arc<str>>,
    by: &Actor,
    key: &Arc<str>,
) -> Result<Deployed, DeployError> {
    let is_large = decides_large_change(&group.state().read(), item);
    let (item, choice, by, key) = (item.clone(), choice.clone(), by.clone(), key.clone());
    let command = move |state: &State| -> Result<Command, DeployError> {
        let change = state.change_of(&item).map(|(_, pending)| pending.clone());
        let mut checked = state.checked_now(BASELINE);
        // If it is closed by now, `apply` tells a repeated vote from a late one.
        if let Some(change) = change.filter(|change| *choice == *APPROVE && !change.is_in_effect) {
            check_current(state, &change)?;
            match change.change {
                Change::Resources(resources) => {
                    if let Command::Deploy { checked: again, .. } = validation::deploy(state, resources, by.clone())? {
                        checked = again;
                    }
                }
                Change::Deletion(resource) => {
                    references::check_unused(state, &resource)?;
                    checked.semantics = references::semantics_of_deletion(&resource);
                }
                // Two people must not come to have the same card.
                Change::Person(change) => {
                    validation::deploy(state, edits::after(state, &change).into_iter().map(Resource::Person).collect(), by.clone())?;
                }
                Change::Flow { .. } | Change::Members(_) | Change::Token(_) => {}
            }
        }
        let action = WorkItemAction::DecideChange { choice: choice.clone(), comment: comment.clone(), checked };
        Ok(Command::WorkItem { id: item.clone(), action, by: by.clone(), key: key.clone() })
    };
    if !is_large {
        return propose(group, command).await;
    }
    propose_checked(group, || {
        let (command, group) = (command.clone(), group.clone());
        in_background(move || command(&group.state().read()))
    })
    .await
}
