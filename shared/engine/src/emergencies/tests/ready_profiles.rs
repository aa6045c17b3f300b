//! Every ready door profile goes through a lockdown, a fire, both, and their ends, with a reconnection and a restart of the gateway in each.
//! The group of the building is alone: it needs no mesh for any of it.

use super::building::{Building, DOOR, door_profiles};
use crate::declare::placement::missing_resources;
use crate::doors::control::opening_command;
use crate::doors::modes::wanted::Door;
use crate::doors::modes::{DoorMode, Doubt, mesh_copy};
use crate::state::State;
use crate::state::effect::EffectClass;
use crate::state::precedence::{Hold, Mode, Priority};
use spalla_shared::device::{AckSpec, Cover};
use spalla_shared::id::{Actor, DeviceId, GroupId};

type Action = fn(&mut Building);

const LOCK_DOWN: Action = |building| _ = building.lock_down();
const ALL_CLEAR: Action = |building| building.vote("all-clear");

/// Each step with the mode that is wanted after it.
const STEPS: [(&str, Action, DoorMode); 12] = [
    ("lockdown", LOCK_DOWN, DoorMode::LockedDown),
    ("end of the lockdown", Building::end_lockdown, DoorMode::Normal),
    ("fire", Building::confirm_fire, DoorMode::Released),
    ("end of the fire", ALL_CLEAR, DoorMode::Normal),
    ("lockdown before a fire", LOCK_DOWN, DoorMode::LockedDown),
    ("fire in a lockdown", Building::confirm_fire, DoorMode::Released),
    ("end of the fire in a lockdown", ALL_CLEAR, DoorMode::LockedDown),
    ("second fire", Building::confirm_fire, DoorMode::Released),
    ("end of the lockdown in a fire", Building::end_lockdown, DoorMode::Released),
    ("lockdown in a fire", LOCK_DOWN, DoorMode::Released),
    ("end of the second fire", ALL_CLEAR, DoorMode::LockedDown),
    ("end of both", Building::end_lockdown, DoorMode::Normal),
];

#[test]
fn every_ready_door_profile_follows_lockdown_and_fire() {
    for profile in door_profiles() {
        run_steps(Building::new(&profile), &profile);
        let mut building = Building::new(&profile);
        let without_egress = building.plan(DoorMode::LockedDown);
        building.declare(&format!("{{ kind: device, id: {DOOR}, profile: {profile}, egress: mechanical }}"));
        if building.plan(DoorMode::LockedDown) != without_egress {
            run_steps(building, &format!("{profile} with egress"));
        }
    }
}

#[test]
fn after_a_restore_every_door_leaves_a_mode_that_the_backup_does_not_know() {
    let (nothing, hold): (Action, Action) = (|_| (), |building| _ = building.hold_for_s(600));
    let hold_offline: Action = |building| {
        building.restart_gateway();
        _ = building.hold_for_s(600);
    };
    let connect: Action = |building| building.connect(DOOR);
    let cases = [
        (hold_offline, connect),
        (hold, nothing),
        (nothing, hold),
        (nothing, Building::confirm_fire),
        (nothing, LOCK_DOWN),
        (LOCK_DOWN, Building::confirm_fire),
    ];
    for profile in door_profiles() {
        for (case, (before_backup, after_backup)) in cases.into_iter().enumerate() {
            let mut building = Building::new(&profile);
            before_backup(&mut building);
            let (mut backup, mut mesh) = (building.group.state.clone(), State::new(GroupId::mesh()));
            mesh.calls.restored_at = Some(building.group.at.plus(60_000));
            let mode = building.door(DOOR).0;
            after_backup(&mut building);
            let needs_end = !building.take_commands().is_empty() && building.plan(DoorMode::Normal).command.is_some();
            let has_controller_holds = Door::find(&backup, &DOOR.into()).unwrap().has_controller_holds();
            backup.applied = backup.start_incarnation(1, &mesh);
            building.group.state = backup;
            building.restart_gateway();
            building.connect(DOOR);
            building.wait_s(40);
            let (commands, at) = (building.take_commands(), format!("{profile}, case {case}"));
            if has_controller_holds {
                assert!(commands.is_empty() || mode != DoorMode::Normal, "{at}: {commands:?}");
            } else {
                assert!(building.hardware.held_open.is_empty() && (!needs_end || !commands.is_empty()), "{at}: {commands:?}");
                assert!(building.door(DOOR) == (mode, None) || mode != DoorMode::Normal, "{at}");
            }
        }
    }
}

