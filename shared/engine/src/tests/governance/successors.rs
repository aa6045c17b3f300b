//! The card of a leaver stops opening, or the operators are asked about it: whatever the source, and in whichever order records arrive.

use super::leavers::{FEEDS, request, run_feed};
use super::{company, deploy, try_delete};
use crate::FeedChange;
use crate::access::badges::lookup::{self, Standing};
use crate::people::doubts::TASKS_MAX;
use crate::state::person_change::{Field, PersonEdit};
use crate::state::provenance::Source;
use crate::tests::harness::Harness;
use spalla_shared::connector::FeedRecord;
use spalla_shared::id::Actor;
use spalla_shared::resource::{BadgeKind, ResourceKind};
use spalla_shared::semantics::GOVERNANCE;
use spalla_shared::value::Value;

/// The key or nothing, the address, the name, and whether the person is employed.
type Record = (&'static str, &'static str, &'static str, bool);

const EVA: &str = "Eva Ernst";

fn mesh(name: &str) -> Harness {
    let mut mesh = company(GOVERNANCE, &[]);
    deploy(&mut mesh, &format!("{}\n{{ kind: person, id: e@a, name: '{name}', cards: [ '7' ] }}", FEEDS.trim()));
    mesh
}

fn run(mesh: &mut Harness, records: &[Record]) {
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
    run_feed(mesh, "hrms", false, records.iter().map(change).chain(leavers).collect());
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
