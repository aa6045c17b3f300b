//! Writes ten years of history of a building, with the real files and retention, and prints after each year the size of the files, the
//! memory, and the times of queries. All must stay the same once retention has set in.
//!
//! Time is virtual: only the times of the records advance. Each visit writes as many rows, of the same sizes, as one of the demo.
//! A passage is a decision and the result of its opening at the site, and the copy of the decision in the mesh. No engine runs.

use super::block_on;
use super::company::Company;
use super::report::Report;
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_consensus::RecordSink;
use spalla_engine::Record;
use spalla_engine::record::{InstanceStatus, RecordBody, TaskRecord};
use spalla_engine::state::audit::AuditChain;
use spalla_history::{AuditFilter, DecisionFilter, History, InstanceFilter, QUARTER_MS, Reader, Retention};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, GroupId, InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// 2010-01-01: retention follows the newest record, so that the years need not end today.
const START: Timestamp = Timestamp(1_262_304_000_000);
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
/// Rows of one visit in the demo, and the bytes of their data.
const TRACE_LINES: u32 = 78;
const TRACE_DATA_LEN: usize = 75;
const AUDIT_RECORDS: u32 = 37;
const AUDIT_DATA_LEN: usize = 60;
const INPUT_LEN: usize = 280;
const DOORS: u64 = 1_200;
const PEOPLE: u64 = 20_000;
const PROGRESS_FILE: &str = "progress.json";

/// Simulates years of operation and reports disk space, memory and query times.
#[derive(clap::Args)]
pub struct Args {
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=100))]
    years: u64,
    /// Days of a year. The limits by size set in within four months, so shorter years show the same sooner.
    #[arg(long, default_value_t = 365, value_parser = clap::value_parser!(u64).range(1..=365))]
    days: u64,
    /// Visits a day. The limits of `[history]` by size shrink with them.
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    visits: u64,
    /// Passages of employees a day [default: 20 for each visit].
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=2_000_000))]
    passages: Option<u64>,
    /// Folder for the files, on the disk to be measured. An interrupted run continues there [default: a temporary folder].
    #[arg(long)]
    folder: Option<PathBuf>,
}

pub fn run(args: Args, report: &mut Report) {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = args.folder.clone().unwrap_or_else(|| temporary.path().to_owned());
    let mut building = Building::load(&folder);
    let passages = args.passages.unwrap_or(20 * args.visits);
    if (building.visit, building.passage) != (building.days * args.visits, building.days * passages) {
        let folder = folder.display();
        return report.refuse(&format!("{folder} has a run with other `--visits` or `--passages`; repeat them, or choose another folder"));
    }
    for year in building.days / args.days + 1..=args.years {
        let started_at = Instant::now();
        let history = open(&folder, args.visits);
        let open_ms = started_at.elapsed().as_millis();
        let mut slowest_prune = Duration::ZERO;
        while building.days < year * args.days {
            building.save(&history, &folder);
            building.day(&history, args.visits, passages);
            let started_at = Instant::now();
            assert!(history.prune(None, Duration::from_secs(3_600)).expect("history can be deleted").1);
            slowest_prune = slowest_prune.max(started_at.elapsed());
        }
        history.flush(&GroupId::mesh(), building.index).expect("the history is written");
        let queries = block_on(measure_queries(&history.reader(), &building, START.plus((year * args.days - 1) * DAY_MS)));
        let size = |name: &str| std::fs::metadata(folder.join(name)).map_or(0, |meta| meta.len() / 1_000_000);
        report.print(json!({ "year": year, "visits": building.visit, "passages": building.passage,
                "memory_mib": crate::node::resident_kib(std::process::id()) / 1_024,
                "file_mb": size("history.db"), "log_mb": size("history.db-wal"), "open_ms": open_ms,
                "prune_day_max_ms": slowest_prune.as_millis(), "queries_ms": queries, "seconds": started_at.elapsed().as_secs() }));
    }
}

