//! Recovers a group from one data folder while its gateway is stopped: applies all entries in the log, then the given commands and a membership
//! with only this gateway, and writes a snapshot of the result with a new term. Other former members cannot continue from that snapshot:
//! the state rejects them.

use crate::applying::applier::{Engine, NullSink, RecordSink};
use crate::applying::state_machine::{StateMachine, on_deep_stack};
use crate::error::StartError;
use crate::fatal_error::Failure;
use crate::format::records::{decode_meta, encode_snapshot};
use crate::log_store::LogStore;
use crate::storage::{DataFolder, EncodedSnapshot, Log, SnapshotStore, stored_groups};
use crate::types::{LogId, Membership as StoredMembership, NO_NODE, Proposal, RaftEntry, RaftVote, RawBytes, SnapshotMeta, index_of};
use bytes::Bytes;
use openraft::storage::RaftStateMachine;
use openraft::{BasicNode, EntryPayload, Membership, RaftSnapshotBuilder};
use spalla_engine::mesh::incarnation::INDEX_GAP;
use spalla_engine::{Command, State};
use spalla_shared::id::{Actor, GroupId, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

/// Entries applied in one batch.
const BATCH_LEN: u64 = 256;

/// The gateway whose data folder is recovered.
pub struct Survivor<'a> {
    pub node: NodeId,
    pub address: &'a str,
    /// Its data folder.
    pub data: &'a Path,
    pub engine: Engine,
}

/// The log position from which the group continues.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecoveryPoint {
    pub index: u64,
    pub term: u64,
    /// The newest time in the log.
    pub clock: Timestamp,
    /// The buildings of which the data folder has no replica.
    pub missing_sites: Vec<SiteId>,
}

/// Returns the position from which `group` would continue. Changes only the boot number. No records are written to the history,
/// because entries that are not committed may still be replaced.
pub async fn inspect(survivor: &Survivor<'_>, group: &GroupId) -> Result<RecoveryPoint, StartError> {
    let offline = OfflineGroup::open(survivor, group, Arc::new(NullSink)).await?;
    let (position, clock) = offline.state_machine.view.read_with_position(|state| state.log_time());
    offline.log.close();
    Ok(RecoveryPoint {
        index: index_of(&position),
        term: offline.newest_term(),
        clock,
        missing_sites: offline.missing_sites(survivor.data),
    })
}

/// Applies `commands` as the first entries of the recovered group. One of them must record the recovery in the roster. Fails if the folder has no data of the
/// group.
pub async fn recover_group(
    survivor: &Survivor<'_>,
    group: &GroupId,
    commands: Vec<Command>,
    at: Timestamp,
    extra_gap: u64,
    sink: Arc<dyn RecordSink>,
) -> Result<RecoveryPoint, StartError> {
    let fail = |reason: String| StartError::Group { group: group.clone(), reason };
    let mut offline = OfflineGroup::open(survivor, group, sink).await?;
    let (position, (clock, recoveries)) =
        offline.state_machine.view.read_with_position(|state| (state.log_time(), state.count_recoveries()));
    let (term, missing_sites) = (offline.newest_term() + 1, offline.missing_sites(survivor.data));
    let at = at.max(clock);
    let first = index_of(&position) + INDEX_GAP + extra_gap;
    let entries = recovery_entries(survivor.node, survivor.address, &commands, at, LogId::new_term_index(term, first)).map_err(fail)?;
    let last = LogId::new_term_index(term, first + commands.len() as u64);
    offline.replay(entries).await?;
    if offline.state_machine.view.state.read().count_recoveries() <= recoveries {
        return Err(fail("the engine rejected the recovery command".into()));
    }
    let mut builder = offline.state_machine.get_snapshot_builder().await;
    builder.build_snapshot().await.map_err(|error| fail(error.to_string()))?;
    // Only after the snapshot: until then, a second attempt starts from the same position as this one.
    offline.store.store_vote(RaftVote::new(term, survivor.node.0)).await?;
    offline.store.purge_to(last).await?;
    offline.log.close();
    Ok(RecoveryPoint { index: last.index, term, clock: at, missing_sites })
}

/// The first entries of a recovered group, from `first` on: `commands`, then a membership with only `node`.
pub(crate) fn recovery_entries(
    node: NodeId,
    address: &str,
    commands: &[Command],
    at: Timestamp,
    first: LogId,
) -> Result<Vec<RaftEntry>, String> {
    let members = BTreeMap::from([(node.0, BasicNode::new(address))]);
    let membership = Membership::new(vec![BTreeSet::from([node.0])], members).map_err(|error| error.to_string())?;
    let proposals =
        commands.iter().map(|command| EntryPayload::Normal(Proposal { at, command: RawBytes(command.to_bytes().into()), span: None }));
    let term = first.committed_leader_id().term;
    let entry = |(payload, index)| RaftEntry { log_id: LogId::new_term_index(term, index), payload };
    Ok(proposals.chain([EntryPayload::Membership(membership)]).zip(first.index..).map(entry).collect())
}

struct OfflineGroup {
    group: GroupId,
    log: Log,
    store: LogStore,
    state_machine: StateMachine,
    /// Keeps other processes from opening the data folder.
    _data_folder: DataFolder,
}

