//! Consecutive audit records that are stored together. Each has the hash of the one before it, so a block needs only the hashes at its ends.

use super::line::{self, Decoded, Line};
use super::meaning::Decision;
use crate::database::deflate::{damaged, inflate};
use crate::queries::rows::AuditRow;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;

/// The index of mentions counts the records of a block in one byte.
pub const RECORDS_MAX: u64 = 256;
/// A block with this many bytes of text takes no further record. Usual ones have half as many.
const TEXT_LEN_MAX: usize = 128 * 1024;

/// What is known of a block without reading it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Head {
    /// `None` for rows of an earlier format, and for records that are not committed yet. They have no mentions.
    pub id: Option<i64>,
    pub first_seq: u64,
    pub last_seq: u64,
    pub first_index: u64,
    pub last_index: u64,
    /// The time of day can be set back, so these need not be the times of the first and the last record.
    pub min_at: Timestamp,
    pub max_at: Timestamp,
    /// All times of its decisions at doors lie between these two: when they have happened, and when they were recorded.
    pub min_decided: Timestamp,
    pub max_decided: Timestamp,
}

#[derive(Clone, Debug)]
pub struct Block {
    pub group: GroupId,
    pub head: Head,
    /// The hash of the record before the first one.
    pub previous: String,
    /// The hash of the last record.
    pub hash: String,
    text: String,
}

impl Head {
    pub fn records(&self) -> u64 {
        self.last_seq.saturating_sub(self.first_seq) + 1
    }
}

impl Block {
    pub(super) fn new(group: &GroupId, row: &AuditRow) -> Self {
        let head = Head {
            id: None,
            first_seq: row.seq,
            last_seq: row.seq,
            first_index: row.index,
            last_index: row.index,
            min_at: row.at,
            max_at: row.at,
            min_decided: Timestamp::MAX,
            max_decided: Timestamp(i64::MIN),
        };
        let mut block = Self { group: group.clone(), head, previous: row.previous.clone(), hash: String::new(), text: String::new() };
        block.push(row);
        block
    }

    pub fn from_stored(group: &GroupId, head: Head, previous: String, hash: String, lines: &[u8]) -> rusqlite::Result<Self> {
        let text = inflate(lines)?;
        if text.split_terminator('\n').count() as u64 != head.records() {
            return Err(damaged(format!("the block of audit records {} to {} has other records", head.first_seq, head.last_seq)));
        }
        Ok(Self { group: group.clone(), head, previous, hash, text })
    }

    /// Adds `rows` to the last of `blocks` as far as they fit and follow it, and the others to new ones. Nothing of a row is lost.
    pub fn pack(blocks: &mut Vec<Self>, group: &GroupId, rows: &[AuditRow]) {
        for row in rows {
            match blocks.last_mut() {
                Some(last) if last.accepts(row) => last.push(row),
                _ => blocks.push(Self::new(group, row)),
            }
        }
    }

    pub(super) fn accepts(&self, row: &AuditRow) -> bool {
        let has_room = self.head.records() < RECORDS_MAX && self.text.len() < TEXT_LEN_MAX;
        has_room && self.head.last_seq.checked_add(1) == Some(row.seq) && row.previous == self.hash
    }

    pub(super) fn push(&mut self, row: &AuditRow) {
        let start = self.text.len();
        line::write(&mut self.text, row);
        self.hash.clone_from(&row.hash);
        let head = &mut self.head;
        head.last_seq = row.seq;
        head.last_index = row.index;
        head.min_at = head.min_at.min(row.at);
        head.max_at = head.max_at.max(row.at);
        let record = Line::parse(row.seq, self.text[start..].trim_end_matches('\n')).decode();
        for time in Decision::of(&record).iter().flat_map(Decision::times) {
            head.min_decided = head.min_decided.min(time);
            head.max_decided = head.max_decided.max(time);
        }
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    pub fn lines(&self) -> impl Iterator<Item = Line<'_>> {
        self.text.split_terminator('\n').zip(self.head.first_seq..).map(|(text, seq)| Line::parse(seq, text))
    }

    pub fn records(&self) -> impl Iterator<Item = Decoded<'_>> {
        self.lines().map(Line::decode)
    }

    /// All records, with their hashes.
    pub fn rows(&self) -> rusqlite::Result<Vec<AuditRow>> {
        Ok(self.rows_of(&(self.head.first_seq..=self.head.last_seq).collect::<Vec<_>>()))
    }

    /// The records with these ascending numbers. Their hashes are computed from the beginning of the block.
    pub fn rows_of(&self, seqs: &[u64]) -> Vec<AuditRow> {
        let mut rows = Vec::with_capacity(seqs.len());
        let mut previous = self.previous.clone();
        for line in self.lines().take_while(|line| seqs.last().is_some_and(|last| line.seq <= *last)) {
            let hash = if line.seq == self.head.last_seq { self.hash.clone() } else { line.hash(&previous) };
            if seqs.binary_search(&line.seq).is_ok() {
                rows.push(AuditRow { previous, hash: hash.clone(), ..line.decode().to_row(&self.group) });
            }
            previous = hash;
        }
        rows
    }
}
