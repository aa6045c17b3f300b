//! The harness applies each entry also to a replica that was restored from a snapshot, so each test restarts between all parts.

use super::*;
use crate::command::{ChangeCommand, Checked, WorkItemAction};
use crate::declare::deploy::{ENTRY_RESOURCES_MAX, STALE};
use crate::declare::validation;
use crate::state::pending_change::{Change, RequiredApproval};
use crate::tests::harness::{Harness, named};
use spalla_shared::resource::{self, Person};
use spalla_shared::semantics::BASELINE;
use spalla_shared::semantics::STAGED_DEPLOYS;
use std::ops::Range;

fn people(numbers: Range<usize>) -> Vec<Resource> {
    numbers.map(|number| Resource::Person(Person { id: format!("p{number}").into(), ..Person::default() })).collect()
}

fn send(harness: &mut Harness, command: StagedCommand) -> Result<Accepted, String> {
    harness.apply(Command::Staged(command)).reply.map_err(|rejection| rejection.code.to_string())
}

fn add(harness: &mut Harness, id: &str, part: u32, resources: Vec<Resource>) -> Result<Accepted, String> {
    send(harness, StagedCommand::Add { id: id.into(), part, resources })
}

fn checked(harness: &Harness) -> Checked {
    Checked { semantics: BASELINE, declared_index: harness.state.declared_index }
}

fn commit_checked(harness: &mut Harness, parts: u32, checked: Checked) -> Result<Accepted, String> {
    let command = Box::new(Command::Deploy { resources: Vec::new(), checked, by: Actor::system() });
    send(harness, StagedCommand::Commit { id: "a".into(), parts, command })
}

fn commit(harness: &mut Harness, parts: u32) -> Result<Accepted, String> {
    let checked = checked(harness);
    commit_checked(harness, parts, checked)
}

fn declare(harness: &mut Harness, resources: Vec<Resource>) {
    harness.apply(validation::deploy(&harness.state, resources, Actor::system()).unwrap()).reply.unwrap();
}

#[test]
fn nothing_is_declared_before_the_commit_and_everything_after_it() {
    let mut harness = Harness::new(&[]);
    add(&mut harness, "a", 0, people(0..600)).unwrap();
    add(&mut harness, "a", 1, people(600..1_200)).unwrap();
    assert_eq!((harness.state.people.len(), harness.state.audit.seq, harness.state.declared_index), (0, 0, 0));
    let Ok(Accepted::Deployed { changed }) = commit(&mut harness, 2) else { panic!("not deployed") };
    assert_eq!(changed.len(), ENTRY_RESOURCES_MAX, "a reply must fit into a message between gateways");
    assert_eq!((harness.state.people.len(), harness.state.audit.seq), (1_200, 1_200));
    assert!(harness.state.staged_deploys["a"].resources.is_empty());
}

#[test]
fn repeated_commands_have_no_further_effect() {
    let mut harness = Harness::new(&[]);
    add(&mut harness, "a", 0, people(0..2)).unwrap();
    assert_eq!(add(&mut harness, "a", 0, people(0..2)), Ok(Accepted::Duplicate));
    let first = checked(&harness);
    commit_checked(&mut harness, 1, first).unwrap();
    assert_eq!(commit_checked(&mut harness, 1, first), Ok(Accepted::Duplicate));
    assert_eq!(harness.state.audit.seq, 2);
}

#[test]
fn a_missing_part_declares_nothing() {
    let mut harness = Harness::new(&[]);
    add(&mut harness, "a", 0, people(0..2)).unwrap();
    assert_eq!(add(&mut harness, "a", 2, people(4..6)), Err("late".into()));
    assert_eq!(commit(&mut harness, 3), Err("late".into()));
    assert!(harness.state.people.is_empty());
}

#[test]
fn a_conflict_in_the_last_part_declares_nothing() {
    let mut harness = Harness::flow("do: [ { a: { set: { n: 1 } } } ]");
    add(&mut harness, "a", 0, people(0..2)).unwrap();
    add(&mut harness, "a", 1, resource::read(&named("flow", "do: [ { a: { set: { n: 2 } } } ]")).unwrap()).unwrap();
    assert_eq!(commit(&mut harness, 2), Err("conflict".into()));
    assert!(harness.state.people.is_empty());
}

