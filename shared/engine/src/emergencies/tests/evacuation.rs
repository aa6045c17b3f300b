//! A building that a flow of the mesh group evacuates.

use super::building::{Building, DOOR};
use crate::command::{Command, MusterCommand, NewMark, OperatorAction, WorkItemAction};
use crate::doors::modes::DoorMode::{LockedDown, Normal, Released};
use crate::doors::modes::Doubt;
use crate::emergencies::evacuation_release;
use crate::record::RecordBody;
use crate::state::muster::MarkState;
use crate::state::precedence::{Hold, Holds, Mode, Priority};
use crate::tests::harness::Harness;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

const FLOW: &str = "
document:
  { dsl: '1.0.3', namespace: test, name: evacuate, version: '1.0.0', tags: { form: evacuation }, metadata: { spalla/priority: life-safety } }
do:
  - capture: { set: { buildings: [ hq ] }, export: { as: . } }
  - stay: { wait: PT1H }
  - clear: { set: { allClear: true }, export: { as: $context + . } }
  - lock: { wait: PT1H }";

fn hold(mesh: &Harness) -> Holds {
    Holds::from([(Priority::Fire, Hold { mode: Mode::Open, by: Actor::system(), flow: None, since: mesh.at, ended_by: None })])
}

/// A mesh group whose flow evacuates `hq`, and has sent its door the release.
fn evacuating() -> (Harness, InstanceId) {
    let mut mesh = Harness::new(&[FLOW]);
    mesh.check_replica = false;
    let instance = mesh.start_named("evacuate", "{}");
    let holds = hold(&mesh);
    mesh.state.device_commands.holds.insert(DOOR.into(), holds);
    (mesh, instance)
}

fn report(building: &mut Building, mesh: &Harness, is_cut_off: bool) {
    (building.mesh, building.is_cut_off) = (mesh.state.clone(), is_cut_off);
    building.apply(Command::EvacuationReport(evacuation_release::report(&mesh.state, &"hq".into(), is_cut_off)));
    building.wait_s(60);
}

fn is_open(building: &Building) -> bool {
    !building.hardware.held_open.is_empty()
}

#[test]
fn an_evacuated_door_gets_its_release_again_until_the_all_clear_or_the_cancellation() {
    for (profile, is_cancelled) in [("shelly-strike", false), ("shelly-strike", true), ("tasmota-strike", true)] {
        let (mut building, (mut mesh, instance)) = (Building::new(profile), evacuating());
        let (before, during) = (Harness::new(&[FLOW]), evacuation_release::report(&mesh.state, &"hq".into(), false));
        report(&mut building, &mesh, false);
        building.disconnect(DOOR);
        building.wait_s(40);
        assert!(building.task_titles()[0].contains("Open them by hand"), "{profile}");
        building.connect(DOOR);
        report(&mut building, &before, false);
        assert_eq!((building.door(DOOR), is_open(&building)), ((Released, None), true), "{profile}: an older replica ends nothing");

        if is_cancelled {
            mesh.operate(&instance, OperatorAction::Cancel { reason: "A false alarm".into() }).reply.unwrap();
        } else {
            mesh.advance(3_600_000);
            mesh.state.device_commands.holds.clear();
        }
        report(&mut building, &mesh, false);
        building.apply(Command::EvacuationReport(during));
        assert_eq!((building.door(DOOR), is_open(&building)), ((Normal, None), false), "{profile}, cancelled: {is_cancelled}");
    }
}

#[test]
fn the_evacuation_outlasts_the_fire_release_and_a_broken_link_until_the_guards_end_it() {
    let (mut building, (mesh, _)) = (Building::new("shelly-strike"), evacuating());
    building.lock_down();
    building.confirm_fire();
    building.vote("all-clear");
    report(&mut building, &mesh, false);
    for (is_cut_off, questions) in [(false, 0), (true, 1), (false, 0), (true, 1)] {
        report(&mut building, &mesh, is_cut_off);
        assert_eq!((building.door(DOOR), is_open(&building)), ((Released, None), true));
        assert_eq!((building.task_titles().len(), building.group.state.work_items.len()), (0, questions));
    }
    building.restart_gateway();
    building.connect(DOOR);
    building.vote("all-clear");
    report(&mut building, &mesh, true);
    assert_eq!((building.door(DOOR).0, is_open(&building)), (LockedDown, false));
    report(&mut building, &mesh, false);
    assert_eq!((building.door(DOOR), is_open(&building)), ((Released, None), true), "the evacuation still runs");
}

