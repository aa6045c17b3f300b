//! Compares the decisions at doors with a model that has no index and reads no resource. Random changes alternate with cards, around both
//! clock changes of London. Each building decides with what it had when it was last connected, and with the blocks of its own guards.

use super::tests::{PROFILES, change_members, delete, deploy, members, mirror, read, site_group, time};
use crate::command::BlockCommand;
use crate::doors::blocks::{self, REASON_BLOCKED};
use crate::doors::control::PRESENTED_EVENT;
use crate::evaluator::preview;
use crate::fixture::event;
use crate::record::RecordBody;
use crate::state::block::{Block, BlockTarget};
use crate::state::pending_change::Change;
use crate::tests::harness::Harness;
use crate::{Command, SiteCommand};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use spalla_shared::id::{Actor, DeviceId, NodeId};
use spalla_shared::resource::{ResourceKey, ResourceKind};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};

const SEEDS: u64 = 12;
const STEPS: usize = 80;
const SITES: [&str; 2] = ["leeds", "pune"];
/// Of people, doors, and names of rules.
const COUNT: usize = 6;
/// Of groups, departments, areas and schedules.
const FEW: usize = 3;
const DAYS: [&str; 8] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun", "holiday"];
/// Times of the model are minutes.
const DAY: i64 = 1_440;
const GRANTED: &str = "granted";
const REASON_DENIED: &str = "denied-by-rule";
const REASON_NO_RULE: &str = "no-rule";
const REASON_OUTSIDE_SCHEDULE: &str = "outside-schedule";
const REASON_POLICY: &str = "unmet-policy";

#[derive(Clone, Default)]
struct Model {
    people: [Person; COUNT],
    rules: [Option<Rule>; COUNT],
    /// Days, from and until.
    schedules: [Vec<(Vec<usize>, i64, i64)>; FEW],
    /// Area 0 needs a certificate.
    areas: [Vec<usize>; FEW],
    /// By site: days since 1970.
    holidays: [Vec<i64>; 2],
    /// The person of each block that was ever known here, by its number.
    blocks: BTreeMap<u64, usize>,
    lifted: BTreeSet<u64>,
}

#[derive(Clone, Default)]
struct Person {
    department: Option<usize>,
    groups: Vec<usize>,
    has_left: bool,
    /// The last day.
    certificate: i64,
}

#[derive(Clone)]
struct Rule {
    deny: bool,
    everybody: bool,
    people: Vec<usize>,
    groups: Vec<usize>,
    departments: Vec<usize>,
    doors: Vec<usize>,
    areas: Vec<usize>,
    schedule: Option<usize>,
    /// The first and the last day.
    days: Option<(i64, i64)>,
}

impl Model {
    fn decide(&self, person: usize, door: usize, wall: i64) -> &'static str {
        let is_blocked = self.blocks.iter().any(|(number, blocked)| *blocked == person && !self.lifted.contains(number));
        if is_blocked && !self.people[person].has_left { REASON_BLOCKED } else { self.by_rules(person, door, wall) }
    }

    /// What doors would decide that have one of these faults.
    fn faulty_decisions(&self, person: usize, door: usize, at: Timestamp) -> [(&'static str, &'static str); 6] {
        let with = |fault: fn(&mut Self)| {
            let mut faulty = self.clone();
            fault(&mut faulty);
            faulty.decide(person, door, wall(door % 2, at))
        };
        let cut_at_midnight: fn(&mut Self) =
            |model| model.schedules.iter_mut().flatten().filter(|period| period.2 < period.1).for_each(|period| period.2 = DAY);
        [
            ("no holidays", with(|model| model.holidays = Default::default())),
            ("no night shifts", with(cut_at_midnight)),
            ("no validity", with(|model| model.rules.iter_mut().flatten().for_each(|rule| rule.days = None))),
            ("no departments", with(|model| model.people.iter_mut().for_each(|person| person.department = None))),
            ("no lifts", with(|model| model.lifted.clear())),
            ("no summer time", self.decide(person, door, at.millis() / 60_000 + [0, 330][door % 2])),
        ]
    }

    fn by_rules(&self, person: usize, door: usize, wall: i64) -> &'static str {
        let own = &self.people[person];
        let names = |rule: &&Rule| {
            rule.everybody
                || rule.people.contains(&person)
                || rule.groups.iter().any(|group| own.groups.contains(group))
                || own.department.is_some_and(|department| rule.departments.contains(&department))
        };
        let covers = |rule: &&Rule| rule.doors.contains(&door) || rule.areas.iter().any(|area| self.areas[*area].contains(&door));
        let rules: Vec<&Rule> = self.rules.iter().flatten().filter(names).filter(covers).collect();
        let applies = |deny: bool| rules.iter().any(|rule| rule.deny == deny && self.applies(rule, door % 2, wall));
        match () {
            () if own.has_left => "person-inactive",
            () if applies(true) => REASON_DENIED,
            () if applies(false) && self.areas[0].contains(&door) && own.certificate < wall / DAY => REASON_POLICY,
            () if applies(false) => GRANTED,
            () if rules.iter().any(|rule| !rule.deny) => REASON_OUTSIDE_SCHEDULE,
            () => REASON_NO_RULE,
        }
    }

    fn applies(&self, rule: &Rule, site: usize, wall: i64) -> bool {
        let has_shift = |day: i64, (days, from, until): &(Vec<usize>, i64, i64)| {
            let is_holiday = self.holidays[site].contains(&day);
            // Day 4 was a Monday.
            let begins = is_holiday && days.contains(&7) || (!is_holiday || rule.deny) && days.contains(&(((day - 4) % 7) as usize));
            begins && (day * DAY + from..day * DAY + until + if until < from { DAY } else { 0 }).contains(&wall)
        };
        let is_on =
            |schedule: usize| (wall / DAY - 2..wall / DAY + 2).any(|day| self.schedules[schedule].iter().any(|one| has_shift(day, one)));
        rule.days.is_none_or(|(first, last)| (first..=last).contains(&(wall / DAY))) && rule.schedule.is_none_or(is_on)
    }
}

