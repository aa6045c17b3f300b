use crate::State;
use crate::command::{Accepted, Command, Entry, FlowSelector, RelayCommand, SiteCommand, WorkItemAction};
use crate::core::context::ApplyContext;
use crate::core::relay::*;
use crate::fixture::SECOND_VERSION;
use crate::record::RecordBody;
use crate::state::effect::Owner;
use crate::state::relay::{ITEMS_LEN_MAX, RelayItem};
use crate::state::relay::{PACKS_SIZE_MAX, RelayPayload};
use crate::tests::events::webhook_event;
use crate::tests::harness::{Harness, json};
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::Event;
use spalla_shared::id::GroupId;
use spalla_shared::id::{Actor, NodeId};
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;

const MINUTE: u64 = 60_000;

fn flow(name: &str, metadata: &str, fields: &str) -> String {
    format!("document: {{ dsl: '1.0.3', namespace: test, name: {name}, version: '1.0.0', metadata: {{ {metadata} }} }}\n{fields}")
}

/// The mesh group and the site group of `hq`, with the same flows deployed.
pub(crate) struct GroupPair {
    pub mesh: Harness,
    pub site: Harness,
}

impl GroupPair {
    pub fn new(flows: &[String]) -> Self {
        let texts: Vec<&str> = flows.iter().map(String::as_str).collect();
        let mut mesh = Harness::new(&texts);
        for (node, site) in [(NodeId(1), "hq"), (NodeId(2), "plant")] {
            mesh.apply(Command::NodeUp { node, site: site.into(), boot: 1, version: "1".into(), api: None }).reply.unwrap();
        }
        let site_flows: Vec<&str> = texts.iter().copied().filter(|text| text.contains("spalla/scope: site")).collect();
        let site = Harness::of(State::new(GroupId::of_site(&"hq".into())), &site_flows);
        Self { mesh, site }
    }

    pub fn advance(&mut self, millis: u64) {
        self.mesh.advance(millis);
        self.site.advance(millis);
    }

    /// Relays all items in both directions, as a gateway does.
    pub fn relay(&mut self) {
        relay(&mut self.site, &mut self.mesh);
        relay(&mut self.mesh, &mut self.site);
        relay(&mut self.site, &mut self.mesh);
    }
}

/// Relays all items of `from` to `to`. Sends each command twice, as after a lost response.
pub(crate) fn relay(from: &mut Harness, to: &mut Harness) {
    let (sender, receiver) = (from.state.group.clone(), to.state.group.clone());
    let Some(outbox) = from.state.relay.outboxes.get(&receiver).cloned() else { return };
    if outbox.items.is_empty() {
        return;
    }
    let items: Vec<RelayItem> = outbox.items.iter().cloned().collect();
    let deliver = Command::Relay(RelayCommand::Deliver { from: sender, items, upto_seq: outbox.newest_seq });
    assert_eq!(to.apply(deliver.clone()).reply, Ok(Accepted::Applied));
    assert_eq!(to.apply(deliver).reply, Ok(Accepted::Duplicate), "items are received once");
    let acknowledge = Command::Relay(RelayCommand::Acknowledge { by: receiver, upto_seq: outbox.newest_seq });
    assert_eq!(from.apply(acknowledge.clone()).reply, Ok(Accepted::Applied));
    assert_eq!(from.apply(acknowledge).reply, Ok(Accepted::Duplicate));
}

fn events_of(harness: &Harness) -> Vec<String> {
    let events = harness.records.iter().filter_map(|record| match record {
        RecordBody::Audit(record) if record.action.starts_with("event.") => {
            Some(format!("{} {}", record.action, record.data.get("type").and_then(Value::as_str).unwrap_or_default()))
        }
        _ => None,
    });
    events.collect()
}

