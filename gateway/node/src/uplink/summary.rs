//! Builds the summary of this gateway's site from the applied state and telemetry. A summary gets a new number only when its
//! content has changed.

use super::{Now, Timings};
use crate::devices::telemetry::{Quality, Telemetry};
use crate::gravest_emergency;
use crate::ingress::log_offset::offset_between;
use crate::mode_report;
use crate::open_alarms;
use crate::problem_list::ProblemList;
use async_trait::async_trait;
use parking_lot::Mutex;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::doors::modes::summary::locked_since;
use spalla_engine::emergencies::people_inside::Known;
use spalla_engine::record::InstanceStatus;
use spalla_shared::cloud_messages::{Aggregate, AlarmReport, Doors, ModeReport, SiteSummary};
use spalla_shared::health::Problem;
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Length of the aggregation windows of sensors. Windows are aligned to it, so that they change once per window and not with every reading.
const WINDOW_MS: i64 = 60_000;
/// Most sensors per site, whose message then stays below 128 KiB at about 120 bytes each. Further ones, in order of their names, are
/// omitted.
const SENSORS_MAX: usize = 1000;
/// The most severe problems that a summary has, at up to 2 KB each.
const PROBLEMS_MAX: usize = 30;
/// In a lockdown or a fire release, an unchanged summary is repeated this often, so that the cloud soon notices that it is out of date.
const EMERGENCY_INTERVAL: Duration = Duration::from_secs(30);

/// The local data of a site that is not part of the replicated state.
pub trait SummarySource: Send + Sync + 'static {
    /// Aggregates by `device/property` of the readings in `from..to`.
    fn sensors(&self, from: Timestamp, to: Timestamp) -> BTreeMap<String, Aggregate>;
    fn counts(&self, now: Timestamp) -> LocalCounts;
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LocalCounts {
    /// People inside: as many as the site's counters report, or as many as doors and reception know, if these are more.
    pub occupancy: i64,
    /// Start of the lockdown of the whole building, if there is one.
    pub locked_since: Option<Timestamp>,
    pub modes: Option<ModeReport>,
    pub alarms: Option<AlarmReport>,
    pub doors: Doors,
    pub devices_live: u32,
    pub devices_stale: u32,
    pub problems: Option<Vec<Problem>>,
}

/// Fetches the summaries of the other sites from their gateways. Sites that do not answer are omitted.
#[async_trait]
pub trait PeerSummaries: Send + Sync + 'static {
    async fn collect(&self) -> Vec<SiteSummary>;
}

/// The summaries of all sites. If two gateways of a site send one, that of the lower node id counts.
pub async fn collect_summaries(own: Arc<SummaryBuilder>, peers: Arc<dyn PeerSummaries>, timeout: Duration) -> Vec<SiteSummary> {
    let mut summaries = tokio::time::timeout(timeout, peers.collect()).await.unwrap_or_default();
    summaries.push(own.current());
    summaries.sort_by(|one, other| (&one.site, one.node).cmp(&(&other.site, other.node)));
    summaries.dedup_by(|next, first| next.site == first.site);
    summaries
}

/// Builds the summary of this gateway's site. Also answers the requests of other gateways.
pub struct SummaryBuilder {
    group: GroupRef,
    site: SiteId,
    source: Arc<dyn SummarySource>,
    now: Now,
    timings: Timings,
    last_summary: Mutex<LastSummary>,
}

#[derive(Default)]
struct LastSummary {
    summary: Option<SiteSummary>,
    built_at: Option<Instant>,
    /// Our clock minus the timestamp of the newest entry, measured when the entry was applied.
    skew_ms: i64,
}

impl SummaryBuilder {
    pub fn new(group: GroupRef, site: SiteId, source: Arc<dyn SummarySource>, now: Now, timings: Timings) -> Self {
        Self { group, site, source, now, timings, last_summary: Mutex::new(LastSummary::default()) }
    }

    /// The current summary. Returns the previous one, with current sensors, unless its other content has changed and it is old enough, or it
    /// is too old. A change of the door modes or the alarms always counts at once.
    pub fn current(&self) -> SiteSummary {
        let node = self.group.node();
        let now = (self.now)();
        let to = now.millis().div_euclid(WINDOW_MS).saturating_mul(WINDOW_MS);
        let sensors = self.source.sensors(Timestamp(to.saturating_sub(WINDOW_MS)), Timestamp(to));
        let counts = self.source.counts(now);

        let mut last_summary = self.last_summary.lock();
        let skew_ms = last_summary.skew_ms;
        let mut summary = {
            let state = self.group.state().read();
            summary_from_state(&state, node, &self.site, counts)
        };
        let sensors = sensors.into_iter().take(SENSORS_MAX).collect();
        summary.at = now;
        summary.clock_skew_ms = skew_ms;

        let age = last_summary.built_at.map(|built_at| built_at.elapsed());
        let is_emergency = summary.modes.as_ref().is_some_and(ModeReport::is_in_force);
        let age_max = self.timings.summary_interval_max.min(if is_emergency { EMERGENCY_INTERVAL } else { Duration::MAX });
        if let (Some(last), Some(age)) = (&last_summary.summary, age)
            && (last.boot, last.locked_since, &last.modes) == (summary.boot, summary.locked_since, &summary.modes)
            && last.alarms == summary.alarms
            && (age < self.timings.summary_interval_min || (is_unchanged(last, &summary) && age < age_max))
        {
            return SiteSummary { sensors, ..last.clone() };
        }
        summary.seq = last_summary.summary.as_ref().filter(|last| last.boot == summary.boot).map_or(1, |last| last.seq + 1);
        last_summary.summary = Some(summary.clone());
        last_summary.built_at = Some(Instant::now());
        SiteSummary { sensors, ..summary }
    }

