//! The snapshots of a backup.

use super::cluster::{Cluster, named, within};
use crate::{Engine, Tuning};
use spalla_engine::{ApplyOutput, Command, Entry, State};
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::semantics::VERSION;
use std::time::Duration;
use tokio::sync::Notify;

static SLOW_ENTRY_BEGUN: Notify = Notify::const_new();

fn apply_slowly(state: &mut State, entry: &Entry) -> ApplyOutput {
    if matches!(&entry.command, Command::NodeUp { version, .. } if &**version == "slow") {
        SLOW_ENTRY_BEGUN.notify_one();
        // Longer than the other groups stay paused.
        std::thread::sleep(Duration::from_millis(1_500));
    }
    spalla_engine::apply(state, entry)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_outlasts_a_slow_entry_in_one_group() {
    let cluster = Cluster::start_with(1, Tuning::default(), Engine { apply: apply_slowly, supported_semantics: VERSION }).await;
    let mesh = &cluster.running[&NodeId(1)];
    let site = mesh.group(&GroupId::new("site:hq")).unwrap();
    within(site.leadership().wait_for(|now| now.is_self)).await.unwrap();
    let snapshot = async {
        SLOW_ENTRY_BEGUN.notified().await;
        mesh.snapshot_groups(|| ()).await
    };
    let (_, taken) = within(futures::future::join(site.propose(named(101, "slow")), snapshot)).await;
    let (snapshots, ()) = taken.unwrap();
    assert!(snapshots.iter().any(|snapshot| snapshot.state.nodes.contains_key(&NodeId(101))));
}
