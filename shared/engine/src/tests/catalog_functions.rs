use super::harness::{Harness, json, named};
use crate::command::{Command, OperatorAction, WorkItemAction};
use crate::fixture;
use crate::record::InstanceStatus;
use crate::state::effect::Request;
use spalla_shared::id::{Actor, EffectId, NodeId};
use spalla_shared::resource::{Pool, Resource, Unit};

const VISIT: &str = r#"
do:
  - ask: { call: human.approval, timeout: { after: PT10M }, with: { to: 'role:guard', question: 'Admit?', choices: [ approve, reject ] } }
  - refuse:
      if: '${ .choice != "approve" }'
      raise: { error: { type: 'https://x/refused', status: 403, title: Refused } }
  - issue:
      call: credential.issue
      with: { holder: visitor, kind: qr, validFrom: '${ $workflow.startedAt.iso8601 }', validUntil: '2026-11-24T00:00:00Z', claims: {} }
      export: { as: '${ { credential: .credentialId } }' }
  - prepare:
      fork:
        branches:
          - grant: { call: access.grant, with: { credential: '${ $context.credential }', area: main, from: '2026-11-23T00:00:00Z', until: '2026-11-24T00:00:00Z' } }
          - park: { call: resource.allocate, with: { pool: parking, holder: '${ $workflow.id }' } }
  - unlock: { call: device.command, with: { target: hq/door-1, command: unlock } }
  - leaves:
      listen: { to: { one: { with: { type: passed }, correlate: { card: { from: '${ .data.credential }', expect: '${ $context.credential }' } } } } }
  - free: { call: resource.releaseAll, with: { holder: '${ $workflow.id }', alsoRevokeCredentials: true } }
output: { as: '${ "closed" }' }
"#;

fn harness() -> Harness {
    let mut state = fixture::test_state();
    state.plans.clear();
    let mut harness = Harness::of(state, &[&named("flow", VISIT)]);
    let unit = |name: &str| Unit { name: name.into(), attributes: Default::default(), capacity: None };
    let pool = Resource::Pool(Pool { name: "parking".into(), title: None, site: None, schedule: None, units: vec![unit("p1")] });
    harness.apply(crate::declare::validation::deploy(&harness.state, vec![pool], Actor::system()).unwrap()).reply.unwrap();
    harness
}

/// The open effect whose request matches.
fn open_effect(harness: &Harness, matches: fn(&Request) -> bool) -> EffectId {
    let found: Vec<_> = harness.state.effects.values().filter(|effect| matches(&effect.request)).map(|effect| effect.id).collect();
    assert_eq!(found.len(), 1, "{:?}", harness.state.effects);
    found[0]
}

fn approve(harness: &mut Harness) {
    let id = harness.state.work_items.keys().next().unwrap().clone();
    let action = WorkItemAction::Choose { choice: "approve".into(), comment: None };
    harness.apply(Command::WorkItem { id, action, by: Actor::from("user:anna"), key: "a".into() }).reply.unwrap();
}

