//! No old list, other id or deletion lets a leaver back in, and their successors are not taken for them.

use super::leaver_expiry::{dismiss, mesh};
use super::leavers::{declare, record, request, run_feed};
use super::{deploy, read, try_delete};
use crate::FeedChange;
use crate::record::RecordBody;
use crate::state::person_change::{Field, PersonEdit};
use crate::state::provenance::{Source, has_left, is_name_of_leaver};
use crate::tests::harness::Harness;
use spalla_shared::id::Actor;
use spalla_shared::resource::ResourceKind;

const LENA: &str = "{ kind: person, id: '7', name: Lena Müller, cards: [ '77' ], contact: { email: lena@example.com } }";

/// Id, name, address and card.
type Row<'a> = [&'a str; 4];

/// Each source that creates people, without a word about their status where it can leave that out.
const SOURCES: [fn(&mut Harness, Row); 3] = [
    |mesh, [id, name, email, card]| {
        deploy(mesh, &format!("{{ kind: person, id: '{id}', name: '{name}', contact: {{ email: {email} }}, cards: [ '{card}' ] }}"))
    },
    |mesh, [id, name, email, card]| {
        let values = [(Field::Name, name), (Field::Contact("email".into()), email), (Field::Card(card.into()), card)];
        let values = values.map(|(field, value)| (field, Some(value.into()))).into();
        request(mesh, Source::Scim, PersonEdit { is_new: true, active: Some(true), values, ..PersonEdit::of(id) }).unwrap();
    },
    |mesh, [id, name, email, card]| {
        let data = format!(r#"{{"name":"{name}","contact":{{"email":"{email}"}},"cards":["{card}"]}}"#);
        run_feed(mesh, "directory", false, vec![record(id, &data)]);
    },
];

/// After a dismissal by hand, by a list and by the HRMS.
fn after_dismissals(is_deleted: bool) -> [Harness; 3] {
    let dismissals: [fn(&mut Harness); 3] = [
        |mesh| dismiss(mesh, Source::Manual, "7"),
        |mesh| deploy(mesh, &LENA.replace("name:", "active: false, name:")),
        |mesh| run_feed(mesh, "hrms", false, vec![FeedChange::Deleted { id: "7".into() }]),
    ];
    dismissals.map(|dismiss| {
        let mut mesh = mesh();
        deploy(&mut mesh, LENA);
        dismiss(&mut mesh);
        if is_deleted {
            try_delete(&mut mesh, ResourceKind::Person, "7", &Actor::system()).unwrap();
        }
        mesh
    })
}

#[test]
fn no_source_brings_a_leaver_back_under_another_id_or_after_their_deletion() {
    let cases = [
        (true, ["7", "Lena Müller", "lena@example.com", "77"], 0),
        (true, ["7", "Sam Successor", "other@example.com", "78"], 1),
        (true, ["Lena@Example.com", "Lena Lang", "other@example.com", "78"], 0),
        (true, ["p7", "Mueller, Lena", "lena@example.com", "78"], 1),
        (true, ["p7", "Lena Müller", "other@example.com", "77"], 1),
        (false, ["p7", "Lena Müller", "other@example.com", "77"], 1),
    ];
    for (is_deleted, row, tasks) in cases {
        for (source, declare) in SOURCES.into_iter().enumerate() {
            for (dismissal, mut mesh) in after_dismissals(is_deleted).into_iter().enumerate() {
                declare(&mut mesh, row);
                let found = (mesh.state.people[row[0]].is_active(), mesh.state.work_items.len());
                assert_eq!(found, (false, tasks), "{row:?} from source {source} after dismissal {dismissal}");
            }
        }
    }
}

/// Card 77 ends up with no one.
const CARD_LOSSES: [fn(&mut Harness); 3] = [
    |mesh| deploy(mesh, &LENA.replace("'77'", "")),
    |mesh| {
        let edit = PersonEdit { values: vec![(Field::Card("77".into()), None)], ..PersonEdit::of("7") };
        request(mesh, Source::Manual, edit).unwrap();
    },
    |mesh| {
        dismiss(mesh, Source::Manual, "7");
        deploy(mesh, "{ kind: person, id: '8', name: Sam Successor, cards: [ '77' ] }");
        deploy(mesh, "{ kind: person, id: '8', name: Sam Successor, cards: [ '88' ] }");
    },
];

#[test]
fn a_leaver_is_recognised_by_a_card_that_they_no_longer_have() {
    for (loss, lose_card) in CARD_LOSSES.into_iter().enumerate() {
        for steps in ["lose dismiss", "dismiss lose", "lose dismiss delete", "dismiss lose delete", "dismiss lose return"] {
            for (source, declare) in SOURCES.into_iter().enumerate() {
                let mut mesh = mesh();
                deploy(&mut mesh, LENA);
                for step in steps.split(' ') {
                    match step {
                        "lose" => lose_card(&mut mesh),
                        "dismiss" => dismiss(&mut mesh, Source::Manual, "7"),
                        "delete" => drop(try_delete(&mut mesh, ResourceKind::Person, "7", &Actor::system()).unwrap()),
                        _ => {
                            let version = Some(mesh.state.provenance.version("7"));
                            request(&mut mesh, Source::Manual, PersonEdit { active: Some(true), version, ..PersonEdit::of("7") }).unwrap();
                        }
                    }
                }
                declare(&mut mesh, ["p7", "Lena Müller", "other@example.com", "77"]);
                assert_eq!(mesh.state.people["p7"].is_active(), steps.ends_with("return"), "loss {loss}, source {source}: {steps}");
            }
        }
    }
}

#[test]
fn operators_are_asked_about_a_namesake_who_has_got_the_card_of_a_leaver() {
    for (name, tasks) in [("Lena Mueller", 1), ("Sam Successor", 0)] {
        let mut mesh = mesh();
        deploy(&mut mesh, LENA);
        CARD_LOSSES[0](&mut mesh);
        SOURCES[0](&mut mesh, ["p7", name, "other@example.com", "77"]);
        dismiss(&mut mesh, Source::Manual, "7");
        assert_eq!(mesh.state.work_items.len(), tasks, "{name}");
    }
}

#[test]
fn successors_and_namesakes_of_a_leaver_are_active() {
    for row in [["8", "Sam Successor", "sam@example.com", "77"], ["8", "Lena Müller", "other@example.com", "78"]] {
        for (is_deleted, declare) in [false, true].into_iter().flat_map(|is_deleted| SOURCES.map(|declare| (is_deleted, declare))) {
            let [mut mesh, ..] = after_dismissals(is_deleted);
            declare(&mut mesh, row);
            assert!(mesh.state.people["8"].is_active(), "{row:?}");
        }
    }
}

#[test]
fn an_old_row_does_not_turn_a_successor_back_into_the_leaver() {
    for (source, declare) in SOURCES.into_iter().enumerate().filter(|(source, _)| *source != 1) {
        let [mut mesh, ..] = after_dismissals(true);
        declare(&mut mesh, ["7", "Sam Successor", "lena@example.com", "78"]);
        let version = Some(mesh.state.provenance.version("7"));
        request(&mut mesh, Source::Manual, PersonEdit { active: Some(true), version, ..PersonEdit::of("7") }).unwrap();
        assert!(!has_left(&mesh.state, "7"));
        mesh.records.clear();
        declare(&mut mesh, ["7", "Lena Müller", "lena@example.com", "77"]);
        assert!(has_left(&mesh.state, "7"), "source {source}");
        let is_deactivation = |record: &&RecordBody| matches!(record, RecordBody::Audit(audit) if &*audit.action == "person.deactivated");
        assert_eq!(mesh.records.iter().filter(is_deactivation).count(), 1, "source {source}");
    }
}

#[test]
fn an_old_row_has_the_same_effect_before_and_after_the_deletion() {
    for is_deleted in [false, true] {
        let mut mesh = mesh();
        deploy(&mut mesh, &LENA.replace("name:", "valid_until: '2001-01-31', name:"));
        deploy(&mut mesh, "{ kind: person, id: '8', name: Sam Successor, cards: [ '77' ] }");
        if is_deleted {
            try_delete(&mut mesh, ResourceKind::Person, "7", &Actor::system()).unwrap();
        }
        let (mut second, without_card) = (Harness::of(mesh.state.snapshot(), &[]), LENA.replace("'77'", ""));
        deploy(&mut mesh, LENA);
        assert!(has_left(&mesh.state, "7") && mesh.state.people["7"].cards.is_empty(), "deleted: {is_deleted}");
        deploy(&mut second, &without_card.replace("name:", "active: true, name:"));
        assert!(has_left(&second.state, "7"), "deleted: {is_deleted}");
        deploy(&mut second, &without_card.replace("name:", "active: true, valid_until: '2099-01-31', name:"));
        assert!(!has_left(&second.state, "7"));
    }
}

#[test]
fn no_repetition_of_old_rows_undoes_a_last_day() {
    for (is_deleted, ids) in [(false, "p7 p7"), (true, "7 7"), (true, "p7 7 p7 7")] {
        let mut mesh = mesh();
        deploy(&mut mesh, &LENA.replace("name:", "valid_until: '2001-01-31', name:"));
        if is_deleted {
            try_delete(&mut mesh, ResourceKind::Person, "7", &Actor::system()).unwrap();
        }
        for id in ids.split(' ') {
            let row = format!("{{ kind: person, id: '{id}', name: Lena Müller, cards: [ '77' ], active: true }}");
            declare(&mut mesh, read(&row), "user:olga").unwrap();
            assert!(has_left(&mesh.state, id), "{id} of {ids}");
        }
    }
}

#[test]
fn another_id_does_not_revive_a_card_that_a_leaver_could_not_use() {
    for (state, name, cards) in [("suspended", "Lena Müller", 0), ("expired", "Lena Müller", 0), ("expired", "Sam Successor", 1)] {
        let mut mesh = mesh();
        deploy(&mut mesh, "{ kind: person, id: '7', name: Lena Müller }");
        deploy(&mut mesh, &format!("{{ kind: badge, card: '77', holder: '7', state: {state} }}"));
        deploy(&mut mesh, "{ kind: person, id: '7', name: Lena Müller, active: false }");
        for _ in 0..2 {
            deploy(&mut mesh, &format!("{{ kind: person, id: p7, name: {name}, cards: [ '77' ], active: true }}"));
            assert_eq!((mesh.state.people["p7"].cards.len(), mesh.state.work_items.len()), (cards, 1 - cards), "{state}, {name}");
        }
    }
}

#[test]
fn no_task_about_a_leaver_outlasts_their_return_or_comes_from_their_deletion() {
    for returns in [true, false] {
        let [mut mesh, ..] = after_dismissals(false);
        SOURCES[0](&mut mesh, ["p7", "Lena Müller", "other@example.com", "77"]);
        SOURCES[0](&mut mesh, ["8", "Sam Successor", "other@example.com", "78"]);
        assert_eq!(mesh.state.work_items.len(), 1);
        if returns {
            let version = Some(mesh.state.provenance.version("p7"));
            request(&mut mesh, Source::Manual, PersonEdit { active: Some(true), version, ..PersonEdit::of("p7") }).unwrap();
        } else {
            try_delete(&mut mesh, ResourceKind::Person, "p7", &Actor::system()).unwrap();
        }
        assert!(mesh.state.work_items.is_empty(), "returns: {returns}");
    }
}

#[test]
fn a_deleted_second_entry_of_somebody_who_stays_locks_no_one_out() {
    let [_, mut mesh, _] = after_dismissals(false);
    let entry = |name: &str| format!("{{ kind: person, id: '8', name: {name}, contact: {{ email: lena@example.com }} }}");
    deploy(&mut mesh, &entry("Dr. Lena Müller"));
    try_delete(&mut mesh, ResourceKind::Person, "7", &Actor::system()).unwrap();
    deploy(&mut mesh, &entry("Lena Müller"));
    assert!(!has_left(&mesh.state, "8"));
}

#[test]
fn a_rehire_is_no_longer_taken_for_a_leaver() {
    let [_, mut mesh, _] = after_dismissals(true);
    deploy(&mut mesh, &LENA.replace("name:", "active: true, name:"));
    try_delete(&mut mesh, ResourceKind::Person, "7", &Actor::system()).unwrap();
    deploy(&mut mesh, &LENA.replace("'7'", "lena@example.com"));
    assert!(mesh.state.people["lena@example.com"].is_active());
}

#[test]
fn the_address_of_a_deleted_leaver_ends_the_access_of_no_one_else() {
    let mut mesh = mesh();
    deploy(&mut mesh, "{ kind: person, id: '7', name: Lena Leaver, contact: { email: desk@example.com } }");
    deploy(&mut mesh, "{ kind: person, id: '8', name: Tom Temp, contact: { email: hana@example.com } }");
    for id in ["7", "8"] {
        dismiss(&mut mesh, Source::Manual, id);
        try_delete(&mut mesh, ResourceKind::Person, id, &Actor::system()).unwrap();
    }
    deploy(&mut mesh, "{ kind: person, id: '9', name: Sam Successor, contact: { email: desk@example.com } }");
    assert!(!has_left(&mesh.state, "9") && !is_name_of_leaver(&mesh.state, "desk@example.com"));
    deploy(&mut mesh, "{ kind: person, id: hana@example.com }");
    assert!(!has_left(&mesh.state, "hana@example.com"), "the leaver has only shared this address");
}
