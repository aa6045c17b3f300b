//! A building with the door `hq/door-1`, driven by log entries. The time starts on a Monday at 08:00 UTC.

use super::alarms::known_contacts;
use super::unlocking::Obstacle;
use super::{needs_event, record_admission, refresh};
use crate::command::{Command, Entry, HoldCommand, Reply, SiteCommand};
use crate::core::context::ApplyContext;
use crate::doors::modes::observation::Readings;
use crate::doors::passage::contact::SETTLE_MS;
use crate::fixture::{call, event, test_state};
use crate::record::RecordBody;
use crate::state::effect::{Outcome, Request};
use crate::state::relay::RelayPayload;
use crate::{ApplyOutput, State, apply};
use serde_json::{from_value, json};
use spalla_shared::device::EventSpec;
use spalla_shared::id::{Actor, DeviceId, GroupId, NodeId};
use spalla_shared::resource::{Device, DoorAlarms, UnlockSchedule};
use spalla_shared::semantics::VERSION;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

const DOOR: &str = "hq/door-1";
const START: Timestamp = Timestamp(1_795_420_800_000);
const SECOND: u64 = 1_000;
const HOUR: u64 = 3_600 * SECOND;

struct Building {
    state: State,
    now: Timestamp,
    /// The commands that the door has received and acknowledged.
    commands: Vec<String>,
    /// The actions in the audit trail that begin with `door.`, without that.
    actions: Vec<String>,
}

impl Building {
    /// The schedule `day` is on from 09:00 to 17:00. Anna is in the group `staff`. `hq/reader` is also an exit button.
    fn new(change: impl FnOnce(&mut Device)) -> Self {
        let mut state = test_state();
        (state.group, state.semantics, state.clock) = (GroupId::of_site(&"hq".into()), VERSION, START);
        let day = json!({ "name": "day", "hours": [{ "days": ["mon", "tue"], "from": "09:00", "until": "17:00" }] });
        state.access_rules.schedules.insert("day".into(), Arc::new(from_value(day).unwrap()));
        state.people.change_all(|person| &*person.id == "anna", |person| person.access_groups = Some(["staff".into()].into()));
        let reader = Arc::make_mut(state.profiles.get_mut("reader").unwrap());
        reader.capabilities[0].events.insert("exit-requested".into(), EventSpec::default());
        change(&mut state.devices.get_mut(&DeviceId::new(DOOR)).unwrap().device);
        let mut building = Self { state, now: START, commands: Vec::new(), actions: Vec::new() };
        building.run(refresh);
        building
    }

    fn scheduled(first_person_in: Option<&str>) -> Self {
        Self::new(|door| door.unlock = Some(UnlockSchedule { schedule: "day".into(), first_person_in: first_person_in.map(Into::into) }))
    }

    /// Its contact has reported that it is closed.
    fn watched() -> Self {
        let mut building = Self::new(|door| door.alarms = Some(DoorAlarms { held_after_seconds: Some(30), forced: true }));
        building.contact(false);
        building
    }

    fn run(&mut self, action: impl FnOnce(&mut ApplyContext)) {
        self.state.applied += 1;
        let index = self.state.applied;
        let mut context = ApplyContext::new(&mut self.state, index, self.now);
        action(&mut context);
        let output = ApplyOutput { reply: Ok(Default::default()), effects: context.effects, records: context.records };
        self.answer(output).unwrap();
    }

    fn apply(&mut self, command: Command) -> Reply {
        let entry = Entry { index: self.state.applied + 1, at: self.now, command };
        let output = apply(&mut self.state, &entry);
        self.answer(output)
    }

    fn answer(&mut self, output: ApplyOutput) -> Reply {
        for record in &output.records {
            if let RecordBody::Audit(record) = &record.body {
                self.actions.extend(record.action.strip_prefix("door.").map(str::to_owned));
            }
        }
        for effect in output.effects {
            let Request::DeviceCommand { command, .. } = &effect.request else { continue };
            self.commands.push(command.to_string());
            self.apply(Command::EffectAttempt { effect: effect.id, node: NodeId(1) }).unwrap();
            let outcome = Outcome::Done { output: Value::object([("status", Value::from("done"))]) };
            self.apply(Command::EffectDone { effect: effect.id, outcome, node: NodeId(1) }).unwrap();
        }
        output.reply
    }

    /// Fires each timer at its time.
    fn wait(&mut self, millis: u64) {
        let end = self.now.plus(millis);
        while let Some(due) = self.state.next_due().filter(|due| *due <= end) {
            self.now = self.now.max(due);
            self.apply(Command::TimersDue).unwrap();
        }
        self.now = end;
    }

