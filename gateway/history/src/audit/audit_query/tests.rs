//! Every query must give the answer of a plain filter over all records, wherever they are stored.

mod plain;
mod samples;

use super::*;
use crate::audit::trail::tests::{insert_old_rows, open_file};
use crate::audit::{passage_counts, trail};
use crate::queries::rows::DecisionFilter;
use crate::writing::recent::Entry;
use fastrand::Rng;
use rusqlite::Connection;
use spalla_engine::Record;
use spalla_engine::record::{AuditRecord, RecordBody};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// Stores runs of records as blocks or as old rows, in any order, and changes some afterwards. Returns what the trail then has.
fn store(connection: &mut Connection, rows: &[AuditRow], random: &mut Rng) -> Vec<AuditRow> {
    let group = GroupId::mesh();
    let transaction = connection.transaction().unwrap();
    let mut runs: Vec<&[AuditRow]> = rows.chunk_by(|_, _| random.u8(..25) > 0).collect();
    random.shuffle(&mut runs);
    for run in runs {
        // In earlier formats, the time never went back.
        if run[run.len() - 1].seq < samples::SET_BACK_SEQ && random.u8(..4) == 0 {
            insert_old_rows(&transaction, run);
        } else {
            assert_eq!(trail::insert(&transaction, &group, run).unwrap(), run.len());
        }
    }
    let mut kept = rows.to_vec();
    let mut erased = Vec::new();
    for row in kept.iter_mut().filter(|row| row.data.to_json().contains("ben\"") && random.bool()) {
        let json = format!(r#"{{"data":{},"erased":"erased-1"}}"#, row.data.to_json().replace("ben\"", "erased-1\""));
        row.data = spalla_shared::value::Value::from_json(&json).unwrap();
        erased.push(row.clone());
    }
    assert_eq!(trail::update(&transaction, &group, &erased).unwrap(), erased.len());
    let expired = random.usize(..40);
    assert_eq!(trail::delete(&transaction, &group, 0..=expired as u64).unwrap(), expired);
    transaction.commit().unwrap();
    kept.split_off(expired)
}

fn uncommitted(rows: &[AuditRow]) -> Vec<Arc<Entry>> {
    let record = |row: &AuditRow| {
        let AuditRow { seq, index, at, actor, action, subject, data, previous, hash, .. } = row.clone();
        let [action, subject, previous, hash] = [action, subject, previous, hash].map(Arc::from);
        Record { index, ordinal: 0, at, body: RecordBody::Audit(AuditRecord { seq, actor, action, subject, data, previous, hash }) }
    };
    let entries = rows.chunk_by(|one, other| one.index == other.index);
    entries.map(|rows| Arc::new(Entry::new(&rows[0].group, rows[0].index, rows.iter().map(record).collect()))).collect()
}

#[test]
fn every_query_has_the_answer_of_a_plain_filter() {
    let mut answered = 0;
    for seed in 0..6 {
        let mut random = Rng::with_seed(seed);
        let (_folder, mut connection) = open_file();
        let all = samples::trail(&mut random);
        let (committed, newest) = all.split_at(all.len() - 20);
        let rows = [store(&mut connection, committed, &mut random), newest.to_vec()].concat();
        let view = View::new(&connection, uncommitted(newest)).unwrap();
        for _ in 0..80 {
            let mut filter = samples::filter(&mut random, &rows);
            let mut expected: Vec<AuditRow> = rows.iter().filter(|row| plain::matches(&filter, row, &rows)).cloned().collect();
            answered += usize::from(!expected.is_empty());
            assert_eq!(audit_count(&view, &filter).unwrap(), expected.len(), "seed {seed}: {filter:?}");
            if filter.after_seq.is_none() {
                expected.reverse();
            }
            filter.limit = (expected.len() as u32 / 3).max(1);
            let mut found = Vec::new();
            loop {
                let page = audit(&view, &filter).unwrap();
                found.extend(page.rows);
                let Some(next) = page.next else { break };
                *(if filter.after_seq.is_some() { &mut filter.after_seq } else { &mut filter.before_seq }) = Some(next);
            }
            let seqs = |rows: &[AuditRow]| rows.iter().map(|row| row.seq).collect::<Vec<_>>();
            assert_eq!(seqs(&found), seqs(&expected), "seed {seed}: {filter:?}");
            assert_eq!(found, expected, "seed {seed}");
        }
        other_queries_agree(&view, &rows, rows[random.usize(..rows.len())].at);
    }
    assert!(answered > 240, "only {answered} filters find anything");
}

fn other_queries_agree(view: &View, rows: &[AuditRow], since: Timestamp) {
    let trail = view.trail(&GroupId::mesh());
    assert_eq!(trail.first_seq_since(since).unwrap(), rows.iter().find(|row| row.at >= since).map(|row| row.seq));
    let index = rows[rows.len() / 2].index;
    assert_eq!(trail.first_seq_after_entry(index).unwrap(), rows.iter().find(|row| row.index > index).map(|row| row.seq));

    let quarter = since.millis() / crate::QUARTER_MS;
    let counted: usize = passage_counts::since(view, quarter).unwrap().iter().map(|count| count.count).sum();
    let is_counted = |row: &&AuditRow| row.action.starts_with("access.") && row.at.millis() / crate::QUARTER_MS >= quarter;
    assert_eq!(counted, rows.iter().filter(is_counted).count());

    let mut of_period = Vec::new();
    crate::audit::period::each(view, (since, Timestamp::MAX), &["note"], None, |row| of_period.push(row.seq)).unwrap();
    assert_eq!(of_period, rows.iter().filter(|row| row.action == "note" && row.at >= since).map(|row| row.seq).collect::<Vec<_>>());

    let seqs: Vec<u64> = rows.iter().map(|row| row.seq).collect();
    let relations = crate::audit::related::Relations::new(view, &GroupId::mesh()).of_records(&seqs).unwrap();
    for (row, relations) in rows.iter().zip(relations) {
        assert_eq!(relations.instance.map(|id| id.to_string()), plain::instance(row, rows).or_else(|| plain::effect(row, rows)), "{row:?}");
    }
}

/// The blocks are made unreadable, so a query that reads one fails.
#[test]
fn the_index_counts_and_rules_out_blocks_without_reading_them() {
    let (_folder, mut connection) = open_file();
    let rows = samples::trail(&mut Rng::with_seed(1));
    let transaction = connection.transaction().unwrap();
    rows.rchunks(30).for_each(|run| assert_eq!(trail::insert(&transaction, &GroupId::mesh(), run).unwrap(), run.len()));
    transaction.execute("UPDATE blocks SET lines = x'00'", []).unwrap();
    let view = View::stored(&transaction);
    let text = |text: &str| Some(text.to_owned());
    let all = AuditFilter::default;
    let decisions = |filter: DecisionFilter| AuditFilter { decisions: Some(filter), ..all() };
    let without_copies = Some((GroupId::new("site:hq"), Timestamp(0)));
    for filter in [
        all(),
        AuditFilter { person: text("anna"), ..all() },
        AuditFilter { device: text("hq/door"), ..all() },
        AuditFilter { action: text("work-item"), ..all() },
        AuditFilter { subject: text("run-1"), ..all() },
        AuditFilter { subject: text("hq/door"), ..decisions(DecisionFilter { is_granted: Some(false), ..DecisionFilter::default() }) },
        decisions(DecisionFilter { sites: Some(vec!["hq".into()]), without_copies, ..DecisionFilter::default() }),
    ] {
        let expected = rows.iter().filter(|row| plain::matches(&filter, row, &rows)).count();
        assert!(expected > 0, "{filter:?}");
        assert_eq!(audit_count(&view, &filter), Ok(expected), "{filter:?}");
    }
    for filter in [
        AuditFilter { person: text("nobody"), search: text("a"), ..all() },
        AuditFilter { actor: text("user:nobody"), ..all() },
        AuditFilter { case: vec!["no-run".into()], ..all() },
        decisions(DecisionFilter { holder: text("nobody"), ..DecisionFilter::default() }),
        decisions(DecisionFilter { badge: text("no-card"), ..DecisionFilter::default() }),
        decisions(DecisionFilter { until: Some(Timestamp(0)), ..DecisionFilter::default() }),
    ] {
        assert_eq!(audit_and_total(&view, &filter).map(|(_, total)| total), Ok(0), "{filter:?}");
    }
    assert!(audit(&view, &all()).is_err());
}
