//! What connects audit records: the run of a flow that they belong to, the question that they answer, and their building.

use super::audit_fields::{field, field_in_ids};
use super::rows::find_instance;
use super::schema::{signed, unsigned};
use rusqlite::{Connection, OptionalExtension, params};
use spalla_shared::id::{GroupId, InstanceId, SiteId};
use spalla_shared::time::Timestamp;

/// A field of the record that has created the work item of a row of `audit`.
macro_rules! of_question {
    ($name:literal) => {
        concat!(
            concat!("(SELECT ", field!($name), " FROM audit AS asked INDEXED BY audit_by_subject "),
            "WHERE asked.subject = audit.subject AND asked.grp = audit.grp AND asked.action = 'work-item.created')",
        )
    };
}

/// The id of the instance that a row of `audit` belongs to, or null. An answer belongs to that of its question.
macro_rules! instance_of_record {
    () => {
        concat!(
            "CASE WHEN instr(audit.action, 'instance.') = 1 OR instr(audit.action, 'operator.') = 1 THEN substr(audit.subject, 1, \
             instr(audit.subject || ' ', ' ') - 1) WHEN instr(audit.actor, 'flow:') = 1 THEN substr(audit.actor, 6) ",
            concat!("WHEN instr(audit.action, 'work-item.') = 1 THEN ", of_question!("instance"), " ELSE ", field!("instance"), " END"),
        )
    };
}

/// The instance that the event of a row has started: its record follows in the same log entry. Of several, that of an alarm.
macro_rules! instance_of_event {
    () => {
        "CASE WHEN audit.action IN ('event.received', 'event.late', 'door.forced', 'door.held', 'device.lost') THEN \
         (SELECT later.subject FROM audit AS later WHERE later.grp = audit.grp AND later.seq BETWEEN audit.seq + 1 AND audit.seq + 32 \
         AND later.log_index = audit.log_index AND later.action = 'instance.started' \
         ORDER BY instr(later.data, '/alarm:') = 0, later.seq LIMIT 1) END"
    };
}

/// Takes the site six times, its running instances as JSON, and the site again.
pub(super) const AT_BUILDING: &str = concat!(
    "(subject = ? OR instr(subject, ? || '/') = 1 OR instr(subject, '/sites/' || ? || '/') = 1 OR instr(actor, 'device:' || ? || '/') = 1 OR ",
    field!("site"),
    " = ? OR instr(data, '\"' || ? || '/') > 0 OR EXISTS (SELECT 1 FROM (SELECT ",
    instance_of_record!(),
    " AS id) AS own WHERE own.id IN (SELECT value FROM json_each(?)) OR (SELECT site FROM instances WHERE instances.id = own.id) = ?))"
);

/// Takes the ids of a case four times, as JSON. The first half finds candidates with indexes, and repeats their expressions exactly.
pub(super) const IN_CASE: &str = concat!(
    "seq IN (WITH ids AS (SELECT value AS id FROM json_each(?)), named AS MATERIALIZED ( \
     SELECT grp, seq, action, subject FROM ids CROSS JOIN audit WHERE subject >= id AND subject < id || '!' \
     UNION ALL SELECT grp, seq, action, subject FROM audit WHERE instr(actor, 'flow:') = 1 AND actor IN (SELECT 'flow:' || id FROM ids) ",
    concat!("UNION ALL SELECT grp, seq, action, subject FROM audit WHERE ", field_in_ids!("instance")),
    concat!(" UNION ALL SELECT grp, seq, action, subject FROM audit WHERE ", field_in_ids!("credentialId"), ") "),
    "SELECT seq FROM named \
     UNION ALL SELECT answer.seq FROM named CROSS JOIN audit AS answer INDEXED BY audit_by_subject \
     WHERE named.action = 'work-item.created' AND answer.subject = named.subject \
     UNION ALL SELECT cause.seq FROM named CROSS JOIN audit AS cause \
     WHERE named.action = 'instance.started' AND cause.grp = named.grp AND cause.seq BETWEEN named.seq - 32 AND named.seq) \
     AND (subject IN (SELECT value FROM json_each(?)) OR ",
    field!("credentialId"),
    " IN (SELECT value FROM json_each(?)) OR coalesce(",
    instance_of_record!(),
    ", ",
    instance_of_event!(),
    ") IN (SELECT value FROM json_each(?)))"
);

