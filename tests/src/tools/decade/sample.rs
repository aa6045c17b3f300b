//! The records that a real gateway writes for one card and for one visit, step by step.

use super::building::{Building, Pause};
use super::template::{RECORDED_PERSON, Slot, Template};
use spalla_engine::record::InstanceStatus;
use spalla_history::{AuditFilter, History, InstanceFilter, PAGE_LEN_MAX, Reader};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

pub struct Samples {
    pub card: Sample,
    pub visit: Sample,
}

pub struct Sample {
    /// In the order of the steps in which they first occur.
    pub slots: Vec<Slot>,
    pub steps: Vec<Step>,
}

pub struct Step {
    pub began_at: Timestamp,
    /// The first log entry with records, by group.
    pub first_indexes: [u64; 2],
    /// The number of slots of this step and the earlier ones.
    pub slot_count: usize,
    /// By group and index.
    pub entries: BTreeMap<(usize, u64), Entry>,
}

#[derive(Default)]
pub struct Entry {
    pub at: Timestamp,
    pub records: Vec<Recorded>,
}

pub enum Recorded {
    Audit { actor: Template, action: String, subject: Template, data: Template },
    Started { instance: Template, flow: FlowKey, business_key: Template, input: Template, by: Template },
    Ended { instance: Template, status: InstanceStatus, output: Template, site: Option<SiteId> },
    Line { instance: Template, ordinal: u32, reference: Arc<str>, name: Arc<str>, event: Arc<str>, data: Template },
}

pub fn groups() -> [GroupId; 2] {
    [GroupId::mesh(), GroupId::new("site:hq")]
}

impl Samples {
    /// Stops the gateway.
    pub async fn record(building: &mut Building) -> Self {
        let mut ends = Vec::new();
        let mut pause = Pause::UntilQuiet(&mut ends);
        building.pause(&mut pause).await;
        building.present_card(RECORDED_PERSON, &mut pause).await;
        building.receive_guest(RECORDED_PERSON, RECORDED_PERSON, &mut pause).await;
        building.mesh.nodes[0].stop().await;
        let history = History::open(&building.node().data, Box::new(|reason| panic!("{reason}"))).expect("the history opens");
        let reader = history.reader();
        Self { card: Sample::read(&reader, &ends[..2]).await, visit: Sample::read(&reader, &ends[1..]).await }
    }
}

impl Sample {
    /// The steps lie between the `times`.
    async fn read(reader: &Reader, times: &[Timestamp]) -> Self {
        let mut slots = Vec::new();
        let mut steps = Vec::new();
        for period in times.windows(2) {
            let entries = read_entries(reader, period[0]..period[1], &mut slots).await;
            let began_at = entries.values().map(|entry| entry.at).min().expect("each step has records");
            let first_indexes = [0, 1].map(|group| entries.keys().find(|(other, _)| *other == group).map_or(0, |(_, index)| *index));
            steps.push(Step { began_at, first_indexes, slot_count: slots.len(), entries });
        }
        Self { slots, steps }
    }
}

async fn read_entries(reader: &Reader, period: Range<Timestamp>, slots: &mut Vec<Slot>) -> BTreeMap<(usize, u64), Entry> {
    let mut entries: BTreeMap<(usize, u64), Entry> = BTreeMap::new();
    let mut template = |value: &Value| Template::of(value, slots);
    for (position, group) in groups().into_iter().enumerate() {
        let mut add = |index: u64, at: Timestamp, record: Recorded| {
            let entry = entries.entry((position, index)).or_default();
            entry.at = at;
            entry.records.push(record);
        };
        let of_period = AuditFilter { from: Some(period.start), until: Some(period.end), limit: PAGE_LEN_MAX, ..AuditFilter::default() };
        for row in reader.audit(AuditFilter { group: Some(group.clone()), ..of_period }).await.expect("reads").rows.into_iter().rev() {
            let actor = template(&row.actor.as_str().into());
            let subject = template(&row.subject.as_str().into());
            add(row.index, row.at, Recorded::Audit { actor, action: row.action, subject, data: template(&row.data) });
        }
        let newest = InstanceFilter { group: Some(group), ..InstanceFilter::default() };
        for row in reader.instances(newest).await.expect("reads").rows {
            let id = Value::from(row.id.as_str());
            let lines = reader.trace(row.id.clone(), None, PAGE_LEN_MAX).await.expect("reads").rows;
            if period.contains(&row.started_at) {
                let started = Recorded::Started {
                    instance: template(&id),
                    flow: FlowKey { namespace: row.namespace.into(), name: row.name.into(), version: row.version.into() },
                    business_key: template(&row.business_key.as_deref().map(Value::from).unwrap_or_default()),
                    input: template(&row.input),
                    by: template(&row.started_by.as_str().into()),
                };
                add(lines.first().expect("an instance has a trace").index, row.started_at, started);
            }
            for line in lines.into_iter().filter(|line| period.contains(&line.at)) {
                let [reference, name, event] = [line.reference, line.name, line.what].map(Arc::from);
                let data = template(&line.data);
                add(line.index, line.at, Recorded::Line { instance: template(&id), ordinal: line.ordinal, reference, name, event, data });
            }
            if let Some((index, at)) = row.ended_index.zip(row.ended_at).filter(|(_, at)| period.contains(at)) {
                let status = serde_json::from_value(row.status.into()).expect("a status");
                let output = template(&row.output.unwrap_or_default());
                add(index, at, Recorded::Ended { instance: template(&id), status, output, site: row.site });
            }
        }
    }
    entries
}
