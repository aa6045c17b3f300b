//! Gateways in one process, with real sockets, certificates and files. Timeouts only guard against hanging.

mod cluster;
mod group_snapshot;
mod halt;
mod incarnation;
mod membership;
mod planning;
mod readers;
mod snapshots;

use crate::applying::state_machine::StateMachine;
use crate::fatal_error::Failure;
use crate::format::messages;
use crate::log_store::LogStore;
use crate::storage::{Log, SnapshotStore};
use crate::transport::wire;
use crate::types::{LogId, RaftEntry, RaftVote, Types};
use crate::{ProposeError, StartError, Tuning};
use bytes::Bytes;
use cluster::{Cluster, ENGINE, LONG, Sink, command, named, within};
use openraft::StorageError;
use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest};
use openraft::testing::log::{StoreBuilder, Suite};
use spalla_broker::rpc::RpcError;
use spalla_engine::Command;
use spalla_shared::id::{GroupId, NodeId};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_gateways_survive_the_loss_and_return_of_the_leader() {
    let mut cluster = Cluster::start(3, Tuning::default()).await;
    let follower = cluster.other(cluster.leader().await);

    let receipt = cluster.propose(follower, command(101)).await;
    // A gateway sees the commands that were confirmed to it.
    assert!(cluster.group(follower).state().read().nodes.contains_key(&NodeId(101)));
    assert_eq!(cluster.group(follower).state().read().nodes[&NodeId(101)].up_at, receipt.at);
    cluster.agree(receipt.index).await;
    let (leader, term) = within(cluster.stable_leader()).await;
    assert_eq!(cluster.group(leader).members().iter().filter(|member| member.voter).count(), 3);

    cluster.kill(leader);
    let follower = cluster.other(leader);
    let receipt = cluster.propose(follower, command(102)).await;
    let second = cluster.leader().await;
    assert_ne!(second, leader);
    assert!(cluster.group(second).current_leadership().term > term);
    cluster.agree(receipt.index).await;

    cluster.run(leader).await;
    assert_eq!(cluster.running[&NodeId(leader)].boot(), 2);
    let receipt = cluster.propose(leader, command(103)).await;
    cluster.agree(receipt.index).await;
    let nodes: Vec<u64> = cluster.group(leader).state().read().nodes.keys().map(|node| node.0).collect();
    assert_eq!(nodes, [101, 102, 103]);
    // Records of all applied entries reach the sink; those from before the restart twice. `propose` may have committed a command more than
    // once.
    let audit_records = cluster.group(leader).state().read().audit.seq;
    assert_eq!(cluster.sinks[&NodeId(leader)].records_by_entry.lock().values().sum::<usize>() as u64, audit_records);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn followers_replace_a_silent_leader_without_waiting_for_openrafts_clock() {
    // The followers ask for votes one heartbeat interval apart: long enough for any machine.
    let (heartbeat, election_min, election_max) = (Duration::from_secs(1), Duration::from_secs(2), Duration::from_secs(3));
    let mut cluster = Cluster::start(3, Tuning { heartbeat, election_min, election_max, ..Tuning::default() }).await;
    let (leader, _) = within(cluster.stable_leader()).await;
    for mesh in cluster.running.values() {
        mesh.host.replica(&GroupId::mesh()).unwrap().raft.runtime_config().elect(false);
    }
    cluster.kill(leader);
    assert_ne!(within(cluster.stable_leader()).await.0, leader);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn groups_on_one_gateway_are_independent_and_learners_follow() {
    let cluster = Cluster::start(3, Tuning::default()).await;
    let id = GroupId::new("site:hq");
    let voter = cluster.running[&NodeId(1)].group(&id).unwrap();
    let learner = cluster.running[&NodeId(3)].group(&id).unwrap();
    within(voter.leadership().wait_for(|now| now.is_self)).await.unwrap();
    cluster.add_learner(&id, 1, 3).await;
    let receipt = within(voter.propose(command(101))).await.unwrap();
    within(learner.applied().wait_for(|applied| *applied >= receipt.index)).await.unwrap();
    assert!(learner.state().read().nodes.contains_key(&NodeId(101)));
    // Commands proposed at a learner are forwarded to the leader, too.
    within(learner.propose(command(102))).await.unwrap();
    assert!(voter.state().read().nodes.contains_key(&NodeId(102)));
    let members: Vec<_> = voter.members().iter().map(|member| (member.node.0, member.voter)).collect();
    assert_eq!(members, [(1, true), (3, false)]);
    let receipt = cluster.propose(2, command(201)).await;
    cluster.agree(receipt.index).await;
    assert!(!cluster.group(1).state().read().nodes.contains_key(&NodeId(101)), "groups do not mix");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_commands_survive_a_restart_of_all_gateways() {
    let mut cluster = Cluster::start(3, Tuning::default()).await;
    let leader = cluster.leader().await;
    let group = cluster.group(cluster.other(leader));
    let proposals = (200..400).map(|number| {
        let group = group.clone();
        tokio::spawn(async move { (number, group.propose(command(number)).await) })
    });
    let mut acknowledged = Vec::new();
    for proposal in proposals.collect::<Vec<_>>() {
        match within(proposal).await.unwrap() {
            (number, Ok(_)) => acknowledged.push(number),
            // During an election: the command may be committed or not.
            (_, Err(ProposeError::NoQuorum(_) | ProposeError::Unknown)) => {}
            (_, Err(error)) => panic!("{error}"),
        }
    }
    assert!(!acknowledged.is_empty());
    drop(group);
    for id in 1..=3 {
        cluster.kill(id);
    }
    for id in 1..=3 {
        cluster.run(id).await;
    }
    let receipt = cluster.propose(2, command(500)).await;
    cluster.agree(receipt.index).await;
    let group = cluster.group(1);
    let state = group.state().read();
    assert!(acknowledged.iter().all(|number| state.nodes.contains_key(&NodeId(*number))));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_quorum_commands_are_rejected_and_reads_are_marked_stale() {
    let mut cluster = Cluster::start(3, Tuning::default()).await;
    let leader = cluster.leader().await;
    let receipt = cluster.propose(leader, command(101)).await;
    cluster.agree(receipt.index).await;
    let follower = cluster.other(leader);
    // The leader is the one that stays: the harder case, because it still considers itself the leader.
    for id in (1..=3).filter(|id| *id != leader) {
        cluster.kill(id);
    }
    let isolated = cluster.group(leader);
    within(isolated.leadership().wait_for(|now| !now.is_self)).await.unwrap();
    assert_eq!(within(isolated.propose(command(102))).await, Err(ProposeError::NoQuorum("mesh".into())));
    assert_eq!(isolated.state().read().nodes.len(), 1);
    let fresh = isolated.freshness();
    assert!(fresh.leader_seen_ms.is_some_and(|age| age >= 600), "{fresh:?}");

    // With a quorum again, new commands are committed, and the rejected one is not.
    cluster.run(follower).await;
    let receipt = cluster.propose(follower, command(103)).await;
    cluster.agree(receipt.index).await;
    assert!(!isolated.state().read().nodes.contains_key(&NodeId(102)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn follower_that_lags_too_far_gets_a_snapshot() {
    let tuning = Tuning { snapshot_every: 40, snapshot_keep: 5, ..Tuning::default() };
    let mut cluster = Cluster::start(3, tuning).await;
    let leader = cluster.leader().await;
    let late = cluster.other(leader);
    let receipt = cluster.propose(late, command(101)).await;
    cluster.agree(receipt.index).await;
    cluster.kill(late);

    // Large enough for more than one chunk.
    let large = "v".repeat(8 * 1024);
    for number in 200..300 {
        cluster.propose(leader, named(number, &large)).await;
    }
    let purged = |cluster: &Cluster| {
        let replica = cluster.running[&NodeId(leader)].host.replica(&GroupId::mesh()).unwrap();
        replica.with_metrics(|metrics| metrics.purged.map_or(0, |id| id.index))
    };
    within(async {
        while purged(&cluster) <= receipt.index + 1 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
    // Read this first: both values keep growing.
    let purged_to = purged(&cluster);
    assert!(*cluster.sinks[&NodeId(leader)].flushed.lock() >= purged_to, "the log was purged before the history was flushed");

    cluster.run(late).await;
    let receipt = cluster.propose(late, command(301)).await;
    cluster.agree(receipt.index).await;
    assert_eq!(cluster.group(late).state().read().nodes.len(), 102);
    // The next start loads the snapshot.
    cluster.kill(late);
    cluster.run(late).await;
    let receipt = cluster.propose(late, command(302)).await;
    cluster.agree(receipt.index).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshot_may_end_with_an_entry_without_records() {
    let tuning = Tuning { snapshot_every: 10, snapshot_keep: 5, ..Tuning::default() };
    let mut cluster = Cluster::start(1, tuning).await;
    for _ in 0..40 {
        cluster.propose(1, Command::TimersDue).await;
    }
    let replica = cluster.running[&NodeId(1)].host.replica(&GroupId::mesh()).unwrap();
    within(async {
        while replica.with_metrics(|metrics| metrics.purged.is_none()) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
    assert_eq!(*cluster.running[&NodeId(1)].failure().borrow(), None);
    drop(replica);
    cluster.kill(1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wiped_gateway_cannot_start_with_its_old_node_id() {
    let mut cluster = Cluster::start(3, Tuning::default()).await;
    let leader = cluster.leader().await;
    let wiped = cluster.other(leader);
    let receipt = cluster.propose(wiped, command(wiped)).await;
    cluster.agree(receipt.index).await;
    cluster.kill(wiped);
    std::fs::remove_dir_all(cluster.root.path().join(wiped.to_string())).unwrap();
    for _ in 0..2 {
        let error = cluster.try_run(wiped).await.unwrap_err();
        assert!(matches!(error, StartError::Wiped { node, .. } if node == NodeId(wiped)), "{error}");
    }
    let receipt = cluster.propose(leader, command(105)).await;
    cluster.agree(receipt.index).await;
}

/// Gateway 2 has data, but lacks the record of gateway 3. The entries that 3 has acknowledged exist at gateway 1 only, so 2 must not be
/// elected with the vote of 3.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wiped_gateway_does_not_vote_while_no_gateway_knows_whether_it_is_new() {
    let mut cluster = Cluster::start(3, Tuning::default()).await;
    let receipt = cluster.propose(1, command(101)).await;
    cluster.agree(receipt.index).await;
    cluster.kill(2);
    cluster.propose(1, command(3)).await;
    cluster.kill(1);
    cluster.kill(3);
    std::fs::remove_dir_all(cluster.root.path().join("3")).unwrap();

    let mut wiped = Box::pin(cluster.launch(3));
    cluster.run(2).await;
    let started = tokio::time::timeout(Duration::from_secs(6), &mut wiped).await;
    assert!(started.is_err(), "the wiped gateway has started");
    cluster.run(1).await;
    let error = within(wiped).await.err().unwrap();
    assert!(matches!(error, StartError::Wiped { node: NodeId(3), .. }), "{error}");
    let receipt = cluster.propose(2, command(102)).await;
    cluster.agree(receipt.index).await;
    assert_eq!(cluster.group(2).state().read().nodes.keys().map(|node| node.0).collect::<Vec<_>>(), [3, 101, 102]);
}

/// After a power cut with two broken disks, gateway 3 has the only copy of the data, and is the last one to start.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_wiped_gateways_never_start_a_new_mesh_in_place_of_the_one_that_the_third_has() {
    let mut cluster = Cluster::start(3, Tuning::default()).await;
    for node in [1, 2] {
        let receipt = cluster.propose(3, command(node)).await;
        cluster.agree(receipt.index).await;
    }
    for id in 1..=3 {
        cluster.kill(id);
    }
    for wiped in ["1", "2"] {
        std::fs::remove_dir_all(cluster.root.path().join(wiped)).unwrap();
    }

    let mut wiped = [1, 2].map(|id| Box::pin(cluster.launch(id)));
    let any = futures::future::select_all(wiped.iter_mut());
    assert!(tokio::time::timeout(Duration::from_secs(6), any).await.is_err(), "a wiped gateway has started without the third one");
    cluster.run(3).await;
    for start in wiped {
        let error = within(start).await.err().unwrap();
        assert!(matches!(error, StartError::Wiped { peer: NodeId(3), .. }), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_mesh_starts_with_a_majority_if_the_operator_confirms_it_and_the_last_gateway_joins_later() {
    let mut cluster = Cluster::create(3, Tuning::default());
    cluster.is_confirmed_new = true;
    let first = cluster.launch(1);
    cluster.run(2).await;
    cluster.running.insert(NodeId(1), within(first).await.unwrap());
    let receipt = cluster.propose(1, command(101)).await;
    cluster.agree(receipt.index).await;
    cluster.run(3).await;
    let receipt = cluster.propose(3, command(102)).await;
    cluster.agree(receipt.index).await;
}

/// With the key of one gateway, a thief could otherwise depose every leader, or become the leader in the name of another gateway.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn raft_requests_are_accepted_only_in_the_name_of_the_certificate() {
    let cluster = Cluster::start(3, Tuning::default()).await;
    let (leader, term) = within(cluster.stable_leader()).await;
    let thief = cluster.other(leader);
    let victim = 6 - leader - thief;
    let forged = |node| RaftVote::new(term + 100, node);
    let send = async |method: &str, body: Bytes| within(cluster.running[&NodeId(thief)].call(NodeId(leader), method, body, LONG)).await;
    let mesh = GroupId::mesh();
    let vote = || wire::encode_request(&mesh, NodeId(leader), messages::VoteRequest::from(VoteRequest::<Types>::new(forged(victim), None)));
    let append = AppendEntriesRequest::<Types> { vote: forged(victim), prev_log_id: None, entries: Vec::new(), leader_commit: None };
    let transfer = TransferLeaderRequest::<Types>::new(forged(victim), leader, None);
    for (method, body) in [
        (wire::VOTE, vote()),
        (wire::PRE_VOTE, vote()),
        (wire::APPEND, wire::encode_request(&mesh, NodeId(leader), messages::AppendRequest::from(append))),
        (wire::TRANSFER_LEADER, wire::encode_request(&mesh, NodeId(leader), messages::TransferRequest::from(transfer))),
    ] {
        let response = send(method, body).await;
        assert!(matches!(&response, Err(RpcError::Rejected(reason)) if reason.contains("in the name of")), "{method}: {response:?}");
    }
    assert_eq!(cluster.stable_leader().await, (leader, term), "the forged requests changed nothing");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn followers_learn_of_commits_before_the_next_heartbeat() {
    let heartbeat = Duration::from_secs(2);
    let tuning = Tuning { heartbeat, election_min: Duration::from_secs(5), election_max: Duration::from_secs(6), ..Tuning::default() };
    let cluster = Cluster::start(3, tuning).await;
    let leader = cluster.leader().await;
    let follower = cluster.other(leader);
    cluster.propose(follower, command(100)).await;
    let began = std::time::Instant::now();
    for number in 101..121 {
        cluster.propose(follower, command(number)).await;
    }
    let each = began.elapsed() / 20;
    println!("latency of a command proposed at a follower, until applied there: {each:?}");
    assert!(each < heartbeat / 2, "{each:?}: commits wait for heartbeats");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_corrupt_snapshot_stops_the_gateway() {
    let mut cluster = Cluster::start(1, Tuning::default()).await;
    cluster.propose(1, command(101)).await;
    cluster.kill(1);

    let folder = cluster.root.path().join("1/snapshots/mesh");
    std::fs::write(folder.join("00000000000000000009.snapshot"), b"SPALLASN broken").unwrap();
    let error = cluster.try_run(1).await.unwrap_err();
    assert!(matches!(error, StartError::Snapshot(_)) && error.to_string().contains("corrupt"), "{error}");
}

/// The time of a log never goes back: all grants would end.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_whose_clock_is_a_year_ahead_does_not_change_the_time_of_the_mesh() {
    const YEAR_MS: u64 = 365 * 24 * 60 * 60 * 1000;
    let cluster = Cluster::start(3, Tuning::default()).await;
    cluster.propose(1, command(101)).await;
    let leader = cluster.leader().await;
    cluster.running[&NodeId(leader)].host.peers.clock.skew_ms.store(YEAR_MS, std::sync::atomic::Ordering::Relaxed);
    let receipt = cluster.propose(leader, command(102)).await;
    let ahead_ms = receipt.at.since(spalla_broker::clock::wall_now());
    assert!(ahead_ms < 60_000, "{ahead_ms} ms ahead");
    assert!(cluster.group(leader).now().since(spalla_broker::clock::wall_now()) < 60_000);
}

struct Stores;

impl StoreBuilder<Types, LogStore, StateMachine, (TempDir, Log)> for Stores {
    async fn build(&self) -> Result<((TempDir, Log), LogStore, StateMachine), StorageError<Types>> {
        let root = tempfile::tempdir().unwrap();
        let (log, store, machine) = stores(root.path());
        Ok(((root, log), store, machine))
    }
}

fn stores(root: &Path) -> (Log, LogStore, StateMachine) {
    let log = Log::open(root, Failure::new()).unwrap();
    let store = LogStore::open(log.group(&GroupId::mesh())).unwrap();
    let snapshots = SnapshotStore::open(root, &GroupId::mesh()).unwrap();
    let machine = StateMachine::open(GroupId::mesh(), store.clone(), snapshots, ENGINE, Arc::new(Sink::default()), Failure::new()).unwrap();
    (log, store, machine)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn log_store_and_state_machine_pass_openrafts_test_suite() {
    Suite::<Types, LogStore, StateMachine, Stores, (TempDir, Log)>::test_all(Stores).await.unwrap();
}

/// A truncation is stored as a marker until the next append. Both the marker and later appends must survive a restart.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn truncated_entries_do_not_return_after_a_restart() {
    use openraft::entry::RaftEntry as _;
    use openraft::storage::{RaftLogStorage, RaftLogStorageExt};
    let id = LogId::new_term_index;
    let entry = |term, index| RaftEntry::new_blank(id(term, index));
    let append =
        async |store: &mut LogStore, entries: Vec<RaftEntry>| RaftLogStorageExt::<Types>::blocking_append(store, entries).await.unwrap();
    let root = tempfile::tempdir().unwrap();

    let (log, mut store, _machine) = stores(root.path());
    append(&mut store, (0..10).map(|index| entry(1, index)).collect()).await;
    RaftLogStorage::<Types>::truncate_after(&mut store, Some(id(1, 5))).await.unwrap();
    log.close();
    let (log, mut store, _machine) = stores(root.path());
    assert_eq!(store.last(), Some(id(1, 5)));
    assert_eq!(store.entries(0, 100, usize::MAX).await.unwrap().len(), 6);
    append(&mut store, vec![entry(2, 6), entry(2, 7)]).await;
    store.purge_to(id(1, 3)).await.unwrap();
    log.close();
    let (_log, store, _machine) = stores(root.path());
    assert_eq!(store.last(), Some(id(2, 7)));
    let found: Vec<_> = store.entries(0, 100, usize::MAX).await.unwrap().into_iter().map(|entry| entry.log_id).collect();
    assert_eq!(found, [id(1, 4), id(1, 5), id(2, 6), id(2, 7)]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_state_of_a_follower_that_is_behind_is_stale_despite_contact_with_the_leader() {
    let cluster = Cluster::start(3, Tuning::default()).await;
    let leader = cluster.leader().await;
    let follower = cluster.other(leader);
    let group = cluster.group(follower);
    let wait_until_stale_is = async |is_stale: bool| {
        while group.state_freshness().stale != is_stale || group.freshness().stale {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    within(wait_until_stale_is(false)).await;
    let gate = cluster.sinks[&NodeId(follower)].gate.lock().await;
    for number in [1, 2] {
        cluster.propose(leader, command(number)).await;
    }
    within(wait_until_stale_is(true)).await;
    drop(gate);
    within(wait_until_stale_is(false)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_that_is_behind_stays_so_when_it_becomes_the_leader() {
    let cluster = Cluster::start(3, Tuning::default()).await;
    let leader = cluster.leader().await;
    let follower = cluster.other(leader);
    let replica = |node: u64| cluster.running[&NodeId(node)].host.replica(&GroupId::mesh()).unwrap();
    let group = cluster.group(follower);
    let wait_until_behind_is = async |is_behind: bool| {
        while group.is_behind() != is_behind {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    within(wait_until_behind_is(false)).await;
    let gate = cluster.sinks[&NodeId(follower)].gate.lock().await;
    for number in [1, 2] {
        cluster.propose(leader, command(number)).await;
    }
    within(wait_until_behind_is(true)).await;
    within(async {
        while replica(follower).route() != crate::replica::Route::Local {
            for other in (1..=3).filter(|node| *node != follower) {
                replica(other).raft.trigger().transfer_leader(follower).await.unwrap();
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    })
    .await;
    assert!(!group.state().read().nodes.contains_key(&NodeId(2)));
    assert!(group.is_behind());
    drop(gate);
    within(wait_until_behind_is(false)).await;
}