fn open(folder: &Path, visits: u64) -> History {
    let defaults = Retention::default();
    let scaled = |mb: u64| (mb * visits / 1_000).max(1);
    let retention = Retention {
        traces_mb: scaled(defaults.traces_mb),
        instances_mb: scaled(defaults.instances_mb),
        audit_mb: scaled(defaults.audit_mb),
        // As if somebody exported the audit trail every day.
        delete_unexported_audit: true,
        ..defaults
    };
    History::open_with_retention(folder, retention, Arc::new(|_| Some(vec![0; 100])), Box::new(|reason| panic!("{reason}"))).expect("opens")
}

/// What a reader of the web interface waits for, in milliseconds.
async fn measure_queries(reader: &Reader, building: &Building, today: Timestamp) -> serde_json::Value {
    let (newest_visit, (door, holder)) = (building.visit, door_and_holder(building.passage));
    // As the API does: the trail of the own site, then that of the mesh without its repetitions.
    let passages = async |subject: Option<String>, wanted: DecisionFilter| {
        let own = AuditFilter { group: Some(site_group()), ..AuditFilter::default() };
        let since = reader.audit(AuditFilter { after_seq: Some(0), limit: 1, ..own.clone() }).await.expect("reads").rows[0].at;
        let own = AuditFilter { subject, decisions: Some(wanted.clone()), ..own };
        assert_ne!(reader.audit_and_total(own.clone()).await.expect("reads").1, 0);
        let decisions = Some(DecisionFilter { without_copies: Some((site_group(), since)), ..wanted });
        reader.audit_and_total(AuditFilter { group: None, decisions, ..own }).await.expect("reads");
    };
    let all = DecisionFilter::default;
    let audit = async |filter: AuditFilter| drop(reader.audit(filter).await.expect("reads"));
    let newest = instance(newest_visit - 1);
    let of_day = AuditFilter { from: Some(today), ..AuditFilter::default() };
    json!({
        "audit_page": time_ms(audit(AuditFilter::default())).await,
        "audit_of_subject": time_ms(audit(AuditFilter { subject: Some(newest.to_string()), ..AuditFilter::default() })).await,
        "audit_of_day": time_ms(async { reader.audit_and_total(of_day).await.expect("reads") }).await,
        "audit_of_person": time_ms(audit(AuditFilter { person: Some(holder.clone()), ..AuditFilter::default() })).await,
        "instances": time_ms(async { reader.instances(InstanceFilter::default()).await.expect("reads") }).await,
        "trace": time_ms(async { assert_eq!(reader.trace(newest, None, 100).await.expect("reads").rows.len(), TRACE_LINES as usize) }).await,
        "passages": time_ms(passages(None, all())).await,
        "passages_of_door": time_ms(passages(Some(door), all())).await,
        "passages_of_person": time_ms(passages(None, DecisionFilter { holder: Some(holder), ..all() })).await,
        "passages_of_day": time_ms(passages(None, DecisionFilter { from: Some(today), ..all() })).await,
        "passages_today": time_ms(async { assert!(!reader.passage_counts(today.millis() / QUARTER_MS).await.expect("reads").is_empty()) }).await,
        "status": time_ms(async { reader.status(Retention::default()).await.expect("reads") }).await,
    })
}

async fn time_ms(query: impl Future) -> f64 {
    let started_at = Instant::now();
    query.await;
    started_at.elapsed().as_micros() as f64 / 1_000.0
}

#[derive(Default, Serialize, Deserialize)]
struct Building {
    days: u64,
    chain: AuditChain,
    site_chain: AuditChain,
    /// Index of the newest log entry.
    index: u64,
    visit: u64,
    /// Also the index of the newest log entry of the site.
    passage: u64,
}

fn site_group() -> GroupId {
    GroupId::of_site(&SiteId::new("hq"))
}

fn door_and_holder(passage: u64) -> (String, String) {
    (format!("hq/door-{}", passage % DOORS), Company::person_id((passage % PEOPLE) as usize))
}

/// The ids of instances are hashes, so their index entries are spread over the whole file.
fn instance(visit: u64) -> InstanceId {
    InstanceId::new(format!("{:016x}", visit.wrapping_mul(0x9e37_79b9_7f4a_7c15)))
}

