//! Guesses about who is the same person run before the log. Replicas depend on their stored results only, and no leaver slips through between
//! a plan and its entry.

use super::leavers::{FEEDS, run_feed};
use super::random_people::{STEPS, Sequence};
use super::{company, deploy, read, seeds};
use crate::core::findings::Guess;
use crate::declare::validation;
use crate::doors::control::PRESENTED_EVENT;
use crate::fixture::event;
use crate::people::guesses::REPLACEMENT;
use crate::planner::{self, Attempt, HEADER_LEN_MAX, OUTDATED};
use crate::record::RecordBody;
use crate::state::person_change::{Field, PeopleChange, PersonEdit};
use crate::state::provenance::planning::Finding;
use crate::state::provenance::{self, Source, has_left};
use crate::state::work_item::WorkItemKind;
use crate::tests::harness::Harness;
use crate::{Command, FeedChange, FeedCommand, State, apply};
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::semantics::{GOVERNANCE, VERSION};
use spalla_shared::value::Value;
use std::collections::BTreeSet;

const EVA: &str = "{ kind: person, id: eva, name: Eva Ernst, cards: [ '7' ], contact: { email: eva@x } }";
const SECOND_ENTRY: &str = "{ kind: person, id: u1, name: 'Ernst, Eva', cards: [ '8' ], contact: { email: eva@x } }";
/// A part of each task that only a guess can open.
const GUESSED_TASKS: [&str; 6] = [
    "is now called",
    "has no access",
    "has the same address",
    "a card that was theirs",
    "with the address of",
    "reports a leaver named like",
];

/// What users can see of people.
fn outcome(state: &State) -> BTreeSet<String> {
    let people = state.people.values().map(|person| {
        let sources: BTreeSet<String> = provenance::departures(state, &person.id).iter().map(|one| format!("{:?}", one.source)).collect();
        format!("{person:?} {sources:?}")
    });
    let badges = state.badges.declared.values().map(|badge| format!("{badge:?}"));
    let feeds =
        state.feeds.iter().map(|(key, feed)| format!("{key} {:?} {:?} {:?} {:?}", feed.records, feed.keys, feed.skipped, feed.losses));
    let changes = state.pending_changes.values().map(|pending| format!("{:?}", pending.change));
    people.chain(badges).chain(feeds).chain(changes).chain(tasks(state)).collect()
}

fn tasks(state: &State) -> impl Iterator<Item = String> {
    state
        .work_items
        .values()
        .filter_map(|item| if let WorkItemKind::Task { title, .. } = &item.kind { Some(title.to_string()) } else { None })
}

/// Which of [`GUESSED_TASKS`] the group has ever opened.
fn guessed_tasks(mesh: &Harness) -> BTreeSet<&'static str> {
    let audits =
        mesh.records.iter().filter_map(|record| if let RecordBody::Audit(audit) = record { Some(audit.data.to_json()) } else { None });
    let texts: Vec<String> = audits.filter(|text| !text.contains("no longer has an employee")).collect();
    GUESSED_TASKS.into_iter().filter(|part| texts.iter().any(|text| text.contains(part))).collect()
}

/// A correction of a guess makes this fail where it is meant to: then leave the corrected case out of the sequences.
#[test]
fn the_planner_finds_what_semantics_3_finds() {
    let mut seen = BTreeSet::new();
    for seed in seeds() {
        let mut released = Sequence::new(seed, GOVERNANCE);
        let mut planned = Sequence::new(seed, VERSION);
        let mut steps = Vec::new();
        for _ in 0..STEPS {
            steps.push(released.step());
            planned.step();
            let [expected, found] = [&released, &planned].map(|sequence| outcome(&sequence.mesh.state));
            assert!(expected == found, "SEED={seed}: {steps:#?}\nonly 3: {:#?}\nonly 4: {:#?}", &expected - &found, &found - &expected);
        }
        seen.extend(guessed_tasks(&planned.mesh));
    }
    assert!(seen.len() == GUESSED_TASKS.len() || seeds().count() == 1, "the sequences reach only {seen:?}");
}

fn with_guess<T>(guess: Guess, work: impl FnOnce() -> T) -> T {
    REPLACEMENT.set(Some(guess));
    let result = work();
    REPLACEMENT.set(None);
    result
}