fn wall(site: usize, at: Timestamp) -> i64 {
    let is_summer = (time("2027-03-28T01:00:00Z")..time("2027-10-31T01:00:00Z")).contains(&at);
    at.millis() / 60_000 + [if is_summer { 60 } else { 0 }, 330][site]
}

fn door(number: usize) -> String {
    format!("{}/d{number}", SITES[number % 2])
}

fn date(day: i64) -> String {
    Timestamp(day * DAY * 60_000).to_rfc3339()[..10].to_owned()
}

fn list(prefix: &str, numbers: &[usize]) -> String {
    let name = |number: &usize| if prefix.is_empty() { door(*number) } else { format!("{prefix}{number}") };
    format!("[ {} ]", numbers.iter().map(name).collect::<Vec<_>>().join(", "))
}

struct Run {
    random: StdRng,
    model: Model,
    mesh: Harness,
    /// With the model of the last connection.
    sites: [(Harness, Model); 2],
    first_day: i64,
    cards: u64,
    /// How often the doors have decided otherwise than they would with each fault.
    exposed: BTreeMap<&'static str, usize>,
}

impl Run {
    fn new(seed: u64) -> Self {
        let start = time(["2027-03-25T00:00:00Z", "2027-10-28T00:00:00Z"][seed as usize % 2]);
        let (random, sites) = (StdRng::seed_from_u64(seed), SITES.map(|name| (site_group(name), Model::default())));
        let (first_day, exposed) = (start.millis() / 60_000 / DAY, BTreeMap::new());
        let mut run = Self { random, model: Model::default(), mesh: Harness::new(&[]), sites, first_day, cards: 0, exposed };
        for group in run.sites.iter_mut().map(|(site, _)| site).chain([&mut run.mesh]) {
            (group.at, group.check_replica) = (start, false);
        }
        let mut lines = vec![PROFILES.trim().to_owned()];
        for number in 0..COUNT {
            lines.push(format!("{{ kind: device, id: {}, profile: door }}", door(number)));
            lines.push(format!("{{ kind: device, id: {0}-reader, profile: reader, opens: {0} }}", door(number)));
            lines.extend([run.person(number), run.rule(number)]);
        }
        for number in 0..FEW {
            lines.extend([format!("{{ kind: access-group, name: g{number} }}"), run.schedule(number), run.area(number)]);
        }
        for (number, zone) in ["Europe/London", "Asia/Kolkata"].into_iter().enumerate() {
            lines.push(run.calendar(number));
            lines.push(format!("{{ kind: site, name: {}, time_zone: {zone}, holiday_calendar: c{number} }}", SITES[number]));
        }
        lines.push(
            "{ kind: policy, name: p, mode: enforce, applies_to: { actions: [ grant ], areas: [ a0 ] }, require: { certificates: [ c ] } }"
                .into(),
        );
        deploy(&mut run.mesh, &lines.join("\n"));
        for (number, site) in SITES.into_iter().enumerate() {
            run.connect(number);
            let node = NodeId(number as u64 + 1);
            for group in [&mut run.mesh, &mut run.sites[number].0] {
                group.apply(Command::NodeUp { node, site: site.into(), boot: 1, version: "1".into(), api: None }).reply.unwrap();
                for device in (number..COUNT).step_by(2).map(door).map(DeviceId::new) {
                    group.apply(Command::DeviceConnection { device, node, session: 1, online: true }).reply.unwrap();
                }
            }
        }
        run
    }

