//! The key of a call is unique across meshes and stable across a restore, and a restore repeats no call without a person's decision.

use super::{company, deploy};
use crate::command::{CallsCommand, Command, OperatorAction};
use crate::mesh::incarnation::INDEX_GAP;
use crate::state::State;
use crate::state::effect::{Effect, Outcome, Repeat, Request};
use crate::tests::harness::{Harness, named};
use spalla_shared::id::{GroupId, InstanceId, NodeId};
use spalla_shared::semantics::GOVERNANCE;
use spalla_shared::time::DAY_MS;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

const BANK: &str = "
{ kind: connector, name: bank, version: 1, parameters: { url: { title: Address } }, base: '{url}', operations: { pay: { request: { method: POST, path: /payments }, idempotency: none }, order: { request: { method: POST, path: /orders }, idempotency: { key: Idempotency-Key } } } }
{ kind: connection, name: bank, connector: bank, parameters: { url: 'https://bank.example.com' } }
";
/// Each call has the name of its task.
const MAIN: &str = "
do:
  - due: { wait: PT10S }
  - pay: { call: bank.pay, with: { name: pay } }
  - again:
      try: [ { order: { call: bank.order, with: { name: order } } } ]
      catch: { retry: { delay: PT1S, limit: { attempt: { count: 3 } } } }
  - child: { run: { workflow: { namespace: test, name: child, version: latest } } }
  - tell: { emit: { event: { with: { type: test.paid } } } }
  - post: { call: http, with: { method: post, endpoint: 'https://shop.example.com/', body: { name: post } } }
";
const CHILD: &str =
    "do: [ { childOrder: { call: bank.order, with: { name: childOrder } } }, { childPay: { call: bank.pay, with: { name: childPay } } } ]";
const FOLLOWER: &str = "
schedule: { on: { one: { with: { type: test.paid } } } }
do: [ { nextOrder: { call: bank.order, with: { name: nextOrder } } } ]
";
const CALLS: [&str; 6] = ["childOrder", "childPay", "nextOrder", "order", "pay", "post"];

fn mesh(seed: &str, flows: &[(&str, &str)]) -> Harness {
    let flows: Vec<String> = flows.iter().map(|(name, fields)| named(name, fields)).collect();
    let mut mesh = company(GOVERNANCE, &flows.iter().map(String::as_str).collect::<Vec<_>>());
    deploy(&mut mesh, BANK);
    mesh.apply(Command::Calls(CallsCommand::SetSeed { seed: seed.into() })).reply.unwrap();
    mesh
}

/// The group that continues from `backup`, `after_ms` after it.
fn continue_from(backup: &State, after_ms: u64) -> Harness {
    let mut state = backup.snapshot();
    state.applied += INDEX_GAP;
    Harness { at: state.clock.plus(after_ms), state, records: Vec::new(), log: Vec::new(), check_replica: false }
}

fn restore(backup: &State, after_ms: u64) -> Harness {
    let mut restored = continue_from(backup, after_ms);
    restored.apply(Command::Calls(CallsCommand::Restored)).reply.unwrap();
    restored
}

fn incident(group: &Harness, id: &InstanceId) -> Option<String> {
    Some(group.state.instances.get(id)?.incident.as_ref()?.problem.title.to_string())
}

fn only_key(group: &Harness) -> Arc<str> {
    group.state.effects[&group.effect()].key.clone()
}

/// The other systems, the gateway that calls them, and a person who looks there before deciding about an incident.
#[derive(Clone, Default)]
struct World {
    done: Vec<String>,
    keys: BTreeSet<Arc<str>>,
}

