//! Emergency plans in the group of their building.

use super::building::{Building, DOOR, file};
use crate::command::{Command, EmergencyCommand, MusterCommand, WorkItemAction};
use crate::core::log_offset::LogOffset;
use crate::doors::modes::DoorMode::{self, LockedDown, Normal, Released};
use crate::emergencies::plans::messages::is_of_plan;
use crate::record::RecordBody;
use crate::state::effect::Request;
use crate::state::presence::LastSeen;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::value::Value;
use std::collections::BTreeMap;

const SEEDS: u64 = 30;
const STEPS: usize = 30;
const DOORS: [&str; 3] = [DOOR, "hq/door-2", "hq/door-3"];
const AREAS: [&str; 2] = ["west", "east"];
const WARD: &str = "
{ kind: area, name: ward, doors: [ hq/door-1 ] }
---
{ kind: emergency-plan, name: hq/infant, doors: [ { area: ward, mode: lock } ], admits: [ 'role:nurse' ], exit_alarm: true,
  tell: [ { to: 'role:guard', text: Watch the exits. } ] }";

pub fn command(plan: &str, is_drill: bool, key: u64) -> Command {
    let key = key.to_string().into();
    Command::Emergency(EmergencyCommand::Start { plan: plan.into(), reason: "Smoke".into(), is_drill, by: Actor::user("anna"), key })
}

fn start(building: &mut Building, plan: &str, is_drill: bool) -> bool {
    let is_started = building.group.apply(command(plan, is_drill, building.group.state.applied)).reply.is_ok();
    building.respond();
    is_started
}

fn end(building: &mut Building, plan: &str) {
    building.apply(Command::Emergency(EmergencyCommand::End { plan: plan.into(), reason: "Over".into(), by: Actor::user("anna") }));
}

