//! Passes access decisions to the drivers as they are applied, so that a reader can show them. Nothing else depends on this.

use spalla_consensus::RecordSink;
use spalla_drivers::Decision;
use spalla_engine::record::{Record, RecordBody};
use spalla_engine::state::audit::AuditChain;
use spalla_engine::state::incarnation::SwitchPoint;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{DeviceId, GroupId};
use tokio::sync::broadcast;

/// A bus that is further behind misses the oldest.
const QUEUE_LEN_MAX: usize = 256;

#[derive(Clone)]
pub struct Decisions(broadcast::Sender<Decision>);

impl Default for Decisions {
    fn default() -> Self {
        Self(broadcast::Sender::new(QUEUE_LEN_MAX))
    }
}

impl Decisions {
    pub fn subscribe(&self) -> broadcast::Receiver<Decision> {
        self.0.subscribe()
    }

    /// A sink that gives all records to `next`.
    pub fn before<S: RecordSink>(&self, next: S) -> impl RecordSink + use<S> {
        Tap { decisions: self.0.clone(), next }
    }
}

struct Tap<S> {
    decisions: broadcast::Sender<Decision>,
    next: S,
}

impl<S: RecordSink> RecordSink for Tap<S> {
    fn append(&self, group: &GroupId, index: u64, records: Vec<Record>) {
        records.iter().filter_map(decision).for_each(|decision| _ = self.decisions.send(decision));
        self.next.append(group, index, records);
    }

    fn snapshot_installed(&self, group: &GroupId, index: u64, audit: &AuditChain, switch_point: Option<SwitchPoint>) {
        self.next.snapshot_installed(group, index, audit, switch_point);
    }

    fn flush(&self, group: &GroupId, index: u64) -> Result<(), String> {
        self.next.flush(group, index)
    }
}

fn decision(record: &Record) -> Option<Decision> {
    let RecordBody::Audit(audit) = &record.body else { return None };
    let is_granted = match AuditAction::parse(&audit.action)? {
        AuditAction::AccessGranted => true,
        AuditAction::AccessDenied => false,
        _ => return None,
    };
    // The mesh group repeats the decisions of sites.
    let reader = audit.data.get("reader")?.as_str().filter(|_| audit.data.get("decidedBy").is_none())?;
    Some(Decision { reader: DeviceId::new(reader), is_granted })
}