impl World {
    /// Applies one entry. False if no instance is left.
    fn step(&mut self, group: &mut Harness) -> bool {
        let paused = group.state.instances.values().find_map(|instance| Some((instance.id.clone(), instance.incident.clone()?)));
        if !group.state.ready.is_empty() {
            group.apply(Command::ResumeYielded);
        } else if let Some(effect) = group.state.effects.values().find(|effect| group.at < effect.deadline).cloned() {
            self.execute(group, &effect);
        } else if let Some((id, incident)) = paused {
            let is_done = self.done.iter().any(|name| incident.task.ends_with(&format!("/{name}")));
            let action = if is_done { OperatorAction::Skip { output: Value::Null } } else { OperatorAction::Retry };
            group.operate(&id, action).reply.unwrap();
        } else if group.state.instances.is_empty() {
            return false;
        } else {
            group.advance(10_000);
        }
        true
    }

    fn execute(&mut self, group: &mut Harness, effect: &Effect) {
        let (arguments, repeat) = match &effect.request {
            Request::Connection(request) => (request.with.clone(), Some(request.repeat)),
            Request::Http(request) => (request.body.clone().unwrap(), None),
            other => panic!("{other:?}"),
        };
        let is_of_lost_gateway = |at| group.state.calls.restored_at.is_some_and(|restored_at| at < restored_at);
        match &effect.attempt {
            None if repeat == Some(Repeat::Never) => drop(group.apply(Command::EffectAttempt { effect: effect.id, node: NodeId(1) })),
            Some(attempt) if is_of_lost_gateway(attempt.at) => drop(group.answer(effect.id, Outcome::Unknown { detail: "lost".into() })),
            _ => {
                if repeat != Some(Repeat::Always) || self.keys.insert(effect.key.clone()) {
                    self.done.push(arguments.get("name").unwrap().to_text().to_string());
                }
                group.answer_ok(effect.id, "{}");
            }
        }
    }

    /// What the systems have done in the end.
    fn finish(mut self, mut group: Harness) -> Vec<String> {
        assert!((0..200).any(|_| !self.step(&mut group)), "the flows do not end");
        self.done.sort();
        self.done
    }
}

/// The state and the world after each entry of a run without a restore.
fn moments() -> Vec<(State, World)> {
    let (mut group, mut world) = (mesh("a", &[("flow", MAIN), ("child", CHILD), ("follower", FOLLOWER)]), World::default());
    group.check_replica = true;
    group.start("{}");
    let mut moments = vec![(group.state.snapshot(), world.clone())];
    while world.step(&mut group) {
        moments.push((group.state.snapshot(), world.clone()));
    }
    moments
}

#[test]
fn each_call_is_made_once_wherever_the_backup_and_the_loss_fall() {
    let moments = moments();
    for (backup, (state, _)) in moments.iter().enumerate() {
        for (loss, (_, world)) in moments.iter().enumerate().skip(backup) {
            for after_ms in [20_000, 2 * DAY_MS] {
                assert_eq!(world.clone().finish(restore(state, after_ms)), CALLS, "backup {backup}, loss {loss}, after {after_ms} ms");
            }
        }
    }
}

#[test]
fn without_the_doubt_only_calls_with_a_key_are_made_once() {
    let moments = moments();
    let ((backup, _), (_, world)) = (moments.first().unwrap(), moments.last().unwrap());
    let done = world.clone().finish(continue_from(backup, 20_000));
    assert_eq!(done, ["childOrder", "childPay", "childPay", "nextOrder", "nextOrder", "order", "pay", "pay", "post", "post"]);
}

#[test]
fn keys_differ_between_meshes_instances_and_runs_and_calls_under_way_keep_theirs() {
    const LOOP: &str = "do: [ { a: { call: bank.order, then: a } } ]";
    let mut keys = BTreeSet::new();
    for seed in ["north", "south"] {
        let mut group = mesh(seed, &[("flow", LOOP)]);
        for _ in 0..2 {
            let id = group.start("{}");
            for _ in 0..3 {
                assert!(keys.insert(only_key(&group)));
                group.answer_ok(group.effect(), "{}");
            }
            group.operate(&id, OperatorAction::Cancel { reason: "".into() }).reply.unwrap();
        }
    }
    let mut upgraded = company(GOVERNANCE, &[&named("flow", LOOP)]);
    deploy(&mut upgraded, BANK);
    upgraded.start("{}");
    upgraded.apply(Command::Calls(CallsCommand::SetSeed { seed: "late".into() })).reply.unwrap();
    assert_eq!(*only_key(&upgraded), *format!("mesh.{}", upgraded.effect()));
}

