//! Work items with due times, rounds, checks, fields and teams on duty. The time starts on a Monday at 09:00 UTC.

use super::harness::{Harness, json};
use crate::command::{Answer, Command, WorkItemAction};
use crate::core::work_messages::Message;
use crate::core::{duty, work_items};
use crate::declare::validation;
use crate::record::RecordBody;
use crate::state::effect::Request;
use crate::state::work_item::WorkItem;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::resource;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

const MINUTE: u64 = 60_000;
const PEOPLE: &str = "
{ kind: site, name: hq, time_zone: America/Los_Angeles }
---
{ kind: person, id: anna, roles: [ stores ] }
---
{ kind: person, id: ben, roles: [ stores ] }
---
{ kind: person, id: lena, roles: [ lead ] }
---
{ kind: person, id: otto, roles: [ operator ] }
---
kind: rota
name: stores
shifts:
  - { days: [ sun ], from: '19:00', until: '07:00', people: [ anna, lena ] }
  - { days: [ mon ], from: '07:00', until: '19:00', people: [ ben ] }
";
const PHOTO: &str =
    r#"{"file":"0000000000000000000000000000000000000000000000000000000000000000","name":"seal.png","size":9,"type":"image/png"}"#;

fn declare(harness: &mut Harness, text: &str) {
    let command = validation::deploy(&harness.state, resource::read(text).unwrap(), Actor::system()).unwrap();
    harness.apply(command).reply.unwrap();
}

/// The arguments come from the input, so that they are checked when the flow runs.
fn start(function: &str, with: &str) -> (Harness, InstanceId) {
    let mut harness = Harness::flow(&format!("do: [ ask: {{ call: human.{function}, with: '${{ . }}' }} ]"));
    declare(&mut harness, PEOPLE);
    let id = harness.start(with);
    (harness, id)
}

fn item(harness: &Harness) -> WorkItem {
    assert_eq!(harness.state.work_items.len(), 1);
    harness.state.work_items.values().next().unwrap().clone()
}

fn act(harness: &mut Harness, by: &str, action: WorkItemAction) -> Result<(), String> {
    let by = if by.contains(':') { Actor::new(by) } else { Actor::user(by) };
    let command = Command::WorkItem { id: item(harness).id, action, by, key: harness.state.applied.to_string().into() };
    harness.apply(command).reply.map(drop).map_err(|rejection| format!("{}: {}", rejection.code, rejection.message))
}

fn complete(harness: &mut Harness, by: &str, answers: &str, checks: &str) -> Result<(), String> {
    act(harness, by, Answer { answers: json(answers), checks: json(checks), ..Answer::default() }.into())
}

/// Sends the open messages, and returns what they were.
fn messages(harness: &mut Harness) -> Vec<String> {
    let effects: Vec<_> = harness.state.effects.values().cloned().collect();
    let send = |effect: crate::Effect| {
        let Request::Notify { to, .. } = &effect.request else { panic!("{effect:?}") };
        harness.answer_ok(effect.id, "{}");
        format!("{:?} {to}", Message::of(&effect).unwrap().0)
    };
    effects.into_iter().map(send).collect()
}

fn after(harness: &mut Harness, minutes: u64) -> Vec<String> {
    harness.advance(minutes * MINUTE);
    messages(harness)
}

fn output(harness: &Harness, id: &InstanceId, key: &str) -> String {
    json(&harness.completed(id)).get(key).map_or_else(String::new, Value::to_json)
}

fn recorded(harness: &Harness, key: &str) -> String {
    let data = harness.records.iter().rev().find_map(|record| match record {
        RecordBody::Audit(record) if *record.action == *"work-item.completed" => Some(&record.data),
        _ => None,
    });
    data.unwrap().get(key).map_or_else(String::new, Value::to_json)
}

fn incident(harness: &Harness, id: &InstanceId) -> String {
    format!("{:?}", harness.instance(id).incident.as_ref().expect("an incident"))
}

#[test]
fn an_alarm_is_passed_on_only_while_no_one_has_taken_or_snoozed_it() {
    use crate::command::AlarmAction;
    let mut harness = Harness::flow("do: [ done: { set: { done: true } } ]");
    declare(&mut harness, PEOPLE);
    declare(
        &mut harness,
        "
document: { dsl: '1.0.3', namespace: test, name: alarm, version: '1.0.0', metadata: { spalla/effects: [ alarm ] } }
schedule: { every: PT24H }
do: [ ask: { call: human.approval, with: { to: 'role:stores', question: Forced, due: PT3M, escalate: [ 'role:lead', 'role:operator' ] } } ]
",
    );
    harness.advance(24 * 60 * MINUTE);
    act(&mut harness, "anna", WorkItemAction::Alarm(AlarmAction::Take)).unwrap();
    assert!(after(&mut harness, 3).is_empty() && after(&mut harness, 3).is_empty());
    act(&mut harness, "anna", WorkItemAction::Alarm(AlarmAction::Snooze { minutes: 4 })).unwrap();
    assert!(after(&mut harness, 3).is_empty());
    assert_eq!(after(&mut harness, 3), ["Overdue role:stores", "Overdue role:lead"]);
    act(&mut harness, "lena", WorkItemAction::Alarm(AlarmAction::Take)).unwrap();
    assert!(after(&mut harness, 3).is_empty() && item(&harness).claimed_by == Some(Actor::user("lena")));
}

