//! Reports count the passages that areas and the roll call know, in the trails of both groups.

use super::*;
use spalla_shared::audit::{PASSAGE_FIELD, is_passage};

/// The stated times of the records that count. Reports take equal ones for copies.
fn list_passages(group: &Harness) -> Vec<String> {
    let mut times = Vec::new();
    for record in &group.records {
        let RecordBody::Audit(record) = record else { continue };
        let text = |key: &str| record.data.get(key).and_then(Value::as_str);
        if is_passage(&record.action, text(PASSAGE_FIELD)) {
            times.push(text("presentedAt").or(text("at")).expect("a time").to_owned());
        }
    }
    times
}

fn count(building: &Building) -> usize {
    let of_site = list_passages(&building.groups.site);
    assert_eq!(of_site, list_passages(&building.groups.mesh), "{:?}, {:?}", building.door, building.contact);
    of_site.len()
}

#[test]
fn each_walk_through_any_door_counts_once() {
    for door in ALL_DOORS {
        for contact in ALL_CONTACTS {
            let mut building = Building::in_use(door, contact, false).copy();
            building.walk("in");
            building.walk("out");
            assert_eq!(count(&building), 2, "{door:?}, {contact:?}");
        }
    }
}

#[test]
fn a_grant_that_a_door_shows_to_be_unused_does_not_count() {
    for door in [Door::ContactAtInput, Door::SeparateContact, Door::Turnstile] {
        for is_visitor in [false, true] {
            let mut building = Building::in_use(door, Contact::Clean, is_visitor).copy();
            building.present_only("in");
            assert_eq!((building.copy().position(), count(&building)), (Position::InDoubt, 0), "{door:?}");
            building.walk("in");
            assert_eq!((building.copy().position(), count(&building)), (Position::Inside, 1), "{door:?}");
        }
    }
}

#[test]
fn before_the_upgrade_every_grant_counts() {
    let mut building = Building::new(Door::SeparateContact, Contact::Clean, DOORS);
    building.present_only("in");
    building.walk("in");
    assert_eq!(count(&building), 2);
}
