//! The loop for one system: finds what has changed, starts writes and comparisons, and pauses while the system does not answer.

use super::backlog::Backlog;
use super::comparison::{compare, inspect};
use super::session::{Interrupted, Session, deadline};
use super::survey::{CHUNK_LEN, Survey};
use super::write::write;
use spalla_engine::command::LedgerCommand;
use spalla_engine::provisioning::standing::Standing;
use spalla_engine::state::ledger::{Concern, Holder};
use spalla_shared::connector::OnDrift;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::{JoinError, JoinSet};
use tokio::time::Instant;

/// Between two looks at the state.
pub(super) const TICK: Duration = Duration::from_millis(200);
/// Between two reads of watched records. They take turns, so that their number adds no load.
const WATCH_PAUSE: Duration = Duration::from_secs(1);
/// Between two reads that ask whether the system is back. No removal pauses for longer, so all of them are due by then.
const PROBE_PAUSE: Duration = Duration::from_secs(2);
const COMPARISON_INTERVAL_MS: u64 = 60 * 60_000;
const FAILED_COMPARISON_INTERVAL_MS: u64 = 5 * 60_000;
/// Passes are looked at this often even if no log moves: the offline lease ends without an entry.
const PASS_INTERVAL_MS: u64 = 10_000;
/// For this long, a new leader keeps the concerns of the former one: it does not know yet how long its records have waited.
const TAKEOVER: Duration = Duration::from_secs(60);

struct Reconciler {
    session: Arc<Session>,
    started: Instant,
    backlog: Backlog,
    /// The next one last.
    queue: Vec<Holder>,
    jobs: JoinSet<Done>,
    jobs_max: usize,
    writing: BTreeSet<Holder>,
    is_comparing: bool,
    /// The last comparison began before its time. If it fails too, the next one waits: it may be what overloads the system.
    was_early: bool,
    /// When the next watched record is read. `None` during a read.
    watch_at: Option<Instant>,
    last_watched: u64,
    /// Why the system does not answer, and since when. Only a probe is sent meanwhile.
    outage: Option<(Arc<str>, Timestamp)>,
    seen: Seen,
}

/// What the backlog is based on.
#[derive(Default)]
struct Seen {
    /// Indexes of what can change the record of anybody: declarations, blocks, and the ledger.
    general: Option<[u64; 3]>,
    request: Option<u64>,
    /// Of both groups.
    applied: [u64; 2],
    at: Timestamp,
    /// When the first record of somebody without a grant changes by itself, and the first of the others.
    rules_change_at: Timestamp,
    grants_change_at: Timestamp,
    grantees: BTreeSet<Holder>,
    /// Written or read back since the last look.
    written: BTreeSet<Holder>,
    /// Not read since the last general change.
    unread: VecDeque<Holder>,
    /// The records that a late write may still change, by their id.
    watched: BTreeMap<u64, Holder>,
    drift: OnDrift,
}

enum Done {
    Write(Holder, Result<(), Interrupted>),
    Probe(Result<(), Interrupted>),
    Comparison,
    Watch(Holder),
}

/// Runs until dropped.
pub(super) async fn run(session: Arc<Session>) {
    let mut reconciler = Reconciler {
        session,
        started: Instant::now(),
        backlog: Backlog::default(),
        queue: Vec::new(),
        jobs: JoinSet::new(),
        jobs_max: 1,
        writing: BTreeSet::new(),
        is_comparing: false,
        was_early: false,
        watch_at: Some(Instant::now()),
        last_watched: 0,
        outage: None,
        seen: Seen::default(),
    };
    loop {
        reconciler.look().await;
        reconciler.report_health().await;
        reconciler.start_comparison();
        reconciler.start_watch();
        reconciler.work_for(TICK).await;
    }
}

/// The result of a task, unless it was aborted. Its panic becomes that of the caller, which stops the gateway.
pub(super) fn joined<T>(result: Result<T, JoinError>) -> Option<T> {
    match result.map_err(JoinError::try_into_panic) {
        Ok(done) => Some(done),
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        Err(Err(_)) => None,
    }
}

