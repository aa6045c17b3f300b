use crate::ApplyOutput;
use crate::command::{Accepted, ChangeCommand, Checked, Command, FlowAction, WorkItemAction};
use crate::declare::change_control::required_approvals;
use crate::fixture::test_state;
use crate::state::pending_change::Change;
use crate::tests::harness::{Harness, named};
use spalla_shared::id::Actor;
use spalla_shared::resource;
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::semantics::BASELINE;

const FOUR_EYES: &str = "
kind: policy
name: four-eyes
mode: enforce
applies_to: { actions: [ change ] }
require: { approval: { by: [ 'role:guard' ], people: PEOPLE } }
";
const FIRE: &str = "do: [ { open: { call: device.command, with: { target: 'group:doors', command: release } } } ]";

fn with_control(people: u32) -> Harness {
    let mut state = test_state();
    state.plans.clear();
    let fire = named("fire", FIRE).replace("version: '1.0.0'", "version: '1.0.0', metadata: { spalla/priority: life-safety }");
    let mut harness = Harness::of(state, &[&fire, &named("other", FIRE)]);
    let policy = resource::read(&FOUR_EYES.replace("PEOPLE", &people.to_string())).unwrap();
    harness.apply(crate::declare::validation::deploy(&harness.state, policy, Actor::system()).unwrap()).reply.unwrap();
    harness
}

fn resources(text: &str) -> Change {
    Change::Resources(resource::read(text).unwrap_or_else(|errors| panic!("{errors:?}")))
}

fn checked(harness: &Harness) -> Checked {
    Checked { semantics: BASELINE, declared_index: harness.state.declared_index }
}

fn propose(harness: &mut Harness, text: &str, by: &str) -> ApplyOutput {
    let change = resources(text);
    let approvals = required_approvals(&harness.state, &change, PolicyMode::Enforce);
    let command = ChangeCommand::Propose { change, checked: checked(harness), by: by.into(), reason: "".into(), approvals };
    harness.apply(Command::Change(command))
}

fn vote(harness: &mut Harness, by: &str, choice: &str) -> Result<Accepted, String> {
    let id = harness.state.work_items.keys().next().expect("a work item").clone();
    let action = WorkItemAction::DecideChange { choice: choice.into(), comment: None, checked: checked(harness) };
    let command = Command::WorkItem { id, action, by: Actor::new(format!("user:{by}")), key: format!("{by}{choice}").into() };
    harness.apply(command).reply.map_err(|rejection| rejection.code.to_string())
}

#[test]
fn policies_permissions_and_life_safety_flows_need_approval() {
    let harness = with_control(1);
    let other = named("other", FIRE).replace("1.0.0", "1.0.1");
    let mild = named("fire", FIRE).replace("1.0.0", "1.0.1");
    for (text, needed) in [
        ("{ kind: person, id: anna, roles: [ guard ], name: Anna }", false),
        ("{ kind: person, id: cem, roles: [ guard ] }", true),
        ("{ kind: role, name: guard, allows: [ view ] }", true),
        ("{ kind: policy, name: p, applies_to: { actions: [ grant ] }, require: { maximum_validity: PT1H } }", true),
        ("{ kind: area, name: main, doors: [ hq/door-2 ] }", false),
        (&other, false),
        // The new version is not for life safety any more.
        (&mild, true),
    ] {
        let approvals = required_approvals(&harness.state, &resources(text), PolicyMode::Enforce);
        assert_eq!(!approvals.is_empty(), needed, "{text}");
    }
    for (name, action, needed) in
        [("fire", FlowAction::Disable, true), ("fire", FlowAction::Enable, false), ("other", FlowAction::Remove, false)]
    {
        let flow = crate::fixture::key(name);
        let approvals = required_approvals(&harness.state, &Change::Flow { flow, action }, PolicyMode::Enforce);
        assert_eq!(!approvals.is_empty(), needed, "{name} {action:?}");
    }
}

