//! Pages and counts of the audit trail. The [`Plan`] chooses blocks, and the [`Conditions`] choose among their records.

mod brief;
mod conditions;
mod plan;

use super::decisions::Estimate;
use super::trail::{Block, Direction, Head, Trail};
use crate::queries::query::{COUNT_MAX, page};
use crate::queries::rows::{AuditFilter, AuditRow, Page, page_len};
use crate::writing::recent::View;
use conditions::Conditions;
use plan::Plan;
use spalla_shared::id::GroupId;
use std::ops::{Bound, RangeBounds};

type Seqs = (Bound<u64>, Bound<u64>);

struct Query<'a> {
    trail: Trail<'a>,
    filter: &'a AuditFilter,
    plan: Plan<'a>,
    conditions: Conditions<'a>,
    /// No record before this one is late enough.
    first_seq: u64,
}

impl<'a> Query<'a> {
    fn new(view: &'a View<'a>, filter: &'a AuditFilter) -> rusqlite::Result<Self> {
        let group = filter.group.clone().unwrap_or_else(GroupId::mesh);
        let trail = view.trail(&group);
        let first_seq = filter.from.map_or(Ok(Some(0)), |from| trail.first_seq_since(from))?.unwrap_or(u64::MAX);
        let conditions = Conditions::new(view, &group, filter)?;
        Ok(Self { trail, filter, plan: Plan::new(view.connection, filter, conditions.case.clone()), conditions, first_seq })
    }

    /// Stops reading when the page is full.
    fn page(&mut self) -> rusqlite::Result<Page<AuditRow, u64>> {
        let Self { trail, filter, plan, conditions, first_seq } = self;
        let limit = page_len(filter.limit);
        let wanted = limit as usize + 1;
        let direction = if filter.after_seq.is_some() { Direction::OldestFirst } else { Direction::NewestFirst };
        let start = filter.after_seq.map_or(0, |seq| seq.saturating_add(1)).max(*first_seq);
        let seqs: Seqs = (Bound::Included(start), filter.before_seq.map_or(Bound::Unbounded, Bound::Excluded));
        let mut rows = Vec::new();
        let is_wanted = |head: &Head| Ok(plan.estimate(head)? != Estimate::Exactly(0));
        trail.chosen_blocks(seqs, direction, is_wanted, |block| {
            let found = matching(conditions, &block, seqs)?;
            let taken = found.len().min(wanted - rows.len());
            match direction {
                Direction::OldestFirst => rows.extend(block.rows_of(&found[..taken])),
                Direction::NewestFirst => rows.extend(block.rows_of(&found[found.len() - taken..]).into_iter().rev()),
            }
            Ok(rows.len() < wanted)
        })?;
        Ok(page(rows, limit, |row| row.seq))
    }

    fn count(&mut self) -> rusqlite::Result<usize> {
        let Self { trail, plan, conditions, first_seq, .. } = self;
        let total = std::cell::Cell::new(0);
        let is_unknown = |head: &Head| match plan.estimate(head)? {
            Estimate::Exactly(count) => {
                total.set(total.get() + count as usize);
                // The next block that is read ends the count.
                Ok(total.get() >= COUNT_MAX)
            }
            Estimate::Unknown => Ok(true),
        };
        trail.chosen_blocks(*first_seq.., Direction::NewestFirst, is_unknown, |block| {
            total.set(total.get() + matching(conditions, &block, (Bound::Unbounded, Bound::Unbounded))?.len());
            Ok(total.get() < COUNT_MAX)
        })?;
        Ok(total.get().min(COUNT_MAX))
    }
}

/// The numbers of the records that match, ascending.
fn matching(conditions: &mut Conditions<'_>, block: &Block, seqs: Seqs) -> rusqlite::Result<Vec<u64>> {
    let mut found = Vec::new();
    for line in block.lines().filter(|line| seqs.contains(&line.seq)) {
        if conditions.matches(&line.decode())? {
            found.push(line.seq);
        }
    }
    Ok(found)
}

pub fn audit(view: &View, filter: &AuditFilter) -> rusqlite::Result<Page<AuditRow, u64>> {
    Query::new(view, filter)?.page()
}

/// Reads the trail only once if the page has all records.
pub fn audit_and_total(view: &View, filter: &AuditFilter) -> rusqlite::Result<(Page<AuditRow, u64>, usize)> {
    let mut query = Query::new(view, filter)?;
    let page = query.page()?;
    let is_whole = page.next.is_none() && filter.before_seq.is_none() && filter.after_seq.is_none();
    let total = if is_whole { page.rows.len() } else { query.count()? };
    Ok((page, total))
}

pub fn audit_count(view: &View, filter: &AuditFilter) -> rusqlite::Result<usize> {
    Query::new(view, filter)?.count()
}

/// Whether it can have to read many blocks for one page or a total.
pub fn is_search(filter: &AuditFilter) -> bool {
    let texts = [&filter.actor, &filter.action, &filter.person, &filter.device, &filter.site, &filter.search];
    let is_narrow = filter.subject.is_some() || filter.decisions.is_some() || !filter.case.is_empty();
    !is_narrow && (texts.into_iter().any(Option::is_some) || !filter.terms.is_empty() || filter.building.is_some())
}

#[cfg(test)]
mod tests;
