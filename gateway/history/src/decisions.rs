//! Finds decisions at doors in millions of audit records.
//!
//! Those of a person, a badge or a door have indexes. Others are read by *origin*: the site of the door, and the group that has decided if
//! the record is a repetition. Otherwise, a list without the repetitions of the only building would read the whole trail to find nothing.

use super::audit_fields::field;
use super::decision_indexes::{OF_BADGES, OF_HOLDERS, happened, is_decision, origin};
use super::query::Where;
use super::related::first_seq_since;
use super::rows::DecisionFilter;
use super::schema::signed;
use rusqlite::types::Value as Sql;
use rusqlite::{Connection, OptionalExtension, params};
use serde_json::json;
use spalla_shared::id::{DeviceId, GroupId};
use spalla_shared::time::Timestamp;
use std::ops::Range;

/// Takes a group, and a time as text and as a number. The time of a stored or delayed event is not that of its decision.
const NO_COPY: &str = concat!(
    concat!("(", field!("decidedBy"), " IS NOT ? OR ", field!("presentedAt"), " < ?"),
    concat!(" AND coalesce(", field!("reason"), ", '') NOT IN ('historical', 'too-old') OR at < ?)"),
);
/// A decision is recorded after it has happened, unless the clock of its site is ahead.
const CLOCK_LEAD_MAX_MS: i64 = 24 * 60 * 60 * 1000;
const BY_ROWID: &str = "audit NOT INDEXED";
const BY_ORIGIN: &str = "audit INDEXED BY audit_by_origin";

/// One pass over a part of a trail.
#[derive(Clone)]
pub struct Scan {
    pub table: &'static str,
    pub conditions: Where,
    /// Apart from the conditions, because SQLite searches with only one bound on each side.
    pub seqs: Range<i64>,
}

impl Scan {
    pub fn into_parts(mut self) -> (&'static str, Where) {
        self.conditions.and("seq >= ?", Some(self.seqs.start).filter(|start| *start > 0));
        self.conditions.and("seq < ?", Some(self.seqs.end).filter(|end| *end < i64::MAX));
        (self.table, self.conditions)
    }

    fn leave_out_copies(&mut self, (group, since): &(GroupId, Timestamp)) {
        self.conditions.text.push(NO_COPY);
        self.conditions.values.extend([Sql::from(group.as_str().to_owned()), since.to_rfc3339().into(), since.millis().into()]);
    }
}

/// Narrows `all`, which has the conditions for `group` and `door`, to the wanted decisions.
pub fn scans(
    connection: &Connection,
    group: &GroupId,
    door: Option<&str>,
    filter: &DecisionFilter,
    mut all: Scan,
) -> rusqlite::Result<Vec<Scan>> {
    add_conditions(&mut all.conditions, filter);
    if let Some(from) = filter.from {
        let first = first_seq_since(connection, group, Timestamp(from.millis().saturating_sub(CLOCK_LEAD_MAX_MS)))?;
        all.seqs.start = all.seqs.start.max(first.map_or(i64::MAX, signed));
    }
    let has_ids = filter.holder.is_some() || filter.badge.is_some() || filter.number_ids.is_some();
    let site_of_door = door.map(|door| DeviceId::new(door).site());
    let copied_site = filter.without_copies.as_ref().and_then(|(own, _)| own.site());
    if has_ids || site_of_door.is_some() && site_of_door != copied_site {
        let sites = filter.sites.as_ref().map(|sites| json!(sites).to_string());
        all.conditions.and("substr(subject, 1, instr(subject, '/') - 1) IN (SELECT value FROM json_each(?))", sites);
        filter.without_copies.iter().for_each(|copies| all.leave_out_copies(copies));
        return Ok(vec![Scan { table: if has_ids { BY_ROWID } else { all.table }, ..all }]);
    }
    let mut scans = Vec::new();
    for origin in origins(connection, group)? {
        let (site, decider) = origin.split_once('/').unwrap_or(("", &origin));
        let is_of_door = site_of_door.as_ref().is_none_or(|own| own.as_str() == site);
        if !is_of_door || filter.sites.as_ref().is_some_and(|sites| sites.iter().all(|wanted| wanted.as_str() != site)) {
            continue;
        }
        let mut scan = Scan { table: BY_ORIGIN, ..all.clone() };
        scan.conditions.and(concat!(origin!(), " = ?"), Some(origin.clone()));
        if let Some(copies) = filter.without_copies.as_ref().filter(|(own, _)| own.as_str() == decider) {
            scan.seqs.end = scan.seqs.end.min(first_copy_since(connection, group, &origin, copies.1)?);
            scan.leave_out_copies(copies);
        }
        scans.push(scan);
    }
    Ok(scans)
}

fn add_conditions(conditions: &mut Where, filter: &DecisionFilter) {
    conditions.text.push(is_decision!());
    conditions.and("(action NOT IN ('access.denied', 'access.refused')) = ?", filter.is_granted);
    conditions.and(concat!(happened!(), " >= ?"), filter.from.map(Timestamp::millis));
    conditions.and(concat!(happened!(), " < ?"), filter.until.map(Timestamp::millis));
    conditions.and(OF_HOLDERS, filter.holder.as_ref().map(|holder| json!([holder, format!("user:{holder}")]).to_string()));
    conditions.and(OF_BADGES, filter.badge.as_ref().map(|badge| json!([badge]).to_string()));
    let numbers = filter.number_ids.as_ref().map(|ids| json!(ids).to_string());
    conditions.and(OF_BADGES, numbers.clone());
    conditions.and(concat!("coalesce(", field!("numberId"), ", ", field!("badge"), ") IN (SELECT value FROM json_each(?))"), numbers);
}

/// Reads one entry of the index for each.
fn origins(connection: &Connection, group: &GroupId) -> rusqlite::Result<Vec<String>> {
    let sql = format!("SELECT {0} FROM {BY_ORIGIN} WHERE grp = ?1 AND {0} > ?2 AND {1} ORDER BY 1 LIMIT 1", origin!(), is_decision!());
    // That of a note whose subject is no door.
    let (mut next, mut all) = (connection.prepare_cached(&sql)?, vec![String::new()]);
    while let Some(origin) = next.query_row(params![group.as_str(), all.last()], |row| row.get(0)).optional()? {
        all.push(origin);
    }
    Ok(all)
}

/// The first repetition of something that was certainly decided at or after `since`. A site sends them in order, so the later ones were too.
fn first_copy_since(connection: &Connection, group: &GroupId, origin: &str, since: Timestamp) -> rusqlite::Result<i64> {
    let Some(first) = first_seq_since(connection, group, since)? else { return Ok(i64::MAX) };
    let sql = format!(
        "SELECT seq FROM {BY_ORIGIN} WHERE grp = ?1 AND {} = ?2 AND {} AND seq >= ?3 AND action IN ('access.granted', 'access.admitted') \
         AND coalesce({}, {}) >= ?4 ORDER BY seq LIMIT 1",
        origin!(),
        is_decision!(),
        field!("presentedAt"),
        field!("at")
    );
    let values = params![group.as_str(), origin, signed(first), since.to_rfc3339()];
    Ok(connection.prepare_cached(&sql)?.query_row(values, |row| row.get(0)).optional()?.unwrap_or(i64::MAX))
}
