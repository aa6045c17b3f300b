//! Commands and confirmations of single doors, and what flows of both groups may send in each mode.

use super::building::{Building, DOOR, NODE, file};
use crate::command::{Command, SiteCommand, WorkItemAction};
use crate::core::context::ApplyContext;
use crate::doors::device_command_conflict::CommandIntent;
use crate::doors::modes::DoorMode::{LockedDown, Normal, Released, Unlocked};
use crate::doors::modes::Doubt;
use crate::doors::modes::sync::UNLOCK_SENDS_MAX;
use crate::state::effect::{AckStage, Effect, Owner, Request};
use crate::state::precedence::{Hold, Holds, Mode, Priority};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::{ResourceKey, ResourceKind};
use spalla_shared::semantics::VERSION;
use spalla_shared::value::Value;

const SEND: &str = "
document: { dsl: '1.0.3', namespace: test, name: send, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - attempt:
      try: [ { send: { call: device.command, with: '${ { target: \"hq/door-1\" } + . }', output: { as: .status } } } ]
      catch: { as: problem, do: [ { failed: { set: '${ $problem.title }' } } ] }";

/// What a flow of the site gets for a command.
pub(super) fn send(building: &mut Building, command: &str) -> String {
    building.declare(SEND);
    let instance = building.start("test/send", &format!(r#"{{"command":"{command}"}}"#));
    building.group.completed(&instance).replace('"', "")
}

fn effect_of_mesh(building: &mut Building, command: &str, priority: Priority) -> Effect {
    let class = building.group.state.command_spec(&DOOR.into(), command).unwrap().class;
    let request = Request::DeviceCommand { device: DOOR.into(), command: command.into(), args: Value::Null, ack_stage: AckStage::Done };
    let (mut mesh, now) = (building.mesh.clone(), building.group.at);
    let mut context = ApplyContext::new(&mut mesh, 1, now);
    context.open_effect_with(Owner::Detached, class, now.plus(1_000), request, Some(priority));
    context.effects.remove(0)
}

pub(super) fn is_refused_for_mesh(building: &mut Building, command: &str, priority: Priority) -> bool {
    let effect = effect_of_mesh(building, command, priority);
    CommandIntent::new(&effect, &building.mesh).unwrap().conflict_with(&building.group.state, effect.issued_at).is_some()
}

#[test]
fn modes_refuse_commands_of_flows_of_the_site_and_of_the_mesh() {
    let mut building = Building::new("turnstile");
    building.lock_down();
    for (command, is_refused) in [("open", true), ("resume", true), ("lockdown", false)] {
        assert_eq!(send(&mut building, command) == "refused", is_refused, "{command}");
        assert_eq!(is_refused_for_mesh(&mut building, command, Priority::Grant), is_refused, "{command}");
    }
    assert!(!is_refused_for_mesh(&mut building, "release", Priority::Emergency));
    building.confirm_fire();
    building.take_commands();
    for command in ["lockdown", "resume"] {
        assert_eq!(send(&mut building, command), "refused", "{command}");
        assert!(is_refused_for_mesh(&mut building, command, Priority::Fire), "{command}");
    }
    assert_eq!((&*send(&mut building, "open"), building.take_commands()), ("done", Vec::new()), "an opening would end the release");
    let (open, resume) = (effect_of_mesh(&mut building, "open", Priority::Grant), effect_of_mesh(&mut building, "resume", Priority::Fire));
    assert!(CommandIntent::new(&open, &building.mesh).unwrap().is_already_open(&building.group.state, &building.hardware));
    assert!(CommandIntent::new(&resume, &building.mesh).unwrap().awaits_all_clear(&building.group.state));
}

#[test]
fn a_lockdown_does_not_lock_an_evacuation_and_returns_after_it() {
    let mut building = Building::new("turnstile");
    building.group.check_replica = true;
    building.lock_down();
    assert_eq!(send(&mut building, "release"), "done");
    building.wait_s(60);
    assert_eq!(building.door(DOOR), (LockedDown, Some(Doubt::Held)));
    assert_eq!(send(&mut building, "resume"), "done");
    assert_eq!(building.take_commands(), ["lockdown", "release", "resume", "lockdown"], "without a pause");
    assert_eq!(building.door(DOOR), (LockedDown, None));

    let hold = Hold { mode: Mode::Open, by: Actor::system(), flow: None, since: building.group.at, ended_by: None };
    building.mesh.device_commands.holds.insert(DOOR.into(), Holds::from([(Priority::Emergency, hold)]));
    building.wait_s(60);
    assert_eq!((building.door(DOOR), building.take_commands()), ((LockedDown, Some(Doubt::Held)), Vec::new()));
    building.mesh.device_commands.holds.clear();
    building.wait_s(2);
    assert_eq!(building.take_commands(), ["resume", "lockdown"]);
}

#[test]
fn a_door_stays_released_until_the_evacuation_has_ended_too_or_its_building_is_cut_off() {
    for (is_locked_down, is_cut_off) in [(false, false), (true, false), (false, true), (true, true)] {
        let (mut building, case) = (Building::new("turnstile"), format!("lockdown: {is_locked_down}, cut off: {is_cut_off}"));
        if is_locked_down {
            building.lock_down();
        }
        building.confirm_fire();
        let hold = Hold { mode: Mode::Open, by: Actor::system(), flow: None, since: building.group.at, ended_by: Some("resume".into()) };
        building.mesh.device_commands.holds.insert(DOOR.into(), Holds::from([(Priority::Fire, hold)]));
        building.take_commands();
        building.vote("all-clear");
        building.wait_s(120);
        assert_eq!((building.take_commands(), building.door(DOOR).1), (Vec::new(), Some(Doubt::Held)), "{case}");

        building.is_cut_off = is_cut_off;
        if !is_cut_off {
            building.mesh.device_commands.holds.clear();
        }
        building.respond();
        building.wait_s(20);
        assert_eq!(building.take_commands().first().map(String::as_str), Some("resume"), "{case}");
        building.mesh.device_commands.holds.clear();
        building.respond();
        building.wait_s(20);
        assert_eq!(building.door(DOOR), (if is_locked_down { LockedDown } else { Normal }, None), "{case}");
    }
}

#[test]
fn no_opening_locks_a_strike_that_a_flow_has_released() {
    let mut building = Building::new("shelly-strike");
    assert_eq!(send(&mut building, "release"), "done");
    let unlock = effect_of_mesh(&mut building, "unlock", Priority::Grant);
    let intent = CommandIntent::new(&unlock, &building.mesh).unwrap();
    assert!(intent.is_already_open(&building.group.state, &building.hardware));
    building.set_held_open(&DOOR.into(), false);
    assert!(!intent.is_already_open(&building.group.state, &building.hardware), "it has lost the release, so it must open");
}

#[test]
fn a_door_that_reports_another_mode_gets_its_mode_again_after_the_time_of_an_exit() {
    let (mut building, door) = (Building::new("shelly-strike"), DeviceId::new(DOOR));
    building.lock_down();
    building.wait_s(10);
    building.take_commands();
    building.set_held_open(&door, true);
    building.respond();
    building.wait_s(3);
    assert_eq!((building.door(DOOR).1, building.take_commands()), (Some(Doubt::OtherMode), Vec::new()));
    building.wait_s(4);
    assert_eq!((building.door(DOOR).1, building.take_commands().len()), (None, 1));

    building.hardware.readings.insert((door, "open".into()), Value::Bool(true));
    building.respond();
    building.wait_s(20);
    assert_eq!((building.door(DOOR).1, building.task_titles().len()), (Some(Doubt::Open), 0), "somebody may be leaving");
    building.wait_s(20);
    assert_eq!(building.task_titles().len(), 1);
}

#[test]
fn a_silent_door_becomes_one_work_item() {
    let mut building = Building::new("turnstile");
    building.hardware.silent.insert(DOOR.into());
    building.lock_down();
    building.wait_s(6);
    assert_eq!(building.task_titles(), ["Lockdown. These doors have not confirmed that they are locked. Lock them by hand: hq/door-1"]);
    let id = building.group.state.work_items.keys().next().unwrap().clone();
    let action = WorkItemAction::Complete { answers: Value::Null, comment: None };
    building.apply(Command::WorkItem { id, action, by: Actor::user("anna"), key: "1".into() });
    building.wait_s(3_600);
    assert_eq!((building.door(DOOR).1, building.task_titles().len()), (Some(Doubt::Failed), 0), "a person's word confirms nothing");

    building.end_lockdown();
    building.wait_s(6);
    assert!(building.task_titles()[0].contains("return to normal operation"), "it may have received the lockdown");
    building.hardware.silent.clear();
    building.connect(DOOR);
    building.wait_s(2);
    assert_eq!((building.door(DOOR), building.task_titles().len()), ((Normal, None), 0));
}

#[test]
fn a_door_gets_its_command_until_it_confirms_unless_it_is_only_to_be_unlocked() {
    type Start = fn(&mut Building);
    // Commands in the second hour. A release expires after 5 s and the other commands after 10 s; the pause follows.
    let cases: [(Start, _, usize); 4] = [
        (Building::confirm_fire, Released, 3_600 / 15),
        (|building| _ = building.lock_down(), LockedDown, 3_600 / 20),
        (|building| assert!(building.hold_for_s(1)), Normal, 3_600 / 70),
        (|building| assert!(building.hold_for_s(4 * 3_600)), Unlocked, 0),
    ];
    for (start, mode, expected) in cases {
        let mut building = Building::new("turnstile");
        building.hardware.silent.insert(DOOR.into());
        start(&mut building);
        building.wait_s(3_600);
        assert_eq!(building.take_commands().len() == UNLOCK_SENDS_MAX as usize, mode == Unlocked);
        building.wait_s(3_600);
        let count = building.take_commands().len();
        assert!(count == expected || mode == Normal && count == expected + 1, "{mode:?}: {count}");
        assert_eq!((building.door(DOOR), building.task_titles().len()), ((mode, Some(Doubt::Failed)), usize::from(mode != Unlocked)));
        building.hardware.silent.clear();
        building.wait_s(70);
        assert_eq!(building.door(DOOR).1.is_none(), mode != Unlocked, "{mode:?}");
    }
}

#[test]
fn a_door_gets_its_mode_again_after_a_command_of_the_mesh_that_no_reading_shows() {
    type Start = fn(&mut Building);
    let cases: [(Start, &str, &[&str]); 4] = [
        (|building| _ = building.lock_down(), "resume", &["resume", "lockdown"]),
        (|building| _ = building.lock_down(), "lockdown", &[]),
        (|building| assert!(building.hold_for_s(3_600)), "resume", &["release"]),
        (Building::confirm_fire, "open", &["release"]),
    ];
    for (start, command, expected) in cases {
        let mut building = Building::new("turnstile");
        start(&mut building);
        building.take_commands();
        let effect = effect_of_mesh(&mut building, command, Priority::Fire);
        let reports = Vec::from_iter(CommandIntent::new(&effect, &building.mesh).unwrap().report_to(&building.group.state));
        building.apply(Command::DoorReports { node: NODE, reports });
        building.wait_s(2);
        assert_eq!(building.take_commands(), expected, "{command}");
        assert_eq!(building.door(DOOR).1, None, "{command}");
    }
}

#[test]
fn the_all_clear_of_a_cut_off_building_locks_its_doors_also_in_a_lockdown() {
    for profile in super::building::door_profiles() {
        let mut building = Building { is_cut_off: true, ..Building::new(&profile) };
        let hold = Hold { mode: Mode::Open, by: Actor::system(), flow: None, since: building.group.at, ended_by: Some("resume".into()) };
        // Evacuations reach the doors that have this command.
        if building.group.state.command_spec(&DOOR.into(), "release").is_ok() {
            building.mesh.device_commands.holds.insert(DOOR.into(), Holds::from([(Priority::Fire, hold)]));
        }
        building.confirm_fire();
        building.lock_down();
        building.vote("all-clear");
        building.wait_s(20);
        assert!(building.hardware.held_open.is_empty(), "{profile}");
    }
}

#[test]
fn a_door_that_has_let_somebody_in_confirms_nothing_until_the_lockdown_ends() {
    for (device, direction, expected) in
        [("door-1", "in", Some(Doubt::Admitted)), ("pad", "in", Some(Doubt::Admitted)), ("pad", "out", None)]
    {
        let mut building = Building::new("room-lock");
        building.declare("{ kind: profile, name: pad, version: 1, capabilities: [ { id: pad, type: reader, events: { admitted: {} } } ] }");
        building.declare("{ kind: device, id: hq/pad, profile: pad, opens: hq/door-1 }");
        building.lock_down();
        assert_eq!(building.door(DOOR), (LockedDown, None));
        let event = building.event_of(device, "spalla.device.admitted", &format!(r#"{{"direction":"{direction}"}}"#));
        building.apply(Command::Site(SiteCommand::OfflineEvent { event, historical: false, access: None }));
        building.disconnect(DOOR);
        building.connect(DOOR);
        assert_eq!(building.door(DOOR).1, expected, "{device} {direction}");
        assert_eq!(building.summary().unconfirmed.len(), usize::from(expected.is_some()));
        building.end_lockdown();
        building.lock_down();
        assert_eq!(building.door(DOOR), (LockedDown, None));
    }
}

#[test]
fn a_door_whose_contact_is_offline_confirms_no_lockdown() {
    let mut building = Building::new("room-lock");
    building.declare(&file("config/profiles/door-contact.yaml"));
    building.declare("{ kind: device, id: hq/contact, profile: door-contact }");
    building.declare("{ kind: device, id: hq/door-1, profile: room-lock, contact: hq/contact }");
    building.lock_down();
    building.wait_s(6);
    assert_eq!((building.door(DOOR).1, building.task_titles().len()), (Some(Doubt::ContactOffline), 1));
    building.connect("hq/contact");
    assert_eq!(building.door(DOOR).1, None);
    building.hardware.readings.insert(("hq/contact".into(), "open".into()), Value::Bool(true));
    building.respond();
    assert_eq!(building.door(DOOR).1, Some(Doubt::Open));
    building.disconnect("hq/contact");
    assert_eq!(building.door(DOOR).1, Some(Doubt::ContactOffline));
}

#[test]
fn an_answer_does_not_confirm_a_circuit_that_stops_the_codes_of_a_lock() {
    let mut building = Building::new("zwave-js-lock");
    building.declare("{ kind: device, id: hq/door-1, profile: zwave-js-lock, modes: { locked_down: wiring } }");
    building.lock_down();
    assert_eq!((building.door(DOOR).1, building.take_commands()), (Some(Doubt::Wiring), vec!["lock".to_owned()]));
}

#[test]
fn an_alarm_panel_is_no_door_and_a_deleted_door_needs_no_guard() {
    let mut building = Building::new("turnstile");
    let side = "{ kind: device, id: hq/side, profile: turnstile }";
    building.declare(&file("config/profiles/ring-alarm.yaml"));
    building.declare(&format!("{side}\n---\n{{ kind: device, id: hq/alarm, profile: ring-alarm }}"));
    building.confirm_fire();
    building.wait_s(6);
    assert!(building.summary().doors == 2 && building.task_titles()[0].ends_with("by hand: hq/side"), "{:?}", building.task_titles());
    let (resources, deleted, erasures) = (Vec::new(), vec![ResourceKey { kind: ResourceKind::Device, name: "hq/side".into() }], Vec::new());
    building.apply(Command::Site(SiteCommand::Mirror { resources, semantics: VERSION, flows: None, upto: None, deleted, erasures }));
    building.wait_s(2);
    assert_eq!((building.group.state.door_modes.doors.len(), building.task_titles().len()), (1, 0));
}

#[test]
fn a_door_that_connects_again_after_each_command_gets_its_mode_at_a_bounded_rate() {
    let mut building = Building::new("turnstile");
    building.lock_down();
    (0..20).for_each(|_| building.connect(DOOR));
    assert_eq!((building.take_commands().len(), building.door(DOOR).1), (3, Some(Doubt::Pending)));
    building.wait_s(10);
    assert_eq!((building.take_commands().len(), building.door(DOOR).1), (1, None));
}

#[test]
fn one_entry_reaches_two_thousand_doors_and_later_ones_follow() {
    let mut building = Building::new("turnstile");
    let doors: Vec<String> = (2..=2_000).map(|number| format!("hq/door-{number}")).collect();
    let declared: Vec<String> = doors.iter().map(|door| format!("{{ kind: device, id: {door}, profile: turnstile }}")).collect();
    declared.chunks(500).for_each(|part| building.declare(&part.join("\n---\n")));
    for door in &doors[2..] {
        building.group.apply(Command::DeviceConnection { device: DeviceId::new(door), node: NODE, session: 1, online: true });
    }
    building.lock_down();
    let entries = building.group.log.iter().filter_map(|entry| match entry.command {
        Command::EffectAttempt { effect, .. } => Some(effect.index),
        _ => None,
    });
    assert_eq!(entries.collect::<std::collections::BTreeSet<_>>().len(), 1);
    let summary = building.summary();
    let unconfirmed: Vec<_> = summary.unconfirmed.iter().map(|door| (door.id.as_str(), door.doubt)).collect();
    assert_eq!((summary.confirmed, summary.doors, building.take_commands().len()), (1_998, 2_000, 1_998));
    assert_eq!(unconfirmed, [("hq/door-2", Some(Doubt::Offline)), ("hq/door-3", Some(Doubt::Offline))]);

    building.declare("{ kind: device, id: hq/new, profile: turnstile }");
    building.connect("hq/new");
    assert_eq!((building.door("hq/new"), building.take_commands()), ((LockedDown, None), vec!["lockdown".to_owned()]));
    building.confirm_fire();
    assert_eq!((building.door("hq/new"), building.summary().confirmed), ((Released, None), 1_999));
}

#[test]
fn a_released_profile_without_modes_is_locked_by_the_gateway_and_named_in_a_fire() {
    let mut building = Building::new("turnstile");
    building.declare(&file("tests/baseline/2/config/profiles/tasmota-strike.yaml"));
    building.declare("{ kind: device, id: hq/door-1, profile: tasmota-strike }");
    building.lock_down();
    assert_eq!((building.door(DOOR), &*building.present("reader", "visitor")), ((LockedDown, None), "lockdown"));
    building.confirm_fire();
    building.wait_s(1);
    assert_eq!(building.task_titles(), ["Fire. These doors have not confirmed that they are released. Open them by hand: hq/door-1"]);
}

#[test]
fn a_guard_opens_one_door_for_responders_and_notes_say_what_happened() {
    let mut building = Building::new("turnstile");
    building.lock_down();
    building.take_commands();
    let input = r#"{"door":"hq/door-1","command":"open","reason":"Ambulance"}"#;
    building.start("spalla/open-door", input);
    building.start("spalla/open-for-responders", input);
    assert_eq!(building.take_commands(), ["open"]);
    let notes = ["opening requested", "not opened", "opening for responders requested", "opened for responders"];
    assert_eq!(building.notes(), notes.map(|note| format!("{note}: Ambulance")));
    assert_eq!(building.present("reader", "visitor"), "lockdown");

    building.declare(SEND);
    let other = building.start("test/send", r#"{"command":"open","responders":true}"#);
    assert_eq!((building.group.completed(&other) != r#""done""#, building.take_commands()), (true, Vec::new()), "it lacks the permission");
}

#[test]
fn a_second_try_opens_again_while_the_first_opening_waits_for_the_contact() {
    let mut building = Building::new("shelly-strike");
    building.hardware.silent.insert(DOOR.into());
    for (wait_s, openings) in [(0, 1), (1, 0), (3, 1)] {
        building.wait_s(wait_s);
        assert_eq!((&*building.present("reader", "visitor"), building.take_commands().len()), ("granted", openings), "after {wait_s} s");
    }
}
