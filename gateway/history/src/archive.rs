//! Archives history that no longer belongs to a group by renaming its group: the history of groups that a restored mesh starts without a
//! state, and the audit records that a replica had of a site group that continued from another replica.

use super::{HistoryError, schema};
use rusqlite::{Connection, Transaction, params};
use spalla_engine::state::incarnation::SwitchPoint;
use spalla_shared::id::GroupId;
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
    // The empty name is the transaction counter.
    let all = "SELECT DISTINCT grp FROM audit UNION SELECT grp FROM meta WHERE grp <> '' ORDER BY 1";
    let groups: Vec<String> = transaction.prepare(all)?.query_map([], |row| row.get(0))?.collect::<rusqlite::Result<_>>()?;
    // Groups that an earlier restore archived keep their names.
    let is_kept = |group: &String| is_archived(group) || active.iter().any(|active| active.as_str() == group);
    let groups: Vec<String> = groups.into_iter().filter(|group| !is_kept(group)).collect();
    for group in &groups {
        for table in ["audit", "gaps", "tasks", "instances", "deleted", "exported"] {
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

/// Stops at the first record of the new incarnation: every later snapshot has the same switch point, and new records wait meanwhile.
const ARCHIVE_RECORDS: &str = "UPDATE audit SET grp = ?2 WHERE grp = ?1 AND seq > ?3 AND seq < coalesce(
    (SELECT seq FROM audit WHERE grp = ?1 AND seq > ?3 AND log_index >= ?4 ORDER BY seq LIMIT 1),
    (SELECT max(seq) + 1 FROM audit WHERE grp = ?1))";

/// Archives the audit records of entries before `switch_point` that the group continued without, under the name `<group>~<index>`. Returns
/// their number.
pub fn archive_audit_records(transaction: &Transaction<'_>, group: &GroupId, switch_point: SwitchPoint) -> rusqlite::Result<usize> {
    let archived = format!("{group}{}", archive_suffix(switch_point.index));
    let params = params![group.as_str(), archived, schema::signed(switch_point.audit_seq), schema::signed(switch_point.index)];
    transaction.prepare_cached(ARCHIVE_RECORDS)?.execute(params)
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
    use rusqlite::StatementStatus;

    #[test]
    fn only_abandoned_records_are_archived_and_later_ones_are_not_read() {
        for (abandoned, later) in [(0, 0), (3, 0), (0, 5_000), (3, 5_000)] {
            let folder = tempfile::tempdir().unwrap();
            let mut connection = schema::open_for_writing(&folder.path().join("history.db")).unwrap();
            let transaction = connection.transaction().unwrap();
            let mut insert = transaction.prepare("INSERT INTO audit VALUES ('site:hq', ?1, ?2, 0, '', '', '', '{}', '', '')").unwrap();
            for (seq, index) in (1..).zip((1..=10 + abandoned).chain(100..100 + later)) {
                insert.execute([seq, index]).unwrap();
            }
            let switch_point = SwitchPoint { index: 100, audit_seq: 10, copied: 10 };
            assert_eq!(archive_audit_records(&transaction, &GroupId::new("site:hq"), switch_point).unwrap(), abandoned as usize);
            assert!(transaction.prepare_cached(ARCHIVE_RECORDS).unwrap().get_status(StatementStatus::VmStep) < 5_000);
        }
    }
}
