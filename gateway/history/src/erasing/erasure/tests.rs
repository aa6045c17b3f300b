use super::*;
use crate::file_search::{Found, files_with, search};
use crate::{AuditRow, Verification, verify_audit};
use spalla_consensus::RecordSink;
use spalla_engine::Record;
use spalla_engine::record::{InstanceStatus, RecordBody, TaskRecord};
use spalla_engine::state::audit::AuditChain;
use spalla_shared::audit::AuditAction;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::Actor;
use spalla_shared::value::Value;

fn visit(instance: &str) -> [RecordBody; 3] {
    let flow = FlowKey { namespace: "it".into(), name: "visit".into(), version: "1".into() };
    let input = Value::object([("name", Value::from("Vera Vogel")), ("room", Value::from("4"))]);
    let task =
        TaskRecord { instance: instance.into(), reference: "/do/0".into(), name: "a".into(), event: "started".into(), data: input.clone() };
    let (by, key) = (Actor::from("user:vera@example.com"), Some("Vogel, Vera".into()));
    [
        RecordBody::InstanceStarted { instance: instance.into(), flow, business_key: key, input: input.clone(), by },
        RecordBody::Task(task),
        RecordBody::InstanceEnded {
            instance: instance.into(),
            status: InstanceStatus::Completed,
            output: input,
            problem: None,
            site: None,
        },
    ]
}

#[test]
fn the_history_does_not_name_an_erased_person_and_its_audit_trail_still_verifies() {
    let folder = tempfile::tempdir().unwrap();
    let history = History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).unwrap();
    let (group, mut chain, at) = (GroupId::mesh(), AuditChain::default(), Timestamp(10));
    let mut append = |index: u64, at: Timestamp, audit: (&str, &str, &str), more: Vec<RecordBody>| {
        let record = chain.append(at, Actor::from(audit.0), audit.1, audit.2, Value::object([("holder", Value::from("Vera Vogel"))]));
        let bodies = std::iter::once(RecordBody::Audit(record)).chain(more);
        let records = (0..).zip(bodies).map(|(ordinal, body)| Record { index, ordinal, at, body }).collect();
        history.append(&group, index, records);
    };
    append(1, at, ("user:vera@example.com", "note", "vera@example.com"), visit("i1").into());
    let erasure = Erasure::new("erased-1", "salt", at, "vera@example.com", ["Vera Vogel"]);
    append(2, Timestamp(11), ("user:max", AuditAction::PersonErased.as_str(), "erased-1"), Vec::new());
    // The records are still in memory.
    assert_eq!(history.erase(&erasure, at).unwrap(), 3, "one audit record, one trace line and one instance");
    assert_eq!(history.erase(&erasure, at).unwrap(), 0);
    let connection = schema::open_for_reading(history.path()).unwrap();
    let instance = crate::queries::rows::find_instance(&connection, &"i1".into()).unwrap().unwrap();
    let text = format!("{instance:?}").to_lowercase();
    assert!(!text.contains("vera") && text.contains("erased-1"), "{text}");
    assert_gone(&history, &erasure, "vera@");
    let verified = verify_audit(history.path(), &group).unwrap();
    assert!(matches!(verified, Verification::Verified { count: 2, .. }), "{verified:?}");
    // The person comes back later: that is a new matter.
    append(3, Timestamp(12), ("user:max", "note", "x"), Vec::new());
    history.flush(&group, 3).unwrap();
    assert_eq!(history.erase(&erasure, at).unwrap(), 0);
    // A record cannot be hidden as erased without an erasure.
    change_record(&history, 3, |row| row.data = Value::from_json(r#"{"data":null,"erased":"erased-9"}"#).unwrap());
    assert!(matches!(verify_audit(history.path(), &group), Ok(Verification::Broken { seq: 3, .. })));
}

#[test]
fn an_instance_loses_the_name_while_it_runs_also_if_it_is_recorded_late() {
    let folder = tempfile::tempdir().unwrap();
    let history = History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).unwrap();
    let (group, at) = (GroupId::mesh(), Timestamp(10));
    let erasure = Erasure::new("erased-1", "salt", at, "vera@example.com", ["Vera Vogel"]);
    for (index, id) in [(1, "i1"), (2, "i2")] {
        let records = (0..2).zip(visit(id)).map(|(ordinal, body)| Record { index, ordinal, at, body }).collect();
        history.append(&group, index, records);
        assert_eq!(history.erase(&erasure, at).unwrap(), 2, "one trace line and one instance");
        assert_gone(&history, &erasure, "Vogel");
    }
}