impl Seen {
    fn note(&mut self, standing: &Standing, backlog: &mut Backlog) {
        if standing.has_grant {
            self.grantees.insert(standing.holder.clone());
        }
        if let Some((id, _)) = standing.known.as_ref().filter(|(_, known)| known.is_watched(standing.at)) {
            self.watched.insert(*id, standing.holder.clone());
        }
        let next = if standing.has_grant { &mut self.grants_change_at } else { &mut self.rules_change_at };
        *next = standing.wanted.changes_at.unwrap_or(Timestamp::MAX).min(*next);
        backlog.update(standing, self.drift);
    }
}

impl Reconciler {
    /// Reads leavers and holders of grants. All others become unread if something has changed that can concern them.
    async fn look(&mut self) {
        let Self { session, backlog, seen, jobs_max, .. } = self;
        let groups = session.groups();
        let log_time = groups.site.now();
        let now = groups.site.state().read().time_of_day_at(log_time);
        let applied = [groups.site.applied_index(), groups.mesh.applied_index()];
        let has_gone_back = now < seen.at;
        let due_at = seen.rules_change_at.min(seen.grants_change_at).min(seen.at.plus(PASS_INTERVAL_MS));
        if applied == seen.applied && now < due_at && seen.written.is_empty() {
            return;
        }
        let (review_index, request) = session.ledger(|ledger| (ledger.review_index, ledger.request));
        let general = {
            let state = groups.site.state().read();
            [state.declarations_index(), state.blocks_changed_index(), review_index]
        };
        let Ok(mut survey) = session.survey() else { return };
        let connection = survey.system().connection.clone();
        *jobs_max = groups.site.state().read().connector(&connection.connector).map_or(1, |connector| connector.limits.concurrent as usize);
        if std::mem::replace(&mut seen.request, request) < request {
            backlog.end_pauses();
        }
        let mut holders = std::mem::replace(&mut seen.grantees, survey.grantees());
        holders.extend(seen.grantees.iter().cloned().chain(std::mem::take(&mut seen.written)));
        if seen.general.replace(general) != Some(general) || seen.rules_change_at <= now || has_gone_back {
            holders.extend(survey.leavers());
            let mut all = survey.everybody();
            all.extend(backlog.holders().cloned());
            // It continues where it was, so that frequent changes leave no one out.
            let rest = seen.unread.front().map(|next| all.split_off(next)).unwrap_or_default();
            seen.unread = rest.into_iter().chain(all).collect();
            seen.rules_change_at = Timestamp::MAX;
        }
        (seen.applied, seen.at, seen.grants_change_at) = (applied, now, Timestamp::MAX);
        seen.drift = connection.access.as_ref().map(|access| access.drift).unwrap_or_default();
        survey.for_each(holders, |standing| seen.note(&standing, backlog)).await;
    }

    fn read_chunk(&mut self, survey: &mut Survey<'_>) {
        for _ in 0..CHUNK_LEN {
            let Some(holder) = self.seen.unread.pop_front() else { break };
            self.seen.note(&survey.of(holder), &mut self.backlog);
        }
        if self.seen.unread.is_empty() {
            self.fill_queue();
        }
    }

    async fn report_health(&mut self) {
        let mut health = self.backlog.health(self.session.groups().site.now(), self.outage.as_ref());
        let is_changed = self.session.ledger(|ledger| {
            let is_suspect = ledger.comparison.as_ref().is_some_and(|found| found.surplus > 0 || found.problem.is_some());
            health.concerns.extend(is_suspect.then_some(Concern::Drift));
            if self.started.elapsed() < TAKEOVER {
                health.concerns.extend(
                    ledger.health.concerns.iter().filter(|concern| !self.seen.unread.is_empty() || self.backlog.may_become(**concern)),
                );
            }
            ledger.health != health
        });
        if is_changed && let Err(error) = self.session.commit(LedgerCommand::Health(health)).await {
            tracing::debug!(%error, "cannot record the health of an access control system yet");
        }
    }

    fn start_comparison(&mut self) {
        let now = self.session.groups().site.now();
        let is_due = self.session.ledger(|ledger| {
            ledger.request.is_some()
                || ledger.comparison.as_ref().is_none_or(|last| {
                    now.since(last.at) >= if last.problem.is_some() { FAILED_COMPARISON_INTERVAL_MS } else { COMPARISON_INTERVAL_MS }
                })
        });
        let failed_at = self.session.ledger(|ledger| ledger.comparison.as_ref().filter(|last| last.problem.is_some()).map(|last| last.at));
        let has_recovered = !self.was_early && failed_at.is_some() && self.session.recovered_at() > failed_at;
        if (is_due || has_recovered) && !self.is_comparing && self.outage.is_none() {
            (self.is_comparing, self.was_early) = (true, !is_due);
            let session = self.session.clone();
            self.jobs.spawn(async move {
                compare(&session).await;
                Done::Comparison
            });
        }
    }

