//! A single group in memory: its state, its clock and everything that its log entries produced. Every change goes through `engine::apply`.

use crate::command::{Command, Entry};
use crate::monitors::queries::LiveReadings;
use crate::record::{InstanceStatus, Record, RecordBody};
use crate::state::Flow;
use crate::state::instance::Instance;
use crate::state::interests::is_lifecycle_event;
use crate::{ApplyOutput, State, apply};
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::{Event, TELEMETRY};
use spalla_shared::flow::Checked;
use spalla_shared::id::{DeviceId, GroupId, InstanceId};
use spalla_shared::resource::monitor::Series;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Maximum number of consecutive `ResumeYielded` entries, which run 256 steps each. A flow that needs more has an endless loop.
pub const CONTINUES_MAX: usize = 4_096;

#[derive(Clone, Debug)]
pub struct World {
    pub state: State,
    pub at: Timestamp,
    /// All log entries, in order.
    pub log: Vec<Entry>,
    pub records: Vec<Record>,
    /// Events that flows emitted, in order.
    pub emitted: Vec<Event>,
    outbox_seen: u64,
    /// The last reading of each property, as a gateway has it. It stays current until its device disconnects.
    readings: LiveReadings,
}

/// A flow runs in a loop without ever waiting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("loop limit reached: a flow ran {CONTINUES_MAX} log entries without a wait; add a `wait` or `listen` inside the loop")]
pub struct LoopLimitExceeded;

/// The result of an instance that has ended.
#[derive(Clone, Debug, PartialEq)]
pub struct InstanceResult {
    pub status: InstanceStatus,
    pub output: Value,
    pub problem: Option<Value>,
}

impl World {
    pub fn new(at: Timestamp) -> Self {
        // As in a mesh whose gateways all run this build.
        let mut state = State::new(GroupId::mesh());
        state.semantics = spalla_shared::semantics::VERSION;
        state.clock = at;
        Self { state, at, log: Vec::new(), records: Vec::new(), emitted: Vec::new(), outbox_seen: 0, readings: LiveReadings::new() }
    }

    /// Adds settings without validating them. Those that the world has already stay.
    pub fn add_missing_settings(&mut self, all: impl IntoIterator<Item = spalla_shared::resource::FlowSettings>) {
        for settings in all {
            self.state.settings.entry(settings.name().into()).or_insert(settings);
        }
    }

    /// Lets the flows run as at this site.
    pub fn move_to_site(&mut self, site: &spalla_shared::id::SiteId) {
        self.state.group = GroupId::flow_test_at(site);
    }

    /// A world with these flows. They run only when they are started, and the caller answers their function calls. Returns an error if a
    /// flow occurs twice.
    pub fn of_flows(at: Timestamp, flows: &[Checked]) -> Result<Self, String> {
        let mut world = Self::new(at);
        for checked in flows {
            let plan = &checked.plan;
            let flow = Flow { document: checked.document.clone(), hash: plan.hash.clone(), deployed_at: at, enabled: true, source: None };
            if world.state.flows.insert(plan.key.clone(), flow).is_some() {
                return Err(format!("the flow {} occurs twice", plan.key));
            }
        }
        world.state.rebuild_plans(spalla_shared::semantics::VERSION)?;
        for plan in world.state.plans.values_mut() {
            Arc::make_mut(plan).enable_simulation();
        }
        Ok(world)
    }

    /// Appends a command to the log and applies it, at the current time.
    pub fn apply(&mut self, command: Command) -> ApplyOutput {
        let entry = Entry { index: self.state.applied.saturating_add(1), at: self.at, command };
        let applied = apply(&mut self.state, &entry);
        self.collect_outputs(&entry, &applied);
        let device = self.record_reading(&entry.command);
        self.log.push(entry);
        if let Some(device) = device {
            self.report_readings(&device);
        }
        applied
    }

    /// Returns the device whose readings the command changes.
    fn record_reading(&mut self, command: &Command) -> Option<DeviceId> {
        match command {
            Command::Event { event, .. } => {
                let series = Series { device: event.source_device()?, property: event.kind.strip_prefix(TELEMETRY)?.into() };
                self.readings.insert(series.clone(), event.data.get("value").cloned().unwrap_or_default());
                Some(series.device)
            }
            Command::DeviceConnection { device, online: false, .. } => {
                self.readings.retain(|series, _| series.device != *device);
                Some(device.clone())
            }
            _ => None,
        }
    }

    /// Does what a gateway does for the monitors that name the device. The others wait, so that a scenario need not play all sensors.
    fn report_readings(&mut self, device: &DeviceId) {
        let concerned = self.state.all_monitors().filter(|monitor| monitor.when.iter().any(|row| row.device == *device));
        let reports: Vec<_> = concerned.filter_map(|monitor| self.state.monitor_report(monitor, &self.readings, self.at)).collect();
        if !reports.is_empty() {
            self.apply(Command::ReportReadings { reports });
        }
    }

    fn collect_outputs(&mut self, entry: &Entry, applied: &ApplyOutput) {
        self.records.extend(applied.records.iter().cloned());
        let own = match &entry.command {
            Command::Event { event, .. } => Some((&event.source, &event.id)),
            _ => None,
        };
        let seen = self.outbox_seen;
        let new = self.state.outbox.items.iter().rev().take_while(|item| item.seq > seen);
        let emitted = |event: &Event| !is_lifecycle_event(&event.kind) && own != Some((&event.source, &event.id));
        let mut emitted: Vec<Event> =
            new.filter(|item| item.class != OutboxClass::Audit && emitted(&item.event)).map(|item| item.event.clone()).collect();
        emitted.reverse();
        self.emitted.extend(emitted);
        self.outbox_seen = self.state.outbox.newest_seq;
    }

    /// Continues all flows until each of them waits.
    pub fn run_until_idle(&mut self) -> Result<(), LoopLimitExceeded> {
        for _ in 0..CONTINUES_MAX {
            if self.state.ready.is_empty() {
                return Ok(());
            }
            self.apply(Command::ResumeYielded);
        }
        Err(LoopLimitExceeded)
    }

    /// Advances the clock to `at` and fires the timers that are due. The clock never goes back.
    pub fn advance_to(&mut self, at: Timestamp) {
        self.at = self.at.max(at);
        self.apply(Command::TimersDue);
    }

    /// The result of an instance; `None` while it runs.
    pub fn result(&self, id: &InstanceId) -> Option<InstanceResult> {
        self.records.iter().find_map(|record| match &record.body {
            RecordBody::InstanceEnded { instance, status, output, problem, .. } if instance == id => {
                Some(InstanceResult { status: *status, output: output.clone(), problem: problem.clone() })
            }
            _ => None,
        })
    }

    pub fn instance(&self, id: &InstanceId) -> Option<&Instance> {
        self.state.instances.get(id).map(|instance| &**instance)
    }
}