#[test]
fn one_fire_needs_one_all_clear() {
    for ending in ["cut off", "cancelled"] {
        let (mut building, (mut mesh, instance)) = (Building::new("shelly-strike"), evacuating());
        building.confirm_fire();
        report(&mut building, &mesh, false);
        assert_eq!(building.group.state.work_items.len(), 0, "the evacuation asks for it");
        if ending == "cancelled" {
            mesh.operate(&instance, OperatorAction::Cancel { reason: "Started twice".into() }).reply.unwrap();
        }
        report(&mut building, &mesh, ending == "cut off");
        assert_eq!((building.group.state.work_items.len(), is_open(&building)), (1, true), "{ending}");
        building.vote("all-clear");
        building.wait_s(60);
        assert_eq!((building.door(DOOR).0, building.group.state.work_items.len()), (Normal, 0), "{ending}");
    }
}

#[test]
fn a_vote_from_before_a_further_alarm_does_not_count_in_a_building_that_is_cut_off() {
    let (mut building, (mesh, _)) = (Building::new("shelly-strike"), evacuating());
    building.confirm_fire();
    report(&mut building, &mesh, false);
    report(&mut building, &mesh, true);
    for guard in ["anna", "ben"] {
        let id = building.group.state.door_modes.evacuation.question.clone().expect("the all-clear");
        let action = WorkItemAction::Choose { choice: "all-clear".into(), comment: None };
        building.apply(Command::WorkItem { id, action, by: Actor::user(guard), key: guard.into() });
        building.wait_s(60);
        assert_eq!((building.door(DOOR).0, is_open(&building)), (Released, true), "{guard}");
        building.confirm_fire();
    }
    building.vote("all-clear");
    building.wait_s(60);
    assert_eq!(building.door(DOOR).0, Normal);
}

#[test]
fn the_all_clear_needs_no_more_votes_than_there_are_fire_chiefs() {
    for leaves_before_the_fire in [true, false] {
        let mut building = Building::new("shelly-strike");
        let vote = |building: &mut Building, key: &str| {
            let id = building.group.state.work_items.keys().next().expect("the all-clear").clone();
            let action = WorkItemAction::Choose { choice: "all-clear".into(), comment: None };
            building.apply(Command::WorkItem { id, action, by: Actor::user("anna"), key: key.into() });
            building.wait_s(60);
        };
        let leave = |building: &mut Building| {
            building.group.state.people.change_all(|person| &*person.id == "ben", |person| person.active = Some(false))
        };
        building.group.check_replica = false;
        if leaves_before_the_fire {
            leave(&mut building);
        }
        building.confirm_fire();
        building.wait_s(60);
        if !leaves_before_the_fire {
            vote(&mut building, "first");
            assert!(is_open(&building), "two guards must both vote");
            leave(&mut building);
        }
        vote(&mut building, "last");
        assert_eq!((building.door(DOOR).0, is_open(&building)), (Normal, false), "{leaves_before_the_fire}");
    }
}

#[test]
fn no_guard_is_asked_to_lock_a_door_that_an_evacuation_of_the_last_release_keeps_open() {
    let mut building = Building::new("shelly-strike");
    building.lock_down();
    building.confirm_fire();
    building.mesh.device_commands.holds.insert(DOOR.into(), hold(&building.group));
    building.vote("all-clear");
    building.wait_s(120);
    assert_eq!((building.door(DOOR), building.task_titles().len()), ((LockedDown, Some(Doubt::Held)), 0));
}

#[test]
fn a_fire_long_after_the_announcement_of_a_drill_is_no_drill() {
    for (seconds, is_drill) in [(60, true), (16 * 60, false)] {
        let mut building = Building::new("shelly-strike");
        building.apply(Command::Muster(MusterCommand::Label { is_drill: true, by: Actor::user("anna") }));
        let mark = NewMark { id: "1".into(), person: "ben".into(), name: None, state: Some(MarkState::Safe), at: building.group.at };
        let added = NewMark { id: "2".into(), person: "added:2".into(), name: Some("Bea".into()), ..mark.clone() };
        building.apply(Command::Muster(MusterCommand::Mark { marks: vec![mark, added], by: Actor::user("anna") }));
        building.wait_s(seconds);
        building.confirm_fire();
        let marks = MarkState::ALL.map(|state| building.group.state.roll_call.count(state));
        assert_eq!(marks, if is_drill { [2, 0, 0] } else { [0, 0, 1] });
        assert_eq!((building.group.state.roll_call.drill_since.is_some(), is_open(&building)), (is_drill, true));
    }
}

