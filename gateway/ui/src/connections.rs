//! Connections to other systems: their state, their feeds, and a form to add one.

use super::client::Client;
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use spalla_library::{self as library, Kind};
use spalla_shared::connector::{Authentication, Connector};
use std::collections::BTreeMap;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/connections", get(list).post(add))
        .route("/connections/new", get(new))
        .route("/connections/{name}", get(show))
        .route("/connections/{name}/check", post(check))
        .route("/connections/{name}/feeds/{feed}/{action}", post(operate))
}

async fn list(client: Client) -> Result<Response, PageError> {
    let connections = client.get("/connections").await?["data"].take();
    client.page("pages/connections.html", json!({ "connections": connections })).await
}

async fn show(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    connection_page(&client, &name, Value::Null).await
}

/// `checks`: the results of the gateways, after a check.
async fn connection_page(client: &Client, name: &str, checks: Value) -> Result<Response, PageError> {
    let connection = client.get(&format!("/connections/{}", segment(name))).await?["data"].take();
    client.page("pages/connection.html", json!({ "connection": connection, "checks": checks })).await
}

async fn check(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    let checks = client.post(&format!("/connections/{}/check", segment(&name)), &json!({})).await?["data"].take();
    connection_page(&client, &name, checks).await
}

/// `run` or `confirm`.
async fn operate(client: Client, Path((name, feed, action)): Path<(String, String, String)>) -> Result<Response, PageError> {
    client.post(&format!("/connections/{}/feeds/{}/{}", segment(&name), segment(&feed), segment(&action)), &json!({})).await?;
    Ok(Redirect::to(&format!("/connections/{}?done=feed-{}", segment(&name), segment(&action))).into_response())
}

#[derive(Deserialize)]
struct Chosen {
    connector: Option<String>,
}

async fn new(client: Client, Query(chosen): Query<Chosen>) -> Result<Response, PageError> {
    form(&client, chosen.connector.as_deref(), &BTreeMap::new(), None).await
}

/// Without a connector, the page offers all of this build.
async fn form(
    client: &Client,
    chosen: Option<&str>,
    values: &BTreeMap<String, String>,
    problem: Option<String>,
) -> Result<Response, PageError> {
    let describe = |connector: &Connector| {
        json!({
            "name": connector.name, "title": connector.title, "needs_secret": connector.authentication.is_some(),
            "operations": connector.operations.values().map(|operation| &operation.title).collect::<Vec<_>>(),
            "feeds": connector.feeds.iter().map(|(name, feed)| json!({ "name": name, "title": feed.title })).collect::<Vec<_>>(),
            "parameters": connector.parameters.iter().map(|(name, parameter)| json!({
                "name": name, "title": parameter.title, "default": parameter.default,
            })).collect::<Vec<_>>(),
        })
    };
    let connector = chosen.and_then(library::connector).map(describe);
    let all: Vec<Value> = match &connector {
        Some(_) => Vec::new(),
        None => Kind::Connector.items().filter_map(|item| library::connector(&item.name)).map(describe).collect(),
    };
    client.page("pages/connection_new.html", json!({ "connector": connector, "all": all, "values": values, "problem": problem })).await
}

/// Fields: `connector`, `name`, `secret`, `parameter-NAME` and `feed-NAME`.
async fn add(client: Client, Form(fields): Form<BTreeMap<String, String>>) -> Result<Response, PageError> {
    let text = |name: &str| fields.get(name).map(|text| text.trim()).unwrap_or_default();
    let Some(connector) = library::connector(text("connector")) else { return Ok(Redirect::to("/connections/new").into_response()) };
    let with_prefix = |prefix: &'static str| {
        fields
            .iter()
            .filter_map(move |(name, value)| Some((name.strip_prefix(prefix)?, value.trim())))
            .filter(|(_, value)| !value.is_empty())
    };
    let mut connection = json!({
        "kind": "connection", "name": text("name"), "connector": connector.name,
        "parameters": with_prefix("parameter-").map(|(name, value)| (name.to_owned(), json!(value))).collect::<Map<_, _>>(),
        "feeds": with_prefix("feed-").map(|(name, _)| name).collect::<Vec<_>>(),
    });
    if let Some(slot) = connector.authentication.as_ref().map(Authentication::slot) {
        connection["secrets"] = json!({ &**slot: text("secret") });
    }
    if client.get(&format!("/connections/{}", segment(text("name")))).await.is_ok() {
        return form(&client, Some(&connector.name), &fields, Some(format!("{} exists already; choose another name", text("name")))).await;
    }
    match client.apply(connection.to_string(), false).await {
        Ok(_) => Ok(Redirect::to(&format!("/connections/{}?done=connection-added", segment(text("name")))).into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => form(&client, Some(&connector.name), &fields, Some(refusal.message)).await,
    }
}
