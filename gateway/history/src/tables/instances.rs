//! The table `instances`, and its queries. They include the starts and ends that are not committed yet.

use crate::database::schema::signed;
use crate::queries::query::{COUNT_MAX, Where, count, page};
use crate::queries::rows::{INSTANCE_COLUMNS, InstanceFilter, InstanceRow, Page, find_instance, instance_row, page_len};
use crate::writing::recent::{Entry, View};
use rusqlite::types::Value as Sql;
use rusqlite::{Transaction, params, params_from_iter};
use spalla_engine::record::{InstanceStatus, RecordBody};
use spalla_shared::id::{Actor, GroupId, InstanceId};
use spalla_shared::search_text::compact;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// What some log entries say about an instance. If they have only its end, the name of the flow is empty.
struct Change {
    row: InstanceRow,
    started_index: Option<u64>,
}

/// Writes each instance once, also if it has started and ended in these entries.
pub fn write(transaction: &Transaction<'_>, entries: &[&Entry]) -> rusqlite::Result<()> {
    let mut changes: Vec<Change> = changes(entries.iter().copied(), |_| true).into_values().collect();
    // Most indexes are by time, and their pages fill best in that order.
    changes.sort_by_key(|change| change.row.started_at);
    let mut statement = transaction.prepare_cached(&format!(
        "INSERT INTO instances ({INSTANCE_COLUMNS}, started_index) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16)
         ON CONFLICT (id) DO UPDATE SET status = ?7, ended_at = ?11, output = ?12, problem = ?13, ended_index = ?14, site = ?15
         WHERE ?11 IS NOT NULL"
    ))?;
    for Change { row, started_index } in changes {
        statement.execute(params![
            row.id.as_str(),
            row.group.as_str(),
            row.namespace,
            row.name,
            row.version,
            row.business_key,
            row.status,
            row.started_at.millis(),
            row.started_by.as_str(),
            row.input.to_json(),
            row.ended_at.map(Timestamp::millis),
            row.output.as_ref().map(Value::to_json),
            row.problem.as_ref().map(Value::to_json),
            row.ended_index.map(signed),
            row.site.as_ref().map(|site| site.as_str()),
            started_index.map(signed),
        ])?;
    }
    Ok(())
}

fn changes<'e>(entries: impl Iterator<Item = &'e Entry>, is_wanted: impl Fn(&InstanceId) -> bool) -> BTreeMap<InstanceId, Change> {
    let mut changes = BTreeMap::new();
    for (group, record) in entries.flat_map(|entry| entry.records.iter().map(move |record| (&entry.group, record))) {
        match &record.body {
            RecordBody::InstanceStarted { instance, flow, business_key, input, by } if is_wanted(instance) => {
                let row = InstanceRow {
                    namespace: flow.namespace.to_string(),
                    name: flow.name.to_string(),
                    version: flow.version.to_string(),
                    business_key: business_key.as_deref().map(Into::into),
                    started_by: by.clone(),
                    input: input.clone(),
                    ..without_start(instance, group, record.at)
                };
                changes.entry(instance.clone()).or_insert(Change { row, started_index: Some(record.index) });
            }
            RecordBody::InstanceEnded { instance, status, output, problem, site } if is_wanted(instance) => {
                let unknown = || Change { row: without_start(instance, group, record.at), started_index: None };
                let row = &mut changes.entry(instance.clone()).or_insert_with(unknown).row;
                row.status = status.as_str().into();
                row.ended_at = Some(record.at);
                row.ended_index = Some(record.index);
                row.output = Some(output.clone());
                row.problem = problem.clone();
                row.site = site.clone();
            }
            _ => {}
        }
    }
    changes
}

