//! Time of a decision by access rules with 2,000 and 20,000 people, 2,000 doors and 500 rules, and of what changes them. One thread, no log.
//!
//! Prints a table: `cargo bench -p spalla-engine --bench rules`. Asserts no time, because results depend on the machine.

// Benchmarks read the clock.
#![allow(clippy::disallowed_methods)]

#[path = "group/mod.rs"]
mod group;

use group::{Group, START};
use spalla_engine::command::Checked;
use spalla_engine::declare::gains;
use spalla_engine::declare::validation;
use spalla_engine::doors::control::PASSED_EVENT;
use spalla_engine::doors::rules::{self, Decision};
use spalla_engine::evaluator::past::Past;
use spalla_engine::evaluator::preview;
use spalla_engine::mesh::connectivity::OUTAGES_MAX;
use spalla_engine::people::badges::lookup;
use spalla_engine::state::access_rules::MembersChange;
use spalla_engine::state::pending_change::Change;
use spalla_engine::state::relay::{RelayItem, RelayPayload};
use spalla_engine::{Command, RelayCommand};
use spalla_shared::erasure::Erasure;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, DeviceId, GroupId, NodeId};
use spalla_shared::resource::{BadgeKind, read};
use spalla_shared::semantics::VERSION;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::hint::black_box;
use std::time::Instant;

const DOORS: usize = 2_000;
const LOST_DOORS: usize = 1_200;
const RULES: usize = 500;
const AREAS: usize = 100;
const GROUPS: usize = 200;
const DEPARTMENTS: usize = 50;
const DECISIONS: usize = 200_000;
const FIRST_CARD: usize = 1_000_000;

const DEFINITIONS: [&str; 5] = [
    "{ kind: profile, name: door, version: 1, capabilities: [ { id: lock, type: lock, fail_mode: secure, commands: { unlock: { class: opening, ack: done, bound: { device: { pulse_ms: 3000 } } } } } ] }",
    "{ kind: holiday-calendar, name: days, holidays: [ { date: '01-01' }, { date: '05-01' }, { date: '12-24', until: '12-26' } ] }",
    "{ kind: site, name: hq, time_zone: Europe/Berlin, holiday_calendar: days }",
    "{ kind: schedule, name: office, hours: [ { days: [ mon, tue, wed, thu, fri ], from: '07:00', until: '20:00' } ] }",
    "{ kind: access-group, name: all }",
];

/// Each person is in a department and in three groups, one of which has everybody. Each rule has ten areas; every 25th denies.
fn enterprise(people: usize) -> Group {
    let mut documents = Vec::from(DEFINITIONS.map(str::to_owned));
    documents.extend((0..DOORS).map(|n| format!("{{ kind: device, id: hq/d{n}, profile: door }}")));
    documents.extend((0..GROUPS).map(|n| format!("{{ kind: access-group, name: g{n} }}")));
    documents.extend((0..AREAS).map(|n| {
        let doors: Vec<String> = (n..DOORS).step_by(AREAS).map(|door| format!("hq/d{door}")).collect();
        format!("{{ kind: area, name: a{n}, doors: [ {} ] }}", doors.join(", "))
    }));
    documents.extend((0..people).map(|n| {
        let (department, first, second) = (n % DEPARTMENTS, n % GROUPS, n / 7 % GROUPS);
        let keys = format!("cards: [ '{}' ], department: D{department}, access_groups: [ all, g{first}, g{second} ]", FIRST_CARD + n);
        format!("{{ kind: person, id: p{n}@example.com, {keys} }}")
    }));
    documents.extend((0..RULES).map(|n| {
        let who = match n {
            1..5 => "groups: [ all ]".to_owned(),
            5..100 => format!("departments: [ D{} ]", n % DEPARTMENTS),
            _ => format!("groups: [ g{} ]", n % GROUPS),
        };
        let areas: Vec<String> = (0..10).map(|area| format!("a{}", (n * 7 + area) % AREAS)).collect();
        format!("{{ kind: access-rule, name: r{n}, deny: {}, {who}, areas: [ {} ], schedule: office }}", n % 25 == 0, areas.join(", "))
    }));
    let mut group = Group::new(&[]);
    group.state.semantics = VERSION;
    let resources = read(&documents.join("\n---\n")).expect("valid resources");
    group.apply(validation::deploy(&group.state, resources, Actor::system()).expect("a valid deploy"));
    group.state.outbox.items.clear();
    group
}

fn measure(name: &str, people: usize, count: usize, mut work: impl FnMut(usize)) {
    let begun = Instant::now();
    (0..count).for_each(&mut work);
    println!("{name:<44} {people:>6} people {:>12.2} µs each", begun.elapsed().as_secs_f64() * 1e6 / count as f64);
}

fn main() {
    let doors: Vec<DeviceId> = (0..DOORS).map(|n| DeviceId::new(format!("hq/d{n}"))).collect();
    for people in [2_000, 20_000] {
        let mut group = enterprise(people);
        let ids: Vec<String> = (0..people).map(|n| format!("p{n}@example.com")).collect();
        let mut allowed = 0;
        measure("decide", people, DECISIONS, |n| {
            let decision = rules::decide(&group.state, &ids[n * 7_919 % people], &doors[n * 31 % DOORS], Timestamp(START));
            allowed += usize::from(matches!(decision, Decision::Allowed { .. }));
        });
        assert!(0 < allowed && allowed < DECISIONS, "{allowed} admissions");
        measure("find the holder of a card", people, DECISIONS, |n| {
            let badge = BadgeKind::Card.id(&(FIRST_CARD + n * 7_919 % people).to_string());
            assert!(lookup::find(&group.state, &badge, Timestamp(START)).is_some());
        });
        measure("leave or join the group that has everybody", people, 1_000, |n| {
            let mut change = MembersChange { group: "all".into(), ..MembersChange::default() };
            if n % 2 == 0 { &mut change.remove } else { &mut change.add }.insert(ids[n / 2].as_str().into());
            let checked = Checked { semantics: VERSION, declared_index: group.state.declared_index };
            group.apply(Command::GroupMembers { change, checked, by: Actor::system() });
        });
        let longer = Change::Resources(read(&DEFINITIONS[3].replace("20:00", "21:00")).expect("a schedule"));
        measure("find what a change of all rules widens", people, 5, |_| drop(black_box(gains::doors(&group.state, &longer))));
        measure_previews(&group, people);
        measure_outage(Group { state: group.state.clone() }, &doors[..LOST_DOORS], people);
        measure_erasures(&mut group, people);
    }
}