/// Starts an incarnation from `replica`, with a mesh that has the doors and the lockdowns of the building.
fn continue_from(building: &mut Building, mut replica: State) {
    let (lost, mut mesh) = (building.group.state.clone(), building.mesh.clone());
    (mesh.devices, mesh.profiles) = (lost.devices.clone(), lost.profiles.clone());
    mesh.site_lockdowns.insert("hq".into(), mesh_copy::lockdowns(&lost));
    replica.applied = replica.start_incarnation(1, &mesh);
    replica.semantics = lost.semantics;
    let resources = missing_resources(&lost, &replica);
    building.group.state = replica;
    building.take_commands();
    building.restart_gateway();
    building.mirror(resources);
    building.connect(DOOR);
    building.wait_s(40);
}

#[test]
fn a_replica_has_missed_a_reported_lockdown_only_before_its_start() {
    let mut building = Building::new("turnstile");
    let before = building.group.state.clone();
    LOCK_DOWN(&mut building);
    let reported = mesh_copy::lockdowns(&building.group.state).in_force.remove(0);
    assert!(mesh_copy::has_missed(&before, &reported));
    assert!(!mesh_copy::has_missed(&building.group.state, &reported));
    building.wait_s(1);
    building.end_lockdown();
    assert!(!mesh_copy::has_missed(&building.group.state, &reported));
}

#[test]
fn a_group_that_starts_empty_or_outdated_keeps_lockdowns_and_ends_other_modes() {
    let cases: [(Action, DoorMode); 3] = [
        (|building| _ = building.hold_for_s(600), DoorMode::Normal),
        (Building::confirm_fire, DoorMode::Normal),
        (LOCK_DOWN, DoorMode::LockedDown),
    ];
    for profile in door_profiles() {
        for (case, ((action, mode), is_empty)) in cases.into_iter().flat_map(|case| [(case, true), (case, false)]).enumerate() {
            let (mut building, at) = (Building::new(&profile), format!("{profile}, case {case}"));
            let replica = if is_empty { State::new(building.group.state.group.clone()) } else { building.group.state.clone() };
            action(&mut building);
            continue_from(&mut building, replica);
            assert_eq!(building.door(DOOR).0, mode, "{at}");
            let has_controller_holds = Door::find(&building.group.state, &DOOR.into()).unwrap().has_controller_holds();
            assert!(has_controller_holds || building.hardware.held_open.is_empty(), "{at}");
            if mode == DoorMode::LockedDown {
                building.end_lockdown();
                assert_eq!(building.door(DOOR).0, DoorMode::Normal, "{at}");
            }
        }
    }
}