#[test]
fn a_change_takes_effect_with_the_last_approval() {
    let mut harness = with_control(2);
    let promotion = "{ kind: person, id: cem, roles: [ guard ] }";
    assert!(matches!(propose(&mut harness, promotion, "user:anna").reply, Ok(Accepted::ChangePending { .. })));
    assert_eq!(vote(&mut harness, "anna", "approve").unwrap_err(), "forbidden", "the proposer has no vote");
    assert_eq!(vote(&mut harness, "cem", "approve").unwrap_err(), "forbidden", "Cem is no guard yet");
    assert_eq!(vote(&mut harness, "ben", "approve"), Ok(Accepted::Applied));
    assert_eq!(vote(&mut harness, "ben", "approve"), Ok(Accepted::Duplicate));
    assert!(harness.state.people["cem"].roles.is_empty());
    harness
        .state
        .people
        .insert("dora".into(), spalla_shared::resource::Person { id: "dora".into(), roles: vec!["guard".into()], ..Default::default() });
    let accepted = vote(&mut harness, "dora", "approve");
    assert!(matches!(accepted, Ok(Accepted::Deployed { .. })), "{accepted:?}");
    assert_eq!(harness.state.people["cem"].roles, ["guard".into()]);
    assert!(harness.state.pending_changes.is_empty() && harness.state.work_items.is_empty());
}

#[test]
fn a_rejected_or_withdrawn_change_leaves_nothing() {
    for by in ["ben", "anna"] {
        let mut harness = with_control(1);
        propose(&mut harness, "{ kind: person, id: cem, roles: [ guard ] }", "user:anna").reply.unwrap();
        vote(&mut harness, by, "reject").unwrap();
        assert!(harness.state.people["cem"].roles.is_empty(), "{by}");
        assert!(harness.state.pending_changes.is_empty() && harness.state.work_items.is_empty(), "{by}");
    }
}

#[test]
fn an_approval_for_an_older_state_must_be_repeated() {
    let mut harness = with_control(1);
    propose(&mut harness, "{ kind: person, id: cem, roles: [ guard ] }", "user:anna").reply.unwrap();
    let id = harness.state.work_items.keys().next().unwrap().clone();
    let old = Checked { declared_index: harness.state.declared_index - 1, ..checked(&harness) };
    let action = WorkItemAction::DecideChange { choice: "approve".into(), comment: None, checked: old };
    let command = Command::WorkItem { id: id.clone(), action, by: "user:ben".into(), key: "old".into() };
    assert_eq!(&*harness.apply(command).reply.unwrap_err().code, "stale");
    // A plain vote would not be validated.
    let action = WorkItemAction::Choose { choice: "approve".into(), comment: None };
    assert!(harness.apply(Command::WorkItem { id, action, by: "user:ben".into(), key: "plain".into() }).reply.is_err());
    assert!(vote(&mut harness, "ben", "approve").is_ok());
}

#[test]
fn an_emergency_change_takes_effect_at_once_and_waits_for_a_review() {
    let mut harness = with_control(2);
    let change = resources("{ kind: person, id: cem, roles: [ guard ] }");
    let approvals = required_approvals(&harness.state, &change, PolicyMode::Enforce);
    let command =
        ChangeCommand::Override { change, checked: checked(&harness), by: "user:anna".into(), reason: "Ben is ill".into(), approvals };
    assert!(matches!(harness.apply(Command::Change(command)).reply, Ok(Accepted::Deployed { .. })));
    assert_eq!(harness.state.people["cem"].roles, ["guard".into()]);
    assert_eq!(vote(&mut harness, "anna", "reviewed").unwrap_err(), "forbidden");
    assert_eq!(harness.state.work_items.len(), 1, "shown until someone reviews it");
    vote(&mut harness, "ben", "reviewed").unwrap();
    assert!(harness.state.pending_changes.is_empty() && harness.state.work_items.is_empty());
}
