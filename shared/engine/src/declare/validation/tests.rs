use super::*;
use crate::fixture::test_state;
use crate::{Accepted, ApplyOutput, Entry, apply};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{AntiPassback, Area, Client, Device, FlowDocument, PassbackRule, Pool, Unit, WhenUnreachable};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;

fn pool(units: &[&str]) -> Resource {
    let units = units.iter().map(|name| Unit { name: (*name).into(), attributes: BTreeMap::new(), capacity: None }).collect();
    Resource::Pool(Pool { name: "parking".into(), title: None, site: None, schedule: None, units })
}

fn flow(version: &str, hours: u32) -> Resource {
    let text = format!(
        r#"{{"document":{{"dsl":"1.0.3","namespace":"test","name":"nap","version":"{version}"}},"do":[{{"sleep":{{"wait":{{"hours":{hours}}}}}}}]}}"#
    );
    Resource::Flow(FlowDocument::new(Value::from_json(&text).unwrap()))
}

fn device(id: &str, profile: &str, opens: Option<&str>) -> Resource {
    let password_hash = Some("$argon2id$secret".into());
    Resource::Device(Device { profile: profile.into(), opens: opens.map(DeviceId::new), password_hash, ..Device::new(id.into()) })
}

fn area(doors: &[&str]) -> Resource {
    Resource::Area(Area { name: "gate".into(), doors: doors.iter().map(DeviceId::new).collect(), ..Area::default() })
}

fn apply_command(state: &mut State, command: Command) -> ApplyOutput {
    apply(state, &Entry { index: state.applied + 1, at: Timestamp(0), command })
}

/// Validates and applies; returns the titles of what changed.
fn declare(state: &mut State, resources: &[Resource]) -> Result<Vec<String>, String> {
    let reply = deploy(state, resources.to_vec(), Actor::system()).and_then(|command| apply_command(state, command).reply);
    match reply {
        Ok(Accepted::Deployed { changed }) => Ok(changed.iter().map(ToString::to_string).collect()),
        Ok(other) => panic!("{other:?}"),
        Err(rejection) => Err(format!("{}: {rejection}", rejection.code)),
    }
}

#[test]
fn deploy_declares_all_resources_or_none() {
    let mut state = test_state();
    for (resources, rejection) in [
        (vec![pool(&["p1"]), device("hq/x", "nothing", None)], "invalid: device hq/x: there is no profile `nothing`"),
        (vec![pool(&["p1"]), device("hq/x/y", "door", None)], "invalid: device hq/x/y: the id must have the form `site/name`"),
        (vec![pool(&["p1"]), device("hq/x", "reader", Some("hq/z"))], "invalid: device hq/x: `opens` names `hq/z`, which is not"),
        (vec![pool(&["p1"]), area(&["hq/z"])], "invalid: area gate: door `hq/z` is not a declared device"),
        (vec![pool(&["p1", "p1"])], "invalid: pool parking: every unit needs a name of its own"),
        (vec![pool(&["p1"]), pool(&["p2"])], "conflict: pool parking is declared twice"),
    ] {
        let result = declare(&mut state, &resources).unwrap_err();
        assert!(result.starts_with(rejection), "{result}");
    }
    assert!(state.pools.is_empty());
    // Resources may refer to others of the same deploy, in any order.
    let good = [area(&["hq/z"]), device("hq/x", "reader", Some("hq/z")), device("hq/z", "door", None), pool(&["p1"])];
    assert_eq!(declare(&mut state, &good), Ok(["area gate", "device hq/x", "device hq/z", "pool parking"].map(str::to_owned).into()));
    assert_eq!(declare(&mut state, &good), Ok(Vec::new()), "equal resources change nothing");
    assert!(state.outbox.items.iter().all(|item| !item.event.data.to_json().contains("argon2")));
}

/// Two people deploy at the same time: the second deploy was validated without the first.
#[test]
fn deploy_validated_against_an_older_state_is_rejected() {
    let mut state = test_state();
    let first = deploy(&state, vec![pool(&["p1"])], Actor::system()).unwrap();
    let second = deploy(&state, vec![pool(&["p2"])], Actor::system()).unwrap();
    assert!(apply_command(&mut state, first).reply.is_ok());
    assert_eq!(&*apply_command(&mut state, second).reply.unwrap_err().code, "stale");
    assert!(state.pools["parking"].pool.units.iter().any(|unit| &*unit.name == "p1"));
}

#[test]
fn deploy_that_needs_newer_semantics_is_rejected_until_they_are_in_force() {
    let mut state = test_state();
    let Ok(Command::Deploy { resources, mut checked, by }) = deploy(&state, vec![flow("1.0.0", 1)], Actor::system()) else { panic!() };
    checked.semantics = BASELINE + 1;
    let command = Command::Deploy { resources, checked, by };
    let rejection = apply_command(&mut state, command.clone()).reply.unwrap_err();
    assert!(&*rejection.code == "unsupported" && rejection.message.contains("upgrade all gateways"), "{rejection:?}");
    state.semantics = BASELINE + 1;
    assert!(apply_command(&mut state, command).reply.is_ok());
}

