//! Decides which log entries of a group are read for which erasures.

use super::ScopedErasure;
use super::progress::{reopened_after, searched};
use super::search::first_record_after;
use crate::audit::trail::{Direction, Trail};
use crate::database::schema::signed;
use rusqlite::Connection;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// Progress is stored after about this many audit records. Log entries are no measure, because their numbers can jump.
const STEP_RECORDS: u64 = if cfg!(test) { 100 } else { 50_000 };

/// One reading of a group, from old to new. Each erasure joins it where its last search has ended.
#[derive(Default)]
pub struct Pass<'a> {
    /// By the log entry after which they join.
    pub joining: BTreeMap<i64, Vec<ScopedErasure<'a>>>,
}

impl Pass<'_> {
    /// The last log entry of the step that begins after `from`.
    pub fn end_of_step(&self, connection: &Connection, group: &str, from: i64) -> rusqlite::Result<i64> {
        let next_joining = self.joining.keys().next().map_or(i64::MAX, |next| *next);
        let first = first_record_after(connection, group, from)?;
        let group = GroupId::new(group);
        let mut entry = None;
        Trail::stored(connection, &group).heads(first.saturating_add(STEP_RECORDS).., Direction::OldestFirst, |head| {
            entry = Some(signed(head.last_index));
            Ok(false)
        })?;
        Ok(entry.filter(|entry| *entry > from).map_or(next_joining, |entry| entry.min(next_joining)))
    }
}

/// The passes that the group needs: one for all people, and one for each beginning of an expiry. `settled_before`: new entries do not
/// concern the erasures before this time.
pub fn plan<'a>(
    connection: &Connection,
    erasures: &[ScopedErasure<'a>],
    (group, newest): (&str, u64),
    settled_before: Timestamp,
) -> rusqlite::Result<BTreeMap<Option<Timestamp>, Pass<'a>>> {
    let (mut passes, mut unsearched) = (BTreeMap::<Option<Timestamp>, Pass>::new(), Vec::new());
    for scoped in erasures.iter().filter(|scoped| scoped.site.is_none_or(|site| site.as_str() == group)) {
        // An expiry is about records that are old already.
        let is_final = scoped.site.is_none() && scoped.erasure.since.is_some() || scoped.erasure.at < settled_before;
        match searched(connection, &scoped.name(), group)? {
            Some(upto) if upto < newest && !is_final => {
                passes.entry(None).or_default().joining.entry(signed(upto)).or_default().push(*scoped)
            }
            Some(_) => {}
            None => unsearched.push(*scoped),
        }
    }
    let entry_before = |since: Option<Timestamp>| since.map_or(Ok(None), |since| last_entry_before(connection, group, since));
    // A new gateway has one of these for each erased person, so they begin together.
    let of_site = unsearched.iter().filter(|scoped| scoped.site.is_some());
    let too_early_at_site = entry_before(of_site.map(|scoped| scoped.erasure.since).min().flatten())?;
    for scoped in unsearched {
        let since = scoped.erasure.since.filter(|_| scoped.site.is_none());
        let too_early = if scoped.site.is_some() { too_early_at_site } else { entry_before(since)? };
        let after_entry = reopened_after(connection, &scoped.name(), group)?.max(too_early).unwrap_or(-1);
        let pass = passes.entry(since).or_default();
        pass.joining.entry(after_entry.min(signed(newest))).or_default().push(scoped);
    }
    Ok(passes)
}

fn last_entry_before(connection: &Connection, group: &str, time: Timestamp) -> rusqlite::Result<Option<i64>> {
    let transaction = connection.unchecked_transaction()?;
    let group = GroupId::new(group);
    let trail = Trail::stored(&transaction, &group);
    let first = trail.first_seq_since(time)?.unwrap_or(u64::MAX);
    let Some(before) = trail.newest_seq_up_to(first.saturating_sub(1))? else { return Ok(None) };
    Ok(trail.record(before)?.map(|record| signed(record.index)))
}
