use super::harness::{Harness, named};
use crate::command::{Accepted, Command};
use crate::record::InstanceStatus;
use spalla_shared::event::Event;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;

const LISTEN: &str = r"
do:
  - pause: { wait: PT1S }
  - leaves:
      listen:
        to:
          one:
            with: { type: passed, data: '${ .direction == $direction }' }
            correlate: { card: { from: '${ .data.card }', expect: '${ .card }' } }
      output: { as: '${ .[0].card }' }
";

fn listen() -> String {
    named("flow", &LISTEN.replace("$direction", "\"out\""))
}

#[test]
fn event_reaches_the_correlated_instance() {
    let mut harness = Harness::new(&[&listen()]);
    let (a, b) = (harness.start(r#"{"card": "a"}"#), harness.start(r#"{"card": "b"}"#));
    harness.advance(1000);
    let send = |harness: &mut Harness, id: &str, data: &str| harness.event(id, "passed", data).reply;
    assert_eq!(send(&mut harness, "1", r#"{"card": "a", "direction": "in"}"#), Ok(Accepted::Event { consumed_by: 0 }));
    assert_eq!(send(&mut harness, "2", r#"{"card": "b", "direction": "out"}"#), Ok(Accepted::Event { consumed_by: 1 }));
    assert_eq!(harness.completed(&b), "\"b\"");
    assert_eq!(send(&mut harness, "2", r#"{"card": "a", "direction": "out"}"#), Ok(Accepted::Duplicate));
    assert!(harness.ended(&a).is_none());
    assert_eq!(send(&mut harness, "3", r#"{"card": "a", "direction": "out"}"#), Ok(Accepted::Event { consumed_by: 1 }));
    assert_eq!(harness.completed(&a), "\"a\"");
    harness.assert_empty();
}

#[test]
fn early_event_is_kept_for_a_while() {
    let mut harness = Harness::new(&[&listen()]);
    harness.event("0", "passed", r#"{"card": "a", "direction": "out"}"#);
    let late = harness.start(r#"{"card": "a"}"#);
    harness.advance(1000);
    assert!(harness.ended(&late).is_none(), "an instance does not receive events from before its start");
    let early = harness.start(r#"{"card": "b"}"#);
    harness.event("1", "passed", r#"{"card": "b", "direction": "out"}"#);
    harness.advance(1000);
    assert_eq!(harness.completed(&early), "\"b\"");
    harness.advance(5 * 60_000);
    assert!(harness.state.early_events.is_empty());
    assert!(harness.state.counters.dropped_events > 0);
}

#[test]
fn instance_receives_an_event_once() {
    let mut harness = Harness::flow(
        r"
do:
  - first: { listen: { to: { one: { with: { type: weighed } } } } }
  - second: { listen: { to: { one: { with: { type: weighed } } } } }
",
    );
    let id = harness.start("{}");
    harness.event("1", "weighed", "1");
    assert!(harness.ended(&id).is_none());
    harness.event("2", "weighed", "2");
    assert_eq!(harness.completed(&id), "[2]");
}

#[test]
fn all_needs_one_event_per_filter_and_any_collects_until_the_end() {
    let all = named("all", "do:\n  - both: { listen: { to: { all: [ { with: { type: a } }, { with: { type: b } } ] } } }\n");
    let any = named("any", "do:\n  - some: { listen: { to: { any: [ { with: { type: a } } ], until: '${ length == 2 }' } } }\n");
    let until =
        named("until", "do:\n  - some: { listen: { to: { any: [ { with: { type: a } } ], until: { one: { with: { type: b } } } } } }\n");
    let mut harness = Harness::new(&[&all, &any, &until]);
    let (all, any, until) = (harness.start_named("all", "{}"), harness.start_named("any", "{}"), harness.start_named("until", "{}"));
    harness.event("1", "a", "1");
    harness.event("2", "a", "2");
    harness.event("3", "b", "3");
    assert_eq!(harness.completed(&all), "[1,3]");
    assert_eq!(harness.completed(&any), "[1,2]");
    assert_eq!(harness.completed(&until), "[1,2]");
}

#[test]
fn foreach_runs_a_body_per_event_in_order() {
    let mut harness = Harness::flow(
        r"
do:
  - expected: { set: { missing: [a, b, c] }, export: { as: '${ . }' } }
  - collect:
      listen: { to: { any: [ { with: { type: checkin } } ], until: '${ ($context.missing | length) == 0 }' } }
      foreach:
        item: who
        at: n
        do:
          - think: { wait: PT1S }
          - strike: { set: '${ [$n, $who] }', export: { as: '${ $context + { missing: ($context.missing - [$who]) } }' } }
",
    );
    let id = harness.start("{}");
    for (event, who) in [("1", "\"b\""), ("2", "\"a\""), ("3", "\"c\"")] {
        harness.event(event, "checkin", who);
    }
    harness.advance(1000);
    harness.advance(1000);
    assert!(harness.ended(&id).is_none());
    harness.advance(1000);
    assert_eq!(harness.completed(&id), r#"[[0,"b"],[1,"a"],[2,"c"]]"#);
    harness.assert_empty();
}

#[test]
fn foreach_goes_on_beyond_the_events_that_a_listen_keeps() {
    for (until, events, outputs) in [("$context.count == 4200", 4200, 4096), ("length == 3", 3, 3)] {
        let flow = r"
do:
  - count:
      listen: { to: { any: [ { with: { type: came } } ], until: '${ UNTIL }' } }
      foreach: { at: n, do: [ { add: { set: '${ $n + 1 }', export: { as: '${ { count: . } }' } } } ] }
      output: { as: '${ [length, last] }' }
";
        let mut harness = Harness::flow(&flow.replace("UNTIL", until));
        harness.check_replica = events < 10;
        let id = harness.start("{}");
        for event in 0..events {
            harness.event(&event.to_string(), "came", "{}");
        }
        assert_eq!(harness.completed(&id), format!("[{outputs},{events}]"));
    }
}

#[test]
fn an_error_filter_compares_details_with_the_detail() {
    let mut harness = Harness::flow(
        r"
do:
  - outer:
      try:
        - inner:
            try: [ { check: { raise: { error: { type: 'https://example.com/refused', status: 403, detail: expired } } } } ]
            catch: { errors: { with: { details: lost } }, do: [ { block: { set: { caught: lost } } } ] }
      catch: { errors: { with: { details: expired } }, do: [ { renew: { set: { caught: expired } } } ] }
",
    );
    let id = harness.start("{}");
    assert_eq!(harness.completed(&id), r#"{"caught":"expired"}"#);
}

#[test]
fn emitted_event_reaches_the_cloud_outbox_and_other_flows() {
    let sender = named("sender", "do:\n  - publish: { emit: { event: { with: { type: done, source: /me, data: { n: '${ .n }' } } } } }\n");
    let receiver =
        named("receiver", "schedule: { on: { one: { with: { type: done } } } }\ndo:\n  - got: { set: '${ $workflow.input[0].data }' }\n");
    let mut harness = Harness::new(&[&sender, &receiver]);
    harness.start_named("sender", r#"{"n": 5}"#);
    assert_eq!(harness.state.counters.completed, 2);
    assert!(harness.state.outbox.items.iter().any(|item| &*item.event.kind == "done" && item.event.data.to_json() == r#"{"n":5}"#));
    assert!(harness.state.outbox.items.iter().any(|item| &*item.event.kind == "io.serverlessworkflow.workflow.completed.v1"));
}

#[test]
fn endless_event_loop_is_spread_over_log_entries() {
    let echo = named(
        "echo",
        "schedule: { on: { one: { with: { type: ping } } } }\ndo:\n  - again: { emit: { event: { with: { type: ping, source: /me } } } }\n",
    );
    let mut harness = Harness::new(&[&echo]);
    let applied = harness.event("1", "ping", "{}");
    assert!(applied.reply.is_ok());
    let first = harness.state.counters.started;
    assert!(first <= 300, "{first}");
    harness.apply(crate::Command::ResumeYielded);
    assert!(harness.state.counters.started > first, "the loop continues in the next entry");
}

#[test]
fn schedule_on_all_waits_for_a_correlated_set() {
    let text = "schedule: { on: { all: [ { with: { type: a }, correlate: { k: { from: '${ .data.k }' } } }, { with: { type: b }, correlate: { k: { from: '${ .data.k }' } } } ] } }
do:
  - got: { set: '${ [ $workflow.input[].data.k ] }' }
";
    let mut harness = Harness::new(&[&named("flow", text)]);
    harness.event("1", "a", r#"{"k": 1}"#);
    harness.event("2", "b", r#"{"k": 2}"#);
    assert_eq!(harness.state.counters.started, 0);
    harness.event("3", "b", r#"{"k": 1}"#);
    assert_eq!(harness.state.counters.completed, 1);
    harness.event("4", "a", r#"{"k": 2}"#);
    assert_eq!(harness.state.counters.completed, 2);
    assert!(harness.state.partial_matches.is_empty());
}

#[test]
fn ingress_can_ask_whether_a_flow_wants_an_event() {
    let harness = Harness::new(&[&listen()]);
    let event = |kind: &str, data: &str| spalla_shared::event::Event {
        id: "1".into(),
        source: "/test".into(),
        kind: kind.into(),
        subject: None,
        time: harness.at,
        data: super::harness::json(data),
        extensions: Default::default(),
    };
    assert!(harness.state.flows_need_event(&event("passed", r#"{"direction": "out"}"#)));
    assert!(!harness.state.flows_need_event(&event("passed", r#"{"direction": "in"}"#)));
    assert!(!harness.state.flows_need_event(&event("other", r#"{"direction": "out"}"#)));
}

#[test]
fn oversized_event_is_rejected() {
    let mut harness = Harness::new(&[&listen()]);
    let id = harness.start(r#"{"card": "a"}"#);
    let large = format!("\"{}\"", "x".repeat(70_000));
    assert_eq!(harness.event("1", "passed", &large).reply.map_err(|refused| refused.code), Err("limit".into()));
    assert_ne!(harness.ended(&id).map(|ended| ended.0), Some(InstanceStatus::Faulted));
}

#[test]
fn event_of_a_webhook_reaches_only_flows_that_name_its_type() {
    let named_type = named("named", "schedule: { on: { one: { with: { type: acme.ring } } } }\ndo:\n  - a: { wait: PT1S }\n");
    let any_type = named("any", "schedule: { on: { one: { with: { source: '${ true }' } } } }\ndo:\n  - a: { wait: PT1S }\n");
    let mut harness = Harness::new(&[&named_type, &any_type]);
    let event = |source: &str| Event { source: source.into(), ..webhook_event("1") };
    let mut send = |event| harness.apply(Command::Event { event, historical: false }).reply;
    assert_eq!(send(event("webhook:bell")), Ok(Accepted::Event { consumed_by: 1 }));
    assert_eq!(send(event("webhook:bell")), Ok(Accepted::Duplicate));
    assert_eq!(send(event("/flows/test/x/1")), Ok(Accepted::Event { consumed_by: 2 }));
}

pub fn webhook_event(id: &str) -> Event {
    Event {
        id: id.into(),
        source: "webhook:bell".into(),
        kind: "acme.ring".into(),
        subject: None,
        time: Timestamp(0),
        data: Value::Null,
        extensions: BTreeMap::new(),
    }
}

#[test]
fn a_late_alarm_starts_only_the_flow_that_brings_it_to_people() {
    let flow = |name: &str, metadata: &str| {
        let head = format!("document: {{ dsl: '1.0.3', namespace: test, name: {name}, version: '1.0.0', metadata: {{ {metadata} }} }}");
        format!(
            "{head}\nschedule: {{ on: {{ one: {{ with: {{ type: spalla.device.fire-confirmed }} }} }} }}\ndo: [ {{ a: {{ wait: {{ days: 1 }} }} }} ]"
        )
    };
    let flows = [flow("alarm", "spalla/effects: [ alarm ]"), flow("release", "spalla/priority: life-safety"), flow("other", "")];
    let mut group = Harness::new(&[&flows[0], &flows[1], &flows[2]]);
    let event = crate::fixture::event("spalla.device.fire-confirmed", "/sites/hq/devices/panel", group.at, "{}");
    group.apply(crate::Command::Event { event, historical: true }).reply.unwrap();
    let started: Vec<(&str, bool)> = group.state.instances.values().map(|instance| (&*instance.flow.name, instance.late)).collect();
    assert_eq!(started, [("alarm", true)]);
}
