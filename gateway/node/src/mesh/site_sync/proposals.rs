//! Commits the proposals of a plan to the two groups.

use crate::declare::deploy::DeployError;
use crate::declare::staging::Staging;
use crate::ingress::log_offset::leader_time_if_behind;
use spalla_consensus::{GroupRef, ProposeError, Receipt};
use spalla_engine::core::log_offset::LogOffset;
use spalla_engine::core::relay::needs_relayed_event;
use spalla_engine::declare::staged::STAGED_MAX;
use spalla_engine::mesh::sharing::{Groups, Pace, Proposal, Replica};
use spalla_engine::state::relay::{RelayItem, RelayPayload};
use spalla_engine::{Command, RelayCommand, State};
use spalla_shared::resource::Resource;
use spalla_shared::time::Timestamp;
use tokio::time::Instant;

#[derive(Clone)]
pub(super) struct LocalReplica(pub GroupRef);

impl Replica for LocalReplica {
    fn read<T>(&self, query: impl FnOnce(&State) -> T) -> T {
        query(&self.0.state().read())
    }

    fn now(&self) -> Timestamp {
        self.0.now()
    }
}

#[derive(Default)]
pub(super) struct Outcome {
    /// Log index of the last proposal that was committed.
    pub last_index: u64,
    pub is_rejected: bool,
}

/// Stops at the first proposal that is rejected.
pub(super) async fn commit_all(
    groups: &Groups<LocalReplica>,
    proposals: Vec<Proposal>,
    pace: Option<Pace>,
) -> Result<Outcome, ProposeError> {
    let mut outcome = Outcome::default();
    let count = proposals.len();
    for (number, Proposal { to, mut command, parts }) in proposals.into_iter().enumerate() {
        let target = &groups.get(to).0;
        if let Command::Relay(RelayCommand::Deliver { items, .. }) = &mut command {
            adapt_items(&groups.get(to.other()).0, target, items).await?;
            if items.is_empty() {
                continue;
            }
        }
        let began = Instant::now();
        let receipt = if parts.is_empty() { target.propose(command).await? } else { commit_staged(target, command, parts).await? };
        outcome.last_index = receipt.index;
        if let Err(rejection) = receipt.reply {
            tracing::warn!(group = %target.id(), code = %rejection.code, reason = %rejection.message, "data of the other group was rejected");
            outcome.is_rejected = true;
            break;
        }
        if number + 1 < count
            && let Some(pace) = &pace
            && let Some(pause) = groups.mesh.read(|mesh| pace.pause(mesh, began.elapsed()))
        {
            tokio::time::sleep(pause).await;
        }
    }
    Ok(outcome)
}

async fn commit_staged(group: &GroupRef, command: Command, parts: Vec<Vec<Resource>>) -> Result<Receipt, ProposeError> {
    let mut staging = Staging::new(group);
    let committed = async {
        for part in parts {
            staging.add(part).await.map_err(|error| match error {
                DeployError::Propose(error) => error,
                // The parts of earlier leaders have not expired yet, or these have. The next pass starts again.
                DeployError::Rejected(_) => ProposeError::Busy(STAGED_MAX),
            })?;
        }
        staging.commit(command).await
    };
    let receipt = committed.await;
    staging.discard().await;
    match receipt? {
        Receipt { reply: Err(rejection), .. } if &*rejection.code == "late" => Err(ProposeError::Busy(STAGED_MAX)),
        receipt => Ok(receipt),
    }
}

/// Removes the events that the target does not need, and gives the others the time of its log.
async fn adapt_items(from: &GroupRef, to: &GroupRef, items: &mut Vec<RelayItem>) -> Result<(), ProposeError> {
    let from_stamp = leader_time_if_behind(from).await?;
    let to_stamp = leader_time_if_behind(to).await?;
    let from_now = from.now().max(from_stamp.unwrap_or_default());
    let to_now = to.now().max(to_stamp.unwrap_or_default());
    let target = to.state().read();
    // A replica that is behind does not know all flows that listen.
    if to_stamp.is_none() {
        items.retain(|item| is_relevant(&target, item));
    }
    if target.rules().corrects_relayed_times() {
        items.iter_mut().for_each(|item| convert_time(item, from_now, to_now));
    }
    Ok(())
}

fn is_relevant(to: &State, item: &RelayItem) -> bool {
    match &item.payload {
        RelayPayload::FlowEvent { event } => needs_relayed_event(to, event),
        _ => true,
    }
}

/// Expresses the age of an event of a door in the target's log time. After a leader's clock was ahead, the time of its log stays ahead for a
/// while; without the conversion, all passages would be late in the other group, and start no flow there.
fn convert_time(item: &mut RelayItem, from_now: Timestamp, to_now: Timestamp) {
    if matches!(item.payload, RelayPayload::DeviceEvent { .. } | RelayPayload::FlowEvent { .. } | RelayPayload::AreaQuestion(_)) {
        let offset = LogOffset::of_times(from_now, to_now);
        item.at = offset.convert(item.at).min(to_now);
        item.offset_ms = offset.significant().millis();
    }
}