#[test]
fn a_fire_after_the_all_clear_of_a_drill_is_no_drill() {
    let mut building = Building::new("shelly-strike");
    building.apply(Command::Muster(MusterCommand::Label { is_drill: true, by: Actor::user("anna") }));
    building.confirm_fire();
    building.wait_s(60);
    assert!(building.group.state.roll_call.expects_alarm(building.group.at));
    building.vote("all-clear");
    building.wait_s(60);
    assert!(!building.group.state.roll_call.expects_alarm(building.group.at), "the message can be sent before the doors are released");
    building.confirm_fire();
    assert_eq!(building.group.state.roll_call.drill_since, None);
}

#[test]
fn whoever_was_safe_in_one_emergency_is_not_in_the_next() {
    type Action = fn(&mut Building);
    let (fire, all_clear): (Action, Action) = (Building::confirm_fire, |building| building.vote("all-clear"));
    let (lockdown, nothing): (Action, Action) = (|building| _ = building.lock_down(), |_| ());
    // Before the marks, after them, the next emergency, and whether they still count.
    let cases: [(Action, Action, Action, bool); 8] = [
        (fire, all_clear, fire, false),
        (fire, all_clear, lockdown, false),
        (lockdown, nothing, fire, false),
        (lockdown, Building::end_lockdown, lockdown, false),
        (nothing, |building| building.wait_s(16 * 60), fire, false),
        (nothing, nothing, fire, true),
        (fire, nothing, fire, true),
        (fire, nothing, lockdown, true),
    ];
    for (case, (before, after, next, counts)) in cases.into_iter().enumerate() {
        let mut building = Building::new("shelly-strike");
        before(&mut building);
        let at = building.group.at;
        let mark = |person: &str, state| {
            let name = person.strip_prefix("added:").map(Into::into);
            let mark = NewMark { id: person.into(), person: person.into(), name, state: Some(state), at };
            Command::Muster(MusterCommand::Mark { marks: vec![mark], by: Actor::user("anna") })
        };
        building.apply(mark("ben", MarkState::Safe));
        building.apply(mark("added:Eli", MarkState::Safe));
        building.apply(mark("cleo", MarkState::NeedsHelp));
        after(&mut building);
        building.wait_s(60);
        next(&mut building);
        // From a phone that had no connection.
        building.apply(mark("dan", MarkState::Safe));
        let marks = MarkState::ALL.map(|state| building.group.state.roll_call.count(state));
        assert_eq!(marks, if counts { [3, 1, 0] } else { [0, 1, 1] }, "case {case}");

        // The report of the earlier roll call, and the marks with which the next one begins.
        let of_system = building.group.records.iter().filter_map(|record| match record {
            RecordBody::Audit(record) if record.action.starts_with("muster.") && record.actor == Actor::system() => Some(&record.data),
            _ => None,
        });
        let recorded: Vec<_> = of_system.filter_map(|data| data.get("safe").or(data.get("state"))).cloned().collect();
        let expected = if counts { Vec::new() } else { vec![Value::Int(2), "missing".into(), "needs-help".into()] };
        assert_eq!(recorded, expected, "case {case}");
    }
}

#[test]
fn an_evacuation_ends_the_same_safe_marks_whichever_log_is_ahead() {
    for offset_ms in [0, 3_600_000, -3_600_000] {
        let mut building = Building::new("shelly-strike");
        for (person, minutes) in [("ben", 20), ("cleo", 5)] {
            let mark =
                NewMark { id: person.into(), person: person.into(), name: None, state: Some(MarkState::Safe), at: building.group.at };
            building.apply(Command::Muster(MusterCommand::Mark { marks: vec![mark], by: Actor::user("anna") }));
            building.group.advance(minutes * 60_000);
        }
        let (now, mut report) = (building.group.at, evacuation_release::report(&evacuating().0.state, &"hq".into(), false));
        report.offset_ms = offset_ms;
        report.evacuation.as_mut().unwrap().since = Timestamp(now.millis() - offset_ms);
        building.apply(Command::EvacuationReport(report));
        let state = &building.group.state;
        assert_eq!((state.roll_call.count(MarkState::Safe), state.door_modes.orders[0].since), (1, now), "{offset_ms}");
    }
}

