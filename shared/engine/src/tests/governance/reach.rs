//! A flow acts in no building in which its starter may not start it, however many flows, events and groups lie between them.

use super::{DOORS, SITES, assert_broken_in_release, assert_holds, company, deploy, group, pick};
use crate::command::{Accepted, Command, FlowSelector, Reply};
use crate::doors::modes::mesh_copy;
use crate::emergencies::evacuation::evacuation_of;
use crate::mesh::relay_tests::relay;
use crate::state::effect::Request;
use crate::state::lineage::Reach;
use crate::tests::harness::{Harness, json};
use rand::RngExt;
use rand::rngs::StdRng;
use spalla_shared::id::{Actor, DeviceId, GroupId, InstanceId, NodeId, SiteId};
use spalla_shared::semantics::GOVERNANCE;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// Passes a request on in the first way of its `path`. At the end of the path, it opens the door or grants it.
const STEP: &str = r#"
input: { from: 'if type == "array" then .[0].data.output // .[0].data else . end' }
do:
  - take: { set: '${ del(.site) + { hop: .path[0], path: .path[1:] } }', export: { as: . } }
  - toMesh: { if: .hop == "run", run: { await: false, workflow: { namespace: test, name: step, version: latest } } }
  - toSite:
      if: .hop == "hq" or .hop == "plant"
      run: { await: false, workflow: { namespace: test, name: site-step, version: latest, input: '${ . + { site: .hop } }' } }
  - toEnd: { if: .hop == "lifecycle", run: { await: false, workflow: { namespace: test, name: finisher, version: latest } } }
  - toEvent:
      if: .hop | IN("event", "site-event", "listener", "foreach", "result", "site-result")
      emit: { event: { with: { type: '${ "test." + .hop }', data: '${ . }' } } }
      output: { as: $context }
  - open:
      if: .hop == null and .act == "open"
      call: device.command
      with: { target: '${ .door }', command: unlock, args: { request: '${ .request }' } }
      then: end
  - grant:
      if: .hop == null and .act == "grant"
      do:
        - issue: { call: credential.issue, with: { holder: '${ .request }', validUntil: '2035-01-01T00:00:00Z' } }
        - allow: { call: access.grant, with: { credential: '${ .credentialId }', doors: [ '${ $context.door }' ] } }
        - keep: { wait: P30D }
"#;
/// Flows that open doors must name the sources of their events: here other flows, and the device of [`Harness::event`].
const SOURCE: &str = r#"source: '${ startswith("/flows/") or . == "/test" }'"#;
const NEXT: &str = "{ await: false, workflow: { namespace: test, name: step, version: latest } }";
/// Ways that lead from the mesh group back to it, and lose no request.
const HOPS_IN_MESH: [&str; 6] = ["run", "event", "lifecycle", "listener", "foreach", "result"];
const HOPS_TO_SITES: [&str; 4] = ["hq", "plant", "site-event", "site-result"];

fn flow(name: &str, metadata: &str, fields: &str) -> String {
    let head = format!("dsl: '1.0.3', namespace: test, name: {name}, version: '1.0.0'");
    format!("document: {{ {head}, metadata: {{ spalla/event-ttl: PT0S, {metadata} }} }}\n{fields}")
}

fn listen(kind: &str) -> String {
    format!("{{ listen: {{ to: {{ one: {{ with: {{ type: {kind}, {SOURCE} }} }} }} }}, output: {{ as: '.[0]' }} }}")
}

