//! The buttons for doors, with every kind of flow that a company can attach to them.

use super::building::{Building, DOOR, file};
use crate::command::{Accepted, AddedFlow, Command, Press};
use crate::doors::modes::DoorMode::{LockedDown, Normal};
use crate::emergencies::buttons::{Choice, Progress};
use crate::record::RecordBody;
use crate::tests::harness::json;
use spalla_shared::flow::button::Button;
use spalla_shared::flow::plan::Scope;
use spalla_shared::id::Actor;

const POLICY: &str = "{ kind: policy, name: end, mode: enforce, applies_to: { actions: [ end-lockdown ] },
  require: { approval: { by: [ 'role:guard' ], people: 2 } } }";
const SITE: &str = "spalla/scope: site, spalla/permission: lockdown";
const STATED: &str = "spalla/scope: site, spalla/permission: lockdown, spalla/effects: []";
const NOTHING: &str = "{ nothing: { set: { a: 1 } } }";
const TASK: &str = "{ check: { call: human.task, with: { to: 'role:guard', title: Checklist } } }";
const APPROVAL: &str = "{ ask: { call: human.approval, with: { to: 'role:guard', question: Sure?, quorum: 2 } } }";

fn flow(form: &str, metadata: &str, tasks: &str) -> String {
    let head = format!("dsl: '1.0.3', namespace: test, name: own, version: '1.0.0', tags: {{ form: {form} }}, metadata: {{ {metadata} }}");
    format!("document: {{ {head} }}\ndo: [ {tasks} ]")
}

/// The task with which a flow does what the button does. `keys` go before its call, and `arguments` after its own.
fn action(button: Button, keys: &str, arguments: &str) -> String {
    let (function, with) = match button {
        Button::Lockdown => ("access.lockdown", "site: hq"),
        Button::EndLockdown => ("access.endLockdown", "site: hq"),
        Button::OpenForResponders => ("device.command", "target: hq/door-1, command: open, responders: true"),
        Button::OpenDoor => ("device.command", "target: hq/door-1, command: open"),
    };
    format!("{{ act: {{ {keys}call: {function}, with: {{ {with}{arguments} }} }} }}")
}

fn ready_flow(button: Button) -> String {
    file(&format!("config/site-flows/{}.yaml", button.form()))
}

/// What a company can have deployed, by name.
fn deployments(button: Button) -> Vec<(&'static str, String)> {
    let own = |metadata: &str, tasks: &str| flow(button.form(), metadata, tasks);
    let act = action(button, "", "");
    let typo = match button {
        Button::Lockdown | Button::EndLockdown => action(button, "", ", area: lobbby"),
        Button::OpenForResponders | Button::OpenDoor => act.replace("door-1", "dor-1"),
    };
    let mut all = vec![
        ("nothing", "{ kind: person, id: cem }".to_owned()),
        ("the action", own(STATED, &act)),
        ("the action, then a task", own(STATED, &format!("{act}, {TASK}"))),
        ("a typo", own(STATED, &typo)),
        ("a condition", own(STATED, &action(button, "if: '.reason == \"intruder\"', ", ""))),
        ("only a task", own(STATED, TASK)),
        ("only a task, with implied effects", own(SITE, TASK)),
        ("an end at once", own(STATED, NOTHING)),
        ("an end at once, with implied effects", own(SITE, NOTHING)),
        ("the scope of the mesh", own("spalla/effects: []", TASK)),
        ("another building", own(&format!("{STATED}, spalla/sites: [ plant ]"), &format!("{APPROVAL}, {act}"))),
        ("another input", format!("{}\ninput: {{ schema: {{ document: {{ type: object, required: [ level ] }} }} }}", own(STATED, &act))),
        ("a copy of the ready flow", ready_flow(button).replace("namespace: spalla", "namespace: test")),
    ];
    if button == Button::Lockdown {
        all.push(("a task first", own(STATED, &format!("{TASK}, {act}"))));
        all.push(("an approval first", own(STATED, &format!("{APPROVAL}, {act}"))));
        let released = file("tests/baseline/2/config/site-flows/lockdown.yaml");
        all.push(("a copy of the first release", released.replace("namespace: spalla", "namespace: test")));
        let command = "{ shut: { call: device.command, with: { target: hq/door-1, command: lockdown } } }";
        all.push(("a command, then a task, with implied effects", own(SITE, &format!("{command}, {TASK}"))));
    }
    if button != Button::OpenDoor {
        all.push(("the ready flow switched off", format!("{{ kind: settings, flow: {}, enabled: false }}", button.ready_flow())));
    }
    all
}

