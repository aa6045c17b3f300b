use super::*;
use crate::registers::figures::Tally;
use spalla_shared::erasure::Erasure;
use spalla_shared::unicode::Case;

#[test]
fn a_missed_target_is_the_work_of_the_owner_until_it_is_over() {
    let dock = "dock: { call: human.task, with: { to: 'role:stores', title: Dock }, metadata: { spalla/milestone: { target: PT20M } } }";
    let mut yard = yard(&[EXPECTED, dock, &step("Unload")]);
    let id = yard.book("A 1", 600);
    yard.advance(600 * MINUTE);
    yard.see("A 1");
    yard.advance(20 * MINUTE);
    assert_eq!(yard.titles(), ["Dock"], "the time before its arrival does not count");
    yard.advance(MINUTE);
    assert_eq!(yard.titles(), ["Dock", "van A 1 is late: Dock"]);
    let dock = yard.state.work_items.values().find(|item| title(item) == "Dock").unwrap().id.clone();
    let action = WorkItemAction::Complete { answers: json("{}"), comment: None };
    yard.apply(Command::WorkItem { id: dock, action, by: "token:desk".into(), key: "dock".into() }).reply.unwrap();
    assert_eq!(yard.titles(), ["Unload"]);
    yard.advance(70 * MINUTE);
    assert_eq!(yard.titles(), ["Unload", "van A 1 is late"]);
    yard.complete("Unload", "{}");
    yard.assert_empty();

    let mut tally = Tally::default();
    tally.add(&yard.entry(&id), "today".into(), String::new(), yard.at);
    let stages = tally.stages.iter_mut().map(|(stage, sample)| (&**stage, sample.percentile_ms(50).unwrap() / MINUTE, sample.late));
    assert_eq!(stages.collect::<Vec<_>>(), [("Dock", 21, 1), ("Expected", 600, 0), ("Unload", 70, 0)]);
    assert_eq!((tally.whole.percentile_ms(90), tally.whole.late), (Some(91 * MINUTE), 1));
}