#[test]
fn a_changed_guess_changes_new_entries_and_no_replay() {
    let run = |seed, semantics| {
        let mut sequence = Sequence::new(seed, semantics);
        (0..STEPS).for_each(|_| drop(sequence.step()));
        sequence.mesh
    };
    for seed in seeds().take(4) {
        let unsuspecting = with_guess(|_, _| Finding::default(), || run(seed, VERSION));
        assert_eq!(guessed_tasks(&unsuspecting), BTreeSet::new(), "SEED={seed}: a path still guesses in `apply`");
        let today = run(seed, VERSION);
        assert!(!guessed_tasks(&today).is_empty());
        for mesh in [unsuspecting, today, run(seed, GOVERNANCE)] {
            let mut replica = State { semantics: mesh.state.semantics, ..State::new(GroupId::mesh()) };
            with_guess(
                |_, question| panic!("`apply` guesses {question:?}"),
                || mesh.log.iter().for_each(|entry| drop(apply(&mut replica, entry))),
            );
            assert_eq!(replica.digest(), mesh.state.digest(), "SEED={seed}");
        }
    }
}

fn mesh(people: &[&str]) -> Harness {
    let mut mesh = company(VERSION, &[]);
    deploy(&mut mesh, &format!("{}\n{}", FEEDS.trim(), people.join("\n")));
    mesh.check_replica = true;
    mesh
}

fn by_scim(edit: PersonEdit) -> Command {
    Command::People {
        change: Box::new(PeopleChange { source: Source::Scim, edits: vec![edit] }),
        reason: "".into(),
        by: Actor::user("olga"),
    }
}

fn by_hand(edit: PersonEdit) -> Command {
    Command::People {
        change: Box::new(PeopleChange { source: Source::Manual, edits: vec![edit] }),
        reason: "".into(),
        by: Actor::user("olga"),
    }
}

fn page(mesh: &Harness, changes: Vec<FeedChange>) -> Command {
    let run = mesh.state.feeds.get("hrms/people").map_or(0, |feed| feed.run) + 1;
    Command::Feed(FeedCommand::Page {
        connection: "hrms".into(),
        feed: "people".into(),
        run,
        part: 0,
        is_full: false,
        started_at: mesh.at,
        changes,
        page: Value::Null,
        cursor: Value::Null,
        is_last: true,
    })
}

