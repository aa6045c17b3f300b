//! People as HR has them: attributes that rules ask for, the end of a last day, and certificates that expire.

use super::leavers::{FOUR_EYES, request};
use super::{company, deploy, read};
use crate::doors::rules::{self, unmatched};
use crate::people::lifecycle::has_left;
use crate::state::person_change::{Field, PersonEdit};
use crate::state::provenance::Source;
use crate::state::work_item::WorkItemKind;
use crate::tests::harness::Harness;
use spalla_shared::semantics::VERSION;
use spalla_shared::time::{DAY_MS, HOUR_MS, Timestamp};

fn rules_of(mesh: &Harness, id: &str) -> Vec<String> {
    rules::rules_of(&mesh.state, &mesh.state.people[id]).map(|rule| rule.name.to_string()).collect()
}

/// The date in so many days, and its beginning.
fn day(mesh: &Harness, days: u64) -> (String, Timestamp) {
    let day = format!("{:.10}", mesh.state.clock.plus(days * DAY_MS).to_rfc3339());
    let start = Timestamp::parse_rfc3339(&format!("{day}T00:00:00Z")).unwrap();
    (day, start)
}

fn advance_to(mesh: &mut Harness, at: Timestamp) {
    while mesh.state.clock < at {
        mesh.advance(at.since(mesh.state.clock).min(HOUR_MS));
    }
}

#[test]
fn attributes_narrow_a_rule_and_never_add_anybody() {
    let mut mesh = company(VERSION, &[]);
    let rule =
        "{ kind: access-rule, name: icu, departments: [ ICU ], attributes: { Shift: [ Night, Late ], Job: [ Nurse ] }, areas: [ plant ] }";
    deploy(&mut mesh, rule);
    for (keys, applies) in [
        ("department: ICU, attributes: { shift: NIGHT, Job: Nurse, Site: East }", true),
        ("name: Kept", true),
        ("attributes: { Shift: Late, Job: Nurse }", true),
        ("attributes: { Shift: Day, Job: Nurse }", false),
        ("attributes: { Shift: Night }", false),
        ("attributes: { Shift: Nurse, Job: Night }", false),
        ("department: Kitchen, attributes: { Shift: Night, Job: Nurse }", false),
        ("department: ICU, attributes: {}", false),
    ] {
        deploy(&mut mesh, &format!("{{ kind: person, id: nina, {keys} }}"));
        assert_eq!(rules_of(&mesh, "nina") == ["icu"], applies, "{keys}");
    }
    deploy(&mut mesh, "{ kind: person, id: nina, attributes: { Shift: Night, Job: Nurse } }");
    assert_eq!(unmatched::findings(&mesh.state, &read(rule)), ["access-rule icu: no one has `Late` as `Shift`; check its spelling"]);
    deploy(
        &mut mesh,
        "{ kind: person, id: nina, attributes: {} }\n{ kind: access-rule, name: icu, departments: [ ICU ], areas: [ plant ] }",
    );
    assert_eq!(rules_of(&mesh, "nina"), ["icu"]);
}

#[test]
fn another_value_ends_access_at_once_and_gives_it_after_an_approval() {
    let mut mesh = company(VERSION, &[]);
    let rule = |shift: &str| {
        format!("{{ kind: access-rule, name: {shift}, everybody: true, attributes: {{ Shift: [ {shift} ] }}, areas: [ server-room ] }}")
    };
    deploy(&mut mesh, &format!("{}\n{}\n{{ kind: person, id: nina, attributes: {{ Shift: day }} }}", rule("day"), rule("night")));
    deploy(&mut mesh, FOUR_EYES);
    let edit = PersonEdit { values: vec![(Field::Attribute("Shift".into()), Some("night".into()))], ..PersonEdit::of("nina") };
    request(&mut mesh, Source::Manual, edit).unwrap();
    assert_eq!((rules_of(&mesh, "nina").len(), mesh.state.pending_changes.len()), (0, 1));
}

#[test]
fn a_last_day_ends_after_the_shift_that_begins_on_it() {
    for (hours, effect, ends_after_hours) in [
        (&[("19:00", "07:00")][..], "", 7),
        (&[("19:00", "24:00"), ("00:00", "07:00")], "", 7),
        (&[("06:00", "02:00")], "", 2),
        (&[("00:00", "07:00")], "", 0),
        (&[("07:00", "19:00")], "", 0),
        (&[("00:00", "24:00")], "", 0),
        (&[("07:00", "19:00"), ("19:00", "07:00")], "", 0),
        (&[("19:00", "07:00")], "deny: true,", 0),
    ] {
        let mut mesh = company(VERSION, &[]);
        let period =
            |(from, until): &(&str, &str)| format!("{{ days: [ mon, tue, wed, thu, fri, sat, sun ], from: '{from}', until: '{until}' }}");
        let periods = hours.iter().map(period).collect::<Vec<_>>().join(", ");
        let ((last_day, _), (_, midnight)) = (day(&mesh, 1), day(&mesh, 2));
        deploy(
            &mut mesh,
            &format!(
                "{{ kind: schedule, name: shift, hours: [ {periods} ] }}\n\
                 {{ kind: person, id: nina, valid_until: '{last_day}' }}\n\
                 {{ kind: access-rule, name: ward, {effect} people: [ nina ], schedule: shift, areas: [ plant ] }}"
            ),
        );
        let end = midnight.plus(ends_after_hours * HOUR_MS);
        advance_to(&mut mesh, Timestamp(end.0 - 1_000));
        assert!(!has_left(&mesh.state, "nina"), "{hours:?}");
        advance_to(&mut mesh, end);
        assert!(has_left(&mesh.state, "nina"), "{hours:?}");
    }
}

#[test]
fn the_operators_are_reminded_of_certificates_that_were_not_renewed() {
    let mut mesh = company(VERSION, &[]);
    let ((expiry, _), (later, _)) = (day(&mesh, 32), day(&mesh, 400));
    let person = |id: &str, day: &str| format!("{{ kind: person, id: {id}, certificates: {{ licence: '{day}' }} }}");
    deploy(&mut mesh, &[person("nina", &expiry), person("omar", &expiry), person("pia", &later)].join("\n"));
    let reminded = |mesh: &mut Harness, days: u64| -> Vec<String> {
        mesh.advance(days * DAY_MS);
        let titles = mesh.state.work_items.values().filter_map(|item| match &item.kind {
            WorkItemKind::Task { title, .. } => Some(title.split_once("” of ")?.1.split_once(" is valid")?.0.to_owned()),
            _ => None,
        });
        let mut names: Vec<String> = titles.collect();
        names.sort();
        names
    };
    assert!(reminded(&mut mesh, 1).is_empty());
    assert_eq!(reminded(&mut mesh, 2), ["nina, omar"]);
    deploy(&mut mesh, &person("nina", &later));
    assert_eq!(reminded(&mut mesh, 25), ["nina, omar", "omar"]);
}