#[test]
fn a_small_deploy_in_between_makes_the_commit_stale_and_the_parts_stay() {
    let mut harness = Harness::new(&[]);
    let before = checked(&harness);
    add(&mut harness, "a", 0, people(0..2)).unwrap();
    declare(&mut harness, people(7..8));
    assert_eq!(commit_checked(&mut harness, 1, before), Err(STALE.into()));
    assert_eq!(harness.state.people.len(), 1);
    send(&mut harness, StagedCommand::Prioritise { id: "a".into() }).unwrap();
    assert_eq!(priority_until(&harness.state), harness.at.plus(PRIORITY_MS));
    commit(&mut harness, 1).unwrap();
    assert_eq!((harness.state.people.len(), priority_until(&harness.state)), (3, Timestamp(0)));
}

#[test]
fn an_abandoned_deploy_expires_after_its_last_command_and_leaves_nothing() {
    let mut harness = Harness::new(&[]);
    let is_stored = |state: &State| state.to_bytes().windows(6).any(|bytes| bytes.eq_ignore_ascii_case(b"staged"));
    assert!(!is_stored(&harness.state));
    add(&mut harness, "a", 0, people(0..2)).unwrap();
    harness.advance(EXPIRY_MS - 1);
    add(&mut harness, "a", 1, people(2..4)).unwrap();
    harness.advance(EXPIRY_MS - 1);
    assert!(is_stored(&harness.state) && harness.state.staged_deploys["a"].parts == 2);
    harness.advance(1);
    assert!(!is_stored(&harness.state));
    assert_eq!(commit(&mut harness, 2), Err("late".into()));
    assert!(harness.state.people.is_empty());
}

#[test]
fn staged_deploys_are_bounded_in_number_and_size() {
    let mut harness = Harness::new(&[]);
    harness.check_replica = false;
    for id in 0..STAGED_MAX {
        add(&mut harness, &id.to_string(), 0, people(0..1)).unwrap();
    }
    assert_eq!(add(&mut harness, "a", 0, people(0..1)), Err("busy".into()));
    assert_eq!(add(&mut harness, "0", 1, people(0..RESOURCES_MAX)), Err("limit".into()));
    send(&mut harness, StagedCommand::Discard { id: "0".into() }).unwrap();
    assert_eq!(harness.state.timers.len(), STAGED_MAX - 1);
    add(&mut harness, "a", 0, people(0..1)).unwrap();
}

#[test]
fn older_semantics_know_neither_parts_nor_large_deploys() {
    let mut harness = Harness::new(&[]);
    harness.state.semantics = STAGED_DEPLOYS - 1;
    assert_eq!(add(&mut harness, "a", 0, people(0..1)), Err("unsupported".into()));
    let large = Command::Deploy { resources: people(0..ENTRY_RESOURCES_MAX + 1), checked: checked(&harness), by: Actor::system() };
    assert_eq!(&*harness.apply(large).reply.unwrap_err().code, "limit");
}

#[test]
fn a_staged_change_waits_for_its_approval_as_a_whole() {
    let mut harness = Harness::new(&[]);
    declare(&mut harness, people(0..1));
    add(&mut harness, "a", 0, people(1..1_201)).unwrap();
    let approvals = vec![RequiredApproval { policy: "four-eyes".into(), to: "user:p0".into(), people: 1 }];
    let (change, checked) = (Change::Resources(Vec::new()), checked(&harness));
    let propose = ChangeCommand::Propose { change, checked, by: Actor::user("anna"), reason: "".into(), approvals };
    let commit = StagedCommand::Commit { id: "a".into(), parts: 1, command: Box::new(Command::Change(propose)) };
    let pending = send(&mut harness, commit.clone());
    assert_eq!(send(&mut harness, commit), pending, "a repeated commit names the same change");
    let Ok(Accepted::ChangePending { work_items, .. }) = pending else { panic!("{pending:?}") };
    harness.advance(EXPIRY_MS);
    assert_eq!((harness.state.people.len(), harness.state.pending_changes.len()), (1, 1));
    let action = WorkItemAction::DecideChange { choice: "approve".into(), comment: None, checked };
    harness.apply(Command::WorkItem { id: work_items[0].clone(), action, by: Actor::user("p0"), key: "1".into() }).reply.unwrap();
    assert_eq!(harness.state.people.len(), 1_201);
}

#[test]
fn what_a_file_leaves_out_or_the_log_marks_is_no_change() {
    let mut harness = Harness::new(&[]);
    let read = |text: &str| resource::read(text).unwrap();
    let mut first =
        validation::deploy(&harness.state, read("{ kind: person, id: a, name: 'spalla-link[a]', active: false }"), Actor::system())
            .unwrap();
    first.mark_outside_text();
    harness.apply(first).reply.unwrap();
    let again = read("{ kind: person, id: a, name: 'spalla-link[a]' }\n---\n{ kind: person, id: b }");
    assert_eq!(changing(&harness.state, again, &Actor::system()), read("{ kind: person, id: b }"));
}