    /// Reads one record that a late write may have changed after its confirmation.
    fn start_watch(&mut self) {
        if self.outage.is_some() || self.watch_at.is_none_or(|at| Instant::now() < at) {
            return;
        }
        let watched = &self.seen.watched;
        let next = watched.range(self.last_watched.saturating_add(1)..).next().or_else(|| watched.first_key_value());
        let Some((id, holder)) = next.map(|(id, holder)| (*id, holder.clone())) else { return };
        // The look after the read enters it again, unless its time is over.
        self.seen.watched.remove(&id);
        (self.watch_at, self.last_watched) = (None, id);
        let session = self.session.clone();
        let read = async move {
            let store = session.store()?;
            inspect(&session, &*store, id, None).await
        };
        self.jobs.spawn(async move {
            if let Err(error) = read.await {
                tracing::debug!(%error, id, "cannot read a watched record; it is read again");
            }
            Done::Watch(holder)
        });
    }

    fn fill_queue(&mut self) {
        self.queue = if self.outage.is_none() { self.backlog.due(self.session.groups().site.now()) } else { Vec::new() };
        self.queue.retain(|holder| !self.writing.contains(holder));
    }

    /// Unread holders are read between the starts of writes, so that a removal never waits for them.
    async fn work_for(&mut self, time: Duration) {
        let session = self.session.clone();
        let mut survey = if self.seen.unread.is_empty() { None } else { session.survey().ok() };
        self.fill_queue();
        let end = Instant::now() + time;
        while Instant::now() < end {
            // A comparison never takes the last place: it can run for minutes.
            while (self.jobs.len() < self.jobs_max || self.writing.is_empty())
                && let Some(holder) = self.queue.pop()
            {
                self.writing.insert(holder.clone());
                let session = self.session.clone();
                self.jobs.spawn(async move {
                    let result = write(&session, &holder).await;
                    Done::Write(holder, result)
                });
            }
            if let Some(survey) = survey.as_mut().filter(|_| !self.seen.unread.is_empty()) {
                self.read_chunk(survey);
                tokio::task::yield_now().await;
                while let Some(done) = self.jobs.try_join_next().and_then(joined) {
                    self.finish(done);
                }
                continue;
            }
            tokio::select! {
                biased;
                () = tokio::time::sleep_until(end) => return,
                Some(done) = self.jobs.join_next() => if let Some(done) = joined(done) { self.finish(done) },
            }
        }
    }

    fn finish(&mut self, done: Done) {
        let now = self.session.groups().site.now();
        match done {
            Done::Comparison => self.is_comparing = false,
            Done::Watch(holder) => {
                self.watch_at = Some(Instant::now() + WATCH_PAUSE);
                self.seen.written.insert(holder);
            }
            Done::Probe(Ok(())) => self.outage = None,
            Done::Probe(Err(error)) => {
                self.outage = self.outage.take().map(|(_, since)| (error.to_string().into(), since));
                self.start_probe();
            }
            Done::Write(holder, result) => {
                if let (Err(Interrupted::System(problem)), None) = (&result, &self.outage) {
                    tracing::warn!(%problem, "cannot write to an access control system");
                    self.outage = Some((problem.clone(), now));
                    self.queue.clear();
                    self.start_probe();
                }
                let problem =
                    if let Err(Interrupted::System(problem) | Interrupted::Record(problem)) = result { Some(problem) } else { None };
                self.backlog.note_attempt(&holder, now, problem);
                self.writing.remove(&holder);
                self.seen.written.insert(holder);
            }
        }
    }

    /// It reads the last id of the range, which is used last: one record that cannot be read must not stop all others.
    fn start_probe(&mut self) {
        let session = self.session.clone();
        let probe = async move {
            tokio::time::sleep(PROBE_PAUSE).await;
            let id = session.ids().map_or_else(|| session.ledger(|ledger| ledger.last_id), |range| range.to);
            let store = session.store()?;
            store.read(id, deadline()).await.map(drop).map_err(Interrupted::from)
        };
        self.jobs.spawn(async move { Done::Probe(probe.await) });
    }
}
