//! Skips the entry at which a group is halted, on request of an operator, and hands leadership over if only some gateways are halted.

use crate::applying::halt::{ApplyProgress, Halt};
use crate::error::GroupError;
use crate::group::PROPOSE_TIMEOUT;
use crate::mesh::Mesh;
use crate::replica::{Replica, Route};
use crate::transport::wire;
use crate::types::{ApplyResponse, NO_NODE, Proposal, RawBytes};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, RaftError};
use spalla_engine::Command;
use spalla_engine::command::SkippedEntry;
use spalla_engine::core::semantics;
use spalla_shared::id::{Actor, GroupId, NodeId};
use spalla_shared::semantics::SKIPPED_ENTRIES;
use std::sync::Arc;
use std::time::Duration;

/// Time for the other gateways to report their progress.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(1);

/// An operator's request.
#[derive(Clone, Debug)]
pub struct SkipRequest {
    pub index: u64,
    pub reason: Arc<str>,
    /// Also if a gateway does not respond. If it has applied the entry, it must join again.
    pub force: bool,
    pub by: Actor,
}

impl Mesh {
    /// Skips the entry at which `group` is halted. Leader only. Refused if any gateway has applied it.
    pub async fn skip_entry(&self, group: &GroupId, request: SkipRequest) -> Result<(), GroupError> {
        let replica = self.host.replica(group).ok_or_else(|| GroupError::NoGroup(group.clone()))?;
        if replica.route() != Route::Local {
            return Err(GroupError::NotLeader);
        }
        let refuse = |reason: String| Err(GroupError::Refused(reason));
        let index = request.index;
        let suspect = match replica.view.halt() {
            Some(Halt { index: halted, suspect, .. }) if halted == index => suspect,
            Some(halt) => return refuse(format!("group `{group}` is halted at log entry {}, not at {index}", halt.index)),
            None => return refuse(format!("group `{group}` is not halted")),
        };
        let supported = semantics::require(&replica.view.state.read(), SKIPPED_ENTRIES);
        if let Err(rejection) = supported {
            return refuse(format!("cannot skip an entry of group `{group}`: {}", rejection.message));
        }
        for (node, progress) in replica.progress_of_others().await {
            match progress {
                Some(progress) if progress.applied >= index => {
                    return refuse(format!(
                        "gateway {node} has applied log entry {index}: do not skip it, but install the version of gateway {node} on the others"
                    ));
                }
                Some(ApplyProgress { halt: Some(halt), .. }) if halt.index == index => {}
                // Its build may be able to apply the entry.
                Some(_) if !request.force => {
                    return refuse(format!("gateway {node} has not reached log entry {index} yet: retry in a few seconds, or use --force"));
                }
                None if !request.force => {
                    return refuse(format!(
                        "gateway {node} does not respond, and may have applied log entry {index}: start or remove it, or use --force"
                    ));
                }
                _ => {}
            }
        }
        replica.peers.clock.wait_ready().await;
        let SkipRequest { reason, by, .. } = request;
        let command = Command::SkipEntry(SkippedEntry { index, suspect, reason, by });
        let proposal = Proposal { at: replica.next_timestamp(), command: RawBytes(command.to_bytes().into()), span: None };
        match tokio::time::timeout(PROPOSE_TIMEOUT, replica.raft.client_write(proposal)).await {
            Ok(Ok(written)) if matches!(written.response(), ApplyResponse(Some(_))) => Ok(()),
            Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_)))) => Err(GroupError::NotLeader),
            Ok(_) => Err(GroupError::Failed("the outcome is unknown; check `spalla mesh status`".into())),
            Err(_) => Err(GroupError::Timeout),
        }
    }
}

impl Replica {
    pub fn apply_progress(&self) -> ApplyProgress {
        ApplyProgress { applied: self.view.applied_index(), halt: self.view.halt() }
    }

    /// `None` for a member that does not respond.
    async fn progress_of_others(&self) -> Vec<(NodeId, Option<ApplyProgress>)> {
        let members: Vec<NodeId> = self.raft.metrics().borrow_watched().membership_config.nodes().map(|(id, _)| NodeId(*id)).collect();
        let others = members.into_iter().filter(|node| *node != self.node && node.0 != NO_NODE);
        let requests = others.map(async |node| {
            let request = wire::encode_request(&self.id, node, ());
            let response = self.peers.call(node, |connections| &connections.calls, wire::APPLY_PROGRESS, request, PROGRESS_TIMEOUT).await;
            (node, response.and_then(|bytes| wire::decode_response(&bytes)).ok())
        });
        futures::future::join_all(requests).await
    }

    /// Transfers leadership to a voter that can apply the entry at which this leader is halted: its build may be newer.
    pub async fn hand_over_if_halted(&self) {
        let Some(halt) = self.view.halt().filter(|_| self.route() == Route::Local) else { return };
        let voters: Vec<u64> = self.with_metrics(|metrics| metrics.membership_config.membership().voter_ids().collect());
        let can_apply = |progress: &Option<ApplyProgress>| progress.as_ref().is_some_and(|progress| progress.applied >= halt.index);
        let others = self.progress_of_others().await;
        if let Some((node, _)) = others.iter().find(|(node, progress)| voters.contains(&node.0) && can_apply(progress)) {
            tracing::warn!(group = %self.id, to = %node, "transferring leadership, because this gateway is halted");
            drop(self.raft.trigger().transfer_leader(node.0).await);
        }
    }
}
