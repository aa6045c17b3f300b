//! Random sequences of commands. They must not cause a panic, and nothing may be left after all instances were cancelled. The same log must
//! lead to the same state on every replica, also on one that was restored from a snapshot in between.

use super::harness::{Harness, named};
use crate::apply;
use crate::command::{Command, Entry, OperatorAction};
use crate::state::effect::Outcome;
use proptest::prelude::*;
use spalla_shared::envelope;
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;

const TOUR: &str = r#"
schedule: { on: { any: [ { with: { type: begin } } ] } }
timeout: { after: PT1H }
do:
  - main:
      try:
        - both:
            timeout: { after: PT30S }
            fork:
              compete: true
              branches:
                - calls:
                    try: [ { inner: { call: http, with: { method: get, endpoint: 'http://localhost/y' } } } ]
                    catch: { retry: { delay: PT3S, jitter: { from: PT0S, to: PT2S }, backoff: { exponential: {} }, limit: { attempt: { count: 2 } } } }
                - sleeps:
                    do:
                      - nap: { wait: PT20S }
                      - sends: { emit: { event: { with: { type: tick, source: /test } } } }
                - listens: { listen: { to: { any: [ { with: { type: tick } } ], until: '${ length >= 3 }' } }, foreach: { do: [ { rest: { wait: PT1S } } ] } }
        - child: { run: { workflow: { namespace: test, name: child, version: '1.0.0' } } }
      catch:
        when: '${ $error.status != 408 }'
        do:
          - each: { for: { in: '${ [1, 2, 3] }' }, do: [ { count: { set: { n: '${ (.n // 0) + $item }' } } } ] }
  - bad: { set: { a: '${ .n + {} }' }, if: '${ .n == 6 }' }
  - again: { switch: [ { more: { when: '${ $context.rounds != 2 }', then: main } }, { stop: { then: end } } ] }
"#;
const CHILD: &str =
    "do:\n  - childCalls: { call: http, timeout: { after: PT10S }, with: { method: get, endpoint: 'http://localhost/z' } }\n";

fn any_instance(harness: &Harness, pick: usize) -> Option<InstanceId> {
    let count = harness.state.instances.len();
    harness.state.instances.keys().nth(pick.checked_rem(count)?).cloned()
}

fn step(harness: &mut Harness, action: u8, pick: usize) {
    let open: Vec<_> = harness.state.effects.keys().copied().collect();
    let effect = pick.checked_rem(open.len()).map(|at| open[at]);
    let operator = [
        OperatorAction::Suspend,
        OperatorAction::Resume,
        OperatorAction::Retry,
        OperatorAction::Skip { output: spalla_shared::value::Value::Null },
        OperatorAction::Cancel { reason: "test".into() },
        OperatorAction::SetContext { context: spalla_shared::value::Value::object([("rounds", spalla_shared::value::Value::Int(2))]) },
    ];
    match (action, effect, any_instance(harness, pick)) {
        (0, ..) => drop(harness.start("{}")),
        (1, ..) => drop(harness.event(&format!("e{}", harness.state.applied), "tick", "{}")),
        (2, ..) => drop(harness.event(&format!("e{}", harness.state.applied), "begin", "{}")),
        (3..=5, ..) => drop(harness.advance(700 * (pick as u64 % 40))),
        (6, Some(effect), _) => drop(harness.answer(effect, Outcome::Done { output: spalla_shared::value::Value::empty_object() })),
        (7, Some(effect), _) => {
            drop(harness.answer(effect, Outcome::Failed { problem: Problem::standard("communication", 503, "no") }));
        }
        (8, Some(effect), _) => drop(harness.answer(effect, Outcome::Unknown { detail: "?".into() })),
        (9..=14, _, Some(instance)) => drop(harness.operate(&instance, operator[usize::from(action - 9)].clone())),
        _ => drop(harness.apply(Command::ResumeYielded)),
    }
}

/// The state before the first random command.
fn initial_state() -> crate::State {
    Harness::new(&[&named("flow", TOUR), &named("child", CHILD)]).state
}

/// Applies the log. Returns the results of each entry and the digest of the final state. The state is restored from a snapshot before entry
/// `restored_at`.
fn replay(log: &[Entry], restored_at: Option<usize>) -> (Vec<String>, String) {
    let mut state = initial_state();
    let mut results = Vec::new();
    for (position, entry) in log.iter().enumerate() {
        if restored_at == Some(position) {
            state = envelope::decode(&envelope::encode(&state)).unwrap();
            state.rebuild_plans(spalla_shared::semantics::VERSION).unwrap();
        }
        // As it is stored in the log.
        let entry: Entry = envelope::decode(&envelope::encode(entry)).unwrap();
        let applied = apply(&mut state, &entry);
        results.push(format!("{:?} {:?} {:?}", applied.reply, applied.effects, applied.records));
    }
    (results, state.digest())
}

/// Completes the open effects in the order that `picks` selects, until none are open or `picks` ends.
fn complete_effects(harness: &mut Harness, picks: &mut impl Iterator<Item = usize>) {
    for _ in 0..200 {
        let open: Vec<_> = harness.state.effects.keys().copied().collect();
        let Some(pick) = picks.next().and_then(|pick| pick.checked_rem(open.len())) else { return };
        drop(harness.answer(open[pick], Outcome::Done { output: spalla_shared::value::Value::empty_object() }));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, ..ProptestConfig::default() })]
    #[test]
    fn random_commands_leave_nothing_after_cancellation(actions in proptest::collection::vec((0u8..16, 0usize..1000), 1..40)) {
        let mut harness = Harness::new(&[&named("flow", TOUR), &named("child", CHILD)]);
        for (action, pick) in actions {
            step(&mut harness, action, pick);
        }
        while let Some(instance) = any_instance(&harness, 0) {
            harness.operate(&instance, OperatorAction::Cancel { reason: "end".into() }).reply.unwrap();
        }
        harness.assert_empty();
        prop_assert_eq!(harness.state.counters.started, harness.state.counters.completed + harness.state.counters.faulted + harness.state.counters.cancelled);
    }

    /// Compares two independent replicas and one that was restored at a random position.
    #[test]
    fn random_order_of_results_leads_to_equal_replicas(
        starts in 1usize..6,
        picks in proptest::collection::vec((0usize..1000, 0u64..5_000), 1..40),
        restored in 0usize..60,
    ) {
        let mut harness = Harness::new(&[&named("flow", TOUR), &named("child", CHILD)]);
        harness.check_replica = false;
        let before = harness.log.len();
        for _ in 0..starts {
            harness.start("{}");
        }
        for (pick, millis) in picks {
            complete_effects(&mut harness, &mut std::iter::once(pick));
            harness.advance(millis);
        }
        let log = harness.log.split_off(before);
        let first = replay(&log, None);
        prop_assert_eq!(&first, &replay(&log, None));
        prop_assert_eq!(&first, &replay(&log, Some(restored % log.len())));
        prop_assert_eq!(first.1, harness.state.digest());
    }
}