/// The start of an instance stays unknown if a snapshot made this gateway skip it.
fn without_start(id: &InstanceId, group: &GroupId, at: Timestamp) -> InstanceRow {
    InstanceRow {
        id: id.clone(),
        group: group.clone(),
        namespace: String::new(),
        name: String::new(),
        version: String::new(),
        business_key: None,
        status: InstanceStatus::Running.as_str().into(),
        started_at: at,
        started_by: Actor::new(""),
        input: Value::Null,
        ended_at: None,
        output: None,
        problem: None,
        ended_index: None,
        site: None,
    }
}

/// The instances that the next commit changes, as it will leave them.
fn recent(view: &View, is_wanted: impl Fn(&InstanceId) -> bool) -> rusqlite::Result<Vec<InstanceRow>> {
    let complete = |Change { row, .. }: Change| {
        let Some(stored) = find_instance(view, &row.id)? else { return Ok(row) };
        let InstanceRow { status, ended_at, output, problem, ended_index, site, .. } = row;
        Ok(if ended_at.is_some() { InstanceRow { status, ended_at, output, problem, ended_index, site, ..stored } } else { stored })
    };
    changes(view.recent.iter().map(|entry| &**entry), is_wanted).into_values().map(complete).collect()
}

pub fn has_just_started(view: &View, id: &InstanceId) -> bool {
    let mut records = view.recent.iter().flat_map(|entry| &entry.records);
    records.any(|record| matches!(&record.body, RecordBody::InstanceStarted { instance, .. } if instance == id))
}

pub fn find(view: &View, id: &InstanceId) -> rusqlite::Result<Option<InstanceRow>> {
    match recent(view, |other| other == id)?.pop() {
        Some(row) => Ok(Some(row)),
        None => find_instance(view, id),
    }
}

/// Instances that ended after a log entry, in the order of their end.
pub fn ended_after(view: &View, group: &GroupId, index: u64, limit: u32) -> rusqlite::Result<Vec<InstanceRow>> {
    let sql = format!("SELECT {INSTANCE_COLUMNS} FROM instances WHERE grp = ?1 AND ended_index > ?2 ORDER BY ended_index, id LIMIT ?3");
    let mut statement = view.prepare_cached(&sql)?;
    let mut rows = statement.query_map(params![group.as_str(), signed(index), limit], instance_row)?.collect::<Result<Vec<_>, _>>()?;
    rows.extend(recent(view, |_| true)?.into_iter().filter(|row| row.group == *group && row.ended_index > Some(index)));
    rows.sort_by_key(|row| (row.ended_index, row.id.clone()));
    rows.dedup_by_key(|row| row.id.clone());
    rows.truncate(limit as usize);
    Ok(rows)
}

pub fn list(view: &View, filter: &InstanceFilter) -> rusqlite::Result<Page<InstanceRow, (Timestamp, InstanceId)>> {
    let limit = page_len(filter.limit);
    let (mut rows, conditions) = select(view, filter)?;
    let sql =
        format!("SELECT {INSTANCE_COLUMNS} FROM instances {} ORDER BY started_at DESC, id DESC LIMIT {}", conditions.sql(), limit + 1);
    for row in view.prepare_cached(&sql)?.query_map(params_from_iter(conditions.values), instance_row)? {
        rows.push(row?);
    }
    rows.sort_by_key(|row| Reverse((row.started_at, row.id.clone())));
    Ok(page(rows, limit, |row| (row.started_at, row.id.clone())))
}

/// The number of instances on all pages of [`list`], at most [`COUNT_MAX`].
pub fn total(view: &View, filter: &InstanceFilter) -> rusqlite::Result<usize> {
    let (recent, conditions) = select(view, &InstanceFilter { before: None, ..filter.clone() })?;
    let sql = format!("SELECT count(*) FROM (SELECT 1 FROM instances {} LIMIT {COUNT_MAX})", conditions.sql());
    Ok((count(view, &sql, conditions)? + recent.len()).min(COUNT_MAX))
}

