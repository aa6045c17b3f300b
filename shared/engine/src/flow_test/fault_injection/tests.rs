//! Injects one bug per invariant and expects fault injection to detect it.

use super::{Fault, Report, Workload, inject_faults};
use crate::command::OperatorAction;
use crate::flow_test::setup;
use crate::state::effect::Owner;
use crate::state::pool::Lease;
use crate::{Command, State};
use spalla_shared::resource;
use spalla_shared::time::Timestamp;

const RESOURCES: &str = "
kind: profile
name: gate
version: 1
title: A gate
capabilities:
  - { id: gate, type: barrier, fail_mode: secure, commands: { open: { class: opening, expiry_ms: 3000, ack: done, bound: { device: { pulse_ms: 3000 } } } } }
---
kind: device
id: hq/gate
profile: gate
title: The gate
---
kind: pool
name: spots
units: [ { name: A, attributes: {} }, { name: B, attributes: {} } ]
";

const FLOW: &str = "
document: { dsl: '1.0.3', namespace: test, name: visit, version: '1.0.0' }
input:
  schema:
    document:
      type: object
      required: [ from, until ]
      properties:
        from: { type: string, format: date-time }
        until: { type: string, format: date-time }
        car: { type: string, examples: [ AB 12 ] }
do:
  - inOrder: { if: (.until | fromdate) <= (.from | fromdate), raise: { error: { type: 'x:y', status: 400, title: order } } }
  - spot: { call: resource.allocate, with: { pool: spots, holder: '${ $workflow.id }' } }
  - open:
      try: [ { gate: { call: device.command, with: { target: hq/gate, command: open, ack: { within: PT5S } } } } ]
      catch: { do: [ { byHand: { wait: PT1M } } ] }
  - passed: { listen: { to: { one: { with: { type: spalla.device.passed } } } }, timeout: { after: PT1H }, output: { as: '{ sum: (.[0].kg + 1) }' } }
";

fn run_faults(bug: Option<fn(&mut State, &Command)>, only: Option<Fault>) -> Report {
    let mut resources = resource::read(RESOURCES).unwrap();
    resources.extend(resource::read(FLOW).unwrap());
    let world = setup::create_world(Timestamp(1_795_424_400_000), resources).unwrap();
    let plan = world.state.plans.values().next().unwrap();
    let workload = Workload { injected_bug: bug, ..Workload::of_flow(&world.state, plan) };
    inject_faults(&workload, &world, only, |_, _| true)
}

/// Expects `violation` if the bug is injected together with the fault. Without a bug there are no violations: see the next test.
fn assert_detected(bug: fn(&mut State, &Command), fault: Fault, violation: &str) {
    let report = run_faults(Some(bug), Some(fault));
    let violations: Vec<&String> =
        report.failures.iter().filter(|failure| failure.fault == fault).flat_map(|failure| &failure.violations).collect();
    assert!(violations.iter().any(|actual| actual.contains(violation)), "`{violation}` is not in {violations:?}");
}

#[test]
fn correct_flow_completes_with_generated_events_and_has_no_violations() {
    let report = run_faults(None, None);
    assert!(report.failures.is_empty(), "{:#?}", report.failures);
    assert_eq!(report.results, ["completed"], "{:#?}", report.trace);
    assert_eq!(report.unreached_tasks, Vec::<std::sync::Arc<str>>::new(), "some runs also reach the error handling");
    assert!(report.blocked_at.is_empty());
}

#[test]
fn unreleased_unit_after_cancel_is_detected() {
    let bug: fn(&mut State, &Command) = |state, command| {
        if let Command::Operator { action: OperatorAction::Cancel { .. }, .. } = command {
            let lease = Lease { id: "kept".into(), holder: "x".into(), owner: Owner::Detached, since: Timestamp(0), booking: None };
            state.pools.values_mut().for_each(|pool| _ = pool.leases.insert("A".into(), lease.clone()));
        }
    };
    assert_detected(bug, Fault::Cancel(2), "not released: 1 allocated units");
}

#[test]
fn repeated_opening_is_detected() {
    let bug: fn(&mut State, &Command) = |state, command| {
        if let Command::EffectAttempt { effect, .. } = command
            && let Some(effect) = state.effects.get_mut(effect)
        {
            effect.attempt = None;
        }
    };
    assert_detected(bug, Fault::Duplicate, "opening attempted twice");
}

#[test]
fn accepted_duplicate_event_is_detected() {
    let bug: fn(&mut State, &Command) = |state, command| {
        if let Command::Event { .. } = command {
            state.dedupe_entries.clear();
        }
    };
    assert_detected(bug, Fault::Duplicate, "a duplicate event was accepted");
}

#[test]
fn diverging_replica_is_detected() {
    let bug: fn(&mut State, &Command) = |state, _| state.counters.late_results += 1;
    assert_detected(bug, Fault::Failover, "diverges");
}

#[test]
fn lost_timer_is_detected_if_an_effect_never_completes() {
    let bug: fn(&mut State, &Command) = |state, _| state.timers.clear();
    assert_detected(bug, Fault::NoResponse(1), "blocked without an incident");
}

#[test]
fn lost_instance_is_detected_by_the_counters() {
    let bug: fn(&mut State, &Command) = |state, command| {
        if let Command::EffectDone { .. } = command {
            state.instances.clear();
        }
    };
    assert_detected(bug, Fault::None, "1 instances were started");
}

#[test]
fn a_flow_that_ends_at_once_counts_as_started() {
    let flow = "
document: { dsl: '1.0.3', namespace: test, name: short, version: '1.0.0' }
schedule: { on: { one: { with: { type: x } } } }
do: [ { note: { set: { a: 1 } } } ]
";
    let world = setup::create_world(Timestamp(1_795_424_400_000), resource::read(flow).unwrap()).unwrap();
    let workload = Workload::of_flow(&world.state, world.state.plans.values().next().unwrap());
    let report = inject_faults(&workload, &world, None, |_, _| true);
    assert!(report.failures.is_empty(), "{:?}", report.failures);
}

#[test]
fn a_lockdown_that_waits_for_a_person_to_end_it_does_not_hang() {
    let flow = "
document: { dsl: '1.0.3', namespace: test, name: lock, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - lock: { call: access.lockdown, with: { site: hq } }
  - week: { wait: P7D }
  - read: { call: access.modes, with: { site: hq } }
  - again: { if: '.lockdowns != []', set: { isLocked: true }, then: week }";
    let world = setup::create_world(Timestamp(1_795_424_400_000), resource::read(flow).unwrap()).unwrap();
    let workload = Workload::of_flow(&world.state, world.state.plans.values().next().unwrap());
    let report = inject_faults(&workload, &world, Some(Fault::None), |_, _| true);
    assert!(report.failures.is_empty(), "{:#?}", report.failures);
}