    fn some(&mut self, count: usize, chance: f64) -> Vec<usize> {
        (0..count).filter(|_| self.random.random_bool(chance)).collect()
    }

    fn at_least_one(&mut self, count: usize, chance: f64) -> Vec<usize> {
        Some(self.some(count, chance)).filter(|some| !some.is_empty()).unwrap_or_else(|| vec![self.random.random_range(0..count)])
    }

    fn day(&mut self) -> i64 {
        self.first_day + self.random.random_range(0..8)
    }

    fn person(&mut self, number: usize) -> String {
        let (department, groups) = (self.some(FEW, 0.3).pop(), self.some(FEW, 0.4));
        let person = Person { department, groups, has_left: self.random.random_bool(0.1), certificate: self.day() };
        let text = format!(
            "{{ kind: person, id: p{number}, cards: [ '100{number}' ], department: '{}', access_groups: {}, active: {}, certificates: {{ c: '{}' }} }}",
            department.map(|department| format!("Dept{department}")).unwrap_or_default(),
            list("g", &person.groups),
            !person.has_left,
            date(person.certificate),
        );
        self.model.people[number] = person;
        text
    }

    fn rule(&mut self, number: usize) -> String {
        let (everybody, first) = (self.random.random_bool(0.25), self.day());
        let chance = if everybody { 0.0 } else { 0.2 };
        let (groups, departments) = (self.some(FEW, chance), self.some(FEW, chance));
        let is_for_no_one = !everybody && groups.is_empty() && departments.is_empty();
        let people = if is_for_no_one { self.at_least_one(COUNT, chance) } else { self.some(COUNT, chance) };
        let (doors, areas, schedule) = (self.at_least_one(COUNT, 0.2), self.some(FEW, 0.4), self.some(FEW, 0.4).pop());
        let days = self.random.random_bool(0.25).then_some((first, first + 2));
        let rule = Rule { deny: self.random.random_bool(0.25), everybody, people, groups, departments, doors, areas, schedule, days };
        let text = format!(
            "{{ kind: access-rule, name: r{number}, deny: {}, everybody: {everybody}, people: {}, groups: {}, departments: {}, doors: {}, areas: {}{}{} }}",
            rule.deny,
            list("p", &rule.people),
            list("g", &rule.groups),
            list("DEPT", &rule.departments),
            list("", &rule.doors),
            list("a", &rule.areas),
            schedule.map(|schedule| format!(", schedule: s{schedule}")).unwrap_or_default(),
            days.map(|(first, last)| format!(", valid_from: '{}', valid_until: '{}'", date(first), date(last))).unwrap_or_default(),
        );
        self.model.rules[number] = Some(rule);
        text
    }

    fn schedule(&mut self, number: usize) -> String {
        let mut period = || {
            let from: i64 = self.random.random_range(0..48) * 30;
            (self.at_least_one(DAYS.len(), 0.6), from, (from + self.random.random_range(1..48) * 30 - 1) % DAY + 1)
        };
        let periods = vec![period(), period()];
        let clock = |minutes: &i64| format!("'{:02}:{:02}'", minutes / 60, minutes % 60);
        let hours = periods.iter().map(|(days, from, until)| {
            let days: Vec<&str> = days.iter().map(|day| DAYS[*day]).collect();
            format!("{{ days: [ {} ], from: {}, until: {} }}", days.join(", "), clock(from), clock(until))
        });
        let text = format!("{{ kind: schedule, name: s{number}, hours: [ {} ] }}", hours.collect::<Vec<_>>().join(", "));
        self.model.schedules[number] = periods;
        text
    }

    fn area(&mut self, number: usize) -> String {
        self.model.areas[number] = self.at_least_one(COUNT, 0.4);
        format!("{{ kind: area, name: a{number}, doors: {} }}", list("", &self.model.areas[number]))
    }

    fn calendar(&mut self, site: usize) -> String {
        let (yearly, first) = (self.day(), self.day());
        self.model.holidays[site] = vec![yearly, first, first + 1];
        let holidays = format!("{{ date: '{}' }}, {{ date: '{}', until: '{}' }}", &date(yearly)[5..], date(first), date(first + 1));
        format!("{{ kind: holiday-calendar, name: c{site}, holidays: [ {holidays} ] }}")
    }