/// A build with stricter lints must apply what an older build accepted, and start on a snapshot that contains it.
#[test]
fn apply_does_not_repeat_the_checks_of_the_proposer() {
    let mut state = test_state();
    let waits_in_loop = r#"{"document":{"dsl":"1.0.3","namespace":"test","name":"old","version":"1.0.0","metadata":{"spalla/priority":"life-safety"}},
        "do":[{"each":{"for":{"in":"${ [1, 2] }"},"do":[{"nap":{"wait":{"seconds":5}}}]}}]}"#;
    let document = Value::from_json(waits_in_loop).unwrap();
    let resources = vec![Resource::Flow(FlowDocument::new(document))];
    assert!(deploy(&state, resources.clone(), Actor::system()).is_err(), "this build would not propose it");
    let checked = Checked { semantics: BASELINE, declared_index: state.declared_index };
    assert!(apply_command(&mut state, Command::Deploy { resources, checked, by: Actor::system() }).reply.is_ok());
    assert_eq!(state.check_supported(BASELINE), Ok(()));
    assert_eq!(state.rebuild_plans(BASELINE), Ok(()));
}

#[test]
fn gateway_stops_if_it_cannot_run_a_deployed_flow() {
    let mut state = test_state();
    state.plans.clear();
    let document =
        Value::from_json(r#"{"document":{"namespace":"test","name":"new","version":"1.0.0"},"do":[{"a":{"dance":{}}}]}"#).unwrap();
    let checked = Checked { semantics: BASELINE, declared_index: state.declared_index };
    let command = Command::Deploy { resources: vec![Resource::Flow(FlowDocument::new(document))], checked, by: Actor::system() };
    assert!(apply_command(&mut state, command).reply.is_ok());
    let reason = state.check_supported(BASELINE).unwrap_err();
    assert!(reason.contains("test/new:1.0.0") && reason.contains("install"), "{reason}");
}

#[test]
fn device_and_client_keep_their_password_if_a_deploy_has_none() {
    let mut state = test_state();
    let Resource::Device(with) = device("hq/x", "door", None) else { unreachable!() };
    let titled = |title: &str, password_hash: Option<&str>| {
        Resource::Device(Device { title: title.into(), password_hash: password_hash.map(Arc::from), ..with.clone() })
    };
    let hash = |state: &State| state.devices[&DeviceId::new("hq/x")].device.password_hash.clone();
    declare(&mut state, &[titled("", Some("old"))]).unwrap();
    assert_eq!(declare(&mut state, &[titled("", None)]), Ok(Vec::new()));
    assert_eq!(declare(&mut state, &[titled("new", None)]), Ok(vec!["device hq/x".into()]));
    assert_eq!(hash(&state).as_deref(), Some("old"));
    declare(&mut state, &[titled("new", Some("next"))]).unwrap();
    assert_eq!(hash(&state).as_deref(), Some("next"));

    let client = |password_hash: Option<&str>, title: &str| {
        Resource::Client(Client {
            name: "board".into(),
            title: title.into(),
            password_hash: password_hash.map(Arc::from),
            ..Client::default()
        })
    };
    declare(&mut state, &[client(Some("old"), "")]).unwrap();
    declare(&mut state, &[client(None, "Dashboard")]).unwrap();
    assert_eq!(state.clients["board"].password_hash.as_deref(), Some("old"));
}

#[test]
fn client_cannot_be_allowed_to_command_devices_that_open_something() {
    let mut state = test_state();
    let Resource::Device(lock) = device("hq/x", "door", None) else { unreachable!() };
    declare(&mut state, &[Resource::Device(Device { groups: vec!["mine".into()], ..lock }), device("hq/r", "reader", None)]).unwrap();
    let client = |commands: &[&str], publish_as: &[&str]| {
        let list = |ids: &[&str]| ids.iter().map(|id| Arc::from(*id)).collect();
        Resource::Client(Client { name: "board".into(), commands: list(commands), publish_as: list(publish_as), ..Client::default() })
    };
    let opens = "invalid: client board: `commands` covers `hq/x`, which can open something: only flows and grants may do that";
    for (commands, publish_as, rejection) in [
        (&["hq/x"][..], &[][..], opens),
        (&["group:mine"], &[], opens),
        (&["hq/none"], &[], "invalid: client board: `hq/none` is not a declared device"),
        (&[], &["hq/none"], "invalid: client board: `hq/none` is not a declared device"),
    ] {
        assert_eq!(declare(&mut state, &[client(commands, publish_as)]), Err(rejection.into()));
    }
    declare(&mut state, &[client(&["hq/r"], &["hq/x"])]).unwrap();
    let bad = Client { name: "board".into(), publish: vec!["spalla/#".into()], ..Client::default() };
    assert!(declare(&mut state, &[Resource::Client(bad)]).is_err_and(|error| error.contains("publish: ")));
}

#[test]
fn area_with_anti_passback_lists_doors_and_not_readers() {
    let mut state = test_state();
    declare(&mut state, &[device("hq/z", "door", None), device("hq/r", "reader", Some("hq/z"))]).unwrap();
    let area = |door: &str| {
        let rule = AntiPassback { rule: PassbackRule::Hard, when_unreachable: WhenUnreachable::Deny };
        Resource::Area(Area { name: "floor".into(), doors: vec![door.into()], anti_passback: Some(rule), ..Area::default() })
    };
    assert!(declare(&mut state, &[area("hq/r")]).is_err_and(|error| error.contains("list the doors")));
    assert!(declare(&mut state, &[area("hq/z")]).is_ok());
}

#[test]
fn flow_version_keeps_its_content() {
    let mut state = test_state();
    assert_eq!(declare(&mut state, &[flow("1.10.0", 1)]), Ok(vec!["flow test/nap:1.10.0".into()]));
    assert_eq!(declare(&mut state, &[flow("1.10.0", 1), flow("1.9.0", 1)]), Ok(vec!["flow test/nap:1.9.0".into()]));
    let conflict = declare(&mut state, &[flow("1.10.0", 2)]);
    assert!(
        conflict.as_ref().is_err_and(|error| error.starts_with("conflict: flow test/nap:1.10.0: this version is already")),
        "{conflict:?}"
    );
    let enabled: Vec<(&str, bool)> = state.flows.iter().map(|(key, flow)| (&*key.version, flow.enabled)).collect();
    assert_eq!(enabled, [("1.10.0", true), ("1.9.0", true)]);
    let broken = Resource::Flow(FlowDocument::new(Value::from_json(r#"{"document":{}}"#).unwrap()));
    assert!(declare(&mut state, &[broken]).is_err_and(|error| error.starts_with("invalid: ")));
}

#[test]
fn door_declares_how_people_leave_without_software() {
    let mut state = test_state();
    let lock = |name: &str, fail_mode: &str| {
        format!(
            "kind: profile\nname: {name}\nversion: 1\ncapabilities:\n  - id: lock\n    type: lock\n    fail_mode: {fail_mode}\n    state: {{ open: {{}} }}\n    \
             commands: {{ unlock: {{ class: opening, bound: {{ device: {{ pulse_ms: 3000 }} }}, ack: done }} }}\n"
        )
    };
    let mut apply = |text: &str| declare(&mut state, &spalla_shared::resource::read(text).expect("a valid file"));
    apply(&lock("maglock", "safe")).unwrap();
    apply(&lock("strike", "secure")).unwrap();
    let door = |id: &str, profile: &str, egress: &str| format!("kind: device\nid: hq/{id}\nprofile: {profile}\n{egress}\n");
    assert!(apply(&door("a", "strike", "egress: wired")).is_err_and(|error| error.contains("stays locked without power")));
    apply(&door("a", "strike", "egress: mechanical")).unwrap();
    apply(&door("b", "maglock", "")).unwrap();
    let trap = "kind: area\nname: trap\ndoors: [ hq/a, hq/b ]\ninterlock: true\n";
    assert!(apply(trap).is_err_and(|error| error.contains("trap people between two doors")));
    apply(&door("b", "maglock", "egress: wired")).unwrap();
    apply(trap).unwrap();
    assert!(
        apply(&door("b", "maglock", "")).is_err_and(|error| error.contains("trap people")),
        "it cannot be removed while the interlock needs it"
    );
}

#[test]
fn client_cannot_publish_commands_that_open_something() {
    let text = "kind: profile\nname: relay\nversion: 1\ncapabilities:\n  - id: lock\n    type: lock\n    fail_mode: secure\n    commands:\n\
                \x20     open: { class: opening, bound: { device: { pulse_ms: 3000 } }, ack: none }\n\
                convention:\n  commands:\n    open: { publish: { topic: 'a/{name}/set', payload: '\"ON\"' }, bounded_by: { setting: timer } }\n\
                ---\nkind: device\nid: hq/gate\nprofile: relay\n";
    let mut state = test_state();
    declare(&mut state, &spalla_shared::resource::read(text).unwrap()).unwrap();
    let client = |topic: &str| Resource::Client(Client { name: "board".into(), publish: vec![topic.into()], ..Client::default() });
    for topic in ["a/gate/set", "a/gate/set/state"] {
        let error = declare(&mut state, &[client(topic)]).unwrap_err();
        assert!(error.contains("which opens `hq/gate`"), "{error}");
    }
    declare(&mut state, &[client("a/lamp/set")]).unwrap();
}
