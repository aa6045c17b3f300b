//! Archives history that no longer belongs to a group by renaming its group: the history of groups that a restored mesh starts without a
//! state, and the audit records that a replica had of a site group that continued from another replica.

use crate::HistoryError;
use crate::audit::trail::{self, Direction, Trail};
use crate::database::schema;
use rusqlite::{Connection, Transaction, params};
use spalla_engine::state::incarnation::SwitchPoint;
use spalla_shared::id::GroupId;
use std::collections::BTreeSet;
use std::path::Path;

/// Renames every group except `active` to `<group><suffix>`, and its instances accordingly. No gateway may use the file meanwhile. Returns
/// the new names.
pub fn archive_groups(path: &Path, active: &[GroupId], suffix: &str) -> Result<Vec<String>, HistoryError> {
    let file = |error| HistoryError::File { path: path.into(), error };
    let mut connection = schema::open_for_writing(path)?;
    let renamed = rename(&mut connection, active, suffix).map_err(file)?;
    connection.close().map_err(|(_, error)| file(error))?;
    Ok(renamed)
}

fn rename(connection: &mut Connection, active: &[GroupId], suffix: &str) -> rusqlite::Result<Vec<String>> {
    let transaction = connection.transaction()?;
    let mut groups: BTreeSet<GroupId> = schema::applied(&transaction)?.into_keys().chain(trail::groups(&transaction)?).collect();
    // The empty name is the transaction counter.
    groups.remove(&GroupId::new(""));
    // Groups that an earlier restore archived keep their names.
    let is_kept = |group: &String| is_archived(group) || active.iter().any(|active| active.as_str() == group);
    let groups: Vec<String> = groups.iter().map(GroupId::to_string).filter(|group| !is_kept(group)).collect();
    for group in &groups {
        for table in ["blocks", "audit", "gaps", "traces", "tasks", "instances", "deleted", "exported"] {
            transaction.execute(&format!("UPDATE {table} SET grp = grp || ?2 WHERE grp = ?1"), params![group, suffix])?;
        }
        let archived = format!("{group}{suffix}");
        transaction.execute("UPDATE tasks SET instance = instance || ?2 WHERE grp = ?1", params![archived, suffix])?;
        transaction.execute("UPDATE instances SET id = id || ?2 WHERE grp = ?1", params![archived, suffix])?;
        transaction.execute("DELETE FROM meta WHERE grp = ?1", [group])?;
    }
    transaction.commit()?;
    Ok(groups.into_iter().map(|group| format!("{group}{suffix}")).collect())
}

/// Archives the audit records of entries before `switch_point` that the group continued without, under the name `<group>~<index>`. Returns
/// their number.
pub fn archive_audit_records(transaction: &Transaction<'_>, group: &GroupId, switch_point: SwitchPoint) -> rusqlite::Result<usize> {
    let archived = GroupId::new(format!("{group}{}", archive_suffix(switch_point.index)));
    let trail = Trail::stored(transaction, group);
    let mut count = 0;
    // It stops at the first record of the new incarnation: every later snapshot has the same switch point, and new records wait meanwhile.
    while let Some(head) = trail.next(switch_point.audit_seq + 1.., Direction::OldestFirst)?
        && head.first_index < switch_point.index
    {
        let mut rows = trail.read(&head)?.rows()?;
        rows.retain(|row| row.seq > switch_point.audit_seq && row.index < switch_point.index);
        let (Some(first), Some(last)) = (rows.first(), rows.last()) else { break };
        trail::delete(transaction, group, first.seq..=last.seq)?;
        count += trail::insert(transaction, &archived, &rows)?;
    }
    Ok(count)
}

/// Names of active groups never contain this character.
pub const ARCHIVE_MARKER: &str = "~";

/// Whether a group exists in history only.
pub fn is_archived(group: &str) -> bool {
    group.contains(ARCHIVE_MARKER)
}

/// `~1` for the history from before the first restore.
pub fn archive_suffix(epoch: u64) -> String {
    format!("{ARCHIVE_MARKER}{epoch}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::conversion::tests::note;

    #[test]
    fn only_abandoned_records_are_archived() {
        for (abandoned, later) in [(0, 0), (3, 0), (0, 300), (3, 300), (300, 3)] {
            let folder = tempfile::tempdir().unwrap();
            let mut connection = schema::open_for_writing(&folder.path().join("history.db")).unwrap();
            let transaction = connection.transaction().unwrap();
            let mut chain = Default::default();
            let rows: Vec<_> = (1..=10 + abandoned).chain(1_000..1_000 + later).map(|index| note(&mut chain, index, "")).collect();
            trail::insert(&transaction, &GroupId::mesh(), &rows).unwrap();
            let switch_point = SwitchPoint { index: 1_000, audit_seq: 10, copied: 10 };
            assert_eq!(archive_audit_records(&transaction, &GroupId::mesh(), switch_point).unwrap(), abandoned as usize);
            for (group, expected) in [("mesh", 10 + later), ("mesh~1000", abandoned)] {
                let mut count = 0;
                let add = |head: trail::Head| {
                    count += head.records();
                    Ok(true)
                };
                Trail::stored(&transaction, &GroupId::new(group)).heads(.., Direction::OldestFirst, add).unwrap();
                assert_eq!(count, expected, "{group}");
            }
        }
    }
}
