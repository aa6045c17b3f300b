//! Counts the decisions at doors in the audit trail of the mesh, which has those of all buildings.

use super::mentions::Key;
use super::trail::{happened, site_of};
use crate::writing::recent::View;
use spalla_shared::audit::{PASSAGE_FIELD, is_passage};
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// Every time zone begins its hours at a multiple of this.
pub const QUARTER_MS: i64 = 15 * 60 * 1000;

/// Decisions of one kind in a building, by quarters of an hour since 1970.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PassageCount {
    pub site: SiteId,
    pub is_granted: bool,
    /// When they were recorded. That can be days later.
    pub recorded: i64,
    pub happened: i64,
    pub count: usize,
}

/// Those that were recorded from the quarter `from` on.
pub(crate) fn since(view: &View, from: i64) -> rusqlite::Result<Vec<PassageCount>> {
    let trail = view.trail(&GroupId::mesh());
    let start = Timestamp(from * QUARTER_MS);
    let Some(first) = trail.first_seq_since(start)? else { return Ok(Vec::new()) };
    let mut counts = BTreeMap::<_, usize>::new();
    trail.each_mentioning(first.., [Key::action("access")], |record| {
        if record.at < start || !record.action.starts_with("access.") {
            return Ok(());
        }
        let is_granted = is_passage(&record.action, record.text(PASSAGE_FIELD));
        if is_granted || matches!(&*record.action, "access.denied" | "access.refused") {
            let quarters = [record.at, happened(record)].map(|time| time.millis() / QUARTER_MS);
            *counts.entry((SiteId::new(site_of(&record.subject)), is_granted, quarters)).or_default() += 1;
        }
        Ok(())
    })?;
    let counts = counts.into_iter();
    Ok(counts
        .map(|((site, is_granted, [recorded, happened]), count)| PassageCount { site, is_granted, recorded, happened, count })
        .collect())
}

impl PassageCount {
    /// The start of the quarter in which they happened.
    pub fn happened_at(&self) -> Timestamp {
        Timestamp(self.happened * QUARTER_MS)
    }
}