/// One change of each kind, and the auditor's question about one day.
fn measure_previews(group: &Group, people: usize) {
    let policy = "kind: policy, name: p, mode: enforce, applies_to: { actions: [ grant ] }";
    for (name, text) in [
        ("preview a person", "{ kind: person, id: p7@example.com, department: D8, cards: [ '7' ] }".to_owned()),
        ("preview a rule", "{ kind: access-rule, name: r1, groups: [ all ], areas: [ a1 ] }".to_owned()),
        ("preview an area", "{ kind: area, name: a7, doors: [ hq/d1, hq/d2 ] }".to_owned()),
        ("preview the schedule of all rules", DEFINITIONS[3].replace("20:00", "21:00")),
        ("preview a holiday", DEFINITIONS[1].replace("05-01", "01-18")),
        ("preview quiet hours at all doors", format!("{{ {policy}, require: {{ quiet_hours: {{ from: '18:00', until: '08:00' }} }} }}")),
        ("preview a certificate at all doors", format!("{{ {policy}, require: {{ certificates: [ flu ] }} }}")),
    ] {
        let change = Change::Resources(read(&text).expect("a resource"));
        measure(name, people, 3, |_| {
            assert!(!preview::of_change(&group.state, &change, &Actor::system(), Timestamp(START)).effects.is_empty(), "{name}");
        });
    }
    measure("who could enter at one door on one day", people, 3, |_| {
        black_box(Past::new(group.state.clone(), DeviceId::new("hq/d7"), Timestamp(START)..Timestamp(START).plus(86_400_000)).finish());
    });
}

/// The network of a building fails, so that each door raises an alarm, and then works again. No one is a guard.
fn measure_outage(mut group: Group, doors: &[DeviceId], people: usize) {
    let flow = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../config/site-flows/alarm.yaml")).expect("a file");
    group.apply(validation::deploy(&group.state, read(&flow).expect("a flow"), Actor::system()).expect("a valid deploy"));
    group.state.group = GroupId::of_site(&"hq".into());
    group.state.rebuild_plans(VERSION).expect("valid flows");
    let connect = |group: &mut Group, session: u64, online: bool| {
        for device in doors.iter().cloned() {
            group.apply(Command::DeviceConnection { device, node: NodeId(1), session, online });
        }
    };
    connect(&mut group, 1, true);
    for (name, session, online) in [("raise the alarms of 1,200 lost doors", 1, false), ("end them when the doors are back", 2, true)] {
        connect(&mut group, session, online);
        measure(name, people, 1, |_| {
            for some in doors.chunks(OUTAGES_MAX).map(<[DeviceId]>::to_vec) {
                let (lost, restored) = if online { (Vec::new(), some) } else { (some, Vec::new()) };
                group.apply(Command::ReportOutages { lost, restored });
                group.settle();
            }
        });
        println!("  {} alarms are open", group.state.work_items.len());
    }
}

/// Those of a month, and then the passages of a building that was cut off during the last week of it.
fn measure_erasures(group: &mut Group, people: usize) {
    measure("erase a person", people, 300, |n| {
        let (id, name, at) = (format!("p{n}@example.com"), format!("Person Number{n}"), Timestamp(START));
        let salt = group.state.erasure_salt(at).unwrap_or_else(|| format!("{n:032}").into());
        let mut erasure = Erasure::new(format!("erased-{n:08}"), salt, at, &id, [name.as_str()]);
        erasure.add_id(&id);
        group.apply(Command::Erase { erasure, by: Actor::system() });
        group.state.outbox.items.clear();
    });
    group.state.erasures.values_mut().take(230).for_each(|erasure| erasure.at = Timestamp(START - 120_000));
    let passage = |seq: u64| {
        let (at, door) = (Timestamp(START - 60_000), seq as usize * 31 % DOORS);
        let holder = format!("p{}@example.com", 300 + seq as usize * 7_919 % (people - 300));
        let event = Event {
            id: format!("event-{seq}").into(),
            source: format!("/sites/hq/devices/d{door}").into(),
            kind: PASSED_EVENT.into(),
            subject: Some(format!("hq/d{door}").into()),
            time: at,
            data: Value::object([("direction", Value::from("in")), ("holder", Value::from(holder))]),
            extensions: Default::default(),
        };
        RelayItem { seq, at, offset_ms: 0, payload: RelayPayload::DeviceEvent { event, historical: false } }
    };
    measure("receive 256 late passages after 300 erasures", people, 20, |n| {
        let (from, upto_seq) = (GroupId::of_site(&"hq".into()), (n as u64 + 1) * 256);
        group.apply(Command::Relay(RelayCommand::Deliver { from, items: (upto_seq - 255..=upto_seq).map(passage).collect(), upto_seq }));
    });
}