fn sign(harness: &mut Harness) {
    let effect = open_effect(harness, |request| matches!(request, Request::SignCredential { .. }));
    let Request::SignCredential { credential, .. } = harness.state.effects[&effect].request.clone() else { return };
    harness.answer_ok(effect, &format!(r#"{{"credentialId": "{credential}", "token": "t"}}"#)).reply.unwrap();
}

fn unlock(harness: &mut Harness) {
    let effect = open_effect(harness, |request| matches!(request, Request::DeviceCommand { .. }));
    harness.apply(Command::EffectAttempt { effect, node: NodeId(1) }).reply.unwrap();
    harness.answer_ok(effect, r#"{"status": "done"}"#).reply.unwrap();
}

fn leave(harness: &mut Harness) {
    let credential = harness.state.credentials.keys().next().unwrap().clone();
    harness.event("out", "passed", &format!(r#"{{"credential": "{credential}"}}"#)).reply.unwrap();
}

const STEPS: [fn(&mut Harness); 4] = [approve, sign, unlock, leave];

fn assert_nothing_owned(harness: &Harness) {
    let state = &harness.state;
    assert!(state.instances.is_empty());
    assert!(state.work_items.is_empty(), "{:?}", state.work_items);
    assert!(state.grants.is_empty(), "{:?}", state.grants);
    assert!(state.credentials.values().all(|credential| credential.revoked_at.is_some()), "{:?}", state.credentials);
    assert!(state.pools.values().all(|pool| pool.leases.is_empty() && pool.queue.is_empty()));
    assert!(state.effects.values().all(|effect| effect.owner.instance().is_none()), "{:?}", state.effects);
    assert!(state.listeners.is_empty());
}

#[test]
fn visit_completes_from_approval_to_exit() {
    let mut harness = harness();
    let id = harness.start("{}");
    STEPS.iter().for_each(|step| step(&mut harness));
    assert_eq!(harness.completed(&id), "\"closed\"");
    assert_nothing_owned(&harness);
}

#[test]
fn visit_cancelled_at_any_step_releases_everything() {
    for stop in 0..STEPS.len() {
        let mut harness = harness();
        let id = harness.start("{}");
        STEPS[..stop].iter().for_each(|step| step(&mut harness));
        harness.operate(&id, OperatorAction::Cancel { reason: "test".into() }).reply.unwrap();
        assert_eq!(harness.ended(&id).map(|ended| ended.0), Some(InstanceStatus::Cancelled), "step {stop}");
        assert_nothing_owned(&harness);
    }
}

#[test]
fn rejected_visit_faults_and_unanswered_visit_is_an_incident() {
    let mut harness = harness();
    let (rejected, unanswered) = (harness.start("{}"), harness.start("{}"));
    let id = harness.state.work_items.values().find(|item| item.owner.instance() == Some(&rejected)).unwrap().id.clone();
    let action = WorkItemAction::Choose { choice: "reject".into(), comment: None };
    harness.apply(Command::WorkItem { id, action, by: Actor::from("user:anna"), key: "a".into() }).reply.unwrap();
    assert_eq!(harness.ended(&rejected), Some((InstanceStatus::Faulted, "https://x/refused".into())));
    harness.advance(600_000);
    assert!(harness.instance(&unanswered).incident.as_ref().unwrap().problem.kind.ends_with("timeout"));
    assert!(harness.state.work_items.values().all(|item| harness.state.is_about_incident(&item.owner)), "the question was withdrawn");
    harness.operate(&unanswered, OperatorAction::Skip { output: json(r#"{"choice": "approve"}"#) }).reply.unwrap();
    sign(&mut harness);
    unlock(&mut harness);
    leave(&mut harness);
    assert_eq!(harness.completed(&unanswered), "\"closed\"");
}

#[test]
fn queued_request_gets_the_unit_when_the_holder_ends() {
    let park = named(
        "flow",
        "do:\n  - park: { call: resource.allocate, with: { pool: parking, holder: '${ $workflow.id }', queue: fifo } }\n  - stay: { wait: PT1H }\n",
    );
    let mut state = fixture::test_state();
    state.plans.clear();
    let mut harness = Harness::of(state, &[&park]);
    let pool = Pool {
        name: "parking".into(),
        title: None,
        site: None,
        schedule: None,
        units: vec![Unit { name: "p1".into(), attributes: Default::default(), capacity: None }],
    };
    harness.apply(crate::declare::validation::deploy(&harness.state, vec![Resource::Pool(pool)], Actor::system()).unwrap()).reply.unwrap();
    let (first, second) = (harness.start("{}"), harness.start("{}"));
    assert_eq!(&*harness.instance(&second).positions()[0].waits_for, "pool");
    harness.operate(&first, OperatorAction::Cancel { reason: "test".into() }).reply.unwrap();
    assert_eq!(&*harness.instance(&second).positions()[0].name, "stay");
}

#[test]
fn http_request_has_everything_that_the_flow_defines() {
    let mut harness = Harness::flow(
        r"
do:
  - ask:
      call: http
      with:
        method: POST
        endpoint: { uri: 'http://erp/orders/{order.id}{?site}' }
        query: { tag: [ a, '${ .n }' ], none: '${ null }', n: '${ .n }' }
        headers: { x-one: '${ .n }', x-two: [ b, c ] }
        body: { order: '${ .order }' }
        output: response
        redirect: true
",
    );
    harness.start(r#"{"n": 7, "order": {"id": "o/1"}, "site": "hq"}"#);
    let Request::Http(request) = harness.state.effects[&harness.effect()].request.clone() else { panic!() };
    let texts = |pairs: &[(std::sync::Arc<str>, std::sync::Arc<str>)]| -> Vec<String> {
        pairs.iter().map(|(name, value)| format!("{name}={value}")).collect()
    };
    assert_eq!((&*request.method, &*request.uri), ("post", "http://erp/orders/o%2F1?site=hq"));
    assert_eq!(texts(&request.query), ["n=7", "tag=a", "tag=7"]);
    assert_eq!(texts(&request.headers), ["x-one=7", "x-two=b", "x-two=c"]);
    assert_eq!(request.body.map(|body| body.to_json()).as_deref(), Some(r#"{"order":{"id":"o/1"}}"#));
    assert!(request.redirect);
}
