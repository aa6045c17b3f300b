//! Readers and entries do not wait for each other.

use super::cluster::{Cluster, command, within};
use crate::{Engine, Tuning};
use spalla_engine::command::Checked;
use spalla_engine::{ApplyOutput, Command, Entry, State};
use spalla_shared::id::{Actor, NodeId};
use spalla_shared::semantics::{BASELINE, VERSION};
use tokio::sync::{Mutex, Notify};

static DEPLOY_BEGUN: Notify = Notify::const_new();
/// While it is locked, a deploy does not end.
static DEPLOY_GATE: Mutex<()> = Mutex::const_new(());

fn apply_with_gate(state: &mut State, entry: &Entry) -> ApplyOutput {
    let output = spalla_engine::apply(state, entry);
    if matches!(entry.command, Command::Deploy { .. }) {
        DEPLOY_BEGUN.notify_one();
        drop(DEPLOY_GATE.blocking_lock());
    }
    output
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_entry_is_applied_while_a_page_reads_and_a_card_reads_while_a_long_entry_is_applied() {
    let cluster = Cluster::start_with(1, Tuning::default(), Engine { apply: apply_with_gate, supported_semantics: VERSION }).await;
    let group = cluster.group(1);
    let page = group.state().read();
    let index = within(cluster.propose(1, command(101))).await.index;
    assert!(!page.nodes.contains_key(&NodeId(101)) && group.state().read().nodes.contains_key(&NodeId(101)));
    drop(page);

    let deploy =
        Command::Deploy { resources: Vec::new(), checked: Checked { semantics: BASELINE, declared_index: 0 }, by: Actor::system() };
    let gate = DEPLOY_GATE.lock().await;
    let card = async {
        DEPLOY_BEGUN.notified().await;
        let applied = group.state().read().applied;
        drop(gate);
        applied
    };
    let (deployed, seen) = within(futures::future::join(cluster.propose(1, deploy), card)).await;
    assert!(index <= seen && seen < deployed.index);
}
