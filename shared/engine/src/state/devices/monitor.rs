//! What the group of a building knows about the readings of its monitors, and their open excursions.

use serde::{Deserialize, Serialize};
use spalla_shared::id::{InstanceId, WorkItemId};
use spalla_shared::resource::monitor::Series;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Times are log times.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MonitorState {
    /// One for each comparison. Empty from a change of the comparisons until the next report.
    pub readings: Vec<KnownReading>,
    pub reported_at: Timestamp,
    /// Since when the last known values meet the condition.
    pub holds_since: Option<Timestamp>,
    pub excursions: BTreeMap<Cause, Excursion>,
    /// When its timer is due.
    pub due: Option<Timestamp>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct KnownReading {
    /// The last reported value. Null: there has been none.
    pub value: Value,
    /// Since when it is unknown or stale.
    pub silent_since: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Cause {
    /// The condition has held for long enough.
    Condition,
    /// A reading has been unknown for too long.
    Silence,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Excursion {
    pub id: Arc<str>,
    /// When the condition or the silence began.
    pub since: Timestamp,
    /// How often it was raised.
    pub raised: u32,
    /// When somebody was last found dealing with it.
    pub attended_at: Timestamp,
    /// Those that it started when it was last raised.
    pub instances: Vec<InstanceId>,
    /// Given to the team directly, because no flow has started or its flow has stopped.
    pub work_item: Option<WorkItemId>,
}

/// The current readings of a monitor. One that is left out is unknown or stale.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MonitorReport {
    pub monitor: Arc<str>,
    pub readings: Vec<(Series, Value)>,
}

/// The hash of the readings that one gateway has kept for its building on one day.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DaySeal {
    /// `2027-01-05`, in UTC.
    pub day: Arc<str>,
    pub gateway: spalla_shared::id::NodeId,
    pub readings: u32,
    /// SHA-256, lower-case hex.
    pub hash: Arc<str>,
}

impl Cause {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Condition => "condition",
            Self::Silence => "silence",
        }
    }
}

impl MonitorState {
    /// Since when the reading that has been silent longest is so.
    pub fn silent_since(&self) -> Option<Timestamp> {
        self.readings.iter().filter_map(|reading| reading.silent_since).min()
    }
}
