//! Proposes a command whose resources do not fit into one log entry: see [`spalla_engine::declare::staged`].

use super::deploy::{DeployError, REPEAT_TIME_MAX, propose_until_known};
use spalla_consensus::{COMMAND_LEN_MAX, GroupRef, ProposeError, Receipt};
use spalla_engine::command::StagedCommand;
use spalla_engine::declare::deploy::ENTRY_RESOURCES_MAX;
use spalla_engine::{Command, Rejection};
use spalla_shared::envelope;
use spalla_shared::resource::Resource;
use std::sync::Arc;

/// Size of a part, bytes: other commands wait while it is replicated. A larger resource is a part of its own.
const PART_SIZE: usize = 128 * 1024;
/// Leaves room for the rest of the command.
const RESOURCE_SIZE_MAX: usize = COMMAND_LEN_MAX - 1024;
/// All parts together, bytes. Aliases can make them much larger than their files.
const SIZE_MAX: usize = 64 * 1024 * 1024;

/// One staged deploy. If it is dropped without [`Self::discard`], its parts expire in the log.
pub struct Staging {
    group: GroupRef,
    id: Arc<str>,
    parts: u32,
}

/// Rejected with `too-large`.
pub fn split(resources: Vec<Resource>) -> Result<Vec<Vec<Resource>>, Rejection> {
    let mut parts: Vec<Vec<Resource>> = Vec::new();
    let (mut part_size, mut total_size) = (0, 0);
    for resource in resources {
        let size = envelope::encode(&resource).len();
        total_size += size;
        if size > RESOURCE_SIZE_MAX {
            let (kind, name) = resource.kind_and_name();
            let message = format!("{kind} {name} has {size} bytes, more than the limit of {RESOURCE_SIZE_MAX}; make it smaller");
            return Err(Rejection::new("too-large", message).about((kind, name)));
        }
        if total_size > SIZE_MAX {
            return Err(Rejection::new("too-large", format!("the changed resources have more than {SIZE_MAX} bytes; split the deploy")));
        }
        match parts.last_mut() {
            Some(part) if part.len() < ENTRY_RESOURCES_MAX && part_size + size <= PART_SIZE => {
                part.push(resource);
                part_size += size;
            }
            _ => {
                parts.push(vec![resource]);
                part_size = size;
            }
        }
    }
    Ok(parts)
}

impl Staging {
    pub fn new(group: &GroupRef) -> Self {
        Self { group: group.clone(), id: format!("{:032x}", rand::random::<u128>()).into(), parts: 0 }
    }

    pub async fn add(&mut self, resources: Vec<Resource>) -> Result<(), DeployError> {
        self.prepare(StagedCommand::Add { id: self.id.clone(), part: self.parts, resources }).await?;
        self.parts += 1;
        Ok(())
    }

    pub async fn prioritise(&self) -> Result<(), DeployError> {
        self.prepare(StagedCommand::Prioritise { id: self.id.clone() }).await
    }

    /// Applies `command` with the resources of all parts. Returns when this gateway has applied it too, unless that takes too long.
    pub async fn commit(&self, command: Command) -> Result<Receipt, ProposeError> {
        let receipt = self.repeat(StagedCommand::Commit { id: self.id.clone(), parts: self.parts, command: Box::new(command) }).await?;
        let mut applied = self.group.applied();
        drop(tokio::time::timeout(REPEAT_TIME_MAX, applied.wait_for(|index| *index >= receipt.index)).await);
        Ok(receipt)
    }

    /// Frees the parts, and ends the priority. If that fails, they expire.
    pub async fn discard(&self) {
        let is_staged = self.group.state().read().is_deploy_staged(&self.id);
        if is_staged && let Err(error) = self.group.propose(Command::Staged(StagedCommand::Discard { id: self.id.clone() })).await {
            tracing::debug!(%error, "cannot discard a staged deploy; it will expire");
        }
    }

    /// For commands that declare nothing, whatever their outcome.
    async fn prepare(&self, command: StagedCommand) -> Result<(), DeployError> {
        let receipt = self.repeat(command).await.map_err(|error| match error {
            ProposeError::Unknown => ProposeError::NoQuorum(self.group.id().to_string()),
            error => error,
        })?;
        Ok(receipt.reply.map(drop)?)
    }

    async fn repeat(&self, command: StagedCommand) -> Result<Receipt, ProposeError> {
        propose_until_known(&self.group, Command::Staged(command)).await
    }
}
