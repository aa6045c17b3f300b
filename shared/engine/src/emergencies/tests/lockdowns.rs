//! How lockdowns start, are extended and end, with the ready flows and with those of the last release.

use super::building::{Building, DOOR, file};
use crate::command::{Command, OperatorAction};
use crate::doors::modes::DoorMode::{LockedDown, Normal};
use crate::doors::modes::summary::locked_since;
use crate::fixture::SECOND_VERSION;
use crate::record::RecordBody;
use spalla_shared::id::Actor;
use spalla_shared::semantics::DOORS;

const POLICY: &str = "{ kind: policy, name: end, mode: enforce, applies_to: { actions: [ end-lockdown ] },
  require: { approval: { by: [ 'role:guard' ], people: 2 } } }";

fn lock_down_for(building: &mut Building, minutes: u64) {
    let until = building.group.at.plus(minutes * 60_000).to_rfc3339();
    building.start("spalla/lockdown", &format!(r#"{{"site":"hq","reason":"A threat","until":"{}Z"}}"#, &until[..19]));
}

fn with_released_flows(profile: &str) -> Building {
    Building::with_flows(profile, &["lockdown", "end-lockdown"].map(|name| format!("tests/baseline/2/config/site-flows/{name}.yaml")))
}

#[test]
fn a_second_lockdown_extends_the_first_without_a_gap_and_never_shortens_it() {
    let mut building = Building::new("turnstile");
    for minutes in [10, 30, 20] {
        lock_down_for(&mut building, minutes);
    }
    assert_eq!((building.summary().lockdowns.len(), building.group.state.instances.len()), (1, 1));
    building.wait_s(29 * 60);
    assert_eq!(building.take_commands(), ["lockdown"]);
    building.wait_s(2 * 60);
    assert_eq!((building.door(DOOR).0, building.take_commands()), (Normal, vec!["resume".to_owned()]));

    lock_down_for(&mut building, 10);
    building.lock_down();
    building.wait_s(8 * 24 * 60 * 60);
    assert_eq!(building.door(DOOR).0, LockedDown, "the second one has no end");
    building.end_lockdown();
    assert_eq!(building.door(DOOR).0, Normal);
}

#[test]
fn the_end_of_a_lockdown_is_recorded_for_whoever_has_asked_for_it() {
    let ended_by = |building: &Building| {
        let last = building.group.records.iter().rev().find_map(|record| match record {
            RecordBody::Audit(record) if &*record.action == "lockdown.ended" => Some(record.actor.clone()),
            _ => None,
        });
        last.expect("an end")
    };
    let mut building = Building::new("turnstile");
    building.lock_down();
    building.end_lockdown();
    assert_eq!(ended_by(&building), Actor::user("gus"));
    building.wait_s(120);
    lock_down_for(&mut building, 1);
    building.wait_s(120);
    assert!(ended_by(&building).as_str().starts_with("flow:"), "its time was up");
}

#[test]
fn a_policy_keeps_the_doors_locked_until_guards_approve_the_end_of_the_newest_request() {
    let mut building = Building::new("turnstile");
    building.declare(POLICY);
    lock_down_for(&mut building, 1);
    building.wait_s(120);
    building.vote("reject");
    assert_eq!((building.door(DOOR).0, building.summary().lockdowns[0].until), (LockedDown, None));
    building.end_lockdown();
    building.lock_down();
    building.vote("approve");
    assert_eq!(building.take_commands(), ["lockdown"], "the guards were asked before the second lockdown");
    building.end_lockdown();
    assert_eq!(building.door(DOOR).0, LockedDown, "nor do their votes count for the next end");
    building.vote("approve");
    assert_eq!(building.door(DOOR).0, Normal);

    let mut building = Building::new("turnstile");
    building.declare(POLICY);
    building.lock_down();
    building.end_lockdown();
    assert_eq!(building.door(DOOR).0, LockedDown);
    building.vote("approve");
    assert_eq!(building.door(DOOR).0, Normal);
}

#[test]
fn outvoted_approvals_do_not_add_up_to_the_end_of_a_lockdown() {
    let mut building = Building::new("turnstile");
    building.declare(&format!("{POLICY}\n---\n{{ kind: person, id: cem, roles: [ guard ] }}"));
    building.lock_down();
    for guards in [["anna", "ben", "cem"], ["ben", "anna", "cem"]] {
        building.end_lockdown();
        let id = building.group.state.work_items.keys().next().expect("a question").clone();
        for (guard, choice) in guards.into_iter().zip(["approve", "reject", "reject"]) {
            let action = crate::command::WorkItemAction::Choose { choice: choice.into(), comment: None };
            building.apply(Command::WorkItem { id: id.clone(), action, by: Actor::user(guard), key: format!("{id}{guard}").into() });
        }
    }
    building.end_lockdown();
    assert_eq!(building.door(DOOR).0, LockedDown);
    building.vote("approve");
    assert_eq!(building.door(DOOR).0, Normal);
}

#[test]
fn an_approval_ends_no_lockdown_that_was_extended_after_the_question() {
    for (is_extended, expected) in [(false, Normal), (true, LockedDown)] {
        let mut building = Building::new("turnstile");
        let end = "document: { dsl: '1.0.3', namespace: test, name: end, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - ask: { call: human.approval, with: { to: 'role:guard', question: End?, quorum: 2 } }
  - unlock: { call: access.endLockdown, with: { site: hq } }";
        building.declare(&format!("{POLICY}\n---\n{end}"));
        building.lock_down();
        building.start("test/end", "{}");
        building.wait_s(1);
        if is_extended {
            building.lock_down();
        }
        building.vote("approve");
        assert_eq!(building.door(DOOR).0, expected);
    }
}

#[test]
fn cancelling_its_flow_ends_no_lockdown() {
    let mut building = Building::new("turnstile");
    building.declare(POLICY);
    let instance = building.lock_down();
    building.group.operate(&instance, OperatorAction::Cancel { reason: "By mistake".into() });
    building.end_lockdown();
    assert_eq!(building.present("reader", "visitor"), "lockdown");
    building.vote("approve");
    assert_eq!(building.present("reader", "visitor"), "granted");
}

#[test]
fn a_lockdown_whose_flow_was_cancelled_gets_no_end_from_the_next_one() {
    let mut building = Building::new("turnstile");
    let instance = building.lock_down();
    building.group.operate(&instance, OperatorAction::Cancel { reason: "By mistake".into() });
    lock_down_for(&mut building, 1);
    building.wait_s(120);
    assert_eq!(building.door(DOOR).0, LockedDown);
    building.end_lockdown();
    assert_eq!(building.door(DOOR).0, Normal);
}

#[test]
fn an_approval_for_one_lockdown_does_not_end_the_next() {
    let mut building = Building::new("turnstile");
    building.declare(POLICY);
    let instance = building.lock_down();
    building.group.operate(&instance, OperatorAction::Cancel { reason: "By mistake".into() });
    for _ in 0..2 {
        building.end_lockdown();
        building.wait_s(1);
    }
    building.vote("approve");
    assert_eq!(building.door(DOOR).0, Normal);
    building.lock_down();
    building.vote("approve");
    assert_eq!((building.door(DOOR).0, building.group.state.instances.len()), (LockedDown, 1));
}

/// Each way to end one lockdown, while the building and two areas have one.
#[test]
fn the_end_of_one_lockdown_ends_no_other() {
    const PLACES: [Option<&str>; 3] = [None, Some("lab"), Some("store")];
    for way in ["at once", "planned", "changed end", "approved", "cancelled", "released flow"] {
        for ended in PLACES {
            let mut building = Building::new("turnstile");
            building.declare("{ kind: area, name: lab, doors: [ hq/door-1 ] }\n---\n{ kind: area, name: store, doors: [ hq/door-1 ] }");
            let until = format!(r#","until":"{}Z""#, &building.group.at.plus(60_000).to_rfc3339()[..19]);
            let input = |area: Option<&str>, until: &str| {
                format!(
                    r#"{{"site":"hq","reason":"A threat"{until}{}}}"#,
                    area.map(|area| format!(r#","area":"{area}""#)).unwrap_or_default()
                )
            };
            for area in PLACES {
                let instance = building.start("spalla/lockdown", &input(area, if way == "planned" && area == ended { &until } else { "" }));
                if way == "cancelled" {
                    building.group.operate(&instance, OperatorAction::Cancel { reason: "By mistake".into() });
                }
            }
            match way {
                "planned" => {}
                "changed end" => _ = building.start("spalla/end-lockdown", &input(ended, &until)),
                "approved" => {
                    building.declare(POLICY);
                    building.start("spalla/end-lockdown", &input(ended, ""));
                    building.vote("approve");
                }
                "released flow" => {
                    building
                        .declare(&file("tests/baseline/2/config/site-flows/end-lockdown.yaml").replace("name: end-lockdown", "name: old"));
                    building.start("spalla/old", &input(ended, ""));
                }
                _ => _ = building.start("spalla/end-lockdown", &input(ended, "")),
            }
            building.wait_s(120);
            let summary = building.summary();
            let remaining: Vec<_> = summary.lockdowns.iter().map(|order| (order.area.as_deref(), order.until)).collect();
            let others: Vec<_> = PLACES.into_iter().filter(|area| *area != ended).map(|area| (area, None)).collect();
            assert_eq!((remaining, building.door(DOOR)), (others, (LockedDown, None)), "{way}: {ended:?}");
        }
    }
}

#[test]
fn a_lockdown_of_an_area_covers_its_doors_and_ends_by_itself() {
    let mut building = Building::new("turnstile");
    building.declare("{ kind: device, id: hq/lab, profile: turnstile }\n---\n{ kind: area, name: lab, doors: [ hq/lab ] }");
    let of_area = r#"{"site":"hq","reason":"A leak","area":"lab"}"#;
    let modes = |building: &Building| [DOOR, "hq/lab"].map(|door| building.door(door).0);
    building.start("spalla/lockdown", of_area);
    assert_eq!((modes(&building), locked_since(&building.group.state)), ([Normal, LockedDown], None));
    building.declare("{ kind: area, name: lab, doors: [ hq/door-1 ] }");
    assert_eq!(modes(&building), [LockedDown; 2], "a door that leaves the area stays locked down");
    building.lock_down();
    building.start("spalla/end-lockdown", of_area);
    assert_eq!(building.summary().lockdowns.iter().map(|order| order.area.clone()).collect::<Vec<_>>(), [None]);
    building.end_lockdown();
    assert_eq!(modes(&building), [Normal; 2]);

    let unknown = building.start("spalla/lockdown", r#"{"site":"hq","reason":"A leak","area":"attic"}"#);
    assert!(building.group.instance(&unknown).incident.is_some() && building.summary().lockdowns.is_empty());
}

#[test]
fn the_released_flow_locks_every_door_while_it_runs() {
    for profile in ["shelly-strike", "turnstile"] {
        for groups in ["[]", "[ doors ]"] {
            let mut building = with_released_flows(profile);
            building.declare(&format!("{{ kind: device, id: {DOOR}, profile: {profile}, groups: {groups} }}\n---\n{POLICY}"));
            building.lock_down();
            building.end_lockdown();
            assert_eq!(
                (&*building.present("reader", "visitor"), building.door(DOOR)),
                ("lockdown", (LockedDown, None)),
                "{profile} {groups}"
            );
            building.vote("approve");
            building.wait_s(5);
            assert_eq!((&*building.present("reader", "visitor"), building.door(DOOR)), ("granted", (Normal, None)), "{profile} {groups}");
            assert!(building.group.state.instances.is_empty(), "{profile} {groups}: it would prevent the next lockdown");
        }
    }
}

#[test]
fn an_approved_end_of_the_released_flow_does_not_wait_for_a_door_that_is_offline() {
    let mut building = with_released_flows("shelly-strike");
    building.declare(&format!("{{ kind: device, id: hq/side, profile: shelly-strike, groups: [ doors ] }}\n---\n{POLICY}"));
    building.lock_down();
    building.end_lockdown();
    building.vote("approve");
    building.wait_s(10);
    assert_eq!(building.present("reader", "visitor"), "granted");
}

#[test]
fn an_upgrade_does_not_repeat_a_lockdown_that_has_ended_while_its_flow_runs() {
    let flow = "document: { dsl: '1.0.3', namespace: test, name: own, version: '1.0.0', tags: { form: lockdown }, metadata: { spalla/scope: site } }
do:
  - unlock: { call: device.command, with: { target: 'group:doors', command: resume } }
  - stay: { wait: P1D }";
    let mut building = Building::new("turnstile");
    building.declare(&format!("{{ kind: device, id: {DOOR}, profile: turnstile, groups: [ doors ] }}\n---\n{flow}"));
    building.group.state.semantics = DOORS;
    let instance = building.start("test/own", "{}");
    assert!(building.group.state.instances.contains_key(&instance) && locked_since(&building.group.state).is_none());
    let version = spalla_shared::semantics::VERSION;
    building.apply(Command::ReportSemantics { node: super::building::NODE, semantics: version });
    building.apply(Command::EnableSemantics { version });
    assert_eq!(locked_since(&building.group.state), None);
}

#[test]
fn a_lockdown_from_before_an_upgrade_covers_every_door_after_it() {
    let mut building = with_released_flows("shelly-strike");
    building.group.state.semantics = SECOND_VERSION;
    building.lock_down();
    let since = locked_since(&building.group.state);
    assert!(since.is_some() && building.group.state.door_modes.is_empty());
    building.wait_s(60);
    building.apply(Command::ReportSemantics { node: super::building::NODE, semantics: DOORS });
    building.apply(Command::EnableSemantics { version: DOORS });
    assert_eq!((&*building.present("reader", "visitor"), locked_since(&building.group.state)), ("lockdown", since));
}
