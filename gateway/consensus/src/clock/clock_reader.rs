//! Reads the clocks of the other gateways for [`AgreedClock`](crate::clock::agreed_clock::AgreedClock).

use crate::clock::agreed_clock::{Reading, References};
use crate::replica::Replica;
use crate::replica_host::ReplicaHost;
use crate::transport::wire;
use crate::types::NO_NODE;
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::time::Timestamp;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Interval at which the clocks of the other gateways are read.
const READ_INTERVAL: Duration = Duration::from_secs(10);
/// The same while the own clock is not used.
const UNSETTLED_READ_INTERVAL: Duration = Duration::from_secs(1);
/// The same after the start, until most of them have responded, and how often.
const FIRST_READ_INTERVAL: Duration = Duration::from_millis(100);
const FIRST_READS_MAX: u32 = 3;
/// From a jump of the own clock to the next read, and so the least time between two reads. Clocks that are set together have all jumped by
/// then.
const STEP_READ_DELAY: Duration = Duration::from_millis(100);
const READ_TIMEOUT: Duration = Duration::from_secs(1);
/// A learner that is down delays the first entry after a start by this much.
const FIRST_LEARNER_TIMEOUT: Duration = Duration::from_millis(250);
/// Learners are read as well until there are this many clocks, so that a mesh with one voter has a second opinion.
const CLOCKS_WANTED: usize = 5;

/// Reads the clocks of other members of the mesh group. Runs until the mesh's runtime ends.
pub async fn read_other_clocks(host: Arc<ReplicaHost>) {
    let clock = &host.peers.clock;
    let mut reads = 0;
    loop {
        let (voters, learners) = list_members(&host);
        let (mut others, of_learners) =
            tokio::join!(read_clocks(&host, &voters, READ_TIMEOUT), read_clocks(&host, &learners, FIRST_LEARNER_TIMEOUT));
        let has_most_voters = others.len() + 1 > voters.len() / 2;
        others.extend(of_learners);
        reads += u32::from(!voters.is_empty());
        // There are no voters before a new mesh has started.
        if !voters.is_empty() && (has_most_voters || reads >= FIRST_READS_MAX) {
            clock.set_references(References { others, logged: find_logged_time(&host) });
            break;
        }
        tokio::time::sleep(FIRST_READ_INTERVAL).await;
    }
    tokio::time::sleep(UNSETTLED_READ_INTERVAL).await;
    loop {
        let (voters, learners) = list_members(&host);
        let others = read_clocks(&host, &[voters, learners].concat(), READ_TIMEOUT).await;
        clock.set_references(References { others, logged: find_logged_time(&host) });
        let time = clock.read();
        if time.doubt.is_some() || time.is_own_clock_refused() {
            tokio::time::sleep(UNSETTLED_READ_INTERVAL).await;
        } else if tokio::time::timeout(READ_INTERVAL, clock.wait_step()).await.is_ok() {
            tokio::time::sleep(STEP_READ_DELAY).await;
        }
    }
}

/// The voters and the learners of the mesh group whose clocks count.
fn list_members(host: &ReplicaHost) -> (Vec<NodeId>, Vec<NodeId>) {
    let Some(mesh) = host.replica(&GroupId::mesh()) else { return Default::default() };
    mesh.with_metrics(|metrics| {
        let membership = metrics.membership_config.membership();
        let voters: Vec<NodeId> = membership.voter_ids().map(NodeId).collect();
        let learners: Vec<NodeId> = membership.non_write_voter_ids().map(NodeId).take(CLOCKS_WANTED.saturating_sub(voters.len())).collect();
        (voters, learners)
    })
}

async fn read_clocks(host: &ReplicaHost, members: &[NodeId], timeout: Duration) -> Vec<Reading> {
    let others = members.iter().copied().filter(|node| *node != host.node && node.0 != NO_NODE);
    let readings: Vec<_> = others.map(|node| read_clock(host, node, timeout)).collect();
    futures::future::join_all(readings).await.into_iter().flatten().collect()
}

async fn read_clock(host: &ReplicaHost, node: NodeId, timeout: Duration) -> Option<Reading> {
    let sent = Instant::now();
    let request = wire::encode_request(&GroupId::mesh(), node, ());
    let response = host.peers.call(node, |connections| &connections.calls, wire::CLOCK, request, timeout).await;
    let time: Timestamp = wire::decode_response(&response.ok()?).ok()?;
    // A process that was paused gets its response after the timeout, and the reading would be off by half of the pause.
    let round_trip = sent.elapsed();
    (round_trip <= timeout).then(|| Reading { time, at: sent + round_trip / 2 })
}

fn find_logged_time(host: &ReplicaHost) -> Timestamp {
    let replicas: Vec<Arc<Replica>> = host.replicas.read().values().cloned().collect();
    replicas.iter().map(|replica| replica.view.state.read().time_of_day()).max().unwrap_or_default()
}
