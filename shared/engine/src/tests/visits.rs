use super::harness::{Harness, START};
use crate::command::{Accepted, Command, OperatorAction};
use crate::state::changes::Topic;
use crate::state::visit::{Visit, VisitState};
use spalla_shared::id::InstanceId;
use spalla_shared::time::{DAY_MS, Timestamp};

const JOURNEY: &str = r#"
do:
  - expect:
      call: visit.update
      with: { visitor: { name: Vera, company: '', plate: '${ .plate }' }, site: hq, host: anna, from: '2026-11-23T10:00:00', until: '2026-11-23T12:00:00Z' }
  - arrives: { listen: { to: { one: { with: { type: arrived } } } } }
  - wait: { call: visit.update, with: { state: waiting, visitor: { company: Acme } } }
  - enters: { listen: { to: { one: { with: { type: entered } } } } }
  - enter: { call: visit.update, with: { state: inside, room: orion } }
  - leaves: { listen: { to: { one: { with: { type: left } } } } }
  - leave: { call: visit.update, with: { state: gone } }
"#;

fn visit(harness: &Harness, instance: &InstanceId) -> Visit {
    harness.state.visits[instance].clone()
}

#[test]
fn a_visit_follows_its_instance_and_is_removed_90_days_after_its_end() {
    let mut harness = Harness::flow(JOURNEY);
    let instance = harness.start(r#"{"plate":"B-X 1"}"#);
    let expected = visit(&harness, &instance);
    assert_eq!((expected.state, expected.arrived_at, expected.visitor.company), (VisitState::Expected, None, None));
    assert_eq!(expected.until, Timestamp::parse_rfc3339("2026-11-23T12:00:00Z"));
    let before = harness.state.applied;
    harness.at = Timestamp(START + 60_000);
    harness.event("1", "arrived", "{}");
    assert!(harness.state.changes.since(before).any(|topic| topic == Topic::Visits));
    let waiting = visit(&harness, &instance);
    assert_eq!(
        (waiting.state, waiting.visitor.company.as_deref(), waiting.visitor.plate.as_deref()),
        (VisitState::Waiting, Some("Acme"), Some("B-X 1"))
    );
    harness.event("2", "entered", "{}");
    let inside = visit(&harness, &instance);
    assert_eq!((inside.state, inside.arrived_at, inside.left_at), (VisitState::Inside, Some(Timestamp(START + 60_000)), None));
    assert!(!inside.is_overstayed(inside.until.unwrap()) && inside.is_overstayed(inside.until.unwrap().plus(1)));
    harness.event("3", "left", "{}");
    let gone = visit(&harness, &instance);
    assert_eq!((gone.state, gone.left_at), (VisitState::Gone, Some(harness.at)));
    harness.assert_empty();
    harness.advance(90 * DAY_MS - 1);
    assert_eq!(harness.state.visits.len(), 1);
    harness.advance(1);
    assert!(harness.state.visits.is_empty() && harness.state.timers.is_empty());
}

#[test]
fn a_visitor_who_was_not_let_in_when_the_flow_ends_is_not_expected_any_more() {
    let mut harness = Harness::flow(JOURNEY);
    let (early, late) = (harness.start("{}"), harness.start("{}"));
    harness.operate(&early, OperatorAction::Cancel { reason: "moved".into() });
    assert_eq!(visit(&harness, &early).state, VisitState::Cancelled);
    harness.event("1", "arrived", "{}");
    harness.event("2", "entered", "{}");
    harness.operate(&late, OperatorAction::Cancel { reason: "error".into() });
    assert_eq!(visit(&harness, &late).state, VisitState::Inside, "the visitor is still in the building");
    harness.assert_empty();
    let mut left = |instance: &InstanceId| {
        let reply = harness.apply(Command::VisitorLeft { instance: instance.clone(), by: "user:rita".into() }).reply;
        reply.map_err(|rejection| rejection.code.to_string())
    };
    assert_eq!(left(&early), Err("conflict".into()), "she was never inside");
    assert_eq!((left(&late), left(&late)), (Ok(Accepted::Applied), Ok(Accepted::Duplicate)));
    assert_eq!(left(&"none".into()), Err("not-found".into()));
    assert_eq!(visit(&harness, &late).left_at, Some(harness.at));
    harness.advance(91 * DAY_MS);
    assert!(harness.state.visits.is_empty());
}

#[test]
fn a_visit_that_takes_longer_than_the_retention_period_is_kept() {
    let mut harness = Harness::flow(JOURNEY);
    let instance = harness.start("{}");
    harness.event("1", "arrived", "{}");
    harness.event("2", "entered", "{}");
    harness.advance(200 * DAY_MS);
    assert_eq!(visit(&harness, &instance).state, VisitState::Inside);
    let early = Command::VisitorLeft { instance: instance.clone(), by: "user:rita".into() };
    assert!(harness.apply(early).reply.is_err(), "its flow waits for the exit");
    harness.event("3", "left", "{}");
    harness.advance(91 * DAY_MS);
    assert!(harness.state.visits.is_empty());
}

#[test]
fn invalid_arguments_are_named() {
    let cases = [(r#"{ state: "lost", visitor: { name: "Vera" } }"#, "`state`"), (r#"{ state: "expected" }"#, "`visitor.name`")];
    for (with, problem) in cases {
        let mut harness = Harness::flow(&format!(
            "do:
  - it: {{ call: visit.update, with: '${{ {with} }}' }}"
        ));
        let instance = harness.start("{}");
        let text =
            format!("{:?} {:?}", harness.ended(&instance), harness.state.instances.get(&instance).map(|instance| &instance.incident));
        assert!(text.contains("validation") && text.contains(problem), "{problem}: {text}");
        assert!(harness.state.visits.is_empty());
    }
}

#[test]
fn a_room_is_found_by_its_name_or_title_and_the_longer_of_two_names_counts() {
    let mut harness = Harness::flow("do: [ { find: { call: visit.findRoom, with: { place: '${ .place }', among: '${ .among }' } } } ]");
    let area = spalla_shared::resource::Area { name: "room/saal-muerz".into(), title: Some("Saal Mürz".into()), ..Default::default() };
    harness.state.areas.insert(area.name.clone(), area);
    for entry in ["Saal Mürz", "saal-muerz"] {
        let id = harness.start(&format!(r#"{{"place": "SAAL MÜRZ, 1. OG", "among": ["Saal", "{entry}"]}}"#));
        assert!(harness.completed(&id).contains(r#""room":"saal-muerz""#), "{entry}");
    }
}
