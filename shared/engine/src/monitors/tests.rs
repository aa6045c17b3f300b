use super::queries::MonitorStatus;
use crate::command::{Command, OperatorAction, WorkItemAction};
use crate::declare::{references, validation};
use crate::flow_test::World;
use crate::record::RecordBody;
use crate::state::monitor::{Cause, DaySeal};
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, NodeId};
use spalla_shared::resource::{self, ResourceKey, ResourceKind};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

const EQUIPMENT: &str = "
{ kind: profile, name: cooler, version: 1, capabilities: [ { id: air, type: sensor, state: { t: { unit: Cel }, defrost: {} } } ] }
---
{ kind: device, id: hq/cold, profile: cooler, title: Sensor }
---
{ kind: person, id: sam, roles: [ stores ] }";
const WARM: &str = "Check Cold store: t 11 °C, defrost false";
const SILENT: &str = "Check Cold store by hand. No reading from: Sensor";

struct Plant(World);

impl Plant {
    /// A cold store at 4 degrees. `tasks`: of a flow that starts with each excursion.
    fn new(tasks: Option<&str>) -> Self {
        let mut plant = Self(World::new(Timestamp(1_800_000_000_000)));
        plant.declare(EQUIPMENT);
        plant.declare_monitor(5, "");
        if let Some(tasks) = tasks {
            let head =
                "document: { dsl: '1.0.3', namespace: test, name: flow, version: '1.0.0', metadata: { spalla/singleton: '${ 1 }' } }";
            plant
                .declare(&format!("{head}\nschedule: {{ on: {{ one: {{ with: {{ type: spalla.monitor.raised }} }} }} }}\ndo: [ {tasks} ]"));
        }
        plant.read("defrost", "false");
        plant.read("t", "4");
        plant
    }

    fn declare(&mut self, text: &str) {
        let deploy = validation::deploy(&self.0.state, resource::read(text).unwrap(), Actor::system()).unwrap();
        self.0.apply(deploy).reply.unwrap();
    }

    fn declare_monitor(&mut self, limit: u32, more: &str) {
        let warm = format!("{{ device: hq/cold, property: t, is: above, value: {limit} }}");
        let when = format!("[ {warm}, {{ device: hq/cold, property: defrost, is: equal, value: false }} ]");
        self.declare(&format!("{{ kind: monitor, name: hq/store, title: Cold store, when: {when}, for: PT10M, team: stores, {more} }}"));
    }

    fn read(&mut self, property: &str, value: &str) {
        let event = Event {
            id: self.0.log.len().to_string().into(),
            source: "/sites/hq/devices/cold".into(),
            kind: format!("spalla.telemetry.{property}").into(),
            subject: None,
            time: self.0.at,
            data: Value::object([("value", Value::from_json(value).unwrap())]),
            extensions: Default::default(),
        };
        self.0.apply(Command::Event { event, historical: false }).reply.unwrap();
    }

    fn wait(&mut self, minutes: u64) {
        (0..minutes).for_each(|_| self.0.advance_to(self.0.at.plus(60_000)));
    }

    fn work(&self) -> Vec<String> {
        let mut titles: Vec<String> = self.0.state.work_items.values().map(|item| item.title().to_string()).collect();
        titles.sort();
        titles
    }

    fn complete_all(&mut self) {
        for id in self.0.state.work_items.keys().cloned().collect::<Vec<_>>() {
            let action = WorkItemAction::Complete { answers: Value::empty_object(), comment: None };
            self.0.apply(Command::WorkItem { key: id.as_str().into(), id, action, by: Actor::system() }).reply.unwrap();
        }
    }

    fn status(&self) -> MonitorStatus {
        self.0.state.monitor_status(&self.0.state.monitors["hq/store"]).0
    }

    fn has_timer(&self) -> bool {
        self.0.state.timers.iter().any(|timer| matches!(timer.kind, crate::state::TimerKind::MonitorDue { .. }))
    }

    fn count_records(&self, action: &str) -> usize {
        self.0.records.iter().filter(|record| matches!(&record.body, RecordBody::Audit(audit) if *audit.action == *action)).count()
    }
}

#[test]
fn all_rows_must_hold_for_the_whole_time() {
    let mut plant = Plant::new(None);
    plant.read("t", "11");
    plant.wait(9);
    assert_eq!(plant.status(), MonitorStatus::Pending);
    plant.read("defrost", "true");
    plant.wait(60);
    assert_eq!((plant.status(), plant.work()), (MonitorStatus::Fine, vec![]));
    plant.read("defrost", "false");
    plant.wait(9);
    assert!(plant.work().is_empty());
    plant.wait(1);
    assert_eq!((plant.status(), plant.work()), (MonitorStatus::Raised(Cause::Condition), vec![WARM.into()]));
    assert_eq!(plant.0.state.work_items.values().map(|item| &*item.to).collect::<Vec<_>>(), ["duty:stores"]);
    plant.read("t", "5");
    assert_eq!((plant.status(), plant.work(), plant.count_records("monitor.cleared")), (MonitorStatus::Fine, vec![], 1));
    assert!(!plant.has_timer());
}

#[test]
fn only_a_reading_that_changes_a_verdict_enters_the_log() {
    let mut plant = Plant::new(None);
    let reports = |plant: &Plant| plant.0.log.iter().filter(|entry| matches!(entry.command, Command::ReportReadings { .. })).count();
    let before = reports(&plant);
    for value in ["4.5", "-3", "5"] {
        plant.wait(5);
        plant.read("t", value);
    }
    assert_eq!(reports(&plant), before);
    plant.read("t", "5.1");
    plant.read("t", "6");
    assert_eq!(reports(&plant), before + 1);
    plant.wait(1);
    plant.read("t", "11");
    plant.wait(9);
    assert_eq!(plant.work(), [WARM], "with the value of the last minute");
}

