//! Openings that flows request: each person and vehicle gets a full opening, and nothing opens twice for one request.

use super::harness::{Harness, json, named};
use crate::Accepted;
use crate::command::Command;
use crate::fixture::test_state;
use crate::state::effect::{Effect, EffectClass, Outcome, Request};
use spalla_shared::id::{EffectId, NodeId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

const OPEN: &str = "call: device.command, with: { target: hq/door-1, command: unlock }";

fn with_doors(flow: &str) -> Harness {
    let mut state = test_state();
    state.plans.clear();
    Harness::of(state, &[&named("flow", flow)])
}

fn openings(harness: &Harness) -> Vec<Effect> {
    harness.state.effects.values().filter(|effect| effect.class == EffectClass::Opening).cloned().collect()
}

fn finish(harness: &mut Harness, effect: &Effect, outcome: Outcome) {
    let attempt = harness.apply(Command::EffectAttempt { effect: effect.id, node: NodeId(1) });
    assert_eq!(attempt.reply, Ok(Accepted::AttemptGranted));
    harness.apply(Command::EffectDone { effect: effect.id, outcome, node: NodeId(1) }).reply.unwrap();
}

#[test]
fn second_vehicle_gets_a_full_opening() {
    let start = "schedule: { on: { one: { with: { type: seen, source: /test } } } }";
    let listen = "listen: { to: { one: { with: { type: seen, source: /test } } } }";
    for flow in
        [format!("{start}\ndo:\n  - open: {{ {OPEN} }}\n"), format!("do:\n  - wait: {{ {listen} }}\n  - open: {{ {OPEN}, then: wait }}\n")]
    {
        let mut harness = with_doors(&flow);
        if !flow.starts_with("schedule") {
            harness.start("{}");
        }
        for (id, plate) in [("1", "B AB 1"), ("2", "M XY 2")] {
            harness.event(id, "seen", &format!(r#"{{"plate": "{plate}"}}"#)).reply.unwrap();
            let [opening] = &openings(&harness)[..] else { panic!("vehicle {id}: {:?}", openings(&harness)) };
            finish(&mut harness, opening, Outcome::Done { output: json(r#"{"status": "done"}"#) });
            harness.advance(100);
        }
    }
}

#[test]
fn same_request_opens_once() {
    let mut harness = with_doors(&format!("do:\n  - open: {{ {OPEN} }}\n"));
    let instances: Vec<_> = (0..10).map(|_| harness.start(r#"{"visit": 7}"#)).collect();
    let [opening] = &openings(&harness)[..] else { panic!("{:?}", openings(&harness)) };
    finish(&mut harness, opening, Outcome::Done { output: Value::from("open") });
    assert!(instances.iter().all(|id| harness.ended(id).is_some()));
    harness.start(r#"{"visit": 8}"#);
    assert_eq!(openings(&harness).len(), 1, "another visitor");
}

/// The guard presses the button again after the door did not respond.
#[test]
fn opening_with_an_unknown_outcome_can_be_requested_again() {
    let mut harness = with_doors(&format!("do:\n  - open: {{ {OPEN} }}\n"));
    harness.start(r#"{"door": 1}"#);
    let [opening] = &openings(&harness)[..] else { panic!("{:?}", openings(&harness)) };
    finish(&mut harness, opening, Outcome::Unknown { detail: "no response".into() });
    harness.start(r#"{"door": 1}"#);
    assert_eq!(openings(&harness).len(), 1);
}

#[test]
fn opening_with_an_unknown_outcome_is_not_repeated_by_a_retry() {
    let retry = "catch: { retry: { delay: PT1S, limit: { attempt: { count: 3 } } }, do: [ { ask: { set: { asked: true } } } ] }";
    let http = "call: http, with: { method: get, endpoint: 'http://door/open' }, metadata: { spalla/opens: true }";
    for call in [OPEN, http] {
        let mut harness = with_doors(&format!("do:\n  - attempt: {{ try: [ {{ open: {{ {call} }} }} ], {retry} }}\n"));
        let id = harness.start("{}");
        let [opening] = &openings(&harness)[..] else { panic!("{:?}", openings(&harness)) };
        assert!(opening.deadline.since(harness.at) <= 10_000);
        assert_eq!(harness.apply(Command::EffectAttempt { effect: opening.id, node: NodeId(1) }).reply, Ok(Accepted::AttemptGranted));
        let again = harness.apply(Command::EffectAttempt { effect: opening.id, node: NodeId(2) });
        assert_eq!(again.reply, Ok(Accepted::AttemptRefused), "another gateway leads now");
        let outcome = Outcome::Unknown { detail: "no response".into() };
        harness.apply(Command::EffectDone { effect: opening.id, outcome, node: NodeId(1) }).reply.unwrap();
        for _ in 0..10 {
            harness.advance(1_500);
            assert!(openings(&harness).is_empty(), "{call}");
        }
        assert_eq!(harness.completed(&id), r#"{"asked":true}"#);
    }
}

#[test]
fn failed_request_that_opened_nothing_can_be_retried() {
    let http = "call: http, with: { method: post, endpoint: 'http://door/open' }, metadata: { spalla/opens: true }";
    let retry = "catch: { retry: { delay: PT1S, limit: { attempt: { count: 3 } } } }";
    let mut harness = with_doors(&format!("do:\n  - attempt: {{ try: [ {{ open: {{ {http} }} }} ], {retry} }}\n"));
    harness.start("{}");
    let [opening] = &openings(&harness)[..] else { panic!("{:?}", openings(&harness)) };
    assert!(matches!(&opening.request, Request::Http(request) if request.opens));
    finish(&mut harness, opening, Outcome::Failed { problem: Problem::standard("communication", 503, "no connection") });
    harness.advance(1_500);
    assert_eq!(openings(&harness).len(), 1);
}

/// Each device was searched in all open effects: a gateway with 10,000 devices stopped its group for minutes when it restarted.
#[test]
#[allow(clippy::disallowed_methods)] // Measures real time.
fn a_gateway_with_many_devices_restarts_in_a_short_entry() {
    const MANY: u32 = 10_000;
    let mut harness = with_doors(&format!("do:\n  - open: {{ {OPEN} }}\n"));
    harness.check_replica = false;
    let up = |boot| Command::NodeUp { node: NodeId(1), site: "hq".into(), boot, version: "1".into(), api: None };
    harness.apply(up(1)).reply.unwrap();
    harness.start("{}");
    let [opening] = &openings(&harness)[..] else { panic!("{:?}", openings(&harness)) };
    let door = harness.state.devices[&"hq/door-1".into()].clone();
    assert!(door.attached.as_ref().is_some_and(|attached| attached.node == NodeId(1)));
    for number in 0..MANY {
        harness.state.devices.insert(format!("hq/lamp-{number}").as_str().into(), door.clone());
        let id = EffectId { index: 0, ordinal: number };
        harness.state.effects.insert(id, Effect { id, class: EffectClass::Securing, ..opening.clone() });
    }
    let started = std::time::Instant::now();
    harness.apply(up(2)).reply.unwrap();
    let elapsed = started.elapsed();
    assert!(elapsed < std::time::Duration::from_secs(20), "{elapsed:?}");
    assert!(openings(&harness).is_empty(), "the opening was not sent yet");
}
