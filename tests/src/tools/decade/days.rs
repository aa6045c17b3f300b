//! Repeats the recorded card and visit with other people, doors, ids and times, as the log entries of whole days.

use super::people;
use super::sample::{Recorded, Sample, Samples, Step};
use super::template::{Slot, Template};
use spalla_engine::Record;
use spalla_engine::record::{RecordBody, TaskRecord};
use spalla_engine::state::audit::AuditChain;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::time::{DAY_MS, HOUR_MS, MINUTE_MS, Timestamp};
use spalla_shared::value::Value;

/// As many as a large building has. Everybody uses any of them, which compresses worse than habits do.
const DOORS: usize = 1_200;
const ENTRANCES: usize = 4;
const RULES: usize = 500;
/// The other cards come between 7 and 19 o'clock.
const CARDS_AT_ANY_HOUR_ONE_IN: usize = 10;
/// Later than the gateway that is started on this history gets, so that it adds nothing to it.
const FIRST_INDEX: u64 = 1_000_000;

/// A day. There are as many employees as cards.
#[derive(Clone, Copy)]
pub struct Load {
    pub cards: usize,
    pub visits: usize,
}

/// Takes the position of a group in [`super::sample::groups`], and the records of one log entry.
pub type Sink<'a> = dyn FnMut(usize, Vec<Record>) + 'a;

pub struct Days<'a> {
    samples: &'a Samples,
    load: Load,
    random: fastrand::Rng,
    guests: usize,
    logs: [Log; 2],
}

struct Log {
    index: u64,
    at: Timestamp,
    chain: AuditChain,
}

/// One card or visit.
struct Occurrence<'a> {
    sample: &'a Sample,
    employee: usize,
    guest: usize,
    door: usize,
    /// Those of the slots of the steps so far.
    texts: Vec<Value>,
}

pub fn door_name(door: usize) -> String {
    if door == 0 { crate::entrance::DOOR.into() } else { format!("door-{door}") }
}

impl<'a> Days<'a> {
    pub fn new(samples: &'a Samples, load: Load) -> Self {
        let logs = [(); 2].map(|()| Log { index: FIRST_INDEX, at: Timestamp::default(), chain: AuditChain::default() });
        Self { samples, load, random: fastrand::Rng::with_seed(1), guests: 0, logs }
    }

    pub fn write_day(&mut self, midnight: Timestamp, has_traces: bool, sink: &mut Sink) {
        let Samples { card, visit } = self.samples;
        let random = &mut self.random;
        let mut occurrences = Vec::new();
        // The time of day, the occurrence and its step.
        let mut agenda: Vec<(u64, usize, usize)> = Vec::new();
        for number in 0..self.load.cards {
            let hours = if number.is_multiple_of(CARDS_AT_ANY_HOUR_ONE_IN) { 0..DAY_MS - MINUTE_MS } else { 7 * HOUR_MS..19 * HOUR_MS };
            agenda.push((random.u64(hours), occurrences.len(), 0));
            let employee = random.usize(..self.load.cards);
            occurrences.push(Occurrence { sample: card, employee, guest: 0, door: random.usize(..DOORS), texts: Vec::new() });
        }
        for _ in 0..self.load.visits {
            let arrival = random.u64(8 * HOUR_MS..17 * HOUR_MS);
            let invitation = random.u64(7 * HOUR_MS..arrival - MINUTE_MS);
            let passage = arrival + random.u64(MINUTE_MS..5 * MINUTE_MS);
            let departure = passage + random.u64(HOUR_MS / 2..3 * HOUR_MS);
            let times = [invitation, arrival, passage, departure];
            agenda.extend(times.into_iter().enumerate().map(|(step, time)| (time, occurrences.len(), step)));
            self.guests += 1;
            let employee = random.usize(..self.load.cards);
            occurrences.push(Occurrence {
                sample: visit,
                employee,
                guest: self.guests,
                door: random.usize(..ENTRANCES),
                texts: Vec::new(),
            });
        }
        agenda.sort_unstable();
        for (time, occurrence, step) in agenda {
            let occurrence = &mut occurrences[occurrence];
            let step = &occurrence.sample.steps[step];
            self.write_step(occurrence, step, midnight.plus(time), has_traces, sink);
        }
    }

