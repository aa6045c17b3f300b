//! What must hold at every ready door profile: modes are remembered and openings are not, nothing locks a door in a fire, modes have an order,
//! and a building needs nobody else to start them, but a person to end them.

use super::building::{Building, DOOR, door_profiles};
use super::doors::is_refused_for_mesh;
use crate::doors::modes::DoorMode::{self, LockedDown, Normal, Released, Unlocked};
use crate::state::effect::EffectClass;
use crate::state::precedence::Priority;
use spalla_shared::id::DeviceId;
use std::sync::Arc;

const DAY_S: u64 = 24 * 60 * 60;

const SEND_IN_FIRE: &str = "
document:
  { dsl: '1.0.3', namespace: test, name: send, version: '1.0.0', metadata: { spalla/scope: site, spalla/priority: life-safety } }
do:
  - attempt:
      try: [ { send: { call: device.command, with: '${ { target: \"hq/door-1\" } + . }' } } ]
      catch: { as: problem, do: [ { failed: { set: '${ $problem.title }' } } ] }";

const END_RELEASE: &str = "
document: { dsl: '1.0.3', namespace: test, name: end, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - endRelease: { call: access.endRelease, with: { site: '${ $site }' } }";

fn is_held_open(building: &Building) -> bool {
    building.hardware.held_open.contains(&DeviceId::new(DOOR))
}

fn assert_in_mode(building: &mut Building, mode: DoorMode, at: &str) {
    building.wait_s(20);
    let must_be_open = mode.holds_open() && building.plan(mode).command.is_some();
    assert_eq!((building.door(DOOR).0, is_held_open(building)), (mode, must_be_open), "{at}");
}

#[test]
fn a_door_that_returns_gets_the_mode_that_is_wanted_then_and_no_opening_from_before() {
    for profile in door_profiles() {
        let mut building = Building::new(&profile);
        building.disconnect(DOOR);
        assert_ne!(building.present("reader", "visitor"), "granted", "{profile}");
        building.confirm_fire();
        building.lock_down();
        building.vote("all-clear");
        building.connect(DOOR);
        assert_in_mode(&mut building, LockedDown, &profile);
        let expected = building.plan(LockedDown).command.map(|command| command.name.to_string());
        assert_eq!(building.take_commands(), Vec::from_iter(expected), "{profile}");
    }
}

#[test]
fn a_door_that_is_unreachable_at_the_end_of_a_hold_is_locked_when_it_returns() {
    for profile in door_profiles() {
        let mut building = Building::new(&profile);
        let can_be_held = building.plan(Unlocked).command.is_some();
        assert_eq!(building.hold_for_s(60), can_be_held, "{profile}");
        building.disconnect(DOOR);
        // Only its network has failed.
        building.set_held_open(&DOOR.into(), can_be_held);
        building.wait_s(70);
        assert_eq!(building.task_titles().len(), usize::from(can_be_held), "{profile}");
        building.connect(DOOR);
        assert_in_mode(&mut building, Normal, &profile);
        assert_eq!((building.door(DOOR).1, building.task_titles().len()), (None, 0), "{profile}");
    }
}

#[test]
fn no_flow_of_any_group_or_priority_locks_a_door_in_a_fire() {
    for profile in door_profiles() {
        let mut building = Building::new(&profile);
        building.declare(SEND_IN_FIRE);
        building.confirm_fire();
        building.take_commands();
        let of_door = building.profile_of(&DOOR.into());
        let commands = of_door.capabilities.iter().flat_map(|capability| &capability.commands);
        let securing: Vec<&Arc<str>> = commands.filter(|(_, spec)| spec.class == EffectClass::Securing).map(|(name, _)| name).collect();
        for command in securing {
            let instance = building.start("test/send", &format!(r#"{{"command":"{command}"}}"#));
            assert_eq!(building.group.completed(&instance), r#""refused""#, "{profile} {command}");
            assert!(is_refused_for_mesh(&mut building, command, Priority::Fire), "{profile} {command}");
        }
        assert_in_mode(&mut building, Released, &profile);
        assert_eq!(building.take_commands(), [""; 0], "{profile}");
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    Schedule,
    Interlock,
    Lockdown,
    Fire,
}

impl Cause {
    fn begin(self, building: &mut Building, profile: &str) {
        match self {
            Self::Schedule => building.declare(&format!(
                "{{ kind: schedule, name: day, hours: [ {{ days: [ mon ], from: '08:00', until: '17:00' }} ] }}\n---\n\
                 {{ kind: device, id: {DOOR}, profile: {profile}, unlock: {{ schedule: day }} }}"
            )),
            // The other door has not reported that it is closed.
            Self::Interlock => building.declare(&format!(
                "{{ kind: device, id: hq/inner, profile: {profile} }}\n---\n\
                 {{ kind: area, name: lock, doors: [ {DOOR}, hq/inner ], interlock: true }}"
            )),
            Self::Lockdown => _ = building.lock_down(),
            Self::Fire => building.confirm_fire(),
        }
    }
}

#[test]
fn fire_outranks_lockdown_then_interlock_then_schedule_then_grant_in_either_order() {
    const CAUSES: [Cause; 4] = [Cause::Schedule, Cause::Interlock, Cause::Lockdown, Cause::Fire];
    for profile in door_profiles() {
        let mut building = Building::new(&profile);
        let start = building.group.state.clone();
        for (first, second) in CAUSES.into_iter().flat_map(|first| CAUSES.map(|second| (first, second))).filter(|(a, b)| a != b) {
            (building.group.state, building.hardware) = (start.clone(), Default::default());
            first.begin(&mut building, &profile);
            second.begin(&mut building, &profile);
            let (winner, at) = (first.max(second), format!("{profile}: {first:?}, then {second:?}"));
            let mode = match winner {
                Cause::Fire => Released,
                Cause::Lockdown => LockedDown,
                Cause::Interlock | Cause::Schedule => Normal,
            };
            assert_in_mode(&mut building, mode, &at);
            building.take_commands();
            if winner != Cause::Fire {
                assert_ne!(building.present("reader", "visitor"), "granted", "{at}");
                assert_eq!(building.take_commands(), [""; 0], "{at}");
            }
        }
        (building.group.state, building.hardware) = (start, Default::default());
        Cause::Schedule.begin(&mut building, &profile);
        building.present("reader", "visitor");
        let mode = if building.plan(Unlocked).command.is_some() { Unlocked } else { Normal };
        assert_in_mode(&mut building, mode, &format!("{profile}: a grant does not end the schedule"));
    }
}

#[test]
fn a_building_without_its_mesh_starts_both_modes_and_only_people_end_them() {
    for profile in door_profiles() {
        let mut building = Building::new(&profile);
        building.declare(END_RELEASE);
        // Its offline lease ends after a day.
        building.wait_s(2 * DAY_S);
        building.lock_down();
        assert_in_mode(&mut building, LockedDown, &profile);
        building.confirm_fire();
        building.start("test/end", "{}");
        building.wait_s(30 * DAY_S);
        assert_in_mode(&mut building, Released, &profile);
        building.vote("all-clear");
        assert_in_mode(&mut building, LockedDown, &profile);
        building.end_lockdown();
        assert_in_mode(&mut building, Normal, &profile);
    }
}

#[test]
fn a_door_that_was_held_open_stays_locked_after_a_lockdown() {
    let mut building = Building::new("room-lock");
    assert!(building.hold_for_s(3_600));
    building.lock_down();
    assert_in_mode(&mut building, LockedDown, "in the lockdown");
    building.confirm_fire();
    assert!(!building.hold_for_s(3_600), "a fire release does not make room for a new hold");
    building.vote("all-clear");
    building.end_lockdown();
    assert_in_mode(&mut building, Normal, "after the lockdown");
    assert!(building.hold_for_s(60));
    assert_in_mode(&mut building, Unlocked, "with a new hold");
    building.wait_s(3_600);
    assert_in_mode(&mut building, Normal, "after both holds");
    assert!(building.group.state.door_control.is_empty());
}

#[test]
fn a_door_that_acknowledges_a_mode_and_reports_the_opposite_is_not_confirmed() {
    use crate::doors::modes::Doubt;
    use spalla_shared::value::Value;
    for (profile, mode, property, opposite, fitting) in [
        ("room-lock", Released, "locked", Value::Bool(true), Value::Bool(false)),
        ("room-lock", Unlocked, "locked", Value::Bool(true), Value::Bool(false)),
        ("room-lock", LockedDown, "locked", Value::Bool(false), Value::Bool(true)),
        ("room-lock", LockedDown, "lock", Value::from("unlatched"), Value::from("locked")),
        ("turnstile", Released, "position", Value::from("closed"), Value::from("released")),
    ] {
        let mut building = Building::new(profile);
        match mode {
            Released => building.confirm_fire(),
            LockedDown => _ = building.lock_down(),
            _ => assert!(building.hold_for_s(60)),
        }
        for (reading, doubt) in [(opposite, Some(Doubt::OtherMode)), (fitting, None)] {
            building.hardware.readings.insert((DOOR.into(), property.into()), reading);
            building.respond();
            assert_eq!(building.door(DOOR), (mode, doubt), "{profile}, {property}");
        }
    }
}