#[test]
fn whoever_is_sought_stays_on_a_roll_call_that_is_finished_in_an_emergency() {
    type Action = fn(&mut Building);
    let (fire, nothing): (Action, Action) = (Building::confirm_fire, |_| ());
    // Before the marks, after them, and whether the emergency lasts.
    let cases: [(Action, Action, bool); 4] = [
        (fire, nothing, true),
        (|building| _ = building.lock_down(), nothing, true),
        (fire, |building| building.vote("all-clear"), false),
        (nothing, nothing, false),
    ];
    for (case, (before, after, lasts)) in cases.into_iter().enumerate() {
        let mut building = Building::new("shelly-strike");
        let by = Actor::user("anna");
        building.apply(Command::Muster(MusterCommand::Label { is_drill: true, by: by.clone() }));
        before(&mut building);
        let at = building.group.at;
        let marks =
            [("ben", MarkState::Safe), ("added:Eli", MarkState::NeedsHelp), ("cleo", MarkState::Missing)].map(|(person, state)| NewMark {
                id: person.into(),
                person: person.into(),
                name: person.strip_prefix("added:").map(Into::into),
                state: Some(state),
                at,
            });
        building.apply(Command::Muster(MusterCommand::Mark { marks: marks.to_vec(), by: by.clone() }));
        after(&mut building);
        building.wait_s(60);
        let started_at = building.group.state.roll_call.started_at.unwrap();
        building.apply(Command::Muster(MusterCommand::Finish { started_at, by, not_seen: None }));

        let next = &building.group.state.roll_call;
        assert_eq!(MarkState::ALL.map(|state| next.count(state)), if lasts { [0, 1, 1] } else { [0; 3] }, "case {case}");
        assert_eq!([next.started_at > Some(started_at), next.expires_at.is_some(), next.drill_since.is_some()], [lasts; 3], "case {case}");
        let in_next_report = building.group.records.iter().rev().filter_map(|record| match record {
            RecordBody::Audit(record) if record.action.starts_with("muster.") => Some(record),
            _ => None,
        });
        let names: Vec<&str> =
            in_next_report.take_while(|record| &*record.action == "muster.marked").map(|record| &*record.subject).collect();
        assert_eq!(names, if lasts { vec!["cleo", "Eli"] } else { Vec::new() }, "case {case}");
    }
}

#[test]
fn a_fire_after_a_forgotten_label_ends_the_safe_marks_whether_its_message_or_its_release_comes_first() {
    for is_message_first in [true, false] {
        let mut building = Building::new("shelly-strike");
        building.apply(Command::Muster(MusterCommand::Label { is_drill: true, by: Actor::user("anna") }));
        building.wait_s(16 * 60);
        let mark = NewMark { id: "1".into(), person: "ben".into(), name: None, state: Some(MarkState::Safe), at: building.group.at };
        building.apply(Command::Muster(MusterCommand::Mark { marks: vec![mark], by: Actor::user("anna") }));
        if is_message_first {
            building.apply(Command::Muster(MusterCommand::Label { is_drill: false, by: Actor::system() }));
        }
        building.confirm_fire();
        let roll_call = &building.group.state.roll_call;
        assert_eq!((roll_call.count(MarkState::Safe), roll_call.drill_since), (0, None), "{is_message_first}");
    }
}

#[test]
fn without_guards_the_doors_of_a_fire_are_a_task_for_wardens_or_operators() {
    for (role, for_alarms) in [("guard", "role:guard"), ("fire-warden", "role:operator"), ("operator", "role:operator")] {
        let mut building =
            Building::with_flows("shelly-strike", &["fire-release", "alarm"].map(|name| format!("config/site-flows/{name}.yaml")));
        building
            .declare(&format!("{{ kind: person, id: anna, roles: [ {role} ] }}\n---\n{{ kind: person, id: ben, roles: [ operator ] }}"));
        building.disconnect(DOOR);
        building.confirm_fire();
        building.wait_s(60);
        let state = &building.group.state;
        let asked: Vec<String> = state.door_modes.tasks.values().map(|task| state.work_items[&task.item].to.to_string()).collect();
        assert_eq!(asked, [format!("role:{role}")]);
        assert_eq!(state.work_items.values().find(|item| item.data.get("alarm").is_some()).map(|item| &*item.to), Some(for_alarms));
    }
}