/// The matching instances that the next commit changes, and the conditions for all others.
fn select(view: &View, filter: &InstanceFilter) -> rusqlite::Result<(Vec<InstanceRow>, Where)> {
    let mut rows = recent(view, |_| true)?;
    let mut conditions = conditions(filter);
    if !rows.is_empty() {
        let ids: Vec<&InstanceId> = rows.iter().map(|row| &row.id).collect();
        conditions.and("id NOT IN (SELECT value FROM json_each(?))", Some(serde_json::json!(ids).to_string()));
    }
    rows.retain(|row| matches(filter, row));
    Ok((rows, conditions))
}

/// The same as [`conditions`], for a row that is not in the file yet.
fn matches(filter: &InstanceFilter, row: &InstanceRow) -> bool {
    let InstanceFilter { group, status, ended, flow_part, flows, namespace, name, business_key, .. } = filter;
    let InstanceFilter { key_part, started_before, before, visible, started_by_person, .. } = filter;
    let flow = format!("{}/{}", row.namespace, row.name);
    group.as_ref().is_none_or(|group| row.group == *group)
        && status.as_ref().is_none_or(|status| row.status == *status)
        && (!ended || row.ended_at.is_some())
        && flow_part.as_ref().is_none_or(|part| format!("{flow}:{}", row.version).contains(part))
        && flows.as_ref().is_none_or(|flows| flows.contains(&flow))
        && namespace.as_ref().is_none_or(|namespace| row.namespace == *namespace)
        && name.as_ref().is_none_or(|name| row.name == *name)
        && (business_key.is_none() || row.business_key == *business_key)
        && key_part.as_ref().is_none_or(|part| row.business_key.as_deref().is_some_and(|key| compact(key).contains(part)))
        && started_by_person.as_ref().is_none_or(|actor| row.started_by == *actor && actor.as_str().starts_with("user:"))
        && started_before.is_none_or(|at| row.started_at < at)
        && visible
            .as_ref()
            .is_none_or(|visible| row.building().map_or(row.started_by == visible.started_by, |site| visible.sites.contains(&site)))
        && before.as_ref().is_none_or(|(at, id)| (row.started_at, &row.id) < (*at, id))
}

fn conditions(filter: &InstanceFilter) -> Where {
    let mut conditions = Where::default();
    conditions.and("grp = ?", filter.group.as_ref().map(|group| group.as_str().to_owned()));
    conditions.and("status = ?", filter.status.clone());
    if filter.ended {
        conditions.text.push("ended_at IS NOT NULL");
    }
    conditions.and("instr(namespace || '/' || name || ':' || version, ?) > 0", filter.flow_part.clone());
    let flows = filter.flows.as_ref().map(|flows| serde_json::json!(flows).to_string());
    conditions.and("namespace || '/' || name IN (SELECT value FROM json_each(?))", flows);
    conditions.and("namespace = ?", filter.namespace.clone());
    conditions.and("name = ?", filter.name.clone());
    conditions.and("business_key = ?", filter.business_key.clone());
    conditions.and("instr(compact(business_key), ?) > 0", filter.key_part.clone());
    // With the condition of the index `instances_by_person`.
    conditions.and("started_by = ? AND instr(started_by, 'user:') = 1", filter.started_by_person.as_ref().map(ToString::to_string));
    conditions.and("started_at < ?", filter.started_before.map(Timestamp::millis));
    if let Some(visible) = &filter.visible {
        // As `InstanceRow::building`.
        const IS_VISIBLE: &str = "(iif(instr(grp, 'site:') = 1, substr(grp, 6), site) IN (SELECT value FROM json_each(?)) \
             OR instr(grp, 'site:') != 1 AND site IS NULL AND started_by = ?)";
        conditions.text.push(IS_VISIBLE);
        conditions.values.extend([serde_json::json!(visible.sites).to_string(), visible.started_by.to_string()].map(Sql::from));
    }
    if let Some((at, id)) = &filter.before {
        conditions.text.push("(started_at, id) < (?, ?)");
        conditions.values.extend([Sql::from(at.millis()), Sql::from(id.as_str().to_owned())]);
    }
    conditions
}

#[cfg(test)]
mod tests;
