//! Declares more resources than one log entry holds, all or none. They are checked against a copy of the state, on a thread of their own.
//!
//! ```text
//! check all -> keep those that change -> none:           nothing enters the log
//!     ^                               -> few:            one entry, as a small deploy
//!     |                               -> many:           parts, then their commit
//!     +---- priority <---- stale <-----------------------+
//! ```

use super::change_control::{Reason, deploy_or_hold};
use super::deploy::{DeployError, Deployed, RETRY_TIME_MAX, give_way, in_background, is_enabling_semantics};
use super::staging::{Staging, split};
use spalla_api::ApiError;
use spalla_consensus::{COMMAND_LEN_MAX, GroupRef};
use spalla_engine::declare::deploy::{ENTRY_RESOURCES_MAX, STALE};
use spalla_engine::declare::staged;
use spalla_engine::declare::validation::Deployment;
use spalla_engine::{Command, Rejection, State};
use spalla_shared::envelope;
use spalla_shared::id::Actor;
use spalla_shared::resource::Resource;
use std::sync::Arc;

/// Feeds and logins also declare people, and give way to no deploy.
const ATTEMPTS_MAX: usize = 5;

/// Called with each state that a deploy is checked against.
pub type Precondition = Box<dyn Fn(&State) -> Result<(), ApiError> + Send + Sync>;

pub struct LargeDeploy {
    pub deployment: Deployment,
    pub by: Actor,
    pub reason: Reason,
    pub precondition: Precondition,
}

/// What enters the log for one state.
struct Proposal {
    /// Without its resources if there are `parts`.
    command: Command,
    parts: Vec<Vec<Resource>>,
    /// Titles of the resources.
    changed: Vec<Arc<str>>,
}

/// Whether `resources` may be too many for one entry. The gateway adds to them, for example the rules of time zones.
pub fn is_large(resources: &[Resource]) -> bool {
    resources.len() > ENTRY_RESOURCES_MAX || envelope::encode(&resources).len() > COMMAND_LEN_MAX / 2
}

/// Fails if the mesh would refuse `deployment`, for its content or its size.
pub fn check(state: &State, deployment: &Deployment, by: &Actor) -> Result<(), Rejection> {
    let mut command = changes(state, deployment, by)?;
    take_parts(&mut command).map(drop)
}

impl LargeDeploy {
    pub async fn declare(self, group: &GroupRef) -> Result<Deployed, ApiError> {
        let mut applied = group.applied();
        let enabled = async { while is_enabling_semantics(group) && applied.changed().await.is_ok() {} };
        drop(tokio::time::timeout(RETRY_TIME_MAX, enabled).await);
        // A follower must not conclude from an old state that nothing changes.
        group.propose(Command::TimersDue).await?;
        let mut staging = Staging::new(group);
        let deployed = Arc::new(self).attempt(group, &mut staging).await;
        staging.discard().await;
        deployed
    }

    async fn attempt(self: Arc<Self>, group: &GroupRef, staging: &mut Staging) -> Result<Deployed, ApiError> {
        let mut staged: Vec<Vec<Resource>> = Vec::new();
        give_way(group).await;
        for attempt in 1..=ATTEMPTS_MAX {
            let has_priority = attempt > 1;
            if has_priority {
                staging.prioritise().await?;
            }
            let (deploy, source) = (self.clone(), group.clone());
            let (index, proposal) = in_background(move || {
                let state = source.state().read();
                (state.applied_index(), deploy.proposal(&state))
            })
            .await;
            let Proposal { command, parts, changed } = proposal?;
            if changed.is_empty() {
                return Ok(Deployed { index, changed, pending: Vec::new(), is_duplicate: false });
            }
            if !parts.is_empty() && parts != staged {
                // Under a new id, so that a delayed part cannot take the place of a new one.
                if !staged.is_empty() {
                    staging.discard().await;
                    *staging = Staging::new(group);
                    staging.prioritise().await?;
                }
                for part in &parts {
                    staging.add(part.clone()).await?;
                }
                staged.clone_from(&parts);
            }
            let receipt = if parts.is_empty() { group.propose(command).await? } else { staging.commit(command).await? };
            match receipt.reply {
                Ok(accepted) => {
                    let deployed = Deployed::new(receipt.index, accepted);
                    return Ok(if deployed.pending.is_empty() { Deployed { changed, ..deployed } } else { deployed });
                }
                Err(rejection) if &*rejection.code == STALE => {}
                Err(rejection) => return Err(rejection.into()),
            }
        }
        let message = format!("other resources were declared during each of {ATTEMPTS_MAX} checks; nothing was applied. Try again");
        Err(DeployError::from(Rejection::new(STALE, message)).into())
    }

    fn proposal(&self, state: &State) -> Result<Proposal, ApiError> {
        (self.precondition)(state)?;
        let mut command = deploy_or_hold(state, changes(state, &self.deployment, &self.by)?, &self.reason)?;
        let title = |(kind, name): (&str, String)| Arc::from(format!("{kind} {name}"));
        let changed = command.resources_mut().into_iter().flatten().map(|resource| title(resource.kind_and_name())).collect();
        Ok(Proposal { parts: take_parts(&mut command)?, command, changed })
    }
}

/// The deploy of those resources that differ from `state`.
fn changes(state: &State, deployment: &Deployment, by: &Actor) -> Result<Command, Rejection> {
    let mut command = deployment.command(state, by.clone())?;
    if let Some(resources) = command.resources_mut() {
        *resources = staged::changing(state, std::mem::take(resources), by);
    }
    Ok(command)
}

fn fits_one_entry(command: &mut Command) -> bool {
    command.resources_mut().is_none_or(|resources| resources.len() <= ENTRY_RESOURCES_MAX) && command.to_bytes().len() <= COMMAND_LEN_MAX
}

/// Empty if `command` fits into one entry as it is.
fn take_parts(command: &mut Command) -> Result<Vec<Vec<Resource>>, Rejection> {
    if fits_one_entry(command) {
        return Ok(Vec::new());
    }
    split(command.resources_mut().map(std::mem::take).unwrap_or_default())
}

#[cfg(test)]
mod tests;