#[test]
fn a_reading_that_is_missing_or_no_number_reaches_a_person_even_during_a_defrost() {
    for value in ["null", "\"error\"", "true", &format!("\"{}\"", "x".repeat(101))] {
        let mut plant = Plant::new(None);
        plant.read("defrost", "true");
        plant.read("t", value);
        plant.wait(14);
        assert_eq!((plant.status(), plant.work()), (MonitorStatus::Unknown, vec![]), "{value}");
        plant.wait(1);
        assert_eq!(plant.work(), [SILENT], "{value}");
        plant.read("t", "4");
        assert_eq!((plant.status(), plant.work()), (MonitorStatus::Fine, vec![]), "{value}");
    }
}

#[test]
fn a_sensor_that_fails_while_it_is_warm_neither_delays_nor_clears_the_excursion() {
    let mut plant = Plant::new(None);
    plant.read("t", "11");
    plant.wait(5);
    plant.read("t", "null");
    plant.wait(5);
    assert_eq!(plant.work(), [WARM]);
    plant.declare_monitor(20, "");
    plant.read("defrost", "false");
    plant.wait(15);
    assert_eq!(plant.work(), [SILENT, WARM], "a higher limit clears nothing without a reading");
    plant.read("t", "11");
    assert_eq!((plant.status(), plant.work()), (MonitorStatus::Fine, vec![]));
}

#[test]
fn somebody_is_sent_again_however_the_last_one_has_stopped_dealing_with_it() {
    let ask = "{ ask: { call: human.task, with: { to: 'role:stores', title: Look } } }";
    let until_cleared = "{ clear: { listen: { to: { one: { with: { type: spalla.monitor.cleared } } } } } }";
    let then_waits =
        format!("{{ both: {{ fork: {{ compete: true, branches: [ {ask}, {until_cleared} ] }} }} }}, {{ later: {{ wait: P3D }} }}");
    // The last flow is a singleton that still runs, so the team is asked directly.
    for (tasks, first, second) in [(None, WARM, WARM), (Some(ask), "Look", "Look"), (Some(&*then_waits), "Look", WARM)] {
        let mut plant = Plant::new(tasks);
        plant.read("t", "11");
        plant.wait(120);
        assert_eq!((plant.work(), plant.count_records("monitor.raised")), (vec![first.into()], 1), "{tasks:?}");
        plant.complete_all();
        plant.wait(29);
        assert!(plant.work().is_empty(), "{tasks:?}");
        plant.wait(1);
        assert_eq!(plant.work(), [second], "{tasks:?}");
        assert_eq!(plant.count_records("instance.start-dropped"), usize::from(first != second), "{tasks:?}");
    }
}

#[test]
fn the_team_is_asked_within_a_minute_if_the_flow_has_stopped() {
    for (tasks, is_suspended) in [("{ fail: { set: '${ 1 + {} }' } }", false), ("{ later: { wait: P3D } }", true)] {
        let mut plant = Plant::new(Some(tasks));
        plant.read("t", "11");
        plant.wait(10);
        let instance = plant.0.state.instances.keys().next().unwrap().clone();
        if is_suspended {
            plant.0.apply(Command::Operator { instance, action: OperatorAction::Suspend, by: Actor::system() }).reply.unwrap();
        }
        plant.wait(1);
        assert!(plant.work().contains(&WARM.into()), "{tasks}: {:?}", plant.work());
    }
}

#[test]
fn a_paused_or_deleted_monitor_ends_its_excursions_and_leaves_nothing() {
    for is_deleted in [false, true] {
        let mut plant = Plant::new(Some("{ clear: { listen: { to: { one: { with: { type: spalla.monitor.cleared } } } } } }"));
        plant.read("t", "11");
        plant.wait(10);
        assert_eq!(plant.0.state.instances.len(), 1);
        if is_deleted {
            let deletion = references::deletion(&plant.0.state, &ResourceKey::new(ResourceKind::Monitor, "hq/store"), Actor::system());
            plant.0.apply(deletion.unwrap()).reply.unwrap();
        } else {
            plant.declare_monitor(5, "paused: true");
        }
        plant.read("t", "12");
        let state = &plant.0.state;
        assert!(state.instances.is_empty() && !plant.has_timer() && state.monitor_states.is_empty(), "{is_deleted}");
    }
}

#[test]
fn a_monitor_names_only_readings_that_exist_and_keeps_its_devices() {
    let plant = Plant::new(None);
    let misspelled = "{ kind: monitor, name: hq/other, when: [ { device: hq/cold, property: temp, is: above, value: 5 } ] }";
    let refused = validation::deploy(&plant.0.state, resource::read(misspelled).unwrap(), Actor::system()).unwrap_err();
    assert!(refused.message.contains("use one of defrost, t"), "{refused}");
    let refused = references::deletion(&plant.0.state, &ResourceKey::new(ResourceKind::Device, "hq/cold"), Actor::system()).unwrap_err();
    assert!(refused.message.contains("monitor hq/store"), "{refused}");
}

#[test]
fn a_seal_that_two_gateways_send_is_one_audit_record() {
    let mut plant = Plant::new(None);
    for hash in ["a", "a", "b"] {
        let seal = DaySeal { day: "2027-01-04".into(), gateway: NodeId(1), readings: 1_440, hash: hash.into() };
        plant.0.apply(Command::SealReadings(seal)).reply.unwrap();
    }
    assert_eq!(plant.count_records("readings.sealed"), 2);
}