#[test]
fn a_corrected_day_moves_the_target_and_the_wait() {
    let out = "out: { call: entry.wait-until, with: { until: back, plus: P7D }, metadata: { spalla/milestone: { target: back } } }";
    let mut yard = yard(&[out, &step("Ask")]);
    let day = |yard: &Harness, days: u64| yard.at.plus(days * 24 * 60 * MINUTE).to_rfc3339()[..10].to_owned();
    let id = yard.start(&format!(r#"{{"plate": "A 1", "back": "{}"}}"#, day(&yard, 1)));
    yard.advance(2 * 24 * 60 * MINUTE + 1);
    assert_eq!(yard.titles(), ["van A 1 is late: Out"]);
    yard.correct(&id, &format!(r#"{{"back": "{}"}}"#, day(&yard, 10))).unwrap();
    yard.advance(9 * 24 * 60 * MINUTE);
    assert_eq!((yard.stage(&id), yard.titles().len()), ("Out".into(), 0));
    yard.advance(9 * 24 * 60 * MINUTE);
    assert_eq!(yard.titles(), ["Ask"]);
}

#[test]
fn running_entries_take_a_new_version_at_their_next_stage() {
    let steps = ["One", "Two", "Three"].map(step);
    let mut yard = yard(&[&steps[0], &steps[1], &steps[2]]);
    let past = yard.start(r#"{"plate": "A 1"}"#);
    yard.complete("One", "{}");
    let before = yard.start(r#"{"plate": "B 2"}"#);
    let new = flow(2, &[&steps[0], &step("Added"), &steps[1], &steps[2]]);
    let mut yard = Harness { at: yard.at, ..Harness::of(yard.state, &[&new]) };
    assert_eq!(yard.state.entries_before_new_steps(yard.state.flow_of_register("van").unwrap()), (2, 1));
    yard.complete("Two", "{}");
    yard.complete("One", "{}");
    assert_eq!([&past, &before].map(|id| yard.stage(id)), ["Three", "Added"]);
    assert_eq!([&past, &before].map(|id| &*yard.instance(id).flow.version), ["2.0.0"; 2]);
}

#[test]
fn an_added_step_runs_for_each_entry_that_was_counted_wherever_it_is_added() {
    let tasks = [
        step("One"),
        "stop: { if: $entry.order == \"none\", set: { outcome: refused }, then: end }".to_owned(),
        "note: { set: { noted: true } }".to_owned(),
        step("Two"),
    ];
    let plain = "Added: { call: human.task, with: { to: 'role:stores', title: Added } }".to_owned();
    for added in [step("Added"), plain] {
        for position in 1..tasks.len() {
            let mut tasks: Vec<&str> = tasks.iter().map(String::as_str).collect();
            let mut yard = yard(&tasks);
            yard.start(r#"{"plate": "A 1"}"#);
            tasks.insert(position, &added);
            let mut yard = Harness { at: yard.at, ..Harness::of(yard.state, &[&flow(2, &tasks)]) };
            assert_eq!(yard.state.entries_before_new_steps(yard.state.flow_of_register("van").unwrap()), (1, 1));
            yard.complete("One", "{}");
            assert_eq!(yard.titles(), ["Added"], "{added} at {position}");
        }
    }
}

#[test]
fn an_entry_whose_flow_ends_as_refused_is_not_completed() {
    let mut yard = yard(&["stop: { if: $entry.order == \"none\", set: { outcome: refused }, then: end }"]);
    let ids = ["none", "P1"].map(|order| yard.start(&format!(r#"{{"plate": "A 1", "order": "{order}"}}"#)));
    assert_eq!(ids.map(|id| yard.entry(&id).outcome()), [Some("refused"), Some("completed")]);
}

#[test]
fn a_changed_formula_changes_a_value_only_with_the_fields_that_it_reads() {
    let mut yard = yard(&[&step("One")]);
    let id = yard.start(r#"{"plate": "A 1", "gross": 10, "tare": 4}"#);
    let van = Arc::make_mut(yard.state.registers.get_mut("van").unwrap());
    van.fields.iter_mut().find(|field| &*field.name == "net").unwrap().formula = Some(".gross * 2".into());
    yard.correct(&id, r#"{"order": "P1"}"#).unwrap();
    assert_eq!(yard.entry(&id).value("net").as_f64(), Some(6.0));
    yard.correct(&id, r#"{"gross": 20}"#).unwrap();
    assert_eq!(yard.entry(&id).value("net").as_f64(), Some(40.0));
}

#[test]
fn running_entries_take_a_copy_of_their_flow_as_a_new_version() {
    let steps = ["One", "Two"].map(step);
    let mut yard = yard(&[&steps[0], &steps[1]]);
    let id = yard.start(r#"{"plate": "A 1"}"#);
    yard.state.flows.values_mut().for_each(|flow| flow.enabled = false);
    let copy = flow(1, &[&steps[0], &step("Added"), &steps[1]]).replace("namespace: test", "namespace: own");
    let mut yard = Harness { at: yard.at, ..Harness::of(yard.state, &[&copy]) };
    assert_eq!(yard.state.entries_before_new_steps(yard.state.flow_of_register("van").unwrap()), (1, 1));
    yard.complete("One", "{}");
    assert_eq!(yard.stage(&id), "Added");
}

#[test]
fn a_work_item_names_its_entry_shows_its_fields_and_saves_its_answers() {
    let ask = "ask: { call: human.task, with: { to: 'role:stores', title: Weigh, show: [ order ], ask: [ gross ] } }";
    let mut yard = yard(&[ask, &step("Next")]);
    let id = yard.start(r#"{"plate": "A 1", "order": "P1"}"#);
    let item = yard.state.work_items.values().next().unwrap();
    assert_eq!((&**item.title(), item.form.show[0].value.as_str()), ("Weigh (A 1)", Some("P1")));
    yard.complete("Weigh", r#"{"gross": "1.234,5 kg"}"#);
    assert_eq!(yard.entry(&id).value("gross").as_f64(), Some(1234.5));
}

#[test]
fn values_that_do_not_fit_start_nothing_and_change_nothing() {
    let mut yard = yard(&[&step("One")]);
    let id = yard.start(r#"{"plate": "A 1", "back": "31.12.2030", "site": "hq"}"#);
    let before = yard.entry(&id);
    assert_eq!(before.value("back").as_str(), Some("2030-12-31"));
    for wrong in [r#""back": "none""#, r#""gross": "heavy""#, r#""net": 5"#, r#""colour": "red""#, r#""plate": """#] {
        let values = format!(r#"{{"order": "P1", "plate": "B 2", {wrong}}}"#).replace(r#""plate": "B 2", "plate""#, r#""plate""#);
        assert_eq!(&*yard.try_start("flow", &values).reply.unwrap_err().code, "invalid", "{wrong}");
        assert_eq!(&*yard.correct(&id, &values).unwrap_err().code, "invalid", "{wrong}");
        assert_eq!((yard.state.instances.len(), yard.entry(&id)), (1, before.clone()));
    }
}

#[test]
fn master_data_has_each_key_once_and_takes_all_rows_or_none() {
    let find = "find: { call: entry.find-one, with: { register: papers, where: { firm: '${ $entry.order }' } } }";
    let mut yard = yard(&[find]);
    let add = |yard: &mut Harness, rows: &[&str], may_change: bool| {
        let (rows, key) = (rows.iter().map(|row| json(row)).collect(), yard.state.applied.to_string().into());
        let add = RegisterCommand::Add { register: "papers".into(), site: SiteId::new("hq"), rows, may_change, key, by: "user:ann".into() };
        yard.apply(Command::Register(Box::new(add))).reply.map(drop).map_err(|rejection| rejection.code.to_string())
    };
    let (weld, other) = (r#"{"firm": "Weld Ltd", "insured": "2030-01-01"}"#, r#"{"firm": "Other"}"#);
    assert_eq!(add(&mut yard, &[weld], false), Ok(()));
    assert_eq!(add(&mut yard, &[other, r#"{"firm": " WELD  ltd"}"#], false), Err("conflict".into()));
    assert_eq!(add(&mut yard, &[other, other], true), Err("conflict".into()));
    assert_eq!(add(&mut yard, &[other, r#"{"firm": "Weld Ltd", "insured": "soon"}"#], true), Err("invalid".into()));
    assert_eq!(add(&mut yard, &[r#"{"firm": "Weld Ltd", "insured": "1.2.2031"}"#], true), Ok(()));
    assert_eq!(yard.state.open_entries().count(), 1);
    let id = yard.start(r#"{"plate": "A 1", "order": "weld ltd"}"#);
    assert!(yard.completed(&id).contains(r#""insured":"2031-02-01""#), "{}", yard.completed(&id));
}

#[test]
fn the_audit_trail_has_old_and_new_values_unless_they_are_personal() {
    let mut yard = yard(&[&step("One")]);
    let id = yard.start(r#"{"plate": "A 1", "order": "P1", "driver": "Ada Lovelace"}"#);
    yard.correct(&id, r#"{"order": "P2", "driver": "Ada King"}"#).unwrap();
    let records =
        yard.records.iter().filter_map(|record| if let RecordBody::Audit(audit) = record { Some(audit.data.to_json()) } else { None });
    let trail = records.collect::<String>();
    assert!(trail.contains(r#""order":{"from":"P1","to":"P2"}"#) && !trail.contains("Ada"), "{trail}");

    let mut erasure = Erasure::empty("erased-1", "salt", yard.at);
    erasure.add_text("Ada King");
    let mut without_field = yard.state.clone();
    for register in without_field.registers.values_mut() {
        std::sync::Arc::make_mut(register).fields.retain(|field| &*field.name != "driver");
    }
    for mut state in [yard.state.clone(), without_field] {
        crate::registers::personal_data::erase_open(&mut state, &erasure);
        let entry = serde_json::to_string(&state.entries.by_id[&id]).unwrap();
        assert!(entry.contains("P2") && !entry.lower_case().contains("ada"), "{entry}");
    }
}