impl Building {
    /// The day that was interrupted is repeated. The history skips what it has, as after the restart of a gateway.
    fn load(folder: &Path) -> Self {
        match std::fs::read(folder.join(PROGRESS_FILE)) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Self::default(),
            read => serde_json::from_slice(&read.expect("the progress is readable")).expect("the progress is valid"),
        }
    }

    fn save(&self, history: &History, folder: &Path) {
        history.flush(&GroupId::mesh(), self.index).expect("the history is written");
        let file = tempfile::NamedTempFile::new_in(folder).expect("a file");
        serde_json::to_writer(&file, self).expect("the progress is written");
        file.as_file().sync_all().expect("the progress is durable");
        file.persist(folder.join(PROGRESS_FILE)).expect("the progress is replaced");
    }

    fn day(&mut self, history: &History, visits: u64, passages: u64) {
        let day = self.days;
        self.days += 1;
        for visit in 0..visits {
            let at = START.plus(day * DAY_MS + visit * DAY_MS / visits);
            self.visit(history, at);
            for _ in visit * passages / visits..(visit + 1) * passages / visits {
                self.pass(history, at);
            }
        }
    }

    fn pass(&mut self, history: &History, at: Timestamp) {
        self.passage += 1;
        let (index, (door, holder)) = (self.passage, door_and_holder(self.passage));
        let (reader, badge, time) = (format!("{door}-reader"), format!("card-{:016x}", index % PEOPLE), at.to_rfc3339());
        let fields: [(&str, &str); 9] = [
            ("decidedBy", "site:hq"),
            ("credentialId", ""),
            ("badge", &badge),
            ("holder", &holder),
            ("reader", &reader),
            ("door", &door),
            ("presentedAt", &time),
            ("area", "offices"),
            ("rule", "staff"),
        ];
        let record = |chain: &mut AuditChain, action: &str, fields: &[(&str, &str)]| {
            let data = Value::object(fields.iter().map(|(name, text)| (*name, Value::from(*text))));
            RecordBody::Audit(chain.append(at, Actor::from(format!("device:{reader}").as_str()), action, &door, data))
        };
        let decision = record(&mut self.site_chain, "access.granted", &fields[1..]);
        let result = record(&mut self.site_chain, "effect.done", &[("command", "open"), ("key", &badge), ("status", "done")]);
        let records = (0..).zip([decision, result]).map(|(ordinal, body)| Record { index, ordinal, at, body }).collect();
        history.append(&site_group(), index, records);
        let copy = record(&mut self.chain, "access.granted", &fields);
        self.append(history, at, vec![copy]);
    }

    fn visit(&mut self, history: &History, at: Timestamp) {
        let id = instance(self.visit);
        self.visit += 1;
        let data = |len: usize| Value::object([("value", Value::from("x".repeat(len - 12)))]);
        let started = RecordBody::InstanceStarted {
            instance: id.clone(),
            flow: FlowKey { namespace: "spalla".into(), name: "visitor".into(), version: "1.0.0".into() },
            business_key: Some(format!("visit-{}", self.visit).into()),
            input: data(INPUT_LEN),
            by: Actor::from("user:anna@example.com"),
        };
        self.append(history, at, vec![started]);
        for line in 0..TRACE_LINES {
            let task = RecordBody::Task(TaskRecord {
                instance: id.clone(),
                reference: format!("/do/{}/prepareAccess/do/{}/grant", line / 8, line % 8).into(),
                name: "prepareAccess".into(),
                event: "completed".into(),
                data: data(TRACE_DATA_LEN),
            });
            let mut bodies = vec![task];
            if line < AUDIT_RECORDS {
                let record = self.chain.append(at, Actor::from("device:hq/reader-1"), "effect.done", id.as_str(), data(AUDIT_DATA_LEN));
                bodies.push(RecordBody::Audit(record));
            }
            self.append(history, at, bodies);
        }
        let ended =
            RecordBody::InstanceEnded { instance: id, status: InstanceStatus::Completed, output: data(45), problem: None, site: None };
        self.append(history, at, vec![ended]);
    }

    fn append(&mut self, history: &History, at: Timestamp, bodies: Vec<RecordBody>) {
        self.index += 1;
        let index = self.index;
        let records = (0..).zip(bodies).map(|(ordinal, body)| Record { index, ordinal, at, body }).collect();
        history.append(&GroupId::mesh(), index, records);
    }
}