#[test]
fn an_expiry_changes_only_the_time_of_its_visits_and_no_byte_of_the_files_keeps_the_name() {
    let (_folder, history) = open();
    let (group, mut chain) = (GroupId::mesh(), AuditChain::default());
    let mut append = |index: u64, action: &str, subject: &str| {
        let at = Timestamp(signed(index));
        let body = RecordBody::Audit(chain.append(at, Actor::system(), action, subject, Value::Null));
        history.append(&group, index, vec![Record { index, ordinal: 0, at, body }]);
    };
    // Enough for several blocks.
    (1..=600).for_each(|index| append(index, "note", &format!("{} Vera Vogel", index * 7919 % 1000)));
    append(601, AuditAction::VisitorsExpired.as_str(), "erased-1");
    history.flush(&group, 601).unwrap();
    let expiry = |pseudonym: &str, since, until| Erasure { since, ..Erasure::new(pseudonym, "salt", Timestamp(until), "Vera Vogel", []) };
    assert_eq!(history.erase(&expiry("erased-1", Some(Timestamp(101)), 500), Timestamp(700)).unwrap(), 400);
    assert!(matches!(verify_audit(history.path(), &group), Ok(Verification::Verified { count: 601, .. })));

    assert!(search(history.path(), &["Vogel"]).contains(&Found::InBlock));
    let all = expiry("erased-2", None, 600);
    assert_eq!(history.erase(&all, Timestamp(700)).unwrap(), 200);
    assert_gone(&history, &all, "Vogel");
}

/// Behind the back of the erasure.
fn change_record(history: &History, seq: u64, change: impl FnOnce(&mut AuditRow) + Send + 'static) {
    let changed = history.background().run(move |file| {
        let transaction = file.transaction()?;
        let mut row = Trail::stored(&transaction, &GroupId::mesh()).record(seq)?.unwrap();
        change(&mut row);
        trail::update(&transaction, &GroupId::mesh(), &[row])?;
        transaction.commit()
    });
    changed.unwrap();
}

/// Wipes, and then searches all bytes and blocks of all files.
fn assert_gone(history: &History, erasure: &Erasure, text: &str) {
    assert!(history.wipe_unused_space(std::slice::from_ref(erasure)).unwrap() && history.empty_write_ahead_log().unwrap());
    assert_eq!(files_with(history.path().parent().unwrap(), &[text]), [] as [std::path::PathBuf; 0]);
}

#[test]
fn a_name_is_in_the_files_until_it_is_erased_and_the_unused_space_is_wiped_and_the_log_is_emptied() {
    let (_folder, history) = open();
    let vera = person("Vera Vogel", 1);
    let log = history.path().with_extension("db-wal");
    record_many(&history, &mut AuditChain::default(), 1..=300);
    // Retention frees the pages of a long block without overwriting them.
    let expire = |file: &mut Connection| {
        let text: String = (0..9_000).map(|number| format!("{number} Vera Vogel ")).collect();
        file.execute_batch("CREATE TABLE IF NOT EXISTS expired (padding, lines)")?;
        file.execute("INSERT INTO expired VALUES (zeroblob(200000), ?1)", [crate::database::deflate::deflate(&text)])?;
        file.execute_batch("DELETE FROM expired")
    };
    assert!(history.empty_write_ahead_log().unwrap());
    assert!(search(history.path(), &["Vogel"]).contains(&Found::InBlock));

    history.erase(&vera, Timestamp(1)).unwrap();
    assert!(history.empty_write_ahead_log().unwrap());
    history.background().run(expire).unwrap();
    assert!(history.empty_write_ahead_log().unwrap());
    let left = search(history.path(), &["Vogel"]);
    assert!(!left.contains(&Found::InBlock) && left.contains(&Found::InFragment), "only unused space has it: {left:?}");

    history.background().run(expire).unwrap();
    assert!(history.wipe_unused_space(std::slice::from_ref(&vera)).unwrap());
    assert_eq!(search(&log, &["Vogel"]), [Found::InFragment].into());
    assert!(history.empty_write_ahead_log().unwrap());
    assert_eq!([search(history.path(), &["Vogel"]), search(&log, &["Vogel"])], [[].into(), [].into()]);
    assert!(search(history.path(), &["Adler"]).contains(&Found::InBlock), "the others stay");

    // Only a further change needs another wipe.
    assert!(!history.wipe_unused_space(std::slice::from_ref(&vera)).unwrap());
    let body = visit("late").into_iter().next().unwrap();
    history.append(&GroupId::mesh(), entry(301), vec![Record { index: entry(301), ordinal: 0, at: Timestamp(1), body }]);
    assert_eq!(history.erase(&vera, Timestamp(1)).unwrap(), 1);
    assert_gone(&history, &vera, "Vogel");
}

