//! Reads the feeds of connections: one task at the leader of the mesh group. What a page has changed and where the feed continues are one
//! log entry, so a new leader continues where the last one stopped.
//!
//! ```text
//! a feed: due? -> request of a page -> records -> FeedCommand::Page, in parts of a bounded size -> next page
//! ```

mod changes;

use crate::effects::Connections;
use changes::{changes, drop_mangled_cards, split};
use spalla_broker::blocking;
use spalla_consensus::{GroupRef, ProposeError};
use spalla_engine::declare::deploy::STALE;
use spalla_engine::state::feed::FeedState;
use spalla_engine::{Accepted, Command, FeedCommand, State};
use spalla_shared::connector::{
    CompiledConnector, CompiledFeed, Connection, Failure, FeedFailure, FeedPage, Meaning, Missing, PAGES_MAX, PageContext, is_greater,
};
use spalla_shared::id::Actor;
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// How often due feeds are looked for without a change of the state.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Time for one page, including pauses that the system asks for.
const PAGE_TIMEOUT: Duration = Duration::from_secs(120);
/// Pause after a failed run; doubles with each failure up to the second value. A person can end it.
const RETRY_DELAY_MIN: Duration = Duration::from_secs(5);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(900);
/// Requests for one page while the system asks to try again.
const ATTEMPTS_MAX: u32 = 5;

/// Connection and feed.
type FeedName = (Arc<str>, Arc<str>);

/// Runs until the group stops.
pub async fn read_feeds(group: GroupRef, connections: Connections) {
    let mut leadership = group.leadership();
    let mut runs: JoinSet<(FeedName, bool)> = JoinSet::new();
    let mut running = BTreeSet::new();
    let mut retries: BTreeMap<FeedName, (Instant, Duration)> = BTreeMap::new();
    loop {
        if !leadership.borrow_and_update().is_self {
            runs.shutdown().await;
            running.clear();
            retries.clear();
        } else {
            let now = group.now();
            for (name, is_requested) in due(&group.state().read(), now) {
                let is_paused = retries
                    .get(&name)
                    .is_some_and(|(failed_at, delay)| failed_at.elapsed() < if is_requested { CHECK_INTERVAL } else { *delay });
                if !is_paused && running.insert(name.clone()) {
                    let run = Run { group: group.clone(), connections: connections.clone(), name };
                    runs.spawn(async move { (run.name.clone(), run.run().await) });
                }
            }
        }
        tokio::select! {
            changed = leadership.changed() => if changed.is_err() { return },
            // Feeds are due by time; a change of the state can only bring a new one or a request.
            () = tokio::time::sleep(CHECK_INTERVAL) => {}
            Some(ended) = runs.join_next() => match ended {
                Ok((name, true)) => {
                    running.remove(&name);
                    retries.remove(&name);
                }
                Ok((name, false)) => {
                    running.remove(&name);
                    let delay = retries.get(&name).map_or(RETRY_DELAY_MIN, |(_, delay)| (*delay * 2).min(RETRY_DELAY_MAX));
                    retries.insert(name, (Instant::now(), delay));
                }
                // A run has panicked. Which one is not known, so all start again from the replicated state.
                Err(_) => {
                    runs.shutdown().await;
                    running.clear();
                }
            },
        }
    }
}

/// The feeds that are switched on and due, and whether a person has asked for the run.
fn due(state: &State, now: Timestamp) -> Vec<(FeedName, bool)> {
    let mut due = Vec::new();
    for connection in state.all_connections() {
        let Some(connector) = state.connector(&connection.connector) else { continue };
        for name in &connection.feeds {
            let every_ms = connector.feeds.get(name).and_then(|feed| parse_duration_ms(&feed.every));
            let Some(every_ms) = every_ms else { continue };
            let known = state.feed_progress(&connection.name, name);
            if known.is_none_or(|feed| feed.next_run_at(every_ms, now) <= now) {
                due.push(((connection.name.clone(), name.clone()), known.is_some_and(|feed| feed.is_requested)));
            }
        }
    }
    due
}

