//! Connections to other systems: their state, a test of each gateway, and their feeds.

use crate::api::{App, propose, with_freshness};
use crate::auth::Principal;
use crate::effects::Activity;
use axum::Json;
use axum::extract::{Path, Query, State};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_engine::state::feed::feed_key;
use spalla_engine::{Command, FeedCommand, Request};
use spalla_shared::connector::{Connection, Connector};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time for the check of one gateway.
const CHECK_TIMEOUT: Duration = Duration::from_secs(20);
/// Missing records that are listed.
const MISSING_MAX: usize = 50;

/// All connections with their feeds and problems.
#[utoipa::path(get, path = "/api/v1/connections", responses((status = 200, description = "Connections", body = serde_json::Value)))]
pub async fn list(State(app): State<App>) -> Json<Value> {
    let activity = app.connections.activity().await;
    let data = {
        let state = app.group.state().read();
        state.connections.values().map(|connection| summary(&state, connection, activity.get(&connection.name))).collect::<Vec<_>>()
    };
    with_freshness(&app, json!(data))
}

/// One connection, with the operations that flows can call and their arguments.
#[utoipa::path(get, path = "/api/v1/connections/{name}", params(("name" = String, Path)),
    responses((status = 200, description = "The connection", body = serde_json::Value)))]
pub async fn show(State(app): State<App>, Path(name): Path<String>) -> Result<Json<Value>, ApiError> {
    let activity = app.connections.activity().await;
    let data = {
        let state = app.group.state().read();
        let connection = state.connections.get(name.as_str()).ok_or_else(|| unknown(&name))?;
        let mut data = summary(&state, connection, activity.get(&connection.name));
        data["operations"] =
            state.connector(&connection.connector).map_or_else(|| json!([]), |connector| operations(connection, connector));
        data["parameters"] = json!(connection.parameters);
        data["secrets"] = json!(connection.secret_names().collect::<Vec<_>>());
        data
    };
    Ok(with_freshness(&app, data))
}

fn unknown(name: &str) -> ApiError {
    ApiError::not_found(format!("there is no connection `{name}`; declare one with `kind: connection`"))
}

fn summary(state: &spalla_engine::State, connection: &Connection, activity: Option<&Activity>) -> Value {
    let connector = state.connector(&connection.connector);
    let is_call =
        |effect: &&spalla_engine::Effect| matches!(&effect.request, Request::Connection(call) if call.connection() == &*connection.name);
    json!({
        "name": connection.name, "title": connection.title, "connector": connection.connector,
        "version": connector.map(|connector| connector.version), "product": connector.map(|connector| &connector.title),
        "reachable_from": connection.reachable_from,
        "open_calls": state.effects.values().filter(is_call).count(),
        "last_response_at": activity.and_then(|activity| activity.last_response_at).map(|at| at.to_rfc3339()),
        "problem": activity.and_then(|activity| activity.problem.as_ref()).map(|(at, problem)| json!({ "at": at.to_rfc3339(), "problem": problem })),
        "feeds": connection.feeds.iter().map(|name| feed(state, connection, connector, name)).collect::<Vec<_>>(),
    })
}

fn feed(state: &spalla_engine::State, connection: &Connection, connector: Option<&Arc<Connector>>, name: &Arc<str>) -> Value {
    let declared = connector.and_then(|connector| connector.feeds.get(name));
    let known = state.feeds.get(&feed_key(&connection.name, name)).cloned().unwrap_or_default();
    json!({
        "name": name, "title": declared.map(|feed| &feed.title), "every": declared.map(|feed| &feed.every),
        "into": declared.map(|feed| feed.into), "emit": declared.map(|feed| &feed.emit),
        "records": known.len(), "is_running": known.is_running || known.is_requested,
        "completed_at": known.completed_at.map(|at| at.to_rfc3339()), "full_at": known.full_at.map(|at| at.to_rfc3339()),
        "problem": known.problem.map(|(since, problem)| json!({ "since": since.to_rfc3339(), "problem": problem })),
        "needs_confirmation": known.needs_confirmation, "missing_count": known.missing.len(),
        "missing": known.missing.iter().take(MISSING_MAX).collect::<Vec<_>>(),
    })
}