    fn report(&mut self, device: &str, kind: &str, data: &str, historical: bool) {
        let mut event = event(kind, &format!("/sites/hq/devices/{device}"), self.now, data);
        event.id = self.state.applied.to_string().into();
        if needs_event(&self.state, &event) {
            self.apply(Command::Event { event, historical }).unwrap();
        }
    }

    fn contact(&mut self, is_open: bool) {
        self.report("door-1", "spalla.telemetry.open", &format!(r#"{{"value":{is_open}}}"#), false);
    }

    fn press_exit(&mut self) {
        self.report("reader", "spalla.device.exit-requested", "{}", false);
    }

    fn admit(&mut self, person: &str) {
        self.run(|context| record_admission(context, &DOOR.into(), person));
    }

    fn hold(&mut self, door: &str, millis: u64) -> Result<(), String> {
        let command = HoldCommand::Start { door: door.into(), until: self.now.plus(millis), reason: "move".into(), by: Actor::user("ben") };
        self.apply(Command::Hold(command)).map(drop).map_err(|rejection| rejection.code.to_string())
    }

    fn lock_down(&mut self) {
        self.run(|context| drop(call(context, "i", "access.lockdown", r#"{"site":"hq"}"#)));
        assert!(!self.state.door_modes.doors.is_empty(), "the lockdown has begun");
    }

    fn is_unlocked(&self) -> bool {
        self.state.door_control.is_unlocked(&DOOR.into(), self.now)
    }

    fn alarms(&self) -> Vec<&str> {
        self.state.outbox.items.iter().filter_map(|item| item.event.kind.strip_prefix("spalla.device.")).collect()
    }
}

#[test]
fn a_schedule_unlocks_and_locks_the_door_on_time() {
    let mut building = Building::scheduled(None);
    for (millis, is_unlocked, commands) in
        [(HOUR - 1, false, 0), (1, true, 1), (8 * HOUR - 1, true, 1), (1, false, 2), (16 * HOUR, true, 3)]
    {
        building.wait(millis);
        assert_eq!((building.is_unlocked(), building.commands.len()), (is_unlocked, commands), "{}", building.now);
    }
    building.state.devices.get_mut(&DeviceId::new(DOOR)).unwrap().device.unlock = None;
    building.run(refresh);
    building.wait(200 * HOUR);
    assert_eq!(building.commands, ["release", "resume", "release", "resume"]);
    assert!(building.state.door_control.is_empty());
}

#[test]
fn a_schedule_follows_the_time_of_day_and_unlocks_nothing_in_doubt() {
    let mut building = Building::scheduled(None);
    building.state.semantics = spalla_shared::semantics::VERSION;
    let report = |building: &mut Building, time_of_day: Timestamp, is_in_doubt: bool| {
        let plan = |building: &Building| crate::mesh::time_of_day::plan_report(&building.state, building.now, time_of_day, is_in_doubt);
        let command = plan(building).expect("the state has another time");
        building.apply(command).unwrap();
        assert_eq!(plan(building), None);
    };
    // At 08:00, a wrong clock moves the log to 16:00.
    building.now = START.plus(8 * HOUR);
    building.wait(0);
    assert!(building.is_unlocked());
    report(&mut building, START.plus(8 * HOUR), true);
    assert!(!building.is_unlocked());
    report(&mut building, START, false);
    // The log now takes 54 minutes for an hour.
    for (millis, is_unlocked) in [(HOUR * 9 / 10 - 1, false), (1, true), (8 * HOUR * 9 / 10 - 1, true), (1, false)] {
        building.wait(millis);
        assert_eq!(building.is_unlocked(), is_unlocked, "{}", building.now);
    }
    assert_eq!(building.commands, ["release", "resume", "release", "resume"]);
}

#[test]
fn only_a_member_who_is_admitted_in_the_interval_unlocks_the_door() {
    let mut building = Building::scheduled(Some("staff"));
    building.admit("anna");
    building.wait(2 * HOUR);
    building.admit("cem");
    assert!(!building.is_unlocked() && building.commands.is_empty());
    building.admit("anna");
    building.run(refresh);
    assert!(building.is_unlocked());
    // The gateway is down until the next interval has begun.
    building.now = building.now.plus(24 * HOUR);
    assert!(!building.is_unlocked(), "also before the timer has fired");
    building.wait(HOUR);
    assert!(!building.is_unlocked());
    assert_eq!(building.commands, ["release", "resume"]);
    assert_eq!(building.actions, ["schedule-started", "schedule-ended"]);
}

#[test]
fn a_hold_ends_on_time_or_by_hand_and_leaves_the_schedule_in_force() {
    let mut building = Building::scheduled(None);
    building.hold(DOOR, 60 * SECOND).unwrap();
    building.wait(60 * SECOND);
    assert_eq!(building.commands, ["release", "resume"]);
    building.hold(DOOR, 5 * HOUR).unwrap();
    building.wait(2 * HOUR);
    building.apply(Command::Hold(HoldCommand::End { door: DOOR.into(), by: Actor::user("ben") })).unwrap();
    assert!(building.is_unlocked());
    assert_eq!(building.commands, ["release", "resume", "release"]);
    assert_eq!(building.actions, ["hold-started", "hold-ended", "hold-started", "schedule-started", "hold-ended"]);
}

#[test]
fn a_hold_that_cannot_begin_now_is_refused() {
    let mut building = Building::new(|_| {});
    for (door, millis, code) in [
        ("hq/door-3", HOUR, "conflict"),
        ("hq/reader", HOUR, "conflict"),
        ("plant/gate", HOUR, "not-found"),
        (DOOR, 0, "invalid"),
        (DOOR, 13 * HOUR, "invalid"),
    ] {
        assert_eq!(building.hold(door, millis), Err(code.into()), "{door} {millis}");
    }
    building.lock_down();
    assert_eq!(building.hold(DOOR, HOUR), Err("conflict".into()));
    assert!(building.state.door_control.is_empty());
}

#[test]
fn an_interlock_a_policy_or_a_demand_for_two_people_ends_and_prevents_unlocking() {
    let policy = json!({ "name": "vault", "mode": "enforce", "applies_to": { "actions": ["opening"], "areas": ["main"] }, "require": { "approval": {} } });
    for obstacle in [Obstacle::Interlock, Obstacle::Policy, Obstacle::TwoPeople] {
        let mut building = Building::scheduled(None);
        building.wait(2 * HOUR);
        if obstacle == Obstacle::Interlock {
            building.state.areas.get_mut("main").unwrap().interlock = true;
        } else if obstacle == Obstacle::TwoPeople {
            let door = &mut building.state.devices.get_mut(&DeviceId::new(DOOR)).unwrap().device;
            door.demands = from_value(json!({ "two_people": {} })).unwrap();
        } else {
            building.state.policies.insert("vault".into(), Arc::new(from_value(policy.clone()).unwrap()));
        }
        building.run(refresh);
        assert_eq!(building.hold(DOOR, HOUR), Err("conflict".into()));
        building.wait(48 * HOUR);
        assert_eq!(building.commands, ["release", "resume"]);
        assert_eq!(building.hold("hq/door-2", HOUR), Ok(()), "another door");
    }
}

#[test]
fn a_lockdown_outranks_the_schedule_and_never_refuses_the_exit_button() {
    let mut building = Building::scheduled(None);
    building.lock_down();
    building.commands.clear();
    building.wait(2 * HOUR);
    assert!(!building.commands.contains(&"release".into()), "{:?}", building.commands);
    building.press_exit();
    assert!(building.commands.contains(&"unlock".into()), "{:?}", building.commands);
}

#[test]
fn an_exit_request_is_always_recorded_and_opens_only_where_that_is_needed() {
    let mut building = Building::new(|_| {});
    building.report("reader", "spalla.device.exit-requested", "{}", true);
    building.report("reader", "spalla.device.exit-requested", r#"{"opened":true}"#, false);
    assert_eq!(building.commands, [""; 0]);
    building.press_exit();
    building.wait(10 * SECOND);
    building.hold(DOOR, HOUR).unwrap();
    building.press_exit();
    assert_eq!(building.commands, ["unlock", "release"], "an opening for one passage would end the hold");
    assert_eq!(building.actions.iter().filter(|action| *action == "exit-requested").count(), 4);
}

#[test]
fn an_opening_raises_one_alarm_unless_something_explains_it() {
    type Step = fn(&mut Building);
    let nothing: Step = |_| {};
    let open: Step =
        |building| building.run(|context| drop(call(context, "i", "device.command", r#"{"target":"hq/door-1","command":"unlock"}"#)));
    let key: Step = |building| building.report("door-1", "spalla.device.unlocked", "{}", false);
    let own_alarm: Step = |building| building.report("door-1", "spalla.device.forced", "{}", false);
    let long_ago: Step = |building| {
        building.press_exit();
        building.wait(20 * SECOND);
    };
    let without_button: Step = |building| {
        building.state.devices.remove(&DeviceId::new("hq/reader"));
        building.run(refresh);
    };
    // Before and after the contact opens, for how many seconds it stays open, and the alarms.
    let cases: [(Step, Step, u64, &[&str]); 11] = [
        (nothing, nothing, 0, &["forced"]),
        (nothing, nothing, 100, &["forced"]),
        (long_ago, nothing, 5, &["forced"]),
        (open, nothing, 28, &[]),
        (open, nothing, 100, &["held"]),
        (Building::press_exit, nothing, 5, &[]),
        (nothing, Building::press_exit, 5, &[]),
        (key, nothing, 5, &[]),
        (nothing, own_alarm, 100, &[]),
        (without_button, nothing, 5, &[]),
        (without_button, nothing, 100, &["held"]),
    ];
    for (number, (before, after, seconds, alarms)) in cases.into_iter().enumerate() {
        let mut building = Building::watched();
        before(&mut building);
        building.contact(true);
        building.wait(SECOND);
        after(&mut building);
        building.wait(seconds * SECOND);
        building.run(refresh);
        building.contact(false);
        building.wait(HOUR);
        assert_eq!(building.alarms(), alarms, "case {number}");
    }
}

#[test]
fn a_door_that_is_held_open_has_its_full_time_after_the_hold() {
    let mut building = Building::watched();
    building.hold(DOOR, 100 * SECOND).unwrap();
    building.contact(true);
    building.wait(129 * SECOND);
    assert_eq!(building.alarms(), [""; 0]);
    building.wait(SECOND);
    building.contact(false);
    building.wait(SETTLE_MS);
    building.contact(true);
    building.wait(2 * SECOND);
    assert_eq!(building.alarms(), ["held", "forced"]);
}

#[test]
fn an_opening_by_a_flow_of_the_mesh_is_not_a_forced_door() {
    let (mut site, mut mesh) = (Building::watched(), Building::watched());
    mesh.state.group = GroupId::mesh();
    mesh.run(|context| drop(call(context, "i", "device.command", r#"{"target":"hq/door-1","command":"unlock"}"#)));
    let items: Vec<_> = mesh.state.relay.outboxes[&site.state.group].items.iter().cloned().collect();
    let is_carried = |payload: &RelayPayload| matches!(payload, RelayPayload::FlowEvent { event } if crate::core::relay::needs_relayed_event(&site.state, event));
    assert!(items.iter().any(|item| is_carried(&item.payload)));
    site.contact(true);
    let upto_seq = items.last().unwrap().seq;
    site.apply(Command::Relay(crate::command::RelayCommand::Deliver { from: GroupId::mesh(), items, upto_seq })).unwrap();
    site.wait(10 * SECOND);
    assert_eq!(site.alarms(), [""; 0]);
}

/// The last reading of every contact.
struct LastReading(bool);

impl Readings for LastReading {
    fn last_value(&self, _: &DeviceId, _: &str) -> Option<(Value, bool)> {
        Some((Value::Bool(self.0), false))
    }

    fn is_unavailable(&self, _: &DeviceId) -> bool {
        false
    }
}

#[test]
fn alarms_cover_the_first_opening_and_a_door_that_is_open_when_they_are_switched_on() {
    fn seed(building: &mut Building, is_open: bool) {
        assert!(known_contacts(&building.state, NodeId(2), &LastReading(is_open)).is_empty(), "the contact is at another gateway");
        let contacts = known_contacts(&building.state, NodeId(1), &LastReading(is_open));
        building.apply(Command::Site(SiteCommand::KnownContacts { is_open: contacts })).unwrap();
        assert!(known_contacts(&building.state, NodeId(1), &LastReading(is_open)).is_empty());
    }
    type Step = fn(&mut Building);
    let cases: [(Step, &[&str]); 7] = [
        (|building| seed(building, false), &[]),
        (|building| seed(building, true), &["held"]),
        (
            |building| {
                seed(building, false);
                building.contact(true);
            },
            &["forced"],
        ),
        (|building| building.report("door-1", "spalla.telemetry.open", r#"{"value":true,"previous":false}"#, false), &["forced"]),
        (|building| building.report("door-1", "spalla.device.opened", "{}", false), &["forced"]),
        // The first reading of all does not show when the door was opened.
        (|building| building.contact(true), &["held"]),
        (
            |building| {
                building.contact(false);
                building.apply(Command::Site(SiteCommand::KnownContacts { is_open: vec![(DOOR.into(), true)] })).unwrap();
            },
            &[],
        ),
    ];
    for (number, (step, alarms)) in cases.into_iter().enumerate() {
        let mut building = Building::new(|door| door.alarms = Some(DoorAlarms { held_after_seconds: Some(30), forced: true }));
        step(&mut building);
        building.wait(HOUR);
        assert_eq!(building.alarms(), alarms, "case {number}");
    }
}

#[test]
fn the_door_is_unlocked_after_the_opening_for_the_first_person_in() {
    let mut building = Building::scheduled(Some("staff"));
    building.wait(2 * HOUR);
    building.run(|context| {
        drop(call(context, "i", "device.command", r#"{"target":"hq/door-1","command":"unlock"}"#));
        record_admission(context, &DOOR.into(), "anna");
        assert_eq!(context.effects.len(), 1, "two commands at once can reach the door in either order");
    });
    assert_eq!(building.commands, ["unlock", "release"]);
    building.wait(HOUR);
    assert_eq!(building.commands.len(), 2);
}