/// What a build without `sqlite_dbpage` does in place of a wipe. The larger history is copied through a temporary file.
#[test]
fn a_history_that_is_written_anew_keeps_no_erased_name_and_all_other_rows() {
    for padding_len in [0, 9 * 1024 * 1024] {
        let (folder, history) = open();
        let mut chain = AuditChain::default();
        record_many(&history, &mut chain, 1..=300);
        history.erase(&person("Vera Vogel", 1), Timestamp(1)).unwrap();
        let leave_old_rows = move |file: &mut Connection| {
            file.execute_batch("PRAGMA secure_delete = OFF; CREATE TABLE earlier (id INTEGER PRIMARY KEY, content)")?;
            file.execute("INSERT INTO earlier VALUES (1, zeroblob(?1))", [padding_len])?;
            // One row shares its page with a row that stays, and one has pages of its own.
            file.execute("INSERT INTO earlier VALUES (2, 'Vera Vogel'), (3, 'stays'), (4, ?1)", ["Vera Vogel ".repeat(9_000)])?;
            file.execute_batch("DELETE FROM earlier WHERE id IN (2, 4); PRAGMA secure_delete = ON")
        };
        history.background().run(leave_old_rows).unwrap();
        assert!(history.empty_write_ahead_log().unwrap());
        assert!(search(history.path(), &["Vogel"]).contains(&Found::Plain), "deleting alone leaves the name");

        history.rewrite().unwrap();
        assert!(history.empty_write_ahead_log().unwrap());
        assert_eq!(files_with(folder.path(), &["Vogel"]), [] as [std::path::PathBuf; 0]);
        record_many(&history, &mut chain, 301..=301);
        let file = schema::open_for_reading(history.path()).unwrap();
        assert_eq!(file.query_row("PRAGMA integrity_check", [], |row| row.get(0)), Ok("ok".to_owned()));
        assert_eq!(file.query_row("SELECT count(*) FROM earlier", [], |row| row.get(0)), Ok(2));
        assert!(search(history.path(), &["Adler"]).contains(&Found::InBlock), "the others stay");
        history.flush(&GroupId::mesh(), entry(301)).unwrap();
        for seq in [1, 300, 301] {
            assert!(Trail::stored(&file, &GroupId::mesh()).record(seq).unwrap().is_some(), "record {seq}");
        }
    }
}

fn open() -> (tempfile::TempDir, History) {
    let folder = tempfile::tempdir().unwrap();
    let history = History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).unwrap();
    (folder, history)
}

/// Entries 1 to 3 at the times 1 to 3, each with a visit and an audit record.
fn record_visits(history: &History) -> AuditChain {
    let mut chain = AuditChain::default();
    for index in 1..=3 {
        let at = Timestamp(signed(index));
        let note = chain.append(at, Actor::system(), "note", "Vera Vogel with Jörg Ütz", Value::object([("card", Value::Int(4711))]));
        let bodies = visit(&format!("i{index}")).into_iter().chain([RecordBody::Audit(note)]);
        history.append(&GroupId::mesh(), index, (0..).zip(bodies).map(|(ordinal, body)| Record { index, ordinal, at, body }).collect());
    }
    history.flush(&GroupId::mesh(), 3).unwrap();
    chain
}

fn person(name: &str, at: i64) -> Erasure {
    Erasure::new(format!("erased-{}", name.len()), name, Timestamp(at), name, [])
}

#[test]
fn people_who_are_erased_together_are_each_erased_up_to_their_own_time() {
    let (_folder, history) = open();
    record_visits(&history);
    let mut number = Erasure { is_id_shared: true, ..Erasure::empty("erased-number", "salt", Timestamp(3)) };
    number.add_id("4711");
    let people = [person("Vera Vogel", 1), Erasure { pseudonym: "erased-other".into(), ..person("JÖRG ÜTZ", 2) }, number];
    let remaining = || people.clone().map(|one| history.find_person(&Erasure { at: Timestamp::MAX, ..one }, 99).unwrap().len());
    assert_eq!(remaining(), [9, 3, 3]);
    history.erase_all(&people.each_ref().map(|erasure| ScopedErasure { erasure, site: None }), Timestamp(3)).unwrap();
    assert_eq!(remaining(), [6, 1, 0]);
}

