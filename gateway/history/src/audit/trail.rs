//! The audit trail of a group, as a sequence of blocks. A record is in exactly one of three places: in a deflated block of the file, in a row
//! of an earlier format that is not converted yet, or in memory until the next commit. Readers see blocks in all three.

mod block;
mod line;
mod meaning;
mod old_rows;
mod store;

pub use block::{Block, Head};
pub use line::{Decoded, quoted};
pub use meaning::{Decision, QUESTION, happened, own_instance, site_of};
pub use store::{delete, insert, update};

use crate::audit::mentions::{Key, Lookup};
use crate::database::schema::{signed, unsigned};
use crate::queries::rows::AuditRow;
use rusqlite::{Connection, Row, params};
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::ops::{Bound, RangeBounds, RangeInclusive};
use std::rc::Rc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    OldestFirst,
    NewestFirst,
}

impl Direction {
    fn sql(self) -> &'static str {
        match self {
            Self::OldestFirst => "ASC",
            Self::NewestFirst => "DESC",
        }
    }
}

/// Whether to go on.
type GoOn = rusqlite::Result<bool>;

#[derive(Clone)]
pub struct Trail<'a> {
    pub connection: &'a Connection,
    pub group: GroupId,
    /// Newer than everything in the file.
    uncommitted: Rc<[Block]>,
}

impl<'a> Trail<'a> {
    /// Only what the file has.
    pub fn stored(connection: &'a Connection, group: &GroupId) -> Self {
        Self::with_uncommitted(connection, group, Rc::new([]))
    }

    pub fn with_uncommitted(connection: &'a Connection, group: &GroupId, uncommitted: Rc<[Block]>) -> Self {
        Self { connection, group: group.clone(), uncommitted }
    }

    /// Visits the blocks that have one of `seqs`. `visit` must not change the trail.
    pub fn heads(&self, seqs: impl RangeBounds<u64>, direction: Direction, mut visit: impl FnMut(Head) -> GoOn) -> rusqlite::Result<()> {
        self.walk(inclusive(&seqs), direction, &mut |head, _| visit(head))
    }

    pub fn blocks(&self, seqs: impl RangeBounds<u64>, direction: Direction, visit: impl FnMut(Block) -> GoOn) -> rusqlite::Result<()> {
        self.chosen_blocks(seqs, direction, |_| Ok(true), visit)
    }

    /// Reads only the blocks that `is_wanted` chooses by their heads.
    pub fn chosen_blocks(
        &self,
        seqs: impl RangeBounds<u64>,
        direction: Direction,
        mut is_wanted: impl FnMut(&Head) -> rusqlite::Result<bool>,
        mut visit: impl FnMut(Block) -> GoOn,
    ) -> rusqlite::Result<()> {
        self.walk(inclusive(&seqs), direction, &mut |head, known| {
            if !is_wanted(&head)? {
                return Ok(true);
            }
            visit(known.map_or_else(|| self.read(&head), Ok)?)
        })
    }

