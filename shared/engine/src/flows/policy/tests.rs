//! The policies in `config/policies.yaml`, enforced.

use crate::command::{Command, WorkItemAction};
use crate::declare::policy_replay::{Recorded, RecordedInstance, Replay};
use crate::fixture::test_state;
use crate::record::RecordBody;
use crate::tests::harness::{Harness, json, named};
use spalla_shared::id::{Actor, GroupId, InstanceId};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{self, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

const PEOPLE: &str = "
kind: person
id: sid
roles: [ security, guard ]
---
kind: person
id: hanna
roles: [ host ]
---
kind: person
id: test
roles: [ security, host, guard ]
---
kind: person
id: carl
roles: [ contractor ]
certificates: { insurance: '2026-12-31', safety-briefing: '2026-11-24' }
---
kind: person
id: cora
roles: [ contractor ]
certificates: { insurance: '2026-12-31' }
---
kind: area
name: server-room
doors: [ hq/door-2 ]
---
kind: area
name: room/orion
doors: [ hq/door-1 ]
";

/// Asks `to` for approval if there is one, issues a credential and grants access.
const VISIT: &str = "
do:
  - ask: { if: .to != null, call: human.approval, with: { to: '${ .to }', question: Admit? }, output: { as: $input } }
  - issue: { call: credential.issue, with: { holder: '${ .holder }', validUntil: '${ .until }' }, output: { as: '$input + { id: .credentialId }' } }
  - grantArea: { if: .area != null, call: access.grant, with: { credential: '${ .id }', area: '${ .area }' } }
  - grantDoors: { if: .doors != null, call: access.grant, with: { credential: '${ .id }', doors: '${ .doors }' } }
";

/// A group with the devices of the fixture, some people, and the policies of `config/`.
fn with_policies(mode: PolicyMode, flows: &[&str]) -> Harness {
    let mut state = test_state();
    state.plans.clear();
    let mut harness = Harness::of(state, flows);
    let file = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config/policies.yaml");
    let mut resources = resource::read(&std::fs::read_to_string(file).unwrap()).unwrap();
    for resource in &mut resources {
        let Resource::Policy(policy) = resource else { panic!("{resource:?}") };
        assert_eq!(policy.mode, PolicyMode::Monitor, "an example must not deny anything before someone has seen what it does");
        policy.mode = mode;
    }
    resources.extend(resource::read(PEOPLE).unwrap());
    harness.apply(crate::declare::validation::deploy(&harness.state, resources, Actor::system()).unwrap()).reply.unwrap();
    harness
}

fn vote(harness: &mut Harness, person: &str, choice: &str) -> Result<(), String> {
    let id = harness.state.work_items.keys().next().unwrap().clone();
    let action = WorkItemAction::Choose { choice: choice.into(), comment: None };
    let command = Command::WorkItem { id, action, by: Actor::new(format!("user:{person}")), key: format!("{person}{choice}").into() };
    harness.apply(command).reply.map(drop).map_err(|rejection| rejection.message.to_string())
}

/// Signs the credential that the flow issues.
fn sign(harness: &mut Harness) {
    if let Some(effect) = harness.state.effects.keys().next().copied() {
        let id = harness.state.credentials.keys().next_back().unwrap().clone();
        harness.answer_ok(effect, &format!(r#"{{"credentialId": "{id}", "token": "t"}}"#));
    }
}

/// The error at which the flow stopped, or nothing if it has ended.
fn denial(harness: &Harness, id: &InstanceId) -> Option<String> {
    let incident = harness.state.instances.get(id)?.incident.as_ref().expect("it waits for nothing else");
    assert!(incident.problem.kind.ends_with("/authorization"), "{:?}", incident.problem);
    incident.problem.detail.as_deref().map(str::to_owned)
}

fn policy_audit(harness: &Harness) -> Vec<String> {
    let audit = harness.records.iter().filter_map(|record| if let RecordBody::Audit(audit) = record { Some(audit) } else { None });
    audit.filter(|audit| audit.action.starts_with("policy.")).map(|audit| format!("{} {}", audit.action, audit.subject)).collect()
}

#[test]
fn grants_and_credentials_need_what_the_policies_require() {
    let day = "2026-11-23T20:00:00Z";
    // holder, area or door, who approves, end, and the policy that denies with a part of its reason
    for (holder, place, approver, until, expected) in [
        ("vera", r#""area": "server-room""#, None, day, Some(("server-room", "needs an approval by role:security"))),
        ("vera", r#""area": "server-room""#, Some("sid"), day, None),
        // A grant for the door alone is a grant for the area.
        ("vera", r#""doors": ["hq/door-2"]"#, None, day, Some(("server-room", "role:security"))),
        ("vera", r#""area": "server-room""#, Some("hanna"), day, Some(("server-room", "role:security"))),
        ("vera", r#""area": "main""#, None, day, None),
        // The person who started the flow, and the one who gets access.
        ("sid", r#""area": "server-room""#, Some("sid"), day, Some(("server-room", "do not count"))),
        ("vera", r#""area": "room/orion""#, None, day, None),
        ("vera", r#""area": "room/orion""#, None, "2026-11-24T20:00:00Z", Some(("meeting-rooms", "longer than PT12H"))),
        ("carl", r#""area": "main""#, None, day, None),
        ("carl", r#""area": "main""#, None, "2026-11-25T20:00:00Z", Some(("contractors", "valid until 2026-11-24"))),
        ("cora", r#""area": "main""#, None, day, Some(("contractors", "no certificate `safety-briefing`"))),
    ] {
        let mut harness = with_policies(PolicyMode::Enforce, &[&named("flow", VISIT)]);
        let to = approver.map_or("null".into(), |person| format!(r#""user:{person}""#));
        let id = harness.start(&format!(r#"{{"holder": "{holder}", {place}, "to": {to}, "until": "{until}"}}"#));
        if let Some(person) = approver {
            vote(&mut harness, person, "approve").unwrap();
        }
        sign(&mut harness);
        let (about, denied) = (format!("{holder} {place} {approver:?} {until}"), denial(&harness, &id));
        match expected {
            None => assert_eq!(denied, None, "{about}"),
            Some((policy, reason)) => {
                let denied = denied.expect(&about);
                assert!(denied.contains(&format!("policy `{policy}`")) && denied.contains(reason), "{about}: {denied}");
                assert_eq!(policy_audit(&harness)[0], format!("policy.denied {policy}"));
                assert!(harness.state.grants.is_empty(), "{about}");
            }
        }
    }
}

#[test]
fn a_visitor_with_the_address_of_a_declared_person_has_only_the_restrictions_of_that_person() {
    let register =
        "do:\n  - visit: { call: visit.update, with: { visitor: { name: Somebody, email: '${ .email }' } }, output: { as: $input } }";
    let flow = named("flow", &VISIT.replacen("do:", register, 1));
    let declared = "
{ kind: person, id: '4711', contact: { email: sam@supplier.example }, roles: [ contractor ], certificates: { insurance: '2020-12-31' } }
---
{ kind: person, id: ida@supplier.example, roles: [ contractor ], certificates: { insurance: '2030-12-31', safety-briefing: '2030-12-31' } }
---
{ kind: policy, name: insured, mode: enforce, applies_to: { actions: [ grant ], when: .input.strict }, require: { certificates: [ insurance ] } }";
    for (email, is_strict, reason) in [
        ("vera@family.example", false, None),
        ("Sam@Supplier.example", false, Some("is valid until 2020-12-31")),
        ("ida@supplier.example", false, None),
        ("ida@supplier.example", true, Some("is not a declared person")),
    ] {
        let mut harness = with_policies(PolicyMode::Enforce, &[&flow]);
        let deploy = crate::declare::validation::deploy(&harness.state, resource::read(declared).unwrap(), Actor::system());
        harness.apply(deploy.unwrap()).reply.unwrap();
        let pass = r#""holder": "vera", "area": "main", "until": "2026-11-23T20:00:00Z""#;
        let id = harness.start(&format!(r#"{{{pass}, "email": "{email}", "strict": {is_strict}}}"#));
        sign(&mut harness);
        let denied = denial(&harness, &id);
        assert_eq!(denied.is_some(), reason.is_some(), "{email}: {denied:?}");
        assert!(denied.unwrap_or_default().contains(reason.unwrap_or_default()), "{email}");
    }
}

#[test]
fn a_visitor_needs_the_approval_of_a_host_and_a_rejection_is_none() {
    let visit = named("visitor", VISIT).replace("namespace: test", "namespace: spalla");
    for (choice, denied) in [("approve", false), ("reject", true)] {
        let mut harness = with_policies(PolicyMode::Enforce, &[&visit]);
        let flow = crate::command::FlowSelector { namespace: "spalla".into(), name: "visitor".into(), version: None };
        let input = json(r#"{"holder": "vera", "area": "main", "to": "user:hanna", "until": "2026-11-23T20:00:00Z"}"#);
        harness
            .apply(Command::StartInstance {
                flow,
                input,
                key: "".into(),
                by: "user:test".into(),
                on_behalf_of: None,
                reach: Default::default(),
            })
            .reply
            .unwrap();
        vote(&mut harness, "hanna", choice).unwrap();
        assert_eq!(harness.state.credentials.is_empty(), denied, "{choice}");
    }
}

#[test]
fn no_one_approves_their_own_request() {
    let flow = named("flow", "do: [ { ask: { call: human.approval, with: { to: 'role:host', question: Admit? } } } ]");
    let mut harness = with_policies(PolicyMode::Enforce, &[&flow]);
    let id = harness.start("{}");
    let refused = vote(&mut harness, "test", "approve").unwrap_err();
    assert!(refused.contains("no-own-approval") && refused.contains("ask another person"), "{refused}");
    vote(&mut harness, "hanna", "approve").unwrap();
    assert!(harness.ended(&id).is_some());
}

/// Asks the guards, and opens five doors one by one.
fn open_all(metadata: &str) -> String {
    let open = |door| {
        format!(
            "  - open{door}: {{ call: device.command, with: {{ target: hq/door-{door}, command: '${{ .command }}' }}, output: {{ as: $input }} }}\n"
        )
    };
    let doors: String = (1..=5).map(open).collect();
    let ask =
        "  - ask: { call: human.approval, with: { to: 'role:guard', question: Open?, quorum: '${ .quorum }' }, output: { as: $input } }\n";
    named("flow", &format!("do:\n{ask}{doors}")).replace("version: '1.0.0'", &format!("version: '1.0.0'{metadata}"))
}

#[test]
fn many_doors_need_two_people_also_if_they_open_one_by_one() {
    let more = "
kind: device
id: hq/door-4
profile: door
---
kind: device
id: hq/door-5
profile: door
";
    for (command, people, metadata, denied) in [
        ("unlock", &["sid"][..], "", true),
        ("unlock", &["sid", "anna"], "", false),
        // People must always get out.
        ("release", &["sid"], "", false),
        ("unlock", &["sid"], ", metadata: { spalla/priority: life-safety }", false),
    ] {
        let mut harness = with_policies(PolicyMode::Enforce, &[&open_all(metadata)]);
        let resources = resource::read(more).unwrap();
        harness.apply(crate::declare::validation::deploy(&harness.state, resources, Actor::system()).unwrap()).reply.unwrap();
        for device in harness.state.devices.values_mut() {
            device.attached = Some(crate::state::Attachment { node: spalla_shared::id::NodeId(1), session: 1, since: Timestamp(0) });
        }
        let id = harness.start(&format!(r#"{{"command": "{command}", "quorum": {}}}"#, people.len()));
        for person in people {
            vote(&mut harness, person, "approve").unwrap();
        }
        for _ in 0..5 {
            let Some(effect) = harness.state.effects.keys().next().copied() else { break };
            harness.apply(Command::EffectAttempt { effect, node: spalla_shared::id::NodeId(1) }).reply.unwrap();
            harness.answer_ok(effect, r#"{"status": "done"}"#);
        }
        let reason = denial(&harness, &id);
        assert_eq!(reason.is_some(), denied, "{command} {people:?} {metadata}: {reason:?}");
        if people.len() == 1 && !denied {
            assert_eq!(policy_audit(&harness), ["policy.exempted mass-opening"], "the exemption is on record");
        }
    }
}

/// The flow in `config/` asks two guards if the policy is enforced, and unlocks the doors only then.
#[test]
fn two_guards_end_a_lockdown() {
    let file = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config/site-flows/lockdown.yaml");
    let flow = std::fs::read_to_string(file).unwrap().replace("namespace: spalla", "namespace: test");
    for mode in [PolicyMode::Enforce, PolicyMode::Monitor] {
        let mut harness = with_policies(mode, &[&flow]);
        // The flow runs at sites.
        harness.state.group = GroupId::of_site(&"hq".into());
        harness.state.rebuild_plans(spalla_shared::semantics::VERSION).unwrap();
        harness.start_named("lockdown", r#"{"site": "hq", "reason": "test"}"#);
        let is_locked = |harness: &Harness| !harness.state.door_modes.orders.is_empty();
        harness.advance(6_000);
        for (choice, locked) in [("reject", true), ("approve", false)] {
            assert!(is_locked(&harness), "{mode:?}");
            harness.event(choice, "spalla.site.lockdown-ended", "{}").reply.unwrap();
            if mode == PolicyMode::Enforce {
                for guard in ["sid", "anna"] {
                    assert!(is_locked(&harness), "{choice} {guard}");
                    vote(&mut harness, guard, choice).unwrap();
                }
            }
            assert_eq!(is_locked(&harness), locked && mode == PolicyMode::Enforce, "{choice} {mode:?}");
            if !is_locked(&harness) {
                break;
            }
        }
    }
}

#[test]
fn quiet_hours_are_in_the_local_time_of_the_door() {
    let profile = "
kind: site
name: plant
time_zone: Asia/Tokyo
---
kind: device
id: plant/goods-barrier-in
profile: door
";
    // 09:00 UTC is 18:00 in Tokyo.
    for (hours, denied) in [(0, false), (4, true), (11, true), (12, false)] {
        let open = "do: [ { open: { call: device.command, with: { target: plant/goods-barrier-in, command: unlock } } } ]";
        let mut harness = with_policies(PolicyMode::Enforce, &[&named("flow", open)]);
        let resources = resource::read(profile).unwrap();
        harness.apply(crate::declare::validation::deploy(&harness.state, resources, Actor::system()).unwrap()).reply.unwrap();
        harness.advance(hours * 3_600_000);
        let id = harness.start("{}");
        let problem = harness.instance(&id).incident.as_ref().unwrap().problem.detail.clone().unwrap();
        assert_eq!(problem.contains("not between 22:00 and 06:00 (Asia/Tokyo)"), denied, "after {hours} hours: {problem}");
    }
}

#[test]
fn monitor_mode_records_and_denies_nothing() {
    for (mode, expected) in [(PolicyMode::Monitor, &["policy.would-deny server-room"][..]), (PolicyMode::Off, &[])] {
        let mut harness = with_policies(mode, &[&named("flow", VISIT)]);
        let id = harness.start(r#"{"holder": "vera", "area": "server-room", "to": null, "until": "2026-11-23T20:00:00Z"}"#);
        sign(&mut harness);
        assert!(harness.ended(&id).is_some(), "{mode:?}");
        assert_eq!(policy_audit(&harness), expected);
        let traced = harness.trace(&id).iter().filter(|line| line.ends_with(" policy")).count();
        assert_eq!(traced, expected.len());
    }
}

/// An approval counts for the flows that the approved flow runs, whether or not it waits for them, and the requester stays the same.
#[test]
fn approvals_count_for_sub_flows() {
    for wait in [true, false] {
        let parent = format!(
            "do:\n  - ask: {{ call: human.approval, with: {{ to: '${{ .to }}', question: Admit? }}, output: {{ as: $input }} }}\n  \
             - run: {{ run: {{ await: {wait}, workflow: {{ namespace: test, name: visit, version: '1.0.0', input: '${{ . }}' }} }} }}"
        );
        for (approver, granted) in [("sid", true), ("test", false)] {
            let visit = named("visit", VISIT).replace("if: .to != null", "if: false");
            let mut harness = with_policies(PolicyMode::Enforce, &[&named("flow", &parent), &visit]);
            // The vote itself is not the subject here.
            harness.state.policies.remove("no-own-approval");
            let input = r#"{"holder": "vera", "area": "server-room", "until": "2026-11-23T20:00:00Z", "to": "user:PERSON"}"#;
            harness.start(&input.replace("PERSON", approver));
            vote(&mut harness, approver, "approve").unwrap();
            sign(&mut harness);
            let denied = policy_audit(&harness).contains(&"policy.denied server-room".to_owned());
            assert_eq!(denied, !granted, "{approver}, await: {wait}");
        }
    }
}

#[test]
fn conditions_see_the_facts_and_a_failed_one_denies() {
    for (condition, allowed) in [
        (".arguments.template == \"hello\"", true),
        ("${ .requester == \"user:test\" and .flow == \"test/flow\" and .local.hour == 9 }", true),
        (".input.urgent", false),
        ("error(\"no\")", false),
    ] {
        let send = "do: [ { send: { call: notify.send, with: { to: 'role:guard', template: hello } } } ]";
        let mut harness = Harness::of(crate::State::new(GroupId::mesh()), &[&named("flow", send)]);
        let policy = Value::object([
            ("kind", Value::from("policy")),
            ("name", Value::from("p")),
            ("mode", Value::from("enforce")),
            ("applies_to", json(r#"{"actions": ["message"]}"#)),
            ("require", Value::object([("condition", Value::from(condition))])),
        ]);
        let resources = resource::read(&policy.to_json()).unwrap();
        harness.apply(crate::declare::validation::deploy(&harness.state, resources, Actor::system()).unwrap()).reply.unwrap();
        harness.start("{}");
        assert_eq!(harness.state.effects.len() == 1, allowed, "{condition}");
    }
}

/// The history shows the same denials as the policies, once they are enforced.
#[test]
fn a_replay_finds_what_monitor_mode_recorded() {
    let flows = [
        named("flow", VISIT),
        named("open", "do: [ { all: { call: device.command, with: { target: 'group:doors', command: unlock } } } ]"),
    ];
    let mut harness = with_policies(PolicyMode::Monitor, &[&flows[0], &flows[1]]);
    for (holder, area, to) in
        [("vera", "server-room", "null"), ("vera", "server-room", r#""user:sid""#), ("cora", "main", r#""user:test""#)]
    {
        harness.start(&format!(r#"{{"holder": "{holder}", "area": "{area}", "to": {to}, "until": "2026-11-23T20:00:00Z"}}"#));
        if let Some(person) = to.strip_prefix("\"user:") {
            vote(&mut harness, person.trim_end_matches('"'), "approve").unwrap();
        }
        sign(&mut harness);
    }
    harness.start_named("open", "{}");
    let mut expected: std::collections::BTreeMap<String, u64> = Default::default();
    for line in policy_audit(&harness) {
        *expected.entry(line.strip_prefix("policy.would-deny ").unwrap().to_owned()).or_default() += 1;
    }
    assert_eq!(expected.len(), 3, "{expected:?}");

    let find = |id: &InstanceId| {
        harness.records.iter().find_map(|record| match record {
            RecordBody::InstanceStarted { instance, flow, input, by, .. } if instance == id => {
                Some(RecordedInstance { flow: flow.clone(), started_by: by.clone(), input: input.clone() })
            }
            _ => None,
        })
    };
    let policies: Vec<_> = harness.state.policies.values().map(|policy| (**policy).clone()).collect();
    let mut replay = Replay::new(&harness.state, &policies);
    for record in &harness.records {
        let recorded = match record {
            RecordBody::Task(task) => Recorded::Task { instance: task.instance.clone(), what: task.event.clone(), data: task.data.clone() },
            RecordBody::Audit(audit) => Recorded::Audit {
                actor: audit.actor.clone(),
                action: audit.action.clone(),
                subject: audit.subject.clone(),
                data: audit.data.clone(),
            },
            _ => continue,
        };
        replay.next(harness.at, &recorded, &find);
    }
    let denied: std::collections::BTreeMap<String, u64> = replay
        .finish()
        .into_iter()
        .filter(|(_, result)| result.denied > 0)
        .map(|(name, result)| (name.to_string(), result.denied))
        .collect();
    assert_eq!(denied, expected);
}

#[test]
fn a_policy_that_makes_no_sense_is_rejected_with_a_fix() {
    for (fields, expected) in [
        ("applies_to: { actions: [ message ] }\nrequire: { maximum_validity: PT8H }", "use it only with credential, grant"),
        ("applies_to: { actions: [ grant ] }\nrequire: {}", "requires nothing"),
        ("applies_to: { actions: [ grant ] }\nrequire: { maximum_validity: 8h }", "duration"),
        ("applies_to: { actions: [ grants ] }\nrequire: { maximum_validity: PT8H }", "must be one of"),
        ("applies_to: { actions: [ grant ], when: '.a(' }\nrequire: { maximum_validity: PT8H }", "line 4"),
        ("applies_to: { actions: [ grant ] }\nrequire: { condition: $context.a }", "`$context` is not available"),
        ("applies_to: { actions: [ grant ] }\nrequire: { quiet_hours: { from: '06:00', until: '06:00' } }", "two different times"),
    ] {
        let found = resource::read(&format!("kind: policy\nname: p\nmode: enforce\n{fields}\n")).expect_err(fields);
        let text: Vec<String> = found.iter().map(|error| format!("line {}: {error}", error.line)).collect();
        assert!(text.iter().any(|error| error.contains(expected)), "{fields}: {text:?}");
    }
}
