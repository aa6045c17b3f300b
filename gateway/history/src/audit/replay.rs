//! Replays the recorded actions of flows against policies that are not in force yet.

use super::mentions::Key;
use super::trail::Trail;
use crate::queries::rows::find_instance;
use crate::tables::traces;
use crate::writing::recent::View;
use rusqlite::Connection;
use serde::Serialize;
use spalla_engine::State;
use spalla_engine::declare::policy_replay::{Recorded, RecordedInstance, Replay, ReplayResult};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::InstanceId;
use spalla_shared::resource::Policy;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Records of one replay: they take a few seconds.
const RECORDS_MAX: usize = 500_000;

#[derive(Clone, Debug, Serialize)]
pub struct PolicyReplay {
    /// By policy.
    pub results: BTreeMap<Arc<str>, ReplayResult>,
    pub records: usize,
    /// Set if there were too many records: the replay ends here.
    pub stopped_at: Option<Timestamp>,
}

/// Replays what the groups of `states` did after `since`. Each state says which devices, people and areas there are now.
pub fn replay(connection: &Connection, states: &[State], policies: &[Policy], since: Timestamp) -> rusqlite::Result<PolicyReplay> {
    let mut all = PolicyReplay { results: BTreeMap::new(), records: 0, stopped_at: None };
    for state in states {
        let mut replay = Replay::new(state, policies);
        let find = |id: &InstanceId| {
            find_instance(connection, id).ok().flatten().map(|instance| RecordedInstance {
                flow: FlowKey { namespace: instance.namespace.into(), name: instance.name.into(), version: instance.version.into() },
                started_by: instance.started_by,
                input: instance.input,
            })
        };
        let trail = Trail::stored(connection, state.group_id());
        let (index, seq) = start(&trail, since)?;
        let mut audited = audit_records(&trail, seq)?;
        // The audit records of an entry follow its trace lines.
        let mut pass_on = |index: u64, lines: Option<(Timestamp, Vec<Recorded>)>| {
            let earlier = audited.iter().take_while(|(own, ..)| *own < index).count();
            let earlier = audited.drain(..earlier).map(|(_, at, recorded)| (at, vec![recorded]));
            for (at, records) in earlier.chain(lines) {
                if all.records >= RECORDS_MAX {
                    all.stopped_at = all.stopped_at.or(Some(at));
                    return false;
                }
                all.records += records.len();
                records.iter().for_each(|recorded| replay.next(at, recorded, &find));
            }
            true
        };
        traces::each(connection, state.group_id().as_str(), index..=u64::MAX, |row| {
            Ok(pass_on(row.index, Some((row.at, recorded(&row)?))))
        })?;
        pass_on(u64::MAX, None);
        for (name, result) in replay.finish() {
            let known = all.results.entry(name).or_default();
            known.checked += result.checked;
            known.denied += result.denied;
            known.examples.extend(result.examples);
        }
    }
    Ok(all)
}

/// The first log index and audit record after `since`.
fn start(trail: &Trail, since: Timestamp) -> rusqlite::Result<(u64, u64)> {
    let first = trail.first_seq_since(since)?.unwrap_or(u64::MAX);
    let before = trail.newest_seq_up_to(first.saturating_sub(1))?.map_or(Ok(None), |seq| trail.record(seq))?;
    Ok(before.map_or((0, 0), |before| (before.index + 1, before.seq + 1)))
}

/// The passes and grants from the record `first` on, with their log entries and times.
fn audit_records(trail: &Trail, first: u64) -> rusqlite::Result<VecDeque<(u64, Timestamp, Recorded)>> {
    const ACTIONS: [&str; 2] = ["credential.issued", "access.grant"];
    let mut found = VecDeque::new();
    trail.each_mentioning(first.., ACTIONS.map(Key::action), |record| {
        if record.seq >= first && found.len() <= RECORDS_MAX && ACTIONS.contains(&&*record.action) {
            let row = record.to_row(&trail.group);
            let recorded = Recorded::Audit { actor: row.actor, action: row.action.into(), subject: row.subject.into(), data: row.data };
            found.push_back((row.index, row.at, recorded));
        }
        Ok(())
    })?;
    Ok(found)
}

fn recorded(row: &traces::Row) -> rusqlite::Result<Vec<Recorded>> {
    let lines = row.lines()?.into_iter().filter(|line| matches!(&*line.what, "called" | "answered"));
    Ok(lines.map(|line| Recorded::Task { instance: row.instance.clone(), what: line.what.into(), data: line.data }).collect())
}

/// How often each policy denied something after `since`, and would have denied it in monitor mode: (policy, decision, count).
pub fn decisions(view: &View, since: Timestamp) -> rusqlite::Result<Vec<(String, String, u64)>> {
    const ACTIONS: [&str; 3] = ["policy.denied", "policy.would-deny", "policy.exempted"];
    let mut counts = BTreeMap::<(String, String), u64>::new();
    for trail in view.trails()? {
        let Some(first) = trail.first_seq_since(since)? else { continue };
        trail.each_mentioning(first.., ACTIONS.map(Key::action), |record| {
            if record.at >= since && ACTIONS.contains(&&*record.action) {
                *counts.entry((record.subject.to_string(), record.action.replace("policy.", ""))).or_default() += 1;
            }
            Ok(())
        })?;
    }
    Ok(counts.into_iter().map(|((policy, decision), count)| (policy, decision, count)).collect())
}