#[test]
fn a_restored_loop_uses_new_keys_for_other_events() {
    const LOOP: &str = "
do:
  - hear: { listen: { to: { one: { with: { type: fault } } } } }
  - report: { call: bank.order, with: { what: '${ .[0] }' }, then: hear }
";
    let report = |group: &mut Harness, what: &str| {
        group.event(what, "fault", &format!("{what:?}"));
        let key = only_key(group);
        group.answer_ok(group.effect(), "{}");
        key
    };
    let mut group = mesh("a", &[("flow", LOOP)]);
    group.start("{}");
    report(&mut group, "lift");
    let backup = group.state.snapshot();
    let lost = report(&mut group, "gate");
    assert_eq!(report(&mut restore(&backup, 1_000), "gate"), lost);
    assert_ne!(report(&mut restore(&backup, 1_000), "pump"), lost);
}

#[test]
fn doors_life_safety_and_new_instances_wait_for_nobody() {
    const PAY: &str = "do: [ { a: { listen: { to: { one: { with: { type: go } } } } } }, { b: { call: bank.pay } } ]";
    const DOOR: &str = "
do:
  - a: { listen: { to: { one: { with: { type: go } } } } }
  - b: { call: http, metadata: { spalla/opens: true }, with: { method: post, endpoint: 'https://gate.example.com/' } }
  - c: { call: device.command, with: { target: hq/front, command: unlock } }
";
    let safety = named("safety", PAY).replacen("version: '1.0.0'", "version: '1.0.0', metadata: { spalla/priority: life-safety }", 1);
    let mut group = company(GOVERNANCE, &[&named("pay", PAY), &named("door", DOOR), &safety]);
    deploy(&mut group, BANK);
    let [held, trusted, door, safety] = ["pay", "pay", "door", "safety"].map(|name| group.start_named(name, "{}"));
    let mut restored = restore(&group.state, 1_000);
    restored.operate(&trusted, OperatorAction::Trust).reply.unwrap();
    let new = restored.start_named("pay", "{}");
    restored.event("1", "go", "{}");
    assert_eq!(incident(&restored, &held).as_deref(), Some("restored"));
    let callers: BTreeSet<&InstanceId> = restored.state.effects.values().filter_map(|effect| effect.owner.instance()).collect();
    assert_eq!(callers, BTreeSet::from([&trusted, &door, &safety, &new]));
}

#[test]
fn a_start_that_was_due_before_the_restore_is_in_doubt() {
    let group = mesh("a", &[("flow", "schedule: { every: { days: 1 } }\ndo: [ { a: { call: bank.pay, timeout: { after: PT5S } } } ]")]);
    let mut restored = restore(&group.state, DAY_MS + 1_000);
    restored.advance(0);
    let id = restored.state.instances.keys().next().unwrap().clone();
    restored.advance(DAY_MS);
    assert_eq!(incident(&restored, &id).as_deref(), Some("restored"), "the timeout of the task does not end the wait");
    assert_eq!(restored.state.effects.len(), 1, "the start of the next day pays");
}

#[test]
fn a_new_incarnation_of_a_site_group_doubts_its_instances() {
    const POST: &str = "do: [ { a: { call: http, with: { method: post, endpoint: 'https://shop.example.com/' } } } ]";
    let flow = named("flow", POST).replacen("version: '1.0.0'", "version: '1.0.0', metadata: { spalla/scope: site }", 1);
    let mut site = super::group(GroupId::of_site(&"hq".into()), GOVERNANCE, &[&flow]);
    let id = site.start("{}");
    site.state.applied = site.state.start_incarnation(1, &mesh("a", &[]).state);
    site.check_replica = true;
    site.continue_all();
    assert_eq!((incident(&site, &id).as_deref(), site.state.effects.len()), (Some("restored"), 0));
}
