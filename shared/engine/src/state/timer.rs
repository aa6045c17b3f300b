//! What happens at a certain time.

use super::civil_clock::CivilClock;
use super::watched_reading::WatchedCondition;
use serde::{Deserialize, Serialize};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{DeviceId, EffectId, GrantId, InstanceId, WorkItemId};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Timer {
    pub due: Timestamp,
    pub kind: TimerKind,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum TimerKind {
    /// A `wait`, or the delay of a retry. Resumes the token if its generation has not changed.
    Token {
        instance: InstanceId,
        token: u32,
        generation: u32,
    },
    /// The timeout of a flow, a task, or an attempt of a `try`.
    Timeout {
        instance: InstanceId,
        timeout: u32,
    },
    EffectDeadline {
        effect: EffectId,
    },
    /// The next start by `schedule.cron`, `every` or `after`.
    Schedule {
        /// Boxed to keep the enum small: few timers are of this kind.
        flow: Box<FlowKey>,
    },
    GrantExpiry {
        grant: GrantId,
    },
    /// A state that a flow wants to last has lasted, unless it has ended.
    ReadingLasted(Box<WatchedCondition>),
    /// A condition or a silence may have lasted for long enough, or an excursion may have no one who deals with it.
    MonitorDue {
        monitor: Arc<str>,
    },
    /// The end of the retention period of a visit.
    VisitRemoval {
        instance: InstanceId,
    },
    /// See [`Timing::next_at`](super::work_item::Timing::next_at).
    WorkItemDue {
        item: WorkItemId,
    },
    /// A booking begins or ends.
    PoolReview {
        pool: Arc<str>,
    },
    /// The end of a roll call that was not finished.
    RollCallExpiry,
    /// See [`Journey::due`](super::journey::Journey::due).
    VisitDue {
        visit: InstanceId,
    },
    /// An entry misses a target, or the time that it waits for has come.
    EntryDue {
        entry: InstanceId,
    },
    /// A question about an observation may be too old to act on.
    QuestionExpiry,
    /// The proposer of a staged deploy has sent nothing for too long.
    StagedDeployExpiry {
        id: Arc<str>,
    },
    /// The next change of the unlock schedule of a door, or the end of its hold.
    DoorUnlocking {
        door: DeviceId,
    },
    /// A door was forced, or has been open for too long.
    DoorAlarm {
        door: DeviceId,
    },
    /// The next command for the mode of a door may be sent.
    DoorModeResend {
        door: DeviceId,
    },
    /// A door may have been unconfirmed for long enough to tell a person.
    DoorModeReview,
    /// The mesh group has not answered a question about areas that span sites.
    AreaAnswerDue {
        question: Arc<str>,
    },
    /// An API token may be near its end.
    TokenReview,
    /// The last day of somebody may be over.
    LastDayReview,
    /// The building has not taken an emergency over from the mesh group yet.
    StandInReview {
        emergency: Arc<str>,
    },
    /// Certificates may expire soon.
    CertificateReview,
}

impl Timer {
    /// The log time at which it fires. What ends a validity is due at a time of day; all other timers measure durations.
    pub fn due_in_log(&self, clock: CivilClock) -> Timestamp {
        use TimerKind::{CertificateReview, EntryDue, GrantExpiry, LastDayReview, PoolReview, VisitDue, VisitRemoval, WorkItemDue};
        let is_date = matches!(
            self.kind,
            EntryDue { .. }
                | GrantExpiry { .. }
                | VisitDue { .. }
                | VisitRemoval { .. }
                | WorkItemDue { .. }
                | LastDayReview
                | CertificateReview
                | PoolReview { .. }
        );
        if is_date { clock.log_time(self.due) } else { self.due }
    }
}
