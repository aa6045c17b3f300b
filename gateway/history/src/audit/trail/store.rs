//! All changes of an audit trail. They keep the index of mentions in step with the blocks.

use super::block::{Block, Head, RECORDS_MAX};
use super::{Direction, Trail, old_rows};
use crate::audit::mentions::Changes;
use crate::database::deflate::{deflate, unless_damaged};
use crate::database::schema::signed;
use crate::queries::rows::AuditRow;
use rusqlite::{Transaction, params};
use spalla_shared::id::GroupId;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// Adds ascending records, except those whose numbers exist already. Returns the number of new ones.
pub fn insert(transaction: &Transaction<'_>, group: &GroupId, rows: &[AuditRow]) -> rusqlite::Result<usize> {
    let (Some(first), Some(last)) = (rows.first(), rows.last()) else { return Ok(0) };
    let trail = Trail::stored(transaction, group);
    let existing = heads_of(&trail, first.seq..=last.seq)?;
    let exists = |row: &AuditRow| existing.iter().any(|head| (head.first_seq..=head.last_seq).contains(&row.seq));
    let mut changes = Changes::default();
    let mut added = 0;
    for new in rows.split(exists).filter(|new| !new.is_empty()) {
        let mut blocks = Vec::from_iter(open_block(&trail, &new[0])?);
        Block::pack(&mut blocks, group, new);
        for block in &blocks {
            let id = save(transaction, block)?;
            changes.add(id, block.records().filter(|record| record.seq >= new[0].seq));
        }
        added += new.len();
    }
    changes.store(transaction)?;
    Ok(added)
}

/// The stored block that `next` can be added to.
fn open_block(trail: &Trail<'_>, next: &AuditRow) -> rusqlite::Result<Option<Block>> {
    let before = next.seq.saturating_sub(1);
    let head = trail.next(before..=before, Direction::OldestFirst)?;
    let Some(head) = head.filter(|head| head.id.is_some() && head.records() < RECORDS_MAX) else { return Ok(None) };
    Ok(unless_damaged(trail.read(&head))?.filter(|block| block.accepts(next)))
}

/// Puts ascending records in the place of a block. Rows of an earlier format become a block by this.
fn replace_block(transaction: &Transaction<'_>, old: &Block, rows: &[AuditRow], changes: &mut Changes) -> rusqlite::Result<()> {
    let mut blocks = Vec::new();
    Block::pack(&mut blocks, &old.group, rows);
    if let Some(id) = old.head.id {
        changes.remove(id, old.records());
    }
    match blocks.first_mut() {
        // With the same id, only the mentions that differ are written.
        Some(first) if old.head.id.is_some() => first.head.id = old.head.id,
        _ => remove(transaction, &old.group, &old.head)?,
    }
    for block in &blocks {
        let id = save(transaction, block)?;
        changes.add(id, block.records());
    }
    Ok(())
}

/// Gives records the actor, subject and data of `rows`. Their hashes stay. Returns the number of those that exist.
pub fn update(transaction: &Transaction<'_>, group: &GroupId, rows: &[AuditRow]) -> rusqlite::Result<usize> {
    let trail = Trail::stored(transaction, group);
    let mut remaining: BTreeMap<u64, &AuditRow> = rows.iter().map(|row| (row.seq, row)).collect();
    let mut changes = Changes::default();
    let mut changed = 0;
    while let Some(seq) = remaining.keys().next().copied() {
        if let Some(head) = trail.next(seq.., Direction::OldestFirst)?.filter(|head| head.first_seq <= seq) {
            let block = trail.read(&head)?;
            let mut rows = block.rows()?;
            for row in &mut rows {
                let Some(new) = remaining.remove(&row.seq) else { continue };
                row.actor = new.actor.clone();
                row.subject = new.subject.clone();
                row.data = new.data.clone();
                changed += 1;
            }
            replace_block(transaction, &block, &rows, &mut changes)?;
        }
        remaining.remove(&seq);
    }
    changes.store(transaction)?;
    Ok(changed)
}

/// Returns the number of deleted records. Many at once cost fewer writes, because their mentions share pages.
pub fn delete(transaction: &Transaction<'_>, group: &GroupId, seqs: RangeInclusive<u64>) -> rusqlite::Result<usize> {
    let mut deleted = old_rows::delete(transaction, group, &seqs)?;
    let trail = Trail::stored(transaction, group);
    let mut changes = Changes::default();
    for head in heads_of(&trail, seqs.clone())? {
        let kept: Vec<u64> = (head.first_seq..=head.last_seq).filter(|seq| !seqs.contains(seq)).collect();
        match unless_damaged(trail.read(&head))? {
            Some(block) => replace_block(transaction, &block, &block.rows_of(&kept), &mut changes)?,
            None if kept.is_empty() => remove(transaction, group, &head)?,
            None => continue,
        }
        deleted += head.records() as usize - kept.len();
    }
    changes.store(transaction)?;
    Ok(deleted)
}

fn heads_of(trail: &Trail<'_>, seqs: RangeInclusive<u64>) -> rusqlite::Result<Vec<Head>> {
    let mut heads = Vec::new();
    trail.heads(seqs, Direction::OldestFirst, |head| {
        heads.push(head);
        Ok(true)
    })?;
    Ok(heads)
}

fn remove(transaction: &Transaction<'_>, group: &GroupId, head: &Head) -> rusqlite::Result<()> {
    match head.id {
        Some(id) => transaction.prepare_cached("DELETE FROM blocks WHERE id = ?1")?.execute([id]).map(drop),
        None => old_rows::delete(transaction, group, &(head.first_seq..=head.last_seq)).map(drop),
    }
}

/// Returns the id of the block.
fn save(transaction: &Transaction<'_>, block: &Block) -> rusqlite::Result<i64> {
    let head = &block.head;
    let sql = match head.id {
        None => "INSERT INTO blocks VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13)",
        Some(_) => {
            "UPDATE blocks SET grp = ?2, first_seq = ?3, last_seq = ?4, first_index = ?5, last_index = ?6, min_at = ?7, max_at = ?8,
             min_decided = ?9, max_decided = ?10, previous = ?11, hash = ?12, lines = ?13 WHERE id = ?1"
        }
    };
    transaction.prepare_cached(sql)?.execute(params![
        head.id,
        block.group.as_str(),
        signed(head.first_seq),
        signed(head.last_seq),
        signed(head.first_index),
        signed(head.last_index),
        head.min_at.millis(),
        head.max_at.millis(),
        head.min_decided.millis(),
        head.max_decided.millis(),
        block.previous,
        block.hash,
        deflate(block.text())
    ])?;
    Ok(head.id.unwrap_or_else(|| transaction.last_insert_rowid()))
}
