use super::cluster::{Cluster, command, within};
use crate::format::records::decode_meta;
use crate::storage::SnapshotStore;
use crate::types::index_of;
use crate::{Engine, Tuning};
use spalla_engine::Command;
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::semantics::VERSION;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

fn snapshot_index(cluster: &Cluster, group: &GroupId) -> Option<u64> {
    let newest = SnapshotStore::open(&cluster.root.path().join("1"), group).unwrap().newest().unwrap();
    newest.map(|snapshot| index_of(&decode_meta(&snapshot).unwrap()))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stop_writes_a_snapshot_of_each_group_and_the_next_start_replays_nothing_but_purges_the_log() {
    let mut cluster = Cluster::start(1, Tuning { snapshot_keep: 5, ..Tuning::default() }).await;
    let (mesh, site) = (GroupId::mesh(), cluster.site_group().id);
    let mut last = 0;
    for number in 101..=120 {
        last = cluster.propose(1, command(number)).await.index;
    }
    let last_of_site = within(cluster.running[&NodeId(1)].group(&site).unwrap().propose(command(101))).await.unwrap().index;
    assert_eq!(snapshot_index(&cluster, &mesh), None);
    within(cluster.running.remove(&NodeId(1)).unwrap().stop()).await;
    assert_eq!((snapshot_index(&cluster, &mesh), snapshot_index(&cluster, &site)), (Some(last), Some(last_of_site)));

    cluster.run(1).await;
    assert_eq!(cluster.group(1).state().read().nodes.len(), 20);
    assert!(cluster.sinks[&NodeId(1)].records_by_entry.lock().values().all(|records| *records == 0));
    let replica = cluster.running[&NodeId(1)].host.replica(&mesh).unwrap();
    within(async {
        while replica.with_metrics(|metrics| metrics.purged.map(|id| id.index)) != Some(last - 5) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stop_after_a_fatal_error_writes_no_snapshot() {
    let mut cluster = Cluster::start(1, Tuning::default()).await;
    cluster.propose(1, command(101)).await;
    let gateway = cluster.running.remove(&NodeId(1)).unwrap();
    gateway.fail("a test".into());
    within(gateway.stop()).await;
    assert_eq!(snapshot_index(&cluster, &GroupId::mesh()), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_semantics_version_begins_with_a_snapshot() {
    let cluster = Cluster::start_with(1, Tuning::default(), Engine::new(VERSION)).await;
    cluster.propose(1, command(1)).await;
    cluster.propose(1, Command::ReportSemantics { node: NodeId(1), semantics: VERSION }).await;
    assert_eq!(snapshot_index(&cluster, &GroupId::mesh()), None);
    let enabled = cluster.propose(1, Command::EnableSemantics { version: VERSION }).await;
    assert_eq!(cluster.group(1).state().read().semantics, VERSION);
    within(async {
        while snapshot_index(&cluster, &GroupId::mesh()) < Some(enabled.index) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    })
    .await;
}