/// As a gateway does it. The state of the building stands in for that of the mesh group.
fn press(building: &mut Building, button: Button) -> Option<Progress> {
    let text = r#"{"site":"hq","door":"hq/door-1","command":"open","reason":"A threat"}"#;
    let input = json(text);
    let ready = spalla_shared::flow::check(&ready_flow(button)).unwrap().document;
    let instance = match building.group.state.choose_flows_of_button(button, &"hq".into(), &ready, &input) {
        Choice::BuiltIn { document, added } => {
            let at_site = added.iter().filter(|plan| plan.scope == Scope::Site);
            let press = Press {
                button,
                built_in: Some(document),
                added: at_site.map(|plan| AddedFlow { flow: plan.key.clone(), input: input.clone() }).collect(),
                input: input.clone(),
                key: building.group.state.applied.to_string().into(),
                by: Actor::user("gus"),
                on_behalf_of: None,
                reach: Default::default(),
            };
            let accepted = building.apply(Command::Press(Box::new(press.clone())));
            let (Accepted::Started { instance } | Accepted::PartlyStarted { instance: Some(instance), .. }) = accepted else {
                panic!("no instance")
            };
            let repeated = building.apply(Command::Press(Box::new(press)));
            assert_eq!(repeated, Accepted::Started { instance: instance.clone() }, "a repeated request starts nothing");
            instance
        }
        Choice::Only(flow) => building.start(&flow.full_name(), text),
        Choice::SwitchedOff => return None,
    };
    let state = &building.group.state;
    state.progress_of_button(button, &input, state.instance(&instance).map(|instance| &**instance))
}

fn count_openings(building: &mut Building) -> usize {
    building.take_commands().iter().filter(|command| *command == "open").count()
}

#[test]
fn every_button_acts_once_whatever_flows_are_deployed() {
    for attached_to in Button::ALL {
        for (name, deployment) in deployments(attached_to) {
            let case = format!("{attached_to:?} with {name}");
            let mut building = Building::new("turnstile");
            building.declare(&deployment);
            press(&mut building, Button::OpenDoor);
            assert_eq!(count_openings(&mut building), 1, "{case}");
            building.wait_s(30);
            assert_eq!(press(&mut building, Button::Lockdown), Some(Progress::Reached), "{case}");
            building.wait_s(30);
            assert_eq!(building.present("reader", "visitor"), "lockdown", "{case}");
            press(&mut building, Button::OpenForResponders);
            assert_eq!((count_openings(&mut building), building.door(DOOR).0), (1, LockedDown), "{case}");
            building.wait_s(30);
            assert_eq!(press(&mut building, Button::EndLockdown), Some(Progress::Reached), "{case}");
            building.wait_s(30);
            assert_eq!(building.door(DOOR), (Normal, None), "{case}");
            assert_eq!(building.present("reader", "visitor"), "granted", "{case}");

            let is_own = |record: &RecordBody| matches!(record, RecordBody::InstanceStarted { flow, .. } if &*flow.namespace == "test");
            let cannot_run = ["nothing", "the scope of the mesh", "another building", "another input", "the ready flow switched off"];
            assert_eq!(building.group.records.iter().any(is_own), !cannot_run.contains(&name), "{case}");
        }
    }
}

#[test]
fn the_buttons_for_emergencies_need_no_deployed_flow() {
    let mut building = Building::with_flows("turnstile", &[]);
    press(&mut building, Button::OpenDoor);
    assert_eq!(count_openings(&mut building), 0, "a company can do without opening by hand");
    assert_eq!(press(&mut building, Button::Lockdown), Some(Progress::Reached));
    building.restart_gateway();
    building.connect(DOOR);
    press(&mut building, Button::OpenForResponders);
    assert_eq!(count_openings(&mut building), 1);
    assert_eq!(press(&mut building, Button::EndLockdown), Some(Progress::Reached));
    assert!(building.group.state.current_flows.is_empty(), "nothing else can start a built-in flow");
}