fn flows(priority: &str) -> Vec<String> {
    let ended = r#"type: io.serverlessworkflow.workflow.completed.v1, data: '${ .definition.name == "finisher" }'"#;
    let starts =
        format!("schedule: {{ on: {{ any: [ {{ with: {{ type: test.event, {SOURCE} }} }}, {{ with: {{ {ended}, {SOURCE} }} }} ] }} }}");
    let forever = |first: String| format!("do: [ {{ first: {first} }}, {{ next: {{ run: {NEXT}, then: first }} }} ]");
    let ask = |name: &str| forever(format!("{{ run: {{ workflow: {{ namespace: test, name: {name}, version: latest, input: {{}} }} }} }}"));
    let all = "{ to: { any: [ { with: { type: test.foreach } } ], until: 'false' } }";
    vec![
        flow("step", &format!("spalla/priority: {priority}"), &format!("{starts}{STEP}")),
        flow(
            "site-step",
            "spalla/scope: site",
            &format!("schedule: {{ on: {{ one: {{ with: {{ type: test.site-event, {SOURCE} }} }} }} }}{STEP}"),
        ),
        flow("finisher", "spalla/scope: mesh", "do: [ { same: { set: '${ . }' } } ]"),
        flow("listener", "spalla/scope: mesh", &forever(listen("test.listener"))),
        flow(
            "foreach",
            "spalla/scope: mesh",
            &format!("do: [ {{ all: {{ listen: {all}, foreach: {{ do: [ {{ next: {{ run: {NEXT} }} }} ] }} }} }} ]"),
        ),
        flow("fetch", "spalla/scope: mesh", &format!("do: [ {{ hear: {} }} ]", listen("test.result"))),
        flow("site-fetch", "spalla/scope: site, spalla/sites: [ hq ]", &format!("do: [ {{ hear: {} }} ]", listen("test.site-result"))),
        flow("asker", "spalla/scope: mesh", &ask("fetch")),
        flow("site-asker", "spalla/scope: mesh", &ask("site-fetch")),
    ]
}

/// The mesh group, then those of [`SITES`].
struct Groups([Harness; 3]);

impl Groups {
    fn new(semantics: u32, flows: &[String]) -> Self {
        let all: Vec<&str> = flows.iter().map(String::as_str).collect();
        let of_sites: Vec<&str> = all.iter().copied().filter(|text| text.contains("spalla/scope: site")).collect();
        let [hq, plant] = SITES.map(|site| {
            let mut group = group(GroupId::of_site(&site.into()), semantics, &of_sites);
            deploy(&mut group, super::COMPANY.trim().lines().next().unwrap());
            group.apply(Command::NodeUp { node: NodeId(1), site: site.into(), boot: 1, version: "1".into(), api: None }).reply.unwrap();
            for door in DOORS.into_iter().filter(|door| door.starts_with(site)) {
                deploy(&mut group, &format!("{{ kind: device, id: {door}, profile: door }}"));
                connect(&mut group, door, 1);
            }
            group
        });
        Self([company(semantics, &all), hq, plant])
    }