/// Leaves out the steps between what people and doors decide, and copies of declarations. An approval is also recorded as a vote, and
/// events that are no alarm as the decision or step that follows from them.
pub(super) const IS_BRIEF: &str = concat!(
    "(actor != 'group:mesh' AND action NOT IN ('effect.done', 'effect.withdrawn', 'instance.completed', \
     'work-item.link-created', 'work-item.withdrawn', 'resource.allocated', 'resource.released', 'access.revoked', 'credential.issued', \
     'visit.message-sent', 'visit.ended', 'semantics.enabled', 'signing-key.added', 'device.restored') \
     AND NOT (action = 'instance.started' AND instr(actor, 'user:') != 1 AND instr(actor, 'cloud:') != 1) ",
    concat!("AND NOT (action = 'work-item.completed' AND ", field!("choice"), " IS NOT NULL) "),
    concat!("AND NOT (action IN ('event.received', 'event.late') AND ", field!("type")),
    " NOT IN ('spalla.device.forced', 'spalla.device.held', \
     'spalla.device.tampered', 'spalla.device.jammed', 'spalla.device.fire-suspected', 'spalla.device.fire-confirmed', \
     'spalla.device.panic', 'spalla.device.burglary', 'spalla.device.medical', 'spalla.device.hazard', 'spalla.device.power-fault')))"
);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct RecordRelations {
    pub instance: Option<InstanceId>,
    /// `namespace/name` of the instance.
    pub flow: Option<String>,
    pub business_key: Option<String>,
    /// Of an instance that has ended.
    pub site: Option<SiteId>,
    /// The text of the work item.
    pub question: Option<String>,
}

pub(super) fn relations(connection: &Connection, group: &GroupId, seq: u64) -> rusqlite::Result<RecordRelations> {
    const SQL: &str = concat!(
        "SELECT CAST(coalesce(",
        instance_of_record!(),
        ", ",
        instance_of_event!(),
        ") AS TEXT), CASE WHEN instr(action, 'work-item.') = 1 THEN ",
        of_question!("text"),
        " END FROM audit WHERE grp = ?1 AND seq = ?2"
    );
    let read = |row: &rusqlite::Row<'_>| Ok((row.get::<_, Option<String>>(0)?, row.get::<_, Option<String>>(1)?));
    let (instance, question) =
        connection.prepare_cached(SQL)?.query_row(params![group.as_str(), signed(seq)], read).optional()?.unwrap_or_default();
    let instance = instance.map(InstanceId::new);
    let stored = instance.as_ref().map(|id| find_instance(connection, id)).transpose()?.flatten();
    Ok(RecordRelations {
        instance,
        flow: stored.as_ref().map(|row| format!("{}/{}", row.namespace, row.name)),
        site: stored.as_ref().and_then(|row| row.building()),
        business_key: stored.and_then(|row| row.business_key),
        question,
    })
}

/// The number of the first record of the group at or after this time. A binary search: the time of a trail never goes back.
pub(super) fn first_seq_since(connection: &Connection, group: &GroupId, at: Timestamp) -> rusqlite::Result<Option<u64>> {
    let mut next = connection.prepare_cached("SELECT seq, at FROM audit WHERE grp = ?1 AND seq >= ?2 ORDER BY seq LIMIT 1")?;
    let (mut low, mut high, mut first) = (0_i64, i64::MAX, None);
    while low < high {
        let middle = low.midpoint(high);
        match next.query_row(params![group.as_str(), middle], |row| Ok((row.get::<_, i64>(0)?, Timestamp(row.get(1)?)))).optional()? {
            Some((seq, recorded_at)) if recorded_at < at => low = seq.saturating_add(1),
            found => (high, first) = (middle, found.map(|(seq, _)| unsigned(seq))),
        }
    }
    Ok(first)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rusqlite::StatementStatus;

    #[test]
    fn the_records_of_a_case_are_found_without_reading_the_trail() {
        find_case(str::to_owned);
        find_case(|data| format!(r#"{{"data":{data},"erased":"x"}}"#));
    }

    fn find_case(stored: fn(&str) -> String) {
        let folder = tempfile::tempdir().unwrap();
        let connection = crate::schema::open_for_writing(&folder.path().join("history.db")).unwrap();
        let of_case = [
            ("device:hq/door", "door.forced", "hq/door", "{}"),
            ("event", "instance.started", "run", "{}"),
            ("flow:run", "effect.done", "1-1", "{}"),
            ("system", "work-item.created", "item", r#"{"instance":"run"}"#),
            ("user:gus", "work-item.voted", "item", "{}"),
            ("user:olga", "operator.retried", "run /do/0", "{}"),
            ("device:hq/reader", "access.granted", "hq/door", r#"{"credentialId":"pass"}"#),
        ];
        let others = std::iter::repeat_n(("flow:run-2", "access.granted", "run-2", r#"{"credentialId":"a","instance":"b"}"#), 5_000);
        connection.execute_batch("BEGIN").unwrap();
        let mut insert = connection.prepare("INSERT INTO audit VALUES ('mesh', ?, 1, 0, ?, ?, ?, ?, '', '')").unwrap();
        for (seq, (actor, action, subject, data)) in (1_i64..).zip(of_case.into_iter().chain(others)) {
            insert.execute(params![seq, actor, action, subject, stored(data)]).unwrap();
        }
        let mut query = connection.prepare(&format!("SELECT seq FROM audit WHERE grp = 'mesh' AND {IN_CASE} ORDER BY seq DESC")).unwrap();
        let found: Vec<i64> = query.query_map([r#"["run","pass"]"#; 4], |row| row.get(0)).unwrap().map(Result::unwrap).collect();
        assert_eq!(found, [7, 6, 5, 4, 3, 2, 1]);
        assert!(query.get_status(StatementStatus::VmStep) < 5_000, "it took a step or more for each record");
    }
}
