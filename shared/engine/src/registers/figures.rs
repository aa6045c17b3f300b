//! Counts and times of entries. They are computed from the stored stages for each question, so there is no counter that can drift.

use crate::state::register::RegisterEntry;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The entries that one figure is about.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Sample {
    pub count: usize,
    pub late: usize,
    durations_ms: Vec<u64>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Tally {
    pub whole: Sample,
    pub open: usize,
    pub abandoned: usize,
    pub stages: BTreeMap<Arc<str>, Sample>,
    pub days: BTreeMap<String, Sample>,
    pub groups: BTreeMap<String, Sample>,
}

impl Sample {
    /// By nearest rank, so the result is the time of a real entry.
    pub fn percentile_ms(&mut self, percent: usize) -> Option<u64> {
        let rank = (self.durations_ms.len() * percent).div_ceil(100).checked_sub(1)?;
        Some(*self.durations_ms.select_nth_unstable(rank).1)
    }

    fn add(&mut self, duration_ms: Option<u64>, is_late: bool) {
        self.count += 1;
        self.late += usize::from(is_late);
        self.durations_ms.extend(duration_ms);
    }
}

impl Tally {
    /// An entry that was in a stage several times counts once there, with the sum of its times.
    pub fn add(&mut self, entry: &RegisterEntry, day: String, group: String, now: Timestamp) {
        let is_completed = entry.outcome() == Some("completed");
        self.open += usize::from(entry.closed.is_none());
        self.abandoned += usize::from(entry.closed.is_some() && !is_completed);
        let duration_ms = if is_completed { entry.duration_ms() } else { None };
        let is_late = entry.has_missed_a_target(now);
        for sample in [&mut self.whole, self.days.entry(day).or_default(), self.groups.entry(group).or_default()] {
            sample.add(duration_ms, is_late);
        }
        let mut stages: BTreeMap<&Arc<str>, (Option<u64>, bool)> = BTreeMap::new();
        for (index, stay) in entry.stays.iter().enumerate() {
            // An entry that is given up has not finished its last stage.
            let is_finished = is_completed || entry.is_refused || index + 1 < entry.stays.len();
            let stay_ms = if is_finished { stay.left_at.map(|left_at| left_at.since(stay.entered_at)) } else { None };
            let (total_ms, is_late) = stages.entry(&stay.stage).or_insert((Some(0), false));
            *total_ms = total_ms.zip(stay_ms).map(|(total, stay)| total + stay);
            *is_late |= stay.is_late(now);
        }
        for (stage, (duration_ms, is_late)) in stages {
            self.stages.entry(stage.clone()).or_default().add(duration_ms, is_late);
        }
    }
}
