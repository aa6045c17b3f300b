//! The holders whose records are not as they should be: who is written next, and what needs a person.

use spalla_engine::provisioning::standing::{Phase, Standing, Urgency};
use spalla_engine::state::ledger::{Concern, Health, Holder, Status};
use spalla_shared::connector::OnDrift;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Longer than a late write keeps a removal in doubt, and short enough for an alarm within a minute.
const OVERDUE_MS: u64 = 50_000;
/// The pause after an attempt that has not settled a record doubles, from the first to the longest.
const RETRY_FIRST_MS: u64 = 1_000;
const RETRY_MAX_MS: u64 = 15 * 60_000;
/// The longest pause while access must end.
const URGENT_RETRY_MAX_MS: u64 = 2_000;
/// Between two reads while a late write may bring back what was taken away.
const DOUBT_PAUSE_MS: u64 = 200;
/// More than are written between two looks at the state.
const DUE_LEN_MAX: usize = 1_024;

#[derive(Default)]
pub(super) struct Backlog {
    open: BTreeMap<Holder, Item>,
}

struct Item {
    phase: Phase,
    /// When it got its phase.
    since: Timestamp,
    urgency: Option<Urgency>,
    /// Its last write is still what is wanted.
    is_sent: bool,
    /// It has been written, and waits until an earlier write counts as lost.
    is_in_doubt: bool,
    /// Its problem is not one of the system.
    is_missing: bool,
    attempts: u32,
    not_before: Timestamp,
    /// Why it could not be sent.
    problem: Option<Arc<str>>,
}

impl Backlog {
    pub fn holders(&self) -> impl Iterator<Item = &Holder> {
        self.open.keys()
    }

    pub fn update(&mut self, standing: &Standing, drift: OnDrift) {
        let before = self.open.remove(&standing.holder);
        let Some(phase) = standing.phase().filter(|phase| *phase < Phase::Confirmed) else { return };
        let (urgency, is_sent) = (standing.urgency(drift), standing.status().is_some());
        let is_in_doubt = standing.status() == Some(&Status::Unverified)
            && standing.known.as_ref().is_some_and(|(_, known)| standing.at < known.in_doubt_until);
        let is_missing = standing.known.as_ref().is_some_and(|(_, known)| known.status == Status::Missing);
        let mut item = Item {
            phase,
            since: standing.at,
            urgency,
            is_sent,
            is_in_doubt,
            is_missing,
            attempts: 0,
            not_before: standing.at,
            problem: None,
        };
        if let Some(before) = before {
            // A failure lasts until another attempt has succeeded.
            if (before.phase, phase, standing.status()) == (Phase::Failed, Phase::Pending, Some(&Status::Writing)) {
                item.phase = Phase::Failed;
            }
            if before.phase == item.phase {
                item.since = before.since;
            }
            // What is newly wanted does not wait for the pause after an earlier failure.
            if before.urgency == urgency && (is_sent || !before.is_sent) {
                (item.attempts, item.not_before, item.problem) = (before.attempts, before.not_before, before.problem);
            }
        }
        self.open.insert(standing.holder.clone(), item);
    }

    pub fn note_attempt(&mut self, holder: &Holder, now: Timestamp, problem: Option<Arc<str>>) {
        let Some(item) = self.open.get_mut(holder) else { return };
        let longest_ms = match item.is_withdrawal() {
            true if item.is_in_doubt && problem.is_none() => DOUBT_PAUSE_MS,
            true => URGENT_RETRY_MAX_MS,
            false => RETRY_MAX_MS,
        };
        item.not_before = now.plus((RETRY_FIRST_MS << item.attempts.min(20)).min(longest_ms));
        (item.attempts, item.problem) = (item.attempts.saturating_add(1), problem);
    }

    pub fn end_pauses(&mut self) {
        self.open.values_mut().for_each(|item| item.not_before = Timestamp::default());
    }

    /// The next ones that can be written now, the most urgent last. Among equals, whoever has waited longest is next.
    pub fn due(&self, now: Timestamp) -> Vec<Holder> {
        let due = self.open.iter().filter(|(_, item)| item.urgency.is_some() && item.not_before <= now);
        let mut due: Vec<_> = due.map(|(holder, item)| (item.urgency, item.not_before, holder)).collect();
        if due.len() > DUE_LEN_MAX {
            due.select_nth_unstable(DUE_LEN_MAX);
            due.truncate(DUE_LEN_MAX);
        }
        due.sort_unstable();
        due.into_iter().rev().map(|(.., holder)| holder.clone()).collect()
    }

    /// Whether a record would cause the concern if it had waited for long enough.
    pub fn may_become(&self, concern: Concern) -> bool {
        self.open.values().any(|item| match concern {
            Concern::Overdue => item.is_withdrawal(),
            Concern::Failed => matches!(item.phase, Phase::Failed | Phase::Pending),
            Concern::Drift => item.phase == Phase::Drifted,
        })
    }

    /// `outage`: why the system does not answer, and since when.
    pub fn health(&self, now: Timestamp, outage: Option<&(Arc<str>, Timestamp)>) -> Health {
        let is_long_down = outage.is_some_and(|(_, since)| now.since(*since) >= OVERDUE_MS);
        let concern = |(holder, item): (&Holder, &Item)| match (item.phase, now.since(item.since) >= OVERDUE_MS) {
            (Phase::Removing, true) if item.is_withdrawal() => Some(Concern::Overdue),
            (Phase::Failed, true) => Some(Concern::Failed),
            (Phase::Pending, true)
                if is_long_down || item.problem.is_some() || item.urgency != Some(Urgency::Later) && matches!(holder, Holder::Pass(_)) =>
            {
                Some(Concern::Failed)
            }
            (Phase::Drifted, is_old) if is_old || item.urgency.is_none() => Some(Concern::Drift),
            _ => None,
        };
        Health {
            problem: outage
                .map(|(problem, _)| problem)
                .or_else(|| self.open.values().filter(|item| !item.is_missing).find_map(|item| item.problem.as_ref()))
                .cloned(),
            concerns: self.open.iter().filter_map(concern).collect(),
            is_busy: self.open.values().any(|item| matches!(item.phase, Phase::Pending | Phase::Removing)),
        }
    }
}

impl Item {
    fn is_withdrawal(&self) -> bool {
        matches!(self.urgency, Some(Urgency::Removal | Urgency::Reduction))
    }
}
