//! Entries that panic. The real engine, with a version of a gateway that makes it panic halfway through an entry.

use super::cluster::{Cluster, Sink, command, named, within};
use crate::offline_recovery::{self, Survivor};
use crate::{Engine, GroupError, ProposeError, SkipRequest, Tuning};
use spalla_engine::command::MemberCommand;
use spalla_engine::{ApplyOutput, Command, Entry, State};
use spalla_shared::id::{Actor, GroupId, NodeId, SiteId};
use spalla_shared::semantics::VERSION;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::Notify;

const PANICS: Engine = Engine { apply: apply_or_panic, supported_semantics: VERSION };
const CORRECTED: Engine = Engine { apply: spalla_engine::apply, supported_semantics: VERSION };

fn apply_or_panic(state: &mut State, entry: &Entry) -> ApplyOutput {
    let output = spalla_engine::apply(state, entry);
    if let Command::NodeUp { version, .. } = &entry.command {
        assert_ne!(&**version, "poison", "panic requested by the test");
    }
    output
}

/// Three gateways with the newest semantics in force.
async fn cluster() -> Cluster {
    let cluster = Cluster::start_with(3, Tuning::default(), PANICS).await;
    for node in 1..=3 {
        cluster.propose(node, command(node)).await;
        cluster.propose(node, Command::ReportSemantics { node: NodeId(node), semantics: VERSION }).await;
    }
    let receipt = cluster.propose(1, Command::EnableSemantics { version: VERSION }).await;
    assert!(receipt.reply.is_ok(), "{receipt:?}");
    cluster
}

/// Waits until the gateway `node` is halted, and returns the index.
async fn halted(cluster: &Cluster, node: u64) -> u64 {
    within(async {
        loop {
            if let Some(halt) = cluster.group(node).halt() {
                assert!(halt.reason.contains("panic requested"), "{halt:?}");
                return halt.index;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await
}

/// Asks each gateway, like an operator whose request is passed to the leader.
async fn skip(cluster: &Cluster, index: u64, force: bool) -> Result<(), GroupError> {
    let request = SkipRequest { index, reason: "test".into(), force, by: "user:olga".into() };
    within(async {
        loop {
            for mesh in cluster.running.values() {
                match mesh.skip_entry(&GroupId::mesh(), request.clone()).await {
                    Err(GroupError::NotLeader) => {}
                    result => return result,
                }
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_entry_that_panics_halts_the_group_until_an_operator_skips_it() {
    let mut cluster = cluster().await;
    let (stop, committed) = (Arc::new(AtomicBool::new(false)), Arc::new(Notify::new()));
    let load = (1..=3).map(|node| {
        let (group, stop, committed) = (cluster.group(node), stop.clone(), committed.clone());
        tokio::spawn(async move {
            while !stop.load(Ordering::Relaxed) {
                match group.propose(command(100 + node)).await {
                    Ok(_) => committed.notify_one(),
                    Err(_) => tokio::time::sleep(Duration::from_millis(20)).await,
                }
            }
        })
    });
    let load: Vec<_> = load.collect();
    within(committed.notified()).await;
    let leader = cluster.leader().await;
    let poisoned = within(cluster.group(cluster.other(leader)).propose(named(666, "poison"))).await;
    assert!(matches!(poisoned, Err(ProposeError::Unknown | ProposeError::Halted(_))), "{poisoned:?}");

    let index = halted(&cluster, 1).await;
    for node in 1..=3 {
        assert_eq!(halted(&cluster, node).await, index);
        let group = cluster.group(node);
        let state = group.state().read().snapshot();
        assert_eq!((state.applied, state.nodes.contains_key(&NodeId(666))), (index - 1, false), "the state is that before the entry");
        assert_eq!(*cluster.running[&NodeId(node)].failure().borrow(), None, "the gateway keeps running");
        assert!(group.freshness().stale, "others take over as if the group were unreachable");
        within(group.leadership().wait_for(|now| !now.is_self)).await.unwrap();
    }
    // The next start meets the entry again.
    stop.store(true, Ordering::Relaxed);
    for task in load {
        within(task).await.unwrap();
    }
    let restarted = cluster.other(leader);
    cluster.kill(restarted);
    cluster.run(restarted).await;
    assert_eq!(halted(&cluster, restarted).await, index);

    assert!(skip(&cluster, index + 1, false).await.is_err(), "another entry");
    skip(&cluster, index, false).await.unwrap();
    let receipt = cluster.propose(restarted, command(200)).await;
    cluster.agree(receipt.index).await;
    let state = cluster.group(1).state().read().snapshot();
    assert!(state.skipped_entries.contains(&index) && !state.nodes.contains_key(&NodeId(666)) && state.nodes.contains_key(&NodeId(200)));
    assert!(skip(&cluster, index, false).await.is_err(), "the group is not halted any more");

    // A corrected build must not apply the entry after all.
    cluster.kill(restarted);
    cluster.engine = CORRECTED;
    cluster.run(restarted).await;
    let receipt = cluster.propose(restarted, command(201)).await;
    cluster.agree(receipt.index).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_entry_that_a_corrected_build_applies_is_not_skipped() {
    let mut cluster = cluster().await;
    let leader = cluster.leader().await;
    let corrected = cluster.other(leader);
    cluster.kill(corrected);
    cluster.engine = CORRECTED;
    cluster.run(corrected).await;
    drop(within(cluster.group(leader).propose(named(666, "poison"))).await);
    let halted_at = halted(&cluster, leader).await;
    // Leadership moves to the gateway that can apply the entry, and the group continues there.
    let group = cluster.group(corrected);
    within(group.leadership().wait_for(|now| now.is_self)).await.unwrap();
    within(group.propose(command(201))).await.unwrap();
    let refused = skip(&cluster, halted_at, true).await.unwrap_err();
    assert!(refused.to_string().contains("not halted"), "{refused}");

    for node in (1..=3).filter(|node| *node != corrected) {
        cluster.kill(node);
        cluster.run(node).await;
    }
    let receipt = cluster.propose(leader, command(202)).await;
    cluster.agree(receipt.index).await;
    assert!(cluster.group(leader).state().read().nodes.contains_key(&NodeId(666)));
}

/// The mesh continues from this data folder alone.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn recovery_skips_an_entry_that_panics() {
    let mut cluster = Cluster::start_with(1, Tuning::default(), PANICS).await;
    cluster.propose(1, command(1)).await;
    drop(within(cluster.group(1).propose(named(666, "poison"))).await);
    let index = halted(&cluster, 1).await;
    cluster.kill(1);
    let (data, address) = (cluster.root.path().join("1"), cluster.gateways[0].address.clone());
    let survivor = Survivor { node: NodeId(1), address: &address, data: &data, engine: PANICS };
    let found = offline_recovery::inspect(&survivor, &GroupId::mesh()).await.unwrap();
    assert!(found.index >= index, "{found:?}");
    let (site, by) = (SiteId::new("hq"), Actor::from("user:olga"));
    let recover = MemberCommand::Recover { node: NodeId(1), site, address: address.as_str().into(), reason: "test".into(), by };
    offline_recovery::recover_group(&survivor, &GroupId::mesh(), vec![Command::Member(recover)], found.clock, 0, Arc::new(Sink::default()))
        .await
        .unwrap();
    cluster.run(1).await;
    cluster.propose(1, command(2)).await;
    let state = cluster.group(1).state().read().snapshot();
    assert!(state.skipped_entries.contains(&index) && state.nodes.contains_key(&NodeId(2)) && !state.nodes.contains_key(&NodeId(666)));
}
