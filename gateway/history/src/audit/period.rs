//! Reads the audit records of a period, and later only those that were added to it.

use super::mentions::{Key, Lookup};
use super::trail::{Decoded, Direction, Head};
use crate::queries::rows::AuditRow;
use crate::writing::recent::View;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// How far a period was read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeriodMark {
    /// The number of the newest record of each group.
    newest: BTreeMap<GroupId, u64>,
    /// Differs after retention, an erasure or a backfill has changed earlier records.
    revision: String,
}

impl PeriodMark {
    pub(crate) fn now(view: &View, from: Timestamp) -> rusqlite::Result<Self> {
        const REVISION: &str = "SELECT (SELECT total(audit_to) FROM deleted WHERE audit_at >= ?1) || ' ' || \
             (SELECT count(*) || ' ' || total(grp LIKE '% reopened') FROM erasures) || ' ' ||
             (SELECT count(*) || ' ' || total(seq) FROM gaps)";
        let mut newest = BTreeMap::new();
        for trail in view.trails()? {
            newest.insert(trail.group.clone(), trail.last()?.map_or(0, |head| head.last_seq));
        }
        let revision = view.prepare_cached(REVISION)?.query_row([from.millis()], |row| row.get::<_, String>(0))?;
        Ok(Self { newest, revision })
    }

    /// Whether records were only appended since `earlier`.
    pub(crate) fn continues(&self, earlier: &Self) -> bool {
        self.revision == earlier.revision
            && self.newest.keys().eq(earlier.newest.keys())
            && self.newest.values().zip(earlier.newest.values()).all(|(now, before)| now >= before)
    }
}

/// Passes each record in the period that has one of `actions` to `visit`, group by group, and without its hashes. For events, `actions` also
/// lists their types.
pub(crate) fn each(
    view: &View,
    (from, until): (Timestamp, Timestamp),
    actions: &[&str],
    after: Option<&PeriodMark>,
    mut visit: impl FnMut(AuditRow),
) -> rusqlite::Result<()> {
    let is_wanted = |record: &Decoded<'_>| {
        let has_type = || record.text("type").is_some_and(|kind| actions.contains(&kind));
        (from..until).contains(&record.at) && actions.contains(&&*record.action) && (!record.action.starts_with("event.") || has_type())
    };
    for trail in view.trails()? {
        let Some(first) = trail.first_seq_since(from)? else { continue };
        let first = first.max(after.and_then(|mark| mark.newest.get(&trail.group)).map_or(0, |seq| seq + 1));
        let mut lookup = Lookup::new(view, actions.iter().map(|action| Key::action(action)));
        let can_have = |head: &Head| Ok(head.min_at < until && head.max_at >= from && lookup.can_have(head)?);
        trail.chosen_blocks(first.., Direction::OldestFirst, can_have, |block| {
            block.records().filter(|record| record.seq >= first && is_wanted(record)).for_each(|record| visit(record.to_row(&trail.group)));
            Ok(true)
        })?;
    }
    Ok(())
}