    /// Visits all records of the blocks that can mention one of `keys`, oldest first.
    pub fn each_mentioning(
        &self,
        seqs: impl RangeBounds<u64>,
        keys: impl IntoIterator<Item = Key>,
        mut visit: impl FnMut(&Decoded<'_>) -> rusqlite::Result<()>,
    ) -> rusqlite::Result<()> {
        let mut lookup = Lookup::new(self.connection, keys);
        let read = |block: Block| block.records().try_for_each(|record| visit(&record)).map(|()| true);
        self.chosen_blocks(seqs, Direction::OldestFirst, |head| lookup.can_have(head), read)
    }

    /// Passes on a block with its head if it is in memory anyway.
    fn walk(
        &self,
        seqs: RangeInclusive<u64>,
        direction: Direction,
        visit: &mut dyn FnMut(Head, Option<Block>) -> GoOn,
    ) -> rusqlite::Result<()> {
        let overlaps = |block: &&Block| block.head.first_seq <= *seqs.end() && *seqs.start() <= block.head.last_seq;
        let uncommitted = self.uncommitted.iter().filter(overlaps);
        if seqs.is_empty() {
            return Ok(());
        }
        if direction == Direction::NewestFirst {
            for block in uncommitted.clone().rev() {
                if !visit(block.head, Some(block.clone()))? {
                    return Ok(());
                }
            }
        }
        if self.walk_file(seqs.clone(), direction, visit)? && direction == Direction::OldestFirst {
            for block in uncommitted {
                if !visit(block.head, Some(block.clone()))? {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Blocks and old rows can take turns, because backfill and erasure write blocks at any place.
    fn walk_file(&self, mut seqs: RangeInclusive<u64>, direction: Direction, visit: &mut dyn FnMut(Head, Option<Block>) -> GoOn) -> GoOn {
        while let Some(old_seq) = old_rows::next_seq(self.connection, &self.group, &seqs, direction)? {
            let before_old = match direction {
                Direction::OldestFirst => *seqs.start()..=old_seq,
                Direction::NewestFirst => old_seq..=*seqs.end(),
            };
            if !self.walk_stored(&before_old, direction, visit)? {
                return Ok(false);
            }
            let Some(old) = old_rows::next_block(self.connection, &self.group, &seqs, direction)? else { break };
            seqs = match direction {
                Direction::OldestFirst => inclusive(&(Bound::Excluded(old.head.last_seq), Bound::Included(*seqs.end()))),
                Direction::NewestFirst => inclusive(&(*seqs.start()..old.head.first_seq)),
            };
            if !visit(old.head, Some(old))? {
                return Ok(false);
            }
        }
        self.walk_stored(&seqs, direction, visit)
    }

    fn walk_stored(&self, seqs: &RangeInclusive<u64>, direction: Direction, visit: &mut dyn FnMut(Head, Option<Block>) -> GoOn) -> GoOn {
        let mut statement = self.connection.prepare_cached(&format!(
            "SELECT id, first_seq, last_seq, first_index, last_index, min_at, max_at, min_decided, max_decided FROM blocks
             WHERE grp = ?1 AND ?2 <= ?3 AND last_seq >= ?2 AND first_seq <= ?3
             AND first_seq >= ifnull((SELECT max(first_seq) FROM blocks WHERE grp = ?1 AND first_seq <= ?2), 0) ORDER BY first_seq {}",
            direction.sql()
        ))?;
        let mut rows = statement.query(params![self.group.as_str(), signed(*seqs.start()), signed(*seqs.end())])?;
        while let Some(row) = rows.next()? {
            if !visit(read_head(row)?, None)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub fn read(&self, head: &Head) -> rusqlite::Result<Block> {
        if let Some(id) = head.id {
            return self
                .connection
                .prepare_cached("SELECT previous, hash, lines FROM blocks WHERE id = ?1")?
                .query_row([id], |row| Block::from_stored(&self.group, *head, row.get(0)?, row.get(1)?, row.get_ref(2)?.as_blob()?));
        }
        match self.uncommitted.iter().find(|block| block.head == *head) {
            Some(block) => Ok(block.clone()),
            None => old_rows::next_block(self.connection, &self.group, &(head.first_seq..=head.last_seq), Direction::OldestFirst)?
                .ok_or(rusqlite::Error::QueryReturnedNoRows),
        }
    }

    /// The hash of the last record, also of a damaged block.
    pub fn last_hash(&self, head: &Head) -> rusqlite::Result<String> {
        let Some(id) = head.id else { return Ok(self.read(head)?.hash) };
        self.connection.prepare_cached("SELECT hash FROM blocks WHERE id = ?1")?.query_row([id], |row| row.get(0))
    }

    /// The first block in this direction that has one of `seqs`.
    pub fn next(&self, seqs: impl RangeBounds<u64>, direction: Direction) -> rusqlite::Result<Option<Head>> {
        let mut found = None;
        self.heads(seqs, direction, |head| {
            found = Some(head);
            Ok(false)
        })?;
        Ok(found)
    }

    pub fn first(&self) -> rusqlite::Result<Option<Head>> {
        self.next(.., Direction::OldestFirst)
    }

    pub fn last(&self) -> rusqlite::Result<Option<Head>> {
        self.next(.., Direction::NewestFirst)
    }

    pub fn record(&self, seq: u64) -> rusqlite::Result<Option<AuditRow>> {
        let Some(head) = self.next(seq..=seq, Direction::OldestFirst)? else { return Ok(None) };
        Ok(self.read(&head)?.rows_of(&[seq]).pop())
    }

    pub fn newest_seq_up_to(&self, seq: u64) -> rusqlite::Result<Option<u64>> {
        Ok(self.next(..=seq, Direction::NewestFirst)?.map(|head| head.last_seq.min(seq)))
    }

    /// The number of the first record at or after this time. Later records can be older, if the time of day was set back.
    pub fn first_seq_since(&self, at: Timestamp) -> rusqlite::Result<Option<u64>> {
        let of_old_rows = old_rows::first_seq_since(self.connection, &self.group, at)?;
        let stored: Option<i64> = self
            .connection
            .prepare_cached("SELECT min(first_seq) FROM blocks WHERE grp = ?1 AND max_at >= ?2")?
            .query_row(params![self.group.as_str(), at.millis()], |row| row.get(0))?;
        let uncommitted = self.uncommitted.iter().find(|block| block.head.max_at >= at).map(|block| block.head.first_seq);
        let Some(start) = [of_old_rows, stored.map(unsigned), uncommitted].into_iter().flatten().min() else { return Ok(None) };
        let Some(head) = self.next(start..=start, Direction::OldestFirst)? else { return Ok(None) };
        Ok(self.read(&head)?.lines().find(|line| line.at >= at).map(|line| line.seq))
    }

    /// The number of the first record of a log entry after `index`.
    pub fn first_seq_after_entry(&self, index: u64) -> rusqlite::Result<Option<u64>> {
        let mut unknown = 0..self.last()?.map_or(0, |head| head.last_seq + 1);
        let mut first = None;
        while !unknown.is_empty() {
            let middle = unknown.start.midpoint(unknown.end);
            match self.next(middle.., Direction::OldestFirst)? {
                Some(head) if head.last_index <= index => unknown.start = head.last_seq + 1,
                later => {
                    unknown.end = middle;
                    first = later;
                }
            }
        }
        let Some(head) = first else { return Ok(None) };
        Ok(self.read(&head)?.lines().find(|line| line.index > index).map(|line| line.seq))
    }
}

fn inclusive(seqs: &impl RangeBounds<u64>) -> RangeInclusive<u64> {
    let start = match seqs.start_bound() {
        Bound::Included(seq) => Some(*seq),
        Bound::Excluded(seq) => seq.checked_add(1),
        Bound::Unbounded => Some(0),
    };
    let end = match seqs.end_bound() {
        Bound::Included(seq) => Some(*seq),
        Bound::Excluded(seq) => seq.checked_sub(1),
        Bound::Unbounded => Some(u64::MAX),
    };
    start.zip(end).map_or(RangeInclusive::new(1, 0), |(start, end)| start..=end)
}

fn read_head(row: &Row<'_>) -> rusqlite::Result<Head> {
    Ok(Head {
        id: row.get(0)?,
        first_seq: unsigned(row.get(1)?),
        last_seq: unsigned(row.get(2)?),
        first_index: unsigned(row.get(3)?),
        last_index: unsigned(row.get(4)?),
        min_at: Timestamp(row.get(5)?),
        max_at: Timestamp(row.get(6)?),
        min_decided: Timestamp(row.get(7)?),
        max_decided: Timestamp(row.get(8)?),
    })
}

/// The groups that have a record in the file, by name.
pub fn groups(connection: &Connection) -> rusqlite::Result<Vec<GroupId>> {
    let mut groups = BTreeSet::new();
    for table in ["blocks", "audit"] {
        // Reads one entry of an index for each group.
        let mut next = connection.prepare_cached(&format!("SELECT min(grp) FROM {table} WHERE grp > ?1"))?;
        let mut last = String::new();
        while let Some(group) = next.query_row([&last], |row| row.get::<_, Option<String>>(0))? {
            groups.insert(GroupId::new(&group));
            last = group;
        }
    }
    Ok(groups.into_iter().collect())
}

/// The latest time in the last block of any group.
pub fn newest_at(connection: &Connection) -> rusqlite::Result<Option<Timestamp>> {
    let mut newest = None;
    for group in groups(connection)? {
        newest = newest.max(Trail::stored(connection, &group).last()?.map(|head| head.max_at));
    }
    Ok(newest)
}

#[cfg(test)]
pub mod tests;