    fn connect(&mut self, site: usize) {
        let (group, known) = &mut self.sites[site];
        mirror(&self.mesh.state, group);
        group.apply(Command::Site(SiteCommand::RenewOfflineLease { lease_ms: 3_600_000 })).reply.unwrap();
        for (from, to) in [(0, 1), (1, 0)] {
            let groups = [&mut *group, &mut self.mesh];
            while let Some(merge) = blocks::missing(&groups[from].state.blocks, &groups[to].state.blocks) {
                groups[to].apply(Command::Block(merge)).reply.unwrap();
            }
        }
        self.model.blocks.append(&mut known.blocks);
        self.model.lifted.append(&mut known.lifted);
        *known = self.model.clone();
    }

    /// The guard of one building blocks somebody, or lifts a block that this building has.
    fn change_blocks(&mut self) {
        let (site, person) = (self.random.random_range(0..SITES.len()), self.random.random_range(0..COUNT));
        let ((group, known), by) = (&mut self.sites[site], Actor::user("gus"));
        let command = if let Some(number) = known.blocks.keys().copied().find(|number| !known.lifted.contains(number)) {
            known.lifted.insert(number);
            BlockCommand::Lift { id: number.to_string().into(), by }
        } else {
            known.blocks.insert(self.cards, person);
            let (id, target) = (self.cards.to_string().into(), BlockTarget::person(&format!("p{person}")));
            BlockCommand::Add { block: Block { id, target, reason: "test".into(), by, at: group.at, site: SITES[site].into() } }
        };
        group.apply(Command::Block(command)).reply.unwrap();
    }

    /// Deletes the person, and declares one with the same id and card.
    fn replace_person(&mut self, number: usize) {
        delete(&mut self.mesh, ResourceKind::Person, &format!("p{number}")).unwrap();
        deploy(&mut self.mesh, &format!("{{ kind: person, id: p{number}, cards: [ '100{number}' ], active: true }}"));
        self.model.people[number] = Person::default();
        for rule in &mut self.model.rules {
            rule.iter_mut().for_each(|rule| rule.people.retain(|person| *person != number));
            rule.take_if(|rule| !rule.everybody && rule.people.is_empty() && rule.groups.is_empty() && rule.departments.is_empty());
        }
    }

    fn change(&mut self) {
        let (before, number) = (self.model.clone(), self.random.random_range(0..COUNT));
        let change = match self.random.random_range(0..9) {
            0 => return self.replace_person(number),
            1 if self.model.rules[number].take().is_some() => {
                Change::Deletion(ResourceKey::new(ResourceKind::AccessRule, format!("r{number}")))
            }
            2 if !self.model.people[number].has_left => {
                let (group, id, groups) = (self.random.random_range(0..FEW), format!("p{number}"), &mut self.model.people[number].groups);
                if groups.contains(&group) {
                    groups.retain(|own| *own != group);
                    Change::Members(members(&format!("g{group}"), &[], &[&id]))
                } else {
                    groups.push(group);
                    Change::Members(members(&format!("g{group}"), &[&id], &[]))
                }
            }
            3 => Change::Resources(read(&self.person(number))),
            4 => Change::Resources(read(&self.schedule(number % FEW))),
            5 => Change::Resources(read(&self.area(number % FEW))),
            6 => Change::Resources(read(&self.calendar(number % 2))),
            _ => Change::Resources(read(&self.rule(number))),
        };
        self.check_forecast(&before, &change);
        let reply = match change {
            Change::Members(change) => change_members(&mut self.mesh, change),
            Change::Deletion(rule) => delete(&mut self.mesh, rule.kind, &rule.name),
            Change::Resources(resources) => {
                let command = crate::declare::validation::deploy(&self.mesh.state, resources, "system".into()).unwrap();
                self.mesh.apply(command).reply
            }
            _ => unreachable!(),
        };
        reply.unwrap();
    }