#[test]
fn fetched_rows_are_searched_years_later_and_if_they_arrive_during_a_search_but_older_rows_are_not_read_again() {
    let ((_source_folder, source), group, vera) = (open(), GroupId::mesh(), person("Vera Vogel", 3));
    let chain = record_visits(&source);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let records = runtime.block_on(source.reader().audit_records_before(group.clone(), 4)).unwrap();
    let page = || runtime.block_on(source.reader().missing_history_page(group.clone(), 2, 3, (0, 0))).unwrap().unwrap();
    for is_search_running in [false, true] {
        let (_folder, history) = open();
        history.snapshot_installed(&group, 3, &chain, None);
        assert_eq!(history.erase(&vera, Timestamp::MAX).unwrap(), 0);
        let connection = schema::open_for_reading(history.path()).unwrap();
        let search_again = || {
            if is_search_running {
                history.store_progress(vec![vera.pseudonym.to_string()], "mesh", 3, true).unwrap();
            }
            (progress::reopened_after(&connection, &vera.pseudonym, "mesh").unwrap(), history.erase(&vera, Timestamp::MAX).unwrap())
        };
        history.import_audit_records(&group, records[2..].to_vec()).unwrap();
        assert_eq!(search_again(), (Some(2), 1));
        history.import_rows(&group, page()).unwrap();
        assert_eq!(search_again(), (Some(1), 4));
        assert_eq!(search_again(), (None, 0));
    }
}

#[test]
fn one_search_serves_all_erasures_that_a_site_has_learnt_late() {
    let ((_folder, history), group) = (open(), GroupId::mesh());
    record_visits(&history);
    let late = [("Vera Vogel", 2), ("Ütz, Jörg", 3)].map(|(name, at)| Erasure { since: Some(Timestamp(at)), ..person(name, at) });
    let scoped = late.each_ref().map(|erasure| ScopedErasure { erasure, site: Some(&group) });
    let connection = schema::open_for_reading(history.path()).unwrap();
    let starts = |group| {
        Vec::from_iter(
            plan(&connection, &scoped, (group, 3), Timestamp(0)).unwrap().into_values().flat_map(|pass| pass.joining.into_keys()),
        )
    };
    assert_eq!((starts("mesh"), starts("site:other")), (vec![1], vec![]));
    history.erase_all(&scoped, Timestamp(3)).unwrap();
    assert!(starts("mesh").is_empty());
    assert_eq!(late.each_ref().map(|one| history.find_person(one, 99).unwrap().len()), [3, 1], "only entry 1 is left");
}

/// The numbers jump in the middle, as they do when the only gateway of a site is replaced.
fn entry(number: u64) -> u64 {
    if number > 200 { number + (1 << 40) } else { number }
}

/// Each entry has three rows with Vera Vogel, one of them also with Otto Adler. Every tenth instance is still running.
fn record_many(history: &History, chain: &mut AuditChain, numbers: std::ops::RangeInclusive<u64>) {
    for number in numbers {
        let (index, at) = (entry(number), Timestamp(1));
        let note = RecordBody::Audit(chain.append(at, Actor::system(), "note", "Otto Adler", "Vera Vogel".into()));
        let bodies = visit(&format!("i{number}")).into_iter().take(if number % 10 == 0 { 2 } else { 3 }).chain([note]);
        history.append(&GroupId::mesh(), index, (0..).zip(bodies).map(|(ordinal, body)| Record { index, ordinal, at, body }).collect());
    }
    settle(&history.inner.job_tx);
}