#[test]
fn an_outdated_replica_does_not_end_an_extended_lockdown() {
    let mut building = Building::new("turnstile");
    let until = building.group.at.plus(30_000).to_rfc3339();
    building.start("spalla/lockdown", &format!(r#"{{"site":"hq","reason":"drill","until":"{}Z"}}"#, &until[..19]));
    let replica = building.group.state.clone();
    LOCK_DOWN(&mut building);
    continue_from(&mut building, replica);
    assert_eq!(building.door(DOOR), (DoorMode::LockedDown, None));
}

#[test]
fn an_outdated_replica_keeps_a_door_locked_down_that_was_in_the_area_for_a_while() {
    let mut building = Building::new("turnstile");
    let area = |door: &str| format!("{{ kind: area, name: lab, doors: [ {door} ] }}");
    building.declare("{ kind: device, id: hq/lab, profile: turnstile }");
    building.declare(&area("hq/lab"));
    building.start("spalla/lockdown", r#"{"site":"hq","reason":"A leak","area":"lab"}"#);
    let replica = building.group.state.clone();
    building.declare(&area(DOOR));
    building.declare(&area("hq/lab"));
    let reported = mesh_copy::lockdowns(&building.group.state).in_force.remove(0);
    assert_eq!([&replica, &building.group.state].map(|state| mesh_copy::lacks_doors(state, &reported)), [true, false]);
    continue_from(&mut building, replica);
    assert_eq!(building.door(DOOR), (DoorMode::LockedDown, None));
}

#[test]
fn a_lockdown_does_not_return_if_the_replica_knows_its_end() {
    let mut building = Building::new("turnstile");
    LOCK_DOWN(&mut building);
    let reported = building.group.state.clone();
    building.wait_s(5);
    building.end_lockdown();
    let replica = std::mem::replace(&mut building.group.state, reported);
    continue_from(&mut building, replica);
    assert_eq!(building.door(DOOR), (DoorMode::Normal, None));
}

#[test]
fn a_restore_ends_no_hold_of_a_flow() {
    let (mut building, mut mesh) = (Building::new("turnstile"), State::new(GroupId::mesh()));
    let hold = Hold { mode: Mode::Open, by: Actor::system(), flow: None, since: building.group.at, ended_by: None };
    mesh.device_commands.holds.insert(DOOR.into(), [(Priority::Grant, hold)].into());
    building.group.state.applied = building.group.state.start_incarnation(1, &mesh);
    building.wait_s(40);
    assert_eq!(building.take_commands(), [""; 0]);
}

#[test]
#[should_panic(expected = "broken, fire")]
fn the_table_finds_a_door_that_stays_locked_in_a_fire() {
    let mut building = Building::new("turnstile");
    building.hardware.ignored.insert("release");
    run_steps(building, "broken");
}

#[test]
#[should_panic(expected = "broken, end of the fire")]
fn the_table_finds_a_door_that_stays_open_after_a_fire() {
    let mut building = Building::new("esphome-lock");
    building.hardware.ignored.insert("lock");
    run_steps(building, "broken");
}

fn run_steps(mut building: Building, profile: &str) {
    for (step, action, mode) in STEPS {
        let before = building.door(DOOR).0;
        let is_new_mode = before != mode;
        action(&mut building);
        if (before, mode) == (DoorMode::LockedDown, DoorMode::Released) {
            check_lifted_lockdown(&mut building, &format!("{profile}, {step}"));
        }
        check(&mut building, mode, is_new_mode, &format!("{profile}, {step}"));

        building.disconnect(DOOR);
        assert_eq!(building.summary().confirmed, 0, "{profile}, {step}: a door that is offline confirms nothing");
        building.connect(DOOR);
        check(&mut building, mode, mode != DoorMode::Normal, &format!("{profile}, {step}, reconnection"));

        building.restart_gateway();
        assert_eq!(building.summary().confirmed, 0, "{profile}, {step}: nothing is confirmed after a restart");
        building.connect(DOOR);
        check(&mut building, mode, mode != DoorMode::Normal, &format!("{profile}, {step}, restart"));
    }
    assert!(building.group.state.door_modes.doors.is_empty() && building.group.state.instances.is_empty(), "{profile}");
}

/// A door that holds itself shut, and that no command releases, must at least leave its lockdown in a fire.
fn check_lifted_lockdown(building: &mut Building, at: &str) {
    if building.plan(DoorMode::Released).command.is_some() || building.plan(DoorMode::LockedDown).cover != Cover::Device {
        return;
    }
    building.wait_s(20);
    let resume = building.plan(DoorMode::Normal).command.unwrap().name;
    assert_eq!(std::mem::take(&mut building.hardware.commands), [(resume, EffectClass::Securing)], "{at}");
}

/// `is_sent`: the door must just have received the command for the mode.
fn check(building: &mut Building, mode: DoorMode, is_sent: bool, at: &str) {
    building.wait_s(40);
    let door = DeviceId::new(DOOR);
    let profile = building.profile_of(&door);
    let plan = building.plan(mode);
    let command = plan.command.as_ref().map(|command| &command.name);
    let commands = std::mem::take(&mut building.hardware.commands);
    if mode != DoorMode::Normal && command.is_some() {
        assert_eq!(commands.last().map(|(name, _)| name), command.filter(|_| is_sent), "{at}");
    }
    let forbidden = if mode == DoorMode::Released { EffectClass::Securing } else { EffectClass::Opening };
    assert!(commands.iter().all(|(_, class)| *class != forbidden), "{at}: {commands:?}");

    // Before any opening, because its end locks the door.
    let is_held_open = mode == DoorMode::Released && command.is_some();
    assert_eq!(building.hardware.held_open.contains(&door), is_held_open, "{at}");

    let spec = command.and_then(|name| profile.command(name));
    let can_confirm = plan.reading.is_some() || spec.is_none_or(|spec| spec.ack == AckSpec::Done || spec.confirm.is_some());
    let doubt = match plan.cover {
        _ if mode == DoorMode::Normal => None,
        Cover::None => Some(Doubt::Uncovered),
        _ => (!can_confirm).then_some(Doubt::Unverifiable),
    };
    assert_eq!(building.door(DOOR), (mode, doubt), "{at}");
    let tasks = building.task_titles();
    assert!(tasks.len() == usize::from(doubt.is_some()) && tasks.iter().all(|title| title.ends_with(DOOR)), "{at}: {tasks:?}");

    let can_open = opening_command(&profile).is_some();
    let entry = building.present("reader", "visitor");
    if mode == DoorMode::LockedDown {
        assert_eq!((&*entry, building.take_commands()), ("lockdown", Vec::new()), "{at}");
    } else if mode == DoorMode::Normal {
        assert_eq!(entry == "granted", can_open, "{at}: {entry}");
    }
    building.wait_s(20);
    for (reader, credential) in [("exit-reader", "visitor"), ("reader", "fire-brigade")] {
        let decision = building.present(reader, credential);
        assert!(decision == "granted" || !can_open, "{at}: {credential} at {reader}: {decision}");
        building.wait_s(20);
    }
    assert_eq!(building.hardware.held_open.contains(&door), is_held_open, "{at}, after openings");
    building.take_commands();
}
