//! Converts one group: applies the log entries after its snapshot with today's engine, checks each result against the history that the
//! first release wrote, and stores the state as a new snapshot. The audit chain continues from the recorded hashes.

use super::{names, state, tree};
use anyhow::{Context, Error, Result, bail, ensure};
use futures::executor::block_on;
use rusqlite::{Connection, OptionalExtension};
use spalla_consensus::parts::{
    Change, EncodedSnapshot, EntryPayload, Log, LogId, LogStorage, LogStore, Membership, Proposal, RaftEntry, RaftVote, RawBytes,
    SnapshotMeta, SnapshotStore, decode_meta, encode_entry, encode_snapshot,
};
use spalla_engine::command::SiteCommand;
use spalla_engine::record::{AuditRecord, RecordBody};
use spalla_engine::state::audit::{AuditChain, to_event};
use spalla_engine::{ApplyOutput, Command, Effect, Entry, Record, Request, State, apply};
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::device::Bound;
use spalla_shared::envelope;
use spalla_shared::id::{Actor, DeviceId, GroupId, NodeId};
use spalla_shared::resource::Resource;
use spalla_shared::semantics::VERSION;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::path::Path;

/// What today's engine records in addition.
const NEW_ACTIONS: [&str; 2] = ["access.admitted", "access.refused"];

/// A group whose snapshot is converted, and whose later log entries are not yet.
pub struct ReplayedGroup {
    pub group: GroupId,
    store: LogStore,
    snapshots: SnapshotStore,
    meta: SnapshotMeta,
    state: State,
    /// The index after the last entry that the history has.
    first_unrecorded: u64,
}

/// `data` is a copy of a data folder, and `log` and `history` are open in it.
pub fn replay_group(data: &Path, log: &Log, history: &Connection, group: &GroupId) -> Result<ReplayedGroup> {
    let store = LogStore::open(log.group(group))?;
    let snapshots = SnapshotStore::open(data, group)?;
    let (mut meta, mut state) = match snapshots.newest()? {
        Some(snapshot) => (decode_meta(&snapshot).map_err(Error::msg)?, state::read(envelope::decode(&snapshot.state())?)?),
        None => (SnapshotMeta { last_log_id: None, last_membership: Membership::default() }, State::new(group.clone())),
    };
    let recorded: Option<i64> =
        history.query_row("SELECT applied_index FROM meta WHERE grp = ?1", [group.as_str()], |row| row.get(0)).optional()?;
    let first = index_after(meta.last_log_id);
    let first_unrecorded = first.max(recorded.map_or(0, |index| index.cast_unsigned() + 1));

    // A follower applied committed entries before its own disk had them, so the log can end before the history.
    for index in first..first_unrecorded.min(index_after(store.last())) {
        let entry = read(&store, index)?;
        meta.last_log_id = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Membership(members) => meta.last_membership = Membership::new(Some(entry.log_id), members),
            EntryPayload::Normal(proposal) => {
                replay(&mut state, index, &proposal, history).with_context(|| format!("log entry {index}"))?
            }
        }
    }
    if let Some(last) = meta.last_log_id {
        state = state::translate_flows(state::normalize(&state)?)?;
        snapshots.write(last.index, &encode_snapshot(&meta, &state.to_bytes()))?;
        snapshots.delete_before(last.index)?;
    }
    Ok(ReplayedGroup { group: group.clone(), store, snapshots, meta, state, first_unrecorded })
}

impl ReplayedGroup {
    /// Translates the entries after the snapshot. They stay in the log, and Raft decides whether they are committed.
    ///
    /// `fetch_furthest` is called only if another gateway may have applied one of them. It gets the metadata of this snapshot and the index
    /// of the last entry that this gateway knows, and returns the snapshot of a member that has come further.
    pub fn finish(
        mut self,
        log: &Log,
        node: NodeId,
        fetch_furthest: impl FnOnce(&SnapshotMeta, u64) -> Result<Option<EncodedSnapshot>>,
    ) -> Result<()> {
        let members = &self.meta.last_membership;
        let is_alone = members.nodes().all(|(member, _)| *member == node.0);
        let rest = match self.translate_rest(node, is_alone) {
            Ok(rest) => rest,
            Err(error) if is_alone => return Err(error),
            Err(_) => {
                let last_known = self.first_unrecorded.max(index_after(self.store.last())).saturating_sub(1);
                if let Some(snapshot) = fetch_furthest(&self.meta, last_known)? {
                    self.install(log, node, &snapshot)?;
                }
                self.translate_rest(node, true)?
            }
        };
        if !rest.is_empty() {
            block_on(log.group(&self.group).write(vec![Change::Append(rest)]))?;
        }
        if let Some(last) = self.meta.last_log_id {
            block_on(self.store.purge_to(last))?;
        }
        Ok(())
    }

