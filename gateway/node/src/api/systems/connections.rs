//! Connections to other systems: their state, a test of each gateway, and their feeds.

use crate::api::devices::declared::texts_by_name;
use crate::api::{App, Routes, pagination, propose};
use crate::auth::Principal;
use crate::effects::Activity;
use spalla_api::systems::connections::{
    CheckConnection, ConfirmFeedDeletions, ConnectionAlarmRow, ConnectionCheck, ConnectionDetails, ConnectionOperation, ConnectionProblem,
    ConnectionRow, FeedLoss, FeedProblem, FeedReceipt, FeedStatus, ListConnections, OperationExample, RunFeed, ShowConnection, SkippedRow,
};
use spalla_api::{ApiError, Data, Page, Read, Time};
use spalla_engine::state::connection_alarm::Cause;
use spalla_engine::state::feed::feed_key;
use spalla_engine::{Command, FeedCommand, Request};
use spalla_shared::connector::{Connection, Connector, Example};
use std::sync::Arc;

/// Missing or skipped records that are listed.
const MISSING_MAX: usize = 50;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(check).serve(run_feed).serve(confirm_deletions)
}

async fn list(app: App, ListConnections { query }: ListConnections) -> Result<Page<ConnectionRow>, ApiError> {
    let activity = app.connections.activity().await;
    let rows = {
        let state = app.group.state().read();
        state.connections.iter().map(|(name, connection)| (name.to_string(), summary(&state, connection, activity.get(name)))).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn show(app: App, ShowConnection { name }: ShowConnection) -> Result<Read<ConnectionDetails>, ApiError> {
    let activity = app.connections.activity().await;
    let data = {
        let state = app.group.state().read();
        let connection = state.connections.get(name.as_str()).ok_or_else(|| unknown(&name))?;
        ConnectionDetails {
            connection: summary(&state, connection, activity.get(&connection.name)),
            operations: state.connector(&connection.connector).map(|connector| operations(connection, connector)).unwrap_or_default(),
            parameters: texts_by_name(&connection.parameters),
            certificate_sha256: connection.certificate_sha256.as_deref().map(Into::into),
            secrets: connection.secret_names().map(ToString::to_string).collect(),
        }
    };
    Ok(app.read(data))
}

fn unknown(name: &str) -> ApiError {
    ApiError::not_found(format!("there is no connection `{name}`; declare one with `kind: connection`"))
}

fn summary(state: &spalla_engine::State, connection: &Connection, activity: Option<&Activity>) -> ConnectionRow {
    let connector = state.connector(&connection.connector);
    let is_call =
        |effect: &&spalla_engine::Effect| matches!(&effect.request, Request::Connection(call) if call.connection() == &*connection.name);
    let problem = activity.and_then(|activity| activity.problem.as_ref());
    let alarms = state.connection_alarms.iter().filter(|(alarm, _)| alarm.connection == connection.name);
    let alarms = alarms.filter(|(alarm, _)| !matches!(alarm.cause, Cause::ConfirmationNeeded { .. }));
    // The alarm itself ends a few seconds later.
    let is_accepted = activity.and_then(|activity| activity.login).is_some_and(|(_, is_refused)| !is_refused);
    let alarms = alarms.filter(|(alarm, _)| !(is_accepted && alarm.cause == Cause::LoginRefused));
    ConnectionRow {
        name: connection.name.to_string(),
        title: connection.title.to_string(),
        connector: connection.connector.to_string(),
        version: connector.map(|connector| connector.version),
        reaches: connector.and_then(|connector| connector.reaches.as_deref()).map(Into::into),
        product: connector.map(|connector| connector.title.to_string()),
        reachable_from: connection.reachable_from.iter().map(ToString::to_string).collect(),
        open_calls: state.effects.values().filter(is_call).count(),
        last_response_at: activity.and_then(|activity| activity.last_response_at).map(Time),
        problem: problem.map(|(at, problem)| ConnectionProblem { at: Time(*at), problem: problem.to_string() }),
        alarms: alarms.map(|(alarm, _)| ConnectionAlarmRow { kind: alarm.cause.kind().into(), text: alarm.text() }).collect(),
        secret_expires: connection.secret_expires.as_deref().map(Into::into),
        feeds: connection.feeds.iter().map(|name| feed(state, connection, connector, name)).collect(),
    }
}

fn feed(state: &spalla_engine::State, connection: &Connection, connector: Option<&Arc<Connector>>, name: &Arc<str>) -> FeedStatus {
    let declared = connector.and_then(|connector| connector.feeds.get(name));
    let known = state.feeds.get(&feed_key(&connection.name, name)).cloned().unwrap_or_default();
    let name_of = |id: &Arc<str>| state.people.get(id).map(|person| &person.name).filter(|name| !name.is_empty()).unwrap_or(id).to_string();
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
        errors: operation.errors.iter().chain(&connector.errors).filter_map(|rule| rule.kind.as_deref().map(Into::into)).collect(),
        reads_only: operation.is_read(),
        opens: operation.opens,
        idempotency: operation.idempotency().clone(),
        example: operation.examples.first().map(example),
    });
    operations.collect()
}

async fn check(app: App, CheckConnection { name }: CheckConnection) -> Result<Read<Vec<ConnectionCheck>>, ApiError> {
    let sites = app.group.state().read().connections.get(name.as_str()).map(|connection| connection.reachable_from.clone());
    let sites = sites.ok_or_else(|| unknown(&name))?;
    Ok(app.read(app.connections.check(&app.group, &name, app.config.node, &sites).await))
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
