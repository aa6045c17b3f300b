use super::cluster::{Cluster, command, within};
use crate::Tuning;
use futures::FutureExt;
use spalla_shared::id::{GroupId, NodeId};
use std::collections::BTreeSet;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_change_from_one_voter_to_three_is_completed_so_that_the_first_may_fail() {
    let (mut cluster, group) = (Cluster::start(3, Tuning::default()).await, GroupId::mesh());
    let first = cluster.leader().await;
    let (one, three) = (BTreeSet::from([NodeId(first)]), BTreeSet::from([1, 2, 3].map(NodeId)));
    within(async {
        while cluster.running[&NodeId(cluster.leader().await)].set_voters(&group, &one).await.is_err() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        while cluster.group(first).members().iter().all(|member| member.voter) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        while !cluster.group(first).members().iter().all(|member| member.voter) {
            // Dropped after it has asked for the first of the two log entries.
            drop(cluster.running[&NodeId(cluster.leader().await)].set_voters(&group, &three).now_or_never());
            tokio::time::sleep(5 * POLL_INTERVAL).await;
        }
        while cluster.group(first).is_membership_changing() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    })
    .await;
    cluster.kill(first);
    let receipt = cluster.propose(cluster.other(first), command(101)).await;
    cluster.agree(receipt.index).await;
}