/// Each source declares Eva under the id `twin`, with her card.
const TWINS: [fn(&Harness) -> Command; 3] = [
    |mesh| validation::deploy(&mesh.state, read("{ kind: person, id: twin, name: Eva Ernst, cards: [ '7' ] }"), Actor::system()).unwrap(),
    |_| {
        let values = vec![(Field::Name, Some("Eva Ernst".into())), (Field::Card("7".into()), Some("7".into()))];
        by_scim(PersonEdit { is_new: true, values, ..PersonEdit::of("twin") })
    },
    |mesh| page(mesh, vec![super::leavers::record("twin", r#"{"name":"Eva Ernst","cards":["7"]}"#)]),
];

#[test]
fn a_dismissal_outdates_a_plan_and_unrelated_entries_do_not() {
    for twin in TWINS {
        let mut mesh = mesh(&[&EVA.replace("'7'", "'7', '9'")]);
        mesh.apply(by_hand(PersonEdit { values: vec![(Field::Card("7".into()), None)], ..PersonEdit::of("eva") })).reply.unwrap();
        let early = mesh.plan(twin(&mesh)).remove(0);
        mesh.apply_entry(by_hand(PersonEdit::deactivation("eva"))).reply.unwrap();
        assert_eq!(&*mesh.apply_entry(early).reply.unwrap_err().code, OUTDATED);
        assert!(!mesh.state.people.contains_key("twin") && mesh.state.provenance.planning.priority_until > mesh.at);

        // No review has remembered her former card yet.
        let attempt = Attempt { at: mesh.at, is_repeated: true, room: usize::MAX };
        let current = planner::plan(&mesh.state, twin(&mesh), attempt).remove(0);
        let event = event(PRESENTED_EVENT, "/sites/hq/devices/front-reader", mesh.at, r#"{"card":"9"}"#);
        mesh.apply_entry(Command::Event { event, historical: false }).reply.unwrap();
        mesh.apply_entry(Command::TimersDue).reply.unwrap();
        // A deploy is stale after any declaration.
        if !matches!(current.without_plan(), Command::Deploy { .. }) {
            mesh.apply_entry(by_scim(PersonEdit::role("gina", &"host".into(), true))).reply.unwrap();
        }
        mesh.apply_entry(current).reply.unwrap();
        assert!(has_left(&mesh.state, "twin") && mesh.state.provenance.planning.priority_until < mesh.at);
    }
}

#[test]
fn a_command_from_before_the_upgrade_lets_no_leaver_in() {
    for twin in TWINS {
        let mut mesh = mesh(&[EVA]);
        mesh.apply_entry(by_hand(PersonEdit::deactivation("eva"))).reply.unwrap();
        mesh.apply_entry(twin(&mesh)).reply.unwrap();
        assert!(has_left(&mesh.state, "twin"));
    }
}

#[test]
fn a_question_that_no_plan_has_foreseen_lets_no_leaver_in() {
    for twin in TWINS {
        let mut mesh = mesh(&[EVA]);
        mesh.apply(by_hand(PersonEdit::deactivation("eva"))).reply.unwrap();
        let Command::Planned { plan, .. } = mesh.plan(Command::ReviewLeavers).remove(0) else { panic!("no plan") };
        mesh.apply_entry(Command::Planned { plan, command: Box::new(twin(&mesh)) }).reply.unwrap();
        assert!(has_left(&mesh.state, "twin"));
    }
}

#[test]
fn a_deactivation_needs_no_plan_and_the_second_entry_leaves_at_once() {
    let renamed = PersonEdit { values: vec![(Field::Contact("email".into()), None)], ..PersonEdit::deactivation("eva") };
    for edit in [PersonEdit::deactivation("eva"), renamed] {
        let mut mesh = mesh(&[EVA, SECOND_ENTRY]);
        let command = by_scim(edit);
        let is_planned = planner::is_planned(&mesh.state, &command);
        let direct = if is_planned { planner::deactivations(&mesh.state, &command).unwrap() } else { command.clone() };
        assert!(!planner::is_planned(&mesh.state, &direct));
        mesh.apply_entry(direct).reply.unwrap();
        assert!(has_left(&mesh.state, "eva") && has_left(&mesh.state, "u1") && planner::is_review_due(&mesh.state));
        mesh.apply(if is_planned { command } else { Command::ReviewLeavers }).reply.unwrap();
        assert!(has_left(&mesh.state, "u1") && !planner::is_review_due(&mesh.state));
    }
}

#[test]
fn a_last_day_that_is_over_ends_the_second_entry_at_once() {
    let mut mesh = mesh(&[EVA, SECOND_ENTRY]);
    let ended = EVA.replace("id: eva,", "id: eva, valid_until: 2001-01-01,");
    let command = validation::deploy(&mesh.state, read(&ended), Actor::system()).unwrap();
    let planned = mesh.plan(command).remove(0);
    mesh.apply_entry(planned).reply.unwrap();
    assert!(has_left(&mesh.state, "eva") && has_left(&mesh.state, "u1"));
}

#[test]
fn a_plan_that_an_erasure_has_outdated_is_purged_from_the_log() {
    let mut mesh = mesh(&[EVA]);
    mesh.apply(by_hand(PersonEdit::deactivation("eva"))).reply.unwrap();
    let early = mesh.plan(TWINS[1](&mesh)).remove(0);
    // What an erasure leaves.
    mesh.apply_entry(Command::TimersDue).reply.unwrap();
    mesh.state.provenance.planning.index = mesh.state.applied;
    mesh.state.retention.purge_upto = mesh.state.applied;
    assert_eq!(&*mesh.apply_entry(early).reply.unwrap_err().code, OUTDATED);
    assert_eq!(mesh.state.retention.purge_upto, mesh.state.applied);
}

#[test]
fn answers_beyond_the_room_of_an_entry_are_staged_until_people_change() {
    const PEOPLE: usize = 3_000;
    const LEN_MAX: usize = 300 * 1024;
    let mut mesh = mesh(&[EVA]);
    mesh.check_replica = false;
    let records = |name: &str| {
        let record =
            |number: usize| super::leavers::record(&format!("p{number}"), &format!(r#"{{"name":"{name}","cards":["1{number}"]}}"#));
        (0..PEOPLE).map(record).collect()
    };
    run_feed(&mut mesh, "directory", false, records("Kim Kaiser"));
    let command = page(&mesh, vec![FeedChange::Leaver { id: "".into(), name: "Kim Kaiser".into() }]);
    let room = LEN_MAX - command.to_bytes().len();
    let plan = |mesh: &Harness| planner::plan(&mesh.state, command.clone(), Attempt { at: mesh.at, is_repeated: false, room });

    let early = plan(&mesh);
    assert!(early.len() > 2 && early.iter().all(|entry| entry.to_bytes().len() <= LEN_MAX));
    assert!(early.last().unwrap().to_bytes().len() <= command.to_bytes().len() + HEADER_LEN_MAX);
    mesh.apply_entry(early[0].clone()).reply.unwrap();
    assert_eq!(&*mesh.apply_entry(early.last().unwrap().clone()).reply.unwrap_err().code, OUTDATED, "a part is missing");
    mesh.apply(by_hand(PersonEdit::deactivation("eva"))).reply.unwrap();
    assert!(mesh.state.provenance.planning.staged.is_none());
    assert_eq!(&*mesh.apply_entry(early[1].clone()).reply.unwrap_err().code, OUTDATED);

    plan(&mesh).into_iter().for_each(|entry| drop(mesh.apply_entry(entry).reply.unwrap()));
    let is_check = |record: &&RecordBody| matches!(record, RecordBody::Audit(audit) if &*audit.action == "person.check-needed");
    assert_eq!(mesh.records.iter().filter(is_check).count(), PEOPLE);
}