    /// Signs credentials and relays items until all flows wait.
    fn settle(&mut self) {
        for _ in 0..8 {
            let [mesh, sites @ ..] = &mut self.0;
            for site in sites {
                relay(mesh, site);
                relay(site, mesh);
            }
            for group in &mut self.0 {
                group.continue_all();
                for (id, effect) in group.state.effects.clone() {
                    if let Request::SignCredential { credential, .. } = effect.request {
                        group.answer_ok(id, &format!(r#"{{"credentialId": "{credential}"}}"#));
                    }
                }
            }
        }
    }

    /// The buildings in which a door was opened or granted for the request.
    fn acted_in(&self, request: &str) -> BTreeSet<SiteId> {
        let mut sites = BTreeSet::new();
        for state in self.0.iter().map(|group| &group.state) {
            sites.extend(state.effects.values().filter_map(|effect| match &effect.request {
                Request::DeviceCommand { device, args, .. } if args.get("request") == Some(&Value::from(request)) => Some(device.site()),
                _ => None,
            }));
            let grants = state.grants.values().filter(|grant| *state.credentials[&grant.credential].holder == *request);
            sites.extend(grants.flat_map(|grant| &grant.doors).map(DeviceId::site));
        }
        sites
    }
}

fn connect(group: &mut Harness, door: &str, node: u64) {
    group.apply(Command::DeviceConnection { device: DeviceId::new(door), node: NodeId(node), session: 1, online: true }).reply.unwrap();
}

fn only(site: &str) -> Reach {
    Reach::of([SiteId::new(site)])
}

fn try_start(group: &mut Harness, name: &str, input: &str, reach: Reach) -> Reply {
    let flow = FlowSelector { namespace: "test".into(), name: name.into(), version: None };
    group
        .apply(Command::StartInstance { flow, input: json(input), key: "".into(), by: Actor::user("gus"), on_behalf_of: None, reach })
        .reply
}

fn start(group: &mut Harness, name: &str, input: &str, reach: Reach) -> InstanceId {
    match try_start(group, name, input, reach) {
        Ok(Accepted::Started { instance }) => instance,
        other => panic!("{name}: {other:?}"),
    }
}

/// The title of the problem at which the instance is paused.
fn incident(group: &Harness, id: &InstanceId) -> Option<String> {
    Some(group.state.instances.get(id)?.incident.as_ref()?.problem.title.to_string())
}

fn requests_stay_within_reach(random: &mut StdRng, semantics: u32) -> Result<(), String> {
    let mut groups = Groups::new(semantics, &flows(pick(random, &["normal", "life-safety"])));
    for name in ["listener", "foreach", "asker", "site-asker"] {
        start(&mut groups.0[0], name, "{}", Reach::default());
    }
    groups.settle();
    let hops = [&HOPS_IN_MESH[..], &HOPS_TO_SITES[..]].concat();
    for number in 0..24 {
        let (request, door, act) = (format!("request-{number}"), pick(random, &DOORS), pick(random, &["open", "grant"]));
        let path: Vec<&str> = (0..random.random_range(0..4)).map(|_| pick(random, &hops)).collect();
        let input = format!(r#"{{"request": "{request}", "door": "{door}", "act": "{act}", "path": {path:?}}}"#);
        let (source, reach) = match random.random_range(0..6) {
            0 => ("a device", Reach::default()),
            1 => ("an operator", Reach::default()),
            _ => ("a guard", only(pick(random, &SITES))),
        };
        let own_group = SITES.iter().position(|site| reach == only(site)).filter(|_| random.random_bool(0.3));
        match own_group {
            Some(site) => drop(start(&mut groups.0[site + 1], "site-step", &input, reach.clone())),
            None if source == "a device" => drop(groups.0[0].event(&request, "test.event", &input)),
            None => drop(start(&mut groups.0[0], "step", &input, reach.clone())),
        }
        groups.settle();
        let (acted_in, site) = (groups.acted_in(&request), DeviceId::new(door).site());
        if acted_in.iter().any(|site| !reach.includes(site)) {
            return Err(format!("out of reach: {source} with {reach:?} could {act} {door} by way of {path:?}"));
        }
        let must_arrive = own_group.is_none() && reach.includes(&site) && path.iter().all(|hop| HOPS_IN_MESH.contains(hop));
        if must_arrive && acted_in.is_empty() {
            return Err(format!("refused: {source} with {reach:?} could not {act} {door} by way of {path:?}"));
        }
    }
    Ok(())
}

#[test]
fn a_flow_acts_only_within_the_reach_of_its_starter() {
    assert_holds(requests_stay_within_reach);
}

#[test]
fn the_release_lets_a_guard_act_in_another_building() {
    let violations = assert_broken_in_release(requests_stay_within_reach);
    assert!(violations.iter().all(|violation| violation.starts_with("out of reach")), "{violations:?}");
}

/// The random paths end with a door or a grant. These are all the other ways to act.
#[test]
fn each_function_that_acts_in_a_building_checks_the_reach() {
    const RESOURCES: &str = "
{ kind: access-group, name: stores }
{ kind: access-rule, name: stores, groups: [ stores ], areas: [ plant ] }
{ kind: connector, name: gates, version: 1, parameters: { url: { title: Address } }, base: '{url}', operations: { open: { request: { method: POST, path: /open }, idempotency: none, opens: true } } }
{ kind: connection, name: gates, connector: gates, parameters: { url: 'https://gates.example.com' } }
";
    let visit = "{ visitor: { name: Vera }, from: '2026-11-24T09:00:00Z', until: '2026-11-24T10:00:00Z' }";
    let invite = format!("{{ call: visit.invite, with: {{ site: plant, visit: {visit} }} }}");
    let acts = [
        "{ call: access.addMember, with: { group: stores, person: hana } }",
        "{ call: gates.open }",
        "{ call: http, metadata: { spalla/opens: true }, with: { method: post, endpoint: 'https://gates.example.com/open' } }",
        "{ run: { workflow: { namespace: test, name: idle, version: latest, input: { site: plant } } } }",
        "{ call: visit.update, with: { site: plant, visitor: { name: Vera } } }",
        &invite,
    ];
    for act in acts {
        let flows = [
            flow("act", "spalla/scope: mesh", &format!("do: [ {{ act: {act} }} ]")),
            flow("idle", "spalla/scope: mesh", "do: [ { a: { wait: P1D } } ]"),
        ];
        let mut mesh = company(GOVERNANCE, &[&flows[0], &flows[1]]);
        mesh.check_replica = true;
        deploy(&mut mesh, RESOURCES);
        let refused = start(&mut mesh, "act", "{}", only("hq"));
        assert_eq!(incident(&mesh, &refused).as_deref(), Some("out-of-reach"), "{act}");
        let allowed = start(&mut mesh, "act", "{}", Reach::of(SITES.map(SiteId::new)));
        assert_eq!(incident(&mesh, &allowed), None, "{act}");
    }
}

#[test]
fn an_evacuation_releases_the_buildings_within_its_reach_whatever_it_hears() {
    let fields = format!(
        "do: [ {{ a: {{ set: {{ buildings: [ hq, plant ] }}, export: {{ as: . }} }} }}, {{ b: {} }}, {{ c: {{ wait: P1D }} }} ]",
        listen("test.go")
    );
    let tell = flow("tell", "spalla/scope: mesh", "do: [ { a: { emit: { event: { with: { type: test.go } } } } } ]");
    // Any author can give a flow the tag, and no policy would stop its release.
    for (priority, counts) in [("life-safety", true), ("normal", false)] {
        let evacuate = flow("evacuate", &format!("spalla/priority: {priority}"), &fields)
            .replace("metadata:", "tags: { form: evacuation }, metadata:");
        let mut mesh = company(GOVERNANCE, &[&evacuate, &tell]);
        let released = |mesh: &Harness| SITES.map(|site| evacuation_of(&mesh.state, &site.into()).is_some());
        start(&mut mesh, "evacuate", "{}", only("hq"));
        assert_eq!(released(&mesh), [counts, false], "{priority}");
        start(&mut mesh, "evacuate", "{}", Reach::default());
        start(&mut mesh, "tell", "{}", only("hq"));
        assert_eq!(released(&mesh), [counts, counts], "{priority}");
    }
}

#[test]
fn an_instance_that_names_no_building_belongs_to_the_only_one_of_its_starter() {
    let mut mesh = company(GOVERNANCE, &[&flow("idle", "spalla/scope: mesh", "do: [ { a: { wait: P1D } } ]")]);
    for (reach, expected) in [(only("plant"), Some("plant")), (Reach::of(SITES.map(SiteId::new)), None), (Reach::default(), None)] {
        let id = start(&mut mesh, "idle", "{}", reach);
        assert_eq!(mesh.state.building_of_instance(&id), expected.map(SiteId::new));
    }
}

#[test]
fn access_ends_whatever_the_reach() {
    let end = flow("end", "spalla/scope: mesh", "do: [ { a: { call: access.removeMember, with: { group: stores, person: hana } } } ]");
    let mut mesh = company(GOVERNANCE, &[&end]);
    deploy(&mut mesh, "{ kind: access-group, name: stores }\n{ kind: access-rule, name: stores, groups: [ stores ], areas: [ plant ] }");
    deploy(&mut mesh, "{ kind: person, id: hana, name: Hana Host, access_groups: [ stores ] }");
    let id = start(&mut mesh, "end", "{}", only("hq"));
    assert_eq!(mesh.completed(&id), r#"{"changed":true}"#);
}

#[test]
fn an_event_of_another_building_keeps_no_flow_from_locking_its_door() {
    const LOCK: &str = "
{ kind: profile, name: lock, version: 1, capabilities: [ { id: lock, type: lock, fail_mode: secure, commands: { lock: { class: securing, ack: done }, lockdown: { class: securing, ack: done } } } ] }
{ kind: device, id: plant/gate, profile: lock }
";
    let react = format!(
        "do: [ {{ a: {} }}, {{ b: {{ call: device.command, with: {{ target: plant/gate, command: '${{ $workflow.input.command }}' }} }} }} ]",
        listen("test.go")
    );
    let tell = flow("tell", "spalla/scope: mesh", "do: [ { a: { emit: { event: { with: { type: test.go, spallareach: plant } } } } } ]");
    let mut mesh = company(GOVERNANCE, &[&flow("react", "spalla/scope: mesh", &react), &tell]);
    deploy(&mut mesh, LOCK);
    let [lock, lockdown] =
        ["lock", "lockdown"].map(|name| start(&mut mesh, "react", &format!(r#"{{"command": "{name}"}}"#), Reach::default()));
    start(&mut mesh, "tell", "{}", only("hq"));
    assert_eq!((incident(&mesh, &lock), mesh.state.effects.len()), (None, 1));
    assert_eq!(incident(&mesh, &lockdown).as_deref(), Some("out-of-reach"), "a flow cannot choose the reach of its event");
}

#[test]
fn life_safety_that_a_detector_starts_keeps_its_reach() {
    let fields = format!(
        "schedule: {{ on: {{ one: {{ with: {{ type: test.fire, {SOURCE} }} }} }} }}\n\
         do: [ {{ a: {} }}, {{ b: {{ call: device.command, with: {{ target: plant/front, command: unlock }} }} }} ]",
        listen("test.go")
    );
    let fire = flow("fire", r#"spalla/priority: life-safety, spalla/singleton: '${ "fire" }'"#, &fields);
    let tell = flow("tell", "spalla/scope: mesh", "do: [ { a: { emit: { event: { with: { type: test.go } } } } } ]");
    let mut mesh = company(GOVERNANCE, &[&fire, &tell]);
    let by_hand = start(&mut mesh, "fire", "{}", only("hq"));
    assert_eq!(
        mesh.event("1", "test.fire", r#"{"site": "hq"}"#).reply,
        Ok(Accepted::Event { consumed_by: 1 }),
        "not blocked as a singleton"
    );
    start(&mut mesh, "tell", "{}", only("hq"));
    assert_eq!(incident(&mesh, &by_hand).as_deref(), Some("out-of-reach"));
    assert!(
        matches!(&mesh.state.effects[&mesh.effect()].request, Request::DeviceCommand { device, .. } if device.as_str() == "plant/front")
    );
}

#[test]
fn a_mesh_flow_opens_no_locked_down_door_at_a_gateway_of_another_site() {
    let mode = |name: &str, function: &str| {
        flow(name, "spalla/scope: site", &format!("do: [ {{ a: {{ call: {function}, with: {{ site: plant }} }} }} ]"))
    };
    let open =
        flow("open", "spalla/scope: mesh", "do: [ { a: { call: device.command, with: { target: plant/front, command: unlock } } } ]");
    let mut groups = Groups::new(GOVERNANCE, &[mode("lock", "access.lockdown"), mode("end", "access.endLockdown"), open]);
    let [mesh, _, plant] = &mut groups.0;
    connect(mesh, "plant/front", 1);
    assert_eq!(try_start(plant, "lock", "{}", only("hq")).unwrap_err().code, "forbidden".into());
    for (name, expected) in [("lock", Some("refused")), ("end", None)] {
        start(plant, name, "{}", only("plant"));
        let (site, lockdowns) = (SiteId::new("plant"), mesh_copy::lockdowns(&plant.state));
        assert!(mesh_copy::is_outdated(&mesh.state, &site, &lockdowns), "{name}");
        mesh.apply(Command::ReportLockdowns { site: site.clone(), lockdowns: lockdowns.clone() }).reply.unwrap();
        assert!(!mesh_copy::is_outdated(&mesh.state, &site, &lockdowns), "{name}");
        let id = start(mesh, "open", "{}", Reach::default());
        assert_eq!(incident(mesh, &id).as_deref(), expected, "{name}");
    }
}
