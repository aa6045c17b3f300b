//! Connections to other systems: their state, a test of each gateway, and their feeds.

use crate::api::devices::declared::texts_by_name;
use crate::api::{App, Routes, pagination, propose};
use crate::auth::Principal;
use crate::effects::Activity;
use spalla_api::people::sessions::SiteElsewhere;
use spalla_api::systems::connections::{
    CallableConnection, CheckConnection, ConfirmFeedDeletions, ConnectionAlarmRow, ConnectionCheck, ConnectionDetails, ConnectionOperation,
    ConnectionProblem, ConnectionRow, FeedLoss, FeedProblem, FeedReceipt, FeedStatus, ListConnections, ListOperations, OperationExample,
    RunFeed, ShowConnection, SkippedRow,
};
use spalla_api::{ApiError, Data, Page, Read, Time};
use spalla_engine::mesh::connection_alarms;
use spalla_engine::provisioning::system::doors_of;
use spalla_engine::state::connection_alarm::Cause;
use spalla_engine::state::ledger::{Concern, Ledger, Status};
use spalla_engine::{Command, FeedCommand, Request};
use spalla_shared::connector::{Connection, Connector, Example};
use spalla_shared::id::PersonId;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Missing or skipped records that are listed.
const MISSING_MAX: usize = 50;
/// How long a test waits for a feed that had failed.
const RETRY_TIME_MAX: Duration = Duration::from_secs(5);

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(list_operations).serve(check).serve(run_feed).serve(confirm_deletions)
}

/// What the gateways have seen of each connection.
struct Seen {
    activity: BTreeMap<Arc<str>, Activity>,
    /// An access control system can answer every read, and still refuse records.
    unwritten: BTreeMap<Arc<str>, (Timestamp, Arc<str>)>,
    sites_elsewhere: Vec<SiteElsewhere>,
}

impl Seen {
    async fn of(app: &App) -> Self {
        let (activity, mut unwritten) = (app.connections.activity().await, BTreeMap::new());
        for group in app.local_groups() {
            let now = group.now();
            for (name, ledger) in group.state().read().ledgers_by_connection() {
                unwritten.extend(problem_of(ledger).map(|problem| (name.clone(), (now, problem))));
            }
        }
        Self { activity, unwritten, sites_elsewhere: app.sites_elsewhere(|_| true) }
    }
}

fn problem_of(ledger: &Ledger) -> Option<Arc<str>> {
    if let Some(problem) = &ledger.health.problem {
        return Some(problem.clone());
    }
    if ledger.health.concerns.contains(&Concern::Overdue)
        || ledger.records.values().any(|record| matches!(record.status, Status::Failed(_)))
    {
        return Some("not all changes are confirmed; see its people and passes".into());
    }
    ledger.comparison.as_ref()?.problem.clone()
}

/// By connection: whether its system has refused the login when any gateway last used it.
pub(in crate::api) type RefusedLogins = BTreeMap<Arc<str>, bool>;

/// All connections. Asks the other gateways only if there are any.
pub(in crate::api) async fn survey(app: &App) -> (Vec<ConnectionRow>, RefusedLogins) {
    if app.group.state().read().all_connections().next().is_none() {
        return Default::default();
    }
    let seen = Seen::of(app).await;
    let logins = seen.activity.iter().filter_map(|(name, activity)| Some((name.clone(), activity.login?.1))).collect();
    let state = app.group.state().read();
    (state.all_connections().map(|connection| summary(&state, connection, &seen)).collect(), logins)
}