impl OfflineGroup {
    async fn open(survivor: &Survivor<'_>, group: &GroupId, sink: Arc<dyn RecordSink>) -> Result<Self, StartError> {
        let data_folder = DataFolder::open(survivor.data, survivor.node)?;
        let log = Log::open(survivor.data, Failure::new())?;
        let store = LogStore::open(log.group(group))?;
        let snapshots = SnapshotStore::open(survivor.data, group)?;
        let is_empty = store.is_pristine() && snapshots.newest()?.is_none();
        let state_machine = StateMachine::open(group.clone(), store.clone(), snapshots, survivor.engine, sink, Failure::new())?;
        let mut offline = Self { group: group.clone(), log, store, state_machine, _data_folder: data_folder };
        if is_empty {
            return Err(offline.fail("the data folder has no data of this group".into()));
        }
        offline.apply_log().await?;
        Ok(offline)
    }

    /// Applies all entries in the log. Whether the last ones were committed can no longer be determined, and committed entries must not be
    /// lost.
    async fn apply_log(&mut self) -> Result<(), StartError> {
        let next_after = |last: Option<LogId>| last.map_or(0, |id| id.index + 1);
        let (mut next, end) = (next_after(self.state_machine.view.last_applied()), next_after(self.store.last()));
        while next < end {
            let entries = self.store.entries(next, end.min(next + BATCH_LEN), usize::MAX).await?;
            if entries.first().map(|entry| entry.log_id.index) != Some(next) {
                return Err(self.fail(format!("log entry {next} is missing")));
            }
            next += entries.len() as u64;
            self.replay(entries).await?;
            // The group continues from this data folder alone, so no other replica can disagree.
            while let Some(halt) = self.state_machine.view.halt() {
                tracing::warn!(index = halt.index, reason = %halt.reason, suspect = %halt.suspect, "skipping a log entry that cannot be applied");
                let skipped = self.state_machine.skip_here(Actor::system(), halt.reason, next).await;
                skipped.map_err(|error| self.fail(error.to_string()))?;
            }
        }
        Ok(())
    }

    async fn replay(&mut self, entries: Vec<RaftEntry>) -> Result<(), StartError> {
        self.state_machine.replay(entries).await.map_err(|error| self.fail(error.to_string()))
    }

    fn missing_sites(&self, data: &Path) -> Vec<SiteId> {
        let stored = stored_groups(data);
        self.state_machine.view.state.read().sites_with_group().filter(|site| !stored.contains(&GroupId::of_site(site))).collect()
    }

    /// The newest term in this data folder.
    fn newest_term(&self) -> u64 {
        let applied = self.state_machine.view.last_applied().map_or(0, |id| id.committed_leader_id().term);
        applied.max(self.store.vote().map_or(0, |vote| vote.leader_id.term))
    }

    fn fail(&self, reason: String) -> StartError {
        StartError::Group { group: self.group.clone(), reason }
    }
}

/// Changes the state in a snapshot from a backup, of which there is no replica yet.
pub async fn edit_snapshot(group: &GroupId, encoded: Bytes, edit: impl FnOnce(&mut State) + Send + 'static) -> Result<Bytes, StartError> {
    let encode = move |snapshot: &EncodedSnapshot, mut state: State| {
        edit(&mut state);
        Ok(encode_snapshot(&decode_meta(snapshot)?, &state.to_bytes()).bytes().clone())
    };
    decode_snapshot(group, encoded, encode).await
}

/// Returns what `read` makes of the state in a snapshot from a backup.
pub async fn read_snapshot<T: Send + 'static>(
    group: &GroupId,
    encoded: Bytes,
    read: impl FnOnce(State) -> T + Send + 'static,
) -> Result<T, StartError> {
    decode_snapshot(group, encoded, move |_, state| Ok(read(state))).await
}

async fn decode_snapshot<T: Send + 'static>(
    group: &GroupId,
    encoded: Bytes,
    read: impl FnOnce(&EncodedSnapshot, State) -> Result<T, String> + Send + 'static,
) -> Result<T, StartError> {
    let result = on_deep_stack(move || {
        let snapshot = EncodedSnapshot::check(encoded)?;
        let mut state = State::from_bytes(&snapshot.state()).map_err(|error| error.to_string())?;
        state.rebuild_plans(spalla_shared::semantics::VERSION)?;
        read(&snapshot, state)
    });
    let fail = |reason| StartError::Group { group: group.clone(), reason: format!("cannot use the snapshot in the backup: {reason}") };
    result.await.unwrap_or_else(|error| Err(error.to_string())).map_err(fail)
}

/// Stores a snapshot from a backup in the data folder `data` of a stopped gateway. The voters of a site group no longer exist: the group has
/// none until its site has a gateway again, and then continues in a new incarnation.
pub fn restore_snapshot(data: &Path, group: &GroupId, encoded: Bytes) -> Result<(), StartError> {
    let fail =
        |reason: String| StartError::Group { group: group.clone(), reason: format!("cannot use the snapshot in the backup: {reason}") };
    let mut snapshot = EncodedSnapshot::check(encoded).map_err(|reason| fail(reason.into()))?;
    let meta = decode_meta(&snapshot).map_err(fail)?;
    if *group != GroupId::mesh() {
        let members = Membership::new(vec![BTreeSet::from([NO_NODE])], BTreeMap::from([(NO_NODE, BasicNode::default())]));
        let members = members.map_err(|error| fail(error.to_string()))?;
        let meta = SnapshotMeta { last_membership: StoredMembership::new(meta.last_log_id, members), last_log_id: meta.last_log_id };
        snapshot = encode_snapshot(&meta, &snapshot.state());
    }
    Ok(SnapshotStore::open(data, group)?.write(index_of(&meta), &snapshot)?)
}