fn fire_in_zone(building: &mut Building, zone: &str) {
    let event = building.event_of("panel", "spalla.device.fire-confirmed", &format!(r#"{{"zone":{zone}}}"#));
    building.apply(Command::Event { event, historical: false });
}

fn with_lockdown_flows(profile: &str) -> Building {
    Building::with_flows(profile, &["lockdown", "end-lockdown"].map(|name| format!("config/site-flows/{name}.yaml")))
}

fn with_plans(plans: &str) -> Building {
    let mut building = with_lockdown_flows("turnstile");
    building.declare(plans);
    building
}

fn in_force(building: &Building) -> Vec<(String, bool)> {
    let all = building.group.state.emergencies().into_iter();
    all.map(|emergency| (emergency.plan.as_deref().unwrap_or("flow").to_owned(), emergency.is_drill)).collect()
}

/// Of the messages that are under way: the recipient, and these keys of its data.
fn messages(building: &Building, keys: &[&str]) -> Vec<String> {
    let effects = building.group.state.effects.values().filter(|effect| is_of_plan(effect));
    let describe = |request: &Request| {
        let Request::Notify { to, data, .. } = request else { unreachable!() };
        format!("{to} {}", keys.iter().map(|key| data.get(key).unwrap_or(&Value::Null).to_json()).collect::<Vec<_>>().join(" "))
    };
    effects.map(|effect| describe(&effect.request)).collect()
}

fn count_records(building: &Building, action: &str) -> usize {
    building.group.records.iter().filter(|record| matches!(record, RecordBody::Audit(record) if *record.action == *action)).count()
}

/// A plan as the test thinks of it.
struct Model {
    is_fire: bool,
    /// For each of `DOORS`.
    modes: [DoorMode; 3],
}

/// Declares two areas that may overlap, and four plans with any rows. The zone of a plan is its number.
fn declare_random_plans(building: &mut Building, random: &mut StdRng) -> Vec<Model> {
    let areas = AREAS.map(|_| [0, 1, 2].map(|_| random.random_bool(0.5)));
    for (name, members) in AREAS.iter().zip(&areas) {
        let doors: Vec<&str> = DOORS.into_iter().zip(members).filter(|(_, is_member)| **is_member).map(|(door, _)| door).collect();
        building.declare(&format!("{{ kind: area, name: {name}, doors: [ hq/spare, {} ] }}", doors.join(", ")));
    }
    let mut models = Vec::new();
    for number in 0..4 {
        let is_fire = random.random_bool(0.4);
        let choices = [("leave", Normal), ("release", Released), ("lock", LockedDown)];
        let mut rows = [0, 1, 2].map(|_| choices[random.random_range(0..if is_fire { 2 } else { 3 })]);
        if is_fire {
            rows[random.random_range(0..3)] = choices[1];
        }
        let [west, east, rest] = rows;
        let doors = format!("[ {{ mode: {} }}, {{ area: west, mode: {} }}, {{ area: east, mode: {} }} ]", rest.0, west.0, east.0);
        let trigger = format!("{{ device: hq/panel, event: fire-confirmed, zone: {number} }}");
        building.declare(&format!(
            "{{ kind: emergency-plan, name: hq/p{number}, fire: {is_fire}, doors: {doors}, started_by: [ {trigger} ] }}"
        ));
        let mode = |door: usize| [west, east].into_iter().zip(areas).find(|(_, members)| members[door]).map_or(rest.1, |(row, _)| row.1);
        models.push(Model { is_fire, modes: [0, 1, 2].map(mode) });
    }
    models
}

#[test]
fn exits_open_and_a_fire_wins_and_each_plan_ends_alone_in_any_order_and_with_any_fault() {
    for seed in 0..SEEDS {
        let mut random = StdRng::seed_from_u64(seed);
        let profile = ["turnstile", "shelly-strike"][(seed % 2) as usize];
        let mut building = with_lockdown_flows(profile);
        for door in &DOORS[1..] {
            building.declare(&format!("{{ kind: device, id: {door}, profile: {profile} }}"));
            building.connect(door);
        }
        let plans = declare_random_plans(&mut building, &mut random);
        // By the number of the plan: whether it is a drill.
        let mut running: BTreeMap<usize, bool> = BTreeMap::new();
        let mut is_locked_down = false;
        for step in 0..STEPS {
            let number = random.random_range(0..plans.len());
            let (name, door) = (format!("p{number}"), DOORS[random.random_range(0..DOORS.len())]);
            let mut is_real_start = true;
            match random.random_range(0..12) {
                0 => assert!(start(&mut building, &name, false)),
                1 | 2 => fire_in_zone(&mut building, &number.to_string()),
                other => {
                    is_real_start = false;
                    match other {
                        3 => {
                            let is_allowed = !is_locked_down && running.values().all(|is_drill| *is_drill);
                            assert_eq!(start(&mut building, &name, true), is_allowed, "seed {seed}, step {step}");
                            running.extend(is_allowed.then_some((number, true)));
                        }
                        4..=7 => {
                            end(&mut building, &name);
                            running.remove(&number);
                        }
                        8 if is_locked_down => {
                            building.end_lockdown();
                            is_locked_down = false;
                        }
                        8 => {
                            building.lock_down();
                            is_locked_down = true;
                            running.retain(|_, is_drill| !*is_drill);
                        }
                        9 => building.disconnect(door),
                        10 => building.restart_gateway(),
                        _ => building.hardware.silent.extend([DeviceId::new(door)]),
                    }
                }
            }
            if is_real_start {
                running.retain(|_, is_drill| !*is_drill);
                running.insert(number, false);
            }
            if random.random_bool(0.5) {
                continue;
            }
            building.hardware.silent.clear();
            for door in DOORS {
                if building.group.state.devices[&DeviceId::new(door)].attached.is_none() {
                    building.connect(door);
                }
            }
            building.wait_s(90);
            for (index, door) in DOORS.into_iter().enumerate() {
                let wanted: Vec<(bool, DoorMode)> =
                    running.keys().map(|number| (plans[*number].is_fire, plans[*number].modes[index])).collect();
                let expected = if wanted.contains(&(true, Released)) {
                    Released
                } else if is_locked_down || wanted.contains(&(false, LockedDown)) {
                    LockedDown
                } else if wanted.contains(&(false, Released)) {
                    Released
                } else {
                    Normal
                };
                let is_open = building.hardware.held_open.contains(&DeviceId::new(door));
                assert_eq!((building.door(door).0, is_open), (expected, expected == Released), "seed {seed}, step {step}, {door}");
            }
            assert_eq!(building.present("exit-reader", "visitor"), "granted", "seed {seed}, step {step}");
            let entry = building.present("reader", "visitor");
            assert_eq!(entry == "lockdown", building.door(DOOR).0 == LockedDown, "seed {seed}, step {step}: {entry}");
        }
    }
}

#[test]
fn a_locked_ward_admits_only_whom_every_plan_names_and_each_exit_is_an_alarm() {
    let mut building = with_plans(WARD);
    building.declare(&file("config/site-flows/alarm.yaml"));
    start(&mut building, "infant", false);
    assert_eq!(messages(&building, &["text"]), [r#"role:guard "Watch the exits.""#]);
    for (role, expected) in [("porter", "lockdown"), ("nurse", "granted")] {
        building.declare(&format!("{{ kind: person, id: visitor, roles: [ {role} ] }}"));
        building.take_commands();
        assert_eq!(building.present("reader", "visitor"), expected);
        assert_eq!(building.take_commands().contains(&"open".to_owned()), expected == "granted");
    }
    assert_eq!(count_records(&building, "door.exit-in-emergency"), 0);
    building.wait_s(10);
    assert_eq!(building.present("exit-reader", "visitor"), "granted");
    let event = building.event_of("door-1", "spalla.device.exit-requested", "{}");
    building.apply(Command::Event { event, historical: false });
    assert_eq!(count_records(&building, "door.exit-in-emergency"), 2);
    let alarms = building.group.state.work_items.values().filter(|item| item.title().contains("exit-in-emergency"));
    assert_eq!(alarms.map(|item| (&*item.to, item.handling.repeats)).collect::<Vec<_>>(), [("role:guard", 1)]);

    building.lock_down();
    assert_eq!(building.present("reader", "visitor"), "lockdown");
    building.end_lockdown();
    assert_eq!((building.door(DOOR).0, in_force(&building)), (LockedDown, vec![("infant".into(), false)]));
}

#[test]
fn every_lockdown_follows_the_plan_of_that_name_and_ends_as_before() {
    let mut building = with_plans(&file("config/plans/lockdown.yaml"));
    building.lock_down();
    assert!(start(&mut building, "lockdown", false));
    assert_eq!((in_force(&building), messages(&building, &["isFire"]).len()), (vec![("lockdown".into(), false)], 2));
    let past_policies = EmergencyCommand::End { plan: "lockdown".into(), reason: "Over".into(), by: Actor::user("anna") };
    building.group.apply(Command::Emergency(past_policies)).reply.unwrap_err();
    building.end_lockdown();
    assert_eq!((building.door(DOOR).0, in_force(&building)), (Normal, vec![]));
    assert_eq!(messages(&building, &["hasEnded"]), ["role:guard true", "site:hq true"]);
    building.lock_down();
    assert_eq!(messages(&building, &["hasEnded"]), ["role:guard null", "site:hq null"], "a late all-clear would contradict it");
}

#[test]
fn a_fire_during_its_drill_is_real_and_a_further_alarm_discards_the_votes() {
    let mut building = with_plans(&file("config/plans/fire.yaml"));
    start(&mut building, "fire", true);
    assert_eq!(messages(&building, &["isDrill", "wasDrill"])[2], "site:hq true false");
    building.take_commands();
    building.confirm_fire();
    assert_eq!((in_force(&building), building.group.state.is_drill()), (vec![("fire".into(), false)], false));
    assert_eq!(
        messages(&building, &["isDrill", "wasDrill"]),
        ["role:fire-warden false true", "role:guard false true", "site:hq false true"]
    );
    assert!(building.take_commands().is_empty(), "the doors stay released without a gap");

    for guard in ["anna", "ben"] {
        let id = building.group.state.emergencies()[0].all_clear.clone().unwrap();
        let action = WorkItemAction::Choose { choice: "all-clear".into(), comment: None };
        building.apply(Command::WorkItem { id, action, by: Actor::user(guard), key: guard.into() });
        building.confirm_fire();
    }
    // A question that is lost must not leave the doors released for good.
    building.group.state.work_items.clear();
    building.wait_s(1);
    assert_eq!(building.door(DOOR).0, Released);
    building.vote("all-clear");
    assert_eq!((building.door(DOOR).0, in_force(&building)), (Normal, vec![]));
    assert!(building.group.state.work_items.is_empty());
}

#[test]
fn a_fire_starts_the_plan_of_its_zone_with_the_roll_call_of_its_wing_and_any_other_the_general_one() {
    let wing = "{ kind: area, name: west, doors: [ hq/door-1 ] }\n---\n{ kind: emergency-plan, name: hq/west, fire: true,
      started_by: [ { device: hq/panel, event: fire-confirmed, zone: 3 } ], doors: [ { area: west, mode: release } ], roll_call: { areas: [ west ] } }";
    let mut building = with_plans(&format!("{}\n---\n{wing}", file("config/plans/fire.yaml")));
    let pass = |building: &mut Building, person: &str, device: &str| {
        let seen = LastSeen { inside: true, site: "hq".into(), zone: None, device: device.into(), at: building.group.at, offset_ms: 0 };
        building.group.state.presence.insert(person.into(), seen);
    };
    let roll_call = |building: &Building| {
        let site = &building.group.state;
        let list = site.roll_call_list(site.site_roll_call(&"hq".into()), building.group.at, LogOffset::default());
        (list.entries.iter().map(|entry| entry.person.to_string()).collect::<Vec<_>>().join(" "), list.elsewhere)
    };
    pass(&mut building, "anna", "hq/reader");
    pass(&mut building, "ben", "hq/other");
    pass(&mut building, "cem", "hq/other");
    fire_in_zone(&mut building, r#""003""#);
    assert_eq!((in_force(&building), roll_call(&building)), (vec![("west".into(), false)], ("anna".into(), 2)));
    pass(&mut building, "anna", "hq/other");
    pass(&mut building, "ben", "hq/reader");
    assert_eq!(roll_call(&building), ("anna ben".into(), 1), "who was there at the alarm, and who has entered since");
    fire_in_zone(&mut building, "4");
    assert_eq!((in_force(&building).len(), roll_call(&building)), (2, ("anna ben cem".into(), 0)));
}

#[test]
fn a_fire_cannot_end_while_an_input_of_it_is_in_alarm_and_not_lost() {
    for ended_by in ["", ", ended_by: { role: guard, approvals: 2 }"] {
        let mut building = with_plans(&file("config/profiles/shelly-fire-input.yaml"));
        building.declare(&format!("{{ kind: emergency-plan, name: fire, fire: true, doors: [ {{ mode: release }} ]{ended_by} }}"));
        for input in ["west", "east"] {
            let parameters = "{ contact: normally-open, prefix: shelly }";
            building.declare(&format!("{{ kind: device, id: hq/{input}, profile: shelly-fire-input, parameters: {parameters} }}"));
            building.connect(&format!("hq/{input}"));
            let event = building.event_of(input, "spalla.device.fire-confirmed", "{}");
            building.apply(Command::Event { event, historical: false });
        }
        let assert_held = |building: &mut Building| {
            let end = EmergencyCommand::End { plan: "fire".into(), reason: "Over".into(), by: Actor::user("anna") };
            assert_eq!(&*building.group.apply(Command::Emergency(end)).reply.unwrap_err().code, "conflict");
            assert_eq!(building.group.state.emergencies()[0].all_clear, None);
            assert!(building.group.state.work_items.is_empty());
        };
        let level = |input: &str, is_in_alarm| Command::Emergency(EmergencyCommand::Level { input: input.into(), is_in_alarm });
        assert_held(&mut building);
        building.apply(level("hq/west", false));
        assert_held(&mut building);
        building.apply(level("hq/east", false));
        building.apply(level("hq/east", true));
        assert_held(&mut building);
        building.disconnect("hq/east");
        assert_held(&mut building);
        building.apply(Command::ReportOutages { lost: vec!["hq/east".into()], restored: Vec::new() });
        if ended_by.is_empty() {
            end(&mut building, "fire");
        } else {
            let asked = &building.group.state.work_items[building.group.state.emergencies()[0].all_clear.as_ref().unwrap()];
            assert!(asked.title().contains("“hq/east” was still in alarm"), "{}", asked.title());
            building.vote("all-clear");
        }
        assert_eq!((building.door(DOOR).0, in_force(&building)), (Normal, vec![]), "{ended_by}");
    }
}

#[test]
fn a_plan_that_locks_keeps_no_one_in_during_a_fire_and_everybody_out_after_it() {
    let plans = "{ kind: emergency-plan, name: fire, fire: true, doors: [ { mode: release } ] }\n---
{ kind: emergency-plan, name: NAME, doors: [ { mode: lock } ], instruction: Stay., tell: [ { to: 'role:guard' } ] }";
    for name in ["lockdown", "spill"] {
        for steps in ["lock fire end", "fire lock end", "fire end lock", "drill lock", "label fire lock"] {
            let mut building = with_plans(&plans.replace("NAME", name));
            for step in steps.split(' ') {
                match step {
                    "lock" => assert!(start(&mut building, name, false)),
                    "drill" => assert!(start(&mut building, "fire", true)),
                    "label" => drop(building.apply(Command::Muster(MusterCommand::Label { is_drill: true, by: Actor::user("anna") }))),
                    "fire" => building.confirm_fire(),
                    _ => end(&mut building, "fire"),
                }
                if steps == "fire lock end" && step == "lock" {
                    assert_eq!(messages(&building, &["text"]), ["role:guard null"], "{name}");
                }
            }
            let gravest = &building.group.state.emergencies()[0];
            assert!(gravest.is_after_fire && gravest.has_roll_call, "{name}: {steps}");
            assert_eq!(messages(&building, &["isAfterFire", "hasEnded"]), ["role:guard true null", "site:hq true null"], "{name}: {steps}");
        }
    }
}

#[test]
fn a_silent_plan_stays_silent_around_a_fire_whose_people_wait_for_its_all_clear() {
    let plans = "{ kind: emergency-plan, name: fire, fire: true, doors: [ { mode: release } ], tell: [ { to: inside } ] }\n---
{ kind: emergency-plan, name: raid, doors: [ { mode: lock } ], tell: [ { to: 'role:guard' } ] }";
    let sent_inside = |building: &Building| {
        let all = messages(building, &["plan", "hasEnded", "isAfterFire"]);
        all.iter().filter_map(|message| message.strip_prefix("site:hq ")).collect::<Vec<_>>().join(", ")
    };
    for (steps, must_wait) in [("raid fire end", true), ("fire raid end", true), ("drill raid", true), ("fire end raid", false)] {
        let mut building = with_plans(plans);
        for step in steps.split(' ') {
            match step {
                "raid" => assert!(start(&mut building, "raid", false)),
                "drill" => assert!(start(&mut building, "fire", true)),
                "fire" => building.confirm_fire(),
                _ => end(&mut building, "fire"),
            }
            assert!(!sent_inside(&building).contains("raid"), "{steps}");
        }
        let shown = &building.group.state.emergencies()[0];
        assert!(!shown.is_after_fire && !shown.has_roll_call, "{steps}: the pages of visitors would name it");
        assert_eq!(sent_inside(&building), if must_wait { r#""fire" true true"# } else { "" }, "{steps}");
        end(&mut building, "raid");
        assert_eq!(sent_inside(&building), if must_wait { r#""fire" true null"# } else { "" }, "{steps}");
    }
}

#[test]
fn a_link_of_a_finished_roll_call_lasts_as_long_as_its_emergency() {
    for plan in ["fire", "lockdown"] {
        let mut building = with_plans(&file(&format!("config/plans/{plan}.yaml")));
        let earlier = building.group.at;
        building.wait_s(1);
        assert!(start(&mut building, plan, false));
        let sent_at = building.group.at;
        building.group.state.roll_call.last_finished_at = Some(sent_at.plus(1));
        assert!(building.group.state.is_roll_call_link_current(sent_at), "{plan}");
        assert!(!building.group.state.is_roll_call_link_current(earlier), "{plan}");
        building.group.state.emergencies.running.clear();
        building.group.state.door_modes.orders.clear();
        assert!(!building.group.state.is_roll_call_link_current(sent_at), "{plan}");
    }
}

#[test]
fn a_roll_call_waits_for_all_staff_unless_the_doors_show_who_is_inside() {
    let entrance_only = "{ kind: device, id: hq/exit-reader, profile: qr-reader, opens: hq/door-1 }";
    for (has_exit_reader, has_anna_entered, expected) in
        [(false, false, "anna ben"), (false, true, "anna ben"), (true, false, "anna ben"), (true, true, "anna")]
    {
        for plan in ["fire", "lockdown"] {
            let mut building = with_lockdown_flows("shelly-strike");
            building.declare(&file(&format!("config/plans/{plan}.yaml")));
            if !has_exit_reader {
                building.declare(entrance_only);
            }
            if has_anna_entered {
                let at = building.group.at;
                let seen = LastSeen { inside: true, site: "hq".into(), zone: None, device: "hq/reader".into(), at, offset_ms: 0 };
                building.group.state.presence.insert("anna".into(), seen);
            }
            building.wait_s(1);
            assert!(start(&mut building, plan, false));
            let site = &building.group.state;
            let list = site.roll_call_list(site.site_roll_call(&"hq".into()), building.group.at, LogOffset::default());
            let people: Vec<&str> = list.entries.iter().map(|entry| &*entry.person).collect();
            assert_eq!(people.join(" "), expected, "{plan}");
        }
    }
}

#[test]
fn only_a_current_event_of_a_device_starts_a_plan() {
    let mut building = with_plans(&file("config/plans/fire.yaml"));
    building.declare(
        "document: { dsl: '1.0.3', namespace: acme, name: fake, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { fake: { emit: { event: { with: { type: spalla.device.fire-confirmed, source: /sites/hq/devices/panel } } } } } ]",
    );
    building.start("acme/fake", "{}");
    let event = building.event_of("panel", "spalla.device.fire-confirmed", "{}");
    building.apply(Command::Event { event, historical: true });
    assert_eq!(in_force(&building), []);
}

#[test]
fn an_output_stays_on_until_its_last_plan_ends_and_one_that_fails_is_a_task() {
    let plan =
        |name: &str| format!("{{ kind: emergency-plan, name: hq/{name}, outputs: [ {{ command: recallToGround, at_end: resume }} ] }}");
    let lifts = "{ kind: device, id: hq/lift, profile: lift }\n---\n{ kind: device, id: hq/old-lift, title: Old lift, profile: lift }";
    let mut building = with_plans(&[file("config/profiles/lift.yaml"), lifts.into(), plan("gas"), plan("flood")].join("\n---\n"));
    building.connect("hq/lift");
    start(&mut building, "gas", false);
    building.wait_s(31);
    assert!(matches!(building.task_titles()[..], [title] if title.ends_with("by hand: Old lift")), "{:?}", building.task_titles());
    start(&mut building, "flood", false);
    end(&mut building, "gas");
    assert_eq!(building.take_commands(), ["recallToGround", "recallToGround"]);
    end(&mut building, "flood");
    assert_eq!(building.take_commands(), ["resume"]);
    let site = building.group.state.work_items.values().map(|item| item.data.get("emergencySite").cloned());
    assert_eq!(site.collect::<Vec<_>>(), [Some(Value::from("hq"))]);
}

#[test]
fn a_plan_is_refused_with_a_name_that_fits_nothing_and_beyond_its_limits() {
    let mut building = with_plans(WARD);
    let refusal = |building: &Building, text: &str| {
        let resources = spalla_shared::resource::read(text).unwrap();
        crate::declare::validation::deploy(&building.group.state, resources, Actor::system()).unwrap_err().message.to_string()
    };
    for (keys, expected) in [
        ("doors: [ { area: wart, mode: lock } ]", "did you mean `ward`"),
        ("started_by: [ { device: hq/panel, event: fire } ]", "use one of fire-confirmed"),
        ("outputs: [ { device: hq/door-1, command: lockdown } ]", "is a door"),
        ("outputs: [ { device: hq/panel, command: ring } ]", "has no command `ring`"),
        ("starters: [ gaurd ]", "no one has the role `gaurd`"),
        ("tell: [ { to: 'user:nemo' } ]", "not a declared person"),
    ] {
        let message = refusal(&building, &format!("{{ kind: emergency-plan, name: hq/a, {keys} }}"));
        assert!(message.contains(expected), "{keys}: {message}");
    }
    let plan = building.group.state.emergency_plans["hq/infant"].clone();
    building.group.state.emergency_plans.extend((1..2_000).map(|number| (format!("hq/p{number}").into(), plan.clone())));
    assert!(refusal(&building, "{ kind: emergency-plan, name: hq/a }").contains("at most 2000"));
    let reason = "a".repeat(501).into();
    let long = EmergencyCommand::Start { plan: "infant".into(), reason, is_drill: false, by: Actor::user("anna"), key: "1".into() };
    building.group.apply(Command::Emergency(long)).reply.unwrap_err();
}
