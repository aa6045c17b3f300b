//! Pages and counts of the audit trail.

use super::audit_fields::field;
use super::decisions::{self, Scan};
use super::query::{COUNT_MAX, Where, count, page};
use super::related;
use super::rows::{AuditFilter, AuditRow, Page, audit_row, page_len};
use super::schema::signed;
use rusqlite::types::Value as Sql;
use rusqlite::{Connection, params, params_from_iter};
use spalla_shared::id::GroupId;
use spalla_shared::search_text::folded;
use spalla_shared::time::Timestamp;

pub fn audit(connection: &Connection, filter: &AuditFilter) -> rusqlite::Result<Page<AuditRow, u64>> {
    let (limit, group) = (page_len(filter.limit), filter.group.clone().unwrap_or_else(GroupId::mesh));
    let order = if filter.after_seq.is_some() { "ASC" } else { "DESC" };
    let mut seqs: Vec<i64> = Vec::new();
    for mut scan in scans(connection, &group, filter)? {
        scan.seqs.start = scan.seqs.start.max(filter.after_seq.map_or(0, |seq| signed(seq).saturating_add(1)));
        scan.seqs.end = scan.seqs.end.min(filter.before_seq.map_or(i64::MAX, signed));
        let (table, conditions) = scan.into_parts();
        let sql = format!("SELECT seq FROM {table} {} ORDER BY seq {order} LIMIT {}", conditions.sql(), limit + 1);
        for seq in connection.prepare_cached(&sql)?.query_map(params_from_iter(conditions.values), |row| row.get(0))? {
            seqs.push(seq?);
        }
    }
    seqs.sort_by_key(|seq| if filter.after_seq.is_some() { *seq } else { -seq });
    let mut read = connection.prepare_cached(
        "SELECT grp, seq, log_index, at, actor, action, subject, data, previous, hash FROM audit WHERE grp = ?1 AND seq = ?2",
    )?;
    let rows = seqs.iter().take(limit as usize + 1).map(|seq| read.query_row(params![group.as_str(), seq], audit_row));
    Ok(page(rows.collect::<Result<_, _>>()?, limit, |row| row.seq))
}

/// Reads the trail only once if the page has all records.
pub fn audit_and_total(connection: &Connection, filter: &AuditFilter) -> rusqlite::Result<(Page<AuditRow, u64>, usize)> {
    let page = audit(connection, filter)?;
    let is_whole = page.next.is_none() && filter.before_seq.is_none() && filter.after_seq.is_none();
    let total = if is_whole { page.rows.len() } else { audit_count(connection, filter)? };
    Ok((page, total))
}

/// Whether it has conditions, and no index for them.
pub fn is_search(filter: &AuditFilter) -> bool {
    let texts = [&filter.actor, &filter.action, &filter.person, &filter.device, &filter.site, &filter.search];
    let has_index = filter.subject.is_some() || filter.decisions.is_some() || !filter.case.is_empty();
    !has_index && (texts.into_iter().any(Option::is_some) || !filter.terms.is_empty() || filter.building.is_some())
}

pub fn audit_count(connection: &Connection, filter: &AuditFilter) -> rusqlite::Result<usize> {
    let mut total = 0;
    for scan in scans(connection, &filter.group.clone().unwrap_or_else(GroupId::mesh), filter)? {
        let (table, mut conditions) = scan.into_parts();
        let sql = format!("SELECT count(*) FROM (SELECT 1 FROM {table} {} LIMIT ?)", conditions.sql());
        conditions.values.push(signed((COUNT_MAX - total) as u64).into());
        total += count(connection, &sql, conditions)?;
    }
    Ok(total)
}

/// Each record that matches is in exactly one of them.
fn scans(connection: &Connection, group: &GroupId, filter: &AuditFilter) -> rusqlite::Result<Vec<Scan>> {
    let first_since = |at: Timestamp| related::first_seq_since(connection, group, at).map(|seq| seq.map_or(i64::MAX, signed));
    let seqs = filter.from.map_or(Ok(0), first_since)?..filter.until.map_or(Ok(i64::MAX), first_since)?;
    // The planner can take the range of `seq` for the narrower one.
    let table = if filter.subject.is_some() && filter.case.is_empty() { "audit INDEXED BY audit_by_subject" } else { "audit" };
    let scan = Scan { table, conditions: audit_conditions(group, filter), seqs };
    match &filter.decisions {
        Some(wanted) => decisions::scans(connection, group, filter.subject.as_deref(), wanted, scan),
        None => Ok(vec![scan]),
    }
}

