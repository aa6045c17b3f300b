//! Deletes the log entries and snapshots that have personal data which the state no longer has. The state of each group says up to where.
//!
//! ```text
//! `Retention::purge_upto` -> snapshot -> purge of the log -> new log files, and no older snapshot
//! ```
//! A follower that still lacks these entries gets a snapshot instead.

use crate::error::GroupError;
use crate::mesh::Mesh;
use crate::operations::membership::failed;
use crate::replica::Replica;
use crate::storage::{Change, LogStorage, SnapshotStore};

/// In the log of a group: the index up to which no file has its entries. u64, big-endian.
const REMOVED: &[u8] = b"removed";

impl Mesh {
    /// Takes the next step for each group, so call it every few seconds. Returns whether files were replaced.
    pub async fn purge_personal_data(&self) -> Result<bool, GroupError> {
        let replicas: Vec<_> = self.host.replicas.read().values().cloned().collect();
        let mut purged = Vec::new();
        for replica in replicas {
            let log = self.host.log.group(&replica.id);
            let removed = log.get(REMOVED).map_err(failed)?.and_then(|bytes| bytes.try_into().ok()).map_or(0, u64::from_be_bytes);
            let wanted = replica.view.state.read().log_purge_index();
            if wanted <= removed {
                continue;
            }
            let has_entries = log.span().map_err(failed)?.is_some_and(|(first, _)| first <= wanted);
            if purge(&replica, wanted).await? && !has_entries {
                purged.push((replica.id.clone(), log, wanted));
            }
        }
        if purged.is_empty() {
            return Ok(false);
        }
        self.host.log.rewrite_files().await.map_err(failed)?;
        for (group, log, upto) in purged {
            let snapshots = SnapshotStore::open(&self.host.data, &group).map_err(failed)?;
            tokio::task::spawn_blocking(move || snapshots.delete_before(upto)).await.map_err(failed)?.map_err(failed)?;
            log.write(vec![Change::Put(REMOVED, upto.to_be_bytes().to_vec())]).await.map_err(failed)?;
        }
        Ok(true)
    }
}

/// Asks for a snapshot that includes entry `upto`, or for the purge if there is one. Returns whether there is.
async fn purge(replica: &Replica, upto: u64) -> Result<bool, GroupError> {
    let (applied, snapshot) =
        replica.with_metrics(|metrics| (metrics.last_applied.map(|id| id.index), metrics.snapshot.map(|id| id.index)));
    // A purge must not overtake what openraft knows to be applied. A halted group needs its log to skip the entry.
    if applied < Some(upto) || replica.view.halt().is_some() {
        return Ok(false);
    }
    let has_snapshot = snapshot >= Some(upto);
    let trigger = replica.raft.trigger();
    let asked = if has_snapshot { trigger.purge_log(upto).await } else { trigger.snapshot().await };
    asked.map(|()| has_snapshot).map_err(failed)
}
