//! The card of a leaver stops opening, or the operators are asked about it: whatever the source, and in whichever order records arrive.

use super::leavers::{FEEDS, request, run_feed};
use super::{company, deploy, try_delete};
use crate::FeedChange;
use crate::people::badges::lookup::{self, Standing};
use crate::people::doubts::TASKS_MAX;
use crate::state::person_change::{Field, PersonEdit};
use crate::state::provenance::Source;
use crate::tests::harness::Harness;
use spalla_shared::connector::FeedRecord;
use spalla_shared::id::Actor;
use spalla_shared::resource::{BadgeKind, ResourceKind};
use spalla_shared::semantics::VERSION;
use spalla_shared::value::Value;

/// The key or nothing, the address, the name, and whether the person is employed.
type Record = (&'static str, &'static str, &'static str, bool);

const EVA: &str = "Eva Ernst";

fn mesh(name: &str) -> Harness {
    let mut mesh = company(VERSION, &[]);
    deploy(&mut mesh, &format!("{}\n{{ kind: person, id: e@a, name: '{name}', cards: [ '7' ] }}", FEEDS.trim()));
    mesh
}

fn run(mesh: &mut Harness, records: &[Record]) {
    run_feed(mesh, "hrms", false, changes(records));
}

fn changes(records: &[Record]) -> Vec<FeedChange> {
    let change = |&(key, id, name, is_employed): &Record| {
        let data = Value::object([("name", Value::from(name))]);
        let digest = FeedRecord::digest(&data);
        match (key, is_employed) {
            ("", true) => FeedChange::Changed { id: id.into(), digest, data },
            ("", false) => FeedChange::Deleted { id: id.into() },
            _ => FeedChange::Keyed { key: key.into(), id: id.into(), digest, data: is_employed.then_some(data) },
        }
    };
    let leavers = records.iter().filter(|record| !record.3).map(|record| FeedChange::Leaver { id: record.1.into(), name: record.2.into() });
    records.iter().map(change).chain(leavers).collect()
}

/// Whether the card opens, and whether a task is open.
fn outcome(mesh: &Harness) -> (bool, bool) {
    let claim = lookup::find(&mesh.state, &BadgeKind::Card.id("7"), mesh.state.clock).unwrap();
    (claim.standing == Standing::Active, !mesh.state.work_items.is_empty())
}

#[test]
fn no_feed_passes_a_card_on_or_drops_a_leaver_silently() {
    for (old, new) in [("", ""), ("1", "2")] {
        let has_keys = !old.is_empty();
        let (leaver, successor, relative) = ((old, "e@a", EVA, false), (new, "e@a", "Emil Kaiser", true), (new, "e@a", "Emil Ernst", true));
        // The declared name, whether the feed already knows her, the records, and the outcome.
        for (name, is_listed, mut records, expected) in [
            (EVA, true, vec![leaver, successor], (false, true)),
            (EVA, false, vec![leaver, successor], (false, true)),
            (EVA, false, vec![leaver, relative], (false, true)),
            (EVA, true, vec![successor], (has_keys, true)),
            (EVA, true, vec![relative], (true, true)),
            (EVA, false, vec![successor], (true, true)),
            (EVA, true, vec![(old, "e@a", "Emil Kaiser", true)], (has_keys, true)),
            (EVA, false, vec![(old, "", "Ernst, Dr. Eva", false)], (true, true)),
            (EVA, false, vec![(old, "former@a", EVA, false)], (true, true)),
            (EVA, false, vec![(old, "", "Emil Ernst", false)], (true, false)),
            (EVA, false, vec![(old, "", EVA, false), (new, "e@a", "Ernst, Eva", true)], (true, false)),
            (EVA, true, vec![leaver], (false, false)),
            ("", false, vec![("1", "e@a", EVA, false), ("2", "e@a", "Emil Kaiser", true)], (true, true)),
        ] {
            for _ in 0..records.len() {
                records.rotate_left(1);
                let mut mesh = mesh(name);
                if is_listed {
                    run(&mut mesh, &[(old, "e@a", EVA, true)]);
                }
                for _ in 0..2 {
                    run(&mut mesh, &records);
                    assert_eq!(outcome(&mesh), expected, "listed: {is_listed}, {records:?}");
                    assert!(mesh.state.work_items.len() <= 1, "asked twice: {records:?}");
                }
            }
        }
    }
}

fn rename(mesh: &mut Harness, source: Source, name: &str) {
    request(mesh, source, PersonEdit { values: vec![(Field::Name, Some(name.into()))], ..PersonEdit::of("e@a") }).unwrap();
}

#[test]
fn each_source_asks_about_a_duplicate_with_another_last_name_and_about_a_new_owner() {
    let twin = |keys: &str| format!("{{ kind: person, id: u1, name: Eva Kaiser, contact: {{ email: e@a }}, {keys} }}");
    for way in ["by hand", "scim", "feed", "file", "last day", "renamed by scim", "renamed by a file", "renamed by hand"] {
        let mut mesh = mesh(EVA);
        mesh.check_replica = true;
        deploy(&mut mesh, &twin("active: true"));
        match way {
            "by hand" => _ = request(&mut mesh, Source::Manual, PersonEdit::deactivation("u1")).unwrap(),
            "scim" => _ = request(&mut mesh, Source::Scim, PersonEdit::deactivation("u1")).unwrap(),
            "feed" => run(&mut mesh, &[("1", "u1", "Eva Kaiser", false)]),
            "file" => deploy(&mut mesh, &twin("active: false")),
            "last day" => deploy(&mut mesh, &twin("valid_until: '2001-01-01'")),
            "renamed by scim" => rename(&mut mesh, Source::Scim, "Emil Ernst"),
            "renamed by a file" => deploy(&mut mesh, "{ kind: person, id: e@a, name: Emil Kaiser, cards: [ '7' ] }"),
            _ => rename(&mut mesh, Source::Manual, "Emil Kaiser"),
        }
        assert_eq!(outcome(&mesh), (true, way != "renamed by hand"), "{way}");
    }
}

#[test]
fn a_corrected_name_ends_the_doubt() {
    let mut mesh = mesh(EVA);
    for name in [EVA, "Emil Kaiser"] {
        run(&mut mesh, &[("", "e@a", name, true)]);
    }
    rename(&mut mesh, Source::Manual, "Emil Kaiser");
    assert!(!outcome(&mesh).0);
    run(&mut mesh, &[("", "e@a", "Emil Kaiser", true)]);
    assert!(outcome(&mesh).0 && mesh.state.feeds["hrms/people"].skipped.is_empty());
}

#[test]
fn a_successor_arrives_without_the_card_once_the_earlier_person_is_deleted() {
    for name in ["Emil Kaiser", "Emil Ernst"] {
        let mut mesh = mesh(EVA);
        [EVA, name].into_iter().for_each(|name| run(&mut mesh, &[("", "e@a", name, true)]));
        try_delete(&mut mesh, ResourceKind::Person, "e@a", &Actor::system()).unwrap();
        run(&mut mesh, &[("", "e@a", name, true)]);
        let person = &mesh.state.people["e@a"];
        assert_eq!((&*person.name, person.is_active(), person.cards.len()), (name, true, 0));
    }
}

#[test]
fn many_doubts_do_not_flood_the_operators() {
    let mut mesh = mesh(EVA);
    (0..TASKS_MAX + 5).for_each(|number| rename(&mut mesh, Source::Scim, &format!("Eva {number}")));
    assert_eq!(mesh.state.work_items.len(), TASKS_MAX + 1);
}

#[test]
fn a_key_finds_its_person_after_any_order_of_renames_outages_and_dismissals() {
    let answers: [&[Record]; 5] =
        [&[], &[("1", "e@a", EVA, true)], &[("1", "new@a", EVA, true)], &[("1", "k@a", "Eva Kaiser", true)], &[("1", "", EVA, false)]];
    for order in 0..125 {
        let mut mesh = mesh(EVA);
        let (people, mut is_employed) = (mesh.state.people.len(), true);
        for answer in [1, order % 5, order / 5 % 5, order / 25].map(|number| answers[number]) {
            (0..2).for_each(|_| run_feed(&mut mesh, "hrms", true, changes(answer)));
            is_employed = answer.first().map_or(is_employed, |record| record.3);
            assert_eq!((outcome(&mesh).0, mesh.state.people.len()), (is_employed, people), "order {order}, {answer:?}");
        }
    }
}

#[test]
fn a_rehire_does_not_get_back_a_card_that_was_passed_on() {
    let forms = ["{ kind: person, id: WHO, cards: [ '8' ] }", "{ kind: badge, holder: WHO, card: '8' }"];
    for case in 0..16 {
        let (has_old_list, leaves_first) = (case & 4 != 0, case & 8 != 0);
        let mut mesh = mesh(EVA);
        let holder = |mesh: &Harness| {
            let claim = lookup::find(&mesh.state, &BadgeKind::Card.id("8"), mesh.state.clock).unwrap();
            claim.holder.filter(|_| claim.standing == Standing::Active)
        };
        deploy(&mut mesh, &forms[case % 2].replace("WHO", "e@a"));
        run(&mut mesh, &[("1", "e@a", EVA, false)]);
        deploy(&mut mesh, &forms[case / 2 % 2].replace("WHO", "gus"));
        if leaves_first {
            request(&mut mesh, Source::Manual, PersonEdit::deactivation("gus")).unwrap();
        }
        if has_old_list {
            deploy(&mut mesh, &forms[0].replace("WHO", "e@a"));
        }
        run(&mut mesh, &[("1", "e@a", EVA, true)]);
        assert!(mesh.state.people["e@a"].is_active());
        assert_eq!(holder(&mesh).as_deref(), (!leaves_first).then_some("gus"), "case {case}");
        request(&mut mesh, Source::Manual, PersonEdit::deactivation("gus")).unwrap();
        assert_eq!(holder(&mesh), None, "case {case}");
    }
}

#[test]
fn whoever_one_of_two_feeds_drops_has_left_or_is_asked_about() {
    for (keys, expected) in [("", (true, true)), ("missing: delete, ", (false, false))] {
        let mut mesh = company(VERSION, &[]);
        deploy(&mut mesh, &FEEDS.trim().replace("into:", &format!("{keys}into:")));
        deploy(&mut mesh, "{ kind: person, id: e@a, cards: [ '7' ] }");
        let both = [("2", "k@a", "Kai Berg", true), ("1", "e@a", EVA, true)];
        for (connection, count) in [("hrms", 2), ("directory", 2), ("hrms", 1), ("hrms", 1), ("directory", 2)] {
            run_feed(&mut mesh, connection, true, changes(&both[..count]));
        }
        assert_eq!(outcome(&mesh), expected, "{keys}");
        run(&mut mesh, &both);
        assert!(outcome(&mesh).0);
    }
}

#[test]
fn a_question_is_open_once_and_ends_with_the_return_of_its_leaver() {
    let mut mesh = mesh(EVA);
    deploy(&mut mesh, "{ kind: person, id: u1, name: Eva Kaiser, contact: { email: e@a } }");
    for is_active in [false, true] {
        request(&mut mesh, Source::Scim, PersonEdit { active: Some(is_active), ..PersonEdit::of("u1") }).unwrap();
        assert_eq!(mesh.state.work_items.is_empty(), is_active);
    }
    for _ in 0..2 {
        rename(&mut mesh, Source::Scim, "Eva Berg");
        rename(&mut mesh, Source::Manual, EVA);
    }
    assert_eq!(mesh.state.work_items.len(), 1);
}

#[test]
fn a_list_that_has_the_new_address_first_locks_no_one_out() {
    let mut mesh = mesh(EVA);
    run(&mut mesh, &[("1", "e@a", EVA, true)]);
    deploy(&mut mesh, "{ kind: person, id: new@a, name: Eva Ernst }");
    run(&mut mesh, &[("1", "new@a", EVA, true)]);
    assert_eq!(outcome(&mesh), (true, true));
    (0..2).for_each(|_| run(&mut mesh, &[("1", "new@a", EVA, false)]));
    assert!(!outcome(&mesh).0 && !mesh.state.people["new@a"].is_active());
}

#[test]
fn the_end_of_a_record_that_was_left_out_for_a_nickname_is_noticed() {
    const FULL: &str = "Evelyn Ernst";
    for (key, last, expected) in [
        ("1", vec![("1", "e@a", FULL, true)], (true, 1)),
        ("1", vec![("1", "e@a", EVA, true)], (true, 1)),
        ("1", vec![("1", "", FULL, false)], (false, 1)),
        ("1", vec![("1", "former@a", FULL, false)], (true, 2)),
        ("1", vec![("1", "new@a", FULL, true)], (true, 2)),
        ("1", vec![], (true, 2)),
        ("", vec![], (true, 2)),
    ] {
        let mut mesh = mesh(EVA);
        run(&mut mesh, &[(key, "e@a", FULL, true)]);
        (0..3).for_each(|_| run_feed(&mut mesh, "hrms", true, changes(&last)));
        assert_eq!((outcome(&mesh).0, mesh.state.work_items.len()), expected, "{last:?}");
    }
}

#[test]
fn the_replacement_of_a_deleted_connection_notices_who_has_left_in_between() {
    for (name, expected) in [("hrms", (false, 0)), ("other", (true, 1))] {
        let mut mesh = mesh(EVA);
        let all = [("2", "k@a", "Kai Berg", true), ("1", "e@a", EVA, true), ("3", "i@a", "Ida Lang", true)];
        run(&mut mesh, &all);
        try_delete(&mut mesh, ResourceKind::Connection, "hrms", &Actor::system()).unwrap();
        try_delete(&mut mesh, ResourceKind::Person, "i@a", &Actor::system()).unwrap();
        deploy(&mut mesh, &format!("{{ kind: connection, name: {name}, connector: hr, feeds: [ people ] }}"));
        (0..2).for_each(|_| run_feed(&mut mesh, name, true, changes(&all[..1])));
        assert_eq!((outcome(&mesh).0, mesh.state.work_items.len()), expected, "{name}");
    }
}

#[test]
fn the_keys_of_a_deleted_connection_count_again_only_for_the_same_system() {
    for (settings, is_same) in [("", true), (", headers: { x-tenant: other }", false)] {
        let mut mesh = mesh(EVA);
        run(&mut mesh, &[("1", "e@a", EVA, true)]);
        try_delete(&mut mesh, ResourceKind::Connection, "hrms", &Actor::system()).unwrap();
        deploy(&mut mesh, &format!("{{ kind: connection, name: hrms, connector: hr, feeds: [ people ]{settings} }}"));
        (0..2).for_each(|_| run_feed(&mut mesh, "hrms", true, changes(&[("1", "k@a", "Eva Kaiser", true)])));
        assert_eq!(mesh.state.people.get("k@a").is_none(), is_same, "{settings}");
        assert!(!is_same || outcome(&mesh).0, "the card of the renamed employee opens");
    }
}
