//! A new leader changes no voters before it has committed an entry of its term. The previous leader may have begun another change of the
//! same membership. If both took effect, their quorums might not overlap, and the group would have two leaders.

use crate::config::RunConfig;
use crate::environment::SimEnvironment;
use crate::mesh::SimMesh;
use crate::run::on_virtual_time;
use crate::simulator::InjectedBug;
use crate::workload;
use spalla_consensus::PROPOSE_TIMEOUT;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// Long enough for several elections.
const SETTLING: Duration = Duration::from_secs(15);

#[test]
fn a_new_leader_changes_voters_only_after_it_has_committed_an_entry() {
    let seed = 1;
    on_virtual_time(seed, async move || {
        let config = RunConfig { loss_per_mille: 0, ..RunConfig::from_seed(seed) };
        let environment = Arc::new(SimEnvironment::new(seed, config.clone(), false));
        let mesh = SimMesh::start(seed, &config, InjectedBug::None, environment.clone()).await;
        workload::prepare(&mesh).await;
        let previous = mesh.leader().expect("a leader").node;
        environment.lock().are_entries_lost = true;
        mesh.crash(previous);
        tokio::time::sleep(SETTLING).await;

        let leader = mesh.leader().expect("a leader whose heartbeats a quorum confirms");
        let before = leader.voters();
        let others: BTreeSet<u64> = mesh.nodes.iter().filter(|node| **node != previous).map(|node| node.0).collect();
        let changed = tokio::time::timeout(PROPOSE_TIMEOUT, leader.set_voters(others.clone())).await;
        assert!(matches!(changed, Ok(Err(_))), "{changed:?}");
        assert_eq!(leader.voters(), before);

        environment.heal();
        tokio::time::sleep(SETTLING).await;
        let leader = mesh.leader().expect("a leader");
        assert_eq!(tokio::time::timeout(PROPOSE_TIMEOUT, leader.set_voters(others)).await, Ok(Ok(())));
    });
}
