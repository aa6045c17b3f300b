use crate::ApplyOutput;
use crate::command::{Accepted, ChangeCommand, Checked, Command, FlowAction, IdentityCommand, WorkItemAction};
use crate::declare::change_control::required_approvals;
use crate::declare::proposal::{CHANGES_MAX, DIRECTORY_CHANGES_MAX};
use crate::declare::validation;
use crate::fixture::SECOND_VERSION;
use crate::fixture::test_state;
use crate::state::identity::{ApiToken, TokenChange, TokenKind};
use crate::state::pending_change::Change;
use crate::state::person_change::{PeopleChange, PersonEdit};
use crate::state::provenance::Source;
use crate::tests::harness::{Harness, named};
use spalla_shared::id::Actor;
use spalla_shared::resource;
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::semantics::{BASELINE, GOVERNANCE};
use spalla_shared::verb::Verb;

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
    harness.apply(validation::deploy(&harness.state, policy, Actor::system()).unwrap()).reply.unwrap();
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
        ("{ kind: role, name: guard, allows: [ view, people ] }", true),
        ("{ kind: role, name: guard, allows: [ view ] }", false),
        ("{ kind: person, id: anna, roles: [] }", false),
        ("{ kind: policy, name: p, applies_to: { actions: [ grant ] }, require: { maximum_validity: PT1H } }", true),
        ("{ kind: area, name: main, doors: [ hq/door-2 ] }", true),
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
fn whoever_has_approved_can_still_reject_a_change_that_waits_for_others() {
    let mut harness = with_control(2);
    propose(&mut harness, "{ kind: person, id: cem, roles: [ guard ] }", "user:anna").reply.unwrap();
    vote(&mut harness, "ben", "approve").unwrap();
    assert_eq!(vote(&mut harness, "ben", "reject"), Ok(Accepted::Applied));
    assert!(harness.state.pending_changes.is_empty() && harness.state.work_items.is_empty());
}

#[test]
fn whoever_has_held_the_login_code_of_another_person_is_not_two_people() {
    let log_in = |harness: &mut Harness, person: &str, by: &str, is_mailed: bool| {
        let (code, until) = (harness.state.applied.to_string(), harness.at.plus(60_000));
        let add = IdentityCommand::AddLoginCode { code: code.as_str().into(), person: person.into(), until, by: by.into(), is_mailed };
        for command in [add, IdentityCommand::UseLoginCode { code: code.into(), password_hash: Some("hash".into()) }] {
            harness.apply(Command::Identity(command)).reply.unwrap();
        }
    };
    for (proposer, approver) in [("user:anna", "ben"), ("user:ben", "anna")] {
        let mut harness = with_control(1);
        log_in(&mut harness, "ben", "user:anna", false);
        propose(&mut harness, "{ kind: person, id: cem, roles: [ guard ] }", proposer).reply.unwrap();
        assert_eq!(vote(&mut harness, approver, "approve").unwrap_err(), "forbidden");
        log_in(&mut harness, "ben", "user:ben", false);
        assert_eq!(vote(&mut harness, approver, "approve").unwrap_err(), "forbidden", "she could have made this code too");
        log_in(&mut harness, "ben", "user:anna", true);
        vote(&mut harness, approver, "approve").unwrap();
    }
}

