//! Test support: a state with devices, people and flows, and helpers to call functions and read the results.

use super::state::credential::{Credential, Grant};
use super::state::effect::Owner;
use super::state::{Attachment, DeviceState, Node, State};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::functions;
use spalla_shared::device::{AckSpec, Bound, Capability, CapabilityKind, CommandClass, CommandSpec, EventSpec, FailMode, Profile};
use spalla_shared::event::Event;
use spalla_shared::flow::plan::{FlowKey, InputSpec, OutputSpec, Plan, Scope};
use spalla_shared::id::{DeviceId, GroupId, NodeId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{Area, Device, Person};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// The semantics version of release 0.1.0, for tests of `legacy::v2`.
pub(crate) const SECOND_VERSION: u32 = 2;

/// Node 1 at site `hq`, boot 1. Doors `hq/door-1` and `hq/door-2` (group `doors`) are connected to it, `hq/door-3` (group `doors`) is
/// offline. Reader `hq/reader` opens `hq/door-1`. Area `main` has door-1. Anna and Ben are guards, Cem is not.
pub fn test_state() -> State {
    let mut state = State::new(GroupId::mesh());
    state.nodes.insert(NodeId(1), Node { site: "hq".into(), boot: 1, version: "1".into(), api: None, up_at: Timestamp(0) });
    for profile in [door_profile(), reader_profile()] {
        assert_eq!(profile.check(), Ok(()));
        state.profiles.insert(profile.name.clone(), Arc::new(profile));
    }
    for (name, profile, group, opens, online) in [
        ("door-1", "door", Some("doors"), None, true),
        ("door-2", "door", Some("doors"), None, true),
        ("door-3", "door", Some("doors"), None, false),
        ("reader", "reader", None, Some("hq/door-1"), true),
    ] {
        let device = Device {
            profile: profile.into(),
            zone: Some("lobby".into()),
            groups: group.into_iter().map(Into::into).collect(),
            opens: opens.map(DeviceId::new),
            ..Device::new(DeviceId::new(format!("hq/{name}")))
        };
        let attached = online.then_some(Attachment { node: NodeId(1), session: 1, since: Timestamp(0) });
        state.devices.insert(device.id.clone(), DeviceState { device, attached, changed_at: Timestamp(0), outage: None });
    }
    state.areas.insert("main".into(), Area { name: "main".into(), doors: vec!["hq/door-1".into()], ..Area::default() });
    for (id, role) in [("anna", Some("guard")), ("ben", Some("guard")), ("cem", None)] {
        let roles = role.into_iter().map(Into::into).collect();
        state.people.insert(id.into(), Person { id: id.into(), roles, ..Person::default() });
    }
    state.plans.insert(key("visit"), Arc::new(plan("visit", false)));
    state.plans.insert(key("security"), Arc::new(plan("security", false)));
    state.plans.insert(key("fire"), Arc::new(plan("fire", true)));
    state
}

fn command(class: CommandClass, bound: Option<Bound>) -> CommandSpec {
    CommandSpec { class, expiry_ms: None, bound, ack: AckSpec::Done, confirm: None, only_if: None }
}

fn door_profile() -> Profile {
    let commands = [
        ("unlock", command(CommandClass::Opening, Some(Bound::Device { pulse_ms: 3000 }))),
        ("stayOpen", command(CommandClass::Opening, Some(Bound::Mode { ended_by: "resume".into() }))),
        ("release", command(CommandClass::Opening, Some(Bound::Mode { ended_by: "resume".into() }))),
        ("lock", command(CommandClass::Securing, None)),
        ("lockdown", command(CommandClass::Securing, None)),
        ("endLockdown", command(CommandClass::Neutral, None)),
        ("resume", command(CommandClass::Securing, None)),
        ("blink", command(CommandClass::Neutral, None)),
    ];
    profile("door", CapabilityKind::Lock, commands.map(|(name, spec)| (name.into(), spec)).into(), Default::default())
}

fn reader_profile() -> Profile {
    let events = [("presented", false), ("tamper", true)].map(|(name, alarm)| (name.into(), EventSpec { alarm, ..EventSpec::default() }));
    profile("reader", CapabilityKind::Reader, Default::default(), events.into())
}

fn profile(
    name: &str,
    kind: CapabilityKind,
    commands: std::collections::BTreeMap<Arc<str>, CommandSpec>,
    events: std::collections::BTreeMap<Arc<str>, EventSpec>,
) -> Profile {
    let fail_mode = Some(FailMode::Safe);
    let capability = Capability { id: "it".into(), kind, fail_mode, state: Default::default(), events, commands };
    Profile {
        name: name.into(),
        version: 1,
        title: "".into(),
        convention: None,
        capabilities: vec![capability],
        driver: None,
        lost_after_ms: None,
        stores_events: None,
        modes: None,
    }
}

pub fn key(name: &str) -> FlowKey {
    FlowKey { namespace: "test".into(), name: name.into(), version: "1.0.0".into() }
}

fn plan(name: &str, life_safety: bool) -> Plan {
    Plan {
        settings: Default::default(),
        uses_settings: false,
        key: key(name),
        title: name.into(),
        hash: "".into(),
        semantics: spalla_shared::semantics::BASELINE,
        dsl: spalla_shared::flow::dsl::Dsl::default(),
        scope: Scope::Mesh,
        sites: Vec::new(),
        time_zone: None,
        life_safety,
        effects: spalla_shared::flow::effects::Effects { all_clear: life_safety, ..Default::default() },
        singleton: None,
        business_key: None,
        event_ttl_ms: 0,
        start_within_ms: None,
        input: InputSpec::default(),
        output: OutputSpec::default(),
        timeout: None,
        schedule: None,
        schedule_read: spalla_shared::flow::plan::ListenRead::Envelope,
        secrets: Vec::new(),
        tasks: Vec::new(),
        root: Vec::new(),
        extensions: Vec::new(),
        permission: spalla_shared::verb::Verb::Start,
        button_role: Default::default(),
        stated_permission: None,
        process: None,
        unattended: false,
    }
}

pub fn owner(instance: &str) -> Owner {
    Owner::Token { instance: instance.into(), token: 0, generation: 1 }
}

pub fn json(text: &str) -> Value {
    Value::from_json(text).unwrap()
}

/// Calls a function from `instance` of flow `visit`.
pub fn call(context: &mut ApplyContext, instance: &str, function: &str, with: &str) -> CallOutcome {
    call_from(context, "visit", instance, function, with)
}

/// Calls a function from `instance` of `flow`: `visit`, `security`, or `fire`, which is a life-safety flow.
pub fn call_from(context: &mut ApplyContext, flow: &str, instance: &str, function: &str, with: &str) -> CallOutcome {
    let info = Caller { instance: instance.into(), flow: key(flow), reference: "/do/0/it".into(), name: "it".into(), deadline: None };
    functions::call(context, owner(instance), &info, function, &json(with))
}

/// The output as JSON, or the title of the problem.
pub fn result_text(result: Result<Value, Problem>) -> String {
    match result {
        Ok(output) => output.to_json(),
        Err(problem) => problem.title.to_string(),
    }
}

pub fn outcome_text(started: CallOutcome) -> String {
    match started {
        CallOutcome::Done(result) => result_text(result),
        CallOutcome::Waiting(target) => format!("waits for {target}"),
    }
}

/// Takes the results that were delivered: instance, and output or problem.
pub fn take_wakeups(context: &mut ApplyContext) -> Vec<(String, String)> {
    std::mem::take(&mut context.wakeups)
        .into_iter()
        .map(|(owner, result)| (owner.instance().map(ToString::to_string).unwrap_or_default(), result_text(result)))
        .collect()
}

/// Action and subject of each audit record so far.
pub fn audit_actions(context: &ApplyContext) -> Vec<String> {
    let actions = context.records.iter().filter_map(|record| match &record.body {
        super::record::RecordBody::Audit(record) => Some(format!("{} {}", record.action, record.subject)),
        _ => None,
    });
    actions.collect()
}

pub fn event(kind: &str, source: &str, time: Timestamp, data: &str) -> Event {
    Event {
        id: "e1".into(),
        source: source.into(),
        kind: kind.into(),
        subject: None,
        time,
        data: json(data),
        extensions: Default::default(),
    }
}

/// Adds the credentials `visitor` and `fire-brigade`, an emergency credential, both with a grant for `hq/door-1`.
pub fn add_credentials_for_door_1(state: &mut State, until: Timestamp) {
    for (id, claims) in [("visitor", "{}"), ("fire-brigade", r#"{"emergency":true}"#)] {
        let from = Timestamp(0);
        let credential = Credential {
            id: id.into(),
            owner: Owner::Detached,
            holder: id.into(),
            kind: "card".into(),
            valid_from: from,
            valid_until: until,
            claims: json(claims),
            revoked_at: None,
        };
        let doors = vec!["hq/door-1".into()];
        let grant = Grant { id: id.into(), owner: Owner::Detached, credential: id.into(), area: None, doors, from, until };
        state.credentials.insert(credential.id.clone(), credential);
        state.grants.insert(grant.id.clone(), grant);
    }
}