    fn write_step(&mut self, occurrence: &mut Occurrence, step: &Step, began_at: Timestamp, has_traces: bool, sink: &mut Sink) {
        // Some entries have no records.
        let first_indexes = [0, 1].map(|group: usize| self.logs[group].index + self.random.u64(1..4));
        let index_of = |group: usize, recorded: u64| first_indexes[group] + recorded.saturating_sub(step.first_indexes[group]);
        let time_of = |recorded: Timestamp| Timestamp(began_at.millis() + recorded.millis() - step.began_at.millis());
        for slot in &occurrence.sample.slots[occurrence.texts.len()..step.slot_count] {
            occurrence.texts.push(Value::string(match slot {
                Slot::Employee => people::employee_id(occurrence.employee),
                Slot::EmployeeName => people::name(occurrence.employee),
                Slot::Badge => hex_digits(&mut fastrand::Rng::with_seed(!(occurrence.employee as u64)), 24),
                Slot::Guest => people::guest_name(occurrence.guest),
                Slot::GuestEmail => people::guest_email(occurrence.guest),
                Slot::Company => people::company(occurrence.guest),
                Slot::Door => door_name(occurrence.door),
                Slot::Rule => format!("rule-{}", (occurrence.employee + occurrence.door) % RULES),
                Slot::Id(recorded) => hex_digits(&mut self.random, recorded.len()),
                Slot::Time(recorded) => time_of(*recorded).to_rfc3339(),
                Slot::Entry(group, recorded) => index_of(*group, *recorded).to_string(),
            }));
        }
        for ((group, recorded_index), entry) in &step.entries {
            let log = &mut self.logs[*group];
            log.index = index_of(*group, *recorded_index);
            log.at = log.at.max(time_of(entry.at).plus(self.random.u64(..10)));
            let wanted = entry.records.iter().filter(|recorded| has_traces || !matches!(recorded, Recorded::Line { .. }));
            let records: Vec<Record> = wanted.map(|recorded| log.record(recorded, &occurrence.texts)).collect();
            if !records.is_empty() {
                sink(*group, records);
            }
        }
    }
}

impl Log {
    fn record(&mut self, recorded: &Recorded, texts: &[Value]) -> Record {
        let text = |template: &Template| template.fill(texts).to_text();
        let body = match recorded {
            Recorded::Audit { actor, action, subject, data } => {
                RecordBody::Audit(self.chain.append(self.at, Actor::new(text(actor)), action, &text(subject), data.fill(texts)))
            }
            Recorded::Started { instance, flow, business_key, input, by } => RecordBody::InstanceStarted {
                instance: InstanceId::new(text(instance)),
                flow: flow.clone(),
                business_key: business_key.fill(texts).as_str().map(Into::into),
                input: input.fill(texts),
                by: Actor::new(text(by)),
            },
            Recorded::Ended { instance, status, output, site } => RecordBody::InstanceEnded {
                instance: InstanceId::new(text(instance)),
                status: *status,
                output: output.fill(texts),
                problem: None,
                site: site.clone(),
            },
            Recorded::Line { instance, reference, name, event, data, .. } => RecordBody::Task(TaskRecord {
                instance: InstanceId::new(text(instance)),
                reference: reference.clone(),
                name: name.clone(),
                event: event.clone(),
                data: data.fill(texts),
            }),
        };
        // The history stores only the ordinals of trace lines.
        let ordinal = if let Recorded::Line { ordinal, .. } = recorded { *ordinal } else { 0 };
        Record { index: self.index, ordinal, at: self.at, body }
    }
}

fn hex_digits(random: &mut fastrand::Rng, len: usize) -> String {
    (0..len).map(|_| random.digit(16)).collect()
}