/// Why a run ends early.
#[derive(Debug)]
enum Stop {
    /// People should know about it.
    Problem(String),
    /// Another leader continues, or the feed has changed.
    Superseded,
    /// The page is gone, for example because only another gateway could read it.
    PageExpired,
}

struct Run {
    group: GroupRef,
    connections: Connections,
    name: FeedName,
}

impl Run {
    /// Returns whether the run is complete.
    async fn run(&self) -> bool {
        let was_requested = self.is_requested();
        let mut result = self.read_pages().await;
        if matches!(result, Err(Stop::PageExpired)) && self.restart(false).await {
            result = self.read_pages().await;
        }
        match result {
            Ok(()) => true,
            Err(Stop::Superseded) => false,
            // A failure would end the request that has arrived meanwhile, perhaps with a corrected login.
            Err(_) if !was_requested && self.is_requested() => false,
            Err(stop @ (Stop::Problem(_) | Stop::PageExpired)) => {
                let problem = match stop {
                    Stop::Problem(problem) => problem,
                    _ => "the pages of the system expire before they can be read".into(),
                };
                let (connection, feed) = self.name.clone();
                tracing::warn!(%connection, %feed, %problem, "a feed cannot be read");
                let command = FeedCommand::Failed { connection, feed, problem: problem.into() };
                let _ = self.group.propose(Command::Feed(command)).await;
                false
            }
        }
    }

    fn is_requested(&self) -> bool {
        self.group.state().read().feed_progress(&self.name.0, &self.name.1).is_some_and(|feed| feed.is_requested)
    }

    /// The next run starts with the first page. Returns whether this gateway can begin it.
    async fn restart(&self, is_full: bool) -> bool {
        let (connection, feed) = self.name.clone();
        let command = FeedCommand::Run { connection, feed, is_full, by: Actor::system() };
        let Ok(receipt) = self.group.propose(Command::Feed(command)).await else { return false };
        receipt.reply.is_ok() && self.group.applied().wait_for(|applied| *applied >= receipt.index).await.is_ok()
    }

    async fn read_pages(&self) -> Result<(), Stop> {
        // Why no record of a full run could be read so far.
        let mut unreadable = None;
        for _ in 0..PAGES_MAX {
            let (connection, connector, known) = self.load()?;
            let feed = connector.feeds.get(&self.name.1).ok_or(Stop::Superseded)?;
            let (now, is_full) = if known.is_running {
                (known.started_at, known.is_full)
            } else {
                let now = self.group.now();
                (now, is_full_run_due(feed, &known, now))
            };
            let cursor = if is_full { Value::Null } else { known.cursor.clone() };
            let parameters = connection.parameters(&connector.connector);
            let zone = time_zone(&self.group.state().read(), &connection, &parameters);
            let context = PageContext { parameters, cursor, page: known.page.clone(), now, zone };
            let page = self.fetch(&connection, &connector, feed, &context).await?;
            let next_page_at = feed.feed.requests_per_minute.map(|rate| Instant::now() + Duration::from_secs(60) / rate.max(1));
            if page.records.iter().any(|record| !record.id.is_empty() || record.data.is_none()) {
                unreadable = None;
            } else if is_full && !known.is_running && feed.feed.into.is_some() {
                unreadable =
                    page.skipped.first().map(|first| first.problem.clone()).or_else(|| page.records.first().map(|_| "it has no id".into()));
            }
            if let Some(problem) = unreadable.as_ref().filter(|_| page.next.is_null()) {
                return Err(Stop::Problem(format!("no record can be read; check what the login may see. The first one: {problem}")));
            }
            if self.commit(feed, known, (now, is_full), page).await? {
                return Ok(());
            }
            if let Some(at) = next_page_at {
                tokio::time::sleep_until(at).await;
            }
        }
        Err(Stop::Problem(format!("a run has more than {PAGES_MAX} pages; request more records per page, or limit the query")))
    }