    /// `is_first`: no other gateway has applied any of these entries with the first release.
    fn translate_rest(&self, node: NodeId, is_first: bool) -> Result<Vec<(u64, Vec<u8>)>> {
        let first = index_after(self.meta.last_log_id);
        ensure!(first >= self.first_unrecorded, "log entry {first} is missing");
        let own_vote = self.store.vote().filter(|vote| vote.committed && vote.leader_id.voted_for == node.0);
        let own_term = own_vote.map(|vote| vote.leader_id.term);
        let mut state = self.state.clone();
        let mut rest = Vec::new();
        for index in first..index_after(self.store.last()) {
            let mut entry = read(&self.store, index)?;
            let is_own = own_term == Some(entry.log_id.committed_leader_id().term) && index >= index_after(self.store.committed());
            if let EntryPayload::Normal(proposal) = &mut entry.payload {
                let command = unapplied(&mut state, index, proposal, is_first || is_own).with_context(|| format!("log entry {index}"))?;
                proposal.command = RawBytes(command.to_bytes().into());
            }
            rest.push((index, encode_entry(&entry)));
        }
        Ok(rest)
    }

    /// As Raft does with the snapshot of a leader: later entries stay only if they follow the last one of the snapshot.
    fn install(&mut self, log: &Log, node: NodeId, snapshot: &EncodedSnapshot) -> Result<()> {
        self.meta = decode_meta(snapshot).map_err(Error::msg)?;
        self.state = State::from_bytes(&snapshot.state())?;
        self.state.rebuild_plans(VERSION).map_err(Error::msg)?;
        let last = self.meta.last_log_id.context("the snapshot of the other gateway covers no entry")?;
        self.snapshots.write(last.index, snapshot)?;
        self.snapshots.delete_before(last.index)?;

        let has_entry = last.index < index_after(self.store.last());
        if has_entry && read(&self.store, last.index)?.log_id != last {
            // An append removes all later entries.
            let blank = RaftEntry { log_id: last, payload: EntryPayload::Blank };
            block_on(log.group(&self.group).write(vec![Change::Append(vec![(last.index, encode_entry(&blank))])]))?;
            self.store = LogStore::open(log.group(&self.group))?;
        }
        let term = last.committed_leader_id().term;
        if self.store.vote().is_none_or(|vote| vote.leader_id.term < term) {
            block_on(self.store.store_vote(RaftVote::new(term, node.0)))?;
        }
        tracing::info!(group = %self.group, index = last.index, "continuing from the converted snapshot of another gateway");
        Ok(())
    }
}

fn index_after(id: Option<LogId>) -> u64 {
    id.map_or(0, |id| id.index + 1)
}

fn read(store: &LogStore, index: u64) -> Result<RaftEntry> {
    store.read_entries(index, index + 1, usize::MAX)?.pop().with_context(|| format!("log entry {index} is missing"))
}

fn translate(state: &State, index: u64, proposal: &Proposal) -> Result<Entry> {
    let mut command = envelope::decode(&proposal.command.0)?;
    names::command(&mut command, state.declared_index);
    Ok(Entry { index, at: proposal.at, command: tree::decode_whole(&command)? })
}

/// Translates an entry that this gateway has not applied. Unless it `is_first` to do so, another gateway may have applied it with the first
/// release, and both must still reach the same state.
fn unapplied(state: &mut State, index: u64, proposal: &Proposal, is_first: bool) -> Result<Command> {
    let mut entry = translate(state, index, proposal)?;
    if let Command::Deploy { resources, .. } | Command::Site(SiteCommand::Mirror { resources, .. }) = &mut entry.command {
        for resource in resources {
            if let Resource::Flow(flow) = resource
                && let Some(document) = crate::flows::translate(&flow.document)
            {
                flow.document = document;
            }
        }
    }
    if let Command::Deploy { resources, by, .. } = &entry.command
        && let Err(rejection) = spalla_engine::declare::validation::deploy(state, resources.clone(), by.clone())
    {
        bail!("it is a deploy that was not applied yet and is invalid: {}", rejection.message);
    }
    let is_silent = apply(state, &entry).records.is_empty() && !matches!(entry.command, Command::EnableSemantics { .. });
    ensure!(
        is_first || is_silent && state::normalize(state)?.to_bytes() == state.to_bytes(),
        "another gateway may have applied the entry with the first release"
    );
    Ok(entry.command)
}

fn replay(state: &mut State, index: u64, proposal: &Proposal, history: &Connection) -> Result<()> {
    let mut entry = translate(state, index, proposal)?;
    let recorded = recorded_audit(history, state, index)?;
    match &mut entry.command {
        // The first release validated deploys while it applied them. This one was rejected, or changed nothing.
        Command::Deploy { resources, .. } if recorded.is_empty() => resources.clear(),
        // So that the engine writes its record, too.
        Command::EnableSemantics { .. } if !recorded.is_empty() => state.semantics = 0,
        _ => {}
    }
    let (chain, newest_seq) = (state.audit.clone(), state.outbox.newest_seq);
    let before = recorded.iter().any(|record| &*record.action == "effect.withdrawn").then(|| state.device_commands.recent.clone());
    let ApplyOutput { records, effects, .. } = apply(state, &entry);
    restore_recent_openings(state, &effects, |device, key| Some(before.as_ref()?.get(device)?.get(key)?.until));
    compare("audit records", &actions(&recorded), &actions(records.iter().filter_map(audit_of)))?;
    compare("steps of flows", &recorded_tasks(history, &state.group, index)?, &records.iter().filter_map(task_of).collect::<Vec<_>>())?;
    state.audit = recorded.last().map_or(chain, |last| AuditChain { seq: last.seq, head: last.hash.clone() });
    restore_outbox(state, newest_seq, &recorded);
    Ok(())
}