    /// Whatever the change does to a decision, the preview names the person and the door. If it opens the door, the change counts as widening.
    fn check_forecast(&mut self, before: &Model, change: &Change) {
        let now = self.mesh.state.clock;
        let forecast = preview::within(&self.mesh.state, change, &"system".into(), now..now.plus(4 * 86_400_000));
        let (widened, differences) = (crate::declare::gains::doors(&self.mesh.state, change), forecast.people);
        for _ in 0..100 {
            let (person, number) = (self.random.random_range(0..COUNT), self.random.random_range(0..COUNT));
            let (at, id) = (self.mesh.state.clock.plus(self.random.random_range(0..4 * 86_400_000)), DeviceId::new(door(number)));
            let [could, can] =
                [before, &self.model].map(|model| matches!(model.by_rules(person, number, wall(number % 2, at)), GRANTED | REASON_POLICY));
            let difference = differences.get(format!("p{person}").as_str());
            let is_named = difference.is_some_and(|found| {
                found.retimed.named.contains(&id) || found.gains.named.contains(&id) || found.loses.named.contains(&id)
            });
            let [was_admitted, is_admitted] =
                [before, &self.model].map(|model| model.by_rules(person, number, wall(number % 2, at)) == GRANTED);
            assert!(was_admitted == is_admitted || is_named, "the preview lacks p{person} at {id}, {at}: {change:?}");
            assert!(
                could || !can || before.people[person].has_left || widened.contains(&id),
                "{id} opens for p{person} at {at}: {change:?}"
            );
        }
    }

    /// Returns the decision of the building.
    fn present(&mut self, now: Timestamp) -> &'static str {
        let (person, number) = (self.random.random_range(0..COUNT), self.random.random_range(0..COUNT));
        // A clock that was set back does not turn the time of a group back.
        let clock = Timestamp(now.millis() - if self.random.random_bool(0.1) { 7_200_000 } else { 0 });
        self.cards += 1;
        let (site, known) = &mut self.sites[number % 2];
        let mut expected = GRANTED;
        for (group, model) in [(&mut self.mesh, &self.model), (site, &*known)] {
            group.at = now;
            group.apply(Command::TimersDue);
            group.at = clock;
            let source = format!("/sites/{}/devices/d{number}-reader", SITES[number % 2]);
            let mut card = event(PRESENTED_EVENT, &source, now, &format!(r#"{{"card":"100{person}"}}"#));
            card.id = self.cards.to_string().into();
            let output = match group.state.group.site() {
                Some(_) => group.apply(Command::Site(SiteCommand::OfflineEvent { event: card, historical: false, access: None })),
                None => group.apply(Command::Event { event: card, historical: false }),
            };
            let decision = output.records.iter().find_map(|record| match &record.body {
                RecordBody::Audit(audit) if &*audit.action == "access.granted" => Some(GRANTED),
                RecordBody::Audit(audit) if &*audit.action == "access.denied" => audit.data.get("reason").and_then(Value::as_str),
                _ => None,
            });
            expected = model.decide(person, number, wall(number % 2, now));
            assert_eq!(decision, Some(expected), "p{person} at {} at {now} in {}", door(number), group.state.group);
            assert_eq!(!output.effects.is_empty(), expected == GRANTED, "the door opens only with an admission");
        }
        let connected = ("no partitions", self.model.decide(person, number, wall(number % 2, now)));
        for (fault, decision) in self.sites[number % 2].1.faulty_decisions(person, number, now).into_iter().chain([connected]) {
            *self.exposed.entry(fault).or_default() += usize::from(decision != expected);
        }
        expected
    }
}

#[test]
fn doors_decide_as_the_model_does_connected_or_not() {
    let (mut seen, mut exposed) = (BTreeMap::<&str, usize>::new(), BTreeMap::<&str, usize>::new());
    for seed in 0..SEEDS {
        println!("seed {seed}");
        let mut run = Run::new(seed);
        let mut now = run.mesh.at;
        for _ in 0..STEPS {
            if run.random.random_bool(0.4) {
                run.change();
            }
            if run.random.random_bool(0.1) {
                run.change_blocks();
            }
            run.some(SITES.len(), 0.15).into_iter().for_each(|site| run.connect(site));
            for _ in 0..3 {
                // The first and the last second of each half hour, at which schedules change.
                let half_hour = now.millis() / 1_800_000 + run.random.random_range(1..3);
                now = Timestamp(
                    half_hour * 1_800_000 + if now.millis() % 1_800_000 == 0 && run.random.random_bool(0.5) { 1_799_000 } else { 0 },
                );
                now = if now.since(run.mesh.state.clock) < 60_000 { now.plus(1_800_000) } else { now };
                *seen.entry(run.present(now)).or_default() += 1;
            }
        }
        run.exposed.into_iter().for_each(|(fault, count)| *exposed.entry(fault).or_default() += count);
    }
    println!("{seen:?}\n{exposed:?}");
    assert!(seen.len() == 7 && seen.values().all(|count| *count >= 20), "each outcome must occur: {seen:?}");
    assert!(exposed.values().all(|count| *count > 0), "the comparison must notice each fault: {exposed:?}");
}