#[test]
fn a_policy_holds_the_end_back_whoever_holds_the_lockdown() {
    for attached_to in [Button::Lockdown, Button::EndLockdown] {
        // The holder of the first of these asks a question of its own, which this test would answer instead.
        for (name, deployment) in deployments(attached_to).into_iter().filter(|(name, _)| *name != "an approval first") {
            for is_started_by_name in [false, true] {
                let case = format!("{attached_to:?} with {name}, by name: {is_started_by_name}");
                let mut building = Building::new("turnstile");
                building.declare(&format!("{POLICY}\n---\n{deployment}"));
                if is_started_by_name && attached_to == Button::Lockdown && name.contains("task") {
                    building.start("test/own", "{}");
                }
                if building.summary().lockdowns.is_empty() {
                    press(&mut building, Button::Lockdown);
                }
                building.wait_s(30);
                assert!(matches!(press(&mut building, Button::EndLockdown), Some(Progress::Waiting { .. })), "{case}");
                assert_eq!(building.present("reader", "visitor"), "lockdown", "{case}");
                building.vote("approve");
                building.wait_s(30);
                assert_eq!(building.present("reader", "visitor"), "granted", "{case}");
            }
        }
    }
}

#[test]
fn the_end_takes_a_lockdown_from_a_flow_that_waits_for_something_else() {
    let holders = [flow("drill", STATED, &format!("{}, {TASK}", action(Button::Lockdown, "", ""))), flow("lockdown", SITE, TASK)];
    for holder in holders {
        let mut building = Building::new("turnstile");
        building.declare(&holder);
        let instance = building.start("test/own", "{}");
        assert_eq!(building.door(DOOR).0, LockedDown);
        assert_eq!(press(&mut building, Button::EndLockdown), Some(Progress::Reached), "{holder}");
        assert_eq!(building.door(DOOR), (Normal, None), "{holder}");
        assert!(building.group.state.has_instance(&instance), "its other tasks remain");
    }
}

#[test]
fn no_button_lets_people_in_without_the_approval_that_a_flow_asks_for() {
    for button in [Button::EndLockdown, Button::OpenForResponders, Button::OpenDoor] {
        let mut building = Building::new("turnstile");
        building.declare(&flow(button.form(), STATED, &format!("{APPROVAL}, {}", action(button, "", ""))));
        if button != Button::OpenDoor {
            press(&mut building, Button::Lockdown);
        }
        let has_acted = |building: &mut Building| match button {
            Button::EndLockdown => building.summary().lockdowns.is_empty(),
            _ => count_openings(building) == 1,
        };
        let progress = press(&mut building, button);
        assert_eq!(matches!(progress, Some(Progress::Waiting { .. })), button == Button::EndLockdown);
        assert!(!has_acted(&mut building), "{button:?}");
        building.vote("approve");
        assert!(has_acted(&mut building), "{button:?}");
    }

    let request = "{ request: { listen: { to: { one: { with: { type: spalla.site.lockdown-ended } } } } } }";
    let lock = action(Button::Lockdown, "", "").replace("act:", "lock:");
    let tasks = format!("{lock}, {request}, {{ pause: {{ wait: PT5S }} }}, {APPROVAL}, {}", action(Button::EndLockdown, "", ""));
    let mut building = Building::new("turnstile");
    building.declare(&flow("lockdown", STATED, &tasks));
    press(&mut building, Button::Lockdown);
    assert!(matches!(press(&mut building, Button::EndLockdown), Some(Progress::Waiting { .. })), "the holder asks before the end");
    building.wait_s(10);
    building.vote("approve");
    assert_eq!(building.door(DOOR).0, Normal);

    let mut building = Building::new("turnstile");
    let of_own_flows = POLICY.replace("applies_to: {", "applies_to: { flows: [ 'test/*' ],");
    building.declare(&format!("{of_own_flows}\n---\n{}", flow("end-lockdown", STATED, &action(Button::EndLockdown, "", ""))));
    press(&mut building, Button::Lockdown);
    assert!(matches!(press(&mut building, Button::EndLockdown), Some(Progress::Failed(Some(_)))), "a policy names only that flow");
}