    /// Measures the clock skew. Call it immediately after an entry was applied, because only then the entry's timestamp is current.
    pub fn measure_skew(&self) {
        let clock = self.group.state().read().log_time();
        self.last_summary.lock().skew_ms = (self.now)().millis().saturating_sub(clock.millis());
    }
}

/// The part of the summary that comes from the state. Flows and work items belong to the group and are the same in the summary of
/// every site.
fn summary_from_state(state: &State, node: NodeId, site: &SiteId, counts: LocalCounts) -> SiteSummary {
    let to_u32 = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    let with_incident = to_u32(state.count_incidents());
    let is_open = |status: InstanceStatus| matches!(status, InstanceStatus::Running | InstanceStatus::Suspended);
    SiteSummary {
        site: site.as_str().into(),
        title: state.declared_site(site.as_str()).map(|site| site.title.to_string()).unwrap_or_default(),
        organisation_title: state.organisation_title().unwrap_or_default().to_owned(),
        node,
        boot: state.started_gateway(&node).map_or(0, |node| node.boot),
        occupancy: counts.occupancy,
        locked_since: counts.locked_since,
        modes: counts.modes,
        alarms: counts.alarms,
        problems: counts.problems,
        devices_live: counts.devices_live,
        devices_stale: counts.devices_stale,
        instances_running: to_u32(state.open_instances().filter(|instance| is_open(instance.status)).count()),
        instances_with_incident: with_incident,
        work_items_open: to_u32(state.open_work_items().len()),
        oldest_work_item_at: state.open_work_items().map(|item| item.created_at).min(),
        // Everything that needs attention: instances with an incident, and doors that are forced or held open.
        alarms_open: with_incident.saturating_add(counts.doors.forced).saturating_add(counts.doors.held),
        doors: counts.doors,
        outbox_depth: state.cloud_backlog() as u64,
        ..SiteSummary::default()
    }
}

/// Compares two summaries without the values that change by themselves. The outbox depth is compared in thousands, because it
/// changes with every batch.
fn is_unchanged(one: &SiteSummary, other: &SiteSummary) -> bool {
    let stable_part = |summary: &SiteSummary| SiteSummary {
        at: Timestamp::default(),
        seq: 0,
        clock_skew_ms: summary.clock_skew_ms / 1000,
        outbox_depth: summary.outbox_depth / 1000,
        ..summary.clone()
    };
    stable_part(one) == stable_part(other)
}

/// The device counts of a site from its current readings.
///
/// The following properties are counted for every profile: `open` (true) or `contact` (`"open"`), `forced` and `held` (true) of
/// doors, and `occupancy` (people) of counters. Only live readings count: a contact that stopped reporting is not an open door.
pub struct TelemetrySource {
    /// The mesh group and the group of the site.
    pub groups: [GroupRef; 2],
    pub site: SiteId,
    pub telemetry: Arc<Telemetry>,
    pub problems: ProblemList,
}

impl SummarySource for TelemetrySource {
    fn sensors(&self, from: Timestamp, to: Timestamp) -> BTreeMap<String, Aggregate> {
        self.telemetry.summary_window(from, to)
    }

    fn counts(&self, now: Timestamp) -> LocalCounts {
        let mut counts = LocalCounts::default();
        {
            let state = self.groups[0].state().read();
            for device in state.devices_at(&self.site) {
                let counter = if device.attached.is_some() { &mut counts.devices_live } else { &mut counts.devices_stale };
                *counter = counter.saturating_add(1);
            }
        }
        counts.locked_since = locked_since(&self.groups[1].state().read());
        let is_here = |problem: &Problem| problem.site.as_ref().is_none_or(|site| *site == self.site);
        counts.problems = self.problems.latest().map(|all| all.into_iter().filter(is_here).take(PROBLEMS_MAX).collect());
        let emergency = gravest_emergency::report(&self.groups, &self.site);
        counts.modes = mode_report::of(&self.groups[1]).map(|modes| ModeReport { emergency, ..modes });
        counts.alarms = open_alarms::report(&self.groups, &self.site, now);
        for view in self.telemetry.snapshot(now).into_values() {
            let live =
                |name: &str| view.properties.get(name).filter(|reading| reading.quality == Quality::Live).map(|reading| &reading.value);
            let is_set = |name: &str| live(name).is_some_and(|value| value.as_bool() == Some(true) || value.as_str() == Some("open"));
            counts.doors.open += u32::from(is_set("open") || is_set("contact"));
            counts.doors.forced += u32::from(is_set("forced"));
            counts.doors.held += u32::from(is_set("held"));
            counts.occupancy = counts.occupancy.saturating_add(live("occupancy").and_then(Value::as_i64).unwrap_or(0));
        }
        let [mesh, local] = self.groups.each_ref().map(|group| Known::of(&group.state().read(), &self.site));
        let offset = offset_between(&self.groups[1], &self.groups[0]);
        let known = i64::try_from(mesh.merge(local, offset).people_at(&self.site).count()).unwrap_or(i64::MAX);
        counts.occupancy = counts.occupancy.max(known);
        counts
    }
}