/// All conditions except those for times, pages and decisions.
fn audit_conditions(group: &GroupId, filter: &AuditFilter) -> Where {
    let mut conditions = Where::default();
    conditions.and("grp = ?", Some(group.as_str().to_owned()));
    conditions.and("actor = ?", filter.actor.clone());
    if let Some(action) = &filter.action {
        conditions.text.push("(action = ? OR substr(action, 1, length(?)) = ? OR action IN (SELECT value FROM json_each(?)))");
        let aliases = serde_json::json!(filter.action_aliases).to_string();
        conditions.values.extend([action.clone(), format!("{action}."), format!("{action}."), aliases].map(Sql::from));
    }
    conditions.and("subject = ?", filter.subject.clone());
    // Data is JSON text: a whole value starts and ends with a quotation mark.
    const NAMED: &str = "(subject = ? OR actor = ? OR instr(data, ?) > 0 OR instr(data, ?) > 0)";
    for (kind, id) in [("user", &filter.person), ("device", &filter.device)] {
        if let Some(id) = id {
            let text = |value: &str| json_text(value).into();
            let values: [Sql; 4] = [id.clone().into(), format!("{kind}:{id}").into(), text(id), text(&format!("{kind}:{id}"))];
            conditions.text.push(NAMED);
            conditions.values.extend(values);
        }
    }
    if let Some(site) = &filter.site {
        // Ids of devices start with their site.
        let prefix = format!("{site}/");
        conditions.text.push("(subject = ? OR instr(subject, ?) = 1 OR instr(actor, ?) = 1 OR instr(data, ?) > 0)");
        conditions.values.extend([site.clone(), prefix.clone(), format!("device:{prefix}"), format!("\"{prefix}")].map(Sql::from));
    }
    if let Some(search) = &filter.search {
        conditions.text.push("instr(folded(actor || ' ' || action || ' ' || subject || ' ' || data), ?) > 0");
        conditions.values.push(folded(search).into());
    }
    for texts in &filter.terms {
        // `LIMIT 1` makes SQLite build the line once for a record, and not once for each text.
        const ONE_OF: &str = concat!(
            "(EXISTS (SELECT 1 \
             FROM (SELECT folded(actor || ' ' || action || ' ' || subject || ' ' || data) AS line LIMIT 1) AS own \
             CROSS JOIN json_each(?) AS term WHERE instr(own.line, term.value) > 0) \
             OR action IN ('work-item.voted', 'work-item.completed') AND EXISTS (SELECT 1 FROM audit AS asked INDEXED BY audit_by_subject \
             CROSS JOIN json_each(?) AS term WHERE asked.subject = audit.subject AND asked.grp = audit.grp \
             AND asked.action = 'work-item.created' AND instr(folded(coalesce(",
            field!("text"),
            ", '') || ' ' || asked.actor), term.value) > 0))"
        );
        conditions.text.push(ONE_OF);
        let texts: Vec<String> = texts.iter().map(|text| folded(text)).collect();
        conditions.values.extend(std::iter::repeat_n(Sql::from(serde_json::json!(texts).to_string()), 2));
    }
    if filter.is_brief {
        conditions.text.push(related::IS_BRIEF);
    }
    if let Some((site, running)) = &filter.building {
        conditions.text.push(related::AT_BUILDING);
        conditions.values.extend(std::iter::repeat_n(Sql::from(site.to_string()), 6));
        conditions.values.extend([serde_json::json!(running).to_string(), site.to_string()].map(Sql::from));
    }
    if !filter.case.is_empty() {
        conditions.text.push(related::IN_CASE);
        conditions.values.extend(std::iter::repeat_n(Sql::from(serde_json::json!(filter.case).to_string()), 4));
    }
    conditions
}

/// A text as it appears in JSON.
fn json_text(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

#[cfg(test)]
mod tests;