#[test]
fn escalation_is_message_call_and_next_person_and_keeps_the_item_open() {
    let with = r#"{"to":"duty:stores","title":"Look","due":"PT10M","escalate":["role:lead","role:empty"],"callAfter":"PT3M"}"#;
    let (mut harness, id) = start("task", with);
    assert_eq!(messages(&mut harness), ["Asked duty:stores"]);
    assert_eq!(after(&mut harness, 3), ["Call duty:stores"]);
    assert!(after(&mut harness, 6).is_empty() && !item(&harness).is_overdue());
    assert!(complete(&mut harness, "lena", "{}", "null").unwrap_err().starts_with("forbidden"));
    assert_eq!(after(&mut harness, 1), ["Overdue duty:stores", "Overdue role:lead"]);
    assert_eq!(after(&mut harness, 3), ["Call duty:stores", "Call role:lead"]);
    assert_eq!(after(&mut harness, 7), ["Overdue role:operator"], "an empty role must not end the escalation in silence");
    assert!(["anna", "lena", "otto"].iter().all(|person| work_items::is_assigned(&harness.state, &item(&harness), person)));
    complete(&mut harness, "lena", "{}", "null").unwrap();
    assert_eq!(output(&harness, &id, "by"), r#""user:lena""#);
    harness.assert_empty();
}

#[test]
fn a_claim_stops_calls_and_not_the_escalation() {
    let (mut harness, _) =
        start("task", r#"{"to":"role:stores","title":"Look","due":"PT10M","escalate":["user:lena"],"callAfter":"PT3M"}"#);
    messages(&mut harness);
    act(&mut harness, "anna", WorkItemAction::Claim).unwrap();
    assert!(after(&mut harness, 3).is_empty());
    harness.advance(7 * MINUTE);
    complete(&mut harness, "lena", "{}", "null").unwrap();
    harness.assert_empty();
}

#[test]
fn a_due_time_without_an_offset_is_that_of_the_building() {
    let (harness, _) = start("approval", r#"{"to":"role:stores","question":"Go?","due":"2026-11-23T07:00"}"#);
    assert_eq!(item(&harness).due(), Timestamp::parse_rfc3339("2026-11-23T15:00:00Z"));
}

#[test]
fn a_team_is_whoever_is_on_duty_or_else_the_role_or_else_the_operators() {
    let (mut harness, _) = start("task", r#"{"to":"duty:stores","title":"Look"}"#);
    let site = Some("hq".into());
    let at = |harness: &Harness, to: &str, hours: u64| {
        let at = harness.at.plus(hours * 60 * MINUTE);
        let reached: Vec<_> = duty::reached(&harness.state, to, site.as_ref(), at).iter().map(|person| person.id.to_string()).collect();
        if to == "duty:stores" {
            let item = item(harness);
            let listing =
                harness.state.people.values().filter(|person| work_items::is_on_list(&harness.state, &item, person, site.as_ref(), at));
            assert_eq!(listing.map(|person| person.id.to_string()).collect::<Vec<_>>(), reached);
        }
        reached.join(" ")
    };
    assert_eq!(at(&harness, "duty:stores", 0), "anna", "it is 01:00 in the building, and Lena lacks the role");
    assert_eq!(at(&harness, "duty:stores", 6), "ben");
    assert_eq!(at(&harness, "duty:stores", 18), "anna ben");
    assert_eq!(at(&harness, "duty:empty", 0), "otto");
    declare(&mut harness, "{ kind: rota, name: stores@hq, shifts: [ { days: [ mon ], from: '00:00', until: '24:00', people: [ ben ] } ] }");
    assert_eq!(at(&harness, "duty:stores", 0), "ben", "the rota of the building comes first");
    declare(&mut harness, "{ kind: person, id: ben, roles: [ stores ], active: false }");
    assert_eq!(at(&harness, "duty:stores", 0), "anna");
    complete(&mut harness, "anna", "{}", "null").unwrap();
    harness.assert_empty();
}

#[test]
fn a_second_signature_needs_a_second_person_who_also_gets_it() {
    let (mut harness, id) = start("approval", r#"{"to":"duty:stores","question":"Sign?","notBy":"user:anna"}"#);
    let ben = harness.state.people.get("ben").unwrap();
    assert!(work_items::is_on_list(&harness.state, &item(&harness), ben, Some(&"hq".into()), harness.at), "only Anna is on duty");
    let approve = || WorkItemAction::Choose { choice: "approve".into(), comment: None };
    assert!(act(&mut harness, "anna", approve()).unwrap_err().contains("second person"));
    assert!(act(&mut harness, "cloud:anna", approve()).unwrap_err().starts_with("forbidden"));
    act(&mut harness, "ben", approve()).unwrap();
    assert_eq!(output(&harness, &id, "by"), r#""user:ben""#);
}

#[test]
fn checks_and_fields_are_data_for_the_flow_and_the_record() {
    let with = r#"{"to":"role:stores","title":"Unload","continueIfNotOk":true,"checks":[{"text":"Seal intact","photo":true},"No pests"],
        "show":[{"name":"gross","type":"number","value":"heavy"}],
        "ask":[{"name":"warmth","title":"Temperature","type":"number","unit":"°C","required":true}]}"#;
    let (mut harness, id) = start("task", with);
    assert_eq!(item(&harness).form.show[0].value, Value::from("heavy"));
    for (answers, checks, why) in [
        (r#"{"warmth":7}"#, "null", "2 lines"),
        (r#"{"warmth":7}"#, r#"["ok"]"#, "2 lines"),
        (r#"{"warmth":7}"#, r#"["ok","fine"]"#, "“No pests” has no answer"),
        (r#"{"warmth":7}"#, r#"["not-ok","ok"]"#, "needs a photo"),
        (r#"{"warmth":7}"#, r#"[{"answer":"not-ok","photo":"x"},"ok"]"#, "not an uploaded file"),
        (r#"{"warmth":7}"#, r#"["ok","not-applicable"]"#, "say why"),
        (r#"{"warmth":"warm"}"#, r#"["ok","ok"]"#, "warmth"),
        ("{}", r#"["ok","ok"]"#, "required"),
    ] {
        let refusal = complete(&mut harness, "anna", answers, checks).unwrap_err();
        assert!(refusal.starts_with("invalid") && refusal.contains(why), "{refusal}");
    }
    let checks = json(&format!(r#"[{{"answer":"not-ok","photo":{PHOTO}}},"not-applicable"]"#));
    let answer = Answer { answers: json(r#"{"warmth":"7.25 °C"}"#), checks, comment: Some("Empty".into()), ..Answer::default() };
    act(&mut harness, "anna", answer.into()).unwrap();
    assert_eq!(["ok", "notOk", "answers"].map(|key| output(&harness, &id, key)), ["false", r#"["Seal intact"]"#, r#"{"warmth":7.25}"#]);
    let lines = format!(r#"[{{"answer":"not-ok","photo":{PHOTO},"text":"Seal intact"}},{{"answer":"not-applicable","text":"No pests"}}]"#);
    assert_eq!(["checks", "labels"].map(|key| recorded(&harness, key)), [&*lines, r#"{"warmth":"Temperature (°C)"}"#]);
}

#[test]
fn a_flow_with_a_checklist_stops_at_a_line_that_is_not_ok() {
    let with = r#"{"to":"role:stores","title":"Unload","checklist":["Seal intact"]}"#;
    let (mut harness, id) = start("task", with);
    complete(&mut harness, "anna", "{}", r#"["not-ok"]"#).unwrap();
    assert!(incident(&harness, &id).contains("not ok: Seal intact"));
    assert_eq!(recorded(&harness, "checks"), r#"[{"answer":"not-ok","text":"Seal intact"}]"#);

    let (mut harness, id) = start("task", with);
    complete(&mut harness, "anna", "{}", "null").unwrap();
    assert_eq!(["done", "ok"].map(|key| output(&harness, &id, key)), ["true", ""]);
    assert_eq!(recorded(&harness, "checks"), r#"[{"answer":"unanswered","text":"Seal intact"}]"#);
}

#[test]
fn an_approval_needs_its_fields_unless_it_is_rejected() {
    let with = r#"{"to":"role:stores","question":"Go?","ask":[{"name":"gas","type":"number","required":true}]}"#;
    let choose = |choice: &str, answers: &str| Answer { choice: Some(choice.into()), answers: json(answers), ..Answer::default() }.into();
    let (mut harness, id) = start("approval", with);
    assert!(act(&mut harness, "anna", choose("approve", "null")).unwrap_err().contains("required"));
    act(&mut harness, "anna", choose("approve", r#"{"gas":"0"}"#)).unwrap();
    assert_eq!([output(&harness, &id, "answers"), recorded(&harness, "answers")], [r#"{"gas":0}"#; 2]);
    act(&mut start("approval", with).0, "anna", choose("reject", "null")).unwrap();
}

const WATCH: &str = r#"{"to":"role:stores","title":"Fire watch","checks":["No smoke"],"continueIfNotOk":true,"every":"PT30M","until":"PT100M","escalate":["role:lead"]}"#;

#[test]
fn a_missed_round_escalates_and_the_next_one_starts_afresh() {
    let (mut harness, id) = start("task", WATCH);
    assert!(after(&mut harness, 25).is_empty());
    complete(&mut harness, "anna", "{}", r#"["ok"]"#).unwrap();
    assert!(after(&mut harness, 29).is_empty());
    assert_eq!(after(&mut harness, 1), ["Overdue role:stores", "Overdue role:lead"]);
    after(&mut harness, 20);
    complete(&mut harness, "lena", "{}", r#"["ok"]"#).unwrap();
    assert!(item(&harness).added.is_empty() && !item(&harness).is_overdue());
    assert!(after(&mut harness, 25).is_empty());
    assert_eq!(["ok", "rounds", "lateRounds"].map(|key| output(&harness, &id, key)), ["true", "2", "1"]);
    harness.assert_empty();
}

#[test]
fn rounds_never_end_well_without_the_one_that_is_overdue() {
    for rounds_before in 0..2 {
        let (mut harness, id) = start("task", WATCH);
        (0..rounds_before).for_each(|_| complete(&mut harness, "anna", "{}", r#"["ok"]"#).unwrap());
        after(&mut harness, 600);
        assert!(item(&harness).is_overdue());
        complete(&mut harness, "anna", "{}", r#"["ok"]"#).unwrap();
        assert_eq!(output(&harness, &id, "lateRounds"), "1");
    }
}

#[test]
fn a_round_that_is_not_ok_reaches_the_flow_at_once() {
    let (mut harness, id) = start("task", WATCH);
    complete(&mut harness, "anna", "{}", r#"["not-ok"]"#).unwrap();
    assert_eq!(output(&harness, &id, "ok"), "false");
    harness.assert_empty();
}

#[test]
fn only_its_address_answers_the_task_of_somebody_without_an_account() {
    let (mut harness, id) = start("task", r#"{"to":"link:+49 151 2345678","title":"Site rules"}"#);
    assert_eq!(messages(&mut harness), ["Asked link:+49 151 2345678"]);
    for other in ["otto", "link:+49 151 999999"] {
        assert!(complete(&mut harness, other, "{}", "null").unwrap_err().starts_with("forbidden"));
    }
    complete(&mut harness, "link:+49 151 2345678", "{}", "null").unwrap();
    assert_eq!(output(&harness, &id, "by"), r#""link:+49 151 2345678""#);
}

#[test]
fn wrong_arguments_name_themselves() {
    for (function, with, argument) in [
        ("task", r#""to":"team:x""#, "to"),
        ("task", r#""to":"link:role:guard""#, "to"),
        ("approval", r#""to":"link:a@example.com""#, "to"),
        ("task", r#""to":"role:x","due":"soon""#, "due"),
        ("task", r#""to":"role:x","escalate":["role:y"]"#, "escalate"),
        ("task", r#""to":"role:x","due":"PT1M","escalate":["link:a@example.com"]"#, "escalate"),
        (
            "task",
            r#""to":"role:x","due":"PT1M","escalate":["user:a","user:a","user:a","user:a","user:a","user:a","user:a","user:a","user:a"]"#,
            "escalate",
        ),
        ("task", r#""to":"role:x","every":"PT1M""#, "every"),
        ("task", r#""to":"role:x","every":"PT0S","until":"PT1H""#, "every"),
        ("task", r#""to":"role:x","until":"PT1H""#, "until"),
        ("task", r#""to":"role:x","notBy":null"#, "notBy"),
        ("task", r#""to":"role:x","notBy":["anna",null]"#, "notBy"),
        ("task", r#""to":"user:anna","notBy":"user:anna""#, "notBy"),
        ("task", r#""to":"role:x","checks":["a"],"checklist":["b"]"#, "checks"),
        ("task", r#""to":"role:x","ask":[{"name":"a","type":"colour"}]"#, "ask"),
        ("task", r#""to":"role:x","ask":[{"name":"a"},{"name":"a"}]"#, "ask"),
        ("task", r#""to":"link:a@example.com","ask":[{"name":"a","type":"person"}]"#, "ask"),
        ("approval", r#""to":"role:x","quorum":2,"ask":[{"name":"a"}]"#, "ask"),
    ] {
        let text = if function == "task" { "title" } else { "question" };
        let (harness, id) = start(function, &format!(r#"{{"{text}":"x",{with}}}"#));
        assert!(incident(&harness, &id).contains(&format!("`{argument}`")), "{with}: {}", incident(&harness, &id));
        assert!(item(&harness).title().contains("has stopped") && harness.state.effects.is_empty(), "{with}");
    }
}