    fn load(&self) -> Result<(Arc<Connection>, Arc<CompiledConnector>, FeedState), Stop> {
        let state = self.group.state().read();
        let found = self.connections.find(&state, &self.name.0, None);
        let (connection, connector) = found.map_err(|problem| Stop::Problem(problem.detail.as_deref().unwrap_or_default().into()))?;
        let known = state.feed_progress(&self.name.0, &self.name.1).cloned().unwrap_or_default();
        Ok((connection, connector, known))
    }

    async fn fetch(
        &self,
        connection: &Arc<Connection>,
        connector: &CompiledConnector,
        feed: &CompiledFeed,
        context: &PageContext,
    ) -> Result<FeedPage, Stop> {
        let request = connector.page_request(feed, context).map_err(Stop::Problem)?;
        let mut attempts = 0;
        loop {
            attempts += 1;
            let exchange = self.connections.send_unpaced(connection, connector, &request, &[], Instant::now() + PAGE_TIMEOUT).await;
            let exchange = exchange.map_err(|error| Stop::Problem(error.problem().detail.as_deref().unwrap_or_default().into()))?;
            let (status, pause) = (exchange.answer.status, exchange.retry_after_ms.map(Duration::from_millis));
            let mut feed = feed.clone();
            let position = context.clone();
            let filter = connection.filters.get(&self.name.1).cloned();
            if self.group.state().read().rules().roles_need_their_source() {
                feed.separate_departments().map_err(Stop::Problem)?;
            }
            let declared = connection.clone();
            // A large page takes seconds, which a thread of the runtime owes to doors.
            let read = blocking::spawn(move || {
                let mut page = feed.read(&exchange.answer, &position)?;
                filter.iter().try_for_each(|filter| page.filter(filter))?;
                if feed.feed.into.is_some() {
                    page.name_role_sources(&declared);
                }
                Ok(page)
            });
            let FeedFailure { failure, message } = match read.await.map_err(|error| Stop::Problem(error.to_string()))? {
                Ok(page) => return Ok(page),
                Err(failure) => failure,
            };
            let has_expired = status == 410 || failure == Failure::Means(Meaning::StartOver);
            if has_expired && !context.page.is_null() {
                return Err(Stop::PageExpired);
            }
            if has_expired && !context.cursor.is_null() {
                // The system has forgotten the position: read everything.
                self.restart(true).await;
                return Err(Stop::Superseded);
            }
            let is_busy = status == 429 || status == 503 && pause.is_some() || failure == Failure::Means(Meaning::TryAgain);
            if is_busy && attempts < ATTEMPTS_MAX {
                tokio::time::sleep(pause.unwrap_or(RETRY_DELAY_MIN * attempts * attempts)).await;
                continue;
            }
            let what = match (failure, message) {
                (Failure::Unreadable(problem), _) => return Err(Stop::Problem(problem)),
                (_, Some(message)) => return Err(Stop::Problem(message.to_string())),
                _ if status == 401 => "refuses the login with status 401".into(),
                (Failure::Declared(kind), _) => format!("reports the error `{kind}`"),
                (Failure::Means(_), _) => format!("reports an error with status {status}"),
                (Failure::Status, _) => format!("responded with status {status}"),
            };
            // The response could quote personal data, and the problem enters the audit trail.
            tracing::warn!(connection = %connection.name, status, response = %exchange.excerpt, "a feed is refused");
            return Err(Stop::Problem(format!("the system {what}; the log of the gateway has its message")));
        }
    }

