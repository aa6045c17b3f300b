//! Decides whether a gateway with an empty data folder may start. If it has been in this mesh before, its disk was wiped: it has lost its
//! votes and log entries, and under its old id it could undo what a quorum confirmed. Only the other gateways know whether that is so, and
//! they may be starting at the same time, for example after a power failure. So the gateway waits until their reports are sufficient.

use crate::error::StartError;
use crate::replica_host::ReplicaHost;
use crate::transport::peers::Gateway;
use crate::transport::wire::{self, StartReport};
use spalla_shared::id::{GroupId, NodeId};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// Time for the other gateways to report in one round. Spent only if one of them does not respond: it may be the only one that knows.
const ROUND_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause between two rounds.
const ROUND_PAUSE: Duration = Duration::from_millis(100);
/// Interval between the log messages of a gateway that waits.
const MESSAGE_INTERVAL: Duration = Duration::from_secs(30);

/// How a mesh starts for the first time.
#[derive(Clone, Copy, Debug, Default)]
pub struct Founding<'a> {
    /// Empty if this gateway joined an existing mesh.
    pub voters: &'a [NodeId],
    /// The operator has confirmed that the mesh never ran. A majority of the voters is then sufficient.
    pub is_confirmed: bool,
}

/// Returns when this gateway may start with an empty data folder: the mesh has no record of it, or the mesh is new. Waits as long as neither
/// is certain.
pub async fn wait_until_allowed(host: &ReplicaHost, gateways: &[Gateway], founding: Founding<'_>) -> Result<(), StartError> {
    let others: Vec<NodeId> = gateways.iter().map(|gateway| gateway.node).filter(|node| *node != host.node).collect();
    if others.is_empty() {
        return Ok(());
    }
    let mut next_message = Instant::now() + ROUND_TIMEOUT * 2;
    loop {
        let reports = futures::future::join_all(others.iter().map(|peer| request_report(host, *peer))).await;
        let mut reports: BTreeMap<NodeId, StartReport> = reports.into_iter().flatten().collect();
        if let Some(reason) = host.peers.evicted().borrow().clone() {
            return Err(StartError::Removed(reason));
        }
        reports.insert(host.node, StartReport::EmptyLog);
        if let Some(decision) = decide(host.node, founding, &reports) {
            return decision;
        }
        if Instant::now() >= next_message {
            next_message = Instant::now() + MESSAGE_INTERVAL;
            let unreachable: Vec<u64> = others.iter().filter(|node| !reports.contains_key(node)).map(|node| node.0).collect();
            tracing::warn!(
                ?unreachable,
                "this gateway has no data, and starts when the others confirm that it is new. Start the unreachable gateways: one of them may \
                 have the only copy of the mesh's data. Only if this mesh has never run, start this gateway with `spalla run --new-mesh`"
            );
        }
        tokio::time::sleep(ROUND_PAUSE).await;
    }
}

async fn request_report(host: &ReplicaHost, peer: NodeId) -> Option<(NodeId, StartReport)> {
    let request = wire::encode_request(&GroupId::mesh(), peer, ());
    let response = host.peers.call(peer, |connections| &connections.calls, wire::START_REPORT, request, ROUND_TIMEOUT).await;
    Some((peer, response.and_then(|bytes| wire::decode_response(&bytes)).ok()?))
}

/// `None` if the reports are not sufficient.
fn decide(node: NodeId, founding: Founding, reports: &BTreeMap<NodeId, StartReport>) -> Option<Result<(), StartError>> {
    let started =
        reports.iter().find_map(|(peer, report)| if let StartReport::Started(boot) = report { Some((*peer, *boot)) } else { None });
    if let Some((peer, boot)) = started {
        return Some(Err(StartError::Wiped { node, peer, boot }));
    }
    let is_allowed = reports.values().any(|report| *report == StartReport::NeverStarted) || is_new_mesh(node, founding, reports);
    is_allowed.then_some(Ok(()))
}

/// Whether the mesh never ran: no voter has an entry, and no gateway that responds has any. A majority with empty logs does not prove it: after
/// the loss of two disks, the third voter may have all data, and would find a new mesh in its place. This gateway's own empty log proves
/// nothing, so at least one other gateway must respond.
fn is_new_mesh(node: NodeId, founding: Founding, reports: &BTreeMap<NodeId, StartReport>) -> bool {
    let Founding { voters, is_confirmed } = founding;
    let is_empty = |node: &NodeId| reports.get(node) == Some(&StartReport::EmptyLog);
    let has_data = reports.values().any(|report| *report == StartReport::HasData);
    let other_is_empty = reports.keys().any(|peer| *peer != node && is_empty(peer));
    let empty = voters.iter().filter(|voter| is_empty(voter)).count();
    let is_sufficient = if is_confirmed { empty > voters.len() / 2 } else { !voters.is_empty() && empty == voters.len() };
    !has_data && other_is_empty && is_sufficient
}

#[cfg(test)]
mod tests {
    use super::*;
    use StartReport::{EmptyLog, HasData, NeverStarted, Started};

    /// Whether gateway 3 may start. It reports an empty log itself.
    fn is_allowed(is_confirmed: bool, voters: &[u64], others: &[(u64, StartReport)]) -> Option<bool> {
        let voters: Vec<NodeId> = voters.iter().copied().map(NodeId).collect();
        let reports = others.iter().copied().chain([(3, EmptyLog)]).map(|(node, report)| (NodeId(node), report));
        decide(NodeId(3), Founding { voters: &voters, is_confirmed }, &reports.collect()).map(|decision| decision.is_ok())
    }

    #[test]
    fn start_is_allowed_when_the_mesh_is_new_or_its_leader_has_no_record() {
        for is_confirmed in [false, true] {
            let is_allowed = |voters: &[u64], others: &[(u64, StartReport)]| is_allowed(is_confirmed, voters, others);
            assert_eq!(is_allowed(&[1, 2, 3], &[(1, EmptyLog), (2, EmptyLog)]), Some(true));
            assert_eq!(is_allowed(&[1, 2, 3], &[(1, NeverStarted), (2, HasData)]), Some(true));
            assert_eq!(is_allowed(&[1, 2, 3], &[(1, EmptyLog), (2, Started(4))]), Some(false));
            // Gateway 2 may have entries that the other voters have lost.
            assert_eq!(is_allowed(&[1, 2, 3], &[(1, EmptyLog), (2, HasData)]), None);
            assert_eq!(is_allowed(&[1, 2, 3], &[]), None);
            assert_eq!(is_allowed(&[1, 2, 3, 4, 5], &[(1, EmptyLog)]), None);
            // The only voter has lost everything if gateway 4, a learner, has data.
            assert_eq!(is_allowed(&[3], &[]), None);
            assert_eq!(is_allowed(&[3], &[(4, EmptyLog)]), Some(true));
            // It joined an existing mesh.
            assert_eq!(is_allowed(&[], &[(1, EmptyLog), (2, EmptyLog)]), None);
        }
    }

    #[test]
    fn majority_without_data_starts_a_new_mesh_only_if_an_operator_confirms_that_it_never_ran() {
        let two_of_three = |is_confirmed| is_allowed(is_confirmed, &[1, 2, 3], &[(1, EmptyLog)]);
        assert_eq!(two_of_three(false), None, "gateway 2 may have the only copy of the data");
        assert_eq!(two_of_three(true), Some(true));
    }
}
