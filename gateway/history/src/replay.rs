//! Replays the recorded actions of flows against policies that are not in force yet.

use super::rows::{TaskRow, find_instance};
use super::schema::{signed, unsigned};
use super::trace_lines;
use rusqlite::{Connection, OptionalExtension, Row};
use serde::Serialize;
use spalla_engine::State;
use spalla_engine::declare::policy_replay::{Recorded, RecordedInstance, Replay, ReplayResult};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, GroupId, InstanceId};
use spalla_shared::resource::Policy;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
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
        let (index, seq) = start(connection, state.group_id(), since)?;
        let mut statement = connection.prepare_cached(
            "SELECT log_index, 0 AS part, ordinal AS position, at, instance AS subject, '' AS actor, what, data FROM tasks
             WHERE grp = ?1 AND log_index >= ?2 AND what IN ('called', 'answered', '')
             UNION ALL
             SELECT log_index, 1, seq, at, subject, actor, action, data FROM audit
             WHERE grp = ?1 AND seq >= ?3 AND action IN ('credential.issued', 'access.grant')
             ORDER BY log_index, part, position",
        )?;
        let mut rows = statement.query(rusqlite::params![state.group_id().as_str(), signed(index), signed(seq)])?;
        while let Some(row) = rows.next()? {
            let at = Timestamp(row.get(3)?);
            if all.records >= RECORDS_MAX {
                all.stopped_at = Some(at);
                break;
            }
            for recorded in recorded(row)? {
                all.records += 1;
                replay.next(at, &recorded, &find);
            }
        }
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
fn start(connection: &Connection, group: &GroupId, since: Timestamp) -> rusqlite::Result<(u64, u64)> {
    let first = super::related::first_seq_since(connection, group, since)?.map_or(i64::MAX, signed);
    let before = connection
        .prepare_cached("SELECT log_index, seq FROM audit WHERE grp = ?1 AND seq < ?2 ORDER BY seq DESC LIMIT 1")?
        .query_row(rusqlite::params![group.as_str(), first], |row| Ok((unsigned(row.get(0)?), unsigned(row.get(1)?))))
        .optional()?;
    Ok(before.map_or((0, 0), |(index, seq)| (index + 1, seq + 1)))
}

fn recorded(row: &Row) -> rusqlite::Result<Vec<Recorded>> {
    let (is_audit, subject, what): (bool, String, String) = (row.get(1)?, row.get(4)?, row.get(6)?);
    let data = Value::from_json(&row.get::<_, String>(7)?).unwrap_or_default();
    if is_audit {
        return Ok(vec![Recorded::Audit {
            actor: Actor::new(row.get::<_, String>(5)?),
            action: what.into(),
            subject: subject.into(),
            data,
        }]);
    }
    let (index, ordinal, at) = (unsigned(row.get(0)?), row.get(2)?, Timestamp(row.get(3)?));
    let row = TaskRow { index, ordinal, at, reference: String::new(), name: String::new(), what, data };
    let lines = trace_lines::unpack(row).unwrap_or_default().into_iter().filter(|line| matches!(&*line.what, "called" | "answered"));
    let instance = InstanceId::new(subject);
    Ok(lines.map(|line| Recorded::Task { instance: instance.clone(), what: line.what.into(), data: line.data }).collect())
}

/// How often each policy denied something after `since`, and would have denied it in monitor mode: (policy, decision, count).
pub fn decisions(connection: &Connection, since: Timestamp) -> rusqlite::Result<Vec<(String, String, u64)>> {
    connection
        .prepare_cached(
            "SELECT subject, action, count(*) FROM audit INDEXED BY audit_by_at
             WHERE at >= ?1 AND action IN ('policy.denied', 'policy.would-deny', 'policy.exempted') GROUP BY subject, action",
        )?
        .query_map([since.millis()], |row| Ok((row.get(0)?, row.get::<_, String>(1)?.replace("policy.", ""), unsigned(row.get(2)?))))?
        .collect()
}
