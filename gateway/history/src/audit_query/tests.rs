use super::*;
use crate::rows::DecisionFilter;
use rusqlite::StatementStatus;
use serde_json::json;
use spalla_shared::id::SiteId;

const RECORDS: i64 = 6_000;
/// The own trail of `hq` begins with this decision.
const OWN_FROM: i64 = 20;

/// The repetition of a decision arrives five records later.
fn happened(seq: i64) -> Timestamp {
    Timestamp(1_800_000_000_007 + (seq - 5) * 3_600_000)
}

fn site(seq: i64) -> &'static str {
    if seq % 500 == 0 { "depot" } else { "hq" }
}

fn trail() -> (tempfile::TempDir, Connection) {
    let folder = tempfile::tempdir().unwrap();
    let connection = crate::schema::open_for_writing(&folder.path().join("history.db")).unwrap();
    connection.execute_batch("BEGIN").unwrap();
    let mut insert = connection.prepare("INSERT INTO audit VALUES ('mesh', ?, 1, ?, 'system', ?, ?, ?, '', '')").unwrap();
    for seq in 1..=RECORDS {
        let (person, by) = (seq % 1_000, format!("site:{}", site(seq)));
        let mut data = json!({ "decidedBy": by, "presentedAt": happened(seq).to_rfc3339(), "credentialId": format!("pass-{person}") });
        let (holder, badge) = if seq % 2_000 < 1_000 { ("holder", "badge") } else { ("person", "numberId") };
        data[holder] = json!(format!("{}p{person}", if seq > 3_000 { "user:" } else { "" }));
        data[badge] = json!(format!("card-{person}"));
        if seq % 3_000 < 1_500 {
            data = json!({ "erased": "somebody else", "data": data });
        }
        let (action, door) = (if seq % 3 == 0 { "access.denied" } else { "access.granted" }, format!("{}/door-{}", site(seq), seq % 7));
        insert.execute(params![seq, happened(seq + 5).millis(), action, door, data.to_string()]).unwrap();
    }
    drop(insert);
    (folder, connection)
}

fn decisions(change: impl FnOnce(&mut DecisionFilter)) -> AuditFilter {
    let mut filter = AuditFilter::default();
    change(filter.decisions.insert(DecisionFilter::default()));
    filter
}

#[test]
fn each_filter_finds_its_records_without_reading_the_others() {
    let (_folder, connection) = trail();
    let without_copies = || decisions(|filter| filter.without_copies = Some((GroupId::new("site:hq"), happened(OWN_FROM))));
    let at_depot = |filter: &mut DecisionFilter| filter.sites = Some(vec![SiteId::new("depot")]);
    type Case = (AuditFilter, fn(i64) -> bool);
    let cases: [Case; 12] = [
        (decisions(|filter| filter.holder = Some("p7".into())), |seq| seq % 1_000 == 7),
        (decisions(|filter| filter.badge = Some("card-7".into())), |seq| seq % 1_000 == 7),
        (decisions(|filter| filter.badge = Some("pass-7".into())), |seq| seq % 1_000 == 7),
        (decisions(|filter| filter.number_ids = Some(vec!["card-7".into(), "pass-8".into()])), |seq| seq % 1_000 == 7),
        (decisions(at_depot), |seq| site(seq) == "depot"),
        (
            decisions(|filter| {
                at_depot(filter);
                filter.is_granted = Some(false);
            }),
            |seq| seq % 1_500 == 0,
        ),
        (
            decisions(|filter| {
                at_depot(filter);
                (filter.from, filter.until) = (Some(happened(1_000)), Some(happened(2_500)));
            }),
            |seq| [1_000, 1_500, 2_000].contains(&seq),
        ),
        (decisions(|filter| filter.from = Some(happened(RECORDS - 9))), |seq| seq >= RECORDS - 9),
        (without_copies(), |seq| seq < OWN_FROM || site(seq) == "depot"),
        (AuditFilter { subject: Some("hq/door-1".into()), ..without_copies() }, |seq| seq < OWN_FROM && seq % 7 == 1),
        (AuditFilter { from: Some(happened(3_005)), until: Some(happened(3_015)), ..AuditFilter::default() }, |seq| seq / 10 == 300),
        (AuditFilter { from: Some(happened(RECORDS + 6)), ..AuditFilter::default() }, |_| false),
    ];
    for (mut filter, matches) in cases {
        let expected: Vec<i64> = (1..=RECORDS).rev().filter(|seq| matches(*seq)).collect();
        let mut found = Vec::new();
        filter.limit = 4;
        loop {
            let (page, total) = audit_and_total(&connection, &filter).unwrap();
            assert_eq!(total, expected.len(), "{filter:?}");
            found.extend(page.rows.iter().map(|row| signed(row.seq)));
            let Some(next) = page.next else { break };
            filter.before_seq = Some(next);
        }
        assert_eq!(found, expected, "{filter:?}");
        for (table, conditions) in scans(&connection, &GroupId::mesh(), &filter).unwrap().into_iter().map(Scan::into_parts) {
            let mut query = connection.prepare(&format!("SELECT seq FROM {table} {} ORDER BY seq DESC", conditions.sql())).unwrap();
            query.query_map(params_from_iter(conditions.values), |_| Ok(())).unwrap().for_each(Result::unwrap);
            assert!(i64::from(query.get_status(StatementStatus::VmStep)) < RECORDS, "a step or more for each record: {filter:?}");
        }
    }
}

#[test]
fn no_data_keeps_a_record_out_of_the_file() {
    let (_folder, connection) = trail();
    for (seq, data) in (RECORDS + 1..).zip([r#"{"at":"now"}"#, r#"{"at":"subsec"}"#, r#"{"at":[1],"holder":{}}"#, "7", r#"{"holder""#]) {
        for (group, action) in [("mesh", "access.admitted"), ("site:hq", "note")] {
            let sql = "INSERT INTO audit VALUES (?, ?, 1, 0, 'system', ?, 'hq/door', ?, '', '')";
            assert_eq!(connection.execute(sql, params![group, seq, action, data]), Ok(1), "{data}");
        }
    }
}

#[test]
fn the_copy_of_a_decision_stays_hidden_after_an_erasure() {
    let folder = tempfile::tempdir().unwrap();
    let connection = crate::schema::open_for_writing(&folder.path().join("history.db")).unwrap();
    let copies = [r#"{"decidedBy":"site:hq"}"#, r#"{"erased":"x","data":{"decidedBy":"site:hq"}}"#];
    for (seq, data) in (1_i64..).zip(copies.into_iter().chain([r#"{"erased":"x","data":{"decidedBy":"site:plant"}}"#])) {
        connection.execute("INSERT INTO audit VALUES ('mesh', ?, 1, 9, '', 'access.denied', '', ?, '', '')", (seq, data)).unwrap();
    }
    let decisions = DecisionFilter { without_copies: Some((GroupId::new("site:hq"), Timestamp(0))), ..DecisionFilter::default() };
    assert_eq!(audit_count(&connection, &AuditFilter { decisions: Some(decisions), ..AuditFilter::default() }).unwrap(), 1);
}