const EMITTER: &str = "schedule: { on: { one: { with: { type: go } } } }\ndo:\n  - a: { emit: { event: { with: { type: first } } } }\n  - b: { emit: { event: { with: { type: second } } } }\n";
const LISTENER: &str =
    "schedule: { on: { one: { with: { type: first } } } }\ndo:\n  - wait: { listen: { to: { one: { with: { type: second } } } } }\n";

#[test]
fn event_of_a_site_flow_reaches_the_mesh_group_once_and_in_order() {
    let mut pair = GroupPair::new(&[flow("emitter", "spalla/scope: site", EMITTER), flow("listener", "spalla/scope: mesh", LISTENER)]);
    assert_eq!(pair.mesh.event("1", "go", "{}").reply, Ok(Accepted::Event { consumed_by: 0 }), "the flow does not run in the mesh group");
    assert_eq!(pair.site.event("1", "go", "{}").reply, Ok(Accepted::Event { consumed_by: 1 }));
    pair.relay();
    assert_eq!(events_of(&pair.mesh), ["event.received go", "event.received first", "event.received second"]);
    assert_eq!(pair.mesh.ends().len(), 1, "the mesh group's flow received both events");
    assert!(pair.site.state.relay.outboxes.values().all(|outbox| outbox.items.is_empty() && outbox.size == 0));
}

#[test]
fn late_event_is_marked_as_historical_and_starts_no_flow() {
    let mut pair = GroupPair::new(&[flow("emitter", "spalla/scope: site", EMITTER), flow("listener", "spalla/scope: mesh", LISTENER)]);
    pair.site.event("1", "go", "{}");
    pair.advance(10 * MINUTE);
    pair.relay();
    assert_eq!(events_of(&pair.mesh), ["event.late first", "event.late second"]);
    assert!(pair.mesh.state.instances.is_empty() && pair.mesh.ends().is_empty());
    let extensions = &pair.mesh.state.early_events[0].event.extensions;
    assert_eq!(extensions.get("historical"), Some(&Value::Bool(true)), "flows can see that it is late");
}

/// The site's clock is half an hour ahead, and the link was down. When the event arrives, its time is in the future, although it is old.
#[test]
fn event_from_a_group_whose_clock_is_ahead_is_late() {
    let mut pair = GroupPair::new(&[flow("emitter", "spalla/scope: site", EMITTER), flow("listener", "spalla/scope: mesh", LISTENER)]);
    pair.site.advance(30 * MINUTE);
    pair.site.event("1", "go", "{}");
    pair.advance(20 * MINUTE);
    pair.relay();
    assert_eq!(events_of(&pair.mesh)[0], "event.late first");
}

#[test]
fn event_of_the_mesh_group_reaches_only_sites_with_a_listening_flow() {
    let near = flow("listener", "spalla/scope: site, spalla/sites: [hq]", LISTENER);
    let far = flow("far", "spalla/scope: site, spalla/sites: [plant]", LISTENER);
    let mut pair = GroupPair::new(&[flow("emitter", "spalla/scope: mesh", EMITTER), near, far]);
    pair.mesh.event("1", "go", "{}");
    let outbox: Vec<String> =
        pair.mesh.state.relay.outboxes.iter().map(|(group, outbox)| format!("{group} {}", outbox.items.len())).collect();
    assert_eq!(outbox, ["site:hq 2", "site:plant 2"]);
    relay(&mut pair.mesh, &mut pair.site);
    assert_eq!(pair.site.ends().len(), 1);
}