#[test]
fn a_new_denial_does_not_wait_for_the_rest_of_its_file() {
    let mut harness = with_control(1);
    let denial = "{ kind: access-rule, name: out, deny: true, people: [ cem ], doors: [ hq/door-1 ] }";
    let rule = "{ kind: access-rule, name: in, people: [ ben ], doors: [ hq/door-1 ] }";
    propose(&mut harness, &format!("{denial}\n---\n{rule}"), "user:anna").reply.unwrap();
    assert_eq!(harness.state.access_rules.rules.keys().map(|name| &**name).collect::<Vec<_>>(), ["out"]);
    vote(&mut harness, "ben", "approve").unwrap();
    assert_eq!(harness.state.access_rules.rules.len(), 2);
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

fn declare(harness: &mut Harness, text: &str) {
    harness.apply(validation::deploy(&harness.state, resource::read(text).unwrap(), Actor::system()).unwrap()).reply.unwrap();
}

fn token(harness: &Harness, name: &str, by: &str, is_service: bool) -> TokenChange {
    let kind = is_service.then(|| TokenKind::Service { known_to: Default::default() });
    let (created_at, expires_at) = (harness.at, harness.at.plus(86_400_000));
    let token = ApiToken { name: name.into(), allows: vec![Verb::People], sites: Vec::new(), created_at, expires_at, by: by.into(), kind };
    TokenChange::Add { hash: name.into(), token }
}

/// A service token that no known person has made.
fn add_directory(harness: &mut Harness) {
    let change = token(harness, "scim", Actor::system().as_str(), true);
    harness.apply(Command::Identity(IdentityCommand::ChangeApiToken { change, by: Actor::system() })).reply.unwrap();
}

fn from_directory(harness: &mut Harness, edit: PersonEdit) -> Result<Accepted, String> {
    let change = Box::new(PeopleChange { source: Source::Scim, edits: vec![edit] });
    harness.apply(Command::People { change, reason: "".into(), by: "token:scim".into() }).reply.map_err(|refusal| refusal.code.to_string())
}

#[test]
fn ending_access_never_waits_and_no_queue_fills_another() {
    let mut harness = with_control(1);
    harness.check_replica = false;
    add_directory(&mut harness);
    let joiner = |number: usize, role: &str| PersonEdit { is_new: true, ..PersonEdit::role(&format!("p{number}"), &role.into(), true) };
    for number in 0..DIRECTORY_CHANGES_MAX {
        assert!(matches!(from_directory(&mut harness, joiner(number, "guard")), Ok(Accepted::ChangePending { .. })));
    }
    assert!(matches!(from_directory(&mut harness, joiner(0, "guard")), Ok(Accepted::ChangePending { .. })), "a retry");
    assert_eq!(from_directory(&mut harness, joiner(DIRECTORY_CHANGES_MAX, "guard")).unwrap_err(), "limit");
    for (number, role) in [(DIRECTORY_CHANGES_MAX, "host"), (DIRECTORY_CHANGES_MAX + 1, "Sales")] {
        assert!(matches!(from_directory(&mut harness, joiner(number, role)), Ok(Accepted::Deployed { .. })), "{role}");
    }
    let role = |number: usize| format!("{{ kind: role, name: r{number}, allows: [ open ] }}");
    for number in 0..CHANGES_MAX {
        propose(&mut harness, &role(number), "user:anna").reply.unwrap();
    }
    for (by, person, code) in [("user:anna", "ben", "limit"), ("local:1", "cem", "forbidden")] {
        let mixed = format!("{}\n---\n{{ kind: person, id: {person}, active: false }}", role(CHANGES_MAX));
        assert_eq!(&*propose(&mut harness, &mixed, by).reply.unwrap_err().code, code);
        assert!(!harness.state.people[person].is_active(), "{person}");
    }
    assert!(harness.state.roles.is_empty());
    assert_eq!(harness.state.pending_changes.len(), DIRECTORY_CHANGES_MAX + CHANGES_MAX);
}

#[test]
fn a_change_whose_resource_has_changed_is_refused_and_can_be_proposed_again() {
    let mut harness = with_control(1);
    let wider = "{ kind: area, name: main, doors: [ hq/door-1, hq/door-2 ] }";
    let first = propose(&mut harness, wider, "user:anna").reply;
    assert_eq!(propose(&mut harness, wider, "user:anna").reply, first);
    declare(&mut harness, "{ kind: area, name: main, doors: [ hq/door-1, hq/door-3 ] }");
    assert_eq!(vote(&mut harness, "ben", "approve").unwrap_err(), "conflict");
    assert_ne!(propose(&mut harness, wider, "user:anna").reply, first);
    assert_eq!((harness.state.pending_changes.len(), harness.state.work_items.len()), (1, 1));
    vote(&mut harness, "ben", "approve").unwrap();
    assert_eq!(harness.state.areas["main"].doors, ["hq/door-1".into(), "hq/door-2".into()]);
}

#[test]
fn neither_the_proposal_nor_the_vote_of_a_leaver_counts() {
    let promotion = "{ kind: person, id: cem, roles: [ guard ] }";
    for (leaver, expected) in [("anna", Err("conflict".to_owned())), ("ben", Ok(Accepted::Applied))] {
        let mut harness = with_control(2);
        declare(&mut harness, "{ kind: person, id: dora, roles: [ guard ] }");
        propose(&mut harness, promotion, "user:anna").reply.unwrap();
        vote(&mut harness, "ben", "approve").unwrap();
        declare(&mut harness, &format!("{{ kind: person, id: {leaver}, active: false }}"));
        assert_eq!(vote(&mut harness, "dora", "approve"), expected);
        assert!(harness.state.people["cem"].roles.is_empty());
    }
}

#[test]
fn a_service_token_waits_and_a_personal_one_does_not() {
    let mut harness = with_control(1);
    for (name, is_service) in [("own", false), ("service", true)] {
        let change = token(&harness, name, "user:anna", is_service);
        let direct = harness.apply(Command::Identity(IdentityCommand::ChangeApiToken { change, by: "user:anna".into() }));
        assert_eq!(direct.reply.is_err(), is_service);
    }
    let TokenChange::Add { hash, token: board } = token(&harness, "board", "local:1", true) else { unreachable!() };
    let change = TokenChange::Add { hash, token: ApiToken { allows: vec![Verb::View], ..board } };
    assert!(
        harness.apply(Command::Identity(IdentityCommand::ChangeApiToken { change, by: "local:1".into() })).reply.is_ok(),
        "it only sees"
    );
    let change = Change::Token(token(&harness, "service", "user:anna", true));
    let approvals = required_approvals(&harness.state, &change, PolicyMode::Enforce);
    let proposal = ChangeCommand::Propose { change, checked: checked(&harness), by: "user:anna".into(), reason: "".into(), approvals };
    harness.apply(Command::Change(proposal)).reply.unwrap();
    assert!(harness.state.identity.token_named("service").is_none());
    vote(&mut harness, "ben", "approve").unwrap();
    assert!(harness.state.identity.token_named("service").is_some());
    propose(&mut harness, "{ kind: person, id: cem, roles: [ guard ] }", "token:service").reply.unwrap();
    assert_eq!(vote(&mut harness, "anna", "approve").unwrap_err(), "forbidden", "she knows its secret");
}

#[test]
fn a_change_that_waited_under_the_release_can_be_approved_afterwards_but_not_by_its_proposer() {
    let mut harness = with_control(1);
    harness.state.semantics = SECOND_VERSION;
    propose(&mut harness, "{ kind: person, id: cem, roles: [ guard ] }", "cloud:anna").reply.unwrap();
    harness.apply(Command::ReportSemantics { node: spalla_shared::id::NodeId(1), semantics: GOVERNANCE }).reply.unwrap();
    harness.apply(Command::EnableSemantics { version: GOVERNANCE }).reply.unwrap();
    assert_eq!(vote(&mut harness, "anna", "approve").unwrap_err(), "forbidden");
    vote(&mut harness, "ben", "approve").unwrap();
    assert_eq!(harness.state.people["cem"].roles, ["guard".into()]);
}