fn operations(connection: &Connection, connector: &Connector) -> Value {
    let operations = connector.operations.iter().map(|(name, operation)| {
        json!({
            "function": format!("{}.{name}", connection.name), "title": operation.title, "with": operation.with,
            "errors": operation.errors.iter().map(|rule| &rule.kind).collect::<BTreeSet<_>>(), "reads_only": operation.is_read(), "opens": operation.opens, "idempotency": operation.idempotency(),
            "example": operation.examples.first().map(|example| json!({ "with": example.with, "output": example.output })),
        })
    });
    operations.collect()
}

/// Asks each gateway whether it could use the connection: its secrets exist, and the system answers.
#[utoipa::path(post, path = "/api/v1/connections/{name}/check", params(("name" = String, Path)),
    responses((status = 200, description = "[{node, site, ok, problem}]", body = serde_json::Value)))]
pub async fn check(State(app): State<App>, Path(name): Path<String>) -> Result<Json<Value>, ApiError> {
    let sites = app.group.state().read().connections.get(name.as_str()).map(|connection| connection.reachable_from.clone());
    let sites = sites.ok_or_else(|| unknown(&name))?;
    let here = app.connections.check_from_here(&app.group, &name, Instant::now() + CHECK_TIMEOUT);
    let (here, mut all) = tokio::join!(here, app.connections.check_others(&name));
    all.push((app.config.node, app.config.site.clone(), here));
    all.sort_by_key(|(node, ..)| *node);
    let is_user = |site: &str| sites.is_empty() || sites.iter().any(|one| **one == *site);
    let results = all.iter().filter(|(_, site, _)| is_user(site.as_str()));
    let results =
        results.map(|(node, site, result)| json!({ "node": node, "site": site, "ok": result.is_ok(), "problem": result.as_ref().err() }));
    Ok(with_freshness(&app, results.collect()))
}

#[derive(Deserialize)]
pub struct RunQuery {
    /// Read everything, not only what has changed.
    #[serde(default)]
    full: bool,
}

/// Reads a feed now.
#[utoipa::path(post, path = "/api/v1/connections/{name}/feeds/{feed}/run",
    params(("name" = String, Path), ("feed" = String, Path), ("full" = Option<bool>, Query, description = "Read everything, not only what has changed")),
    responses((status = 200, description = "{index}", body = serde_json::Value)))]
pub async fn run_feed(
    State(app): State<App>,
    Path((connection, feed)): Path<(String, String)>,
    Query(query): Query<RunQuery>,
    principal: Principal,
) -> Result<Json<Value>, ApiError> {
    let command = FeedCommand::Run { connection: connection.into(), feed: feed.into(), is_full: query.full, by: principal.actor };
    let (receipt, _) = propose(&app, Command::Feed(command)).await?;
    Ok(Json(json!({ "data": { "index": receipt.index } })))
}

/// Confirms that the records which a feed no longer finds were really deleted. People among them lose their access.
#[utoipa::path(post, path = "/api/v1/connections/{name}/feeds/{feed}/confirm", params(("name" = String, Path), ("feed" = String, Path)),
    responses((status = 200, description = "{index}", body = serde_json::Value), (status = 404, description = "Nothing waits for a confirmation")))]
pub async fn confirm_deletions(
    State(app): State<App>,
    Path((connection, feed)): Path<(String, String)>,
    principal: Principal,
) -> Result<Json<Value>, ApiError> {
    let command = FeedCommand::ConfirmDeletions { connection: connection.into(), feed: feed.into(), by: principal.actor };
    let (receipt, _) = propose(&app, Command::Feed(command)).await?;
    Ok(Json(json!({ "data": { "index": receipt.index } })))
}