#[test]
fn flow_can_await_a_flow_of_another_group() {
    let caller = |name: &str| {
        format!(
            "do:\n  - call: {{ run: {{ workflow: {{ namespace: test, name: {name}, version: latest, input: {{ site: hq, n: 20 }} }} }} }}\n"
        )
    };
    let callee = "do:\n  - add: { set: { n: '${ .n + 1 }' } }\n";
    let mut pair = GroupPair::new(&[
        flow("down", "spalla/scope: mesh", &caller("here")),
        flow("here", "spalla/scope: site", callee),
        flow("up", "spalla/scope: site", &caller("there")),
        flow("there", "spalla/scope: mesh", callee),
        flow("unresolved", "spalla/scope: site", &caller("missing")),
    ]);
    let (down, up, unresolved) =
        (pair.mesh.start_named("down", "{}"), pair.site.start_named("up", "{}"), pair.site.start_named("unresolved", "{}"));
    for _ in 0..2 {
        relay(&mut pair.mesh, &mut pair.site);
        relay(&mut pair.site, &mut pair.mesh);
    }
    relay(&mut pair.mesh, &mut pair.site);
    assert_eq!(pair.mesh.completed(&down), r#"{"n":21}"#);
    assert_eq!(pair.site.completed(&up), r#"{"n":21}"#);
    let instance = pair.site.state.instances.get(&unresolved).expect("the instance is still there");
    assert!(instance.incident.is_some(), "no group has a flow of that name");
    let rejection = pair.mesh.try_start("here", "{}").reply.unwrap_err();
    assert!(rejection.message.contains("runs in site groups"), "{rejection}");
}

#[test]
fn full_outbox_drops_the_oldest_events_but_no_flow_result() {
    let mut state = State::new(GroupId::of_site(&"hq".into()));
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let event = |number: usize| Event {
        id: number.to_string().into(),
        source: "/test".into(),
        kind: "t".into(),
        subject: None,
        time: Timestamp(0),
        data: Value::Null,
        extensions: BTreeMap::new(),
    };
    let flow_result =
        RelayPayload::FlowResult { owner: Owner::Detached, result: Ok(json("1")), reach: Default::default(), policy_history: None };
    assert!(enqueue(&mut context, &GroupId::mesh(), flow_result.clone()));
    for number in 0..ITEMS_LEN_MAX {
        assert!(enqueue(&mut context, &GroupId::mesh(), RelayPayload::FlowEvent { event: event(number) }));
    }
    assert!(enqueue(&mut context, &GroupId::mesh(), flow_result));
    let outbox = &context.state.relay.outboxes[&GroupId::mesh()];
    assert_eq!(
        (outbox.items.len(), outbox.newest_seq, context.state.counters.dropped_events),
        (ITEMS_LEN_MAX, ITEMS_LEN_MAX as u64 + 2, 2)
    );
    assert!(matches!(outbox.items[0].payload, RelayPayload::FlowResult { .. }));
    assert_eq!(outbox.size, outbox.items.iter().map(|item| item.payload.size()).sum::<usize>());
}

#[test]
fn dropped_events_are_an_alarm_a_task_and_a_record() {
    let mut state = State::new(GroupId::mesh());
    state.semantics = DOORS;
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let to = GroupId::of_site(&"hq".into());
    let payload = RelayPayload::FlowEvent { event: crate::fixture::event("t", "/test", Timestamp(0), "null") };
    (0..ITEMS_LEN_MAX).for_each(|_| _ = enqueue(&mut context, &to, payload.clone()));
    assert!(context.records.is_empty());
    (0..3).for_each(|_| _ = enqueue(&mut context, &to, payload.clone()));
    context.now = Timestamp(0).plus(LOSS_ALARM_INTERVAL_MS);
    enqueue(&mut context, &to, payload);
    let records = crate::fixture::audit_actions(&context);
    assert_eq!(records.iter().filter(|record| *record == "relay.overflow hq").count(), 2, "{records:?}");
    let alarms = context.state.outbox.items.iter().filter(|item| item.class == OutboxClass::Alarm);
    assert_eq!(alarms.filter_map(|item| item.event.data.get("lost")?.as_i64()).collect::<Vec<_>>(), [1, 4]);
    assert_eq!(context.state.work_items.len(), 1, "no second task while the first is open");
}

#[test]
fn packed_events_keep_their_order_among_other_items_and_the_oldest_are_dropped_first() {
    let mut outbox = crate::state::relay::GroupOutbox::default();
    let mut dropped = 0;
    let mut fill = |outbox: &mut crate::state::relay::GroupOutbox, packs_size_max| {
        for number in 0..2_000 {
            let payload = match number % 100 {
                0 => RelayPayload::FlowResult {
                    owner: Owner::Detached,
                    result: Ok(Value::Null),
                    reach: Default::default(),
                    policy_history: None,
                },
                _ => RelayPayload::FlowEvent { event: crate::fixture::event("t", "/test", Timestamp(number), "null") },
            };
            outbox.push(Timestamp(number), payload);
            dropped += outbox.pack(packs_size_max);
        }
    };
    let read = |outbox: &crate::state::relay::GroupOutbox| {
        let mut seqs: Vec<u64> = Vec::new();
        while seqs.last().copied() < outbox.last_pending_seq() {
            seqs.extend(outbox.items_after(seqs.last().copied().unwrap_or(0), 100).iter().map(|item| item.seq));
        }
        seqs
    };
    fill(&mut outbox, PACKS_SIZE_MAX);
    assert_eq!((outbox.packs.len(), outbox.pending_len()), (3, 2_000));
    assert_eq!(read(&outbox), (1..=2_000).collect::<Vec<u64>>());
    let packs_size_max = outbox.packs_size();
    fill(&mut outbox, packs_size_max);
    let kept = read(&outbox);
    assert!(dropped > 0 && kept.len() as u64 + dropped == 4_000 && outbox.packs_size() <= packs_size_max, "{dropped}");
    assert_eq!((kept[0], kept[1], kept.last()), (1, 101, Some(&4_000)), "results of flows are never dropped");
    outbox.acknowledge(4_000);
    assert_eq!((outbox.pending_len(), outbox.size), (0, 0));
}

#[test]
fn mesh_group_rejects_site_commands() {
    let mut state = State::new(GroupId::mesh());
    let command = Command::Site(SiteCommand::RenewOfflineLease { lease_ms: 1 });
    let entry = Entry { index: 1, at: Timestamp(0), command };
    assert!(crate::apply(&mut state, &entry).reply.is_err());
}

#[test]
fn event_of_a_webhook_reaches_the_flows_of_both_groups_once() {
    let listens = "schedule: { on: { one: { with: { type: acme.ring } } } }\ndo:\n  - a: { wait: PT1S }\n";
    for is_received_by_site in [false, true] {
        let mut pair = GroupPair::new(&[flow("here", "spalla/scope: site", listens), flow("there", "spalla/scope: mesh", listens)]);
        let group = if is_received_by_site { &mut pair.site } else { &mut pair.mesh };
        let command = Command::Event { event: webhook_event("1"), historical: false };
        assert_eq!(group.apply(command.clone()).reply, Ok(Accepted::Event { consumed_by: 1 }));
        assert_eq!(group.apply(command).reply, Ok(Accepted::Duplicate));
        pair.relay();
        pair.relay();
        assert_eq!((pair.mesh.state.counters.started, pair.site.state.counters.started), (1, 1), "site: {is_received_by_site}");
    }
}

const POLICIES: &str = "
kind: person
id: sid
roles: [ guard ]
---
kind: person
id: anna
roles: [ guard ]
---
kind: policy
name: no-own-approval
mode: enforce
applies_to: { actions: [ approval ] }
require: { other_person: true }
---
kind: policy
name: cards
mode: enforce
applies_to: { actions: [ credential ] }
require: { approval: { by: [ 'role:guard' ] } }
";
const ASK: &str = "do:\n  - ask: { call: human.approval, with: { to: 'role:guard', question: Admit? } }\n";

impl GroupPair {
    fn with_policies(flows: &[String]) -> Self {
        let mut pair = Self::new(flows);
        for harness in [&mut pair.mesh, &mut pair.site] {
            harness.state.semantics = spalla_shared::semantics::VERSION;
            let resources = spalla_shared::resource::read(POLICIES).unwrap();
            harness.apply(crate::declare::validation::deploy(&harness.state, resources, Actor::system()).unwrap()).reply.unwrap();
        }
        pair
    }

    fn approve_at_site(&mut self, person: &str) -> Result<(), String> {
        let id = self.site.state.work_items.keys().next().expect("a work item").clone();
        let action = WorkItemAction::Choose { choice: "approve".into(), comment: None };
        let command = Command::WorkItem { id, action, by: Actor::user(person), key: person.into() };
        self.site.apply(command).reply.map(drop).map_err(|rejection| rejection.message.to_string())
    }
}

#[test]
fn approvals_count_for_the_flow_of_another_group_that_waited_for_them() {
    let visit = "do:\n  - ask: { run: { workflow: { namespace: test, name: ask, version: '1.0.0', input: { site: hq } } } }\n  \
                 - issue: { call: credential.issue, with: { holder: vera, validUntil: '2026-11-23T20:00:00Z' } }\n";
    let mut pair = GroupPair::with_policies(&[flow("ask", "spalla/scope: site", ASK), flow("visit", "spalla/scope: mesh", visit)]);
    let id = pair.mesh.start_named("visit", "{}");
    pair.relay();
    pair.approve_at_site("sid").unwrap();
    pair.relay();
    let incident = pair.mesh.instance(&id).incident.as_ref().map(|incident| incident.problem.clone());
    assert_eq!((incident, pair.mesh.state.credentials.len()), (None, 1));
    let history = pair.mesh.instance(&id).policy_history.clone().unwrap();
    assert_eq!(history.decided.len(), 1, "{history:?}");
}

#[test]
fn the_creator_of_a_token_cannot_approve_what_it_started_at_a_site() {
    let mut pair = GroupPair::with_policies(&[flow("ask", "spalla/scope: site", ASK)]);
    pair.site
        .apply(Command::StartInstance {
            flow: FlowSelector { namespace: "test".into(), name: "ask".into(), version: None },
            input: json("{}"),
            key: "".into(),
            by: "token:ticketing".into(),
            on_behalf_of: Some(Actor::user("anna")),
            reach: Default::default(),
        })
        .reply
        .unwrap();
    assert!(pair.approve_at_site("anna").unwrap_err().contains("no-own-approval"));
    pair.approve_at_site("sid").unwrap();
}

#[test]
fn costly_filters_keep_no_event_from_the_group_of_another_flow() {
    let starts_on = |name: &str, scope: &str, condition: &str| {
        let schedule = format!("schedule: {{ on: {{ one: {{ with: {{ type: first, data: '${{ {condition} }}' }} }} }} }}");
        flow(name, &format!("spalla/scope: {scope}"), &format!("{schedule}\ndo: [ {{ note: {{ set: {{ a: 1 }} }} }} ]"))
    };
    for scope in ["mesh", "site"] {
        let costly = (0..30).map(|number| starts_on(&format!("costly-{number}"), scope, "[range(200000)] == ."));
        let mut pair = GroupPair::new(&costly.chain([starts_on("usual", scope, ". != 7")]).collect::<Vec<_>>());
        let event = Event { kind: "first".into(), ..webhook_event("1") };
        for (semantics, is_needed) in [(SECOND_VERSION, false), (DOORS, true)] {
            let state = &mut pair.mesh.state;
            state.semantics = semantics;
            assert_eq!(needs_relayed_event(state, &event), is_needed, "{scope}");
            assert_eq!(state.flows_need_event(&event) || state.site_flows_may_need_event(&"hq".into(), &event), is_needed, "{scope}");
            let index = state.applied + 1;
            enqueue_event(&mut ApplyContext::new(state, index, pair.mesh.at), &event, None);
            assert_eq!(state.relay.outboxes.values().any(|outbox| !outbox.items.is_empty()), is_needed && scope == "site");
        }
    }
}