/// The first release sent no equal opening for the whole pulse instead of half of it, and forgot one whose outcome was unknown. Later
/// entries depend on that. `withdrawn_until` gives the previous end of that time for an opening that was withdrawn.
fn restore_recent_openings(state: &mut State, opened: &[Effect], withdrawn_until: impl Fn(&DeviceId, &str) -> Option<Timestamp>) {
    for effect in opened {
        if let Request::DeviceCommand { device, command, .. } = &effect.request
            && let Some(spec) = state.devices.get(device).and_then(|known| state.profiles.get(&known.device.profile)?.command(command))
            && let Some(Bound::Device { pulse_ms }) = spec.bound
            && let Some(commands) = state.device_commands.recent.get_mut(device)
            && let Some(recent) = commands.values_mut().find(|recent| recent.effect == Some(effect.id))
            && recent.until == state.clock.plus(pulse_ms / 2)
        {
            recent.until = state.clock.plus(pulse_ms);
        }
    }
    for (device, commands) in &mut state.device_commands.recent {
        commands.retain(|key, recent| {
            recent.unknown_to.take().is_none() || withdrawn_until(device, key).inspect(|until| recent.until = *until).is_some()
        });
    }
}

fn compare(what: &str, recorded: &[String], replayed: &[String]) -> Result<()> {
    ensure!(recorded == replayed, "the history has the {what} {recorded:?}, but this version produces {replayed:?}");
    Ok(())
}

/// Replaces the audit records among the items after `newest_seq` with the recorded ones, so that the cloud can verify the chain.
fn restore_outbox(state: &mut State, newest_seq: u64, recorded: &[AuditRecord]) {
    let outbox = &mut state.outbox;
    let mut events = recorded.iter().map(|record| to_event(record, state.clock, &state.group));
    let mut left_out = 0;
    for mut item in outbox.items.split_off(outbox.items.partition_point(|item| item.seq <= newest_seq)) {
        outbox.size = outbox.size.saturating_sub(item.size());
        if let Some(action) = item.event.kind.strip_prefix("spalla.audit.").filter(|_| item.class == OutboxClass::Audit) {
            if NEW_ACTIONS.contains(&action) {
                left_out += 1;
                continue;
            }
            item.event = events.next().unwrap_or(item.event);
        }
        item.seq -= left_out;
        outbox.size += item.size();
        outbox.items.push_back(item);
    }
    outbox.newest_seq -= left_out;
}

fn actions<'a>(records: impl IntoIterator<Item = &'a AuditRecord>) -> Vec<String> {
    let known = records.into_iter().filter(|record| !NEW_ACTIONS.contains(&&*record.action));
    known
        .map(|record| match crate::lookup(crate::audit::ACTIONS, &record.action).unwrap_or(&record.action) {
            action @ "semantics.enabled" => action.to_owned(),
            action => format!("{action} {}", record.subject),
        })
        .collect()
}

fn audit_of(record: &Record) -> Option<&AuditRecord> {
    if let RecordBody::Audit(audit) = &record.body { Some(audit) } else { None }
}

fn task_of(record: &Record) -> Option<String> {
    if let RecordBody::Task(task) = &record.body { Some(format!("{} {} {}", task.instance, task.reference, task.event)) } else { None }
}

fn recorded_tasks(history: &Connection, group: &GroupId, index: u64) -> Result<Vec<String>> {
    let query = "SELECT instance || ' ' || reference || ' ' || what FROM tasks WHERE grp = ?1 AND log_index = ?2 ORDER BY ordinal";
    Ok(history.prepare_cached(query)?.query_map((group.as_str(), index.cast_signed()), |row| row.get(0))?.collect::<Result<_, _>>()?)
}

/// The records of entry `index`, which follow the chain of `state`.
fn recorded_audit(history: &Connection, state: &State, index: u64) -> Result<Vec<AuditRecord>> {
    let query = "SELECT log_index, seq, actor, action, subject, data, previous, hash FROM audit WHERE grp = ?1 AND seq > ?2 ORDER BY seq";
    let mut statement = history.prepare_cached(query)?;
    let mut rows = statement.query((state.group.as_str(), state.audit.seq.cast_signed()))?;
    let mut records = Vec::new();
    while let Some(row) = rows.next()? {
        if row.get::<_, i64>(0)? > index.cast_signed() {
            break;
        }
        let text = |column: usize| row.get::<_, String>(column);
        records.push(AuditRecord {
            seq: row.get::<_, i64>(1)?.cast_unsigned(),
            actor: Actor::new(text(2)?),
            action: text(3)?.into(),
            subject: text(4)?.into(),
            data: Value::from_json(&text(5)?).map_err(Error::msg)?,
            previous: text(6)?.into(),
            hash: text(7)?.into(),
        });
    }
    Ok(records)
}
