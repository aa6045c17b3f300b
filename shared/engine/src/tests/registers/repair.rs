use super::*;
use crate::command::{Answer, OperatorAction};
use crate::record::InstanceStatus;
use crate::registers::repair::{Obstacle, obstacle};

const POST: &str = "post: { call: http, with: { method: post, endpoint: 'https://erp.example.com', body: '${ $entry.order }' }, \
    metadata: { spalla/milestone: Post } }";
const APPROVE: &str =
    "approve: { call: human.approval, with: { to: 'role:boss', question: Fine }, metadata: { spalla/milestone: Approve } }";

#[test]
fn an_incident_is_a_work_item_for_as_long_as_it_lasts_however_it_ends() {
    let endings: [fn(&mut Harness, &InstanceId); 8] = [
        |yard, _| yard.complete("has stopped", r#"{"next": "retry"}"#),
        |yard, _| yard.complete("has stopped", r#"{"next": "cancel"}"#),
        |yard, id| drop(yard.operate(id, OperatorAction::Retry).reply.unwrap()),
        |yard, id| drop(yard.operate(id, OperatorAction::Skip { output: json("{}") }).reply.unwrap()),
        |yard, id| drop(yard.change(id, EntryAction::Retry).unwrap()),
        |yard, id| drop(yard.change(id, EntryAction::GoOn).unwrap()),
        |yard, id| drop(yard.change(id, EntryAction::Back { stage: "One".into() }).unwrap()),
        |yard, id| drop(yard.change(id, EntryAction::Close).unwrap()),
    ];
    for (number, end) in endings.into_iter().enumerate() {
        let mut yard = yard(&[&step("One"), POST]);
        let id = yard.start(r#"{"plate": "A 1"}"#);
        yard.complete("One", "{}");
        yard.answer_failed(yard.effect());
        assert_eq!(yard.titles(), ["flow A 1 has stopped: no route"]);
        end(&mut yard, &id);
        assert!(yard.titles().iter().all(|title| title == "One") && yard.state.problem_of_entry(&id).is_none(), "ending {number}");
    }
}

#[test]
fn a_flow_without_a_register_that_stops_asks_the_operators() {
    let mut harness = Harness::flow("do: [ { read: { set: '${ 1 / .zero }' } } ]");
    let id = harness.start(r#"{"zero": 0}"#);
    harness.complete("has stopped", r#"{"next": "retry"}"#);
    let recipients: Vec<&str> = harness.state.work_items.values().map(|item| &*item.to).collect();
    assert_eq!(recipients, ["role:operator"], "it has stopped again");
    harness.complete("has stopped", r#"{"next": "cancel"}"#);
    assert_eq!(harness.ended(&id).unwrap().0, InstanceStatus::Cancelled);
    harness.assert_empty();
}

#[test]
fn going_back_repeats_no_posting_unasked() {
    for (action, posts) in [(EntryAction::Retry, 1), (EntryAction::GoOn, 0)] {
        let mut yard = yard(&[&step("One"), POST, &step("Two"), &step("Three")]);
        let id = yard.start(r#"{"plate": "A 1"}"#);
        yard.complete("One", "{}");
        yard.answer_ok(yard.effect(), "{}");
        assert_eq!(&*yard.change(&id, EntryAction::Back { stage: "Three".into() }).unwrap_err().code, "conflict", "that is forward");
        yard.change(&id, EntryAction::Back { stage: "One".into() }).unwrap();
        yard.complete("One", "{}");
        assert!(yard.state.effects.is_empty() && yard.titles()[0].contains("has run before"), "{:?}", yard.titles());
        yard.change(&id, action).unwrap();
        assert_eq!(yard.state.effects.len(), posts);
    }
}

#[test]
fn a_change_of_what_was_approved_asks_again() {
    let mut yard = yard(&[APPROVE, &step("Two")]);
    let id = yard.start(r#"{"plate": "A 1", "order": "P1"}"#);
    let first = yard.state.work_items.keys().next().cloned().unwrap();
    yard.correct(&id, r#"{"order": "P2"}"#).unwrap();
    assert!(!yard.state.work_items.contains_key(&first), "the open question was about another order");
    yard.choose("Fine", "approve");
    yard.correct(&id, r#"{"order": "P3"}"#).unwrap();
    assert_eq!((yard.stage(&id), yard.titles()), ("Approve".into(), vec!["Fine".into()]));
    yard.choose("Fine", "approve");
    yard.correct(&id, r#"{"gross": 5}"#).unwrap();
    assert_eq!(yard.titles(), ["Two"], "the approval was not about this field");
}

#[test]
fn going_on_skips_no_decision_check_or_missing_value() {
    let form = "ask: { call: human.task, with: { to: 'role:stores', title: Check, form: { fine: boolean } } }";
    let checklist = "ask: { call: human.task, with: { to: 'role:stores', title: Check, checklist: [ Seal ] } }";
    let measure = "weigh: { call: entry.wait-for-measurement, with: { device: hq/scale, when: stable, value: kg, save: gross } }";
    let grant = "grant: { call: access.grant, with: { credential: nobody, area: main } }";
    let fork = format!("both: {{ fork: {{ branches: [ {{ {} }}, {{ {} }} ] }} }}", step("One"), step("Two"));
    let guard = "guard: { if: 1 / $entry.gross > 0, raise: { error: { type: 'https://example.com/refused', status: 403 } } }";
    let cases = [
        (APPROVE, Some(Obstacle::Decision)),
        (guard, Some(Obstacle::Decision)),
        (form, Some(Obstacle::Checks)),
        (checklist, Some(Obstacle::Checks)),
        (measure, Some(Obstacle::Value)),
        (grant, Some(Obstacle::Access)),
        (&fork, Some(Obstacle::Several)),
        (POST, Some(Obstacle::Busy)),
        (EXPECTED, None),
        ("pause: { wait: PT1H }", None),
    ];
    for (task, expected) in cases {
        let mut yard = yard(&[task, &step("Next")]);
        let id = yard.start(r#"{"plate": "A 1"}"#);
        assert_eq!(obstacle(&yard.state, &id), expected, "{task}");
        assert_eq!(yard.change(&id, EntryAction::GoOn).is_ok(), expected.is_none(), "{task}");
        assert_eq!(yard.stage(&id) == "Next", expected.is_none(), "{task}");
    }
}

#[test]
fn a_booking_follows_its_corrected_period_or_refuses_it() {
    let book = "book: { call: resource.allocate, with: { pool: slots, period: '${ $entry.slot }' } }";
    let mut yard = yard(&[book, &step("One")]);
    let Resource::Pool(pool) = resource::read("{ kind: pool, name: slots, site: hq, units: [ { name: gate } ] }").unwrap().remove(0) else {
        panic!("no pool")
    };
    yard.state.pools.insert("slots".into(), crate::state::pool::PoolState::new(pool));
    let first = yard.book("A 1", 60);
    let second = yard.book("B 2", 120);
    let slot_of_first = format!(r#"{{"slot": {}}}"#, yard.entry(&first).value("slot").to_json());
    let slot_of_second = yard.entry(&second).value("slot").clone();

    let refusal = yard.correct(&second, &slot_of_first).unwrap_err();
    assert!(refusal.message.contains("the next free period is"), "{refusal}");
    assert_eq!(*yard.entry(&second).value("slot"), slot_of_second);

    let [from, until] = [300, 360].map(|minutes| yard.at.plus(minutes * MINUTE).to_rfc3339());
    yard.correct(&first, &format!(r#"{{"slot": {{"from": "{from}", "until": "{until}"}}}}"#)).unwrap();
    yard.correct(&second, &slot_of_first).unwrap();
    let late = yard.book("C 3", 300);
    assert!(yard.state.problem_of_entry(&late).is_some(), "the moved booking holds its new period");
}

#[test]
fn a_correction_replaces_the_work_item_whose_recipient_came_from_it() {
    let mut yard = yard(&["sign: { call: human.task, with: { to: '${ \"link:\" + $entry.driver }', title: Sign } }"]);
    let id = yard.start(r#"{"plate": "A 1", "driver": "dun@onw.test"}"#);
    let items = |yard: &Harness| yard.state.work_items.values().map(|item| (item.id.clone(), item.to.to_string())).collect::<Vec<_>>();
    let first = items(&yard);
    yard.correct(&id, r#"{"order": "P1"}"#).unwrap();
    assert_eq!(items(&yard), first);
    yard.correct(&id, r#"{"driver": "dun@own.test"}"#).unwrap();
    assert!(matches!(&items(&yard)[..], [(item, to)] if *item != first[0].0 && to == "link:dun@own.test"), "{:?}", items(&yard));
}

#[test]
fn a_check_that_is_not_ok_is_on_the_entry_and_stops_it_unless_the_flow_goes_on_by_itself() {
    for (lines, stops) in
        [("checks: [ Gas off ]", true), ("checklist: [ Gas off ]", true), ("checks: [ Gas off ], continueIfNotOk: true", false)]
    {
        let check = format!("check: {{ call: human.task, with: {{ to: 'role:stores', title: Check, ask: [ gross ], {lines} }} }}");
        let mut yard = yard(&[&check, &step("Lift")]);
        let id = yard.start(r#"{"plate": "A 1"}"#);
        let answer = Answer {
            answers: json(r#"{"gross": 7}"#),
            checks: json(r#"["not-ok"]"#),
            comment: Some("It leaks".into()),
            ..Answer::default()
        };
        yard.answer_item("Check", answer.into());
        assert_eq!(yard.state.problem_of_entry(&id).is_some(), stops, "{lines}");
        let entry = yard.entry(&id);
        assert_eq!((&*entry.changes[0].reason, &*entry.changes[0].findings[0].text), ("It leaks", "Gas off"), "{lines}");
        assert_eq!(entry.value("gross").as_f64(), Some(7.0), "{lines}");
    }
}

#[test]
fn going_on_after_an_arrival_opens_no_gate_unasked() {
    let open = "open: { call: device.command, with: { target: hq/gate, command: open } }";
    let opener = format!(
        "document: {{ dsl: '1.0.3', namespace: test, name: opener, version: '1.0.0', metadata: {{ spalla/scope: site }} }}\ndo: [ {open} ]"
    );
    let run = |waits: bool| format!("sub: {{ run: {{ workflow: {{ namespace: test, name: opener, version: latest }}, await: {waits} }} }}");
    let (jump, skipped) = ("jump: { set: { a: 1 }, then: open }", step("Skipped"));
    let ways: [&[&str]; 5] = [&[open], &[jump, &skipped, open], &["pause: { wait: { seconds: 1 } }", open], &[&run(true)], &[&run(false)]];
    for way in ways {
        let mut yard = yard_with(&[&opener], &[&[EXPECTED], way].concat());
        let id = yard.book("A 1", 0);
        yard.change(&id, EntryAction::GoOn).unwrap();
        yard.advance(2_000);
        let incidents = Vec::from_iter(yard.state.instances.iter().filter_map(|(id, instance)| Some((id, instance.incident.as_ref()?))));
        let [(stopped, incident)] = incidents[..] else { panic!("{way:?}: {incidents:?}") };
        assert!(incident.problem.detail.as_ref().unwrap().contains("no device has asked for it"), "{way:?}: {incident:?}");
        assert!(yard.state.effects.is_empty(), "{way:?}");

        let retry = Command::Operator { instance: stopped.clone(), action: crate::command::OperatorAction::Retry, by: "user:owner".into() };
        yard.apply(retry).reply.unwrap();
        assert!(!is_held(&yard), "{way:?}");
    }

    let mut yard = yard(&[EXPECTED, &step("Check"), open]);
    let id = yard.book("A 1", 0);
    yard.change(&id, EntryAction::GoOn).unwrap();
    yard.complete("Check", "{}");
    assert!(!is_held(&yard), "a person has answered since");
}

fn is_held(yard: &Harness) -> bool {
    yard.state
        .instances
        .values()
        .filter_map(|instance| instance.incident.as_ref())
        .any(|incident| incident.problem.kind.ends_with("/repeated"))
}

#[test]
fn a_signature_goes_with_what_it_was_given_for() {
    let sign = "sign: { call: human.task, with: { to: 'role:stores', title: Sign, show: [ gross ], ask: [ signed ] } }";
    let mut yard = yard(&[&step("One"), sign, &step("Two")]);
    let id = yard.start(r#"{"plate": "A 1", "gross": 1}"#);
    for action in [EntryAction::Correct { values: json(r#"{"gross": 2}"#) }, EntryAction::Back { stage: "One".into() }] {
        if yard.titles() == ["One"] {
            yard.complete("One", "{}");
        }
        yard.complete("Sign", &signed());
        assert!(!yard.entry(&id).value("signed").is_null());
        yard.change(&id, action).unwrap();
        assert!(yard.entry(&id).value("signed").is_null());
    }
}

#[test]
fn an_erasure_removes_the_personal_files_of_a_closed_entry() {
    let mut yard = yard(&["sign: { call: human.task, with: { to: 'role:stores', title: Sign, ask: [ signed ] } }"]);
    let van = Arc::make_mut(yard.state.registers.get_mut("van").unwrap());
    van.fields.iter_mut().find(|field| &*field.name == "signed").unwrap().personal = true;
    let id = yard.start(r#"{"plate": "A 1", "driver": "Dieter Fahrer"}"#);
    yard.complete("Sign", &signed());
    assert!(!yard.state.attachments.cases().get(id.as_str()).unwrap().is_instance, "they would go when the visit of its driver expires");
    for (name, files) in [("Otto Other", 1), ("Dieter Fahrer", 0)] {
        let mut erasure = spalla_shared::erasure::Erasure::empty("erased-1", "salt", yard.at);
        erasure.add_text(name);
        crate::core::attachments::erase_named(&mut yard.state, &erasure);
        assert_eq!(yard.state.attachments.files().count(), files, "{name}");
    }
}

fn signed() -> String {
    format!(r#"{{"signed": {{"file": "{}", "name": "signature.png", "type": "image/png", "size": 1}}}}"#, "a".repeat(64))
}

#[test]
fn a_correction_brings_back_an_approval_that_the_wrong_value_has_left_out() {
    let plain = APPROVE.replace("{ call", "{ if: $entry.gross > 100, call");
    let nested = format!("large: {{ if: $entry.gross > 100, do: [ {{ {APPROVE} }} ] }}");
    for approval in [plain, nested] {
        for (correction, expected) in [(r#"{"gross": 2400}"#, "Approve"), (r#"{"gross": 3}"#, "One"), (r#"{"tare": 2400}"#, "One")] {
            let mut yard = yard(&[&approval, &step("One")]);
            let id = yard.start(r#"{"plate": "A 1", "gross": 2.4}"#);
            yard.correct(&id, correction).unwrap();
            assert_eq!((yard.stage(&id), yard.titles().len()), (expected.into(), 1), "{approval}: {correction}");
        }
    }
}

#[test]
fn a_stage_is_repeated_in_the_current_version_unless_that_would_leave_a_step_behind() {
    let deputy = APPROVE.replace("role:boss", "role:deputy");
    let one = step("One");
    for (tasks, expected) in [([&*deputy, &*one], "role:deputy"), ([&*one, &*deputy], "role:boss")] {
        let mut yard = yard(&[APPROVE, &one]);
        let id = yard.start(r#"{"plate": "A 1"}"#);
        let mut yard = Harness { at: yard.at, ..Harness::of(yard.state, &[&flow(2, &tasks)]) };
        yard.change(&id, EntryAction::Back { stage: "Approve".into() }).unwrap();
        let recipients: Vec<&str> = yard.state.work_items.values().map(|item| &*item.to).collect();
        assert_eq!(recipients, [expected]);
    }
}

#[test]
fn no_field_that_a_flow_reads_can_be_removed() {
    let readers = [
        APPROVE.replace("{ call", "{ if: $entry.order != null, call"),
        POST.to_owned(),
        "pick: { switch: [ { one: { when: $entry.order == null, then: end } } ] }".to_owned(),
    ];
    for reader in readers {
        let yard = yard(&[&reader]);
        let deploy = |text: &str| crate::declare::validation::deploy(&yard.state, resource::read(text).unwrap(), "user:owner".into());
        assert!(deploy(&REGISTERS.replace("  - { name: back, type: day }\n", "").replace("after: Expected, ", "")).is_ok());
        let refusal = deploy(&REGISTERS.replace("  - { name: order }\n", "").replace("after: Expected, ", "")).err();
        assert!(format!("{refusal:?}").contains("has no field `order`"), "{reader}: {refusal:?}");
    }
}