    /// Commits a page in parts. `run`: when it started, and whether it reads everything. Returns whether it was the last one.
    async fn commit(&self, feed: &CompiledFeed, mut known: FeedState, run: (Timestamp, bool), mut page: FeedPage) -> Result<bool, Stop> {
        if feed.feed.into.is_some() {
            let state = self.group.state().read();
            changes::name_declared_people(&state, &mut page.records);
            page.records.iter_mut().for_each(|record| drop_mangled_cards(&state, &self.name.0, record));
        }
        let (started_at, is_full) = run;
        let (run, mut part) = if known.is_running { (known.run, known.part) } else { (known.run + 1, 0) };
        let is_last_page = page.next.is_null();
        if !is_last_page && page.next == known.page {
            return Err(Stop::Problem("the system returns the same page again; check `next_page` of the connector".into()));
        }
        // Only values of records can be compared. A system that states itself where to continue has the last word.
        let is_first_page = !known.is_running;
        let replaces = feed.feed.resume.is_some() || is_first_page || is_greater(&page.cursor, &known.new_cursor);
        // Such a full run does not see what was closed since the last run, so the next one must still read that time.
        let keeps_cursor = is_full && feed.feed.missing == Some(Missing::Forget) && !known.cursor.is_null();
        let cursor = if replaces && !keeps_cursor { page.cursor } else { Value::Null };
        let skips_records = self.group.state().read().rules().feeds_skip_records();
        if !skips_records && let Some(first) = page.skipped.first() {
            return Err(Stop::Problem(format!("a record cannot be read: {}", first.problem)));
        }
        let mut all = changes(&feed.feed, &known, is_full, page.records, page.skipped);
        if skips_records {
            all.extend(page.leavers.into_iter().map(|(id, name)| spalla_engine::FeedChange::Leaver { id, name }));
        }
        let mut parts = split(all).into_iter().peekable();
        // While they are shared, each entry would copy all of them.
        drop((std::mem::take(&mut known.records), std::mem::take(&mut known.keys)));
        loop {
            let changes = parts.next().unwrap_or_default();
            let is_last_part = parts.peek().is_none();
            let (connection, feed) = self.name.clone();
            let command = FeedCommand::Page {
                connection,
                feed,
                run,
                part,
                is_full,
                started_at,
                changes,
                page: if is_last_part { page.next.clone() } else { known.page.clone() },
                cursor: cursor.clone(),
                is_last: is_last_part && is_last_page,
            };
            match self.group.propose(Command::Feed(command)).await.map(|receipt| (receipt.index, receipt.reply)) {
                Ok((index, Ok(Accepted::Applied))) => {
                    // The next page starts from the state with this one.
                    let _ = self.group.applied().wait_for(|applied| *applied >= index).await;
                }
                Ok((_, Ok(_))) => return Err(Stop::Superseded),
                // Other changes of people have overtaken the plan for this page. That is no fault of the system: the page is read again.
                Ok((_, Err(rejection))) if &*rejection.code == STALE => return Err(Stop::Superseded),
                Ok((_, Err(rejection))) => return Err(Stop::Problem(rejection.message.to_string())),
                Err(ProposeError::TooLarge { size, max }) => {
                    return Err(Stop::Problem(format!(
                        "a record has {size} bytes; at most {max} are allowed: reduce `map` of the connector"
                    )));
                }
                Err(_) => return Err(Stop::Superseded),
            }
            if is_last_part {
                return Ok(is_last_page);
            }
            part += 1;
        }
    }
}

/// The parameter `time_zone`, or else that of the first site that reaches the system.
fn time_zone(state: &State, connection: &Connection, parameters: &Value) -> Arc<str> {
    let site = connection.reachable_from.first().and_then(|name| state.declared_site(name)).or_else(|| state.declared_sites().next());
    parameters.get("time_zone").and_then(Value::as_str).or(site.map(|site| &*site.time_zone)).unwrap_or("UTC").into()
}

fn is_full_run_due(feed: &CompiledFeed, known: &FeedState, now: Timestamp) -> bool {
    let is_old = |every_ms: u64| known.full_at.is_none_or(|at| now >= at.plus(every_ms));
    known.cursor.is_null() || feed.full_sync_every_ms.is_some_and(is_old)
}