async fn list(app: App, ListConnections { query }: ListConnections) -> Result<Page<ConnectionRow>, ApiError> {
    let (rows, _) = survey(&app).await;
    let rows = rows.into_iter().map(|row| (row.name.clone(), row)).collect();
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn show(app: App, ShowConnection { name }: ShowConnection) -> Result<Read<ConnectionDetails>, ApiError> {
    let seen = Seen::of(&app).await;
    let data = {
        let state = app.group.state().read();
        let connection = state.connection(name.as_str()).ok_or_else(|| unknown(&name))?;
        ConnectionDetails {
            connection: summary(&state, connection, &seen),
            operations: state.connector(&connection.connector).map(|connector| operations(connection, connector)).unwrap_or_default(),
            parameters: texts_by_name(&connection.parameters),
            certificate_sha256: connection.certificate_sha256.as_deref().map(Into::into),
            secrets: connection.secret_names().map(ToString::to_string).collect(),
        }
    };
    Ok(app.read(data))
}

async fn list_operations(app: App, ListOperations { query }: ListOperations) -> Result<Page<CallableConnection>, ApiError> {
    let rows: Vec<_> = {
        let state = app.group.state().read();
        let callable = state.all_connections().filter_map(|connection| {
            let connector = state.connector(&connection.connector)?;
            Some(CallableConnection {
                name: connection.name.to_string(),
                title: connection.title.to_string(),
                connector: connection.connector.to_string(),
                product: connector.title.to_string(),
                operations: operations(connection, connector),
            })
        });
        callable.map(|row| (row.name.clone(), row)).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

fn unknown(name: &str) -> ApiError {
    ApiError::not_found(format!("there is no connection `{name}`; declare one with `kind: connection`"))
}

fn summary(state: &spalla_engine::State, connection: &Connection, seen: &Seen) -> ConnectionRow {
    let activity = seen.activity.get(&connection.name).filter(|activity| activity.is_about(connection));
    let connector = state.connector(&connection.connector);
    let is_call =
        |effect: &&spalla_engine::Effect| matches!(&effect.request, Request::Connection(call) if call.connection() == &*connection.name);
    let problem = activity.and_then(Activity::problem).or_else(|| seen.unwritten.get(&connection.name).cloned());
    let alarms = state.open_connection_alarms().filter(|alarm| alarm.connection == connection.name);
    let alarms = alarms.filter(|alarm| !matches!(alarm.cause, Cause::ConfirmationNeeded { .. }));
    // The alarm itself ends a few seconds later.
    let is_accepted = activity.and_then(|activity| activity.login).is_some_and(|(_, is_refused)| !is_refused);
    let alarms = alarms.filter(|alarm| !(is_accepted && alarm.cause == Cause::LoginRefused));
    let is_needed = connection.access.is_some() && !seen.sites_elsewhere.is_empty();
    let sites: BTreeSet<_> = if is_needed { doors_of(state, &connection.name).map(|door| door.site()).collect() } else { BTreeSet::new() };
    let has_doors = |site: &&SiteElsewhere| sites.contains(&site.name);
    ConnectionRow {
        sites_elsewhere: seen.sites_elsewhere.iter().filter(has_doors).cloned().collect(),
        name: connection.name.to_string(),
        title: connection.title.to_string(),
        connector: connection.connector.to_string(),
        version: connector.map(|connector| connector.version),
        reaches: connector.and_then(|connector| connector.reaches.as_deref()).map(Into::into),
        product: connector.map(|connector| connector.title.to_string()),
        reachable_from: connection.reachable_from.iter().map(ToString::to_string).collect(),
        open_calls: state.open_effects().filter(is_call).count(),
        last_response_at: activity.and_then(|activity| activity.last_response_at).map(Time),
        problem: problem.map(|(at, problem)| ConnectionProblem { at: Time(at), problem: problem.to_string() }),
        alarms: alarms
            .map(|alarm| ConnectionAlarmRow { kind: alarm.cause.kind().into(), text: connection_alarms::text(state, alarm) })
            .collect(),
        secret_expires: connection.secret_expires.as_deref().map(Into::into),
        feeds: connection.feeds.iter().map(|name| feed(state, connection, connector, name)).collect(),
    }
}

fn feed(state: &spalla_engine::State, connection: &Connection, connector: Option<&Arc<Connector>>, name: &Arc<str>) -> FeedStatus {
    let declared = connector.and_then(|connector| connector.feeds.get(name));
    let known = state.feed_progress(&connection.name, name).cloned().unwrap_or_default();
    let name_of = |id: &PersonId| state.person_name(id);
    let mut losses = Vec::new();
    for (kind, people) in known.held_losses() {
        let (count, people) = (people.len(), people.into_iter().take(MISSING_MAX).map(name_of).collect());
        losses.push(FeedLoss { kind: kind.kind().into(), name: kind.name().map(Into::into), count, people });
    }
    let skipped = known.skipped.iter().take(MISSING_MAX).map(|(name, (_, problem))| SkippedRow {
        record: (!name.starts_with('#')).then(|| name.to_string()),
        problem: problem.to_string(),
    });
    FeedStatus {
        name: name.to_string(),
        title: declared.map(|feed| feed.title.to_string()),
        every: declared.map(|feed| feed.every.to_string()),
        into: declared.and_then(|feed| feed.into),
        emit: declared.and_then(|feed| feed.emit.as_deref()).map(Into::into),
        records: known.len(),
        is_running: known.is_running || known.is_requested,
        completed_at: known.completed_at.map(Time),
        full_at: known.full_at.map(Time),
        problem: known.problem.map(|(since, problem)| FeedProblem { since: Time(since), problem: problem.to_string() }),
        needs_confirmation: known.needs_confirmation || !losses.is_empty(),
        missing_count: known.missing.len(),
        missing: known.missing.iter().take(MISSING_MAX).map(ToString::to_string).collect(),
        losses,
        skipped_count: known.skipped.len(),
        skipped: skipped.collect(),
    }
}

fn operations(connection: &Connection, connector: &Connector) -> Vec<ConnectionOperation> {
    let example = |example: &Example| OperationExample { with: (&example.with).into(), output: (&example.output).into() };
    let operations = connector.operations.iter().map(|(name, operation)| ConnectionOperation {
        function: format!("{}.{name}", connection.name),
        title: operation.title.to_string(),
        with: (&operation.with).into(),
        errors: operation.error_rules().chain(&connector.errors).filter_map(|rule| rule.kind.as_deref().map(Into::into)).collect(),
        reads_only: operation.is_read(),
        opens: operation.opens,
        idempotency: operation.idempotency().clone(),
        example: operation.examples.first().map(example),
    });
    operations.collect()
}

async fn check(app: App, principal: Principal, CheckConnection { name }: CheckConnection) -> Result<Read<Vec<ConnectionCheck>>, ApiError> {
    let sites = app.group.state().read().connection(name.as_str()).map(|connection| connection.reachable_from.clone());
    let sites = sites.ok_or_else(|| unknown(&name))?;
    let mut checks = app.connections.check(&app.group, &name, app.config.node, &sites).await;
    if checks.iter().any(|check| check.ok)
        && let Some(problem) = retry_feeds(&app, &name, &principal).await
    {
        for check in checks.iter_mut().filter(|check| check.ok) {
            (check.ok, check.problem) = (false, Some(problem.clone()));
        }
    }
    Ok(app.read(checks))
}

/// A check reads one page, but a feed can fail on any. Runs the feeds that have failed, and returns a problem that remains.
async fn retry_feeds(app: &App, name: &str, principal: &Principal) -> Option<String> {
    for (feed, _) in failed_feeds(app, name) {
        let command = FeedCommand::Run { connection: name.into(), feed, is_full: false, by: principal.actor.clone() };
        // Without a quorum, the problem stays and is reported.
        let _ = tokio::time::timeout(RETRY_TIME_MAX, app.group.propose(Command::Feed(command))).await;
    }
    let until = Instant::now() + RETRY_TIME_MAX;
    loop {
        let (feed, problem) = failed_feeds(app, name).pop()?;
        if Instant::now() >= until {
            return Some(format!("the login works, but the feed `{feed}` has had no complete run since this problem: {problem}"));
        }
        tokio::time::sleep(RETRY_TIME_MAX / 50).await;
    }
}

/// Each with its problem.
fn failed_feeds(app: &App, name: &str) -> Vec<(Arc<str>, String)> {
    let state = app.group.state().read();
    let Some(connection) = state.connection(name) else { return Vec::new() };
    let problem = |feed: &Arc<str>| Some(state.feed_progress(&connection.name, feed)?.problem.as_ref()?.1.to_string());
    connection.feeds.iter().filter_map(|feed| Some((feed.clone(), problem(feed)?))).collect()
}

async fn run_feed(app: App, principal: Principal, RunFeed { name, feed, query }: RunFeed) -> Result<Data<FeedReceipt>, ApiError> {
    app.connections.resume(&name);
    let command = FeedCommand::Run { connection: name.into(), feed: feed.into(), is_full: query.full, by: principal.actor };
    let (receipt, _) = propose(&app, Command::Feed(command)).await?;
    Ok(Data { data: FeedReceipt { index: receipt.index } })
}

async fn confirm_deletions(
    app: App,
    principal: Principal,
    ConfirmFeedDeletions { name, feed }: ConfirmFeedDeletions,
) -> Result<Data<FeedReceipt>, ApiError> {
    let command = FeedCommand::ConfirmDeletions { connection: name.into(), feed: feed.into(), by: principal.actor };
    let (receipt, _) = propose(&app, Command::Feed(command)).await?;
    Ok(Data { data: FeedReceipt { index: receipt.index } })
}