#[test]
fn an_interrupted_search_continues_near_its_end_also_years_later() {
    let ((_folder, history), vera) = (open(), person("Vera Vogel", 1));
    record_many(&history, &mut AuditChain::default(), 1..=600);
    let file = Connection::open(history.path()).unwrap();
    let set_input = |input: &str| file.execute("UPDATE instances SET input = ?1 WHERE id = 'i591'", [input]).unwrap();
    set_input(r#"["Vera Vogel""#);
    history.erase(&vera, Timestamp(1)).unwrap_err();

    // Record 340 keeps the name only if the finished steps are not read again.
    set_input(r#""Vera Vogel""#);
    change_record(&history, 340, |row| row.data = "Vera Vogel".into());
    history.erase(&vera, Timestamp::MAX).unwrap();
    let left = history.find_person(&vera, 9).unwrap();
    assert!(matches!(&left[..], [NamingRow::Audit(row)] if row.seq == 340), "{left:?}");
}

#[test]
fn a_new_erasure_and_an_earlier_one_share_a_pass_that_leaves_no_row_out() {
    for known in [1, 101, 200, 201, 349] {
        let ((_folder, history), mut chain) = (open(), AuditChain::default());
        let people = [person("Vera Vogel", 1), Erasure { pseudonym: "erased-other".into(), ..person("Otto Adler", 1) }];
        let scoped = people.each_ref().map(|erasure| ScopedErasure { erasure, site: None });
        record_many(&history, &mut chain, 1..=known);
        let changed = history.erase(&people[0], Timestamp(1)).unwrap();
        record_many(&history, &mut chain, known + 1..=350);
        let connection = schema::open_for_reading(history.path()).unwrap();
        let passes = || plan(&connection, &scoped, ("mesh", entry(350)), Timestamp(0)).unwrap().len();
        assert_eq!(passes(), 1);
        assert_eq!(changed + history.erase_all(&scoped, Timestamp(1)).unwrap(), 4 * 350, "{known}");
        assert_eq!(passes(), 0);
    }
}

#[test]
fn a_name_is_found_in_each_column_on_its_own() {
    let (text, json) = ("Jörg Ütz", r#"{"a":["for\nJ\u00f6rg \u00dctz"]}"#);
    let erase_after = |change: &dyn Fn(&History)| {
        let (_folder, history) = open();
        record_many(&history, &mut AuditChain::default(), 1..=1);
        change(&history);
        assert!(history.empty_write_ahead_log().unwrap() && !search(history.path(), &["Ütz", "00dctz"]).is_empty());
        assert_eq!(history.erase(&person(text, 1), Timestamp(1)).unwrap(), 1);
        assert_gone(&history, &person(text, 1), "00dctz");
        assert_eq!(search(history.path(), &["Ütz"]), [].into());
    };
    erase_after(&|history| change_record(history, 1, move |row| row.actor = text.into()));
    erase_after(&|history| change_record(history, 1, move |row| row.subject = text.into()));
    erase_after(&|history| change_record(history, 1, move |row| row.data = Value::from_json(json).unwrap()));
    for (column, content) in [("business_key", text), ("started_by", text), ("input", json), ("output", json), ("problem", json)] {
        let update = move |file: &mut Connection| file.execute(&format!("UPDATE instances SET {column} = ?1"), [content]);
        erase_after(&|history| assert_eq!(history.background().run(update).unwrap(), 1));
    }
}

#[test]
fn the_progress_of_forgotten_erasures_is_deleted_in_every_place() {
    let folder = tempfile::tempdir().unwrap();
    let history = History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).unwrap();
    let (site, at) = (GroupId::new("site:hq"), Timestamp(10));
    history.append(&site, 1, Vec::new());
    let erasures = ["erased-1", "erased-12"].map(|pseudonym| Erasure::new(pseudonym, "salt", at, "vera@example.com", ["Vera Vogel"]));
    for erasure in &erasures {
        history.erase_all(&[None, Some(&site)].map(|site| ScopedErasure { erasure, site }), at).unwrap();
        history.set_erased_from(erasure, "broker").unwrap();
    }
    assert_eq!(history.keep_progress_of(&erasures).unwrap(), 0);
    assert_eq!(history.keep_progress_of(&erasures[..1]).unwrap(), 3);
    assert_eq!(history.not_erased_from(&erasures, "broker").unwrap(), erasures[1..]);
}

#[test]
fn a_flow_that_was_running_when_its_group_was_archived_keeps_no_search_going() {
    let folder = tempfile::tempdir().unwrap();
    let history = History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).unwrap();
    let ([started, ..], at, now) = (visit("i1"), Timestamp(10), Timestamp(100).plus(LATE_RECORDS_MS));
    history.append(&GroupId::new("site:hq"), 1, vec![Record { index: 1, ordinal: 0, at, body: started }]);
    let path = history.path().to_owned();
    drop(history);
    let settled = || settled_before(&schema::open_for_reading(&path).unwrap(), now).unwrap();
    assert_eq!(settled(), at);
    crate::archive_groups(&path, &[], "~1").unwrap();
    assert_eq!(settled(), Timestamp(100));
}
