//! Writes a snapshot of each group when the gateway stops. The next start then replays no log, so it is quick, and an upgrade does not
//! depend on how the new build applies old entries. Without it nothing is lost, because the log is complete.

use crate::applying::state_machine::{flush_and_encode, on_deep_stack};
use crate::replica::Replica;
use crate::replica_host::ReplicaHost;
use crate::storage::SnapshotStore;
use std::sync::Arc;
use std::time::Duration;

/// For all groups together: half of the time that systemd allows for a stop.
const WRITE_TIME_MAX: Duration = Duration::from_secs(10);

/// Call it after the replicas and their runtime have stopped, so that nothing else writes a snapshot.
pub async fn write_all(host: &ReplicaHost, replicas: &[Arc<Replica>]) {
    let writes = replicas.iter().map(|replica| async move {
        let written = tokio::time::timeout(WRITE_TIME_MAX, write(host, replica)).await;
        if let Err(reason) = written.unwrap_or_else(|_| Err("timed out".into())) {
            tracing::warn!(group = %replica.id, reason, "cannot write a snapshot at the stop; the next start replays the log");
        }
    });
    futures::future::join_all(writes).await;
}

async fn write(host: &ReplicaHost, replica: &Replica) -> Result<(), String> {
    // After a fatal error, the state may have a part of an entry.
    let is_intact = replica.pauser.wait_ended().await && host.failure.watch().borrow().is_none();
    if !is_intact || replica.view.halt().is_some() {
        return Ok(());
    }
    let (meta, state) = replica.view.snapshot();
    let Some(last) = meta.last_log_id else { return Ok(()) };
    let snapshots = SnapshotStore::open(&host.data, &replica.id).map_err(|error| error.to_string())?;
    if snapshots.covers(last.index).map_err(|error| error.to_string())? {
        return Ok(());
    }
    let (group, sink) = (replica.id.clone(), host.sink.clone());
    let store = move || {
        let snapshot = flush_and_encode(&group, &*sink, &meta, &state)?;
        snapshots.write(last.index, &snapshot).map_err(|error| error.to_string())
    };
    on_deep_stack(store).await.map_err(|error| error.to_string())?
}
